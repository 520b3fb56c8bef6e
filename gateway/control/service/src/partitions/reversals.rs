//! Lets a reversal see the whole account, so that it cancels orders only if the venue lacks the
//! funds.
//!
//! The engine decides by what its own partition has (`engine/src/rules/orders/uncovered.rs`), and
//! never waits. So the funds are fetched first, and the dry run asks every partition.

use super::FIRST;
use super::survey::{AccountName, Inquiry, sum_holdings};
use crate::ledger::reversal_of;
use crate::{Catalog, Core, Handled};
use admin::command::Command;
use config::planning::store::name_of;
use engine::Engine;
use engine::rules::admin::reversals::check_reversal;
use engine::state::admin::approvals::Approvable;
use engine::state::partitions::funds::{BalanceKey, sharing_peers};
use sbe_schemas::header::Message;
use sbe_schemas::{Amount, journal as j};

/// What a reversal takes from a funded account whose funds in this partition do not cover it.
struct Shortfall {
    key: BalanceKey,
    amount: i128,
    account: AccountName,
    asset: String,
    /// `None`: no other partition shares the funds.
    recall: Option<j::FundsRecall>,
    /// Those that a debt cancels in this partition.
    orders: u32,
}

impl Shortfall {
    /// `None`: the command is no such reversal, and approves none.
    fn of(command: &Command, catalog: &Catalog, engine: &Engine) -> Option<Self> {
        let reverse = match command {
            Command::Reverse(entry) => reversal_of(entry, &catalog.store.names).ok()?,
            Command::Approve(it) => {
                match engine.admin().pending_approvals().get(&it.approval)?.command {
                    Approvable::Reverse(reverse) => reverse,
                    _ => return None,
                }
            }
            _ => return None,
        };
        let posting = check_reversal(engine, &reverse).ok()?;
        let key = BalanceKey { account: posting.to?, asset: posting.asset };
        let amount = posting.amount;
        if !engine.risk().accounts().get(key.account).funded || key.available(engine) >= amount {
            return None;
        }
        let recall = j::FundsRecall {
            balance: key.name(engine),
            amount: Amount::from_mantissa(amount).wide(),
            ..Message::ZERO
        };
        Some(Self {
            key,
            amount,
            account: AccountName::of(engine, key.account),
            asset: name_of(&engine.risk().money().full_name(key.asset)),
            recall: sharing_peers(engine).next().map(|_| recall),
            orders: engine.orders_cancelled_by_debt(key),
        })
    }
}

impl Core {
    async fn shortfall_of(&self, command: &Command) -> Handled<Option<Shortfall>> {
        if !matches!(command, Command::Reverse(_) | Command::Approve(_)) {
            return Ok(None);
        }
        let command = command.clone();
        self.on_engine(move |catalog, engine| Shortfall::of(&command, catalog, engine)).await
    }

    /// Fetches what the other partitions can give. The reversal follows in any case.
    pub(super) async fn recall_for_reversal(&self, command: &Command) -> Handled<()> {
        match self.shortfall_of(command).await? {
            Some(Shortfall { key, recall: Some(recall), .. }) => self.recall(key, &recall).await,
            _ => Ok(()),
        }
    }

    /// The orders that a command would cancel in all partitions that are up, if it is a reversal.
    pub(crate) async fn orders_uncovered_by(&self, command: &Command) -> Handled<u32> {
        let Some(shortfall) = self.shortfall_of(command).await? else { return Ok(0) };
        let Shortfall { amount, account, asset, recall, orders, .. } = shortfall;
        if recall.is_none() {
            return Ok(orders);
        }
        let own = self.partitions().map_or(FIRST, |(own, _)| own);
        let inquiry = Inquiry {
            accounts: vec![account],
            counted_asset: Some(asset.clone()),
            ..Inquiry::default()
        };
        let survey = self.survey(own, inquiry, false).await?;
        let sum = sum_holdings(&survey.parts, 0).get(&*asset).copied().unwrap_or_default();
        let available =
            if survey.absence.is_none() { sum.booked - sum.reserved } else { sum.at_hand };
        if available >= amount {
            return Ok(0);
        }
        Ok(survey.parts.iter().map(|part| part.reserving_orders).sum())
    }
}
