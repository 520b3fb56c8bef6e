//! `DATA/journal/log.id`: which history a data directory holds.
//!
//! Every copy of a log has its id. Cutting a log short, by truncation, restore or recovery from a
//! lost quorum, begins a new timeline. Chain checksums prove the rest.

use serde::{Deserialize, Serialize};
use std::hash::{BuildHasher, RandomState};
use std::path::Path;
use std::{fmt, io};
use sys::{Access, Disk, DiskFile};

/// The file, in the journal's directory.
pub(crate) const IDENTITY_FILE: &str = "log.id";

/// A log and its timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Chosen when the log began.
    pub id: u64,
    /// Starts at 1.
    pub timeline: u32,
}

impl Identity {
    /// The identity of the log in `data`; `None`: it has none yet.
    ///
    /// # Errors
    /// An error of the file system, or the file is damaged.
    pub fn read(disk: &impl Disk, data: &Path) -> io::Result<Option<Self>> {
        let Some(path) = disk.list(&data.join("journal"), IDENTITY_FILE)?.pop() else {
            return Ok(None);
        };
        let mut json = [0; 128];
        let length = disk.open(&path, Access::Read)?.read_at(&mut json, 0)?;
        let damaged = |_| {
            io::Error::other(format!(
                "{}: damaged; copy it from another host or a backup. A single host without standbys, records or partitions can delete it",
                path.display()
            ))
        };
        serde_json::from_slice(&json[..length]).map(Some).map_err(damaged)
    }

    /// The same, but a log without one gets this id.
    ///
    /// # Errors
    /// See [`Self::read`].
    pub fn read_or_assign(disk: &impl Disk, data: &Path, id: u64) -> io::Result<Self> {
        let new = Self { id, timeline: 1 };
        Self::read(disk, data)?.map_or_else(|| new.write(disk, data).map(|()| new), Ok)
    }

    /// The same log after it was cut short.
    #[must_use]
    pub fn next_timeline(self) -> Self {
        Self { timeline: self.timeline.saturating_add(1), ..self }
    }

    /// Replaces the file.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn write(self, disk: &impl Disk, data: &Path) -> io::Result<()> {
        let directory = data.join("journal");
        let begun = directory.join("new.identity");
        disk.make_dir(&directory)?;
        disk.create(&begun, 0)?;
        let file = disk.open(&begun, Access::Write)?;
        file.write_at(&serde_json::to_vec(&self)?, 0)?;
        file.sync()?;
        disk.rename(&begun, &directory.join(IDENTITY_FILE))?;
        disk.sync_dir(&directory)
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "log {:016x}, timeline {}", self.id, self.timeline)
    }
}

/// A random id for a log or a member. Never 0.
pub fn random_id() -> u64 {
    RandomState::new().hash_one(std::process::id()) >> 1 | 1
}
