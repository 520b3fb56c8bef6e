//! Tick tables: the price step of an instrument grows with the price, and low prices may be barred.
//!
//! Books count in the instrument's one `tick_size`. A table only selects which of its multiples an
//! order may have. All values here are wire decimals.

use crate::collections::hash::mix;
use crate::snapshot::{Reader, SnapshotError, Writer};
use sbe_schemas::types::{CxlRejReason, OrdRejReason};

/// Bands of a table. MiFID II has 19.
pub const BANDS_MAX: usize = 24;
const _: () = assert!(BANDS_MAX == sbe_schemas::description::BANDS_MAX);

/// From this price up to the next band, prices are multiples of `tick`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Band {
    from: i64,
    tick: i64,
}

/// Why an order cannot have a price.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InvalidPrice {
    Increment,
    AboveMax,
    BelowMin,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)] // Every order reads the first two fields.
pub(crate) struct TickTable {
    /// 0: every positive price is allowed.
    price_min: i64,
    count: u8,
    bands: [Band; BANDS_MAX],
}

impl TickTable {
    pub(crate) const NONE: Self =
        Self { price_min: 0, count: 0, bands: [Band { from: 0, tick: 0 }; BANDS_MAX] };

    #[inline]
    pub(crate) const fn is_set(&self) -> bool {
        self.price_min | self.count as i64 != 0
    }

    pub(crate) const fn price_min(&self) -> i64 {
        self.price_min
    }

    pub(crate) fn set_price_min(&mut self, price: i64) {
        self.price_min = price;
    }

    /// Removes the bands from `at` on, and adds this one unless its tick is 0. `false`: it does not
    /// begin at a valid price above the band before, and nothing has changed.
    #[must_use]
    pub(crate) fn set_band(&mut self, at: u8, from: i64, tick: i64) -> bool {
        let Some(kept) = self.bands().get(..at.into()) else { return false };
        let follows = |last: &Band| last.from < from && from % last.tick == 0;
        let is_valid = tick > 0 && from >= 0 && from % tick == 0 && kept.last().is_none_or(follows);
        if tick != 0 && !(is_valid && kept.len() < BANDS_MAX) {
            return false;
        }
        self.bands[at.into()..].copy_from_slice(&Self::NONE.bands[at.into()..]);
        self.count = at + u8::from(tick != 0);
        if tick != 0 {
            self.bands[usize::from(at)] = Band { from, tick };
        }
        true
    }

    #[inline(never)]
    pub(crate) fn check(&self, price: i64) -> Result<(), InvalidPrice> {
        match self.floor(price) {
            None => Err(InvalidPrice::BelowMin),
            Some(valid) if valid != price => Err(InvalidPrice::Increment),
            Some(_) => Ok(()),
        }
    }

    /// The highest valid price that is not above this one.
    pub(crate) fn floor(&self, price: i64) -> Option<i64> {
        Some(price - price % self.tick_at(price)).filter(|price| *price >= self.price_min)
    }

    /// The lowest valid price that is not below this one.
    pub(crate) fn ceiling(&self, price: i64) -> Option<i64> {
        let price = price.max(self.price_min);
        let tick = self.tick_at(price);
        price.checked_add((tick - price % tick) % tick)
    }

    fn tick_at(&self, price: i64) -> i64 {
        let reached = self.bands().partition_point(|band| band.from <= price);
        reached.checked_sub(1).map_or(1, |at| self.bands[at].tick)
    }

    pub(crate) const fn len(&self) -> u8 {
        self.count
    }

    /// Its lowest price and its tick.
    pub(crate) fn band(&self, at: u8) -> Option<(i64, i64)> {
        self.bands().get(usize::from(at)).map(|band| (band.from, band.tick))
    }

    fn bands(&self) -> &[Band] {
        &self.bands[..self.count.into()]
    }

    pub(crate) fn hash(&self, hash: u64) -> u64 {
        let hash = if self.is_set() { mix(hash, self.price_min as u64) } else { hash };
        self.bands().iter().fold(hash, |hash, b| mix(mix(hash, b.from as u64), b.tick as u64))
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        w.i64(self.price_min);
        w.u8(self.count);
        self.bands().iter().flat_map(|band| [band.from, band.tick]).for_each(|price| w.i64(price));
    }

    pub(crate) fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let mut table = Self { price_min: r.i64()?, ..Self::NONE };
        for at in 0..r.u8()? {
            let from = r.i64()?;
            let tick = r.i64()?;
            r.check(tick != 0 && table.set_band(at, from, tick), "an invalid tick table")?;
        }
        Ok(table)
    }
}

impl From<InvalidPrice> for OrdRejReason {
    fn from(why: InvalidPrice) -> Self {
        match why {
            InvalidPrice::Increment => Self::InvalidPriceIncrement,
            InvalidPrice::AboveMax => Self::PriceAboveMax,
            InvalidPrice::BelowMin => Self::PriceBelowMin,
        }
    }
}

impl From<InvalidPrice> for CxlRejReason {
    fn from(why: InvalidPrice) -> Self {
        match why {
            InvalidPrice::Increment => Self::InvalidPriceIncrement,
            InvalidPrice::AboveMax => Self::PriceAboveMax,
            InvalidPrice::BelowMin => Self::PriceBelowMin,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn floor_and_ceiling_are_the_nearest_valid_prices() {
        let mut table = TickTable::NONE;
        assert!(table.set_band(0, 10, 5) && table.set_band(1, 100, 20));
        assert!(!table.set_band(2, 110, 10), "110 is no price of the band before");
        table.set_price_min(7);
        let is_valid = |p: &i64| (7..10).contains(p) || p % if *p < 100 { 5 } else { 20 } == 0;
        let valid: Vec<i64> = (7..300).filter(is_valid).collect();
        for price in 1..250 {
            assert_eq!(table.floor(price), valid.iter().copied().rfind(|p| *p <= price));
            assert_eq!(table.ceiling(price), valid.iter().copied().find(|p| *p >= price));
        }
    }
}
