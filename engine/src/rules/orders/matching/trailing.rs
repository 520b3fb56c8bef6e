//! Moves trailing stops behind the market (docs/rulebook.md §3).
//!
//! Called by `stops.rs` when no stop is left to trigger. Next: `state/orders/trailing_groups.rs`.

use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::{Instrument, NOT_TRADED};
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::Order;
use crate::state::orders::trailing::Distance;
use crate::state::units::Ticks;
use sbe_schemas::types::Side;

impl Engine {
    /// The current StopPx of an open order in ticks; 0: it has none.
    pub fn stop_ticks(&self, order: &Order) -> Ticks {
        let trails = order.distance != Distance::NONE;
        let current = if trails { self.trailing.waiting.get(order) } else { None };
        current.map_or(order.stop_ticks, |stop| stop.stop_ticks)
    }

    /// The trailing stops that wait in an instrument (number minus 1), each side oldest first.
    /// Before rules 8 they are among the other stops of its book instead.
    pub fn trailing_stops(&self, at: u32) -> impl Iterator<Item = Slot> {
        self.trailing.waiting.all(InstrumentIndex(at)).map(|stop| stop.slot)
    }

    /// Lets trailing stops follow the last trades. `true`: the last trade may trigger one now.
    pub(super) fn move_trailing(&mut self, at: InstrumentIndex) -> bool {
        let Instrument { traded: (low, high), last, .. } = self.instruments[at];
        if (low, high) == NOT_TRADED {
            return false;
        }
        if !self.rules.groups_trailing_stops() {
            return self.move_each_trailing_stop(at);
        }
        let waiting = &mut self.trailing.waiting;
        waiting.follow(at, Side::Buy, low);
        waiting.follow(at, Side::Sell, high);
        waiting.nearest(at, Side::Buy).is_some_and(|stop| stop <= last)
            || waiting.nearest(at, Side::Sell).is_some_and(|stop| stop >= last)
    }

    /// Whether this stop waits in a group instead of a ladder.
    #[inline]
    pub(crate) fn is_grouped(&self, order: &Order) -> bool {
        order.distance != Distance::NONE && self.rules.groups_trailing_stops()
    }

    pub(crate) fn join_trailing_group(&mut self, slot: Slot) {
        let order = self.orders.get(slot);
        self.trailing.waiting.insert(slot, order);
        self.books.book_mut(order.instrument.0).has_trailing_stops = true;
    }

    /// Does nothing if the order is in no group.
    #[cold]
    pub(crate) fn leave_trailing_group(&mut self, slot: Slot) {
        let (order, waiting) = (self.orders.get_mut(slot), &mut self.trailing.waiting);
        waiting.remove(order);
        let has = |side| waiting.nearest(order.instrument, side).is_some();
        self.books.book_mut(order.instrument.0).has_trailing_stops =
            has(Side::Buy) || has(Side::Sell);
    }

    /// Changes the StopPx of an order, and the limit price of a market order that follows from it.
    pub(super) fn set_stop(&mut self, slot: Slot, stop_ticks: Ticks) {
        let is_exit = self.orders.get(slot).role == ListRole::Exit;
        let other = self.begin_to_replace_in_list(slot);
        let before = *self.orders.get(slot);
        let order = self.orders.get_mut(slot);
        order.stop_ticks = stop_ticks;
        if before.is_market() {
            let limit =
                self.instruments[before.instrument].protected(before.side, Some(stop_ticks));
            // A buyer's balance covers only the limit that was checked. An exit's check follows.
            let is_capped =
                before.side == Side::Buy && !is_exit && self.rules.groups_trailing_stops();
            order.ticks = if is_capped { limit.min(before.ticks) } else { limit };
        }
        let after = *order;
        if after.ticks != before.ticks {
            self.risk.change(&self.exposure_of(&before), &self.exposure_of(&after));
        }
        if let Some(other) = other.filter(|_| !is_exit) {
            self.cover(slot, other);
        }
    }

    /// An exit that trails begins at the last trade. It rests nowhere yet.
    pub(crate) fn begin_to_trail(&mut self, slot: Slot) {
        let order = *self.orders.get(slot);
        let i = &self.instruments[order.instrument];
        if order.distance == Distance::NONE || i.last == 0 {
            return;
        }
        let (last, stop) = (i.last, stop_behind(i, order.side, i.last, order.distance));
        self.orders.get_mut(slot).reference = last;
        self.set_stop(slot, stop.unwrap_or(order.stop_ticks));
        self.trailing.settled[order.instrument.place()] = None;
    }
}

/// StopPx of an order of `side` that trails `reference`. `None`: there is no such price.
pub(crate) fn stop_behind(
    i: &Instrument,
    side: Side,
    reference: Ticks,
    distance: Distance,
) -> Option<Ticks> {
    let behind = match (distance.value(), side) {
        // A seller's is below the market, rounded towards it, and a buyer's above.
        ((bps, true), Side::Sell) => i.through(Side::Sell, reference, bps as u32),
        ((bps, true), Side::Buy) => i.through(Side::Buy, reference, bps as u32),
        ((ticks, false), Side::Sell) => reference - ticks,
        ((ticks, false), Side::Buy) => reference + ticks,
    };
    (1..=i.ticks_max).contains(&behind).then_some(behind)
}
