//! REST API v3 in the dialect of Binance Spot. The WebSocket API uses the same handlers.
//!
//! | | |
//! | --- | --- |
//! | `http.rs` | from a request over HTTP to its reply, and back |
//! | `endpoints/` | the table of endpoints, and the OpenAPI document |
//! | `parameters.rs`, `fields.rs` | from a query string to a typed request |
//! | `arrival.rs` | requests that a load balancer may have sent twice |
//! | `limits.rs` | rate limits |
//! | `error.rs`, `rejections.rs` | errors, and those that a repeated request must get again |
//! | `general.rs`, `market_data.rs`, `tickers.rs` | public requests |
//! | `kept.rs`, `body.rs` | responses that list all instruments, and their compression |
//! | `long.rs` | responses with very many rows |
//! | `private/` | requests that need an API key |

pub(crate) mod arrival;
pub(crate) mod body;
pub mod endpoints;
pub mod error;
pub(crate) mod fields;
pub mod general;
mod http;
mod kept;
pub mod limits;
pub(crate) mod long;
pub mod market_data;
pub mod parameters;
mod phases;
pub mod private;
mod rejections;
pub mod tickers;

use crate::App;
use crate::admission::{Connection, Lane, Payer};
use crate::history::Unavailable;
use crate::json::TimeUnit;
use crate::monitoring::{Api, Handled};
use arrival::Arrival;
use axum::http::{Method, StatusCode};
use endpoints::{Endpoint, Work};
use error::ApiError;
use kept::KeptLists;
use parameters::Parameters;
use private::Credentials;
use private::turn::Turn;
use std::net::IpAddr;
use std::time::Duration;

pub(crate) use http::{path_in, serve};
pub use limits::{Limits, ORDERS_MAX, WEIGHT_MAX};

/// A request, however it came.
pub struct Call<'a> {
    /// Method of HTTP.
    pub method: &'a Method,
    /// Endpoint, without `/api/v3/`.
    pub path: &'a str,
    /// The caller.
    pub credentials: Credentials,
    /// What it says.
    pub parameters: Result<Parameters, ApiError>,
}

/// The connection on which a request came.
pub(crate) struct Origin<'a> {
    pub(crate) address: IpAddr,
    pub(crate) connection: Option<&'a Connection>,
    pub(crate) unit: TimeUnit,
    pub(crate) turn: Turn,
    pub(crate) arrival: Arrival,
}

/// A response, and what its client has used of the rate limits.
pub(crate) struct Reply {
    pub(crate) result: Result<body::Body, ApiError>,
    pub(crate) weight: u32,
    /// If the request enters orders.
    pub(crate) orders: Option<u32>,
    pub(crate) handled: Handled,
    /// Of a stale state.
    pub(crate) age: Option<Duration>,
}

/// The responses that list all instruments.
#[derive(Default)]
pub(crate) struct KeptResponses {
    symbols: KeptLists<general::SymbolInfo>,
    days: KeptLists<tickers::Day>,
    prices: KeptLists<tickers::LastPrice>,
    books: KeptLists<tickers::BestPrices>,
}

/// Responds to a request if its client is within the rate limit, and counts its weight.
pub(crate) async fn reply(app: &App, origin: Origin<'_>, call: Call<'_>) -> Reply {
    let fault = crate::sandbox::fault_of(&call);
    crate::sandbox::wait(fault.before).await;
    let Call { method, path, credentials, parameters } = call;
    let Origin { address, connection, unit, turn, arrival } = origin;
    let endpoint = endpoints::at(method, path);
    let lead = app.lead();
    let peek = |name| parameters.as_ref().ok()?.peek(name);
    let source = || lead.partition(peek("fromPartition")?.parse().ok()?);
    let home = peek("symbol").map(|symbol| lead.home_of(symbol)).or_else(source);
    let home = home.filter(|home| home.is_current() || path != "exchangeInfo");
    // The partitions whose state the response may have.
    let concerned = || lead.reached().filter(|it| home.is_none_or(|home| home.number == it.number));
    let app = home.unwrap_or(lead);
    let admitted = (|| {
        let endpoint =
            endpoint.ok_or_else(|| ApiError::unsupported(&format!("{method} {path}")))?;
        let mut parameters = fault.instead.map_or(parameters, Err)?;
        if !app.is_current() && !matches!(path, "ping" | "time") {
            return Err(ApiError::not_ready());
        }
        if let Some(app) = concerned().find(|it| endpoint.needs_records() && !it.is_complete()) {
            return Err(app.health.records_failure().unwrap_or(Unavailable::Loading).into());
        }
        let admit = || private::admit(app, &credentials, address, &mut parameters, turn, arrival);
        Ok((endpoint, endpoint.is_private().then(admit).transpose()?, parameters))
    })();
    let key =
        admitted.as_ref().ok().and_then(|(_, request, _)| Some(request.as_ref()?.key().to_owned()));
    // Orders have a limit of their own, so that a busy client can still cancel.
    let is_free = key.is_some() && method != Method::GET;
    let payer = key.clone().map_or(Payer::at(address), Payer::Key);
    connection.filter(|_| key.is_some()).inspect(|connection| connection.assign(&payer));
    let route = endpoint.map_or(("", ""), |it| (it.method.as_str(), it.path));
    let handled = Handled { api: Api::Rest, route, key, ..Handled::default() };
    let mut reply =
        Reply { result: Ok(body::Body::default()), weight: 0, orders: None, handled, age: None };

    let lane = match &admitted {
        Ok((it, request, parameters)) if long::is_long(app, it, request.as_ref(), parameters) => {
            Lane::Long
        }
        _ => endpoint.map_or(Lane::Query, Endpoint::lane),
    };
    let pass = app.admission.enter(&payer, lane).await;
    let responding = async {
        if !is_free && app.limits.used(payer.clone()) >= app.weight_max {
            return Err(ApiError::too_many(app.weight_max));
        }
        let (endpoint, request, parameters) = admitted?;
        match (request, endpoint.work) {
            (Some(request), _) => {
                private::respond(request, endpoint, &credentials, parameters, unit, &mut reply)
                    .await
            }
            (None, Work::Public(handler)) => handler(app, parameters, unit).await,
            (None, _) => Err(ApiError::no_key()),
        }
    };
    let result = match lane {
        Lane::Long => Box::pin(long::off_workers(responding)).await,
        _ => responding.await,
    };
    let cost = match &result {
        Ok(_) if is_free => 0,
        Ok((body, weight)) => (*weight).max((body.len() / long::BYTES_PER_WEIGHT) as u32),
        Err(_) => 1,
    };
    reply.weight = app.limits.add(payer.clone(), cost);
    drop(pass);
    if result.as_ref().is_err_and(|error| error.status == StatusCode::TOO_MANY_REQUESTS) {
        app.admission.slow_down(&payer).await;
    }
    crate::sandbox::wait(fault.after).await;
    reply.age = concerned().filter_map(|it| it.health.staleness()).max();
    let result = fault.afterwards.map_or(result, Err).map_err(|error| {
        // A stale state lacks the newest orders, and a client would send such an order again.
        let may_exist = reply.age.is_some() && error.code == ApiError::no_such_order().code;
        let error = if may_exist { ApiError::not_ready() } else { error };
        let is_of_partition =
            home.is_some() && app.has_siblings() && error == ApiError::not_ready();
        let error = if is_of_partition { ApiError::partition_down(app.number) } else { error };
        if method == Method::GET { error } else { arrival.qualify(error) }
    });
    reply.handled.code = result.as_ref().err().map(|error| error.code);
    Reply { result: result.map(|(body, _)| body), ..reply }
}
