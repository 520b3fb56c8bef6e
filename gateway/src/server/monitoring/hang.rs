//! Logs the sequence of a batch that the engine does not finish, also during recovery.
//!
//! It needs its own thread: the shadow engine, which runs `monitor.rs`, hangs on the same batch.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use storage::applying::{ADVICE, on_hot_engine};

/// Seconds in one batch after which the engine counts as hung.
const HUNG_S: u64 = 5;

/// Samples the engine once a second until `stop` is set.
pub(crate) fn watch(stop: &AtomicBool) {
    let mut detector = HangDetector::default();
    while !stop.load(Ordering::Acquire) {
        if let Some(seq) = detector.sample(on_hot_engine()) {
            tracing::error!(
                "the engine has been applying the batch at sequence {seq} for {HUNG_S} s. {ADVICE}"
            );
        }
        std::thread::sleep(Duration::from_secs(1));
    }
}

#[derive(Default)]
struct HangDetector {
    batch: Option<u64>,
    seconds: u64,
}

impl HangDetector {
    /// Returns a hung batch, once.
    fn sample(&mut self, batch: Option<u64>) -> Option<u64> {
        self.seconds = if batch == self.batch { self.seconds + 1 } else { 0 };
        self.batch = batch;
        batch.filter(|_| self.seconds == HUNG_S)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_batch_that_does_not_end_is_reported() {
        let mut detector = HangDetector::default();
        let samples = [None; 20].into_iter().chain((1..20).map(Some)).chain([Some(77); 20]);
        assert_eq!(samples.filter_map(|batch| detector.sample(batch)).collect::<Vec<_>>(), [77]);
    }
}
