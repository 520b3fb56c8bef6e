//! Sends requests in an open or closed loop. `outcome.rs` records how long the responses take.
//!
//! ```text
//! open loop     requests are sent when they are due, whether or not earlier ones have responses
//! closed loop   each session has `depth` outstanding requests; a response makes the next one due
//! ```

use super::audit::{Party, Reported, SharedAudit};
use super::fleet::{Fleet, Received, Seat};
use super::outcome::{Kind, Outcome, Times};
use crate::report::thread_times::ThreadTime;
use crate::workload::arrivals::{Offer, Schedule};
use crate::workload::market::{BookSide, Choice, Market, quoted_side};
use crate::workload::mix::{Act, ActKind};
use anyhow::{Context, ensure};
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io::IsTerminal;
use std::ops::Range;
use std::time::Duration;
use sys::threads::clock::monotonic_ns;

/// Most outstanding requests of a session in the open loop. Further requests wait, and are counted.
const WINDOW_MAX: u64 = 8192;
/// Outstanding requests of a session while the book is filled or emptied.
const SETUP_DEPTH: u64 = 64;
/// A response that arrives later than this after the end counts as lost.
pub(super) const DRAIN_NS: u64 = 10 * NS_PER_S;
const PROGRESS_NS: u64 = NS_PER_S / 2;

/// When requests are due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    Open(Offer),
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

/// An outstanding request.
#[derive(Clone, Copy)]
struct Waiting {
    number: u64,
    kind: Kind,
    due: u64,
    sent: u64,
    measured: bool,
    /// The round of which it is the first request.
    begins: Option<u64>,
    quote: Option<BookSide>,
}

/// The outstanding requests of a session, and the state for its next one.
#[derive(Default)]
struct Hand {
    waiting: Vec<Option<Waiting>>,
    free: Vec<usize>,
    /// Number of requests so far; it makes their numbers unique.
    requests: u64,
    rounds: u64,
    /// Open loop: the round whose second request is still to be sent, and its first one's number.
    half: Option<(u64, u64)>,
}

impl Hand {
    fn in_flight(&self) -> u64 {
        (self.waiting.len() - self.free.len()) as u64
    }

    /// The number of the next request: unique, and with its slot in it. The lowest bit is left for
    /// the mix.
    fn next_number(&self) -> u64 {
        let slot = self.free.last().copied().unwrap_or(self.waiting.len());
        (self.requests * WINDOW_MAX + slot as u64) << 1
    }

    fn push(&mut self, waiting: Waiting) {
        self.requests += 1;
        match self.free.pop() {
            Some(slot) => self.waiting[slot] = Some(waiting),
            None => self.waiting.push(Some(waiting)),
        }
    }

    fn take(&mut self, number: u64) -> Option<Waiting> {
        let slot = ((number >> 1) % WINDOW_MAX) as usize;
        let waiting = self.waiting.get_mut(slot)?.take_if(|held| held.number == number)?;
        self.free.push(slot);
        Some(waiting)
    }
}

/// The sessions that trade.
pub(super) struct Play {
    hands: Vec<Hand>,
    /// `None`: the mix consists of rounds.
    market: Option<Market>,
    /// `None`: there is no market, or the server is the floor.
    audit: Option<SharedAudit>,
    /// What the audit has not got yet.
    reported: Vec<Reported>,
    /// The position of its first session among those of all threads, and their number.
    first_session: usize,
    all_sessions: usize,
}

impl Play {
    /// Sessions for the first seats of a fleet.
    pub(super) fn new(
        sessions: Range<usize>,
        all_sessions: usize,
        market: Option<Market>,
        audit: Option<SharedAudit>,
    ) -> Self {
        let first_session = sessions.start;
        let hands = sessions.map(|_| Hand::default()).collect();
        Self { hands, market, audit, reported: Vec::new(), first_session, all_sessions }
    }

