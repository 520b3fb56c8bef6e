//! A TCP connection that never blocks. After a write has found no room, room wakes its poller.

use crate::waiting::{Poller, is_not_ready};
use rustix::io::Errno;
use socket2::{Domain, Socket, Type};
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};

pub(crate) struct Tcp {
    stream: TcpStream,
    poller: Poller,
    awaits_room: bool,
    /// The process that has connected.
    opener_pid: u32,
}

impl Tcp {
    pub(crate) fn connect(address: SocketAddr, poller: &Poller) -> io::Result<Self> {
        let socket = Socket::new(Domain::for_address(address), Type::STREAM.nonblocking(), None)?;
        socket.set_tcp_nodelay(true)?;
        if let Err(error) = socket.connect(&address.into())
            && Errno::from_io_error(&error) != Some(Errno::INPROGRESS)
        {
            return Err(error);
        }
        // Without a listener, the kernel may pick the destination as the source port.
        if socket.local_addr()?.as_socket() == Some(address) {
            socket.set_linger(Some(std::time::Duration::ZERO))?;
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        poller.add(&socket)?;
        let opener_pid = std::process::id();
        Ok(Self { stream: socket.into(), poller: poller.clone(), awaits_room: false, opener_pid })
    }
}

impl Read for Tcp {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.stream.read(buffer)
    }
}

impl Write for Tcp {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let result = self.stream.write(bytes);
        let awaits_room = result.as_ref().is_err_and(is_not_ready);
        if self.awaits_room != awaits_room {
            self.awaits_room = awaits_room;
            self.poller.await_room(&self.stream, awaits_room)?;
        }
        result
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Tcp {
    fn drop(&mut self) {
        // A forked child shares the socket and the poller. Its close must not affect the parent,
        // and its copy must not keep the parent's connection open.
        if std::process::id() == self.opener_pid {
            self.poller.remove(&self.stream);
            let _ = self.stream.shutdown(std::net::Shutdown::Write);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    #[test]
    fn only_the_process_that_has_connected_ends_a_shared_connection() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        for (is_opener, received) in [(true, &b""[..]), (false, b"still open")] {
            let poller = Poller::new().unwrap();
            let mut connection = Tcp::connect(listener.local_addr().unwrap(), &poller).unwrap();
            let (mut peer, _) = listener.accept().unwrap();
            let mut copy_after_fork = connection.stream.try_clone().unwrap();
            connection.opener_pid += u32::from(!is_opener);
            drop(connection);
            let _ = copy_after_fork.write_all(b"still open");
            drop(copy_after_fork);
            let mut bytes = Vec::new();
            peer.read_to_end(&mut bytes).unwrap();
            assert_eq!(bytes, received);
        }
    }
}
