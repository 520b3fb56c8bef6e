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
    pub(super) fn move_trailing_stops(&mut self, instrument: InstrumentIndex) -> bool {
        let Instrument { traded: (low, high), last, .. } = self.instruments[instrument];
        if (low, high) == NOT_TRADED {
            return false;
        }
        if !self.rules.groups_trailing_stops() {
            return self.move_each_trailing_stop(instrument);
        }
        let waiting = &mut self.trailing.waiting;
        waiting.follow(instrument, Side::Buy, low);
        waiting.follow(instrument, Side::Sell, high);
        waiting.nearest(instrument, Side::Buy).is_some_and(|stop| stop <= last)
            || waiting.nearest(instrument, Side::Sell).is_some_and(|stop| stop >= last)
    }

    /// Whether this stop waits in a group instead of a ladder.
    #[inline]
    pub(crate) fn is_in_trailing_group(&self, order: &Order) -> bool {
        order.distance != Distance::NONE && self.rules.groups_trailing_stops()
    }

    pub(crate) fn join_trailing_group(&mut self, slot: Slot) {
        let order = self.orders.get(slot);
        self.trailing.waiting.insert(slot, order);
        self.books.book_mut(order.instrument.0).has_trailing_stops = true;
    }

    /// Removes a trailing stop from its group, if it is in one.
    #[cold]
    pub(crate) fn leave_trailing_group(&mut self, slot: Slot) {
        let order = self.orders.get_mut(slot);
        let waiting = &mut self.trailing.waiting;
        waiting.remove(order);
        let has = |side| waiting.nearest(order.instrument, side).is_some();
        self.books.book_mut(order.instrument.0).has_trailing_stops =
            has(Side::Buy) || has(Side::Sell);
    }

    /// Changes the StopPx of an order, and the limit price of a market order that follows from it.
    pub(crate) fn set_stop_px(&mut self, slot: Slot, stop_ticks: Ticks) {
        let is_exit = self.orders.get(slot).role == ListRole::Exit;
        let other = self.release_oco_reservation(slot);
        let before = *self.orders.get(slot);
        let order = self.orders.get_mut(slot);
        order.stop_ticks = stop_ticks;
        if before.is_market() {
            let definition = &self.instruments[before.instrument];
            let limit = definition.provisional_limit(before.side, stop_ticks, self.rules);
            // A buyer's balance covers only the limit that was checked. An exit's check follows.
            let is_capped =
                before.side == Side::Buy && !is_exit && self.rules.groups_trailing_stops();
            order.ticks = if is_capped { limit.min(before.ticks) } else { limit };
        }
        let after = *order;
        if after.ticks != before.ticks {
            self.risk.change(&self.exposure_of(&before), &self.exposure_of(&after));
        }
        if !is_exit && let Some(other) = other {
            self.reserve_for_oco_pair(slot, other);
        }
    }

    /// Starts a trailing exit at the market price, before it enters the book.
    pub(crate) fn begin_to_trail(&mut self, slot: Slot) {
        let order = *self.orders.get(slot);
        let definition = &self.instruments[order.instrument];
        if order.distance == Distance::NONE || definition.market == 0 {
            return;
        }

        let stop = stop_behind(definition, order.side, definition.market, order.distance);
        self.orders.get_mut(slot).reference = definition.market;
        self.trailing.began_after[slot.0 as usize] = self.trade_id;
        self.set_stop_px(slot, stop.unwrap_or(order.stop_ticks));
        self.trailing.settled[order.instrument.place()] = None;
    }
}

/// StopPx of an order of `side` that trails `reference`. `None`: there is no such price.
pub(crate) fn stop_behind(
    definition: &Instrument,
    side: Side,
    reference: Ticks,
    distance: Distance,
) -> Option<Ticks> {
    let behind = match (distance.value(), side) {
        // A sell stop trails below the market, and a buy stop above. Both round towards it.
        ((bps, true), Side::Sell) => definition.through(Side::Sell, reference, bps as u32),
        ((bps, true), Side::Buy) => definition.through(Side::Buy, reference, bps as u32),
        ((ticks, false), Side::Sell) => reference - ticks,
        ((ticks, false), Side::Buy) => reference + ticks,
    };
    (1..=definition.ticks_max).contains(&behind).then_some(behind)
}
