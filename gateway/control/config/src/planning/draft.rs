//! Turns `create`, `set` and `apply` into a draft: the entities as they should be afterwards.
//!
//! Checks names and types of fields. Next: `plan/` checks their meaning.

use super::export::{AWAIT_DEPOSIT, PART_OF_EXPORT, is_export};
use super::former_names::FileSymbols;
use super::funding::is_funded_implicit;
use super::import::Place;
use super::rename::Rename;
use super::store::{Document, Store};
use crate::StatedKeys;
use admin::balance::Balance;
use admin::entity::{CREDENTIALS, REDACTED, status_of};
use admin::properties::Property;
use admin::reference::Status;
use admin::{Fields, Key, Kind, Problem};
use engine::Rules;
use engine::log::admin_request::Change;
use sbe_schemas::types::AdminResult;
use serde::Deserialize;
use serde_json::Value;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The way by which a change comes. All follow the same rules; they differ in what they can express.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    /// `create` or `set`.
    #[default]
    Command,
    /// A host's file.
    File,
    /// A file of tables, such as an export that rebuilds a venue.
    Apply,
    /// It raises the limits that it would exceed, and does not store the deposits that it pays.
    Import,
    /// Partition 1, where it has passed all checks and approvals, and has paid its deposits.
    Copy,
}

impl Origin {
    /// Whether it describes a state, and so also lists what has ended or cannot happen any more.
    pub(super) const fn describes_state(self) -> bool {
        matches!(self, Self::File | Self::Apply)
    }

    /// Whether a person has just written it, so that what is merely unusual may be a mistake.
    pub(super) const fn is_request(self) -> bool {
        !matches!(self, Self::File | Self::Copy)
    }
}

/// The wanted state of an entity.
pub struct Edit {
    pub key: Key,
    pub before: Option<Fields>,
    pub after: Fields,
    /// It is an instrument that a host file no longer has. Its members can still cancel.
    pub keeps_orders: bool,
}

impl Edit {
    /// Whether it is new, or one of these fields changes.
    pub fn changes(&self, names: &[&str]) -> bool {
        self.before.as_ref().is_none_or(|before| {
            names.iter().any(|name| before.get(*name) != self.after.get(*name))
        })
    }

    /// The same for the fields with a property.
    pub(super) fn changes_any(&self, property: Property) -> bool {
        self.before.is_none() || property.fields(self.key.kind).any(|name| self.changes(&[name]))
    }

    /// The same, except for a new entity without any of them.
    pub(super) fn sets(&self, property: Property) -> bool {
        self.changes_any(property)
            && (self.before.is_some() || property.is_in(self.key.kind, &self.after))
    }

    /// The same for one field.
    pub(super) fn sets_field(&self, name: &str) -> bool {
        self.before.as_ref().and_then(|before| before.get(name)) != self.after.get(name)
    }

    /// The partition to which a known instrument moves.
    pub(super) fn new_home(&self) -> Option<u8> {
        let home = |fields: &Fields| fields.get("partition").and_then(Value::as_u64).unwrap_or(1);
        if self.key.kind != Kind::Instrument {
            return None;
        }
        let before = self.before.as_ref()?;
        let after = u8::try_from(home(&self.after)).ok()?;
        (home(before) != u64::from(after)).then_some(after)
    }

    /// Whether a known session changes between routed and direct.
    pub(super) fn changes_routing(&self) -> bool {
        let is_direct = |fields: &Fields| fields.get("direct") == Some(&Value::Bool(true));
        self.before.as_ref().is_some_and(|before| is_direct(before) != is_direct(&self.after))
    }

    /// Whether it is new, or a field changes that its definition has.
    pub(super) fn changes_definition(&self) -> bool {
        let mut all = self.after.keys().chain(self.before.iter().flat_map(Fields::keys));
        all.any(|name| {
            self.changes(&[name]) && !Property::OutsideDefinition.is_of(self.key.kind, name)
        })
    }
}

#[derive(Default)]
pub struct Draft {
    pub edits: Vec<Edit>,
    pub problems: Vec<Problem>,
    /// A more specific result than `Invalid`.
    pub rejection: Option<AdminResult>,
    pub origin: Origin,
    /// Set if the import is a part of a file.
    pub(super) place: Option<Place>,
    /// Its plan is not logged, and so needs no catalog entries and audit notes.
    pub is_dry_run: bool,
    /// Partition 1 has not logged it yet, and asks whether this partition could follow.
    pub(super) is_trial: bool,
    /// The rules that all hosts of the cluster know; `None`: the newest.
    pub rules: Option<Rules>,
    /// The new baseline of these entities.
    pub baseline: Vec<(Key, Document)>,
    /// Set if it applies a whole host file.
    pub file_digest: Option<String>,
    /// The keys that the tables of that file state.
    pub(super) stated: StatedKeys,
    /// Edits of that file which cannot be applied now.
    pub warnings: Vec<String>,
    /// The old symbols of that file.
    pub(super) file_symbols: FileSymbols,
    /// Such a draft has no edits.
    pub(super) rename: Option<Rename>,
    /// Those of an export.
    pub(super) balances: Vec<Balance>,
    /// Its tables are those of an export.
    pub(super) is_export: bool,
    /// Set if a second key approves it: the steps before and after its own.
    pub approval: Option<[Change; 2]>,
    /// The time at which it is logged, if the engine's may be much earlier.
    pub now: u64,
    /// It replaces the last values that an earlier release has chosen (`inherited.rs`).
    pub ends_inherited_values: bool,
    /// The fields of each kind.
    properties: BTreeMap<Kind, Fields>,
}

