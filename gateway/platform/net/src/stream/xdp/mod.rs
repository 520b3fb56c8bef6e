//! Transport that bypasses the kernel's TCP: smoltcp over AF_XDP. Setup and limits: docs/xdp.md.
//!
//! ```text
//! interface ─► program.rs ─► queue.rs ◄─► device.rs ◄─► stack.rs ◄─► streams.rs ◄─► caller
//!                  └─► kernel: all other traffic           ▲ flows.rs, path.rs
//! kernel: links, routes, neighbours ─► watch.rs ───────────┘
//! ```
//! The first listener selects the interface, so a cluster host does not touch it until it leads.
//! TCP advances only while the caller polls; `fence.rs` disconnects clients if it does not.
//! Contract: `stream/transport.rs`.

pub mod arp;
pub mod bond;
mod completions;
mod device;
mod error;
mod fence;
mod flows;
mod link;
mod path;
mod program;
mod queue;
mod stack;
pub mod status;
mod streams;
mod watch;

use std::io;
use std::net::{SocketAddr, SocketAddrV4};
use std::os::fd::AsRawFd;
use std::time::{Duration, Instant};

use sys::threads::doorbell::{Doorbell, Sleeper};
use sys::threads::{clock, poll};

use crate::multicast::interfaces::Interface;
use crate::next_hops;
use crate::stream::busy_poll;
use crate::stream::connections::forward_to_connections;
use crate::stream::reads::{Read, ReadLog};
use crate::stream::transport::{
    Close, ConnId, NetEvent, StreamTransport, TransportLimits, TransportStats,
};
use error::unusable_address;
pub use fence::disconnect_all;
use queue::Queue;
use stack::Stack;
use streams::Streams;

/// How long dropping the transport waits for acknowledgements: enough for one retransmission.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);

/// The transport; see the top of this file.
pub struct XdpTransport {
    /// `None` before the first listener.
    stack: Option<Stack>,
    streams: Streams,
    busy_polls: bool,
    sleeper: Sleeper,
    /// What a wait polls; kept for its capacity.
    descriptors: Vec<libc::pollfd>,
    /// A poll has left its acknowledgements and expired timers to the next flush.
    is_send_due: bool,
}

impl XdpTransport {
    /// Checks that this process may use XDP. Does not listen yet.
    ///
    /// # Errors
    /// A capability or kernel feature is missing; the message names the remedy.
    pub fn new(limits: TransportLimits) -> io::Result<Self> {
        Stack::probe()?;
        Ok(Self {
            stack: None,
            streams: Streams::new(limits),
            busy_polls: false,
            sleeper: Sleeper::new()?,
            descriptors: Vec::new(),
            is_send_due: false,
        })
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
        self.add_port(SocketAddrV4::new(own, 0))?.connect(peer, next_hop, clock::monotonic_ns())
    }

    fn add_port(&mut self, address: SocketAddrV4) -> io::Result<&mut Stack> {
        Interface::with(*address.ip()).map_err(unusable_address)?;
        let stack = match &mut self.stack {
            Some(stack) => stack.listen(address).map(|()| stack)?,
            none => {
                let connections = self.streams.len();
                let bell = self.sleeper.doorbell();
                none.insert(Stack::open(address, connections, self.busy_polls, bell)?)
            }
        };
        self.descriptors.reserve(stack.queues.len() + 2);
        Ok(stack)
    }

    fn receive(&mut self, now_ns: u64) {
        let Some(stack) = &mut self.stack else { return };
        stack.receive(now_ns, |slot, flows| streams::on_segment(&mut self.streams, slot, flows));
        self.streams.expire(now_ns);
        streams::accept(&mut self.streams, &mut stack.tcp, now_ns);
    }

    fn settle(&mut self, now_ns: u64) {
        let Some(stack) = &mut self.stack else { return };
        streams::settle(&mut self.streams, &mut stack.tcp.flows, now_ns);
    }

    fn send(&mut self, now_ns: u64) {
        self.is_send_due = false;
        self.settle(now_ns);
        let Some(stack) = &mut self.stack else { return };
        self.streams.stats.enters += stack.send(now_ns);
    }

