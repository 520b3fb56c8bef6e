//! Short intervals on one thread, from the processor's counter (`quanta`).
//!
//! The counter can differ between cores, and jump when a virtual machine migrates. So `clock.rs`
//! trusts it only for a fraction of a millisecond.

use std::sync::OnceLock;

static COUNTER: OnceLock<quanta::Clock> = OnceLock::new();

/// Measures the counter's frequency, which takes up to 200 ms of CPU time.
pub fn calibrate() {
    COUNTER.get_or_init(quanta::Clock::new);
}

/// A running stopwatch.
#[derive(Clone, Copy, Debug)]
pub struct Stopwatch {
    counter: &'static quanta::Clock,
    start_ticks: u64,
}

impl Stopwatch {
    /// Starts one. `None`: [`calibrate`] has not finished.
    #[inline]
    pub fn start() -> Option<Self> {
        COUNTER.get().map(|counter| Self { counter, start_ticks: counter.raw() })
    }

    /// Time since the start.
    #[inline]
    pub fn elapsed_ns(self) -> u64 {
        self.counter.delta_as_nanos(self.start_ticks, self.counter.raw())
    }

    /// The same, and a stopwatch that starts now. `None`: the counter has gone back.
    #[inline]
    pub fn lap(self) -> Option<(u64, Self)> {
        let ticks = self.counter.raw();
        let lap_ns = self.counter.delta_as_nanos(self.start_ticks, ticks);
        (ticks >= self.start_ticks).then_some((lap_ns, Self { start_ticks: ticks, ..self }))
    }
}
