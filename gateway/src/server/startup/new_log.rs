//! Decides whether a data directory without a log may become a new venue.
//!
//! A volume that is not mounted looks like a new one. Such a venue would pay its first deposits
//! again, and would have forgotten every ledger reference. Next: `missing_journal.rs`, for a
//! directory that still has traces of its log.

use super::missing_journal;
use admin::words::shell_word;
use anyhow::{Context, bail};
use config::Config;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::Path;
use storage::identity::Identity;
use storage::log_stream::copy::is_unfinished;
use storage::truncation::ensure_finished;
use sys::{Disk, RealDisk};

/// Acts like `--first-host` for one start of a service, whose command line is fixed.
const REQUEST_FILE: &str = "create-log";

/// For `--restored`.
///
/// # Errors
/// The data directory has no log.
pub fn require_log(config: &Config) -> anyhow::Result<()> {
    let data = &config.host.data;
    if lacks_log(data)? {
        bail!(
            "--restored: {} has no log. Nothing was changed\n  fix: correct host.data or --data, or \
             restore a backup into this directory",
            data.display()
        );
    }
    Ok(())
}

/// For a start without `--first-host`. A cluster's members wait for their first host instead, and
/// further partitions for partition 1.
///
/// # Errors
/// The venue has no log and serves other machines, and nobody has requested a new log.
pub fn check_unrequested(partitions: &[Config]) -> anyhow::Result<()> {
    let first = &partitions[0];
    let data = &first.host.data;
    let Some((key, address)) = partitions.iter().find_map(public_address) else { return Ok(()) };
    if first.cluster.is_some() || data.join(REQUEST_FILE).exists() || !lacks_log(data)? {
        return Ok(());
    }
    // A power loss can take all segments of a log that was never synced.
    if Identity::read(&RealDisk, data)?.is_some() {
        return Ok(());
    }
    let arguments = std::env::args_os().map(|word| shell_word(&word.to_string_lossy()).to_string());
    let request = std::path::absolute(data.join(REQUEST_FILE))?;
    bail!(
        "{} has no log, and this host serves other machines ({key} is {address}). Nothing was \
         changed\n  fix: if the venue has run before, mount its volume, or correct host.data or \
         --data\n  for a new venue, start it once with: {} --first-host\n  or as the packaged \
         service: sudo touch {} && sudo systemctl reset-failed portcullis && sudo systemctl start \
         portcullis",
        data.display(),
        Vec::from_iter(arguments).join(" "),
        shell_word(&request.to_string_lossy())
    );
}

/// The log exists.
pub(super) fn end_request(data: &Path) -> anyhow::Result<()> {
    let path = data.join(REQUEST_FILE);
    match RealDisk.remove(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed.with_context(|| format!("cannot remove {}", path.display())),
    }
}

fn public_address(config: &Config) -> Option<(&'static str, SocketAddr)> {
    let log_stream = config.log_stream.as_ref().map(|table| ("log_stream.listen", table.listen));
    let mut all = config.client_addresses().into_iter().chain(log_stream);
    // The replay service only repeats the public feed.
    all.find(|(key, address)| *key != "feed.replay" && !address.ip().to_canonical().is_loopback())
}

/// `false` also if a later stage of the start completes the log, or has a better error for it.
fn lacks_log(data: &Path) -> anyhow::Result<bool> {
    let examine = || -> anyhow::Result<bool> {
        Ok(RealDisk.list(&data.join("journal"), ".log")?.is_empty()
            && ensure_finished(&RealDisk, data).is_ok()
            && !is_unfinished(data)?
            && missing_journal::describe(data)?.is_none())
    };
    examine().with_context(|| format!("{}: cannot use this data directory", data.display()))
}
