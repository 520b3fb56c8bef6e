//! What the subscribers of a stream have been sent, and what they get next.
//!
//! A depth message has every level that was *touched* since the message before, even if it is as it
//! was: a client may have taken its snapshot in between. Its numbers are sequences of the log.

use super::names::{Speed, Stream};
use super::payloads::{DepthUpdate, Event, KlineEvent};
use crate::market::Exchange;
use crate::market::candles::{Candle, Interval};
use crate::rest::tickers::BestPrices;
use sbe_schemas::types::Side;
use std::collections::BTreeSet;

/// Candles that one tick closes at most, after a jump of the clock.
const CLOSED_MAX: usize = 1000;

pub(super) enum Progress {
    Stateless,
    Depth {
        /// `u` of the last message.
        seq: u64,
        /// Prices of bids and asks.
        touched: [BTreeSet<i64>; 2],
    },
    Candles {
        /// Begin of the first candle that is not closed.
        open: i64,
    },
    Best(Option<BestPrices>),
}

impl Progress {
    pub(super) fn begin(exchange: &Exchange, stream: Stream) -> Self {
        match stream {
            Stream::Depth(..) => Self::Depth { seq: exchange.seq(), touched: Default::default() },
            Stream::Candle(_, interval) => {
                Self::Candles { open: interval.begin(exchange.log_time()) }
            }
            Stream::BookTicker(_) => Self::Best(None),
            _ => Self::Stateless,
        }
    }

    pub(super) fn touch(&mut self, side: Side, price: i64) {
        if let Self::Depth { touched, .. } = self {
            touched[usize::from(side == Side::Sell)].insert(price);
        }
    }

    /// Whether these best prices differ from those that were sent last.
    pub(super) fn is_new_best(&mut self, best: &BestPrices) -> bool {
        let Self::Best(sent) = self else { return false };
        sent.replace(best.clone()).as_ref() != Some(best)
    }

    /// The messages that depend on earlier ones. `is_second`: the streams of a second are due too.
    pub(super) fn on_tick(
        &mut self,
        exchange: &Exchange,
        stream: Stream,
        is_second: bool,
    ) -> Vec<Event> {
        match (self, stream) {
            (Self::Depth { seq, touched }, Stream::Depth(at, speed))
                if (is_second || speed == Speed::Fast)
                    && touched.iter().any(|it| !it.is_empty()) =>
            {
                let first = std::mem::replace(seq, exchange.seq()) + 1;
                vec![Event::Depth(DepthUpdate::of(exchange, at, first, &std::mem::take(touched)))]
            }
            (Self::Candles { open }, Stream::Candle(at, interval))
                if !exchange.markets()[at].candles.is_outdated() =>
            {
                candles(exchange, at, interval, open, is_second)
            }
            _ => Vec::new(),
        }
    }
}

/// Closes the candles whose end the log has passed, each once.
fn candles(
    exchange: &Exchange,
    at: usize,
    interval: Interval,
    open: &mut i64,
    is_second: bool,
) -> Vec<Event> {
    let market = &exchange.markets()[at];
    let mut events = Vec::new();
    let between = |from, to| exchange.live_candles(at, interval, from..=to, CLOSED_MAX);
    let event = |candle: &Candle, is_closed| {
        Event::Kline(KlineEvent::of(&market.name, candle, interval, is_closed))
    };
    let current = interval.begin(exchange.log_time()).max(*open);
    events.extend(between(*open, current - 1).iter().map(|candle| event(candle, true)));
    *open = current;
    if is_second {
        events.extend(between(*open, *open).iter().map(|candle| event(candle, false)));
    }
    events
}
