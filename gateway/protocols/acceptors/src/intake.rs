//! Where a gateway puts the commands that it decodes.
//!
//! On the partition's thread that is the next batch itself. The ring gets what exceeds it, and
//! everything while older commands wait there. Next: `command_ring.rs`.

use crate::command_ring::{CommandSender, RING_COMMANDS_MAX, Ring};
use engine::CommandBuffer;

/// See the top of this file.
pub struct Intake<'a> {
    /// From [`crate::command_ring::CommandReceivers::next_batch`].
    pub batch: Option<&'a mut CommandBuffer>,
    /// The gateway's own.
    pub ring: &'a mut CommandSender,
}

impl Intake<'_> {
    /// The batch, if it may take a command of this size.
    #[inline]
    fn batch_for(&mut self, bytes: usize) -> Option<&mut CommandBuffer> {
        let batch = self.batch.as_deref_mut()?;
        let has_room = bytes <= batch.free() && (batch.count() as usize) < RING_COMMANDS_MAX;
        (has_room && self.ring.waiting_bytes() == 0).then_some(batch)
    }
}

impl Ring for Intake<'_> {
    fn offer(&mut self, slot: &[u8]) -> bool {
        match self.batch_for(slot.len()) {
            Some(batch) => batch.push_slot(slot),
            None => self.ring.offer(slot),
        }
    }

    #[inline]
    fn offer_in_place(
        &mut self,
        bytes: usize,
        write: impl FnOnce(&mut [u8]) -> Option<()>,
    ) -> bool {
        match self.batch_for(bytes) {
            Some(batch) => batch.push_in_place(bytes, write),
            None => self.ring.offer_in_place(bytes, write),
        }
    }
}
