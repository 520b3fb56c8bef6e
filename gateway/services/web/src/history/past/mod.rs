//! Reads the tables that `portcullis-records` writes. The files one level up decide when.
//!
//! This file has the connections. The others have the SQL, which must run on SQLite and PostgreSQL,
//! and read no more rows as the venue ages: see `indexes.rs` of `records`.

pub(crate) mod candles;
mod lists;
mod orders;
mod shares;
mod support;
mod trades;

use crate::history::Unavailable;
use crate::json::unpadded;
use anyhow::{Context, ensure};
use engine::state::indices::SessionIndex;
use records::facts::tables::{Column, Kind, Merge, Table};
use records::facts::{Row, Value};
use records::history::History;
use std::fmt::{Debug, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};
use sys::timeouts::with_slack;
use tokio::sync::Semaphore;

const CONNECTIONS_MAX: usize = 4;
/// A client's query fails after this time, including its wait for a connection.
const QUERY_TIMEOUT: Duration = Duration::from_secs(15);
/// After a failure, a query waits this long for proof that the database is back.
const REPAIR_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a query waits for the recorder to reach a log sequence.
const LAG_TIMEOUT: Duration = Duration::from_secs(2);
const LAG_POLL_INTERVAL: Duration = Duration::from_millis(20);
const NS_PER_MS: i64 = 1_000_000;
const NOT_BUSTED: &str = "NOT EXISTS (SELECT 1 FROM busts WHERE busts.trade_id = fills.trade_id)";
/// The first version of the tables with indexes by account, and trade ids in candles.
const VERSION_BY_ACCOUNT: u32 = 5;

static PROGRESS: Table = Table {
    name: "progress",
    columns: &[
        number("version"),
        number("position"),
        number("kept_from_ns"),
        number("lists_from_ns"),
        text("history"),
    ],
    by_day: false,
};

/// A database of `portcullis-records`.
pub struct Past {
    place: String,
    partition: u8,
    /// The id of the venue's log, once it is known.
    log_id: OnceLock<u64>,
    idle: Mutex<Vec<History>>,
    permits: Arc<Semaphore>,
    /// The error of the last query, so that it is logged once.
    failure: Mutex<Option<String>>,
    /// A query tests whether the database is back.
    is_probing: AtomicBool,
}

impl Past {
    /// `place`: a database of PostgreSQL, or a file of SQLite.
    pub fn at(place: String) -> Self {
        let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        Self {
            place,
            partition: 1,
            log_id: OnceLock::new(),
            idle: Mutex::default(),
            permits,
            failure: Mutex::default(),
            is_probing: AtomicBool::new(false),
        }
    }

    /// Where the recorder has a partition's rows.
    pub(crate) fn of_partition(&self, partition: u8) -> Self {
        Self { partition, ..Self::at(self.place.clone()) }
    }

    /// From now on, queries fail if the database has another log.
    pub(crate) fn require_log(&self, id: u64) {
        self.log_id.get_or_init(|| id);
    }

