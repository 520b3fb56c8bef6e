//! §3: stop orders wait for a trade or a best price at their StopPx.

use super::Oracle;
use super::order::{Order, Place, has_price, opposite};
use super::risk::RiskQuery;
use super::venue::{Instrument, PriceSource};
use sbe_schemas::types::{
    BandAction, CancelCause, Conditions, OrdType, Phase, RestateCause, Side, TimeInForce,
};

impl Oracle {
    /// Puts a new or replaced stop at the back of its StopPx.
    pub(crate) fn wait_for_trigger(&mut self, slot: u32) {
        let age = self.next_age();
        let order = self.order_mut(slot);
        (order.place, order.age) = (Place::Trigger, age);
    }

    /// `StopPxReached`: the last trade, or the best opposite price, would trigger a stop with these terms
    /// at once.
    pub(crate) fn is_reached(
        &self,
        at: usize,
        (t, side, conditions): (OrdType, Side, Conditions),
        stop: Option<i64>,
    ) -> bool {
        let i = &self.instruments[at];
        let now = match conditions.has(Conditions::BY_QUOTE) {
            true => self.best(at, opposite(side)),
            false => i.market,
        };
        let (Some(stop), Some(now)) = (stop, now) else { return false };
        i.phase == Phase::Continuous && if rises(t, side) { now >= stop } else { now <= stop }
    }

    /// After everything else that a command or timer causes: triggers the stops that wait for a best
    /// price, instrument by instrument.
    pub(crate) fn look_at_quotes(&mut self) {
        loop {
            let due = self.orders.values().filter(|o| {
                let waits = o.place == Place::Trigger && o.has(Conditions::BY_QUOTE);
                waits && self.is_reached(o.instrument, o.terms(), o.stop)
            });
            let first = due.min_by_key(|o| {
                let stop = o.stop.expect("a stop has a StopPx");
                let nearest = if o.side == Side::Buy { (0, stop) } else { (1, -stop) };
                (o.instrument, nearest, o.age)
            });
            let Some((at, slot)) = first.map(|o| (o.instrument, o.slot())) else { return };
            self.trigger(slot);
            self.look_at_stops(at);
            self.pull_quotes();
        }
    }

    /// Triggers the stops that trades have reached, one at a time: those that wait for higher
    /// prices first, lowest StopPx first; then the others, highest StopPx first; by age at one
    /// StopPx.
    pub(crate) fn look_at_stops(&mut self, at: usize) {
        self.remove_beyond_band(at);
        while let Some((high, low)) = self.instruments[at].unseen {
            let waits = |o: &&Order| {
                let by_trade = !o.has(Conditions::BY_QUOTE);
                o.instrument == at && o.place == Place::Trigger && by_trade
            };
            let due = self.orders.values().filter(waits).filter(|o| reached(o, high, low));
            let first = due.min_by_key(|o| {
                let stop = o.stop.expect("a stop has a StopPx");
                (
                    if rises(o.ord_type, o.side) { (0, stop) } else { (1, -stop) },
                    o.distance.is_some(),
                    o.age,
                )
            });
            match first.map(Order::slot) {
                Some(slot) => {
                    self.set_trailing_limit(slot);
                    self.trigger(slot);
                    self.remove_beyond_band(at);
                }
                None if self.move_trailing(at, high, low) => {
                    self.instruments[at].unseen = self.instruments[at].market.map(|p| (p, p));
                }
                None => self.instruments[at].unseen = None,
            }
        }
    }

    /// Trailing stops follow the trades that were better for their owners, oldest order first. `false`:
    /// there is nothing to follow.
    fn move_trailing(&mut self, at: usize, high: i64, low: i64) -> bool {
        let waits =
            |o: &&Order| o.instrument == at && o.place == Place::Trigger && o.distance.is_some();
        let mut all: Vec<_> =
            self.orders.values().filter(waits).map(|o| (o.born, o.slot())).collect();
        all.sort_unstable();
        let mut has_moved = false;
        for (_, slot) in all {
            let order = self.order(slot);
            let reference = match order.side {
                Side::Sell => order.reference.max(high),
                Side::Buy => order.reference.min(low),
            };
            if reference != order.reference {
                has_moved = true;
                let limit = order.limit;
                self.trail_from(slot, reference);
                self.order_mut(slot).limit = limit;
            }
        }
        has_moved
    }

