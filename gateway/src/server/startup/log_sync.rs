//! Records how far the device has the log of a single host: at its start, at its stop, and in
//! between. `storage/src/journal/synced.rs` has the file.

use parking_lot::Mutex;
use problems::ProblemKind;
use std::sync::Arc;
use std::time::Duration;
use storage::journal::synced::LogSyncer;
use sys::RealDisk;
use sys::threads::thread::spawn;

/// As often as Linux would write the log's last page anyway.
const INTERVAL: Duration = Duration::from_secs(30);

pub(super) struct LogSync(Arc<Mutex<LogSyncer<RealDisk>>>);

impl LogSync {
    pub(super) fn start(syncer: LogSyncer<RealDisk>) -> Self {
        let sync = Self(Arc::new(Mutex::new(syncer)));
        sync.record();
        let syncer = Arc::downgrade(&sync.0);
        spawn("log sync", move || {
            loop {
                std::thread::sleep(INTERVAL);
                let Some(syncer) = syncer.upgrade() else { return };
                Self(syncer).record();
            }
        });
        sync
    }

    pub(super) fn record(&self) {
        let error = self.0.lock().sync_and_record().err();
        let describe = |error| format!("cannot sync the log and record its position: {error}");
        ProblemKind::FileAccessFails.set("log sync", error.map(describe));
    }
}
