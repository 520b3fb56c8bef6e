//! Prices and quantities inside the engine. Amounts are [`Amount`]; `risk/units.rs` has notionals.
//!
//! Conversions and risk calculate with [`TickPrice`] and [`Lots`], which cannot be swapped with
//! each other or with a wire decimal. Books, orders and public fields store their plain numbers.

use sbe_schemas::Amount;
use sbe_schemas::types::Side;
use std::ops::{Neg, Sub};

/// The number of a [`TickPrice`].
pub type Ticks = i64;

/// A price as the number of ticks from below an instrument's lowest price, which is 1; 0: none.
/// At most [`TICKS_MAX`](crate::state::market::instrument::TICKS_MAX).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(transparent)]
pub struct TickPrice(pub Ticks);

impl TickPrice {
    /// No price.
    pub const NONE: Self = Self(0);

    /// Ticks × lots, which always fits.
    #[inline(always)]
    pub const fn times(self, lots: Lots) -> i128 {
        self.0 as i128 * lots.0 as i128
    }
}

/// A quantity in lots of its instrument; negative in a short position or a reduction.
///
/// There is no `+`: sums are checked when an order is admitted, which keeps their differences
/// within range.
///
/// ```compile_fail
/// use engine::state::units::{Lots, TickPrice};
/// let _ = Lots(1) < TickPrice(2);
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[repr(transparent)]
pub struct Lots(pub i64);

impl Lots {
    /// No quantity.
    pub const ZERO: Self = Self(0);

    /// The lots in a quantity; `None`: they are not whole, or exceed 64 bits.
    pub(crate) fn of_amount(qty: Amount, lot_size: i64) -> Option<Self> {
        let qty = qty.mantissa();
        let size = i128::from(lot_size);
        let lots = i64::try_from(qty.checked_div(size)?).ok()?;
        (qty % size == 0).then_some(Self(lots))
    }

    /// The quantity, which always fits.
    #[inline(always)]
    pub const fn amount(self, lot_size: i64) -> Amount {
        Amount::from_mantissa(self.0 as i128 * lot_size as i128)
    }

    /// The sum; `None`: it exceeds 64 bits.
    #[inline(always)]
    pub fn checked_add(self, other: Self) -> Option<Self> {
        self.0.checked_add(other.0).map(Self)
    }

    /// Negated for a seller. Multiplies, because the processor cannot predict the side.
    #[inline(always)]
    pub const fn signed(self, side: Side) -> Self {
        Self(self.0 * (3 - 2 * side as i64))
    }
}

// Side (54): 1 buy, 2 sell. Signs and indices are calculated from it.
const _: () = assert!(Side::Buy as u8 == 1 && Side::Sell as u8 == 2);

impl Sub for Lots {
    type Output = Self;

    #[inline(always)]
    fn sub(self, other: Self) -> Self {
        Self(self.0 - other.0)
    }
}

impl Neg for Lots {
    type Output = Self;

    #[inline(always)]
    fn neg(self) -> Self {
        Self(-self.0)
    }
}

/// Two prices as one word of a state hash. Those of 32 bits keep their own halves.
pub(crate) const fn pack(first: Ticks, second: Ticks) -> u64 {
    (first as u64).rotate_left(32) ^ second as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lots_convert_exactly_or_not_at_all() {
        for lots in [i64::MIN, -3, 0, 7, i64::MAX].map(Lots) {
            assert_eq!(Lots::of_amount(lots.amount(i64::MAX), i64::MAX), Some(lots));
        }
        assert_eq!(Lots::of_amount(Amount::from_mantissa(-11), 10), None);
        assert_eq!(Lots::of_amount(Amount::from_mantissa(1 << 63), 1), None);
        assert_eq!(Lots(i64::MAX).checked_add(Lots(1)), None);
        assert_eq!([Side::Buy, Side::Sell].map(|side| Lots(5).signed(side)), [Lots(5), Lots(-5)]);
    }
}
