//! Transport that bypasses the kernel's TCP: smoltcp over AF_XDP. Setup and limits: docs/xdp.md.
//!
//! ```text
//! interface ─► program.rs ─► af_xdp/ ◄─► device.rs ◄─► stack.rs ◄─► streams.rs ◄─► caller
//!                  └─► kernel: all other traffic          ▲ flows.rs, path.rs
//! kernel: links, routes, neighbours ─► watch.rs ──────────┘
//! ```
//! One address bypasses the kernel. Clients on this host, and listeners at other addresses, use the
//! sockets of `stream/mio.rs`, in the same table of connections.
//! TCP advances only while the caller polls; `fence.rs` disconnects clients if it does not.
//! Contract: `stream/transport.rs`.

pub mod arp;
pub mod bond;
mod device;
mod error;
mod fence;
mod flows;
mod link;
mod path;
mod program;
mod repair;
pub mod sharing;
mod stack;
pub mod status;
mod streams;
mod time;
mod watch;
mod window;

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::{AsFd, AsRawFd};
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use sys::threads::doorbell::{Doorbell, Sleeper};
use sys::threads::poll;

use crate::multicast::interfaces::Interface;
use crate::stream::busy_poll;
use crate::stream::connections::forward_to_connections;
use crate::stream::mio::MioTransport;
use crate::stream::reads::{ClockReading, Read, ReadLog};
use crate::stream::transport::{
    Close, ConnId, NetEvent, StreamTransport, TransportLimits, TransportStats,
};
use crate::{bypass_address, next_hops};
use error::unusable_address;
pub use fence::disconnect_all;
use flows::FlowId;
use stack::Stack;
use time::Time;

/// How long dropping the transport waits for acknowledgements: enough for one retransmission.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);
/// A look at the kernel's sockets takes a system call, which a frame would have to wait for.
const SOCKETS_INTERVAL_NS: u64 = 10_000;
/// The same while there are only listeners.
const LISTENERS_INTERVAL_NS: u64 = 1_000_000;
/// A card that resets its link for a program has lost its carrier within this time.
const RESET_BEGINS: Duration = Duration::from_millis(250);
/// Longer than any reset that is known.
const RESET_ENDS: Duration = Duration::from_secs(45);

/// The transport; see the top of this file.
pub struct XdpTransport {
    /// `None` until it has an address.
    stack: Option<Stack>,
    /// It has the table of all connections.
    sockets: MioTransport<Option<FlowId>>,
    sockets_due_ns: u64,
    time: Time,
    busy_polls: bool,
    sleeper: Sleeper,
    /// What a wait polls; kept for its capacity.
    descriptors: Vec<libc::pollfd>,
    /// A poll has left its acknowledgements and expired timers to the next flush.
    is_send_due: bool,
}

impl XdpTransport {
    /// Checks that this process may use XDP. Unless [`Self::attach`] is called, the first listener
    /// with a [`bypass_address`] selects the interface.
    ///
    /// # Errors
    /// A capability or kernel feature is missing; the message names the remedy.
    pub fn new(limits: TransportLimits) -> io::Result<Self> {
        Stack::probe()?;
        Ok(Self {
            stack: None,
            sockets: MioTransport::new(limits)?,
            sockets_due_ns: 0,
            time: Time::default(),
            busy_polls: false,
            sleeper: Sleeper::new()?,
            descriptors: Vec::new(),
            is_send_due: false,
        })
    }

    /// Takes the interface with this address, and waits if the card resets its link for that. If
    /// no interface has the address, [`status::xdp_outage`] lasts until one does.
    ///
    /// # Errors
    /// The interface or its driver is unsuitable; the message names the remedy.
    pub fn attach(&mut self, address: Ipv4Addr, is_cancelled: impl Fn() -> bool) -> io::Result<()> {
        let had_carrier = watch::has_carrier(address);
        let fence = &self.open_stack(address)?.tcp.fence;
        fence.reset_after_crash();
        let counters = &fence.counters;
        if !had_carrier || counters.attachments.load(Relaxed) == 0 {
            return Ok(());
        }
        // The kernel's sockets need the address too, and it may be removed with the carrier.
        let started = Instant::now();
        std::thread::sleep(RESET_BEGINS);
        while counters.down_for().is_some() && started.elapsed() < RESET_ENDS && !is_cancelled() {
            std::thread::sleep(watch::PAUSE);
        }
        Ok(())
    }

