//! PostgreSQL. Rows are sent by COPY. Those that may exist are merged by an INSERT, which has them
//! in its text if they are few, and otherwise takes them from a temporary table.
//!
//! The asynchronous client runs on the calling thread, because the blocking one has no timeout for
//! a server that stops responding. `tls.rs` and `options.rs` read an address as libpq does.

mod hosts;
mod literals;
mod options;
mod tls;

use crate::database::{Arrival, Database, Dialect, on_conflict, parse_cell};
use crate::facts::encoding::Encode;
use crate::facts::table::{Column, Table};
use crate::facts::{Row, Value};
use crate::failure::Failure;
use futures_util::{FutureExt, SinkExt, TryStreamExt};
use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, SimpleQueryMessage, SimpleQueryRow};

pub(crate) use tls::Address;

/// The server gives up a statement this much earlier, so that its error arrives in time.
const GRACE: Duration = Duration::from_secs(1);
/// Rows that are sent at once, so that the server inserts them while the next are formatted.
const COPY_ROWS: usize = 256;
/// A commit that has used a temporary table truncates the files of all of them. That costs the
/// server as much as to parse this many rows in the text of a statement.
const INLINE_ROWS_MAX: usize = 256;
/// More than a usual row has.
const ROW_BYTES: usize = 320;
/// Signature, flags and the length of an extension.
const BINARY_HEADER: &[u8] = b"PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0";
const BINARY_TRAILER: &[u8] = &[0xFF; 2];
const LOCKED: &str = "another transaction holds a lock, such as a backup or a long query";
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);

struct Session {
    client: Client,
    runtime: Runtime,
}

pub(crate) struct Postgres {
    session: Arc<Session>,
    timeout: Duration,
    /// After a timeout the state of the session is unknown.
    is_lost: bool,
    /// The temporary tables that certainly exist.
    staging: BTreeSet<&'static str>,
    /// Those that have rows of this transaction.
    staged: BTreeSet<&'static str>,
}

/// Where a COPY goes: the table itself, or a temporary one from which `merge` takes the rows.
struct Destination {
    into: String,
    merge: String,
}

impl Postgres {
    /// `address`: a URL or `key=value` pairs, as for psql.
    pub(crate) fn connect(address: &str, timeout: Duration) -> Result<Self, Failure> {
        let address = Address::parse(address).map_err(Failure::away)?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let client = runtime.block_on(hosts::connect(&address, timeout))?;
        let (staging, staged) = Default::default();
        let session = Arc::new(Session { client, runtime });
        let mut database = Self { session, timeout, is_lost: false, staging, staged };
        database.set_timeout(timeout)?;
        Ok(database)
    }

    /// Keeps the session from being idle while its owner reads the log or the archive.
    pub(crate) fn start_heartbeat(&self) -> std::io::Result<()> {
        let session = Arc::downgrade(&self.session);
        let beat = move || {
            loop {
                std::thread::sleep(HEARTBEAT_INTERVAL);
                let Some(session) = session.upgrade() else { return };
                session.runtime.block_on(within(GRACE, session.client.batch_execute("")));
            }
        };
        std::thread::Builder::new().name("heartbeat".into()).spawn(beat).map(drop)
    }

    fn wait<T>(
        &mut self,
        request: impl AsyncFnOnce(&Client) -> Result<T, tokio_postgres::Error>,
    ) -> Result<T, Failure> {
        let Session { client, runtime } = &*self.session;
        let waiting = within(self.timeout + GRACE, request(client));
        let response = if self.is_lost { None } else { runtime.block_on(waiting) };
        self.is_lost = response.is_none();
        Ok(response.ok_or_else(|| no_response(self.timeout))??)
    }

    fn each_row(
        &mut self,
        sql: &str,
        mut on_row: impl FnMut(&SimpleQueryRow) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let mut messages = Box::pin(self.wait(async |client| client.simple_query_raw(sql).await)?);
        loop {
            // A row that has arrived needs no timer.
            let next = match messages.try_next().now_or_never() {
                Some(next) => next?,
                None => self.wait(async |_| messages.try_next().await)?,
            };
            match next {
                Some(SimpleQueryMessage::Row(row)) => on_row(&row)?,
                Some(_) => {}
                None => return Ok(()),
            }
        }
    }

