//! The steps of a start: finds a snapshot with which the log opens, then opens the feed history.

use super::{Start, StartError, go_on, warn_of_skipped};
use crate::derived::feed_history as history;
use crate::derived::message_store::{MessageStoreId, MessageStores};
use crate::derived::snapshots::{Snapshots, Unusable, Usable};
use crate::journal::end_check::ExpectedEnd;
use crate::journal::{Begin, Journal, OpenError, Settings};
use engine::{Engine, Limits};
use std::cell::Cell;
use std::io;
use std::path::Path;
use sys::Disk;

/// How a start treats the end of its log.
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
        let journal = Journal::open(disk.clone(), data, settings, begin, expected);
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
