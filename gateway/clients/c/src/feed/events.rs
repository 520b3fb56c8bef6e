//! Queues a subscriber's events, in the form of the C interface.

use marketdata::{BookMessage, FeedEvent};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use std::collections::VecDeque;

/// What a `pc_feed_event` is about.
#[repr(C)]
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum pc_feed_event_kind {
    /// The instrument's book or its state has changed.
    PC_FEED_BOOK = 1,
    /// A trade.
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

pub(super) struct Events {
    pub(super) queue: VecDeque<pc_feed_event>,
    time: u64,
}

impl Events {
    pub(super) fn new() -> Self {
        Self { queue: VecDeque::with_capacity(4096), time: 0 }
    }

    pub(super) fn take(&mut self, event: FeedEvent<'_>) {
        use pc_feed_event_kind as Kind;
        macro_rules! trade {
            ($kind:ident, $m:expr) => {
                self.queue.push_back(pc_feed_event {
                    trade_id: $m.trade_id.get(),
                    price: $m.price.get(),
                    quantity: $m.qty.get(),
                    ..self.of(Kind::$kind, $m.instrument.get())
                })
            };
        }
        match event {
            FeedEvent::Message { time, bytes, .. } => {
                self.time = time;
                // Also while the book is not live.
                if let Some(BookMessage::Execute(m)) = BookMessage::decode(bytes) {
                    trade!(PC_FEED_TRADE, m);
                } else if let Ok((m, ..)) = md::InstrumentDescription::decode(bytes) {
                    self.push(Kind::PC_FEED_INSTRUMENT, m.instrument.get());
                }
            }
            FeedEvent::Trade { trade } => trade!(PC_FEED_TRADE, trade),
            FeedEvent::Bust { bust } => trade!(PC_FEED_BUST, bust),
            FeedEvent::Changed { instrument, .. } | FeedEvent::State { instrument, .. } => {
                self.push(Kind::PC_FEED_BOOK, instrument);
            }
            FeedEvent::Phase { status } => self.push(Kind::PC_FEED_PHASE, status.instrument.get()),
            FeedEvent::Defined { definition } => {
                self.push(Kind::PC_FEED_INSTRUMENT, definition.instrument.get());
            }
            FeedEvent::Gap { .. } => self.push(Kind::PC_FEED_GAP, 0),
            FeedEvent::Reset { .. } => self.push(Kind::PC_FEED_RESET, 0),
            _ => {}
        }
    }

    /// Unless it is the last one already.
    fn push(&mut self, kind: pc_feed_event_kind, instrument: u32) {
        if self.queue.back().is_none_or(|last| (last.kind, last.instrument) != (kind, instrument)) {
            self.queue.push_back(self.of(kind, instrument));
        }
    }

    fn of(&self, kind: pc_feed_event_kind, instrument: u32) -> pc_feed_event {
        pc_feed_event { kind, instrument, time: self.time, trade_id: 0, price: 0, quantity: 0 }
    }
}
