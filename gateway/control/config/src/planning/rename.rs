//! Plans a new name of an instrument or an asset: in the engine, and in every entity that has it.
//!
//! To archive an instrument is to rename it too, to a symbol that nobody wants. Each plan is one
//! step, so that a failover leaves no entity with the old name. Next: `former_names.rs`.

use super::former_names::{NameMap, Renames};
use super::plan::Plan;
use super::store::{BASELINE, FILE_SYMBOLS, FORMER_ASSETS, Store, document, entity};
use super::web_names::check_web_names;
use crate::{Config, ConfigError};
use admin::audit::Note;
use admin::properties::Property;
use admin::reference::{Instrument, Status};
use admin::response::Change;
use admin::{Fields, Key, Kind, Problem};
use engine::Engine;
use engine::log::admin_request as log;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;

const SYMBOL_BYTES_MAX: usize = 16;

/// A change that stands alone in its request.
pub(super) struct Rename {
    pub(super) key: Key,
    /// `None`: the instrument is archived.
    pub(super) to: Option<String>,
}

type Rejection = (AdminResult, Problem);

struct Renamer<'a> {
    key: &'a Key,
    store: &'a Store,
    host: &'a Config,
    step: log::Change,
}

impl Rename {
    /// `None`: these fields of `set` are an ordinary change.
    pub(super) fn of(key: &Key, fields: &Fields) -> Option<Self> {
        let (field, value) = fields.iter().next()?;
        if fields.len() != 1 {
            return None;
        }
        let to = match (key.kind, field.as_str()) {
            (Kind::Instrument, "archived") if *value == true => None,
            (Kind::Instrument, "symbol") | (Kind::Asset, "name") => {
                Some(value.as_str().filter(|new| *new != key.id)?.into())
            }
            _ => return None,
        };
        Some(Self { key: key.clone(), to })
    }

    pub(super) fn plan(&self, store: &Store, engine: &Engine, host: &Config) -> Plan {
        let mut renamer = Renamer { key: &self.key, store, host, step: Default::default() };
        let changes = renamer.check().and_then(|()| match (&self.to, self.key.kind) {
            (None, _) => renamer.archive(engine),
            (Some(new), Kind::Asset) => renamer.asset(new),
            (Some(new), _) => renamer.instrument(new, false),
        });
        match changes {
            Ok(changes) => {
                let mut step = renamer.step;
                changes.chunks(Note::PACKED_MAX).for_each(|some| step.note(&Note::pack(some)));
                Plan { steps: vec![step], changes, ..Plan::default() }
            }
            Err((result, problem)) => {
                Plan { problems: vec![problem], rejection: Some(result), ..Plan::default() }
            }
        }
    }
}

