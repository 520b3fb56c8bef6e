//! Orders and trades of the sessions, as the reports to them tell it.

use crate::gap::Gap;
use engine::state::book::slot::slot_of;
use engine::state::indices::SessionIndex;
use engine::state::orders::lists::ListRole;
use engine::state::orders::table::{Order as EngineOrder, OrderId};
use engine::{Engine, Event};
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelCause, CancelCauseCode, Conditions, EventFlags, ListType, OrdStatus, OrdStatusCode,
    OrdType, OrdTypeCode, RestateCause, SelfTrade, Side, TimeInForce, TimeInForceCode,
};
use std::collections::{BTreeMap, HashMap, VecDeque};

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

/// What one session has done.
#[derive(Default)]
pub struct History {
    /// By order of entry. Boxed, because a node has room for eleven and most customers have few.
    orders: BTreeMap<u64, Box<Order>>,
    by_id: HashMap<u64, u64>,
    by_name: HashMap<Name, u64>,
    finished: VecDeque<u64>,
    /// Each with its log sequence.
    fills: VecDeque<(Fill, u64)>,
    /// By their first orders.
    lists: BTreeMap<u64, List>,
    /// First order, and the log sequence at which the list has ended.
    ended_lists: VecDeque<(u64, u64)>,
    entered: u64,
    /// By instrument.
    evicted_orders: HashMap<usize, Gap>,
    evicted_fills: HashMap<usize, Gap>,
    evicted_lists: Option<Gap>,
    retention: Retention,
}

impl History {
    pub(super) fn with_retention(self, retention: Retention) -> Self {
        Self { retention, ..self }
    }

    /// The open orders of a session in an engine whose past is not known.
    pub fn restored(engine: &Engine, session: SessionIndex) -> Self {
        let mut history = Self::default();
        for (order, name) in engine.orders_of(session).filter(|(order, _)| !order.is_quote) {
            history.restore_for(None, engine, order, name);
        }
        history
    }

    /// Forgets the open orders of others, whose reports it no longer gets.
    pub(super) fn forget_others(&mut self) {
        for (at, order) in self.orders.extract_if(.., |_, it| it.owner.is_some() && it.is_open()) {
            self.by_id.remove(&order.id.0);
            order.list.inspect(|first| drop(self.lists.remove(&first.0)));
            if self.by_name.get(&order.name) == Some(&at) {
                self.by_name.remove(&order.name);
            }
        }
    }

    /// See [`Order::owner`].
    pub(super) fn restore_for(
        &mut self,
        owner: Option<SessionIndex>,
        engine: &Engine,
        order: &EngineOrder,
        name: &Name,
    ) {
        let mut restored =
            Order { owner, ..of_engine(engine, order, name, (engine.now() / 1_000_000) as i64) };
        restored.add_terms(engine);
        self.add(restored);
        if order.role == ListRole::Single {
            return;
        }
        // Its list is complete with the last of its orders.
        let all: Vec<&EngineOrder> = engine.others_in_list(order).chain([order]).collect();
        let places: Option<Vec<u64>> =
            all.iter().map(|it| self.by_id.get(&it.id.0).copied()).collect();
        let Some(mut places) = places else { return };
        places.sort_unstable();
        let kind = match all.iter().any(|order| order.role == ListRole::Entry) {
            true => ListType::OneTriggersOther,
            false => ListType::OneCancelsOther,
        };
        let name = engine.stored_details(order).map_or([0; 36], |details| details.list_id);
        let orders: Vec<&Order> = places.iter().map(|at| &*self.orders[at]).collect();
        self.add_list(List::new(kind, name, &orders));
    }

