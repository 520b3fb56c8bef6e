//! The times and counts of one run.
//!
//! ```text
//! due ── late ──► sent ───── wire ─────► kernel's receive timestamp ──► read
//!  │               └───────────────────── service ───────────────────────┤
//!  └───────────────────────────────────── latency ───────────────────────┘
//! ```
//! *Latency* counts every request that a stall delays, which corrects coordinated omission, but it
//! includes the stalls of the generator. *Wire* leaves most of those out. TCP keeps one timestamp
//! for all bytes of a read, that of the last, so a late read can only make it longer.

use super::audit::Work;
use crate::report::distribution::Distribution;
use crate::report::thread_times::ThreadTime;
use sbe_schemas::units::NS_PER_S;
use std::ops::Range;
use std::time::Duration;

/// A window lasts a second, or as many as keep their number within this.
const WINDOWS_MAX: u64 = 120;

/// A kind of request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// An order that rests; its response is the acknowledgement.
    Order,
    Cancel,
    /// An order that trades on arrival; its response is the fill.
    Trade,
    Replace,
}

const KINDS: usize = 4;

impl Kind {
    pub(crate) fn name(self) -> &'static str {
        ["order", "cancel", "trade", "replace"][self as usize]
    }
}

/// The course of one request, on the monotonic clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Times {
    pub(super) due: u64,
    pub(super) sent: u64,
    pub(super) stamped: Option<u64>,
    pub(super) read: u64,
}

/// Consecutive responses with the same times, which are recorded together.
#[derive(Debug, Default)]
struct Group {
    times: Times,
    counts: [u64; KINDS],
}

/// The requests that were due in one part of the measured time.
#[derive(Debug)]
pub(crate) struct Window {
    pub(crate) latency: Distribution,
    pub(crate) wire: Distribution,
}

/// The result of a run.
#[derive(Debug)]
pub(crate) struct Outcome {
    /// By [`Kind`].
    latency: [Distribution; KINDS],
    pub(crate) service: Distribution,
    pub(crate) late: Distribution,
    /// Open loop only. It lacks the responses without a plausible timestamp.
    pub(crate) wire: Distribution,
    /// Open loop only.
    pub(crate) windows: Vec<Window>,
    pub(crate) window_s: u64,
    /// The measured time, on the monotonic clock.
    pub(crate) measured: Range<u64>,
    /// Open loop: requests that were due in the measured time.
    pub(crate) due: u64,
    /// Measured requests that got a response, and how long that took.
    pub(crate) completed: u64,
    pub(crate) elapsed: Duration,
    /// Requests that never got a response, of all that were sent.
    pub(crate) lost: u64,
    /// All requests that were sent.
    pub(crate) sent: u64,
    /// Requests that had to wait because their session had too many outstanding ones.
    pub(crate) held_back: u64,
    /// Open loop: the time that the generator spent sending and receiving.
    pub(crate) busy_ns: u64,
    /// Of the generator's threads, with any polling.
    pub(crate) client_time: ThreadTime,
    group: Group,
    /// `None`: the mix is not `market`, or requests are lost.
    pub(crate) work: Option<Work>,
    /// See [`crate::workload::market::Market::trades_skipped`].
    pub(crate) trades_skipped: u64,
}

impl Outcome {
    pub(super) fn new(measured: Range<u64>, has_windows: bool) -> Self {
        let length_ns = measured.end - measured.start;
        let window_s = length_ns.div_ceil(WINDOWS_MAX * NS_PER_S).max(1);
        let windows = if has_windows { length_ns.div_ceil(window_s * NS_PER_S) } else { 0 };
        let window = |_| Window { latency: Distribution::new(), wire: Distribution::new() };
        Self {
            latency: std::array::from_fn(|_| Distribution::new()),
            service: Distribution::new(),
            late: Distribution::new(),
            wire: Distribution::new(),
            windows: (0..windows).map(window).collect(),
            window_s,
            measured,
            due: 0,
            completed: 0,
            elapsed: Duration::ZERO,
            lost: 0,
            sent: 0,
            held_back: 0,
            busy_ns: 0,
            client_time: ThreadTime::default(),
            group: Group::default(),
            work: None,
            trades_skipped: 0,
        }
    }

    /// Notes a response. It counts from the next [`Self::end_group`] on.
    pub(super) fn record(&mut self, kind: Kind, times: Times) {
        if times != self.group.times {
            self.end_group();
            self.group.times = times;
        }
        self.group.counts[kind as usize] += 1;
    }

