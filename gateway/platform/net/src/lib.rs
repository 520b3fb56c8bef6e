//! Non-blocking network transports of the hot threads. They move bytes and know no protocol.
//!
//! Connections: `stream/transport.rs` is the trait; io_uring, mio, AF_XDP and a simulator implement
//! it, and `stream/tls/` adds TLS to any of them. Datagrams: `multicast/datagram.rs` is the trait
//! of the feed's transports, which use sockets (`burst.rs`) or AF_XDP (`xdp_sender.rs`). Both
//! kinds share the AF_XDP sockets of `af_xdp/`.
#![doc(hidden)]
#![cfg_attr(counted, allow(dead_code, reason = "helpers of TLS"))]

pub mod af_xdp;
mod checksum;
mod links;
pub mod multicast;
mod next_hops;
mod socket_option;
pub mod stream;

pub use links::card_with;
use std::net::{IpAddr, Ipv4Addr};
pub use stream::transport::{
    Close, CloseReason, ConnId, NetEvent, StreamTransport, TransportLimits, TransportStats,
    WhenFull,
};
use stream::{mio, uring};

/// Implementation of the transport for client connections.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TransportKind {
    /// io_uring if the host allows it, otherwise mio. io_uring needs fewer system calls under load.
    /// mio with a preloaded network stack.
    #[default]
    Auto,
    /// io_uring; an error if the host does not allow it.
    Uring,
    /// Non-blocking sockets and epoll.
    Mio,
    /// A user-space TCP stack over AF_XDP; an error without the privileges.
    Xdp,
}

/// `ip`, if it is of the kind at which a listener can bypass the kernel.
pub fn bypass_address(ip: IpAddr) -> Option<Ipv4Addr> {
    let IpAddr::V4(ip) = ip else { return None };
    (!ip.is_loopback() && !ip.is_unspecified()).then_some(ip)
}

/// A transport on the heap, ready to be moved to its thread.
pub type BoxedTransport = Box<dyn StreamTransport + Send>;

/// Opens a transport. With `Auto`, also returns why it is not io_uring.
///
/// The io_uring transport belongs to the thread that first polls, flushes or waits on it. Before
/// that it may be opened, told to listen, and moved to another thread.
///
/// # Errors
/// An error of the kernel. `Auto` falls back after any error of io_uring.
pub fn open(
    kind: TransportKind,
    limits: TransportLimits,
) -> std::io::Result<(BoxedTransport, Option<String>)> {
    let stack = sys::preload::network_stack();
    let preloaded = stack.map(|stack| format!("{stack} is preloaded"));
    let fallback = match kind {
        // io_uring would bypass the stack, and miss the connections that it accepts.
        TransportKind::Auto if preloaded.is_some() => preloaded,
        TransportKind::Mio => None,
        TransportKind::Xdp => return Ok((Box::new(stream::xdp::XdpTransport::new(limits)?), None)),
        TransportKind::Uring => return Ok((open_uring(limits)?, None)),
        TransportKind::Auto => match open_uring(limits) {
            Ok(transport) => return Ok((transport, None)),
            Err(error) => Some(error.to_string()),
        },
    };
    Ok((Box::new(<mio::MioTransport>::new(limits)?), fallback))
}

fn open_uring(limits: TransportLimits) -> std::io::Result<BoxedTransport> {
    uring::probe()?;
    let named = |error| std::io::Error::other(format!("io_uring: {error}"));
    Ok(Box::new(uring::UringTransport::new(limits).map_err(named)?))
}
