//! Recovers the state at startup: the newest usable snapshot, the journal after it, and the engine
//! of the shadow engine at the same position.
//!
//! Independent of sockets, configuration and threads: `gateway/src/server/startup/` uses it
//! to start a process, the simulator to start one on a failing disk.

use crate::derived::feed_history::{self as history, History, HistoryError};
use crate::derived::message_store::{MessageStoreId, MessageStores};
use crate::derived::snapshots::{Snapshots, Unusable, Usable};
use crate::journal::end_check::ExpectedEnd;
use crate::journal::{Begin, Journal, JournalReader, OpenError, Settings};
use engine::log::BatchRef;
use engine::{Engine, Limits};
use sbe_schemas::header::Message;
use sbe_schemas::journal::VenueDefine;
use std::cell::Cell;
use std::io;
use std::path::Path;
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

/// Recovers from the files in `data`. Logs a warning for each newer snapshot that is not usable.
///
/// # Errors
/// See [`StartError`]. Nothing was changed then, except after an error while writing the feed
/// history.
pub fn start<D: Disk>(
    disk: &D,
    data: &Path,
    limits: Limits,
    settings: Settings,
    of_feed: history::Settings,
) -> Result<Start<D>, StartError> {
    start_expecting(disk, data, limits, settings, of_feed, None)
}

/// [`start`], which also checks the end of a log that no other host has.
///
/// # Errors
/// See [`start`].
#[doc(hidden)]
pub fn start_expecting<D: Disk>(
    disk: &D,
    data: &Path,
    limits: Limits,
    settings: Settings,
    of_feed: history::Settings,
    expected: Option<ExpectedEnd>,
) -> Result<Start<D>, StartError> {
    let end = EndRules { expected, synced_before_power_loss: None, on_accepted: &|| Ok(()) };
    start_by_rules(disk, data, limits, settings, of_feed, end)
}

/// How a start treats the end of its log.
#[doc(hidden)]
#[derive(Clone, Copy)]
pub struct EndRules<'a> {
    /// `None`: another host has what may be missing.
    pub expected: Option<ExpectedEnd>,
    /// Set after a power loss. A hole beyond this sequence and the newest snapshot ends the log, even
    /// if `expected` does not permit one.
    pub synced_before_power_loss: Option<u64>,
    /// Runs once the log is accepted, and before the feed history is opened.
    pub on_accepted: &'a dyn Fn() -> io::Result<()>,
}

/// [`start`] with rules for the end of the log.
///
/// # Errors
/// See [`start`].
#[doc(hidden)]
pub fn start_by_rules<D: Disk>(
    disk: &D,
    data: &Path,
    limits: Limits,
    settings: Settings,
    of_feed: history::Settings,
    end: EndRules<'_>,
) -> Result<Start<D>, StartError> {
    let mut message_stores = MessageStores::on(disk.clone(), data);
    let snapshots = Snapshots::on(disk.clone(), data);
    let open_expecting = |check: &dyn Fn(&Engine) -> Result<(), Unusable>,
                          expected: Option<ExpectedEnd>| {
        let newest = snapshots.newest(settings.partition, limits, check, warn_of_skipped);
        let (begin, begun_batch, shadow) = match newest.map_err(StartError::Snapshots)? {
            Some(Usable { tail, batch, bytes, engine, .. }) => {
                (Some(Begin { tail, snapshot: bytes }), batch, engine)
            }
            None => (None, None, Engine::new(limits)),
        };
        // The log before any snapshot was on the device, also before one that is skipped.
        let snapshot_seq = snapshots.newest_seq().map_err(StartError::Snapshots)?;
        let expected = expected.map(|it| ExpectedEnd {
            synced_seq: it.synced_seq.map(|seq| seq.max(snapshot_seq)),
            ..it
        });
        let journal = Journal::open_expecting(disk.clone(), data, settings, begin, expected);
        Ok((journal.map_err(StartError::Journal)?, begun_batch, shadow))
    };
    let open = |check: &dyn Fn(&Engine) -> Result<(), Unusable>| {
        let synced_seq = end.synced_before_power_loss;
        match open_expecting(check, end.expected) {
            Err(StartError::Journal(OpenError::Rot { .. })) if synced_seq.is_some() => {
                open_expecting(check, Some(ExpectedEnd { synced_seq, is_boot_unclean: true }))
            }
            opened => opened,
        }
    };

    // A start before the missing reports writes them again.
    let lacks_reports = Cell::new(false);
    let has_reports = |engine: &Engine| match message_stores.lacking(engine).first() {
        None => Ok(()),
        Some(&(MessageStoreId { session, generation }, number)) => {
            lacks_reports.set(true);
            Err(Unusable::Outbox { session, generation, number })
        }
    };
    let (journal, begun_batch, shadow) = match open(&has_reports) {
        Err(StartError::Journal(_)) if lacks_reports.get() => {
            tracing::warn!("the log cannot rebuild the missing reports: starting without them");
            let (journal, begun_batch, shadow) = open(&|_| Ok(()))?;
            message_stores.lacking_at_start = message_stores.lacking(&shadow);
            (journal, begun_batch, shadow)
        }
        opened => opened?,
    };
    let in_data = |error| StartError::Journal(OpenError::Io { path: data.into(), error });
    (end.on_accepted)().map_err(in_data)?;
    let begun_seq = shadow.seq();
    let source = journal.reader(None);
    let history = go_on(disk, data, of_feed, shadow.feed_seq())?;
    Ok(Start {
        journal,
        source,
        shadow,
        begun_seq,
        begun_batch,
        outboxes: message_stores,
        snapshots,
        history,
    })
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
