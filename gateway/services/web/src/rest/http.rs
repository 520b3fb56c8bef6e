//! Turns a request over HTTP into a [`Call`], and its [`Reply`] into a response.

use super::arrival::Arrival;
use super::body::{Body, Pieces, accepts_gzip};
use super::error::ApiError;
use super::parameters::Parameters;
use super::private::Credentials;
use super::private::turn::Turn;
use super::{Call, Origin, Reply, reply};
use crate::App;
use crate::admission::Connection;
use crate::json::TimeUnit;
use crate::monitoring::Handled;
use axum::body::{Bytes, to_bytes};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Request, Response, StatusCode, header};
use hyper::body::{Body as _, Incoming};
use percent_encoding::percent_decode_str;
use std::borrow::Cow;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::timeout;

const PREFIXES: [&str; 3] = ["/api/v3/", "/api/v1/", "/sapi/v1/"];
/// Longest body of a request, and the time in which it must arrive.
const BODY_BYTES_MAX: usize = 64 << 10;
const BODY_TIMEOUT: Duration = Duration::from_secs(10);
/// Room for the headers of a usual response.
const HEADERS: usize = 8;

const API_KEY: HeaderName = HeaderName::from_static("x-mbx-apikey");
const TIME_UNIT: HeaderName = HeaderName::from_static("x-mbx-time-unit");
const USED_WEIGHT: HeaderName = HeaderName::from_static("x-mbx-used-weight");
const USED_WEIGHT_1M: HeaderName = HeaderName::from_static("x-mbx-used-weight-1m");
const ORDER_COUNT: HeaderName = HeaderName::from_static("x-mbx-order-count-10s");
const REPEATED: HeaderName = HeaderName::from_static("x-repeated-response");

/// The endpoint in the path of a URL. `None`: it does not belong to this API.
pub(crate) fn path_in(url_path: &str) -> Option<Cow<'_, str>> {
    let path = PREFIXES.iter().find_map(|prefix| url_path.strip_prefix(prefix))?;
    (!path.is_empty()).then(|| percent_decode_str(path).decode_utf8_lossy())
}

/// Responds to the client at `address`.
pub(crate) async fn serve(
    app: &App,
    address: IpAddr,
    connection: &Connection,
    path: &str,
    request: Request<Incoming>,
) -> (Response<Pieces>, Handled) {
    let (head, body) = request.into_parts();
    let Some(body) = read(body).await else {
        let mut response = Response::default();
        *response.status_mut() = StatusCode::PAYLOAD_TOO_LARGE;
        return (response, Handled::default());
    };
    let body = String::from_utf8_lossy(&body);
    let query = head.uri.query().unwrap_or_default();
    let text = |name| head.headers.get(name).and_then(|value| value.to_str().ok());
    let key = text(API_KEY).map(str::to_owned);
    let unit = text(TIME_UNIT).map_or(Some(TimeUnit::default()), TimeUnit::named);
    let wrong_unit = || ApiError::illegal("X-MBX-TIME-UNIT", "MILLISECOND, MICROSECOND");
    let call = Call {
        method: &head.method,
        path,
        credentials: Credentials::Signed { key, message: signed_message(query, &body) },
        parameters: unit.ok_or_else(wrong_unit).and_then(|_| Parameters::of_request(query, &body)),
    };
    let origin = Origin {
        address,
        connection: Some(connection),
        unit: unit.unwrap_or_default(),
        turn: Turn::default(),
        arrival: Arrival::of(&head.headers),
    };
    response_to(reply(app, origin, call).await, &head.headers)
}

/// `None`: it is too long, or too slow.
async fn read(body: Incoming) -> Option<Bytes> {
    if body.is_end_stream() {
        return Some(Bytes::new());
    }
    timeout(BODY_TIMEOUT, to_bytes(axum::body::Body::new(body), BODY_BYTES_MAX)).await.ok()?.ok()
}

/// The parameters as they were signed.
fn signed_message(query: &str, body: &str) -> Vec<u8> {
    let mut message = Vec::with_capacity(query.len() + body.len());
    for parameters in [query, body] {
        let pairs = parameters.split('&').filter(|pair| !pair.starts_with("signature="));
        for (position, pair) in pairs.enumerate() {
            message.extend((position > 0).then_some(b'&'));
            message.extend_from_slice(pair.as_bytes());
        }
    }
    message
}

fn response_to(reply: Reply, request: &HeaderMap) -> (Response<Pieces>, Handled) {
    let Reply { result, weight, orders, handled, age } = reply;
    let mut headers = HeaderMap::with_capacity(HEADERS);
    headers
        .insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json;charset=UTF-8"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // Pages of other sites may read public data.
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    headers.insert(USED_WEIGHT, weight.into());
    headers.insert(USED_WEIGHT_1M, weight.into());
    if let Some(orders) = orders {
        headers.insert(ORDER_COUNT, orders.into());
    }
    if let Some(seconds) = result.as_ref().err().and_then(ApiError::retry_after_s) {
        headers.insert(header::RETRY_AFTER, seconds.into());
    }
    if let Some(age) = age {
        headers.insert(header::AGE, age.as_secs().into());
    }
    if handled.repeated {
        headers.insert(REPEATED, HeaderValue::from_static("true"));
    }
    let status = result.as_ref().map_or_else(|error| error.status, |_| StatusCode::OK);
    let body = result.unwrap_or_else(|error| error.body().to_string().into());
    let mut response = Response::new(encoded(body, request, &mut headers));
    *response.status_mut() = status;
    *response.headers_mut() = headers;
    (response, handled)
}

/// In the best encoding that the request accepts, which this adds to the response's headers.
fn encoded(body: Body, request: &HeaderMap, response: &mut HeaderMap) -> Pieces {
    if !body.is_compressible() {
        return body.into_pieces();
    }
    response.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    if !accepts_gzip(request) {
        return body.into_pieces();
    }
    response.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    body.into_gzip().into()
}
