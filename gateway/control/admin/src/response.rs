//! Responses to admin requests, and the data of queries.

use crate::entity::{Fields, Key, redacted};
use crate::request::LedgerEntry;
use crate::result_code::ResultCode;
use crate::stored_names::result_name;
use sbe_schemas::types::AdminResult;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::fmt;

/// What a caller may conclude from a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The request succeeded.
    Done,
    /// It was rejected. The same request id gets the same result.
    Rejected,
    /// This attempt was not executed. Retry with the same request id.
    Unavailable,
    /// It may have been executed. Retry with the same request id.
    Unknown,
}

/// The response to an admin request.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Response {
    /// The outcome is `done`.
    pub ok: bool,
    /// What the caller may conclude.
    pub outcome: Outcome,
    /// `Done`, or the reason, such as `Invalid`, `NotFound`, `Unauthorized` or `InsufficientBalance`.
    pub result: String,
    /// Orders cancelled; in a dry run, those that would be.
    pub affected: u32,
    /// The id with which a command can be retried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request_id: Option<String>,
    /// Sequence of a command in the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence: Option<u64>,
    /// The request id or ledger reference was known, and nothing was executed again.
    #[serde(default, skip_serializing_if = "is_default")]
    pub repeated: bool,
    /// This is a preview.
    #[serde(default, skip_serializing_if = "is_default")]
    pub dry_run: bool,
    /// Changes of reference data.
    #[serde(default, skip_serializing_if = "is_default")]
    pub changes: Vec<Change>,
    /// Number of further changes that did not fit the response.
    #[serde(default, skip_serializing_if = "is_default")]
    pub changes_omitted: usize,
    /// What could not be checked or applied.
    #[serde(default, skip_serializing_if = "is_default")]
    pub warnings: Vec<String>,
    /// All validation errors.
    #[serde(default, skip_serializing_if = "is_default")]
    pub problems: Vec<Problem>,
    /// Why the request failed, and how to correct it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The result of a query.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<Value>,
}

impl Response {
    /// The response for a result of the engine.
    pub fn of(result: AdminResult) -> Self {
        let outcome = ResultCode::Logged(result).outcome();
        Self {
            ok: outcome == Outcome::Done,
            outcome,
            result: result_name(result).into(),
            affected: 0,
            request_id: None,
            sequence: None,
            repeated: result == AdminResult::AlreadyBooked,
            dry_run: false,
            changes: Vec::new(),
            changes_omitted: 0,
            problems: Vec::new(),
            warnings: Vec::new(),
            error: explanation(result).map(str::to_owned),
            data: None,
        }
    }

    /// The result of a query.
    pub fn data(data: impl Serialize) -> Self {
        Self::json(json!(data))
    }

    /// The same without a copy.
    pub fn json(data: Value) -> Self {
        Self { data: Some(data), ..Self::of(AdminResult::Done) }
    }

    /// As JSON, without a copy of the data.
    pub fn into_json(mut self) -> Value {
        let data = self.data.take();
        let mut json = json!(self);
        if let Some(data) = data {
            json["data"] = data;
        }
        json
    }

    /// A rejection with this reason.
    pub fn rejected(result: AdminResult, error: impl ToString) -> Self {
        Self { error: Some(error.to_string()), ..Self::of(result) }
    }

    /// The same response with validation errors, if there are any.
    pub fn with_problems(self, problems: Vec<Problem>) -> Self {
        let lines: Vec<String> = problems.iter().map(Problem::to_string).collect();
        let error = if lines.is_empty() { self.error } else { Some(lines.join("\n")) };
        Self { problems, error, ..self }
    }

    /// The token belongs to no active admin key.
    pub fn unauthorized() -> Self {
        Self::failed(ResultCode::Unauthorized, "the token belongs to no active admin key")
    }

    /// The request was not executed.
    pub fn unavailable(error: impl ToString) -> Self {
        Self::failed(ResultCode::Unavailable, error)
    }

    /// The request may have been executed.
    pub fn unknown(cause: impl fmt::Display) -> Self {
        Self::failed(ResultCode::Unknown, format!("{cause}. The command may have been executed"))
    }

    fn failed(code: ResultCode, error: impl ToString) -> Self {
        Self::of(AdminResult::Invalid).with_code(code, Some(error.to_string()))
    }
}

