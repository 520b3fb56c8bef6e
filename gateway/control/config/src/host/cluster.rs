//! The tables of replication, `[cluster]` and `[log_stream]`, and the checks of the first.

use crate::{Config, ConfigError};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::net::SocketAddr;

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

fn clock_skew_ms() -> u64 {
    1000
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
    pub(crate) fn check_cluster(&self) -> Result<(), ConfigError> {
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
}
