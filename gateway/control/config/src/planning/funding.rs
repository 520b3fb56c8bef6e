//! An account without the key `funded` gets balance checks with its first deposit.
//!
//! Only a host's file makes such accounts, or an export that has them. Those that an earlier
//! release has made stay as they are, since their members may trade on credit. Next: the service's
//! `funding.rs`, for the deposits that are no change of reference data.

use super::draft::{Draft, Origin};
use super::member_index::NamedAccount;
use super::plan::firm_and_name;
use super::store::{Document, Store, fields, firm_of};
use admin::entity::fields_of;
use admin::{Fields, Key, Kind};
use engine::Engine;
use engine::rules::admin::ledger::takes_opening_balances;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Catalog key of the number of accounts that are older than this rule. Absent: all are.
pub(super) const EARLIER_ACCOUNTS: &str = "earlier-accounts";

/// An account whose orders need no balance, although no table says `funded = false`.
pub(crate) enum Unchecked<'a> {
    /// The id of its table.
    Account(&'a str),
    /// The CompID of a session that trades for it. It has no table.
    Implicit(&'a str, &'a NamedAccount),
}

impl Unchecked<'_> {
    /// `FIRM/NAME`
    pub(crate) fn id(&self) -> String {
        match self {
            Self::Account(id) => (*id).into(),
            Self::Implicit(_, account) => account.id(),
        }
    }
}

/// `engine` may lack accounts that `store` is about to get.
pub(crate) fn unchecked_accounts<'a>(store: &'a Store, engine: &Engine) -> Vec<Unchecked<'a>> {
    let is_funded = |id: &str| find(engine, id).map(|at| engine.risk().accounts().get(at).funded);
    let mut all = Vec::new();
    for (id, has_deposit) in &store.member_index.undecided_accounts {
        if !is_funded(id).unwrap_or(*has_deposit) {
            all.push(Unchecked::Account(id));
        }
    }
    for (comp_id, account) in &store.member_index.implicit_accounts {
        let id = account.id();
        if !store.has(&Key::new(Kind::Account, &id)) && is_funded(&id) != Some(true) {
            all.push(Unchecked::Implicit(comp_id, account));
        }
    }
    all
}

/// The ids of the accounts whose orders need no balance, although no table says so.
pub fn unchecked_ids(store: &Store, engine: &Engine) -> impl Iterator<Item = String> {
    Vec::from_iter(unchecked_accounts(store, engine).iter().map(Unchecked::id)).into_iter()
}

/// Why a deposit leaves an account without balance checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// An earlier release has made it.
    IsEarlier,
    /// It is the implicit account of sessions that name none, so it can have no table.
    HasNoName,
    /// They have reserved nothing.
    HasOrders,
}

impl Obstacle {
    /// `None`: there is none, or the account does not exist.
    pub fn of(id: &str, engine: &Engine) -> Option<Self> {
        let at = find(engine, id)?;
        let earlier = engine.admin().catalog.get(EARLIER_ACCOUNTS.as_bytes());
        let earlier = earlier.and_then(|entry| serde_json::from_slice::<u32>(entry.value()).ok());
        if id.ends_with('/') {
            Some(Self::HasNoName)
        } else if earlier.is_none_or(|count| at < count) {
            Some(Self::IsEarlier)
        } else {
            has_open_orders(engine, id).then_some(Self::HasOrders)
        }
    }

    /// Whether every later deposit meets it too.
    pub const fn is_lasting(self) -> bool {
        !matches!(self, Self::HasOrders)
    }

    /// For the response to the deposit.
    pub fn warning(self, id: &str, store: &Store) -> String {
        let fund = fund_command(id, store);
        let fix = match self {
            Self::HasNoName => "give its sessions an account".into(),
            Self::IsEarlier => format!("to check it, run `{fund}`"),
            Self::HasOrders => format!(
                "it has open orders, so run `portcullis operate cancel account {id}`, then `{fund}`"
            ),
        };
        format!("account {id} has a deposit, but its balance is not checked; {fix}")
    }
}

/// The command that gives a named account balance checks, and changes nothing else.
pub(crate) fn fund_command(id: &str, store: &Store) -> String {
    let word = admin::words::shell_word(id);
    if store.has(&Key::new(Kind::Account, id)) {
        format!("portcullis operate set account {word} funded=true")
    } else {
        format!("portcullis operate create account {word} shared=true")
    }
}

impl Draft {
    /// Adds the edit that gives an account balance checks. It may be an implicit one.
    pub fn fund(&mut self, store: &Store, id: &str) {
        let key = Key::new(Kind::Account, id);
        let Some(current) = store.get(&key).or_else(|| table_of_implicit(id)) else { return };
        self.patch(store, key, current, &Fields::from_iter([("funded".into(), true.into())]));
    }

    /// Gives balance checks to the existing accounts into which this draft pays.
    pub(super) fn fund_first_deposits(&mut self, store: &Store, engine: &Engine) {
        let is_unfunded =
            |id: &str| find(engine, id).is_some_and(|at| !engine.risk().accounts().get(at).funded);
        // The balances of an exported account that awaits its deposit come from trades on credit.
        let are_deposits = takes_opening_balances(engine) && !self.accounts_await_deposit;
        let opening = self.balances.iter().filter(|_| are_deposits);
        let opening =
            opening.filter(|it| store.member_index.undecided_accounts.contains_key(&it.account));
        let mut opened = BTreeSet::from_iter(opening.map(|it| it.account.clone()));
        for edit in self.edits.iter_mut().filter(|edit| edit.key.kind == Kind::Account) {
            let id = &edit.key.id;
            let is_opened = opened.remove(id);
            let is_paid = is_opened || edit.changes(&["deposit"]) && has_deposit(&edit.after);
            if edit.after.contains_key("funded") || !is_paid || !is_unfunded(id) {
                continue;
            }
            match Obstacle::of(id, engine) {
                None => _ = edit.after.insert("funded".into(), true.into()),
                Some(obstacle) => self.warnings.push(obstacle.warning(id, store)),
            }
        }
        debug_assert!(opened.is_empty() || self.origin == Origin::Apply, "only it has balances");
        for id in opened.iter().filter(|id| is_unfunded(id)) {
            match Obstacle::of(id, engine) {
                None => self.fund(store, id),
                Some(obstacle) => self.warnings.push(obstacle.warning(id, store)),
            }
        }
    }
}

/// The table that a deposit gives an implicit account.
fn table_of_implicit(id: &str) -> Option<Fields> {
    let (firm, name) = id.split_once('/')?;
    let firm: u32 = firm.parse().ok()?;
    let table = json!({"firm": firm, "name": name, "shared": true, "funded": true});
    Kind::Account.normalize(&fields_of(&table)).ok()
}

/// Whether this is the implicit account of a file's session, which only a deposit has given a table.
/// `create` may still replace that.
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

pub(crate) fn has_deposit(account: &Fields) -> bool {
    account.get("deposit").and_then(Value::as_object).is_some_and(|assets| !assets.is_empty())
}

fn has_open_orders(engine: &Engine, id: &str) -> bool {
    find(engine, id).is_some_and(|at| engine.risk().accounts().get(at).party.open_orders > 0)
}

fn find(engine: &Engine, id: &str) -> Option<u32> {
    let (firm, name) = firm_and_name(id)?;
    engine.risk().find_account(firm, &name)
}
