//! Reads the files of a journal without a lock, also while the venue is running.
//!
//! Uses the code of a start to read batches (`storage/src/journal/walk.rs`) and to judge the end of
//! the log (`storage/src/journal/recovery.rs`). The venue may write at the same time, so an
//! apparent end or damage is read again before it counts. A segment that the venue has reused is
//! distinguished from one that is lost.

use super::snapshots::newest_whole;
use engine::log::{BATCH_ALIGN, BatchError, BatchRef, Tail};
use std::io;
use std::path::{Path, PathBuf};
use storage::journal::end_check::{self, ExpectedEnd};
use storage::journal::synced::SyncedPosition;
use storage::journal::{
    Found, Layout, OpenError, SEGMENT_BYTES, Settings, Walk, check_files, judge,
};
use storage::lost_end::LossMarks;
use sys::Access;
use sys::fs::disk::DISK_BLOCK;
use sys::fs::file::RealDisk;
use sys::fs::reading::Reading;

/// Attempts to find the beginning while a running venue moves it.
const TRIES: usize = 100;
const RESTORE_OR_KEEP: &str = "Restore this file from a backup. Without one, do not truncate here, \
                               because a later snapshot includes these commands";

/// Position of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    /// The segment, from 0 in the order of the file names.
    pub segment: usize,
    /// Offset in the segment.
    pub at: usize,
    /// Size of the batch with its padding.
    pub bytes: usize,
    /// Bytes from the start of reading to the end of this batch.
    pub read: u64,
}

/// How a log ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// Nothing follows the last batch.
    Clean,
    /// An unfinished batch follows the last one. A start would remove it.
    Torn {
        /// Length of the unfinished part.
        bytes: u64,
    },
    /// An acknowledged batch is damaged. A start that needs it would be rejected.
    Rot {
        /// First sequence that is known to be lost.
        seq: u64,
    },
    /// A segment is missing, but later ones exist.
    Missing {
        /// The segment.
        path: PathBuf,
        /// First lost sequence.
        seq: u64,
    },
    /// The next batch has a version that this program does not read.
    Version {
        /// The version found.
        seen: u16,
    },
    /// Not an end: the running venue has reused the segment before it was read. The log begins
    /// later now and must be read again.
    Recycled {
        /// First sequence that was not read.
        seq: u64,
    },
}

/// Reads the batches of a journal in order and checks each: CRC, chain, sequence, position.
pub struct JournalFiles {
    layout: Layout,
    /// The segments when the directory was last read.
    numbers: Vec<u64>,
    segments: Vec<PathBuf>,
    /// Position before the first batch of the log.
    beginning: Tail,
    /// Position where reading began: the same, or that of a snapshot.
    begun: Tail,
    walk: Walk<RealDisk>,
    /// The last returned batch is still at the walk's tail.
    at_batch: bool,
    /// A batch has been returned.
    any: bool,
    /// The log has grown while its end was being judged.
    is_growing: bool,
    end: Option<End>,
    /// Read before the log, which a running venue only extends.
    synced: Option<SyncedPosition>,
}

impl JournalFiles {
    /// `path` is a data directory or the directory of its journal.
    ///
    /// # Errors
    /// `NotFound`: neither has a segment. Others: an error of the kernel.
    pub fn open(path: &Path) -> io::Result<Self> {
        for directory in [path.join("journal"), path.to_owned()] {
            let mut layout = Layout { directory, segment_bytes: BATCH_ALIGN as u64 };
            let numbers = layout.numbers(&RealDisk)?;
            if numbers.is_empty() {
                continue;
            }
            let data = layout.directory.parent().filter(|_| layout.directory.ends_with("journal"));
            let synced = data.map_or(Ok(None), |data| SyncedPosition::read(&RealDisk, data))?;
            layout.segment_bytes = segment_bytes(&layout, &numbers, synced)?;
            let (numbers, beginning) = find_beginning(&layout, numbers)?;
            let segments = numbers.iter().map(|number| layout.path(*number)).collect();
            let walk = walk_from(&layout, beginning);
            return Ok(Self {
                layout,
                numbers,
                segments,
                beginning,
                begun: beginning,
                walk,
                at_batch: false,
                any: false,
                is_growing: false,
                end: None,
                synced,
            });
        }
        let subject =
            "no journal found: use a data directory, or the directory with its *.log files";
        Err(io::Error::new(io::ErrorKind::NotFound, format!("{}: {subject}", path.display())))
    }

