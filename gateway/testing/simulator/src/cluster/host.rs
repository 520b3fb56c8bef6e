//! One host: all real parts between network and disk.

use crate::administration::files::{self, table};
use acceptors::operator_responses::{OPERATOR, OperatorResponse};
use cluster::{Arrived, Network, OldBatch, OldBatches, Replica};
use config::Config;
use engine::Engine;
use engine::log::BatchRef;
use engine::log::simulated::Dice;
use engine::{CommandBuffer, Event, FixedPartition, Inputs, Limits, Sink};
use raft::eraftpb::Message;
use sbe_schemas::header::{Message as _, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, CommandHead, Decimal8};
use serde_json::json;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use storage::derived::shadow_engine::{
    DerivedStores, MessageStoreClient, ShadowEngine, message_store_channel,
};
use storage::journal::{Durability, JournalReader, JournalReaders, SegmentAllocator, Settings};
use storage::membership::vote_file::HostState;
use storage::membership::{Member, Part, Shared, Status, StoredVote};
use storage::recovery::{EndRules, start};
use sys::fs::sim_disk::{SimDisk, SimWrite};
use sys::{Access, Disk, DiskFile};
use zerocopy::{FromZeros, IntoBytes};

/// Small, so that segments are soon reused; the longest batch of a run fits.
const SEGMENT_BYTES: u64 = 6 * 4096;
/// The same with an operator, whose imports fill whole batches.
const OPERATED_SEGMENT_BYTES: u64 = 20 * 4096;
/// Of the clients.
pub(super) const GATEWAY: u16 = 1;
const BATCH_COMMANDS_MAX: usize = 128;
const RING: usize = 256;
/// Little, so that hosts that were away need the log stream.
pub(super) const KEPT_BYTES: usize = 40_000;

/// Readers of the journals of the hosts that run, by host.
pub type Journals = Arc<Mutex<Vec<Option<JournalReaders<SimDisk>>>>>;

pub fn data() -> PathBuf {
    PathBuf::from("data")
}

fn limits() -> Limits {
    Limits {
        sessions_max: 2,
        instruments_max: 2,
        orders_max: 16,
        pages_max: 16,
        accounts_max: 8,
        assets_max: 4,
        finished_kept: 4,
        parked_max: 4,
        hash_seed: 5,
    }
}

/// The file of every host.
pub(crate) fn config() -> Config {
    let mut config = files::empty(limits());
    config.instrument.push(table(json!({
        "symbol": "ACME",
        "tick": "0.01",
        "lot": "1",
        "quantity_max": "1000",
        "price_max": "100",
        "base": "X",
        "quote": "USD",
    })));
    config.firm.push(table(json!({"number": 1})));
    config.account.push(table(json!({"firm": 1, "name": "A"})));
    config
}

/// Commands of clients that this host has received.
#[derive(Default)]
pub struct Offers(pub Vec<u32>);

impl Inputs for Offers {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        let mut taken = 0;
        for ticket in self.0.iter().take(BATCH_COMMANDS_MAX) {
            let head =
                CommandHead { gateway: GATEWAY.into(), ..CommandHead::for_admin_ticket(*ticket) };
            let deposit = j::Transfer {
                head,
                account: fill_text(b"A").unwrap(),
                firm: 1.into(),
                asset: fill_text(b"USD").unwrap(),
                amount: Decimal8::new(i64::from(*ticket)),
                ..j::Transfer::ZERO
            };
            if !batch.push(&deposit) {
                break;
            }
            taken += 1;
        }
        self.0.drain(..taken);
        taken
    }
}

/// Responses to clients: ticket and sequence.
pub struct Answers {
    slot: Event,
    pub given: Vec<(u32, u64)>,
    pub(crate) of_operator: Vec<OperatorResponse>,
}

impl Answers {
    pub(crate) fn new() -> Self {
        Self { slot: Event::new_zeroed(), given: Vec::new(), of_operator: Vec::new() }
    }
}

