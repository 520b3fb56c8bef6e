//! Partitions on simulated logs, joined by their carriers. A seed decides every fault.
//!
//! The checks read the logs afterwards, so they also see what a crashed process never sent.

use crate::common::commands::{conn, head, logon, slot_of};
use crate::common::{self, MORNING, Narrow, Queue};
use engine::log::event::RELAYED;
use engine::log::packed_reports::{Unpacker, append_packed};
use engine::log::simulated::{Dice, FakeLog, Faults};
use engine::log::{Tail, scan};
use engine::partition::carrier::{Carrier, LINK_TIMEOUT_NS, LinkError};
use engine::partition::frame::VERSION;
use engine::partition::outages::OutagePolicy;
use engine::state::partitions::incarnation::{Incarnation, epoch_of};
use engine::state::partitions::{LinkStatus, links};
use engine::{CommandBuffer, Commands, Engine, Event, Inputs, Limits, Partition, Sink};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::types::{Boolean, CommandHead, Protocol};
use sbe_schemas::{journal as j, order_entry as oe};
use std::collections::{BTreeSet, VecDeque};

/// Sessions 1 and 2 trade for firm 1, and 3 for firm 2.
pub(super) const TRADERS: u32 = 3;
/// The drop copy sessions of the firms; the second is binary.
pub(super) const DROP_COPIES: [u32; 2] = [4, 5];
/// Instrument n trades in partition n, or in the last one.
pub(super) const INSTRUMENTS: u8 = 3;
const STEP_NS: u64 = 1_000_000;

pub(super) fn boolean(value: bool) -> sbe_schemas::types::BooleanCode {
    if value { Boolean::True } else { Boolean::False }.into()
}

pub(super) fn limits() -> Limits {
    Limits { orders_max: 20_000, finished_kept: 512, ..common::limits() }
}

pub(super) fn partition(number: u8, count: u8) -> j::PartitionDefine {
    j::PartitionDefine { number, count, epoch: 1.into(), queue_mib: 1.into(), ..Message::ZERO }
}

pub(super) fn instrument(number: u8, home: u8) -> j::InstrumentDefine {
    let symbol = fill_text(format!("I{number}").as_bytes()).unwrap();
    j::InstrumentDefine { symbol, partition: home, ..common::instruments()[0] }
}

pub(super) fn session(number: u32) -> j::SessionDefine {
    let is_drop_copy = DROP_COPIES.contains(&number);
    j::SessionDefine {
        firm: if matches!(number, 1 | 2 | 4) { 1 } else { 2 }.into(),
        drop_copy: boolean(is_drop_copy),
        is_direct: boolean(!is_drop_copy),
        protocol: if number == DROP_COPIES[1] { Protocol::Sbe } else { Protocol::Fix44 }.into(),
        ..common::session(number, false, 0)
    }
}

/// Changes a command on its way from a link into the log.
pub(super) type Planted = Box<dyn FnMut(&mut Vec<u8>)>;

pub(super) struct Host {
    pub(super) partition: Partition<FakeLog>,
    /// Logged at the start of the first term.
    pub(super) definitions: Vec<Vec<u8>>,
    pub(super) inputs: Queue,
    /// By peer; empty unless it leads.
    carriers: Vec<(u8, Carrier)>,
    /// By session: the head of its next message, if it has logged on in this term.
    heads: [Option<CommandHead>; 8],
    pub(super) planted: Option<Planted>,
    /// It takes no turn before this time.
    pub(super) paused_until: u64,
    /// Identifies its current process.
    process: u64,
}

/// A connection between partition 1 and another. Each side has the frames that it has yet to read.
#[derive(Default)]
struct Wire {
    frames: [VecDeque<Vec<u8>>; 2],
    is_open: [bool; 2],
}

pub(super) struct Venue {
    pub(super) hosts: Vec<Host>,
    pub(super) dice: Dice,
    pub(super) now: u64,
    /// Why carriers have closed their connections.
    pub(super) errors: Vec<LinkError>,
    /// By partition minus 1: no frame passes, and no connection is made.
    pub(super) is_cut: Vec<bool>,
    /// The further partitions take no new orders.
    pub(super) is_suspended: bool,
    /// For the next logons.
    pub(super) dead_man_ms: u32,
    /// For the next starts. `None` plants the fault that no outage is noticed.
    pub(super) policy: Option<OutagePolicy>,
    pub(super) link_version: u8,
    faults: Faults,
    wires: Vec<Wire>,
    connections: u32,
}

