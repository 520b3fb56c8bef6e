//! Loopback ports for a child process that is restarted on the same address.
//!
//! A port that the kernel chose is unsafe for that: while the process is down, the kernel may give
//! it to any other socket. These ports lie below the default ephemeral range, and an abstract Unix
//! socket is their lock among our programs.

use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{self, UnixDatagram};

const PORTS: Range<u16> = 10_000..20_000;

/// A port that is free for TCP and UDP. No other reservation gets it until this one is dropped.
#[derive(Debug)]
pub struct ReservedPort {
    /// The port on 127.0.0.1.
    pub address: SocketAddr,
    _lock: UnixDatagram,
}

impl ReservedPort {
    /// Finds a port. Each process begins its search at another.
    ///
    /// # Errors
    /// Why the lowest port cannot be used, if none can.
    pub fn find() -> io::Result<Self> {
        let first = std::process::id() as usize * 97 % PORTS.len();
        let mut ports = PORTS.cycle().skip(first).take(PORTS.len());
        ports
            .find_map(|port| Self::reserve(port).ok())
            .map_or_else(|| Self::reserve(PORTS.start), Ok)
    }

    fn reserve(port: u16) -> io::Result<Self> {
        let name = net::SocketAddr::from_abstract_name(format!("portcullis-port-{port}"))?;
        let lock = UnixDatagram::bind_addr(&name)?;
        let address = super::free_address(([127, 0, 0, 1], port).into())?;
        UdpSocket::bind(address)?;
        Ok(Self { address, _lock: lock })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_that_nothing_is_bound_to_is_not_reserved_twice() {
        let first = ReservedPort::find().unwrap();
        assert!(ReservedPort::reserve(first.address.port()).is_err());
        assert_ne!(ReservedPort::find().unwrap().address, first.address);
    }
}
