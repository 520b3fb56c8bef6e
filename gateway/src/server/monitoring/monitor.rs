//! The monitor: logs problems of a running venue to standard error.
//!
//! A cold thread checks the free disk space and the counters of other threads a few times a second.
//! It logs every change of state, and counters at most every ten seconds.

use acceptors::back_pressure::Health;
use config::Config;
use engine::state::recovery::Causes;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use storage::membership::Shared;
use storage::membership::status::MembershipRequest;
use storage::membership::successor_with_room;
use sys::{Disk, RealDisk};

/// Interval of the checks.
const MONITOR_EVERY: Duration = Duration::from_millis(250);
/// Shortest time for which a host leads, if only its disk is full.
const LEADS_LEAST: Duration = Duration::from_secs(3);
/// Shortest time between two log lines of one counter.
const COUNTED_EVERY: Duration = Duration::from_secs(10);

/// Checks the host and logs changes.
pub struct Monitor {
    health: Arc<Health>,
    data: PathBuf,
    reserve_bytes: u64,
    stall_ms: u64,
    next: Instant,
    /// States logged last: low disk space, stalled journal.
    reported: (bool, bool),
    reported_recovery: Causes,
    /// Difference between the log's time and the host's clock at the last check.
    seen_ahead_ns: i64,
    /// Packets of the feed that could not be sent.
    unsent: Counted,
    /// Connections evicted before their logon.
    evicted: Counted,
    /// The other hosts, one of which takes over from a full disk.
    cluster: Option<Arc<Shared>>,
    since: Instant,
}

/// Counters of other threads that are logged as one sum.
pub struct Counted {
    counts: Vec<Arc<AtomicU64>>,
    reported: u64,
    /// Earliest time of the next log line.
    next: Instant,
}

impl Counted {
    /// The sum of these counters.
    pub fn new(counts: Vec<Arc<AtomicU64>>) -> Self {
        Self { counts, reported: 0, next: Instant::now() }
    }

    /// Adds a counter.
    pub fn add(&mut self, count: Arc<AtomicU64>) {
        self.counts.push(count);
    }

    /// The counters.
    pub fn counts(&self) -> Vec<Arc<AtomicU64>> {
        self.counts.clone()
    }

    /// The count since the start and since the last log line, if a line is due.
    fn more(&mut self) -> Option<(u64, u64)> {
        let count: u64 = self.counts.iter().map(|count| count.load(Ordering::Relaxed)).sum();
        let now = Instant::now();
        (count > self.reported && now >= self.next).then(|| {
            self.next = now + COUNTED_EVERY;
            (count, count - std::mem::replace(&mut self.reported, count))
        })
    }
}

impl Monitor {
    /// Watches the disk of `host.data`. The gateway acts on `health`.
    pub fn of_host(
        config: &Config,
        health: Arc<Health>,
        unsent: Counted,
        evicted: Counted,
        cluster: Option<Arc<Shared>>,
    ) -> Self {
        let data = config.host.data.clone();
        let reserve_bytes = config.host.disk_reserve_mib << 20;
        let stall_ms = config.host.stall_ms;
        let since = Instant::now();
        let reported = (false, false);
        let next = since;
        Self {
            health,
            data,
            reserve_bytes,
            stall_ms,
            next,
            reported,
            reported_recovery: Causes::NONE,
            seen_ahead_ns: 0,
            unsent,
            evicted,
            cluster,
            since,
        }
    }

    /// With too little space on this disk, a host that has room should lead.
    fn hand_over(&self) {
        let Some(shared) = &self.cluster else { return };
        if self.health.disk_is_low()
            && self.since.elapsed() > LEADS_LEAST
            && let Some(name) = successor_with_room(shared)
        {
            shared.request(MembershipRequest::HandOver(name));
        }
    }

    fn look_at_recovery(&mut self) {
        let causes = self.health.recovery();
        if std::mem::replace(&mut self.reported_recovery, causes) == causes {
            return;
        }
        let names = causes.names().join(", ");
        if causes == Causes::NONE {
            tracing::info!("recovery has ended");
        } else if causes.has(Causes::OPERATOR) {
            tracing::warn!(
                "recovery ({names}): only cancels are accepted until `portcullis operate reopen`"
            );
        } else {
            tracing::info!("recovery ({names}): only cancels are accepted");
        }
    }

    /// Logs each step of the host's clock, and when the log's time agrees with it again.
    fn look_at_clock(&mut self) {
        let before = self.seen_ahead_ns;
        let now = self.health.log_ahead_ns();
        self.seen_ahead_ns = now;
        if now == 0 && before != 0 {
            tracing::info!("clock: the log's time agrees with the host's clock again");
        }
        // Without a step the difference only shrinks.
        if now == 0 || (before.signum() == now.signum() && now.abs() <= before.abs()) {
            return;
        }
        let difference = now.abs() as f64 / 1e9;
        let (side, fix) = match now {
            1.. => ("behind", "Check time synchronisation"),
            _ => ("ahead of", "Check time synchronisation; a restart takes over the clock at once"),
        };
        tracing::warn!(
            "clock stepped: the host's clock is {difference:.1} s {side} the log's time. SendingTime \
             (52) follows the clock and timers go on. Phases, session hours and expiries follow the \
             log's time, which converges by 1 s every 16 s. {fix}"
        );
    }

    /// Runs the checks that are due. May be called at any rate.
    pub fn look(&mut self) {
        if Instant::now() < self.next {
            return;
        }
        self.next = Instant::now() + MONITOR_EVERY;
        match RealDisk.free_bytes(&self.data) {
            Ok(free) => self.health.disk_has(free, self.reserve_bytes),
            Err(error) => {
                tracing::warn!("{}: cannot read the free disk space: {error}", self.data.display())
            }
        }
        self.hand_over();
        let now = (self.health.disk_is_low(), self.health.is_stalled());
        let data = self.data.display();
        match (self.reported.0, now.0) {
            (false, true) => tracing::error!(
                "{data}: low disk space: less than host.disk_reserve_mib is free. New orders are \
                 rejected, cancels are accepted. Free disk space"
            ),
            (true, false) => {
                tracing::info!("{data}: disk space recovered: new orders are accepted")
            }
            _ => {}
        }
        match (self.reported.1, now.1) {
            (false, true) => tracing::error!(
                "{data}: journal stalled: no batch committed for {} ms (host.stall_ms). Client \
                 connections are not read until it recovers. Check the disk and the quorum",
                self.stall_ms
            ),
            (true, false) => {
                tracing::info!("{data}: journal recovered: client connections are read again")
            }
            _ => {}
        }
        self.reported = now;
        self.look_at_recovery();
        self.look_at_clock();
        if let Some((all, now)) = self.unsent.more() {
            tracing::warn!(
                "{all} packets of the feed could not be sent since the start, {now} of them since \
                 the last report: the network is down or the send buffer is full. Subscribers \
                 request what they miss"
            );
        }
        if let Some((all, now)) = self.evicted.more() {
            tracing::warn!(
                "{all} connections that had not logged on were closed since the start because \
                 there were too many, {now} of them since the last report. `ss -tn` shows their \
                 addresses. Set connections_per_address_max, or raise connections_max"
            );
        }
    }
}
