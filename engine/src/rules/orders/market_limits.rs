//! The limit of an order without a price (docs/rulebook.md §1).
//!
//! An order that waits has a provisional limit, for which it reserves. It gets its real one when it
//! becomes active. A buyer's limit rises only if the risk checks permit it.

use crate::rules::market::auction_side::{better_limit, reaches, worse_limit};
use crate::rules::orders::counted_price::Pricing;
use crate::state::book::slot::Slot;
use crate::state::book::{Kind, Resting, opposite};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::auction_bounds::MarketOrders;
use crate::state::market::instrument::Instrument;
use crate::state::orders::table::{Order, ProtectedLimit};
use crate::state::risk::exposure::Exposure;
use crate::state::units::Ticks;
use sbe_schemas::types::{CancelCause, Phase, Side};

impl Engine {
    /// The limit of a market order in continuous trading. `from`: the best opposite price.
    #[inline]
    pub(super) fn protected_limit(
        &self,
        instrument: InstrumentIndex,
        side: Side,
        lots: i64,
        from: Option<Ticks>,
    ) -> Ticks {
        let own_side = move || self.books.own_side(instrument.0, side, lots);
        self.instruments[instrument].protected(side, from, own_side, self.rules)
    }

    /// `limit`, as far as an order without a price may go.
    pub(super) fn bounded_limit(
        &self,
        instrument: InstrumentIndex,
        side: Side,
        lots: i64,
        limit: Ticks,
    ) -> Ticks {
        let own_side = move || self.books.own_side(instrument.0, side, lots);
        self.instruments[instrument].bounded(side, limit, own_side, self.rules)
    }

    /// Gives a triggered stop its limit.
    pub(super) fn renew_limit_of_stop(&mut self, slot: Slot) {
        let order = self.orders.get(slot);
        let Some(limit) = self.current_limit_of_stop(order) else { return };
        if self.rules.rests_triggered_stops() {
            let order = self.orders.get_mut(slot);
            order.protected_limit = ProtectedLimit::of(limit);
            if self.instruments[order.instrument].phase != Phase::Continuous {
                return; // It joins the auction, whose collar sets its limit.
            }
        }
        let order = self.orders.get(slot);
        let before = self.exposure_of(order);
        let passes_risk_checks = || {
            let spending =
                self.counted_exposure(&Exposure { ticks: limit, ..before }, Pricing::CurrentOffers);
            spending.ticks <= before.ticks || self.risk.check_replace(&before, &spending).is_ok()
        };
        if order.side == Side::Sell || limit <= order.ticks || passes_risk_checks() {
            self.set_limit_price(slot, limit);
        }
    }

    /// Why an order without a price trades no further in continuous trading.
    pub(super) fn cause_of_unfilled_market_order(&self, order: &Order) -> CancelCause {
        let next = self.books.best_of(order.instrument.0, opposite(order.side));
        let is_out_of_reach = next.is_some_and(|next| !reaches(order.side, order.ticks, next));
        if self.rules.names_band_as_cause() && self.is_stopped_by_band(order) {
            CancelCause::PriceBand
        } else if order.triggered && self.is_short_of_its_limit(order, next) {
            CancelCause::NotCovered
        } else if is_out_of_reach && self.rules.names_protection_as_cause() {
            CancelCause::PriceProtection
        } else {
            CancelCause::ImmediateOrCancel
        }
    }

    /// Whether the order's limit reaches the end of the bands, and the next price is beyond it.
    fn is_stopped_by_band(&self, order: &Order) -> bool {
        let band = self.books.band(order.instrument.0);
        self.books.best_of(order.instrument.0, opposite(order.side)).is_some_and(|next| match order
            .side
        {
            Side::Buy => order.ticks >= *band.end() && next > *band.end(),
            Side::Sell => order.ticks <= *band.start() && next < *band.start(),
        })
    }

    /// Whether a triggered stop would trade on if the risk checks had let its limit rise.
    fn is_short_of_its_limit(&self, order: &Order, next_offer: Option<Ticks>) -> bool {
        if order.side == Side::Sell {
            return false;
        }
        if !self.rules.rests_triggered_stops() {
            return self.current_limit_of_stop(order).is_some_and(|limit| limit > order.ticks);
        }
        next_offer.is_some_and(|offer| order.protected_limit.get() >= Some(offer))
    }

