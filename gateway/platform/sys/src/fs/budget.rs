//! One rate limit for the background writes of several threads, so that commits find the device
//! free.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Interval at which a waiting write checks whether it has become urgent.
const URGENCY_CHECK: Duration = Duration::from_millis(2);

/// Clones share the budget.
#[derive(Clone)]
pub struct WriteBudget {
    bytes_per_s: u64,
    /// The time at which all reserved writes are paid for.
    free_at: Arc<Mutex<Instant>>,
}

impl WriteBudget {
    /// 0: no limit.
    pub fn new(bytes_per_s: u64) -> Self {
        Self { bytes_per_s, free_at: Arc::new(Mutex::new(Instant::now())) }
    }

    /// Waits until `bytes` may be written, or until `is_urgent`. An urgent write is free, so that
    /// it leaves no debt to the other threads.
    pub fn spend(&self, bytes: u64, is_urgent: impl Fn() -> bool) {
        if self.bytes_per_s == 0 {
            return;
        }
        let cost = Duration::from_nanos(bytes * 1_000_000_000 / self.bytes_per_s);
        let start = self.reserve(Instant::now(), cost);
        while let Some(rest) = start.checked_duration_since(Instant::now()) {
            if is_urgent() {
                *self.free_at.lock().unwrap_or_else(PoisonError::into_inner) -= cost;
                return;
            }
            std::thread::sleep(rest.min(URGENCY_CHECK));
        }
    }

    /// Returns the time at which the write may begin.
    fn reserve(&self, now: Instant, cost: Duration) -> Instant {
        let mut free_at = self.free_at.lock().unwrap_or_else(PoisonError::into_inner);
        let start = now.max(*free_at);
        *free_at = start + cost;
        start
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn clones_take_turns_and_idle_time_is_not_saved() {
        let zeros = WriteBudget::new(1);
        let snapshots = zeros.clone();
        let now = Instant::now() + 10 * HOUR;
        let starts = [&zeros, &snapshots, &zeros].map(|budget| budget.reserve(now, HOUR) - now);
        assert_eq!(starts, [Duration::ZERO, HOUR, 2 * HOUR]);
    }

    #[test]
    fn an_urgent_write_neither_waits_nor_delays_others() {
        let budget = WriteBudget::new(1);
        let now = Instant::now();
        budget.reserve(now, HOUR);
        budget.spend(3600, || true);
        assert_eq!(budget.reserve(now, HOUR), now + HOUR);
    }
}
