//! Groups the instruments by their phase and what comes next, and puts that into words for `status`.

use admin::market_state::MarketState;
use admin::reference::Phase;
use config::Config;
use config::planning::store::name_of;
use engine::Engine;
use engine::state::market::outlook::{NextPhase, Outlook};
use engine::state::partitions::foreign_home;
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use sbe_schemas::types::{self, EntityStatus};
use sbe_schemas::units::NS_PER_MS;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Symbols that a state names.
const SYMBOLS_MAX: usize = 10;

/// Within so many days, a weekday says which day is meant.
const WEEKDAY_DAYS_MAX: i32 = 6;

/// The states of this partition's instruments that are not delisted, the most common first.
pub(crate) fn states(engine: &Engine, settings: &Config, now: u64) -> Vec<MarketState> {
    let now = local_time(now, zone_of(settings));
    let outlook = Outlook::of(engine);
    let mut states = BTreeMap::new();
    for (at, instrument) in engine.instruments().iter().enumerate() {
        let is_delisted = engine.admin().instruments.get(at as u32) == EntityStatus::Closed;
        if is_delisted || foreign_home(engine, at).is_some() {
            continue;
        }
        let next = outlook.next_phase(at);
        let key = (instrument.phase as u8, next.map(|next| (next.time, next.phase as u8)));
        let state = states.entry(key).or_insert_with(|| empty_state(instrument.phase, next, &now));
        state.instruments += 1;
        if state.symbols.len() < SYMBOLS_MAX {
            state.symbols.push(name_of(&instrument.symbol));
        }
    }
    let mut states = Vec::from_iter(states.into_values());
    states.sort_by_key(|state| Reverse(state.instruments));
    states
}

/// The venue's zone, or else the first one of its schedule.
fn zone_of(settings: &Config) -> TimeZone {
    let of_lines = settings.schedule.iter().filter_map(|line| line.time_zone.as_ref());
    let name = settings.venue.time_zone.iter().chain(of_lines).next();
    // The text names the zone that it uses.
    name.and_then(|name| TimeZone::get(name).ok()).unwrap_or(TimeZone::UTC)
}

fn local_time(time: u64, zone: TimeZone) -> Zoned {
    Timestamp::from_nanosecond(time.into()).expect("64 bits end in 2554").to_zoned(zone)
}

fn empty_state(phase: types::Phase, next: Option<NextPhase>, now: &Zoned) -> MarketState {
    let phase = Phase::of(phase);
    let mut state = MarketState::new(phase, name(phase).into());
    if let Some(next) = next {
        let next_phase = Phase::of(next.phase);
        let event = match next_phase {
            Phase::Closed => "Closes",
            other => name(other),
        };
        let time = local_time(next.time, now.time_zone().clone());
        state.text += &format!(". {event} {}", when(&time, now));
        state.next_phase = Some(next_phase);
        state.next_time_ms = Some(next.time / NS_PER_MS);
    }
    state
}

const fn name(phase: Phase) -> &'static str {
    match phase {
        Phase::Closed => "Closed",
        Phase::PreOpen => "Pre-open",
        Phase::OpeningAuction => "Opening auction",
        Phase::Continuous => "Continuous trading",
        Phase::VolatilityAuction => "Volatility auction",
        Phase::ClosingAuction => "Closing auction",
        Phase::Halted => "Halted",
    }
}

fn when(time: &Zoned, now: &Zoned) -> String {
    let day = match (time.date() - now.date()).get_days() {
        0 => "today",
        1..=WEEKDAY_DAYS_MAX => "on %A",
        _ => "on %A %Y-%m-%d",
    };
    let seconds = if time.second() == 0 { "" } else { ":%S" };
    time.strftime(&format!("{day} at %H:%M{seconds} %Z")).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_names_its_day_as_far_as_that_is_needed() {
        let berlin = |text: &str| format!("{text}[Europe/Berlin]").parse::<Zoned>().unwrap();
        let saturday = berlin("2027-03-27T00:30");
        for (time, text) in [
            ("2027-03-27T17:30:15", "today at 17:30:15 CET"),
            ("2027-03-29T08:50", "on Monday at 08:50 CEST"),
            ("2027-04-03T00:10", "on Saturday 2027-04-03 at 00:10 CEST"),
        ] {
            assert_eq!(when(&berlin(time), &saturday), text);
        }
    }
}
