//! `portcullis-perf worst-case`: CPU time of the hot thread for the most expensive requests.
//!
//! It prints each result beside its target. A missed target is not an error, because times depend
//! on the machine; `work_count/` is the check for CI.
//!
//! - `cases.rs`: the rows of the table
//! - `server.rs`: the venue and the CPU time of its hot thread
//! - `member.rs`: a FIX session that counts its reports

mod cases;
mod member;
mod server;

use anyhow::Context;
use clap::Args;
use std::time::Duration;

/// Options of `worst-case`.
#[derive(Args, Debug)]
pub(crate) struct WorstCaseArgs {
    /// Divide the numbers of orders, instruments and stops by this. The targets apply only to the
    /// full size.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1000))]
    scale_down: u32,
    /// Rounds of the order behind a mass cancel; the best one is reported.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=100))]
    rounds: u32,
}

impl WorstCaseArgs {
    fn scaled(&self, full: u32) -> u32 {
        full.div_ceil(self.scale_down)
    }
}

/// A row of the table.
struct Row {
    case: String,
    cpu_time: Duration,
    target: Option<Duration>,
}

/// Runs all cases and returns a Markdown table.
///
/// # Errors
/// A venue does not start, or its responses show that the work of a case did not happen.
pub(crate) fn run(args: &WorstCaseArgs) -> anyhow::Result<String> {
    let mut table = "| case | CPU time | target | result |\n| --- | --- | --- | --- |".to_owned();
    for (name, measure) in cases::ALL {
        eprintln!("measuring: {name}");
        for Row { case, cpu_time, target } in measure(args).context(name)? {
            let result = match target {
                None => "",
                Some(_) if args.scale_down > 1 => "scaled down",
                Some(target) if cpu_time <= target => "met",
                Some(_) => "MISSED",
            };
            let target = target.map_or("none".into(), format_time);
            table += &format!("\n| {case} | {} | {target} | {result} |", format_time(cpu_time));
        }
    }
    Ok(table)
}

fn format_time(time: Duration) -> String {
    let us = time.as_secs_f64() * 1e6;
    if us < 1000.0 { format!("{us:.1} µs") } else { format!("{:.1} ms", us / 1000.0) }
}