impl Venue {
    /// One partition is a venue without a `PartitionDefine`.
    pub(super) fn new(count: u8, seed: u64, faults: Faults) -> Self {
        let host = |number: u8| {
            let defined = (count > 1).then(|| slot_of(&partition(number, count)));
            let instruments = (1..=INSTRUMENTS).map(|at| slot_of(&instrument(at, at.min(count))));
            let sessions = (1..=DROP_COPIES[1]).map(|number| slot_of(&session(number)));
            let venue = [slot_of(&common::venue())];
            Host {
                partition: open(Vec::new(), faults, seed ^ u64::from(number) << 32),
                definitions: defined
                    .into_iter()
                    .chain(venue)
                    .chain(instruments)
                    .chain(sessions)
                    .collect(),
                inputs: Queue::default(),
                carriers: Vec::new(),
                heads: [None; 8],
                planted: None,
                paused_until: 0,
                process: 0,
            }
        };
        Self {
            hosts: (1..=count).map(host).collect(),
            dice: Dice(seed),
            now: MORNING,
            errors: Vec::new(),
            is_cut: vec![false; count.into()],
            is_suspended: false,
            dead_man_ms: 0,
            policy: Some(OutagePolicy::default()),
            link_version: VERSION,
            faults,
            wires: (0..count).map(|_| Wire::default()).collect(),
            connections: 0,
        }
    }

    /// Its traders are routed. The second cancels on disconnect after 100 ms; the third is binary.
    pub(super) fn routed(count: u8, seed: u64, faults: Faults) -> Self {
        let mut venue = Self::new(count, seed, faults);
        for slot in venue.hosts.iter_mut().flat_map(|host| &mut host.definitions) {
            let Some(number) = (1..=TRADERS).find(|number| *slot == slot_of(&session(*number)))
            else {
                continue;
            };
            *slot = slot_of(&j::SessionDefine {
                firm: session(number).firm,
                protocol: if number == TRADERS { Protocol::Sbe } else { Protocol::Fix44 }.into(),
                ..common::session(number, number == 2, 100)
            });
        }
        venue
    }

    pub(super) fn open_orders(&self, at: usize, session: u32) -> usize {
        let all = self.events(at);
        let own = all
            .iter()
            .filter(|event| event.head.session.get() == session && !event.head.flags.has(RELAYED));
        let ids = own.flat_map(|event| {
            let sides =
                event.get::<oe::QuoteAck>().map(|ack| [ack.bid_order_id, ack.offer_order_id]);
            event
                .get::<oe::ExecutionReportNew>()
                .map(|new| new.order_id)
                .into_iter()
                .chain(sides.into_iter().flatten())
        });
        let ids = BTreeSet::from_iter(ids.map(|id| id.get()));
        let resting =
            (0..self.engine(at).instruments().len()).flat_map(|book| self.engine(at).resting(book));
        resting.filter(|(order, _)| ids.contains(&order.id.0)).count()
    }

    pub(super) fn engine(&self, at: usize) -> &Engine {
        self.hosts[at].partition.engine()
    }

    pub(super) fn links(&self, at: usize) -> Vec<LinkStatus> {
        links(self.engine(at)).collect()
    }

