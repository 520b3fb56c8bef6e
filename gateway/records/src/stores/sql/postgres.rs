//! PostgreSQL: rows come by COPY, those that may exist through a temporary table. Tables by day have a
//! partition for each day, made when its first row comes.

use crate::facts::tables::{ALL, Table};
use crate::facts::{Changes, Row, Value};
use crate::history::open_postgres;
use crate::stores::sql::{self, Dialect};
use crate::stores::{Failure, Store};
use engine::Engine;
use postgres::{Client, GenericClient};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::Write as _;

/// See the top of this file.
pub struct Postgres {
    client: Client,
    /// Days whose partitions exist, since 1970.
    days: BTreeSet<i64>,
    /// A transaction with earlier parts is open.
    has_parts: bool,
}

const DAY_NS: i64 = 86_400_000_000_000;

/// Connects, and creates what is missing. `url`: `postgres://USER@HOST/DATABASE` or `host=…`.
///
/// # Errors
/// See [`Failure`].
pub fn connect(url: &str) -> Result<Box<dyn Store>, Failure> {
    let mut client = open_postgres(url)?;
    let version = match client.query_one("SELECT to_regclass('progress') IS NULL", &[])?.get(0) {
        true => 0,
        false => client.query_one("SELECT version FROM progress", &[])?.get(0),
    };
    let missing = sql::missing(Dialect::Postgres, version).map_err(Failure::Refused)?;
    if !missing.is_empty() {
        client.batch_execute(&format!("BEGIN;{missing}COMMIT;"))?;
    }
    // What a merge with the last value needs is in the log, so nothing is lost with the last transactions.
    client.batch_execute("SET synchronous_commit = off")?;
    for table in ALL.iter().filter(|table| !table.is_log()) {
        let name = table.name;
        client.batch_execute(&format!(
            "CREATE TEMPORARY TABLE new_{name} (LIKE {name}) ON COMMIT DELETE ROWS"
        ))?;
    }
    Ok(Box::new(Postgres { client, days: BTreeSet::new(), has_parts: false }))
}

