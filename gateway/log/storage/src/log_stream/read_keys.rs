//! The read-only keys of a log stream, which can change while it is served.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use sys::tcp::encrypted::SharedKey;

/// What a peer may do, by the key that it has proved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerRole {
    /// Everything, including replication.
    Member,
    /// Subscribe, request the status, and send admin requests that carry a token.
    Reader,
}

/// The keys that are accepted now. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct ReadKeys(Arc<Mutex<Vec<SharedKey>>>);

impl ReadKeys {
    /// Replaces the keys, which ends the subscriptions of all others. Returns whether they differ.
    pub fn replace(&self, keys: &[SharedKey]) -> bool {
        std::mem::replace(&mut *self.lock(), keys.to_vec()) != keys
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Vec<SharedKey>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
