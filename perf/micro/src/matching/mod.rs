//! `portcullis-perf match`: replays a flow through the engine, or through its book alone, and
//! reports speed, memory and whether the trades are right.
//!
//! Each repetition starts with a new layer: prefill (not timed), measured segment (timed), sweep
//! (not timed). The measured segment is timed in chunks; commands are made and results read between
//! chunks, while the timer is stopped. Trades and final books of every repetition must have the
//! checksums of the reference (`flow/reference.rs`), or there is no result. Times of
//! single operations come from an extra repetition, so that their timers do not change the ns/op.
//! Next: `engine_layer.rs`, `book_layer.rs`, `report.rs`.

mod book_layer;
pub(crate) mod counted;
pub(crate) mod engine_layer;
mod memory;
#[cfg(feature = "files")]
pub mod recover;
mod report;
pub mod subscriber;
#[cfg(test)]
mod tests;
pub(crate) mod watch;

use crate::flow::generate::{FlowArgs, draw};
use crate::flow::reference::{Books, Size};
use crate::flow::{Flow, Kind, Op, Tape, Trade};
use anyhow::ensure;
use book_layer::BookLayer;
use clap::{Args, ValueEnum};
use engine_layer::EngineLayer;
use report::MatchReport;
use std::io::IsTerminal;
use std::ops::Range;
use std::path::PathBuf;
use watch::{Each, Total, Watch};

/// Operations that are prepared together, and then timed as one.
pub(crate) const CHUNK_OPS: usize = 256;
/// Extra capacity beyond the largest number of open orders and prices, for orders that trade at
/// once.
pub(crate) const SPARE: usize = 1024;

/// Sessions of the engine, by default.
const SESSIONS: u16 = 64;

const HELP: &str = "\
Output
  ns/op      Time per operation, for the median and the best repetition. Excludes building commands
             and reading results.
  Mop/s      Throughput in millions of operations per second.
  one by one With --latency: per-operation times. Includes timer overhead but not the overhead of each
             batch of 64 commands.
  memory     Peak resident memory, and its growth after the workload was loaded.
  trades     Trade checksums after the measured segment (tape) and after sweeping the order books (book).
             The run fails if any repetition differs from the reference implementation.

Examples
  portcullis-perf flow busy.flow                          generate a workload
  portcullis-perf match busy.flow                         measure the full engine
  portcullis-perf match busy.flow --layer book --latency  time individual order book operations
  portcullis-perf match busy.flow --ops 100000 --reps 20  run more, shorter repetitions

Timings drift on a shared machine, so compare only runs made back to back.";

/// How to replay which file.
#[derive(Args, Debug)]
#[command(after_long_help = HELP)]
pub struct MatchArgs {
    /// Workload file from `portcullis-perf flow`.
    flow: PathBuf,
    /// Layer to measure.
    #[arg(long, value_enum, default_value_t = LayerName::Engine)]
    layer: LayerName,
    /// Repetitions, each starting from empty order books.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=1000))]
    reps: u32,
    /// Stop after N measured operations. The final order books and checksums then differ from those
    /// of the whole file.
    #[arg(long, value_name = "N", default_value_t = u64::MAX, hide_default_value = true, value_parser = clap::value_parser!(u64).range(1..))]
    ops: u64,
    /// Number of sessions. A workload has 1000 accounts, so any further sessions are idle.
    #[arg(long, value_name = "N", default_value_t = SESSIONS, value_parser = clap::value_parser!(u16).range(1..=10_000))]
    sessions: u16,
    /// Fund all accounts: every order reserves funds, and every trade moves them. Only for the layer
    /// `engine`.
    #[arg(long)]
    funded: bool,
    /// Add a repetition that times each operation. Results include the timer overhead, which is
    /// also reported.
    #[arg(long)]
    latency: bool,
    /// Print only JSON.
    #[arg(long)]
    json: bool,
}

/// The layer to measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum LayerName {
    /// The order book only, without sessions, reports or feed. Order IDs are resolved outside the
    /// timer.
    Book,
    /// The full engine, with batches of 64 commands and an event ring of 2048 slots. Cancels use
    /// OrigClOrdID. No network, log or threads.
    Engine,
}

/// Runs the command and returns its output.
///
/// # Errors
/// The file is not a valid flow, or the trades differ from the reference.
pub fn run(args: &MatchArgs) -> anyhow::Result<String> {
    ensure!(
        !args.funded || args.layer == LayerName::Engine,
        "only the layer `engine` has balances\n  fix: omit --funded or --layer"
    );
    let flow = Flow::read(&args.flow)?;
    let report = match args.layer {
        LayerName::Engine => measure::<EngineLayer>(args, &flow)?,
        LayerName::Book => measure::<BookLayer>(args, &flow)?,
    };
    Ok(if args.json { report.json().to_string() } else { report.text() })
}

