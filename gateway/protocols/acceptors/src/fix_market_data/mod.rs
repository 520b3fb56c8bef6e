//! Market data over FIX: reads the feed's packets and serves FIX sessions of its own.
//!
//! ```text
//! publisher ─feed/src/tap.rs─► books.rs ─streams.rs─► messages.rs ─► TCP
//! TCP ─► codecs/src/fix/frame.rs, fields.rs ─► session.rs ─► requests.rs
//! ```
//! Other partitions' packets reach the books of partition 1 through `forward.rs` and `remote.rs`.
//! This gateway is an ordinary subscriber of the feed, in the venue's process but on its own cold
//! thread. It changes nothing in the exchange, nothing waits for it, and the log has nothing of it.
//! Clients have no queues: the next message for a client is composed when its connection has room
//! (`streams.rs`). The page for clients is docs/fix/market-data.md.

#![cfg_attr(
    not(test),
    deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::panic, clippy::string_slice)
)]

mod audience;
pub mod books;
mod clients;
mod day_parts;
mod due_streams;
pub mod forward;
mod gaps;
mod increments;
pub mod messages;
pub mod remote;
pub mod requests;
pub mod session;
mod statistics;
pub mod streams;

use crate::admission::{self, Admission};
use crate::auth::AuthClient;
use crate::auth::Complaint;
use crate::limits::ConnectionLimits;
use crate::message_log::{Port, Tap, is_reject};
use crate::reference::{Listings, MarketWatch, Reference};
use audience::Audience;
use books::{Books, CHANGES_MAX};
use clients::Client;
use codecs::directory::BySymbol;
use codecs::fix::fields::Scanner;
use codecs::fix::frame::{Frame, next_of};
use codecs::fix::inbound::msg_type_of;
use feed::tap::TapOut;
use gaps::{Follower, Gaps};
use increments::Increments;
use marketdata::{Line, SubscriberLimits};
use messages::{ENTRY_BYTES_MAX, Entry, FRAME_BYTES_MAX, REPLY_BYTES_MAX, Replies};
use net::{Close, CloseReason, ConnId, NetEvent, StreamTransport, TransportLimits};
use remote::{FeedEntrance, Remotes, Wanted};
use requests::Request;
use session::{Rules, Session, SessionAction};
use statistics::{Statistics, Update};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use sys::threads::pulse::Pulse;

/// A turn reads no further event after so many messages of the feed. The more it reads, the more
/// changes share a FIX message, but no client may be overtaken by a ring of changes.
const TURN_FEED_MESSAGES: u64 = CHANGES_MAX as u64 / 4;
/// Packets read in one turn, also within an event.
const TURN_PACKETS_MAX: usize = 1024;
const TURN_SNAPSHOT_PACKETS_MAX: usize = 256;
/// Messages read from one connection before the others are served.
const TURN_MESSAGES_MAX: usize = 16;
/// Interval at which deadlines and heartbeats are checked.
const TICK_NS: u64 = 20_000_000;
/// The tap stays open this long after the last client has left, so that a client that reconnects
/// finds the books current.
const LINGER_NS: u64 = 60_000_000_000;
/// Interval at which packets are polled while clients are connected.
const SLEEP: Duration = Duration::from_millis(1);
/// Interval at which new connections are polled while there are no clients.
const SLEEP_ALONE: Duration = Duration::from_millis(100);

/// Configuration of this gateway.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The venue's CompID.
    pub venue: String,
    /// Bounds of a connection; `rate_soft` applies to requests.
    pub limits: ConnectionLimits,
    /// Shortest and longest HeartBtInt (108), seconds.
    pub heartbeat_s: (u32, u32),
    /// A client that reads nothing for this long while messages are due is disconnected.
    pub slow_ns: u64,
    /// Connections that one address may have at the same time.
    pub per_address_max: u16,
    /// Streams and watches that one connection may have.
    pub subscriptions_max: usize,
    /// Largest number of instruments of the venue.
    pub instruments_max: usize,
    /// Largest number of orders in all books.
    pub orders_max: usize,
    /// Currency (15) by symbol.
    pub currencies: BySymbol<String>,
    /// Instruments of other partitions, with the address for their orders.
    pub elsewhere: Vec<(String, String)>,
    /// CompIDs of the sessions that always get the venue's own tags.
    pub venue_tags_for: Vec<[u8; 24]>,
}

