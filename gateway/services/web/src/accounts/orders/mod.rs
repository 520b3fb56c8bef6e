//! Orders and trades of the sessions, as the reports to them tell it.
//!
//! This file has the rows. `history.rs` applies reports to the three tables of a client, which
//! `index.rs` makes searchable.

mod fill_table;
mod history;
mod index;
mod list_table;
mod order_table;
#[cfg(test)]
mod tests;

pub use history::History;

use engine::state::book::slot::slot_of;
use engine::state::indices::SessionIndex;
use engine::state::orders::lists::ListRole;
use engine::state::orders::table::{Order as EngineOrder, OrderId};
use engine::{Engine, Event};
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelCause, Conditions, EventFlags, ListType, OrdStatus, OrdStatusCode, OrdType, OrdTypeCode,
    SelfTrade, Side, TimeInForce, TimeInForceCode,
};

/// Finished orders that are kept of each session by default.
pub const FINISHED_KEPT: usize = 5000;
/// Trades that are kept of each session by default.
pub const FILLS_KEPT: usize = FILLS_PER_ORDER * FINISHED_KEPT;
const FILLS_PER_ORDER: usize = 2;

/// How much history stays in memory. The records have the rest.
#[derive(Clone, Copy, Debug)]
pub struct Retention {
    /// Finished orders and finished lists of each client. Twice as many fills are kept.
    pub orders: usize,
    /// Reports to all customers together whose finished orders and trades are kept.
    pub reports: usize,
}

impl Default for Retention {
    fn default() -> Self {
        Self { orders: FINISHED_KEPT, reports: 500_000 }
    }
}

/// ClOrdID (11), NUL padded.
pub type Name = [u8; 36];

/// An order. Prices, quantities and amounts are in units of 10⁻⁸, times in milliseconds.
#[derive(Clone, Debug)]
pub struct Order {
    /// OrderID (37).
    pub id: OrderId,
    /// Place of its instrument.
    pub market: usize,
    /// Its current ClOrdID.
    pub name: Name,
    /// Its price; 0: none.
    pub price: i64,
    /// Its stop price; 0: none.
    pub stop: i64,
    /// What is shown at a time; 0: all.
    pub display: i64,
    /// Its quantity.
    pub quantity: i64,
    /// What of it has traded.
    pub filled: i64,
    /// Sum of price × quantity of its trades, in units of 10⁻¹⁶.
    pub paid: i128,
    /// Buy or sell.
    pub side: Side,
    /// Its type.
    pub kind: OrdType,
    /// How long it stays.
    pub time_in_force: TimeInForce,
    /// Its conditions.
    pub conditions: Conditions,
    /// Its state.
    pub status: OrdStatus,
    /// Its stop price has not been reached yet.
    pub is_waiting: bool,
    /// Why it ended without its last trade.
    pub cause: Option<CancelCause>,
    /// When it was entered.
    pub entered: i64,
    /// When it changed last.
    pub changed: i64,
    /// First order of its list; `None`: it is in none.
    pub list: Option<OrderId>,
    /// ExecID of its first report, which rises with each order; 0: not known.
    pub(crate) entry_exec_id: u64,
    /// Log sequence of its last change; 0: before its history began.
    pub(crate) changed_seq: u64,
    /// It waits for the entry order of its list.
    pub(crate) is_pending: bool,
    /// Distance of a trailing stop, if that is in basis points.
    pub(crate) trailing_bps: Option<i64>,
    /// `None`: not known.
    pub(crate) self_trade: Option<SelfTrade>,
    /// Who has entered it, if that is another client of the account.
    pub(crate) owner: Option<SessionIndex>,
}

/// An order list.
#[derive(Clone, Debug)]
pub struct List {
    /// Its orders, as they came.
    pub orders: Vec<OrderId>,
    /// How they depend on each other.
    pub kind: ListType,
    /// Its name, NUL padded.
    pub name: Name,
    /// When it was entered.
    pub entered: i64,
    /// Place of its instrument.
    pub(crate) market: usize,
    /// The current ClOrdIDs of its orders, which may have been evicted.
    pub(crate) names: Vec<Name>,
    /// When its last order ended.
    pub(crate) ended: Option<i64>,
}

impl List {
    pub(crate) fn new(kind: ListType, name: Name, orders: &[&Order]) -> Self {
        let entered = orders[0].entered;
        let market = orders[0].market;
        let (orders, names) = orders.iter().map(|order| (order.id, order.name)).unzip();
        Self { orders, kind, name, entered, market, names, ended: None }
    }
}

/// Whether somebody requested such a cancel. Otherwise the API calls the order expired.
pub(crate) const fn is_requested(cause: CancelCause) -> bool {
    use CancelCause::{Client, DeadMan, Disconnect, MassCancel, Operator};
    matches!(cause, Client | MassCancel | Operator | Disconnect | DeadMan)
}

impl Order {
    /// Adds what reports do not say. The engine keeps it until the order's slot is reused.
    pub(super) fn add_terms(&mut self, engine: &Engine) {
        let order = engine.order(slot_of(self.id));
        if order.id == self.id {
            let (distance, is_bps) = order.distance.value();
            self.trailing_bps = is_bps.then_some(distance);
            self.self_trade = Some(order.self_trade);
        }
    }

    /// A copy with its stop price now.
    pub(crate) fn copy_at(&self, engine: Option<&Engine>) -> Self {
        Self { stop: engine.map_or(self.stop, |engine| self.current_stop(engine)), ..*self }
    }

