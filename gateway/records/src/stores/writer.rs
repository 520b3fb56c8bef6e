//! The thread that keeps one store current.

use crate::facts::Changes;
use crate::log::copy::Shared;
use crate::log::reading::Reading;
use crate::stores::transaction::{Aborted, Transaction};
use crate::stores::{Base, Connect, Failure, Progress, Store};
use anyhow::Context;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Pause when the log has nothing new.
const IDLE: Duration = Duration::from_millis(20);
/// Shortest and longest pause before the next attempt to reach a store.
const RETRY: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(30));
/// Interval at which a store that is far behind is logged.
const TOLD_EVERY: Duration = Duration::from_secs(10);
/// Interval at which a store is asked where it is while nothing happens.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// Commands that count as far behind.
const FAR: u64 = 100_000;
const DAY_NS: u64 = 86_400_000_000_000;
/// Most bytes of batches in one write.
const BATCH_BYTES_MAX: usize = 32 << 20;

/// See the top of this file.
pub struct StoreWriter {
    /// Name of the store in the configuration.
    pub name: String,
    /// How to reach it.
    pub connect: Connect,
    /// The copy of the log.
    pub data: PathBuf,
    /// Where the engine of this store keeps its snapshots.
    pub own: PathBuf,
    /// Days after which it forgets; `None`: never.
    pub keep_days: Option<u32>,
    /// What the copy shares.
    pub shared: Arc<Shared>,
    /// How far it is.
    pub progress: Arc<Progress>,
    /// Ends the thread.
    pub stop: Arc<AtomicBool>,
}

/// Result of [`StoreWriter::collect`].
enum Collected {
    /// Up to this command.
    UpTo(u64),
    /// The process stops.
    Stops,
    /// The store has gone, or somebody has put back a backup.
    Lost(Failure),
}

impl StoreWriter {
    /// Runs until the process stops.
    ///
    /// # Errors
    /// The log lacks what the store needs, or cannot be read.
    pub fn run(&self) -> anyhow::Result<()> {
        while self.shared.readers.get().is_none() {
            if self.pause(IDLE) {
                return Ok(());
            }
        }
        while let Some((store, position)) = self.reach() {
            self.progress.position.store(position, Ordering::Relaxed);
            self.feed(store, position).with_context(|| format!("store {}", self.name))?;
        }
        Ok(())
    }

    /// A connection and the store's position; `None`: the process stops.
    fn reach(&self) -> Option<(Box<dyn Store>, u64)> {
        let mut pause = RETRY.0;
        while !self.stop.load(Ordering::Relaxed) {
            let reached = (self.connect)().and_then(|mut store| {
                let position = store.position()?;
                Ok((store, position))
            });
            match reached {
                Ok(reached) => {
                    self.progress.has_trouble("");
                    return Some(reached);
                }
                Err(Failure::Away(why) | Failure::Refused(why)) => {
                    tracing::warn!("{}: {why}. Trying again", self.name);
                    self.progress.has_trouble(&why);
                }
            }
            let until = Instant::now() + pause;
            while Instant::now() < until && !self.pause(IDLE) {}
            pause = (2 * pause).min(RETRY.1);
        }
        None
    }

