//! The times at which the `[[schedule]]` lines act, as a function of the lines and the holidays.
//!
//! The leading partition requests the next time of a line that follows the clock of a place, or acts
//! on some days only, and writes it to the log. The other lines act every day at a time in UTC, and
//! the engine repeats them on its own. Next: `line.rs` and `postponed.rs`.

use crate::hours::line::LocalLine;
use crate::hours::postponed::postpone_openings;
use crate::hours::{date_of, time_of_day};
use crate::planning::phases::overlap;
use crate::{Config, ConfigError};
use admin::reference::{Instrument, Phase, ScheduleLine};
use jiff::Timestamp;
use jiff::civil::{Date, Weekday};
use jiff::tz::TimeZone;
use sbe_schemas::units::{NS_PER_DAY, NS_PER_S};

/// The lines of a schedule, each with its clock.
#[derive(Default)]
pub(crate) struct Clocks<'a> {
    pub(super) lines: Vec<(&'a ScheduleLine, LocalLine)>,
    pub(super) holidays: Vec<Date>,
}

impl<'a> Clocks<'a> {
    /// The lines that act after `now`.
    pub(crate) fn coming_lines(&self, now: u64) -> impl Iterator<Item = &'a ScheduleLine> {
        let coming = self.lines.iter().filter(move |(_, clock)| clock.after(now).is_some());
        coming.map(|(line, _)| *line)
    }

    /// The lines whose time has come by `now`, each with its last time, and in that order.
    pub(crate) fn past_lines(&self, now: u64) -> Vec<(u64, &'a ScheduleLine)> {
        let past = self.lines.iter().filter_map(|(line, clock)| Some((clock.until(now)?, *line)));
        let mut past = Vec::from_iter(past);
        past.sort_by_key(|(time, _)| *time);
        past
    }

    /// Whether this is the close of a later holiday, on which the market is closed already.
    fn is_idle_close(&self, n: usize, at: u64, now: u64) -> bool {
        let (line, clock) = &self.lines[n];
        let date = date_of(at, &clock.zone);
        let is_later_holiday = date != date_of(now, &clock.zone)
            && date.is_some_and(|date| self.holidays.contains(&date));
        let previous = || self.past_lines(at - 1).into_iter().rfind(|(_, it)| overlap(it, line));
        line.phase == Phase::Closed
            && line.days.is_some()
            && is_later_holiday
            && previous().is_none_or(|(_, previous)| previous.phase == Phase::Closed)
    }
}

/// Whether the engine cannot repeat a line on its own.
pub(crate) fn needs_calendar(line: &ScheduleLine) -> bool {
    line.time_zone.is_some() || line.days.is_some() || !line.dates.is_empty()
}

/// A change of phase that the timetable will make.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Change {
    /// UTC.
    pub time: String,
    /// By the clock of its line, with the day of the week.
    pub local: String,
    /// The phase that begins.
    pub phase: Phase,
    /// Symbol, or `group NAME`; `None`: all instruments.
    pub instrument: Option<String>,
}

