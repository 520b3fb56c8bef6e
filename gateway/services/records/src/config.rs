//! The configuration of `portcullis-records`.

use crate::failure::Failure;
use anyhow::{Context, anyhow, bail, ensure};
use app::keys::log_stream_key;
use app::redaction::{TomlError, may_have_password, shown_place};
use problems::ProblemKind;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use storage::log_stream::Source;
use storage::log_stream::consumers::Consumers;
use sys::bounded_read::{SMALL_FILE_BYTES_MAX, read_text_at_most};

/// What runs without a file: the demo venue into a file of SQLite.
pub const DEMO: &str = include_str!("demo.toml");

/// The file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// Where the log comes from.
    pub venue: Venue,
    /// Directory with the copy of the log.
    pub data: PathBuf,
    /// Largest size of that copy.
    #[serde(default = "data_mib")]
    pub data_mib: u64,
    /// The name under which the venue retains its log for this recorder.
    #[serde(default = "name")]
    pub name: String,
    /// A store that lags by more is unhealthy.
    #[serde(default = "lag_max_s")]
    pub lag_max_s: u64,
    /// Address for `/metrics`, `/status` and `/ready`; absent: none.
    pub listen: Option<std::net::SocketAddr>,
    /// The stores.
    #[serde(default)]
    pub store: Vec<StoreTable>,
    /// The venue's further partitions.
    #[serde(default)]
    pub partition: Vec<PartitionTable>,
}

/// `[[partition]]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PartitionTable {
    /// 2, 3, … in this order.
    pub number: u32,
    /// Log streams of its hosts.
    pub hosts: Vec<String>,
}

/// `[venue]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Venue {
    /// Log streams of its hosts.
    pub hosts: Vec<String>,
    /// Where their key is.
    pub key: String,
}

/// `[[store]]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StoreTable {
    /// Its name in messages and metrics.
    pub name: String,
    /// A file of SQLite.
    pub sqlite: Option<PathBuf>,
    /// A database of PostgreSQL: `postgres://…`, or `env:NAME` or `file:PATH` with that.
    pub postgres: Option<String>,
    /// Redis or Valkey: `redis://…`, or where that is.
    pub redis: Option<String>,
    /// Brokers of Kafka, separated by commas.
    pub kafka: Option<String>,
    /// Settings of librdkafka; `env:NAME` or `file:PATH` for secrets.
    #[serde(default)]
    pub kafka_settings: BTreeMap<String, String>,
    /// A folder, or `s3://BUCKET/PREFIX`.
    pub archive: Option<String>,
    /// Days after which a database forgets; absent: never.
    pub keep_days: Option<u32>,
    /// Shortest time between two files of an archive.
    #[serde(default = "every_s")]
    pub every_s: u64,
    /// Commands between two base snapshots of an archive.
    #[serde(default = "base_commands")]
    pub base_commands: u64,
    /// Schema in PostgreSQL, or part of the names in Kafka and Redis.
    pub namespace: Option<String>,
    /// Longest wait for a response.
    #[serde(default = "timeout_s")]
    pub timeout_s: u64,
    /// The layout of a new database; absent: plain. An existing database keeps its own.
    pub layout: Option<Layout>,
    /// A partition with Kafka topics of its own also writes to the topics of the venue.
    #[serde(default)]
    pub shared_topics: bool,
    /// Not a key: set in the copy of this table that a further partition gets.
    #[serde(skip)]
    pub further: Option<FurtherPartition>,
}

/// What the store of a partition after the first knows of the configured table.
#[derive(Clone, Debug)]
pub struct FurtherPartition {
    pub(crate) number: u32,
    /// The configured namespace, without the partition's ending.
    #[cfg_attr(not(feature = "kafka"), expect(dead_code))]
    pub(crate) venue_namespace: Option<String>,
}

/// How a database stores orders, fills, executions and the ledger.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Layout {
    /// Each is a table.
    #[default]
    Plain,
    /// They are views of tables that have each fact once.
    Compact,
}

fn data_mib() -> u64 {
    65_536
}

fn name() -> String {
    "records".into()
}

fn lag_max_s() -> u64 {
    60
}

fn base_commands() -> u64 {
    10_000_000
}

pub(crate) fn timeout_s() -> u64 {
    15
}

fn every_s() -> u64 {
    60
}

impl Config {
    /// Reads and checks a file.
    ///
    /// # Errors
    /// What is wrong, with its fix.
    pub fn read(path: &Path) -> anyhow::Result<Self> {
        let text = read_text_at_most(path, SMALL_FILE_BYTES_MAX)
            .with_context(|| format!("{}: cannot be read", path.display()))?;
        Self::parse(&text).with_context(|| path.display().to_string())
    }

