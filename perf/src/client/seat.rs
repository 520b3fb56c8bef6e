//! A seat: one session, with its outstanding requests and its open orders.
//!
//! It matches reports with requests, and says what has happened as [`Event`]s.

use super::line::Line;
use super::network::Network;
use super::speaker::{Incoming, Report, Speaker, State, THROTTLED};
use crate::report::stages::Stamps;
use crate::workload::mix::{Act, ActKind};
use sbe_schemas::units::NS_PER_MS;
use std::collections::BTreeMap;
use sys::threads::clock::monotonic_ns;

/// Most outstanding requests of a session.
const WINDOW_MAX: u64 = 8192;

/// An outstanding request. Times are on the monotonic clock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request {
    pub(crate) number: u64,
    pub(crate) act: Act,
    /// The order that it replaces or cancels, or else its own number.
    pub(crate) order: u64,
    pub(crate) due: u64,
    pub(crate) sent: u64,
    pub(crate) is_measured: bool,
    /// The round of which it is the first request.
    pub(crate) begins: Option<Round>,
}

/// Two requests of a [`crate::workload::mix::Mix`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Round {
    pub(crate) number: u64,
    /// Whether the second is measured; `None`: its time decides.
    pub(crate) is_measured: Option<bool>,
}

/// When a report arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Received {
    /// By the network stack.
    pub(crate) stamped: Option<u64>,
    pub(crate) read: u64,
}

#[derive(Debug)]
pub(crate) enum Event {
    /// An order rests, is replaced or is cancelled, or an IOC order has traded.
    Response { request: Request, received: Received, stamps: Option<Stamps>, trade: Option<u64> },
    /// A resting order has traded.
    Fill { order: u64, trade: Option<u64> },
    /// The server has not done what was asked, or the session has ended.
    Failure { request: Option<Request>, reason: String },
}

pub(crate) struct Seat {
    pub(super) name: String,
    pub(super) speaker: Box<dyn Speaker>,
    pub(super) line: Line,
    /// Why its connection is of no use any more.
    pub(super) broken: Option<String>,
    /// By the number of a request, modulo [`WINDOW_MAX`].
    outstanding: Vec<Option<Request>>,
    free: Vec<usize>,
    requests: u64,
    /// The orders that may be open, by number. `None`: nobody will cancel them.
    pub(super) open: Option<BTreeMap<u64, Act>>,
    /// When its speaker reads the time of day again.
    clock_due: u64,
    /// For the caller to take.
    pub(crate) events: Vec<Event>,
}

impl Request {
    /// One that is due now, and is not measured. `order`: the one that it replaces or cancels.
    pub(crate) fn at(now: u64, number: u64, act: Act, order: u64) -> Self {
        Self { number, act, order, due: now, sent: now, is_measured: false, begins: None }
    }
}

impl Seat {
    pub(super) fn new(name: String, speaker: Box<dyn Speaker>, line: Line, is_guest: bool) -> Self {
        Self {
            name,
            speaker,
            line,
            broken: None,
            outstanding: Vec::new(),
            free: Vec::new(),
            requests: 0,
            open: is_guest.then(BTreeMap::new),
            clock_due: 0,
            events: Vec::new(),
        }
    }

    pub(crate) fn is_ready(&self) -> bool {
        self.broken.is_none() && self.speaker.state() == State::Ready
    }

    pub(super) fn has_orders(&self) -> bool {
        self.open.as_ref().is_some_and(|open| !open.is_empty())
    }

    /// The requests whose response can still arrive.
    pub(crate) fn in_flight(&self) -> u64 {
        if self.broken.is_some() { 0 } else { (self.outstanding.len() - self.free.len()) as u64 }
    }

    /// Whether it may send another request.
    pub(crate) fn has_room(&self) -> bool {
        self.broken.is_none() && self.in_flight() < WINDOW_MAX && self.line.has_room()
    }

    /// The number of the next request: unique, and with its slot in it.
    pub(crate) fn next_number(&self) -> u64 {
        let slot = self.free.last().copied().unwrap_or(self.outstanding.len());
        self.requests * WINDOW_MAX + slot as u64
    }

    /// Writes a request that has [`Self::next_number`]. The next flush sends it.
    pub(crate) fn send(&mut self, request: Request) {
        let Request { number, act, order, sent, .. } = request;
        self.requests += 1;
        match self.free.pop() {
            Some(slot) => self.outstanding[slot] = Some(request),
            None => self.outstanding.push(Some(request)),
        }
        if let Some(open) = &mut self.open
            && act.kind.rests()
        {
            open.insert(number, act);
        }
        self.follow_clock(sent);
        let written = self.speaker.send(act, number, order, &mut self.line.out);
        self.check(written);
    }

