//! Books, trades and candles of one instrument.

use super::error::ApiError;
use super::fields::{Limit, Millis, Symbol, Utc, has_status, requests};
use super::tickers::Statistics;
use crate::history::{self, Page};
use crate::json::{Decimal, Time, responses};
use crate::market::Exchange;
use crate::market::candles::{Candle, Interval, MINUTE};
use crate::market::levels::Level;
use crate::market::trades::{Aggregate, Trade};
use crate::{App, market_now_ms};
use sbe_schemas::amount::Amount;
use sbe_schemas::internal::INDICATIVE;
use sbe_schemas::types::Side;
use schemars::JsonSchema;
use serde::Serialize;

/// Largest number of price levels of a side.
pub(crate) const LEVELS_MAX: usize = 5000;
const AVERAGE_MINUTES: i64 = 5;

requests! {
    struct SymbolRequest {
        symbol: Symbol = "symbol",
    }

    struct DepthRequest {
        symbol: Symbol = "symbol",
        /// Levels of a side: 100 by default, at most 5000
        limit: Option<Limit> = "limit",
        /// Fail unless the instrument has this status
        status: Option<String> = "symbolStatus",
    }

    struct RecentRequest {
        symbol: Symbol = "symbol",
        /// 500 by default, at most 1000
        limit: Option<Limit> = "limit",
    }

    struct HistoricalRequest {
        recent: RecentRequest = "",
        /// This id or higher
        from_id: Option<u64> = "fromId",
    }

    /// Without `startTime`, the newest rows.
    struct Period {
        start: Option<Millis> = "startTime",
        end: Option<Millis> = "endTime",
        /// 500 by default, at most 1000
        limit: Option<Limit> = "limit",
    }

    struct AggregateRequest {
        symbol: Symbol = "symbol",
        /// This id or higher; not with times
        from_id: Option<u64> = "fromId",
        period: Period = "",
    }

    struct KlineRequest {
        symbol: Symbol = "symbol",
        interval: Interval = "interval",
        period: Period = "",
        _time_zone: Option<Utc> = "timeZone",
    }
}

impl Period {
    pub(crate) fn page(&self, from_id: Option<u64>) -> Page {
        let [start, end] = [self.start, self.end].map(|time| time.map(|Millis(time)| time));
        Page {
            from_id,
            start,
            end: end.unwrap_or(i64::MAX),
            ..Page::newest(Limit::rows(self.limit))
        }
    }
}

responses! {
    /// The best levels as price and quantity
    struct Depth {
        /// Log sequence of this state
        last_update_id: u64,
        bids: Vec<[Decimal; 2]>,
        asks: Vec<[Decimal; 2]>,
    }

    struct PublicTrade {
        id: u64,
        price: Decimal,
        qty: Decimal,
        quote_qty: Decimal,
        time: Time,
        is_buyer_maker: bool,
        is_best_match: bool,
    }

    /// Trades of one incoming order at one price. Its id is that of its first trade
    struct AggregateTrade {
        #[serde(rename = "a")] id: u64,
        #[serde(rename = "p")] price: Decimal,
        #[serde(rename = "q")] qty: Decimal,
        #[serde(rename = "f")] first_id: u64,
        #[serde(rename = "l")] last_id: u64,
        #[serde(rename = "T")] time: Time,
        #[serde(rename = "m")] is_buyer_maker: bool,
        #[serde(rename = "M")] is_best_match: bool,
    }

    struct Auction {
        /// Null outside an auction, and if the feed has no indicative price
        indicative_price: Option<Decimal>,
        /// What would trade at that price
        indicative_qty: Decimal,
    }

    struct AveragePrice {
        mins: i64,
        price: Decimal,
        /// Time of the last trade
        close_time: Time,
    }
}

/// Open time, open, high, low, close, volume, close time, quote volume, number of trades, volume
/// and quote volume that takers bought, and an unused field
#[derive(Serialize, JsonSchema)]
#[rustfmt::skip]
pub(crate) struct Kline(
    Time, Decimal, Decimal, Decimal, Decimal, Decimal, Time, Decimal, i64, Decimal, Decimal,
    &'static str,
);

impl Depth {
    pub(crate) fn of(exchange: &Exchange, at: usize, most: usize) -> Self {
        let levels = &exchange.markets()[at].levels;
        let [bids, asks] = [Side::Buy, Side::Sell]
            .map(|side| levels.side(side, most).into_iter().map(pair).collect());
        Self { last_update_id: exchange.seq(), bids, asks }
    }
}

pub(crate) fn pair((price, qty): Level) -> [Decimal; 2] {
    [price.into(), qty.into()]
}

impl From<Trade> for PublicTrade {
    fn from(trade: Trade) -> Self {
        Self {
            id: trade.id,
            price: trade.price.into(),
            qty: trade.qty.into(),
            quote_qty: Decimal::notional(trade.price, trade.qty),
            time: Time(trade.time),
            is_buyer_maker: trade.is_buyer_maker,
            is_best_match: true,
        }
    }
}

