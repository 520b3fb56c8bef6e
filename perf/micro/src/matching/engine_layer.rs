//! The layer `engine`: an `engine::Engine` without the rest of the venue.
//!
//! Sessions, 64 by default, each with its own account and firm, send commands as a gateway writes
//! them, in batches of 64. An order belongs to the session `account % sessions`. That session also
//! cancels or replaces it, by OrigClOrdID (41). Reports and feed messages go to a ring of slots.
//! Trades are read from the reports between batches. ClOrdIDs contain the flow's ids, so no lookup
//! is needed. As in a fused venue, the ring is rewound after each batch, and the tables are
//! resident before the engine uses them.

use super::watch::Watch;
use super::{CHUNK_OPS, Layer, Plan, Replaced, SPARE};
use crate::flow::{Flow, Header, Kind, Op, SYMBOLS_MAX, Tape, Trade};
use anyhow::{bail, ensure};
use engine::partition::residency::Residency;
use engine::{
    CommandBuffer, Commands, Conn, Engine, Event, GRANULE_BYTES, LOOK_AHEAD, Limits, SINK_FREE_MIN,
    Sink, Step,
};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::Side;
use sbe_schemas::types::{
    Boolean, CommandHead, Decimal8, Decimal8Null, EventKind, OrdType, PartyRoles, Phase, Protocol,
    SelfTrade, TimeInForce,
};
use std::ops::Range;
use sys::populate;

const BATCH_COMMANDS: u32 = 64;
/// A replace can need two commands.
const BATCHES_MAX: usize = 2 * CHUNK_OPS / BATCH_COMMANDS as usize;
/// As in the demo venue.
const RING_SLOTS: usize = 2048;
/// Finished ClOrdIDs that all sessions together keep, so that more sessions do not need more memory.
const FINISHED_KEPT: u32 = 64 * 4096;
/// 0.0001: notionals stay far below the maximum of a Decimal8.
pub(crate) const TICK: i64 = 10_000;
/// A quantity of 1.
pub(crate) const LOT: i64 = sbe_schemas::units::ONE;
/// Largest OrderQty, above every order of a flow, sweeps included.
const QTY_MAX: i64 = u32::MAX as i64 * LOT;
/// Value of every risk limit: all limits are checked, and none is ever reached.
const NEVER: Decimal8 = Decimal8::new(i64::MAX);
/// Base and quote of every instrument, if accounts are funded.
const ASSETS: [[u8; 8]; 2] = [*b"BASE\0\0\0\0", *b"QUOTE\0\0\0"];
/// The unused default account of a session whose orders name their account.
const DEFAULT_ACCOUNT: [u8; 16] = *b"DEFAULT\0\0\0\0\0\0\0\0\0";
const HEARTBEAT_S: u32 = 3600;
/// 2026-01-05, 09:00 UTC; the day ends at midnight.
const MORNING: u64 = (20_458 * 24 + 9) * 3600 * 1_000_000_000;
/// Time between two batches, so short that no timer is due in a billion operations.
const BATCH_NS: u64 = 10_000;
/// First byte of the ClOrdID of an order, and of a cancel.
const ORDER_NAME: u8 = b'N';
pub(crate) const CANCEL_NAME: u8 = b'C';
const NAME_DIGITS: usize = 10;

/// The capacity that this flow needs, and the owners of its orders.
pub(crate) struct Script {
    header: Header,
    sessions: u16,
    funded: bool,
    names_account: bool,
    limits: Limits,
    /// By id: the session that entered the order, from 0.
    owners: Vec<u16>,
    replaced: Vec<Replaced>,
    /// The lowest and highest price of a flow in which they are more than a factor of two apart. No
    /// market order reaches so far, so each is sent as an IOC order with one of these limits.
    far_ends: Option<[u32; 2]>,
}

/// Receives every batch and its time before the batch is applied.
pub(crate) type BatchLog = Box<dyn FnMut(&CommandBuffer, u64)>;

/// An engine and the clients of its sessions.
pub(crate) struct EngineLayer {
    engine: Engine,
    ring: Ring,
    clients: Clients,
    batches: Vec<CommandBuffer>,
    seq: u64,
    time: u64,
    /// Number of replaces so far.
    replaces: usize,
    /// Receives every batch as well.
    log: Option<BatchLog>,
}

impl Layer for EngineLayer {
    type Script = Script;