impl Sink for Answers {
    fn free(&mut self) -> usize {
        usize::MAX
    }

    fn slot(&mut self) -> &mut Event {
        &mut self.slot
    }

    fn publish(&mut self) {
        let ticket = self.slot.head.conn_generation.get();
        let seq = self.slot.head.seq;
        let plain = self.slot.get().map(|&j::AdminAnswer { result, affected }| j::AdminFinished {
            seq,
            result,
            affected,
            ..j::AdminFinished::ZERO
        });
        let Some(finished) = plain.or(self.slot.get().copied()) else { return };
        match self.slot.conn().map(|conn| conn.gateway) {
            Some(GATEWAY) => self.given.push((ticket, seq.get())),
            // As the first gateway does.
            Some(OPERATOR) => self.of_operator.push(OperatorResponse {
                ticket,
                result: finished.result.known().unwrap(),
                affected: finished.affected.get(),
                seq: finished.seq.get(),
                repeated: finished.repeated.known() == Some(Boolean::True),
            }),
            _ => {}
        }
    }
}

/// The ends of the network at a replica.
struct Links {
    incoming: rtrb::Consumer<Arrived>,
    outgoing: rtrb::Producer<Message>,
    journals: Journals,
}

impl Network for Links {
    /// The worst case, in which a pause of a host looks like loss.
    fn has_lost_packets(&mut self, _: u64) -> bool {
        true
    }

    /// A host's ids differ by tens.
    fn refuses(&self, id: u64) -> bool {
        self.journals.lock().unwrap().get((id as usize - 1) % 10).is_some_and(Option::is_none)
    }

    fn send(&mut self, message: Message) {
        let _ = self.outgoing.push(message);
    }

    fn receive(&mut self) -> Option<Arrived> {
        self.incoming.pop().ok()
    }

    fn connect_to(&mut self, _: &[Member]) {}
}

/// The log stream of the others.
struct Others {
    own: usize,
    journals: Journals,
    used: Arc<AtomicU64>,
}

impl OldBatches for Others {
    fn next(&mut self, tail: engine::log::Tail) -> OldBatch {
        let (journals, mut gone) = (self.journals.lock().unwrap(), 0);
        for (host, readers) in journals.iter().enumerate() {
            let Some(readers) = readers.as_ref().filter(|_| host != self.own) else { continue };
            match readers.at(tail).next_batch() {
                Ok(Some(batch)) => {
                    self.used.fetch_add(1, Ordering::Relaxed);
                    return OldBatch::Batch([batch.header.as_bytes(), batch.bytes].concat());
                }
                Ok(None) => {}
                Err(_) => gone += u32::from(readers.has(tail).is_ok_and(|has| !has)),
            }
        }
        if gone > 0 { OldBatch::Gone } else { OldBatch::NotYet }
    }

    fn finish(&mut self) {}
}

/// A process.
pub struct Life {
    disk: SimDisk,
    pub partition: FixedPartition<Replica<SimDisk>>,
    pub offers: Offers,
    pub answers: Answers,
    pub to_replica: rtrb::Producer<Arrived>,
    pub from_replica: rtrb::Consumer<Message>,
    shadow: ShadowEngine<JournalReader<SimDisk>, SimDisk>,
    /// Reads what is committed, like a follower of the log stream.
    reader: JournalReader<SimDisk>,
    segment_allocator: SegmentAllocator<SimDisk>,
    writing: Option<(SimWrite, u64)>,
    checkpoints: rtrb::Producer<(u64, u64)>,
    released: Arc<AtomicU64>,
    _outbox: MessageStoreClient,
    pub shared: Arc<Shared>,
    /// No write of the journal completes.
    pub is_hung: bool,
    /// Each write takes so many turns more.
    pub throttle_turns: u64,
}

