//! Applies valuation rates, and starts to value the open orders of accounts and firms that have a
//! notional limit. Next: `state/risk/valuation.rs`.

use crate::state::engine::Engine;
use crate::state::risk::Blocked;
use crate::state::tasks::Scope;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;

impl Engine {
    pub(crate) fn on_asset_define(&mut self, define: &j::AssetDefine) -> AdminResult {
        let had_rates = self.risk.money().has_rates();
        let result = self.risk.define_asset(define);
        if self.risk.money().has_rates() != had_rates {
            self.update_valuations();
        }
        result
    }

    pub(crate) fn update_valuations(&mut self) {
        let accounts = self.risk.accounts();
        let firms = (0..accounts.firms().len() as u32).map(Blocked::Firm);
        firms
            .chain((0..accounts.count()).map(Blocked::Account))
            .for_each(|party| self.update_valuation(party));
    }

    /// Adds the values of a party's open orders, if its valuation has just begun.
    pub(crate) fn update_valuation(&mut self, party: Blocked) {
        if !self.risk.update_valuation(party) {
            return;
        }
        let scope = match party {
            Blocked::Account(account) => Scope::Account(account),
            Blocked::Firm(firm) => Scope::Firm(firm),
        };
        for owner in self.lookups.owners.members(scope) {
            let mut next = self.owners.get(owner).orders.first();
            while let Some(slot) = next {
                self.risk.value_order(party, &self.exposure_of(self.orders.get(slot)));
                next = self.orders.own_after(slot);
            }
        }
    }
}
