//! Entities on their way from partition 1 to another, and the drafts that copy them there.
//!
//! Partition 1 has checked their meaning. A link names instruments and sessions by number, so a copy
//! must give each the same one. Next: the service's `partitions/` decides when.

use super::draft::{Draft, Edit, Origin};
use super::store::{Store, entity, firm_of, name_of};
use admin::{Fields, Key, Kind, Problem};
use engine::Engine;
use sbe_schemas::header::fill_text;
use serde::{Deserialize, Serialize};

/// An entity as partition 1 has it.
#[derive(Clone, Deserialize, Serialize)]
pub struct Copied {
    pub key: Key,
    fields: Fields,
    /// Of an instrument or session, unless this is a trial.
    number: Option<u32>,
    /// The names that an instrument or asset has had.
    former: Vec<String>,
    /// The account of a session. Without it, the engine would give it one without limits.
    account: Option<Key>,
}

/// The number of an instrument or session.
pub fn number_of(key: &Key, store: &Store) -> Option<u32> {
    match key.kind {
        Kind::Instrument => store.names.instruments.get(&key.id).copied(),
        Kind::Session => store.names.sessions.get(&key.id).copied(),
        _ => None,
    }
}

impl Copied {
    /// The command that gives the entity its status; `None`: it is active.
    pub fn status_command(&self) -> Option<admin::command::Command> {
        let status = ("status".into(), self.fields.get("status")?.clone());
        Some(admin::command::Command::Set(self.key.clone(), Fields::from_iter([status])))
    }

    /// In partition 1.
    pub fn of(key: Key, stored: &[u8], store: &Store, engine: &Engine) -> Self {
        let mut fields = entity(key.kind, &key.id, stored);
        let renamed = match key.kind {
            Kind::Instrument => Some(&store.former_symbols),
            Kind::Asset => Some(&store.former_assets),
            _ => None,
        };
        let former = renamed.into_iter().flatten().filter(|(_, current)| **current == key.id);
        let name = |field: &str| fields.get(field)?.as_str();
        let account = name("account").filter(|_| key.kind == Kind::Session);
        let account =
            account.map(|it| Key::new(Kind::Account, format!("{}/{it}", firm_of(&fields))));
        // Without this field, only partition 1's engine knows.
        if key.kind == Kind::Account
            && let Some(name) = name("name").and_then(|it| fill_text(it.as_bytes()))
            && let Some(at) = engine.risk().find_account(firm_of(&fields), &name)
        {
            fields.entry("funded").or_insert(engine.risk().accounts().get(at).funded.into());
        }
        Self {
            number: number_of(&key, store),
            former: former.map(|(name, _)| name.clone()).collect(),
            account: account.filter(|account| store.has(account)),
            key,
            fields,
        }
    }

    pub fn is_in(&self, store: &Store) -> bool {
        self.number == number_of(&self.key, store)
            && store.get(&self.key).is_some_and(|own| own == self.fields)
    }

    /// In partition 1: whether it has this entity of another partition in another state.
    pub fn differs_in(&self, store: &Store) -> bool {
        store.get(&self.key).is_some_and(|mut own| {
            // Only a copy states this for an account of the first file.
            if let Some(funded) = self.fields.get("funded") {
                own.entry("funded").or_insert(funded.clone());
            }
            // The restore itself raises the epoch.
            let mut theirs = self.fields.clone();
            theirs.remove("link_epoch");
            own.remove("link_epoch");
            own != theirs
        })
    }

    /// In partition 1: whether it has lost this entity of another partition. One that it knows
    /// under a later name does not count.
    pub fn is_missing_in(&self, store: &Store) -> bool {
        let names = &store.names;
        let known =
            if self.key.kind == Kind::Session { &names.sessions } else { &names.instruments };
        match self.number {
            Some(number) => number as usize > known.size(),
            None => !store.has(&self.key) && !self.has_former_name(store),
        }
    }

    /// Whether this partition has renamed it.
    pub fn has_former_name(&self, store: &Store) -> bool {
        match self.key.kind {
            Kind::Instrument => store.former_symbols.contains_key(&self.key.id),
            Kind::Asset => store.former_assets.contains_key(&self.key.id),
            _ => false,
        }
    }

    /// The entity under the name that it still has here, if partition 1 has renamed it.
    pub fn outdated(&self, store: &Store, engine: &Engine) -> Option<Key> {
        if self.former.is_empty() {
            return None;
        }
        let own = self.number.and_then(|number| engine.instruments().get(number as usize - 1));
        let is_own = |name: &&String| match self.key.kind {
            Kind::Instrument => own.is_some_and(|own| name_of(&own.symbol) == **name),
            _ => store.has(&Key::new(Kind::Asset, name)),
        };
        let name = self.former.iter().filter(|name| **name != self.key.id).find(is_own)?;
        Some(Key::new(self.key.kind, name))
    }
}

