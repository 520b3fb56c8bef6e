//! All sockets of one or several feeds behind one descriptor: lines by multicast or unicast, a lease
//! (`lease.rs`), feeds over TCP (`tcp_feed.rs`) and replay services (`replay.rs`).

use super::arrivals::{ARRIVALS_MAX, Arrival, Arrivals};
use super::backlog::{Backlog, BacklogWatch};
use super::connection::control_message;
use super::lease::Lease;
use super::replay::Replay;
use super::tcp_feed::{TcpFeed, TcpStart};
use crate::network::names::Names;
use crate::notices::{Notice, Notices};
use crate::waiting::{Poller, is_not_ready};
use crate::{Error, Waitable};
use marketdata::packet::PACKET_BYTES_MAX;
use marketdata::{GapRequest, Line};
use socket2::{Domain, Socket, Type};
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

/// Requested of the kernel, which limits it to `net.core.rmem_max`.
const RECEIVE_BYTES: usize = 8 << 20;
/// The sockets are read again after so many packets of the queue.
const READ_EVERY: usize = 16;

/// What has arrived. A *source* is the caller's number of a replay service.
pub enum Input<'a> {
    /// A packet of a line, or of a feed over TCP.
    Packet(Line, &'a [u8]),
    /// Where a feed over TCP continues, as a heartbeat that was not received as such.
    Position(&'a [u8]),
    /// A feed over TCP has lost its connection.
    Interrupted,
    /// The packets of a feed over TCP so far are all that the venue had at this moment.
    Current(Instant),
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
    tcp_feeds: BTreeMap<u16, TcpFeed>,
    lease: Option<Lease>,
    arrivals: Arrivals,
    notices: Notices,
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
            tcp_feeds: BTreeMap::new(),
            lease: None,
            arrivals: Arrivals::new(),
            notices: Notices::default(),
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
        // With SO_REUSEPORT, Linux can pass a packet to a socket that has joined on another interface.
        socket.set_reuse_address(address.ip().is_multicast())?;
        if rustix::net::sockopt::set_socket_recv_buffer_size_force(&socket, RECEIVE_BYTES).is_err()
        {
            socket.set_recv_buffer_size(RECEIVE_BYTES)?;
        }
        socket.bind(&address.into())?;
        if let SocketAddr::V4(group) = address
            && group.ip().is_multicast()
        {
            // Otherwise it also gets the group from each interface on which another socket has joined it.
            socket.set_multicast_all_v4(false)?;
            match source {
                Some(source) => socket.join_ssm_v4(&source, group.ip(), &interface)?,
                None => socket.join_multicast_v4(group.ip(), &interface)?,
            }
        }
        self.poller.add(&socket)?;
        self.lines.push(LineSocket { line, socket: socket.into(), backlog: None });
        Ok(())
    }

    /// Receives on `address`, or on a free port, and keeps a lease for it with the replay service of
    /// these hosts.
    pub fn add_lease(&mut self, address: Option<SocketAddr>, hosts: &str) -> Result<(), Error> {
        let mut names = Names::resolve(hosts, "lease")?;
        let has_ipv4 = names.endpoints().iter().any(|host| host.address.is_ipv4());
        let any: IpAddr =
            if has_ipv4 { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
        let address = address.unwrap_or(SocketAddr::new(any, 0));
        let failed = |error| Error::system(&address.to_string(), error);
        self.add_line(Line::A, address, Ipv4Addr::UNSPECIFIED, None).map_err(failed)?;
        let socket = self.lines[self.lines.len() - 1].socket.try_clone().map_err(failed)?;
        let now = Instant::now();
        self.lease.insert(Lease::new(socket, names, now)).turn(now);
        Ok(())
    }

    /// Follows the feed over TCP from the replay service of any of these hosts. `partition`: `None`
    /// for that of the hosts.
    pub fn add_tcp_feed(
        &mut self,
        source: u16,
        hosts: &str,
        partition: Option<u16>,
        start: TcpStart,
    ) -> Result<(), Error> {
        let names = Names::resolve(hosts, "tcp")?;
        let now = Instant::now();
        let mut feed = TcpFeed::new(names, &self.poller, partition, start, now);
        feed.turn(&mut self.arrivals, &mut self.notices, now);
        self.tcp_feeds.insert(source, feed);
        Ok(())
    }

    /// Whether the feed of this source, if it comes over TCP or with a lease, includes the snapshot
    /// channel.
    pub fn want_snapshots(&mut self, source: u16, are_wanted: bool) {
        if let Some(feed) = self.tcp_feeds.get_mut(&source) {
            feed.wants_snapshots = are_wanted;
        }
        if let Some(lease) = &mut self.lease {
            lease.want_snapshots(source, are_wanted, Instant::now());
        }
    }

    /// Whether all hosts refuse a feed over TCP: from the start, or for `timeout` since it was lost.
    pub fn is_tcp_feed_unavailable(&mut self, timeout: Duration) -> bool {
        self.tcp_feeds.values_mut().any(|feed| feed.is_unavailable(timeout, Instant::now()))
    }

    /// Makes the feeds over TCP report their age often enough for this limit.
    pub(super) fn limit_age(&mut self, limit: Duration) {
        self.tcp_feeds.values_mut().for_each(|feed| feed.age_limit = Some(limit));
    }

    /// Whether packets from before `moment` may still be on their way over TCP.
    pub(super) fn may_have_backlog(&self, moment: Instant) -> bool {
        self.tcp_feeds.values().any(|feed| feed.may_have_backlog(moment))
    }

    /// Whether a connection or a lease that is needed since `moment` has no response yet.
    pub(super) fn is_connecting(&self, moment: Instant) -> bool {
        self.tcp_feeds.values().any(TcpFeed::is_connecting)
            || self.lease.as_ref().is_some_and(|lease| lease.is_connecting(moment))
    }

    /// How often a host has begun to send the lines or the snapshots on request.
    pub(super) fn starts(&self) -> u64 {
        let over_tcp: u64 = self.tcp_feeds.values().map(|feed| feed.starts).sum();
        over_tcp + self.lease.as_ref().map_or(0, |lease| lease.starts)
    }

    /// The next line for the program's log.
    pub fn take_notice(&mut self) -> Option<Notice> {
        self.notices.take()
    }

    /// Adds the replay service of these hosts, separated by commas. It waits for the first address.
    pub fn add_replay(&mut self, source: u16, hosts: &str) -> Result<(), Error> {
        let names = Names::resolve(hosts, "replay")?;
        let replay =
            Replay::open(names, &self.poller).map_err(|error| Error::system("replay", error))?;
        self.replays.insert(source, replay);
        Ok(())
    }

    /// Whether it has no socket.
    pub fn is_offline(&self) -> bool {
        self.lines.is_empty() && self.replays.is_empty() && self.tcp_feeds.is_empty()
    }

    /// Queues a packet as if it had arrived.
    pub fn put_packet(&mut self, line: Line, packet: &[u8]) {
        self.arrivals.push(Arrival::Packet(line), packet);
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
            self.turn_subscriptions();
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
        Ok(self.arrivals.pop(&mut self.packet)?.map(|(arrival, packet)| match arrival {
            Arrival::Packet(line) => Input::Packet(line, packet),
            Arrival::Position => Input::Position(packet),
            Arrival::Interrupted => Input::Interrupted,
            Arrival::Current(moment) => Input::Current(moment),
        }))
    }

    fn turn_subscriptions(&mut self) {
        if let Some(lease) = &mut self.lease {
            lease.turn(Instant::now());
        }
        for feed in self.tcp_feeds.values_mut() {
            // One read may have hundreds of packets.
            if self.arrivals.len() < ARRIVALS_MAX / 2 {
                feed.turn(&mut self.arrivals, &mut self.notices, Instant::now());
            }
        }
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
        self.arrivals.len() > 0 || self.replays.values().any(|replay| !replay.responses.is_empty())
    }

    /// Reads the lines in rotation, so that both copies of a packet stay close together.
    fn read_lines(&mut self) -> io::Result<()> {
        while self.arrivals.len() + self.lines.len() <= ARRIVALS_MAX {
            let mut is_drained = true;
            for LineSocket { line, socket, backlog } in &mut self.lines {
                let packet = match backlog {
                    Some(watch) if self.is_reading_backlog => {
                        watch.receive(socket, &mut self.packet)?
                    }
                    _ => receive(socket, &mut self.packet)?,
                };
                let Some(packet) = packet else { continue };
                is_drained = false;
                if let Some(lease) = &mut self.lease
                    && let Some(response) = control_message(packet)
                {
                    lease.on_response(&response, Instant::now(), &mut self.notices);
                } else {
                    self.arrivals.push(Arrival::Packet(*line), packet);
                }
            }
            if is_drained {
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
        if self.has_input() {
            return Duration::ZERO;
        }
        let tcp_due = self.tcp_feeds.values().map(TcpFeed::due);
        let due = tcp_due.chain(self.lease.as_ref().map(|lease| lease.due)).min();
        due.map_or(Duration::MAX, |due| due.saturating_duration_since(Instant::now()))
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
