//! The prices that bound an auction, and how its extensions move them (docs/rulebook.md §4.3).
//!
//! The *range* bounds every trade of an uncross. Under rules 18, the *edge* is the limit of market
//! orders; today that is `rules/market/collar.rs`. Next: `rules/market/extension.rs`.

use super::instrument::Instrument;
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::{BandAction, Phase, Side};

/// Distance of the edge, for an instrument without bands and protection.
const DEFAULT_EDGE_BPS: u32 = 1000;

/// Extensions that a close can have, and under rules 18 that market orders can cause.
pub(crate) const SHORT_EXTENSIONS_MAX: u8 = 2;

/// Steps that add the first distance to a range. Each further one doubles its distance, so that a
/// call ends within minutes however far the price has moved.
const EQUAL_STEPS_MAX: u8 = 10;

/// The prices from `low` to `high`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    pub(crate) low: Ticks,
    pub(crate) high: Ticks,
}

impl Span {
    pub(crate) const fn at(price: Ticks) -> Self {
        Self { low: price, high: price }
    }

    pub(crate) const fn contains(self, price: Ticks) -> bool {
        self.low <= price && price <= self.high
    }

    pub(crate) fn nearest_to(self, price: Ticks) -> Ticks {
        price.clamp(self.low, self.high)
    }

    /// The highest price for a buyer, and the lowest for a seller.
    pub(crate) const fn end_for(self, side: Side) -> Ticks {
        match side {
            Side::Buy => self.high,
            Side::Sell => self.low,
        }
    }

    /// Both, with the prices between them.
    pub(crate) fn union(self, other: Self) -> Self {
        Self { low: self.low.min(other.low), high: self.high.max(other.high) }
    }

    pub(crate) fn intersection(self, other: Self) -> Option<Self> {
        let common = Self { low: self.low.max(other.low), high: self.high.min(other.high) };
        (common.low <= common.high).then_some(common)
    }
}

impl From<(Ticks, Ticks)> for Span {
    fn from((low, high): (Ticks, Ticks)) -> Self {
        Self { low, high }
    }
}

/// What an instrument keeps for the market orders of its calls. Since rules 19.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MarketOrders {
    /// How many have entered its book.
    pub(crate) entered: u64,
    /// The centre of their collar at its last calculation; `None`: the market price.
    pub(crate) moved_centre: Option<Ticks>,
    /// The collar at that calculation, if the quotes have bounded it and not the market price.
    pub(crate) quoted_collar: Option<Span>,
    /// When they next follow the collar; `u64::MAX`: there are none.
    pub(crate) collar_due: u64,
}

impl MarketOrders {
    pub(crate) const NONE: Self =
        Self { entered: 0, moved_centre: None, quoted_collar: None, collar_due: u64::MAX };

    /// Returns the collar to the market price.
    pub(crate) const fn forget_collar(&mut self) {
        self.moved_centre = None;
        self.quoted_collar = None;
    }
}

/// An auction whose call continues after it was due to end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Extension {
    /// The phase after the uncross.
    pub(crate) next_phase: Phase,
    /// The price up to which the operator has widened the range; 0: none.
    pub(crate) released: Ticks,
}

/// How far the current call has moved its bounds. It stays `NONE` before rules 18.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Widening {
    /// Extensions that have begun. It stops counting at its largest value, as `range_steps` does.
    pub(crate) extensions: u8,
    pub(crate) range_steps: u8,
    pub(crate) edge_steps: u8,
}

impl Widening {
    pub(crate) const NONE: Self = Self { extensions: 0, range_steps: 0, edge_steps: 0 };
    /// Of an auction that the static band has started.
    pub(crate) const ONE_STEP: Self = Self { extensions: 0, range_steps: 1, edge_steps: 1 };
}

/// The bounds of an auction before any step.
#[derive(Clone, Copy)]
struct FirstBounds {
    centre: Ticks,
    distance: Ticks,
    /// What a step adds: the distance, and at least one price.
    step: Ticks,
}

impl FirstBounds {
    fn distance_after(self, steps: u8) -> Ticks {
        let equal_steps = steps.min(EQUAL_STEPS_MAX);
        let distance = self.distance.saturating_add(self.step.saturating_mul(equal_steps.into()));
        distance.saturating_mul(2_i64.saturating_pow((steps - equal_steps).into()))
    }
}

