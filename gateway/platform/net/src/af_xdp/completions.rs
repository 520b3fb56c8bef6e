//! Notices a send ring whose frames the kernel accepts, but never completes.
//!
//! `sender.rs` reports the frames and the time. `stream/xdp/watch.rs` turns a stall into an outage.

const CHECK_INTERVAL_NS: u64 = 100_000_000;
/// Checks, not time: a pause of the process is no fault of the card.
const IDLE_CHECKS_MAX: u32 = 20;

/// What a check has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    Sending,
    Stalled,
}

#[derive(Default)]
pub(crate) struct Completions {
    pub(crate) in_flight: usize,
    /// Checks that have found frames in flight, since the last completion.
    idle_checks: u32,
    next_check_ns: u64,
    /// A frame was in flight at the last check, or has been queued since.
    needs_check: bool,
}

impl Completions {
    pub(crate) fn on_queued(&mut self) {
        self.in_flight += 1;
        self.needs_check = true;
    }

    pub(crate) fn on_completed(&mut self, frames: usize) {
        if frames > 0 {
            self.in_flight -= frames;
            self.idle_checks = 0;
        }
    }

    pub(crate) fn check_due_ns(&self) -> u64 {
        if self.needs_check { self.next_check_ns } else { u64::MAX }
    }

    pub(crate) fn check(&mut self, now_ns: u64) -> Progress {
        self.next_check_ns = now_ns + CHECK_INTERVAL_NS;
        self.needs_check = self.in_flight > 0;
        self.idle_checks = self.idle_checks.saturating_add(self.needs_check.into());
        if self.idle_checks > IDLE_CHECKS_MAX { Progress::Stalled } else { Progress::Sending }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ring_stalls_after_two_seconds_without_a_completion_and_recovers_with_one() {
        let mut ring = Completions::default();
        ring.on_queued();
        while ring.check(ring.check_due_ns()) == Progress::Sending {}
        assert_eq!(ring.check_due_ns(), 2_000_000_000 + CHECK_INTERVAL_NS);
        ring.on_completed(1);
        assert_eq!(ring.check(ring.check_due_ns()), Progress::Sending);
        assert_eq!(ring.check_due_ns(), u64::MAX);
    }

    #[test]
    fn a_ring_that_is_never_empty_does_not_stall() {
        let mut ring = Completions::default();
        ring.on_queued();
        for _ in 0..100 {
            ring.on_queued();
            ring.on_completed(1);
            assert_eq!(ring.check(ring.check_due_ns()), Progress::Sending);
        }
    }
}
