//! One atomic write to a store, sent in parts if a batch has too many rows to keep in memory.
//!
//! A store's position only moves between batches, so parts stay uncommitted until the batch ends.
//! Used by `writer.rs`.

use crate::facts::Changes;
use crate::log::reading::Reading;
use crate::position::Position;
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
    changes: Changes,
    /// Batches in it.
    pub(super) batches: u64,
    /// If set, it becomes a dead letter with this reason.
    pub(super) refusal: Option<String>,
    /// Rows in the parts so far; `None`: there was no part.
    part_rows: Option<usize>,
    /// The failure of a part.
    failure: Option<Failure>,
}

impl Transaction {
    pub(super) fn new(
        store: &dyn Store,
        from: Position,
        reading: &Reading<'_>,
        refusal: Option<String>,
    ) -> Self {
        let changes = Changes::new(store.wants());
        let (tail, log) = (reading.tail(), reading.position().log);
        Self { from, tail, log, changes, batches: 0, refusal, part_rows: None, failure: None }
    }

    /// Whether it still has all its rows, so that it can be sent again.
    pub(super) fn is_whole(&self) -> bool {
        self.part_rows.is_none()
    }

    /// Whether it should be committed before another batch is read.
    pub(super) fn is_full(&self, store: &dyn Store) -> bool {
        !self.is_whole()
            || size(&self.changes) >= store.pace().rows
            || self.changes.batches.len() >= BATCH_BYTES_MAX
    }

    /// Lets `read` add a batch. It calls its second argument whenever rows may be sent ahead. After
    /// a failure they are dropped, and [`Self::commit`] returns that failure.
    pub(super) fn add<T>(
        &mut self,
        store: &mut dyn Store,
        read: impl FnOnce(&mut Changes, &mut dyn FnMut(&mut Changes, &Engine)) -> T,
    ) -> T {
        let Self { from, tail, log, changes, refusal, part_rows, failure, .. } = self;
        let rows_max = store.pace().rows + EXCESS_MAX;
        read(changes, &mut |changes, engine| {
            if size(changes) < rows_max {
                return;
            }
            if failure.is_none() {
                let part = Part {
                    changes,
                    engine,
                    from,
                    tail: *tail,
                    log: *log,
                    refusal: refusal.as_deref(),
                };
                *failure = store.write(&part, None).err();
            }
            *part_rows.get_or_insert(0) += std::mem::take(&mut changes.count);
            changes.rows.clear();
            changes.events.clear();
        })
    }

    /// Writes the rest and moves the position. Returns the number of rows.
    pub(super) fn commit(
        &mut self,
        store: &mut dyn Store,
        engine: &Engine,
        end: &End,
    ) -> Result<usize, Failure> {
        self.failure.take().map_or(Ok(()), Err)?;
        let (changes, refusal) = (&self.changes, self.refusal.as_deref());
        store.write(
            &Part { changes, engine, from: &self.from, tail: self.tail, log: self.log, refusal },
            Some(end),
        )?;
        Ok(if refusal.is_some() { 0 } else { self.part_rows.unwrap_or(0) + changes.count })
    }
}

fn size(changes: &Changes) -> usize {
    changes.count + changes.events.len()
}
