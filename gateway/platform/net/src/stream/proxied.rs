//! The PROXY protocol over any transport, below TLS.
//!
//! A connection from a trusted address is reported only after its first bytes, with the client's
//! address if they are a header. Later bytes are not touched. Contract: `stream/transport.rs`.

use crate::BoxedTransport;
use crate::stream::reads::{ClockReading, Read};
use crate::stream::timestamps::TimestampSource;
use crate::stream::transport::{
    Close, ConnId, NetEvent, StreamTransport, TransportLimits, TransportStats,
};
use ipnet::IpNet;
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use sys::fs::disk::{DiskWrite, DiskWritten};
use sys::fs::file::RealFile;
use sys::tcp::proxy_header::ProxyHeader;
use sys::threads::clock;
use sys::threads::doorbell::Doorbell;

const HEADER_TIMEOUT_NS: u64 = 30_000_000_000;
/// The same while no place is free. The caller cannot evict a connection that it does not know.
const FULL_TIMEOUT_NS: u64 = 100_000_000;
/// Shortest time between two log lines about rejected headers. The metric counts them all.
const LOG_INTERVAL_NS: u64 = 10_000_000_000;

static REJECTED: AtomicU64 = AtomicU64::new(0);

/// Connections of this process that were closed because their header was invalid or late.
pub fn proxy_headers_rejected() -> u64 {
    REJECTED.load(Ordering::Relaxed)
}

/// Reads headers from these addresses. `limits` are those of `inner`.
pub fn behind_proxies(
    inner: BoxedTransport,
    limits: TransportLimits,
    trusted: Vec<IpNet>,
) -> BoxedTransport {
    match trusted.is_empty() {
        true => inner,
        false => Box::new(Proxied::new(inner, limits, trusted)),
    }
}

/// A connection that the caller does not know yet.
#[derive(Clone, Copy)]
struct Pending {
    conn: ConnId,
    listener: u8,
    proxy: SocketAddr,
    since_ns: u64,
}

struct Proxied {
    inner: BoxedTransport,
    trusted: Vec<IpNet>,
    /// The connection in each place, and the number of places without one.
    places: Vec<Option<ConnId>>,
    free: usize,
    /// Oldest first.
    pending: VecDeque<Pending>,
    /// Events that the caller does not have yet.
    events: VecDeque<NetEvent>,
    log_due_ns: u64,
}

impl Proxied {
    fn new(inner: BoxedTransport, limits: TransportLimits, trusted: Vec<IpNet>) -> Self {
        let free = usize::from(limits.connections_max);
        let pending = VecDeque::with_capacity(free);
        let events = VecDeque::with_capacity(free * 5);
        Self { inner, trusted, places: vec![None; free], free, pending, events, log_due_ns: 0 }
    }

    fn on_event(&mut self, event: NetEvent) {
        if let NetEvent::Accepted { conn, listener, peer } = event {
            self.places[usize::from(conn.slot)] = Some(conn);
            self.free -= 1;
            if self.trusted.iter().any(|network| network.contains(&peer.ip().to_canonical())) {
                let since_ns = clock::monotonic_ns();
                return self.pending.push_back(Pending { conn, listener, proxy: peer, since_ns });
            }
        }
        match self.pending.iter().position(|pending| pending.conn == event.conn()) {
            Some(at) => self.read_header(at, event),
            None if self.is_open(event.conn()) => self.events.push_back(event),
            None => {}
        }
    }

    fn is_open(&self, conn: ConnId) -> bool {
        self.places.get(usize::from(conn.slot)) == Some(&Some(conn))
    }

