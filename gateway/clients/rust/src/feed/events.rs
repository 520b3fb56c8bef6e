//! Turns what a subscriber sees into the events of a trading program, and queues them.

use marketdata::{FeedEvent, PublicTrade, TradeReader};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use std::collections::VecDeque;

/// What a [`Feed`](crate::Feed) has to tell. An instrument is named by its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MarketEvent {
    /// This instrument's book has changed, or whether it is live.
    Book(u32),
    /// A trade. Each comes once, also while its book is not live.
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
    /// The venue has stopped sending, and no book is live.
    Silent,
    /// It sends again. Each book has an event when it is live.
    Resumed,
    /// Books wait for a snapshot, and none has arrived for 5 s. Check the snapshot group.
    NoSnapshot,
}

pub(super) struct Events {
    /// Each with the venue's time of the latest message.
    pub(super) queue: VecDeque<(MarketEvent, u64)>,
    time: u64,
    trades: TradeReader,
}

impl Events {
    pub(super) fn new() -> Self {
        Self { queue: VecDeque::with_capacity(4096), time: 0, trades: TradeReader::default() }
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

    /// Queues an event, unless it repeats the last one.
    pub(super) fn push(&mut self, event: MarketEvent) {
        if self.queue.back().is_none_or(|(last, _)| *last != event) {
            self.queue.push_back((event, self.time));
        }
    }
}
