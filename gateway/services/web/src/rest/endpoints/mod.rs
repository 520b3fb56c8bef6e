//! All endpoints, once for the REST API, the WebSocket API and the OpenAPI document.

pub mod openapi;

use super::body::{Body, MaybeKept};
use super::error::ApiError;
use super::fields::{AnyFilter, Field, Selection};
use super::parameters::Parameters;
use super::private::{
    PrivateRequest, account, amend, cancels, lists, open, operator, orders, payloads, queries,
    transfer, wallet,
};
use super::{general, market_data, phases, tickers};
use crate::App;
use crate::admission::Lane;
use crate::json::{Empty, OneOrMany, TimeUnit};
use axum::http::Method;
use schemars::{Schema, SchemaGenerator};
use serde_json::Value;
use std::collections::BTreeMap;
use std::pin::Pin;

/// Gives the response as JSON, and its weight.
type Responding<'a> = Pin<Box<dyn Future<Output = Result<(Body, u32), ApiError>> + Send + 'a>>;

/// What responds to a request.
#[derive(Clone, Copy)]
pub(super) enum Work {
    /// Public.
    Public(for<'a> fn(&'a App, Parameters, TimeUnit) -> Responding<'a>),
    /// The owner of an API key may ask.
    Member(MemberHandler),
    /// The same, and it changes orders.
    Change(MemberHandler),
    /// The same, and it counts as an order.
    Order(MemberHandler),
    /// Shows operators the venue.
    Status,
    /// Executes a command of an operator.
    Command,
}

type MemberHandler = for<'a> fn(&'a PrivateRequest<'a>, Parameters, TimeUnit) -> Responding<'a>;

/// An endpoint.
pub struct Endpoint {
    /// Method of HTTP.
    pub method: Method,
    /// Path below `/api/v3/`.
    pub path: &'static str,
    /// Name of the request in the WebSocket API; empty: there is none.
    pub request: &'static str,
    /// What it does.
    pub summary: &'static str,
    #[cfg(any(test, feature = "simulation"))]
    pub(crate) parse_request: fn(&mut Parameters) -> Result<(), ApiError>,
    describe_request: fn(&str, &str, &mut Vec<Value>),
    describe_response: fn(&mut SchemaGenerator) -> Schema,
    pub(super) work: Work,
}

impl Endpoint {
    /// Whether a request must be signed.
    pub fn is_private(&self) -> bool {
        !matches!(self.work, Work::Public(_))
    }

    pub(super) fn lane(&self) -> Lane {
        match self.work {
            Work::Order(_) => Lane::Order,
            Work::Change(_) | Work::Command => Lane::Cancel,
            Work::Public(_) | Work::Member(_) | Work::Status => match self.path {
                "trades" | "historicalTrades" | "aggTrades" | "klines" | "uiKlines" => {
                    Lane::History
                }
                "allOrders" | "myTrades" | "allOrderList" => Lane::History,
                "order" | "orderList" => Lane::Lookup,
                _ => Lane::Query,
            },
        }
    }

    /// Whether its response would be incomplete before the records have been loaded.
    pub(super) fn needs_records(&self) -> bool {
        let is_of_the_present = matches!(
            self.path.split('/').next(),
            Some("ping" | "time" | "exchangeInfo" | "depth" | "myFilters" | "rateLimit")
                | Some("account" | "operator" | "system" | "asset" | "capital" | "margin")
        );
        self.method == Method::GET && !is_of_the_present && self.path != "ticker/bookTicker"
    }
}

/// The endpoint of a request over HTTP.
pub fn at(method: &Method, path: &str) -> Option<&'static Endpoint> {
    let path = path.strip_suffix('/').unwrap_or(path);
    ENDPOINTS.iter().find(|endpoint| endpoint.path == path && endpoint.method == method)
}

/// The endpoint of a request of the WebSocket API.
pub fn named(request: &str) -> Option<&'static Endpoint> {
    ENDPOINTS.iter().find(|endpoint| endpoint.request == request && !request.is_empty())
}

/// The weight of an endpoint: a number, or a function of the request.
trait Weight<Request> {
    fn of(self, request: &Request) -> u32;
}

impl<Request> Weight<Request> for u32 {
    fn of(self, _: &Request) -> u32 {
        self
    }
}

impl<Request, F: Fn(&Request) -> u32> Weight<Request> for F {
    fn of(self, request: &Request) -> u32 {
        self(request)
    }
}

macro_rules! work {
    ($work:ident: $request:ty => $response:ty) => {
        Work::$work
    };
    // Public, with a handler that may encode the response itself.
    (Listing($handler:path, $weight:expr): $request:ty => $response:ty) => {
        work!(Public, $weight, $request => $response, $handler)
    };
    ($work:ident($handler:path, $weight:expr): $request:ty => $response:ty) => {
        work!($work, $weight, $request => $response, |context, request, _| $handler(context, request))
    };
    ($work:ident, $weight:expr, $request:ty => $response:ty, $handler:expr) => {
        Work::$work(|context, mut parameters, unit| {
            Box::pin(async move {
                let request = <$request>::read(&mut parameters, "")?;
                parameters.finish()?;
                let weight = Weight::of($weight, &request);
                let response: MaybeKept<$response> = $handler(context, request, unit).await?.into();
                Ok((response.into_body(unit), weight))
            })
        })
    };
}

