//! Orders and trades of the sessions, as the reports to them tell it.

use engine::state::indices::SessionIndex;
use engine::state::orders::table::{Order as EngineOrder, OrderId};
use engine::{Engine, Event};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelCause, CancelCauseCode, Conditions, EventFlags, ListType, OrdStatus, OrdStatusCode,
    OrdType, OrdTypeCode, RestateCause, Side, TimeInForce, TimeInForceCode,
};
use std::collections::{BTreeMap, HashMap, VecDeque};

/// Finished orders that are kept of each session.
pub const FINISHED_KEPT: usize = 5000;
/// Trades that are kept of each session.
pub const FILLS_KEPT: usize = 10_000;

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
    /// First order of its list; `None`: it is in none, or in one from before this process began.
    pub list: Option<OrderId>,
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
}

impl Order {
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

/// What one session has done.
#[derive(Default)]
pub struct History {
    /// By order of entry.
    orders: BTreeMap<u64, Order>,
    by_id: HashMap<u64, u64>,
    by_name: HashMap<Name, u64>,
    finished: VecDeque<u64>,
    fills: VecDeque<Fill>,
    lists: VecDeque<List>,
    entered: u64,
}

impl History {
    /// The open orders of a session in an engine whose past is not known.
    pub fn restored(engine: &Engine, session: SessionIndex) -> Self {
        let mut history = Self::default();
        for (order, name) in engine.orders_of(session).filter(|(order, _)| !order.is_quote) {
            history.restore(engine, order, name);
        }
        history
    }

    pub(super) fn restore(&mut self, engine: &Engine, order: &EngineOrder, name: &Name) {
        self.add(of_engine(engine, order, name, (engine.now() / 1_000_000) as i64));
    }

    /// Forgets the orders that ended, and the trades that happened, up to this time. Returns whether
    /// nothing is left.
    pub(super) fn forget_until(&mut self, time: i64) -> bool {
        let is_old =
            |history: &Self, at| history.orders.get(&at).is_none_or(|it| it.changed <= time);
        while self.finished.front().is_some_and(|at| is_old(self, *at)) {
            self.forget_oldest();
        }
        while self.fills.front().is_some_and(|fill| fill.time <= time) {
            self.fills.pop_front();
        }
        self.orders.is_empty() && self.fills.is_empty()
    }

    /// Orders in the order of their entry.
    pub fn orders(&self) -> impl DoubleEndedIterator<Item = &Order> {
        self.orders.values()
    }

    /// The last order that had this ClOrdID.
    pub fn named(&self, name: &Name) -> Option<&Order> {
        self.orders.get(self.by_name.get(name)?)
    }

    /// The order with this OrderID.
    pub fn with_id(&self, id: OrderId) -> Option<&Order> {
        self.orders.get(self.by_id.get(&id.0)?)
    }

    /// The same, to change it.
    pub fn with_id_mut(&mut self, id: OrderId) -> Option<&mut Order> {
        self.orders.get_mut(self.by_id.get(&id.0)?)
    }

    /// Trades, oldest first.
    pub fn fills(&self) -> impl DoubleEndedIterator<Item = &Fill> {
        self.fills.iter()
    }

    /// Order lists, oldest first.
    pub fn lists(&self) -> impl DoubleEndedIterator<Item = &List> {
        self.lists.iter()
    }

    /// Records that these orders are a list.
    pub(super) fn add_list(&mut self, list: List) {
        self.lists.push_back(list);
        if self.lists.len() > FINISHED_KEPT {
            self.lists.pop_front();
        }
    }

    fn add(&mut self, order: Order) {
        self.entered += 1;
        self.by_id.insert(order.id.0, self.entered);
        self.by_name.insert(order.name, self.entered);
        self.orders.insert(self.entered, order);
    }

    fn change(&mut self, id: u64, time: i64, change: impl FnOnce(&mut Order)) {
        let Some(at) = self.by_id.get(&id).copied() else { return };
        let Some(order) = self.orders.get_mut(&at) else { return };
        let name = order.name;
        change(order);
        order.changed = time;
        if order.name != name {
            self.by_name.remove(&name);
            self.by_name.insert(order.name, at);
        }
        if !order.is_open() {
            self.finished.push_back(at);
            if self.finished.len() > FINISHED_KEPT {
                self.forget_oldest();
            }
        }
    }

