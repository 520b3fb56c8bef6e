//! The reference data and the balances as tables for `apply`, without credentials.
//!
//! A file and a command have different defaults, and an entity can name what no longer exists. So
//! the tables have the values that are in effect, which mean the same in every venue.

use super::draft::Edit;
use super::plan::firm_and_name;
use super::store::{Store, document, entity, firm_of, name_of, typed};
use admin::audit::decimal;
use admin::balance::Balance;
use admin::entity::{CREDENTIALS, fields_of};
use admin::reference::Fees;
use admin::{Fields, Key, Kind};
use engine::Engine;
use engine::state::admin::catalog::Entry;
use engine::state::inspection::has_expired;
use engine::state::partitions::funds::booked_balances;
use sbe_schemas::header::fill_text;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// An export of 0.7.0 has this key if accounts await their first deposit. They lack `funded`, and
/// so are created as funded, which is what an upgrade makes of them too.
pub(super) const AWAIT_DEPOSIT: &str = "accounts_await_deposit";

/// Marks each part of an export that exceeds one request.
pub const PART_OF_EXPORT: &str = "part_of_export";

/// Whether these tables are an export. Only that always has all tables that exist once.
pub fn is_export(tables: &Fields) -> bool {
    let mut singletons = Kind::ALL.iter().filter(|kind| kind.is_singleton());
    tables.contains_key(PART_OF_EXPORT) || singletons.all(|kind| tables.contains_key(kind.table()))
}

/// The tables of one moment. It shares the catalog's entries, and makes their JSON page by page.
pub struct Export {
    rows: Vec<Row>,
    fee_plans: BTreeSet<String>,
    /// Names by index.
    assets: Vec<String>,
    /// An implicit account without a firm or a name has a balance. No table can describe it.
    has_unnamed_balances: bool,
}

enum Row {
    Entity(Entry),
    /// An instrument, which another venue accepts only as closed.
    Expired(Entry),
    Account(Entry, AccountState),
    /// Of an account, with the index of its asset.
    Balance(Entry, u32, i128),
}

/// What only the engine knows.
struct AccountState {
    is_funded: bool,
    /// The assets whose first deposit it has had.
    endowed: Box<[u32]>,
}

impl Export {
    /// `store` must be up to date with `engine`.
    pub fn of(store: &Store, engine: &Engine, has_balances: bool) -> Self {
        let risk = engine.risk();
        let money = engine.risk().money();
        let assets =
            Vec::from_iter((0..money.assets_len()).map(|at| name_of(&money.full_name(at))));
        let mut rows = Vec::new();
        let mut balances = Vec::new();
        for &kind in Kind::ALL {
            let mut all = store.entries_in_order(kind);
            // A rename makes an entry younger, but a rebuilt venue must have the same numbers.
            if kind == Kind::Instrument {
                all.sort_by_cached_key(|(id, _)| store.names.instruments.get(*id));
            }
            let entries = all.into_iter().map(|(_, entry)| entry.clone());
            if kind != Kind::Account {
                let is_expired = |entry: &Entry| {
                    let number = store.names.instruments.get(&key_of(entry).id);
                    number.is_some_and(|number| has_expired(engine, *number as usize - 1))
                };
                rows.extend(entries.map(|entry| {
                    match kind == Kind::Instrument && is_expired(&entry) {
                        true => Row::Expired(entry),
                        false => Row::Entity(entry),
                    }
                }));
                continue;
            }
            for entry in entries.chain(implicit_accounts(store)) {
                let at = firm_and_name(&key_of(&entry).id);
                let at = at.and_then(|(firm, name)| risk.find_account(firm, &name));
                let mut held = Vec::from_iter(at.into_iter().flat_map(|at| money.balances_of(at)));
                held.retain(|(_, it)| it.endowed || it.total != 0);
                held.sort_by_key(|(asset, _)| &assets[*asset as usize]);
                let exported = held.iter().filter(|_| has_balances);
                balances.extend(
                    exported.map(|(asset, it)| Row::Balance(entry.clone(), *asset, it.total)),
                );
                let endowed = held.iter().filter(|(_, it)| it.endowed).map(|(at, _)| *at).collect();
                let is_funded = at.is_some_and(|at| risk.accounts().get(at).funded);
                rows.push(Row::Account(entry, AccountState { is_funded, endowed }));
            }
        }
        // The first page has the tables that exist once: TOML needs an empty list at the top.
        rows.sort_by_cached_key(
            |row| !matches!(row, Row::Entity(it) if key_of(it).kind.is_singleton()),
        );
        rows.append(&mut balances);
        let fees = store.get(&Key::new(Kind::Fees, ""));
        let tiers = fees.iter().flat_map(|fees| typed::<Fees>(Kind::Fees, fees).tiers);
        let fee_plans = tiers.filter_map(|tier| tier.plan).collect();
        Self { rows, fee_plans, assets, has_unnamed_balances: has_unnamed_balances(engine) }
    }

