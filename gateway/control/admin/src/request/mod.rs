//! A request to a venue, and its JSON.

mod arguments;

pub use arguments::*;

use crate::command::Command;
use crate::inspect::{Search, Subject};
use crate::state_table::{StateTable, TableName};
use serde::{Deserialize, Serialize};

/// A request to a venue. It has no `Debug`, because it can contain secrets.
#[derive(Clone, Deserialize, Serialize)]
pub struct Request {
    /// Makes retries of a command safe: 1 to 64 printable ASCII characters.
    pub id: String,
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
    /// Reads a page of the export.
    Export(ExportPage),
    /// A line as a person has typed it.
    Words(String),
    /// A read that covers all partitions.
    Venue(Box<Self>),
}

/// An operation that partition 1 passes on to another partition. It travels as a line.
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

impl Request {
    /// A request with this id, or else with a random one.
    pub fn new(id: Option<String>, caller: Caller, operation: Operation) -> Self {
        Self { id: id.unwrap_or_else(crate::secrets::random_id), caller, dry_run: false, operation }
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
}
