//! Turns an import into a draft, and summarises a part of a file for `portcullis operate import`.
//!
//! Next: `plan/implied.rs` makes room for it. `admin/src/import/parts.rs` defines the parts.

use super::draft::{Draft, Edit, Origin};
use super::store::{Store, firm_of, is_drop_copy};
use admin::entity::CREDENTIALS;
use admin::import::parts::{Added, PART, Part, PartResult};
use admin::properties::Property;
use admin::response::{Change, difference};
use admin::{Fields, Key, Kind, Problem};
use engine::Engine;
use sbe_schemas::header::fill_text;
use serde::Deserialize;
use serde_json::Value;
use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap, HashSet};

/// The place of a draft in its file.
pub(super) struct Place {
    kind: Kind,
    others: Added,
    /// The entities of earlier parts, which are planned again and counted there.
    earlier: BTreeSet<Key>,
    /// By earlier parts.
    pub(super) instruments_listed: u32,
    pub(super) result: PartResult,
}

impl Place {
    /// Counts a change, unless it belongs to an earlier part.
    pub(super) fn count(&mut self, change: Change) {
        if !self.earlier.contains(&change.key) {
            self.result.tally.add(self.kind, change);
        }
    }
}

/// The names of assets, by their name in capitals.
struct Spellings<'a> {
    names: HashSet<&'a str>,
    by_capitals: HashMap<String, &'a str>,
}

impl Spellings<'_> {
    /// The asset from which a new name differs only in case.
    fn other_than(&self, name: &str) -> Option<&str> {
        // Two assets can differ only in case if one request or file has made them.
        if self.names.contains(name) {
            None
        } else {
            self.by_capitals.get(&name.to_ascii_uppercase()).copied()
        }
    }
}

impl Draft {
    /// Creates entities, or changes the given fields.
    pub fn import(&mut self, store: &Store, engine: &Engine, tables: &Fields) {
        self.origin = Origin::Import;
        if let Some(part) = tables.get(PART) {
            self.begin_part(store, part);
        }
        let earlier = self.edits.iter().filter(|edit| edit.key.kind == Kind::Asset);
        let earlier: Vec<String> = earlier.map(|edit| edit.key.id.clone()).collect();
        let stored = store.range(Kind::Asset, "").map(|(name, _)| name);
        let names: Vec<&str> = stored.chain(earlier.iter().map(String::as_str)).collect();
        let spellings = Spellings {
            by_capitals: names.iter().map(|it| (it.to_ascii_uppercase(), *it)).collect(),
            names: names.into_iter().collect(),
        };
        let mut seen = HashSet::new();
        let mut warnings = BTreeSet::new();
        let entities = self.entities_in(store, tables.iter().filter(|(name, _)| *name != PART));
        for (kind, mut fields) in entities {
            let key = Key::of(kind, &fields);
            if !respell(&mut fields, &spellings, &mut warnings) || !seen.insert(key.clone()) {
                let problem = Problem::new(key, "it or a deposit is defined twice", "remove one");
                self.problems.push(problem);
            } else if kind == Kind::Asset
                && let Some(known) = spellings.other_than(&key.id)
            {
                let problem = format!("differs from asset {known} only in case");
                self.problems.push(Problem::new(key, problem, "use that spelling"));
            } else {
                if skip_paid_deposits(&mut fields, engine) {
                    let warning = "first deposits that were paid before are skipped";
                    warnings.insert(format!("{warning}; correct one with `ledger`"));
                }
                let base = store.get(&key).unwrap_or_default();
                self.patch(store, key, base, &fields);
            }
        }
        self.warnings.extend(warnings);
    }

    /// Adds the edits of earlier parts that this one can conflict with.
    fn begin_part(&mut self, store: &Store, part: &Value) {
        let is_shared = |(kind, fields): &(Kind, Fields)| {
            matches!(kind, Kind::Asset | Kind::Session) && !fields.keys().any(|it| is_secret(it))
        };
        let part = Part::deserialize(part).ok().filter(|part| part.earlier.iter().all(is_shared));
        let Some(Part { kind, others, earlier, instruments_listed }) = part else {
            let problem = "is reserved for `portcullis operate import`";
            return self.problems.push(Problem::new(PART, problem, "remove this table"));
        };
        let mut keys = BTreeSet::new();
        for (kind, fields) in &earlier {
            let key = Key::of(*kind, fields);
            self.patch(store, key.clone(), store.get(&key).unwrap_or_default(), fields);
            keys.insert(key);
        }
        let result = PartResult::default();
        self.place = Some(Place { kind, others, earlier: keys, instruments_listed, result });
    }

