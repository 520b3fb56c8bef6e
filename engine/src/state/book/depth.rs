//! Sums over the prices of one side: how much an order can reach, and at what price.
//!
//! Whole pages are added up by their sums, and no queue is read. Next: `dry_run.rs`.

use super::ladder::{PAGE_PRICES, bit_of};
use super::{Books, Kind, ladder_id, ladder_index, opposite};
use crate::state::book::ladder::Rank;
use crate::state::units::Ticks;
use sbe_schemas::types::Side;

/// What an amount of money buys.
pub struct Bought {
    /// Quantity.
    pub lots: i64,
    /// Sum of ticks × lots over its trades.
    pub spent: i128,
}

/// The side of the book on which an order without a price would rest.
pub(crate) struct OwnSide {
    pub(crate) best: Option<Ticks>,
    /// The price up to which the shown orders exceed 1 % of that order.
    pub(crate) quoted: Option<Ticks>,
}

/// Ranks of the resting side at which an order can trade: within its limit and the band.
#[derive(Clone, Copy)]
pub(super) struct Reach {
    pub(super) book: u32,
    pub(super) side: Side,
    pub(super) best: Rank,
    /// Above 0.
    pub(super) worst: Rank,
}

impl Books {
    /// For an order of this side and quantity.
    pub(crate) fn own_side(&self, at: u32, side: Side, lots: i64) -> OwnSide {
        let book = &self.books[at as usize];
        let ladder = &self.ladders[ladder_id(at, Kind::Shown, side) as usize];
        let mut rank = book.best[ladder_index(Kind::Shown, side)];
        let mut shown_lots = 0;
        while rank != 0 {
            shown_lots += self.pages.level(ladder.level_at(&self.pages, rank)).lots;
            if shown_lots > lots / 100 {
                break;
            }
            rank = ladder.next_below(&self.pages, rank);
        }
        let quoted = (rank != 0).then(|| book.ticks(Kind::Shown, side, rank));
        OwnSide { best: self.best_of(at, side), quoted }
    }

    /// Open lots of shown and hidden orders that an order of `side` with this limit can reach
    /// within the band, counted until `enough`.
    pub fn reachable(&self, at: u32, side: Side, ticks: Ticks, enough: i64) -> i64 {
        let limit = self.rank(at, Kind::Shown, opposite(side), ticks);
        let reach = self.reach(at, side, limit);
        [Kind::Shown, Kind::Hidden].into_iter().fold(0, |lots, kind| {
            let ladder = &self.ladders[ladder_id(at, kind, reach.side) as usize];
            let best = self.rank_below(reach, kind, reach.best + 1);
            lots + ladder.lots_down_to(&self.pages, best, reach.worst, enough - lots)
        })
    }

    /// The farthest price at which a market order of `side` can trade `lots` now, if it goes as far
    /// as `ticks`; `None`: it cannot trade. With `skips_outside_band`, a resting order at a better
    /// price than the band allows is no obstacle: it may be all-or-none and too large.
    pub fn farthest(
        &self,
        at: u32,
        side: Side,
        ticks: Ticks,
        lots: i64,
        skips_outside_band: bool,
    ) -> Option<Ticks> {
        const KINDS: [Kind; 3] = [Kind::Shown, Kind::Hidden, Kind::Whole];
        let book = &self.books[at as usize];
        let resting_side = opposite(side);
        let reach = self.reach(at, side, self.rank(at, Kind::Shown, resting_side, ticks));
        if lots <= 0
            || !skips_outside_band
                && KINDS
                    .iter()
                    .any(|kind| book.best[ladder_index(*kind, resting_side)] > reach.best)
        {
            return None;
        }
        // Without enough quantity the order reaches everything, all-or-none orders included.
        let is_enough = self.reachable(at, side, ticks, lots) >= lots;
        let rank = is_enough.then(|| self.rank_covering(reach, lots)).flatten().or_else(|| {
            let ladders =
                KINDS.iter().map(|kind| &self.ladders[ladder_id(at, *kind, resting_side) as usize]);
            let worst = ladders.map(|ladder| ladder.next_above(&self.pages, reach.worst - 1));
            worst.filter(|rank| (1..=reach.best).contains(rank)).min()
        })?;
        Some(book.ticks(Kind::Shown, resting_side, rank))
    }

