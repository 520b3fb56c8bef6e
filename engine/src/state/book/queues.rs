//! An order joins the queue at its price, shrinks in it, or leaves it.
//!
//! Keeps the sums of levels and pages, the ladder and the book's best prices current. Publishes
//! nothing. Next: `ladder.rs`.

use super::ladder::{PAGE_PRICES, Rank};
use super::slot::Slot;
use super::{Books, KINDS, Kind, LADDERS, LIVE, NOWHERE, Node, RESERVE, Reserve, Slice, ladder_id};
use crate::collections::at::{At, out_of_range};
use crate::state::units::Ticks;
use sbe_schemas::types::Side;

impl Books {
    /// Whether an order can rest at this price: its page exists, or another page is free.
    #[inline]
    pub(crate) fn has_price_room(&self, at: u32, kind: Kind, side: Side, ticks: Ticks) -> bool {
        let rank = self.rank(at, kind, side, ticks);
        self.ladders[ladder_id(at, kind, side) as usize].has_room(&self.pages, rank)
    }

    /// Adds an order with `lots` open at the back of the queue at its price, showing `display_lots`
    /// at a time (`None`: all). `false`: there is no memory for its price
    /// (`Self::has_price_room`), and nothing has changed.
    #[inline(always)]
    #[expect(clippy::too_many_arguments, reason = "a place and what stands there")]
    pub fn rest(
        &mut self,
        slot: Slot,
        at: u32,
        kind: Kind,
        side: Side,
        ticks: Ticks,
        lots: i64,
        display_lots: Option<i64>,
    ) -> bool {
        let slice = display_lots.map(|lots| Slice { lots, first_lots: lots });
        self.rest_sliced(slot, at, kind, side, ticks, lots, slice)
    }

    /// As [`Self::rest`], for an iceberg whose first part may be smaller than the others.
    #[inline(always)]
    #[expect(clippy::too_many_arguments, reason = "as `rest`")]
    pub(crate) fn rest_sliced(
        &mut self,
        slot: Slot,
        at: u32,
        kind: Kind,
        side: Side,
        ticks: Ticks,
        lots: i64,
        slice: Option<Slice>,
    ) -> bool {
        let rank = self.rank(at, kind, side, ticks);
        let ladder_number = ladder_id(at, kind, side);
        if !self.ladders[At(ladder_number)].has_room(&self.pages, rank) {
            return false;
        }
        let shown = slice.map_or(lots, |slice| slice.first_lots.min(lots));
        let node = &mut self.nodes[At(slot.0)];
        node.lots = shown;
        if let Some(Slice { lots: display_lots, .. }) = slice {
            self.reserves[slot.0 as usize] = Reserve { lots: lots - shown, display_lots };
            node.flags = LIVE | if lots > shown { RESERVE } else { 0 };
        } else {
            node.flags = LIVE;
        }
        self.enqueue(slot, ladder_number, rank, lots);
        true
    }

    /// As [`Self::rest`], for an order that shows all its lots, at a price that has room.
    #[inline(always)]
    pub(crate) fn rest_shown(&mut self, slot: Slot, at: u32, side: Side, ticks: Ticks, lots: i64) {
        self.nodes[At(slot.0)].lots = lots;
        let rank = self.rank(at, Kind::Shown, side, ticks);
        self.enqueue(slot, ladder_id(at, Kind::Shown, side), rank, lots);
    }

    /// Puts an order at the back of the queue of its price.
    #[inline(always)]
    pub(super) fn enqueue(&mut self, slot: Slot, ladder_number: u32, rank: Rank, lots: i64) {
        let mut level = self.ladders[At(ladder_number)].level_at(&self.pages, rank);
        if level < PAGE_PRICES {
            level = self.open_page(slot, ladder_number, rank);
        }
        if self.append(slot, level, lots) {
            self.ladders[At(ladder_number)].occupy(&mut self.pages, level);
            let best = &mut self.books[ladder_number as usize / LADDERS].best
                [ladder_number as usize % LADDERS];
            *best = (*best).max(rank);
        }
        self.index_size(slot);
    }