    /// Continues after `tail`, the position of a snapshot.
    pub fn begin_at(&mut self, tail: Tail) {
        self.begun = tail;
        self.walk = walk_from(&self.layout, tail);
        self.at_batch = false;
        self.any = false;
        self.is_growing = false;
        self.end = None;
    }

    /// The next batch; `None`: the log ends here, see [`Self::end`].
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn next_batch(&mut self) -> io::Result<Option<(Place, BatchRef<'_>)>> {
        if std::mem::take(&mut self.at_batch) {
            self.walk.advance();
        }
        if self.end.is_some() || !self.find()? {
            return Ok(None);
        }
        self.at_batch = true;
        self.any = true;
        let position = self.walk.tail.position;
        let segment = self.segment(self.layout.number(position))?;
        let batch = self.walk.batch();
        let at = self.layout.offset(position) as usize;
        let bytes = batch.encoded_bytes();
        let sectors = position - self.begun.position;
        let read = sectors * BATCH_ALIGN as u64 + bytes as u64;
        Ok(Some((Place { segment, at, bytes, read }, batch)))
    }

    /// How the log ends. Valid once there is no next batch.
    pub fn end(&self) -> End {
        self.end.clone().unwrap_or(End::Clean)
    }

    /// What a start of a single host knows about the end of this log.
    pub(in crate::cli) fn expected_end(&self) -> io::Result<ExpectedEnd> {
        let is_boot_unclean =
            LossMarks::on(RealDisk, &self.data()).is_boot_unclean(&sys::host::boot())?;
        Ok(ExpectedEnd { synced_seq: self.synced.map(|synced| synced.seq), is_boot_unclean })
    }

    /// Why commands may be missing after an end that looks normal.
    pub(in crate::cli) fn shortfall(&self) -> io::Result<Option<String>> {
        let tail = self.stands();
        let checked = self.expected_end()?.check_from(&RealDisk, &self.layout, self.begun, tail);
        if checked.is_err() && self.is_before_snapshot() {
            return Ok(Some(format!(
                "{}: the log is damaged or missing from sequence {} on. {RESTORE_OR_KEEP}",
                self.path().display(),
                tail.next_seq
            )));
        }
        Ok(checked.err().map(|error| error.to_string()))
    }

    /// The ways out, if the log is damaged at the current position.
    pub(in crate::cli) fn remedy(&self) -> String {
        match self.is_before_snapshot() {
            true => RESTORE_OR_KEEP.into(),
            false => end_check::remedy(&self.path(), self.stands().next_seq),
        }
    }

    /// Whether a start can begin at a snapshot after the current position.
    pub(in crate::cli) fn is_before_snapshot(&self) -> bool {
        let Ok(Some(snapshot)) = newest_whole(&self.data(), self.partition()) else { return false };
        snapshot.next_seq > self.stands().next_seq
            && self.numbers.contains(&self.layout.number(snapshot.position))
            && !end_check::ends_before(&RealDisk, &self.layout, snapshot)
    }

    /// Why this looks like an interrupted copy, although a start accepts it.
    pub(in crate::cli) fn missing_successor(&self) -> io::Result<Option<String>> {
        let text = "the last segment is full, and the next one is missing. If this is a copy, it \
                    was interrupted: copy again";
        let is_missing =
            self.expected_end()?.lacks_successor(&RealDisk, &self.layout, self.stands());
        Ok(is_missing.then(|| text.into()))
    }

    pub(in crate::cli) fn layout(&self) -> &Layout {
        &self.layout
    }

