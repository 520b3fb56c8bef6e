//! Limits on the work between two snapshots, beside the number of commands.
//!
//! Commands alone do not bound recovery time: one command can cause 100 000 events, and a batch
//! with a single command takes a whole block of the log. Used by `shadow_engine.rs`.

/// A snapshot is due when either limit is reached. 0 disables a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotInterval {
    /// Events of the engine: reports, feed messages and control events.
    pub events: u64,
    /// Bytes of the log, including padding.
    pub log_bytes: u64,
}

impl SnapshotInterval {
    /// The default of venues, and the interval of log copies.
    pub const DEFAULT: Self = Self { events: 10_000_000, log_bytes: 1 << 30 };

    /// Whether this much work since the last snapshot reaches a limit.
    pub(super) fn is_reached(self, events: u64, log_bytes: u64) -> bool {
        (1..=events).contains(&self.events) || (1..=log_bytes).contains(&self.log_bytes)
    }
}
