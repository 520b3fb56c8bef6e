//! The table of connections, shared by all transports.
//!
//! It has ids, slots, events, and the caller's side of the trait. A transport adds its own state
//! `S` per connection, moves bytes between the kernel and the two buffers, and raises events.
//! Everything is allocated in `new`, and all lists are bounded by one entry per connection. Next:
//! `buffers.rs` (the bytes), then the transports.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddr};

use crate::stream::buffers::{ReceiveBuffer, SendBuffer};
use crate::stream::reads::{Read, ReadLog, ReadStart};
use crate::stream::transport::{
    Close, CloseReason, ConnId, NetEvent, TransportLimits, TransportStats, WhenFull,
};

// Raised events that were not polled yet, as bits. The caller gets them in this order.
pub(super) const ACCEPTED: u8 = 1;
pub(super) const READABLE: u8 = 2;
pub(super) const WRITABLE: u8 = 4;
pub(super) const CLOSED: u8 = 8;

/// A connection with this many bytes to send is never held.
const SMALL_SEND_BYTES: usize = 2048;

/// State of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Free,
    Open,
    /// Closed by the caller: queued bytes are still sent, received ones are discarded.
    Draining {
        deadline_ns: u64,
    },
    /// The FIN was sent. Closing a socket with unread bytes would send a reset, which can destroy
    /// data that the peer has not read yet. So the transport reads until the peer's FIN.
    Lingering {
        deadline_ns: u64,
    },
    /// Waits only for the kernel to finish its operations.
    Dying,
}

/// One slot of the table.
pub(super) struct Connection<S> {
    pub(super) phase: Phase,
    pub(super) receive: ReceiveBuffer,
    pub(super) send: SendBuffer,
    /// The peer has finished sending. Reported once all its bytes are in `receive`.
    pub(super) ended: Option<CloseReason>,
    /// State of the transport.
    pub(super) io: S,
    generation: u32,
    listener: u8,
    peer: SocketAddr,
    events: u8,
    /// Already listed in `with_events`, `touched` or `held`.
    listed: bool,
    is_touched: bool,
    is_held: bool,
}

/// All slots, and short lists of those that need work.
pub(super) struct Connections<S> {
    slots: Box<[Connection<S>]>,
    free: Vec<u16>,
    with_events: VecDeque<u16>,
    touched: Vec<u16>,
    closing: Vec<u16>,
    pub(super) holds_small_sends: bool,
    /// Slots whose send was held.
    held: Vec<u16>,
    linger_ns: u64,
    when_full: WhenFull,
    pub(super) reads: ReadLog,
    pub(super) stats: TransportStats,
}

