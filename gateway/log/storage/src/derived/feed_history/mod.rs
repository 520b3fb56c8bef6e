//! Feed history: every message of the incremental channel, by sequence.
//!
//! `feed/<first sequence>.hist` has consecutive messages, without a gap from file to file. The
//! index `….idx` beside it has the offset of every 256th message, and may be lost. The shadow
//! engine writes the history from the log, so everything after a snapshot can be removed and
//! written again with identical bytes (`begin.rs`). The replay service reads the files, never the
//! engine (`reader.rs`). Layout: `layout.rs` and docs/wire/feed-replay.md. Only cold threads use
//! it.

mod begin;
mod errors;
mod file;
mod layout;
mod reader;

pub(crate) use begin::{highest_epoch, move_to_epoch};
pub use errors::HistoryError;
pub use reader::HistoryReader;

use super::chores::{Chore, run_chores};
use layout::{
    HEADER_BYTES, Header, INDEX_EVERY, Layout, MESSAGE_BYTES_MAX, Part, RECORD_BYTES_MAX,
    RECORD_BYTES_MIN, record_bytes,
};
use marketdata::Published;
use std::collections::{BTreeSet, VecDeque};
use std::io;
use std::path::Path;
use sys::{Access, Disk, DiskFile, RealDisk};
use zerocopy::IntoBytes;
use zerocopy::little_endian::U64;

/// Bytes written in one call.
const RUN_BYTES: usize = 64 << 10;

/// Identity and size limits of a history.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Whose feed.
    pub partition: u32,
    /// Epoch of the feed; sequences begin at 1 in each epoch.
    pub epoch: u32,
    /// Largest number of messages in one file.
    pub file_messages: u64,
    /// Largest size of one file.
    pub file_bytes: u64,
    /// Approximate size of the history after [`History::forget_old`].
    pub kept_bytes: u64,
}

impl Settings {
    /// 2^20 messages or 128 MiB per file; 4 GiB are kept.
    pub const fn new(partition: u32, epoch: u32) -> Self {
        Self {
            partition,
            epoch,
            file_messages: 1 << 20,
            file_bytes: 128 << 20,
            kept_bytes: 4 << 30,
        }
    }

    /// Largest number of index entries of one file.
    fn index_entries(&self) -> usize {
        let messages = self.file_messages.min(self.file_bytes / RECORD_BYTES_MIN);
        (messages / INDEX_EVERY) as usize + 1
    }
}

/// Limit of one read.
#[derive(Clone, Copy, Debug)]
pub struct Limit {
    /// Largest number of messages.
    pub messages: u64,
    /// Largest total size of the messages; at least [`Limit::BYTES_MIN`].
    pub bytes: usize,
}

impl Limit {
    /// Size of the longest message.
    pub const BYTES_MIN: usize = MESSAGE_BYTES_MAX;
}

/// One message of the feed, as published.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stored<'a> {
    /// Feed sequence.
    pub seq: u64,
    /// Time of the batch that caused it, nanoseconds since 1970 UTC.
    pub time: u64,
    /// The message with its SBE header.
    pub message: &'a [u8],
}

/// The file that is being written.
struct Current<F> {
    first: u64,
    /// The file and its index; created with the first write.
    files: Option<(F, F)>,
    /// Size, including what is in the run.
    bytes: u64,
    index: Vec<U64>,
    /// Index entries already written.
    indexed: usize,
}

/// A file that is full.
struct Full {
    first: u64,
    bytes: u64,
}

/// The history of a feed, for its only writer.
pub struct History<D: Disk = RealDisk> {
    disk: D,
    layout: Layout,
    settings: Settings,
    reader: HistoryReader<D>,
    /// Oldest first.
    full: VecDeque<Full>,
    current: Option<Current<D::File>>,
    /// Sequence of the next message; 0 before [`Self::begin_at`].
    next: u64,
    /// Bytes that are not written yet.
    run: Vec<u8>,
    spare_index: Vec<U64>,
    /// The first messages of the files that were written since their last sync.
    unsynced: BTreeSet<u64>,
    defers_syncs: bool,
    /// The first error. Nothing is written after it.
    failed: Option<io::Error>,
}

