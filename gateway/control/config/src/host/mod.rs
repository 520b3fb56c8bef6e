//! Tables of this host: threads, addresses, sizes. They are not in the log, so each has its own.
//! This file has `[host]`.
//!
//! The comments of the keys are the reference: `scripts/tools/configuration-reference` copies them.

mod cluster;
mod feed;
mod fix_market_data;
mod order_entry;

pub use self::feed::Feed;
pub use cluster::{Cluster, LogStream};
pub use fix_market_data::FixMarketData;
pub(crate) use order_entry::timestamp_tolerance_s;
pub use order_entry::{Fix, Sbe, Tls};

use crate::{Config, ConfigError};
use app::post::HttpPost;
use net::TransportKind;
use serde::Deserialize;
use std::net::SocketAddr;
use std::path::PathBuf;
use storage::derived::snapshot_interval::SnapshotInterval;
use storage::journal::Durability;

/// `[host]`. In the three keys of snapshots, `"auto"` is [`SnapshotInterval::AUTO`].
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Host {
    /// Data directory: journal, snapshots, message stores, feed history. One process at a time.
    pub data: PathBuf,
    /// Location of the key that encrypts HMAC secrets in the log. Without it, commands cannot set
    /// any.
    ///
    /// Default: none.
    /// Range: 32 characters or more.
    /// See docs/configuration.md#secrets and docs/administration.md#credentials.
    pub secrets_key: Option<String>,
    /// When a command counts as committed.
    pub durability: Durability,
    /// Size of the journal files of a new log. An existing or copied log keeps its own.
    ///
    /// Default: 65536.
    /// Range: a power of two, 128 to 65536.
    #[serde(default = "segment_kib")]
    pub segment_kib: u32,
    /// Allocate the first three journal files of a new log in the background at start, as a cluster
    /// always does. Otherwise they are allocated in steps as the log grows, which with `disk` can
    /// delay commits.
    ///
    /// Default: false.
    /// See docs/wire/journal.md#reused-files.
    #[serde(default)]
    pub preallocate_log: bool,
    /// Size of the FIX message log.
    ///
    /// Default: 128.
    /// Range: 1 or more.
    /// See docs/fix/sessions.md#message-log.
    #[serde(default = "message_log_mib")]
    pub message_log_mib: std::num::NonZeroU32,
    /// How connections are read and written; `auto` uses io_uring where the host allows it, and
    /// `xdp` bypasses the kernel.
    ///
    /// Default: `auto`.
    /// See docs/xdp.md.
    #[serde(default = "transport")]
    pub transport: Transport,
    /// `fused`: gateway and engine share a thread; `split`: each has its own; `auto`: fused on one
    /// or two physical cores, or under a CPU quota below three; see also `dedicated`.
    ///
    /// Default: `auto`.
    #[serde(default = "placement")]
    pub placement: Placement,
    /// `auto`: idle hot threads spin briefly, or longer if they are pinned, then sleep; `poll`:
    /// busy polling, which takes a core for each.
    ///
    /// Default: `auto`.
    /// See docs/transports.md#busy-polling.
    #[serde(default)]
    pub waiting: WaitingMode,
    /// Unless it is `off`, the kernel's timestamps decide time priority. `software` and `hardware`
    /// also add the stage `receive` to `stage_times`.
    ///
    /// Default: the kernel's where they work, without that stage.
    /// See docs/transports.md#stage-times.
    pub receive_timestamps: Option<ReceiveTimestamps>,
    /// Threads that serve order entry. They share the addresses, and the kernel gives each
    /// connection to one of them. More than one need `split`, and a core each.
    ///
    /// Default: 1, or as `dedicated` chooses.
    /// Range: 1 to 16.
    pub gateways: Option<u16>,
    /// The venue has the host to itself: choose the threads and their cores from the topology.
    /// `placement` and `gateways` constrain the choice; `gateway_core` and `engine_core` conflict
    /// with it.
    ///
    /// Default: false.
    /// See docs/transports.md#pinning.
    #[serde(default)]
    pub dedicated: bool,
    /// Core of the gateway thread, and of everything hot with `fused`. For several gateways a list:
    /// `[1, 2, 3]`.
    ///
    /// Default: not pinned.
    pub gateway_core: Option<Cores>,
    /// Core of the engine thread. Pin only if every hot thread has its own core.
    ///
    /// Default: not pinned.
    pub engine_core: Option<usize>,
    /// Snapshot interval in commands, which roughly bounds the replay at startup; 0: no snapshots,
    /// regardless of `snapshot_events` and `snapshot_log_mib`.
    ///
    /// Type: a number, or `auto`.
    /// Default: `auto`.
    /// See docs/backup.md#snapshot-interval.
    #[serde(default = "automatic", deserialize_with = "number_or_auto")]
    pub snapshot_commands: u64,
    /// A snapshot is also due after this many events (reports and feed messages); 0: no limit.
    ///
    /// Type: a number, or `auto`.
    /// Default: `auto`.
    #[serde(default = "automatic", deserialize_with = "number_or_auto")]
    pub snapshot_events: u64,
    /// A snapshot is also due after this much log. A batch takes at least 512 bytes; 0: no limit.
    ///
    /// Type: a number, or `auto`.
    /// Default: `auto`.
    #[serde(default = "automatic", deserialize_with = "number_or_auto")]
    pub snapshot_log_mib: u64,
    /// Shared write budget of snapshots and the zeros of new journal files; 0: no limit.
    ///
    /// Default: 32.
    /// See docs/backup.md#background-writes.
    #[serde(default = "background_mib_per_s")]
    pub background_mib_per_s: u32,
    /// Newest messages of each session that can be resent, about 60 bytes each. Older ones are
    /// deleted after a snapshot, at a start and on a low disk; 0: all are kept.
    ///
    /// Default: 10000000.
    /// Range: 0, or 1024 and more.
    #[serde(default = "messages_kept")]
    pub messages_kept: u64,
    /// With less free space, new orders and replaces are rejected; cancels are accepted.
    ///
    /// Default: 256.
    #[serde(default = "disk_reserve_mib")]
    pub disk_reserve_mib: u64,
    /// Commit timeout: after it, the venue stops reading from clients, and the leader of a cluster
    /// hands over.
    ///
    /// Default: 1000.
    /// See docs/cluster.md#fit-to-lead.
    #[serde(default = "stall_ms")]
    pub stall_ms: u64,
    /// HTTP address for health checks and metrics: `/ready`, `/live`, `/metrics` and `/timings`.
    ///
    /// Default: none.
    /// See docs/monitoring.md#health-checks.
    pub ready: Option<SocketAddr>,
    /// Record request latency by stage, for `portcullis operate timings`.
    ///
    /// Default: true.
    /// See docs/transports.md#stage-times.
    #[serde(default = "stage_times")]
    pub stage_times: bool,
    /// Address of an OpenTelemetry collector, which gets traces of some orders.
    ///
    /// Default: none.
    /// Example: `http://…`.
    /// See docs/monitoring.md#traces.
    pub traces: Option<String>,
    /// Sampling rate: one in this many orders is traced.
    ///
    /// Default: 1000.
    #[serde(default = "traces_one_in")]
    pub traces_one_in: u32,
    /// Lock all memory at startup, so that none is swapped out. All of `[limits]` becomes resident:
    /// 1 GiB for the demo. Page faults are avoided without it.
    ///
    /// Default: false.
    /// See docs/memory.md.
    #[serde(default)]
    pub lock_memory: bool,
    /// Addresses and networks of load balancers that send a PROXY protocol header.
    ///
    /// Default: none.
    /// See docs/transports.md#load-balancers.
    #[serde(default)]
    pub trusted_proxies: Vec<String>,
}

