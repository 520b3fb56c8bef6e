//! Passes messages between the network and Raft, and drops those that this host must not act on.

use super::{LastContact, Replica};
use crate::network::Arrived;
use raft::eraftpb::{Message, MessageType};
use raft::{SnapshotStatus, StateRole, Storage};
use std::sync::atomic::Ordering;
use sys::Disk;

/// The other hosts learn with the next batch which ones are committed. If none follows for so long,
/// the leader tells them.
const COMMIT_BROADCAST_DELAY_NS: u64 = 500_000;

impl<D: Disk> Replica<D> {
    pub(super) fn receive(&mut self) -> usize {
        let mut done = 0;
        while let Some(arrived) = self.network.receive() {
            done += 1;
            let message = match arrived {
                Arrived::Message(message) => message,
                Arrived::End(host) => {
                    self.on_end(host);
                    continue;
                }
            };
            if message.to != self.vote.state.id {
                continue; // For the host that had this address before.
            }
            let is_declined = message.get_msg_type() == MessageType::MsgTimeoutNow
                && self.fitness.unfit.is_some();
            if is_declined || self.fault().is_some() || !self.verify_history(&message) {
                self.count_dropped();
                continue;
            }
            self.note_contact(&message);
            self.note_resignation(&message);
            self.note_shared_end(&message);
            self.note_log_time(&message);
            let snapshot = message.get_snapshot().get_metadata();
            let until = snapshot.index;
            let term = snapshot.term;
            // If this host has that batch, Raft acknowledges it.
            let has_it =
                until < self.committed || self.node.store().term(until).is_ok_and(|t| t == term);
            if message.get_msg_type() == MessageType::MsgSnapshot && !has_it {
                // The leader no longer has what follows here. It is read from the log stream.
                self.behind.get_or_insert((until, self.committed)).0 = until;
                continue;
            }
            let has_entries = !message.get_entries().is_empty();
            let store = self.node.store();
            if has_entries && self.written < store.last() && store.is_full() {
                self.count_dropped();
                continue; // The disk is too slow. The leader sends it again.
            }
            // An error means that the message is of no use to this host, which Raft allows.
            if self.node.step(message).is_err() {
                self.count_dropped();
            }
            self.take_ready();
        }
        done
    }

    fn note_contact(&mut self, message: &Message) {
        self.patience.on_message(message, &self.settings, &mut *self.network);
        self.hears_leader |=
            matches!(message.get_msg_type(), MessageType::MsgAppend | MessageType::MsgHeartbeat);
        // A host that queries the leader for its vote does not receive from it, so it is of no use.
        if self.node.raft.state == StateRole::Leader
            && message.get_msg_type() == MessageType::MsgRequestPreVote
        {
            return;
        }
        self.last_contact
            .insert(message.from, LastContact { tick: self.ticks, is_connected: true });
        if let Some(pending) =
            self.pending.as_mut().filter(|p| !p.responsive.contains(&message.from))
        {
            pending.responsive.push(message.from);
        }
    }

    pub(super) fn has_heard_within(&self, host: u64, time_ns: u64) -> bool {
        let silence = self.last_contact.get(&host).map(|last| self.ticks - last.tick);
        host == self.id() || silence.is_some_and(|ticks| ticks * self.settings.tick_ns < time_ns)
    }

    pub(super) fn has_heard_quorum_within(&self, time_ns: u64) -> bool {
        self.voters().filter(|host| self.has_heard_within(*host, time_ns)).count() >= self.quorum()
    }

    fn count_dropped(&self) {
        self.shared.dropped_messages.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn send(&mut self, messages: Vec<Message>) {
        for mut message in messages {
            if self.fault().is_some()
                || message.get_msg_type() == MessageType::MsgRequestPreVote && self.abstains()
            {
                continue;
            }
            self.add_chain(&mut message);
            self.add_shared_end(&mut message);
            self.add_log_time(&mut message);
            self.patience.on_send(&mut message);
            if message.get_msg_type() == MessageType::MsgRequestVote {
                self.vote_requests.push(message.clone());
            }
            if message.get_msg_type() == MessageType::MsgSnapshot {
                // Otherwise Raft waits for ever if it is lost. So it retries after a heartbeat.
                self.node.report_snapshot(message.to, SnapshotStatus::Failure);
            }
            self.network.send(message);
        }
    }

    /// As leader: tells the others which batches are committed, if no batch does.
    pub(super) fn broadcast_commit_index(&mut self, now: u64) -> usize {
        if self.commit_index_sent >= self.committed || self.node.raft.state != StateRole::Leader {
            self.commit_broadcast_due_ns = 0;
            return 0;
        }
        if self.commit_broadcast_due_ns == 0 {
            self.commit_broadcast_due_ns = now + COMMIT_BROADCAST_DELAY_NS;
        }
        if now < self.commit_broadcast_due_ns {
            return 0;
        }
        self.node.raft.bcast_append();
        self.commit_index_sent = self.committed;
        self.commit_broadcast_due_ns = 0;
        1
    }
}
