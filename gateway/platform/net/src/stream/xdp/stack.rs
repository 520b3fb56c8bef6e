//! TCP for one IPv4 address: passes segments between the queues and smoltcp, and runs its timers.
//!
//! It does what the kernel does for the other transports, and knows nothing of their buffers and
//! events. Next: `flows.rs` (the connections), `path.rs` (their MTU), `device.rs` (Ethernet headers).

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::SocketAddrV4;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::{Receiver, channel};

use smoltcp::iface::{PollResult, SocketSet};
use smoltcp::phy::{ChecksumCapabilities, TxToken};
use smoltcp::socket::tcp::State;
use smoltcp::time::Instant;
use smoltcp::wire::{IPV4_HEADER_LEN, IpProtocol, Ipv4Packet, Ipv4Repr, TCP_HEADER_LEN, TcpPacket};
use sys::threads::doorbell::Doorbell;

use super::completions::Progress;
use super::device::{Device, FlowKey, Segment, TooLarge};
use super::error::{explain, unusable_address};
use super::fence::Fence;
use super::flows::{FlowId, Flows, Stage};
use super::link::Link;
use super::path::{MTU_FIRST, Path};
use super::queue::Queue;
use super::watch::{self, Attached};
use crate::multicast::frame::Mac;

/// Flows beyond the transport's connections: handshakes, the accept queue and orphans.
const BACKLOG: usize = 256;
/// Least time between two challenge ACKs of a connection.
const CHALLENGE_INTERVAL_NS: u64 = 100_000_000;
/// smoltcp's timeouts are constants, so its clock runs five times as fast as real time. That makes
/// the minimum retransmission timeout 200 ms, as in Linux, and the ACK delay 2 ms.
const NS_PER_STACK_MICROSECOND: u64 = 200;
/// Segments further from the receive window are dropped: smoltcp's sequence arithmetic can panic at
/// distances near 2^31.
const SEQ_DISTANCE_MAX: u32 = 1 << 30;
/// Delay after the interface has taken no more frames.
const SEND_RETRY_NS: u64 = 1_000_000;
/// System calls in one round.
const TRANSMIT_CALLS_MAX: u64 = 32;

pub(super) struct Stack {
    pub(super) tcp: Tcp,
    /// Empty while the interface is gone. Only the first one sends: a card may have more receive
    /// queues than send queues, and Linux then accepts frames that it never transmits.
    pub(super) queues: Box<[Queue]>,
    from_watch: Receiver<Attached>,
}

/// The protocol state of a [`Stack`].
pub(super) struct Tcp {
    pub(super) flows: Flows,
    pub(super) fence: Arc<Fence>,
    /// The port of each listener, or of each connection that a client has made.
    pub(super) ports: Vec<u16>,
    pub(super) is_listening: bool,
    /// Handshakes that failed, timed out or found the accept queue full.
    pub(super) accept_errors: u64,
    /// For resets.
    unconnected: Path,
    mac: Mac,
    /// Of a new path.
    mtu: usize,
    /// A secret key, which makes initial sequence numbers unpredictable (RFC 6528).
    secret: RandomState,
}

impl Stack {
    /// Checks privileges and kernel support without touching an interface.
    pub(super) fn probe() -> io::Result<()> {
        Queue::probe().map_err(|error| explain("open an AF_XDP socket", &error))?;
        Link::probe()
    }

    /// Takes all receive queues of the interface with the address of `first`, and listens there.
    pub(super) fn open(
        first: SocketAddrV4,
        connections_max: u16,
        busy_polls: bool,
        doorbell: Doorbell,
    ) -> io::Result<Self> {
        let address = *first.ip();
        let flows = usize::from(connections_max) + BACKLOG;
        let fence = Fence::register(address, flows);
        let (to_stack, from_watch) = channel();
        let ports = vec![fence.link().add_port(first.port())?];
        watch::start(&fence, busy_polls, to_stack, doorbell)?;
        let tcp = Tcp {
            flows: Flows::new(flows),
            fence,
            ports,
            is_listening: true,
            accept_errors: 0,
            unconnected: Path::new(address, MTU_FIRST, 0),
            mac: Mac::default(),
            mtu: MTU_FIRST,
            secret: RandomState::new(),
        };
        let mut stack = Self { tcp, queues: Box::default(), from_watch };
        stack.follow_interface();
        Ok(stack)
    }

