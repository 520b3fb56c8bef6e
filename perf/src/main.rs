//! The `portcullis-perf` binary: measures a venue over its public protocols, and matching alone.
//!
//! It uses a venue as any client does: FIX and SBE over TCP. Absolute times on a shared machine
//! change from one minute to the next. So each venue is compared with its *floor*, measured in the
//! same run: the same client, message sizes and loop against a peer that does no work on orders.
//!
//! The commands that need no venue are in the crate `microbench` (`../micro`).
//!
//! - `measure/`: the measurements of a venue and of its parts
//! - `workload/`: the requests of a client
//! - `client/`: FIX and SBE clients, and the venue that `--start` starts
//! - `baseline/`: the floor
//! - `report/`: distributions as text and JSON, and as an HTML page

#![forbid(unsafe_code)]

mod baseline;
mod client;
mod measure;
mod report;
mod workload;

use app::VERSION;
use app::manual::{ManualArgs, write};
use baseline::{floor, responder, skeleton};
use clap::{CommandFactory, Parser, Subcommand};
use measure::{codec, failover, feed, latency, load, rest, worst_case};
use microbench::flow::recorded;
use microbench::{instructions, matching, work_count};
use report::page;
use report::record::Printed;
use std::process::ExitCode;

/// Measure the latency and throughput of a venue, or of any FIX 4.4 server.
///
/// Begin with `portcullis-perf load --start --rate 10000`, or see `portcullis-perf load --help` for a
/// running server. docs/benchmarks.md has the method, and further commands for single components.
#[derive(Parser)]
#[command(name = "portcullis-perf", version = VERSION, propagate_version = true, term_width = 120)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Measure throughput and latency under open-loop or closed-loop load.
    Load(Box<load::LoadArgs>),
    /// Measure one session with one order at a time, also up to the feed.
    Latency(Box<latency::LatencyArgs>),
    /// Send the REST requests of `scripts/benchmark availability` at a fixed rate, and print their
    /// latency as JSON.
    #[command(hide = true)]
    Rest(rest::RestArgs),
    /// Measure the time from the loss of the leader to the next acknowledged order, on a temporary
    /// cluster of three hosts.
    #[command(hide = true)]
    Failover(failover::FailoverArgs),
    /// Measure this machine's baselines: TCP echo, durable write, UDP send, thread handoff, clock.
    Floor(floor::FloorArgs),
    /// Run a no-op server with the venue's threads and transport. Used by `floor` and `latency
    /// --with-floor`.
    #[command(hide = true)]
    Skeleton(skeleton::SkeletonArgs),
    /// Run a minimal FIX responder. Used by `load --with-floor` and `scripts/benchmark rival`.
    #[command(hide = true)]
    Answers(responder::ResponderArgs),
    /// Generate a deterministic workload file for `match` and `recover`.
    #[command(hide = true)]
    Flow(recorded::FlowCommand),
    /// Measure matching throughput without network, log or threads.
    #[command(hide = true)]
    Match(matching::MatchArgs),
    /// Measure a subscriber of the feed, from packets to order books.
    #[command(hide = true)]
    Subscribe(matching::subscriber::SubscribeArgs),
    /// Measure order decoding and report encoding.
    #[command(hide = true)]
    Codec(codec::CodecArgs),
    /// Measure market data packing, sending and order book reconstruction.
    #[command(hide = true)]
    Feed(feed::FeedArgs),
    /// Render results as an HTML report with percentiles and histograms.
    Report(page::ReportArgs),
    /// Measure recovery time, from a snapshot and by full log replay.
    #[command(hide = true)]
    Recover(matching::recover::RecoverArgs),
    /// Measure the hot thread's CPU time for the most expensive requests, on temporary venues.
    #[command(hide = true)]
    WorstCase(worst_case::WorstCaseArgs),
    /// Check that no command's instruction count grows faster than its output. Requires valgrind.
    #[command(hide = true)]
    WorkCount(work_count::WorkCountArgs),
    /// Count the instructions of matching, decoding and encoding.
    #[command(hide = true)]
    Instructions(instructions::InstructionsArgs),
    Manual(ManualArgs),
}

