//! Decides whether a feed over TCP is too far behind the venue for live books.

use std::time::{Duration, Instant};

/// A feed that catches up within this time was only not read, and is not reported.
const REPORT_AFTER: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Age {
    /// The applied packets are all that the venue had at this moment. `None`: the connection has not
    /// caught up since its start.
    current_at: Option<Instant>,
    /// The first check in a row that has found packets too old.
    late_since: Option<Instant>,
    /// Whether no book may be live, as of the last check.
    pub(super) is_behind: bool,
    /// Whether its packets have been too old for long, as of the last check.
    pub(super) is_late: bool,
}

impl Age {
    pub(super) fn on_current(&mut self, moment: Instant) {
        self.current_at = Some(moment);
    }

    /// A connection has ended or begun.
    pub(super) fn begin_anew(&mut self) {
        self.current_at = None;
        self.late_since = None;
    }

    /// `has_packets`: some have been applied since the last check.
    pub(super) fn check(&mut self, limit: Duration, has_packets: bool, now: Instant) {
        self.is_behind = self.current_at.is_none_or(|current_at| now >= current_at + limit);
        if !self.is_behind {
            self.late_since = None;
            self.is_late = false;
        } else if has_packets {
            self.is_late |= now >= *self.late_since.get_or_insert(now) + REPORT_AFTER;
        }
    }

    /// When the books stop being live, unless the connection confirms a later moment.
    pub(super) fn deadline(&self, limit: Duration) -> Option<Instant> {
        if self.is_behind { None } else { Some(self.current_at? + limit) }
    }
}
