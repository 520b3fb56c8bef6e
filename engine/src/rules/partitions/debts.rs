//! Makes the debt of a funded account count in every partition. Since rules 17.
//!
//! A debt moves to partition 1, which announces it. Until it is paid, the others reject withdrawals
//! of the account, and send on what becomes available of the asset. Each partition that cannot pay
//! cancels the orders that reserve the asset. Next: `funds.rs`.

use super::funds::{mantissa, wide};
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::funds::{BalanceKey, sharing_peers};
use crate::state::partitions::resources::Resource;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;

impl Engine {
    /// Shares the debt of a balance, if it has one.
    pub(crate) fn share_debt(&mut self, key: BalanceKey) {
        let owed = self.owed(key);
        if owed == 0 || sharing_peers(self).next().is_none() {
            return;
        }
        if self.partitions.number == FIRST {
            return self.announce_debt(key);
        }
        self.send_funds(FIRST, Resource::Funds(key), -owed);
        let earlier = self.partitions.funds.debts.get(&key).unwrap_or(&0);
        self.set_debt(key, Some(earlier + owed));
    }

    /// For a peer that is new, was upgraded, or has begun an epoch.
    pub(super) fn share_all_debts(&mut self) {
        let money = self.risk.money();
        let of_account = |account| {
            money.balances_of(account).map(move |(asset, _)| BalanceKey { account, asset })
        };
        let all = (0..self.risk.accounts().count()).flat_map(of_account);
        for key in Vec::from_iter(all.filter(|key| self.owed(*key) != 0)) {
            self.share_debt(key);
        }
    }

    /// In partition 1: tells the others what is owed, also if that is nothing.
    pub(super) fn announce_debt(&mut self, key: BalanceKey) {
        // Until all partitions have restated their moves, a balance says nothing.
        if self.is_reconciling() {
            return;
        }
        let owed = self.owed(key);
        self.set_debt(key, (owed != 0).then_some(owed));
        let debt = j::LinkDebt { balance: key.name(self), amount: wide(owed), ..Message::ZERO };
        for peer in FIRST + 1..=self.partitions.count {
            if sharing_peers(self).any(|sharing| sharing == peer) {
                self.queue_entry(peer, &debt);
            }
        }
    }

    pub(super) fn on_link_debt(&mut self, debt: &j::LinkDebt, sink: &mut Output<'_>) {
        let Some(Resource::Funds(key)) = Resource::find(self, &debt.balance) else { return };
        let owed = mantissa(debt.amount);
        self.set_debt(key, (owed > 0).then_some(owed));
        self.settle_debt(key);
        if self.partitions.funds.debts.get(&key).is_some_and(|unpaid| *unpaid > 0) {
            self.cancel_uncovered_orders(key, sink);
        }
    }

    /// Follows each change of a watched balance.
    pub(crate) fn settle_debt(&mut self, key: BalanceKey) {
        let Some(&open) = self.partitions.funds.debts.get(&key) else { return };
        if self.partitions.number != FIRST {
            let given = self.give_up_to(FIRST, Resource::Funds(key), open);
            self.set_debt(key, Some(open - given));
        } else if self.owed(key) == 0 {
            self.announce_debt(key);
        }
    }

    pub(super) fn forget_all_debts(&mut self) {
        while let Some((&key, _)) = self.partitions.funds.debts.first_key_value() {
            self.set_debt(key, None);
        }
    }

    pub(super) fn forget_debts_of(&mut self, account: u32) {
        while let Some((&key, _)) =
            self.partitions.funds.debts.range(BalanceKey::all_of(account)).next()
        {
            self.set_debt(key, None);
        }
    }

    /// An unfunded account trades on credit, so only its withdrawals look at the venue's sums.
    fn owed(&self, key: BalanceKey) -> i128 {
        if self.risk.accounts().get(key.account).funded { (-key.available(self)).max(0) } else { 0 }
    }

    fn set_debt(&mut self, key: BalanceKey, amount: Option<i128>) {
        let debts = &mut self.partitions.funds.debts;
        match amount {
            Some(amount) => debts.insert(key, amount),
            None => debts.remove(&key),
        };
        self.risk.set_watched(key.account, self.needs_watching(key.account));
    }

    pub(crate) fn needs_watching(&self, account: u32) -> bool {
        self.subscriptions.watches(account)
            || self.partitions.funds.is_in_debt(account)
            || self.partitions.debits.watches_account(account)
    }
}
