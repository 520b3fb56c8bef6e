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
use crate::multicast::frame::Mac;

const ETHERNET_BYTES: usize = 14;

/// Identifies a connection to the transport's address.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct FlowKey {
    pub(super) peer: SocketAddrV4,
    pub(super) port: u16,
}

/// A frame that the XDP program has redirected. Its checksums are not verified yet.
pub(super) struct Segment<'a> {
    pub(super) key: FlowKey,
    pub(super) source: Mac,
    pub(super) packet: &'a [u8],
    pub(super) tcp: TcpPacket<&'a [u8]>,
}

impl<'a> Segment<'a> {
    /// `None`: it is truncated, or not TCP.
    pub(super) fn parse(frame: &'a [u8]) -> Option<Self> {
        let (ethernet, packet) = frame.split_at_checked(ETHERNET_BYTES)?;
        let ip = Ipv4Packet::new_checked(packet).ok()?;
        if ip.next_header() != IpProtocol::Tcp {
            return None;
        }
        let tcp = TcpPacket::new_checked(ip.payload()).ok()?;
        let peer = SocketAddrV4::new(ip.src_addr(), tcp.src_port());
        let key = FlowKey { peer, port: tcp.dst_port() };
        Some(Self { key, source: ethernet[6..12].try_into().ok()?, packet, tcp })
    }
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
            let result = write(&mut frame[ETHERNET_BYTES..]);
            if let Some(sent) = &mut self.sent {
                // A connection's socket sends only TCP, and smoltcp no IP options.
                sent.on_sent(&TcpPacket::new_unchecked(&frame[ETHERNET_BYTES + IPV4_HEADER_LEN..]));
            }
            result
        })
    }
}