    /// Adds a listener.
    pub(super) fn listen(&mut self, at: SocketAddrV4) -> io::Result<()> {
        let address = self.tcp.fence.address;
        if *at.ip() != address {
            return Err(unusable_address(format_args!("another listener uses {address}")));
        }
        let port = self.tcp.fence.link().add_port(at.port())?;
        self.tcp.ports.push(port);
        self.tcp.is_listening = true;
        Ok(())
    }

    /// Begins a handshake from the port that was added last.
    pub(super) fn connect(
        &mut self,
        peer: SocketAddrV4,
        next_hop: Mac,
        now_ns: u64,
    ) -> io::Result<()> {
        let key = FlowKey { peer, port: *self.tcp.ports.last().expect("it has a port") };
        let id = self.tcp.open(key, next_hop, now_ns);
        let id = id.ok_or_else(|| io::Error::other("all places are taken"))?;
        self.tcp.flows.schedule(id);
        self.tcp.flows.at(id).connect(key).map_err(io::Error::other)
    }

    fn follow_interface(&mut self) {
        while let Ok(Attached { queues, mac, mtu }) = self.from_watch.try_recv() {
            self.queues = queues;
            self.tcp.fence.counters.is_send_stalled.store(false, Relaxed);
            if self.queues.is_empty() {
                continue;
            }
            self.tcp.mac = mac;
            self.tcp.mtu = mtu.min(MTU_FIRST);
            for id in self.tcp.flows.ids() {
                self.tcp.flows.at(id).path.lower_mtu(mtu);
            }
        }
    }

    /// Processes received frames, and calls `on_change` after each with the slot it belongs to.
    pub(super) fn receive(&mut self, now_ns: u64, mut on_change: impl FnMut(u16, &mut Flows)) {
        self.follow_interface();
        let Some((sender, others)) = self.queues.split_first_mut() else { return };
        let mut on_frame = |frame: &[u8], sender: &mut Queue| match Segment::parse(frame) {
            // Without a frame for the reply, the segment is dropped as on a congested link.
            Some(_) if !sender.can_send() => self.tcp.count_drop(),
            Some(segment) => {
                if let Some(slot) = self.tcp.on_segment(&segment, sender, now_ns) {
                    on_change(slot, &mut self.tcp.flows);
                }
            }
            None => self.tcp.on_too_large(frame),
        };
        sender.receive(&mut on_frame);
        for queue in others {
            queue.receive(|frame, _| on_frame(frame, sender));
        }
    }

    /// Sends what scheduled flows and expired timers require. Returns the number of system calls.
    pub(super) fn send(&mut self, now_ns: u64) -> u64 {
        self.tcp.flows.schedule_expired(now_ns);
        while let Some(id) = self.tcp.flows.next_scheduled() {
            self.tcp.dispatch(id, self.queues.first_mut(), now_ns);
        }
        let Some(sender) = self.queues.first_mut() else { return 0 };
        if let Some(progress) = sender.check_completions(now_ns) {
            self.tcp.fence.counters.is_send_stalled.store(progress == Progress::Stalled, Relaxed);
        }
        let mut calls = 0;
        while sender.has_unsent && calls < TRANSMIT_CALLS_MAX {
            calls += 1;
            if !sender.transmit() {
                break;
            }
        }
        if calls > 0 {
            sender.reclaim_sent_frames();
        }
        calls
    }

    /// When [`Self::send`] is due even if nothing arrives.
    pub(super) fn next_timer_ns(&self, now_ns: u64) -> u64 {
        let of_sender = match self.queues.first() {
            Some(sender) if sender.has_unsent => now_ns + SEND_RETRY_NS,
            Some(sender) => sender.completions.check_due_ns(),
            None => u64::MAX,
        };
        self.tcp.flows.next_timer_ns.min(of_sender)
    }
}

