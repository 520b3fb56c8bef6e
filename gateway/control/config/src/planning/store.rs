//! This host's copy of the catalog, with the indexes that planning needs.
//!
//! It follows an engine by version, so an update costs as much as what changed.

use super::instrument_index::InstrumentIndex;
use super::member_index::MemberIndex;
pub use super::names::Names;
use crate::{Config, Instrument, LimitsTable, Venue};
use admin::entity::status_of;
use admin::reference::{Fees, Schedule, Status};
use admin::{Fields, Key, Kind};
use engine::Engine;
use engine::state::admin::catalog::Entry;
use sbe_schemas::header::{fill_text, text};
use serde::Serializer;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Bound::{Included, Unbounded};
use std::sync::Arc;

/// Prefix of the catalog keys that hold the entities of the last applied host file.
pub(crate) const BASELINE: &str = "baseline:";

/// Catalog key of that file's digest.
pub(crate) const FILE_DIGEST: &str = "file";

/// Catalog key of the old symbols that files still have, with the current ones.
pub(super) const FILE_SYMBOLS: &str = "file-symbols";

/// Catalog key of the former names of assets, with the current ones.
pub(super) const FORMER_ASSETS: &str = "former-assets";

/// An entity as JSON.
pub type Document = Arc<[u8]>;

pub fn document(value: &impl serde::Serialize) -> Document {
    serde_json::to_vec(value).expect("keys are strings").into()
}

pub fn fields(document: &[u8]) -> Fields {
    serde_json::from_slice(document).expect("a leader wrote it")
}

