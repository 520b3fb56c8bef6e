//! Reviews the schedule, against the end of the day, the venue's zone, its holidays and the current
//! phases.

use super::{Doubt, Setup, likewise, listed, shell_word};
use crate::planning::phases::{concerns, is_for_all};
use crate::{Config, Instrument, Phase, ScheduleLine};
use admin::entity::fields_of;
use admin::reference::Weekday;
use admin::{Fields, Kind};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use sbe_schemas::internal::{NS_PER_DAY, NS_PER_MS, NS_PER_S};
use sbe_schemas::types;
use serde_json::Value;

/// A close has at most so many extensions (docs/rulebook.md §4.4).
const EXTENSIONS: u64 = 2;
/// An extension of an instrument without `volatility_auction_ms`.
const EXTENSION_DEFAULT_MS: u32 = 30_000;
/// Zones change their clocks in different weeks, so a line is tried once in each of a year.
const WEEKS: u64 = 53;
/// The engine closes many instruments in slices.
const CLOSING_NS: u64 = 10 * NS_PER_S;
/// Tables in the command of a fix. A longer list is better edited in the console or the file.
const INLINE_TABLES_MAX: usize = 12;

const EVERY_DAY: [Weekday; 7] = [
    Weekday::Monday,
    Weekday::Tuesday,
    Weekday::Wednesday,
    Weekday::Thursday,
    Weekday::Friday,
    Weekday::Saturday,
    Weekday::Sunday,
];

pub(super) fn call_at_day_end(setup: &Setup<'_>, settings: &Config) -> Option<Doubt> {
    let lines = &settings.schedule;
    let has_opening_call =
        lines.iter().any(|line| matches!(line.phase, Phase::PreOpen | Phase::OpeningAuction));
    // An operator or a price band can begin a call, which any close then ends.
    let ends_call = |line: &&ScheduleLine| {
        line.phase == Phase::Closed || line.phase == Phase::Continuous && has_opening_call
    };
    let enders = Vec::from_iter(lines.iter().filter(ends_call));
    enders.first()?;
    let day_end = settings.day_end_clock()?;
    let extension_ns = |it: &Instrument| match it.volatility_auction_ms {
        0 => u64::from(EXTENSION_DEFAULT_MS) * NS_PER_MS,
        ms => u64::from(ms) * NS_PER_MS,
    };
    let room_of = |longest: Option<u64>| {
        EXTENSIONS * longest.unwrap_or(u64::from(EXTENSION_DEFAULT_MS) * NS_PER_MS)
    };
    let room_max = room_of(setup.store.listed_instruments().map(extension_ns).max());

    // Each line that is too late, with the earliest end of the day that it needs.
    let mut late = Vec::new();
    for line in enders {
        let Some(clock) = settings.clock_of_line(line) else { continue };
        // A day that ends within the call leaves no time at all.
        let next = clock.after(setup.now);
        let is_in_call = |time: &u64| {
            let call_began = start_of_call(settings, line, *time);
            call_began.and_then(|began| day_end.after(began)).is_some_and(|end| end < *time)
        };
        let weeks = (0..WEEKS).map_while(|week| clock.after(setup.now + week * 7 * NS_PER_DAY));
        let with_gap = weeks.filter_map(|time| Some((time, day_end.after(time - 1)? - time)));
        let with_gap = with_gap.chain(next.filter(is_in_call).map(|time| (time, 0)));
        let Some((time, gap)) = with_gap.min_by_key(|(_, gap)| *gap).filter(|it| it.1 < room_max)
        else {
            continue;
        };
        let own = setup.store.listed_instruments().filter(|it| concerns(line, it));
        let room = room_of(own.map(extension_ns).max());
        if gap < room {
            late.push((line, time + room));
        }
    }
    let needed = late.iter().map(|(_, needed)| needed).max_by_key(|it| *it % NS_PER_DAY)?;
    let minute = Timestamp::from_nanosecond(needed.next_multiple_of(60 * NS_PER_S).into()).ok()?;
    let zone_name = settings.venue.time_zone.as_deref().unwrap_or("UTC");
    let zone = TimeZone::get(zone_name).ok()?;
    let time_of =
        |it: &ScheduleLine| format!("{} {}", it.time, it.time_zone.as_deref().unwrap_or("UTC"));
    Some(Doubt {
        count: late.len(),
        problem: format!(
            "day orders expire at {} {zone_name}, which leaves no time for the uncross and the extensions of \
             a call that the schedule ends at {}",
            settings.venue.day_end,
            listed(late.iter().map(|(line, _)| time_of(line)))
        ),
        fix: format!(
            "`portcullis operate set venue day_end={}`, or that time in [venue]",
            minute.to_zoned(zone).strftime("%H:%M")
        ),
    })
}

