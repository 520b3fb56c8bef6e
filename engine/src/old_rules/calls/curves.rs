//! Demand and supply of an auction by price, and the prices at which most trades.
//!
//! The walk covers only the crossed part of the book, lowest price first. Used by `rules_17.rs`
//! and `rules_18.rs`, which choose one of those prices.

use crate::rules::market::call::Level;
use crate::state::market::instrument::Instrument;
use crate::state::units::{TickPrice, Ticks};

/// The price levels of buyers or of sellers.
pub(crate) trait Curve {
    fn best(&self) -> Option<Level>;

    /// The next level away from the best.
    fn level_after(&self, ticks: Ticks) -> Option<Level>;

    /// The next level towards `best`, which is the result of [`Self::best`].
    fn level_before(&self, ticks: Ticks, best: Level) -> Option<Level>;
}

/// Neighbouring prices with the same tradable quantity.
#[derive(Clone, Copy)]
struct PriceRange {
    low: Ticks,
    high: Ticks,
    demand: i64,
    supply: i64,
}

/// Best prices found so far.
pub(super) struct BestPrices {
    pub(super) lots: i64,
    /// The lowest and the highest price with that volume.
    pub(super) of_volume: (Ticks, Ticks),
    surplus: i64,
    /// The same among those with the least surplus.
    pub(super) low: Ticks,
    pub(super) high: Ticks,
    pub(super) has_buy_surplus: bool,
    pub(super) has_sell_surplus: bool,
}

/// Demand less supply at a price; 0 if the book is not crossed there.
pub(super) fn surplus_at(ticks: Ticks, curves: &[impl Curve; 2], definition: &Instrument) -> i64 {
    let mut surplus_lots = 0;
    for_each_price_range(curves, definition, |range| {
        if (range.low..=range.high).contains(&ticks) {
            surplus_lots = range.demand - range.supply;
        }
    });
    surplus_lots
}

/// All valid prices with a tradable quantity, lowest first, as ranges in which demand and supply
/// are constant.
fn for_each_price_range(
    [buyers, sellers]: &[impl Curve; 2],
    definition: &Instrument,
    mut visit: impl FnMut(&PriceRange),
) {
    let (Some(best_ask @ (lowest, _)), Some(best_bid @ (highest, _))) =
        (sellers.best(), buyers.best())
    else {
        return;
    };
    let mut demand = 0;
    let mut supply = 0;
    // Bids that would still trade at the lowest price; `bid` ends as the lowest of them.
    let mut bid = None;
    let mut next = Some(best_bid);
    while let Some((ticks, lots)) = next.filter(|(ticks, _)| *ticks >= lowest) {
        demand += lots;
        bid = Some((ticks, lots));
        next = buyers.level_after(ticks);
    }
    let mut ask = Some(best_ask);
    let mut low = lowest;
    while low <= highest {
        if let Some((ticks, lots)) = ask.filter(|(ticks, _)| *ticks == low) {
            supply += lots;
            ask = sellers.level_after(ticks);
        }
        // Demand falls above a bid's price, and supply rises at an offer's price.
        let falls = bid.map_or(highest, |(ticks, _)| ticks);
        let rises = ask.map_or(highest, |(ticks, _)| ticks - 1);
        let high = falls.min(rises).min(highest);
        let first = definition.step_up(TickPrice(low));
        let last = definition.step_down(TickPrice(high));
        let valid = PriceRange { low: first.0, high: last.0, demand, supply };
        if valid.low <= valid.high {
            visit(&valid);
        }
        if let Some((ticks, lots)) = bid.filter(|(ticks, _)| *ticks == high) {
            demand -= lots;
            bid = buyers.level_before(ticks, best_bid);
        }
        low = high + 1;
    }
}

impl BestPrices {
    const NOTHING: Self = Self {
        lots: 0,
        of_volume: (0, 0),
        surplus: i64::MAX,
        low: 0,
        high: 0,
        has_buy_surplus: false,
        has_sell_surplus: false,
    };

    /// The best prices from `low` to `high`.
    pub(super) fn within(
        (low, high): (Ticks, Ticks),
        sides: &[impl Curve; 2],
        definition: &Instrument,
    ) -> Self {
        let mut best = Self::NOTHING;
        for_each_price_range(sides, definition, |range| {
            let part = PriceRange { low: range.low.max(low), high: range.high.min(high), ..*range };
            if part.low <= part.high {
                best.consider(&part);
            }
        });
        best
    }

    /// Leaves the choice among these prices to the market price.
    pub(super) const fn ignore_surplus(&mut self) {
        self.has_buy_surplus = false;
        self.has_sell_surplus = false;
    }

    /// Adopts a range with more volume or less surplus, and extends the best range by an equal one.
    fn consider(&mut self, range: &PriceRange) {
        let lots = range.demand.min(range.supply);
        let surplus = range.demand - range.supply;
        if lots == 0 || lots < self.lots {
            return;
        }
        let lowest = if lots == self.lots { self.of_volume.0 } else { range.low };
        let of_volume = (lowest, range.high);
        self.of_volume = of_volume;
        if lots == self.lots && surplus.abs() > self.surplus {
            return;
        }
        let has_buy_surplus = surplus > 0;
        let has_sell_surplus = surplus < 0;
        if (lots, surplus.abs()) == (self.lots, self.surplus) {
            self.high = range.high;
            self.has_buy_surplus &= has_buy_surplus;
            self.has_sell_surplus &= has_sell_surplus;
        } else {
            let low = range.low;
            let high = range.high;
            let surplus = surplus.abs();
            *self = Self { lots, of_volume, surplus, low, high, has_buy_surplus, has_sell_surplus };
        }
    }
}
