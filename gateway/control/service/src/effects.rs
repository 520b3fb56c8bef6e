//! Says in words what a command would do that moves money or cannot be undone, for its dry run.
//!
//! It checks nothing: `preview.rs` has done that. Changes of reference data list their own effects.

use crate::actions::{encode, ledger_post};
use crate::ledger::account_id;
use crate::refusals::asset_name;
use crate::{Core, Handled};
use admin::Response;
use admin::audit::{decimal, timestamp};
use admin::command::Command;
use admin::reference::Phase;
use admin::request::SetPhase;
use config::planning::store::{Names, name_of};
use engine::Engine;
use engine::rules::market::phases::expected_uncross;
use engine::state::admin::approvals::Approvable;
use engine::state::admin::references::reversal;
use engine::state::book::slot::OrderId;
use engine::state::inspection::{open_order, standing_trade};
use engine::state::market::instrument::is_auction;
use engine::state::partitions::funds::{BalanceKey, sharing_peers};
use sbe_schemas::header::{Message, text};
use sbe_schemas::types::{LedgerKind, OrdType, Side};
use sbe_schemas::{Amount, journal as j};
use serde_json::json;

/// Positions or auctions that one dry run lists.
const LINES_MAX: usize = 20;

/// An amount of an asset in an account.
#[derive(Clone, Copy)]
pub(crate) struct Funds {
    pub(crate) total: i128,
    pub(crate) available: i128,
}

/// One line of a dry run.
struct Effect {
    action: String,
    changes: Vec<BalanceChange>,
}

struct BalanceChange {
    key: BalanceKey,
    account_id: String,
    asset_name: String,
    /// `None`: other partitions have parts of it.
    before: Option<Funds>,
    difference: Funds,
}

impl Core {
    /// Adds the effects of a command to the response to its dry run, if that has succeeded.
    pub(crate) async fn with_effects(
        &self,
        mut response: Response,
        command: &Command,
    ) -> Handled<Response> {
        if !response.ok || response.repeated {
            return Ok(response);
        }
        let uncovered = self.orders_uncovered_by(command).await?;
        let command = command.clone();
        let effects =
            self.on_engine(move |catalog, engine| effects(&command, &catalog.store.names, engine));
        let mut lines = Vec::new();
        for Effect { action, changes } in effects.await? {
            let mut sentences = vec![action];
            for change in &changes {
                sentences.push(self.describe_balance_after(change).await?);
            }
            lines.push(sentences.join(". "));
        }
        if uncovered != 0 {
            lines
                .push(format!("cancels {uncovered} open orders that the balance no longer covers"));
        }
        add_effects(&mut response, lines);
        Ok(Response { affected: response.affected + uncovered, ..response })
    }

    async fn describe_balance_after(&self, change: &BalanceChange) -> Handled<String> {
        let BalanceChange { key, account_id, asset_name, before, difference } = change;
        let before = match before {
            Some(funds) => Ok(*funds),
            None => self.funds_in_all_partitions(key.account, asset_name).await?,
        };
        Ok(match before {
            Ok(before) => format!(
                "{account_id} would have {} {asset_name}, with {} available",
                decimal(before.total + difference.total),
                decimal(before.available + difference.available)
            ),
            Err(absence) => format!("The balance of {account_id} is unknown: {absence}"),
        })
    }
}

pub(crate) fn effects_in(response: &Response) -> Vec<String> {
    let lines = response.data.as_ref().and_then(|data| data["effects"].as_array());
    lines.into_iter().flatten().filter_map(|line| Some(line.as_str()?.to_owned())).collect()
}

pub(crate) fn add_effects(response: &mut Response, lines: Vec<String>) {
    if !lines.is_empty() {
        let all = [effects_in(response), lines].concat();
        response.data.get_or_insert_default()["effects"] = json!(all);
    }
}