/// When the auction has begun that a line ends at `time`; `None`: the line before it begins none.
fn start_of_call(settings: &Config, ender: &ScheduleLine, time: u64) -> Option<u64> {
    let is_auction =
        |line: &&ScheduleLine| matches!(line.phase, Phase::OpeningAuction | Phase::ClosingAuction);
    let lines = settings.schedule.iter().filter(|line| has_same_target(line, ender));
    lines.clone().find(is_auction)?;
    let last_time = |line| Some((settings.clock_of_line(line)?.until(time - 1)?, line));
    let (began, previous) = lines.filter_map(last_time).max_by_key(|(time, _)| *time)?;
    is_auction(&previous).then_some(began)
}

pub(super) fn lines_without_zone(setup: &Setup<'_>, settings: &Config) -> Option<Doubt> {
    let zone = settings.venue.time_zone.as_ref();
    let zone =
        zone.filter(|name| !["UTC", "Etc/UTC"].iter().any(|it| it.eq_ignore_ascii_case(name)))?;
    let bare = Vec::from_iter(settings.schedule.iter().filter(|line| line.time_zone.is_none()));
    bare.first()?;
    let with_zone =
        |line: &ScheduleLine| ScheduleLine { time_zone: Some(zone.clone()), ..line.clone() };
    let edit = format!("give each line time_zone = \"{zone}\", or \"UTC\" if that is meant");
    Some(Doubt {
        count: bare.len(),
        problem: format!(
            "the venue's zone is {zone}, but the schedule's lines at {} have none, and act in UTC",
            listed(bare.iter().map(|line| &line.time))
        ),
        fix: fix_of_lines(setup, settings, &bare, &edit, with_zone),
    })
}

pub(super) fn ignored_holidays(setup: &Setup<'_>, settings: &Config) -> Option<Doubt> {
    // In some zone, yesterday may not have ended.
    let yesterday = Timestamp::from_nanosecond(setup.now.saturating_sub(NS_PER_DAY).into()).ok()?;
    let yesterday = yesterday.to_zoned(TimeZone::UTC).date();
    let holiday = settings.holidays().ok()?.into_iter().filter(|date| *date > yesterday).min()?;
    let lines = &settings.schedule;
    let weekly = Vec::from_iter(lines.iter().filter(|line| line.days.is_some()));
    let opens_daily = |line: &&ScheduleLine| {
        let is_daily = line.days.is_none() && line.dates.is_empty();
        is_daily && !matches!(line.phase, Phase::Closed | Phase::Halted)
    };
    // Beside markets that have holidays, another may be meant to trade every day.
    let is_meant_to_rest = |line: &&ScheduleLine| {
        let overlaps = |other: &&ScheduleLine| is_for_all(other) || has_same_target(line, other);
        weekly.is_empty() || is_for_all(line) || weekly.iter().any(overlaps)
    };
    let open = Vec::from_iter(lines.iter().filter(opens_daily).filter(is_meant_to_rest));
    if open.is_empty() && weekly.is_empty() {
        return Some(Doubt {
            count: 1,
            problem: format!(
                "the holiday {holiday} closes nothing: only lines of the schedule that have `days` \
                 rest on it, and there is none"
            ),
            fix: "set a schedule whose lines have `days`, or remove the holidays".into(),
        });
    }
    open.first()?;
    let with_days =
        |line: &ScheduleLine| ScheduleLine { days: Some(EVERY_DAY.into()), ..line.clone() };
    let edit = "give each of these lines `days`, even if that is all seven";
    Some(Doubt {
        count: open.len(),
        problem: format!(
            "the market opens on the holiday {holiday}, because the schedule's lines at {} have no \
             `days`",
            listed(open.iter().map(|line| &line.time))
        ),
        // Each command replaces all lines, so a second one would undo the first.
        fix: match lines_without_zone(setup, settings) {
            Some(_) => format!("after the fix of `time_zone`, {edit}"),
            None => fix_of_lines(setup, settings, &open, edit, with_days),
        },
    })
}

