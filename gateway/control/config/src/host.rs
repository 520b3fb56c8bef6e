//! Tables of this host: threads, addresses, sizes. They are not in the log, so each host has its own.
//!
//! The comments of the keys are the reference: `scripts/tools/configuration-reference` copies them.

use crate::index::TableIndex;
use crate::{Config, ConfigError, is_name};
use acceptors::fix_market_data::Settings;
use acceptors::limits::ConnectionLimits;
use app::post::HttpPost;
use feed::channels::FeedTransport;
use net::TransportKind;
use sbe_schemas::internal::NS_PER_MS;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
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
    /// See docs/xdp.md.
    pub transport: Transport,
    /// `fused`: gateway and engine share a thread; `split`: each has its own; `auto`: fused on one
    /// or two physical cores, or under a CPU quota below three; see also `dedicated`.
    pub placement: Placement,
    /// `auto`: idle hot threads spin briefly, or longer if they are pinned, then sleep; `poll`:
    /// busy polling, which takes a core for each.
    ///
    /// Default: `auto`.
    /// See docs/transports.md#busy-polling.
    #[serde(default)]
    pub waiting: WaitingMode,
    /// Also record the time in the network stack.
    ///
    /// Default: `off`.
    /// See docs/transports.md#stage-times.
    #[serde(default)]
    pub receive_timestamps: ReceiveTimestamps,
    /// Threads that serve order entry. They share the addresses, and the kernel gives each
    /// connection to one of them. More than one need `split`, and a core each.
    ///
    /// Default: 1, or as `dedicated` chooses.
    /// Range: 1 to 16.
    #[serde(default = "gateways")]
    pub gateways: u16,
    /// The venue has the host to itself: choose the threads and their cores from the topology.
    /// `placement` and `gateways` constrain the choice; `gateway_core` and `engine_core` conflict
    /// with it.
    ///
    /// Default: false.
    /// See docs/transports.md#pinning.
    #[serde(default)]
    pub dedicated: bool,
    /// The host is dedicated, and neither the file nor an option has set `gateways`. Not a key.
    ///
    /// Only `startup::serve` and `serve_host` read it, on behalf of programs that call them.
    #[deprecated(note = "not a key: the startup code decides this")]
    #[serde(skip)]
    pub plans_gateways: bool,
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
    /// deleted after a snapshot; 0: all are kept.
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
    /// HTTP address for health checks and metrics: `/ready`, `/live` and `/metrics`.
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

fn gateways() -> u16 {
    1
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

impl Host {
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

fn stall_ms() -> u64 {
    1000
}

fn history_mib() -> u64 {
    4096
}

fn replay_connections_max() -> u16 {
    32
}

fn replay_mib_s() -> u32 {
    64
}

fn replay_slow_ms() -> u64 {
    10_000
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
    /// A user-space TCP stack over AF_XDP; experimental, and needs privileges.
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

/// `[fix]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fix {
    /// Address and port.
    pub listen: SocketAddr,
    /// Connections that have logged on.
    ///
    /// Range: 1 to 65503.
    pub connections_max: u16,
    /// Connections from one address, logged on or not.
    ///
    /// Default: no limit.
    /// Range: 1 or more.
    pub connections_per_address_max: Option<u16>,
    /// Logon timeout, from connection to accepted Logon.
    ///
    /// Range: 1 or more.
    pub logon_ms: u64,
    /// Longest message.
    ///
    /// Range: 1024 to 32768.
    pub message_bytes_max: usize,
    /// Largest difference between SendingTime (52) and the venue's clock.
    pub sending_time_tolerance_s: u64,
    /// Application messages per second and session; more are rejected.
    ///
    /// Range: 1 or more.
    pub rate_soft: u32,
    /// Messages per second and session; above it the connection is throttled.
    ///
    /// Range: `rate_soft` or more.
    pub rate_hard: u32,
    /// Time after which a client that does not read its messages is disconnected.
    pub slow_ms: u64,
}

/// `[sbe]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sbe {
    /// Address and port.
    pub listen: SocketAddr,
    /// Length prefix of four bytes instead of two.
    ///
    /// Default: false.
    #[serde(default)]
    pub wide_frames: bool,
    /// Largest difference between the timestamp of a Negotiate or Establish and the venue's clock.
    ///
    /// Default: 10.
    #[serde(default = "timestamp_tolerance_s")]
    pub timestamp_tolerance_s: u64,
}

pub(super) fn timestamp_tolerance_s() -> u64 {
    10
}

/// `[tls]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tls {
    /// PEM file with the venue's certificate, followed by the intermediate certificates.
    pub certificate: PathBuf,
    /// PEM file with its private key, without a passphrase: RSA, ECDSA or Ed25519.
    pub key: PathBuf,
    /// PEM file with CA certificates for mutual TLS: a client needs a certificate from one of them,
    /// besides its password or key.
    ///
    /// Default: clients need none.
    pub client_ca: Option<PathBuf>,
    /// Address and port of order entry over FIX.
    ///
    /// Default: none.
    pub fix: Option<SocketAddr>,
    /// Address and port of order entry over SBE. It needs `[sbe]`.
    ///
    /// Default: none.
    pub sbe: Option<SocketAddr>,
    /// Address and port of market data over FIX. It needs `[fix_market_data]`.
    ///
    /// Default: none.
    pub fix_market_data: Option<SocketAddr>,
}

