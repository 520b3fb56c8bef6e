//! The cases of `portcullis-perf instructions` for the order book, the engine and a subscriber.
//!
//! The engine is counted in its steady state, in which the ClOrdID history of every session is full
//! and each completed order evicts another. Few sessions reach that state soon.

use super::book_layer::BookLayer;
use super::engine_layer::{EngineLayer, finished_kept};
use super::subscriber::RecordedFeed;
use super::watch::Total;
use super::{Checksums, Layer, Plan, Segments, check, plan};
use crate::flow::generate::{FlowArgs, draw};
use crate::flow::reference::Books;
use crate::flow::{Flow, Op, Tape};
use crate::instructions::Cases;
use anyhow::ensure;
use std::path::PathBuf;

const SESSIONS: u16 = 8;
const WARM_UP_OPS: usize = 75_000;
const COUNTED_OPS: usize = 30_000;

#[derive(Clone, Copy, PartialEq)]
enum Accounts {
    Unfunded,
    Funded,
    /// Funded, and named by each order together with its Parties.
    ClOrdIdKey,
}

pub(crate) fn book(cases: &mut Cases) -> anyhow::Result<()> {
    count::<BookLayer>(cases, "book", &flow(), Accounts::Unfunded)
}

pub(crate) fn engine(cases: &mut Cases) -> anyhow::Result<()> {
    let flow = flow();
    let completed = completed_min(&flow, &flow.ops[..flow.prefill().end + WARM_UP_OPS]);
    ensure!(
        completed >= finished_kept(SESSIONS),
        "the warm-up does not fill the ClOrdID history: a session completes {completed} orders"
    );
    count::<EngineLayer>(cases, "engine/unfunded", &flow, Accounts::Unfunded)?;
    count::<EngineLayer>(cases, "engine/funded", &flow, Accounts::Funded)?;
    count::<EngineLayer>(cases, "engine/funded/named-account", &flow, Accounts::ClOrdIdKey)
}

pub(crate) fn subscriber(cases: &mut Cases) -> anyhow::Result<()> {
    let feed = RecordedFeed::of(&flow())?;
    let mut subscriber = feed.prefilled_subscriber();
    cases
        .count("subscriber/message".into(), feed.messages, || feed.apply_measured(&mut subscriber));
    cases.count("subscriber/snapshot-order".into(), feed.orders, || {
        feed.apply_cycle(&mut subscriber)
    });
    feed.check(&subscriber)
}

fn flow() -> Flow {
    let ops = (WARM_UP_OPS + COUNTED_OPS) as u32;
    draw(&FlowArgs { file: PathBuf::new(), seed: 1, live: 10_000, ops, depth: 20, symbols: 1 }).flow
}

fn count<L: Layer>(
    cases: &mut Cases,
    name: &str,
    flow: &Flow,
    accounts: Accounts,
) -> anyhow::Result<()> {
    let segments = Segments::of(flow, u64::MAX);
    let funded = accounts != Accounts::Unfunded;
    let names_account = accounts == Accounts::ClOrdIdKey;
    let plan = Plan { sessions: SESSIONS, funded, names_account, ..plan(flow, &segments) };
    let wanted = plan.checksums;
    let script = L::script(flow, plan)?;
    let mut layer = L::new(&script)?;
    let mut replay =
        |ops, tape: &mut Tape| layer.replay(flow, &script, ops, &mut Total::default(), tape);

    let Segments { prefill, measured, sweep } = segments;
    let warm = measured.start + WARM_UP_OPS;
    let mut tape = Tape::default();
    replay(prefill.start..warm, &mut tape)?;
    let mut result = Ok(());
    cases
        .count(name.into(), measured.end - warm, || result = replay(warm..measured.end, &mut tape));
    result?;
    let mut book = tape;
    replay(sweep, &mut book)?;
    check(1, Checksums { tape, book }, wanted)
}

/// The least number of new orders that a session has completed after these operations.
fn completed_min(flow: &Flow, ops: &[Op]) -> u32 {
    let mut books = Books::new(flow.header.symbols, flow.header.max_id as usize);
    for op in ops {
        books.apply(op, &mut |_| {});
    }
    let mut completed = [0; SESSIONS as usize];
    for op in ops.iter().filter(|op| op.old_id().is_none()) {
        if op.new_id().is_some_and(|id| books.live(id).is_none()) {
            completed[op.account as usize % completed.len()] += 1;
        }
    }
    completed.into_iter().min().unwrap_or(0)
}