/// Says how to make an edit of the `wrong` lines: in the file if it has one, or else by a command.
fn fix_of_lines(
    setup: &Setup<'_>,
    settings: &Config,
    wrong: &[&ScheduleLine],
    edit: &str,
    edited: impl Fn(&ScheduleLine) -> ScheduleLine,
) -> String {
    if setup.has_any_in_file(Kind::Schedule, wrong) {
        return format!("in the file's [[schedule]], {edit}; then restart");
    }
    let table = |line: &ScheduleLine| {
        let is_wrong = wrong.iter().any(|other| std::ptr::eq(*other, line));
        if is_wrong { fields_of(&edited(line)) } else { fields_of(line) }
    };
    match inline_tables("lines", settings.schedule.iter().map(table).collect()) {
        Some(lines) => format!("{edit}: `portcullis operate set schedule {lines}`"),
        None => edit.into(),
    }
}

fn has_same_target(one: &ScheduleLine, other: &ScheduleLine) -> bool {
    one.instrument == other.instrument && one.group == other.group
}

pub(super) fn open_after_close(setup: &Setup<'_>, settings: &Config) -> Option<Doubt> {
    settings.schedule.iter().find(|line| line.phase == Phase::Closed)?;
    let Setup { store, engine, is_first_start, .. } = *setup;
    let is_open = |it: &&Instrument| {
        let number = store.names.instruments.get(&it.symbol);
        match number.and_then(|number| engine.instruments().get(*number as usize - 1)) {
            Some(known) => known.phase == types::Phase::Continuous,
            None => {
                let is_own = u32::from(it.partition.unwrap_or(1)) == setup.host.venue.partition
                    || settings.venue.partitions.is_none();
                is_first_start && is_own && it.phase == Phase::Continuous && it.status.is_none()
            }
        }
    };
    // The engine's phases are those of its own time.
    let times = match is_first_start {
        true => [setup.now; 2],
        false => [engine.now().saturating_sub(CLOSING_NS), engine.now()],
    };
    let pasts = times.map(|time| settings.past_lines(time));
    let has_closed = |it: &Instrument| {
        pasts.iter().all(|past| {
            past.iter().rfind(|line| concerns(line, it)).is_some_and(|it| it.phase == Phase::Closed)
        })
    };
    let open = setup.store.listed_instruments().filter(is_open);
    let is_doubtful = |it: &&Instrument| has_closed(it) && !setup.states(it, "phase");
    let open = Vec::from_iter(open.filter(is_doubtful));
    let first = open.first()?;
    let is_all_closed = setup.store.listed_instruments().all(has_closed);
    let (selected, others) = match is_all_closed {
        true => ("'*'".into(), ""),
        false => (shell_word(&first.symbol), likewise(open.len())),
    };
    Some(Doubt {
        count: open.len(),
        problem: format!(
            "the schedule has closed, but until its next line trading is open in {}",
            listed(open.iter().map(|it| &it.symbol))
        ),
        fix: format!(
            "`portcullis operate phase {selected} closed`{others}; or state `phase` in the table \
             before the first start"
        ),
    })
}

/// The argument of `set` for a list of tables; `None`: it is too long to be typed.
pub(super) fn inline_tables(field: &str, tables: Vec<Fields>) -> Option<String> {
    let inline = |table: &Fields| {
        let is_written = |(_, value): &(&String, &Value)| *value != &Value::Array(Vec::new());
        let pairs = table.iter().filter(is_written).map(|(key, value)| format!("{key}={value}"));
        format!("{{{}}}", Vec::from_iter(pairs).join(", "))
    };
    let list = Vec::from_iter(tables.iter().map(inline)).join(", ");
    (tables.len() <= INLINE_TABLES_MAX).then(|| shell_word(&format!("{field}=[{list}]")))
}
