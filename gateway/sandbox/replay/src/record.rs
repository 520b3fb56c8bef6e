//! A record of any format. The readers in `file/` produce them; next: `history/mod.rs`.

use crate::findings::Contradiction;
pub use sbe_schemas::types::Side;
use serde::Serialize;

/// A price as a mantissa of 10^-8, as on the wire.
pub type Price = i64;

/// The mantissa of 1.
pub const ONE: i64 = sbe_schemas::units::ONE;

/// One record of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Record {
    /// Its position in the file, from 1.
    pub number: u64,
    /// When it is replayed, in nanoseconds since 1970 UTC.
    pub time_ns: u64,
    /// The exchange's timestamp, which all records of a matching event share.
    pub event_ns: u64,
    /// No further record belongs to its matching event.
    pub ends_event: bool,
    /// Index among the selected symbols. It has no meaning with [`Action::Omit`].
    pub instrument: usize,
    /// What happened.
    pub action: Action,
}

/// What an order shows in the book.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shown {
    /// Its side.
    pub side: Side,
    /// Its limit price.
    pub price: Price,
    /// Its visible quantity.
    pub qty: u64,
}

/// What a record says. `id` is the file's order id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// An order joins the back of its price.
    Add { id: u64, shown: Shown },
    /// An order has another price or quantity. An unknown order is added.
    Modify { id: u64, shown: Shown },
    /// An order loses `qty`, and keeps its place.
    Reduce { id: u64, qty: u64 },
    /// An order leaves the book.
    Delete { id: u64 },
    /// An order leaves the book, and `new_id` joins on the same side.
    Replace { id: u64, new_id: u64, price: Price, qty: u64 },
    /// An order traded on arrival; `id` is 0 if the file does not name it. Its fills follow.
    Trade { id: u64 },
    /// An order traded. Another record changes the book.
    Fill { id: u64, price: Price, qty: u64 },
    /// An order traded and loses `qty`: at `price`, or else at its own.
    Execute { id: u64, price: Option<Price>, qty: u64, is_cross: bool },
    /// All orders of the instrument leave the book.
    Clear,
    /// The instrument has another trading status.
    Status(Status),
    /// It is only counted.
    Omit(Omission),
}

/// A record, with what [`Action`] has no room for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    pub(crate) record: Record,
    pub(crate) detail: Option<Detail>,
    /// It is the first that its row of the file has become.
    pub(crate) is_first: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Detail {
    /// What a cancel or an execution says about the order with this id.
    Terms(u64, Shown),
    Print(Print),
    /// The quantity of a cross trade.
    Cross(u64),
    Contradiction(Contradiction),
}

/// A trade as the tape shows it, without its orders.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Print {
    pub(crate) aggressor: Option<Side>,
    pub(crate) price: Price,
    pub(crate) qty: u64,
}

/// Trading status of an instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// Halted or paused.
    Halted,
    /// Orders are accepted, but do not trade yet.
    Quoting,
    /// Continuous trading.
    Trading,
}

/// What the replay does not reproduce, or must infer. docs/replay.md has the consequences.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Omission {
    OtherSymbol,
    OtherRecord,
    HiddenTrade,
    CrossTrade,
    BrokenTrade,
    UnknownOrder,
    UnusableOrder,
    RepeatedOrderId,
    StaleOrder,
    OutOfPriority,
    OtherPrice,
    AuctionFill,
    IcebergReserve,
    UnshownAuctionOrder,
    EarlierTimestamp,
}

impl Omission {
    /// What is counted, in the plural.
    pub const fn describe(self) -> &'static str {
        match self {
            Self::OtherSymbol => "records of other symbols",
            Self::OtherRecord => "records that do not concern an order book",
            Self::HiddenTrade => "trades with hidden or implied orders that are not printed",
            Self::CrossTrade => "cross trades",
            Self::BrokenTrade => "broken trades",
            Self::UnknownOrder => "records of orders that are not in the book",
            Self::UnusableOrder => "orders without a side, quantity or price in steps of 10^-8",
            Self::RepeatedOrderId => "orders with the id of a resting order, which they replace",
            Self::StaleOrder => "orders removed because the market passed them without a trade",
            Self::OutOfPriority => "fills that are not in price-time priority within the file",
            Self::OtherPrice => "fills at another price than the order's",
            Self::AuctionFill => "fills in auctions whose orders are not all in the file",
            Self::IcebergReserve => "fills beyond the shown quantity, entered as hidden orders",
            Self::UnshownAuctionOrder => "auction orders never shown, entered as market orders",
            Self::EarlierTimestamp => "events with an earlier time than the one before",
        }
    }
}

/// The other side.
pub const fn opposite(side: Side) -> Side {
    match side {
        Side::Buy => Side::Sell,
        Side::Sell => Side::Buy,
    }
}

/// Orders the prices of a side: the best one is the lowest. It is its own inverse.
pub(crate) const fn rank(side: Side, price: Price) -> Price {
    match side {
        Side::Buy => !price,
        Side::Sell => price,
    }
}

pub(crate) const fn row(side: Side) -> usize {
    matches!(side, Side::Sell) as usize
}
