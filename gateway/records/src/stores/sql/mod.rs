//! SQL that follows from the tables of `facts/tables.rs`, for PostgreSQL and SQLite.

pub mod postgres;
pub mod sqlite;

use crate::facts::tables::{
    ALL, AUDIT, AUDIT_CHANGES, BOOKINGS, Column, FEE_ASSET, Kind, Merge, Table,
};
use std::fmt::Write as _;

/// Version of the tables. Each higher one needs a step in `migration`.
pub const VERSION: i64 = 3;

/// Position and version, and what was refused.
const OWN: &str = "
CREATE TABLE progress (
    one INTEGER PRIMARY KEY CHECK (one = 1), version BIGINT NOT NULL, position BIGINT NOT NULL);
CREATE TABLE set_aside (
    after_seq BIGINT PRIMARY KEY, to_seq BIGINT NOT NULL, reason TEXT NOT NULL, table_rows TEXT NOT NULL);
";

/// For questions about a member, and about the time of something.
const INDEXES: &str = "
CREATE INDEX orders_of_session ON orders (session, order_id);
CREATE INDEX fills_of_account ON fills (account, trade_id);
CREATE INDEX ledger_of_account ON ledger (account, asset);
";
const ORDERS_OF_ACCOUNT: &str =
    "CREATE INDEX IF NOT EXISTS orders_of_account ON orders (account, order_id);";

/// SQLite's type for a sum. Unlike INTEGER, it does not turn a number in text into a float.
const SQLITE_SUM: &str = "BLOB";

/// How the two differ.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// Tables by day are divided into partitions.
    Postgres,
    /// A file.
    Sqlite,
}

/// What a database with tables of this version needs; 0: it has none.
///
/// # Errors
/// A newer program has written it.
pub fn missing(dialect: Dialect, version: i64) -> Result<String, String> {
    match version {
        0 => Ok(create(dialect)),
        VERSION => Ok(String::new()),
        older if older < VERSION => {
            let steps: String = (older + 1..=VERSION).map(|to| migration(dialect, to)).collect();
            Ok(format!("{steps}UPDATE progress SET version = {VERSION};"))
        }
        _ => Err(format!(
            "its tables have version {version}, and this program knows up to {VERSION}: use the newer \
             release of portcullis-records"
        )),
    }
}

/// What leads to this version from the one before.
fn migration(dialect: Dialect, version: i64) -> String {
    if version == 2 {
        return create_tables(dialect, &[&AUDIT, &AUDIT_CHANGES, &BOOKINGS]);
    }
    let volume = volume_view(dialect);
    let mut sql =
        format!("ALTER TABLE fills ADD COLUMN {FEE_ASSET} TEXT;{ORDERS_OF_ACCOUNT}{volume}");
    if dialect == Dialect::Sqlite {
        // Stored values stay as they are, so the tables need not be copied, and keep the users' indexes.
        sql += "PRAGMA writable_schema = ON;";
        for Table { name: table, columns, .. } in ALL {
            for Column { name, .. } in columns.iter().filter(|column| column.kind == Kind::Sum) {
                let _ = write!(
                    sql,
                    "UPDATE sqlite_master SET sql = replace(sql, ' {name} INTEGER', ' {name} {SQLITE_SUM}') \
                     WHERE type = 'table' AND name = '{table}';"
                );
            }
        }
        sql += "PRAGMA writable_schema = RESET;";
    }
    sql
}

fn create(dialect: Dialect) -> String {
    let (sql, views) = (create_tables(dialect, &ALL), views().to_owned() + &volume_view(dialect));
    format!(
        "{OWN}{sql}{INDEXES}{ORDERS_OF_ACCOUNT}{views}INSERT INTO progress VALUES (1, {VERSION}, 0);"
    )
}

/// Creates or replaces this view. The views of users that depend on it stay.
fn volume_view(dialect: Dialect) -> String {
    let create = match dialect {
        Dialect::Postgres => "CREATE OR REPLACE",
        Dialect::Sqlite => "DROP VIEW IF EXISTS volume_by_member; CREATE",
    };
    format!("{create}\n{}", include_str!("volume_by_member.sql"))
}

fn create_tables(dialect: Dialect, tables: &[&Table]) -> String {
    let mut sql = String::new();
    for table in tables {
        let is_divided = dialect == Dialect::Postgres && table.by_day;
        let _ = write!(sql, "CREATE TABLE {} (", table.name);
        for column in table.columns {
            let kind = match (column.kind, dialect) {
                (Kind::Text, _) => "TEXT",
                (Kind::Sum, Dialect::Postgres) => "NUMERIC(39)",
                (Kind::Sum, Dialect::Sqlite) => SQLITE_SUM,
                (Kind::Number, Dialect::Sqlite) => "INTEGER",
                (Kind::Number, Dialect::Postgres) => "BIGINT",
            };
            let _ = write!(sql, "{} {kind}, ", column.name);
        }
        // The key of a divided table must have what divides it.
        let (more, divided) =
            if is_divided { (", time_ns", " PARTITION BY RANGE (time_ns)") } else { ("", "") };
        let _ = writeln!(sql, "PRIMARY KEY ({}{more})){divided};", key(table));
    }
    sql
}

/// A migration leaves them alone, because the views of users may depend on them.
fn views() -> &'static str {
    include_str!("views.sql")
}

fn key(table: &Table) -> String {
    let names = table.columns.iter().take(table.keys()).map(|column| column.name);
    names.collect::<Vec<_>>().join(", ")
}

/// The columns, with commas.
pub fn columns(table: &Table) -> String {
    table.columns.iter().map(|column| column.name).collect::<Vec<_>>().join(", ")
}

/// What follows an INSERT of a row whose key may exist. `least` and `greatest` are the names of these
/// functions.
pub fn on_conflict(table: &Table, functions: (&str, &str)) -> String {
    merge(table, functions, |old, new| format!("{old} + {new}"))
}

/// The same with another expression for a sum.
fn merge(table: &Table, (least, greatest): (&str, &str), add: fn(&str, &str) -> String) -> String {
    if table.is_log() {
        return String::new();
    }
    let of = |name: &str, how: Merge| {
        let (old, new) = (format!("{}.{name}", table.name), format!("excluded.{name}"));
        let merged = match how {
            Merge::Key => return None,
            Merge::First => format!("COALESCE({old}, {new})"),
            Merge::Last => format!("COALESCE({new}, {old})"),
            Merge::Add => add(&old, &new),
            Merge::Least => format!("{least}({old}, {new})"),
            Merge::Greatest => format!("{greatest}({old}, {new})"),
        };
        Some(format!("{name} = {merged}"))
    };
    let set = table.columns.iter().filter_map(|column| of(column.name, column.merge));
    let set = set.collect::<Vec<_>>().join(", ");
    format!(" ON CONFLICT ({}) DO UPDATE SET {set}", key(table))
}

/// Deletes what is older than `before`. Balances, positions, open orders and candles of a minute and longer
/// stay. In PostgreSQL the tables by day lose their partitions instead.
pub fn forget(dialect: Dialect, before: u64) -> String {
    let mut sql = format!(
        "DELETE FROM orders WHERE changed_ns < {before} AND status NOT IN ('New', 'PartiallyFilled');
         DELETE FROM candles WHERE seconds < 60 AND begins_ns < {before};"
    );
    if dialect == Dialect::Sqlite {
        for table in ALL.iter().filter(|table| table.by_day) {
            let _ = write!(sql, "DELETE FROM {} WHERE time_ns < {before};", table.name);
        }
    }
    sql
}
