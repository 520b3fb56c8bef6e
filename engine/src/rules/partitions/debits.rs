//! Lets an operator's debit of a funded account wait for the other partitions. Since rules 18.
//!
//! ```text
//! arrival ─► census ─┬─► covered here: it runs
//!              ▲     ├─► the venue lacked it: final rejection, and nothing has moved
//!              │     └─► ask ─► it runs in the command that ends the ask
//!              └──────────┘ orders were faster
//! ```
//! A debit that can be neither covered nor refuted ends as `Interrupted`, so its request can be sent
//! again. It is not in the waiting room of orders, and no cancel ends it.
//! Next: `census.rs`, `asks.rs`, `demand.rs`.

use super::demand::Demand;
use super::transfers::check_partition_transfer;
use crate::log::output::Output;
use crate::rules::admin::ledger::check_transfer;
use crate::rules::market::trade_busts::check_bust;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::asks::Supply;
use crate::state::partitions::debits::{
    Awaited, DEBIT_WAIT_NS, Debit, ExecutedDebit, Wakening, debits_wait,
};
use crate::state::partitions::fetches::{Claims, Outcome};
use crate::state::partitions::funds::{BalanceKey, booked, sharing_peers};
use crate::state::partitions::resources::Resource;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};

/// The steps of an approval after its `ApprovalSet`: the debit, and the commit of a note.
const LAST_STEPS: u32 = 2;

/// Why the checks of this partition reject a debit that the venue may cover.
#[derive(Clone, Copy)]
struct Lack {
    key: BalanceKey,
    /// What must be available; 0 for a debt.
    amount: i128,
    result: AdminResult,
}

enum Next {
    Run,
    End(AdminResult),
    Count(BalanceKey),
    Fetch(Lack),
    Wait(Awaited),
}

impl Engine {
    /// Lets a step of the current admin request wait. `false`: the caller executes it.
    pub(crate) fn hold_debit(&mut self, command: Inbound<'_>, sink: &mut Output<'_>) -> bool {
        let ticket = self.context.operator().admin_ticket();
        let request = &self.admin.requests.open[&ticket];
        if !debits_wait(self)
            || request.steps_left > LAST_STEPS
            || self.partitions.debits.waiting.contains_key(&ticket)
        {
            return false;
        }
        let Some(debited) = self.funded_balance_of(command.bytes) else { return false };
        let lack = self.lack_of(command.bytes);
        if lack.is_none() && (self.check_debit(command.bytes).is_err() || self.decides_alone()) {
            return false;
        }
        if !self.has_link_up() {
            self.send_admin_result(AdminResult::Interrupted, 0, sink);
            return true;
        }
        let (granted_to, granted) = self.admin.controls.approvals.granted;
        let debit = Debit {
            command: command.bytes.into(),
            debited,
            seq: self.seq,
            due: self.now + DEBIT_WAIT_NS,
            approval: (granted_to == request.seq).then_some(granted),
            claims: Claims::new(),
            awaits: Awaited::Census(self.begin_census(lack.map_or(debited, |lack| lack.key))),
        };
        self.partitions.debits.waiting.insert(ticket, debit);
        self.schedule_partition_timers();
        true
    }

    pub(crate) fn wake_debits(&mut self, is_selected: impl Fn(&Debit) -> bool, why: Wakening) {
        let debits = &mut self.partitions.debits;
        let selected = debits.waiting.iter().filter(|(_, debit)| is_selected(debit));
        debits.ready.extend(selected.map(|(ticket, _)| (*ticket, why)));
        self.has_tasks |= !debits.ready.is_empty();
    }

    /// Follows the loss of a link. Partition 1 ends its asks by itself.
    pub(super) fn wake_debits_without(&mut self, peer: u8) {
        let is_stuck = |debit: &Debit| peer == FIRST || matches!(debit.awaits, Awaited::Census(_));
        self.wake_debits(is_stuck, Wakening::LinkLost);
    }

