//! The local journal: the log of a partition on this host's disk.
//!
//! Segments `journal/<n>.log` hold consecutive batches (layout: engine/src/log/batch.rs). The
//! durability setting defines when a batch is committed: `disk`, when the device has it; `process`,
//! when the kernel has it; `none`, at once. At startup the journal returns all existing batches,
//! then it leads.
//!
//! ```text
//! append ─► current group ─► next_write ─► device ─► on_written ─► poll … release
//! ```
//! With `disk` there is one write at a time, and everything appended meanwhile is in the next one.
//! The journal does not perform writes itself: its own thread does ([`Journal::write_on_thread`]),
//! or the gateway's ring (`gateway/src/server/threads.rs`), or a test. Otherwise `append` gives
//! each batch to the kernel: by a copy into the mapped segment (`segments/mapped.rs`), or `pwrite`.
//!
//! `recovery.rs` finds the end of the log, `segments/` manages the files, `walk.rs` reads them, and
//! `reader.rs` follows the log while it is written.

mod beginning;
mod copying;
pub mod end_check;
mod errors;
mod reader;
mod recent;
mod recovery;
pub(crate) mod segments;
pub mod synced;
mod walk;
mod writer;

pub use copying::CopyError;
pub use errors::OpenError;
pub use reader::{JournalReader, JournalReaders};
pub use recovery::Recovered;
pub use segments::{PagePreparer, SegmentAllocator};

// The journal tools (cli/journal/reading/files.rs) use the same checks as a start.
pub use recovery::{check_files, judge};
pub use segments::Layout;
pub use walk::{Found, Walk};

use end_check::ExpectedEnd;
use engine::log::{BATCH_ALIGN, BATCH_ENCODED_MAX, BatchRef, Tail, encoded_bytes};
use engine::{AppendError, CommandBuffer, Log, LogEvent};
use reader::CommitPoint;
use recent::RecentBytes;
use segments::Segments;
use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use synced::{LogSyncer, SyncedPosition};
use sys::checksum::crc32c_of;
use sys::fs::budget::WriteBudget;
use sys::fs::disk::DISK_BLOCK;
use sys::threads::signal::Signal;
use sys::threads::thread;
use sys::{Access, Blocks, Disk, DiskFile, DiskWrite, DiskWritten, Doorbell, RealDisk};
use writer::WritingThread;

/// Size of a segment.
pub const SEGMENT_BYTES: u64 = 64 << 20;
/// The longest batch must fit.
const SEGMENT_BYTES_MIN: u64 = BATCH_ENCODED_MAX.next_power_of_two() as u64;
/// Size of a group, the largest amount written to the device at once.
pub(crate) const GROUP_BYTES: usize = 2 * BATCH_ENCODED_MAX;
/// One group is being filled, one written, and one returned by `poll`.
const GROUPS: usize = 3;
/// Readers are woken in this turn after a commit. By then its reports have been sent, so the system
/// call does not delay them.
const ANNOUNCING_TURN: u8 = 3;

/// When a batch counts as committed.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize, clap::ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Durability {
    /// Synced to disk; survives power loss.
    Disk,
    /// Written to the page cache; survives `kill -9` but not power loss.
    Process,
    /// Committed immediately, with no guarantee. For tests only.
    None,
}

impl Durability {
    /// Name in the configuration.
    pub fn name(self) -> &'static str {
        match self {
            Self::Disk => "disk",
            Self::Process => "process",
            Self::None => "none",
        }
    }
}

/// Settings of a journal.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Partition of the log.
    pub partition: u32,
    /// When a batch counts as committed.
    pub durability: Durability,
    /// Size of a segment: [`SEGMENT_BYTES`], or less. A log keeps the size with which it
    /// began.
    pub segment_bytes: u64,
}

impl Settings {
    /// With segments of the default size.
    pub fn new(partition: u32, durability: Durability) -> Self {
        Self { partition, durability, segment_bytes: SEGMENT_BYTES }
    }

    /// Whether a venue can have segments of this size.
    pub fn is_segment_size(bytes: u64) -> bool {
        bytes.is_power_of_two() && (SEGMENT_BYTES_MIN..=SEGMENT_BYTES).contains(&bytes)
    }

