//! Pauses between attempts: exponential, with jitter, so that recorders do not retry in step.

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

const FIRST: Duration = Duration::from_millis(100);
/// Interval at which a pause checks for a stop.
const POLL: Duration = Duration::from_millis(100);

pub(crate) struct Backoff {
    builder: ExponentialBuilder,
    pauses: ExponentialBackoff,
}

impl Backoff {
    pub(crate) fn up_to(longest: Duration) -> Self {
        // The jitter adds up to the same again.
        let builder = ExponentialBuilder::new()
            .with_min_delay(FIRST / 2)
            .with_max_delay(longest / 2)
            .with_jitter()
            .without_max_times();
        Self { builder, pauses: builder.build() }
    }

    pub(crate) fn reset(&mut self) {
        self.pauses = self.builder.build();
    }

    pub(crate) fn next(&mut self) -> Duration {
        self.pauses.next().expect("the attempts are unlimited")
    }
}

/// Sleeps, unless `stop` is set meanwhile.
pub(crate) fn pause(time: Duration, stop: &AtomicBool) {
    let until = Instant::now() + time;
    while !stop.load(Ordering::Relaxed) && Instant::now() < until {
        std::thread::sleep(POLL.min(until.saturating_duration_since(Instant::now())));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn pauses_grow_to_their_limit_and_differ() {
        let mut backoff = Backoff::up_to(Duration::from_secs(10));
        let pauses: Vec<u128> = (0..40).map(|_| backoff.next().as_millis()).collect();
        assert!((50..=100).contains(&pauses[0]), "{pauses:?}");
        assert!(pauses[7..].iter().all(|pause| (5000..=10_000).contains(pause)), "{pauses:?}");
        assert!(pauses[7..].iter().collect::<BTreeSet<_>>().len() > 10, "{pauses:?}");
    }
}
