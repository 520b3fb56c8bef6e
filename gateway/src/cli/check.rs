//! `portcullis check`: whether a venue would start with a configuration.

use crate::cli::check_host::shortages;
use crate::cli::end_with_reader;
use crate::server::startup::Assignment;
use config::partitions::PartitionedFile;
use config::{Change, Config, ConfigError};
use serde_json::json;
use std::path::PathBuf;
use std::process::ExitCode;
use sys::threads::clock::utc_now_ns;

/// Days that `--calendar` prints.
const DAYS: u64 = 14;

/// Validate a configuration file.
///
/// Does not read the log, so conflicts with it are detected only when the venue starts.
#[derive(Clone, Debug, clap::Args)]
pub struct CheckArgs {
    /// Configuration file (TOML).
    pub config: PathBuf,
    /// Print the trading phase changes scheduled for the next two weeks.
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
    end_with_reader();
    let checked = match PartitionedFile::read(&args.config) {
        Ok(Some(file)) => file.check(),
        Ok(None) => Config::check(&args.config).map(|config| vec![config]),
        Err(error) => Err(vec![error]),
    };
    match checked {
        Ok(configs) => {
            for (config, threads) in configs.iter().zip(Assignment::preview(&configs)) {
                let changes = match args.calendar {
                    true => Some(config.phase_changes(utc_now_ns(), DAYS)?),
                    false => None,
                };
                print_valid(config, threads, configs.len() > 1, changes.as_deref(), args.json);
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
    changes: Option<&[Change]>,
    as_json: bool,
) {
    let is_own =
        |home: Option<u8>| !has_siblings || config.venue.partition == u32::from(home.unwrap_or(1));
    let instruments = config.instrument.iter().filter(|it| is_own(it.partition)).count();
    let sessions = config.session.len();
    let is_first_start = !config.host.data.join("journal").exists();
    let mut warnings = config.warnings(utc_now_ns(), is_first_start);
    warnings.extend(config.passed_expiries(utc_now_ns()));
    warnings.extend(config.isolation_warning());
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
        if let Some(changes) = changes {
            reported["calendar"] = json!(changes);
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
    for Change { time, local, phase, instrument } in changes.unwrap_or_default() {
        let phase = json!(phase);
        let phase = phase.as_str().unwrap_or("");
        let of = instrument.as_deref().unwrap_or("all");
        println!("{local:<26}  {time}  {phase:<18}  {of}");
    }
    if changes.is_some_and(<[Change]>::is_empty) {
        println!("no [[schedule]] acts in the next two weeks");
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