    /// What its balances leave out.
    pub fn warning(&self) -> Option<String> {
        let text = "this lacks the balances of sessions that have traded without an account; \
                    `show balances` lists them without a name";
        self.has_unnamed_balances.then(|| text.into())
    }

    /// Only this partition's parts of the venue's balances.
    pub fn of_booked_balances(store: &Store, engine: &Engine) -> Self {
        let mut export = Self::of(store, engine, false);
        for row in std::mem::take(&mut export.rows) {
            let Row::Account(entry, _) = row else { continue };
            let name = firm_and_name(&key_of(&entry).id);
            let Some(account) =
                name.and_then(|(firm, name)| engine.risk().find_account(firm, &name))
            else {
                continue;
            };
            for (asset, balance) in booked_balances(engine, account) {
                if balance.endowed || balance.total != 0 {
                    export.rows.push(Row::Balance(entry.clone(), asset, balance.total));
                }
            }
        }
        export
    }

    /// Adds balances, by account and asset. `None`: it lacks one of the assets.
    pub fn with_balances(
        mut self,
        balances: &BTreeMap<String, BTreeMap<String, i128>>,
    ) -> Option<Self> {
        let indices = BTreeMap::from_iter(self.assets.iter().zip(0..));
        let mut added = Vec::new();
        for row in &self.rows {
            let Row::Account(entry, state) = row else { continue };
            for (name, total) in balances.get(&key_of(entry).id).into_iter().flatten() {
                let asset = *indices.get(name)?;
                if *total != 0 || state.endowed.contains(&asset) {
                    added.push(Row::Balance(entry.clone(), asset, *total));
                }
            }
        }
        self.rows.append(&mut added);
        Some(self)
    }

    /// The number of its entities and balances.
    pub const fn count(&self) -> usize {
        self.rows.len()
    }

    /// These of them, as tables.
    pub fn tables(&self, range: Range<usize>) -> Fields {
        let mut tables = Fields::new();
        let mut lists = BTreeMap::<&str, Vec<Fields>>::new();
        for row in &self.rows[range] {
            let (Row::Entity(entry)
            | Row::Expired(entry)
            | Row::Account(entry, _)
            | Row::Balance(entry, ..)) = row;
            let Key { kind, id } = key_of(entry);
            if let Row::Balance(_, asset, total) = row {
                let asset = self.assets[*asset as usize].clone();
                let balance = Balance { account: id, asset, amount: decimal(*total) };
                lists.entry(Balance::TABLE).or_default().push(fields_of(&balance));
                continue;
            }
            let mut fields = entity(kind, &id, entry.value());
            fields.retain(|name, _| !CREDENTIALS.contains(&name.as_str()));
            if let Row::Account(_, state) = row {
                self.make_effective(&mut fields, state);
            } else if let Row::Expired(_) = row {
                fields.insert("status".into(), "closed".into());
            }
            match kind.list_field() {
                Some(field) => _ = tables.insert(kind.table().into(), fields[field].take()),
                None if kind.is_singleton() => {
                    _ = tables.insert(kind.table().into(), fields.into())
                }
                None => lists.entry(kind.table()).or_default().push(fields),
            }
        }
        tables.extend(lists.into_iter().map(|(name, list)| (name.into(), list.into())));
        tables
    }

