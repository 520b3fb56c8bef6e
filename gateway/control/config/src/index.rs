//! Hashed lookups in the configuration's tables, so that checking them takes linear time.
//!
//! Built for each pass, because the tables are public and can change between passes.

use crate::{Config, Instrument};
use std::collections::{BTreeSet, HashMap, HashSet};

/// The position of the first table with each key.
#[derive(Default)]
pub struct TableIndex<'a> {
    instruments: HashMap<&'a str, usize>,
    pub firms: HashMap<u32, usize>,
    pub accounts: HashMap<(u32, &'a str), usize>,
    pub sessions: HashMap<&'a str, usize>,
    /// The first drop copy session of each firm.
    pub drop_copies: HashMap<u32, &'a str>,
    /// All instruments of each group.
    groups: HashMap<&'a str, Vec<usize>>,
    /// Base and quote assets.
    pub(crate) assets: HashSet<&'a str>,
    /// What the instruments and assets above are added to, or replace.
    stored: Option<&'a dyn StoredTables>,
}

/// Instruments and assets that are indexed already.
pub(crate) trait StoredTables {
    fn instrument_count(&self) -> usize;
    /// Its position.
    fn instrument(&self, symbol: &str) -> Option<usize>;
    fn symbols_in(&self, group: &str) -> Option<&BTreeSet<String>>;
    fn has_asset(&self, name: &str) -> bool;
}

impl<'a> TableIndex<'a> {
    /// Only the positions of some instruments.
    pub fn of_positions(instruments: HashMap<&'a str, usize>) -> Self {
        Self { instruments, ..Self::default() }
    }

    pub(crate) fn over(stored: &'a dyn StoredTables) -> Self {
        Self { stored: Some(stored), ..Self::default() }
    }

    /// Its position.
    pub(crate) fn instrument(&self, symbol: &str) -> Option<usize> {
        self.instruments.get(symbol).copied().or_else(|| self.stored?.instrument(symbol))
    }

    /// The same for one that has a table.
    pub(crate) fn position_of(&self, symbol: &str) -> usize {
        self.instrument(symbol).expect("the instrument has a table")
    }

    /// One more than the highest position.
    pub(crate) fn instrument_count(&self) -> usize {
        let last = self.instruments.values().chain(self.groups.values().flatten()).max();
        let stored = self.stored.map_or(0, StoredTables::instrument_count);
        last.map_or(stored, |last| stored.max(last + 1))
    }

    /// The positions of its instruments.
    pub(crate) fn members_of(&self, group: &str) -> Vec<usize> {
        let stored = self.stored.and_then(|stored| stored.symbols_in(group)).into_iter().flatten();
        let unedited = stored.filter(|symbol| !self.instruments.contains_key(symbol.as_str()));
        let own = self.groups.get(group).into_iter().flatten().copied();
        unedited.filter_map(|symbol| self.instrument(symbol)).chain(own).collect()
    }

    pub(crate) fn has_asset(&self, name: &str) -> bool {
        self.assets.contains(name) || self.stored.is_some_and(|stored| stored.has_asset(name))
    }

    pub(crate) fn add_instrument(&mut self, n: usize, instrument: &'a Instrument) {
        self.instruments.entry(&instrument.symbol).or_insert(n);
        self.assets.extend(instrument.base.iter().chain(&instrument.quote).map(String::as_str));
        for group in &instrument.groups {
            self.groups.entry(group).or_default().push(n);
        }
    }

    pub(crate) fn of(config: &'a Config) -> Self {
        let mut index = Self::default();
        for (n, instrument) in config.instrument.iter().enumerate() {
            index.add_instrument(n, instrument);
        }
        index.assets.extend(config.asset.iter().map(|asset| asset.name.as_str()));
        for (n, firm) in config.firm.iter().enumerate() {
            index.firms.entry(firm.number).or_insert(n);
        }
        for (n, account) in config.account.iter().enumerate() {
            index.accounts.entry((account.firm, &account.name)).or_insert(n);
        }
        for (n, session) in config.session.iter().enumerate() {
            index.sessions.entry(&session.comp_id).or_insert(n);
            if session.drop_copy {
                index.drop_copies.entry(session.firm).or_insert(&session.comp_id);
            }
        }
        index
    }
}
