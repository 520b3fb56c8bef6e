//! Finds what a command changes in the accounts that clients have subscribed to.
//!
//! `changes.rs` stores the values from before the command.

use super::Risk;
use super::changes::Before;

impl Risk {
    /// Sets whether somebody watches an account.
    pub(crate) fn set_watched(&mut self, account: u32, is_watched: bool) {
        let was_watched =
            std::mem::replace(&mut self.accounts.get_mut(account).is_watched, is_watched);
        self.accounts.get_mut(account).update_special();
        self.watched = self.watched + u32::from(is_watched) - u32::from(was_watched);
    }

    /// An order in this instrument is about to change what the account has.
    #[inline]
    pub(super) fn watch(&mut self, account: u32, instrument: u32) {
        if self.watched != 0 {
            self.keep(account, instrument);
        }
    }

    #[cold]
    pub(super) fn keep(&mut self, account: u32, instrument: u32) {
        if !self.accounts.get(account).is_watched {
            return;
        }
        let position = self.positions.get(account, instrument);
        self.changes.note(account, Before::Position(instrument, position));
        if let Some(pair) = self.instruments[instrument as usize].pair {
            for asset in [pair.base, pair.quote] {
                let before = self.money.balance(account, asset);
                self.changes.note(account, Before::Balance(asset, before));
            }
        }
    }

    /// How much the current command may have changed in watched accounts.
    #[inline]
    pub(crate) fn changes(&self) -> usize {
        self.changes.len()
    }

    /// The next position or balance that is not as before the command, with its account.
    pub(crate) fn next_change(&mut self) -> Option<(u32, Before)> {
        while let Some((account, before)) = self.changes.next() {
            let is_as_before = match before {
                Before::Position(at, before) => self.positions.get(account, at) == before,
                Before::Balance(at, before) => self.money.balance(account, at) == before,
            };
            if !is_as_before {
                return Some((account, before));
            }
        }
        None
    }
}
