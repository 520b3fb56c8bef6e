//! Transport with non-blocking sockets and epoll, for hosts that forbid io_uring and for
//! kernel-bypass libraries that replace the socket calls.
//!
//! epoll is edge-triggered and announces each change only once. So every connection remembers
//! whether reading or writing may still succeed, until the kernel has no more bytes or room. epoll
//! lists sockets in the order in which they became ready, and they are read in that order. Table
//! and buffers: `connections.rs`. Contract: `transport.rs`.

use std::collections::VecDeque;
use std::io::{self, Read as _, Write};
use std::net::{Shutdown, SocketAddr};
use std::os::fd::AsRawFd;
use std::time::Duration;

use mio::net::{TcpListener, TcpStream};
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};

use crate::stream::busy_poll;
use crate::stream::connections::{CLOSED, Connections, Phase, WRITABLE, forward_to_connections};
use crate::stream::reads::{Read, ReadLog, ReadStart};
use crate::stream::timestamps::{TimestampSource, Timestamps};
use crate::stream::transport::{
    Close, CloseReason, ConnId, NetEvent, StreamTransport, TransportLimits, TransportStats,
};
use sys::tcp;
use sys::threads::clock;
use sys::threads::doorbell::{Doorbell, Sleeper, WAKE_TOKEN};

/// Room for the events of listeners and doorbells. One system call returns all events.
const OTHER_EVENTS_MAX: usize = 512;
/// Limit per poll for accepted connections, and for discarded chunks of a closing one, so that
/// neither delays the others.
const STEPS_MAX: usize = 64;
/// Delay after a failed accept. Without descriptors, an immediate retry would be a busy loop.
const ACCEPT_RETRY_NS: u64 = 10_000_000;

// Tokens of connections are their slots, which are u16 and cannot collide with these.
const BELL: Token = WAKE_TOKEN;
const WATCHED: Token = Token(BELL.0 + 1);
const LISTENER_0: usize = 1 << 21;

#[derive(Default)]
pub(super) struct Io<B> {
    /// For a transport that keeps connections of its own in the same table.
    pub(super) bypass: B,
    stream: Option<TcpStream>,
    /// The kernel has not run out of bytes, or of room, since the last announcement.
    may_read: bool,
    may_write: bool,
    /// The end of the stream or urgent data was announced. A read stops short before either.
    has_boundary: bool,
    next_read: ReadStart,
    /// `errno` of a failed write or peek. Reported when reading ends, after all received bytes.
    error: Option<i32>,
    arrival_ns: Option<u64>,
}

impl<B: Default> Io<B> {
    pub(super) fn of(bypass: B) -> Self {
        Self { bypass, ..Self::default() }
    }
}

struct Listener {
    socket: TcpListener,
    may_accept: bool,
    retry_at_ns: u64,
}

/// The transport; see the top of this file.
pub struct MioTransport<B = ()> {
    /// Dropped before `poll`, which it offers to the replication sockets.
    sleeper: Sleeper,
    pub(super) poll: Poll,
    sockets: Events,
    listeners: Vec<Listener>,
    /// The listener that accepts first in the next poll.
    first: usize,
    pub(super) connections: Connections<Io<B>>,
    /// Connections with a socket.
    pub(super) open_sockets: usize,
    /// Waits for the other descriptor that wakes this thread.
    awaits_watched: bool,
    timestamps: Option<TimestampSource>,
    /// A read that leaves room has emptied the socket. epoll(7) promises that for the kernel's TCP.
    trusts_short_reads: bool,
    /// Slots whose receive queues are polled in rotation; `None`: busy polling is off.
    busy_polled: Option<VecDeque<u16>>,
}

