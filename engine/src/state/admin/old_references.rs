//! Old ledger references, at 28 bytes each: enough to book none twice, and to tell a repeat from a
//! different entry.
//!
//! The hashes are truncated SHA-256. Among four billion references, two share a key with a
//! probability of 2^-49; the second would be rejected, never booked twice.

use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::admin::ledger::Posting;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

/// Records of a full chunk. An insertion moves at most so many, and a chunk's entry in the tree
/// costs each of its records about a byte. Larger chunks fragment the heap more.
const CHUNK_RECORDS_MAX: usize = 128;

pub(crate) type Key = [u8; 14];

/// What is left of a booking.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
pub(crate) struct Record {
    key: Key,
    content: [u8; 7],
    /// Little-endian.
    seq: [u8; 7],
}

const _: () = assert!(size_of::<Record>() == 28);

impl Record {
    pub(crate) fn new(key: Key, posting: &Posting, seq: u64) -> Self {
        let [seq @ .., high] = seq.to_le_bytes();
        assert_eq!(high, 0, "2^56 commands take two thousand years at a million a second");
        Self { key, content: content_of(&key, posting), seq }
    }

    pub(crate) fn is_of(&self, posting: &Posting) -> bool {
        self.content == content_of(&self.key, posting)
    }

    pub(crate) fn seq(&self) -> u64 {
        let mut bytes = [0; 8];
        bytes[..7].copy_from_slice(&self.seq);
        u64::from_le_bytes(bytes)
    }
}

/// The key of the entry with this reference. Logs depend on this function.
pub(crate) fn entry_key(reference: &[u8]) -> Key {
    hash(&[b"entry ", reference])
}

/// The key of its reversal.
pub(crate) fn reversal_key(reference: &[u8]) -> Key {
    hash(&[b"reversal ", reference])
}

fn content_of(key: &Key, posting: &Posting) -> [u8; 7] {
    let Posting { kind, asset, amount, from, to, hold } = posting;
    let [from, to] = [from, to].map(|at| at.map_or(0, |at| at + 1).to_le_bytes());
    hash(&[key, &[kind.code()], &asset.to_le_bytes(), &amount.to_le_bytes(), &from, &to, hold])
}

fn hash<const N: usize>(parts: &[&[u8]]) -> [u8; N] {
    let digest = parts.iter().fold(Sha256::new(), Sha256::chain_update).finalize();
    *digest.first_chunk().expect("it has 32 bytes")
}

/// Records in the order of their keys, in chunks without spare room. A tree or hash table of single
/// records would be a third empty, and one sorted array would pause trading for each insertion.
#[derive(Default)]
pub(crate) struct OldReferences {
    /// By the lowest key that each may have.
    chunks: BTreeMap<Key, Vec<Record>>,
}

impl OldReferences {
    pub(crate) fn get(&self, key: &Key) -> Option<&Record> {
        let (_, chunk) = self.chunks.range(..=*key).next_back()?;
        chunk.binary_search_by(|record| record.key.cmp(key)).ok().map(|at| &chunk[at])
    }

    /// Its key must be new.
    pub(crate) fn insert(&mut self, record: Record) {
        self.chunks.entry(Key::default()).or_default();
        let (_, chunk) = self.chunks.range_mut(..=record.key).next_back().expect("the first fits");
        chunk.reserve_exact(1);
        chunk.insert(chunk.partition_point(|other| other.key < record.key), record);
        if chunk.len() > CHUNK_RECORDS_MAX {
            let upper = chunk.split_off(chunk.len() / 2);
            chunk.shrink_to_fit();
            self.chunks.insert(upper[0].key, upper);
        }
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        w.count(self.chunks.values().map(Vec::len).sum());
        self.chunks.values().flatten().for_each(|record| w.record(record));
    }

    pub(crate) fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let count = r.u32()? as usize;
        let records: &[Record] = r.records(count)?;
        r.check(records.is_sorted_by(|a, b| a.key < b.key), "references out of order")?;
        let chunks = records.chunks(CHUNK_RECORDS_MAX).enumerate();
        let chunks = chunks
            .map(|(n, chunk)| (if n == 0 { Key::default() } else { chunk[0].key }, chunk.to_vec()));
        Ok(Self { chunks: chunks.collect() })
    }
}
