//! SQLite: a file, without any set-up.

use crate::facts::tables::Table;
use crate::facts::{Changes, Value};
use crate::stores::sql::{self, Dialect};
use crate::stores::{Failure, Store};
use engine::Engine;
use rusqlite::functions::FunctionFlags;
use rusqlite::types::{ToSqlOutput, ValueRef};
use rusqlite::{Connection, ErrorCode, ToSql, params, params_from_iter};
use std::path::Path;

/// See the top of this file.
pub struct Sqlite(Connection);

/// Opens the file, and creates what is missing.
///
/// # Errors
/// See [`Failure`].
pub fn connect(path: &Path) -> Result<Box<dyn Store>, Failure> {
    let connection = Connection::open(path)?;
    // Readers and this writer do not wait for each other.
    connection.pragma_update(None, "journal_mode", "WAL")?;
    connection.pragma_update(None, "synchronous", "NORMAL")?;
    connection.create_scalar_function(
        "exact_sum",
        2,
        FunctionFlags::SQLITE_DETERMINISTIC,
        |sum| {
            let [old, new] = [0, 1].map(|at| number(sum.get_raw(at)));
            let exact = old.zip(new).and_then(|(old, new)| old.checked_add(new));
            exact.map(Value::Int).ok_or(rusqlite::Error::UserFunctionError("not a sum".into()))
        },
    )?;
    let has_tables = "SELECT COUNT(*) FROM sqlite_master WHERE name = 'progress'";
    let version = match connection.query_row(has_tables, [], |row| row.get(0))? {
        0_i64 => 0,
        _ => connection.query_row("SELECT version FROM progress", [], |row| row.get(0))?,
    };
    let missing = sql::missing(Dialect::Sqlite, version).map_err(Failure::Refused)?;
    if !missing.is_empty() {
        connection.execute_batch(&format!("BEGIN;{missing}COMMIT;"))?;
        let floats = "SELECT COUNT(*) FROM balances WHERE typeof(amount_e8) = 'real'";
        if let rounded @ 1_i64.. = connection.query_row(floats, [], |row| row.get(0))? {
            tracing::warn!(
                "{}: an earlier version has rounded {rounded} balances; record into a new file to correct them",
                path.display()
            );
        }
    }
    Ok(Box::new(Sqlite(connection)))
}

/// A stored number. Earlier versions have left floats where a sum was above 92 billion.
pub(crate) fn number(value: ValueRef<'_>) -> Option<i128> {
    match value {
        ValueRef::Integer(number) => Some(number.into()),
        ValueRef::Real(rounded) => Some(rounded as i128),
        ValueRef::Text(digits) => str::from_utf8(digits).ok()?.parse().ok(),
        ValueRef::Null | ValueRef::Blob(_) => None,
    }
}

impl From<rusqlite::Error> for Failure {
    fn from(error: rusqlite::Error) -> Self {
        let is_refused = matches!(
            error.sqlite_error_code(),
            Some(ErrorCode::ConstraintViolation | ErrorCode::TypeMismatch | ErrorCode::TooBig)
        );
        let why = error.to_string();
        if is_refused { Self::Refused(why) } else { Self::Away(why) }
    }
}

impl ToSql for Value {
    fn to_sql(&self) -> rusqlite::Result<ToSqlOutput<'_>> {
        Ok(match self {
            Self::Null => ToSqlOutput::from(rusqlite::types::Null),
            // Beyond 92 billion the sum of a column is text.
            Self::Int(number) => match i64::try_from(*number) {
                Ok(number) => number.into(),
                Err(_) => number.to_string().into(),
            },
            Self::Text(text) => text.as_str().into(),
        })
    }
}

fn insert(to: &Connection, table: &Table, rows: &[Vec<Value>]) -> rusqlite::Result<()> {
    let places = vec!["?"; table.columns.len()].join(", ");
    let (name, columns) = (table.name, sql::columns(table));
    let merge = sql::merge(table, ("MIN", "MAX"), |old, new| format!("exact_sum({old}, {new})"));
    let sql = format!("INSERT INTO {name} ({columns}) VALUES ({places}){merge}");
    let mut statement = to.prepare_cached(&sql)?;
    for row in rows {
        statement.execute(params_from_iter(row))?;
    }
    Ok(())
}

fn advance(to: &Connection, from: u64, end: u64) -> Result<(), Failure> {
    let sql = "UPDATE progress SET position = ? WHERE position = ?";
    match to.execute(sql, params![end as i64, from as i64])? {
        1 => Ok(()),
        _ => Err(Failure::Away("another program writes to it".into())),
    }
}

impl Sqlite {
    /// Adds rows to the open transaction, or to a new one. With `to` it moves the position and
    /// commits. A failure rolls back.
    fn transact(&self, rows: &Changes, from: u64, to: Option<u64>) -> Result<(), Failure> {
        if self.0.is_autocommit() {
            self.0.execute_batch("BEGIN")?;
        }
        let done = advance(&self.0, from, to.unwrap_or(from)).and_then(|()| {
            rows.tables().try_for_each(|(table, rows)| insert(&self.0, table, rows))?;
            if to.is_some() {
                self.0.execute_batch("COMMIT")?;
            }
            Ok(())
        });
        if done.is_err() && !self.0.is_autocommit() {
            self.0.execute_batch("ROLLBACK")?;
        }
        done
    }
}

impl Store for Sqlite {
    fn position(&mut self) -> Result<u64, Failure> {
        let position: i64 =
            self.0.query_row("SELECT position FROM progress", [], |row| row.get(0))?;
        Ok(position as u64)
    }

    fn write_part(&mut self, rows: &Changes, _: &Engine, from: u64) -> Result<bool, Failure> {
        self.transact(rows, from, None).map(|()| true)
    }

    fn write(&mut self, rows: &Changes, _: &Engine, from: u64, to: u64) -> Result<(), Failure> {
        self.transact(rows, from, Some(to))
    }

    fn set_aside(&mut self, rows: &str, why: &str, from: u64, to: u64) -> Result<(), Failure> {
        let transaction = self.0.transaction()?;
        advance(&transaction, from, to)?;
        let sql = "INSERT INTO set_aside VALUES (?, ?, ?, ?)";
        transaction.execute(sql, params![from as i64, to as i64, why, rows])?;
        Ok(transaction.commit()?)
    }

    fn forget(&mut self, before: u64) -> Result<(), Failure> {
        Ok(self.0.execute_batch(&sql::forget(Dialect::Sqlite, before))?)
    }
}