    fn read_header(&mut self, at: usize, event: NetEvent) {
        let Pending { conn, listener, proxy, .. } = self.pending[at];
        let has_ended = matches!(event, NetEvent::Closed { .. });
        let (bytes, client) = match ProxyHeader::parse(self.inner.received(conn)) {
            ProxyHeader::Incomplete if !has_ended => return,
            // A health check.
            ProxyHeader::Incomplete => return self.discard(at),
            ProxyHeader::Invalid if self.inner.received(conn).starts_with(b"PROXY ") => {
                return self.reject(at, "its header has version 1\n  fix: have it send version 2");
            }
            ProxyHeader::Invalid => return self.reject(at, "its header is malformed"),
            ProxyHeader::Absent => (0, None),
            ProxyHeader::Complete { bytes, client } => (bytes, client),
        };
        self.pending.remove(at);
        self.inner.consume(conn, bytes);
        self.events.push_back(NetEvent::Accepted { conn, listener, peer: client.unwrap_or(proxy) });
        if !self.inner.received(conn).is_empty() {
            self.events.push_back(NetEvent::Readable { conn });
        }
        self.events.extend(has_ended.then_some(event));
    }

    fn discard(&mut self, at: usize) {
        if let Some(pending) = self.pending.remove(at) {
            self.close(pending.conn, Close::Now);
        }
    }

    fn reject(&mut self, at: usize, reason: &str) {
        REJECTED.fetch_add(1, Ordering::Relaxed);
        let now_ns = clock::monotonic_ns();
        if now_ns >= self.log_due_ns {
            self.log_due_ns = now_ns + LOG_INTERVAL_NS;
            let proxy = self.pending[at].proxy.ip();
            tracing::warn!("PROXY protocol: a connection from {proxy} is closed: {reason}");
        }
        self.discard(at);
    }

    fn deadline_ns(&self) -> Option<u64> {
        let timeout_ns = if self.free == 0 { FULL_TIMEOUT_NS } else { HEADER_TIMEOUT_NS };
        self.pending.front().map(|oldest| oldest.since_ns + timeout_ns)
    }

    fn expire(&mut self, now_ns: u64) {
        while self.deadline_ns().is_some_and(|deadline_ns| deadline_ns <= now_ns) {
            self.reject(0, "it has not sent a header in time");
        }
    }
}

impl StreamTransport for Proxied {
    fn adopts_sockets(&self) -> bool {
        self.inner.adopts_sockets()
    }

    fn adopt(&mut self, socket: std::net::TcpStream) -> io::Result<ConnId> {
        let conn = self.inner.adopt(socket)?;
        self.places[usize::from(conn.slot)] = Some(conn);
        self.free -= 1;
        Ok(conn)
    }

    fn poll(&mut self, events: &mut Vec<NetEvent>) -> usize {
        if self.events.is_empty() {
            let is_drained = self.inner.poll(events) < events.capacity();
            events.drain(..).for_each(|event| self.on_event(event));
            // Otherwise a header may be among the events that have not been taken yet.
            if is_drained && !self.pending.is_empty() {
                self.expire(clock::monotonic_ns());
            }
        }
        events.clear();
        events.extend(self.events.drain(..self.events.len().min(events.capacity())));
        events.len()
    }

    fn close(&mut self, conn: ConnId, how: Close) {
        if self.is_open(conn) {
            self.places[usize::from(conn.slot)] = None;
            self.free += 1;
            self.events.retain(|event| event.conn() != conn);
            self.inner.close(conn, how);
        }
    }

    fn stop_listening(&mut self) {
        (0..self.pending.len()).for_each(|_| self.discard(0));
        self.inner.stop_listening();
    }

    fn wait(&mut self, timeout: Duration) {
        if !self.events.is_empty() {
            return self.inner.flush();
        }
        let left = |end_ns: u64| Duration::from_nanos(end_ns.saturating_sub(clock::monotonic_ns()));
        self.inner.wait(self.deadline_ns().map_or(timeout, |end_ns| timeout.min(left(end_ns))));
    }

    fn busy_poll(&mut self) {
        if self.events.is_empty() {
            self.inner.busy_poll();
        }
    }

