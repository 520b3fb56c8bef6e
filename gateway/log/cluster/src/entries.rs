//! Batches as entries of Raft, and the recent ones in memory.
//!
//! | entry | batch |
//! | --- | --- |
//! | normal | its data is the batch: header and commands |
//! | empty, with which each leader begins | one `Tick` |
//! | change of the hosts | one `HostChange` |
//!
//! For the last two every host makes the batch itself. It follows from the entry and from the batch
//! before, so all journals have the same bytes.

use crate::chunks::Chunks;
use crate::conf_change::{self, conf_change, conf_state};
use bytes::Bytes;
use engine::CommandBuffer;
use engine::log::{BATCH_ENCODED_MAX, BatchRef, Tail, encoded_bytes_under};
use protobuf::Message as _;
use raft::eraftpb::{Entry, EntryType, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, Storage, StorageError};
use sbe_schemas::header::Message;
use sbe_schemas::journal::{HostChange, Tick};
use std::collections::VecDeque;
use storage::membership::Member;
use sys::populate;

/// A huge page.
const CHUNK_BYTES_MAX: usize = 2 << 20;
const SLOTS_MIN: usize = 256;
/// Of the batches that every host has, `kept_bytes` divided by this are kept: 1 MiB of 64.
const SHARED_PARTS: usize = 64;

/// A batch with its number.
pub(super) struct Slot {
    pub(super) entry: Entry,
    /// Header and commands, without the zeros at the end.
    pub(super) bytes: Bytes,
    /// Position after it.
    pub(super) end: Tail,
}

impl Slot {
    pub(super) fn batch(&self) -> BatchRef<'_> {
        BatchRef::trusted(&self.bytes).expect("checked when it was added")
    }

    /// The change of the hosts that it is.
    pub(super) fn change(&self) -> Option<HostChange> {
        change_in(&self.batch())
    }
}

/// The newest batches, numbered without a gap.
pub(super) struct Entries {
    /// Number and end of the batch before the first slot.
    before: (u64, Tail),
    slots: VecDeque<Slot>,
    chunks: Chunks,
    bytes: usize,
    kept_bytes: usize,
    segment_bytes: u64,
    pub(super) hard_state: HardState,
    pub(super) members: Vec<Member>,
    /// Last batch that the engine has applied.
    pub(super) applied: u64,
}

impl Entries {
    /// Keeps `kept_bytes` of batches for slow hosts. Who is further behind reads the log stream.
    pub(super) fn new(
        before: u64,
        tail: Tail,
        kept_bytes: usize,
        segment_bytes: u64,
        hard_state: HardState,
        members: Vec<Member>,
    ) -> Self {
        let slots = VecDeque::new();
        let applied = before;
        let bytes = 0;
        let chunks = Chunks::new(kept_bytes.clamp(BATCH_ENCODED_MAX, CHUNK_BYTES_MAX));
        Self {
            before: (before, tail),
            slots,
            chunks,
            bytes,
            kept_bytes,
            segment_bytes,
            hard_state,
            members,
            applied,
        }
    }

    /// Number of the last batch.
    pub(super) fn last(&self) -> u64 {
        self.before.0 + self.slots.len() as u64
    }

    pub(super) fn get(&self, number: u64) -> Option<&Slot> {
        self.slots.get(number.checked_sub(self.before.0 + 1)? as usize)
    }

    /// Position after this batch.
    pub(super) fn end_of(&self, number: u64) -> Tail {
        if number == self.before.0 {
            return self.before.1;
        }
        self.get(number).expect("a recent batch").end
    }

    /// The chain checksum after this batch, if it is in memory.
    pub(super) fn chain_at(&self, number: u64) -> Option<u32> {
        (self.before.0..=self.last()).contains(&number).then(|| self.end_of(number).chain)
    }

    /// The position at which a batch of `bytes` follows on `tail`: not across the end of a segment.
    pub(super) fn place(&self, tail: Tail, bytes: usize) -> Tail {
        tail.placed(bytes, self.segment_bytes)
    }

    /// Adds an entry after the last one. `is_own`: this host has encoded its batch.
    pub(super) fn push(&mut self, mut entry: Entry, is_own: bool) {
        assert_eq!(entry.index, self.last() + 1, "entries have no gap");
        let before = self.end_of(self.last());
        let bytes = match commands_of(&entry) {
            None => {
                entry.data = self.chunks.copy(&entry.data);
                entry.data.clone()
            }
            Some(commands) => {
                let mut end = self.place(before, encoded_bytes_under(1, &commands));
                end.encode_unpadded(1, &commands, entry.term, before.time, 0).into()
            }
        };
        let batch = if is_own { BatchRef::trusted(&bytes) } else { BatchRef::parse(&bytes).ok() };
        let batch = batch.expect("an entry has a whole batch");
        let mut end = self.place(before, batch.encoded_bytes());
        assert!(end.continues(&batch), "entry {} does not continue the log", entry.index);
        end.advance(&batch);
        self.bytes += bytes.len();
        if self.slots.len() >= self.slots.capacity() / 4 * 3 {
            self.grow_slots();
        }
        self.slots.push_back(Slot { entry, bytes, end });
    }