    /// Runs a client's query once the records have reached log sequence `seq`.
    pub(crate) async fn read<T: Send + 'static>(
        self: &Arc<Self>,
        seq: u64,
        query: impl FnOnce(&mut Reader) -> anyhow::Result<T> + Send + 'static,
    ) -> Result<T, Unavailable> {
        self.await_repair().await?;
        let result = tokio::time::timeout(QUERY_TIMEOUT, self.read_unhurried(seq, query)).await;
        result.unwrap_or_else(|_| {
            self.log_change(Some(format!("a query took more than {QUERY_TIMEOUT:?}")));
            Err(Unavailable::Unreachable)
        })
    }

    /// While the last query has failed, only one probe at a time waits for the database.
    async fn await_repair(self: &Arc<Self>) -> Result<(), Unavailable> {
        if self.failure().is_none() {
            return Ok(());
        }
        if !self.is_probing.swap(true, Ordering::AcqRel) {
            let past = Arc::clone(self);
            tokio::spawn(async move {
                // Its result sets or clears the failure.
                let _ = past.read_unhurried(0, |_| Ok(())).await;
                past.is_probing.store(false, Ordering::Release);
            });
        }
        let deadline = Instant::now() + with_slack(REPAIR_TIMEOUT);
        while self.is_probing.load(Ordering::Acquire) && Instant::now() < deadline {
            tokio::time::sleep(LAG_POLL_INTERVAL).await;
        }
        self.failure().map_or(Ok(()), |_| Err(Unavailable::Unreachable))
    }

    /// Runs a query without a timeout.
    pub(crate) async fn read_unhurried<T: Send + 'static>(
        self: &Arc<Self>,
        seq: u64,
        query: impl FnOnce(&mut Reader) -> anyhow::Result<T> + Send + 'static,
    ) -> Result<T, Unavailable> {
        let permit = Arc::clone(&self.permits).acquire_owned().await;
        let past = Arc::clone(self);
        let task = tokio::task::spawn_blocking(move || {
            let result = past.with_reader(|reader| {
                reader.reach(past.log_id.get(), seq)?.then(|| query(reader)).transpose()
            });
            drop(permit);
            result
        });
        let result = task.await.unwrap_or_else(|panic| Err(panic.into()));
        self.log_change(result.as_ref().err().map(|error| format!("{error:#}")));
        result.map_err(|_| Unavailable::Unreachable)?.ok_or(Unavailable::Lagging)
    }

    pub(crate) fn with_reader<T>(&self, query: impl FnOnce(&mut Reader) -> T) -> T {
        let idle = self.idle().pop();
        let history =
            idle.unwrap_or_else(|| History::of_partition(self.place.clone(), self.partition));
        let mut reader = Reader { history, progress: None };
        let result = query(&mut reader);
        self.idle().push(reader.history);
        result
    }

    /// Why the last query has failed.
    pub(crate) fn failure(&self) -> Option<String> {
        self.failure.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn log_change(&self, failure: Option<String>) {
        let mut last = self.failure.lock().unwrap_or_else(PoisonError::into_inner);
        match &failure {
            _ if failure == *last => {}
            Some(error) => tracing::warn!(
                "--records: {error}. Requests for older history fail until this is corrected. \
                 Check the address, and that portcullis-records writes to this database"
            ),
            None => tracing::info!("--records: the database can be read now"),
        }
        *last = failure;
    }

    fn idle(&self) -> MutexGuard<'_, Vec<History>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// One connection, for the time of one client's query. Its calls block.
pub(crate) struct Reader {
    history: History,
    /// The row of the table `progress`, once it has been read.
    progress: Option<Cells>,
}

impl Reader {
    /// Waits a moment for the recorder. `false`: it is still before `seq`.
    fn reach(&mut self, log_id: Option<&u64>, seq: u64) -> anyhow::Result<bool> {
        let deadline = Instant::now() + with_slack(LAG_TIMEOUT);
        loop {
            let progress = self.progress()?;
            // An earlier version of the recorder does not store the log's id.
            let history = serde_json::from_str::<serde_json::Value>(progress.text("history")).ok();
            let ids = history.and_then(|history| history["log"]["id"].as_u64()).zip(log_id);
            ensure!(ids.is_none_or(|(its, id)| its == *id), "it has the records of another venue");
            let has_reached = progress.get::<u64>("position")? >= seq;
            if has_reached || Instant::now() > deadline {
                return Ok(has_reached);
            }
            self.progress = None;
            std::thread::sleep(LAG_POLL_INTERVAL);
        }
    }

    fn progress(&mut self) -> anyhow::Result<&Cells> {
        let row = match self.progress.take() {
            Some(row) => row,
            None => {
                // The server may have closed an idle connection; the second call opens another.
                let mut rows =
                    self.select(&PROGRESS, "").or_else(|_| self.select(&PROGRESS, ""))?;
                ensure!(rows.len() == 1, "the table `progress` has {} rows", rows.len());
                rows.remove(0)
            }
        };
        Ok(self.progress.insert(row))
    }

    /// `false`: a recorder of an earlier version writes the tables.
    fn is_current(&mut self) -> anyhow::Result<bool> {
        Ok(self.progress()?.optional("version") >= Some(VERSION_BY_ACCOUNT))
    }

    /// `rest` is the SQL after the table's name.
    pub(crate) fn select(
        &mut self,
        table: &'static Table,
        rest: &str,
    ) -> anyhow::Result<Vec<Cells>> {
        Ok(self.history.rows(table, rest)?.into_iter().map(|row| Cells { table, row }).collect())
    }
}

/// A row whose cells are found by their column names.
pub(crate) struct Cells {
    table: &'static Table,
    row: Row,
}

impl Cells {
    fn cell(&self, name: &str) -> Option<&Value> {
        self.row.get(self.table.columns.iter().position(|column| column.name == name)?)
    }

    pub(crate) fn optional<T: TryFrom<i128>>(&self, name: &str) -> Option<T> {
        match self.cell(name)? {
            Value::Int(number) => T::try_from(*number).ok(),
            _ => None,
        }
    }

    pub(crate) fn get<T: TryFrom<i128>>(&self, name: &str) -> anyhow::Result<T> {
        self.optional(name).with_context(|| self.invalid(name))
    }

    fn ms(&self, name: &str) -> anyhow::Result<i64> {
        Ok(self.get::<i64>(name)? / NS_PER_MS)
    }

    fn market(&self) -> anyhow::Result<usize> {
        self.get::<usize>("instrument")?.checked_sub(1).with_context(|| self.invalid("instrument"))
    }

    pub(crate) fn text(&self, name: &str) -> &str {
        match self.cell(name) {
            Some(Value::Text(text)) => text,
            _ => "",
        }
    }

    /// The variant whose name the cell has.
    fn optional_variant<T: Debug + Copy>(&self, name: &str, all: &[T]) -> Option<T> {
        let wanted = Some(self.text(name)).filter(|text| !text.is_empty())?;
        let mut spelled = String::new();
        all.iter().copied().find(|value| {
            spelled.clear();
            write!(spelled, "{value:?}").is_ok() && spelled == wanted
        })
    }

    fn variant<T: Debug + Copy>(&self, name: &str, all: &[T]) -> anyhow::Result<T> {
        self.optional_variant(name, all).with_context(|| self.invalid(name))
    }

    fn invalid(&self, name: &str) -> String {
        format!("{}.{name} has the unexpected value {:?}", self.table.name, self.cell(name))
    }
}

/// A column, or an expression, of a query of our own.
const fn number(name: &'static str) -> Column {
    Column { name, kind: Kind::Number, merge: Merge::Key }
}

const fn text(name: &'static str) -> Column {
    Column { name, kind: Kind::Text, merge: Merge::Last }
}

/// Some columns of a table. Most of a page's cost is in its cells.
const fn part_of(name: &'static str, columns: &'static [Column]) -> Table {
    Table { name, columns, by_day: false }
}

/// SQL for a column of nanoseconds within these milliseconds.
pub(crate) fn within(column: &str, start: i64, end: i64) -> String {
    let [first, after] = [start, end.saturating_add(1)].map(|ms| ms.saturating_mul(NS_PER_MS));
    format!("{column} >= {first} AND {column} < {after}")
}

/// SQL for a condition that most rows of a page meet, and that no index should serve.
///
/// PostgreSQL expects 0.5 % of the rows to meet a condition without statistics, and then sorts them
/// all instead of reading a page from an index. Of an inequality it expects 99.5 %.
fn likely(condition: &str) -> String {
    format!("CASE WHEN {condition} THEN 1 ELSE 0 END <> 0")
}

/// SQL for a set of numbers. No row has 0, which keeps an empty set valid.
fn set_of(numbers: impl IntoIterator<Item = u64>) -> String {
    numbers.into_iter().fold("(0".to_owned(), |sql, number| sql + "," + &number.to_string()) + ")"
}

/// SQL for a client's text, which may be NUL padded.
pub(crate) fn quoted(padded: &[u8]) -> String {
    format!("'{}'", unpadded(padded).replace('\'', "''"))
}

/// SQL for the orders that a session or customer has entered itself.
pub(crate) fn orders_of(client: SessionIndex) -> String {
    let of_customers = "SELECT session FROM sessions WHERE comp_id = 'CUSTOMERS-' || firm";
    match crate::accounts::customers::account_of(client) {
        Some(account) => format!("account = {} AND session IN ({of_customers})", account + 1),
        None => format!("session = {}", client.number()),
    }
}
