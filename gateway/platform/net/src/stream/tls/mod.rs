//! TLS 1.2 and 1.3 on some listeners of any transport, with the library rustls.
//!
//! ```text
//! bytes in:   kernel ─► inner transport ─► decrypt ─► Session::received ─► caller
//! bytes out:  caller ─► Session::send ─► encrypt ─► inner transport ─► kernel
//! ```
//! Connections of the other listeners go straight to the inner transport: no copy, no allocation.
//! Keys are exchanged on a cold thread (`handshakes.rs`), which owns the session until then, so no
//! order waits for a signature. What a turn sends to a client is encrypted at its end, as one record
//! where it fits. Contract: `stream/transport.rs`. Next: `session.rs`, `certificates.rs`.

pub mod certificates;
mod cipher_suites;
mod handshakes;
mod session;

use crate::BoxedTransport;
use crate::stream::reads::{ClockReading, Read, ReadLog, ReadStart};
use crate::stream::timestamps::TimestampSource;
use crate::stream::transport::{
    Close, CloseReason, ConnId, NetEvent, StreamTransport, TransportLimits, TransportStats,
};
use certificates::Certificates;
use handshakes::{Handshakes, Job, start_thread};
use session::{Session, Sizes};
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use sys::fs::disk::{DiskWrite, DiskWritten};
use sys::fs::file::RealFile;
use sys::threads::clock;
use sys::threads::doorbell::Doorbell;

/// Longest sleep while a connection is being closed, which has a deadline.
const CLOSING_SLEEP: Duration = Duration::from_millis(10);

/// A connection of a TLS listener.
struct Link {
    generation: u32,
    /// `None`: the handshake thread has it.
    session: Option<Box<Session>>,
    /// The inner transport has reported the end.
    ended: Option<CloseReason>,
    /// The caller has found no room before the handshake was complete.
    wants_room: bool,
    /// The caller has been notified of the end.
    has_reported_end: bool,
    /// The caller has closed the connection, and its last bytes wait for room until this time.
    closing: Option<u64>,
    is_touched: bool,
    /// Decrypted bytes have not been announced by an event yet.
    has_new_bytes: bool,
    /// Of the inner transport's latest read.
    timestamp_ns: Option<u64>,
}

/// The transport; see the top of this file.
pub struct TlsTransport {
    inner: BoxedTransport,
    /// Listeners from this number on speak TLS.
    first_listener: u8,
    linger_ns: u64,
    /// One entry per place of the inner transport.
    links: Vec<Option<Link>>,
    /// Slots with bytes to encrypt, or to decrypt after the caller has made room.
    touched: Vec<u16>,
    closing: usize,
    /// Events of TLS connections that the caller does not have yet.
    events: VecDeque<NetEvent>,
    has_polled_inner: bool,
    /// The inner transport's reads while they are decrypted; kept for its capacity.
    wire_reads: Vec<Read>,
    /// The reads of all connections, in decrypted bytes.
    reads: ReadLog,
    handshakes: Handshakes,
}

impl TlsTransport {
    /// Listeners from number `first_listener` on speak TLS. `limits` are those of `inner`.
    pub fn new(
        inner: BoxedTransport,
        limits: TransportLimits,
        first_listener: u8,
        certificates: Certificates,
    ) -> Self {
        let places = usize::from(limits.connections_max);
        let sizes = Sizes { receive: limits.receive_bytes, send: limits.send_bytes };
        Self {
            handshakes: start_thread(certificates, sizes, places, inner.doorbell()),
            inner,
            first_listener,
            linger_ns: u64::try_from(limits.linger.as_nanos()).unwrap_or(u64::MAX),
            links: (0..places).map(|_| None).collect(),
            touched: Vec::with_capacity(places),
            closing: 0,
            events: VecDeque::with_capacity(places * 4),
            has_polled_inner: false,
            wire_reads: Vec::new(),
            reads: ReadLog::default(),
        }
    }

    /// Whether the inner transport serves this id alone: no TLS, or an old id.
    fn is_plain(&self, conn: ConnId) -> bool {
        let place = self.links.get(usize::from(conn.slot)).and_then(Option::as_ref);
        place.is_none_or(|link| link.generation != conn.generation)
    }

    /// The TLS connection of an id, if the caller has not closed it.
    fn link(&self, conn: ConnId) -> Option<&Link> {
        self.links.get(usize::from(conn.slot))?.as_ref().filter(|link| link.is(conn))
    }

