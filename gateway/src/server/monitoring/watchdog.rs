//! Tells systemd that the venue works. If it hears nothing for `WatchdogSec=`, it starts the service
//! again.

use acceptors::back_pressure::{GATEWAYS_MAX, Health};
use sd_notify::NotifyState;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Looks whether the hot threads still turn.
pub(super) struct Watchdog {
    health: Arc<Health>,
    /// A thread that does not turn for so long hangs.
    patience: Duration,
    next: Instant,
    /// Turns at the last look, and since when they have not changed.
    seen: Vec<(u64, Instant)>,
}

impl Watchdog {
    /// `None`: the service manager wants to hear nothing.
    pub(super) fn of_service(health: Arc<Health>) -> Option<Self> {
        sd_notify::watchdog_enabled().map(|limit| Self::new(health, limit / 2))
    }

    fn new(health: Arc<Health>, patience: Duration) -> Self {
        Self { health, patience, next: Instant::now(), seen: Vec::new() }
    }

    /// Reports if it is time. May be called at any rate.
    pub(super) fn look(&mut self) {
        let now = Instant::now();
        if now < self.next {
            return;
        }
        self.next = now + self.patience / 4;
        if self.all_turn(now) {
            // Does nothing without systemd.
            let _ = sd_notify::notify(&[NotifyState::Watchdog]);
        }
    }

    /// A thread that has never turned belongs to a venue that is starting.
    fn all_turn(&mut self, now: Instant) -> bool {
        let turns = self.health.turns();
        self.seen.resize(GATEWAYS_MAX + 1, (0, now));
        let mut all = true;
        for (turns, (before, since)) in turns.zip(&mut self.seen) {
            if turns != *before || turns == 0 {
                (*before, *since) = (turns, now);
            }
            all &= now.duration_since(*since) < self.patience;
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thread_that_has_turned_and_stops_is_noticed() {
        let health = Arc::new(Health::default());
        let mut watchdog = Watchdog::new(Arc::clone(&health), Duration::from_secs(10));
        let begun = Instant::now();
        let mut after = |seconds| watchdog.all_turn(begun + Duration::from_secs(seconds));
        assert!(after(0) && after(100), "it is starting");
        health.engine_turns_at(5);
        assert!(after(101) && after(110));
        health.engine_turns_at(6);
        assert!(after(112) && after(121) && !after(122));
        health.engine_turns_at(7);
        assert!(after(123));
    }
}
