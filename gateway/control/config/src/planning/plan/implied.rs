//! Adds the edits that a draft implies: assets, customer sessions, and room for an import.

use super::super::draft::{Draft, Edit};
use super::super::store::{Store, typed};
use crate::LimitsTable;
use admin::entity::{fields_of, status_of};
use admin::tables::{Status, customer_session};
use admin::{Fields, Key, Kind};
use engine::Engine;
use engine::state::risk::assets::NAME_BYTES_MAX;
use serde_json::json;
use std::collections::BTreeSet;

pub(super) fn add_to(draft: &mut Draft, store: &Store, engine: &Engine) {
    add_assets(draft, store);
    add_customer_sessions(draft, store);
    if draft.is_import {
        raise_limits(draft, store, engine);
    }
}

/// The values of a text field in the edits of a kind.
fn values<'a>(draft: &'a Draft, kind: Kind, field: &'a str) -> impl Iterator<Item = &'a str> {
    let edits = draft.edits.iter().filter(move |edit| edit.key.kind == kind);
    edits.filter_map(move |edit| edit.after.get(field)?.as_str())
}

/// Creates the assets that instruments name for the first time.
fn add_assets(draft: &mut Draft, store: &Store) {
    let named =
        ["base", "quote"].into_iter().flat_map(|name| values(draft, Kind::Instrument, name));
    let valid = named.filter(|name| {
        (1..=NAME_BYTES_MAX).contains(&name.len())
            && name.bytes().all(|byte| byte.is_ascii_graphic())
    });
    let mut new: BTreeSet<Key> =
        valid.map(|name| Key::new(Kind::Asset, name)).filter(|key| !store.has(key)).collect();
    draft.edits.iter().for_each(|edit| _ = new.remove(&edit.key));
    for key in new {
        let after = Fields::from_iter([("name".into(), key.id.clone().into())]);
        draft.edits.push(Edit { key, before: None, after, keeps_orders: false });
    }
}

/// Creates the customer session of a firm with its first API key for an account.
fn add_customer_sessions(draft: &mut Draft, store: &Store) {
    // The revocation of a key must not need room for a session.
    let keys = draft
        .edits
        .iter()
        .filter(|edit| edit.key.kind == Kind::ApiKey && status_of(&edit.after) == Status::Active);
    let accounts = keys.filter_map(|edit| edit.after.get("account")?.as_str());
    let firms: BTreeSet<u32> =
        accounts.filter_map(|id| id.split_once('/')?.0.parse().ok()).collect();
    for firm in firms {
        let exists = |key: &Key| store.has(key) || draft.edits.iter().any(|edit| edit.key == *key);
        let key = Key::new(Kind::Session, customer_session(firm));
        if exists(&Key::new(Kind::Firm, firm)) && !exists(&key) {
            let fields = fields_of(&json!({"comp_id": key.id, "firm": firm, "customers": true}));
            draft.patch(store, key, Fields::new(), &fields);
        }
    }
}

/// Raises each limit that the new entities would exceed, with a quarter to spare.
fn raise_limits(draft: &mut Draft, store: &Store, engine: &Engine) {
    let key = Key::new(Kind::Limits, "");
    let Some(limits) = store.get(&key).filter(|_| draft.edits.iter().all(|edit| edit.key != key))
    else {
        return;
    };
    let new =
        |kind| draft.edits.iter().filter(|e| e.key.kind == kind && e.before.is_none()).count();
    let (accounts, table) = (engine.risk().accounts(), typed::<LimitsTable>(Kind::Limits, &limits));
    // A session may bring a firm and an account of its own.
    let parties = accounts.firms().len().max(accounts.count() as usize) + new(Kind::Session);
    let sizes = [
        (
            "instruments_max",
            table.instruments_max,
            engine.instruments().len() + new(Kind::Instrument),
        ),
        (
            "assets_max",
            table.assets_max,
            engine.risk().money().assets_len() as usize + new(Kind::Asset),
        ),
        ("sessions_max", table.sessions_max, engine.sessions().len() + new(Kind::Session)),
        ("accounts_max", table.accounts_max, parties + new(Kind::Account).max(new(Kind::Firm))),
    ];
    let exceeded = sizes.into_iter().filter(|(_, max, needed)| *needed > *max as usize);
    let raised = exceeded.map(|(name, _, needed)| {
        let most = crate::limit_max(name) as usize;
        (name.into(), (needed + needed / 4).min(most).max(needed).into())
    });
    let raised: Fields = raised.collect();
    draft.patch(store, key, limits, &raised);
}
