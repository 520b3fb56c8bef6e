//! Changes that admin requests make to accounts and balances. `rules/admin/` has checked them.

use super::changes::Before;
use super::{Blocked, Risk};
use crate::state::admin::ledger::Posting;
use sbe_schemas::types::EntityStatus;

impl Risk {
    /// The status of an account or of its firm, whichever restricts more.
    pub fn status(&self, account: u32) -> EntityStatus {
        let own = self.accounts.get(account).party.blocks.status();
        let of_firm = self.accounts.firm_of(account).party.blocks.status();
        std::cmp::max_by_key(own, of_firm, |status| status.code())
    }

    pub(crate) fn set_status(&mut self, party: Blocked, status: EntityStatus) {
        let party = match party {
            Blocked::Account(account) => &mut self.accounts.get_mut(account).party,
            Blocked::Firm(firm) => &mut self.accounts.firm_mut(firm).party,
        };
        party.blocks.set_status(status);
    }

    pub(crate) fn ensure_asset(&mut self, name: [u8; 8]) -> u32 {
        self.money.ensure_asset(name)
    }

    pub(crate) fn post(&mut self, posting: &Posting) {
        for account in posting.from.into_iter().chain(posting.to) {
            if self.accounts.get(account).is_watched {
                let before = self.money.balance(account, posting.asset);
                self.changes.note(account, Before::Balance(posting.asset, before));
            }
        }
        self.money.post(posting);
    }
}
