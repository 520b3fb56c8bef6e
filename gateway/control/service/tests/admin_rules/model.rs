//! What docs/administration.md says about statuses, money, halts and blocks.
//!
//! It takes from the venue only whether an edit was accepted, and which names exist.

use crate::steps::{ACCOUNTS, ASSETS, OPEN_HOURS, Path, Step};
use crate::venue::{HOUR_NS, START_NS};
use admin::{Fields, Key, Kind};
use config::planning::store::name_of;
use engine::Engine;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::{AdminResult as R, Phase};
use std::collections::{BTreeMap, BTreeSet};

const ONE: i128 = 100_000_000;

#[derive(Default)]
pub(crate) struct Model {
    /// Absent: active.
    statuses: BTreeMap<Key, String>,
    /// The statuses that the file names. Only a change of these counts.
    in_file: BTreeMap<Key, String>,
    unlisted: BTreeSet<Key>,
    /// By account and asset.
    balances: BTreeMap<(String, String), i128>,
    endowed: BTreeSet<(String, String)>,
    references: BTreeSet<String>,
    /// Symbols, and `*`.
    halts: BTreeSet<String>,
    /// CompIDs, and `everyone`.
    blocks: BTreeSet<String>,
    /// `None`: neither the schedule nor the operator has set one yet.
    phase: Option<Phase>,
    hours: u64,
}

/// A credit, a debit, or both.
#[derive(Clone, Default)]
struct Movement {
    asset: String,
    amount: i128,
    from: Option<String>,
    to: Option<String>,
    reference: Option<String>,
}

impl Model {
    /// # Errors
    /// The result is not the model's.
    pub(crate) fn follow(&mut self, step: &Step, result: R, engine: &Engine) -> Result<(), String> {
        match step {
            Step::Words(line) => return self.words(line, result, engine),
            Step::Edit(path, key, fields) if result == R::Done => self.edit(*path, key, fields)?,
            Step::Unlist(key) if result == R::Done => {
                self.set_in_file(key, Some("closed"));
                self.unlisted.insert(key.clone());
            }
            Step::Wait(hours) => (0..*hours).for_each(|_| self.pass_an_hour()),
            _ => {}
        }
        Ok(())
    }

    fn pass_an_hour(&mut self) {
        self.hours += 1;
        match (START_NS / HOUR_NS + self.hours) % 24 {
            hour if hour == OPEN_HOURS.start => self.phase = Some(Phase::Continuous),
            hour if hour == OPEN_HOURS.end => self.phase = Some(Phase::Closed),
            _ => {}
        }
    }

    fn edit(&mut self, path: Path, key: &Key, fields: &Fields) -> Result<(), String> {
        let status = fields.get("status").and_then(|status| status.as_str());
        if path == Path::File {
            if self.unlisted.remove(key) || status.is_some() {
                self.set_in_file(key, status);
            }
        } else if let Some(status) = status {
            self.statuses.insert(key.clone(), status.into());
        }
        for (asset, amount) in
            fields.get("deposit").into_iter().flat_map(|it| it.as_object().unwrap())
        {
            let amount = amount.as_str().unwrap().parse().unwrap();
            let to = Some(key.id.clone());
            let deposit = Movement { asset: asset.clone(), amount, to, ..Movement::default() };
            if self.endowed.contains(&(key.id.clone(), asset.clone())) {
                continue;
            } else if self.is_permitted(&deposit) {
                self.endowed.insert((key.id.clone(), asset.clone()));
                self.book(&deposit);
            } else if matches!(path, Path::Command | Path::Import) {
                return Err("a deposit that the gate stops is not rejected".into());
            }
        }
        Ok(())
    }

    fn set_in_file(&mut self, key: &Key, status: Option<&str>) {
        let earlier = match status {
            Some(status) => self.in_file.insert(key.clone(), status.into()),
            None => self.in_file.remove(key),
        };
        if earlier.as_deref() != status {
            self.statuses.insert(key.clone(), status.unwrap_or("active").into());
        }
    }

    fn words(&mut self, line: &str, result: R, engine: &Engine) -> Result<(), String> {
        let words: Vec<&str> = line.split(' ').collect();
        if let Some(movement) = Movement::of(&words) {
            let expected = self.move_money(&movement, engine);
            let is_unknown = [R::NotFound, R::UnknownFirm, R::UnknownAccount].contains(&result);
            let agrees = result == expected || is_unknown && expected == R::NotFound;
            return if agrees { Ok(()) } else { Err(format!("{result:?}, not {expected:?}")) };
        }
        match words[..] {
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

    fn move_money(&mut self, movement: &Movement, engine: &Engine) -> R {
        let Movement { asset, amount, from, to, reference } = movement;
        let exists = |id: &String| find_account(engine, id).is_some();
        let has_asset = engine.risk().money().find_named(asset.as_bytes()).is_some();
        if !has_asset || !from.iter().chain(to).all(exists) {
            return R::NotFound;
        } else if reference.as_ref().is_some_and(|it| self.references.contains(it)) {
            return R::AlreadyBooked;
        } else if !self.is_permitted(movement) {
            return R::NotActive;
        } else if from.as_ref().is_some_and(|from| self.balance(from, asset) < *amount) {
            return R::InsufficientBalance;
        }
        self.book(movement);
        R::Done
    }

    fn is_permitted(&self, Movement { asset, from, to, .. }: &Movement) -> bool {
        let asset = self.status(Kind::Asset, asset);
        asset != "suspended"
            && (asset != "closed" || from.is_some())
            && from.as_ref().is_none_or(|from| self.account_status(from) != "suspended")
            && to.as_ref().is_none_or(|to| self.account_status(to) != "closed")
    }

    fn book(&mut self, Movement { asset, amount, from, to, reference }: &Movement) {
        for (account, change) in [(from, -amount), (to, *amount)] {
            if let Some(account) = account {
                *self.balances.entry((account.clone(), asset.clone())).or_default() += change;
            }
        }
        self.references.extend(reference.clone());
    }

    fn balance(&self, account: &str, asset: &str) -> i128 {
        self.balances.get(&(account.into(), asset.into())).copied().unwrap_or(0)
    }

    fn status(&self, kind: Kind, id: &str) -> &str {
        self.statuses.get(&Key::new(kind, id)).map_or("active", String::as_str)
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
        for instrument in engine.instruments() {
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
        let money = engine.risk().money();
        for (name, asset) in
            ASSETS.iter().filter_map(|it| Some((it, money.find_named(it.as_bytes())?)))
        {
            for id in ACCOUNTS {
                let total = find_account(engine, id).map_or(0, |at| money.balance(at, asset).total);
                if total != self.balance(id, name) * ONE {
                    return Err(format!("{id} has a balance of {} {name}", total / ONE));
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
    fn of(words: &[&str]) -> Option<Self> {
        let option = |name| words.iter().find_map(|word| Some(word.strip_prefix(name)?.to_owned()));
        let (amount, asset, from, to) = match *words {
            ["deposit", amount, asset, to] => (amount, asset, None, Some(to.into())),
            ["withdraw", amount, asset, from] => (amount, asset, Some(from.into()), None),
            ["ledger", _, amount, asset, ..] => (amount, asset, option("from="), option("to=")),
            _ => return None,
        };
        let (amount, reference) = (amount.parse().unwrap(), option("reference="));
        Some(Self { asset: asset.into(), amount, from, to, reference })
    }
}

pub(crate) fn find_account(engine: &Engine, id: &str) -> Option<u32> {
    let (firm, name) = id.split_once('/')?;
    engine.risk().find_account(firm.parse().ok()?, &fill_text(name.as_bytes())?)
}