    fn script(flow: &Flow, plan: Plan) -> anyhow::Result<Script> {
        let header = flow.header;
        let sessions = plan.sessions;
        let mut owners = vec![0; header.max_id as usize + 1];
        for op in &flow.ops {
            let owner = match op.old_id() {
                Some(id) => owners[id as usize],
                None => (op.account % u32::from(sessions)) as u16,
            };
            if let Some(id) = op.new_id() {
                owners[id as usize] = owner;
            }
        }
        let prices = flow.ops.iter().filter(|op| op.new_id().is_some() && op.kind != Kind::Market);
        let prices = prices.map(|op| op.price);
        let ends = [prices.clone().min(), prices.max()].map(Option::unwrap_or_default);
        let far_ends = Some(ends).filter(|[low, high]| *high / 2 >= *low);
        let limits = Limits {
            sessions_max: usize::from(sessions),
            instruments_max: header.symbols as usize,
            orders_max: plan.most.orders + SPARE,
            pages_max: plan.most.prices + SPARE,
            accounts_max: usize::from(sessions) * (1 + usize::from(plan.names_account)),
            assets_max: ASSETS.len(),
            finished_kept: finished_kept(sessions),
            parked_max: 64,
            hash_seed: 0x9E37_79B9_7F4A_7C15,
        };
        Ok(Script {
            far_ends,
            header,
            sessions,
            funded: plan.funded,
            names_account: plan.names_account,
            limits,
            owners,
            replaced: plan.replaced,
        })
    }

    fn new(script: &Script) -> anyhow::Result<Self> {
        Self::make(script, None, None)
    }

    fn replay<W: Watch>(
        &mut self,
        flow: &Flow,
        script: &Script,
        ops: Range<usize>,
        watch: &mut W,
        tape: &mut Tape,
    ) -> anyhow::Result<()> {
        for chunk in flow.ops[ops].chunks(CHUNK_OPS) {
            let batches = self.write(script, chunk)?;
            for at in 0..batches {
                self.apply(at, watch, tape)?;
                self.ring.read(tape)?;
                self.ring.rewind();
            }
        }
        Ok(())
    }
}

impl EngineLayer {
    /// The same; every batch also goes to `log` before it is applied.
    pub(crate) fn with_log(script: &Script, log: BatchLog) -> anyhow::Result<Self> {
        Self::make(script, Some(log), None)
    }

    /// The same; the layer also keeps all feed messages, from the definition of the venue on.
    pub(crate) fn that_hears(script: &Script) -> anyhow::Result<Self> {
        Self::make(script, None, Some(Vec::new()))
    }

