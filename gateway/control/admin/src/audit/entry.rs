//! An entry of the audit trail, built from a request that the engine has stored with its notes.

use crate::audit::{Note, PACKED, decimal, timestamp};
use crate::entity::Fields;
use crate::response::{Change, Problem, is_default};
use crate::result_code::ResultCode;
use crate::stored_names::{phase_name, result_name};
use engine::state::admin::requests::{Observed, Request};
use engine::state::admin::subject::{Subject, approval_in, decision_in, is_of_engine};
use sbe_schemas::types::{AdminResult, PhaseCode};
use schemars::JsonSchema;
use serde::de::{Error, IgnoredAny};
use serde::{Deserialize, Serialize};

/// One admin request.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct AuditEntry {
    /// Its sequence in the log.
    pub sequence: u64,
    /// When it was logged, RFC 3339.
    pub time: String,
    /// The caller's request id.
    pub request_id: String,
    /// `key:NAME`, `user:NAME@HOST`, `web-key:KEY@HOST` or `file@HOST`.
    pub author: String,
    /// Name of the command.
    pub command: String,
    /// Its arguments.
    pub arguments: Fields,
    /// `Done`, or the reason for the rejection.
    pub result: String,
    /// Orders cancelled.
    pub affected: u32,
    /// Changes of reference data.
    pub changes: Vec<Change>,
    /// Number of further changes that did not fit the response.
    #[serde(default, skip_serializing_if = "is_default")]
    pub changes_omitted: usize,
    /// Changes of balances, phases, reference prices and sequence numbers.
    pub values: Vec<ValueChange>,
    /// Validation errors.
    pub problems: Vec<Problem>,
    /// Ids of the approvals for which it began to wait.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub approvals: Vec<u64>,
    /// What has become of the first: `pending`, `approved`, `rejected`, `expired` or `superseded`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval_state: Option<String>,
    /// The approvals whose wait it has ended.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub decisions: Vec<Decided>,
}

/// The end of the wait for an approval.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Decided {
    /// Its id.
    pub approval: u64,
    /// `approved`, `rejected`, `expired` or `superseded`.
    pub state: String,
}

/// A changed value of the trading state.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct ValueChange {
    /// Name of the value, such as `to_balance` or `phase`.
    pub name: String,
    /// The value before.
    pub before: String,
    /// The value after.
    pub after: String,
    /// The account whose balance, hold or position it is, as `FIRM/NAME`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// The asset of a balance, a hold or fees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asset: Option<String>,
    /// The instrument of a position, phase or reference price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instrument: Option<String>,
}

impl ValueChange {
    /// Its subject in words, such as `account 1/MAIN` and `asset USD`.
    pub fn subject(&self) -> Vec<String> {
        [("account", &self.account), ("asset", &self.asset), ("instrument", &self.instrument)]
            .into_iter()
            .filter_map(|(kind, name)| Some(format!("{kind} {}", name.as_ref()?)))
            .collect()
    }
}

impl AuditEntry {
    /// The entry of a request that the engine has stored.
    ///
    /// # Errors
    /// A note is malformed.
    pub fn of(request: &Request) -> serde_json::Result<Self> {
        Self::short(request, usize::MAX)
    }

    /// The same with only the first changes. The others are counted.
    ///
    /// # Errors
    /// A note is malformed.
    pub fn short(request: &Request, changes_max: usize) -> serde_json::Result<Self> {
        let mut entry = Self {
            sequence: request.seq,
            time: timestamp(request.time),
            request_id: String::from_utf8_lossy(&request.id).into(),
            author: String::from_utf8_lossy(&request.author).into(),
            command: String::new(),
            arguments: Fields::new(),
            result: result_name(request.result).into(),
            affected: request.affected,
            changes: Vec::new(),
            changes_omitted: 0,
            values: value_changes(request)?,
            problems: Vec::new(),
            approvals: request.notes.iter().filter_map(|note| approval_in(note)).collect(),
            approval_state: None,
            decisions: request.notes.iter().filter_map(|note| decided_in(note)).collect(),
        };
        // To the engine, a command that waits is one that its author alone may not execute.
        if request.result == AdminResult::Forbidden && !entry.approvals.is_empty() {
            entry.result = ResultCode::ApprovalPending.name().into();
        }
        for note in request.notes.iter().filter(|note| !is_of_engine(note)) {
            if let [PACKED, packed @ ..] = &note[..] {
                let json = snap::raw::Decoder::new().decompress_vec(packed);
                let json = json.map_err(Error::custom)?;
                if entry.changes.len() < changes_max {
                    entry.changes.extend(serde_json::from_slice::<Vec<Change>>(&json)?);
                } else {
                    entry.changes_omitted +=
                        serde_json::from_slice::<Vec<IgnoredAny>>(&json)?.len();
                }
                continue;
            }
            match serde_json::from_slice(note)? {
                Note::Command(name, arguments) => {
                    entry.command = name;
                    entry.arguments = arguments;
                }
                Note::Change(change) => entry.changes.push(change),
                Note::Problem(problem) => entry.problems.push(problem),
            }
        }
        entry.changes_omitted += entry.changes.len().saturating_sub(changes_max);
        entry.changes.truncate(changes_max);
        Ok(entry)
    }
}

fn decided_in(note: &[u8]) -> Option<Decided> {
    let (approval, ending) = decision_in(note)?;
    Some(Decided { approval, state: ending.name().into() })
}

/// The values that a request has changed. They have no subject before rules 15.
fn value_changes(request: &Request) -> serde_json::Result<Vec<ValueChange>> {
    let mut values: Vec<_> = request.observed.iter().map(value_change).collect();
    let name = |name: &[u8]| (!name.is_empty()).then(|| String::from_utf8_lossy(name).into());
    for subject in request.notes.iter().filter_map(|note| Subject::of_note(note)) {
        let value = values.get_mut(subject.value as usize);
        let value = value.ok_or_else(|| serde_json::Error::custom("a subject has no value"))?;
        let account = String::from_utf8_lossy(subject.account);
        value.account = (subject.firm != 0).then(|| format!("{}/{account}", subject.firm));
        value.asset = name(subject.asset);
        value.instrument = name(subject.instrument);
    }
    Ok(values)
}

fn value_change((subject, values): &(Observed, [i128; 2])) -> ValueChange {
    let phase = |code: i128| {
        PhaseCode(code as u8).known().map_or(code.to_string(), |phase| phase_name(phase).into())
    };
    let (name, [before, after]) = match subject {
        Observed::FromBalance => ("from_balance", values.map(decimal)),
        Observed::ToBalance => ("to_balance", values.map(decimal)),
        Observed::Position => ("position", values.map(decimal)),
        Observed::Held => ("held", values.map(decimal)),
        Observed::Fees => ("fees", values.map(decimal)),
        Observed::ReferencePrice => ("reference_price", values.map(decimal)),
        Observed::Phase => ("phase", values.map(phase)),
        Observed::NextIn => ("next_in", values.map(|number| number.to_string())),
        Observed::NextOut => ("next_out", values.map(|number| number.to_string())),
    };
    ValueChange { name: name.into(), before, after, account: None, asset: None, instrument: None }
}
