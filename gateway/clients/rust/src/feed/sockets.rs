//! All sockets of one or several feeds behind one descriptor. It does not look into the packets.
//!
//! The kernel's buffers are often small, so packets are moved to a queue ahead of their turn.

use super::backlog::{Backlog, BacklogWatch};
use super::replay::Replay;
use crate::network::names::Names;
use crate::waiting::{Poller, is_not_ready};
use crate::{Error, Waitable};
use marketdata::packet::PACKET_BYTES_MAX;
use marketdata::{GapRequest, Line};
use socket2::{Domain, Socket, Type};
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Read};
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};
use std::time::Duration;

/// Requested of the kernel, which limits it to `net.core.rmem_max`.
const RECEIVE_BYTES: usize = 8 << 20;
/// Further packets wait in the kernel.
const QUEUE_PACKETS_MAX: usize = 4096;
/// The sockets are read again after so many packets of the queue.
const READ_EVERY: usize = 16;

/// What has arrived. A *source* is the caller's number of a replay service.
pub enum Input<'a> {
    /// A packet of a line.
    Packet(Line, &'a [u8]),
    /// A packet from this source.
    Response(u16, Line, &'a [u8]),
    /// This source cannot be reached by TCP.
    TcpFailed(u16, io::Error),
}

struct LineSocket {
    line: Line,
    socket: UdpSocket,
    backlog: Option<BacklogWatch>,
}

/// The sockets; see the top of this file.
pub struct FeedSockets {
    poller: Poller,
    lines: Vec<LineSocket>,
    is_reading_backlog: bool,
    replays: BTreeMap<u16, Replay>,
    /// The line and the length of each packet in `queued_bytes`.
    queued: VecDeque<(Line, usize)>,
    queued_bytes: VecDeque<u8>,
    taken: usize,
    /// One byte more than a valid packet has.
    packet: [u8; PACKET_BYTES_MAX + 1],
}

impl FeedSockets {
    /// Without any socket.
    pub fn new() -> Result<Self, Error> {
        Ok(Self {
            poller: Poller::new()?,
            lines: Vec::new(),
            is_reading_backlog: false,
            replays: BTreeMap::new(),
            queued: VecDeque::with_capacity(QUEUE_PACKETS_MAX),
            queued_bytes: VecDeque::with_capacity(QUEUE_PACKETS_MAX * (PACKET_BYTES_MAX + 1)),
            taken: 0,
            packet: [0; _],
        })
    }

    /// Joins a multicast group, or binds to an address to which the venue sends by unicast.
    /// `source` is the only sender to accept.
    pub fn add_line(
        &mut self,
        line: Line,
        address: SocketAddr,
        interface: Ipv4Addr,
        source: Option<Ipv4Addr>,
    ) -> io::Result<()> {
        let socket = Socket::new(Domain::for_address(address), Type::DGRAM.nonblocking(), None)?;
        // Other subscribers on this host use the same group. They would steal unicast packets.
        socket.set_reuse_address(address.ip().is_multicast())?;
        socket.set_reuse_port(address.ip().is_multicast())?;
        if rustix::net::sockopt::set_socket_recv_buffer_size_force(&socket, RECEIVE_BYTES).is_err()
        {
            socket.set_recv_buffer_size(RECEIVE_BYTES)?;
        }
        socket.bind(&address.into())?;
        if let SocketAddr::V4(group) = address
            && group.ip().is_multicast()
        {
            match source {
                Some(source) => socket.join_ssm_v4(&source, group.ip(), &interface)?,
                None => socket.join_multicast_v4(group.ip(), &interface)?,
            }
        }
        self.poller.add(&socket)?;
        self.lines.push(LineSocket { line, socket: socket.into(), backlog: None });
        Ok(())
    }

    /// Adds the replay service of these hosts, separated by commas. It waits for the first address.
    pub fn add_replay(&mut self, source: u16, hosts: &str) -> Result<(), Error> {
        let mut names = Names::parse(hosts, "replay")?;
        while names.endpoints().is_empty() {
            if names.have_all_failed() {
                return Err(Error::invalid(format_args!(
                    "replay: {}",
                    names.unresolved().join("; ")
                )));
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        let replay =
            Replay::open(names, &self.poller).map_err(|error| Error::system("replay", error))?;
        self.replays.insert(source, replay);
        Ok(())
    }

    /// Whether it has no socket.
    pub fn is_offline(&self) -> bool {
        self.lines.is_empty() && self.replays.is_empty()
    }

    /// Queues a packet as if it had arrived.
    pub fn put_packet(&mut self, line: Line, packet: &[u8]) {
        self.queued.push_back((line, packet.len()));
        self.queued_bytes.extend(packet);
    }

    /// Sends a request to a source. An error: it is not available in this way.
    pub fn request(
        &mut self,
        source: u16,
        gap: GapRequest,
        channel: u16,
        epoch: u32,
    ) -> io::Result<()> {
        self.replays.get_mut(&source).ok_or(io::ErrorKind::NotFound)?.request(gap, channel, epoch)
    }

    /// The next input, without waiting. Responses come first, because later packets wait for them.
    pub fn next_input(&mut self) -> io::Result<Option<Input<'_>>> {
        self.taken += 1;
        if !self.has_input() || self.taken >= READ_EVERY {
            self.taken = 0;
            self.read_lines()?;
            for (source, replay) in &mut self.replays {
                if replay.responses.is_empty()
                    && let Err(error) = replay.read()
                {
                    return Ok(Some(Input::TcpFailed(*source, error)));
                }
            }
        }
        for (source, replay) in &mut self.replays {
            if let Some((line, response)) = replay.responses.pop_front() {
                let length = response.as_slice().read(&mut self.packet)?;
                return Ok(Some(Input::Response(*source, line, &self.packet[..length])));
            }
        }
        let Some((line, length)) = self.queued.pop_front() else { return Ok(None) };
        self.queued_bytes.read_exact(&mut self.packet[..length])?;
        Ok(Some(Input::Packet(line, &self.packet[..length])))
    }

    /// Makes the kernel note the arrival times on lines A and B.
    pub(super) fn watch_backlogs(&mut self) -> io::Result<()> {
        for line in self.lines.iter_mut().filter(|line| line.line != Line::Snapshot) {
            line.backlog = Some(BacklogWatch::new(&line.socket)?);
        }
        Ok(())
    }

    /// The packets until [`Self::end_backlog`] may have waited for long.
    pub(super) fn begin_backlog(&mut self) {
        self.is_reading_backlog = true;
    }

    pub(super) fn end_backlog(&mut self) -> Backlog {
        self.is_reading_backlog = false;
        let mut backlog = Backlog::default();
        for line in &mut self.lines {
            if let Some(watch) = &mut line.backlog {
                watch.check(&line.socket, &mut backlog);
            }
        }
        backlog
    }

    fn has_input(&self) -> bool {
        !self.queued.is_empty() || self.replays.values().any(|replay| !replay.responses.is_empty())
    }

    /// Reads the lines in rotation, so that both copies of a packet stay close together.
    fn read_lines(&mut self) -> io::Result<()> {
        while self.queued.len() + self.lines.len() <= QUEUE_PACKETS_MAX {
            let before = self.queued.len();
            for LineSocket { line, socket, backlog } in &mut self.lines {
                let packet = match backlog {
                    Some(watch) if self.is_reading_backlog => {
                        watch.receive(socket, &mut self.packet)?
                    }
                    _ => receive(socket, &mut self.packet)?,
                };
                if let Some(packet) = packet {
                    self.queued.push_back((*line, packet.len()));
                    self.queued_bytes.extend(packet);
                }
            }
            if self.queued.len() == before {
                break;
            }
        }
        Ok(())
    }
}

impl AsFd for FeedSockets {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.poller.as_fd()
    }
}

impl Waitable for FeedSockets {
    fn next_deadline(&self) -> Duration {
        if self.has_input() { Duration::ZERO } else { Duration::MAX }
    }
}

/// The next datagram; `None`: none waits.
pub(super) fn receive<'a>(
    socket: &UdpSocket,
    buffer: &'a mut [u8],
) -> io::Result<Option<&'a [u8]>> {
    match socket.recv(buffer) {
        Err(error) if is_not_ready(&error) => Ok(None),
        received => Ok(Some(&buffer[..received?])),
    }
}