    /// The feed messages, and the ends of batches, since the last call.
    pub(crate) fn take_feed_events(&mut self) -> Vec<Event> {
        self.ring.feed_events.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// The engine in its current state.
    pub(crate) fn engine(&self) -> &Engine {
        &self.engine
    }

    fn make(
        script: &Script,
        log: Option<BatchLog>,
        received: Option<Vec<Event>>,
    ) -> anyhow::Result<Self> {
        let mut layer = Self {
            engine: Engine::new(script.limits),
            ring: Ring { feed_events: received, ..Ring::new() },
            clients: Clients::new(script),
            batches: (0..BATCHES_MAX).map(|_| CommandBuffer::new()).collect(),
            seq: 1,
            time: MORNING,
            replaces: 0,
            log,
        };
        layer.open(script)?;
        Residency::request_all(&layer.engine, |range| assert!(populate::request(range)));
        populate::await_requests();
        Ok(layer)
    }

    /// Defines the venue and logs all sessions on.
    fn open(&mut self, script: &Script) -> anyhow::Result<()> {
        let Script { header, sessions, funded, .. } = *script;
        self.send(&j::TermStarted { term: 1.into(), ..j::TermStarted::ZERO })?;
        let rules = u32::from(engine::log::RULES_VERSION).into();
        self.send(&j::RulesBegin { rules, ..j::RulesBegin::ZERO })?;
        self.send(&venue())?;
        for session in 1..=u32::from(sessions) {
            self.send(&firm(session))?;
            let funded = if funded { Boolean::True } else { Boolean::False }.into();
            self.send(&j::AccountDefine { funded, ..account(session) })?;
            let mut define = session_of(session);
            if script.names_account {
                define.account = DEFAULT_ACCOUNT;
                self.send(&j::AccountDefine { account: DEFAULT_ACCOUNT, ..account(session) })?;
            }
            self.send(&define)?;
        }
        for symbol in 0..header.symbols {
            let [base, quote] = if funded { ASSETS } else { Default::default() };
            self.send(&j::InstrumentDefine {
                base,
                quote,
                ..instrument(symbol, header.max_price)
            })?;
        }
        if funded {
            for session in 1..=u32::from(sessions) {
                ASSETS.into_iter().try_for_each(|asset| self.send(&deposit(session, asset)))?;
            }
        }
        self.send(&j::TermReady { ..j::TermReady::ZERO })?;
        let already = self.ring.logons;
        for session in 0..sessions {
            let head = self.clients.head(session, self.time);
            let heartbeat_s = HEARTBEAT_S.into();
            self.send(&j::Logon { head, heartbeat_s, ..j::Logon::ZERO })?;
        }
        let logons = self.ring.logons - already;
        ensure!(logons == u32::from(sessions), "the engine let in {logons} of {sessions} sessions");
        Ok(())
    }

    /// Applies a batch of one command.
    fn send<M: Message>(&mut self, message: &M) -> anyhow::Result<()> {
        self.batches[0].clear();
        push(&mut self.batches[0], message);
        let mut nobody_asks = super::watch::Total::default();
        self.apply(0, &mut nobody_asks, &mut Tape::default())?;
        self.ring.read(&mut Tape::default())
    }

    /// Writes the commands for these operations. Returns the number of batches that they fill.
    fn write(&mut self, script: &Script, ops: &[Op]) -> anyhow::Result<usize> {
        let mut at = 0;
        self.batches[at].clear();
        for op in ops {
            let replaced = self.next_replaced(script, op)?;
            let commands = if replaced == Some(Replaced::ByCancelAndNew) { 2 } else { 1 };
            if self.batches[at].count() + commands > BATCH_COMMANDS {
                at += 1;
                self.batches[at].clear();
            }
            self.write_one(script, at, op, replaced);
        }
        Ok(at + 1)
    }

    fn next_replaced(&mut self, script: &Script, op: &Op) -> anyhow::Result<Option<Replaced>> {
        if op.kind != Kind::Replace {
            return Ok(None);
        }
        let Some(replaced) = script.replaced.get(self.replaces) else {
            bail!("replace {} is not in the script", self.replaces);
        };
        self.replaces += 1;
        Ok(Some(*replaced))
    }

    fn write_one(&mut self, script: &Script, at: usize, op: &Op, replaced: Option<Replaced>) {
        let to = &mut self.batches[at];
        let clients = &mut self.clients;
        let time = self.time;
        let id = op.old_id().or(op.new_id()).expect("an operation is about an order");
        let owner = script.owners[id as usize];
        match (op.kind, replaced) {
            (Kind::Cancel, _) => push(to, &clients.cancel(owner, op, time)),
            (_, Some(Replaced::ByReplace { total })) => {
                push(to, &clients.replace(owner, op, total, time));
            }
            (_, Some(Replaced::ByCancelAndNew)) => {
                push(to, &clients.cancel(owner, op, time));
                push(to, &clients.order(owner, op, time));
            }
            (_, None) => push(to, &clients.order(owner, op, time)),
        }
    }

    /// Applies one batch as a partition does. The timer stops only while the ring is read.
    #[inline(never)] // Callgrind finds it by its name.
    fn apply<W: Watch>(&mut self, at: usize, watch: &mut W, tape: &mut Tape) -> anyhow::Result<()> {
        let Self { engine, ring, batches, .. } = self;
        let batch = &batches[at];
        if let Some(log) = &mut self.log {
            log(batch, self.time);
        }
        watch.start();
        engine.begin_batch(self.seq, self.time);
        let mut commands = Commands::new(batch.bytes());
        if W::TIMES_EACH {
            apply_one_by_one(engine, &mut self.seq, commands, ring, watch, tape)?;
        } else {
            while engine.apply_commands(&mut self.seq, &mut commands, ring) == Step::More {
                make_room(ring, watch, tape)?;
            }
        }
        make_room(ring, watch, tape)?;
        engine.end_batch(batch.count(), ring);
        watch.stop();
        self.time += BATCH_NS;
        Ok(())
    }
}

/// Applies the commands of a batch and marks each for the timer.
fn apply_one_by_one<W: Watch>(
    engine: &mut Engine,
    seq: &mut u64,
    commands: Commands<'_>,
    ring: &mut Ring,
    watch: &mut W,
    tape: &mut Tape,
) -> anyhow::Result<()> {
    while engine.step(ring) == Step::More {
        make_room(ring, watch, tape)?;
    }
    let mut ahead = commands.clone();
    for (at, command) in commands.enumerate() {
        if at % LOOK_AHEAD == 0 {
            engine.look_ahead(&mut ahead);
        }
        make_room(ring, watch, tape)?;
        watch.start_one();
        let mut step = engine.apply(*seq, command, ring);
        watch.stop_one();
        while step == Step::More {
            make_room(ring, watch, tape)?;
            watch.start_one();
            step = engine.step(ring);
            watch.stop_one();
        }
        watch.end_one();
        *seq += 1;
    }
    Ok(())
}

/// Length of the ClOrdID history of each session.
pub(crate) fn finished_kept(sessions: u16) -> u32 {
    (FINISHED_KEPT / u32::from(sessions)).min(4096)
}

/// Reads the ring if it has too few free slots for the engine to continue.
fn make_room<W: Watch>(ring: &mut Ring, watch: &mut W, tape: &mut Tape) -> anyhow::Result<()> {
    if ring.free() >= SINK_FREE_MIN {
        return Ok(());
    }
    watch.stop();
    let read = ring.read(tape);
    watch.start();
    read
}

fn push<M: Message>(batch: &mut CommandBuffer, message: &M) {
    const { assert!(size_of::<M>() + 2 * GRANULE_BYTES < 1024) };
    assert!(batch.push(message), "{BATCH_COMMANDS} commands of less than a KiB fit a batch");
}

/// The clients of all sessions: sequence numbers, ClOrdIDs, messages.
struct Clients {
    /// Next MsgSeqNum (34) of each session.
    numbers: Vec<u64>,
    /// Cancels sent so far, over all sessions.
    cancels: u64,
    /// By session: what each of its orders says about account and Parties.
    blank_orders: Vec<j::NewOrder>,
    far_ends: Option<[u32; 2]>,
}

impl Clients {
    fn new(script: &Script) -> Self {
        let blank_order = |session: u32| match script.names_account {
            true => j::NewOrder {
                account: account_text(session),
                party_firm: session.into(),
                party_user: session.into(),
                parties: PartyRoles::ENTERING_TRADER,
                ..j::NewOrder::ZERO
            },
            false => j::NewOrder::ZERO,
        };
        let blank_orders = (1..=script.sessions.into()).map(blank_order).collect();
        Self {
            numbers: vec![1; usize::from(script.sessions)],
            cancels: 0,
            blank_orders,
            far_ends: script.far_ends,
        }
    }

