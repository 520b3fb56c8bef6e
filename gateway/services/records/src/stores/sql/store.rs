//! Writes to a database in transactions that move its position.

use super::housekeeping::Schedule;
use super::partitions::Partitions;
use super::rows::RowWriter;
use super::sqlite_file::SqliteFile;
use super::{candles, connection, dead_letters, jumps, reconcile, schema};
use crate::config::{Layout, StoreTable};
use crate::database::{Arrival, Database};
use crate::facts::Changes;
use crate::facts::collected::TypedRows;
use crate::facts::table::decimal;
use crate::facts::tables::Bust;
use crate::migrations::sql::{Share, Upgrade};
use crate::position::Position;
use crate::stores::lost::Lost;
use crate::stores::{Connect, End, Failure, Findings, Jump, Part, Store, transaction};
use engine::Engine;
use engine::log::Tail;
use problems::ProblemKind;
use std::time::{Duration, Instant};

/// For statements that read whole tables.
pub(crate) const LONG_TIMEOUT: Duration = Duration::from_secs(3600);
/// Balances are compared at this interval, or so rarely that it takes a fiftieth of the time.
const RECONCILE_INTERVAL: (Duration, u32) = (Duration::from_secs(2), 50);
/// How long a stop waits for the readers of a SQLite file.
const READERS_WAIT: Duration = Duration::from_secs(1);

/// See the top of this file. Other crates cannot name it.
pub struct SqlStore {
    pub(super) database: Box<dyn Database>,
    pub(super) config: StoreTable,
    pub(crate) layout: Layout,
    pub(super) partitions: Partitions,
    /// A transaction with earlier parts is open.
    has_parts: bool,
    /// The version of the tables.
    version: i64,
    upgrade: Option<Upgrade>,
    findings: Findings,
    reconcile_at: Instant,
    pub(super) schedule: Schedule,
    /// Dropped after `database`.
    file: Option<SqliteFile>,
}

pub(crate) fn connector(config: StoreTable) -> Connect {
    let mut writer = connection::Writer::new(config);
    Box::new(move |_| {
        let (mut database, file) = writer.connect()?;
        let now = Instant::now();
        let version = schema::version(&mut *database)?;
        let layout = match version {
            0 => writer.store.layout.unwrap_or_default(),
            _ => Layout::of(&mut *database, version)?,
        };
        warn_of_other_layout(&writer.store, layout);
        let mut store = SqlStore {
            database,
            config: writer.store.clone(),
            layout,
            partitions: Partitions::new(writer.store.keep_days),
            has_parts: false,
            version,
            upgrade: None,
            findings: Findings::default(),
            reconcile_at: now,
            schedule: Schedule::new(now),
            file,
        };
        if version == 0 {
            store.in_long_transaction(|store| schema::create(&mut *store.database, layout))?;
            store.version = schema::VERSION;
        }
        if store.file.is_some() {
            // Only a file with its tables can be told from a backup.
            store.database.execute("PRAGMA wal_checkpoint(PASSIVE)")?;
            store.update_note()?;
        }
        Ok(Box::new(store))
    })
}

fn warn_of_other_layout(store: &StoreTable, actual: Layout) {
    let advice = match (store.layout, actual) {
        (Some(Layout::Compact), Layout::Plain) => {
            "stays plain; `portcullis-records compact` converts it"
        }
        (Some(Layout::Plain), Layout::Compact) => {
            "stays compact; to get plain tables, fill an empty one"
        }
        _ => return,
    };
    ProblemKind::SetupIsLimited.raise(
        format!("{}: layout", store.name),
        format!("{}: `layout` applies to a new database. This one {advice}", store.name),
    );
}

impl SqlStore {
    /// Takes one step of an upgrade. `None`: the tables are current.
    pub(crate) fn migrate(&mut self) -> Result<Option<Share>, Failure> {
        if self.version == schema::VERSION {
            return Ok(None);
        }
        let mut upgrade = match self.upgrade.take() {
            Some(upgrade) => upgrade,
            None => Upgrade::plan(&mut *self.database, self.version)?,
        };
        let share = self.in_long_transaction(|store| upgrade.step(&mut *store.database))?;
        match share {
            Some(_) => self.upgrade = Some(upgrade),
            None => self.version = schema::VERSION,
        }
        Ok(share)
    }

