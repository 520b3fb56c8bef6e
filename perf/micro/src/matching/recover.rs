//! `portcullis-perf recover`: measures how long a start takes, from a snapshot and from the
//! beginning of the log.
//!
//! A flow goes through an engine and into a real journal, as a gateway would have written it. After
//! the prefill, with all its orders open, a snapshot is saved. Then a venue is started twice on
//! that directory, up to the point where it would accept clients: once from the snapshot, with a
//! replay of the measured segment, and once from the beginning of the log. Both must have the same
//! state, or there is no result.

use super::engine_layer::EngineLayer;
use super::{Layer, Segments, Total, plan};
use crate::flow::{Flow, Tape};
use anyhow::{Context, anyhow, ensure};
use clap::Args;
use engine::log::Tail;
use engine::partition::Inputs;
use engine::{AppendError, CommandBuffer, Engine, Limits, Log, LogEvent, NoSink, Partition};
use serde_json::json;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use storage::derived::snapshots::Snapshots;
use storage::journal::{Begin, Durability, Journal, Settings};
use sys::RealDisk;

const PARTITION: u32 = 1;

const HELP: &str = "\
Output
  snapshot   Snapshot size on disk and number of open orders.
  restart    Recovery time from the snapshot: loading and verifying it, restoring both engines, and
             verifying and replaying the rest of the log.
  replay     Recovery time without a snapshot. The rate covers only applying commands, not memory
             allocation or log verification.

Examples
  portcullis-perf flow big.flow --live 1000000 --depth 200 --ops 1000000
  portcullis-perf recover big.flow --data /mnt/disk/recover

The directory must be empty. It is kept for inspection, e.g. with `portcullis journal verify`.";

/// Which flow, and where.
#[derive(Args, Debug)]
#[command(after_long_help = HELP)]
pub struct RecoverArgs {
    /// Workload file from `portcullis-perf flow`.
    flow: PathBuf,
    /// Data directory. Requires about 300 bytes per operation and per open order.
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Print only JSON.
    #[arg(long)]
    json: bool,
}

/// Runs the command and returns its output.
///
/// # Errors
/// The file is not a valid flow, the directory is not empty, or the states differ.
pub fn run(args: &RecoverArgs) -> anyhow::Result<String> {
    let flow = Flow::read(&args.flow)?;
    ensure!(
        !args.data.join("journal").exists(),
        "{}: there is a journal already. Give another directory, or remove it",
        args.data.display()
    );
    let limits = write(&flow, &args.data)?;
    let snapshots = Snapshots::on(RealDisk, &args.data);
    let path = snapshots.list()?.pop().context("the snapshot that was just written")?;
    let snapshot_bytes = std::fs::metadata(&path)?.len();

    let restart = start(&args.data, limits, true)?;
    let replay = start(&args.data, limits, false)?;
    ensure!(
        restart.state_hash == replay.state_hash,
        "from the snapshot the state is {:016x}, from the log {:016x}",
        restart.state_hash,
        replay.state_hash
    );
    let rate = |commands: u64, took: Duration| commands as u128 * 1000 / took.as_millis().max(1);
    let rate_all = rate(replay.commands, replay.replayed);
    if args.json {
        let reported = json!({
            "snapshot": { "bytes": snapshot_bytes, "openOrders": restart.open_orders },
            "restart": {
                "ms": restart.took.as_millis() as u64,
                "replayMs": restart.replayed.as_millis() as u64,
                "commandsReplayed": restart.commands,
            },
            "replay": {
                "ms": replay.took.as_millis() as u64,
                "replayMs": replay.replayed.as_millis() as u64,
                "commandsReplayed": replay.commands,
                "commandsPerSecond": rate_all as u64,
            },
            "stateHash": format!("{:016x}", replay.state_hash),
        });
        return Ok(reported.to_string());
    }
    Ok(format!(
        "snapshot   {} MiB, {} open orders\n\
         restart    {} ms, {} commands replayed behind the snapshot\n\
         replay     {} ms from the beginning; of that {} ms for {} commands: {} commands/s\n\
         both       come to the state {:016x}",
        snapshot_bytes >> 20,
        restart.open_orders,
        restart.took.as_millis(),
        restart.commands,
        replay.took.as_millis(),
        replay.replayed.as_millis(),
        replay.commands,
        rate_all,
        replay.state_hash
    ))
}