    /// The head of a session's next message, after a logon if it needs one. `None`: the
    /// partition does not lead.
    pub(super) fn next(&mut self, at: usize, session: u32) -> Option<CommandHead> {
        let host = Some(&mut self.hosts[at]).filter(|host| host.partition.is_live())?;
        let protocol = host.partition.engine().sessions().get(session as usize - 1)?.protocol;
        let next = host.heads[session as usize].get_or_insert_with(|| {
            self.connections += 1;
            let first = head(session, conn(session as u16, self.connections), 1);
            if protocol == Protocol::Sbe {
                let (version_id, stamp) =
                    (u64::from(self.connections).into(), 2 * u64::from(self.connections));
                let negotiate = j::Negotiate { head: first, version_id, timestamp: stamp.into() };
                let establish = j::Establish {
                    head: first,
                    version_id,
                    timestamp: (stamp + 1).into(),
                    next_seq_no: 1.into(),
                    keepalive_ms: 3_600_000.into(),
                    ..Message::ZERO
                };
                host.inputs.0.extend([slot_of(&negotiate), slot_of(&establish)]);
                return CommandHead { msg_seq_num: 0.into(), ..first };
            }
            let (reset_seq_num, dead_man_ms) = (boolean(true), self.dead_man_ms.into());
            let logon = j::Logon { reset_seq_num, dead_man_ms, ..logon(first, 3600) };
            host.inputs.0.push_back(slot_of(&logon));
            first
        });
        next.msg_seq_num += 1;
        Some(*next)
    }

    pub(super) fn send(&mut self, at: usize, message: &impl Message) {
        self.hosts[at].inputs.0.push_back(slot_of(message));
    }

    /// Kills a partition and starts it again, without its last `lost` batches.
    pub(super) fn crash(&mut self, at: usize, lost: usize) {
        let seed = self.dice.roll();
        let empty = open(Vec::new(), self.faults, seed);
        let mut disk = std::mem::replace(&mut self.hosts[at].partition, empty).into_log().crash();
        let mut lengths = Vec::new();
        scan(&disk, &mut Tail::genesis(1), |batch| lengths.push(batch.encoded_bytes()));
        disk.truncate(lengths.iter().rev().skip(lost).sum());
        self.hosts[at].partition = open(disk, self.faults, seed);
        self.hosts[at].process = seed;
        self.stop_leading(at);
    }

    /// The length of a partition's log, for [`Self::restore`].
    pub(super) fn back_up(&self, at: usize) -> usize {
        let mut batches = 0;
        scan(self.hosts[at].partition.log().disk(), &mut Tail::genesis(1), |_| batches += 1);
        batches
    }

    pub(super) fn restore(&mut self, at: usize, backup: usize) {
        self.crash(at, 0);
        self.crash(at, self.back_up(at).saturating_sub(backup));
    }

    /// Sends a command again through crashes, until the partition shows its effect.
    pub(super) fn insist(
        &mut self,
        at: usize,
        command: &impl Message,
        is_done: impl Fn(&Engine) -> bool,
    ) {
        while !(self.hosts[at].partition.is_live() && is_done(self.engine(at))) {
            self.send(at, command);
            self.run(20);
        }
    }

    /// Raises the epoch in one partition after the other, as copies of the catalog do.
    pub(super) fn begin_epoch(&mut self, epoch: u32) {
        let count = self.hosts.len() as u8;
        for at in 0..self.hosts.len() {
            let define =
                j::PartitionDefine { epoch: epoch.into(), ..partition(at as u8 + 1, count) };
            self.insist(at, &define, |engine| epoch_of(engine) == epoch);
        }
    }

    /// Kills a partition, which starts again after this time.
    pub(super) fn stop_for(&mut self, at: usize, ns: u64) {
        self.crash(at, 0);
        self.hosts[at].paused_until = self.now + ns;
    }

    /// One side notices that the connection of a further partition has ended.
    pub(super) fn close(&mut self, link: usize, side: usize) {
        self.wires[link].is_open[side] = false;
        if let Some(carrier) = self.hosts[link * side].carrier(peer_of(link, side)) {
            carrier.close();
        }
    }

    /// Maybe crashes or pauses a partition, or ends or cuts a link.
    pub(super) fn disturb(&mut self) {
        let at = self.dice.below(self.hosts.len() as u64) as usize;
        match self.dice.below(1200) {
            0..3 => self.crash(at, 0),
            3..9 if at != 0 => {
                let side = self.dice.below(2) as usize;
                self.close(at, side);
            }
            9..11 => self.is_cut[at] = true,
            11..30 => self.is_cut[at] = false,
            30..32 => {
                self.hosts[at].paused_until = self.now + self.dice.below(2 * LINK_TIMEOUT_NS) / 8
            }
            32 => self.now += LINK_TIMEOUT_NS,
            _ => {}
        }
    }

