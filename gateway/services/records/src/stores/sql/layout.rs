//! The two layouts of a database, and the tables in which each stores its rows.
//!
//! Readers see the same five names with the same columns in both. In the plain layout they are
//! tables. In the compact one they are views of the tables in `facts/stored.rs`.

use crate::config::Layout;
use crate::database::Database;
use crate::facts::codes::STATUSES;
use crate::facts::plain::PLAIN_ORDERS;
use crate::facts::stored::{
    EXECUTIONS_STORED, FILLS_STORED, LEDGER_STORED, ORDERS_STORED, TRADING_DAYS_STORED,
};
use crate::facts::table::{Column, Kind, Merge, Table};
use crate::facts::tables::{EXECUTIONS, FILLS, LEDGER, TRADING_DAYS};
use crate::failure::Failure;
use std::sync::LazyLock;

static PLAIN_FILLS: LazyLock<Table> = LazyLock::new(|| extended(&FILLS, &["web_order_id"]));
static PLAIN_TRADING_DAYS: LazyLock<Table> =
    LazyLock::new(|| extended(&TRADING_DAYS, &["is_sealed", "last_seq", "accounts"]));
static PLANNED_DAYS: Table = Table { name: "planned_days", ..TRADING_DAYS };

/// The relations whose kind depends on the layout, with the columns that readers see.
pub(crate) fn shown_tables() -> [&'static Table; 5] {
    [&PLAIN_ORDERS.table, &PLAIN_FILLS, &EXECUTIONS, &LEDGER, &PLAIN_TRADING_DAYS]
}

/// A table with further number columns, which only a database has.
fn extended(table: &Table, names: &[&'static str]) -> Table {
    let own = table.columns.iter().map(|column| Column { ..*column });
    let added = names.iter().map(|name| Column { name, kind: Kind::Number, merge: Merge::First });
    Table { columns: Vec::from_iter(own.chain(added)).leak(), ..*table }
}

impl Layout {
    /// The layout of a database whose tables have this version.
    pub(crate) fn of(database: &mut dyn Database, version: i64) -> Result<Self, Failure> {
        let is_compact = match version {
            ..=4 => false,
            5 => true,
            // Where `progress` lacks the column, the name refers to the outer query's.
            _ => {
                let sql =
                    "SELECT (SELECT is_compact FROM progress) FROM (SELECT 1 AS is_compact) absent";
                database.one(sql)? == Some((true,))
            }
        };
        Ok(if is_compact { Self::Compact } else { Self::Plain })
    }

    /// SQL for the row of `progress`, unless a conversion has changed the layout.
    pub(super) fn is_unchanged(self) -> &'static str {
        match self {
            Self::Plain => "is_compact = 0",
            Self::Compact => "true",
        }
    }

    pub(crate) fn orders(self) -> &'static Table {
        match self {
            Self::Plain => &PLAIN_ORDERS.table,
            Self::Compact => &ORDERS_STORED.table,
        }
    }

    pub(crate) fn fills(self) -> &'static Table {
        match self {
            Self::Plain => &PLAIN_FILLS,
            Self::Compact => &FILLS_STORED.table,
        }
    }

    /// The compact layout has no rows here for new orders and trades.
    pub(super) fn executions(self) -> &'static Table {
        match self {
            Self::Plain => &EXECUTIONS,
            Self::Compact => &EXECUTIONS_STORED.table,
        }
    }

    /// The compact layout has no rows here for trades and their fees.
    pub(crate) fn ledger(self) -> &'static Table {
        match self {
            Self::Plain => &LEDGER,
            Self::Compact => &LEDGER_STORED,
        }
    }

    /// The planned ends of trading days. `trading_days` follows from them and from `day_ends`.
    pub(super) fn planned_days(self) -> &'static Table {
        match self {
            Self::Plain => &PLANNED_DAYS,
            Self::Compact => &TRADING_DAYS_STORED,
        }
    }

    /// The tables that PostgreSQL partitions by time.
    pub(super) fn partitioned(self) -> [&'static str; 3] {
        [self.fills().name, self.executions().name, self.ledger().name]
    }

    /// SQL for a status in [`Self::orders`].
    pub(super) fn status(self, name: &str) -> String {
        match self {
            Self::Plain => format!("'{name}'"),
            Self::Compact => STATUSES.code(name).to_string(),
        }
    }

    /// SQL for the rows of [`Self::orders`] that can still trade.
    pub(super) fn is_open(self) -> String {
        format!("status IN ({}, {})", self.status("New"), self.status("PartiallyFilled"))
    }
}