/// Buffer sizes of the transport: the largest message must fit an empty buffer.
pub fn transport_limits(connections_max: u16) -> TransportLimits {
    let limits = TransportLimits {
        receive_bytes: 32 << 10,
        send_bytes: FRAME_BYTES_MAX + streams::MESSAGE_ENTRIES_MAX * ENTRY_BYTES_MAX,
        linger: Duration::from_secs(1),
        ..TransportLimits::default()
    };
    admission::transport_limits(connections_max, limits)
}

/// Both channels of the feed, from inside the process.
pub struct Packets {
    /// The incremental channel.
    pub incremental: TapOut,
    /// The snapshot channel, open only while a book needs it.
    pub snapshots: TapOut,
}

/// State of the feed's taps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Feed {
    Closed,
    /// The taps are open: clients are connected, or were until recently.
    Open {
        until: u64,
    },
}

/// The gateway; see the top of this file.
pub struct FixFeed {
    settings: Settings,
    transport: Box<dyn StreamTransport + Send>,
    auth: AuthClient,
    market: MarketWatch,
    specifications: codecs::directory::Specifications,
    message_log: Tap,
    statistics: Statistics,
    packets: Packets,
    gaps: Gaps,
    remotes: Remotes,
    books: Books,
    feed: Feed,
    clients: Vec<Option<Client>>,
    /// `None`: no market is set.
    listings: Option<Listings>,
    admission: Admission,
    net_events: Vec<NetEvent>,
    scanner: Scanner,
    replies: Replies,
    entries: Vec<Entry>,
    next_tick: u64,
    audience: Audience,
    increments: Increments,
    /// The client that is served first. It rotates, so that none is always ahead.
    first_slot: usize,
    /// How far the times of the turns are ahead of UTC.
    ahead_ns: i64,
    stopping: bool,
}

impl FixFeed {
    /// Creates a gateway on a transport that is already listening.
    pub fn new(
        settings: Settings,
        transport: Box<dyn StreamTransport + Send>,
        connections_max: u16,
        auth: AuthClient,
        packets: Packets,
    ) -> Self {
        let books = Books::new(settings.instruments_max, settings.orders_max);
        Self {
            settings,
            transport,
            auth,
            market: MarketWatch::default(),
            specifications: Default::default(),
            listings: None,
            message_log: Tap::default(),
            statistics: Statistics::default(),
            packets,
            gaps: Gaps::default(),
            remotes: Remotes::new(),
            books,
            feed: Feed::Closed,
            clients: (0..Admission::places(connections_max)).map(|_| None).collect(),
            admission: Admission::new(connections_max),
            net_events: Vec::with_capacity(256),
            scanner: Scanner::new(),
            replies: Replies::default(),
            entries: Vec::with_capacity(streams::MESSAGE_ENTRIES_MAX),
            next_tick: 0,
            audience: Audience::default(),
            increments: Increments::default(),
            first_slot: 0,
            ahead_ns: 0,
            stopping: false,
        }
    }

    /// Takes currencies and heartbeat bounds from `reference`, once it has a market. The books
    /// then grow with those of the engine, whatever the limits in the settings are. Call it before
    /// the first turn.
    pub fn follow_reference(&mut self, reference: Arc<Reference>) {
        self.message_log = reference.message_log().tap(Port::MarketData);
        self.market = MarketWatch::new(reference);
        let SubscriberLimits { instruments_max, orders_max, .. } = SubscriberLimits::growing();
        self.settings.instruments_max = instruments_max;
        self.settings.orders_max = orders_max;
    }

    /// Takes the statistics of the day, and messages that the tap has dropped, from the feed
    /// history in this data directory.
    pub fn read_history_in(&mut self, data: &std::path::Path) {
        self.statistics.open(data);
        self.gaps.open(data);
    }

    /// Serves until `stop` is set and every client has got its Logout. `clock` returns the time and
    /// how far it is ahead of UTC.
    pub fn run(mut self, stop: &AtomicBool, grace_ns: u64, mut clock: impl FnMut() -> (u64, i64)) {
        let pulse = Pulse::start();
        loop {
            pulse.beat();
            let now;
            (now, self.ahead_ns) = clock();
            let done = self.turn(now);
            if stop.load(Ordering::Relaxed) && !self.stopping {
                self.begin_stop(now, grace_ns);
            }
            if self.has_stopped() {
                self.transport.flush();
                return;
            }
            if done == 0 {
                let is_idle = self.feed == Feed::Closed && !self.stopping;
                self.transport.wait(if is_idle { SLEEP_ALONE } else { SLEEP });
            }
        }
    }

