//! Opens the socket of a line.

use socket2::{Domain, Socket, Type};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};

/// Queried from the kernel, which limits it to `net.core.rmem_max`.
const RECEIVE_BYTES: usize = 8 << 20;

/// Joins a multicast group, or binds to an address to which the venue sends by unicast.
pub(super) fn open_line(address: SocketAddr, interface: Ipv4Addr) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::for_address(address), Type::DGRAM, None)?;
    socket.set_reuse_address(true)?; // Other subscribers on this host use the same port.
    socket.set_recv_buffer_size(RECEIVE_BYTES)?;
    socket.bind(&address.into())?;
    if let SocketAddr::V4(group) = address
        && group.ip().is_multicast()
    {
        socket.join_multicast_v4(group.ip(), &interface)?;
    }
    socket.set_nonblocking(true)?;
    Ok(socket.into())
}

/// The length of the next datagram; `None`: none waits.
pub(super) fn receive(socket: &UdpSocket, buffer: &mut [u8]) -> io::Result<Option<usize>> {
    use io::ErrorKind::{Interrupted, WouldBlock};
    match socket.recv(buffer) {
        Err(error) if matches!(error.kind(), WouldBlock | Interrupted) => Ok(None),
        result => result.map(Some),
    }
}
