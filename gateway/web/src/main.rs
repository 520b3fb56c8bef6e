//! The command line of `portcullis-web`.
#![forbid(unsafe_code)]

use anyhow::anyhow;
use app::VERSION;
use app::keys::{key_at, log_stream_key};
use app::manual;
use clap::{CommandFactory, Parser};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use storage::log_stream::Source;
use web::accounts::keys::Keys;
use web::market::past::Past;

/// The exchange over HTTP and WebSocket, in the dialect of Binance Spot
#[derive(Parser)]
#[command(name = "portcullis-web", version = VERSION)]
struct Options {
    /// Address of the API
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:8080")]
    listen: SocketAddr,
    /// Log streams of the venue's hosts (`[log_stream]` in its configuration)
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', default_value = "127.0.0.1:9005")]
    from: Vec<String>,
    /// Key of the log stream: env:NAME, file:PATH, or text:KEY for tests
    #[arg(long, value_name = "KEY", default_value = "env:PORTCULLIS_LOG_KEY")]
    key: String,
    /// API keys and how to reach the venue with orders, in a file or at env:NAME; without it,
    /// market data only
    #[arg(long, value_name = "FILE")]
    accounts: Option<PathBuf>,
    /// Records of the venue, for what is older than this process: postgres://…, a file of SQLite, or
    /// env:NAME or file:PATH with that
    #[arg(long, value_name = "DATABASE")]
    records: Option<String>,
    /// Write the manual page and shell completions to this directory, and end
    #[arg(long, value_name = "DIR", hide = true)]
    manual: Option<PathBuf>,
}

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("portcullis-web: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> anyhow::Result<()> {
    let options = Options::parse();
    if let Some(directory) = &options.manual {
        return manual::write(Options::command(), directory);
    }
    tracing_subscriber::fmt().with_writer(std::io::stderr).with_target(false).init();
    let key = log_stream_key(&options.key)
        .map_err(|[problem, fix]| anyhow!("--key: {problem}\n  fix: {fix}"))?;
    let keys = options.accounts.map(|file| Keys::read(&file)).transpose()?;
    let place = |text: String| match key_at(&text, 1) {
        Some(kept) => String::from_utf8_lossy(&kept).into_owned(),
        None => text,
    };
    let past = options.records.map(|text| Past::at(place(text)));
    web::run(Source { hosts: options.from, key }, options.listen, keys, past)
}
