//! SQL that follows from the tables of `facts/tables.rs`, for PostgreSQL and SQLite.

pub mod postgres;
pub mod sqlite;

use crate::facts::tables::{ALL, AUDIT, AUDIT_CHANGES, BOOKINGS, Kind, Merge, Table};
use std::fmt::Write as _;

/// Version of the tables. Each higher one needs an entry in `MIGRATIONS`.
pub const VERSION: i64 = 2;

/// The tables that each version after the first has added.
static MIGRATIONS: [&[&Table]; VERSION as usize - 1] = [&[&AUDIT, &AUDIT_CHANGES, &BOOKINGS]];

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
            let steps = MIGRATIONS.iter().skip(older as usize - 1).copied();
            let steps: String = steps.map(|tables| create_tables(dialect, tables)).collect();
            Ok(format!("{steps}UPDATE progress SET version = {VERSION};"))
        }
        _ => Err(format!(
            "its tables have version {version}, and this program knows up to {VERSION}: use the newer \
             release of portcullis-records"
        )),
    }
}

fn create(dialect: Dialect) -> String {
    let sql = create_tables(dialect, &ALL);
    format!("{OWN}{sql}{INDEXES}{}INSERT INTO progress VALUES (1, {VERSION}, 0);", views())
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
                (Kind::Sum | Kind::Number, Dialect::Sqlite) => "INTEGER",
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
pub fn on_conflict(table: &Table, (least, greatest): (&str, &str)) -> String {
    if table.is_log() {
        return String::new();
    }
    let of = |name: &str, how: Merge| {
        let (old, new) = (format!("{}.{name}", table.name), format!("excluded.{name}"));
        let merged = match how {
            Merge::Key => return None,
            Merge::First => format!("COALESCE({old}, {new})"),
            Merge::Last => format!("COALESCE({new}, {old})"),
            Merge::Add => format!("{old} + {new}"),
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
