//! The keys that the tables of a file state. A parsed table cannot tell them from its defaults.
//!
//! Next: `planning/file.rs`, where a new table changes only these keys of an existing entity.

use crate::required_keys::REQUIRED;
use admin::{Fields, Key, Kind};
use serde::Deserialize;
use serde::de::IntoDeserializer;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use toml::de::DeTable;

/// The kinds of which a file has any number, and a command can create further ones.
const KINDS: [Kind; 6] =
    [Kind::Hours, Kind::Instrument, Kind::Asset, Kind::Firm, Kind::Account, Kind::Session];

/// By entity. The default is for a configuration whose text is not known.
#[derive(Clone, Debug, Default)]
pub struct StatedKeys(Arc<BTreeMap<Key, BTreeSet<String>>>);

impl StatedKeys {
    /// According to the tables of a file, whose types are checked later.
    pub(crate) fn of(file: &DeTable<'_>) -> Self {
        let mut stated = BTreeMap::new();
        for kind in KINDS {
            let rows = file.get(kind.table()).and_then(|rows| rows.get_ref().as_array());
            for row in rows.into_iter().flatten().filter_map(|row| row.get_ref().as_table()) {
                let field = |name: &&str| {
                    let value = Value::deserialize(row.get(*name)?.clone().into_deserializer());
                    Some(((*name).to_owned(), value.ok()?))
                };
                let id = kind.id_fields().iter().filter_map(field).collect();
                let names = row.keys().map(|name| name.get_ref().to_string());
                stated.insert(Key::of(kind, &id), names.collect());
            }
        }
        Self(Arc::new(stated))
    }

    pub(crate) fn insert(&mut self, key: Key, stated: &Fields) {
        Arc::make_mut(&mut self.0).insert(key, stated.keys().cloned().collect());
    }

    /// Whether the table of an entity states this key.
    pub(crate) fn has(&self, key: &Key, name: &str) -> bool {
        self.0.get(key).is_some_and(|names| names.contains(name))
    }

    /// The fields that the table of an entity states. A null stands for a default that `table`
    /// leaves out. Without the text, these are the fields that differ from their defaults.
    pub fn select(&self, key: &Key, table: &Fields) -> Fields {
        if !KINDS.contains(&key.kind) {
            return table.clone();
        }
        if let Some(names) = self.0.get(key) {
            let field =
                |name: &String| (name.clone(), table.get(name).cloned().unwrap_or_default());
            return names.iter().map(field).collect();
        }
        let required = REQUIRED.in_table(key.kind.table());
        let mut minimal = table.clone();
        minimal.retain(|name, _| required.contains(&name.as_str()));
        let defaults = key.kind.normalize(&minimal).expect("a table needs no further key");
        let mut stated = table.clone();
        stated
            .retain(|name, value| minimal.contains_key(name) || defaults.get(name) != Some(value));
        stated
    }
}