impl<D: Disk> History<D> {
    /// Under `data/feed`. [`Self::begin_at`] must be called before the first message is added.
    ///
    /// # Errors
    /// The directory cannot be created.
    ///
    /// # Panics
    /// If the settings leave no room for a single message in a file.
    pub fn open(disk: D, data: &Path, settings: Settings) -> io::Result<Self> {
        assert!(
            settings.file_bytes >= HEADER_BYTES + RECORD_BYTES_MAX && settings.file_messages > 0
        );
        let layout = Layout::new(data);
        disk.make_dir(&layout.directory)?;
        Ok(Self {
            reader: HistoryReader::new(disk.clone(), layout.clone()),
            disk,
            layout,
            settings,
            full: VecDeque::new(),
            current: None,
            next: 0,
            run: Vec::with_capacity(RUN_BYTES),
            spare_index: Vec::with_capacity(settings.index_entries()),
            unsynced: BTreeSet::new(),
            defers_syncs: false,
            failed: None,
        })
    }

    /// Sequence of the next message.
    pub fn next_seq(&self) -> u64 {
        self.next
    }

    /// The oldest message kept; [`Self::next_seq`] if there is none.
    pub fn first_seq(&self) -> u64 {
        let current = self.current.as_ref().map_or(self.next, |current| current.first);
        self.full.front().map_or(current, |full| full.first)
    }

    /// Adds a message. The next [`Self::flush`] writes it at the latest.
    ///
    /// # Panics
    /// If it is not message [`Self::next_seq`], or is empty.
    #[inline(always)]
    pub fn put(&mut self, published: Published<'_>) {
        assert_eq!(published.sequence, self.next, "the history has no gaps");
        assert!(!published.message.is_empty(), "a message has bytes");
        let bytes = record_bytes(published.message.len());
        if self.is_full(bytes) {
            self.finish();
        }
        if self.run.len() + bytes > RUN_BYTES {
            self.write_run();
        }
        if self.current.is_none() {
            self.begin_file();
        }
        if let Some(current) = &mut self.current {
            if (self.next - current.first).is_multiple_of(INDEX_EVERY) {
                current.index.push(current.bytes.into());
            }
            current.bytes += bytes as u64;
        }
        layout::push_record(published, &mut self.run);
        self.next += 1;
    }

    /// Writes all added messages to the kernel.
    ///
    /// # Errors
    /// The first error that occurred. The history is then incomplete, and the process must stop.
    pub fn flush(&mut self) -> io::Result<()> {
        self.write_run();
        self.outcome()
    }

    /// Writes all added messages to the device. Needed before a snapshot of this state.
    ///
    /// # Errors
    /// As [`Self::flush`]. After a failed sync the content of the device is unknown, and a later
    /// sync would prove nothing.
    pub fn sync(&mut self) -> io::Result<()> {
        let chores = self.take_unsynced()?;
        self.attempt(|history| run_chores(&history.disk, &chores));
        self.outcome()
    }

    /// Leaves full files to [`Self::take_unsynced`]. A power loss can then damage all files after the
    /// last snapshot, which a start removes.
    pub(super) fn defer_syncs(&mut self) {
        self.defers_syncs = true;
    }

    /// Writes all added messages to the kernel, and returns what puts them on the device.
    pub(super) fn take_unsynced(&mut self) -> io::Result<Vec<Chore>> {
        self.flush()?;
        let firsts = std::mem::take(&mut self.unsynced);
        let files = firsts.iter().map(|first| self.layout.path(*first, Part::Messages));
        let directory = (!firsts.is_empty()).then(|| self.layout.directory.clone());
        Ok(files.map(Chore::SyncFile).chain(directory.map(Chore::SyncDirectory)).collect())
    }

