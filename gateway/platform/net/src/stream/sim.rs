//! Simulated transport: an in-memory network on one thread. Its clock advances only on request, and
//! its faults follow from a seed.
//!
//! [`SimNet`] is the outside world: clients connect, send, read or stop reading, and disconnect.
//! [`SimTransport`] is the gateway's side. Bytes are delivered in pieces of random size, at most
//! one piece per connection and poll, in both directions. The same seed and the same calls give the
//! same run. Table and buffers are those of the real transports: `connections.rs`.

use std::collections::VecDeque;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::stream::connections::{CLOSED, Connections, Phase, WRITABLE, forward_to_connections};
use crate::stream::reads::{ClockReading, Read, ReadLog, ReadStart};
use crate::stream::transport::{
    Close, CloseReason, ConnId, NetEvent, StreamTransport, TransportLimits, TransportStats,
};
use sys::tcp;
use sys::threads::doorbell::{Doorbell, Sleeper};

/// Bytes in flight per direction of a connection, like the buffers of kernels and networks.
const WINDOW_BYTES: usize = 32 << 10;

/// State of one end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Open,
    /// FIN sent: it sends no more, but still reads.
    Finished,
    /// It neither sends nor reads.
    Gone,
    /// Reset: bytes in flight may be lost, and nothing follows.
    Reset,
}

/// One connection in the network.
struct Link {
    to_server: VecDeque<u8>,
    to_client: VecDeque<u8>,
    client: End,
    server: End,
    /// When the first byte of `to_server` was sent, on the monotonic clock.
    ready_ns: u64,
    /// When its last byte was sent, UTC.
    timestamp_ns: u64,
}

/// How the clients' bytes reach the gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// In random pieces, which arrive in the order of the connections' slots.
    Pieces,
    /// When they are sent. As in Linux, a read takes all bytes that wait in its socket.
    Immediate,
    /// The same, and a read has the timestamp of its last byte.
    Timestamped,
}

struct Wire {
    random: u64,
    now_ns: u64,
    /// How far UTC is ahead of `now_ns`.
    utc_offset_ns: u64,
    delivery: Delivery,
    /// Per listener: whether it still accepts.
    listening: Vec<bool>,
    /// Listener and link of connections that are not accepted yet.
    arrivals: VecDeque<(u8, usize)>,
    /// Only grows: the number of a client is its index.
    links: Vec<Link>,
}

impl Wire {
    /// Size of a piece: 1 to `most`, and in half of the cases `most`.
    fn piece(&mut self, most: usize) -> usize {
        let z = sys::split_mix::split_mix(&mut self.random);
        if most < 2 || z & 1 == 0 { most } else { 1 + (z >> 1) as usize % most }
    }
}

/// The network and its clients. Clones refer to the same network.
#[derive(Clone)]
pub struct SimNet(Arc<Mutex<Wire>>);

/// A client's end of one connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SimClient(usize);

impl SimNet {
    /// A network without clients at time 0.
    pub fn new(seed: u64) -> Self {
        Self(Arc::new(Mutex::new(Wire {
            random: seed,
            now_ns: 0,
            utc_offset_ns: 1 << 60,
            delivery: Delivery::Pieces,
            listening: Vec::new(),
            arrivals: VecDeque::new(),
            links: Vec::new(),
        })))
    }

    /// The gateway's side. There is one per network.
    ///
    /// # Errors
    /// No descriptor for the doorbell, which is a real one.
    pub fn transport(&self, limits: TransportLimits) -> io::Result<SimTransport> {
        let connections = Connections::new(limits);
        Ok(SimTransport { net: self.clone(), connections, sleeper: Sleeper::new()? })
    }

    /// Advances the clock.
    pub fn advance(&self, by: Duration) {
        let mut wire = self.wire();
        let by_ns = u64::try_from(by.as_nanos()).unwrap_or(u64::MAX);
        wire.now_ns = wire.now_ns.saturating_add(by_ns);
    }

    /// Steps UTC, and leaves the monotonic clock alone.
    pub fn step_utc(&self, by_ns: i64) {
        let mut wire = self.wire();
        wire.utc_offset_ns = wire.utc_offset_ns.strict_add_signed(by_ns);
    }

    /// Changes how bytes are delivered. Advance the clock between two sends whose order matters.
    pub fn set_delivery(&self, delivery: Delivery) {
        self.wire().delivery = delivery;
    }