/// `[feed]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Feed {
    /// Multicast group and port of line A.
    ///
    /// Range: 224.0.0.0 to 239.255.255.255.
    pub a: SocketAddrV4,
    /// Line B: the same packets; in a cluster from another host.
    ///
    /// Range: 224.0.0.0 to 239.255.255.255.
    pub b: SocketAddrV4,
    /// Snapshot channel, for late joiners.
    ///
    /// Range: 224.0.0.0 to 239.255.255.255.
    pub snapshot: SocketAddrV4,
    /// Address of the interface that sends.
    pub interface: Ipv4Addr,
    /// Hops; 0: this host only.
    ///
    /// Range: 0 to 255.
    pub ttl: u8,
    /// Subscribers drop their books when it rises. 0: it rises by itself with every new log.
    ///
    /// Default: 0.
    /// Range: 0 or more.
    #[serde(default)]
    pub epoch: u32,
    /// How lines A and B are sent: `socket`; `burst`: several packets per system call; `xdp`:
    /// kernel bypass. `xdp` needs `ttl` above 0.
    ///
    /// Default: `socket`.
    /// See docs/wire/feed.md#transports.
    #[serde(default)]
    pub transport: FeedTransport,
    /// Queue of the interface, for `xdp`; unicast uses the next one.
    ///
    /// Default: 0.
    #[serde(default)]
    pub xdp_queue: u32,
    /// Log batches share a packet for up to this long. Use the same value on all hosts of a
    /// cluster.
    ///
    /// Default: 0 (at most while requests wait).
    /// Range: 0 to 1000.
    /// See docs/wire/feed.md#pacing.
    #[serde(default)]
    pub pacing_us: u64,
    /// Lines A and B are sent by a thread of their own.
    ///
    /// Default: if a core is free.
    /// See docs/wire/feed.md#pacing.
    pub own_thread: Option<bool>,
    /// Heartbeat interval of an idle feed.
    ///
    /// Range: 1 or more.
    pub heartbeat_ms: u64,
    /// Time from one snapshot cycle to the next.
    ///
    /// Range: 1 or more.
    pub snapshot_ms: u64,
    /// Approximate size of the history on disk. Whole files are deleted, never one that a snapshot
    /// needs.
    ///
    /// Default: 4096.
    #[serde(default = "history_mib")]
    pub history_mib: u64,
    /// Address and port of the replay service, TCP and UDP. It is unauthenticated: let only
    /// subscribers reach it.
    ///
    /// Default: off.
    pub replay: Option<SocketAddr>,
    /// TCP connections to the replay service.
    ///
    /// Default: 32.
    /// Range: 1 to 4096.
    #[serde(default = "replay_connections_max")]
    pub replay_connections_max: u16,
    /// Throughput limit of one replay connection, in MiB/s.
    ///
    /// Default: 64.
    /// Range: 1 to 10000.
    #[serde(default = "replay_mib_s")]
    pub replay_mib_s: u32,
    /// A subscriber that reads too slowly is disconnected after this time.
    ///
    /// Default: 10000.
    /// Range: 100 to 600000.
    #[serde(default = "replay_slow_ms")]
    pub replay_slow_ms: u64,
    /// Addresses that get lines and snapshots by unicast. It needs `replay`.
    ///
    /// Default: none.
    #[serde(default)]
    pub unicast: Vec<SocketAddr>,
    /// Further subscribers that may request unicast for a limited time.
    ///
    /// Default: 0.
    /// Range: 0 to 256; needs `replay`.
    #[serde(default)]
    pub unicast_leases_max: u16,
}

