//! Recognises a trade that a file has twice, as overlapping pages of a download have.

use rustc_hash::FxHashSet;
use std::hash::{DefaultHasher, Hash, Hasher};

/// At least so many earlier trades are remembered, and at most twice as many.
const REMEMBERED_MIN: usize = 500_000;

/// Hashes of the last trades.
#[derive(Default)]
pub(super) struct RecentTrades {
    newer: FxHashSet<u64>,
    older: FxHashSet<u64>,
}

impl RecentTrades {
    /// Returns whether the trade is new. Some venues give all fills of a match one id, so `terms`
    /// must be equal too. A blank id or 0 says nothing.
    pub(super) fn insert(&mut self, id: &str, terms: impl Hash) -> bool {
        if matches!(id, "" | "0") {
            return true;
        }
        let mut hasher = DefaultHasher::new();
        (id, terms).hash(&mut hasher);
        let hash = hasher.finish();
        if self.newer.len() == REMEMBERED_MIN {
            self.older = std::mem::take(&mut self.newer);
        }
        !self.older.contains(&hash) && self.newer.insert(hash)
    }
}
