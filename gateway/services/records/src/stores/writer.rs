//! The thread that keeps one store current.
//!
//! ```text
//! connect ─► check its history ─► collect ─► commit ─► inspect ─┐
//!    ▲                               ▲──────────────────────────┘
//!    └── back off ◄── any failure
//! ```
//! The engine and an unsent transaction survive a lost connection, so a retry replays nothing.
//! While a database lags, `overlap.rs` collects during each commit.

use crate::backoff::{Backoff, pause};
use crate::log::Log;
use crate::log::reading::Reading;
use crate::position::Position;
use crate::progress_bar::progress_bar;
use crate::stores::sql::SqlStore;
use crate::stores::transaction::{Transaction, layout_of, write};
use crate::stores::{Connect, End, Failure, Progress, Store, overlap};
use engine::state::partitions::partition_of;
use sbe_schemas::units::NS_PER_DAY;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Longest wait for the first batch of a write, after which the thread checks for a stop.
const FIRST_BATCH_WAIT: Duration = Duration::from_millis(100);
/// Pause when the log has nothing new.
const IDLE: Duration = Duration::from_millis(20);
/// Shortest time between two commits of a database that has caught up. A commit costs it several
/// milliseconds, however few rows it has.
const COMMIT_INTERVAL: Duration = Duration::from_millis(100);
const RETRY_MAX: Duration = Duration::from_secs(10);
/// Interval at which a store is inspected, and queried for its position while nothing happens.
const INSPECT_INTERVAL: Duration = Duration::from_secs(2);
/// After a rejection each batch is a write of its own for so long, since more usually follow.
const CAREFUL_TIME: Duration = Duration::from_secs(10);
/// A store that lacks so many commands logs its progress, at this interval.
const FAR_BEHIND: (u64, Duration) = (100_000, Duration::from_secs(10));

/// See the top of this file.
pub struct StoreWriter<'a> {
    name: &'a str,
    log: &'a Log,
    progress: &'a Progress,
    stop: &'a AtomicBool,
    /// The store has only the current state, and must never show an older one.
    is_cache: bool,
    reading: Option<Reading<'a>>,
    /// The store's position as this process has last seen it.
    stored: Option<u64>,
    /// If that position moves forward again, the store has another writer.
    is_suspected: bool,
    /// The end of a write that may have been committed although it failed.
    in_doubt: Option<u64>,
    /// A write that has failed, or was collected during the last one. It ends where `reading` is.
    unsent: Option<Transaction>,
    /// A position that was rejected, so that it is not replayed to again.
    rejected: Option<(Position, Failure)>,
    /// Until both this command and this time, each batch is a write of its own.
    careful_until: (u64, Instant),
    /// When a database may get its next commit, unless that is full.
    commit_due: Instant,
    backoff: Backoff,
    logged: Instant,
}

impl<'a> StoreWriter<'a> {
    pub(crate) fn new(
        name: &'a str,
        is_cache: bool,
        log: &'a Log,
        progress: &'a Progress,
        stop: &'a AtomicBool,
    ) -> Self {
        let (reading, stored, in_doubt, unsent, rejected) = Default::default();
        let logged = Instant::now();
        let backoff = Backoff::up_to(RETRY_MAX);
        Self {
            name,
            log,
            progress,
            stop,
            is_cache,
            reading,
            stored,
            is_suspected: false,
            in_doubt,
            unsent,
            rejected,
            careful_until: (0, logged),
            commit_due: logged,
            backoff,
            logged,
        }
    }

    /// Runs until the process stops, or another recorder has taken over the store.
    pub(crate) fn run(mut self, mut connect: Connect) {
        // A copy from before a restart may be far behind, or of an abandoned timeline.
        let venue = &self.log.venue;
        while self.log.copy.get().is_none()
            || venue.committed_seq().is_none() && !venue.has_failed()
        {
            if self.is_stopping() {
                return;
            }
            std::thread::sleep(IDLE);
        }
        while !self.is_stopping() {
            let session = connect(self.log.copy().partition).and_then(|mut store| {
                if !self.migrate(&mut *store)? {
                    return Ok(true);
                }
                let found = store.position()?;
                if !store.is_locked() && self.has_other_writer(&found) {
                    return Ok(false);
                }
                self.feed(&mut *store, found).map(|()| true)
            });
            match session {
                Ok(true) => {}
                Ok(false) => {
                    let why = "another recorder writes to it, so this one has stopped doing so\n  \
                               fix: stop one of them; restart this one to take over";
                    return self.progress.on_failure(self.name, &Failure::Mismatch(why.into()));
                }
                Err(failure) => {
                    // The position of the next connection tells what a conflict was.
                    if !matches!(failure, Failure::Refill | Failure::Conflict) {
                        self.progress.on_failure(self.name, &failure);
                    }
                    pause(self.backoff.next(), self.stop);
                }
            }
        }
    }

