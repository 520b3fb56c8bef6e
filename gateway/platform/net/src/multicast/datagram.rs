//! Transport of datagrams to multicast groups: one trait, implemented with sockets (`burst.rs`) and
//! with AF_XDP (`xdp_sender.rs`).
//!
//! Every group gets identical bytes from every implementation. Sending never blocks: packets that
//! cannot be sent are dropped and counted, as on the network.

use crate::multicast::burst::SocketSender;
use crate::multicast::xdp_sender::XdpSender;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

/// See [`DatagramTransport::has_waiting`]. A card of 10 Gbit/s sends a socket's buffer in this time.
pub const RETRY_DELAY: Duration = Duration::from_micros(200);

/// Sends the same datagrams to one or more multicast groups.
pub trait DatagramTransport: Send {
    /// Accepts one packet for all groups. It is sent with the next [`Self::flush`] at the latest.
    fn send(&mut self, packet: &[u8]);
    /// Sends what was accepted.
    fn flush(&mut self);
    /// Whether the card had no room for all packets. The caller must flush again within
    /// [`RETRY_DELAY`].
    fn has_waiting(&self) -> bool {
        false
    }
    /// Only the first `groups` groups get the packets that are accepted from now on.
    fn send_to_first(&mut self, groups: usize);
    /// Packets that were not sent, counted once per group.
    fn dropped(&self) -> u64;
    /// Name of the transport.
    fn name(&self) -> String;
    /// The size of the kernel's send buffer, if it has one.
    fn send_buffer_bytes(&self) -> Option<usize> {
        None
    }
}

/// Kind of the transport.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DatagramKind {
    /// UDP sockets, packets one by one.
    #[default]
    Socket,
    /// UDP sockets, packets of equal length in bursts.
    Burst,
    /// AF_XDP on this queue of the interface; sockets if the kernel rejects it.
    Xdp {
        /// Queue of the interface.
        queue: u32,
    },
}

/// Destination and parameters of datagrams.
#[derive(Clone, Debug)]
pub struct DatagramRoute {
    /// Every packet is sent to each group, in this order.
    pub groups: Vec<SocketAddrV4>,
    /// Address of the network interface to send on.
    pub interface: Ipv4Addr,
    /// Multicast TTL; 0: packets stay on this host.
    pub ttl: u8,
    /// Longest packet.
    pub packet_bytes_max: usize,
}

/// A transport on the heap.
pub type BoxedDatagrams = Box<dyn DatagramTransport>;

/// Opens a transport. Also returns why AF_XDP is not used, if it was requested.
///
/// # Errors
/// An error of the kernel while opening sockets.
pub fn open_datagrams(
    kind: DatagramKind,
    route: &DatagramRoute,
) -> std::io::Result<(BoxedDatagrams, Option<String>)> {
    let rejected = match kind {
        DatagramKind::Socket => None,
        DatagramKind::Burst => return Ok((Box::new(SocketSender::open(route)?.in_bursts()), None)),
        DatagramKind::Xdp { queue } => match XdpSender::open(route, queue) {
            Ok(sender) => return Ok((Box::new(sender), None)),
            Err(rejected) => Some(rejected.to_string()),
        },
    };
    Ok((Box::new(SocketSender::open(route)?), rejected))
}
