//! The configuration of `portcullis-records`.

use anyhow::{Context, anyhow, bail};
use app::keys::log_stream_key;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use storage::log_stream::Source;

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
    /// Address for `/metrics` and `/status`; absent: none.
    pub listen: Option<std::net::SocketAddr>,
    /// The stores.
    #[serde(default)]
    pub store: Vec<StoreTable>,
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
        let text = std::fs::read_to_string(path)
            .with_context(|| format!("{}: cannot be read", path.display()))?;
        Self::parse(&text).with_context(|| path.display().to_string())
    }

    /// The same from text.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn parse(text: &str) -> anyhow::Result<Self> {
        let config: Self = toml::from_str(text)?;
        if config.store.is_empty() {
            bail!("there is no [[store]]\n  fix: add one, with sqlite = \"records.db\"");
        }
        for (at, store) in config.store.iter().enumerate() {
            let name = &store.name;
            let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-';
            if name.is_empty() || !name.chars().all(is_plain) {
                bail!("store[{at}].name: {name:?} is not a name\n  fix: use letters, digits and -");
            }
            if config.store[..at].iter().any(|other| other.name == *name) {
                bail!("store[{at}].name: {name} exists already\n  fix: choose another one");
            }
            let kinds = [
                store.sqlite.is_some(),
                store.postgres.is_some(),
                store.redis.is_some(),
                store.kafka.is_some(),
                store.archive.is_some(),
            ];
            if kinds.iter().filter(|is_set| **is_set).count() != 1 {
                bail!("store {name}: set one of sqlite, postgres, redis, kafka, archive");
            }
            if store.keep_days == Some(0) {
                bail!(
                    "store {name}: keep_days = 0 would keep nothing\n  fix: remove it to keep all"
                );
            }
        }
        Ok(config)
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