    pub(super) fn rows(&mut self) -> RowWriter<'_> {
        RowWriter {
            database: &mut *self.database,
            partitions: &mut self.partitions,
            layout: self.layout,
        }
    }

    /// See [`Store::write`].
    pub(crate) fn write_rows(
        &mut self,
        from: &Position,
        tail: Tail,
        changes: &Changes,
        typed: Option<&TypedRows>,
        rejection: Option<&str>,
        end: Option<&Position>,
    ) -> Result<(), Failure> {
        let done = self.send(from, tail, changes, typed, rejection, end);
        self.has_parts = done.is_ok() && end.is_none();
        self.settle(done)
    }

    /// Adds rows within a transaction.
    pub(super) fn insert(
        &mut self,
        changes: &Changes,
        typed: Option<&TypedRows>,
    ) -> Result<(), Failure> {
        match typed {
            None => self.rows().insert(changes, Arrival::InOrder)?,
            Some(TypedRows::Plain(plain)) => self.rows().insert_plain(changes, plain)?,
            Some(TypedRows::Compact(rows)) => {
                self.rows().insert(changes, Arrival::InOrder)?;
                self.rows().insert_compact(rows)?;
            }
        }
        let database = &mut *self.database;
        changes.records().try_for_each(|bust: Bust| candles::rebuild_for(database, bust.trade_id))
    }

    /// Sets the position within a transaction, if it is still `from` and the layout is unchanged.
    fn move_position(&mut self, from: &Position, to: &Position) -> Result<(), Failure> {
        // The JSON has no text that could end the literal.
        let history = serde_json::to_string(to)?;
        let Position { seq, time_ns, .. } = to;
        let moved: Option<(u32,)> = self.database.one(&format!(
            "UPDATE progress SET position = {seq}, time_ns = {time_ns}, history = '{history}'
             WHERE position = {} AND {} RETURNING one",
            from.seq,
            self.layout.is_unchanged()
        ))?;
        moved.map(drop).ok_or(Failure::Conflict)
    }

    fn send(
        &mut self,
        from: &Position,
        tail: Tail,
        changes: &Changes,
        typed: Option<&TypedRows>,
        rejection: Option<&str>,
        end: Option<&Position>,
    ) -> Result<(), Failure> {
        if !self.has_parts {
            self.database.begin()?;
        }
        self.move_position(from, end.unwrap_or(from))?;
        if from.seq == 0 && tail.next_seq > 1 {
            self.database.execute(&format!("UPDATE progress SET kept_from_ns = {}", tail.time))?;
        }
        match rejection {
            Some(reason) => dead_letters::keep(
                &mut *self.database,
                changes,
                from.seq,
                end.map(|end| end.seq),
                reason,
            )?,
            None => self.insert(changes, typed)?,
        }
        end.map_or(Ok(()), |_| self.commit())
    }

    fn commit(&mut self) -> Result<(), Failure> {
        self.database.execute("COMMIT")?;
        self.update_note()
    }

    fn update_note(&mut self) -> Result<(), Failure> {
        self.file.as_mut().map_or(Ok(()), SqliteFile::update_note)
    }

    /// Leaves everything in the file, so that a copy of it is a backup, and can be put in its place.
    fn empty_wal(&mut self) -> Result<(), Failure> {
        self.update_note()?;
        self.database.rollback()?;
        self.database.set_timeout(READERS_WAIT)?;
        self.database.execute("PRAGMA wal_checkpoint(TRUNCATE)")?;
        self.file.as_mut().map_or(Ok(()), SqliteFile::close)
    }

    /// A long transaction that no conversion of the layout can overlap.
    pub(super) fn in_turn(
        &mut self,
        work: impl FnOnce(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        self.in_long_transaction(|store| {
            if schema::take_turn(&mut *store.database)? != store.layout {
                return Err(Failure::Conflict);
            }
            work(store)
        })
    }

    fn in_long_transaction<T>(
        &mut self,
        work: impl FnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        self.database.set_timeout(LONG_TIMEOUT)?;
        self.database.begin()?;
        let done = work(self).and_then(|result| self.commit().map(|()| result));
        let done = self.settle(done);
        let restored = self.database.set_timeout(self.config.timeout());
        done.and_then(|result| restored.map(|()| result))
    }

    /// Rolls back after a failure.
    fn settle<T>(&mut self, done: Result<T, Failure>) -> Result<T, Failure> {
        if done.is_err() {
            self.partitions.clear_cache();
            // If this fails too, the connection is lost, and the next call says so.
            let _ = self.database.rollback();
        }
        done
    }

    fn reconcile(&mut self, engine: &Engine) -> Result<(), Failure> {
        let begun = Instant::now();
        let mut count = 0;
        let mut first = None;
        let mut note = |account, subject: String, recorded, actual| {
            let recorded = decimal(recorded);
            let actual = decimal(actual);
            count += 1;
            first.get_or_insert_with(|| {
                format!("account {account} has {recorded} {subject} here and {actual} there")
            });
        };
        let database = &mut *self.database;
        reconcile::balances(database, engine, |it| {
            note(it.account, it.key, it.recorded, it.actual)
        })?;
        reconcile::positions(database, engine, |it| {
            note(it.account, format!("of instrument {}", it.key), it.recorded, it.actual);
        })?;
        database.execute(&format!(
            "UPDATE progress SET differences = {count} WHERE differences <> {count}"
        ))?;
        self.findings.reconciled_seq = Some(engine.seq());
        self.findings.differences = count;
        self.findings.first_difference = first.unwrap_or_default();
        self.reconcile_at =
            begun + RECONCILE_INTERVAL.0.max(begun.elapsed() * RECONCILE_INTERVAL.1);
        Ok(())
    }

    /// The latest row with a time, for tables of an earlier version.
    fn witness(&mut self) -> Result<Option<(u64, u64)>, Failure> {
        let mut latest = None;
        for (table, key) in [
            (self.layout.executions().name, "exec_id"),
            (self.layout.ledger().name, "seq"),
            ("operator_actions", "seq"),
        ] {
            let sql = format!("SELECT seq, time_ns FROM {table} ORDER BY {key} DESC LIMIT 1");
            latest = latest.max(self.database.one(&sql)?);
        }
        Ok(latest)
    }
}

