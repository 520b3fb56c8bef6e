//! Reads the orders that a taker would meet, without trading: for orders with a minimum quantity.
//!
//! The walks end where the taker would, or at the limit of fills. The rules are docs/rulebook.md
//! §1.2, step 3. Called by `rules/orders/matching/enough.rs`.

use super::depth::Reach;
use super::next_match::smallest_sharing;
use super::{Books, Kind, Taker, opposite};
use crate::state::book::ladder::Rank;
use crate::state::book::slot::Slot;
use sbe_schemas::types::SelfTrade;

/// Orders that [`Books::before_own`] looks at.
const ORDERS_INSPECTED_MAX: usize = 1024;

/// The order in which the kinds trade at one price.
const KINDS: [Kind; 3] = [Kind::Shown, Kind::Hidden, Kind::Whole];

impl Books {
    /// Whether `needed` lots may take more than `fills_max` fills.
    pub(crate) fn exceeds_fills(&self, taker: &Taker, mut needed: i64, fills_max: u64) -> bool {
        let reach = self.reach(taker.book, taker.side, taker.limit);
        let mut fills = self.all_or_none_fills(taker, fills_max);
        let optional = taker.lots - needed;
        for (rank, kind) in self.queues(reach, &KINDS[..2]) {
            let level = self.level_in(reach, kind, rank);
            if kind == Kind::Shown {
                fills += self.pro_rata_fills(taker.book, level, needed + optional, fills_max);
            }
            for slot in self.queue(level) {
                fills += 1;
                let is_own = self.is_prevented_self_trade(taker, slot);
                needed -= if is_own { 0 } else { self.shown_lots(slot) };
                let ends = needed <= 0 || is_own && taker.self_trade != SelfTrade::CancelOldest;
                if ends || fills > fills_max {
                    return fills > fills_max;
                }
            }
            // Each iceberg counts as if it alone had to supply the rest.
            let rest = needed;
            for slot in self.queue(level).filter(|slot| !self.is_prevented_self_trade(taker, *slot))
            {
                let lots = (self.open_lots(slot) - self.shown_lots(slot)).min(rest);
                let display = self.reserves[slot.0 as usize].display_lots.max(1);
                fills += lots.unsigned_abs().div_ceil(display.unsigned_abs());
                needed -= lots;
            }
            if needed <= 0 {
                break;
            }
        }
        fills > fills_max
    }

    /// Number of leading all-or-none orders that fit into the taker together.
    fn all_or_none_fills(&self, taker: &Taker, fills_max: u64) -> u64 {
        let mut left = taker.lots;
        let fitting = self.walk(taker.book, Kind::Whole, opposite(taker.side)).take_while(|slot| {
            left -=
                if self.is_prevented_self_trade(taker, *slot) { 0 } else { self.open_lots(*slot) };
            left >= 0 && self.pages.rank_of(self.nodes[slot.0 as usize].level) >= taker.limit
        });
        fitting.take(fills_max as usize + 1).count() as u64
    }

    /// Number of orders of a level that get a pro-rata share of `lots`.
    fn pro_rata_fills(&self, at: u32, level: u32, lots: i64, fills_max: u64) -> u64 {
        let queue = self.pages.level(level);
        let rules = self.books[at as usize].shares.filter(|_| lots < queue.lots);
        let Some(shown) = rules.and_then(|rules| smallest_sharing(lots, queue.lots, rules)) else {
            return 0;
        };
        let from = |slot: Slot| self.first_showing(shown, slot.some()?, queue.youngest);
        let next = |slot: &Slot| from(self.nodes[slot.0 as usize].younger);
        std::iter::successors(from(queue.oldest), next).take(fills_max as usize + 1).count() as u64
    }

    /// Whether other owners have `needed` lots within the taker's reach.
    pub(crate) fn has_enough_of_others(&self, taker: &Taker, mut needed: i64) -> bool {
        self.orders_in_reach(taker, &KINDS[..2]).any(|slot| {
            needed -= if self.is_own(taker, slot) { 0 } else { self.open_lots(slot) };
            needed <= 0
        })
    }

    /// Whether an order of the taker's owner is anywhere within its reach.
    pub(crate) fn reaches_own(&self, taker: &Taker) -> bool {
        self.orders_in_reach(taker, &KINDS).any(|slot| self.is_own(taker, slot))
    }

    /// Whether the taker trades `needed` lots before it meets an order of its owner.
    pub(crate) fn has_enough_before_own(&self, taker: &Taker, mut needed: i64) -> bool {
        let reach = self.reach(taker.book, taker.side, taker.limit);
        let book = &self.books[taker.book as usize];
        for (rank, kind) in self.queues(reach, &KINDS) {
            let level = self.level_in(reach, kind, rank);
            let by_age = kind == Kind::Hidden || kind == Kind::Shown && !book.is_pro_rata();
            if by_age && self.shown_before_own(taker, level, needed) >= needed {
                return true;
            }
            if self.queue(level).any(|slot| self.is_own(taker, slot)) {
                return false;
            }
            needed -= if kind == Kind::Whole { 0 } else { self.pages.level(level).lots };
            if needed <= 0 {
                return true;
            }
        }
        false
    }

    /// Of an iceberg, only the shown part is ahead of younger orders.
    fn shown_before_own(&self, taker: &Taker, level: u32, enough: i64) -> i64 {
        let mut lots = 0;
        for slot in self.queue(level).take(ORDERS_INSPECTED_MAX) {
            if lots >= enough || self.is_own(taker, slot) {
                break;
            }
            lots += self.shown_lots(slot);
        }
        lots
    }

    fn orders_in_reach(&self, taker: &Taker, kinds: &[Kind]) -> impl Iterator<Item = Slot> {
        let reach = self.reach(taker.book, taker.side, taker.limit);
        self.queues(reach, kinds)
            .flat_map(move |(rank, kind)| self.queue(self.level_in(reach, kind, rank)))
    }

    /// Rank and kind of the queues within reach, in priority order. Some are empty.
    fn queues(&self, reach: Reach, kinds: &[Kind]) -> impl Iterator<Item = (Rank, Kind)> {
        let below = move |rank: &Rank| {
            let next = kinds.iter().map(|kind| self.rank_below(reach, *kind, *rank)).max();
            next.filter(|next| *next >= reach.worst)
        };
        let ranks = std::iter::successors(below(&(reach.best + 1)), below);
        ranks.flat_map(move |rank| kinds.iter().map(move |kind| (rank, *kind)))
    }
}