    /// Appends a slot to the queue of a level, which gains `lots`. `true`: the queue was empty.
    #[inline(always)]
    pub(super) fn append(&mut self, slot: Slot, level: u32, lots: i64) -> bool {
        let queue = self.pages.add_lots(level, lots);
        let nodes = self.nodes.as_mut_slice();
        let youngest = std::mem::replace(&mut queue.youngest, slot);
        let was_empty = youngest == Slot::NONE;
        match nodes.get_mut(youngest.0 as usize) {
            Some(youngest) => youngest.younger = slot,
            None => queue.oldest = slot,
        }
        let Some(node) = nodes.get_mut(slot.0 as usize) else { out_of_range() };
        node.older = youngest;
        node.younger = Slot::NONE;
        node.level = level;
        was_empty
    }

    /// Joins the neighbours of a node that leaves its queue. `true`: the queue is empty now.
    #[inline(always)]
    pub(super) fn unlink(&mut self, Node { older, younger, level, .. }: Node) -> bool {
        let nodes = self.nodes.as_mut_slice();
        match nodes.get_mut(older.0 as usize) {
            Some(older) => older.younger = younger,
            None => self.pages.level_mut(level).oldest = younger,
        }
        match nodes.get_mut(younger.0 as usize) {
            Some(younger) => younger.older = older,
            None => self.pages.level_mut(level).youngest = older,
        }
        older == Slot::NONE && younger == Slot::NONE
    }

    /// Removes a resting order from its book. Returns its open lots, including the hidden part.
    #[inline(always)]
    pub fn unrest(&mut self, slot: Slot) -> i64 {
        let open = self.open_lots(slot);
        let node = &mut self.nodes[At(slot.0)];
        let before = *node;
        node.level = NOWHERE;
        self.pages.add_lots(before.level, -open);
        self.dequeue(slot, before);
        open
    }

    /// Takes an order out of its queue and its ladder. `node` is its state while it rested.
    #[inline(always)]
    pub(super) fn dequeue(&mut self, slot: Slot, node: Node) {
        let level = node.level;
        if self.unlink(node) {
            let ladder_number = self.pages.ladder_of(level);
            let ladder = &mut self.ladders[At(ladder_number)];
            ladder.vacate(&mut self.pages, level);
            let best = &mut self.books[ladder_number as usize / LADDERS].best
                [ladder_number as usize % LADDERS];
            *best = ladder.best(&self.pages);
        }
        self.unindex_size(slot, level);
    }

    /// Reduces the open quantity of a resting order, which keeps its place. The hidden part is
    /// reduced first, and something must be left. Returns the shown lots before and after.
    pub fn reduce(&mut self, slot: Slot, lots: i64) -> (i64, i64) {
        let node = &mut self.nodes[At(slot.0)];
        let before = node.lots;
        let from_reserve = match node.flags & RESERVE {
            0 => 0,
            _ => self.reserves[slot.0 as usize].lots.min(lots),
        };
        if from_reserve > 0 {
            let reserve = &mut self.reserves[slot.0 as usize];
            reserve.lots -= from_reserve;
            if reserve.lots == 0 {
                node.flags &= !RESERVE;
            }
        }
        node.lots -= lots - from_reserve;
        assert!(node.lots > 0);
        let level = node.level;
        let shown = node.lots;
        self.pages.add_lots(level, -lots);
        self.index_size(slot);
        self.books[self.pages.ladder_of(level) as usize / LADDERS].indicated_at = None;
        (before, shown)
    }

    /// Whether an order rests.
    #[inline]
    pub fn rests(&self, slot: Slot) -> bool {
        self.nodes[At(slot.0)].level != NOWHERE
    }

    /// The part of the book in which an order rests, if it does.
    pub(crate) fn resting_as(&self, slot: Slot) -> Option<Kind> {
        let level = self.nodes[At(slot.0)].level;
        (level != NOWHERE).then(|| KINDS[self.pages.ladder_of(level) as usize % LADDERS / 2])
    }

    /// Index of an order's owner.
    #[inline]
    pub fn owner(&self, slot: Slot) -> u32 {
        self.nodes[At(slot.0)].owner
    }

    /// Shown lots of a resting order; for a hidden order, its open lots.
    #[inline]
    pub fn shown_lots(&self, slot: Slot) -> i64 {
        self.nodes[At(slot.0)].lots
    }

    /// Open lots of a resting order, including the hidden part.
    #[inline]
    pub fn open_lots(&self, slot: Slot) -> i64 {
        let node = &self.nodes[At(slot.0)];
        if node.flags & RESERVE == 0 {
            return node.lots;
        }
        node.lots + self.reserves[slot.0 as usize].lots
    }
}
