//! Lengthens the election timeout while the whole network loses packets.
//!
//! A TCP retransmission outlasts the timeout, so under heavy loss every leader would be deposed within
//! seconds, and each change disconnects all clients. The first change is allowed, since it helps if
//! only the leader's link is bad. A host that is elected after gaps in its leader's messages is then
//! *patient*, and its heartbeats make the others so, also those that have just restarted.

use super::{Replica, Settings};
use crate::network::Network;
use raft::eraftpb::{Message, MessageType};
use std::collections::{HashMap, VecDeque};
use sys::Disk;

/// The election timeout of a patient host, unless the configured one is longer.
const TIMEOUT_NS: u64 = 3_000_000_000;
/// A host that is elected after so many gaps is patient.
const GAPS_MIN: usize = 2;
/// A gap counts for this long. After this time in office, a leader stays patient only while two
/// hosts have gaps.
const MEMORY_NS: u64 = 10_000_000_000;
/// `priority` in the heartbeats of a patient leader. Raft uses that field only in requests for votes.
const PATIENT: i64 = 1;

/// Its ticks leave out the pauses of this process, in which every host would seem late.
#[derive(Default)]
pub(super) struct Patience {
    ticks: u64,
    /// By host.
    heard: HashMap<u64, Heard>,
    /// The oldest first.
    gaps: VecDeque<Gap>,
    pub(super) is_patient: bool,
    leads_since: Option<u64>,
}

struct Heard {
    term: u64,
    tick: u64,
}

/// A host was silent for half an election timeout while packets were lost, and then went on in the
/// same term. A pause of its process loses none, and must not delay the next failover.
struct Gap {
    host: u64,
    tick: u64,
}

impl Patience {
    pub(super) fn on_message(
        &mut self,
        message: &Message,
        settings: &Settings,
        network: &mut dyn Network,
    ) {
        use MessageType::{MsgAppend, MsgAppendResponse, MsgHeartbeat, MsgHeartbeatResponse};
        let kind = message.get_msg_type();
        if !matches!(kind, MsgAppend | MsgAppendResponse | MsgHeartbeat | MsgHeartbeatResponse) {
            return;
        }
        if kind == MsgHeartbeat && self.leads_since.is_none() {
            self.is_patient = message.priority == PATIENT;
        }
        let heard = Heard { term: message.term, tick: self.ticks };
        let Some(before) = self.heard.insert(message.from, heard) else { return };
        let is_late = 2 * (self.ticks - before.tick) > settings.election_ticks as u64;
        if is_late && before.term == message.term && network.has_lost_packets(message.from) {
            self.gaps.push_back(Gap { host: message.from, tick: self.ticks });
        }
    }

    pub(super) fn mark(&self, message: &mut Message) {
        if self.is_patient && message.get_msg_type() == MessageType::MsgHeartbeat {
            message.priority = PATIENT;
        }
    }

    /// Called once in each turn that has ticks.
    pub(super) fn tick(&mut self, is_leader: bool, settings: &Settings) {
        self.ticks += 1;
        let oldest = self.ticks.saturating_sub(MEMORY_NS / settings.tick_ns);
        while self.gaps.pop_front_if(|gap| gap.tick < oldest).is_some() {}
        match self.leads_since {
            _ if !is_leader => self.leads_since = None,
            None => {
                self.leads_since = Some(self.ticks);
                self.is_patient |= self.gaps.len() >= GAPS_MIN;
                if self.is_patient {
                    tracing::info!("cluster: packets have been lost, so elections wait longer");
                }
            }
            Some(since) if self.is_patient && since < oldest && !self.has_two_late_hosts() => {
                self.is_patient = false;
                tracing::info!("cluster: elections have their usual timeout again");
            }
            Some(_) => {}
        }
    }

    fn has_two_late_hosts(&self) -> bool {
        self.gaps.iter().any(|gap| gap.host != self.gaps[0].host)
    }
}

impl<D: Disk> Replica<D> {
    /// Takes most ticks back from Raft's election timer. An election or a hand-over keeps its pace.
    pub(super) fn slow_election_timer(&mut self) {
        let raft = &mut self.node.raft;
        if !self.patience.is_patient || raft.leader_id == 0 || raft.lead_transferee.is_some() {
            return;
        }
        let timeout_ns = self.settings.election_ticks as u64 * self.settings.tick_ns;
        if !self.ticks.is_multiple_of(TIMEOUT_NS.div_ceil(timeout_ns)) {
            raft.election_elapsed = raft.election_elapsed.saturating_sub(1);
        }
    }
}
