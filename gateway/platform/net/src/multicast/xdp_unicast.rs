//! Unicast datagrams by AF_XDP, beside a socket that sends what this cannot.
//!
//! Next hops come from the kernel (`next_hops.rs`), which maintains only those that it uses itself.
//! So one packet per second and destination is left to the socket. Allocates: not
//! for a hot thread.

use problems::ProblemKind;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::time::{Duration, Instant};

use crate::af_xdp::unavailable::XdpUnavailable;
use crate::multicast::datagram::{DatagramRoute, DatagramTransport};
use crate::multicast::frame::{Headers, Mac};
use crate::multicast::interfaces::Interface;
use crate::multicast::xdp_sender::XdpSender;
use crate::next_hops::NextHops;

const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
const TTL: u8 = 64;

/// The sender; see the top of this file.
pub struct XdpUnicast {
    sender: XdpSender,
    interface: Interface,
    source: SocketAddrV4,
    next_hops: NextHops,
    refreshed: Instant,
    /// Of the last datagram, by which a receiver joins its fragments.
    identification: u16,
    /// The destinations since the last refresh; `None`: the next hop is unknown.
    headers: HashMap<SocketAddrV4, Option<Headers>>,
}

impl XdpUnicast {
    /// Sends from `source` on `queue` of the interface with the address `interface`.
    ///
    /// # Errors
    /// See [`XdpUnavailable`].
    pub fn open(
        interface: Ipv4Addr,
        queue: u32,
        source: SocketAddrV4,
        packet_bytes_max: usize,
    ) -> Result<Self, XdpUnavailable> {
        let route = DatagramRoute { groups: Vec::new(), interface, ttl: TTL, packet_bytes_max };
        let sender = XdpSender::open(&route, queue)?;
        let interface = Interface::with(interface)?;
        let next_hops = NextHops::open()
            .map_err(|error| XdpUnavailable::Kernel { what: "routes", error: error.to_string() })?;
        let refreshed = Instant::now();
        let headers = HashMap::new();
        Ok(Self { sender, interface, source, next_hops, refreshed, identification: 0, headers })
    }

    /// Queues a packet for the next [`Self::flush`]. `false`: the socket must send it.
    pub fn send(&mut self, packet: &[u8], to: SocketAddr) -> bool {
        let SocketAddr::V4(to) = to else { return false };
        if self.refreshed.elapsed() >= REFRESH_INTERVAL {
            self.refresh();
        }
        match self.headers.entry(to) {
            Entry::Occupied(known) => {
                let Some(headers) = known.get() else { return false };
                self.identification = self.identification.wrapping_add(1);
                self.sender.send_with(headers, self.identification, packet);
                true
            }
            Entry::Vacant(first) => {
                let headers =
                    |next_hop| Headers::between(self.interface.mac, self.source, next_hop, to, TTL);
                let next_hop = next_hop(&self.next_hops, &self.interface, self.source, to);
                let warn = |error: &_| {
                    ProblemKind::SetupIsLimited
                        .raise("unicast", format!("unicast to {to} uses a socket: {error}"))
                };
                first.insert(next_hop.inspect_err(warn).ok().flatten().map(headers));
                false
            }
        }
    }

    fn refresh(&mut self) {
        self.flush(); // The socket's packets must not overtake queued ones.
        self.headers.clear();
        self.refreshed = Instant::now();
    }

    /// Sends the queued packets.
    pub fn flush(&mut self) {
        self.sender.flush();
    }

    /// See [`DatagramTransport::has_waiting`].
    pub fn has_waiting(&self) -> bool {
        self.sender.has_waiting()
    }

    /// Number of queued packets that were not sent.
    pub fn dropped(&self) -> u64 {
        self.sender.dropped()
    }
}

/// `None`: the destination is not reached through this interface, or ARP has no response yet.
fn next_hop(
    hops: &NextHops,
    interface: &Interface,
    from: SocketAddrV4,
    to: SocketAddrV4,
) -> io::Result<Option<Mac>> {
    match hops.route(*from.ip(), *to.ip(), None)? {
        Some(hop) if hop.interface == interface.index => Ok(hops.neighbour(hop)?.mac),
        _ => Ok(None),
    }
}
