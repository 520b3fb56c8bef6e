//! Decides when a channel has been silent for too long.

use sbe_schemas::types::{PacketFlags, PacketHeader};
use sbe_schemas::units::NS_PER_S;

/// The automatic limit in heartbeats, and the shortest interval that it assumes.
const MISSED_HEARTBEATS: u64 = 3;
const HEARTBEAT_NS_MIN: u64 = NS_PER_S;

#[derive(Default)]
pub(super) struct SilenceWatch {
    /// `None`: it follows the interval of the heartbeats.
    pub(super) limit_ns: Option<u64>,
    pub(super) is_silent: bool,
    /// `None` before the first packet, and while the channel is silent.
    pub(super) deadline: Option<u64>,
    /// By line: the sequence and the venue's time of its last packet, if that was a heartbeat.
    last_heartbeats: [Option<(u64, u64)>; 2],
    /// By line: the last two intervals between heartbeats. An outage makes one of them too long.
    intervals_ns: [[u64; 2]; 2],
}

impl SilenceWatch {
    pub(super) fn on_packet(&mut self, is_line_b: bool, header: &PacketHeader, now: u64) {
        let line = usize::from(is_line_b);
        let heartbeat =
            (header.message_count.get() == 0).then_some((header.sequence.get(), header.time.get()));
        let before = std::mem::replace(&mut self.last_heartbeats[line], heartbeat);
        if let Some(((sequence, time), (sequence_before, time_before))) = heartbeat.zip(before)
            && sequence == sequence_before
        {
            self.intervals_ns[line] =
                [self.intervals_ns[line][1], time.saturating_sub(time_before)];
        }
        if header.flags.has(PacketFlags::END_OF_SESSION) {
            self.deadline = Some(now);
        } else {
            self.deadline = Some(now.saturating_add(self.limit_ns()));
            self.is_silent = false;
        }
    }

    pub(super) fn limit_ns(&self) -> u64 {
        let intervals = self.intervals_ns.map(|[earlier, later]| earlier.min(later));
        let heartbeat_ns = intervals.into_iter().fold(HEARTBEAT_NS_MIN, u64::max);
        self.limit_ns.unwrap_or(heartbeat_ns.saturating_mul(MISSED_HEARTBEATS))
    }

    /// Returns whether the channel is silent.
    pub(super) fn on_tick(&mut self, now: u64) -> bool {
        self.is_silent |= self.deadline.take_if(|deadline| now >= *deadline).is_some();
        self.is_silent
    }
}

/// Five cycles of the demo venue.
const SNAPSHOT_SILENCE_NS: u64 = 5 * NS_PER_S;

/// Notices that books wait for a snapshot channel that is silent.
#[derive(Default)]
pub(super) struct SnapshotWatch {
    next_check: Option<u64>,
    /// The start of the watch, or else the first of the checks that have all found a need.
    needed_since: Option<u64>,
    pub(super) is_lacking: bool,
}

impl SnapshotWatch {
    pub(super) fn on_snapshot_packet(&mut self) {
        *self = Self::default();
    }

    pub(super) fn on_incremental_packet(&mut self, now: u64, is_needed: impl FnOnce() -> bool) {
        match self.next_check {
            Some(due) if now < due => return,
            Some(_) if is_needed() => _ = self.needed_since.get_or_insert(now),
            Some(_) => self.needed_since = None,
            None => self.needed_since = Some(now),
        }
        self.is_lacking =
            self.needed_since.is_some_and(|since| now.saturating_sub(since) >= SNAPSHOT_SILENCE_NS);
        self.next_check = Some(now.saturating_add(SNAPSHOT_SILENCE_NS / 5));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshots_are_lacking_only_after_they_were_needed_for_the_whole_time() {
        let second = SNAPSHOT_SILENCE_NS / 5;
        for needed_from in [0, 9] {
            let mut watch = SnapshotWatch::default();
            let first_lacking = (0..20).find(|at| {
                watch.on_incremental_packet(at * second, || *at >= needed_from);
                watch.is_lacking
            });
            assert_eq!(first_lacking, Some(needed_from + 5));
        }
    }
}
