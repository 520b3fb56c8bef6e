//! The thread that looks after the named consumers of the log: it saves their positions, shares them
//! and the standbys with the other hosts, and warns before retention reaches its limit.

use config::Config;
use problems::ProblemKind;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use storage::log_stream::consumers::{ConsumerStatus, Consumers};
use storage::log_stream::reports::Reports;
use storage::membership::Shared;
use storage::retention::RetentionLimit;
use sys::threads::thread::spawn;

const INTERVAL: Duration = Duration::from_secs(1);
const SAVE_INTERVAL: Duration = Duration::from_secs(10);
/// Interval at which a warning is repeated.
const WARNING_INTERVAL: Duration = Duration::from_secs(600);

/// Reads the table of this data directory.
pub(super) fn open(config: &Config) -> std::io::Result<Arc<Consumers>> {
    let mib = |count: u64| count.saturating_mul(1 << 20);
    // Segments are released at a snapshot, so the log must be able to grow until the next ones.
    let free_mib = config.host.usual_snapshot_log_mib().saturating_mul(2);
    let limit = RetentionLimit {
        bytes_max: mib(config.log_stream.as_ref().map_or(0, |table| table.retention_mib)),
        free_bytes_min: mib(free_mib.saturating_add(config.host.disk_reserve_mib)),
    };
    Consumers::open(&config.host.data, config.venue.partition, limit).map(Arc::new)
}

/// Runs until `stop` is set.
pub(super) fn watch(
    config: &Config,
    consumers: Arc<Consumers>,
    reports: Arc<Reports>,
    cluster: Option<Arc<Shared>>,
    stop: Arc<AtomicBool>,
) -> anyhow::Result<()> {
    let Some(table) = &config.log_stream else { return Ok(()) };
    let key = config.log_stream_key(table)?;
    // Not joined: it may be waiting for a peer, and it replaces its file atomically.
    let _ = spawn("consumers", move || {
        let mut saved = Instant::now();
        let mut warnings = Warnings::new();
        while !stop.load(Ordering::Acquire) {
            std::thread::sleep(INTERVAL);
            let status = cluster.as_ref().map(|shared| shared.status()).unwrap_or_default();
            for peer in status.members.iter().filter(|member| member.id != status.id) {
                let shared = consumers.share_with(&peer.address, &key);
                if let Err(error) = shared.and_then(|()| reports.share_with(&peer.address, &key)) {
                    tracing::debug!("log consumers: not shared with {}: {error}", peer.name);
                }
            }
            if saved.elapsed() > SAVE_INTERVAL {
                saved = Instant::now();
                let describe =
                    |error| format!("log consumers: cannot save their positions: {error}");
                ProblemKind::FileAccessFails
                    .set("log consumers", consumers.save().err().map(describe));
            }
            for consumer in consumers.statuses().unwrap_or_default() {
                warn(&consumer, &mut warnings);
            }
        }
    });
    Ok(())
}

/// By consumer: whether it was lost, and when that was logged.
type Warnings = BTreeMap<String, (bool, Instant)>;

fn warn(consumer: &ConsumerStatus, warnings: &mut Warnings) {
    let ConsumerStatus { name, retained_bytes, retained_bytes_max, lost, .. } = consumer;
    if !lost && *retained_bytes <= retained_bytes_max / 2 {
        warnings.remove(name);
        return;
    }
    if warnings.get(name).is_some_and(|(was, at)| was == lost && at.elapsed() < WARNING_INTERVAL) {
        return;
    }
    warnings.insert(name.clone(), (*lost, Instant::now()));
    let remove = format!("If it is gone for good: `portcullis operate consumers remove {name}`");
    if *lost {
        tracing::warn!(
            "log consumer {name}: this host's log begins after its position, so it cannot resume \
             here. {remove}"
        );
    } else {
        let [used, max] = [retained_bytes, retained_bytes_max].map(|bytes| bytes >> 20);
        tracing::warn!(
            "log consumer {name} lags: retention holds {used} of {max} MiB for it, and deletes the \
             oldest commands at the limit. Let it catch up, raise log_stream.retention_mib or free \
             disk space. {remove}"
        );
    }
}