impl<B: Default> MioTransport<B> {
    /// Allocates everything. Does not listen yet.
    ///
    /// # Errors
    /// Out of descriptors or memory.
    pub fn new(limits: TransportLimits) -> io::Result<Self> {
        let poll = Poll::new()?;
        let sleeper = Sleeper::sharing(&poll)?;
        Ok(Self {
            poll,
            sockets: Events::with_capacity(usize::from(limits.connections_max) + OTHER_EVENTS_MAX),
            listeners: Vec::new(),
            first: 0,
            connections: Connections::new(limits),
            open_sockets: 0,
            sleeper,
            awaits_watched: false,
            timestamps: None,
            trusts_short_reads: sys::preload::network_stack().is_none(),
            busy_polled: None,
        })
    }

    fn open_listener(&mut self, addr: SocketAddr, shares_port: bool) -> io::Result<SocketAddr> {
        let (socket, bound) = tcp::listener(addr, shares_port)?;
        self.add_listener(socket).map(|()| bound)
    }

    pub(super) fn next_listener(&self) -> io::Result<u8> {
        tcp::listener_number(self.listeners.len())
    }

    pub(super) fn add_listener(&mut self, socket: socket2::Socket) -> io::Result<()> {
        let number = self.next_listener()?;
        socket.set_nonblocking(true)?;
        if let Some(source) = self.timestamps {
            source.enable(&socket)?;
        }
        if self.busy_polled.is_some() {
            busy_poll::enable(&socket)?;
        }
        let mut socket = TcpListener::from_std(socket.into());
        let token = Token(LISTENER_0 + usize::from(number));
        self.poll.registry().register(&mut socket, token, Interest::READABLE)?;
        self.listeners.push(Listener { socket, may_accept: true, retry_at_ns: 0 });
        Ok(())
    }

    /// Marks the connections that have news, and accepts new ones.
    pub(super) fn look(&mut self) {
        self.poll_kernel(Duration::ZERO);
        if self.listeners.iter().any(|listener| listener.may_accept) {
            self.accept();
        }
    }

    /// Whether an edge was reported but not processed completely. It is not reported again.
    pub(super) fn is_accepting(&self) -> bool {
        self.listeners.iter().any(|one| one.may_accept && one.retry_at_ns == 0)
    }

    /// Reads socket events from the kernel and records them. A `timeout` of zero does not block.
    fn poll_kernel(&mut self, timeout: Duration) {
        self.connections.stats.enters += 1;
        if let Err(error) = self.poll.poll(&mut self.sockets, Some(timeout)) {
            assert!(error.kind() == io::ErrorKind::Interrupted, "epoll_wait: {error}");
            return;
        }
        for event in &self.sockets {
            match event.token() {
                BELL | WATCHED => {}
                Token(number) if number >= LISTENER_0 => {
                    if let Some(listener) = self.listeners.get_mut(number - LISTENER_0) {
                        listener.may_accept = true;
                    }
                }
                Token(slot) => {
                    // A closed socket leaves epoll with its last descriptor, so events are never
                    // stale. An unnecessary check of a reused slot would only cost a `WouldBlock`.
                    let slot = slot as u16;
                    let io = &mut self.connections.at(slot).io;
                    let is_ending = event.is_read_closed() || event.is_error();
                    io.has_boundary |= is_ending || event.is_priority();
                    io.may_read |= event.is_readable() || is_ending;
                    io.may_write |= event.is_writable() || event.is_error();
                    self.connections.touch(slot);
                }
            }
        }
    }

    /// Lets the other descriptor that wakes this thread end a wait.
    fn arm_watched(&mut self) {
        let Some(fd) = self.sleeper.watched().map(|fd| fd.as_raw_fd()) else { return };
        let registry = self.poll.registry();
        let mut source = SourceFd(&fd);
        // Each time, so that what is readable already ends the wait as well.
        let registered = match self.awaits_watched {
            true => registry.reregister(&mut source, WATCHED, Interest::READABLE),
            false => registry.register(&mut source, WATCHED, Interest::READABLE),
        };
        // Otherwise the wait ends at its timeout.
        self.awaits_watched = registered.is_ok();
    }

