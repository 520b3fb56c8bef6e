//! Turns what a subscriber sees into the events of a trading program. Next: `readers.rs`.

use marketdata::{FeedEvent, PublicTrade, TradeReader};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;

/// What a [`Feed`](crate::Feed) has to tell. An instrument is named by its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MarketEvent {
    /// This instrument's book has changed, or whether it is live.
    Book(u32),
    /// A trade. Each comes once, also while its book is not live. After a late start, it waits
    /// for the snapshot that has its symbol.
    Trade(PublicTrade),
    /// A trade is taken back.
    Bust(md::TradeBust),
    /// An instrument has another phase.
    Phase(md::TradingStatus),
    /// An instrument has other price bands.
    Bands(md::PriceBands),
    /// What an auction would trade now.
    Indicative(md::AuctionIndicative),
    /// What an auction has traded. Its trades precede it.
    AuctionResult(md::AuctionResult),
    /// This instrument is new, or its description has changed.
    Instrument(u32),
    /// Messages are lost for good. Books recover from snapshots; the trades are not reported.
    Gap,
    /// The venue has a new log: all instruments are forgotten.
    Reset,
    /// The venue has stopped sending or has never begun, and no book is live.
    Silent,
    /// It sends again. Each book has an event when it is live.
    Resumed,
    /// Books wait for a snapshot, and none has arrived for 5 s. Check the snapshot group.
    NoSnapshot,
    /// The reader's next event has waited for over a second. The books are current nevertheless.
    Behind,
}

impl MarketEvent {
    /// The instrument's number; `None`: it concerns the whole feed.
    pub fn instrument(&self) -> Option<u32> {
        match self {
            Self::Book(instrument) | Self::Instrument(instrument) => Some(*instrument),
            Self::Trade(trade) => Some(trade.instrument),
            Self::Bust(bust) => Some(bust.instrument.get()),
            Self::Phase(status) => Some(status.instrument.get()),
            Self::Bands(bands) => Some(bands.instrument.get()),
            Self::Indicative(auction) => Some(auction.instrument.get()),
            Self::AuctionResult(auction) => Some(auction.instrument.get()),
            Self::Gap
            | Self::Reset
            | Self::Silent
            | Self::Resumed
            | Self::NoSnapshot
            | Self::Behind => None,
        }
    }
}

#[derive(Clone, Copy)]
pub(super) struct TimedEvent {
    pub(super) event: MarketEvent,
    /// The venue's time of the latest message.
    pub(super) time: u64,
}

pub(super) struct Events {
    /// Those of one packet, until the readers get them.
    pub(super) fresh: Vec<TimedEvent>,
    time: u64,
    trades: TradeReader,
}

impl Events {
    pub(super) fn new() -> Self {
        Self { fresh: Vec::with_capacity(4096), time: 0, trades: TradeReader::default() }
    }

    pub(super) fn on_event(&mut self, event: FeedEvent<'_>) {
        if let FeedEvent::Message { time, .. } = event {
            self.time = time;
        }
        if let Some(trade) = self.trades.on_event(&event) {
            return self.push(MarketEvent::Trade(trade));
        }
        self.push(match event {
            FeedEvent::Message { bytes, .. } => match md::InstrumentDescription::decode(bytes) {
                Ok((description, ..)) => MarketEvent::Instrument(description.instrument.get()),
                Err(_) => return,
            },
            FeedEvent::Changed { instrument, .. } | FeedEvent::State { instrument, .. } => {
                MarketEvent::Book(instrument)
            }
            FeedEvent::Bust { bust } => MarketEvent::Bust(*bust),
            FeedEvent::Phase { status } => MarketEvent::Phase(*status),
            FeedEvent::Bands { told } => MarketEvent::Bands(*told),
            FeedEvent::Indicative { indicative } => MarketEvent::Indicative(*indicative),
            FeedEvent::AuctionResult { result } => MarketEvent::AuctionResult(*result),
            FeedEvent::Defined { definition } => {
                MarketEvent::Instrument(definition.instrument.get())
            }
            FeedEvent::Gap { .. } => MarketEvent::Gap,
            FeedEvent::Reset { .. } => MarketEvent::Reset,
            _ => return,
        });
    }

    pub(super) fn push(&mut self, event: MarketEvent) {
        self.fresh.push(TimedEvent { event, time: self.time });
    }
}
