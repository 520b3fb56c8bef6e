//! Busy polling: the gateway's thread fetches packets from the receive queue (NAPI) of the network
//! card. Source: Linux, Documentation/networking/napi.rst.
//!
//! io_uring polls its queues while the thread waits in the kernel. So does epoll (`EPIOCSPARAMS`),
//! but only one queue, and after one period without a packet it forgets the queue and sleeps. The
//! mio transport therefore uses `SO_BUSY_POLL`, with which each non-blocking read polls once. AF_XDP
//! sockets do the same.

use crate::socket_option;
use problems::ProblemKind;
use socket2::{Domain, SockAddr, SockRef, Socket, Type};
use std::io;
use std::os::fd::AsFd;
use std::sync::Once;

/// Whether the packets of a socket come from a queue that can be polled. The kernel knows that only
/// once one has arrived. The first result of each kind is logged.
#[cold]
pub(super) fn check_queue(socket: impl AsFd) -> bool {
    static CONFIRMATION: Once = Once::new();
    static WARNING: Once = Once::new();
    let queue = socket_option::get(&socket, libc::SOL_SOCKET, libc::SO_INCOMING_NAPI_ID);
    let has_queue = queue.is_ok_and(|id| id != 0);
    if has_queue {
        CONFIRMATION.call_once(|| tracing::info!("host.waiting: busy polling is in effect"));
    } else if !is_from_this_host(&SockRef::from(&socket)) {
        WARNING.call_once(|| {
            ProblemKind::SetupIsLimited.raise(
                "busy polling",
                "host.waiting: busy polling has no effect, because the card's driver offers no \
                 queue for it. Packets arrive by interrupt\n  fix: do not defer the card's \
                 interrupts, or try another transport",
            );
        });
    }
    has_queue
}

/// Such a connection passes no card.
fn is_from_this_host(socket: &Socket) -> bool {
    let ip = |address: io::Result<SockAddr>| Some(address.ok()?.as_socket()?.ip().to_canonical());
    let own = ip(socket.local_addr());
    ip(socket.peer_addr()).is_some_and(|peer| peer.is_loopback() || Some(peer) == own)
}

/// Makes reads poll the queue. Accepted sockets inherit this from their listener.
pub(super) fn enable(socket: impl AsFd) -> io::Result<()> {
    let _ = prefer(&socket); // `probe` has reported a rejection.
    socket_option::set(socket, libc::SOL_SOCKET, libc::SO_BUSY_POLL, 1)
}

/// Whether this process may use [`enable`].
pub(super) fn probe() -> io::Result<()> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    enable(&socket)?;
    if let Err(error) = prefer(&socket) {
        ProblemKind::SetupIsLimited.raise(
            "interrupts",
            format!(
                "SO_PREFER_BUSY_POLL needs CAP_NET_ADMIN ({error}): interrupts compete with polling"
            ),
        );
    }
    Ok(())
}

/// Keeps deferred interrupts masked between two polls.
fn prefer(socket: impl AsFd) -> io::Result<()> {
    socket_option::set(socket, libc::SOL_SOCKET, libc::SO_PREFER_BUSY_POLL, 1)
}
