//! A host's configuration file as entities, and its three-way merge into the log.
//!
//! The log stores the last applied file as a *baseline*. Only the fields in which a file differs
//! from it are set, so changes made by admin commands survive; `lists.rs` does the same for the
//! entries of a list. A new table for an existing entity sets only the keys that it states. Next: the service decides when.

use super::draft::{Draft, Origin};
use super::former_names::FileSymbols;
use super::lists::{self, Merged};
use super::store::{Document, Store, document, fields};
use crate::{Config, ConfigError, StatedKeys};
use acceptors::auth::Secret;
use admin::entity::{CREDENTIALS, fields_of};
use admin::reference::{Fees, Schedule};
use admin::response::difference;
use admin::secrets::{fingerprint, sha256};
use admin::{Fields, Key, Kind};
use engine::Rules;
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// HMAC keys of a file's sessions by fingerprint. They never enter the log.
pub type FileKeys = HashMap<String, Vec<u8>>;

/// The reference data of a file, in its order.
pub struct HostFile {
    pub entities: Vec<(Key, Document)>,
    /// Independent of order, layout and the host's own tables.
    pub digest: String,
    /// The same with the defaults of release 0.8.0, whose hosts compare their files with this one.
    earlier_digest: String,
    stated: StatedKeys,
}

impl HostFile {
    /// Reads the secrets that a configuration names.
    pub fn load(config: &Config) -> Result<(Self, FileKeys), ConfigError> {
        let mut resolved = config.clone();
        let mut keys = FileKeys::new();
        for (n, session) in resolved.session.iter_mut().enumerate().filter(|it| !it.1.customers) {
            match config.secret_of(n)? {
                Secret::Password { password_hash, .. } => {
                    session.password_hash = Some(password_hash)
                }
                Secret::Hmac(key) => {
                    keys.insert(
                        session.hmac_key.insert(fingerprint(&session.comp_id, &key)).clone(),
                        key,
                    );
                }
                Secret::Ed25519(_) => {}
            }
        }
        Ok((Self::of(&resolved), keys))
    }

    /// The tables of a configuration as they are.
    pub fn of(config: &Config) -> Self {
        fn all(kind: Kind, tables: &[impl Serialize]) -> Vec<(Key, Document)> {
            tables
                .iter()
                .map(fields_of)
                .map(|fields| (Key::of(kind, &fields), document(&fields)))
                .collect()
        }
        let entities = [
            all(Kind::Venue, &[&config.venue]),
            all(Kind::Limits, &[&config.limits]),
            all(Kind::Hours, &config.hours),
            all(Kind::Instrument, &config.instrument),
            all(Kind::Asset, &config.asset),
            all(Kind::Firm, &config.firm),
            all(Kind::Account, &config.account),
            all(Kind::Session, &config.session),
            all(Kind::Fees, &[Fees { tiers: config.fee_tier.clone() }]),
            all(Kind::Schedule, &[Schedule { lines: config.schedule.clone() }]),
        ];
        // A further partition begins its log with the settings, and copies the rest.
        let count = if config.is_further_partition() { 3 } else { entities.len() };
        Self::new(entities[..count].concat(), config.stated.clone())
    }

    /// The tables of a kind, for [`Self::reloaded`]. Instruments have only their stated keys.
    pub fn tables_to_reload(&self, kind: Kind) -> Vec<Fields> {
        let table = |(key, document): &(Key, Document)| match kind {
            Kind::Instrument => self.stated.select(key, &fields(document)),
            _ => fields(document),
        };
        self.entities.iter().filter(|(key, _)| key.kind == kind).map(table).collect()
    }

    pub fn new(entities: Vec<(Key, Document)>, stated: StatedKeys) -> Self {
        let digest = digest_of(entities.iter().map(|(key, table)| (key, table.clone())));
        let earlier = |(key, table)| (key, with_earlier_defaults(key, table, &stated));
        let earlier_digest = digest_of(entities.iter().map(|it| (&it.0, &it.1)).map(earlier));
        Self { entities, digest, earlier_digest, stated }
    }

    /// The digest that all hosts of a cluster with these rules compute.
    pub fn digest_under(&self, rules: Rules) -> &str {
        if rules.moves_price_limits() { &self.digest } else { &self.earlier_digest }
    }

    /// This file with the credentials of `fresh` sessions, or with the `fresh` instruments that it
    /// lacks: `reload-secrets` and `add-instruments`.
    pub fn reloaded(&self, kind: Kind, fresh: &[Fields]) -> Self {
        let mut entities = self.entities.clone();
        let mut stated = self.stated.clone();
        let fresh = fresh.iter().map(|fields| (Key::of(kind, fields), fields));
        if kind == Kind::Instrument {
            let known: BTreeSet<&Key> = self.entities.iter().map(|(key, _)| key).collect();
            for (key, fields) in fresh.filter(|(key, _)| !known.contains(key)) {
                // A table that another host has sent is checked by the plan.
                let table = kind.normalize(fields).unwrap_or_else(|_| fields.clone());
                stated.insert(key.clone(), fields);
                entities.push((key, document(&table)));
            }
            return Self::new(entities, stated);
        }
        let fresh: BTreeMap<Key, &Fields> = fresh.collect();
        for (key, session) in entities.iter_mut().filter(|(key, _)| key.kind == kind) {
            let mut fields = fields(session);
            for name in CREDENTIALS.into_iter().chain(["username"]) {
                match fresh.get(key).and_then(|fresh| fresh.get(name)) {
                    Some(value) => fields.insert(name.into(), value.clone()),
                    None => fields.remove(name),
                };
            }
            *session = document(&fields);
        }
        Self::new(entities, stated)
    }

