//! §§4.3 and 4.4 as a function of a list of orders, which tries every price.

use super::order::opposite;
use super::phases::Indicative;
use sbe_schemas::types::Side;
use std::ops::RangeInclusive;

pub(crate) type Prices = RangeInclusive<i64>;

#[derive(Clone, Copy, Debug)]
pub(crate) struct CallOrder {
    pub(crate) side: Side,
    pub(crate) lots: i64,
    /// Of a market order: what its protection and its reservation allow.
    pub(crate) limit: i64,
    pub(crate) is_market: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) orders: Vec<CallOrder>,
    pub(crate) market: Option<i64>,
    /// `None`: prices can be 0 or below, so there is no collar.
    pub(crate) protection_bps: Option<i64>,
    pub(crate) price_max: i64,
    pub(crate) is_on_tick_table: fn(i64) -> bool,
    pub(crate) range: Option<Prices>,
    pub(crate) is_range_static: bool,
    /// The venue waits for its operator, or the static band rejects.
    pub(crate) is_range_firm: bool,
    /// Of a close that does not wait: the range after its second extension.
    pub(crate) last_range: Option<Prices>,
    pub(crate) was_extended: bool,
}

impl CallOrder {
    pub(crate) fn takes(&self, price: i64) -> bool {
        sign(self.side) * (self.limit - price) >= 0
    }

    /// Lower ranks are filled first: better limits, market orders, limits at the price.
    pub(crate) fn rank(&self, price: i64) -> i64 {
        if self.is_market { -1 } else { 2 * sign(self.side) * (price - self.limit) }
    }
}

impl Call {
    pub(crate) fn centre(&self) -> Option<i64> {
        let Some(market) = self.market else {
            return self.balance().map(|(low, high)| (low + high) / 2);
        };
        let market_lots = self.lots(|order| order.is_market);
        let limits = self.limits_alone();
        let has_remainders = |price: &i64| {
            let side = if *price > market { Side::Buy } else { Side::Sell };
            let matched = limits.lots_at(opposite(side), price - sign(side));
            let others = limits.lots(|order| order.side != side);
            limits.lots_at(side, *price).min(others) - matched > (market_lots / 100).max(1)
        };
        let prices = limits.orders.iter().map(|order| order.limit).filter(has_remainders);
        let farthest = prices.max_by_key(|price| price.abs_diff(market));
        Some(farthest.filter(|_| market_lots > 0).unwrap_or(market))
    }

    /// The limit of market orders, if only the market price bounds it.
    pub(crate) fn collar(&self, centre: Option<i64>, side: Side) -> Option<i64> {
        self.collar_within(centre?, side, self.market?)
    }

    /// The limit of market orders.
    pub(crate) fn quoted_collar(&self, side: Side) -> Option<i64> {
        let centre = self.centre()?;
        let bounding = match self.market {
            Some(market) if centre == market => market,
            Some(market) => self.quoted_price(side, market),
            None if side == Side::Buy => self.balance()?.0,
            None => self.balance()?.1,
        };
        self.collar_within(centre, side, bounding)
    }

    /// The market price, or the best unmatched limit of this side if that has passed it.
    pub(crate) fn quoted_price(&self, side: Side, market: i64) -> i64 {
        let own = self.lot_prices(side).get(self.matched_lots()).copied();
        own.filter(|own| sign(side) * (own - market) > 0).unwrap_or(market)
    }

    fn collar_within(&self, centre: i64, side: Side, bounding: i64) -> Option<i64> {
        let bps = if self.protection_bps? == 0 { 1000 } else { 2 * self.protection_bps? };
        let tick = (1..).find(|ticks| (self.is_on_tick_table)(centre + sign(side) * ticks))?;
        let mut width = tick.max(centre * bps / 10_000);
        if let (None, Some(best)) = (self.market, self.lot_prices(side).first()) {
            width = width.max(sign(side) * (best - centre));
        }
        Some(match side {
            Side::Buy => (centre + width).min(2 * bounding).min(self.price_max),
            Side::Sell => (centre - width).max((bounding + 1) / 2),
        })
    }

