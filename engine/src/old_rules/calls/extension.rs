//! What `rules/market/extension.rs` does differently before rules 19.

use crate::log::Rules;
use crate::log::output::Output;
use crate::rules::market::extension::extension_ns;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::auction_bounds::Extension;
use crate::state::market::instrument::is_auction;
use sbe_schemas::types::{Phase, PhaseReason};

impl Engine {
    /// Rules 17 have no other end of an extension, and those before have no extension.
    pub(crate) fn earlier_waits_for_operator(&self) -> bool {
        self.rules.has_auction_ranges()
    }

    /// For an extended auction. Under rules 17 nothing else extends one.
    pub(crate) fn earlier_is_extended_by_range(&self, instrument: InstrumentIndex) -> bool {
        !self.rules.ends_extensions()
            || self.would_trade_outside(instrument, &self.instruments[instrument])
    }

    pub(crate) fn earlier_extend_if_needed(
        &mut self,
        instrument: InstrumentIndex,
        next_phase: Phase,
        sink: &mut Output<'_>,
    ) -> bool {
        if !self.rules.ends_extensions() {
            return self.extend_if_outside_range(instrument, next_phase, sink);
        }
        let is_needed = self.needs_earlier_extension(instrument, next_phase);
        if is_needed {
            self.extend(instrument, next_phase, sink);
        }
        is_needed
    }

    /// Extends the call if its uncross would be outside the range. `false`: the uncross can begin.
    fn extend_if_outside_range(
        &mut self,
        instrument: InstrumentIndex,
        next_phase: Phase,
        sink: &mut Output<'_>,
    ) -> bool {
        let definition = &self.instruments[instrument];
        if !self.rules.has_auction_ranges() || !self.would_trade_outside(instrument, definition) {
            return false;
        }
        let ends = self.now + extension_ns(definition);
        self.begin_extension(instrument, next_phase, ends, sink);
        true
    }

    /// Before rules 18 the market orders keep their limits, and no indicative price becomes due.
    pub(crate) fn earlier_begin_extension(
        &mut self,
        instrument: InstrumentIndex,
        next_phase: Phase,
        ends: u64,
        sink: &mut Output<'_>,
    ) {
        let definition = &mut self.instruments[instrument];
        let was_extended = definition.is_extended();
        definition.extension = Some(Extension { next_phase, released: 0 });
        if !is_auction(definition.phase) {
            let phase = Phase::VolatilityAuction;
            self.begin_call_phase(instrument, phase, PhaseReason::PriceBand, sink);
        } else if !was_extended {
            self.publish_phase(instrument, PhaseReason::PriceBand, sink);
        }
        self.instruments[instrument].volatility_ends = ends;
        self.schedule_instrument_timers(instrument);
    }

    /// An indicative price becomes due only if the range was widened.
    pub(crate) fn earlier_end_extension(&mut self, instrument: InstrumentIndex) {
        self.instruments[instrument].extension = None;
        self.undo_widening(instrument);
    }

    /// Begins rules 18. The operators of a venue under rules 17 rely on releasing its auctions.
    pub(crate) fn adopt_auction_bounds(&mut self, before: Rules) {
        self.auctions_wait_for_operator = before.has_auction_ranges();
        for instrument in (0..self.instruments.len() as u32).map(InstrumentIndex) {
            self.renew_auction_limits(instrument);
            self.books.book_mut(instrument.0).indicated_at = None;
        }
    }
}
