//! Starts the threads that copy the log, acknowledge it and write the stores, and reports on them.

use crate::backoff::pause;
use crate::config::{Config, StoreTable};
use crate::health::{self, Checked, LagLimits, Progress};
use crate::log::Log;
use crate::log::copy::Copier;
use crate::log::venue::ACKNOWLEDGE_INTERVAL;
use crate::stores::connector;
use crate::stores::sql::venue_views;
use crate::stores::writer::StoreWriter;
use anyhow::ensure;
use problems::ProblemKind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use storage::identity::random_id;
use storage::log_stream::reports::{Presence, Reporter};
use sys::fs::file::DataDir;
use sys::threads::thread::spawn;
use sys::timeouts::with_slack;

const POLL: Duration = Duration::from_millis(20);
/// Interval at which the stores are checked, unless a health check comes first.
const SUPERVISION_INTERVAL: Duration = Duration::from_millis(100);
const VIEWS_INTERVAL: Duration = Duration::from_millis(500);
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
    let configs = config.of_partitions();
    let _locks = configs.iter().map(lock_data).collect::<anyhow::Result<Vec<_>>>()?;
    let listener = config.listen.map(health::listen).transpose()?;

    let all = configs
        .iter()
        .zip(1..)
        .map(|(own, number)| Recording::start(own, number, configs.len(), stop));
    let all = all.collect::<anyhow::Result<Vec<_>>>()?;
    for store in config.store.iter().filter(|store| store.is_database() && all.len() > 1) {
        let store = store.clone();
        let count = all.len() as u32;
        let stop = Arc::clone(stop);
        spawn("venue views", move || create_venue_views(&store, count, &stop));
    }
    report_problems(config, Arc::clone(stop))?;
    while !stop.load(Ordering::Relaxed) {
        let mut statuses = Vec::new();
        let mut observed = Vec::new();
        for recording in &all {
            for Checked { status, problems } in recording.supervise(config, stop)? {
                statuses.push(status);
                observed.extend(problems);
            }
        }
        problems::set_observed(observed);
        if let Some(listener) = &listener {
            let is_retained = all.iter().all(|it| it.log.venue.retains_log());
            listener.respond(|path| health::respond(path, &statuses, is_retained));
            listener.await_request(SUPERVISION_INTERVAL);
        } else {
            std::thread::sleep(SUPERVISION_INTERVAL);
        }
    }
    let since = Instant::now();
    all.iter().flat_map(|it| &it.stores).for_each(|store| await_end(store, since));
    // A copy's thread may be waiting for a host.
    let deadline = Instant::now() + STOP_GRACE;
    let left = || deadline.saturating_duration_since(Instant::now());
    all.iter().try_for_each(|it| it.copied.recv_timeout(left()).unwrap_or(Ok(())))
}

/// To the first partition, whose list is that of the venue.
fn report_problems(config: &Config, stop: Arc<AtomicBool>) -> anyhow::Result<()> {
    let presence = Box::new(move || match stop.load(Ordering::Relaxed) {
        true => Presence::Retired,
        false => Presence::Running,
    });
    let consumer = format!("recorder {}", config.name);
    Reporter { consumer, instance: random_id(), presence }.start(&config.source()?);
    Ok(())
}

/// The threads of one partition.
struct Recording {
    log: Arc<Log>,
    stores: Vec<Running>,
    /// The result of the thread that copies the log.
    copied: Receiver<anyhow::Result<()>>,
}

impl Recording {
    /// `number`: the partition whose log it must be, if `count` is above 1.
    fn start(
        config: &Config,
        number: u32,
        count: usize,
        stop: &Arc<AtomicBool>,
    ) -> anyhow::Result<Self> {
        let mut log = Log::new(config, &config.data)?;
        log.expected_partition = (count > 1).then_some(number);
        log.recorded_partitions = count;
        let log = Arc::new(log);
        let stores = config.store.iter().map(|store| start(config, store, &log, stop));
        let stores = stores.collect::<anyhow::Result<Vec<_>>>()?;
        let (finish, copied) = sync_channel(1);
        let of_copy = Arc::clone(&log);
        let ends = Arc::clone(stop);
        spawn("copy", move || {
            let _ = finish.send(Copier::open(&of_copy).and_then(|copier| copier.run(&ends)));
            ends.store(true, Ordering::Relaxed);
        });
        for host in config.venue.hosts.clone() {
            let log = Arc::clone(&log);
            let stop = Arc::clone(stop);
            spawn("acknowledge", move || {
                while !stop.load(Ordering::Relaxed) {
                    log.venue.acknowledge(&host, log.identity());
                    pause(ACKNOWLEDGE_INTERVAL, &stop);
                }
            });
        }
        Ok(Self { log, stores, copied })
    }

    /// Releases what the stores have, and returns their status.
    fn supervise(&self, config: &Config, stop: &AtomicBool) -> anyhow::Result<Vec<Checked>> {
        release(&self.log, &self.stores);
        let has_panicked = |store: &&Running| store.thread.is_finished() && store.progress.is_up();
        if let Some(Running { name, .. }) = self.stores.iter().find(has_panicked) {
            ensure!(stop.load(Ordering::Relaxed), "the thread of store {name} has panicked");
        }
        let status = |store: &Running| {
            let limits = LagLimits {
                lag_max: Duration::from_secs(config.lag_max_s),
                write_interval: store.table.write_interval(),
            };
            store.progress.status(&store.name, &self.log, limits)
        };
        Ok(self.stores.iter().map(status).collect())
    }
}

/// Waits for the tables of all partitions.
fn create_venue_views(store: &StoreTable, count: u32, stop: &AtomicBool) {
    let subject = format!("{}: views of all partitions", store.name);
    while !stop.load(Ordering::Relaxed) {
        match venue_views::create(store, count) {
            Ok(true) => {
                ProblemKind::HousekeepingIsPostponed.clear(&subject);
                return tracing::info!("{}: the views of all partitions are ready", store.name);
            }
            Err(why) => {
                ProblemKind::HousekeepingIsPostponed.raise(
                    &subject,
                    format!("{}: no views of all partitions yet: {why}", store.name),
                );
            }
            Ok(false) => {}
        }
        pause(VIEWS_INTERVAL, stop);
    }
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
    let connect = connector(config, store)?;
    let progress = Arc::<Progress>::default();
    let table = store.clone();
    let log = log.clone();
    let stop = stop.clone();
    let own = progress.clone();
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
