//! The price at which an order counts for limits and reservations (docs/rulebook.md §7).
//!
//! A limit price is the most that a buyer pays, but the least that a seller gets. So a seller counts
//! at the market, if that is higher. Both the fast and the general path ask [`Engine::counted_exposure`].

use crate::rules::market::auction_side::better_limit;
use crate::rules::orders::entry::plain_exposure;
use crate::state::book::slot::Slot;
use crate::state::book::{Kind, opposite};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::orders::table::Order;
use crate::state::risk::exposure::{Exposure, RiskReject};
use crate::state::units::{Lots, TickPrice, Ticks};
use sbe_schemas::types::{Phase, Side, TimeInForce};

/// What decides the prices of an order's trades, besides its limit.
#[derive(Clone, Copy)]
pub(super) enum Pricing {
    /// A market order to buy in continuous trading: the offers that it reaches.
    CurrentOffers,
    /// Any other order: the market, and its StopPx unless that is 0.
    Market { stop_ticks: Ticks },
}

impl Engine {
    /// An order, given at its limit, at the largest price at which it can be expected to trade.
    #[inline(always)]
    pub(super) fn counted_exposure(&self, order: &Exposure, pricing: Pricing) -> Exposure {
        let Pricing::Market { stop_ticks } = pricing else {
            return self.market_buy_exposure(order);
        };
        let definition = &self.instruments[InstrumentIndex(order.instrument)];
        let pays_at_most_its_limit = order.side == Side::Buy && definition.ticks_below == 0;
        if pays_at_most_its_limit || !self.rules.counts_orders_at_market() {
            return *order;
        }

        let other_side = opposite(order.side);
        let best_opposite = match definition.phase {
            Phase::Continuous => self.best_price_for(order),
            // In a call phase, one lot at any price would set the value of everybody's orders.
            _ if definition.market != 0 => None,
            _ => self.books.best(order.instrument, Kind::Shown, other_side),
        };
        let mut favourable = order.ticks;
        for ticks in [definition.market, stop_ticks, best_opposite.unwrap_or(0)] {
            if ticks != 0 {
                favourable = better_limit(other_side, favourable, ticks);
            }
        }

        // A notional has no sign.
        let magnitude = |ticks: Ticks| ticks.abs_diff(definition.ticks_below.into());
        if magnitude(favourable) > magnitude(order.ticks) {
            Exposure { ticks: favourable, ..*order }
        } else {
            *order
        }
    }

    /// [`Self::counted_exposure`] for an accepted order, at the current market.
    pub(super) fn counted_now(&self, order: &Order) -> Exposure {
        let at_limit = plain_exposure(self.owners.get(order.owner).account, order);
        self.counted_exposure(&at_limit, Pricing::Market { stop_ticks: self.stop_ticks(order) })
    }

    /// The value of [`Order::counted_ticks`]. An order that waits keeps the price at which it was checked.
    /// One that rests in continuous trading will trade at its limit.
    pub(super) fn counted_ticks_to_keep(&self, order: &Order, counted: Ticks) -> Ticks {
        let waits = order.is_waiting_stop()
            || order.time_in_force == TimeInForce::AtTheClose
            || self.instruments[order.instrument].phase != Phase::Continuous;
        if waits && counted != order.ticks { counted } else { 0 }
    }

    /// Lets an order that joins a volatility auction count as if it had been entered there. A stop keeps
    /// the price at which it was checked.
    pub(super) fn count_at_market(&mut self, slot: Slot) {
        let order = self.orders.get(slot);
        if order.triggered || order.role.has_other() {
            return;
        }
        let counted_ticks = self.counted_ticks_to_keep(order, self.counted_now(order).ticks);
        if counted_ticks != order.counted_ticks {
            let before = self.exposure_of(order);
            self.orders.get_mut(slot).counted_ticks = counted_ticks;
            self.risk.change(&before, &self.exposure_of(self.orders.get(slot)));
        }
    }

