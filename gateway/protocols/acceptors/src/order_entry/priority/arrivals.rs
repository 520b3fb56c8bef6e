//! Gives each read of a poll its priority, and the time since which it has waited.
//!
//! The kernel tells two things about a read: when its *last* byte arrived, and in which order the
//! *first* bytes of all reads did. Requests count with the last byte, so that no earlier byte buys
//! priority. Cancels at the start of a read count with the first.
//!
//! ```text
//! time     1: A cancels    2: B buys    3: A sends a Heartbeat
//! reads    A (timestamp 3), then B (timestamp 2)
//! order    A's cancel, B's order, A's Heartbeat
//! ```

use super::Priority;
use net::stream::reads::{ClockReading, Read, ReadStart};

/// A smaller change between UTC and the monotonic clock is rounding.
const STEP_NS_MIN: i64 = 1000;

/// When the bytes of a read count as received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Arrival {
    pub(super) priority: Priority,
    /// For the cancels with which the read begins. Never after `priority`. `FIRST`: they wait only
    /// for the earlier reads of their connection.
    pub(super) cancel_priority: Priority,
    /// The bytes have waited at least since this time of the monotonic clock.
    pub(super) since_ns: u64,
}

/// See the top of this file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Arrivals {
    poll: u64,
    next_read: u64,
    /// When the current poll began, UTC.
    poll_utc_ns: u64,
    /// Both clocks just after the current poll.
    utc_ns: u64,
    monotonic_ns: u64,
    /// How far UTC is ahead of the monotonic clock, according to the readings since its last step.
    utc_offset: Offset,
    /// The timestamps of earlier polls may be from both sides of a step.
    first_trusted_poll: u64,
    /// Requests up to this timestamp have had their poll.
    passed_ns: u64,
    /// No wait is counted from before this time of the monotonic clock.
    counted_from_ns: u64,
}

impl Arrivals {
    pub(crate) fn new(clock: ClockReading) -> Self {
        Self {
            poll: 0,
            next_read: 0,
            poll_utc_ns: clock.utc_ns,
            utc_ns: clock.utc_ns,
            monotonic_ns: clock.after_ns,
            utc_offset: Offset::of(clock),
            first_trusted_poll: 0,
            passed_ns: 0,
            counted_from_ns: clock.after_ns,
        }
    }

    /// Call it just before each poll.
    pub(crate) fn begin_poll(&mut self, utc_ns: u64) {
        self.poll += 1;
        self.poll_utc_ns = utc_ns;
    }

    /// Call it just after each poll that is not idle, with UTC and then the monotonic clock. If their difference has
    /// changed, a full reading tells a step of UTC from a pause between the two.
    pub(crate) fn end_poll(
        &mut self,
        utc_ns: u64,
        monotonic_ns: u64,
        read_clock: impl FnOnce() -> ClockReading,
    ) {
        self.utc_ns = utc_ns;
        self.monotonic_ns = monotonic_ns;
        let offset_ns = utc_ns.wrapping_sub(monotonic_ns).cast_signed();
        if !self.utc_offset.is_confirmed_by(offset_ns) {
            self.follow_clock(read_clock());
        }
    }

    /// The poll has read nothing, and no connection waits.
    pub(crate) fn on_idle_poll(&mut self) {
        if self.poll >= self.first_trusted_poll {
            let poll_ns = self.utc_ns.saturating_sub(self.poll_utc_ns);
            self.counted_from_ns = self.monotonic_ns.saturating_sub(poll_ns);
        }
    }

    /// Replaces `ranked` by the arrival of each read.
    pub(crate) fn rank(&mut self, reads: &[Read], ranked: &mut Vec<Arrival>) {
        let latest_ns = reads.iter().filter_map(|read| self.usable_timestamp(read)).max();

        // A read's first byte came before the last byte of every connection that became ready later.
        let mut first_byte_ns = latest_ns;
        ranked.clear();
        for (index, read) in reads.iter().enumerate().rev() {
            ranked.push(self.arrival_of(read, self.next_read + index as u64, &mut first_byte_ns));
        }
        ranked.reverse();
        self.pass(reads.len(), latest_ns);
    }

    /// [`Self::rank`] for the only read of a poll.
    #[inline]
    pub(crate) fn of_lone_read(&mut self, read: &Read) -> Arrival {
        let timestamp_ns = self.usable_timestamp(read);
        let arrival = self.arrival_of(read, self.next_read, &mut { timestamp_ns });
        self.pass(1, timestamp_ns);
        arrival
    }

