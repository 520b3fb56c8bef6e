//! The io_uring transport: one ring, many connections, one system call per turn.
//!
//! ```text
//!   queue    for each touched connection: start its next send, start or stop its receive
//!   enter    hand all that to the kernel in one call; skipped when there is nothing to hand over
//!   reap     for each completion: bytes in, room back, the end of an operation
//! ```
//! A connection has at most one multishot receive and **one send** in flight: a short first send
//! would tear two of them apart. It is freed only when none of its operations is left, so a
//! completion always finds its connection. The consumed bytes are checked right *before* the enter.
//! The kernel works only inside that call, so a receive can be stopped before it delivers more.
//!
//! The ring belongs to the thread that first polls, flushes or waits. `setup.rs` creates rings and
//! checks whether this host allows them, `listening.rs` accepts, `closing.rs` ends connections,
//! `files.rs` writes files, `provided.rs` manages the receive buffers, `operation.rs` identifies
//! completions, `ready_order.rs` corrects their order, and `stream/connections.rs` is the table.
//! Contract: `stream/transport.rs`.

use problems::ProblemKind;
use std::io;
use std::mem::ManuallyDrop;
use std::net::SocketAddr;
use std::os::fd::AsRawFd;
use std::time::Duration;

use io_uring::squeue::Entry;
use io_uring::types::{Fd, Napi};
use io_uring::{IoUring, cqueue, opcode};
use socket2::Socket;

use crate::stream::connections::{CLOSED, Connections, Phase, WRITABLE, forward_to_connections};
use crate::stream::reads::{Read, ReadLog, ReadStart};
use crate::stream::timestamps::TimestampSource;
use crate::stream::transport::{
    Close, CloseReason, ConnId, NetEvent, StreamTransport, TransportLimits, TransportStats,
};
use files::FileWrite;
use listening::Listener;
use operation::Operation;
use provided::{Backlog, Counts, Provided};
use ready_order::ReadyOrder;
use sys::fs::disk::{DiskWrite, DiskWritten};
use sys::fs::file::RealFile;
use sys::threads::clock;
use sys::threads::doorbell::{Doorbell, Sleeper};

mod closing;
mod files;
mod listening;
mod operation;
mod provided;
mod ready_order;
mod setup;
mod timestamped;

pub use setup::{ProbeError, probe};

/// Longest stay in the kernel for busy polling. Any completion, or the doorbell, ends it earlier.
const BUSY_POLL_US: u32 = 200;
/// Newer kernels run only 20 pieces of deferred work in one enter, and a piece can end without a
/// completion. After this many completions, sockets may still be waiting.
const BUSY_ENTER_COMPLETIONS: usize = 10;

#[derive(Default)]
struct Io {
    socket: Option<Socket>,
    // Operations in flight.
    receiving: bool,
    pausing: bool,
    sending: bool,
    cancelling: bool,
    /// The cancel of all operations was submitted.
    cancelled: bool,
    backlog: Backlog,
    next_read: ReadStart,
    /// `errno` of a failed send. Reported when receiving ends, after everything received before.
    send_error: Option<i32>,
    arrival_ns: Option<u64>,
}

impl Io {
    fn is_idle(&self) -> bool {
        !(self.receiving || self.pausing || self.sending || self.cancelling)
    }
}

/// The transport; see the top of this file.
pub struct UringTransport {
    ring: IoUring,
    // The kernel has addresses in this memory: `Drop` decides whether it may be freed.
    connections: ManuallyDrop<Connections<Io>>,
    provided: ManuallyDrop<Provided>,
    bell_count: ManuallyDrop<Box<[u8; 8]>>,
    file_write: ManuallyDrop<FileWrite>,
    listeners: Vec<Listener>,
    /// A listener may have fewer accepts in flight than it should.
    lacks_accepts: bool,
    sleeper: Sleeper,
    /// Waits for the other descriptor that wakes this thread.
    awaits_watched: bool,
    /// The ring is enabled on its thread.
    enabled: bool,
    /// Operations without their last completion.
    in_flight: usize,
    timestamps: Option<TimestampSource>,
    /// Only if the kernel completes receives out of order.
    ready_order: Option<ReadyOrder>,
    is_napi_registered: bool,
    /// A connection has come from a receive queue that can be polled. Without one, a wait sleeps.
    has_napi_queue: bool,
}

