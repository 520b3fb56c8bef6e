//! Gathers the funds of the debits that do not wait in the engine: those of unfunded accounts.
//! Dry runs use its survey too.
//!
//! A survey decides whether the venue has the funds. Then the shortage is recalled, and the engine's
//! ordinary checks have the last word. Next: `survey.rs`.

use super::FIRST;
use super::funds::Prepared;
use super::messages::Forwarded;
use super::source::PARTITION_TIMEOUT;
use super::survey::{AccountName, Inquiry, Survey, sum_holdings};
use crate::preview::{NEEDS_APPROVAL, preview};
use crate::{Catalog, Core, Handled, actions, approvals};
use admin::Response;
use admin::command::Command;
use config::planning::store::name_of;
use engine::Engine;
use engine::rules::admin::approvals::needs_approval;
use engine::rules::partitions::demand::Demand;
use engine::state::partitions::funds::{BalanceKey, is_recalling};
use sbe_schemas::header::Message;
use sbe_schemas::types::AdminResult;
use sbe_schemas::{Amount, journal as j};
use std::time::Duration;

/// Orders can take funds between a survey and a recall.
const ROUNDS_MAX: usize = 6;
const RECALL_TIMEOUT: Duration = Duration::from_secs(1);
const RECALL_INTERVAL: Duration = Duration::from_millis(2);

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
pub(super) struct Needs {
    debits: Vec<Debit>,
    checks_debts: bool,
    recalls: Vec<(BalanceKey, j::FundsRecall)>,
    needs_approval: bool,
}

struct Debit {
    account: u32,
    name: AccountName,
    is_funded: bool,
    asset: String,
    amount: i128,
}

impl Needs {
    pub(super) fn of(request: &Forwarded, catalog: &Catalog, engine: &Engine) -> Self {
        let mut needs = Self::default();
        let names = &catalog.store.names;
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

    pub(super) fn is_empty(&self) -> bool {
        self.debits.is_empty()
    }

    pub(super) fn are_funded(&self) -> bool {
        self.debits.iter().all(|debit| debit.is_funded)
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
            // Two reads can count one reservation twice. A funded account's debt is also at hand.
            let owes =
                |asset: &str| available(asset) < 0 && (!debit.is_funded || sums[asset].at_hand < 0);
            let is_in_debt = self.checks_debts && sums.keys().any(|asset| owes(asset));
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

impl Core {
    pub(super) async fn recall_funds(
        &self,
        request: &Forwarded,
        own: u8,
        first: Needs,
    ) -> Handled<Prepared<'_>> {
        let turn = self.take_turn(first.debits.iter().map(|debit| debit.account).collect()).await?;
        let mut rejections = 0;
        for round in 0..ROUNDS_MAX {
            let copy = request.clone();
            let needs =
                self.on_engine(move |catalog, engine| Needs::of(&copy, catalog, engine)).await?;
            if needs.is_empty() || round > rejections && needs.recalls.is_empty() {
                return Ok(Prepared::Here(Some(turn)));
            }
            let accounts = needs.debits.iter().map(|debit| debit.name).collect();
            let survey =
                self.survey(own, Inquiry { accounts, ..Inquiry::default() }, false).await?;
            if let Some(result) = needs.check_balances(&survey)? {
                // The reads are of different moments, so only rounds that all agree are final.
                rejections += 1;
                if rejections == ROUNDS_MAX {
                    return self.conclude(request, result).await;
                }
                continue;
            }

            if needs.recalls.is_empty() {
                return Ok(Prepared::Here(Some(turn)));
            } else if request.dry_run {
                let warnings = Vec::from_iter(needs.needs_approval.then(|| NEEDS_APPROVAL.into()));
                let response = Response { warnings, ..Response::of(AdminResult::Done) };
                let response = self.with_effects(response, &request.command).await?;
                return Ok(Prepared::Decided(response.into()));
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
    pub(super) async fn recall(&self, key: BalanceKey, recall: &j::FundsRecall) -> Handled<()> {
        self.submit_alone(recall).await?;
        let deadline = self.io.deadline(RECALL_TIMEOUT);
        while self.io.now() < deadline
            && self.on_engine(move |_, engine| is_recalling(engine, key)).await?
        {
            self.io.pause(RECALL_INTERVAL).await;
        }
        Ok(())
    }
}