    /// `first_byte_ns` bounds the first byte of this read, and then of the one before.
    #[inline(always)]
    fn arrival_of(&self, read: &Read, number: u64, first_byte_ns: &mut Option<u64>) -> Arrival {
        let last_byte_ns = self.usable_timestamp(read).or(*first_byte_ns);
        let cancel_priority = match read.start {
            ReadStart::Ready => {
                *first_byte_ns = last_byte_ns.min(*first_byte_ns);
                self.priority(*first_byte_ns, number)
            }
            ReadStart::Continued => Priority::FIRST,
        };
        Arrival {
            priority: self.priority(last_byte_ns, number),
            cancel_priority,
            since_ns: self.waiting_since_ns(read),
        }
    }

    fn pass(&mut self, reads: usize, latest_ns: Option<u64>) {
        self.next_read += reads as u64;
        if let Some(latest_ns) = latest_ns {
            self.passed_ns = latest_ns.min(self.poll_utc_ns);
        }
    }

    /// For bytes of no recorded read: after everything that is due in this poll.
    pub(crate) fn last(&mut self) -> Arrival {
        self.next_read += 1;
        self.without_read(self.priority(None, self.next_read - 1))
    }

    /// For work that competes with no request.
    pub(crate) fn first(&self) -> Arrival {
        self.without_read(Priority::FIRST)
    }

    /// The place of a connection that yields: in the next turn, before the reads of its poll.
    pub(super) fn next_turn(&mut self) -> Priority {
        self.next_read += 1;
        Priority { poll: self.poll + 1, timestamp_ns: 0, read: self.next_read - 1 }
    }

    /// Whether everything that arrived earlier has been read.
    pub(super) fn is_due(&self, priority: Priority) -> bool {
        priority.poll <= self.poll
    }

    /// The number that the next read gets.
    pub(super) fn next_read(&self) -> u64 {
        self.next_read
    }

    /// The latest reading of the monotonic clock.
    pub(crate) fn now_ns(&self) -> u64 {
        self.monotonic_ns
    }

    fn without_read(&self, priority: Priority) -> Arrival {
        Arrival { priority, cancel_priority: priority, since_ns: self.now_ns() }
    }

    fn priority(&self, timestamp_ns: Option<u64>, read: u64) -> Priority {
        // Bytes that came during the poll wait for the next: this one may have missed earlier ones.
        let is_during_poll = timestamp_ns.is_some_and(|ns| ns > self.poll_utc_ns);
        let poll = self.poll + u64::from(is_during_poll);
        Priority { poll, timestamp_ns: timestamp_ns.unwrap_or(u64::MAX), read }
    }

    /// A timestamp that has been passed says nothing about the order within this poll. Its bytes
    /// were held up by a full buffer, or by a missing segment.
    fn usable_timestamp(&self, read: &Read) -> Option<u64> {
        if self.poll < self.first_trusted_poll {
            return None;
        }
        read.timestamp_ns.filter(|&ns| ns >= self.passed_ns)
    }

    fn waiting_since_ns(&self, read: &Read) -> u64 {
        let age_ns = read.timestamp_ns.map_or(0, |ns| self.utc_ns.saturating_sub(ns));
        self.now_ns().saturating_sub(age_ns).max(self.counted_from_ns)
    }

    #[cold]
    fn follow_clock(&mut self, clock: ClockReading) {
        self.utc_ns = clock.utc_ns;
        self.monotonic_ns = clock.after_ns;
        let offset = Offset::of(clock);
        if let Some(common) = self.utc_offset.overlap(offset) {
            self.utc_offset = common;
            return;
        }
        // UTC was stepped. Bytes from before that can still come with the next poll.
        self.utc_offset = offset;
        self.first_trusted_poll = self.poll + 2;
        self.passed_ns = 0;
        self.counted_from_ns = clock.after_ns;
    }
}

/// Bounds of UTC minus the monotonic clock. Time synchronisation changes the speed of both clocks
/// alike, so only a step changes their difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Offset {
    min_ns: i64,
    max_ns: i64,
}

impl Offset {
    fn of(clock: ClockReading) -> Self {
        let ahead_of = |monotonic_ns| clock.utc_ns.wrapping_sub(monotonic_ns).cast_signed();
        Self { min_ns: ahead_of(clock.after_ns), max_ns: ahead_of(clock.before_ns) + STEP_NS_MIN }
    }

    /// Whether a difference is so near both bounds that no step lies between.
    fn is_confirmed_by(self, offset_ns: i64) -> bool {
        (self.max_ns - 2 * STEP_NS_MIN..=self.min_ns + STEP_NS_MIN).contains(&offset_ns)
    }

    fn overlap(self, other: Self) -> Option<Self> {
        let min_ns = self.min_ns.max(other.min_ns);
        let max_ns = self.max_ns.min(other.max_ns);
        (min_ns <= max_ns).then_some(Self { min_ns, max_ns })
    }
}
