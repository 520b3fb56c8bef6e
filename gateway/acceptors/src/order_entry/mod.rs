//! The gateway's turn: commands from the network to the engine, events from the engine to the
//! network.
//!
//! A gateway keeps no state that must survive. It frames and checks bytes (`connection.rs`), offers
//! commands to the partition's ring, and writes events to clients. When the ring is full or a
//! client is above its rate, the gateway does not read: the bytes stay in the transport's buffer
//! and TCP pushes back. What must not be lost, like the end of a connection or a silence, is a flag
//! that is offered again every turn. Next: `outward.rs` (events to clients), `connection.rs` (bytes
//! in), `resend_cursor.rs` (messages that a client still has to get).

pub mod connected;
pub mod connection;
mod outward;
mod refused_logons;
pub mod resend_cursor;
pub mod stage_times;
mod stopping;
pub mod traces;

use crate::admission::{Admission, PendingLogon};
use crate::auth::AuthClient;
use crate::back_pressure::Health;
use crate::command_ring::{CommandSender, RING_COMMANDS_MAX, Ring};
use crate::limits::ConnectionLimits;
use crate::message_log::{Port, Tap};
use crate::operator_answers::Answer;
use crate::order_entry::connected::{Connected, Turns};
use crate::order_entry::connection::{Connection, Outcome, Refusal, Shared, Tick, WireProtocol};
use crate::order_entry::resend_cursor::ResendCursor;
use crate::order_entry::stage_times::StageClock;
use crate::order_entry::stopping::Stopping;
use crate::reference::{Grant, MarketWatch, Reference};
use codecs::command_slot::Slot;
use codecs::directory::Directory;
use codecs::fix::fields::Scanner;
use codecs::sbe;
use codecs::trading_day::TradingDay;
use engine::Event;
use net::{BoxedTransport, Close, ConnId, NetEvent, StreamTransport};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandHead, DisconnectReason, DueWhat, Verdict};
use std::collections::{HashMap, VecDeque};
use std::iter::repeat_n;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::derived::shadow_engine::OutboxClient;
use sys::threads::event_ring::EventReader;
use zerocopy::little_endian::U64;

/// Messages read from one connection before the others are served: one batch of the log.
const CONNECTION_MESSAGES_MAX: usize = RING_COMMANDS_MAX;
/// Events written in one turn.
const TURN_EVENTS_MAX: usize = 1024;
/// Interval at which deadlines and heartbeats are checked.
const TICK_NS: u64 = 20_000_000;
/// A turn that is later than this was delayed by the host, so no client is reported as silent.
const STALL_NS: u64 = 1_000_000_000;
const NS_PER_S: u64 = 1_000_000_000;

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
    flow: ResendCursor,
    /// Whether it is in the queue of connections with unread bytes.
    queued: bool,
    /// The peer has closed the connection. This reason is reported once its last bytes are read.
    gone: Option<DisconnectReason>,
    /// The end of the connection must be written to the log.
    disconnected: Option<DisconnectReason>,
    /// The end is in the log; reports of earlier commands are still on their way.
    leaving: bool,
    /// A timer event that must be written to the log.
    due: Option<DueWhat>,
    /// The secret was correct when the other gateways had completed these turns. The Logon waits for
    /// a few more of them, and for room in the ring.
    entering: Option<Turns>,
    /// Close the connection once everything is sent.
    closing: bool,
    /// SBE: a message that must wait until the client has everything before it, and the request
    /// that it answers.
    held: Option<Event>,
    /// Since when that message has found no room, although the client has everything before it.
    held_since: Option<u64>,
    retransmit: U64,
}

impl Client {
    fn is_revoked(&self) -> bool {
        self.grant.as_ref().is_some_and(Grant::is_revoked)
    }

    fn as_pending_logon(&self) -> Option<PendingLogon> {
        let (deadline, shown) =
            self.connection.as_pending_logon().filter(|_| self.entering.is_none())?;
        Some(PendingLogon { conn: self.id, address: self.address, shown, deadline })
    }
}

