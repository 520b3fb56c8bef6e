//! Keeps a response with very many rows from delaying the requests of others.
//!
//! Such a request takes its client's only place in [`Lane::Long`], runs on a thread that is no worker,
//! and weighs as much as its response is long. It holds the state's lock only while it copies rows.
//! Pages of history and of depth have a limit, and are not long.

use super::endpoints::Endpoint;
use super::parameters::Parameters;
use super::private::PrivateRequest;
use crate::App;
use std::future::poll_fn;
use std::pin::pin;
use tokio::task::block_in_place;

/// A response with more rows is long. So many take about a millisecond.
pub(crate) const ROWS_MAX: usize = 1000;
/// Rows that need not be of one moment are read in chunks of this size.
pub(crate) const ROWS_PER_LOCK: usize = 256;
/// A response weighs at least one for each so many bytes.
pub(super) const BYTES_PER_WEIGHT: usize = 256 << 10;

/// Whether the response to a query can have more than [`ROWS_MAX`] rows.
pub(super) fn is_long(
    app: &App,
    endpoint: &Endpoint,
    request: Option<&PrivateRequest<'_>>,
    parameters: &Parameters,
) -> bool {
    match (endpoint.path, request) {
        _ if endpoint.method != axum::http::Method::GET => false,
        ("openOrders", Some(request)) => request.has_many_open_orders(parameters.peek("symbol")),
        ("openOrderList", Some(request)) => request.has_many_open_lists(),
        ("account" | "capital/config/getall" | "asset/assetDetail", _) => {
            app.exchange().holdings().names().nth(ROWS_MAX).is_some()
        }
        ("exchangeInfo" | "ticker/24hr" | "ticker/price" | "ticker/bookTicker", _)
        | ("asset/tradeFee", _) => match (parameters.peek("symbol"), parameters.peek("symbols")) {
            (Some(_), _) => false,
            (None, Some(list)) => list.split(',').nth(ROWS_MAX).is_some(),
            (None, None) => app.exchange().markets().len() > ROWS_MAX,
        },
        _ => false,
    }
}

/// Another thread takes over this worker's tasks whenever the future runs.
pub(super) async fn off_workers<T>(future: impl Future<Output = T>) -> T {
    let mut future = pin!(future);
    poll_fn(|context| block_in_place(|| future.as_mut().poll(context))).await
}

/// Runs work on a thread that gives way to all others, so it must take no lock. This blocks, so that a
/// client that disconnects keeps its place, and pays its weight.
pub(crate) fn in_background<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let giving_way = || {
        sys::threads::thread::give_way();
        work()
    };
    let result = block_in_place(|| std::thread::scope(|scope| scope.spawn(giving_way).join()));
    result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
