//! The network interface of a gateway: accepted connections, received bytes in order, and room for
//! bytes to send.
//!
//! The caller polls for events and then reads bytes, so there are no callbacks and no re-entrancy.
//! The transport owns the buffers, which are allocated once at startup; a full buffer is the only
//! form of back-pressure. Implementations: `uring/`, `mio.rs`, `xdp/`, and `sim.rs` for tests.
//! `gateway/tests/components/transport` checks them all against this contract.

use std::io;
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use crate::stream::reads::{ClockReading, Read};
use crate::stream::timestamps::TimestampSource;
use sys::fs::disk::{DiskWrite, DiskWritten};
use sys::fs::file::RealFile;
use sys::threads::doorbell::Doorbell;

/// Identifies a connection. Slots are reused, ids are not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ConnId {
    /// Index among the `connections_max` places, which the caller may use for its own table.
    pub slot: u16,
    /// Rises each time the slot is reused, so an old id matches nothing.
    pub generation: u32,
}

/// Events returned by [`StreamTransport::poll`]. For one connection they come in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetEvent {
    /// A peer has connected.
    Accepted {
        /// The new connection.
        conn: ConnId,
        /// The listener, numbered from 0 in the order of `listen` calls.
        listener: u8,
        /// The peer's address.
        peer: SocketAddr,
    },
    /// New bytes are in `received`. Raised only for new bytes, not again for unread ones.
    Readable {
        /// The connection.
        conn: ConnId,
    },
    /// A `reserve` that returned `None` would now succeed.
    Writable {
        /// The connection.
        conn: ConnId,
    },
    /// No more bytes will arrive. Those received before stay in `received` until `close`. After
    /// [`CloseReason::Eof`] bytes may still be sent, because the peer may have closed only its
    /// half.
    Closed {
        /// The connection. Its slot is reserved until the caller calls `close`.
        conn: ConnId,
        /// The reason.
        why: CloseReason,
    },
}

impl NetEvent {
    /// The connection that it is about.
    pub fn conn(&self) -> ConnId {
        let (Self::Accepted { conn, .. }
        | Self::Readable { conn }
        | Self::Writable { conn }
        | Self::Closed { conn, .. }) = self;
        *conn
    }
}

/// Why no more bytes will arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CloseReason {
    /// The peer has finished sending.
    Eof,
    /// The peer or the network has reset the connection.
    Reset,
    /// Another error; the value is the `errno`.
    Error(i32),
}

impl CloseReason {
    /// The reason for an `errno` returned by a read or write.
    pub(crate) fn of_errno(errno: i32) -> Self {
        match errno {
            libc::ECONNRESET | libc::EPIPE | libc::ECONNABORTED => Self::Reset,
            other => Self::Error(other),
        }
    }
}

/// How to close a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Close {
    /// After the queued bytes are sent, followed by FIN; limited by [`TransportLimits::linger`].
    Flushed,
    /// At once. Queued bytes that the kernel has not taken yet are dropped.
    Now,
}

/// Handling of a new connection when all places are taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WhenFull {
    /// It is accepted, closed and counted.
    Refuse,
    /// It waits in the kernel for a free place, which the caller must provide soon. When places run
    /// out, lingering connections are ended, the oldest first.
    Wait,
}

/// Sizes that are fixed at startup. They determine the memory of a transport.
#[derive(Clone, Copy, Debug)]
pub struct TransportLimits {
    /// Connections at the same time.
    pub connections_max: u16,
    /// Handling of further connections.
    pub when_full: WhenFull,
    /// Unread bytes per connection at which reading stops; at least 4096. `received` can have up to
    /// twice as many: those on their way when the limit was reached.
    pub receive_bytes: usize,
    /// Size of each of the two send buffers per connection: one is filled while the other is sent.
    pub send_bytes: usize,
    /// Time after which [`Close::Flushed`] becomes [`Close::Now`].
    pub linger: Duration,
}

impl Default for TransportLimits {
    fn default() -> Self {
        Self {
            connections_max: 1024,
            when_full: WhenFull::Refuse,
            receive_bytes: 64 << 10,
            send_bytes: 64 << 10,
            linger: Duration::from_millis(1000),
        }
    }
}

/// Counters since the transport was opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TransportStats {
    /// Connections reported to the caller.
    pub accepted: u64,
    /// Connections closed at once because all places were taken.
    pub refused_full: u64,
    /// Accepts that failed in the kernel (no descriptors, or the peer has gone).
    pub accept_errors: u64,
    /// Bytes received.
    pub bytes_in: u64,
    /// Bytes that the kernel has taken.
    pub bytes_out: u64,
    /// Sends of which the kernel has taken only a part.
    pub short_sends: u64,
    /// Times reading was paused because the caller had not consumed the bytes.
    pub reads_paused: u64,
    /// io_uring: receives that found no free buffer. Many of them mean that the caller is slow.
    pub enobufs: u64,
    /// io_uring: overflows of the completion queue. Must stay 0, because the queue is sized for the
    /// worst case.
    pub cq_overflow: u64,
    /// System calls to submit, poll or wait, without those for opening and closing.
    pub enters: u64,
}

/// Serves TCP connections, real or simulated, to one thread.
///
/// An old id (closed by the caller, or its slot reused) is harmless everywhere: it has no bytes and
/// no room. TCP_NODELAY is set.
pub trait StreamTransport {
    /// `"uring"`, `"mio"`, `"xdp"` or `"sim"`.
    fn name(&self) -> &'static str;

