//! The way to one peer: its packet size, and what was sent on it.
//!
//! smoltcp takes the MTU and the initial sequence number from its interface, so each path has one.
//! The MTU falls on "fragmentation needed" (RFC 1191), and when large segments are lost repeatedly,
//! as behind a tunnel that filters ICMP (RFC 2923). It does not rise again.

use std::net::Ipv4Addr;

use smoltcp::iface::{Config, Interface};
use smoltcp::phy::{Checksum, Device, DeviceCapabilities, Medium};
use smoltcp::time::Instant;
use smoltcp::wire::{HardwareAddress, IpCidr, TcpPacket, TcpSeqNumber};

use super::window::Window;

/// The MTU of a new path, unless the interface has less. Orders gain nothing from jumbo frames.
pub(super) const MTU_FIRST: usize = 1500;
const MTU_MIN: usize = 576;
/// What a path falls to if a larger packet has been retransmitted twice.
const MTU_STEPS: [usize; 2] = [1280, MTU_MIN];
const HEADER_BYTES: usize = 40;

pub(super) struct Path {
    pub(super) ip: Interface,
    pub(super) sent: Sent,
    address: Ipv4Addr,
    mtu: usize,
}

impl Path {
    /// `seed` determines the initial sequence number. Allocates nothing.
    pub(super) fn new(address: Ipv4Addr, mtu: usize, seed: u64) -> Self {
        Self { ip: interface(address, mtu, seed), sent: Sent::default(), address, mtu }
    }

    /// Returns whether the MTU was higher.
    pub(super) fn lower_mtu(&mut self, mtu: usize) -> bool {
        let is_lower = mtu.max(MTU_MIN) < self.mtu;
        if is_lower {
            self.mtu = mtu.max(MTU_MIN);
            self.ip = interface(self.address, self.mtu, 0);
        }
        is_lower
    }

    /// Call after sending. Returns whether it has lowered the MTU.
    pub(super) fn avoid_black_hole(&mut self) -> bool {
        let Some(bytes) = self.sent.lost_bytes.take() else { return false };
        MTU_STEPS.into_iter().find(|step| *step < bytes).is_some_and(|step| self.lower_mtu(step))
    }
}

/// What the segments of a connection have told its peer.
#[derive(Default)]
pub(super) struct Sent {
    /// After the highest sequence number; `None` before the first segment.
    pub(super) next: Option<TcpSeqNumber>,
    pub(super) acknowledgement: TcpSeqNumber,
    pub(super) window: u16,
    /// The oldest number that the peer has not acknowledged.
    pub(super) oldest: TcpSeqNumber,
    /// Since the caller has last taken this count.
    pub(super) retransmissions: u64,
    pub(super) congestion: Window,
    /// The next retransmission may be needless, and says nothing about the MTU.
    pub(super) is_probing: bool,
    /// Of the segment at `oldest`.
    repeats: u8,
    /// What `next` was at the last of them.
    after_repeat: TcpSeqNumber,
    /// Size of a packet that has been lost twice.
    lost_bytes: Option<usize>,
}

impl Sent {
    pub(super) fn on_sent(&mut self, segment: &TcpPacket<&[u8]>) {
        let first = segment.seq_number();
        let length = segment.segment_len();
        self.acknowledgement = segment.ack_number();
        self.window = segment.window_len();
        let Some(next) = self.next else {
            self.oldest = first;
            self.next = Some(first + length);
            return;
        };
        self.next = Some(next.max(first + length));
        if length > 0 && first < next {
            self.retransmissions += 1;
            self.congestion.on_loss(next);
            if first == self.oldest && !std::mem::take(&mut self.is_probing) {
                self.repeats = self.repeats.saturating_add(1);
                self.after_repeat = next;
                self.lost_bytes = (self.repeats >= 2).then_some(HEADER_BYTES + length);
            }
        }
    }