    fn accept(&mut self) {
        // If slots are scarce, each listener accepts first in turn.
        self.first = self.first.wrapping_add(1);
        for offset in 0..self.listeners.len() {
            let number = self.first.wrapping_add(offset) % self.listeners.len();
            for _ in 0..STEPS_MAX {
                let listener = &mut self.listeners[number];
                if !listener.may_accept
                    || (listener.retry_at_ns > 0 && clock::monotonic_ns() < listener.retry_at_ns)
                {
                    break;
                }
                if self.connections.lets_wait() {
                    self.connections.make_room();
                    return;
                }
                listener.retry_at_ns = 0;
                match listener.socket.accept() {
                    Ok((stream, peer)) => _ = self.welcome(number as u8, stream, peer),
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                        listener.may_accept = false;
                    }
                    Err(_) => {
                        listener.retry_at_ns = clock::monotonic_ns() + ACCEPT_RETRY_NS;
                        self.connections.stats.accept_errors += 1;
                    }
                }
            }
        }
    }

    fn welcome(&mut self, listener: u8, stream: TcpStream, peer: SocketAddr) -> Option<u16> {
        let io = Io { may_read: true, may_write: true, ..Io::default() };
        let slot = self.connections.admit(listener, peer, io)?;
        self.open_sockets += 1;
        let stream = self.connections.at(slot).io.stream.insert(stream);
        if let Some(source) = self.timestamps {
            // Under XLIO and VMA it is not inherited. The listener has accepted the same option.
            let _ = source.enable(&*stream);
        }
        if let Some(slots) = &mut self.busy_polled
            && busy_poll::check_queue(&*stream)
        {
            slots.push_back(slot);
        }
        let interest = Interest::READABLE | Interest::WRITABLE | Interest::PRIORITY;
        if let Err(error) = self.poll.registry().register(stream, Token(slot.into()), interest) {
            // The kernel has no memory for this peer, so it cannot be served.
            let errno = error.raw_os_error().unwrap_or(libc::ENOMEM);
            self.connections.at(slot).io.stream = None;
            self.connections.at(slot).ended = Some(CloseReason::Error(errno));
            self.connections.raise(slot, CLOSED);
        }
        Some(slot)
    }

    /// Processes every connection that has changed, or that the caller has used.
    fn settle(&mut self) {
        let count = self.connections.touched();
        for index in 0..count {
            let slot = self.connections.touched_at(index);
            self.settle_one(slot);
        }
        self.connections.touched_done(count);
    }

    pub(super) fn settle_one(&mut self, slot: u16) {
        match self.connections.at(slot).phase {
            Phase::Free => return,
            Phase::Open => {
                let has_bytes = self.connections.at(slot).send.queued_bytes() > 0;
                if has_bytes && !self.connections.hold_send(slot) {
                    self.write(slot);
                }
                self.read(slot);
            }
            Phase::Draining { .. } | Phase::Lingering { .. } => self.wind_down(slot),
            Phase::Dying => {}
        }
        if self.connections.at(slot).phase == Phase::Dying {
            if let Some(stream) = &self.connections.at(slot).io.stream {
                let _ = stream.shutdown(Shutdown::Both);
            }
            self.connections.release(slot);
            self.open_sockets -= 1;
            if let Some(slots) = &mut self.busy_polled {
                slots.retain(|other| *other != slot);
            }
        }
    }

    fn read(&mut self, slot: u16) {
        let mut conn = self.connections.at(slot);
        while conn.io.may_read && conn.ended.is_none() && !conn.receive.is_full() {
            let Some(stream) = &mut conn.io.stream else { break };
            // Room for at least one typical read, so that the buffer is not moved for a few bytes.
            let room = conn.receive.room(4096);
            let room_bytes = room.len();
            let read = match self.timestamps {
                None => stream.read(room).map(|bytes| (bytes, Timestamps::default())),
                Some(source) => source.receive(&*stream, room),
            };
            let start = std::mem::take(&mut conn.io.next_read);
            match read {
                Ok((0, _)) => {
                    let failed = conn.io.error.map(CloseReason::of_errno);
                    conn.ended = Some(failed.unwrap_or(CloseReason::Eof));
                }
                Ok((bytes, timestamps)) => {
                    conn.receive.filled(bytes);
                    conn.io.arrival_ns = timestamps.source_ns;
                    if bytes == room_bytes {
                        conn.io.next_read = ReadStart::Continued;
                    }
                    let is_empty = self.trusts_short_reads && bytes < room_bytes;
                    conn.io.may_read = !is_empty || conn.io.has_boundary;
                    let is_paused = conn.receive.is_full();
                    self.connections.stats.reads_paused += u64::from(is_paused);
                    self.connections.on_read(slot, bytes, timestamps.kernel_ns, start);
                    conn = self.connections.at(slot);
                }
                Err(error) => note_read_error(error, &mut conn.io, &mut conn.ended),
            }
        }
        // `may_read` also records that the end was not reported yet: nothing is read after it.
        if conn.ended.is_some() && std::mem::take(&mut conn.io.may_read) {
            self.connections.raise(slot, CLOSED);
        }
    }

    fn write(&mut self, slot: u16) {
        let conn = self.connections.at(slot);
        let mut left = 0;
        let mut short = 0;
        let mut room = false;
        while conn.io.may_write {
            let bytes = conn.send.next();
            let Some(stream) = &mut conn.io.stream else { break };
            if bytes.is_empty() {
                break;
            }
            let whole = bytes.len();
            match stream.write(bytes) {
                Ok(sent) => {
                    room |= conn.send.sent(sent);
                    left += sent as u64;
                    short += u64::from(sent < whole);
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    conn.io.may_write = false;
                }
                Err(error) => {
                    conn.io.may_write = false;
                    conn.io.error = Some(error.raw_os_error().unwrap_or(libc::EPIPE));
                    conn.send.break_off();
                }
            }
        }
        self.connections.stats.bytes_out += left;
        self.connections.stats.short_sends += short;
        if room {
            self.connections.raise(slot, WRITABLE);
        }
    }

    /// One step of `Close::Flushed`: sends the rest, sends FIN, reads until the peer's FIN.
    fn wind_down(&mut self, slot: u16) {
        self.write(slot);
        let conn = self.connections.at(slot);
        for _ in 0..STEPS_MAX {
            let Some(stream) = &mut conn.io.stream else { break };
            if !conn.io.may_read || conn.ended.is_some() {
                break;
            }
            conn.receive.clear();
            match stream.read(conn.receive.room(0)) {
                Ok(0) => conn.ended = Some(CloseReason::Eof),
                Ok(_) => {}
                Err(error) => note_read_error(error, &mut conn.io, &mut conn.ended),
            }
        }
        if let (Phase::Draining { deadline_ns }, 0) = (conn.phase, conn.send.queued_bytes()) {
            if let Some(stream) = &conn.io.stream {
                let _ = stream.shutdown(Shutdown::Write);
            }
            conn.phase = Phase::Lingering { deadline_ns };
        }
        let lingering = matches!(conn.phase, Phase::Lingering { .. });
        let broken = !matches!(conn.ended, None | Some(CloseReason::Eof));
        if broken || (lingering && (conn.ended.is_some() || conn.io.stream.is_none())) {
            conn.phase = Phase::Dying;
        } else if conn.io.may_read && conn.ended.is_none() {
            self.connections.touch(slot);
        }
    }

    fn expire(&mut self) -> Option<u64> {
        if !self.connections.is_closing() {
            return None;
        }
        self.connections.expire(clock::monotonic_ns())
    }
}

