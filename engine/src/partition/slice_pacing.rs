//! Back pressure from the link to partition 1: long work proceeds as fast as its reports are
//! confirmed.
//!
//! Only the leader's `Tick` commands wait, so the engine's results do not depend on this.

use crate::state::partitions::{FIRST, Partitions};
use sbe_schemas::units::NS_PER_MS;

/// Slices wait while the queue holds more than this, or than an eighth of its limit.
const LOW_MARK_BYTES: usize = 1 << 20;

/// A partition 1 that confirms nothing must not stop the work of direct sessions.
const WAIT_NS_MAX: u64 = 250 * NS_PER_MS;

#[derive(Default)]
pub(super) struct SlicePacing {
    wait: Option<Wait>,
}

/// The next slice follows the confirmation of an entry, or a deadline.
struct Wait {
    entry: u64,
    deadline: u64,
}

impl SlicePacing {
    /// Whether the next slice may be appended now.
    pub(super) fn admits_slice(&mut self, partitions: &Partitions, now: u64) -> bool {
        let Some(link) = partitions.link(FIRST) else { return true };
        let low_mark = LOW_MARK_BYTES.min(partitions.queue_bytes_max() / 8);
        if link.is_up && link.queued_bytes() > low_mark {
            let wait =
                self.wait.get_or_insert(Wait { entry: link.queued, deadline: now + WAIT_NS_MAX });
            if link.acked.count < wait.entry && now < wait.deadline {
                return false;
            }
        }
        self.wait = None;
        true
    }
}
