//! The simulated venue: all real parts except the kernel, on one thread, over several lives. Its
//! storage is a [`Store`]: `fake.rs` or `real.rs`.

use crate::administration::files::{self, table};
use crate::administration::node::{Caller, Node, Setup};
use crate::administration::operator::Operator;
use crate::administration::{AdminFault, Summary};
use crate::stop::caught;
use crate::venue::abuser::{self, ABUSERS, Abuser};
use crate::venue::checks;
use crate::venue::client::{self, CLIENTS, Client, LISTENERS};
use crate::venue::history::{Batch, End, History, ReadWitness, Start, Witness};
use acceptors::admission::transport_limits;
use acceptors::auth::{Checker, Secret, auth_way, auth_ways};
use acceptors::back_pressure::{Health, StallWatch};
use acceptors::command_ring::CommandReceivers;
use acceptors::order_entry::connection::{ConnectionLimits, WireProtocol};
use acceptors::order_entry::{Gateway, Settings};
use acceptors::reference::Reference;
use codecs::trading_day::TradingDay;
use config::Config;
use engine::log::simulated::Dice;
use engine::partition::pacing::PacketRule;
use engine::{Engine, Event, FixedPartition, Limits, Log, ReferenceData};
use feed::publisher::{Lines, Publisher};
use marketdata::packer::Packer;
use net::stream::sim::SimNet;
use net::{StreamTransport, TransportLimits};
use serde_json::json;
use service::Inbound;
use std::cell::RefCell;
use std::collections::HashMap;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use storage::derived::feed_history::{HistoryReader, Limit, Stored};
use storage::derived::message_store::MessageStores;
use storage::derived::shadow_engine::{DerivedStores, ShadowEngine, Source, message_store_channel};
use sys::fs::sim_disk::SimDisk;
use sys::threads::event_ring::{EventWriter, event_ring};
use zerocopy::FromZeros;

const START_NS: u64 = 1_700_000_000_000_000_000;
const CONNECTIONS_MAX: u16 = 16;
/// A log without progress for this time is stalled, and clients are not read.
const STALL_NS: u64 = 10_000_000;
/// Five steps share a packet of the feed, in a quarter of the lives.
const PACING_NS: u64 = 5_000_000;
/// A part of an import must fit the small segments.
const PART_ACCOUNTS_MAX: u64 = 10;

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
    pub outboxes: MessageStores<SimDisk>,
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

/// Where a process gets its reference data.
enum ReferenceSource {
    /// The admin service merges it, as in the server.
    File(Box<Config>),
    Fixed(Box<Cast>),
}

/// Sessions of the random clients, and of hostile ones if there are any.
pub fn random_cast(abusers: usize) -> Cast {
    let config = random_config(abusers);
    let (reference_data, secrets) = (config.reference_data().unwrap(), config.secrets().unwrap());
    Cast { reference_data, secrets, venue: config.venue.comp_id }
}

