//! Conversion between FIX times and nanoseconds since 1970 UTC. Reads no clock.
//!
//! A UTCTimestamp is `YYYYMMDD-HH:MM:SS`, optionally with a point and one to nine decimals. FIX 4.4
//! (vol. 1) has three, and venues send six and nine. The date must exist. Second 60 is accepted
//! only at 23:59, where leap seconds occur, and means the last nanosecond of that minute. So it is
//! after all of second 59 and before the next day, which the start of the next second would not be.

use super::decimal::three_digits;
use sbe_schemas::units::{NS_PER_DAY, NS_PER_S};

/// Nanoseconds per unit of the last decimal, by number of decimals.
const SCALES: [u64; 10] =
    [NS_PER_S, 100_000_000, 10_000_000, 1_000_000, 100_000, 10_000, 1_000, 100, 10, 1];
/// Days from the start of the year to the end of each month, beginning with none; for normal and
/// leap years.
const MONTHS_END: [[u16; 13]; 2] = [
    [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365],
    [0, 31, 60, 91, 121, 152, 182, 213, 244, 274, 305, 335, 366],
];

/// The numbers below 100 as text.
#[expect(clippy::indexing_slicing, reason = "runs in the compiler")]
static PAIRS: [[u8; 2]; 100] = {
    let mut pairs = [[0; 2]; 100];
    let mut value = 0;
    while value < pairs.len() {
        pairs[value] = [b'0' + value as u8 / 10, b'0' + value as u8 % 10];
        value += 1;
    }
    pairs
};

/// `MMDD` by days since 1 March.
#[expect(clippy::indexing_slicing, reason = "runs in the compiler")]
static MONTH_DAYS: [[u8; 4]; 366] = {
    let mut texts = [[0; 4]; 366];
    let mut at = 0;
    while at < texts.len() {
        let months = 2_141 * at + 197_913;
        let month = PAIRS[((months >> 16) - 1) % 12 + 1];
        let day = PAIRS[(months & 0xFFFF) / 2_141 + 1];
        texts[at] = [month[0], month[1], day[0], day[1]];
        at += 1;
    }
    texts
};

/// Why bytes are not accepted as a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeError {
    /// The format or the date is invalid.
    Format,
    /// A valid time before 1970 or after July 2554, which `u64` nanoseconds cannot represent.
    Range,
}

/// Number of decimals in a printed time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Precision {
    /// Three, as in FIX 4.4.
    #[default]
    Millis,
    /// Six.
    Micros,
    /// Nine.
    Nanos,
}

/// Parses `YYYYMMDD-HH:MM:SS[.d…]`; returns nanoseconds since 1970 UTC.
///
/// # Errors
/// See [`TimeError`].
#[inline]
pub fn parse_timestamp(bytes: &[u8]) -> Result<u64, TimeError> {
    let (date, rest) = bytes.split_first_chunk::<8>().ok_or(TimeError::Format)?;
    let [b'-', time @ ..] = rest else { return Err(TimeError::Format) };
    let days = parse_date(date)?;
    let time_ns = parse_time(time)?;
    u64::try_from(days)
        .ok()
        .and_then(|days| days.checked_mul(NS_PER_DAY)?.checked_add(time_ns))
        .ok_or(TimeError::Range)
}

/// Whether this is a valid timestamp, even if its year is outside the range of nanoseconds.
#[inline]
pub(crate) fn is_timestamp(bytes: &[u8]) -> bool {
    bytes.split_first_chunk::<8>().is_some_and(|(date, rest)| {
        matches!(rest, [b'-', time @ ..] if parse_date(date).is_ok() && parse_time(time).is_ok())
    })
}

/// Parses `HH:MM:SS[.d…]`; returns nanoseconds since midnight.
///
/// # Errors
/// Only [`TimeError::Format`].
#[inline]
pub fn parse_time(bytes: &[u8]) -> Result<u64, TimeError> {
    let clock = bytes.first_chunk::<8>().ok_or(TimeError::Format)?;
    let [hour, _, _, minute, _, _, second, _] = pairs(clock, b"00:00:00")?;
    let fraction_ns = fraction_ns(bytes)?;
    let minute_ns = (u64::from(hour) * 60 + u64::from(minute)) * 60 * NS_PER_S;
    match (hour, minute, second) {
        (23, 59, 60) => Ok(NS_PER_DAY - 1),
        (0..=23, 0..=59, 0..=59) => Ok(minute_ns + u64::from(second) * NS_PER_S + fraction_ns),
        _ => Err(TimeError::Format),
    }
}

