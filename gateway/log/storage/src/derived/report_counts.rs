//! What the shadow engine reports for monitoring: how many reports of each kind and rejects of each
//! reason there were, how long the log is, and how old the newest snapshot.

use engine::Event;
use sbe_schemas::order_entry as oe;
use std::sync::atomic::{AtomicU64, Ordering};

/// The counts, with one writer.
#[derive(Debug)]
pub struct ReportCounts {
    kinds: [AtomicU64; 256],
    rejects: [AtomicU64; 256],
    applied_seq: AtomicU64,
    /// Length of the log that it has read.
    pub log_bytes: AtomicU64,
    /// Last command in the newest snapshot; 0: there is none.
    pub snapshot_seq: AtomicU64,
    /// Time of that command.
    pub snapshot_time_ns: AtomicU64,
}

impl Default for ReportCounts {
    fn default() -> Self {
        let zeros = || [const { AtomicU64::new(0) }; 256];
        Self {
            kinds: zeros(),
            rejects: zeros(),
            applied_seq: AtomicU64::new(0),
            log_bytes: AtomicU64::new(0),
            snapshot_seq: AtomicU64::new(0),
            snapshot_time_ns: AtomicU64::new(0),
        }
    }
}

impl ReportCounts {
    /// Adds a report.
    pub(super) fn add(&self, report: &Event) {
        if report.head.flags.has(engine::log::event::RELAYED) {
            return; // Its own partition counts it.
        }
        let (_, template) = report.template();
        count(&self.kinds, usize::from(template));
        if let Some(rejected) = report.get::<oe::ExecutionReportRejected>() {
            count(&self.rejects, usize::from(rejected.reason.0));
        }
    }

    /// Notes the last command of a new snapshot, and its time.
    pub(super) fn on_snapshot(&self, seq: u64, time_ns: u64) {
        self.snapshot_seq.store(seq, Ordering::Relaxed);
        self.snapshot_time_ns.store(time_ns, Ordering::Relaxed);
    }

    pub(super) fn on_applied(&self, seq: u64) {
        self.applied_seq.store(seq, Ordering::Relaxed);
    }

    /// The last command that the shadow engine has applied.
    pub fn applied_seq(&self) -> u64 {
        read(&self.applied_seq)
    }

    /// Names of the kinds that there were, with their numbers.
    pub fn kinds(&self) -> impl Iterator<Item = (&'static str, u64)> {
        let named = (0..).zip(&self.kinds).map(|(id, count)| (oe::name(id), read(count)));
        named.filter_map(|(name, count)| name.zip(Some(count).filter(|count| *count > 0)))
    }

    /// Reasons of rejects that there were, with their numbers.
    pub fn rejects(&self) -> impl Iterator<Item = (u8, u64)> {
        (0..=u8::MAX).zip(self.rejects.iter().map(read)).filter(|(_, count)| *count > 0)
    }
}

fn read(count: &AtomicU64) -> u64 {
    count.load(Ordering::Relaxed)
}

fn count(counts: &[AtomicU64], at: usize) {
    if let Some(count) = counts.get(at) {
        count.store(read(count) + 1, Ordering::Relaxed);
    }
}