impl From<Aggregate> for AggregateTrade {
    fn from(Aggregate { first, last_id, qty }: Aggregate) -> Self {
        Self {
            id: first.id,
            price: first.price.into(),
            qty: qty.into(),
            first_id: first.id,
            last_id,
            time: Time(first.time),
            is_buyer_maker: first.is_buyer_maker,
            is_best_match: true,
        }
    }
}

impl Kline {
    fn of(candle: &Candle, interval: Interval) -> Self {
        Self(
            Time(candle.begin),
            candle.open.into(),
            candle.high.into(),
            candle.low.into(),
            candle.close.into(),
            candle.volume.into(),
            Time(interval.next(candle.begin) - 1),
            Decimal::of_product(candle.turnover),
            candle.trades,
            candle.bought.into(),
            Decimal::of_product(candle.bought_turnover),
            "0",
        )
    }
}

impl AveragePrice {
    pub(crate) fn of(exchange: &Exchange, at: usize) -> Self {
        let recent = Statistics::window(exchange, at, AVERAGE_MINUTES * MINUTE);
        let price = if recent.sum.volume > 0 { recent.average() } else { recent.sum.close.into() };
        let last = exchange.last_trade(at).map_or(0, |trade| trade.time);
        Self { mins: AVERAGE_MINUTES, price: price.into(), close_time: Time(last) }
    }
}

impl DepthRequest {
    fn levels(&self) -> usize {
        Limit::or(self.limit, 100, LEVELS_MAX)
    }

    pub(super) fn weight(&self) -> u32 {
        match self.levels() {
            0..=100 => 5,
            101..=500 => 25,
            501..=1000 => 50,
            _ => 250,
        }
    }
}

pub(super) async fn depth(app: &App, request: DepthRequest) -> Result<Depth, ApiError> {
    let exchange = app.exchange();
    let at = request.symbol.find(&exchange)?;
    if !has_status(app, &exchange, at, request.status.as_deref()) {
        return Err(ApiError::symbol_status());
    }
    Ok(Depth::of(&exchange, at, request.levels()))
}

pub(super) async fn trades(app: &App, recent: RecentRequest) -> Result<Vec<PublicTrade>, ApiError> {
    historical_trades(app, HistoricalRequest { recent, from_id: None }).await
}

pub(super) async fn historical_trades(
    app: &App,
    HistoricalRequest { recent, from_id }: HistoricalRequest,
) -> Result<Vec<PublicTrade>, ApiError> {
    let at = recent.symbol.find(&app.exchange())?;
    let page = Page { from_id, ..Page::newest(Limit::rows(recent.limit)) };
    let sources = history::moved::sources(app, at)?;
    Ok(history::moved::all_trades(&sources, at, page).await?.into_iter().map(Into::into).collect())
}

pub(super) async fn aggregate_trades(
    app: &App,
    AggregateRequest { symbol, from_id, period }: AggregateRequest,
) -> Result<Vec<AggregateTrade>, ApiError> {
    let at = symbol.find(&app.exchange())?;
    let page = period.page(from_id);
    if from_id.is_some() && period.start.or(period.end).is_some() {
        return Err(ApiError::combination());
    }
    if page.start.is_some_and(|start| start > page.end) {
        return Err(ApiError::invalid("startTime"));
    }
    let sources = history::moved::sources(app, at)?;
    let fetch = |index: usize, page| history::trades::aggregates(sources[index], at, page);
    let place = |sum: &crate::market::trades::Aggregate| (sum.first.time, sum.first.id);
    Ok(history::moved::join(&sources, page, fetch, place)
        .await?
        .into_iter()
        .map(Into::into)
        .collect())
}

pub(super) async fn klines(app: &App, request: KlineRequest) -> Result<Vec<Kline>, ApiError> {
    let (at, now) = {
        let exchange = app.exchange();
        (request.symbol.find(&exchange)?, market_now_ms().max(exchange.time()))
    };
    let page = request.period.page(None);
    let page = Page { end: page.end.min(now), ..page };
    let sources = history::moved::sources(app, at)?;
    let candles = history::moved::all_candles(&sources, at, request.interval, page).await?;
    Ok(candles.iter().map(|candle| Kline::of(candle, request.interval)).collect())
}

pub(super) async fn average_price(
    app: &App,
    request: SymbolRequest,
) -> Result<AveragePrice, ApiError> {
    let at = request.symbol.find(&app.exchange())?;
    history::seed::await_busts(app, &[at]).await?;
    Ok(AveragePrice::of(&app.exchange(), at))
}

pub(super) async fn auction(app: &App, request: SymbolRequest) -> Result<Auction, ApiError> {
    let exchange = app.exchange();
    let at = request.symbol.find(&exchange)?;
    let recap = exchange.engine().ok_or_else(ApiError::not_ready)?.recap(at);
    let mut auctions = recap.iter().flat_map(|recap| recap.auctions()).flatten();
    let current = auctions.find(|auction| auction.state == INDICATIVE);
    Ok(Auction {
        indicative_price: current.and_then(|auction| auction.price.get()).map(Decimal::from),
        indicative_qty: current.map_or(0, |auction| Amount::from(auction.qty).mantissa()).into(),
    })
}
