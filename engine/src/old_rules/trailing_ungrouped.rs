//! Trailing stops under rules 5 to 7, for the replay of such logs.
//!
//! There each order rests among the other stops, and every move changes its place and its exposure.

use crate::rules::orders::matching::trailing::stop_behind;
use crate::state::book::Kind;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::orders::lists::ListRole;
use crate::state::units::Ticks;
use sbe_schemas::types::Side;

impl Engine {
    /// Moves the orders that the last trades have left behind. `false`: there are none.
    pub(crate) fn move_each_trailing_stop(&mut self, instrument: InstrumentIndex) -> bool {
        let (low, high) = self.instruments[instrument].traded;
        if self.trailing.settled[instrument.place()]
            .is_some_and(|(from, to)| from <= low && high <= to)
        {
            return false;
        }
        let mut has_moved = false;
        let mut settled = (0, Ticks::MAX);
        let mut previous = None;
        while let Some(slot) = self.trailing.after(previous) {
            previous = Some(slot);
            let order = *self.orders.get(slot);
            // An exit begins to trail only when it enters.
            if order.instrument != instrument || order.triggered || order.role == ListRole::Exit {
                continue;
            }
            let reference = match order.side {
                Side::Sell => order.reference.max(high),
                Side::Buy => order.reference.min(low),
            };
            has_moved |= reference != order.reference && self.move_trailing_stop(slot, reference);
            match order.side {
                Side::Sell => settled.1 = settled.1.min(self.orders.get(slot).reference),
                Side::Buy => settled.0 = settled.0.max(self.orders.get(slot).reference),
            }
        }
        self.trailing.settled[instrument.place()] = Some(settled);
        has_moved
    }

    /// Gives a resting trailing stop another reference, and with it another StopPx. `false`: there
    /// is no memory for that price, and it stays where it is.
    fn move_trailing_stop(&mut self, slot: Slot, reference: Ticks) -> bool {
        let order = *self.orders.get(slot);
        let instrument = order.instrument;
        let side = order.trigger_side();
        let stop_ticks =
            stop_behind(&self.instruments[instrument], order.side, reference, order.distance);
        let stop_ticks = stop_ticks.unwrap_or(order.stop_ticks);
        if !self.books.has_price_room(instrument.0, Kind::Stop, side, stop_ticks) {
            return false;
        }
        self.orders.get_mut(slot).reference = reference;
        if stop_ticks == order.stop_ticks {
            return true;
        }
        self.books.unrest(slot);
        self.set_stop_px(slot, stop_ticks);
        let open = order.open_lots();
        let rests = self.books.rest(slot, instrument.0, Kind::Stop, side, stop_ticks, open, None);
        assert!(rests, "room has been checked");
        true
    }

    /// Moves the waiting orders from their ladders into groups, when newer rules begin.
    pub(crate) fn group_trailing_stops(&mut self) {
        let mut previous = None;
        while let Some(slot) = self.trailing.after(previous) {
            previous = Some(slot);
            if self.books.resting_as(slot) == Some(Kind::Stop) {
                self.books.unrest(slot);
                self.join_trailing_group(slot);
            }
        }
    }
}