    /// Gives an empty copy the segment size of its source. Positions depend on it.
    ///
    /// # Errors
    /// An error of the file system.
    pub(crate) fn begin_copy(
        disk: &impl Disk,
        data: &Path,
        segment_bytes: u64,
    ) -> std::io::Result<()> {
        if !Self::is_segment_size(segment_bytes) || segment_bytes == SEGMENT_BYTES {
            return Ok(());
        }
        let layout = Layout::new(data, segment_bytes);
        let begun = layout.directory.join("new.tmp");
        disk.create_written(&begun, segment_bytes)?;
        disk.rename(&begun, &layout.path(0))?;
        disk.sync_dir(&layout.directory)
    }

    /// These settings with the segment size of the log in `data`, if there is one.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn for_log_in(self, disk: &impl Disk, data: &Path) -> std::io::Result<Self> {
        let layout = Layout::new(data, self.segment_bytes);
        let mut largest = 0;
        for number in layout.numbers(disk)? {
            largest = disk.open(&layout.path(number), sys::Access::Read)?.bytes()?.max(largest);
        }
        if largest > 0
            && let Some(synced) = SyncedPosition::read(disk, data)?
        {
            largest = largest.max(synced.segment_bytes);
        }
        // Any other size is damage (`end_check.rs`).
        Ok(if Self::is_segment_size(largest) {
            Self { segment_bytes: largest, ..self }
        } else {
            self
        })
    }
}

/// The snapshot from which a log is replayed.
pub struct Begin {
    /// Position of the log at the time of the snapshot.
    pub tail: Tail,
    /// The snapshot's bytes, for [`LogEvent::Restore`].
    pub snapshot: Vec<u8>,
}

/// Batches that are written to the device together.
struct Group {
    buffer: Blocks,
    /// Bytes of the batches in it.
    bytes: usize,
    /// Offset of the first batch in the segment.
    offset: u64,
    /// Sequence of the first command.
    first_seq: u64,
    /// Sequence after the last command.
    end_seq: u64,
    /// Bytes of the batches already released.
    released: usize,
}

/// The group that is being written to the device.
struct WriteInFlight {
    position: u64,
    bytes: usize,
    end_seq: u64,
}

/// The next event of the start, until `Leading`.
enum Start<D: Disk> {
    Opened(Vec<u8>),
    /// `Restore` has been returned.
    Restored(Vec<u8>),
    /// The batch at the walk's tail has been returned.
    Replaying(Box<Walk<D>>),
    /// `Leading` has been returned.
    Lead,
    Leading,
}

/// The journal of one partition.
pub struct Journal<D: Disk = RealDisk> {
    disk: D,
    layout: Layout,
    durability: Durability,
    start: Start<D>,
    begin: Tail,
    /// End of the log as left by earlier processes.
    end: Tail,
    /// Position after the last appended batch.
    tail: Tail,
    recovered: Recovered,
    segments: Segments<D::File>,
    segment_allocator: Option<SegmentAllocator<D>>,
    /// The group that accepts batches; `None`: all groups are in use.
    filling: Option<Group>,
    in_flight: Option<WriteInFlight>,
    /// Oldest first.
    committed: VecDeque<Group>,
    idle: Vec<Blocks>,
    thread: Option<WritingThread<D::File>>,
    commit_point: Arc<CommitPoint>,
    /// The commit point of which waiting readers know.
    announced_seq: u64,
    /// Turns since the commit point has passed `announced_seq`.
    unannounced_turns: u8,
    durable_seq: u64,
    /// A batch counts as committed when a majority of hosts has it, not when this one has.
    is_replicated: bool,
    /// The sector at the tail has been overwritten with zeros (`copying.rs`).
    is_sealed: bool,
}

