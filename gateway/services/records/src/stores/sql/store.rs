//! Writes to a database in transactions that move its position, and keeps it in order.

use super::{
    candles, connection, dead_letters, expiry, jumps, migration, partitions, reconcile, rows,
    schema,
};
use crate::config::StoreTable;
use crate::database::{Arrival, Database, Dialect};
use crate::facts::Changes;
use crate::facts::compact::Compact;
use crate::facts::money::DAY_NS;
use crate::facts::table::decimal;
use crate::facts::tables::Bust;
use crate::position::Position;
use crate::stores::lost::Lost;
use crate::stores::{Connect, End, Failure, Findings, Jump, Part, Store, transaction};
use connection::FileLock;
use engine::Engine;
use engine::log::Tail;
use partitions::{DAYS_AHEAD, Partitions};
use std::time::{Duration, Instant};

/// For statements that read whole tables.
pub(crate) const LONG_TIMEOUT: Duration = Duration::from_secs(3600);
/// Balances are compared at this interval, or so rarely that it takes a fiftieth of the time.
const RECONCILE_INTERVAL: (Duration, u32) = (Duration::from_secs(2), 50);
/// Pause before housekeeping that has met a lock is tried again.
const HOUSEKEEPING_RETRY: Duration = Duration::from_secs(60);

/// See the top of this file. Other crates cannot name it.
pub struct SqlStore {
    pub(super) database: Box<dyn Database>,
    config: StoreTable,
    partitions: Partitions,
    /// A transaction with earlier parts is open.
    has_parts: bool,
    /// The tables have this version.
    is_current: bool,
    findings: Findings,
    reconcile_at: Instant,
    /// The last day for which housekeeping was done.
    kept_day: u64,
    housekeeping_at: Instant,
    lock: Option<FileLock>,
}

pub(crate) fn connector(config: StoreTable) -> Connect {
    let mut writer = connection::Writer::new(config);
    Box::new(move |_| {
        let ((database, lock), now) = (writer.connect()?, Instant::now());
        let mut store = SqlStore {
            database,
            config: writer.store.clone(),
            partitions: Partitions::default(),
            has_parts: false,
            is_current: true,
            findings: Findings::default(),
            reconcile_at: now,
            kept_day: 0,
            housekeeping_at: now,
            lock,
        };
        match schema::version(&mut *store.database)? {
            0 => store.in_long_transaction(|store| schema::create(&mut *store.database))?,
            version => store.is_current = version == schema::VERSION,
        }
        Ok(Box::new(store))
    })
}

impl SqlStore {
    /// Takes one step of a migration. `None`: the tables are current.
    pub(crate) fn migrate(&mut self) -> Result<Option<migration::Share>, Failure> {
        if self.is_current {
            return Ok(None);
        }
        let share = self.in_long_transaction(|store| migration::step(&mut *store.database))?;
        self.is_current = share.is_none();
        Ok(share)
    }

    /// See [`Store::write`].
    pub(crate) fn write_rows(
        &mut self,
        from: &Position,
        tail: Tail,
        changes: &Changes,
        compact: Option<&Compact>,
        rejection: Option<&str>,
        end: Option<&Position>,
    ) -> Result<(), Failure> {
        let done = self.send(from, tail, changes, compact, rejection, end);
        self.has_parts = done.is_ok() && end.is_none();
        self.settle(done)
    }

    /// Adds rows within a transaction.
    pub(super) fn insert(
        &mut self,
        changes: &Changes,
        compact: Option<&Compact>,
    ) -> Result<(), Failure> {
        let (database, partitions) = (&mut *self.database, &mut self.partitions);
        rows::insert(database, partitions, changes, Arrival::InOrder)?;
        compact.map_or(Ok(()), |compact| rows::insert_compact(database, partitions, compact))?;
        changes.records().try_for_each(|bust: Bust| candles::rebuild_for(database, bust.trade_id))
    }

    /// Sets the position within a transaction, if it is still `from`.
    fn move_position(&mut self, from: &Position, to: &Position) -> Result<(), Failure> {
        // The JSON has no text that could end the literal.
        let (history, Position { seq, time_ns, .. }) = (serde_json::to_string(to)?, to);
        let moved: Option<(u32,)> = self.database.one(&format!(
            "UPDATE progress SET position = {seq}, time_ns = {time_ns}, history = '{history}'
             WHERE position = {} RETURNING one",
            from.seq
        ))?;
        moved.map(drop).ok_or(Failure::Conflict)
    }

