//! Joins consecutive packets of the lines, because unicast pays for each packet and subscriber.
//!
//! It has no clock and never waits: the caller flushes it as soon as no further packet is there. A
//! packet is never divided, and one that has no partner leaves unchanged. Next: `unicast.rs`.

use marketdata::packet::{HEADER_BYTES, PACKET_BYTES_MAX};
use sbe_schemas::types::{PacketFlags, PacketHeader};
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use zerocopy::FromBytes;

/// Log time between the first and the last packet that are joined.
const SPAN_NS_MAX: u64 = 5 * NS_PER_MS;

/// The joiner; see the top of this file.
#[derive(Default)]
pub(crate) struct Joiner {
    /// A complete packet, or empty.
    open: Vec<u8>,
}

impl Joiner {
    /// Takes a valid packet. If it does not continue the earlier ones, they go to `send`.
    pub(crate) fn push(&mut self, packet: &[u8], send: impl FnOnce(&[u8])) {
        if self.open.len() + packet.len() <= PACKET_BYTES_MAX + HEADER_BYTES
            && let Ok((open, _)) = PacketHeader::mut_from_prefix(&mut self.open)
            && let Ok((next, messages)) = PacketHeader::ref_from_prefix(packet)
            && continues(open, next)
        {
            open.message_count += next.message_count;
            self.open.extend_from_slice(messages);
            return;
        }
        self.flush(send);
        self.open.extend_from_slice(packet);
    }

    pub(crate) fn flush(&mut self, send: impl FnOnce(&[u8])) {
        if !self.open.is_empty() {
            send(&self.open);
            self.open.clear();
        }
    }
}

fn continues(open: &PacketHeader, next: &PacketHeader) -> bool {
    let end = open.sequence.get().checked_add(open.message_count.get().into());
    let span_ns = next.time.get().checked_sub(open.time.get());
    has_live_messages(open)
        && has_live_messages(next)
        && next.channel == open.channel
        && next.epoch == open.epoch
        && end == Some(next.sequence.get())
        && span_ns.is_some_and(|span_ns| span_ns <= SPAN_NS_MAX)
        // Subscribers assign a trade to a candle and to a trading day by its packet's time.
        && next.time.get() / NS_PER_S == open.time.get() / NS_PER_S
}

fn has_live_messages(header: &PacketHeader) -> bool {
    header.flags == PacketFlags::EMPTY
        && header.message_count.get() > 0
        && usize::from(header.header_length.get()) == HEADER_BYTES
}

#[cfg(test)]
mod tests {
    use super::*;
    use marketdata::packet::PacketBuffer;
    use std::ops::Range;

    fn packet(sequences: Range<u64>, time: u64) -> Vec<u8> {
        let mut packet = PacketBuffer::new(1, 1, PacketFlags::EMPTY);
        packet.heartbeat(sequences.start, time);
        sequences.for_each(|sequence| packet.push(&[sequence as u8; 56], sequence, time));
        packet.finish().to_vec()
    }

    fn joined(packets: &[Vec<u8>]) -> Vec<Vec<u8>> {
        let mut joiner = Joiner::default();
        let mut sent = Vec::new();
        for packet in packets {
            joiner.push(packet, |bytes| sent.push(bytes.to_vec()));
        }
        joiner.flush(|bytes| sent.push(bytes.to_vec()));
        sent
    }

    #[test]
    fn a_joined_packet_has_the_first_time_and_ends_when_it_is_full_or_spans_five_milliseconds() {
        let single = |step_ns| Vec::from_iter((0..30).map(|n| packet(n..n + 1, n * step_ns)));
        assert_eq!(joined(&single(1)), [packet(0..24, 0), packet(24..30, 24)]);
        assert_eq!(packet(0..24, 0).len(), PACKET_BYTES_MAX);
        assert_eq!(joined(&single(250_000)), [packet(0..21, 0), packet(21..30, 5_250_000)]);
    }

    #[test]
    fn packets_that_do_not_continue_each_other_stay_as_they_are() {
        let time = NS_PER_S - 1;
        let changes: [fn(&mut PacketHeader); 7] = [
            |next| next.channel += 2,
            |next| next.epoch += 1,
            |next| next.sequence += 1,
            |next| next.sequence -= 1,
            |next| next.time += 1,
            |next| next.time -= 1,
            |next| next.flags = PacketFlags::SNAPSHOT,
        ];
        for change in changes {
            let mut packets = [packet(1..3, time), packet(3..4, time)];
            assert_eq!(joined(&packets), [packet(1..4, time)]);
            change(PacketHeader::mut_from_prefix(&mut packets[1]).unwrap().0);
            assert_eq!(joined(&packets), packets);
        }
        let around_a_heartbeat = [packet(1..3, 0), packet(3..3, 0), packet(3..4, 0)];
        assert_eq!(joined(&around_a_heartbeat), around_a_heartbeat);
    }
}
