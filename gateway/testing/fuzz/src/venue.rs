//! A logged-on client: its bytes become commands in a connection, and the engine responds to them.
//!
//! The connection gets the same bytes at once, byte by byte and in pieces, with a ring that is full
//! now and then; the commands must be the same. An engine applies them, one batch each, and its
//! events are written as FIX. The clock always shows [`NOW_NS`](super::NOW_NS).

use super::versions::framed_in;
use super::{CLIENT, Cut, Draw, MESSAGE_BYTES_MAX, NOW_NS, TOLERANCE_NS, VENUE, cut, framed};
use acceptors::order_entry::connection::{
    Connection, ConnectionLimits, Outcome, Ring, Shared, WireProtocol,
};
use codecs::command_slot::Slot;
use codecs::directory::Directory;
use codecs::fix::fields::Scanner;
use codecs::fix::frame::{Frame, next_of};
use codecs::fix::outbound::{Envelope, message_in};
use codecs::fix::validate::check;
use codecs::fix::versions::FixVersion;
use engine::{Engine, Event, Limits, Step};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::market_data::InstrumentDefinition;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CommandHead, Decimal8, DisconnectReason, EventKind, Phase, Protocol};
use std::collections::{BTreeSet, HashSet};

/// Messages that a connection reads at a time.
pub(super) const MESSAGES_MAX: usize = 16;
pub(super) const HEARTBEAT_NS: u64 = 30_000_000_000;
pub(crate) const LIMITS: ConnectionLimits = ConnectionLimits {
    logon_ns: 10_000_000_000,
    message_bytes_max: MESSAGE_BYTES_MAX,
    sending_time_tolerance_ns: TOLERANCE_NS,
    timestamp_tolerance_ns: TOLERANCE_NS,
    rate_soft: 1_000_000,
    rate_hard: 1_000_000,
};

/// Runs the input of a client after its Logon.
///
/// The first byte of the input chooses the cuts. Then follow pieces separated by NUL: `m` and the
/// body of a message, which gets its frame here, or raw bytes.
pub fn connection(data: &[u8]) {
    let Some((&draw, pieces)) = data.split_first() else { return };
    stream(&stream_of(pieces), u64::from(draw));
    stranger(pieces);
}

/// Bytes of the pieces.
pub fn stream_of(pieces: &[u8]) -> Vec<u8> {
    let piece = |piece: &[u8]| match piece.split_first() {
        Some((b'm', body)) => framed(body),
        _ => piece.to_vec(),
    };
    pieces.split(|byte| *byte == 0).flat_map(piece).collect()
}

/// Counts of a run, to check that enough has happened.
#[derive(Debug, Default)]
pub struct Responses {
    /// Framed messages.
    pub messages: usize,
    /// Accepted orders.
    pub orders: usize,
    /// Reports of trades.
    pub trades: usize,
    /// Sent SessionRejectReasons (373).
    pub reasons: BTreeSet<u8>,
    /// Bodies of the venue's messages, with `|` for SOH.
    pub responses: Vec<String>,
}

/// See [`connection`]; `draw` chooses the cuts.
pub fn stream(bytes: &[u8], draw: u64) -> Responses {
    let mut draw = Draw(draw);
    let whole = commands(bytes, |_| usize::MAX, |_| true);
    let in_bytes = commands(bytes, |_| 1, |_| true);
    same(&in_bytes, &whole, "byte by byte");
    let mut cuts = Draw(draw.roll());
    let mut room = Draw(draw.roll());
    let in_pieces = commands(bytes, |left| 1 + cuts.below(left.min(200)), |_| room.below(4) > 0);
    same(&in_pieces, &whole, "in pieces, with a ring that is full now and then");

    let Cut { messages, lost, .. } = cut(bytes, |_| usize::MAX);
    assert_eq!(whole.slots.len(), messages.len(), "one command for every message, none for others");
    assert_eq!(whole.closed.is_some(), lost, "{:?}", whole.closed);
    Responses { messages: messages.len(), ..responses_to(FixVersion::Fix44, &whole.slots) }
}

