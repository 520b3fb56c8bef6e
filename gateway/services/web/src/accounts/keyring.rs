//! The API keys in effect: those of the catalog, and those of the file that it does not override.
//!
//! Whoever also needs the exchange's lock takes that one first. Next: `reload.rs`.

use super::keys::{CompId, Key, Keys};
use super::samples;
use admin::Kind;
use admin::secrets::SecretsKey;
use engine::Engine;
use problems::ProblemKind;
use serde_json::Value;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use tokio::sync::watch;

/// The unreadable keys that a problem names.
const NAMED_KEYS_MAX: usize = 10;

/// Why a key cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeyError {
    /// It does not exist, or is suspended or closed.
    Invalid,
    /// This instance cannot verify its signatures, for this reason.
    Unreadable(&'static str),
}

pub(crate) struct Keyring {
    state: RwLock<State>,
    changes: watch::Sender<()>,
}

struct State {
    file: Arc<Keys>,
    secrets_key: Option<SecretsKey>,
    catalog: HashMap<String, Result<Arc<Key>, KeyError>>,
    catalog_version: u64,
    /// By name, with the reason.
    unreadable: BTreeMap<String, &'static str>,
}

impl Keyring {
    pub(crate) fn new(file: Arc<Keys>, secrets_key: Option<SecretsKey>) -> Self {
        let (catalog, unreadable) = Default::default();
        let state = State { file, secrets_key, catalog, catalog_version: 0, unreadable };
        Self { state: RwLock::new(state), changes: watch::Sender::new(()) }
    }

    pub(crate) fn get(&self, name: &str) -> Result<Arc<Key>, KeyError> {
        let state = self.read();
        let in_file = || state.file.shared(name).ok_or(KeyError::Invalid);
        state.catalog.get(name).cloned().unwrap_or_else(in_file)
    }

    pub(crate) fn is_in_catalog(&self, name: &str) -> bool {
        self.read().catalog.contains_key(name)
    }

    /// The last valid version of the file.
    pub(crate) fn file(&self) -> Arc<Keys> {
        Arc::clone(&self.read().file)
    }

    /// The file's demo keys that are still in effect. A public gateway offers no operator's key.
    pub(crate) fn demo(&self) -> Value {
        let state = self.read();
        let is_in_effect =
            |name: &str| !state.catalog.contains_key(name) && !state.file.samples.is_ignored(name);
        let applies = |key: &&Value| key["key"].as_str().is_some_and(is_in_effect);
        let is_offered = |key: &&Value| key["isOperator"] != true || !samples::is_public();
        let all = state.file.demo.as_array().into_iter().flatten();
        all.filter(applies).filter(is_offered).cloned().collect()
    }

    /// Signals whenever a key may have become invalid.
    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    pub(super) fn signal_change(&self) {
        self.changes.send_replace(());
    }

    pub(super) fn set_file(&self, file: Keys) {
        self.write().file = Arc::new(file);
        self.signal_change();
    }

    /// The next [`Self::follow`] decrypts all secrets again.
    pub(super) fn set_secrets_key(&self, key: SecretsKey) {
        let mut state = self.write();
        state.secrets_key = Some(key);
        state.catalog_version = 0;
    }

    /// Applies the catalog's changes. Returns the sessions and customers of the new and changed keys.
    pub(super) fn follow(&self, engine: &Engine) -> Vec<CompId> {
        let catalog = &engine.admin().catalog;
        let mut state = self.write();
        let mut sessions = Vec::new();
        for entry in catalog.changes_since(state.catalog_version) {
            let entity = admin::Key::from_catalog(entry.key());
            let Some(admin::Key { kind: Kind::ApiKey, id }) = entity else { continue };
            let (session, key) = Key::of_catalog(entry.value(), engine, state.secrets_key.as_ref());
            sessions.extend(session);
            match key {
                Err(KeyError::Unreadable(reason)) => state.unreadable.insert(id.clone(), reason),
                _ => state.unreadable.remove(&id),
            };
            let is_in_file = state.file.get(&id).is_some();
            if state.catalog.insert(id, key.map(Arc::new)).is_some() || is_in_file {
                self.signal_change();
            }
        }
        state.catalog_version = catalog.version();
        sessions
    }

    /// Not during replay, where a later entry may replace an unreadable key.
    pub(super) fn report_unreadable(&self) {
        let state = self.read();
        let mut lines = Vec::new();
        for (name, reason) in state.unreadable.iter().take(NAMED_KEYS_MAX) {
            lines.push(format!("API key {name} cannot be used: {reason}"));
        }
        if state.unreadable.len() > NAMED_KEYS_MAX {
            lines.push(format!("and {} more keys", state.unreadable.len() - NAMED_KEYS_MAX));
        }
        drop(state);
        ProblemKind::ApiKeyIsUnusable
            .set("--secrets-key", (!lines.is_empty()).then(|| lines.join("\n")));
    }

    fn read(&self) -> RwLockReadGuard<'_, State> {
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, State> {
        self.state.write().unwrap_or_else(PoisonError::into_inner)
    }
}
