//! `portcullis-perf flow --from`: converts a recorded market into a flow.
//!
//! The operations are the requests of a replay (docs/replay.md), as far as a flow can express them.
//! It has no call phase, no hidden order, and no replace that keeps its place.

use super::generate::{self, Drawn, FlowArgs};
use super::reference::{Books, opposite};
use super::{Flow, Header, Kind, Op, Tape};
use anyhow::Context;
use clap::Args;
use market_replay::file::MarketFile;
use market_replay::history::{Handle, History, Lifetime, Request};
use sbe_schemas::types::Side;
use std::collections::HashMap;
use std::path::PathBuf;

/// The files have no accounts, so orders take turns among these.
const ACCOUNTS: u32 = 1000;

/// Options of `flow`.
#[derive(Args, Clone, Debug)]
pub struct FlowCommand {
    #[command(flatten)]
    flow: FlowArgs,
    /// Convert this DBN, LOBSTER or ITCH file instead, up to --ops measured operations.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["seed", "live", "depth", "symbols"])]
    from: Option<PathBuf>,
    /// Take only this symbol from the file; may be repeated.
    #[arg(long, requires = "from")]
    symbol: Vec<String>,
}

/// Generates or converts the flow, writes the file, and returns the text to print.
///
/// # Errors
/// The recording cannot be read or does not fit a flow, or the file cannot be written.
pub fn run(args: &FlowCommand) -> anyhow::Result<String> {
    let Some(from) = &args.from else { return generate::run(&args.flow) };
    let mut history = History::new(MarketFile::of_path(from, &args.symbol)?)?;
    let drawn = convert(&mut history, args.flow.ops as usize)?;
    let rest = match history.next_time_ns() {
        Some(_) => format!("\n{} has more; raise --ops to take it", from.display()),
        None => history.file().missing_symbols().map(|it| format!("\n{it}")).unwrap_or_default(),
    };
    Ok(generate::write(&drawn, &args.flow.file)? + &rest)
}

/// Operations whose prices are not in ticks yet.
#[derive(Default)]
struct Recording {
    ops: Vec<(Op, Option<i64>)>,
    /// The current id of each resting order.
    ids: HashMap<Handle, u32>,
    max_id: u32,
    /// The orders before the first other operation fill the books.
    prefill: usize,
}

fn convert(history: &mut History, ops_max: usize) -> anyhow::Result<Drawn> {
    let mut recording = Recording::default();
    let mut requests = Vec::new();
    while recording.ops.len() - recording.prefill < ops_max
        && let Some(event) = history.advance(&mut requests)?
    {
        let symbol = event.instrument.try_into()?;
        requests.iter().try_for_each(|request| recording.push(*request, symbol))?;
    }
    let symbols = u32::try_from(history.file().symbols().len())?;
    let Recording { ops, mut max_id, prefill, .. } = recording;
    let mut ops = in_ticks(&ops, symbols)?;
    let mut books = Books::new(symbols, max_id as usize);
    let mut tape = Tape::default();
    ops.retain(|op| {
        let is_needless = op.kind == Kind::Cancel && books.live(op.id).is_none();
        books.apply(op, &mut |trade| tape.add(trade));
        !is_needless
    });
    let played = ops.len();
    let live_target = books.size().orders.try_into()?;
    let mut book = tape;
    for symbol in 0..symbols as u16 {
        for resting in [Side::Buy, Side::Sell] {
            let qty = books.open(symbol, resting).try_into().context("a book has 2^32 lots")?;
            if qty > 0 {
                max_id += 1;
                let side = opposite(resting);
                let kind = Kind::Market;
                let op = Op { id: max_id, id2: 0, price: 0, qty, account: 0, symbol, kind, side };
                books.apply(&op, &mut |trade| book.add(trade));
                ops.push(op);
            }
        }
    }
    let header = Header {
        seed: 0,
        prefill: prefill as u64,
        measured: (played - prefill) as u64,
        sweep: (ops.len() - played) as u64,
        max_id,
        symbols,
        max_price: ops.iter().map(|op| op.price).fold(1, u32::max),
        live_target,
    };
    Ok(Drawn { flow: Flow { header, ops }, tape, book })
}