    /// Handles what arrives within a millisecond.
    pub(super) fn receive_briefly(&mut self, fleet: &mut Fleet) -> anyhow::Result<()> {
        fleet.sleep(Some(monotonic_ns() + NS_PER_MS))?;
        Run::unmeasured(self, fleet).receive()
    }

    /// Sends the orders with which a market begins.
    pub(super) fn fill_book(&mut self, fleet: &mut Fleet) -> anyhow::Result<()> {
        Run::unmeasured(self, fleet).send_all(Market::opening).context("cannot fill the book")
    }

    /// Cancels the orders of a market.
    pub(super) fn empty_book(&mut self, fleet: &mut Fleet) -> anyhow::Result<()> {
        let closing = |market: &mut Market, session, _| market.closing(session);
        Run::unmeasured(self, fleet).send_all(closing).context("cannot empty the book")
    }

    /// Plays one run. Rounds that have begun are completed, so the books end as they were.
    ///
    /// # Errors
    /// A reject, a lost connection, or a response without a request.
    pub(super) fn run(
        &mut self,
        fleet: &mut Fleet,
        pace: Pace,
        span: Span,
        title: Option<&str>,
        await_start: impl FnOnce() -> u64,
    ) -> anyhow::Result<Outcome> {
        let length = span.measured.as_nanos() as u64;
        let mut run = Run::unmeasured(self, fleet);
        // Allocated before the first request is due.
        run.outcome = Outcome::new(0..length, matches!(pace, Pace::Open(_)));
        let time_before = ThreadTime::own();
        run.start = await_start();
        let from = run.start + span.warmup.as_nanos() as u64;
        run.outcome.measured = from..from + length;
        match pace {
            Pace::Open(offer) => run.begin_open(offer),
            Pace::Closed(depth) => run.begin_closed(depth, span.requests)?,
        }
        let mut outcome = run.whole(title)?;
        // The last tick has sent the requests up to the end.
        if matches!(pace, Pace::Open(offer) if offer.tick_ns != 0) {
            outcome.elapsed = outcome.elapsed.max(span.measured);
        }
        outcome.client_time = ThreadTime::own().since(time_before);
        Ok(outcome)
    }
}

/// The arrivals of one session in the open loop.
struct Source {
    schedule: Schedule,
    /// It is in [`Run::timetable`].
    is_listed: bool,
    /// A request is due, and waits for room.
    is_blocked: bool,
    /// Requests that were due before this time have waited for room.
    blocked_until: u64,
}

struct Run<'a> {
    fleet: &'a mut Fleet,
    play: &'a mut Play,
    start: u64,
    is_closed: bool,
    /// Closed loop: the length of a measurement that has not begun yet. It begins with the first
    /// request after the warm-up, so a stall in the warm-up cannot leave it empty.
    pending_length: Option<u64>,
    /// Of [`Span::requests`].
    requests_left: Option<u64>,
    /// Open loop: one for each session.
    sources: Vec<Source>,
    /// Open loop: the next due time of each session that is neither blocked nor finished.
    timetable: BinaryHeap<Reverse<(u64, usize)>>,
    received: Vec<Received>,
    outcome: Outcome,
}

impl<'a> Run<'a> {
    /// A run in which nothing is due.
    fn unmeasured(play: &'a mut Play, fleet: &'a mut Fleet) -> Self {
        Self {
            fleet,
            play,
            start: 0,
            is_closed: false,
            pending_length: None,
            requests_left: None,
            sources: Vec::new(),
            timetable: BinaryHeap::new(),
            received: Vec::new(),
            outcome: Outcome::new(0..0, false),
        }
    }

