//! The entries in the ring of changes that each instrument keeps for its subscriptions.

use marketdata::AuctionQuantities;
use sbe_schemas::types::{Decimal8, Side};

/// Open quantity at a price.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Level {
    /// Mantissa of 10⁻⁸. The sum can exceed the range of a single order.
    pub qty: i128,
    /// Number of orders; 0: the level does not exist.
    pub orders: u32,
}

impl Level {
    pub(crate) fn of(level: marketdata::Level) -> Self {
        Self { qty: level.qty, orders: level.orders }
    }
}

/// A change of an order, and of its level.
#[derive(Clone, Copy, Debug)]
pub struct BookChange {
    /// Side of the order.
    pub side: Side,
    /// Price of the order.
    pub price: Decimal8,
    /// `rptSeq` of the change that gave the order its place in the queue.
    pub priority: u64,
    /// OrderID (37).
    pub order_id: u64,
    /// Whether the order was in the book before.
    pub was: bool,
    /// Open quantity now; 0: the order has left the book.
    pub qty: i64,
    /// The level before the change.
    pub level_before: Level,
    /// The level after the change.
    pub level: Level,
}

/// A trade.
#[derive(Clone, Copy, Debug)]
pub struct PublishedTrade {
    /// TrdMatchID of the execution reports.
    pub trade_id: u64,
    /// Price.
    pub price: i64,
    /// Quantity.
    pub qty: i64,
    /// Time of the batch, nanoseconds UTC.
    pub time: u64,
}

/// Price of an auction: indicative, or the result.
#[derive(Clone, Copy, Debug)]
pub struct AuctionOutcome {
    /// Result of an auction; otherwise an indicative price.
    pub is_result: bool,
    /// The closing auction; otherwise an opening or a volatility auction.
    pub is_closing: bool,
    /// `None`: no trade.
    pub price: Option<i64>,
    /// Quantity that trades, or would trade; `i64::MAX`: that or more.
    pub qty: i64,
    /// Side with quantity left over: 1 buy, 2 sell, 0 none.
    pub imbalance_side: u8,
    /// Quantity left over; `i64::MAX`: that or more.
    pub imbalance_qty: i64,
    /// Both quantities at any size.
    pub exact: AuctionQuantities,
    /// Time of the batch, nanoseconds UTC.
    pub time: u64,
}

/// One entry of the ring.
#[derive(Clone, Copy, Debug)]
pub enum ChangeKind {
    /// An order was added, changed or removed.
    Book(BookChange),
    /// Orders traded.
    Trade(PublishedTrade),
    /// A trade was busted.
    Bust(PublishedTrade),
    /// An auction price.
    Auction(AuctionOutcome),
}

/// An entry of the ring, with its cause.
#[derive(Clone, Copy, Debug)]
pub struct Change {
    /// Log sequence.
    pub seq: u64,
    /// The book's `rptSeq` after the change.
    pub rpt_seq: u64,
    /// The change.
    pub what: ChangeKind,
}
