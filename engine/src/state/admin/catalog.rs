//! The catalog: a replicated key-value store for reference data and credentials.
//!
//! The engine never interprets a value; the `admin` crate defines them. Entries are not deleted, so
//! a reader keeps a copy current with [`Catalog::changes_since`] alone.

use crate::snapshot::{Reader, SnapshotError, Writer};
use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

/// A key with its current value. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The key.
    pub key: Arc<[u8]>,
    /// The value.
    pub value: Arc<[u8]>,
    /// Version of the first write to this key.
    pub created: u64,
    /// Version of the last write.
    pub version: u64,
}

/// All entries.
#[derive(Default)]
pub struct Catalog {
    by_version: BTreeMap<u64, Entry>,
    versions: BTreeMap<Arc<[u8]>, u64>,
}

impl Catalog {
    /// Number of writes since the log began.
    pub fn version(&self) -> u64 {
        self.by_version.last_key_value().map_or(0, |(version, _)| *version)
    }

    /// The entry with this key.
    pub fn get(&self, key: &[u8]) -> Option<&Entry> {
        self.by_version.get(self.versions.get(key)?)
    }

    /// The entries written after `version`, oldest first.
    pub fn changes_since(&self, version: u64) -> impl Iterator<Item = &Entry> {
        self.by_version.range((Excluded(version), Unbounded)).map(|(_, entry)| entry)
    }

    pub(crate) fn put(&mut self, key: &[u8], value: &[u8]) {
        let (version, value) = (self.version() + 1, value.into());
        let entry = match self.versions.get(key).and_then(|old| self.by_version.remove(old)) {
            Some(old) => Entry { value, version, ..old },
            None => Entry { key: key.into(), value, created: version, version },
        };
        self.insert(entry);
    }

    fn insert(&mut self, entry: Entry) {
        self.versions.insert(Arc::clone(&entry.key), entry.version);
        self.by_version.insert(entry.version, entry);
    }

    pub(super) fn save(&self, w: &mut Writer<'_>) {
        w.count(self.by_version.len());
        for Entry { key, value, created, version } in self.by_version.values() {
            w.blob(key);
            w.blob(value);
            w.u64(*created);
            w.u64(*version);
        }
    }

    pub(super) fn load(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for _ in 0..r.u32()? {
            let (key, value) = (r.blob()?.into(), r.blob()?.into());
            self.insert(Entry { key, value, created: r.u64()?, version: r.u64()? });
        }
        Ok(())
    }
}