/// Replaces everything except the vote file by what another host has.
pub fn copy(from: &SimDisk, to: &SimDisk) -> std::io::Result<()> {
    let directories = |disk: &SimDisk| -> std::io::Result<Vec<PathBuf>> {
        let sessions = disk.list(&data().join("sessions"), "")?;
        let own = ["journal", "snapshots", "feed"].map(|name| data().join(name));
        Ok(own.into_iter().chain(sessions).collect())
    };
    for directory in directories(to)? {
        for file in to.list(&directory, "")? {
            to.remove(&file)?;
        }
    }
    for directory in directories(from)? {
        to.make_dir(&directory)?;
        for path in from.list(&directory, "")? {
            let Some(bytes) = from.contents(&path) else { continue };
            to.create(&path, bytes.len() as u64)?;
            let file = to.open(&path, Access::Write)?;
            file.write_at(&bytes, 0)?;
            file.sync()?;
        }
        to.sync_dir(&directory)?;
    }
    Ok(())
}

/// What a host needs to start.
pub struct Begin<'a> {
    pub host: usize,
    pub hosts: usize,
    pub disk: &'a SimDisk,
    pub durability: Durability,
    pub journals: &'a Journals,
    pub used: &'a Arc<AtomicU64>,
    pub id: u64,
    /// It begins with a copy of the data of the host with this status.
    pub joins: Option<Status>,
    /// The newest rules that its program knows.
    pub rules: u16,
}

impl Life {
    /// A host without an admin service, whose reference data is fixed.
    pub fn begin(of: &Begin<'_>) -> Result<Self, String> {
        let reference_data = config().reference_data().unwrap();
        Self::open(of, SEGMENT_BYTES, None, |log| {
            FixedPartition::new(limits(), log, reference_data)
        })
    }

    /// A host as the server starts it: its admin service begins each term.
    pub(super) fn administered(
        of: &Begin<'_>,
        has_operator: bool,
        synced_before_power_loss: Option<u64>,
    ) -> Result<Self, String> {
        let segment_bytes = if has_operator { OPERATED_SEGMENT_BYTES } else { SEGMENT_BYTES };
        Self::open(of, segment_bytes, synced_before_power_loss, |log| {
            engine::Partition::new(limits(), log).into()
        })
    }

    fn open(
        of: &Begin<'_>,
        segment_bytes: u64,
        synced_before_power_loss: Option<u64>,
        partition: impl FnOnce(Replica<SimDisk>) -> FixedPartition<Replica<SimDisk>>,
    ) -> Result<Self, String> {
        let printed = |error: &dyn std::fmt::Display| format!("{error:#}");
        let settings = Settings { partition: 1, durability: of.durability, segment_bytes };
        let of_feed = storage::derived::feed_history::Settings::new(1, 1);
        let end = EndRules { expected: None, synced_before_power_loss, on_accepted: &|| Ok(()) };
        let begun = start(of.disk, &data(), limits(), settings, of_feed, end);
        let mut begun = begun.map_err(|error| printed(&error))?;
        let segment_allocator = begun.journal.segment_allocator();
        let vote = StoredVote::open(of.disk, &data()).map_err(|error| printed(&error))?;
        let before = vote.as_ref().map(|vote| &vote.state);
        let new = match &of.joins {
            Some(status) => Some(HostState::with_copy(before, of.id, status.clone())),
            None => before.is_none().then(|| first_state(of.host, of.hosts)),
        };
        let vote = match new {
            Some(state) => StoredVote::create(of.disk, &data(), state),
            None => Ok(vote.expect("it is not new")),
        };
        let vote = vote.map_err(|error| printed(&error))?;
        let shared = Arc::<Shared>::default();
        let (to_replica, incoming) = rtrb::RingBuffer::new(RING);
        let (outgoing, from_replica) = rtrb::RingBuffer::new(RING);
        let others =
            Others { own: of.host, journals: Arc::clone(of.journals), used: Arc::clone(of.used) };
        let raft = cluster::Settings {
            kept_bytes: KEPT_BYTES,
            tick_ns: 10_000_000,
            election_ticks: 10,
            rules: of.rules,
        };
        let reader = begun.journal.reader(None);
        of.journals.lock().unwrap()[of.host] = Some(begun.journal.readers());
        let (replica, batch) = Replica::open(
            begun.journal,
            vote,
            begun.begun_batch,
            Box::new(Links { incoming, outgoing, journals: Arc::clone(of.journals) }),
            Box::new(others),
            Arc::clone(&shared),
            raft,
        )
        .map_err(|error| printed(&error))?;
        let (released, vote_file) = (Arc::new(AtomicU64::new(0)), replica.vote_file());
        let keeping = DerivedStores {
            history: begun.history,
            snapshots: begun.snapshots,
            every_commands: 40,
            released: Arc::clone(&released),
            cluster: Some((batch, vote_file)),
        };
        let (message_store, server) = message_store_channel(1);
        let (checkpoints, of_hot) = rtrb::RingBuffer::new(1024);
        let shadow = ShadowEngine::new(
            begun.shadow,
            begun.source,
            begun.outboxes,
            keeping,
            vec![server],
            of_hot,
        );
        Ok(Self {
            disk: of.disk.clone(),
            partition: partition(replica),
            offers: Offers::default(),
            answers: Answers::new(),
            to_replica,
            from_replica,
            shadow,
            reader,
            segment_allocator,
            writing: None,
            checkpoints,
            released,
            _outbox: message_store,
            is_hung: false,
            throttle_turns: 0,
            shared,
        })
    }