    /// Completes a restored order from the records. `list` has all orders of its list, of which the
    /// engine knew only the open ones; `terms` are its type and name.
    pub(super) fn seed(
        &mut self,
        recorded: &Order,
        list: Vec<Order>,
        terms: Option<(ListType, Name)>,
    ) {
        let Some(order) = self.with_id_mut(recorded.id) else { return };
        order.entered = recorded.entered;
        order.entry_exec_id = recorded.entry_exec_id;
        if order.changed_seq == 0 {
            order.changed = recorded.changed;
        }
        if order.conditions.has(Conditions::TRAILING) {
            order.stop = recorded.stop;
        }
        if !(2..=3).contains(&list.len()) {
            return;
        }
        let known = order.list.and_then(|first| self.lists.remove(&first.0));
        let of_known = |known: List| match list.len() {
            3 => (ListType::OneTriggersOther, known.name),
            _ => (known.kind, known.name),
        };
        let Some((kind, name)) = terms.or(known.map(of_known)) else { return };
        let current: Vec<_> = list.iter().map(|it| self.with_id(it.id).unwrap_or(it)).collect();
        let last_change = current.iter().map(|order| order.changed).max().unwrap_or_default();
        let whole = List { entered: recorded.entered, ..List::new(kind, name, &current) };
        let first = whole.orders[0];
        for order in list {
            if !self.by_id.contains_key(&order.id.0) && !order.is_open() {
                self.add(order);
                self.finished.push_back(self.entered);
            }
        }
        self.add_list(whole);
        self.end_list(first, last_change);
    }

    pub(crate) fn evicted_orders(&self, market: usize) -> Option<Gap> {
        self.evicted_orders.get(&market).copied()
    }

    pub(crate) fn evicted_fills(&self, market: usize) -> Option<Gap> {
        self.evicted_fills.get(&market).copied()
    }

    pub(crate) fn evicted_lists(&self) -> Option<Gap> {
        self.evicted_lists
    }

    /// All that it has evicted.
    pub(super) fn evicted(&self) -> Option<Gap> {
        Gap::union(
            self.evicted_orders.values().chain(self.evicted_fills.values()).copied().map(Some),
        )
    }

    /// Forgets the orders that ended, and the trades that happened, up to this time. Returns whether
    /// nothing is left.
    pub(super) fn forget_until(&mut self, time: i64) -> bool {
        let is_old =
            |history: &Self, at| history.orders.get(&at).is_none_or(|it| it.changed <= time);
        while self.finished.front().is_some_and(|at| is_old(self, *at)) {
            self.forget_oldest();
        }
        while self.fills.front().is_some_and(|(fill, _)| fill.time <= time) {
            self.forget_oldest_trade();
        }
        self.orders.is_empty() && self.fills.is_empty()
    }

    /// Orders in the order of their entry.
    pub fn orders(&self) -> impl DoubleEndedIterator<Item = &Order> {
        self.orders.values().map(Box::as_ref)
    }

    /// The last order that had this ClOrdID.
    pub fn named(&self, name: &Name) -> Option<&Order> {
        self.orders.get(self.by_name.get(name)?).map(Box::as_ref)
    }

    /// The order with this OrderID.
    pub(crate) fn with_id(&self, id: OrderId) -> Option<&Order> {
        self.orders.get(self.by_id.get(&id.0)?).map(Box::as_ref)
    }

    /// The same, to change it.
    pub fn with_id_mut(&mut self, id: OrderId) -> Option<&mut Order> {
        self.orders.get_mut(self.by_id.get(&id.0)?).map(Box::as_mut)
    }

    /// Trades, oldest first.
    pub fn fills(&self) -> impl DoubleEndedIterator<Item = &Fill> {
        self.fills.iter().map(|(fill, _)| fill)
    }

    /// Order lists, by the OrderIDs of their first orders.
    pub fn lists(&self) -> impl DoubleEndedIterator<Item = &List> {
        self.lists.values()
    }

    pub(crate) fn list(&self, first: OrderId) -> Option<&List> {
        self.lists.get(&first.0)
    }

    /// Records that these orders are a list.
    pub(super) fn add_list(&mut self, list: List) {
        for id in &list.orders {
            if let Some(order) = self.with_id_mut(*id) {
                order.list = Some(list.orders[0]);
            }
        }
        self.lists.insert(list.orders[0].0, list);
    }

