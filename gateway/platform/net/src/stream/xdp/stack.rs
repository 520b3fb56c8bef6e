//! TCP for one IPv4 address: passes segments between the queues and smoltcp, and runs its timers.
//!
//! It does what the kernel does for the other transports, and knows nothing of their buffers and
//! events. Next: `flows.rs` (the connections), `path.rs` (their MTU), `device.rs` (Ethernet headers).

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Relaxed};
use std::sync::mpsc;

use smoltcp::iface::{PollResult, SocketSet};
use smoltcp::phy::{ChecksumCapabilities, TxToken};
use smoltcp::socket::tcp::State;
use smoltcp::time::Instant;
use smoltcp::wire::{IPV4_HEADER_LEN, IpProtocol, Ipv4Packet, Ipv4Repr, TCP_HEADER_LEN, TcpPacket};
use socket2::Socket;
use sys::threads::doorbell::Doorbell;

use super::device::{Device, FlowKey, Segment, TooLarge};
use super::error::explain;
use super::fence::Fence;
use super::flows::{FlowId, Flows, Stage};
use super::link::Link;
use super::path::{MTU_FIRST, Path};
use super::repair::Repair;
use super::watch::{self, Change};
use crate::af_xdp::completions::Progress;
use crate::af_xdp::{self, lane::Lane, receiver::Receiver, sender::Sender};
use crate::multicast::frame::Mac;
use crate::stream::busy_poll;

/// Flows beyond the transport's connections: handshakes, the accept queue and orphans.
const BACKLOG: usize = 256;
/// Least time between two challenge ACKs of a connection.
const CHALLENGE_INTERVAL_NS: u64 = 100_000_000;
/// smoltcp's timeouts are constants, so its clock runs five times as fast as real time. That makes
/// the minimum retransmission timeout 200 ms, as in Linux, and the ACK delay 2 ms.
const NS_PER_STACK_MICROSECOND: u64 = 200;
/// No retransmission timeout is shorter.
const TIMEOUT_NS_MIN: u64 = 200_000_000;
/// Segments further from the receive window are dropped: smoltcp's sequence arithmetic can panic at
/// distances near 2^31.
const SEQ_DISTANCE_MAX: u32 = 1 << 30;
/// Delay after the interface has taken no more frames.
const SEND_RETRY_NS: u64 = 1_000_000;

/// Whether the gateway's thread runs the driver.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Polling {
    Off,
    /// The first frame will show whether the driver supports it.
    Requested,
    Checked,
}

pub(super) struct Stack {
    pub(super) tcp: Tcp,
    /// Empty while the interface is gone.
    pub(super) queues: Vec<Receiver>,
    /// Of the first queue, which sends all segments.
    lane: Lane,
    polling: Polling,
    from_watch: mpsc::Receiver<Change>,
}

/// The protocol state of a [`Stack`].
pub(super) struct Tcp {
    pub(super) flows: Flows,
    pub(super) fence: Arc<Fence>,
    /// The number of the listener at each open port.
    pub(super) listeners: Vec<(u16, u8)>,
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
        af_xdp::probe().map_err(|error| explain("open an AF_XDP socket", &error))?;
        Link::new(Ipv4Addr::UNSPECIFIED).map(drop)
    }

    /// Takes all receive queues of the interface with this address, now or once there is one.
    pub(super) fn open(
        address: Ipv4Addr,
        connections_max: u16,
        doorbell: Doorbell,
    ) -> io::Result<Self> {
        let flows = usize::from(connections_max) + BACKLOG;
        let fence = Fence::register(address, flows)?;
        let lane = fence.link().lane(0);
        let (to_stack, from_watch) = mpsc::channel();
        watch::start(&fence, to_stack, doorbell)?;
        let tcp = Tcp {
            flows: Flows::new(flows),
            fence,
            listeners: Vec::new(),
            is_listening: true,
            accept_errors: 0,
            unconnected: Path::new(address, MTU_FIRST, 0),
            mac: Mac::default(),
            mtu: MTU_FIRST,
            secret: RandomState::new(),
        };
        let mut stack = Self { tcp, queues: Vec::new(), lane, polling: Polling::Off, from_watch };
        stack.follow_interface();
        Ok(stack)
    }

    /// Opens a port; 0 selects a free one. Returns it with the kernel's listener for local clients.
    pub(super) fn listen(&mut self, port: u16, listener: u8) -> io::Result<(u16, Socket)> {
        let (port, local) = self.tcp.fence.link().add_port(port)?;
        self.tcp.listeners.push((port, listener));
        self.tcp.is_listening = true;
        Ok((port, local))
    }

    /// Begins a handshake from a port of its own.
    pub(super) fn connect(
        &mut self,
        peer: SocketAddrV4,
        next_hop: Mac,
        now_ns: u64,
    ) -> io::Result<()> {
        let (port, _) = self.listen(0, 0)?;
        let key = FlowKey { peer, port };
        let id = self.tcp.open(key, next_hop, now_ns);
        let id = id.ok_or_else(|| io::Error::other("all places are taken"))?;
        self.tcp.flows.schedule(id);
        self.tcp.flows.at(id).connect(key).map_err(io::Error::other)
    }

    pub(super) fn enable_busy_poll(&mut self) -> io::Result<()> {
        self.polling = Polling::Requested;
        self.queues.iter().try_for_each(busy_poll::enable)
    }

    /// Runs the driver of each queue, if that is enabled. Returns the number of system calls.
    pub(super) fn busy_poll(&self) -> u64 {
        if self.polling == Polling::Off {
            return 0;
        }
        self.queues.iter().for_each(Receiver::run_driver);
        self.queues.len() as u64
    }

    #[cold]
    fn follow_interface(&mut self) {
        self.tcp.fence.counters.has_changes.swap(false, Acquire);
        while let Ok(change) = self.from_watch.try_recv() {
            match change {
                Change::Detached => {
                    self.queues.clear();
                    self.tcp.fence.counters.is_send_stalled.store(false, Relaxed);
                }
                Change::Queue(queue) => {
                    if self.polling != Polling::Off {
                        let _ = busy_poll::enable(&queue); // It has worked for an earlier socket.
                    }
                    self.queues.push(queue);
                }
                Change::Card { mac, mtu } => {
                    self.tcp.mac = mac;
                    self.tcp.mtu = mtu.min(MTU_FIRST);
                    for id in self.tcp.flows.ids() {
                        self.tcp.flows.at(id).path.lower_mtu(mtu);
                    }
                }
            }
        }
    }

    /// Processes received frames, and calls `on_change` after each with the slot it belongs to.
    pub(super) fn receive(&mut self, now_ns: u64, mut on_change: impl FnMut(u16, &mut Flows)) {
        if self.tcp.fence.counters.has_changes.load(Relaxed) {
            self.follow_interface();
        }
        for queue in self.queues.iter_mut().filter(|queue| queue.has_work()) {
            let tcp = &mut self.tcp;
            let frames = self.lane.with(|mut sender| {
                queue.receive(|frame| {
                    if let Some(slot) = tcp.on_frame(frame, sender.as_deref_mut(), now_ns) {
                        on_change(slot, &mut tcp.flows);
                    }
                })
            });
            if frames > 0 && self.polling == Polling::Requested {
                busy_poll::check_queue(&*queue);
                self.polling = Polling::Checked;
            }
        }
    }

    /// Sends what scheduled flows and expired timers require. Returns the number of system calls.
    pub(super) fn send(&mut self, now_ns: u64) -> u64 {
        let tcp = &mut self.tcp;
        tcp.flows.schedule_expired(now_ns);
        self.lane.with(|mut sender| {
            while let Some(id) = tcp.flows.next_scheduled() {
                tcp.dispatch(id, sender.as_deref_mut(), now_ns);
            }
            let Some(sender) = sender else { return 0 };
            if let Some(progress) = sender.check_completions(now_ns) {
                tcp.fence.counters.is_send_stalled.store(progress == Progress::Stalled, Relaxed);
            }
            sender.transmit()
        })
    }

    /// When [`Self::send`] is due even if nothing arrives.
    pub(super) fn next_timer_ns(&self, now_ns: u64) -> u64 {
        let of_sender = self.lane.with(|sender| match sender {
            Some(sender) if sender.has_unsent() => now_ns + SEND_RETRY_NS,
            Some(sender) => sender.completions.check_due_ns(),
            None => u64::MAX,
        });
        self.tcp.flows.next_timer_ns.min(of_sender)
    }
}