/// Parses `YYYYMMDD`; returns days since 1970-01-01, negative before.
///
/// # Errors
/// Only [`TimeError::Format`].
#[inline]
pub(crate) fn parse_date(bytes: &[u8]) -> Result<i64, TimeError> {
    let date: &[u8; 8] = bytes.try_into().map_err(|_| TimeError::Format)?;
    let [century, _, year, _, month, _, day, _] = pairs(date, b"00000000")?;
    let year = u32::from(century) * 100 + u32::from(year);
    let day = u16::from(day);
    let is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    let ends = MONTHS_END.get(usize::from(is_leap)).ok_or(TimeError::Format)?;
    let (Some(&end_before), Some(&end)) =
        (ends.get(usize::from(month).wrapping_sub(1)), ends.get(usize::from(month)))
    else {
        return Err(TimeError::Format);
    };
    if day == 0 || day > end - end_before {
        return Err(TimeError::Format);
    }
    Ok(days_before_year(year) + i64::from(end_before + day) - 1)
}

/// Whether `bytes` is a MonthYear: `YYYYMM`, `YYYYMMDD` or `YYYYMMwN` with N from 1 to 5.
pub(crate) fn is_month_year(bytes: &[u8]) -> bool {
    let Some((&[y1, y2, y3, y4, m1, m2], rest)) = bytes.split_first_chunk::<6>() else {
        return false;
    };
    match rest {
        [] | [b'w', b'1'..=b'5'] => parse_date(&[y1, y2, y3, y4, m1, m2, b'0', b'1']).is_ok(),
        _ => parse_date(bytes).is_ok(),
    }
}

/// Combines each digit with the next one into a two-digit number, where `like` has zeros.
/// Elsewhere, `bytes` must equal `like`.
///
/// Checks all eight bytes at once: an invalid digit carries into the top bit of its byte, or has
/// that bit already. Two-digit numbers never carry into the next byte.
#[inline]
fn pairs(bytes: &[u8; 8], like: &[u8; 8]) -> Result<[u8; 8], TimeError> {
    const TOP: u64 = u64::from_le_bytes([0x80; 8]);
    let carries = like.map(|byte| if byte == b'0' { 0x7F - 9 } else { 0x7F });
    let values = u64::from_le_bytes(*bytes) ^ u64::from_le_bytes(*like);
    let wrong = values.wrapping_add(u64::from_le_bytes(carries)) | values;
    if wrong & TOP == 0 {
        Ok((values * 10 + (values >> 8)).to_le_bytes())
    } else {
        Err(TimeError::Format)
    }
}

/// Parses what follows `HH:MM:SS` in `time`: nothing, or a point and one to nine digits.
#[inline]
fn fraction_ns(time: &[u8]) -> Result<u64, TimeError> {
    let digits = match time.get(8..).unwrap_or_default() {
        [] => return Ok(0),
        [b'.', digits @ ..] if (1..=9).contains(&digits.len()) => digits,
        _ => return Err(TimeError::Format),
    };
    // The last eight characters are parsed at once, with zeros for those before the point. A ninth
    // digit is parsed separately.
    let first = match digits {
        [first @ b'0'..=b'9', _, _, _, _, _, _, _, _] => u64::from(first - b'0'),
        [_, _, _, _, _, _, _, _, _] => return Err(TimeError::Format),
        _ => 0,
    };
    let last = time.last_chunk::<8>().ok_or(TimeError::Format)?;
    let kept = u64::MAX.checked_shl(64 - 8 * digits.len().min(8) as u32).unwrap_or(0);
    let last = eight_digits(u64::from_le_bytes(*last), kept).ok_or(TimeError::Format)?;
    let scale = SCALES.get(digits.len()).copied().unwrap_or(1);
    Ok((first * 100_000_000 + last) * scale)
}

/// Value of eight digits, the first in the lowest byte. Digits outside `kept` count as zeros.
/// Source: Lemire, "Quickly parsing eight digits".
#[inline]
fn eight_digits(bytes: u64, kept: u64) -> Option<u64> {
    const TOP: u64 = u64::from_le_bytes([0x80; 8]);
    let digits = (bytes ^ u64::from_le_bytes([b'0'; 8])) & kept;
    if (digits.wrapping_add(u64::from_le_bytes([0x7F - 9; 8])) | digits) & TOP != 0 {
        return None;
    }
    let twos = (digits * 10 + (digits >> 8)) & 0x00FF_00FF_00FF_00FF;
    let fours = (twos * 100 + (twos >> 16)) & 0x0000_FFFF_0000_FFFF;
    Some((fours * 10_000 + (fours >> 32)) & 0xFFFF_FFFF)
}

