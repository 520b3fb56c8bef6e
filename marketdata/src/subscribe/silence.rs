//! Decides when a channel has been silent for too long.

use sbe_schemas::internal::NS_PER_S;
use sbe_schemas::types::{PacketFlags, PacketHeader};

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
        let intervals = self.intervals_ns.map(|[earlier, later]| earlier.min(later));
        let automatic_ns = intervals
            .into_iter()
            .fold(HEARTBEAT_NS_MIN, u64::max)
            .saturating_mul(MISSED_HEARTBEATS);
        if header.flags.has(PacketFlags::END_OF_SESSION) {
            self.deadline = Some(now);
        } else {
            self.deadline = Some(now.saturating_add(self.limit_ns.unwrap_or(automatic_ns)));
            self.is_silent = false;
        }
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
    pub(super) is_lacking: bool,
}

impl SnapshotWatch {
    pub(super) fn on_snapshot_packet(&mut self) {
        *self = Self::default();
    }

    pub(super) fn on_incremental_packet(&mut self, now: u64, is_needed: impl FnOnce() -> bool) {
        if self.next_check.take_if(|due| now >= *due).is_some() {
            self.is_lacking = is_needed();
        }
        self.next_check.get_or_insert(now.saturating_add(SNAPSHOT_SILENCE_NS));
    }
}