/// An implementation that matches a flow.
pub(crate) trait Layer: Sized {
    /// Data prepared once, before the first repetition: capacities and operations.
    type Script;

    /// Prepares it.
    fn script(flow: &Flow, plan: Plan) -> anyhow::Result<Self::Script>;

    /// A layer with empty books.
    fn new(script: &Self::Script) -> anyhow::Result<Self>;

    /// Plays operations of the flow that follow those played before, and adds their trades to
    /// `tape`. The timer runs only during the work that is to be measured.
    fn replay<W: Watch>(
        &mut self,
        flow: &Flow,
        script: &Self::Script,
        ops: Range<usize>,
        watch: &mut W,
        tape: &mut Tape,
    ) -> anyhow::Result<()>;
}

/// Results of playing the flow on the reference.
pub(crate) struct Plan {
    segments: Segments,
    sessions: u16,
    funded: bool,
    /// Orders have Parties, and name another account than their session's default.
    names_account: bool,
    /// The largest size of the books.
    pub(crate) most: Size,
    /// For each replace, in order, how to send it to an engine.
    replaced: Vec<Replaced>,
    checksums: Checksums,
}

/// How a replace of the flow (a cancel and a new order) is sent to an engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Replaced {
    /// As one replace with this OrderQty in lots, the filled part included.
    ByReplace { total: u64 },
    /// As a cancel and a new order: with one replace, the engine would leave an order in its place
    /// if the price is the same and the quantity does not rise.
    ByCancelAndNew,
}

/// Checksums of the trades after the measured segment, and after the sweep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Checksums {
    tape: Tape,
    book: Tape,
}

/// The three segments of a replay.
#[derive(Clone, Debug)]
struct Segments {
    prefill: Range<usize>,
    measured: Range<usize>,
    sweep: Range<usize>,
}

impl Segments {
    fn of(flow: &Flow, ops_max: u64) -> Self {
        Self { prefill: flow.prefill(), measured: flow.measured(ops_max), sweep: flow.sweep() }
    }

    /// Whether operation `at` of the flow is replayed.
    fn hold(&self, at: usize) -> bool {
        [&self.prefill, &self.measured, &self.sweep].iter().any(|segment| segment.contains(&at))
    }
}

fn measure<L: Layer>(args: &MatchArgs, flow: &Flow) -> anyhow::Result<MatchReport> {
    let segments = Segments::of(flow, args.ops);
    ensure!(!segments.measured.is_empty(), "{}: nothing to measure in it", args.flow.display());
    let progress = Progress::new(args.json);
    progress.show("reference");
    let plan = Plan { sessions: args.sessions, funded: args.funded, ..plan(flow, &segments) };
    let checksums = plan.checksums;
    let most = plan.most;
    progress.show("script");
    let script = L::script(flow, plan)?;

    sys::populate::start(|| eprintln!("this kernel cannot populate memory: page faults are timed"));
    let before = memory::start();
    let mut peak = None;
    let mut run_ns = Vec::new();
    for rep in 1..=args.reps {
        progress.show(&format!("repetition {rep} of {}", args.reps));
        let mut watch = Total::default();
        let seen = replay::<L, _>(flow, &script, &segments, &mut watch)?;
        check(rep, seen, checksums)?;
        run_ns.push(watch.ns());
        // Only the first repetition counts: later ones reuse memory that the process has kept.
        peak = peak.or_else(memory::peak_kib);
    }
    let mut each = None;
    if args.latency {
        progress.show("times of single operations");
        let mut watch = Each::new(segments.measured.len());
        check(args.reps + 1, replay::<L, _>(flow, &script, &segments, &mut watch)?, checksums)?;
        each = Some(watch.figures());
    }
    run_ns.sort_unstable();
    Ok(MatchReport {
        file: args.flow.display().to_string(),
        layer: args.layer,
        ops: segments.measured.len() as u64,
        cut: segments.measured.len() as u64 != flow.header.measured,
        symbols: flow.header.symbols,
        most,
        run_ns,
        each,
        memory: before.zip(peak),
        checksums,
    })
}

/// The feed messages of a flow in batches of 64 commands, from the definition of the venue to the
/// last measured operation.
///
/// # Errors
/// The engine rejects an order of the flow.
pub fn feed_events(args: &FlowArgs) -> anyhow::Result<Vec<engine::Event>> {
    let flow = &draw(args).flow;
    let segments = Segments::of(flow, u64::MAX);
    let script = EngineLayer::script(flow, plan(flow, &segments))?;
    let mut layer = EngineLayer::that_hears(&script)?;
    let mut watch = Total::default();
    let mut tape = Tape::default();
    layer.replay(flow, &script, segments.prefill, &mut watch, &mut tape)?;
    layer.replay(flow, &script, segments.measured, &mut watch, &mut tape)?;
    Ok(layer.take_feed_events())
}

