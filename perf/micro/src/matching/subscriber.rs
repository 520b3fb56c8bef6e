//! `portcullis-perf subscribe`: a subscriber of the feed, from packets to books.
//!
//! The engine plays a flow once, and its packets are kept in memory. Each repetition gives them to a
//! new subscriber, and then a snapshot cycle of the engine's final books. There is no result unless
//! that cycle verifies every book.

use super::engine_layer::EngineLayer;
use super::watch::Total;
use super::{CHUNK_OPS, Layer, Segments, plan};
use crate::flow::{Flow, Tape};
use anyhow::{Context, ensure};
use clap::Args;
use marketdata::packer::Packer;
use marketdata::snapshot::SnapshotCycle;
use marketdata::{Line, Subscriber, SubscriberLimits};
use serde_json::json;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Instant;

const EPOCH: u32 = 1;

/// Options of `subscribe`.
#[derive(Args, Debug)]
pub struct SubscribeArgs {
    /// Workload file from `portcullis-perf flow`.
    flow: PathBuf,
    /// Repetitions. The median is printed.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=1000))]
    reps: u32,
    /// Also write the packets, to measure another subscriber: the files prefill, measured and cycle,
    /// in which each packet follows its length as a little-endian u16.
    #[arg(long, value_name = "DIR")]
    packets: Option<PathBuf>,
    /// Print only JSON.
    #[arg(long)]
    json: bool,
}

/// Runs the command and returns its output.
///
/// # Errors
/// The file is not a valid flow, or the subscriber's books differ from the engine's.
pub fn run(args: &SubscribeArgs) -> anyhow::Result<String> {
    let feed = RecordedFeed::of(&Flow::read(&args.flow)?)?;
    let RecordedFeed { messages, orders, .. } = feed;
    let file = args.flow.display().to_string();
    ensure!(messages > 0, "{file}: nothing to measure in it");
    if let Some(directory) = &args.packets {
        feed.write(directory)
            .with_context(|| format!("cannot write to {}", directory.display()))?;
    }
    let mut measured_s = Vec::new();
    let mut cycle_s = Vec::new();
    for _ in 0..args.reps {
        let mut subscriber = feed.prefilled_subscriber();
        measured_s.push(seconds_of(|| feed.apply_measured(&mut subscriber)));
        cycle_s.push(seconds_of(|| feed.apply_cycle(&mut subscriber)));
        feed.check(&subscriber)?;
    }
    let message_ns = median(measured_s) * 1e9 / messages as f64;
    let cycle_ms = median(cycle_s) * 1e3;
    if args.json {
        let report = json!({
            "file": file, "messages": messages, "orders": orders,
            "message_ns": message_ns, "cycle_ms": cycle_ms,
        });
        return Ok(report.to_string());
    }
    Ok(format!(
        "{file}: {messages} messages, {orders} orders at the end\n\
         {message_ns:.0} ns a message, {cycle_ms:.2} ms a snapshot cycle"
    ))
}

fn seconds_of(work: impl FnOnce()) -> f64 {
    let started = Instant::now();
    work();
    started.elapsed().as_secs_f64()
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Each packet follows its length.
#[derive(Default)]
struct Packets(Vec<u8>);

impl Packets {
    fn push(&mut self, packet: &[u8]) {
        self.0.extend((packet.len() as u16).to_le_bytes());
        self.0.extend(packet);
    }

    fn send(&self, line: Line, subscriber: &mut Subscriber) {
        let mut rest = self.0.as_slice();
        while let Some((length, bytes)) = rest.split_first_chunk() {
            let (packet, later) = bytes.split_at(u16::from_le_bytes(*length).into());
            subscriber.on_packet(line, packet, 0, &mut |_| {});
            rest = later;
        }
    }
}

/// The feed of a flow.
pub(super) struct RecordedFeed {
    prefill: Packets,
    measured: Packets,
    cycle: Packets,
    books: u32,
    /// In `measured`.
    pub(super) messages: usize,
    /// In `cycle`.
    pub(super) orders: usize,
}

impl RecordedFeed {
    pub(super) fn of(flow: &Flow) -> anyhow::Result<Self> {
        let segments = Segments::of(flow, u64::MAX);
        let script = EngineLayer::script(flow, plan(flow, &segments))?;
        let mut layer = EngineLayer::that_hears(&script)?;
        let mut packer = Packer::new(1, EPOCH);
        let mut play = |layer: &mut EngineLayer, ops: Range<usize>| {
            let mut packets = Packets::default();
            for first in ops.clone().step_by(CHUNK_OPS) {
                let chunk = first..ops.end.min(first + CHUNK_OPS);
                layer.replay(flow, &script, chunk, &mut Total::default(), &mut Tape::default())?;
                for event in layer.take_feed_events() {
                    packer.on_event(&event, |packet| packets.push(packet));
                }
            }
            anyhow::Ok(packets)
        };
        let prefill = play(&mut layer, segments.prefill)?;
        let first_sequence = layer.engine().feed_seq();
        let measured = play(&mut layer, segments.measured)?;
        let engine = layer.engine();
        let mut cycle = Packets::default();
        SnapshotCycle::new(2, EPOCH).run(engine, |packet| cycle.push(packet));
        let messages = (engine.feed_seq() - first_sequence) as usize;
        let books = flow.header.symbols;
        Ok(Self { prefill, measured, cycle, books, messages, orders: engine.open_orders() })
    }

    pub(super) fn prefilled_subscriber(&self) -> Subscriber {
        let mut subscriber = Subscriber::new(SubscriberLimits::growing());
        self.prefill.send(Line::A, &mut subscriber);
        subscriber
    }

    pub(super) fn apply_measured(&self, subscriber: &mut Subscriber) {
        self.measured.send(Line::A, subscriber);
    }

    pub(super) fn apply_cycle(&self, subscriber: &mut Subscriber) {
        self.cycle.send(Line::Snapshot, subscriber);
    }

    pub(super) fn check(&self, subscriber: &Subscriber) -> anyhow::Result<()> {
        let statistics = subscriber.statistics();
        ensure!(
            statistics.snapshots_verified == u64::from(self.books),
            "the subscriber's books differ from the engine's: {statistics:?}"
        );
        Ok(())
    }

    fn write(&self, directory: &Path) -> std::io::Result<()> {
        std::fs::create_dir_all(directory)?;
        std::fs::write(directory.join("prefill"), &self.prefill.0)?;
        std::fs::write(directory.join("measured"), &self.measured.0)?;
        std::fs::write(directory.join("cycle"), &self.cycle.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flow::generate::{FlowArgs, draw};

    #[test]
    fn only_a_subscriber_with_all_messages_passes_the_check() {
        let args =
            FlowArgs { file: PathBuf::new(), seed: 1, live: 200, ops: 900, depth: 9, symbols: 3 };
        let feed = RecordedFeed::of(&draw(&args).flow).unwrap();
        for is_complete in [true, false] {
            let mut subscriber = feed.prefilled_subscriber();
            if is_complete {
                feed.apply_measured(&mut subscriber);
            }
            feed.apply_cycle(&mut subscriber);
            assert_eq!(feed.check(&subscriber).is_ok(), is_complete);
        }
    }
}
