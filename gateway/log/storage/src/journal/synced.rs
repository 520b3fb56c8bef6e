//! `DATA/log.synced`: how far the device of a single host is known to have its log.
//!
//! A log that ends before this position has been damaged. A hole after it can be the work of a
//! power loss. The file is outside `journal/`, because in a copy of a running venue's segments it
//! could be ahead of them. Next: `end_check.rs`.

use super::Durability;
use super::reader::CommitPoint;
use super::segments::{Layout, LogLength};
use crate::identity::Identity;
use crate::truncation::files;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use sys::{Access, Disk, DiskFile};

const FILE: &str = "log.synced";

/// The content of the file, which is followed by its CRC-32C.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct SyncedPosition {
    log: Option<Identity>,
    /// The last sequence that is on the device.
    pub seq: u64,
    /// The size of each segment.
    pub segment_bytes: u64,
}

impl SyncedPosition {
    /// `None`: the file is missing or damaged, or belongs to another log or timeline.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn read(disk: &impl Disk, data: &Path) -> io::Result<Option<Self>> {
        let Some(bytes) = files::read(disk, &data.join(FILE))? else { return Ok(None) };
        let parsed = serde_json::from_slice::<(Self, u32)>(&bytes).ok();
        let Some((position, _)) = parsed.filter(|(position, crc)| position.crc() == *crc) else {
            tracing::warn!("{}: damaged, and therefore ignored", data.join(FILE).display());
            return Ok(None);
        };
        Ok((position.log == Identity::read(disk, data)?).then_some(position))
    }

    /// For a log that may go back: a restored one, or that of a cluster.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn remove(disk: &impl Disk, data: &Path) -> io::Result<()> {
        if files::read(disk, &data.join(FILE))?.is_none() {
            return Ok(());
        }
        files::remove(disk, &data.join(FILE))
    }

    fn crc(&self) -> u32 {
        crc32c::crc32c(&serde_json::to_vec(self).expect("it has only numbers"))
    }
}

/// Syncs a running log from a cold thread, and records its position.
pub struct LogSyncer<D> {
    pub(super) disk: D,
    pub(super) data: PathBuf,
    pub(super) layout: Layout,
    pub(super) durability: Durability,
    pub(super) length: LogLength,
    pub(super) commit_point: Arc<CommitPoint>,
    /// Earlier segments are on the device.
    pub(super) first_unsynced: u64,
    pub(super) recorded_seq: Option<u64>,
    /// The kernel reports a failed write only once, so later syncs prove nothing.
    pub(super) has_failed: bool,
}

impl<D: Disk> LogSyncer<D> {
    /// Does nothing if the log has not grown.
    ///
    /// # Errors
    /// An error of the file system. The earlier position stays.
    pub fn sync_and_record(&mut self) -> io::Result<()> {
        if self.has_failed {
            return Err(io::Error::other("an earlier sync has failed"));
        }
        let seq = self.commit_point.next_seq.load(Ordering::Acquire) - 1;
        if self.recorded_seq == Some(seq) {
            return Ok(());
        }
        if self.durability != Durability::Disk {
            self.sync_segments()?;
        }
        let log = Identity::read(&self.disk, &self.data)?;
        let position = SyncedPosition { log, seq, segment_bytes: self.layout.segment_bytes };
        let text = serde_json::to_vec(&(position, position.crc()))?;
        files::write(&self.disk, &self.data.join(FILE), &text)?;
        self.recorded_seq = Some(seq);
        Ok(())
    }

    fn sync_segments(&mut self) -> io::Result<()> {
        let Some(log_bytes) = self.length.bytes() else {
            return Err(io::Error::other("the log is closed"));
        };
        let last = log_bytes / self.layout.segment_bytes;
        let unsynced = self.first_unsynced..=last;
        for number in
            self.layout.numbers(&self.disk)?.into_iter().filter(|it| unsynced.contains(it))
        {
            match self.disk.open(&self.layout.path(number), Access::Write) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {} // It was reused.
                opened => opened?.sync().inspect_err(|_| self.has_failed = true)?,
            }
        }
        // The length is known just before the write that reaches it.
        self.first_unsynced = last.saturating_sub(1);
        Ok(())
    }
}
