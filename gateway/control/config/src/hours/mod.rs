//! `[[hours]]`: session hours in a local time zone, and when sequence numbers are reset.
//!
//! Only this folder and `codecs/src/trading_day.rs` know time zones; `timetable.rs` has the trading
//! phases. The leading partition
//! queries [`Timetables`] for the next windows in UTC and writes them to the log
//! (engine/src/rules/session/hours.rs). The rules of a zone come from the system, otherwise from
//! the copy built into jiff, as of the time when the configuration was read. A local time that a
//! clock change skips is read on the clock before the change; one that occurs twice is the first.

use crate::{Config, ConfigError, Label, Session};
use admin::reference::{Instrument, Reset, Weekday};
use codecs::trading_day::TradingDay;
use engine::state::sessions::hours::{Calendar, HOURS_MAX, Window};
use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp, ToSpan};
use std::sync::Arc;

mod line;
mod postponed;
mod timetable;

use line::LocalLine;
pub use timetable::Change;
pub(crate) use timetable::needs_calendar;

/// Days around a point in time in which the windows that matter for it must lie.
const DAYS_AROUND: i64 = 8;

/// One table, parsed.
#[derive(Clone, Debug)]
struct Timetable {
    days: Vec<jiff::civil::Weekday>,
    start: Time,
    end: Time,
    zone: TimeZone,
    reset: Reset,
}

/// All tables. The rows of the engine's hours have the order of the file.
#[derive(Clone, Debug)]
pub struct Timetables {
    hours: Vec<Timetable>,
    /// `[[schedule]]`; `None`: the engine repeats the line on its own.
    lines: Vec<Option<LocalLine>>,
    /// `venue.day_end`, if it follows a local clock.
    day: Option<TradingDay>,
}

impl Calendar for Timetables {
    fn rows(&self) -> u32 {
        self.hours.len() as u32
    }

    fn window_after(&self, row: u32, time: u64) -> Option<Window> {
        self.hours.get(row.checked_sub(1)? as usize)?.window_after(time)
    }

    fn line_after(&self, line: u32, time: u64) -> Option<u64> {
        self.lines.get(line as usize)?.as_ref()?.after(time)
    }

    fn day_end_after(&self, time: u64) -> Option<u64> {
        Some(self.day.as_ref()?.end_after(time))
    }
}

impl Timetable {
    fn window_after(&self, time: u64) -> Option<Window> {
        let today = date_of(time, &self.zone)?;
        let windows =
            (-DAYS_AROUND..=DAYS_AROUND).filter_map(|day| self.window_of(plus(today, day)?));
        let (date, window) = windows.into_iter().find(|(_, window)| window.closes > time)?;
        Some(Window { numbers_from: self.numbers_from(date, window.opens), ..window })
    }

    /// The window that begins on this day, if any.
    fn window_of(&self, date: Date) -> Option<(Date, Window)> {
        if !self.days.contains(&date.weekday()) {
            return None;
        }
        let last = if self.end > self.start { date } else { plus(date, 1)? };
        let opens = utc_ns(date, self.start, &self.zone)?;
        let closes = utc_ns(last, self.end, &self.zone)?;
        (closes > opens).then_some((date, Window { opens, closes, numbers_from: 0 }))
    }

    fn numbers_from(&self, date: Date, opens: u64) -> u64 {
        match self.reset {
            Reset::Never => 0,
            Reset::Daily => opens,
            Reset::Weekly => {
                let first = (0..7).filter_map(|day| plus(date, -day));
                let first =
                    first.into_iter().find(|date| Some(&date.weekday()) == self.days.first());
                first.and_then(|date| self.window_of(date)).map_or(opens, |(_, first)| first.opens)
            }
        }
    }
}

fn date_of(time: u64, zone: &TimeZone) -> Option<Date> {
    let time = Timestamp::from_nanosecond(time.into()).ok()?;
    Some(time.to_zoned(zone.clone()).date())
}

fn utc_ns(date: Date, time: Time, zone: &TimeZone) -> Option<u64> {
    let zoned = date.to_datetime(time).to_zoned(zone.clone()).ok()?;
    u64::try_from(zoned.timestamp().as_nanosecond()).ok()
}

fn plus(date: Date, days: i64) -> Option<Date> {
    let span: Span = days.days();
    date.checked_add(span).ok()
}

impl Config {
    /// Source of the windows and of local trading phases; `None` if there are none.
    pub fn calendar(&self) -> Result<Option<Arc<dyn Calendar>>, ConfigError> {
        self.calendar_of(self.instrument.iter())
    }

