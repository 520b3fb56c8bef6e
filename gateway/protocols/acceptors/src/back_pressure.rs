//! Health of the host: the monitor and the journal's thread set it, the gateway acts on it.
//!
//! Low disk space: new orders and replaces are rejected; cancels and everything else continue.
//! Stalled journal: the gateway stops reading, so TCP pushes back on the clients and no
//! order waits in the venue for a late response.
//! Stepped clock, queues and turns of the threads: only reported.

use engine::state::recovery::Causes;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU8, AtomicU64, Ordering};

/// Time between two signs of life of the engine's thread. The gateway reads the same cache line at
/// every turn, so a write at every turn would delay both.
const LIVENESS_INTERVAL_NS: u64 = 20_000_000;

/// Most gateways that one host can have.
pub const GATEWAYS_MAX: usize = 16;

/// State shared by the threads of one partition.
#[derive(Debug, Default)]
pub struct Health {
    disk_is_low: AtomicBool,
    is_stalled: AtomicBool,
    recovery: AtomicU8,
    outage_ends: AtomicU64,
    log_ahead_ns: AtomicI64,
    disk_free_bytes: AtomicU64,
    engine_turned_ns: AtomicU64,
    gateways: [GatewayHealth; GATEWAYS_MAX],
}

/// A gateway as it sees itself a few times a second.
#[derive(Debug, Default)]
pub struct GatewayHealth {
    turned_ns: AtomicU64,
    /// Bytes of commands that the engine has not taken.
    pub command_bytes: AtomicU64,
    /// Events that the gateway has not written.
    pub events: AtomicU64,
    /// Clients that do not have all of their messages.
    pub clients_behind: AtomicU64,
    shape_hits: AtomicU64,
    shape_misses: AtomicU64,
    /// How long requests wait in a lasting queue; 0: there is none.
    lasting_wait_ns: AtomicU64,
}

impl GatewayHealth {
    /// Records a heartbeat of the gateway's thread.
    pub(crate) fn turns_at(&self, now: u64) {
        self.turned_ns.store(now, Ordering::Relaxed);
    }

    pub(crate) fn set_lasting_wait(&self, wait_ns: Option<u64>) {
        self.lasting_wait_ns.store(wait_ns.unwrap_or(0), Ordering::Relaxed);
    }

    pub(crate) fn add_shape_counts(&self, [hits, misses]: [u64; 2]) {
        self.shape_hits.fetch_add(hits, Ordering::Relaxed);
        self.shape_misses.fetch_add(misses, Ordering::Relaxed);
    }
}

impl Health {
    /// Why the partition takes only cancels.
    pub fn recovery(&self) -> Causes {
        Causes(self.recovery.load(Ordering::Relaxed))
    }

    /// Publishes the engine's state. It writes only a change, because other threads read nearby.
    #[inline]
    pub fn set_recovery(&self, causes: Causes) {
        if self.recovery() != causes {
            self.recovery.store(causes.0, Ordering::Relaxed);
        }
    }

    /// When the last recovery from an outage ends, by the log's time.
    #[doc(hidden)]
    pub fn outage_ends(&self) -> Option<u64> {
        Some(self.outage_ends.load(Ordering::Relaxed)).filter(|ends| *ends != 0)
    }

    #[doc(hidden)]
    pub fn set_outage_ends(&self, ends: Option<u64>) {
        if self.outage_ends() != ends {
            self.outage_ends.store(ends.unwrap_or(0), Ordering::Relaxed);
        }
    }

    /// Times at which the hot threads have turned last, on any clock; 0: never, or there is no such
    /// gateway.
    pub fn turns(&self) -> impl Iterator<Item = u64> {
        let gateways = self.gateways.iter().map(|gateway| &gateway.turned_ns);
        std::iter::once(&self.engine_turned_ns).chain(gateways).map(|at| at.load(Ordering::Relaxed))
    }

    /// The gateway with this number, which begins at 1.
    pub fn gateway(&self, number: u16) -> Option<&GatewayHealth> {
        self.gateways.get(usize::from(number).wrapping_sub(1))
    }

    /// A value of all gateways together.
    pub fn sum(&self, of: impl Fn(&GatewayHealth) -> &AtomicU64) -> u64 {
        self.gateways.iter().map(|gateway| of(gateway).load(Ordering::Relaxed)).sum()
    }

    /// FIX orders, cancels and replaces that a learned shape has decoded, and the others.
    pub fn shape_counts(&self) -> [u64; 2] {
        [self.sum(|gateway| &gateway.shape_hits), self.sum(|gateway| &gateway.shape_misses)]
    }

