//! The gateway's turn: commands from the network to the engine, events from the engine to the
//! network.
//!
//! A gateway keeps no state that must survive. It frames and checks bytes, offers commands to the
//! partition's ring, and writes events to clients.
//!
//! - `clients.rs`: accepts, admits and removes connections
//! - `inward.rs`: reads connections in the order of `priority/`; `connection/` decodes their bytes
//! - `obligations.rs`: timers, and commands that must not be lost
//! - `outward.rs`: events to clients; `resend_cursor.rs` has what a client still has to get

mod clients;
pub mod connected;
pub mod connection;
mod inward;
mod obligations;
mod outward;
mod priority;
mod rejected_logons;
mod resend_budget;
pub mod resend_cursor;
mod spare_shapes;
pub mod stage_times;
pub mod step_times;
mod stopping;
pub mod traces;

use crate::admission::{Admission, PendingLogon};
use crate::auth::AuthClient;
use crate::back_pressure::Health;
use crate::command_ring::CommandSender;
use crate::limits::ConnectionLimits;
use crate::links::LinkSockets;
use crate::message_log::{Port, Tap};
use crate::operator_responses::OperatorResponse;
use crate::order_entry::connected::{Connected, Turns};
use crate::order_entry::connection::{Connection, WireProtocol};
use crate::order_entry::priority::arrivals::{Arrival, Arrivals};
use crate::order_entry::priority::queue_watch::QueueWatch;
use crate::order_entry::priority::read_queue::ReadQueue;
use crate::order_entry::priority::turn_budget::{Load, TurnBudget};
use crate::order_entry::resend_cursor::ResendCursor;
use crate::order_entry::spare_shapes::SpareShapes;
use crate::order_entry::stage_times::StageClock;
use crate::order_entry::stopping::Stopping;
use crate::reference::{Grant, MarketWatch, Reference};
use codecs::command_slot::Slot;
use codecs::directory::Directory;
use codecs::fix::fields::Scanner;
use codecs::trading_day::TradingDay;
use engine::{CommandBuffer, Event};
use net::stream::reads::Read;
use net::{BoxedTransport, ConnId, NetEvent, StreamTransport};
use sbe_schemas::types::{CommandHead, DisconnectReason, DueWhat};
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::derived::shadow_engine::MessageStoreClient;
use sys::threads::clock::SteadyClock;
use sys::threads::event_ring::EventReader;
use zerocopy::little_endian::U64;

/// Events written in one turn.
const TURN_EVENTS_MAX: usize = 1024;
/// Commands of this size in the ring, about fifty, are a backlog.
const BACKLOG_BYTES: usize = 8 << 10;
/// Room in one poll for the events, and for the reads, of each connection.
const POLLED_PER_CONNECTION: usize = 4;
/// Room for further reads: baskets take one for each 2 KiB with io_uring, and for each frame with
/// AF_XDP.
const BASKET_READS_MAX: usize = 4096;
/// Interval at which deadlines and heartbeats are checked.
const TICK_NS: u64 = 20_000_000;
/// A turn that is later than this was delayed by the host, so no client is reported as silent.
const STALL_NS: u64 = 1_000_000_000;

/// Configuration of this gateway.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The venue's CompID.
    pub venue: String,
    /// Number of this gateway, from 1, in every command.
    pub number: u16,
    /// Bounds of a connection.
    pub limits: ConnectionLimits,
    /// A client that is behind for longer than this is disconnected.
    pub slow_ns: u64,
    /// Connections that one address may have at the same time, on all gateways.
    pub per_address_max: u16,
    /// Protocol of each listener.
    pub listeners: Vec<WireProtocol>,
    /// CompIDs of the FIX sessions that always get the venue's own tags.
    pub venue_tags_for: Vec<[u8; 24]>,
    /// CompIDs of the FIX sessions that send requests for others.
    pub acting: Vec<[u8; 24]>,
    /// Currency (15) by symbol.
    pub currencies: HashMap<Vec<u8>, String>,
    /// When trading days end.
    pub trading_day: TradingDay,
}

