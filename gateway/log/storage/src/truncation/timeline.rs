//! Begins a new timeline of a log: as part of a truncation, or alone for `cluster recover`.
//!
//! ```text
//! write recover.unfinished ─► change ─► remove recover.unfinished
//! ```
//! The marker lists the changes, so an interrupted run can be completed. No venue starts meanwhile.

use super::{FileChange, RETIRED_MEMBERS, files, read_json, retired_members};
use crate::feed_epoch::{EPOCH_FILE, RETIRED_EPOCH_FILE, epoch_after, stored_epoch};
use crate::identity::{IDENTITY_FILE, Identity, random_id};
use crate::lost_end::SKIP_FILE;
use crate::membership::StoredVote;
use crate::membership::vote_file::HostState;
use anyhow::{Context, bail};
use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};
use sys::Disk;

const UNFINISHED: &str = "recover.unfinished";

/// What `cluster.vote` says about a data directory.
pub enum Membership {
    /// There is no such file.
    Standalone,
    /// It belongs to a cluster whose members are unknown.
    Damaged,
    /// It belongs to this cluster.
    Member(HostState),
}

impl Membership {
    /// Reads it from `data`.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn read(disk: &impl Disk, data: &Path) -> io::Result<Self> {
        match StoredVote::open(disk, data) {
            Err(error) if error.kind() == io::ErrorKind::InvalidData => Ok(Self::Damaged),
            vote => Ok(vote?.map_or(Self::Standalone, |vote| Self::Member(vote.state))),
        }
    }
}

/// The changes that separate a log from its other copies, which may have later commands.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NewTimeline {
    /// The identity afterwards.
    pub log: Identity,
    /// Feed sequence numbers may be reused, so a new epoch makes subscribers discard their books.
    pub feed_epoch: u32,
    /// Paths are relative to the data directory.
    pub changes: Vec<(PathBuf, FileChange)>,
}

impl NewTimeline {
    /// Decides what changes. Writes nothing.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn plan(disk: &impl Disk, data: &Path, now_ns: u64) -> anyhow::Result<Self> {
        let write = |path: PathBuf, text: String| {
            let exists = files::read(disk, &data.join(&path))?.is_some();
            let change = if exists { FileChange::Replace } else { FileChange::Create };
            io::Result::Ok((path, change(text)))
        };
        let journal = Path::new("journal");
        let old = stored_epoch(disk, data)?;
        let feed_epoch = epoch_after(old, now_ns)?;
        let mut changes = vec![
            write(journal.join(EPOCH_FILE), format!("{feed_epoch}\n"))?,
            write(journal.join(RETIRED_EPOCH_FILE), format!("{old}\n"))?,
            write(journal.join(SKIP_FILE), String::new())?,
        ];
        for ending in [".idx", ".hist"] {
            for history in disk.list(&data.join("feed"), ending)? {
                changes.push((history.strip_prefix(data)?.into(), FileChange::Remove));
            }
        }

        // Raft would restore what this log lacks, so the next cluster excludes the old members.
        let membership = Membership::read(disk, data)?;
        let (mut retired, members) = match &membership {
            Membership::Member(state) => (state.removed.clone(), state.members.as_slice()),
            _ => (retired_members(disk, data)?, &[][..]),
        };
        let ids = members.iter().map(|member| member.id);
        retired.extend(ids.clone());
        if !matches!(membership, Membership::Standalone) {
            changes.push(write(RETIRED_MEMBERS.into(), serde_json::to_string(&retired)?)?);
            changes.push(("cluster.vote".into(), FileChange::Remove));
        }

        // A log of an earlier version gets the id that its next start would assign.
        let first = Identity { id: ids.min().unwrap_or_else(random_id), timeline: 1 };
        let log = Identity::read(disk, data)?.unwrap_or(first).next_timeline();
        changes.push(write(journal.join(IDENTITY_FILE), serde_json::to_string(&log)?)?);
        Ok(Self { log, feed_epoch, changes })
    }

    /// The plan whose [`Self::apply`] was interrupted in `data`.
    ///
    /// # Errors
    /// The marker cannot be read.
    pub fn unfinished(disk: &impl Disk, data: &Path) -> anyhow::Result<Option<Self>> {
        read_json(disk, &data.join(UNFINISHED))
    }

    /// Changes the files.
    ///
    /// # Errors
    /// An error of the file system. Repeat the call.
    pub fn apply(&self, disk: &impl Disk, data: &Path) -> anyhow::Result<()> {
        files::write(disk, &data.join(UNFINISHED), &serde_json::to_vec(self)?)?;
        for (path, change) in &self.changes {
            let file = data.join(path);
            match change {
                FileChange::Remove => files::remove(disk, &file),
                FileChange::Replace(text) | FileChange::Create(text) => {
                    files::write(disk, &file, text.as_bytes())
                }
                _ => bail!("{}: only a truncation shortens files", file.display()),
            }
            .with_context(|| file.display().to_string())?;
        }
        Ok(files::remove(disk, &data.join(UNFINISHED))?)
    }
}
