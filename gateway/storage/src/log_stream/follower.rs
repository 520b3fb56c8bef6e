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

use crate::log_stream::batches::{Batches, Next};
use crate::log_stream::messages::StartAt;
use crate::log_stream::subscription::{Source, StreamError};
use engine::log::BatchRef;
use engine::{Engine, Event, Sink};
use std::time::Duration;
use zerocopy::FromZeros;

pub use crate::log_stream::batches::Update;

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
