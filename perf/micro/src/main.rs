//! The two counting commands of `portcullis-perf` as a program of their own, so that
//! `scripts/instructions` and `scripts/instructions-growth` need not build the rest.

#![forbid(unsafe_code)]

use clap::Parser;
use microbench::{instructions, work_count};

/// Count machine instructions with valgrind.
#[derive(Parser)]
enum Command {
    /// Count the instructions of matching, decoding and encoding.
    Instructions(instructions::InstructionsArgs),
    /// Check that no command's instruction count grows faster than its output.
    WorkCount(work_count::WorkCountArgs),
}

/// The allocator of the venue.
#[global_allocator]
static MEMORY: sys::huge::Counted = sys::huge::Counted;

fn main() -> anyhow::Result<()> {
    let printed = match Command::parse() {
        Command::Instructions(args) => instructions::run(&args),
        Command::WorkCount(args) => work_count::run(&args),
    };
    println!("{}", printed?);
    Ok(())
}
