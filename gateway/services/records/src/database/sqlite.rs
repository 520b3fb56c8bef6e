//! SQLite: a file, without any set-up. An amount beyond 64 bits is stored as text.

use crate::database::{Arrival, Database, Dialect, on_conflict_keeping, parse_cell};
use crate::facts::encoding::Encode;
use crate::facts::table::{Column, Kind, Merge, Table};
use crate::facts::{Row, Value};
use crate::failure::Failure;
use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use rusqlite::config::DbConfig;
use rusqlite::functions::{Aggregate, Context, FunctionFlags};
use rusqlite::types::{Assign, ValueRef};
use rusqlite::{Connection, ErrorCode, FileControl, OpenFlags, ToSql, params_from_iter};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::time::Duration;

/// More than there are INSERTs, so that none is prepared twice.
const STATEMENTS_CACHED: usize = 96;
/// Of the writer. A commit that changes more pages writes some of them several times.
const CACHE_KIB: i64 = 64 << 10;

/// The columns that a merge leaves out, in each attempt. SQLite rewrites the index of every column
/// that is assigned, also if its value stays. So a row goes to the next attempt only if it changes
/// one of them. Of an order's columns that can change, only the ClOrdID has an index.
const KEPT_COLUMNS: [fn(&Column) -> bool; 3] = [
    |column| column.merge == Merge::First || column.name.ends_with("cl_ord_id"),
    |column| column.merge == Merge::First,
    |_| false,
];

pub(crate) struct Sqlite(Connection);

impl Sqlite {
    /// Opens the file for writing, and creates it if it is missing.
    pub(crate) fn create(path: &Path) -> Result<Self, Failure> {
        let database = Self::with(path, OpenFlags::default())?;
        // Readers and this writer do not wait for each other.
        database.0.pragma_update(None, "journal_mode", "WAL")?;
        database.0.pragma_update(None, "synchronous", "NORMAL")?;
        // A negative size is in KiB.
        database.0.pragma_update(None, "cache_size", -CACHE_KIB)?;
        // In a folder that is read-only to it, a reader needs the -wal and -shm files to exist.
        database.0.file_control(Some("main"), FileControl::PersistWal(&mut 1))?;
        // Only the holder of the lock knows that the WAL belongs to this file (`sqlite_file.rs`).
        database.0.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, true)?;
        Ok(database)
    }

    pub(crate) fn read_only(path: &Path) -> Result<Self, Failure> {
        Self::with(path, OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX)
    }

    /// The file alone, read-only and without locks.
    pub(crate) fn without_wal(path: &Path) -> Result<Self, Failure> {
        let path = percent_encode(path.as_os_str().as_bytes(), NON_ALPHANUMERIC);
        let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_URI;
        Self::with(format!("file:{path}?immutable=1").as_ref(), flags)
    }

    /// Reads every page, and describes the first fault.
    pub(crate) fn damage(&self) -> Result<Option<String>, Failure> {
        use ErrorCode::{DatabaseCorrupt, NotADatabase};
        match self.0.query_row("PRAGMA quick_check(1)", [], |row| row.get::<_, String>(0)) {
            Ok(found) => Ok(found.lines().last().filter(|line| *line != "ok").map(Into::into)),
            Err(error)
                if matches!(error.sqlite_error_code(), Some(DatabaseCorrupt | NotADatabase)) =>
            {
                Ok(Some(error.to_string()))
            }
            Err(error) => Err(error.into()),
        }
    }

    fn with(path: &Path, flags: OpenFlags) -> Result<Self, Failure> {
        let connection = Connection::open_with_flags(path, flags)?;
        connection.set_prepared_statement_cache_capacity(STATEMENTS_CACHED);
        let flags = FunctionFlags::SQLITE_DETERMINISTIC;
        connection.create_scalar_function("exact_sum", 2, flags, |terms| {
            add(add(0, terms.get_raw(0))?, terms.get_raw(1)).map(Value::Int)
        })?;
        connection.create_aggregate_function("exact_total", 1, flags, ExactTotal)?;
        Ok(Self(connection))
    }

    fn insert_each(
        &mut self,
        table: &Table,
        rows: impl Iterator<Item = impl AsRef<[Value]>>,
        arrival: Arrival,
    ) -> Result<(), Failure> {
        let name = table.name;
        let columns = table.column_list();
        let places = vec!["?"; table.columns.len()].join(", ");
        let merge = |is_kept| on_conflict_keeping(table, Dialect::Sqlite, arrival, is_kept);
        let mut merges = Vec::from(KEPT_COLUMNS.map(merge));
        merges.dedup();
        let mut attempts = Vec::new();
        for merge in merges {
            let sql = format!("INSERT INTO {name} ({columns}) VALUES ({places}){merge}");
            attempts.push(self.0.prepare_cached(&sql)?);
        }
        for row in rows {
            for attempt in &mut attempts {
                if attempt.execute(params_from_iter(row.as_ref()))? > 0 {
                    break;
                }
            }
        }
        Ok(())
    }
}

struct ExactTotal;

impl Aggregate<i128, Value> for ExactTotal {
    fn init(&self, _: &mut Context<'_>) -> rusqlite::Result<i128> {
        Ok(0)
    }

    fn step(&self, term: &mut Context<'_>, total: &mut i128) -> rusqlite::Result<()> {
        add(*total, term.get_raw(0)).map(|sum| *total = sum)
    }

    fn finalize(&self, _: &mut Context<'_>, total: Option<i128>) -> rusqlite::Result<Value> {
        Ok(total.map_or(Value::Null, Value::Int))
    }
}

