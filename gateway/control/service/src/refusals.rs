//! Names the one cause for which the engine has rejected a command, with its entity and amount.
//!
//! The log has only the result. So the command is checked again, and a cause is named only if that
//! gives the same result.

use crate::actions::encode;
use crate::ledger::account_id;
use crate::preview::preview;
use crate::{Core, EXPLANATION_TIME};
use admin::Response;
use admin::audit::decimal;
use admin::command::Command;
use config::planning::store::{Names, name_of};
use engine::Engine;
use engine::rules::admin::gate::{Flow, Obstacle};
use engine::rules::market::trade_busts::{UnknownTrade, uncovered_debit, why_unknown};
use engine::state::admin::approvals::Approvable;
use engine::state::inspection::has_expired;
use engine::state::partitions::funds::sharing_peers;
use sbe_schemas::header::{Message, text};
use sbe_schemas::types::{AdminResult, EntityStatus, LedgerKind};
use sbe_schemas::{Amount, journal as j};

/// The results whose general explanation has several causes, or lacks the figures.
const VAGUE: [AdminResult; 5] = [
    AdminResult::UnknownTrade,
    AdminResult::NotActive,
    AdminResult::InsufficientBalance,
    AdminResult::InDebt,
    AdminResult::OutOfRange,
];

/// What a command takes from whom.
struct Movement<'a> {
    flow: Flow,
    asset: u32,
    amount: i128,
    from: Option<u32>,
    to: Option<u32>,
    /// The reference of the hold on which it draws; empty: none.
    hold: &'a [u8],
}

impl Core {
    /// Replaces the general explanation of a rejection.
    pub(crate) async fn with_cause(&self, response: Response, command: &Command) -> Response {
        let Some(result) = response.logged_result().filter(|it| VAGUE.contains(it)) else {
            return response;
        };
        if response.error != Response::of(result).error
            || self.is_shadow_behind_after(EXPLANATION_TIME).await
        {
            return response;
        }
        let command = command.clone();
        let cause =
            self.on_engine(move |it, engine| cause(&command, result, &it.store.names, engine));
        match cause.await {
            Ok(error @ Some(_)) => Response { error, ..response },
            _ => response,
        }
    }
}

fn cause(command: &Command, result: AdminResult, names: &Names, engine: &Engine) -> Option<String> {
    let step = match command {
        Command::Approve(it) => {
            let waiting = engine.admin().pending_approvals().get(&it.approval)?;
            waiting.command.slot()
        }
        Command::Ledger(_)
        | Command::Transfer(_)
        | Command::Deposit(_)
        | Command::Withdraw(_)
        | Command::Bust(_)
        | Command::Phase(_)
        | Command::Reference(_) => encode(command, names).ok()?.commands().next()?.to_vec(),
        _ => return None,
    };
    if preview(engine, None, &step)?.logged_result() != Some(result) {
        return None;
    }
    if let Ok(set) = j::PhaseSet::read(&step) {
        return of_phase(engine, (set.instrument.get() as usize).checked_sub(1)?);
    }
    if let Ok(set) = j::ReferencePriceSet::read(&step) {
        return (result == AdminResult::OutOfRange).then(|| of_reference_price(engine, &set));
    }
    let command = Approvable::read(&step)?;
    match (&command, result) {
        (Approvable::Bust(bust), AdminResult::InsufficientBalance) => {
            let (key, amount) = uncovered_debit(engine, bust)?;
            let shortage = shortage(engine, key.account, key.asset, amount);
            Some(format!("{shortage}, which the bust would take back"))
        }
        (Approvable::Bust(bust), AdminResult::UnknownTrade) => {
            Some(of_unknown_trade(engine, bust.trade_id.get()))
        }
        (_, AdminResult::NotActive) => Movement::of(engine, &command)?.obstacle(engine),
        (_, AdminResult::InsufficientBalance) => Movement::of(engine, &command)?.shortage(engine),
        (_, AdminResult::InDebt) => debt(engine, Movement::of(engine, &command)?.from?),
        _ => None,
    }
}

fn of_unknown_trade(engine: &Engine, id: u64) -> String {
    match why_unknown(engine, id) {
        UnknownTrade::Missing => format!("there is no trade {id}"),
        UnknownTrade::Busted => format!("trade {id} is busted already"),
        UnknownTrade::Forgotten(kept) => format!("trade {id} is not among the last {kept} trades"),
        UnknownTrade::Moved => format!("the instrument of trade {id} is in another partition now"),
        UnknownTrade::Resized => format!("the tick or the lot has changed since trade {id}"),
    }
}

fn of_phase(engine: &Engine, at: usize) -> Option<String> {
    let symbol = name_of(&engine.instruments()[at].symbol);
    Some(match engine.admin().instruments.get(at as u32) {
        _ if has_expired(engine, at) => format!("{symbol} has expired"),
        EntityStatus::Suspended => format!("{symbol} is suspended; activate it first"),
        EntityStatus::Closed => format!("{symbol} is closed; activate it first"),
        EntityStatus::Active if engine.admin().phase_facts(None).is_halted => {
            format!("the market is halted, and so is {symbol}; resume the market first")
        }
        EntityStatus::Active => return None,
    })
}

