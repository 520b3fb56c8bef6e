//! The UDP port of the unicast feed: a socket, and optionally AF_XDP for the fan-out.

use crate::unicast::Datagrams;
use marketdata::packet::PACKET_BYTES_MAX;
use net::af_xdp::unavailable::XdpUnavailable;
use net::multicast::udp::{SEND_BUFFER_BYTES, UnicastSocket};
use net::multicast::unicast_batch::UnicastBatch;
use net::multicast::xdp_unicast::XdpUnicast;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Requests and their responses always use the socket.
pub struct UnicastPort {
    socket: UnicastSocket,
    address: SocketAddr,
    xdp: Option<XdpUnicast>,
    batch: UnicastBatch,
    unsent: Arc<AtomicU64>,
    has_received: bool,
}

impl UnicastPort {
    /// Binds to `address`; port 0 selects a free port.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn bind(address: SocketAddr) -> io::Result<Self> {
        let socket = UnicastSocket::bind(address)?;
        Ok(Self {
            address: socket.address()?,
            socket,
            xdp: None,
            batch: UnicastBatch::default(),
            unsent: Arc::default(),
            has_received: false,
        })
    }

    /// Publishes by AF_XDP on `queue` of the interface with this address.
    ///
    /// # Errors
    /// See [`XdpUnavailable`]; the socket then keeps publishing.
    pub fn use_xdp(&mut self, interface: Ipv4Addr, queue: u32) -> Result<(), XdpUnavailable> {
        let source = match self.address.ip() {
            IpAddr::V4(bound) if !bound.is_unspecified() => bound,
            _ => interface,
        };
        let source = SocketAddrV4::new(source, self.address.port());
        self.xdp = Some(XdpUnicast::open(interface, queue, source, PACKET_BYTES_MAX)?);
        Ok(())
    }

    /// The warning about a small send buffer. Packets for a host of the local network that is switched
    /// off wait in it for ARP, up to 208 KiB for each such host.
    pub fn describe_small_buffer(&self) -> Option<String> {
        let bytes = self.socket.send_buffer_bytes().filter(|bytes| *bytes < SEND_BUFFER_BYTES)?;
        Some(format!(
            "unicast: the send buffer has only {} KiB, so subscribers that are switched off can cost \
             the others packets\n  fix: sysctl net.core.wmem_max={SEND_BUFFER_BYTES}, and restart",
            bytes >> 10
        ))
    }

    /// Published packets that could not be sent, counted once per address, for the monitor.
    pub fn unsent(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.unsent)
    }

    /// Whether a datagram was received since the last call.
    pub fn take_has_received(&mut self) -> bool {
        std::mem::take(&mut self.has_received)
    }

    /// Whether the card had no room for all packets, so that another flush is due soon.
    pub fn has_waiting(&self) -> bool {
        self.xdp.as_ref().is_some_and(XdpUnicast::has_waiting)
    }

    /// Number of packets that were not sent.
    pub fn dropped(&self) -> u64 {
        self.socket.dropped() + self.xdp.as_ref().map_or(0, XdpUnicast::dropped)
    }
}

impl AsFd for UnicastPort {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

impl Datagrams for UnicastPort {
    fn receive(&mut self, buffer: &mut [u8]) -> Option<(usize, SocketAddr)> {
        let received = self.socket.receive(buffer);
        self.has_received |= received.is_some();
        received
    }

    fn send(&mut self, packet: &[u8], to: SocketAddr) {
        self.socket.send(packet, to);
    }

    fn publish(&mut self, packet: &[u8], to: SocketAddr) {
        if self.xdp.as_mut().is_some_and(|xdp| xdp.send(packet, to)) {
            return;
        }
        self.batch.push(packet, to, &self.socket);
        // The next packets to this address may leave by AF_XDP, and must not overtake this one.
        if self.xdp.is_some() {
            self.batch.flush(&self.socket);
        }
    }

    fn flush(&mut self) {
        self.xdp.iter_mut().for_each(XdpUnicast::flush);
        self.batch.flush(&self.socket);
        let unsent = self.batch.dropped() + self.xdp.as_ref().map_or(0, XdpUnicast::dropped);
        self.unsent.store(unsent, Ordering::Relaxed);
    }
}
