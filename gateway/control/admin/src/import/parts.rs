//! A file is sent in parts, which the venue plans one at a time and without remembering them. So
//! each part says what the others add, and repeats the few entities that later rows can conflict
//! with. The dry run of the last part thus checks the whole file.

use crate::client::{Failure, REQUEST_BYTES_MAX, local_encoded};
use crate::command::Command;
use crate::request::{Operation, Request};
use crate::response::Change;
use crate::{Caller, Fields, Kind};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The table of an import that holds its [`Part`].
pub const PART: &str = "part";

/// How a request relates to the rest of its file. The response has a [`PartResult`] as its `data`,
/// and no `changes`.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Part {
    /// Of the file's rows.
    pub kind: Kind,
    /// What the parts add that are not applied yet, without this one.
    pub others: Added,
    /// In a dry run: the `shared` entities of the earlier parts.
    pub earlier: Vec<(Kind, Fields)>,
    /// New instruments of the parts that are applied already.
    #[serde(default, skip_serializing_if = "crate::response::is_default")]
    pub instruments_listed: u32,
}

/// The tables of an import with which a simulation lists instruments as they turn up. They settle
/// their names in the web API with the earlier ones like rows of one file, so none is refused.
pub fn listing_on_demand(instruments: &[serde_json::Value]) -> Fields {
    let others = Added::default();
    let part =
        Part { kind: Kind::Instrument, others, earlier: Vec::new(), instruments_listed: u32::MAX };
    Fields::from_iter([
        ("instrument".into(), instruments.into()),
        (PART.into(), serde_json::json!(part)),
    ])
}

/// New entries of the venue's bounded tables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct Added {
    pub instruments: u32,
    pub assets: u32,
    pub firms: u32,
    pub accounts: u32,
    pub sessions: u32,
    /// Firms and sessions with permissions of their own.
    pub permissions: u32,
}

impl Added {
    /// The sum of both.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self {
            instruments: self.instruments.saturating_add(other.instruments),
            assets: self.assets.saturating_add(other.assets),
            firms: self.firms.saturating_add(other.firms),
            accounts: self.accounts.saturating_add(other.accounts),
            sessions: self.sessions.saturating_add(other.sessions),
            permissions: self.permissions.saturating_add(other.permissions),
        }
    }
}

/// What a part does, or would do.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct PartResult {
    /// Its changes.
    pub tally: Tally,
    /// The room that it takes.
    pub added: Added,
    /// The changes that later rows can conflict with, without credentials.
    pub shared: Vec<(Kind, Fields)>,
}

/// A summary of changes, whose size does not grow with the new rows.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct Tally {
    /// New entities of the file's kind.
    pub created: usize,
    /// The existing ones that change, each with its changed fields and their effects.
    pub changes: Vec<String>,
    /// Ids of new assets, and of new entities of other kinds.
    implied: BTreeMap<Kind, BTreeSet<String>>,
    /// The raised limits, and the effects of that.
    limits: (Fields, BTreeSet<String>),
    /// The first new entity with each effect, and their number.
    effects: BTreeMap<String, (String, usize)>,
}

/// A misspelt asset is a new one, so the operator must see their names.
fn notes_on_assets(names: &BTreeSet<String>) -> Vec<String> {
    let names = Vec::from_iter(names.iter().map(String::as_str));
    let mut notes = vec![format!("the new assets are {}", names.join(", "))];
    let mut by_capitals = BTreeMap::new();
    for name in names {
        if let Some(other) = by_capitals.insert(name.to_ascii_uppercase(), name) {
            notes.push(format!(
                "warning: {other} and {name} differ only in case, and are two assets; if they are \
                 one, use one spelling"
            ));
        }
    }
    notes
}

impl Tally {
    /// Counts a change of an import of `kind`.
    pub fn add(&mut self, kind: Kind, Change { key, before, after, effects }: Change) {
        if key.kind == Kind::Limits {
            self.limits.0.extend(after);
            self.limits.1.extend(effects);
        } else if key.kind != kind {
            self.implied.entry(key.kind).or_default().insert(key.id);
        } else if before.is_some() {
            let fields = after.iter().map(|(name, value)| format!(" {name}={value}"));
            let effects = effects.iter().map(|effect| format!("; {effect}"));
            self.changes.push(format!("~ {key}{}", String::from_iter(fields.chain(effects))));
        } else {
            self.created += 1;
            if kind == Kind::Asset {
                self.implied.entry(kind).or_default().insert(key.id.clone());
            }
            let is_requested =
                |it: &String| it.starts_with("deposits ") || it.starts_with("sets the phase");
            for effect in effects.into_iter().filter(|effect| !is_requested(effect)) {
                self.effects.entry(effect).or_insert_with(|| (key.id.clone(), 0)).1 += 1;
            }
        }
    }

    /// Adds the tally of a later part.
    pub fn append(&mut self, later: Self) {
        self.created += later.created;
        self.changes.extend(later.changes);
        for (kind, ids) in later.implied {
            self.implied.entry(kind).or_default().extend(ids);
        }
        self.limits.0.extend(later.limits.0);
        self.limits.1.extend(later.limits.1);
        for (effect, (first, count)) in later.effects {
            self.effects.entry(effect).or_insert((first, 0)).1 += count;
        }
    }

    /// What happens besides the rows.
    pub fn notes(&self) -> Vec<String> {
        let implied = self.implied.iter();
        let mut notes: Vec<_> =
            implied.map(|(kind, ids)| format!("new {}s: {}", kind.name(), ids.len())).collect();
        notes.extend(self.implied.get(&Kind::Asset).into_iter().flat_map(notes_on_assets));
        let (raised, effects) = &self.limits;
        if !raised.is_empty() {
            notes.push("raises the limits to make room".into());
            let fields = raised.iter().map(|(name, value)| format!(" {name}={value}"));
            let effects = effects.iter().map(|effect| format!("; {effect}"));
            notes.push(format!("sets limits{}", String::from_iter(fields.chain(effects))));
        }
        for (effect, (first, count)) in &self.effects {
            notes.push(format!("{count} new, such as {first}: {effect}"));
        }
        notes
    }
}

/// Sends rows to the host with this data directory. `rows` is their JSON, separated by commas.
pub fn send(
    data: &Path,
    caller: Caller,
    dry_run: bool,
    kind: Kind,
    rows: &str,
    part: &Part,
) -> Value {
    let tables = Fields::from_iter([(kind.table().into(), json!([])), (PART.into(), json!(part))]);
    let operation = Operation::Command(Command::Import(tables));
    let request = Request { dry_run, ..Request::new(None, caller, operation) };
    // The rows are JSON already. Parsing them only to encode them again would double the CPU time.
    let table = kind.table();
    let empty = json!(request).to_string();
    let line = empty.replacen(&format!("\"{table}\":[]"), &format!("\"{table}\":[{rows}]"), 1);
    let line = Some(line).filter(|line| line.len() <= REQUEST_BYTES_MAX);
    local_encoded(data, &request, line.ok_or(Failure::TooLarge))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_assets_are_named_and_a_second_spelling_gets_a_warning() {
        let mut tally = Tally::default();
        tally.implied.insert(Kind::Asset, ["EUR", "XAU", "eur"].map(Into::into).into());
        let notes = tally.notes();
        assert_eq!(notes[..2], ["new assets: 3", "the new assets are EUR, XAU, eur"]);
        assert!(notes[2].starts_with("warning: EUR and eur differ only in case"));
    }
}
