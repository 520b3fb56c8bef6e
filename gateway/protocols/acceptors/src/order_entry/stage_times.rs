//! How long requests take in each part of the venue.
//!
//! ```text
//! bytes read ── to engine ──► batch ── commit, match ──► report ── write ──► given to the kernel
//! ```
//! The first two moments are in every report. `wait` precedes them: the time in the socket and the
//! gateway's buffer. On request, the stage `receive` has the time in the network stack.
//! The gateway reads the clock twice more in a turn that writes reports, however many they are, so
//! an order pays for six additions. `portcullis operate timings` prints the result.

use crate::order_entry::priority::turn_budget::HELD_TURNS_MAX;
use crate::order_entry::step_times::{STEPS, StepTimes};
use crate::order_entry::traces::Tracer;
use engine::Event;
use engine::log::event::TIMED_ONE_IN;
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use sys::threads::stopwatch::Stopwatch;

/// Names of the stages, in order.
pub const STAGES: [&str; 3] = ["to_engine", "commit_and_match", "write"];
/// The stage before [`STAGES`], if it is recorded. It counts reads, not requests.
pub const RECEIVE_STAGE: &str = "receive";
/// The time before a message is decoded, as a lower bound. It overlaps the stages.
pub const WAIT: &str = "wait";

/// Buckets for each doubling: a time is at most 1/8 shorter than what is printed.
const PER_DOUBLING: usize = 8;
const BUCKETS: usize = 64 * PER_DOUBLING;

/// Doublings between the buckets for metrics: from a microsecond to 17 seconds.
const DOUBLINGS: std::ops::Range<usize> = 10..35;

/// A histogram with one writer.
pub(super) struct Histogram {
    buckets: [AtomicU64; BUCKETS],
    sum_ns: AtomicU64,
}

/// A histogram in the form that a monitoring system reads.
pub struct Distribution {
    /// Upper ends in nanoseconds, with how many times there were up to each.
    pub up_to: Vec<(u64, u64)>,
    /// Number of times.
    pub count: u64,
    /// Their sum, nanoseconds.
    pub sum_ns: u64,
}

impl Default for Histogram {
    fn default() -> Self {
        Self { buckets: [const { AtomicU64::new(0) }; BUCKETS], sum_ns: AtomicU64::new(0) }
    }
}

impl Histogram {
    pub(super) fn record(&self, ns: u64, count: u64) {
        let ns = ns | 1;
        let doublings = ns.ilog2() as usize;
        // The three bits below the highest one.
        let rest = (ns << (63 - doublings) >> 60) as usize % PER_DOUBLING;
        add(&self.buckets[doublings * PER_DOUBLING + rest], count);
        add(&self.sum_ns, ns.saturating_mul(count));
    }
}

/// The histograms of one or several writers at one moment.
struct Counts {
    buckets: Vec<u64>,
    sum_ns: u64,
}

impl Counts {
    fn of<'a>(writers: impl Iterator<Item = &'a Histogram>) -> Self {
        let mut all = Self { buckets: vec![0; BUCKETS], sum_ns: 0 };
        for times in writers {
            for (sum, bucket) in all.buckets.iter_mut().zip(&times.buckets) {
                *sum += bucket.load(Ordering::Relaxed);
            }
            all.sum_ns = all.sum_ns.wrapping_add(times.sum_ns.load(Ordering::Relaxed));
        }
        all
    }

    /// The number of requests, p50, p99 and the longest time, nanoseconds, and how many took how long.
    fn json(&self) -> Value {
        let (count, [p50, p99, longest]) = self.quantiles([0.5, 0.99, 1.0]);
        serde_json::json!({
            "count": count, "p50_ns": p50, "p99_ns": p99, "max_ns": longest,
            "histogram_ns": self.histogram(),
        })
    }

    /// The counts of the buckets that are not empty, by their upper end in nanoseconds.
    fn histogram(&self) -> Value {
        let some = self.buckets.iter().enumerate().filter(|(_, count)| **count > 0);
        some.map(|(at, count)| (end_of(at).to_string(), (*count).into()))
            .collect::<serde_json::Map<_, _>>()
            .into()
    }

    fn distribution(&self) -> Distribution {
        let mut count = 0;
        let mut up_to = Vec::new();
        for (doublings, buckets) in self.buckets.chunks(PER_DOUBLING).enumerate() {
            count += buckets.iter().sum::<u64>();
            if DOUBLINGS.contains(&doublings) {
                up_to.push((2 << doublings, count));
            }
        }
        Distribution { up_to, count, sum_ns: self.sum_ns }
    }

    /// The number of samples, and these quantiles in nanoseconds.
    fn quantiles<const N: usize>(&self, shares: [f64; N]) -> (u64, [u64; N]) {
        let all = self.buckets.iter().sum();
        let at = |share: f64| {
            let wanted = ((all as f64 * share).ceil() as u64).max(1);
            let mut seen = 0;
            let reached = self.buckets.iter().position(|count| {
                seen += count;
                seen >= wanted
            });
            reached.map_or(0, end_of)
        };
        (all, shares.map(at))
    }
}

