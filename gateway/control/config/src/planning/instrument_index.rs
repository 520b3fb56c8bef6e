//! The instruments of a catalog by group, by asset and by web name, also as a plan's edits leave them.
//!
//! So a plan costs what its edits do, however many instruments there are.

use super::store::Store;
use super::web_names::claimed_names;
use crate::Instrument;
use crate::index::StoredTables;
use admin::reference::Status;
use admin::{Key, Kind};
use std::collections::{BTreeMap, BTreeSet};

type Symbols = BTreeMap<String, BTreeSet<String>>;

/// The symbols of the instruments that name each group and each asset, and that claim each web name.
#[derive(Clone, Default)]
pub(super) struct InstrumentIndex {
    groups: Symbols,
    assets: Symbols,
    pub(super) web_names: Symbols,
    /// The quote assets of those that are not closed.
    pub(super) listed_quotes: Symbols,
    pub(super) archived_count: u32,
}

impl InstrumentIndex {
    pub(super) fn add(&mut self, instrument: &Instrument) {
        self.archived_count += u32::from(instrument.archived == Some(true));
        self.for_each_entry(instrument, |index, name| {
            index.entry(name.clone()).or_default().insert(instrument.symbol.clone());
        });
    }

    pub(super) fn remove(&mut self, instrument: &Instrument) {
        self.archived_count -= u32::from(instrument.archived == Some(true));
        self.for_each_entry(instrument, |index, name| {
            let Some(symbols) = index.get_mut(name) else { return };
            symbols.remove(&instrument.symbol);
            if symbols.is_empty() {
                index.remove(name);
            }
        });
    }

    fn for_each_entry(&mut self, instrument: &Instrument, change: impl Fn(&mut Symbols, &String)) {
        instrument.groups.iter().for_each(|group| change(&mut self.groups, group));
        assets_of(instrument).for_each(|asset| change(&mut self.assets, asset));
        claimed_names(instrument).iter().for_each(|name| change(&mut self.web_names, name));
        listed_quote(instrument).into_iter().for_each(|it| change(&mut self.listed_quotes, it));
    }
}

fn listed_quote(instrument: &Instrument) -> Option<&String> {
    instrument.quote.as_ref().filter(|_| instrument.status != Some(Status::Closed))
}

fn assets_of(instrument: &Instrument) -> impl Iterator<Item = &String> {
    instrument.base.iter().chain(&instrument.quote)
}

impl StoredTables for Store {
    fn instrument_count(&self) -> usize {
        self.names.instruments.size()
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
    index: &'a InstrumentIndex,
    edited: BTreeMap<&'a str, &'a Instrument>,
}

impl<'a> Instruments<'a> {
    pub(super) fn new(store: &'a Store, edited: &'a [Instrument]) -> Self {
        let edited = edited.iter().map(|it| (it.symbol.as_str(), it)).collect();
        Self { stored: &store.instruments, index: &store.instrument_index, edited }
    }

    pub(super) fn get(&self, symbol: &str) -> Option<&'a Instrument> {
        self.edited.get(symbol).copied().or_else(|| self.stored.get(symbol))
    }

    /// For a symbol that an edit or the catalog has.
    pub(super) fn known(&self, symbol: &str) -> &'a Instrument {
        self.get(symbol).expect("the instrument has a table")
    }

    /// The quote assets of those that are not closed.
    pub(super) fn listed_quotes(&self) -> BTreeSet<&'a str> {
        let is_unedited = |symbol: &String| !self.edited.contains_key(symbol.as_str());
        let stored = self.index.listed_quotes.iter();
        let stored = stored.filter(|(_, symbols)| symbols.iter().any(is_unedited));
        let edited = self.edited.values().filter_map(|it| listed_quote(it));
        stored.map(|(quote, _)| quote).chain(edited).map(String::as_str).collect()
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
