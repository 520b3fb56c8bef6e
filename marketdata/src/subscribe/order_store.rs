//! The orders of one book: a slab, a hash index by OrderID, and price levels with totals and a queue.
//!
//! ```text
//! index: OrderID ─► node ◄─► node ◄─► node     a queue, oldest first
//! ladder: price ─► queue ─────┴────────┘       with the level's totals
//! ```
//! Only a new order, or the last one of its level, searches a tree. The index is never iterated, so
//! no result depends on a hash. `book.rs` has checked every change.

use super::look_ahead::prefetch;
use crate::book::{Level, RestingOrder};
use hashbrown::HashTable;
use sbe_schemas::checksum::mix;
use sbe_schemas::types::{Decimal8, Side};
use slab::Slab;
use std::collections::BTreeMap;
use std::hint::black_box;
use std::num::NonZeroU32;
use std::ops::Bound;
use zerocopy::native_endian::I128;

/// Slots have 32 bits.
pub(super) const ORDERS_MAX: usize = u32::MAX as usize - 1;
/// One order in so many is a signpost.
const SIGNPOST_SPACING: u64 = 64;
/// A slab grows by at least so many entries.
const GROWTH_MIN: usize = 4;
/// A store of up to so many orders is never compacted.
const CAPACITY_KEPT: usize = 8;

/// Where an order is in the slab. It is valid until any order is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Slot(NonZeroU32);

impl Slot {
    fn of_key(key: usize) -> Self {
        Self(NonZeroU32::MIN.saturating_add(key as u32))
    }

    fn key(self) -> usize {
        self.0.get() as usize - 1
    }
}

#[derive(Clone)]
struct Node {
    order: RestingOrder,
    queue: u32,
    previous: Option<Slot>,
    next: Option<Slot>,
}

/// The orders of one price level.
#[derive(Clone, Default)]
struct Queue {
    /// Without the alignment of an `i128`, which would add half to the size.
    qty: I128,
    orders: u32,
    first: Option<Slot>,
    last: Option<Slot>,
}

impl Queue {
    fn level(&self, price: Decimal8) -> Level {
        Level { price, qty: self.qty.get(), orders: self.orders }
    }
}

/// It has the hash, so that a growing index reads no order.
#[derive(Clone, Copy)]
struct IndexEntry {
    hash: IdHash,
    slot: Slot,
}

#[derive(Clone, Copy, PartialEq)]
struct IdHash(u32);

impl IdHash {
    fn of(order_id: u64) -> Self {
        Self(mix(0, order_id) as u32)
    }

    /// The table uses the lowest and the highest bits.
    fn wide(self) -> u64 {
        u64::from(self.0) << 32 | u64::from(self.0)
    }
}

/// A price of one side: lower is better.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank(i64);

impl Rank {
    /// `!` reverses the order of all i64 without overflow, so the highest bid comes first.
    fn of(side: Side, price: Decimal8) -> Self {
        Self(if side == Side::Buy { !price.get() } else { price.get() })
    }

    fn price(self, side: Side) -> Decimal8 {
        Decimal8::new(if side == Side::Buy { !self.0 } else { self.0 })
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    queue: u32,
    priority: u64,
}

impl Place {
    fn is_signpost(self) -> bool {
        mix(0, self.priority).is_multiple_of(SIGNPOST_SPACING)
    }
}

#[derive(Clone)]
pub(super) struct OrderStore {
    nodes: Slab<Node>,
    index: HashTable<IndexEntry>,
    queues: Slab<Queue>,
    /// The queues of the bids, and of the asks.
    ladders: [BTreeMap<Rank, u32>; 2],
    /// A sample of the orders, from which any place in a long queue is a short walk away.
    signposts: BTreeMap<Place, Slot>,
    /// No order has a later priority. A new one usually has, and joins its queue without a search.
    priority_max: u64,
}

impl OrderStore {
    pub(super) const fn new() -> Self {
        Self {
            nodes: Slab::new(),
            index: HashTable::new(),
            queues: Slab::new(),
            ladders: [BTreeMap::new(), BTreeMap::new()],
            signposts: BTreeMap::new(),
            priority_max: 0,
        }
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        self.nodes.len()
    }

    pub(super) fn find(&self, order_id: u64) -> Option<Slot> {
        let hash = IdHash::of(order_id);
        let is_it = |it: &IndexEntry| it.hash == hash && self.order(it.slot).order_id == order_id;
        self.index.find(hash.wide(), is_it).map(|entry| entry.slot)
    }

    #[inline]
    pub(super) fn order(&self, slot: Slot) -> &RestingOrder {
        &self.nodes[slot.key()].order
    }

