//! `portcullis follow`: copies a running venue's log to this host and keeps the copy current.

use anyhow::{Context, anyhow, bail};
use app::keys::log_stream_key;
use config::partitions::directory_of;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use storage::journal::Durability;
use storage::log_stream::copy::LogCopy;
use storage::log_stream::subscription::Subscription;
use storage::log_stream::{Source, StartAt, StreamError};
use storage::truncation::ensure_finished;
use sys::RealDisk;
use sys::fs::file::DataDir;

/// Longest wait for the next batch; bounds how late a signal is noticed.
const WAIT: Duration = Duration::from_millis(100);
/// Pause before the next attempt to connect.
const RETRY: Duration = Duration::from_secs(1);

/// Replicate a running venue to a standby or backup directory.
///
/// Runs until Ctrl-C, and resumes from whatever DIR already contains. If the primary is lost,
/// promote the standby with `portcullis serve CONFIG --data DIR`. Replication is asynchronous, so
/// the last acknowledged orders may be missing.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "EXAMPLES:
  portcullis follow --from 10.0.0.5:9005 --key file:/etc/portcullis/log-read.key --data standby
  portcullis follow --from 10.0.0.5:9005 --key env:LOG_KEY --data backup --once     online backup

The venue must have [log_stream] configured. Docs: docs/backup.md.")]
pub struct FollowArgs {
    /// Log stream addresses, separated by commas. The first that responds is used.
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
    /// Exit once the copy has caught up.
    #[arg(long)]
    once: bool,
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
    let _lock = DataDir::lock(&args.data).with_context(|| {
        format!("{}: cannot use this directory; does a venue run on it?", args.data.display())
    })?;
    ensure_finished(&RealDisk, &args.data)?;
    let mut copy = LogCopy::existing(&args.data, args.durability)
        .with_context(|| args.data.display().to_string())?;
    let mut fails_fast = true;
    while !stop.load(Ordering::Relaxed) {
        match follow(args, &source, &mut copy, &mut fails_fast, &stop) {
            Ok(()) => break,
            // A wrong address or key shows at once; later the venue may only be restarting.
            Err(error) if fails_fast || !StreamError::is_passing(&error) => return Err(error),
            Err(error) => {
                eprintln!("portcullis: {error:#}. Retrying");
                let until = Instant::now() + RETRY;
                while Instant::now() < until && !stop.load(Ordering::Relaxed) {
                    std::thread::sleep(WAIT);
                }
            }
        }
    }
    if let Some(copy) = copy {
        let seq = copy.seq();
        copy.finish()?;
        println!("stopped at sequence {seq}");
    }
    Ok(ExitCode::SUCCESS)
}

/// One connection.
fn follow(
    args: &FollowArgs,
    source: &Source,
    copy: &mut Option<LogCopy>,
    fails_fast: &mut bool,
    stop: &AtomicBool,
) -> anyhow::Result<()> {
    let mut subscription = match copy {
        Some(copy) => copy.resume(&args.data, source)?,
        None => Subscription::open(source, StartAt::Newest, true)?,
    };
    if copy.is_none() {
        println!("{}: receiving a snapshot", subscription.host());
        *copy = Some(LogCopy::receive(&args.data, &mut subscription, args.durability)?);
    }
    let Some(copy) = copy else { bail!("there is a copy now") };
    println!("{}: following from sequence {}", subscription.host(), copy.seq());
    *fails_fast = args.once;
    let mut was_current = false;
    let mut named = Vec::new();
    while !stop.load(Ordering::Relaxed) {
        copy.turn(&mut subscription, WAIT)?;
        let is_current = copy.lag() == Some(0);
        if is_current && copy.other_partitions() != named {
            named = copy.other_partitions();
            warn_of_missing_partitions(&args.data, copy.partition(), &named);
        }
        if is_current && !was_current {
            println!("current at sequence {}", copy.seq());
            was_current = true;
            if args.once {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// A partition is not missing if its copy is where a data directory has it.
fn warn_of_missing_partitions(data: &Path, own: u32, others: &[u8]) {
    let first = if own == 1 { data.into() } else { data.join("..") };
    let is_missing = |other: &&u8| !directory_of(&first, (**other).into()).join("journal").is_dir();
    let missing = Vec::from_iter(others.iter().filter(is_missing).map(u8::to_string));
    if !missing.is_empty() {
        eprintln!(
            "portcullis: this copy has only partition {own}, and lacks partition {}\n  \
             fix: run one `follow` for each, into DIR/partition-K for a further one",
            missing.join(", ")
        );
    }
}