    fn link_mut(&mut self, conn: ConnId) -> Option<&mut Link> {
        self.links.get_mut(usize::from(conn.slot))?.as_mut().filter(|link| link.is(conn))
    }

    fn touch(&mut self, slot: u16) {
        if let Some(Some(link)) = self.links.get_mut(usize::from(slot))
            && !link.is_touched
        {
            link.is_touched = true;
            self.touched.push(slot);
        }
    }

    /// Handles an event of the inner transport. `false`: it is not one for the caller.
    fn translate(&mut self, event: NetEvent) -> bool {
        let conn = event.conn();
        if let NetEvent::Accepted { listener, peer, .. } = event {
            if listener < self.first_listener {
                return true;
            }
            let link = Link {
                generation: conn.generation,
                session: None,
                ended: None,
                wants_room: false,
                has_reported_end: false,
                closing: None,
                is_touched: false,
                has_new_bytes: false,
                timestamp_ns: None,
            };
            if let Some(place) = self.links.get_mut(usize::from(conn.slot)) {
                *place = Some(link);
            }
            self.handshakes.send(Job::Begin { conn, peer: peer.ip() });
            self.events.push_back(event);
            return false;
        }
        let place = self.links.get_mut(usize::from(conn.slot)).and_then(Option::as_mut);
        let Some(link) = place.filter(|link| link.generation == conn.generation) else {
            return true;
        };
        if let NetEvent::Closed { why, .. } = event {
            link.ended = Some(why);
        }
        // `settle` ends a closing connection. Here its further events would outlive the link.
        if link.closing.is_none() {
            self.advance(conn.slot);
        }
        false
    }

    /// Decrypts the inner transport's reads one by one, so that a record counts with the read that
    /// completed it, and keeps its place among the connections without TLS.
    fn decrypt_reads(&mut self) {
        let Self { inner, links, wire_reads, reads, .. } = self;
        inner.take_reads(wire_reads);
        for read in wire_reads.drain(..) {
            let place = links.get_mut(usize::from(read.conn.slot)).and_then(Option::as_mut);
            let Some(link) = place.filter(|link| link.is(read.conn)) else {
                reads.record(read);
                continue;
            };
            link.timestamp_ns = read.timestamp_ns;
            let Some(session) = &mut link.session else { continue };
            if session.is_handshaking() || session.is_full() {
                continue; // `advance` takes these bytes later.
            }
            let bytes = session.decrypt(&mut **inner, read.conn, read.bytes);
            // Even without bytes, because the read that completes the record may continue this one.
            reads.record(Read { bytes, ..read });
            link.has_new_bytes |= bytes > 0;
        }
    }

    /// Does all that is possible for a TLS connection: the next step of its handshake, bytes in,
    /// bytes out, its end.
    fn advance(&mut self, slot: u16) {
        let Self { inner, links, events, handshakes, reads, .. } = self;
        let Some(link) = links.get_mut(usize::from(slot)).and_then(Option::as_mut) else { return };
        link.is_touched = false;
        let conn = ConnId { slot, generation: link.generation };
        let Some(session) = &mut link.session else { return };
        if link.closing.is_some() {
            return self.finish_closing(slot);
        }
        if session.is_handshaking() {
            let wire = inner.received(conn);
            if !wire.is_empty() {
                let taken = session.take_wire(wire);
                inner.consume(conn, taken);
                if let Some(session) = link.session.take() {
                    handshakes.send(Job::Continue { conn, session });
                }
                return;
            }
        } else {
            let bytes = session.decrypt(&mut **inner, conn, usize::MAX);
            if bytes > 0 {
                reads.record(Read {
                    conn,
                    bytes,
                    timestamp_ns: link.timestamp_ns,
                    start: ReadStart::Continued,
                });
                link.has_new_bytes = true;
            }
            if std::mem::take(&mut link.has_new_bytes) {
                events.push_back(NetEvent::Readable { conn });
            }
            session.encrypt(&mut **inner, conn);
            if session.has_room_again() | std::mem::take(&mut link.wants_room) {
                events.push_back(NetEvent::Writable { conn });
            }
        }
        let all_is_read = inner.received(conn).is_empty() && !session.is_full();
        let end = session.end().or(link.ended.filter(|_| all_is_read));
        if let Some(why) = end
            && !link.has_reported_end
        {
            link.has_reported_end = true;
            events.push_back(NetEvent::Closed { conn, why });
        }
    }