    pub(super) fn on_acknowledged(&mut self, next: TcpSeqNumber) {
        if self.is_in_flight(next - 1) {
            self.congestion.on_acknowledged(next - self.oldest, next);
            self.oldest = next;
            self.repeats = 0;
        }
    }

    /// Whether `ack` shows that the oldest segment is lost: bytes that were sent after its last copy
    /// have arrived (RFC 2018).
    pub(super) fn is_lost_by(&self, ack: &TcpPacket<&[u8]>) -> bool {
        if ack.options().is_empty() || !ack.payload().is_empty() {
            return false;
        }
        let ranges = ack.selective_ack_ranges().unwrap_or_default().into_iter().flatten();
        let mut lasts = ranges.map(|(_, end)| TcpSeqNumber(end.cast_signed()) - 1);
        lasts
            .any(|last| self.is_in_flight(last) && (self.repeats == 0 || last >= self.after_repeat))
    }

    pub(super) fn is_in_flight(&self, seq: TcpSeqNumber) -> bool {
        let offset = |seq: TcpSeqNumber| seq.0.wrapping_sub(self.oldest.0).cast_unsigned();
        self.next.is_some_and(|next| offset(seq) < offset(next))
    }
}

fn interface(address: Ipv4Addr, mtu: usize, seed: u64) -> Interface {
    let mut config = Config::new(HardwareAddress::Ip);
    config.random_seed = seed;
    let mut ip = Interface::new(config, &mut Mtu(mtu), Instant::ZERO);
    ip.update_ip_addrs(|addresses| addresses.extend([IpCidr::new(address.into(), 32)]));
    ip
}

pub(super) fn capabilities(mtu: usize) -> DeviceCapabilities {
    let mut capabilities = DeviceCapabilities::default();
    capabilities.medium = Medium::Ip;
    capabilities.max_transmission_unit = mtu;
    capabilities.checksum.tcp = Checksum::None; // See `device.rs`.
    capabilities
}

/// A device from which a new interface only reads the MTU.
struct Mtu(usize);

impl Device for Mtu {
    type RxToken<'a> = super::device::Received<'a>;
    type TxToken<'a> = &'a mut super::device::Device<'a>;

    fn receive(&mut self, _: Instant) -> Option<(Self::RxToken<'_>, Self::TxToken<'_>)> {
        None
    }

    fn transmit(&mut self, _: Instant) -> Option<Self::TxToken<'_>> {
        None
    }

    fn capabilities(&self) -> DeviceCapabilities {
        capabilities(self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn send(path: &mut Path, seq: i32, bytes: usize) {
        let mut segment = TcpPacket::new_unchecked(vec![0; 20 + bytes]);
        segment.set_header_len(20);
        segment.set_seq_number(TcpSeqNumber(seq));
        path.sent.on_sent(&TcpPacket::new_unchecked(&segment.into_inner()[..]));
        path.avoid_black_hole();
    }

    #[test]
    fn only_a_large_segment_that_is_lost_twice_lowers_the_mtu() {
        let mut path = Path::new(Ipv4Addr::new(192, 0, 2, 1), MTU_FIRST, 1);
        let start = i32::MAX - 100;
        (0..5).for_each(|_| send(&mut path, start, 500));
        assert_eq!((path.mtu, path.sent.retransmissions), (1500, 4));
        let next = start.wrapping_add(500);
        path.sent.on_acknowledged(TcpSeqNumber(next));
        let mtus = [1460, 1460, 1460, 1240, 536].map(|bytes| {
            send(&mut path, next, bytes);
            path.mtu
        });
        assert_eq!(mtus, [1500, 1500, 1280, 576, 576]);
        let is_in_flight = |offset| path.sent.is_in_flight(TcpSeqNumber(next.wrapping_add(offset)));
        assert_eq!([-1, 0, 1459, 1460].map(is_in_flight), [false, true, true, false]);
    }
}
