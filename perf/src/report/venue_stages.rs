//! Where the venue has spent the time of one run, from two readings of its `/timings`.

use super::distribution::micros;
use acceptors::order_entry::stage_times::{STAGES, timings_between};
use acceptors::order_entry::step_times::STEPS;
use anyhow::Context;
use serde_json::Value;
use std::time::Duration;

/// A reading at the start of a run.
pub(crate) struct Timings {
    /// `host.ready` of the venue.
    address: String,
    before: Value,
}

impl Timings {
    /// `None`: the venue has none: it is of an earlier release, or `stage_times` is off.
    ///
    /// # Errors
    /// Nothing responds at this address.
    pub(crate) fn read(address: &str) -> anyhow::Result<Option<Self>> {
        let before = serde_json::from_str(&get(address, "timings")?).ok();
        Ok(before.map(|before| Self { address: address.into(), before }))
    }

    /// As `portcullis operate --json timings`, for the time since the reading. `None`: the venue
    /// does not respond any more.
    pub(crate) fn since(&self) -> Option<Value> {
        let after = serde_json::from_str(&get(&self.address, "timings").ok()?).ok()?;
        Some(timings_between(&self.before, &after))
    }
}

/// A path of `host.ready`.
pub(crate) fn get(address: &str, path: &str) -> anyhow::Result<String> {
    let request = ureq::get(format!("http://{address}/{path}")).config().proxy(None);
    let request = request.timeout_global(Some(Duration::from_secs(10))).build();
    let text = request.call().and_then(|mut response| response.body_mut().read_to_string());
    text.with_context(|| format!("--metrics: no {path} at {address}, the leader's host.ready"))
}

/// The result of [`Timings::since`] as text.
pub(crate) fn lines(timings: &Value) -> Vec<String> {
    let line = |title: &str, names: &[&str]| {
        let known = names.iter().filter(|name| timings[name]["count"].as_u64() > Some(0));
        let us = |name: &str, key: &str| micros(timings[name][key].as_u64().unwrap_or_default());
        let cell = |name: &&str| {
            format!("{} {} ({})", name.replace('_', " "), us(name, "p50_ns"), us(name, "p99_ns"))
        };
        let cells = Vec::from_iter(known.map(cell));
        (!cells.is_empty()).then(|| format!("{title}, p50 (p99) µs: {}", cells.join(", ")))
    };
    let lines = [line("in the venue", &STAGES), line("by step, sampled", &STEPS)];
    lines.into_iter().flatten().collect()
}
