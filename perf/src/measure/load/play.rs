//! Sends requests in an open or closed loop, and measures how long the answers take.
//!
//! ```text
//! open loop     due ─── the client is late ───► sent ─── service ───► answered
//!               └───────────────── latency ─────────────────────────┘
//!               request k is due at k / rate, and belongs to session k mod sessions
//! closed loop   each session has `depth` outstanding requests; every answer makes the next one due
//! ```
//! In the open loop requests are sent when they are due, whether or not earlier ones are answered.
//! *Latency* counts from the time when a request was due. If the venue (or the client) stalls for a
//! millisecond, all requests due in that time are late, and all of them are counted: this corrects
//! coordinated omission. *Service* counts from the time when the request was sent.

use super::fleet::Fleet;
use crate::client::drive::Request;
use crate::report::distribution::Distribution;
use crate::workload::mix::STEPS;
use anyhow::Context;
use std::io::IsTerminal;
use std::time::Duration;
use sys::threads::clock::monotonic_ns;

const NS_PER_S: u64 = 1_000_000_000;
/// Most outstanding requests of a session in the open loop. Further requests wait, and are counted.
const WINDOW_MAX: u64 = 8192;
/// An answer that arrives later than this after the end counts as lost.
const DRAIN_NS: u64 = 10 * NS_PER_S;
const PROGRESS_NS: u64 = NS_PER_S / 2;

/// When requests are due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    /// This many requests per second, of all sessions together.
    Open(u64),
    /// This many outstanding requests for each session.
    Closed(u16),
}

/// Duration of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span {
    pub(crate) warmup: Duration,
    pub(crate) measured: Duration,
    /// Closed loop: the number of measured requests, instead of their time.
    pub(crate) requests: Option<u64>,
}

/// The result of a run.
#[derive(Debug)]
pub(crate) struct Outcome {
    /// Time from when a request was due to its answer, by step: orders, and the requests after
    /// them.
    pub(crate) latency: [Distribution; STEPS],
    /// Time from when a request was sent to its answer.
    pub(crate) service: Distribution,
    /// Time from when a request was due to when it was sent: how late the client itself was.
    pub(crate) late: Distribution,
    /// Requests that were due in the measured time.
    pub(crate) due: u64,
    /// How many of them were answered, and how long that took.
    pub(crate) answered: u64,
    pub(crate) elapsed: Duration,
    /// Requests that were never answered, of all that were sent.
    pub(crate) lost: u64,
    /// All requests that were sent.
    pub(crate) sent: u64,
    /// How often a request had to wait because its session had too many outstanding ones.
    pub(crate) held_back: u64,
}

/// An outstanding request.
#[derive(Clone, Copy)]
struct Waiting {
    number: u64,
    due: u64,
    sent: u64,
    round: u64,
    step: usize,
    measured: bool,
}

/// The outstanding requests of a session, and the state for its next one.
#[derive(Default)]
struct Hand {
    waiting: Vec<Option<Waiting>>,
    free: Vec<usize>,
    /// Number of requests so far; it makes their numbers unique.
    asked: u64,
    rounds: u64,
    /// Open loop: the round whose second request is still to be sent, and its first one's number.
    half: Option<(u64, u64)>,
    /// Open loop: requests of this run that were sent.
    turns: u64,
}

impl Hand {
    fn in_flight(&self) -> u64 {
        (self.waiting.len() - self.free.len()) as u64
    }

    fn slot(&mut self) -> usize {
        self.free.pop().unwrap_or_else(|| {
            self.waiting.push(None);
            self.waiting.len() - 1
        })
    }
}

/// The sessions that trade.
pub(crate) struct Play {
    hands: Vec<Hand>,
}

impl Play {
    /// Sessions for the first seats of a fleet.
    pub(crate) fn new(sessions: usize) -> Self {
        Self { hands: (0..sessions).map(|_| Hand::default()).collect() }
    }

    /// Plays one run. Rounds that have begun are completed, so the books end as they were.
    ///
    /// # Errors
    /// A reject, a lost connection, or an answer without a request.
    pub(crate) fn run(
        &mut self,
        fleet: &mut Fleet,
        pace: Pace,
        span: Span,
        title: Option<&str>,
    ) -> anyhow::Result<Outcome> {
        let start = monotonic_ns() + 1_000_000;
        let from = start + span.warmup.as_nanos() as u64;
        let length = span.measured.as_nanos() as u64;
        let pending_length = matches!(pace, Pace::Closed(_)).then_some(length);
        let end = from + length + pending_length.map_or(0, |_| DRAIN_NS);
        self.hands.iter_mut().for_each(|hand| hand.turns = 0);
        let run = Run {
            fleet,
            hands: &mut self.hands,
            pace,
            start,
            from,
            end,
            pending_length,
            requests_left: span.requests,
            last: from,
            next: 0,
            answers: Vec::new(),
            outcome: Outcome::new(),
        };
        run.whole(title)
    }
}