    /// Its stop price now. That of a trailing stop moves without a report.
    pub(crate) fn current_stop(&self, engine: &Engine) -> i64 {
        let trails = self.is_open() && self.conditions.has(Conditions::TRAILING);
        let order = trails.then(|| engine.order(slot_of(self.id)));
        let ticks = order.filter(|order| order.id == self.id).map(|order| engine.stop_ticks(order));
        let ticks = ticks.filter(|ticks| *ticks != 0);
        ticks.map_or(self.stop, |ticks| engine.instruments()[self.market].price(ticks))
    }

    /// Whether it can still trade.
    pub fn is_open(&self) -> bool {
        matches!(self.status, OrdStatus::New | OrdStatus::PartiallyFilled)
    }
}

/// A trade of an order.
#[derive(Clone, Copy, Debug)]
pub struct Fill {
    /// OrderID (37).
    pub order: OrderId,
    /// TrdMatchID (880), the same on both sides and on the feed.
    pub trade: u64,
    /// Place of its instrument.
    pub market: usize,
    /// Its price.
    pub price: i64,
    /// Its quantity.
    pub quantity: i64,
    /// The fee.
    pub fee: i64,
    /// The fee is in the base asset, not in the quote asset.
    pub is_fee_in_base: bool,
    /// Milliseconds since 1970.
    pub time: i64,
    /// Buy or sell.
    pub side: Side,
    /// The order was in the book.
    pub is_maker: bool,
}

impl Fill {
    /// `None`: the report is not about a trade.
    pub(crate) fn of(report: &Event, time: i64) -> Option<Self> {
        let trade = report.get::<oe::ExecutionReportTrade>()?;
        Some(Self {
            order: OrderId(trade.order_id.get()),
            trade: trade.trade_id.get(),
            market: trade.instrument.get() as usize - 1,
            price: trade.last_px.get(),
            quantity: trade.last_qty.get(),
            fee: trade.fee.get(),
            is_fee_in_base: report.head.flags.has(EventFlags::FEE_IN_BASE),
            time,
            side: trade.side.known()?,
            is_maker: trade.aggressor == 0,
        })
    }
}

/// When a report was made: milliseconds UTC, and the sequence of its command.
#[derive(Clone, Copy)]
struct Moment {
    time: i64,
    seq: u64,
}

/// The order of a bust, if that has been evicted. Its time of entry is not known.
pub(super) fn of_bust(report: &Event, time: i64) -> Option<Order> {
    let bust = report.get::<oe::ExecutionReportTradeBust>()?;
    let &oe::ExecutionReportTradeBust {
        order_id,
        cl_ord_id,
        instrument,
        price,
        order_qty,
        side,
        ord_type,
        time_in_force,
        ..
    } = bust;
    let new = oe::ExecutionReportNew {
        order_id,
        cl_ord_id,
        instrument,
        price,
        order_qty,
        side,
        ord_type,
        time_in_force,
        ..oe::ExecutionReportNew::ZERO
    };
    let filled = bust.cum_qty.get();
    let status = status(bust.ord_status);
    let paid = i128::from(filled) * i128::from(bust.avg_px.get());
    let order = entered(&new, Moment { time, seq: report.head.seq.get() })?;
    Some(Order {
        filled,
        status,
        paid,
        entered: 0,
        is_waiting: false,
        stop: 0,
        display: 0,
        ..order
    })
}

fn status(code: OrdStatusCode) -> OrdStatus {
    code.known().unwrap_or(OrdStatus::New)
}

fn kind(code: OrdTypeCode) -> OrdType {
    code.known().unwrap_or(OrdType::Limit)
}

fn time_in_force(code: TimeInForceCode) -> TimeInForce {
    code.known().unwrap_or(TimeInForce::Day)
}

fn entered(new: &oe::ExecutionReportNew, Moment { time, seq }: Moment) -> Option<Order> {
    Some(Order {
        id: OrderId(new.order_id.get()),
        market: new.instrument.get() as usize - 1,
        name: new.cl_ord_id,
        price: new.price.get().unwrap_or(0),
        stop: new.stop_px.get().unwrap_or(0),
        display: new.display_qty.get().unwrap_or(0),
        quantity: new.order_qty.get(),
        filled: 0,
        paid: 0,
        side: new.side.known()?,
        kind: kind(new.ord_type),
        time_in_force: time_in_force(new.time_in_force),
        conditions: new.conditions,
        status: OrdStatus::New,
        is_waiting: new.stop_px.get().is_some(),
        cause: None,
        entered: time,
        changed: time,
        list: None,
        entry_exec_id: new.exec_id.get(),
        changed_seq: seq,
        is_pending: false,
        trailing_bps: None,
        self_trade: None,
        owner: None,
    })
}

fn of_engine(engine: &Engine, order: &EngineOrder, name: &Name, time: i64) -> Order {
    let instrument = &engine.instruments()[order.instrument.0 as usize];
    let price = |ticks: i64| if ticks == 0 { 0 } else { instrument.price(ticks) };
    Order {
        id: order.id,
        market: order.instrument.0 as usize,
        name: *name,
        price: if order.is_market() { 0 } else { price(order.ticks) },
        stop: price(engine.stop_ticks(order)),
        display: instrument.qty(order.display_lots),
        quantity: instrument.qty(order.lots),
        filled: instrument.qty(order.filled_lots),
        paid: instrument.paid(order.notional, order.filled_lots) * i128::from(instrument.lot_size),
        side: order.side,
        kind: order.ord_type,
        time_in_force: order.time_in_force,
        conditions: order.conditions,
        status: order.status(),
        is_waiting: order.is_waiting_stop(),
        cause: None,
        entered: time,
        changed: time,
        list: None,
        entry_exec_id: 0,
        changed_seq: 0,
        is_pending: order.role == ListRole::Exit,
        trailing_bps: None,
        self_trade: None,
        owner: None,
    }
}
