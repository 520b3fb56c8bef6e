//! The shadow engine: a second engine that applies the committed batches on a cold thread.
//!
//! It writes all derived data: message stores, feed history, snapshots of the state, and the
//! snapshot channel of the feed. It reads the journal's files, so it may lag by any amount and no
//! thread waits for it. Every 4096 batches its event hash must equal that of the hot engine. Next:
//! `to_files.rs`, `snapshot_interval.rs`, `snapshot_writer.rs` and `resends/`.

use crate::applying::apply_batch;
use crate::derived::chores::{Chore, run_chores};
use crate::derived::feed_history::History;
use crate::derived::message_store::{MESSAGES_KEPT_DEFAULT, MessageStoreId, MessageStores};
use crate::derived::report_counts::ReportCounts;
use crate::derived::resends::{SessionEnd, SharedResender};
use crate::derived::snapshot_interval::{SnapshotInterval, Work};
use crate::derived::snapshot_writer::{SnapshotJob, SnapshotWriter};
use crate::derived::snapshots::Snapshots;
use crate::derived::to_files::{LENT_SLOTS, ToFiles};
use crate::journal::JournalReader;
use crate::membership::VoteFile;
use engine::log::{BATCH_ALIGN, BatchRef, Tail};
use engine::partition::CHECKPOINT_BATCHES;
use engine::{Engine, Event};
use marketdata::EventAssembler;
use problems::ProblemKind;
use sbe_schemas::units::NS_PER_S;
use std::collections::VecDeque;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use sys::fs::budget::WriteBudget;
use sys::{Disk, RealDisk};
use zerocopy::FromZeros;

pub use crate::derived::resends::channel::{
    MessageStoreClient, MessageStoreServer, PIECE_MESSAGES, Piece, PieceRequest,
    message_store_channel,
};

/// After this many commands a turn begins no further batch. The messages of a turn are written
/// together, and requests for old messages do not wait long.
const TURN_COMMANDS_MAX: usize = 1024;
/// Reports in blocks that are not full are written after this much of the log's time.
const FLUSH_INTERVAL_NS: u64 = 10 * NS_PER_S;
/// That time stands still without commands. A server takes this many empty turns in about a second.
const FLUSH_IDLE_TURNS: u32 = 100;

/// Source of committed batches: the journal's files, or the simulator's log.
pub trait Source {
    /// The next committed batch; `None`: there is none yet.
    ///
    /// # Errors
    /// A committed batch cannot be read back. The process must stop.
    fn next_batch(&mut self) -> io::Result<Option<BatchRef<'_>>>;

    /// Position after the last returned batch.
    fn tail(&self) -> Tail;

    /// The files with the batches from `position` on, unless the device has them.
    fn unsynced_files(&self, _position: u64) -> Vec<PathBuf> {
        Vec::new()
    }
}

impl<D: Disk> Source for JournalReader<D> {
    fn next_batch(&mut self) -> io::Result<Option<BatchRef<'_>>> {
        Self::next_batch(self)
    }

    fn tail(&self) -> Tail {
        Self::tail(self)
    }

    fn unsynced_files(&self, position: u64) -> Vec<PathBuf> {
        self.unsynced_segments(position)
    }
}

/// Why the shadow engine stops the process.
#[derive(Debug)]
pub enum Stop {
    /// A file could not be read or written.
    Io(io::Error),
    /// Hot engine and shadow engine differ.
    Disagree {
        /// Number of batches after which they differ.
        batches: u64,
    },
}

impl std::fmt::Display for Stop {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Io(error) => write!(f, "shadow engine: {error}"),
            Self::Disagree { batches } => write!(
                f,
                "shadow engine: after {batches} batches its events differ from the hot engine's: \
                 memory is damaged or the engine is not deterministic. Keep the data directory \
                 and report it"
            ),
        }
    }
}

impl std::error::Error for Stop {}