fn note_read_error<B>(error: io::Error, io: &mut Io<B>, ended: &mut Option<CloseReason>) {
    match error.kind() {
        io::ErrorKind::WouldBlock => io.may_read = false,
        io::ErrorKind::Interrupted => {}
        _ => *ended = Some(CloseReason::of_errno(error.raw_os_error().unwrap_or(libc::EIO))),
    }
}

impl<B: Default> StreamTransport for MioTransport<B> {
    forward_to_connections!(connections);

    fn name(&self) -> &'static str {
        "mio"
    }

    fn listen(&mut self, addr: SocketAddr) -> io::Result<SocketAddr> {
        self.open_listener(addr, false)
    }

    fn listen_with_others(&mut self, addr: SocketAddr) -> io::Result<SocketAddr> {
        self.open_listener(addr, true)
    }

    fn adopts_sockets(&self) -> bool {
        true
    }

    fn adopt(&mut self, socket: std::net::TcpStream) -> io::Result<ConnId> {
        let peer = socket.peer_addr()?;
        socket.set_nonblocking(true)?;
        let admitted = self.welcome(0, TcpStream::from_std(socket), peer);
        self.connections.mark_adopted(admitted)
    }

    fn poll(&mut self, events: &mut Vec<NetEvent>) -> usize {
        events.clear();
        // A connection that the caller has used would otherwise be read ahead of its place.
        if self.connections.touched() > 0 {
            self.settle();
        }
        self.look();
        self.expire();
        self.settle();
        self.connections.take_events(events)
    }

    fn flush(&mut self) {
        self.settle();
    }

    fn close(&mut self, conn: ConnId, how: Close) {
        self.connections.close(conn, how, clock::monotonic_ns());
    }

    fn stop_listening(&mut self) {
        self.listeners.clear();
    }

    fn wait(&mut self, timeout: Duration) {
        self.flush();
        if self.is_accepting() || self.connections.has_events() || self.connections.touched() > 0 {
            return;
        }
        let now_ns = clock::monotonic_ns();
        let timeout_ns = u64::try_from(timeout.as_nanos()).unwrap_or(u64::MAX);
        let mut until_ns = now_ns.saturating_add(timeout_ns);
        let linger_ns = self.expire().into_iter();
        let retry_ns = self.listeners.iter().map(|listener| listener.retry_at_ns);
        for deadline_ns in linger_ns.chain(retry_ns.filter(|&at| at > 0)) {
            until_ns = until_ns.min(deadline_ns);
        }
        self.arm_watched();
        if self.sleeper.announce() {
            self.poll_kernel(Duration::from_nanos(until_ns.saturating_sub(now_ns)));
            self.sleeper.cancel();
        }
    }

    fn enable_busy_poll(&mut self) -> io::Result<()> {
        // A preloaded stack polls the card in every `epoll_wait`.
        if sys::preload::network_stack().is_none() {
            busy_poll::probe()?;
            self.busy_polled = Some(VecDeque::with_capacity(self.connections.len().into()));
        }
        Ok(())
    }

    fn busy_poll(&mut self) {
        let Some(slots) = &mut self.busy_polled else { return };
        let Some(slot) = slots.pop_front() else { return };
        slots.push_back(slot);
        let conn = self.connections.at(slot);
        if conn.phase == Phase::Open
            && conn.ended.is_none()
            && let Some(stream) = &conn.io.stream
        {
            // A read would pass the connections that became ready earlier. A peek polls the queue
            // as well, and leaves the bytes to epoll.
            let error = stream.peek(&mut [0]).err().and_then(|error| error.raw_os_error());
            if !matches!(error, None | Some(libc::EAGAIN | libc::EINTR)) {
                conn.io.error = error;
            }
        }
    }

    fn enable_timestamps(&mut self, source: TimestampSource) -> io::Result<()> {
        source.probe()?;
        self.timestamps = Some(source);
        Ok(())
    }

    fn take_arrival_ns(&mut self, conn: ConnId) -> Option<u64> {
        let slot = self.connections.find(conn)?;
        self.connections.at(slot).io.arrival_ns.take()
    }

    fn record_reads(&mut self, reads_max: usize) {
        self.connections.reads = ReadLog::with_capacity(reads_max);
    }

    fn doorbell(&self) -> Doorbell {
        self.sleeper.doorbell()
    }

    fn stats(&self) -> TransportStats {
        self.connections.stats
    }
}