fn effects(command: &Command, names: &Names, engine: &Engine) -> Vec<Effect> {
    let waiting = |id: u64| Some(engine.admin().pending_approvals().get(&id)?.command);
    let effect = match command {
        Command::Position(set) => {
            let step = crate::positions::plan(set, names, engine).unwrap_or_default();
            return of_positions(engine, step.commands());
        }
        Command::Phase(set) => return of_phase(engine, set),
        Command::Ledger(_)
        | Command::Transfer(_)
        | Command::Deposit(_)
        | Command::Withdraw(_)
        | Command::Bust(_) => {
            let step = encode(command, names).unwrap_or_default();
            step.commands().next().and_then(Approvable::read).and_then(|it| of_money(engine, &it))
        }
        Command::Reverse(entry)
            if reversal(engine.admin(), entry.reference.as_bytes()).is_some() =>
        {
            None
        }
        Command::Reverse(entry) => {
            ledger_post(entry, names).ok().and_then(|it| of_entry(engine, &it, Direction::Reversed))
        }
        Command::Approve(it) => waiting(it.approval).and_then(|it| of_money(engine, &it)),
        Command::Reject(it) => {
            let discarded = waiting(it.approval).and_then(|it| of_money(engine, &it));
            discarded.map(|it| Effect::without_balances(format!("discards the {}", it.action)))
        }
        Command::Reference(_) => {
            let step = encode(command, names).unwrap_or_default();
            step.commands().next().and_then(|slot| of_reference(engine, slot))
        }
        Command::CancelOrder(it) => of_cancel(engine, OrderId(it.order_id)),
        Command::Uncross(it) => of_uncross(engine, names, &it.instrument),
        _ => None,
    };
    Vec::from_iter(effect)
}

impl Effect {
    const fn without_balances(action: String) -> Self {
        Self { action, changes: Vec::new() }
    }
}

impl BalanceChange {
    fn new(engine: &Engine, key: BalanceKey, difference: Funds) -> Self {
        let balance = engine.risk().money().balance(key.account, key.asset);
        let funds = Funds { total: balance.total, available: balance.available() };
        Self {
            key,
            account_id: account_id(engine, key.account),
            asset_name: asset_name(engine, key.asset),
            before: if sharing_peers(engine).next().is_none() { Some(funds) } else { None },
            difference,
        }
    }
}

fn of_money(engine: &Engine, command: &Approvable) -> Option<Effect> {
    match command {
        Approvable::Post(post) => of_entry(engine, post, Direction::AsWritten),
        Approvable::Reverse(reverse) => of_entry(engine, &entry_of(reverse), Direction::Reversed),
        Approvable::Transfer(transfer) => {
            of_entry(engine, &entry_like(transfer), Direction::AsWritten)
        }
        Approvable::Send(transfer) => of_partition_transfer(engine, transfer),
        Approvable::Bust(bust) => of_bust(engine, bust.trade_id.get()),
        Approvable::Loosen(_) => None,
    }
}

/// The entry that a command reverses.
fn entry_of(reverse: &j::LedgerReverse) -> j::LedgerPost {
    let (amount, wide_amount) = Amount::from(reverse.amount).split();
    j::LedgerPost {
        asset: reverse.asset,
        amount,
        wide_amount,
        from_account: reverse.from_account,
        to_account: reverse.to_account,
        from_firm: reverse.from_firm,
        to_firm: reverse.to_firm,
        kind: reverse.kind,
        ..Message::ZERO
    }
}

