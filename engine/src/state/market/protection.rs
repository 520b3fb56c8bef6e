//! How far an order without a price may trade in continuous trading (docs/rulebook.md §1).
//!
//! Pure functions of an instrument. Next: `rules/orders/market_limits.rs`, which renews these limits,
//! and `rules/market/collar.rs` for auctions.

use super::instrument::Instrument;
use crate::log::Rules;
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::Side;

/// Without `protection_bps`, the protection is the price divided by this.
const DEFAULT_PROTECTION_DIVISOR: u64 = 10;

impl Instrument {
    /// The limit of an order that becomes active. `from` is its StopPx, or else the best opposite
    /// price.
    #[inline]
    pub(crate) fn protected(&self, side: Side, from: Option<Ticks>, rules: Rules) -> Ticks {
        if !self.is_always_protected(rules) {
            return self.stated_protection(side, from);
        }
        let limit = match from {
            Some(ticks) if self.bands.protection_bps == 0 => self.default_protection(side, ticks),
            _ => self.stated_protection(side, from),
        };
        self.near_market(side, limit)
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

    /// Whether an order of `side` that names no price may take this one.
    pub(crate) fn is_near_market(&self, side: Side, ticks: Ticks, rules: Rules) -> bool {
        !self.is_always_protected(rules) || self.near_market(side, ticks) == ticks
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

    /// `limit`, but at most twice the market price for a buyer, and at least half for a seller.
    #[inline]
    fn near_market(&self, side: Side, limit: Ticks) -> Ticks {
        match side {
            Side::Buy if self.market == 0 => limit,
            Side::Buy => limit.min(2 * self.market),
            Side::Sell => limit.max((self.market + 1) >> 1),
        }
    }
}