/// What was recorded between two results of [`StageReader::json`], in the same form.
pub fn timings_between(before: &Value, after: &Value) -> Value {
    let between = |(name, times): (&String, &Value)| {
        let mut counts = Counts { buckets: vec![0; BUCKETS], sum_ns: 0 };
        for (end, count) in times["histogram_ns"].as_object().into_iter().flatten() {
            let earlier = before[name]["histogram_ns"][end].as_u64().unwrap_or(0);
            if let Some(bucket) = (0..BUCKETS).find(|bucket| end.parse() == Ok(end_of(*bucket))) {
                counts.buckets[bucket] = count.as_u64().unwrap_or(0).saturating_sub(earlier);
            }
        }
        (name.clone(), counts.json())
    };
    after.as_object().into_iter().flatten().map(between).collect()
}

/// Adds without a locked instruction, which is safe because only one thread writes.
fn add(sum: &AtomicU64, more: u64) {
    sum.store(sum.load(Ordering::Relaxed).wrapping_add(more), Ordering::Relaxed);
}

/// The longest time in a bucket.
fn end_of(bucket: usize) -> u64 {
    let doublings = bucket / PER_DOUBLING;
    let rest = (bucket % PER_DOUBLING) as u128;
    let end = ((PER_DOUBLING as u128 + rest + 1) << doublings) / PER_DOUBLING as u128;
    u64::try_from(end).unwrap_or(u64::MAX)
}

/// The times of all stages since the start, as one gateway writes them.
#[derive(Default)]
pub struct StageTimes {
    stages: [Histogram; STAGES.len()],
    receive: Option<Histogram>,
    wait: Histogram,
    pub(super) steps: StepTimes,
}

impl StageTimes {
    /// Also records [`RECEIVE_STAGE`].
    pub fn with_receive() -> Self {
        Self { receive: Some(Histogram::default()), ..Self::default() }
    }
}

/// Reads the times of all gateways of a host.
#[derive(Clone, Default)]
pub struct StageReader(pub Vec<Arc<StageTimes>>);

impl StageReader {
    fn stages(&self) -> impl Iterator<Item = (&'static str, Counts)> {
        let counts = |at: usize| Counts::of(self.0.iter().map(move |times| &times.stages[at]));
        let mut receives = self.0.iter().filter_map(|times| times.receive.as_ref()).peekable();
        let receive = receives.peek().is_some().then(|| (RECEIVE_STAGE, Counts::of(receives)));
        let others = STAGES.into_iter().enumerate().map(move |(at, name)| (name, counts(at)));
        receive.into_iter().chain(others)
    }

    fn waits(&self) -> Counts {
        Counts::of(self.0.iter().map(|times| &times.wait))
    }

    /// The times of each stage, of [`WAIT`] and of each step.
    pub fn json(&self) -> Value {
        let step =
            |(at, name)| (name, Counts::of(self.0.iter().map(|times| times.steps.all()[at])));
        let steps = STEPS.into_iter().enumerate().map(step);
        let all = self.stages().chain([(WAIT, self.waits())]).chain(steps);
        all.map(|(name, times)| (name, times.json())).collect()
    }

