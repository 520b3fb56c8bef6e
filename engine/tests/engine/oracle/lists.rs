//! §1.5: orders that depend on each other.

use super::Oracle;
use super::command::OrderList;
use super::order::{Order, Place, is_stop};
use super::output::Text;
use super::risk::{Risk, RiskQuery};
use sbe_schemas::journal as j;
use sbe_schemas::types::OrdRejReason as No;
use sbe_schemas::types::{CancelCause, Conditions, ListType, OrdType, RestateCause, TimeInForce};

/// How an order depends on others, which are named by their OrderIDs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Depends {
    /// Only one of these two can trade.
    pub(crate) other: Option<u64>,
    /// It waits until this order has ended.
    pub(crate) entry: Option<u64>,
    /// These wait for it.
    pub(crate) exits: Vec<u64>,
}

impl Oracle {
    pub(crate) fn on_new_order_list(&mut self, c: &OrderList) {
        let session = c.block.head.session.get() as usize - 1;
        let orders = c.orders();
        let mut is_known = false;
        for order in &orders {
            is_known |= self.is_answered(session, &c.block.head, Text(order.cl_ord_id));
        }
        if is_known {
            return;
        }
        match self.check_list(session, c) {
            Ok(accepted) => self.accept_list(accepted, &orders, c),
            Err((at, reason)) => {
                for (number, order) in orders.iter().enumerate() {
                    let is_it = at.is_none_or(|at| at == number);
                    let reason = if is_it { reason } else { No::OtherOrderRefused };
                    self.reject(session, order, reason);
                }
            }
        }
    }

    /// The generator asks this, so that there are lists.
    pub(crate) fn would_reject_list(&self, session: usize, c: &OrderList) -> bool {
        self.check_list(session, c).is_err()
    }

    /// The number of the order that is rejected; `None`: all are, for the same reason.
    fn check_list(&self, session: usize, c: &OrderList) -> Result<Vec<Order>, (Option<usize>, No)> {
        let orders = c.orders();
        let triggers = c.block.list_type.known() == Some(ListType::OneTriggersOther);
        let exits = if triggers { &orders[1..] } else { &orders[..] };
        let right_count = if triggers { (1..=2).contains(&exits.len()) } else { exits.len() == 2 };
        let same =
            exits.iter().all(|o| (o.side, o.order_qty) == (exits[0].side, exits[0].order_qty));
        let waits = exits.iter().any(|o| o.ord_type.known().is_some_and(is_stop));
        let fits = exits.iter().all(|o| may_wait(o, triggers));
        if !right_count || !same || !fits || (exits.len() == 2 && !waits) {
            return Err((None, No::ListConflict));
        }
        let mut accepted: Vec<Order> = Vec::new();
        for (at, new) in orders.iter().enumerate() {
            if accepted.iter().any(|other| other.name == Text(new.cl_ord_id)) {
                return Err((Some(at), No::DuplicateOrder));
            }
            let is_exit = triggers && at > 0;
            let checked = self.check_terms(session, new, is_exit);
            accepted.push(checked.map_err(|reason| (Some(at), reason))?);
        }
        let account = accepted[0].account;
        match self.check_open_orders(account, accepted.len()) {
            Err(Risk::AccountOpenOrders) => Err((None, No::AccountOpenOrders)),
            Err(_) => Err((None, No::FirmOpenOrders)),
            Ok(()) => self
                .check_slots(account, accepted.len())
                .map(|()| accepted)
                .map_err(|no| (None, no)),
        }
    }

    fn accept_list(&mut self, accepted: Vec<Order>, orders: &[j::NewOrder], c: &OrderList) {
        let at = accepted[0].instrument;
        let slots: Vec<u32> = accepted.into_iter().map(|order| self.take(order)).collect();
        let ids: Vec<u64> = slots.iter().map(|slot| self.order(*slot).id).collect();
        let triggers = c.block.list_type.known() == Some(ListType::OneTriggersOther);
        let exits = if triggers { &ids[1..] } else { &ids[..] };
        for id in exits {
            let other = exits.iter().find(|other| *other != id).copied();
            let order = self.order_mut(*id as u32);
            order.depends.other = other;
            if triggers {
                (order.depends.entry, order.place) = (Some(ids[0]), Place::Exit);
            }
        }
        if triggers {
            self.order_mut(slots[0]).depends.exits = exits.to_vec();
        }
        for (slot, new) in slots.iter().zip(orders) {
            self.report_new(*slot, new);
        }
        let go = if triggers { &slots[..1] } else { &slots[..] };
        self.go_together(at, go);
    }

    /// Sends orders to their places, one after another; the first may end the second.
    fn go_together(&mut self, at: usize, slots: &[u32]) {
        for slot in slots {
            if self.orders.contains_key(slot) {
                self.go(*slot);
            }
        }
        self.look_at_stops(at);
    }

    /// The order trades or is triggered: the one that it excludes ends.
    pub(crate) fn end_other(&mut self, slot: u32) {
        if let Some(other) = self.order_mut(slot).depends.other.take() {
            self.order_mut(other as u32).depends.other = None;
            self.end(other as u32, CancelCause::OtherOrder);
        }
    }

