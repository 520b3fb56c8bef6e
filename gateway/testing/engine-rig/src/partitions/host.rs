//! One partition's process, and its turn.

use super::{RigLog, Venue};
use crate::rings::{Narrow, Queue};
use engine::log::RULES_VERSION;
use engine::log::packed_reports::{Unpacker, append_packed};
use engine::log::simulated::{FakeLog, Faults};
use engine::partition::carrier::{Carrier, LINK_TIMEOUT_NS};
use engine::state::partitions::incarnation::Incarnation;
use engine::state::partitions::{LinkStatus, links};
use engine::{CommandBuffer, Commands, Event, Inputs, Limits, Partition, Sink};
use sbe_schemas::types::CommandHead;

/// What begins a partition's terms, and gives it reference data.
pub trait Administration: Sized {
    /// Precedes each turn. `own` is what the partition's links say of its process.
    fn before_turn(&mut self, partition: &mut Partition<RigLog>, own: Incarnation, now: u64);

    /// Takes the events of a turn.
    fn on_events(&mut self, _events: &[Event]) {}

    /// The process has ended, or no longer leads.
    fn restart(&mut self) {}

    /// The version of partition 1's catalog that it has. `None`: it may not link yet.
    fn copied_catalog(&self) -> Option<u64> {
        Some(0)
    }

    /// The version of that catalog whose blocks, kills and halts it has.
    fn restrictions_version(&self) -> u64 {
        0
    }

    /// Passes messages between the partitions' administrations, once in each step.
    fn exchange_calls(_venue: &mut Venue<Self>) {}
}

/// Changes a command on its way from a link into the log.
pub type Planted = Box<dyn FnMut(&mut Vec<u8>)>;

pub struct Host<A> {
    pub partition: Partition<RigLog>,
    pub admin: A,
    pub inputs: Queue,
    pub planted: Option<Planted>,
    /// It takes no turn before this time.
    pub paused_until: u64,
    /// By peer; empty unless it leads.
    pub(super) carriers: Vec<(u8, Carrier)>,
    /// By session: the head of its next message, if it has logged on in this term.
    pub heads: [Option<CommandHead>; 8],
    /// Identifies its current process.
    pub(super) process: u64,
    pub(super) limits: Limits,
}

impl<A> Host<A> {
    pub(super) fn new(admin: A, limits: Limits, faults: Faults, seed: u64) -> Self {
        let log = RigLog::new(FakeLog::new(Vec::new(), faults, seed), RULES_VERSION);
        Self {
            partition: Partition::new(limits, log),
            admin,
            inputs: Queue::default(),
            planted: None,
            paused_until: 0,
            carriers: Vec::new(),
            heads: [None; 8],
            process: 0,
            limits,
        }
    }

    /// The partition of its next process.
    pub(super) fn open(&self, disk: Vec<u8>, faults: Faults, seed: u64) -> Partition<RigLog> {
        let log = RigLog::new(FakeLog::new(disk, faults, seed), self.partition.log().rules);
        Partition::new(self.limits, log)
    }

    pub fn carrier(&mut self, peer: u8) -> Option<&mut Carrier> {
        self.carriers.iter_mut().find(|(known, _)| *known == peer).map(|(_, carrier)| carrier)
    }
}

impl<A: Administration> Venue<A> {
    pub(super) fn turn(&mut self, at: usize) {
        let side = usize::from(at != 0);
        let own_links = if at == 0 { 1..self.hosts.len() } else { at..at + 1 };
        own_links.clone().for_each(|link| self.receive(link, side));
        let Host { partition, admin, inputs, carriers, planted, process, .. } = &mut self.hosts[at];
        if partition.elected().is_some() {
            self.policy.into_iter().for_each(|policy| partition.detect_outages(policy));
        }
        let term = partition.term().unwrap_or(0);
        let own = Incarnation { term, process: *process, ..Incarnation::default() };
        admin.before_turn(partition, own, self.now);
        for (_, carrier) in carriers.iter_mut() {
            carrier.set_suspended(self.is_suspended);
            carrier.set_copied_catalog(admin.copied_catalog().unwrap_or(0));
            carrier.set_restrictions_version(admin.restrictions_version());
        }

        let was_live = partition.is_live();
        let mut narrow = Narrow::new();
        let mut wide = Vec::new();
        let sink: &mut dyn Sink = if self.dice.hits(500) { &mut narrow } else { &mut wide };
        partition.turn(self.now, &mut AllInputs { inputs, carriers, planted }, sink);
        admin.on_events(&narrow.events);
        admin.on_events(&wide);

        if partition.is_live() && !was_live {
            partition.begin_serving(self.now);
        }
        if partition.is_live() {
            let new = |link: LinkStatus| (link.peer, Carrier::new(own, link.peer, LINK_TIMEOUT_NS));
            carriers.extend(links(partition.engine()).skip(carriers.len()).map(new));
        } else if was_live {
            self.stop_leading(at);
        }
        if self.hosts[at].partition.take_link_stall() {
            own_links.clone().for_each(|link| self.announce_stall(link, side));
        }
        own_links.for_each(|link| self.transmit(link, side));
    }

    pub(super) fn stop_leading(&mut self, at: usize) {
        let host = &mut self.hosts[at];
        (host.inputs, host.carriers, host.heads) = Default::default();
        host.admin.restart();
        for (link, wire) in self.wires.iter_mut().enumerate() {
            wire.is_open[usize::from(at != 0)] &= at != 0 && at != link;
        }
    }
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
pub fn unpacked(command: &[u8]) -> Vec<Vec<u8>> {
    let mut unpacker = Unpacker::default();
    unpacker.begin(command);
    if !unpacker.has_more() {
        return vec![command.to_vec()];
    }
    std::iter::from_fn(|| unpacker.next_entry().map(<[u8]>::to_vec)).collect()
}
