//! The times and counts of one run.
//!
//! ```text
//! due ── late ──► sent ───── wire ─────► kernel's receive timestamp ──► read
//!  │               └───────────────────── service ───────────────────────┤
//!  └───────────────────────────────────── latency ───────────────────────┘
//! ```
//! *Latency* counts every request that a stall delays, which corrects coordinated omission, but it
//! includes the stalls of the generator. *Wire* leaves most of those out. TCP keeps one timestamp
//! for all bytes of a read, that of the last, so a late read can only make it longer. A request
//! without a response counts with its age when the run gives it up.

use super::audit::Work;
use crate::client::seat::Request;
use crate::report::distribution::{Distribution, per_second};
use crate::report::stages::Stages;
use crate::report::thread_times::ThreadTime;
use crate::workload::mix::ActKind;
use sbe_schemas::units::NS_PER_S;
use std::ops::Range;
use std::time::Duration;

/// A window lasts a second, or as many as keep their number within this.
const WINDOWS_MAX: u64 = 120;
const KINDS: usize = 4;
/// A rate holds if at least this share of the due requests gets its response in time, percent.
const ACHIEVED_PERCENT: u64 = 98;
/// In a short run, a single stall at the end is no missed rate.
const STALL: Duration = Duration::from_millis(250);

/// The course of one request, on the monotonic clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Times {
    pub(super) due: u64,
    pub(super) sent: u64,
    pub(super) stamped: Option<u64>,
    pub(super) read: u64,
    /// The generator has polled all the time.
    pub(super) is_unpaused: bool,
}

/// Consecutive responses with the same times, which are recorded together.
#[derive(Debug, Default)]
struct Group {
    times: Times,
    counts: [u64; KINDS],
}

/// Some of the requests.
#[derive(Debug, Default)]
pub(crate) struct Part {
    pub(crate) latency: Distribution,
    pub(crate) wire: Distribution,
}

impl Part {
    fn record(&mut self, latency: u64, wire: Option<u64>, count: u64) {
        self.latency.record_many(latency, count);
        wire.inspect(|wire| self.wire.record_many(*wire, count));
    }

    fn add(&mut self, other: &Self) {
        self.latency.add(&other.latency);
        self.wire.add(&other.wire);
    }
}

/// The result of a run.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    /// By [`ActKind`]. A request that was never sent counts as an order.
    latency: [Distribution; KINDS],
    pub(crate) service: Distribution,
    pub(crate) late: Distribution,
    /// Open loop only. It lacks the responses without a plausible timestamp.
    pub(crate) wire: Distribution,
    pub(crate) unstamped: u64,
    /// The requests during which the generator was never paused.
    pub(crate) unpaused: Part,
    /// Without polling, the generator notices no pause.
    pub(crate) has_polled: bool,
    /// Open loop only: the requests that were due in each part of the measured time.
    pub(crate) windows: Vec<Part>,
    pub(crate) window_s: u64,
    /// The measured time, on the monotonic clock.
    pub(crate) measured: Range<u64>,
    /// Open loop: requests that were due in the measured time.
    pub(crate) due: u64,
    /// Measured requests that got a response, and when the last one came.
    pub(crate) completed: u64,
    last_response: u64,
    /// Requests that never got a response, with those of the warm-up and those that found no room.
    pub(crate) lost: u64,
    /// The latter.
    unsent: u64,
    pub(crate) rejected: u64,
    /// All requests that were sent.
    pub(crate) sent: u64,
    /// Measured requests that had to wait because their session had too many outstanding ones.
    pub(crate) held_back: u64,
    /// Open loop: the time that the generator spent sending and receiving.
    pub(crate) busy_ns: u64,
    /// Of the generator's threads, with any polling.
    pub(crate) client_time: ThreadTime,
    group: Group,
    /// `None`: the mix is not `market`, or the run has failed.
    pub(crate) work: Option<Work>,
    /// See [`crate::workload::market::Market::trades_skipped`].
    pub(crate) trades_skipped: u64,
    /// By the timestamps in the reports, if the caller wants them.
    pub(crate) stages: Option<Stages>,
    /// What has ended the run early, or makes it invalid.
    pub(crate) failure: Option<String>,
}

impl Outcome {
    pub(crate) fn without_windows() -> Self {
        Self { window_s: 1, ..Self::default() }
    }

    pub(super) fn with_windows(length: Duration) -> Self {
        let length_ns = length.as_nanos() as u64;
        let window_s = length_ns.div_ceil(WINDOWS_MAX * NS_PER_S).max(1);
        let windows = (0..length_ns.div_ceil(window_s * NS_PER_S)).map(|_| Part::default());
        Self { windows: windows.collect(), window_s, ..Self::default() }
    }