    /// Ends a list if none of its orders is open. Returns it if it has ended now.
    pub(super) fn end_list(&mut self, first: OrderId, time: i64) -> Option<List> {
        let is_open = |id: &OrderId| self.with_id(*id).is_some_and(Order::is_open);
        let list = self
            .list(first)
            .filter(|list| list.ended.is_none() && !list.orders.iter().any(is_open))?;
        let seq = list.orders.iter().filter_map(|id| Some(self.with_id(*id)?.changed_seq)).max();
        self.ended_lists.push_back((first.0, seq.unwrap_or(0)));
        if self.ended_lists.len() > self.retention.orders
            && let Some((id, seq)) = self.ended_lists.pop_front()
            && let Some(oldest) = self.lists.remove(&id)
        {
            self.evicted_lists =
                Some(Gap { seq, time: oldest.entered, trade_id: 0 }.with(self.evicted_lists));
        }
        let list = self.lists.get_mut(&first.0)?;
        list.ended = Some(time);
        Some(list.clone())
    }

    fn add(&mut self, order: Order) {
        self.entered += 1;
        self.by_id.insert(order.id.0, self.entered);
        self.orders.insert(self.entered, Box::new(order));
        self.index_name(self.entered);
    }

    /// Each session has its own ClOrdIDs, so another one's never hides the client's.
    fn index_name(&mut self, at: u64) {
        let order = &self.orders[&at];
        if order.owner.is_none() || self.named(&order.name).is_none_or(|it| it.owner.is_some()) {
            self.by_name.insert(order.name, at);
        }
    }

    fn change(&mut self, id: u64, Moment { time, seq }: Moment, change: impl FnOnce(&mut Order)) {
        let Some(at) = self.by_id.get(&id).copied() else { return };
        let Some(order) = self.orders.get_mut(&at) else { return };
        let name = order.name;
        let was_open = order.is_open();
        change(order);
        order.changed = time;
        order.changed_seq = seq;
        let is_open = order.is_open();
        if order.name != name {
            if self.by_name.get(&name) == Some(&at) {
                self.by_name.remove(&name);
            }
            if let Some(list) = order.list.and_then(|first| self.lists.get_mut(&first.0)) {
                list.names.iter_mut().filter(|old| **old == name).for_each(|old| *old = order.name);
            }
            self.index_name(at);
        }
        if was_open && !is_open {
            self.finished.push_back(at);
            if self.finished.len() > self.retention.orders {
                self.forget_oldest();
            }
        }
    }

    /// Both fills of a self-trade go together.
    fn forget_oldest_trade(&mut self) {
        let Some(&(Fill { market, time, trade, .. }, seq)) = self.fills.front() else { return };
        while self.fills.front().is_some_and(|(fill, _)| fill.trade == trade) {
            self.fills.pop_front();
        }
        widen(&mut self.evicted_fills, market, Gap { seq, time, trade_id: trade });
    }

    fn forget_oldest(&mut self) {
        let oldest = self.finished.pop_front();
        let Some((at, order)) = oldest.and_then(|at| Some((at, self.orders.remove(&at)?))) else {
            return;
        };
        self.by_id.remove(&order.id.0);
        let gap = Gap { seq: order.changed_seq, time: order.entered, trade_id: 0 };
        widen(&mut self.evicted_orders, order.market, gap);
        if self.by_name.get(&order.name) == Some(&at) {
            self.by_name.remove(&order.name);
        }
    }

    /// Applies a report to the session. Returns the order that it is about.
    pub fn take(&mut self, report: &Event, time: i64) -> Option<OrderId> {
        self.take_for(None, report, time)
    }

