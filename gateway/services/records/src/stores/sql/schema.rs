//! Creates the tables. Next: `indexes.rs`, `views.rs`, and `upgrade/` for an earlier version.

use super::layout::shown_tables;
use super::{access, indexes, views};
use crate::config::Layout;
use crate::database::{Database, Dialect, key_list};
use crate::facts::stored::{FILLS_STORED, ORDERS_STORED, SESSION_ACCOUNTS};
use crate::facts::table::{Column, Kind, Table, table};
use crate::facts::tables;
use crate::failure::Failure;
use crate::stores::lost::{LOST_FILLS, LOST_REQUESTS, LOST_TRANSFERS};

/// Version of the tables. Raise it with each new table, column or view.
pub const VERSION: i64 = 6;

/// SQLite's type for a sum. Unlike INTEGER, it does not turn a number in text into a float.
pub(crate) const SQLITE_SUM: &str = "BLOB";

const PROGRESS: &str = "CREATE TABLE progress (
    one INTEGER PRIMARY KEY CHECK (one = 1), version BIGINT NOT NULL, position BIGINT NOT NULL);
INSERT INTO progress VALUES (1, 0, 0);";
/// Name and type of the columns that later versions have added.
const PROGRESS_COLUMNS: [(&str, &str); 10] = [
    ("time_ns", "BIGINT"),
    ("history", "TEXT"),
    // Rows are complete from this time on. Null: an earlier version may have deleted movements.
    ("kept_from_ns", "BIGINT"),
    // The result of the last reconciliation.
    ("differences", "BIGINT NOT NULL DEFAULT 0"),
    // Orders have their list and terms from this time on.
    ("lists_from_ns", "BIGINT"),
    // A version before 5 has recorded days, which may lack their ends.
    ("is_migrated", "BIGINT NOT NULL DEFAULT 0"),
    // A database that was compact in version 5 lacks this column and the following ones.
    ("is_compact", "BIGINT NOT NULL DEFAULT 0"),
    // The position of `backfill.rs`.
    ("backfill_order_id", "BIGINT"),
    ("backfill_trade_id", "BIGINT"),
    ("backfill_exec_id", "BIGINT"),
];

table! {
    /// Dead letters: the rows of a batch that the database has rejected, as JSON.
    pub(super) static SET_ASIDE = "set_aside", by_day: false;
    struct DeadLetter {
        after_seq: u64 = Key,
        to_seq: u64 = First,
        reason: String = First,
        table_rows: String = First,
    }
}

table! {
    /// The rows before those, if the batch was very large.
    pub(super) static SET_ASIDE_PARTS = "set_aside_parts", by_day: false;
    struct DeadLetterPart {
        after_seq: u64 = Key,
        part: u64 = Key,
        table_rows: String = First,
    }
}

table! {
    /// Commands that were never recorded.
    pub(crate) static GAPS = "gaps", by_day: false;
    struct Gap {
        after_seq: u64 = Key,
        to_seq: u64 = First,
        after_ns: u64 = First,
        to_ns: u64 = First,
    }
}

/// The version of the tables in a database; 0: there are none.
pub(crate) fn version(database: &mut dyn Database) -> Result<i64, Failure> {
    if database.columns_of("progress")?.is_empty() {
        return Ok(0);
    }
    match database.one("SELECT version FROM progress")? {
        Some((version,)) if version <= VERSION => Ok(version),
        Some((version,)) => Err(Failure::Away(format!(
            "its tables have version {version}, and this program knows up to {VERSION}\n  fix: use \
             the newer release of portcullis-records"
        ))),
        None => Err(Failure::Away("its table `progress` is empty".into())),
    }
}

/// Keeps all other writers waiting until the transaction ends. Returns the layout, which one of
/// them may have changed.
pub(super) fn take_turn(database: &mut dyn Database) -> Result<Layout, Failure> {
    database.execute("UPDATE progress SET position = position")?;
    Layout::of(database, VERSION)
}

/// Creates everything in an empty database, within a transaction.
pub(super) fn create(database: &mut dyn Database, layout: Layout) -> Result<(), Failure> {
    let dialect = database.dialect();
    database.execute(PROGRESS)?;
    extend_progress(database)?;
    untyped_tables(layout).try_for_each(|table| add_missing(database, table))?;
    if layout == Layout::Compact {
        create_typed_tables(database)?;
        for (name, query) in views::of_compact_layout(dialect) {
            views::replace(database, name, &query)?;
            access::secure(database, name)?;
        }
    }
    indexes::statements(layout, dialect).try_for_each(|sql| database.execute(&sql))?;
    for (name, query) in views::derived_for(layout, dialect) {
        views::replace(database, name, &query)?;
    }
    set_layout(database, layout)?;
    set_version(database)
}