macro_rules! endpoints {
    ($($method:ident $path:literal $name:literal $summary:literal
       $work:ident $(($handler:path, $weight:expr))?: $request:ty => $response:ty;)*) => {
        &[$(Endpoint {
            method: Method::$method,
            path: $path,
            request: $name,
            summary: $summary,
            #[cfg(any(test, feature = "simulation"))]
            parse_request: |parameters| <$request>::read(parameters, "").map(drop),
            describe_request: <$request>::describe,
            describe_response: SchemaGenerator::subschema_for::<$response>,
            work: work!($work $(($handler, $weight))?: $request => $response),
        }),*]
    };
}

super::fields::requests! {
    #[expect(dead_code, reason = "only described: `operator.rs` reads the parameter")]
    struct OperatorCommand {
        /// A command line of `portcullis operate`
        words: String = "words",
    }
}

/// Method, path, name in the WebSocket API and summary; then who is authorised, handler, weight,
/// request and response. Requests other than `GET` have no weight.
#[rustfmt::skip]
pub static ENDPOINTS: &[Endpoint] = endpoints! {
    GET "ping" "ping" "Test the connection"
        Public(general::ping, 1): () => Empty;
    GET "time" "time" "Time of the server"
        Public(general::time, 1): () => general::ServerTime;
    GET "exchangeInfo" "exchangeInfo" "Instruments and their rules"
        Listing(general::exchange_info, 20): general::InfoRequest => general::ExchangeInfo;
    GET "depth" "depth" "Order book"
        Public(market_data::depth, market_data::DepthRequest::weight): market_data::DepthRequest => market_data::Depth;
    GET "trades" "trades.recent" "Newest trades"
        Public(market_data::trades, 25): market_data::RecentRequest => Vec<market_data::PublicTrade>;
    GET "historicalTrades" "trades.historical" "Older trades"
        Public(market_data::historical_trades, 25): market_data::HistoricalRequest => Vec<market_data::PublicTrade>;
    GET "aggTrades" "trades.aggregate" "Trades of each incoming order at one price"
        Public(market_data::aggregate_trades, 4): market_data::AggregateRequest => Vec<market_data::AggregateTrade>;
    GET "klines" "klines" "Candles"
        Public(market_data::klines, 2): market_data::KlineRequest => Vec<market_data::Kline>;
    GET "uiKlines" "uiKlines" "The same candles"
        Public(market_data::klines, 2): market_data::KlineRequest => Vec<market_data::Kline>;
    GET "avgPrice" "avgPrice" "Average price of five minutes"
        Public(market_data::average_price, 2): market_data::SymbolRequest => market_data::AveragePrice;
    GET "auction" "auction" "Indicative price of the current auction"
        Public(market_data::auction, 2): market_data::SymbolRequest => market_data::Auction;
    GET "phase" "phase" "Trading phase, and the next one of the schedule"
        Public(phases::phase, 2): market_data::SymbolRequest => phases::Phases;
    GET "ticker/24hr" "ticker.24hr" "Statistics of 24 hours"
        Listing(tickers::day, tickers::TickerRequest::day_weight): tickers::TickerRequest => OneOrMany<tickers::Ticker>;
    GET "ticker/tradingDay" "ticker.tradingDay" "Statistics since midnight UTC"
        Public(tickers::trading_day, tickers::TradingDayRequest::weight): tickers::TradingDayRequest => OneOrMany<tickers::Ticker>;
    GET "ticker/price" "ticker.price" "Last price"
        Listing(tickers::price, tickers::price_weight): Selection => OneOrMany<tickers::PriceTicker>;
    GET "ticker/bookTicker" "ticker.book" "Best prices"
        Listing(tickers::book, tickers::price_weight): Selection => OneOrMany<tickers::BookTicker>;
    GET "ticker" "ticker" "Statistics of a window"
        Public(tickers::window, tickers::WindowRequest::weight): tickers::WindowRequest => OneOrMany<tickers::Ticker>;

    POST "order" "order.place" "Enter an order"
        Order(orders::place, 0): orders::NewOrder => payloads::OrderResponse;
    POST "order/test" "order.test" "Check an order without entering it"
        Member(orders::test, 0): orders::TestOrder => account::TestResult;
    DELETE "order" "order.cancel" "Cancel an order"
        Change(cancels::cancel, 0): cancels::Cancel => payloads::OrderResponse;
    POST "order/cancelReplace" "order.cancelReplace" "Cancel an order and enter another"
        Order(cancels::cancel_and_place, 0): cancels::CancelReplace => cancels::Replaced;
    PUT "order/amend/keepPriority" "order.amend.keepPriority" "Reduce the quantity of an order"
        Change(amend::amend, 0): amend::Amend => amend::Amended;
    DELETE "openOrders" "openOrders.cancelAll" "Cancel all orders of an instrument"
        Change(cancels::cancel_all, 0): market_data::SymbolRequest => Vec<cancels::Canceled>;
    POST "order/oco" "orderList.place" "Enter a target and a stop that cancel each other"
        Order(lists::place_target_and_stop, 0): lists::TargetAndStop => payloads::ListResponse;
    POST "orderList/oco" "orderList.place.oco" "Enter two orders that cancel each other"
        Order(lists::place_oco, 0): lists::Oco => payloads::ListResponse;
    POST "orderList/oto" "orderList.place.oto" "Enter an order that waits for another one"
        Order(lists::place_oto, 0): lists::Oto => payloads::ListResponse;
    POST "orderList/otoco" "orderList.place.otoco" "Enter an order, and two that wait for it and cancel each other"
        Order(lists::place_otoco, 0): lists::Otoco => payloads::ListResponse;
    DELETE "orderList" "orderList.cancel" "Cancel all orders of a list"
        Change(cancels::cancel_list, 0): cancels::CancelList => payloads::ListResponse;

    GET "order" "order.status" "An order as it is now"
        Member(queries::order, 4): queries::OrderRequest => payloads::OrderStatus;
    GET "openOrders" "openOrders.status" "Open orders"
        Member(open::orders, open::OpenOrders::weight): open::OpenOrders => Vec<payloads::OrderStatus>;
    GET "allOrders" "allOrders" "Orders, open and finished"
        Member(queries::all_orders, 20): queries::AllOrders => Vec<payloads::OrderStatus>;
    GET "myTrades" "myTrades" "Own trades"
        Member(queries::trades, queries::MyTrades::weight): queries::MyTrades => Vec<payloads::OwnTrade>;
    GET "orderList" "orderList.status" "An order list as it is now"
        Member(queries::list, 4): queries::ListRequest => payloads::ListResponse;
    GET "openOrderList" "openOrderLists.status" "Order lists with open orders"
        Member(open::lists, 6): () => Vec<payloads::ListResponse>;
    GET "allOrderList" "allOrderLists" "Order lists"
        Member(queries::all_lists, 20): queries::AllLists => Vec<payloads::ListResponse>;
    GET "myPreventedMatches" "myPreventedMatches" "Prevented matches: none are listed"
        Member(general::nothing, 6): AnyFilter => Vec<Empty>;
    GET "myAllocations" "myAllocations" "Allocations: none, since there is no smart order routing"
        Member(general::nothing, 20): AnyFilter => Vec<Empty>;
    GET "myFilters" "myFilters" "The filters of an instrument"
        Member(account::filters, 40): market_data::SymbolRequest => account::MyFilters;
    GET "account" "account.status" "Balances and fees"
        Member(account::account, 20): account::AccountRequest => account::Account;
    GET "account/commission" "account.commission" "Fees"
        Member(account::commission, 20): market_data::SymbolRequest => account::Commission;
    GET "rateLimit/order" "account.rateLimits.orders" "Orders entered in this interval"
        Member(account::order_count, 40): () => Vec<general::RateLimit>;

    GET "operator/status" "" "The state of the venue, for operators"
        Status: () => operator::VenueStatus;
    POST "operator/command" "" "A command of `portcullis operate`, for operators"
        Command: OperatorCommand => operator::CommandResult;

    // Clients ask for these below /sapi/v1.
    GET "system/status" "" "Whether the instance is ready"
        Public(wallet::system_status, 1): AnyFilter => wallet::SystemStatus;
    GET "account/status" "" "Status of the account"
        Member(wallet::account_status, 1): () => wallet::AccountStatus;
    GET "account/apiRestrictions" "" "Permissions of the API key"
        Member(wallet::restrictions, 1): () => wallet::Restrictions;
    GET "asset/assetDetail" "" "Assets"
        Member(wallet::asset_details, 1): wallet::AssetRequest => BTreeMap<String, wallet::AssetDetail>;
    GET "asset/tradeFee" "" "Fees of instruments"
        Member(wallet::trade_fees, 1): Selection => Vec<wallet::TradeFee>;
    POST "asset/partitionTransfer" "" "Move funds to another partition; orders do not need this"
        Order(transfer::transfer, 0): transfer::TransferRequest => transfer::Transfer;
    GET "capital/config/getall" "" "Assets with their balances"
        Member(wallet::coins, 10): () => Vec<wallet::Coin>;
    GET "margin/allPairs" "" "Margin pairs: none"
        Public(general::nothing, 1): AnyFilter => Vec<Empty>;
    GET "margin/isolated/allPairs" "" "Isolated margin pairs: none"
        Public(general::nothing, 1): AnyFilter => Vec<Empty>;
};
