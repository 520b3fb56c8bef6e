//! Finds the accounts that trade on credit although no table says `funded = false`.
//!
//! A new account is funded, so these come from an earlier release, or from a venue without assets.
//! Next: the service's `defaults.rs` funds them.

use super::draft::Draft;
use super::plan::firm_and_name;
use super::store::{Document, Store, fields, firm_of};
use admin::entity::fields_of;
use admin::{Fields, Key, Kind};
use engine::Engine;
use engine::state::risk::accounts::Account;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;
use serde_json::json;
use std::collections::BTreeSet;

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

/// The sessions whose account cannot have a table, in a venue with assets.
pub fn sessions_without_account(store: &Store) -> BTreeSet<String> {
    if !store.has_listed_assets() {
        return BTreeSet::new();
    }
    let implicit = store.member_index.implicit_accounts.iter();
    implicit.filter(|(_, it)| !it.can_have_table()).map(|(comp_id, _)| comp_id.clone()).collect()
}

/// The definitions that end the credit of these sessions. No table can grant it.
pub fn end_credit_of_sessions(store: &Store, engine: &Engine) -> Vec<j::AccountDefine> {
    let define = |comp_id: String| {
        let index = engine.find_session(&fill_text(comp_id.as_bytes())?)?;
        let session = &engine.sessions()[index.place()];
        let account = engine.risk().find_account(session.firm, &session.account)?;
        (!engine.risk().accounts().get(account).funded).then_some(j::AccountDefine {
            firm: session.firm.into(),
            account: session.account,
            funded: Boolean::True.into(),
            ..Message::ZERO
        })
    };
    sessions_without_account(store).into_iter().filter_map(define).collect()
}

impl Draft {
    /// Adds the edit that gives an account balance checks. It may be an implicit one.
    pub fn fund(&mut self, store: &Store, id: &str) {
        let key = Key::new(Kind::Account, id);
        let Some(current) = store.get(&key).or_else(|| table_of_implicit(id)) else { return };
        self.patch(store, key, current, &Fields::from_iter([("funded".into(), true.into())]));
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
