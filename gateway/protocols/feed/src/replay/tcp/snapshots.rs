//! The snapshot channel over TCP: each connection gets whole cycles at its own pace.
//!
//! A cycle is larger than a connection's buffer, so it is kept while a connection reads it. A
//! connection that has finished one continues with the newest, and so skips those in between.

use crate::replay::control::{Framed, OPEN, next_framed, push_framed};
use crate::replay::rate_limit::Bucket;
use crate::replay::tcp::{PIECE_BYTES, PIECE_ROOM, Peer, State, TcpReplay};
use marketdata::packet::Packet;
use sbe_schemas::market_data as md;
use sys::Disk;

/// Bounds the memory that slow readers hold.
const CYCLES_MAX: usize = 4;

/// A connection with a request for the snapshot channel.
pub(super) struct SnapshotReader {
    cursor: Cursor,
    bucket: Bucket,
}

#[derive(Clone, Copy, Default)]
struct Cursor {
    cycle: u64,
    offset: usize,
}

struct Cycle {
    number: u64,
    /// Its packets so far, with their frames.
    bytes: Vec<u8>,
    has_ended: bool,
}

/// The newest cycle, and before it those that are being read.
#[derive(Default)]
pub(super) struct Cycles {
    kept: Vec<Cycle>,
    begun: u64,
}

impl Cycles {
    /// `is_read`: whether a connection is in the cycle with this number.
    fn push(&mut self, packet: &[u8], is_read: impl Fn(u64) -> bool) {
        if self.kept.last().is_none_or(|newest| newest.has_ended) {
            self.kept.retain(|cycle| is_read(cycle.number));
            // The slowest readers finish theirs, and fast ones may still be in the last.
            if self.kept.len() == CYCLES_MAX {
                self.kept.remove(CYCLES_MAX - 2);
            }
            self.begun += 1;
            self.kept.push(Cycle { number: self.begun, bytes: Vec::new(), has_ended: false });
        }
        let newest = self.kept.last_mut().expect("a cycle has begun");
        push_framed(packet, &mut newest.bytes);
        newest.has_ended = Packet::parse(packet).is_ok_and(|packet| packet.ends_snapshot_cycle());
    }

    fn end(&self) -> Cursor {
        let end_of = |cycle: &Cycle| Cursor { cycle: cycle.number, offset: cycle.bytes.len() };
        self.kept.last().map(end_of).unwrap_or_default()
    }

    /// The next whole packets, of at most `bytes_max` bytes.
    fn read(&self, cursor: &mut Cursor, bytes_max: usize) -> &[u8] {
        let Some(newest) = self.kept.last() else { return &[] };
        let own = self.kept.iter().find(|cycle| cycle.number == cursor.cycle);
        let cycle = own.filter(|own| cursor.offset < own.bytes.len()).unwrap_or(newest);
        if cycle.number != cursor.cycle {
            *cursor = Cursor { cycle: cycle.number, offset: 0 };
        }
        let unread = &cycle.bytes[cursor.offset..];
        let allowed = &unread[..bytes_max.min(unread.len())];
        let mut length = 0;
        while let Framed::Packet(_, framed_bytes) = next_framed(&allowed[length..]) {
            length += framed_bytes;
        }
        cursor.offset += length;
        &unread[..length]
    }
}

impl<D: Disk> TcpReplay<D> {
    /// Takes the next packet of the snapshot channel.
    pub(in crate::replay) fn on_snapshot(&mut self, packet: &[u8]) {
        if self.has_snapshot_readers() {
            let is_read = |cycle| readers(&self.peers).any(|reader| reader.cursor.cycle == cycle);
            self.cycles.push(packet, is_read);
        }
    }

    pub(in crate::replay) fn has_snapshot_readers(&self) -> bool {
        readers(&self.peers).next().is_some()
    }

    pub(super) fn drop_unread_cycles(&mut self) {
        if !self.cycles.kept.is_empty() && !self.has_snapshot_readers() {
            self.cycles.kept.clear();
        }
    }