/// What the other partitions try before partition 1 logs a change.
#[derive(Clone, Deserialize, Serialize)]
pub enum Trial {
    Edits(Vec<Copied>),
    /// A rename, or without a name the archiving.
    Rename(Key, Option<String>),
}

/// Edits of a trial. A larger request is tried in partition 1 only.
const TRIAL_EDITS_MAX: usize = 4096;

impl Draft {
    /// Gives an instrument or asset the name that it has in partition 1.
    pub fn copy_name(outdated: Key, to: &Copied) -> Self {
        Self::of_trial(&Trial::Rename(outdated, Some(to.key.id.clone())), &Store::default())
    }

    pub fn of_trial(trial: &Trial, store: &Store) -> Self {
        match trial.clone() {
            Trial::Edits(entities) => {
                let mut draft = Self::copy(&entities, store);
                draft.is_trial = true;
                draft
            }
            Trial::Rename(key, to) => {
                let mut draft = Self::copy([], store);
                draft.rename = Some(super::rename::Rename { key, to });
                draft
            }
        }
    }

    /// Makes these entities equal to those of partition 1.
    pub fn copy<'a>(entities: impl IntoIterator<Item = &'a Copied>, store: &Store) -> Self {
        let mut draft = Self::default();
        draft.origin = Origin::Copy;
        let mut counts = [store.names.instruments.size(), store.names.sessions.size()];
        for Copied { key, fields, number, former, account } in entities {
            let own = number.map(|_| {
                number_of(key, store).unwrap_or_else(|| {
                    let count = &mut counts[usize::from(key.kind == Kind::Session)];
                    *count += 1;
                    *count as u32
                })
            });
            let is_known =
                |key: &Key| store.has(key) || draft.edits.iter().any(|it| it.key == *key);
            let has_former =
                |name: &String| key.kind == Kind::Asset && store.has(&Key::new(key.kind, name));
            let problem = if let Some((own, number)) = own.zip(*number).filter(|it| it.0 != it.1) {
                Some(format!("would be number {own} here, and is number {number} in partition 1"))
            } else if let Some(account) = account.as_ref().filter(|it| !is_known(it)) {
                Some(format!("waits for {account}"))
            } else {
                former.iter().find(|it| has_former(it)).map(|it| format!("is still named {it}"))
            };
            let fix = "`drift` lists what else this partition lacks";
            draft.problems.extend(problem.map(|problem| Problem::new(key, problem, fix)));
            let before = store.get(key);
            if before.as_ref() != Some(fields) {
                let key = key.clone();
                let after = fields.clone();
                draft.edits.push(Edit { key, before, after, keeps_orders: false });
            }
        }
        draft
    }

    /// Whether it must not be logged unless every partition has tried it.
    pub fn needs_every_partition(&self) -> bool {
        let rebalances = |edit: &Edit| edit.new_home().is_some() || edit.changes_routing();
        self.origin != Origin::Copy && self.edits.iter().any(rebalances)
    }

    /// `None`: the state of another partition cannot prevent this draft, and nobody requests its
    /// effects. So a revocation waits for no trial.
    pub fn trial(&self) -> Option<Trial> {
        if let Some(rename) = &self.rename {
            return Some(Trial::Rename(rename.key.clone(), rename.to.clone()));
        }
        let depends_on_state = |edit: &Edit| match edit.key.kind {
            Kind::Limits | Kind::Instrument => edit.changes_definition(),
            // Closing one reports the balances that it leaves.
            Kind::Firm | Kind::Account if edit.after.get("status") == Some(&"closed".into()) => {
                true
            }
            Kind::Account => edit.before.is_some() && edit.changes(&["funded"]),
            Kind::Session => edit.changes_routing(),
            _ => false,
        };
        let is_wanted = self.is_dry_run || self.edits.iter().any(depends_on_state);
        let is_command = matches!(self.origin, Origin::Command | Origin::Apply);
        let edits =
            self.edits.iter().filter(|it| !matches!(it.key.kind, Kind::ApiKey | Kind::AdminKey));
        let copied = edits.map(|edit| Copied {
            key: edit.key.clone(),
            fields: edit.after.clone(),
            number: None,
            former: Vec::new(),
            account: None,
        });
        (is_wanted && is_command && (1..=TRIAL_EDITS_MAX).contains(&self.edits.len()))
            .then(|| Trial::Edits(copied.collect()))
    }
}
