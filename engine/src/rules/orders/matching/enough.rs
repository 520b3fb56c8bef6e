//! Whether enough trades at once: for fill-or-kill, all-or-none and MinQty (docs/rulebook.md §1.2,
//! step 3).
//!
//! Open quantities are added up by price, not by order. Only at the price of the first order of the
//! same owner are the orders before it counted one by one, and no more than a fixed number of them.
//! Called by `mod.rs`.

use crate::state::book::slot::Slot;
use crate::state::book::{Kind, Taker};
use crate::state::engine::Engine;
use crate::state::orders::table::Order;
use sbe_schemas::types::{SelfTrade, Side};

impl Engine {
    /// Whether `needed` lots can trade at once, without orders of the same owner.
    pub(super) fn is_enough(&self, order: &Order, taker: &Taker, needed: i64) -> bool {
        let Order { instrument: at, side, ticks, .. } = *order;
        let reachable = |ticks, enough| self.books.reachable(at.0, side, ticks, enough);
        if taker.self_trade == SelfTrade::Allow {
            return reachable(ticks, needed) >= needed;
        }
        // The own order that it meets first: place, price and kind.
        let (mut own_lots, mut first) = (0, None::<((u32, u32), u32, Kind)>);
        for owner in self.owners.all() {
            let mut next = owner.orders.first().filter(|first| self.books.is_own(taker, *first));
            while let Some(slot) = next {
                next = self.orders.own_after(slot);
                if let Some((kind, lots)) = self.reachable_lots(order, slot) {
                    own_lots += lots;
                    let ticks = self.orders.get(slot).ticks;
                    let place = (distance(side, ticks), kind as u32);
                    if first.is_none_or(|other| place < other.0) {
                        first = Some((place, ticks, kind));
                    }
                }
            }
        }
        match first {
            None => reachable(ticks, needed) >= needed,
            Some(_) if taker.self_trade == SelfTrade::CancelOldest => {
                reachable(ticks, i64::MAX) - own_lots >= needed
            }
            // Earlier rules refused it, wherever the own order was.
            Some(_) if !self.rules.counts_liquidity_before_own_order() => false,
            Some((_, ticks, kind)) => {
                let better = match side {
                    Side::Buy => ticks - 1,
                    Side::Sell => ticks + 1,
                };
                let before = reachable(better, needed);
                before >= needed
                    || before + self.books.before_own(taker, ticks, kind, needed - before) >= needed
            }
        }
    }

    /// Kind and tradable lots of a resting order for `order`, 0 lots for an all-or-none order;
    /// `None`: it is out of reach.
    fn reachable_lots(&self, order: &Order, resting: Slot) -> Option<(Kind, i64)> {
        let other = self.orders.get(resting);
        let within = match order.side {
            Side::Buy => other.ticks <= order.ticks,
            Side::Sell => other.ticks >= order.ticks,
        };
        let (low, high) = self.books.book(order.instrument.0).band();
        let here = other.instrument == order.instrument
            && other.side != order.side
            && (low..=high).contains(&other.ticks);
        match self.books.resting_as(resting) {
            Some(kind @ (Kind::Shown | Kind::Hidden)) if within && here => {
                Some((kind, self.books.open_lots(resting)))
            }
            Some(Kind::Whole) if within && here => Some((Kind::Whole, 0)),
            _ => None,
        }
    }
}

/// Smaller for a price that an arriving order of `side` meets earlier.
fn distance(side: Side, ticks: u32) -> u32 {
    match side {
        Side::Buy => ticks,
        Side::Sell => u32::MAX - ticks,
    }
}
