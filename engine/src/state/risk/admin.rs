//! Blocks, statuses, fees and balances as the operator changes them. `rules/` has checked who may.

use super::accounts::Blocker;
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
        let result = self.money.define_asset(define, self.rules);
        if self.money.has_rates() != had_rates {
            self.find_unit_asset();
        }
        result
    }

    pub(crate) fn rename_asset(&mut self, m: &j::AssetRename) -> Result<(), AdminResult> {
        self.money.rename(m)
    }

    pub(crate) fn set_opening_balance(
        &mut self,
        account: u32,
        asset: u32,
        amount: i128,
    ) -> Result<(), AdminResult> {
        let before = self.money.balance(account, asset);
        let change = amount.saturating_sub(before.total);
        if !self.money.can_take(asset, change) {
            return Err(AdminResult::OutOfRange);
        }
        if self.accounts.get(account).is_watched {
            self.changes.note(account, Before::Balance(asset, before));
        }
        self.money.deposit(account, asset, change, true);
        Ok(())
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

    /// Whether the account itself is blocked.
    pub(crate) fn blocked_account(&self, account: u32) -> bool {
        self.accounts.get(account).party.blocks.any()
    }

    /// Whether the firm of the account is blocked.
    pub(crate) fn blocked_firm(&self, account: u32) -> bool {
        self.accounts.firm_of(account).party.blocks.any()
    }

    /// Sets or removes the block of `by`. The other one stays.
    pub fn block(&mut self, blocked: Blocked, by: Blocker, on: bool) {
        self.accounts.party_mut(blocked).blocks.set(by, on);
    }

    /// Removes the blocks of `by` from all accounts and firms.
    pub(crate) fn unblock_all(&mut self, by: Blocker) {
        self.accounts.for_all(|party| party.blocks.set(by, false));
    }

    /// Books a deposit or withdrawal: `Done`, `UnknownFirm`, `UnknownAccount`, `UnknownAsset`;
    /// `InsufficientBalance`: the available amount is smaller than the withdrawal.
    pub fn transfer(&mut self, d: &j::Transfer) -> AdminResult {
        let firm = d.firm.get();
        if self.accounts.find_firm(firm).is_none() {
            return AdminResult::UnknownFirm;
        }
        match self.accounts.find(firm, &d.account) {
            Some(account) => {
                let asset = self.money.find_asset(&d.asset);
                if let Some(asset) = asset
                    && self.accounts.get(account).is_watched
                {
                    let before = self.money.balance(account, asset);
                    self.changes.note(account, Before::Balance(asset, before));
                }
                self.money.transfer(account, d)
            }
            None => AdminResult::UnknownAccount,
        }
    }

    /// Defines a fee tier: `Done` or `OutOfRange`.
    pub fn define_fees(&mut self, d: &j::FeesDefine) -> AdminResult {
        self.fees.define(d)
    }

    /// Closes today's volumes, which moves accounts between tiers.
    pub fn end_day(&mut self) {
        self.fees.end_day();
    }
}