/// `[fix_market_data]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FixMarketData {
    /// Address and port.
    ///
    /// Range: other than `fix.listen`.
    pub listen: SocketAddr,
    /// Connections that have logged on.
    ///
    /// Default: 64.
    /// Range: 1 to 4096.
    #[serde(default = "market_data_connections_max")]
    pub connections_max: u16,
    /// Connections from one address, logged on or not.
    ///
    /// Default: no limit.
    /// Range: 1 or more.
    pub connections_per_address_max: Option<u16>,
    /// Instruments that one connection follows, counted once for each subscription.
    ///
    /// Default: 200.
    /// Range: 1 to 100000.
    #[serde(default = "subscriptions_max")]
    pub subscriptions_max: u32,
    /// Requests per second and connection; more are rejected.
    ///
    /// Default: 100.
    /// Range: 1 to 1000000.
    #[serde(default = "market_data_rate")]
    pub rate: u32,
    /// Time after which a client that does not read its messages is disconnected.
    ///
    /// Default: 10000.
    /// Range: 1 to 3600000.
    #[serde(default = "market_data_slow_ms")]
    pub slow_ms: u64,
    /// Instruments of the venue's other partitions, with the address for their orders, which
    /// SecurityList (y) names unless it has their books: `{ GOLD = "10.0.0.6:9001" }`.
    ///
    /// Default: none.
    /// See docs/fix/market-data.md#partitions.
    #[serde(default)]
    pub elsewhere: BTreeMap<String, String>,
}

fn clock_skew_ms() -> u64 {
    1000
}

fn message_log_mib() -> std::num::NonZeroU32 {
    const { std::num::NonZeroU32::new(128).unwrap() }
}

fn segment_kib() -> u32 {
    (storage::journal::SEGMENT_BYTES >> 10) as u32
}

fn market_data_connections_max() -> u16 {
    64
}

fn subscriptions_max() -> u32 {
    200
}

fn market_data_rate() -> u32 {
    100
}

fn market_data_slow_ms() -> u64 {
    10_000
}

/// `[cluster]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cluster {
    /// Name of this host; `serve --host NAME` replaces it, so that all hosts can have the same
    /// file.
    ///
    /// Range: one of `hosts`.
    pub name: String,
    /// The log stream of each host, as the others reach it: `{ a = "10.0.0.5:9005", … }`.
    ///
    /// Range: up to 9 hosts.
    pub hosts: BTreeMap<String, String>,
    /// Election timeout: a silent leader is replaced after one to two times this. If its process
    /// dies, it is replaced at once.
    ///
    /// Default: 150.
    /// Range: 50 to 60000.
    #[serde(default = "election_ms")]
    pub election_ms: u64,
    /// A host whose clock is further than this from the majority's does not lead.
    ///
    /// Default: 1000.
    /// Range: 10 to 3600000.
    /// See docs/cluster.md#fit-to-lead.
    #[serde(default = "clock_skew_ms")]
    pub clock_skew_ms: u64,
}

fn election_ms() -> u64 {
    150
}

/// `[log_stream]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LogStream {
    /// Address and port.
    pub listen: SocketAddr,
    /// Location of the member key.
    ///
    /// Range: 16 bytes or more; `openssl rand -hex 32` makes one.
    /// See docs/configuration.md#secrets and docs/installation.md#log-stream-keys.
    pub key: String,
    /// Locations of further member keys, which peers may use during a rotation.
    ///
    /// Default: `[]`.
    /// Range: as `key`.
    /// See docs/installation.md#log-stream-keys.
    #[serde(default)]
    pub accepted_keys: Vec<String>,
    /// Locations of the read-only keys of log consumers, one key per line. Files are reloaded
    /// within a second.
    ///
    /// Default: `[]`.
    /// Range: as `key`.
    /// See docs/installation.md#log-stream-keys.
    #[serde(default)]
    pub read_keys: Vec<String>,
    /// Log consumers connected at the same time.
    ///
    /// Default: 16.
    /// Range: 1 to 256.
    #[serde(default = "followers_max")]
    pub followers_max: usize,
    /// Log and snapshots that are kept for named consumers that lag; 0: none.
    ///
    /// Default: 65536.
    /// See docs/backup.md#log-retention.
    #[serde(default = "retention_mib")]
    pub retention_mib: u64,
    /// In a `[[partition]]`: where it reaches the log streams of partition 1, as in
    /// `["10.0.0.5:9005"]`.
    ///
    /// Default: partition 1's `cluster.hosts`, or its `listen`.
    #[serde(default)]
    pub first_partition: Vec<String>,
}

fn retention_mib() -> u64 {
    65_536
}

fn followers_max() -> usize {
    16
}

impl Config {
    /// `host.trusted_proxies`.
    pub fn trusted_proxies(&self) -> Result<Vec<ipnet::IpNet>, ConfigError> {
        let all =
            self.host.trusted_proxies.iter().map(|text| admin::key_restrictions::network(text));
        let all: Result<_, _> = all.collect();
        all.map_err(|[problem, fix]| self.error("host.trusted_proxies", problem, &fix))
    }

