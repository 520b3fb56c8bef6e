//! Gray failures and operator mistakes, each with what must follow from it.

use super::{HOSTS, MS, Planted, World};
use crate::cluster::host::{KEPT_BYTES, Life, copy, data};
use cluster::Arrived;
use std::sync::atomic::Ordering;
use storage::membership::StoredVote;
use storage::membership::clocks::Offset;
use storage::membership::status::{Fault, MembershipRequest};
use sys::fs::sim_disk::SimDisk;

/// Two days.
pub(super) const SKEW_NS: u64 = 48 * 3600 * 1000 * MS;

/// The step at which a single incident begins.
const BEGIN: u64 = 800;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Incident {
    /// The operator hands over to random hosts, whatever their state.
    HandOvers,
    /// The same, and the first host's clock is far ahead.
    SkewedClock,
    /// The leader's disk hangs. Commands must succeed again within the stall limit plus a second.
    HungDisk,
    /// The leader's disk does three writes a second. Another host must lead within 6 s.
    SlowDisk,
    /// All disks do that.
    SlowDisks,
    /// Each way between two hosts stalls about twice a second, as TCP does under heavy loss.
    PacketLoss,
    /// The same while one host is down.
    PacketLossWithHostDown,
    /// Any of packet loss, pauses and a host that is down for a while. Then the leader's process dies,
    /// and another host must lead within 100 ms.
    CrashAfterTrouble,
    /// The leader's writes take about 40 ms, and those of the others 3. Another host must lead within 4 s.
    SlightlySlowDisk,
    /// The leader and a follower lose their order interfaces, and the third host must lead. Then that
    /// one loses its own, and must stay.
    OrderInterfacesDown,
    /// The operator removes the leader. It returns as a new member.
    RemovedLeader,
    /// One follower dies, and the operator removes the other. That must be rejected.
    WrongRemoval,
    /// A follower's log is restored from a backup. It must rejoin as a new member.
    RestoredBackup,
    /// A follower receives nothing. Then the leader stops, and that follower is needed for the
    /// quorum. The successor must have in memory what it lacks.
    BehindAtFailover,
    /// The same after a longer time, so the follower must read old batches or get a copy.
    FarBehindAtFailover,
}

impl Incident {
    /// The logs here are so short that a stall at the full rate would cost a host its data.
    pub(super) const fn needs_light_trading(self) -> bool {
        matches!(self, Self::PacketLoss | Self::PacketLossWithHostDown | Self::CrashAfterTrouble)
    }
}

/// What an incident remembers between its steps.
#[derive(Default)]
pub(super) struct Course {
    leader: usize,
    answered: u64,
    backup: Option<SimDisk>,
    /// By sender and receiver.
    stalled_until: [[u64; HOSTS]; HOSTS],
}

impl World {
    pub(super) fn continue_incident(&mut self) -> Result<(), String> {
        let Some(incident) = self.plan.incident else { return Ok(()) };
        let leader = self.live_leader();
        if incident == Incident::SkewedClock {
            self.hosts[0].clock_ahead = SKEW_NS;
        }
        if matches!(incident, Incident::HandOvers | Incident::SkewedClock) {
            if let Some(leader) = leader.filter(|_| self.dice.hits(3)) {
                let request = MembershipRequest::HandOver(format!(
                    "host{}",
                    1 + self.dice.below(HOSTS as u64)
                ));
                self.life(leader).shared.request(request);
            }
            return Ok(());
        }
        if self.now == BEGIN {
            self.incident.leader = leader.ok_or("nobody leads")?;
        }
        self.now.checked_sub(BEGIN).map_or(Ok(()), |step| self.play_step(incident, step))
    }