impl Draft {
    pub fn create(&mut self, store: &Store, kind: Kind, fields: &Fields) {
        let key = Key::of(kind, fields);
        if store.has(&key) && !is_funded_implicit(store, &key) {
            let fix = "change it with `set`, or reopen it with `activate`";
            return self
                .reject(AdminResult::AlreadyExists, Problem::new(key, "exists already", fix));
        }
        self.patch(store, key, defaults(kind), fields);
    }

    pub fn set(&mut self, store: &Store, key: &Key, fields: &Fields) {
        match (store.get(key), Rename::of(key, fields)) {
            (Some(_), Some(rename)) => self.rename = Some(rename),
            (Some(current), None) => self.patch(store, key.clone(), current, fields),
            (None, _) => self.reject(AdminResult::NotFound, not_found(key)),
        }
    }

    /// Creates entities, or sets the fields that their tables state.
    pub fn apply(
        &mut self,
        store: &Store,
        tables: &Fields,
        is_same_secret: impl Fn(&Key, &Value, &Value) -> bool,
    ) {
        self.origin = Origin::Apply;
        let mut seen = BTreeSet::new();
        match tables.get(Balance::TABLE).map(Vec::deserialize).transpose() {
            Ok(balances) => self.balances = balances.unwrap_or_default(),
            Err(error) => {
                self.problems.push(Problem::new(
                    Balance::TABLE,
                    error,
                    "write it as `export` does",
                ));
            }
        }
        self.is_export = is_export(tables);
        if tables.get(AWAIT_DEPOSIT).is_some_and(|flag| !flag.is_boolean()) {
            self.problems.push(Problem::new(AWAIT_DEPOSIT, "is no flag", "write true or false"));
        }
        let no_entities = [Balance::TABLE, AWAIT_DEPOSIT, PART_OF_EXPORT];
        let entities = tables.iter().filter(|(name, _)| !no_entities.contains(&name.as_str()));
        for (kind, mut fields) in self.entities_in(store, entities) {
            let key = Key::of(kind, &fields);
            if !seen.insert(key.clone()) {
                self.problems.push(Problem::new(key, "is defined twice", "remove one of them"));
                continue;
            }
            let current = store.get(&key).unwrap_or_default();
            // A copy of a host's file must not bring back a credential that was replaced since.
            let of_file =
                store.baseline.get(&key).map(|it| super::store::fields(it)).unwrap_or_default();
            for name in CREDENTIALS {
                let is_of_file = fields
                    .get(name)
                    .zip(of_file.get(name))
                    .is_some_and(|(new, old)| is_same_secret(&key, new, old));
                if is_of_file {
                    fields.to_mut().remove(name);
                    if current.get(name) != of_file.get(name) {
                        self.warnings.push(format!(
                            "{key} keeps its credential: the {name} in this file was replaced"
                        ));
                    }
                }
            }
            self.patch(store, key, current, &fields);
        }
    }

