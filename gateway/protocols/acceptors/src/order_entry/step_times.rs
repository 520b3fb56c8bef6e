//! Where the time of a request goes, step by step. Only a sample is timed, so that the others pay
//! a few branches.
//!
//! ```text
//! arrival ─ socket ─► read ─ decode ─► batch ─ log ─► committed ─ engine ─► encode ─► send
//! ```
//! Each step is a difference on one thread's clock. `stage_times.rs` times the gateway's steps, and
//! [`EngineSteps`] the other two.

use super::stage_times::{Histogram, StageTimes};
use std::sync::Arc;
use sys::threads::clock::{SteadyClock, monotonic_ns};

/// Names of the steps, in order.
pub const STEPS: [&str; 6] = ["socket", "decode", "log", "engine", "encode", "send"];

/// The times of the sampled requests.
#[derive(Default)]
pub(super) struct StepTimes {
    pub(super) socket: Histogram,
    pub(super) decode: Histogram,
    log: Histogram,
    engine: Histogram,
    pub(super) encode: Histogram,
    pub(super) send: Histogram,
}

impl StepTimes {
    /// In the order of [`STEPS`].
    pub(super) fn all(&self) -> [&Histogram; STEPS.len()] {
        [&self.socket, &self.decode, &self.log, &self.engine, &self.encode, &self.send]
    }
}

/// Times the batches that the partition samples.
pub struct EngineSteps {
    times: Arc<StageTimes>,
    /// That of the log.
    clock: SteadyClock,
    log_ns: u64,
    began_ns: u64,
}

impl EngineSteps {
    /// Records into the times of a gateway.
    pub fn new(times: Arc<StageTimes>, clock: SteadyClock) -> Self {
        Self { times, clock, log_ns: 0, began_ns: 0 }
    }

    pub(crate) fn begin_batch(&mut self, time: u64) {
        self.log_ns = self.clock.now_ns().saturating_sub(time);
        self.began_ns = monotonic_ns();
    }

    pub(crate) fn end_batch(&mut self, commands: u32) {
        let steps = &self.times.steps;
        steps.engine.record(monotonic_ns() - self.began_ns, commands.into());
        steps.log.record(self.log_ns, commands.into());
    }
}
