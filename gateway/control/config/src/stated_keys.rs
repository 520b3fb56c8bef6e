//! The keys that the tables of a file state. A parsed table cannot tell them from its defaults.
//!
//! Next: `planning/file.rs`, where a new table changes only these keys of an existing entity.

use crate::required_keys::required_in;
use admin::{Fields, Key, Kind};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The kinds of which a file has any number, and a command can create further ones.
const KINDS: [Kind; 6] =
    [Kind::Hours, Kind::Instrument, Kind::Asset, Kind::Firm, Kind::Account, Kind::Session];

/// By entity. The default is for a configuration whose text is not known.
#[derive(Clone, Debug, Default)]
pub struct StatedKeys(BTreeMap<Key, BTreeSet<String>>);

impl StatedKeys {
    /// According to the text of a valid file.
    pub fn of(text: &str) -> Self {
        let tables: BTreeMap<String, Value> = toml::from_str(text).unwrap_or_default();
        let mut stated = Self::default();
        for kind in KINDS {
            let rows = tables.get(kind.table()).and_then(Value::as_array).into_iter().flatten();
            for fields in rows.filter_map(Value::as_object) {
                stated.insert(Key::of(kind, fields), fields);
            }
        }
        stated
    }

    pub(crate) fn insert(&mut self, key: Key, stated: &Fields) {
        self.0.insert(key, stated.keys().cloned().collect());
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
        let required = required_in(key.kind.table());
        let mut minimal = table.clone();
        minimal.retain(|name, _| required.contains(&name.as_str()));
        let defaults = key.kind.normalize(&minimal).expect("a table needs no further key");
        let mut stated = table.clone();
        stated
            .retain(|name, value| minimal.contains_key(name) || defaults.get(name) != Some(value));
        stated
    }
}