impl<D: Disk> Journal<D> {
    /// Opens `data/journal` and checks it from `begin` (`None`: genesis) to its end. An unfinished
    /// batch at the end is removed.
    ///
    /// The journal accepts batches only while segments are allocated: call
    /// [`Self::allocate_segments_on_thread`], or run the turns of [`Self::segment_allocator`]. With
    /// `disk`, writes must be performed as well: by [`Self::write_on_thread`], or by
    /// [`Self::next_write`] and [`Self::on_written`].
    ///
    /// `expected` checks the end of a log that no other host has.
    ///
    /// # Errors
    /// See [`OpenError`]. Nothing was changed then.
    pub fn open(
        disk: D,
        data: &Path,
        settings: Settings,
        begin: Option<Begin>,
        expected: Option<ExpectedEnd>,
    ) -> Result<Self, OpenError> {
        let layout = Layout::new(data, settings.segment_bytes);
        let begin = begin.unwrap_or_else(|| Begin {
            tail: Tail::genesis(settings.partition),
            snapshot: Vec::new(),
        });
        let end = recovery::recover(&disk, &layout, &settings, begin.tail, expected)?;
        let tail = end.tail;
        let (segments, segment_allocator) =
            segments::open(&disk, &layout, &settings, tail.position, &end.numbers, end.known)
                .map_err(|error| OpenError::io(&layout.directory, error))?;
        let mut journal = Self {
            disk,
            layout,
            durability: settings.durability,
            begin: begin.tail,
            start: Start::Opened(begin.snapshot),
            end: tail,
            tail,
            recovered: end.recovered,
            segments,
            segment_allocator: Some(segment_allocator),
            filling: None,
            in_flight: None,
            committed: VecDeque::with_capacity(GROUPS),
            idle: (0..GROUPS).map(|_| Blocks::zeroed(GROUP_BYTES + DISK_BLOCK)).collect(),
            thread: None,
            commit_point: Arc::new(CommitPoint {
                next_seq: AtomicU64::new(tail.next_seq),
                log_time: AtomicU64::new(0),
                moved: Signal::default(),
                recent: Arc::new(OnceLock::new()),
            }),
            announced_seq: tail.next_seq,
            unannounced_turns: 0,
            durable_seq: tail.next_seq - 1,
            is_replicated: false,
            is_sealed: false,
        };
        journal.open_next_group();
        Ok(journal)
    }

    /// Result of the recovery.
    pub fn recovered(&self) -> Recovered {
        self.recovered
    }

    /// The segment allocator, which is to be moved to a cold thread.
    ///
    /// # Panics
    /// If it is called twice.
    pub fn segment_allocator(&mut self) -> SegmentAllocator<D> {
        self.segment_allocator.take().expect("the segment allocator is taken once")
    }

    /// Runs the segment allocator on its own thread, and the writeback of a cached log on another.
    /// `is_replicated`: for the log of a cluster.
    pub fn allocate_segments_on_thread(&mut self, is_replicated: bool) {
        self.start_segment_allocator(is_replicated);
    }

    /// The returned thread ends soon after the journal is dropped.
    pub(crate) fn start_segment_allocator(
        &mut self,
        is_replicated: bool,
    ) -> std::thread::JoinHandle<()> {
        let mut segment_allocator = self.segment_allocator();
        segment_allocator.is_replicated = is_replicated;
        if self.durability != Durability::Disk {
            let writeback = segment_allocator.writeback();
            thread::spawn("writeback", move || writeback.run());
        }
        thread::spawn("segments", move || segment_allocator.run())
    }

    /// Makes the zeros of new segments keep to a budget.
    ///
    /// # Panics
    /// If the segment allocator runs already.
    pub fn limit_zeros(&mut self, budget: WriteBudget) {
        self.segment_allocator.as_mut().expect("the allocator does not run yet").budget = budget;
    }

    /// Lets batches be copied into the mapped segments, as far as the turns of the returned
    /// preparer have made their pages ready. `None` with `disk`. The first mapping installs a
    /// handler of SIGBUS.
    ///
    /// # Panics
    /// If the segment allocator runs already.
    pub fn page_preparer(&mut self) -> Option<PagePreparer<D>> {
        if self.durability == Durability::Disk {
            return None;
        }
        let allocator = self.segment_allocator.as_mut().expect("the allocator does not run yet");
        Some(self.segments.map(allocator))
    }