    /// Runs one turn at time `now`. Returns the amount of work done.
    pub fn turn(&mut self, now: u64) -> usize {
        let mut done = self.take_packets(now);
        done += self.take_net_events(now);
        self.follow_market();
        self.message_log.update();
        self.take_check_results();
        let is_tick = now >= self.next_tick;
        if is_tick {
            self.next_tick = now + TICK_NS;
            self.update_taps(now);
        }
        self.audience.update(&self.clients);
        let is_wanted = self.audience.wants_statistics;
        done += self.take_figures(now, is_wanted);
        let wanted =
            Wanted { packets: self.feed != Feed::Closed, snapshots: false, figures: is_wanted };
        done += self.remotes.turn(now, wanted, &mut self.books);
        if let Some(listings) = &self.listings {
            self.books.skip_empty_partitions(listings);
        }
        self.audience.announce_changes(now, &mut self.books, &mut self.clients);
        done += self.serve_clients(now, is_tick);
        if is_tick || self.audience.is_outdated {
            let clients = || self.clients.iter().flatten();
            self.books.retain_unread_changes(
                clients().flat_map(Client::holds),
                clients().flat_map(Client::cursors),
            );
        }
        self.evict_pending_logons();
        self.transport.flush();
        done
    }

    /// A simulated clock stands still: the next turn does what otherwise waits for an interval.
    pub fn expire_intervals(&mut self) {
        self.next_tick = 0;
        self.gaps.expire_interval();
        self.statistics.expire_interval();
        self.clients.iter_mut().flatten().for_each(Client::expire_intervals);
    }

    /// A simulated clock has jumped to `now`. That time is not the clients' silence.
    pub fn on_clock_step(&mut self, now: u64) {
        self.clients.iter_mut().flatten().for_each(|client| client.session.on_bytes(now));
    }

    /// Number of connections evicted before their logon.
    pub fn evicted(&self) -> Arc<AtomicU64> {
        self.admission.evicted()
    }

    /// The handle that takes the feeds of the other partitions.
    pub fn entrance(&self) -> FeedEntrance {
        self.remotes.entrance()
    }

    /// The current books.
    pub fn books(&self) -> &Books {
        &self.books
    }

    /// Sends News and a Logout to all clients, waits `grace_ns` for their responses, and accepts no
    /// new connections.
    pub fn begin_stop(&mut self, now: u64, grace_ns: u64) {
        self.stopping = true;
        self.transport.stop_listening();
        let rules = rules(&self.settings, self.ahead_ns);
        for client in self.clients.iter_mut().flatten() {
            self.replies.clear();
            client.session.begin_stop(now, grace_ns, &rules, &mut self.replies);
            // A client without room has not read for a long time: it is treated as gone.
            clients::send(
                &mut *self.transport,
                &mut self.message_log,
                client,
                self.replies.bytes(),
            );
        }
    }

    /// Whether all clients are disconnected.
    pub fn has_stopped(&self) -> bool {
        self.stopping && self.clients.iter().all(Option::is_none)
    }

    fn follow_market(&mut self) {
        let Some(market) = self.market.update() else { return };
        self.settings.currencies = market.currencies;
        self.specifications = market.specifications;
        self.listings = Some(market.listings);
        self.settings.heartbeat_s = market.heartbeat_s;
        self.statistics.trading_day = market.trading_day;
    }

    fn take_figures(&mut self, now: u64, is_wanted: bool) -> usize {
        let (read, update) = self.statistics.turn(now, is_wanted);
        match update {
            Update::Unchanged => {}
            Update::Withdrawn => self.books.withdraw_figures(),
            Update::Current(traded) => self.books.update_figures(traded, now),
        }
        read
    }