    /// The same for settings whose instruments are in the catalog.
    pub fn calendar_of<'a>(
        &self,
        instruments: impl Iterator<Item = &'a Instrument>,
    ) -> Result<Option<Arc<dyn Calendar>>, ConfigError> {
        if self.hours.len() > HOURS_MAX {
            let problem = format!("{} tables", self.hours.len());
            let fix = format!("use at most {HOURS_MAX}");
            return Err(self.error("hours", problem, &fix));
        }
        let hours = (0..self.hours.len()).map(|n| self.timetable(n));
        let hours = hours.collect::<Result<Vec<_>, _>>()?;
        let clocks = self.clocks(instruments)?.lines.into_iter();
        let lines = Vec::from_iter(clocks.map(|(line, it)| needs_calendar(line).then_some(it)));
        let is_local = self.venue.time_zone.is_some();
        let day = if is_local { Some(self.trading_day()?) } else { None };
        let is_needed = is_local || !hours.is_empty() || lines.iter().any(Option::is_some);
        Ok(if is_needed { Some(Arc::new(Timetables { hours, lines, day })) } else { None })
    }

    /// Row of the engine's hours for the session; 0: always open.
    pub(super) fn hours_row(&self, n: impl Label, session: &Session) -> Result<u32, ConfigError> {
        let (key, name) = match (&session.hours, &self.venue.hours) {
            (None, None) => return Ok(0),
            (Some(name), _) if name == "always" => return Ok(0),
            (Some(name), _) => (format!("session[{n}].hours"), name),
            (None, Some(name)) => ("venue.hours".into(), name),
        };
        let at = self.hours.iter().position(|hours| hours.name == *name);
        let fix = "use the name of an [[hours]] table, or \"always\"";
        let at = at
            .ok_or_else(|| self.error(key, format!("no [[hours]] table is named {name:?}"), fix))?;
        Ok(at as u32 + 1)
    }

    /// The clock of a place.
    pub(super) fn zone(&self, key: &str, name: &str) -> Result<TimeZone, ConfigError> {
        TimeZone::get(name).map_err(|error| {
            let fix = "give a name like \"America/New_York\" or \"UTC\"";
            self.error(key, error.to_string(), fix)
        })
    }

    fn timetable(&self, n: usize) -> Result<Timetable, ConfigError> {
        let hours = &self.hours[n];
        let wrong = |name: &str, problem: String, fix: &str| {
            self.error(format!("hours[{n}].{name}"), problem, fix)
        };
        if hours.name.is_empty() || hours.name == "always" {
            let fix = "choose a name other than \"always\"";
            return Err(wrong("name", format!("{:?} is reserved or invalid", hours.name), fix));
        }
        if self.hours[..n].iter().any(|other| other.name == hours.name) {
            return Err(wrong(
                "name",
                format!("{} is defined twice", hours.name),
                "remove one of them",
            ));
        }
        let twice = |(at, day): (usize, &Weekday)| hours.days[..at].contains(day);
        if hours.days.is_empty() || hours.days.iter().enumerate().any(twice) {
            let fix = "list days like [\"monday\", \"tuesday\"], each once";
            return Err(wrong("days", "empty, or a day is listed twice".into(), fix));
        }
        let time = |name: &str, text: &str| {
            let fix = "write HH:MM or HH:MM:SS, like \"17:00\"";
            time_of_day(text)
                .ok_or_else(|| wrong(name, format!("{text:?} is not a time of day"), fix))
        };
        let zone = self.zone(&format!("hours[{n}].time_zone"), &hours.time_zone)?;
        Ok(Timetable {
            days: hours.days.iter().map(|day| day.known()).collect(),
            start: time("start", &hours.start)?,
            end: time("end", &hours.end)?,
            zone,
            reset: hours.reset,
        })
    }
}