/// The order entry gateway; see the top of this file.
pub struct Gateway {
    settings: Settings,
    transport: BoxedTransport,
    net_events: Vec<NetEvent>,
    /// One entry per place of the transport.
    clients: Vec<Option<Client>>,
    admission: Admission,
    connected: Connected,
    /// Clients that are logged on at other gateways of this host.
    elsewhere: usize,
    /// Cursors for new connections, so that accepting one allocates nothing.
    spare_flows: Vec<ResendCursor>,
    queue: VecDeque<ConnId>,
    ring: CommandSender,
    events: EventReader<Event>,
    outbox: OutboxClient,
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
    last_turn: u64,
    /// How far the times of the turns are ahead of UTC.
    log_ahead_ns: i64,
    stopping: Stopping,
    /// Sessions and instruments are defined, so clients may log on.
    open: bool,
    /// Logons that were accepted after their connection had ended. The log must get their end.
    orphans: Vec<CommandHead>,
    /// A connection has something to offer that must not be lost.
    obliged: bool,
    /// The last turn found no room for something. It is tried again.
    blocked: bool,
    health: Arc<Health>,
    /// Answers to the operator.
    operator: Option<rtrb::Producer<Answer>>,
    stages: Option<StageClock>,
    /// Hits and misses of FIX shapes that the health does not have yet.
    shape_counts: [u64; 2],
}

