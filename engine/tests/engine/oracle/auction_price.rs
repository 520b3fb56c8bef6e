//! §4.3: the auction price, found by trying every price, and the indicative price of §4.4.

use super::Oracle;
use super::order::{Order, opposite};
use super::phases::Indicative;
use super::venue::Instrument;
use sbe_schemas::types::{Phase, Side};

/// The market orders of one side that would trade more beyond their edge.
struct HeldOrders {
    side: Side,
    slots: Vec<u32>,
    /// The farthest price that the protection of one of them allows.
    reach: i64,
}

/// The orders of an auction.
struct Call {
    orders: Vec<Order>,
}

impl Oracle {
    /// Whether this is a close that trades only within its range.
    pub(crate) fn is_confined(&self, at: usize, next: Phase) -> bool {
        let i = &self.instruments[at];
        next == Phase::Closed
            && i.extensions >= 2
            && !self.waits_for_operator
            && i.range().is_some()
    }

    /// Price, volume and surplus if the auction ended now.
    pub(crate) fn equilibrium(&self, at: usize, is_confined: bool) -> Indicative {
        self.call(at).equilibrium(&self.instruments[at], is_confined)
    }

    pub(crate) fn is_held_by_edge(&self, at: usize) -> bool {
        self.held_orders(at).is_some()
    }

    /// What the feed publishes.
    pub(crate) fn indicative(&self, at: usize) -> Indicative {
        let i = &self.instruments[at];
        let is_confined = i.extended.is_some_and(|(next, _)| self.is_confined(at, next));
        let Some(held) = self.held_orders(at) else { return self.equilibrium(at, is_confined) };
        let steps = if self.waits_for_operator && i.range().is_some() {
            i.edge_steps.max(2)
        } else {
            i.edge_steps + (2 - i.extensions).max(0)
        };
        let edge = i.edge_after(held.side, steps).expect("they rest at one");
        let limit =
            if held.side == Side::Buy { edge.min(held.reach) } else { edge.max(held.reach) };
        let mut result = self.call(at).with_limit(&held, limit).equilibrium(i, is_confined);
        if result.price.is_none_or(|price| !is_within(held.side, limit, price)) {
            let lots: i64 = held.slots.iter().map(|slot| self.order(*slot).open()).sum();
            result.surplus += if held.side == Side::Buy { lots } else { -lots };
        }
        result
    }

    fn held_orders(&self, at: usize) -> Option<HeldOrders> {
        let i = &self.instruments[at];
        Side::ALL.into_iter().filter(|_| !i.has_price_limits()).find_map(|side| {
            let edge = i.edge(side)?;
            let reach_of = |o: &Order| o.protected.unwrap_or(i.last_price(side));
            let call = self.call(at);
            let follows = |o: &&Order| {
                o.side == side && o.is_market() && o.limit == edge && reach_of(o) != edge
            };
            let orders = call.orders.iter().filter(follows);
            let reach = orders.clone().map(reach_of).max_by_key(|reach| reach.abs_diff(edge))?;
            let held = HeldOrders { side, slots: orders.map(Order::slot).collect(), reach };
            let call = call.with_limit(&held, reach);
            let volume = |limit| {
                let prices = call.crossed_prices().filter(|price| is_within(side, limit, *price));
                prices.map(|price| call.volume(price)).max().unwrap_or(0)
            };
            (volume(reach) > volume(edge)).then_some(held)
        })
    }

    fn call(&self, at: usize) -> Call {
        let slots = Side::ALL.map(|side| self.trading_queue(at, side)).concat();
        Call { orders: slots.into_iter().map(|slot| self.order(slot).clone()).collect() }
    }
}

impl Call {
    fn with_limit(mut self, held: &HeldOrders, limit: i64) -> Self {
        for order in self.orders.iter_mut().filter(|order| held.slots.contains(&order.slot())) {
            order.limit = limit;
        }
        self
    }

    fn of_side(&self, side: Side) -> impl Iterator<Item = &Order> {
        self.orders.iter().filter(move |order| order.side == side)
    }

    fn crossed_prices(&self) -> std::ops::RangeInclusive<i64> {
        let offer = self.of_side(Side::Sell).map(|order| order.limit).min().unwrap_or(i64::MAX);
        let bid = self.of_side(Side::Buy).map(|order| order.limit).max().unwrap_or(0);
        offer..=bid
    }