    /// One turn of all its threads. A write takes fewer turns than `write_turns`.
    pub fn turn(&mut self, now: u64, write_turns: u64, dice: &mut Dice) -> Result<(), String> {
        if dice.hits(300) {
            let _ = self.segment_allocator.turn();
        }
        self.carry_writes(write_turns, dice);
        self.partition.turn(now, &mut self.offers, &mut self.answers);
        if let Some(checkpoint) = self.partition.take_checkpoint() {
            let _ = self.checkpoints.push(checkpoint);
        }
        self.carry_writes(write_turns, dice);
        if dice.hits(200) {
            self.shadow.turn().map_err(|stop| stop.to_string())?;
            let released = self.released.load(Ordering::Relaxed);
            if released > 0 {
                engine::Log::snapshot_taken(self.partition.log_mut(), released);
            }
        }
        Ok(())
    }

    fn carry_writes(&mut self, turns_max: u64, dice: &mut Dice) {
        if self.is_hung {
            return;
        }
        let journal = self.partition.log_mut().journal_mut();
        match self.writing.take() {
            Some((write, 0)) => journal.on_written(write.finish()),
            Some((write, turns)) => self.writing = Some((write, turns - 1)),
            None => {
                if let Some(write) = journal.next_write() {
                    let turns = self.throttle_turns + dice.below(2 * turns_max - 1);
                    self.writing = Some((self.disk.begin(write), turns));
                }
            }
        }
    }

    /// Passes on the committed batches that were not read yet.
    pub fn read(
        &mut self,
        mut on_batch: impl FnMut(&BatchRef<'_>) -> Result<(), String>,
    ) -> Result<(), String> {
        while let Some(batch) = self.reader.next_batch().map_err(|error| error.to_string())? {
            on_batch(&batch)?;
        }
        Ok(())
    }

    pub(super) fn shadow_engine(&self) -> &Engine {
        self.shadow.engine()
    }

    /// Last sequence and state hash of both engines.
    pub fn states(&self) -> [(u64, u64); 2] {
        [self.partition.engine(), self.shadow.engine()].map(|e| (e.seq(), e.state_hash()))
    }
}

/// All hosts begin together, with an empty log.
fn first_state(host: usize, hosts: usize) -> HostState {
    let member = |id: u64| Member {
        id,
        name: format!("host{id}"),
        address: format!("host{id}:9005"),
        part: Part::Voter,
    };
    HostState {
        id: host as u64 + 1,
        term: 0,
        vote: 0,
        mark: (1, 1),
        members: (1..=hosts as u64).map(member).collect(),
        members_at: 1,
        ..HostState::default()
    }
}
