//! Time as Raft counts it, and elections.

use super::Replica;
use super::membership::MEMBERS_TICKS;
use raft::StateRole;
use raft::eraftpb::{Message, MessageType};
use sys::Disk;

/// A host that knows of no leader, after its start or the leader's death, campaigns every third
/// tick until the election timeout takes over. Pre-votes keep that from disturbing a live leader.
const FAST_ELECTION_INTERVAL: u64 = 3;

impl<D: Disk> Replica<D> {
    pub(super) fn tick(&mut self, now: u64) -> usize {
        // A follower's clock can step back.
        if self.next_tick == 0 || self.next_tick > now + self.settings.tick_ns {
            self.next_tick = now + self.settings.tick_ns;
        }
        let mut ticks = 0;
        // After a pause, two elections' time is enough to find out that others have gone on. A
        // leader gets only one: in each it needs a new response from a majority, and here it reads
        // none in between.
        let is_leader = self.node.raft.state == StateRole::Leader;
        let ticks_max = self.settings.election_ticks * if is_leader { 1 } else { 2 };
        while self.next_tick <= now && ticks < ticks_max {
            self.choose_timeout();
            self.check_leaders_port();
            self.campaign_early();
            self.repeat_vote_requests();
            let was = self.node.raft.state;
            self.node.tick();
            self.hold_election_timer();
            self.elections += u64::from(was != self.node.raft.state);
            self.next_tick += self.settings.tick_ns;
            ticks += 1;
            self.ticks += 1;
            self.check_progress();
            if self.ticks.is_multiple_of(MEMBERS_TICKS) {
                self.administrate();
                self.report();
            }
        }
        if ticks > 0 {
            self.update_patience();
            self.pass_time(now);
        }
        if self.next_tick <= now {
            self.next_tick = now + self.settings.tick_ns;
        }
        ticks
    }

    /// Chooses how long to wait for a leader: differently on each host and each time, but the same
    /// in each run of a simulation.
    pub(super) fn choose_timeout(&mut self) {
        let least = self.settings.election_ticks as u64;
        let of = [self.vote.state.id, self.node.raft.term, self.elections];
        let hash = of.iter().fold(0xCBF2_9CE4_8422_2325_u64, |hash, part| {
            (hash ^ part).wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(29)
        });
        self.node.raft.set_randomized_election_timeout((least + (hash >> 33) % least) as usize);
    }

    /// If the leader's process has died, all others see its connections end at once and need not
    /// wait for its silence. If only the connection is lost, the others still hear from the leader
    /// and reject an election. Under heavy packet loss, connections end too often to mean anything.
    pub(super) fn on_end(&mut self, host: u64) {
        self.last_contact.entry(host).and_modify(|received| received.is_connected = false);
        if self.follows(host) && !self.patience.is_patient {
            self.give_up_leader();
            self.campaign_early();
        }
        self.report();
    }

    /// Packet loss ends connections, but only a host without the process refuses a new one.
    fn check_leaders_port(&mut self) {
        let leader = self.leader();
        let has_ended = || self.last_contact.get(&leader).is_some_and(|last| !last.is_connected);
        if self.follows(leader) && has_ended() && self.network.refuses(leader) {
            self.give_up_leader();
        }
    }

    /// A leader that asks for votes has stepped down, or has restarted before its port was tried.
    pub(super) fn note_resignation(&mut self, message: &Message) {
        if message.get_msg_type() == MessageType::MsgRequestPreVote
            && message.term > self.term()
            && self.follows(message.from)
        {
            self.give_up_leader();
        }
    }

    fn follows(&self, host: u64) -> bool {
        self.node.raft.state == StateRole::Follower && self.leader() == host
    }

    fn give_up_leader(&mut self) {
        self.lost_leader = self.leader();
        let term = self.term();
        self.node.raft.become_follower(term, 0);
        self.fast_election_ticks = self.fast_election_ticks_max();
    }

    /// Raft requests each vote once. A request that is lost, for example on a connection that is
    /// just being opened, would cost a whole election timeout.
    fn repeat_vote_requests(&mut self) {
        let raft = &self.node.raft;
        self.vote_requests.retain(|request| {
            let is_open = !raft.prs().votes().contains_key(&request.to);
            raft.state == StateRole::Candidate && request.term == raft.term && is_open
        });
        if self.ticks.is_multiple_of(FAST_ELECTION_INTERVAL) {
            self.vote_requests.iter().for_each(|request| self.network.send(request.clone()));
        }
    }

    pub(super) fn fast_election_ticks_max(&self) -> u64 {
        self.settings.election_ticks as u64 - 1
    }

    /// Begins an election without waiting for the timeout, the hosts one after the other.
    pub(super) fn campaign_early(&mut self) {
        let raft = &self.node.raft;
        if self.fast_election_ticks == 0 || raft.leader_id != 0 {
            self.fast_election_ticks = 0;
            return;
        }
        let turn =
            (self.fast_election_ticks_max() - self.fast_election_ticks) % FAST_ELECTION_INTERVAL;
        self.fast_election_ticks -= 1;
        let place = self.voters().filter(|id| *id != self.lost_leader).position(|id| id == raft.id);
        // A vote takes a write to the disk, which a second campaign must not overtake.
        let has_voted = raft.term > self.node.store().end_of(self.node.store().last()).term;
        let is_its_turn = place.is_some_and(|place| place as u64 % FAST_ELECTION_INTERVAL == turn);
        // After a split vote only the first host tries again, so it is not split twice.
        let is_split = raft.state == StateRole::Candidate
            && raft.prs().votes().values().any(|granted| !granted);
        if !has_voted && is_its_turn || is_split && place == Some(0) {
            let _ = self.node.campaign();
        }
    }
}
