//! The closed loop of one session, by a number of requests: that of `latency` and of its floors.

use super::load::outcome::Outcome;
use super::load::play::{Pace, Plan, Play};
use crate::client::Load;
use crate::client::fleet::Fleet;
use crate::report::stages::Stages;
use crate::workload::mix::{Mix, Prices};
use std::sync::atomic::AtomicBool;
use std::time::Duration;
use sys::threads::clock::monotonic_ns;

pub(crate) struct Rounds {
    play: Play,
    load: Load,
    title: &'static str,
}

impl Rounds {
    pub(crate) fn new(prices: Prices, load: Load, title: &'static str) -> Self {
        Self { play: Play::new(Mix::OrderCancel, prices, 0..1, 1, 0), load, title }
    }

    /// # Errors
    /// A request is rejected, or gets no response.
    pub(crate) fn warm_up(&mut self, fleet: &mut Fleet, requests: u64) -> anyhow::Result<()> {
        if requests > 0 {
            let problems = self.measure(fleet, requests, None)?.problems();
            anyhow::ensure!(problems.is_empty(), "in the warm-up, {}", problems.join("; "));
        }
        Ok(())
    }

    /// # Errors
    /// Nothing was measured.
    pub(crate) fn measure(
        &mut self,
        fleet: &mut Fleet,
        requests: u64,
        stages: Option<Stages>,
    ) -> anyhow::Result<Outcome> {
        let plan = Plan {
            pace: Pace::Closed(self.load.depth),
            warmup: Duration::ZERO,
            measured: Duration::ZERO,
            requests: Some(requests),
            title: (!self.load.json).then_some(self.title),
            has_failed: &AtomicBool::new(false),
        };
        let mut outcome = Outcome::without_windows();
        outcome.stages = stages;
        let outcome = self.play.run(fleet, plan, outcome, monotonic_ns)?;
        outcome.check_measured().map(|()| outcome)
    }
}
