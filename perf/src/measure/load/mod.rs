//! `portcullis-perf load`: many sessions at a given rate, or at a given depth.
//!
//! ```text
//! mod.rs      arguments and runs
//! fleet.rs    the sessions, served by one thread
//! play.rs     when requests are sent, and how long they take: open and closed loop
//! result.rs   the result as text and JSON
//! search.rs   the rates that `--find-max` tries
//! ```

mod fleet;
mod play;
mod result;
mod search;

use crate::client::Protocol;
use crate::client::venue::{self, StartArgs, Venue};
use crate::workload::mix::Mix;
use anyhow::{Context, ensure};
use clap::Args;
use fleet::{Fleet, Names};
use play::{Outcome, Pace, Play, Span};
use result::{LoadReport, Memory, Step};
use search::Search;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// The first rate of a search, requests a second.
const FIRST_RATE: u64 = 1_000;
const RATE_MAX: u64 = 10_000_000;
/// A rate holds if at least this share of the due requests is answered in time, percent.
const ACHIEVED_PERCENT: u64 = 98;

const HELP: &str = "\
Load models
  --rate R    Open loop: R evenly spaced requests per second, regardless of responses. Latency is measured
              from the scheduled send time, which corrects for coordinated omission.
  --depth D   Closed loop: each session keeps D requests in flight, so slow responses reduce the load.
              Measures throughput, not latency at a given rate.

Output
  order, cancel (or trade)   Scheduled send time to response.
  service                    Actual send time to response (uncorrected).
  client late                Scheduled to actual send time. If close to the latency, the client is the bottleneck.
  lost                       Requests without a response.
  held back                  Requests delayed because 8192 were already in flight.
  pushed back                Sends that found the socket buffer full.
  venue                      CPU time per request, total memory, memory per logon and memory per configured
                             session. Requires --start; --pid provides all but the last.

Examples
  portcullis-perf load --start --durability process --rate 5000
  portcullis-perf load --start --sessions 1000 --rate 20000 --mix trade --protocol sbe
  portcullis-perf load --start --sessions 1 --idle 999 --rate 5000
  portcullis-perf load --start --sessions 16 --find-max --p99-us 1000 --json > max.json
  portcullis-perf load --connect 10.0.0.5:9001 --prefix CLIENT --sessions 8 --mix limit-cancel --depth 1

limit-cancel with --depth 1 is the workload of AWS's trading-latency-benchmark: a limit order with a random
side and instrument, cancelled as soon as it is acknowledged.";

/// How many, how much, how long.
#[derive(Args, Debug)]
#[command(after_long_help = HELP)]
pub(crate) struct LoadArgs {
    #[command(flatten)]
    venue: StartArgs,
    /// Address of a running venue. Default: the demo venue's port for the protocol.
    #[arg(long, value_name = "ADDRESS:PORT", conflicts_with = "start")]
    connect: Option<SocketAddr>,
    /// Order entry protocol.
    #[arg(long, value_enum, default_value_t = Protocol::Fix)]
    protocol: Protocol,
    /// Number of active sessions.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=4000))]
    sessions: u16,
    /// Number of additional sessions that log on but stay idle.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u16).range(0..=4000))]
    idle: u16,
    /// Session name prefix; sessions are numbered from 1. The password or key is the name in lower
    /// case. Default: the demo venue's sessions.
    #[arg(long, value_name = "NAME", conflicts_with = "start")]
    prefix: Option<String>,
    /// TargetCompID (56).
    #[arg(long, value_name = "NAME", default_value = "PORTCULLIS")]
    comp_id: String,
    /// Request mix.
    #[arg(long, value_enum, default_value_t = Mix::OrderCancel)]
    mix: Mix,
    /// Instruments to trade; their order books must be empty. Default: ACME, or all three demo
    /// instruments for limit-cancel.
    #[arg(long, value_name = "SYMBOL,…", value_delimiter = ',')]
    symbols: Option<Vec<String>>,
    /// Trade ETH-USD, for which the demo's accounts are funded: every order reserves funds, and
    /// every trade moves them.
    #[arg(long, conflicts_with = "symbols")]
    funded: bool,
    /// Open loop: total requests per second across all sessions.
    #[arg(long, value_name = "R", value_parser = clap::value_parser!(u64).range(1..=RATE_MAX), conflicts_with = "depth")]
    rate: Option<u64>,
    /// Closed loop: requests in flight per session. Default without --rate: 1.
    #[arg(long, value_name = "D", value_parser = clap::value_parser!(u16).range(1..=1024))]
    depth: Option<u16>,
    /// Measurement duration in seconds; with --find-max, per rate tested.
    #[arg(long, value_name = "S", default_value_t = 5.0, value_parser = seconds)]
    seconds: f64,
    /// Closed loop: measure this many requests, however long they take, instead of --seconds.
    #[arg(long, value_name = "N", conflicts_with_all = ["rate", "find_max", "seconds"], value_parser = clap::value_parser!(u64).range(1..))]
    requests: Option<u64>,
    /// Warm-up duration in seconds.
    #[arg(long, value_name = "S", default_value_t = 1.0, value_parser = seconds)]
    warmup: f64,
    /// Find the highest rate with p99 below --p99-us and no lost requests.
    #[arg(long, conflicts_with = "depth")]
    find_max: bool,
    /// The p99 limit for --find-max, in microseconds from scheduled send time to response.
    #[arg(long, value_name = "US", default_value_t = 1_000, requires = "find_max", value_parser = clap::value_parser!(u64).range(1..=60_000_000))]
    p99_us: u64,
    /// Process ID of a local venue, to report its memory and CPU time.
    #[arg(long, value_name = "PID", conflicts_with = "start")]
    pid: Option<u32>,
    /// Busy-poll for responses. Requires a dedicated core.
    #[arg(long)]
    spin: bool,
    /// Write latency percentiles to this file in HdrHistogram format.
    #[arg(long, value_name = "FILE")]
    hgrm: Option<PathBuf>,
    /// Print only JSON.
    #[arg(long)]
    json: bool,
}