/// Work done in one turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Done {
    /// Commands applied.
    pub commands: usize,
    /// Pieces sent to gateways.
    pub pieces: usize,
}

impl Done {
    /// Whether there was no work.
    pub fn is_nothing(self) -> bool {
        self.commands == 0 && self.pieces == 0
    }

    /// Whether the next turn should follow at once. After a few commands it should not: each turn
    /// costs several writes, on a core that other threads may need.
    pub fn is_behind(self) -> bool {
        self.commands >= TURN_COMMANDS_MAX || self.pieces > 0
    }
}

/// Derived data beside the message stores, and the interval of snapshots.
pub struct DerivedStores<D: Disk = RealDisk> {
    /// Messages published on the feed; continues at the engine's state.
    pub history: History<D>,
    /// The snapshots.
    pub snapshots: Snapshots<D>,
    /// Commands between two snapshots, or [`SnapshotInterval::AUTO`]; 0: no snapshots.
    pub every_commands: u64,
    /// Last sequence that the log may delete.
    pub released: Arc<AtomicU64>,
    /// In a cluster: the number of the batch after which the engine begins, and the file that says who
    /// takes part.
    pub cluster: Option<(u64, Arc<VoteFile<D>>)>,
}

/// The shadow engine; see the top of this file.
pub struct ShadowEngine<S, D: Disk = RealDisk> {
    engine: Engine,
    source: S,
    resender: SharedResender<D>,
    slots: Vec<Event>,
    event_assembler: EventAssembler,
    counts: Arc<ReportCounts>,

    checkpoints: rtrb::Consumer<(u64, u64)>,
    /// Its own event hashes that are not compared with the hot engine's yet.
    own: VecDeque<(u64, u64)>,
    batches: u64,
    keeping: DerivedStores<D>,
    /// The newest snapshot that is on the device.
    kept: SnapshotPoint,
    /// The snapshot that is on its way there.
    writing: Option<SnapshotPoint>,
    /// The next snapshot is due, and no longer waits for `writing`.
    is_write_overdue: bool,
    /// The last snapshot, if the disk had no room for it.
    skipped: Option<SnapshotPoint>,
    /// `None`: a turn writes its snapshot itself.
    writer: Option<SnapshotWriter>,
    /// Messages of a session that are kept before those of the older snapshot; 0: all.
    messages_kept: u64,
    events_since_snapshot: u64,
    interval: SnapshotInterval,
    /// The engine's time at the last flush of the message stores.
    flushed_at: u64,
    idle_turns: u32,
}

/// The place of a snapshot in the log and in the derived data.
struct SnapshotPoint {
    seq: u64,
    time: u64,
    /// The first feed message after it.
    feed_seq: u64,
    /// Position of the log, in sectors.
    position: u64,
    sessions: Vec<SessionEnd>,
    bytes: u64,
}

impl SnapshotPoint {
    fn of(engine: &Engine, tail: Tail, bytes: u64) -> Self {
        Self {
            seq: engine.seq(),
            time: engine.now(),
            feed_seq: engine.feed_seq(),
            position: tail.position,
            sessions: SessionEnd::all_of(engine),
            bytes,
        }
    }
}