    /// Gives up the outstanding requests.
    pub(crate) fn abandon(&mut self) -> impl Iterator<Item = Request> + use<> {
        self.free.clear();
        std::mem::take(&mut self.outstanding).into_iter().flatten()
    }

    pub(super) fn flush(&mut self, network: &mut dyn Network) {
        if self.broken.is_none() {
            let flushed = self.line.flush(network);
            self.check(flushed);
        }
    }

    /// Turns all that has arrived into events.
    pub(super) fn receive(&mut self, network: &mut dyn Network, buffer: &mut [u8]) {
        if self.broken.is_none() {
            let result = self.read_all(network, buffer);
            self.check(result);
        }
    }

    pub(super) fn check(&mut self, result: anyhow::Result<()>) {
        if let Err(error) = result {
            let reason = format!("{}: {error:#}", self.name);
            self.broken = Some(format!("{error:#}"));
            self.events.push(Event::Failure { request: None, reason });
        }
    }

    fn follow_clock(&mut self, now: u64) {
        if now >= self.clock_due {
            self.clock_due = now + NS_PER_MS;
            self.speaker.read_clock();
        }
    }

    fn read_all(&mut self, network: &mut dyn Network, buffer: &mut [u8]) -> anyhow::Result<()> {
        while let Some(arrival) = self.line.read(network, buffer)? {
            let received = Received { stamped: arrival.stamped, read: monotonic_ns() };
            self.follow_clock(received.read);
            let mut taken = 0;
            while let Some(Incoming { bytes, report }) =
                self.speaker.read(&self.line.received[taken..], &mut self.line.out)?
            {
                taken += bytes;
                let event = report.and_then(|report| self.on_report(report, received));
                self.events.extend(event);
            }
            self.line.received.drain(..taken);
            if arrival.bytes < buffer.len() {
                break;
            }
        }
        Ok(())
    }

    fn on_report(&mut self, report: Report, received: Received) -> Option<Event> {
        let response =
            |request, stamps, trade| Event::Response { request, received, stamps, trade };
        match report {
            Report::Accepted { number, stamps } => {
                let request = self.take(number, |kind| kind == ActKind::Day)?;
                Some(response(request, stamps, None))
            }
            Report::Changed { number } => {
                let request = self.take(number, ActKind::names_order)?;
                self.close(request.order);
                Some(response(request, None, None))
            }
            Report::Filled { number, trade, is_complete } => {
                if is_complete {
                    self.close(number);
                }
                let taker = self.take(number, |kind| kind == ActKind::Immediate);
                let fill = Event::Fill { order: number, trade };
                Some(taker.map_or(fill, |request| response(request, None, trade)))
            }
            Report::Ended { number, reason } => {
                self.close(number);
                // Some servers confirm a cancel with the ClOrdID of its order.
                let cancels = |it: &&Request| it.act.kind == ActKind::Cancel && it.order == number;
                if let Some(cancel) = self.outstanding.iter().flatten().find(cancels) {
                    return self.on_report(Report::Changed { number: cancel.number }, received);
                }
                let reason = format!("the server has cancelled an order: {reason}");
                Some(Event::Failure { request: self.take(number, |_| true), reason })
            }
            Report::Rejected { number, reason, is_unknown } => {
                let request = number.and_then(|number| self.take(number, |_| true));
                if let Some(Request { number, order, .. }) = request {
                    self.close(number);
                    if is_unknown {
                        self.close(order);
                    }
                }
                Some(Event::Failure { request, reason: explain_reject(request, &reason) })
            }
        }
    }

    fn take(&mut self, number: u64, is_expected: impl Fn(ActKind) -> bool) -> Option<Request> {
        let slot = (number % WINDOW_MAX) as usize;
        let is_it = |held: &mut Request| held.number == number && is_expected(held.act.kind);
        let request = self.outstanding.get_mut(slot)?.take_if(is_it)?;
        self.free.push(slot);
        Some(request)
    }

    fn close(&mut self, order: u64) {
        if let Some(open) = &mut self.open {
            open.remove(&order);
        }
    }
}

fn explain_reject(request: Option<Request>, reason: &str) -> String {
    let is_order = request.is_some_and(|request| !request.act.kind.names_order());
    let (subject, fix) = match is_order {
        _ if reason.contains(THROTTLED) => {
            ("a request", "lower the load, or raise the session's rate_soft and rate_hard")
        }
        true => (
            "an order",
            "check --symbols, --price, --tick, --quantity and the account's funds. Post-only \
             orders are rejected where they would trade",
        ),
        false => return format!("a request was rejected: {reason}"),
    };
    format!("{subject} was rejected: {reason}\n  fix: {fix}")
}
