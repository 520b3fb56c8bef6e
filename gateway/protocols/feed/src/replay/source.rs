//! Serves messages by sequence, as packets: from the window if it has them, otherwise from the
//! history.
//!
//! A reader has no state except the next sequence. The next message is either in the window or in
//! the history, so no special step leads from old messages to live ones.

use crate::replay::control::FRAMED_BYTES_MAX;
use crate::replay::recent_packets::Window;
use marketdata::packet::{FRAME_BYTES, HEADER_BYTES, Packet, PacketBuffer};
use sbe_schemas::types::PacketFlags;
use storage::derived::feed_history::{HistoryError, HistoryReader, Limit, Stored};
use sys::Disk;

/// Overhead of a message that is sent as its own packet on TCP, doubled.
const MESSAGE_COST: usize = 2 * (HEADER_BYTES + 2 * FRAME_BYTES);

const _: () = assert!(FRAMED_BYTES_MAX / 2 >= Limit::BYTES_MIN);

/// Builds packets from single messages. A packet ends when it is full or when another batch begins.
pub struct Repacker(PacketBuffer, u64);

impl Repacker {
    /// Packets of this channel, marked as resent.
    pub fn new(channel: u16, epoch: u32) -> Self {
        Self(PacketBuffer::new(channel, epoch, PacketFlags::RETRANSMISSION), 0)
    }

    /// Sends message `from` and those after it, within `limit`. Returns how many.
    pub fn read<D: Disk>(
        &mut self,
        reader: &mut HistoryReader<D>,
        from: u64,
        limit: Limit,
        send: &mut impl FnMut(&[u8]),
    ) -> Result<u64, HistoryError> {
        let given = reader.read(from, limit, |stored| self.push(stored, send));
        self.close(send);
        given
    }

    fn push(&mut self, stored: Stored<'_>, send: &mut impl FnMut(&[u8])) {
        if !self.0.fits(stored.message.len()) || stored.time != self.1 {
            self.close(send);
        }
        self.1 = stored.time;
        self.0.push(stored.message, stored.seq, stored.time);
    }

    fn close(&mut self, send: &mut impl FnMut(&[u8])) {
        if !self.0.is_empty() {
            send(self.0.finish());
        }
        self.0.clear();
    }
}

/// Source of messages.
pub struct Supply {
    /// The newest packets.
    pub window: Window,
    /// The history reaches up to the window, so a message that is missing now will not come. After
    /// a start the end of the history is written again; until then missing messages can still
    /// appear.
    pub is_whole: bool,
    /// The views are still reading the day from the history, or have no books.
    pub(super) are_views_past: bool,
    repacker: Repacker,
}

impl Supply {
    /// For this channel, with `packets` packets in the window.
    pub fn new(channel: u16, epoch: u32, packets: usize) -> Self {
        Self {
            window: Window::new(packets),
            is_whole: false,
            are_views_past: false,
            repacker: Repacker::new(channel, epoch),
        }
    }

    /// Sends messages `from` to `to` in packets of at most `bytes` in total, including frames. If
    /// `bytes` is less than the longest packet, nothing is sent. Returns the first message that was
    /// not sent.
    ///
    /// # Errors
    /// See [`HistoryError`]: message `from` is not available.
    pub fn give<D: Disk>(
        &mut self,
        reader: &mut HistoryReader<D>,
        (from, to): (u64, u64),
        bytes: usize,
        mut send: impl FnMut(&[u8]),
    ) -> Result<u64, HistoryError> {
        let mut next = from;
        let mut left = bytes;
        while next <= to && left >= FRAMED_BYTES_MAX {
            let before = next;
            let have = left;
            let mut count = |packet: &[u8]| {
                left = left.saturating_sub(FRAME_BYTES + packet.len());
                send(packet);
            };
            if self.window.packet_of(next).is_some() {
                next = self.give_window(next, to, &mut count);
            } else {
                if self.window.next().is_none_or(|end| next >= end) {
                    break;
                }
                // In the worst case each message is its own packet.
                let limit = Limit {
                    messages: (to - next).saturating_add(1).min((have / MESSAGE_COST) as u64),
                    bytes: have / 2,
                };
                match self.repacker.read(reader, next, limit, &mut count) {
                    Err(error) if next == from => return Err(error),
                    Err(_) => break,
                    Ok(given) => next += given,
                }
            }
            if next == before {
                break; // The history does not have it yet.
            }
        }
        Ok(next)
    }

    /// The packet with message `from`. It is sent unchanged if `from` is its first message and `to`
    /// is not before its last.
    fn give_window(&mut self, from: u64, to: u64, send: &mut impl FnMut(&[u8])) -> u64 {
        let Some(bytes) = self.window.packet_of(from) else { return from };
        let Ok(packet) = Packet::parse(bytes) else { return from };
        let first = packet.header.sequence.get();
        let end = first + u64::from(packet.header.message_count.get());
        if first == from && end - 1 <= to {
            send(bytes);
            return end;
        }
        let time = packet.header.time.get();
        for (seq, message) in (first..).zip(packet.messages()) {
            if (from..=to).contains(&seq) {
                self.repacker.push(Stored { seq, time, message }, send);
            }
        }
        self.repacker.close(send);
        end.min(to.saturating_add(1))
    }
}
