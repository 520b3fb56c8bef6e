//! The snapshot channel: whole books for subscribers that join late or have lost messages.
//!
//! Snapshots have their own channel and sequence. Each one has the last incremental message that it
//! includes, so a subscriber knows where to continue. They are taken from the shadow engine between
//! two batches. Next: `packed_book.rs`.

use super::packed_book::{PackedBook, PlaceInCycle};
use crate::packet::PacketBuffer;
use engine::Engine;
use engine::state::partitions::foreign_home;
use prefetch_index::prefetch_index;
use sbe_schemas::types::PacketFlags;

/// Each price level has its own memory, which is prefetched so many levels before its turn.
const PARTS_AHEAD: usize = 4;

/// Sends snapshot cycles.
pub struct SnapshotCycle {
    packet: PacketBuffer,
    sequence: u64,
    cycle: u32,
    /// Log time of the cycle.
    time: u64,
    /// By instrument. That of a foreign instrument has no messages.
    books: Vec<PackedBook>,
    next: Cursor,
}

/// The next message to send.
#[derive(Clone, Copy, Default)]
struct Cursor {
    book: usize,
    part: usize,
    offset: usize,
}

impl SnapshotCycle {
    /// For this channel.
    pub fn new(channel: u16, epoch: u32) -> Self {
        let packet = PacketBuffer::new(channel, epoch, PacketFlags::SNAPSHOT);
        Self { packet, sequence: 1, cycle: 0, time: 0, books: Vec::new(), next: Cursor::default() }
    }

    /// Packs all books and calls `send` for each packet.
    pub fn run(&mut self, engine: &Engine, mut send: impl FnMut(&[u8])) {
        self.begin(engine, || {});
        while let Some(packet) = self.next_packet() {
            send(packet);
        }
    }

    /// Begins a cycle with the books of this moment. It calls `pause` between short stretches of
    /// work, and returns the number of orders that it had to encode.
    #[doc(hidden)]
    pub fn begin(&mut self, engine: &Engine, mut pause: impl FnMut()) -> usize {
        self.cycle = self.cycle.wrapping_add(1);
        self.time = engine.now();
        self.next = Cursor::default();
        self.books.resize_with(engine.instruments().len(), PackedBook::default);
        let is_own = |at: usize| foreign_home(engine, at).is_none();
        let last = (0..self.books.len()).rfind(|at| is_own(*at));
        let mut encoded = 0;
        for (at, book) in self.books.iter_mut().enumerate() {
            if is_own(at) {
                let place = PlaceInCycle { cycle: self.cycle, is_last: Some(at) == last };
                encoded += book.update(engine, at, place, &mut pause);
            } else {
                *book = PackedBook::default();
            }
            pause();
        }
        encoded
    }

    /// Whether the cycle has further packets.
    #[doc(hidden)]
    pub fn is_sending(&self) -> bool {
        self.next.book < self.books.len()
    }

    /// `None`: the cycle has ended.
    #[doc(hidden)]
    pub fn next_packet(&mut self) -> Option<&[u8]> {
        self.packet.clear();
        while let Some(book) = self.books.get(self.next.book) {
            let Some(part) = book.part(self.next.part) else {
                self.next = Cursor { book: self.next.book + 1, part: 0, offset: 0 };
                continue;
            };
            if let Some(later) = book.part(self.next.part + PARTS_AHEAD) {
                prefetch_index(later, 0);
            }
            while let Some((length, rest)) = part[self.next.offset..].split_first() {
                let message = &rest[..usize::from(*length)];
                if !self.packet.fits(message.len()) {
                    return Some(self.packet.finish());
                }
                self.packet.push(message, self.sequence, self.time);
                self.sequence += 1;
                self.next.offset += 1 + message.len();
            }
            self.next.part += 1;
            self.next.offset = 0;
        }
        if self.packet.is_empty() { None } else { Some(self.packet.finish()) }
    }
}