    /// Migrates the tables of a database, if they are of an earlier version. `false`: the process stops.
    fn migrate(&mut self, store: &mut dyn Store) -> Result<bool, Failure> {
        let name = self.name;
        let mut bar = None;
        while let Some((read, total)) = store.as_sql().map_or(Ok(None), SqlStore::migrate)? {
            let percent = (100 * read / total.max(1)).min(99);
            if bar.is_none() || self.logged.elapsed() > FAR_BEHIND.1 {
                self.logged = Instant::now();
                tracing::info!("{name}: migrating the tables, {percent} %");
            }
            self.progress.on_migrating(percent);
            bar.get_or_insert_with(|| progress_bar(format!("{name}: migrating"), 100))
                .set_position(percent);
            if self.is_stopping() {
                return Ok(false);
            }
        }
        bar.inspect(indicatif::ProgressBar::finish_and_clear);
        Ok(true)
    }

    /// Whether the position has moved forward without this process; a backup moves it back. Before
    /// its first write that may happen once, by the last commit of a recorder that was killed.
    fn has_other_writer(&mut self, found: &Position) -> bool {
        let has_moved = self.stored.is_some_and(|last| found.seq > last);
        // Kafka may show an earlier position for a moment.
        self.stored = self.stored.max(Some(found.seq));
        has_moved
            && self.in_doubt != Some(found.seq)
            && std::mem::replace(&mut self.is_suspected, true)
    }

    /// Writes until the process stops.
    fn feed(&mut self, store: &mut dyn Store, found: Position) -> Result<(), Failure> {
        self.progress.on_found(&found);
        if !self.resume(store, &found)? {
            return Ok(());
        }
        self.progress.on_position(found.seq);
        if !store.pace().every.is_zero() {
            self.progress.on_connected();
        }
        let mut from = found;
        let mut inspected = None::<Instant>;
        loop {
            let transaction = match self.unsent.take() {
                Some(transaction) => transaction,
                None => self.collect(store, &from, None)?,
            };
            let is_inspection_due =
                |at: Option<Instant>| at.is_none_or(|at| at.elapsed() >= INSPECT_INTERVAL);
            let overlaps = !self.is_careful(&from)
                && transaction.rejection.is_none()
                && transaction.is_full()
                && !is_inspection_due(inspected);
            if let Some(database) = store.as_sql()
                && overlaps
            {
                from = self.commit_and_collect(database, transaction)?;
            } else if transaction.batches > 0 {
                from = self.commit(store, transaction)?;
            } else if self.is_stopping() {
                return Ok(());
            } else if store.position()?.seq != from.seq {
                return Err(Failure::Conflict);
            }
            if let Some(engine) = self.reading().engine().filter(|engine| engine.seq() == from.seq)
                && is_inspection_due(inspected)
            {
                self.progress.on_findings(self.name, store.inspect(engine)?);
                inspected = Some(Instant::now());
            }
            if let Some((1, count)) = self.reading().engine().and_then(partition_of) {
                self.progress.on_partitions(count);
            }
            self.progress.on_success(self.name);
            self.backoff.reset();
            if self.is_stopping() && from.seq + FAR_BEHIND.0 < self.log.end_seq() {
                return Ok(());
            }
        }
    }

    /// Brings the engine to the store's position. `false`: the process stops.
    fn resume(&mut self, store: &mut dyn Store, found: &Position) -> Result<bool, Failure> {
        let end = self.reading.as_ref().map(Reading::position);
        let is_same = |own: &Position| (own.seq, own.chain) == (found.seq, found.chain);
        let fits = |until| end.as_ref().is_some_and(|end| end.seq == until);
        self.unsent.take_if(|it| !is_same(&it.from) || !store.pace().until.is_none_or(fits));
        // The database may have been converted, or have come back from a backup.
        self.unsent.take_if(|it| it.layout().is_some() && it.layout() != layout_of(store));
        if self.unsent.is_some() || found.seq > 0 && end.as_ref().is_some_and(is_same) {
            return Ok(true);
        }
        self.reading = None;
        if let Some((_, failure)) = self.rejected.as_ref().filter(|(known, _)| known == found) {
            return Err(failure.clone());
        }
        self.reading = self.read_after(found)?;
        Ok(self.reading.is_some())
    }