    /// Takes sessions back from the handshake thread.
    fn take_handshakes(&mut self) {
        while let Some((conn, session)) = self.handshakes.receive() {
            let Self { inner, links, handshakes, .. } = self;
            let place = links.get_mut(usize::from(conn.slot)).and_then(Option::as_mut);
            let Some(link) = place.filter(|link| link.generation == conn.generation) else {
                handshakes.send(Job::Forget(session));
                continue;
            };
            let session = link.session.insert(session);
            session.send_wire(&mut **inner, conn);
            if session.end().is_some() {
                inner.flush(); // An alert, before the caller closes the connection.
            }
            self.advance(conn.slot);
        }
    }

    /// Encrypts what callers have committed, and goes on where they have made room.
    fn settle(&mut self) {
        self.decrypt_reads();
        while let Some(slot) = self.touched.pop() {
            self.advance(slot);
        }
        if self.closing > 0 {
            (0..self.links.len() as u16).for_each(|slot| self.finish_closing(slot));
        }
    }

    /// Closes the inner connection once it has the last bytes, or at the deadline.
    fn finish_closing(&mut self, slot: u16) {
        let Self { inner, links, .. } = self;
        let Some(link) = links.get_mut(usize::from(slot)).and_then(Option::as_mut) else { return };
        let Some(deadline_ns) = link.closing else { return };
        let conn = ConnId { slot, generation: link.generation };
        let is_broken = !matches!(link.ended, None | Some(CloseReason::Eof));
        let is_sent = link.session.as_mut().is_none_or(|s| s.encrypt(&mut **inner, conn));
        if is_sent || is_broken || clock::monotonic_ns() >= deadline_ns {
            let how = if is_sent { Close::Flushed } else { Close::Now };
            self.closing -= 1;
            self.end(conn, how);
        }
    }

    fn end(&mut self, conn: ConnId, how: Close) {
        self.inner.close(conn, how);
        let place = self.links.get_mut(usize::from(conn.slot)).and_then(Option::take);
        if let Some(session) = place.and_then(|link| link.session) {
            self.handshakes.send(Job::Forget(session));
        }
    }
}

impl Link {
    fn is(&self, conn: ConnId) -> bool {
        self.generation == conn.generation && self.closing.is_none()
    }
}

