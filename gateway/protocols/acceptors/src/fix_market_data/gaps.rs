//! Passes the feed's packets to the books, and reads from the history what the tap has dropped.
//!
//! A large auction is published faster than this thread can read it. A snapshot would restore the
//! books, but not the trades.

use feed::replay::source::Repacker;
use feed::tap::TapOut;
use marketdata::Line;
use marketdata::packet::Packet;
use std::path::Path;
use storage::derived::feed_history::{HistoryReader, Limit};
use sys::RealDisk;

/// Messages read at once; they count as so many packets.
const PIECE_MESSAGES: u64 = 1024;
const PIECE_PACKETS: usize = 64;
/// A longer gap is left to a snapshot.
const GAP_MESSAGES_MAX: u64 = 1 << 26;
/// How long the history may stand still before the gap is left to a snapshot. Its writer also
/// stores every report of the auction.
const TIMEOUT_NS: u64 = 60_000_000_000;
/// Pause at the end of the history.
const POLL_NS: u64 = 20_000_000;

/// A receiver of the packets, in their order.
pub(super) trait Follower {
    /// Channel, epoch and next sequence, once it has had a packet.
    fn position(&self) -> Option<((u16, u32), u64)>;
    fn take(&mut self, line: Line, packet: &[u8], now: u64);
}

#[derive(Default)]
pub(super) struct Gaps {
    history: Option<HistoryReader>,
    /// The first packet after the gap; empty: there is no gap.
    held: Vec<u8>,
    deadline: u64,
    next_poll: u64,
}

impl Gaps {
    pub(super) fn open(&mut self, data: &Path) {
        self.history = Some(HistoryReader::open(RealDisk, data));
    }

    pub(super) fn expire_interval(&mut self) {
        self.next_poll = 0;
    }

    pub(super) fn clear(&mut self) {
        self.held.clear();
    }

    /// Applies the next packet, or the next piece of a gap. Returns how many packets; 0: none is
    /// there yet.
    pub(super) fn advance(
        &mut self,
        tap: &mut TapOut,
        books: &mut impl Follower,
        now: u64,
    ) -> usize {
        if self.held.is_empty() {
            let Some(packet) = tap.next_packet() else { return 0 };
            if self.history.is_none() || missing_before(packet, books).is_none() {
                books.take(Line::A, packet, now);
                return 1;
            }
            self.held.extend_from_slice(packet);
            self.deadline = now + TIMEOUT_NS;
        }
        if now < self.next_poll {
            return 0;
        }
        match self.read_piece(books, now) {
            Some(0) if now < self.deadline => {
                self.next_poll = now + POLL_NS;
                0
            }
            Some(1..) => {
                self.deadline = now + TIMEOUT_NS;
                PIECE_PACKETS
            }
            _ => {
                books.take(Line::A, &self.held, now);
                self.held.clear();
                1
            }
        }
    }

    /// Reads a piece of the gap from the history. Returns the number of messages; `None`: the gap
    /// is closed, or cannot be.
    fn read_piece(&mut self, books: &mut impl Follower, now: u64) -> Option<u64> {
        let missing = missing_before(&self.held, books)?;
        let ((channel, epoch), next) = books.position()?;
        let limit = Limit { messages: missing.min(PIECE_MESSAGES), bytes: usize::MAX };
        let mut apply = |packet: &[u8]| books.take(Line::Tcp, packet, now);
        Repacker::new(channel, epoch)
            .read(self.history.as_mut()?, next, limit, &mut apply)
            .inspect_err(|error| {
                let text = format!("market data: FIX clients miss {missing} messages: {error}");
                problems::ProblemKind::FileAccessFails.raise_briefly("FIX market data", text);
            })
            .ok()
    }
}

/// The number of messages between the books and this packet, if the history can supply them.
fn missing_before(packet: &[u8], books: &impl Follower) -> Option<u64> {
    let header = Packet::parse(packet).ok()?.header;
    let ((_, epoch), next) = books.position()?;
    let missing = header.sequence.get().checked_sub(next)?;
    (header.epoch.get() == epoch && (1..=GAP_MESSAGES_MAX).contains(&missing)).then_some(missing)
}
