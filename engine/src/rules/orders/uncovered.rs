//! Cancels the orders that are left without cover (docs/rulebook.md §7). Since rules 22.
//!
//! A reversal takes funds that orders have reserved, and an account that becomes funded may never
//! have had them. Called by `admin/reversals.rs`, by `partitions/debts.rs` for the debt of another
//! partition, and by `definitions.rs`. Next: `mass_actions.rs`.

use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::Order;
use crate::state::partitions::funds::BalanceKey;
use crate::state::tasks::Scope;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, CancelCause};

impl Engine {
    /// The number of orders in this partition that a debt of this balance would cancel.
    pub fn orders_cancelled_by_debt(&self, key: BalanceKey) -> u32 {
        if !self.rules.cancels_uncovered_orders() || !self.risk.accounts().get(key.account).funded {
            return 0;
        }
        let orders = self.orders_of_account(key.account);
        orders.filter(|(_, order, _)| self.reserves(order, key.asset)).count() as u32
    }

    /// Begins to cancel the orders that reserve a balance which is in debt. Returns their number.
    pub(crate) fn cancel_uncovered_orders(
        &mut self,
        key: BalanceKey,
        sink: &mut Output<'_>,
    ) -> u32 {
        let count = self.orders_cancelled_by_debt(key);
        if count != 0 {
            let scope = Scope::Reserving { account: key.account, asset: key.asset };
            self.cancel_all_of(scope, CancelCause::NotCovered, sink);
        }
        count
    }

    /// The account with open orders whose `funded` this definition changes.
    pub(crate) fn account_switched_by(&self, define: &j::AccountDefine) -> Option<u32> {
        let index = self.risk.find_account(define.firm.get(), &define.account)?;
        let account = self.risk.accounts().get(index);
        let is_funded = define.funded.known()? == Boolean::True;
        let switches = account.funded != is_funded && account.party.open_orders > 0;
        (switches && self.rules.funds_open_orders()).then_some(index)
    }

    /// Begins or ends the balance checks of an account. Its orders stay as far as they are covered.
    pub(crate) fn switch_funding(&mut self, account: u32, sink: &mut Output<'_>) {
        let is_funded = !self.risk.accounts().get(account).funded;
        let orders = self.orders_of_account(account).map(|(_, order, _)| self.exposure_of(order));
        let orders = Vec::from_iter(orders);
        self.risk.set_funded(account, is_funded, &orders);
        if is_funded {
            self.cancel_all_of(Scope::Uncovered(account), CancelCause::NotCovered, sink);
        }
    }

    /// Whether an order of this funded account holds an asset of which it has too little.
    pub(super) fn is_uncovered(&self, order: &Order, account: u32) -> bool {
        let Some(asset) = self.risk.asset_spent(order.instrument.0, order.side) else {
            return false;
        };
        let is_short = BalanceKey { account, asset }.available(self) < 0;
        self.risk.is_barred(account) || is_short && self.reserves(order, asset)
    }

    /// Whether an order of a funded account holds this asset. The exit of a list is checked only
    /// when it enters.
    pub(super) fn reserves(&self, order: &Order, asset: u32) -> bool {
        order.role != ListRole::Exit
            && self.risk.asset_spent(order.instrument.0, order.side) == Some(asset)
    }
}

/// The same definition for an account whose `funded` has yet to be switched.
pub(crate) fn with_other_funding(define: &j::AccountDefine) -> j::AccountDefine {
    let funded = if define.funded == Boolean::True.into() { Boolean::False } else { Boolean::True };
    j::AccountDefine { funded: funded.into(), ..*define }
}