/// The fields of an account that a command has created, unless it has set them.
fn of_customer(id: &str) -> Option<[(&'static str, Value); 6]> {
    let (firm, name) = id.split_once('/')?;
    let firm = ("firm", firm.parse::<u32>().ok()?.into());
    Some([
        firm,
        ("name", name.into()),
        ("funded", true.into()),
        ("shared", false.into()),
        ("open_orders_max", 0.into()),
        ("deposit", Fields::new().into()),
    ])
}

/// An entity as the catalog stores it. Accounts can be millions, so they leave out what is usual.
/// `deposit` replaces that field.
pub fn stored(key: &Key, fields: &Fields, deposit: Option<&Value>) -> Document {
    let usual = of_customer(&key.id).filter(|_| key.kind == Kind::Account);
    let usual = usual.filter(|usual| usual.iter().all(|(name, _)| fields.contains_key(*name)));
    let all = fields.iter().map(|(name, value)| match deposit {
        Some(deposit) if name == "deposit" => (name, deposit),
        _ => (name, value),
    });
    let is_usual =
        |name: &str, value: &Value| usual.iter().flatten().any(|it| it.0 == name && it.1 == *value);
    let mut json = serde_json::Serializer::new(Vec::new());
    json.collect_map(all.filter(|(name, value)| !is_usual(name, value))).expect("keys are strings");
    json.into_inner().into()
}

/// The reverse.
pub fn entity(kind: Kind, id: &str, stored: &[u8]) -> Fields {
    let mut fields = fields(stored);
    if kind == Kind::Account && !fields.contains_key("name") {
        for (name, value) in of_customer(id).into_iter().flatten() {
            fields.entry(name).or_insert(value);
        }
    }
    fields
}

/// Normalized fields as their table type.
pub fn typed<T: DeserializeOwned>(kind: Kind, fields: &Fields) -> T {
    kind.parse(fields).expect("a new field needs new rules")
}

pub fn name_of(padded: &[u8]) -> String {
    String::from_utf8_lossy(text(padded)).into_owned()
}

#[derive(Clone, Default)]
pub struct Store {
    version: u64,
    /// They share their memory with those of an engine.
    entries: BTreeSet<Entry>,
    pub baseline: BTreeMap<Key, Document>,
    /// `None`: no file has been applied yet, as in a log of an earlier version.
    pub file_digest: Option<String>,
    pub(super) file_symbols: BTreeMap<String, String>,
    /// Current names by former ones, of all instruments and of all assets.
    pub(super) former_symbols: BTreeMap<String, String>,
    pub(super) former_assets: BTreeMap<String, String>,
    /// The keys of `former_symbols` by the number of an instrument that has had them.
    symbols_had: HashMap<u32, Vec<String>>,
    /// Those that the last update has renamed.
    pub removed_symbols: Vec<String>,
    pub names: Names,
    pub instruments: BTreeMap<String, Instrument>,
    pub(super) instrument_index: InstrumentIndex,
    /// Firm and CompID of each session.
    members: BTreeSet<(u32, String)>,
    /// The same for drop copy sessions that are not closed.
    pub drop_copies: BTreeSet<(u32, String)>,
    /// Firms and sessions whose permissions name groups of instruments.
    pub group_holders: BTreeSet<Key>,
    pub(crate) member_index: MemberIndex,
    /// It has entities that no log has yet.
    is_anticipated: bool,
}

impl Store {
    /// A part of a catalog, without its indexes.
    pub(super) fn of_entries(entries: impl IntoIterator<Item = Entry>) -> Self {
        Self { entries: entries.into_iter().collect(), ..Self::default() }
    }

    pub fn is_current(&self, engine: &Engine) -> bool {
        self.version >= engine.admin().catalog.version()
            && self.names.instruments.size() >= engine.instruments().len()
            && self.names.sessions.size() >= engine.sessions().len()
            && self.names.assets.size() >= engine.risk().money().assets_len() as usize
    }

    /// Whether it has exactly the catalog of this engine.
    pub fn is_of(&self, engine: &Engine) -> bool {
        !self.is_anticipated && self.version == engine.admin().catalog.version()
    }

    /// Takes what is new in `engine`, and returns the entities that changed, except for customers.
    pub fn update(&mut self, engine: &Engine) -> Vec<Key> {
        self.follow_renames(engine);
        self.names.update(engine);
        self.removed_symbols.clear();
        let catalog = &engine.admin().catalog;
        let is_first = self.version == 0;
        if is_first {
            self.entries = catalog.entries().clone();
        }
        let mut changed = Vec::new();
        for entry in catalog.changes_since(self.version) {
            self.version = entry.version();
            let old = if is_first { None } else { self.entries.replace(entry.clone()) };
            let key = entry.key();
            let value = entry.value();
            if is_of_customer(key) {
                if let Some(id) = key.strip_prefix(b"account/") {
                    self.member_index.set_account(id, value);
                }
            } else if value.is_empty() {
                self.remove(key);
            } else if let Some(key) = Key::from_catalog(key) {
                self.index(key.clone(), old, &fields(value));
                changed.push(key);
            } else if let Some(key) =
                key.strip_prefix(BASELINE.as_bytes()).and_then(Key::from_catalog)
            {
                self.baseline.insert(key, value.into());
            } else if key == FILE_DIGEST.as_bytes() {
                self.file_digest = Some(name_of(value));
            } else if key == FILE_SYMBOLS.as_bytes() {
                self.file_symbols = serde_json::from_slice(value).expect("a leader wrote it");
            } else if key == FORMER_ASSETS.as_bytes() {
                self.former_assets = serde_json::from_slice(value).expect("a leader wrote it");
                self.names.former_assets.clone_from(&self.former_assets);
                self.names.assets = Default::default();
                self.names.update(engine);
            }
        }
        let is_outdated = |key: &Key| {
            let known = fill_text(key.id.as_bytes()).and_then(|it| engine.find_instrument(&it));
            known.map(|at| at.number()) != self.names.instruments.get(&key.id).copied()
        };
        // Under the oldest rules, the engine does not list renames.
        if changed.iter().filter(|key| key.kind == Kind::Instrument).any(is_outdated)
            || self.names.instruments.size() != engine.instruments().len()
        {
            self.names.instruments = Default::default();
            self.names.update(engine);
        }
        changed
    }

    fn follow_renames(&mut self, engine: &Engine) {
        for former in engine.former_symbols().iter().skip(self.names.rename_count) {
            let number = former.instrument.get();
            let old = name_of(&former.symbol);
            let current = name_of(&engine.instruments()[number as usize - 1].symbol);
            let had = self.symbols_had.entry(number).or_default();
            for earlier in had.iter() {
                if self.former_symbols[earlier] == old {
                    self.former_symbols.insert(earlier.clone(), current.clone());
                }
            }
            had.push(old.clone());
            self.former_symbols.insert(old, current);
        }
    }

    /// Forgets the old name of a renamed entity.
    fn remove(&mut self, catalog_key: &[u8]) {
        self.entries.remove(catalog_key);
        if let Some(key) = catalog_key.strip_prefix(BASELINE.as_bytes()).and_then(Key::from_catalog)
        {
            self.baseline.remove(&key);
        } else if let Some(Key { kind: Kind::Instrument, id }) = Key::from_catalog(catalog_key) {
            self.remove_instrument(&id);
            self.removed_symbols.push(id);
        }
    }

    fn remove_instrument(&mut self, symbol: &str) {
        if let Some(instrument) = self.instruments.remove(symbol) {
            self.instrument_index.remove(&instrument);
        }
    }

    /// A copy as it will be after these entities have been written.
    pub fn with<'a>(&self, entities: impl Iterator<Item = (&'a Key, &'a Fields)>) -> Self {
        let mut copy = Self { is_anticipated: true, ..self.clone() };
        for (version, (key, fields)) in (self.version + 1..).zip(entities) {
            let created = self.entry(key).map_or(version, Entry::created);
            let entry =
                Entry::new(key.in_catalog().as_bytes(), &document(fields), created, version);
            if key.kind == Kind::Account {
                copy.member_index.set_account(key.id.as_bytes(), entry.value());
            }
            let old = copy.entries.replace(entry);
            copy.index(key.clone(), old, fields);
            if key.kind == Kind::Instrument && !copy.names.instruments.contains_key(&key.id) {
                let next = copy.names.instruments.size() as u32 + 1;
                copy.names.instruments.insert_mut(key.id.clone(), next);
            }
        }
        copy
    }

    fn index(&mut self, key: Key, old: Option<Entry>, new: &Fields) {
        if key.kind == Kind::Instrument {
            self.remove_instrument(&key.id);
            let instrument = typed(key.kind, new);
            self.instrument_index.add(&instrument);
            self.instruments.insert(key.id.clone(), instrument);
        } else if key.kind == Kind::Session {
            let member = |fields: &Fields| (firm_of(fields), key.id.clone());
            if let Some(old) = old.map(|old| member(&fields(old.value()))) {
                self.members.remove(&old);
                self.drop_copies.remove(&old);
            }
            self.members.insert(member(new));
            let has_table = |id: &str| {
                self.entries.contains(Key::new(Kind::Account, id).in_catalog().as_bytes())
            };
            self.member_index.set_session(&key.id, new, has_table);
            if is_drop_copy(new) {
                self.drop_copies.insert(member(new));
            }
        }
        if new.contains_key("instrument_groups") {
            self.group_holders.insert(key);
        } else {
            self.group_holders.remove(&key);
        }
    }

    fn entry(&self, key: &Key) -> Option<&Entry> {
        self.entries.get(key.in_catalog().as_bytes())
    }

    /// Number of the last write to the catalog that it has.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// All entries of the catalog, entities or not.
    pub fn entries(&self) -> &BTreeSet<Entry> {
        &self.entries
    }

    pub fn has(&self, key: &Key) -> bool {
        self.entry(key).is_some()
    }

    pub fn get(&self, key: &Key) -> Option<Fields> {
        self.entry(key).map(|entry| entity(key.kind, &key.id, entry.value()))
    }

    /// All entities, except for customers.
    pub fn keys(&self) -> Vec<Key> {
        let kinds = Kind::ALL.iter().filter(|kind| !matches!(kind, Kind::Account | Kind::ApiKey));
        kinds.flat_map(|kind| self.range(*kind, "").map(|(id, _)| Key::new(*kind, id))).collect()
    }

    fn entries_from(
        &self,
        kind: Kind,
        from: &str,
    ) -> impl Iterator<Item = (&str, &Entry)> + use<'_> {
        let first = Key::new(kind, from).in_catalog();
        self.entries.range::<[u8], _>((Included(first.as_bytes()), Unbounded)).map_while(
            move |entry| {
                let id = entry.key().strip_prefix(kind.name().as_bytes())?.strip_prefix(b"/")?;
                Some((str::from_utf8(id).expect("a leader wrote it"), entry))
            },
        )
    }

    /// Id and document of the entities of a kind from this id on, ordered by id.
    pub fn range(&self, kind: Kind, from: &str) -> impl Iterator<Item = (&str, &[u8])> + use<'_> {
        self.entries_from(kind, from).map(|(id, entry)| (id, entry.value()))
    }

    /// Id and entry of the entities of a kind, oldest first.
    pub(super) fn entries_in_order(&self, kind: Kind) -> Vec<(&str, &Entry)> {
        let mut all: Vec<_> = self.entries_from(kind, "").collect();
        all.sort_by_key(|(_, entry)| entry.created());
        all
    }

    /// The instruments that are not closed, by symbol.
    pub fn listed_instruments(&self) -> impl Iterator<Item = &Instrument> + Clone {
        self.instruments.values().filter(|it| it.status != Some(Status::Closed))
    }

    /// Whether a trade can move balances.
    pub fn has_listed_assets(&self) -> bool {
        !self.instrument_index.listed_quotes.is_empty()
    }

    pub(super) fn archived_count(&self) -> u32 {
        self.instrument_index.archived_count
    }

    /// The entities of a kind, oldest first.
    pub fn in_order(&self, kind: Kind) -> Vec<(Key, Fields)> {
        self.entries_in_order(kind)
            .iter()
            .map(|(id, entry)| (Key::new(kind, id), entity(kind, id, entry.value())))
            .collect()
    }

    /// The instruments of this partition that are not closed, by number.
    pub fn listed_symbols(&self) -> Vec<String> {
        let is_own = |i: &&Instrument| {
            self.names
                .instruments
                .get(&i.symbol)
                .is_none_or(|it| !self.names.foreign.contains_key(it))
        };
        let listed = self.listed_instruments().filter(is_own);
        let mut symbols: Vec<String> = listed.map(|i| i.symbol.clone()).collect();
        symbols.sort_by_cached_key(|symbol| self.names.instruments.get(symbol));
        symbols
    }

    /// The CompIDs of a firm.
    pub fn sessions_of(&self, firm: u32) -> impl Iterator<Item = &String> {
        let members = self.members.range((firm, String::new())..);
        members.take_while(move |(of, _)| *of == firm).map(|(_, comp_id)| comp_id)
    }

    /// The host's configuration with the venue-wide settings of the log.
    pub fn settings(&self, host: &Config) -> Config {
        let mut settings = host.clone();
        for kind in [Kind::Venue, Kind::Limits, Kind::Hours, Kind::Fees, Kind::Schedule] {
            self.in_order(kind)
                .iter()
                .for_each(|(key, fields)| set_setting(&mut settings, key, fields));
        }
        settings
    }
}

