//! Whether this host is fit to lead: its disk commits, its engine progresses, its clock agrees
//! with the majority, and clients can reach its order interface.
//!
//! An unfit leader gives way if a fit host can take over. An unfit follower stays out of elections,
//! unless nobody else wins one: it may have the longest log. It then only passes that on, and never
//! lets the partition lead.

use super::{Phase, Replica};
use raft::StateRole;
use raft::eraftpb::{Message, MessageType};
use std::sync::atomic::Ordering::Relaxed;
use storage::membership::clocks::{Offset, is_skewed};
use storage::membership::status::{MembershipRequest, Unfit};
use sys::Disk;

/// Election timeouts without a leader after which an unfit host stands as well.
const LAST_RESORT_ELECTIONS: u64 = 4;

/// Limits of fitness.
#[derive(Clone, Copy, Debug)]
pub struct FitnessLimits {
    /// Longest time without progress of disk or engine.
    pub stall_ns: u64,
    /// Largest difference between two clocks that agree.
    pub clock_skew_ns: u64,
}

impl Default for FitnessLimits {
    fn default() -> Self {
        Self { stall_ns: 1_000_000_000, clock_skew_ns: 1_000_000_000 }
    }
}

#[derive(Default)]
pub(super) struct Fitness {
    limits: FitnessLimits,
    pub(super) unfit: Option<Unfit>,
    disk: Progress,
    engine: Progress,
    has_skewed_clock: bool,
    /// The last tick in which there was a leader.
    led: u64,
}

/// Counted in ticks, so that a pause of the whole process is not taken for a stall.
#[derive(Default)]
struct Progress {
    position: u64,
    idle_ticks: u64,
}

impl Progress {
    fn tick(&mut self, position: u64, wanted: u64) -> u64 {
        let is_idle =
            std::mem::replace(&mut self.position, position) == position && position < wanted;
        self.idle_ticks = if is_idle { self.idle_ticks + 1 } else { 0 };
        self.idle_ticks
    }
}

impl<D: Disk> Replica<D> {
    /// Replaces the default limits.
    pub fn set_fitness_limits(&mut self, limits: FitnessLimits) {
        self.fitness.limits = limits;
    }

    /// Called every tick.
    pub(super) fn check_progress(&mut self) {
        let fitness = &mut self.fitness;
        let store = self.node.store();
        fitness.disk.tick(self.written, store.last());
        fitness.engine.tick(
            store.applied,
            if matches!(self.phase, Phase::Live) { self.committed } else { 0 },
        );
        if self.node.raft.leader_id != 0 {
            fitness.led = self.ticks;
        }
        self.judge();
        if self.fitness.unfit.is_some() && self.node.raft.state == StateRole::Leader {
            self.give_way();
        }
    }

    pub(super) fn check_clock(&mut self) {
        self.fitness.has_skewed_clock = self.is_skewed(self.id());
        self.judge();
    }

    fn judge(&mut self) {
        let Fitness { limits, disk, engine, has_skewed_clock, .. } = &self.fitness;
        let is_stalled =
            |progress: &Progress| progress.idle_ticks * self.settings.tick_ns > limits.stall_ns;
        let causes = [
            (is_stalled(disk), Unfit::DiskStalled),
            (is_stalled(engine), Unfit::EngineStalled),
            (*has_skewed_clock, Unfit::ClockSkewed),
            (self.shared.is_order_interface_down.load(Relaxed), Unfit::OrderInterfaceDown),
        ];
        let unfit = causes.into_iter().find_map(|(holds, cause)| holds.then_some(cause));
        if std::mem::replace(&mut self.fitness.unfit, unfit) != unfit {
            match unfit {
                Some(cause) => tracing::warn!("cluster: this host is unfit to lead: {cause}"),
                None => tracing::info!("cluster: this host is fit to lead again"),
            }
            self.report();
        }
    }

    fn is_skewed(&self, host: u64) -> bool {
        let clocks = self.shared.clocks();
        let clock =
            |id| if id == self.id() { Some(Offset::default()) } else { clocks.get(&id).copied() };
        let is_reachable = |id| self.is_alive(id) || self.shared.peer(id).is_some();
        let all: Vec<_> =
            self.voters().filter_map(|id| Some((clock(id)?, is_reachable(id)))).collect();
        clock(host).is_some_and(|own| {
            is_skewed(own, &all, self.quorum(), self.fitness.limits.clock_skew_ns)
        })
    }

    /// Why another host should not lead.
    pub(super) fn unfitness_of(&self, host: u64) -> Option<Unfit> {
        if self.is_skewed(host) { Some(Unfit::ClockSkewed) } else { self.shared.peer(host)?.unfit }
    }

    /// Whether this host does not request votes.
    pub(super) fn abstains(&self) -> bool {
        self.fitness.unfit.is_some()
            && self.ticks
                < self.fitness.led + LAST_RESORT_ELECTIONS * self.settings.election_ticks as u64
    }

    /// The fit voter with the longest log.
    pub(super) fn successor(&self) -> Option<u64> {
        let others = self.voters().filter(|id| *id != self.id() && self.is_alive(*id));
        others.filter(|id| self.unfitness_of(*id).is_none()).max_by_key(|id| self.matched(*id))
    }

    fn give_way(&mut self) {
        let Some(successor) = self.successor() else { return };
        if self.fitness.unfit != Some(Unfit::DiskStalled) {
            return self.shared.request(MembershipRequest::HandOver(self.name_of(successor)));
        }
        // If the other disks are as slow, an election gains nothing.
        if self.have_others_written(self.written + 1) {
            // In an ordinary hand-over this host would have to write its vote.
            self.start_election_at(successor);
            self.step_down();
        }
    }

    /// As leader: lets a host campaign at once.
    pub(super) fn start_election_at(&mut self, host: u64) {
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgTimeoutNow);
        message.from = self.id();
        message.to = host;
        message.term = self.term();
        self.network.send(message);
    }

    /// Changes nothing that must be written.
    pub(super) fn step_down(&mut self) {
        self.node.raft.become_follower(self.term(), 0);
        self.report();
    }
}
