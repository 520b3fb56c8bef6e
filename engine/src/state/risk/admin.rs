//! Changes that admin requests make to accounts and balances. `rules/admin/` has checked them.

use super::changes::Before;
use super::exposure::FurtherTerms;
use super::{Blocked, Risk};
use crate::state::admin::ledger::Posting;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, EntityStatus};

impl Risk {
    /// The status of an account or of its firm, whichever restricts more.
    pub fn status(&self, account: u32) -> EntityStatus {
        let own = self.accounts.get(account).party.blocks.status();
        let of_firm = self.accounts.firm_of(account).party.blocks.status();
        std::cmp::max_by_key(own, of_firm, |status| status.code())
    }

    pub(crate) fn set_status(&mut self, party: Blocked, status: EntityStatus) {
        self.accounts.party_mut(party).blocks.set_status(status);
    }

    pub(crate) fn ensure_asset(&mut self, name: [u8; 8]) -> u32 {
        self.money.ensure_asset(name)
    }

    pub(crate) fn define_asset(&mut self, define: &j::AssetDefine) -> AdminResult {
        let had_rates = self.money.has_rates();
        let result = self.money.define_asset(define);
        if self.money.has_rates() != had_rates {
            self.find_unit_asset();
        }
        result
    }

    pub(crate) fn set_instrument_terms(&mut self, at: u32, d: &j::InstrumentTerms) {
        let terms = &mut self.instruments[at as usize];
        terms.set_further(FurtherTerms {
            fee_group: self.fees.name(&d.fee_group),
            charges_received: d.fee_in_received == Boolean::True.into(),
            position_max: d.position_max.into(),
            ..terms.further
        });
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