    /// The same from text.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn parse(text: &str) -> anyhow::Result<Self> {
        let config: Self = toml::from_str(text)
            .map_err(|error| anyhow!("{}", TomlError::new(text, error.span(), error.message())))?;
        if config.store.is_empty() {
            bail!("there is no [[store]]\n  fix: add one, with sqlite = \"records.db\"");
        }
        ensure!(!config.venue.hosts.is_empty(), "venue.hosts is empty\n  fix: add a log stream");
        ensure!(
            Consumers::is_name(&config.name),
            "name: {:?} is not a name\n  fix: use up to 64 letters, digits, -, _ and .",
            config.name
        );
        ensure!(config.data_mib > 0, "data_mib = 0 leaves no room\n  fix: remove it");
        for (at, store) in config.store.iter().enumerate() {
            let name = &store.name;
            let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-';
            if name.is_empty() || !name.chars().all(is_plain) {
                bail!("store[{at}].name: {name:?} is not a name\n  fix: use letters, digits and -");
            }
            if config.store[..at].iter().any(|other| other.name == *name) {
                bail!("store[{at}].name: {name} exists already\n  fix: choose another one");
            }
            store.check().with_context(|| format!("store {name}"))?;
        }
        config.check_partitions().map(|()| config)
    }

    /// The store with this name, or else all stores.
    pub(crate) fn stores(&self, name: Option<&str>) -> anyhow::Result<Vec<&StoreTable>> {
        let is_wanted = |store: &&StoreTable| name.is_none_or(|name| store.name == name);
        let found: Vec<_> = self.store.iter().filter(is_wanted).collect();
        let names: Vec<&str> = self.store.iter().map(|store| store.name.as_str()).collect();
        ensure!(
            !found.is_empty(),
            "--store: no such store\n  fix: use one of {}",
            names.join(", ")
        );
        Ok(found)
    }

    /// The same for SQLite and PostgreSQL.
    pub(crate) fn databases(&self, name: Option<&str>) -> anyhow::Result<Vec<&StoreTable>> {
        let mut found = self.stores(name)?;
        found.retain(|store| store.is_database());
        ensure!(!found.is_empty(), "this command needs a store with `sqlite` or `postgres`");
        Ok(found)
    }

    /// The venue to follow.
    ///
    /// # Errors
    /// The key is not at its place.
    pub fn source(&self) -> anyhow::Result<Source> {
        let key = log_stream_key(&self.venue.key)
            .map_err(|[problem, fix]| anyhow!("venue.key: {problem}\n  fix: {fix}"))?;
        Ok(Source { hosts: self.venue.hosts.clone(), key })
    }
}

impl StoreTable {
    fn check(&self) -> anyhow::Result<()> {
        let others = [&self.postgres, &self.redis, &self.kafka, &self.archive];
        let kinds = others.into_iter().flatten().count() + usize::from(self.sqlite.is_some());
        ensure!(kinds == 1, "set one of sqlite, postgres, redis, kafka, archive");
        self.check_no_password()?;
        ensure!(
            self.keep_days != Some(0),
            "keep_days = 0 would keep nothing\n  fix: remove it to keep all"
        );
        ensure!(self.base_commands > 0, "base_commands must be at least 1");
        ensure!((1..=86_400).contains(&self.timeout_s), "timeout_s must be from 1 to 86400");
        if let Some((scheme, rest)) = self.archive.as_ref().and_then(|place| place.split_once(':'))
        {
            ensure!(
                scheme.contains('/') || scheme == "s3" && rest.starts_with("//"),
                "archive: expected a directory or s3://BUCKET/PREFIX\n  fix: for a directory with this name, begin with ./"
            );
        }
        ensure!(
            self.layout.is_none() || self.is_database(),
            "layout is for sqlite and postgres\n  fix: remove it"
        );
        ensure!(
            !self.shared_topics || self.kafka.is_some(),
            "shared_topics is for kafka\n  fix: remove it"
        );
        if self.keep_days.is_some() && !self.is_database() {
            ProblemKind::SetupIsLimited.raise(
                format!("{}: keep_days", self.name),
                format!("store {}: keep_days applies only to databases", self.name),
            );
        }
        let Some(namespace) = &self.namespace else { return Ok(()) };
        ensure!(
            self.sqlite.is_none() && self.archive.is_none(),
            "namespace is for postgres, kafka and redis\n  fix: choose another path instead"
        );
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
        ensure!(
            (1..=63).contains(&namespace.len()) && namespace.chars().all(is_plain),
            "namespace: {namespace:?} is not a name\n  fix: use up to 63 of a to z, digits and _"
        );
        Ok(())
    }

    /// Errors and `/status` name these places, and none of them can use a password.
    fn check_no_password(&self) -> anyhow::Result<()> {
        ensure!(
            !self.sqlite.as_ref().is_some_and(|path| may_have_password(&path.to_string_lossy())),
            "sqlite: expected the path of a file\n  fix: for a server, use the key postgres"
        );
        ensure!(
            !self.kafka.as_ref().is_some_and(|brokers| brokers.contains('@')),
            "kafka: expected brokers without a user\n  fix: set sasl.username and sasl.password in \
             kafka_settings"
        );
        let bucket = self.archive.as_ref().and_then(|place| place.strip_prefix("s3://"));
        ensure!(
            !bucket.is_some_and(may_have_password),
            "archive: expected s3://BUCKET/PREFIX without a key\n  fix: set AWS_ACCESS_KEY_ID and \
             AWS_SECRET_ACCESS_KEY"
        );
        Ok(())
    }

    pub(crate) fn is_database(&self) -> bool {
        self.sqlite.is_some() || self.postgres.is_some()
    }

    /// The partition whose place this store has.
    #[cfg_attr(not(feature = "archive"), expect(dead_code))]
    pub(crate) fn partition_number(&self) -> u32 {
        self.further.as_ref().map_or(1, |further| further.number)
    }

    pub(crate) fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_s)
    }

    /// How long a healthy store may wait before it writes.
    pub(crate) fn write_interval(&self) -> Duration {
        Duration::from_secs(if self.archive.is_some() { self.every_s } else { 0 })
    }
}

/// A text with a secret, or what is at its place. It is read for each connection, so it can be
/// changed.
pub(crate) fn secret(text: &str) -> Result<String, Failure> {
    if !["env:", "file:", "credential:"].iter().any(|place| text.starts_with(place)) {
        return Ok(text.to_owned());
    }
    let found = app::keys::key_at(text, 1).and_then(|key| String::from_utf8(key).ok());
    found.ok_or_else(|| Failure::Away(format!("there is no text at {}", shown_place(text))))
}
