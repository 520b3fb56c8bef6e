//! Sends requests in an open or closed loop. `outcome.rs` records how long the responses take.
//!
//! ```text
//! open loop     requests are sent when they are due, whether or not earlier ones have responses
//! closed loop   each session has `depth` outstanding requests; a response makes the next one due
//! ```
//! A failure ends the measured time, and the run keeps what it has measured.

use super::audit::{Party, Reported, SharedAudit};
use super::outcome::{Outcome, Times};
use crate::client::fleet::Fleet;
use crate::client::interrupt;
use crate::client::seat::{Event, Received, Request, Round};
use crate::report::thread_times::ThreadTime;
use crate::workload::arrivals::{Offer, Schedule};
use crate::workload::market::Market;
use crate::workload::mix::{ActKind, Mix, Prices};
use anyhow::{Context, ensure};
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io::IsTerminal;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Outstanding requests of a session while the book is filled.
const SETUP_DEPTH: u64 = 64;
/// A response that arrives later than this after the end counts as lost.
pub(super) const DRAIN_NS: u64 = 10 * NS_PER_S;
const DRAIN_AFTER_FAILURE_NS: u64 = 2 * NS_PER_S;
const PROGRESS_NS: u64 = NS_PER_S / 2;
const FOREIGN_TRADE: &str = "an order has traded with a member's\n  fix: give the market's --price, \
                             or use an instrument that nobody else trades";

/// When requests are due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    Open(Offer),
    /// This many outstanding requests for each session.
    Closed(u16),
}

/// What one thread plays.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Plan<'a> {
    pub(crate) pace: Pace,
    pub(crate) warmup: Duration,
    pub(crate) measured: Duration,
    /// Closed loop: the number of measured requests, instead of their time.
    pub(crate) requests: Option<u64>,
    /// Of the progress line.
    pub(crate) title: Option<&'a str>,
    /// Whether a run of another thread has failed.
    pub(crate) has_failed: &'a AtomicBool,
}

/// The sessions that trade, which are the first of a fleet.
pub(crate) struct Play {
    mix: Mix,
    prices: Prices,
    /// The next round of each session.
    rounds: Vec<u64>,
    /// `None`: the mix consists of rounds.
    pub(super) market: Option<Market>,
    /// `None`: there is no market, or the server is the floor.
    pub(super) audit: Option<SharedAudit>,
    /// What the audit has not got yet.
    reported: Vec<Reported>,
    /// The position of its first session among those of all threads, and their number.
    first_session: usize,
    all_sessions: usize,
}

impl Play {
    pub(crate) fn new(
        mix: Mix,
        prices: Prices,
        sessions: Range<usize>,
        all: usize,
        seed: u64,
    ) -> Self {
        let first_round = |session| ((session as u64) << 40) + seed % (1 << 32);
        Self {
            mix,
            prices,
            first_session: sessions.start,
            all_sessions: all,
            rounds: sessions.map(first_round).collect(),
            market: None,
            audit: None,
            reported: Vec::new(),
        }
    }

    /// Handles what arrives within a millisecond.
    pub(super) fn receive_briefly(&mut self, fleet: &mut Fleet) -> anyhow::Result<()> {
        let until = fleet.now() + NS_PER_MS;
        fleet.sleep(until)?;
        let has_failed = AtomicBool::new(false);
        let mut run = Run::unmeasured(self, fleet, &has_failed);
        run.receive();
        run.outcome.check()
    }

    /// Sends the orders with which a market begins.
    pub(super) fn fill_book(&mut self, fleet: &mut Fleet) -> anyhow::Result<()> {
        let has_failed = AtomicBool::new(false);
        Run::unmeasured(self, fleet, &has_failed).fill_book().context("cannot fill the book")
    }

