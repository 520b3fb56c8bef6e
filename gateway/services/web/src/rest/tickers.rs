//! Prices and statistics of one instrument, several or all.

use super::body::{Body, MaybeKept};
use super::error::ApiError;
use super::fields::{Scalar, Selection, Utc, choices, requests};
use super::kept::{Facts, KeptLists, Reading, Variant};
use crate::decimal::percent;
use crate::history::seed;
use crate::json::{Decimal, OneOrMany, Time, TimeUnit, responses};
use crate::market::Exchange;
use crate::market::candles::{Candle, DAY, MINUTE, ONE_MINUTE};
use crate::market::levels::Level;
use crate::{App, market_now_ms};
use sbe_schemas::types::Side;
use serde_json::{Value, json};

/// Most instruments of a request whose weight rises with them.
const SYMBOLS_MAX: usize = 100;

choices! {
    enum TickerType { Full = "FULL", Mini = "MINI" } else ApiError::invalid;
}

/// In milliseconds.
pub(crate) struct WindowSize(i64);

impl Scalar for WindowSize {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        length_of(text).map(Self).ok_or_else(|| ApiError::invalid(name))
    }

    fn schema() -> Value {
        json!({"type": "string", "pattern": "^([1-9]m|[1-5][0-9]m|[1-9]h|1[0-9]h|2[0-3]h|[1-7]d)$"})
    }
}

requests! {
    struct TickerRequest {
        selection: Selection = "",
        kind: Option<TickerType> = "type",
    }

    struct TradingDayRequest {
        ticker: TickerRequest = "",
        _time_zone: Option<Utc> = "timeZone",
    }

    struct WindowRequest {
        ticker: TickerRequest = "",
        /// 1d by default
        size: Option<WindowSize> = "windowSize",
    }
}

responses! {
    struct Ticker {
        symbol: String,
        open_price: Decimal,
        high_price: Decimal,
        low_price: Decimal,
        last_price: Decimal,
        volume: Decimal,
        quote_volume: Decimal,
        /// Later than requested if earlier trades are not stored
        open_time: Time,
        close_time: Time,
        first_id: u64,
        last_id: u64,
        count: i64,
        #[serde(flatten)]
        change: Option<Change>,
        #[serde(flatten)]
        day: Option<DayDetails>,
    }

    /// Not in MINI tickers
    struct Change {
        price_change: Decimal,
        price_change_percent: String,
        weighted_avg_price: Decimal,
    }

    /// Only in FULL tickers of 24 hours
    #[derive(PartialEq)]
    struct DayDetails {
        prev_close_price: Decimal,
        last_qty: Decimal,
        #[serde(flatten)]
        best: BestPrices,
    }

    #[derive(PartialEq)]
    struct BestPrices {
        bid_price: Decimal,
        bid_qty: Decimal,
        ask_price: Decimal,
        ask_qty: Decimal,
    }

    struct BookTicker {
        symbol: String,
        #[serde(flatten)]
        best: BestPrices,
    }

    struct PriceTicker {
        symbol: String,
        price: Decimal,
    }
}

/// Statistics of a time until now.
#[derive(PartialEq)]
pub struct Statistics {
    /// The sum of its trades.
    pub sum: Candle,
    /// Last price before it.
    pub before: i64,
    /// When it begins.
    pub from: i64,
    /// Now.
    pub to: i64,
}

impl Statistics {
    /// From `from`, which is the beginning of a minute, to `now`.
    fn between(exchange: &Exchange, at: usize, from: i64, now: i64) -> Self {
        let of = exchange.traded_since(at, from);
        let (sum, before) = of.unwrap_or((Candle::quiet(from, 0), 0));
        Self { sum, before, from: sum.begin, to: now }
    }

    /// The last `length` milliseconds, in whole minutes.
    pub fn window(exchange: &Exchange, at: usize, length: i64) -> Self {
        let now = market_now_ms();
        Self::between(exchange, at, ONE_MINUTE.begin(now - length), now)
    }

    /// Price change.
    pub fn change(&self) -> i64 {
        self.sum.close - self.sum.open
    }

    /// Average price, weighted by quantity.
    pub fn average(&self) -> i128 {
        self.sum.turnover.checked_div(self.sum.volume).unwrap_or(0)
    }

    /// Those of a partition that is down end when it was last heard.
    fn known_by(self, home: &App) -> Self {
        let age_ms = home.health.staleness().map_or(0, |age| age.as_millis() as i64);
        Self { to: (self.to - age_ms).max(self.from), ..self }
    }