fn transport() -> Transport {
    Transport::Auto
}

fn placement() -> Placement {
    Placement::Auto
}

/// A core, or several.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(untagged, expecting = "expected the number of a core, or a list of them")]
pub enum Cores {
    /// Of the first thread.
    One(usize),
    /// Of each thread, in order.
    Each(Vec<usize>),
}

impl Cores {
    /// All of them.
    pub fn all(&self) -> &[usize] {
        match self {
            Self::One(core) => std::slice::from_ref(core),
            Self::Each(cores) => cores,
        }
    }
}

fn automatic() -> u64 {
    SnapshotInterval::AUTO
}

fn number_or_auto<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    match toml::Value::deserialize(deserializer)? {
        toml::Value::Integer(number @ 0..) => Ok(number as u64),
        toml::Value::String(word) if word == "auto" => Ok(SnapshotInterval::AUTO),
        other => Err(serde::de::Error::custom(format!(
            "expected a whole number from 0, or \"auto\", but found {other}"
        ))),
    }
}

/// A quarter of what a gp3 volume takes by default.
fn background_mib_per_s() -> u32 {
    32
}

fn messages_kept() -> u64 {
    storage::derived::message_store::MESSAGES_KEPT_DEFAULT
}

fn disk_reserve_mib() -> u64 {
    256
}