    /// What `payable` (ticks × lots) buys or must be sold for it now, within `limit` and the band.
    /// `None`: not even one lot.
    pub fn affordable(&self, at: u32, side: Side, limit: Ticks, payable: i128) -> Option<Bought> {
        self.affordable_within(at, side, limit, payable, u64::MAX).map(|(bought, _)| bought)
    }

    /// [`Self::affordable`] at no more than `prices_max` prices. Also returns whether the remaining
    /// amount would pay for another lot at the last price.
    pub(crate) fn affordable_within(
        &self,
        at: u32,
        side: Side,
        limit: Ticks,
        payable: i128,
        prices_max: u64,
    ) -> Option<(Bought, bool)> {
        let book = &self.books[at as usize];
        let resting_side = opposite(side);
        let mut left = payable;
        let mut lots = 0_i64;
        let mut pays_more = false;
        let mut next = self.next_price(at, resting_side, None);
        for _ in 0..prices_max {
            let Some((ticks, open)) = next else { break };
            let is_within = match side {
                Side::Buy => ticks <= limit,
                Side::Sell => ticks >= limit,
            };
            if !is_within || !(book.low..=book.high).contains(&ticks) {
                break;
            }
            let affordable_lots = i64::try_from(left / i128::from(ticks)).unwrap_or(i64::MAX);
            let bought_lots = open.min(affordable_lots);
            lots = lots.saturating_add(bought_lots);
            left -= i128::from(bought_lots) * i128::from(ticks);
            pays_more = left >= i128::from(ticks);
            if bought_lots < open {
                break;
            }
            next = self.next_price(at, resting_side, Some(ticks));
        }
        (lots > 0).then_some((Bought { lots, spent: payable - left }, pays_more))
    }

    /// The reach of an order of `side` whose limit has this rank.
    pub(super) fn reach(&self, at: u32, side: Side, limit: Rank) -> Reach {
        let book = &self.books[at as usize];
        let (best, worst) = match side {
            Side::Buy => (book.top - book.low, book.top - book.high),
            Side::Sell => (book.high, book.low),
        };
        Reach { book: at, side: opposite(side), best, worst: worst.max(limit).max(1) }
    }

    /// The best rank in use below `rank`; 0: none.
    pub(super) fn rank_below(&self, reach: Reach, kind: Kind, rank: Rank) -> Rank {
        let best = self.books[reach.book as usize].best[ladder_index(kind, reach.side)];
        let ladder = &self.ladders[ladder_id(reach.book, kind, reach.side) as usize];
        if best < rank { best } else { ladder.next_below(&self.pages, rank) }
    }

    /// The level of a rank. If its page is not in use, it is an empty level of page 0.
    pub(super) fn level_in(&self, reach: Reach, kind: Kind, rank: Rank) -> u32 {
        self.ladders[ladder_id(reach.book, kind, reach.side) as usize].level_at(&self.pages, rank)
    }

    /// The best rank up to which shown and hidden orders have `enough` lots.
    fn rank_covering(&self, reach: Reach, enough: i64) -> Option<Rank> {
        let first = |kind| self.rank_below(reach, kind, reach.best + 1);
        let mut shown = first(Kind::Shown);
        let mut hidden = first(Kind::Hidden);
        // Ranks from `counted` up are done.
        let mut open = 0_i64;
        let mut counted = reach.best + 1;
        while shown.max(hidden) >= reach.worst {
            let rank = shown.max(hidden);
            let shown_level = self.level_in(reach, Kind::Shown, rank);
            let hidden_level =
                if hidden == 0 { 0 } else { self.level_in(reach, Kind::Hidden, rank) };
            let page = rank - Rank::from(bit_of(rank));
            let with_page = open.saturating_add(
                self.pages.page_lots(shown_level) + self.pages.page_lots(hidden_level),
            );
            if page + Rank::from(PAGE_PRICES) <= counted
                && page.max(1) >= reach.worst
                && with_page < enough
            {
                open = with_page;
                counted = page;
            } else {
                open = open.saturating_add(
                    self.pages.level(shown_level).lots + self.pages.level(hidden_level).lots,
                );
                counted = rank;
            }
            if open >= enough {
                return Some(rank);
            }
            if shown >= counted {
                shown = self.rank_below(reach, Kind::Shown, counted);
            }
            if hidden >= counted {
                hidden = self.rank_below(reach, Kind::Hidden, counted);
            }
        }
        None
    }
}
