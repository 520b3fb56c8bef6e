//! Trades and busts: fills, their ledger entries, positions and candles.

use crate::facts::compact::Compact;
use crate::facts::money::Cause;
use crate::facts::money::{
    CANDLE_SECONDS, FEES, Ledger, Moment, ONE, assets_of, change_position, number_of,
};
use crate::facts::stored::StoredFill;
use crate::facts::tables::{Bust, Candle, Fill, NetPosition};
use crate::facts::text::AssetName;
use crate::facts::{Changes, text_of};
use engine::Engine;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{EventFlags, Side};
use sbe_schemas::units::NS_PER_S;

/// One side of a trade or of its bust.
struct Moved<'a> {
    account: i64,
    instrument: u32,
    side: Side,
    price: i64,
    qty: i64,
    fee: i64,
    trade_id: u64,
    /// Base, quote and the asset of the fee. `None`: the instrument has no assets.
    assets: Option<[&'a [u8]; 3]>,
}

/// The side of a trade that a report is about.
macro_rules! moved {
    ($engine:expr, $m:expr, $flags:expr) => {
        number_of($engine, $m.firm.get(), &$m.account).zip($m.side.known()).map(
            |(account, side)| {
                let [base, quote] = assets_of($engine, $m.instrument.get() - 1);
                let of_fee = if $flags.has(EventFlags::FEE_IN_BASE) { base } else { quote };
                Moved {
                    account,
                    side,
                    instrument: $m.instrument.get(),
                    price: $m.last_px.get(),
                    qty: $m.last_qty.get(),
                    fee: $m.fee.get(),
                    trade_id: $m.trade_id.get(),
                    assets: (!of_fee.is_empty()).then_some([base, quote, of_fee]),
                }
            },
        )
    };
}

impl<'a> Moved<'a> {
    /// What the account gains of base and quote.
    fn amounts(&self) -> [i128; 2] {
        let sign = if self.side == Side::Buy { 1 } else { -1 };
        [sign * i128::from(self.qty), -sign * value_e8(self.price, self.qty)]
    }

    /// Account, asset, amount and whether it is a fee, as the engine moves them
    /// (`engine/src/state/risk/balances.rs`). The view `ledger` has the same order.
    fn movements(&self) -> impl Iterator<Item = (i64, &'a [u8], i128, bool)> + use<'a> {
        let [bought, paid] = self.amounts();
        let fee = i128::from(self.fee);
        let account = self.account;
        let all = self.assets.into_iter().flat_map(move |[base, quote, of_fee]| {
            [
                (account, base, bought, false),
                (account, quote, paid, false),
                (account, of_fee, -fee, true),
                (FEES, of_fee, fee, true),
            ]
        });
        all.filter(|(_, _, amount, _)| *amount != 0)
    }

    /// Without its texts.
    fn fill(&self, at: Moment, m: &oe::ExecutionReportTrade) -> Fill {
        Fill {
            trade_id: self.trade_id,
            seq: at.seq,
            time_ns: at.time,
            instrument: self.instrument,
            price_e8: self.price,
            quantity_e8: self.qty,
            order_id: m.order_id.get(),
            account: self.account,
            fee_e8: self.fee,
            is_taker: m.aggressor == 1,
            is_auction: m.auction == 1,
            ..Fill::default()
        }
    }
}

impl Ledger {
    /// One side of a trade.
    pub fn fill(
        &mut self,
        to: &mut Changes,
        at: Moment,
        engine: &Engine,
        (m, flags): (&oe::ExecutionReportTrade, EventFlags),
    ) {
        let Some(moved) = moved!(engine, m, flags) else { return };
        let fill = Fill {
            side: moved.side.schema_name().into(),
            fee_asset: moved.assets.map(|[.., of_fee]| text_of(of_fee)),
            cl_ord_id: Some(text_of(&m.cl_ord_id)),
            ..moved.fill(at, m)
        };
        if moved.side == Side::Buy {
            CANDLE_SECONDS.into_iter().for_each(|seconds| to.push(fill.candle(seconds)));
        }
        to.push(fill);
        let Moved { account, instrument, .. } = moved;
        to.push(NetPosition { account, instrument, quantity_e8: moved.amounts()[0] });
        self.settle(to, at, &moved, 1);
    }

