//! §4.3: the limits of market orders in a call, and the trades of the uncross.

use super::Oracle;
use super::order::Order;
use super::output::Output;
use super::phases::Indicative;
use super::risk::Role;
use super::venue::{MS, PriceSource};
use sbe_schemas::types::{OrdStatus, Phase, Side};

impl Oracle {
    fn next_in_uncross(&self, at: usize, side: Side, price: i64) -> u32 {
        let orders = self.trading_queue(at, side).into_iter().map(|slot| self.order(slot));
        let rank = |o: &&Order| (o.in_call().rank(price), o.class(), o.age);
        orders.filter(|o| o.takes(price)).min_by_key(rank).expect("the volume is there").slot()
    }

    /// The collar, within the order's protection, and as far as a buyer passes the risk checks
    /// above `covered`.
    pub(crate) fn auction_limit(&self, slot: u32, covered: i64) -> i64 {
        let order = self.order(slot);
        let without_collar = if order.side == Side::Buy { order.limit } else { 1 };
        let collar =
            self.instruments[order.instrument].collar(order.side).unwrap_or(without_collar);
        self.covered_limit(slot, covered, collar)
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

    /// Before an uncross, an order without a collar goes as far as it can.
    pub(crate) fn move_market_orders_for_uncross(&mut self, at: usize) {
        self.set_market_limits(at, |oracle, order| {
            let i = &oracle.instruments[order.instrument];
            let wanted = i.collar(order.side).unwrap_or(i.last_price(order.side));
            oracle.covered_limit(order.slot(), order.limit, wanted)
        });
    }

    fn set_market_limits(&mut self, at: usize, limit_of: fn(&Self, &Order) -> i64) {
        let i = &self.instruments[at];
        let call = self.call(at, i, Phase::Continuous);
        let centre = call.centre();
        let collar = Side::ALL.map(|side| call.quoted_collar(side));
        let is_quoted = collar != Side::ALL.map(|side| call.collar(centre, side));
        let i = &mut self.instruments[at];
        i.moved_centre = centre.filter(|_| centre != i.market);
        i.quoted_collar = is_quoted.then_some(collar);
        for slot in self.market_orders(at) {
            self.order_mut(slot).limit = limit_of(self, self.order(slot));
        }
    }

    /// Buyers by age, then sellers by age.
    fn market_orders(&self, at: usize) -> Vec<u32> {
        let mut slots = Side::ALL.map(|side| self.trading_queue(at, side)).concat();
        slots.retain(|slot| self.order(*slot).is_market());
        slots.sort_by_key(|slot| (self.order(*slot).side == Side::Sell, self.order(*slot).age));
        slots
    }

    pub(crate) fn schedule_collar(&mut self, at: usize) {
        self.instruments[at].collar_due.get_or_insert((self.now + 1).next_multiple_of(1000 * MS));
    }

    pub(crate) fn fire_collar(&mut self, at: usize) {
        self.instruments[at].collar_due = None;
        self.move_market_orders(at);
        if !self.market_orders(at).is_empty() {
            self.schedule_collar(at);
        }
    }

    /// Makes the trades at that price, then sends AuctionResult.
    pub(crate) fn uncross(&mut self, at: usize, next: Phase) {
        let Indicative { price, lots, .. } = self.call(at, &self.instruments[at], next).result();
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
