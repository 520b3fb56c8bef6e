//! Measures the disk of the data directory on every host, for its metrics and for the other hosts.
//!
//! It has a thread of its own, because the call can block with the file system. Next: `monitor.rs`
//! hands over from a leader whose disk is low.

use crate::server::monitoring::metrics::Known;
use acceptors::back_pressure::Health;
use config::Config;
use problems::ProblemKind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use storage::membership::{DiskSpace, set_own_disk};
use sys::fs::mounts::used_and_free_bytes;
use sys::threads::thread::spawn;

const INTERVAL: Duration = Duration::from_millis(250);

/// Measures now, and then until `ends` is set.
pub(crate) fn watch(
    config: &Config,
    health: &Arc<Health>,
    known: &Arc<Known>,
    ends: &Arc<AtomicBool>,
) {
    let data = config.host.data.clone();
    let reserve_bytes = config.host.disk_reserve_mib << 20;
    let health = Arc::clone(health);
    let known = Arc::clone(known);
    let ends = Arc::clone(ends);
    let measure = move || {
        let measured = used_and_free_bytes(&data);
        let describe = |error| format!("{}: cannot read the disk space: {error}", data.display());
        ProblemKind::FileAccessFails.set("disk space", measured.as_ref().err().map(describe));
        let disk = measured.ok().map(|(used_bytes, free_bytes)| {
            health.disk_has(free_bytes, reserve_bytes);
            DiskSpace { used_bytes, free_bytes, reserve_bytes, is_low: health.disk_is_low() }
        });
        *known.disk.lock() = disk;
        if let Some(shared) = known.cluster.get() {
            set_own_disk(shared, disk);
        }
    };
    measure();
    spawn("disk space", move || {
        while !ends.load(Ordering::Acquire) {
            std::thread::sleep(INTERVAL);
            measure();
        }
    });
}
