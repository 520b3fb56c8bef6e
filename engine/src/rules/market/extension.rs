//! Extends a call when `call.rs` asks for that, and ends it again (docs/rulebook.md §4.4).
//!
//! Called by `phases.rs` before each uncross. Next: `state/market/auction_bounds.rs`, for the prices
//! that an extension moves.

use crate::log::output::Output;
use crate::state::book::opposite;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::auction_bounds::{Extension, SHORT_EXTENSIONS_MAX, Span, Widening};
use crate::state::market::instrument::{Indicative, Instrument, is_auction};
use crate::state::units::Ticks;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, Phase, PhaseReason, Side};
use sbe_schemas::units::NS_PER_S;

/// Length of an extension, for an instrument without `volatility_auction_ms`.
const DEFAULT_EXTENSION_NS: u64 = 30 * NS_PER_S;

/// Whether an auction outside its range lasts until the operator releases it.
pub fn waits_for_operator(engine: &Engine) -> bool {
    if !engine.rules.ends_extensions() {
        return engine.earlier_waits_for_operator();
    }
    engine.auctions_wait_for_operator
}

/// Whether the instrument (number minus 1) has an extended auction whose price is outside its range.
/// No other extension waits for the operator.
pub fn is_extended_by_range(engine: &Engine, instrument: usize) -> bool {
    let definition = &engine.instruments[instrument];
    let instrument = InstrumentIndex(instrument as u32);
    if !definition.is_extended() {
        return false;
    }
    if !engine.rules.has_auction_collars() {
        return engine.earlier_is_extended_by_range(instrument);
    }
    definition.auction_range().is_some() && engine.expected_outcome(instrument).extends
}

/// The price in ticks at which an extended auction would trade after its release. `None`: the
/// instrument (number minus 1) has no such auction, or nothing would trade.
pub fn extended_price(engine: &Engine, instrument: usize) -> Option<Ticks> {
    let definition = engine.instruments.get(instrument)?;
    if !definition.is_extended() {
        return None;
    }
    let instrument = InstrumentIndex(instrument as u32);
    if !engine.rules.has_auction_collars() {
        return engine.earlier_extended_price(instrument);
    }
    let Indicative { ticks, lots, .. } = engine.expected_outcome(instrument).result;
    (lots > 0).then_some(ticks)
}

pub(crate) const fn extension_ns(definition: &Instrument) -> u64 {
    match definition.volatility_ns {
        0 => DEFAULT_EXTENSION_NS,
        length_ns => length_ns,
    }
}

/// Checks the release of an auction.
///
/// # Errors
/// The result with which the engine would reject it now.
pub fn check_release(engine: &Engine, command: &j::AuctionRelease) -> Result<(), AdminResult> {
    engine.released_extension(command).map(drop)
}

impl Engine {
    /// Extends the call, or lets its extension run on. `false`: the uncross can begin.
    pub(super) fn extend_if_needed(
        &mut self,
        instrument: InstrumentIndex,
        next_phase: Phase,
        sink: &mut Output<'_>,
    ) -> bool {
        if !self.rules.has_auction_collars() {
            return self.earlier_extend_if_needed(instrument, next_phase, sink);
        }
        let is_needed = self.price_call(instrument, next_phase).extends;
        if is_needed {
            self.extend(instrument, next_phase, sink);
        }
        is_needed
    }