    /// Sends the requests that `next` has for each session and number, and waits for the responses.
    fn send_all(
        mut self,
        next: impl Fn(&mut Market, usize, u64) -> Option<Choice>,
    ) -> anyhow::Result<()> {
        loop {
            let now = monotonic_ns();
            for n in 0..self.play.hands.len() {
                while let Play { hands, market: Some(market), .. } = &mut *self.play
                    && hands[n].in_flight() < SETUP_DEPTH
                    && let Some(choice) = next(market, n, hands[n].next_number())
                {
                    self.request_market(n, choice, now, now)?;
                }
                self.seat(n)?.flush()?;
            }
            let before = self.in_flight();
            if before == 0 {
                return Ok(());
            }
            self.wait_while(|run| run.in_flight() == before)?;
            ensure!(self.in_flight() < before, "{before} requests got no response");
        }
    }

    fn begin_open(&mut self, offer: Offer) {
        for n in 0..self.play.hands.len() {
            let schedule =
                Schedule::new(offer, self.play.first_session + n, self.play.all_sessions);
            let source = Source { schedule, is_listed: false, is_blocked: false, blocked_until: 0 };
            self.sources.push(source);
            self.list(n);
        }
    }

    fn begin_closed(&mut self, depth: u16, requests: Option<u64>) -> anyhow::Result<()> {
        let measured = &mut self.outcome.measured;
        self.pending_length = Some(measured.end - measured.start);
        measured.end += DRAIN_NS;
        self.is_closed = true;
        self.requests_left = requests;
        for n in 0..self.play.hands.len() {
            for _ in 0..depth {
                let now = monotonic_ns();
                self.request_round(n, None, now, now)?;
            }
            self.seat(n)?.flush()?;
        }
        Ok(())
    }

