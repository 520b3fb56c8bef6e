//! Prefetches the parts of the books that the next commands will use (`rules/prefetch.rs`).

use super::ladder::LevelSearch;
use super::slot::Slot;
use super::{Books, Kind, ladder_id, ladder_index, opposite};
use crate::collections::prefetch::prefetch;
use crate::state::units::Ticks;
use prefetch_index::prefetch_index;
use sbe_schemas::types::Side;

/// The level that an incoming order will probably use.
#[derive(Clone, Copy, Default)]
pub(crate) struct Destination {
    search: LevelSearch,
    /// The order trades there. Otherwise it rests there.
    pub(crate) trades: bool,
}

impl Books {
    /// Prefetches a book, and its ladders of shown orders.
    #[inline(always)]
    pub(crate) fn prefetch_book(&self, at: u32) {
        let book = self.book(at);
        prefetch(book);
        prefetch(&book.best);
        prefetch(&book.best[ladder_index(Kind::Whole, Side::Sell)]);
        prefetch_index(&self.ladders, ladder_id(at, Kind::Shown, Side::Buy) as usize);
    }

    /// Begins the search for the level of an order. Its book must have been fetched.
    #[inline(always)]
    pub(crate) fn find_destination(&self, at: u32, side: Side, ticks: Ticks) -> Destination {
        let best = self.book(at).best[ladder_index(Kind::Shown, opposite(side))];
        let trades = best >= self.rank(at, Kind::Shown, opposite(side), ticks);
        let rank = if trades { best } else { self.rank(at, Kind::Shown, side, ticks) };
        let ladder = ladder_id(at, Kind::Shown, if trades { opposite(side) } else { side });
        Destination { search: self.pages.begin_search(ladder, rank), trades }
    }

    /// Continues that search, and prefetches the level.
    #[inline(always)]
    pub(crate) fn prefetch_destination(&self, destination: Destination) {
        self.pages.prefetch(self.pages.probable_level(destination.search));
    }

    /// The order that the incoming one will trade with, or rest behind.
    #[inline(always)]
    pub(crate) fn order_at(&self, destination: Destination) -> Slot {
        let level = self.pages.level(self.pages.probable_level(destination.search));
        if destination.trades { level.oldest } else { level.youngest }
    }

    /// Prefetches the hot part of an order.
    #[inline]
    pub fn prefetch(&self, slot: Slot) {
        prefetch_index(&self.nodes, slot.0 as usize);
    }

    /// Prefetches what the removal of this order from its queue will use. The order itself must
    /// have been fetched.
    #[inline]
    pub fn prefetch_neighbours(&self, slot: Slot) {
        let Some(node) = self.nodes.get(slot.0 as usize) else { return };
        prefetch_index(&self.nodes, node.older.0 as usize);
        prefetch_index(&self.nodes, node.younger.0 as usize);
        self.pages.prefetch(node.level);
    }

    /// The next order in the queue at this price; prefetches the one after it.
    #[inline]
    pub(crate) fn next_in_line(&self, slot: Slot) -> Option<(Slot, Option<Slot>)> {
        let next = self.nodes[slot.0 as usize].younger.some()?;
        let after = self.nodes[next.0 as usize].younger.some();
        if let Some(after) = after {
            self.prefetch(after);
        }
        Some((next, after))
    }

    /// Prefetches a level at which an order may rest.
    #[inline]
    pub fn prefetch_level(&self, level: u32) {
        self.pages.prefetch(level);
    }

    /// Prefetches the last order at a level, behind which another may rest.
    #[inline]
    pub fn prefetch_youngest(&self, level: u32) {
        prefetch_index(&self.nodes, self.pages.level(level).youngest.0 as usize);
    }

    /// The level of a price of shown orders, empty or not; `None`: the price does not exist.
    #[inline]
    pub fn level_if_there(&self, at: u32, side: Side, ticks: Ticks) -> Option<u32> {
        let book = self.books.get(at as usize)?;
        if ticks == 0 || ticks >= book.top {
            return None;
        }
        let rank = self.rank(at, Kind::Shown, side, ticks);
        Some(self.ladders[ladder_id(at, Kind::Shown, side) as usize].level_at(&self.pages, rank))
    }
}