    /// Connects a new client to `listener`. `None`: it does not accept.
    pub fn connect(&self, listener: u8) -> Option<SimClient> {
        let mut wire = self.wire();
        if !wire.listening.get(usize::from(listener)).is_some_and(|&open| open) {
            return None;
        }
        let link = wire.links.len();
        wire.links.push(Link {
            to_server: VecDeque::new(),
            to_client: VecDeque::new(),
            client: End::Open,
            server: End::Open,
            ready_ns: 0,
            timestamp_ns: 0,
        });
        wire.arrivals.push_back((listener, link));
        Some(SimClient(link))
    }

    /// Sends as much of `bytes` as the window has room for. Returns how much.
    pub fn client_send(&self, client: SimClient, bytes: &[u8]) -> usize {
        let mut wire = self.wire();
        let Wire { now_ns, utc_offset_ns, .. } = *wire;
        let Some(link) = wire.links.get_mut(client.0) else { return 0 };
        if link.client == End::Open && matches!(link.server, End::Gone) {
            // The gateway's end is closed, so these bytes get a reset.
            link.client = End::Reset;
        }
        if link.client != End::Open {
            return 0;
        }
        let taken = bytes.len().min(WINDOW_BYTES.saturating_sub(link.to_server.len()));
        if link.to_server.is_empty() {
            link.ready_ns = now_ns;
        }
        if taken > 0 {
            link.timestamp_ns = now_ns.saturating_add(utc_offset_ns);
        }
        link.to_server.extend(&bytes[..taken]);
        taken
    }

    /// Reads all bytes that have arrived. A client that never does fills its window, and then the
    /// gateway's send buffer.
    pub fn client_recv(&self, client: SimClient) -> Vec<u8> {
        let mut wire = self.wire();
        wire.links
            .get_mut(client.0)
            .map_or_else(Vec::new, |link| link.to_client.drain(..).collect())
    }

    /// How the gateway has ended the connection, once all bytes before that were read.
    pub fn client_ended(&self, client: SimClient) -> Option<CloseReason> {
        let wire = self.wire();
        let link = wire.links.get(client.0)?;
        match (link.client, link.server) {
            (End::Reset, _) | (_, End::Reset) => Some(CloseReason::Reset),
            (_, End::Finished | End::Gone) if link.to_client.is_empty() => Some(CloseReason::Eof),
            _ => None,
        }
    }

    /// The client finishes sending; it still reads.
    pub fn client_close(&self, client: SimClient) {
        if let Some(link @ Link { client: End::Open, .. }) = self.wire().links.get_mut(client.0) {
            link.client = End::Finished;
        }
    }

    /// The client resets the connection. Bytes that it has sent still arrive; bytes sent to it are
    /// lost.
    pub fn client_reset(&self, client: SimClient) {
        if let Some(link) = self.wire().links.get_mut(client.0) {
            link.client = End::Reset;
            link.to_client.clear();
        }
    }

    /// The network breaks the connection: both sides see a reset, and only a part of the bytes in
    /// flight reaches the gateway.
    pub fn cut(&self, client: SimClient) {
        let mut wire = self.wire();
        let under_way = wire.links.get(client.0).map_or(0, |link| link.to_server.len());
        let arrives = wire.piece(under_way + 1) - 1;
        if let Some(link) = wire.links.get_mut(client.0) {
            link.to_server.truncate(arrives);
            link.to_client.clear();
            link.client = End::Reset;
        }
    }

    fn wire(&self) -> MutexGuard<'_, Wire> {
        // A panic elsewhere is the failure of that test. The network itself is never left
        // inconsistent.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Default)]
struct Io {
    link: usize,
    /// `ended` has been raised.
    has_reported_end: bool,
}

/// The gateway's side of a [`SimNet`].
pub struct SimTransport {
    net: SimNet,
    connections: Connections<Io>,
    sleeper: Sleeper,
}

impl SimTransport {
    fn accept(&mut self, wire: &mut Wire) {
        while !self.connections.lets_wait()
            && let Some((listener, link)) = wire.arrivals.pop_front()
        {
            let number = u32::try_from(link).unwrap_or(u32::MAX);
            let address = Ipv4Addr::from_bits(Ipv4Addr::new(10, 0, 0, 0).to_bits() | number >> 8);
            let peer = SocketAddr::from((address, 40_000 + (number & 0xff) as u16));
            let open = wire.listening.get(usize::from(listener)).is_some_and(|&open| open);
            let io = Io { link, has_reported_end: false };
            if !open || self.connections.admit(listener, peer, io).is_none() {
                hang_up(wire, link);
            }
        }
        if !wire.arrivals.is_empty() {
            self.connections.make_room();
        }
    }

