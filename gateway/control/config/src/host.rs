//! Tables of this host: threads, addresses, sizes. They are not in the log, so each host has its own.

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

/// `[host]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Host {
    /// Data directory: journal and message stores.
    pub data: PathBuf,
    /// Place of the key that encrypts HMAC secrets in the log; absent: commands cannot set any.
    pub secrets_key: Option<String>,
    /// When a command counts as committed.
    pub durability: Durability,
    /// Size of the segments of a new log. An existing or copied log keeps its own.
    #[serde(default = "segment_kib")]
    pub segment_kib: u32,
    /// Allocate the segments of a new log at startup, not when it passes 1 MiB.
    #[serde(default)]
    pub preallocate_log: bool,
    /// Largest size of the FIX message log.
    #[serde(default = "message_log_mib")]
    pub message_log_mib: std::num::NonZeroU32,
    /// Kernel interface for client connections.
    pub transport: Transport,
    /// Placement of the hot threads.
    pub placement: Placement,
    /// What hot threads do without work.
    #[serde(default)]
    pub waiting: WaitingMode,
    /// Who records when the packets of order entry arrive.
    #[serde(default)]
    pub receive_timestamps: ReceiveTimestamps,
    /// Gateways for order entry, each on its own thread; more than one need `split`.
    #[serde(default = "gateways")]
    pub gateways: u16,
    /// The venue has the host to itself: choose the threads and their cores from the topology.
    #[serde(default)]
    pub dedicated: bool,
    /// The host is dedicated, and neither the file nor an option has set `gateways`. Not a key.
    ///
    /// Only `startup::serve` and `serve_host` read it, on behalf of programs that call them.
    #[deprecated(note = "not a key: the startup code decides this")]
    #[serde(skip)]
    pub plans_gateways: bool,
    /// Core of the gateway thread, or a list with one for each; if fused, of the only hot thread.
    pub gateway_core: Option<Cores>,
    /// Core of the engine thread.
    pub engine_core: Option<usize>,
    /// Commands between two snapshots of the state; 0: no snapshots. In this and the next two
    /// fields, `"auto"` is [`SnapshotInterval::AUTO`].
    #[serde(default = "automatic", deserialize_with = "number_or_auto")]
    pub snapshot_commands: u64,
    /// Events after which a snapshot is due earlier; 0: no limit.
    #[serde(default = "automatic", deserialize_with = "number_or_auto")]
    pub snapshot_events: u64,
    /// Growth of the log after which a snapshot is due earlier; 0: no limit.
    #[serde(default = "automatic", deserialize_with = "number_or_auto")]
    pub snapshot_log_mib: u64,
    /// The rate at which snapshots and the zeros of new log segments are written; 0: no limit.
    #[serde(default = "background_mib_per_s")]
    pub background_mib_per_s: u32,
    /// Newest messages of each session that can be resent; 0: all.
    #[serde(default = "messages_kept")]
    pub messages_kept: u64,
    /// Below this much free disk space, new orders are rejected and cancels are accepted.
    #[serde(default = "disk_reserve_mib")]
    pub disk_reserve_mib: u64,
    /// Time without a commit after which clients are not read.
    #[serde(default = "stall_ms")]
    pub stall_ms: u64,
    /// HTTP address of `/ready`, `/live` and `/metrics`; absent: none.
    pub ready: Option<SocketAddr>,
    /// Record how long requests take in each part of the venue.
    #[serde(default = "stage_times")]
    pub stage_times: bool,
    /// Address of an OpenTelemetry collector that gets traces of some orders; absent: none.
    pub traces: Option<String>,
    /// One of so many orders is traced.
    #[serde(default = "traces_one_in")]
    pub traces_one_in: u32,
    /// Touch and lock all memory at startup.
    #[serde(default)]
    pub lock_memory: bool,
    /// Addresses and networks whose connections may begin with a PROXY protocol header.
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
    /// Address of order entry.
    pub listen: SocketAddr,
    /// Connections that may be logged on at the same time. A few more are accepted, for clients
    /// that have not logged on yet.
    pub connections_max: u16,
    /// Connections from one address, logged on or not; absent: no separate limit.
    pub connections_per_address_max: Option<u16>,
    /// Time from accept to an accepted Logon.
    pub logon_ms: u64,
    /// Longest message.
    pub message_bytes_max: usize,
    /// Largest difference of SendingTime (52) to the venue's clock.
    pub sending_time_tolerance_s: u64,
    /// Application messages per second and session; further ones are rejected.
    pub rate_soft: u32,
    /// Messages per second and session; above it the connection is not read.
    pub rate_hard: u32,
    /// A client that stays behind longer than this is disconnected.
    pub slow_ms: u64,
}

