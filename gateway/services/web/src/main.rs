//! The command line of `portcullis-web`.
#![forbid(unsafe_code)]

use anyhow::{Context, anyhow, bail};
use app::VERSION;
use app::keys::{key_at, log_stream_key};
use app::manual;
use clap::builder::RangedU64ValueParser;
use clap::{CommandFactory, Parser};
use ipnet::IpNet;
use problems::ProblemKind;
use std::io::IsTerminal;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;
use storage::log_stream::Source;
use sys::small_blocks::SmallBlocks;
use tokio::signal::unix::{SignalKind, signal};
use web::Past;
use web::accounts::keys::Keys;
use web::accounts::orders::Retention;

/// A request makes about a hundred allocations (`scripts/benchmark interfaces`).
#[global_allocator]
static MEMORY: SmallBlocks<mimalloc::MiMalloc> = SmallBlocks(mimalloc::MiMalloc);

/// Web interface and Binance Spot-compatible REST and WebSocket API for a venue
#[derive(Parser)]
#[command(name = "portcullis-web", version = VERSION)]
struct Options {
    /// HTTP listen address
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:8080")]
    listen: SocketAddr,
    /// Serve the admin API (/admin/v1) and /metrics at this address instead of at --listen
    #[arg(long, value_name = "ADDRESS:PORT")]
    admin_listen: Option<SocketAddr>,
    /// Log stream address of each venue host, separated by commas (`log_stream.listen`)
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', value_parser = host_and_port,
          default_value = "127.0.0.1:9005")]
    from: Vec<String>,
    /// The same for a further partition of the venue; repeat it for each. --from is partition 1
    #[arg(long, value_name = "NUMBER=HOST:PORT", value_parser = partition)]
    partition: Vec<(u8, Vec<String>)>,
    /// Log stream key: env:NAME, file:PATH, or text:KEY for tests
    #[arg(long, value_name = "KEY", default_value = "env:PORTCULLIS_LOG_KEY")]
    key: String,
    /// API keys and order entry settings, as a file or env:NAME. If omitted, customers get only
    /// market data. The keys are reloaded when the file changes, and on SIGHUP
    #[arg(long, value_name = "FILE")]
    accounts: Option<PathBuf>,
    /// The venue's `host.secrets_key`, which decrypts the secrets of API keys that admin commands
    /// have created: env:NAME, file:PATH, or text:KEY for tests
    #[arg(long, value_name = "PLACE")]
    secrets_key: Option<String>,
    /// portcullis-records database for historical queries: postgres://…, a SQLite file, or env:NAME
    /// or file:PATH containing either
    #[arg(long, value_name = "DATABASE")]
    records: Option<String>,
    /// For demos: the operator console offers this admin token to every visitor
    #[arg(long, value_name = "TOKEN")]
    demo_admin_token: Option<String>,
    /// Serve HTTPS with this certificate chain, in PEM format. It is reloaded when it changes
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    tls_certificate: Option<PathBuf>,
    /// Private key of --tls-certificate, in PEM format
    #[arg(long, value_name = "FILE", requires = "tls_certificate")]
    tls_key: Option<PathBuf>,
    /// Addresses or networks (10.0.0.0/8) of load balancers, separated by commas. For their
    /// requests, rate limits count the client in X-Forwarded-For
    #[arg(long, value_name = "NETWORK", value_delimiter = ',', value_parser = network)]
    trusted_proxies: Vec<IpNet>,
    /// Request weight that an API key, or an address without one, may use in a minute
    #[arg(long, value_name = "WEIGHT", default_value_t = web::rest::WEIGHT_MAX,
          value_parser = clap::value_parser!(u32).range(1..))]
    weight_limit: u32,
    /// Connections of HTTP and WebSocket. Beyond that, the client with the most loses some
    #[arg(long, value_name = "COUNT", default_value_t = web::ClientSettings::default().connections_max,
          value_parser = RangedU64ValueParser::<usize>::new().range(10..=10_000_000))]
    connections_max: usize,
    /// Memory for the requests and responses that connections hold. Beyond that, the client with the
    /// most loses connections [default: a quarter of the available memory]
    #[arg(long, value_name = "MIB", value_parser = RangedU64ValueParser::<usize>::new().range(8..=1 << 24))]
    buffer_mib: Option<usize>,
    /// Append a line of JSON for each request to this file; `-` is the standard output
    #[arg(long, value_name = "FILE")]
    request_log: Option<PathBuf>,
    /// Accept unsigned orders and cancels after `session.logon` with an HMAC key. Whoever gets a
    /// signed subscription or query of such a key can then trade with it
    #[arg(long)]
    hmac_logon_trades: bool,
    /// Finished orders of each session or customer that stay in memory, with twice as many fills.
    /// Older ones come from --records
    #[arg(long, value_name = "COUNT", default_value_t = Retention::default().orders, value_parser = kept())]
    history_orders: usize,
    /// Reports to all customers together whose finished orders and fills stay in memory
    #[arg(long, value_name = "COUNT", default_value_t = Retention::default().reports, value_parser = kept())]
    history_reports: usize,
    /// Control address of the sandbox that has started this process
    #[arg(long, value_name = "ADDRESS:PORT", hide = true)]
    sandbox: Option<SocketAddr>,
    /// Generate the man page and shell completions in this directory and exit
    #[arg(long, value_name = "DIR", hide = true)]
    manual: Option<PathBuf>,
}

