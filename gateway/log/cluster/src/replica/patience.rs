//! Lengthens the election timeout while the whole network loses packets.
//!
//! A TCP retransmission outlasts the timeout, so under heavy loss every leader would be deposed within
//! seconds, and each change disconnects all clients. The first change is allowed, since it helps if
//! only the leader's link is bad.
//!
//! **The rule.** An election within 10 s of a *gap* makes the cluster *patient*. That ends when a quorum
//! has had no gap for 10 s.
//!
//! A deposed leader restarts and forgets its gaps, so votes carry those of the voters. The leader's
//! heartbeats tell the others. Next: `elections.rs`, where a dead leader is replaced all the same.

use super::{Replica, Settings};
use crate::network::Network;
use raft::StateRole;
use raft::eraftpb::{Message, MessageType};
use std::collections::HashMap;
use sys::Disk;

/// The election timeout of a patient host, unless the configured one is longer.
const TIMEOUT_NS: u64 = 3_000_000_000;
/// A gap counts for this long.
const MEMORY_NS: u64 = 10_000_000_000;
/// `priority` in the heartbeats of a patient leader. Raft uses that field only in requests for votes.
const PATIENT: i64 = 1;

#[derive(Default)]
pub(super) struct Patience {
    /// It leaves out the pauses of this process, in which every host would seem late.
    now_ns: u64,
    /// By host.
    heard: HashMap<u64, Heard>,
    /// Until when the gaps count that have preceded this host's election.
    election_gaps_end_ns: u64,
    pub(super) is_patient: bool,
}

#[derive(Default)]
struct Heard {
    /// The last one in which one of the two has led the other.
    term: u64,
    time_ns: u64,
    /// Until when its last gap counts. In a gap, it was silent for half an election timeout while
    /// packets were lost, and then went on in the same term or asked for the next one.
    gap_ends_ns: u64,
}

impl Patience {
    pub(super) fn on_message(
        &mut self,
        message: &Message,
        settings: &Settings,
        network: &mut dyn Network,
    ) {
        use MessageType::{MsgAppend, MsgAppendResponse, MsgHeartbeat, MsgHeartbeatResponse};
        let is_of_lead = match message.get_msg_type() {
            MessageType::MsgRequestVoteResponse => {
                let remaining_ns = u64::try_from(message.priority).unwrap_or(0);
                return self.note_election_gaps(remaining_ns.min(MEMORY_NS));
            }
            MessageType::MsgRequestPreVote | MessageType::MsgRequestPreVoteResponse => false,
            MsgAppend | MsgAppendResponse | MsgHeartbeat | MsgHeartbeatResponse => true,
            _ => return,
        };
        if message.get_msg_type() == MsgHeartbeat {
            self.is_patient = message.priority == PATIENT;
        }
        let heard = self.heard.entry(message.from).or_default();
        let is_late = 2 * (self.now_ns - heard.time_ns) > settings.election_ns();
        let goes_on = heard.term != 0 && message.term == heard.term + u64::from(!is_of_lead);
        if is_late && goes_on && network.has_lost_packets(message.from) {
            heard.gap_ends_ns = self.now_ns + MEMORY_NS;
        }
        if is_of_lead {
            heard.term = message.term;
        }
        heard.time_ns = self.now_ns;
    }

    pub(super) fn on_send(&mut self, message: &mut Message) {
        match message.get_msg_type() {
            MessageType::MsgHeartbeat if self.is_patient => message.priority = PATIENT,
            MessageType::MsgRequestVote => self.note_election_gaps(self.remaining_ns()),
            MessageType::MsgRequestVoteResponse => message.priority = self.remaining_ns() as i64,
            _ => {}
        }
    }

    /// For how long the last gap that this host has seen still counts.
    fn remaining_ns(&self) -> u64 {
        let ends_ns = self.heard.values().map(|heard| heard.gap_ends_ns).max();
        ends_ns.unwrap_or(0).saturating_sub(self.now_ns)
    }

    fn note_election_gaps(&mut self, remaining_ns: u64) {
        self.election_gaps_end_ns = self.election_gaps_end_ns.max(self.now_ns + remaining_ns);
    }

    /// Whether a host is there, and has had no gap lately.
    fn is_steady(&self, host: u64) -> bool {
        let heard = self.heard.get(&host);
        heard.is_some_and(|it| {
            it.gap_ends_ns <= self.now_ns && self.now_ns < it.time_ns + TIMEOUT_NS
        })
    }
}

impl<D: Disk> Replica<D> {
    /// Called once in each turn that has ticks.
    pub(super) fn update_patience(&mut self) {
        self.patience.now_ns += self.settings.tick_ns;
        if self.node.raft.state != StateRole::Leader {
            return;
        }
        let patience = &self.patience;
        let is_steady = |host: &u64| *host == self.id() || patience.is_steady(*host);
        let is_patient = patience.now_ns < patience.election_gaps_end_ns
            || patience.is_patient && self.voters().filter(is_steady).count() < self.quorum();
        match (std::mem::replace(&mut self.patience.is_patient, is_patient), is_patient) {
            (false, true) => {
                tracing::info!("cluster: packets have been lost, so elections wait longer");
            }
            (true, false) => tracing::info!("cluster: elections have their usual timeout again"),
            _ => {}
        }
    }

    /// Holds Raft's election timer for the first part of a silence. An election or a hand-over keeps
    /// its pace.
    pub(super) fn hold_election_timer(&mut self) {
        let raft = &self.node.raft;
        if !self.patience.is_patient || raft.leader_id == 0 || raft.lead_transferee.is_some() {
            return;
        }
        let held_ns = TIMEOUT_NS.saturating_sub(self.settings.election_ns());
        let holds = match raft.state {
            StateRole::Leader => self.has_heard_quorum_within(held_ns),
            _ => self.has_heard_within(raft.leader_id, held_ns),
        };
        if holds {
            self.node.raft.election_elapsed = 0;
        }
    }
}