    /// Plays one run. Rounds that have begun are completed, so the books end as they were.
    ///
    /// # Errors
    /// Errors of the operating system.
    pub(crate) fn run(
        &mut self,
        fleet: &mut Fleet,
        plan: Plan<'_>,
        outcome: Outcome,
        await_start: impl FnOnce() -> u64,
    ) -> std::io::Result<Outcome> {
        let mut run = Run { outcome, ..Run::unmeasured(self, fleet, plan.has_failed) };
        let time_before = ThreadTime::own();
        run.start = await_start();
        let from = run.start + plan.warmup.as_nanos() as u64;
        run.outcome.measured = from..from + plan.measured.as_nanos() as u64;
        match plan.pace {
            Pace::Open(offer) => run.begin_open(offer),
            Pace::Closed(depth) => run.begin_closed(depth, plan.requests),
        }
        run.whole(plan.title)?;
        run.finish()?;
        run.outcome.has_polled = run.fleet.has_run_since(u64::MAX);
        run.outcome.client_time = ThreadTime::own().since(time_before);
        Ok(run.outcome)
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
    /// The first request of a round whose second is still to be sent.
    half: Option<Request>,
}

struct Run<'a> {
    fleet: &'a mut Fleet,
    play: &'a mut Play,
    has_failed: &'a AtomicBool,
    /// When a failure of any thread has ended it.
    cut_at: Option<u64>,
    start: u64,
    is_closed: bool,
    /// Closed loop: the length of a measurement that has not begun yet. It begins with the first
    /// request after the warm-up, so a stall in the warm-up cannot leave it empty.
    pending_length: Option<u64>,
    /// Of [`Plan::requests`].
    requests_left: Option<u64>,
    /// Open loop: one for each session.
    sources: Vec<Source>,
    /// Open loop: the next due time of each session that is neither blocked nor finished.
    timetable: BinaryHeap<Reverse<(u64, usize)>>,
    outcome: Outcome,
}

impl<'a> Run<'a> {
    /// A run in which nothing is due.
    fn unmeasured(play: &'a mut Play, fleet: &'a mut Fleet, has_failed: &'a AtomicBool) -> Self {
        Self {
            fleet,
            play,
            has_failed,
            cut_at: None,
            start: 0,
            is_closed: false,
            pending_length: None,
            requests_left: None,
            sources: Vec::new(),
            timetable: BinaryHeap::new(),
            outcome: Outcome::without_windows(),
        }
    }

    fn fill_book(mut self) -> anyhow::Result<()> {
        loop {
            let now = self.fleet.now();
            for n in 0..self.play.rounds.len() {
                while let Some(market) = &mut self.play.market
                    && let seat = &mut self.fleet.seats[n]
                    && seat.has_room()
                    && seat.in_flight() < SETUP_DEPTH
                    && let Some((act, order)) = market.opening(n, seat.next_number())
                {
                    seat.send(Request::at(now, order, act, order));
                }
                self.flush(n);
            }
            let before = self.fleet.in_flight();
            self.wait_while(|run| before > 0 && run.fleet.in_flight() == before)?;
            self.outcome.check()?;
            if before == 0 {
                return Ok(());
            }
            ensure!(self.fleet.in_flight() < before, "{before} requests got no response");
        }
    }

    fn begin_open(&mut self, offer: Offer) {
        for n in 0..self.play.rounds.len() {
            self.sources.push(Source {
                schedule: Schedule::new(offer, self.play.first_session + n, self.play.all_sessions),
                is_listed: false,
                is_blocked: false,
                blocked_until: 0,
                half: None,
            });
            self.list(n);
        }
    }

    fn begin_closed(&mut self, depth: u16, requests: Option<u64>) {
        let measured = &mut self.outcome.measured;
        self.pending_length = Some(measured.end - measured.start);
        measured.end += DRAIN_NS;
        self.is_closed = true;
        self.requests_left = requests;
        for n in 0..self.play.rounds.len() {
            let now = self.fleet.now();
            (0..depth).for_each(|_| self.continue_closed(n, now));
            self.flush(n);
        }
    }

    fn whole(&mut self, title: Option<&str>) -> std::io::Result<()> {
        let mut shown = self.start;
        let title = title.filter(|_| std::io::stderr().is_terminal());
        loop {
            let now = self.look_at_time();
            if now >= self.end() || self.cut_at.is_some() {
                break;
            }
            self.send_due(now);
            let until = self.timetable.peek().map_or(self.end(), |Reverse((due, _))| *due);
            self.fleet.sleep(until)?;
            self.receive();
            if let Some(title) = title
                && now >= shown + PROGRESS_NS
            {
                let seconds = (now - self.start) / NS_PER_S;
                eprint!("\r{title}: {seconds} s, {} requests sent ", self.outcome.sent);
                shown = now;
            }
        }
        if title.is_some() {
            eprint!("\r\x1b[K");
        }
        Ok(())
    }

    /// Sends all requests that were due before the end, however late, completes rounds that have
    /// begun, and waits for the responses. The other requests count with their age.
    fn finish(&mut self) -> std::io::Result<()> {
        let now = self.fleet.now();
        self.send_due(now);
        self.wait_while(|run| run.cut_at.is_none() && run.sources.iter().any(|it| it.is_blocked))?;
        let sources = std::mem::take(&mut self.sources);
        for (n, first) in sources.iter().enumerate().filter_map(|(n, it)| Some((n, it.half?))) {
            if self.cut_at.is_none() && self.fleet.seats[n].has_room() {
                let now = self.fleet.now().max(self.end());
                self.send_second(n, first, now, now);
                self.flush(n);
            }
        }
        self.wait_while(|run| run.fleet.in_flight() > 0)?;

        let now = self.fleet.now();
        for request in self.fleet.seats.iter_mut().flat_map(|seat| seat.abandon()) {
            self.outcome.record_lost(&request, now);
        }
        for Source { mut schedule, .. } in sources {
            while self.start + schedule.due_ns() < self.end() {
                self.outcome.record_unsent(self.start + schedule.due_ns(), now);
                schedule.advance();
            }
        }
        self.outcome.end_group();
        if let Some(market) = &mut self.play.market {
            self.outcome.trades_skipped = std::mem::take(&mut market.trades_skipped);
        }
        Ok(())
    }

