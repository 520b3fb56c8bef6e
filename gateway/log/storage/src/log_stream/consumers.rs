//! Named consumers: the venue keeps what they have not acknowledged, up to a size.
//!
//! A consumer acknowledges to any host. The hosts of a cluster exchange their tables, and the newer
//! entry wins. The table is not in the log, so a read-only key is enough and trading never waits.
//! An outdated entry only retains more. Next: `../retention.rs`.

use crate::derived::snapshot_interval::SnapshotInterval;
use crate::identity::Identity;
use crate::log_stream::messages::Kind;
use crate::retention::{RetentionLimit, StartPoints};
use crate::truncation::files;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use sys::RealDisk;
use sys::tcp::encrypted::{SharedKey, Timeouts, connect_within};
use sys::threads::clock::utc_now_ns;
use sys::timeouts::with_slack;

const FILE: &str = "consumers.json";
const NAMES_MAX: usize = 64;
const NAME_BYTES_MAX: usize = 64;
/// Snapshots that the venue keeps for itself.
const OWN_SNAPSHOTS: usize = 2;
/// A consumer acknowledges every second, and counts as disconnected after this time.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// Time for one round trip to a host.
const TIMEOUT: Duration = Duration::from_secs(1);

/// What a consumer reports to the venue.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Acknowledgement {
    /// Letters, digits, `-`, `_` and `.`.
    pub name: String,
    /// Tells two processes with the same name apart.
    pub instance: u64,
    /// The log that it follows.
    pub log: Option<Identity>,
    /// The last command that it no longer needs; `None`: unchanged.
    pub seq: Option<u64>,
}

/// A host's response.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Receipt {
    /// The last command before the host's oldest start point.
    pub oldest_seq: u64,
    /// Its last committed command.
    pub committed_seq: u64,
    /// False for a host of a cluster that knows no leader: its log may be stale.
    pub has_leader: bool,
    /// Why the acknowledgement was not accepted.
    pub rejection: Option<String>,
}

/// The content of a `Consumers` message to a venue.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum ConsumerRequest {
    Acknowledge(Acknowledgement),
    /// From another host of the cluster.
    Merge(Table),
}

type Table = BTreeMap<String, Entry>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Entry {
    instance: u64,
    log: Option<Identity>,
    seq: Option<u64>,
    updated_ns: u64,
    /// The entry stays, so that another host's table does not bring the consumer back.
    is_removed: bool,
    /// When this host has learnt of the last update. `updated_ns` can be from a wrong clock.
    #[serde(skip)]
    heard: Option<Instant>,
}

impl Entry {
    fn is_connected(&self) -> bool {
        !self.is_removed && self.heard.is_some_and(|at| at.elapsed() < with_slack(SILENCE_MAX))
    }

    /// A position in another timeline may lie beyond the fork.
    fn seq_in(&self, log: Option<Identity>) -> Option<u64> {
        self.seq.filter(|_| self.log == log)
    }

    fn touch(&mut self) {
        self.updated_ns = utc_now_ns().max(self.updated_ns + 1);
        self.heard = Some(Instant::now());
    }
}

/// A consumer as this host sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ConsumerStatus {
    /// Its name.
    pub name: String,
    /// The last acknowledged command; `None`: unknown, so everything is retained.
    pub seq: Option<u64>,
    /// Log and snapshots that this host keeps only for it.
    pub retained_bytes: u64,
    /// The configured limit, or less on a nearly full disk.
    pub retained_bytes_max: u64,
    /// It has acknowledged within the last seconds.
    pub connected: bool,
    /// This host no longer has a start point for it.
    pub lost: bool,
}

/// The consumers of one host.
pub struct Consumers {
    data: PathBuf,
    partition: u32,
    limit: RetentionLimit,
    table: Mutex<Table>,
    /// The table in the file.
    saved: Mutex<Table>,
}

