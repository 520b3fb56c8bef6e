//! Encodes the commands that change no reference data. Each is one command of the log, which the
//! engine validates, so they never wait for the shadow engine or for each other.

use admin::command::Command;
use admin::partitions::PartitionTransfer;
use admin::request::{
    Action, Funds, LedgerEntry, LedgerKind, MassAction, Scope, SetSequence, Side,
};
use anyhow::{Context, bail, ensure};
use config::planning::store::Names;
use engine::log::admin_request::Change;
use engine::state::risk::assets::NAME_BYTES_MAX;
use sbe_schemas::Amount;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{self, AdminResult, MassActionScope, MassActionType, SessionAction};
use std::fmt;
use zerocopy::little_endian::U32;

/// The kinds of ledger entries in the API and in the log.
pub(super) const LEDGER_KINDS: [(LedgerKind, types::LedgerKind); 6] = [
    (LedgerKind::Deposit, types::LedgerKind::Deposit),
    (LedgerKind::Withdrawal, types::LedgerKind::Withdrawal),
    (LedgerKind::Transfer, types::LedgerKind::Transfer),
    (LedgerKind::Hold, types::LedgerKind::Hold),
    (LedgerKind::Release, types::LedgerKind::Release),
    (LedgerKind::FeePayout, types::LedgerKind::FeePayout),
];

/// No asset has exactly this name.
#[derive(Debug)]
struct UnknownAsset {
    name: String,
    /// The asset whose name differs only in case.
    meant: Option<String>,
}

impl fmt::Display for UnknownAsset {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "there is no such asset: {}; ", self.name)?;
        match &self.meant {
            Some(meant) => write!(f, "write {meant}"),
            None => write!(f, "`list assets` shows the names, and `create asset` adds one"),
        }
    }
}

impl std::error::Error for UnknownAsset {}

/// The result of a command for which [`encode`] has returned this error.
pub(super) fn result_of(error: &anyhow::Error) -> AdminResult {
    if error.is::<UnknownAsset>() { AdminResult::UnknownAsset } else { AdminResult::Invalid }
}

/// # Errors
/// The argument that is not valid.
pub fn encode(command: &Command, names: &Names) -> anyhow::Result<Change> {
    let mut step = Change::default();
    match command {
        Command::Ledger(entry) => step.push(&ledger_post(entry, names)?),
        Command::Transfer(it) => step.push(&partition_transfer(it, names)?),
        Command::Deposit(funds) => step.push(&transfer(funds, 1, names)?),
        Command::Withdraw(funds) => step.push(&transfer(funds, -1, names)?),
        Command::Phase(set) => {
            let instrument =
                if set.instrument == "*" { 0.into() } else { names.instrument(&set.instrument)? };
            step.push(&j::PhaseSet { instrument, phase: set.phase.known().into(), ..Message::ZERO })
        }
        Command::Reference(set) => {
            let price = decimal(&set.price)?.narrow();
            let price = price.with_context(|| format!("{} is not a price", set.price))?;
            step.push(&j::ReferencePriceSet {
                instrument: names.instrument(&set.instrument)?,
                price,
                ..Message::ZERO
            })
        }
        Command::MassAction(mass) => step.push(&mass_action(mass, names)?),
        Command::Bust(bust) => {
            step.push(&j::TradeBust { trade_id: bust.trade_id.into(), ..Message::ZERO })
        }
        Command::Disconnect(of) => {
            step.push(&session_control(&of.session, SessionAction::Disconnect, names)?)
        }
        Command::Sequence(SetSequence { session, next_in, next_out }) => {
            let numbers = [*next_in, *next_out];
            ensure!(
                numbers != [None; 2] && !numbers.contains(&Some(0)),
                "set next_in, next_out or both, to 1 or more"
            );
            let [next_in, next_out] = numbers.map(|number| number.unwrap_or(0).into());
            step.push(&j::SessionControl {
                next_in,
                next_out,
                ..session_control(session, SessionAction::SetSequence, names)?
            })
        }
        _ => unreachable!("it is planned"),
    };
    Ok(step)
}

