//! A fee in the base asset, for clients whose fee field always means the quote asset.

use sbe_schemas::types::Decimal8;

const ONE: i128 = sbe_schemas::units::ONE as i128;

/// Its value at the trade's price, rounded to the nearest. `i64::MIN`: it does not fit.
pub(crate) fn in_quote_asset(fee: Decimal8, price: Decimal8) -> Decimal8 {
    let exact = i128::from(fee.get()) * i128::from(price.get());
    Decimal8::new(((exact + exact.signum() * ONE / 2) / ONE).try_into().unwrap_or(i64::MIN))
}
