//! Copies the venue's log into the recorder's directory. It runs no engine.

use crate::backoff::{Backoff, pause};
use crate::log::snapshots::SnapshotPool;
use crate::log::{Log, OpenCopy, lock};
use anyhow::{Context, anyhow, bail};
use engine::log::Tail;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use storage::derived::snapshots::Snapshots;
use storage::identity::Identity;
use storage::journal::JournalReaders;
use storage::log_stream::copy::{is_unfinished, log_in};
use storage::log_stream::messages::{Request, VERSION};
use storage::log_stream::mirror::Mirror;
use storage::log_stream::subscription::Subscription;
use storage::log_stream::{Rejection, Source, StartAt, StreamError};
use storage::retention::StartPoints;
use sys::RealDisk;

/// Longest wait for the next batch.
const WAIT: Duration = Duration::from_millis(100);
const RETRY_MAX: Duration = Duration::from_secs(2);
/// A host that responds may need this time to continue the copy, as after a hand-over. An attempt
/// at a silent host would take longer.
const FAILOVER_MAX: Duration = Duration::from_secs(2);
/// Interval at which the size of the copy is checked.
const TRIM_INTERVAL: Duration = Duration::from_millis(500);

/// They have the log of another partition.
#[derive(Debug)]
struct WrongHosts(String);

impl std::fmt::Display for WrongHosts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// Keeps the copy of one [`Log`] current.
pub(crate) struct Copier<'a> {
    log: &'a Log,
    mirror: Option<Mirror>,
    /// The newest snapshot when the copy was last synced.
    synced: Option<Tail>,
    /// When a connection was last in use.
    followed_at: Instant,
}

impl<'a> Copier<'a> {
    /// Opens the copy, if there is one.
    pub(crate) fn open(log: &'a Log) -> anyhow::Result<Self> {
        let mut copier = Self { log, mirror: None, synced: None, followed_at: Instant::now() };
        let opened = existing(&log.data).and_then(|it| it.map_or(Ok(()), |it| copier.adopt(it)));
        opened.map(|()| copier).map_err(|error| anyhow!("{error:#}\n  fix: {}", cache_fix(log)))
    }

    /// Copies until `stop` is set. A failure is reported and tried again, unless the hosts are wrong.
    pub(crate) fn run(mut self, stop: &AtomicBool) -> anyhow::Result<()> {
        let mut backoff = Backoff::up_to(RETRY_MAX);
        while !stop.load(Ordering::Relaxed) {
            let before = self.log.end_seq();
            if let Err(error) = self.follow(|_| stop.load(Ordering::Relaxed)) {
                if error.is::<WrongHosts>() {
                    return Err(error);
                }
                if self.log.end_seq() > before {
                    backoff.reset();
                }
                self.log.venue.on_problem(self.explained(&error));
                pause(backoff.next(), stop);
            }
        }
        self.mirror.as_mut().map_or(Ok(()), Mirror::sync)
    }

    /// Copies what the venue has now.
    pub(crate) fn catch_up(&mut self) -> anyhow::Result<()> {
        let mut target = None;
        self.follow(|mirror| {
            target = target.or(mirror.committed());
            target.is_some_and(|committed| mirror.tail().next_seq > committed.seq)
        })
    }

    /// One connection, until `is_done`.
    fn follow(&mut self, mut is_done: impl FnMut(&Mirror) -> bool) -> anyhow::Result<()> {
        self.trim()?;
        let log = self.log;
        let mut subscription = self.subscribe()?;
        *lock(&log.identity) = Identity::read(&RealDisk, &log.data)?;
        log.venue.on_connected(subscription.host());
        log.venue.watch.on_connected(&mut subscription);
        let mut trimmed = Instant::now();
        let mut received = self.mirror().committed();
        while !is_done(self.mirror()) {
            self.followed_at = Instant::now();
            self.mirror().turn(&mut subscription, WAIT)?;
            let committed = self.mirror().committed();
            if let Some(committed) = committed.filter(|_| committed != received) {
                log.venue.on_committed(committed);
                log.venue.watch.after_message(&mut subscription);
                if log.venue.watch.must_leave() {
                    bail!("{} lags, or has lost its cluster", subscription.host());
                }
            }
            received = committed;
            if trimmed.elapsed() > TRIM_INTERVAL {
                trimmed = Instant::now();
                self.trim()?;
            }
        }
        Ok(())
    }

    fn mirror(&mut self) -> &mut Mirror {
        self.mirror.as_mut().expect("there is a copy after a subscription")
    }

    /// Queries the hosts in turn. A rejection says more than a host that is down.
    fn subscribe(&mut self) -> anyhow::Result<Subscription> {
        let log = self.log;
        let venue = &self.log.venue;
        let mut hosts: Vec<_> =
            venue.watch.search().hosts.into_iter().map(|host| (None, host)).collect();
        if self.mirror.is_none() {
            // The stores may need all that any host has.
            for (oldest_seq, host) in &mut hosts {
                *oldest_seq = venue.acknowledge(host, None).map(|receipt| receipt.oldest_seq);
            }
            hosts.sort_by_key(|(oldest_seq, _)| oldest_seq.unwrap_or(u64::MAX));
        }
        let mut failure = None;
        for (oldest_seq, host) in hosts {
            let is_failing_over = failure.is_some() && self.followed_at.elapsed() < FAILOVER_MAX;
            if is_failing_over && venue.watch.is_silent(&host) {
                continue;
            }
            let source = Source { hosts: vec![host], key: venue.source.key.clone() };
            let subscribed = match &self.mirror {
                Some(mirror) => mirror.resume(&log.data, &source, log.delivery),
                None => self.receive(&source, oldest_seq),
            };
            match subscribed {
                Ok(subscription) => return Ok(subscription),
                Err(error) if failure.is_none() || rejection(&error).is_some() => {
                    failure = Some(error)
                }
                Err(_) => {}
            }
        }
        Err(failure.expect("the configuration has a host"))
    }

