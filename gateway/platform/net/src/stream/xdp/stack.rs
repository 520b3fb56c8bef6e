//! TCP for one IPv4 address: passes segments between the queues and smoltcp, and runs its timers.
//!
//! It does what the kernel does for the other transports, and knows nothing of their buffers and
//! events. Next: `flows.rs` (the connections), `device.rs` (Ethernet headers).

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;

use smoltcp::iface::{self, PollResult, SocketSet};
use smoltcp::time::Instant;
use smoltcp::wire::{HardwareAddress, IpCidr};

use super::device::{Ethernet, Segment};
use super::error::{explain, unusable_address};
use super::fence::Fence;
use super::flows::{FlowId, Flows, Stage};
use super::program::{Program, SocketMap};
use super::queue::Queue;
use crate::multicast::interfaces::Interface;

/// Flows beyond the transport's connections: handshakes, the accept queue and orphans.
const BACKLOG: usize = 256;
/// The largest MTU at which drivers keep a frame in one 4 KiB buffer.
const MTU_MAX: usize = 3498;
/// smoltcp's timeouts are constants, so its clock runs five times as fast as real time. That makes
/// the minimum retransmission timeout 200 ms, as in Linux, and the ACK delay 2 ms.
const NS_PER_STACK_MICROSECOND: u64 = 200;
/// Segments further from the receive window are dropped: smoltcp's sequence arithmetic can panic at
/// distances near 2^31.
const SEQ_DISTANCE_MAX: u32 = 1 << 30;
/// Delay after the interface has taken no more frames.
const SEND_RETRY_NS: u64 = 1_000_000;
/// System calls for one queue in one round.
const TRANSMIT_CALLS_MAX: usize = 32;

pub(super) struct Stack {
    pub(super) tcp: Tcp,
    pub(super) queues: Box<[Queue]>,
    map: SocketMap,
}

/// The protocol state of a [`Stack`].
pub(super) struct Tcp {
    pub(super) flows: Flows,
    pub(super) fence: Arc<Fence>,
    /// The port of each listener.
    pub(super) ports: Vec<u16>,
    pub(super) is_listening: bool,
    /// Handshakes that failed, timed out or found the accept queue full.
    pub(super) accept_errors: u64,
    ip: iface::Interface,
    ethernet: Ethernet,
}

impl Stack {
    /// Checks privileges and kernel support without touching an interface.
    pub(super) fn probe() -> io::Result<()> {
        Queue::probe().map_err(|error| explain("open an AF_XDP socket", &error))?;
        load(&socket_map(1)?, Ipv4Addr::UNSPECIFIED, &[0]).map(drop)
    }

    /// Takes all receive queues of `interface`, and listens at `first`.
    pub(super) fn open(
        interface: &Interface,
        first: SocketAddrV4,
        connections_max: u16,
    ) -> io::Result<Self> {
        let (name, address, ports) = (&interface.name, *first.ip(), vec![first.port()]);
        let query = |error| explain(&format!("query {name}"), &error);
        let mtu = interface.mtu().map_err(query)?.min(MTU_MAX);
        let count = interface.receive_queues().map_err(query)?;
        let map = socket_map(count)?;
        // Some drivers offer zero-copy only while a program is attached.
        let attachment = load(&map, address, &ports)?
            .attach(interface.index)
            .map_err(|error| explain(&format!("attach an XDP program to {name}"), &error))?;
        let bind = |number| {
            Queue::open(interface.index, number)
                .and_then(|queue| map.insert(number, queue.descriptor()).map(|()| queue))
                .map_err(|error| explain(&format!("bind to queue {number} of {name}"), &error))
        };
        let mut queues = (0..count).map(bind).collect::<io::Result<Box<[_]>>>()?;
        let zero_copy = queues.iter().filter(|queue| queue.is_zero_copy).count();
        tracing::info!("AF_XDP on {name}: zero-copy on {zero_copy} of {count} queues, MTU {mtu}");

        let ethernet = Ethernet { mac: interface.mac, mtu };
        let mut config = iface::Config::new(HardwareAddress::Ip);
        config.random_seed = RandomState::new().hash_one(address);
        let mut device = ethernet.to(interface.mac, &mut queues[0]);
        let mut ip = iface::Interface::new(config, &mut device, Instant::ZERO);
        ip.update_ip_addrs(|addresses| addresses.extend([IpCidr::new(address.into(), 32)]));
        let flows = usize::from(connections_max) + BACKLOG;
        let (fence, flows) = (Fence::register(address, attachment, flows), Flows::new(flows));
        let tcp = Tcp { flows, fence, ports, is_listening: true, accept_errors: 0, ip, ethernet };
        Ok(Self { tcp, queues, map })
    }