/// Accounts and API keys can be millions, and no index needs their fields.
fn is_of_customer(catalog_key: &[u8]) -> bool {
    catalog_key.starts_with(b"account/") || catalog_key.starts_with(b"api-key/")
}

/// Replaces one venue-wide setting. Hours keep their position, which is their row in the engine.
pub fn set_setting(settings: &mut Config, key: &Key, fields: &Fields) {
    match key.kind {
        Kind::Venue => {
            let comp_id = settings.venue.comp_id.clone();
            let partition = settings.venue.partition;
            settings.venue = Venue { comp_id, partition, ..typed(key.kind, fields) };
        }
        Kind::Limits => settings.limits = typed::<LimitsTable>(key.kind, fields),
        Kind::Hours => match settings.hours.iter_mut().find(|hours| hours.name == key.id) {
            Some(hours) => *hours = typed(key.kind, fields),
            None => settings.hours.push(typed(key.kind, fields)),
        },
        Kind::Fees => settings.fee_tier = typed::<Fees>(key.kind, fields).tiers,
        Kind::Schedule => settings.schedule = typed::<Schedule>(key.kind, fields).lines,
        _ => {}
    }
}

/// The firm of an account or session; 0: none.
pub fn firm_of(fields: &Fields) -> u32 {
    fields.get("firm").and_then(|firm| firm.as_u64()).unwrap_or(0) as u32
}

/// Whether this is a drop copy session that is not closed.
pub fn is_drop_copy(fields: &Fields) -> bool {
    fields.get("drop_copy").is_some_and(|is| is == true) && status_of(fields) != Status::Closed
}
