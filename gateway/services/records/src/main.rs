//! The command line of `portcullis-records`.
#![forbid(unsafe_code)]

use anyhow::Context;
use app::VERSION;
use app::manual::{ManualArgs, write};
use clap::{Args, CommandFactory, Parser, Subcommand};
#[cfg(feature = "archive")]
use records::archive::{places, restore, verify};
use records::config::{Config, DEMO};
use records::partitions::with_store;
use records::report::statements::{Recipients, write_for};
use records::{health, repair};
use std::io::IsTerminal;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

/// Export a venue's orders, trades, ledger and candles to databases, Kafka or an archive
#[derive(Parser)]
#[command(name = "portcullis-records", version = VERSION, propagate_version = true)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Consume a venue's log and write to the configured stores until SIGTERM or Ctrl-C
    Run(Run),
    /// Show the position, lag and health of each store; exit code 1 unless all are healthy
    Status(File),
    /// Write each member's trades, positions, fees, balances and movements of a trading day as CSV
    Report(Report),
    /// Add the rows that a database has rejected, once the cause is removed
    Retry(Stores),
    /// Take stores back to where a restore or truncation forked the log, and list the lost trades
    Rewind(Rewind),
    /// Continue stores after commands that neither the venue nor an archive has any more
    SkipGap(Repair),
    /// Convert databases to the compact layout, unless that would break something in them
    Compact(Compact),
    /// Restore a data directory for `portcullis serve` from an archive
    #[cfg(feature = "archive")]
    Restore(Restore),
    /// Replay an archive, and check its base snapshots and Parquet files against its log
    #[cfg(feature = "archive")]
    Verify(Verify),
    /// Print the JSON Schema of the Kafka messages
    #[cfg(feature = "kafka")]
    Schema,
    #[command(hide = true)]
    Manual(ManualArgs),
}

/// Without CONFIG, exports the local venue to a SQLite file.
#[derive(Args)]
struct Run {
    #[command(flatten)]
    file: File,
    /// Print the default configuration, with comments, and exit
    #[arg(long)]
    print_config: bool,
}

#[derive(Args)]
struct File {
    /// Configuration file (TOML); `run --print-config` prints a template
    config: Option<PathBuf>,
}

impl File {
    fn read(&self) -> anyhow::Result<Config> {
        match &self.config {
            Some(path) => Config::read(path),
            None => Config::parse(DEMO),
        }
    }
}

#[derive(Args)]
struct Stores {
    #[command(flatten)]
    file: File,
    /// Use only the store with this name
    #[arg(long, value_name = "NAME")]
    store: Option<String>,
}

impl Stores {
    /// The configuration of each partition that has one of them.
    fn partitions(&self) -> anyhow::Result<Vec<Config>> {
        Ok(with_store(&self.file.read()?, self.store.as_deref()))
    }
}

#[derive(Args)]
struct Report {
    #[command(flatten)]
    stores: Stores,
    /// The trading day, by the date on which it ends in the venue's time zone
    #[arg(long, value_name = "YYYY-MM-DD")]
    day: jiff::civil::Date,
    /// The files go to DIR/DAY/firm-NUMBER
    #[arg(long, value_name = "DIR", default_value = "reports")]
    out: PathBuf,
    /// Write a statement for each account instead, to DIR/DAY-accounts/firm-NUMBER/account-NAME
    #[arg(long)]
    by_account: bool,
    /// Write only the statement of this account, such as a customer's
    #[arg(long, value_name = "FIRM/NAME", value_parser = parse_account)]
    account: Option<Recipients>,
}

fn parse_account(text: &str) -> Result<Recipients, &'static str> {
    let parsed = text.split_once('/').and_then(|(firm, name)| Some((firm.parse().ok()?, name)));
    let (firm, name) =
        parsed.ok_or("write the firm's number and the account's name, such as 30/ANN")?;
    Ok(Recipients::Account(firm, name.into()))
}

