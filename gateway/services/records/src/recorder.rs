//! Starts the threads that copy the log, acknowledge it and write the stores, and reports on them.

use crate::backoff::pause;
use crate::config::{Config, StoreTable};
use crate::health::{self, Progress};
use crate::log::Log;
use crate::log::copy::Copier;
use crate::log::venue::ACKNOWLEDGE_INTERVAL;
use crate::stores::connector;
use crate::stores::writer::StoreWriter;
use anyhow::ensure;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::sync_channel;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use sys::fs::file::DataDir;
use sys::internal::with_slack;
use sys::threads::thread::spawn;

const POLL: Duration = Duration::from_millis(20);
/// Time for a store's last write. What is abandoned is written after the next start.
const STOP_GRACE: Duration = Duration::from_secs(3);

/// A running writer of a store.
pub struct Running {
    /// Its store.
    pub name: String,
    /// How far it is.
    pub progress: Arc<Progress>,
    table: StoreTable,
    thread: JoinHandle<()>,
}

/// Follows the venue and fills all stores until `stop` is set.
///
/// # Errors
/// The configuration or the data directory cannot be used. Other problems are reported, and tried
/// again.
pub fn run(config: &Config, stop: &Arc<AtomicBool>) -> anyhow::Result<()> {
    let _lock = lock_data(config)?;
    let log = Arc::new(Log::new(config, &config.data)?);
    let listener = config.listen.map(health::listen).transpose()?;
    let stores = config.store.iter().map(|store| start(config, store, &log, stop));
    let stores = stores.collect::<anyhow::Result<Vec<_>>>()?;
    let ((finish, finished), of_copy, ends) = (sync_channel(1), Arc::clone(&log), Arc::clone(stop));
    spawn("copy", move || {
        let _ = finish.send(Copier::open(&of_copy).and_then(|copier| copier.run(&ends)));
        ends.store(true, Ordering::Relaxed);
    });
    for host in config.venue.hosts.clone() {
        let (log, stop) = (Arc::clone(&log), Arc::clone(stop));
        spawn("acknowledge", move || {
            while !stop.load(Ordering::Relaxed) {
                log.venue.acknowledge(&host, log.identity());
                pause(ACKNOWLEDGE_INTERVAL, &stop);
            }
        });
    }
    while !stop.load(Ordering::Relaxed) {
        release(&log, &stores);
        let has_panicked = |store: &&Running| store.thread.is_finished() && store.progress.is_up();
        if let Some(store) = stores.iter().find(has_panicked) {
            ensure!(
                stop.load(Ordering::Relaxed),
                "the thread of store {} has panicked",
                store.name
            );
        }
        let status = |store: &Running| {
            let lag_max = Duration::from_secs(config.lag_max_s) + store.table.write_interval();
            store.progress.status(&store.name, &log, lag_max)
        };
        let all: Vec<_> = stores.iter().map(status).collect();
        if let Some(listener) = &listener {
            listener.answer(|path| health::answer(path, &all, log.venue.retains_log()));
        }
        std::thread::sleep(POLL);
    }
    let since = Instant::now();
    stores.iter().for_each(|store| await_end(store, since));
    // The copy's thread may be waiting for a host.
    finished.recv_timeout(STOP_GRACE).unwrap_or(Ok(()))
}

/// Only one recorder, or one of its repair commands, uses a data directory.
pub(crate) fn lock_data(config: &Config) -> anyhow::Result<DataDir> {
    let data = config.data.display();
    DataDir::lock(&config.data).map_err(|error| match error.kind() {
        std::io::ErrorKind::WouldBlock => {
            anyhow::anyhow!("{data}: a running recorder uses this directory\n  fix: stop it")
        }
        _ => anyhow::Error::new(error).context(format!("{data}: cannot use this directory")),
    })
}

fn start(
    config: &Config,
    store: &StoreTable,
    log: &Arc<Log>,
    stop: &Arc<AtomicBool>,
) -> anyhow::Result<Running> {
    let (connect, progress) = (connector(config, store)?, Arc::<Progress>::default());
    let (table, log, stop, own) = (store.clone(), log.clone(), stop.clone(), progress.clone());
    let write = move || {
        StoreWriter::new(&table.name, table.redis.is_some(), &log, &own, &stop).run(connect);
    };
    let thread = spawn(&format!("store {}", store.name), write);
    Ok(Running { name: store.name.clone(), progress, table: store.clone(), thread })
}

/// Tells the copy and the venue what no store needs. A store can be refilled from an archive, and
/// Redis from any snapshot. Nothing is released while a store's position is unknown.
fn release(log: &Log, stores: &[Running]) {
    let Some(copy) = log.copy.get() else { return };
    let first_seq = copy.snapshots.first_seq();
    let seq_of = |store: &Running| {
        store.progress.verified_seq().map(|seq| if seq == 0 { first_seq } else { seq })
    };
    let archived =
        stores.iter().filter(|store| store.table.archive.is_some()).filter_map(seq_of).max();
    let lasting = stores.iter().filter(|store| store.table.redis.is_none());
    let released =
        lasting.map(|store| seq_of(store).max(archived)).min().unwrap_or(Some(log.end_seq()));
    copy.snapshots.set_needed(released.unwrap_or(0));
    log.venue.set_released(released);
}

fn await_end(store: &Running, since: Instant) {
    // An archive writes rarely, so its last write is large.
    let grace =
        if store.table.archive.is_some() { store.table.timeout() } else { with_slack(STOP_GRACE) };
    while !store.thread.is_finished() && since.elapsed() < grace {
        std::thread::sleep(POLL);
    }
    if !store.thread.is_finished() {
        tracing::warn!("{}: its last write is abandoned", store.name);
    }
}
