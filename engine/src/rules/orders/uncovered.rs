//! Cancels the orders that a debt has left without cover (docs/rulebook.md §7). Since rules 22.
//!
//! A reversal takes funds that orders have reserved. Called by `admin/reversals.rs`, and by
//! `partitions/debts.rs` for the debt of another partition. Next: `mass_actions.rs`.

use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::Order;
use crate::state::partitions::funds::BalanceKey;
use crate::state::tasks::Scope;
use sbe_schemas::types::CancelCause;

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

    /// Whether an order of a funded account holds this asset. The exit of a list is checked only
    /// when it enters.
    pub(super) fn reserves(&self, order: &Order, asset: u32) -> bool {
        order.role != ListRole::Exit
            && self.risk.asset_spent(order.instrument.0, order.side) == Some(asset)
    }
}