    fn ticker(&self, symbol: String, is_mini: bool) -> Ticker {
        let change = (!is_mini).then(|| Change {
            price_change: self.change().into(),
            price_change_percent: percent(self.change(), self.sum.open),
            weighted_avg_price: self.average().into(),
        });
        Ticker {
            symbol,
            open_price: self.sum.open.into(),
            high_price: self.sum.high.into(),
            low_price: self.sum.low.into(),
            last_price: self.sum.close.into(),
            volume: self.sum.volume.into(),
            quote_volume: Decimal::of_product(self.sum.turnover),
            open_time: Time(self.from),
            close_time: Time(self.to),
            first_id: self.sum.first_id,
            last_id: self.sum.last_id,
            count: self.sum.trades,
            change,
            day: None,
        }
    }
}

/// The best level of a side; zeros if it is empty.
pub fn best(exchange: &Exchange, at: usize, side: Side) -> Level {
    exchange.markets()[at].levels.best(side)
}

impl BestPrices {
    pub(crate) fn of(exchange: &Exchange, at: usize) -> Self {
        let [[bid_price, bid_qty], [ask_price, ask_qty]] =
            [Side::Buy, Side::Sell].map(|side| super::market_data::pair(best(exchange, at, side)));
        Self { bid_price, bid_qty, ask_price, ask_qty }
    }
}

/// An object for each selected instrument.
fn each<T>(
    app: &App,
    selection: &Selection,
    of: impl Fn(&App, &Exchange, usize, String) -> T,
) -> Result<OneOrMany<T>, ApiError> {
    let row = |home: &App, exchange: &Exchange, at| {
        of(home, exchange, at, exchange.markets()[at].name.clone())
    };
    let mut all = selection.rows(app, row)?.into_iter();
    match selection.symbol {
        Some(_) => all.next().map(OneOrMany::One).ok_or_else(ApiError::symbol_status),
        None => Ok(OneOrMany::Many(all.collect())),
    }
}

/// The same from the facts of each row. The response for all instruments is kept.
fn each_or_kept<F: Facts>(
    app: &App,
    selection: &Selection,
    variant: Option<Variant>,
    lists: &KeptLists<F>,
    read: impl Fn(&App, &Exchange, usize) -> Reading<F>,
) -> Result<MaybeKept<OneOrMany<F::Row>>, ApiError> {
    if let Some(variant) = variant {
        let all = lists.current(app, selection, variant, read)?;
        return Ok(MaybeKept::Kept(Body::ending_with(String::new(), all)));
    }
    let rows = each(app, selection, |home, exchange, at, symbol| {
        let Reading { facts, close_time } = read(home, exchange, at);
        facts.row(&symbol, close_time.unwrap_or_default())
    });
    rows.map(MaybeKept::Built)
}

/// Must precede every response that depends on earlier trades.
async fn await_busts(app: &App, selection: &Selection) -> Result<(), ApiError> {
    if !app.partitions().iter().any(|it| it.exchange().may_have_unread_busts()) {
        return Ok(());
    }
    let all = selection.rows(app, |home, _, at| (home.number, at))?;
    for home in app.partitions() {
        let own = all.iter().filter(|(number, _)| *number == home.number).map(|(_, at)| *at);
        seed::await_busts(home, &Vec::from_iter(own)).await?;
    }
    Ok(())
}

impl TickerRequest {
    fn is_mini(&self) -> bool {
        self.kind == Some(TickerType::Mini)
    }

    pub(super) fn day_weight(&self) -> u32 {
        match self.selection.count() {
            Some(0..=20) => 2,
            Some(21..=100) => 40,
            _ => 80,
        }
    }

    fn window_weight(&self) -> u32 {
        4 * self.selection.count().map_or(50, |count| count.min(50)) as u32
    }

    fn of_window(
        &self,
        app: &App,
        statistics: impl Fn(&Exchange, usize) -> Statistics,
    ) -> Result<OneOrMany<Ticker>, ApiError> {
        if self.selection.rows(app, |_, _, _| ())?.len() > SYMBOLS_MAX {
            return Err(ApiError::invalid("symbols"));
        }
        each(app, &self.selection, |home, exchange, at, name| {
            statistics(exchange, at).known_by(home).ticker(name, self.is_mini())
        })
    }
}

impl TradingDayRequest {
    pub(super) fn weight(&self) -> u32 {
        self.ticker.window_weight()
    }
}

impl WindowRequest {
    pub(super) fn weight(&self) -> u32 {
        self.ticker.window_weight()
    }
}

pub(super) fn price_weight(selection: &Selection) -> u32 {
    if selection.symbol.is_some() { 2 } else { 4 }
}

