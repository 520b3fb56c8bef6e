//! Decides which API keys give way at the venue's rate limit for this instance's session.
//!
//! The limit itself is not known here: the log only shows when the venue has rejected a request for
//! it. The *heavy* keys, which have had the most requests accepted, are then held back briefly. That
//! costs no throughput, because the venue saves unused rate for a second. Reads no clock.
//! Next: `rest/private/rate_limit.rs`.

use std::collections::HashMap;
use std::time::{Duration, Instant};

/// How long a rejection by the venue holds the heavy keys back.
pub(crate) const HOLD: Duration = Duration::from_millis(20);
/// For so long after such a rejection, another one is expected.
const LIMITED_FOR: Duration = Duration::from_secs(5);
/// Requests are counted in the current interval and in the one before.
const INTERVAL: Duration = Duration::from_secs(1);
/// A key is heavy from this part of the mean count, so that equal keys give way together. The mean
/// is taken over requests, not keys, so that quiet keys stay far below it.
const HEAVY_PERCENT: u128 = 90;

pub(crate) struct RateShares {
    accepted: HashMap<String, Accepted>,
    /// Of the totals in `accepted`.
    sum: u128,
    sum_of_squares: u128,
    interval_start: Instant,
    limited_until: Instant,
    held_until: Instant,
}

#[derive(Clone, Copy, Default)]
struct Accepted {
    previous: u64,
    current: u64,
}

impl Accepted {
    fn total(self) -> u128 {
        u128::from(self.previous + self.current)
    }
}

impl RateShares {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            accepted: HashMap::new(),
            sum: 0,
            sum_of_squares: 0,
            interval_start: now,
            limited_until: now,
            held_until: now,
        }
    }

    /// Counts a request that has used the session's rate, or that waits to use it.
    pub(crate) fn on_accepted(&mut self, key: &str, now: Instant) {
        self.advance(now);
        let accepted = match self.accepted.get_mut(key) {
            Some(accepted) => accepted,
            None => self.accepted.entry(key.to_owned()).or_default(),
        };
        accepted.current += 1;
        self.sum += 1;
        self.sum_of_squares += 2 * accepted.total() - 1;
    }

    /// The venue has rejected a request for the session's rate.
    pub(crate) fn on_limit(&mut self, now: Instant) {
        self.limited_until = now + LIMITED_FOR;
        self.hold_until(now + HOLD);
    }

    /// Holds the heavy keys back, so that the rate is free for a request that is sent again.
    pub(crate) fn hold_until(&mut self, end: Instant) {
        self.held_until = self.held_until.max(end);
    }

    /// Whether the session has reached its limit recently.
    pub(crate) fn is_limited(&self, now: Instant) -> bool {
        now < self.limited_until
    }

    pub(crate) fn is_heavy(&mut self, key: &str, now: Instant) -> bool {
        self.advance(now);
        let accepted = self.accepted.get(key).copied().unwrap_or_default();
        accepted.total() * self.sum * 100 >= self.sum_of_squares * HEAVY_PERCENT
    }

    /// Whether a new order of this key is rejected without being sent.
    pub(crate) fn gives_way(&mut self, key: &str, now: Instant) -> bool {
        now < self.held_until && self.is_heavy(key, now)
    }

    fn advance(&mut self, now: Instant) {
        let elapsed = now.saturating_duration_since(self.interval_start);
        if elapsed < INTERVAL {
            return;
        }
        if elapsed >= 2 * INTERVAL {
            self.accepted.clear();
        }
        self.accepted.retain(|_, accepted| accepted.current > 0);
        self.sum = 0;
        self.sum_of_squares = 0;
        for accepted in self.accepted.values_mut() {
            *accepted = Accepted { previous: accepted.current, current: 0 };
            self.sum += accepted.total();
            self.sum_of_squares += accepted.total().pow(2);
        }
        self.interval_start = now;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shares_after(counts: &[(&str, u64)], now: Instant) -> RateShares {
        let mut shares = RateShares::new(now);
        for (key, count) in counts {
            (0..*count).for_each(|_| shares.on_accepted(key, now));
        }
        shares
    }

    #[test]
    fn only_the_keys_with_the_most_give_way_and_only_at_the_limit() {
        let now = Instant::now();
        let mut shares = shares_after(&[("most", 100), ("equal", 95), ("half", 50)], now);
        let keys = ["most", "equal", "half", "new"];
        assert_eq!(keys.map(|key| shares.gives_way(key, now)), [false; 4]);
        shares.on_limit(now);
        assert_eq!(keys.map(|key| shares.gives_way(key, now)), [true, true, false, false]);
        assert_eq!(keys.map(|key| shares.gives_way(key, now + HOLD)), [false; 4]);
        assert!(shares.is_limited(now + HOLD) && !shares.is_limited(now + LIMITED_FOR));
    }

    #[test]
    fn among_many_busy_keys_more_than_the_busiest_give_way() {
        let now = Instant::now();
        let names = Vec::from_iter((0..100).map(|number| number.to_string()));
        let counts = Vec::from_iter(names.iter().map(String::as_str).zip((5..15).cycle()));
        let mut shares = shares_after(&[&counts[..], &[("busiest", 25)]].concat(), now);
        assert_eq!(names.iter().filter(|key| shares.is_heavy(key, now)).count(), 50);
    }

    #[test]
    fn a_key_that_has_stopped_is_forgotten_after_two_intervals() {
        let now = Instant::now();
        let mut shares = shares_after(&[("stopped", 100)], now);
        shares.on_accepted("other", now + INTERVAL);
        assert!(!shares.is_heavy("other", now + INTERVAL));
        assert!(shares.is_heavy("other", now + 2 * INTERVAL));
        assert_eq!(shares.accepted.len(), 1);
    }
}