    /// Gives a debit its turn.
    pub(crate) fn continue_debit(&mut self, ticket: u32, why: Wakening, sink: &mut Output<'_>) {
        let Some(debit) = self.partitions.debits.waiting.get(&ticket) else { return };
        match self.next_for(debit, why) {
            Next::Run => self.run_debit(ticket, sink),
            Next::End(result) => {
                let debit = self.resume_debit(ticket);
                self.end_claims(debit.claims, Outcome::Rejected);
                self.send_admin_result(result, 0, sink);
                let seq = self.seq;
                let debits = &mut self.partitions.debits;
                if debits.vacant_seq.take_if(|vacant| *vacant == seq).is_some() {
                    let command = debit.command;
                    debits.executed =
                        Some(ExecutedDebit { seq, command, result, changes: Vec::new() });
                }
            }
            Next::Count(key) => {
                let number = self.begin_census(key);
                self.let_debit_await(ticket, Awaited::Census(number));
            }
            Next::Fetch(Lack { key, amount, .. }) => {
                let partitions = &mut *self.partitions;
                let debit = partitions.debits.waiting.get_mut(&ticket).expect("it has its turn");
                debit.awaits = Awaited::Funds(key);
                partitions.fetches.claim(&mut debit.claims, Resource::Funds(key));
                if !self.partitions.asks.open.contains_key(&Resource::Funds(key)) {
                    self.ask_for(Resource::Funds(key), amount, 0);
                }
            }
            Next::Wait(awaited) => self.let_debit_await(ticket, awaited),
        }
    }

    fn next_for(&self, debit: &Debit, why: Wakening) -> Next {
        let give_up = Next::End(AdminResult::Interrupted);
        let pending = &self.admin.controls.approvals.pending;
        if matches!(why, Wakening::Expired) {
            return give_up;
        }
        if self.is_reconciling() {
            return Next::Wait(Awaited::Nothing);
        }
        if debit.approval.is_some_and(|id| !pending.contains_key(&id)) {
            return Next::End(AdminResult::NotFound);
        }
        let Some(lack) = self.lack_of(&debit.command) else {
            let knows_debts = !matches!(why, Wakening::LinkLost) || self.decides_alone();
            let is_vacant = self.partitions.debits.vacant_seq == Some(self.seq);
            let is_bust = j::TradeBust::decode(&debit.command).is_ok();
            if knows_debts && is_vacant && !(is_bust && self.has_jobs_on_prices()) {
                return Next::Run;
            }
            // The end of another lap is a command of its own.
            return if self.has_link_up() { Next::Count(debit.debited) } else { give_up };
        };
        match why {
            Wakening::SecondLap { key, bound: Some(bound) }
                if key == lack.key && bound < lack.amount =>
            {
                Next::End(lack.result)
            }
            _ if !self.has_link_up() => give_up,
            Wakening::FirstLap => Next::Wait(debit.awaits),
            Wakening::SecondLap { .. } | Wakening::Fetched(Supply::Ample) => Next::Fetch(lack),
            Wakening::Fetched(Supply::Exhausted) | Wakening::LinkLost => Next::Count(lack.key),
            Wakening::Fetched(Supply::CutOff) | Wakening::Expired => give_up,
        }
    }

    fn let_debit_await(&mut self, ticket: u32, awaited: Awaited) {
        self.partitions.debits.waiting.get_mut(&ticket).expect("it has its turn").awaits = awaited;
    }

    /// Ends the wait of a debit, and makes its request the current one.
    fn resume_debit(&mut self, ticket: u32) -> Debit {
        let debit = self.partitions.debits.waiting.remove(&ticket).expect("it has its turn");
        self.schedule_partition_timers();
        let command = Inbound::stored(&debit.command);
        self.context.begin_command(command.head);
        self.context.begin_operator_command(command.conn());
        debit
    }

