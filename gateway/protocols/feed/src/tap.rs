//! Tap: copies the packets of the lines to another thread of this process.
//!
//! A ring of 64-byte granules with one writer and one reader. The hot thread copies a packet into
//! it and continues. If the ring is full, the packet is dropped and counted; the reader notices the
//! gap in the sequence and recovers like any subscriber, or from the history. A tap starts closed.
//! While it is closed, a packet costs the hot thread only the check of a flag.

use crate::publisher::Lines;
use marketdata::packet::PACKET_BYTES_MAX;
use sbe_schemas::types::PacketHeader;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use sys::populate;
use sys::threads::clock::monotonic_ns;
use sys::threads::lag::LagMeter;
use zerocopy::FromBytes;

const GRANULE_BYTES: usize = 64;
/// Bytes of the length before a packet.
const LENGTH_BYTES: usize = 2;
/// Granules of the longest packet.
const GRANULES_MAX: usize = (LENGTH_BYTES + PACKET_BYTES_MAX).div_ceil(GRANULE_BYTES);

type Granule = [u8; GRANULE_BYTES];

/// State shared by both ends.
#[derive(Default)]
struct Shared {
    is_open: AtomicBool,
    dropped: AtomicU64,
    /// The sequence after the last message that was offered.
    offered: OwnCacheLine,
    /// The same for the messages that the reader has applied; 0: none since the tap opened.
    applied: OwnCacheLine,
    /// The reader has applied everything that was offered by this monotonic time.
    current_at: OwnCacheLine,
    /// How long applied messages have waited in the reader.
    queued_ns: OwnCacheLine,
}

/// So that the reader's stores do not slow the hot thread.
#[derive(Default)]
#[repr(align(64))]
struct OwnCacheLine(AtomicU64);

/// What monitoring reads of a tap, also while its reader is stuck.
#[derive(Clone)]
pub struct TapGauge(Arc<Shared>);

impl TapGauge {
    /// See [`TapOut::dropped`].
    pub fn dropped(&self) -> u64 {
        self.0.dropped.load(Ordering::Relaxed)
    }

    /// Published messages that the reader has yet to apply. 0 while it follows no feed.
    pub fn lag_messages(&self) -> u64 {
        let applied = self.0.applied.0.load(Ordering::Relaxed);
        if applied == 0 || !self.0.is_open.load(Ordering::Relaxed) {
            return 0;
        }
        self.0.offered.0.load(Ordering::Relaxed).saturating_sub(applied)
    }

    /// How late the reader passes messages on, at the monotonic time `now`.
    pub fn lag_ns(&self, now: u64) -> u64 {
        let queued_ns = self.0.queued_ns.0.load(Ordering::Relaxed);
        if self.lag_messages() == 0 {
            return queued_ns;
        }
        queued_ns + now.saturating_sub(self.0.current_at.0.load(Ordering::Relaxed))
    }
}

/// The writing end, a destination of the publisher.
pub struct TapIn {
    ring: rtrb::Producer<Granule>,
    scratch: [Granule; GRANULES_MAX],
    shared: Arc<Shared>,
}

/// The reading end, which also opens and closes the tap.
pub struct TapOut {
    ring: rtrb::Consumer<Granule>,
    lag: LagMeter,
    scratch: [Granule; GRANULES_MAX],
    shared: Arc<Shared>,
}

/// A closed tap with room for `packets` packets of the largest size.
pub fn tap(packets: usize) -> (TapIn, TapOut) {
    let (producer, consumer) =
        populate::allocations_of(|| rtrb::RingBuffer::new(packets.max(1) * GRANULES_MAX));
    let shared = Arc::<Shared>::default();
    let scratch = [[0; GRANULE_BYTES]; GRANULES_MAX];
    let into = TapIn { ring: producer, scratch, shared: Arc::clone(&shared) };
    (into, TapOut { ring: consumer, lag: LagMeter::default(), scratch, shared })
}

/// All taps of a channel.
impl Lines for Vec<TapIn> {
    #[inline]
    fn send(&mut self, packet: &[u8]) {
        self.iter_mut().for_each(|tap| tap.send(packet));
    }
}

impl Lines for TapIn {
    #[inline]
    fn send(&mut self, packet: &[u8]) {
        if self.shared.is_open.load(Ordering::Acquire) {
            self.push(packet);
        }
    }
}

impl TapIn {
    /// Whether so many packets of any size can be sent now without a loss.
    pub fn has_room(&self, packets: usize) -> bool {
        !self.is_read() || self.ring.slots() >= packets * GRANULES_MAX
    }

    pub(crate) fn is_read(&self) -> bool {
        self.shared.is_open.load(Ordering::Acquire) && !self.ring.is_abandoned()
    }

    /// For monitoring.
    pub fn gauge(&self) -> TapGauge {
        TapGauge(Arc::clone(&self.shared))
    }

    fn push(&mut self, packet: &[u8]) {
        if let Ok((header, _)) = PacketHeader::ref_from_prefix(packet) {
            let next = header.sequence.get().wrapping_add(header.message_count.get().into());
            self.shared.offered.0.store(next, Ordering::Relaxed);
        }
        let granules = (LENGTH_BYTES + packet.len()).div_ceil(GRANULE_BYTES);
        let bytes = self.scratch.as_flattened_mut();
        let chunk = self.ring.write_chunk_uninit(granules);
        let (Some(into), Ok(chunk)) =
            (bytes.get_mut(LENGTH_BYTES..LENGTH_BYTES + packet.len()), chunk)
        else {
            self.shared.dropped.fetch_add(1, Ordering::Relaxed);
            return;
        };
        into.copy_from_slice(packet);
        bytes[..LENGTH_BYTES].copy_from_slice(&(packet.len() as u16).to_le_bytes());
        chunk.fill_from_iter(self.scratch.iter().copied().take(granules));
    }
}