    /// The limit of a trailing stop follows when it is triggered. A buyer's never rises.
    fn set_trailing_limit(&mut self, slot: u32) {
        let Order { limit, reference, side, .. } = *self.order(slot);
        self.trail_from(slot, reference);
        let order = self.order_mut(slot);
        if side == Side::Buy {
            order.limit = order.limit.min(limit);
        }
    }

    /// Gives a trailing stop another price to follow from.
    pub(crate) fn trail_from(&mut self, slot: u32, reference: i64) {
        let order = self.order(slot);
        let Some(distance) = order.distance else { return };
        let i = self.instruments[order.instrument].clone();
        let stop = behind(&i, order.side, reference, distance).or(order.stop);
        let limit = match order.ord_type {
            OrdType::Stop => i.provisional(order.side, stop),
            _ => order.limit,
        };
        let order = self.order_mut(slot);
        (order.reference, order.stop, order.limit) = (reference, stop, limit);
    }

    pub(crate) fn stop_px_of(&self, slot: u32) -> Option<i64> {
        let order = self.order(slot);
        order.stop.map(|stop| stop * self.instruments[order.instrument].tick)
    }

    /// §1: a stop without a price gets its limit when it is triggered, unless a buyer cannot pay.
    fn renew_limit(&mut self, slot: u32) {
        let order = self.order(slot);
        let (at, side, i) = (order.instrument, order.side, &self.instruments[order.instrument]);
        let (false, Some(stop)) = (has_price(order.ord_type), order.stop) else { return };
        if i.phase != Phase::Continuous {
            let bound = i.within_factor_two(side, i.last_price(side), stop);
            return self.order_mut(slot).protected = Some(bound);
        }
        let own_best = self.own_quote(at, side, order.open());
        let resting = i.near_market(side, self.resting_limit(order), own_best);
        let best = self.best(at, opposite(side));
        let at_market = best.map_or(resting, |best| i.protected(side, Some(best), own_best));
        let limit = if side == Side::Buy { resting.max(at_market) } else { resting.min(at_market) };
        let limit = i.within_factor_two(side, limit, stop);
        let farthest = || self.farthest(order.account, at, limit, order.open());
        if side == Side::Sell || self.covers(slot, farthest()) {
            self.order_mut(slot).limit = limit;
        }
        self.order_mut(slot).protected = Some(limit);
    }

    /// §3: StopPx ± protection; for an if-touched order, from the market price if that is better.
    fn resting_limit(&self, order: &Order) -> i64 {
        let i = &self.instruments[order.instrument];
        let stop = order.stop.expect("a stop has a StopPx");
        let from = match (order.ord_type, i.market) {
            (OrdType::MarketIfTouched, Some(market)) => safer(order.side, stop, market),
            _ => stop,
        };
        i.resting(order.side, from)
    }

    /// §3: the rest of a triggered stop stays in the book. Any other order ends.
    pub(crate) fn stop_or_end(&mut self, slot: u32, cause: CancelCause) {
        use TimeInForce::{FillOrKill, ImmediateOrCancel};
        let order = self.order(slot);
        let (side, i) = (order.side, &self.instruments[order.instrument]);
        if !order.triggered || [ImmediateOrCancel, FillOrKill].contains(&order.time_in_force) {
            return self.end(slot, cause);
        }
        let mut price = if order.is_market() { self.resting_limit(order) } else { order.limit };
        if let (BandAction::Reject, (Some((low, high)), _)) = (i.band_action, i.bands()) {
            price = safer(side, price, if side == Side::Buy { high } else { low } / i.tick);
        }
        if let Some(best) = self.best(order.instrument, opposite(side)) {
            price = safer(side, price, if side == Side::Buy { best - 1 } else { best + 1 });
        }
        if !(1..=i.price_max).contains(&price) {
            return self.end(slot, cause);
        }
        if side == Side::Buy && !self.passes_at(slot, price) {
            return self.end(slot, CancelCause::NotCovered);
        }
        self.unrest(slot);
        let order = self.order_mut(slot);
        let is_touched =
            matches!(order.ord_type, OrdType::MarketIfTouched | OrdType::LimitIfTouched);
        order.ord_type = if is_touched { OrdType::LimitIfTouched } else { OrdType::StopLimit };
        (order.limit, order.protected) = (price, None);
        self.report_restated(slot, RestateCause::StopRests);
        self.rest(slot);
    }

    /// Whether an order without a price may count at this one.
    pub(crate) fn covers(&self, slot: u32, limit: i64) -> bool {
        let order = self.order(slot);
        order.side == Side::Sell || limit <= order.limit || self.passes_at(slot, limit)
    }

