//! An archive: a folder, or a bucket of S3. It is the log's permanent home, and has the rows of
//! each day as Parquet files.
//!
//! ```text
//! progress.json                              how far it is; the only file that is ever replaced
//! log/FIRST.batches.zst                      batches of the log from this command on
//! bases/SEQ-TIME.snap.zst                    the state after this command, where a log file ends
//! checksums/FIRST.json                       the Parquet files of that log file
//! fills/day=2026-12-21/FIRST.parquet         rows of that log file; also executions, ledger, busts
//! fills/day=2026-12-21/FIRST-N.parquet       more of them, if a batch was written in parts
//! abandoned/TIMELINE-SEQ.csv                 the Parquet files that a rewind has made void
//! partition-2/                               the archive of a further partition: `places.rs`
//! ```
//! After a rewind, names carry their timeline: see `timelines.rs`.
//! Earlier versions wrote `log/FIRST.batches`, and `base.json` with `base/` for a log without its
//! beginning. The store that writes an archive is in `stores/archive/`; this folder only reads.

pub(crate) mod base;
pub(crate) mod encoding;
pub(crate) mod files;
pub(crate) mod parquet;
#[doc(hidden)]
pub mod places;
pub(crate) mod reader;
pub mod restore;
pub(crate) mod timelines;
pub mod verify;

use crate::failure::Failure;
use crate::position::Position;
use files::Files;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use storage::journal::SEGMENT_BYTES;
use timelines::Timelines;

pub(crate) const PROGRESS: &str = "progress.json";
/// Version of the layout. Archives without one have version 1.
pub(crate) const VERSION: u32 = 3;
pub(crate) const COMPRESSION_LEVEL: i32 = 3;

/// `progress.json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Manifest {
    pub(crate) version: u32,
    #[serde(flatten)]
    pub(crate) position: Position,
    pub(crate) feed_epoch: u32,
    /// 0: the default.
    pub(crate) segment_bytes: u64,
    /// Sequence and time of the newest base, or of the archive's beginning.
    pub(crate) base: (u64, u64),
    /// The command after which the archive begins, unless `base.json` says so.
    pub(crate) origin: u64,
    /// The name under which the venue retains its log for the recorder.
    pub(crate) consumer: String,
    /// Tells the writes of two recorders apart.
    pub(crate) writer: u64,
    pub(crate) forks: Timelines,
    /// It was begun before version 3, so `time_ns` is a timestamp in its Parquet files.
    pub(crate) has_nanosecond_timestamps: bool,
    /// It was begun after release 0.2.0, so no further partition has an archive beside it.
    pub(crate) nests_partitions: bool,
    /// The number of the venue's partitions at its position; 0: one, or not known.
    pub(crate) partitions: u8,
}

impl Manifest {
    /// The default if there is none.
    pub(crate) fn read(files: &Files) -> Result<Self, Failure> {
        files.get(PROGRESS)?.map_or(Ok(Self::default()), |json| Self::parse(&json))
    }

    /// The same, but the archive must exist.
    pub(crate) fn existing(files: &Files) -> Result<Self, Failure> {
        let manifest = Self::read(files)?;
        match manifest.position.seq {
            0 => Err(Failure::Away(format!(
                "there is no archive: the place does not exist, or has no {PROGRESS}"
            ))),
            _ => Ok(manifest),
        }
    }

    pub(crate) fn parse(json: &[u8]) -> Result<Self, Failure> {
        let mut manifest: Self = serde_json::from_slice(json)
            .map_err(|error| Failure::Away(format!("{PROGRESS} is damaged: {error}")))?;
        if manifest.version > VERSION {
            let fix = "use the newer release of portcullis-records";
            return Err(Failure::Away(format!(
                "it has version {}\n  fix: {fix}",
                manifest.version
            )));
        }
        manifest.has_nanosecond_timestamps |= manifest.version < 3;
        let position = &mut manifest.position;
        position.witness = position.chain.is_none().then_some((position.seq, position.time_ns));
        Ok(manifest)
    }

    pub(crate) fn segment_bytes(&self) -> u64 {
        if self.segment_bytes == 0 { SEGMENT_BYTES } else { self.segment_bytes }
    }
}

/// The CRC-32C of each Parquet file of one write, by name.
pub(crate) type Checksums = BTreeMap<String, u32>;
