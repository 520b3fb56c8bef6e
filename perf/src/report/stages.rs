//! Splits the time of an order into stages, by the timestamps in the venue's SBE reports.
//!
//! ```text
//! sent ── to gateway ──► received ── to engine ──► engine time ── commit, match, back ──► report
//! ```
//! Only a venue that this program has started is known to read the same clock. Of any other, only
//! `to engine` is known, and the rest of the round trip.
//!
//! A thread of the venue reads the clock first and its input second, so its timestamp can be earlier
//! than the previous moment. That stage then counts as 0, and the order as stamped early.

use crate::client::sockets::utc_offset_ns;
use crate::report::distribution::Distribution;
use serde_json::{Value, json};
use std::ops::Range;

/// Names of the stages in order: for JSON, and for text.
pub(crate) const NAMES: [(&str, &str); 4] = [
    ("to_the_gateway", "to gateway"),
    ("to_the_engine", "to engine"),
    ("commit_match_and_back", "commit, back"),
    ("the_rest", "the rest"),
];

/// Timestamps of the venue, nanoseconds since 1970-01-01 UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stamps {
    /// When the gateway read the bytes.
    pub(crate) received: u64,
    /// Time of the batch with the order.
    pub(crate) engine: u64,
}

/// One distribution for each stage.
#[derive(Debug, Default)]
pub(crate) struct Stages {
    /// The venue's clock minus our monotonic one, if that is known.
    offset_ns: Option<u64>,
    times: [Distribution; NAMES.len()],
    stamped_early: u64,
}

impl Stages {
    /// For a venue on this machine.
    pub(crate) fn on_one_clock() -> Self {
        Self { offset_ns: Some(utc_offset_ns()), ..Self::default() }
    }

    /// Records one order, whose round trip is on the monotonic clock.
    pub(crate) fn record(&mut self, round_trip: Range<u64>, stamps: Stamps) {
        let [to_gateway, to_engine, back, rest] = &mut self.times;
        let Range { start, end } = round_trip;
        let Some(offset) = self.offset_ns else {
            let inside = stamps.engine.saturating_sub(stamps.received).min(end - start);
            to_engine.record_many(inside, 1);
            return rest.record_many(end - start - inside, 1);
        };
        let received = stamps.received.saturating_sub(offset);
        self.stamped_early += u64::from(received < start);
        let received = received.clamp(start, end);
        let engine = stamps.engine.saturating_sub(offset).clamp(received, end);
        to_gateway.record_many(received - start, 1);
        to_engine.record_many(engine - received, 1);
        back.record_many(end - engine, 1);
    }

    fn known(&self) -> impl Iterator<Item = ((&'static str, &'static str), &Distribution)> {
        NAMES.into_iter().zip(&self.times).filter(|(_, times)| times.count() > 0)
    }

    /// The result as text.
    pub(crate) fn rows(&self) -> impl Iterator<Item = String> {
        self.known().map(|((_, name), times)| times.row(&format!("- {name}")))
    }

    /// The result as JSON; null if the stages are not known.
    pub(crate) fn json(&self) -> Value {
        let mut reported = Value::Null;
        for ((name, _), times) in self.known() {
            reported[name] = times.json();
            reported["stamped_early"] = json!(self.stamped_early);
        }
        reported
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The medians for an order that was sent at 100 and acknowledged at 150.
    fn recorded(offset_ns: Option<u64>, received: u64, engine: u64) -> Vec<(&'static str, u64)> {
        let mut stages = Stages { offset_ns, ..Stages::default() };
        stages.record(100..150, Stamps { received, engine });
        stages.known().map(|((_, name), times)| (name, times.p50_ns())).collect()
    }

    #[test]
    fn the_stages_of_an_order_are_its_whole_time_whatever_the_venues_clock_says() {
        let on_one_clock = |received, engine| recorded(Some(1000), received, engine).into_iter();
        assert!(on_one_clock(1110, 1130).map(|(_, ns)| ns).eq([10, 20, 20]));
        assert!(on_one_clock(500, 1130).map(|(_, ns)| ns).eq([0, 30, 20]));
        assert_eq!(recorded(None, 900_110, 900_130), [("to engine", 20), ("the rest", 30)]);
        assert!(Stages::default().json().is_null());
    }
}
