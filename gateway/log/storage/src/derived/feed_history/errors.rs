//! Errors of the feed history. Each names the file.

use crate::derived::feed_history::layout::VERSION;
use std::io;
use std::path::PathBuf;

/// Why messages are not available. Nothing was changed.
#[derive(Debug)]
pub enum HistoryError {
    /// An error of the file system.
    Io(io::Error),
    /// No file has these messages: they were deleted by retention, never written, or lost with
    /// their file.
    Missing {
        /// First missing message.
        from: u64,
        /// Last missing message.
        to: u64,
    },
    /// A file is damaged.
    Damaged {
        /// The file.
        path: PathBuf,
        /// Offset of the damaged header or record.
        byte: u64,
        /// Sequence of the damaged message.
        seq: u64,
    },
    /// The file has a version that this program does not read.
    Version {
        /// The file.
        path: PathBuf,
        /// The version found.
        seen: u16,
    },
    /// The file belongs to another feed.
    Foreign {
        /// The file.
        path: PathBuf,
        /// The partition found.
        partition: u32,
        /// The epoch found.
        epoch: u32,
    },
}

impl From<io::Error> for HistoryError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl std::fmt::Display for HistoryError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Io(error) => write!(f, "feed history: {error}"),
            Self::Missing { from, to } => {
                write!(f, "feed history: messages {from} to {to} are missing")
            }
            Self::Damaged { path, byte, seq } => write!(
                f,
                "{}: damaged at byte {byte}, where message {seq} of the feed begins",
                path.display()
            ),
            Self::Version { path, seen } => write!(
                f,
                "{}: written in history version {seen}; this program reads version {VERSION}",
                path.display()
            ),
            Self::Foreign { path, partition, epoch } => write!(
                f,
                "{}: history of partition {partition}, epoch {epoch}: it does not belong to this \
                 feed",
                path.display()
            ),
        }
    }
}

impl std::error::Error for HistoryError {}
