//! REST API v3 in the dialect of Binance Spot: requests, limits, answers.
//!
//! `endpoints/` lists them, `parameters.rs` reads a request, `general.rs`, `market_data.rs` and
//! `tickers.rs` answer it from the state that follows the log, and `limits.rs` counts the weight of
//! what an address asks for. `private/` has what needs an API key.

pub mod endpoints;
pub mod error;
pub mod general;
mod history;
pub mod limits;
pub mod market_data;
pub mod parameters;
pub mod private;
pub mod tickers;

use crate::App;
use axum::body::{Body, to_bytes};
use axum::extract::{ConnectInfo, Path, RawQuery, State};
use axum::http::{HeaderMap, HeaderValue, Method, Response, StatusCode, header};
use axum::response::IntoResponse;
use endpoints::Work;
use error::ApiError;
use parameters::Parameters;
use private::Credentials;
use serde_json::Value;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

pub use limits::{Limits, ORDERS_MAX, WEIGHT_MAX};

/// An answer and its weight.
type Answer = Result<(Value, u32), ApiError>;

/// Longest body of a request, and the time in which it must arrive.
const BODY_BYTES_MAX: usize = 64 << 10;
const BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// A request, however it came.
pub struct Call<'a> {
    /// Method of HTTP.
    pub method: &'a Method,
    /// Endpoint, without `/api/v3/`.
    pub path: &'a str,
    /// Who asks.
    pub credentials: Credentials,
    /// What it says.
    pub parameters: Result<Parameters, ApiError>,
}

/// Answers a request below `/api/v3/` or `/sapi/v1/`.
pub async fn serve(
    State(app): State<Arc<App>>,
    ConnectInfo(peer): ConnectInfo<SocketAddr>,
    Path(path): Path<String>,
    method: Method,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
    body: Body,
) -> Response<Body> {
    let Ok(Ok(body)) = timeout(BODY_TIMEOUT, to_bytes(body, BODY_BYTES_MAX)).await else {
        return StatusCode::PAYLOAD_TOO_LARGE.into_response();
    };
    let body = String::from_utf8_lossy(&body);
    let query = query.unwrap_or_default();
    let message = [query.as_str(), &body].map(without_signature).concat();
    let key = headers.get("x-mbx-apikey").and_then(|key| key.to_str().ok()).map(str::to_owned);
    let call = Call {
        method: &method,
        path: &path,
        credentials: Credentials::Signed { key, message: message.into_bytes() },
        parameters: Parameters::parse(&format!("{query}&{body}")),
    };
    let (answer, used) = answer_weighed(&app, peer.ip(), call).await;
    let (status, body) = match &answer {
        Ok(body) => (StatusCode::OK, body.to_string()),
        Err(error) => (error.status, error.body().to_string()),
    };
    let mut response = Response::new(Body::from(body));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers
        .insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json;charset=UTF-8"));
    // Pages of other sites may read public data.
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    headers.insert("x-mbx-used-weight", used.into());
    headers.insert("x-mbx-used-weight-1m", used.into());
    if status == StatusCode::TOO_MANY_REQUESTS {
        headers.insert(header::RETRY_AFTER, limits::seconds_left().into());
    }
    response
}

/// Parameters as they were signed.
fn without_signature(parameters: &str) -> String {
    let pairs = parameters.split('&').filter(|pair| !pair.starts_with("signature="));
    pairs.collect::<Vec<_>>().join("&")
}

/// Answers a request if its address may ask, and counts its weight. Also returns the weight that
/// the address has used.
pub async fn answer_weighed(
    app: &App,
    peer: IpAddr,
    call: Call<'_>,
) -> (Result<Value, ApiError>, u32) {
    let used = app.limits.used(peer);
    // Orders are counted by API key, so that a busy client can still cancel.
    let is_order = *call.method != Method::GET;
    if used >= WEIGHT_MAX && !is_order {
        return (Err(ApiError::too_many(WEIGHT_MAX)), app.limits.add(peer, 1));
    }
    let answer = answer(app, call).await;
    let weight = match &answer {
        Ok(_) if is_order => 0,
        Ok((_, weight)) => *weight,
        Err(_) => 1,
    };
    (answer.map(|(body, _)| body), app.limits.add(peer, weight))
}

async fn answer(app: &App, call: Call<'_>) -> Answer {
    let Call { method, path, credentials, parameters } = call;
    let endpoint = endpoints::at(method, path);
    let endpoint = endpoint.ok_or_else(|| ApiError::unsupported(&format!("{method} {path}")))?;
    let mut parameters = parameters?;
    if !app.is_current() && !matches!(path, "ping" | "time") {
        return Err(ApiError::not_ready());
    }
    let Work::Public(public) = endpoint.work else {
        return private::answer(app, endpoint, &credentials, parameters).await;
    };
    let answer = public(&app.exchange(), &mut parameters)?;
    parameters.finish()?;
    Ok(history::extend(app, path, None, parameters, answer).await)
}
