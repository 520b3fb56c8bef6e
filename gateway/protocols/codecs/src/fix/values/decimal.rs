//! Numbers in FIX: integers, and decimals as exact multiples of 10⁻⁸. Floats are never used.
//!
//! A decimal has an optional minus, digits, at most one point, and at least one digit: `23`,
//! `23.0`, `0023.23`, `-23.5`. `.5` and `5.` are accepted as well: FIX 4.4 (vol. 1, "float") does
//! not forbid them, and common engines send them. `+5`, `1e3`, `1,000`, `.` and `-` are not
//! numbers. Leading and trailing zeros have no meaning: `1.0000000000` is 1. A value without an
//! exact representation is rejected, never rounded. `-0` is 0.
//!
//! Output has the shortest form: no trailing zeros, and no point without digits after it.

use sbe_schemas::{Amount, AmountError};

/// One, in units of 10⁻⁸.
pub const ONE: i64 = sbe_schemas::units::ONE;
/// Number of decimals.
const DECIMALS: usize = 8;
const EIGHT_DIGITS: u64 = ONE.unsigned_abs();
/// This many digits, or other bytes read as digits, never overflow a `u64`.
const DIGITS_SAFE: usize = 16;
pub(crate) const POWERS_OF_TEN: [u64; DECIMALS + 1] =
    [1, 10, 100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000, 100_000_000];

/// Why bytes are not accepted as a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NumberError {
    /// The format is invalid.
    Format,
    /// The type cannot represent the number exactly: it is too large or has too many decimals.
    Inexact,
}

/// Parses a decimal; returns units of 10⁻⁸.
///
/// # Errors
/// See [`NumberError`].
pub fn parse(bytes: &[u8]) -> Result<i64, NumberError> {
    let (negative, digits) = sign(bytes);
    if digits.len() <= DIGITS_SAFE
        && let Some(units) = parse_short(digits)
    {
        return signed(negative, units);
    }
    parse_long(bytes)
}

#[cold]
fn parse_long(bytes: &[u8]) -> Result<i64, NumberError> {
    match Amount::parse(bytes) {
        Ok(amount) => i64::try_from(amount.mantissa()).map_err(|_| NumberError::Inexact),
        Err(AmountError::Format) => Err(NumberError::Format),
        Err(AmountError::TooManyDecimals | AmountError::TooLarge) => Err(NumberError::Inexact),
    }
}

/// Fast path for nearly all decimals: digits and at most one point, too few to overflow, and at
/// most eight decimals. `None`: anything else, valid or not.
#[inline]
fn parse_short(digits: &[u8]) -> Option<u64> {
    let mut units = 0_u64;
    let mut point = None;
    for (at, &byte) in digits.iter().enumerate() {
        match byte.wrapping_sub(b'0') {
            digit @ 0..=9 => units = units * 10 + u64::from(digit),
            _ if byte == b'.' && point.is_none() => point = Some(at),
            _ => return None,
        }
    }
    let decimals = point.map_or(0, |at| digits.len() - at - 1);
    if digits.len() == usize::from(point.is_some()) {
        return None;
    }
    units.checked_mul(*POWERS_OF_TEN.get(DECIMALS.checked_sub(decimals)?)?)
}

/// Parses an `int` with an optional minus. Leading zeros are allowed.
///
/// # Errors
/// See [`NumberError`].
pub fn parse_int(bytes: &[u8]) -> Result<i64, NumberError> {
    let (negative, digits) = sign(bytes);
    signed(negative, parse_uint(digits)?)
}

/// Parses digits only: SeqNum, Length, NumInGroup, ids. Leading zeros are allowed.
///
/// # Errors
/// See [`NumberError`].
pub fn parse_uint(bytes: &[u8]) -> Result<u64, NumberError> {
    if bytes.is_empty() {
        return Err(NumberError::Format);
    }
    if bytes.len() <= DIGITS_SAFE {
        let (value, wrong) = bytes.iter().fold((0, false), |(value, wrong), byte| {
            let digit = byte.wrapping_sub(b'0');
            (value * 10 + u64::from(digit), wrong | (digit > 9))
        });
        return if wrong { Err(NumberError::Format) } else { Ok(value) };
    }
    bytes.iter().try_fold(0, |value, &byte| match byte {
        b'0'..=b'9' => push_digit(value, byte),
        _ => Err(NumberError::Format),
    })
}

