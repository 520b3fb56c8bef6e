//! Decimals, durations and times, as the command line, JSON and scenarios write them.

use anyhow::{Context, anyhow, ensure};
use jiff::civil::Time;
use jiff::{Span, SpanRelativeTo, Timestamp};
use sbe_schemas::amount::Amount;
use sbe_schemas::types::Decimal8;
use sbe_schemas::units::NS_PER_DAY;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;
use std::fmt;
use std::str::FromStr;

/// A price or quantity in units of 10^-8.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Decimal(pub(crate) i64);

impl Decimal {
    pub(crate) fn to_f64(self) -> f64 {
        self.0 as f64 / 1e8
    }
}

impl FromStr for Decimal {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let decimal = Amount::parse(text.as_bytes()).ok().and_then(Amount::narrow);
        decimal.map(Self::from).with_context(|| {
            format!("`{text}` is not a decimal below 92 billion with at most eight places")
        })
    }
}

impl From<Decimal8> for Decimal {
    fn from(decimal: Decimal8) -> Self {
        Self(decimal.get())
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Decimal8::new(self.0).fmt(f)
    }
}

/// A length of time, such as `250ms`, `90s`, `1h30m` or `2d`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Interval {
    pub(crate) ns: u64,
}

impl FromStr for Interval {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        if text == "0" {
            return Ok(Self::default());
        }
        let span = text.parse::<Span>().ok().filter(|_| !text.contains(':'));
        let duration = span.and_then(|s| s.to_duration(SpanRelativeTo::days_are_24_hours()).ok());
        let ns = duration.and_then(|duration| u64::try_from(duration.as_nanos()).ok());
        ns.map(|ns| Self { ns })
            .with_context(|| format!("`{text}` is not a duration such as 250ms, 90s, 1h30m or 2d"))
    }
}

impl fmt::Display for Interval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.ns {
            ns if ns.is_multiple_of(1_000_000) => write!(f, "{}ms", ns / 1_000_000),
            ns => write!(f, "{ns}ns"),
        }
    }
}

/// In JSON these values are strings. A number is read as its text.
macro_rules! as_text {
    ($($name:ident)*) => { $(
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = match Value::deserialize(deserializer)? {
                    Value::String(text) => text,
                    // Small numbers would otherwise have an exponent.
                    Value::Number(n) if n.is_f64() => n.as_f64().unwrap_or(f64::NAN).to_string(),
                    other => other.to_string(),
                };
                text.parse().map_err(serde::de::Error::custom)
            }
        }
    )* };
}

as_text!(Decimal Interval);

/// Nanoseconds since 1970 of a time such as `2026-01-05T10:00:00Z`.
pub(crate) fn parse_time(text: &str) -> anyhow::Result<u64> {
    let time: Timestamp =
        text.parse().map_err(|_| anyhow!("`{text}` is not a time such as 2026-01-05T10:00:00Z"))?;
    supported(time.as_nanosecond())
}

/// The time after an interval, at the next `HH:MM[:SS]` in UTC, or at an RFC 3339 time.
pub(crate) fn later_time(text: &str, now_ns: u64) -> anyhow::Result<u64> {
    let time_ns = if text.contains('-') && text.contains(':') {
        parse_time(text)?
    } else if text.contains(':') {
        let time: Time = format!("{text:0>5}")
            .parse()
            .map_err(|_| anyhow!("`{text}` is not a time of day such as 16:00"))?;
        let since_midnight = u64::try_from(time.duration_since(Time::midnight()).as_nanos())?;
        let today = now_ns - now_ns % NS_PER_DAY + since_midnight;
        if today < now_ns { today + NS_PER_DAY } else { today }
    } else {
        supported(i128::from(now_ns) + i128::from(text.parse::<Interval>()?.ns))?
    };
    ensure!(time_ns >= now_ns, "the clock is at {} and cannot go back", format_time(now_ns));
    Ok(time_ns)
}

fn supported(time_ns: i128) -> anyhow::Result<u64> {
    let years = i128::from(NS_PER_DAY) * 365..i128::from(NS_PER_DAY) * 84_006;
    ensure!(years.contains(&time_ns), "the time must be between the years 1971 and 2199");
    Ok(u64::try_from(time_ns)?)
}

pub(crate) fn timestamp(time_ns: u64) -> Timestamp {
    Timestamp::from_nanosecond(time_ns.into())
        .expect("a u64 of nanoseconds is before the year 9999")
}

pub(crate) fn format_time(time_ns: u64) -> String {
    timestamp(time_ns).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_time_is_an_interval_a_time_of_day_or_a_date() {
        let now = parse_time("2026-01-05T10:00:00Z").unwrap();
        let later = |text| later_time(text, now).map(format_time).map_err(|e| e.to_string());
        assert_eq!(later("1h30m").unwrap(), "2026-01-05T11:30:00Z");
        assert_eq!(later("2d").unwrap(), "2026-01-07T10:00:00Z");
        assert_eq!(later("16:00").unwrap(), "2026-01-05T16:00:00Z");
        assert_eq!(later("9:30").unwrap(), "2026-01-06T09:30:00Z");
        assert_eq!(later("2026-01-05T09:30:00-05:00").unwrap(), "2026-01-05T14:30:00Z");
        assert!(later("2026-01-01T00:00:00Z").unwrap_err().contains("cannot go back"));
        for wrong in ["5", "-5s", "25:00", "1 month", "99999d", ""] {
            assert!(later(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_json_number_is_read_exactly() {
        let read = |json| serde_json::from_str::<Decimal>(json).ok();
        assert_eq!(read("0.000001"), Some(Decimal(100)));
        assert_eq!(read("\"4\""), read("4"));
        assert_eq!(read("0.000000001"), None);
    }
}
