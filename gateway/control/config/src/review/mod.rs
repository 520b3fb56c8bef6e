//! Reviews a venue's setup as a whole, for what is valid but probably not meant.
//!
//! It reads the reference data, however it came to be, and changes
//! nothing. Each topic gives at most one warning, whose fix is a command for the first name in it.
//! An entry of a file's list gets no command: after one, the file's edits would miss the entry.
//! `check` reviews a file as its first start would leave it; the service reviews the log.
//! Next: `schedule.rs` and `instruments.rs`.

mod instruments;
mod schedule;
#[cfg(test)]
mod tests;

use crate::planning::file::{HostFile, host_part};
use crate::planning::lists;
use crate::planning::store::{Store, fields};
use crate::{Config, Instrument, StatedKeys};
use admin::words::shell_word;
use admin::{Key, Kind};
use engine::{Engine, Limits};
use serde::Serialize;
use serde_json::json;
use std::fmt::Display;

/// Names in one warning.
const NAMES_MAX: usize = 10;

/// What a warning is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    CallAtDayEnd,
    LinesWithoutZone,
    IgnoredHolidays,
    OpenAfterClose,
    AuctionRebates,
    UnboundedReservations,
}

impl Topic {
    pub const ALL: [Self; 6] = [
        Self::CallAtDayEnd,
        Self::LinesWithoutZone,
        Self::IgnoredHolidays,
        Self::OpenAfterClose,
        Self::AuctionRebates,
        Self::UnboundedReservations,
    ];

    /// The subject of its problem, and the first word of its warning.
    pub const fn name(self) -> &'static str {
        match self {
            Self::CallAtDayEnd => "day_end",
            Self::LinesWithoutZone => "time_zone",
            Self::IgnoredHolidays => "holidays",
            Self::OpenAfterClose => "phase",
            Self::AuctionRebates => "auction_rebates",
            Self::UnboundedReservations => "price_max",
        }
    }

    /// The topic of a warning; `None`: it is not of a review.
    pub fn of_warning(text: &str) -> Option<Self> {
        let (name, _) = text.split_once(": ")?;
        Self::ALL.into_iter().find(|topic| topic.name() == name)
    }

    /// The others concern what a further partition only copies.
    const fn is_of_each_partition(self) -> bool {
        matches!(self, Self::OpenAfterClose)
    }
}

/// One warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub topic: Topic,
    /// The entities or lines that it concerns.
    pub count: usize,
    pub text: String,
}

/// What a review reads.
pub struct Setup<'a> {
    pub store: &'a Store,
    /// It may lack the entities that `store` is about to get.
    pub engine: &'a Engine,
    /// The host's configuration.
    pub host: &'a Config,
    /// Of the host's file.
    pub stated: &'a StatedKeys,
    pub now: u64,
    /// The instruments that `engine` lacks begin in the phase of their table.
    pub is_first_start: bool,
}

/// The warnings about a setup, in the order of [`Topic::ALL`].
pub fn review(setup: &Setup<'_>) -> Vec<Finding> {
    let settings = &setup.store.settings(setup.host);
    let find = |topic: Topic| {
        let Doubt { count, problem, fix } = match topic {
            Topic::CallAtDayEnd => schedule::call_at_day_end(setup, settings),
            Topic::LinesWithoutZone => schedule::lines_without_zone(setup, settings),
            Topic::IgnoredHolidays => schedule::ignored_holidays(setup, settings),
            Topic::OpenAfterClose => schedule::open_after_close(setup, settings),
            Topic::AuctionRebates => instruments::auction_rebates(setup, settings),
            Topic::UnboundedReservations => instruments::unbounded_reservations(setup),
        }?;
        Some(Finding { topic, count, text: format!("{}: {problem}. Fix: {fix}", topic.name()) })
    };
    let is_own = |topic: &Topic| topic.is_of_each_partition() || !setup.host.is_further_partition();
    Topic::ALL.into_iter().filter(is_own).filter_map(find).collect()
}

impl Config {
    /// Reviews the venue that this file makes. `is_first_start`: it has no log yet.
    pub fn review(&self, now: u64, is_first_start: bool) -> Vec<Finding> {
        let mut whole = self.clone();
        whole.venue.partition = 1; // A further partition copies the tables of the first.
        let file = HostFile::of(&whole);
        let engine = &Engine::new(Limits::default());
        let store = &file.merged_into(&Store::default(), engine);
        let host = &host_part(self);
        review(&Setup { store, engine, host, stated: &self.stated, now, is_first_start })
    }
}

/// A finding without its topic.
struct Doubt {
    count: usize,
    problem: String,
    fix: String,
}

impl Setup<'_> {
    fn states(&self, instrument: &Instrument, key: &str) -> bool {
        self.stated.has(&Key::new(Kind::Instrument, &instrument.symbol), key)
    }

    /// Whether the applied file has any of these lines of the schedule, or fee tiers.
    fn has_any_in_file(&self, kind: Kind, entries: &[impl Serialize]) -> bool {
        let Some(table) = self.store.baseline.get(&Key::new(kind, "")) else { return false };
        let field = kind.list_field().expect("it is a list");
        fields(table).get(field).is_some_and(|list| lists::share_an_entry(list, &json!(entries)))
    }
}

/// The first names, and the number of the others.
pub fn listed(names: impl ExactSizeIterator<Item = impl Display>) -> String {
    let others = names.len().saturating_sub(NAMES_MAX);
    let first = Vec::from_iter(names.take(NAMES_MAX).map(|name| name.to_string())).join(", ");
    if others == 0 { first } else { format!("{first} and {others} more") }
}

/// What follows a command for the first of `count` names.
const fn likewise(count: usize) -> &'static str {
    if count > 1 { ", and likewise for the others" } else { "" }
}
