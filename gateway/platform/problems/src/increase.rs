//! Turns a counter of failures into a condition.

use crate::RECENT;
use std::time::Instant;

/// Watches a counter that begins at 0.
#[derive(Default)]
pub struct Increase {
    count: u64,
    risen_at: Option<Instant>,
}

impl Increase {
    /// Whether the counter has risen in the last five minutes.
    pub fn is_recent(&mut self, count: u64, now: Instant) -> bool {
        if count > std::mem::replace(&mut self.count, count) {
            self.risen_at = Some(now);
        }
        self.risen_at.is_some_and(|risen_at| now < risen_at + RECENT)
    }
}