    /// For a load generator: begins a connection from a port of its own. [`NetEvent::Accepted`] says
    /// that it is established, and [`TransportStats::accept_errors`] that it has failed.
    ///
    /// # Errors
    /// The route to the peer is not through an Ethernet interface, or its next hop does not respond.
    pub fn connect(&mut self, peer: SocketAddr) -> io::Result<()> {
        let SocketAddr::V4(peer) = peer else {
            return Err(unusable_address("IPv6 is not supported"));
        };
        let (own, next_hop) = next_hops::resolve(peer)?;
        Interface::with(own).map_err(unusable_address)?;
        let now_ns = self.time.now_ns();
        let stack = self.open_stack(own)?;
        if stack.tcp.fence.address != own {
            return Err(unusable_address("another connection uses another interface"));
        }
        stack.connect(peer, next_hop, now_ns)
    }

    /// The stack that exists, or a new one with this address.
    fn open_stack(&mut self, address: Ipv4Addr) -> io::Result<&mut Stack> {
        if let Some(stack) = self.stack.take() {
            return Ok(self.stack.insert(stack));
        }
        let connections = self.sockets.connections.len();
        let mut stack = Stack::open(address, connections, self.sleeper.doorbell())?;
        if self.busy_polls {
            stack.enable_busy_poll()?;
        }
        self.descriptors.reserve(stack.queues.len() + 3);
        Ok(self.stack.insert(stack))
    }

    fn receive(&mut self, now_ns: u64) {
        let streams = &mut self.sockets.connections;
        if streams.is_closing() {
            streams.expire(now_ns);
        }
        if let Some(stack) = &mut self.stack {
            stack.receive(now_ns, |slot, flows| streams::on_segment(streams, slot, flows));
            streams::accept(streams, &mut stack.tcp, now_ns);
        }
        if now_ns >= self.sockets_due_ns {
            self.sockets.look();
            let has_clients = self.sockets.open_sockets > 0;
            let interval = if has_clients { SOCKETS_INTERVAL_NS } else { LISTENERS_INTERVAL_NS };
            self.sockets_due_ns = now_ns + interval;
        }
    }

    /// Processes every connection that has news, or that the caller has used.
    #[inline]
    fn settle(&mut self, now_ns: u64) {
        if self.sockets.connections.touched() > 0 {
            self.settle_touched(now_ns);
        }
    }

    fn settle_touched(&mut self, now_ns: u64) {
        let count = self.sockets.connections.touched();
        for index in 0..count {
            let streams = &mut self.sockets.connections;
            let slot = streams.touched_at(index);
            match (streams.at(slot).io.bypass, &mut self.stack) {
                (Some(id), Some(stack)) => {
                    streams::settle(streams, slot, &mut stack.tcp.flows, id, now_ns);
                }
                _ => self.sockets.settle_one(slot),
            }
        }
        self.sockets.connections.touched_done(count);
    }

    fn send(&mut self, now_ns: u64) {
        self.is_send_due = false;
        self.settle(now_ns);
        let Some(stack) = &mut self.stack else { return };
        self.sockets.connections.stats.enters += stack.send(now_ns);
    }

    /// Blocks until a frame, a socket, the doorbell, a watched descriptor or the timeout.
    fn sleep(&mut self, timeout: Duration) {
        let bell = self.sleeper.fd();
        let own = [bell.as_raw_fd(), self.sockets.poll.as_raw_fd()];
        let queues = self.stack.iter().flat_map(|stack| &stack.queues).map(AsFd::as_fd);
        let others = self.sleeper.watched().into_iter().chain(queues).map(|fd| fd.as_raw_fd());
        let readable = |fd| libc::pollfd { fd, events: libc::POLLIN, revents: 0 };
        self.descriptors.clear();
        self.descriptors.extend(own.into_iter().chain(others).map(readable));
        self.sockets.connections.stats.enters += 1;
        // An interrupted sleep counts as a short one.
        let _ = poll::wait(&mut self.descriptors, Some(timeout));
        let [has_rung, has_socket_news] =
            [0, 1].map(|at| self.descriptors[at].revents & libc::POLLIN != 0);
        if has_rung {
            let _ = rustix::io::read(bell, &mut [0; 8]); // Cannot fail while it is readable.
        }
        if has_socket_news {
            self.sockets_due_ns = 0;
        }
    }
}

impl StreamTransport for XdpTransport {
    forward_to_connections!(sockets.connections);