/// One connection, and the messages it still has to get.
struct Client {
    id: ConnId,
    address: IpAddr,
    connection: Connection,
    /// The access against which its secret was checked.
    grant: Option<Grant>,
    cursor: ResendCursor,
    /// The peer has closed the connection. This reason is reported once its last bytes are read.
    close_reason: Option<DisconnectReason>,
    /// The end of the connection must be written to the log.
    pending_disconnect: Option<DisconnectReason>,
    /// The end is in the log; reports of earlier commands are still on their way.
    is_disconnect_logged: bool,
    /// A timer event that must be written to the log.
    due: Option<DueWhat>,
    /// The secret was correct when the other gateways had completed these turns. The Logon waits
    /// for a few more of them, and for room in the ring.
    entering: Option<Turns>,
    /// Close the connection once everything is sent.
    closes_when_sent: bool,
    /// SBE: a message that must wait until the client has everything before it, and the request
    /// that it answers.
    held: Option<Event>,
    /// Since when that message has found no room, although the client has everything before it.
    held_since: Option<u64>,
    retransmit: U64,
    /// SBE: how many of the directory's renames it was sent.
    renames_sent: usize,
}

impl Client {
    fn is_revoked(&self) -> bool {
        self.grant.as_ref().is_some_and(Grant::is_revoked)
    }

    fn as_pending_logon(&self) -> Option<PendingLogon> {
        let (deadline, shown) = self.connection.as_pending_logon()?;
        if self.entering.is_some() {
            return None;
        }
        Some(PendingLogon { conn: self.id, address: self.address, shown, deadline })
    }
}

/// The order entry gateway; see the top of this file.
pub struct Gateway {
    settings: Settings,
    transport: BoxedTransport,
    net_events: Vec<NetEvent>,
    /// The reads of the last poll, and the arrival of each.
    reads: Vec<Read>,
    ranked_reads: Vec<Arrival>,
    /// One entry for each connection slot of the transport.
    clients: Vec<Option<Client>>,
    admission: Admission,
    connected: Connected,
    /// Clients that are logged on at other gateways of this host.
    clients_elsewhere: usize,
    /// Cursors for new connections, so that accepting one allocates nothing.
    spare_cursors: Vec<ResendCursor>,
    spare_shapes: SpareShapes,
    arrivals: Arrivals,
    read_queue: ReadQueue,
    budget: TurnBudget,
    /// This turn has polled, and its budget has left nothing out. Only such a turn judges silence,
    /// and tells the other gateways that it has seen the ends of connections.
    is_whole_turn: bool,
    queue_watch: QueueWatch,
    ring: CommandSender,
    events: EventReader<Event>,
    message_store: MessageStoreClient,
    auth: AuthClient,
    directory: Directory,
    /// Details of the next report in the event ring.
    details: Option<Event>,
    market: MarketWatch,
    message_log: Tap,
    scanner: Scanner,
    slot: Slot,
    tickets: u64,
    next_tick: u64,
    /// When even an idle poll compares the clocks.
    clock_check_due: u64,
    last_turn: u64,
    /// How far the times of the turns are ahead of UTC.
    log_ahead_ns: i64,
    stopping: Stopping,
    /// Sessions and instruments are defined, so clients may log on.
    open: bool,
    /// Logons that were accepted after their connection had ended. The log must get their end.
    orphans: Vec<CommandHead>,
    /// A connection has something to offer that must not be lost.
    has_obligations: bool,
    /// The last turn found no room for something. It is tried again.
    blocked: bool,
    health: Arc<Health>,
    /// Responses to the operator.
    operator: Option<rtrb::Producer<OperatorResponse>>,
    operator_bell: Option<sys::Doorbell>,
    stages: Option<StageClock>,
    /// Only in the first gateway of a host with a log stream.
    links: Option<Box<LinkSockets>>,
    /// The links have received something in the last turn.
    links_are_busy: bool,
    /// Hits and misses of FIX shapes that the health does not have yet.
    shape_counts: [u64; 2],
}

