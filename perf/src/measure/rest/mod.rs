//! `portcullis-perf rest`: sends the availability mix to a web gateway, in an open loop.
//!
//! `mix.rs` has the requests, and `client.rs` sends them on the connections of `connection.rs`.

mod client;
mod connection;
mod mix;

use crate::client::interrupt;
use anyhow::Context;
use clap::{Args, value_parser};
use client::{Client, Outcomes};
use mix::Mix;
use serde_json::json;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use sys::threads::clock::{monotonic_ns, thread_cpu_ns};

/// Requests sent in one turn, so that a generator that is behind still reads its responses.
const TURN_REQUESTS_MAX: u32 = 64;
/// Enough for all connections.
const OPEN_FILES: u64 = 4096;

#[derive(Args)]
pub(crate) struct RestArgs {
    /// Address of the web gateway or its load balancer
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:8080")]
    connect: SocketAddr,
    /// The secret of the API keys CLIENT1 to CLIENT8, which trade BTCUSD
    #[arg(long)]
    secret: String,
    /// Requests per second
    #[arg(long, default_value_t = 500, value_parser = value_parser!(u32).range(1..=1_000_000))]
    rate: u32,
    /// Duration of the load. SIGINT ends it earlier
    #[arg(long, default_value_t = 8.0)]
    seconds: f64,
    /// The recvWindow of signed requests; 0: the server's default
    #[arg(long, value_name = "MS", default_value_t = 60_000)]
    recv_window: u32,
    /// Write a line of JSON with the outcome of each request
    #[arg(long, value_name = "FILE")]
    outcomes: Option<PathBuf>,
}

/// Returns the result as JSON.
pub(crate) fn run(args: &RestArgs) -> anyhow::Result<String> {
    // With fewer, the requests that find no connection fail and say why.
    let _ = sys::host::raise_open_files(OPEN_FILES);
    interrupt::catch()?;
    let count = (f64::from(args.rate) * args.seconds).round() as u32;
    let mix = Mix::new(&args.secret, args.recv_window);
    let mut client = Client::new(args.connect, mix)?;
    client.outcomes.lines = args.outcomes.as_ref().map(|_| String::new());
    let began = client.began;
    let began_ns = monotonic_ns();
    let began_cpu_ns = thread_cpu_ns();
    let due = |number: u32| began + Duration::from_secs(number.into()) / args.rate;
    let mut sent = 0;
    while sent < count && !interrupt::is_requested() {
        let turn_end = count.min(sent + TURN_REQUESTS_MAX);
        while sent < turn_end && due(sent) <= Instant::now() {
            let request = client.mix.next_request();
            client.submit(request, due(sent));
            sent += 1;
        }
        client.turn(due(sent).saturating_duration_since(Instant::now()))?;
    }
    client.finish()?;
    let cpu_ns = thread_cpu_ns() - began_cpu_ns;
    let cpu_share = cpu_ns as f64 / began.elapsed().as_nanos() as f64;
    let Outcomes { latency, latency_without_lag, failed, first_failure, lines } =
        std::mem::take(&mut client.outcomes);
    if let Some((path, lines)) = args.outcomes.as_ref().zip(lines) {
        std::fs::write(path, lines).with_context(|| format!("cannot write {}", path.display()))?;
    }

    // The next run finds the book as this one did.
    while let Some(cancel) = client.mix.next_cancel() {
        client.submit(cancel, Instant::now());
    }
    client.finish()?;

    let ms = |ns: u64| ns as f64 / 1e6;
    let result = json!({
        "requests": latency.count(),
        "failed": failed,
        "first_failure": first_failure,
        "p50_ms": ms(latency.p50_ns()),
        "p99_ms": ms(latency.at_ns(0.99)),
        "p99_without_lag_ms": ms(latency_without_lag.at_ns(0.99)),
        "began_monotonic_s": began_ns as f64 / 1e9,
        "generator_cpu_s": cpu_ns as f64 / 1e9,
        "generator_cpu_share": cpu_share,
    });
    Ok(result.to_string())
}
