//! An engine that reads the log for one store, and turns it into rows.
//!
//! It starts at a snapshot before the store's position, in the copy or else in an archive, and
//! replays up to that position. That also proves that the store holds this history.

use crate::facts::collected::Collected;
use crate::facts::reference::Known;
use crate::facts::{events, state};
use crate::failure::Failure;
use crate::log::Log;
use crate::log::copy::cache_fix;
use crate::position::Position;
use engine::log::{BatchRef, Tail};
use engine::{Engine, Limits, NoSink};
use std::sync::atomic::{AtomicBool, Ordering};
use storage::applying::apply_batch;
use storage::derived::shadow_engine::Source;
use storage::derived::snapshots::{Snapshots, restore};
use storage::recovery::limits_of_log;
use storage::retention::StartPoint;
use sys::RealDisk;
use zerocopy::IntoBytes;

/// A state, and the batches after it.
pub(crate) struct Start {
    /// `None`: the beginning of the log.
    pub(crate) engine: Option<Engine>,
    pub(crate) batches: Box<dyn Source>,
}

/// See the top of this file.
pub struct Reading<'a> {
    engine: Option<Engine>,
    batches: Box<dyn Source>,
    /// `None`: an archive is read alone.
    log: Option<&'a Log>,
    is_in_archive: bool,
    position: Position,
    known: Known,
    /// The store is empty and the log begins later: the state so far comes first.
    opens: bool,
}

impl<'a> Reading<'a> {
    /// For a store that is empty at `start`.
    pub(crate) fn new(start: Start, log: Option<&'a Log>, is_in_archive: bool) -> Self {
        let Start { engine, batches } = start;
        let position = Position::at(batches.tail());
        let opens = engine.is_some();
        let known = engine.as_ref().map(Known::of).unwrap_or_default();
        Self { engine, batches, log, is_in_archive, position, known, opens }
    }

    /// Starts at a point of the copy.
    pub(crate) fn at(log: &'a Log, point: &StartPoint) -> Result<Self, Failure> {
        let restored = |path: &std::path::Path| {
            let (_, bytes) = Snapshots::on(RealDisk, &log.data).read(path)?;
            anyhow::Ok(restore(Limits::default(), &bytes)?)
        };
        let engine = point.snapshot.as_deref().map(|path| {
            restored(path).map_err(|error| {
                Failure::Away(format!("{}: {error}\n  fix: {}", path.display(), cache_fix(log)))
            })
        });
        let batches = Box::new(log.copy().readers.at(point.tail));
        Ok(Self::new(Start { engine: engine.transpose()?, batches }, Some(log), false))
    }

    /// Starts as early as the copy and the archives allow, for an empty store.
    pub(crate) fn earliest(log: &'a Log) -> Result<Self, Failure> {
        match Self::at_or_before(log, 0)? {
            Some(reading) => Ok(reading),
            None => Self::at(log, &log.copy().snapshots.points()[0]),
        }
    }

    /// Starts as late as possible, but not after command `seq`. If that is 0, an archive may start
    /// at its own beginning.
    pub(crate) fn at_or_before(log: &'a Log, seq: u64) -> Result<Option<Self>, Failure> {
        let points = log.copy().snapshots.points();
        if let Some(point) = points.iter().rfind(|point| point.seq() <= seq) {
            return Self::at(log, point).map(Some);
        }
        let mut found = Ok(None);
        for open in &log.archives {
            match open(log, seq) {
                Ok(Some(start)) => return Ok(Some(Self::new(start, Some(log), true))),
                Ok(None) => {}
                Err(why) => found = Err(Failure::Away(format!("it needs the archive: {why}"))),
            }
        }
        found
    }