impl Gateway {
    /// Creates a gateway on a transport that is already listening, with the places that
    /// [`crate::admission::transport_limits`] gives it.
    pub fn new(
        settings: Settings,
        mut transport: BoxedTransport,
        connections_max: u16,
        ring: CommandSender,
        events: EventReader<Event>,
        message_store: MessageStoreClient,
        auth: AuthClient,
    ) -> Self {
        let places = Admission::places(connections_max);
        let connected = Connected::to(vec![transport.doorbell()], places).remove(0);
        let mut directory =
            Directory::new(settings.currencies.clone(), settings.trading_day.clone());
        directory.assume_rules(engine::Rules::OLDEST_SERVED);
        let has_fix = settings.listeners.contains(&WireProtocol::Fix);
        let spare_shapes = SpareShapes::new(if has_fix { connections_max.into() } else { 0 });
        let reads_max = places * POLLED_PER_CONNECTION + BASKET_READS_MAX;
        transport.record_reads(reads_max);
        let arrivals = Arrivals::new(transport.read_clock());
        Self {
            settings,
            transport,
            net_events: Vec::with_capacity(places * POLLED_PER_CONNECTION),
            reads: Vec::with_capacity(reads_max),
            ranked_reads: Vec::with_capacity(reads_max),
            clients: (0..places).map(|_| None).collect(),
            admission: Admission::new(connections_max),
            connected,
            clients_elsewhere: 0,
            spare_cursors: (0..places).map(|_| ResendCursor::default()).collect(),
            spare_shapes,
            arrivals,
            read_queue: ReadQueue::new(places),
            budget: TurnBudget::default(),
            is_whole_turn: true,
            queue_watch: QueueWatch::default(),
            ring,
            events,
            message_store,
            auth,
            directory,
            details: None,
            market: MarketWatch::default(),
            message_log: Tap::default(),
            scanner: Scanner::new(),
            slot: Slot::EMPTY,
            tickets: 0,
            next_tick: 0,
            clock_check_due: 0,
            last_turn: 0,
            log_ahead_ns: 0,
            stopping: Stopping::No,
            open: false,
            orphans: Vec::with_capacity(places),
            has_obligations: false,
            blocked: false,
            health: Arc::default(),
            operator: None,
            operator_bell: None,
            stages: None,
            links: None,
            links_are_busy: false,
            shape_counts: [0; 2],
        }
    }

    /// Takes currencies and the trading day from `reference`, once it has a market.
    pub fn follow_reference(&mut self, reference: Arc<Reference>) {
        self.message_log = reference.message_log().tap(Port::Orders);
        self.market = MarketWatch::new(reference);
    }

    /// Sets the host's health, on which the gateway acts from now on.
    pub fn set_back_pressure(&mut self, health: Arc<Health>) {
        self.health = health;
    }

    /// Shares the limits of connections with other gateways.
    pub fn shares_limits(&mut self, connected: Connected) {
        self.connected = connected;
    }

    /// Rings this doorbell with each response to the operator.
    pub fn wake_for_responses(&mut self, bell: sys::Doorbell) {
        self.operator_bell = Some(bell);
    }

    /// Sets the queue for responses to the operator.
    pub fn set_operator_responses(&mut self, operator: rtrb::Producer<OperatorResponse>) {
        self.operator = Some(operator);
    }

    /// Serves the connections of the links to other partitions, too.
    pub fn serve_links(&mut self, links: LinkSockets) {
        self.links = Some(Box::new(links));
    }

    /// Records from now on how long requests take.
    pub fn time_stages(&mut self, clock: StageClock) {
        self.stages = Some(clock);
    }

    /// The next turn has the time that was last read from this clock. After a step of the host's
    /// clock that is ahead of UTC, but times that clients send and get follow UTC.
    #[inline]
    pub fn follow_clock(&mut self, clock: &SteadyClock) {
        let ahead_ns = clock.ahead_ns();
        if self.log_ahead_ns != ahead_ns {
            self.log_ahead_ns = ahead_ns;
            self.health.log_is_ahead(ahead_ns);
        }
        if let Some(stages) = &mut self.stages {
            stages.log_ahead_ns = ahead_ns;
            stages.stopwatch = clock.stopwatch();
        }
    }

    /// The time of the next turn may jump. That must not count as silence of the clients.
    pub fn on_clock_step(&mut self) {
        self.last_turn = 0;
    }

    /// Number of connections evicted before their logon.
    pub fn evicted(&self) -> Arc<AtomicU64> {
        self.admission.evicted()
    }

    /// Runs one turn at time `now`. Returns the amount of work done.
    pub fn turn(&mut self, now: u64) -> usize {
        self.receive(now, None) + self.respond(now)
    }

