//! Recovers the state at startup: the newest usable snapshot, the journal after it, and the engine
//! of the shadow engine at the same position.
//!
//! Independent of sockets, configuration and threads: `gateway/src/server/startup/` uses it
//! to start a process, the simulator to start one on a failing disk.

mod steps;

use crate::derived::feed_history::{self as history, History, HistoryError};
use crate::derived::message_store::MessageStores;
use crate::derived::snapshots::{Snapshots, Unusable};
use crate::journal::{Journal, JournalReader, OpenError};
use engine::log::BatchRef;
use engine::{Engine, Limits};
use sbe_schemas::header::Message;
use sbe_schemas::journal::VenueDefine;
use std::io;
use std::path::Path;
pub use steps::{EndRules, start};
use sys::Disk;

/// Why a process cannot start with the data on disk.
#[derive(Debug)]
pub enum StartError {
    /// The directory of snapshots cannot be read.
    Snapshots(io::Error),
    /// See [`OpenError`].
    Journal(OpenError),
    /// The feed's history cannot be read or written.
    History(io::Error),
}

impl std::fmt::Display for StartError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Snapshots(error) => write!(f, "cannot read the snapshots: {error}"),
            Self::Journal(error) => write!(f, "{error}"),
            Self::History(error) => write!(f, "cannot continue the feed history: {error}"),
        }
    }
}

impl std::error::Error for StartError {}

/// The durable parts of a process that has just started.
pub struct Start<D: Disk> {
    /// The journal: checked, without an unfinished batch, ready to replay. Its segment allocator
    /// and its writer do not run yet.
    pub journal: Journal<D>,
    /// Reads the journal for the shadow engine.
    pub source: JournalReader<D>,
    /// Engine of the shadow engine, at the position where the replay begins.
    pub shadow: Engine,
    /// Last sequence in that state; 0: genesis.
    pub begun_seq: u64,
    /// Number of its last batch, if a host of a cluster has written the snapshot.
    pub begun_batch: Option<u64>,
    /// Messages sent to sessions.
    pub outboxes: MessageStores<D>,
    /// Existing snapshots, and the place of new ones.
    pub snapshots: Snapshots<D>,
    /// Messages published on the feed; continues at the state of `shadow`.
    pub history: History<D>,
}

/// The feed history from message `next` on. It is derived data, so the venue also starts without
/// it.
fn go_on<D: Disk>(
    disk: &D,
    data: &Path,
    settings: history::Settings,
    next: u64,
) -> Result<History<D>, StartError> {
    let mut history = History::open(disk.clone(), data, settings).map_err(StartError::History)?;
    match history.begin_at(next) {
        Ok(()) => {}
        Err(HistoryError::Io(error)) => return Err(StartError::History(error)),
        Err(damage) => {
            tracing::warn!("{damage}. The feed history starts again at message {next}");
            history.begin_empty_at(next).map_err(StartError::History)?;
        }
    }
    Ok(history)
}

fn warn_of_skipped(path: &Path, why: Unusable) {
    tracing::warn!(
        "{}: snapshot skipped: {why}. Trying an older snapshot, then a full replay",
        path.display()
    );
}

/// The limits that the first batch of a log defines.
pub fn limits_of_log(first: &BatchRef<'_>, hash_seed: u64) -> Limits {
    let mut limits = Limits { hash_seed, ..Limits::default() };
    let define = first.commands().find_map(|c| VenueDefine::read(c).ok());
    let Some(define) = define else { return limits };
    for (size, wanted) in [
        (&mut limits.sessions_max, define.sessions_max),
        (&mut limits.instruments_max, define.instruments_max),
        (&mut limits.orders_max, define.orders_max),
        (&mut limits.pages_max, define.pages_max),
        (&mut limits.accounts_max, define.accounts_max),
        (&mut limits.assets_max, define.assets_max),
    ] {
        if wanted.get() != 0 {
            *size = wanted.get() as usize;
        }
    }
    limits
}