impl Outcome {
    fn new() -> Self {
        Self {
            latency: [Distribution::new(), Distribution::new()],
            service: Distribution::new(),
            late: Distribution::new(),
            due: 0,
            answered: 0,
            elapsed: Duration::ZERO,
            lost: 0,
            sent: 0,
            held_back: 0,
        }
    }

    /// Latency of all requests together.
    pub(crate) fn all(&self) -> Distribution {
        let mut all = Distribution::new();
        self.latency.iter().for_each(|one| all.add(one));
        all
    }

    /// Answers per second.
    pub(crate) fn rate(&self) -> u64 {
        let per_s = u128::from(self.answered) * u128::from(NS_PER_S);
        (per_s / self.elapsed.as_nanos().max(1)) as u64
    }
}

struct Run<'a> {
    fleet: &'a mut Fleet,
    hands: &'a mut Vec<Hand>,
    pace: Pace,
    start: u64,
    from: u64,
    end: u64,
    /// Closed loop: the length of a measurement that has not begun yet. It begins with the first
    /// request after the warm-up, so a stall in the warm-up cannot leave it empty.
    pending_length: Option<u64>,
    /// Of [`Span::requests`].
    requests_left: Option<u64>,
    /// Time of the last measured answer.
    last: u64,
    /// Open loop: the next request to become due.
    next: u64,
    answers: Vec<(u64, u64)>,
    outcome: Outcome,
}