    /// How long requests wait to be decoded, if any gateway has a lasting queue.
    pub fn lasting_wait_ns(&self) -> Option<u64> {
        let waits = self.gateways.iter().map(|it| it.lasting_wait_ns.load(Ordering::Relaxed));
        waits.max().filter(|&wait_ns| wait_ns > 0)
    }

    /// Records a heartbeat of the engine's thread.
    pub fn engine_turns_at(&self, now: u64) {
        self.engine_turned_ns.store(now, Ordering::Relaxed);
    }

    /// Free space for the data directory at the last look.
    pub fn disk_free_bytes(&self) -> u64 {
        self.disk_free_bytes.load(Ordering::Relaxed)
    }

    /// Whether less than `disk_reserve_mib` is free.
    pub fn disk_is_low(&self) -> bool {
        self.disk_is_low.load(Ordering::Relaxed)
    }

    /// Whether commands wait and none was committed for `stall_ms`.
    pub fn is_stalled(&self) -> bool {
        self.is_stalled.load(Ordering::Relaxed)
    }

    /// Records the free disk space. Orders are accepted again only when slightly more than the
    /// reserve is free, so that the state does not flap.
    pub fn disk_has(&self, free_bytes: u64, reserve_bytes: u64) {
        self.disk_free_bytes.store(free_bytes, Ordering::Relaxed);
        let enough = if self.disk_is_low() { reserve_bytes / 8 * 9 } else { reserve_bytes };
        self.disk_is_low.store(free_bytes < enough, Ordering::Relaxed);
    }

    /// How far the log's time is ahead of the host's clock; below 0: behind it. 0 unless the clock
    /// was stepped.
    pub fn log_ahead_ns(&self) -> i64 {
        self.log_ahead_ns.load(Ordering::Relaxed)
    }

    /// Records how far the log's time is ahead of the host's clock.
    pub(crate) fn log_is_ahead(&self, ns: i64) {
        self.log_ahead_ns.store(ns, Ordering::Relaxed);
    }

    fn set_stalled(&self, stalled: bool) {
        if self.is_stalled() != stalled {
            self.is_stalled.store(stalled, Ordering::Relaxed);
        }
    }
}

/// Detects a stalled log.
#[derive(Debug)]
pub struct StallWatch {
    stall_ns: u64,
    committed_seq: u64,
    /// Since when commands wait and none was committed.
    since: Option<u64>,
    /// When [`Health`] is next notified that this thread turns.
    next_liveness_ns: u64,
}

impl StallWatch {
    /// A log counts as stalled when commands wait and it commits nothing for `stall_ns`.
    pub fn new(stall_ns: u64) -> Self {
        Self { stall_ns, committed_seq: 0, since: None, next_liveness_ns: 0 }
    }

    /// Whether the engine's thread must show again that it turns.
    #[inline]
    pub fn is_liveness_due(&mut self, now: u64) -> bool {
        let next = &mut self.next_liveness_ns;
        let is_due = now >= *next || now + LIVENESS_INTERVAL_NS < *next;
        if is_due {
            *next = now + LIVENESS_INTERVAL_NS;
        }
        is_due
    }

    /// Updates the health once a turn. `waits`: commands wait for their commit.
    #[inline]
    pub fn look(&mut self, now: u64, committed_seq: u64, waits: bool, health: &Health) {
        if !waits || committed_seq != self.committed_seq {
            self.committed_seq = committed_seq;
            self.since = None;
        }
        let waited_ns = if waits { now.saturating_sub(*self.since.get_or_insert(now)) } else { 0 };
        health.set_stalled(waited_ns >= self.stall_ns);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_come_back_only_with_room_to_spare() {
        let health = Health::default();
        let seen = [900, 799, 850, 899, 900, 850].map(|free| {
            health.disk_has(free, 800);
            health.disk_is_low()
        });
        assert_eq!(seen, [false, true, true, true, false, false]);
    }

    #[test]
    fn a_stall_is_something_that_waits_while_nothing_is_committed() {
        let health = Health::default();
        let mut watch = StallWatch::new(100);
        // Time, committed sequence, whether commands wait.
        let turns = [(0, 1, false), (500, 1, true), (599, 1, true), (600, 1, true), (601, 2, true)];
        let seen = turns.map(|(now, seq, waits)| {
            watch.look(now, seq, waits, &health);
            health.is_stalled()
        });
        assert_eq!(seen, [false, false, false, true, false]);
    }
}