fn stage_times() -> bool {
    true
}

fn traces_one_in() -> u32 {
    1000
}

fn stall_ms() -> u64 {
    1000
}

fn message_log_mib() -> std::num::NonZeroU32 {
    const { std::num::NonZeroU32::new(128).unwrap() }
}

fn segment_kib() -> u32 {
    (storage::journal::SEGMENT_BYTES >> 10) as u32
}

impl Host {
    /// `gateways`, or its default. The plan of a dedicated host may still raise that.
    pub fn gateway_count(&self) -> u16 {
        self.gateways.unwrap_or(1)
    }

    /// `snapshot_log_mib`, or its automatic value for a small state.
    pub fn usual_snapshot_log_mib(&self) -> u64 {
        match self.snapshot_log_mib {
            SnapshotInterval::AUTO => SnapshotInterval::DEFAULT.log_bytes >> 20,
            mib => mib,
        }
    }

    /// Core of a gateway, from 0; `None`: the thread is not pinned.
    pub fn core_of_gateway(&self, at: usize) -> Option<usize> {
        self.gateway_core.as_ref()?.all().get(at).copied()
    }

    /// Where traces are sent.
    pub fn traces(&self) -> Option<HttpPost> {
        let collector = self.traces.as_ref()?;
        Some(HttpPost::to(format!("{}/v1/traces", collector.trim_end_matches('/'))))
    }
}

/// Kernel interface for client connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Transport {
    /// io_uring if available, otherwise mio.
    Auto,
    /// io_uring; fails if unavailable.
    Uring,
    /// Sockets and epoll.
    Mio,
    /// A user-space TCP stack over AF_XDP; needs privileges.
    Xdp,
}

impl From<Transport> for TransportKind {
    fn from(transport: Transport) -> Self {
        match transport {
            Transport::Auto => Self::Auto,
            Transport::Uring => Self::Uring,
            Transport::Mio => Self::Mio,
            Transport::Xdp => Self::Xdp,
        }
    }
}

/// Placement of the hot threads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Placement {
    /// Fused with one or two available cores, otherwise split. A dedicated host splits from eight.
    Auto,
    /// Gateway, engine and publisher on one thread.
    Fused,
    /// The engine runs on a dedicated thread.
    Split,
}

/// What hot threads do without work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum WaitingMode {
    /// Spin or yield briefly, then sleep.
    #[default]
    Auto,
    /// Never sleep, and poll the network card.
    Poll,
}

/// Who records when packets arrive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ReceiveTimestamps {
    /// Nobody.
    #[default]
    Off,
    /// The kernel.
    Software,
    /// The network card.
    Hardware,
}

impl Config {
    /// `host.trusted_proxies`.
    pub fn trusted_proxies(&self) -> Result<Vec<ipnet::IpNet>, ConfigError> {
        let all =
            self.host.trusted_proxies.iter().map(|text| admin::key_restrictions::network(text));
        let all: Result<_, _> = all.collect();
        all.map_err(|[problem, fix]| self.error("host.trusted_proxies", problem, &fix))
    }
}