fn add(sum: i128, term: ValueRef<'_>) -> rusqlite::Result<i128> {
    let term = crate::facts::table::Cell::from_value(value(term));
    let sum = term.and_then(|term| sum.checked_add(term));
    sum.ok_or_else(|| rusqlite::Error::UserFunctionError("not an amount".into()))
}

fn value(cell: ValueRef<'_>) -> Value {
    match cell {
        ValueRef::Integer(number) => number.into(),
        // Earlier versions have left floats where a sum was above 92 billion.
        ValueRef::Real(rounded) => Value::Int(rounded as i128),
        ValueRef::Text(text) | ValueRef::Blob(text) => {
            Value::Text(String::from_utf8_lossy(text).into_owned())
        }
        ValueRef::Null => Value::Null,
    }
}

impl From<rusqlite::Error> for Failure {
    fn from(error: rusqlite::Error) -> Self {
        let is_rejected = matches!(
            error.sqlite_error_code(),
            Some(ErrorCode::ConstraintViolation | ErrorCode::TypeMismatch | ErrorCode::TooBig)
        );
        let why = error.to_string();
        if is_rejected { Self::Refused(why) } else { Self::Away(why) }
    }
}

impl ToSql for Value {
    fn to_sql(&self, target: Assign) -> rusqlite::Result<()> {
        match self {
            Self::Null => target.assign_null(),
            Self::Int(number) => match i64::try_from(*number) {
                Ok(number) => target.assign_int(number),
                Err(_) => number.to_string().into_sql(target),
            },
            Self::Text(text) => text.to_sql(target),
        }
    }
}

impl Database for Sqlite {
    fn dialect(&self) -> Dialect {
        Dialect::Sqlite
    }

    fn set_timeout(&mut self, timeout: Duration) -> Result<(), Failure> {
        Ok(self.0.busy_timeout(timeout)?)
    }

    fn execute(&mut self, sql: &str) -> Result<(), Failure> {
        Ok(self.0.execute_batch(sql)?)
    }

    fn query(
        &mut self,
        sql: &str,
        on_row: &mut dyn FnMut(Row) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let mut statement = self.0.prepare(sql)?;
        let columns = statement.column_count();
        let mut rows = statement.query([])?;
        while let Some(row) = rows.next()? {
            on_row((0..columns).map(|at| value(row.get_ref_unwrap(at))).collect())?;
        }
        Ok(())
    }

    fn query_columns(&mut self, sql: &str, columns: &[Column]) -> Result<Vec<Row>, Failure> {
        let mut rows = Vec::new();
        self.query(sql, &mut |mut row| {
            for (column, cell) in columns.iter().zip(&mut row) {
                // A sum beyond 64 bits is stored as text.
                if let Value::Text(text) = cell
                    && column.kind != Kind::Text
                {
                    *cell = parse_cell(column, text)?;
                }
            }
            rows.push(row);
            Ok(())
        })?;
        Ok(rows)
    }

    fn begin(&mut self) -> Result<(), Failure> {
        self.execute("BEGIN IMMEDIATE")
    }

    fn rollback(&mut self) -> Result<(), Failure> {
        if self.0.is_autocommit() { Ok(()) } else { self.execute("ROLLBACK") }
    }

    fn insert(&mut self, table: &Table, rows: &[Row], arrival: Arrival) -> Result<(), Failure> {
        self.insert_each(table, rows.iter(), arrival)
    }

    fn insert_typed(
        &mut self,
        table: &Table,
        rows: &[&dyn Encode],
        arrival: Arrival,
    ) -> Result<(), Failure> {
        self.insert_each(table, rows.iter().map(|it| it.row()), arrival)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_merge_assigns_an_indexed_column_only_to_change_it() {
        use crate::facts::tables::ORDERS;
        let mut database = Sqlite::with(Path::new(":memory:"), OpenFlags::default()).unwrap();
        let columns = ORDERS.column_list();
        let mut schema = format!("CREATE TABLE orders ({columns}, PRIMARY KEY (order_id));");
        schema += "CREATE TABLE assigned (name);";
        for name in ["cl_ord_id", "account"] {
            schema += &format!(
                "CREATE TRIGGER on_{name} AFTER UPDATE OF {name} ON orders \
                 BEGIN INSERT INTO assigned VALUES ('{name}'); END;"
            );
        }
        database.execute(&schema).unwrap();
        let mut expected = vec![Value::Null; ORDERS.columns.len()];
        for (name, value, assigned) in [
            ("order_id", 1, &[][..]),
            ("filled_e8", 5, &[]),
            ("cl_ord_id", 7, &["cl_ord_id"]),
            ("cl_ord_id", 7, &[]),
            ("account", 3, &["account", "cl_ord_id"]),
            ("account", 4, &[]),
        ] {
            let mut row = vec![Value::Null; ORDERS.columns.len()];
            row[0] = Value::Int(1);
            row[ORDERS.index_of(name).unwrap()] = Value::Int(value);
            database.insert(&ORDERS, std::slice::from_ref(&row), Arrival::InOrder).unwrap();
            ORDERS.merge(&mut expected, row);
            let database: &mut dyn Database = &mut database;
            assert_eq!(database.all::<Row>("SELECT * FROM orders").unwrap(), [expected.clone()]);
            assert_eq!(
                database.texts("SELECT name FROM assigned ORDER BY name").unwrap(),
                assigned
            );
            database.execute("DELETE FROM assigned").unwrap();
        }
    }

    #[test]
    fn the_files_that_a_reader_cannot_create_outlast_the_writer() {
        let path = std::env::temp_dir().join(format!("wal-{}.db", std::process::id()));
        Sqlite::create(&path).unwrap().execute("CREATE TABLE t (a)").unwrap();
        for extension in ["db", "db-wal", "db-shm"] {
            std::fs::remove_file(path.with_extension(extension)).expect(extension);
        }
    }
}
