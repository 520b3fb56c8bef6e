//! How far the shadow engine is behind the log, on any host and also while its thread is stuck.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::derived::report_counts::ReportCounts;
use storage::journal::JournalReaders;
use sys::threads::clock::monotonic_ns;
use sys::threads::lag::LagMeter;

#[derive(Clone, Copy, Default)]
pub(crate) struct Lag {
    pub(crate) commands: u64,
    pub(crate) ns: u64,
}

pub(crate) struct ShadowLag {
    reports: Arc<ReportCounts>,
    log: JournalReaders,
    /// The shadow engine has applied everything that was committed by this monotonic time.
    current_at: AtomicU64,
}

impl ShadowLag {
    pub(crate) fn new(reports: Arc<ReportCounts>, log: JournalReaders) -> Self {
        Self { reports, log, current_at: monotonic_ns().into() }
    }

    /// Called by the shadow engine's thread after each turn.
    pub(crate) fn on_turn(&self, meter: &mut LagMeter) {
        let committed = self.log.committed_seq() - 1;
        let current_at = meter.current_at(monotonic_ns(), self.reports.applied_seq(), committed);
        self.current_at.store(current_at, Ordering::Relaxed);
    }

    pub(crate) fn read(&self) -> Lag {
        let commands = (self.log.committed_seq() - 1).saturating_sub(self.reports.applied_seq());
        if commands == 0 {
            return Lag::default();
        }
        let ns = monotonic_ns().saturating_sub(self.current_at.load(Ordering::Relaxed));
        Lag { commands, ns }
    }
}
