//! What the current command changes in accounts that somebody watches.
//!
//! Each position and balance is kept as it was before its first change. When the command is done,
//! `rules/account_queries.rs` reports those that are different. Between two commands there are
//! none.

use crate::collections::extent::tables;
use crate::collections::ordered_map::OrderedMap;
use crate::state::risk::balances::Balance;
use crate::state::risk::exposure::Position;
use crate::state::sessions::subscriptions::ALL_MAX;
use std::collections::VecDeque;

/// A position or balance before the command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Before {
    /// In an instrument.
    Position(u32, Position),
    /// Of an asset.
    Balance(u32, Balance),
}

impl Before {
    fn key(&self, account: u32) -> Key {
        match *self {
            Self::Position(instrument, _) => (account, false, instrument),
            Self::Balance(asset, _) => (account, true, asset),
        }
    }
}

/// Account, whether it is a balance, and the instrument or asset.
type Key = (u32, bool, u32);

/// With this many changes, the oldest is reported before the next order is handled.
pub(crate) const CHANGES_MAX: usize = 64;

/// The changes, oldest first.
pub(crate) struct Changes {
    queue: VecDeque<(u32, Before)>,
    known: OrderedMap<Key, ()>,
}

tables!(Changes: queue, known);

impl Changes {
    /// Allocates room for one order that trades with every watched account.
    pub(crate) fn new() -> Self {
        let changes_max = CHANGES_MAX + 3 * ALL_MAX;
        let mut known = OrderedMap::default();
        known.reserve(changes_max);
        Self { queue: VecDeque::with_capacity(changes_max), known }
    }

    pub(crate) fn len(&self) -> usize {
        self.queue.len()
    }

    /// Keeps what an account has, unless it is known already.
    pub(crate) fn note(&mut self, account: u32, before: Before) {
        if self.known.get(before.key(account)).is_none() {
            self.known.insert(before.key(account), ());
            self.queue.push_back((account, before));
        }
    }

    /// The account of the oldest change, and what it had.
    pub(crate) fn next(&mut self) -> Option<(u32, Before)> {
        let (account, before) = self.queue.pop_front()?;
        self.known.remove(before.key(account));
        Some((account, before))
    }
}