fn sign(bytes: &[u8]) -> (bool, &[u8]) {
    match bytes {
        [b'-', digits @ ..] => (true, digits),
        digits => (false, digits),
    }
}

fn signed(negative: bool, magnitude: u64) -> Result<i64, NumberError> {
    let value = if negative {
        0_i64.checked_sub_unsigned(magnitude)
    } else {
        i64::try_from(magnitude).ok()
    };
    value.ok_or(NumberError::Inexact)
}

fn push_digit(value: u64, digit: u8) -> Result<u64, NumberError> {
    value
        .checked_mul(10)
        .and_then(|value| value.checked_add(u64::from(digit - b'0')))
        .ok_or(NumberError::Inexact)
}

/// Room for any number. Digits are stored four at a time, so bytes after the number may change.
#[doc(hidden)]
pub const NUMBER_BYTES: usize = 24;

/// The numbers below 1000, as three digits and the count of leading zeros to omit. One more entry
/// lets four bytes be read from any digit.
#[expect(clippy::indexing_slicing, reason = "runs in the compiler")]
static TRIPLES: [[u8; 4]; 1001] = {
    let mut triples = [[0; 4]; 1001];
    let mut value = 0;
    while value < 1000 {
        let zeros = (value < 100) as u8 + (value < 10) as u8;
        let [hundreds, tens, ones] =
            [(value / 100) as u8, (value / 10 % 10) as u8, (value % 10) as u8];
        triples[value] = [b'0' + hundreds, b'0' + tens, b'0' + ones, zeros];
        value += 1;
    }
    triples
};

/// Writes an integer to the start of `out`; returns its length.
#[inline(never)] // One copy for all fields keeps the encoders in the instruction cache.
#[doc(hidden)]
pub fn uint_digits(out: &mut [u8; NUMBER_BYTES], value: u64) -> usize {
    if value < 1_000_000_000 { nine_digits(out, value as u32) } else { long_uint(out, value) }
}

/// Writes a decimal, given in units of 10⁻⁸, in its shortest form; returns its length.
#[inline(never)]
#[doc(hidden)]
pub fn decimal_digits(out: &mut [u8; NUMBER_BYTES], units: i64) -> usize {
    match u64::try_from(units) {
        Ok(units) => magnitude(out, units),
        Err(_) => negative(out, units.unsigned_abs()),
    }
}

/// The three digits of a value below 1000, with leading zeros, the first in the lowest byte.
#[inline(always)]
pub(crate) fn three_digits(value: u64) -> u32 {
    triple(value) & 0xFF_FFFF
}

#[inline(always)]
fn magnitude(out: &mut [u8; NUMBER_BYTES], units: u64) -> usize {
    const { assert!(DECIMALS == 8) };
    let whole = units / EIGHT_DIGITS;
    let fraction = units % EIGHT_DIGITS;
    let point = match u32::try_from(whole) {
        Ok(whole @ ..1_000_000_000) => nine_digits(out, whole),
        _ => return long_magnitude(out, whole, fraction),
    };
    decimals(out, point, fraction)
}

#[inline(never)]
fn long_magnitude(out: &mut [u8; NUMBER_BYTES], whole: u64, fraction: u64) -> usize {
    let point = long_uint(out, whole);
    decimals(out, point, fraction)
}

/// Writes the point and the decimals, if there are any; returns the length of the number.
#[inline(always)]
fn decimals(out: &mut [u8; NUMBER_BYTES], point: usize, fraction: u64) -> usize {
    if fraction == 0 {
        return point;
    }
    store(out, point, b'.'.into());
    let first = fraction / 100_000;
    let rest = fraction % 100_000;
    if rest == 0 {
        return last_decimals(out, point + 1, first);
    }
    let at = group(out, point + 1, first);
    let second = rest / 100;
    let third = rest % 100 * 10;
    if third == 0 {
        return last_decimals(out, at, second);
    }
    let at = group(out, at, second);
    last_decimals(out, at, third)
}