    /// The distribution of [`WAIT`].
    pub fn wait_distribution(&self) -> Distribution {
        self.waits().distribution()
    }

    /// The distribution of each stage.
    pub fn distributions(&self) -> impl Iterator<Item = (&'static str, Distribution)> {
        self.stages().map(|(name, times)| (name, times.distribution()))
    }
}

/// The gateway's end: records the reports of one turn.
pub struct StageClock {
    times: Arc<StageTimes>,
    now_ns: fn() -> u64,
    /// How far the log's time is ahead of `now_ns`.
    pub log_ahead_ns: i64,
    /// Traces some of the orders.
    pub tracer: Option<Tracer>,
    /// When this turn began to write reports; 0: it has none yet.
    first_report_ns: u64,
    reports: u64,
    /// The time at which this turn began, and a stopwatch since then; `None`: `now_ns` is read.
    turn_ns: u64,
    pub(super) stopwatch: Option<Stopwatch>,
    held_turns: Vec<HeldTurn>,
    /// Sends of reports up to the next one whose steps are timed; 0: they are timed now.
    untimed: u64,
    /// While they are timed: when the last read ended, and when the send began.
    read_ns: u64,
    send_ns: Option<u64>,
}

/// An earlier turn whose reports are sent with those of a later one.
struct HeldTurn {
    first_report_ns: u64,
    reports: u64,
}

impl StageClock {
    /// `now_ns` is the host's clock, UTC.
    pub fn new(times: Arc<StageTimes>, now_ns: fn() -> u64) -> Self {
        Self {
            times,
            now_ns,
            log_ahead_ns: 0,
            tracer: None,
            first_report_ns: 0,
            reports: 0,
            turn_ns: 0,
            stopwatch: None,
            held_turns: Vec::with_capacity(HELD_TURNS_MAX),
            untimed: 0,
            read_ns: 0,
            send_ns: None,
        }
    }

    fn now(&self) -> u64 {
        match self.stopwatch {
            Some(stopwatch) => self.turn_ns.saturating_add(stopwatch.elapsed_ns()),
            None => (self.now_ns)().saturating_add_signed(self.log_ahead_ns),
        }
    }

    /// A turn begins at `now`, in the log's time.
    pub fn begin_turn(&mut self, now: u64) {
        self.turn_ns = now;
    }

    /// The gateway has read bytes. `arrival_ns` gives their receive timestamp, UTC.
    pub fn on_read(&mut self, arrival_ns: impl FnOnce() -> Option<u64>) {
        if self.untimed == 0 {
            self.read_ns = self.now();
        }
        if let Some(receive) = &self.times.receive
            && let Some(arrival_ns) = arrival_ns()
        {
            receive.record((self.now_ns)().saturating_sub(arrival_ns), 1);
        }
    }

    /// So many messages are decoded after this wait.
    pub(super) fn on_decoded(&mut self, wait_ns: u64, messages: usize) {
        self.times.wait.record(wait_ns, messages as u64);
        if self.untimed == 0 {
            self.time_receipt(wait_ns, messages as u64);
        }
    }

    #[cold]
    fn time_receipt(&self, wait_ns: u64, messages: u64) {
        // The bytes can be those of an earlier turn's read.
        let read_ns = self.read_ns.max(self.turn_ns);
        self.times.steps.socket.record(wait_ns.max(read_ns - self.turn_ns), messages);
        self.times.steps.decode.record(self.now().saturating_sub(read_ns), messages);
    }

    /// The reports of this turn are encoded.
    #[inline]
    pub(super) fn before_send(&mut self) {
        if self.reports > 0 && self.untimed == 0 && self.send_ns.is_none() {
            let now = self.now();
            self.times.steps.encode.record(now.saturating_sub(self.first_report_ns), self.reports);
            self.send_ns = Some(now);
        }
    }