    /// Adds a listener.
    pub(super) fn listen(&mut self, at: SocketAddrV4) -> io::Result<()> {
        let Fence { address, attachment, .. } = &*self.tcp.fence;
        if at.ip() != address {
            return Err(unusable_address(format_args!("another listener uses {address}")));
        }
        let ports = [&self.tcp.ports[..], &[at.port()]].concat();
        let program = load(&self.map, *address, &ports)?;
        attachment.replace(&program).map_err(|error| explain("replace the XDP program", &error))?;
        (self.tcp.ports, self.tcp.is_listening) = (ports, true);
        Ok(())
    }

    /// Processes received frames, and calls `on_change` with the slots that they belong to.
    pub(super) fn receive(&mut self, now_ns: u64, mut on_change: impl FnMut(u16)) {
        for (number, queue) in self.queues.iter_mut().enumerate() {
            queue.receive(|frame, queue| {
                // Without a frame for the reply, the segment is dropped as on a congested link.
                if let Some(segment) = Segment::parse(frame)
                    && queue.can_send()
                    && let Some(slot) = self.tcp.on_segment(&segment, number, queue, now_ns)
                {
                    on_change(slot);
                }
            });
        }
    }

    /// Sends what scheduled flows and expired timers ask for. Returns the number of system calls.
    pub(super) fn send(&mut self, now_ns: u64) -> u64 {
        self.tcp.flows.schedule_expired(now_ns);
        while let Some(id) = self.tcp.flows.next_scheduled() {
            let queue = &mut self.queues[self.tcp.flows.at(id).queue];
            self.tcp.dispatch(id, queue, now_ns);
        }
        let mut calls = 0;
        for queue in self.queues.iter_mut().filter(|queue| queue.has_unsent) {
            for _ in 0..TRANSMIT_CALLS_MAX {
                calls += 1;
                if !queue.transmit() {
                    break;
                }
            }
        }
        calls
    }

    /// When [`Self::send`] is due even if nothing arrives.
    pub(super) fn next_timer_ns(&self, now_ns: u64) -> u64 {
        let is_blocked = self.queues.iter().any(|queue| queue.has_unsent);
        self.tcp.flows.next_timer_ns.min(if is_blocked { now_ns + SEND_RETRY_NS } else { u64::MAX })
    }
}