impl Renamer<'_> {
    fn check(&self) -> Result<(), Rejection> {
        let instrument = self.store.instruments.get(&self.key.id);
        match instrument.filter(|_| self.key.kind == Kind::Instrument) {
            Some(it) if it.archived == Some(true) => {
                self.reject(AdminResult::NotActive, "is archived", "list another with `create`")
            }
            _ => Ok(()),
        }
    }

    fn archive(&mut self, engine: &Engine) -> Result<Vec<Change>, Rejection> {
        let symbol = &self.key.id;
        let risk = engine.risk();
        let number = self.store.names.instruments[symbol];
        let has_position = |account| risk.position(account, number - 1) != 0;
        if self.store.instruments[symbol].status != Some(Status::Closed) {
            self.reject(AdminResult::InUse, "is not closed", "`close` it first")?;
        } else if risk.has_open_orders(number - 1) {
            self.reject(
                AdminResult::InUse,
                "has open orders",
                &format!("`cancel everyone of {symbol}`"),
            )?;
        } else if (0..risk.accounts().count()).any(has_position) {
            self.reject(
                AdminResult::InUse,
                "has positions",
                &format!("`position settle {symbol}`"),
            )?;
        }
        let archived = self.store.archived_count() + 1;
        let venue = self.store.settings(self.host).define_venue_with(archived).map_err(invalid)?;
        self.step.push(&j::InstrumentArchive { instrument: number.into(), ..Message::ZERO });
        self.step.push(&venue);
        let suffix = format!("~{number}");
        let kept = &symbol[..symbol.len().min(SYMBOL_BYTES_MAX - suffix.len())];
        self.instrument(&format!("{kept}{suffix}"), true)
    }

    fn instrument(&mut self, new: &str, is_archived: bool) -> Result<Vec<Change>, Rejection> {
        let old = &self.key.id;
        let store = self.store;
        let symbol = self.host.name(format!("{} symbol", self.key), new).map_err(invalid)?;
        if store.names.instruments.contains_key(new) {
            let problem = format!("another instrument has the symbol {new}");
            self.reject(AdminResult::AlreadyExists, &problem, "rename or archive that one first")?;
        }
        if let Some(other) = store.file_symbols.get(new).filter(|other| *other != old) {
            let problem = format!("in the hosts' files, {new} still stands for {other}");
            self.reject(AdminResult::AlreadyExists, &problem, "update the files first")?;
        }
        if !is_archived {
            let renamed = Instrument { symbol: new.into(), ..store.instruments[old].clone() };
            self.check_names(&[(old, renamed)])?;
        }
        let instrument = store.names.instruments[old].into();
        self.step.push(&j::InstrumentRename { symbol, instrument, ..Message::ZERO });
        if store.baseline.contains_key(self.key) {
            let mut of_files = store.file_symbols.clone();
            let of_file = of_files.iter().find(|(_, current)| *current == old);
            let of_file = of_file.map_or(old, |(of_file, _)| of_file).clone();
            of_files.insert(of_file, new.into());
            of_files.retain(|of_file, current| of_file != current);
            self.step.put(FILE_SYMBOLS.as_bytes(), &document(&of_files));
        }
        let symbols = NameMap::from([(old.clone(), new.into())]);
        let mut changes = self.put_all(&Renames { symbols, ..Renames::default() }, is_archived);
        changes[0].effects.push(match is_archived {
            true => format!("frees {old} for good; the records keep its history as {new}"),
            false => format!("keeps its orders and history; clients must send {new}"),
        });
        Ok(changes)
    }

    fn asset(&mut self, new: &str) -> Result<Vec<Change>, Rejection> {
        let old = &self.key.id;
        let store = self.store;
        let name = self.host.name(format!("{} name", self.key), new).map_err(invalid)?;
        let current = store.names.assets.keys().filter(|name| *name != old);
        let former = store.former_assets.iter().filter(|(_, current)| *current != old);
        let mut others = current.chain(former.map(|(name, _)| name));
        if let Some(other) = others.find(|other| other.eq_ignore_ascii_case(new)) {
            let problem = format!("another asset has or had the name {other}");
            self.reject(AdminResult::AlreadyExists, &problem, "choose another name")?;
        }
        let current = |asset: &String| if asset == old { new.into() } else { asset.clone() };
        let has_it = |it: &&Instrument| it.base.iter().chain(&it.quote).any(|asset| asset == old);
        let users = store.instruments.values().filter(has_it).map(|it| {
            let [base, quote] = [&it.base, &it.quote].map(|asset| asset.as_ref().map(current));
            (&it.symbol, Instrument { base, quote, ..it.clone() })
        });
        self.check_names(&Vec::from_iter(users))?;
        self.step.push(&j::AssetRename { asset: store.names.assets[old], name, ..Message::ZERO });
        let mut former = store.former_assets.clone();
        former.insert(old.clone(), old.clone());
        former.values_mut().filter(|current| *current == old).for_each(|it| *it = new.into());
        former.remove(new);
        self.step.put(FORMER_ASSETS.as_bytes(), &document(&former));
        let assets = NameMap::from([(old.clone(), new.into())]);
        let mut changes = self.put_all(&Renames { assets, ..Renames::default() }, false);
        changes[0]
            .effects
            .push(format!("keeps its balances; commands and clients must send {new}"));
        Ok(changes)
    }

    /// Takes the symbols of instruments, each with its table as it will be.
    fn check_names(&self, renamed: &[(&String, Instrument)]) -> Result<(), Rejection> {
        let numbers = &self.store.names.instruments;
        let edited = renamed.iter().map(|(symbol, table)| (numbers[*symbol] as usize - 1, table));
        check_web_names(self.store, &edited.collect(), numbers.size())
            .map_err(|problem| (AdminResult::AlreadyExists, problem))
    }

    /// Stores every entity that has the old name with the new one. The first change is its own.
    fn put_all(&mut self, renames: &Renames, is_archived: bool) -> Vec<Change> {
        let own = self.key;
        let store = self.store;
        let mut changes = Vec::new();
        let quoted = document(&own.id);
        let finder = memchr::memmem::Finder::new(&quoted);
        let may_name_it = |stored: &[u8]| finder.find(stored).is_some();
        let property = if own.kind == Kind::Asset { Property::Assets } else { Property::Symbols };
        let kinds = Kind::ALL.iter().filter(|kind| property.fields(**kind).next().is_some());
        // No instrument names another one, and no asset does.
        let first_id = |kind| if kind == own.kind { own.id.as_str() } else { "" };
        let is_candidate = |kind, id: &str| kind != own.kind || id == own.id;
        for &kind in kinds.clone() {
            let all =
                store.range(kind, first_id(kind)).take_while(|(id, _)| is_candidate(kind, id));
            for (id, stored) in all.filter(|(_, stored)| may_name_it(stored)) {
                let key = Key::new(kind, id);
                let Some((new_key, mut after)) = renames.renamed(&key, stored) else { continue };
                if is_archived && key == *own {
                    after.insert("archived".into(), true.into());
                }
                self.put("", [&key, &new_key], &after);
                let [before, after] = [stored, &document(&after)].map(|it| entity(kind, id, it));
                let at = if key == *own { 0 } else { changes.len() };
                changes.insert(at, Change::between(&key, Some(&before), &after));
            }
        }
        for &kind in kinds {
            let all = store.baseline.range(Key::new(kind, first_id(kind))..);
            let all = all.take_while(|(key, _)| key.kind == kind && is_candidate(kind, &key.id));
            for (key, stored) in all.filter(|(_, stored)| may_name_it(stored)) {
                if let Some((new_key, after)) = renames.renamed(key, stored) {
                    self.put(BASELINE, [key, &new_key], &after);
                }
            }
        }
        changes
    }

    fn put(&mut self, prefix: &str, keys: [&Key; 2], entity: &Fields) {
        let [old, new] = keys.map(|key| format!("{prefix}{}", key.in_catalog()).into_bytes());
        if old != new {
            self.step.put(&old, b"");
        }
        self.step.put(&new, &document(entity));
    }

    fn reject(&self, result: AdminResult, problem: &str, fix: &str) -> Result<(), Rejection> {
        Err((result, Problem::new(self.key, problem, fix)))
    }
}

fn invalid(ConfigError { key, problem, fix, .. }: ConfigError) -> Rejection {
    (AdminResult::Invalid, Problem { key, problem, fix })
}
