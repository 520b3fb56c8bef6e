//! One atomic write to a store, sent in parts if a batch has too many rows to keep in memory.
//!
//! A store's position only moves between batches, so parts stay uncommitted until the batch ends.
//! Used by `writer.rs`.

use crate::config::Layout;
use crate::facts::collected::{Collected, TypedRows};
use crate::log::reading::Reading;
use crate::position::Position;
use crate::stores::sql::SqlStore;
use crate::stores::{End, Failure, Part, Store};
use engine::Engine;
use engine::log::Tail;
use storage::identity::Identity;

/// Rows and events by which a batch may exceed the store's pace before it is sent in parts.
const EXCESS_MAX: usize = 10_000;
/// Most bytes of batches in one write.
const BATCH_BYTES_MAX: usize = 32 << 20;

/// See the top of this file.
pub(super) struct Transaction {
    pub(super) from: Position,
    tail: Tail,
    log: Option<Identity>,
    collected: Collected,
    /// The store's pace.
    rows_max: usize,
    /// Batches in it.
    pub(super) batches: u64,
    /// If set, it becomes a dead letter with this reason.
    pub(super) rejection: Option<String>,
    /// Rows in the parts so far; `None`: there was no part.
    part_rows: Option<usize>,
    /// The failure of a part.
    failure: Option<Failure>,
}

impl Transaction {
    /// One that `may_be_rejected` has only rows that a dead letter can keep.
    pub(super) fn new(
        store: &mut dyn Store,
        from: Position,
        reading: &Reading<'_>,
        may_be_rejected: bool,
    ) -> Self {
        let typed = match layout_of(store) {
            _ if may_be_rejected => None,
            Some(Layout::Plain) => Some(TypedRows::Plain(Default::default())),
            Some(Layout::Compact) => Some(TypedRows::Compact(Box::default())),
            None => None,
        };
        let collected = Collected::new(store.wants(), typed);
        let tail = reading.tail();
        let log = reading.position().log;
        let rows_max = store.pace().rows;
        let (batches, rejection, part_rows, failure) = Default::default();
        Self { from, tail, log, collected, rows_max, batches, rejection, part_rows, failure }
    }

    /// Whether it still has all its rows, so that it can be sent again.
    pub(super) fn is_whole(&self) -> bool {
        self.part_rows.is_none()
    }

    /// The layout that its typed rows need. `None`: it has none.
    pub(super) fn layout(&self) -> Option<Layout> {
        self.collected.typed.as_ref().map(|typed| match typed {
            TypedRows::Plain(_) => Layout::Plain,
            TypedRows::Compact(_) => Layout::Compact,
        })
    }

    /// Whether it should be committed before another batch is read.
    pub(super) fn is_full(&self) -> bool {
        !self.is_whole()
            || self.collected.size() >= self.rows_max
            || self.collected.changes.batches.len() >= BATCH_BYTES_MAX
    }

    /// Adds the next batch; `false`: there is none yet. If rows must be sent ahead, `send` gets
    /// them. After a failure they are dropped, and [`Self::commit`] returns that failure.
    pub(super) fn add(
        &mut self,
        reading: &mut Reading<'_>,
        mut send: impl FnMut(&Part<'_>, Option<&TypedRows>) -> Result<(), Failure>,
    ) -> Result<bool, Failure> {
        let Self { from, tail, log, collected, rows_max, rejection, part_rows, failure, .. } = self;
        let has_batch = reading.next(collected, |collected, engine| {
            if collected.size() < *rows_max + EXCESS_MAX {
                return;
            }
            if failure.is_none() {
                let changes = &collected.changes;
                let rejection = rejection.as_deref();
                let part =
                    Part { changes, engine, from, tail: *tail, log: *log, refusal: rejection };
                *failure = send(&part, collected.typed.as_ref()).err();
            }
            *part_rows.get_or_insert(0) += collected.rows();
            collected.clear();
        })?;
        self.batches += u64::from(has_batch);
        Ok(has_batch)
    }

    /// Writes the rest and moves the position.
    pub(super) fn commit(
        &mut self,
        store: &mut dyn Store,
        engine: &Engine,
        end: &End,
    ) -> Result<(), Failure> {
        self.failure.take().map_or(Ok(()), Err)?;
        let Collected { changes, typed } = &self.collected;
        let rejection = self.rejection.as_deref();
        let part = Part {
            changes,
            engine,
            from: &self.from,
            tail: self.tail,
            log: self.log,
            refusal: rejection,
        };
        write(store, &part, typed.as_ref(), Some(end))
    }

    /// The same for a database, which needs no engine.
    pub(super) fn commit_to(
        &mut self,
        store: &mut SqlStore,
        end: &Position,
    ) -> Result<(), Failure> {
        self.failure.take().map_or(Ok(()), Err)?;
        let Collected { changes, typed } = &self.collected;
        store.write_rows(&self.from, self.tail, changes, typed.as_ref(), None, Some(end))
    }

    pub(super) fn rows(&self) -> usize {
        if self.rejection.is_some() {
            0
        } else {
            self.part_rows.unwrap_or(0) + self.collected.rows()
        }
    }
}

/// [`Store::write`] with the rows that only a database takes.
pub(super) fn write(
    store: &mut dyn Store,
    part: &Part<'_>,
    typed: Option<&TypedRows>,
    end: Option<&End>,
) -> Result<(), Failure> {
    let Some(database) = store.as_sql() else { return store.write(part, end) };
    let end = end.map(|end| &end.position);
    database.write_rows(part.from, part.tail, part.changes, typed, part.refusal, end)
}

pub(super) fn layout_of(store: &mut dyn Store) -> Option<Layout> {
    store.as_sql().map(|database| database.layout)
}