/// Days from 1970-01-01 to the first of January of `year`, in the proleptic Gregorian calendar.
#[inline]
fn days_before_year(year: u32) -> i64 {
    // Every fourth year before `year` is a leap year, except every hundredth, but including every
    // 400th. Year 0 is one.
    let leap_days = year.div_ceil(4) - year.div_ceil(100) + year.div_ceil(400);
    // There are 719 528 days from 0000-01-01 to 1970-01-01.
    i64::from(year * 365 + leap_days) - 719_528
}

/// `YYYYMMDD` from days since 1970-01-01; the inverse of [`parse_date`]. Source: Neri and Schneider,
/// "Euclidean affine functions and their application to calendar algorithms".
#[inline(always)]
fn date_digits(days: u32) -> [u8; 8] {
    // Counted from March, so that a leap day is the last of its year.
    let days = 4 * (days + 719_468) + 3;
    let century = days / 146_097;
    let quarter_days = (days % 146_097) | 3;
    let year = quarter_days / 1461;
    let day_of_year = quarter_days % 1461 / 4;
    let year = 100 * century + year + u32::from(day_of_year >= 306);
    // Nanoseconds in a `u64` end in 2554.
    let (thousands, rest) = if year < 2000 { (b'1', year - 1000) } else { (b'2', year - 2000) };
    let year = u32::from(thousands) | (three_digits(rest.into()) << 8);
    let month_day = MONTH_DAYS.get(day_of_year as usize).copied().unwrap_or_default();
    (u64::from(year) | (u64::from(u32::from_le_bytes(month_day)) << 32)).to_le_bytes()
}

/// A time as text, on the stack.
#[derive(Clone, Copy, Debug)]
pub struct Stamp {
    bytes: [u8; Stamp::BYTES],
    len: usize,
}

impl Stamp {
    const BYTES: usize = Self::bytes_of(Precision::Nanos);

    /// Formats nanoseconds since 1970 as a UTCTimestamp. Decimals beyond `precision` are truncated,
    /// never rounded, so a printed time is never later than the real one.
    pub fn new(time_ns: u64, precision: Precision) -> Self {
        Self { bytes: Self::digits(time_ns), len: Self::bytes_of(precision) }
    }

    /// The same in milliseconds, written in place.
    #[inline(never)]
    pub(crate) fn write_millis(out: &mut [u8; Self::bytes_of(Precision::Millis)], time_ns: u64) {
        if let Some(text) = Self::digits(time_ns).first_chunk() {
            *out = *text;
        }
    }

    #[inline(always)] // Decimals that the caller drops are not calculated then.
    fn digits(time_ns: u64) -> [u8; Self::BYTES] {
        let millis = time_ns / 1_000_000;
        let nanos = time_ns % 1_000_000;
        let days = (millis / 86_400_000) as u32;
        let millis = (millis % 86_400_000) as u32;
        let minutes = millis / 60_000;
        let millis = millis % 60_000;
        let pair = |value: u32| PAIRS.get(value as usize).copied().unwrap_or_default();
        let decimals = |value: u64| {
            let [digits @ .., _] = three_digits(value).to_le_bytes();
            digits
        };
        let mut bytes = *b"YYYYMMDD-HH:MM:SS.nnnnnnnnn";
        put(&mut bytes, 0, date_digits(days));
        put(&mut bytes, 9, pair(minutes / 60));
        put(&mut bytes, 12, pair(minutes % 60));
        put(&mut bytes, 15, pair(millis / 1000));
        put(&mut bytes, 18, decimals((millis % 1000).into()));
        put(&mut bytes, 21, decimals(nanos / 1000));
        put(&mut bytes, 24, decimals(nanos % 1000));
        bytes
    }

    /// The text.
    pub fn as_bytes(&self) -> &[u8] {
        self.bytes.get(..self.len).unwrap_or_default()
    }

    /// Length of the text.
    pub(crate) const fn bytes_of(precision: Precision) -> usize {
        let decimals = match precision {
            Precision::Millis => 3,
            Precision::Micros => 6,
            Precision::Nanos => 9,
        };
        b"YYYYMMDD-HH:MM:SS.".len() + decimals
    }
}

