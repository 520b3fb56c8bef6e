//! The plan of `host.dedicated` for this host, as `serve` would make it.

use crate::cli::doctor::Finding;
use crate::server::startup::Assignment;
use config::Config;
use config::ConfigError;
use config::partitions::PartitionedFile;
use std::path::Path;

const SUBJECT: &str = "CPUs";

/// One finding for each partition that has a plan, or that cannot get its cores.
pub(super) fn look(config: &Path) -> Vec<Finding> {
    let files = match read(config) {
        Ok(files) => files,
        Err(ConfigError { key, problem, .. }) => {
            return vec![Finding::unknown(SUBJECT, format!("no plan: {key}: {problem}"))];
        }
    };
    let mut findings = Vec::new();
    for (number, threads) in (1..).zip(Assignment::preview(&files)) {
        let subject = match files.len() {
            1 => SUBJECT.into(),
            _ => format!("partition {number} {SUBJECT}"),
        };
        findings.extend(match threads {
            Ok(threads) => threads.describe().map(|plan| Finding::pass(&subject, plan)),
            Err(error) => Some(Finding::warn(&subject, error.problem, error.fix)),
        });
    }
    findings
}

/// The file of each partition.
pub(super) fn read(config: &Path) -> Result<Vec<Config>, ConfigError> {
    match PartitionedFile::read(config)? {
        Some(file) => file.parse(None, None),
        None => Ok(vec![Config::read(config, None)?]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_partition_of_a_dedicated_host_has_its_plan_or_the_fix() {
        let directory = testkit::scratch("doctor-plan");
        let file = directory.join("venue.toml");
        let text = config::partitions::demo_with_partitions(2);
        std::fs::write(&file, text.replacen("\n[host]", "\n[host]\ndedicated = true", 1)).unwrap();
        let findings = look(&file);
        std::fs::remove_dir_all(directory).unwrap();
        assert_eq!(findings.len(), 2, "{findings:?}");
        for Finding { seen, fix, .. } in findings {
            assert!(seen.contains(" · others ") || fix.contains("fewer partitions"), "{seen}");
        }
    }
}