pub(super) fn time_of_day(text: &str) -> Option<Time> {
    let parts: Vec<i8> = text.split(':').map(|part| part.parse().ok()).collect::<Option<_>>()?;
    match parts[..] {
        [hour, minute] => Time::new(hour, minute, 0, 0).ok(),
        [hour, minute, second] => Time::new(hour, minute, second, 0).ok(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Weekday; 7] = [
        Weekday::Sunday,
        Weekday::Monday,
        Weekday::Tuesday,
        Weekday::Wednesday,
        Weekday::Thursday,
        Weekday::Friday,
        Weekday::Saturday,
    ];

    fn table(days: &[Weekday], start: &str, end: &str, zone: &str, reset: Reset) -> Timetable {
        Timetable {
            days: days.iter().map(|day| day.known()).collect(),
            start: time_of_day(start).expect("a time"),
            end: time_of_day(end).expect("a time"),
            zone: TimeZone::get(zone).expect("a zone"),
            reset,
        }
    }

    fn ns(text: &str) -> u64 {
        let time: Timestamp = text.parse().expect("a time");
        time.as_nanosecond() as u64
    }

    /// `opens closes`, one window after the other.
    fn windows(table: &Timetable, from: &str, count: usize) -> Vec<String> {
        let mut time = ns(from);
        let mut all = Vec::new();
        for _ in 0..count {
            let window = table.window_after(time).expect("a window");
            let text = |ns: u64| Timestamp::from_nanosecond(ns.into()).expect("a time").to_string();
            all.push(format!("{} {}", text(window.opens), text(window.closes)));
            time = window.closes;
        }
        all
    }

    #[test]
    fn windows_follow_the_clocks_of_their_place() {
        let days = [Weekday::Friday, Weekday::Monday];
        let chicago = table(&days, "08:30", "15:00", "America/Chicago", Reset::Never);
        // Daylight saving time begins on Sunday, 8 March 2026.
        assert_eq!(
            windows(&chicago, "2026-03-06T00:00:00Z", 2),
            [
                "2026-03-06T14:30:00Z 2026-03-06T21:00:00Z",
                "2026-03-09T13:30:00Z 2026-03-09T20:00:00Z",
            ]
        );
        // In the middle of a window, and at its end.
        assert_eq!(
            windows(&chicago, "2026-03-06T20:59:59Z", 1),
            ["2026-03-06T14:30:00Z 2026-03-06T21:00:00Z"]
        );
        assert_eq!(
            windows(&chicago, "2026-03-06T21:00:00Z", 1),
            ["2026-03-09T13:30:00Z 2026-03-09T20:00:00Z"]
        );
    }

    #[test]
    fn a_window_may_go_over_midnight_and_through_a_change_of_the_clocks() {
        let night = table(&ALL, "22:00", "04:00", "Europe/Berlin", Reset::Never);
        assert_eq!(
            windows(&night, "2026-03-28T12:00:00Z", 2),
            [
                "2026-03-28T21:00:00Z 2026-03-29T02:00:00Z",
                "2026-03-29T20:00:00Z 2026-03-30T02:00:00Z",
            ]
        );
        // 02:30 is skipped on 29 March and occurs twice on 25 October.
        let odd = table(&ALL, "02:30", "02:30", "Europe/Berlin", Reset::Daily);
        assert_eq!(
            windows(&odd, "2026-03-28T12:00:00Z", 2),
            [
                "2026-03-28T01:30:00Z 2026-03-29T01:30:00Z",
                "2026-03-29T01:30:00Z 2026-03-30T00:30:00Z",
            ]
        );
        assert_eq!(
            windows(&odd, "2026-10-25T00:30:00Z", 1),
            ["2026-10-25T00:30:00Z 2026-10-26T01:30:00Z"]
        );
    }

    /// Windows around the clock have no gap through two years of clock changes.
    #[test]
    fn windows_of_a_whole_day_touch() {
        for zone in ["UTC", "America/New_York", "Australia/Lord_Howe", "Asia/Kathmandu"] {
            let table = table(&ALL, "17:00", "17:00", zone, Reset::Daily);
            let mut last = table.window_after(ns("2026-01-01T00:00:00Z")).expect("a window");
            for _ in 0..730 {
                let next = table.window_after(last.closes).expect("a window");
                assert_eq!((next.opens, next.numbers_from), (last.closes, last.closes), "{zone}");
                last = next;
            }
        }
    }

    #[test]
    fn numbers_begin_anew_as_the_table_says() {
        let from = |reset, time: &str| {
            let days = &ALL[..6];
            let table = table(days, "17:00", "16:00", "America/Chicago", reset);
            let window = table.window_after(ns(time)).expect("a window");
            (window.numbers_from, window.opens)
        };
        // 2026-01-04 is a Sunday.
        assert_eq!(from(Reset::Never, "2026-01-07T12:00:00Z").0, 0);
        let (numbers, opens) = from(Reset::Daily, "2026-01-07T12:00:00Z");
        assert_eq!((numbers, opens), (opens, ns("2026-01-06T23:00:00Z")));
        let sunday = ns("2026-01-04T23:00:00Z");
        assert_eq!(from(Reset::Weekly, "2026-01-07T12:00:00Z").0, sunday);
        assert_eq!(from(Reset::Weekly, "2026-01-09T12:00:00Z").0, sunday);
        assert_eq!(from(Reset::Weekly, "2026-01-04T12:00:00Z"), (sunday, sunday));
    }
}
