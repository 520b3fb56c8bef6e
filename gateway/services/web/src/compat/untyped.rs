//! Public functions from before the typed requests and responses, for programs that use this crate.
//! Each is a thin layer over its typed successor.

use crate::accounts::orders::{Fill, Order};
use crate::decimal::text;
use crate::json::Time;
use crate::market::Exchange;
use crate::market::candles::{Candle, Interval};
use crate::market::levels::Level;
use crate::market::trades::{Aggregate, Trade};
use crate::rest::error::ApiError;
use crate::rest::fields::{Field, Limit, Millis, Selection, Symbol};
use crate::rest::market_data::{AggregateTrade, Depth};
use crate::rest::parameters::Parameters;
use crate::rest::private::account::balances_in;
use crate::rest::private::payloads::{OrderStatus, OwnTrade};
use crate::rest::tickers::BestPrices;
use crate::streams::names::Stream;
use crate::streams::payloads::{AggregateEvent, BookEvent, Event, KlineEvent, TradeEvent};
use crate::streams::user::{self, ExecutionReport};
use engine::state::indices::SessionIndex;
use serde_json::{Value, json};
use std::collections::VecDeque;

/// The best levels of both sides.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn book(exchange: &Exchange, at: usize, most: usize) -> Value {
    json!(Depth::of(exchange, at, most))
}

/// Levels as the API writes them.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn levels_text(levels: &[Level]) -> Vec<[String; 2]> {
    levels.iter().map(|(price, qty)| [text(*price), text(*qty)]).collect()
}

/// An aggregate trade.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn aggregate(sum: &Aggregate) -> Value {
    json!(AggregateTrade::from(*sum))
}

/// An order as it is now.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn order(exchange: &Exchange, order: &Order) -> Value {
    json!(OrderStatus::of(exchange, order))
}

/// A trade of the client.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn own_trade(exchange: &Exchange, fill: &Fill) -> Value {
    json!(OwnTrade::of(exchange, fill, None))
}

/// `executionReport` of the user data stream. Every report has one.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn execution_report(
    exchange: &Exchange,
    report: &engine::Event,
    order: &Order,
) -> Option<Value> {
    Some(json!(ExecutionReport::of(exchange, report, order)))
}

/// `outboundAccountPosition`: the balances that these instruments can change.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn position(exchange: &Exchange, session: SessionIndex, markets: &[usize]) -> Value {
    json!(user::position(
        Time(exchange.time()),
        balances_in(exchange, session, markets.iter().copied())
    ))
}

/// The message of a trade.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn of_trade(name: &str, trade: &Trade) -> Value {
    json!(TradeEvent::of(name, trade))
}

/// The message of an aggregate trade.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn of_aggregate(name: &str, sum: &Aggregate) -> Value {
    json!(AggregateEvent::of(name, sum))
}

/// The message with the best prices.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn of_best(exchange: &Exchange, at: usize) -> Value {
    json!(BookEvent::of(exchange, at, BestPrices::of(exchange, at)))
}

/// The message of a stream that shows the current state; `None`: it shows changes, or nothing has
/// ever traded.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn of_state(exchange: &Exchange, stream: Stream) -> Option<Value> {
    let Stream::Candle(at, interval) = stream else {
        return Event::of_state(exchange, stream).map(|event| json!(event));
    };
    let market = &exchange.markets()[at];
    let candle = market.candles.query(interval, None, crate::market_now_ms(), 1).pop()?;
    Some(json!(KlineEvent::of(&market.name, &candle, interval, false)))
}

/// At most `most` candles that begin from `from` to `to`, the newest if `from` is absent. Those
/// without a trade are added.
#[deprecated(note = "use the REST or WebSocket API")]
pub fn filled(
    candles: &VecDeque<Candle>,
    interval: Interval,
    from: Option<i64>,
    to: i64,
    most: usize,
) -> Vec<Candle> {
    let Some(oldest) = candles.front() else { return Vec::new() };
    let first = interval.first_of_page(from, to, most).max(oldest.begin);
    let at = candles.partition_point(|candle| candle.begin < first);
    let close = candles.get(at.wrapping_sub(1)).map_or(oldest.open, |before| before.close);
    let mut traded = candles.range(at..).copied().peekable();
    interval.fill(first..=to, most, close, |begin| traded.next_if(|candle| candle.begin == begin))
}

/// Each method fails if its parameter is invalid.
#[allow(clippy::missing_errors_doc, reason = "see above")]
impl Parameters {
    /// These parameters under other names.
    #[deprecated(note = "use the REST or WebSocket API")]
    pub fn part(&mut self, names: &[(String, &str)]) -> Self {
        let sent =
            names.iter().filter_map(|(from, to)| Some(((*to).to_owned(), self.text(from)?.into())));
        Self::of_json(&sent.collect())
    }

    /// A time in milliseconds since 1970.
    #[deprecated(note = "use the REST or WebSocket API")]
    pub fn time(&mut self, name: &str) -> Result<Option<i64>, ApiError> {
        Ok(Option::read(self, name)?.map(|Millis(time)| time))
    }

    /// How many entries the client wants. More than `most` counts as `most`.
    #[deprecated(note = "use the REST or WebSocket API")]
    pub fn limit(&mut self, default: usize, most: usize) -> Result<usize, ApiError> {
        Ok(Limit::or(Field::read(self, "limit")?, default, most))
    }

    /// Position of the instrument in `symbol`.
    #[deprecated(note = "use the REST or WebSocket API")]
    pub fn symbol(&mut self, exchange: &Exchange) -> Result<usize, ApiError> {
        Symbol::read(self, "symbol")?.find(exchange)
    }

    /// Positions of the instruments in `symbol` or `symbols`, and whether the response is a list.
    #[deprecated(note = "use the REST or WebSocket API")]
    pub fn symbols(&mut self, exchange: &Exchange) -> Result<(Vec<usize>, bool), ApiError> {
        let selection = Selection::read(self, "")?;
        Ok((selection.find(exchange)?, selection.symbol.is_none()))
    }
}