    /// The header that a gateway would write, with the verdict Fine.
    fn head(&mut self, session: u16, time: u64) -> CommandHead {
        let number = &mut self.numbers[usize::from(session)];
        let conn = Conn { gateway: 1, slot: session, generation: 1 };
        let head = CommandHead {
            session: (u32::from(session) + 1).into(),
            gateway: conn.gateway.into(),
            slot: conn.slot.into(),
            conn_generation: conn.generation.into(),
            msg_seq_num: (*number).into(),
            received: time.into(),
            ..CommandHead::ZERO
        };
        *number += 1;
        head
    }

    /// The command for a NewOrderSingle (D).
    fn order(&mut self, session: u16, op: &Op, time: u64) -> j::NewOrder {
        let (ord_type, price, time_in_force) = match op.kind {
            Kind::Market => {
                let limit = self.far_ends.map(|ends| ends[usize::from(op.side == Side::Buy)]);
                let ord_type = if limit.is_some() { OrdType::Limit } else { OrdType::Market };
                (ord_type, limit, TimeInForce::ImmediateOrCancel)
            }
            Kind::Ioc => (OrdType::Limit, Some(op.price), TimeInForce::ImmediateOrCancel),
            _ => (OrdType::Limit, Some(op.price), TimeInForce::GoodTillCancel),
        };
        j::NewOrder {
            head: self.head(session, time),
            cl_ord_id: name(ORDER_NAME, u64::from(op.new_id().expect("an order enters"))),
            instrument: (u32::from(op.symbol) + 1).into(),
            side: op.side.into(),
            ord_type: ord_type.into(),
            time_in_force: time_in_force.into(),
            unsupported: Boolean::False.into(),
            price: Decimal8Null::new(price.map(price_of)),
            order_qty: qty_of(u64::from(op.qty)),
            symbol: symbol_text(u32::from(op.symbol)),
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
            min_qty: Decimal8Null::NULL,
            ..self.blank_orders[usize::from(session)]
        }
    }

