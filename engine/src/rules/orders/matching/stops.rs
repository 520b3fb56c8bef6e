//! Stop orders: triggers those that the last trades or the best prices have reached
//! (docs/rulebook.md §3).
//!
//! They wait in the books' `Kind::Stop` and `Kind::QuotedStop`. `step` in `rules/apply.rs` requests
//! the next one after each trade, and, if orders wait for a best price, after each order that enters
//! or leaves the book. Next: `mod.rs`, where a triggered order trades.

use crate::log::output::Output;
use crate::state::backlog::Work;
use crate::state::book::slot::Slot;
use crate::state::book::{Kind, opposite};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::NOT_TRADED;
use crate::state::orders::table::Order;
use crate::state::units::Ticks;
use sbe_schemas::types::{Conditions, Phase, RestateCause, Side};

impl Engine {
    /// Triggers the next stop order that the trades have reached, or ends the search.
    pub(crate) fn trigger_next_stop(&mut self, instrument: InstrumentIndex, sink: &mut Output<'_>) {
        let phase = self.instruments[instrument].phase;
        let joins_auction = phase == Phase::VolatilityAuction && self.rules.has_market_price();
        if phase != Phase::Continuous && !joins_auction {
            // Earlier rules check the stops after the auction.
            self.tasks_mut().stops = None;
            return;
        }
        let reached = |side| self.next_stop_reached_by_trade(instrument, side);
        if let Some(slot) = reached(Side::Buy).or_else(|| reached(Side::Sell)) {
            if !self.yield_if_over_budget(|| Work::Cascade(instrument), sink) {
                self.trigger_waiting_stop(slot, sink);
            }
            return;
        }
        if self.move_trailing_stops(instrument) {
            // A moved trailing stop may already be triggered by the last price.
            let last = self.instruments[instrument].last;
            self.instruments[instrument].traded = (last, last);
            return;
        }
        self.tasks_mut().stops = None;
        self.instruments[instrument].traded = NOT_TRADED;
    }

    /// Notes that the best prices of a book may have changed. Stops that wait for them are checked
    /// when the command is done, so that a mass cancel triggers nothing half-way.
    #[inline(always)]
    pub(crate) fn note_best_price_change(&mut self, instrument: InstrumentIndex) {
        if self.books.has_quoted_stops(instrument.0) {
            self.tasks_mut().follow_ups.quotes.note(instrument);
        }
    }

    /// Triggers the next order that the best prices have reached, or ends the search in this book.
    pub(crate) fn trigger_next_by_quote(
        &mut self,
        instrument: InstrumentIndex,
        sink: &mut Output<'_>,
    ) {
        match self.next_stop_reached_by_quote(instrument) {
            Some(slot) => self.trigger_waiting_stop(slot, sink),
            None => self.tasks_mut().follow_ups.quotes.remove(instrument),
        }
    }

    pub(crate) fn next_stop_reached_by_quote(&self, instrument: InstrumentIndex) -> Option<Slot> {
        if self.instruments[instrument].phase != Phase::Continuous {
            return None;
        }
        let sides = [Side::Buy, Side::Sell].into_iter();
        sides.filter_map(|side| self.books.first(instrument.0, Kind::QuotedStop, side)).find(
            |slot| {
                let order = self.orders.get(*slot);
                self.is_stop_reached(order, order.stop_ticks)
            },
        )
    }

    /// The next order of a side that the trades have reached.
    fn next_stop_reached_by_trade(&self, instrument: InstrumentIndex, side: Side) -> Option<Slot> {
        let (low, high) = self.instruments[instrument].traded;
        let overshoot = |stop: Ticks| match side {
            Side::Buy => (high >= stop).then(|| high - stop),
            Side::Sell => (stop >= low).then(|| stop - low),
        };
        let fixed = self.books.best(instrument.0, Kind::Stop, side).and_then(overshoot);
        if self.trailing.waiting.nearest(instrument, side).and_then(overshoot) > fixed {
            return self.trailing.waiting.first(instrument, side);
        }
        fixed.and_then(|_| self.books.first(instrument.0, Kind::Stop, side))
    }

    /// Triggers a waiting stop. If it or an order in its way is due to be cancelled, this step
    /// removes that order instead.
    fn trigger_waiting_stop(&mut self, slot: Slot, sink: &mut Output<'_>) {
        if self.cancel_pending_before_order(slot, sink) {
            return;
        }
        self.remove_from_book(slot, sink);
        let order = self.orders.get(slot);
        if self.is_in_trailing_group(order) {
            self.set_stop_px(slot, order.stop_ticks);
        }
        self.trigger_stop(slot, sink);
    }

    /// Whether an order with this StopPx is triggered now.
    pub(crate) fn is_stop_reached(&self, order: &Order, stop_ticks: Ticks) -> bool {
        let Order { instrument, side, .. } = *order;
        if !order.conditions.has(Conditions::BY_QUOTE) {
            return self.instruments[instrument].has_reached(order.trigger_side(), stop_ticks);
        }
        let best = self.books.best_of(instrument.0, opposite(side));
        best.is_some_and(|best| match side {
            Side::Buy => best >= stop_ticks,
            Side::Sell => best <= stop_ticks,
        })
    }

    /// Activates a stop that is in no ladder, and matches it.
    pub(super) fn trigger_stop(&mut self, slot: Slot, sink: &mut Output<'_>) {
        self.cancel_oco_siblings([slot], sink);
        self.renew_limit_of_stop(slot);
        let order = self.orders.get_mut(slot);
        debug_assert!(!order.triggered, "a stop triggers once");
        order.triggered = true;
        order.enters_late = true;
        self.report_restated(slot, RestateCause::Triggered, sink);
        let instrument = self.orders.get(slot).instrument;
        if self.instruments[instrument].phase == Phase::Continuous {
            self.check_price_limits_later(instrument);
            self.place_in_continuous_trading(slot, 0, sink);
        } else {
            self.join_volatility_auction(slot, sink);
        }
    }
}
