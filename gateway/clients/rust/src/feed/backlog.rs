//! What the kernel knows about packets that have waited in a socket: when they arrived, and whether
//! later ones were dropped. Without that, a feed that was not read would take old books for current.

use crate::waiting::is_not_ready;
use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg, setsockopt, sockopt};
use std::io::{self, IoSliceMut};
use std::net::UdpSocket;
use std::os::fd::AsRawFd;
use std::time::{Duration, UNIX_EPOCH};

/// What a packet may cost of the socket's buffer: a jumbo frame's pages, and its descriptor.
const PACKET_COST_MAX: usize = 17 << 10;
/// Columns of `/proc/net/udp`.
const INODE_COLUMN: usize = 9;
const DROPS_COLUMN: usize = 12;

/// Room for a timestamp with its header.
#[repr(align(8))]
struct ControlBuffer([u8; 64]);

/// The packets of one or several sockets since the last check.
#[derive(Default)]
pub(super) struct Backlog {
    /// The time since the newest arrived; `None`: there was none.
    pub(super) age: Option<Duration>,
    pub(super) has_overflowed: bool,
}

pub(super) struct BacklogWatch {
    /// Fewer packets cannot have filled the buffer.
    overflow_packets_min: usize,
    packets: usize,
    /// Since 1970 UTC.
    last_arrival: Option<Duration>,
    known_drops: u64,
}

impl BacklogWatch {
    pub(super) fn new(socket: &UdpSocket) -> io::Result<Self> {
        setsockopt(socket, sockopt::ReceiveTimestampns, &true)?;
        let buffer_bytes = rustix::net::sockopt::socket_recv_buffer_size(socket)?;
        Ok(Self {
            overflow_packets_min: buffer_bytes / PACKET_COST_MAX,
            packets: 0,
            last_arrival: None,
            known_drops: 0,
        })
    }

    /// The next datagram; `None`: none waits.
    pub(super) fn receive<'a>(
        &mut self,
        socket: &UdpSocket,
        buffer: &'a mut [u8],
    ) -> io::Result<Option<&'a [u8]>> {
        let mut control = ControlBuffer([0; _]);
        let mut parts = [IoSliceMut::new(buffer)];
        let received =
            recvmsg::<()>(socket.as_raw_fd(), &mut parts, Some(&mut control.0), MsgFlags::empty());
        let message = match received.map_err(io::Error::from) {
            Err(error) if is_not_ready(&error) => return Ok(None),
            received => received?,
        };
        self.packets += 1;
        if let Some(ControlMessageOwned::ScmTimestampns(arrival)) = message.cmsgs()?.next() {
            self.last_arrival = Some(arrival.into());
        }
        let length = message.bytes;
        Ok(Some(&buffer[..length]))
    }

    /// Adds this socket's packets to `backlog`, and begins anew.
    pub(super) fn check(&mut self, socket: &UdpSocket, backlog: &mut Backlog) {
        if let Some(arrival) = self.last_arrival.take() {
            let age = UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(arrival);
            backlog.age = Some(backlog.age.map_or(age, |other| other.min(age)));
        }
        if std::mem::take(&mut self.packets) > self.overflow_packets_min {
            let drops = count_drops(socket);
            backlog.has_overflowed |= drops != Some(self.known_drops);
            self.known_drops = drops.unwrap_or(self.known_drops);
        }
    }
}

/// `None`: the kernel does not say.
fn count_drops(socket: &UdpSocket) -> Option<u64> {
    let inode = rustix::fs::fstat(socket).ok()?.st_ino.to_string();
    let table =
        if socket.local_addr().ok()?.is_ipv4() { "/proc/net/udp" } else { "/proc/net/udp6" };
    let table = std::fs::read_to_string(table).ok()?;
    let row = table.lines().find(|row| row.split_whitespace().nth(INODE_COLUMN) == Some(&inode))?;
    row.split_whitespace().nth(DROPS_COLUMN)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_buffer_that_has_dropped_packets_has_overflowed() {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        socket.connect(socket.local_addr().unwrap()).unwrap();
        socket.set_nonblocking(true).unwrap();
        rustix::net::sockopt::set_socket_recv_buffer_size(&socket, 32 << 10).unwrap();
        let mut watch = BacklogWatch::new(&socket).unwrap();
        for (packets, has_overflowed) in [(10, false), (500, true), (10, false)] {
            (0..packets).for_each(|_| assert_eq!(socket.send(b"x").unwrap(), 1));
            while watch.receive(&socket, &mut [0; 8]).unwrap().is_some() {}
            let mut backlog = Backlog::default();
            watch.check(&socket, &mut backlog);
            assert_eq!(backlog.has_overflowed, has_overflowed);
        }
    }
}