    /// Snapshots have no history, so only a request without a range is one for their channel.
    pub(super) fn is_for_snapshots(&self, request: &md::ReplayRequest) -> bool {
        request.channel.get() == self.settings.channel + 1
            && matches!(request.from.get(), 0 | OPEN)
            && request.to.get() == OPEN
    }

    pub(super) fn begin_snapshots(
        &mut self,
        peer: &mut Peer<D>,
        request_id: u32,
        now: u64,
        utc: u64,
    ) {
        self.counts.requests += 1;
        let reader = SnapshotReader { cursor: self.cycles.end(), bucket: self.new_bucket(now) };
        peer.state = State::Snapshots(reader);
        let begin =
            md::ReplayBegin { request_id: request_id.into(), from: OPEN.into(), to: OPEN.into() };
        self.send(peer, &begin, utc);
    }

    /// Sends one piece, if there is room and the rate limit allows it. Returns the bytes sent.
    pub(super) fn send_snapshots(&mut self, peer: &mut Peer<D>, now: u64) -> usize {
        let State::Snapshots(reader) = &mut peer.state else { return 0 };
        if self.transport.reserve(peer.conn, PIECE_ROOM).is_none() {
            return 0;
        }
        let allowed = reader.bucket.take(PIECE_BYTES as u64, now);
        let packets = self.cycles.read(&mut reader.cursor, allowed as usize);
        let bytes = packets.len();
        reader.bucket.give_back(allowed - bytes as u64);
        self.piece.clear();
        self.piece.extend_from_slice(packets);
        self.commit(peer);
        bytes
    }
}

fn readers<D: Disk>(peers: &[Option<Peer<D>>]) -> impl Iterator<Item = &SnapshotReader> {
    peers.iter().flatten().filter_map(|peer| match &peer.state {
        State::Snapshots(reader) => Some(reader),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use marketdata::packet::PacketBuffer;
    use sbe_schemas::header::Message;
    use sbe_schemas::types::PacketFlags;

    const CYCLE_PACKETS: u64 = 10;

    fn packet(sequence: u64) -> Vec<u8> {
        let last_of_cycle = u8::from(sequence % CYCLE_PACKETS == CYCLE_PACKETS - 1);
        let mut message = [0; 64];
        let end = md::SnapshotEnd { last_of_cycle, ..md::SnapshotEnd::ZERO };
        let length = end.encode(&mut message).unwrap();
        let mut packet = PacketBuffer::new(2, 1, PacketFlags::SNAPSHOT);
        packet.push(&message[..length], sequence, 0);
        packet.finish().to_vec()
    }

    #[test]
    fn readers_of_any_pace_get_whole_cycles_in_bounded_memory_and_a_fast_one_gets_all() {
        let intervals = [1, 3, 7, 11, 13, 17, 29];
        let mut cycles = Cycles::default();
        let mut cursors = intervals.map(|_| cycles.end());
        let mut received = intervals.map(|_| Vec::new());
        for sequence in 0..5000 {
            cycles.push(&packet(sequence), |cycle| cursors.iter().any(|it| it.cycle == cycle));
            assert!(cycles.kept.len() <= CYCLES_MAX);
            for reader in (0..intervals.len()).filter(|it| sequence % intervals[*it] == 0) {
                let bytes = cycles.read(&mut cursors[reader], packet(0).len() + 20);
                if let Framed::Packet(packet, length) = next_framed(bytes) {
                    assert_eq!(length, bytes.len());
                    received[reader].push(Packet::parse(packet).unwrap().header.sequence.get());
                }
            }
        }
        assert_eq!(received[0], Vec::from_iter(0..5000));
        for sequences in received {
            let is_cycle =
                |run: &[u64]| run[0].is_multiple_of(CYCLE_PACKETS) && run[9] == run[0] + 9;
            assert!(sequences.is_sorted() && sequences.windows(10).any(is_cycle), "{sequences:?}");
        }
    }
}