impl UringTransport {
    /// Allocates everything. Does not listen yet. Call [`probe`] first to find out whether io_uring
    /// is available.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn new(limits: TransportLimits) -> io::Result<Self> {
        Self::with_counts(limits, Counts::for_connections(limits.connections_max))
    }

    /// With `buffers` receive buffers in total, a power of two. Tests use few, to show that running
    /// out of them loses nothing.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn with_buffers(limits: TransportLimits, buffers: u16) -> io::Result<Self> {
        Self::with_counts(limits, Counts { buffers, offered: buffers })
    }

    fn with_counts(limits: TransportLimits, counts: Counts) -> io::Result<Self> {
        let connections: Connections<Io> = Connections::new(limits);
        let ready_order = match ready_order::completions_keep_order()? {
            true => None,
            false => Some(ReadyOrder::new(limits.connections_max)?),
        };
        let ring = setup::ring(limits.connections_max.into(), counts.offered.into())?;
        let provided = Provided::new(&ring, counts)?;
        Ok(Self {
            ring,
            connections: ManuallyDrop::new(connections),
            provided: ManuallyDrop::new(provided),
            bell_count: ManuallyDrop::new(Box::new([0; 8])),
            file_write: ManuallyDrop::default(),
            listeners: Vec::new(),
            lacks_accepts: false,
            sleeper: Sleeper::new()?,
            awaits_watched: false,
            enabled: false,
            in_flight: 0,
            timestamps: None,
            ready_order,
            is_napi_registered: false,
            has_napi_queue: false,
        })
    }

    // ----- submissions -----

    /// Queues one operation for the next enter. False: no room even after an enter; try again
    /// later.
    fn push(&mut self, entry: Entry) -> bool {
        for _ in 0..2 {
            // WHY: the queue cannot know how long the memory behind an entry lives.
            // SAFETY: entries point to the fixed buffers of a connection, to `bell_count` or to the
            // heap buffer of the write in `file_write`, which are neither moved nor freed while
            // `in_flight` counts the operation (see `Drop`), and to descriptors that stay open
            // until it has ended.
            if unsafe { self.ring.submission().push(&entry) }.is_ok() {
                self.in_flight += 1;
                return true;
            }
            self.enter(None);
        }
        false
    }

    /// Submits what is queued and lets the kernel work. With a timeout, also waits for a
    /// completion.
    fn enter(&mut self, timeout: Option<Duration>) {
        let result = self.try_enter(timeout);
        // Other errors are bugs: a wrong descriptor or entry, or a ring on the wrong thread.
        assert!(result.is_ok(), "io_uring_enter: {result:?}");
    }

    fn try_enter(&mut self, timeout: Option<Duration>) -> io::Result<()> {
        if !self.enabled {
            self.ring.submitter().register_enable_rings()?;
            self.enabled = true;
            if let Err(error) = setup::confine_workers(&self.ring) {
                ProblemKind::SetupIsLimited.raise(
                    "io_uring workers",
                    format!("io_uring's worker threads may run on any core: {error}"),
                );
            }
            self.arm_doorbell();
        }
        self.connections.stats.enters += 1;
        let result = match timeout {
            None => self.ring.submit(),
            Some(timeout) => setup::submit_and_wait(&mut self.ring, timeout),
        };
        match result.map_err(|error| (error.raw_os_error(), error)) {
            Ok(_) => Ok(()),
            // Timeout, signal, full completion queue, or temporarily no memory. In all cases,
            // entries that were not submitted stay queued for the next enter.
            Err((Some(libc::ETIME | libc::EINTR | libc::EBUSY | libc::EAGAIN), _)) => Ok(()),
            Err((_, error)) => Err(error),
        }
    }

    /// Enters the kernel if there is something to submit or to complete. A poll of an idle
    /// transport needs no system call.
    fn enter_if_due(&mut self) {
        let submission = self.ring.submission();
        let overflow = submission.cq_overflow();
        let due = overflow || submission.taskrun() || !submission.is_empty();
        drop(submission);
        self.connections.stats.cq_overflow += u64::from(overflow);
        if due || !self.enabled {
            self.enter(None);
        }
    }

    fn arm_doorbell(&mut self) {
        let bell = Fd(self.sleeper.fd().as_raw_fd());
        let read = opcode::Read::new(bell, self.bell_count.as_mut_ptr(), 8).build();
        // There is room: the queue is empty, or a completion has just freed an entry.
        let pushed = self.push(read.user_data(Operation::Bell.user_data(0, 0)));
        assert!(pushed, "no room for the doorbell");
    }

    /// Lets the other descriptor that wakes this thread end the next wait.
    fn arm_watched(&mut self) {
        if !self.awaits_watched
            && let Some(fd) = self.sleeper.watched()
        {
            let poll = opcode::PollAdd::new(Fd(fd.as_raw_fd()), libc::POLLIN as u32).build();
            // Without room now, the wait ends at its timeout.
            self.awaits_watched = self.push(poll.user_data(Operation::Watched.user_data(0, 0)));
        }
    }

    /// Queues the write of a file, and the next operations of each used connection.
    fn queue_operations(&mut self) {
        self.start_file_write();
        let count = self.connections.touched();
        for index in 0..count {
            let slot = self.connections.touched_at(index);
            match self.connections.at(slot).phase {
                Phase::Free => {}
                Phase::Open => {
                    if !self.connections.hold_send(slot) {
                        self.start_send(slot);
                    }
                    self.drain_backlog(slot);
                    self.start_or_pause_receive(slot);
                }
                Phase::Draining { .. } | Phase::Lingering { .. } => self.close_gracefully(slot),
                Phase::Dying => self.abort_connection(slot),
            }
        }
        self.connections.touched_done(count);
    }

    fn start_operation(&mut self, slot: u16, operation: Operation, entry: Entry) -> bool {
        let generation = self.connections.generation(slot);
        let started = self.push(entry.user_data(operation.user_data(slot, generation)));
        if !started {
            self.connections.touch(slot);
        }
        started
    }

    fn start_send(&mut self, slot: u16) {
        let conn = self.connections.at(slot);
        let bytes = conn.send.next();
        let Some(fd) = fd_of(&conn.io) else { return };
        if bytes.is_empty() || conn.io.sending {
            return;
        }
        let send = opcode::Send::new(fd, bytes.as_ptr(), bytes.len() as u32)
            .flags(libc::MSG_WAITALL | libc::MSG_NOSIGNAL);
        self.connections.at(slot).io.sending =
            self.start_operation(slot, Operation::Send, send.build());
    }

    /// Starts or stops receiving, depending on whether the caller keeps up.
    fn start_or_pause_receive(&mut self, slot: u16) {
        let conn = self.connections.at(slot);
        let full = conn.receive.is_full() || !conn.io.backlog.is_empty();
        let io = &conn.io;
        let Some(fd) = fd_of(io) else { return };
        if full && io.receiving && !io.pausing {
            let target = Operation::Receive.user_data(slot, self.connections.generation(slot));
            let cancel = opcode::AsyncCancel::new(target).build();
            self.connections.stats.reads_paused += 1;
            self.connections.at(slot).io.pausing =
                self.start_operation(slot, Operation::Pause, cancel);
        } else if !full && !io.receiving && !io.pausing && conn.ended.is_none() {
            if !self.provided.has_free_buffer() {
                // A receive would fail at once without a buffer. Checked again every turn until one
                // is free.
                self.connections.touch(slot);
                return;
            }
            // Without a length, a receive takes at most one buffer, which is the intended limit.
            let receive = match self.timestamps {
                None => opcode::RecvMulti::new(fd, provided::GROUP).build(),
                Some(_) => timestamped::receive(fd),
            };
            self.connections.at(slot).io.receiving =
                self.start_operation(slot, Operation::Receive, receive);
        }
    }

    /// Passes on bytes that had to wait for room.
    fn drain_backlog(&mut self, slot: u16) {
        loop {
            let conn = self.connections.at(slot);
            let Some(waiting) = self.provided.oldest(conn.io.backlog) else { return };
            if !conn.receive.take(waiting) {
                return;
            }
            let bytes = waiting.len();
            let header = self.provided.oldest_header(conn.io.backlog);
            let timestamps = timestamped::timestamps(self.timestamps, header);
            self.provided.release_oldest(&mut conn.io.backlog);
            let is_last = conn.ended.is_some() && conn.io.backlog.is_empty();
            self.connections.on_read(slot, bytes, timestamps.kernel_ns, ReadStart::Continued);
            if is_last {
                self.connections.raise(slot, CLOSED);
            }
        }
    }

    // ----- completions -----

    /// Handles all completions. Returns their number.
    fn reap(&mut self) -> usize {
        let earlier_reads = self.connections.reads.len();
        let mut completions = 0;
        loop {
            let Some(completion) = self.ring.completion().next() else { break };
            completions += 1;
            let user_data = completion.user_data();
            let result = completion.result();
            let flags = completion.flags();
            let more = cqueue::more(flags);
            self.in_flight -= usize::from(!more);
            let (slot, generation) = operation::owner(user_data);
            match Operation::of(user_data) {
                Operation::Accept => self.on_accept(slot, result),
                Operation::Bell => self.arm_doorbell(),
                Operation::Write => self.on_file_written(result),
                Operation::Watched => self.awaits_watched = false,
                Operation::CancelAccept | Operation::CancelEverything => {}
                of_connection => {
                    let is_current = self.connections.generation(slot) == generation;
                    assert!(is_current, "a completion outlived its connection");
                    match of_connection {
                        Operation::Receive => self.on_receive(slot, result, flags),
                        Operation::Send => self.on_send(slot, result),
                        Operation::Pause => self.connections.at(slot).io.pausing = false,
                        _ => self.on_cancelled(slot),
                    }
                    self.connections.touch(slot);
                }
            }
        }
        if let Some(order) = &mut self.ready_order
            && self.connections.reads.len() > earlier_reads
        {
            self.connections.stats.enters += 1;
            order.sort(self.connections.reads.after(earlier_reads));
        }
        completions
    }

    fn on_receive(&mut self, slot: u16, mut result: i32, flags: u32) {
        let conn = self.connections.at(slot);
        conn.io.receiving = cqueue::more(flags);

        // Deliver the bytes, or keep their buffer until the connection has room.
        if let Some(buffer) = cqueue::buffer_select(flags) {
            let start = std::mem::take(&mut conn.io.next_read);
            if result == provided::BUFFER_BYTES as i32 && cqueue::sock_nonempty(flags) {
                conn.io.next_read = ReadStart::Continued;
            }
            if result > 0 {
                result -= self.provided.header_bytes as i32;
            }
            let bytes = usize::try_from(result).unwrap_or(0);
            let open = conn.phase == Phase::Open;
            if open && bytes > 0 {
                let timestamps =
                    timestamped::timestamps(self.timestamps, self.provided.header(buffer));
                conn.io.arrival_ns = timestamps.source_ns;
                let fits = conn.io.backlog.is_empty()
                    && conn.receive.take(self.provided.bytes(buffer, bytes));
                if !fits {
                    self.provided.add_to_backlog(&mut conn.io.backlog, buffer, bytes);
                    return;
                }
                self.connections.on_read(slot, bytes, timestamps.kernel_ns, start);
            }
            self.provided.offer_buffer(buffer);
        }

        // Decide whether the connection has ended.
        let failed = self.connections.at(slot).io.send_error.map(CloseReason::of_errno);
        let ended = match -result {
            0 => failed.unwrap_or(CloseReason::Eof),
            // Without buffers, the receive is started again as soon as one is free. If it was
            // paused or interrupted, when it is needed.
            libc::ENOBUFS => {
                self.connections.stats.enobufs += 1;
                return;
            }
            libc::ECANCELED | libc::EINTR | libc::EAGAIN => return,
            errno if errno > 0 => CloseReason::of_errno(errno),
            _ => return,
        };
        let conn = self.connections.at(slot);
        conn.ended = Some(ended);
        if conn.io.backlog.is_empty() {
            self.connections.raise(slot, CLOSED);
        }
    }

    fn on_send(&mut self, slot: u16, result: i32) {
        let conn = self.connections.at(slot);
        conn.io.sending = false;
        let Ok(bytes) = usize::try_from(result) else {
            if !matches!(-result, libc::EINTR | libc::EAGAIN | libc::ECANCELED) {
                conn.io.send_error = Some(-result);
                conn.send.break_off();
            }
            return;
        };
        let is_partial = bytes < conn.send.next().len();
        let has_room = conn.send.sent(bytes);
        self.connections.stats.short_sends += u64::from(is_partial);
        self.connections.stats.bytes_out += bytes as u64;
        if has_room {
            self.connections.raise(slot, WRITABLE);
        }
    }

    fn expire(&mut self) -> Option<u64> {
        if !self.connections.is_closing() {
            return None;
        }
        self.connections.expire(clock::monotonic_ns())
    }
}