fn explanation(result: AdminResult) -> Option<&'static str> {
    use AdminResult as R;
    Some(match result {
        R::Done | R::AlreadyBooked => return None,
        R::UnknownInstrument => "there is no such instrument",
        R::UnknownAccount => "the firm has no such account",
        R::UnknownFirm => "there is no such firm",
        R::UnknownAsset => "there is no such asset",
        R::UnknownSession => "there is no such session",
        R::UnknownTrade => "the trade does not exist, is too old, or was busted before",
        R::UnknownHold => "the account has no open hold with this reference in this asset",
        R::InsufficientBalance => {
            "the available balance, the hold or the collected fees do not cover the amount"
        }
        R::InDebt => {
            "the account has a negative available balance, and nothing leaves it until that is paid"
        }
        R::OutOfRange => "a value is out of range",
        R::CapacityReached => "a table is full; raise its size with `set limits`",
        R::InUse => "open orders or positions prevent the change",
        R::NotActive => {
            "the instrument, asset, account or firm is suspended, closed or expired, the asset's deposits \
             or withdrawals are stopped, or the market is halted"
        }
        R::Invalid | R::Skipped => "the request is invalid",
        R::NotFound => "it does not exist",
        R::AlreadyExists => "it exists already",
        R::RequestIdReused => "this request id was used for a different command; choose a new one",
        R::ReferenceReused => "this reference was booked with different content; choose a new one",
        R::InProgress => "the first request with this id is still running",
        R::Interrupted => {
            "the leader or a partition failed during the request; retry it to complete it"
        }
        R::Forbidden => "the role of this key does not permit the command",
    })
}

/// The change of one entity. Credentials are redacted.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Change {
    /// The entity.
    #[serde(flatten)]
    pub key: Key,
    /// The changed fields as they were; absent: the entity is new.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Fields>,
    /// The changed fields as they are now. Null stands for an absent field.
    pub after: Fields,
    /// Consequences, such as cancelled orders.
    #[serde(default, skip_serializing_if = "is_default")]
    pub effects: Vec<String>,
}

impl Change {
    /// The difference between two states of an entity.
    pub fn between(key: &Key, before: Option<&Fields>, after: &Fields) -> Self {
        Self {
            key: key.clone(),
            before: before.map(|before| redacted(difference(after, before))),
            after: redacted(before.map_or_else(|| after.clone(), |it| difference(it, after))),
            effects: Vec::new(),
        }
    }
}

/// The fields to set, or with null to remove, to get from one state to the other.
pub fn difference(from: &Fields, to: &Fields) -> Fields {
    let changed = from.keys().chain(to.keys()).filter(|name| from.get(*name) != to.get(*name));
    changed.map(|name| (name.clone(), to.get(name).cloned().unwrap_or_default())).collect()
}

/// A validation error.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Problem {
    /// The entity and field.
    pub key: String,
    /// What is wrong.
    pub problem: String,
    /// How to correct it; empty: `problem` says everything.
    pub fix: String,
}

impl Problem {
    /// From its three parts.
    pub fn new(key: impl ToString, problem: impl ToString, fix: impl ToString) -> Self {
        Self { key: key.to_string(), problem: problem.to_string(), fix: fix.to_string() }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.fix.is_empty() {
            return f.write_str(&self.problem);
        }
        write!(f, "{}: {}\n  fix: {}", self.key, self.problem, self.fix)
    }
}

/// A page of a list.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Page<T> {
    /// The items.
    pub items: Vec<T>,
    /// The `after` of the next page; absent: this is the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// Rows of the trading state.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Table {
    /// Names of the columns.
    pub columns: Vec<String>,
    /// The rows.
    pub rows: Vec<Fields>,
    /// Further rows exist.
    pub more: bool,
    /// The `after` of the next page: a row offset, so rows can shift while the venue trades.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The state is that after this sequence of the log.
    pub sequence: u64,
}

impl Table {
    /// As JSON, without a copy of the rows.
    pub fn into_json(mut self) -> Value {
        let rows = std::mem::take(&mut self.rows);
        let mut json = json!(self);
        json["rows"] = rows.into();
        json
    }
}

/// How the hosts' files differ from the log.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Drift {
    /// All hosts.
    pub hosts: Vec<HostDrift>,
}

/// How one host's file, as loaded at startup, differs from the log.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct HostDrift {
    /// Name of the host.
    pub host: String,
    /// Digest of the file's reference data; absent: the host is unreachable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Edits of the file that have not been applied, at most 1000.
    pub pending: Vec<Change>,
    /// What admin commands have changed: `before` is in the file. At most 1000.
    pub overridden: Vec<Change>,
    /// Why the edits cannot be applied, and what the host lacks.
    pub problems: Vec<String>,
}

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// A booked ledger entry. After 30 days, only the records have its content.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Booking {
    /// What was booked; absent: it is older.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entry: Option<LedgerEntry>,
    /// Of a hold: the amount that is still held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held: Option<String>,
    /// Its sequence in the log, and `seq` in the records.
    pub sequence: u64,
    /// When it was booked, RFC 3339; absent: it is older.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// The sequence of its reversal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversal_sequence: Option<u64>,
    /// Of a transfer to another partition: that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_partition: Option<u8>,
    /// Of such a transfer: `in-transit`, `credited`, or `returned` to the debited account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
}
