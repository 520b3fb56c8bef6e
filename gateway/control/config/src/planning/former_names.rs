//! Reads tables that have former symbols or former names of assets.
//!
//! A host's file may keep an old symbol. The catalog remembers what such a symbol stands for, until
//! a file without it is applied. A former name of an asset stands for it for good.

use super::draft::Draft;
use super::store::{Document, Store, document, fields};
use admin::entity::status_of;
use admin::properties::Property;
use admin::reference::Status;
use admin::{Fields, Key, Kind, Problem};
use serde_json::Value;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// Current names by former ones.
pub(super) type NameMap = BTreeMap<String, String>;

#[derive(Default)]
pub(super) struct Renames {
    pub(super) symbols: NameMap,
    pub(super) assets: NameMap,
}

impl Renames {
    pub(super) fn is_empty(&self) -> bool {
        self.symbols.is_empty() && self.assets.is_empty()
    }

    /// Replaces the former names in an entity, and reports each with the current one.
    fn apply(&self, kind: Kind, entity: &mut Fields, report: &mut impl FnMut(&str, &str)) {
        let tables = match kind.list_field() {
            Some(list) => {
                let items = entity.get_mut(list).and_then(Value::as_array_mut);
                items.into_iter().flatten().filter_map(Value::as_object_mut).collect()
            }
            None => vec![entity],
        };
        for table in tables {
            for (property, names) in
                [(Property::Symbols, &self.symbols), (Property::Assets, &self.assets)]
            {
                for field in property.fields(kind) {
                    table.get_mut(field).into_iter().for_each(|it| replace(it, names, report));
                }
            }
        }
    }

    /// A stored entity with the current names. `None`: it has no former one.
    pub(super) fn renamed(&self, key: &Key, stored: &[u8]) -> Option<(Key, Fields)> {
        let mut entity = fields(stored);
        let mut is_changed = false;
        self.apply(key.kind, &mut entity, &mut |_, _| is_changed = true);
        let has_name = matches!(key.kind, Kind::Instrument | Kind::Asset);
        is_changed
            .then(|| (if has_name { Key::of(key.kind, &entity) } else { key.clone() }, entity))
    }
}

fn replace(value: &mut Value, names: &NameMap, report: &mut impl FnMut(&str, &str)) {
    match value {
        Value::String(name) => {
            if let Some(current) = names.get(name) {
                report(&std::mem::replace(name, current.clone()), current);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| replace(item, names, report)),
        Value::Object(table) => {
            let former = Vec::from_iter(table.keys().filter(|it| names.contains_key(*it)).cloned());
            let moved = Vec::from_iter(former.into_iter().map(|name| (table.remove(&name), name)));
            for (value, name) in moved {
                // With both names, the former one stays, and is rejected as unknown.
                let current = Some(&names[&name]).filter(|it| !table.contains_key(*it));
                current.inspect(|current| report(&name, current));
                table.insert(current.cloned().unwrap_or(name), value.unwrap_or_default());
            }
        }
        _ => {}
    }
}

impl Draft {
    /// Reads the tables of `apply` or an import as a host's file would be read. They have no earlier
    /// version to compare with, so a symbol that can mean two instruments is rejected.
    pub(super) fn use_current_names(
        &mut self,
        store: &Store,
        tables: &mut [(Kind, Cow<'_, Fields>)],
    ) {
        let instruments = tables.iter().filter(|(kind, _)| *kind == Kind::Instrument);
        let defined = BTreeSet::from_iter(instruments.map(|(kind, it)| Key::of(*kind, it).id));
        let mut renames = Renames { assets: store.former_assets.clone(), ..Renames::default() };
        let by_files = store.file_symbols.iter().map(|(old, new)| (old, new, true));
        let others =
            store.former_symbols.iter().filter(|(old, _)| !store.file_symbols.contains_key(*old));
        for (old, new, is_of_files) in by_files.chain(others.map(|(old, new)| (old, new, false))) {
            let is_taken = store.instruments.contains_key(old);
            let is_archived =
                store.instruments.get(new).is_some_and(|it| it.archived == Some(true));
            let fix = match (is_of_files, is_taken) {
                _ if defined.contains(new) => continue,
                (true, false) => {
                    renames.symbols.insert(old.clone(), new.clone());
                    continue;
                }
                (true, true) => "remove the old table from the hosts' files, or use `set`",
                (false, false) if !is_archived => {
                    "write the new symbol, or list another with `create`"
                }
                (false, _) => continue,
            };
            if defined.contains(old) {
                let problem = format!("may be the instrument that is now {new}");
                self.problems.push(Problem::new(Key::new(Kind::Instrument, old), problem, fix));
            }
        }
        let mut warnings = BTreeSet::new();
        let mut warn = |old: &str, new: &str| {
            warnings.insert(format!("{old} is read as {new}, its current name"));
        };
        for (kind, table) in tables.iter_mut().filter(|_| !renames.is_empty()) {
            renames.apply(*kind, table.to_mut(), &mut warn);
        }
        self.warnings.extend(warnings);
    }
}

/// The old symbols in a file.
#[derive(Default)]
pub(super) struct FileSymbols {
    pub(super) renames: Renames,
    /// Of a whole file. `add-instruments` joins two files, and so can have both symbols.
    pub(super) problems: Vec<Problem>,
    /// Tables that another table of the file replaces.
    replaced: Vec<Key>,
}

impl FileSymbols {
    pub(super) fn of(entities: &[(Key, Document)], store: &Store) -> Self {
        let table = |symbol: &str| {
            entities.iter().find(|(key, _)| key.kind == Kind::Instrument && key.id == symbol)
        };
        let is_closed = |table: &Fields| status_of(table) == Status::Closed;
        let mut symbols = Self::default();
        symbols.renames.assets.clone_from(&store.former_assets);
        for (old, new) in &store.file_symbols {
            let Some((key, of_file)) = table(old) else { continue };
            let earlier = store.baseline.get(&Key::new(Kind::Instrument, new));
            // The files had closed or dropped that instrument, so this one is its successor.
            if earlier.is_some_and(|it| is_closed(&fields(it))) && !is_closed(&fields(of_file)) {
                continue;
            }
            symbols.renames.symbols.insert(old.clone(), new.clone());
            if table(new).is_some() {
                let fix = format!("apply a file without {old} before you reuse that symbol");
                symbols.problems.push(Problem::new(key, format!("was renamed to {new}"), fix));
                symbols.replaced.push(key.clone());
            }
        }
        let asset =
            |name: &str| entities.iter().find(|(key, _)| *key == Key::new(Kind::Asset, name));
        for (old, new) in store.former_assets.iter().filter(|(_, new)| asset(new).is_some()) {
            if let Some((key, _)) = asset(old) {
                symbols.problems.push(Problem::new(
                    key,
                    format!("was renamed to {new}"),
                    "remove it",
                ));
                symbols.replaced.push(key.clone());
            }
        }
        symbols
    }

    /// The entities of the file with the current symbols.
    pub(super) fn translate(&self, entities: &[(Key, Document)]) -> Vec<(Key, Document)> {
        let kept = entities.iter().filter(|(key, _)| !self.replaced.contains(key));
        let current = |(key, stored): &(Key, Document)| match self.renames.renamed(key, stored) {
            Some((key, entity)) => (key, document(&entity)),
            None => (key.clone(), stored.clone()),
        };
        kept.map(current).collect()
    }
}