/// The venue must run, and the recorder must be stopped.
#[derive(Args)]
struct Repair {
    #[command(flatten)]
    stores: Stores,
    /// Only print what would happen
    #[arg(long)]
    dry_run: bool,
}

impl Repair {
    fn scope(&self) -> repair::Scope<'_> {
        repair::Scope { store: self.stores.store.as_deref(), dry_run: self.dry_run }
    }
}

/// The recorder may be running. It waits for the conversion, and then catches up.
#[derive(Args)]
struct Compact {
    #[command(flatten)]
    stores: Stores,
    /// Rehearse the change, and list each object that would stop working
    #[arg(long)]
    dry_run: bool,
}

#[derive(Args)]
struct Rewind {
    #[command(flatten)]
    repair: Repair,
    /// The last command before the fork, if a store cannot find it
    #[arg(long, value_name = "SEQUENCE")]
    to: Option<u64>,
}

#[cfg(feature = "archive")]
#[derive(Args)]
struct Verify {
    /// Archive location: a directory or s3://BUCKET/PREFIX
    archive: String,
    /// Start at the last base snapshot that is not after this command; default: the beginning
    #[arg(long, value_name = "SEQUENCE")]
    from: Option<u64>,
    /// Check only this partition; default: all, or with --from the first
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    partition: Option<u32>,
}

#[cfg(feature = "archive")]
#[derive(Args)]
struct Restore {
    /// Archive location: a directory or s3://BUCKET/PREFIX
    archive: String,
    /// Data directory to restore into; must be empty
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// The last command to restore, or a time such as 2026-12-21T14:30:00Z; default: everything
    #[arg(long, value_name = "SEQUENCE|TIME")]
    until: Option<restore::Until>,
    /// The partition to restore; default: the first
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    partition: Option<u32>,
}

fn main() -> ExitCode {
    sys::huge::map_large_blocks();
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("portcullis-records: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> anyhow::Result<()> {
    // Databases and buckets are reached with the same cryptography as venues.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    let log = tracing_subscriber::fmt().with_writer(std::io::stderr).with_target(false);
    if std::io::stderr().is_terminal() {
        log.init()
    } else {
        log.with_ansi(false).init()
    }
    let out = &mut std::io::stdout();
    let command = Arguments::parse().command;
    // Manual pages are the only files without members' data.
    if !matches!(command, Command::Manual(_)) {
        sys::host::keep_files_at_least_private();
    }
    match command {
        Command::Run(Run { print_config: true, .. }) => print!("{DEMO}"),
        Command::Run(Run { file, .. }) => {
            let config = file.read()?;
            let stop = Arc::new(AtomicBool::new(false));
            for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
                signal_hook::flag::register(signal, Arc::clone(&stop))
                    .context("cannot listen for signals")?;
            }
            records::recorder::run(&config, &stop)?;
        }
        Command::Status(file) => status(&file.read()?)?,
        Command::Report(args) => write_report(&args)?,
        Command::Retry(args) => {
            args.partitions()?
                .iter()
                .try_for_each(|it| repair::retry(it, args.store.as_deref(), out))?;
        }
        Command::Rewind(Rewind { repair: args, to }) => {
            let all = args.stores.partitions()?;
            anyhow::ensure!(
                to.is_none() || all.len() == 1,
                "--to is a sequence of one partition\n  fix: add --store"
            );
            all.iter().try_for_each(|it| repair::rewind(it, args.scope(), to, out))?;
        }
        Command::Compact(Compact { stores, dry_run }) => {
            let scope = repair::Scope { store: stores.store.as_deref(), dry_run };
            records::compaction::compact(&stores.file.read()?, scope, out)?;
        }
        Command::SkipGap(args) => {
            args.stores
                .partitions()?
                .iter()
                .try_for_each(|it| repair::skip_gap(it, args.scope(), out))?;
        }
        #[cfg(feature = "archive")]
        Command::Restore(args) => restore_archive(&args)?,
        #[cfg(feature = "archive")]
        Command::Verify(args) => verify_archives(&args)?,
        #[cfg(feature = "kafka")]
        Command::Schema => {
            println!("{}", serde_json::to_string_pretty(&records::stores::kafka::schemas())?);
        }
        Command::Manual(args) => write(Arguments::command(), &args.directory)?,
    }
    Ok(())
}