    fn name(&self) -> &'static str {
        "xdp"
    }

    fn listen(&mut self, addr: SocketAddr) -> io::Result<SocketAddr> {
        let number = self.sockets.next_listener()?;
        let Some(ip) = bypass_address(addr.ip()) else { return self.sockets.listen(addr) };
        if self.stack.as_ref().is_some_and(|stack| stack.tcp.fence.address != ip) {
            return self.sockets.listen(addr);
        }
        Interface::with(ip).map_err(unusable_address)?;
        let (port, local) = self.open_stack(ip)?.listen(addr.port(), number)?;
        self.sockets.add_listener(local)?;
        Ok((ip, port).into())
    }

    fn poll(&mut self, events: &mut Vec<NetEvent>) -> usize {
        events.clear();
        let now_ns = self.time.now_ns();
        if self.is_send_due {
            self.send(now_ns); // The caller has not flushed.
        }
        self.receive(now_ns);
        self.settle(now_ns);
        // Responses carry the acknowledgements, so that a pass transmits once.
        self.is_send_due = true;
        self.sockets.connections.take_events(events)
    }

    fn flush(&mut self) {
        if self.is_send_due || self.sockets.connections.touched() > 0 {
            self.send(self.time.now_ns());
        }
    }

    fn close(&mut self, conn: ConnId, how: Close) {
        self.sockets.connections.close(conn, how, self.time.now_ns());
    }

    fn stop_listening(&mut self) {
        if let Some(stack) = &mut self.stack {
            stack.tcp.is_listening = false;
            stack.tcp.fence.link().stop_guards();
        }
        self.sockets.stop_listening();
    }

    fn wait(&mut self, timeout: Duration) {
        let now_ns = self.time.now_ns();
        self.receive(now_ns);
        self.send(now_ns);
        let streams = &mut self.sockets.connections;
        let mut until_ns = streams.expire(now_ns).unwrap_or(u64::MAX);
        let mut is_accepting = false;
        if let Some(stack) = &self.stack {
            is_accepting = !stack.tcp.flows.accept_queue.is_empty();
            until_ns = until_ns.min(stack.next_timer_ns(now_ns));
        }
        let has_room = !streams.lets_wait();
        let has_work = streams.has_events() || streams.touched() > 0;
        if has_work || has_room && (is_accepting || self.sockets.is_accepting()) {
            return;
        }
        if self.sleeper.announce() {
            self.sleep(timeout.min(Duration::from_nanos(until_ns.saturating_sub(now_ns))));
            self.sleeper.cancel();
        }
    }

    fn enable_busy_poll(&mut self) -> io::Result<()> {
        busy_poll::probe()?;
        self.busy_polls = true;
        self.stack.iter_mut().try_for_each(Stack::enable_busy_poll)
    }

    fn busy_poll(&mut self) {
        self.sockets.connections.stats.enters += self.stack.as_ref().map_or(0, Stack::busy_poll);
    }

    fn record_reads(&mut self, reads_max: usize) {
        self.sockets.connections.reads = ReadLog::with_capacity(reads_max);
    }

    fn begin_poll(&mut self, now_ns: u64) -> u64 {
        self.time.follow_turn(now_ns);
        self.time.now_ns()
    }

    fn read_clock(&self) -> ClockReading {
        let now_ns = self.time.now_ns();
        ClockReading { before_ns: now_ns, utc_ns: now_ns, after_ns: now_ns }
    }

    fn read_utc_ns(&self) -> u64 {
        self.time.now_ns()
    }

    fn read_monotonic_ns(&self) -> u64 {
        self.time.now_ns()
    }

    fn doorbell(&self) -> Doorbell {
        self.sleeper.doorbell()
    }

    fn stats(&self) -> TransportStats {
        let mut stats = self.sockets.stats();
        stats.accept_errors += self.stack.as_ref().map_or(0, |stack| stack.tcp.accept_errors);
        stats
    }
}

impl Drop for XdpTransport {
    /// Delivers the last bytes and ends the connections, as the kernel does for closed sockets.
    fn drop(&mut self) {
        self.time.follow_host();
        self.stop_listening();
        self.flush();
        let started = Instant::now();
        while let Some(stack) = &mut self.stack {
            if !stack.tcp.flows.has_unacknowledged_bytes() || started.elapsed() > DRAIN_TIMEOUT {
                stack.tcp.fence.disconnect();
                return stack.tcp.fence.link().detach();
            }
            self.wait(Duration::from_millis(1));
        }
    }
}
