//! Trades, busts and transfers: fills, the ledger with its sums, positions and candles.

use crate::facts::tables::{BALANCES, BOOKINGS, BUSTS, CANDLES, FILLS, LEDGER, POSITIONS};
use crate::facts::{Changes, Value};
use engine::Engine;
use sbe_schemas::header::text;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{EventFlags, LedgerKind, Side};

/// The account that has the collected fees.
pub const FEES: i64 = 0;
/// What deposits come from and withdrawals go to.
pub const OUTSIDE: i64 = -1;
/// Lengths of candles in seconds.
const CANDLE_SECONDS: [u64; 6] = [1, 60, 300, 3600, 14_400, 86_400];
const ONE: i128 = 100_000_000;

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

/// One side of a trade or of its bust.
struct Moved {
    account: i64,
    instrument: u32,
    side: Side,
    price: i64,
    qty: i64,
    fee: i64,
    is_fee_in_base: bool,
    trade_id: u64,
}

/// The side of a trade that a report is about.
macro_rules! moved {
    ($engine:expr, $m:expr, $flags:expr) => {
        number_of($engine, $m.firm.get(), &$m.account).zip($m.side.known()).map(
            |(account, side)| Moved {
                account,
                side,
                instrument: $m.instrument.get(),
                price: $m.last_px.get(),
                qty: $m.last_qty.get(),
                fee: $m.fee.get(),
                is_fee_in_base: $flags.has(EventFlags::FEE_IN_BASE),
                trade_id: $m.trade_id.get(),
            },
        )
    };
}

impl Moved {
    /// `None`: the instrument has no assets.
    fn fee_asset<'a>(&self, engine: &'a Engine) -> Option<&'a [u8]> {
        let [base, quote] = assets_of(engine, self.instrument - 1);
        Some(if self.is_fee_in_base { base } else { quote }).filter(|name| !name.is_empty())
    }
}

/// The full names of an instrument's base and quote; empty: it has none.
pub(crate) fn assets_of(engine: &Engine, at: u32) -> [&[u8]; 2] {
    let pair = engine.risk().instrument(at);
    [&pair.base, &pair.quote].map(|code| engine.risk().money().name_for(code))
}

impl Ledger {
    /// Adds what `amount` of an asset does to an account.
    fn move_money(
        &mut self,
        to: &mut Changes,
        at: Moment,
        (account, asset): (i64, &[u8]),
        amount: i128,
        (cause, trade_id): (&str, Option<u64>),
    ) {
        if amount == 0 {
            return;
        }
        if self.seq != at.seq {
            (self.seq, self.entries) = (at.seq, 0);
        }
        self.entries += 1;
        let asset = Value::from(String::from_utf8_lossy(text(asset)).into_owned());
        let trade_id = trade_id.map_or(Value::Null, Value::from);
        to.add(
            &LEDGER,
            vec![
                at.seq.into(),
                self.entries.into(),
                at.time.into(),
                account.into(),
                asset.clone(),
                amount.into(),
                cause.to_owned().into(),
                trade_id,
            ],
        );
        to.add(&BALANCES, vec![account.into(), asset, amount.into()]);
    }

