//! Completes the engine's events for the feed: puts a summary before the trades of an order at one
//! price, and marks the last message of each event.
//!
//! An event is everything that one command or timer has caused. The engine writes each message when
//! it happens, without knowing what follows. So messages are held here until that is known: the
//! last one until another event or the end of the batch arrives; and everything since the first
//! trade of an order at a price until the order trades at another price. The engine has reserved a
//! sequence for the summary of these trades. The output depends only on the log, so the publisher
//! (`packer.rs`) and the shadow engine (feed history) produce the same bytes.

use crate::flags::{FLAGS_AT, has};
use engine::log::event::HEAD_BYTES;
use engine::{EVENT_BYTES, Event, SUMMARY_MESSAGES_MAX};
use sbe_schemas::header::Message;
use sbe_schemas::journal::BatchEnd;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{Decimal8, EventKind, FeedFlags, Side, SideCode};

pub use crate::flags::ends_event;

const MESSAGE_BYTES_MAX: usize = EVENT_BYTES - HEAD_BYTES;
/// Each held message follows its length, a u16.
const LENGTH_BYTES: usize = 2;
/// A message of the incremental channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Published<'a> {
    /// Its sequence.
    pub sequence: u64,
    /// Time of the batch that caused it, nanoseconds since 1970-01-01 UTC.
    pub time: u64,
    /// SBE header and body.
    pub message: &'a [u8],
}

/// Output: each message once and in order, and the ends of batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Assembled<'a> {
    /// The next message.
    Message(Published<'a>),
    /// The batch has no more messages.
    BatchEnd,
}

/// The assembler; see the top of this file. Empty between batches.
pub struct EventAssembler {
    /// The held messages, each after its length. Never exceeds its initial capacity.
    held: Vec<u8>,
    /// Offset of the last message.
    last_at: usize,
    /// The summary of the held trades. Its sequence precedes theirs.
    summary: Option<md::TradeSummary>,
    /// Sequence of the first held message, or of the summary if there is one.
    sequence: u64,
    time: u64,
    /// Log sequence of the event.
    seq: u64,
}

impl Default for EventAssembler {
    fn default() -> Self {
        let bytes = SUMMARY_MESSAGES_MAX as usize * (LENGTH_BYTES + MESSAGE_BYTES_MAX);
        let held = Vec::with_capacity(bytes);
        Self { held, last_at: 0, summary: None, sequence: 0, time: 0, seq: 0 }
    }
}

impl EventAssembler {
    /// Takes an event of any kind from the engine, and passes on the messages that are complete.
    #[inline]
    pub fn on_event(&mut self, event: &Event, mut emit: impl FnMut(Assembled<'_>)) {
        match event.kind() {
            Some(EventKind::Market) => {
                let seq = event.head.seq.get();
                let number = event.head.number.get();
                let is_first_trade = has(event.message(), FeedFlags::FIRST_OF_SUMMARY);
                if self.summary.is_none()
                    || is_first_trade
                    || seq != self.seq
                    || number - self.sequence >= SUMMARY_MESSAGES_MAX
                {
                    self.release_held(seq != self.seq, &mut emit);
                    self.sequence = number - u64::from(is_first_trade);
                    self.time = event.head.time.get();
                    self.seq = seq;
                    self.summary = is_first_trade.then_some(md::TradeSummary::ZERO);
                }
                self.hold(event.message());
            }
            Some(EventKind::Control) if event.template().1 == BatchEnd::TEMPLATE_ID => {
                self.release_held(true, &mut emit);
                emit(Assembled::BatchEnd);
            }
            _ => {}
        }
    }

    /// Whether no message is held, as always between two batches.
    pub fn is_empty(&self) -> bool {
        self.held.is_empty()
    }

    #[inline]
    fn hold(&mut self, message: &[u8]) {
        if let Some(summary) = &mut self.summary {
            add_trade(summary, message);
        }
        self.last_at = self.held.len();
        self.held.extend_from_slice(&(message.len() as u16).to_le_bytes());
        self.held.extend_from_slice(message);
    }

    #[inline]
    fn release_held(&mut self, is_last: bool, emit: &mut impl FnMut(Assembled<'_>)) {
        if self.held.is_empty() {
            return;
        }
        if is_last && let Some(flags) = self.held.get_mut(self.last_at + LENGTH_BYTES + FLAGS_AT) {
            *flags = FeedFlags(*flags).with(FeedFlags::END_OF_EVENT).0;
        }
        let mut sequence = self.sequence;
        let time = self.time;
        let mut emit_message = |message: &[u8]| {
            emit(Assembled::Message(Published { sequence, time, message }));
            sequence += 1;
        };
        if let Some(summary) = self.summary.take() {
            let mut bytes = [0; MESSAGE_BYTES_MAX];
            let length = summary.encode(&mut bytes).expect("a summary is short");
            emit_message(&bytes[..length]);
        }
        let mut rest = self.held.as_slice();
        while let Some((length, behind)) = rest.split_first_chunk() {
            let (message, next) = behind.split_at(usize::from(u16::from_le_bytes(*length)));
            emit_message(message);
            rest = next;
        }
        self.held.clear();
    }
}

/// Adds a trade to the summary, if the message has one. The first trade sets instrument and
/// aggressor.
fn add_trade(summary: &mut md::TradeSummary, message: &[u8]) {
    let trade = if let Ok((m, ..)) = md::OrderExecute::decode(message) {
        let aggressor = match m.side.known() {
            Some(Side::Buy) => Side::Sell.into(),
            _ => Side::Buy.into(),
        };
        md::TradeSummary {
            instrument: m.instrument,
            aggressor,
            seq: m.seq,
            trade_id: m.trade_id,
            price: m.price,
            qty: m.qty,
            ..*summary
        }
    } else if let Ok((m, ..)) = md::Trade::decode(message) {
        let instrument = m.instrument;
        let seq = m.seq;
        let trade_id = m.trade_id;
        let price = m.price;
        let qty = m.qty;
        let aggressor = SideCode(m.aggressor);
        md::TradeSummary { instrument, aggressor, seq, trade_id, price, qty, ..*summary }
    } else {
        return;
    };
    if summary.trades.get() == 0 {
        *summary = trade;
    } else {
        // The trades are those of one order, so their sum fits as its quantity does.
        summary.qty = Decimal8::new(summary.qty.get().saturating_add(trade.qty.get()));
    }
    summary.trades += 1;
}