    /// The first half of a turn: reads requests, and offers them as commands. An engine on this
    /// thread runs between the halves, and lends its next batch.
    pub fn receive(&mut self, now: u64, batch: Option<&mut CommandBuffer>) -> usize {
        if let Some(stages) = &mut self.stages {
            stages.begin_turn(now);
        }
        self.blocked = false;
        if now.saturating_sub(self.last_turn) > STALL_NS {
            for client in self.clients.iter_mut().flatten() {
                client.connection.on_stall(now);
            }
        }
        self.last_turn = now;
        // Turns that share their sends share a poll too, unless that would slow a link down.
        let polls = !self.budget.holds_sends() || self.links_are_busy;
        let mut done = if polls { self.take_net_events(now) } else { 0 };
        if let Some(links) = &mut self.links {
            let received = links.receive(&mut *self.transport);
            self.links_are_busy = received > 0;
            done += received;
        }
        // The settings are updated after the poll, so that none is older than a message.
        if let Some(market) = self.market.update() {
            let changed = market.changed.as_deref();
            self.directory.set_market(market.currencies, market.trading_day, changed);
            self.directory.set_specifications(market.specifications, changed);
        }
        self.message_log.update();
        done += self.take_check_results();
        // Obligations come first, because unread messages can wait in a socket but they cannot.
        done += self.offer_obligations();
        done += self.read_queued(now, batch);
        self.is_whole_turn = polls && !self.budget.is_cut();
        self.evict_pending_logons();
        self.ring.ring_bell(); // An engine on another thread works while this one responds.
        done
    }

    /// The second half of a turn: encodes events and resends, runs timers, and sends.
    pub fn respond(&mut self, now: u64) -> usize {
        let events = self.write_events(now);
        let mut done = events + self.write_pieces(now);
        if let Some(links) = &mut self.links {
            done += links.send(&mut *self.transport);
        }
        if now >= self.next_tick && self.is_whole_turn {
            self.next_tick = now + TICK_NS;
            self.check_timers(now);
            self.report_health(now);
        }
        self.ring.ring_bell();
        if self.is_whole_turn {
            self.connected.end_turn(&self.ring);
        }
        self.send_or_hold(events);
        done
    }

    fn send_or_hold(&mut self, written_events: usize) {
        let load = match (written_events, self.ring.waiting_bytes()) {
            (0, 0) => Load::Idle,
            (TURN_EVENTS_MAX.., _) | (1.., BACKLOG_BYTES..) => Load::Backlog,
            _ => Load::Busy,
        };
        let held_before = self.budget.holds_sends();
        self.budget.end_turn(load);
        let holds = self.budget.holds_sends();
        if holds != held_before {
            self.transport.hold_small_sends(holds);
        }
        if let Some(stages) = &mut self.stages {
            stages.before_send();
        }
        self.transport.flush();
        match &mut self.stages {
            Some(stages) if holds => stages.hold_turn(),
            Some(stages) => stages.end_turn(),
            None => {}
        }
    }

    fn report_health(&mut self, now: u64) {
        let Some(health) = self.health.gateway(self.settings.number) else { return };
        let behind =
            self.clients.iter().flatten().filter(|client| !client.cursor.is_live()).count();
        health.turns_at(now);
        health.command_bytes.store(self.ring.waiting_bytes() as u64, Ordering::Relaxed);
        health.events.store(self.events.len() as u64, Ordering::Relaxed);
        health.clients_behind.store(behind as u64, Ordering::Relaxed);
        health.set_lasting_wait(self.queue_watch.lasting_wait_ns(self.arrivals.now_ns()));
        health.add_shape_counts(std::mem::take(&mut self.shape_counts));
    }

    /// The transport, for waiting and for its counters.
    pub fn transport_mut(&mut self) -> &mut dyn StreamTransport {
        &mut *self.transport
    }

    /// Call it when all readers on this thread have had their turn: the engine may wait for them.
    #[doc(hidden)]
    pub fn on_events_read(&self) {
        self.ring.on_events_read();
    }

    /// Whether something waits for room elsewhere, so that the thread must not sleep long.
    pub fn is_blocked(&self) -> bool {
        self.blocked
    }

    /// Whether requests have been received, and wait for a later turn.
    pub fn has_requests(&self) -> bool {
        !self.read_queue.is_empty()
    }

    /// Whether events wait to be written.
    pub fn has_events(&mut self) -> bool {
        self.events.peek().is_some()
    }
}

/// Generation of a connection in the log. Never 0, which means no connection.
fn log_generation(conn: ConnId) -> u32 {
    conn.generation.wrapping_add(1).max(1)
}
