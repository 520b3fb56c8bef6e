//! A host of a cluster: how it gets its data, and how it follows until it leads.
//!
//! The first host begins the cluster with `--first-host`, from an empty directory or from the data
//! of a single host. Every other one begins empty: it copies the data of the most advanced host and
//! makes itself known, and the leader lets it take part. A host that has lost its disk does the same.

use crate::server::config::{Cluster as Table, Config};
use anyhow::{Context, bail};
use cluster::network::TcpNetwork;
use cluster::old_batches::FromLogStream;
use cluster::{Replica, Settings, network};
use engine::log::RULES_VERSION;
use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use storage::journal::{Durability, Journal};
use storage::log_stream::StartAt;
use storage::log_stream::copy::{
    begin_receiving, finish_receiving, is_unfinished, log_in, receive_files, receive_until,
};
use storage::log_stream::entrance::Entrance;
use storage::log_stream::subscription::{Source, Subscription, status_of};
use storage::membership::members::Hello;
use storage::membership::vote_file::HostState;
use storage::membership::{Member, Part, Shared, Status, StoredVote};
use storage::truncation::retired_members;
use sys::host::boot;
use sys::tcp::encrypted::SharedKey;
use sys::{Doorbell, RealDisk};

/// Interval at which a host without data looks for the others.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// Ticks of an election's shortest time.
const ELECTION_TICKS: usize = 10;
/// Batches that a leader keeps in memory for slow hosts.
const KEPT_BYTES: usize = 64 << 20;

/// This host in its cluster, before its log is open.
pub(super) struct Host {
    table: Table,
    key: SharedKey,
    durability: Durability,
    /// `None`: it begins the cluster.
    vote: Option<StoredVote>,
}

/// Connections to the other hosts.
pub(super) struct Links {
    pub(super) entrance: Entrance,
    pub(super) shared: Arc<Shared>,
}

impl Host {
    /// Makes sure that `data` has the cluster's log. Waits for another host if it has none, until
    /// `stop` is set. `None`: the configuration has no cluster.
    ///
    /// # Errors
    /// The directory has a log that does not belong to the cluster, or cannot be written.
    pub(super) fn prepare(
        config: &Config,
        data: &Path,
        is_first: bool,
        stop: &AtomicBool,
        out: &mut impl Write,
    ) -> anyhow::Result<Option<Self>> {
        let (Some(table), Some(log_stream)) = (&config.cluster, &config.log_stream) else {
            if is_first {
                bail!("{}: --first-host needs a [cluster]", config.file);
            }
            return Ok(None);
        };
        let mut host = Self {
            table: table.clone(),
            key: config.log_stream_key(log_stream)?,
            durability: config.host.durability,
            vote: StoredVote::open(&RealDisk, data)?,
        };
        host.refuse_if_retired(data)?;
        if host.vote.is_some() && !is_unfinished(data)? {
            return Ok(Some(host));
        }
        if host.vote.is_none() && is_first {
            if let Some((name, status)) = host.most_advanced() {
                if retired_members(&RealDisk, data)?.contains(&status.id) {
                    bail!(
                        "host {name} still runs on the log from before the truncation\n  fix: stop \
                         the other hosts and move their data directories aside; keep this one"
                    );
                }
                bail!(
                    "host {name} belongs to a cluster already. Start this one without --first-host \
                     and with an empty data directory"
                );
            }
            return Ok(Some(host));
        }
        if host.vote.is_none() && !is_unfinished(data)? && log_in(data)?.is_some() {
            bail!(
                "{}: this log belongs to no cluster. To begin a cluster with it, add --first-host. To \
                 join one, use an empty data directory",
                data.display()
            );
        }
        host.copy_data(data, stop, out)?;
        Ok(Some(host))
    }

    pub(super) fn is_founder(&self) -> bool {
        self.vote.is_none()
    }

    /// Gets everything from the most advanced host.
    fn copy_data(
        &mut self,
        data: &Path,
        stop: &AtomicBool,
        out: &mut impl Write,
    ) -> anyhow::Result<()> {
        writeln!(out, "waiting for a host of the cluster")?;
        while !stop.load(Ordering::Relaxed) {
            if let Some((name, status)) = self.most_advanced() {
                writeln!(out, "copying the data of host {name}")?;
                match self.copy_from(&name, status, data) {
                    Ok(()) => return Ok(()),
                    Err(error) => tracing::warn!("cluster: {error:#}. Trying again"),
                }
            }
            std::thread::sleep(LOOK_EVERY);
        }
        bail!("stopped before another host was found")
    }

