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
//! - `client/`: FIX and SBE clients, the loop that times them, the venue that `--start` starts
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
use std::process::ExitCode;

/// Benchmark a venue end to end, or its components in isolation.
///
/// End to end: run `portcullis serve`, then `portcullis-perf latency --with-floor`. Matching only:
/// run `portcullis-perf flow busy.flow`, then `portcullis-perf match busy.flow`.
#[derive(Parser)]
#[command(name = "portcullis-perf", version = VERSION, propagate_version = true, term_width = 120)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Measure order and cancel acknowledgement latency over FIX or SBE.
    Latency(Box<latency::LatencyArgs>),
    /// Measure throughput and latency under open-loop or closed-loop load.
    Load(Box<load::LoadArgs>),
    /// Send the REST requests of `scripts/benchmark availability` at a fixed rate, and print their
    /// latency as JSON.
    Rest(rest::RestArgs),
    /// Measure the time from the loss of the leader to the next acknowledged order, on a temporary
    /// cluster of three hosts.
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
    Flow(recorded::FlowCommand),
    /// Measure matching throughput without network, log or threads.
    Match(matching::MatchArgs),
    /// Measure a subscriber of the feed, from packets to order books.
    Subscribe(matching::subscriber::SubscribeArgs),
    /// Measure order decoding and report encoding.
    Codec(codec::CodecArgs),
    /// Measure market data packing, sending and order book reconstruction.
    Feed(feed::FeedArgs),
    /// Render one or two results as an HTML report with percentiles and histograms.
    Report(page::ReportArgs),
    /// Measure recovery time, from a snapshot and by full log replay.
    Recover(matching::recover::RecoverArgs),
    /// Measure the hot thread's CPU time for the most expensive requests, on temporary venues.
    WorstCase(worst_case::WorstCaseArgs),
    /// Check that no command's instruction count grows faster than its output. Requires valgrind.
    WorkCount(work_count::WorkCountArgs),
    /// Count the instructions of matching, decoding and encoding.
    #[command(hide = true)]
    Instructions(instructions::InstructionsArgs),
    Manual(ManualArgs),
}

/// Huge pages: the tables of an engine are large and accessed at random.
#[global_allocator]
static MEMORY: sys::huge::Counted = sys::huge::Counted;

fn main() -> ExitCode {
    let result = match Arguments::parse().command {
        Command::Latency(args) => latency::run(&args),
        Command::Load(args) => load::run(&args),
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
    match result {
        Ok(printed) => {
            println!("{printed}");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("portcullis-perf: {error:#}");
            ExitCode::FAILURE
        }
    }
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