    /// The same for a database. Returns the row, which still lacks the fields of its order.
    pub(super) fn compact_fill(
        &mut self,
        to: &mut Changes,
        compact: &mut Compact,
        at: Moment,
        engine: &Engine,
        m: &oe::ExecutionReportTrade,
        flags: EventFlags,
    ) -> Option<StoredFill> {
        let moved = moved!(engine, m, flags)?;
        let fill = moved.fill(at, m);
        let [bought, paid] = moved.amounts();
        if moved.side == Side::Buy {
            compact.add_trade(fill.candle(CANDLE_SECONDS[0]));
        }
        compact.add_position(moved.account, moved.instrument, bought);
        let name = |asset| AssetName::new(asset).expect("the length of an asset's name");
        let paid_e8 = i64::try_from(paid).ok();
        let mut entry = None;
        if paid_e8.is_some() {
            for (account, asset, amount, _) in moved.movements() {
                entry.get_or_insert(self.next_entry(at.seq));
                compact.add_money(account, name(asset), amount);
            }
        } else {
            self.settle(to, at, &moved, 1);
        }
        let [base, quote, of_fee] =
            moved.assets.map_or([None; 3], |all| all.map(|it| Some(name(it))));
        Some(StoredFill {
            trade_id: fill.trade_id,
            seq: fill.seq,
            time_ns: fill.time_ns,
            instrument: fill.instrument,
            account: fill.account,
            order_id: fill.order_id,
            price_e8: fill.price_e8,
            quantity_e8: fill.quantity_e8,
            fee_e8: Some(fill.fee_e8).filter(|fee| *fee != 0),
            paid_e8: entry.and(paid_e8),
            entry: entry.map(|it| it.try_into().expect("a command has fewer entries")),
            is_taker: fill.is_taker,
            is_auction: fill.is_auction,
            side: moved.side.schema_name(),
            cl_ord_id: Some(m.cl_ord_id.into()),
            base,
            quote,
            fee_asset: of_fee.filter(|_| of_fee != quote),
            ..StoredFill::default()
        })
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
            to.push(Bust {
                trade_id: moved.trade_id,
                seq: at.seq,
                time_ns: at.time,
                instrument: Some(moved.instrument),
                price_e8: Some(moved.price),
                quantity_e8: Some(moved.qty),
            });
        }
        change_position(to, at, moved.account, moved.instrument, -moved.amounts()[0], "bust");
        self.settle(to, at, &moved, -1);
    }

    /// `sign`: -1 takes the trade back.
    fn settle(&mut self, to: &mut Changes, at: Moment, moved: &Moved<'_>, sign: i128) {
        let causes = if sign > 0 { ["trade", "fee"] } else { ["bust", "fee of a bust"] };
        for (account, asset, amount, is_fee) in moved.movements() {
            let cause = Cause { name: causes[usize::from(is_fee)], trade_id: Some(moved.trade_id) };
            self.move_money(to, at, account, asset, sign * amount, cause);
        }
    }
}

/// Price times quantity, rounded down like the venue's.
fn value_e8(price: i64, qty: i64) -> i128 {
    i128::from(price) * i128::from(qty) / ONE
}

impl Fill {
    pub(crate) fn value_e8(&self) -> i128 {
        value_e8(self.price_e8, self.quantity_e8)
    }

    /// The candle of this trade alone. The fill is the buyer's.
    pub(crate) fn candle(&self, seconds: u64) -> Candle {
        let length = seconds * NS_PER_S;
        let price = self.price_e8;
        let volume_e8 = self.quantity_e8.into();
        let turnover_e8 = self.value_e8();
        Candle {
            instrument: self.instrument,
            seconds,
            begins_ns: self.time_ns / length * length,
            open_e8: price,
            high_e8: price,
            low_e8: price,
            close_e8: price,
            volume_e8,
            turnover_e8,
            trades: 1,
            bought_e8: if self.is_taker { volume_e8 } else { 0 },
            bought_turnover_e8: if self.is_taker { turnover_e8 } else { 0 },
            first_trade_id: Some(self.trade_id),
            last_trade_id: Some(self.trade_id),
        }
    }
}

impl Candle {
    /// Adds later trades.
    pub(super) fn append(&mut self, later: &Self) {
        self.high_e8 = self.high_e8.max(later.high_e8);
        self.low_e8 = self.low_e8.min(later.low_e8);
        self.close_e8 = later.close_e8;
        self.last_trade_id = later.last_trade_id;
        self.volume_e8 += later.volume_e8;
        self.turnover_e8 += later.turnover_e8;
        self.trades += later.trades;
        self.bought_e8 += later.bought_e8;
        self.bought_turnover_e8 += later.bought_turnover_e8;
    }
}