    /// Handles responses while the condition holds, for at most [`DRAIN_NS`].
    fn wait_while(&mut self, condition: impl Fn(&Self) -> bool) -> std::io::Result<()> {
        let limit = self.fleet.now() + DRAIN_NS;
        loop {
            let now = self.look_at_time();
            let until = self.cut_at.map_or(limit, |cut| limit.min(cut + DRAIN_AFTER_FAILURE_NS));
            if now >= until || !condition(self) {
                return Ok(());
            }
            self.fleet.sleep(until)?;
            self.receive();
        }
    }

    /// Reads the clock, and ends the measured time if it is to stop.
    fn look_at_time(&mut self) -> u64 {
        let now = self.fleet.now();
        if interrupt::is_requested() && self.cut_at.is_none() {
            self.fail("interrupted".into());
        } else if self.has_failed.load(Ordering::Relaxed) {
            self.cut(now);
        }
        now
    }

    fn fail(&mut self, reason: String) {
        self.outcome.failure.get_or_insert(reason);
        self.has_failed.store(true, Ordering::Relaxed);
        let now = self.fleet.now();
        self.cut(now);
    }

    fn cut(&mut self, now: u64) {
        self.cut_at.get_or_insert(now);
        let measured = &mut self.outcome.measured;
        measured.end = measured.end.min(now);
        measured.start = measured.start.min(measured.end);
    }

