//! Replay over TCP: any range of the kept messages, followed by the live feed without a gap; the
//! snapshot channel (`snapshots.rs`); or conflated views of instruments (`viewing.rs`).
//!
//! ```text
//! connect ──► Idle ──ReplayRequest──► Running ──all sent: ReplayEnd──► Idle
//!              │ silent for idle_ns      │ reads too slowly: SlowConsumer, then closed
//!              ▼ closed                  ▼ closed
//! ```
//! A connection has a position in the sequence and gets what follows, as fast as it reads but no
//! faster than its rate limit. The transport's buffer bounds what waits for it. A connection has
//! one request at a time: until that one has its response, only EchoRequests are read (`echo.rs`).

mod echo;
mod snapshots;
mod viewing;

pub use viewing::CHANNEL_VIEWS;

use crate::replay::control::{
    ControlPacket, FRAMED_BYTES_MAX, Framed, OPEN, Request, is_epoch, next_framed, push_framed,
    request_in,
};
use crate::replay::rate_limit::Bucket;
use crate::replay::source::Supply;
use echo::LineActivity;
use marketdata::views::Views;
use net::{BoxedTransport, Close, ConnId, NetEvent};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::ReplayRefusal;
use snapshots::{Cycles, SnapshotReader};
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;
use std::path::PathBuf;
use storage::derived::feed_history::{HistoryError, HistoryReader};
use sys::Disk;
use viewing::Viewing;

/// Bytes of packets that one connection gets before the next one is served.
const PIECE_BYTES: usize = 32 << 10;
/// Room kept after each piece for a final message.
const FINAL_MESSAGE_BYTES: usize = 256;
/// Room that a piece needs in the transport's buffer.
const PIECE_ROOM: usize = PIECE_BYTES + FINAL_MESSAGE_BYTES;

const _: () = assert!(PIECE_ROOM <= SEND_BYTES);

/// Bytes that may wait for one connection, in each of two buffers.
pub const SEND_BYTES: usize = 128 << 10;

/// Limits of the service.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Channel of the feed.
    pub channel: u16,
    /// Epoch of the feed.
    pub epoch: u32,
    /// Connections from one address at the same time.
    pub per_address_max: usize,
    /// Bytes per second for one connection.
    pub bytes_per_s: u64,
    /// A client that has not read what waited for it within this time is disconnected. It gets a
    /// warning after half of it.
    pub slow_ns: u64,
    /// A connection without a request is closed after this time.
    pub idle_ns: u64,
    /// A connection with views gets a heartbeat after this time without another packet.
    pub heartbeat_ns: u64,
}

/// Counts since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Requests served with messages.
    pub requests: u64,
    /// Requests rejected.
    pub refused: u64,
    /// Connections closed because the client read too slowly.
    pub slow: u64,
}

enum State<D: Disk> {
    /// Waiting for a request.
    Idle { since: u64 },
    /// Sending messages.
    Running(Box<Running<D>>),
    /// Sending views of instruments.
    Viewing(Box<Viewing>),
    /// Sending the snapshot channel.
    Snapshots(SnapshotReader),
}

struct Running<D: Disk> {
    request_id: u32,
    next: u64,
    to: u64,
    reader: HistoryReader<D>,
    bucket: Bucket,
    /// Number of the last heartbeat that was forwarded.
    heartbeat: u64,
    /// The Echo that is due when the connection has everything.
    echo: Option<md::Echo>,
}

/// Bytes that the client must have read, and since when it has had the chance.
#[derive(Clone, Copy)]
struct Due {
    bytes: u64,
    since: u64,
    is_reported: bool,
}

struct Peer<D: Disk> {
    conn: ConnId,
    address: IpAddr,
    state: State<D>,
    /// Bytes passed to the transport.
    committed: u64,
    due: Due,
    /// A message could not be sent, so the stream has ended.
    is_over: bool,
}

/// The messages that a connection may get in one piece.
#[derive(Clone, Copy, PartialEq, Eq)]
struct PieceBounds {
    from: u64,
    to: u64,
    bytes_max: usize,
}

/// The last piece of this turn. All connections that follow the live feed get the same one.
#[derive(Default)]
struct LastPiece {
    bounds: Option<PieceBounds>,
    bytes: Vec<u8>,
    next: u64,
}

impl LastPiece {
    fn read<D: Disk>(
        &mut self,
        bounds: PieceBounds,
        supply: &mut Supply,
        reader: &mut HistoryReader<D>,
    ) -> Result<(), HistoryError> {
        if self.bounds.take() != Some(bounds) {
            self.bytes.clear();
            let push = |packet: &[u8]| push_framed(packet, &mut self.bytes);
            self.next = supply.give(reader, (bounds.from, bounds.to), bounds.bytes_max, push)?;
        }
        self.bounds = Some(bounds);
        Ok(())
    }
}

