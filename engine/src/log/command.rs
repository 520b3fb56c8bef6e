//! Commands as bytes, and sequences of them.
//!
//! A command is an SBE message of `journal.xml` that begins with a `CommandHead`. It is padded with
//! zeros to a multiple of 64 bytes, which `head.length` has. Rings, batches and the journal consist
//! of such slots. [`CommandBuffer`] builds a batch, [`Commands`] reads one.

use sbe_schemas::header::Message;
use sbe_schemas::header::{MessageHeader, header};
use sbe_schemas::types::{CommandHead, TimeInForceCode};
use zerocopy::{FromBytes, IntoBytes};

/// Unit of slots, rings and batches.
pub const GRANULE_BYTES: usize = 64;

/// TimeInForce (59) of a replace without one: that of the order stays. Clients cannot send this
/// value.
pub const TIME_IN_FORCE_OF_ORDER: TimeInForceCode = TimeInForceCode(254);

/// The FIX tag of `CancelTerms`, as at Binance: 1 only an order that has not traded, 2 only one that has.
pub const TAG_CANCEL_RESTRICTIONS: u16 = 25002;
/// Longest command.
pub const COMMAND_BYTES_MAX: usize = 4096;
/// Largest total size of the commands in a batch.
pub const BATCH_BYTES_MAX: usize = 64 * 1024;

const HEADER_BYTES: usize = size_of::<MessageHeader>();
/// Header and head at the start of every command.
pub const COMMAND_HEAD_BYTES: usize = HEADER_BYTES + size_of::<CommandHead>();
const _: () = assert!(COMMAND_HEAD_BYTES == 48);

/// Length of the slot for a message `M`.
pub const fn slot_bytes<M: Message>() -> usize {
    (HEADER_BYTES + size_of::<M>()).next_multiple_of(GRANULE_BYTES)
}

/// The head of a command.
#[inline]
pub fn head(command: &[u8]) -> Option<&CommandHead> {
    CommandHead::ref_from_prefix(command.get(HEADER_BYTES..)?).ok().map(|(head, _)| head)
}

/// Number of the session for which the command's session sends it; 0: for itself, or for a customer.
pub fn sent_for(head: &CommandHead) -> u32 {
    if customer_of(head).is_some() { 0 } else { head.on_behalf_of() }
}

/// In the place of [`sent_for`]: the other bits are the number of a customer's account.
pub const FOR_CUSTOMER: u32 = 1 << 31;

/// Index of the account for whose customer the command's session sends it.
pub fn customer_of(head: &CommandHead) -> Option<u32> {
    head.on_behalf_of().checked_sub(FOR_CUSTOMER + 1)
}

/// The extensions of a command that are an `M`, in their order. They are stored without trailing
/// zeros, and end at a template of 0 or with the slot.
pub fn extensions<M: Message>(command: &[u8]) -> impl Iterator<Item = M> {
    let offset = head(command).map(CommandHead::extension_offset).filter(|offset| *offset != 0);
    let messages = std::iter::successors(offset.and_then(|offset| command.get(offset..)), |rest| {
        let header = header(rest).ok().filter(|header| header.template_id.get() != 0)?;
        rest.get(HEADER_BYTES + usize::from(header.block_length.get())..)
    });
    messages.filter_map(|message| M::read(message).ok())
}

/// Encodes `message` as a slot. `out` is exactly [`slot_bytes`] long.
///
/// The caller has filled the head except `length`, which this sets.
pub fn write_slot<M: Message>(message: &M, out: &mut [u8]) {
    assert_eq!(out.len(), slot_bytes::<M>());
    let written = message.encode(out).expect("a slot has room for its message");
    seal_slot(out, written);
}

/// Appends a command to `slots`.
pub(crate) fn append_slot<M: Message>(message: &M, slots: &mut Vec<u8>) {
    let start = slots.len();
    slots.resize(start + slot_bytes::<M>(), 0);
    write_slot(message, &mut slots[start..]);
}

/// Turns `out`, a multiple of [`GRANULE_BYTES`] with a command of `written` bytes at its start,
/// into a slot.
#[inline]
pub fn seal_slot(out: &mut [u8], written: usize) {
    let length = out.len() as u16;
    out[written..].fill(0);
    if let Some(place) = out.get_mut(HEADER_BYTES..HEADER_BYTES + 2) {
        place.copy_from_slice(&length.to_le_bytes());
    }
}

