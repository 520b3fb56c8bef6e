//! Gets the reports of a damaged message store from the log again, as far as the log has them.
//!
//! A thread replays the log on an engine of its own, for one message store at a time. The reports
//! stay in memory, and no file changes. Used by `losses.rs`.

use super::missed::MissedReport;
use crate::applying::apply_batch;
use crate::derived::message_store::MessageStoreId;
use crate::derived::snapshots::{Snapshots, restore};
use crate::journal::JournalReaders;
use crate::retention::StartPoints;
use engine::log::Tail;
use engine::log::event::UNSTORED;
use engine::{Engine, Event, Limits};
use sbe_schemas::types::EventKind;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, channel};
use sys::RealDisk;
use sys::threads::thread::{give_way, spawn};

/// A replay ends after so many reports: some 20 MiB.
const REPORTS_MAX: usize = 65_536;
/// Replays whose reports are kept.
const REBUILDS_KEPT: usize = 4;

pub(super) type Reports = BTreeMap<u64, MissedReport>;

/// The log from which reports are rebuilt.
#[derive(Clone)]
pub struct ReportSource {
    /// The data directory.
    pub data: PathBuf,
    /// The partition of the log.
    pub partition: u32,
    /// Those of the shadow engine at its start.
    pub limits: Limits,
    /// The running journal.
    pub log: JournalReaders,
}

/// The reports that the log has among these numbers.
pub(super) struct Rebuilt {
    id: MessageStoreId,
    pub(super) numbers: RangeInclusive<u64>,
    pub(super) reports: Reports,
}

struct Running {
    id: MessageStoreId,
    result: Receiver<io::Result<Rebuilt>>,
}

pub(super) struct Rebuilder {
    source: ReportSource,
    running: Option<Running>,
    finished: VecDeque<Rebuilt>,
}

impl Rebuilder {
    pub(super) fn new(source: ReportSource) -> Self {
        Self { source, running: None, finished: VecDeque::new() }
    }

    /// A result that includes the first of these numbers; `None`: ask again later.
    pub(super) fn get(
        &mut self,
        id: MessageStoreId,
        numbers: RangeInclusive<u64>,
    ) -> io::Result<Option<&Rebuilt>> {
        if let Some(running) = &self.running
            && let Ok(result) = running.result.try_recv()
        {
            let is_own = running.id == id;
            self.running = None;
            match result {
                Ok(rebuilt) => self.finished.push_front(rebuilt),
                Err(error) if is_own => return Err(error),
                // The other session asks again.
                Err(_) => {}
            }
            self.finished.truncate(REBUILDS_KEPT);
        }
        let found =
            self.finished.iter().find(|it| it.id == id && it.numbers.contains(numbers.start()));
        if found.is_none() && self.running.is_none() {
            let (result, running) = channel();
            let source = self.source.clone();
            self.running = Some(Running { id, result: running });
            spawn("rebuild", move || {
                give_way();
                let _ = result.send(source.replay(id, numbers));
            });
        }
        Ok(found)
    }
}

impl ReportSource {
    fn replay(&self, id: MessageStoreId, numbers: RangeInclusive<u64>) -> io::Result<Rebuilt> {
        // The process has two engines already.
        if sys::memory::available_bytes() < sys::host::resident_bytes() / 2 {
            return Err(io::Error::other("too little free memory to rebuild its reports"));
        }
        let mut rebuilt = Rebuilt { id, numbers, reports: Reports::new() };
        let Some((mut engine, tail)) = self.start_before(id, *rebuilt.numbers.start())? else {
            return Ok(rebuilt);
        };
        let mut log = self.log.at(tail);
        let mut events = Vec::new();
        while !has_sent(&engine, id, *rebuilt.numbers.end()) {
            match log.next_batch() {
                Ok(Some(batch)) => apply_batch(&mut engine, &batch, &mut events),
                Err(error) if error.kind() != io::ErrorKind::InvalidData => return Err(error),
                // The log has lost this part too.
                Ok(None) | Err(_) => break,
            }
            rebuilt.take(events.drain(..));
        }
        Ok(rebuilt)
    }

    /// The newest state before a message, or else the oldest one.
    fn start_before(&self, id: MessageStoreId, number: u64) -> io::Result<Option<(Engine, Tail)>> {
        let snapshots = Snapshots::on(RealDisk, &self.data);
        let mut start = None;
        for point in StartPoints::read(&self.data, self.partition)?.0.into_iter().rev() {
            let Ok(snapshot) = point.snapshot.map(|path| snapshots.read(&path)).transpose() else {
                continue;
            };
            drop(start);
            let engine = match snapshot {
                Some((_, bytes)) => restore(self.limits, &bytes).map_err(io::Error::other)?,
                None => Engine::new(self.limits),
            };
            if !has_sent(&engine, id, number) {
                return Ok(Some((engine, point.tail)));
            }
            start = Some((engine, point.tail));
        }
        Ok(start)
    }
}

impl Rebuilt {
    fn take(&mut self, events: impl Iterator<Item = Event>) {
        let mut details = None;
        for event in events {
            let head = event.head;
            let id =
                MessageStoreId { session: head.session.get(), generation: head.generation.get() };
            let number = head.number.get();
            let is_wanted =
                id == self.id && number >= *self.numbers.start() && !head.flags.has(UNSTORED);
            if event.is_details() {
                details = Some(event);
            } else if is_wanted && event.kind() == Some(EventKind::Report) {
                let details = details.take().filter(|_| event.has_details()).map(Box::new);
                self.reports.insert(number, MissedReport { report: event, details });
                if self.reports.len() == REPORTS_MAX {
                    self.numbers = *self.numbers.start()..=number;
                    return;
                }
            }
        }
    }
}

fn has_sent(engine: &Engine, id: MessageStoreId, number: u64) -> bool {
    let session = engine.sessions().get(id.session as usize - 1);
    session.is_some_and(|it| (it.generation, it.next_out) > (id.generation, number))
}