    pub(super) fn end_group(&mut self) {
        let Group { times: Times { due, sent, stamped, read }, counts } =
            std::mem::take(&mut self.group);
        let count = counts.iter().sum();
        if count == 0 {
            return;
        }
        let latency = read.saturating_sub(due);
        for (of_kind, count) in self.latency.iter_mut().zip(counts) {
            of_kind.record_many(latency, count);
        }
        self.service.record_many(read.saturating_sub(sent), count);
        self.late.record_many(sent.saturating_sub(due), count);
        self.completed += count;
        let elapsed = Duration::from_nanos(read.saturating_sub(self.measured.start));
        self.elapsed = self.elapsed.max(elapsed);
        let window = (due - self.measured.start) / (self.window_s * NS_PER_S);
        let Some(window) = self.windows.get_mut(window as usize) else { return };
        window.latency.record_many(latency, count);
        // Timestamps come from the system clock, which can step.
        if let Some(stamped) = stamped.filter(|stamped| (sent..=read).contains(stamped)) {
            self.wire.record_many(stamped - sent, count);
            window.wire.record_many(stamped - sent, count);
        }
    }

    /// Adds the result of another thread in the same run.
    pub(super) fn add(&mut self, other: &Self) {
        self.latency.iter_mut().zip(&other.latency).for_each(|(own, other)| own.add(other));
        self.service.add(&other.service);
        self.late.add(&other.late);
        self.wire.add(&other.wire);
        for (own, other) in self.windows.iter_mut().zip(&other.windows) {
            own.latency.add(&other.latency);
            own.wire.add(&other.wire);
        }
        self.elapsed = self.elapsed.max(other.elapsed);
        self.due += other.due;
        self.completed += other.completed;
        self.lost += other.lost;
        self.sent += other.sent;
        self.held_back += other.held_back;
        self.busy_ns += other.busy_ns;
        self.client_time.add(other.client_time);
        self.trades_skipped += other.trades_skipped;
    }

    pub(crate) fn latency(&self, kind: Kind) -> &Distribution {
        &self.latency[kind as usize]
    }

    /// Latency of all requests together.
    pub(crate) fn all(&self) -> Distribution {
        let mut all = Distribution::new();
        self.latency.iter().for_each(|one| all.add(one));
        all
    }

    /// Responses per second.
    pub(crate) fn rate(&self) -> u64 {
        per_second(self.completed, self.elapsed.as_nanos())
    }

    /// Open loop: requests per second that were due. Poisson arrivals only average the given rate.
    pub(crate) fn due_rate(&self) -> u64 {
        per_second(self.due, u128::from(self.measured.end - self.measured.start))
    }
}

fn per_second(count: u64, ns: u128) -> u64 {
    (u128::from(count) * u128::from(NS_PER_S) / ns.max(1)) as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn times(due: u64, stamped: Option<u64>) -> Times {
        Times { due, sent: due + 300, stamped: stamped.map(|ns| due + ns), read: due + 1000 }
    }

    #[test]
    fn wire_time_leaves_out_a_late_send_and_a_late_read() {
        let mut outcome = Outcome::new(0..NS_PER_S, true);
        outcome.record(Kind::Trade, times(5, Some(350)));
        outcome.end_group();
        let all = [&outcome.late, &outcome.wire, &outcome.service, outcome.latency(Kind::Trade)];
        assert_eq!(all.map(Distribution::p50_ns), [300, 50, 700, 1000]);
    }

    #[test]
    fn a_missing_or_impossible_timestamp_gives_no_wire_time() {
        let mut outcome = Outcome::new(0..NS_PER_S, true);
        for stamped in [None, Some(299), Some(1001)] {
            outcome.record(Kind::Order, times(5, stamped));
        }
        outcome.end_group();
        assert_eq!((outcome.completed, outcome.wire.count()), (3, 0));
    }

    #[test]
    fn a_request_belongs_to_the_window_in_which_it_was_due() {
        let mut outcome = Outcome::new(7..7 + 5 * NS_PER_S / 2, true);
        for due in [7, 7, 6 + NS_PER_S, 7 + 2 * NS_PER_S] {
            outcome.record(Kind::Order, times(due, Some(400)));
        }
        outcome.end_group();
        assert!(outcome.windows.iter().map(|window| window.wire.count()).eq([3, 0, 1]));
        let day = Outcome::new(0..86_400 * NS_PER_S, true);
        assert_eq!((day.windows.len(), day.window_s), (120, 720));
    }
}