/// Without a Logon a connection is closed, waits, or has its secret checked; it causes no command.
pub fn stranger(bytes: &[u8]) {
    let (mut scanner, directory) = (Scanner::new(), directory());
    let mut connection = Connection::new(NOW_NS, WireProtocol::Fix, head(), &LIMITS);
    let mut ring = Kept::default();
    let mut slot = Slot::EMPTY;
    let mut shared = shared(&mut scanner, &mut slot, &directory);
    for _ in 0..2 {
        let (used, outcome) =
            connection.on_bytes(NOW_NS, bytes, MESSAGES_MAX, &mut shared, &mut ring);
        assert!(used <= bytes.len());
        match outcome {
            Outcome::Check => assert!(connection.take_credentials().is_some()),
            Outcome::NeedsBytes => {}
            Outcome::Close(why) => {
                let known = [DisconnectReason::BadFirstMessage, DisconnectReason::FramingLost];
                assert!(known.contains(&why), "{why:?}");
                break;
            }
            other => panic!("{other:?}"),
        }
    }
    assert!(ring.bytes.is_empty(), "commands of a stranger");
}

/// Result of a connection.
pub(super) struct Made {
    /// Commands without the Logon.
    pub(super) slots: Vec<Vec<u8>>,
    /// It has closed the connection.
    pub(super) closed: Option<DisconnectReason>,
    /// Bytes of an incomplete message.
    pub(super) held: usize,
}

pub(super) fn same(a: &Made, b: &Made, how: &str) {
    for (at, (a, b)) in a.slots.iter().zip(&b.slots).enumerate() {
        assert!(a == b, "command {at}, {how}");
    }
    assert_eq!((a.slots.len(), a.closed, a.held), (b.slots.len(), b.closed, b.held), "{how}");
}

/// A command ring that stores everything, and is full when the test wants it.
#[derive(Default)]
pub(crate) struct Kept {
    pub(super) slots: Vec<Vec<u8>>,
    /// Flat, so that taking a slot allocates nothing while allocations are counted.
    pub(super) bytes: Vec<u8>,
    pub(super) is_full: bool,
}

impl Ring for Kept {
    fn offer(&mut self, slot: &[u8]) -> bool {
        if !self.is_full {
            self.bytes.extend_from_slice(slot);
        }
        !self.is_full
    }
}

impl Kept {
    pub(super) fn split(&mut self) {
        let mut rest = &self.bytes[..];
        while let Some(head) = engine::log::command::head(rest) {
            let (slot, behind) = rest.split_at(usize::from(head.length.get()));
            self.slots.push(slot.to_vec());
            rest = behind;
        }
        assert!(rest.is_empty());
    }
}

fn commands(
    bytes: &[u8],
    piece: impl FnMut(usize) -> usize,
    has_room: impl FnMut(usize) -> bool,
) -> Made {
    commands_of(bytes, logged_on, piece, has_room)
}

/// Gives `bytes` to a connection that `enter` has logged on.
pub(super) fn commands_of(
    bytes: &[u8],
    enter: impl FnOnce(&mut Shared<'_>, &mut Kept) -> Connection,
    mut piece: impl FnMut(usize) -> usize,
    mut has_room: impl FnMut(usize) -> bool,
) -> Made {
    let (mut scanner, directory) = (Scanner::new(), directory());
    let mut slot = Slot::EMPTY;
    let mut shared = shared(&mut scanner, &mut slot, &directory);
    let mut ring = Kept::default();
    let mut connection = enter(&mut shared, &mut ring);
    ring.bytes.clear();
    ring.bytes.reserve(bytes.len() * 64 + 1024); // The shortest order of a list grows the most.
    let (mut from, mut to, mut closed) = (0, 0, None);
    let before = testkit::allocations::count();
    loop {
        ring.is_full = !has_room(to);
        let held = &bytes[from..to];
        let (used, outcome) =
            connection.on_bytes(NOW_NS, held, MESSAGES_MAX, &mut shared, &mut ring);
        assert!(used <= held.len());
        from += used;
        match outcome {
            Outcome::NeedsBytes if to == bytes.len() => break,
            Outcome::NeedsBytes => {
                // It waits with a part of one message.
                assert!(to - from < MESSAGE_BYTES_MAX, "{} bytes are held", to - from);
                to += piece(bytes.len() - to).clamp(1, bytes.len() - to);
            }
            Outcome::Waits => {}
            Outcome::RingFull => assert!(ring.is_full),
            Outcome::Close(why) => {
                closed = Some(why);
                break;
            }
            Outcome::Check | Outcome::Refuse(_) => panic!("it is logged on"),
        }
    }
    assert_eq!(testkit::allocations::count(), before, "allocations of a live connection");
    // A closed connection reads nothing.
    connection.close();
    assert_eq!(
        connection.on_bytes(NOW_NS, bytes, MESSAGES_MAX, &mut shared, &mut ring),
        (bytes.len(), Outcome::NeedsBytes)
    );
    ring.split();
    let held = if closed.is_none() { to - from } else { 0 };
    Made { slots: ring.slots, closed, held }
}

pub(crate) fn shared<'a>(
    scanner: &'a mut Scanner,
    slot: &'a mut Slot,
    directory: &'a Directory,
) -> Shared<'a> {
    Shared {
        scanner,
        slot,
        directory,
        venue: VENUE.as_bytes(),
        limits: &LIMITS,
        open: true,
        refuses_orders: false,
        resending: false,
        log_ahead_ns: 0,
        venue_tags_for: &[],
        acting: &[],
    }
}

