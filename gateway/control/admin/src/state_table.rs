//! Selects a table of the trading state: the words after `show`.

use serde::{Deserialize, Serialize};
use serde_json::json;

const FIX: &str = "use show instruments, sessions, firms, accounts, fees, links, transfers, approvals, holds, balances, positions or orders; \
                   the last four take FIRM/ACCOUNT, orders also a COMPID, and approvals `decided`";

/// A table, or a part of it.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct StateTable {
    /// The table.
    pub name: TableName,
    /// An account as `FIRM/NAME`, or what else the table is filtered by.
    pub filter: Option<String>,
}

/// A table of the trading state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum TableName {
    Instruments,
    Sessions,
    Firms,
    Fees,
    Links,
    Transfers,
    Approvals,
    Accounts,
    Holds,
    Balances,
    Positions,
    Orders,
}

impl TableName {
    /// The word after `show`.
    pub fn word(self) -> String {
        json!(self).as_str().unwrap_or_default().into()
    }
}

impl StateTable {
    /// # Errors
    /// The words name no table.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut arguments = text.split_whitespace();
        let name = arguments.next().and_then(|name| TableName::deserialize(json!(name)).ok());
        let table = name.map(|name| Self { name, filter: arguments.next().map(Into::into) });
        table.filter(|_| arguments.next().is_none()).ok_or_else(|| not_a_table(text))
    }

    /// The reverse.
    pub fn command_line(&self) -> String {
        let filter = self.filter.as_ref().map_or(String::new(), |filter| format!(" {filter}"));
        self.name.word() + &filter
    }

    /// The error for a table that does not take its filter.
    pub fn wrong_filter(&self) -> String {
        not_a_table(&self.command_line())
    }
}

fn not_a_table(command_line: &str) -> String {
    format!("\"show {command_line}\" is not a command: {FIX}")
}