impl<S: Source, D: Disk> ShadowEngine<S, D> {
    /// `engine` is at genesis, or restored from a snapshot. `source` continues at the same
    /// position.
    pub fn new(
        engine: Engine,
        source: S,
        mut message_stores: MessageStores<D>,
        mut keeping: DerivedStores<D>,
        servers: Vec<MessageStoreServer>,
        checkpoints: rtrb::Consumer<(u64, u64)>,
    ) -> Self {
        // A later start may use a snapshot that this one has skipped, and needs the history before it.
        if keeping.snapshots.has_none_after(engine.seq()) {
            keeping.history.defer_syncs();
            message_stores.snapshot_generations = Some(generations_of(&engine));
        }
        let counts = ReportCounts::default();
        counts.on_snapshot(engine.seq(), engine.now());
        counts.on_applied(engine.seq());
        // At genesis there is no file, and the first snapshot has the shortest interval.
        let bytes = keeping.snapshots.bytes_at(engine.seq()).unwrap_or(0);
        Self {
            kept: SnapshotPoint::of(&engine, source.tail(), bytes),
            flushed_at: engine.now(),
            idle_turns: 0,
            writing: None,
            is_write_overdue: false,
            skipped: None,
            writer: None,
            messages_kept: MESSAGES_KEPT_DEFAULT,
            events_since_snapshot: 0,
            interval: SnapshotInterval::DEFAULT,
            resender: SharedResender::new(&engine, message_stores, servers),
            slots: vec![Event::new_zeroed(); LENT_SLOTS],
            engine,
            source,
            event_assembler: EventAssembler::default(),
            counts: Arc::new(counts),
            checkpoints,
            own: VecDeque::new(),
            batches: 0,
            keeping,
        }
    }

    /// Replaces [`SnapshotInterval::DEFAULT`]. Has no effect if snapshots are disabled.
    #[must_use]
    pub fn with_snapshot_interval(self, interval: SnapshotInterval) -> Self {
        Self { interval, ..self }
    }

    /// Replaces [`MESSAGES_KEPT_DEFAULT`]; 0: all are kept.
    #[must_use]
    pub fn with_messages_kept(self, messages_kept: u64) -> Self {
        Self { messages_kept, ..self }
    }

    /// Leaves the writing of snapshots to a thread of its own, which keeps to `budget`.
    #[must_use]
    pub fn with_snapshot_thread(self, budget: WriteBudget) -> Self {
        let writer = SnapshotWriter::start(self.keeping.snapshots.clone(), budget);
        Self { writer: Some(writer), ..self }
    }

    /// For a thread that serves resends while this engine does other work.
    pub fn resender(&self) -> SharedResender<D> {
        self.resender.clone()
    }

    /// Its engine, between two batches.
    pub fn engine(&self) -> &Engine {
        &self.engine
    }

    /// What it has seen reported.
    pub fn counts(&self) -> Arc<ReportCounts> {
        Arc::clone(&self.counts)
    }

    /// Runs one turn. Returns the work done.
    ///
    /// # Errors
    /// See [`Stop`]; the process must stop then.
    pub fn turn(&mut self) -> Result<Done, Stop> {
        if let Some((_, vote_file)) = &self.keeping.cluster {
            vote_file.save_members(0).map_err(Stop::Io)?;
        }
        let done = self.apply_and_serve().map_err(Stop::Io)?;
        self.keeping.history.flush().map_err(Stop::Io)?;
        let length = self.source.tail().position * BATCH_ALIGN as u64;
        self.counts.log_bytes.store(length, Ordering::Relaxed);
        self.counts.on_applied(self.engine.seq());
        self.compare()?;
        if let Some(released) = self.writer.as_ref().and_then(SnapshotWriter::poll) {
            self.on_write_ended(released).map_err(Stop::Io)?;
        }
        if self.is_snapshot_due(1) {
            self.take_snapshot().map_err(Stop::Io)?;
        } else if self.writing.is_some()
            && self.is_snapshot_due(2)
            && let Some(writer) = &self.writer
        {
            writer.lift_budget();
        }
        Ok(done)
    }

    fn apply_and_serve(&mut self) -> io::Result<Done> {
        let shared = self.resender.clone();
        let mut resender = shared.lock();
        let message_stores = &mut resender.message_stores;
        let mut commands = 0;
        while commands < TURN_COMMANDS_MAX {
            match self.apply_next(message_stores)? {
                0 => break,
                applied => commands += applied,
            }
        }
        self.idle_turns = if commands == 0 { self.idle_turns.saturating_add(1) } else { 0 };
        if self.is_flush_due() {
            self.flushed_at = self.engine.now();
            message_stores.flush()?;
        }
        message_stores.outcome()?;
        resender.on_stored(&self.engine);
        Ok(Done { commands, pieces: resender.serve()?.pieces })
    }