fn fd_of(io: &Io) -> Option<Fd> {
    io.socket.as_ref().map(|socket| Fd(socket.as_raw_fd()))
}

impl StreamTransport for UringTransport {
    forward_to_connections!(connections);

    fn name(&self) -> &'static str {
        "uring"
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
        let admitted = self.admit(0, peer, socket.into());
        self.connections.mark_adopted(admitted)
    }

    fn poll(&mut self, events: &mut Vec<NetEvent>) -> usize {
        events.clear();
        self.reap();
        self.expire();
        self.arm_listeners();
        // Enough enters to reach every socket that is ready now, however many follow meanwhile.
        for _ in 0..=self.in_flight / BUSY_ENTER_COMPLETIONS {
            self.queue_operations();
            self.enter_if_due();
            if self.reap() < BUSY_ENTER_COMPLETIONS {
                break;
            }
        }
        self.connections.take_events(events)
    }

    fn flush(&mut self) {
        self.reap();
        self.arm_listeners();
        self.queue_operations();
        if self.connections.holds_small_sends && self.ring.submission().is_empty() {
            return; // An enter would only receive, in equally small pieces.
        }
        self.enter_if_due();
        if self.ready_order.is_some() {
            self.reap(); // Its events must be taken before more bytes arrive.
        }
    }

    fn close(&mut self, conn: ConnId, how: Close) {
        self.connections.close(conn, how, clock::monotonic_ns());
    }

    fn stop_listening(&mut self) {
        self.close_listeners();
        self.enter_if_due();
    }

    fn wait(&mut self, timeout: Duration) {
        self.reap();
        self.arm_listeners();
        self.queue_operations();
        if self.connections.has_events() || self.file_write.has_written() {
            self.enter_if_due();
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
            // Submits and waits in one call.
            self.enter(Some(Duration::from_nanos(until_ns.saturating_sub(now_ns))));
            self.sleeper.cancel();
        } else {
            self.enter_if_due();
        }
    }

    fn doorbell(&self) -> Doorbell {
        self.sleeper.doorbell()
    }

    fn stats(&self) -> TransportStats {
        self.connections.stats
    }

    fn enable_busy_poll(&mut self) -> io::Result<()> {
        let mut napi = Napi::new().set_busy_poll_timeout(BUSY_POLL_US).set_prefer_busy_poll(true);
        self.ring.submitter().register_napi(&mut napi)?;
        self.is_napi_registered = true;
        Ok(())
    }

    fn busy_poll(&mut self) {
        if self.has_napi_queue {
            self.wait(Duration::from_micros(BUSY_POLL_US.into()));
        }
    }

    fn enable_timestamps(&mut self, source: TimestampSource) -> io::Result<()> {
        assert!(self.listeners.is_empty(), "receives without a header may be in flight");
        source.probe()?;
        self.timestamps = Some(source);
        self.provided.header_bytes = timestamped::HEADER_BYTES;
        Ok(())
    }

    fn take_arrival_ns(&mut self, conn: ConnId) -> Option<u64> {
        let slot = self.connections.find(conn)?;
        self.connections.at(slot).io.arrival_ns.take()
    }

    fn record_reads(&mut self, reads_max: usize) {
        self.connections.reads = ReadLog::with_capacity(reads_max);
        if let Some(order) = &mut self.ready_order {
            order.reserve(reads_max);
        }
    }

    fn writes_files(&self) -> bool {
        true
    }

    fn submit_write(&mut self, write: DiskWrite<RealFile>) {
        self.file_write.submit(write);
    }

    fn take_written(&mut self) -> Option<DiskWritten> {
        self.file_write.take()
    }
}