/// Huge pages: the tables of an engine are large and accessed at random.
#[global_allocator]
static MEMORY: sys::huge::Counted = sys::huge::Counted;

fn run(command: Command) -> anyhow::Result<Printed> {
    let text = match command {
        Command::Latency(args) => return latency::run(&args),
        Command::Load(args) => return load::run(&args),
        Command::Rest(args) => rest::run(&args),
        Command::Failover(args) => failover::run(&args),
        Command::Floor(args) => floor::run(&args),
        Command::Skeleton(args) => skeleton::run(&args),
        Command::Answers(args) => responder::run(&args),
        Command::Flow(args) => recorded::run(&args),
        Command::Match(args) => matching::run(&args),
        Command::Subscribe(args) => matching::subscriber::run(&args),
        Command::Codec(args) => codec::run(&args),
        Command::Feed(args) => feed::run(&args),
        Command::Report(args) => page::run(&args),
        Command::Recover(args) => matching::recover::run(&args),
        Command::WorstCase(args) => worst_case::run(&args),
        Command::WorkCount(args) => work_count::run(&args),
        Command::Instructions(args) => instructions::run(&args),
        Command::Manual(args) => {
            write(Arguments::command(), &args.directory).map(|()| "written".into())
        }
    };
    text.map(Printed::from)
}

fn main() -> ExitCode {
    let problems = match run(Arguments::parse().command) {
        Ok(Printed { text, problems }) => {
            println!("{text}");
            problems
        }
        Err(error) => vec![format!("{error:#}")],
    };
    problems.iter().for_each(|problem| eprintln!("portcullis-perf: {problem}"));
    if problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::error::ErrorKind;

    fn rejection(command_line: &str) -> ErrorKind {
        let command_line = ["portcullis-perf"].into_iter().chain(command_line.split_whitespace());
        Arguments::try_parse_from(command_line).err().expect("refused").kind()
    }

    #[test]
    fn a_load_that_measures_nothing_is_rejected() {
        for arguments in ["floor --orders 0", "floor --depth 0", "latency --depth 257"] {
            assert_eq!(rejection(arguments), ErrorKind::ValueValidation, "{arguments}");
        }
        assert_eq!(rejection("floor --orders -1"), ErrorKind::UnknownArgument);
        assert_eq!(rejection("latency --orders many"), ErrorKind::ValueValidation);
    }

    #[test]
    fn a_flow_that_nobody_can_draw_or_replay_is_rejected() {
        for arguments in [
            "flow x --symbols 0",
            "flow x --symbols 65537",
            "flow x --live 50000001",
            "flow x --ops 1000000001",
            "flow x --depth 10000001",
            "match x --reps 0",
            "match x --ops 0",
        ] {
            assert_eq!(rejection(arguments), ErrorKind::ValueValidation, "{arguments}");
        }
        assert_eq!(rejection("match x --layer wire"), ErrorKind::InvalidValue);
        assert_eq!(rejection("match"), ErrorKind::MissingRequiredArgument);
    }

    #[test]
    fn words_nobody_knows_are_rejected() {
        assert_eq!(rejection("latencies"), ErrorKind::InvalidSubcommand);
        assert_eq!(rejection("floor --symbol ACME"), ErrorKind::UnknownArgument);
    }

    #[test]
    fn the_demo_venue_needs_no_words_at_all() {
        let parsed = Arguments::try_parse_from(["portcullis-perf", "latency"]).expect("fine");
        let Command::Latency(args) = parsed.command else { panic!("another command") };
        assert_eq!((args.load.orders, args.load.warmup, args.load.depth), (20_000, 2_000, 1));
    }
}