/// Adds the columns that `progress` lacks.
pub(crate) fn extend_progress(database: &mut dyn Database) -> Result<(), Failure> {
    let existing = database.columns_of("progress")?;
    for (name, kind) in PROGRESS_COLUMNS {
        if !existing.iter().any(|column| column == name) {
            database.execute(&format!("ALTER TABLE progress ADD COLUMN {name} {kind}"))?;
        }
    }
    database.execute("UPDATE progress SET kept_from_ns = 0, lists_from_ns = 0 WHERE position = 0")
}

/// What readers see in both layouts: the tables of `facts/tables.rs`, and those of the store itself.
pub(super) fn readable_tables() -> impl Iterator<Item = &'static Table> {
    common_tables().chain(shown_tables())
}

fn common_tables() -> impl Iterator<Item = &'static Table> {
    let own = [&SET_ASIDE, &SET_ASIDE_PARTS, &GAPS, &LOST_FILLS, &LOST_TRANSFERS, &LOST_REQUESTS];
    let is_common = |table: &&Table| shown_tables().iter().all(|shown| shown.name != table.name);
    tables::all().filter(is_common).chain(own)
}

/// The tables of a layout, except for those of [`create_typed_tables`].
pub(crate) fn untyped_tables(layout: Layout) -> impl Iterator<Item = &'static Table> {
    let own = match layout {
        Layout::Plain => shown_tables().to_vec(),
        Layout::Compact => vec![layout.executions(), layout.ledger()],
    };
    common_tables().chain(own).chain([layout.planned_days(), &SESSION_ACCOUNTS])
}

/// Creates `orders_stored` and `fills_stored`, whose columns are as narrow as their values.
pub(super) fn create_typed_tables(database: &mut dyn Database) -> Result<(), Failure> {
    let dialect = database.dialect();
    let of_fills = match dialect {
        // A key would need the time, and its index three times the space.
        Dialect::Postgres => ") PARTITION BY RANGE (time_ns)",
        Dialect::Sqlite => ", PRIMARY KEY (trade_id, side))",
    };
    for (typed, end) in [(&ORDERS_STORED, ", PRIMARY KEY (order_id))"), (&FILLS_STORED, of_fills)] {
        let column = |(column, kind): (&Column, &&str)| match dialect {
            Dialect::Postgres => format!("{} {kind}", column.name),
            Dialect::Sqlite => definition(column, dialect),
        };
        let columns = Vec::from_iter(typed.table.columns.iter().zip(typed.types).map(column));
        database.execute(&format!(
            "CREATE TABLE {} ({}{end}",
            typed.table.name,
            columns.join(", ")
        ))?;
    }
    if dialect == Dialect::Postgres {
        // Otherwise no row of a table without a key can be deleted while it is published.
        database.execute("ALTER TABLE fills_stored REPLICA IDENTITY FULL")?;
    }
    Ok(())
}

pub(crate) fn set_version(database: &mut dyn Database) -> Result<(), Failure> {
    database.execute(&format!("UPDATE progress SET version = {VERSION}"))
}

pub(super) fn set_layout(database: &mut dyn Database, layout: Layout) -> Result<(), Failure> {
    database.execute(&format!(
        "UPDATE progress SET is_compact = {}",
        u8::from(layout == Layout::Compact)
    ))
}

/// Creates a table, or adds the columns that it lacks.
pub(crate) fn add_missing(database: &mut dyn Database, table: &Table) -> Result<(), Failure> {
    let name = table.name;
    let dialect = database.dialect();
    let existing = database.columns_of(table.name)?;
    let missing = table.columns.iter().filter(|it| !existing.iter().any(|name| name == it.name));
    let mut definitions = missing.map(|column| definition(column, dialect));
    if !existing.is_empty() {
        return definitions
            .try_for_each(|it| database.execute(&format!("ALTER TABLE {name} ADD COLUMN {it}")));
    }
    let columns = definitions.collect::<Vec<_>>().join(", ");
    let key = key_list(table);
    database.execute(&match dialect == Dialect::Postgres && table.by_day {
        // The key of a partitioned table must have what divides it.
        true => format!(
            "CREATE TABLE {name} ({columns}, PRIMARY KEY ({key}, time_ns)) PARTITION BY RANGE (time_ns)"
        ),
        false => format!("CREATE TABLE {name} ({columns}, PRIMARY KEY ({key}))"),
    })
}

fn definition(column: &Column, dialect: Dialect) -> String {
    let kind = match (column.kind, dialect) {
        (Kind::Text, _) => "TEXT",
        (Kind::Sum, Dialect::Postgres) => "NUMERIC(39)",
        (Kind::Sum, Dialect::Sqlite) => SQLITE_SUM,
        (Kind::Number, Dialect::Sqlite) => "INTEGER",
        // As in the compact layout's view, so that a conversion keeps the views on top of it.
        (Kind::Number, Dialect::Postgres) if column.name == "is_sealed" => "INTEGER",
        (Kind::Number, Dialect::Postgres) => "BIGINT",
    };
    format!("{} {kind}", column.name)
}