    fn send(
        &mut self,
        from: &Position,
        tail: Tail,
        changes: &Changes,
        compact: Option<&Compact>,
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
            None => self.insert(changes, compact)?,
        }
        end.map_or(Ok(()), |_| self.database.execute("COMMIT"))
    }

    fn in_long_transaction<T>(
        &mut self,
        work: impl FnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        self.database.set_timeout(LONG_TIMEOUT)?;
        self.database.begin()?;
        let done = work(self).and_then(|result| self.database.execute("COMMIT").map(|()| result));
        let done = self.settle(done);
        let restored = self.database.set_timeout(self.config.timeout());
        done.and_then(|result| restored.map(|()| result))
    }

    /// Rolls back after a failure.
    fn settle<T>(&mut self, done: Result<T, Failure>) -> Result<T, Failure> {
        if done.is_err() {
            self.partitions = Partitions::default();
            // If this fails too, the connection is lost, and the next call says so.
            let _ = self.database.rollback();
        }
        done
    }

    /// Once a day: the partitions of the next days, and `keep_days`.
    fn keep_house(&mut self, day: u64) -> Result<(), Failure> {
        for ahead in day..=day + DAYS_AHEAD {
            if self.database.dialect() == Dialect::Postgres && !self.partitions.has(ahead) {
                let partitions = &mut self.partitions;
                let added = self.database.transaction(|database| {
                    database.execute("SET LOCAL lock_timeout = '100ms'")?;
                    partitions.add(database, ahead)
                });
                self.settle(added)?;
            }
        }
        let Some(days) = self.config.keep_days else { return Ok(()) };
        let before_ns = day.saturating_sub(days.into()) * DAY_NS;
        self.in_long_transaction(|store| expiry::delete_before(&mut *store.database, before_ns))
    }

    fn reconcile(&mut self, engine: &Engine) -> Result<(), Failure> {
        let (begun, mut count, mut first) = (Instant::now(), 0, None);
        let mut note = |account, subject: String, recorded, actual| {
            let (recorded, actual) = (decimal(recorded), decimal(actual));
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
        (self.findings.differences, self.findings.first_difference) =
            (count, first.unwrap_or_default());
        self.reconcile_at =
            begun + RECONCILE_INTERVAL.0.max(begun.elapsed() * RECONCILE_INTERVAL.1);
        Ok(())
    }

    /// The latest row with a time, for tables of an earlier version.
    fn witness(&mut self) -> Result<Option<(u64, u64)>, Failure> {
        let mut latest = None;
        for (table, key) in [
            ("executions_stored", "exec_id"),
            ("ledger_stored", "seq"),
            ("operator_actions", "seq"),
        ] {
            let sql = format!("SELECT seq, time_ns FROM {table} ORDER BY {key} DESC LIMIT 1");
            latest = latest.max(self.database.one(&sql)?);
        }
        Ok(latest)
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
        self.lock.as_ref().map_or(Ok(()), FileLock::check)?;
        let sql = "SELECT COUNT(*), COALESCE(SUM(to_seq - after_seq), 0) FROM set_aside";
        let (dead_letters, set_aside) = self.database.one(sql)?.unwrap_or_default();
        let was_retried = dead_letters < self.findings.dead_letters;
        (self.findings.dead_letters, self.findings.set_aside) = (dead_letters, set_aside);
        if was_retried || Instant::now() >= self.reconcile_at {
            self.reconcile(engine)?;
        }
        let day = engine.now() / DAY_NS;
        if day > self.kept_day && Instant::now() >= self.housekeeping_at {
            match self.keep_house(day) {
                Ok(()) => self.kept_day = day,
                Err(failure) if failure.is_lock_timeout() => {
                    tracing::info!("{}: housekeeping is postponed: {failure}", self.config.name);
                    self.housekeeping_at = Instant::now() + HOUSEKEEPING_RETRY;
                }
                Err(failure) => return Err(failure),
            }
        }
        Ok(self.findings.clone())
    }

    fn lost_after(&mut self, fork: &Engine) -> Result<Lost, Failure> {
        self.in_long_transaction(|store| jumps::lost_after(&mut *store.database, fork))
    }

    fn rewind(&mut self, jump: &Jump<'_>, lost: &Lost) -> Result<(), Failure> {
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
