//! Fetches what a market buy needs at its *edge* in an auction: the top of the collar. Since rules
//! 18.
//!
//! Its limit is as high as the funds and shares here allow (`rules/orders/market_limits.rs`). A new
//! order waits for the rest. An open one stays in the book, and its limit rises when they arrive.

use super::shortages::Verdict;
use crate::log::output::Output;
use crate::rules::orders::entry::plain_exposure;
use crate::rules::orders::market_limits::highest_passing;
use crate::rules::orders::validation::Checked;
use crate::rules::session::inbound::Inbound;
use crate::state::book::Kind;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::table::Order;
use crate::state::partitions::fetches::Outcome;
use crate::state::partitions::funds::sharing_peers;
use crate::state::partitions::waiting::Waiter;
use crate::state::risk::exposure::Exposure;
use sbe_schemas::types::{Phase, Side, TimeInForce};

impl Engine {
    /// Lets a new order wait that has passed its checks below its edge. `false`: it enters as it is.
    #[inline(never)]
    pub(crate) fn wait_if_below_edge(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        checked: &Checked,
        sink: &mut Output<'_>,
    ) -> bool {
        let order = &checked.order;
        let is_for_auction = self.instruments[order.instrument].phase != Phase::Continuous
            || order.time_in_force == TimeInForce::AtTheClose;
        let at_edge = self.exposure_at_edge(order, plain_exposure(checked.account, order));
        let Some(at_edge) = at_edge.filter(|_| is_for_auction) else { return false };
        let waiter = self.current_waiter(session);
        let verdict =
            self.judge(waiter, |engine, needs| engine.add_needs_of_new(needs, &at_edge, None));
        let Verdict::Fetch(resource, amount) = verdict else { return false };
        if self.hold_request(session, command, sink) {
            self.fetch_for(waiter, resource, amount);
        }
        true
    }

    /// Follows each new limit of an open market order in a call.
    pub(crate) fn fetch_for_rise(&mut self, slot: Slot) {
        let waiter = Waiter::Rise(self.books.id(slot).0);
        if self.partitions.are_defined() && !self.partitions.waiting.waits.contains_key(&waiter) {
            self.ask_for_rise(slot, waiter);
        }
    }

    /// The turn of such an order.
    pub(crate) fn continue_rise(&mut self, order: OrderId) {
        let waiter = Waiter::Rise(order.0);
        let is_in_call = |slot: &Slot| self.books.resting_as(*slot) == Some(Kind::Hidden);
        let Some(slot) = self.books.find(order).filter(is_in_call) else {
            return self.end_attempt(waiter, Outcome::Rejected);
        };
        let open = self.orders.get(slot);
        self.move_market_order(slot, self.auction_limit(open, open.ticks));
        self.ask_for_rise(slot, waiter);
        self.end_attempt(waiter, Outcome::Accepted);
    }

    fn ask_for_rise(&mut self, slot: Slot, waiter: Waiter) {
        let order = self.orders.get(slot);
        let reserved = self.exposure_of(order);
        if let Some(at_edge) = self.exposure_at_edge(order, reserved)
            && let Verdict::Fetch(resource, amount) = self
                .judge(waiter, |engine, needs| engine.add_needs(needs, &reserved, &at_edge, None))
        {
            self.fetch_for(waiter, resource, amount);
        }
    }

    /// `None`: this is no market buy whose limit another partition could raise. Before the first price
    /// there is no edge, and an uncross lets it spend all that it has.
    fn exposure_at_edge(&self, order: &Order, current: Exposure) -> Option<Exposure> {
        let is_market_buy = order.is_active_market() && order.side == Side::Buy;
        if !is_market_buy
            || !self.rules.fetches_up_to_edge()
            || sharing_peers(self).next().is_none()
        {
            return None;
        }
        let definition = &self.instruments[order.instrument];
        let edge = self
            .market_order_bound(definition, Side::Buy)
            .unwrap_or(definition.end_of_range(Side::Buy));
        // The collar may rise too late for a fetch, so the funds for the whole range come in
        // advance.
        let edge = match definition.auction_range() {
            Some((_, top)) if self.rules.has_auction_collars() => {
                edge.max(top.min(2 * definition.market))
            }
            _ => edge,
        };
        let edge = edge.min(order.protected_limit.get().unwrap_or(edge));
        let at = |ticks| Exposure { ticks, ..current };
        let fits_order_limit = |ticks| self.risk.check_order_notional(&at(ticks)).is_ok();
        (order.ticks < edge).then(|| at(highest_passing(order.ticks, edge, fits_order_limit)))
    }
}