    /// The same for a report to another client of the account.
    pub(super) fn take_for(
        &mut self,
        owner: Option<SessionIndex>,
        report: &Event,
        time: i64,
    ) -> Option<OrderId> {
        let seq = report.head.seq.get();
        let when = Moment { time, seq };
        let id = if let Some(new) = report.get::<oe::ExecutionReportNew>() {
            self.add(Order { owner, ..entered(new, when)? });
            new.order_id.get()
        } else if let Some(trade) = report.get::<oe::ExecutionReportTrade>() {
            self.trade(trade, Fill::of(report, time)?, seq);
            trade.order_id.get()
        } else if let Some(bust) = report.get::<oe::ExecutionReportTradeBust>() {
            self.fills.retain(|(fill, _)| fill.trade != bust.trade_id.get());
            let paid = i128::from(bust.last_px.get()) * i128::from(bust.last_qty.get());
            self.change(bust.order_id.get(), when, |order| {
                // Under earlier rules the order stays as it was, and the report has an earlier state.
                if bust.cum_qty.get() == order.filled - bust.last_qty.get() {
                    order.paid -= paid;
                    order.quantity = bust.order_qty.get();
                    order.filled = bust.cum_qty.get();
                    order.status = status(bust.ord_status);
                }
            });
            bust.order_id.get()
        } else if let Some(to) = report.get::<oe::ExecutionReportReplaced>() {
            self.change(to.order_id.get(), when, |order| {
                order.name = to.cl_ord_id;
                order.kind = kind(to.ord_type);
                order.time_in_force = time_in_force(to.time_in_force);
                order.price = to.price.get().unwrap_or(0);
                order.stop = to.stop_px.get().unwrap_or(0);
                order.display = to.display_qty.get().unwrap_or(0);
                order.quantity = to.order_qty.get();
                order.status = status(to.ord_status);
            });
            to.order_id.get()
        } else if let Some(ended) = report.get::<oe::ExecutionReportCanceled>() {
            self.end(ended.order_id.get(), status(ended.ord_status), ended.cause, when);
            ended.order_id.get()
        } else if let Some(ended) = report.get::<oe::ExecutionReportExpired>() {
            self.end(ended.order_id.get(), status(ended.ord_status), ended.cause, when);
            ended.order_id.get()
        } else {
            let restated = report.get::<oe::ExecutionReportRestated>()?;
            self.change(restated.order_id.get(), when, |order| {
                order.quantity = restated.order_qty.get();
                order.status = status(restated.ord_status);
                order.is_waiting &= restated.cause.known() != Some(RestateCause::Triggered);
                order.is_pending &= restated.cause.known() != Some(RestateCause::Entered);
            });
            restated.order_id.get()
        };
        Some(OrderId(id))
    }

    fn end(&mut self, id: u64, status: OrdStatus, cause: CancelCauseCode, when: Moment) {
        let mut cause = cause.known();
        if cause == Some(CancelCause::OtherOrder) {
            // It counts as cancelled on request if the other order was.
            let list = self.with_id(OrderId(id)).and_then(|order| self.list(order.list?));
            let others =
                list.iter().flat_map(|list| &list.orders).filter_map(|id| self.with_id(*id));
            let mut causes =
                others.filter(|it| it.changed_seq == when.seq).filter_map(|it| it.cause);
            cause = causes.find(|cause| is_requested(*cause)).or(cause);
        }
        self.change(id, when, |order| {
            order.status = status;
            order.cause = cause;
        });
    }

    fn trade(&mut self, trade: &oe::ExecutionReportTrade, fill: Fill, seq: u64) {
        self.fills.push_back((fill, seq));
        if self.fills.len() > FILLS_PER_ORDER * self.retention.orders {
            self.forget_oldest_trade();
        }
        self.change(trade.order_id.get(), Moment { time: fill.time, seq }, |order| {
            order.filled = trade.cum_qty.get();
            order.paid += i128::from(fill.price) * i128::from(fill.quantity);
            order.status = status(trade.ord_status);
        });
    }
}

fn widen(gaps: &mut HashMap<usize, Gap>, market: usize, gap: Gap) {
    let known = gaps.entry(market).or_default();
    *known = gap.with(Some(*known));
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