    pub(super) fn entities_in<'a>(
        &mut self,
        store: &Store,
        tables: impl IntoIterator<Item = (&'a String, &'a Value)>,
    ) -> Vec<(Kind, Cow<'a, Fields>)> {
        let mut all = Vec::new();
        for (name, value) in tables {
            let Some(&kind) = Kind::ALL.iter().find(|kind| kind.table() == name) else {
                let known: Vec<_> = Kind::ALL.iter().map(|kind| kind.table()).collect();
                self.problems.push(Problem::new(
                    name,
                    "is not a table of reference data",
                    format!("use {}", known.join(", ")),
                ));
                continue;
            };
            match (value, kind.list_field()) {
                (_, Some(field)) => {
                    all.push((kind, Cow::Owned(Fields::from_iter([(field.into(), value.clone())]))))
                }
                (Value::Object(fields), _) => all.push((kind, Cow::Borrowed(fields))),
                (Value::Array(items), _) if items.iter().all(Value::is_object) => {
                    all.extend(
                        items
                            .iter()
                            .filter_map(|item| Some((kind, Cow::Borrowed(item.as_object()?)))),
                    );
                }
                _ => self.problems.push(Problem::new(
                    name,
                    "is not a table",
                    "write it as `export` does",
                )),
            }
        }
        self.use_current_names(store, &mut all);
        all
    }

    /// Adds the edit that sets `patch` on top of `base`, if that changes the entity.
    pub(crate) fn patch(&mut self, store: &Store, key: Key, base: Fields, patch: &Fields) {
        let fix = |kind: Kind| format!("see `portcullis operate fields {}`", kind.name());
        let known = self.properties.entry(key.kind).or_insert_with(|| key.kind.properties());
        let unknown = patch.keys().filter(|name| !known.contains_key(*name));
        self.problems.extend(
            unknown.map(|name| Problem::new(&key, format!("unknown field {name}"), fix(key.kind))),
        );
        let mut fields = patched(base, patch);
        fields.retain(|name, _| known.contains_key(name));
        let before = store.get(&key);
        if self.origin != Origin::File && is_echoed_price_max(store, &key, patch) {
            fields.remove("price_max");
        }
        if self.origin != Origin::File && before.is_none() {
            // A null must not turn off the balance checks of a new account.
            for (name, value) in defaults(key.kind) {
                fields.entry(name).or_insert(value);
            }
        }
        if key.kind == Kind::Session && fields.get("customers") == Some(&Value::Bool(true)) {
            // As at Binance, a customer trades with itself only if it asks to.
            fields.entry("self_trade").or_insert("cancel-oldest".into());
        }
        if matches!(key.kind, Kind::ApiKey | Kind::AdminKey) && status_of(&fields) == Status::Closed
        {
            fields.retain(|name, _| !CREDENTIALS.contains(&name.as_str()));
        }
        let after = match key.kind.normalize(&fields) {
            Ok(after) if Key::of(key.kind, &after) == key => after,
            Ok(_) => {
                let fix = match key.kind {
                    Kind::Instrument => "to rename it, set symbol and no other field",
                    Kind::Asset => "to rename it, set name and no other field",
                    _ => "create a new one, and close this one",
                };
                return self.problems.push(Problem::new(key, "an id cannot change", fix));
            }
            Err(error) => {
                let field =
                    culprit(key.kind, &fields).map_or(String::new(), |name| format!(" {name}"));
                return self.problems.push(Problem::new(
                    format!("{key}{field}"),
                    error,
                    fix(key.kind),
                ));
            }
        };
        match before {
            Some(before) if before == after => {}
            Some(before) if before.get("archived").is_some_and(|is| is == true) => {
                let fix = "list another with `create`";
                match self.origin {
                    Origin::Command => {
                        self.reject(AdminResult::NotActive, Problem::new(key, "is archived", fix));
                    }
                    _ => {
                        self.warnings.push(format!("{key} is archived, and stays as it is; {fix}"))
                    }
                }
            }
            before => self.edits.push(Edit { key, before, after, keeps_orders: false }),
        }
    }

    fn reject(&mut self, result: AdminResult, problem: Problem) {
        self.rejection = Some(result);
        self.problems.push(problem);
    }
}

/// Whether a patch is an instrument as `get` has returned it, with the default of `price_max`.
fn is_echoed_price_max(store: &Store, key: &Key, patch: &Fields) -> bool {
    let is_whole = key.kind == Kind::Instrument && patch.contains_key("status");
    let known = store.instruments.get(&key.id).filter(|_| is_whole && patch.contains_key("symbol"));
    let default = known.and_then(crate::default_price_max);
    default.is_some_and(|it| patch.get("price_max").is_some_and(|sent| *sent == it.to_string()))
}

/// Where a new entity of a command differs from one of a host's file.
fn defaults(kind: Kind) -> Fields {
    let of_account = [("funded".into(), true.into()), ("shared".into(), false.into())];
    of_account.into_iter().filter(|_| kind == Kind::Account).collect()
}

/// A null removes a field, and a new credential replaces that of any other type.
fn patched(mut fields: Fields, patch: &Fields) -> Fields {
    let is_credential = |name: &String| CREDENTIALS.contains(&name.as_str());
    // What `get` returned can be sent back.
    let patch = patch.iter().filter(|(name, value)| !is_credential(name) || *value != REDACTED);
    if patch.clone().any(|(name, value)| is_credential(name) && !value.is_null()) {
        fields.retain(|name, _| !is_credential(name));
    }
    fields.extend(patch.map(|(name, value)| (name.clone(), value.clone())));
    fields.retain(|name, value| !(value.is_null() || name == "status" && value == "active"));
    fields
}

/// The first field with an invalid value. serde's errors do not name it.
fn culprit(kind: Kind, fields: &Fields) -> Option<&String> {
    fields.keys().find(|name| {
        let alone = Fields::from_iter([((*name).clone(), fields[*name].clone())]);
        kind.normalize(&alone).is_err_and(|error| !error.to_string().starts_with("missing field"))
    })
}

pub fn not_found(key: &Key) -> Problem {
    let mut fix = format!("`list {}` shows what exists; `create` adds it", key.kind.name());
    if key.kind == Kind::ApiKey {
        fix += &format!(". To revoke a key of an --accounts file: `create {key} status=closed`");
    }
    Problem::new(key, "does not exist", fix)
}
