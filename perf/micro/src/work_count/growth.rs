//! The rule of the check: how many instructions a case may take at ten times the size.

use std::fmt;

/// Ratio of the two sizes.
pub(super) const FACTOR: u32 = 10;
/// Allowance for deeper heaps and trees and for hash collisions: once, and for each event.
const SLACK: u64 = 5000;
const SLACK_PER_EVENT: u64 = 200;
/// Cost of an additional event or row, relative to one at the smaller size. It admits a logarithmic
/// factor: log 3000 / log 300 is 1.4.
const ADDITIONAL_PERCENT: u64 = 150;

/// Cost and output of a case at one size.
#[derive(Clone, Copy)]
pub(super) struct Work {
    pub(super) instructions: u64,
    pub(super) events: u64,
}

impl fmt::Display for Work {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({} events)", self.instructions, self.events)
    }
}

/// The limit at the larger size, where the case produces `events`. `is_linear`: the case declares
/// that it visits every row of the dimension.
pub(super) fn instructions_max(small: Work, events: u64, is_linear: bool) -> u64 {
    let explained = if is_linear {
        small.instructions * u64::from(FACTOR - 1)
    } else {
        small.instructions * events.saturating_sub(small.events) / small.events.max(1)
    };
    let slack = SLACK + SLACK_PER_EVENT * small.events;
    small.instructions + slack + explained * ADDITIONAL_PERCENT / 100
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passes(cost: fn(u64) -> u64, events: fn(u64) -> u64, is_linear: bool) -> bool {
        let n = u64::from(crate::work_count::SIZE_DEFAULT);
        let small = Work { instructions: cost(n), events: events(n) };
        cost(10 * n) <= instructions_max(small, events(10 * n), is_linear)
    }

    #[test]
    fn a_scan_of_three_instructions_fails_unless_it_is_declared() {
        assert!(!passes(|n| 50_000 + 3 * n, |_| 15, false));
        assert!(passes(|n| 50_000 + 3 * n, |_| 15, true));
    }

    #[test]
    fn logarithmic_growth_passes() {
        assert!(passes(|n| 500 * u64::from(n.ilog2()), |_| 0, false));
        assert!(passes(|n| 500 * n * u64::from(n.ilog2()), |n| n, false));
    }

    #[test]
    fn a_scan_for_each_event_or_row_fails() {
        assert!(!passes(|n| n * (3000 + 3 * n), |n| n, false));
        assert!(!passes(|n| n * (3000 + 3 * n), |_| 1, true));
    }
}