    /// Moves at most one piece in each direction, and ends finished connections.
    fn step(&mut self, wire: &mut Wire, slot: u16) {
        match self.connections.at(slot).phase {
            Phase::Free => return,
            Phase::Open => {
                self.transmit(wire, slot);
                self.receive(wire, slot);
            }
            Phase::Draining { .. } | Phase::Lingering { .. } => self.wind_down(wire, slot),
            Phase::Dying => {}
        }
        let conn = self.connections.at(slot);
        if conn.phase == Phase::Dying {
            hang_up(wire, conn.io.link);
            self.connections.release(slot);
        }
    }

    fn receive(&mut self, wire: &mut Wire, slot: u16) {
        let conn = self.connections.at(slot);
        let waiting = wire.links[conn.io.link].to_server.len();
        if waiting == 0 {
            conn.ended = match wire.links[conn.io.link].client {
                End::Open => None,
                End::Finished | End::Gone => Some(CloseReason::Eof),
                End::Reset => Some(CloseReason::Reset),
            };
            if conn.ended.is_some() && !std::mem::replace(&mut conn.io.has_reported_end, true) {
                self.connections.raise(slot, CLOSED);
            }
        } else if conn.receive.is_full() {
            self.connections.stats.reads_paused += 1;
        } else {
            let room = conn.receive.room(4096).len();
            let bytes = match wire.delivery {
                Delivery::Pieces => wire.piece(waiting.min(room)),
                Delivery::Immediate | Delivery::Timestamped => waiting.min(room),
            };
            let is_timestamped = wire.delivery == Delivery::Timestamped;
            let timestamp_ns = is_timestamped.then_some(wire.links[conn.io.link].timestamp_ns);
            for (to, from) in conn
                .receive
                .room(0)
                .iter_mut()
                .zip(wire.links[conn.io.link].to_server.drain(..bytes))
            {
                *to = from;
            }
            conn.receive.filled(bytes);
            self.connections.on_read(slot, bytes, timestamp_ns, ReadStart::Ready);
        }
    }

    fn transmit(&mut self, wire: &mut Wire, slot: u16) {
        if self.connections.hold_send(slot) {
            return;
        }
        let conn = self.connections.at(slot);
        if wire.links[conn.io.link].client == End::Reset {
            conn.send.break_off();
            return;
        }
        let room = WINDOW_BYTES - wire.links[conn.io.link].to_client.len();
        let whole = conn.send.next().len();
        let bytes = wire.piece(whole.min(room));
        if bytes == 0 {
            return;
        }
        wire.links[conn.io.link].to_client.extend(&conn.send.next()[..bytes]);
        let writable = conn.send.sent(bytes);
        self.connections.stats.bytes_out += bytes as u64;
        self.connections.stats.short_sends += u64::from(bytes < whole);
        if writable {
            self.connections.raise(slot, WRITABLE);
        }
    }

    /// One step of `Close::Flushed`: sends the rest, sends FIN, reads until the peer's FIN.
    fn wind_down(&mut self, wire: &mut Wire, slot: u16) {
        self.transmit(wire, slot);
        let conn = self.connections.at(slot);
        let link = &mut wire.links[conn.io.link];
        link.to_server.clear();
        if let (Phase::Draining { deadline_ns }, 0) = (conn.phase, conn.send.queued_bytes()) {
            link.server = End::Finished;
            conn.phase = Phase::Lingering { deadline_ns };
        }
        let lingering = matches!(conn.phase, Phase::Lingering { .. });
        if link.client == End::Reset || (lingering && link.client != End::Open) {
            conn.phase = Phase::Dying;
        }
    }

    fn step_all(&mut self) {
        let net = self.net.clone();
        let mut wire = net.wire();
        let slots = 0..self.connections.len();
        if wire.delivery == Delivery::Pieces {
            return slots.for_each(|slot| self.step(&mut wire, slot));
        }
        let mut slots: Vec<u16> = slots.collect();
        slots.sort_by_key(|&slot| {
            wire.links.get(self.connections.at(slot).io.link).map(|link| link.ready_ns)
        });
        slots.into_iter().for_each(|slot| self.step(&mut wire, slot));
    }
}

/// The gateway has closed `link`. As in TCP, unread bytes turn this into a reset.
fn hang_up(wire: &mut Wire, link: usize) {
    let link = &mut wire.links[link];
    link.server = if link.to_server.is_empty() { End::Gone } else { End::Reset };
    link.to_server = VecDeque::new();
}

impl StreamTransport for SimTransport {
    forward_to_connections!(connections);

