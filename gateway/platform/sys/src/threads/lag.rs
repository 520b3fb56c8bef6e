//! Measures in time how far a reader is behind a writer, from their positions alone.
//!
//! The times in the data would not do: after a quiet hour or a restart, the last entry that was
//! read is old although the reader is current.

use std::collections::VecDeque;

/// Marks are this fraction of the lag apart, which bounds both their number and the error.
const RESOLUTION: u64 = 32;

/// The writer's past positions that the reader has not reached.
#[derive(Default)]
pub struct LagMeter {
    marks: VecDeque<Mark>,
    current_at: Option<u64>,
}

struct Mark {
    time: u64,
    written: u64,
}

impl LagMeter {
    /// Takes both positions at `now`. Returns the latest time of which the reader has everything.
    pub fn current_at(&mut self, now: u64, read: u64, written: u64) -> u64 {
        let current_at = self.current_at.get_or_insert(now);
        if read >= written {
            self.marks.clear();
            *current_at = now;
            return now;
        }
        while let Some(reached) = self.marks.front().filter(|mark| mark.written <= read) {
            *current_at = reached.time;
            self.marks.pop_front();
        }
        let spacing = now.saturating_sub(*current_at) / RESOLUTION;
        if self.marks.back().is_none_or(|last| now > last.time + spacing) {
            self.marks.push_back(Mark { time: now, written });
        }
        *current_at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lag_is_the_time_since_the_writer_was_where_the_reader_is() {
        let mut meter = LagMeter::default();
        for now in 0..100_000_u64 {
            let lag = now - meter.current_at(now, now.saturating_sub(3200), now);
            assert!((now.min(3200)..=3310).contains(&lag), "{lag} at {now}");
        }
        assert_eq!(meter.current_at(100_000, 7, 7), 100_000);
    }

    #[test]
    fn a_reader_that_is_stuck_needs_few_marks() {
        let mut meter = LagMeter::default();
        assert!((5..1_000_000).all(|now| meter.current_at(now, 0, now) == 5));
        assert!(meter.marks.len() < 500);
    }
}