    /// The best price of a side, if only market orders have it.
    fn leading_market_limit(&self, side: Side) -> Option<i64> {
        let prices = self.crossed_prices();
        let best = if side == Side::Buy { *prices.end() } else { *prices.start() };
        self.of_side(side).all(|order| order.is_market() || order.limit != best).then_some(best)
    }

    fn open(&self, side: Side, price: i64) -> i64 {
        self.of_side(side).filter(|order| order.takes(price)).map(Order::open).sum()
    }

    fn volume(&self, price: i64) -> i64 {
        self.open(Side::Buy, price).min(self.open(Side::Sell, price))
    }

    fn surplus(&self, price: i64) -> i64 {
        self.open(Side::Buy, price) - self.open(Side::Sell, price)
    }

    fn least_surplus(&self, prices: &[i64]) -> Vec<i64> {
        let least = prices.iter().map(|price| self.surplus(*price).abs()).min();
        prices.iter().copied().filter(|price| Some(self.surplus(*price).abs()) == least).collect()
    }

    /// 1: buyers are left at all of these prices; -1: sellers.
    fn pressure(&self, prices: &[i64]) -> Option<i64> {
        [1, -1].into_iter().find(|sign| prices.iter().all(|p| self.surplus(*p).signum() == *sign))
    }

    fn equilibrium(&self, i: &Instrument, is_confined: bool) -> Indicative {
        // Rules 1 to 3: volume, range and market orders, surplus.
        let mut prices = Vec::from_iter(self.crossed_prices());
        prices.retain(|price| !is_confined || i.is_in_range(*price));
        let Some(lots) = prices.iter().map(|price| self.volume(*price)).max() else {
            return Indicative::default();
        };
        prices.retain(|price| self.volume(*price) == lots);
        let range = i.range().map(|(low, high)| low..=high);
        let mut market_orders = Vec::from_iter(self.orders.iter().filter(|o| o.is_market()));
        market_orders
            .sort_by_key(|o| if o.side == Side::Buy { (0, o.limit) } else { (1, -o.limit) });
        let reached = market_orders.into_iter().map(|order| match order.side {
            Side::Buy => 1..=order.limit,
            Side::Sell => order.limit..=i.price_max,
        });
        let mut preferred = Vec::from_iter(range.into_iter().chain(reached));
        preferred.retain(|bounds| {
            let has_price = prices.iter().any(|price| bounds.contains(price));
            prices.retain(|price| !has_price || bounds.contains(price));
            has_price
        });
        let mut best = self.least_surplus(&prices);
        let mut direction = self.pressure(&best);

        // Rule 4: a surplus moves the price only between named limits.
        let limits = || self.orders.iter().filter(|o| !o.is_market());
        if limits().next().is_none() {
            if i.market.is_none() {
                return Indicative::default();
            }
            direction = None;
        }
        let named = || limits().filter(|o| !o.takes(i.extreme(o.side)));
        if (direction.is_some() || i.market.is_none()) && named().next().is_some() {
            let could_trade = |o: &&Order| {
                preferred.iter().all(|bounds| o.takes(*bounds.start()) || o.takes(*bounds.end()))
                    && self
                        .leading_market_limit(opposite(o.side))
                        .is_none_or(|limit| o.takes(limit))
                    && (!is_confined || i.is_in_range(o.limit))
            };
            let named = Vec::from_iter(named().filter(could_trade).map(|o| o.limit));
            prices
                .retain(|p| named.iter().any(|low| low <= p) && named.iter().any(|high| high >= p));
            if !prices.is_empty() {
                best = self.least_surplus(&prices);
                direction = self.pressure(&best);
            } else if i.market.is_some() {
                direction = None;
            }
        }
        let lowest = best[0];
        let highest = best[best.len() - 1];
        let price = match direction {
            Some(1) => highest,
            Some(_) => lowest,
            None => i.market.map_or((lowest + highest) / 2, |market| market.clamp(lowest, highest)),
        };
        Indicative { price: Some(price), lots, surplus: self.surplus(price) }
    }
}

fn is_within(side: Side, limit: i64, price: i64) -> bool {
    if side == Side::Buy { price <= limit } else { price >= limit }
}