impl Tcp {
    /// Returns the slot that the segment belongs to.
    fn on_segment(&mut self, segment: &Segment<'_>, queue: &mut Queue, now_ns: u64) -> Option<u16> {
        let now = stack_time(now_ns);
        let mut device = Device::new(self.mac, segment.source, queue);
        device.received = Some(segment.packet);
        let id = match self.flows.find(segment.key) {
            Some(id) => id,
            None if self.is_listening && segment.tcp.syn() && !segment.tcp.ack() => {
                self.on_syn(segment, now_ns)?
            }
            None => {
                // Without a socket, smoltcp replies with a reset.
                let mut none = SocketSet::new(Vec::new());
                self.unconnected.ip.poll_ingress_single(now, &mut device, &mut none);
                return None;
            }
        };
        let seq = segment.tcp.seq_number();
        let flow = self.flows.at(id);
        if matches!(flow.stage, Stage::Handshake { .. }) {
            if matches!(flow.socket().state(), State::Listen | State::SynSent) {
                flow.peer_seq = seq;
            }
        } else if segment.tcp.syn() {
            self.challenge(id, segment, &mut device, now_ns);
            return None;
        }
        if seq.0.wrapping_sub(self.flows.at(id).peer_seq.0).unsigned_abs() > SEQ_DISTANCE_MAX {
            self.count_drop();
            return None;
        }
        self.flows.schedule(id);
        let flow = self.flows.at(id);
        if segment.tcp.ack() {
            flow.path.sent.on_acknowledged(segment.tcp.ack_number());
            self.fence.records[id].on_acknowledged(flow.path.sent.oldest);
        }
        let unread = flow.socket().recv_queue();
        device.sent = Some(&mut flow.path.sent);
        flow.path.ip.poll_ingress_single(now, &mut device, &mut flow.sockets);
        if flow.socket().recv_queue() > unread {
            flow.previous_hop = segment.source;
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

    fn on_syn(&mut self, syn: &Segment<'_>, now_ns: u64) -> Option<FlowId> {
        let Some(id) = self.open(syn.key, syn.source, now_ns) else {
            self.accept_errors += 1;
            return None;
        };
        let socket = self.flows.at(id).socket();
        socket.listen(syn.key.port).expect("the socket is closed, and the port is not 0");
        Some(id)
    }

    fn open(&mut self, key: FlowKey, hop: Mac, now_ns: u64) -> Option<FlowId> {
        let id = self.flows.open(key, now_ns)?;
        let flow = self.flows.at(id);
        flow.previous_hop = hop;
        flow.path = Path::new(self.fence.address, self.mtu, self.secret.hash_one((key, now_ns)));
        self.fence.records[id].set_key(Some(key));
        Some(id)
    }

    /// Responds to a SYN on an established connection with an ACK (RFC 5961 §4). A peer that has
    /// lost the connection then resets it, and its next SYN begins a new one.
    fn challenge(&mut self, id: FlowId, syn: &Segment<'_>, device: &mut Device<'_>, now_ns: u64) {
        let flow = self.flows.at(id);
        let own = self.fence.address;
        let peer = *syn.key.peer.ip();
        let is_intact = syn.tcp.verify_checksum(&peer.into(), &own.into());
        let is_due = is_intact && now_ns >= flow.challenge_due_ns;
        let Some(next) = flow.path.sent.next.filter(|_| is_due) else { return self.count_drop() };
        flow.challenge_due_ns = now_ns + CHALLENGE_INTERVAL_NS;
        device.consume(IPV4_HEADER_LEN + TCP_HEADER_LEN, |packet| {
            packet.fill(0);
            let mut ip = Ipv4Packet::new_unchecked(packet);
            let header = Ipv4Repr {
                src_addr: own,
                dst_addr: peer,
                next_header: IpProtocol::Tcp,
                payload_len: TCP_HEADER_LEN,
                hop_limit: 64,
            };
            header.emit(&mut ip, &ChecksumCapabilities::default());
            let mut ack = TcpPacket::new_unchecked(ip.payload_mut());
            ack.set_src_port(syn.key.port);
            ack.set_dst_port(syn.key.peer.port());
            ack.set_header_len(TCP_HEADER_LEN as u8);
            ack.set_seq_number(next);
            ack.set_ack(true);
            ack.set_ack_number(flow.path.sent.acknowledgement);
            ack.set_window_len(flow.path.sent.window);
            ack.fill_checksum(&own.into(), &peer.into());
        });
        self.fence.counters.challenge_acks.fetch_add(1, Relaxed);
    }

    /// The segment is sent again, in pieces, at its timeout.
    fn on_too_large(&mut self, frame: &[u8]) {
        let Some(TooLarge { key, seq, mtu }) = TooLarge::parse(frame) else {
            return self.count_drop();
        };
        let Some(path) = self.flows.find(key).map(|id| &mut self.flows.at(id).path) else { return };
        // Only a router on the way knows the sequence number (RFC 5927).
        if path.sent.is_in_flight(seq) && path.lower_mtu(mtu) {
            self.fence.counters.mtu_reductions.fetch_add(1, Relaxed);
        }
    }

    fn count_drop(&self) {
        self.fence.counters.dropped_segments.fetch_add(1, Relaxed);
    }

    /// Sends the segments of one flow, then sets its timer or ends it.
    fn dispatch(&mut self, id: FlowId, mut queue: Option<&mut Queue>, now_ns: u64) {
        let flow = self.flows.at(id);
        let record = &self.fence.records[id];
        let now = stack_time(now_ns);
        if flow.key.is_none() {
            return self.flows.on_ended(id);
        }
        let deadline_ns = flow.stage.deadline_ns().unwrap_or(u64::MAX);
        // Like the kernel, reset a closed connection that has unread bytes.
        let is_unread = matches!(flow.stage, Stage::Orphan { .. }) && flow.socket().can_recv();
        let must_reset = is_unread || now_ns >= deadline_ns;
        loop {
            let Some(queue) = queue.as_mut().and_then(|it| it.can_send().then_some(it)) else {
                return self.flows.set_timer(id, now_ns + SEND_RETRY_NS);
            };
            let next_hop = record.next_hop().unwrap_or(flow.previous_hop);
            let mut device = Device::new(self.mac, next_hop, queue);
            device.sent = Some(&mut flow.path.sent);
            let result = flow.path.ip.poll_egress(now, &mut device, &mut flow.sockets);
            record.on_sent(flow.path.sent.next.unwrap_or_default());
            if result == PollResult::None {
                if !(must_reset && flow.socket().is_active()) {
                    break;
                }
                flow.socket().abort();
            }
        }
        if flow.path.sent.retransmissions > 0 {
            let counters = &self.fence.counters;
            let count = &mut flow.path.sent.retransmissions;
            counters.retransmissions.fetch_add(std::mem::take(count), Relaxed);
            counters.mtu_reductions.fetch_add(flow.path.avoid_black_hole().into(), Relaxed);
        }
        // TIME-WAIT is skipped: a repeated FIN gets a reset, after all bytes were acknowledged.
        if !flow.socket().is_active() {
            self.accept_errors += u64::from(matches!(flow.stage, Stage::Handshake { .. }));
            record.set_key(None);
            return self.flows.on_ended(id);
        }
        let timer_ns = flow.path.ip.poll_at(now, &flow.sockets).map_or(u64::MAX, real_time_ns);
        self.flows.set_timer(id, timer_ns.min(deadline_ns));
    }
}

fn stack_time(now_ns: u64) -> Instant {
    Instant::from_micros((now_ns / NS_PER_STACK_MICROSECOND) as i64)
}

fn real_time_ns(time: Instant) -> u64 {
    time.total_micros() as u64 * NS_PER_STACK_MICROSECOND
}
