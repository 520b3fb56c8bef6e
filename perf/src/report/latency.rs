//! The result of `portcullis-perf latency` as text and JSON.

use super::distribution::{Distribution, head, per_second};
use super::record::Record;
use super::stages::Stages;
use super::{host, venue_stages};
use crate::baseline::floor::Floors;
use crate::client::Load;
use crate::client::cores::Cores;
use serde_json::{Value, json};

/// One kind of time.
pub(crate) struct Row {
    pub(crate) label: &'static str,
    pub(crate) key: &'static str,
    pub(crate) times: Distribution,
}

/// What one session has measured.
pub(crate) struct Measured {
    pub(crate) record: Record,
    /// The first is from an order to its acknowledgement.
    pub(crate) rows: Vec<Row>,
    /// Of the first row.
    pub(crate) stages: Stages,
    /// As the venue reports them.
    pub(crate) venue_stages: Option<Value>,
    /// That got a response.
    pub(crate) requests: u64,
    /// Mean lengths.
    pub(crate) request_bytes: u64,
    pub(crate) reply_bytes: u64,
}

/// The result of `portcullis-perf latency`.
pub(crate) struct LatencyReport {
    pub(crate) load: Load,
    pub(crate) measured: Measured,
    /// The floors around the measurement, and the ratios of all rounds.
    pub(crate) floors: Option<(Floors, Vec<f64>)>,
    /// FIX or SBE.
    pub(crate) protocol: &'static str,
    pub(crate) transport: &'static str,
    /// The started venue's description of itself.
    pub(crate) venue: Vec<String>,
}

impl LatencyReport {
    /// The result as text.
    pub(crate) fn text(&self) -> String {
        let Measured { rows, stages, venue_stages, request_bytes, reply_bytes, .. } =
            &self.measured;
        let Self { protocol, transport, .. } = self;
        let how = self.load.described();
        let mut lines = self.venue.clone();
        lines.push(format!(
            "{protocol} over {transport}, {request_bytes} B in, {reply_bytes} B out, {how}"
        ));
        lines.push(head());
        let mut rows = rows.iter().map(|row| row.times.row(row.label));
        lines.extend(rows.next().into_iter().chain(stages.rows()).chain(rows));
        lines.extend(venue_stages.iter().flat_map(venue_stages::lines));
        if let Some((floors, ratios)) = &self.floors {
            lines.extend(floors.rows(&self.by_key()));
            if ratios.len() > 1 {
                let ratios: Vec<_> = ratios.iter().map(|ratio| format!("{ratio:.2}")).collect();
                lines.push(format!("median of {} rounds: {}", ratios.len(), ratios.join(" ")));
            }
        }
        lines.push(format!("{} requests/s", self.requests_per_s()));
        lines.join("\n")
    }

    fn by_key(&self) -> Vec<(&'static str, &Distribution)> {
        self.measured.rows.iter().map(|row| (row.key, &row.times)).collect()
    }

    fn requests_per_s(&self) -> u64 {
        per_second(self.measured.requests, self.measured.record.length)
    }

    /// The result as JSON. `ratio_p50` is null without floors, and if they disagree.
    pub(crate) fn json(&self) -> Value {
        let mut reported = json!({
            "command": "latency",
            "protocol": self.protocol,
            "venue": self.venue,
            "host": host::json(),
            "depth": self.load.depth,
            "spin": self.load.spin,
            "cores": Cores::describe(self.load.cores),
            "stages": self.measured.stages.json(),
            "venue_stages": self.measured.venue_stages,
            "requests_per_s": self.requests_per_s(),
            "request_bytes": self.measured.request_bytes,
            "reply_bytes": self.measured.reply_bytes,
            "ratio_p50": null,
        });
        for (key, times) in self.by_key() {
            reported[key] = times.json();
        }
        reported["feed"] = reported.get("order_to_feed").is_some().into();
        if let Some((floors, ratios)) = &self.floors {
            floors.report(&self.by_key(), &mut reported);
            reported["ratio_p50_rounds"] = ratios.as_slice().into();
        }
        reported
    }
}
