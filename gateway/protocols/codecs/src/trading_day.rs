//! When trading days end: at a time of day by the clock of a place.

use jiff::ToSpan;
use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;
use sbe_schemas::units::NS_PER_DAY;

const FIRST_DATE: Date = Date::constant(1970, 1, 1);
/// 1 January 2026, in days since 1970.
const A_WINTER_DAY: i64 = 20_454;

/// Ends of the trading days.
#[derive(Clone, Debug)]
pub struct TradingDay {
    end: Time,
    zone: TimeZone,
}

impl Default for TradingDay {
    /// Days end at midnight UTC.
    fn default() -> Self {
        Self::new(Time::midnight(), TimeZone::UTC)
    }
}

impl TradingDay {
    /// Days end at this time.
    pub fn new(end: Time, zone: TimeZone) -> Self {
        Self { end, zone }
    }

    /// End of the trading day with this date, in days since 1970, as nanoseconds since 1970. A day
    /// that ends at midnight ends with its date. Dates outside of the supported range end in the far
    /// past or never.
    pub fn end_of(&self, date: i64) -> u64 {
        let date = date + i64::from(self.end == Time::midnight());
        if date < 0 {
            return 1;
        }
        let date = FIRST_DATE.checked_add(date.days());
        let end = date.and_then(|date| date.to_datetime(self.end).to_zoned(self.zone.clone()));
        let end = end.map(|end| end.timestamp().as_nanosecond().max(1));
        end.map_or(u64::MAX, |end| u64::try_from(end).unwrap_or(u64::MAX))
    }

    /// The first end of a day after `time`.
    pub fn end_after(&self, time: u64) -> u64 {
        let date = (time / NS_PER_DAY) as i64;
        let ends = (date - 2..=date + 2).map(|date| self.end_of(date));
        ends.into_iter().find(|end| *end > time).unwrap_or(u64::MAX)
    }

    /// When the day that `time` belongs to began.
    pub fn begun(&self, time: u64) -> u64 {
        let date = (time / NS_PER_DAY) as i64;
        let ends = (date - 2..=date + 2).rev().map(|date| self.end_of(date));
        ends.into_iter().find(|end| *end <= time).unwrap_or(0)
    }

    /// End of the days of winter, in nanoseconds after midnight UTC.
    pub fn in_winter(&self) -> u64 {
        self.end_of(A_WINTER_DAY) % NS_PER_DAY
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::Timestamp;

    fn ns(text: &str) -> u64 {
        text.parse::<Timestamp>().expect("a time").as_nanosecond() as u64
    }

    fn day(end: &str, zone: &str) -> TradingDay {
        TradingDay::new(end.parse().expect("a time"), TimeZone::get(zone).expect("a zone"))
    }

    #[test]
    fn days_end_by_the_clock_of_their_place() {
        let new_york = day("17:00", "America/New_York");
        assert_eq!(new_york.in_winter(), 22 * 3600 * 1_000_000_000);
        // The clocks go back on 1 November 2026.
        for (time, begun, end) in [
            ("2026-10-30T20:59:59Z", "2026-10-29T21:00:00Z", "2026-10-30T21:00:00Z"),
            ("2026-10-30T21:00:00Z", "2026-10-30T21:00:00Z", "2026-10-31T21:00:00Z"),
            ("2026-11-01T21:30:00Z", "2026-10-31T21:00:00Z", "2026-11-01T22:00:00Z"),
            ("2026-11-01T22:00:00Z", "2026-11-01T22:00:00Z", "2026-11-02T22:00:00Z"),
        ] {
            assert_eq!(new_york.begun(ns(time)), ns(begun), "{time}");
            assert_eq!(new_york.end_after(ns(time)), ns(end), "{time}");
        }
        let sydney = day("09:30", "Australia/Sydney");
        assert_eq!(sydney.end_after(ns("2026-12-21T12:00:00Z")), ns("2026-12-21T22:30:00Z"));
    }

    #[test]
    fn a_date_is_the_day_that_ends_on_it() {
        let date = (ns("2026-07-01T00:00:00Z") / NS_PER_DAY) as i64;
        let end = |end, zone| day(end, zone).end_of(date);
        assert_eq!(end("17:00", "America/New_York"), ns("2026-07-01T21:00:00Z"));
        assert_eq!(end("21:00", "UTC"), ns("2026-07-01T21:00:00Z"));
        assert_eq!(end("00:00", "UTC"), ns("2026-07-02T00:00:00Z"));
        assert_eq!(end("00:00", "Europe/Berlin"), ns("2026-07-01T22:00:00Z"));
        let utc = TradingDay::default();
        assert_eq!((utc.end_of(-400), utc.end_of(3_000_000)), (1, u64::MAX));
    }
}