    /// That of a market order, and at least the price at which the stop would rest. The trade that has
    /// triggered it can have any price, so its StopPx bounds it too.
    fn current_limit_of_stop(&self, order: &Order) -> Option<Ticks> {
        let Order { instrument, side, stop_ticks, .. } = *order;
        if !order.is_market() || !self.rules.sets_limits_on_activation() {
            return None;
        }
        let lots = order.open_lots();
        if !self.rules.rests_triggered_stops() {
            return Some(self.protected_limit(instrument, side, lots, Some(stop_ticks)));
        }
        let definition = &self.instruments[instrument];
        let limit = if definition.phase == Phase::Continuous {
            let resting =
                self.bounded_limit(instrument, side, lots, self.resting_limit_of_stop(order));
            let best = self.books.best_of(instrument.0, opposite(side));
            let at_market =
                best.map(|best| self.protected_limit(instrument, side, lots, Some(best)));
            better_limit(side, resting, at_market.unwrap_or(resting))
        } else {
            definition.all_prices().end_for(side)
        };
        Some(definition.within_factor_two(side, limit, stop_ticks))
    }

    /// Gives a market order that enters the closing auction the current limit.
    pub(crate) fn renew_limit_at_the_close(&mut self, slot: Slot) {
        if !self.rules.has_auction_ranges() {
            return self.earlier_renew_limit_at_the_close(slot);
        }
        let order = self.orders.get(slot);
        if order.is_market() {
            self.set_limit_price(slot, self.auction_limit(order, order.ticks));
            self.fetch_for_rise(slot);
        }
    }

    /// The end of the collar at its last calculation.
    pub(crate) fn market_order_bound(&self, definition: &Instrument, side: Side) -> Option<Ticks> {
        if !self.rules.has_auction_collars() {
            return definition.edge(side);
        }
        let MarketOrders { moved_centre, quoted_collar, .. } = definition.market_orders;
        let centre = moved_centre.unwrap_or(definition.market);
        Some(quoted_collar.or_else(|| definition.collar_around(centre))?.end_for(side))
    }

    /// Precedes each calculation of a call's price.
    pub(crate) fn renew_limits_for_price(&mut self, instrument: InstrumentIndex) {
        if self.rules.has_auction_collars() {
            self.renew_auction_limits(instrument);
        }
    }

    /// Moves the market orders in a book to their current limits, in their order. They are hidden,
    /// so there are no events.
    pub(crate) fn renew_auction_limits(&mut self, instrument: InstrumentIndex) {
        self.move_market_orders(instrument, |engine, order| {
            engine.auction_limit(order, order.ticks)
        });
    }

    /// The same before an uncross. A buyer without a collar may now take all that it can cover,
    /// because it holds that for no time.
    pub(crate) fn renew_limits_for_uncross(&mut self, instrument: InstrumentIndex) {
        if self.market_order_bound(&self.instruments[instrument], Side::Buy).is_some() {
            return self.renew_auction_limits(instrument);
        }
        self.move_market_orders(instrument, |engine, order| {
            // The limit orders of a first call may just have given it a collar.
            let definition = &engine.instruments[order.instrument];
            let collar = engine.market_order_bound(definition, order.side);
            let end = collar.unwrap_or(definition.end_of_range(order.side));
            engine.covered_limit(order, order.ticks, end)
        });
    }

    fn move_market_orders(
        &mut self,
        instrument: InstrumentIndex,
        limit_of: fn(&Self, &Order) -> Ticks,
    ) {
        if !self.rules.has_auction_collars() {
            return self.earlier_move_market_orders(instrument, limit_of);
        }
        self.follow_collar(instrument, limit_of);
    }

    pub(crate) fn move_market_order(&mut self, slot: Slot, limit: Ticks) {
        let order = *self.orders.get(slot);
        debug_assert!(order.is_market(), "a limit order keeps the price that it names");
        // An order that earlier rules have published stays at its price.
        if limit == order.ticks || self.books.resting_as(slot) != Some(Kind::Hidden) {
            return;
        }
        self.books.unrest(slot);
        if self.books.has_price_room(order.instrument.0, Kind::Hidden, order.side, limit) {
            self.set_limit_price(slot, limit);
        }
        let resting = Resting {
            slot,
            kind: Kind::Hidden,
            side: order.side,
            shown: order.open_lots(),
            reserve: 0,
        };
        self.books.put_back(order.instrument.0, resting, self.orders.get(slot).ticks, 0);
        self.books.book_mut(order.instrument.0).indicated_at = None;
    }

    /// The limit of a market order in a call: the collar, as far as [`Self::covered_limit`] allows.
    pub(crate) fn auction_limit(&self, order: &Order, covered: Ticks) -> Ticks {
        let definition = &self.instruments[order.instrument];
        if !self.rules.has_market_edges() {
            return self.covered_limit(order, covered, definition.end_of_range(order.side));
        }
        let edge = match self.market_order_bound(definition, order.side) {
            Some(edge) => edge,
            None if order.side == Side::Buy => order.ticks,
            None => definition.end_of_range(order.side),
        };
        self.covered_limit(order, covered, edge)
    }

