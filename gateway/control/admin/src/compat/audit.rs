//! The closed audit entry, which lacks approvals and the subjects of values.

use crate::audit_entry;
use crate::entity::Fields;
use crate::response::{Change, Problem, is_default};
use engine::state::admin::requests::Request;
use schemars::JsonSchema;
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
}

impl AuditEntry {
    #[deprecated(note = "use `audit_entry::AuditEntry`")]
    pub fn of(request: &Request) -> serde_json::Result<Self> {
        audit_entry::AuditEntry::of(request).map(Self::from)
    }
}

impl From<audit_entry::AuditEntry> for AuditEntry {
    fn from(entry: audit_entry::AuditEntry) -> Self {
        Self {
            sequence: entry.sequence,
            time: entry.time,
            request_id: entry.request_id,
            author: entry.author,
            command: entry.command,
            arguments: entry.arguments,
            result: entry.result,
            affected: entry.affected,
            changes: entry.changes,
            changes_omitted: entry.changes_omitted,
            problems: entry.problems,
            values: entry.values.into_iter().map(ValueChange::from).collect(),
        }
    }
}

impl From<audit_entry::ValueChange> for ValueChange {
    fn from(value: audit_entry::ValueChange) -> Self {
        Self { name: value.name, before: value.before, after: value.after }
    }
}