    fn run_debit(&mut self, ticket: u32, sink: &mut Output<'_>) {
        let Debit { command, approval, debited, claims, .. } = self.resume_debit(ticket);
        let request = self.admin.requests.open[&ticket].seq;
        if let Some(id) = approval {
            self.admin.controls.approvals.granted = (request, id);
        }
        let read = |engine: &Self, key: BalanceKey| booked(engine, key.account, key.asset);
        let parties = self.parties_of(&command, debited).into_iter().flatten();
        let before = Vec::from_iter(parties.map(|key| (key, read(self, key))));

        let pending = self.admin.controls.approvals.pending.len();
        let step = Inbound::stored(&command);
        match self.apply_admin_step(step, sink) {
            Some(result) => self.send_admin_result(result, 0, sink),
            None => self.on_operator_command(step, sink),
        }

        let changed = before.into_iter().filter(|(key, before)| read(self, *key) != *before);
        let changes =
            changed.map(|(key, before)| (key, read(self, key).total - before.total)).collect();
        let result = self.admin.requests.by_seq[&request].result;
        let awaits_approval = self.admin.controls.approvals.pending.len() > pending;
        let keeps_funds = result == AdminResult::Done || awaits_approval;
        self.end_claims(claims, if keeps_funds { Outcome::Booked } else { Outcome::Rejected });
        let debits = &mut self.partitions.debits;
        debits.vacant_seq = None;
        debits.executed = Some(ExecutedDebit { seq: self.seq, command, result, changes });
    }

    /// The balances of payer and payee, in the asset of the command. A bust has neither.
    fn parties_of(&self, command: &[u8], payer: BalanceKey) -> [Option<BalanceKey>; 2] {
        let payee = j::LedgerPost::read(command)
            .map(|post| (post.to_firm, post.to_account))
            .or_else(|_| j::PartitionTransfer::read(command).map(|it| (it.to_firm, it.to_account)));
        let payee = payee.ok().and_then(|(firm, name)| self.risk.find_account(firm.get(), &name));
        let is_bust = j::TradeBust::decode(command).is_ok();
        [(!is_bust).then_some(payer), payee.map(|account| BalanceKey { account, ..payer })]
    }

    /// The first balance that a command debits, if its account is funded.
    fn funded_balance_of(&self, command: &[u8]) -> Option<BalanceKey> {
        let is_first_deposit =
            j::Transfer::read(command).is_ok_and(|it| it.initial == Boolean::True.into());
        let (key, _) = *Demand::of(self, command)?.debits.first()?;
        (self.risk.accounts().get(key.account).funded && !is_first_deposit).then_some(key)
    }

    fn check_debit(&self, command: &[u8]) -> Result<(), AdminResult> {
        if let Ok(post) = j::LedgerPost::read(command) {
            self.check_ledger_post(&post).map(drop)
        } else if let Ok(transfer) = j::Transfer::read(command) {
            check_transfer(self, &transfer).map(drop)
        } else if let Ok(transfer) = j::PartitionTransfer::read(command) {
            check_partition_transfer(self, &transfer).map(drop)
        } else {
            let bust = j::TradeBust::read(command).map_err(|_| AdminResult::Invalid)?;
            check_bust(self, &bust).map(drop)
        }
    }

    /// `None`: the debit passes here, or no funds could change its rejection.
    fn lack_of(&self, command: &[u8]) -> Option<Lack> {
        let result = self.check_debit(command).err()?;
        let mut debits = Demand::of(self, command)?.debits.into_iter();
        let (key, amount) = match result {
            AdminResult::InDebt => (self.first_debt_of(debits.next()?.0.account)?, 0),
            AdminResult::InsufficientBalance => {
                debits.find(|(key, amount)| key.available(self) < *amount)?
            }
            _ => return None,
        };
        Some(Lack { key, amount, result })
    }

    fn first_debt_of(&self, account: u32) -> Option<BalanceKey> {
        let mut balances = self.risk.money().balances_of(account);
        let own = balances.find(|(_, balance)| balance.available() < 0);
        let own = own.map(|(asset, _)| BalanceKey { account, asset });
        if own.is_some() || self.partitions.number == FIRST {
            return own;
        }
        let mut of_first = self.partitions.funds.debts.range(BalanceKey::all_of(account));
        of_first.next().map(|(key, _)| *key)
    }

    fn has_link_up(&self) -> bool {
        sharing_peers(self).any(|peer| self.is_link_up(peer))
    }

    /// Without the others, partition 1 books what it has at hand.
    fn decides_alone(&self) -> bool {
        self.partitions.number == FIRST && !self.has_link_up()
    }
}