#[inline(never)]
fn negative(out: &mut [u8; NUMBER_BYTES], units: u64) -> usize {
    let length = magnitude(out, units);
    out.copy_within(..NUMBER_BYTES - 1, 1);
    out[0] = b'-';
    length + 1
}

/// Writes a value of ten or more digits; returns its length.
#[inline(never)]
fn long_uint(out: &mut [u8; NUMBER_BYTES], value: u64) -> usize {
    if value >= 1_000_000_000_000 {
        return longest_uint(out, value);
    }
    let millions = (value / 1_000_000) as u32;
    let rest = (value % 1_000_000) as u32;
    let at = first_group(out, (millions / 1000).into());
    let at = group(out, at, (millions % 1000).into());
    six_digits(out, at, rest)
}

/// Writes a value of thirteen or more digits; returns its length.
#[inline(never)]
fn longest_uint(out: &mut [u8; NUMBER_BYTES], value: u64) -> usize {
    let at = uint_digits(out, value / 1_000_000);
    six_digits(out, at, (value % 1_000_000) as u32)
}

/// Writes a value below 10⁹; returns its length.
#[inline(always)]
fn nine_digits(out: &mut [u8; NUMBER_BYTES], value: u32) -> usize {
    if value < 1000 {
        return first_group(out, value.into());
    }
    if value < 1_000_000 {
        let at = first_group(out, (value / 1000).into());
        return group(out, at, (value % 1000).into());
    }
    let at = first_group(out, (value / 1_000_000).into());
    six_digits(out, at, value % 1_000_000)
}

/// Writes a value below 1000 without leading zeros; returns its length.
#[inline(always)]
fn first_group(out: &mut [u8; NUMBER_BYTES], value: u64) -> usize {
    // The remainder changes nothing. It lets the compiler drop bounds checks.
    let zeros = (triple(value) >> 24) as usize % 4;
    let digits = TRIPLES.as_flattened().get(4 * value as usize + zeros..);
    let digits = digits.and_then(<[u8]>::first_chunk).copied().unwrap_or_default();
    store(out, 0, u32::from_le_bytes(digits));
    3 - zeros
}

/// Writes two groups; returns the offset after them.
#[inline(always)]
fn six_digits(out: &mut [u8; NUMBER_BYTES], at: usize, value: u32) -> usize {
    let at = group(out, at, (value / 1000).into());
    group(out, at, (value % 1000).into())
}

/// Writes three digits; returns the offset after them.
#[inline(always)]
fn group(out: &mut [u8; NUMBER_BYTES], at: usize, value: u64) -> usize {
    store(out, at, triple(value));
    at + 3
}

/// The same without trailing zeros. `value` is not 0.
#[inline(always)]
fn last_decimals(out: &mut [u8; NUMBER_BYTES], at: usize, value: u64) -> usize {
    let digits = triple(value);
    store(out, at, digits);
    at + 1 + ((digits & 0x0F_0F0F) | 1).ilog2() as usize / 8
}

#[inline(always)]
fn triple(value: u64) -> u32 {
    u32::from_le_bytes(TRIPLES.get(value as usize).copied().unwrap_or_default())
}

#[inline(always)]
fn store(out: &mut [u8; NUMBER_BYTES], at: usize, bytes: u32) {
    if let Some(place) = out.get_mut(at..).and_then(<[u8]>::first_chunk_mut) {
        *place = bytes.to_le_bytes();
    }
}

/// A number as text, on the stack.
#[derive(Clone, Copy, Debug)]
pub struct Printed {
    bytes: [u8; NUMBER_BYTES],
    len: usize,
}

impl Printed {
    /// An unsigned integer.
    pub fn uint(value: u64) -> Self {
        Self::of(|out| uint_digits(out, value))
    }

    /// A decimal, given in units of 10⁻⁸, in its shortest form.
    pub fn decimal(units: i64) -> Self {
        Self::of(|out| decimal_digits(out, units))
    }

    fn of(write: impl FnOnce(&mut [u8; NUMBER_BYTES]) -> usize) -> Self {
        let mut bytes = [0; NUMBER_BYTES];
        let len = write(&mut bytes);
        Self { bytes, len }
    }

