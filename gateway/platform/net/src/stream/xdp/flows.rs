//! The table of TCP connections in the stack, from the first SYN to the last ACK.
//!
//! smoltcp has no listen queue, and searches its socket set for every segment. So each flow has a
//! set of its own, a hash table finds it, and a socket starts listening when its SYN has arrived.
//! Everything is allocated in `new`.

use std::collections::VecDeque;
use std::net::Ipv4Addr;

use crate::af_xdp::sender::Sender;
use foldhash::{HashMap, HashMapExt};
use smoltcp::iface::{SocketHandle, SocketSet};
use smoltcp::socket::tcp::{ConnectError, Socket, SocketBuffer, State};
use smoltcp::time::Instant;
use smoltcp::wire::TcpSeqNumber;

use super::device::{Device, FlowKey};
use super::path::{MTU_FIRST, Path, Sent};
use super::repair::Repair;
use super::window;
use crate::multicast::frame::Mac;

/// The largest receive window without scaling.
const RECEIVE_BYTES: usize = 65_535;
/// Time for a handshake, and for delivering the rest after a close.
const UNOWNED_TIMEOUT_NS: u64 = 10_000_000_000;

/// Index in [`Flows`].
pub(super) type FlowId = usize;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Free,
    Handshake {
        deadline_ns: u64,
    },
    /// Established, and in the accept queue.
    Queued,
    /// Belongs to this slot of the transport.
    Accepted {
        slot: u16,
    },
    /// Closed by the transport; the remaining bytes and the FIN are still delivered.
    Orphan {
        deadline_ns: u64,
    },
}

impl Stage {
    pub(super) fn deadline_ns(self) -> Option<u64> {
        match self {
            Self::Handshake { deadline_ns } | Self::Orphan { deadline_ns } => Some(deadline_ns),
            _ => None,
        }
    }
}

pub(super) struct Flow {
    pub(super) stage: Stage,
    /// `None` once the connection has ended, when the peer may reuse its port.
    pub(super) key: Option<FlowKey>,
    pub(super) path: Path,
    /// Where its latest bytes came from: the next hop, unless the kernel knows one.
    pub(super) previous_hop: Mac,
    /// No challenge ACK is sent earlier.
    pub(super) challenge_due_ns: u64,
    /// Sequence number of the SYN, or of the latest segment with new bytes.
    pub(super) peer_seq: TcpSeqNumber,
    /// Of the latest loss, until its probe is due.
    pub(super) repair: Option<Repair>,
    pub(super) sockets: SocketSet<'static>,
    handle: SocketHandle,
    is_scheduled: bool,
}

impl Flow {
    fn new() -> Self {
        let buffer = |bytes| SocketBuffer::new(vec![0; bytes]);
        let mut socket = Socket::new(buffer(RECEIVE_BYTES), buffer(window::BYTES_MAX));
        socket.set_nagle_enabled(false);
        let mut sockets = SocketSet::new(Vec::with_capacity(1));
        let handle = sockets.add(socket);
        Self {
            stage: Stage::Free,
            key: None,
            path: Path::new(Ipv4Addr::UNSPECIFIED, MTU_FIRST, 0),
            previous_hop: [0; 6],
            challenge_due_ns: 0,
            peer_seq: TcpSeqNumber(0),
            repair: None,
            sockets,
            handle,
            is_scheduled: false,
        }
    }

    pub(super) fn socket(&mut self) -> &mut Socket<'static> {
        self.sockets.get_mut(self.handle)
    }

    /// After a segment: whether that has left nothing to send, and started no timer but that for
    /// its retransmission.
    pub(super) fn has_sent_all(&mut self) -> bool {
        let Sent { next, oldest, retransmissions, .. } = self.path.sent;
        let is_accepted = matches!(self.stage, Stage::Accepted { .. });
        let socket = self.socket();
        is_accepted
            && retransmissions == 0
            && socket.state() == State::Established
            && socket.send_queue() > 0
            && next == Some(oldest + socket.send_queue())
    }

    /// Makes the lost segment due.
    #[cold]
    pub(super) fn retransmit(
        &mut self,
        repair: &Repair,
        own: Mac,
        queue: &mut Sender,
        now: Instant,
    ) {
        repair.play(|packet| {
            let mut device = Device::new(own, self.previous_hop, queue);
            device.received = Some(packet);
            device.sent = Some(&mut self.path.sent);
            self.path.ip.poll_ingress_single(now, &mut device, &mut self.sockets);
        });
    }

    /// Makes the SYN due.
    pub(super) fn connect(&mut self, key: FlowKey) -> Result<(), ConnectError> {
        let socket: &mut Socket<'_> = self.sockets.get_mut(self.handle);
        socket.connect(self.path.ip.context(), key.peer, key.port)
    }
}

pub(super) struct Flows {
    flows: Box<[Flow]>,
    /// Its hash has a random seed. A peer that found collisions could only cost a scan of the table.
    by_key: HashMap<FlowKey, FlowId>,
    free: Vec<FlowId>,
    pub(super) accept_queue: VecDeque<FlowId>,
    /// Flows that may have something to send.
    scheduled: VecDeque<FlowId>,
    /// The next timer of each flow. Apart from the flows, so that a scan reads few cache lines.
    timers_ns: Box<[u64]>,
    /// No timer expires earlier.
    pub(super) next_timer_ns: u64,
}

