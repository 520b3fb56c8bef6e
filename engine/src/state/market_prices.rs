//! The market prices and what follows from them, in a snapshot and in the state hash. Since rules 17.

use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::lookups::EndsWith;
use crate::state::market::auction_bounds::{Extension, MarketOrders, Span, Widening};
use crate::state::orders::table::ProtectedLimit;
use sbe_schemas::types::PhaseCode;

impl Engine {
    pub(crate) fn save_market_prices(&self, w: &mut Writer<'_>) {
        for instrument in &self.instruments {
            w.ticks(instrument.market);
            w.u64(instrument.reference_set_after);
            w.flag(instrument.extension.is_some());
            if let Some(Extension { next_phase, released }) = instrument.extension {
                w.u8(next_phase.code());
                w.ticks(released);
            }
        }
        for slot in (0..self.books.used_slots()).map(Slot) {
            if self.books.lives(slot) && self.orders.get(slot).counted_ticks != 0 {
                w.u32(slot.0);
                w.ticks(self.orders.get(slot).counted_ticks);
            }
        }
        w.u32(Slot::NONE.0);
    }

    pub(crate) fn load_market_prices(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for instrument in &mut self.instruments {
            instrument.market = r.ticks()?;
            instrument.reference_set_after = r.u64()?;
            if r.flag()? {
                let next_phase = PhaseCode(r.u8()?).known();
                let released = r.ticks()?;
                r.check(released <= instrument.ticks_max, "a price out of range")?;
                instrument.extension =
                    Some(Extension { next_phase: r.known(next_phase)?, released });
            }
            r.check(instrument.market <= instrument.ticks_max, "a price out of range")?;
            instrument.bands_told = instrument.band_prices();
        }
        while let Some(slot) = Slot(r.u32()?).some() {
            r.check(self.books.lives(slot), "a price without an order")?;
            let order = self.orders.get_mut(slot);
            order.counted_ticks = r.ticks()?;
            r.check(
                order.counted_ticks <= self.instruments[order.instrument].ticks_max,
                "a price out of range",
            )?;
        }
        Ok(())
    }

    /// What rules 19 add for auctions.
    pub(crate) fn save_collars(&self, w: &mut Writer<'_>) {
        for instrument in &self.instruments {
            let MarketOrders { entered, moved_centre, collar_due, .. } = instrument.market_orders;
            w.u64(entered);
            w.ticks(moved_centre.unwrap_or(0));
            w.u64(collar_due);
        }
    }

    pub(crate) fn load_collars(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for instrument in (0..self.instruments.len() as u32).map(InstrumentIndex) {
            let definition = &mut self.instruments[instrument];
            let entered = r.u64()?;
            let centre = r.ticks()?;
            r.check(centre <= definition.ticks_max, "a price out of range")?;
            let moved_centre = (centre != 0).then_some(centre);
            let collar_due = r.u64()?;
            definition.market_orders =
                MarketOrders { entered, moved_centre, quoted_collar: None, collar_due };
            self.schedule_instrument_timers(instrument);
        }
        Ok(())
    }

    /// What rules 23 add: the collars that follow quotes, and what the last end of a day has done.
    pub(crate) fn save_market_progress(&self, w: &mut Writer<'_>) {
        w.u64(self.recovery.day_began);
        for instrument in &self.instruments {
            w.u64(instrument.band_moved_after);
            w.flag(instrument.market_orders.quoted_collar.is_some());
            if let Some(Span { low, high }) = instrument.market_orders.quoted_collar {
                w.ticks(low);
                w.ticks(high);
            }
        }
    }

    pub(crate) fn load_market_progress(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        self.recovery.day_began = r.u64()?;
        for instrument in &mut self.instruments {
            instrument.band_moved_after = r.u64()?;
            if r.flag()? {
                let collar = Span { low: r.ticks()?, high: r.ticks()? };
                let is_valid = |ticks| instrument.all_prices().contains(ticks);
                r.check(is_valid(collar.low) && is_valid(collar.high), "a price out of range")?;
                instrument.market_orders.quoted_collar = Some(collar);
            }
        }
        Ok(())
    }

    /// What rules 18 add for auctions.
    pub(crate) fn save_auction_bounds(&self, w: &mut Writer<'_>) {
        w.flag(self.auctions_wait_for_operator);
        for instrument in &self.instruments {
            let Widening { extensions, range_steps, edge_steps } = instrument.widening;
            w.bytes(&[extensions, range_steps, edge_steps]);
        }
        for instrument in (0..self.instruments.len() as u32).map(InstrumentIndex) {
            let group = (instrument, EndsWith::AnyAuctionAsMarketOrder);
            for slot in self.lookups.auction_orders.members(group) {
                if let Some(ticks) = self.orders.get(Slot(slot)).protected_limit.get() {
                    w.u32(slot);
                    w.ticks(ticks);
                }
            }
        }
        w.u32(Slot::NONE.0);
    }

    pub(crate) fn load_auction_bounds(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        self.auctions_wait_for_operator = r.flag()?;
        for instrument in &mut self.instruments {
            instrument.widening =
                Widening { extensions: r.u8()?, range_steps: r.u8()?, edge_steps: r.u8()? };
        }
        while let Some(slot) = Slot(r.u32()?).some() {
            r.check(self.books.lives(slot), "a price without an order")?;
            let order = self.orders.get_mut(slot);
            let ticks = r.ticks()?;
            r.check(ticks <= self.instruments[order.instrument].ticks_max, "a price out of range")?;
            order.protected_limit = ProtectedLimit::of(ticks);
        }
        Ok(())
    }
}