/// `[sbe]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sbe {
    /// Address of SBE order entry.
    pub listen: SocketAddr,
    /// Frames begin with a length of four bytes instead of two.
    #[serde(default)]
    pub wide_frames: bool,
    /// Largest difference of the timestamp in a Negotiate or Establish to the venue's clock.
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
    /// PEM file: the venue's certificate, then those between it and a root.
    pub certificate: PathBuf,
    /// PEM file: its private key.
    pub key: PathBuf,
    /// PEM file: issuers of client certificates. Absent: clients need none.
    pub client_ca: Option<PathBuf>,
    /// Address of FIX order entry over TLS.
    pub fix: Option<SocketAddr>,
    /// Address of SBE order entry over TLS.
    pub sbe: Option<SocketAddr>,
    /// Address of market data over FIX and TLS.
    pub fix_market_data: Option<SocketAddr>,
}

/// `[feed]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Feed {
    /// Line A of the incremental channel.
    pub a: SocketAddrV4,
    /// Line B: the same packets.
    pub b: SocketAddrV4,
    /// Snapshot channel.
    pub snapshot: SocketAddrV4,
    /// Address of the network interface to send on.
    pub interface: Ipv4Addr,
    /// Multicast TTL.
    pub ttl: u8,
    /// Subscribers clear their books when it rises. 0: that of the log.
    #[serde(default)]
    pub epoch: u32,
    /// Kernel interface for lines A and B.
    #[serde(default)]
    pub transport: FeedTransport,
    /// Queue of the interface, for `xdp`.
    #[serde(default)]
    pub xdp_queue: u32,
    /// Log batches share a packet for up to this long; 0: at most while requests wait.
    #[serde(default)]
    pub pacing_us: u64,
    /// Whether lines A and B are sent on a thread of their own; absent: if a core is free.
    pub own_thread: Option<bool>,
    /// A heartbeat is sent after this long without a packet.
    pub heartbeat_ms: u64,
    /// Interval of snapshot cycles.
    pub snapshot_ms: u64,
    /// Approximate size of the feed history on disk, in mebibytes. Whole files are deleted, and
    /// none that a snapshot needs.
    #[serde(default = "history_mib")]
    pub history_mib: u64,
    /// Address of the replay service for old messages, by TCP and UDP; absent: none.
    pub replay: Option<SocketAddr>,
    /// Connections to the replay service at the same time.
    #[serde(default = "replay_connections_max")]
    pub replay_connections_max: u16,
    /// Largest rate of one replay connection, mebibytes per second.
    #[serde(default = "replay_mib_s")]
    pub replay_mib_s: u32,
    /// A replay client that reads too slowly for this long is disconnected.
    #[serde(default = "replay_slow_ms")]
    pub replay_slow_ms: u64,
    /// Addresses that get lines and snapshots by unicast; needs `replay`.
    #[serde(default)]
    pub unicast: Vec<SocketAddr>,
    /// Further addresses that may get them for a limited time, on request to `replay`.
    #[serde(default)]
    pub unicast_leases_max: u16,
}

/// `[fix_market_data]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FixMarketData {
    /// Address to listen on.
    pub listen: SocketAddr,
    /// Connections that may be logged on at the same time, as in `[fix]`.
    #[serde(default = "market_data_connections_max")]
    pub connections_max: u16,
    /// Connections from one address, logged on or not; absent: no separate limit.
    pub connections_per_address_max: Option<u16>,
    /// Instruments that one connection may follow; each subscription counts separately.
    #[serde(default = "subscriptions_max")]
    pub subscriptions_max: u32,
    /// Requests per second and connection; further ones are rejected.
    #[serde(default = "market_data_rate")]
    pub rate: u32,
    /// A client that reads nothing for this long while messages are due is disconnected.
    #[serde(default = "market_data_slow_ms")]
    pub slow_ms: u64,
    /// Instruments of the venue's other partitions, with the address for their orders.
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
    /// Name of this host, one of `hosts`.
    pub name: String,
    /// Address of each host's log stream, as the others reach it.
    pub hosts: BTreeMap<String, String>,
    /// Shortest time without a leader after which another host takes over.
    #[serde(default = "election_ms")]
    pub election_ms: u64,
    /// A host whose clock is further than this from the majority's does not lead.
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
    /// Address for followers of the log.
    pub listen: SocketAddr,
    /// Where the key of cluster members is: `env:NAME`, `file:PATH`, or `text:KEY` for tests.
    pub key: String,
    /// Further member keys that are accepted from peers, during a rotation of `key`.
    #[serde(default)]
    pub accepted_keys: Vec<String>,
    /// Where the read-only keys of log consumers are, one per line.
    #[serde(default)]
    pub read_keys: Vec<String>,
    /// Followers at the same time.
    #[serde(default = "followers_max")]
    pub followers_max: usize,
    /// Log and snapshots that are kept for named consumers that lag.
    #[serde(default = "retention_mib")]
    pub retention_mib: u64,
    /// In a further partition: the log streams of partition 1's hosts. They follow from its tables.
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
