//! Short intervals on one thread, from the processor's counter (`quanta`).
//!
//! For measurements only. The counter can differ between cores and jump when a virtual machine
//! migrates, so timers and the log use `clock.rs`.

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
}
