//! The simulated venue: all real parts except the kernel, on one thread, over several lives. Its
//! storage is a [`Store`]: `fake.rs` or `real.rs`.

use crate::stop::caught;
use crate::venue::abuser::{self, ABUSERS, Abuser};
use crate::venue::checks;
use crate::venue::client::{self, CLIENTS, Client, LISTENERS};
use crate::venue::history::{Batch, End, History, ReadWitness, Start, Witness};
use acceptors::admission::transport_limits;
use acceptors::auth::{Checker, Secret, auth_way};
use acceptors::back_pressure::{Health, StallWatch};
use acceptors::command_ring::CommandReceivers;
use acceptors::order_entry::connection::{ConnectionLimits, WireProtocol};
use acceptors::order_entry::{Gateway, Settings};
use argon2::{Algorithm, Argon2, Params, PasswordHasher, Version};
use codecs::trading_day::TradingDay;
use engine::log::simulated::Dice;
use engine::{Engine, Event, Limits, Log, Partition, ReferenceData};
use feed::publisher::{Lines, Publisher};
use marketdata::packer::Packer;
use net::stream::sim::SimNet;
use net::{StreamTransport, TransportLimits};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Decimal8, Phase, Protocol};
use std::cell::RefCell;
use std::collections::HashMap;
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use storage::derived::feed_history::{HistoryReader, Limit, Stored};
use storage::derived::outbox::Outboxes;
use storage::derived::shadow_engine::{DerivedStores, ShadowEngine, Source, outbox_way};
use sys::fs::sim_disk::SimDisk;
use sys::threads::event_ring::{EventWriter, event_ring};
use zerocopy::FromZeros;

const START_NS: u64 = 1_700_000_000_000_000_000;
const CONNECTIONS_MAX: u16 = 16;
/// A log without progress for this time is stalled, and clients are not read.
const STALL_NS: u64 = 10_000_000;
/// Five steps share a packet of the feed, in a quarter of the lives.
const PACING_NS: u64 = 5_000_000;

/// Events of a run. Chances are per step, out of 1000.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    /// Steps with trading; after them all clients catch up.
    pub steps: u64,
    /// A connection is cut.
    pub cut: u64,
    /// Time jumps by seconds.
    pub jump: u64,
    /// The process is killed.
    pub crash: u64,
    /// The process is killed once, right after this sequence was applied.
    pub crash_after: Option<u64>,
    /// Slots of the event ring.
    pub event_slots: usize,
    /// Hostile clients take part.
    pub abuse: bool,
}

impl Default for Plan {
    fn default() -> Self {
        Self {
            steps: 1000,
            cut: 0,
            jump: 0,
            crash: 0,
            crash_after: None,
            event_slots: 1024,
            abuse: false,
        }
    }
}

/// Storage that outlives a process.
pub trait Store {
    type Log: Log;
    type Source: Source;

    /// Starts a process on the stored data. `history` serves to judge what it finds.
    fn begin(&mut self, history: &History) -> Result<Begun<Self::Log, Self::Source>, String>;

    /// Does one step of the work that threads and rings do for the log.
    fn carry(&mut self, log: &mut Self::Log) -> Result<(), String>;

    /// Lets the shadow engine read the committed batches.
    fn show(&mut self, log: &Self::Log);

    /// Is data on its way to the device?
    fn is_busy(&self, log: &Self::Log) -> bool;

    /// The process has died; `None`: it had no log yet.
    fn end(&mut self, log: Option<Self::Log>);

    /// Judges the last message of a process.
    fn judge(&mut self, said: &str) -> Verdict;

    /// Output of `Engine::save` in the snapshot of this sequence, if there is one.
    fn snapshot(&self, seq: u64) -> Option<Vec<u8>>;

    /// Disk with all files.
    fn disk(&self) -> SimDisk;

    /// Data was damaged or lost, so derived files may have started again.
    fn has_damage(&self) -> bool;

    /// No more faults from now on.
    fn calm(&mut self, log: Option<&mut Self::Log>);
}

/// Judgement of a process that stops or does not start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Expected, because a fault was planned. The next life starts.
    Planned,
    /// Expected, because stored data was damaged. The run ends here.
    Damaged,
    /// A bug.
    Wrong,
}

/// Parts with which a process starts.
pub struct Begun<L, S> {
    pub log: L,
    pub source: S,
    pub shadow: Engine,
    pub outboxes: Outboxes<SimDisk>,
    pub keeping: DerivedStores<SimDisk>,
    pub start: Start,
}

