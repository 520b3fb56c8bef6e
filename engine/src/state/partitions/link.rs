//! The link to one peer: a queue of commands for its log, and the count of those that it has sent.
//!
//! Only committed commands fill the queue, so every replica has the same *entries* under the same
//! numbers. An entry stays until the peer has applied it. `partition/carrier.rs` moves them.

use crate::collections::hash::mix_bytes;
use crate::log::command::{COMMAND_HEAD_BYTES, Commands, head};
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::partitions::PARTITIONS_MAX;
use prefetch_index::prefetch_index;
use sbe_schemas::header::Message;
use sbe_schemas::journal::LinkPeer;
use sbe_schemas::types::{CommandFlags, CommandHead};
use zerocopy::FromBytes;

/// An entry has its sender's number plus this as its gateway, and its own number as its generation.
const LINK_GATEWAY: u16 = 0xFFE0;
const PREFETCHED_ENTRIES: usize = 12;

/// The partition that has sent a command; `None`: it is no entry of a link.
#[inline(always)]
pub(crate) fn sender_of(head: &CommandHead) -> Option<u8> {
    let number = head.gateway.get().wrapping_sub(LINK_GATEWAY);
    (1..=PARTITIONS_MAX.into()).contains(&number).then_some(number as u8)
}

/// A place in a link's entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Position {
    /// Entries up to here.
    pub(crate) count: u64,
    /// Their running hash, which tells a log that was set back from the original.
    pub(crate) chain: u64,
}

impl Position {
    pub(crate) fn after(self, entry: &[u8]) -> Self {
        Self { count: self.count + 1, chain: mix_bytes(self.chain, entry) }
    }
}

/// How many sessions and instruments a partition has.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Defined {
    pub(crate) sessions: u32,
    pub(crate) instruments: u32,
}

pub(crate) struct Link {
    pub(crate) peer: u8,
    pub(crate) is_up: bool,
    /// The peer takes no new orders.
    pub(crate) is_suspended: bool,
    /// Of the peer, when the link was last up.
    pub(crate) defined: Defined,
    /// The peer's entries up to this number have waited for a connection.
    pub(crate) delayed: u64,
    /// `number` of the last `LinkState`.
    pub(crate) last_state: u64,
    /// The process that was linked last. Zero before rules 17.
    pub(crate) last_peer: LinkPeer,
    /// What the peer has confirmed.
    pub(crate) acked: Position,
    /// What this partition has applied.
    pub(crate) received: Position,
    /// Number of the newest entry.
    pub(crate) queued: u64,
    /// Before rules 17: the queue has reached its limit, and has not fallen to half of it since.
    pub(crate) has_overflowed: bool,
    /// In a further partition: the link is down only because a log has stalled.
    pub(crate) stall: Option<StalledLog>,
    /// The entries after `acked`, from `start` on.
    bytes: Vec<u8>,
    start: usize,
    /// Bytes of the entries that this process has dropped. No part of the state.
    dropped_bytes: u64,
}

/// The log that does not commit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum StalledLog {
    Own = 1,
    OfPeer = 2,
}

impl Link {
    pub(crate) fn new(peer: u8) -> Self {
        Self {
            peer,
            is_up: false,
            is_suspended: false,
            defined: Defined::default(),
            delayed: 0,
            last_state: 0,
            last_peer: LinkPeer::ZERO,
            acked: Position::default(),
            received: Position::default(),
            queued: 0,
            has_overflowed: false,
            stall: None,
            bytes: Vec::new(),
            start: 0,
            dropped_bytes: 0,
        }
    }

    pub(crate) fn reserve(&mut self, bytes: usize) {
        self.bytes.reserve_exact(bytes.saturating_sub(self.bytes.len()));
    }

    pub(crate) fn memory(&self) -> &Vec<u8> {
        &self.bytes
    }

    pub(crate) fn entries(&self) -> &[u8] {
        &self.bytes[self.start..]
    }

    pub(crate) fn queued_bytes(&self) -> usize {
        self.entries().len()
    }

    /// Whether this is the head of the peer's next entry.
    #[inline]
    pub(crate) fn expects(&self, head: &CommandHead) -> bool {
        self.is_up && head.link_entry_number() == (self.received.count + 1) as u32
    }

    pub(crate) fn oldest_time(&self) -> Option<u64> {
        head(self.entries()).map(|head| head.received.get())
    }

    /// Appends an entry of the partition `sender`. `write` fills its zeroed slot with a command.
    #[inline]
    pub(crate) fn push(&mut self, sender: u8, length: usize, write: impl FnOnce(&mut [u8])) {
        let at = self.bytes.len();
        self.bytes.resize(at + length, 0);
        self.queued += 1;
        write(&mut self.bytes[at..]);
        let head = head_mut(&mut self.bytes[at..]);
        head.length = (length as u16).into();
        head.gateway = (LINK_GATEWAY + u16::from(sender)).into();
        head.set_link_entry_number(self.queued as u32);
    }

