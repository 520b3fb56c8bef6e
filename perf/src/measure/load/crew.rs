//! Divides the sessions among the generator's threads, and adds up their results.
//!
//! Each thread has a *lane*: its own sessions, and its share of the book. All trade the same
//! instruments, so they share only the audit.

use super::LoadArgs;
use super::audit::{Audit, SharedAudit};
use super::outcome::Outcome;
use super::play::{DRAIN_NS, Pace, Plan, Play};
use crate::client::fleet::{Fleet, Roster};
use crate::client::sockets::Sockets;
use crate::client::speaker::Identity;
use crate::client::target::Server;
use crate::workload::market::Market;
use anyhow::anyhow;
use std::ops::Range;
use std::sync::atomic::AtomicBool;
use std::sync::{Barrier, OnceLock};
use std::time::Duration;
use sys::threads::clock::monotonic_ns;

/// From the moment at which all threads are ready to the start of a run.
const START_DELAY_NS: u64 = 1_000_000;

struct Lane {
    /// Those that trade. The idle sessions follow the last lane's.
    sessions: Range<usize>,
    fleet: Fleet,
    play: Play,
}

pub(super) struct Crew<'a> {
    args: &'a LoadArgs,
    lanes: Vec<Lane>,
    /// `None`: there is no market, or the server is the floor.
    pub(super) audit: Option<SharedAudit>,
}

impl<'a> Crew<'a> {
    pub(super) fn new(
        args: &'a LoadArgs,
        server: &Server,
        identities: &[Identity],
        audit: Option<Audit>,
    ) -> anyhow::Result<Self> {
        let audit = audit.map(SharedAudit::new);
        let threads = usize::from(args.threads);
        let all = args.sessions();
        let lane = |index: usize| {
            let sessions = all * index / threads..all * (index + 1) / threads;
            let end = if index + 1 == threads { identities.len() } else { sessions.end };
            let roster = Roster::new(args.target.protocol, identities[sessions.start..end].into());
            let sockets = if args.is_open() { Sockets::with_timestamps() } else { Sockets::new() };
            let fleet = Fleet::new(server, roster, args.waiting(), sockets?)?;
            let mut play = Play::new(args.mix(), args.prices()?, sessions.clone(), all, args.seed);
            play.audit.clone_from(&audit);
            play.market = args.market()?.map(|mut terms| {
                terms.book = share_of(terms.book, index, threads);
                Market::new(sessions.clone(), terms)
            });
            Ok(Lane { sessions, fleet, play })
        };
        let lanes = (0..threads).map(lane).collect::<anyhow::Result<_>>()?;
        Ok(Self { args, lanes, audit })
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

    /// Returns what is wrong afterwards.
    pub(super) fn leave(&mut self) -> Vec<String> {
        self.lanes.iter_mut().filter_map(|lane| lane.fleet.leave()).collect()
    }

    pub(super) fn fill_book(&mut self) -> anyhow::Result<()> {
        let prices = self.args.prices()?;
        let fleet = &mut self.lanes[0].fleet;
        let reach = |instrument| self.args.mix().reach(&prices, instrument);
        fleet.check_clear((0..fleet.instruments()).flat_map(reach))?;
        self.lanes.iter_mut().try_for_each(|lane| lane.play.fill_book(&mut lane.fleet))
    }

    /// How often the network has accepted no more bytes.
    pub(super) fn pushed_back(&self) -> u64 {
        self.lanes.iter().flat_map(|lane| lane.fleet.traffic()).map(|it| it.pushed_back).sum()
    }

    /// Plays one run on all threads. The first lane runs on the calling one.
    ///
    /// # Errors
    /// Errors of the operating system.
    pub(super) fn run(&mut self, pace: Pace, title: Option<&str>) -> anyhow::Result<Outcome> {
        self.audit.iter().for_each(|audit| audit.lock().begin_run());
        let args = self.args;
        let threads = self.lanes.len();
        let ready = Barrier::new(threads);
        let start = OnceLock::new();
        let has_failed = &AtomicBool::new(false);
        let await_start = || {
            ready.wait();
            *start.get_or_init(|| monotonic_ns() + START_DELAY_NS)
        };
        let run = &|index: usize, lane: &mut Lane| {
            let plan = Plan {
                pace,
                warmup: Duration::from_secs_f64(args.warmup),
                measured: Duration::from_secs_f64(args.seconds),
                requests: args.requests.map(|requests| share_of(requests, index, threads)),
                title: title.filter(|_| index == 0),
                has_failed,
            };
            let outcome = match pace {
                Pace::Open(_) => Outcome::with_windows(plan.measured),
                Pace::Closed(_) => Outcome::without_windows(),
            };
            lane.play.run(&mut lane.fleet, plan, outcome, await_start)
        };

        let (first, others) = self.lanes.split_first_mut().expect("there is a thread");
        let mut outcome = std::thread::scope(|scope| -> anyhow::Result<Outcome> {
            let spawn = |(index, lane)| scope.spawn(move || run(index, lane));
            let running = Vec::from_iter((1..).zip(others).map(spawn));
            let mut outcome = run(0, first)?;
            for thread in running {
                outcome.add(thread.join().map_err(|_| anyhow!("a client has crashed"))??);
            }
            Ok(outcome)
        })?;
        let is_whole = outcome.lost == 0 && outcome.failure.is_none();
        if let Some(audit) = self.audit.clone().filter(|_| is_whole) {
            match self.await_fills(&audit).and_then(|()| audit.lock().verify()) {
                Ok(work) => outcome.work = Some(work),
                Err(error) => outcome.failure = Some(error.to_string()),
            }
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