    fn play_step(&mut self, incident: Incident, step: u64) -> Result<(), String> {
        let [leader, follower, other] = [0, 1, 2].map(|n| (self.incident.leader + n) % HOSTS);
        let removal = || MembershipRequest::Remove(format!("host{}", other + 1));
        match (incident, step) {
            (Incident::HungDisk, 0) => self.life(leader).is_hung = true,
            (Incident::HungDisk, 500) => self.incident.answered = self.truth.answered,
            (Incident::HungDisk, 2000) if self.truth.answered == self.incident.answered => {
                return Err("a hung disk has stopped the cluster".into());
            }
            (Incident::HungDisk, 2000) => self.life(leader).is_hung = false,
            (Incident::SlowDisk, 0) => self.life(leader).throttle_turns = 333,
            (Incident::SlowDisk, 6000) if self.life(leader).partition.is_live() => {
                return Err("a host with a slow disk still leads".into());
            }
            (Incident::SlowDisks, 0) => (0..HOSTS).for_each(|n| self.life(n).throttle_turns = 333),
            (Incident::SlightlySlowDisk, 0) => self.life(leader).throttle_turns = 35,
            (Incident::SlightlySlowDisk, 4000) if self.life(leader).partition.is_live() => {
                return Err("a host with a slow disk still leads".into());
            }
            (Incident::PacketLossWithHostDown, 0) => self.take_down(follower, self.plan.steps),
            (Incident::PacketLoss | Incident::PacketLossWithHostDown, _) => self.stall_links(),
            (Incident::CrashAfterTrouble, _) => self.crash_after_trouble(step)?,
            (Incident::OrderInterfacesDown, _) => self.lose_order_interfaces(step, other)?,
            (Incident::RemovedLeader, 0) => {
                self.life(leader)
                    .shared
                    .request(MembershipRequest::Remove(format!("host{}", leader + 1)));
            }
            (Incident::RemovedLeader, 1000) if self.ended.replaced == 0 => {
                return Err("the leader was not removed".into());
            }
            (Incident::WrongRemoval, 0) => self.hosts[follower].resumes = self.now + 1000,
            (Incident::WrongRemoval, 30) => self.life(leader).shared.request(removal()),
            (Incident::WrongRemoval, 900) => {
                _ = self
                    .life(leader)
                    .shared
                    .take_rejection(&removal())
                    .ok_or("the removal was not rejected")?
            }
            (Incident::RestoredBackup, 0) => {
                self.end_life(follower);
                copy(&self.hosts[follower].disk, self.incident.backup.insert(SimDisk::new(0)))
                    .map_err(|error| error.to_string())?;
            }
            (Incident::RestoredBackup, 1000) => {
                self.end_life(follower);
                copy(
                    self.incident.backup.as_ref().expect("it was made"),
                    &self.hosts[follower].disk,
                )
                .map_err(|error| error.to_string())?;
            }
            (Incident::BehindAtFailover | Incident::FarBehindAtFailover, _) => {
                self.fail_over_with_laggard(incident, step)?;
            }
            _ => {}
        }
        Ok(())
    }

    fn lose_order_interfaces(&mut self, step: u64, last: usize) -> Result<(), String> {
        for (n, host) in self.hosts.iter().enumerate() {
            let is_down = step < 2000 && (n != last || step >= 1000);
            if let Some(life) = &host.life {
                life.shared.is_order_interface_down.store(is_down, Ordering::Relaxed);
            }
        }
        if (500..2000).contains(&step) && self.live_leader() != Some(last) {
            return Err("the host that has kept its order interface longest does not lead".into());
        }
        Ok(())
    }

    fn fail_over_with_laggard(&mut self, incident: Incident, step: u64) -> Result<(), String> {
        let is_far = incident == Incident::FarBehindAtFailover;
        let lag_steps = if is_far { 250 } else { 40 };
        let [leader, laggard, successor] = [0, 1, 2].map(|n| (self.incident.leader + n) % HOSTS);
        if step == 0
            && let kept_bytes = self.life(successor).partition.log().bytes_in_memory()
            && kept_bytes > KEPT_BYTES / 2
        {
            return Err(format!("a follower keeps {kept_bytes} bytes that nobody needs"));
        }
        let reads = self.used.load(Ordering::Relaxed) + self.ended.copied;
        match step.checked_sub(lag_steps) {
            None => self.network.cuts.push((leader as u64 + 1, laggard as u64 + 1)),
            Some(0) => self.hosts[leader].resumes = self.now + 1500,
            Some(50) => self.incident.answered = self.truth.answered,
            Some(1400) if self.truth.answered == self.incident.answered => {
                return Err("the two remaining hosts commit nothing".into());
            }
            Some(1400) if is_far != (reads > 0) => {
                return Err(format!(
                    "the follower has made {reads} reads of old batches or copies"
                ));
            }
            Some(_) => {}
        }
        Ok(())
    }

