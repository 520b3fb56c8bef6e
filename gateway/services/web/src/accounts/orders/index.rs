//! Sorted indexes of a client's rows, so that a query costs what its response has.
//!
//! An index is built by the first query that needs it, and kept current from then on. So the
//! reports to a client that never queries update none.

use super::Name;
use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::ops::RangeInclusive;
use std::sync::{Mutex, PoisonError};

/// The place of a row: its group, such as an instrument, and then what sorts the group.
pub(super) type Key = [u64; 4];

/// A row that can be indexed.
pub(super) trait Indexed {
    /// Names each index.
    type By: Copy + PartialEq;

    /// `None`: this index leaves the row out.
    fn key(&self, by: Self::By) -> Option<Key>;
}

/// The part of an index that a query reads.
pub(super) struct Span<By> {
    pub(super) by: By,
    /// Of the first number of a key.
    pub(super) groups: RangeInclusive<u64>,
    /// Of the second one.
    pub(super) values: RangeInclusive<u64>,
}

impl<By> Span<By> {
    pub(super) const fn within(by: By, group: u64, values: RangeInclusive<u64>) -> Self {
        Self { by, groups: group..=group, values }
    }

    pub(super) const fn of_group(by: By, group: u64) -> Self {
        Self::within(by, group, 0..=u64::MAX)
    }
}

/// The group of the rows with this name. Other names can share it.
pub(super) fn group_of(name: &Name) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(name)
}

/// The indexes of one table, which knows its rows by ids.
pub(super) struct Indexes<Row: Indexed>(Mutex<Vec<Index<Row::By>>>);

struct Index<By> {
    by: By,
    entries: BTreeSet<(Key, u64)>,
    /// Of the row that is being changed.
    key_before: Option<Key>,
}

impl<Row: Indexed> Default for Indexes<Row> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<Row: Indexed> Indexes<Row> {
    fn built(&mut self) -> &mut Vec<Index<Row::By>> {
        self.0.get_mut().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn add(&mut self, id: u64, row: &Row) {
        for index in self.built() {
            index.entries.extend(row.key(index.by).map(|key| (key, id)));
        }
    }

    pub(super) fn remove(&mut self, id: u64, row: &Row) {
        for index in self.built() {
            if let Some(key) = row.key(index.by) {
                index.entries.remove(&(key, id));
            }
        }
    }

    /// Changes a row, and moves it in the indexes in which its key has changed.
    pub(super) fn change(&mut self, id: u64, row: &mut Row, change: impl FnOnce(&mut Row)) {
        for index in self.built() {
            index.key_before = row.key(index.by);
        }
        change(row);
        for index in self.built() {
            let key = row.key(index.by);
            if key == index.key_before {
                continue;
            }
            if let Some(before) = index.key_before {
                index.entries.remove(&(before, id));
            }
            index.entries.extend(key.map(|key| (key, id)));
        }
    }

    /// For a table whose ids have changed.
    pub(super) fn clear(&mut self) {
        self.built().clear();
    }

    /// Passes the sorted ids within a span to `read`. `rows` has the whole table.
    pub(super) fn scan<'a, T>(
        &self,
        Span { by, groups, values }: Span<Row::By>,
        rows: impl Iterator<Item = (u64, &'a Row)>,
        read: impl FnOnce(&mut dyn DoubleEndedIterator<Item = u64>) -> T,
    ) -> T
    where
        Row: 'a,
    {
        if values.is_empty() {
            return read(&mut std::iter::empty());
        }
        let mut built = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let position = built.iter().position(|index| index.by == by).unwrap_or(built.len());
        if position == built.len() {
            let entries = rows.filter_map(|(id, row)| Some((row.key(by)?, id))).collect();
            built.reserve_exact(1);
            built.push(Index { by, entries, key_before: None });
        }
        let first = ([*groups.start(), *values.start(), 0, 0], 0);
        let last = ([*groups.end(), *values.end(), u64::MAX, u64::MAX], u64::MAX);
        read(&mut built[position].entries.range(first..=last).map(|(_, id)| *id))
    }
}