impl<S: Default> Connections<S> {
    /// # Panics
    /// Panics on impossible limits, which the configuration has to exclude.
    pub(super) fn new(limits: TransportLimits) -> Self {
        assert!(limits.connections_max > 0, "connections_max is 0");
        assert!(limits.receive_bytes >= 4096, "receive_bytes is under 4096");
        assert!((1..=1 << 30).contains(&limits.send_bytes), "send_bytes is out of range");
        let slot = |_| Connection {
            phase: Phase::Free,
            receive: ReceiveBuffer::new(limits.receive_bytes),
            send: SendBuffer::new(limits.send_bytes),
            ended: None,
            io: S::default(),
            generation: 0,
            listener: 0,
            peer: SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)),
            events: 0,
            listed: false,
            is_touched: false,
            is_held: false,
        };
        let slots_max = usize::from(limits.connections_max);
        Self {
            slots: (0..slots_max).map(slot).collect(),
            free: (0..limits.connections_max).rev().collect(),
            with_events: VecDeque::with_capacity(slots_max),
            // While one round is being processed, each slot may be entered for the next.
            touched: Vec::with_capacity(slots_max * 2),
            closing: Vec::with_capacity(slots_max),
            holds_small_sends: false,
            held: Vec::with_capacity(slots_max),
            when_full: limits.when_full,
            linger_ns: u64::try_from(limits.linger.as_nanos()).unwrap_or(u64::MAX),
            reads: ReadLog::default(),
            stats: TransportStats::default(),
        }
    }

    /// Adds a connection in a free slot and raises `Accepted`. `None`: all slots are taken; the
    /// rejection is counted.
    pub(super) fn admit(&mut self, listener: u8, peer: SocketAddr, io: S) -> Option<u16> {
        let Some(slot) = self.free.pop() else {
            self.stats.refused_full += 1;
            return None;
        };
        self.stats.accepted += 1;
        let conn = self.at(slot);
        conn.generation = conn.generation.wrapping_add(1);
        conn.phase = Phase::Open;
        conn.ended = None;
        conn.io = io;
        conn.listener = listener;
        conn.peer = peer;
        conn.receive.clear();
        conn.send.reset();
        self.raise(slot, ACCEPTED);
        self.touch(slot);
        Some(slot)
    }

    /// Turns the result of [`Self::admit`] into a connection that the caller knows already.
    pub(super) fn mark_adopted(&mut self, admitted: Option<u16>) -> std::io::Result<ConnId> {
        let slot = admitted.ok_or_else(|| std::io::Error::other("all places are taken"))?;
        self.at(slot).events &= !ACCEPTED;
        Ok(ConnId { slot, generation: self.generation(slot) })
    }

    /// Number of connections that may be accepted now; `None`: no limit, because those without a
    /// slot are rejected.
    pub(super) fn room(&self) -> Option<usize> {
        (self.when_full == WhenFull::Wait).then_some(self.free.len())
    }

    /// Whether all slots are taken and new connections have to wait in the kernel.
    pub(super) fn lets_wait(&self) -> bool {
        self.room() == Some(0)
    }

    /// Frees the slot. The kernel must have finished all its operations.
    pub(super) fn release(&mut self, slot: u16) {
        let conn = self.at(slot);
        assert!(conn.phase != Phase::Free, "slot released twice");
        conn.phase = Phase::Free;
        conn.io = S::default();
        conn.events = 0;
        self.free.push(slot);
    }

    /// The connection in a slot, which must come from this table.
    pub(super) fn at(&mut self, slot: u16) -> &mut Connection<S> {
        &mut self.slots[usize::from(slot)]
    }

    pub(super) fn generation(&self, slot: u16) -> u32 {
        self.slots[usize::from(slot)].generation
    }

    pub(super) fn len(&self) -> u16 {
        self.slots.len() as u16
    }

    /// The slot of an id, if the connection still belongs to the caller.
    pub(super) fn find(&self, id: ConnId) -> Option<u16> {
        let conn = self.slots.get(usize::from(id.slot))?;
        (conn.generation == id.generation && conn.phase == Phase::Open).then_some(id.slot)
    }

    // ----- events and work -----

    /// Raises an event, unless the caller has closed the connection.
    pub(super) fn raise(&mut self, slot: u16, event: u8) {
        let conn = &mut self.slots[usize::from(slot)];
        if conn.phase != Phase::Open {
            return;
        }
        conn.events |= event;
        if !conn.listed {
            conn.listed = true;
            self.with_events.push_back(slot);
        }
    }

    /// Announces the bytes that a read has put into the receive buffer.
    pub(super) fn on_read(
        &mut self,
        slot: u16,
        bytes: usize,
        timestamp_ns: Option<u64>,
        start: ReadStart,
    ) {
        let conn = ConnId { slot, generation: self.generation(slot) };
        self.reads.record(Read { conn, bytes, timestamp_ns, start });
        self.stats.bytes_in += bytes as u64;
        self.raise(slot, READABLE);
    }

    pub(super) fn has_events(&self) -> bool {
        !self.with_events.is_empty()
    }

    /// Returns events to the caller, up to the capacity of `out`.
    pub(super) fn take_events(&mut self, out: &mut Vec<NetEvent>) -> usize {
        assert!(out.capacity() > 0, "no room for a single event");
        while out.len() < out.capacity() {
            let Some(&slot) = self.with_events.front() else { break };
            let conn = &mut self.slots[usize::from(slot)];
            let id = ConnId { slot, generation: conn.generation };
            let next = conn.events & conn.events.wrapping_neg();
            conn.events &= !next;
            match next {
                ACCEPTED => {
                    out.push(NetEvent::Accepted {
                        conn: id,
                        listener: conn.listener,
                        peer: conn.peer,
                    });
                }
                READABLE => out.push(NetEvent::Readable { conn: id }),
                WRITABLE => out.push(NetEvent::Writable { conn: id }),
                CLOSED => {
                    let why = conn.ended.unwrap_or(CloseReason::Eof);
                    out.push(NetEvent::Closed { conn: id, why });
                }
                _ => {
                    conn.listed = false;
                    self.with_events.pop_front();
                }
            }
        }
        out.len()
    }

    /// Marks a slot that the transport must check before it next calls the kernel.
    pub(super) fn touch(&mut self, slot: u16) {
        let conn = &mut self.slots[usize::from(slot)];
        if !conn.is_touched {
            conn.is_touched = true;
            self.touched.push(slot);
        }
    }

    /// Number of slots to check in this round. `touched_at(0..n)` returns each once, and
    /// `touched_done(n)` ends the round. Slots marked meanwhile belong to the next round.
    pub(super) fn touched(&self) -> usize {
        self.touched.len()
    }

    pub(super) fn touched_at(&mut self, index: usize) -> u16 {
        let slot = self.touched[index];
        self.at(slot).is_touched = false;
        slot
    }

    pub(super) fn touched_done(&mut self, count: usize) {
        self.touched.drain(..count);
    }

    #[cfg(any(test, feature = "simulation"))]
    pub(super) fn forget_touched(&mut self) {
        while let Some(slot) = self.touched.pop() {
            self.at(slot).is_touched = false;
        }
    }

    pub(super) fn hold_small_sends(&mut self, is_on: bool) {
        self.holds_small_sends = is_on;
        if is_on {
            return;
        }
        for index in 0..self.held.len() {
            let slot = self.held[index];
            self.at(slot).is_held = false;
            self.touch(slot);
        }
        self.held.clear();
    }

    /// Whether the slot's bytes wait for more. If so, the end of the hold touches the slot.
    #[inline]
    pub(super) fn hold_send(&mut self, slot: u16) -> bool {
        if !self.holds_small_sends {
            return false;
        }
        let conn = &mut self.slots[usize::from(slot)];
        let is_small = (1..SMALL_SEND_BYTES).contains(&conn.send.queued_bytes());
        if is_small && !conn.is_held {
            conn.is_held = true;
            self.held.push(slot);
        }
        is_small
    }

    // ----- closing -----

    /// Closes `id` for the caller. The transport completes the rest.
    pub(super) fn close(&mut self, id: ConnId, how: Close, now_ns: u64) {
        let Some(slot) = self.find(id) else { return };
        let deadline_ns = now_ns.saturating_add(self.linger_ns);
        let conn = self.at(slot);
        conn.events = 0;
        conn.receive.clear();
        conn.phase = match how {
            Close::Now => Phase::Dying,
            Close::Flushed => Phase::Draining { deadline_ns },
        };
        if how == Close::Flushed {
            self.closing.push(slot);
        }
        self.touch(slot);
    }

    pub(super) fn is_closing(&self) -> bool {
        !self.closing.is_empty()
    }

    /// Ends connections that have lingered too long. Returns when the next one will have.
    pub(super) fn expire(&mut self, now_ns: u64) -> Option<u64> {
        let mut nearest = None;
        let mut index = 0;
        while let Some(&slot) = self.closing.get(index) {
            let deadline = match self.at(slot).phase {
                Phase::Draining { deadline_ns } | Phase::Lingering { deadline_ns } => deadline_ns,
                _ => 0,
            };
            if deadline > now_ns {
                nearest = Some(nearest.map_or(deadline, |other: u64| other.min(deadline)));
                index += 1;
                continue;
            }
            if deadline > 0 {
                self.at(slot).phase = Phase::Dying;
                self.touch(slot);
            }
            self.closing.swap_remove(index);
        }
        nearest
    }

    /// New connections may wait for a slot. If none is about to become free, the connection that
    /// has lingered longest is ended.
    pub(super) fn make_room(&mut self) {
        if self.slots.iter().any(|conn| conn.phase == Phase::Dying) {
            return;
        }
        let lingers = |&slot: &u16| match self.slots[usize::from(slot)].phase {
            Phase::Draining { deadline_ns } | Phase::Lingering { deadline_ns } => {
                Some((deadline_ns, slot))
            }
            _ => None,
        };
        if let Some((_, slot)) = self.closing.iter().filter_map(lingers).min() {
            self.at(slot).phase = Phase::Dying;
            self.touch(slot);
        }
    }

    // ----- the caller's half of the trait -----

    pub(super) fn received(&self, id: ConnId) -> &[u8] {
        match self.find(id) {
            Some(slot) => self.slots[usize::from(slot)].receive.held(),
            None => &[],
        }
    }

    pub(super) fn consume(&mut self, id: ConnId, bytes: usize) {
        if let Some(slot) = self.find(id) {
            self.at(slot).receive.consume(bytes);
            self.touch(slot);
        }
    }

    pub(super) fn reserve(&mut self, id: ConnId, bytes: usize) -> Option<&mut [u8]> {
        let slot = self.find(id)?;
        self.at(slot).send.reserve(bytes)
    }

    pub(super) fn commit(&mut self, id: ConnId, bytes: usize) {
        if let Some(slot) = self.find(id) {
            self.at(slot).send.commit(bytes);
            self.touch(slot);
        }
    }

    pub(super) fn queued_bytes(&self, id: ConnId) -> usize {
        self.find(id).map_or(0, |slot| self.slots[usize::from(slot)].send.queued_bytes())
    }
}