    fn name(&self) -> &'static str {
        self.inner.name()
    }

    fn listen(&mut self, addr: SocketAddr) -> io::Result<SocketAddr> {
        self.inner.listen(addr)
    }

    fn listen_with_others(&mut self, addr: SocketAddr) -> io::Result<SocketAddr> {
        self.inner.listen_with_others(addr)
    }

    fn received(&self, conn: ConnId) -> &[u8] {
        self.inner.received(conn)
    }

    fn consume(&mut self, conn: ConnId, bytes: usize) {
        self.inner.consume(conn, bytes);
    }

    fn reserve(&mut self, conn: ConnId, bytes: usize) -> Option<&mut [u8]> {
        self.inner.reserve(conn, bytes)
    }

    fn commit(&mut self, conn: ConnId, bytes: usize) {
        self.inner.commit(conn, bytes);
    }

    fn flush(&mut self) {
        self.inner.flush();
    }

    fn hold_small_sends(&mut self, is_on: bool) {
        self.inner.hold_small_sends(is_on);
    }

    fn queued_bytes(&self, conn: ConnId) -> usize {
        self.inner.queued_bytes(conn)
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

    fn enable_timestamps(&mut self, source: TimestampSource) -> io::Result<()> {
        self.inner.enable_timestamps(source)
    }

    fn take_arrival_ns(&mut self, conn: ConnId) -> Option<u64> {
        self.inner.take_arrival_ns(conn)
    }

    fn record_reads(&mut self, reads_max: usize) {
        self.inner.record_reads(reads_max);
    }

    fn take_reads(&mut self, reads: &mut Vec<Read>) {
        self.inner.take_reads(reads);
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stream::sim::SimNet;

    fn proxied(net: &SimNet, connections_max: u16) -> Proxied {
        let limits = TransportLimits { connections_max, ..TransportLimits::default() };
        let everyone = vec!["0.0.0.0/0".parse().unwrap()];
        let mut transport =
            Proxied::new(Box::new(net.transport(limits).unwrap()), limits, everyone);
        transport.listen("127.0.0.1:1".parse().unwrap()).unwrap();
        transport
    }

    /// One at a time.
    fn events(transport: &mut Proxied) -> Vec<NetEvent> {
        let mut one = Vec::with_capacity(1);
        let mut all = Vec::new();
        for _ in 0..200 {
            transport.poll(&mut one);
            all.extend(&one);
        }
        all
    }

    #[test]
    fn a_header_in_any_pieces_names_the_client_and_is_removed() {
        let start =
            [&b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c"[..], &[192, 0, 2, 7, 10, 0, 0, 1, 0, 9, 0, 1]]
                .concat();
        for cut in 0..start.len() {
            let net = SimNet::new(cut as u64);
            let mut transport = proxied(&net, 2);
            let client = net.connect(0).unwrap();
            net.client_send(client, &start[..cut]);
            assert_eq!(events(&mut transport), []);
            net.client_send(client, &[&start[cut..], b"8=FIX"].concat());
            net.client_close(client);
            let all = events(&mut transport);
            let conn = all[0].conn();
            let peer = "192.0.2.7:9".parse().unwrap();
            assert_eq!(all[0], NetEvent::Accepted { conn, listener: 0, peer });
            assert!(matches!(all[1..], [NetEvent::Readable { .. }, .., NetEvent::Closed { .. }]));
            assert_eq!(transport.received(conn), b"8=FIX");
        }
    }

    #[test]
    fn a_silent_connection_gives_way_when_no_place_is_free() {
        let net = SimNet::new(1);
        let mut transport = proxied(&net, 2);
        let first = net.connect(0).unwrap();
        events(&mut transport);
        let second = net.connect(0).unwrap();
        events(&mut transport);
        transport.expire(clock::monotonic_ns() + FULL_TIMEOUT_NS);
        events(&mut transport);
        assert!(net.client_ended(first).is_some() && net.client_ended(second).is_none());
        transport.expire(clock::monotonic_ns() + HEADER_TIMEOUT_NS);
        events(&mut transport);
        assert!(net.client_ended(second).is_some() && transport.free == 2);
    }
}
