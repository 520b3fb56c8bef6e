//! Whether an address or a name is one of this host. No packet is sent to it.

use std::net::{IpAddr, SocketAddr, ToSocketAddrs, UdpSocket};

/// Whether an interface of this network namespace has `address`.
pub fn is_own_address(address: IpAddr) -> bool {
    // `ip_nonlocal_bind` permits any bind, but IPv4 has no route from a foreign address.
    let has_route = |socket: UdpSocket| socket.connect(socket.local_addr()?);
    UdpSocket::bind(SocketAddr::new(address, 0)).and_then(has_route).is_ok()
}

/// The same for `HOST:PORT`. A name that cannot be resolved is not this host's.
pub fn names_this_host(place: &str) -> bool {
    // Such a name never has an address, and needs no query (RFC 6761).
    if place.contains(".invalid:") {
        return false;
    }
    place.to_socket_addrs().into_iter().flatten().any(|address| is_own_address(address.ip()))
}