fn random_config(abusers: usize) -> Config {
    let mut config = files::empty(limits());
    config.venue.comp_id = "VENUE".into();
    // All clients trade around 10. Without a price limit each start would spend most of its time
    // on memory for prices that never occur.
    config.instrument.extend(["ACME", "BTC-USD"].map(|symbol| {
        table(json!({
            "symbol": symbol,
            "tick": "0.01",
            "lot": "1",
            "quantity_max": "1000000",
            "price_max": "1000",
        }))
    }));
    let hash = files::password_hash("secret");
    let by_password = |comp_id: String| table(json!({"comp_id": comp_id, "password_hash": hash}));
    let healthy = (0..CLIENTS).map(|n| match client::width(n) {
        None => by_password(client::comp_id(n)),
        Some(_) => {
            let key = format!("text:{}", String::from_utf8(client::key(n)).unwrap());
            table(json!({"comp_id": client::comp_id(n), "protocol": "sbe", "hmac_key": key}))
        }
    });
    config.session = healthy.chain((0..abusers).map(abuser::comp_id).map(by_password)).collect();
    config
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
    /// `None`: the reference data is fixed.
    node: Option<Node>,
    net: SimNet,
    gateway: Gateway,
    partition: FixedPartition<Witness<S::Log>>,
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
    /// Longest wait of an ordinary client for a response.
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
    source: ReferenceSource,
    operator: Option<Operator>,
    /// The version of the operator's file that the process has loaded.
    file_version: u32,
    clients: Vec<Box<dyn Client>>,
    abusers: Vec<Abuser>,
    history: History,
    /// The feed's packets, once a test has asked for them.
    packets: Option<Vec<Vec<u8>>>,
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
            source: ReferenceSource::File(
                random_config(if plan.abuse { ABUSERS } else { 0 }).into(),
            ),
            operator: None,
            file_version: 0,
            clients: client::all(seed),
            abusers: if plan.abuse { abuser::all(seed) } else { Vec::new() },
            history: History::default(),
            packets: None,
            damaged: None,
        }
    }

    /// Runs the plan, lets all clients catch up, and checks everything.
    pub fn run(mut self) -> Result<Ended<S>, String> {
        self.play_and_check()?;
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

    /// The same while an operator administers the venue.
    pub fn run_with_operator(mut self, planted: Option<AdminFault>) -> Result<Summary, String> {
        self.operator = Some(Operator::new(self.dice.roll(), PART_ACCOUNTS_MAX, planted));
        self.play_and_check()?;
        Ok(self.operator.expect("it was set").summary)
    }

    fn play_and_check(&mut self) -> Result<(), String> {
        let played = caught(|| self.play());
        self.life = None;
        self.history.clients = self.clients.iter().map(|client| client.told().clone()).collect();
        played.and_then(|()| caught(|| checks::all(&self.history)))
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
        let is_outdated = |it: &Operator| it.file_version() > self.file_version;
        if self.life.is_some() && self.operator.as_ref().is_some_and(is_outdated) {
            self.end_life();
        }
        let done = match &self.life {
            Some(_) => caught(|| self.live(trading)),
            None => caught(|| self.begin_life()),
        };
        let Err(printed) = done else { return Ok(()) };
        match self.store.judge(&printed) {
            Verdict::Planned => {}
            Verdict::Damaged => self.damaged = Some(printed),
            Verdict::Wrong => return Err(printed),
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
        self.file_version = self.operator.as_ref().map_or(0, Operator::file_version);
        let source = match (&self.source, &self.operator) {
            (ReferenceSource::File(config), Some(_)) => {
                &ReferenceSource::File(files::operated(*config.clone(), self.file_version).into())
            }
            (source, _) => source,
        };
        let planted = self.operator.as_ref().and_then(Operator::planted);
        self.life = Some(Life::new(begun, number, seed, slots, source, planted));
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
        life.gateway.receive(now, life.rings.next_batch());
        while life.checker.turn() {}
        let was_writing = life.partition.log().log.is_writing();
        self.store.carry(&mut life.partition.log_mut().log)?;
        if was_writing && !life.partition.log().log.is_writing() {
            life.partition.take_and_append(now, &mut life.rings);
            self.store.carry(&mut life.partition.log_mut().log)?;
        }
        life.decide(now)?;
        let waits = !life.partition.is_idle() || self.store.is_busy(&life.partition.log().log);
        life.health.engine_turns_at(now);
        life.stall.look(now, life.partition.engine().seq(), waits, &life.health);
        self.store.carry(&mut life.partition.log_mut().log)?;
        life.gateway.respond(now);
        life.publisher.turn(now);
        life.shadow_engine.resender().serve().map_err(|error| format!("shadow engine: {error}"))?;
        // The shadow engine lags behind: it does not get everything at once.
        if self.dice.hits(500) {
            self.store.show(&life.partition.log().log);
            life.shadow_engine.turn().map_err(|stop| stop.to_string())?;
            self.keep_snapshot(life.shadow_engine.engine().seq());
        }
        self.administer(life, trading)
    }

    /// A step of the admin service, and of the operator.
    fn administer(&mut self, life: &mut Life<S>, is_working: bool) -> Result<(), String> {
        let Some(node) = &mut life.node else { return Ok(()) };
        node.turn(self.now, life.shadow_engine.engine());
        let Some(operator) = &mut self.operator else { return Ok(()) };
        for (caller, json) in std::mem::take(&mut node.replies) {
            let Caller::Operator(number) = caller else { unreachable!("it has no peers") };
            operator.on_reply(number, json)?;
        }
        for (number, line) in operator.turn(is_working) {
            node.submit(Caller::Operator(number), Inbound::from_line(&line));
        }
        if node.leads() && operator.revoked_password().is_some_and(|it| node.accepts(it)) {
            return Err("a revoked credential has logged on".into());
        }
        Ok(())
    }

    fn check_administration(&mut self) -> Result<(), String> {
        let life = self.life.as_mut().expect("it is settled");
        let (Some(operator), Some(node)) = (&self.operator, &mut life.node) else { return Ok(()) };
        operator.check(life.partition.engine(), std::iter::once(node.store()))?;
        match node.accepts(operator.generation()) {
            true => Ok(()),
            false => Err("a confirmed change is lost: the last password is not accepted".into()),
        }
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
            if let Some(packets) = &mut self.packets {
                packets.push(packet);
            }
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
                return self.check_administration();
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
            && self.operator.as_ref().is_none_or(Operator::is_done)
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

/// For tests with other clients: `tests/simulator/fix_rules`.
#[allow(dead_code, reason = "two test programs share this file")]
impl<S: Store> World<S> {
    /// A world without clients: the test connects and moves the clock.
    pub fn of_cast(seed: u64, cast: Cast, store: S) -> Self {
        let source = ReferenceSource::Fixed(cast.into());
        Self { source, clients: Vec::new(), ..Self::new(seed, Plan::default(), store) }
    }

    /// The same with an admin service that merges this file. The world sets its `[limits]`.
    pub fn of_config(seed: u64, mut config: Config, store: S) -> Self {
        files::resize(&mut config, limits());
        let source = ReferenceSource::File(config.into());
        Self { source, clients: Vec::new(), ..Self::new(seed, Plan::default(), store) }
    }

    pub fn now(&self) -> u64 {
        self.now
    }

    /// Network of the process; `None`: there is none.
    pub fn net(&self) -> Option<&SimNet> {
        self.life.as_ref().map(|life| &life.net)
    }

    /// The feed's packets since the last call.
    pub fn take_packets(&mut self) -> Vec<Vec<u8>> {
        self.packets.replace(Vec::new()).unwrap_or_default()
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
        from: &ReferenceSource,
        planted: Option<AdminFault>,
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
        let (message_store_client, message_store_server) =
            message_store_channel(usize::from(CONNECTIONS_MAX));
        let (checkpoints, hot) = rtrb::RingBuffer::new(64);
        let reference = Arc::<Reference>::default();
        let (venue, (auth_client, checker)) = match from {
            ReferenceSource::Fixed(cast) => (&cast.venue, auth_way(cast.secrets.clone())),
            ReferenceSource::File(config) => {
                let (mut clients, checker) = auth_ways(Arc::clone(&reference), 1);
                (&config.venue.comp_id, (clients.remove(0), checker))
            }
        };
        let rate_soft = match from {
            ReferenceSource::Fixed(_) => 1_000_000,
            ReferenceSource::File(config) => config.fix.rate_soft,
        };
        let (events, mut readers) = event_ring(event_slots, 2, Event::new_zeroed());
        let (feed_reader, gateway_reader) = (readers.pop().unwrap(), readers.pop().unwrap());
        let mut rings = CommandReceivers::default();
        let mut gateway = Gateway::new(
            settings(venue, rate_soft),
            Box::new(transport),
            CONNECTIONS_MAX,
            rings.add(),
            gateway_reader,
            message_store_client,
            auth_client,
        );
        let health = Arc::new(Health::default());
        gateway.set_back_pressure(Arc::clone(&health));
        let Begun { log, source, shadow, outboxes: message_stores, keeping, .. } = begun;
        let released = Arc::clone(&keeping.released);
        let read = Rc::default();
        let source = ReadWitness { source, life: number, given: Rc::clone(&read) };
        let log = Witness::new(log, number);
        let (mut partition, node) = match from {
            ReferenceSource::Fixed(cast) => {
                (FixedPartition::new(limits(), log, cast.reference_data.clone()), None)
            }
            ReferenceSource::File(config) => {
                gateway.follow_reference(Arc::clone(&reference));
                let setup = Setup { config: *config.clone(), cluster: None, reference, planted };
                (
                    engine::Partition::new(limits(), log).into(),
                    Some(connect(setup, seed, &mut gateway)),
                )
            }
        };
        let rule = match seed % 4 {
            0 => PacketRule::Windows(PACING_NS),
            1 => PacketRule::WhileBusy(PACING_NS),
            _ => PacketRule::EachBatch,
        };
        partition.pace_feed(rule);
        Self {
            node,
            net,
            gateway,
            partition,
            rings,
            events,
            publisher: Publisher::new(
                feed_reader,
                Packer::new(1, 1).paced(rule != PacketRule::EachBatch),
                Wire::default(),
                1_000_000_000,
            ),
            shadow_engine: ShadowEngine::new(
                shadow,
                source,
                message_stores,
                keeping,
                vec![message_store_server],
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
    fn decide(&mut self, now: u64) -> Result<(), String> {
        if self.turn_partition(now)? > 0 {
            self.turn_partition(now)?;
        }
        assert!(self.partition.rejection().is_none());
        let released = self.released.swap(0, Ordering::Relaxed);
        if released > 0 {
            self.partition.log_mut().snapshot_taken(released);
        }
        if let Some(checkpoint) = self.partition.take_checkpoint() {
            self.checkpoints.push(checkpoint).unwrap();
        }
        Ok(())
    }

    fn turn_partition(&mut self, now: u64) -> Result<usize, String> {
        // Fused and split threads order a turn differently.
        let is_fused = self.partition.is_live() && (now / 7_000_000).is_multiple_of(2);
        let done = if is_fused {
            self.partition.append_and_apply(now, &mut self.rings, &mut self.events)
        } else {
            self.partition.turn(now, &mut self.rings, &mut self.events)
        };
        if let Some(node) = &mut self.node {
            if node.has_lost_lead(&self.partition) {
                *node =
                    connect(node.setup(), now + self.partition.engine().seq(), &mut self.gateway);
            }
            node.serve_partition(&mut self.partition, true, now)?;
        }
        Ok(done)
    }
}

fn connect(setup: Setup, seed: u64, gateway: &mut Gateway) -> Node {
    let (node, responses) = Node::new(setup, seed);
    gateway.set_operator_responses(responses);
    node
}

fn settings(venue: &str, rate_soft: u32) -> Settings {
    Settings {
        venue: venue.into(),
        number: 1,
        limits: ConnectionLimits {
            logon_ns: 10_000_000_000,
            message_bytes_max: 4096,
            sending_time_tolerance_ns: 120_000_000_000,
            timestamp_tolerance_ns: 10_000_000_000,
            rate_soft,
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
