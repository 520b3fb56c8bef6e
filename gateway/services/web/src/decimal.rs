//! Decimals as text. The exchange counts in 10⁻⁸; the API always writes eight decimals.

/// Units of a mantissa in 1.
pub const ONE: i128 = sbe_schemas::units::ONE as i128;

/// Text of a mantissa of 10⁻⁸.
pub fn text(mantissa: impl Into<i128>) -> String {
    format!("{:#}", sbe_schemas::Amount::from_mantissa(mantissa.into()))
}

/// Text of a product of two mantissas, without what is smaller than 10⁻⁸.
pub fn product(product: i128) -> String {
    text(product / ONE)
}

/// `part` of `whole` in percent, with three decimals.
pub fn percent(part: i64, whole: i64) -> String {
    let thousandths = match whole {
        0 => 0,
        _ => i128::from(part) * 100_000 / i128::from(whole),
    };
    let sign = if thousandths < 0 { "-" } else { "" };
    format!("{sign}{}.{:03}", thousandths.abs() / 1000, thousandths.abs() % 1000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_have_their_sign_and_all_places() {
        assert_eq!(text(123_456_789_012_i64), "1234.56789012");
        assert_eq!(text(-1_i64), "-0.00000001");
        assert_eq!(product(60_000 * ONE * 2 * ONE), "120000.00000000");
        assert_eq!(
            [percent(-5, 1000), percent(1, 3), percent(1, 0)],
            ["-0.500", "33.333", "0.000"]
        );
    }
}