/// Makes the partitions for the rows of these days.
fn add_days(
    to: &mut Client,
    known: &BTreeSet<i64>,
    rows: &Changes,
) -> Result<BTreeSet<i64>, Failure> {
    let by_day = |(table, _): &(&'static Table, &[Row])| table.by_day;
    let mut days = BTreeSet::new();
    for (table, rows) in rows.tables().filter(by_day) {
        let at = table.columns.iter().position(|column| column.name == "time_ns");
        let times = rows.iter().filter_map(|row| match row.get(at?) {
            Some(Value::Int(time)) => i64::try_from(*time).ok(),
            _ => None,
        });
        days.extend(times.map(|time| time / DAY_NS));
    }
    days.retain(|day| !known.contains(day));
    for day in &days {
        for table in ALL.iter().filter(|table| table.by_day) {
            let (name, from, end) = (table.name, day * DAY_NS, (day + 1) * DAY_NS);
            to.batch_execute(&format!(
                "CREATE TABLE IF NOT EXISTS {name}_{day} PARTITION OF {name} FOR VALUES FROM ({from}) TO ({end})"
            ))?;
        }
    }
    Ok(days)
}

impl From<postgres::Error> for Failure {
    fn from(error: postgres::Error) -> Self {
        let why = error.as_db_error().map_or_else(|| error.to_string(), ToString::to_string);
        // Classes 22 and 23: data, and constraints.
        let is_refused =
            error.code().is_some_and(|code| matches!(code.code().get(..2), Some("22" | "23")));
        if is_refused { Self::Refused(why) } else { Self::Away(why) }
    }
}

/// A row in the text format of COPY.
fn write_row(out: &mut String, row: &Row) {
    for (at, cell) in row.iter().enumerate() {
        if at > 0 {
            out.push('\t');
        }
        match cell {
            Value::Null => out.push_str("\\N"),
            Value::Int(number) => {
                let _ = write!(out, "{number}");
            }
            Value::Text(text) => text.chars().for_each(|c| match c {
                '\\' => out.push_str("\\\\"),
                '\t' => out.push_str("\\t"),
                '\n' => out.push_str("\\n"),
                '\r' => out.push_str("\\r"),
                '\0' => out.push('\u{fffd}'), // PostgreSQL has no such character.
                other => out.push(other),
            }),
        }
    }
    out.push('\n');
}

fn copy(to: &mut Client, table: &Table, rows: &[Row]) -> Result<(), Failure> {
    let (name, columns, is_log) = (table.name, sql::columns(table), table.is_log());
    let into = if is_log { name.to_owned() } else { format!("new_{name}") };
    let mut text = String::new();
    rows.iter().for_each(|row| write_row(&mut text, row));
    let mut copying = to.copy_in(&format!("COPY {into} ({columns}) FROM STDIN"))?;
    copying.write_all(text.as_bytes()).map_err(|error| Failure::Away(error.to_string()))?;
    copying.finish()?;
    if !is_log {
        let merge = sql::on_conflict(table, ("LEAST", "GREATEST"));
        to.batch_execute(&format!(
            "INSERT INTO {name} ({columns}) SELECT {columns} FROM {into}{merge}"
        ))?;
    }
    Ok(())
}

fn advance(to: &mut impl GenericClient, from: u64, end: u64) -> Result<(), Failure> {
    let sql = "UPDATE progress SET position = $1 WHERE position = $2";
    match to.execute(sql, &[&(end as i64), &(from as i64)])? {
        1 => Ok(()),
        _ => Err(Failure::Away("another program writes to it".into())),
    }
}

impl Postgres {
    /// Adds rows to the open transaction, or to a new one. With `to` it moves the position and
    /// commits. A failure rolls back.
    fn transact(&mut self, rows: &Changes, from: u64, to: Option<u64>) -> Result<(), Failure> {
        let done = self.send(rows, from, to);
        self.has_parts = done.is_ok() && to.is_none();
        // After any other failure the connection is dropped.
        if let Err(Failure::Refused(_)) = done {
            self.days.clear(); // New partitions are rolled back too.
            self.client.batch_execute("ROLLBACK")?;
        }
        done
    }

    fn send(&mut self, rows: &Changes, from: u64, to: Option<u64>) -> Result<(), Failure> {
        let client = &mut self.client;
        if !self.has_parts {
            client.batch_execute("BEGIN")?;
        }
        advance(client, from, to.unwrap_or(from))?;
        let days = add_days(client, &self.days, rows)?;
        self.days.extend(days);
        for (table, rows) in rows.tables() {
            if self.has_parts && !table.is_log() {
                client.batch_execute(&format!("TRUNCATE new_{}", table.name))?;
            }
            copy(client, table, rows)?;
        }
        if to.is_some() {
            client.batch_execute("COMMIT")?;
        }
        Ok(())
    }
}

impl Store for Postgres {
    fn position(&mut self) -> Result<u64, Failure> {
        let row = self.client.query_one("SELECT position FROM progress", &[])?;
        Ok(row.get::<_, i64>(0) as u64)
    }

    fn write_part(&mut self, rows: &Changes, _: &Engine, from: u64) -> Result<bool, Failure> {
        self.transact(rows, from, None).map(|()| true)
    }

    fn write(&mut self, rows: &Changes, _: &Engine, from: u64, to: u64) -> Result<(), Failure> {
        self.transact(rows, from, Some(to))
    }

    fn set_aside(&mut self, rows: &str, why: &str, from: u64, to: u64) -> Result<(), Failure> {
        let mut transaction = self.client.transaction()?;
        advance(&mut transaction, from, to)?;
        let sql = "INSERT INTO set_aside VALUES ($1, $2, $3, $4)";
        transaction.execute(sql, &[&(from as i64), &(to as i64), &why, &rows])?;
        Ok(transaction.commit()?)
    }

    fn forget(&mut self, before: u64) -> Result<(), Failure> {
        self.client.batch_execute(&sql::forget(Dialect::Postgres, before))?;
        for table in ALL.iter().filter(|table| table.by_day) {
            let name = table.name;
            let sql = "SELECT inhrelid::regclass::text FROM pg_inherits WHERE inhparent = $1::text::regclass";
            for partition in self.client.query(sql, &[&name])? {
                let partition: String = partition.get(0);
                let day = partition.rsplit('_').next().and_then(|day| day.parse::<i64>().ok());
                if day.is_some_and(|day| (day + 1) * DAY_NS <= before as i64) {
                    self.client.batch_execute(&format!("DROP TABLE {partition}"))?;
                }
            }
        }
        Ok(())
    }
}
