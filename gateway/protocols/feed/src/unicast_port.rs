//! The UDP port of the unicast feed: a socket, and optionally AF_XDP for the fan-out.

use crate::unicast::Datagrams;
use marketdata::packet::PACKET_BYTES_MAX;
use net::multicast::af_xdp::XdpUnavailable;
use net::multicast::udp::UnicastSocket;
use net::multicast::xdp_unicast::XdpUnicast;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};

/// Requests and their responses always use the socket.
pub struct UnicastPort {
    socket: UnicastSocket,
    address: SocketAddr,
    xdp: Option<XdpUnicast>,
}

impl UnicastPort {
    /// Binds to `address`; port 0 selects a free port.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn bind(address: SocketAddr) -> io::Result<Self> {
        let socket = UnicastSocket::bind(address)?;
        Ok(Self { address: socket.address()?, socket, xdp: None })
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

    /// Number of packets that were not sent.
    pub fn dropped(&self) -> u64 {
        self.socket.dropped() + self.xdp.as_ref().map_or(0, XdpUnicast::dropped)
    }
}

impl Datagrams for UnicastPort {
    fn receive(&mut self, buffer: &mut [u8]) -> Option<(usize, SocketAddr)> {
        self.socket.receive(buffer)
    }

    fn send(&mut self, packet: &[u8], to: SocketAddr) {
        self.socket.send(packet, to);
    }

    fn publish(&mut self, packet: &[u8], to: SocketAddr) {
        if !self.xdp.as_mut().is_some_and(|xdp| xdp.send(packet, to)) {
            self.socket.send(packet, to);
        }
    }

    fn flush(&mut self) {
        self.xdp.iter_mut().for_each(XdpUnicast::flush);
    }
}