    pub(crate) fn extend(
        &mut self,
        instrument: InstrumentIndex,
        next_phase: Phase,
        sink: &mut Output<'_>,
    ) {
        // 1. A request during an extension neither shortens nor counts it.
        let definition = &self.instruments[instrument];
        if definition.is_extension_running() {
            return self.begin_extension(instrument, next_phase, definition.volatility_ends, sink);
        }

        // 2. A close must come before the end of the day expires its orders.
        let is_short = definition.widening.extensions < SHORT_EXTENSIONS_MAX;
        let mut ends = self.now + extension_ns(definition);
        if next_phase == Phase::Closed && is_short {
            ends = ends.min(self.day_ends - 1);
        }

        // 3. Widen, and let the market orders follow. The feed shows each step.
        let keeps_range = self.keeps_range(definition);
        if definition.is_extended() && !keeps_range {
            self.publish_phase(instrument, PhaseReason::PriceBand, sink);
        }
        let widening = &mut self.instruments[instrument].widening;
        widening.extensions = widening.extensions.saturating_add(1);
        if !keeps_range {
            widening.range_steps = widening.range_steps.saturating_add(1);
            widening.edge_steps = widening.edge_steps.saturating_add(is_short.into());
        }
        self.begin_extension(instrument, next_phase, ends, sink);
        self.renew_auction_limits(instrument);
    }

    /// Lets a call continue until `ends`. Any phase but an auction becomes a volatility auction.
    pub(crate) fn begin_extension(
        &mut self,
        instrument: InstrumentIndex,
        next_phase: Phase,
        ends: u64,
        sink: &mut Output<'_>,
    ) {
        if !self.rules.ends_extensions() {
            return self.earlier_begin_extension(instrument, next_phase, ends, sink);
        }
        debug_assert!(ends != u64::MAX, "an extension without an end would never uncross");
        let definition = &mut self.instruments[instrument];
        let was_extended = definition.is_extended();
        let is_in_auction = is_auction(definition.phase);
        definition.extension = Some(Extension { next_phase, released: 0 });
        if !is_in_auction {
            // The first indicative price counts the market orders at their new limits.
            self.renew_auction_limits(instrument);
            let phase = Phase::VolatilityAuction;
            self.begin_call_phase(instrument, phase, PhaseReason::PriceBand, sink);
        } else if !was_extended {
            self.publish_phase(instrument, PhaseReason::PriceBand, sink);
        }
        self.instruments[instrument].volatility_ends = ends;
        self.schedule_instrument_timers(instrument);
        self.books.book_mut(instrument.0).indicated_at = None;
        debug_assert!(self.instruments[instrument].is_extension_running());
    }

    /// Whether no extension moves the instrument's range.
    pub(crate) fn keeps_range(&self, definition: &Instrument) -> bool {
        self.auctions_wait_for_operator && definition.auction_range().is_some()
    }

    /// Lets the auction that an order of `side` begins start one step wider, if the price that the
    /// order has met is outside the static band. Otherwise its first call could not trade there.
    pub(crate) fn widen_for_static_band(&mut self, instrument: InstrumentIndex, side: Side) {
        if !self.rules.ends_extensions() {
            return;
        }
        let price = self.books.best_of(instrument.0, opposite(side));
        let definition = &mut self.instruments[instrument];
        if !self.auctions_wait_for_operator
            && let (Some(price), Some((low, high))) = (price, definition.static_band())
            && !(low..=high).contains(&price)
        {
            definition.widening = Widening::ONE_STEP;
        }
    }

    /// Makes an extended auction a regular one again, because its own phase was requested.
    pub(super) fn withdraw_extension(&mut self, instrument: InstrumentIndex) {
        if !self.instruments[instrument].is_extended() {
            return;
        }
        self.end_extension(instrument);
        let definition = &mut self.instruments[instrument];
        debug_assert!(is_auction(definition.phase), "only an auction is extended");
        if definition.phase != Phase::VolatilityAuction {
            definition.volatility_ends = u64::MAX;
            self.schedule_instrument_timers(instrument);
        }
    }

    pub(super) fn end_extension(&mut self, instrument: InstrumentIndex) {
        if !self.rules.has_auction_collars() {
            return self.earlier_end_extension(instrument);
        }
        if self.instruments[instrument].extension.take().is_some() {
            self.books.book_mut(instrument.0).indicated_at = None;
        }
        self.undo_widening(instrument);
    }

