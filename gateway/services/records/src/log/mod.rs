//! The venue's log on this host: a copy that is kept current, and engines that read it.
//!
//! The copy is a cache. The venue retains what the stores lack, and the archive has the rest.
//!
//! | file | job |
//! | --- | --- |
//! | `copy.rs` | the thread that copies the log |
//! | `venue.rs` | what is known of the venue's hosts; acknowledgements to them |
//! | `snapshots.rs` | the snapshots of the copy, and its size |
//! | `reading.rs` | an engine that reads the copy or an archive for one store |

pub mod copy;
pub mod reading;
pub(crate) mod snapshots;
pub(crate) mod venue;

use crate::config::{Config, StoreTable};
use crate::failure::Failure;
use reading::Start;
use snapshots::SnapshotPool;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use storage::identity::Identity;
use storage::journal::JournalReaders;
use storage::log_stream::messages::Delivery;
use venue::Venue;

/// Opens an archive for a reader that has the commands up to a sequence.
type OpenArchive = Box<dyn Fn(&Log, u64) -> Result<Option<Start>, Failure> + Send + Sync>;

/// What the threads of a recorder share.
pub struct Log {
    /// The directory of the copy.
    pub(crate) data: PathBuf,
    pub(crate) venue: Venue,
    /// Set once there is a copy.
    pub(crate) copy: OnceLock<OpenCopy>,
    pub(crate) archives: Vec<OpenArchive>,
    /// `None`: any.
    pub(crate) expected_partition: Option<u32>,
    /// The partitions in the configuration.
    pub(crate) recorded_partitions: usize,
    identity: Mutex<Option<Identity>>,
    data_bytes_max: u64,
    delivery: Delivery,
}

/// The copy, for its readers.
pub(crate) struct OpenCopy {
    pub(crate) partition: u32,
    pub(crate) readers: JournalReaders,
    pub(crate) snapshots: SnapshotPool,
}

impl Log {
    /// With the copy in `data`. Nothing is opened yet.
    pub(crate) fn new(config: &Config, data: &Path) -> anyhow::Result<Self> {
        // These commit at intervals, so they gain nothing from a batch that comes at once.
        let is_unhurried = |store: &StoreTable| store.is_database() || store.archive.is_some();
        let gathers = config.store.iter().all(is_unhurried);
        Ok(Self {
            delivery: if gathers { Delivery::Gathered } else { Delivery::Prompt },
            data: data.to_owned(),
            venue: Venue::new(config)?,
            copy: OnceLock::new(),
            archives: archives(config),
            expected_partition: None,
            recorded_partitions: 1,
            identity: Mutex::default(),
            data_bytes_max: config.data_mib.saturating_mul(1 << 20),
        })
    }

    /// The copy. Stores start only when it is open.
    pub(crate) fn copy(&self) -> &OpenCopy {
        self.copy.get().expect("the copy is open")
    }

    /// The last command in the copy.
    pub(crate) fn end_seq(&self) -> u64 {
        self.copy.get().map_or(0, |copy| copy.readers.committed_seq() - 1)
    }

    /// Id and timeline of the copy; `None`: the venue runs a release without them.
    pub(crate) fn identity(&self) -> Option<Identity> {
        *lock(&self.identity)
    }
}

#[cfg(feature = "archive")]
fn archives(config: &Config) -> Vec<OpenArchive> {
    let open = |store: &crate::config::StoreTable| -> Option<OpenArchive> {
        let configured = store.archive.clone()?;
        let number = store.partition_number();
        let timeout = store.timeout();
        Some(Box::new(move |log, seq| {
            let place = crate::archive::places::of_partition(&configured, number, timeout)?;
            crate::archive::reader::refill(&place, timeout, log, seq)
        }))
    };
    config.store.iter().filter_map(open).collect()
}

#[cfg(not(feature = "archive"))]
fn archives(_: &Config) -> Vec<OpenArchive> {
    Vec::new()
}

/// The data behind these mutexes is valid after any panic.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
