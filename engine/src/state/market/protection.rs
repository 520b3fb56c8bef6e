//! How far an order without a price may trade in continuous trading (docs/rulebook.md §1).
//!
//! Pure functions of an instrument. Next: `rules/orders/market_limits.rs`, which renews these limits,
//! and `rules/market/collar.rs` for auctions.

use super::instrument::Instrument;
use crate::log::Rules;
use crate::state::book::depth::OwnSide;
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::Side;

/// Without `protection_bps`, the protection is the price divided by this.
const DEFAULT_PROTECTION_DIVISOR: u64 = 10;

impl Instrument {
    /// The limit of an order that becomes active. `from` is the best opposite price, or before
    /// rules 23 a StopPx.
    #[inline]
    pub(crate) fn protected(
        &self,
        side: Side,
        from: Option<Ticks>,
        own_side: impl FnOnce() -> OwnSide,
        rules: Rules,
    ) -> Ticks {
        if !self.is_always_protected(rules) {
            return self.stated_protection(side, from);
        }
        let limit = match from {
            Some(ticks) if self.bands.protection_bps == 0 => self.default_protection(side, ticks),
            _ => self.stated_protection(side, from),
        };
        self.near_market(side, limit, own_side, rules)
    }

    /// The limit for which a stop reserves while it waits.
    pub(crate) fn provisional_limit(&self, side: Side, stop_ticks: Ticks, rules: Rules) -> Ticks {
        let stated = self.stated_protection(side, Some(stop_ticks));
        if self.bands.protection_bps != 0 || !self.is_always_protected(rules) {
            return stated;
        }
        let default = self.default_protection(side, stop_ticks);
        if side == Side::Buy { default.min(stated) } else { default.max(stated) }
    }

    /// The price at which a stop rests: `from` ± the protection. Without one, or with one that reaches
    /// half or twice that price, this would give the order away, so it is `from` itself.
    pub(crate) fn resting_limit(&self, side: Side, from: Ticks) -> Ticks {
        let factor_two_bps = if side == Side::Buy { 10_000 } else { 5000 };
        match self.bands.protection_bps {
            _ if self.ticks_below != 0 => from,
            0 => self.default_protection(side, from),
            bps if bps < factor_two_bps => self.through(side, from, bps),
            _ => from,
        }
    }

    /// `limit`, within the bound that follows from the market price and the order's own side.
    pub(crate) fn bounded(
        &self,
        side: Side,
        limit: Ticks,
        own_side: impl FnOnce() -> OwnSide,
        rules: Rules,
    ) -> Ticks {
        if !self.is_always_protected(rules) {
            return limit;
        }
        self.near_market(side, limit, own_side, rules)
    }

    /// Whether the limits of [`Self::protected`] come from a protection.
    pub(crate) const fn has_protection(&self, rules: Rules) -> bool {
        self.bands.protection_bps != 0 || self.is_always_protected(rules)
    }

    /// The far end of the static band, or else of all prices.
    pub fn extreme(&self, side: Side) -> Ticks {
        let (low, high) = self.static_band().unwrap_or((1, self.ticks_max));
        match side {
            Side::Buy => high,
            Side::Sell => low,
        }
    }

    /// `limit`, but at most twice `price` for a buyer, and at least half for a seller.
    pub(crate) fn within_factor_two(&self, side: Side, limit: Ticks, price: Ticks) -> Ticks {
        match side {
            _ if self.ticks_below != 0 => limit,
            Side::Buy => limit.min(2 * price),
            Side::Sell => limit.max((price + 1) >> 1),
        }
    }

    /// Where prices can be 0, a share of the price means nothing.
    const fn is_always_protected(&self, rules: Rules) -> bool {
        rules.protects_every_market_order() && self.ticks_below == 0
    }

    fn stated_protection(&self, side: Side, from: Option<Ticks>) -> Ticks {
        match from {
            Some(ticks) if self.bands.protection_bps != 0 => {
                self.through(side, ticks, self.bands.protection_bps)
            }
            _ => self.extreme(side),
        }
    }

    /// 10 % beyond `ticks`, and at least the next valid price.
    #[inline]
    fn default_protection(&self, side: Side, ticks: Ticks) -> Ticks {
        let distance = (ticks as u64 / DEFAULT_PROTECTION_DIVISOR) as Ticks;
        match side {
            Side::Buy => {
                let TickPrice(next) = self.step_up(TickPrice(ticks + 1));
                (ticks + distance).max(next).min(self.ticks_max)
            }
            Side::Sell => {
                let TickPrice(next) = self.step_down(TickPrice(ticks - 1));
                (ticks - distance).min(next).max(1)
            }
        }
    }

    /// Reads the order's own side only if the market price does not permit `limit`.
    #[inline]
    fn near_market(
        &self,
        side: Side,
        limit: Ticks,
        own_side: impl FnOnce() -> OwnSide,
        rules: Rules,
    ) -> Ticks {
        let is_near = match side {
            Side::Buy => limit <= 2 * self.market,
            Side::Sell => (1..=2 * limit).contains(&self.market),
        };
        if is_near { limit } else { self.near_quotes(side, limit, own_side, rules) }
    }

    /// An offer below the market price shows that the market has fallen, and a bid above it that it
    /// has risen. A lone opposite price shows nothing.
    #[cold]
    #[inline(never)]
    fn near_quotes(
        &self,
        side: Side,
        limit: Ticks,
        own_side: impl FnOnce() -> OwnSide,
        rules: Rules,
    ) -> Ticks {
        let market = (self.market != 0).then_some(self.market);
        let OwnSide { best, quoted } = own_side();
        // Any order may set the first bound, but a stray one widens none.
        let quote = if market.is_some() { quoted } else { best };
        let quote = quote.filter(|_| rules.bounds_orders_by_quotes());
        let prices = market.into_iter().chain(quote);
        let farthest = if side == Side::Buy { prices.max() } else { prices.min() };
        farthest.map_or(limit, |price| self.within_factor_two(side, limit, price))
    }
}
