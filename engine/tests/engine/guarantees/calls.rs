//! What an uncross must not do to the orders that were in the book before it.

use super::{Guarantee, beyond, factor_two};
use engine::Engine;
use engine::state::book::Kind;
use engine::state::orders::cl_ord_ids::Id;
use sbe_schemas::types::Side;
use std::collections::BTreeSet;

#[derive(Clone, Copy)]
struct BookOrder {
    id: u64,
    side: Side,
    limit: i64,
    open_qty: i64,
    is_market: bool,
    /// Of a market order: the sequence at which it was first seen.
    since: u64,
    name: Id,
    /// A replace may or may not have kept its age.
    is_replaced: bool,
    filled_qty: i64,
}

/// The book after the last command, in wire decimals.
#[derive(Default)]
pub(crate) struct ObservedBook {
    orders: Vec<BookOrder>,
    /// Without one, all prices.
    range: [i64; 2],
    market_price: Option<i64>,
}

impl ObservedBook {
    pub(crate) fn observe(&mut self, engine: &Engine, index: u32) {
        let instrument = &engine.instruments()[index as usize];
        let before = std::mem::take(&mut self.orders);
        for kind in [Kind::Shown, Kind::Hidden] {
            for slot in Side::ALL.into_iter().flat_map(|it| engine.books().walk(index, kind, it)) {
                let order = engine.order(slot);
                let known = before.iter().find(|it| order.is_market() && it.id == order.id.0);
                self.orders.push(BookOrder {
                    id: order.id.0,
                    side: order.side,
                    limit: instrument.price(order.ticks),
                    open_qty: instrument.qty(order.open_lots()),
                    is_market: order.is_market(),
                    since: known.map_or(engine.seq(), |it| it.since),
                    name: order.cl_ord_id,
                    is_replaced: known
                        .is_some_and(|it| it.is_replaced || it.name != order.cl_ord_id),
                    filled_qty: 0,
                });
            }
        }
        let range = instrument.auction_range().map_or([1, instrument.ticks_max], <[i64; 2]>::from);
        self.range = range.map(|ticks| instrument.price(ticks));
        let has_collar = instrument.market_price() != 0 && instrument.ticks_below == 0;
        self.market_price = has_collar.then(|| instrument.price(instrument.market_price()));
    }

    /// Something else than an uncross has changed or ended an order.
    pub(super) fn forget(&mut self, order_id: u64) {
        self.orders.retain(|order| order.id != order_id);
    }

    pub(crate) fn on_fill(&mut self, order_id: u64, qty: i64) {
        if let Some(order) = self.orders.iter_mut().find(|order| order.id == order_id) {
            order.filled_qty += qty;
        }
    }

    /// The guarantees that the fills of an uncross break.
    pub(crate) fn judge(&mut self, price: i64) -> BTreeSet<Guarantee> {
        let orders = std::mem::take(&mut self.orders);
        let unfilled = || orders.iter().filter(|order| order.filled_qty < order.open_qty);
        let mut broken = BTreeSet::new();
        for order in unfilled().filter(|it| !it.is_market && beyond(it.side, it.limit, price)) {
            if self.range[0] < order.limit && order.limit < self.range[1] {
                broken.insert(Guarantee::BetterLimitFilled);
            }
        }
        for filled in orders.iter().filter(|order| order.is_market && order.filled_qty > 0) {
            let is_passed_over = |older: &BookOrder| {
                older.is_market
                    && older.side == filled.side
                    && older.since < filled.since
                    && !older.is_replaced
                    && !beyond(older.side, price, older.limit)
            };
            if unfilled().any(is_passed_over) {
                broken.insert(Guarantee::MarketOrdersByAge);
            }
            let is_too_far = |from| beyond(filled.side, price, factor_two(filled.side, from));
            let mut own_limits = orders.iter().filter(|it| it.side == filled.side && !it.is_market);
            if self.market_price.is_some_and(is_too_far)
                && own_limits.all(|it| is_too_far(it.limit))
            {
                broken.insert(Guarantee::MarketOrderWithinFactorTwo);
            }
        }
        broken
    }
}
