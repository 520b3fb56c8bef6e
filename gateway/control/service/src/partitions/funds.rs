//! Makes a command that moves money see the whole account, and the references of the whole venue.
//!
//! A survey decides whether the venue has the funds, so a rejected command moves none. Then the
//! shortage is recalled, and the engine's ordinary checks have the last word.
//! Next: `survey.rs`, `engine/src/rules/partitions/funds.rs`.

use super::FIRST;
use super::messages::Forwarded;
use super::reads::invalid;
use super::source::PARTITION_TIMEOUT;
use super::survey::{AccountName, Inquiry, ReferenceUse, Survey, sum_holdings, use_of_reference};
use crate::commands::Header;
use crate::preview::{NEEDS_APPROVAL, preview};
use crate::recovery::describe_reconciliation;
use crate::{Catalog, Core, Handled, actions, approvals};
use admin::Response;
use admin::command::Command;
use admin::request::LedgerEntry;
use config::planning::store::name_of;
use engine::Engine;
use engine::log::admin_request::Change;
use engine::rules::admin::approvals::needs_approval;
use engine::rules::partitions::demand::Demand;
use engine::state::partitions::funds::{BalanceKey, is_recalling, sharing_peers, unheard_peer};
use sbe_schemas::header::Message;
use sbe_schemas::types::AdminResult;
use sbe_schemas::{Amount, journal as j};
use std::time::Duration;

/// Orders can take funds between a survey and a recall.
const ROUNDS_MAX: usize = 4;
const RECALL_TIMEOUT: Duration = Duration::from_secs(1);
const RECALL_INTERVAL: Duration = Duration::from_millis(2);

/// What becomes of a command.
pub(super) enum Prepared<'a> {
    /// This partition executes it.
    Here(Turn<'a>),
    /// That partition has its reference or its hold.
    Elsewhere(u8),
    Decided(Box<Response>),
}

/// Keeps other commands from the funds that were recalled for these accounts.
pub(super) struct Turn<'a> {
    core: &'a Core,
    accounts: Vec<u32>,
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        if !self.accounts.is_empty() {
            self.core
                .state
                .borrow_mut()
                .debited_accounts
                .retain(|account| !self.accounts.contains(account));
            self.core.io.wake();
        }
    }
}

/// What a command needs of the other partitions, by the state of this one.
#[derive(Default)]
struct Needs {
    /// The entry, unless its reference is in use here.
    entry: Option<LedgerEntry>,
    debits: Vec<Debit>,
    checks_debts: bool,
    recalls: Vec<(BalanceKey, j::FundsRecall)>,
    needs_approval: bool,
    /// The command must wait until this partition has linked.
    unheard: Option<u8>,
}

struct Debit {
    account: u32,
    name: AccountName,
    is_funded: bool,
    asset: String,
    amount: i128,
}

impl Needs {
    fn of(request: &Forwarded, own: u8, catalog: &Catalog, engine: &Engine) -> Self {
        let mut needs = Self::default();
        let first = engine.admin().requests.find(request.id.as_bytes());
        let is_retry =
            !request.dry_run && first.is_some_and(|first| first.result != AdminResult::Interrupted);
        if !is_retry && matches!(request.command, Command::Ledger(_) | Command::Withdraw(_)) {
            needs.unheard = unheard_peer(engine);
        }
        if is_retry || sharing_peers(engine).next().is_none() {
            return needs;
        }
        let names = &catalog.store.names;
        if let Command::Ledger(entry) | Command::Reverse(entry) = &request.command
            && actions::ledger_post(entry, names).is_ok()
            && use_of_reference(engine, names, entry, own)
                .is_none_or(|used| holder_of(used, own) != own)
        {
            needs.entry = Some(entry.clone());
        }
        let step = match &request.command {
            Command::Reverse(_) => None,
            Command::Approve(approve) => {
                let planned = approvals::plan(
                    approve.approval,
                    Some(&request.author),
                    request.role,
                    &catalog.store,
                    engine,
                );
                planned.ok().map(|planned| planned.step)
            }
            command => actions::encode(command, names).ok(),
        };
        if let Some(slot) = step.as_ref().and_then(|step| step.commands().last())
            && let Some(result) =
                preview(engine, None, slot).and_then(|response| response.logged_result())
            && matches!(
                result,
                AdminResult::Done | AdminResult::InsufficientBalance | AdminResult::InDebt
            )
            && let Some(demand) = Demand::of(engine, slot)
        {
            let is_approval = matches!(request.command, Command::Approve(_));
            needs.needs_approval =
                !is_approval && needs_approval(engine, request.author.as_bytes(), demand.need);
            needs.checks_debts = demand.checks_debts;
            for (key, amount) in demand.debits {
                needs.add_debit(engine, key, amount, result == AdminResult::InDebt);
            }
        }
        needs
    }

