//! The ledger with its sums, and all movements but those of trades. Next: `trades.rs`.

use crate::facts::tables::{Balance, Booking, LedgerEntry, NetPosition, PositionChange};
use crate::facts::{Changes, text_of};
use engine::Engine;
use engine::rules::admin::reversals::reversed_posting;
use engine::state::admin::references::reversal;
use engine::state::partitions::funds::{self, net_deposits, sharing_peers};
use engine::state::partitions::transfers::{credit_booking, net_received};
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, CommandFlags, LedgerKind};

/// The account that has the collected fees.
pub const FEES: i64 = 0;
/// What deposits come from and withdrawals go to.
pub(crate) const OUTSIDE: i64 = -1;
/// What transfers between partitions passed through before rules 17.
/// Its balances in all partitions add up to what is on its way.
pub(crate) const IN_TRANSIT: i64 = -2;
/// Lengths of candles in seconds.
pub(crate) const CANDLE_SECONDS: [u64; 6] = [1, 60, 300, 3600, 14_400, 86_400];
pub(crate) const ONE: i128 = sbe_schemas::units::ONE as i128;

/// Where something happened in the log.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    /// Sequence of its command.
    pub seq: u64,
    /// Nanoseconds since 1970.
    pub time: u64,
}

/// Numbers the ledger's entries of one sequence.
#[derive(Debug, Default)]
pub struct Ledger {
    seq: u64,
    entries: u64,
}

/// The full names of an instrument's base and quote; empty: it has none.
pub(crate) fn assets_of(engine: &Engine, at: u32) -> [&[u8]; 2] {
    let pair = engine.risk().instrument(at);
    [&pair.base, &pair.quote].map(|code| engine.risk().money().name_for(code))
}

/// Why money moves, with the trade that causes it.
#[derive(Clone, Copy)]
pub(crate) struct Cause<'a> {
    pub(crate) name: &'a str,
    pub(crate) trade_id: Option<u64>,
}

impl Ledger {
    /// Adds what `amount` of an asset does to an account.
    pub(crate) fn move_money(
        &mut self,
        to: &mut Changes,
        at: Moment,
        account: i64,
        asset: &[u8],
        amount: i128,
        Cause { name: cause, trade_id }: Cause<'_>,
    ) {
        if amount == 0 {
            return;
        }
        let asset = text_of(asset);
        to.push(LedgerEntry {
            seq: at.seq,
            entry: self.next_entry(at.seq),
            time_ns: at.time,
            account,
            asset: asset.clone(),
            amount_e8: amount,
            cause: cause.into(),
            trade_id,
        });
        to.push(Balance { account, asset, amount_e8: amount });
    }

    /// A deposit, or a withdrawal below 0.
    pub fn transfer(
        &mut self,
        to: &mut Changes,
        at: Moment,
        (account, asset): (i64, &[u8]),
        amount: i128,
    ) {
        let cause =
            Cause { name: if amount > 0 { "deposit" } else { "withdrawal" }, trade_id: None };
        self.move_money(to, at, account, asset, amount, cause);
        self.move_money(to, at, OUTSIDE, asset, -amount, cause);
    }

    /// A ledger entry, if this command has booked it.
    pub(crate) fn post(
        &mut self,
        to: &mut Changes,
        at: Moment,
        engine: &Engine,
        post: &j::LedgerPost,
    ) {
        let booked =
            engine.admin().ledger.get(text(&post.reference)).filter(|booked| booked.seq == at.seq);
        let Some(posting) = booked.map(|booked| &booked.posting) else { return };
        let [from, into] =
            [posting.from, posting.to].map(|account| account.map(|at| i64::from(at) + 1));
        let (kind, debited) = match posting.kind {
            LedgerKind::Deposit => ("deposit", Some(OUTSIDE)),
            LedgerKind::Withdrawal => ("withdrawal", from),
            LedgerKind::Transfer => ("transfer", from),
            LedgerKind::FeePayout => ("fee-payout", Some(FEES)),
            LedgerKind::Hold => ("hold", None),
            LedgerKind::Release => ("release", None),
        };
        let asset = &engine.risk().money().full_name(posting.asset);
        let amount = posting.amount;
        to.push(Booking {
            seq: at.seq,
            time_ns: at.time,
            reference: text_of(&post.reference),
            kind: kind.into(),
            asset: text_of(asset),
            amount_e8: amount,
            from_account: from,
            to_account: into,
            hold: (!posting.hold.is_empty()).then(|| text_of(&post.hold)),
        });
        if let Some(debited) = debited {
            self.move_money(to, at, debited, asset, -amount, Cause { name: kind, trade_id: None });
            self.move_money(
                to,
                at,
                into.unwrap_or(OUTSIDE),
                asset,
                amount,
                Cause { name: kind, trade_id: None },
            );
        }
    }

