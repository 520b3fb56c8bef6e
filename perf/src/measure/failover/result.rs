//! The failover times of each event beside their targets, as a Markdown table and as JSON.

use super::trader::Acknowledged;
use super::{Event, FailoverArgs};
use crate::report::distribution::Distribution;
use crate::report::host;
use serde_json::{Value, json};
use std::time::Instant;

/// All rounds of one event.
pub(super) struct Series {
    pub(super) event: Event,
    total: Distribution,
    /// Until the new leader accepts the connection; then the logon; then the order.
    stages: [Distribution; 3],
}

/// A quantile that should stay below a time.
struct Target {
    name: &'static str,
    quantile: f64,
    below_ms: u64,
}

impl Series {
    pub(super) fn new(event: Event) -> Self {
        Self { event, total: Distribution::new(), stages: [(); 3].map(|()| Distribution::new()) }
    }

    pub(super) fn record(&mut self, began: Instant, order: &Acknowledged) {
        self.total.record(order.at - began);
        let times = [began, order.connected, order.established, order.at];
        for (stage, ends) in self.stages.iter_mut().zip(times.windows(2)) {
            stage.record(ends[1] - ends[0]);
        }
    }

    /// Each target, and whether it is met.
    fn targets(&self) -> impl Iterator<Item = (&Target, bool)> {
        let targets: &[Target] = match self.event {
            Event::Kill => &[
                Target { name: "median", quantile: 0.5, below_ms: 100 },
                Target { name: "maximum", quantile: 1.0, below_ms: 1000 },
            ],
            Event::HandOver => &[Target { name: "median", quantile: 0.5, below_ms: 50 }],
            Event::Pause => &[],
        };
        targets
            .iter()
            .map(|target| (target, self.total.at_ns(target.quantile) < target.below_ms * 1_000_000))
    }

    fn row(&self) -> String {
        let ms = |ns: u64| format!("{:.1}", ns as f64 / 1e6);
        let times = [0.5, 0.99, 1.0].map(|quantile| ms(self.total.at_ns(quantile))).join(" | ");
        let stages = self.stages.each_ref().map(|stage| ms(stage.p50_ns())).join(", ");
        let targets =
            Vec::from_iter(self.targets().map(|(Target { name, below_ms, .. }, is_met)| {
                format!("{name} < {below_ms}: {}", if is_met { "met" } else { "MISSED" })
            }));
        let targets = if targets.is_empty() { "none".into() } else { targets.join("; ") };
        format!("\n| {} | {times} | {stages} | {targets} |", self.event.name())
    }

    fn json(&self) -> Value {
        let [connect, logon, order] = self.stages.each_ref().map(Distribution::p50_ns);
        let targets = self.targets().map(|(target, is_met)| {
            json!({ "of": target.name, "below_ms": target.below_ms, "met": is_met })
        });
        json!({
            "event": self.event.name(),
            "time": self.total.json(),
            "stages_p50_ns": { "connect": connect, "logon": logon, "order": order },
            "targets": Vec::from_iter(targets),
        })
    }
}

pub(super) fn text(args: &FailoverArgs, all: &[Series]) -> String {
    let FailoverArgs { rounds, election_ms, durability, .. } = args;
    let rows: String = all.iter().map(Series::row).collect();
    format!(
        "Milliseconds to the next acknowledged order: {rounds} rounds, election_ms {election_ms}, \
         durability {durability}\n\n\
         | event | median | p99 | maximum | median of connect, logon, order | target |\n\
         | --- | --- | --- | --- | --- | --- |{rows}"
    )
}

pub(super) fn json(args: &FailoverArgs, all: &[Series]) -> Value {
    json!({
        "command": "failover",
        "host": host::json(),
        "rounds": args.rounds,
        "election_ms": args.election_ms,
        "durability": args.durability,
        "transport": args.transport,
        "events": Vec::from_iter(all.iter().map(Series::json)),
    })
}
