//! Applies the reports to one client, and evicts its oldest rows.

use super::fill_table::FillTable;
use super::list_table::ListTable;
use super::order_table::OrderTable;
use super::{
    FILLS_PER_ORDER, Fill, List, Moment, Name, Order, Retention, entered, is_requested, kind,
    of_engine, status, time_in_force,
};
use crate::gap::Gap;
use engine::state::indices::SessionIndex;
use engine::state::orders::lists::ListRole;
use engine::state::orders::table::{Order as EngineOrder, OrderId};
use engine::{Engine, Event};
use foldhash::HashMap;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelCause, CancelCauseCode, Conditions, ListType, OrdStatus, RestateCause,
};
use std::collections::VecDeque;

/// What one session has done.
#[derive(Default)]
pub struct History {
    orders: OrderTable,
    /// In the order in which they ended.
    finished: VecDeque<OrderId>,
    /// The quotes that were withdrawn without a trade. They are many, and the records have none, so
    /// they displace no order and leave no gap.
    withdrawn: VecDeque<OrderId>,
    fills: FillTable,
    lists: ListTable,
    /// First order, and the log sequence at which the list has ended.
    ended_lists: VecDeque<(OrderId, u64)>,
    /// By instrument.
    evicted_orders: HashMap<usize, Gap>,
    evicted_fills: HashMap<usize, Gap>,
    evicted_lists: Option<Gap>,
    retention: Retention,
}

impl History {
    pub(in crate::accounts) fn with_retention(self, retention: Retention) -> Self {
        Self { retention, ..self }
    }

    /// The open orders of a session in an engine whose past is not known.
    pub fn restored(engine: &Engine, session: SessionIndex) -> Self {
        let mut history = Self::default();
        for (order, name) in engine.orders_of(session) {
            history.restore_for(None, engine, order, name);
        }
        history
    }

    /// Forgets the open orders of others, whose reports it no longer gets.
    pub(in crate::accounts) fn forget_others(&mut self) {
        let removed = self.orders.remove_if(|order| order.owner.is_some() && order.is_open());
        for first in removed.into_iter().filter_map(|order| order.list) {
            self.lists.remove(first);
        }
    }

    /// See [`Order::owner`].
    pub(in crate::accounts) fn restore_for(
        &mut self,
        owner: Option<SessionIndex>,
        engine: &Engine,
        order: &EngineOrder,
        name: &Name,
    ) {
        let mut restored =
            Order { owner, ..of_engine(engine, order, name, (engine.now() / 1_000_000) as i64) };
        restored.add_terms(engine);
        self.orders.add(restored);
        if order.role == ListRole::Single {
            return;
        }
        // Its list is complete with the last of its orders.
        let all: Vec<&EngineOrder> = engine.others_in_list(order).chain([order]).collect();
        let Some(orders) = self.orders.in_order_of_arrival(all.iter().map(|it| it.id)) else {
            return;
        };
        let kind = match all.iter().any(|order| order.role == ListRole::Entry) {
            true => ListType::OneTriggersOther,
            false => ListType::OneCancelsOther,
        };
        let name = engine.stored_details(order).map_or([0; 36], |details| details.list_id);
        self.add_list(List::new(kind, name, &orders));
    }