pub fn limits() -> Limits {
    Limits {
        sessions_max: 8,
        instruments_max: 4,
        orders_max: 512,
        pages_max: 256,
        accounts_max: 32,
        assets_max: 4,
        finished_kept: 64,
        parked_max: 128,
        hash_seed: 5,
    }
}

/// Sessions, as a configuration defines them.
#[derive(Clone)]
pub struct Cast {
    pub reference_data: ReferenceData,
    pub secrets: HashMap<[u8; 24], Secret>,
    /// CompID of the venue.
    pub venue: String,
}

/// Sessions of the random clients, and of hostile ones if there are any.
pub fn random_cast(abusers: usize) -> Cast {
    let instruments = ["ACME", "BTC-USD"].map(|symbol| j::InstrumentDefine {
        symbol: fill_text(symbol.as_bytes()).unwrap(),
        tick_size: Decimal8::new(1_000_000),
        lot_size: Decimal8::new(100_000_000),
        quantity_max: Decimal8::new(100_000_000_000_000),
        // All clients trade around 10. Without a price limit each start would spend most of its
        // time on memory for prices that never occur.
        price_max: Decimal8::new(1000 * 100_000_000),
        phase: Phase::Continuous.into(),
        ..j::InstrumentDefine::ZERO
    });
    let session = |comp_id: String, protocol: Protocol| j::SessionDefine {
        comp_id: fill_text(comp_id.as_bytes()).unwrap(),
        protocol: protocol.into(),
        ..j::SessionDefine::ZERO
    };
    let healthy = (0..CLIENTS).map(|n| session(client::comp_id(n), protocol(n)));
    let others = (0..abusers).map(|n| session(abuser::comp_id(n), Protocol::Fix44));
    let venue = j::VenueDefine {
        heartbeat_min_s: 1.into(),
        heartbeat_max_s: 60.into(),
        ..j::VenueDefine::ZERO
    };
    let reference_data = ReferenceData {
        venue,
        instruments: instruments.to_vec(),
        sessions: healthy.chain(others).collect(),
        ..ReferenceData::default()
    };
    Cast { reference_data, secrets: secrets(), venue: "VENUE".into() }
}

/// Stores every published packet.
#[derive(Default)]
pub struct Wire(Vec<Vec<u8>>);

impl Lines for Wire {
    fn send(&mut self, packet: &[u8]) {
        self.0.push(packet.to_vec());
    }
}

/// A life of the process.
struct Life<S: Store> {
    net: SimNet,
    gateway: Gateway,
    partition: Partition<Witness<S::Log>>,
    rings: CommandReceivers,
    events: EventWriter<Event>,
    publisher: Publisher<Wire>,
    shadow_engine: ShadowEngine<ReadWitness<S::Source>, SimDisk>,
    /// Batches read by the shadow engine.
    read: Rc<RefCell<Vec<Batch>>>,
    checker: Checker,
    checkpoints: rtrb::Producer<(u64, u64)>,
    released: Arc<AtomicU64>,
    stall: StallWatch,
    health: Arc<Health>,
}

/// Result of a successful run.
pub struct Ended<S> {
    /// Last sequence.
    pub seq: u64,
    /// Longest wait of an ordinary client for an answer.
    pub slowest_answer_ns: u64,
    /// Messages and pieces of garbage from hostile clients.
    pub harm: u64,
    /// Damage was found and the venue stays down: message of the start.
    pub damaged: Option<String>,
    pub history: History,
    pub store: S,
}

pub struct World<S: Store> {
    plan: Plan,
    dice: Dice,
    now: u64,
    store: S,
    life: Option<Life<S>>,
    cast: Cast,
    clients: Vec<Box<dyn Client>>,
    abusers: Vec<Abuser>,
    history: History,
    damaged: Option<String>,
}

impl<S: Store> World<S> {
    pub fn new(seed: u64, plan: Plan, store: S) -> Self {
        Self {
            plan,
            dice: Dice(seed),
            now: START_NS,
            store,
            life: None,
            cast: random_cast(if plan.abuse { ABUSERS } else { 0 }),
            clients: client::all(seed),
            abusers: if plan.abuse { abuser::all(seed) } else { Vec::new() },
            history: History::default(),
            damaged: None,
        }
    }

    /// Runs the plan, lets all clients catch up, and checks everything.
    pub fn run(mut self) -> Result<Ended<S>, String> {
        let played = caught(|| self.play());
        self.life = None;
        self.history.clients = self.clients.iter().map(|client| client.told().clone()).collect();
        played.and_then(|()| caught(|| checks::all(&self.history)))?;
        let seq = self.history.committed_seq();
        let slowest = self.clients.iter().map(|client| client.slowest_answer_ns()).max();
        Ok(Ended {
            seq,
            slowest_answer_ns: slowest.unwrap_or(0),
            harm: self.abusers.iter().map(Abuser::sent).sum(),
            damaged: self.damaged,
            history: self.history,
            store: self.store,
        })
    }

