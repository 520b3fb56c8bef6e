//! The requests that reproduce a matching event of one instrument. Next: `play/mod.rs`.

use crate::findings::{Contradiction, Findings};
use crate::record::{Omission, Price, Side};
use admin::reference::Phase;
use std::collections::BTreeMap;

/// Identifies an order in the venue. They count up from 1; a file may reuse its own ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Handle(pub u64);

/// A ClOrdID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Name {
    /// The order.
    pub handle: Handle,
    /// Number of replaces before it got this name.
    pub version: u32,
}

/// How a new order stays in the book.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifetime {
    /// Good till cancel.
    Resting,
    /// Good till cancel, and hidden: the reserve of an iceberg.
    Hidden,
    /// Immediate or cancel.
    Immediate,
}

/// One step of the replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Request {
    /// Enters an order; without a price, a market order.
    New { handle: Handle, side: Side, price: Option<Price>, qty: u64, lifetime: Lifetime },
    /// Gives `order` the name with `version`, and an OrderQty of `filled + open`.
    Replace { order: Name, version: u32, side: Side, price: Price, filled: u64, open: u64 },
    /// Cancels an order. If it `is_filled` in the file, it exists only if a client took its fill.
    Cancel { order: Name, side: Side, is_filled: bool },
    /// Sets the trading phase.
    Phase(Phase),
    /// Ends an auction that has this price in the file.
    Uncross(Price),
    /// The request before must have caused this fill.
    Expect(Expected),
}

/// What one order has traded with one aggressor, or in one auction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Expected {
    /// Number of the first record that says so.
    pub record: u64,
    /// Number of such records.
    pub fills: u64,
    /// The order's id in the file.
    pub id: u64,
    /// The aggressor; `None` in an auction.
    pub taker: Option<Handle>,
    /// The orders for its shown part, and for its reserve.
    pub makers: [Option<Handle>; 2],
    /// Price of the trade.
    pub price: Price,
    /// Quantity of the trade.
    pub qty: u64,
}

/// What the instruments of a file produce together.
#[derive(Default)]
pub(super) struct Output {
    pub(super) requests: Vec<Request>,
    pub(super) omissions: BTreeMap<Omission, u64>,
    pub(super) findings: Findings,
    /// Hidden trades are reproduced.
    pub(super) has_prints: bool,
    /// The omissions that the file's format does not explain.
    pub(super) contradicting: Vec<Omission>,
    /// The first record of the current event.
    pub(super) record: u64,
    pub(super) handles: u64,
}

impl Output {
    pub(super) fn new_handle(&mut self) -> Handle {
        self.handles += 1;
        Handle(self.handles)
    }

    pub(super) fn enter(
        &mut self,
        side: Side,
        price: Option<Price>,
        qty: u64,
        lifetime: Lifetime,
    ) -> Handle {
        let handle = self.new_handle();
        self.requests.push(Request::New { handle, side, price, qty, lifetime });
        handle
    }

    pub(super) fn count(&mut self, omission: Omission, count: u64) {
        *self.omissions.entry(omission).or_default() += count;
        if self.contradicting.contains(&omission) {
            self.findings.contradict(Contradiction::Omitted(omission), count, self.record);
        }
    }

    pub(super) fn contradict(&mut self, contradiction: Contradiction) {
        self.findings.contradict(contradiction, 1, self.record);
    }
}
