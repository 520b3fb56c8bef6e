//! A command for a ring: the padded bytes of one message of journal.xml.

use engine::log::command::{
    COMMAND_BYTES_MAX, GRANULE_BYTES, begin_slot, seal_slot, slot_bytes, write_slot,
};
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::types::{CommandHead, Route, Verdict};
use zerocopy::{FromBytes, IntoBytes};

/// Longest command that a client's message can become: a list of independent orders.
pub(crate) const SLOT_BYTES_MAX: usize = COMMAND_BYTES_MAX;

/// A command, ready for a ring.
#[derive(Clone)]
pub struct Slot {
    bytes: [u8; SLOT_BYTES_MAX],
    length: usize,
    /// Length without the padding.
    written: usize,
}

impl Slot {
    /// An empty slot.
    pub const EMPTY: Self = Self { bytes: [0; SLOT_BYTES_MAX], length: 0, written: 0 };

    /// The padded slot of `message`.
    pub fn of<M: Message>(message: &M) -> Self {
        let mut slot = Self::EMPTY;
        slot.set(message);
        slot
    }

    /// Encodes `message` as a padded slot.
    #[inline]
    pub fn set<M: Message>(&mut self, message: &M) {
        const { assert!(slot_bytes::<M>() <= SLOT_BYTES_MAX) };
        self.length = slot_bytes::<M>();
        self.written = size_of::<MessageHeader>() + size_of::<M>();
        if let Some(out) = self.bytes.get_mut(..self.length) {
            write_slot(message, out);
        }
    }

    /// Encodes the message that `write` writes as a padded slot; `write` returns the length.
    /// `None`: it does not fit.
    pub(crate) fn set_with(
        &mut self,
        write: impl FnOnce(&mut [u8]) -> Option<usize>,
    ) -> Option<()> {
        self.written = write(&mut self.bytes)?;
        self.seal(0);
        Some(())
    }

    /// Starts a padded slot with a head and zeros; the caller fills in the message in place.
    #[inline]
    pub fn begin<M: Message>(&mut self, head: &CommandHead) -> &mut M {
        const { assert!(slot_bytes::<M>() <= SLOT_BYTES_MAX) };
        self.length = slot_bytes::<M>();
        self.written = size_of::<MessageHeader>() + size_of::<M>();
        begin_slot(head, self.bytes.get_mut(..self.length).expect("the assertion above"))
    }

    /// Appends an extension to the command (`engine::log::command::extensions`).
    pub fn extend<M: Message>(&mut self, extension: &M) {
        let block = without_trailing_zeros(extension.as_bytes());
        let header =
            MessageHeader::new(block.len() as u16, M::TEMPLATE_ID, M::SCHEMA_ID, M::VERSION);
        self.append(&[header.as_bytes(), block]);
    }

    /// Appends another command to an `OrderBatch`.
    pub fn embed(&mut self, command: &Self) {
        self.written = self.length;
        self.append(&[command.bytes()]);
    }

    fn append(&mut self, parts: &[&[u8]]) {
        let (head, _) = CommandHead::mut_from_prefix(&mut self.bytes[size_of::<MessageHeader>()..])
            .expect("a slot is longer");
        if head.extension_offset() == 0 {
            head.set_extension_offset(self.written as u16);
        }
        for part in parts {
            self.bytes[self.written..][..part.len()].copy_from_slice(part);
            self.written += part.len();
        }
        self.seal(0);
    }

    /// Pads the slot with at least `spare` zeros.
    fn seal(&mut self, spare: usize) {
        self.length = (self.written + spare).next_multiple_of(GRANULE_BYTES);
        seal_slot(&mut self.bytes[..self.length], self.written);
    }

    /// Puts `tail` at the end of the slot, which grows if its content leaves no room there.
    pub(crate) fn put_tail<const N: usize>(&mut self, tail: [u8; N]) {
        const { assert!(N <= GRANULE_BYTES) };
        self.seal(N);
        self.bytes[self.length - N..self.length].copy_from_slice(&tail);
    }

    /// Puts a third party at the end of the slot, with its CompID last. `false`: there is no room.
    pub(crate) fn put_route(&mut self, route: &Route) -> bool {
        let tail = [route.sub_id, route.location_id, route.comp_id];
        let tail = tail.as_flattened();
        let has_room = self.written + tail.len() <= SLOT_BYTES_MAX;
        if has_room {
            self.seal(tail.len());
            self.bytes[self.length - tail.len()..self.length].copy_from_slice(tail);
        }
        has_room
    }

    /// The bytes of the slot.
    pub fn bytes(&self) -> &[u8] {
        self.bytes.get(..self.length).unwrap_or(&[])
    }

    /// Whether the command has no error verdict.
    pub fn is_fine(&self) -> bool {
        let head = engine::log::command::head(&self.bytes);
        head.is_some_and(|head| head.verdict.known() == Some(Verdict::Fine))
    }
}

/// The block of an extension as it is stored.
pub(crate) fn without_trailing_zeros(mut block: &[u8]) -> &[u8] {
    while let Some((rest, [0, 0, 0, 0, 0, 0, 0, 0])) = block.split_last_chunk() {
        block = rest;
    }
    while let [rest @ .., 0] = block {
        block = rest;
    }
    block
}

impl std::fmt::Debug for Slot {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Slot({} bytes)", self.bytes().len())
    }
}