    /// Returns the range to its first distance.
    pub(crate) fn undo_widening(&mut self, instrument: InstrumentIndex) {
        let widening = &mut self.instruments[instrument].widening;
        if std::mem::replace(widening, Widening::NONE) != Widening::NONE {
            self.renew_auction_limits(instrument);
            self.books.book_mut(instrument.0).indicated_at = None;
        }
    }

    /// Admin step: sets `venue.auctions_wait_for_operator`. It applies from the next extension.
    pub(crate) fn on_auction_rules(&mut self, define: &j::AuctionRulesDefine) -> AdminResult {
        self.auctions_wait_for_operator = define.waits_for_operator == Boolean::True.into();
        for (index, definition) in (0..).zip(&mut self.instruments) {
            // A close that has only waited so far still gets its two steps.
            if !self.auctions_wait_for_operator && definition.widening.range_steps == 0 {
                definition.widening.extensions = 0;
            }
            self.books.book_mut(index).indicated_at = None;
        }
        AdminResult::Done
    }

    /// Requests the uncross of a volatility auction, a reopening call or an extended auction.
    pub(crate) fn request_auction_end(
        &mut self,
        instrument: InstrumentIndex,
        sink: &mut Output<'_>,
    ) {
        let after_reopening = self.end_reopening_call(instrument);
        let definition = &mut self.instruments[instrument];
        let after_extension = definition.extension.map(|extension| extension.next_phase);
        let next_phase = after_reopening.or(after_extension).unwrap_or(Phase::Continuous);
        definition.volatility_ends = u64::MAX;
        self.schedule_instrument_timers(instrument);
        self.request_phase(Some(instrument), Some(next_phase), PhaseReason::AuctionEnd, sink);
    }

    /// Operator command: widens the range of an extended auction, and ends it.
    pub(crate) fn on_auction_release(
        &mut self,
        command: &j::AuctionRelease,
        sink: &mut Output<'_>,
    ) {
        if let Ok(instrument) = self.known_instrument(command.instrument.get()) {
            self.renew_limits_for_price(instrument);
        }
        let (instrument, extension) = match self.released_extension(command) {
            Ok(released) => released,
            Err(result) => return self.send_admin_result(result, 0, sink),
        };
        self.instruments[instrument].extension = Some(extension);
        self.audit_phase(instrument, extension.next_phase);
        self.send_admin_result(AdminResult::Done, 0, sink);
        self.request_auction_end(instrument, sink);
    }

    /// The extension after a release. The price may have moved since the operator has seen it, so it
    /// must be within the widened range.
    fn released_extension(
        &self,
        command: &j::AuctionRelease,
    ) -> Result<(InstrumentIndex, Extension), AdminResult> {
        let instrument = InstrumentIndex(command.instrument.get().wrapping_sub(1));
        let mut widened =
            *self.instruments.get(instrument.place()).ok_or(AdminResult::UnknownInstrument)?;
        let mut extension = widened.extension.ok_or(AdminResult::NotActive)?;
        let ticks = widened.ticks(command.price.get()).filter(|ticks| *ticks <= widened.ticks_max);
        extension.released = ticks.ok_or(AdminResult::OutOfRange)?;
        widened.extension = Some(extension);
        if self.is_beyond_release(instrument, &widened, extension) {
            return Err(AdminResult::OutOfRange);
        }
        Ok((instrument, extension))
    }

    /// Without a range, the release widens the prices that would have needed no extension.
    fn is_beyond_release(
        &self,
        instrument: InstrumentIndex,
        widened: &Instrument,
        extension: Extension,
    ) -> bool {
        if !self.rules.has_auction_collars() {
            return self.would_trade_outside(instrument, widened);
        }
        debug_assert!(widened.extension.is_some_and(|own| own.released == extension.released));
        let result = self.price_call_as(widened, instrument, extension.next_phase).result;
        let range = widened.auction_range().map(Span::from);
        let Some(usual) = range.or(widened.collar_around(widened.market)) else { return false };
        result.lots > 0 && !usual.union(Span::at(extension.released)).contains(result.ticks)
    }
}
