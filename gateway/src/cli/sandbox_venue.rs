//! The venue's process of `portcullis sandbox`: a hidden command that only the driver starts.
//!
//! It rejects a data directory that exists, so no real venue's log can get a simulated time.

use crate::server::startup;
use anyhow::{Context, ensure};
use config::Config;
use sandbox::venue::protocol::Start;
use std::process::ExitCode;

/// Runs the venue that standard input describes, until that ends.
///
/// # Errors
/// The venue cannot start.
pub fn run() -> anyhow::Result<ExitCode> {
    let mut line = String::new();
    std::io::stdin().read_line(&mut line)?;
    let start: Start =
        serde_json::from_str(&line).context("only `portcullis sandbox` starts this command")?;
    let config = Config::parse(&start.config, "(sandbox)")?;
    ensure!(
        config.cluster.is_none() && !config.host.data.exists(),
        "a sandbox runs alone, in a new data directory"
    );
    startup::serve_simulated(&config, start.clock)?;
    start.clean_up();
    Ok(ExitCode::SUCCESS)
}