fn status(config: &Config) -> anyhow::Result<()> {
    let address = config.listen.context("the configuration has no `listen`\n  fix: add it")?;
    let all = health::statuses(address)?;
    print!("{}", health::table(&all));
    let unhealthy: Vec<&str> = all.iter().filter(|it| !it.healthy).map(|it| &*it.store).collect();
    anyhow::ensure!(unhealthy.is_empty(), "not healthy: {}", unhealthy.join(", "));
    Ok(())
}

fn write_report(Report { stores, day, out, by_account, account }: &Report) -> anyhow::Result<()> {
    let all = if *by_account { Recipients::Accounts } else { Recipients::Firms };
    let recipients = account.as_ref().unwrap_or(&all);
    let written = write_for(&stores.file.read()?, stores.store.as_deref(), *day, out, recipients)?;
    let whom = if *recipients == Recipients::Firms { "members" } else { "accounts" };
    println!("{}: reports of {} {whom}", written.directory.display(), written.members);
    if let Some(until) = written.partial_until {
        eprintln!(
            "portcullis-records: warning: the day has not ended; its records go until {until}"
        );
    }
    Ok(())
}

#[cfg(feature = "archive")]
fn restore_archive(Restore { archive, data, until, partition }: &Restore) -> anyhow::Result<()> {
    let place = places::resolve(archive, *partition)?;
    let further = match partition {
        Some(_) => Vec::new(),
        None => places::further_archives(&place).unwrap_or_else(|error| {
            eprintln!("portcullis-records: warning: cannot look for further partitions: {error:#}");
            Vec::new()
        }),
    };
    let restore::Restored { seq, time_ns, base_seq } = restore::restore(&place, data, *until)?;
    let data = data.display();
    println!("{data}: the log up to command {seq}");
    let replayed = seq - base_seq;
    eprintln!("the restored log ends at {}; {replayed} commands were replayed", time(time_ns)?);
    for number in 2..further.len() + 2 {
        eprintln!(
            "partition {number} is not restored yet: portcullis-records restore {archive} \
             --partition {number} --data {data}/partition-{number}"
        );
    }
    Ok(())
}

/// Standard output has the result of one archive, and standard error those of further partitions.
#[cfg(feature = "archive")]
fn verify_archives(Verify { archive, from, partition }: &Verify) -> anyhow::Result<()> {
    let place = places::resolve(archive, *partition)?;
    println!("{}", verify_archive(&place, *from)?);
    if from.is_none() && partition.is_none() {
        for further in places::further_archives(&place)? {
            eprintln!("{}", verify_archive(&further, None)?);
        }
    }
    Ok(())
}

#[cfg(feature = "archive")]
fn verify_archive(place: &str, from: Option<u64>) -> anyhow::Result<String> {
    let verify::Verified { base_seq, seq, time_ns, state_hash, log_files, bases, parquet_files } =
        verify::verify(place, from)?;
    Ok(format!(
        "{place}: commands {} to {seq} are intact, until {}\nlog files: {log_files}, bases: \
         {bases}, Parquet files: {parquet_files}, state hash: {state_hash:016x}",
        base_seq + 1,
        time(time_ns)?
    ))
}

#[cfg(feature = "archive")]
fn time(time_ns: u64) -> anyhow::Result<jiff::Timestamp> {
    Ok(jiff::Timestamp::from_nanosecond(time_ns.into())?)
}