    /// The text.
    pub fn as_bytes(&self) -> &[u8] {
        self.bytes.get(..self.len).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_print_as_the_standard_library_prints_them() {
        let near_powers = (0..20).flat_map(|power| (0..3).map(move |n| 10_u64.pow(power) + n - 1));
        let both_halves = (0..10_000).map(|n| n * 10_001);
        let scattered = (0..20_000_u64).map(|n| n.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> (n % 64));
        for value in near_powers.chain(both_halves).chain(scattered).chain([u64::MAX, 1 << 63]) {
            assert_eq!(Printed::uint(value).as_bytes(), value.to_string().as_bytes());
            let units = value as i64;
            let sign = if units < 0 { "-" } else { "" };
            let magnitude = units.unsigned_abs();
            let text =
                format!("{sign}{}.{:08}", magnitude / EIGHT_DIGITS, magnitude % EIGHT_DIGITS);
            let shortest = text.trim_end_matches('0').trim_end_matches('.');
            assert_eq!(Printed::decimal(units).as_bytes(), shortest.as_bytes());
            assert_eq!(parse(shortest.as_bytes()), Ok(units));
        }
    }

    #[test]
    fn decimals_are_exact_or_rejected() {
        use NumberError::{Format, Inexact};
        for (text, wanted) in [
            ("23", Ok(23 * ONE)),
            ("23.0", Ok(23 * ONE)),
            ("0023.23", Ok(2_323_000_000)),
            ("-23.5", Ok(-2_350_000_000)),
            ("-0", Ok(0)),
            (".5", Ok(50_000_000)),
            ("-.5", Ok(-50_000_000)),
            ("5.", Ok(5 * ONE)),
            ("0.00000001", Ok(1)),
            ("1.000000000000000000000000", Ok(ONE)),
            ("0.000000001", Err(Inexact)),
            ("0.0000000010", Err(Inexact)),
            ("92233720368.54775807", Ok(i64::MAX)),
            ("-92233720368.54775808", Ok(i64::MIN)),
            ("92233720368.54775808", Err(Inexact)),
            ("99999999999999999999999", Err(Inexact)),
            ("000000000000000000000000000001", Ok(ONE)),
            ("", Err(Format)),
            (".", Err(Format)),
            ("-", Err(Format)),
            ("-.", Err(Format)),
            ("+5", Err(Format)),
            ("--5", Err(Format)),
            ("1e3", Err(Format)),
            ("1E3", Err(Format)),
            ("1,000", Err(Format)),
            ("1.2.3", Err(Format)),
            (" 1", Err(Format)),
            ("1 ", Err(Format)),
            ("0x10", Err(Format)),
            ("nan", Err(Format)),
            ("inf", Err(Format)),
        ] {
            assert_eq!(parse(text.as_bytes()), wanted, "{text}");
        }
    }

    #[test]
    fn whole_numbers_stop_at_the_edge_of_their_type() {
        use NumberError::{Format, Inexact};
        assert_eq!(parse_uint(b"00018446744073709551615"), Ok(u64::MAX));
        assert_eq!(parse_uint(b"18446744073709551616"), Err(Inexact));
        assert_eq!(parse_uint(b"-1"), Err(Format));
        assert_eq!(parse_uint(b"+1"), Err(Format));
        assert_eq!(parse_uint(b""), Err(Format));
        assert_eq!(parse_int(b"-9223372036854775808"), Ok(i64::MIN));
        assert_eq!(parse_int(b"9223372036854775808"), Err(Inexact));
        assert_eq!(parse_int(b"-"), Err(Format));
        assert_eq!(parse_int(b"1.0"), Err(Format));
    }

    #[test]
    fn what_is_printed_is_the_shortest_form() {
        for (units, wanted) in [
            (0, "0"),
            (1, "0.00000001"),
            (-50_000_000, "-0.5"),
            (ONE, "1"),
            (10 * ONE, "10"),
            (2_323_000_000, "23.23"),
            (i64::MAX, "92233720368.54775807"),
            (i64::MIN, "-92233720368.54775808"),
        ] {
            assert_eq!(Printed::decimal(units).as_bytes(), wanted.as_bytes());
        }
        assert_eq!(Printed::uint(u64::MAX).as_bytes(), b"18446744073709551615");
        assert_eq!(Printed::uint(0).as_bytes(), b"0");
    }
}
