//! Results of the floor measurement as text and JSON.

use super::machine::Machine;
use super::{REPLY_BYTES, REQUEST_BYTES};
use crate::client::Load;
use crate::client::cores::Cores;
use crate::report::distribution::{Distribution, head, per_second};
use crate::report::host;
use serde_json::{Value, json};
use std::time::Duration;

/// One floor.
#[derive(Debug)]
pub(crate) struct MeasuredFloor {
    /// TCP echo, request to reply.
    pub(crate) echo: Distribution,
    /// From the echo's first measured request to its last reply.
    pub(crate) elapsed: Duration,
    /// A skeleton, request to reply.
    pub(crate) skeleton: Option<Distribution>,
    /// Durable writes.
    pub(crate) write: Option<Distribution>,
    /// Request to reply of a skeleton that makes a durable write before it responds. One process
    /// does both, so this includes the cost of sleeping and waking between the two. It is printed
    /// beside the ratios, which refer to the sum of `skeleton` and `write`.
    pub(crate) writing: Option<Distribution>,
}

impl MeasuredFloor {
    /// The floor of a venue, nanoseconds: the skeleton, or the echo without one, plus the durable
    /// write. This adds two percentiles, which is accurate enough for medians and too high in the
    /// tail.
    pub(crate) fn at_ns(&self, quantile: f64) -> u64 {
        let below = self.skeleton.as_ref().unwrap_or(&self.echo).at_ns(quantile);
        below + self.write.as_ref().map_or(0, |write| write.at_ns(quantile))
    }

    /// The result as text. `when`: before or after.
    pub(crate) fn rows(&self, when: &str) -> Vec<String> {
        let mut rows = vec![self.echo.row(&format!("echo {when}"))];
        rows.extend(self.skeleton.as_ref().map(|one| one.row(&format!("skeleton {when}"))));
        rows.extend(self.write.as_ref().map(|one| one.row(&format!("write {when}"))));
        rows.extend(self.writing.as_ref().map(|one| one.row(&format!("both {when}"))));
        rows
    }

    pub(crate) fn json(&self) -> Value {
        let mut reported = json!({ "echo": self.echo.json(), "requests_per_s": per_second(self.echo.count(), self.elapsed) });
        let parts = [
            ("skeleton", &self.skeleton),
            ("durable_write", &self.write),
            ("writing_skeleton", &self.writing),
        ];
        for (name, part) in parts {
            if let Some(part) = part {
                reported[name] = part.json();
            }
        }
        reported
    }
}

/// The result of `portcullis-perf floor`.
pub(crate) struct FloorReport {
    pub(crate) load: Load,
    pub(crate) floor: MeasuredFloor,
    /// The echo with two followers.
    pub(crate) replicated: Distribution,
    /// The fused and the split skeleton.
    pub(crate) skeletons: [Distribution; 2],
    pub(crate) machine: Machine,
}

impl FloorReport {
    /// The result as text.
    pub(crate) fn text(&self) -> String {
        let [fused, split] = &self.skeletons;
        format!(
            "{}\non loopback, {REQUEST_BYTES} B in, {REPLY_BYTES} B out, {}\n{}\n{}\n{}\n{}\n{}\n{} echoes/s",
            self.machine.text(),
            self.load.described(),
            head(),
            self.floor.echo.row("TCP echo"),
            self.replicated.row("and followers"),
            fused.row("skeleton fused"),
            split.row("skeleton split"),
            per_second(self.floor.echo.count(), self.floor.elapsed),
        )
    }

    /// The result as JSON.
    pub(crate) fn json(&self) -> Value {
        let mut reported = json!({ "command": "floor", "depth": self.load.depth, "spin": self.load.spin, "cores": Cores::describe(self.load.cores) });
        let [fused, split] = &self.skeletons;
        reported["floor"] = self.floor.json();
        reported["floor"]["replicated"] = self.replicated.json();
        reported["skeleton"] = json!({ "fused": fused.json(), "split": split.json() });
        reported["machine"] = self.machine.json();
        reported["host"] = host::json();
        reported
    }
}