    /// Drops the entries up to a position that the peer has confirmed.
    pub(crate) fn confirm(&mut self, acked: Position) {
        if !(self.acked.count + 1..=self.queued).contains(&acked.count) {
            return;
        }
        let (_, bytes) = first_entries(self.entries(), acked.count - self.acked.count, usize::MAX);
        self.acked = acked;
        self.start += bytes;
        self.dropped_bytes += bytes as u64;
        // So a link that keeps up uses only the first pages of its queue.
        if self.start >= self.queued_bytes() {
            self.bytes.drain(..self.start);
            self.start = 0;
        }
    }

    /// The offset for [`Self::entries_from`] after a position. `None`: this queue has not led to it.
    pub(crate) fn offset_after(&self, position: Position) -> Option<u64> {
        let count = position.count.checked_sub(self.acked.count)?;
        let mut own = self.acked;
        let mut offset = self.dropped_bytes;
        for entry in Commands::new(self.entries()).take(count as usize) {
            own = own.after(entry);
            offset += entry.len() as u64;
        }
        (own == position).then_some(offset)
    }

    pub(crate) fn entries_from(&self, offset: u64) -> &[u8] {
        &self.entries()[(offset - self.dropped_bytes) as usize..]
    }

    /// Drops some of the queued entries. [`Self::reset`] must follow, which numbers the others.
    pub(crate) fn drop_entries(&mut self, is_dropped: impl Fn(&[u8]) -> bool) {
        let kept = Commands::new(self.entries()).filter(|entry| !is_dropped(entry));
        let kept = Vec::from_iter(kept.flatten().copied());
        self.bytes.clear();
        self.bytes.extend(kept);
        self.start = 0;
    }

    /// Begins a new epoch. The peer may have applied the queued entries, so they are possible
    /// resends.
    pub(crate) fn reset(&mut self) {
        self.acked = Position::default();
        self.received = Position::default();
        self.last_peer = LinkPeer { rules: self.last_peer.rules, ..LinkPeer::ZERO };
        self.queued = 0;
        let mut at = self.start;
        while at < self.bytes.len() {
            let head = head_mut(&mut self.bytes[at..]);
            self.queued += 1;
            head.set_link_entry_number(self.queued as u32);
            head.flags = head.flags.with(CommandFlags::POSS_RESEND);
            at += usize::from(head.length.get());
        }
    }

    pub(super) fn save(&self, w: &mut Writer<'_>) {
        let Self { is_up, last_state, acked, received, has_overflowed, .. } = *self;
        [is_up, has_overflowed].into_iter().for_each(|flag| w.flag(flag));
        let numbers = [last_state, acked.count, acked.chain, received.count, received.chain];
        numbers.into_iter().for_each(|number| w.u64(number));
        w.flag(self.is_suspended);
        [self.defined.sessions, self.defined.instruments].into_iter().for_each(|it| w.u32(it));
        w.u64(self.delayed);
        w.blob(self.entries());
    }

    pub(super) fn load(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        self.is_up = r.flag()?;
        self.has_overflowed = r.flag()?;
        self.last_state = r.u64()?;
        self.acked = Position { count: r.u64()?, chain: r.u64()? };
        self.received = Position { count: r.u64()?, chain: r.u64()? };
        self.is_suspended = r.flag()?;
        self.defined = Defined { sessions: r.u32()?, instruments: r.u32()? };
        self.delayed = r.u64()?;
        self.bytes.extend_from_slice(r.blob()?);
        let mut entries = Commands::new(&self.bytes);
        self.queued = r.known(self.acked.count.checked_add(entries.by_ref().count() as u64))?;
        r.check(entries.rest().is_empty(), "an incomplete entry in the queue of a link")
    }
}

/// The number and length of the first entries, within both limits.
pub(crate) fn first_entries(entries: &[u8], count_max: u64, bytes_max: usize) -> (u64, usize) {
    let mut count = 0;
    let mut bytes = 0;
    for entry in Commands::new(entries) {
        if count == count_max || bytes + entry.len() > bytes_max {
            break;
        }
        // Each length leads to the next, but most entries are as long as their neighbours.
        prefetch_index(entries, bytes + PREFETCHED_ENTRIES * entry.len());
        count += 1;
        bytes += entry.len();
    }
    (count, bytes)
}

pub(crate) fn head_mut(command: &mut [u8]) -> &mut CommandHead {
    let bytes = &mut command[COMMAND_HEAD_BYTES - size_of::<CommandHead>()..COMMAND_HEAD_BYTES];
    CommandHead::mut_from_bytes(bytes).expect("these are the bytes of a head")
}