    /// `wanted`, within the order's protection. A buyer's limit rises above `covered` only as far as the
    /// risk checks permit.
    fn covered_limit(&self, order: &Order, covered: Ticks, wanted: Ticks) -> Ticks {
        debug_assert!(order.is_market(), "a limit order keeps the price that it names");
        let limit = worse_limit(order.side, wanted, order.protected_limit.get().unwrap_or(wanted));
        if order.side == Side::Sell || limit <= covered {
            return limit;
        }
        let before = self.exposure_of(order);
        highest_passing(covered, limit, |ticks| {
            self.risk.check_replace(&before, &Exposure { ticks, ..before }).is_ok()
        })
    }

    /// Notes the limit of a market order that leaves continuous trading, if protection has set it.
    /// A stop has noted its own when it was triggered.
    pub(super) fn keep_protection(&mut self, slot: Slot) {
        let order = self.orders.get_mut(slot);
        if self.rules.has_market_edges()
            && self.instruments[order.instrument].has_protection(self.rules)
            && order.protected_limit == ProtectedLimit::NONE
        {
            order.protected_limit = ProtectedLimit::of(order.ticks);
        }
    }

    /// The limit of a new market order for an auction. A buyer must cover the market price. It
    /// reserves up to the collar, as far as it can.
    #[cold]
    pub(super) fn first_auction_limit(&self, order: &Exposure) -> Ticks {
        if !self.rules.has_auction_collars() {
            return self.earlier_first_limit(order);
        }
        self.first_limit_from(order, self.instruments[InstrumentIndex(order.instrument)].market)
    }

    /// `least` is the price that a buyer with a collar must cover.
    pub(crate) fn first_limit_from(&self, order: &Exposure, least: Ticks) -> Ticks {
        let definition = &self.instruments[InstrumentIndex(order.instrument)];
        let end = definition.end_of_range(order.side);
        // The collar of a first call comes and goes with its limit orders.
        let is_lasting = definition.market != 0 || !self.rules.bounds_orders_by_quotes();
        let edge = self.market_order_bound(definition, order.side).filter(|_| is_lasting);
        if order.side == Side::Sell || definition.ticks_below != 0 {
            return edge.unwrap_or(end);
        }
        let passes = |ticks| self.risk.check_new(&Exposure { ticks, ..*order }).is_ok();
        if let Some(edge) = edge {
            return highest_passing(least, edge, passes);
        }

        // Before the first price, a buyer that cannot cover every price must not take all it has.
        match self.books.best(order.instrument, Kind::Shown, Side::Sell) {
            Some(offer) if !passes(end) => highest_passing(offer, end.min(2 * offer), passes),
            _ => end,
        }
    }

    /// Whether this is a market buy in a book, whose limit the risk checks have kept below the market
    /// price. `edge` is that of before the uncross.
    pub(crate) fn is_short_of_market(&self, slot: Slot, edge: Ticks) -> bool {
        if !self.rules.has_market_edges() {
            return self.earlier_is_short_of_market(slot);
        }
        let wanted = edge.min(self.orders.get(slot).protected_limit.get().unwrap_or(edge));
        self.is_market_buy_below(slot, wanted)
    }

    /// Whether this is a market buy in a book, with a limit below `wanted` and the market price.
    pub(crate) fn is_market_buy_below(&self, slot: Slot, wanted: Ticks) -> bool {
        let order = self.orders.get(slot);
        order.is_market()
            && order.side == Side::Buy
            && self.books.resting_as(slot) == Some(Kind::Hidden)
            && order.ticks < self.instruments[order.instrument].market.min(wanted)
    }

    /// Changes the limit and the reservation of an order that rests nowhere.
    pub(crate) fn set_limit_price(&mut self, slot: Slot, ticks: Ticks) {
        debug_assert!(
            !self.books.rests(slot),
            "a resting order would stay in the queue of its old price"
        );
        if ticks != self.orders.get(slot).ticks {
            let before = self.exposure_of(self.orders.get(slot));
            self.orders.get_mut(slot).ticks = ticks;
            self.risk.change(&before, &self.exposure_of(self.orders.get(slot)));
        }
    }
}

/// The highest price up to `high` that passes a check which higher prices fail first; at least `low`.
pub(crate) fn highest_passing(
    mut low: Ticks,
    mut high: Ticks,
    passes: impl Fn(Ticks) -> bool,
) -> Ticks {
    if passes(high) {
        return high;
    }
    while high - low > 1 {
        let middle = low + (high - low) / 2;
        if passes(middle) {
            low = middle;
        } else {
            high = middle;
        }
    }
    low
}