/// The entry that moves the same money as `deposit` or `withdraw`.
fn entry_like(transfer: &j::Transfer) -> j::LedgerPost {
    let signed = transfer.exact_amount().mantissa();
    let (amount, wide_amount) = Amount::from_mantissa(signed.abs()).split();
    let entry = j::LedgerPost { asset: transfer.asset, amount, wide_amount, ..Message::ZERO };
    let j::Transfer { firm, account, .. } = *transfer;
    if signed < 0 {
        let kind = LedgerKind::Withdrawal.into();
        j::LedgerPost { kind, from_firm: firm, from_account: account, ..entry }
    } else {
        j::LedgerPost {
            kind: LedgerKind::Deposit.into(),
            to_firm: firm,
            to_account: account,
            ..entry
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    AsWritten,
    Reversed,
}

fn of_entry(engine: &Engine, entry: &j::LedgerPost, direction: Direction) -> Option<Effect> {
    let risk = engine.risk();
    let asset = risk.money().find_asset(&entry.asset)?;
    let kind = entry.kind.known()?;
    let amount = entry.exact_amount().mantissa();
    let name = match kind {
        LedgerKind::Deposit => "deposit",
        LedgerKind::Withdrawal => "withdrawal",
        LedgerKind::Transfer => "transfer",
        LedgerKind::Hold => "hold",
        LedgerKind::Release => "release",
        LedgerKind::FeePayout => "fee payout",
    };
    let (prefix, moved) = match direction {
        Direction::AsWritten => ("", amount),
        Direction::Reversed => ("reversal of the ", -amount),
    };
    let mut action = format!("{prefix}{name} of {} {}", decimal(amount), asset_name(engine, asset));

    // What a hold covers has not been available. A reversal returns it as available.
    let is_held = direction == Direction::AsWritten && !text(&entry.hold).is_empty();
    let debit = match kind {
        LedgerKind::Hold => Funds { total: 0, available: -moved },
        LedgerKind::Release => Funds { total: 0, available: moved },
        _ if is_held => Funds { total: -moved, available: 0 },
        _ => Funds { total: -moved, available: -moved },
    };
    let credit = Funds { total: moved, available: moved };
    let sides = [
        ("from", entry.from_firm.get(), &entry.from_account, debit),
        ("to", entry.to_firm.get(), &entry.to_account, credit),
    ];
    let mut changes = Vec::new();
    for (preposition, firm, name, difference) in sides {
        if firm != 0 {
            let key = BalanceKey { account: risk.find_account(firm, name)?, asset };
            let change = BalanceChange::new(engine, key, difference);
            action += &format!(" {preposition} {}", change.account_id);
            changes.push(change);
        }
    }
    if kind == LedgerKind::FeePayout {
        let left = decimal(risk.money().fees(asset) - moved);
        let scope = sharing_peers(engine).next().map_or("", |_| " in this partition");
        action += &format!(", which leaves {left} of the fees{scope}");
    }
    Some(Effect { action, changes })
}

fn of_partition_transfer(engine: &Engine, transfer: &j::PartitionTransfer) -> Option<Effect> {
    let risk = engine.risk();
    let asset = risk.money().find_asset(&transfer.asset)?;
    let from = risk.find_account(transfer.from_firm.get(), &transfer.from_account)?;
    let to = risk.find_account(transfer.to_firm.get(), &transfer.to_account)?;
    let amount = Amount::from(transfer.amount).mantissa();
    let key = BalanceKey { account: from, asset };
    let action = format!(
        "transfer of {} {} from {} to {} in partition {}",
        decimal(amount),
        asset_name(engine, asset),
        account_id(engine, from),
        account_id(engine, to),
        transfer.to_partition
    );
    // Shared funds stay the account's, wherever they are.
    let is_move = from == to && sharing_peers(engine).next().is_some();
    let debit = if is_move { 0 } else { -amount };
    let change = BalanceChange::new(engine, key, Funds { total: debit, available: debit });
    Some(Effect { action, changes: vec![change] })
}

fn of_bust(engine: &Engine, trade_id: u64) -> Option<Effect> {
    let trade = standing_trade(engine, trade_id)?;
    let instrument = engine.instruments().get(trade.report.instrument.get() as usize - 1)?;
    Some(Effect::without_balances(format!(
        "bust of trade {trade_id}: {} bought {} {} at {} from {}, at {}",
        account_id(engine, trade.buyer),
        Amount::from(trade.report.last_qty),
        name_of(&instrument.symbol),
        Amount::from(trade.report.last_px),
        account_id(engine, trade.seller),
        timestamp(trade.time - trade.time % sbe_schemas::units::NS_PER_S),
    )))
}

fn of_cancel(engine: &Engine, id: OrderId) -> Option<Effect> {
    let (order, account) = open_order(engine, id)?;
    let instrument = engine.instruments().get(order.instrument.place())?;
    let price = match order.ord_type {
        OrdType::Limit => format!(" at {}", decimal(instrument.price(order.ticks).into())),
        _ => String::new(),
    };
    Some(Effect::without_balances(format!(
        "cancel of order {}: {} {} {} {}{price}",
        id.0,
        account_id(engine, account),
        if order.side == Side::Buy { "buys" } else { "sells" },
        instrument.amount(order.lots - order.filled_lots),
        name_of(&instrument.symbol),
    )))
}

fn of_reference(engine: &Engine, slot: &[u8]) -> Option<Effect> {
    let count = engine.orders_beyond_band_at(&j::ReferencePriceSet::read(slot).ok()?);
    (count != 0).then(|| {
        Effect::without_balances(format!(
            "cancels {count} open orders beyond the new band; the rest of a stop moves to its end"
        ))
    })
}

fn of_uncross(engine: &Engine, names: &Names, symbol: &str) -> Option<Effect> {
    let at = *names.instruments.get(symbol)? as usize - 1;
    let without_trade = || format!("the auction of {symbol} would end without a trade");
    Some(Effect::without_balances(describe_uncross(engine, at).unwrap_or_else(without_trade)))
}

/// `None`: nothing would trade.
fn describe_uncross(engine: &Engine, at: usize) -> Option<String> {
    let outcome = expected_uncross(engine, at)?;
    let instrument = &engine.instruments()[at];
    Some(format!(
        "the auction of {} would trade at {}, with a volume of {}",
        name_of(&instrument.symbol),
        decimal(instrument.price(outcome.ticks).into()),
        instrument.amount(outcome.lots)
    ))
}

/// The calls that it would end with trades.
fn of_phase(engine: &Engine, set: &SetPhase) -> Vec<Effect> {
    let ends = |at: &usize| {
        let instrument = &engine.instruments()[*at];
        let is_chosen =
            set.instrument == "*" || set.instrument.as_bytes() == text(&instrument.symbol);
        let uncrosses = set.phase == Phase::Continuous
            || set.phase == Phase::Closed && is_auction(instrument.phase);
        is_chosen && uncrosses
    };
    let ending = (0..engine.instruments().len()).filter(ends);
    let mut all = ending.filter_map(|at| describe_uncross(engine, at));
    let mut lines = Vec::from_iter(all.by_ref().take(LINES_MAX));
    lines.extend(all.next().map(|_| "further auctions would trade too".into()));
    lines.into_iter().map(Effect::without_balances).collect()
}

fn of_positions<'a>(engine: &Engine, commands: impl Iterator<Item = &'a [u8]>) -> Vec<Effect> {
    let describe = |slot: &[u8]| {
        let adjust = j::PositionAdjust::read(slot).ok()?;
        let (account, at, lots) = engine.check_position_adjust(&adjust).ok()?;
        let instrument = engine.instruments().get(at.place())?;
        let before = engine.risk().position(account, at.0);
        Some(format!(
            "the position of {} in {} would go from {} to {}",
            account_id(engine, account),
            name_of(&instrument.symbol),
            instrument.amount(before),
            instrument.amount(before + lots)
        ))
    };
    let mut commands = commands;
    let mut lines = Vec::from_iter(commands.by_ref().take(LINES_MAX).filter_map(describe));
    let others = commands.count();
    if others > 0 {
        lines.push(format!("and {others} more positions"));
    }
    lines.into_iter().map(Effect::without_balances).collect()
}