    fn add_debit(&mut self, engine: &Engine, key: BalanceKey, amount: i128, is_in_debt: bool) {
        let BalanceKey { account, asset } = key;
        let money = engine.risk().money();
        self.debits.push(Debit {
            account,
            name: AccountName::of(engine, account),
            is_funded: engine.risk().accounts().get(account).funded,
            asset: name_of(&money.full_name(asset)),
            amount,
        });
        let mut recall = |key: BalanceKey, amount| {
            let amount = Amount::from_mantissa(amount).wide();
            self.recalls
                .push((key, j::FundsRecall { balance: key.name(engine), amount, ..Message::ZERO }));
        };
        // A recall also brings the news that a debt is paid.
        if is_in_debt || key.available(engine) < amount {
            recall(key, amount);
        }
        for (other, balance) in money.balances_of(account) {
            if is_in_debt && other != asset && balance.available() < 0 {
                recall(BalanceKey { account, asset: other }, 0);
            }
        }
    }

    /// The rejection that the venue's balances call for. Without a partition, a funded account can
    /// use what is at hand.
    fn check_balances(&self, survey: &Survey) -> Handled<Option<AdminResult>> {
        let has_first = survey.parts.iter().any(|part| part.partition == FIRST);
        for (position, debit) in self.debits.iter().enumerate() {
            let sums = sum_holdings(&survey.parts, position);
            let available = |asset: &str| match (sums.get(asset), &survey.absence) {
                (Some(sum), None) => sum.booked - sum.reserved,
                (Some(sum), Some(_)) => sum.at_hand,
                (None, _) => 0,
            };
            let is_in_debt = self.checks_debts && sums.keys().any(|asset| available(asset) < 0);
            let is_short = available(&debit.asset) < debit.amount;
            if is_in_debt || is_short || !debit.is_funded || !has_first {
                survey.require_all("the account may have funds or debts there")?;
            }
            if is_in_debt || is_short {
                return Ok(Some(if is_in_debt {
                    AdminResult::InDebt
                } else {
                    AdminResult::InsufficientBalance
                }));
            }
        }
        Ok(None)
    }
}

const fn holder_of(used: ReferenceUse, reporter: u8) -> u8 {
    match used {
        ReferenceUse::ReservedFor(partition) => partition,
        ReferenceUse::Booked | ReferenceUse::BookedOtherwise => reporter,
    }
}

impl Survey {
    fn require_all(&self, reason: &str) -> Handled<()> {
        let Some(absence) = &self.absence else { return Ok(()) };
        Err(Response::unavailable(format!("{absence}, and {reason}")).into())
    }

    /// The other partition that must execute an entry, and why.
    fn holder(
        &self,
        entry: &LedgerEntry,
        is_reversal: bool,
        own: u8,
    ) -> Handled<Option<(u8, ReferenceUse)>> {
        let mut uses = self
            .parts
            .iter()
            .filter_map(|part| Some((holder_of(part.reference?, part.partition), part.reference?)));
        let of_hold = self
            .parts
            .iter()
            .rfind(|part| part.has_hold)
            .map(|part| (part.partition, ReferenceUse::ReservedFor(part.partition)));
        let holder = uses.next().or(of_hold);
        let has_first = self.parts.iter().any(|part| part.partition == FIRST);
        if holder.is_none() && (is_reversal || entry.hold.is_some() || !has_first) {
            self.require_all("the reference may be booked there")?;
        }
        Ok(holder.filter(|(partition, _)| *partition != own))
    }
}

/// Whether [`Core::prepare_funds`] must precede a command.
pub(super) const fn moves_money(command: &Command) -> bool {
    matches!(
        command,
        Command::Ledger(_)
            | Command::Withdraw(_)
            | Command::Transfer(_)
            | Command::Reverse(_)
            | Command::Bust(_)
            | Command::Approve(_)
    )
}

