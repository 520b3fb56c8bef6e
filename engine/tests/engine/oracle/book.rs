//! §2: the queues of an instrument, and the feed messages about them.

use super::Oracle;
use super::order::{Class, Order, Place};
use super::output::Output;
use sbe_schemas::types::Side;
use std::cmp::Reverse;

impl Oracle {
    /// The resting orders of a side in the order in which they trade: by price, then class, then
    /// age. All-or-none orders are last at their price; [`Oracle::next_maker`] decides whether they
    /// trade.
    pub(crate) fn queue(&self, at: usize, side: Side) -> Vec<u32> {
        let rests = |o: &&Order| o.instrument == at && o.side == side && o.place == Place::Book;
        let mut queue: Vec<&Order> = self.orders.values().filter(rests).collect();
        queue.sort_by_key(|o| {
            let from_best = if side == Side::Buy { Reverse(o.limit) } else { Reverse(-o.limit) };
            (from_best, o.class(), o.age)
        });
        queue.into_iter().map(Order::slot).collect()
    }

    /// The same without all-or-none orders.
    pub(crate) fn trading_queue(&self, at: usize, side: Side) -> Vec<u32> {
        let mut queue = self.queue(at, side);
        queue.retain(|slot| self.order(*slot).class() != Class::AllOrNone);
        queue
    }

    /// Best price of a side: shown and hidden orders, not all-or-none (§1).
    pub(crate) fn best(&self, at: usize, side: Side) -> Option<i64> {
        self.trading_queue(at, side).first().map(|slot| self.order(*slot).limit)
    }

    /// §1: the price of its own side that can move the bound of an order of `lots`.
    pub(crate) fn own_quote(&self, at: usize, side: Side, lots: i64) -> Option<i64> {
        if self.instruments[at].market.is_none() {
            return self.best(at, side);
        }
        let mut sum = 0;
        let orders = self.queue(at, side).into_iter().map(|slot| self.order(slot));
        let enough = orders.filter(|order| order.is_public()).find(|order| {
            sum += order.open();
            i128::from(sum) * 100 > i128::from(lots)
        });
        enough.map(|order| order.limit)
    }

    /// Puts an order at the back of its price.
    pub(crate) fn rest(&mut self, slot: u32) {
        let order = self.order(slot);
        let part = match order.display {
            // It shows up to the next multiple of DisplayQty, counted from its first fill.
            Some(display) if self.instruments[order.instrument].iceberg_counts_fills => {
                ((order.filled / display + 1) * display - order.filled).min(order.open())
            }
            _ => order.next_part(),
        };
        if order.is_market() {
            self.schedule_collar(order.instrument);
        }
        self.show(slot, part);
    }

    fn show(&mut self, slot: u32, part: i64) {
        let age = self.next_age();
        let order = self.order_mut(slot);
        (order.place, order.age, order.part) = (Place::Book, age, part);
        self.publish_added(slot);
    }

    /// Removes an order from the queue it is in.
    pub(crate) fn unrest(&mut self, slot: u32) {
        let order = self.order(slot);
        let is_reported = self.cleared.contains(&order.instrument);
        if order.is_public() && !is_reported {
            let (instrument, side) = (order.instrument as u32 + 1, order.side);
            self.emit(Output::OrderDelete { instrument, side, order_id: self.order(slot).id });
        }
        self.order_mut(slot).place = Place::Arriving;
    }

    fn publish_added(&mut self, slot: u32) {
        let order = self.order(slot);
        if !order.is_public() {
            return;
        }
        let i = &self.instruments[order.instrument];
        self.emit(Output::OrderAdd {
            instrument: order.instrument as u32 + 1,
            side: order.side,
            order_id: order.id,
            price: order.limit * i.tick,
            qty: order.part * i.lot,
        });
    }

    /// Publishes that an order has less open quantity at the same place; it showed `before`.
    pub(crate) fn publish_reduced(&mut self, slot: u32, before: i64) {
        let order = self.order(slot);
        if !order.is_public() || order.part == before {
            return;
        }
        self.emit(Output::OrderReduce {
            instrument: order.instrument as u32 + 1,
            side: order.side,
            order_id: order.id,
            qty: order.part * self.instruments[order.instrument].lot,
        });
    }

    /// Updates the book after a resting order has traded; the caller has published the trade. The
    /// next part of an iceberg goes to the back, and a filled order leaves the book.
    pub(crate) fn refresh(&mut self, slot: u32) {
        if self.orders.get(&slot).is_some_and(|o| o.part == 0 && o.open() > 0) {
            self.show(slot, self.order(slot).next_part());
        }
    }
}