    /// Doubles them before they are full, so that the new ones are resident in time.
    #[cold]
    fn grow_slots(&mut self) {
        self.slots.reserve_exact(SLOTS_MIN.max(2 * self.slots.capacity()) - self.slots.len());
        // The second slice lies at the start of the buffer, also when it is empty.
        let start = self.slots.as_slices().1.as_ptr().addr();
        populate::request(start..start + self.slots.capacity() * size_of::<Slot>());
    }

    /// Adds a batch of this host's journal.
    pub(super) fn push_batch(&mut self, batch: &BatchRef<'_>) {
        let entry = entry_of(self.last() + 1, batch);
        self.push(entry, true);
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Whether twice as much is kept as for slow hosts.
    pub(super) fn is_full(&self) -> bool {
        self.bytes > 2 * self.kept_bytes
    }

    /// Removes all batches after this one.
    pub(super) fn truncate(&mut self, number: u64) {
        while self.last() > number {
            let removed = self.slots.pop_back().expect("there is a later one");
            self.bytes -= removed.bytes.len();
        }
    }

    /// Forgets the oldest batches up to `number` while there are too many.
    pub(super) fn forget(&mut self, number: u64) {
        self.forget_beyond(number, self.kept_bytes);
    }

    /// The same for batches that every host has. Fewer of those are kept.
    pub(super) fn forget_shared(&mut self, number: u64) {
        self.forget_beyond(number, self.kept_bytes / SHARED_PARTS);
    }

    fn forget_beyond(&mut self, number: u64, kept_bytes: usize) {
        while self.bytes > kept_bytes
            && self.before.0 < number
            && let Some(oldest) = self.slots.pop_front()
        {
            self.bytes -= oldest.bytes.len();
            self.before = (oldest.entry.index, oldest.end);
        }
    }
}

/// The batch as an entry with this number.
pub(super) fn entry_of(number: u64, batch: &BatchRef<'_>) -> Entry {
    use zerocopy::IntoBytes;
    let mut entry = Entry { index: number, term: batch.header.term.get(), ..Entry::default() };
    match change_in(batch) {
        Some(change) => {
            entry.set_entry_type(EntryType::EntryConfChange);
            let change = conf_change(&change);
            entry.data = change.write_to_bytes().expect("in memory").into();
        }
        None => entry.data = [batch.header.as_bytes(), batch.bytes].concat().into(),
    }
    entry
}

fn change_in(batch: &BatchRef<'_>) -> Option<HostChange> {
    let command = batch.commands().next()?;
    HostChange::decode(command).ok().map(|(change, ..)| *change)
}

/// Commands of the batch that every host makes itself; `None`: the entry has the batch.
fn commands_of(entry: &Entry) -> Option<CommandBuffer> {
    let is_change = entry.get_entry_type() != EntryType::EntryNormal;
    if !is_change && !entry.data.is_empty() {
        return None;
    }
    let mut commands = CommandBuffer::new();
    let fits = match is_change {
        true => commands.push_slot(&conf_change::parse(&entry.data).context),
        false => commands.push(&Tick::ZERO),
    };
    assert!(fits, "an empty buffer has room");
    Some(commands)
}

impl Storage for Entries {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.hard_state.clone(), conf_state(&self.members)))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.before.0 {
            return Err(raft::Error::Store(StorageError::Compacted));
        }
        let mut room = max_size.into().unwrap_or(u64::MAX);
        let mut entries = Vec::new();
        for slot in (low..high).map_while(|number| self.get(number)) {
            let bytes = slot.entry.data.len() as u64;
            if bytes > room && !entries.is_empty() {
                break;
            }
            room = room.saturating_sub(bytes);
            entries.push(slot.entry.clone());
        }
        Ok(entries)
    }

    fn term(&self, number: u64) -> raft::Result<u64> {
        if number < self.before.0 {
            return Err(raft::Error::Store(StorageError::Compacted));
        }
        if number > self.last() {
            return Err(raft::Error::Store(StorageError::Unavailable));
        }
        Ok(match number == self.before.0 {
            true => self.before.1.term,
            false => self.end_of(number).term,
        })
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.before.0 + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.last())
    }

    /// Notifies a host that is far behind from where on it can go on: it reads what is missing from
    /// the log stream. So the snapshot has no data.
    fn snapshot(&self, _: u64, _: u64) -> raft::Result<Snapshot> {
        let mut snapshot = Snapshot::default();
        let metadata = snapshot.mut_metadata();
        metadata.index = self.applied;
        metadata.term = self.term(self.applied)?;
        metadata.set_conf_state(conf_state(&self.members));
        Ok(snapshot)
    }
}
