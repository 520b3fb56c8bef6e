//! The first stage of a start: what a host needs before it looks at its log or its cluster.

use super::cluster;
use super::placement::{Assignment, Layout};
use crate::server::monitoring::metrics::Known;
use crate::server::monitoring::observer::Observer;
use crate::server::monitoring::ready::serve_ready;
use crate::server::monitoring::{disk, hang, watchdog};
use crate::server::threads::Flags;
use acceptors::back_pressure::Health;
use acceptors::fix_market_data::remote::FeedEntrance;
use anyhow::{Context, anyhow, bail};
use config::Config;
use service::Loaded;
use std::any::Any;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use storage::feed_epoch::feed_epoch;
use storage::log_stream::copy::is_unfinished;
use storage::log_stream::replacement;
use storage::truncation::ensure_finished;
use sys::RealDisk;
use sys::fs::file::DataDir;
use sys::host::{keep_files_private, raise_open_files};
use sys::threads::clock::utc_now_ns;
use sys::threads::thread::spawn;

/// A process that owns its data directory, handles signals and can be monitored.
pub(super) struct Process {
    pub(super) begun: Instant,
    pub(super) layout: Layout,
    /// The feed's incremental channel. The snapshot channel has the next number.
    pub(super) channel: u16,
    pub(super) flags: Arc<Flags>,
    pub(super) health: Arc<Health>,
    /// Monitoring runs from the start, and learns of each later stage through this.
    pub(super) known: Arc<Known>,
    /// Set once this host leads and has FIX market data.
    pub(super) feed_entrance: Arc<OnceLock<FeedEntrance>>,
    pub(super) cold: ColdThreads,
    pub(super) data: DataDir,
    /// Dropped last.
    _teardown: Box<dyn Any>,
}

impl Process {
    pub(super) fn start(
        config: &Config,
        threads: Assignment,
        channel: u16,
    ) -> anyhow::Result<(Self, Loaded)> {
        let begun = Instant::now();
        keep_files_private();
        let layout = Layout::reserve(config, threads)?;
        let needed = config.open_files_with(layout.gateways(config));
        if let Err(limit) = raise_open_files(needed) {
            bail!(
                "{}: its connections_max need {needed} open files, and this process may have {limit}\n  \
                 fix: `ulimit -Hn {needed}`, or LimitNOFILE={needed} for systemd; or lower connections_max",
                config.file
            );
        }
        let _teardown = Box::new(cluster::defer_teardown(config));
        let data = lock_data_directory(config)?;
        replacement::complete(data.path())?;
        ensure_finished(&RealDisk, data.path())?;
        // A host of a cluster completes its copy from the others.
        if config.cluster.is_none() && is_unfinished(data.path())? {
            bail!(
                "{}: a restore or copy into this directory was interrupted\n  fix: run it again",
                data.path().display()
            );
        }
        let flags = stop_on_signals()?;
        // What leading needs is checked now, and not in the middle of a failover.
        let loaded = Loaded::from(config)?;
        let certificates = config.certificates()?;
        let (health, known, feed_entrance, cold) = Default::default();
        let mut process = Self {
            begun,
            layout,
            channel,
            flags,
            health,
            known,
            feed_entrance,
            cold,
            data,
            _teardown,
        };
        Observer::new(config, Arc::clone(&process.known), certificates)
            .start(Arc::clone(&process.cold.stop));
        process.start_monitoring(config)?;
        Ok((process, loaded))
    }

    /// It starts first, because a host may wait for its cluster indefinitely.
    fn start_monitoring(&mut self, config: &Config) -> anyhow::Result<()> {
        let stop = Arc::clone(&self.flags.stop);
        let ends = Arc::clone(&self.cold.stop);
        let health = Arc::clone(&self.health);
        let stall = Duration::from_millis(config.host.stall_ms);
        disk::watch(config, &health, &self.known, &ends);
        watchdog::start(health, Arc::clone(&self.known), stall, Arc::clone(&ends));
        if let Some(thread) = serve_ready(config, Arc::clone(&self.known), stop, ends)? {
            self.cold.add("metrics", thread);
        }
        let stop = Arc::clone(&self.cold.stop);
        let _ = spawn("hang detector", move || hang::watch(&stop));
        Ok(())
    }

    /// The configuration with the placement of the threads, and the feed epoch of the log.
    pub(super) fn complete(&self, config: &Config) -> anyhow::Result<Config> {
        let mut config = config.clone();
        config.feed.epoch =
            feed_epoch(&RealDisk, self.data.path(), config.feed.epoch, utc_now_ns())
                .context("cannot read or write the epoch of the feed")?;
        Ok(self.layout.apply(config))
    }
}

/// Locks the data directory for this process.
fn lock_data_directory(config: &Config) -> anyhow::Result<DataDir> {
    let path = config.host.data.display();
    DataDir::lock(&config.host.data).map_err(|error| match error.kind() {
        std::io::ErrorKind::WouldBlock => anyhow!(
            "{path}: another portcullis process uses this data directory. Stop it, or choose \
             another directory with --data"
        ),
        _ => anyhow!("{path}: cannot use this data directory: {error}"),
    })
}

fn stop_on_signals() -> anyhow::Result<Arc<Flags>> {
    let flags = Arc::new(Flags::default());
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, Arc::clone(&flags.stop))
            .context("cannot listen for signals")?;
    }
    Ok(flags)
}

/// Threads that are stopped after the hot ones.
#[derive(Default)]
pub(super) struct ColdThreads {
    pub(super) stop: Arc<AtomicBool>,
    threads: Vec<(&'static str, JoinHandle<()>)>,
}

impl ColdThreads {
    pub(super) fn add(&mut self, name: &'static str, thread: JoinHandle<()>) {
        self.threads.push((name, thread));
    }

    pub(super) fn join(self) -> anyhow::Result<()> {
        self.stop.store(true, Ordering::Release);
        for (name, thread) in self.threads {
            thread.join().map_err(|_| anyhow!("thread `{name}` panicked; its message is above"))?;
        }
        Ok(())
    }
}
