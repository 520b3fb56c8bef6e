//! `portcullis follow`: copies a running venue's log to this host and keeps the copy current.
//!
//! `copying.rs` has the loop, and `heartbeat.rs` tells the venue that it runs.

mod copying;
mod heartbeat;

use anyhow::{Context, anyhow};
use app::keys::log_stream_key;
use copying::Copying;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use storage::journal::Durability;
use storage::log_stream::{Source, replacement};
use storage::truncation::ensure_finished;
use sys::RealDisk;
use sys::fs::file::DataDir;

/// Replicate a running venue to a standby or backup directory.
///
/// Runs until Ctrl-C, waits for the venue, and resumes from whatever DIR already contains. A copy
/// that is too far behind is moved to DIR/replaced, and continues from the newest snapshot.
///
/// If the primary is lost, promote the standby with `portcullis serve CONFIG --data DIR
/// --restored`. Replication is asynchronous, so the last acknowledged orders may be missing.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "EXAMPLES:
  portcullis follow --from 10.0.0.5:9005 --key file:/etc/portcullis/log-read.key --data standby
  portcullis follow --from 10.0.0.5:9005 --key env:LOG_KEY --data backup --once     online backup

The venue must have [log_stream] configured. Docs: docs/backup.md.")]
pub struct FollowArgs {
    /// Log stream addresses, separated by commas. The first that responds is used, unless its
    /// log stays behind another host's. `--once` begins at the furthest.
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', required = true)]
    from: Vec<String>,
    /// Log stream key: `env:NAME`, `file:PATH`, or `text:KEY` for tests.
    #[arg(long, value_name = "SOURCE")]
    key: String,
    /// Destination data directory.
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Durability level of the copy.
    #[arg(long, default_value = "process")]
    durability: Durability,
    /// Exit once the copy has caught up, and fail if it does not get there.
    #[arg(long)]
    once: bool,
    /// Name under which the venue reports this standby when it stops copying [default: the last one
    /// in DIR, or one from the host name].
    #[arg(long, value_name = "NAME", value_parser = heartbeat::parse_name)]
    name: Option<String>,
}

/// Copies until a signal arrives, or with `--once` until the copy is current.
///
/// # Errors
/// The copy cannot be written, or the venue rejects it.
pub fn run(args: &FollowArgs) -> anyhow::Result<ExitCode> {
    let key = log_stream_key(&args.key)
        .map_err(|[problem, fix]| anyhow!("--key: {problem}\n  fix: {fix}"))?;
    let source = Source { hosts: args.from.clone(), key };
    let stop = Arc::new(AtomicBool::new(false));
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, Arc::clone(&stop))
            .context("cannot listen for signals")?;
    }
    sys::host::keep_files_at_least_private();
    let _lock = DataDir::lock(&args.data).with_context(|| {
        format!("{}: cannot use this directory; does a venue run on it?", args.data.display())
    })?;
    replacement::complete(&args.data)?;
    ensure_finished(&RealDisk, &args.data)?;
    let mut copying = Copying::open(args, &source, &stop)?;
    if !args.once {
        copying.heartbeat.report(args, &source)?;
    }
    copying.run()?;
    Ok(ExitCode::SUCCESS)
}
