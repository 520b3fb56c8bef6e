//! Keeps a static band that rejects from freezing its instrument (docs/rulebook.md §5). Since
//! rules 23.
//!
//! The band follows the market price at the end of each day. A bid above it, or an offer below it,
//! would be first in its queue and could not trade, so it leaves the book.

use crate::log::output::Output;
use crate::rules::market::auction_side::reaches;
use crate::state::book::Kind;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::tasks::Sweep;
use sbe_schemas::journal as j;
use sbe_schemas::types::{CancelCause, Phase, Side};

impl Engine {
    /// Moves the band of the next instrument that has such a band. Then the day's orders expire.
    pub(crate) fn move_next_price_limits(&mut self, from: InstrumentIndex, sink: &mut Output<'_>) {
        let mut instruments = (from.0..self.instruments.len() as u32).map(InstrumentIndex);
        let next = instruments.find(|instrument| self.instruments[*instrument].has_price_limits());
        let Some(instrument) = next else {
            self.tasks_mut().sweep = Some(Sweep::DayEnd(0));
            return;
        };
        self.tasks_mut().sweep = Some(Sweep::PriceLimits(InstrumentIndex(instrument.0 + 1)));
        let definition = &mut self.instruments[instrument];
        definition.reference = definition.market_price();
        definition.band_moved_after = self.trade_id;
        self.books.book_mut(instrument.0).indicated_at = None;
        self.move_bands(instrument, sink);
    }

    /// For an order that enters the book long after its price was checked.
    pub(crate) fn check_price_limits_later(&mut self, instrument: InstrumentIndex) {
        if self.rules.moves_price_limits() && self.instruments[instrument].has_price_limits() {
            self.tasks_mut().price_limits = Some(instrument);
        }
    }

    /// Removes the next order beyond the band, or ends the search.
    pub(crate) fn remove_next_beyond_band(
        &mut self,
        instrument: InstrumentIndex,
        sink: &mut Output<'_>,
    ) {
        let Some(slot) = self.first_order_beyond_band(instrument) else {
            self.tasks_mut().price_limits = None;
            return;
        };
        if !self.cancel_if_pending(slot, sink) {
            self.rest_stop_or_cancel(slot, CancelCause::PriceBand, sink);
        }
    }

    /// How many orders a new reference price would cancel, or reprice if they are the rests of stops.
    pub fn orders_beyond_band_at(&self, set: &j::ReferencePriceSet) -> usize {
        let Ok(ticks) = self.check_reference_price(set) else { return 0 };
        let instrument = InstrumentIndex(set.instrument.get() - 1);
        let Some((low, high)) = self.instruments[instrument].price_limits_around(ticks) else {
            return 0;
        };
        let beyond = |side, end| {
            let is_beyond = |slot: &Slot| !reaches(side, end, self.orders.get(*slot).ticks);
            let count =
                |kind| self.books.walk(instrument.0, kind, side).take_while(is_beyond).count();
            [Kind::Shown, Kind::Hidden, Kind::Whole].map(count).iter().sum::<usize>()
        };
        beyond(Side::Buy, high) + beyond(Side::Sell, low)
    }

    /// A bid above a static band that rejects, or else an offer below it. In a call it can trade.
    pub fn first_order_beyond_band(&self, instrument: InstrumentIndex) -> Option<Slot> {
        let definition = &self.instruments[instrument];
        if !definition.has_price_limits()
            || definition.phase != Phase::Continuous
            || !self.rules.moves_price_limits()
        {
            return None;
        }
        let first_of = |side| {
            let kinds = [Kind::Shown, Kind::Hidden, Kind::Whole].into_iter();
            let mut firsts = kinds.filter_map(|kind| self.books.first(instrument.0, kind, side));
            firsts
                .find(|slot| !reaches(side, definition.extreme(side), self.orders.get(*slot).ticks))
        };
        Side::ALL.into_iter().find_map(first_of)
    }
}