/// Plays the flow into a journal under `data`, and saves a snapshot after the prefill.
fn write(flow: &Flow, data: &Path) -> anyhow::Result<Limits> {
    let segments = Segments::of(flow, u64::MAX);
    let script = EngineLayer::script(flow, plan(flow, &segments))?;
    let mut journal = open(data, None)?;
    while !matches!(journal.poll(), LogEvent::Leading { .. }) {}
    let reader = journal.reader(None);
    let mut layer = EngineLayer::with_log(
        &script,
        Box::new(move |commands, time| {
            append(&mut journal, commands, time);
        }),
    )?;
    let mut watch = Total::default();
    let mut tape = Tape::default();
    layer.replay(flow, &script, segments.prefill, &mut watch, &mut tape)?;
    let tail = tail_behind(reader, layer.engine().seq())?;
    Snapshots::on(RealDisk, data).write(tail, None, layer.engine())?;
    layer.replay(flow, &script, segments.measured, &mut watch, &mut tape)?;
    Ok(*layer.engine().limits())
}

fn open(data: &Path, begin: Option<Begin>) -> anyhow::Result<Journal> {
    let settings = Settings::new(PARTITION, Durability::Process);
    let mut journal = Journal::open(RealDisk, data, settings, begin, None)?;
    journal.allocate_segments_on_thread(false);
    Ok(journal)
}

/// Appends a batch. Waits if the journal is still preparing its next segment.
fn append(journal: &mut Journal, commands: &CommandBuffer, time: u64) {
    loop {
        match journal.append(commands, time) {
            Ok(()) => break,
            Err(AppendError::Full) => std::thread::yield_now(),
            Err(AppendError::NotLeader) => unreachable!("it has said that it leads"),
        }
    }
    while let LogEvent::Committed(_) = journal.poll() {
        journal.release();
    }
}

/// The position in the log just after a sequence number.
fn tail_behind(mut reader: storage::journal::JournalReader, seq: u64) -> anyhow::Result<Tail> {
    while reader.tail().next_seq <= seq {
        ensure!(reader.next_batch()?.is_some(), "the journal ends before sequence {seq}");
    }
    Ok(reader.tail())
}

/// The result of a start.
struct Started {
    took: Duration,
    /// The part of it for applying commands. Before that, memory was allocated and the log checked.
    replayed: Duration,
    commands: u64,
    open_orders: usize,
    state_hash: u64,
}

/// A journal that is only read, so that it stays the same for the next start.
struct ReadOnly(Journal);

impl Log for ReadOnly {
    fn append(&mut self, _: &CommandBuffer, _: u64) -> Result<(), AppendError> {
        Err(AppendError::NotLeader)
    }

    fn poll(&mut self) -> LogEvent<'_> {
        match self.0.poll() {
            LogEvent::Leading { .. } => LogEvent::Nothing,
            event => event,
        }
    }

    fn release(&mut self) {
        self.0.release();
    }

    fn snapshot_taken(&mut self, _: u64) {}

    fn turn(&mut self, now: u64) -> usize {
        self.0.turn(now)
    }
}

/// Input without commands.
struct Nothing;

impl Inputs for Nothing {
    fn take(&mut self, _: &mut CommandBuffer) -> usize {
        0
    }
}

/// Starts a partition as a venue does, up to the point where it would append its first batch.
fn start(data: &Path, limits: Limits, from_snapshot: bool) -> anyhow::Result<Started> {
    let begun = Instant::now();
    let found = if from_snapshot {
        let snapshots = Snapshots::on(RealDisk, data);
        snapshots.newest(PARTITION, limits, |_| Ok(()), |_, _| {})?
    } else {
        None
    };
    let (begin, shadow_engine) = match found {
        Some(snapshot) => {
            (Some(Begin { tail: snapshot.tail, snapshot: snapshot.bytes }), snapshot.engine)
        }
        None => (None, Engine::new(limits)),
    };
    ensure!(from_snapshot == begin.is_some(), "the snapshot cannot be begun from");
    let journal = open(data, begin)?;
    let commands = journal.recovered().commands - shadow_engine.seq();
    let open_orders = shadow_engine.open_orders();
    let mut partition = Partition::new(limits, ReadOnly(journal));
    let prepared = begun.elapsed();
    let end = commands + shadow_engine.seq();
    let mut sink = NoSink::default();
    while partition.engine().seq() < end {
        if partition.turn(0, &mut Nothing, &mut sink) == 0 {
            return Err(anyhow!("the log ends at sequence {}", partition.engine().seq()));
        }
    }
    let took = begun.elapsed();
    // So far this process has added nothing of its own, so the two states can be compared.
    let state_hash = partition.engine().state_hash();
    Ok(Started { took, replayed: took - prepared, commands, open_orders, state_hash })
}
