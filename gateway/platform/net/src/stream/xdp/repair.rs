//! Makes smoltcp retransmit a lost segment without waiting for its timer.
//!
//! smoltcp ignores selective acknowledgements, and retransmits after exactly three duplicates of an
//! acknowledgement. So it gets one that shows a loss that often. If the window is full, no later
//! segment can show that the retransmission was lost too, so the same is done once more after a while.

use arrayvec::ArrayVec;
use smoltcp::wire::{Ipv4Packet, TcpPacket, TcpSeqNumber};

use super::device::Segment;

const DUPLICATES: usize = 3;
/// On a path with a longer round trip, each loss costs one needless segment.
const PROBE_DELAY_NS: u64 = 10_000_000;
/// The two headers, with all options of TCP.
const ACK_BYTES_MAX: usize = 80;

/// An acknowledgement without data that has shown a loss.
pub(super) struct Repair {
    packet: ArrayVec<u8, ACK_BYTES_MAX>,
    /// The first byte that the peer lacks.
    pub(super) lost: TcpSeqNumber,
    pub(super) probe_due_ns: u64,
}

impl Repair {
    /// `None`: the segment has data.
    pub(super) fn of(ack: &Segment<'_>, now_ns: u64) -> Option<Self> {
        let ip = Ipv4Packet::new_unchecked(ack.packet);
        let packet = ack.packet.get(..ip.total_len().into())?.try_into().ok()?;
        let probe_due_ns = now_ns + PROBE_DELAY_NS;
        Some(Self { packet, lost: ack.tcp.ack_number(), probe_due_ns })
    }

    /// Calls `receive` with the packets after which smoltcp retransmits.
    pub(super) fn play(&self, mut receive: impl FnMut(&[u8])) {
        // A change of the window restarts its count of duplicates.
        let mut changed = self.packet.clone();
        let mut ip = Ipv4Packet::new_unchecked(&mut changed[..]);
        let mut tcp = TcpPacket::new_unchecked(ip.payload_mut());
        tcp.set_window_len(tcp.window_len() ^ 1);
        receive(&changed);
        (0..=DUPLICATES).for_each(|_| receive(&self.packet));
    }
}
