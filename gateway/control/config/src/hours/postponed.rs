//! Postpones an opening that falls on a holiday to the end of the holidays, unless a later line for
//! the same instruments is planned by then (docs/configuration.md#trade-in-us-hours).
//!
//! A line acts on all of its instruments. If a later line has replaced it for only some, that one
//! acts again a nanosecond later, before any order can enter.

use crate::hours::timetable::{Clocks, needs_calendar};
use crate::hours::{date_of, plus, utc_ns};
use crate::planning::phases::{concerns, is_for_all};
use admin::reference::{Instrument, Phase};
use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;
use std::collections::BTreeSet;

/// The numbers of the lines that act on an instrument.
type Timetable = Vec<usize>;

/// A time of a line, whether or not a holiday keeps it from acting. Later ones are greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Planned {
    time: u64,
    line: usize,
    acts: bool,
}

pub(super) fn postpone_openings<'a>(
    clocks: &mut Clocks<'_>,
    instruments: impl Iterator<Item = &'a Instrument>,
) {
    let mut zones = Vec::<TimeZone>::new();
    for (line, clock) in &clocks.lines {
        if is_opening(line.phase) && !clock.holidays.is_empty() && !zones.contains(&clock.zone) {
            zones.push(clock.zone.clone());
        }
    }
    if zones.is_empty() {
        return;
    }
    let timetables = timetables_of(clocks, instruments);
    let holidays = clocks.holidays.clone();
    for days in holidays.chunk_by(|day, next| plus(*day, 1) == Some(*next)) {
        for zone in &zones {
            let midnight = |date: Date| utc_ns(date, Time::MIN, zone);
            let end = plus(days[days.len() - 1], 1).and_then(midnight);
            let Some((start, end)) = midnight(days[0]).zip(end) else { continue };
            let lines = lines_at_end(clocks, &timetables, zone, [start, end]);
            for (time, line) in (end..).zip(lines) {
                clocks.lines[line].1.postponed.push(time);
            }
        }
    }
}

const fn is_opening(phase: Phase) -> bool {
    matches!(phase, Phase::PreOpen | Phase::OpeningAuction | Phase::Continuous)
}

/// The different ones. Each target of a line is taken to exist if no instrument is known.
fn timetables_of<'a>(
    clocks: &Clocks<'_>,
    instruments: impl Iterator<Item = &'a Instrument>,
) -> BTreeSet<Timetable> {
    let all = 0..clocks.lines.len();
    let line = |n: usize| clocks.lines[n].0;
    if all.clone().all(|n| is_for_all(line(n))) {
        return BTreeSet::from([all.collect()]);
    }
    let of_instrument = |it| all.clone().filter(|n| concerns(line(*n), it)).collect();
    let timetables = BTreeSet::from_iter(instruments.map(of_instrument));
    if !timetables.is_empty() {
        return timetables;
    }
    let target = |n: usize| (&line(n).instrument, &line(n).group);
    let of_target =
        |own| all.clone().filter(|n| is_for_all(line(*n)) || target(*n) == target(own)).collect();
    all.clone().map(of_target).collect()
}

/// The lines that act when holidays end in a zone, in their order.
fn lines_at_end(
    clocks: &Clocks<'_>,
    timetables: &BTreeSet<Timetable>,
    zone: &TimeZone,
    period: [u64; 2],
) -> Vec<usize> {
    let planned = Vec::from_iter((0..clocks.lines.len()).map(|n| last_planned(clocks, n, period)));
    let last_of = |timetable: &Timetable| timetable.iter().filter_map(|n| planned[*n]).max();
    let is_postponed = |last: &Planned| {
        let (line, clock) = &clocks.lines[last.line];
        !last.acts && last.time < period[1] && is_opening(line.phase) && clock.zone == *zone
    };
    let mut acting =
        BTreeSet::from_iter(timetables.iter().filter_map(last_of).filter(is_postponed));
    loop {
        let is_reached =
            |timetable: &&Timetable| acting.iter().any(|it| timetable.contains(&it.line));
        let mut later = timetables.iter().filter(is_reached).filter_map(last_of);
        let is_missing =
            |last: &Planned| !acting.contains(last) && needs_calendar(clocks.lines[last.line].0);
        let Some(missing) = later.find(is_missing) else { break };
        acting.insert(missing);
    }
    acting.into_iter().map(|it| it.line).collect()
}