    /// A partition's side of a transfer between partitions, if this command has booked it.
    pub(crate) fn transit(
        &mut self,
        to: &mut Changes,
        at: Moment,
        engine: &Engine,
        command: &[u8],
    ) {
        let (reference, kind, booked, payee) = if let Ok(m) = j::PartitionTransfer::read(command) {
            let is_move = sharing_peers(engine).any(|peer| peer == m.to_partition);
            (
                m.reference,
                "transfer-out",
                engine.admin().ledger.get(text(&m.reference)),
                is_move.then_some((m.to_firm, m.to_account)),
            )
        } else if let Ok(m) = j::LinkCredit::read(command) {
            let is_return = m.is_return == Boolean::True.into();
            let kind = if is_return { "transfer-returned" } else { "transfer-in" };
            let is_move = m.head.flags.has(CommandFlags::MOVES);
            (
                m.reference,
                kind,
                credit_booking(engine, &m),
                is_move.then_some((m.to_firm, m.to_account)),
            )
        } else {
            return;
        };
        let Some(posting) = booked.filter(|it| it.seq == at.seq).map(|it| &it.posting) else {
            return;
        };
        let Some(account) = posting.from.or(posting.to).map(|at| i64::from(at) + 1) else { return };
        let asset = &engine.risk().money().full_name(posting.asset);
        let is_out = posting.from.is_some();
        to.push(Booking {
            seq: at.seq,
            time_ns: at.time,
            reference: text_of(&reference),
            kind: kind.into(),
            asset: text_of(asset),
            amount_e8: posting.amount,
            from_account: is_out.then_some(account),
            to_account: (!is_out).then_some(account),
            hold: None,
        });
        let amount = if is_out { -posting.amount } else { posting.amount };
        // The payee of a move owns the funds while they travel.
        let payee = payee.and_then(|(firm, name)| number_of(engine, firm.get(), &name));
        let (other, name) = payee.map_or((IN_TRANSIT, kind), |payee| (payee, "transfer"));
        if other != account {
            self.move_money(to, at, account, asset, amount, Cause { name, trade_id: None });
            self.move_money(to, at, other, asset, -amount, Cause { name, trade_id: None });
        }
    }

    /// The reversal of a ledger entry, if this command has booked it.
    pub(crate) fn reverse(
        &mut self,
        to: &mut Changes,
        at: Moment,
        engine: &Engine,
        m: &j::LedgerReverse,
    ) {
        let is_booked = reversal(engine.admin(), text(&m.reference)) == Some(at.seq);
        let Some(entry) = reversed_posting(engine, m).ok() else { return };
        if !is_booked {
            return;
        }
        let [debited, credited] =
            [entry.to, entry.from].map(|account| account.map(|at| i64::from(at) + 1));
        let asset = &engine.risk().money().full_name(entry.asset);
        let amount = entry.amount;
        to.push(Booking {
            seq: at.seq,
            time_ns: at.time,
            reference: text_of(&m.reference),
            kind: "reversal".into(),
            asset: text_of(asset),
            amount_e8: amount,
            from_account: debited,
            to_account: credited,
            hold: None,
        });
        let source = if entry.kind == LedgerKind::FeePayout { FEES } else { OUTSIDE };
        self.move_money(
            to,
            at,
            debited.unwrap_or(OUTSIDE),
            asset,
            -amount,
            Cause { name: "reversal", trade_id: None },
        );
        self.move_money(
            to,
            at,
            credited.unwrap_or(source),
            asset,
            amount,
            Cause { name: "reversal", trade_id: None },
        );
    }

    /// Moves every balance from the former name of an asset to its current one, so that no earlier
    /// entry changes.
    pub(crate) fn rename(
        &mut self,
        to: &mut Changes,
        at: Moment,
        engine: &Engine,
        asset: u32,
        former: &[u8; 24],
    ) {
        let money = engine.risk().money();
        let accounts = 0..engine.risk().accounts().count();
        let name = &money.full_name(asset);
        let members =
            accounts.map(|it| (i64::from(it) + 1, funds::booked(engine, it, asset).total));
        let own = [OUTSIDE, FEES, IN_TRANSIT].map(|it| (it, own_balance(engine, it, asset)));
        let all = own.into_iter().chain(members);
        for (account, amount) in all.filter(|_| name != former) {
            self.move_money(
                to,
                at,
                account,
                former,
                -amount,
                Cause { name: "rename", trade_id: None },
            );
            self.move_money(
                to,
                at,
                account,
                name,
                amount,
                Cause { name: "rename", trade_id: None },
            );
        }
    }

    /// What was there when the records began.
    pub fn opening(
        &mut self,
        to: &mut Changes,
        at: Moment,
        (account, asset): (i64, &[u8]),
        amount: i128,
    ) {
        self.move_money(to, at, account, asset, amount, Cause { name: "opening", trade_id: None });
    }

    /// The number of the next entry.
    pub(super) fn next_entry(&mut self, seq: u64) -> u64 {
        if self.seq != seq {
            self.seq = seq;
            self.entries = 0;
        }
        self.entries += 1;
        self.entries
    }
}

/// The balance of one of the venue's own accounts.
pub(crate) fn own_balance(engine: &Engine, account: i64, asset: u32) -> i128 {
    let money = engine.risk().money();
    let received = net_received(engine, asset);
    match account {
        FEES => money.fees(asset),
        IN_TRANSIT => -received,
        _ => -net_deposits(engine, asset),
    }
}

/// Number of an account: its place in the log, from 1.
pub fn number_of(engine: &Engine, firm: u32, account: &[u8; 16]) -> Option<i64> {
    engine.risk().find_account(firm, account).map(|at| i64::from(at) + 1)
}

/// Changes the position of an account in an instrument by other means than a fill.
pub(crate) fn change_position(
    to: &mut Changes,
    at: Moment,
    account: i64,
    instrument: u32,
    quantity_e8: i128,
    cause: &str,
) {
    if quantity_e8 != 0 {
        to.push(PositionChange {
            seq: at.seq,
            account,
            instrument,
            cause: cause.into(),
            time_ns: at.time,
            quantity_e8,
        });
        to.push(NetPosition { account, instrument, quantity_e8 });
    }
}