fn kept() -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(100..=100_000_000)
}

fn network(text: &str) -> Result<IpNet, &'static str> {
    let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
    network.map_err(|_| "write an address such as 10.0.0.2, or a network such as 10.0.0.0/8")
}

fn host_and_port(text: &str) -> Result<String, &'static str> {
    match text.rsplit_once(':') {
        Some((host, port)) if !host.is_empty() && port.parse::<u16>().is_ok() => Ok(text.into()),
        _ => Err("write a host with its port, such as 10.0.0.5:9005"),
    }
}

fn partition(text: &str) -> Result<(u8, Vec<String>), &'static str> {
    let usage =
        "write a number from 2 to 16 and its log streams, such as 2=10.0.0.5:9205,10.0.0.6:9205";
    let (number, hosts) = text.split_once('=').ok_or(usage)?;
    let number = number.parse().ok().filter(|it| (2..=16).contains(it)).ok_or(usage)?;
    Ok((number, hosts.split(',').map(host_and_port).collect::<Result<_, _>>()?))
}

/// The database that `--records` names. Errors never quote it, since it may have a password.
fn database(option: String) -> anyhow::Result<String> {
    let place = match key_at(&option, 1) {
        Some(kept) => String::from_utf8(kept).context("the address is not text")?,
        None if matches!(option.split_once(':'), Some(("env" | "file" | "credential", _))) => {
            bail!("nothing is at {}", app::redaction::shown_place(&option))
        }
        None => option,
    };
    records::history::check_place(&place)?;
    Ok(place)
}

fn main() -> ExitCode {
    sys::huge::map_large_blocks();
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("portcullis-web: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> anyhow::Result<()> {
    catch_hangups()?;
    let options = Options::parse();
    if let Some(directory) = &options.manual {
        return manual::write(Options::command(), directory);
    }
    let log = tracing_subscriber::fmt().with_writer(std::io::stderr).with_target(false);
    if std::io::stderr().is_terminal() {
        log.init()
    } else {
        log.with_ansi(false).init()
    }
    let key = log_stream_key(&options.key)
        .map_err(|[problem, fix]| anyhow!("--key: {problem}\n  fix: {fix}"))?;
    options.sandbox.into_iter().for_each(web::sandbox::join);
    if options.demo_admin_token.is_some() && options.sandbox.is_none() {
        ProblemKind::SetupIsLimited.raise(
            "--demo-admin-token",
            "every visitor of the operator console gets the --demo-admin-token",
        );
    }
    options.demo_admin_token.into_iter().for_each(web::page::offer_admin_token);
    let keys = options.accounts.map(|file| Keys::read(&file)).transpose()?;
    let past = options.records.map(database).transpose().context("--records")?.map(Past::at);
    let settings =
        web::Settings { admin_listen: options.admin_listen, secrets_key: options.secrets_key };
    let mut clients = web::ClientSettings::default();
    clients.tls = options.tls_certificate.zip(options.tls_key).map(Into::into);
    clients.trusted_proxies = options.trusted_proxies;
    clients.weight_max = options.weight_limit;
    clients.hmac_logon_trades = options.hmac_logon_trades;
    clients.partitions = options.partition;
    clients.connections_max = options.connections_max;
    clients.request_log = options.request_log;
    clients.buffer_bytes_max = options.buffer_mib.map(|mib| mib << 20);
    clients.retention =
        Retention { orders: options.history_orders, reports: options.history_reports };
    web::serve(Source { hosts: options.from, key }, options.listen, keys, past, (settings, clients))
}

/// Keeps SIGHUP from ending the process while it reads its files. The handler outlives this runtime.
fn catch_hangups() -> std::io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    runtime.block_on(async { signal(SignalKind::hangup()).map(drop) })
}
