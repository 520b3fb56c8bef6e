//! A venue with an admin key, and clients of the admin API and the WebSocket API.

use crate::symbols::next;
use crate::web::{LOG_KEY, Web, exchange_with_body, now_ms, signature};
use serde_json::{Value, json};
use std::net::TcpStream;
use std::process::Command;
use testkit::Venue;
use tungstenite::WebSocket;

pub(crate) const TOKEN: &str = "the-token-of-the-administrator-0123";
pub(crate) const SECRETS_KEY: &str = "text:the-secrets-key-of-the-tests-012345";

pub(crate) fn venue() -> Venue {
    let venue = Venue::start("auto", "auto", |demo| {
        demo.replacen("\n[host]", &format!("\n[host]\nsecrets_key = \"{SECRETS_KEY}\""), 1)
            + &format!("\n[log_stream]\nlisten = \"127.0.0.1:0\"\nkey = \"{LOG_KEY}\"\n")
    });
    create_admin_key(&venue);
    venue
}

pub(crate) fn create_admin_key(venue: &Venue) {
    operate(venue, &format!("create admin-key ops role=administrator token=text:{TOKEN}"));
}

pub(crate) fn operate(venue: &Venue, words: &str) {
    let mut command = Command::new(testkit::program());
    command.args(["operate", "--data"]).arg(venue.data()).args(words.split(' '));
    let output = command.output().unwrap();
    assert!(output.status.success(), "{words}: {output:?}");
}

/// An instance with accounts and the secrets key.
pub(crate) fn web(venue: &Venue, session: &str) -> Web {
    let mut web = Web::start_as(venue, session);
    web.restart_with(venue, &["--secrets-key", SECRETS_KEY]);
    web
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
        let id = id.map(|id| format!("\r\nIdempotency-Key: {id}")).unwrap_or_default();
        let head = format!(
            "{method} /admin/v1/{path} HTTP/1.1\r\nAuthorization: Bearer {}\r\n\
             Content-Length: {}{id}",
            self.token,
            body.len()
        );
        exchange_with_body(&self.address, &head, body).unwrap()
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

pub(crate) fn user_stream(web: &Web, key: &str) -> WebSocket<TcpStream> {
    authenticated(web, key, "userDataStream.subscribe.signature")
}

/// A connection to the WebSocket API on which this signed request has succeeded.
pub(crate) fn authenticated(web: &Web, key: &str, method: &str) -> WebSocket<TcpStream> {
    let url = format!("ws://{}/ws-api/v3", web.address);
    let (mut socket, _) =
        tungstenite::client(url, TcpStream::connect(&web.address).unwrap()).unwrap();
    let time = now_ms() as u64;
    let signature = signature(key, &format!("apiKey={key}&timestamp={time}"));
    let params = json!({"apiKey": key, "timestamp": time, "signature": signature});
    socket.send(json!({"id": 1, "method": method, "params": params}).to_string().into()).unwrap();
    let response = next(&mut socket).unwrap();
    assert_eq!(response["status"], 200, "{response}");
    socket
}
