//! `portcullis-perf instructions`: counts the machine instructions of one operation on the order
//! path. `scripts/instructions` compares the counts with the recorded ones.
//!
//! Every case checks its output, so a fast but wrong result is never counted.
//!
//! - `decode.rs`: FIX requests to commands
//! - `encode.rs`: events to FIX reports
//! - `traffic.rs`: the orders that both are about
//! - `path.rs`: a lone order from receive to send, and an idle pass
//! - `matching/counted.rs`: the order book, the engine and a subscriber

mod cable;
mod decode;
mod encode;
mod path;
mod traffic;

use crate::{callgrind, matching};
use clap::Args;
use clap::builder::PossibleValuesParser;

/// The name by which callgrind finds [`counted`].
const COUNTED: &str = concat!(module_path!(), "::counted");

/// This group needs root, io_uring and AF_XDP.
const HOST: &str = "host";

const GROUPS: [Group; 7] = [
    Group { name: "book", collected: "*BookLayer*replay*", run: matching::counted::book },
    Group { name: "engine", collected: "*EngineLayer*apply*", run: matching::counted::engine },
    Group { name: "decode", collected: COUNTED, run: decode::run },
    Group { name: "encode", collected: COUNTED, run: encode::run },
    Group { name: "path", collected: "*FusedVenue*serve_request*", run: path::run },
    Group { name: "subscriber", collected: COUNTED, run: matching::counted::subscriber },
    Group { name: HOST, collected: "*FusedVenue*serve_request*", run: path::run_on_host },
];

/// Cases that share one run of valgrind.
struct Group {
    name: &'static str,
    /// Of the work of a case, only the calls of this function count.
    collected: &'static str,
    run: fn(&mut Cases) -> anyhow::Result<()>,
}

/// Options of `instructions`.
#[derive(Args, Debug)]
pub struct InstructionsArgs {
    /// Count only these groups of cases. Default: all but `host`, which needs root.
    #[arg(value_name = "GROUP", value_parser = PossibleValuesParser::new(GROUPS.map(|group| group.name)))]
    groups: Vec<String>,
    /// Run the cases without valgrind, check their output and list them.
    #[arg(long)]
    list: bool,
}

/// Returns one line for each case: its name, and its instructions per operation.
///
/// # Errors
/// A case has a wrong output, or valgrind fails.
pub fn run(args: &InstructionsArgs) -> anyhow::Result<String> {
    let is_chosen =
        |name| args.groups.is_empty() && name != HOST || args.groups.iter().any(|one| one == name);
    let mut lines = Vec::new();
    for group in GROUPS.iter().filter(|group| is_chosen(group.name)) {
        let mut cases = Cases::default();
        (group.run)(&mut cases)?;
        if args.list {
            lines.extend(cases.0.into_iter().map(|case| case.name));
            continue;
        }
        // The cases are deterministic, so the run under valgrind has the same ones.
        let arguments = ["instructions", "--list", group.name];
        let counts = callgrind::count_calls(COUNTED, group.collected, &arguments, cases.0.len())?;
        for (Case { name, operations }, count) in cases.0.iter().zip(counts) {
            lines.push(format!("{name} {}", count / operations));
        }
    }
    Ok(lines.join("\n"))
}

/// The cases that have run, in order.
#[derive(Default)]
pub(crate) struct Cases(Vec<Case>);

struct Case {
    name: String,
    operations: u64,
}

impl Cases {
    /// Runs `work`, which performs this many operations, as the counted part of a case.
    pub(crate) fn count(&mut self, name: String, operations: usize, mut work: impl FnMut()) {
        counted(&mut work);
        self.0.push(Case { name, operations: operations as u64 });
    }
}

#[inline(never)]
fn counted(work: &mut dyn FnMut()) {
    work();
    // Prevents a tail call, which would leave this function before the work is done.
    std::hint::black_box(());
}
