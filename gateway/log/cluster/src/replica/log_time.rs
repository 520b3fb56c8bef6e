//! Tells the readers of every host how far the time of a quiet log has come.
//!
//! Only the leader's clock stamps batches, so its heartbeats carry that time in `log_term`, which Raft
//! leaves empty there. Their `index` is the last committed batch (`add_chain`).

use super::Replica;
use raft::eraftpb::{Message, MessageType};
use sys::Disk;

impl<D: Disk> Replica<D> {
    /// Called in each turn that has ticks.
    pub(super) fn pass_time(&mut self, now: u64) {
        // A leader that is cut off may have a successor.
        let leads = self.leads() && self.has_heard_quorum_within(self.settings.election_ns() / 2);
        if leads && !self.is_busy() {
            self.log_time = now;
            self.publish_log_time(self.committed, now);
        }
    }

    pub(super) fn add_log_time(&self, message: &mut Message) {
        if message.get_msg_type() == MessageType::MsgHeartbeat {
            message.log_term = self.log_time;
        }
    }

    pub(super) fn note_log_time(&self, message: &Message) {
        let is_heartbeat = message.get_msg_type() == MessageType::MsgHeartbeat;
        if is_heartbeat && message.term == self.term() && message.log_term != 0 {
            self.publish_log_time(message.index, message.log_term);
        }
    }

    /// No batch after `batch` is earlier than `time`.
    fn publish_log_time(&self, batch: u64, time: u64) {
        if batch <= self.committed.min(self.written) {
            self.journal.pass_time(time);
        }
    }
}