    fn forget_oldest(&mut self) {
        let oldest = self.finished.pop_front();
        let Some((at, order)) = oldest.and_then(|at| Some((at, self.orders.remove(&at)?))) else {
            return;
        };
        self.by_id.remove(&order.id.0);
        if self.by_name.get(&order.name) == Some(&at) {
            self.by_name.remove(&order.name);
        }
    }

    /// Applies a report to the session. Returns the order that it is about.
    pub fn take(&mut self, report: &Event, time: i64) -> Option<OrderId> {
        let id = if let Some(new) = report.get::<oe::ExecutionReportNew>() {
            self.add(entered(new, time)?);
            new.order_id.get()
        } else if let Some(trade) = report.get::<oe::ExecutionReportTrade>() {
            self.trade(trade, report.head.flags.has(EventFlags::FEE_IN_BASE), time)?;
            trade.order_id.get()
        } else if let Some(bust) = report.get::<oe::ExecutionReportTradeBust>() {
            self.fills.retain(|fill| fill.trade != bust.trade_id.get());
            let paid = i128::from(bust.last_px.get()) * i128::from(bust.last_qty.get());
            self.change(bust.order_id.get(), time, |order| {
                // Under earlier rules the order stays as it was, and the report has an earlier state.
                if bust.cum_qty.get() == order.filled - bust.last_qty.get() {
                    order.paid -= paid;
                    (order.quantity, order.filled) = (bust.order_qty.get(), bust.cum_qty.get());
                    order.status = status(bust.ord_status);
                }
            });
            bust.order_id.get()
        } else if let Some(to) = report.get::<oe::ExecutionReportReplaced>() {
            self.change(to.order_id.get(), time, |order| {
                order.name = to.cl_ord_id;
                (order.kind, order.time_in_force) =
                    (kind(to.ord_type), time_in_force(to.time_in_force));
                order.price = to.price.get().unwrap_or(0);
                order.stop = to.stop_px.get().unwrap_or(0);
                order.display = to.display_qty.get().unwrap_or(0);
                order.quantity = to.order_qty.get();
                order.status = status(to.ord_status);
            });
            to.order_id.get()
        } else if let Some(ended) = report.get::<oe::ExecutionReportCanceled>() {
            self.end(ended.order_id.get(), status(ended.ord_status), ended.cause, time);
            ended.order_id.get()
        } else if let Some(ended) = report.get::<oe::ExecutionReportExpired>() {
            self.end(ended.order_id.get(), status(ended.ord_status), ended.cause, time);
            ended.order_id.get()
        } else {
            let restated = report.get::<oe::ExecutionReportRestated>()?;
            self.change(restated.order_id.get(), time, |order| {
                order.quantity = restated.order_qty.get();
                order.status = status(restated.ord_status);
                order.is_waiting &= restated.cause.known() != Some(RestateCause::Triggered);
            });
            restated.order_id.get()
        };
        Some(OrderId(id))
    }

    fn end(&mut self, id: u64, status: OrdStatus, cause: CancelCauseCode, time: i64) {
        self.change(id, time, |order| (order.status, order.cause) = (status, cause.known()));
    }

    fn trade(
        &mut self,
        trade: &oe::ExecutionReportTrade,
        is_fee_in_base: bool,
        time: i64,
    ) -> Option<()> {
        let (price, quantity) = (trade.last_px.get(), trade.last_qty.get());
        self.fills.push_back(Fill {
            order: OrderId(trade.order_id.get()),
            trade: trade.trade_id.get(),
            market: trade.instrument.get() as usize - 1,
            price,
            quantity,
            fee: trade.fee.get(),
            is_fee_in_base,
            time,
            side: trade.side.known()?,
            is_maker: trade.aggressor == 0,
        });
        if self.fills.len() > FILLS_KEPT {
            self.fills.pop_front();
        }
        self.change(trade.order_id.get(), time, |order| {
            order.filled = trade.cum_qty.get();
            order.paid += i128::from(price) * i128::from(quantity);
            order.status = status(trade.ord_status);
        });
        Some(())
    }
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

fn entered(new: &oe::ExecutionReportNew, time: i64) -> Option<Order> {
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
    }
}
