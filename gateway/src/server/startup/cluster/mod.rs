//! A host of a cluster: how it gets its data, and how its replica is opened.
//!
//! Next: `checks.rs` (whether a directory may be used), `joining.rs` (a host without data),
//! `probes.rs` (what it learns about the others), `fence.rs` (a leader that was replaced).

mod checks;
pub(super) mod fence;
mod joining;
mod probes;

use anyhow::{Context, anyhow, ensure};
use cluster::network::TcpNetwork;
use cluster::old_batches::FromLogStream;
use cluster::replica::FitnessLimits;
use cluster::{Replica, Settings, network};
use config::{Cluster as Table, Config};
use engine::log::RULES_VERSION;
use problems::ProblemKind;
use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::channel;
use std::time::Duration;
use storage::identity::{Identity, random_id};
use storage::journal::{Durability, Journal};
use storage::log_stream::copy::{is_unfinished, log_in};
use storage::log_stream::entrance::Entrance;
use storage::log_stream::status_link::status_of;
use storage::log_stream::subscription::Source;
use storage::membership::members::Hello;
use storage::membership::status::Fault;
use storage::membership::vote_file::HostState;
use storage::membership::{Member, Part, Shared, Status, StoredVote};
use storage::truncation::retired_members;
use sys::host::boot;
use sys::tcp::encrypted::SharedKey;
use sys::teardown::DeferredTeardown;
use sys::threads::clock::utc_now_ns;
use sys::threads::thread::spawn;
use sys::timeouts::with_slack;
use sys::{Doorbell, RealDisk};

/// A paused host accepts connections and never responds.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
/// An election timeout has at least this many ticks.
const ELECTION_TICKS_MIN: u64 = 10;

/// Ticks also pace heartbeats, joins and the election after a crash. A long election timeout must
/// not slow those down.
const TICK_MS_MAX: u64 = 15;
/// Batches that a leader keeps in memory for slow hosts.
const KEPT_BYTES: usize = 64 << 20;

/// This host in its cluster, before its log is open.
pub(super) struct Host {
    table: Table,
    key: SharedKey,
    read_keys: Vec<SharedKey>,
    durability: Durability,
    stall_ms: u64,
    /// `None`: it begins the cluster.
    vote: Option<StoredVote>,
}

/// Connections to the other hosts.
pub(super) struct Links {
    pub(super) entrance: Entrance,
    pub(super) shared: Arc<Shared>,
}

/// In a cluster, lets the other hosts notice a crash without waiting until memory is freed.
/// With AF_XDP, lets the clients notice it at all.
pub(super) fn defer_teardown(config: &Config) -> Option<DeferredTeardown> {
    // A preloaded network stack replaces pipes and `close`, and keeps its state in the memory that
    // the two processes would share.
    let is_needed = config.cluster.is_some() || config.bypass_address().is_some();
    if !is_needed || sys::preload::network_stack().is_some() {
        return None;
    }
    let warn = |error: &std::io::Error| {
        ProblemKind::SetupIsLimited.raise(
            "failover",
            format!(
                "cannot start the process portcullis-mem ({error}). A failover after a crash \
             takes about 100 ms longer per GiB of memory, and clients over AF_XDP get no reset"
            ),
        );
    };
    DeferredTeardown::start().inspect_err(warn).ok()
}

impl Host {
    /// Makes sure that `data` has the cluster's log, or that this host may found the cluster. Waits for
    /// other hosts until `stop` is set. `None`: the configuration has no cluster.
    ///
    /// # Errors
    /// The directory does not belong to this host of this cluster, or cannot be written.
    pub(super) fn prepare(
        config: &Config,
        data: &Path,
        is_first: bool,
        stop: &AtomicBool,
        out: &mut impl Write,
    ) -> anyhow::Result<Option<Self>> {
        let vote = StoredVote::open(&RealDisk, data)?;
        let path = data.display();
        let missing_journal = super::missing_journal::describe(data)?;
        let (Some(table), Some(log_stream)) = (&config.cluster, &config.log_stream) else {
            ensure!(
                vote.is_none(),
                "{path}: this data directory belongs to a cluster; served alone, it would be a \
                 second venue\n  fix: add [cluster]. If the cluster is gone for good, run \
                 `portcullis cluster recover {path}`"
            );
            missing_journal.map_or(Ok(()), |error| Err(anyhow!(error)))?;
            Identity::read_or_assign(&RealDisk, data, random_id())?;
            super::new_log::end_request(data)?;
            return Ok(None);
        };
        let address = &table.hosts[&table.name];
        let port = log_stream.listen.port();
        if !address.ends_with(&format!(":{port}")) {
            ProblemKind::SetupIsLimited.raise("cluster.hosts", format!("cluster: the others will connect to this host at {address}, but it listens on port \
                 {port}. Unless that is forwarded, correct cluster.hosts or log_stream.listen"));
        }
        let key = config.log_stream_key(log_stream)?;
        let durability = config.host.durability;
        let stall_ms = config.host.stall_ms;
        let read_keys = config.read_keys(log_stream)?;
        let mut host = Self { table: table.clone(), key, read_keys, durability, stall_ms, vote };
        let is_member = host.vote.is_some();
        let is_whole = !is_unfinished(data)?;
        let missing_journal = if is_whole { missing_journal } else { None };
        match (&missing_journal, &mut host.vote) {
            // It must not vote again as the member that has forgotten what it had confirmed.
            (Some(_), Some(vote)) => _ = vote.state.fault.get_or_insert(Fault::RolledBack),
            (Some(error), None) => ensure!(!is_first, "{error}"),
            (None, _) => {}
        }
        // Its other files stay until it has found a host to copy.
        let is_whole = is_whole && missing_journal.is_none();
        host.check_membership(data).with_context(|| path.to_string())?;
        if is_whole && !is_member && log_in(data)?.is_some() {
            host.check_founding(data, is_first).with_context(|| path.to_string())?;
        } else if !is_whole || !is_member {
            host.join(data, log_stream.listen, is_first && is_whole, stop, out)?;
        }
        Ok(Some(host))
    }