    /// Notes a response. It counts from the next [`Self::end_group`] on.
    pub(super) fn record(&mut self, kind: ActKind, times: Times) {
        if times != self.group.times {
            self.end_group();
            self.group.times = times;
        }
        self.group.counts[kind as usize] += 1;
    }

    pub(super) fn end_group(&mut self) {
        let Group { times, counts } = std::mem::take(&mut self.group);
        let count: u64 = counts.iter().sum();
        if count != 0 {
            self.completed += count;
            self.last_response = self.last_response.max(times.read);
            self.record_times(times, counts);
        }
    }

    pub(super) fn record_lost(&mut self, request: &Request, now: u64) {
        self.lost += 1;
        self.record_age(request, now);
    }

    pub(super) fn record_rejected(&mut self, request: &Request, now: u64) {
        self.rejected += 1;
        self.record_age(request, now);
    }

    /// A request of an open loop that has never found room.
    pub(super) fn record_unsent(&mut self, due: u64, now: u64) {
        self.lost += 1;
        self.unsent += 1;
        if self.measured.contains(&due) {
            self.due += 1;
            self.latency[ActKind::Day as usize].record_many(now - due, 1);
            self.window_of(due).into_iter().for_each(|window| window.record(now - due, None, 1));
        }
    }

    fn record_age(&mut self, request: &Request, now: u64) {
        let mut counts = [0; KINDS];
        counts[request.act.kind as usize] = request.is_measured.into();
        let Request { due, sent, .. } = *request;
        let times = Times { due, sent, stamped: Some(now), read: now, is_unpaused: false };
        self.record_times(times, counts);
    }

    fn record_times(&mut self, times: Times, counts: [u64; KINDS]) {
        let Times { due, sent, stamped, read, is_unpaused } = times;
        let count: u64 = counts.iter().sum();
        let latency = read.saturating_sub(due);
        for (of_kind, count) in self.latency.iter_mut().zip(counts) {
            of_kind.record_many(latency, count);
        }
        self.service.record_many(read.saturating_sub(sent), count);
        self.late.record_many(sent.saturating_sub(due), count);
        // Timestamps come from the system clock, which can step.
        let wire = stamped.filter(|stamped| (sent..=read).contains(stamped)).map(|it| it - sent);
        let Some(window) = self.window_of(due) else { return };
        window.record(latency, wire, count);
        match wire {
            Some(wire) => self.wire.record_many(wire, count),
            None => self.unstamped += count,
        }
        if is_unpaused {
            self.unpaused.record(latency, wire, count);
        }
    }

    fn window_of(&mut self, due: u64) -> Option<&mut Part> {
        let window = due.checked_sub(self.measured.start)? / (self.window_s * NS_PER_S);
        self.windows.get_mut(window as usize)
    }

    /// Adds the result of another thread in the same run.
    pub(super) fn add(&mut self, other: Self) {
        self.latency.iter_mut().zip(&other.latency).for_each(|(own, other)| own.add(other));
        self.service.add(&other.service);
        self.late.add(&other.late);
        self.wire.add(&other.wire);
        self.unpaused.add(&other.unpaused);
        self.windows.iter_mut().zip(&other.windows).for_each(|(own, other)| own.add(other));
        self.last_response = self.last_response.max(other.last_response);
        self.unstamped += other.unstamped;
        self.due += other.due;
        self.completed += other.completed;
        self.lost += other.lost;
        self.unsent += other.unsent;
        self.rejected += other.rejected;
        self.sent += other.sent;
        self.held_back += other.held_back;
        self.busy_ns += other.busy_ns;
        self.client_time.add(other.client_time);
        self.trades_skipped += other.trades_skipped;
        self.failure = self.failure.take().or(other.failure);
    }

