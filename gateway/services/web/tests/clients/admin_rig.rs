//! A venue with an admin key, and a client of the admin API.

use crate::request::Request;
use crate::web::{Web, setup};
use crate::workload::UNLIMITED;
use serde_json::Value;
use testkit::Venue;
use testkit::rig::Transport;

pub(crate) const TOKEN: &str = "the-token-of-the-administrator-0123";
pub(crate) const SECRETS_KEY: &str = "text:the-secrets-key-of-the-tests-012345";

pub(crate) fn venue(transport: Transport) -> Venue {
    let venue = setup(transport).set("host.secrets_key", SECRETS_KEY).start();
    create_admin_key(&venue);
    venue
}

pub(crate) fn create_admin_key(venue: &Venue) {
    venue.operate_ok(&format!("create admin-key ops role=administrator token=text:{TOKEN}"));
}

/// An instance with accounts and the secrets key.
pub(crate) fn web(venue: &Venue, session: &str) -> Web {
    Web::start_with(venue, session, &[UNLIMITED, ["--secrets-key", SECRETS_KEY]].concat())
}

/// Checks that neither process has logged the admin token or the secrets key.
#[track_caller]
pub(crate) fn assert_no_secret_in_logs(venue: &Venue, web: &Web) {
    let logs = web.log() + &venue.stderr();
    assert!(!logs.contains(TOKEN) && !logs.contains(&SECRETS_KEY["text:".len()..]), "{logs}");
}

/// A request is written `METHOD PATH [BODY]`.
pub(crate) struct Admin {
    pub(crate) address: String,
    pub(crate) token: &'static str,
}

impl Admin {
    pub(crate) fn of(web: &Web) -> Self {
        Self { address: web.address.clone(), token: TOKEN }
    }

    pub(crate) fn send(&self, id: Option<&str>, request: &str) -> (u16, Value) {
        let (method, rest) = request.split_once(' ').unwrap();
        let (path, body) = rest.split_once(' ').unwrap_or((rest, ""));
        let mut request = Request::new(method, &format!("/admin/v1/{path}"))
            .header("Authorization", &format!("Bearer {}", self.token));
        if let Some(id) = id {
            request = request.header("Idempotency-Key", id);
        }
        request.try_send(&self.address, body).unwrap()
    }

    /// Each line is `REQUEST`, which must succeed, or `REQUEST -> STATUS RESULT`.
    pub(crate) fn check(&self, script: &str) {
        for line in script.trim().lines().map(str::trim) {
            let (request, expected) = line.split_once(" -> ").unwrap_or((line, "200 Done"));
            let (status, body) = self.send(Some(&admin::secrets::random_id()), request);
            let result = body["result"].as_str().unwrap_or("-");
            assert_eq!(format!("{status} {result}"), expected, "{request}: {body}");
        }
    }

    pub(crate) fn data(&self, path: &str) -> Value {
        let (status, mut body) = self.send(None, &format!("GET {path}"));
        assert_eq!(status, 200, "{path}: {body}");
        body["data"].take()
    }
}