    fn play(&mut self) -> Result<(), String> {
        let mut crash_after = self.plan.crash_after;
        for _ in 0..self.plan.steps {
            self.step(true)?;
            self.misfortune();
            if self.damaged.is_some() {
                return Ok(());
            }
            if crash_after.is_some_and(|seq| self.seq() >= seq) {
                crash_after = None;
                self.end_life();
            }
        }
        self.settle()
    }

    fn seq(&self) -> u64 {
        self.life.as_ref().map_or(0, |life| life.partition.engine().seq())
    }

    fn misfortune(&mut self) {
        let (dice, plan) = (&mut self.dice, &self.plan);
        if dice.hits(plan.cut)
            && let Some(life) = &self.life
        {
            let who = dice.below(CLIENTS as u64) as usize;
            self.clients[who].cut(&life.net, dice);
        }
        if dice.hits(plan.jump) {
            self.now += 1_000_000_000 * (1 + dice.below(40));
        }
        if dice.hits(plan.crash) {
            self.end_life();
        }
    }

    /// Runs one millisecond of a life, or of a start.
    fn step(&mut self, trading: bool) -> Result<(), String> {
        self.now += 1_000_000;
        let done = match &self.life {
            Some(_) => caught(|| self.live(trading)),
            None => caught(|| self.begin_life()),
        };
        let Err(said) = done else { return Ok(()) };
        match self.store.judge(&said) {
            Verdict::Planned => {}
            Verdict::Damaged => self.damaged = Some(said),
            Verdict::Wrong => return Err(said),
        }
        self.end_life();
        Ok(())
    }

    /// Starts the process on the stored data.
    fn begin_life(&mut self) -> Result<(), String> {
        let begun = self.store.begin(&self.history)?;
        self.history.starts.push(begun.start);
        self.keep_snapshot(begun.start.from);
        let number = self.history.starts.len();
        let (seed, slots) = (self.dice.roll(), self.plan.event_slots);
        self.life = Some(Life::new(begun, number, seed, slots, &self.cast));
        self.clients.iter_mut().for_each(|client| client.begin_life(number));
        Ok(())
    }

    /// The process has died, by itself or by `kill -9`. Sent data still arrives.
    fn end_life(&mut self) {
        let Some(mut life) = self.life.take() else { return self.store.end(None) };
        self.take_what_left(&mut life);
        for client in &mut self.clients {
            client.hear(self.now, &life.net);
            client.lost();
        }
        self.abusers.iter_mut().for_each(|abuser| abuser.leave(None));
        self.store.end(Some(life.partition.into_log().log));
    }

    fn live(&mut self, trading: bool) -> Result<(), String> {
        let mut life = self.life.take().expect("a process runs");
        // The life is put back even after a panic, so that it can be ended properly.
        let lived = caught(|| self.turn(&mut life, trading));
        self.take_what_left(&mut life);
        self.life = Some(life);
        lived
    }

    fn turn(&mut self, life: &mut Life<S>, trading: bool) -> Result<(), String> {
        let now = self.now;
        life.net.advance(Duration::from_millis(1));
        for client in &mut self.clients {
            client.turn(now, &life.net, &mut self.dice, trading);
        }
        for abuser in &mut self.abusers {
            match trading {
                true => abuser.turn(now, &life.net),
                false => abuser.leave(Some(&life.net)),
            }
        }
        // The order of `run_fused`.
        life.gateway.receive(now);
        while life.checker.turn() {}
        self.store.carry(&mut life.partition.log_mut().log)?;
        life.decide(now);
        let waits = !life.partition.is_idle() || self.store.is_busy(&life.partition.log().log);
        life.stall.look(now, life.partition.engine().seq(), waits, &life.health);
        self.store.carry(&mut life.partition.log_mut().log)?;
        life.gateway.respond(now);
        life.publisher.turn(now);
        // The shadow engine lags behind: it does not get everything at once.
        if self.dice.hits(500) {
            self.store.show(&life.partition.log().log);
            life.shadow_engine.turn().map_err(|stop| stop.to_string())?;
            self.keep_snapshot(life.shadow_engine.engine().seq());
        }
        Ok(())
    }

