//! Hashed lookups in the configuration's tables, so that checking them takes linear time.
//!
//! Built for each pass, because the tables are public and can change between passes.

use crate::server::config::Config;
use std::collections::{HashMap, HashSet};

/// The position of the first table with each key.
#[derive(Default)]
pub(super) struct TableIndex<'a> {
    pub(super) instruments: HashMap<&'a str, usize>,
    pub(super) firms: HashMap<u32, usize>,
    pub(super) accounts: HashMap<(u32, &'a str), usize>,
    pub(super) sessions: HashMap<&'a str, usize>,
    /// Drop copy sessions, by firm.
    pub(super) drop_copies: HashMap<u32, usize>,
    /// All instruments of each group.
    pub(super) groups: HashMap<&'a str, Vec<usize>>,
    /// Base and quote assets.
    pub(super) assets: HashSet<&'a str>,
}

impl<'a> TableIndex<'a> {
    pub(super) fn of(config: &'a Config) -> Self {
        let mut index = Self::default();
        for (n, instrument) in config.instrument.iter().enumerate() {
            index.instruments.entry(&instrument.symbol).or_insert(n);
            index
                .assets
                .extend(instrument.base.iter().chain(&instrument.quote).map(String::as_str));
            for group in &instrument.groups {
                index.groups.entry(group).or_default().push(n);
            }
        }
        for (n, firm) in config.firm.iter().enumerate() {
            index.firms.entry(firm.number).or_insert(n);
        }
        for (n, account) in config.account.iter().enumerate() {
            index.accounts.entry((account.firm, &account.name)).or_insert(n);
        }
        for (n, session) in config.session.iter().enumerate() {
            index.sessions.entry(&session.comp_id).or_insert(n);
            if session.drop_copy {
                index.drop_copies.entry(session.firm).or_insert(n);
            }
        }
        index
    }
}