    fn take_packets(&mut self, now: u64) -> usize {
        let Self { packets, gaps, books, .. } = self;
        let next_sequence = |books: &Books| books.position().map(|(_, next)| next);
        let enough = next_sequence(books).map(|next| next + TURN_FEED_MESSAGES);
        let mut done = 0;
        while done < TURN_PACKETS_MAX
            && let applied @ 1.. = gaps.advance(&mut packets.incremental, books, now)
        {
            done += applied;
            if enough.is_some() && next_sequence(books) >= enough && books.is_between_events() {
                break;
            }
        }
        let queued_ns = self.clients.iter().flatten().map(Client::queued_ns).max();
        packets.incremental.report_progress(next_sequence(books), queued_ns.unwrap_or(0));
        // Read after the incremental channel: a snapshot must not be older than the packets already
        // applied.
        for _ in 0..TURN_SNAPSHOT_PACKETS_MAX {
            let Some(packet) = packets.snapshots.next_packet() else { break };
            books.on_packet(Line::Snapshot, packet, now);
            done += 1;
        }
        done
    }

    /// Opens and closes the taps. Packets cost the venue time only while clients are connected.
    fn update_taps(&mut self, now: u64) {
        let wanted = self.clients.iter().any(Option::is_some) && !self.stopping;
        match self.feed {
            Feed::Closed if wanted => {
                let Settings { instruments_max, orders_max, .. } = self.settings;
                self.books = Books::new(instruments_max, orders_max);
                self.gaps.clear();
                self.packets.incremental.set_open(true);
                self.feed = Feed::Open { until: now + LINGER_NS };
            }
            Feed::Open { .. } if wanted => self.feed = Feed::Open { until: now + LINGER_NS },
            Feed::Open { until } if now >= until => {
                self.packets.incremental.set_open(false);
                self.feed = Feed::Closed;
            }
            Feed::Open { .. } | Feed::Closed => {}
        }
        let snapshots = self.feed != Feed::Closed && self.books.needs_snapshots();
        self.packets.snapshots.set_open(snapshots);
    }

    fn take_net_events(&mut self, now: u64) -> usize {
        let done = self.transport.poll(&mut self.net_events);
        for index in 0..self.net_events.len() {
            let Some(event) = self.net_events.get(index).copied() else { break };
            match event {
                NetEvent::Accepted { conn, peer, .. } => self.on_accepted(now, conn, peer.ip()),
                NetEvent::Readable { conn } => {
                    self.with_client(conn, |client| {
                        client.readable = true;
                        client.session.on_bytes(now); // Even an incomplete message counts.
                    });
                }
                NetEvent::Writable { conn } => {
                    self.with_client(conn, Client::mark_unblocked);
                }
                NetEvent::Closed { conn, why: CloseReason::Eof } => {
                    self.with_client(conn, |client| {
                        client.readable = true;
                        client.has_peer_closed = true;
                    });
                }
                // The client is gone, so responses to its last messages are pointless.
                NetEvent::Closed { conn, .. } => self.close_client(conn, Close::Now),
            }
        }
        done
    }

    fn with_client<T>(&mut self, conn: ConnId, act: impl FnOnce(&mut Client) -> T) -> Option<T> {
        let entry = self.clients.get_mut(usize::from(conn.slot))?;
        entry.as_mut().filter(|client| client.id == conn).map(act)
    }

    fn on_accepted(&mut self, now: u64, conn: ConnId, address: IpAddr) {
        let others = self.clients.iter().flatten().filter(|c| c.address == address).count();
        let is_full = others >= usize::from(self.settings.per_address_max);
        match self.clients.get_mut(usize::from(conn.slot)) {
            Some(entry) if !is_full && !self.stopping => {
                let session = Session::new(now, &self.settings.limits);
                *entry = Some(Client::new(conn, address, session));
                self.admission.on_accepted();
            }
            _ => self.transport.close(conn, Close::Now),
        }
        self.next_tick = 0; // The tap opens with the first client.
    }

    /// Closes connections that have not logged on until the table is within its limits.
    fn evict_pending_logons(&mut self) {
        self.admission.review(self.clients.iter().flatten().map(Client::as_pending_logon));
        while let Some(conn) = self.admission.next_to_evict() {
            self.close_client(conn, Close::Now);
        }
    }

    fn is_full(&self) -> bool {
        self.admission.is_full(self.clients.iter().flatten().map(Client::as_pending_logon))
    }