#[inline(always)] // All places are known to the compiler then.
fn put<const N: usize>(bytes: &mut [u8; Stamp::BYTES], at: usize, text: [u8; N]) {
    if let Some(place) = bytes.get_mut(at..).and_then(<[u8]>::first_chunk_mut) {
        *place = text;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_read_to_the_nanosecond() {
        for (text, wanted) in [
            ("19700101-00:00:00", 0),
            ("19700101-00:00:00.000000001", 1),
            ("19700101-00:00:00.987654321", 987_654_321),
            ("19700101-00:00:00.98765432", 987_654_320),
            ("19700101-00:00:00.9876543", 987_654_300),
            ("19700101-00:00:00.9876", 987_600_000),
            ("20000229-12:30:45.5", 951_827_445_500_000_000),
            ("20260102-09:30:00.000", 1_767_346_200_000_000_000),
            ("20260102-09:30:00.123456", 1_767_346_200_123_456_000),
            ("25540721-23:34:33.709551615", u64::MAX),
        ] {
            assert_eq!(parse_timestamp(text.as_bytes()), Ok(wanted), "{text}");
        }
    }

    #[test]
    fn a_leap_second_stays_inside_its_day() {
        let leap = parse_timestamp(b"19981231-23:59:60.5").unwrap();
        assert!(leap >= parse_timestamp(b"19981231-23:59:59.999999999").unwrap());
        assert!(leap < parse_timestamp(b"19990101-00:00:00").unwrap());
        assert_eq!(parse_timestamp(b"19981231-12:59:60"), Err(TimeError::Format));
        assert_eq!(parse_timestamp(b"19981231-23:59:61"), Err(TimeError::Format));
    }

    #[test]
    fn what_is_no_time_is_rejected() {
        for text in [
            "",
            "20260102",
            "20260102-",
            "20260102 09:30:00",
            "20260102-9:30:00",
            "20260102-09:30",
            "20260102-09:30:00.",
            "20260102-09:30:00.1234567890",
            "20260102-09:30:00.12x",
            "20260102-09:30:00.x2345678",
            "20260102-09:30:00.x23456789",
            "20260102-09:30:00.1234/678",
            "20260102-09:30:00.1234:678",
            "20260102-09:30:00.12345678\u{7f}",
            "20260102-09:30:00.12345678\u{e9}",
            "20260102-09:30:00Z",
            "20260102-24:00:00",
            "20260102-09:60:00",
            "20260002-09:30:00",
            "20261302-09:30:00",
            "20260100-09:30:00",
            "20260230-09:30:00",
            "20250229-09:30:00",
            "21000229-09:30:00",
            "2026-01-02-09:30",
        ] {
            assert_eq!(parse_timestamp(text.as_bytes()), Err(TimeError::Format), "{text}");
        }
        assert_eq!(parse_timestamp(b"19691231-23:59:59"), Err(TimeError::Range));
        assert_eq!(parse_timestamp(b"99991231-23:59:59"), Err(TimeError::Range));
        assert_eq!(parse_timestamp(b"25540721-23:34:33.709551616"), Err(TimeError::Range));
    }

    #[test]
    fn months_may_carry_a_day_or_a_week() {
        for text in ["202601", "20260131", "202601w1", "202602w5"] {
            assert!(is_month_year(text.as_bytes()), "{text}");
        }
        for text in ["", "2026", "202613", "202600", "202601w0", "202601w6", "20260132", "202601W1"]
        {
            assert!(!is_month_year(text.as_bytes()), "{text}");
        }
    }

    #[test]
    fn every_day_of_the_calendar_is_printed_as_it_was_read() {
        // Every day of the centuries around the exceptions, each with its last nanosecond.
        for day in (0..213_503).chain([213_502]) {
            let time_ns = (day + 1) * NS_PER_DAY - 1;
            let stamp = Stamp::new(time_ns, Precision::Nanos);
            assert_eq!(parse_timestamp(stamp.as_bytes()), Ok(time_ns), "day {day}");
        }
    }

    #[test]
    fn printed_times_are_cut_not_rounded() {
        let time_ns = 951_827_445_999_999_999;
        for (precision, wanted) in [
            (Precision::Millis, "20000229-12:30:45.999"),
            (Precision::Micros, "20000229-12:30:45.999999"),
            (Precision::Nanos, "20000229-12:30:45.999999999"),
        ] {
            assert_eq!(Stamp::new(time_ns, precision).as_bytes(), wanted.as_bytes());
        }
    }
}
