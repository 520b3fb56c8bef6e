//! Finds the values that an earlier release has stored as if the operator had stated them: credit
//! that it granted, and its default of `band_action`.
//!
//! The file and the audit trail show what a person has stated. A mark in the catalog says that the
//! others have been replaced. Next: the service's `defaults.rs` logs that.

use super::draft::Draft;
use super::store::{Store, fields};
use admin::audit::Note;
use admin::reference::{BandAction, Instrument, volatility_auction_ms};
use admin::{Fields, Key, Kind};
use engine::Engine;
use sbe_schemas::types::AdminResult;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// Catalog key of the mark. A new log has it from the start.
pub(super) const OWN_DEFAULTS: &str = "own-defaults";

/// Who has set a field last.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Author {
    Venue,
    Operator,
}

/// Whether the catalog can still have such values.
pub fn has_inherited_values(engine: &Engine) -> bool {
    engine.admin().catalog.get(OWN_DEFAULTS.as_bytes()).is_none()
}

/// The accounts for which only the venue has stated `funded = false`.
pub fn accounts_with_inherited_credit(store: &Store, engine: &Engine) -> BTreeSet<String> {
    let is_on_credit = |id: &String| {
        let key = Key::new(Kind::Account, id);
        let account = store.get(&key).unwrap_or_default();
        account.get("funded") == Some(&false.into()) && !is_in_file(store, &key, "funded")
    };
    let authors = last_authors(engine, Kind::Account, "funded").into_iter();
    let of_venue = authors.filter(|(_, author)| *author == Author::Venue);
    of_venue.map(|(id, _)| id).filter(is_on_credit).collect()
}

/// The instruments whose `band_action` is `reject`, and for which no statement of that is known.
#[derive(Default)]
pub struct Rejecting<'a> {
    /// They were entered without the key, or have no band.
    inherited: Vec<&'a Instrument>,
    /// Nothing shows which keys they were entered with.
    pub undecided: Vec<&'a str>,
}

impl<'a> Rejecting<'a> {
    /// Reads the audit trail.
    pub fn find(store: &'a Store, engine: &Engine) -> Self {
        let current_symbol = |id: String| store.former_symbols.get(&id).cloned().unwrap_or(id);
        let stated = last_authors(engine, Kind::Instrument, "band_action").into_keys();
        let stated = BTreeSet::from_iter(stated.map(current_symbol));
        let created = BTreeSet::from_iter(created_instruments(engine).map(current_symbol));
        let mut found = Self::default();
        for instrument in store.instruments.values() {
            let key = Key::new(Kind::Instrument, &instrument.symbol);
            if instrument.band_action != BandAction::Reject
                || instrument.archived == Some(true)
                || stated.contains(&key.id)
                || is_in_file(store, &key, "band_action")
            {
                continue;
            }
            let has_band = instrument.static_band_bps != 0 || instrument.dynamic_band_bps != 0;
            if has_band && !created.contains(&key.id) && !store.baseline.contains_key(&key) {
                found.undecided.push(&instrument.symbol);
            } else {
                found.inherited.push(instrument);
            }
        }
        found
    }
}

impl Draft {
    /// Adds the edits that give today's default to the instruments for which nobody has stated
    /// `reject`.
    pub fn replace_inherited_band_actions(&mut self, store: &Store, engine: &Engine) {
        for instrument in Rejecting::find(store, engine).inherited {
            let key = Key::new(Kind::Instrument, &instrument.symbol);
            let mut patch = Fields::from_iter([("band_action".into(), json!(BandAction::Auction))]);
            if instrument.volatility_auction_ms == 0 {
                patch.insert("volatility_auction_ms".into(), volatility_auction_ms().into());
            }
            let current = store.get(&key).expect("the store has indexed it");
            self.patch(store, key, current, &patch);
        }
    }
}

fn is_in_file(store: &Store, key: &Key, name: &str) -> bool {
    store.baseline.get(key).is_some_and(|table| fields(table).contains_key(name))
}

/// Those of `create` commands. The audit trail does not have the keys of an `import` or `apply`.
fn created_instruments(engine: &Engine) -> impl Iterator<Item = String> {
    let done = engine.admin().requests.after(0).filter(|it| it.result == AdminResult::Done);
    let created = |note: Note| match note {
        Note::Command(name, arguments) if name == "create" => {
            serde_json::from_value::<Key>(arguments.into()).ok()
        }
        _ => None,
    };
    let notes = done.filter_map(|request| serde_json::from_slice(request.notes.first()?).ok());
    notes.filter_map(created).filter(|key| key.kind == Kind::Instrument).map(|key| key.id)
}

/// By id, for the entities of a kind in which the audit trail shows that a field was set.
fn last_authors(engine: &Engine, kind: Kind, name: &str) -> BTreeMap<String, Author> {
    let finder = memchr::memmem::Finder::new(name);
    let mut authors = BTreeMap::new();
    for request in engine.admin().requests.after(0).filter(|it| it.result == AdminResult::Done) {
        let is_of_venue = request.author.starts_with(b"venue@");
        let author = if is_of_venue { Author::Venue } else { Author::Operator };
        // A packed note is no JSON. It has new entities, whose fields include the defaults.
        let notes = request.notes.iter().filter(|note| finder.find(note).is_some());
        for note in notes.filter_map(|note| serde_json::from_slice(note).ok()) {
            let key = entity_that_sets(note, name, author).filter(|key| key.kind == kind);
            authors.extend(key.map(|key| (key.id, author)));
        }
    }
    authors
}

fn entity_that_sets(note: Note, name: &str, author: Author) -> Option<Key> {
    match note {
        // Its arguments have the field even if that changes nothing.
        Note::Command(_, arguments) => {
            arguments.get("fields")?.get(name).filter(|value| !value.is_null())?;
            serde_json::from_value(arguments.into()).ok()
        }
        Note::Change(change) => {
            let has_only_statements = change.before.is_some() || author == Author::Venue;
            (has_only_statements && change.after.contains_key(name)).then_some(change.key)
        }
        Note::Problem(_) => None,
    }
}