/// The methods of `StreamTransport` that only the connections in this field answer.
macro_rules! forward_to_connections {
    ($($field:ident).+) => {
        fn received(&self, conn: ConnId) -> &[u8] {
            self.$($field).+.received(conn)
        }

        fn consume(&mut self, conn: ConnId, bytes: usize) {
            self.$($field).+.consume(conn, bytes);
        }

        fn reserve(&mut self, conn: ConnId, bytes: usize) -> Option<&mut [u8]> {
            self.$($field).+.reserve(conn, bytes)
        }

        fn commit(&mut self, conn: ConnId, bytes: usize) {
            self.$($field).+.commit(conn, bytes);
        }

        fn hold_small_sends(&mut self, is_on: bool) {
            self.$($field).+.hold_small_sends(is_on);
        }

        fn queued_bytes(&self, conn: ConnId) -> usize {
            self.$($field).+.queued_bytes(conn)
        }

        fn take_reads(&mut self, reads: &mut Vec<Read>) {
            self.$($field).+.reads.move_to(reads);
        }
    };
}
pub(crate) use forward_to_connections;

#[cfg(test)]
mod tests {
    use super::*;

    fn table(connections_max: u16) -> Connections<()> {
        Connections::new(TransportLimits {
            connections_max,
            receive_bytes: 4096,
            send_bytes: 8,
            ..Default::default()
        })
    }

