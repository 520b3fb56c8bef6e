//! The command line of `portcullis-records`.
#![forbid(unsafe_code)]

use anyhow::Context;
use app::VERSION;
use app::manual::{ManualArgs, write};
use clap::{Args, CommandFactory, Parser, Subcommand};
use records::config::{Config, DEMO};
#[cfg(feature = "archive")]
use records::stores::archive;
#[cfg(feature = "kafka")]
use records::stores::kafka;
use records::stores::status;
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
    /// Show the position and lag of each store
    Status(File),
    /// Restore a data directory for `portcullis serve` from an archive
    #[cfg(feature = "archive")]
    Restore(Restore),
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

#[cfg(feature = "archive")]
#[derive(Args)]
struct Restore {
    /// Archive location: a directory or s3://BUCKET/PREFIX
    archive: String,
    /// Data directory to restore into; must be empty
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Sequence number of the last command to restore; default: the end of the archive
    #[arg(long, value_name = "SEQUENCE")]
    until: Option<u64>,
}

fn main() -> ExitCode {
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
    match Arguments::parse().command {
        Command::Run(Run { print_config: true, .. }) => print!("{DEMO}"),
        Command::Run(Run { file, .. }) => {
            let (config, stop) = (file.read()?, Arc::new(AtomicBool::new(false)));
            for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
                signal_hook::flag::register(signal, Arc::clone(&stop))
                    .context("cannot listen for signals")?;
            }
            records::recorder::run(&config, &stop)?;
        }
        Command::Status(file) => {
            let address = file.read()?.listen;
            let address =
                address.context("the configuration has no `listen`, so nobody answers")?;
            print!("{}", status::ask(address)?);
        }
        #[cfg(feature = "archive")]
        Command::Restore(Restore { archive, data, until }) => {
            let last = archive::restore::restore(&archive, &data, until)?;
            println!("{}: the log up to command {last}", data.display());
        }
        #[cfg(feature = "kafka")]
        Command::Schema => {
            let topics = kafka::TOPICS.iter().map(|(table, topic, _)| (*topic, table.schema()));
            let topics: std::collections::BTreeMap<_, _> = topics.collect();
            println!("{}", serde_json::to_string_pretty(&topics)?);
        }
        Command::Manual(args) => write(Arguments::command(), &args.directory)?,
    }
    Ok(())
}