    /// Blocks until a frame, the doorbell, a watched descriptor or the timeout.
    fn sleep(&mut self, timeout: Duration) {
        let bell = self.sleeper.fd();
        let own = [bell].into_iter().chain(self.sleeper.watched()).map(|fd| fd.as_raw_fd());
        let queues = self.stack.iter().flat_map(|stack| &stack.queues).map(Queue::descriptor);
        let readable = |fd| libc::pollfd { fd, events: libc::POLLIN, revents: 0 };
        self.descriptors.clear();
        self.descriptors.extend(own.chain(queues).map(readable));
        self.streams.stats.enters += 1;
        // An interrupted sleep counts as a short one.
        let _ = poll::wait(&mut self.descriptors, Some(timeout));
        if self.descriptors[0].revents & libc::POLLIN != 0 {
            let _ = rustix::io::read(bell, &mut [0; 8]); // Cannot fail while it is readable.
        }
    }
}

impl StreamTransport for XdpTransport {
    forward_to_connections!(streams);

    fn name(&self) -> &'static str {
        "xdp"
    }

    fn listen(&mut self, addr: SocketAddr) -> io::Result<SocketAddr> {
        sys::tcp::listener_number(self.stack.as_ref().map_or(0, |stack| stack.tcp.ports.len()))?;
        let SocketAddr::V4(address) = addr else {
            return Err(unusable_address("IPv6 is not supported"));
        };
        let stack = self.add_port(address)?;
        Ok((*address.ip(), *stack.tcp.ports.last().expect("it has a listener")).into())
    }

    fn poll(&mut self, events: &mut Vec<NetEvent>) -> usize {
        events.clear();
        let now_ns = clock::monotonic_ns();
        if self.is_send_due {
            self.send(now_ns); // The caller has not flushed.
        }
        self.receive(now_ns);
        self.settle(now_ns);
        // Responses carry the acknowledgements, so that a pass transmits once.
        self.is_send_due = true;
        self.streams.take_events(events)
    }

    fn flush(&mut self) {
        if self.is_send_due || self.streams.touched() > 0 {
            self.send(clock::monotonic_ns());
        }
    }

    fn close(&mut self, conn: ConnId, how: Close) {
        self.streams.close(conn, how, clock::monotonic_ns());
    }

    fn stop_listening(&mut self) {
        if let Some(stack) = &mut self.stack {
            stack.tcp.is_listening = false;
        }
    }

    fn wait(&mut self, timeout: Duration) {
        let now_ns = clock::monotonic_ns();
        self.receive(now_ns);
        self.send(now_ns);
        let mut until_ns = self.streams.expire(now_ns).unwrap_or(u64::MAX);
        if let Some(stack) = &self.stack {
            if !stack.tcp.flows.accept_queue.is_empty() && !self.streams.lets_wait() {
                return;
            }
            until_ns = until_ns.min(stack.next_timer_ns(now_ns));
        }
        if !self.streams.has_events() && self.sleeper.announce() {
            self.sleep(timeout.min(Duration::from_nanos(until_ns.saturating_sub(now_ns))));
            self.sleeper.cancel();
        }
    }

    fn enable_busy_poll(&mut self) -> io::Result<()> {
        busy_poll::probe().map(|()| self.busy_polls = true)
    }

    fn busy_poll(&mut self) {
        let queues = self.stack.iter().flat_map(|stack| &stack.queues);
        for queue in queues.filter(|queue| queue.can_busy_poll()) {
            self.streams.stats.enters += 1;
            queue.busy_poll();
        }
    }

    fn record_reads(&mut self, reads_max: usize) {
        self.streams.reads = ReadLog::with_capacity(reads_max);
    }

    fn doorbell(&self) -> Doorbell {
        self.sleeper.doorbell()
    }

    fn stats(&self) -> TransportStats {
        let accept_errors = self.stack.as_ref().map_or(0, |stack| stack.tcp.accept_errors);
        TransportStats { accept_errors, ..self.streams.stats }
    }
}

impl Drop for XdpTransport {
    /// Delivers the last bytes and ends the connections, as the kernel does for closed sockets.
    fn drop(&mut self) {
        self.stop_listening();
        self.flush();
        let started = Instant::now();
        while let Some(stack) = &mut self.stack {
            if !stack.tcp.flows.has_unacknowledged_bytes() || started.elapsed() > DRAIN_TIMEOUT {
                return stack.tcp.fence.disconnect();
            }
            self.wait(Duration::from_millis(1));
        }
    }
}
