//! Moves the venue's clock: through its past at the start, and forward on request.

use crate::driver::Sandbox;
use crate::market::STEP_NS;
use crate::options::ClockMode;
use crate::values::later_time;
use crate::venue::protocol::Clock;
use sbe_schemas::units::{NS_PER_MINUTE, NS_PER_S};
use std::time::Duration;
use sys::threads::clock::monotonic_ns;

/// Steps of the market in one advance. A long advance has longer steps.
const ADVANCE_STEPS_MAX: u64 = 100;
/// The past has a trade in each of its last thousand candles of these lengths, in minutes.
const HISTORY_MINUTES: [u64; 4] = [1, 5, 60, 1440];
const HISTORY_CANDLES: u64 = 1000;

impl Sandbox {
    pub(super) fn advance(&mut self, time: &str) -> anyhow::Result<()> {
        let from_ns = self.venue.now_ns();
        let begun_ns = monotonic_ns();
        let to_ns = later_time(time, from_ns)?;
        if let Some(replay) = &mut self.replay {
            return replay.advance_to(&mut self.venue, to_ns);
        }
        self.proxy.corrects_sending_time |= self.options.clock == ClockMode::Real;
        let steps = (to_ns - from_ns).div_ceil(STEP_NS).min(ADVANCE_STEPS_MAX);
        for left in (0..steps).rev() {
            let now_ns = to_ns - (to_ns - from_ns) / steps * left;
            self.venue.set_clock(Clock::stopped_at(now_ns))?;
            self.market.step(now_ns)?;
            self.settle()?;
        }
        let runs_since_ns = (self.options.clock == ClockMode::Real).then_some(begun_ns);
        self.venue.set_clock(Clock { time_ns: to_ns, runs_since_ns })
    }

    /// Moves a running clock forward as if the clients had been silent for that time. The venue
    /// takes a step of more than a second for its own stall, so it is shorter.
    pub(crate) fn skip_silence(&mut self) -> anyhow::Result<()> {
        let time_ns = self.venue.now_ns() + NS_PER_S / 2;
        self.proxy.corrects_sending_time = true;
        self.venue.pass_time(Clock { time_ns, runs_since_ns: Some(monotonic_ns()) })?;
        self.settle()
    }

    /// Moves a running clock forward, without counting that time as the clients' silence.
    pub(crate) fn skip_time(&mut self, time: Duration) -> anyhow::Result<()> {
        self.settle()?;
        let time_ns = self.venue.now_ns() + time.as_nanos() as u64;
        self.proxy.corrects_sending_time = true;
        self.venue.set_clock(Clock { time_ns, runs_since_ns: Some(monotonic_ns()) })?;
        self.settle()
    }

    /// Makes three trades in each candle from the venue's time until `to_ns`.
    pub(super) fn trade_history(&mut self, to_ns: u64) -> anyhow::Result<()> {
        let mut now_ns = self.venue.now_ns();
        while now_ns < to_ns {
            let lengths = HISTORY_MINUTES.map(|minutes| minutes * NS_PER_MINUTE);
            // Shorter candles begin one longer candle early, so that none of them is left out.
            let is_near =
                |at: &usize| to_ns - now_ns <= HISTORY_CANDLES * lengths[*at] + lengths[at + 1];
            let length_ns =
                lengths[(0..lengths.len() - 1).find(is_near).unwrap_or(lengths.len() - 1)];
            let end_ns = (now_ns + 1).next_multiple_of(length_ns).min(to_ns);
            self.venue.set_clock(Clock::stopped_at(now_ns))?;
            self.market.print(None, &[now_ns, now_ns.midpoint(end_ns), end_ns])?;
            now_ns = end_ns;
        }
        Ok(())
    }
}
