//! Time priority: which connection's bytes are decoded next. The rule: docs/rulebook.md, §2.1.
//!
//! ```text
//! reads of a poll ─► arrivals.rs ─► read_queue.rs ─► inward.rs, within turn_budget.rs
//!                    a priority     lowest first         └─► queue_watch.rs: how long they waited
//! ```
//! Nothing here reads a socket or a clock, or knows a protocol.

pub(super) mod arrivals;
pub(super) mod queue_watch;
pub(super) mod read_queue;
pub(super) mod turn_budget;
mod waiting;

/// A place in the queue of a gateway. The lowest is decoded first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Priority {
    /// The number of the first poll that began after the bytes had arrived. That poll has read
    /// everything that arrived before them.
    poll: u64,
    /// The kernel's receive time. It is compared only within a poll, so a step of the clock between
    /// two polls has no effect.
    timestamp_ns: u64,
    /// Counts the reads, in the order in which their connections became ready.
    read: u64,
}

impl Priority {
    const FIRST: Self = Self { poll: 0, timestamp_ns: 0, read: 0 };
}

#[cfg(test)]
mod tests;