fn seconds(text: &str) -> Result<f64, String> {
    match text.parse::<f64>() {
        Ok(s) if (0.05..=86_400.0).contains(&s) => Ok(s),
        _ => Err("not a number of seconds from 0.05 to 86400".into()),
    }
}

/// Runs the command and returns its output.
///
/// # Errors
/// The venue cannot be reached, refuses a logon or a request, or closes a connection; a file cannot
/// be written.
pub(crate) fn run(args: &LoadArgs) -> anyhow::Result<String> {
    let sessions = usize::from(args.sessions) + usize::from(args.idle);
    let small_kib = small_kib(args, sessions)?;
    let started = match args.venue.start {
        true => Some(Venue::start(&args.venue, args.protocol, sessions)?),
        false => None,
    };
    let pid = started.as_ref().map(Venue::pid).or(args.pid);
    let mut fleet = Fleet::new(args.address(started.as_ref()), args.names(), args.spin)?;
    let memory = log_on(&mut fleet, sessions, pid, small_kib)?;
    let mut play = Play::new(usize::from(args.sessions));
    let (steps, found) = match args.find_max {
        true => find_max(args, &mut play, &mut fleet, pid)?,
        false => (vec![step(args, &mut play, &mut fleet, args.pace(), pid)?], None),
    };
    let memory = match (memory, pid) {
        (Some(memory), Some(pid)) => {
            Some(Memory { after_kib: venue::resident_kib(pid)?, ..memory })
        }
        _ => None,
    };
    let pushed_back = fleet.seats.iter().map(|seat| seat.pushed_back).sum();
    fleet.log_out()?;
    let described = started.as_ref().map(|v| v.described.clone()).unwrap_or_default();
    let report = LoadReport { args, steps, found, memory, pushed_back, venue: described };
    if let Some(file) = &args.hgrm {
        std::fs::write(file, report.told().outcome.all().hgrm())
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(if args.json { report.json().to_string() } else { report.text() })
}

/// Resident memory of a venue with capacity for one session and with one logged on. The difference
/// to this is the memory of all other sessions, including what is allocated for them at the start.
/// `None`: the venue was not started here, or there is only one session.
fn small_kib(args: &LoadArgs, sessions: usize) -> anyhow::Result<Option<u64>> {
    if !args.venue.start || sessions == 1 {
        return Ok(None);
    }
    let venue = Venue::start(&args.venue, args.protocol, 1)?;
    let mut fleet = Fleet::new(venue.address(args.protocol), args.names(), args.spin)?;
    fleet.log_on(1)?;
    let kib = venue::resident_kib(venue.pid())?;
    fleet.log_out()?;
    Ok(Some(kib))
}

/// Logs all sessions on, and measures the venue's memory with one of them and with all.
fn log_on(
    fleet: &mut Fleet,
    sessions: usize,
    pid: Option<u32>,
    small_kib: Option<u64>,
) -> anyhow::Result<Option<Memory>> {
    let resident = || pid.map(venue::resident_kib).transpose();
    fleet.log_on(1)?;
    let one_kib = resident()?;
    fleet.log_on(sessions)?;
    let all_kib = resident()?;
    Ok(one_kib.zip(all_kib).map(|(one_kib, all_kib)| Memory {
        small_kib,
        one_kib,
        all_kib,
        after_kib: all_kib,
        sessions: sessions as u64,
    }))
}

/// One run at one rate or depth.
fn step(
    args: &LoadArgs,
    play: &mut Play,
    fleet: &mut Fleet,
    pace: Pace,
    pid: Option<u32>,
) -> anyhow::Result<Step> {
    let span = Span {
        warmup: Duration::from_secs_f64(args.warmup),
        measured: Duration::from_secs_f64(args.seconds),
        requests: args.requests,
    };
    let title = match pace {
        Pace::Open(rate) => format!("{rate} requests/s"),
        Pace::Closed(depth) => format!("depth {depth}"),
    };
    let cpu = || pid.map(venue::cpu_ns).transpose();
    let before = cpu()?;
    let outcome = play.run(fleet, pace, span, (!args.json).then_some(title.as_str()))?;
    ensure!(
        outcome.answered > 0,
        "nothing was answered in the measured time: {} requests are lost",
        outcome.lost
    );
    let used = before.zip(cpu()?).map(|(before, mut after)| {
        for (thread, ns) in &mut after {
            let used = ns.saturating_sub(before.get(thread).copied().unwrap_or(0));
            *ns = used / outcome.sent.max(1);
        }
        after
    });
    Ok(Step { pace, outcome, cpu_ns_per_request: used })
}

/// Returns all runs, and which of them had the highest rate that held.
fn find_max(
    args: &LoadArgs,
    play: &mut Play,
    fleet: &mut Fleet,
    pid: Option<u32>,
) -> anyhow::Result<(Vec<Step>, Option<usize>)> {
    let (mut steps, mut best): (Vec<Step>, Option<usize>) = (Vec::new(), None);
    let mut search = Search::new(args.seconds);
    let mut next = Some(args.rate.unwrap_or(FIRST_RATE));
    while let Some(rate) = next {
        let step = step(args, play, fleet, Pace::Open(rate), pid)?;
        let held = is_held(&step.outcome, rate, args.p99_us);
        if held {
            best = Some(steps.len());
        }
        // Late responses would be mistaken for those of the next rate.
        next = search.next_rate(rate, held).filter(|_| step.outcome.lost == 0);
        steps.push(step);
    }
    Ok((steps, best))
}

fn is_held(outcome: &Outcome, rate: u64, p99_us: u64) -> bool {
    outcome.lost == 0
        && outcome.rate() * 100 >= rate * ACHIEVED_PERCENT
        && outcome.all().at_ns(0.99) <= p99_us * 1_000
}

impl LoadArgs {
    fn address(&self, started: Option<&Venue>) -> SocketAddr {
        let port = if self.protocol == Protocol::Fix { 9001 } else { 9002 };
        let demo = self.connect.unwrap_or(SocketAddr::from(([127, 0, 0, 1], port)));
        started.map_or(demo, |venue| venue.address(self.protocol))
    }

    fn names(&self) -> Names {
        let demo = if self.protocol == Protocol::Fix { "CLIENT" } else { "BINARY" };
        let usual = if self.venue.start { venue::SESSION } else { demo };
        let symbols: &[&str] = match self.mix {
            _ if self.funded => &["ETH-USD"],
            Mix::LimitCancel => &["ACME", "BTC-USD", "ETH-USD"],
            _ => &["ACME"],
        };
        let symbols = symbols.iter().map(|symbol| (*symbol).to_owned()).collect();
        Names {
            protocol: self.protocol,
            prefix: self.prefix.clone().unwrap_or_else(|| usual.to_owned()),
            venue: self.comp_id.clone(),
            symbols: self.symbols.clone().unwrap_or(symbols),
            mix: self.mix,
        }
    }

    fn pace(&self) -> Pace {
        match (self.rate, self.depth) {
            (Some(rate), _) => Pace::Open(rate),
            (None, depth) => Pace::Closed(depth.unwrap_or(1)),
        }
    }
}
