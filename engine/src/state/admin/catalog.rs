//! The catalog: a replicated key-value store for reference data and credentials.
//!
//! The engine never interprets a value; the `admin` crate defines them. Entries are not deleted, so
//! a reader keeps a copy current with [`Catalog::changes_since`] alone. An empty value stands for
//! none: it is left under the old symbol of a renamed instrument.

use crate::snapshot::{Reader, SnapshotError, Writer};
use std::borrow::Borrow;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

/// Bytes before the key: the versions of the first and last write, and the length of the key.
const HEAD_BYTES: usize = 20;

/// A key with its current value, in one allocation that copies share. Compares by its key.
#[derive(Clone, Debug)]
pub struct Entry(Arc<[u8]>);

impl Entry {
    /// `created` and `version` are those of the first and the last write.
    pub fn new(key: &[u8], value: &[u8], created: u64, version: u64) -> Self {
        let length = (key.len() as u32).to_le_bytes();
        Self(
            [&created.to_le_bytes()[..], &version.to_le_bytes(), &length, key, value]
                .concat()
                .into(),
        )
    }

    /// The key.
    pub fn key(&self) -> &[u8] {
        &self.0[HEAD_BYTES..][..u32::from_le_bytes(self.field(16)) as usize]
    }

    /// The value.
    pub fn value(&self) -> &[u8] {
        &self.0[HEAD_BYTES + self.key().len()..]
    }

    /// Version of the first write to this key.
    pub fn created(&self) -> u64 {
        u64::from_le_bytes(self.field(0))
    }

    /// Version of the last write.
    pub fn version(&self) -> u64 {
        u64::from_le_bytes(self.field(8))
    }

    fn field<const N: usize>(&self, at: usize) -> [u8; N] {
        *self.0[at..].first_chunk().expect("an entry has a head")
    }
}

impl Borrow<[u8]> for Entry {
    fn borrow(&self) -> &[u8] {
        self.key()
    }
}

impl Ord for Entry {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(other.key())
    }
}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl Eq for Entry {}

/// All entries.
#[derive(Default)]
pub struct Catalog {
    by_version: BTreeMap<u64, Entry>,
    by_key: BTreeSet<Entry>,
}

impl Catalog {
    /// Number of writes since the log began.
    pub fn version(&self) -> u64 {
        self.by_version.last_key_value().map_or(0, |(version, _)| *version)
    }

    /// The entry with this key.
    pub fn get(&self, key: &[u8]) -> Option<&Entry> {
        self.by_key.get(key)
    }

    /// All entries by key.
    pub fn entries(&self) -> &BTreeSet<Entry> {
        &self.by_key
    }

    /// The entries written after `version`, oldest first.
    pub fn changes_since(&self, version: u64) -> impl Iterator<Item = &Entry> {
        self.by_version.range((Excluded(version), Unbounded)).map(|(_, entry)| entry)
    }

    pub(crate) fn put(&mut self, key: &[u8], value: &[u8]) {
        let version = self.version() + 1;
        let entry = Entry::new(key, value, self.get(key).map_or(version, Entry::created), version);
        if let Some(old) = self.by_key.replace(entry.clone()) {
            self.by_version.remove(&old.version());
        }
        self.by_version.insert(version, entry);
    }

    pub(super) fn save(&self, w: &mut Writer<'_>) {
        w.count(self.by_version.len());
        for entry in self.by_version.values() {
            w.blob(entry.key());
            w.blob(entry.value());
            w.u64(entry.created());
            w.u64(entry.version());
        }
    }

    pub(super) fn load(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let entries =
            (0..r.u32()?).map(|_| Ok(Entry::new(r.blob()?, r.blob()?, r.u64()?, r.u64()?)));
        let entries: Vec<Entry> = entries.collect::<Result<_, _>>()?;
        // Trees that are built at once have full nodes.
        self.by_version = entries.iter().map(|entry| (entry.version(), entry.clone())).collect();
        self.by_key = entries.into_iter().collect();
        Ok(())
    }
}
