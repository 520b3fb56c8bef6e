//! §4.3: the auction price, found by trying every price, and the indicative price of §4.4.

use super::Oracle;
use super::order::{Order, opposite};
use super::phases::Indicative;
use super::venue::Instrument;
use sbe_schemas::types::{Phase, Side};
use std::ops::RangeInclusive;

/// The market orders of one side that would follow their edge.
struct OrdersAtEdge {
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
        let i = &self.instruments[at];
        self.call(at).equilibrium(i, i.range(), is_confined)
    }

    /// Whether market orders would trade beyond their edge or the range, if nothing bounded them.
    pub(crate) fn is_held_by_edge(&self, at: usize) -> bool {
        let i = &self.instruments[at];
        let all = self.orders_at_edges(at);
        let call =
            all.iter().fold(self.call(at), |call, orders| call.with_limit(orders, orders.reach));
        let is_held = |price| {
            all.iter().any(|OrdersAtEdge { side, reach, .. }| {
                is_within(*side, *reach, price)
                    && !(i.is_in_range(price) && is_within(*side, i.edge(*side).unwrap(), price))
            })
        };
        !all.is_empty()
            && !i.has_price_limits()
            && call.equilibrium(i, None, false).price.is_some_and(is_held)
    }

    /// What the feed publishes.
    pub(crate) fn indicative(&self, at: usize) -> Indicative {
        let mut i = self.instruments[at].clone();
        let is_confined = i.extended.is_some_and(|(next, _)| self.is_confined(at, next));
        if !self.is_held_by_edge(at) {
            return self.equilibrium(at, is_confined);
        }
        let is_waiting = self.waits_for_operator && i.range().is_some();
        let steps = (2 - if is_waiting { i.edge_steps } else { i.extensions }).max(0);
        i.range_steps += steps;
        i.edge_steps += steps;
        let limit_of = |orders: &OrdersAtEdge| {
            let edge = i.edge(orders.side).unwrap();
            if orders.side == Side::Buy { edge.min(orders.reach) } else { edge.max(orders.reach) }
        };
        let all = self.orders_at_edges(at);
        let call = all.iter().fold(self.call(at), |call, it| call.with_limit(it, limit_of(it)));
        let mut result = call.equilibrium(&i, i.range(), is_confined);
        for orders in &all {
            if result.price.is_none_or(|price| !is_within(orders.side, limit_of(orders), price)) {
                let lots: i64 = orders.slots.iter().map(|slot| self.order(*slot).open()).sum();
                result.surplus += if orders.side == Side::Buy { lots } else { -lots };
            }
        }
        result
    }

    fn orders_at_edges(&self, at: usize) -> Vec<OrdersAtEdge> {
        let i = &self.instruments[at];
        let call = self.call(at);
        let of_side = |side| {
            let edge = i.edge(side)?;
            let reach_of = |o: &Order| o.protected.unwrap_or(i.last_price(side));
            let follows = |o: &&Order| o.is_market() && o.limit == edge && reach_of(o) != edge;
            let orders = || call.of_side(side).filter(follows);
            let reach = orders().map(reach_of).max_by_key(|reach| reach.abs_diff(edge))?;
            Some(OrdersAtEdge { side, slots: orders().map(Order::slot).collect(), reach })
        };
        Side::ALL.into_iter().filter_map(of_side).collect()
    }

    fn call(&self, at: usize) -> Call {
        let slots = Side::ALL.map(|side| self.trading_queue(at, side)).concat();
        Call { orders: slots.into_iter().map(|slot| self.order(slot).clone()).collect() }
    }
}

impl Call {
    fn with_limit(mut self, moved: &OrdersAtEdge, limit: i64) -> Self {
        for order in self.orders.iter_mut().filter(|order| moved.slots.contains(&order.slot())) {
            order.limit = limit;
        }
        self
    }

    fn of_side(&self, side: Side) -> impl Iterator<Item = &Order> {
        self.orders.iter().filter(move |order| order.side == side)
    }

    fn crossed_prices(&self) -> RangeInclusive<i64> {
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

    fn equilibrium(
        &self,
        i: &Instrument,
        range: Option<(i64, i64)>,
        is_confined: bool,
    ) -> Indicative {
        // Rules 1 to 3: volume, range and market orders, surplus.
        let mut prices = Vec::from_iter(self.crossed_prices());
        prices.retain(|price| !is_confined || i.is_in_range(*price));
        let Some(lots) = prices.iter().map(|price| self.volume(*price)).max() else {
            return Indicative::default();
        };
        prices.retain(|price| self.volume(*price) == lots);
        let mut preferred = Vec::new();
        let mut prefer = |prices: &mut Vec<i64>, bounds: RangeInclusive<i64>| {
            if prices.iter().any(|price| bounds.contains(price)) {
                prices.retain(|price| bounds.contains(price));
                preferred.push(bounds);
            }
        };
        if let Some((low, high)) = range {
            prefer(&mut prices, low..=high);
        }
        for side in Side::ALL {
            let orders =
                || self.of_side(side).filter(|o| prices.iter().any(|price| o.takes(*price)));
            let is_tightest = |o: &&Order| orders().all(|it| !it.is_market() || it.takes(o.limit));
            let is_passed = |o: &&Order| orders().any(|it| !it.is_market() && !o.takes(it.limit));
            let tightest = orders().filter(|o| o.is_market()).find(is_tightest);
            if let Some(limit) = tightest.filter(|o| !is_passed(o)).map(|o| o.limit) {
                prefer(
                    &mut prices,
                    if side == Side::Buy { 1..=limit } else { limit..=i.price_max },
                );
            }
        }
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
        let extreme = |side| match self.leading_market_limit(opposite(side)) {
            Some(_) => i.last_price(side),
            None => i.extreme(side),
        };
        let named = || limits().filter(|o| !o.takes(extreme(o.side)));
        if (direction.is_some() || i.market.is_none()) && named().next().is_some() {
            let (first, last) = (prices[0], prices[prices.len() - 1]);
            let cross_at = |price| {
                Side::ALL.iter().all(|side| limits().any(|o| o.side == *side && o.takes(price)))
            };
            let has_cross_beyond = |side| {
                let end = if side == Side::Buy { first } else { last };
                limits().any(|o| o.side == side && !o.takes(end) && cross_at(o.limit))
            };
            let is_stray = |o: &Order| {
                o.limit < first && has_cross_beyond(Side::Buy)
                    || o.limit > last && has_cross_beyond(Side::Sell)
            };
            let could_trade = |o: &&Order| {
                preferred.iter().all(|bounds| o.takes(*bounds.start()) || o.takes(*bounds.end()))
                    && self
                        .leading_market_limit(opposite(o.side))
                        .is_none_or(|limit| o.takes(limit))
                    && (!is_confined || i.is_in_range(o.limit))
                    && !is_stray(o)
            };
            let named = Vec::from_iter(named().filter(could_trade).map(|o| match o.side {
                Side::Buy => o.limit.min(last),
                Side::Sell => o.limit.max(first),
            }));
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