impl Drop for SqlStore {
    fn drop(&mut self) {
        if self.file.is_some() {
            // A WAL that stays is that of a crash to the next start.
            let _ = self.empty_wal();
        }
    }
}

impl Store for SqlStore {
    fn is_locked(&self) -> bool {
        true
    }

    fn as_sql(&mut self) -> Option<&mut SqlStore> {
        Some(self)
    }

    fn position(&mut self) -> Result<Position, Failure> {
        while self.migrate()?.is_some() {}
        let (seq, history): (u64, Option<String>) =
            self.database.one("SELECT position, history FROM progress")?.unwrap_or_default();
        match history {
            Some(json) => Ok(Position { seq, ..serde_json::from_str(&json)? }),
            None => Ok(Position { seq, witness: self.witness()?, ..Position::default() }),
        }
    }

    fn write(&mut self, part: &Part<'_>, end: Option<&End>) -> Result<(), Failure> {
        transaction::write(self, part, None, end)
    }

    fn inspect(&mut self, engine: &Engine) -> Result<Findings, Failure> {
        self.update_note()?;
        // Without this, only the next write would notice a conversion.
        if Layout::of(&mut *self.database, self.version)? != self.layout {
            return Err(Failure::Conflict);
        }
        let sql = "SELECT COUNT(*), COALESCE(SUM(to_seq - after_seq), 0) FROM set_aside";
        let (dead_letters, set_aside) = self.database.one(sql)?.unwrap_or_default();
        let was_retried = dead_letters < self.findings.dead_letters;
        self.findings.dead_letters = dead_letters;
        self.findings.set_aside = set_aside;
        if was_retried || Instant::now() >= self.reconcile_at {
            self.reconcile(engine)?;
        }
        self.keep_house(engine);
        Ok(self.findings.clone())
    }

    fn lost_after(&mut self, fork: &Engine) -> Result<Lost, Failure> {
        self.in_long_transaction(|store| jumps::lost_after(&mut *store.database, fork))
    }

    fn rewind(&mut self, jump: &Jump<'_>, lost: &Lost) -> Result<(), Failure> {
        self.file.as_mut().map_or(Ok(()), SqliteFile::remove_note)?;
        self.in_long_transaction(|store| {
            store.move_position(jump.from, jump.to)?;
            store.go_back(jump, lost)
        })
    }

    fn skip_gap(&mut self, jump: &Jump<'_>) -> Result<(), Failure> {
        self.in_long_transaction(|store| {
            store.move_position(jump.from, jump.to)?;
            store.go_forward(jump)
        })
    }
}