/// The service; see the top of this file.
pub struct TcpReplay<D: Disk> {
    settings: Settings,
    transport: BoxedTransport,
    disk: D,
    data: PathBuf,
    /// By slot of the transport.
    peers: Vec<Option<Peer<D>>>,
    events: Vec<NetEvent>,
    control: ControlPacket,
    piece: Vec<u8>,
    last_piece: LastPiece,
    cycles: Cycles,
    lines: LineActivity,
    /// The connection that is served first in this turn.
    first: usize,
    counts: Counts,
}

impl<D: Disk> TcpReplay<D> {
    /// Creates the service on a transport that is listening, with buffers of at least
    /// [`SEND_BYTES`] and places for `connections_max`. The history is under `data` on `disk`.
    pub fn new(
        settings: Settings,
        transport: BoxedTransport,
        connections_max: u16,
        disk: D,
        data: PathBuf,
    ) -> Self {
        Self {
            settings,
            transport,
            disk,
            data,
            peers: std::iter::repeat_with(|| None).take(connections_max.into()).collect(),
            events: Vec::with_capacity(256),
            control: ControlPacket::new(settings.epoch),
            piece: Vec::with_capacity(PIECE_ROOM),
            last_piece: LastPiece::default(),
            cycles: Cycles::default(),
            lines: LineActivity::default(),
            first: 0,
            counts: Counts::default(),
        }
    }

    /// Runs one turn at `now` (a monotonic clock); `utc` is the time written to packets. Returns
    /// the amount of work done.
    pub fn turn(&mut self, supply: &mut Supply, views: &mut Views, now: u64, utc: u64) -> usize {
        let mut done = self.transport.poll(&mut self.events);
        for at in 0..self.events.len() {
            self.on_event(self.events[at], now);
        }
        self.last_piece.bounds = None;
        self.lines.observe(&supply.window, now);
        let places = self.peers.len();
        self.first = (self.first + 1) % places.max(1);
        for n in 0..places {
            let slot = (self.first + n) % places;
            let Some(mut peer) = self.peers.get_mut(slot).and_then(Option::take) else { continue };
            done += self.listen(&mut peer, supply, now, utc);
            done += self.feed(&mut peer, supply, now, utc);
            self.echo(&mut peer, supply, now, utc);
            done += self.show(&mut peer, supply, views, now, utc);
            done += self.send_snapshots(&mut peer, now);
            if self.keeps(&mut peer, now, utc) {
                self.peers[slot] = Some(peer);
            }
        }
        self.transport.flush();
        self.drop_unread_cycles();
        done
    }

    /// The transport, for waiting.
    pub fn transport(&mut self) -> &mut BoxedTransport {
        &mut self.transport
    }

    pub(super) fn has_peers(&self) -> bool {
        self.peers.iter().any(Option::is_some)
    }

    /// Whether a connection has requested views.
    pub(super) fn has_viewers(&self) -> bool {
        self.peers.iter().flatten().any(|peer| matches!(peer.state, State::Viewing(_)))
    }

    /// Counts since the start.
    pub fn counts(&self) -> Counts {
        self.counts
    }

    fn on_event(&mut self, event: NetEvent, now: u64) {
        match event {
            NetEvent::Accepted { conn, peer, .. } => self.accept(conn, peer, now),
            NetEvent::Closed { conn, .. } => {
                let slot = self.peers.get_mut(usize::from(conn.slot));
                if let Some(slot) = slot.filter(|s| s.as_ref().is_some_and(|p| p.conn == conn)) {
                    *slot = None;
                }
                self.transport.close(conn, Close::Now);
            }
            // Every turn checks every connection anyway.
            NetEvent::Readable { .. } | NetEvent::Writable { .. } => {}
        }
    }

    fn accept(&mut self, conn: ConnId, peer: SocketAddr, now: u64) {
        let address = peer.ip();
        let same = self.peers.iter().flatten().filter(|peer| peer.address == address).count();
        match self.peers.get_mut(usize::from(conn.slot)) {
            Some(place) if same < self.settings.per_address_max => {
                let due = Due { bytes: 0, since: now, is_reported: false };
                let state = State::Idle { since: now };
                *place = Some(Peer { conn, address, state, committed: 0, due, is_over: false });
            }
            _ => {
                self.transport.close(conn, Close::Now);
                self.report_address_limit();
            }
        }
        if self.peers.iter().all(Option::is_some) {
            problems::on_reader_limit("feed.replay_connections_max");
        }
    }

