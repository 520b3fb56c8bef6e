//! Blocking TCP client for tools that serve one connection per thread.

use crate::interrupts::uninterrupted;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

/// An outgoing connection.
pub struct TcpClient(TcpStream);

impl TcpClient {
    /// Connects within `timeout`, which also applies to each `receive` and `send`.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn connect(address: SocketAddr, timeout: Duration) -> io::Result<Self> {
        let stream = TcpStream::connect_timeout(&address, timeout)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(timeout))?;
        stream.set_write_timeout(Some(timeout))?;
        Ok(Self(stream))
    }

    /// Sends all bytes.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all(bytes)
    }

    /// Waits for bytes and writes them to the start of `buffer`. Returns their number; 0: the peer
    /// has finished sending; `None`: timeout.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<usize>> {
        match uninterrupted(|| self.0.read(buffer)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(error),
        }
    }
}