    /// Ends all faults, and runs until no link has anything to send.
    #[track_caller]
    pub(super) fn settle(&mut self) {
        self.faults = Faults::default();
        self.is_cut.fill(false);
        self.hosts.iter_mut().for_each(|host| host.partition.log_mut().calm());
        let is_settled = |host: &Host| {
            host.partition.is_live()
                && host.inputs.0.is_empty()
                && !host.partition.engine().has_backlog()
                && links(host.partition.engine()).all(|link| link.is_up && link.queue_bytes == 0)
        };
        let mut quiet = 0;
        for _ in 0..20_000 {
            self.step();
            quiet = if self.hosts.iter().all(is_settled) { quiet + 1 } else { 0 };
            if quiet == 30 {
                return;
            }
        }
        let settled = Vec::from_iter(self.hosts.iter().map(is_settled));
        panic!("the partitions do not settle: {settled:?}");
    }

    pub(super) fn run(&mut self, steps: u32) {
        (0..steps).for_each(|_| self.step());
    }

    pub(super) fn step(&mut self) {
        self.now += STEP_NS;
        for link in 1..self.hosts.len() {
            let both_lead = [0, link].iter().all(|at| !self.hosts[*at].carriers.is_empty());
            if both_lead
                && !self.wires[link].is_open[1]
                && !self.is_cut[link]
                && self.dice.hits(200)
            {
                self.wires[link] = Wire { is_open: [true; 2], ..Wire::default() };
                for side in [0, 1] {
                    self.hosts[link * side]
                        .carrier(peer_of(link, side))
                        .unwrap()
                        .connect(self.now, self.link_version);
                }
            }
        }
        for at in 0..self.hosts.len() {
            if self.hosts[at].paused_until <= self.now && self.dice.hits(800) {
                self.turn(at);
            }
        }
    }

    fn turn(&mut self, at: usize) {
        let side = usize::from(at != 0);
        let own_links = if at == 0 { 1..self.hosts.len() } else { at..at + 1 };
        own_links.clone().for_each(|link| self.receive(link, side));
        let Host { partition, definitions, inputs, carriers, planted, process, .. } =
            &mut self.hosts[at];
        if partition.elected().is_some() {
            self.policy.into_iter().for_each(|policy| partition.detect_outages(policy));
            let known = partition.engine().sessions().len() as u32 >= DROP_COPIES[1];
            partition.begin_term(self.now, if known { Vec::new() } else { definitions.clone() });
        }
        carriers.iter_mut().for_each(|(_, carrier)| carrier.set_suspended(self.is_suspended));
        let was_live = partition.is_live();
        let (mut narrow, mut wide) = (Narrow::new(), Vec::new());
        let sink: &mut dyn Sink = if self.dice.hits(500) { &mut narrow } else { &mut wide };
        partition.turn(self.now, &mut AllInputs { inputs, carriers, planted }, sink);
        if partition.is_live() && !was_live {
            partition.begin_serving(self.now);
        }
        if partition.is_live() && carriers.is_empty() {
            let own = Incarnation {
                term: partition.term().unwrap(),
                process: *process,
                ..Incarnation::default()
            };
            let new = |link: LinkStatus| (link.peer, Carrier::new(own, link.peer, LINK_TIMEOUT_NS));
            carriers.extend(links(partition.engine()).map(new));
        } else if was_live && !partition.is_live() {
            self.stop_leading(at);
        }
        own_links.for_each(|link| self.transmit(link, side));
    }

    fn stop_leading(&mut self, at: usize) {
        let host = &mut self.hosts[at];
        (host.inputs, host.carriers, host.heads) = Default::default();
        for (link, wire) in self.wires.iter_mut().enumerate() {
            wire.is_open[usize::from(at != 0)] &= at != 0 && at != link;
        }
    }

    fn receive(&mut self, link: usize, side: usize) {
        while self.wires[link].is_open[side] && !self.is_cut[link] && self.dice.hits(800) {
            let wire = &mut self.wires[link];
            let Some(frame) = wire.frames[side].pop_front() else {
                if !wire.is_open[1 - side] {
                    self.close(link, side);
                }
                return;
            };
            let now = self.now;
            self.with_carrier(link, side, |carrier, engine| carrier.on_frame(engine, now, &frame));
        }
    }

