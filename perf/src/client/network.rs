//! TCP connections for one thread: the kernel's (`sockets.rs`), or our own (`bypass.rs`).

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// What a read has found. No bytes: the peer has closed the connection.
pub(crate) struct Arrival {
    pub(crate) bytes: usize,
    /// When the network stack got the last of them, on the monotonic clock.
    pub(crate) stamped: Option<u64>,
}

/// The caller numbers the connections. Reads and writes never block.
pub(crate) trait Network: Send {
    /// Replaces any connection with this number, and returns when the new one is established.
    fn connect(&mut self, number: usize, address: SocketAddr) -> io::Result<()>;

    /// Appends the connections that have news. With `until`, it may sleep up to that time.
    fn wait(&mut self, until: Option<u64>, woken: &mut Vec<usize>) -> io::Result<()>;

    fn write(&mut self, number: usize, bytes: &[u8]) -> io::Result<usize>;

    fn read(&mut self, number: usize, into: &mut [u8]) -> io::Result<Arrival>;

    fn close(&mut self, number: usize);
}