    /// Without a thread for snapshots, a turn that finds no work leaves none behind.
    fn is_flush_due(&self) -> bool {
        let idle_turns_max = if self.writer.is_some() { FLUSH_IDLE_TURNS } else { 1 };
        self.idle_turns >= idle_turns_max
            || self.engine.now().saturating_sub(self.flushed_at) >= FLUSH_INTERVAL_NS
    }

    /// Applies a batch. Returns the number of its commands; 0: there is no batch.
    fn apply_next(&mut self, message_stores: &mut MessageStores<D>) -> io::Result<usize> {
        let Some(batch) = self.source.next_batch()? else { return Ok(0) };
        let commands = batch.header.count.get() as usize;
        let mut sink = ToFiles {
            message_stores,
            history: &mut self.keeping.history,
            event_assembler: &mut self.event_assembler,
            counts: &self.counts,
            events: &mut self.events_since_snapshot,
            slots: &mut self.slots,
        };
        apply_batch(&mut self.engine, &batch, &mut sink);
        self.batches += 1;
        if self.batches.is_multiple_of(CHECKPOINT_BATCHES) {
            self.own.push_back((self.batches, self.engine.event_hash()));
        }
        Ok(commands)
    }

    /// Whether `factor` times the work since the last snapshot makes the next one due.
    fn is_snapshot_due(&self, factor: u64) -> bool {
        let last = self.writing.as_ref().or(self.skipped.as_ref()).unwrap_or(&self.kept);
        let sectors = self.source.tail().position.saturating_sub(last.position);
        let work = Work {
            commands: factor * (self.engine.seq() - last.seq),
            events: factor * self.events_since_snapshot,
            log_bytes: factor * sectors * BATCH_ALIGN as u64,
        };
        self.interval.is_due(self.keeping.every_commands, work, last.bytes)
    }

    /// The log, the message stores and the feed history reach the device before the snapshot does.
    fn take_snapshot(&mut self) -> io::Result<()> {
        if self.is_write_overdue {
            return Ok(());
        }
        if self.writing.is_some()
            && let Some(writer) = &self.writer
        {
            let Some(released) = writer.try_finish() else {
                ProblemKind::FileAccessFails.raise(
                    "snapshots",
                    "a snapshot is postponed: the disk has not written the last one",
                );
                self.is_write_overdue = true;
                return Ok(());
            };
            self.on_write_ended(released)?;
        }
        let mut batch = None;
        if let Some((begun, vote_file)) = &self.keeping.cluster {
            let number = begun.wrapping_add(self.batches);
            if !vote_file.save_members(number)? {
                return Ok(()); // The next turn tries again.
            }
            batch = Some(number);
        }
        let mut syncs = self.resender.lock().message_stores.take_unsynced()?;
        syncs.extend(self.keeping.history.take_unsynced()?);
        syncs.extend(
            self.source.unsynced_files(self.kept.position).into_iter().map(Chore::SyncFile),
        );
        self.flushed_at = self.engine.now();
        let is_newest = self.keeping.snapshots.has_none_after(self.engine.seq());
        self.resender.lock().message_stores.snapshot_generations =
            is_newest.then(|| generations_of(&self.engine));
        let job = SnapshotJob::new(&self.engine, self.source.tail(), batch, syncs);
        self.writing = Some(SnapshotPoint::of(&self.engine, self.source.tail(), job.bytes()));
        self.events_since_snapshot = 0;
        if let Some(writer) = &self.writer {
            writer.submit(job);
            return Ok(());
        }
        let released = job.run(&self.keeping.snapshots, |_| {})?;
        self.on_snapshot_written(released)
    }

