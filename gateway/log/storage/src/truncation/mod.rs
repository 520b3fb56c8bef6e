//! Changes the files of a data directory for `portcullis journal truncate`, and changes them back.
//!
//! ```text
//! copy to truncated/NAME/ ─► write truncate.unfinished ─► change ─► remove truncate.unfinished
//! ```
//! The marker lists the changes, and each change depends only on the backup. So an interrupted run
//! can be completed or undone, and no venue starts meanwhile. The caller holds the directory's lock
//! and decides what to change (`gateway/src/cli/journal/truncate/plan.rs`).
//! Next: `timeline.rs` (the changes that `portcullis cluster recover` makes as well).

pub(crate) mod files;
mod timeline;

pub use timeline::{Membership, NewTimeline};

use crate::log_stream::messages::Position;
use anyhow::{Context, bail};
use engine::log::Tail;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};
use sys::{Access, Disk, DiskFile};

/// Lists the IDs of the cluster's members at the time of the truncation.
pub const RETIRED_MEMBERS: &str = "cluster.retired";
/// Exists while files are being changed.
const UNFINISHED: &str = "truncate.unfinished";
/// Exists in the backup of a completed truncation.
const MANIFEST: &str = "truncation.json";

/// Identifies a truncation by the operator's arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TruncationId {
    /// A sequence in the first dropped batch.
    pub from: u64,
    /// Chain checksum of the last dropped batch.
    pub checksum: u32,
}

impl TruncationId {
    /// Directory of the original files.
    pub fn backup(self, data: &Path) -> PathBuf {
        data.join("truncated").join(format!("{}-{:08x}", self.from, self.checksum))
    }

    /// The command line with `option`, which is `--confirm` or `--undo`.
    pub fn command(self, data: &Path, option: &str) -> String {
        let data = data.display();
        let Self { from, checksum } = self;
        format!("portcullis journal truncate {data} --from {from} {option} {checksum:08x}")
    }
}

/// What happens to a file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum FileChange {
    /// It is deleted.
    Remove,
    /// A segment is filled with zeros from this offset on.
    ZeroFrom(u64),
    /// A message store is shortened.
    Shorten {
        /// Bytes that are kept.
        kept: u64,
        /// New length; zeros follow the kept bytes.
        length: u64,
    },
    /// An existing file gets this content.
    Replace(String),
    /// A new file gets this content.
    Create(String),
}

/// All changes of one truncation.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Truncation {
    /// Its identity.
    pub id: TruncationId,
    /// End of the truncated log.
    pub end: Position,
    /// Feed epoch of the truncated log.
    pub feed_epoch: u32,
    /// Paths are relative to the data directory.
    pub changes: Vec<(PathBuf, FileChange)>,
}

impl Truncation {
    /// The truncation, or its undo, that was interrupted in `data`.
    ///
    /// # Errors
    /// The marker cannot be read.
    pub fn unfinished<D: Disk>(disk: &D, data: &Path) -> anyhow::Result<Option<Self>> {
        read_json(disk, &data.join(UNFINISHED))
    }

    /// The truncation `id`, if it was completed and not undone.
    ///
    /// # Errors
    /// Its manifest cannot be read.
    pub fn completed<D: Disk>(
        disk: &D,
        data: &Path,
        id: TruncationId,
    ) -> anyhow::Result<Option<Self>> {
        read_json(disk, &id.backup(data).join(MANIFEST))
    }

    /// Last sequence of the truncated log.
    pub fn last_seq(&self) -> u64 {
        Tail::from(self.end).next_seq - 1
    }

    /// Copies every file that will change. Must not be called while a truncation is unfinished.
    ///
    /// # Errors
    /// An error of the file system. The venue's files are unchanged.
    pub fn back_up<D: Disk>(&self, disk: &D, data: &Path) -> anyhow::Result<()> {
        self.for_each_file(data, |file, backup, change| match change {
            FileChange::Create(_) => Ok(()),
            _ => files::copy(disk, file, backup),
        })
    }