/// Starts a slot with this head and a zeroed message, which the caller fills in place. `out` is
/// exactly [`slot_bytes`] long.
pub fn begin_slot<'o, M: Message>(head: &CommandHead, out: &'o mut [u8]) -> &'o mut M {
    assert_eq!(out.len(), slot_bytes::<M>());
    out.fill(0);
    let header = MessageHeader::new(M::BLOCK_LENGTH, M::TEMPLATE_ID, M::SCHEMA_ID, M::VERSION);
    let mut head = *head;
    head.length.set(slot_bytes::<M>() as u16);
    let (to, rest) = out.split_at_mut(HEADER_BYTES);
    to.copy_from_slice(header.as_bytes());
    if let Some(to) = rest.get_mut(..size_of::<CommandHead>()) {
        to.copy_from_slice(head.as_bytes());
    }
    M::mut_from_prefix(rest).expect("a slot has room for its message").0
}

/// Consecutive commands, at most [`BATCH_BYTES_MAX`]. Allocated once.
#[derive(Debug)]
pub struct CommandBuffer {
    bytes: Vec<u8>,
    count: u32,
}

impl Default for CommandBuffer {
    fn default() -> Self {
        Self::new()
    }
}

impl CommandBuffer {
    /// Empty, with room for a whole batch.
    pub fn new() -> Self {
        Self { bytes: Vec::with_capacity(BATCH_BYTES_MAX), count: 0 }
    }

    /// Appends a command. `false`: it does not fit.
    #[must_use]
    pub fn push<M: Message>(&mut self, message: &M) -> bool {
        let length = slot_bytes::<M>();
        if self.free() < length {
            return false;
        }
        let start = self.bytes.len();
        self.bytes.resize(start + length, 0);
        write_slot(message, &mut self.bytes[start..]);
        self.count += 1;
        true
    }

    /// Appends a padded slot. `false`: it does not fit.
    #[must_use]
    pub fn push_slot(&mut self, slot: &[u8]) -> bool {
        self.push_parts(slot, &[])
    }

    /// Appends a slot that is split in two parts, as at the end of a ring.
    #[must_use]
    pub fn push_parts(&mut self, a: &[u8], b: &[u8]) -> bool {
        let length = a.len() + b.len();
        assert!(length.is_multiple_of(GRANULE_BYTES) && length > 0);
        if self.free() < length {
            return false;
        }
        self.bytes.extend_from_slice(a);
        self.bytes.extend_from_slice(b);
        self.count += 1;
        true
    }

    /// Appends the slot that `write` puts into `length` zeros. `false`: it does not fit, or `write`
    /// has failed.
    #[must_use]
    #[inline]
    pub fn push_in_place(
        &mut self,
        length: usize,
        write: impl FnOnce(&mut [u8]) -> Option<()>,
    ) -> bool {
        if self.free() < length {
            return false;
        }
        let start = self.bytes.len();
        self.bytes.resize(start + length, 0);
        if write(&mut self.bytes[start..]).is_none() {
            self.bytes.truncate(start);
            return false;
        }
        self.count += 1;
        true
    }

    /// Moves the first commands of `other` here, while they fit. Returns their number.
    #[inline]
    pub fn take_from(&mut self, other: &mut Self) -> usize {
        if self.is_empty() {
            std::mem::swap(self, other);
            return self.count as usize;
        }
        let start = self.bytes.len();
        let taken = Commands::new(&other.bytes).take_while(|slot| self.push_slot(slot)).count();
        other.bytes.drain(..self.bytes.len() - start);
        other.count -= taken as u32;
        taken
    }

    /// Free bytes.
    pub fn free(&self) -> usize {
        BATCH_BYTES_MAX - self.bytes.len()
    }

    /// The slots.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Number of commands.
    pub fn count(&self) -> u32 {
        self.count
    }

    /// Whether there are no commands.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Removes all commands; keeps the memory.
    pub fn clear(&mut self) {
        self.bytes.clear();
        self.count = 0;
    }
}

/// Iterates over the slots of a batch. Ends at the first truncated or invalid one.
#[derive(Clone, Debug)]
pub struct Commands<'a> {
    rest: &'a [u8],
}

impl<'a> Commands<'a> {
    /// Over the commands of a batch.
    pub fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// The bytes of the remaining commands.
    pub(crate) fn rest(&self) -> &'a [u8] {
        self.rest
    }
}

impl<'a> Iterator for Commands<'a> {
    type Item = &'a [u8];

    #[inline]
    fn next(&mut self) -> Option<&'a [u8]> {
        let length = usize::from(head(self.rest)?.length.get());
        if length < GRANULE_BYTES || !length.is_multiple_of(GRANULE_BYTES) {
            return None;
        }
        let (command, rest) = self.rest.split_at_checked(length)?;
        self.rest = rest;
        Some(command)
    }
}
