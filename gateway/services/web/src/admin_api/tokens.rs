//! Rejects unknown tokens before a body is read. Admission grants nothing: the venue checks again.

use super::relay::Relay;
use super::reply::Reply;
use admin::reference::Status;
use admin::secrets::token_hash;
use admin::{Fields, Key, Kind, Response};
use axum::http::{HeaderMap, StatusCode, header};
use engine::state::admin::catalog::Catalog;
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The active admin keys, as far as this instance has followed the log.
#[derive(Default)]
pub(super) struct Tokens(Mutex<State>);

/// A caller that is admitted.
pub(super) struct Bearer {
    pub(super) token: String,
    /// The name of its key; empty: the key is newer than this instance's state.
    pub(super) key: String,
}

#[derive(Default)]
struct State {
    catalog_version: u64,
    /// Token hashes by key name.
    hashes: HashMap<String, String>,
}

impl Tokens {
    pub(super) fn follow(&self, catalog: &Catalog) {
        let mut state = self.state();
        for entry in catalog.changes_since(state.catalog_version) {
            let Some(Key { kind: Kind::AdminKey, id }) = Key::from_catalog(entry.key()) else {
                continue;
            };
            match active_hash(entry.value()) {
                Some(hash) => state.hashes.insert(id, hash),
                None => state.hashes.remove(&id),
            };
        }
        state.catalog_version = catalog.version();
    }

    /// The bearer token of a request, if it belongs to an active key.
    pub(super) async fn admit(
        &self,
        headers: &HeaderMap,
        relay: &Relay,
        is_current: bool,
    ) -> Result<Bearer, Reply> {
        let mut probed = None;
        if let Some(token) = bearer(headers) {
            if self.key_of(token).is_none() {
                // The key may be newer than this instance's state.
                probed = relay.probe(token).await.map(|reply| reply.status);
            }
            let is_new = probed == Some(StatusCode::OK);
            if let Some(key) = self.key_of(token).or_else(|| is_new.then(String::new)) {
                return Ok(Bearer { token: token.into(), key });
            }
        }
        Err(if is_current && self.state().hashes.is_empty() {
            Reply::no_route("the admin API is off until an admin key exists")
        } else if probed.map_or(!is_current, |status| status.is_server_error()) {
            Response::unavailable("the token cannot be verified at the moment").into()
        } else {
            Response::unauthorized().into()
        })
    }

    fn key_of(&self, token: &str) -> Option<String> {
        let hash = token_hash(token);
        self.state().hashes.iter().find(|(_, known)| **known == hash).map(|(key, _)| key.clone())
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn active_hash(entry: &[u8]) -> Option<String> {
    let fields: Fields = serde_json::from_slice(entry).ok()?;
    let hash = fields.get("token")?.as_str()?;
    (admin::entity::status_of(&fields) == Status::Active).then(|| hash.into())
}

fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim_start())
}