    /// A copy of the store as it will be once this file has been applied.
    pub fn merged_into(&self, store: &Store) -> Store {
        let draft = self.merge(store);
        let mut merged = store.with(draft.edits.iter().map(|edit| (&edit.key, &edit.after)));
        merged.baseline.extend(draft.baseline);
        merged
    }

    /// [`Self::merge`] with the defaults that all hosts of a cluster with these rules have.
    pub fn merge_under(&self, rules: Rules, store: &Store) -> Draft {
        let has_own_defaults = store.file_digest.as_ref().is_none_or(|it| *it == self.digest);
        if rules.moves_price_limits() || has_own_defaults {
            return self.merge(store);
        }
        let earlier = |(key, table): &(Key, Document)| {
            (key.clone(), with_earlier_defaults(key, table, &self.stated))
        };
        Self::new(self.entities.iter().map(earlier).collect(), self.stated.clone()).merge(store)
    }

    /// The draft that applies this file's differences from the baseline.
    pub fn merge(&self, store: &Store) -> Draft {
        let mut draft = Draft::default();
        draft.origin = Origin::File;
        draft.file_digest = Some(self.digest.clone());
        draft.stated = self.stated.clone();
        draft.file_symbols = FileSymbols::of(&self.entities, store);
        let has_old_symbols = !draft.file_symbols.renames.is_empty();
        let translated = has_old_symbols.then(|| draft.file_symbols.translate(&self.entities));
        let entities = translated.as_ref().unwrap_or(&self.entities);
        for (key, wanted) in entities {
            if store.baseline.get(key) == Some(wanted) {
                continue;
            }
            let mut wanted = fields(wanted);
            let earlier = store.baseline.get(key).map(|it| fields(it));
            let patch = if earlier.is_some() || store.has(key) {
                // The baseline of a table that came after its entity has no default that it has not
                // stated, so stating one later is an edit.
                let stated = self.stated.select(key, &wanted);
                let was_set = |name: &str| earlier.as_ref().is_some_and(|it| it.contains_key(name));
                wanted.retain(|name, _| stated.contains_key(name) || was_set(name));
                earlier.map_or(stated, |earlier| difference(&earlier, &wanted))
            } else {
                // A customer session has a default of its own.
                let is_stated = |name| self.stated.select(key, &wanted).contains_key(name);
                if wanted.contains_key("customers") && !is_stated("self_trade") {
                    wanted.remove("self_trade");
                }
                wanted.clone()
            };
            merge_entity(&mut draft, store, key, &wanted, patch);
        }
        let listed: BTreeSet<&Key> = entities.iter().map(|(key, _)| key).collect();
        let has_instruments = listed.iter().any(|key| key.kind == Kind::Instrument);
        let closes = |key: &Key| {
            key.kind == Kind::Session || key.kind == Kind::Instrument && has_instruments
        };
        let first_removal = draft.edits.len();
        for (key, removed) in
            store.baseline.iter().filter(|(key, _)| closes(key) && !listed.contains(key))
        {
            let mut wanted = fields(removed);
            wanted.insert("status".into(), "closed".into());
            let patch = difference(&fields(removed), &wanted);
            merge_entity(&mut draft, store, key, &wanted, patch);
        }
        for edit in &mut draft.edits[first_removal..] {
            edit.keeps_orders = edit.key.kind == Kind::Instrument;
        }
        draft
    }
}

/// `wanted` is the table of the entity, and `patch` what the file has edited in it.
fn merge_entity(draft: &mut Draft, store: &Store, key: &Key, wanted: &Fields, mut patch: Fields) {
    let earlier = store.baseline.get(key).map(|it| fields(it)).unwrap_or_default();
    if !patch.is_empty() {
        let current = store.get(key).unwrap_or_default();
        for (name, edited) in &mut patch {
            let [earlier, current] =
                [&earlier, &current].map(|it| it.get(name).unwrap_or(&Value::Null));
            let Merged { value, lost } = lists::merge(name, earlier, edited, current);
            *edited = value;
            if !lost.is_empty() {
                let lost = lost.join(", ");
                draft
                    .warnings
                    .push(format!("{key}: the file overrides these {name} of commands: {lost}"));
            }
        }
        draft.patch(store, key.clone(), current, &patch);
        draft.baseline.push((key.clone(), document(wanted)));
    }
}

fn digest_of<'a>(entities: impl Iterator<Item = (&'a Key, Document)>) -> String {
    let sorted = BTreeMap::from_iter(entities);
    hex::encode(&sha256(&Vec::from_iter(sorted.into_values()).concat())[..8])
}

/// A table as release 0.8.0 completes it.
fn with_earlier_defaults(key: &Key, table: &Document, stated: &StatedKeys) -> Document {
    if key.kind != Kind::Instrument {
        return table.clone();
    }
    let mut table = fields(table);
    for (name, default) in [("band_action", json!("reject")), ("volatility_auction_ms", json!(0))] {
        if !stated.has(key, name) {
            table.insert(name.into(), default);
        }
    }
    document(&table)
}

/// A configuration without its reference data tables.
pub fn host_part(config: &Config) -> Config {
    let mut host = config.clone();
    (host.instrument, host.asset, host.firm, host.account) = Default::default();
    (host.session, host.hours, host.fee_tier, host.schedule) = Default::default();
    host.stated = StatedKeys::default();
    host
}
