//! A configuration file as the startup code needs it: with the facts that [`Config`] has no key for.

use crate::checks::first;
use crate::partitions::PartitionedFile;
use crate::{Config, ConfigError, FeedOptions, ReceiveTimestamps, StatedKeys, text_of};
use admin::tables::VenueOptions;
use serde::Deserialize;
use std::path::Path;
use toml::de::{DeTable, DeValue, Deserializer};

/// Whether the operator has chosen the number of gateways. `host.gateways` cannot tell 1 from its
/// default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GatewayCount {
    /// By the file or by an option.
    Set,
    /// The plan of a dedicated host may choose it.
    Open,
}

impl GatewayCount {
    /// According to the text of a file.
    pub fn of(text: &str) -> Self {
        #[derive(Deserialize)]
        struct File {
            host: Keys,
        }
        #[derive(Deserialize)]
        struct Keys {
            gateways: Option<u16>,
        }
        let is_set = toml::from_str(text).is_ok_and(|file: File| file.host.gateways.is_some());
        if is_set { Self::Set } else { Self::Open }
    }
}

/// A file that has been read and checked.
#[derive(Clone, Debug)]
pub struct ConfigFile {
    /// Its tables.
    pub config: Config,
    /// Whether it has `host.gateways`.
    pub gateways: GatewayCount,
    /// The further keys of `[venue]`.
    pub options: VenueOptions,
    /// The further keys of `[feed]`.
    pub feed: FeedOptions,
    /// `host.receive_timestamps`, if the file has the key. `config` cannot tell `off` from no key.
    pub timestamps: Option<ReceiveTimestamps>,
    /// The keys that its tables of reference data state.
    pub stated: StatedKeys,
}

#[derive(Deserialize)]
struct Options {
    venue: VenueOptions,
    #[serde(default)]
    feed: FeedOptions,
    host: HostKeys,
}

#[derive(Deserialize)]
struct HostKeys {
    receive_timestamps: Option<ReceiveTimestamps>,
}

/// The keys of a table that one of the [`Options`] has.
struct OptionKeys {
    table: &'static str,
    keys: &'static [&'static str],
    /// How an error begins its list of the table's other keys.
    listed_first: &'static str,
}

const OPTION_KEYS: [OptionKeys; 2] = [
    OptionKeys {
        table: "venue",
        keys: &VenueOptions::KEYS,
        listed_first: "`comp_id`, `partition`, `day_end`",
    },
    OptionKeys { table: "feed", keys: &FeedOptions::KEYS, listed_first: "`a`, `b`, `snapshot`" },
];

/// Reads the syntax and the types of a file. It checks the keys of [`Options`], and leaves them out.
pub(crate) fn tables_of(text: &str) -> Result<Config, toml::de::Error> {
    let mut tables = DeTable::parse(text)?;
    for OptionKeys { table, keys, .. } in OPTION_KEYS {
        if let Some(DeValue::Table(table)) = tables.get_mut().get_mut(table).map(|it| it.get_mut())
        {
            keys.iter().for_each(|key| _ = table.remove(*key));
        }
    }
    let config = Config::deserialize(Deserializer::from(tables))?;
    toml::from_str::<Options>(text)?;
    Ok(config)
}

/// Completes the list of keys in the error about an unknown key.
pub(crate) fn with_option_keys(mut problem: String) -> String {
    for OptionKeys { keys, listed_first, .. } in OPTION_KEYS {
        if problem.contains(&format!("expected one of {listed_first}")) {
            problem.extend(keys.iter().map(|key| format!(", `{key}`")));
        }
    }
    problem
}

impl ConfigFile {
    /// Adds the other facts of the text from which `config` was parsed.
    ///
    /// # Panics
    /// If it was not.
    pub fn of(config: Config, text: &str) -> Self {
        let Options { venue, feed, host } = toml::from_str(text).expect("the text has been parsed");
        let timestamps = host.receive_timestamps;
        let gateways = GatewayCount::of(text);
        Self { config, gateways, options: venue, feed, timestamps, stated: StatedKeys::of(text) }
    }

    /// See [`Config::read_again`].
    ///
    /// # Errors
    /// The first error in the file.
    pub fn read_again(config: &Config) -> Result<Self, ConfigError> {
        let host = config.cluster.as_ref().map(|cluster| cluster.name.as_str());
        let path = Path::new(&config.file);
        match PartitionedFile::read(path)? {
            Some(file) => file.parse_again(config, host),
            None => Self::read(path, host),
        }
    }

    /// See [`Config::read_for`].
    ///
    /// # Errors
    /// The first error in the file.
    pub fn read(path: &Path, host: Option<&str>) -> Result<Self, ConfigError> {
        let (file, text) = text_of(path)?;
        let config = Config::parse_for(&text, &file, host).map_err(first)?;
        config.check_is_whole()?;
        Ok(Self::of(config, &text))
    }

    /// See [`Config::check`].
    ///
    /// # Errors
    /// All errors in the file.
    pub fn check(path: &Path) -> Result<Self, Vec<ConfigError>> {
        let (file, text) = text_of(path).map_err(|error| vec![error])?;
        let config = Config::check_text(&text, &file)?;
        config.check_is_whole().map_err(|error| vec![error])?;
        Ok(Self::of(config, &text))
    }
}

impl Config {
    /// For a file without `[[partition]]` tables.
    fn check_is_whole(&self) -> Result<(), ConfigError> {
        let Some(count) = self.venue.partitions else { return Ok(()) };
        let fix = format!("add the [[partition]] tables up to {count}, or remove the key");
        Err(self.error("venue.partitions", "the file has no [[partition]]", &fix))
    }
}
