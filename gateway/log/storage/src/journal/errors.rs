//! Why a journal cannot be opened. Each error names the file and the remedy.

use engine::log::{BATCH_VERSION, RULES_VERSION};
use std::io;
use std::path::{Path, PathBuf};

/// Why a journal cannot be opened. Nothing was changed.
#[derive(Debug)]
pub enum OpenError {
    /// An error of the file system.
    Io {
        /// The file.
        path: PathBuf,
        /// The error.
        error: io::Error,
    },
    /// The disk or the file is read-only.
    ReadOnly {
        /// The file.
        path: PathBuf,
        /// The error.
        error: io::Error,
    },
    /// An acknowledged batch is damaged.
    Rot {
        /// The segment.
        path: PathBuf,
        /// Offset in the segment.
        at: u64,
        /// First lost sequence.
        seq: u64,
        /// It is the first batch after the snapshot, so the snapshot may be wrong instead.
        after_snapshot: bool,
    },
    /// The segment has a version that this program does not read.
    Version {
        /// The segment.
        path: PathBuf,
        /// The version found.
        seen: u16,
    },
    /// The batch was written under rules that this program does not know.
    Rules {
        /// The segment.
        path: PathBuf,
        /// Offset in the segment.
        at: u64,
        /// First sequence under these rules.
        seq: u64,
        /// The rules found.
        seen: u16,
    },
    /// A segment is missing between others.
    Missing {
        /// The segment.
        path: PathBuf,
    },
    /// The oldest segment begins after the newest usable snapshot, or after sequence 1 if there is
    /// none.
    BeginsLater {
        /// The oldest segment.
        path: PathBuf,
        /// The segment that is needed.
        needed: PathBuf,
        /// First sequence that is needed.
        seq: u64,
    },
    /// The log belongs to another partition.
    Partition {
        /// The segment.
        path: PathBuf,
        /// The partition found.
        seen: u32,
        /// The configured partition.
        expected: u32,
    },
}

impl OpenError {
    pub(super) fn io(path: &Path, error: io::Error) -> Self {
        use io::ErrorKind::{PermissionDenied, ReadOnlyFilesystem};
        let path = path.to_owned();
        match error.kind() {
            ReadOnlyFilesystem | PermissionDenied => Self::ReadOnly { path, error },
            _ => Self::Io { path, error },
        }
    }
}

impl std::fmt::Display for OpenError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Io { path, error } => write!(f, "{}: {error}", path.display()),
            Self::ReadOnly { path, error } => write!(
                f,
                "{}: cannot be written: {error}. Mount the disk writable and let this user write \
                 to the data directory",
                path.display()
            ),
            Self::Rot { path, at, seq, after_snapshot } => write!(
                f,
                "{}: the batch at byte {at} (sequence {seq}) had been acknowledged and is \
                 damaged{}. Nothing was changed. {}. A host of a cluster starts empty instead",
                path.display(),
                if *after_snapshot { ", or the snapshot belongs to another log" } else { "" },
                super::end_check::remedy(path, *seq)
            ),
            Self::Version { path, seen } => write!(
                f,
                "{}: written in journal version {seen}, {} than version {BATCH_VERSION} of this \
                 program. Start the program that wrote it, or move the data directory away and \
                 start empty",
                path.display(),
                if *seen < BATCH_VERSION { "older" } else { "newer" }
            ),
            Self::Rules { path, at, seq, seen } => write!(
                f,
                "{}: the batch at byte {at} (sequence {seq}) was written under rules {seen}, \
                 newer than rules {RULES_VERSION} of this program. Nothing was changed. Start the \
                 program that wrote it",
                path.display()
            ),
            Self::Missing { path } => write!(
                f,
                "{}: this segment is missing, and the log cannot be read without it. Nothing was \
                 changed. Restore it from a backup (not in a cluster), or move the data \
                 directory away and start empty. `portcullis journal verify` shows where the log \
                 can be truncated",
                path.display()
            ),
            Self::BeginsLater { path, needed, seq } => write!(
                f,
                "{}: the log begins here, and sequence {seq} in {} is needed. Nothing was \
                 changed. Restore the segments in between from a backup, or a newer snapshot",
                path.display(),
                needed.display()
            ),
            Self::Partition { path, seen, expected } => write!(
                f,
                "{}: this is the log of partition {seen}, and venue.partition is {expected}. Use \
                 the data directory of partition {expected}, or correct the configuration",
                path.display()
            ),
        }
    }
}

impl std::error::Error for OpenError {}
