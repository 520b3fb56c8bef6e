//! Decides whether requests have a lasting queue. One pause or one burst is none.

use sbe_schemas::units::{NS_PER_MS, NS_PER_S};

/// A wait from this length on is long.
const LONG_WAIT_NS: u64 = 50 * NS_PER_MS;
/// A queue has ended when no request has been in a long wait for this time.
const GAP_NS: u64 = NS_PER_S;
/// A queue is lasting when long waits have kept ending for this time.
const LASTING_NS: u64 = 2 * NS_PER_S;
/// A lasting queue is reported for this time after its last long wait.
const REPORTED_NS: u64 = 5 * NS_PER_S;

/// Its times are those of the monotonic clock.
#[derive(Default)]
pub(crate) struct QueueWatch {
    /// When the first and the last long wait of the current queue ended.
    first_ns: u64,
    last_ns: Option<u64>,
    reported_wait_ns: u64,
    reported_until_ns: u64,
}

impl QueueWatch {
    /// A request is decoded after this wait.
    pub(crate) fn on_wait(&mut self, now_ns: u64, wait_ns: u64) {
        if wait_ns < LONG_WAIT_NS {
            return;
        }
        if self.last_ns.is_none_or(|last_ns| now_ns - wait_ns > last_ns + GAP_NS) {
            self.first_ns = now_ns;
        }
        self.last_ns = Some(now_ns);
        if now_ns >= self.first_ns + LASTING_NS {
            self.reported_wait_ns = wait_ns;
            self.reported_until_ns = now_ns + REPORTED_NS;
        }
    }

    /// The latest long wait of a lasting queue.
    pub(crate) fn lasting_wait_ns(&self, now_ns: u64) -> Option<u64> {
        (now_ns < self.reported_until_ns).then_some(self.reported_wait_ns)
    }
}