    /// The lowest and the highest price at which the limit orders are in balance. `None` also if no
    /// market order needs a collar.
    fn balance(&self) -> Option<(i64, i64)> {
        self.protection_bps.filter(|_| self.has_market_orders())?;
        let [bids, offers] = Side::ALL.map(|side| self.lot_prices(side));
        let matched = self.matched_lots();
        let low = offers[..matched].iter().chain(bids.get(matched)).max().copied();
        let high = bids[..matched].iter().chain(offers.get(matched)).min().copied();
        low.or(high).zip(high.or(low))
    }

    /// The price of each lot of the limit orders, best first.
    fn lot_prices(&self, side: Side) -> Vec<i64> {
        let limits = self.orders.iter().filter(|it| it.side == side && !it.is_market);
        let mut prices = Vec::from_iter(limits.flat_map(|it| vec![it.limit; it.lots as usize]));
        prices.sort_by_key(|price| -sign(side) * price);
        prices
    }

    fn matched_lots(&self) -> usize {
        let [bids, offers] = Side::ALL.map(|side| self.lot_prices(side));
        bids.iter().zip(offers).take_while(|(bid, offer)| *bid >= offer).count()
    }

    /// The prices that need no extension.
    pub(crate) fn usual_prices(&self) -> Prices {
        let [high, low] = Side::ALL.map(|side| self.collar(self.market, side));
        self.range.clone().unwrap_or(low.unwrap_or(1)..=high.unwrap_or(self.price_max))
    }

    /// The same call with no market order beyond the collar.
    pub(crate) fn collared(&self) -> Self {
        let mut call = self.clone();
        let [high, low] = Side::ALL.map(|side| self.quoted_collar(side));
        for order in call.orders.iter_mut().filter(|order| order.is_market) {
            let end = if order.side == Side::Buy { high } else { low };
            order.limit = end.filter(|end| order.takes(*end)).unwrap_or(order.limit);
        }
        call
    }

    pub(crate) fn result(&self) -> Indicative {
        let mut allowed = self.last_range.clone().unwrap_or(1..=self.price_max);
        if self.is_range_firm
            && self.has_market_orders()
            && let Some(range) = &self.range
            && self.limits_alone().uncross(&allowed).price.is_none_or(|it| range.contains(&it))
        {
            allowed = range.clone();
        }
        self.collared().uncross(&allowed)
    }

    /// What the feed shows: without a price, the surplus of the market orders.
    pub(crate) fn indicative(&self) -> Indicative {
        let result = self.result();
        if result.price.is_some() {
            return result;
        }
        let signed = |it: &CallOrder| if it.side == Side::Buy { it.lots } else { -it.lots };
        let surplus = self.orders.iter().filter(|it| it.is_market).map(signed).sum();
        Indicative { surplus, ..result }
    }

    pub(crate) fn extends(&self) -> bool {
        let result = self.result();
        let mut fills = self.orders.iter().zip(self.fills(result));
        let fills_market_order = fills.any(|(order, lots)| order.is_market && lots > 0);
        result.price.is_some_and(|price| !self.usual_prices().contains(&price))
            && (self.range.is_some() || fills_market_order && !self.was_extended)
    }

    /// The lots of each order. Among equals, the earlier one in the list is first.
    pub(crate) fn fills(&self, result: Indicative) -> Vec<i64> {
        let mut fills = vec![0; self.orders.len()];
        let Some(price) = result.price else { return fills };
        let mut ranked = Vec::from_iter(self.collared().orders.into_iter().enumerate());
        ranked.sort_by_key(|(_, order)| order.rank(price));
        for side in Side::ALL {
            let mut left = result.lots;
            for (at, order) in ranked.iter().filter(|(_, it)| it.side == side && it.takes(price)) {
                fills[*at] = left.min(order.lots);
                left -= fills[*at];
            }
        }
        fills
    }

