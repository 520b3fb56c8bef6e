//! The feed's events in the form of the C interface.

use crate::boundary::PC_NO_PRICE;
use sbe_schemas::types::{Decimal8, Decimal8Null, Side};
use venue_client::MarketEvent;

/// What a `pc_feed_event` is about.
#[repr(C)]
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum pc_feed_event_kind {
    /// The instrument's book or its state has changed.
    PC_FEED_BOOK = 1,
    /// A trade, once. `pc_feed_event_details` has its aggressor.
    PC_FEED_TRADE = 2,
    /// A trade is taken back.
    PC_FEED_BUST = 3,
    /// The instrument has another phase.
    PC_FEED_PHASE = 4,
    /// The instrument is new, or its description has changed.
    PC_FEED_INSTRUMENT = 5,
    /// Messages are lost for good. Books recover from snapshots; the trades among them are not
    /// reported.
    PC_FEED_GAP = 6,
    /// The venue has a new log: all instruments are forgotten.
    PC_FEED_RESET = 7,
    /// The venue has stopped sending or has never begun, and no book is live.
    PC_FEED_SILENT = 8,
    /// It sends again. Each book has an event when it is live.
    PC_FEED_RESUMED = 9,
    /// The `price`, or `PC_NO_PRICE`, and the `quantity` that an auction would trade now.
    PC_FEED_INDICATIVE = 10,
    /// The same for an auction that has ended. Its trades precede it.
    PC_FEED_AUCTION = 11,
    /// The instrument has other `pc_feed_bands`.
    PC_FEED_BANDS = 12,
    /// Books wait for a snapshot, and none has arrived for 5 s. Check the snapshot group.
    PC_FEED_NO_SNAPSHOT = 13,
    /// The reader's next event has waited for over a second. The books are current nevertheless.
    PC_FEED_BEHIND = 14,
}

/// Fields that its kind lacks are 0.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct pc_feed_event {
    /// What it is about.
    pub kind: pc_feed_event_kind,
    /// The number of a `pc_instrument`.
    pub instrument: u32,
    /// Of the latest message: nanoseconds since 1970 UTC.
    pub time: u64,
    /// The same as in the reports of the trade.
    pub trade_id: u64,
    /// Of the trade.
    pub price: i64,
    /// Of the trade.
    pub quantity: i64,
}

/// Further fields of an event. Those that its kind lacks are 0.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct pc_feed_details {
    /// Of `PC_FEED_INDICATIVE`: what would stay unfilled at the price.
    pub imbalance_quantity: i64,
    /// Its `pc_side`.
    pub imbalance_side: u8,
    /// Of a trade: the `pc_side` that has taken liquidity; 0 in an auction.
    pub aggressor: u8,
}

impl pc_feed_event {
    pub(super) fn of(event: &MarketEvent, time: u64) -> Self {
        use pc_feed_event_kind as Kind;
        let plain =
            |kind, instrument| Self { kind, instrument, time, trade_id: 0, price: 0, quantity: 0 };
        let of_trade = |kind, instrument, trade_id, price: Decimal8, qty: Decimal8| Self {
            trade_id,
            price: price.get(),
            quantity: qty.get(),
            ..plain(kind, instrument)
        };
        let of_auction = |kind, instrument, price: Decimal8Null, qty: Decimal8| Self {
            price: price.get().unwrap_or(PC_NO_PRICE),
            quantity: qty.get(),
            ..plain(kind, instrument)
        };
        match *event {
            MarketEvent::Book(instrument) => plain(Kind::PC_FEED_BOOK, instrument),
            MarketEvent::Trade(trade) => of_trade(
                Kind::PC_FEED_TRADE,
                trade.instrument,
                trade.trade_id,
                trade.price,
                trade.qty,
            ),
            MarketEvent::Bust(bust) => of_trade(
                Kind::PC_FEED_BUST,
                bust.instrument.get(),
                bust.trade_id.get(),
                bust.price,
                bust.qty,
            ),
            MarketEvent::Phase(status) => plain(Kind::PC_FEED_PHASE, status.instrument.get()),
            MarketEvent::Bands(bands) => plain(Kind::PC_FEED_BANDS, bands.instrument.get()),
            MarketEvent::Indicative(auction) => of_auction(
                Kind::PC_FEED_INDICATIVE,
                auction.instrument.get(),
                auction.price,
                auction.qty,
            ),
            MarketEvent::AuctionResult(auction) => of_auction(
                Kind::PC_FEED_AUCTION,
                auction.instrument.get(),
                auction.price,
                auction.qty,
            ),
            MarketEvent::Instrument(instrument) => plain(Kind::PC_FEED_INSTRUMENT, instrument),
            MarketEvent::Gap => plain(Kind::PC_FEED_GAP, 0),
            MarketEvent::Reset => plain(Kind::PC_FEED_RESET, 0),
            MarketEvent::NoSnapshot => plain(Kind::PC_FEED_NO_SNAPSHOT, 0),
            MarketEvent::Silent => plain(Kind::PC_FEED_SILENT, 0),
            MarketEvent::Resumed => plain(Kind::PC_FEED_RESUMED, 0),
            MarketEvent::Behind => plain(Kind::PC_FEED_BEHIND, 0),
            _ => unreachable!("every event has a kind"),
        }
    }
}

impl pc_feed_details {
    pub(super) fn of(event: &MarketEvent) -> Self {
        match event {
            MarketEvent::Trade(trade) => {
                Self { aggressor: trade.aggressor.map_or(0, Side::code), ..Self::default() }
            }
            MarketEvent::Indicative(auction) => Self {
                imbalance_quantity: auction.imbalance_qty.get(),
                imbalance_side: auction.imbalance_side,
                aggressor: 0,
            },
            _ => Self::default(),
        }
    }
}
