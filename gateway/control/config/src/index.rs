//! Hashed lookups in the configuration's tables, so that checking them takes linear time.
//!
//! Built for each pass, because the tables are public and can change between passes.

use crate::{Config, Instrument};
use std::collections::{HashMap, HashSet};

/// The position of the first table with each key.
#[derive(Default)]
pub struct TableIndex<'a> {
    pub instruments: HashMap<&'a str, usize>,
    pub firms: HashMap<u32, usize>,
    pub accounts: HashMap<(u32, &'a str), usize>,
    pub sessions: HashMap<&'a str, usize>,
    /// The first drop copy session of each firm.
    pub drop_copies: HashMap<u32, &'a str>,
    /// All instruments of each group.
    pub groups: HashMap<&'a str, Vec<usize>>,
    /// Base and quote assets.
    pub assets: HashSet<&'a str>,
}

impl<'a> TableIndex<'a> {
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
