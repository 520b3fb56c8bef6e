//! Forgets the batches in memory that no host needs any more.
//!
//! The leader knows up to which batch every host has the log. Its heartbeats tell the others, so
//! that a successor still has what a slow host lacks. The number travels in `reject_hint`, which
//! Raft uses only in responses.

use super::Replica;
use raft::StateRole;
use raft::eraftpb::Message;
use raft::eraftpb::MessageType::MsgHeartbeat;
use sys::Disk;

impl<D: Disk> Replica<D> {
    pub(super) fn add_shared_end(&self, message: &mut Message) {
        if message.get_msg_type() == MsgHeartbeat {
            message.reject_hint = self.shared_end();
        }
    }

    pub(super) fn note_shared_end(&mut self, message: &Message) {
        if message.get_msg_type() == MsgHeartbeat && message.term >= self.node.raft.term {
            self.told_shared_end = message.reject_hint;
        }
    }

    pub(super) fn forget(&mut self, applied: u64) {
        let shared_end = self.shared_end().min(self.written);
        let store = self.node.mut_store();
        store.forget(applied);
        store.forget_shared(shared_end.min(applied));
    }

    /// The last batch that every host has.
    fn shared_end(&self) -> u64 {
        let raft = &self.node.raft;
        if raft.state != StateRole::Leader {
            return self.told_shared_end;
        }
        raft.prs().iter().map(|(_, host)| host.matched).min().unwrap_or(0)
    }

    /// Bytes of the batches in memory.
    pub fn bytes_in_memory(&self) -> usize {
        self.node.store().bytes()
    }
}
