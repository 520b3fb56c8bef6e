//! The time of a transport's timers. It follows the caller's turns once it is told of them, so that
//! a turn reads no further clock.

use sys::threads::clock::monotonic_ns;

#[derive(Default)]
pub(super) struct Time {
    /// From the source to this time. It keeps the time continuous when the source changes.
    offset_ns: u64,
    /// `None`: the source is the monotonic clock.
    turn_ns: Option<u64>,
}

impl Time {
    #[inline]
    pub(super) fn now_ns(&self) -> u64 {
        self.turn_ns.unwrap_or_else(monotonic_ns).wrapping_add(self.offset_ns)
    }

    #[inline]
    pub(super) fn follow_turn(&mut self, turn_ns: u64) {
        if self.turn_ns.is_none() {
            self.offset_ns = self.now_ns().wrapping_sub(turn_ns);
        }
        self.turn_ns = Some(turn_ns);
    }

    /// The caller has no further turns.
    pub(super) fn follow_host(&mut self) {
        *self = Self { offset_ns: self.now_ns().wrapping_sub(monotonic_ns()), turn_ns: None };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_continues_when_its_source_changes() {
        const HOUR_NS: u64 = 3_600_000_000_000;
        let mut time = Time::default();
        let before = time.now_ns();
        time.follow_turn(1 << 62);
        let first = time.now_ns();
        assert!((before..=monotonic_ns()).contains(&first));
        time.follow_turn((1 << 62) + HOUR_NS);
        assert_eq!(time.now_ns(), first + HOUR_NS);
        time.follow_host();
        assert!((first + HOUR_NS..first + 2 * HOUR_NS).contains(&time.now_ns()));
    }
}
