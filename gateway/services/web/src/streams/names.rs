//! Streams by their names, such as `btcusd@depth@100ms`.

use crate::market::Exchange;
use crate::market::candles::Interval;
use admin::web_names::is_name_byte;
use engine::state::indices::SessionIndex;

/// A stream. Numbers are positions of instruments.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Stream {
    /// Every trade.
    Trade(usize),
    /// Trades of one incoming order at one price.
    AggregateTrade(usize),
    /// Best prices, at each change.
    BookTicker(usize),
    /// The current candle.
    Candle(usize, Interval),
    /// Statistics of 24 hours; `None`: of all instruments.
    Ticker(Option<usize>),
    /// The same, shorter.
    MiniTicker(Option<usize>),
    /// Statistics of the last 1 or 4 hours, or of a day.
    Window(Option<usize>, Window),
    /// Average price of five minutes.
    AveragePrice(usize),
    /// The best 5, 10 or 20 levels.
    Levels(usize, usize, Speed),
    /// Levels that have changed.
    Depth(usize, Speed),
    /// Orders and balances of a session. It has no name: only its owner can subscribe.
    User(SessionIndex),
}

/// Length of a window in hours.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Window(pub i64);

/// Interval between two messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Speed {
    /// A second.
    Second,
    /// A tenth of a second.
    Fast,
}

impl Stream {
    /// The stream with this name; `None`: there is none.
    pub fn named(name: &str, exchange: &Exchange) -> Option<Self> {
        Self::parse(name, |symbol| {
            exchange.find(symbol).filter(|at| exchange.sibling_of(*at).is_none())
        })
    }

    /// Whether this name would be that of a stream if its instrument were listed.
    pub(crate) fn is_well_formed(name: &str) -> bool {
        let is_symbol =
            |symbol: &str| (1..=48).contains(&symbol.len()) && symbol.bytes().all(is_name_byte);
        name == super::instruments::NAME
            || Self::parse(name, |symbol| is_symbol(symbol).then_some(0)).is_some()
    }

    fn parse(name: &str, find: impl Fn(&str) -> Option<usize>) -> Option<Self> {
        if let Some(of_all) = name.strip_prefix('!') {
            return match of_all.strip_suffix("@arr")? {
                "ticker" => Some(Self::Ticker(None)),
                "miniTicker" => Some(Self::MiniTicker(None)),
                window => Some(Self::Window(None, Window::named(window)?)),
            };
        }
        let (symbol, kind) = name.split_once('@')?;
        let at = find(&symbol.to_uppercase())?;
        let (kind, speed) = match kind.rsplit_once('@') {
            Some((kind, "100ms")) => (kind, Speed::Fast),
            Some((kind, "1000ms")) => (kind, Speed::Second),
            Some(_) => return None,
            None => (kind, Speed::Second),
        };
        Some(match kind {
            "trade" => Self::Trade(at),
            "aggTrade" => Self::AggregateTrade(at),
            "bookTicker" => Self::BookTicker(at),
            "ticker" => Self::Ticker(Some(at)),
            "miniTicker" => Self::MiniTicker(Some(at)),
            "avgPrice" => Self::AveragePrice(at),
            "depth" => Self::Depth(at, speed),
            "depth5" => Self::Levels(at, 5, speed),
            "depth10" => Self::Levels(at, 10, speed),
            "depth20" => Self::Levels(at, 20, speed),
            _ => match kind.strip_prefix("kline_") {
                Some(interval) => Self::Candle(at, Interval::named(interval)?),
                None => Self::Window(Some(at), Window::named(kind)?),
            },
        })
    }

    /// Whether it carries market data of this instrument.
    pub(super) fn covers(self, instrument: usize) -> bool {
        !matches!(self, Self::User(_)) && self.instrument().is_none_or(|at| at == instrument)
    }

    /// The one instrument that it is about.
    pub(super) const fn instrument(self) -> Option<usize> {
        match self {
            Self::Trade(at)
            | Self::AggregateTrade(at)
            | Self::BookTicker(at)
            | Self::Candle(at, _)
            | Self::AveragePrice(at)
            | Self::Levels(at, ..)
            | Self::Depth(at, _) => Some(at),
            Self::Ticker(at) | Self::MiniTicker(at) | Self::Window(at, _) => at,
            Self::User(_) => None,
        }
    }
}

impl Window {
    fn named(name: &str) -> Option<Self> {
        match name.strip_prefix("ticker_")? {
            "1h" => Some(Self(1)),
            "4h" => Some(Self(4)),
            "1d" => Some(Self(24)),
            _ => None,
        }
    }

    /// Its name.
    pub fn name(self) -> &'static str {
        match self.0 {
            1 => "1h",
            4 => "4h",
            _ => "1d",
        }
    }
}