    /// Name and status of the other hosts that can be reached.
    fn statuses(&self) -> Vec<(String, Status)> {
        let (sender, statuses) = channel();
        for (name, address) in
            self.table.hosts.clone().into_iter().filter(|(name, _)| *name != self.table.name)
        {
            let sender = sender.clone();
            let key = self.key.clone();
            spawn("probe", move || {
                if let Ok(Some(status)) = status_of(&address, &key) {
                    let _ = sender.send((name, status));
                }
            });
        }
        drop(sender);
        let mut all: Vec<_> =
            std::iter::from_fn(|| statuses.recv_timeout(with_slack(STATUS_TIMEOUT)).ok()).collect();
        all.sort_by(|a, b| a.0.cmp(&b.0));
        all
    }

    /// Whether the machine went down while only its kernel had a part of the log.
    pub(super) fn has_lost_power(&self) -> bool {
        let last_boot = self.vote.as_ref().map_or("", |vote| &vote.state.boot);
        !last_boot.is_empty() && last_boot != boot()
    }

    pub(super) fn is_founder(&self) -> bool {
        self.vote.is_none()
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
        let Self { table, key, read_keys: _, durability, stall_ms, vote } = self;
        // The members of a cluster of an earlier version all derive the same id.
        let oldest =
            vote.as_ref().and_then(|vote| vote.state.members.iter().map(|member| member.id).min());
        let log =
            Some(Identity::read_or_assign(&RealDisk, data, oldest.unwrap_or_else(random_id))?);
        let address = table.hosts[&table.name].clone();
        let mut vote = match vote {
            Some(vote) => vote,
            None => {
                let id = random_id();
                let name = table.name.clone();
                let member = Member { id, name, address: address.clone(), part: Part::Voter };
                let state = HostState {
                    id,

                    mark: (1, journal.tail().next_seq),
                    members: vec![member],
                    members_at: 1,
                    removed: retired_members(&RealDisk, data)?,
                    ..HostState::default()
                };
                StoredVote::create(&RealDisk, data, state).context("cannot begin a cluster")?
            }
        };
        let is_process = durability != Durability::Disk;
        if vote.begin_life(&boot(), is_process, random_id()).context("cannot write cluster.vote")? {
            tracing::warn!(
                "cluster: this machine has lost power, and with durability `process` this host may \
                 have forgotten what it had confirmed. It rejoins once the others have a \
                 leader"
            );
        }
        let starts =
            vote.record_start(utc_now_ns(), random_id()).context("cannot write cluster.vote")?;
        let shared = Arc::<Shared>::default();
        let id = vote.state.id;
        let name = table.name.clone();
        let rules = RULES_VERSION;
        let own =
            Hello { id, name, address, rules, log, starts, time: 0, version: app::VERSION.into() };
        let (network, entrance) = TcpNetwork::new(own, key.clone(), bell, Arc::clone(&shared))?;
        let others = table.hosts.iter().filter(|(name, _)| **name != table.name);
        let hosts: Vec<String> = others.map(|(_, address)| address.clone()).collect();
        let election_ticks = table.election_ms.div_ceil(TICK_MS_MAX).max(ELECTION_TICKS_MIN);
        let settings = Settings {
            kept_bytes: KEPT_BYTES,
            tick_ns: table.election_ms * 1_000_000 / election_ticks,
            election_ticks: election_ticks as usize,
            rules,
        };
        let network: Box<dyn network::Network> = Box::new(network);
        let old = Box::new(FromLogStream::new(Source { hosts: hosts.clone(), key: key.clone() }));
        let (mut replica, batch) =
            Replica::open(journal, vote, begun_batch, network, old, Arc::clone(&shared), settings)?;
        replica.set_fitness_limits(FitnessLimits {
            stall_ns: stall_ms.saturating_mul(1_000_000),
            clock_skew_ns: table.clock_skew_ms * 1_000_000,
        });
        probes::start(Arc::clone(&shared), key, hosts, data.into());
        Ok((replica, batch, Links { entrance, shared }))
    }
}