    fn destination(&mut self, table: &Table, merge: String) -> Result<Destination, Failure> {
        let into = if merge.is_empty() { table.name.to_owned() } else { self.stage(table.name)? };
        Ok(Destination { into, merge })
    }

    fn merge_inline(&mut self, table: &Table, rows: &[Row], merge: &str) -> Result<(), Failure> {
        let mut sql = format!("INSERT INTO {} ({}) VALUES ", table.name, table.column_list());
        literals::write_values(&mut sql, rows);
        sql.push_str(merge);
        self.execute(&sql)
    }

    /// Whether the columns have these types, until the transaction ends. Users may change them, and
    /// a binary COPY would then store other values without an error.
    fn has_types(
        &mut self,
        table: &Table,
        to: &Destination,
        types: &[&str],
    ) -> Result<bool, Failure> {
        let sql = format!("SELECT {} FROM {}", table.column_list(), to.into);
        let statement = self.wait(async |client| client.prepare(&sql).await)?;
        let actual = statement.columns().iter().map(|column| match column.type_().name() {
            "int8" => "BIGINT",
            "int4" => "INTEGER",
            "int2" => "SMALLINT",
            "text" => "TEXT",
            other => other,
        });
        Ok(actual.eq(types.iter().copied()))
    }

    fn load_text(&mut self, table: &Table, to: Destination, rows: &[Row]) -> Result<(), Failure> {
        let chunks = rows.chunks(COPY_ROWS).map(|chunk| {
            let mut text = String::with_capacity(ROW_BYTES * chunk.len());
            chunk.iter().for_each(|row| literals::write_copy_row(&mut text, row));
            text.into_bytes()
        });
        self.load(table, to, "text", chunks)
    }

    /// Sends the chunks of a COPY in this format, and merges their rows into a table.
    fn load(
        &mut self,
        table: &Table,
        Destination { into, merge }: Destination,
        format: &str,
        chunks: impl Iterator<Item = Vec<u8>>,
    ) -> Result<(), Failure> {
        let name = table.name;
        let columns = table.column_list();
        let sql = format!("COPY {into} ({columns}) FROM STDIN (FORMAT {format})");
        self.wait(async |client| {
            let mut sink = pin!(client.copy_in(&sql).await?);
            for chunk in chunks {
                sink.send(bytes::Bytes::from(chunk)).await?;
            }
            sink.finish().await.map(drop)
        })?;
        if merge.is_empty() {
            return Ok(());
        }
        self.execute(&format!("INSERT INTO {name} ({columns}) SELECT {columns} FROM {into}{merge}"))
    }

    /// The name of an empty temporary table with this table's columns. It has no constraints,
    /// because a column that a user has added gets its default only in the merge.
    fn stage(&mut self, name: &'static str) -> Result<String, Failure> {
        if self.staging.insert(name) {
            self.execute(&format!(
                "CREATE TEMPORARY TABLE IF NOT EXISTS new_{name} ON COMMIT DELETE ROWS \
                 AS TABLE {name} WITH NO DATA"
            ))?;
        }
        if !self.staged.insert(name) {
            self.execute(&format!("TRUNCATE new_{name}"))?;
        }
        Ok(format!("new_{name}"))
    }
}

/// `merge` is the INSERT's clause for rows that exist. It is empty if none can.
fn is_merged_inline(merge: &str, row_count: usize) -> bool {
    !merge.is_empty() && (1..=INLINE_ROWS_MAX).contains(&row_count)
}

async fn within<T>(timeout: Duration, future: impl Future<Output = T>) -> Option<T> {
    tokio::time::timeout(timeout, future).await.ok()
}

fn no_response(timeout: Duration) -> Failure {
    Failure::Away(format!("PostgreSQL did not respond within {} s", timeout.as_secs()))
}