    /// # Errors
    /// The run has failed.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        self.failure.clone().map_or(Ok(()), |reason| Err(anyhow::Error::msg(reason)))
    }

    /// # Errors
    /// There is nothing to report.
    pub(crate) fn check_measured(&self) -> anyhow::Result<()> {
        if self.completed == 0 {
            self.check()?;
        }
        let lost = self.lost;
        anyhow::ensure!(self.all().count() > 0, "nothing was measured; {lost} requests are lost");
        Ok(())
    }

    /// Why its figures are not those of a good run.
    pub(crate) fn problems(&self) -> Vec<String> {
        let Self { lost, unsent, failure, .. } = self;
        let unsent = (*unsent > 0).then(|| format!("; {unsent} of them found no room to be sent"));
        let unsent = unsent.unwrap_or_default();
        let seconds = self.length().as_secs_f64();
        let is_late = self.elapsed() > self.length() + STALL;
        let is_missed = !self.keeps_up() && (is_late || *lost > 0);
        let (answered, due) = (self.rate(), self.due_rate());
        [
            is_missed
                .then(|| format!("the rate was missed: {answered} of {due} requests/s answered")),
            (*lost > 0).then(|| {
                format!("{lost} requests got no response, and count with their age{unsent}")
            }),
            failure.as_ref().map(|reason| format!("the run ended after {seconds:.1} s: {reason}")),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    /// Whether the responses have come about as fast as the requests were due.
    pub(crate) fn keeps_up(&self) -> bool {
        self.rate() * 100 >= self.due_rate() * ACHIEVED_PERCENT
    }

    pub(crate) fn latency(&self, kind: ActKind) -> &Distribution {
        &self.latency[kind as usize]
    }

    /// Latency of all requests together.
    pub(crate) fn all(&self) -> Distribution {
        let mut all = Distribution::new();
        self.latency.iter().for_each(|one| all.add(one));
        all
    }

    pub(crate) fn length(&self) -> Duration {
        Duration::from_nanos(self.measured.end - self.measured.start)
    }

    /// The measured time, or up to the last response if that is later.
    pub(crate) fn elapsed(&self) -> Duration {
        let to_last = self.last_response.saturating_sub(self.measured.start);
        self.length().max(Duration::from_nanos(to_last))
    }

    /// Responses per second.
    pub(crate) fn rate(&self) -> u64 {
        per_second(self.completed, self.elapsed())
    }

    /// Open loop: requests per second that were due. Poisson arrivals only average the given rate.
    pub(crate) fn due_rate(&self) -> u64 {
        per_second(self.due, self.length())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::mix::{Mix, Prices};

    fn of_seconds(seconds: f64) -> Outcome {
        let length = Duration::from_secs_f64(seconds);
        Outcome { measured: 0..length.as_nanos() as u64, ..Outcome::with_windows(length) }
    }

    fn times(due: u64, stamped: Option<u64>) -> Times {
        let stamped = stamped.map(|ns| due + ns);
        Times { due, sent: due + 300, stamped, read: due + 1000, is_unpaused: due == 7 }
    }

    #[test]
    fn wire_time_leaves_out_a_late_send_and_a_late_read() {
        let mut outcome = of_seconds(1.0);
        outcome.record(ActKind::Immediate, times(5, Some(350)));
        outcome.end_group();
        let all = [&outcome.late, &outcome.wire, &outcome.service, &outcome.all()];
        assert_eq!(all.map(Distribution::p50_ns), [300, 50, 700, 1000]);
    }

    #[test]
    fn a_missing_or_impossible_timestamp_gives_no_wire_time() {
        let mut outcome = of_seconds(1.0);
        for stamped in [None, Some(299), Some(1001)] {
            outcome.record(ActKind::Day, times(5, stamped));
        }
        outcome.end_group();
        assert_eq!((outcome.completed, outcome.unstamped, outcome.wire.count()), (3, 3, 0));
    }

    #[test]
    fn a_request_belongs_to_the_window_in_which_it_was_due() {
        let mut outcome = of_seconds(2.5);
        for due in [7, 7, NS_PER_S - 1, 2 * NS_PER_S] {
            outcome.record(ActKind::Day, times(due, Some(400)));
        }
        outcome.end_group();
        assert!(outcome.windows.iter().map(|window| window.wire.count()).eq([3, 0, 1]));
        assert_eq!(outcome.unpaused.wire.count(), 2);
        let day = of_seconds(86_400.0);
        assert_eq!((day.windows.len(), day.window_s), (120, 720));
    }

    #[test]
    fn a_hang_shows_in_the_percentiles_the_rate_and_the_problems() {
        let mut outcome = Outcome { due: 2, ..of_seconds(1.0) };
        outcome.record(ActKind::Day, times(5, Some(400)));
        outcome.end_group();
        let order = Request::at(10, 1, Mix::Trade.act(&Prices::USUAL, 0, 0, 1), 1);
        outcome.record_lost(&Request { is_measured: true, ..order }, 100 * NS_PER_S);
        outcome.record_unsent(20, 100 * NS_PER_S);
        for times in [&outcome.all(), &outcome.wire, &outcome.windows[0].latency] {
            assert!(times.at_ns(0.99) > 99 * NS_PER_S);
        }
        let problems = outcome.problems();
        assert!(problems[0].contains("missed: 1 of 3") && problems[1].starts_with("2 requests"));
    }
}
