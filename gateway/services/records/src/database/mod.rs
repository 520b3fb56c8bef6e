//! A connection to SQLite or PostgreSQL, behind one interface. It knows no table by name.
//!
//! Used by the store in `stores/sql/`, by reports and by `history.rs`. Every call has a timeout.

pub(crate) mod postgres;
pub(crate) mod sqlite;

use crate::facts::encoding::Encode;
use crate::facts::table::{Column, FromRow, Kind, Merge, Record, Table};
use crate::facts::{Row, Value};
use crate::failure::Failure;
use std::time::Duration;

/// The kind of a database.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// Tables by day are divided into partitions.
    Postgres,
    /// A file.
    Sqlite,
}

impl Dialect {
    /// The aggregate that adds amounts of any size without rounding.
    pub(crate) fn total(self) -> &'static str {
        match self {
            Self::Postgres => "SUM",
            Self::Sqlite => "exact_total",
        }
    }
}

/// Whether rows come in the order of the log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Arrival {
    /// No row has their keys.
    New,
    InOrder,
    /// They replace only values with a lower `changed_seq`.
    Late,
}

/// An open connection.
pub(crate) trait Database: Send {
    fn dialect(&self) -> Dialect;

    /// Sets the longest wait for a response.
    fn set_timeout(&mut self, timeout: Duration) -> Result<(), Failure>;

    /// Runs statements that return nothing.
    fn execute(&mut self, sql: &str) -> Result<(), Failure>;

    /// Runs one statement and streams its rows. PostgreSQL returns every cell as text.
    fn query(
        &mut self,
        sql: &str,
        on_row: &mut dyn FnMut(Row) -> Result<(), Failure>,
    ) -> Result<(), Failure>;

    /// Runs one statement that selects these columns. Their numbers are never text.
    fn query_columns(&mut self, sql: &str, columns: &[Column]) -> Result<Vec<Row>, Failure>;

    /// Begins a transaction that writes.
    fn begin(&mut self) -> Result<(), Failure>;

    /// Undoes the open transaction, if there is one.
    fn rollback(&mut self) -> Result<(), Failure>;

    /// Adds rows within a transaction, and merges those whose key exists.
    fn insert(&mut self, table: &Table, rows: &[Row], arrival: Arrival) -> Result<(), Failure>;

    /// The same for typed rows.
    fn insert_typed(
        &mut self,
        table: &Table,
        rows: &[&dyn Encode],
        arrival: Arrival,
    ) -> Result<(), Failure>;
}

impl dyn Database + '_ {
    /// Streams typed rows.
    pub(crate) fn each<T: FromRow>(
        &mut self,
        sql: &str,
        mut on_row: impl FnMut(T) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let unexpected = || Failure::Away(format!("a value has an unexpected type in: {sql}"));
        self.query(sql, &mut |row| on_row(T::from_row(row).ok_or_else(unexpected)?))
    }

    pub(crate) fn all<T: FromRow>(&mut self, sql: &str) -> Result<Vec<T>, Failure> {
        let mut rows = Vec::new();
        self.each(sql, |row| {
            rows.push(row);
            Ok(())
        })?;
        Ok(rows)
    }

    /// The only row, if there is one.
    pub(crate) fn one<T: FromRow>(&mut self, sql: &str) -> Result<Option<T>, Failure> {
        Ok(self.all(sql)?.pop())
    }

    /// The values of a query with one text column.
    pub(crate) fn texts(&mut self, sql: &str) -> Result<Vec<String>, Failure> {
        Ok(self.all(sql)?.into_iter().map(|(text,)| text).collect())
    }

    /// Whether there is such a row. `from` is the SQL after FROM.
    pub(crate) fn exists(&mut self, from: &str) -> Result<bool, Failure> {
        Ok(self.one::<(u32,)>(&format!("SELECT 1 FROM {from} LIMIT 1"))?.is_some())
    }

    /// Runs the statements that a query returns.
    pub(crate) fn execute_each(&mut self, sql: &str) -> Result<(), Failure> {
        self.texts(sql)?.iter().try_for_each(|statement| self.execute(statement))
    }

    /// Sets PostgreSQL's `lock_timeout` for the rest of the transaction; "0": none.
    pub(crate) fn limit_lock_wait(&mut self, timeout: &str) -> Result<(), Failure> {
        match self.dialect() {
            Dialect::Postgres => self.execute(&format!("SET LOCAL lock_timeout = '{timeout}'")),
            Dialect::Sqlite => Ok(()),
        }
    }

    /// Runs `work` within a transaction. If it fails, it is undone, and the transaction continues.
    pub(crate) fn attempt<T>(
        &mut self,
        work: impl FnOnce(&mut dyn Database) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        self.execute("SAVEPOINT attempt")?;
        let done = work(self);
        if done.is_err() {
            // If this fails too, the transaction is lost, and the first error says why.
            let _ = self.execute("ROLLBACK TO attempt; RELEASE attempt");
            return done;
        }
        self.execute("RELEASE attempt").and(done)
    }

    /// Rows of a table. `rest` is the SQL after its name.
    pub(crate) fn select<R: Record>(&mut self, rest: &str) -> Result<Vec<R>, Failure> {
        self.all(&format!("SELECT {} FROM {} {rest}", R::table().column_list(), R::table().name))
    }

    pub(crate) fn add<R: Record>(
        &mut self,
        records: impl IntoIterator<Item = R>,
    ) -> Result<(), Failure> {
        let rows: Vec<Row> = records.into_iter().map(R::into_row).collect();
        if rows.is_empty() { Ok(()) } else { self.insert(R::table(), &rows, Arrival::InOrder) }
    }

    /// Commits what `work` does, or rolls it back if it fails.
    pub(crate) fn transaction<T>(
        &mut self,
        work: impl FnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        self.begin()?;
        let done = work(self).and_then(|result| self.execute("COMMIT").map(|()| result));
        if done.is_err() {
            // If this fails too, the connection is lost, and the next call says so.
            let _ = self.rollback();
        }
        done
    }

    /// The columns that a table has in the database; none if it does not exist.
    pub(crate) fn columns_of(&mut self, table: &str) -> Result<Vec<String>, Failure> {
        self.texts(&match self.dialect() {
            Dialect::Sqlite => format!("SELECT name FROM pragma_table_info('{table}')"),
            Dialect::Postgres => format!(
                "SELECT attname FROM pg_attribute \
                 WHERE attrelid = to_regclass('{table}') AND attnum > 0 AND NOT attisdropped ORDER BY attnum"
            ),
})
    }
}

