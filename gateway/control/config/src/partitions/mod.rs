//! A file with `[[partition]]` tables: one venue on several engine threads (docs/partitions.md).
//!
//! Each partition is a process with an ordinary [`Config`]. `overlay.rs` derives its text from the
//! file, and `conflicts.rs` finds what two partitions would share.

mod conflicts;
mod demo;
mod overlay;
#[cfg(test)]
mod tests;

use crate::checks::first;
use crate::{Config, ConfigError, text_of};
pub use demo::demo_with_partitions;
use std::path::{Path, PathBuf};
use toml::de::DeTable;

/// Most partitions of a venue.
pub const PARTITIONS_MAX: u16 = engine::state::partitions::PARTITIONS_MAX as u16;

/// The default data directory of a partition, given that of the first.
pub fn directory_of(data: &Path, number: u16) -> PathBuf {
    if number == 1 { data.into() } else { data.join(format!("partition-{number}")) }
}

/// The key of the log streams if the file names none, given the first partition's data directory.
pub fn generated_key_of(data: &Path) -> PathBuf {
    data.join("log-stream.key")
}

/// Leaves the tables of a host's file that are reference data, as partition 1 reads them. Returns the
/// names of the others.
///
/// # Errors
/// The key, problem and fix of a mistake in the `[[partition]]` tables.
pub fn remove_host_tables(file: &mut toml::Table) -> Result<Vec<&'static str>, admin::Problem> {
    overlay::remove_host_tables(file)
        .map_err(|(key, problem, fix)| admin::Problem::new(key, problem, fix))
}

impl Config {
    /// Whether it is a partition that takes its reference data from partition 1.
    pub fn is_further_partition(&self) -> bool {
        self.venue.partitions.is_some() && self.venue.partition != 1
    }
}

/// The text of a file that has `[[partition]]` tables.
#[derive(Clone, Debug)]
pub struct PartitionedFile {
    file: String,
    text: String,
}

impl PartitionedFile {
    /// `None`: the text describes a single partition, or is not TOML.
    pub fn of(text: String, file: String) -> Option<Self> {
        let tables = DeTable::parse(&text).ok()?;
        let partitions = tables.get_ref().get("partition")?.get_ref().as_array()?;
        let has_partitions = !partitions.is_empty();
        has_partitions.then_some(Self { file, text })
    }

    /// The same for a file.
    ///
    /// # Errors
    /// It cannot be read.
    pub fn read(path: &Path) -> Result<Option<Self>, ConfigError> {
        text_of(path).map(|(file, text)| Self::of(text, file))
    }

    /// All partitions, in the order of their numbers. `host` replaces `cluster.name`, and `data` the
    /// first partition's `host.data`.
    ///
    /// # Errors
    /// The first error in the file.
    pub fn parse(
        &self,
        host: Option<&str>,
        data: Option<&Path>,
    ) -> Result<Vec<Config>, ConfigError> {
        self.each(data, |text| Config::parse_for(text, &self.file, host)).map_err(first)
    }

    /// The same with the checks of [`Config::check`].
    ///
    /// # Errors
    /// All errors of the first partition that has any, or all conflicts.
    pub fn check(&self) -> Result<Vec<Config>, Vec<ConfigError>> {
        self.each(None, |text| Config::check_text(text, &self.file))
    }

    fn each(
        &self,
        data: Option<&Path>,
        parse: impl Fn(&str) -> Result<Config, Vec<ConfigError>>,
    ) -> Result<Vec<Config>, Vec<ConfigError>> {
        let texts = overlay::texts(&self.text, data).map_err(|(key, problem, fix)| {
            vec![ConfigError { file: self.file.clone(), line: None, key, problem, fix: fix.into() }]
        })?;
        let mut all = Vec::new();
        for (number, text) in (1..).zip(&texts) {
            let name = |error| in_partition(error, number);
            all.push(parse(text).map_err(|errors| Vec::from_iter(errors.into_iter().map(name)))?);
        }
        // The texts of the partitions all have the table.
        all[0].feed.is_implied =
            DeTable::parse(&self.text).is_ok_and(|file| !file.get_ref().contains_key("feed"));
        let conflicts = conflicts::between(&all);
        if conflicts.is_empty() { Ok(all) } else { Err(conflicts) }
    }

    /// The current configuration of the partition that runs with `config`.
    pub(crate) fn parse_again(
        &self,
        config: &Config,
        host: Option<&str>,
    ) -> Result<Config, ConfigError> {
        let mut all = self.parse(host, None)?.into_iter();
        let number = config.venue.partition;
        all.find(|other| other.venue.partition == number).ok_or_else(|| {
            config.error("partition", format!("partition {number} is gone"), "restore its table")
        })
    }
}

/// Names the partition instead of the line, which is one of its derived text.
fn in_partition(error: ConfigError, number: u16) -> ConfigError {
    let quoted = error.key.strip_prefix("line ").and_then(|rest| rest.split_once(": "));
    let key = quoted.map_or(error.key.as_str(), |(_, words)| words).to_owned();
    ConfigError {
        line: None,
        key,
        problem: format!("in partition {number}: {}", error.problem),
        ..error
    }
}