impl Consumers {
    /// Reads the table in the data directory.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn open(data: &Path, partition: u32, limit: RetentionLimit) -> io::Result<Self> {
        let path = data.join(FILE);
        let damaged = |_| {
            let fix = "remove it; running consumers register again";
            io::Error::other(format!("{}: damaged\n  fix: {fix}", path.display()))
        };
        let mut table = Table::new();
        if let Some(json) = files::read(&RealDisk, &path)? {
            merge(&mut table, serde_json::from_slice(&json).map_err(damaged)?);
        }
        let saved = Mutex::new(table.clone());
        let table = Mutex::new(table);
        Ok(Self { data: data.to_owned(), partition, limit, table, saved })
    }

    /// Makes the venue that will start in `data` retain its log for this consumer.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn register_in(data: &Path, name: &str) -> io::Result<()> {
        let table = Table::from([(name.to_owned(), Entry::default())]);
        files::write(&RealDisk, &data.join(FILE), &serde_json::to_vec(&table)?)
    }

    /// Whether a consumer may have this name.
    pub fn is_name(name: &str) -> bool {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_allowed)
    }

    /// The last command that the log may delete; `None`: no consumer needs any of it.
    ///
    /// # Errors
    /// The data directory cannot be read.
    pub fn released_seq(&self) -> io::Result<Option<u64>> {
        let log = Identity::read(&RealDisk, &self.data)?;
        let needed = |entry: &Entry| (!entry.is_removed).then(|| entry.seq_in(log).unwrap_or(0));
        let Some(seq) = self.table().values().filter_map(needed).min() else { return Ok(None) };
        let (points, own, bytes_max) = self.survey()?;
        let kept = points.earliest_within(points.index_for(seq).unwrap_or(0), own, bytes_max);
        Ok(points.0.get(kept).map(|point| point.seq()))
    }

    /// All consumers.
    ///
    /// # Errors
    /// The data directory cannot be read.
    pub fn statuses(&self) -> io::Result<Vec<ConsumerStatus>> {
        let mut table = self.table().clone();
        table.retain(|_, entry| !entry.is_removed);
        if table.is_empty() {
            return Ok(Vec::new());
        }
        let log = Identity::read(&RealDisk, &self.data)?;
        let (points, own, retained_bytes_max) = self.survey()?;
        let status = |(name, entry): (String, Entry)| {
            let seq = entry.seq_in(log);
            let start = seq.map_or(Some(0), |seq| points.index_for(seq));
            ConsumerStatus {
                name,
                seq,
                retained_bytes: points.bytes_between(start.unwrap_or(0), own),
                retained_bytes_max,
                connected: entry.is_connected(),
                lost: start.is_none(),
            }
        };
        Ok(table.into_iter().map(status).collect())
    }

    /// Stops retaining the log for a consumer, until it acknowledges again. `false`: unknown name.
    ///
    /// # Errors
    /// The table cannot be saved.
    pub fn remove(&self, name: &str) -> io::Result<bool> {
        match self.table().get_mut(name) {
            Some(entry) if entry.is_removed => {}
            Some(entry) => {
                entry.is_removed = true;
                entry.seq = None;
                entry.touch();
            }
            None => return Ok(false),
        }
        self.save().map(|()| true)
    }

    /// Writes the table if it has changed.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn save(&self) -> io::Result<()> {
        let mut saved = self.saved.lock().unwrap_or_else(PoisonError::into_inner);
        let table = self.table().clone();
        if *saved != table {
            files::write(&RealDisk, &self.data.join(FILE), &serde_json::to_vec(&table)?)?;
            *saved = table;
        }
        Ok(())
    }

    /// Sends the table to another host of the cluster.
    ///
    /// # Errors
    /// It cannot be reached, or runs an earlier release.
    pub fn share_with(&self, host: &str, key: &SharedKey) -> io::Result<()> {
        let table = self.table().clone();
        if table.is_empty() {
            return Ok(());
        }
        call::<Receipt>(host, key, Kind::Consumers, &ConsumerRequest::Merge(table)).map(drop)
    }

    /// Applies a request. Returns the oldest sequence and the rejection for its [`Receipt`].
    pub(super) fn on_request(&self, request: ConsumerRequest) -> io::Result<(u64, Option<String>)> {
        let before = self.table().clone();
        let rejection = match request {
            ConsumerRequest::Acknowledge(acknowledgement) => {
                self.acknowledge(acknowledgement, Identity::read(&RealDisk, &self.data)?).err()
            }
            ConsumerRequest::Merge(table) => {
                merge(&mut self.table(), table);
                None
            }
        };
        // A position that moves forward can wait for the periodic save.
        let is_urgent = |(name, new): (&String, &Entry)| {
            before.get(name).is_none_or(|old| old.is_removed != new.is_removed || new.seq < old.seq)
        };
        if self.table().iter().any(is_urgent) {
            self.save()?;
        }
        let points = StartPoints::read(&self.data, self.partition)?;
        Ok((points.0.first().map_or(0, |point| point.seq()), rejection))
    }

    fn acknowledge(&self, new: Acknowledgement, log: Option<Identity>) -> Result<(), String> {
        let name = new.name;
        if !Self::is_name(&name) {
            return Err(format!("{name:?} is not a consumer name"));
        }
        if new.log.zip(log).is_some_and(|(its, own)| its.id != own.id) {
            return Err("the consumer follows another log".into());
        }
        let mut table = self.table();
        if table.len() >= NAMES_MAX && !table.contains_key(&name) {
            table.retain(|_, entry| !entry.is_removed);
            if table.len() >= NAMES_MAX {
                return Err(format!("the venue has {NAMES_MAX} consumers already; remove one"));
            }
        }
        let entry = table.entry(name.clone()).or_default();
        if entry.is_connected() && entry.instance != new.instance {
            return Err(format!("another running consumer has the name {name}; choose another"));
        }
        if new.seq.is_some() {
            entry.log = new.log;
            entry.seq = new.seq;
        }
        entry.instance = new.instance;
        entry.is_removed = false;
        entry.touch();
        Ok(())
    }

    /// The start points, the index of the oldest that the venue keeps for itself, and the limit.
    fn survey(&self) -> io::Result<(StartPoints, usize, u64)> {
        let points = StartPoints::read(&self.data, self.partition)?;
        let own = points.0.len().saturating_sub(OWN_SNAPSHOTS);
        // The log must be able to grow for two intervals, and a large state has longer ones.
        let longer_bytes =
            points.proportional_log_bytes().saturating_sub(SnapshotInterval::DEFAULT.log_bytes);
        let free_bytes_min = self.limit.free_bytes_min.saturating_add(2 * longer_bytes);
        let limit = RetentionLimit { free_bytes_min, ..self.limit };
        let bytes_max = limit.bytes(&self.data, points.bytes_between(0, own))?;
        Ok((points, own, bytes_max))
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn merge(own: &mut Table, other: Table) {
    for (name, entry) in other {
        if own.get(&name).is_none_or(|known| known.updated_ns < entry.updated_ns) {
            // A consumer that a restore has registered was never there.
            let heard = (entry.updated_ns != 0).then(Instant::now);
            own.insert(name, Entry { heard, ..entry });
        }
    }
}

impl Acknowledgement {
    /// Sends it to one host.
    ///
    /// # Errors
    /// The host cannot be reached, or runs a release without named consumers.
    pub fn send(&self, host: &str, key: &SharedKey) -> io::Result<Receipt> {
        call(host, key, Kind::Consumers, &ConsumerRequest::Acknowledge(self.clone()))
    }
}

/// One request and its response, on a connection of their own.
pub(super) fn call<Response: DeserializeOwned>(
    host: &str,
    key: &SharedKey,
    kind: Kind,
    request: &impl Serialize,
) -> io::Result<Response> {
    let timeouts = Timeouts { tcp: with_slack(TIMEOUT), total: with_slack(2 * TIMEOUT) };
    let (mut sender, mut receiver) = connect_within(host, key, timeouts)?;
    sender.put(&[&[kind as u8], &serde_json::to_vec(request)?])?;
    sender.flush()?;
    match receiver.receive(with_slack(TIMEOUT))? {
        Some([first, json @ ..]) if *first == kind as u8 => Ok(serde_json::from_slice(json)?),
        _ => Err(io::ErrorKind::TimedOut.into()),
    }
}
