//! Divides the sessions among the generator's threads, and adds up their results.
//!
//! Each thread has a *lane*: its own sessions, and its share of the book. All trade the same
//! instruments, so they share only the audit.

use super::LoadArgs;
use super::audit::{Audit, SharedAudit};
use super::fleet::Fleet;
use super::outcome::Outcome;
use super::play::{DRAIN_NS, Pace, Play, Span};
use crate::workload::market::Market;
use anyhow::anyhow;
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::{Barrier, OnceLock};
use sys::threads::clock::monotonic_ns;

/// From the moment at which all threads are ready to the start of a run.
const START_DELAY_NS: u64 = 1_000_000;

struct Lane {
    /// Those that trade. The idle sessions follow the last lane's.
    sessions: Range<usize>,
    fleet: Fleet,
    play: Play,
}

pub(super) struct Crew {
    lanes: Vec<Lane>,
    /// `None`: there is no market, or the server is the floor.
    pub(super) audit: Option<SharedAudit>,
}

impl Crew {
    pub(super) fn new(
        args: &LoadArgs,
        address: SocketAddr,
        audit: Option<Audit>,
    ) -> anyhow::Result<Self> {
        let audit = audit.map(SharedAudit::new);
        let threads = usize::from(args.threads);
        let all = args.sessions();
        let lane = |index: usize| {
            let sessions = all * index / threads..all * (index + 1) / threads;
            let market = args.market().map(|mut terms| {
                terms.book = share_of(terms.book, index, threads);
                Market::new(sessions.clone(), terms)
            });
            let names = args.names_from(sessions.start);
            let fleet = Fleet::new(address, names, args.waiting(), args.is_open())?;
            let play = Play::new(sessions.clone(), all, market, audit.clone());
            Ok(Lane { sessions, fleet, play })
        };
        let lanes = (0..threads).map(lane).collect::<anyhow::Result<_>>()?;
        Ok(Self { lanes, audit })
    }

    /// Logs on the first `count` sessions.
    pub(super) fn log_on(&mut self, count: usize) -> anyhow::Result<()> {
        let last = self.lanes.len() - 1;
        for (index, Lane { sessions, fleet, .. }) in self.lanes.iter_mut().enumerate() {
            let end = if index == last { count } else { count.min(sessions.end) };
            fleet.log_on(end.saturating_sub(sessions.start))?;
        }
        Ok(())
    }

    pub(super) fn log_out(self) -> anyhow::Result<()> {
        self.lanes.into_iter().try_for_each(|lane| lane.fleet.log_out())
    }

    pub(super) fn fill_book(&mut self) -> anyhow::Result<()> {
        self.lanes.iter_mut().try_for_each(|lane| lane.play.fill_book(&mut lane.fleet))
    }

    pub(super) fn empty_book(&mut self) -> anyhow::Result<()> {
        self.lanes.iter_mut().try_for_each(|lane| lane.play.empty_book(&mut lane.fleet))
    }

    /// How often the kernel has accepted no more bytes.
    pub(super) fn pushed_back(&self) -> u64 {
        self.lanes.iter().flat_map(|lane| &lane.fleet.seats).map(|seat| seat.pushed_back).sum()
    }

    /// Plays one run on all threads. The first lane runs on the calling one.
    ///
    /// # Errors
    /// A reject, a lost connection, a response without a request, or a failed [`Audit`].
    pub(super) fn run(
        &mut self,
        pace: Pace,
        span: Span,
        title: Option<&str>,
    ) -> anyhow::Result<Outcome> {
        self.audit.iter().for_each(|audit| audit.lock().begin_run());
        let threads = self.lanes.len();
        let ready = Barrier::new(threads);
        let start = OnceLock::new();
        let await_start = || {
            ready.wait();
            *start.get_or_init(|| monotonic_ns() + START_DELAY_NS)
        };
        let run = &|index: usize, lane: &mut Lane| {
            let requests = span.requests.map(|requests| share_of(requests, index, threads));
            let title = title.filter(|_| index == 0);
            lane.play.run(&mut lane.fleet, pace, Span { requests, ..span }, title, await_start)
        };

        let (first, others) = self.lanes.split_first_mut().expect("there is a thread");
        let mut outcome = std::thread::scope(|scope| -> anyhow::Result<Outcome> {
            let spawn = |(index, lane)| scope.spawn(move || run(index, lane));
            let running = Vec::from_iter((1..).zip(others).map(spawn));
            let mut outcome = run(0, first)?;
            for thread in running {
                outcome.add(&thread.join().map_err(|_| anyhow!("a client has crashed"))??);
            }
            Ok(outcome)
        })?;
        if let Some(audit) = self.audit.clone().filter(|_| outcome.lost == 0) {
            self.await_fills(&audit)?;
            outcome.work = Some(audit.lock().verify()?);
        }
        Ok(outcome)
    }

    /// A maker's fill responds to no request, and can arrive after the last response.
    fn await_fills(&mut self, audit: &SharedAudit) -> anyhow::Result<()> {
        let deadline = monotonic_ns() + DRAIN_NS;
        while audit.lock().awaits_fills() && monotonic_ns() < deadline {
            self.lanes
                .iter_mut()
                .try_for_each(|lane| lane.play.receive_briefly(&mut lane.fleet))?;
        }
        Ok(())
    }
}

/// The shares of all indices add up to `total`.
fn share_of(total: u64, index: usize, count: usize) -> u64 {
    (total + index as u64) / count as u64
}
