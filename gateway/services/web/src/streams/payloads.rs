//! Messages of the market data streams.

use super::names::{Stream, Window};
use crate::decimal::percent;
use crate::json::{Decimal, Time};
use crate::market::Exchange;
use crate::market::candles::{Candle, HOUR, Interval};
use crate::market::trades::{Aggregate, Trade};
use crate::rest::market_data::{AggregateTrade, AveragePrice, Depth, pair};
use crate::rest::tickers::{BestPrices, Statistics};
use engine::state::partitions::foreign_home;
use sbe_schemas::types::Side;
use serde::Serialize;
use std::collections::BTreeSet;

/// Declares messages as `"key" field: Type`. A field with the key `..` is flattened.
macro_rules! messages {
    ($($(#[$meta:meta])* struct $name:ident {
        $(.. $group:ident: $group_type:ty,)*
        $($(#[$field_meta:meta])* $key:literal $field:ident: $type:ty,)*
    })*) => {$(
        $(#[$meta])*
        #[derive(serde::Serialize)]
        pub(crate) struct $name {
            $(#[serde(flatten)] $group: $group_type,)*
            $($(#[$field_meta])* #[serde(rename = $key)] $field: $type,)*
        }
    )*};
}
pub(super) use messages;

/// A message that the timer sends.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Event {
    Depth(DepthUpdate),
    Levels(Depth),
    Kline(KlineEvent),
    Ticker(Box<TickerEvent>),
    Tickers(Vec<TickerEvent>),
    Average(AverageEvent),
}

messages! {
    struct Head {
        "e" kind: &'static str,
        "E" time: Time,
        "s" symbol: String,
    }

    struct TradeEvent {
        ..head: Head,
        "t" id: u64,
        "p" price: Decimal,
        "q" qty: Decimal,
        "T" time: Time,
        "m" is_buyer_maker: bool,
        "M" is_best_match: bool,
    }

    struct AggregateEvent {
        ..head: Head,
        ..aggregate: AggregateTrade,
    }

    struct BookEvent {
        ..best: Best,
        "u" seq: u64,
        "s" symbol: String,
    }

    struct Best {
        "b" bid_price: Decimal,
        "B" bid_qty: Decimal,
        "a" ask_price: Decimal,
        "A" ask_qty: Decimal,
    }

    struct DepthUpdate {
        ..head: Head,
        "U" first_seq: u64,
        "u" last_seq: u64,
        "b" bids: Vec<[Decimal; 2]>,
        "a" asks: Vec<[Decimal; 2]>,
    }

    struct AverageEvent {
        ..head: Head,
        "i" interval: &'static str,
        "w" price: Decimal,
        "T" last_trade: Time,
    }

    struct KlineEvent {
        ..head: Head,
        "k" kline: Box<Kline>,
    }

    struct Kline {
        ..prices: Prices,
        "t" begin: Time,
        "T" end: Time,
        "s" symbol: String,
        "i" interval: &'static str,
        "f" first_id: i64,
        "L" last_id: i64,
        "n" trades: i64,
        "x" is_closed: bool,
        "V" bought: Decimal,
        "Q" bought_turnover: Decimal,
        "B" unused: &'static str,
    }

    struct Prices {
        "o" open: Decimal,
        "h" high: Decimal,
        "l" low: Decimal,
        "c" close: Decimal,
        "v" volume: Decimal,
        "q" turnover: Decimal,
    }

    /// A mini ticker has neither `window` nor `day`.
    struct TickerEvent {
        ..head: Head,
        ..prices: Prices,
        ..window: Option<WindowDetails>,
        ..day: Option<DayDetails>,
    }

    struct WindowDetails {
        "p" change: Decimal,
        "P" change_percent: String,
        "w" average: Decimal,
        "O" from: Time,
        "C" to: Time,
        "F" first_id: u64,
        "L" last_id: u64,
        "n" trades: i64,
    }

    struct DayDetails {
        ..best: Best,
        "x" previous_close: Decimal,
        "Q" last_qty: Decimal,
    }
}

impl Head {
    pub(super) fn new(kind: &'static str, symbol: &str) -> Self {
        Self { kind, time: Time(crate::market_now_ms()), symbol: symbol.to_owned() }
    }
}

impl TradeEvent {
    pub(crate) fn of(symbol: &str, trade: &Trade) -> Self {
        Self {
            head: Head::new("trade", symbol),
            id: trade.id,
            price: trade.price.into(),
            qty: trade.qty.into(),
            time: Time(trade.time),
            is_buyer_maker: trade.is_buyer_maker,
            is_best_match: true,
        }
    }
}

impl AggregateEvent {
    pub(crate) fn of(symbol: &str, sum: &Aggregate) -> Self {
        Self { head: Head::new("aggTrade", symbol), aggregate: (*sum).into() }
    }
}

impl From<BestPrices> for Best {
    fn from(BestPrices { bid_price, bid_qty, ask_price, ask_qty }: BestPrices) -> Self {
        Self { bid_price, bid_qty, ask_price, ask_qty }
    }
}

impl BookEvent {
    pub(crate) fn of(exchange: &Exchange, at: usize, best: BestPrices) -> Self {
        Self { seq: exchange.seq(), symbol: exchange.markets()[at].name.clone(), best: best.into() }
    }
}

impl DepthUpdate {
    /// The levels at these prices of bids and asks, best first.
    pub(crate) fn of(
        exchange: &Exchange,
        at: usize,
        first_seq: u64,
        [bids, asks]: &[BTreeSet<i64>; 2],
    ) -> Self {
        let market = &exchange.markets()[at];
        let level = |side, price: &i64| pair((*price, market.levels.qty(side, *price)));
        Self {
            head: Head::new("depthUpdate", &market.name),
            first_seq,
            last_seq: exchange.seq(),
            bids: bids.iter().rev().map(|price| level(Side::Buy, price)).collect(),
            asks: asks.iter().map(|price| level(Side::Sell, price)).collect(),
        }
    }
}

impl From<&Candle> for Prices {
    fn from(candle: &Candle) -> Self {
        let [open, high, low, close] =
            [candle.open, candle.high, candle.low, candle.close].map(Decimal::from);
        Self {
            open,
            high,
            low,
            close,
            volume: candle.volume.into(),
            turnover: Decimal::of_product(candle.turnover),
        }
    }
}

impl KlineEvent {
    pub(crate) fn of(symbol: &str, candle: &Candle, interval: Interval, is_closed: bool) -> Self {
        let id = |id: u64| if candle.trades > 0 { id as i64 } else { -1 };
        let kline = Kline {
            prices: candle.into(),
            begin: Time(candle.begin),
            end: Time(interval.next(candle.begin) - 1),
            symbol: symbol.to_owned(),
            interval: interval.name(),
            first_id: id(candle.first_id),
            last_id: id(candle.last_id),
            trades: candle.trades,
            is_closed,
            bought: candle.bought.into(),
            bought_turnover: Decimal::of_product(candle.bought_turnover),
            unused: "0",
        };
        Self { head: Head::new("kline", symbol), kline: Box::new(kline) }
    }
}

impl Event {
    /// The message of a stream that shows the current state; `None`: it is another kind of stream,
    /// or its instrument has never traded.
    pub(crate) fn of_state(exchange: &Exchange, stream: Stream) -> Option<Self> {
        match stream {
            Stream::Ticker(Some(at))
            | Stream::MiniTicker(Some(at))
            | Stream::Window(Some(at), _) => {
                ticker(exchange, at, stream).map(Box::new).map(Self::Ticker)
            }
            Stream::Ticker(None) | Stream::MiniTicker(None) | Stream::Window(None, _) => {
                let engine = exchange.engine()?;
                let own =
                    (0..exchange.markets().len()).filter(|at| foreign_home(engine, *at).is_none());
                let all = own.filter_map(|at| ticker(exchange, at, stream));
                Some(Self::Tickers(all.collect()))
            }
            Stream::AveragePrice(at) => {
                let market = &exchange.markets()[at];
                exchange.last_trade(at).filter(|_| !market.candles.is_outdated())?;
                let AveragePrice { price, close_time, .. } = AveragePrice::of(exchange, at);
                let head = Head::new("avgPrice", &market.name);
                Some(Self::Average(AverageEvent {
                    head,
                    interval: "5m",
                    price,
                    last_trade: close_time,
                }))
            }
            Stream::Levels(at, levels, _) => Some(Self::Levels(Depth::of(exchange, at, levels))),
            _ => None,
        }
    }
}

fn ticker(exchange: &Exchange, at: usize, stream: Stream) -> Option<TickerEvent> {
    let market = &exchange.markets()[at];
    let last = exchange.last_trade(at)?;
    if market.candles.is_outdated() {
        return None;
    }
    let (kind, hours) = match stream {
        Stream::Window(_, Window(1)) => ("1hTicker", 1),
        Stream::Window(_, Window(4)) => ("4hTicker", 4),
        Stream::Window(..) => ("1dTicker", 24),
        Stream::MiniTicker(_) => ("24hrMiniTicker", 24),
        _ => ("24hrTicker", 24),
    };
    let of = Statistics::window(exchange, at, hours * HOUR);
    let window = (!matches!(stream, Stream::MiniTicker(_))).then(|| WindowDetails {
        change: of.change().into(),
        change_percent: percent(of.change(), of.sum.open),
        average: of.average().into(),
        from: Time(of.from),
        to: Time(of.to),
        first_id: of.sum.first_id,
        last_id: of.sum.last_id,
        trades: of.sum.trades,
    });
    let day = matches!(stream, Stream::Ticker(_)).then(|| DayDetails {
        best: BestPrices::of(exchange, at).into(),
        previous_close: of.before.into(),
        last_qty: last.qty.into(),
    });
    Some(TickerEvent { head: Head::new(kind, &market.name), prices: (&of.sum).into(), window, day })
}