impl Flows {
    pub(super) fn new(count: usize) -> Self {
        Self {
            flows: (0..count).map(|_| Flow::new()).collect(),
            // A table that is at most half full rehashes in place.
            by_key: HashMap::with_capacity(2 * count + 2),
            free: (0..count).rev().collect(),
            accept_queue: VecDeque::with_capacity(count),
            scheduled: VecDeque::with_capacity(count),
            timers_ns: vec![u64::MAX; count].into(),
            next_timer_ns: u64::MAX,
        }
    }

    pub(super) fn at(&mut self, id: FlowId) -> &mut Flow {
        &mut self.flows[id]
    }

    pub(super) fn find(&self, key: FlowKey) -> Option<FlowId> {
        self.by_key.get(&key).copied()
    }

    /// A flow with a closed socket, for a handshake. If none is free, it replaces the oldest handshake or orphan.
    /// `None`: the accept queue is full.
    pub(super) fn open(&mut self, key: FlowKey, now_ns: u64) -> Option<FlowId> {
        if self.free.is_empty() {
            let deadline = |(id, flow): (FlowId, &Flow)| Some((flow.stage.deadline_ns()?, id));
            let (_, oldest) = self.flows.iter().enumerate().filter_map(deadline).min()?;
            self.on_ended(oldest);
        }
        let id = self.free.pop()?;
        self.by_key.insert(key, id);
        let flow = self.at(id);
        flow.key = Some(key);
        flow.repair = None;
        flow.stage = Stage::Handshake { deadline_ns: now_ns + UNOWNED_TIMEOUT_NS };
        flow.socket().abort();
        Some(id)
    }

    /// Gives up a flow that was taken from the accept queue.
    pub(super) fn close(&mut self, id: FlowId, now_ns: u64) {
        let flow = self.at(id);
        flow.stage = Stage::Orphan { deadline_ns: now_ns + UNOWNED_TIMEOUT_NS };
        flow.socket().close();
        self.schedule(id);
    }

    /// The flow will exchange no more segments. Frees it, unless the transport still reads it.
    pub(super) fn on_ended(&mut self, id: FlowId) {
        self.timers_ns[id] = u64::MAX;
        if let Some(key) = self.flows[id].key.take() {
            self.by_key.remove(&key);
        }
        match self.flows[id].stage {
            Stage::Free | Stage::Accepted { .. } => return,
            Stage::Queued => self.accept_queue.retain(|queued| *queued != id),
            Stage::Handshake { .. } | Stage::Orphan { .. } => {}
        }
        self.flows[id].stage = Stage::Free;
        self.free.push(id);
    }

    pub(super) fn schedule(&mut self, id: FlowId) {
        if !std::mem::replace(&mut self.flows[id].is_scheduled, true) {
            self.scheduled.push_back(id);
        }
    }

    pub(super) fn next_scheduled(&mut self) -> Option<FlowId> {
        let id = self.scheduled.pop_front()?;
        self.flows[id].is_scheduled = false;
        Some(id)
    }

    pub(super) fn set_timer(&mut self, id: FlowId, at_ns: u64) {
        self.timers_ns[id] = at_ns;
        self.next_timer_ns = self.next_timer_ns.min(at_ns);
    }

    /// Has the flow's timer expire at `at_ns` at the latest.
    pub(super) fn limit_timer(&mut self, id: FlowId, at_ns: u64) {
        self.set_timer(id, at_ns.min(self.timers_ns[id]));
    }

    pub(super) fn schedule_expired(&mut self, now_ns: u64) {
        if now_ns < self.next_timer_ns {
            return;
        }
        self.next_timer_ns = u64::MAX;
        for id in 0..self.timers_ns.len() {
            match self.timers_ns[id] {
                at_ns if at_ns <= now_ns => self.schedule(id),
                at_ns => self.next_timer_ns = self.next_timer_ns.min(at_ns),
            }
        }
    }

    pub(super) fn ids(&self) -> std::ops::Range<FlowId> {
        0..self.flows.len()
    }

    pub(super) fn has_unacknowledged_bytes(&mut self) -> bool {
        self.flows.iter_mut().any(|flow| flow.key.is_some() && flow.socket().send_queue() > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::SocketAddrV4;

    fn key(port: u16) -> FlowKey {
        FlowKey { peer: SocketAddrV4::new([192, 0, 2, 1].into(), port), port: 9001 }
    }

    #[test]
    fn unfinished_handshakes_replace_each_other_but_no_established_flow() {
        let mut flows = Flows::new(3);
        let accepted = flows.open(key(1), 0).unwrap();
        flows.at(accepted).stage = Stage::Accepted { slot: 0 };
        for port in 2..100 {
            flows.open(key(port), port.into()).unwrap();
        }
        let known: Vec<_> = (1..100).filter(|port| flows.find(key(*port)).is_some()).collect();
        assert_eq!(known, [1, 98, 99]);
        (0..3).for_each(|id| flows.at(id).stage = Stage::Queued);
        assert_eq!(flows.open(key(100), 100), None);
    }
}
