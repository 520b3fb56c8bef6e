//! Follows a journal by reading its files, or `recent.rs`. The shadow engine uses it and may lag by any amount.

use crate::journal::Durability;
use crate::journal::recent::RecentBytes;
use crate::journal::segments::Layout;
use crate::journal::walk::{Found, Walk};
use engine::log::{BATCH_ALIGN, BATCH_ENCODED_MAX, BatchRef, Tail};
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use sys::threads::signal::Signal;
use sys::{Access, Disk, RealDisk};

/// How far readers may read.
pub(super) struct CommitPoint {
    /// Sequence after the last committed command.
    pub(super) next_seq: AtomicU64,
    /// See [`JournalReaders::log_time`]; 0: not known.
    pub(super) log_time: AtomicU64,
    pub(super) moved: Signal,
    pub(super) recent: Arc<OnceLock<RecentBytes>>,
}

/// Opens readers of a journal, on any thread.
#[derive(Clone)]
pub struct JournalReaders<D: Disk = RealDisk> {
    disk: D,
    layout: Layout,
    durability: Durability,
    committed: Arc<CommitPoint>,
}

impl<D: Disk> JournalReaders<D> {
    pub(super) fn new(
        disk: D,
        layout: Layout,
        durability: Durability,
        committed: Arc<CommitPoint>,
    ) -> Self {
        Self { disk, layout, durability, committed }
    }

    /// Returns when command `seq` is committed, and at the latest after `timeout`.
    pub fn await_commit(&self, seq: u64, timeout: Duration) {
        let CommitPoint { next_seq, moved, .. } = &*self.committed;
        moved.wait(timeout, || next_seq.load(Ordering::Acquire) > seq);
    }

    /// A reader whose first batch is the one at `tail`.
    pub fn at(&self, tail: Tail) -> JournalReader<D> {
        // Reads the segments in the same mode in which they are written. With direct writes, a
        // cached block would have to be evicted by the next write beside it, which would delay that
        // write. With cached writes, a direct read would first force blocks to the device.
        let access = match self.durability {
            Durability::Disk => Access::ReadDirect,
            Durability::Process | Durability::None => Access::Follow,
        };
        let mut walk = Walk::new(self.disk.clone(), self.layout.clone(), access, tail);
        walk.recent = Some(Arc::clone(&self.committed.recent));
        JournalReader {
            walk,
            committed: Arc::clone(&self.committed),
            final_seq: 0,
            cached: (self.durability != Durability::Disk).then(|| self.layout.clone()),
            at_batch: false,
        }
    }

    /// Sequence after the last committed command.
    pub fn committed_seq(&self) -> u64 {
        self.committed.next_seq.load(Ordering::Acquire)
    }

    /// A time that the log has passed, also if it is quiet: no batch after a [`Self::committed_seq`] that
    /// is read later has an earlier one.
    pub fn log_time(&self) -> Option<u64> {
        Some(self.committed.log_time.load(Ordering::Acquire)).filter(|time| *time != 0)
    }

    /// Size of a segment.
    pub fn segment_bytes(&self) -> u64 {
        self.layout.segment_bytes
    }

    /// The segment that has the position of `tail`: its file, and the offset in it.
    pub fn place(&self, tail: Tail) -> (PathBuf, u64) {
        let number = self.layout.number(tail.position);
        (self.layout.path(number), self.layout.offset(tail.position))
    }

    /// Whether the batch before `tail` is that of this log. Also true if it is not in the same
    /// segment: then the next batch shows it.
    ///
    /// # Errors
    /// An error of the file system.
    pub(crate) fn leads_to(&self, tail: Tail) -> io::Result<bool> {
        let number = self.layout.number(tail.position);
        let sectors = (BATCH_ENCODED_MAX / BATCH_ALIGN) as u64;
        let from = tail.position.saturating_sub(sectors).max(self.layout.start(number));
        if from == tail.position {
            return Ok(true);
        }
        let beginning = self.layout.late_beginning(&self.disk, number)?;
        if let Some(beginning) = beginning.filter(|beginning| beginning.position == tail.position) {
            return Ok(beginning.chain == tail.chain);
        }
        let mut walk = self.at(Tail { position: from, ..tail }).walk;
        let mut is_there = false;
        walk.recent = None; // The search may pass the commit point.
        walk.search(number, |batch, position| {
            let end = position + (batch.encoded_bytes() / BATCH_ALIGN) as u64;
            is_there |= end == tail.position && batch.header.crc.get() == tail.chain;
            end >= tail.position
        })?;
        Ok(is_there)
    }

    /// Whether the segment of this position still exists.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn has(&self, tail: Tail) -> io::Result<bool> {
        let number = self.layout.number(tail.position);
        let beginning = self.layout.late_beginning(&self.disk, number)?;
        Ok(self.layout.numbers(&self.disk)?.contains(&number)
            && beginning.is_none_or(|beginning| beginning.position <= tail.position))
    }

    /// Whether the log still begins at its first command.
    ///
    /// # Errors
    /// An error of the file system.
    pub(crate) fn has_beginning(&self) -> io::Result<bool> {
        self.layout.begins_at_genesis(&self.disk)
    }
}

/// Reads a journal, but only committed batches. For cold threads only.
pub struct JournalReader<D: Disk = RealDisk> {
    walk: Walk<D>,
    committed: Arc<CommitPoint>,
    /// What the walk has read ahead is final below this sequence. Later batches were not committed
    /// then, and another leader may have replaced them since.
    final_seq: u64,
    /// The last returned batch is still at the tail.
    at_batch: bool,
    /// `None`: what is committed is on the device.
    cached: Option<Layout>,
}

impl<D: Disk> JournalReader<D> {
    /// The next committed batch; `None`: there is none yet.
    ///
    /// # Errors
    /// An error of the file system, or a committed batch that cannot be read back.
    pub fn next_batch(&mut self) -> io::Result<Option<BatchRef<'_>>> {
        if std::mem::take(&mut self.at_batch) {
            self.walk.advance();
        }
        if self.walk.tail.next_seq >= self.final_seq {
            let committed_seq = self.committed.next_seq.load(Ordering::Acquire);
            if self.walk.tail.next_seq >= committed_seq {
                return Ok(None);
            }
            self.final_seq = committed_seq;
            self.walk.forget_ahead();
        }
        match self.walk.find()? {
            Found::Batch => self.at_batch = true,
            Found::Nothing(why) => {
                let seq = self.walk.tail.next_seq;
                let lost = format!(
                    "journal: sequence {seq} was committed but cannot be read back ({why:?}): the \
                     disk lost it, or its segment was reused before it was read"
                );
                return Err(io::Error::new(io::ErrorKind::InvalidData, lost));
            }
        }
        Ok(Some(self.walk.batch()))
    }

    /// The segments from `position` to here, unless the device is known to have them.
    pub(crate) fn unsynced_segments(&self, position: u64) -> Vec<PathBuf> {
        let Some(layout) = &self.cached else { return Vec::new() };
        let numbers = layout.number(position)..=layout.number(self.tail().position);
        numbers.map(|number| layout.path(number)).collect()
    }

    /// Sleeps until the journal announces a further batch, or `timeout`. It may return early.
    pub fn wait(&self, timeout: Duration) {
        let CommitPoint { next_seq, moved, .. } = &*self.committed;
        moved.wait(timeout, || next_seq.load(Ordering::Acquire) > self.tail().next_seq);
    }

    /// Position after the last returned batch.
    pub fn tail(&self) -> Tail {
        let mut tail = self.walk.tail;
        if self.at_batch {
            tail.advance(&self.walk.batch());
        }
        tail
    }
}
