//! §4, the uncross: finds the one price at which most lots trade, and makes the trades.

use super::Oracle;
use super::order::{Order, opposite};
use super::output::Output;
use super::phases::Indicative;
use super::risk::Role;
use super::venue::PriceSource;
use sbe_schemas::types::{OrdStatus, Phase, Side};

impl Oracle {
    /// Market orders first. Only a limit that would still cross the book afterwards precedes them.
    fn next_in_uncross(&self, at: usize, side: Side, price: i64) -> u32 {
        let orders = |side| self.trading_queue(at, side).into_iter().map(|slot| self.order(slot));
        let best = orders(side).next().expect("the volume is there");
        let unfilled = orders(opposite(side)).find(|o| !o.takes(price));
        let crosses = |o: &Order| unfilled.is_some_and(|other| o.takes(other.limit));
        let market = orders(side).find(|o| o.is_market() && o.takes(price));
        market.filter(|market| crosses(market) || !crosses(best)).unwrap_or(best).slot()
    }

    /// The edge of the range, as far as a buyer passes the risk checks above `covered`.
    pub(crate) fn auction_limit(&self, slot: u32, covered: i64) -> i64 {
        let order = self.order(slot);
        let edge = self.instruments[order.instrument].edge(order.side);
        let passes = |limit: &i64| {
            order.side == Side::Sell || *limit <= covered || self.passes_at(slot, *limit)
        };
        (0..=edge).rfind(passes).expect("0 is covered")
    }

    /// Gives the market orders in the book their current limits.
    pub(crate) fn move_market_orders(&mut self, at: usize) {
        for slot in Side::ALL.map(|side| self.trading_queue(at, side)).concat() {
            let order = self.order(slot);
            if !order.is_market() {
                continue;
            }
            let limit = self.auction_limit(slot, order.limit);
            if limit != order.limit {
                self.order_mut(slot).limit = limit;
                self.rest(slot);
            }
        }
    }

    /// Price, volume and surplus if the auction ended now.
    pub(crate) fn indicative(&self, at: usize) -> Indicative {
        let i = &self.instruments[at];
        let [buyers, sellers] = Side::ALL.map(|side| {
            Vec::from_iter(self.trading_queue(at, side).into_iter().map(|slot| self.order(slot)))
        });
        let (Some(bid), Some(offer)) = (buyers.first(), sellers.first()) else {
            return Indicative::default();
        };
        let open = |orders: &[&Order], price| {
            orders.iter().filter(|o| o.takes(price)).map(|o| o.open()).sum::<i64>()
        };
        let volume = |price| open(&buyers, price).min(open(&sellers, price));
        let surplus = |price| open(&buyers, price) - open(&sellers, price);
        let least_surplus = |prices: &[i64]| {
            let least = prices.iter().map(|price| surplus(*price).abs()).min();
            Vec::from_iter(
                prices.iter().copied().filter(|price| Some(surplus(*price).abs()) == least),
            )
        };
        let pressure = |prices: &[i64]| {
            [1, -1]
                .into_iter()
                .find(|sign| prices.iter().all(|price| surplus(*price).signum() == *sign))
        };

        // Rules 1 to 3: volume, range, surplus.
        let Some(lots) = (offer.limit..=bid.limit).map(volume).max() else {
            return Indicative::default();
        };
        let mut prices =
            Vec::from_iter((offer.limit..=bid.limit).filter(|price| volume(*price) == lots));
        if prices.iter().any(|price| i.is_in_range(*price)) {
            prices.retain(|price| i.is_in_range(*price));
        }
        let mut best = least_surplus(&prices);
        let mut direction = pressure(&best);

        // Rule 4: a surplus moves the price only between named limits.
        let limits = || buyers.iter().chain(&sellers).filter(|o| !o.is_market());
        let named = || limits().filter(|o| !o.takes(i.extreme(o.side))).map(|o| o.limit);
        if limits().next().is_none() {
            if i.market.is_none() {
                return Indicative::default();
            }
            direction = None;
        }
        if let (Some(_), Some(lowest), Some(highest)) = (direction, named().min(), named().max()) {
            prices.retain(|price| (lowest..=highest).contains(price));
            if !prices.is_empty() {
                best = least_surplus(&prices);
                direction = pressure(&best);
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
        Indicative { price: Some(price), lots, surplus: surplus(price) }
    }

    /// Makes the trades at that price, then sends AuctionResult.
    pub(crate) fn uncross(&mut self, at: usize, next: Phase) {
        let Indicative { price, lots, .. } = self.indicative(at);
        if let Some(price) = price {
            let mut left = lots;
            self.fills = 0;
            while left > 0 {
                left -= self.uncross_one(at, price, left);
            }
            if next == Phase::Continuous {
                self.see_trade(at, price);
            }
        }
        let i = &self.instruments[at];
        if price.is_none() && i.phase == Phase::Halted {
            return;
        }
        let (price, qty) = (price.map(|price| price * i.tick), lots * i.lot);
        self.emit(Output::AuctionResult { instrument: at as u32 + 1, price, qty });
    }

    /// Trades the best buyer with the best seller, for the smaller of their two shown parts.
    fn uncross_one(&mut self, at: usize, price: i64, left: i64) -> i64 {
        let buyer = self.next_in_uncross(at, Side::Buy, price);
        let seller = self.next_in_uncross(at, Side::Sell, price);
        let parts = [buyer, seller].map(|slot| self.order(slot).part);
        let slice = left.min(parts[0]).min(parts[1]);
        let whole = left.min(self.order(buyer).open()).min(self.order(seller).open());
        let lots = if self.fills < self.limits.fills_max { slice } else { whole };
        self.fills += 1;
        self.end_other(buyer);
        self.end_other(seller);
        let trade_id = self.next_trade_id();
        self.instruments[at].set_price(PriceSource::Auction(trade_id), price);
        self.fill(buyer, price, lots);
        self.fill(seller, price, lots);
        let shown = [buyer, seller]
            .into_iter()
            .filter(|slot| lots == slice && self.order(*slot).is_public());
        let shown: Vec<u32> = shown.collect();
        if shown.is_empty() {
            self.publish_trade(at, 0, trade_id, price, lots);
        }
        shown.into_iter().for_each(|slot| self.publish_executed(slot, trade_id, price, lots));
        for (slot, part) in [buyer, seller].into_iter().zip(parts).filter(|_| lots > slice) {
            let order = self.order_mut(slot);
            order.part = part.min(order.open());
            if order.part == 0 { self.unrest(slot) } else { self.publish_reduced(slot, part) }
        }
        self.settle(buyer, price, lots, trade_id, Role::Uncross);
        self.settle(seller, price, lots, trade_id, Role::Uncross);
        for slot in [buyer, seller] {
            if self.order(slot).open() == 0 {
                self.forget(slot, OrdStatus::Filled);
            }
        }
        self.refresh(buyer);
        self.refresh(seller);
        lots
    }
}