impl From<tokio_postgres::Error> for Failure {
    fn from(error: tokio_postgres::Error) -> Self {
        let Some(of_server) = error.as_db_error() else { return Self::away(error) };
        let mut text = of_server.to_string();
        // The context names the function of a user's trigger.
        if let Some(context) = of_server.where_().filter(|context| context.contains("function")) {
            text += &format!("\nCONTEXT: {context}");
        }
        if of_server.detail().is_some_and(|detail| detail.contains("publication")) {
            text += "\n  fix: `ALTER PUBLICATION NAME SET (publish = 'insert')`, or remove its column list and row filter";
        }
        // Data, constraints, and exceptions that a trigger raises.
        match of_server.code().code().get(..2) {
            Some("22" | "23" | "P0") => Self::Refused(text),
            _ if *of_server.code() == SqlState::LOCK_NOT_AVAILABLE => Self::Away(LOCKED.into()),
            _ => Self::Away(text),
        }
    }
}

impl Database for Postgres {
    fn dialect(&self) -> Dialect {
        Dialect::Postgres
    }

    fn set_timeout(&mut self, timeout: Duration) -> Result<(), Failure> {
        self.execute(&format!("SET statement_timeout = {}", timeout.as_millis()))?;
        self.timeout = timeout;
        Ok(())
    }

    fn execute(&mut self, sql: &str) -> Result<(), Failure> {
        self.wait(async |client| client.batch_execute(sql).await)
    }

    fn query(
        &mut self,
        sql: &str,
        on_row: &mut dyn FnMut(Row) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        self.each_row(sql, |row| {
            let cell = |at| row.get(at).map_or(Value::Null, |text| text.to_owned().into());
            on_row((0..row.len()).map(cell).collect())
        })
    }

    fn query_columns(&mut self, sql: &str, columns: &[Column]) -> Result<Vec<Row>, Failure> {
        let mut rows = Vec::new();
        self.each_row(sql, |row| {
            let mut cells = Vec::with_capacity(columns.len());
            for (at, column) in columns.iter().enumerate() {
                cells.push(row.get(at).map_or(Ok(Value::Null), |text| parse_cell(column, text))?);
            }
            rows.push(cells);
            Ok(())
        })?;
        Ok(rows)
    }

    fn begin(&mut self) -> Result<(), Failure> {
        self.staged.clear();
        self.execute("BEGIN")
    }

    fn rollback(&mut self) -> Result<(), Failure> {
        self.staging.clear();
        self.execute("ROLLBACK")
    }

    fn insert(&mut self, table: &Table, rows: &[Row], arrival: Arrival) -> Result<(), Failure> {
        let merge = on_conflict(table, Dialect::Postgres, arrival);
        if is_merged_inline(&merge, rows.len()) {
            return self.merge_inline(table, rows, &merge);
        }
        let to = self.destination(table, merge)?;
        self.load_text(table, to, rows)
    }

    fn insert_typed(
        &mut self,
        table: &Table,
        rows: &[&dyn Encode],
        arrival: Arrival,
    ) -> Result<(), Failure> {
        let Some(first) = rows.first() else { return Ok(()) };
        let untyped_rows = || Vec::from_iter(rows.iter().map(|it| it.row()));
        let merge = on_conflict(table, Dialect::Postgres, arrival);
        if is_merged_inline(&merge, rows.len()) {
            return self.merge_inline(table, &untyped_rows(), &merge);
        }
        let to = self.destination(table, merge)?;
        if !self.has_types(table, &to, first.types())? {
            return self.load_text(table, to, &untyped_rows());
        }
        let chunks = rows.chunks(COPY_ROWS).map(|chunk| {
            let mut bytes = Vec::with_capacity(ROW_BYTES * chunk.len());
            chunk.iter().for_each(|row| row.encode(&mut bytes));
            bytes
        });
        let [header, trailer] = [BINARY_HEADER, BINARY_TRAILER].map(|it| [it.to_vec()].into_iter());
        self.load(table, to, "binary", header.chain(chunks).chain(trailer))
    }
}

impl Failure {
    /// Whether a lock was not granted within `lock_timeout`.
    pub(crate) fn is_lock_timeout(&self) -> bool {
        matches!(self, Self::Away(why) if why == LOCKED)
    }
}
