//! Trading days: the planned end of the current one, and the end of each when it has passed.

use crate::facts::Changes;
use crate::facts::table::timestamp;
use crate::facts::tables::{DayEnd, TradingDay};
use admin::{Key, Kind};
use engine::Engine;
use engine::state::inspection::day_with_open_close;
use jiff::tz::TimeZone;

/// The current trading day.
pub(super) fn planned(to: &mut Changes, engine: &Engine) {
    // A log that has not defined the venue yet has no day.
    if engine.day_ends() != u64::MAX {
        let ends_ns = engine.day_ends();
        let changed_seq = engine.seq();
        to.push(TradingDay { day: date(engine, ends_ns), ends_ns, changed_seq });
    }
}

/// A day that ends only with its closing auctions, whose trades come just after its planned end.
pub(super) struct ClosingDay {
    planned_ns: u64,
}

/// Seals the current day if it has ended before the next batch, which has this time.
pub(super) fn before_batch(to: &mut Changes, engine: &Engine, time_ns: u64) -> Option<ClosingDay> {
    let closing = day_with_open_close(engine, time_ns).map(|planned_ns| ClosingDay { planned_ns });
    let ends_ns = engine.day_ends();
    if closing.is_none() && engine.now() < ends_ns && ends_ns <= time_ns {
        seal(to, engine, ends_ns, ends_ns);
    }
    closing
}

impl ClosingDay {
    /// Seals it with the batch that has ended its last auction.
    pub(super) fn after_batch(self, to: &mut Changes, engine: &Engine) {
        if day_with_open_close(engine, engine.now()).is_none() {
            seal(to, engine, self.planned_ns, engine.now() + 1);
        }
    }
}

fn seal(to: &mut Changes, engine: &Engine, planned_ns: u64, ends_ns: u64) {
    let last_seq = Some(engine.seq());
    let accounts = Some(engine.risk().accounts().count());
    to.push(DayEnd { ends_ns, day: date(engine, planned_ns), last_seq, accounts });
}

/// A day is named after the local date of the last moment before its planned end.
fn date(engine: &Engine, planned_ns: u64) -> String {
    let last = timestamp(planned_ns - 1);
    time_zone(engine).unwrap_or(TimeZone::UTC).to_datetime(last).date().to_string()
}

fn time_zone(engine: &Engine) -> Option<TimeZone> {
    let venue = engine.admin().catalog.get(Key::new(Kind::Venue, "").in_catalog().as_bytes())?;
    let fields: serde_json::Value = serde_json::from_slice(venue.value()).ok()?;
    TimeZone::get(fields["time_zone"].as_str()?).ok()
}
