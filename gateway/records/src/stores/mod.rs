//! Stores get everything once and in order.
//!
//! Each store has a thread (`writer.rs`) with an engine of its own (`log/reading.rs`), so one that
//! is slow or away delays no other. It keeps its position beside its content and changes both at
//! once: whatever is lost, a restart goes on behind the last command.

#[cfg(feature = "archive")]
pub mod archive;
#[cfg(feature = "kafka")]
pub mod kafka;
#[cfg(feature = "redis")]
pub mod redis;
pub mod sql;
pub mod status;
mod transaction;
pub mod writer;

use crate::facts::{Changes, Wants};
use engine::Engine;
use engine::log::Tail;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use storage::journal::JournalReaders;

/// Why a store has not taken something.
#[derive(Debug)]
pub enum Failure {
    /// It cannot be reached, or does not answer: try again.
    Away(String),
    /// It refuses this content.
    Refused(String),
}

/// How much is written at once.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    /// Most rows.
    pub rows: usize,
    /// Shortest time between two writes, if there are fewer.
    pub every: Duration,
}

/// The state before the first command that a store gets; for a log without its beginning.
pub struct Base<'a> {
    /// The copy of the log.
    pub data: &'a Path,
    /// How to read it.
    pub readers: &'a JournalReaders,
    /// The snapshot with that state, and its place in the log.
    pub snapshot: (&'a Path, Tail),
}

/// A database, a message broker or a folder.
pub trait Store: Send {
    /// What it takes beside rows.
    fn wants(&self) -> Wants {
        Wants::default()
    }

    /// How much is written at once.
    fn pace(&self) -> Pace {
        Pace { rows: 20_000, every: Duration::ZERO }
    }

    /// The last command that it has; 0: none.
    ///
    /// # Errors
    /// See [`Failure`].
    fn position(&mut self) -> Result<u64, Failure>;

    /// The log begins later than with its first command, and this store is empty.
    ///
    /// # Errors
    /// See [`Failure`].
    fn begin(&mut self, _: &Base<'_>) -> Result<(), Failure> {
        Ok(())
    }

    /// Takes rows and events ahead of the next [`Self::write`], which commits them. Any failure
    /// discards all parts. `now` may be in the middle of a command. `false`: this store takes no
    /// parts, and gets everything with that write.
    ///
    /// # Errors
    /// See [`Failure`].
    fn write_part(&mut self, _part: &Changes, _now: &Engine, _from: u64) -> Result<bool, Failure> {
        Ok(false)
    }

    /// Adds what commands have done and moves the position from `from` to `to`, both or nothing. `now` is
    /// the state after them.
    ///
    /// # Errors
    /// See [`Failure`].
    fn write(&mut self, changes: &Changes, now: &Engine, from: u64, to: u64)
    -> Result<(), Failure>;

    /// Moves the position over what it refuses, and keeps that as text with the reason.
    ///
    /// # Errors
    /// See [`Failure`].
    fn set_aside(&mut self, rows: &str, why: &str, from: u64, to: u64) -> Result<(), Failure>;

    /// Deletes what is older than this time, nanoseconds since 1970.
    ///
    /// # Errors
    /// See [`Failure`].
    fn forget(&mut self, _before: u64) -> Result<(), Failure> {
        Ok(())
    }
}

/// Opens a connection to a store, and prepares its tables.
pub type Connect = Box<dyn Fn() -> Result<Box<dyn Store>, Failure> + Send>;

/// How far a store is, for `status` and metrics.
#[derive(Debug, Default)]
pub struct Progress {
    /// Last command that it has.
    pub position: AtomicU64,
    /// Rows written since the start.
    pub rows: AtomicU64,
    /// Commands whose rows it has refused.
    pub set_aside: AtomicU64,
    /// Why it gets nothing now; empty: it works.
    pub trouble: Mutex<String>,
    /// The log is needed from here on for its next start.
    pub needed_from: AtomicU64,
}

/// The same as JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    /// Its name in the configuration.
    pub store: String,
    /// Last command that it has.
    pub position: u64,
    /// Commands that it lacks.
    pub behind: u64,
    /// Rows written since the start.
    pub rows: u64,
    /// Commands whose rows it has refused.
    pub set_aside: u64,
    /// Why it gets nothing now; empty: it works.
    pub trouble: String,
}

impl Progress {
    /// `committed_seq`: the last command of the exchange.
    pub fn status(&self, store: &str, committed_seq: u64) -> Status {
        let position = self.position.load(Ordering::Relaxed);
        Status {
            store: store.to_owned(),
            position,
            behind: committed_seq.saturating_sub(position),
            rows: self.rows.load(Ordering::Relaxed),
            set_aside: self.set_aside.load(Ordering::Relaxed),
            trouble: self.trouble.lock().unwrap_or_else(PoisonError::into_inner).clone(),
        }
    }

    fn has_trouble(&self, why: &str) {
        let mut trouble = self.trouble.lock().unwrap_or_else(PoisonError::into_inner);
        if *trouble != why {
            why.clone_into(&mut trouble);
        }
    }
}

/// Where the engine of a store keeps its snapshots.
pub fn own_directory(data: &Path, name: &str) -> PathBuf {
    data.join("stores").join(name)
}