impl TapOut {
    /// Opens or closes the tap. A change discards the packets in it.
    pub fn set_open(&mut self, is_open: bool) {
        if self.shared.is_open.swap(is_open, Ordering::AcqRel) != is_open {
            while self.next_packet().is_some() {}
            self.report_progress(None, 0);
        }
    }

    /// The next packet; `None`: the tap is empty.
    pub fn next_packet(&mut self) -> Option<&[u8]> {
        let first = self.ring.peek().ok()?;
        let length = usize::from(u16::from_le_bytes([first[0], first[1]]));
        let granules = (LENGTH_BYTES + length).div_ceil(GRANULE_BYTES);
        let chunk = self.ring.read_chunk(granules).expect("a packet is offered as a whole");
        let (a, b) = chunk.as_slices();
        self.scratch[..a.len()].copy_from_slice(a);
        self.scratch[a.len()..granules].copy_from_slice(b);
        chunk.commit_all();
        Some(&self.scratch.as_flattened()[LENGTH_BYTES..LENGTH_BYTES + length])
    }

    /// [`Self::report_applied`] with the lag in time, once in each turn. The oldest applied message
    /// that is not passed on yet has waited for `queued_ns`.
    pub fn report_progress(&mut self, next: Option<u64>, queued_ns: u64) {
        let offered = self.shared.offered.0.load(Ordering::Relaxed);
        let current_at = self.lag.current_at(monotonic_ns(), next.unwrap_or(offered), offered);
        self.shared.current_at.0.store(current_at, Ordering::Relaxed);
        self.shared.queued_ns.0.store(queued_ns, Ordering::Relaxed);
        self.report_applied(next);
    }

    /// The reader has applied the messages before `next`; `None`: it has had none yet.
    pub fn report_applied(&self, next: Option<u64>) {
        self.shared.applied.0.store(next.unwrap_or(0), Ordering::Relaxed);
    }

    /// Packets dropped since the start because the ring was full.
    pub fn dropped(&self) -> u64 {
        self.shared.dropped.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packets_come_out_whole_and_in_order_over_many_rounds_of_the_ring() {
        let (mut into, mut out) = tap(3);
        out.set_open(true);
        for round in 0..500_usize {
            let lengths = [32, 62 + round % 4, 1 + round * 7 % PACKET_BYTES_MAX];
            for (n, length) in lengths.iter().enumerate() {
                into.send(&vec![(round + n) as u8; *length]);
            }
            for (n, length) in lengths.iter().enumerate() {
                let packet = out.next_packet().unwrap();
                assert_eq!(packet, vec![(round + n) as u8; *length]);
            }
            assert!(out.next_packet().is_none());
        }
        assert_eq!(out.dropped(), 0);
    }

    #[test]
    fn only_a_tap_that_is_read_can_lack_room() {
        let (mut into, mut out) = tap(2);
        out.set_open(true);
        into.send(&[1; 10]);
        assert!(into.has_room(1) && !into.has_room(2));
        out.set_open(false);
        assert!(into.has_room(3));
        out.set_open(true);
        assert!(!into.has_room(3));
        drop(out);
        assert!(into.has_room(3));
    }

    #[test]
    fn what_finds_no_room_is_dropped_and_counted() {
        let (mut into, mut out) = tap(2);
        out.set_open(true);
        for n in 0..5 {
            into.send(&[n; PACKET_BYTES_MAX]);
        }
        assert_eq!(out.dropped(), 3);
        assert_eq!(out.next_packet().unwrap()[0], 0);
        into.send(&[9; PACKET_BYTES_MAX]);
        assert_eq!(out.next_packet().unwrap()[0], 1);
        assert_eq!(out.next_packet().unwrap()[0], 9);
        into.send(&[1; GRANULES_MAX * GRANULE_BYTES]);
        assert!(out.next_packet().is_none(), "longer than any packet");
        assert_eq!(out.dropped(), 4);
    }

    #[test]
    fn the_lag_of_a_stuck_reader_grows_also_with_dropped_packets() {
        let (mut into, mut out) = tap(1);
        let gauge = into.gauge();
        out.set_open(true);
        out.report_progress(Some(1), 0);
        let later = monotonic_ns() + 5_000_000_000;
        assert_eq!(gauge.lag_ns(later), 0, "a quiet feed is not late");
        for sequence in 1..=5 {
            let mut packet =
                marketdata::packet::PacketBuffer::new(1, 1, sbe_schemas::types::PacketFlags::EMPTY);
            packet.push(&[0; 1000], sequence, 0);
            into.send(packet.finish());
        }
        assert_eq!([gauge.lag_messages(), gauge.dropped()], [5, 4]);
        assert!(gauge.lag_ns(later) >= 5_000_000_000);
        out.report_applied(Some(5));
        assert_eq!(gauge.lag_messages(), 1);
        out.set_open(false);
        assert_eq!(gauge.lag_messages(), 0);
    }

    #[test]
    fn a_closed_tap_takes_nothing_and_an_opened_one_begins_empty() {
        let (into, mut out) = tap(1);
        let mut taps = vec![into];
        taps.send(b"nobody wants it");
        out.set_open(true);
        assert!(out.next_packet().is_none());
        taps.send(b"old");
        out.set_open(false);
        taps.send(b"nobody wants it");
        out.set_open(true);
        assert!(out.next_packet().is_none());
        taps.send(b"new");
        out.set_open(true);
        assert_eq!(out.next_packet(), Some(&b"new"[..]), "it was open");
        assert_eq!(out.dropped(), 0);
    }
}
