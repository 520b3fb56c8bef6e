//! Every command that changes the exchange, with its role and its name in the audit trail.

use crate::entity::{Fields, Key, Kind, fields_of, redacted};
use crate::partitions::PartitionTransfer;
use crate::properties::Property;
use crate::reference::Role;
use crate::request::{
    Bust, Disconnect, Funds, LedgerEntry, MassAction, SetPhase, SetPosition, SetReferencePrice,
    SetSequence,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// A change of the exchange.
#[derive(Clone, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Command {
    /// Creates an entity. The fields include its id.
    Create(Kind, Fields),
    /// Changes the given fields, `status` included. A null restores the default.
    Set(Key, Fields),
    /// Creates or changes every entity in these tables, which are laid out as in a TOML file.
    Apply(Fields),
    /// Creates the entities in these tables or changes the given fields, and raises the limits to fit.
    Import(Fields),
    /// Adjusts a position, or settles positions.
    Position(SetPosition),
    /// Books a ledger entry.
    Ledger(LedgerEntry),
    /// Credits an account, without a reference.
    Deposit(Funds),
    /// Debits an account, without a reference.
    Withdraw(Funds),
    /// Sets a trading phase.
    Phase(SetPhase),
    /// Sets a reference price.
    Reference(SetReferencePrice),
    /// Cancels orders, or sets or lifts a block.
    MassAction(MassAction),
    /// Busts a trade.
    Bust(Bust),
    /// Disconnects a session.
    Disconnect(Disconnect),
    /// Disconnects a session and sets its sequence numbers.
    Sequence(SetSequence),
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
    /// Moves funds to another partition.
    Transfer(PartitionTransfer),
    /// Releases an extended auction.
    Uncross(Uncross),
    /// Ends a recovery.
    Reopen(Reopen),
}

/// Ends the recovery after a restore or `serve --halted`, or shortens that after an outage.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Reopen {}

/// Ends an auction that is extended because its price is outside its range.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Uncross {
    /// Symbol.
    pub instrument: String,
    /// The farthest price at which the auction may trade, as a decimal.
    pub price: String,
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

impl Command {
    /// The roles that may send it, besides the administrator. A decision also needs the role of
    /// its command.
    pub fn roles(&self) -> &'static [Role] {
        let has = |property: Property, kind| move |name: &String| property.is_of(kind, name);
        match self {
            // Whoever books entries must not lift the control over them.
            Self::Set(key, fields) if fields.keys().any(has(Property::Approval, key.kind)) => &[],
            Self::Set(key, fields) if fields.keys().all(has(Property::Operational, key.kind)) => {
                &[Role::MarketOperations]
            }
            Self::Create(kind, _) | Self::Set(Key { kind, .. }, _) => match kind {
                Kind::Instrument | Kind::Hours | Kind::Schedule => &[Role::MarketOperations],
                Kind::Asset => &[Role::Treasury],
                _ => &[],
            },
            Self::Apply(_) | Self::Import(_) => &[],
            Self::Ledger(_)
            | Self::Deposit(_)
            | Self::Withdraw(_)
            | Self::Position(_)
            | Self::Transfer(_)
            | Self::Reverse(_) => &[Role::Treasury],
            Self::Phase(_)
            | Self::Reference(_)
            | Self::Uncross(_)
            | Self::Reopen(_)
            | Self::MassAction(_)
            | Self::Bust(_)
            | Self::Disconnect(_)
            | Self::Sequence(_)
            | Self::CancelOrder(_)
            | Self::Resume(_) => &[Role::MarketOperations],
            Self::Approve(_) | Self::Reject(_) => &[Role::Treasury, Role::MarketOperations],
        }
    }

    /// The first of them.
    pub fn role(&self) -> Role {
        self.roles().first().copied().unwrap_or(Role::Administrator)
    }

    /// Whether a key with this role may send it.
    pub fn is_permitted(&self, role: Role) -> bool {
        role == Role::Administrator || self.roles().contains(&role)
    }

    /// Its name in the audit trail.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Create(..) => "create",
            Self::Set(..) => "set",
            Self::Apply(_) => "apply",
            Self::Import(_) => "import",
            Self::Position(_) => "position",
            Self::Ledger(_) => "ledger",
            Self::Deposit(_) => "deposit",
            Self::Withdraw(_) => "withdraw",
            Self::Phase(_) => "phase",
            Self::Reference(_) => "reference",
            Self::Uncross(_) => "uncross",
            Self::Reopen(_) => "reopen",
            Self::MassAction(_) => "mass-action",
            Self::Bust(_) => "bust",
            Self::Disconnect(_) => "disconnect",
            Self::Sequence(_) => "sequence",
            Self::CancelOrder(_) => "cancel order",
            Self::Resume(_) => "resume",
            Self::Reverse(_) => "reverse",
            Self::Approve(_) => "approve",
            Self::Reject(_) => "reject",
            Self::Transfer(_) => "transfer",
        }
    }

    /// Its name and arguments in the audit trail.
    pub fn description(&self) -> (String, Fields) {
        let entity = |key: &Key, fields: &Fields| {
            // A misspelt field may hold a secret.
            let known = key.kind.properties();
            let mut fields = redacted(fields.clone());
            fields.retain(|name, _| known.contains_key(name) && name != "password");
            fields_of(&json!({"kind": key.kind, "id": key.id, "fields": fields}))
        };
        let arguments = match self {
            Self::Create(kind, fields) => entity(&Key::of(*kind, fields), fields),
            Self::Set(key, fields) => entity(key, fields),
            Self::Apply(_) | Self::Import(_) => Fields::new(),
            _ => fields_of(&fields_of(self).values().next()),
        };
        (self.name().into(), arguments)
    }

    /// What tells a retry from another command with the same id. Logs have digests of this form.
    pub fn content(&self) -> impl Serialize {
        #[derive(Serialize)]
        #[serde(untagged)]
        enum Content<'a> {
            Tagged(&'a Command),
            CancelOrder(&'a CancelOrder),
            Resume(&'a Resume),
            Entry(&'a LedgerEntry),
            Decision(&'a Decision),
        }
        match self {
            Self::CancelOrder(it) => Content::CancelOrder(it),
            Self::Resume(it) => Content::Resume(it),
            Self::Reverse(it) => Content::Entry(it),
            Self::Approve(it) | Self::Reject(it) => Content::Decision(it),
            _ => Content::Tagged(self),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::words::parse_market_command;
    use serde_json::json;

    #[test]
    fn a_retry_has_the_digest_that_the_log_stores() {
        let content = |line| json!(parse_market_command(line).unwrap().content()).to_string();
        assert_eq!(content("approve 5"), r#"{"approval":5}"#);
        assert_eq!(content("bust 5"), r#"{"bust":{"trade_id":5}}"#);
    }
}