impl StreamTransport for TlsTransport {
    fn name(&self) -> &'static str {
        self.inner.name()
    }

    fn listen(&mut self, addr: SocketAddr) -> io::Result<SocketAddr> {
        self.inner.listen(addr)
    }

    fn listen_with_others(&mut self, addr: SocketAddr) -> io::Result<SocketAddr> {
        self.inner.listen_with_others(addr)
    }

    fn adopts_sockets(&self) -> bool {
        self.inner.adopts_sockets()
    }

    fn adopt(&mut self, socket: std::net::TcpStream) -> io::Result<ConnId> {
        self.inner.adopt(socket)
    }

    fn poll(&mut self, events: &mut Vec<NetEvent>) -> usize {
        events.clear();
        self.take_handshakes();
        self.settle();
        // Every other time at least, so that neither kind of events delays the other for long.
        let has_room = self.events.len() * 2 < events.capacity();
        self.has_polled_inner = has_room || !self.has_polled_inner;
        if self.has_polled_inner {
            self.inner.poll(events);
            self.decrypt_reads();
            let mut kept = 0;
            for at in 0..events.len() {
                let event = events[at];
                if self.translate(event) {
                    events[kept] = event;
                    kept += 1;
                }
            }
            events.truncate(kept);
        }
        while events.len() < events.capacity()
            && let Some(event) = self.events.pop_front()
        {
            events.push(event);
        }
        events.len()
    }

    fn received(&self, conn: ConnId) -> &[u8] {
        if self.is_plain(conn) {
            return self.inner.received(conn);
        }
        let session = self.link(conn).and_then(|link| link.session.as_ref());
        session.map_or(&[], |session| session.received())
    }

    fn consume(&mut self, conn: ConnId, bytes: usize) {
        if self.is_plain(conn) {
            return self.inner.consume(conn, bytes);
        }
        let session = self.link_mut(conn).and_then(|link| link.session.as_mut());
        if session.is_some_and(|session| session.consume(bytes)) {
            self.touch(conn.slot);
        }
    }

    fn reserve(&mut self, conn: ConnId, bytes: usize) -> Option<&mut [u8]> {
        if self.is_plain(conn) {
            return self.inner.reserve(conn, bytes);
        }
        let Self { inner, links, .. } = self;
        let place = links.get_mut(usize::from(conn.slot)).and_then(Option::as_mut);
        let link = place.filter(|link| link.is(conn))?;
        match link.session.as_mut().filter(|session| !session.is_handshaking()) {
            Some(session) => session.reserve(&mut **inner, conn, bytes),
            None => {
                link.wants_room = true;
                None
            }
        }
    }

    fn commit(&mut self, conn: ConnId, bytes: usize) {
        if self.is_plain(conn) {
            return self.inner.commit(conn, bytes);
        }
        if let Some(session) = self.link_mut(conn).and_then(|link| link.session.as_mut()) {
            session.commit(bytes);
            self.touch(conn.slot);
        }
    }

    fn flush(&mut self) {
        self.settle();
        self.inner.flush();
    }

    fn hold_small_sends(&mut self, is_on: bool) {
        self.inner.hold_small_sends(is_on);
    }

    fn queued_bytes(&self, conn: ConnId) -> usize {
        if self.is_plain(conn) {
            return self.inner.queued_bytes(conn);
        }
        let session = self.link(conn).and_then(|link| link.session.as_ref());
        session.map_or(0, |own| own.queued_bytes() + self.inner.queued_bytes(conn))
    }

    fn close(&mut self, conn: ConnId, how: Close) {
        let deadline_ns = clock::monotonic_ns().saturating_add(self.linger_ns);
        if self.is_plain(conn) {
            return self.inner.close(conn, how);
        }
        self.events.retain(|event| event.conn() != conn);
        let Some(link) = self.link_mut(conn) else { return };
        let session = link.session.as_mut().filter(|session| !session.is_handshaking());
        let (Close::Flushed, Some(session)) = (how, session) else { return self.end(conn, how) };
        session.send_close_notify();
        link.closing = Some(deadline_ns);
        self.closing += 1;
        self.finish_closing(conn.slot);
    }

    fn stop_listening(&mut self) {
        self.inner.stop_listening();
    }

    fn wait(&mut self, timeout: Duration) {
        self.take_handshakes();
        self.settle();
        if !self.events.is_empty() {
            return self.inner.flush();
        }
        let timeout = if self.closing > 0 { timeout.min(CLOSING_SLEEP) } else { timeout };
        self.inner.wait(timeout);
    }

    fn doorbell(&self) -> Doorbell {
        self.inner.doorbell()
    }

    fn stats(&self) -> TransportStats {
        self.inner.stats()
    }

    fn enable_busy_poll(&mut self) -> io::Result<()> {
        self.inner.enable_busy_poll()
    }

    fn busy_poll(&mut self) {
        if self.events.is_empty() {
            self.inner.busy_poll();
        }
    }

    fn enable_timestamps(&mut self, source: TimestampSource) -> io::Result<()> {
        self.inner.enable_timestamps(source)
    }

    fn take_arrival_ns(&mut self, conn: ConnId) -> Option<u64> {
        self.inner.take_arrival_ns(conn)
    }

    fn record_reads(&mut self, reads_max: usize) {
        self.inner.record_reads(reads_max);
        self.wire_reads = Vec::with_capacity(reads_max);
        self.reads = ReadLog::with_capacity(reads_max);
    }

    fn take_reads(&mut self, reads: &mut Vec<Read>) {
        self.reads.move_to(reads);
    }

    fn begin_poll(&mut self, now_ns: u64) -> u64 {
        self.inner.begin_poll(now_ns)
    }

    fn read_clock(&self) -> ClockReading {
        self.inner.read_clock()
    }

    fn read_utc_ns(&self) -> u64 {
        self.inner.read_utc_ns()
    }

    fn read_monotonic_ns(&self) -> u64 {
        self.inner.read_monotonic_ns()
    }

    fn writes_files(&self) -> bool {
        self.inner.writes_files()
    }

    fn submit_write(&mut self, write: DiskWrite<RealFile>) {
        self.inner.submit_write(write);
    }

    fn take_written(&mut self) -> Option<DiskWritten> {
        self.inner.take_written()
    }
}
