//! The entries of partition 1's catalog that another partition lacks. Only jobs use this file.

use super::actions::{self, PREFIX, SharedAction};
use super::messages::Delivery;
use admin::{Key, Kind};
use config::planning::copy::{Copied, number_of};
use config::planning::reopening;
use config::planning::store::Store;
use engine::Engine;
use engine::state::admin::catalog::Entry;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

/// One entry that differs makes a partition get this share of the catalog again.
const BUCKETS: usize = 1024;

const DELIVERY_ENTRIES_MAX: usize = 4096;
const DELIVERY_BYTES_MAX: usize = 2 << 20;

/// Each kind follows those that it can name. Reopenings come before all, and actions after.
const ORDER: [Kind; 12] = [
    Kind::Venue,
    Kind::Limits,
    Kind::Hours,
    Kind::AdminKey,
    Kind::Asset,
    Kind::Instrument,
    Kind::Fees,
    Kind::Firm,
    Kind::Account,
    Kind::Session,
    Kind::Schedule,
    Kind::ApiKey,
];

const _: () = assert!(ORDER.len() == Kind::ALL.len());

pub(crate) struct Backlog {
    /// It has the writes up to this one.
    version: u64,
    queue: BTreeMap<(usize, u64), Entry>,
    /// The partition lacks the blocks and halts that were set before it existed.
    is_new: bool,
}

/// Equal for a bucket in which two catalogs have the same entities and actions.
pub(super) fn digests(store: &Store) -> Vec<u64> {
    let mut sums = vec![0_u64; BUCKETS];
    for entry in store.entries().iter().filter(|entry| place(entry, store).is_some()) {
        let sum = &mut sums[bucket(entry)];
        *sum = sum.wrapping_add(hash((entry.key(), entry.value())));
    }
    sums
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn bucket(entry: &Entry) -> usize {
    hash(entry.key()) as usize % BUCKETS
}

fn is_reopening(entry: &Entry) -> bool {
    entry.key().starts_with(reopening::PREFIX.as_bytes())
}

/// Where an entry is in a queue; `None`: it belongs to this partition alone.
fn place(entry: &Entry, store: &Store) -> Option<(usize, u64)> {
    if is_reopening(entry) {
        return Some((0, entry.version()));
    }
    if entry.key().starts_with(PREFIX) {
        return Some((1 + ORDER.len(), entry.version()));
    }
    let key = Key::from_catalog(entry.key())?;
    if entry.value().is_empty() {
        return None;
    }
    let rank = ORDER.iter().position(|kind| *kind == key.kind)?;
    Some((1 + rank, number_of(&key, store).map_or(entry.created(), u64::from)))
}

impl Backlog {
    /// For a partition whose catalog has these digests.
    pub(super) fn new(store: &Store, theirs: &[u64], is_new: bool) -> Self {
        let own = digests(store);
        let differs = |entry: &&Entry| theirs.get(bucket(entry)) != own.get(bucket(entry));
        let entries = store.entries().iter().filter(differs);
        let queue = entries.filter_map(|it| Some((place(it, store)?, it.clone()))).collect();
        Self { version: store.version(), queue, is_new }
    }

    /// Takes the next entries out. The last delivery completes this version of the catalog.
    pub(super) fn next(&mut self, store: &Store, engine: &Engine) -> (Delivery, u64) {
        for entry in engine.admin().catalog.changes_since(self.version) {
            self.queue.extend(place(entry, store).map(|place| (place, entry.clone())));
            self.version = entry.version();
        }
        let mut delivery = Delivery::default();
        let mut bytes = 0;
        for _ in 0..DELIVERY_ENTRIES_MAX {
            let Some(first) = self.queue.first_entry() else {
                break;
            };
            if bytes >= DELIVERY_BYTES_MAX {
                break;
            }
            let entry = first.remove();
            bytes += entry.key().len() + entry.value().len();
            match Key::from_catalog(entry.key()) {
                // It has been renamed since.
                Some(key) if !store.has(&key) => {}
                Some(key) => {
                    let copied = Copied::of(key, entry.value(), store, engine);
                    delivery.entities.push((entry.version(), copied));
                }
                None if is_reopening(&entry) => {
                    let reopening = serde_json::from_slice(entry.value());
                    delivery.reopenings.push(reopening.expect("a leader wrote it"));
                }
                None => {
                    let action = SharedAction::read(entry.value(), engine);
                    delivery.actions.push((entry.version(), action));
                }
            }
        }
        delivery.is_last = self.queue.is_empty();
        if delivery.is_last && std::mem::take(&mut self.is_new) {
            let schedule = store.get(&Key::new(Kind::Schedule, ""));
            let has_lines = schedule.is_some_and(|it| it["lines"].get(0).is_some());
            let action = |command| (0, SharedAction::new("", "", command));
            delivery.actions.extend(actions::in_force(engine, has_lines).into_iter().map(action));
        }
        (delivery, self.version)
    }
}
