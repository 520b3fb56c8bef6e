//! The rest of a triggered stop stays in the book, as a limit order (docs/rulebook.md §3). Since
//! rules 23.
//!
//! It never trades here. Called when its protection, a band, the limit of fills or the end of an
//! auction would cancel another order. Next: `resting.rs`.

use crate::log::output::Output;
use crate::rules::market::auction_side::{reaches, worse_limit};
use crate::rules::orders::validation::is_ioc_or_fok;
use crate::state::book::opposite;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::market::auction_bounds::Span;
use crate::state::orders::table::{Order, ProtectedLimit};
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::{BandAction, CancelCause, OrdStatus, OrdType, RestateCause, Side};

impl Engine {
    /// Cancels an order that can trade no further, unless it is a stop that stays in the book.
    #[cold]
    pub(crate) fn rest_stop_or_cancel(
        &mut self,
        slot: Slot,
        cause: CancelCause,
        sink: &mut Output<'_>,
    ) {
        let order = self.orders.get(slot);
        let stays = order.triggered
            && !is_ioc_or_fok(order.time_in_force)
            && self.rules.rests_triggered_stops();
        let price = if stays { self.resting_price(order) } else { None };
        let Some(ticks) = price else {
            return self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        };
        if self.cancel_if_pending(slot, sink) {
            return;
        }
        if !self.is_covered_at(self.orders.get(slot), ticks) {
            return self.end_order(slot, OrdStatus::Canceled, CancelCause::NotCovered, None, sink);
        }
        self.remove_from_book(slot, sink);
        self.index_auction_order(slot, false);
        self.set_limit_price(slot, ticks);
        let order = self.orders.get_mut(slot);
        order.ord_type = match order.ord_type {
            OrdType::MarketIfTouched | OrdType::LimitIfTouched => OrdType::LimitIfTouched,
            _ => OrdType::StopLimit,
        };
        order.protected_limit = ProtectedLimit::NONE;
        order.priority = 0;
        order.enters_late = true;
        self.report_restated(slot, RestateCause::StopRests, sink);
        self.enter_book(slot, sink);
    }

    /// Its StopPx ± the protection. An if-touched order measures from the market price if that has
    /// passed its StopPx, because it would otherwise rest far inside the market.
    pub(crate) fn resting_limit_of_stop(&self, order: &Order) -> Ticks {
        let definition = &self.instruments[order.instrument];
        let is_if_touched = order.trigger_side() != order.side;
        let from = if is_if_touched && definition.market != 0 {
            worse_limit(order.side, order.stop_ticks, definition.market)
        } else {
            order.stop_ticks
        };
        definition.resting_limit(order.side, from)
    }

    /// `None`: every valid price would cross the book.
    fn resting_price(&self, order: &Order) -> Option<Ticks> {
        let Order { instrument, side, .. } = *order;
        let definition = &self.instruments[instrument];
        let mut ticks =
            if order.is_market() { self.resting_limit_of_stop(order) } else { order.ticks };

        // Beyond a band that rejects, it would keep the orders within from trading.
        if definition.bands.action == BandAction::Reject {
            ticks = worse_limit(side, ticks, Span::from(definition.band()).end_for(side));
        }
        if let Some(best) = self.books.best_of(instrument.0, opposite(side))
            && reaches(side, ticks, best)
        {
            ticks = if side == Side::Buy { best - 1 } else { best + 1 };
        }
        let TickPrice(valid) = match side {
            Side::Buy => definition.step_down(TickPrice(ticks)),
            Side::Sell => definition.step_up(TickPrice(ticks)),
        };
        definition.all_prices().contains(valid).then_some(valid)
    }

    /// A buyer was checked only for the offers that it has reached.
    fn is_covered_at(&self, order: &Order, ticks: Ticks) -> bool {
        let resting = self.exposure_of(&Order { ticks, ..*order });
        order.side == Side::Sell
            || self.risk.check_replace(&self.exposure_of(order), &resting).is_ok()
    }
}