impl Recording {
    fn push(&mut self, request: Request, symbol: u16) -> anyhow::Result<()> {
        let next_id = self.max_id + 1;
        let (kind, id, id2, side, price, qty) = match request {
            Request::New { handle, side, price, qty, lifetime } => {
                let kind = match (price, lifetime) {
                    (None, _) => Kind::Market,
                    (_, Lifetime::Immediate) => Kind::Ioc,
                    (_, Lifetime::Resting | Lifetime::Hidden) => Kind::Add,
                };
                self.ids.extend((kind == Kind::Add).then_some((handle, next_id)));
                (kind, next_id, 0, side, price, qty)
            }
            Request::Replace { order, side, price, open, .. } => {
                let id = self.ids.insert(order.handle, next_id).expect("a resting order");
                (Kind::Replace, id, next_id, side, Some(price), open)
            }
            // Also for an order that the file has filled: here another one may have traded instead.
            Request::Cancel { order, side, .. } => {
                let id = self.ids.remove(&order.handle).expect("a resting order");
                (Kind::Cancel, id, 0, side, None, 0)
            }
            Request::Phase(_) | Request::Uncross(_) | Request::Expect(_) => return Ok(()),
        };
        let qty = qty.try_into().context("an order has 2^32 lots or more")?;
        let op = Op { id, id2, price: 0, qty, account: id % ACCOUNTS, symbol, kind, side };
        self.max_id = op.new_id().unwrap_or(self.max_id);
        self.prefill += usize::from(kind == Kind::Add && self.prefill == self.ops.len());
        self.ops.push((op, price));
        Ok(())
    }
}

/// Counts each symbol's prices from 1 at its lowest, in the largest step that fits all of them.
fn in_ticks(ops: &[(Op, Option<i64>)], symbols: u32) -> anyhow::Result<Vec<Op>> {
    let prices = || ops.iter().filter_map(|(op, price)| Some((usize::from(op.symbol), (*price)?)));
    let mut lowest = vec![i64::MAX; symbols as usize];
    let mut ticks = vec![0; symbols as usize];
    prices().for_each(|(symbol, price)| lowest[symbol] = lowest[symbol].min(price));
    for (symbol, price) in prices() {
        let mut rest = price.abs_diff(lowest[symbol]);
        while rest != 0 {
            let remainder = ticks[symbol] % rest;
            ticks[symbol] = rest;
            rest = remainder;
        }
    }
    let priced = |(op, price): &(Op, Option<i64>)| {
        let (Some(price), symbol) = (price, usize::from(op.symbol)) else { return Ok(*op) };
        let price = price.abs_diff(lowest[symbol]) / ticks[symbol].max(1) + 1;
        Ok(Op { price: price.try_into().context("the prices span 2^32 ticks or more")?, ..*op })
    };
    ops.iter().map(priced).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recording_becomes_a_valid_flow_with_its_trades() {
        let lines = "1.0,1,7,10,1000000,1\n1.1,1,8,5,1000500,-1\n1.2,1,9,5,1001500,-1\n\
                     1.3,4,7,4,1000000,1\n1.4,2,8,1,1000500,-1\n1.5,3,9,5,1001500,-1\n";
        let file = MarketFile::of_stream(lines.as_bytes(), "X_2012-06-21", &[]).unwrap();
        let drawn = convert(&mut History::new(file).unwrap(), 100).unwrap();
        let ops: Vec<_> = drawn.flow.ops.iter().map(|op| (op.kind, op.price, op.qty)).collect();
        let add = Kind::Add;
        let market = Kind::Market;
        let measured = [(Kind::Ioc, 1, 4), (Kind::Replace, 2, 4), (Kind::Cancel, 0, 0)];
        assert_eq!(ops[drawn.flow.prefill()], [(add, 1, 10), (add, 2, 5), (add, 4, 5)]);
        assert_eq!(ops[drawn.flow.measured(100)], measured);
        assert_eq!(ops[drawn.flow.sweep()], [(market, 0, 6), (market, 0, 4)]);
        assert_eq!((drawn.tape.trades, drawn.book.trades), (1, 3));
        let mut bytes = Vec::new();
        drawn.flow.write_to(&mut bytes).unwrap();
        assert_eq!(Flow::read_from(&bytes[..], bytes.len() as u64).unwrap(), drawn.flow);
    }
}