    /// Writes until the connection is lost or the process stops.
    fn feed(&self, mut store: Box<dyn Store>, mut position: u64) -> anyhow::Result<()> {
        let mut reading = self.read_from(position)?;
        if let (0, Some((snapshot, tail))) = (position, &reading.begun_from) {
            let (_, readers) =
                self.shared.readers.get().context("the copy of the log has begun")?;
            let base = Base { data: &self.data, readers, snapshot: (snapshot, *tail) };
            if let Err(failure) = store.begin(&base) {
                return self.lost(&failure);
            }
        }
        let (mut told, mut forgotten_day) = (Instant::now(), 0);
        // Up to here each batch is written by itself, because the store has refused some of them.
        let mut careful_to = 0;
        loop {
            let mut changes = Changes::new(store.wants());
            let mut transaction = Transaction::new(&mut *store, position);
            let end =
                match self.collect(&mut transaction, &mut reading, &mut changes, careful_to)? {
                    Collected::UpTo(end) => end,
                    Collected::Stops => return Ok(()),
                    Collected::Lost(failure) => return self.lost(&failure),
                };
            let now = reading.engine().context("a batch has been applied")?;
            match transaction.commit(&changes, now, end) {
                Ok(rows) => {
                    self.progress.rows.fetch_add(rows as u64, Ordering::Relaxed);
                }
                Err(Aborted { failure: Failure::Refused(why), rows }) if position < careful_to => {
                    let (name, first) = (&self.name, position + 1);
                    tracing::error!("{name}: commands {first} to {end} are set aside: {why}");
                    if let Err(failure) = store.set_aside(&rows, &why, position, end) {
                        return self.lost(&failure);
                    }
                    self.progress.set_aside.fetch_add(end - position, Ordering::Relaxed);
                }
                Err(Aborted { failure: Failure::Refused(why), .. }) => {
                    tracing::warn!("{}: {why}. Looking for the row", self.name);
                    careful_to = end;
                    reading = self.read_from(position)?;
                    continue;
                }
                Err(Aborted { failure, .. }) => return self.lost(&failure),
            }
            position = end;
            self.progress.position.store(position, Ordering::Relaxed);
            reading.keep()?;
            self.progress.needed_from.store(reading.needed_from(), Ordering::Relaxed);
            let committed_seq = self.shared.committed_seq.load(Ordering::Relaxed);
            if committed_seq > position + FAR && told.elapsed() > TOLD_EVERY {
                told = Instant::now();
                let percent = position * 100 / committed_seq;
                tracing::info!(
                    "{}: {position} of {committed_seq} commands, {percent} %",
                    self.name
                );
            }
            let day = reading.time() / DAY_NS;
            if let Some(days) = self.keep_days.filter(|_| day > forgotten_day) {
                forgotten_day = day;
                if let Err(failure) = store.forget(day.saturating_sub(days.into()) * DAY_NS) {
                    return self.lost(&failure);
                }
            }
        }
    }

    /// Collects what the next commands have done.
    fn collect(
        &self,
        transaction: &mut Transaction<'_>,
        reading: &mut Reading,
        changes: &mut Changes,
        careful_to: u64,
    ) -> anyhow::Result<Collected> {
        let (pace, position) = (transaction.store.pace(), transaction.from);
        let mut looked = Instant::now();
        let (mut end, mut since) = (None, Instant::now());
        while !transaction.is_full(changes) && changes.batches.len() < BATCH_BYTES_MAX {
            match reading.next_in_chunks(changes, position, |to, now| transaction.spill(to, now))? {
                Some(seq) if seq > position => {
                    if end.is_none() {
                        since = Instant::now();
                    }
                    end = Some(seq);
                    if position < careful_to {
                        break;
                    }
                }
                Some(_) => {}
                None => {
                    let stops = self.stop.load(Ordering::Relaxed);
                    if stops || end.is_some() && since.elapsed() >= pace.every {
                        break;
                    }
                    if looked.elapsed() > LOOK_EVERY && end.is_none() {
                        looked = Instant::now();
                        match transaction.store.position() {
                            Ok(same) if same == position => {}
                            Ok(other) => {
                                let why = format!("it was at command {position} and is at {other}");
                                return Ok(Collected::Lost(Failure::Away(why)));
                            }
                            Err(failure) => return Ok(Collected::Lost(failure)),
                        }
                    }
                    std::thread::sleep(IDLE);
                }
            }
        }
        Ok(end.map_or(Collected::Stops, Collected::UpTo))
    }

    fn read_from(&self, position: u64) -> anyhow::Result<Reading> {
        let readers = self.shared.readers.get().context("the copy of the log has begun")?;
        Reading::begin(readers, (&self.data, &self.own), position)
    }

    /// The connection is lost. Whether the last rows were written is asked with the next one.
    fn lost(&self, failure: &Failure) -> anyhow::Result<()> {
        let (Failure::Away(why) | Failure::Refused(why)) = failure;
        tracing::warn!("{}: {why}", self.name);
        self.progress.has_trouble(why);
        Ok(())
    }

    /// Waits. `true`: the process stops.
    fn pause(&self, time: Duration) -> bool {
        std::thread::sleep(time);
        self.stop.load(Ordering::Relaxed)
    }
}