    fn take_check_results(&mut self) {
        while let Some((response, grant)) = self.auth.next_result_with_grant() {
            if response.is_right && self.is_full() {
                problems::on_reader_limit("fix_market_data.connections_max");
                self.close_client(response.conn, Close::Now);
            } else if let Some(grant) = grant {
                self.with_client(response.conn, |client| client.on_granted(grant));
            } else {
                // Closed without a Logout, as in order entry.
                self.close_client(response.conn, Close::Flushed);
            }
        }
    }

    fn close_client(&mut self, conn: ConnId, how: Close) {
        self.transport.close(conn, how);
        if let Some(entry) = self.clients.get_mut(usize::from(conn.slot)) {
            let closed = entry.take_if(|client| client.id == conn);
            self.audience.is_outdated |= closed.is_some_and(|it| it.subscriptions.used() > 0);
        }
    }

    /// Serves every client once, each with one write.
    fn serve_clients(&mut self, now: u64, is_tick: bool) -> usize {
        let mut done = 0;
        for slot in (self.first_slot..self.clients.len()).chain(0..self.first_slot) {
            let served = self.serve_client(now, slot, is_tick);
            if served == 0 {
                continue;
            }
            if done == 0 {
                self.first_slot = slot + 1;
            }
            done += served;
            self.transport.flush();
        }
        self.increments.clear();
        done
    }

    /// Serves one client: completes its logon, reads its messages, sends what is due, checks its
    /// timers.
    fn serve_client(&mut self, now: u64, slot: usize, is_tick: bool) -> usize {
        let Some(client) = self.clients.get_mut(slot).and_then(Option::as_mut) else { return 0 };
        let id = client.id;
        let rules = rules(&self.settings, self.ahead_ns);
        let mut action = SessionAction::Nothing;
        let mut done = 0;

        // 1. End or complete the logon.
        if (is_tick || client.may_enter) && client.is_ended_by_operator() {
            self.replies.clear();
            client.session.end_by_operator(now, &rules, &mut self.replies);
            clients::send(
                &mut *self.transport,
                &mut self.message_log,
                client,
                self.replies.bytes(),
            );
            self.close_client(id, Close::Flushed);
            return 1;
        }
        if client.may_enter && self.books.is_complete() {
            client.may_enter = false;
            self.replies.clear();
            action = client.session.enter(now, &rules, &mut self.replies);
            clients::send(
                &mut *self.transport,
                &mut self.message_log,
                client,
                self.replies.bytes(),
            );
            client.readable = true;
        }

        // 2. Read requests, and send what is due.
        if action == SessionAction::Nothing && client.readable {
            (action, done) = self.read_messages(now, slot);
        }
        let Some(client) = self.clients.get_mut(slot).and_then(Option::as_mut) else { return done };
        let rules = self::rules(&self.settings, self.ahead_ns);
        if action == SessionAction::Nothing && client.session.is_live() {
            let sending = clients::Sending {
                now,
                rules: &rules,
                books: &self.books,
                currencies: &self.settings.currencies,
                specifications: &self.specifications,
                elsewhere: &self.settings.elsewhere,
                transport: &mut *self.transport,
                entries: &mut self.entries,
                increments: &mut self.increments,
                message_log: &mut self.message_log,
            };
            done += client.send_due(sending);
        }
        self.audience.is_outdated |= std::mem::take(&mut client.has_new_subscriptions);

        // 3. Check the timers.
        if client.is_slow(now, self.settings.slow_ns) {
            action = SessionAction::Drop;
        }
        if action == SessionAction::Nothing && is_tick && !client.waits_for_books() {
            self.replies.clear();
            if self.transport.reserve(id, REPLY_BYTES_MAX).is_none() {
                client.mark_blocked(now);
            } else {
                action = client.session.on_tick(now, &rules, &mut self.replies);
                clients::send(
                    &mut *self.transport,
                    &mut self.message_log,
                    client,
                    self.replies.bytes(),
                );
            }
        }
        match action {
            SessionAction::Close => self.close_client(id, Close::Flushed),
            SessionAction::Drop => self.close_client(id, Close::Now),
            _ => {}
        }
        done
    }