    pub(super) fn check_cluster(&self) -> Result<(), ConfigError> {
        let Some(table) = &self.cluster else { return Ok(()) };
        let wrong = |key: &str, problem: String, fix: &str| {
            Err(self.error(format!("cluster.{key}"), problem, fix))
        };
        if self.log_stream.is_none() {
            let fix = "add [log_stream]: the hosts reach each other there";
            return wrong("hosts", "there is no [log_stream]".into(), fix);
        }
        if !table.hosts.contains_key(&table.name) {
            let problem = format!("{:?} is not one of the hosts", table.name);
            return wrong("name", problem, "use a name from `hosts`, here or with --host");
        }
        let fits = |(name, address): (&String, &String)| {
            (1..=24).contains(&name.len())
                && (3..=64).contains(&address.len())
                && address.contains(':')
        };
        if table.hosts.len() > 9 || !table.hosts.iter().all(fits) {
            let fix = "name up to 9 hosts, like { a = \"10.0.0.5:9005\", b = \"10.0.0.6:9005\" }";
            return wrong("hosts", "more than 9 hosts, a name over 24 characters, or an address over 64 or without a port".into(), fix);
        }
        if table.hosts.values().collect::<std::collections::BTreeSet<_>>().len() < table.hosts.len()
        {
            return wrong("hosts", "two hosts have the same address".into(), "give each its own");
        }
        if !(10..=3_600_000).contains(&table.clock_skew_ms) {
            return wrong("clock_skew_ms", "out of range".into(), "choose 10 to 3600000");
        }
        if !(50..=60_000).contains(&table.election_ms) {
            return wrong("election_ms", "out of range".into(), "choose 50 to 60000");
        }
        Ok(())
    }

    pub(super) fn check_market_data(&self) -> Result<(), ConfigError> {
        let Some(table) = &self.fix_market_data else { return Ok(()) };
        let sizes = [
            ("connections_max", u64::from(table.connections_max), 4096),
            (
                "connections_per_address_max",
                table.connections_per_address_max.unwrap_or(1).into(),
                u64::from(u16::MAX),
            ),
            ("subscriptions_max", table.subscriptions_max.into(), 100_000),
            ("rate", table.rate.into(), 1_000_000),
            ("slow_ms", table.slow_ms, 3_600_000),
        ];
        for (key, value, most) in sizes {
            if value == 0 || value > most {
                let key = format!("fix_market_data.{key}");
                let fix = format!("choose 1 to {most}");
                return Err(self.error(key, format!("{value} is out of range"), &fix));
            }
        }
        let index = TableIndex::of(self);
        for (symbol, address) in &table.elsewhere {
            let is_here = index.instruments.get(symbol.as_str()).is_some_and(|at| {
                let home = self.instrument[*at].partition.unwrap_or(1);
                self.venue.partitions.is_none() || u32::from(home) == self.venue.partition
            });
            let fits = is_name(symbol) && symbol.len() <= 16 && is_name(address);
            if is_here || !fits || !(3..=64).contains(&address.len()) || !address.contains(':') {
                let problem = match is_here {
                    true => "this partition has the instrument itself",
                    false => "the symbol or the address is not possible",
                };
                let fix = "name instruments of other partitions, like { \"ETH-USD\" = \
                           \"10.0.0.6:9001\" }";
                let key = format!("fix_market_data.elsewhere.{symbol}");
                return Err(self.error(key, problem, fix));
            }
        }
        let others = [("fix.listen", self.fix.listen)];
        for (other, address) in others {
            if address == table.listen && address.port() != 0 {
                let problem = format!("{address} is also used by {other}");
                return Err(self.error("fix_market_data.listen", problem, "choose another port"));
            }
        }
        Ok(())
    }

    /// Settings of the FIX market data gateway.
    pub fn market_data_settings(&self, table: &FixMarketData) -> Settings {
        let of_orders = self.connection_limits();
        Settings {
            venue: self.venue.comp_id.clone(),
            limits: ConnectionLimits { rate_soft: table.rate, ..of_orders },
            heartbeat_s: (self.venue.heartbeat_min_s, self.venue.heartbeat_max_s),
            slow_ns: table.slow_ms * NS_PER_MS,
            per_address_max: table.connections_per_address_max.unwrap_or(u16::MAX),
            subscriptions_max: table.subscriptions_max as usize,
            instruments_max: self.limits.instruments_max as usize,
            orders_max: self.limits.orders_max as usize,
            currencies: self.currencies(),
            elsewhere: table.elsewhere.clone().into_iter().collect(),
            venue_tags_for: self.comp_ids(|session| session.venue_tags),
        }
    }
}