fn logged_on(shared: &mut Shared<'_>, ring: &mut Kept) -> Connection {
    logged_on_in(FixVersion::Fix44, shared, ring)
}

pub(crate) fn logged_on_in(
    version: FixVersion,
    shared: &mut Shared<'_>,
    ring: &mut Kept,
) -> Connection {
    let mut connection = Connection::new(NOW_NS, WireProtocol::Fix, head(), shared.limits);
    let logon = framed_in(version, &logon_body(version));
    let reported = connection.on_bytes(NOW_NS, &logon, MESSAGES_MAX, shared, ring);
    assert_eq!(reported, (logon.len(), Outcome::Check));
    assert!(connection.take_credentials().is_some());
    assert!(connection.enter(ring));
    connection.on_logon_accepted(NOW_NS, HEARTBEAT_NS);
    connection
}

fn logon_body(version: FixVersion) -> Vec<u8> {
    let more = if version == FixVersion::Fix50Sp2 { "1137=9|" } else { "" };
    let text = format!(
        "35=A|49={CLIENT}|56={VENUE}|34=1|52=20260102-09:30:00|98=0|108=30|554=secret|{more}"
    );
    text.replace('|', "\x01").into_bytes()
}

/// Connection 0 of gateway 1.
pub(super) fn head() -> CommandHead {
    CommandHead { gateway: 1.into(), conn_generation: 1.into(), ..CommandHead::ZERO }
}

pub(super) fn session() -> j::SessionDefine {
    j::SessionDefine {
        comp_id: fill_text(CLIENT.as_bytes()).expect("short"),
        account: fill_text(CLIENT.as_bytes()).expect("short"),
        protocol: Protocol::Fix44.into(),
        ..j::SessionDefine::ZERO
    }
}

pub(super) fn directory() -> Directory {
    let mut directory = Directory::default();
    directory.learn(&Event::of(&j::SessionDefined {
        session: 1.into(),
        comp_id: session().comp_id,
        protocol: Protocol::Fix44.into(),
    }));
    directory.learn(&Event::of(&InstrumentDefinition {
        instrument: 1.into(),
        symbol: fill_text(b"ACME").expect("short"),
        ..InstrumentDefinition::ZERO
    }));
    directory
}

/// An engine with this session and one instrument, and its responses.
struct Venue {
    engine: Engine,
    directory: Directory,
    /// Client numbers that got a response by a Reject.
    rejected: HashSet<(u32, u64)>,
    /// ClOrdIDs of accepted orders.
    accepted: HashSet<[u8; 36]>,
    /// Generation and number of our last message.
    last: (u32, u64),
    responses: Responses,
    is_closed: bool,
    version: FixVersion,
}