    fn end(&self) -> u64 {
        self.outcome.measured.end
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

    fn send_due(&mut self, now: u64) {
        let sent = self.outcome.sent;
        while let Some(&Reverse((due, n))) = self.timetable.peek()
            && due <= now
        {
            self.timetable.pop();
            self.sources[n].is_listed = false;
            self.pump(n);
        }
        if self.outcome.sent > sent {
            self.outcome.busy_ns += self.fleet.now() - now;
        }
    }

    /// Sends all due requests of a session for which there is room.
    fn pump(&mut self, n: usize) {
        // Read for each session, so that a send time does not include the sends of others.
        let now = self.fleet.now();
        if std::mem::take(&mut self.sources[n].is_blocked) {
            self.sources[n].blocked_until = now;
        }
        while let Some(due) = self.due(n).filter(|due| *due <= now) {
            if !self.fleet.seats[n].has_room() {
                self.flush(n);
            }
            if !self.fleet.seats[n].has_room() {
                // A response or free space in the socket wakes the session again.
                self.sources[n].is_blocked = true;
                return;
            }
            self.sources[n].schedule.advance();
            let is_measured = self.outcome.measured.contains(&due);
            self.outcome.held_back += u64::from(is_measured && due < self.sources[n].blocked_until);
            self.outcome.due += u64::from(is_measured);
            if let Some(market) = &mut self.play.market {
                let number = self.fleet.seats[n].next_number();
                let (act, order) = market.next(n, number);
                self.send(n, Request { due, is_measured, ..Request::at(now, number, act, order) });
            } else if let Some(first) = self.sources[n].half.take() {
                self.send_second(n, first, due, now);
            } else {
                let first = Request { due, is_measured, ..self.first_of_round(n, now) };
                self.sources[n].half = Some(first);
                self.send(n, first);
            }
        }
        self.list(n);
        self.flush(n);
    }

    fn first_of_round(&mut self, n: usize, now: u64) -> Request {
        let round = self.play.rounds[n];
        self.play.rounds[n] += 1;
        let act = self.play.mix.act(&self.play.prices, round, 0, self.fleet.instruments());
        let number = self.fleet.seats[n].next_number();
        let begins = Some(Round { number: round, is_measured: None });
        Request { begins, ..Request::at(now, number, act, number) }
    }

    fn send_second(&mut self, n: usize, first: Request, due: u64, now: u64) {
        let round = first.begins.expect("it is the first of a round");
        let act = self.play.mix.act(&self.play.prices, round.number, 1, self.fleet.instruments());
        let number = self.fleet.seats[n].next_number();
        let order = if act.kind.names_order() { first.number } else { number };
        let is_in_time = self.pending_length.is_none() && self.outcome.measured.contains(&due);
        let is_measured = round.is_measured.unwrap_or(is_in_time);
        self.send(n, Request { due, is_measured, ..Request::at(now, number, act, order) });
    }

    /// Begins a round of a closed loop, unless that is over.
    fn continue_closed(&mut self, n: usize, now: u64) {
        if now >= self.end() {
            return;
        }
        let mut first = self.first_of_round(n, now);
        first.is_measured = self.outcome.measured.contains(&now);
        if let Some(length) = self.pending_length.take_if(|_| first.is_measured) {
            self.outcome.measured = now..now + length;
        }
        if let Some((left, round)) = self.requests_left.as_mut().zip(first.begins.as_mut()) {
            round.is_measured = Some(first.is_measured && *left > 1);
            if first.is_measured {
                *left = left.saturating_sub(2);
                // Until the last round, only a server that stops responding ends the run.
                self.outcome.measured.end = if *left == 0 { now } else { now + DRAIN_NS };
            }
        }
        self.send(n, first);
    }

    fn send(&mut self, n: usize, request: Request) {
        self.outcome.sent += 1;
        self.fleet.seats[n].send(request);
    }

    fn flush(&mut self, n: usize) {
        self.fleet.flush(n);
        if !self.fleet.seats[n].events.is_empty() {
            self.take_events(n); // The connection has broken.
        }
    }

    fn receive(&mut self) {
        let woken = std::mem::take(&mut self.fleet.woken);
        let began = (!woken.is_empty() && !self.is_closed).then(|| self.fleet.now());
        for &n in &woken {
            self.fleet.receive(n);
            self.take_events(n);
            self.flush(n);
            // Idle sessions are in the fleet, but have no source.
            if self.sources.get(n).is_some_and(|source| source.is_blocked) {
                self.pump(n);
            }
        }
        if let Some(audit) = self.play.audit.as_ref().filter(|_| !self.play.reported.is_empty())
            && let Err(error) = audit.take(&self.play.reported)
        {
            self.fail(error.to_string());
        }
        self.play.reported.clear();
        self.outcome.busy_ns += began.map_or(0, |began| self.fleet.now() - began);
        self.fleet.woken = woken;
    }

    fn take_events(&mut self, n: usize) {
        let now = self.fleet.now();
        let mut events = std::mem::take(&mut self.fleet.seats[n].events);
        for event in events.drain(..) {
            match event {
                Event::Response { request, received, stamps, trade } => {
                    if let Some((stages, stamps)) = self.outcome.stages.as_mut().zip(stamps) {
                        stages.record(request.sent..received.read, stamps);
                    }
                    self.on_response(n, &request, received, trade);
                    match request.begins {
                        _ if !self.is_closed || self.cut_at.is_some() => {}
                        Some(_) => self.send_second(n, request, now, now),
                        None => self.continue_closed(n, now),
                    }
                }
                Event::Fill { order, trade } => self.on_maker_filled(n, order, trade),
                Event::Failure { request, reason } => {
                    request.inspect(|request| self.outcome.record_rejected(request, now));
                    self.fail(reason);
                }
            }
        }
        events.append(&mut self.fleet.seats[n].events);
        self.fleet.seats[n].events = events;
    }

    fn on_response(&mut self, n: usize, request: &Request, received: Received, trade: Option<u64>) {
        let Request { act, due, sent, is_measured, .. } = *request;
        if is_measured {
            let Received { stamped, read } = received;
            let is_unpaused = self.fleet.has_run_since(due);
            self.outcome.record(act.kind, Times { due, sent, stamped, read, is_unpaused });
        }
        let Play { market: Some(market), reported, first_session, .. } = &mut *self.play else {
            return;
        };
        match act.kind {
            ActKind::Day => {
                market.on_accepted(act);
                reported.push(Reported::Accepted);
            }
            ActKind::Cancel => reported.push(Reported::Cancelled),
            ActKind::Replace => {}
            ActKind::Immediate => {
                market.on_taker_filled();
                let party = Party { session: *first_session + n, is_taker: true };
                reported.push(Reported::Filled { trade, party });
            }
        }
    }

    fn on_maker_filled(&mut self, n: usize, order: u64, trade: Option<u64>) {
        let Play { mix, market, reported, first_session, .. } = &mut *self.play;
        let is_expected =
            market.as_mut().map_or(*mix == Mix::Trade, |it| it.on_maker_filled(n, order));
        if !is_expected {
            return self.fail(FOREIGN_TRADE.into());
        }
        let party = Party { session: *first_session + n, is_taker: false };
        reported.push(Reported::Filled { trade, party });
    }
}