    fn name(&self) -> &'static str {
        "sim"
    }

    fn listen(&mut self, mut addr: SocketAddr) -> io::Result<SocketAddr> {
        let mut wire = self.net.wire();
        let number = tcp::listener_number(wire.listening.len())?;
        wire.listening.push(true);
        if addr.port() == 0 {
            addr.set_port(10_000 + u16::from(number));
        }
        Ok(addr)
    }

    fn poll(&mut self, events: &mut Vec<NetEvent>) -> usize {
        events.clear();
        let net = self.net.clone();
        let now_ns = net.wire().now_ns;
        self.accept(&mut net.wire());
        self.connections.expire(now_ns);
        self.step_all();
        // Every slot was checked, so the list of used ones is not needed.
        self.connections.forget_touched();
        self.connections.take_events(events)
    }

    fn flush(&mut self) {
        let net = self.net.clone();
        let mut wire = net.wire();
        for slot in 0..self.connections.len() {
            if self.connections.at(slot).phase == Phase::Open {
                self.transmit(&mut wire, slot);
            }
        }
    }

    fn close(&mut self, conn: ConnId, how: Close) {
        let now_ns = self.net.wire().now_ns;
        self.connections.close(conn, how, now_ns);
    }

    fn stop_listening(&mut self) {
        self.net.wire().listening.fill(false);
    }

    /// Never blocks. If there are no events, the network's clock advances by `timeout`.
    fn wait(&mut self, timeout: Duration) {
        self.flush();
        if self.sleeper.announce() {
            self.sleeper.cancel();
            if !self.connections.has_events() {
                self.net.advance(timeout);
            }
        }
    }

    fn record_reads(&mut self, reads_max: usize) {
        self.connections.reads = ReadLog::with_capacity(reads_max);
    }

    fn read_clock(&self) -> ClockReading {
        let Wire { now_ns, utc_offset_ns, .. } = *self.net.wire();
        let utc_ns = now_ns.saturating_add(utc_offset_ns);
        ClockReading { before_ns: now_ns, utc_ns, after_ns: now_ns }
    }

    fn read_utc_ns(&self) -> u64 {
        self.read_clock().utc_ns
    }

    fn read_monotonic_ns(&self) -> u64 {
        self.read_clock().after_ns
    }

    fn doorbell(&self) -> Doorbell {
        self.sleeper.doorbell()
    }

    fn stats(&self) -> TransportStats {
        self.connections.stats
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs an echo through a small gateway. The sizes of the pieces identify the run.
    fn pieces(seed: u64) -> Vec<usize> {
        let net = SimNet::new(seed);
        let mut transport = net.transport(TransportLimits::default()).unwrap();
        transport.listen("127.0.0.1:0".parse().unwrap()).unwrap();
        let client = net.connect(0).unwrap();
        assert_eq!(net.client_send(client, &[7; 20_000]), 20_000);
        let mut events = Vec::with_capacity(16);
        let mut sizes = Vec::new();
        while sizes.iter().sum::<usize>() < 20_000 {
            transport.poll(&mut events);
            for event in events.clone() {
                if let NetEvent::Readable { conn } = event {
                    let bytes = transport.received(conn).len();
                    sizes.push(bytes);
                    transport.consume(conn, bytes);
                }
            }
        }
        sizes
    }

    #[test]
    fn the_same_seed_gives_the_same_run_and_another_seed_another() {
        assert_eq!(pieces(1), pieces(1));
        assert_ne!(pieces(1), pieces(3));
    }

    #[test]
    fn a_cut_connection_is_a_reset_on_both_sides_and_loses_only_a_tail() {
        let net = SimNet::new(5);
        let mut transport = net.transport(TransportLimits::default()).unwrap();
        transport.listen("127.0.0.1:0".parse().unwrap()).unwrap();
        let client = net.connect(0).unwrap();
        let sent: Vec<u8> = (0..=255).collect();
        net.client_send(client, &sent);
        net.cut(client);
        let mut events = Vec::with_capacity(16);
        for _ in 0..1000 {
            transport.poll(&mut events);
            if let Some(NetEvent::Closed { conn, why }) = events.last().copied() {
                assert_eq!(why, CloseReason::Reset);
                assert!(sent.starts_with(transport.received(conn)));
                assert_eq!(net.client_ended(client), Some(CloseReason::Reset));
                return;
            }
        }
        panic!("the cut was never noticed");
    }
}