/// Each number gets its response at most once, each order is accepted at most once, our own numbers
/// have no gap, and every response is a FIX message that we would accept ourselves.
pub(super) fn responses_to(version: FixVersion, slots: &[Vec<u8>]) -> Responses {
    let mut venue = Venue { version, ..Venue::new() };
    let mut ring = Kept::default();
    let (mut scanner, directory) = (Scanner::new(), directory());
    let mut slot = Slot::EMPTY;
    logged_on_in(version, &mut shared(&mut scanner, &mut slot, &directory), &mut ring);
    ring.split();
    for slot in ring.slots.iter().chain(slots) {
        venue.apply(slot);
        if venue.is_closed {
            break; // The gateway reads no more of it.
        }
    }
    assert!(venue.last.1 > 0, "the Logon is answered");
    venue.responses
}

/// With the shortest slices, an engine gives the same events if it has no fast path and restarts from
/// a snapshot after every command.
pub fn survives_snapshots(bytes: &[u8]) {
    let (mut ring, mut slot) = (Kept::default(), Slot::EMPTY);
    logged_on(&mut shared(&mut Scanner::new(), &mut slot, &directory()), &mut ring);
    ring.split();
    let mut start = definitions(&session());
    let venue = j::VenueDefine::read(&start[2]).expect("the third definition");
    start[2] = slot_of(&j::VenueDefine { slice_steps: 1.into(), ..venue });
    let (made, tick) = (commands(bytes, |_| usize::MAX, |_| true), slot_of(&j::Tick::ZERO));
    let requests = made.slots.iter().flat_map(|slot| [slot, &tick]);
    let (mut plain, mut restored) = (engine(), engine());
    for slot in start.iter().chain(&ring.slots).chain(requests) {
        let [one, other] = [&mut plain, &mut restored].map(|engine| events_of(engine, slot));
        assert!(one.iter().map(Event::message).eq(other.iter().map(Event::message)));
        let mut snapshot = Vec::new();
        restored.save(&mut |bytes| snapshot.extend_from_slice(bytes));
        restored =
            Engine::restore(*plain.limits(), &snapshot).expect("it loads").without_short_ways();
        assert_eq!(plain.state_hash(), restored.state_hash());
    }
}

fn events_of(engine: &mut Engine, slot: &[u8]) -> Vec<Event> {
    let (seq, mut events) = (engine.seq() + 1, Vec::new());
    engine.begin_batch(seq, NOW_NS);
    assert_eq!(engine.step(&mut events), Step::Done);
    assert_eq!(engine.apply(seq, slot, &mut events), Step::Done);
    engine.end_batch(1, &mut events);
    events
}

/// An engine with room for one client.
pub(super) fn engine() -> Engine {
    Engine::new(Limits {
        sessions_max: 2,
        instruments_max: 2,
        orders_max: 256,
        pages_max: 128,
        accounts_max: 8,
        assets_max: 4,
        finished_kept: 256,
        parked_max: 80,
        hash_seed: 3,
    })
}

/// The first commands of a venue with ACME and this session.
pub(super) fn definitions(session: &j::SessionDefine) -> [Vec<u8>; 5] {
    let venue = j::VenueDefine {
        heartbeat_min_s: 5.into(),
        heartbeat_max_s: 3600.into(),
        ..j::VenueDefine::ZERO
    };
    let instrument = j::InstrumentDefine {
        symbol: fill_text(b"ACME").expect("short"),
        tick_size: Decimal8::new(1_000_000),
        lot_size: Decimal8::new(100_000_000),
        quantity_max: Decimal8::new(100_000_000_000_000),
        price_max: Decimal8::new(500_000_000_000),
        phase: Phase::Continuous.into(),
        ..j::InstrumentDefine::ZERO
    };
    let term = j::TermStarted { term: 1.into(), ..j::TermStarted::ZERO };
    let rules = u32::from(engine::log::RULES_VERSION).into();
    let rules = j::RulesBegin { rules, ..j::RulesBegin::ZERO };
    [slot_of(&term), slot_of(&rules), slot_of(&venue), slot_of(&instrument), slot_of(session)]
}

fn slot_of<M: Message>(message: &M) -> Vec<u8> {
    let mut slot = vec![0; engine::log::command::slot_bytes::<M>()];
    engine::log::command::write_slot(message, &mut slot);
    slot
}