    fn uncross(&self, allowed: &Prices) -> Indicative {
        // 1. The greatest volume.
        let limits_of = |side| self.orders.iter().filter(move |it| it.side == side);
        let bid = limits_of(Side::Buy).map(|it| it.limit).max().unwrap_or(0);
        let offer = limits_of(Side::Sell).map(|it| it.limit).min().unwrap_or(i64::MAX);
        let mut greatest =
            Vec::from_iter(self.valid(offer..=bid).filter(|it| allowed.contains(it)));
        let volume = |price| self.lots_at(Side::Buy, price).min(self.lots_at(Side::Sell, price));
        let lots = greatest.iter().map(|price| volume(*price)).max().unwrap_or(0);
        if lots == 0 || self.market.is_none() && self.orders.iter().all(|it| it.is_market) {
            return Indicative::default();
        }
        greatest.retain(|price| volume(*price) == lots);

        // 2. Between the limits and the centre.
        let limits = self.named_limits(&greatest);
        let mut ends = limits.clone();
        ends.extend(self.centre().map(|centre| nearest(&greatest, centre)));
        let mut prices = greatest.clone();
        if let Some((low, high)) = ends.iter().min().zip(ends.iter().max()) {
            prices.retain(|price| (low..=high).contains(&price));
        }

        // 3. The smallest surplus.
        let surplus = |price| self.lots_at(Side::Buy, price) - self.lots_at(Side::Sell, price);
        let least = prices.iter().map(|price| surplus(*price).abs()).min();
        prices.retain(|price| Some(surplus(*price).abs()) == least);
        if let Some(pair) = prices.windows(2).find(|pair| surplus(pair[0]) != surplus(pair[1])) {
            prices = pair.to_vec();
        }

        // 4. The side of the surplus, or the market price.
        let [low, high] = [prices[0], prices[prices.len() - 1]];
        let limits = limits.into_iter().filter(|limit| prices.contains(limit));
        let mut price = if surplus(high) > 0 {
            limits.max().unwrap_or(high)
        } else if surplus(low) < 0 {
            limits.min().unwrap_or(low)
        } else {
            nearest(&prices, self.market.unwrap_or((low + high) / 2))
        };
        greatest.retain(|price| self.range.as_ref().is_none_or(|range| range.contains(price)));
        if !self.has_market_orders() && !greatest.is_empty() {
            price = nearest(&greatest, price);
        }
        Indicative { price: Some(price), lots, surplus: surplus(price) }
    }

    fn named_limits(&self, prices: &[i64]) -> Vec<i64> {
        let ends = match &self.range {
            Some(range) if self.is_range_static && !self.has_market_orders() => range.clone(),
            _ => 1..=self.price_max,
        };
        let is_short_of_end = |order: &&CallOrder| match order.side {
            Side::Buy => self.valid(order.limit + 1..=*ends.end()).next().is_some(),
            Side::Sell => self.valid(*ends.start()..=order.limit - 1).next().is_some(),
        };
        let limits = self.orders.iter().filter(|it| !it.is_market && prices.contains(&it.limit));
        limits.filter(is_short_of_end).map(|order| order.limit).collect()
    }

    fn valid(&self, prices: Prices) -> impl Iterator<Item = i64> {
        prices.filter(|price| (self.is_on_tick_table)(*price))
    }

    fn has_market_orders(&self) -> bool {
        self.orders.iter().any(|order| order.is_market)
    }

    fn limits_alone(&self) -> Self {
        let mut call = self.clone();
        call.orders.retain(|order| !order.is_market);
        call
    }

    fn lots_at(&self, side: Side, price: i64) -> i64 {
        self.lots(|order| order.side == side && order.takes(price))
    }

    fn lots(&self, counts: impl Fn(&CallOrder) -> bool) -> i64 {
        self.orders.iter().filter(|order| counts(order)).map(|order| order.lots).sum()
    }
}

/// Between two of the prices, the lower one.
fn nearest(prices: &[i64], wanted: i64) -> i64 {
    *prices.iter().rfind(|price| **price <= wanted).unwrap_or(&prices[0])
}

fn sign(side: Side) -> i64 {
    if side == Side::Buy { 1 } else { -1 }
}
