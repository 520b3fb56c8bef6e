//! A request to a venue, and its JSON.
//!
//! A host of an earlier version reads only `operation`. So what that cannot express travels as
//! `typed`, beside the nearest thing that such a host understands.

mod arguments;

pub use arguments::*;

use crate::command::Command;
use crate::entity::fields_of;
use crate::inspect::{Search, Subject};
use crate::state_table::{StateTable, TableName};
use serde::{Deserialize, Serialize, Serializer};

/// A request to a venue. It has no `Debug`, because it can contain secrets.
#[derive(Clone, Deserialize)]
#[serde(from = "Wire<String, Caller, Operation>")]
pub struct Request {
    /// Makes retries of a command safe: 1 to 64 printable ASCII characters.
    pub id: String,
    /// The caller chose the id, so this may be a retry.
    pub is_id_given: bool,
    /// Who sends it.
    pub caller: Caller,
    /// Validate and preview the command, but log nothing.
    pub dry_run: bool,
    /// What to do.
    pub operation: Operation,
}

/// The content of a request.
#[derive(Clone, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Operation {
    /// Changes the exchange.
    Command(Command),
    /// Reads it, and sees every command that was confirmed before.
    Query(Query),
    /// Reads a table of the trading state.
    Show(StateTable, Paging),
    /// Reads a page of the export. An earlier host returns all of it.
    Export(ExportPage),
    /// A line as a person has typed it.
    Words(String),
    /// A read that covers all partitions. An earlier host rejects it.
    Venue(Box<Self>),
}

/// An operation that partition 1 passes on to another partition. It travels as a line, which an
/// earlier host rejects.
#[doc(hidden)]
#[derive(Clone, Deserialize, Serialize)]
pub struct Relay {
    pub partition: u8,
    pub operation: Operation,
}

impl Relay {
    const PREFIX: &str = "relay ";

    /// `None`: the line is something else.
    pub fn parse(line: &str) -> Option<Self> {
        serde_json::from_str(line.strip_prefix(Self::PREFIX)?).ok()
    }

    /// What to send to partition 1.
    pub fn wrap(&self) -> Operation {
        Operation::Words(format!("{}{}", Self::PREFIX, serde_json::json!(self)))
    }
}

/// Selects a page of an export. All its pages have the state of one moment.
#[derive(Clone, Deserialize, Serialize)]
pub struct ExportPage {
    /// `limit` counts tables.
    pub paging: Paging,
    /// It has the tables `balance`.
    pub has_balances: bool,
}

#[derive(Deserialize, Serialize)]
struct Wire<I, C, O> {
    id: I,
    is_id_given: bool,
    caller: C,
    dry_run: bool,
    operation: O,
    #[serde(skip_serializing_if = "Option::is_none")]
    typed: Option<O>,
}

impl Request {
    /// A request with this id, or else with a random one.
    pub fn new(id: Option<String>, caller: Caller, operation: Operation) -> Self {
        Self {
            is_id_given: id.is_some(),
            id: id.unwrap_or_else(crate::secrets::random_id),
            caller,
            dry_run: false,
            operation,
        }
    }

    /// Whether it can change the exchange.
    pub fn is_command(&self) -> bool {
        !self.dry_run && self.operation.is_command()
    }
}

impl Operation {
    /// Whether it is a read of which each partition has only a part. Unless the caller names a
    /// partition, it covers all. Links and audit trails are those of one partition.
    pub fn covers_venue_by_default(&self) -> bool {
        let is_shared = |table: &str| table.split_whitespace().next() != Some("links");
        match self {
            Self::Show(table, _) => table.name != TableName::Links,
            Self::Export(page) => page.has_balances,
            Self::Query(
                Query::Show(table, _)
                | Query::Search(Search { subject: Subject::State(table), .. }),
            ) => is_shared(table),
            Self::Query(query) => {
                matches!(query, Query::Export | Query::Ledger(_) | Query::Request(_))
            }
            Self::Words(line) => line.trim_start().strip_prefix("show ").is_some_and(is_shared),
            Self::Command(_) | Self::Venue(_) => false,
        }
    }

    fn is_command(&self) -> bool {
        match self {
            Self::Command(_) => true,
            Self::Words(line) => match Relay::parse(line) {
                Some(relay) => relay.operation.is_command(),
                None => !crate::words::is_unlogged(line),
            },
            _ => false,
        }
    }

    /// What a host of an earlier version gets in its place; `None`: it knows this form.
    fn for_earlier_hosts(&self) -> Option<Self> {
        Some(match self {
            Self::Command(command) => {
                // Without its arguments, the line is rejected.
                Self::Words(command.command_line()?.unwrap_or_else(|_| command.name().into()))
            }
            Self::Show(table, paging) => {
                Self::Query(Query::Show(table.command_line(), paging.clone()))
            }
            Self::Export(_) => Self::Query(Query::Export),
            Self::Query(_) | Self::Words(_) | Self::Venue(_) => return None,
        })
    }
}

impl Command {
    /// The line as which a host of an earlier version takes it; `None`: it needs none. The error
    /// says why no line can express it.
    pub fn command_line(&self) -> Option<Result<String, &'static str>> {
        let arguments = match self {
            Self::CancelOrder(cancel) => vec![cancel.order_id.to_string()],
            Self::Uncross(uncross) => vec![uncross.instrument.clone(), uncross.price.clone()],
            Self::Reopen(_) => return Some(Ok(self.name().into())),
            Self::Resume(resume) => vec![resume.instrument.clone()],
            Self::Approve(it) | Self::Reject(it) => vec![it.approval.to_string()],
            Self::Reverse(entry) => {
                let mut fields = fields_of(entry);
                let text = |value: &serde_json::Value| value.as_str().unwrap_or("").to_owned();
                let first = ["kind", "amount", "asset"].map(|name| fields.remove(name));
                let options = fields.iter().map(|(name, value)| format!("{name}={}", text(value)));
                first.iter().flatten().map(text).chain(options).collect()
            }
            _ => return None,
        };
        let is_word = |word: &String| !word.is_empty() && !word.contains(char::is_whitespace);
        Some(match arguments.iter().all(is_word) {
            true => Ok(format!("{} {}", self.name(), arguments.join(" "))),
            false => Err("a value is empty or has a space"),
        })
    }
}

impl Serialize for Request {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { id, is_id_given, caller, dry_run, operation } = self;
        let earlier = operation.for_earlier_hosts();
        let typed = earlier.is_some().then_some(operation);
        let operation = earlier.as_ref().unwrap_or(operation);
        Wire { id, is_id_given: *is_id_given, caller, dry_run: *dry_run, operation, typed }
            .serialize(serializer)
    }
}

impl From<Wire<String, Caller, Operation>> for Request {
    fn from(wire: Wire<String, Caller, Operation>) -> Self {
        let Wire { id, is_id_given, caller, dry_run, operation, typed } = wire;
        Self { id, is_id_given, caller, dry_run, operation: typed.unwrap_or(operation) }
    }
}