/// One repetition.
fn replay<L: Layer, W: Watch>(
    flow: &Flow,
    script: &L::Script,
    segments: &Segments,
    watch: &mut W,
) -> anyhow::Result<Checksums> {
    let mut layer = L::new(script)?;
    let mut book = Tape::default();
    let mut unwatched = Total::default();
    layer.replay(flow, script, segments.prefill.clone(), &mut unwatched, &mut book)?;
    layer.replay(flow, script, segments.measured.clone(), watch, &mut book)?;
    let tape = book;
    layer.replay(flow, script, segments.sweep.clone(), &mut unwatched, &mut book)?;
    Ok(Checksums { tape, book })
}

fn check(rep: u32, seen: Checksums, wanted: Checksums) -> anyhow::Result<()> {
    let differ = |subject: &str, seen: Tape, wanted: Tape| {
        ensure!(
            seen == wanted,
            "repetition {rep}: wrong {subject}: checksum {:016x} of {} trades, of the reference {:016x} \
             of {}. A matcher that is wrong is not measured",
            seen.hash,
            seen.trades,
            wanted.hash,
            wanted.trades,
        );
        Ok(())
    };
    differ("trades", seen.tape, wanted.tape)?;
    differ("final books", seen.book, wanted.book)
}

/// Plays the flow on the reference implementation.
fn plan(flow: &Flow, segments: &Segments) -> Plan {
    let replaces = flow.ops.iter().filter(|op| op.kind == Kind::Replace).count();
    let mut reference = Reference {
        books: Books::new(flow.header.symbols, flow.header.max_id as usize),
        totals: vec![0; flow.header.max_id as usize + 1],
        replaced: Vec::with_capacity(replaces),
        most: Size::default(),
        tape: Tape::default(),
    };
    reference.play(&flow.ops[segments.prefill.clone()]);
    reference.play(&flow.ops[segments.measured.clone()]);
    let tape = reference.tape;
    reference.play(&flow.ops[segments.sweep.clone()]);
    let Reference { most, replaced, tape: book, .. } = reference;
    let checksums = Checksums { tape, book };
    Plan {
        segments: segments.clone(),
        sessions: SESSIONS,
        funded: false,
        names_account: false,
        most,
        replaced,
        checksums,
    }
}

/// The reference's books, and the data that an engine needs beyond the flow.
struct Reference {
    books: Books,
    /// By id: OrderQty of the engine's order, which includes what was filled before a replace.
    totals: Vec<u64>,
    replaced: Vec<Replaced>,
    most: Size,
    tape: Tape,
}

impl Reference {
    fn play(&mut self, ops: &[Op]) {
        for op in ops {
            if let Some(id) = op.new_id() {
                self.totals[id as usize] = u64::from(op.qty);
            }
            if op.kind == Kind::Replace {
                let replaced = self.replaced_by(op);
                if let Replaced::ByReplace { total } = replaced {
                    self.totals[op.id2 as usize] = total;
                }
                self.replaced.push(replaced);
            }
            let tape = &mut self.tape;
            self.books.apply(op, &mut |trade: Trade| tape.add(trade));
            let size = self.books.size();
            self.most.orders = self.most.orders.max(size.orders);
            self.most.prices = self.most.prices.max(size.prices);
        }
    }

    fn replaced_by(&self, op: &Op) -> Replaced {
        let before = self.totals[op.id as usize];
        let Some(resting) = self.books.live(op.id) else {
            return Replaced::ByReplace { total: u64::from(op.qty) };
        };
        let total = before - u64::from(resting.open) + u64::from(op.qty);
        if op.price == resting.price && total <= before {
            Replaced::ByCancelAndNew
        } else {
            Replaced::ByReplace { total }
        }
    }
}

/// Progress on the terminal.
struct Progress {
    shown: bool,
}

impl Progress {
    fn new(quiet: bool) -> Self {
        Self { shown: !quiet && std::io::stderr().is_terminal() }
    }

    fn show(&self, subject: &str) {
        if self.shown {
            eprint!("\r\x1b[Kmatch: {subject}");
        }
    }
}

/// Clears the line, after a result and after an error.
impl Drop for Progress {
    fn drop(&mut self) {
        if self.shown {
            eprint!("\r\x1b[K");
        }
    }
}
