//! The instruments of a catalog by group and by asset, also as a plan's edits leave them.
//!
//! So a plan costs what its edits do, however many instruments there are.

use super::store::Store;
use crate::Instrument;
use crate::index::StoredTables;
use admin::{Key, Kind};
use std::collections::{BTreeMap, BTreeSet};

/// The symbols of the instruments that name each group and each asset.
#[derive(Clone, Default)]
pub(super) struct InstrumentIndex {
    groups: BTreeMap<String, BTreeSet<String>>,
    assets: BTreeMap<String, BTreeSet<String>>,
}

impl InstrumentIndex {
    pub(super) fn add(&mut self, instrument: &Instrument) {
        let add = |index: &mut BTreeMap<_, BTreeSet<_>>, name: &String| {
            index.entry(name.clone()).or_default().insert(instrument.symbol.clone());
        };
        instrument.groups.iter().for_each(|group| add(&mut self.groups, group));
        assets_of(instrument).for_each(|asset| add(&mut self.assets, asset));
    }

    pub(super) fn remove(&mut self, instrument: &Instrument) {
        let remove = |index: &mut BTreeMap<String, BTreeSet<String>>, name: &String| {
            let Some(symbols) = index.get_mut(name) else { return };
            symbols.remove(&instrument.symbol);
            if symbols.is_empty() {
                index.remove(name);
            }
        };
        instrument.groups.iter().for_each(|group| remove(&mut self.groups, group));
        assets_of(instrument).for_each(|asset| remove(&mut self.assets, asset));
    }
}

fn assets_of(instrument: &Instrument) -> impl Iterator<Item = &String> {
    instrument.base.iter().chain(&instrument.quote)
}

impl StoredTables for Store {
    fn instrument_count(&self) -> usize {
        self.names.instruments.len()
    }

    fn instrument(&self, symbol: &str) -> Option<usize> {
        self.instruments.get(symbol)?;
        Some(*self.names.instruments.get(symbol)? as usize - 1)
    }

    fn symbols_in(&self, group: &str) -> Option<&BTreeSet<String>> {
        self.instrument_index.groups.get(group)
    }

    fn has_asset(&self, name: &str) -> bool {
        self.instrument_index.assets.contains_key(name) || self.has(&Key::new(Kind::Asset, name))
    }
}

/// The stored instruments, with the edited and the new ones in their place.
pub(super) struct Instruments<'a> {
    stored: &'a BTreeMap<String, Instrument>,
    edited: BTreeMap<&'a str, &'a Instrument>,
}

impl<'a> Instruments<'a> {
    pub(super) fn new(store: &'a Store, edited: &'a [Instrument]) -> Self {
        let edited = edited.iter().map(|it| (it.symbol.as_str(), it)).collect();
        Self { stored: &store.instruments, edited }
    }

    pub(super) fn get(&self, symbol: &str) -> Option<&'a Instrument> {
        self.edited.get(symbol).copied().or_else(|| self.stored.get(symbol))
    }

    /// For a symbol that an edit or the catalog has.
    pub(super) fn known(&self, symbol: &str) -> &'a Instrument {
        self.get(symbol).expect("the instrument has a table")
    }

    /// By symbol.
    pub(super) fn all(&self) -> impl Iterator<Item = &'a Instrument> {
        let mut stored = self.stored.values().peekable();
        let mut edited = self.edited.values().copied().peekable();
        std::iter::from_fn(move || {
            let Some(next_edited) = edited.peek().copied() else { return stored.next() };
            if let Some(earlier) = stored.next_if(|it| it.symbol < next_edited.symbol) {
                return Some(earlier);
            }
            stored.next_if(|it| it.symbol == next_edited.symbol);
            edited.next()
        })
    }
}