impl Tcp {
    /// Returns the slot that the frame belongs to.
    fn on_frame(&mut self, frame: &[u8], sender: Option<&mut Sender>, now_ns: u64) -> Option<u16> {
        let Some(segment) = Segment::parse(frame) else {
            self.on_too_large(frame);
            return None;
        };
        // Without a frame for the reply, the segment is dropped as on a congested link.
        let Some(sender) = sender.and_then(|it| it.has_room(0).then_some(it)) else {
            self.count_drop();
            return None;
        };
        self.on_segment(&segment, sender, now_ns)
    }

    fn on_segment(
        &mut self,
        segment: &Segment<'_>,
        queue: &mut Sender,
        now_ns: u64,
    ) -> Option<u16> {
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
        if flow.path.sent.is_lost_by(&segment.tcp)
            && let Some(repair) = Repair::of(segment, now_ns)
        {
            flow.retransmit(&repair, self.mac, queue, now);
            flow.repair = Some(repair);
        }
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
        let is_due = now_ns >= flow.challenge_due_ns;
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
    fn dispatch(&mut self, id: FlowId, mut queue: Option<&mut Sender>, now_ns: u64) {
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
        if let Some(repair) = flow.repair.take_if(|repair| now_ns >= repair.probe_due_ns)
            && let Some(queue) = &mut queue
            && repair.lost == flow.path.sent.oldest
        {
            flow.path.sent.is_probing = true;
            flow.retransmit(&repair, self.mac, queue, now);
        }
        loop {
            let Some(queue) = queue.as_mut().and_then(|it| it.has_room(0).then_some(it)) else {
                return self.flows.set_timer(id, now_ns + SEND_RETRY_NS);
            };
            let next_hop = record.next_hop().unwrap_or(flow.previous_hop);
            let mut device = Device::new(self.mac, next_hop, queue);
            device.sent = Some(&mut flow.path.sent);
            let result = flow.path.ip.poll_egress(now, &mut device, &mut flow.sockets);
            record.on_sent(flow.path.sent.next.unwrap_or_default());
            // Asking smoltcp for a further segment, and for its timers, takes as long as a segment.
            if result != PollResult::None && flow.has_sent_all() {
                return self.flows.limit_timer(id, now_ns + TIMEOUT_NS_MIN);
            }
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
        let probe_ns = flow.repair.as_ref().map_or(u64::MAX, |repair| repair.probe_due_ns);
        self.flows.set_timer(id, timer_ns.min(deadline_ns).min(probe_ns));
    }
}

fn stack_time(now_ns: u64) -> Instant {
    Instant::from_micros((now_ns / NS_PER_STACK_MICROSECOND) as i64)
}

fn real_time_ns(time: Instant) -> u64 {
    time.total_micros() as u64 * NS_PER_STACK_MICROSECOND
}