    /// Begins the copy. An earlier release does not report its `oldest_seq`.
    fn receive(
        &mut self,
        source: &Source,
        oldest_seq: Option<u64>,
    ) -> anyhow::Result<Subscription> {
        let start = StartAt::Before { seq: oldest_seq.unwrap_or(0) + 1 };
        let open = |start| {
            let request = Request { version: VERSION, start, files: false, log: None };
            Subscription::request(source, &request, self.log.delivery)
        };
        let mut subscription = match open(start) {
            Err(StreamError::Refused { refusal: Rejection::Behind, .. })
                if oldest_seq.is_none() =>
            {
                open(StartAt::Newest)
            }
            opened => opened,
        }?;
        self.adopt(Mirror::receive(&self.log.data, &mut subscription)?)?;
        Ok(subscription)
    }

    /// Lets the stores read the copy.
    fn adopt(&mut self, mirror: Mirror) -> anyhow::Result<()> {
        let log = self.log;
        let partition = mirror.tail().partition;
        let readers = mirror.readers();
        if let Some(expected) = log.expected_partition.filter(|it| *it != partition) {
            let fix = format!("correct its hosts, and delete the copy in {}", log.data.display());
            bail!(WrongHosts(format!(
                "the hosts of partition {expected} have the log of partition {partition}\n  fix: {fix}"
            )));
        }
        pool_earlier_snapshots(&log.data, &readers)?;
        let snapshots = SnapshotPool::open(&log.data, partition, log.data_bytes_max)
            .with_context(|| log.data.display().to_string())?;
        *lock(&log.identity) = Identity::read(&RealDisk, &log.data)?;
        self.mirror = Some(mirror);
        self.synced = Some(snapshots.newest());
        log.copy.get_or_init(|| OpenCopy { partition, readers, snapshots });
        Ok(())
    }

    fn trim(&mut self) -> anyhow::Result<()> {
        let Some(mirror) = &mut self.mirror else { return Ok(()) };
        let snapshots = &self.log.copy().snapshots;
        // The next start checks the log only from the newest snapshot on.
        if self.synced.replace(snapshots.newest()) != self.synced {
            mirror.sync()?;
        }
        let trimmed = snapshots.trim(mirror.tail())?;
        mirror.release(trimmed.released_seq);
        if trimmed.is_full {
            bail!(
                "{}: the copy of the log is full, and no store makes progress\n  fix: repair the \
                 stores, raise data_mib or free disk space",
                self.log.data.display()
            );
        }
        Ok(())
    }

    fn explained(&self, error: &anyhow::Error) -> String {
        match rejection(error) {
            Some(Rejection::Behind) if self.mirror.is_some() => format!(
                "the venue no longer has the commands after {}\n  fix: if no host has them, stop the \
                 recorder and run `portcullis-records skip-gap`",
                self.log.end_seq()
            ),
            Some(_) if is_obsolete(error) => format!(
                "the venue's log does not continue the copy, which ends at command {}\n  fix: after \
                 a restore or truncation, stop the recorder and run `portcullis-records rewind`",
                self.log.end_seq()
            ),
            _ if StreamError::is_passing(error) => format!("the venue is unreachable: {error:#}"),
            _ => format!("{error:#}"),
        }
    }
}

fn existing(data: &Path) -> anyhow::Result<Option<Mirror>> {
    let log = if is_unfinished(data)? { None } else { log_in(data)? };
    let Some((partition, _)) = log else { return Ok(None) };
    let newest = StartPoints::read(data, partition)?.0.pop();
    Mirror::open(data, newest.map_or(Tail::genesis(partition), |point| point.tail)).map(Some)
}

/// Earlier versions kept snapshots for each store.
fn pool_earlier_snapshots(data: &Path, readers: &JournalReaders) -> anyhow::Result<()> {
    let Ok(stores) = std::fs::read_dir(data.join("stores")) else { return Ok(()) };
    std::fs::create_dir_all(data.join("snapshots"))?;
    for store in stores {
        let snapshots = Snapshots::on(RealDisk, &store?.path());
        for path in snapshots.list()? {
            // Some of them have a wrong position.
            let is_usable = |tail| matches!(readers.at(tail).next_batch(), Ok(Some(_)));
            match path.file_name().filter(|_| snapshots.position(&path).is_ok_and(is_usable)) {
                Some(name) => std::fs::rename(&path, data.join("snapshots").join(name))?,
                None => std::fs::remove_file(&path)?,
            }
        }
    }
    Ok(())
}

fn rejection(error: &anyhow::Error) -> Option<&Rejection> {
    match error.downcast_ref() {
        Some(StreamError::Refused { refusal: rejection, .. }) => Some(rejection),
        _ => None,
    }
}

/// Whether the venue has the same log, but cannot continue this copy of it.
pub(crate) fn is_obsolete(error: &anyhow::Error) -> bool {
    match rejection(error) {
        Some(Rejection::Identity { venue, copy, .. }) => venue.id == copy.id,
        other => matches!(other, Some(Rejection::Behind | Rejection::OtherLog { .. })),
    }
}

/// What to do about a copy that cannot be read.
pub(crate) fn cache_fix(log: &Log) -> String {
    let data = log.data.display();
    format!(
        "stop the recorder, and move journal/ and snapshots/ out of {data}; it copies them again"
    )
}