    /// The bits of the seed choose the trouble.
    fn crash_after_trouble(&mut self, step: u64) -> Result<(), String> {
        const TROUBLE_STEPS: u64 = 6000;
        const CRASH_STEP: u64 = TROUBLE_STEPS + 1500;
        let [has_loss, has_pauses, has_host_down] = [1, 2, 4].map(|bit| self.seed & bit != 0);
        if step == 0 && has_host_down {
            self.take_down((self.incident.leader + 1) % HOSTS, TROUBLE_STEPS);
        }
        if step < TROUBLE_STEPS && has_loss {
            self.stall_links();
        }
        if step < TROUBLE_STEPS && has_pauses && step.is_multiple_of(400) {
            let leader = self.live_leader();
            leader.into_iter().for_each(|leader| self.hosts[leader].resumes = self.now + 70);
        }
        if step == CRASH_STEP {
            let leader = self.live_leader().ok_or("nobody leads after the trouble")?;
            self.take_down(leader, 1000);
        }
        if step == CRASH_STEP + 100 && self.live_leader().is_none() {
            return Err("a dead leader is not replaced within 100 ms".into());
        }
        Ok(())
    }

    /// Its process dies, which the others notice.
    fn take_down(&mut self, n: usize, steps: u64) {
        self.end_life(n);
        self.hosts[n].resumes = self.now + steps;
        let id = self.hosts[n].id;
        for other in self.hosts.iter_mut().filter_map(|host| host.life.as_mut()) {
            let _ = other.to_replica.push(Arrived::End(id));
        }
        self.network.lose_messages_of(id);
    }

    fn live_leader(&self) -> Option<usize> {
        let is_live = |life: &Life| life.partition.is_live();
        self.hosts.iter().position(|host| host.life.as_ref().is_some_and(is_live))
    }

    /// A retransmission takes 200 ms, and twice that if it is lost too.
    fn stall_links(&mut self) {
        for (from, links) in (1..).zip(&mut self.incident.stalled_until) {
            for (to, until) in (1..).zip(links) {
                if self.now < *until {
                    self.network.cuts.push((from, to));
                } else if self.dice.hits(2) {
                    *until = self.now + if self.dice.hits(200) { 600 } else { 200 };
                }
            }
        }
    }

    /// What the server does when its replica stops taking part.
    pub(super) fn on_fault(&mut self, n: usize, fault: Fault) -> Result<(), String> {
        if fault == Fault::Removed && self.plan.incident == Some(Incident::RemovedLeader) {
            self.lose_disk(n);
            return Ok(());
        }
        if fault != Fault::RolledBack || self.incident.backup.is_none() && self.ended.damaged == 0 {
            return Err(format!("host {}: {fault}", n + 1));
        }
        self.end_life(n);
        let host = &mut self.hosts[n];
        host.id += 10;
        let vote = StoredVote::open(&host.disk, &data()).map_err(|error| error.to_string())?;
        vote.ok_or("no vote")?
            .record_start(self.now, host.id)
            .map_err(|error| error.to_string())?;
        host.disk.kill(); // Closes the file.
        self.ended.replaced += 1;
        Ok(())
    }

    /// Gives a host the clocks of the others, as its probes would.
    pub(super) fn share_clock(&self, n: usize) {
        let Some(life) = self.hosts[n]
            .life
            .as_ref()
            .filter(|_| self.plan.planted != Some(Planted::IgnoresClocks))
        else {
            return;
        };
        for other in &self.hosts {
            let ns = other.clock_ahead.wrapping_sub(self.hosts[n].clock_ahead).cast_signed();
            life.shared.clocks().insert(other.id, Offset { ns, error_ns: 0 });
        }
    }

    pub(super) fn life(&mut self, n: usize) -> &mut Life {
        self.hosts[n].life.as_mut().expect("it runs")
    }
}