pub(super) fn ledger_post(entry: &LedgerEntry, names: &Names) -> anyhow::Result<j::LedgerPost> {
    let from = entry.from.is_some();
    let to = entry.to.is_some();
    let hold = entry.hold.is_some();
    let (is_complete, rule) = match entry.kind {
        LedgerKind::Deposit => (!from && to && !hold, "a deposit takes `to` only"),
        LedgerKind::Withdrawal => (from && !to, "a withdrawal takes `from`, and optionally `hold`"),
        LedgerKind::Transfer => {
            (from && to && entry.from != entry.to, "a transfer takes different `from` and `to`")
        }
        LedgerKind::Hold => (from && !to && !hold, "a hold takes `from` only"),
        LedgerKind::Release => (from && !to && hold, "a release takes `from` and `hold`"),
        LedgerKind::FeePayout => (!from && !hold, "a fee payout takes at most `to`"),
    };
    ensure!(is_complete, rule);
    let optional = |name: &Option<String>| name.as_deref().map_or(Ok(Default::default()), account);
    let (from_firm, from_account) = optional(&entry.from)?;
    let (to_firm, to_account) = optional(&entry.to)?;
    let (_, kind) =
        LEDGER_KINDS.into_iter().find(|(kind, _)| *kind == entry.kind).expect("all are listed");
    let (amount, wide_amount) = amount(&entry.amount)?.split();
    Ok(j::LedgerPost {
        reference: padded(&entry.reference, "a reference")?,
        hold: entry.hold.as_deref().map_or(Ok([0; 128]), |hold| padded(hold, "a reference"))?,
        // An entry is repeated or reversed as it was booked.
        asset: names.asset(names.former_assets.get(&entry.asset).unwrap_or(&entry.asset))?,
        amount,
        wide_amount,
        from_account,
        to_account,
        from_firm,
        to_firm,
        kind: kind.into(),
        ..Message::ZERO
    })
}

fn transfer(funds: &Funds, sign: i128, names: &Names) -> anyhow::Result<j::Transfer> {
    let (amount, wide_amount) =
        Amount::from_mantissa(sign * amount(&funds.amount)?.mantissa()).split();
    let (firm, account) = account(&funds.account)?;
    Ok(j::Transfer {
        account,
        firm,
        asset: names.asset(&funds.asset)?,
        amount,
        wide_amount,
        ..Message::ZERO
    })
}

fn partition_transfer(
    it: &PartitionTransfer,
    names: &Names,
) -> anyhow::Result<j::PartitionTransfer> {
    let (own, count) =
        names.partitions.context("this venue has one partition; leave out to_partition")?;
    let from = it.from_partition.unwrap_or(own);
    let to = it.to_partition;
    ensure!(
        [from, to].iter().all(|it| (1..=count).contains(it)),
        "the partitions are 1 to {count}"
    );
    ensure!(from != to, "both are partition {to}; leave out to_partition, or name another");
    ensure!(
        from == 1 || to == 1,
        "funds move through partition 1: transfer them with from_partition={from} to_partition=1, and then with to_partition={to}"
    );
    let (from_firm, from_account) = account(&it.from)?;
    let (to_firm, to_account) = account(it.to.as_ref().unwrap_or(&it.from))?;
    Ok(j::PartitionTransfer {
        reference: padded(&it.reference, "a reference")?,
        asset: names.asset(names.former_assets.get(&it.asset).unwrap_or(&it.asset))?,
        amount: amount(&it.amount)?.wide(),
        from_account,
        to_account,
        from_firm,
        to_firm,
        to_partition: to,
        ..Message::ZERO
    })
}