fn of_reference_price(engine: &Engine, set: &j::ReferencePriceSet) -> String {
    let instrument = &engine.instruments()[set.instrument.get() as usize - 1];
    let [price, tick, min, max] = [
        set.price.get(),
        instrument.tick_size,
        instrument.price_min(),
        instrument.price(instrument.ticks_max),
    ];
    let symbol = name_of(&instrument.symbol);
    let text = |mantissa: i64| decimal(mantissa.into());
    if (min..=max).contains(&price) {
        format!("{} is not a multiple of {}, the tick of {symbol}", text(price), text(tick))
    } else {
        format!("{} is outside the prices of {symbol}, {} to {}", text(price), text(min), text(max))
    }
}

impl<'a> Movement<'a> {
    fn of(engine: &Engine, command: &'a Approvable) -> Option<Self> {
        let risk = engine.risk();
        let asset = |code| risk.money().find_asset(code);
        Some(match command {
            Approvable::Post(post) => {
                let to = risk.find_account(post.to_firm.get(), &post.to_account);
                Self {
                    flow: Flow::of_entry(post.kind.known()?, to),
                    asset: asset(&post.asset)?,
                    amount: post.exact_amount().mantissa(),
                    from: risk.find_account(post.from_firm.get(), &post.from_account),
                    to,
                    hold: text(&post.hold),
                }
            }
            Approvable::Transfer(it) => {
                let signed = it.exact_amount().mantissa();
                let account = risk.find_account(it.firm.get(), &it.account);
                let kind = if signed < 0 { LedgerKind::Withdrawal } else { LedgerKind::Deposit };
                let (from, to) = if signed < 0 { (account, None) } else { (None, account) };
                let flow = Flow::of_entry(kind, to);
                Self { flow, asset: asset(&it.asset)?, amount: signed.abs(), from, to, hold: &[] }
            }
            Approvable::Send(it) => Self {
                flow: Flow::Internal,
                asset: asset(&it.asset)?,
                amount: Amount::from(it.amount).mantissa(),
                from: risk.find_account(it.from_firm.get(), &it.from_account),
                to: risk.find_account(it.to_firm.get(), &it.to_account),
                hold: &[],
            },
            _ => return None,
        })
    }

    fn obstacle(&self, engine: &Engine) -> Option<String> {
        let asset = asset_name(engine, self.asset);
        let Some(obstacle) =
            engine.money_gate(self.flow, self.asset, self.from, self.to).obstacle()
        else {
            return Some("the venue was restored, and moves no money until it is reopened".into());
        };
        Some(match obstacle {
            Obstacle::ClosedAccount => format!("{} is closed", restricted(engine, self.to?)),
            Obstacle::SuspendedAccount => {
                format!("{} is suspended", restricted(engine, self.from?))
            }
            Obstacle::ClosedAsset => format!("the asset {asset} is closed"),
            Obstacle::SuspendedAsset => format!("the asset {asset} is suspended"),
            Obstacle::StoppedDeposits => format!("deposits of {asset} are stopped"),
            Obstacle::StoppedWithdrawals => format!("withdrawals of {asset} are stopped"),
        })
    }

    fn shortage(&self, engine: &Engine) -> Option<String> {
        let asset = asset_name(engine, self.asset);
        let amount = decimal(self.amount);
        let Some(from) = self.from else {
            let fees = decimal(engine.risk().money().fees(self.asset));
            return Some(format!("the collected fees are {fees} {asset}, less than {amount}"));
        };
        Some(match engine.admin().ledger.get(self.hold) {
            Some(hold) if hold.held < self.amount => format!(
                "the hold {} has {} {asset} left, less than {amount}",
                name_of(self.hold),
                decimal(hold.held)
            ),
            _ => shortage(engine, from, self.asset, self.amount),
        })
    }
}

fn shortage(engine: &Engine, account: u32, asset: u32, amount: i128) -> String {
    let available = decimal(engine.risk().money().balance(account, asset).available());
    let (account, asset) = (account_id(engine, account), asset_name(engine, asset));
    let amount = decimal(amount);
    match sharing_peers(engine).next() {
        // The figure here is only this partition's part.
        Some(_) => format!("{account} has less than {amount} {asset} available"),
        None => format!("{account} has {available} {asset} available, less than {amount}"),
    }
}

fn debt(engine: &Engine, account: u32) -> Option<String> {
    let mut balances = engine.risk().money().balances_of(account);
    let (asset, _) = balances.find(|(_, balance)| balance.available() < 0)?;
    Some(format!(
        "{} has a negative available balance of {}, and nothing leaves it until that is paid",
        account_id(engine, account),
        asset_name(engine, asset)
    ))
}

/// An account that is not active, or its firm if that is the reason.
pub(crate) fn restricted(engine: &Engine, account: u32) -> String {
    let firm = engine.risk().accounts().firm_of(account);
    let id = account_id(engine, account);
    if firm.party.blocks.status() == engine.risk().status(account) {
        format!("firm {}, which has the account {id},", firm.number)
    } else {
        format!("the account {id}")
    }
}

pub(crate) fn asset_name(engine: &Engine, asset: u32) -> String {
    name_of(&engine.risk().money().full_name(asset))
}