    /// The text has no address, because each new text is logged.
    fn report_address_limit(&self) {
        let text = format!(
            "feed.replay has refused a connection, because its address has {} already\n  fix: \
             raise feed.replay_connections_max; one address gets half of it",
            self.settings.per_address_max
        );
        problems::ProblemKind::SetupIsLimited.raise_briefly("feed.replay_connections_max", text);
    }

    /// Reads a request, if one has arrived and none is being served.
    fn listen(&mut self, peer: &mut Peer<D>, supply: &Supply, now: u64, utc: u64) -> usize {
        let State::Idle { .. } = peer.state else { return 0 };
        if !supply.is_whole {
            return 0; // The oldest kept message is not known yet: wait.
        }
        let request = match next_framed(self.transport.received(peer.conn)) {
            Framed::Short => return 0,
            Framed::Wrong => None,
            Framed::Packet(packet, taken) => {
                // Leases need an address that accepts datagrams.
                let request =
                    request_in(packet).filter(|request| !matches!(request, Request::Lease(_)));
                self.transport.consume(peer.conn, taken);
                request
            }
        };
        let requested = (supply.window.next(), request);
        let (Some(next), Some(request)) = requested else {
            let reason = match request {
                None => ReplayRefusal::Unreadable,
                Some(_) => ReplayRefusal::Busy,
            };
            let request_id = match request {
                Some(Request::Replay(request)) => request.request_id.get(),
                Some(Request::View(request)) => request.request_id.get(),
                Some(Request::Lease(_)) | None => 0,
            };
            self.reject(peer, request_id, reason, 0..0, utc);
            self.transport.close(peer.conn, Close::Flushed);
            peer.state = State::Idle { since: 0 };
            return 1;
        };
        match request {
            Request::Replay(request)
                if self.is_for_snapshots(&request)
                    && is_epoch(request.epoch.get(), self.settings.epoch) =>
            {
                self.begin_snapshots(peer, request.request_id.get(), now, utc);
            }
            Request::Replay(request) => {
                let window = supply.window.first().unwrap_or(next)..next;
                self.begin(peer, &request, window, now, utc);
            }
            Request::View(request) => self.begin_viewing(peer, &request, next, now, utc),
            Request::Lease(_) => {}
        }
        1
    }

    fn begin(
        &mut self,
        peer: &mut Peer<D>,
        request: &md::ReplayRequest,
        Range { start: first_in_window, end: next }: Range<u64>,
        now: u64,
        utc: u64,
    ) {
        let request_id = request.request_id.get();
        let mut reader = HistoryReader::open(self.disk.clone(), &self.data);
        // A new log has no history file until the shadow engine has caught up.
        let first = reader.first_seq().ok().flatten().unwrap_or(first_in_window);
        let from = match request.from.get() {
            0 => first,
            OPEN => next,
            from => from,
        };
        let to = request.to.get();
        let is_known_channel =
            request.channel.get() == self.settings.channel || self.is_for_snapshots(request);
        let rejection = if !is_known_channel {
            Some(ReplayRefusal::Channel)
        } else if !is_epoch(request.epoch.get(), self.settings.epoch) {
            Some(ReplayRefusal::Epoch)
        } else if from > next || to < from {
            Some(ReplayRefusal::Range)
        } else if from < first {
            Some(ReplayRefusal::NotKept)
        } else {
            None
        };
        if let Some(reason) = rejection {
            peer.state = State::Idle { since: now };
            return self.reject(peer, request_id, reason, first..next, utc);
        }
        self.counts.requests += 1;
        peer.state = State::Running(Box::new(Running {
            request_id,
            next: from,
            to,
            reader,
            bucket: self.new_bucket(now),
            heartbeat: 0,
            echo: None,
        }));
        let begin =
            md::ReplayBegin { request_id: request_id.into(), from: from.into(), to: to.into() };
        self.send(peer, &begin, utc);
    }

    /// The rate limit of one connection.
    fn new_bucket(&self, now: u64) -> Bucket {
        let rate = self.settings.bytes_per_s;
        Bucket::full(rate, rate.max(2 * PIECE_BYTES as u64), now)
    }

    fn reject(
        &mut self,
        peer: &mut Peer<D>,
        request_id: u32,
        reason: ReplayRefusal,
        Range { start: first, end: next }: Range<u64>,
        utc: u64,
    ) {
        self.counts.refused += 1;
        let reject = md::ReplayReject {
            request_id: request_id.into(),
            reason: reason.into(),
            first: first.into(),
            next: next.into(),
        };
        self.send(peer, &reject, utc);
    }