    /// Lets the allocator bring a new log to its full size now, before it is needed.
    pub fn grow(&mut self) {
        self.segments.grow();
    }

    /// Lets a thread of the journal perform the writes. Has no effect unless the durability is
    /// `disk`.
    pub fn write_on_thread(&mut self) {
        if self.durability == Durability::Disk {
            self.thread = Some(WritingThread::start());
        }
    }

    /// Lets readers take the newest batches from memory. Has no effect unless the durability is
    /// `disk`: otherwise the kernel's cache has them.
    pub fn keep_recent_bytes(&mut self, bytes: usize) {
        if self.durability == Durability::Disk {
            self.commit_point.recent.get_or_init(|| RecentBytes::new(bytes));
        }
    }

    /// Sets the doorbell of the thread that polls this journal. It is rung when a batch is on the
    /// device.
    pub fn wakes(&mut self, poller: Doorbell) {
        if let Some(thread) = &self.thread {
            let _ = thread.bell.set(poller);
        }
    }

    /// Whether batches wait for the device.
    pub fn is_busy(&self) -> bool {
        let waiting = self.filling.as_ref().is_some_and(|group| group.bytes > 0);
        waiting || self.in_flight.is_some() || !self.committed.is_empty()
    }

    /// Sets [`JournalReaders::log_time`].
    pub fn pass_time(&self, time: u64) {
        self.commit_point.log_time.store(time, Ordering::Release);
    }

    /// Whether a write is in progress.
    pub fn is_writing(&self) -> bool {
        self.in_flight.is_some()
    }

