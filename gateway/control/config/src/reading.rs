//! Reads a file into a [`Config`]. Next: `checks/`.

use crate::checks::{first, quoting_fix};
use crate::partitions::PartitionedFile;
use crate::{Config, ConfigError, DEMO, StatedKeys, required_keys, text_of};
use app::redaction::TomlError;
use serde::Deserialize;
use std::path::Path;
use toml::de::{DeTable, Deserializer};

impl Config {
    /// Reads and checks a file. `host` replaces `cluster.name`.
    ///
    /// # Errors
    /// The first error in the file.
    pub fn read(path: &Path, host: Option<&str>) -> Result<Self, ConfigError> {
        let (file, text) = text_of(path)?;
        let config = Self::parse_for(&text, &file, host).map_err(first)?;
        config.check_is_whole()?;
        Ok(config)
    }

    /// The same file as it is now.
    ///
    /// # Errors
    /// As [`Self::read`]. The built-in demo venue has no file.
    pub fn read_again(&self) -> Result<Self, ConfigError> {
        let host = self.cluster.as_ref().map(|cluster| cluster.name.as_str());
        let path = Path::new(&self.file);
        match PartitionedFile::read(path)? {
            Some(file) => file.parse_again(self, host),
            None => Self::read(path, host),
        }
    }

    /// The demo venue.
    ///
    /// # Panics
    /// If the built-in file is invalid, which a test excludes.
    pub fn demo() -> Self {
        Self::parse(DEMO, "(built-in demo)").unwrap_or_else(|error| panic!("{error}"))
    }

    /// Reads and checks the text of a file.
    ///
    /// # Errors
    /// The first error in the text.
    pub fn parse(text: &str, file: &str) -> Result<Self, ConfigError> {
        Self::parse_for(text, file, None).map_err(first)
    }

    pub(crate) fn parse_for(
        text: &str,
        file: &str,
        host: Option<&str>,
    ) -> Result<Self, Vec<ConfigError>> {
        let mut config = Self::parse_unchecked(text, file)?;
        if let (Some(cluster), Some(host)) = (&mut config.cluster, host) {
            cluster.name = host.into();
        }
        let mistakes = config.mistakes();
        if mistakes.is_empty() {
            return Ok(config);
        }
        Err(mistakes.into_iter().map(|mistake| mistake.found_in(text)).collect())
    }

    /// Reads the syntax and the types of a file.
    pub(crate) fn parse_unchecked(text: &str, file: &str) -> Result<Self, Vec<ConfigError>> {
        let explained = |error| explain(&error, text, file);
        let tables = DeTable::parse(text).map_err(explained)?;
        let stated = StatedKeys::of(tables.get_ref());
        let config = Self::deserialize(Deserializer::from(tables)).map_err(explained)?;
        Ok(Self { file: file.into(), stated, ..config })
    }

    /// For a file without `[[partition]]` tables.
    pub(crate) fn check_is_whole(&self) -> Result<(), ConfigError> {
        let Some(count) = self.venue.partitions else { return Ok(()) };
        let fix = format!("add the [[partition]] tables up to {count}, or remove the key");
        Err(self.error("venue.partitions", "the file has no [[partition]]", &fix))
    }
}

/// The parser's error with its fix, or one for each missing key.
fn explain(error: &toml::de::Error, text: &str, file: &str) -> Vec<ConfigError> {
    let shown = TomlError::new(text, error.span(), error.message());
    let problem = shown.problem();
    let is_missing = problem.starts_with("missing field");
    if is_missing && let Some(all) = required_keys::missing_in(text, file) {
        return all;
    }
    let fix = quoting_fix(error, text).unwrap_or_else(|| {
        format!(
            "{}; `portcullis serve --print-config` shows common keys, and \
             docs/configuration.md all",
            if is_missing { "add it" } else { "correct or remove it" }
        )
    });
    vec![ConfigError { file: file.into(), line: None, key: shown.place(), problem, fix }]
}