    /// Reads a few messages, each only if there is room for its response.
    fn read_messages(&mut self, now: u64, slot: usize) -> (SessionAction, usize) {
        let Some(client) = self.clients.get_mut(slot).and_then(Option::as_mut) else {
            return (SessionAction::Nothing, 0);
        };
        let id = client.id;
        let limits = self.settings.limits;
        let rules = rules(&self.settings, self.ahead_ns);
        for done in 0..TURN_MESSAGES_MAX {
            if client.session.is_checking() {
                return (SessionAction::Nothing, done);
            }
            if self.transport.reserve(id, REPLY_BYTES_MAX).is_none() {
                client.mark_blocked(now);
                return (SessionAction::Nothing, done);
            }
            let bytes = self.transport.received(id);
            self.replies.clear();
            let version = client.session.version_for(bytes);
            let frame = next_of(version, bytes, limits.message_bytes_max);
            let (length, has_reject) = logged_part(&frame, client, bytes.len());
            let logged = bytes.get(..length).unwrap_or_default();
            self.message_log.record_received(id, client.session.comp_id(), logged, has_reject);
            let (used, action) = match frame {
                Frame::Incomplete { .. } => {
                    client.readable = false;
                    return (drop_if(client.has_peer_closed), done);
                }
                Frame::Lost { .. } => return (SessionAction::Drop, done),
                Frame::Garbled { skip, why } => {
                    if let Some(complaint) = client.session.on_garbled(why) {
                        self.auth.log(client.address, complaint);
                    }
                    client.garbage_bytes += skip;
                    let too_much = client.garbage_bytes > limits.message_bytes_max;
                    (skip, drop_if(client.session.awaits_logon() || too_much))
                }
                Frame::OtherVersion { len } => {
                    (len, client.session.on_other_version(now, &rules, &mut self.replies))
                }
                Frame::Message { body, len } => {
                    client.garbage_bytes = 0;
                    let fields = self.scanner.scan_in(version, body);
                    let msg_type = msg_type_of(body);
                    let out = &mut self.replies;
                    let mut action = client.session.on_message(now, &fields, msg_type, &rules, out);
                    if let Some(rejected) = client.session.take_rejected() {
                        self.auth.log(client.address, Complaint::Logon(rejected));
                    }
                    match action {
                        SessionAction::Application => {
                            let request = Request {
                                now,
                                fields: &fields,
                                kind: msg_type,
                                books: &self.books,
                                listings: self.listings.as_ref(),
                                elsewhere: &self.settings.elsewhere,
                                subscriptions_max: self.settings.subscriptions_max,
                                rules: &rules,
                            };
                            action = requests::take(
                                &request,
                                &mut client.subscriptions,
                                &mut client.session,
                                out,
                            );
                            client.on_subscriptions_changed(now);
                        }
                        SessionAction::Resend => {
                            client.subscriptions.restart();
                            client.on_subscriptions_changed(now);
                            action = SessionAction::Nothing;
                        }
                        SessionAction::Check => {
                            let credentials = client.session.take_credentials();
                            let is_requested = credentials
                                .is_some_and(|c| self.auth.request(id, client.address, c));
                            action = drop_if(!is_requested);
                        }
                        _ => {}
                    }
                    (len, action)
                }
            };
            client.session.on_bytes(now);
            self.transport.consume(id, used);
            let replies = self.replies.bytes();
            clients::send(&mut *self.transport, &mut self.message_log, client, replies);
            if action != SessionAction::Nothing {
                return (action, done + 1);
            }
        }
        (SessionAction::Nothing, TURN_MESSAGES_MAX)
    }
}

const fn drop_if(must_end: bool) -> SessionAction {
    if must_end { SessionAction::Drop } else { SessionAction::Nothing }
}

/// How many of the `received` bytes go to the message log, and whether they are a reject.
fn logged_part(frame: &Frame<'_>, client: &Client, received: usize) -> (usize, bool) {
    match *frame {
        Frame::Message { body, len } => (len, is_reject(body) && client.session.is_live()),
        Frame::OtherVersion { len } | Frame::Garbled { skip: len, .. }
            if !client.session.awaits_logon() =>
        {
            (len, false)
        }
        Frame::Incomplete { .. } if !client.has_peer_closed => (0, false),
        _ => (received, false),
    }
}

fn rules(settings: &Settings, ahead_ns: i64) -> Rules<'_> {
    Rules {
        ahead_ns,
        venue: settings.venue.as_bytes(),
        limits: &settings.limits,
        heartbeat_s: settings.heartbeat_s,
        venue_tags_for: &settings.venue_tags_for,
    }
}

/// Stops [`FixFeed::run`] from another thread.
pub type Stop = Arc<AtomicBool>;