impl Core {
    pub(super) async fn prepare_funds(
        &self,
        request: &Forwarded,
        own: u8,
    ) -> Handled<Prepared<'_>> {
        if let Some(reason) = self.on_engine(|_, engine| describe_reconciliation(engine)).await? {
            return Err(Response::unavailable(reason).into());
        }
        let first = self.needs_of(request, own).await?;
        if let Some(peer) = first.unheard {
            let error = format!("partition {peer} has not linked since the upgrade; start it");
            return Err(Response::unavailable(error).into());
        }
        let accounts = first.debits.iter().map(|debit| debit.account).collect();
        let turn = self.take_turn(accounts).await?;
        let is_reversal = matches!(request.command, Command::Reverse(_));
        for round in 0..ROUNDS_MAX {
            let needs = self.needs_of(request, own).await?;
            let is_settled = if round == 0 {
                needs.entry.is_none() && needs.debits.is_empty()
            } else {
                needs.recalls.is_empty()
            };
            if is_settled {
                return Ok(Prepared::Here(turn));
            }
            let inquiry = Inquiry {
                accounts: needs.debits.iter().map(|debit| debit.name).collect(),
                entry: needs.entry.clone(),
            };
            let survey = self.survey(own, inquiry, !request.dry_run && !is_reversal).await?;

            // 1. A reference belongs to one partition.
            let holder = needs
                .entry
                .as_ref()
                .map_or(Ok(None), |entry| survey.holder(entry, is_reversal, own))?;
            let result = match (holder, is_reversal) {
                (Some((partition, _)), _) if own == FIRST => {
                    return Ok(Prepared::Elsewhere(partition));
                }
                (Some((_, ReferenceUse::Booked)), false) => Some(AdminResult::AlreadyBooked),
                (Some((_, ReferenceUse::BookedOtherwise)), false) => {
                    Some(AdminResult::ReferenceReused)
                }
                (Some((partition, _)), _) => {
                    return Err(invalid(format!(
                        "it concerns partition {partition}. Send it without --partition"
                    )));
                }
                (None, _) => needs.check_balances(&survey)?,
            };
            if let Some(result) = result {
                return Ok(Prepared::Decided(self.conclude(request, result).await?.into()));
            }

            // 2. The venue has the funds.
            if needs.recalls.is_empty() {
                return Ok(Prepared::Here(turn));
            } else if request.dry_run {
                let warnings = Vec::from_iter(needs.needs_approval.then(|| NEEDS_APPROVAL.into()));
                return Ok(Prepared::Decided(
                    Response { warnings, ..Response::of(AdminResult::Done) }.into(),
                ));
            }
            for (key, recall) in needs.recalls {
                self.recall(key, &recall).await?;
            }
        }
        Err(Response::unavailable(
            "the funds have not arrived from the other partitions; try again",
        )
        .into())
    }

    async fn needs_of(&self, request: &Forwarded, own: u8) -> Handled<Needs> {
        let request = request.clone();
        self.on_engine(move |catalog, engine| Needs::of(&request, own, catalog, engine)).await
    }

    async fn take_turn(&self, accounts: Vec<u32>) -> Handled<Turn<'_>> {
        let take = || {
            let taken = &mut self.state.borrow_mut().debited_accounts;
            accounts.iter().all(|account| !taken.contains(account)).then(|| taken.extend(&accounts))
        };
        let taken = self.io.until(self.io.deadline(PARTITION_TIMEOUT), take).await;
        taken.ok_or_else(|| {
            Response::unavailable("other commands for this account are running; try again")
        })?;
        Ok(Turn { core: self, accounts })
    }

    /// Returns when the recall has ended, or has met a link that is down.
    async fn recall(&self, key: BalanceKey, recall: &j::FundsRecall) -> Handled<()> {
        self.submit_alone(recall).await?;
        let deadline = self.io.deadline(RECALL_TIMEOUT);
        while self.io.now() < deadline
            && self.on_engine(move |_, engine| is_recalling(engine, key)).await?
        {
            self.io.pause(RECALL_INTERVAL).await;
        }
        Ok(())
    }

    /// Logs a request with the result that one engine for the whole venue would give it.
    async fn conclude(&self, request: &Forwarded, result: AdminResult) -> Handled<Response> {
        if request.dry_run {
            return Ok(Response::of(result));
        }
        let (name, arguments) = request.command.description();
        let header =
            Header::new(&request.id, &request.author, name, arguments, &request.command.content())?;
        self.log(header, vec![Change::rejection(result)]).await
    }
}
