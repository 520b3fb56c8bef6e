//! Presents a queue to smoltcp as a point-to-point IP link to one peer.
//!
//! Replies go to the Ethernet address that the peer's frames come from. So the stack needs neither
//! routes nor ARP, which stay with the kernel.

use std::net::SocketAddrV4;

use smoltcp::phy::{self, DeviceCapabilities, Medium};
use smoltcp::time::Instant;
use smoltcp::wire::{Ipv4Packet, TcpPacket};

use super::fence::FlowRecord;
use super::queue::Queue;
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
    /// `None`: it is truncated.
    pub(super) fn parse(frame: &'a [u8]) -> Option<Self> {
        let (ethernet, packet) = frame.split_at_checked(ETHERNET_BYTES)?;
        let ip = Ipv4Packet::new_checked(packet).ok()?;
        let tcp = TcpPacket::new_checked(ip.payload()).ok()?;
        let peer = SocketAddrV4::new(ip.src_addr(), tcp.src_port());
        let key = FlowKey { peer, port: tcp.dst_port() };
        Some(Self { key, source: ethernet[6..12].try_into().ok()?, packet, tcp })
    }
}

/// Properties of the interface.
#[derive(Clone, Copy)]
pub(super) struct Ethernet {
    pub(super) mac: Mac,
    pub(super) mtu: usize,
}

impl Ethernet {
    /// The link to `next_hop`, with nothing to receive.
    pub(super) fn to(self, next_hop: Mac, queue: &mut Queue) -> Device<'_> {
        Device { ethernet: self, next_hop, queue, received: None, record: None }
    }
}

/// The link for one call of smoltcp, which sends at most one frame. The caller has checked
/// [`Queue::can_send`], because smoltcp forgets a fast retransmission that finds no room.
pub(super) struct Device<'a> {
    ethernet: Ethernet,
    next_hop: Mac,
    queue: &'a mut Queue,
    pub(super) received: Option<&'a [u8]>,
    /// Follows the sequence numbers that are sent.
    pub(super) record: Option<&'a FlowRecord>,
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
        Some((Received(self.received.take()?), self))
    }

    fn transmit(&mut self, _: Instant) -> Option<&mut Self> {
        Some(self)
    }

    fn capabilities(&self) -> DeviceCapabilities {
        let mut capabilities = DeviceCapabilities::default();
        capabilities.medium = Medium::Ip;
        capabilities.max_transmission_unit = self.ethernet.mtu;
        capabilities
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
            frame[6..12].copy_from_slice(&self.ethernet.mac);
            frame[12..14].copy_from_slice(&0x0800_u16.to_be_bytes());
            let result = write(&mut frame[ETHERNET_BYTES..]);
            if let Some(record) = self.record
                && let Some(Segment { tcp, .. }) = Segment::parse(frame)
            {
                record.on_sent(tcp.seq_number() + tcp.segment_len());
            }
            result
        })
    }
}