    /// Whether a replace raises neither the open quantity of an order nor its value.
    pub(super) fn lowers_exposure(&self, order: &Order, new: &Exposure) -> bool {
        let notional =
            |of: &Exposure| self.instruments[order.instrument].notional(of.price(), of.qty());
        self.rules.counts_orders_at_market()
            && new.lots <= order.open_lots()
            && notional(new) <= notional(&self.counted_now(order))
    }

    /// [`Order::counted_ticks`] after a replace, which would give `new` at the current market. A seller
    /// that changes no price still counts as before, so that a higher market price cannot get its
    /// reduction rejected.
    pub(super) fn counted_ticks_of_reduction(&self, order: &Order, new: &Order) -> Ticks {
        let definition = &self.instruments[order.instrument];
        let value =
            |of: &Order| definition.notional(TickPrice(of.booked_ticks()), Lots(of.open_lots()));
        let keeps_prices = (order.is_market() || new.ticks == order.ticks)
            && new.stop_ticks == self.stop_ticks(order);
        if !keeps_prices || value(new) <= value(order) {
            return new.counted_ticks;
        }
        if order.booked_ticks() == new.ticks { 0 } else { order.booked_ticks() }
    }

    /// Whether an order of the fast path is within the limits on notional at the price at which it counts.
    #[inline(never)]
    pub(super) fn passes_at_counted_price(&self, order: &Exposure) -> bool {
        let counted = self.counted_exposure(order, Pricing::Market { stop_ticks: 0 });
        counted.ticks == order.ticks || self.risk.has_room_for_notional(&counted)
    }

    /// The best opposite price, including an all-or-none order that this order could fill.
    #[inline(always)]
    fn best_price_for(&self, order: &Exposure) -> Option<Ticks> {
        let side = opposite(order.side);
        let best = self.books.best_of(order.instrument, side);
        match self.books.first(order.instrument, Kind::Whole, side) {
            Some(slot) if self.books.open_lots(slot) <= order.lots => {
                let ticks = self.orders.get(slot).ticks;
                Some(better_limit(side, ticks, best.unwrap_or(ticks)))
            }
            _ => best,
        }
    }

    /// Checks a market order to buy in continuous trading. It ends before anything else happens, so
    /// it never spends more than the current book takes. `spent`: ticks × lots of an order by
    /// amount, which is exact.
    pub(super) fn check_market_buy(
        &self,
        order: &Exposure,
        spent: Option<i128>,
    ) -> Result<(), RiskReject> {
        if let Some(spent) = spent.and_then(|spent| i64::try_from(spent).ok())
            && self.own_offered_lots(order) == 0
        {
            self.risk.check_new(&Exposure { ticks: spent / order.lots, ..*order })?;
            return self.risk.check_amount(order, spent, self.rules.bounds_work());
        }
        self.risk.check_new(&self.counted_exposure(order, Pricing::CurrentOffers))
    }

    /// A market order to buy, at the price at which the risk checks count it.
    fn market_buy_exposure(&self, order: &Exposure) -> Exposure {
        // Own orders in its way may be cancelled instead of traded.
        let lots = order.lots.saturating_add(self.own_offered_lots(order));
        let passes_all_or_none = self.rules.covers_all_or_none_below_band();
        let farthest = self.books.farthest(
            order.instrument,
            order.side,
            order.ticks,
            lots,
            passes_all_or_none,
        );
        let definition = &self.instruments[InstrumentIndex(order.instrument)];
        if definition.ticks_below == 0 || !self.rules.shares_market_buy_check() {
            return Exposure { ticks: farthest.unwrap_or(0), ..*order };
        }
        // Below 0, the nearest offer has the largest notional.
        let offers = [Kind::Shown, Kind::Hidden, Kind::Whole]
            .into_iter()
            .filter_map(|kind| self.books.best(order.instrument, kind, Side::Sell));
        let reached = farthest.into_iter().chain(offers.min());
        let largest = reached.max_by_key(|ticks| definition.price(*ticks).unsigned_abs());
        Exposure { ticks: largest.unwrap_or(definition.ticks_below.into()), ..*order }
    }

    fn own_offered_lots(&self, order: &Exposure) -> i64 {
        self.risk.open_lots_of_firm(order.account, order.instrument, Side::Sell)
    }
}
