//! The table of the multicast feed and its replay service.

use feed::channels::FeedTransport;
use serde::Deserialize;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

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
    /// Subscribers drop their books when it rises. 0: it rises by itself with a new or shortened log.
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
    /// Default: 1000.
    /// Range: 1 or more.
    #[serde(default = "heartbeat_ms")]
    pub heartbeat_ms: u64,
    /// Shortest time from one snapshot cycle to the next.
    ///
    /// Default: 1000.
    /// Range: 1 or more.
    #[serde(default = "snapshot_ms")]
    pub snapshot_ms: u64,
    /// Approximate size of the history on disk. Whole files are deleted, oldest first.
    ///
    /// Default: 4096.
    #[serde(default = "history_mib")]
    pub history_mib: u64,
    /// Address and port of the replay service, TCP and UDP. It is unauthenticated: let only
    /// subscribers reach it.
    ///
    /// Default: off.
    pub replay: Option<SocketAddr>,
    /// TCP connections to the replay service. One address gets half of them, and each takes up to
    /// 260 KiB. If the limit of open files does not allow the default, it is 32.
    ///
    /// Default: 128.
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
    /// Bandwidth of the snapshot channel, and of its copy for each unicast subscriber. A lower one
    /// makes late joiners wait longer.
    ///
    /// Default: 0 (no limit).
    /// See docs/wire/feed.md#snapshot-cycles.
    #[serde(default)]
    pub snapshot_kib_per_s: u32,
    /// The file has no such table.
    #[serde(skip)]
    pub is_implied: bool,
}

impl Feed {
    /// For a file without the table: the groups that `portcullis listen` joins by default.
    pub(crate) fn on_this_host() -> Self {
        let stated = Self::table_on_this_host().try_into().expect("the other keys have defaults");
        Self { is_implied: true, ..stated }
    }

    /// Whether a subscriber of the default groups on this host would receive some of it.
    pub fn has_default_groups(&self) -> bool {
        let default = Self::on_this_host();
        let groups = [default.a, default.b, default.snapshot];
        self.interface == default.interface
            && [self.a, self.b, self.snapshot].iter().any(|group| groups.contains(group))
    }

    pub(crate) fn table_on_this_host() -> toml::Table {
        toml::toml! {
            a = "239.255.42.1:9101"
            b = "239.255.42.2:9102"
            snapshot = "239.255.42.3:9103"
            interface = "127.0.0.1"
            ttl = 0
        }
    }
}

fn heartbeat_ms() -> u64 {
    1000
}

fn snapshot_ms() -> u64 {
    1000
}

fn history_mib() -> u64 {
    4096
}

fn replay_connections_max() -> u16 {
    128
}

fn replay_mib_s() -> u32 {
    64
}

fn replay_slow_ms() -> u64 {
    10_000
}

/// The default of releases before 0.7.0, for which a host's limit of open files may be set.
const REPLAY_CONNECTIONS_OF_FEW_FILES: u16 = 32;

impl Feed {
    /// The connections of the replay service without which the venue does not start.
    pub fn replay_connections_needed(&self) -> u16 {
        let is_default = self.replay_connections_max == replay_connections_max();
        if is_default { REPLAY_CONNECTIONS_OF_FEW_FILES } else { self.replay_connections_max }
    }
}
