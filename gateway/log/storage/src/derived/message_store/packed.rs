//! How messages are stored: only what differs from the message before.
//!
//! Reports of a session differ in a fifth of their 256 bytes, so a message takes some 50 bytes.
//!
//! ```text
//! block:   | PRGM | 2 | message | message | … | 8 zeros | nothing was written here
//! message: | 64 bits: which words of 4 bytes follow | those words |
//! ```
//! The others are as in the message before, with a number that is higher by 1. The word of the
//! head's `crc` always follows. It is the CRC-32C of the stored message with this word 0, continued
//! from that of the message before, and from what [`Packed::begin`] expects before the first one. So
//! a message of another session, or at another place, does not pass.

use crate::derived::message_store::MessageStoreId;
use engine::{EVENT_BYTES, Event};
use sys::checksum::short_crc32c;
use wide::u32x8;
use zerocopy::{FromZeros, IntoBytes};

/// Messages in a block. Message *n* is in block *n* / 256.
pub(super) const BLOCK_MESSAGES: u64 = 256;
/// Distance between the starts of two blocks in the file: the room of messages that differ in
/// everything.
pub(super) const BLOCK_BYTES: u64 = BLOCK_MESSAGES * EVENT_BYTES as u64;
/// `PRGM` and the version. The older form of a block never begins like this.
pub(super) const BLOCK_HEAD: [u8; 8] = *b"PRGM\x02\0\0\0";
/// What follows the last message.
pub(super) const END: [u8; 8] = [0; 8];
/// Longest stored message. Session and generation never differ.
pub(super) const STORED_BYTES_MAX: usize = BITS_BYTES + (WORDS - 2) * WORD_BYTES;

const WORD_BYTES: usize = 4;
const WORDS: usize = EVENT_BYTES / WORD_BYTES;
const BITS_BYTES: usize = 8;
/// The bit of the head's `crc`.
const CRC_BIT: u64 = 1 << 7;

// Only the first number in a block can be another one than expected: a number has two words.
const _: () = assert!(
    BLOCK_HEAD.len() + BLOCK_MESSAGES as usize * (STORED_BYTES_MAX - 8) + 8 + END.len()
        <= BLOCK_BYTES as usize
);

/// Packs the messages of a block, or unpacks them.
#[derive(Clone)]
pub(super) struct Packed {
    /// The message before, with its CRC.
    last: Event,
}

/// Result of [`Packed::unpack`].
pub(super) enum Unpacked {
    /// A message, which took so many bytes.
    Message(usize),
    /// No message was written here.
    Nothing,
    /// Neither a message nor the end.
    Damaged,
}

impl Packed {
    /// Before the first message of a block.
    pub(super) fn begin(id: MessageStoreId, block: u64) -> Self {
        let mut last = Event::new_zeroed();
        last.head.session.set(id.session);
        last.head.generation.set(id.generation);
        last.head.number.set((block * BLOCK_MESSAGES).wrapping_sub(1));
        last.head.crc.set(crc32c::crc32c(last.as_bytes()));
        Self { last }
    }

    /// The last message, as in the event ring.
    pub(super) fn last(&self) -> Event {
        let mut event = self.last;
        event.head.crc.set(0);
        event
    }

    /// Appends `event` to `out`.
    pub(super) fn pack(&mut self, event: &Event, out: &mut Vec<u8>) {
        let crc = self.expect_next();
        let bits = differences(&self.last, event) | CRC_BIT;
        let mut stored = [[0; WORD_BYTES]; BITS_BYTES / WORD_BYTES + WORDS];
        let (head, changed) = stored.split_at_mut(BITS_BYTES / WORD_BYTES);
        head.as_flattened_mut().copy_from_slice(&bits.to_le_bytes());
        let (words, _) = event.as_bytes().as_chunks::<WORD_BYTES>();
        let count = bits.count_ones() as usize;
        let mut rest = bits;
        for word in &mut changed[..count] {
            *word = words[rest.trailing_zeros() as usize % WORDS];
            rest &= rest - 1;
        }
        let stored = &mut stored.as_flattened_mut()[..BITS_BYTES + count * WORD_BYTES];
        let crc = short_crc32c(crc, [stored]);
        stored[crc_offset(bits)..][..WORD_BYTES].copy_from_slice(&crc.to_le_bytes());
        out.extend_from_slice(stored);
        self.last = *event;
        self.last.head.crc.set(crc);
    }

    /// Reads the message at the start of `bytes`, which has [`STORED_BYTES_MAX`] unless the file
    /// ends. Unless it is one, nothing changes.
    pub(super) fn unpack(&mut self, bytes: &[u8]) -> Unpacked {
        let Some((bits, words)) = bytes.split_first_chunk() else { return Unpacked::Nothing };
        let bits = u64::from_le_bytes(*bits);
        if bits == 0 {
            return Unpacked::Nothing;
        }
        let length = BITS_BYTES + bits.count_ones() as usize * WORD_BYTES;
        if bits & CRC_BIT == 0 || length > STORED_BYTES_MAX {
            return Unpacked::Damaged;
        }
        if length > bytes.len() {
            return Unpacked::Nothing; // The file ends within the message.
        }
        let mut stored = [0; STORED_BYTES_MAX];
        stored[..length].copy_from_slice(&bytes[..length]);
        let place = crc_offset(bits);
        let crc = stored[place..].first_chunk().copied().unwrap_or_default();
        stored[place..place + WORD_BYTES].fill(0);
        if short_crc32c(self.last.head.crc.get(), [&stored[..length]]) != u32::from_le_bytes(crc) {
            return Unpacked::Damaged;
        }
        self.expect_next();
        let (to, _) = self.last.as_mut_bytes().as_chunks_mut::<WORD_BYTES>();
        let mut rest = bits;
        for word in words.as_chunks::<WORD_BYTES>().0.iter().take(bits.count_ones() as usize) {
            to[rest.trailing_zeros() as usize] = *word;
            rest &= rest - 1;
        }
        Unpacked::Message(length)
    }

    /// Turns the last message into what is expected to follow it. Returns its CRC.
    fn expect_next(&mut self) -> u32 {
        let head = &mut self.last.head;
        head.number.set(head.number.get().wrapping_add(1));
        let crc = head.crc.get();
        head.crc.set(0);
        crc
    }
}

/// Offset of the CRC in a stored message.
fn crc_offset(bits: u64) -> usize {
    BITS_BYTES + (bits & (CRC_BIT - 1)).count_ones() as usize * WORD_BYTES
}

/// One bit for each word that differs, the lowest for the first.
fn differences(a: &Event, b: &Event) -> u64 {
    let a: &[[u32; 8]; WORDS / 8] = zerocopy::transmute_ref!(a);
    let b: &[[u32; 8]; WORDS / 8] = zerocopy::transmute_ref!(b);
    a.iter().zip(b).rev().fold(0, |bits, (a, b)| {
        let equal = u32x8::new(*a).simd_eq(u32x8::new(*b)).to_bitmask();
        bits << 8 | u64::from(!equal & 0xFF)
    })
}