    /// Starts to accept at `addr`. Returns the actual address, so port 0 is allowed. Listeners are
    /// numbered 0, 1, … in the order of these calls.
    ///
    /// # Errors
    /// An error of the kernel; `InvalidInput` for more than 256 listeners.
    fn listen(&mut self, addr: SocketAddr) -> io::Result<SocketAddr>;

    /// The same at a port that other transports of this host share: the kernel gives each new
    /// connection to one of them. Only for transports of real sockets.
    ///
    /// # Errors
    /// See [`Self::listen`].
    fn listen_with_others(&mut self, _addr: SocketAddr) -> io::Result<SocketAddr> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Whether [`Self::adopt`] works.
    fn adopts_sockets(&self) -> bool {
        false
    }

    /// Serves a blocking socket that was connected elsewhere, without an `Accepted` event.
    ///
    /// # Errors
    /// All places are taken, or the transport does not use the kernel's sockets.
    fn adopt(&mut self, _socket: TcpStream) -> io::Result<ConnId> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Clears `events` and fills it up to its capacity, which must not be 0; further events come
    /// with the next call. Never blocks or allocates. Returns the number of events.
    fn poll(&mut self, events: &mut Vec<NetEvent>) -> usize;

    /// The received bytes, in order and contiguous.
    fn received(&self, conn: ConnId) -> &[u8];

    /// Frees the first `bytes` of `received`; more than it has is a bug. A caller stops reading by
    /// not calling this: the buffer fills up, and TCP pushes back.
    fn consume(&mut self, conn: ConnId, bytes: usize);

    /// Room for `bytes` (at most `send_bytes`) at the end of the send buffer. `None`: no room now.
    /// `Writable` follows when there is room, or `Closed` if there never will be.
    fn reserve(&mut self, conn: ConnId, bytes: usize) -> Option<&mut [u8]>;

    /// Queues the first `bytes` of the reserved room. The next `flush` sends them.
    fn commit(&mut self, conn: ConnId, bytes: usize);

    /// Starts to send what is committed. There is one send in flight per connection; what is
    /// committed meanwhile follows automatically when it has completed and `poll` is called.
    fn flush(&mut self);

    /// While this is on, a transport may keep a few committed bytes of a connection until more join
    /// them. A send costs about the same for one report as for ten. Turn it off before a `wait`.
    fn hold_small_sends(&mut self, _is_on: bool) {}

    /// Committed bytes that the kernel has not taken yet.
    fn queued_bytes(&self, conn: ConnId) -> usize;

    /// Closes the connection. The id is invalid at once, and no further event of it follows.
    fn close(&mut self, conn: ConnId, how: Close);

    /// Stops accepting. Open connections stay open.
    fn stop_listening(&mut self);

    /// Flushes, then blocks until an event, the doorbell, or `timeout`. May return early without a
    /// reason.
    fn wait(&mut self, timeout: Duration);

    /// The doorbell with which other threads end a `wait`. If it is rung while the thread is awake,
    /// the next `wait` returns at once.
    fn doorbell(&self) -> Doorbell;

    /// The counters.
    fn stats(&self) -> TransportStats;

    /// Prepares [`Self::busy_poll`]. Call it before `listen`.
    ///
    /// # Errors
    /// The kernel or the transport does not support it. Packets then arrive by interrupt.
    fn enable_busy_poll(&mut self) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Takes the place of `wait` on a thread that never sleeps: polls the network card briefly.
    fn busy_poll(&mut self) {}

    /// Records when bytes arrive, for [`Self::take_reads`] and [`Self::take_arrival_ns`]. Call it
    /// before `listen`.
    ///
    /// # Errors
    /// The transport or the network stack does not support it.
    fn enable_timestamps(&mut self, _source: TimestampSource) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// The timestamp of the latest read, UTC. Each is returned once.
    fn take_arrival_ns(&mut self, _conn: ConnId) -> Option<u64> {
        None
    }

    /// From now on, records up to `reads_max` reads between two calls of [`Self::take_reads`].
    fn record_reads(&mut self, _reads_max: usize) {}

    /// Appends the recorded reads, in the order in which their connections became ready. A `poll`
    /// reads every connection that was ready before the call, unless its buffer is full.
    ///
    /// Reads can be missing, and the first ones of a connection can count the bytes of a PROXY
    /// header or a TLS handshake. Only `received` says which bytes there are.
    fn take_reads(&mut self, _reads: &mut Vec<Read>) {}

    /// Announces a poll at this time of the caller's steady clock. Returns [`Self::read_utc_ns`].
    /// A transport without timestamps may use that time for everything, and read no clock.
    fn begin_poll(&mut self, _now_ns: u64) -> u64 {
        self.read_utc_ns()
    }

    /// Reads the clock of the timestamps.
    fn read_clock(&self) -> ClockReading {
        ClockReading::of_host()
    }

    /// [`ClockReading::utc_ns`] alone.
    fn read_utc_ns(&self) -> u64 {
        sys::threads::clock::utc_now_ns()
    }

    /// [`ClockReading::after_ns`] alone.
    fn read_monotonic_ns(&self) -> u64 {
        sys::threads::clock::monotonic_ns()
    }

    /// Whether this transport also writes files to the device.
    fn writes_files(&self) -> bool {
        false
    }

    /// Starts a write with the next `poll`, `flush` or `wait`; its completion ends a `wait`. Only
    /// one write at a time, and only if [`Self::writes_files`]; anything else is a bug.
    fn submit_write(&mut self, _write: DiskWrite<RealFile>) {
        unreachable!("this back end writes no files");
    }

    /// The write that has completed since it was submitted.
    fn take_written(&mut self) -> Option<DiskWritten> {
        None
    }
}
