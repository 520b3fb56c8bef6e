//! A command for a ring: the padded bytes of one message of journal.xml.

use engine::command::{GRANULE_BYTES, begin_slot, seal_slot, slot_bytes, write_slot};
use sbe_schemas::header::Message;
use sbe_schemas::types::{CommandHead, Verdict};

/// Longest command that a client's message can become: a MassQuote.
pub const SLOT_BYTES_MAX: usize = 704;

/// A command, ready for a ring.
#[derive(Clone)]
pub struct Slot {
    bytes: [u8; SLOT_BYTES_MAX],
    length: usize,
}

impl Slot {
    /// An empty slot.
    pub const EMPTY: Self = Self { bytes: [0; SLOT_BYTES_MAX], length: 0 };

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
        if let Some(out) = self.bytes.get_mut(..self.length) {
            write_slot(message, out);
        }
    }

    /// Encodes the message that `write` writes as a padded slot; `write` returns the length.
    /// `None`: it does not fit.
    pub fn set_with(&mut self, write: impl FnOnce(&mut [u8]) -> Option<usize>) -> Option<()> {
        let written = write(&mut self.bytes)?;
        self.length = written.next_multiple_of(GRANULE_BYTES);
        seal_slot(self.bytes.get_mut(..self.length)?, written);
        Some(())
    }

    /// Starts a padded slot with a head and zeros; the caller fills in the message in place.
    #[inline]
    pub fn begin<M: Message>(&mut self, head: &CommandHead) -> &mut M {
        const { assert!(slot_bytes::<M>() <= SLOT_BYTES_MAX) };
        self.length = slot_bytes::<M>();
        begin_slot(head, self.bytes.get_mut(..self.length).expect("the assertion above"))
    }

    /// Puts `tail` at the end of the slot, which grows if its message leaves no room there.
    pub fn put_tail<const N: usize>(&mut self, tail: [u8; N]) {
        const { assert!(N <= GRANULE_BYTES) };
        let header = sbe_schemas::header::header(&self.bytes).expect("a message is there");
        let written = size_of_val(header) + usize::from(header.block_length.get());
        if self.length - written < N {
            self.length += GRANULE_BYTES;
        }
        let slot = self.bytes.get_mut(..self.length).expect("only a MassQuote needs all bytes");
        seal_slot(slot, written);
        let place = slot.last_chunk_mut().expect("a slot is longer");
        *place = tail;
    }

    /// The bytes of the slot.
    pub fn bytes(&self) -> &[u8] {
        self.bytes.get(..self.length).unwrap_or(&[])
    }

    /// Whether the command has no error verdict.
    pub fn is_fine(&self) -> bool {
        let head = engine::command::head(&self.bytes);
        head.is_some_and(|head| head.verdict.known() == Some(Verdict::Fine))
    }
}

impl std::fmt::Debug for Slot {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Slot({} bytes)", self.bytes().len())
    }
}