    /// A report is about to be written.
    pub fn on_report(&mut self, report: &Event) {
        let received = report.head.received.get();
        let batch = report.head.time.get();
        if received == 0 || report.head.flags.has(engine::log::event::RELAYED) {
            return; // A timer or another partition has caused this report.
        }
        if self.first_report_ns == 0 {
            self.first_report_ns = self.now();
        }
        let [to_engine, commit, _] = &self.times.stages;
        to_engine.record(batch.saturating_sub(received), 1);
        commit.record(self.first_report_ns.saturating_sub(batch), 1);
        self.reports += 1;
        if let Some(tracer) = &mut self.tracer {
            tracer.on_report(report, self.first_report_ns);
        }
    }

    /// Ends a turn whose stage `write` lasts until the next [`Self::end_turn`].
    pub(super) fn hold_turn(&mut self) {
        let first_report_ns = std::mem::take(&mut self.first_report_ns);
        let reports = std::mem::take(&mut self.reports);
        self.held_turns.push(HeldTurn { first_report_ns, reports });
    }

    /// Records the stage `write`, once the kernel has everything that this turn has written.
    #[inline(always)]
    pub(crate) fn end_turn(&mut self) {
        if self.reports > 0 || !self.held_turns.is_empty() {
            let now = self.now();
            self.untimed = self.untimed.saturating_sub(1);
            if let Some(send_ns) = self.send_ns.take() {
                let reports = self.held_turns.iter().map(|held| held.reports).sum::<u64>();
                self.times.steps.send.record(now.saturating_sub(send_ns), reports + self.reports);
                self.untimed = TIMED_ONE_IN - 1;
            }
            while let Some(held) = self.held_turns.pop() {
                self.times.stages[2].record(now.saturating_sub(held.first_report_ns), held.reports);
            }
            self.times.stages[2].record(now.saturating_sub(self.first_report_ns), self.reports);
            if let Some(tracer) = &mut self.tracer {
                tracer.end_turn(now, self.log_ahead_ns);
            }
            self.first_report_ns = 0;
            self.reports = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use zerocopy::FromZeros;

    #[test]
    fn a_time_is_printed_at_most_an_eighth_too_long() {
        for ns in (0..60).flat_map(|n| [1 << n, (1 << n) + (1 << n) / 3, (2 << n) - 1]) {
            let times = StageTimes::default();
            times.stages[0].record(ns, 3);
            let (count, [reported]) = Counts::of(times.stages[..1].iter()).quantiles([0.5]);
            assert!(
                count == 3 && reported >= ns && reported - ns <= ns / 8 + 2,
                "{ns}: {reported}"
            );
        }
    }

    #[test]
    fn the_times_between_two_readings_lack_the_earlier_ones() {
        let times = Arc::new(StageTimes::default());
        let reader = StageReader(vec![Arc::clone(&times)]);
        times.steps.send.record(90_000_000, 5);
        let before = reader.json();
        times.steps.send.record(1000, 2);
        let send = timings_between(&before, &reader.json())["send"].take();
        assert_eq!((&send["count"], &send["max_ns"]), (&2.into(), &1024.into()));
    }

    #[test]
    fn every_report_of_a_turn_has_its_three_stages() {
        let times = Arc::new(StageTimes::default());
        let mut clock = StageClock::new(Arc::clone(&times), || 5_000);
        let report = |received: u64, batch: u64| {
            let mut report = Event::new_zeroed();
            report.head.received = received.into();
            report.head.time = batch.into();
            report
        };
        clock.on_report(&report(0, 1_000)); // A timer's.
        clock.end_turn();
        for received in [1_000, 1_900] {
            clock.on_report(&report(received, 2_000));
        }
        clock.end_turn();
        clock.end_turn();
        let reported = StageReader(vec![Arc::clone(&times), Arc::default()]).json();
        for (stage, p50, longest) in
            [("to_engine", 104, 1024), ("commit_and_match", 3072, 3072), ("write", 1, 1)]
        {
            let reported = &reported[stage];
            assert_eq!(
                (&reported["count"], &reported["max_ns"]),
                (&2.into(), &longest.into()),
                "{stage}"
            );
            assert!(reported["p50_ns"].as_u64().unwrap() >= p50, "{stage}: {reported}");
        }
    }
}
