//! Finds the accounts that trade on credit although no table says `funded = false`.
//!
//! A new account is funded, so these come from an earlier release, from a venue without assets, or
//! from a file that has stopped stating the key. Next: the service's `defaults.rs` states it for
//! them.

use super::draft::Draft;
use super::plan::firm_and_name;
use super::store::{Document, Store, fields, firm_of};
use admin::entity::fields_of;
use admin::{Fields, Key, Kind};
use engine::Engine;
use engine::state::risk::accounts::Account;
use serde_json::json;
use std::collections::BTreeSet;

/// Catalog key of the number of accounts that are older than release 0.6.0. Absent: all are.
pub(super) const EARLIER_ACCOUNTS: &str = "earlier-accounts";

/// The ids of these accounts, if they can have a table. Without assets, a session needs none.
pub fn undecided_accounts(store: &Store, engine: &Engine) -> BTreeSet<String> {
    let index = &store.member_index;
    let mut ids = index.undecided_accounts.clone();
    if store.has_listed_assets() {
        let named = index.implicit_accounts.values().filter(|it| it.can_have_table());
        let implicit = named.map(|account| account.id());
        ids.extend(implicit.filter(|id| !store.has(&Key::new(Kind::Account, id))));
    }
    ids.retain(|id| find(engine, id).is_some_and(|(_, account)| !account.funded));
    ids
}

/// The sessions that trade assets on credit, for an account that cannot have a table.
pub fn sessions_without_account(store: &Store) -> BTreeSet<String> {
    if !store.has_listed_assets() {
        return BTreeSet::new();
    }
    let implicit = store.member_index.implicit_accounts.iter();
    implicit.filter(|(_, it)| !it.can_have_table()).map(|(comp_id, _)| comp_id.clone()).collect()
}

/// Whether an account has never been promised balance checks, so that its member may rely on
/// credit.
pub fn is_earlier_account(engine: &Engine, id: &str) -> bool {
    let entry = engine.admin().catalog.get(EARLIER_ACCOUNTS.as_bytes());
    let count = entry.map(|it| serde_json::from_slice(it.value()).expect("a leader wrote it"));
    find(engine, id).is_some_and(|(at, _)| count.is_none_or(|count: u32| at < count))
}

impl Draft {
    /// Adds the edit that states `funded` for an account, which may be an implicit one.
    pub fn state_funded(&mut self, store: &Store, id: &str, is_funded: bool) {
        let key = Key::new(Kind::Account, id);
        let Some(current) = store.get(&key).or_else(|| table_of_implicit(id)) else { return };
        self.patch(store, key, current, &Fields::from_iter([("funded".into(), is_funded.into())]));
    }
}

/// The table that an implicit account gets with its balance checks.
fn table_of_implicit(id: &str) -> Option<Fields> {
    let (firm, name) = id.split_once('/')?;
    let firm: u32 = firm.parse().ok()?;
    let table = json!({"firm": firm, "name": name, "shared": true, "funded": true});
    Kind::Account.normalize(&fields_of(&table)).ok()
}

/// Whether this is the implicit account of a file's session, which only the venue has given a
/// table. `create` may still replace that.
pub(super) fn is_funded_implicit(store: &Store, key: &Key) -> bool {
    let names_it = |(of, session): (&Key, &Document)| {
        let id = |session: Fields| {
            Some(format!("{}/{}", firm_of(&session), session.get("account")?.as_str()?))
        };
        of.kind == Kind::Session && id(fields(session)).as_ref() == Some(&key.id)
    };
    key.kind == Kind::Account
        && !store.baseline.contains_key(key)
        && store.get(key) == table_of_implicit(&key.id)
        && store.baseline.iter().any(names_it)
}

/// An account with its index.
pub(super) fn find<'a>(engine: &'a Engine, id: &str) -> Option<(u32, &'a Account)> {
    let (firm, name) = firm_and_name(id)?;
    let at = engine.risk().find_account(firm, &name)?;
    Some((at, engine.risk().accounts().get(at)))
}