    /// Before a stop: writes all reports, and waits for the thread `snapshots`, which no longer keeps
    /// to its budget.
    ///
    /// # Errors
    /// An error of the file system. The process must stop.
    pub fn finish_snapshot(&mut self) -> io::Result<()> {
        if self.writing.is_some()
            && let Some(writer) = &self.writer
        {
            self.on_write_ended(writer.finish())?;
        }
        self.resender.lock().message_stores.flush()?;
        self.writer.take().map_or(Ok(()), SnapshotWriter::stop)
    }

    fn on_write_ended(&mut self, released: io::Result<u64>) -> io::Result<()> {
        self.is_write_overdue = false;
        self.skipped = None;
        match released {
            Err(error) if error.kind() == io::ErrorKind::StorageFull => {
                ProblemKind::FileAccessFails.raise(
                    "snapshots",
                    format!("a snapshot is skipped, and the log is kept: {error}"),
                );
                self.skipped = self.writing.take();
                Ok(())
            }
            released => {
                ProblemKind::FileAccessFails.clear("snapshots");
                self.on_snapshot_written(released?)
            }
        }
    }

    /// Deletes the derived data that precedes the previous snapshot, which a start may still use.
    fn on_snapshot_written(&mut self, released: u64) -> io::Result<()> {
        let written = self.writing.take().expect("a snapshot was being written");
        if self.keeping.snapshots.has_none_after(written.seq) {
            self.keeping.history.defer_syncs();
        }
        let previous = std::mem::replace(&mut self.kept, written);
        self.resender.lock().sessions = SessionEnd::all_of(&self.engine);
        for (session, end) in (1..).zip(&previous.sessions) {
            let id = MessageStoreId { session, generation: end.generation };
            self.resender.lock().message_stores.forget_old(id)?;
        }
        self.expire_before(&previous)?;
        self.keeping.released.store(released, Ordering::Release);
        self.counts.on_snapshot(self.kept.seq, self.kept.time);
        tracing::debug!("snapshot: the state after {} commands is written", self.kept.seq);
        Ok(())
    }

    /// Deletes the reports and the feed history beyond their limits, counted back from now. It
    /// needs no snapshot and no space, and leaves the log as it is. For a start, and for a low
    /// disk.
    ///
    /// # Errors
    /// An error of the file system. The process must stop.
    pub fn apply_retention(&mut self) -> io::Result<()> {
        self.resender.lock().message_stores.flush()?;
        self.expire_before(&SnapshotPoint::of(&self.engine, self.source.tail(), 0))
    }

    fn expire_before(&mut self, point: &SnapshotPoint) -> io::Result<()> {
        let mut chores = self.keeping.history.release_old(point.feed_seq);
        for (session, end) in (1..).zip(&point.sessions).filter(|_| self.messages_kept != 0) {
            let id = MessageStoreId { session, generation: end.generation };
            let message_stores = &self.resender.lock().message_stores;
            match message_stores.hide_all_but_last(id, end.next, self.messages_kept) {
                Ok(more) => chores.extend(more),
                Err(error) => {
                    let text =
                        format!("old reports in sessions/{session} are not deleted: {error}");
                    ProblemKind::FileAccessFails.raise_briefly("message stores", text);
                }
            }
        }
        match &self.writer {
            Some(writer) => writer.clean_up(chores),
            None => run_chores(self.keeping.snapshots.disk(), &chores)?,
        }
        Ok(())
    }

    fn compare(&mut self) -> Result<(), Stop> {
        while let Some(own) = self.own.front() {
            let Ok(hot) = self.checkpoints.peek() else { return Ok(()) };
            if hot != own {
                return Err(Stop::Disagree { batches: own.0 });
            }
            self.own.pop_front();
            let _ = self.checkpoints.pop();
        }
        Ok(())
    }
}

fn generations_of(engine: &Engine) -> Vec<u32> {
    engine.sessions().iter().map(|session| session.generation).collect()
}
