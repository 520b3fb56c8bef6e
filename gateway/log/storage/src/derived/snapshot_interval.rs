//! Decides when a snapshot is due.
//!
//! Commands alone do not bound recovery time: one command can cause 100 000 events, and a batch
//! with a single command takes a whole block of the log. A fixed interval would let a large state
//! take all of the shadow engine's time, so automatic limits grow with the last snapshot. Used by
//! `shadow_engine.rs`.

/// The automatic limit in commands for a small state.
const COMMANDS_MIN: u64 = 1_000_000;
/// The log grows by this multiple of a snapshot before an automatic limit is reached. With a
/// million open orders, a larger one more than doubles the time of a restart.
pub(crate) const LOG_PER_SNAPSHOT: u64 = 3;
/// An event takes as long to replay as this much of a log of orders.
const EVENT_WEIGHT_BYTES: u64 = 64;

/// A snapshot is due when either limit is reached. 0 disables a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotInterval {
    /// Events of the engine: reports, feed messages and control events.
    pub events: u64,
    /// Bytes of the log, including padding.
    pub log_bytes: u64,
}

/// The work since the last snapshot.
#[derive(Clone, Copy)]
pub(super) struct Work {
    pub(super) commands: u64,
    pub(super) events: u64,
    pub(super) log_bytes: u64,
}

impl SnapshotInterval {
    /// The automatic limits for a small state.
    pub const DEFAULT: Self = Self { events: 10_000_000, log_bytes: 1 << 30 };

    /// In place of a limit: it follows the size of the state.
    pub const AUTO: u64 = u64::MAX;

    pub(crate) const AUTOMATIC: Self = Self { events: Self::AUTO, log_bytes: Self::AUTO };

    /// `commands_max` is the third limit. If it is 0, no snapshot is ever due.
    pub(super) fn is_due(self, commands_max: u64, work: Work, last_snapshot_bytes: u64) -> bool {
        let replayed_bytes = work.log_bytes.max(work.events * EVENT_WEIGHT_BYTES);
        let is_worth_it = replayed_bytes >= LOG_PER_SNAPSHOT * last_snapshot_bytes;
        let reaches = |done: u64, limit: u64, automatic: u64| match limit {
            0 => false,
            Self::AUTO => done >= automatic && is_worth_it,
            _ => done >= limit,
        };
        commands_max != 0
            && (reaches(work.commands, commands_max, COMMANDS_MIN)
                || reaches(work.events, self.events, Self::DEFAULT.events)
                || reaches(work.log_bytes, self.log_bytes, Self::DEFAULT.log_bytes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const AUTO: u64 = SnapshotInterval::AUTO;
    const AUTOMATIC: SnapshotInterval = SnapshotInterval::AUTOMATIC;

    /// Millions of orders of 200 bytes until a snapshot is due.
    fn millions(interval: SnapshotInterval, commands_max: u64, snapshot_mb: u64) -> Option<u64> {
        (1..100).find(|millions| {
            let commands = millions * 1_000_000;
            let work = Work { commands, events: 2 * commands, log_bytes: 200 * commands };
            interval.is_due(commands_max, work, snapshot_mb * 1_000_000)
        })
    }

    #[test]
    fn the_automatic_interval_grows_with_the_state() {
        let intervals = [0, 50, 200, 2000].map(|size| millions(AUTOMATIC, AUTO, size));
        assert_eq!(intervals, [1, 1, 3, 30].map(Some));
    }

    #[test]
    fn a_given_limit_holds_at_any_size() {
        assert_eq!(millions(AUTOMATIC, 2_000_000, 2000), Some(2));
        assert_eq!(
            millions(SnapshotInterval { events: 6_000_000, ..AUTOMATIC }, AUTO, 2000),
            Some(3)
        );
        assert_eq!(
            millions(SnapshotInterval { log_bytes: 1 << 30, ..AUTOMATIC }, AUTO, 2000),
            Some(6)
        );
        assert_eq!(millions(AUTOMATIC, 0, 0), None);
    }

    #[test]
    fn few_commands_with_many_events_make_a_snapshot_due() {
        let work = Work { commands: 200, events: 20_000_000, log_bytes: 200 * 512 };
        assert!(AUTOMATIC.is_due(AUTO, work, 200_000_000));
    }
}
