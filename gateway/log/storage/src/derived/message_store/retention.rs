//! Retention: a session that never resets its sequence numbers keeps only its newest messages.
//!
//! The blocks before them are released, and the start of the file says where the messages begin.
//! Offsets do not change, so readers and writers of later messages are not affected.

use super::packed::BLOCK_MESSAGES;
use super::{GENERATIONS_KEPT, MessageStoreId, MessageStores};
use crate::derived::chores::Chore;
use engine::{Engine, Event};
use sbe_schemas::journal::SequenceSkipped;
use sbe_schemas::types::{EventFlags, EventHead, EventKind};
use std::io;
use sys::{Disk, DiskFile};
use zerocopy::FromZeros;

/// Messages of a session that are kept unless the host sets another number.
pub const MESSAGES_KEPT_DEFAULT: u64 = 10_000_000;
/// A start reads the last blocks.
pub const MESSAGES_KEPT_MIN: u64 = 4 * BLOCK_MESSAGES;

/// Replaces the head of the first block. The first kept number follows.
const EXPIRED_HEAD: [u8; 8] = *b"PRGX\x01\0\0\0";
/// Follows that number, and precedes its complement. Releases up to 0.4.0 wrote neither.
const CHECK_HEAD: [u8; 8] = *b"PRGC\x01\0\0\0";
/// The page with that head stays.
const HEAD_PAGE_BYTES: u64 = 4096;

/// The first number that a file still has; 0: nothing has expired, or the number is damaged.
pub(super) fn first_kept_in(file: &impl DiskFile) -> io::Result<u64> {
    let mut head = [[0; 8]; 4];
    file.read_at(head.as_flattened_mut(), 0)?;
    let first = u64::from_le_bytes(head[1]);
    let is_damaged = head[2] == CHECK_HEAD && head[3] != (!first).to_le_bytes();
    Ok(if head[0] == EXPIRED_HEAD && !is_damaged { first } else { 0 })
}

impl<D: Disk> MessageStores<D> {
    /// Begins the message stores for a snapshot that has come without them. A request for one of
    /// its messages gets its response like one for skipped numbers.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn begin_after(&mut self, engine: &Engine) -> io::Result<()> {
        for (number, session) in (1_u32..).zip(engine.sessions()) {
            if session.next_out > 1 && session.has_message_store() {
                let mut event = Event::new_zeroed();
                event.head = EventHead {
                    kind: EventKind::Report.into(),
                    flags: EventFlags::ADMIN,
                    session: number.into(),
                    generation: session.generation.into(),
                    number: (session.next_out - 1).into(),
                    time: engine.now().into(),
                    ..EventHead::ZERO
                };
                event.set_message(&SequenceSkipped { begin_seq_no: 1.into() });
                self.put(&event);
            }
        }
        self.sync()
    }

    /// Deletes the generations before `id` that no client can request and no snapshot needs. So a
    /// session that resets at each logon has few files, however rare the snapshots are.
    pub(super) fn delete_superseded(&mut self, id: MessageStoreId) -> io::Result<()> {
        let Some(needed) = &self.snapshot_generations else { return Ok(()) };
        let needed = needed.get(id.session as usize - 1).copied().unwrap_or(0);
        let superseded = needed + 1..=id.generation.saturating_sub(GENERATIONS_KEPT);
        self.segments_of(id.session, superseded)?.into_iter().try_for_each(|old| self.remove(old))
    }

    /// Deletes the whole blocks before the last `count` messages below `next`. Skipped numbers do not
    /// count.
    ///
    /// # Errors
    /// An error of the kernel.
    #[cfg(test)]
    pub(crate) fn keep_last(
        &mut self,
        id: MessageStoreId,
        next: u64,
        count: u64,
    ) -> io::Result<()> {
        crate::derived::chores::run_chores(&self.disk, &self.hide_all_but_last(id, next, count)?)
    }

    /// Hides those blocks from readers, and returns what deletes them.
    pub(in crate::derived) fn hide_all_but_last(
        &self,
        id: MessageStoreId,
        mut next: u64,
        mut count: u64,
    ) -> io::Result<Vec<Chore>> {
        while next > count {
            let (segment, _) = self.locate(id, next - 1)?;
            match count.checked_sub(next.saturating_sub(segment.skipped_to)) {
                None | Some(0) => return self.expire_before(id, next - count),
                Some(rest) => {
                    next = segment.skipped_from;
                    count = rest;
                }
            }
        }
        Ok(Vec::new())
    }

    fn expire_before(&self, id: MessageStoreId, number: u64) -> io::Result<Vec<Chore>> {
        let block = number / BLOCK_MESSAGES;
        if block == 0 {
            return Ok(Vec::new());
        }
        let first = block * BLOCK_MESSAGES;
        let mut segments = self.segments_of(id.session, id.generation..=id.generation)?;
        segments.retain(|s| s.skipped_to / BLOCK_MESSAGES < block);
        let head: [u8; 32] = zerocopy::transmute!([
            EXPIRED_HEAD,
            first.to_le_bytes(),
            CHECK_HEAD,
            (!first).to_le_bytes()
        ]);
        let mut chores = Vec::new();
        // After a crash, details may lag behind a head of their reports that is not synced yet.
        let mut has_advanced = false;
        // Reports expire before their details, which a reader of reports needs.
        for segment in segments {
            let file = self.open(segment)?;
            let first_kept = first_kept_in(&file)?;
            has_advanced |= first_kept < first;
            if first_kept <= first {
                if first_kept < first && !segment.is_details {
                    file.write_at(&head, 0)?;
                }
                let bytes = HEAD_PAGE_BYTES..segment.offset_of(block).min(file.bytes()?);
                chores.push(Chore::Expire { path: self.path_of(segment), head, bytes });
            }
        }
        Ok(if has_advanced { chores } else { Vec::new() })
    }

    /// The first number after `number` that has not expired; `None`: that message has not.
    ///
    /// # Errors
    /// An error of the kernel.
    pub(crate) fn expired_until(&self, id: MessageStoreId, number: u64) -> io::Result<Option<u64>> {
        let (segment, later) = self.locate(id, number)?;
        let first = self.messages_in(segment, number)?.map_or(Ok(0), |it| it.first_kept())?;
        // After a loss of commands, a later segment can have new messages with expired numbers.
        let next_segment = later.first().map_or(u64::MAX, |next| next.skipped_from);
        Ok((number < first).then_some(first.min(next_segment)))
    }
}