/// The last time of a line from the start of a period up to and including its end.
fn last_planned(clocks: &Clocks<'_>, line: usize, [start, end]: [u64; 2]) -> Option<Planned> {
    let clock = &clocks.lines[line].1;
    let first = date_of(start, &clock.zone)?;
    let dates = std::iter::successors(date_of(end, &clock.zone), |date| plus(*date, -1));
    let planned =
        |date| Some(Planned { time: clock.planned_on(date)?, line, acts: clock.acts_on(date) });
    let mut times = dates.take_while(|date| *date >= first).filter_map(planned);
    times.find(|it| (start..=end).contains(&it.time))
}

#[cfg(test)]
mod tests {
    use crate::Config;
    use crate::planning::phases::concerns;
    use admin::reference::{Instrument, Phase};
    use jiff::civil::date;
    use proptest::prelude::*;
    use sbe_schemas::units::{NS_PER_DAY, NS_PER_HOUR, NS_PER_S};
    use testkit::rig::Config as Builder;

    const DAYS: [&str; 7] =
        ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
    const TARGETS: [&str; 3] = ["", "instrument = 'ACME'", "instrument = 'BTC-USD'"];
    const PHASES: [&str; 3] = ["closed", "opening-auction", "continuous"];
    /// Monday, 7 January 2030.
    const MONDAY: u64 = 21_921 * NS_PER_DAY;

    /// `days` has a bit for each day from Monday on.
    #[derive(Clone, Copy, Debug)]
    struct Line {
        hour: u64,
        phase: usize,
        days: u8,
        target: usize,
    }

    /// Holidays count from [`MONDAY`].
    fn config(lines: &[Line], holidays: &[u64]) -> Config {
        let first = date(2030, 1, 7);
        let dates = holidays.iter().map(|day| crate::hours::plus(first, *day as i64).unwrap());
        let dates = Vec::from_iter(dates.map(|date| date.to_string()));
        let mut text = Builder::demo().set("venue.holidays", dates).to_string();
        for Line { hour, phase, days, target } in lines {
            let days = Vec::from_iter((0..7).filter(|day| days >> day & 1 == 1).map(|at| DAYS[at]));
            let (phase, target) = (PHASES[*phase], TARGETS[*target]);
            text += &format!(
                "\n[[schedule]]\ntime = '{hour:02}:00'\nphase = '{phase}'\ndays = {days:?}\n{target}"
            );
        }
        Config::parse(&text, "x.toml").expect("valid")
    }

    fn phase_at(config: &Config, instrument: &Instrument, hour: u64) -> Option<Phase> {
        let clocks = config.clocks(config.instrument.iter()).unwrap();
        let lines = clocks.past_lines(MONDAY + hour * NS_PER_HOUR + NS_PER_S);
        lines.into_iter().rfind(|(_, line)| concerns(line, instrument)).map(|(_, line)| line.phase)
    }

    #[test]
    fn a_holiday_postpones_the_end_of_a_weekly_break_and_leaves_daily_hours() {
        let line = |hour, phase, days, target| Line { hour, phase, days, target };
        let pair = [line(3, 0, 0b100, 2), line(4, 2, 0b100, 2)];
        let share = [line(9, 2, 0b11111, 1), line(17, 0, 0b11111, 1)];
        let config = config(&[pair, share].concat(), &[2]);
        let changes = config.phase_changes(MONDAY + 2 * NS_PER_DAY + 10 * NS_PER_HOUR, 1).unwrap();
        let changes = Vec::from_iter(changes.iter().map(|it| (&it.time[8..16], it.phase)));
        let opens = Phase::Continuous;
        assert_eq!(
            changes,
            [("09T17:00", Phase::Closed), ("10T00:00", opens), ("10T09:00", opens)]
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn outside_holidays_each_instrument_has_the_phase_that_it_would_have_without_them(
            lines in prop::collection::vec((0..24u64, 0..3usize, 1..128u8, 0..3usize), 1..6),
            holidays in prop::collection::vec(0..7u64, 1..4),
        ) {
            let lines = Vec::from_iter(
                lines.into_iter().map(|(hour, phase, days, target)| Line { hour, phase, days, target }),
            );
            let [with, without] = [&holidays[..], &[]].map(|holidays| config(&lines, holidays));
            for hour in (0..9 * 24).step_by(6).filter(|hour| !holidays.contains(&(hour / 24))) {
                for instrument in &with.instrument {
                    let [actual, expected] = [&with, &without].map(|it| phase_at(it, instrument, hour));
                    prop_assert_eq!(actual, expected, "{} at hour {}", instrument.symbol, hour);
                }
            }
        }
    }
}
