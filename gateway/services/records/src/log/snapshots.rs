//! The snapshots of the copy, which all stores share, and how much of the copy is kept.
//!
//! The store that is furthest ahead writes them. The copy keeps a day, so that a database can come
//! back from a backup, and what the slowest store needs; both only up to `data_mib`.

use crate::log::lock;
use engine::Engine;
use engine::log::{BATCH_ALIGN, Tail};
use sbe_schemas::units::{NS_PER_DAY, NS_PER_S};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::derived::snapshots::Snapshots;
use storage::retention::{RetentionLimit, StartPoint, StartPoints};
use sys::RealDisk;

/// A snapshot is due after so many commands and so much time, or after so much log.
const SNAPSHOT_COMMANDS: u64 = 1_000_000;
const SNAPSHOT_NS: u64 = 2 * 3600 * NS_PER_S;
const SNAPSHOT_LOG_BYTES: u64 = 2 << 30;
/// Room for the segments that are allocated ahead.
const FREE_BYTES_MIN: u64 = 256 << 20;

pub(crate) struct SnapshotPool {
    data: PathBuf,
    limit: RetentionLimit,
    /// The limit, or less on a nearly full disk.
    bytes_max: AtomicU64,
    /// Never empty.
    points: Mutex<StartPoints>,
    /// Held while a snapshot is written.
    writing: Mutex<()>,
    /// The position of the slowest store.
    needed_seq: AtomicU64,
}

/// The result of [`SnapshotPool::trim`].
pub(super) struct Trimmed {
    /// The last command that the copy may delete.
    pub(super) released_seq: u64,
    /// The log after the newest snapshot alone exceeds the limit.
    pub(super) is_full: bool,
}

impl SnapshotPool {
    pub(super) fn open(data: &Path, partition: u32, bytes_max: u64) -> io::Result<Self> {
        let points = StartPoints::read(data, partition)?;
        if points.0.is_empty() {
            return Err(io::Error::other("it has neither a snapshot nor the beginning of the log"));
        }
        Ok(Self {
            data: data.to_owned(),
            limit: RetentionLimit { bytes_max, free_bytes_min: FREE_BYTES_MIN },
            bytes_max: bytes_max.into(),
            points: Mutex::new(points),
            writing: Mutex::default(),
            needed_seq: 0.into(),
        })
    }

    /// Where a reader can start, oldest first.
    pub(crate) fn points(&self) -> Vec<StartPoint> {
        lock(&self.points).0.clone()
    }

    /// The last command before the oldest of them.
    pub(crate) fn first_seq(&self) -> u64 {
        lock(&self.points).0[0].seq()
    }

    pub(super) fn newest(&self) -> Tail {
        lock(&self.points).0.last().expect("never empty").tail
    }

    pub(crate) fn set_needed(&self, seq: u64) {
        self.needed_seq.store(seq, Ordering::Relaxed);
    }

    /// Writes a snapshot of a reader at `tail`, if one is due.
    pub(super) fn offer(&self, tail: Tail, engine: &Engine) -> io::Result<()> {
        let Ok(_writing) = self.writing.try_lock() else { return Ok(()) };
        let newest = self.newest();
        let log_bytes_max = SNAPSHOT_LOG_BYTES.min(self.bytes_max.load(Ordering::Relaxed) / 4);
        let is_due = bytes_between(newest, tail) > log_bytes_max
            || tail.next_seq >= newest.next_seq + SNAPSHOT_COMMANDS
                && tail.time >= newest.time + SNAPSHOT_NS;
        if is_due {
            Snapshots::on(RealDisk, &self.data).keeping(usize::MAX).write(tail, None, engine)?;
            let mut points = lock(&self.points);
            let first_seq = points.0[0].seq();
            let mut all = StartPoints::read(&self.data, tail.partition)?;
            // The first segment may still exist after its release.
            all.0.retain(|point| point.seq() >= first_seq);
            *points = all;
        }
        Ok(())
    }

    /// Deletes the snapshots that are no longer kept. `end` is the end of the copy.
    pub(super) fn trim(&self, end: Tail) -> io::Result<Trimmed> {
        let mut points = lock(&self.points);
        let newest = points.0.len() - 1;
        let recent_bytes = bytes_between(points.0[newest].tail, end);
        let used_bytes = points.bytes_between(0, newest) + recent_bytes;
        let bytes_max = self.limit.bytes(&self.data, used_bytes)?;
        self.bytes_max.store(bytes_max, Ordering::Relaxed);
        let of_slowest = points.index_for(self.needed_seq.load(Ordering::Relaxed));
        let of_yesterday =
            points.0.iter().rposition(|point| point.tail.time + NS_PER_DAY <= end.time);
        let wanted = of_slowest.min(of_yesterday).unwrap_or(0);
        let kept = points.earliest_within(wanted, newest, bytes_max.saturating_sub(recent_bytes));
        points
            .0
            .drain(..kept)
            .filter_map(|point| point.snapshot)
            .try_for_each(std::fs::remove_file)?;
        Ok(Trimmed { released_seq: points.0[0].seq(), is_full: recent_bytes > bytes_max })
    }
}

fn bytes_between(from: Tail, to: Tail) -> u64 {
    to.position.saturating_sub(from.position) * BATCH_ALIGN as u64
}
