//! Presents a queue to smoltcp as a point-to-point IP link to one peer.
//!
//! The caller names the next hop, so the stack needs neither routes nor ARP.

use std::net::SocketAddrV4;

use smoltcp::phy::{self, DeviceCapabilities};
use smoltcp::time::Instant;
use smoltcp::wire::{
    IPV4_HEADER_LEN, Icmpv4Packet, IpProtocol, Ipv4Packet, TcpPacket, TcpSeqNumber,
};

use super::path::{MTU_FIRST, Sent, capabilities};
use crate::af_xdp::sender::Sender;
use crate::checksum::{checksum, sum};
use crate::multicast::frame::Mac;

const ETHERNET_BYTES: usize = 14;

/// Identifies a connection to the transport's address.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct FlowKey {
    pub(super) peer: SocketAddrV4,
    pub(super) port: u16,
}

/// A frame that the XDP program has redirected. smoltcp verifies the checksum of its IP header.
pub(super) struct Segment<'a> {
    pub(super) key: FlowKey,
    pub(super) source: Mac,
    pub(super) packet: &'a [u8],
    pub(super) tcp: TcpPacket<&'a [u8]>,
}

impl<'a> Segment<'a> {
    /// `None`: it is damaged, or not TCP.
    pub(super) fn parse(frame: &'a [u8]) -> Option<Self> {
        let (ethernet, packet) = frame.split_at_checked(ETHERNET_BYTES)?;
        let ip = Ipv4Packet::new_checked(packet).ok()?;
        if ip.next_header() != IpProtocol::Tcp || tcp_checksum(&ip) != 0 {
            return None;
        }
        let tcp = TcpPacket::new_checked(ip.payload()).ok()?;
        let peer = SocketAddrV4::new(ip.src_addr(), tcp.src_port());
        let key = FlowKey { peer, port: tcp.dst_port() };
        Some(Self { key, source: ethernet[6..12].try_into().ok()?, packet, tcp })
    }
}

/// The checksum over a segment and its pseudo header. smoltcp would verify it too late: the stack
/// acts on a segment first.
#[inline]
fn tcp_checksum(ip: &Ipv4Packet<&[u8]>) -> u16 {
    let segment = ip.payload();
    let addresses = u64::from(ip.src_addr().to_bits()) + u64::from(ip.dst_addr().to_bits());
    let protocol = u64::from(u8::from(IpProtocol::Tcp));
    checksum(addresses + protocol + segment.len() as u64 + sum(segment))
}

/// ICMP's "fragmentation needed" about a segment that this stack may have sent.
pub(super) struct TooLarge {
    pub(super) key: FlowKey,
    pub(super) seq: TcpSeqNumber,
    pub(super) mtu: usize,
}

impl TooLarge {
    /// The XDP program has checked type and code. `None`: it is damaged.
    pub(super) fn parse(frame: &[u8]) -> Option<Self> {
        let ip = Ipv4Packet::new_checked(frame.get(ETHERNET_BYTES..)?).ok()?;
        let icmp = Icmpv4Packet::new_checked(ip.payload()).ok()?;
        // The IP header, the ports and the sequence number.
        let (quoted, tcp) = icmp.data().get(..28)?.split_at(20);
        let quoted = Ipv4Packet::new_unchecked(quoted);
        let tcp = TcpPacket::new_unchecked(tcp);
        let peer = SocketAddrV4::new(quoted.dst_addr(), tcp.dst_port());
        let key = FlowKey { peer, port: tcp.src_port() };
        // An echo has its sequence number where this message has the MTU.
        let mtu = icmp.echo_seq_no().into();
        let is_valid = ip.next_header() == IpProtocol::Icmp && icmp.verify_checksum();
        is_valid.then(|| Self { key, seq: tcp.seq_number(), mtu })
    }
}

/// The link for one call of smoltcp, which sends at most one frame. The caller has checked
/// [`Sender::has_room`], because smoltcp forgets a fast retransmission that finds no room.
pub(super) struct Device<'a> {
    own: Mac,
    next_hop: Mac,
    queue: &'a mut Sender,
    pub(super) received: Option<&'a [u8]>,
    pub(super) sent: Option<&'a mut Sent>,
}

impl<'a> Device<'a> {
    /// With nothing to receive.
    pub(super) fn new(own: Mac, next_hop: Mac, queue: &'a mut Sender) -> Self {
        Self { own, next_hop, queue, received: None, sent: None }
    }
}

pub(super) struct Received<'a>(&'a [u8]);

impl phy::Device for Device<'_> {
    type RxToken<'a>
        = Received<'a>
    where
        Self: 'a;
    type TxToken<'a>
        = &'a mut Self
    where
        Self: 'a;

    fn receive(&mut self, _: Instant) -> Option<(Received<'_>, &mut Self)> {
        let packet = self.received.take()?;
        self.queue.has_room(0).then_some((Received(packet), self))
    }

    fn transmit(&mut self, _: Instant) -> Option<&mut Self> {
        Some(self)
    }

    fn capabilities(&self) -> DeviceCapabilities {
        capabilities(MTU_FIRST) // The interface of each path has its own.
    }
}

impl phy::RxToken for Received<'_> {
    fn consume<R, F: FnOnce(&[u8]) -> R>(self, read: F) -> R {
        read(self.0)
    }
}

impl phy::TxToken for &mut Device<'_> {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, bytes: usize, write: F) -> R {
        self.queue.send(ETHERNET_BYTES + bytes, |frame| {
            frame[..6].copy_from_slice(&self.next_hop);
            frame[6..12].copy_from_slice(&self.own);
            frame[12..14].copy_from_slice(&0x0800_u16.to_be_bytes());
            let packet = &mut frame[ETHERNET_BYTES..];
            let result = write(packet);
            // smoltcp sends only TCP, without IP options, and leaves zeros for the checksum.
            let checksum = tcp_checksum(&Ipv4Packet::new_unchecked(packet));
            let segment = &mut packet[IPV4_HEADER_LEN..];
            TcpPacket::new_unchecked(&mut *segment).set_checksum(checksum);
            if let Some(sent) = &mut self.sent {
                sent.on_sent(&TcpPacket::new_unchecked(segment));
            }
            result
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;

    #[test]
    fn a_segment_with_any_wrong_bit_is_not_parsed() {
        let [source, destination] =
            [Ipv4Addr::new(255, 254, 253, 252), Ipv4Addr::new(192, 0, 2, 1)];
        for payload_bytes in [0, 1, 7, 8, 201] {
            let mut frame = vec![0xA7; ETHERNET_BYTES + 40 + payload_bytes];
            let mut ip = Ipv4Packet::new_unchecked(&mut frame[ETHERNET_BYTES..]);
            ip.set_header_len(20);
            ip.set_total_len(40 + payload_bytes as u16);
            ip.set_next_header(IpProtocol::Tcp);
            ip.set_src_addr(source);
            ip.set_dst_addr(destination);
            let mut tcp = TcpPacket::new_unchecked(ip.payload_mut());
            tcp.set_header_len(20);
            tcp.fill_checksum(&source.into(), &destination.into());
            assert!(Segment::parse(&frame).is_some());
            // From the addresses on.
            for bit in (ETHERNET_BYTES + 12) * 8..frame.len() * 8 {
                let mut damaged = frame.clone();
                damaged[bit / 8] ^= 1 << (bit % 8);
                assert!(Segment::parse(&damaged).is_none(), "{payload_bytes} bytes, bit {bit}");
            }
        }
    }
}