/// A cell that the database has returned as text.
fn parse_cell(column: &Column, text: &str) -> Result<Value, Failure> {
    if column.kind == Kind::Text {
        return Ok(Value::Text(text.into()));
    }
    // Most numbers fit 64 bits, which are parsed faster.
    let number = text.parse::<i64>().map(i128::from).or_else(|_| text.parse());
    let has_text = |_| Failure::Away(format!("the number column {} has text", column.name));
    number.map(Value::Int).map_err(has_text)
}

/// The columns of the key, with commas.
pub(crate) fn key_list(table: &Table) -> String {
    let names = table.columns.iter().take(table.keys()).map(|column| column.name);
    names.collect::<Vec<_>>().join(", ")
}

/// What follows the INSERT of a row whose key may exist.
fn on_conflict(table: &Table, dialect: Dialect, arrival: Arrival) -> String {
    on_conflict_keeping(table, dialect, arrival, |_| false)
}

/// The same without the columns that are kept. It leaves a row alone if one of them would change.
fn on_conflict_keeping(
    table: &Table,
    dialect: Dialect,
    arrival: Arrival,
    is_kept: impl Fn(&Column) -> bool,
) -> String {
    if table.is_log() || arrival == Arrival::New {
        return String::new();
    }
    let is_late = arrival == Arrival::Late && table.index_of("changed_seq").is_some();
    let merged = |Column { name, merge, .. }: &Column| {
        let old = format!("{}.{name}", table.name);
        let new = format!("excluded.{name}");
        let [first, last] =
            [(&old, &new), (&new, &old)].map(|(a, b)| format!("COALESCE({a}, {b})"));
        let value = match (merge, dialect) {
            (Merge::Key, _) => return None,
            (Merge::First, _) => first,
            (Merge::Last, _) if is_late => format!(
                "CASE WHEN {}.changed_seq > excluded.changed_seq THEN {first} ELSE {last} END",
                table.name
            ),
            (Merge::Last, _) => last,
            (Merge::Add, Dialect::Postgres) => format!("{old} + {new}"),
            (Merge::Add, Dialect::Sqlite) => format!("exact_sum({old}, {new})"),
            (Merge::Least, Dialect::Postgres) => format!("LEAST({old}, {new})"),
            (Merge::Least, Dialect::Sqlite) => format!("MIN({first}, {last})"),
            (Merge::Greatest, Dialect::Postgres) => format!("GREATEST({old}, {new})"),
            (Merge::Greatest, Dialect::Sqlite) => format!("MAX({first}, {last})"),
        };
        Some(value)
    };
    let mut assignments = Vec::new();
    let mut conditions = Vec::new();
    for column in table.columns {
        let Some(value) = merged(column) else { continue };
        match is_kept(column) {
            true => conditions.push(format!("{}.{} IS {value}", table.name, column.name)),
            false => assignments.push(format!("{} = {value}", column.name)),
        }
    }
    let mut clause =
        format!(" ON CONFLICT ({}) DO UPDATE SET {}", key_list(table), assignments.join(", "));
    if !conditions.is_empty() {
        clause += &format!(" WHERE {}", conditions.join(" AND "));
    }
    clause
}