    pub(crate) fn passes_at(&self, slot: u32, limit: i64) -> bool {
        let order = self.order(slot);
        let Order { account, instrument, side, .. } = *order;
        let request = RiskQuery {
            account,
            instrument,
            side,
            limit,
            open: order.open(),
            instead_of: Some(slot),
        };
        self.check_risk_with(request, Some((order.maker_ppm, order.taker_ppm))).is_ok()
    }

    pub(crate) fn trigger(&mut self, slot: u32) {
        self.end_other(slot);
        self.renew_limit(slot);
        let order = self.order_mut(slot);
        (order.place, order.triggered) = (Place::Arriving, true);
        self.report_restated(slot, RestateCause::Triggered);
        if self.instruments[self.order(slot).instrument].phase == Phase::Continuous {
            self.arrive(slot);
        } else {
            self.join_auction(slot);
        }
    }

    /// §10: the prices are as if the trade had not happened, and no stop trails its price.
    pub(crate) fn forget_price(&mut self, at: usize, trade_id: u64, busted: i64) {
        let i = &mut self.instruments[at];
        i.prices.retain(|(source, _)| {
            ![PriceSource::Trade, PriceSource::Auction, PriceSource::Anchor]
                .map(|of| of(trade_id))
                .contains(source)
        });
        i.derive_prices();
        for order in self.orders.values_mut() {
            if (order.instrument, order.place, order.reference * i.tick)
                == (at, Place::Trigger, busted)
                && let Some(distance) = order.distance
                && let Some(reference) = remaining_reference(i, order)
                && let Some(stop) = behind(i, order.side, reference, distance)
            {
                order.reference = reference;
                order.stop = Some(stop);
            }
        }
        self.publish_bands(at);
        self.move_market_orders(at);
    }

    /// A trade at `price` counts for the next check of stops.
    pub(crate) fn see_trade(&mut self, at: usize, price: i64) {
        let i = &mut self.instruments[at];
        let (high, low) = i.unseen.unwrap_or((price, price));
        i.unseen = Some((high.max(price), low.min(price)));
    }
}

/// The lower of two prices for a buyer, and the higher for a seller.
fn safer(side: Side, a: i64, b: i64) -> i64 {
    if side == Side::Buy { a.min(b) } else { a.max(b) }
}

/// §10: the best price that remains for a trailing stop, and no better one than it had.
fn remaining_reference(i: &Instrument, order: &Order) -> Option<i64> {
    let is_later = |source: &PriceSource| match *source {
        PriceSource::Trade(id) | PriceSource::Auction(id) => id > order.began_after,
        PriceSource::Operator | PriceSource::Anchor(_) | PriceSource::DayEnd => false,
    };
    let later = i.prices.iter().filter(|(source, _)| is_later(source));
    let mut prices = i
        .prices
        .iter()
        .filter(|(source, _)| !matches!(source, PriceSource::Anchor(_) | PriceSource::DayEnd));
    let earlier = prices.rfind(|(source, _)| !is_later(source));
    let earlier = earlier.filter(|(source, _)| *source != PriceSource::Operator);
    let prices = later.chain(earlier).map(|(_, price)| *price);
    Some(match order.side {
        Side::Sell => prices.fold(i.market?, i64::max).min(order.reference),
        Side::Buy => prices.fold(i.market?, i64::min).max(order.reference),
    })
}

/// StopPx at this distance from `reference`: below it for a seller, above it for a buyer. `None`:
/// there is no such price.
pub(crate) fn behind(
    i: &Instrument,
    side: Side,
    reference: i64,
    distance: (i64, bool),
) -> Option<i64> {
    let stop = match (distance, side) {
        ((bps, true), side) => i.reach(side, reference, bps),
        ((ticks, false), Side::Sell) => reference - ticks,
        ((ticks, false), Side::Buy) => reference + ticks,
    };
    (1..=i.price_max).contains(&stop).then_some(stop)
}

/// Whether trades between `low` and `high` trigger the order.
fn reached(order: &Order, high: i64, low: i64) -> bool {
    let stop = order.stop.expect("a stop has a StopPx");
    if rises(order.ord_type, order.side) { stop <= high } else { stop >= low }
}

/// Whether trades at StopPx or above trigger the order: a stop of a buyer, an if-touched order of a
/// seller.
pub(crate) fn rises(ord_type: OrdType, side: Side) -> bool {
    let touched = matches!(ord_type, OrdType::MarketIfTouched | OrdType::LimitIfTouched);
    touched == (side == Side::Sell)
}