    /// A deposit, or a withdrawal below 0.
    pub fn transfer(
        &mut self,
        to: &mut Changes,
        at: Moment,
        (account, asset): (i64, &[u8]),
        amount: i128,
    ) {
        let cause = (if amount > 0 { "deposit" } else { "withdrawal" }, None);
        self.move_money(to, at, (account, asset), amount, cause);
        self.move_money(to, at, (OUTSIDE, asset), -amount, cause);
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
        let (asset, amount) = (&engine.risk().money().full_name(posting.asset), posting.amount);
        let hold = if posting.hold.is_empty() { Value::Null } else { (&post.hold).into() };
        to.add(
            &BOOKINGS,
            vec![
                at.seq.into(),
                at.time.into(),
                (&post.reference).into(),
                kind.to_owned().into(),
                asset.into(),
                amount.into(),
                from.into(),
                into.into(),
                hold,
            ],
        );
        if let Some(debited) = debited {
            self.move_money(to, at, (debited, asset), -amount, (kind, None));
            self.move_money(to, at, (into.unwrap_or(OUTSIDE), asset), amount, (kind, None));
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
        self.move_money(to, at, (account, asset), amount, ("opening", None));
    }

    /// One side of a trade.
    pub fn fill(
        &mut self,
        to: &mut Changes,
        at: Moment,
        engine: &Engine,
        (m, flags): (&oe::ExecutionReportTrade, EventFlags),
    ) {
        let Some(moved) = moved!(engine, m, flags) else { return };
        let Moved { instrument, side, price, qty, trade_id, .. } = moved;
        to.add(
            &FILLS,
            vec![
                trade_id.into(),
                format!("{side:?}").into(),
                at.seq.into(),
                at.time.into(),
                instrument.into(),
                price.into(),
                qty.into(),
                m.order_id.get().into(),
                moved.account.into(),
                moved.fee.into(),
                u64::from(m.aggressor).into(),
                u64::from(m.auction).into(),
                moved
                    .fee_asset(engine)
                    .map_or(Value::Null, |name| String::from_utf8_lossy(name).into_owned().into()),
            ],
        );
        self.settle(to, at, engine, &moved, 1);
        if side == Side::Buy {
            candles(to, at, instrument, (price, qty), m.aggressor == 1);
        }
    }

    /// One side of a trade that is taken back.
    pub fn bust(
        &mut self,
        to: &mut Changes,
        at: Moment,
        engine: &Engine,
        (m, flags): (&oe::ExecutionReportTradeBust, EventFlags),
    ) {
        let Some(moved) = moved!(engine, m, flags) else { return };
        if moved.side == Side::Buy {
            to.add(&BUSTS, vec![moved.trade_id.into(), at.seq.into(), at.time.into()]);
        }
        self.settle(to, at, engine, &moved, -1);
    }

    /// Moves quantity and money as the engine does (`engine/src/state/risk/balances.rs`). `sign`: -1
    /// takes it back.
    fn settle(&mut self, to: &mut Changes, at: Moment, engine: &Engine, m: &Moved, sign: i128) {
        let (qty, price) = (i128::from(m.qty), i128::from(m.price));
        let bought = sign * if m.side == Side::Buy { qty } else { -qty };
        to.add(&POSITIONS, vec![m.account.into(), m.instrument.into(), bought.into()]);
        let Some(fee_asset) = m.fee_asset(engine) else { return };
        let [base, quote] = assets_of(engine, m.instrument - 1);
        // Rounded down, like the venue.
        let paid = sign * (price * qty / ONE);
        let paid = if m.side == Side::Buy { -paid } else { paid };
        let fee = sign * i128::from(m.fee);
        let trade = Some(m.trade_id);
        let causes = if sign > 0 { ["trade", "fee"] } else { ["bust", "fee of a bust"] };
        self.move_money(to, at, (m.account, base), bought, (causes[0], trade));
        self.move_money(to, at, (m.account, quote), paid, (causes[0], trade));
        self.move_money(to, at, (m.account, fee_asset), -fee, (causes[1], trade));
        self.move_money(to, at, (FEES, fee_asset), fee, (causes[1], trade));
    }
}

/// Number of an account: its place in the log, from 1.
pub fn number_of(engine: &Engine, firm: u32, account: &[u8; 16]) -> Option<i64> {
    engine.risk().find_account(firm, account).map(|at| i64::from(at) + 1)
}

fn candles(
    to: &mut Changes,
    at: Moment,
    instrument: u32,
    (price, qty): (i64, i64),
    is_bought: bool,
) {
    let turnover = i128::from(price) * i128::from(qty) / ONE;
    let bought = if is_bought { (i128::from(qty), turnover) } else { (0, 0) };
    for seconds in CANDLE_SECONDS {
        let length = seconds * 1_000_000_000;
        to.add(
            &CANDLES,
            vec![
                instrument.into(),
                seconds.into(),
                (at.time / length * length).into(),
                price.into(),
                price.into(),
                price.into(),
                price.into(),
                qty.into(),
                turnover.into(),
                1_u64.into(),
                bought.0.into(),
                bought.1.into(),
            ],
        );
    }
}
