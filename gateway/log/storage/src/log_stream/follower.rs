//! A library for programs that need the exchange's state or events: an engine that follows the log.
//!
//! ```no_run
//! # use storage::log_stream::{Follower, Source, StartAt, Update};
//! # use std::time::Duration;
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let source = Source {
//! #     hosts: vec!["10.0.0.5:9005".into()],
//! #     key: sys::tcp::encrypted::SharedKey::new(b"the key"),
//! # };
//! let mut follower = Follower::new(source, StartAt::Newest);
//! loop {
//!     let update = follower.next(Duration::from_millis(100), |event| {
//!         println!("{} caused {:?}", event.head.seq, event.kind());
//!     })?;
//!     if let (Update::Restored, Some(engine)) = (update, follower.engine()) {
//!         println!("{} open orders", engine.open_orders());
//!     }
//! }
//! # }
//! ```
//! Every event of the log is passed on once and in order, however often the connection is lost.
//! A program that needs the engine's state along with the events uses a [`BatchCursor`].

use crate::log_stream::batches::{Batches, Next};
use crate::log_stream::messages::StartAt;
use crate::log_stream::subscription::{Source, StreamError};
use engine::log::BatchRef;
use engine::log::event::RELAYED;
use engine::{Commands, Engine, Event, LOOK_AHEAD, NoSink, SINK_FREE_MIN, Sink, Step};
use std::time::Duration;
use zerocopy::FromZeros;

pub use crate::log_stream::batches::Update;

/// Most events in one [`Progress::Events`].
pub(crate) const CHUNK_EVENTS_MAX: usize = 4 * SINK_FREE_MIN;

/// An engine that follows a venue; see the top of this file.
pub struct Follower {
    batches: Batches,
    engine: Option<Engine>,
}

impl Follower {
    /// Begins at `start`. Nothing is connected before [`Self::next`] is called.
    pub fn new(source: Source, start: StartAt) -> Self {
        Self { batches: Batches::new(source, start), engine: None }
    }

    /// The state after the last update; `None` before the first [`Update::Restored`].
    pub fn engine(&self) -> Option<&Engine> {
        self.engine.as_ref()
    }

    /// Committed commands that this follower has not applied, as far as it knows; `None`: it is
    /// not connected.
    pub fn lag(&self) -> Option<u64> {
        self.batches.lag()
    }

    /// Waits for the next batch, applies it, and passes its events to `on_event`. Connects first if
    /// necessary; a lost connection is no error.
    ///
    /// # Errors
    /// What only a person can correct: another key, another partition, another version.
    pub fn next(
        &mut self,
        wait: Duration,
        on_event: impl FnMut(&Event),
    ) -> Result<Update, StreamError> {
        let engine = &mut self.engine;
        self.batches.next(wait, |next| match (next, &mut *engine) {
            (Next::Begin(restored), _) => *engine = Some(*restored),
            (Next::Batch(batch), Some(engine)) => apply(engine, &batch, on_event),
            (Next::Batch(_), None) => {}
        })
    }
}

/// Applies a batch and passes its events on.
pub fn apply(engine: &mut Engine, batch: &BatchRef<'_>, on_event: impl FnMut(&Event)) {
    let mut sink = EachEvent { slot: Event::new_zeroed(), on_event };
    engine.apply_batch(batch, &mut sink);
}

struct EachEvent<F> {
    slot: Event,
    on_event: F,
}

impl<F: FnMut(&Event)> Sink for EachEvent<F> {
    fn free(&mut self) -> usize {
        usize::MAX
    }

    fn slot(&mut self) -> &mut Event {
        &mut self.slot
    }

    fn publish(&mut self) {
        (self.on_event)(&self.slot);
    }
}

/// Applies a batch step by step, in constant memory. The caller may read the engine between steps,
/// and must continue to the end. `BatchEnd` and the reports of other partitions are not passed on.
pub struct BatchCursor<'a> {
    commands: Commands<'a>,
    /// Sequence of the next command to apply.
    seq: u64,
    first_seq: u64,
    count: u32,
    stage: Stage<'a>,
    chunk: Chunk,
}

/// One step of a [`BatchCursor`].
pub enum Progress<'a> {
    /// This command, with this sequence, is applied next.
    Begin(u64, &'a [u8]),
    /// Events of that command, which may be half applied. Before the first command: of timers.
    Events(&'a [Event]),
    /// The command has no more events.
    End(u64, &'a [u8]),
}

/// `None` in place of a command stands for the timers at the start of the batch.
#[derive(Clone, Copy)]
enum Stage<'a> {
    Announced(&'a [u8]),
    Running(Option<&'a [u8]>),
    Applied(&'a [u8]),
    BetweenCommands,
}

impl<'a> BatchCursor<'a> {
    /// Begins the batch.
    pub fn begin(engine: &mut Engine, batch: &'a BatchRef<'_>) -> Self {
        let seq = batch.header.first_seq.get();
        let count = batch.header.count.get();
        engine.begin_batch(seq, batch.header.time.get());
        let stage = Stage::Running(None);
        let chunk = Chunk(Vec::new());
        Self { commands: batch.commands(), seq, first_seq: seq, count, stage, chunk }
    }

    /// Takes the next step; `None`: the batch is applied.
    pub fn advance(&mut self, engine: &mut Engine) -> Option<Progress<'_>> {
        self.chunk.0.clear();
        let (command, step) = match self.stage {
            Stage::BetweenCommands => return self.announce(engine),
            Stage::Announced(command) => {
                (Some(command), engine.apply(self.seq, command, &mut self.chunk))
            }
            Stage::Running(command) => (command, engine.step(&mut self.chunk)),
            Stage::Applied(command) => {
                self.stage = Stage::BetweenCommands;
                self.seq += 1;
                return Some(Progress::End(self.seq - 1, command));
            }
        };
        // The log of their own partition has them too.
        self.chunk.0.retain(|event| !event.head.flags.has(RELAYED));
        self.stage = match step {
            Step::More => Stage::Running(command),
            Step::Done => command.map_or(Stage::BetweenCommands, Stage::Applied),
        };
        Some(Progress::Events(&self.chunk.0))
    }

    fn announce(&mut self, engine: &mut Engine) -> Option<Progress<'a>> {
        if (self.seq - self.first_seq).is_multiple_of(LOOK_AHEAD as u64) {
            engine.look_ahead(&mut self.commands.clone());
        }
        let Some(command) = self.commands.next() else {
            engine.end_batch(self.count, &mut NoSink::default());
            return None;
        };
        self.stage = Stage::Announced(command);
        Some(Progress::Begin(self.seq, command))
    }
}

/// A sink that makes the engine pause when it is nearly full.
struct Chunk(Vec<Event>);

impl Sink for Chunk {
    fn free(&mut self) -> usize {
        CHUNK_EVENTS_MAX.saturating_sub(self.0.len())
    }

    fn slot(&mut self) -> &mut Event {
        self.0.slot()
    }

    fn publish(&mut self) {}
}