    /// Whether an order has this side, price and priority already.
    pub(super) fn has_place_of(&self, order: &RestingOrder) -> bool {
        if order.priority > self.priority_max {
            return false;
        }
        let Some(queue) = self.queue_at(order.side, order.price) else { return false };
        let last = self.last_until(Place { queue, priority: order.priority });
        last.is_some_and(|slot| self.order(slot).priority == order.priority)
    }

    /// The levels that are worse than `price`, or all, best first.
    pub(super) fn levels(
        &self,
        side: Side,
        price: Option<Decimal8>,
    ) -> impl Iterator<Item = Level> {
        self.queues_after(side, price).map(|(price, queue)| queue.level(price))
    }

    /// The orders of those levels.
    pub(super) fn orders(
        &self,
        side: Side,
        price: Option<Decimal8>,
    ) -> impl Iterator<Item = &RestingOrder> {
        self.queues_after(side, price).flat_map(|(_, queue)| self.orders_from(queue.first))
    }

    /// The orders at `price` with a later priority.
    pub(super) fn rest_of_queue(
        &self,
        side: Side,
        price: Decimal8,
        priority: u64,
    ) -> impl Iterator<Item = &RestingOrder> {
        let first = |queue| self.successor(queue, self.last_until(Place { queue, priority }));
        self.orders_from(self.queue_at(side, price).and_then(first))
    }

    /// Adds an order with a new id. Each change returns the level as it is afterwards.
    pub(super) fn insert(&mut self, order: RestingOrder) -> Level {
        let entry = self.ladders[ladder_of(order.side)].entry(Rank::of(order.side, order.price));
        let queue = *entry.or_insert_with(|| push(&mut self.queues, Queue::default()) as u32);
        let place = Place { queue, priority: order.priority };
        let mut previous = self.queues[queue as usize].last;
        let mut next = None;
        if order.priority > self.priority_max {
            self.priority_max = order.priority;
        } else {
            previous = self.last_until(place);
            next = self.successor(queue, previous);
        }
        let slot = Slot::of_key(push(&mut self.nodes, Node { order, queue, previous, next }));
        self.link(queue, previous, Some(slot));
        self.link(queue, Some(slot), next);

        let hash = IdHash::of(order.order_id);
        self.index.insert_unique(hash.wide(), IndexEntry { hash, slot }, |it| it.hash.wide());
        if place.is_signpost() {
            self.signposts.insert(place, slot);
        }
        let totals = &mut self.queues[queue as usize];
        totals.qty += i128::from(order.qty.get());
        totals.orders += 1;
        totals.level(order.price)
    }

    pub(super) fn set_qty(&mut self, slot: Slot, qty: Decimal8) -> Level {
        let Node { order, queue, .. } = &mut self.nodes[slot.key()];
        let totals = &mut self.queues[*queue as usize];
        totals.qty += i128::from(qty.get()) - i128::from(order.qty.get());
        order.qty = qty;
        totals.level(order.price)
    }

    pub(super) fn remove(&mut self, slot: Slot) -> Level {
        let Node { order, queue, previous, next } = self.nodes.remove(slot.key());
        self.link(queue, previous, next);
        let hash = IdHash::of(order.order_id);
        if let Ok(entry) = self.index.find_entry(hash.wide(), |it| it.slot == slot) {
            entry.remove();
        }
        let place = Place { queue, priority: order.priority };
        if place.is_signpost() {
            self.signposts.remove(&place);
        }

        let totals = &mut self.queues[queue as usize];
        totals.qty -= i128::from(order.qty.get());
        totals.orders -= 1;
        let level = totals.level(order.price);
        if level.orders == 0 {
            self.queues.remove(queue as usize);
            self.ladders[ladder_of(order.side)].remove(&Rank::of(order.side, order.price));
        }
        if self.nodes.capacity() > CAPACITY_KEPT + 4 * self.len() {
            self.compact();
        }
        level
    }

    /// Returns the memory of a book that has shrunk.
    #[cold]
    fn compact(&mut self) {
        let old = std::mem::replace(self, Self::new());
        self.nodes = Slab::with_capacity(old.len());
        self.index = HashTable::with_capacity(old.len());
        for order in old.orders(Side::Buy, None).chain(old.orders(Side::Sell, None)) {
            self.insert(*order);
        }
    }

    /// Makes two orders neighbours. `None` is an end of the queue.
    fn link(&mut self, queue: u32, earlier: Option<Slot>, later: Option<Slot>) {
        match earlier {
            Some(slot) => self.nodes[slot.key()].next = later,
            None => self.queues[queue as usize].first = later,
        }
        match later {
            Some(slot) => self.nodes[slot.key()].previous = earlier,
            None => self.queues[queue as usize].last = earlier,
        }
    }

