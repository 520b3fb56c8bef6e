//! Checks a file without a venue, by planning its first start on an empty engine.

use super::file::{HostFile, host_part};
use super::plan::Plan;
use super::store::Store;
use crate::{Config, ConfigError, text_of};
use admin::Problem;
use engine::{Engine, Limits};
use std::collections::HashSet;
use std::path::Path;

impl Config {
    /// Reads a file and checks everything that a start with an empty data directory would reject.
    ///
    /// # Errors
    /// The errors of all tables.
    pub fn check(path: &Path) -> Result<Self, Vec<ConfigError>> {
        let (file, text) = text_of(path).map_err(|error| vec![error])?;
        let config = Self::check_text(&text, &file)?;
        config.check_is_whole().map_err(|error| vec![error])?;
        Ok(config)
    }

    pub(crate) fn check_text(text: &str, file: &str) -> Result<Self, Vec<ConfigError>> {
        let config = Self::parse_unchecked(text, file)?;
        let mut errors = config.mistakes();
        // The plan repeats the checks of each table.
        let known: HashSet<String> = errors.iter().map(|error| error.problem.clone()).collect();
        errors.extend(config.first_start_errors().filter(|error| !known.contains(&error.problem)));
        errors.extend(config.certificates().err());
        if errors.is_empty() {
            Ok(config)
        } else {
            Err(errors.into_iter().map(|error| error.found_in(text)).collect())
        }
    }

    /// Checks what a start with an empty data directory would reject.
    ///
    /// # Errors
    /// The first such error.
    #[cfg(test)]
    pub(crate) fn fits_an_empty_log(&self) -> Result<(), ConfigError> {
        self.first_start_errors().next().map_or(Ok(()), Err)
    }

    fn first_start_errors(&self) -> impl Iterator<Item = ConfigError> {
        // Secrets may exist only where the venue runs.
        let mut config = self.clone();
        for s in &mut config.session {
            s.password_hash = None;
            s.hmac_key = None;
            s.ed25519_key = None;
        }
        let engine = Engine::new(Limits::default());
        let store = Store::default();
        let plan =
            Plan::new(HostFile::of(&config).merge(&store), &store, &engine, &host_part(self));
        plan.problems
            .into_iter()
            .map(|Problem { key, problem, fix }| self.error(key, problem, &fix))
    }
}
