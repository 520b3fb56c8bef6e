//! Tracks the batch that an engine is applying, so that a crash or a hang names its sequence.
//!
//! Programs abort on a panic, so the panic hook cannot query the engine. The operator passes the
//! sequence to `portcullis journal truncate`. Next: `truncation/mod.rs`.

use engine::log::BatchRef;
use engine::{Engine, Sink};
use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};

/// Where the operator finds the procedure.
pub const ADVICE: &str =
    "If this happens at every start, see \"Poison commands\" in docs/troubleshooting.md";

thread_local! {
    /// First sequence of this thread's batch; 0: none.
    static ON_THREAD: Cell<u64> = const { Cell::new(0) };
}

/// The same for the hot engine, for other threads to read.
static ON_HOT_ENGINE: AtomicU64 = AtomicU64::new(0);

/// Applies a batch to an engine other than the hot one.
pub fn apply_batch(engine: &mut Engine, batch: &BatchRef<'_>, sink: &mut dyn Sink) {
    ON_THREAD.set(batch.header.first_seq.get());
    engine.apply_batch(batch, sink);
    ON_THREAD.set(0);
}

/// Records the first sequence of the hot engine's batch, or that it has none.
#[inline]
pub fn set_hot(first_seq: Option<u64>) {
    ON_THREAD.set(first_seq.unwrap_or(0));
    ON_HOT_ENGINE.store(first_seq.unwrap_or(0), Ordering::Relaxed);
}

/// First sequence of the batch that the calling thread is applying.
pub fn on_this_thread() -> Option<u64> {
    Some(ON_THREAD.get()).filter(|seq| *seq != 0)
}

/// First sequence of the batch that the hot engine is applying.
pub fn on_hot_engine() -> Option<u64> {
    Some(ON_HOT_ENGINE.load(Ordering::Relaxed)).filter(|seq| *seq != 0)
}
