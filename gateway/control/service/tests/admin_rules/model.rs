//! What docs/administration.md and docs/ledger.md say about statuses, money, halts and blocks.
//!
//! It takes from the venue only whether an edit was accepted, and which names exist.

use crate::steps::{ACCOUNTS, ASSETS, OPEN_HOURS, Path, RENAMED, Step};
use crate::venue::{HOUR_NS, START_NS};
use admin::{Fields, Key, Kind};
use config::planning::store::name_of;
use engine::Engine;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::{AdminResult as R, Phase};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const ONE: i128 = 100_000_000;

const FOLLOWED: [&str; 5] =
    ["status", "deposits_stopped", "withdrawals_stopped", "approval_above", "approval_daily"];
const APPROVAL_HOURS: u64 = 168;

#[derive(Default)]
pub(crate) struct Model {
    /// The values of [`FOLLOWED`].
    fields: BTreeMap<(Key, &'static str), Value>,
    /// Those that the file has. Only a change of these counts.
    in_file: BTreeMap<(Key, &'static str), Value>,
    unlisted: BTreeSet<Key>,
    /// By account and asset.
    balances: BTreeMap<(String, String), i128>,
    endowed: BTreeSet<(String, String)>,
    references: BTreeSet<String>,
    reversed: BTreeSet<String>,
    /// Oldest first, each with the hour since which it waits.
    pending: Vec<(Waiting, u64)>,
    /// By reference: account, asset and what is left.
    holds: BTreeMap<String, (String, String, i128)>,
    /// Asset, hour and amount of what has moved under a daily limit without an approval.
    moved: Vec<(String, u64, i128)>,
    /// Symbols, and `*`.
    halts: BTreeSet<String>,
    /// CompIDs, and `everyone`.
    blocks: BTreeSet<String>,
    /// `None`: neither the schedule nor the operator has set one yet.
    phase: Option<Phase>,
    pub(crate) hours: u64,
}

#[derive(Clone, PartialEq)]
enum Waiting {
    Movement(Movement),
    /// A field, and its higher value.
    Loosening((Key, &'static str), Value),
}

/// A credit, a debit, or both.
#[derive(Clone, Default, PartialEq)]
struct Movement {
    asset: String,
    amount: i128,
    from: Option<String>,
    to: Option<String>,
    reference: Option<String>,
    is_first_deposit: bool,
    /// `from` and `to` are those of the reversal, not of its entry.
    is_reversal: bool,
    /// It only holds or releases funds.
    keeps_balance: bool,
    /// The hold that it draws on.
    hold: Option<String>,
}

impl Model {
    /// # Errors
    /// The result is not the model's.
    pub(crate) fn follow(&mut self, step: &Step, result: R, engine: &Engine) -> Result<(), String> {
        match step {
            Step::Words(line) => return self.command_line(line, result, engine),
            Step::Edit(path, key, fields) if result == R::Done => self.edit(*path, key, fields)?,
            Step::Unlist(key) if result == R::Done => {
                self.set_in_file(key, "status", Some(&"closed".into()));
                self.unlisted.insert(key.clone());
            }
            Step::Wait(hours) => (0..*hours).for_each(|_| self.pass_an_hour()),
            _ => {}
        }
        Ok(())
    }

    fn pass_an_hour(&mut self) {
        self.hours += 1;
        self.pending.retain(|(_, since)| self.hours < since + APPROVAL_HOURS);
        match (START_NS / HOUR_NS + self.hours) % 24 {
            hour if hour == OPEN_HOURS.start => self.phase = Some(Phase::Continuous),
            hour if hour == OPEN_HOURS.end => self.phase = Some(Phase::Closed),
            _ => {}
        }
    }

    fn edit(&mut self, path: Path, key: &Key, fields: &Fields) -> Result<(), String> {
        let returns = path == Path::File && self.unlisted.remove(key);
        for name in FOLLOWED {
            match (path, fields.get(name)) {
                (Path::File, value) if returns || value.is_some() => {
                    self.set_in_file(key, name, value)
                }
                (_, Some(value)) => self.set((key.clone(), name), value.clone()),
                _ => {}
            }
        }
        for (asset, amount) in
            fields.get("deposit").into_iter().flat_map(|it| it.as_object().unwrap())
        {
            let amount = amount.as_str().unwrap().parse().unwrap();
            let to = Some(key.id.clone());
            let deposit = Movement {
                asset: asset.clone(),
                amount,
                to,
                is_first_deposit: true,
                ..Movement::default()
            };
            if !self.endowed.contains(&(key.id.clone(), asset.clone()))
                && self.move_money(&deposit, false) == R::NotActive
                && matches!(path, Path::Command | Path::Import)
            {
                return Err("a deposit that the gate stops is not rejected".into());
            }
        }
        Ok(())
    }

    fn set_in_file(&mut self, key: &Key, name: &'static str, value: Option<&Value>) {
        let (field, value) = ((key.clone(), name), value.cloned().unwrap_or_default());
        if self.in_file.insert(field.clone(), value.clone()).unwrap_or_default() != value {
            self.set(field, value);
        }
    }

    fn set(&mut self, field: (Key, &'static str), value: Value) {
        let limit = |value: &Value| value.as_str()?.parse::<i128>().ok();
        let before = self.fields.get(&field).and_then(limit);
        if before.is_some_and(|before| limit(&value).is_none_or(|after| after > before)) {
            let waiting = Waiting::Loosening(field, value);
            let is_new = self.pending.iter().all(|(known, _)| *known != waiting);
            self.pending.extend(is_new.then_some((waiting, self.hours)));
        } else {
            self.fields.insert(field, value);
        }
    }

    fn command_line(&mut self, line: &str, result: R, engine: &Engine) -> Result<(), String> {
        let arguments: Vec<&str> = line.split(' ').collect();
        let expected = match (&arguments[..], Movement::of(&arguments)) {
            ([verb @ ("approve" | "reject"), key], _) => Some(self.decide(verb, key)),
            (_, Some(movement)) if !movement.has_known_names(engine) => Some(R::NotFound),
            (_, movement) => movement.map(|movement| self.move_money(&movement, false)),
        };
        if let Some(expected) = expected {
            let is_unknown =
                [R::NotFound, R::UnknownFirm, R::UnknownAccount, R::UnknownAsset].contains(&result);
            let agrees = result == expected || is_unknown && expected == R::NotFound;
            return if agrees { Ok(()) } else { Err(format!("{result:?}, not {expected:?}")) };
        }
        match arguments[..] {
            _ if result != R::Done => {}
            ["phase", target, "halted"] => drop(self.halts.insert(target.into())),
            ["phase", "*", phase] => {
                self.halts.remove("*");
                self.phase =
                    Some(if phase == "closed" { Phase::Closed } else { Phase::Continuous });
            }
            ["resume", target] => drop(self.halts.remove(target)),
            ["kill", .., target] => drop(self.blocks.insert(target.into())),
            ["unblock", .., target] => drop(self.blocks.remove(target)),
            _ => unreachable!("{line}"),
        }
        Ok(())
    }

    fn decide(&mut self, verb: &str, key: &str) -> R {
        let Some((oldest, _)) = self.pending.first().cloned() else { return R::NotFound };
        match (verb, key, oldest) {
            ("approve", "first", _) => return R::Forbidden,
            ("approve", _, Waiting::Movement(it)) => return self.move_money(&it, true),
            ("approve", _, Waiting::Loosening(field, value)) => {
                _ = self.fields.insert(field, value)
            }
            _ => {}
        }
        self.pending.remove(0);
        R::Done
    }

    fn move_money(&mut self, movement: &Movement, is_approved: bool) -> R {
        let result = self.check_movement(movement);
        let Movement { asset, amount, hold, .. } = movement;
        let limit = |name| {
            self.field(Kind::Asset, asset, name).as_str().map(|it| it.parse::<i128>().unwrap())
        };
        let recent =
            self.moved.iter().filter(|(of, hour, _)| of == asset && hour + 24 >= self.hours);
        let sum = amount + recent.map(|(.., amount)| amount).sum::<i128>();
        let daily = limit("approval_daily").filter(|_| hold.is_none());
        let is_large = hold.is_none()
            && limit("approval_above").is_some_and(|limit| *amount > limit)
            || daily.is_some_and(|limit| sum > limit);
        let waiting = Waiting::Movement(movement.clone());
        let happens_once = movement.reference.is_some() || movement.is_first_deposit;
        let waits =
            self.pending.iter().position(|(it, _)| *it == waiting && (happens_once || is_approved));
        if result == R::Done && is_large && !is_approved {
            self.pending.extend(waits.is_none().then_some((waiting, self.hours)));
            return R::Forbidden;
        } else if result == R::Done {
            waits.map(|at| self.pending.remove(at));
            let is_counted = daily.is_some() && !is_approved;
            self.moved.extend(is_counted.then(|| (asset.clone(), self.hours, *amount)));
            self.book(movement);
        }
        result
    }

    fn check_movement(&self, movement: &Movement) -> R {
        let Movement { asset, amount, from, to, reference, is_first_deposit, is_reversal, .. } =
            movement;
        let is_in = |all: &BTreeSet<String>| reference.as_ref().is_some_and(|it| all.contains(it));
        let debited = from.as_deref().filter(|_| !is_reversal);
        let is_endowed = |to: &String| self.endowed.contains(&(to.clone(), asset.clone()));
        if *is_reversal && !is_in(&self.references) {
            R::NotFound
        } else if is_in(if *is_reversal { &self.reversed } else { &self.references }) {
            R::AlreadyBooked
        } else if let Some(hold) = &movement.hold {
            let left = self.holds.get(hold).map(|(.., left)| left);
            left.map_or(R::UnknownHold, |left| {
                if left < amount { R::InsufficientBalance } else { R::Done }
            })
        } else if !self.is_permitted(movement) {
            R::NotActive
        } else if debited.is_some_and(|id| ASSETS.iter().any(|asset| self.available(id, asset) < 0))
        {
            R::InDebt
        } else if debited.is_some_and(|id| self.available(id, asset) < *amount) {
            R::InsufficientBalance
        } else if *is_first_deposit && to.as_ref().is_some_and(is_endowed) {
            R::InUse
        } else {
            R::Done
        }
    }

    fn is_permitted(&self, Movement { asset, from, to, is_reversal, .. }: &Movement) -> bool {
        let (status, is_set) =
            (self.status(Kind::Asset, asset), |name| self.field(Kind::Asset, asset, name) == true);
        let is_frozen = status == "suspended"
            || from.as_ref().is_some_and(|from| self.account_status(from) == "suspended")
            || from.is_none() && is_set("deposits_stopped")
            || to.is_none() && is_set("withdrawals_stopped");
        (*is_reversal || !is_frozen)
            && (status != "closed" || from.is_some())
            && to.as_ref().is_none_or(|to| self.account_status(to) != "closed")
    }

    fn book(&mut self, movement: &Movement) {
        let Movement { asset, amount, from, to, reference, is_first_deposit, is_reversal, .. } =
            movement;
        if let Some(hold) = &movement.hold {
            self.holds.get_mut(hold).unwrap().2 -= amount;
        } else if movement.keeps_balance {
            self.holds.insert(
                reference.clone().unwrap(),
                (from.clone().unwrap(), asset.clone(), *amount),
            );
        }
        for (account, change) in [(from, -amount), (to, *amount)] {
            if let Some(account) = account.as_ref().filter(|_| !movement.keeps_balance) {
                *self.balances.entry((account.clone(), asset.clone())).or_default() += change;
            }
        }
        let booked = if *is_reversal { &mut self.reversed } else { &mut self.references };
        booked.extend(reference.clone());
        self.endowed.extend(to.clone().filter(|_| *is_first_deposit).map(|to| (to, asset.clone())));
    }

    fn field(&self, kind: Kind, id: &str, name: &'static str) -> &Value {
        self.fields.get(&(Key::new(kind, id), name)).unwrap_or(&Value::Null)
    }

    fn balance(&self, account: &str, asset: &str) -> i128 {
        self.balances.get(&(account.into(), asset.into())).copied().unwrap_or(0)
    }

    fn available(&self, account: &str, asset: &str) -> i128 {
        let holds =
            self.holds.values().filter(|(of, of_asset, _)| of == account && of_asset == asset);
        self.balance(account, asset) - holds.map(|(.., left)| left).sum::<i128>()
    }

    fn status(&self, kind: Kind, id: &str) -> &str {
        self.field(kind, id, "status").as_str().unwrap_or("active")
    }

    fn account_status(&self, id: &str) -> &str {
        let both = [self.status(Kind::Account, id), self.status(Kind::Firm, &id[..1])];
        ["closed", "suspended"].into_iter().find(|it| both.contains(it)).unwrap_or("active")
    }

    /// # Errors
    /// The first difference from the engine.
    pub(crate) fn check(&self, engine: &Engine) -> Result<(), String> {
        self.check_money(engine)?;
        for session in engine.sessions() {
            let id = name_of(&session.comp_id);
            let expected = self.blocks.contains("everyone")
                || self.blocks.contains(&id)
                || self.status(Kind::Session, &id) != "active";
            if session.blocked().is_some() != expected {
                return Err(format!("{id} is blocked: {}", !expected));
            }
        }
        for instrument in engine.instruments().iter().filter(|it| it.symbol[0] == b'I') {
            let symbol = name_of(&instrument.symbol);
            let is_halted = self.halts.contains("*") || self.halts.contains(&symbol);
            let expected = match self.status(Kind::Instrument, &symbol) {
                "closed" => Phase::Closed,
                "active" if !is_halted => self.phase.unwrap_or(Phase::Continuous),
                _ => Phase::Halted,
            };
            // While the market is closed, a halted instrument shows the later of the two.
            let shows_close = is_halted
                && self.status(Kind::Instrument, &symbol) == "active"
                && (self.phase, instrument.phase) == (Some(Phase::Closed), Phase::Closed);
            if instrument.phase != expected && !shows_close {
                return Err(format!("{symbol} has the phase {:?}", instrument.phase));
            }
        }
        Ok(())
    }

    fn check_money(&self, engine: &Engine) -> Result<(), String> {
        if engine.admin().pending_approvals().len() != self.pending.len() {
            return Err(format!("{} commands should be pending", self.pending.len()));
        }
        let money = engine.risk().money();
        for (name, asset) in ASSETS.iter().filter_map(|it| Some((it, find_asset(engine, it)?))) {
            for id in ACCOUNTS {
                let it =
                    find_account(engine, id).map(|at| money.balance(at, asset)).unwrap_or_default();
                let found = [it.total, it.available()].map(|amount| amount / ONE);
                if found != [self.balance(id, name), self.available(id, name)] {
                    return Err(format!("{id} has a balance of {found:?} {name}"));
                }
            }
            let sum: i128 = ACCOUNTS.iter().map(|id| self.balance(id, name)).sum();
            if money.deposited(asset) != sum * ONE {
                return Err(format!("the deposits of {name} are not the sum of its balances"));
            }
        }
        Ok(())
    }
}

impl Movement {
    fn of(arguments: &[&str]) -> Option<Self> {
        let option =
            |name| arguments.iter().find_map(|word| Some(word.strip_prefix(name)?.to_owned()));
        let (amount, asset, from, to) = match *arguments {
            ["deposit", amount, asset, to] => (amount, asset, None, Some(to.into())),
            ["withdraw", amount, asset, from] => (amount, asset, Some(from.into()), None),
            ["ledger", _, amount, asset, ..] => (amount, asset, option("from="), option("to=")),
            ["reverse", _, amount, asset, ..] => (amount, asset, option("to="), option("from=")),
            _ => return None,
        };
        let (amount, reference) = (amount.parse().unwrap(), option("reference="));
        let is_reversal = arguments[0] == "reverse";
        Some(Self {
            asset: asset.into(),
            amount,
            from,
            to,
            reference,
            is_first_deposit: false,
            is_reversal,
            keeps_balance: matches!(arguments[1], "hold" | "release"),
            hold: option("hold="),
        })
    }

    fn has_known_names(&self, engine: &Engine) -> bool {
        find_asset(engine, &self.asset).is_some()
            && self.from.iter().chain(&self.to).all(|id| find_account(engine, id).is_some())
    }
}

/// By its first name.
fn find_asset(engine: &Engine, name: &str) -> Option<u32> {
    let find = |name: &str| engine.risk().money().find_named(name.as_bytes());
    find(name).or_else(|| find(&name.replace(RENAMED[0], RENAMED[1])))
}

pub(crate) fn find_account(engine: &Engine, id: &str) -> Option<u32> {
    let (firm, name) = id.split_once('/')?;
    engine.risk().find_account(firm.parse().ok()?, &fill_text(name.as_bytes())?)
}
