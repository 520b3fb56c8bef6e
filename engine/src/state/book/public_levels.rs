//! Reads the public orders of a book level by level, for the snapshot channel.

use super::slot::Slot;
use super::{Kind, ladder_index};
use crate::state::engine::Engine;
use crate::state::orders::table::Order;
use sbe_schemas::types::Side;
use std::cmp::Reverse;

/// Queues that are walked side by side, so that their cache misses overlap.
const QUEUES_AT_ONCE: usize = 16;
/// Levels that are read together, for the same reason.
const LEVELS_AT_ONCE: usize = 32;

/// A price of a book. An order that joins it changes the youngest priority, and one that leaves
/// or shrinks changes the lots. So two equal values nearly always have the same orders.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct PublicLevel {
    side: Side,
    ticks: i64,
    lots: i64,
    oldest: Slot,
    youngest_priority: u64,
}

impl PublicLevel {
    /// Rises in the order of [`public_levels`].
    pub fn sort_key(&self) -> impl Ord + use<> {
        match self.side {
            Side::Buy => (0, Reverse(self.ticks)),
            Side::Sell => (1, Reverse(-self.ticks)),
        }
    }
}

/// The levels of an instrument (number minus 1): bids and then offers, the best first.
pub fn public_levels(engine: &Engine, at: usize) -> impl Iterator<Item = PublicLevel> {
    // After a BookClear, orders that are still to be cancelled are no longer public.
    let is_public = engine.book(at).is_some_and(|book| book.orders != 0);
    let sides: &[Side] = if is_public { &[Side::Buy, Side::Sell] } else { &[] };
    let books = &engine.books;
    let mut unread = sides.iter().flat_map(move |&side| {
        let best = books.books[at].best[ladder_index(Kind::Shown, side)];
        books.levels_down(at as u32, Kind::Shown, side, best).map(move |index| (side, index))
    });
    let next_group = move || {
        let mut group = Vec::with_capacity(LEVELS_AT_ONCE);
        group.extend(unread.by_ref().take(LEVELS_AT_ONCE).inspect(|it| books.prefetch_level(it.1)));
        for (_, index) in &group {
            engine.orders.prefetch(books.pages.level(*index).youngest);
        }
        (!group.is_empty()).then_some(group)
    };
    std::iter::from_fn(next_group).flatten().map(move |(side, index)| {
        let level = books.pages.level(index);
        let youngest = engine.orders.get(level.youngest);
        PublicLevel {
            side,
            ticks: youngest.ticks,
            lots: level.lots,
            oldest: level.oldest,
            youngest_priority: youngest.priority,
        }
    })
}

/// Calls `visit` with the position of a level, each of its orders in priority order, and that
/// order's shown lots.
pub fn visit_orders(
    engine: &Engine,
    levels: &[PublicLevel],
    mut visit: impl FnMut(usize, &Order, i64),
) {
    let mut unvisited = levels.iter().map(|level| level.oldest).enumerate();
    // Each place has the next order of one queue. It is prefetched a whole round before its turn.
    let mut places: Vec<(usize, Slot)> = unvisited.by_ref().take(QUEUES_AT_ONCE).collect();
    for (_, slot) in &places {
        engine.books.prefetch(*slot);
        engine.orders.prefetch(*slot);
    }
    while !places.is_empty() {
        places.retain_mut(|place| {
            let (position, slot) = *place;
            visit(position, engine.orders.get(slot), engine.books.shown_lots(slot));
            let younger = engine.books.nodes[slot.0 as usize].younger.some();
            let Some(next) = younger.map(|slot| (position, slot)).or_else(|| unvisited.next())
            else {
                return false;
            };
            engine.books.prefetch(next.1);
            engine.orders.prefetch(next.1);
            *place = next;
            true
        });
    }
}
