//! Adds the edits that a draft implies: assets, customer sessions, and room for an import.

use super::super::draft::{Draft, Edit, Origin};
use super::super::store::{Store, typed};
use crate::LimitsTable;
use admin::entity::{fields_of, status_of};
use admin::import::parts::Added;
use admin::reference::{Status, customer_session};
use admin::{Fields, Key, Kind, Problem};
use engine::Engine;
use engine::state::inspection::capacities;
use engine::state::risk::assets::NAME_BYTES_MAX;
use serde_json::json;
use std::collections::BTreeSet;

/// Price pages for each instrument. With a fine tick each price takes a page, so this is a book of
/// eight prices a side.
const INSTRUMENT_PAGES: usize = 16;

pub(super) fn add_to(draft: &mut Draft, store: &Store, engine: &Engine) {
    add_assets(draft, store);
    add_customer_sessions(draft, store);
    if draft.origin == Origin::Import {
        let added = draft.end_import();
        raise_limits(draft, store, engine, added);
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
    let members = draft.edits.iter().filter(|it| matches!(it.key.kind, Kind::Firm | Kind::Session));
    let edited: BTreeSet<Key> = members.map(|edit| edit.key.clone()).collect();
    for firm in firms {
        let exists = |key: &Key| store.has(key) || edited.contains(key);
        let key = Key::new(Kind::Session, customer_session(firm));
        if exists(&Key::new(Kind::Firm, firm)) && !exists(&key) {
            let fields = fields_of(&json!({"comp_id": key.id, "firm": firm, "customers": true}));
            draft.patch(store, key, Fields::new(), &fields);
        }
    }
}

/// Raises each limit that the new entities would exceed, and sizes the price pages with the
/// instruments.
fn raise_limits(draft: &mut Draft, store: &Store, engine: &Engine, added: Added) {
    let key = Key::new(Kind::Limits, "");
    let Some(limits) = store.get(&key) else {
        return;
    };
    if !draft.edits.iter().all(|edit| edit.key != key) {
        return;
    }
    let capacities = capacities(engine);
    let after = |name: &str, added: u32| {
        let table = capacities.iter().find(|table| table.name == name);
        table.expect("the engine has this table").used + added as usize
    };
    let table = typed::<LimitsTable>(Kind::Limits, &limits);
    let instruments = after("instruments", added.instruments);
    // Each session has room for two sets of permissions.
    let sessions =
        after("sessions", added.sessions).max(after("permissions", added.permissions).div_ceil(2));
    // A session may bring a firm and an account of its own.
    let parties = after("firms", added.firms).max(after("accounts", added.accounts))
        + added.sessions as usize;
    let sizes = [
        ("instruments_max", table.instruments_max, instruments),
        ("assets_max", table.assets_max, after("assets", added.assets)),
        ("sessions_max", table.sessions_max, sessions),
        ("accounts_max", table.accounts_max, parties),
    ];
    let mut raised = Fields::new();
    for (name, _, needed) in sizes.into_iter().filter(|(_, max, needed)| *needed > *max as usize) {
        let most = crate::limit_max(name) as usize;
        if needed > most {
            let problem = format!("the import needs at least {needed}, and {most} is the maximum");
            let fix = "import fewer rows, or use another partition for the rest";
            draft.problems.push(Problem::new(format!("limits.{name}"), problem, fix));
        }
        raised.insert(name.into(), with_spare(needed).min(most).into());
    }
    // A page in use has at least one order.
    let pages_most = table.orders_max.min(crate::limit_max("pages_max")) as usize;
    let pages = instruments * INSTRUMENT_PAGES;
    if added.instruments > 0 && pages.min(pages_most) > table.pages_max as usize {
        raised.insert("pages_max".into(), with_spare(pages).min(pages_most).into());
    }
    draft.patch(store, key, limits, &raised);
}

/// Enough for the use to stay below 80 %, where the sample alerts begin.
const fn with_spare(needed: usize) -> usize {
    needed + needed / 3
}