    fn make_effective(&self, account: &mut Fields, state: &AccountState) {
        let has_ended = |plan: &Value| plan.as_str().is_some_and(|it| !self.fee_plans.contains(it));
        account.retain(|name, value| name != "fee_plan" || !has_ended(value));
        for (name, value) in unwritten(state.is_funded) {
            account.entry(name).or_insert(value);
        }
        let is_paid =
            |name: &String| state.endowed.iter().any(|at| self.assets[*at as usize] == *name);
        if let Some(Value::Object(deposits)) = account.get_mut("deposit") {
            deposits.retain(|asset, _| is_paid(asset));
        }
    }
}

fn has_unnamed_balances(engine: &Engine) -> bool {
    let accounts = engine.risk().accounts();
    let is_unnamed = |at: &u32| accounts.firm_of(*at).number == 0 || accounts.get(*at).name[0] == 0;
    let mut unnamed = (0..accounts.count()).filter(is_unnamed);
    unnamed.any(|at| engine.risk().money().balances_of(at).any(|(_, balance)| balance.total != 0))
}

fn key_of(entry: &Entry) -> Key {
    Key::from_catalog(entry.key()).expect("it is an entity")
}

/// The named accounts that only the sessions of a file have created. `apply` creates none that way.
fn implicit_accounts(store: &Store) -> impl Iterator<Item = Entry> {
    let sessions = store.in_order(Kind::Session).into_iter();
    let named = sessions.filter_map(|(_, session)| {
        let firm = Some(firm_of(&session)).filter(|firm| *firm != 0)?;
        Some((firm, session.get("account")?.as_str()?.to_owned()))
    });
    named.collect::<BTreeSet<_>>().into_iter().filter_map(|(firm, name)| {
        let id = Fields::from_iter([("firm".into(), firm.into()), ("name".into(), name.into())]);
        let key = Some(Key::of(Kind::Account, &id)).filter(|key| !store.has(key))?;
        let fields = Kind::Account.normalize(&id).expect("it needs no other field");
        Some(Entry::new(key.in_catalog().as_bytes(), &document(&fields), 0, 0))
    })
}

/// The values that are in effect where an account lacks these fields.
fn unwritten(is_funded: bool) -> [(&'static str, Value); 2] {
    [("funded", is_funded.into()), ("shared", true.into())]
}

/// Removes from applied tables what only spells out the values in effect, so that a venue's own
/// export changes nothing.
pub(super) fn omit_unwritten(edits: &mut Vec<Edit>, engine: &Engine) {
    let risk = engine.risk();
    let money = engine.risk().money();
    edits.retain_mut(|Edit { key, before, after, .. }| {
        let Some(before) = before.as_ref() else {
            return true;
        };
        if key.kind != Kind::Account {
            return true;
        }
        let name = before.get("name").and_then(|name| fill_text(name.as_str()?.as_bytes()));
        let at = name.and_then(|name| risk.find_account(firm_of(before), &name));
        for (name, value) in unwritten(at.is_some_and(|at| risk.accounts().get(at).funded)) {
            if !before.contains_key(name) && after.get(name) == Some(&value) {
                after.remove(name);
            }
        }
        let mut paid = before["deposit"].as_object().cloned().unwrap_or_default();
        paid.retain(|asset, _| {
            let both = at.zip(money.find_named(asset.as_bytes()));
            both.is_some_and(|(account, asset)| money.balance(account, asset).endowed)
        });
        if after["deposit"] == json!(paid) {
            after["deposit"] = before["deposit"].clone();
        }
        before != after
    });
}