    fn copy_from(&mut self, name: &str, status: Status, data: &Path) -> anyhow::Result<()> {
        let hosts = vec![self.table.hosts[name].clone()];
        let source = Source { hosts, key: self.key.clone() };
        let mut subscription = Subscription::open(&source, StartAt::Newest, true)?;
        begin_receiving(data)?;
        receive_files(data, &mut subscription)?;
        // From the mark on it knows the numbers of the batches.
        receive_until(status.mark.1, data, &mut subscription)?;
        // Who takes part may have changed before the snapshot that was copied.
        let status = status_of(&self.table.hosts[name], &self.key)?.unwrap_or(status);
        let before = self.vote.as_ref().map(|vote| &vote.state);
        let state = HostState::with_copy(before, new_id(), status);
        self.vote = Some(StoredVote::create(&RealDisk, data, state)?);
        Ok(finish_receiving(data)?)
    }

    /// Refuses to start if another host has replaced this host's whole cluster, as after `journal
    /// truncate`. The old members could otherwise elect a leader and continue the old log.
    fn refuse_if_retired(&self, data: &Path) -> anyhow::Result<()> {
        let Some(StoredVote { state, .. }) = &self.vote else { return Ok(()) };
        let is_known = |id: &u64| *id == state.id || state.members.iter().any(|m| m.id == *id);
        for (name, status) in self.statuses() {
            if status.removed.iter().any(is_known)
                && !status.members.iter().any(|m| is_known(&m.id))
            {
                bail!(
                    "{}: host {name} has truncated the log, or replaced all members that this host \
                     knows\n  fix: move this data directory aside and start with an empty one",
                    data.display()
                );
            }
        }
        Ok(())
    }

    /// The other host that has committed most, as far as they can be reached.
    fn most_advanced(&self) -> Option<(String, Status)> {
        let mut known = self.statuses();
        let removed: Vec<u64> = known.iter().flat_map(|(_, s)| &s.removed).copied().collect();
        known.retain(|(_, status)| !removed.contains(&status.id));
        known.into_iter().max_by_key(|(_, status)| status.committed)
    }

    /// Name and status of the other hosts that can be reached.
    fn statuses(&self) -> Vec<(String, Status)> {
        let others = self.table.hosts.iter().filter(|(name, _)| **name != self.table.name);
        let known = others.filter_map(|(name, address)| {
            Some((name.clone(), status_of(address, &self.key).ok()??))
        });
        known.collect()
    }

    /// Opens the replicated log. Also returns the number of the batch at which the shadow engine
    /// begins.
    ///
    /// # Errors
    /// The log and the vote file do not belong together, or cannot be written.
    pub(super) fn open_log(
        self,
        data: &Path,
        journal: Journal,
        begun_batch: Option<u64>,
        bell: Doorbell,
    ) -> anyhow::Result<(Replica, u64, Links)> {
        let Self { table, key, durability, vote } = self;
        let address = table.hosts[&table.name].clone();
        let mut vote = match vote {
            Some(vote) => vote,
            None => {
                let (id, name) = (new_id(), table.name.clone());
                let member = Member { id, name, address: address.clone(), part: Part::Voter };
                let state = HostState {
                    id,
                    term: 0,
                    vote: 0,
                    mark: (1, journal.tail().next_seq),
                    members: vec![member],
                    members_at: 1,
                    removed: retired_members(&RealDisk, data)?,
                    boot: String::new(),
                };
                StoredVote::create(&RealDisk, data, state).context("cannot begin a cluster")?
            }
        };
        let is_process = durability != Durability::Disk;
        if vote.begin_life(&boot(), is_process, new_id()).context("cannot write cluster.vote")? {
            tracing::warn!(
                "cluster: this machine has lost power, and with durability `process` this host may \
                 have forgotten what it had confirmed. It takes part again once the others have a \
                 leader"
            );
        }
        let shared = Arc::<Shared>::default();
        let (id, name, rules) = (vote.state.id, table.name.clone(), RULES_VERSION);
        let own = Hello { id, name, address, rules, reads_answers: true };
        let (network, entrance) = TcpNetwork::new(own, key.clone(), bell, Arc::clone(&shared))?;
        let others = table.hosts.iter().filter(|(name, _)| **name != table.name);
        let hosts = others.map(|(_, address)| address.clone()).collect();
        let settings = Settings {
            kept_bytes: KEPT_BYTES,
            tick_ns: table.election_ms * 1_000_000 / ELECTION_TICKS as u64,
            election_ticks: ELECTION_TICKS,
            rules,
        };
        let network: Box<dyn network::Network> = Box::new(network);
        let old = Box::new(FromLogStream::new(Source { hosts, key }));
        let (replica, batch) =
            Replica::open(journal, vote, begun_batch, network, old, Arc::clone(&shared), settings)?;
        Ok((replica, batch, Links { entrance, shared }))
    }
}

/// A random number that no other data directory has.
fn new_id() -> u64 {
    RandomState::new().hash_one(std::process::id()) >> 1 | 1
}