    /// Passes message `from` and those after it to `take`, in order, within `limit`. Returns how
    /// many.
    ///
    /// # Errors
    /// See [`HistoryError`]. An error always concerns message `from`, never a later one.
    ///
    /// # Panics
    /// If `limit` is smaller than the longest message.
    pub fn read(
        &mut self,
        from: u64,
        limit: Limit,
        take: impl FnMut(Stored<'_>),
    ) -> Result<u64, HistoryError> {
        self.flush()?;
        self.reader.read_below(Some(self.next), from, limit, take)
    }

    /// Deletes the files that have only messages below `seq`. The newest file stays, and so does
    /// that of message `seq - 1`, so that the history can begin at `seq` again. Returns the number
    /// of deleted files.
    ///
    /// # Errors
    /// As [`Self::flush`].
    pub fn forget_before(&mut self, seq: u64) -> io::Result<usize> {
        self.forget(seq, 0)
    }

    /// Retention: deletes the oldest files while more than `kept_bytes` remain without them. Keeps
    /// what is needed to begin at `needed` again, the next feed sequence of the oldest snapshot, as
    /// [`Self::forget_before`] does.
    ///
    /// # Errors
    /// As [`Self::flush`].
    pub fn forget_old(&mut self, needed: u64) -> io::Result<usize> {
        self.forget(needed, self.settings.kept_bytes)
    }

    /// [`Self::forget_old`] for a history that is on the device up to `needed`. Returns what deletes
    /// the files.
    pub(super) fn release_old(&mut self, needed: u64) -> Vec<Chore> {
        self.release(needed, self.settings.kept_bytes)
    }

    fn forget(&mut self, needed: u64, kept_bytes: u64) -> io::Result<usize> {
        self.outcome()?;
        let files = self.full.len();
        let chores = self.release(needed, kept_bytes);
        if !chores.is_empty() {
            // The remaining files must be on the device before others are deleted.
            self.sync()?;
            self.attempt(|history| run_chores(&history.disk, &chores));
        }
        self.outcome().map(|()| files - self.full.len())
    }

    /// The directory is synced after each file, so a power loss leaves no gap.
    fn release(&mut self, needed: u64, kept_bytes: u64) -> Vec<Chore> {
        let mut chores = Vec::new();
        while let Some(oldest) = self.full.front()
            && self.bytes() - oldest.bytes >= kept_bytes
            && self.second_first() < needed
        {
            let paths =
                [Part::Index, Part::Messages].map(|part| self.layout.path(oldest.first, part));
            chores.extend(paths.map(Chore::Remove));
            chores.push(Chore::SyncDirectory(self.layout.directory.clone()));
            self.full.pop_front();
            self.reader.forget();
        }
        chores
    }

    /// Bytes of all files.
    fn bytes(&self) -> u64 {
        let current = self.current.as_ref().map_or(0, |current| current.bytes);
        self.full.iter().map(|full| full.bytes).sum::<u64>() + current
    }

    /// First message of the second oldest file.
    fn second_first(&self) -> u64 {
        let current = self.current.as_ref().map_or(u64::MAX, |current| current.first);
        self.full.get(1).map_or(current, |full| full.first)
    }

    // ----- the file that is being written -----

    fn is_full(&self, more: usize) -> bool {
        self.current.as_ref().is_some_and(|current| {
            self.next - current.first >= self.settings.file_messages
                || current.bytes + more as u64 > self.settings.file_bytes
        })
    }

    fn begin_file(&mut self) {
        assert!(self.next > 0 && self.run.is_empty(), "begun, and the file before is finished");
        let header = Header::new(self.settings.partition, self.settings.epoch, self.next);
        self.run.extend_from_slice(header.as_bytes());
        self.current = Some(Current {
            first: self.next,
            files: None,
            bytes: HEADER_BYTES,
            index: std::mem::take(&mut self.spare_index),
            indexed: 0,
        });
    }

    /// Unless syncs are deferred, a full file and its name are on the device before the next file
    /// begins, so only the newest one can be damaged by a power loss.
    fn finish(&mut self) {
        self.write_run();
        if !self.defers_syncs {
            self.attempt(Self::sync);
        }
        if let Some(mut current) = self.current.take() {
            self.full.push_back(Full { first: current.first, bytes: current.bytes });
            current.index.clear();
            self.spare_index = current.index;
        }
    }

    fn write_run(&mut self) {
        if !self.run.is_empty() {
            self.attempt(Self::write);
            self.run.clear();
            self.unsynced.extend(self.current.as_ref().map(|current| current.first));
        }
    }

    fn write(&mut self) -> io::Result<()> {
        let current = self.current.as_mut().expect("what is in the run is of this file");
        let (file, index_file) = match &mut current.files {
            Some(files) => files,
            None => {
                let open = |part| {
                    let path = self.layout.path(current.first, part);
                    self.disk.open(&path, Access::WriteOrCreate)
                };
                current.files.insert((open(Part::Messages)?, open(Part::Index)?))
            }
        };
        file.write_at(&self.run, current.bytes - self.run.len() as u64)?;
        // Written after the messages, so the index never points to a missing one.
        let news = &current.index[current.indexed..];
        if !news.is_empty() {
            let at = current.indexed * size_of::<U64>();
            index_file.write_at(news.as_bytes(), at as u64)?;
            current.indexed = current.index.len();
        }
        Ok(())
    }

    // ----- errors are final -----

    fn attempt(&mut self, work: impl FnOnce(&mut Self) -> io::Result<()>) {
        if self.failed.is_none() {
            self.failed = work(self).err();
        }
    }

    fn outcome(&self) -> io::Result<()> {
        match &self.failed {
            None => Ok(()),
            Some(error) => Err(io::Error::new(error.kind(), error.to_string())),
        }
    }
}