    /// Continues a store that is not empty. `None`: `stop` was set.
    pub(crate) fn after(
        log: &'a Log,
        stored: &Position,
        stop: &AtomicBool,
    ) -> Result<Option<Self>, Failure> {
        let first_seq = log.copy().snapshots.first_seq();
        let witness = stored.witness.map(|(seq, _)| seq).filter(|seq| *seq > first_seq);
        let seq = witness.unwrap_or(stored.seq).min(stored.seq);
        let Some(mut reading) = Self::at_or_before(log, seq)? else {
            return Err(Failure::Mismatch(format!(
                "it ends at command {}, the log begins after {first_seq}, and no archive has what is \
                 between\n  fix: add the archive as a store, or restore a newer backup; or stop the \
                 recorder and run `portcullis-records skip-gap`",
                stored.seq
            )));
        };
        while reading.position.seq < stored.seq {
            let seq = reading.position.seq;
            let time_ns = reading.position.time_ns;
            if stop.load(Ordering::Relaxed) {
                return Ok(None);
            }
            let is_contradicted = |now: &Position, (of, time): (u64, u64)| {
                (seq + 1..=now.seq).contains(&of) && !(time_ns..=now.time_ns).contains(&time)
            };
            if !reading.skip()?
                || stored.witness.is_some_and(|witness| is_contradicted(&reading.position, witness))
            {
                return Err(stored.forked());
            }
        }
        let own = &mut reading.position;
        if own.seq != stored.seq || stored.chain.is_some_and(|chain| Some(chain) != own.chain) {
            return Err(stored.forked());
        }
        if !stored.terms.is_empty() {
            own.terms = stored.terms.clone();
            own.is_term_young = stored.is_term_young;
        }
        reading.opens = false;
        reading.known = reading.engine.as_ref().map(Known::of).unwrap_or_default();
        Ok(Some(reading))
    }

    /// The state after the last batch; `None`: there was none.
    pub fn engine(&self) -> Option<&Engine> {
        self.engine.as_ref()
    }

    /// The position of a store that has everything read so far.
    pub fn position(&self) -> Position {
        Position { log: self.log.and_then(Log::identity), ..self.position.clone() }
    }

    /// Where the log continues.
    pub fn tail(&self) -> Tail {
        self.batches.tail()
    }

    /// Whether the next step is the opening rows, which must be a write of their own.
    pub(crate) fn opens(&self) -> bool {
        self.opens
    }

    /// Applies the next batch without making rows. `false`: there is none yet.
    pub(crate) fn skip(&mut self) -> Result<bool, Failure> {
        self.step(|engine, batch| apply_batch(engine, batch, &mut NoSink::default()))
    }

    /// Adds the rows of the next batch. `on_chunk` may remove rows after each chunk of events, to
    /// bound memory. `false`: there is no batch yet.
    pub(crate) fn next(
        &mut self,
        to: &mut Collected,
        mut on_chunk: impl FnMut(&mut Collected, &Engine),
    ) -> Result<bool, Failure> {
        if std::mem::take(&mut self.opens)
            && let Some(engine) = &self.engine
        {
            state::opening(to, engine, on_chunk);
            return Ok(true);
        }
        let has_batch = self.step(|engine, batch| {
            if to.changes.wants.batches {
                to.changes.batches.extend(batch.header.as_bytes());
                to.changes.batches.extend(batch.bytes);
            }
            events::apply(engine, batch, to, &mut on_chunk);
        })?;
        if has_batch && let Some(engine) = &self.engine {
            self.known.add_new(to, engine, on_chunk);
        }
        Ok(has_batch)
    }

    fn step(&mut self, apply: impl FnOnce(&mut Engine, &BatchRef<'_>)) -> Result<bool, Failure> {
        if let Some(copy) = self.log.filter(|_| self.is_in_archive).map(Log::copy)
            && self.position.seq >= copy.snapshots.first_seq()
        {
            self.batches = Box::new(copy.readers.at(self.tail()));
            self.is_in_archive = false;
        }
        let batch = self.batches.next_batch().map_err(|error| match self.log {
            Some(log) if !self.is_in_archive => {
                Failure::Away(format!("{error}\n  fix: if this persists, {}", cache_fix(log)))
            }
            _ => Failure::Away(format!("archive: {error}")),
        })?;
        let Some(batch) = batch else {
            return match self.is_in_archive && self.log.is_some() {
                true => Err(Failure::Away("the archive ends before the copy of the log".into())),
                false => Ok(false),
            };
        };
        apply(self.engine.get_or_insert_with(|| Engine::new(limits_of_log(&batch, 0))), &batch);
        self.position.advance(&batch);
        Ok(true)
    }

    /// Lets the copy take a snapshot of this state, if one is due.
    pub(crate) fn offer_snapshot(&self) -> std::io::Result<()> {
        match (self.log, &self.engine) {
            (Some(log), Some(engine)) if !self.is_in_archive => {
                log.copy().snapshots.offer(self.tail(), engine)
            }
            _ => Ok(()),
        }
    }
}
