//! Keeps a partition 1 whose log is lost from beginning a new venue beside its further partitions.
//!
//! It reads their default directories only. On other hosts they report the loss when they connect.

use crate::cli::journal::JournalFiles;
use anyhow::{Context, bail};
use config::Config;
use config::partitions::directory_of;
use sbe_schemas::header::Message;
use sbe_schemas::journal::LinkState;
use std::path::Path;

/// # Errors
/// It has no log, and a further partition in its data directory has linked before.
pub fn check_first_partition(config: &Config) -> anyhow::Result<()> {
    let data = &config.host.data;
    if config.is_further_partition() || data.join("journal").exists() {
        return Ok(());
    }
    for number in 2..=config.venue.partitions.unwrap_or(1) {
        let directory = directory_of(data, number.into());
        if has_linked(&directory).with_context(|| directory.display().to_string())? {
            bail!(
                "partition 1 has no log in {}, but partition {number} has traded with one\n  \
                 fix: restore it. To give it up, start with --halted, and raise venue.link_epoch. \
                 For a new venue, remove {} too",
                data.display(),
                directory.display()
            );
        }
    }
    Ok(())
}

fn has_linked(directory: &Path) -> anyhow::Result<bool> {
    // A partition that starts now may be creating its log, and that one has never linked.
    let Ok(mut files) = JournalFiles::open(directory) else { return Ok(false) };
    if files.first_seq() > 1 {
        return Ok(true);
    }
    while let Some((_, batch)) = files.next_batch()? {
        if batch.commands().any(|command| LinkState::decode(command).is_ok()) {
            return Ok(true);
        }
    }
    Ok(false)
}