    fn transmit(&mut self, link: usize, side: usize) {
        let (mut frame, now) = (Vec::new(), self.now);
        while self.wires[link].is_open[side]
            && self.with_carrier(link, side, |it, engine| it.next_frame(engine, now, &mut frame))
                == Some(true)
        {
            self.wires[link].frames[1 - side].push_back(frame.clone());
        }
    }

    fn with_carrier<T>(
        &mut self,
        link: usize,
        side: usize,
        work: impl FnOnce(&mut Carrier, &Engine) -> Result<T, LinkError>,
    ) -> Option<T> {
        let Host { partition, carriers, .. } = &mut self.hosts[link * side];
        let (_, carrier) = carriers.iter_mut().find(|(peer, _)| *peer == peer_of(link, side))?;
        let result = work(carrier, partition.engine());
        if let Err(error) = result {
            self.errors.push(error);
            self.close(link, side);
        }
        result.ok()
    }

    /// All events of a partition's log. The replay goes through snapshots and takes no fast path. It
    /// must reach the same state and events.
    pub(super) fn events(&self, at: usize) -> Vec<Event> {
        let mut engine = Engine::new(limits()).without_short_ways();
        let mut events = Vec::new();
        let mut batches = 0;
        scan(self.hosts[at].partition.log().disk(), &mut Tail::genesis(1), |batch| {
            if batch.header.first_seq.get() <= self.engine(at).seq() {
                engine.apply_batch(&batch, &mut events);
            }
            batches += 1;
            if batches % 151 == 0 {
                engine = restored(&engine, limits()).without_short_ways();
            }
        });
        assert_eq!(engine.state_hash(), self.engine(at).state_hash(), "partition {}", at + 1);
        assert_eq!(engine.event_hash(), self.engine(at).event_hash(), "partition {}", at + 1);
        events
    }
}

impl Host {
    pub(super) fn carrier(&mut self, peer: u8) -> Option<&mut Carrier> {
        self.carriers.iter_mut().find(|(known, _)| *known == peer).map(|(_, carrier)| carrier)
    }
}

/// Side 0 of a link is partition 1.
fn peer_of(link: usize, side: usize) -> u8 {
    if side == 0 { link as u8 + 1 } else { 1 }
}

fn open(disk: Vec<u8>, faults: Faults, seed: u64) -> Partition<FakeLog> {
    Partition::administered(limits(), FakeLog::new(disk, faults, seed))
}

pub(super) fn restored(engine: &Engine, limits: Limits) -> Engine {
    let mut bytes = Vec::new();
    engine.save(&mut |piece| bytes.extend_from_slice(piece));
    Engine::restore(limits, &bytes).unwrap()
}

struct AllInputs<'a> {
    inputs: &'a mut Queue,
    carriers: &'a mut [(u8, Carrier)],
    planted: &'a mut Option<Planted>,
}

impl Inputs for AllInputs<'_> {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        let Some(planted) = self.planted else {
            let of_links: usize = self.carriers.iter_mut().map(|(_, it)| it.take(batch)).sum();
            return of_links + self.inputs.take(batch);
        };
        let mut taken = CommandBuffer::new();
        self.carriers.iter_mut().for_each(|(_, carrier)| _ = carrier.take(&mut taken));
        let mut entries = Vec::new();
        for mut entry in Commands::new(taken.bytes()).flat_map(unpacked) {
            planted(&mut entry);
            entries.extend(entry);
        }
        let mut packed = Vec::new();
        append_packed(&entries, &mut packed);
        assert!(Commands::new(&packed).all(|command| batch.push_slot(command)));
        taken.count() as usize + self.inputs.take(batch)
    }
}

/// The entries of a `LinkReports`, or else the command itself.
pub(super) fn unpacked(command: &[u8]) -> Vec<Vec<u8>> {
    let mut unpacker = Unpacker::default();
    unpacker.begin(command);
    if !unpacker.has_more() {
        return vec![command.to_vec()];
    }
    std::iter::from_fn(|| unpacker.next_entry().map(<[u8]>::to_vec)).collect()
}