    /// Changes the files, after [`Self::back_up`].
    ///
    /// # Errors
    /// An error of the file system. Repeat the call, or call [`Self::undo`].
    pub fn apply<D: Disk>(&self, disk: &D, data: &Path) -> anyhow::Result<()> {
        self.begin(disk, data)?;
        self.for_each_file(data, |file, backup, change| match change {
            FileChange::Remove => files::remove(disk, file),
            FileChange::ZeroFrom(offset) => {
                let source = disk.open(backup, Access::Read)?;
                disk.create_written(file, source.bytes()?)?;
                files::copy_prefix(disk, &source, file, *offset)
            }
            FileChange::Shorten { kept, length } => {
                let source = disk.open(backup, Access::Read)?;
                disk.create(file, *length)?;
                files::copy_prefix(disk, &source, file, *kept)
            }
            FileChange::Replace(text) | FileChange::Create(text) => {
                files::write(disk, file, text.as_bytes())
            }
        })?;
        files::write(disk, &self.id.backup(data).join(MANIFEST), &serde_json::to_vec(self)?)?;
        Ok(files::remove(disk, &data.join(UNFINISHED))?)
    }

    /// Restores the files from the backup.
    ///
    /// # Errors
    /// An error of the file system. Repeat the call, or call [`Self::apply`].
    pub fn undo<D: Disk>(&self, disk: &D, data: &Path) -> anyhow::Result<()> {
        self.begin(disk, data)?;
        self.for_each_file(data, |file, backup, change| match change {
            FileChange::Create(_) => files::remove(disk, file),
            _ => files::copy(disk, backup, file),
        })?;
        files::remove(disk, &self.id.backup(data).join(MANIFEST))?;
        Ok(files::remove(disk, &data.join(UNFINISHED))?)
    }

    /// Checks that the backup has every file, then writes the marker.
    fn begin<D: Disk>(&self, disk: &D, data: &Path) -> anyhow::Result<()> {
        self.for_each_file(data, |_, backup, change| match change {
            FileChange::Create(_) => Ok(()),
            _ => disk.open(backup, Access::Read).map(drop),
        })
        .with_context(|| format!("{}: incomplete backup", self.id.backup(data).display()))?;
        Ok(files::write(disk, &data.join(UNFINISHED), &serde_json::to_vec(self)?)?)
    }

    /// Calls `act` with the path of each file and that of its backup.
    fn for_each_file(
        &self,
        data: &Path,
        act: impl Fn(&Path, &Path, &FileChange) -> io::Result<()>,
    ) -> anyhow::Result<()> {
        let backup = self.id.backup(data);
        self.changes.iter().try_for_each(|(path, change)| {
            act(&data.join(path), &backup.join(path), change)
                .with_context(|| path.display().to_string())
        })
    }
}

/// Rejects a directory in which a truncation or a recovery was interrupted.
///
/// # Errors
/// The message has the commands that resolve it.
pub fn ensure_finished<D: Disk>(disk: &D, data: &Path) -> anyhow::Result<()> {
    if files::read(disk, &data.join(crate::log_stream::replacement::UNFINISHED))?.is_some() {
        bail!(
            "{}: the replacement of this copy was interrupted\n  fix: run `portcullis follow` again",
            data.display()
        );
    }
    if NewTimeline::unfinished(disk, data)?.is_some() {
        bail!(
            "{0}: a recovery was interrupted\n  fix: complete it with `portcullis cluster recover \
             {0} --confirm`",
            data.display()
        );
    }
    let Some(Truncation { id, .. }) = Truncation::unfinished(disk, data)? else { return Ok(()) };
    bail!(
        "{}: a truncation was interrupted\n  fix: complete it with `{}`, or use --undo instead of \
         --confirm",
        data.display(),
        id.command(data, "--confirm")
    )
}

/// IDs of the cluster members that may still have the dropped commands.
///
/// # Errors
/// The file exists but cannot be read.
pub fn retired_members<D: Disk>(disk: &D, data: &Path) -> anyhow::Result<Vec<u64>> {
    Ok(read_json(disk, &data.join(RETIRED_MEMBERS))?.unwrap_or_default())
}

fn read_json<D: Disk, T: DeserializeOwned>(disk: &D, path: &Path) -> anyhow::Result<Option<T>> {
    let name = || path.display().to_string();
    let bytes = files::read(disk, path).with_context(name)?;
    bytes.map(|bytes| serde_json::from_slice(&bytes)).transpose().with_context(name)
}
