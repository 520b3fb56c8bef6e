//! Decides whether the feed's packets wait for the next turn of a fused hot thread.
//!
//! While further requests wait, they are served first. Their client can then work on the responses
//! while the packets are sent.

/// Longest time between the end of a packet's turn and its sending.
const HOLD_NS_MAX: u64 = 100_000;

/// See the top of this file.
#[derive(Default)]
pub struct Hold {
    /// When the oldest packet that is held must be sent.
    deadline: Option<u64>,
    /// The last turn's time for each request, once they were read.
    request_ns: u64,
}

impl Hold {
    /// A turn has served `requests` between `begun` and `now`, and further ones wait. Returns
    /// whether its packets wait too.
    pub fn begin(&mut self, requests: usize, begun: u64, now: u64) -> bool {
        self.request_ns = now.saturating_sub(begun) / requests.max(1) as u64;
        now < *self.deadline.get_or_insert(now + HOLD_NS_MAX)
    }

    /// Whether packets are held that would be late after so many requests, at the last turn's pace.
    pub fn is_due_before(&self, requests: usize, now: u64) -> bool {
        self.deadline.is_some_and(|deadline| now + requests as u64 * self.request_ns >= deadline)
    }

    /// The packets have been sent.
    pub fn end(&mut self) {
        self.deadline = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const US: u64 = 1000;

    #[test]
    fn packets_wait_only_for_a_turn_that_ends_within_a_hundred_microseconds() {
        let mut hold = Hold::default();
        assert!(!hold.is_due_before(1000, 0));
        assert!(hold.begin(100, 0, 50 * US));
        assert!(!hold.is_due_before(170, 60 * US));
        assert!(hold.is_due_before(180, 60 * US));
        assert!(hold.begin(170, 60 * US, 149 * US));
        assert!(!hold.begin(1, 149 * US, 150 * US), "the oldest packet counts");
        hold.end();
        assert!(hold.begin(1, 150 * US, 151 * US));
    }
}
