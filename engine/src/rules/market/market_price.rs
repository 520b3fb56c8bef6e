//! Corrections of the market price: the operator sets it, or busts the trade that has set it.
//!
//! Each kept trade has the prices that it replaced. So a bust can restore them even if the trade
//! before is no longer kept. A correction triggers no stop. The rules are docs/rulebook.md §5 and §10.

use crate::log::output::Output;
use crate::rules::admin::audit::Unit;
use crate::state::admin::requests::Observed;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::trades::{Kept, Prices};
use crate::state::tasks::Sweep;
use crate::state::units::Ticks;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;

impl Engine {
    /// Operator command: sets the reference price, and with it the market price.
    pub(crate) fn on_reference_price(
        &mut self,
        command: &j::ReferencePriceSet,
        sink: &mut Output<'_>,
    ) {
        let instrument = InstrumentIndex(command.instrument.get().wrapping_sub(1));
        let ticks = match self.check_reference_price(command) {
            Ok(ticks) => ticks,
            Err(result) => return self.send_admin_result(result, 0, sink),
        };
        let definition = &mut self.instruments[instrument];
        let before =
            if definition.reference == 0 { 0 } else { definition.price(definition.reference) };
        definition.reference = ticks;
        if self.rules.has_market_price() {
            definition.market = ticks;
            definition.reference_set_after = self.trade_id;
        }
        self.audit_value(Observed::ReferencePrice, before, command.price.get());
        self.name_audit_subject(None, Unit::Instrument(instrument));
        self.move_bands(instrument, sink);
        self.renew_auction_limits(instrument);
        self.send_admin_result(AdminResult::Done, 0, sink);
    }

    /// Checks a new reference price, and returns it in ticks.
    ///
    /// # Errors
    /// The result with which the engine would reject it now.
    pub fn check_reference_price(&self, set: &j::ReferencePriceSet) -> Result<Ticks, AdminResult> {
        let instrument = InstrumentIndex(set.instrument.get().wrapping_sub(1));
        if self.is_in_other_partition(instrument) {
            return Err(AdminResult::NotActive);
        }
        let definition =
            self.instruments.get(instrument.place()).ok_or(AdminResult::UnknownInstrument)?;
        let ticks = definition.ticks(set.price.get());
        ticks.filter(|ticks| *ticks <= definition.ticks_max).ok_or(AdminResult::OutOfRange)
    }

    /// Gives an instrument the prices that it would have without a trade at `ticks`.
    pub(super) fn revert_prices(&mut self, busted: &Kept, ticks: Ticks, sink: &mut Output<'_>) {
        let instrument = busted.instrument();
        let definition = &mut self.instruments[instrument];
        let newest = self.trade_id;
        let is_overruled = busted.trade_id <= definition.reference_set_after;

        // A later trade inherits the earlier prices, in case it is busted too.
        let next = self
            .trades
            .first_after(busted.trade_id, newest, |trade| trade.instrument() == instrument);
        let is_before_day_end = busted.trade_id <= definition.band_moved_after;
        let has_moved_band = is_before_day_end
            && next.as_ref().is_none_or(|next| next.trade_id > definition.band_moved_after);
        let reference_after =
            next.as_ref().map_or(definition.reference, |next| next.before.reference);
        match next {
            Some(next) => {
                next.before.last = busted.before.last;
                if !is_overruled {
                    next.before.market = busted.before.market;
                }
            }
            None => {
                definition.last = busted.before.last;
                if !is_overruled {
                    definition.market = busted.before.market;
                }
            }
        }

        // The trades of auctions change the reference price. So does one that anchors a band, and
        // the last one before the end of a day has moved the band.
        let anchors_bands = self.rules.anchors_static_bands();
        let has_anchored = anchors_bands && busted.before.reference == 0 && reference_after != 0;
        let earlier_reference = if is_before_day_end {
            has_moved_band.then_some(busted.before.market)
        } else {
            (busted.is_of_auction() || has_anchored).then_some(busted.before.reference)
        };
        if let Some(reference) = earlier_reference.filter(|_| !is_overruled) {
            let is_own_auction =
                |trade: &Kept| trade.instrument() == instrument && trade.is_of_auction();
            match self.trades.first_after(busted.trade_id, newest, is_own_auction) {
                Some(next) => next.before.reference = reference,
                None => definition.reference = reference,
            }
            if anchors_bands && definition.reference == 0 {
                self.forget_references_of_trades(instrument);
            }
        }
        self.restart_trailing_stops(instrument, ticks);
        self.move_bands(instrument, sink);
        self.renew_auction_limits(instrument);
    }

    /// Begins rules 22 for the next instrument whose static band has no reference price.
    pub(crate) fn anchor_next_band(&mut self, from: InstrumentIndex, sink: &mut Output<'_>) {
        let next = (from.0..self.instruments.len() as u32)
            .map(InstrumentIndex)
            .find(|instrument| self.instruments[*instrument].lacks_reference());
        self.tasks_mut().sweep = next.map(|next| Sweep::Anchors(InstrumentIndex(next.0 + 1)));
        if let Some(instrument) = next {
            self.move_bands(instrument, sink);
        }
    }

    /// Notes that no standing trade had a reference price, so that the newest counts as the anchor
    /// of the next static band.
    fn forget_references_of_trades(&mut self, instrument: InstrumentIndex) {
        for trade in self.trades.oldest_first(self.trade_id) {
            if trade.trade_id != 0 && trade.instrument() == instrument {
                trade.before.reference = 0;
            }
        }
    }

    /// Derives the market prices when rules 17 begin. Of the prices before a trade, earlier snapshots have
    /// only the other kept trades, so no host may use more.
    pub(crate) fn adopt_market_prices(&mut self) {
        let mut last_trades = vec![0; self.instruments.len()];
        for trade in self.trades.oldest_first(self.trade_id) {
            let definition = &self.instruments[trade.instrument()];
            let last = &mut last_trades[trade.instrument().place()];
            let market = if *last == 0 { definition.reference } else { *last };
            trade.before = Prices { last: *last, market, reference: definition.reference };
            if trade.trade_id != 0
                && let Some(ticks) = definition.ticks(trade.reports[0].last_px.get())
                && ticks <= definition.ticks_max
            {
                *last = ticks;
            }
        }
        for definition in &mut self.instruments {
            definition.market = definition.market_price();
        }
    }
}