impl Tcp {
    /// Returns the slot that the segment belongs to.
    fn on_segment(
        &mut self,
        segment: &Segment<'_>,
        queue_number: usize,
        queue: &mut Queue,
        now_ns: u64,
    ) -> Option<u16> {
        let now = stack_time(now_ns);
        let mut device = self.ethernet.to(segment.source, queue);
        device.received = Some(segment.packet);
        let id = match self.flows.find(segment.key) {
            Some(id) => id,
            None if self.is_listening && segment.tcp.syn() && !segment.tcp.ack() => {
                self.on_syn(segment, queue_number, now_ns)?
            }
            None => {
                // Without a socket, smoltcp replies with a reset.
                self.ip.poll_ingress_single(now, &mut device, &mut SocketSet::new(Vec::new()));
                return None;
            }
        };
        let seq = segment.tcp.seq_number();
        if seq.0.wrapping_sub(self.flows.at(id).peer_seq.0).unsigned_abs() > SEQ_DISTANCE_MAX {
            return None;
        }
        self.flows.schedule(id);
        self.fence.records[id].on_acknowledged(segment.tcp.ack_number());
        let flow = self.flows.at(id);
        let unread = flow.socket().recv_queue();
        self.ip.poll_ingress_single(now, &mut device, &mut flow.sockets);
        if flow.socket().recv_queue() > unread {
            flow.next_hop = segment.source; // Follows the failover of a router.
            flow.peer_seq = seq;
        }
        // After an invalid SYN or a reset handshake. Another SYN would inherit the old window.
        if flow.socket().is_listening() {
            flow.socket().abort();
        }
        match (flow.stage, flow.socket().may_send()) {
            (Stage::Accepted { slot }, _) => return Some(slot),
            (Stage::Handshake { .. }, true) => {
                flow.stage = Stage::Queued;
                self.flows.accept_queue.push_back(id);
            }
            _ => {}
        }
        None
    }

    fn on_syn(&mut self, syn: &Segment<'_>, queue: usize, now_ns: u64) -> Option<FlowId> {
        let Some(id) = self.flows.open(syn.key, now_ns) else {
            self.accept_errors += 1;
            return None;
        };
        let flow = self.flows.at(id);
        (flow.next_hop, flow.queue, flow.peer_seq) = (syn.source, queue, syn.tcp.seq_number());
        self.fence.records[id].set_key(Some(syn.key));
        Some(id)
    }

    /// Sends the segments of one flow, then sets its timer or ends it.
    fn dispatch(&mut self, id: FlowId, queue: &mut Queue, now_ns: u64) {
        let (flow, record, now) = (self.flows.at(id), &self.fence.records[id], stack_time(now_ns));
        if flow.key.is_none() {
            return self.flows.on_ended(id);
        }
        let deadline_ns = flow.stage.deadline_ns().unwrap_or(u64::MAX);
        // Like the kernel, reset a closed connection that has unread bytes.
        let is_unread = matches!(flow.stage, Stage::Orphan { .. }) && flow.socket().can_recv();
        let must_reset = is_unread || now_ns >= deadline_ns;
        loop {
            if !queue.can_send() {
                return self.flows.set_timer(id, now_ns + SEND_RETRY_NS);
            }
            let mut device = self.ethernet.to(flow.next_hop, queue);
            device.record = Some(record);
            if self.ip.poll_egress(now, &mut device, &mut flow.sockets) == PollResult::None {
                if !(must_reset && flow.socket().is_active()) {
                    break;
                }
                flow.socket().abort();
            }
        }
        // TIME-WAIT is skipped: a repeated FIN gets a reset, after all bytes were acknowledged.
        if !flow.socket().is_active() {
            self.accept_errors += u64::from(matches!(flow.stage, Stage::Handshake { .. }));
            record.set_key(None);
            return self.flows.on_ended(id);
        }
        let timer_ns = self.ip.poll_at(now, &flow.sockets).map_or(u64::MAX, real_time_ns);
        self.flows.set_timer(id, timer_ns.min(deadline_ns));
    }
}

fn socket_map(queues: u32) -> io::Result<SocketMap> {
    SocketMap::new(queues).map_err(|error| explain("create a BPF map", &error))
}

fn load(map: &SocketMap, address: Ipv4Addr, ports: &[u16]) -> io::Result<Program> {
    Program::load(map, address, ports).map_err(|error| explain("load the XDP program", &error))
}

fn stack_time(now_ns: u64) -> Instant {
    Instant::from_micros((now_ns / NS_PER_STACK_MICROSECOND) as i64)
}

fn real_time_ns(time: Instant) -> u64 {
    time.total_micros() as u64 * NS_PER_STACK_MICROSECOND
}
