//! Numbers and times in the cells of a [`Table`]. A value is exact, or an error with its cause.

use super::table::Table;
use anyhow::{Context, bail, ensure};
use jiff::Timestamp;
use jiff::civil::{DateTime, Time};
use jiff::tz::TimeZone;

const FROM_1990_TO_2100_S: std::ops::Range<i128> = 631_152_000..4_102_444_800;
const SECOND_NS: i128 = 1_000_000_000;
/// From this many digits on, the last ones are taken for artefacts of floating point.
const FLOAT_DIGITS: usize = 15;
const DIGITS_MAX: usize = 24;
/// A whole number from this on has lost digits if an exponent stands for the last ones.
const SHORTENED_MIN: i128 = 10_000_000;

impl Table {
    /// Whether a cell has no value, in the spellings of pandas, R and SQL.
    pub(super) fn is_blank(&self, at: usize) -> bool {
        let cell = self.cell(at);
        ["", "nan", "na", "null", "none"].iter().any(|blank| cell.eq_ignore_ascii_case(blank))
    }

    /// A whole number, also as `18.0`.
    pub(super) fn whole<T: TryFrom<i128>>(&self, at: usize, subject: &str) -> anyhow::Result<T> {
        self.decimal(at, 0, subject)
    }

    /// A number in units of 10^-`decimals`.
    pub(super) fn decimal<T: TryFrom<i128>>(
        &self,
        at: usize,
        decimals: u32,
        subject: &str,
    ) -> anyhow::Result<T> {
        let cell = self.cell(at);
        let invalid = || format!("\"{cell}\" is not a valid {subject}");
        let value = self.scaled(cell, decimals).with_context(invalid)?;
        T::try_from(value).ok().context("it is out of range").with_context(invalid)
    }

    /// Nanoseconds after midnight, from seconds or from `09:30:00.5`.
    pub(super) fn time_of_day(&self, at: usize) -> anyhow::Result<u64> {
        let cell = self.cell(at);
        let time_ns = match cell.contains(':') {
            true => cell.parse::<Time>().ok().map(|it| it.duration_since(Time::MIN).as_nanos()),
            false => Some(self.decimal(at, 9, "time of day")?),
        };
        let time_ns = time_ns.filter(|time_ns| (0..86_400 * SECOND_NS).contains(time_ns));
        time_ns.map(|it| it as u64).with_context(|| format!("\"{cell}\" is not a time of day"))
    }

    /// Nanoseconds since 1970 UTC, from ISO 8601 or from a number whose size shows its unit.
    pub(super) fn timestamp(&self, at: usize) -> anyhow::Result<u64> {
        let cell = self.cell(at);
        let time_ns = if cell.contains(':') {
            let in_utc = || TimeZone::UTC.to_timestamp(cell.parse::<DateTime>().ok()?).ok();
            cell.parse().ok().or_else(in_utc).map(Timestamp::as_nanosecond)
        } else {
            // A date in digits, such as 202401020930, is outside these years in every unit.
            let value: i128 = self.decimal(at, 9, "time")?;
            let mut units = [1, 1000, 1_000_000, SECOND_NS].into_iter().map(|unit| value / unit);
            units.find(|time_ns| FROM_1990_TO_2100_S.contains(&(time_ns / SECOND_NS)))
        };
        time_ns.and_then(|it| u64::try_from(i64::try_from(it).ok()?).ok()).with_context(|| {
            format!(
                "\"{cell}\" is not a time; write 2024-01-02T09:30:00.5Z, or seconds, milliseconds, \
                 microseconds or nanoseconds since 1970"
            )
        })
    }

    fn scaled(&self, cell: &str, decimals: u32) -> anyhow::Result<i128> {
        let (sign, rest) = match cell.strip_prefix(['-', '\u{2212}']) {
            Some(rest) => (-1, rest),
            None => (1, cell.strip_prefix('+').unwrap_or(cell)),
        };
        let (number, exponent) = rest.split_once(['e', 'E']).unwrap_or((rest, "0"));
        let exponent: i8 = exponent.parse().ok().context("it is not a number")?;
        let (whole, fraction) = self.at_decimal_mark(number)?;
        let digits = || whole.bytes().chain(fraction.bytes());
        ensure!(
            digits().next().is_some() && digits().all(|digit| digit.is_ascii_digit()),
            "write a number without units or thousands separators"
        );
        let significant = digits().skip_while(|digit| *digit == b'0').count();
        ensure!(significant <= DIGITS_MAX && fraction.len() <= 2 * DIGITS_MAX, "it is too long");
        let value = digits().fold(0, |sum, digit| sum * 10 + i128::from(digit - b'0'));
        let shift = i32::from(exponent) - fraction.len() as i32;
        let times = |places: i32| value.checked_mul(10_i128.checked_pow(places as u32)?);
        ensure!(
            shift <= 0 || times(shift).is_some_and(|whole| whole < SHORTENED_MIN),
            "its last digits were lost when the file was saved; keep that column as text"
        );
        let shift = shift + decimals as i32;
        if shift >= 0 {
            return Ok(sign * times(shift).context("it is out of range")?);
        }
        let unit = 10_i128.checked_pow(shift.unsigned_abs()).unwrap_or(i128::MAX);
        ensure!(
            value % unit == 0 || significant >= FLOAT_DIGITS && decimals > 0,
            "it has more than {decimals} decimals"
        );
        Ok(sign * (value / unit + i128::from(value % unit >= unit / 2)))
    }

    /// The digits before and after the decimal mark, which is the same in the whole file.
    fn at_decimal_mark<'a>(&self, number: &'a str) -> anyhow::Result<(&'a str, &'a str)> {
        let Some((whole, fraction)) = number.split_once(['.', ',']) else {
            return Ok((number, ""));
        };
        let mark = char::from(number.as_bytes()[whole.len()]);
        let may_be_thousands = fraction.len() == 3 && whole.len() <= 3 && !whole.starts_with('0');
        match self.decimal_mark.get() {
            Some(known) if known != mark => {
                bail!("earlier numbers have '{known}' as decimal mark; remove thousands separators")
            }
            None if mark == ',' && may_be_thousands && self.separator != b';' => {
                bail!("the comma may be a decimal mark or a thousands separator; write a point")
            }
            _ => self.decimal_mark.set(Some(mark)),
        }
        Ok((whole, fraction))
    }
}