impl Venue {
    fn new() -> Self {
        let mut venue = Self {
            engine: engine(),
            directory: directory(),
            rejected: HashSet::new(),
            accepted: HashSet::new(),
            last: (1, 0),
            responses: Responses::default(),
            is_closed: false,
            version: FixVersion::Fix44,
        };
        definitions(&session()).iter().for_each(|slot| venue.apply(slot));
        venue
    }

    fn apply(&mut self, slot: &[u8]) {
        let events = events_of(&mut self.engine, slot);
        for (at, event) in events.iter().enumerate() {
            self.observe(event, event.has_details().then(|| &events[at - 1]));
        }
    }

    fn observe(&mut self, event: &Event, details: Option<&Event>) {
        self.is_closed |=
            event.get::<j::ConnectionClose>().is_some() || event.get::<j::LogonRefused>().is_some();
        if event.kind() != Some(EventKind::Report) {
            return;
        }
        let (generation, number) = (event.head.generation.get(), event.head.number.get());
        let wanted = if generation == self.last.0 { self.last.1 + 1 } else { 1 };
        assert!(generation >= self.last.0 && number == wanted, "{number} is not {wanted}");
        self.last = (generation, number);
        self.count_answer(event, generation);
        let mut body = self.write(FixVersion::Fix44, (event, details));
        if self.version == FixVersion::Fix44 {
            assert_eq!(check(&Scanner::new().scan(&body)), Ok(()), "{}", body.escape_ascii());
        } else {
            body = self.write(self.version, (event, details));
        }
        self.responses.responses.push(String::from_utf8_lossy(&body).replace('\x01', "|"));
    }

    fn count_answer(&mut self, event: &Event, generation: u32) {
        let responded = if let Some(reject) = event.get::<j::SessionRejectSent>() {
            self.responses.reasons.insert(reject.reason);
            // Messages that are applied or checked whatever their number is may be answered again.
            let any_number = [7, 16, 34, 36, 49, 52, 56, 122];
            let again = reject.ref_tag.get().is_some_and(|tag| any_number.contains(&tag))
                || matches!(reject.ref_msg_type.first(), Some(b'2' | b'4' | b'5' | b'A'));
            (!again).then_some(reject.ref_seq_num.get())
        } else {
            event.get::<oe::BusinessReject>().map(|reject| reject.ref_seq_num.get())
        };
        self.responses.trades += usize::from(event.get::<oe::ExecutionReportTrade>().is_some());
        if let Some(number) = responded {
            assert!(self.rejected.insert((generation, number)), "{number} is rejected twice");
        }
        if let Some(order) = event.get::<oe::ExecutionReportNew>() {
            assert!(self.accepted.insert(order.cl_ord_id), "an order is taken twice");
            self.responses.orders += 1;
        }
    }

    fn write(&self, version: FixVersion, report: (&Event, Option<&Event>)) -> Vec<u8> {
        let envelope = Envelope {
            venue: VENUE.as_bytes(),
            client: CLIENT.as_bytes(),
            resent_at: None,
            log_ahead_ns: 0,
            venue_tags: true,
            garbled: None,
        };
        let mut buffer = [0; codecs::fix::outbound::MESSAGE_BYTES_MAX];
        let written =
            message_in(version, report, &envelope, &self.directory, &mut buffer).expect("it fits");
        let bytes = written.expect("every report is a message");
        let Frame::Message { body, len } = next_of(version, bytes, bytes.len()) else {
            panic!("not a message: {}", bytes.escape_ascii())
        };
        assert_eq!(len, bytes.len());
        body.to_vec()
    }
}

/// The checks above must fail with an engine that accepts the same order again.
pub fn an_order_applied_twice(order: &[u8]) {
    let made = commands(order, |_| usize::MAX, |_| true);
    let mut venue = Venue::new();
    for _ in 0..2 {
        let mut ring = Kept::default();
        let (mut scanner, directory) = (Scanner::new(), directory());
        let mut slot = Slot::EMPTY;
        logged_on(&mut shared(&mut scanner, &mut slot, &directory), &mut ring);
        ring.split();
        // As if the venue had forgotten everything in between.
        venue.engine = Venue::new().engine;
        venue.last = (1, 0);
        ring.slots.iter().chain(&made.slots).for_each(|slot| venue.apply(slot));
    }
}