impl Instrument {
    /// The prices at which an auction may trade; `None`: the instrument's settings give no bounds.
    pub fn auction_range(&self) -> Option<(Ticks, Ticks)> {
        self.range_after(self.widening.range_steps).map(|Span { low, high }| (low, high))
    }

    /// The range after the extensions that a close has left.
    pub(crate) fn last_range_of_close(&self) -> Option<Span> {
        let steps_left = SHORT_EXTENSIONS_MAX.saturating_sub(self.widening.extensions);
        self.range_after(self.widening.range_steps.saturating_add(steps_left))
    }

    pub(crate) const fn all_prices(&self) -> Span {
        Span { low: 1, high: self.ticks_max }
    }

    /// Whether an extension has begun, and its time is not over.
    pub(crate) const fn is_extension_running(&self) -> bool {
        self.is_extended() && self.volatility_ends != u64::MAX
    }

    fn range_after(&self, steps: u8) -> Option<Span> {
        let bounds = self.first_bounds_of_range()?;
        let distance = bounds.distance_after(steps);
        let [high, low] = Side::ALL.map(|side| self.bound_at(side, bounds.centre, distance));
        Some(Span { low, high })
    }

    /// The highest price of the range before any extension; `None`: there is no range.
    pub(crate) fn top_of_first_range(&self) -> Option<Ticks> {
        let FirstBounds { centre, distance, .. } = self.first_bounds_of_range()?;
        Some(self.bound_at(Side::Buy, centre, distance))
    }

    /// The end of the range, or of all prices. Under rules 17 it is the limit of market orders.
    pub(crate) fn end_of_range(&self, side: Side) -> Ticks {
        let (low, high) = self.auction_range().unwrap_or((1, self.ticks_max));
        match side {
            Side::Buy => high,
            Side::Sell => low,
        }
    }

    /// The limit of market orders under rules 18. `None`: there is no market price, or prices can
    /// be negative, where a share of the price is no measure of a move. No step takes it beyond
    /// half or twice the centre.
    pub(crate) fn edge(&self, side: Side) -> Option<Ticks> {
        let bounds =
            self.first_bounds_of_range().or_else(|| self.first_bounds_of_market_orders())?;
        let moved_max = if side == Side::Buy { bounds.centre } else { bounds.centre / 2 };
        let steps = if self.has_price_limits() { 0 } else { self.widening.edge_steps };
        let distance = bounds.distance_after(steps).min(moved_max).max(bounds.distance);
        Some(self.bound_at(side, bounds.centre, distance))
    }

    /// Whether the static band rejects orders beyond it. Then only old orders rest there, and no member
    /// could respond to a wider range.
    pub(crate) fn has_price_limits(&self) -> bool {
        self.bands.action == BandAction::Reject && self.static_band().is_some()
    }

    fn first_bounds_of_range(&self) -> Option<FirstBounds> {
        let of_static_band = self.first_bounds(self.reference, self.bands.static_bps);
        of_static_band.or_else(|| self.first_bounds(self.market, self.bands.protection_bps))
    }

    fn first_bounds_of_market_orders(&self) -> Option<FirstBounds> {
        if self.ticks_below != 0 {
            return None;
        }
        let bps = match self.bands.dynamic_bps {
            0 => DEFAULT_EDGE_BPS,
            bps => bps,
        };
        let bounds = self.first_bounds(self.market, bps)?;
        Some(FirstBounds { distance: bounds.step, ..bounds })
    }

    fn first_bounds(&self, centre: Ticks, bps: u32) -> Option<FirstBounds> {
        if centre == 0 || bps == 0 {
            return None;
        }
        // A product that saturates is above every price.
        let distance = centre.saturating_mul(bps.into()) / 10_000;
        let TickPrice(next_price) = self.step_up(TickPrice(centre + 1));
        Some(FirstBounds { centre, distance, step: distance.max(next_price - centre) })
    }

    /// The valid limit at this distance from the centre, or the operator's price if that is farther.
    fn bound_at(&self, side: Side, centre: Ticks, distance: Ticks) -> Ticks {
        let released = match self.extension {
            Some(Extension { released: price @ 1.., .. }) => price,
            _ => centre,
        };
        match side {
            Side::Buy => centre.saturating_add(distance).min(self.ticks_max).max(released),
            Side::Sell => centre.saturating_sub(distance).max(1).min(released),
        }
    }
}
