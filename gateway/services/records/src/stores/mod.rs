//! Stores get everything once and in order.
//!
//! Each store has a thread (`writer.rs`) with an engine of its own (`log/reading.rs`), so one that
//! is slow or down delays no other. It keeps its position beside its content and changes both at
//! once, and only from the position that the writer expects.

#[cfg(feature = "archive")]
pub mod archive;
#[cfg(feature = "kafka")]
pub mod kafka;
pub(crate) mod lost;
mod overlap;
#[cfg(feature = "redis")]
pub mod redis;
pub mod sql;
mod transaction;
pub mod writer;

pub use crate::failure::Failure;
pub use crate::health::{Progress, Status};

use crate::config::{Config, StoreTable};
use crate::facts::{Changes, Wants};
use crate::position::Position;
use engine::Engine;
use engine::log::Tail;
use lost::Lost;
use std::time::Duration;
use storage::identity::Identity;

/// How much is written at once.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    /// Most rows.
    pub rows: usize,
    /// Shortest time between two writes, if there are fewer.
    pub every: Duration,
    /// An interrupted write has fixed the last command of the next one.
    pub until: Option<u64>,
}

/// Rows and events for a store.
pub struct Part<'a> {
    /// What the commands have done.
    pub changes: &'a Changes,
    /// The state after them, which may be in the middle of a command.
    pub engine: &'a Engine,
    /// The store's position before the write.
    pub from: &'a Position,
    /// Where the log continued at that position.
    pub tail: Tail,
    /// The log that they come from.
    pub log: Option<Identity>,
    /// If set, the rows are kept as a dead letter with this reason.
    pub refusal: Option<&'a str>,
}

/// The end of a write.
pub struct End {
    /// The store's position after it.
    pub position: Position,
    /// Where the log continues.
    pub tail: Tail,
}

/// What a store knows to be wrong with its content.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// Dead letters.
    pub dead_letters: u64,
    /// Commands in them.
    pub set_aside: u64,
    /// The position at which the balances were last compared with the engine's.
    pub reconciled_seq: Option<u64>,
    /// Balances that differed.
    pub differences: u64,
    /// The first of them.
    pub first_difference: String,
}

/// A database, a message broker or a folder.
pub trait Store: Send {
    /// What it takes.
    fn wants(&self) -> Wants {
        Wants::default()
    }

    /// How much is written at once.
    fn pace(&self) -> Pace {
        Pace { rows: 20_000, every: Duration::ZERO, until: None }
    }

    /// Whether this connection holds a lock that keeps other writers out.
    fn is_locked(&self) -> bool {
        false
    }

    /// For this crate only.
    fn as_sql(&mut self) -> Option<&mut sql::SqlStore> {
        None
    }

    /// Reads its position.
    ///
    /// # Errors
    /// See [`Failure`], as for all methods.
    fn position(&mut self) -> Result<Position, Failure>;

    /// Adds a part. With `end` it also moves the position and commits all parts; any failure
    /// discards them.
    ///
    /// # Errors
    /// [`Failure::Conflict`] if its position is not [`Part::from`].
    fn write(&mut self, part: &Part<'_>, end: Option<&End>) -> Result<(), Failure>;

    /// Called every few seconds between writes, with the state at its position: for checks and
    /// housekeeping.
    ///
    /// # Errors
    /// See [`Failure`].
    fn inspect(&mut self, _engine: &Engine) -> Result<Findings, Failure> {
        Ok(Findings::default())
    }

    /// Whether it has files of an interrupted write after its position, which a rewind removes.
    fn has_leftovers(&self) -> bool {
        false
    }

    /// What it has after a fork, where the log had this state.
    ///
    /// # Errors
    /// See [`Failure`].
    fn lost_after(&mut self, fork: &Engine) -> Result<Lost, Failure>;

    /// Goes back to the fork, or a little further.
    ///
    /// # Errors
    /// See [`Failure`].
    fn rewind(&mut self, jump: &Jump<'_>, lost: &Lost) -> Result<(), Failure>;

    /// Goes forward over commands that no log has any more, and records that.
    ///
    /// # Errors
    /// See [`Failure`].
    fn skip_gap(&mut self, jump: &Jump<'_>) -> Result<(), Failure>;
}

/// A change of a store's position by the operator.
pub struct Jump<'a> {
    /// Its position.
    pub from: &'a Position,
    /// Its new position.
    pub to: &'a Position,
    /// The state there.
    pub engine: &'a Engine,
}

/// Opens a connection to a store for the log of a partition, and prepares it.
pub type Connect = Box<dyn FnMut(u32) -> Result<Box<dyn Store>, Failure> + Send>;

/// How to connect to a configured store.
#[cfg_attr(not(feature = "archive"), expect(unused_variables, reason = "`config` is for archives"))]
pub(crate) fn connector(config: &Config, store: &StoreTable) -> anyhow::Result<Connect> {
    if store.is_database() {
        return Ok(sql::connector(store.clone()));
    }
    #[cfg(feature = "archive")]
    if store.archive.is_some() {
        return Ok(archive::connector(config, store.clone()));
    }
    #[cfg(feature = "kafka")]
    if store.kafka.is_some() {
        return Ok(kafka::connector(store.clone()));
    }
    #[cfg(feature = "redis")]
    if store.redis.is_some() {
        return Ok(redis::connector(store.clone()));
    }
    anyhow::bail!(
        "store {}: this build does not support its kind\n  fix: build with `--features stores`",
        store.name
    )
}