impl Config {
    /// The schedule of a venue that lists these instruments.
    pub(crate) fn clocks<'a>(
        &self,
        instruments: impl Iterator<Item = &'a Instrument>,
    ) -> Result<Clocks<'_>, ConfigError> {
        let lines = self.schedule.iter().enumerate();
        let lines = lines.map(|(n, line)| Ok((line, self.clock_of(line, n)?)));
        let mut holidays = self.holidays()?;
        holidays.sort_unstable();
        holidays.dedup();
        let mut clocks = Clocks { lines: lines.collect::<Result<_, _>>()?, holidays };
        postpone_openings(&mut clocks, instruments);
        Ok(clocks)
    }

    pub(crate) fn clock_of(&self, line: &ScheduleLine, n: usize) -> Result<LocalLine, ConfigError> {
        let key = |name: &str| format!("schedule[{n}].{name}");
        let name = line.time_zone.as_deref().unwrap_or("UTC");
        let zone = self.zone(&key("time_zone"), name)?;
        let time = time_of_day(&line.time).ok_or_else(|| self.no_time(&key("time"), &line.time))?;
        let every_day = || (0..7).map(|day| Weekday::Monday.wrapping_add(day)).collect();
        let days = match &line.days {
            Some(days) => days.iter().map(|day| day.known()).collect(),
            None if line.dates.is_empty() => every_day(),
            None => Vec::new(),
        };
        let dates = line.dates.iter().map(|date| self.date(key("dates"), date));
        let dates = dates.collect::<Result<_, _>>()?;
        let holidays = self.days_off(line)?;
        Ok(LocalLine { time, zone, days, dates, holidays, postponed: Vec::new() })
    }

    /// The holidays on which a line does not act. A market can be open on a holiday, because it has
    /// opened the evening before, or before the holiday was added. So a close acts, unless the day
    /// has a timetable of its own.
    fn days_off(&self, line: &ScheduleLine) -> Result<Vec<Date>, ConfigError> {
        if line.days.is_none() {
            return Ok(Vec::new());
        }
        let mut holidays = self.holidays()?;
        if line.phase == Phase::Closed {
            let closes =
                self.schedule.iter().filter(|it| it.phase == Phase::Closed && overlap(it, line));
            let dates = closes.flat_map(|other| &other.dates).filter_map(|date| date.parse().ok());
            let with_own_close = Vec::<Date>::from_iter(dates);
            holidays.retain(|holiday| with_own_close.contains(holiday));
        }
        Ok(holidays)
    }

    /// `venue.holidays`.
    pub(crate) fn holidays(&self) -> Result<Vec<Date>, ConfigError> {
        let dates = self.venue.holidays.iter();
        dates.map(|date| self.date("venue.holidays".into(), date)).collect()
    }

    fn date(&self, key: String, text: &str) -> Result<Date, ConfigError> {
        let fix = "write it like \"2026-12-25\"";
        text.parse().map_err(|_| self.error(key, format!("{text:?} is not a date"), fix))
    }

    /// The changes of phase in the `days` days from `now` on, by time.
    ///
    /// # Errors
    /// None after [`Self::parse`].
    pub fn phase_changes(&self, now: u64, days: u64) -> Result<Vec<Change>, ConfigError> {
        let end = now + days * NS_PER_DAY;
        let mut all = Vec::new();
        let clocks = self.clocks(self.instrument.iter())?;
        for (n, (_, clock)) in clocks.lines.iter().enumerate() {
            let mut time = clock.after(now);
            while let Some(at) = time.filter(|at| *at <= end) {
                if !clocks.is_idle_close(n, at, now) {
                    all.push((at, n, clock.zone.clone()));
                }
                time = clock.after(at);
            }
        }
        all.sort_by_key(|(at, n, _)| (*at, *n));
        let change = |(at, n, zone): (u64, usize, TimeZone)| {
            let utc = Timestamp::from_second((at / NS_PER_S) as i64).ok()?;
            let line = &self.schedule[n];
            Some(Change {
                time: utc.to_string(),
                local: utc.to_zoned(zone).strftime("%a %Y-%m-%d %H:%M %Z").to_string(),
                phase: line.phase,
                instrument: line
                    .group
                    .as_ref()
                    .map(|name| format!("group {name}"))
                    .or_else(|| line.instrument.clone()),
            })
        };
        Ok(all.into_iter().filter_map(change).collect())
    }
}

#[cfg(test)]
mod tests {
    use crate::{Config, DEMO};
    use jiff::Timestamp;
    use testkit::rig::Config as Builder;

    /// US equities: a half day on the day after Thanksgiving, Christmas, and the change of the clocks.
    const YEAR: &str = r#"
[[schedule]]
time = "09:30"
time_zone = "America/New_York"
days = ["monday", "tuesday", "wednesday", "thursday", "friday"]
phase = "continuous"
instrument = "ACME"

[[schedule]]
time = "16:00"
time_zone = "America/New_York"
days = ["monday", "tuesday", "wednesday", "thursday", "friday"]
phase = "closed"

[[schedule]]
time = "13:00"
time_zone = "America/New_York"
dates = ["2026-11-27"]
phase = "closed"

[[schedule]]
time = "09:30"
time_zone = "America/New_York"
dates = ["2026-11-27"]
phase = "continuous"

[[schedule]]
time = "05:00"
phase = "pre-open"
"#;

    fn config(more: &str) -> Config {
        let holidays = ["2026-11-26", "2026-11-27", "2026-12-25"];
        let text = Builder::demo().set("venue.holidays", holidays).merge(more).to_string();
        Config::parse(&text, "x.toml").expect("valid")
    }

