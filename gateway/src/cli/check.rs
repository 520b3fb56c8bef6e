//! `portcullis check`: whether a venue would start with a configuration.

use crate::cli::check_calendar::Calendar;
use crate::cli::check_host::shortages;
use crate::cli::end_with_reader;
use crate::server::startup::Assignment;
use config::partitions::{PartitionedFile, directory_of};
use config::{Config, ConfigError};
use serde_json::json;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use sys::threads::clock::utc_now_ns;

/// Validate a configuration file.
///
/// Does not read the log, so conflicts with it are detected only when the venue starts.
#[derive(Clone, Debug, clap::Args)]
pub struct CheckArgs {
    /// Configuration file (TOML).
    pub config: PathBuf,
    /// Print the trading phase changes scheduled for the next two weeks. If the file has no schedule,
    /// print those of the running venue.
    #[arg(long)]
    pub calendar: bool,
    /// Print JSON.
    #[arg(long)]
    pub json: bool,
}

/// Runs the subcommand.
///
/// # Errors
/// None: mistakes in the file are printed.
pub fn run(args: &CheckArgs) -> anyhow::Result<ExitCode> {
    run_with_data(args, None)
}

/// The same for a venue whose data directory is not the one that its file names.
///
/// # Errors
/// See [`run`].
pub fn run_with_data(args: &CheckArgs, data: Option<&Path>) -> anyhow::Result<ExitCode> {
    end_with_reader();
    let checked = match PartitionedFile::read(&args.config) {
        Ok(Some(file)) => file.check(),
        Ok(None) => Config::check(&args.config).map(|config| vec![config]),
        Err(error) => Err(vec![error]),
    };
    match checked {
        Ok(mut configs) => {
            if let Some(data) = data {
                for (number, config) in (1..).zip(&mut configs) {
                    config.host.data = directory_of(data, number);
                }
            }
            for (config, threads) in configs.iter().zip(Assignment::preview(&configs)) {
                let calendar = args.calendar.then(|| Calendar::of(config)).transpose()?;
                print_valid(config, threads, configs.len() > 1, calendar.as_ref(), args.json);
            }
            Ok(ExitCode::SUCCESS)
        }
        Err(mistakes) => {
            print_mistakes(&mistakes, args.json);
            Ok(ExitCode::FAILURE)
        }
    }
}

fn print_valid(
    config: &Config,
    threads: Result<Assignment, ConfigError>,
    has_siblings: bool,
    calendar: Option<&Calendar>,
    as_json: bool,
) {
    let is_own =
        |home: Option<u8>| !has_siblings || config.venue.partition == u32::from(home.unwrap_or(1));
    let instruments = config.instrument.iter().filter(|it| is_own(it.partition)).count();
    let sessions = config.session.len();
    let mut warnings = Vec::from_iter(config.fixed_epoch_warning());
    warnings.extend(config.passed_expiries(utc_now_ns()));
    warnings.extend(config.certificates().ok().flatten().and_then(|loaded| loaded.warning()));
    // Only a warning: the file may be meant for another host.
    let mut warn = |ConfigError { key, problem, fix, .. }| {
        warnings.push(format!("{key}: the venue would not start on this host: {problem}; {fix}"));
    };
    shortages(config).into_iter().for_each(&mut warn);
    let partition = has_siblings.then_some(config.venue.partition);
    let plan = match threads {
        Ok(threads) => threads.describe(),
        Err(mut error) => {
            if let Some(partition) = partition {
                error.problem = format!("partition {partition}: {}", error.problem);
            }
            warn(error);
            None
        }
    };
    if as_json {
        let file = &config.file;
        let mut reported =
            json!({"ok": true, "file": file, "instruments": instruments, "sessions": sessions});
        if let Some(partition) = partition {
            reported["partition"] = json!(partition);
        }
        if !warnings.is_empty() {
            reported["warnings"] = json!(warnings);
        }
        if let Some(plan) = plan {
            reported["cpus"] = json!(plan);
        }
        if let Some(Calendar { changes, note, .. }) = calendar {
            reported["calendar"] = json!(changes);
            if let Some(note) = note {
                reported["calendar_note"] = json!(note);
            }
        }
        println!("{reported}");
        return;
    }
    warnings.iter().for_each(|warning| eprintln!("{}: warning: {warning}", config.file));
    let partition = partition.map(|number| format!(" partition {number}:")).unwrap_or_default();
    println!("{}:{partition} valid: {instruments} instruments, {sessions} sessions", config.file);
    if let Some(plan) = plan {
        println!("CPUs on this host: {plan}");
    }
    if let Some(calendar) = calendar {
        calendar.print();
    }
}

fn print_mistakes(mistakes: &[ConfigError], as_json: bool) {
    if !as_json {
        mistakes.iter().for_each(|mistake| eprintln!("{mistake}"));
        return;
    }
    let reported = |mistake: &ConfigError| {
        let ConfigError { file, line, key, problem, fix } = mistake;
        json!({"ok": false, "file": file, "line": line, "key": key, "problem": problem, "fix": fix})
    };
    let mut first = mistakes.first().map_or_else(|| json!({"ok": false}), reported);
    first["mistakes"] = mistakes.iter().map(reported).collect();
    println!("{first}");
}