    /// Sends one piece of the requested data, if there is room and the rate limit allows it.
    fn feed(&mut self, peer: &mut Peer<D>, supply: &mut Supply, now: u64, utc: u64) -> usize {
        let State::Running(run) = &mut peer.state else { return 0 };
        if self.transport.reserve(peer.conn, PIECE_ROOM).is_none() {
            return 0;
        }
        let allowed = run.bucket.take(PIECE_BYTES as u64, now);
        let bounds = PieceBounds { from: run.next, to: run.to, bytes_max: allowed as usize };
        if let Err(error) = self.last_piece.read(bounds, supply, &mut run.reader) {
            return self.break_off(peer, &error, utc);
        }
        self.piece.clone_from(&self.last_piece.bytes);
        run.next = self.last_piece.next;
        run.bucket.give_back(allowed.saturating_sub(self.piece.len() as u64));
        let (heartbeat, number) = supply.window.heartbeat();
        if Some(run.next) == supply.window.next() && run.heartbeat != number {
            // The client has received everything, so it also gets the heartbeats of the lines.
            if run.heartbeat != 0 {
                push_framed(heartbeat, &mut self.piece);
            }
            run.heartbeat = number;
        }
        let is_all = run.next > run.to;
        let end = md::ReplayEnd { request_id: run.request_id.into(), next: run.next.into() };
        let sent = self.piece.len();
        self.commit(peer);
        if is_all {
            self.send(peer, &end, utc);
            peer.state = State::Idle { since: now };
        }
        sent
    }

    /// Ends the stream: the requested data is damaged, or was deleted after the request.
    fn break_off(&mut self, peer: &mut Peer<D>, error: &HistoryError, utc: u64) -> usize {
        let State::Running(run) = &peer.state else { return 0 };
        let text = format!("feed replay to {}: message {}: {error}", peer.address, run.next);
        match error {
            HistoryError::Missing { .. } => tracing::warn!("{text}"),
            _ => problems::ProblemKind::FileAccessFails.raise_briefly("feed replay", text),
        }
        let id = run.request_id;
        let next = run.next;
        self.reject(peer, id, ReplayRefusal::NotKept, 0..next, utc);
        self.transport.close(peer.conn, Close::Flushed);
        peer.state = State::Idle { since: 0 };
        1
    }

    /// Whether the connection stays open.
    fn keeps(&mut self, peer: &mut Peer<D>, now: u64, utc: u64) -> bool {
        let taken = peer.committed - self.transport.queued_bytes(peer.conn) as u64;
        if taken >= peer.due.bytes {
            peer.due = Due { bytes: peer.committed, since: now, is_reported: false };
        }
        let waited = now.saturating_sub(peer.due.since);
        if taken < peer.due.bytes {
            let next = match &peer.state {
                State::Running(run) => run.next,
                State::Idle { .. } | State::Viewing(_) | State::Snapshots(_) => 0,
            };
            let left_ms = self.settings.slow_ns.saturating_sub(waited) / 1_000_000;
            let notice = md::SlowConsumer { next: next.into(), left_ms: (left_ms as u32).into() };
            if !peer.due.is_reported && waited >= self.settings.slow_ns / 2 {
                peer.due.is_reported = true;
                self.send(peer, &notice, utc);
            }
            if waited >= self.settings.slow_ns {
                self.counts.slow += 1;
                self.transport.close(peer.conn, Close::Now);
                return false;
            }
        }
        match peer.state {
            _ if peer.is_over => false,
            State::Idle { since: 0 } => false,
            State::Idle { since } if now.saturating_sub(since) >= self.settings.idle_ns => {
                self.transport.close(peer.conn, Close::Flushed);
                false
            }
            _ => true,
        }
    }

    /// Sends a control message. Every piece leaves room for it.
    fn send<M: Message>(&mut self, peer: &mut Peer<D>, message: &M, utc: u64) {
        self.piece.clear();
        push_framed(self.control.of(message, utc), &mut self.piece);
        self.commit(peer);
    }

    fn commit(&mut self, peer: &mut Peer<D>) {
        let bytes = self.piece.len();
        if bytes == 0 {
            return;
        }
        match self.transport.reserve(peer.conn, bytes).and_then(|room| room.get_mut(..bytes)) {
            Some(room) => {
                room.copy_from_slice(&self.piece);
                self.transport.commit(peer.conn, bytes);
                peer.committed += bytes as u64;
            }
            // A gap would corrupt the stream, so it ends here.
            None => {
                self.transport.close(peer.conn, Close::Now);
                peer.is_over = true;
            }
        }
    }
}

/// Receive buffer of a connection; requests are far shorter.
pub const RECEIVE_BYTES: usize = 4096;

const _: () = assert!(FRAMED_BYTES_MAX < RECEIVE_BYTES);