impl Run<'_> {
    fn whole(mut self, title: Option<&str>) -> anyhow::Result<Outcome> {
        let mut shown = self.start;
        let title = title.filter(|_| std::io::stderr().is_terminal());
        if let Pace::Closed(depth) = self.pace {
            for n in 0..self.hands.len() {
                for _ in 0..depth {
                    self.begin_round(n, monotonic_ns())?;
                }
                self.seat(n)?.flush()?;
            }
        }
        loop {
            let now = monotonic_ns();
            if now >= self.end {
                break;
            }
            self.send_due(now)?;
            let until = if let Pace::Open(rate) = self.pace {
                self.due_at(self.next, rate)
            } else {
                self.end
            };
            self.fleet.sleep(Some(until.min(self.end)))?;
            self.hear()?;
            if let Some(title) = title.filter(|_| now >= shown + PROGRESS_NS) {
                let done = now.saturating_sub(self.start) * 100 / (self.end - self.start).max(1);
                eprint!("\r{title}: {done} %, {} requests sent ", self.outcome.sent);
                shown = now;
            }
        }
        if title.is_some() {
            eprint!("\r\x1b[K");
        }
        self.finish()
    }

    /// Sends all requests that were due before the end, however late, completes rounds that have
    /// begun, and waits for the answers.
    fn finish(mut self) -> anyhow::Result<Outcome> {
        let until = monotonic_ns() + DRAIN_NS;
        self.send_due(self.end - 1)?;
        while self.is_behind() && monotonic_ns() < until {
            self.fleet.sleep(Some(until))?;
            self.hear()?;
        }
        for n in 0..self.hands.len() {
            let now = monotonic_ns();
            if let Some((round, first)) = self.hand(n)?.half.take() {
                self.ask(n, Some((round, first)), 1, now, now)?;
                self.seat(n)?.flush()?;
            }
        }
        let until = monotonic_ns() + DRAIN_NS;
        while self.in_flight() > 0 && monotonic_ns() < until {
            self.fleet.sleep(Some(until))?;
            self.hear()?;
        }
        self.outcome.lost = self.in_flight();
        self.outcome.elapsed = Duration::from_nanos(self.last - self.from);
        if let Pace::Open(rate) = self.pace {
            let of = |at: u64| (at - self.start) as u128 * u128::from(rate) / u128::from(NS_PER_S);
            self.outcome.due = (of(self.end) - of(self.from)) as u64;
        }
        Ok(self.outcome)
    }

    /// Open loop: whether a session has not yet sent all requests that were due before the end.
    fn is_behind(&self) -> bool {
        let Pace::Open(rate) = self.pace else { return false };
        let sessions = self.hands.len() as u64;
        let mut next = self.hands.iter().zip(0..).map(|(hand, n)| hand.turns * sessions + n);
        next.any(|turn| self.due_at(turn, rate) < self.end)
    }

    fn in_flight(&self) -> u64 {
        self.hands.iter().map(Hand::in_flight).sum()
    }

    fn due_at(&self, turn: u64, rate: u64) -> u64 {
        self.start + (u128::from(turn) * u128::from(NS_PER_S) / u128::from(rate)) as u64
    }

    fn send_due(&mut self, now: u64) -> anyhow::Result<()> {
        let Pace::Open(rate) = self.pace else { return Ok(()) };
        while self.due_at(self.next, rate) <= now {
            let n = self.next % self.hands.len() as u64;
            self.next += 1;
            self.pump(n as usize, rate, now)?;
        }
        Ok(())
    }

    /// Sends all due requests of a session for which there is room.
    fn pump(&mut self, n: usize, rate: u64, now: u64) -> anyhow::Result<()> {
        let sessions = self.hands.len() as u64;
        loop {
            let hand = self.hand(n)?;
            let (turn, in_flight) = (hand.turns * sessions + n as u64, hand.in_flight());
            let due = self.due_at(turn, rate);
            if due > now || due >= self.end {
                break;
            }
            if in_flight >= WINDOW_MAX || !self.seat(n)?.has_room() {
                self.outcome.held_back += 1;
                break;
            }
            let hand = self.hand(n)?;
            hand.turns += 1;
            let half = hand.half.take();
            self.ask(n, half, usize::from(half.is_some()), due, now)?;
        }
        self.seat(n)?.flush()
    }

    fn begin_round(&mut self, n: usize, now: u64) -> anyhow::Result<()> {
        self.ask(n, None, 0, now, now)
    }

    /// Sends a request. `begun` is the round and its first request's number; `None` begins a new
    /// round.
    fn ask(
        &mut self,
        n: usize,
        begun: Option<(u64, u64)>,
        step: usize,
        due: u64,
        now: u64,
    ) -> anyhow::Result<()> {
        let measured = (self.from..self.end).contains(&due) && self.requests_left != Some(0);
        if let Some(length) = self.pending_length.take_if(|_| measured) {
            (self.from, self.last, self.end) = (due, due, due + length);
        }
        if let Some(left) = self.requests_left.as_mut().filter(|_| measured) {
            *left -= 1;
            // Until the last one, only a venue that stops responding ends the run.
            self.end = if *left == 0 { due } else { due + DRAIN_NS };
        }
        let is_open = matches!(self.pace, Pace::Open(_));
        let hand = self.hand(n)?;
        let slot = hand.slot();
        // The number is unique. It contains the slot, and its lowest bit is the step.
        let number = ((hand.asked * WINDOW_MAX + slot as u64) << 1) | step as u64;
        hand.asked += 1;
        let (round, previous) = begun.unwrap_or_else(|| {
            hand.rounds += 1;
            (((n as u64) << 40) + hand.rounds, number)
        });
        if is_open && step == 0 {
            hand.half = Some((round, number));
        }
        let waiting = Waiting { number, due, sent: now, round, step, measured };
        *hand.waiting.get_mut(slot).context("a slot")? = Some(waiting);
        self.outcome.sent += 1;
        self.seat(n)?.ask(&Request { number, previous, round, step })
    }

    fn hear(&mut self) -> anyhow::Result<()> {
        let woken = std::mem::take(&mut self.fleet.woken);
        for &n in &woken {
            let mut answers = std::mem::take(&mut self.answers);
            self.seat(n)?.receive(&mut answers)?;
            for (number, came) in answers.drain(..) {
                self.on_answer(n, number, came)?;
            }
            self.answers = answers;
            // Idle sessions are in the fleet, but not in `hands`.
            match self.pace {
                Pace::Open(rate) if n < self.hands.len() => self.pump(n, rate, monotonic_ns())?,
                _ => self.seat(n)?.flush()?,
            }
        }
        self.fleet.woken = woken;
        Ok(())
    }

    fn on_answer(&mut self, n: usize, number: u64, came: u64) -> anyhow::Result<()> {
        let hand = self.hand(n)?;
        let slot = ((number >> 1) % WINDOW_MAX) as usize;
        let waiting =
            hand.waiting.get_mut(slot).and_then(|held| held.take_if(|w| w.number == number));
        let Waiting { due, sent, round, step, measured, .. } = waiting
            .with_context(|| format!("an answer to request {number}, which waits for none"))?;
        hand.free.push(slot);
        if measured {
            let since = |then: u64| Duration::from_nanos(came.saturating_sub(then));
            if let Some(latency) = self.outcome.latency.get_mut(step) {
                latency.record(since(due));
            }
            self.outcome.service.record(since(sent));
            self.outcome.late.record(Duration::from_nanos(sent.saturating_sub(due)));
            self.outcome.answered += 1;
            self.last = self.last.max(came);
        }
        if matches!(self.pace, Pace::Open(_)) {
            return Ok(());
        }
        let now = monotonic_ns();
        match step {
            0 => self.ask(n, Some((round, number)), 1, now, now),
            _ if now < self.end => self.begin_round(n, now),
            _ => Ok(()),
        }
    }

    fn hand(&mut self, n: usize) -> anyhow::Result<&mut Hand> {
        self.hands.get_mut(n).context("a session that asks for nothing was answered")
    }

    fn seat(&mut self, n: usize) -> anyhow::Result<&mut super::fleet::Seat> {
        self.fleet.seats.get_mut(n).context("a seat for every session")
    }
}