    /// Records the snapshot of this sequence if it exists and is new.
    fn keep_snapshot(&mut self, seq: u64) {
        if self.history.snapshots.iter().all(|(known, _)| *known != seq)
            && let Some(bytes) = self.store.snapshot(seq)
        {
            self.history.snapshots.push((seq, bytes));
        }
    }

    fn take_what_left(&mut self, life: &mut Life<S>) {
        self.history.batches.append(&mut life.partition.log_mut().handed);
        self.history.read.append(&mut life.read.borrow_mut());
        for packet in life.publisher.lines().0.drain(..) {
            self.history.on_packet(&packet);
        }
    }

    /// Stops new orders and faults, and waits until every client is logged on and has received
    /// everything.
    fn settle(&mut self) -> Result<(), String> {
        self.store.calm(self.life.as_mut().map(|life| &mut life.partition.log_mut().log));
        let mut quiet = 0;
        for _ in 0..60_000 {
            self.step(false)?;
            if self.damaged.is_some() {
                return Ok(());
            }
            quiet = if self.is_settled() { quiet + 1 } else { 0 };
            if quiet == 30 {
                self.history.end = Some(self.look_at_the_end());
                self.history.kept_feed = self.read_kept_feed()?;
                return Ok(());
            }
        }
        let clients: Vec<_> = self.clients.iter().map(|client| client.describe()).collect();
        Err(format!("the venue never settles: {clients:#?}"))
    }

    fn is_settled(&self) -> bool {
        let Some(life) = &self.life else { return false };
        let engine = life.partition.engine();
        let knows_all = |(n, client): (usize, &dyn Client)| {
            client.is_on() && engine.sessions().get(n).is_some_and(|s| client.expects(s.next_out))
        };
        self.clients.iter().map(Box::as_ref).enumerate().all(knows_all)
            && life.partition.is_idle()
            && life.partition.packet_held_until().is_none()
            && !self.store.is_busy(&life.partition.log().log)
            && life.shadow_engine.engine().seq() == engine.seq()
    }

    fn read_kept_feed(&self) -> Result<Vec<(u64, Vec<u8>)>, String> {
        let mut reader = HistoryReader::open(self.store.disk(), Path::new("data"));
        let first = reader.first_seq().map_err(|error| error.to_string())?.unwrap_or(1);
        if first != 1 && !self.store.has_damage() {
            return Err(format!("the feed's history begins with message {first}"));
        }
        let (mut kept, all) = (Vec::new(), Limit { messages: u64::MAX, bytes: usize::MAX });
        let take = |stored: Stored<'_>| kept.push((stored.seq, stored.message.to_vec()));
        reader.read(first, all, take).map_err(|error| error.to_string())?;
        Ok(kept)
    }

    fn look_at_the_end(&self) -> End {
        let life = self.life.as_ref().expect("it is settled");
        let engine = life.partition.engine();
        End {
            seq: engine.seq(),
            event_hash: engine.event_hash(),
            state_hash: engine.state_hash(),
            understudy_hash: life.shadow_engine.engine().state_hash(),
        }
    }
}

/// For tests with other clients: `tests/process/fix_rules`.
#[allow(dead_code, reason = "two test programs share this file")]
impl<S: Store> World<S> {
    /// A world without clients: the test connects and moves the clock.
    pub fn of_cast(seed: u64, cast: Cast, store: S) -> Self {
        Self { cast, clients: Vec::new(), ..Self::new(seed, Plan::default(), store) }
    }

    pub fn now(&self) -> u64 {
        self.now
    }

    /// Network of the process; `None`: there is none.
    pub fn net(&self) -> Option<&SimNet> {
        self.life.as_ref().map(|life| &life.net)
    }

    /// Number of processes so far.
    pub fn lives(&self) -> usize {
        self.history.starts.len()
    }

    /// Runs a millisecond without faults.
    pub fn step_on(&mut self) {
        self.step(true).unwrap_or_else(|error| panic!("{error}"));
    }

    /// Kills the process.
    pub fn crash(&mut self) {
        self.end_life();
    }

    /// Moves the clock without any activity.
    pub fn pass(&mut self, ns: u64) {
        self.now += ns;
    }
}