    fn changes(config: &Config, from: &str, days: u64) -> Vec<String> {
        let from: Timestamp = from.parse().expect("a time");
        let all = config.phase_changes(from.as_nanosecond() as u64, days).expect("valid");
        let phase =
            |change: &super::Change| serde_json::json!(change.phase).as_str().map(str::to_owned);
        let text =
            |change: super::Change| format!("{} {}", change.time, phase(&change).expect("a name"));
        all.into_iter().map(text).collect()
    }

    #[test]
    fn phases_follow_the_clock_of_their_place_and_rest_on_holidays() {
        let config = config(YEAR);
        assert_eq!(
            changes(&config, "2026-11-26T05:00:00Z", 2),
            [
                "2026-11-26T21:00:00Z closed",
                "2026-11-27T05:00:00Z pre-open",
                "2026-11-27T14:30:00Z continuous",
                "2026-11-27T18:00:00Z closed",
                "2026-11-28T05:00:00Z pre-open",
            ]
        );
        // The clocks change on 1 November.
        assert_eq!(
            changes(&config, "2026-10-30T13:00:00Z", 4),
            [
                "2026-10-30T13:30:00Z continuous",
                "2026-10-30T20:00:00Z closed",
                "2026-10-31T05:00:00Z pre-open",
                "2026-11-01T05:00:00Z pre-open",
                "2026-11-02T05:00:00Z pre-open",
                "2026-11-02T14:30:00Z continuous",
                "2026-11-02T21:00:00Z closed",
                "2026-11-03T05:00:00Z pre-open",
            ]
        );
    }

    #[test]
    fn a_holiday_keeps_the_close_of_a_market_that_may_be_open() {
        let line = |time: &str, phase: &str| {
            let days = r#"["sunday", "monday", "tuesday", "wednesday", "thursday", "friday"]"#;
            format!("[[schedule]]\ntime = '{time}'\ndays = {days}\nphase = '{phase}'\n")
        };
        // The holiday may have been added after today's opening. Tomorrow nothing happens.
        let by_day = config(&(line("06:00", "continuous") + &line("16:00", "closed")));
        assert_eq!(changes(&by_day, "2026-11-26T10:00:00Z", 2), ["2026-11-26T16:00:00Z closed"]);
        let overnight = config(&(line("18:00", "continuous") + &line("17:00", "closed")));
        assert_eq!(
            changes(&overnight, "2026-11-25T17:30:00Z", 3),
            [
                "2026-11-25T18:00:00Z continuous",
                "2026-11-26T17:00:00Z closed",
                "2026-11-28T00:00:00Z continuous"
            ]
        );
    }

    #[test]
    fn the_log_gets_only_lines_that_need_a_calendar() {
        let data = config(YEAR).reference_data().expect("valid");
        let calendar = data.calendar.expect("lines with a time zone");
        let friday: Timestamp = "2026-11-27T12:00:00Z".parse().expect("a time");
        let next = |line| calendar.line_after(line, friday.as_nanosecond() as u64);
        let hours =
            |line| next(line).map(|at| (at - friday.as_nanosecond() as u64) / 3_600_000_000_000);
        // Monday, the half day, and a line of every day in UTC.
        assert_eq!([0, 1, 2, 3, 4].map(hours), [Some(74), Some(81), Some(6), Some(2), None]);
        assert_eq!(calendar.line_after(2, next(2).expect("a half day")), None);
    }

    #[test]
    fn what_is_no_date_or_zone_is_rejected() {
        for (right, wrong, key) in [
            ("dates = [\"2026-11-27\"]", "dates = [\"27.11.2026\"]", "schedule[2].dates"),
            ("America/New_York", "America/New York", "schedule[0].time_zone"),
            ("time = \"09:30\"", "time = \"9.30\"", "schedule[0].time"),
        ] {
            let text = DEMO.to_owned() + &YEAR.replacen(right, wrong, 1);
            assert_eq!(Config::parse(&text, "x.toml").expect_err(wrong).key, key);
        }
        let text = Builder::demo().set("venue.holidays", ["Christmas"]).to_string();
        assert_eq!(Config::parse(&text, "x.toml").expect_err("a name").key, "venue.holidays");
    }
}
