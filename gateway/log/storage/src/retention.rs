//! The points at which a reader can start in a data directory, and what it costs to keep them.
//!
//! A reader at some sequence needs the newest snapshot before it, and all of the log from there on.
//! Used for the venue's named consumers (`log_stream/consumers.rs`) and for the recorder's copy.

use crate::derived::snapshot_interval::LOG_PER_SNAPSHOT;
use crate::derived::snapshots::Snapshots;
use crate::journal::Layout;
use engine::log::{BATCH_ALIGN, Tail};
use std::io;
use std::path::{Path, PathBuf};
use sys::{Access, Disk, DiskFile, RealDisk};

/// A snapshot, or the beginning of the log.
#[derive(Clone, Debug)]
pub struct StartPoint {
    /// Where the log continues.
    pub tail: Tail,
    /// `None`: the beginning of the log.
    pub snapshot: Option<PathBuf>,
    snapshot_bytes: u64,
}

impl StartPoint {
    /// The last command before it.
    pub fn seq(&self) -> u64 {
        self.tail.next_seq - 1
    }
}

/// The start points of a data directory, oldest first.
#[derive(Clone, Debug)]
pub struct StartPoints(pub Vec<StartPoint>);

impl StartPoints {
    /// Reads the headers of the snapshots. A damaged one is no start point.
    ///
    /// # Errors
    /// A directory cannot be read.
    pub fn read(data: &Path, partition: u32) -> io::Result<Self> {
        let mut points = Vec::new();
        if Layout::has_beginning(&RealDisk, data)? {
            let tail = Tail::genesis(partition);
            points.push(StartPoint { tail, snapshot: None, snapshot_bytes: 0 });
        }
        let snapshots = Snapshots::on(RealDisk, data);
        for path in snapshots.list()?.into_iter().rev() {
            let bytes = RealDisk.open(&path, Access::Read).and_then(|file| file.bytes());
            if let (Ok(tail), Ok(snapshot_bytes)) = (snapshots.position(&path), bytes) {
                points.push(StartPoint { tail, snapshot: Some(path), snapshot_bytes });
            }
        }
        Ok(Self(points))
    }

    /// Index of the point for a reader that has the commands up to `seq`; `None`: all are later.
    pub fn index_for(&self, seq: u64) -> Option<usize> {
        self.0.iter().rposition(|point| point.seq() <= seq)
    }

    /// Bytes of log and snapshots that are kept in order to start at `from` instead of `to`.
    pub fn bytes_between(&self, from: usize, to: usize) -> u64 {
        let Some([first, .., last]) = self.0.get(from..=to) else { return 0 };
        let log = last.tail.position.saturating_sub(first.tail.position) * BATCH_ALIGN as u64;
        log + self.0[from..to].iter().map(|point| point.snapshot_bytes).sum::<u64>()
    }

    /// The log that the automatic interval allows after the newest snapshot, if that is large.
    pub(crate) fn proportional_log_bytes(&self) -> u64 {
        self.0.last().map_or(0, |point| point.snapshot_bytes * LOG_PER_SNAPSHOT)
    }

    /// The earliest point from `wanted` to `kept` that costs at most `bytes_max` more than `kept`.
    pub fn earliest_within(&self, wanted: usize, kept: usize, bytes_max: u64) -> usize {
        (wanted..kept).find(|from| self.bytes_between(*from, kept) <= bytes_max).unwrap_or(kept)
    }
}

/// How much retention may use.
#[derive(Clone, Copy, Debug)]
pub struct RetentionLimit {
    /// The configured size.
    pub bytes_max: u64,
    /// Disk space that it leaves free.
    pub free_bytes_min: u64,
}

impl RetentionLimit {
    /// The configured size, or less if the disk of `data` has no room for it.
    ///
    /// # Errors
    /// The free space cannot be read.
    pub fn bytes(self, data: &Path, used_bytes: u64) -> io::Result<u64> {
        let room = (used_bytes + RealDisk.free_bytes(data)?).saturating_sub(self.free_bytes_min);
        Ok(self.bytes_max.min(room))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Snapshots of 100 bytes after commands 10, 20 and 30; each command takes a sector.
    fn points() -> StartPoints {
        let point = |seq: u64| StartPoint {
            tail: Tail { next_seq: seq + 1, position: seq, ..Tail::genesis(1) },
            snapshot: None,
            snapshot_bytes: 100,
        };
        StartPoints([10, 20, 30].map(point).into())
    }

    #[test]
    fn a_reader_starts_at_the_newest_point_that_is_not_after_it() {
        let found = [9, 10, 29, 99].map(|seq| points().index_for(seq));
        assert_eq!(found, [None, Some(0), Some(1), Some(2)]);
    }

    #[test]
    fn the_oldest_points_go_first_at_the_limit() {
        let step = 10 * 512 + 100;
        let kept =
            [2 * step, 2 * step - 1, step - 1].map(|max| points().earliest_within(0, 2, max));
        assert_eq!(kept, [0, 1, 2]);
        assert_eq!(points().bytes_between(2, 1), 0);
    }
}