    /// Completes the edits of an import. Returns the room that its whole file still needs.
    pub(super) fn end_import(&mut self) -> Added {
        let Some(place) = &mut self.place else { return added_by(self.edits.iter()) };
        let own = self.edits.iter().filter(|edit| !place.earlier.contains(&edit.key));
        place.result.added = added_by(own.clone());
        if self.is_dry_run {
            place.result.shared = own.filter(|edit| is_shared(edit)).map(patch_of).collect();
        }
        place.others.plus(place.result.added)
    }
}

fn is_secret(field: &str) -> bool {
    field == "password" || CREDENTIALS.contains(&field)
}

/// Whether the plan of a later row can depend on this edit, other than through a limit.
fn is_shared(Edit { key, before, after, .. }: &Edit) -> bool {
    match key.kind {
        Kind::Asset => before.is_none(),
        Kind::Session => {
            after.contains_key("customers") || before.iter().chain([after]).any(is_drop_copy)
        }
        _ => false,
    }
}

/// The fields that make an edit again, without its credential.
fn patch_of(Edit { key, before, after, .. }: &Edit) -> (Kind, Fields) {
    let mut fields = difference(before.as_ref().unwrap_or(&Fields::new()), after);
    fields.retain(|name, _| !is_secret(name));
    fields.extend(key.kind.id_fields().iter().map(|name| ((*name).into(), after[*name].clone())));
    (key.kind, fields)
}

fn added_by<'a>(edits: impl Iterator<Item = &'a Edit>) -> Added {
    let mut added = Added::default();
    for Edit { key, before, after, .. } in edits {
        let count = match key.kind {
            Kind::Instrument => &mut added.instruments,
            Kind::Asset => &mut added.assets,
            Kind::Firm => &mut added.firms,
            Kind::Account => &mut added.accounts,
            Kind::Session => &mut added.sessions,
            _ => continue,
        };
        *count += u32::from(before.is_none());
        // It takes a row of the engine's permissions.
        let is_restricted = |fields: &Fields| Property::Permission.is_in(key.kind, fields);
        if is_restricted(after) {
            added.permissions += u32::from(!before.as_ref().is_some_and(is_restricted));
        }
    }
    added
}

/// Spells assets as the venue does, and reports each. `false`: two deposits are of one asset.
fn respell(
    fields: &mut Cow<'_, Fields>,
    spellings: &Spellings<'_>,
    warnings: &mut BTreeSet<String>,
) -> bool {
    let mut known = |name: &str| {
        let known = spellings.other_than(name)?;
        warnings.insert(format!("asset {name} is read as {known}"));
        Some(known.to_owned())
    };
    for field in ["base", "quote"] {
        if let Some(name) = fields.get(field).and_then(Value::as_str).and_then(&mut known) {
            fields.to_mut()[field] = name.into();
        }
    }
    let deposits = fields.get("deposit").and_then(Value::as_object).into_iter().flatten();
    let renamed: Vec<_> =
        deposits.filter_map(|(name, _)| Some((known(name)?, name.clone()))).collect();
    renamed.into_iter().all(|(new, old)| {
        let deposits = fields.to_mut()["deposit"].as_object_mut().expect("it has keys");
        deposits.remove(&old).is_some_and(|amount| deposits.insert(new, amount).is_none())
    })
}

/// Removes the first deposits that an account has had. `true`: there were some.
fn skip_paid_deposits(fields: &mut Cow<'_, Fields>, engine: &Engine) -> bool {
    let name = fields.get("name").and_then(|name| fill_text(name.as_str()?.as_bytes()));
    let (Some(name), Some(Value::Object(deposits))) = (name, fields.get("deposit")) else {
        return false;
    };
    let firm = firm_of(fields);
    let risk = engine.risk();
    if risk.find_account(firm, &name).is_none() {
        return false;
    }
    let is_paid = |asset| risk.is_endowed(firm, &name, &risk.money().asset_name(asset));
    let mut unpaid = deposits.clone();
    unpaid.retain(|asset, _| !risk.money().find_named(asset.as_bytes()).is_some_and(is_paid));
    let has_skipped = unpaid.len() < deposits.len();
    if unpaid.is_empty() {
        fields.to_mut().remove("deposit");
    } else if has_skipped {
        fields.to_mut()["deposit"] = unpaid.into();
    }
    has_skipped
}
