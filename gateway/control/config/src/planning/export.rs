//! The reference data as tables for `apply`, without credentials.
//!
//! A file and a command have different defaults, and an entity can name what no longer exists. So
//! the tables have the values that are in effect, which mean the same in every venue.

use super::draft::Edit;
use super::store::{Store, firm_of, typed};
use admin::entity::CREDENTIALS;
use admin::tables::Fees;
use admin::{Fields, Key, Kind};
use engine::Engine;
use sbe_schemas::header::fill_text;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// `store` must be up to date with `engine`.
pub fn export(store: &Store, engine: &Engine) -> Fields {
    let mut tables = Fields::new();
    for &kind in Kind::ALL {
        let mut all = match kind {
            Kind::Account => accounts(store, engine),
            _ => store.in_order(kind).into_iter().map(|(_, fields)| fields).collect(),
        };
        if kind == Kind::Instrument {
            // A rename makes the entry younger, but a rebuilt venue must have the same numbers.
            all.sort_by_cached_key(|fields| store.names.instruments.get(&Key::of(kind, fields).id));
        }
        all.iter_mut()
            .for_each(|fields| fields.retain(|name, _| !CREDENTIALS.contains(&name.as_str())));
        let table = match (all.first(), kind.list_field()) {
            (None, _) => continue,
            (Some(only), Some(field)) => only[field].clone(),
            (Some(only), None) if kind.is_singleton() => json!(only),
            _ => json!(all),
        };
        tables.insert(kind.table().into(), table);
    }
    tables
}

fn accounts(store: &Store, engine: &Engine) -> Vec<Fields> {
    let fees = store.get(&Key::new(Kind::Fees, ""));
    let tiers = fees.iter().flat_map(|fees| typed::<Fees>(Kind::Fees, fees).tiers);
    let plans: BTreeSet<String> = tiers.filter_map(|tier| tier.plan).collect();
    let has_ended = |plan: &Value| plan.as_str().is_some_and(|plan| !plans.contains(plan));
    let stored = store.in_order(Kind::Account).into_iter().map(|(_, fields)| fields);
    let effective = |mut fields: Fields| {
        fields.retain(|name, value| name != "fee_plan" || !has_ended(value));
        for (name, value) in unwritten(&fields, engine) {
            fields.entry(name).or_insert(value);
        }
        fields
    };
    stored.chain(implicit_accounts(store)).map(effective).collect()
}

/// The named accounts that only the sessions of a file have created. `apply` creates none that way.
fn implicit_accounts(store: &Store) -> impl Iterator<Item = Fields> {
    let sessions = store.in_order(Kind::Session).into_iter();
    let named = sessions.filter_map(|(_, session)| {
        let firm = Some(firm_of(&session)).filter(|firm| *firm != 0)?;
        Some((firm, session.get("account")?.as_str()?.to_owned()))
    });
    named.collect::<BTreeSet<_>>().into_iter().filter_map(|(firm, name)| {
        let id = Fields::from_iter([("firm".into(), firm.into()), ("name".into(), name.into())]);
        let is_implicit = !store.has(&Key::of(Kind::Account, &id));
        is_implicit.then(|| Kind::Account.normalize(&id).expect("it needs no other field"))
    })
}

/// The values that are in effect where an account lacks these fields.
fn unwritten(account: &Fields, engine: &Engine) -> [(&'static str, Value); 2] {
    let name = account.get("name").and_then(|name| fill_text(name.as_str()?.as_bytes()));
    let at = name.and_then(|name| engine.risk().find_account(firm_of(account), &name));
    let funded = at.is_some_and(|at| engine.risk().accounts().get(at).funded);
    [("funded", funded.into()), ("shared", true.into())]
}

/// Removes from applied tables what only spells out the values in effect, so that a venue's own
/// export changes nothing.
pub(super) fn omit_unwritten(edits: &mut Vec<Edit>, engine: &Engine) {
    edits.retain_mut(|Edit { key, before, after, .. }| {
        let Some(before) = before.as_ref().filter(|_| key.kind == Kind::Account) else {
            return true;
        };
        for (name, value) in unwritten(before, engine) {
            if !before.contains_key(name) && after.get(name) == Some(&value) {
                after.remove(name);
            }
        }
        before != after
    });
}