    fn read_after(&mut self, found: &Position) -> Result<Option<Reading<'a>>, Failure> {
        let log = self.log;
        let snapshots = &self.log.copy().snapshots;
        found.check_log(log.copy().partition, log.identity())?;
        if self.is_cache && (found.seq == 0 || found.seq < snapshots.first_seq()) {
            // The candle of the day needs the trades since midnight.
            let points = snapshots.points();
            let midnight = log.venue.now_ns() / NS_PER_DAY * NS_PER_DAY;
            let point = points.iter().rfind(|point| point.tail.time < midnight);
            return Reading::at(log, point.unwrap_or(&points[0])).map(Some);
        }
        if found.seq == 0 {
            return Reading::earliest(log).map(Some);
        }
        // The venue reports its position four times a second, and a follower lags a little.
        let since = Instant::now();
        while log.end_seq() < found.seq {
            let is_current = log.venue.committed_seq().is_some_and(|seq| seq <= log.end_seq());
            if self.is_stopping() {
                return Ok(None);
            } else if log.venue.has_failed() {
                return Err(Failure::Away("it is ahead of the copy of the log".into()));
            } else if is_current && since.elapsed() > INSPECT_INTERVAL {
                return Err(found.forked());
            }
            std::thread::sleep(IDLE);
        }
        Reading::after(log, found, self.stop).inspect_err(|failure| {
            if matches!(failure, Failure::Mismatch(_)) && found.seq >= snapshots.first_seq() {
                self.rejected = Some((found.clone(), failure.clone()));
            }
        })
    }

    /// Reads the next batches. The result has none if the log is idle, or the process stops.
    fn collect(
        &mut self,
        store: &mut dyn Store,
        from: &Position,
        rejection: Option<String>,
    ) -> Result<Transaction, Failure> {
        let pace = store.pace();
        let is_careful = self.is_careful(from) || rejection.is_some();
        let mut transaction = Transaction::new(store, from.clone(), self.reading(), is_careful);
        transaction.rejection = rejection;
        let venue_seq = self.log.venue.committed_seq().filter(|_| !self.log.venue.has_failed());
        let current_seq =
            if self.is_cache { venue_seq.unwrap_or(0).max(self.log.end_seq()) } else { 0 };
        let earliest_end = pace.until.unwrap_or(current_seq);
        // Until the end, the engine is ahead of any position that a failure leaves behind.
        let mut reading = self.reading.take().expect("`resume` has begun it");
        let mut since = Instant::now();
        loop {
            let is_opening = reading.opens();
            let has_batch =
                transaction.add(&mut reading, |part, typed| write(store, part, typed, None))?;
            let tail = reading.tail();
            if has_batch && transaction.batches == 1 {
                since = Instant::now();
                // The first batch of a cluster has no time.
                let time = if tail.time == 0 { self.log.venue.now_ns() } else { tail.time };
                self.progress.on_waiting(time);
            }
            let is_over = match (has_batch, transaction.batches) {
                (false, 0) => {
                    since.elapsed() >= INSPECT_INTERVAL.max(pace.every) || !self.progress.is_up()
                }
                _ if tail.next_seq <= earliest_end => false,
                (true, _) => {
                    pace.until.is_some() || is_opening || is_careful || transaction.is_full()
                }
                (false, _) => since.elapsed() >= pace.every && Instant::now() >= self.commit_due,
            };
            if is_over || !has_batch && self.is_stopping() {
                if tail.next_seq <= earliest_end {
                    transaction.batches = 0;
                }
                // The first command after a pause is committed at once.
                if transaction.batches > 0 && store.as_sql().is_some() {
                    self.commit_due = Instant::now() + COMMIT_INTERVAL;
                }
                self.reading = Some(reading);
                return Ok(transaction);
            }
            if transaction.batches == 0 && store.as_sql().is_some() {
                self.log.copy().readers.await_commit(tail.next_seq, FIRST_BATCH_WAIT);
            } else if !has_batch {
                std::thread::sleep(IDLE);
            }
        }
    }

    /// Returns the store's position afterwards.
    fn commit(
        &mut self,
        store: &mut dyn Store,
        mut transaction: Transaction,
    ) -> Result<Position, Failure> {
        let reading = self.reading();
        let end = End { position: reading.position(), tail: reading.tail() };
        let engine = reading.engine().expect("a batch has been applied");
        let result = transaction.commit(store, engine, &end);
        self.on_result(store, transaction, end.position, result)
    }

    /// The same while the next transaction is collected.
    fn commit_and_collect(
        &mut self,
        store: &mut SqlStore,
        mut transaction: Transaction,
    ) -> Result<Position, Failure> {
        let mut reading = self.reading.take().expect("`resume` has begun it");
        let end = reading.position();
        let (result, next) = overlap::commit_and_collect(store, &mut transaction, &mut reading);
        if result.is_err() {
            return self.on_result(store, transaction, end, result);
        }
        self.reading = Some(reading);
        let position = self.on_committed(store, &transaction, end);
        let both = position.and_then(|position| Ok((position, next?)));
        let (position, next) = both.inspect_err(|_| self.reading = None)?;
        self.unsent = Some(next).filter(|next| next.batches > 0);
        Ok(position)
    }

    fn on_result(
        &mut self,
        store: &mut dyn Store,
        transaction: Transaction,
        end: Position,
        result: Result<(), Failure>,
    ) -> Result<Position, Failure> {
        match result {
            Ok(()) => self.on_committed(store, &transaction, end),
            Err(Failure::Refused(why)) if transaction.rejection.is_none() => {
                self.careful_until = (end.seq, Instant::now() + CAREFUL_TIME);
                self.isolate(store, transaction, why)
            }
            Err(failure) => {
                if !matches!(failure, Failure::Conflict) {
                    self.in_doubt = Some(end.seq);
                }
                self.unsent =
                    Some(transaction).filter(|it| it.is_whole() && self.reading.is_some());
                if matches!(failure, Failure::Refill) {
                    self.reading = None;
                    self.unsent = None;
                }
                Err(failure)
            }
        }
    }

    /// Makes a rejected batch a dead letter. Several batches are read again, one at a time.
    /// So are typed rows, which take it for granted that a new order has no row yet.
    fn isolate(
        &mut self,
        store: &mut dyn Store,
        mut rejected: Transaction,
        why: String,
    ) -> Result<Position, Failure> {
        let is_isolated = rejected.batches == 1 && rejected.layout().is_none();
        if is_isolated && rejected.is_whole() && self.reading.is_some() {
            rejected.rejection = Some(why);
            return self.commit(store, rejected);
        }
        self.reading = None;
        self.reading = self.read_after(&rejected.from)?;
        if self.reading.is_none() {
            return Err(Failure::Away(why));
        }
        let first = self.collect(store, &rejected.from, is_isolated.then_some(why))?;
        self.commit(store, first)
    }

    fn on_committed(
        &mut self,
        store: &mut dyn Store,
        transaction: &Transaction,
        position: Position,
    ) -> Result<Position, Failure> {
        let name = self.name;
        let seq = position.seq;
        self.stored = Some(seq);
        self.in_doubt = None;
        self.is_suspected = true;
        if let (Some(why), Some(engine)) = (&transaction.rejection, self.reading().engine()) {
            let first = transaction.from.seq + 1;
            tracing::error!("{name}: commands {first} to {seq} are a dead letter: {why}");
            self.progress.on_findings(name, store.inspect(engine)?);
        }
        self.progress.on_written(seq, transaction.rows() as u64);
        if let Err(error) = self.reading().offer_snapshot() {
            return Err(Failure::Away(format!(
                "{}: no snapshot: {error}",
                self.log.data.display()
            )));
        }
        let end_seq = self.log.venue.committed_seq().unwrap_or(0);
        if end_seq > seq + FAR_BEHIND.0 && self.logged.elapsed() > FAR_BEHIND.1 {
            self.logged = Instant::now();
            tracing::info!("{name}: {seq} of {end_seq} commands, {} %", seq * 100 / end_seq);
        }
        Ok(position)
    }

    fn reading(&self) -> &Reading<'a> {
        self.reading.as_ref().expect("`resume` has begun it")
    }

    fn is_careful(&self, from: &Position) -> bool {
        from.seq < self.careful_until.0 || Instant::now() < self.careful_until.1
    }

    fn is_stopping(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }
}