    /// The order is about to end.
    pub(crate) fn leave_list(&mut self, slot: u32) {
        let Order { id, filled, .. } = *self.order(slot);
        let depends = std::mem::take(&mut self.order_mut(slot).depends);
        let is_waiting = self.order(slot).place == Place::Exit || depends.entry.is_some();
        if let Some(other) = depends.other {
            self.order_mut(other as u32).depends.other = None;
            if !is_waiting {
                self.end(other as u32, CancelCause::OtherOrder);
            }
        }
        if let Some(entry) = depends.entry
            && let Some(entry) = self.orders.values_mut().find(|o| o.id == entry)
        {
            entry.depends.exits.retain(|exit| *exit != id);
        }
        for exit in depends.exits {
            if filled == 0 {
                self.end(exit as u32, CancelCause::OtherOrder);
                continue;
            }
            let order = self.order_mut(exit as u32);
            order.lots = order.lots.min(filled);
            order.display = order.display.map(|display| display.min(order.lots));
            self.exits.push_back(exit);
        }
    }

    /// Exits whose entry has ended enter the market, list by list.
    pub(crate) fn enter_exits(&mut self) {
        while let Some(id) = self.exits.pop_front() {
            let waits = |o: &&Order| o.id == id && o.depends.entry.is_some();
            let Some(order) = self.orders.values().find(waits) else { continue };
            let (at, other) = (order.instrument, order.depends.other);
            let slots: Vec<u32> =
                [Some(id), other].into_iter().flatten().map(|id| id as u32).collect();
            if let Some(last) = self.instruments[at].market {
                for slot in &slots {
                    self.trail_from(*slot, last);
                    self.order_mut(*slot).began_after = self.trade_id;
                }
            }
            for slot in &slots {
                self.order_mut(*slot).counted = self.kept_price(self.order(*slot));
            }
            let order = self.order(slots[0]);
            let limit =
                slots.iter().map(|slot| self.counted_price(self.order(*slot))).max().unwrap_or(0);
            let request = RiskQuery {
                account: order.account,
                instrument: at,
                side: order.side,
                limit,
                open: order.open(),
                instead_of: Some(order.slot()),
            };
            if self.check_risk_with(request, Some((order.maker_ppm, order.taker_ppm))).is_err() {
                for slot in slots {
                    self.end(slot, CancelCause::NotCovered);
                }
                continue;
            }
            for slot in &slots {
                let order = self.order_mut(*slot);
                (order.depends.entry, order.place) = (None, Place::Arriving);
            }
            for slot in &slots {
                self.report_restated(*slot, RestateCause::Entered);
            }
            self.go_together(at, &slots);
            self.pull_quotes();
            self.look_at_quotes();
        }
    }

    /// Of two orders that exclude each other only the one with the higher price reserves anything,
    /// and exits reserve nothing while they wait.
    pub(crate) fn counts(&self, order: &Order) -> bool {
        let less = |other: &u64| {
            let other = self.order(*other as u32);
            (order.value(), other.id) < (other.value(), order.id)
        };
        order.depends.entry.is_none() && !order.depends.other.as_ref().is_some_and(less)
    }

    /// A replace has given an order new terms: the one that it excludes gets its quantity and fees.
    pub(crate) fn replace_other(&mut self, slot: u32) {
        let order = self.order(slot).clone();
        let Some(other) = order.depends.other.map(|id| id as u32) else { return };
        let rates = (order.maker_ppm, order.taker_ppm);
        let o = self.order_mut(other);
        (o.maker_ppm, o.taker_ppm) = rates;
        if o.lots == order.lots {
            return;
        }
        let place = o.place;
        self.unrest(other);
        let o = self.order_mut(other);
        o.lots = order.lots;
        o.display = o.display.map(|display| display.min(order.lots));
        self.report_restated(other, RestateCause::ListQuantity);
        match place {
            Place::Book => self.rest(other),
            Place::Trigger => self.wait_for_trigger(other),
            place => self.order_mut(other).place = place,
        }
    }
}

/// Whether an order can wait for days, and as an exit enter whatever the market is.
fn may_wait(o: &j::NewOrder, is_exit: bool) -> bool {
    use OrdType::{Limit, LimitIfTouched, MarketIfTouched, Stop, StopLimit};
    use TimeInForce::{Day, GoodTillCancel, GoodTillDate};
    let types = [Limit, Stop, StopLimit, MarketIfTouched, LimitIfTouched];
    let post_only =
        o.conditions.has(Conditions::POST_ONLY) || o.conditions.has(Conditions::POST_ONLY_SLIDE);
    o.ord_type.known().is_some_and(|known| types.contains(&known))
        && o.time_in_force.known().is_some_and(|t| [Day, GoodTillCancel, GoodTillDate].contains(&t))
        && !o.conditions.has(Conditions::ALL_OR_NONE)
        && !(is_exit && post_only)
}