    /// How writes reach the device, as text; `None` while there is no segment.
    pub fn path_to_device(&self) -> Option<&'static str> {
        self.segments.current_number()?;
        Some(match (self.durability, self.segments.current().is_direct()) {
            (Durability::Disk, true) => "O_DIRECT and RWF_DSYNC",
            (Durability::Disk, false) => {
                "the kernel's cache and a sync, as there is no O_DIRECT for 512-byte sectors here"
            }
            _ if self.segments.is_mapped() => "a copy into the mapped segment",
            (Durability::Process | Durability::None, _) => "pwrite",
        })
    }

    /// A reader that follows this journal from `from`, or from where the journal began.
    pub fn reader(&self, from: Option<Tail>) -> JournalReader<D> {
        self.readers().at(from.unwrap_or(self.begin))
    }

    /// Opens readers while the journal itself is on another thread.
    pub fn readers(&self) -> JournalReaders<D> {
        let disk = self.disk.clone();
        let layout = self.layout.clone();
        JournalReaders::new(disk, layout, self.durability, Arc::clone(&self.commit_point))
    }

    /// For the thread that records how far the device has this log.
    pub fn syncer(&self, data: &Path) -> LogSyncer<D> {
        LogSyncer {
            disk: self.disk.clone(),
            data: data.into(),
            layout: self.layout.clone(),
            durability: self.durability,
            length: self.segments.length(),
            commit_point: Arc::clone(&self.commit_point),
            first_unsynced: 0,
            recorded_seq: None,
            has_failed: false,
        }
    }

    /// Writes everything to the device: the last step of a planned stop.
    ///
    /// # Errors
    /// An error of the kernel. Then the last batches are only as safe as with `process`.
    pub fn sync(&mut self) -> io::Result<()> {
        if self.durability == Durability::Disk {
            return Ok(()); // Every batch is durable already.
        }
        let Some(current) = self.segments.current_number() else { return Ok(()) };
        self.segments.update_modification_time()?;
        // An earlier process that was killed may have left its segments to the kernel too.
        for number in self.layout.numbers(&self.disk)?.into_iter().filter(|it| *it <= current) {
            match self.disk.open(&self.layout.path(number), Access::Write) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {} // The segment was reused.
                opened => opened?.sync()?,
            }
        }
        self.disk.sync_dir(&self.layout.directory)
    }

    // ----- writes to the device -----

    /// With `disk`: the next write, if there is one and none is in progress. The caller performs it
    /// and returns it to [`Self::on_written`].
    pub fn next_write(&mut self) -> Option<DiskWrite<D::File>> {
        if self.in_flight.is_some() || self.durability != Durability::Disk {
            return None;
        }
        let group = self.filling.take_if(|group| group.bytes > 0)?;
        self.open_next_group();
        let segment = self.segments.current_number().expect("a batch was appended to it");
        let position = self.layout.start(segment) + group.offset / BATCH_ALIGN as u64;
        self.in_flight =
            Some(WriteInFlight { position, bytes: group.bytes, end_seq: group.end_seq });
        let file = self.segments.current().clone();
        let Group { buffer, bytes, offset, .. } = group;
        Some(DiskWrite { file, offset, bytes, buffer })
    }

    /// Records that the write has ended: its batches are committed.
    ///
    /// # Panics
    /// If the write has failed. It is never repeated: the content of the device is unknown, so no
    /// further commit can be guaranteed.
    pub fn on_written(&mut self, written: DiskWritten) {
        if let Err(error) = written.result {
            panic!(
                "journal: a write to {} failed: {error}. Stopping: no further batch can be \
                 committed. All acknowledged commands are in the log. Check the disk, then start \
                 again",
                self.layout.directory.display()
            );
        }
        let WriteInFlight { position, bytes, end_seq } =
            self.in_flight.take().expect("a write is in flight");
        let buffer = written.buffer;
        if let Some(recent) = self.commit_point.recent.get() {
            recent.write(position, &buffer[..bytes]);
        }
        self.commit(Group { buffer, bytes, offset: 0, first_seq: 0, end_seq, released: 0 });
    }

    fn commit(&mut self, group: Group) {
        self.durable_seq = group.end_seq - 1;
        if !self.is_replicated {
            self.commit_point.next_seq.store(group.end_seq, Ordering::Release);
        }
        self.committed.push_back(group);
    }

    /// Gives the current group, a single batch, to the kernel, which is sufficient for `process`.
    fn write_through(&mut self) {
        let Some(mut group) = self.filling.take() else { return };
        if self.segments.copy(&group.buffer[..group.bytes], group.offset).is_err() {
            self.write_to_cache(&mut group);
        }
        self.commit(group);
        self.open_next_group();
    }

    fn write_to_cache(&self, group: &mut Group) {
        // The kernel reads a block from the device before it changes a part of it. So the write
        // that enters a block fills it with zeros, and later ones find it in the cache.
        let end = group.offset + group.bytes as u64;
        let block = DISK_BLOCK as u64;
        let enters_block = group.offset.next_multiple_of(block) < end;
        let block_end = end.next_multiple_of(block).min(self.layout.segment_bytes);
        let bytes = if enters_block { (block_end - group.offset) as usize } else { group.bytes };
        group.buffer[group.bytes..bytes].fill(0);
        let written = self.segments.current().write_at(&group.buffer[..bytes], group.offset);
        if let Err(error) = written {
            // After a failed write the process must stop: it cannot keep what it has acknowledged.
            panic!(
                "journal: a write to {} failed: {error}. Stopping. All acknowledged commands are \
                 in the log. Check the disk, then start again",
                self.layout.directory.display()
            );
        }
    }

    fn open_next_group(&mut self) {
        if self.filling.is_none()
            && let Some(buffer) = self.idle.pop()
        {
            self.filling =
                Some(Group { buffer, bytes: 0, offset: 0, first_seq: 0, end_seq: 0, released: 0 });
        }
    }

    /// Whether the current group and its segment have room for a batch of `bytes` at the tail.
    fn has_room(&mut self, bytes: usize) -> bool {
        let Some(group) = &self.filling else { return false };
        if group.bytes + bytes > GROUP_BYTES {
            return false;
        }
        if self.segments.holds(self.tail.position, bytes) {
            return self.segments.is_allocated(self.tail.position, bytes);
        }
        // A write must not cross a segment's end.
        if group.bytes > 0 {
            return false;
        }
        let next = self.segments.advance(self.tail.next_seq);
        self.tail.position = next.unwrap_or(self.tail.position);
        next.is_some()
    }
}