impl Gateway {
    /// Creates a gateway on a transport that is already listening, with the places that
    /// [`crate::admission::transport_limits`] gives it.
    pub fn new(
        settings: Settings,
        transport: BoxedTransport,
        connections_max: u16,
        ring: CommandSender,
        events: EventReader<Event>,
        outbox: OutboxClient,
        auth: AuthClient,
    ) -> Self {
        let places = Admission::places(connections_max);
        let connected = Connected::to(vec![transport.doorbell()], places).remove(0);
        let mut directory =
            Directory::new(settings.currencies.clone(), settings.trading_day.clone());
        directory.assume_rules(engine::Rules::FIRST);
        Self {
            settings,
            transport,
            net_events: Vec::with_capacity(256),
            clients: (0..places).map(|_| None).collect(),
            admission: Admission::new(connections_max),
            connected,
            elsewhere: 0,
            spare_flows: (0..places).map(|_| ResendCursor::default()).collect(),
            queue: VecDeque::with_capacity(places * 2),
            ring,
            events,
            outbox,
            auth,
            directory,
            details: None,
            market: MarketWatch::default(),
            message_log: Tap::default(),
            scanner: Scanner::new(),
            slot: Slot::EMPTY,
            tickets: 0,
            next_tick: 0,
            last_turn: 0,
            log_ahead_ns: 0,
            stopping: Stopping::No,
            open: false,
            orphans: Vec::with_capacity(places),
            obliged: false,
            blocked: false,
            health: Arc::default(),
            operator: None,
            stages: None,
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

    /// Sets the queue for answers to the operator.
    pub fn answers(&mut self, operator: rtrb::Producer<Answer>) {
        self.operator = Some(operator);
    }

    /// Records from now on how long requests take.
    pub fn time_stages(&mut self, clock: StageClock) {
        self.stages = Some(clock);
    }

    /// The times of the next turns are so far ahead of UTC, because the host's clock was stepped.
    /// Times that clients send and get follow UTC.
    pub fn set_log_ahead(&mut self, ns: i64) {
        if self.log_ahead_ns != ns {
            self.log_ahead_ns = ns;
            self.health.log_is_ahead(ns);
            if let Some(stages) = &mut self.stages {
                stages.log_ahead_ns = ns;
            }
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
        self.receive(now) + self.respond(now)
    }

    /// The first half of a turn: reads requests, and offers them as commands. An engine on this
    /// thread runs between the halves.
    #[doc(hidden)]
    pub fn receive(&mut self, now: u64) -> usize {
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
        // Silence is judged only after all waiting bytes are read.
        let mut done = self.take_net_events(now);
        // After the poll, so that no message is read with settings from before it was sent.
        if let Some(market) = self.market.update() {
            self.directory.set_market(market.currencies, market.trading_day);
            self.directory.set_specifications(market.specifications);
        }
        self.message_log.update();
        done += self.take_answers();
        // First, because unread messages can wait in a socket but obligations cannot.
        done += self.offer_obligations();
        done += self.read_queued(now);
        self.make_room();
        self.ring.ring_bell(); // An engine on another thread works while this one responds.
        done
    }

    /// The second half of a turn: encodes events and resends, runs timers, and sends.
    #[doc(hidden)]
    pub fn respond(&mut self, now: u64) -> usize {
        let done = self.write_events(now) + self.write_pieces(now);
        if now >= self.next_tick {
            self.next_tick = now + TICK_NS;
            self.tick(now);
            self.tell_health(now);
        }
        self.ring.ring_bell();
        self.connected.turned(&self.ring);
        self.transport.flush();
        if let Some(stages) = &mut self.stages {
            stages.end_turn();
        }
        done
    }

    fn tell_health(&mut self, now: u64) {
        let Some(health) = self.health.gateway(self.settings.number) else { return };
        let behind = self.clients.iter().flatten().filter(|client| !client.flow.is_live()).count();
        health.turns_at(now);
        health.command_bytes.store(self.ring.waiting_bytes() as u64, Ordering::Relaxed);
        health.events.store(self.events.len() as u64, Ordering::Relaxed);
        health.clients_behind.store(behind as u64, Ordering::Relaxed);
        health.add_shape_counts(std::mem::take(&mut self.shape_counts));
    }

    /// The transport, for waiting and for its counters.
    pub fn transport_mut(&mut self) -> &mut dyn StreamTransport {
        &mut *self.transport
    }

    /// Whether something waits for room elsewhere, so that the thread must not sleep long.
    pub fn is_blocked(&self) -> bool {
        self.blocked
    }

    /// Whether events wait to be written.
    pub fn has_events(&mut self) -> bool {
        self.events.peek().is_some()
    }

    fn take_net_events(&mut self, now: u64) -> usize {
        let done = self.transport.poll(&mut self.net_events);
        for at in 0..self.net_events.len() {
            let Some(event) = self.net_events.get(at).copied() else { break };
            match event {
                NetEvent::Accepted { conn, peer, listener } => {
                    self.on_accepted(now, conn, peer.ip(), listener);
                }
                NetEvent::Readable { conn } => {
                    if let Some(stages) = &self.stages {
                        stages.on_read(|| self.transport.take_arrival_ns(conn));
                    }
                    self.enqueue(conn);
                }
                NetEvent::Writable { conn } => self.pump(now, conn),
                NetEvent::Closed { conn, why } => {
                    if let Some(client) = self.client(conn) {
                        client.gone = Some(match why {
                            net::CloseReason::Eof => DisconnectReason::PeerClosed,
                            _ => DisconnectReason::TransportError,
                        });
                    }
                    self.enqueue(conn);
                }
            }
        }
        done
    }

    fn on_accepted(&mut self, now: u64, conn: ConnId, address: IpAddr, listener: u8) {
        if self.connected.enter(conn.slot, address) > usize::from(self.settings.per_address_max) {
            return self.turn_away(conn);
        }
        let mut head = CommandHead::ZERO;
        head.verdict = Verdict::Fine.into();
        head.gateway.set(self.settings.number);
        head.slot.set(conn.slot);
        head.conn_generation.set(log_generation(conn));
        let protocol = self.settings.listeners.get(usize::from(listener)).copied();
        let place = self.clients.get_mut(usize::from(conn.slot));
        let (Some(place), Some(protocol)) = (place, protocol) else {
            return self.turn_away(conn);
        };
        self.admission.on_accepted();
        let flow = self.spare_flows.pop().unwrap_or_default();
        *place = Some(Client {
            id: conn,
            address,
            connection: Connection::new(now, protocol, head, &self.settings.limits),
            grant: None,
            flow,
            queued: false,
            gone: None,
            disconnected: None,
            leaving: false,
            due: None,
            entering: None,
            closing: false,
            held: None,
            held_since: None,
            retransmit: 0.into(),
        });
    }

    fn turn_away(&mut self, conn: ConnId) {
        self.connected.leave(conn.slot);
        self.transport.close(conn, Close::Now);
    }

    /// Closes connections that have not logged on until the table is within its limits.
    fn make_room(&mut self) {
        let here = self.clients.iter().flatten().map(Client::as_pending_logon);
        self.admission.review(here.chain(repeat_n(None, self.elsewhere)));
        while let Some(conn) = self.admission.next_to_evict() {
            self.remove(conn, Close::Now);
        }
    }

    /// Whether there is no room for a client that logs on now.
    fn is_full(&mut self) -> bool {
        self.count_clients(1);
        let here = self.clients.iter().flatten().map(Client::as_pending_logon);
        self.admission.is_full(here.chain(repeat_n(None, self.elsewhere)))
    }

    /// Tells the other gateways how many clients are logged on here, `more` included.
    fn count_clients(&mut self, more: usize) {
        let here = self.clients.iter().flatten().map(Client::as_pending_logon);
        self.elsewhere = self.connected.logged_on(here.filter(Option::is_none).count() + more);
    }

    fn client(&mut self, conn: ConnId) -> Option<&mut Client> {
        let place = self.clients.get_mut(usize::from(conn.slot))?;
        place.as_mut().filter(|client| client.id == conn)
    }

    fn enqueue(&mut self, conn: ConnId) {
        if let Some(client) = self.client(conn)
            && !client.queued
        {
            client.queued = true;
            self.queue.push_back(conn);
        }
    }

    /// Reads a few messages from each connection with unread bytes, in rotation. A connection that
    /// found the ring full is first in the next turn, so a client that floods is never served twice
    /// before the others.
    fn read_queued(&mut self, now: u64) -> usize {
        if self.health.is_stalled() {
            self.blocked |= !self.queue.is_empty();
            return 0;
        }
        let mut done = 0;
        for _ in 0..self.queue.len() {
            let Some(conn) = self.queue.pop_front() else { break };
            if let Some(client) = self.client(conn) {
                client.queued = false;
            }
            let (used, ring_is_full) = self.read(now, conn);
            done += used;
            if ring_is_full {
                break;
            }
        }
        done
    }

    /// Returns the bytes consumed, and whether the ring refused a message.
    fn read(&mut self, now: u64, conn: ConnId) -> (usize, bool) {
        let place = self.clients.get_mut(usize::from(conn.slot)).and_then(Option::as_mut);
        let Some(client) = place.filter(|client| client.id == conn) else { return (0, false) };
        let mut shared = Shared {
            scanner: &mut self.scanner,
            slot: &mut self.slot,
            directory: &self.directory,
            venue: self.settings.venue.as_bytes(),
            limits: &self.settings.limits,
            open: self.open,
            refuses_orders: self.health.disk_is_low(),
            resending: client.flow.again.is_some(),
            log_ahead_ns: self.log_ahead_ns,
            venue_tags_for: &self.settings.venue_tags_for,
            acting: &self.settings.acting,
        };
        let bytes = self.transport.received(conn);
        let (used, outcome) = client.connection.on_bytes(
            now,
            bytes,
            CONNECTION_MESSAGES_MAX,
            &mut shared,
            &mut self.ring,
        );
        let [hits, misses] = client.connection.take_shape_counts();
        self.shape_counts = [self.shape_counts[0] + hits, self.shape_counts[1] + misses];
        let credentials = client.connection.take_credentials();
        let (gone, address) = (client.gone, client.address);
        if let Some(refused) = client.connection.take_refused() {
            self.auth.log_refused(address, refused);
        }
        let has_rejected = client.connection.take_has_rejected();
        if (has_rejected || self.message_log.is_active())
            && client.connection.protocol() == WireProtocol::Fix
        {
            let is_last = matches!(outcome, Outcome::Close(_))
                || gone.is_some()
                    && outcome == Outcome::NeedsBytes
                    && !client.connection.waits_for_answer();
            let bytes = bytes.get(..used).filter(|_| !is_last).unwrap_or(bytes);
            self.message_log.received(conn, client.connection.comp_id(), bytes, has_rejected);
        }
        self.transport.consume(conn, used);
        match outcome {
            Outcome::RingFull => {
                self.blocked = true;
                if let Some(client) = self.client(conn) {
                    client.queued = true;
                    self.queue.push_front(conn);
                }
                return (used, true);
            }
            Outcome::Waits => {
                self.blocked |= used == 0;
                self.enqueue(conn);
            }
            Outcome::Close(reason) => self.hang_up(conn, reason),
            Outcome::Refuse(refusal) => self.refuse(conn, &refusal),
            Outcome::Check => {
                let asked = credentials.is_some_and(|c| self.auth.ask(conn, address, c));
                if !asked {
                    self.remove(conn, Close::Now); // The queue of the password checks is full.
                }
            }
            Outcome::NeedsBytes => {
                // EOF is reported only after all bytes before it are submitted.
                let waits_for_answer =
                    self.client(conn).is_some_and(|c| c.connection.waits_for_answer());
                if let Some(reason) = gone
                    && !waits_for_answer
                {
                    self.hang_up(conn, reason);
                }
            }
        }
        (used, false)
    }

    /// Sends the refusal and closes a connection that the log does not know.
    fn refuse(&mut self, conn: ConnId, refusal: &Refusal) {
        let Some(WireProtocol::Sbe(width)) = self.client(conn).map(|c| c.connection.protocol())
        else {
            return self.remove(conn, Close::Flushed);
        };
        if let Some(room) = self.transport.reserve(conn, sbe::outbound::FRAME_BYTES_MAX) {
            let written = match refusal {
                Refusal::Negotiate(reject) => sbe::outbound::session(reject, width, room),
                Refusal::Establish(reject) => sbe::outbound::session(reject, width, room),
            };
            self.transport.commit(conn, written.unwrap_or(0));
        }
        self.remove(conn, Close::Flushed);
    }

    /// Closes a connection. If the log may know it, its end is written to the log.
    fn hang_up(&mut self, conn: ConnId, reason: DisconnectReason) {
        let Some(client) = self.client(conn) else { return };
        if client.disconnected.is_some() || client.leaving {
            return; // Its end is written to the log first; until then the slot is in use.
        }
        if client.connection.is_known_to_log() {
            client.connection.close();
            client.disconnected.get_or_insert(reason);
            self.obliged = true;
        } else {
            self.remove(conn, Close::Now);
        }
    }

    fn remove(&mut self, conn: ConnId, how: Close) {
        self.transport.close(conn, how);
        let Some(place) = self.clients.get_mut(usize::from(conn.slot)) else { return };
        if let Some(mut client) = place.take_if(|client| client.id == conn) {
            self.connected.leave(conn.slot);
            client.flow.reset();
            self.spare_flows.push(client.flow);
        }
    }

    fn take_answers(&mut self) -> usize {
        let mut done = 0;
        while let Some((answer, grant)) = self.auth.answer_with_grant() {
            done += 1;
            let known = self.client(answer.conn).is_some_and(|c| c.connection.session() != 0);
            let grant = grant.filter(|grant| known && !grant.is_revoked());
            if grant.is_some() && self.is_full() {
                self.remove(answer.conn, Close::Now);
            } else if let Some(grant) = grant {
                let turns = self.connected.turns_of_others();
                if let Some(client) = self.client(answer.conn) {
                    client.connection.on_granted(grant.access());
                    (client.grant, client.entering) = (Some(grant), Some(turns));
                    self.obliged = true;
                }
            } else {
                // FIX: closed without a Logout, as FIX 4.4 vol. 2 advises. A Logout would take a
                // sequence number, and engines that count it would stay ahead of the session.
                match self.client(answer.conn).and_then(|c| c.connection.refusal()) {
                    Some(refusal) => self.refuse(answer.conn, &refusal),
                    None => self.remove(answer.conn, Close::Flushed),
                }
            }
        }
        done
    }

    /// Checks deadlines, heartbeats, silence, and clients that are behind.
    fn tick(&mut self, now: u64) {
        self.count_clients(0);
        for slot in 0..self.clients.len() {
            let Some(client) = self.clients.get_mut(slot).and_then(Option::as_mut) else {
                continue;
            };
            let id = client.id;
            match client.connection.on_tick(now) {
                Tick::Nothing => {}
                Tick::Due(what) => {
                    client.due = Some(what);
                    self.obliged = true;
                }
                Tick::Close => {
                    self.remove(id, Close::Now);
                    continue;
                }
            }
            let slow_ns = self.settings.slow_ns;
            let Some(client) = self.client(id) else { continue };
            let Some(since) = client.flow.behind_since.or(client.held_since) else { continue };
            let waits_for_us = client.flow.ticket.is_some();
            if now.saturating_sub(since) > slow_ns && !waits_for_us {
                if client.closing {
                    self.remove(id, Close::Now);
                } else {
                    self.hang_up(id, DisconnectReason::SlowReader);
                }
            } else {
                self.pump(now, id);
            }
        }
    }

    /// Offers what must not be lost. What finds no room is offered again in the next turn.
    fn offer_obligations(&mut self) -> usize {
        if !std::mem::take(&mut self.obliged) {
            return 0;
        }
        let mut done = 0;
        let ring = &mut self.ring;
        self.orphans.retain(|head| {
            let reason = DisconnectReason::Closed.into();
            !ring.offer(Slot::of(&j::Disconnected { head: *head, reason }).bytes())
        });
        self.obliged = !self.orphans.is_empty();
        for slot in 0..self.clients.len() {
            let Some(client) = self.clients.get_mut(slot).and_then(Option::as_mut) else {
                continue;
            };
            let id = client.id;
            if let Some(then) = &client.entering
                && self.connected.ends_are_known(then)
                && client.connection.enter(&mut self.ring)
            {
                client.entering = None;
                done += 1;
            }
            if let Some(what) = client.due {
                let due = j::Due { head: client.connection.head(), what: what.into() };
                if self.ring.offer(Slot::of(&due).bytes()) {
                    client.due = None;
                    done += 1;
                }
            }
            let still = client.entering.is_some() || client.due.is_some();
            if let Some(reason) = client.disconnected {
                let head = client.connection.head();
                let command = j::Disconnected { head, reason: reason.into() };
                if self.ring.offer(Slot::of(&command).bytes()) {
                    (client.disconnected, client.leaving) = (None, true);
                    if reason != DisconnectReason::PeerClosed {
                        self.remove(id, Close::Now);
                    }
                    done += 1;
                    continue;
                }
            }
            if still || client_has_ended(&self.clients, slot) {
                (self.obliged, self.blocked) = (true, true);
            }
        }
        done
    }
}

/// Whether the end of the client must still be reported.
fn client_has_ended(clients: &[Option<Client>], slot: usize) -> bool {
    clients.get(slot).and_then(Option::as_ref).is_some_and(|client| client.disconnected.is_some())
}

/// Generation of a connection in the log. Never 0, which means no connection.
fn log_generation(conn: ConnId) -> u32 {
    conn.generation.wrapping_add(1).max(1)
}
