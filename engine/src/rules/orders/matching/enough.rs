//! Whether enough trades at once: for fill-or-kill, all-or-none and MinQty (docs/rulebook.md §1.2,
//! step 3).
//!
//! The sums of the book decide first. Orders are read only if the limit of fills or self-trade
//! prevention could stop the taker early (`state/book/dry_run.rs`). Called by `mod.rs`.

use crate::rules::market::auction_side::worse_limit;
use crate::state::book::{NextMatch, Taker, opposite};
use crate::state::engine::Engine;
use crate::state::orders::table::Order;
use sbe_schemas::types::{SelfTrade, SelfTradeScope};

/// Why an order cannot trade its minimum.
pub(super) enum Shortfall {
    Quantity,
    TooManyFills,
}

impl Engine {
    /// Checks that `needed` lots can trade at once, without orders of the same owner.
    #[inline(never)]
    pub(super) fn check_minimum_fill(
        &self,
        order: &Order,
        taker: &Taker,
        needed: i64,
    ) -> Result<(), Shortfall> {
        debug_assert!(needed > 0, "an order without a minimum needs no check");
        if self.instruments[order.instrument].lacks_reference() && self.rules.anchors_static_bands()
        {
            return self.check_within_first_band(order, taker, needed);
        }
        self.check_up_to_limit(order, taker, needed)
    }

    /// Counts only the prices within the static band that the order's first trade would set.
    #[cold]
    fn check_within_first_band(
        &self,
        order: &Order,
        taker: &Taker,
        needed: i64,
    ) -> Result<(), Shortfall> {
        let first = match self.books.next_match(&mut { *taker }) {
            NextMatch::Trade(matched) => matched.ticks,
            NextMatch::Own(maker) => self.orders.get(maker).ticks,
            NextMatch::Nobody | NextMatch::Band => return Err(Shortfall::Quantity),
        };
        let definition = &self.instruments[order.instrument];
        let edge = definition.through(order.side, first, definition.bands.static_bps);
        let bounded = Order { ticks: worse_limit(order.side, order.ticks, edge), ..*order };
        self.check_up_to_limit(&bounded, &self.taker_of(&bounded), needed)
    }

    #[inline(always)]
    fn check_up_to_limit(
        &self,
        order: &Order,
        taker: &Taker,
        needed: i64,
    ) -> Result<(), Shortfall> {
        if self.books.reachable(taker.book, order.side, order.ticks, needed) < needed {
            return Err(Shortfall::Quantity);
        }
        // Every trade takes at least one lot.
        let fills_max = self.venue.work.fills_max;
        let is_small =
            needed.unsigned_abs() <= fills_max && taker.self_trade != SelfTrade::CancelOldest;
        if self.rules.bounds_work()
            && !is_small
            && self.books.exceeds_fills(taker, needed, fills_max)
        {
            return Err(Shortfall::TooManyFills);
        }
        let is_enough = match taker.self_trade {
            SelfTrade::Allow => true,
            _ if !self.may_self_trade(taker) => true,
            SelfTrade::CancelOldest => self.books.has_enough_of_others(taker, needed),
            // Earlier rules failed the order if any own order was within its limit.
            _ if !self.rules.counts_liquidity_before_own_order() => !self.books.reaches_own(taker),
            _ => self.books.has_enough_before_own(taker, needed),
        };
        if is_enough { Ok(()) } else { Err(Shortfall::Quantity) }
    }

    /// Whether the opposite side may have an order that self-trade prevention applies to.
    fn may_self_trade(&self, taker: &Taker) -> bool {
        let account = self.owners.get(taker.owner).account;
        let side = opposite(taker.side);
        match taker.scope {
            SelfTradeScope::Account => self.risk.open_lots(account, taker.book, side) != 0,
            SelfTradeScope::Firm => self.risk.open_lots_of_firm(account, taker.book, side) != 0,
            SelfTradeScope::User => true,
        }
    }
}