    /// The command for an OrderCancelRequest (F).
    fn cancel(&mut self, session: u16, op: &Op, time: u64) -> j::CancelOrder {
        self.cancels += 1;
        j::CancelOrder {
            head: self.head(session, time),
            cl_ord_id: name(CANCEL_NAME, self.cancels),
            orig_cl_ord_id: name(ORDER_NAME, u64::from(op.id)),
            instrument: (u32::from(op.symbol) + 1).into(),
            side: op.side.into(),
            ..j::CancelOrder::ZERO
        }
    }

    /// The command for an OrderCancelReplaceRequest (G); `total` is OrderQty (38) in lots.
    fn replace(&mut self, session: u16, op: &Op, total: u64, time: u64) -> j::ReplaceOrder {
        j::ReplaceOrder {
            head: self.head(session, time),
            cl_ord_id: name(ORDER_NAME, u64::from(op.id2)),
            orig_cl_ord_id: name(ORDER_NAME, u64::from(op.id)),
            instrument: (u32::from(op.symbol) + 1).into(),
            side: op.side.into(),
            ord_type: OrdType::Limit.into(),
            time_in_force: TimeInForce::GoodTillCancel.into(),
            unsupported: Boolean::False.into(),
            price: Decimal8Null::new(Some(price_of(op.price))),
            order_qty: qty_of(total),
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
            ..j::ReplaceOrder::ZERO
        }
    }
}

fn price_of(ticks: u32) -> i64 {
    i64::from(ticks) * TICK
}

/// Lots as a quantity. If it is too large for a Decimal8, the engine rejects the result.
fn qty_of(lots: u64) -> Decimal8 {
    Decimal8::new(i64::try_from(lots).unwrap_or(i64::MAX).saturating_mul(LOT))
}

/// A ClOrdID of fixed length that contains a number.
pub(crate) fn name(kind: u8, mut number: u64) -> [u8; 36] {
    let mut name = [0; 36];
    name[0] = kind;
    for digit in name[1..=NAME_DIGITS].iter_mut().rev() {
        *digit = b'0' + (number % 10) as u8;
        number /= 10;
    }
    name
}

/// The flow's id in the ClOrdID of an order.
fn id_of(name: &[u8; 36]) -> Option<u32> {
    let digits = name.strip_prefix(&[ORDER_NAME])?.get(..NAME_DIGITS)?;
    digits.iter().try_fold(0u32, |id, digit| {
        let digit = digit.checked_sub(b'0').filter(|digit| *digit < 10)?;
        id.checked_mul(10)?.checked_add(u32::from(digit))
    })
}

fn symbol_text(symbol: u32) -> [u8; 16] {
    const { assert!(SYMBOLS_MAX < 100_000) };
    fill_text(format!("S{symbol:05}").as_bytes()).expect("six characters")
}

fn venue() -> j::VenueDefine {
    j::VenueDefine {
        day_end_ns: 0.into(),
        heartbeat_min_s: 1.into(),
        heartbeat_max_s: HEARTBEAT_S.into(),
        // The reference matcher has no limits: its last orders sweep whole books.
        fills_max: u32::MAX.into(),
        slice_steps: u32::MAX.into(),
        ..j::VenueDefine::ZERO
    }
}

pub(crate) fn firm(firm: u32) -> j::FirmDefine {
    j::FirmDefine {
        firm: firm.into(),
        open_orders_max: u32::MAX.into(),
        open_notional_max: NEVER,
        position_max: NEVER,
        ..j::FirmDefine::ZERO
    }
}

pub(crate) fn account(session: u32) -> j::AccountDefine {
    j::AccountDefine {
        account: account_text(session),
        firm: session.into(),
        open_orders_max: u32::MAX.into(),
        open_notional_max: NEVER,
        position_max: NEVER,
        funded: Boolean::False.into(),
        ..j::AccountDefine::ZERO
    }
}

/// More than any flow needs.
fn deposit(session: u32, asset: [u8; 8]) -> j::Transfer {
    let account = account_text(session);
    let amount = Decimal8::new(i64::MAX / 2);
    j::Transfer { account, firm: session.into(), asset, amount, ..j::Transfer::ZERO }
}

fn session_of(session: u32) -> j::SessionDefine {
    j::SessionDefine {
        comp_id: fill_text(format!("CLIENT{session}").as_bytes()).expect("eight characters"),
        account: account_text(session),
        user: session.into(),
        firm: session.into(),
        protocol: Protocol::Fix44.into(),
        self_trade: SelfTrade::Allow.into(),
        ..j::SessionDefine::ZERO
    }
}

fn account_text(session: u32) -> [u8; 16] {
    fill_text(format!("ACCOUNT{session}").as_bytes()).expect("nine characters")
}

/// An instrument without bands and balances. Every replace loses its place in the queue.
fn instrument(symbol: u32, max_price: u32) -> j::InstrumentDefine {
    j::InstrumentDefine {
        symbol: symbol_text(symbol),
        tick_size: Decimal8::new(TICK),
        lot_size: Decimal8::new(LOT),
        quantity_max: Decimal8::new(QTY_MAX),
        price_max: Decimal8::new(price_of(max_price.max(1 << 16))),
        protection_bps: 10_000.into(),
        replace_loses_place: Boolean::True.into(),
        phase: Phase::Continuous.into(),
        ..j::InstrumentDefine::ZERO
    }
}

/// Slots for events, reused in a ring. A slot is reused only after it has been read.
struct Ring {
    slots: Vec<Event>,
    written: u64,
    read: u64,
    logons: u32,
    /// TradeID and flow id of a trade's resting order, until the report of the other side comes.
    maker: Option<(u64, u32)>,
    /// The feed messages, if they are kept.
    feed_events: Option<Vec<Event>>,
}

impl Ring {
    fn new() -> Self {
        let empty = Event::of(&j::BatchEnd { commands: 0.into() });
        let slots = vec![empty; RING_SLOTS];
        Self { slots, written: 0, read: 0, logons: 0, maker: None, feed_events: None }
    }

