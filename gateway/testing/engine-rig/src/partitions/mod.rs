//! Partitions on simulated logs, joined by their carriers. A seed decides every fault.
//!
//! The checks read the logs afterwards, so they also see what a crashed process never sent.
//! Next: `host.rs` (one partition), `wires.rs` (the links), `script.rs` (random requests).

mod host;
mod log;
pub mod script;
mod wires;

pub use host::{Administration, Host, Planted, unpacked};
pub use log::RigLog;

use crate::MORNING;
use crate::commands::{conn, head, logon, slot_of};
use engine::log::event::RELAYED;
use engine::log::simulated::{Dice, Faults};
use engine::log::{Tail, scan};
use engine::partition::carrier::{LINK_TIMEOUT_NS, LinkError};
use engine::partition::outages::OutagePolicy;
use engine::state::partitions::{LinkStatus, links};
use engine::{Engine, Event, Limits};
use sbe_schemas::header::Message;
use sbe_schemas::types::{Boolean, CommandHead, Protocol};
use sbe_schemas::{journal as j, order_entry as oe};
use std::collections::BTreeSet;
use wires::Wire;

const STEP_NS: u64 = 1_000_000;

pub struct Venue<A> {
    pub hosts: Vec<Host<A>>,
    pub dice: Dice,
    pub now: u64,
    /// Why carriers have closed their connections.
    pub errors: Vec<LinkError>,
    /// By partition minus 1: no frame passes, and no connection is made.
    pub is_cut: Vec<bool>,
    /// The further partitions take no new orders.
    pub is_suspended: bool,
    /// For the next logons.
    pub dead_man_ms: u32,
    /// For the next starts. `None` plants the fault that no outage is noticed.
    pub policy: Option<OutagePolicy>,
    faults: Faults,
    wires: Vec<Wire>,
    connections: u32,
}

impl<A: Administration> Venue<A> {
    /// A venue with a partition for each of `admins`.
    pub fn administered_by(admins: Vec<A>, limits: Limits, seed: u64, faults: Faults) -> Self {
        let count = admins.len();
        let host =
            |(admin, number): (A, u64)| Host::new(admin, limits, faults, seed ^ number << 32);
        Self {
            hosts: admins.into_iter().zip(1..).map(host).collect(),
            dice: Dice(seed),
            now: MORNING,
            errors: Vec::new(),
            is_cut: vec![false; count],
            is_suspended: false,
            dead_man_ms: 0,
            policy: Some(OutagePolicy::default()),
            faults,
            wires: (0..count).map(|_| Wire::default()).collect(),
            connections: 0,
        }
    }

    pub fn open_orders(&self, at: usize, session: u32) -> usize {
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

    pub fn engine(&self, at: usize) -> &Engine {
        self.hosts[at].partition.engine()
    }

    pub fn links(&self, at: usize) -> Vec<LinkStatus> {
        links(self.engine(at)).collect()
    }

    /// The head of a session's next message, after a logon if it needs one. `None`: the
    /// partition does not lead.
    pub fn next(&mut self, at: usize, session: u32) -> Option<CommandHead> {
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
            let (reset_seq_num, dead_man_ms) = (Boolean::True.into(), self.dead_man_ms.into());
            let received = CommandHead { received: self.now.into(), ..first };
            let logon = j::Logon { reset_seq_num, dead_man_ms, ..logon(received, 3600) };
            host.inputs.0.push_back(slot_of(&logon));
            first
        });
        next.msg_seq_num += 1;
        Some(*next)
    }

    pub fn send(&mut self, at: usize, message: &impl Message) {
        self.hosts[at].inputs.0.push_back(slot_of(message));
    }

    /// Kills a partition and starts it again, without its last `lost` batches.
    pub fn crash(&mut self, at: usize, lost: usize) {
        let seed = self.dice.roll();
        let empty = self.hosts[at].open(Vec::new(), self.faults, seed);
        let mut disk =
            std::mem::replace(&mut self.hosts[at].partition, empty).into_log().fake.crash();
        let mut lengths = Vec::new();
        scan(&disk, &mut Tail::genesis(1), |batch| lengths.push(batch.encoded_bytes()));
        disk.truncate(lengths.iter().rev().skip(lost).sum());
        self.hosts[at].partition = self.hosts[at].open(disk, self.faults, seed);
        self.hosts[at].process = seed;
        self.stop_leading(at);
    }

    /// The length of a partition's log, for [`Self::restore`].
    pub fn back_up(&self, at: usize) -> usize {
        let mut batches = 0;
        scan(self.hosts[at].partition.log().disk(), &mut Tail::genesis(1), |_| batches += 1);
        batches
    }

    pub fn restore(&mut self, at: usize, backup: usize) {
        self.crash(at, 0);
        self.crash(at, self.back_up(at).saturating_sub(backup));
    }

    /// Sends a command again through crashes, until the partition shows its effect.
    pub fn insist(&mut self, at: usize, command: &impl Message, is_done: impl Fn(&Engine) -> bool) {
        while !(self.hosts[at].partition.is_live() && is_done(self.engine(at))) {
            self.send(at, command);
            self.run(20);
        }
    }

    /// Kills a partition, which starts again after this time.
    pub fn stop_for(&mut self, at: usize, ns: u64) {
        self.crash(at, 0);
        self.hosts[at].paused_until = self.now + ns;
    }

    /// Maybe crashes or pauses a partition, or ends or cuts a link.
    pub fn disturb(&mut self) {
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
    pub fn settle(&mut self) {
        self.faults = Faults::default();
        self.is_cut.fill(false);
        self.hosts.iter_mut().for_each(|host| host.partition.log_mut().fake.calm());
        let is_settled = |host: &Host<A>| {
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

    pub fn run(&mut self, steps: u32) {
        (0..steps).for_each(|_| self.step());
    }

    pub fn step(&mut self) {
        self.now += STEP_NS;
        self.connect_links();
        for at in 0..self.hosts.len() {
            if self.hosts[at].paused_until <= self.now && self.dice.hits(800) {
                self.turn(at);
            }
        }
        A::exchange_calls(self);
    }

    /// All events of a partition's log. The replay goes through snapshots and takes no fast path. It
    /// must reach the same state and events.
    pub fn events(&self, at: usize) -> Vec<Event> {
        let limits = self.hosts[at].limits;
        let mut engine = Engine::new(limits).without_short_ways();
        let mut events = Vec::new();
        let mut batches = 0;
        scan(self.hosts[at].partition.log().disk(), &mut Tail::genesis(1), |batch| {
            if batch.header.first_seq.get() <= self.engine(at).seq() {
                engine.apply_batch(&batch, &mut events);
            }
            batches += 1;
            if batches % 151 == 0 {
                engine = restored(&engine, *engine.limits()).without_short_ways();
            }
        });
        assert_eq!(engine.state_hash(), self.engine(at).state_hash(), "partition {}", at + 1);
        assert_eq!(engine.event_hash(), self.engine(at).event_hash(), "partition {}", at + 1);
        events
    }
}

pub fn restored(engine: &Engine, limits: Limits) -> Engine {
    let mut bytes = Vec::new();
    engine.save(&mut |piece| bytes.extend_from_slice(piece));
    Engine::restore(limits, &bytes).unwrap()
}
