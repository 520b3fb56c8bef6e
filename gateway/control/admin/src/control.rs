//! Commands that need rules 15. They travel as [`Operation::Words`], because [`Command`] is public
//! and cannot gain a variant. Unlike other words, an admin key may send them.
//!
//! [`Command`]: crate::Command

use crate::entity::{Fields, fields_of};
use crate::request::{LedgerEntry, Operation};
use crate::response::Response;
use crate::tables::Role;
use crate::words::{ledger, number};
use anyhow::{anyhow, ensure};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The result of a request that waits for a second key.
pub const APPROVAL_PENDING: &str = "ApprovalPending";

/// A command.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum Control {
    /// Cancels one order.
    CancelOrder(CancelOrder),
    /// Lifts a halt.
    Resume(Resume),
    /// Reverses this booked entry.
    Reverse(LedgerEntry),
    /// Executes a pending command.
    Approve(Decision),
    /// Discards one.
    Reject(Decision),
}

/// Cancels one open order.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CancelOrder {
    /// OrderID (37), as in the table `orders`. It can exceed 2^53, so a string is accepted too.
    #[serde(deserialize_with = "number_or_digits")]
    #[schemars(extend("type" = ["integer", "string"]))]
    pub order_id: u64,
}

fn number_or_digits<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let number = value.as_u64().or_else(|| value.as_str()?.parse().ok());
    number.ok_or_else(|| serde::de::Error::custom("order_id is not a whole number of 64 bits"))
}

/// Lifts a halt. Trading continues in the schedule's current phase.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Resume {
    /// Symbol, or `*` for the halt of the whole market.
    pub instrument: String,
}

/// Approves or rejects a pending command.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Decision {
    /// Its id in the table `approvals`.
    pub approval: u64,
}

/// A booked ledger entry. After 30 days, only the records have its content.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[schemars(rename = "Booking")]
pub struct LedgerRecord {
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
}

impl Control {
    /// `None`: the line is another command. An error says how to write it.
    pub fn parse(line: &str) -> Option<anyhow::Result<Self>> {
        let words: Vec<&str> = line.split_whitespace().collect();
        Some(match words[..] {
            ["cancel", "order", ref rest @ ..] => match rest.join(" ").parse() {
                Ok(order_id) => Ok(Self::CancelOrder(CancelOrder { order_id })),
                Err(_) => Err(anyhow!("write: cancel order ORDERID; `show orders` lists them")),
            },
            ["resume", symbol] => Ok(Self::Resume(Resume { instrument: symbol.into() })),
            ["resume", ..] => Err(anyhow!("write: resume SYMBOL|*")),
            ["reverse", ref rest @ ..] => ledger(rest).map(Self::Reverse).map_err(|error| {
                anyhow!(error.to_string().replace("write: ledger", "write: reverse"))
            }),
            ["approve", id] => number(id).map(|approval| Self::Approve(Decision { approval })),
            ["reject", id] => number(id).map(|approval| Self::Reject(Decision { approval })),
            [verb @ ("approve" | "reject"), ..] => {
                Err(anyhow!("write: {verb} ID; `show approvals` lists them"))
            }
            _ => return None,
        })
    }

    /// The operation that sends it.
    ///
    /// # Errors
    /// A value is empty or has a space.
    pub fn operation(&self) -> anyhow::Result<Operation> {
        let arguments = match self {
            Self::CancelOrder(cancel) => cancel.order_id.to_string(),
            Self::Resume(resume) => resume.instrument.clone(),
            Self::Reverse(entry) => {
                let mut fields = fields_of(entry);
                let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
                let first = ["kind", "amount", "asset"].map(|name| fields.remove(name));
                let options = fields.iter().map(|(name, value)| format!("{name}={}", text(value)));
                first.iter().flatten().map(text).chain(options).collect::<Vec<_>>().join(" ")
            }
            Self::Approve(decision) | Self::Reject(decision) => decision.approval.to_string(),
        };
        let line = format!("{} {arguments}", self.name());
        let is_exact = Self::parse(&line).is_some_and(|read| read.is_ok_and(|read| read == *self));
        ensure!(is_exact, "a value is empty or has a space");
        Ok(Operation::Words(line))
    }

    /// Its name and arguments, for the audit trail.
    pub fn description(&self) -> (String, Fields) {
        (self.name().into(), fields_of(self))
    }

    const fn name(&self) -> &'static str {
        match self {
            Self::CancelOrder(_) => "cancel order",
            Self::Resume(_) => "resume",
            Self::Reverse(_) => "reverse",
            Self::Approve(_) => "approve",
            Self::Reject(_) => "reject",
        }
    }

    /// Replaces the general explanation of a rejection, if this command has a more exact one.
    pub fn explain(&self, response: Response) -> Response {
        let error = match (self, response.result.as_str()) {
            (Self::CancelOrder(_), "NotActive") => "the order was filled or cancelled, or expired",
            (Self::CancelOrder(_), "NotFound") => "no order has had this OrderID",
            _ => return response,
        };
        Response { error: Some(error.into()), ..response }
    }

    /// Whether a key with this role may send it. A decision also needs the role of its command.
    pub fn is_permitted(&self, role: Role) -> bool {
        role == Role::Administrator
            || match self {
                Self::CancelOrder(_) | Self::Resume(_) => role == Role::MarketOperations,
                Self::Reverse(_) => role == Role::Treasury,
                Self::Approve(_) | Self::Reject(_) => role != Role::Viewer,
            }
    }
}