impl<D: Disk> Log for Journal<D> {
    fn append(&mut self, commands: &CommandBuffer, time: u64) -> Result<(), AppendError> {
        if !matches!(self.start, Start::Lead | Start::Leading) {
            return Err(AppendError::NotLeader);
        }
        if !self.has_room(encoded_bytes(commands)) {
            return Err(AppendError::Full);
        }
        let group = self.filling.as_mut().expect("has_room has found a group");
        if group.bytes == 0 {
            group.offset = self.layout.offset(self.tail.position);
            group.first_seq = self.tail.next_seq;
        }
        let term = self.end.term + 1;
        let out = &mut group.buffer[group.bytes..];
        group.bytes +=
            self.tail.encode_with(commands, term, time, self.durable_seq, out, crc32c_of);
        group.end_seq = self.tail.next_seq;
        if self.durability != Durability::Disk {
            self.write_through();
        }
        Ok(())
    }

    fn poll(&mut self) -> LogEvent<'_> {
        self.advance_startup();
        match &self.start {
            Start::Opened(snapshot) | Start::Restored(snapshot) => LogEvent::Restore(snapshot),
            Start::Replaying(walk) => LogEvent::Committed(walk.batch()),
            Start::Lead => LogEvent::Leading { term: self.end.term + 1 },
            Start::Leading => match self.committed.front() {
                Some(group) => {
                    LogEvent::Committed(trusted_batch(&group.buffer[group.released..group.bytes]))
                }
                None => LogEvent::Nothing,
            },
        }
    }

    fn release(&mut self) {
        if let Start::Replaying(walk) = &mut self.start {
            walk.advance();
            return;
        }
        let Some(group) = self.committed.front_mut() else { return };
        group.released += trusted_batch(&group.buffer[group.released..]).encoded_bytes();
        if group.released == group.bytes
            && let Some(group) = self.committed.pop_front()
        {
            self.idle.push(group.buffer);
            self.open_next_group();
        }
    }

    fn snapshot_taken(&mut self, seq: u64) {
        self.segments.release(seq);
    }

    fn is_writing(&self) -> bool {
        self.in_flight.is_some()
    }

    fn turn(&mut self, _: u64) -> usize {
        let mut done = 0;
        while let Some(written) = self.thread.as_ref().and_then(WritingThread::written) {
            self.on_written(written);
            done += 1;
        }
        if self.thread.is_some()
            && let Some(write) = self.next_write()
            && let Some(thread) = &self.thread
        {
            thread.write(write);
        }
        self.wake_readers();
        done
    }
}

impl<D: Disk> Journal<D> {
    fn wake_readers(&mut self) {
        let next_seq = self.commit_point.next_seq.load(Ordering::Relaxed);
        self.unannounced_turns += u8::from(next_seq != self.announced_seq);
        if self.unannounced_turns == ANNOUNCING_TURN {
            self.announced_seq = next_seq;
            self.unannounced_turns = 0;
            self.commit_point.moved.notify();
        }
    }

    /// Advances the start by one step.
    fn advance_startup(&mut self) {
        let walk = match std::mem::replace(&mut self.start, Start::Leading) {
            Start::Opened(snapshot) => {
                self.start = Start::Restored(snapshot);
                return;
            }
            Start::Restored(_) => {
                let disk = self.disk.clone();
                let layout = self.layout.clone();
                Box::new(Walk::new(disk, layout, Access::Read, self.begin))
            }
            Start::Replaying(walk) => walk,
            Start::Lead | Start::Leading => return,
        };
        self.start = self.replay_next_batch(walk);
    }

    fn replay_next_batch(&self, mut walk: Box<Walk<D>>) -> Start<D> {
        let found = walk.find().unwrap_or_else(|error| {
            let path = self.layout.path(self.layout.number(walk.tail.position));
            panic!("journal: {}: {error}, after it had been read", path.display())
        });
        if found == Found::Batch {
            return Start::Replaying(walk);
        }
        assert_eq!(walk.tail, self.end, "the log changed between check and replay");
        Start::Lead
    }
}

/// A batch of this process, or one whose CRC was checked just before.
#[inline]
fn trusted_batch(bytes: &[u8]) -> BatchRef<'_> {
    BatchRef::trusted(bytes).expect("written here")
}
