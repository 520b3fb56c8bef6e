//! One atomic write to a store, sent in parts if a batch has too many rows to keep in memory.
//!
//! A store's position only moves between batches, so parts stay uncommitted until the batch ends.
//! Used by `writer.rs`.

use crate::facts::Changes;
use crate::stores::{Failure, Store};
use engine::Engine;

/// Rows and events by which a batch may exceed the store's pace before it is sent in parts.
const EXCESS_MAX: usize = 10_000;

/// See the top of this file.
pub(super) struct Transaction<'a> {
    pub(super) store: &'a mut dyn Store,
    /// The store's position before it.
    pub(super) from: u64,
    /// Rows in the parts so far; `None`: there was no part.
    part_rows: Option<usize>,
    aborted: Option<Aborted>,
}

/// A transaction that has failed.
pub(super) struct Aborted {
    pub(super) failure: Failure,
    /// The rows of the part that failed, as JSON, if they were refused.
    pub(super) rows: String,
}

impl<'a> Transaction<'a> {
    pub(super) fn new(store: &'a mut dyn Store, from: u64) -> Self {
        Self { store, from, part_rows: None, aborted: None }
    }

    /// Whether it should be committed before another batch is read.
    pub(super) fn is_full(&self, changes: &Changes) -> bool {
        self.part_rows.is_some() || size(changes) >= self.store.pace().rows
    }

    /// Moves rows and events to the store if there are too many. After a failure they are dropped,
    /// and [`Self::commit`] returns that failure.
    pub(super) fn spill(&mut self, changes: &mut Changes, now: &Engine) {
        if size(changes) < self.store.pace().rows.saturating_add(EXCESS_MAX) {
            return;
        }
        if self.aborted.is_none() {
            match self.store.write_part(changes, now, self.from) {
                Ok(true) => {}
                Ok(false) => return,
                Err(failure) => self.aborted = Some(Aborted::new(failure, changes)),
            }
        }
        *self.part_rows.get_or_insert(0) += std::mem::take(&mut changes.count);
        changes.rows.clear();
        changes.events.clear();
    }

    /// Writes the rest and moves the position to `to`. Returns the number of rows.
    pub(super) fn commit(self, rest: &Changes, now: &Engine, to: u64) -> Result<usize, Aborted> {
        let rows = self.part_rows.unwrap_or(0) + rest.count;
        let aborted = self.aborted.or_else(|| {
            let failure = self.store.write(rest, now, self.from, to).err()?;
            Some(Aborted::new(failure, rest))
        });
        let Some(mut aborted) = aborted else { return Ok(rows) };
        if let (Failure::Refused(why), Some(_)) = (&mut aborted.failure, self.part_rows) {
            *why += &format!(" (only the refused part of {rows} rows is listed)");
        }
        Err(aborted)
    }
}

impl Aborted {
    fn new(failure: Failure, changes: &Changes) -> Self {
        let is_refused = matches!(failure, Failure::Refused(_));
        Self { failure, rows: if is_refused { as_text(changes) } else { String::new() } }
    }
}

fn size(changes: &Changes) -> usize {
    changes.count + changes.events.len()
}

/// Rows as JSON, for people.
fn as_text(changes: &Changes) -> String {
    let tables = changes.tables().map(|(table, rows)| {
        let rows: Vec<_> = rows.iter().map(|row| table.object(row)).collect();
        (table.name.to_owned(), rows.into())
    });
    serde_json::Value::Object(tables.collect()).to_string()
}