fn mass_action(mass: &MassAction, names: &Names) -> anyhow::Result<j::MassAction> {
    let action = match mass.action {
        Action::Cancel => MassActionType::Cancel,
        Action::Block => MassActionType::Block,
        Action::Kill => MassActionType::Kill,
        Action::Unblock => MassActionType::Unblock,
    };
    let mut m = j::MassAction { action: action.into(), ..Message::ZERO };
    (m.scope, m.target) = match (mass.scope, mass.target.as_deref()) {
        (Scope::Everyone, None) => (MassActionScope::Everyone.into(), 0.into()),
        (Scope::Session, Some(name)) => (MassActionScope::Session.into(), names.session(name)?),
        (Scope::User, Some(user)) => (MassActionScope::User.into(), number(user)?),
        (Scope::Firm, Some(firm)) => (MassActionScope::Firm.into(), number(firm)?),
        (Scope::Account, Some(name)) => {
            (m.firm, m.account) = account(name)?;
            (MassActionScope::Account.into(), 0.into())
        }
        _ => bail!("the scope `everyone` takes no target, and every other scope needs one"),
    };
    if (mass.instrument.is_some() || mass.side.is_some()) && mass.action != Action::Cancel {
        bail!("only `cancel` takes a filter; a block covers all instruments and both sides");
    }
    m.instrument =
        mass.instrument.as_deref().map_or(Ok(0.into()), |symbol| names.instrument(symbol))?;
    m.side = match mass.side {
        None => 0,
        Some(Side::Buy) => 1,
        Some(Side::Sell) => 2,
    };
    Ok(m)
}

fn session_control(
    name: &str,
    action: SessionAction,
    names: &Names,
) -> anyhow::Result<j::SessionControl> {
    names.session(name)?;
    Ok(j::SessionControl {
        comp_id: padded(name, "a CompID")?,
        action: action.into(),
        ..Message::ZERO
    })
}

pub(super) trait Resolve {
    fn instrument(&self, symbol: &str) -> anyhow::Result<U32>;
    fn asset(&self, name: &str) -> anyhow::Result<[u8; 8]>;
    fn session(&self, name: &str) -> anyhow::Result<U32>;
}

impl Resolve for Names {
    fn instrument(&self, symbol: &str) -> anyhow::Result<U32> {
        let number = self.instruments.get(symbol);
        let number = number.with_context(|| format!("there is no instrument {symbol}"))?;
        match self.foreign.get(number) {
            Some(home) => {
                bail!("{symbol} trades in partition {home}; send the command again")
            }
            None => Ok(U32::new(*number)),
        }
    }

    fn asset(&self, name: &str) -> anyhow::Result<[u8; 8]> {
        padded::<NAME_BYTES_MAX>(name, "an asset")?;
        let meant = || self.assets.keys().find(|known| known.eq_ignore_ascii_case(name)).cloned();
        let unknown = || UnknownAsset { name: name.into(), meant: meant() };
        Ok(*self.assets.get(name).ok_or_else(unknown)?)
    }

    fn session(&self, name: &str) -> anyhow::Result<U32> {
        self.sessions
            .get(name)
            .map(|number| U32::new(*number))
            .with_context(|| format!("there is no session {name}"))
    }
}

pub(super) fn padded<const N: usize>(text: &str, subject: &str) -> anyhow::Result<[u8; N]> {
    let is_printable = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic());
    let padded = fill_text(text.as_bytes()).filter(|_| is_printable);
    padded.with_context(|| {
        format!("{subject} has at most {N} characters: printable ASCII without spaces")
    })
}

fn number(word: &str) -> anyhow::Result<U32> {
    word.parse().ok().map(U32::new).with_context(|| format!("{word} is not a number"))
}

pub(crate) fn decimal(word: &str) -> anyhow::Result<Amount> {
    word.parse().map_err(|error| anyhow::anyhow!("{word} {error}"))
}

fn amount(word: &str) -> anyhow::Result<Amount> {
    let amount = decimal(word)?;
    ensure!(amount > Amount::ZERO, "{word} is not a positive amount such as 1000.5");
    Ok(amount)
}

pub(super) fn account(word: &str) -> anyhow::Result<(U32, [u8; 16])> {
    let (firm, name) = word.split_once('/').context("an account is FIRM/NAME, as in 1/MAIN")?;
    ensure!(number(firm)? != 0, "there is no firm 0");
    Ok((number(firm)?, fill_text(name.as_bytes()).context("an account has at most 16 characters")?))
}