    /// Completes a restored order from the records. `list` has all orders of its list, of which the
    /// engine knew only the open ones; `terms` are its type and name.
    pub(in crate::accounts) fn seed(
        &mut self,
        recorded: &Order,
        list: Vec<Order>,
        terms: Option<(ListType, Name)>,
    ) {
        let seeded = self.orders.change(recorded.id, |order| {
            order.entered = recorded.entered;
            order.entry_exec_id = recorded.entry_exec_id;
            if order.changed_seq == 0 {
                order.changed = recorded.changed;
            }
            if order.conditions.has(Conditions::TRAILING) {
                order.stop = recorded.stop;
            }
        });
        let Some(order) = seeded else { return };
        if !(2..=3).contains(&list.len()) {
            return;
        }
        let known = order.list.and_then(|first| self.lists.remove(first));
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
            if self.with_id(order.id).is_none() && !order.is_open() {
                self.finished.push_back(order.id);
                self.orders.add(order);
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
    pub(in crate::accounts) fn evicted(&self) -> Option<Gap> {
        Gap::union(
            self.evicted_orders.values().chain(self.evicted_fills.values()).copied().map(Some),
        )
    }

    /// Forgets the orders that ended and the trades that happened up to this time. Returns whether
    /// nothing is left.
    pub(in crate::accounts) fn forget_until(&mut self, time: i64) -> bool {
        let is_old = |order: &Order| order.changed <= time;
        while self.finished.front().is_some_and(|id| self.with_id(*id).is_none_or(is_old)) {
            self.forget_oldest();
        }
        while let Some(id) =
            self.withdrawn.pop_front_if(|id| self.orders.get(*id).is_none_or(is_old))
        {
            self.orders.remove(id);
        }
        while self.fills.oldest().is_some_and(|fill| fill.time <= time) {
            self.forget_oldest_trade();
        }
        self.orders.is_empty() && self.fills.oldest().is_none()
    }

    pub(crate) const fn orders(&self) -> &OrderTable {
        &self.orders
    }

    pub(crate) const fn fills(&self) -> &FillTable {
        &self.fills
    }

    pub(crate) const fn lists(&self) -> &ListTable {
        &self.lists
    }

    /// The order with this OrderID.
    pub(crate) fn with_id(&self, id: OrderId) -> Option<&Order> {
        self.orders.get(id)
    }

    /// The same, to change its terms or its list.
    pub fn with_id_mut(&mut self, id: OrderId) -> Option<&mut Order> {
        self.orders.get_mut(id)
    }

    pub(crate) fn list(&self, first: OrderId) -> Option<&List> {
        self.lists.get(first)
    }

    /// Records that these orders are a list.
    pub(in crate::accounts) fn add_list(&mut self, list: List) {
        for id in &list.orders {
            if let Some(order) = self.with_id_mut(*id) {
                order.list = Some(list.orders[0]);
            }
        }
        self.lists.add(list);
    }

    /// Ends a list if none of its orders is open. Returns it if it has ended now.
    pub(in crate::accounts) fn end_list(&mut self, first: OrderId, time: i64) -> Option<List> {
        let is_open = |id: &OrderId| self.with_id(*id).is_some_and(Order::is_open);
        let list = self
            .list(first)
            .filter(|list| list.ended.is_none() && !list.orders.iter().any(is_open))?;
        let seq = list.orders.iter().filter_map(|id| Some(self.with_id(*id)?.changed_seq)).max();
        self.ended_lists.push_back((first, seq.unwrap_or(0)));
        if self.ended_lists.len() > self.retention.orders
            && let Some((id, seq)) = self.ended_lists.pop_front()
            && let Some(oldest) = self.lists.remove(id)
        {
            self.evicted_lists =
                Some(Gap { seq, time: oldest.entered, trade_id: 0 }.with(self.evicted_lists));
        }
        self.lists.change(first, |list| list.ended = Some(time)).cloned()
    }

    fn change(&mut self, id: u64, Moment { time, seq }: Moment, change: impl FnOnce(&mut Order)) {
        let mut name = [0; 36];
        let mut was_open = false;
        let changed = self.orders.change(OrderId(id), |order| {
            name = order.name;
            was_open = order.is_open();
            change(order);
            order.changed = time;
            order.changed_seq = seq;
        });
        let Some(order) = changed else { return };
        if let Some(first) = order.list
            && order.name != name
        {
            self.lists.change(first, |list| {
                list.names.iter_mut().filter(|old| **old == name).for_each(|old| *old = order.name);
            });
        }
        if was_open && !order.is_open() {
            self.finished.push_back(order.id);
            if self.finished.len() > self.retention.orders {
                self.forget_oldest();
            }
        }
    }

    fn forget_oldest_trade(&mut self) {
        if let Some((market, gap)) = self.fills.remove_oldest_trade() {
            widen(&mut self.evicted_fills, market, gap);
        }
    }

    fn forget_oldest(&mut self) {
        let oldest = self.finished.pop_front();
        let Some(order) = oldest.and_then(|id| self.orders.remove(id)) else { return };
        let gap = Gap { seq: order.changed_seq, time: order.entered, trade_id: 0 };
        widen(&mut self.evicted_orders, order.market, gap);
    }

    /// Applies a report to the session. Returns the order that it is about.
    pub fn take(&mut self, report: &Event, time: i64) -> Option<OrderId> {
        self.take_for(None, report, time)
    }

    /// The same for a report to another client of the account.
    pub(in crate::accounts) fn take_for(
        &mut self,
        owner: Option<SessionIndex>,
        report: &Event,
        time: i64,
    ) -> Option<OrderId> {
        let seq = report.head.seq.get();
        let when = Moment { time, seq };
        let id = if let Some(new) = report.get::<oe::ExecutionReportNew>() {
            self.orders.add(Order { owner, ..entered(new, when)? });
            new.order_id.get()
        } else if let Some(trade) = report.get::<oe::ExecutionReportTrade>() {
            self.trade(trade, Fill::of(report, time)?, seq);
            trade.order_id.get()
        } else if let Some(bust) = report.get::<oe::ExecutionReportTradeBust>() {
            self.fills.remove_trade(bust.trade_id.get());
            let paid = i128::from(bust.last_px.get()) * i128::from(bust.last_qty.get());
            self.change(bust.order_id.get(), when, |order| {
                // Under earlier rules the order is unchanged, and the report has an earlier state.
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
            if ended.cum_qty.get() == 0 && report.is_quote_change() {
                self.withdraw(OrderId(ended.order_id.get()), when);
            } else {
                self.end(ended.order_id.get(), status(ended.ord_status), ended.cause, when);
            }
            ended.order_id.get()
        } else if let Some(ended) = report.get::<oe::ExecutionReportExpired>() {
            self.end(ended.order_id.get(), status(ended.ord_status), ended.cause, when);
            ended.order_id.get()
        } else {
            let restated = report.get::<oe::ExecutionReportRestated>()?;
            self.change(restated.order_id.get(), when, |order| {
                order.kind = kind(restated.ord_type);
                order.price = restated.price.get().unwrap_or(0);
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

    fn withdraw(&mut self, id: OrderId, Moment { time, seq }: Moment) {
        self.orders.change(id, |order| {
            order.status = OrdStatus::Canceled;
            order.cause = Some(CancelCause::Client);
            order.changed = time;
            order.changed_seq = seq;
        });
        if self.withdrawn.len() >= self.retention.orders
            && let Some(oldest) = self.withdrawn.pop_front()
        {
            self.orders.remove(oldest);
        }
        self.withdrawn.push_back(id);
    }

    fn trade(&mut self, trade: &oe::ExecutionReportTrade, fill: Fill, seq: u64) {
        self.fills.add(fill, seq);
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