    /// The last order of a queue that is not after this place.
    fn last_until(&self, place: Place) -> Option<Slot> {
        let is_reached = |slot: &Slot| self.order(*slot).priority <= place.priority;
        let last = self.queues[place.queue as usize].last?;
        if is_reached(&last) {
            return Some(last);
        }
        let signpost = self.signposts.range(Place { priority: 0, ..place }..=place).next_back();
        let mut found = signpost.map(|(_, slot)| *slot);
        while let Some(next) = self.successor(place.queue, found).filter(is_reached) {
            found = Some(next);
        }
        found
    }

    /// The order after `slot`, or the first of the queue.
    fn successor(&self, queue: u32, slot: Option<Slot>) -> Option<Slot> {
        match slot {
            Some(slot) => self.nodes[slot.key()].next,
            None => self.queues[queue as usize].first,
        }
    }

    fn queue_at(&self, side: Side, price: Decimal8) -> Option<u32> {
        self.ladders[ladder_of(side)].get(&Rank::of(side, price)).copied()
    }

    fn queues_after(
        &self,
        side: Side,
        price: Option<Decimal8>,
    ) -> impl Iterator<Item = (Decimal8, &Queue)> {
        let from = price.map_or(Bound::Unbounded, |price| Bound::Excluded(Rank::of(side, price)));
        let queues = self.ladders[ladder_of(side)].range((from, Bound::Unbounded));
        queues.map(move |(rank, queue)| (rank.price(side), &self.queues[*queue as usize]))
    }

    fn orders_from(&self, first: Option<Slot>) -> impl Iterator<Item = &RestingOrder> {
        let slots = std::iter::successors(first, |slot| self.nodes[slot.key()].next);
        slots.map(|slot| self.order(slot))
    }
}

/// For `look_ahead.rs`. Slabs and the index give no addresses to prefetch, so these load a value.
impl OrderStore {
    #[inline]
    pub(super) fn prefetch(&self) {
        prefetch(&self.nodes);
        prefetch(&self.index);
        prefetch(&self.ladders[1]);
        prefetch(&self.priority_max);
    }

    /// As [`Self::find`], without reading the order.
    #[inline]
    pub(super) fn probable_slot(&self, order_id: u64) -> Option<Slot> {
        let hash = IdHash::of(order_id);
        self.index.find(hash.wide(), |_| true).map(|entry| entry.slot)
    }

    #[inline]
    pub(super) fn load_insertion(&self, order_id: u64) {
        black_box(self.probable_slot(order_id));
        black_box(self.nodes.contains(self.nodes.vacant_key()));
        black_box(self.queues.contains(self.queues.vacant_key()));
    }

    /// Loads the path to the best prices, which is most of a small tree.
    #[inline]
    pub(super) fn load_ladders(&self) {
        for ladder in &self.ladders {
            let Some((rank, queue)) = ladder.first_key_value() else { continue };
            prefetch(rank);
            prefetch(queue);
        }
    }

    #[inline]
    pub(super) fn load_order(&self, slot: Slot) {
        black_box(self.nodes.get(slot.key()).map(|node| node.order.order_id));
    }

    #[inline]
    pub(super) fn load_neighbours(&self, slot: Slot) {
        let Some(node) = self.nodes.get(slot.key()) else { return };
        black_box(self.nodes.contains(node.previous.unwrap_or(slot).key()));
        black_box(self.nodes.contains(node.next.unwrap_or(slot).key()));
        black_box(self.queues.contains(node.queue as usize));
    }
}

fn ladder_of(side: Side) -> usize {
    usize::from(side == Side::Sell)
}

/// The slab grows by a quarter. Doubling would leave up to half of its memory unused.
fn push<T>(slab: &mut Slab<T>, value: T) -> usize {
    if slab.len() == slab.capacity() {
        slab.reserve_exact(GROWTH_MIN.max(slab.len() / 4));
    }
    slab.insert(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_follows_the_number_of_orders_up_and_down() {
        let bytes = |store: &OrderStore| {
            store.nodes.capacity() * size_of::<Node>() + store.index.allocation_size()
        };
        let one = Decimal8::new(1);
        let mut store = OrderStore::new();
        for id in 0..10_000 {
            store.insert(RestingOrder {
                order_id: id,
                side: Side::Buy,
                price: one,
                qty: one,
                priority: id,
            });
            assert!(bytes(&store) <= 300 + 92 * store.len());
        }
        assert!((100..220).contains(&store.signposts.len()));
        for id in 0..10_000 {
            store.remove(store.find(id).unwrap());
        }
        assert!(store.nodes.capacity() <= CAPACITY_KEPT && store.signposts.is_empty());
        assert!(bytes(&store) <= 92 * CAPACITY_KEPT, "{}", bytes(&store));
    }
}
