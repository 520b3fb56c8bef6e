//! The numbers that an engine has for names. Each view of the catalog has a copy, so the tables that
//! grow share their entries.

use super::store::name_of;
use engine::Engine;
use engine::state::partitions::handovers::moved_instruments;
use engine::state::partitions::{foreign_home, partition_of};
use rpds::HashTrieMapSync;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// Numbers of instruments and sessions, and codes of assets, by name.
#[derive(Clone, Default)]
pub struct Names {
    pub instruments: HashTrieMapSync<String, u32>,
    pub sessions: HashTrieMapSync<String, u32>,
    /// CompIDs by number, from session 1 on.
    pub comp_ids: Arc<Vec<String>>,
    pub assets: HashTrieMapSync<String, [u8; 8]>,
    /// The partitions of foreign instruments, by their number.
    pub foreign: HashMap<u32, u8>,
    /// Current names of assets by former ones.
    pub former_assets: BTreeMap<String, String>,
    /// This partition's number and that of all.
    pub partitions: Option<(u8, u8)>,
    /// The renames of instruments that it has followed.
    pub(super) rename_count: usize,
}

impl Names {
    /// Names of everything that the engine has defined.
    pub fn of(engine: &Engine) -> Self {
        let mut names = Self::default();
        names.update(engine);
        names
    }

    /// Adds long asset names that the log of a partition without the admin service lacks.
    pub fn with_assets(mut self, codes: BTreeMap<String, [u8; 8]>) -> Self {
        codes.into_iter().for_each(|(name, code)| self.assets.insert_mut(name, code));
        self
    }

    pub(super) fn update(&mut self, engine: &Engine) {
        self.partitions = partition_of(engine);
        let money = engine.risk().money();
        for at in self.assets.size() as u32..money.assets_len() {
            self.assets.insert_mut(name_of(&money.full_name(at)), money.asset_name(at));
        }
        self.update_instruments(engine);
        for at in moved_instruments(engine) {
            let number = at as u32 + 1;
            self.foreign.remove(&number);
            self.foreign.extend(foreign_home(engine, at).map(|home| (number, home)));
        }
        for session in engine.sessions().iter().skip(self.comp_ids.len()) {
            Arc::make_mut(&mut self.comp_ids).push(name_of(&session.comp_id));
            self.sessions.insert_mut(name_of(&session.comp_id), self.comp_ids.len() as u32);
        }
    }

    fn update_instruments(&mut self, engine: &Engine) {
        let added = self.instruments.size()..engine.instruments().len();
        let mut renamed = Vec::new();
        for former in engine.former_symbols().iter().skip(self.rename_count) {
            let symbol = name_of(&former.symbol);
            let number = former.instrument.get();
            if self.instruments.get(&symbol) == Some(&number) {
                self.instruments.remove_mut(&symbol);
                renamed.push(number as usize - 1);
            }
            self.rename_count += 1;
        }
        for at in renamed.into_iter().chain(added) {
            let number = at as u32 + 1;
            self.instruments.insert_mut(name_of(&engine.instruments()[at].symbol), number);
            self.foreign.extend(foreign_home(engine, at).map(|home| (number, home)));
        }
    }
}