    fn peer() -> SocketAddr {
        SocketAddr::from((Ipv4Addr::LOCALHOST, 1))
    }

    #[test]
    fn events_beyond_the_callers_room_come_next_time_and_in_order() {
        let mut table = table(2);
        let slot = table.admit(3, peer(), ()).unwrap();
        table.raise(slot, CLOSED | READABLE);
        let mut events = Vec::with_capacity(2);
        let room = events.capacity();
        table.take_events(&mut events);
        let conn = ConnId { slot, generation: 1 };
        assert_eq!(events[0], NetEvent::Accepted { conn, listener: 3, peer: peer() });
        assert_eq!(events[1], NetEvent::Readable { conn });
        events.clear();
        table.take_events(&mut events);
        assert_eq!(events, [NetEvent::Closed { conn, why: CloseReason::Eof }]);
        assert_eq!(events.capacity(), room);
        assert!(!table.has_events() || table.take_events(&mut Vec::with_capacity(1)) == 0);
    }

    #[test]
    fn a_stale_id_finds_nothing_once_its_slot_is_used_again() {
        let mut table = table(1);
        let slot = table.admit(0, peer(), ()).unwrap();
        let old = ConnId { slot, generation: table.generation(slot) };
        assert!(table.admit(0, peer(), ()).is_none());
        assert_eq!(table.stats.refused_full, 1);
        table.close(old, Close::Now, 0);
        table.release(slot);
        let slot = table.admit(0, peer(), ()).unwrap();
        assert!(table.find(old).is_none());
        assert!(table.reserve(old, 1).is_none());
        assert!(table.find(ConnId { slot, generation: old.generation + 1 }).is_some());
    }
}