    /// Position after the last batch; `None`: there was none.
    pub fn tail(&self) -> Option<Tail> {
        self.any.then(|| self.stands())
    }

    /// Current position: after the last batch, or where reading began.
    pub fn stands(&self) -> Tail {
        let mut tail = self.walk.tail;
        if self.at_batch {
            tail.advance(&self.walk.batch());
        }
        tail
    }

    /// Whether reading began at a snapshot and no batch has been read.
    pub(crate) fn is_at_snapshot(&self) -> bool {
        !self.any && self.begun != self.beginning
    }

    /// Sequence of the first command in the log: 1, or more if older segments were reused or
    /// deleted.
    pub fn first_seq(&self) -> u64 {
        self.beginning.next_seq
    }

    /// Partition of the log.
    pub fn partition(&self) -> u32 {
        self.beginning.partition
    }

    /// The current segment.
    pub fn path(&self) -> PathBuf {
        self.layout.path(self.layout.number(self.stands().position))
    }

    /// Offset in the current segment.
    pub fn offset(&self) -> usize {
        self.layout.offset(self.stands().position) as usize
    }

    /// The segments, in order.
    pub fn segments(&self) -> &[PathBuf] {
        &self.segments
    }

    /// The data directory that the journal belongs to.
    pub fn data(&self) -> PathBuf {
        let directory = &self.layout.directory;
        match directory.parent() {
            Some(data) if directory.ends_with("journal") && !directory.is_symlink() => data.into(),
            _ => directory.join(".."),
        }
    }

    /// Bytes of all segments.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn length(&self) -> io::Result<u64> {
        Ok(lengths(&self.layout, &self.numbers)?.into_iter().sum())
    }

    /// Looks for the next batch, if necessary in the next segment.
    fn find(&mut self) -> io::Result<bool> {
        loop {
            let Found::Nothing(why) = self.walk.find()? else { return Ok(true) };
            // Other batches are read before this one is read again: whatever they confirm was
            // written by then.
            let listed = self.list()?;
            // Judging reads the unused segments, and the venue would be ahead again by then.
            if self.is_growing && check_files(&self.layout, &listed, self.walk.tail).is_ok() {
                self.end = Some(End::Clean);
                return Ok(false);
            }
            let end = self.judge(why)?;
            if self.walk.find()? == Found::Batch {
                self.is_growing = true;
                return Ok(true);
            }
            // A listing taken while segments were renamed proves nothing about lost ones.
            if self.list()? == listed {
                self.end = Some(end);
                return Ok(false);
            }
        }
    }

    /// How a start would judge the end of the log.
    fn judge(&self, why: BatchError) -> io::Result<End> {
        let layout = &self.layout;
        let numbers = &self.numbers;
        let tail = self.walk.tail;
        let verdict = check_files(layout, numbers, tail)
            .and_then(|()| judge(&RealDisk, layout, numbers, self.begun, tail, why));
        Ok(match verdict {
            Ok(0) => End::Clean,
            Ok(bytes) => End::Torn { bytes },
            Err(OpenError::Rot { seq, .. }) => End::Rot { seq },
            Err(OpenError::Version { seen, .. }) => End::Version { seen },
            Err(OpenError::Missing { path }) => End::Missing { path, seq: tail.next_seq },
            Err(OpenError::BeginsLater { seq, .. }) => End::Recycled { seq },
            Err(OpenError::Io { path, error } | OpenError::ReadOnly { path, error }) => {
                return Err(in_file(&path, &error));
            }
            // The first batch was written after the partition was determined.
            Err(OpenError::Partition { .. }) if self.begun == self.beginning => {
                End::Recycled { seq: tail.next_seq }
            }
            Err(other @ (OpenError::Partition { .. } | OpenError::Rules { .. })) => {
                return Err(io::Error::other(other.to_string()));
            }
        })
    }

    /// Lists the segments again. A running venue may have created new ones by reusing the first.
    fn list(&mut self) -> io::Result<Vec<u64>> {
        let numbers = self.layout.numbers(&RealDisk)?;
        if numbers != self.numbers {
            self.segments = numbers.iter().map(|number| self.layout.path(*number)).collect();
            self.numbers.clone_from(&numbers);
        }
        Ok(numbers)
    }

    /// Index of a segment in the list.
    fn segment(&mut self, number: u64) -> io::Result<usize> {
        if let Ok(at) = self.numbers.binary_search(&number) {
            return Ok(at);
        }
        Ok(self.list()?.partition_point(|listed| *listed < number))
    }
}

