//! Price levels of the public books, added up from the feed's messages.
//!
//! The engine's own levels cannot serve: they include what icebergs hide.

use engine::Engine;
use engine::state::book::slot::{OrderId, slot_of};
use marketdata::BookMessage;
use sbe_schemas::types::Side;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

/// Price and quantity, mantissas of 10⁻⁸.
pub type Level = (i64, i128);

/// What the public orders of all instruments show, by their slot in the engine. The message of a
/// delete has neither price nor quantity.
#[derive(Default)]
pub(super) struct ShownOrders(Vec<Shown>);

#[derive(Clone, Copy, Default)]
struct Shown {
    price: i64,
    qty: i64,
}

impl ShownOrders {
    fn of(&mut self, id: OrderId) -> &mut Shown {
        let slot = slot_of(id).0 as usize;
        if slot >= self.0.len() {
            self.0.resize(slot + 1, Shown::default());
        }
        &mut self.0[slot]
    }
}

/// The sums of an instrument's public orders by price.
#[derive(Debug, Default)]
pub struct Levels {
    bids: BTreeMap<i64, i128>,
    asks: BTreeMap<i64, i128>,
}

impl Levels {
    /// As the engine has them now.
    pub(super) fn of(engine: &Engine, at: usize, orders: &mut ShownOrders) -> Self {
        let mut levels = Self::default();
        let instrument = &engine.instruments()[at];
        for (order, lots) in engine.resting(at) {
            let shown = Shown { price: instrument.price(order.ticks), qty: instrument.qty(lots) };
            *orders.of(order.id) = shown;
            levels.add(order.side, shown.price, shown.qty.into());
        }
        levels
    }

    /// Applies a message of the feed, and passes on each level that it touches.
    pub(super) fn apply(
        &mut self,
        message: &BookMessage,
        orders: &mut ShownOrders,
        mut touch: impl FnMut(Side, i64),
    ) {
        let (id, side, qty) = match message {
            BookMessage::Add(m) => {
                *orders.of(OrderId(m.order_id.get())) = Shown { price: m.price.get(), qty: 0 };
                (m.order_id, m.side, m.qty.get())
            }
            BookMessage::Reduce(m) => (m.order_id, m.side, m.qty.get()),
            BookMessage::Execute(m) => (m.order_id, m.side, m.leaves_qty.get()),
            BookMessage::Delete(m) => (m.order_id, m.side, 0),
            BookMessage::Clear(_) => {
                self.bids.keys().for_each(|price| touch(Side::Buy, *price));
                self.asks.keys().for_each(|price| touch(Side::Sell, *price));
                *self = Self::default();
                return;
            }
            BookMessage::Checksum(_) => return,
        };
        let side = side.known().expect("the engine has written it");
        let order = orders.of(OrderId(id.get()));
        self.add(side, order.price, i128::from(qty) - i128::from(order.qty));
        order.qty = qty;
        touch(side, order.price);
    }

    fn add(&mut self, side: Side, price: i64, qty: i128) {
        let levels = if side == Side::Buy { &mut self.bids } else { &mut self.asks };
        match levels.entry(price) {
            Entry::Vacant(level) => drop(level.insert(qty)),
            Entry::Occupied(level) if *level.get() == -qty => drop(level.remove()),
            Entry::Occupied(mut level) => *level.get_mut() += qty,
        }
    }

    /// The quantity at a price.
    pub(crate) fn qty(&self, side: Side, price: i64) -> i128 {
        let levels = if side == Side::Buy { &self.bids } else { &self.asks };
        levels.get(&price).copied().unwrap_or(0)
    }

    /// The best level of a side; zeros if it is empty.
    pub(crate) fn best(&self, side: Side) -> Level {
        let best = if side == Side::Buy {
            self.bids.last_key_value()
        } else {
            self.asks.first_key_value()
        };
        best.map_or((0, 0), |(price, qty)| (*price, *qty))
    }

    /// Levels of a side, best price first.
    pub fn side(&self, side: Side, most: usize) -> Vec<Level> {
        let level = |(price, qty): (&i64, &i128)| (*price, *qty);
        match side {
            Side::Buy => self.bids.iter().rev().take(most).map(level).collect(),
            Side::Sell => self.asks.iter().take(most).map(level).collect(),
        }
    }
}