/// The facts of a ticker of 24 hours.
#[derive(PartialEq)]
pub(super) struct Day {
    /// Without their end, which changes with the clock.
    statistics: Statistics,
    /// `None`: it is a MINI ticker.
    details: Option<DayDetails>,
}

impl Facts for Day {
    type Row = Ticker;

    fn row(&self, symbol: &str, close_time: Time) -> Ticker {
        let ticker = self.statistics.ticker(symbol.into(), self.details.is_none());
        Ticker { close_time, day: self.details.clone(), ..ticker }
    }
}

#[derive(PartialEq)]
pub(super) struct LastPrice(i64);

impl Facts for LastPrice {
    type Row = PriceTicker;

    fn row(&self, symbol: &str, _: Time) -> PriceTicker {
        PriceTicker { symbol: symbol.into(), price: self.0.into() }
    }
}

impl Facts for BestPrices {
    type Row = BookTicker;

    fn row(&self, symbol: &str, _: Time) -> BookTicker {
        BookTicker { symbol: symbol.into(), best: self.clone() }
    }
}

pub(super) async fn day(
    app: &App,
    request: TickerRequest,
    unit: TimeUnit,
) -> Result<MaybeKept<OneOrMany<Ticker>>, ApiError> {
    await_busts(app, &request.selection).await?;
    let variant = Variant::of(&request.selection, unit, request.is_mini());
    each_or_kept(app, &request.selection, variant, &app.kept.days, |home, exchange, at| {
        let statistics = Statistics::window(exchange, at, DAY).known_by(home);
        let details = (!request.is_mini()).then(|| DayDetails {
            prev_close_price: statistics.before.into(),
            last_qty: exchange.last_trade(at).map_or(0, |trade| trade.qty).into(),
            best: BestPrices::of(exchange, at),
        });
        let close_time = Some(Time(statistics.to));
        Reading {
            facts: Day { statistics: Statistics { to: 0, ..statistics }, details },
            close_time,
        }
    })
}

pub(super) async fn trading_day(
    app: &App,
    request: TradingDayRequest,
) -> Result<OneOrMany<Ticker>, ApiError> {
    await_busts(app, &request.ticker.selection).await?;
    let from = market_now_ms() / DAY * DAY;
    request
        .ticker
        .of_window(app, |exchange, at| Statistics::between(exchange, at, from, market_now_ms()))
}

pub(super) async fn window(
    app: &App,
    request: WindowRequest,
) -> Result<OneOrMany<Ticker>, ApiError> {
    await_busts(app, &request.ticker.selection).await?;
    let length = request.size.map_or(DAY, |WindowSize(length)| length);
    request.ticker.of_window(app, |exchange, at| Statistics::window(exchange, at, length))
}

pub(super) async fn price(
    app: &App,
    selection: Selection,
    unit: TimeUnit,
) -> Result<MaybeKept<OneOrMany<PriceTicker>>, ApiError> {
    await_busts(app, &selection).await?;
    let variant = Variant::of(&selection, unit, false);
    each_or_kept(app, &selection, variant, &app.kept.prices, |_, exchange, at| {
        let price = exchange.last_trade(at).map_or(0, |trade| trade.price);
        Reading { facts: LastPrice(price), close_time: None }
    })
}

pub(super) async fn book(
    app: &App,
    selection: Selection,
    unit: TimeUnit,
) -> Result<MaybeKept<OneOrMany<BookTicker>>, ApiError> {
    let variant = Variant::of(&selection, unit, false);
    each_or_kept(app, &selection, variant, &app.kept.books, |_, exchange, at| Reading {
        facts: BestPrices::of(exchange, at),
        close_time: None,
    })
}

/// Length of a window such as `15m`, `4h` or `7d`, in milliseconds.
fn length_of(size: &str) -> Option<i64> {
    let (number, unit) = size.split_at_checked(size.len().checked_sub(1)?)?;
    let number: i64 = number.parse().ok()?;
    let (most, minutes) = match unit {
        "m" => (59, 1),
        "h" => (23, 60),
        "d" => (7, 1440),
        _ => return None,
    };
    (1..=most).contains(&number).then_some(number * minutes * MINUTE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_have_a_number_and_a_unit() {
        let seen = ["1m", "59m", "60m", "7d", "8d", "4h", "", "d", "1", "-1h"].map(length_of);
        let minutes =
            [Some(1), Some(59), None, Some(10_080), None, Some(240), None, None, None, None];
        assert_eq!(seen, minutes.map(|m| m.map(|m: i64| m * MINUTE)));
    }
}
