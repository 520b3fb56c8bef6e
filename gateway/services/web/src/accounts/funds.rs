//! Finds the balance changes that ledger entries, reversals, deposits and withdrawals cause.
//!
//! Such a command may be skipped, rejected or a duplicate, so it only says which balances to watch:
//! the change is their difference before and after it.

use engine::Engine;
use engine::state::indices::SessionIndex;
use engine::state::partitions::debits::executed_debit;
use engine::state::partitions::funds::{BalanceKey, booked};
use foldhash::HashMap;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;
use std::collections::BTreeSet;

/// A change of a balance that no order has caused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BalanceChange {
    /// A session with a key that uses the account, or its customer.
    pub session: SessionIndex,
    /// Index of the asset.
    pub asset: u32,
    /// Change of the total, in 10⁻⁸; 0: funds were only held or released.
    pub delta: i128,
}

#[derive(Default)]
pub(super) struct Funds {
    /// Account index by session index, for the sessions with keys.
    accounts: HashMap<u32, u32>,
    /// The same pairs, account first.
    sessions: BTreeSet<(u32, u32)>,
    /// The balances that the current command names, as they were before it.
    watched: Vec<Reading>,
}

#[derive(PartialEq)]
struct Reading {
    account: u32,
    asset: u32,
    total: i128,
    reserved: i128,
}

impl Funds {
    /// Sets the account whose changes a session is notified. Returns the one before.
    pub(super) fn assign(&mut self, session: SessionIndex, account: Option<u32>) -> Option<u32> {
        let before = self.accounts.remove(&session.0);
        if let Some(before) = before {
            self.sessions.remove(&(before, session.0));
        }
        if let Some(account) = account {
            self.accounts.insert(session.0, account);
            self.sessions.insert((account, session.0));
        }
        before
    }

    /// The sessions with keys that use an account.
    pub(super) fn sessions_of(&self, account: u32) -> impl Iterator<Item = SessionIndex> {
        self.sessions.range((account, 0)..=(account, u32::MAX)).map(|(_, at)| SessionIndex(*at))
    }

    pub(super) fn before_command(&mut self, engine: &Engine, command: &[u8]) {
        let mut watch = |firm: u32, name: &[u8; 16], asset: &[u8; 8]| {
            let risk = engine.risk();
            let found = risk.find_account(firm, name).zip(risk.money().find_asset(asset));
            self.watched.extend(found.map(|(account, asset)| Reading::of(engine, account, asset)));
        };
        if let Ok(post) = j::LedgerPost::read(command) {
            watch(post.from_firm.get(), &post.from_account, &post.asset);
            watch(post.to_firm.get(), &post.to_account, &post.asset);
        } else if let Ok(reverse) = j::LedgerReverse::read(command) {
            watch(reverse.from_firm.get(), &reverse.from_account, &reverse.asset);
            watch(reverse.to_firm.get(), &reverse.to_account, &reverse.asset);
        } else if let Ok(transfer) = j::Transfer::read(command) {
            watch(transfer.firm.get(), &transfer.account, &transfer.asset);
        } else if let Ok(set) = j::BalanceSet::read(command) {
            watch(set.firm.get(), &set.account, &set.asset);
        } else if let Ok(transfer) = j::PartitionTransfer::read(command) {
            watch(transfer.from_firm.get(), &transfer.from_account, &transfer.asset);
            watch(transfer.to_firm.get(), &transfer.to_account, &transfer.asset);
        } else if let Ok(credit) = j::LinkCredit::read(command) {
            let money = engine.risk().money();
            let own = money.find_named(text(&credit.asset_name)).map(|at| money.asset_name(at));
            match (credit.is_return == Boolean::True.into(), own) {
                (true, _) => {
                    watch(credit.from_firm.get(), &credit.from_account, &credit.asset);
                    watch(credit.to_firm.get(), &credit.to_account, &credit.asset);
                }
                (false, Some(code)) => watch(credit.to_firm.get(), &credit.to_account, &code),
                (false, None) => {}
            }
        }
    }

    pub(super) fn after_command(&mut self, engine: &Engine, changes: &mut Vec<BalanceChange>) {
        self.watched.dedup();
        let of_command = self.watched.drain(..).filter_map(|before| {
            let Reading { account, asset, .. } = before;
            let after = Reading::of(engine, account, asset);
            (after != before).then(|| (BalanceKey { account, asset }, after.total - before.total))
        });
        let of_debit = executed_debit(engine).into_iter().flat_map(|debit| &debit.changes);
        for (BalanceKey { account, asset }, delta) in of_command.chain(of_debit.copied()) {
            if engine.customer_session(account).is_some() {
                changes.push(BalanceChange {
                    session: super::customers::client(account),
                    asset,
                    delta,
                });
            }
            for (_, session) in self.sessions.range((account, 0)..=(account, u32::MAX)) {
                changes.push(BalanceChange { session: SessionIndex(*session), asset, delta });
            }
        }
    }
}

impl Reading {
    fn of(engine: &Engine, account: u32, asset: u32) -> Self {
        let balance = booked(engine, account, asset);
        Self { account, asset, total: balance.total, reserved: balance.reserved }
    }
}
