//! What the current command changes in accounts that somebody watches.
//!
//! Each position and balance is kept as it was before its first change. When the command is done,
//! `rules/account_queries.rs` reports those that are different. Between two commands there are
//! none.

use crate::state::risk::balances::Balance;
use crate::state::risk::exposure::Position;
use std::collections::VecDeque;

/// A position or balance before the command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Before {
    /// In an instrument.
    Position(u32, Position),
    /// Of an asset.
    Balance(u32, Balance),
}

/// So many are reported before the command goes on. Each new one is compared with all of them.
pub(crate) const CHANGES_MAX: usize = 64;

/// See the top of this file.
pub(crate) struct Changes(VecDeque<(u32, Before)>);

impl Changes {
    /// Allocates room.
    pub(crate) fn new() -> Self {
        Self(VecDeque::with_capacity(CHANGES_MAX * CHANGES_MAX))
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Keeps what an account has, unless it is known already.
    pub(crate) fn note(&mut self, account: u32, before: Before) {
        let subject = |before: &Before| match before {
            Before::Position(at, _) => (*at, 0),
            Before::Balance(at, _) => (*at, 1),
        };
        let known =
            |(of, known): &(u32, Before)| *of == account && subject(known) == subject(&before);
        if !self.0.iter().any(known) {
            self.0.push_back((account, before));
        }
    }

    /// The account of the oldest change, and what it had.
    pub(crate) fn next(&mut self) -> Option<(u32, Before)> {
        self.0.pop_front()
    }
}