    fn whole(mut self, title: Option<&str>) -> anyhow::Result<Outcome> {
        let mut shown = self.start;
        let title = title.filter(|_| std::io::stderr().is_terminal());
        loop {
            let now = monotonic_ns();
            if now >= self.end() {
                break;
            }
            self.send_due(now)?;
            let until = self.timetable.peek().map_or(self.end(), |Reverse((due, _))| *due);
            self.fleet.sleep(Some(until))?;
            self.receive()?;
            if let Some(title) = title
                && now >= shown + PROGRESS_NS
            {
                let done = now.saturating_sub(self.start) * 100 / (self.end() - self.start).max(1);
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
    /// begun, and waits for the responses.
    fn finish(mut self) -> anyhow::Result<Outcome> {
        self.send_due(monotonic_ns())?;
        self.wait_while(|run| run.sources.iter().any(|source| source.is_blocked))?;
        for Source { mut schedule, .. } in std::mem::take(&mut self.sources) {
            while self.start + schedule.due_ns() < self.end() {
                let due = self.start + schedule.due_ns();
                self.outcome.due += u64::from(self.outcome.measured.contains(&due));
                schedule.advance();
            }
        }
        for n in 0..self.play.hands.len() {
            if let Some(half) = self.play.hands[n].half.take() {
                self.wait_while(|run| run.play.hands[n].in_flight() >= WINDOW_MAX)?;
                if self.play.hands[n].in_flight() == WINDOW_MAX {
                    break;
                }
                let now = monotonic_ns();
                self.request_round(n, Some(half), now, now)?;
                self.seat(n)?.flush()?;
            }
        }
        self.wait_while(|run| run.in_flight() > 0)?;
        self.outcome.end_group();
        self.outcome.lost = self.in_flight();
        if let Some(market) = &mut self.play.market {
            self.outcome.trades_skipped = std::mem::take(&mut market.trades_skipped);
        }
        Ok(self.outcome)
    }

    /// Handles responses while the condition holds, for at most [`DRAIN_NS`].
    fn wait_while(&mut self, condition: impl Fn(&Self) -> bool) -> anyhow::Result<()> {
        let until = monotonic_ns() + DRAIN_NS;
        while condition(self) && monotonic_ns() < until {
            self.fleet.sleep(Some(until))?;
            self.receive()?;
        }
        Ok(())
    }

    fn end(&self) -> u64 {
        self.outcome.measured.end
    }

    fn in_flight(&self) -> u64 {
        self.play.hands.iter().map(Hand::in_flight).sum()
    }

    /// When the next request of a session is due. `None`: not before the end.
    fn due(&self, n: usize) -> Option<u64> {
        Some(self.start + self.sources[n].schedule.due_ns()).filter(|due| *due < self.end())
    }

    fn list(&mut self, n: usize) {
        if let Some(due) = self.due(n)
            && !self.sources[n].is_listed
        {
            self.sources[n].is_listed = true;
            self.timetable.push(Reverse((due, n)));
        }
    }

    fn send_due(&mut self, now: u64) -> anyhow::Result<()> {
        let sent = self.outcome.sent;
        while let Some(&Reverse((due, n))) = self.timetable.peek()
            && due <= now
        {
            self.timetable.pop();
            self.sources[n].is_listed = false;
            self.pump(n)?;
        }
        if self.outcome.sent > sent {
            self.outcome.busy_ns += monotonic_ns() - now;
        }
        Ok(())
    }

    /// Sends all due requests of a session for which there is room.
    fn pump(&mut self, n: usize) -> anyhow::Result<()> {
        self.seat(n)?.flush()?;
        // Read for each session, so that a send time does not include the sends of others.
        let now = monotonic_ns();
        if std::mem::take(&mut self.sources[n].is_blocked) {
            self.sources[n].blocked_until = now;
        }
        while let Some(due) = self.due(n).filter(|due| *due <= now) {
            if self.play.hands[n].in_flight() >= WINDOW_MAX || !self.seat(n)?.has_room() {
                // A response or free space in the socket wakes the session again.
                self.sources[n].is_blocked = true;
                return self.seat(n)?.flush();
            }
            self.sources[n].schedule.advance();
            self.outcome.held_back += u64::from(due < self.sources[n].blocked_until);
            self.outcome.due += u64::from(self.outcome.measured.contains(&due));
            let hand = &mut self.play.hands[n];
            if let Some(market) = &mut self.play.market {
                let choice = market.next(n, hand.next_number());
                self.request_market(n, choice, due, now)?;
            } else {
                let half = hand.half.take();
                self.request_round(n, half, due, now)?;
            }
        }
        self.list(n);
        self.seat(n)?.flush()
    }

    fn request_market(
        &mut self,
        n: usize,
        choice: Choice,
        due: u64,
        now: u64,
    ) -> anyhow::Result<()> {
        let (act, order) = choice;
        let (number, kind) = match act.kind {
            ActKind::Day => (order, Kind::Order),
            ActKind::Immediate => (order, Kind::Trade),
            ActKind::Replace => (self.play.hands[n].next_number(), Kind::Replace),
            ActKind::Cancel => (self.play.hands[n].next_number(), Kind::Cancel),
        };
        let measured = self.outcome.measured.contains(&due);
        self.send_request(
            n,
            act,
            order,
            Waiting {
                number,
                kind,
                due,
                sent: now,
                measured,
                begins: None,
                quote: quoted_side(act),
            },
        )
    }

    /// Sends a request of a round. `begun` is the round and its first request's number; `None`
    /// begins a new round.
    fn request_round(
        &mut self,
        n: usize,
        begun: Option<(u64, u64)>,
        due: u64,
        now: u64,
    ) -> anyhow::Result<()> {
        let measured = self.outcome.measured.contains(&due) && self.requests_left != Some(0);
        if let Some(length) = self.pending_length.take_if(|_| measured) {
            self.outcome.measured = due..due + length;
        }
        if let Some(left) = self.requests_left.as_mut()
            && measured
        {
            *left -= 1;
            // Until the last one, only a venue that stops responding ends the run.
            self.outcome.measured.end = if *left == 0 { due } else { due + DRAIN_NS };
        }
        let hand = &mut self.play.hands[n];
        let step = usize::from(begun.is_some());
        let number = hand.next_number() | step as u64;
        let (round, first) = begun.unwrap_or_else(|| {
            hand.rounds += 1;
            ((((self.play.first_session + n) as u64) << 40) + hand.rounds, number)
        });
        if !self.is_closed && step == 0 {
            hand.half = Some((round, number));
        }
        let names = &self.fleet.names;
        let act = names.mix.act(round, step, names.symbols.len());
        let (kind, begins) = match step {
            0 => (Kind::Order, Some(round)),
            _ if act.kind == ActKind::Cancel => (Kind::Cancel, None),
            _ => (Kind::Trade, None),
        };
        self.send_request(
            n,
            act,
            first,
            Waiting { number, kind, due, sent: now, measured, begins, quote: None },
        )
    }

    fn send_request(
        &mut self,
        n: usize,
        act: Act,
        order: u64,
        waiting: Waiting,
    ) -> anyhow::Result<()> {
        self.play.hands[n].push(waiting);
        self.outcome.sent += 1;
        self.seat(n)?.send_request(act, waiting.number, order, waiting.sent)
    }

    fn receive(&mut self) -> anyhow::Result<()> {
        let woken = std::mem::take(&mut self.fleet.woken);
        let began = (!woken.is_empty() && !self.is_closed).then(monotonic_ns);
        for &n in &woken {
            let mut received = std::mem::take(&mut self.received);
            self.seat(n)?.receive(&mut received)?;
            for one in received.drain(..) {
                self.on_received(n, one)?;
            }
            self.received = received;
            // Idle sessions are in the fleet, but have no source.
            match self.sources.get(n) {
                Some(source) if source.is_blocked => self.pump(n)?,
                _ => self.seat(n)?.flush()?,
            }
        }
        if !self.play.reported.is_empty() {
            self.play.audit.iter().try_for_each(|audit| audit.take(&self.play.reported))?;
            self.play.reported.clear();
        }
        self.outcome.busy_ns += began.map_or(0, |began| monotonic_ns() - began);
        self.fleet.woken = woken;
        Ok(())
    }

    fn on_received(&mut self, n: usize, received: Received) -> anyhow::Result<()> {
        let Received { number, trade, stamped, read } = received;
        let Play { hands, market, reported, first_session, .. } = &mut *self.play;
        let hand = hands.get_mut(n).context("an idle session got a response")?;
        if let Some((trade, market)) = trade.zip(market.as_mut()) {
            let party = Party { session: *first_session + n, is_taker: number % 2 == 1 };
            reported.push(Reported::Filled { trade, party });
            if !party.is_taker {
                ensure!(
                    market.on_maker_filled(n, number),
                    "an order far from the best prices has traded\n  fix: use an instrument that \
                     nobody else trades"
                );
                return Ok(());
            }
        }
        let Waiting { kind, due, sent, measured, begins, quote, .. } = hand
            .take(number)
            .with_context(|| format!("a response to request {number}, which is not outstanding"))?;
        if measured {
            self.outcome.record(kind, Times { due, sent, stamped, read });
        }
        if let Some(market) = market {
            match kind {
                Kind::Order => {
                    quote.into_iter().for_each(|side| market.on_quote_accepted(side));
                    reported.push(Reported::Accepted);
                }
                Kind::Cancel => reported.push(Reported::Cancelled),
                Kind::Replace => {}
                Kind::Trade => market.on_taker_filled(),
            }
        }
        if !self.is_closed {
            return Ok(());
        }
        let now = monotonic_ns();
        match begins {
            Some(round) => self.request_round(n, Some((round, number)), now, now),
            None if now < self.end() => self.request_round(n, None, now, now),
            None => Ok(()),
        }
    }

    fn seat(&mut self, n: usize) -> anyhow::Result<&mut Seat> {
        self.fleet.seats.get_mut(n).context("a seat for every session")
    }
}