    /// Begins again at the first slot, which is still in the cache. All events must have been read.
    fn rewind(&mut self) {
        self.written = 0;
        self.read = 0;
    }

    /// Reads the new events and records their trades.
    fn read(&mut self, tape: &mut Tape) -> anyhow::Result<()> {
        while self.read < self.written {
            let event = &self.slots[self.read as usize % RING_SLOTS];
            self.read += 1;
            if let Some(received) = &mut self.feed_events
                && matches!(event.kind(), Some(EventKind::Market | EventKind::Control))
            {
                received.push(*event);
            }
            if let Some(report) = event.get::<oe::ExecutionReportTrade>() {
                let reported = (report.trade_id.get(), id_of(&report.cl_ord_id));
                let (trade_id, Some(id)) = reported else { bail!("a trade of an unknown name") };
                if report.aggressor == 0 {
                    self.maker = Some((trade_id, id));
                    continue;
                }
                let maker = self.maker.take().filter(|maker| maker.0 == trade_id);
                let Some((_, maker)) = maker else { bail!("trade {trade_id} has one side") };
                let price = (report.last_px.get() / TICK) as u32;
                let qty = (report.last_qty.get() / LOT) as u32;
                tape.add(Trade { maker, taker: id, price, qty });
            } else if let Some(rejected) = event.get::<oe::ExecutionReportRejected>() {
                let order = String::from_utf8_lossy(&rejected.cl_ord_id[..=NAME_DIGITS]);
                bail!("the engine rejects order {order}: reason {:?}", rejected.reason.known());
            } else if event.get::<j::LogonAccepted>().is_some() {
                self.logons += 1;
            }
        }
        Ok(())
    }
}

impl Sink for Ring {
    fn free(&mut self) -> usize {
        RING_SLOTS - (self.written - self.read) as usize
    }

    fn slot(&mut self) -> &mut Event {
        &mut self.slots[self.written as usize % RING_SLOTS]
    }

    fn publish(&mut self) {
        self.written += 1;
    }

    fn free_slots(&mut self) -> &mut [Event] {
        let first = self.written as usize % RING_SLOTS;
        let free = self.free();
        &mut self.slots[first..RING_SLOTS.min(first + free)]
    }

    fn publish_slots(&mut self, count: usize) {
        self.written += count as u64;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_holds_its_id() {
        for id in [1, 9, 10, 1_000_000, u32::MAX] {
            assert_eq!(id_of(&name(ORDER_NAME, u64::from(id))), Some(id));
        }
        assert_eq!(id_of(&name(CANCEL_NAME, 1)), None);
        assert_eq!(id_of(b"N000000000x\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"), None);
        assert_eq!(id_of(&[0; 36]), None);
    }
}
