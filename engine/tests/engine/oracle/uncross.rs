//! §4.3: the limits of market orders in a call, and the trades of the uncross.

use super::Oracle;
use super::order::{Order, opposite};
use super::output::Output;
use super::phases::Indicative;
use super::risk::Role;
use super::venue::PriceSource;
use sbe_schemas::types::{OrdStatus, Phase, Side};

impl Oracle {
    /// Market orders first. Only a limit that would still cross the book afterwards precedes them.
    fn next_in_uncross(&self, at: usize, side: Side, price: i64, is_confined: bool) -> u32 {
        let orders = |side| self.trading_queue(at, side).into_iter().map(|slot| self.order(slot));
        let best = orders(side).next().expect("the volume is there");
        let unfilled = orders(opposite(side)).find(|o| !o.takes(price));
        let crosses = |o: &Order| unfilled.is_some_and(|other| o.takes(other.limit));
        let market = orders(side).find(|o| o.is_market() && o.takes(price));
        market
            .filter(|market| is_confined || crosses(market) || !crosses(best))
            .unwrap_or(best)
            .slot()
    }

    /// The edge, within the order's protection, and as far as a buyer passes the risk checks above
    /// `covered`.
    pub(crate) fn auction_limit(&self, slot: u32, covered: i64) -> i64 {
        let order = self.order(slot);
        let without_edge = if order.side == Side::Buy { order.limit } else { 1 };
        let edge = self.instruments[order.instrument].edge(order.side).unwrap_or(without_edge);
        self.covered_limit(slot, covered, edge)
    }

    fn covered_limit(&self, slot: u32, covered: i64, wanted: i64) -> i64 {
        let order = self.order(slot);
        let protected = order.protected.unwrap_or(wanted);
        if order.side == Side::Sell {
            return wanted.max(protected);
        }
        let passes = |limit: &i64| *limit <= covered || self.passes_at(slot, *limit);
        (0..=wanted.min(protected)).rfind(passes).expect("0 is covered")
    }

    /// Gives the market orders in the book their current limits.
    pub(crate) fn move_market_orders(&mut self, at: usize) {
        self.set_market_limits(at, |oracle, order| oracle.auction_limit(order.slot(), order.limit));
    }

    /// Before an uncross, an order without an edge goes as far as it can.
    pub(crate) fn move_market_orders_for_uncross(&mut self, at: usize) {
        self.set_market_limits(at, |oracle, order| {
            let i = &oracle.instruments[order.instrument];
            let wanted = i.edge(order.side).unwrap_or(i.last_price(order.side));
            oracle.covered_limit(order.slot(), order.limit, wanted)
        });
    }

    fn set_market_limits(&mut self, at: usize, limit_of: fn(&Self, &Order) -> i64) {
        for slot in Side::ALL.map(|side| self.trading_queue(at, side)).concat() {
            let order = self.order(slot);
            if !order.is_market() {
                continue;
            }
            let limit = limit_of(self, order);
            if limit != order.limit {
                self.order_mut(slot).limit = limit;
                self.rest(slot);
            }
        }
    }

    /// Makes the trades at that price, then sends AuctionResult.
    pub(crate) fn uncross(&mut self, at: usize, next: Phase) {
        let is_confined = self.is_confined(at, next);
        let Indicative { price, lots, .. } = self.equilibrium(at, is_confined);
        if let Some(price) = price {
            let mut left = lots;
            self.fills = 0;
            while left > 0 {
                left -= self.uncross_one(at, price, left, is_confined);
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
    fn uncross_one(&mut self, at: usize, price: i64, left: i64, is_confined: bool) -> i64 {
        let buyer = self.next_in_uncross(at, Side::Buy, price, is_confined);
        let seller = self.next_in_uncross(at, Side::Sell, price, is_confined);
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