/// Opens a segment past the kernel's cache, as every reader of a running journal does: a cached
/// block would have to be evicted by the next write beside it.
fn walk_from(layout: &Layout, tail: Tail) -> Walk<RealDisk> {
    Walk::new(RealDisk, layout.clone(), Access::ReadDirect, tail)
}

/// Size of the log's segments. It never changes within a log; a truncated copy is smaller.
fn segment_bytes(
    layout: &Layout,
    numbers: &[u64],
    synced: Option<SyncedPosition>,
) -> io::Result<u64> {
    let lengths = lengths(layout, numbers)?.into_iter().chain(synced.map(|it| it.segment_bytes));
    let largest = lengths.max().unwrap_or(0);
    if numbers == [0] && !Settings::is_segment_size(largest) {
        return Ok(SEGMENT_BYTES);
    }
    Ok(largest.max(1).next_multiple_of(DISK_BLOCK as u64))
}

/// Total size of the segments that still exist.
fn lengths(layout: &Layout, numbers: &[u64]) -> io::Result<Vec<u64>> {
    let mut lengths = Vec::with_capacity(numbers.len());
    for number in numbers {
        let path = layout.path(*number);
        match Reading::open(&path).and_then(|file| file.length()) {
            Ok(length) => lengths.push(length),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(in_file(&path, &error)),
        }
    }
    Ok(lengths)
}

fn in_file(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

/// Position before the first batch of the log, and the segments at that time.
fn find_beginning(layout: &Layout, mut numbers: Vec<u64>) -> io::Result<(Vec<u64>, Tail)> {
    for _ in 0..TRIES {
        let found = beginning_of(layout, &numbers)?;
        let now = layout.numbers(&RealDisk)?;
        // If the first segment has changed, the venue has reused it between listing and reading:
        // try again.
        if now.first() == numbers.first() {
            return Ok((now, found));
        }
        numbers = now;
    }
    Err(io::Error::other("the running venue reuses its segments faster than they can be read"))
}

/// A log begins with its first segment. If that is unreadable, its beginning follows from later
/// batches.
fn beginning_of(layout: &Layout, numbers: &[u64]) -> io::Result<Tail> {
    let (first, last) = match numbers {
        [] => (0, 0),
        [first, ..] => (*first, numbers[numbers.len() - 1]),
    };
    if let Some(tail) = layout.late_beginning(&RealDisk, first)? {
        return Ok(tail);
    }
    let start = layout.start(first);
    let mut found = None;
    let mut walk = walk_from(layout, Tail { position: start, ..Tail::genesis(0) });
    walk.search(last, |batch, position| {
        found = Some((before(batch, position), position));
        true
    })?;
    Ok(match found {
        Some((tail, position)) if position == start && (first > 0 || tail.next_seq == 1) => tail,
        Some((tail, _)) if first == 0 => Tail::genesis(tail.partition),
        // The last lost command stands for all of them.
        Some((tail, _)) => {
            let lost = tail.next_seq.saturating_sub(1).max(1);
            Tail { next_seq: lost, chain: 0, position: start, ..tail }
        }
        None => Tail { position: start, ..Tail::genesis(0) },
    })
}

/// Position of the log before `batch`.
fn before(batch: &BatchRef<'_>, position: u64) -> Tail {
    Tail {
        next_seq: batch.header.first_seq.get(),
        chain: batch.header.chain.get(),
        position,
        ..Tail::genesis(batch.header.partition.get())
    }
}