impl<S: Store> Life<S> {
    fn new(
        begun: Begun<S::Log, S::Source>,
        number: usize,
        seed: u64,
        event_slots: usize,
        cast: &Cast,
    ) -> Self {
        let net = SimNet::new(seed);
        let sizes = TransportLimits {
            receive_bytes: 8192,
            send_bytes: 20_480, // A piece of a Retransmission is written in one go.
            ..TransportLimits::default()
        };
        let mut transport = net.transport(transport_limits(CONNECTIONS_MAX, sizes)).unwrap();
        for port in (9001..).take(LISTENERS.len()) {
            transport.listen(([127, 0, 0, 1], port).into()).unwrap();
        }
        let (outbox_client, outbox_server) = outbox_way(usize::from(CONNECTIONS_MAX));
        let (checkpoints, hot) = rtrb::RingBuffer::new(64);
        let (auth_client, checker) = auth_way(cast.secrets.clone());
        let (events, mut readers) = event_ring(event_slots, 2, Event::new_zeroed());
        let (feed_reader, gateway_reader) = (readers.pop().unwrap(), readers.pop().unwrap());
        let mut rings = CommandReceivers::default();
        let mut gateway = Gateway::new(
            settings(&cast.venue),
            Box::new(transport),
            CONNECTIONS_MAX,
            rings.add(),
            gateway_reader,
            outbox_client,
            auth_client,
        );
        let health = Arc::new(Health::default());
        gateway.set_back_pressure(Arc::clone(&health));
        let Begun { log, source, shadow, outboxes, keeping, .. } = begun;
        let released = Arc::clone(&keeping.released);
        let read = Rc::default();
        let source = ReadWitness { source, life: number, given: Rc::clone(&read) };
        let mut partition =
            Partition::new(limits(), Witness::new(log, number), cast.reference_data.clone());
        let is_paced = seed.is_multiple_of(4);
        partition.pace_feed(if is_paced { PACING_NS } else { 0 });
        Self {
            net,
            gateway,
            partition,
            rings,
            events,
            publisher: Publisher::new(
                feed_reader,
                Packer::new(1, 1).paced(is_paced),
                Wire::default(),
                1_000_000_000,
            ),
            shadow_engine: ShadowEngine::new(
                shadow,
                source,
                outboxes,
                keeping,
                vec![outbox_server],
                hot,
            ),
            read,
            checker,
            checkpoints,
            released,
            stall: StallWatch::new(STALL_NS),
            health,
        }
    }

    /// The engine's part of a turn, as in `server/threads.rs`.
    fn decide(&mut self, now: u64) {
        if self.partition.turn(now, &mut self.rings, &mut self.events) > 0 {
            self.partition.turn(now, &mut self.rings, &mut self.events);
        }
        assert!(self.partition.refused().is_none());
        let released = self.released.swap(0, Ordering::Relaxed);
        if released > 0 {
            self.partition.log_mut().snapshot_taken(released);
        }
        if let Some(checkpoint) = self.partition.take_checkpoint() {
            self.checkpoints.push(checkpoint).unwrap();
        }
    }
}

fn settings(venue: &str) -> Settings {
    Settings {
        venue: venue.into(),
        number: 1,
        limits: ConnectionLimits {
            logon_ns: 10_000_000_000,
            message_bytes_max: 4096,
            sending_time_tolerance_ns: 120_000_000_000,
            timestamp_tolerance_ns: 10_000_000_000,
            rate_soft: 1_000_000,
            rate_hard: 1_000_000,
        },
        slow_ns: 60_000_000_000,
        per_address_max: u16::MAX,
        listeners: LISTENERS
            .map(|width| width.map_or(WireProtocol::Fix, WireProtocol::Sbe))
            .to_vec(),
        venue_tags_for: vec![],
        acting: vec![],
        currencies: HashMap::new(),
        trading_day: TradingDay::default(),
    }
}

fn secrets() -> HashMap<[u8; 24], Secret> {
    static HASH: OnceLock<String> = OnceLock::new();
    let password_hash = HASH.get_or_init(|| {
        let cheap = Params::new(8, 1, 1, None).unwrap();
        let argon = Argon2::new(Algorithm::Argon2id, Version::V0x13, cheap);
        argon.hash_password(b"secret").unwrap().to_string()
    });
    let of = |n| {
        let by_password = Secret::Password { username: None, password_hash: password_hash.clone() };
        let secret = client::width(n).map_or(by_password, |_| Secret::Hmac(client::key(n)));
        (fill_text::<24>(client::comp_id(n).as_bytes()).unwrap(), secret)
    };
    let by_password = Secret::Password { username: None, password_hash: password_hash.clone() };
    let abuser = |n| {
        let comp_id = abuser::comp_id(n);
        (fill_text::<24>(comp_id.as_bytes()).unwrap(), by_password.clone())
    };
    (0..CLIENTS).map(of).chain((0..ABUSERS).map(abuser)).collect()
}

fn protocol(client: usize) -> Protocol {
    if client::width(client).is_some() { Protocol::Sbe } else { Protocol::Fix44 }
}
