//! The HTTP endpoint for load balancers and monitoring systems: one small text for each path.
//!
//! The server (`http/`) never blocks. Responses that take time are computed on the thread that
//! calls [`HealthListener::respond`], so they do not delay a health check.

use crate::http::{self, Listener, Request, RequestId, Response, Server};
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, sync_channel};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Longest life of a connection: Prometheus's default scrape timeout.
const TIMEOUT: Duration = Duration::from_secs(10);
const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";
/// Open connections. A further one evicts the oldest that does not wait for its response.
pub const CONNECTIONS_MAX: usize = http::CONNECTIONS_MAX;
/// Requests queued for [`HealthListener::respond`]. Further ones get status 503.
const QUEUED_MAX: usize = 32;

// Queued requests and those in progress leave room for health checks.
const _: () = assert!(2 * QUEUED_MAX <= CONNECTIONS_MAX / 2);

/// Response to a request.
#[derive(Clone)]
pub struct HealthResponse {
    /// Status 200; otherwise 503.
    pub is_ok: bool,
    /// The text, with its last line break.
    pub text: String,
}

impl HealthResponse {
    fn into_http(self) -> Response {
        let status = if self.is_ok { 200 } else { 503 };
        Response { status, content_type: CONTENT_TYPE, body: self.text }
    }
}

/// An HTTP server. Dropping it closes its port and its connections.
pub struct HealthListener {
    requests: Mutex<Requests>,
    server: Server,
}

struct Requests {
    /// The request that has ended a wait.
    first: Option<(RequestId, String)>,
    queued: Receiver<(RequestId, String)>,
}

impl HealthListener {
    /// Listens on `address`. `immediate` gets each path on the server's thread and must not block;
    /// if it returns `None`, the request waits for [`Self::respond`].
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn open(
        address: SocketAddr,
        immediate: impl Fn(&str) -> Option<HealthResponse> + Send + 'static,
    ) -> io::Result<(Self, SocketAddr)> {
        let (queue, queued) = sync_channel(QUEUED_MAX);
        let route = move |id, request: anyhow::Result<Request>| {
            // No path takes a body.
            let Some(Request { path, .. }) = request.ok().filter(|it| it.body.is_empty()) else {
                return Some(Response {
                    status: 400,
                    content_type: CONTENT_TYPE,
                    body: String::new(),
                });
            };
            let busy = |_| HealthResponse { is_ok: false, text: "too many requests\n".into() };
            let response = immediate(&path).or_else(|| queue.try_send((id, path)).err().map(busy));
            response.map(HealthResponse::into_http)
        };
        let listener = Listener::open(address)?;
        let bound = listener.address;
        let server = listener.serve("health", TIMEOUT, route)?;
        Ok((Self { requests: Mutex::new(Requests { first: None, queued }), server }, bound))
    }

    /// Returns when a request waits for [`Self::respond`], and at the latest after `timeout`.
    pub fn await_request(&self, timeout: Duration) {
        let Requests { first, queued } = &mut *self.requests();
        if first.is_none() {
            *first = queued.recv_timeout(timeout).ok();
        }
    }

    fn requests(&self) -> MutexGuard<'_, Requests> {
        self.requests.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Responds to the waiting requests, with one call of `respond_to` for each distinct path.
    pub fn respond(&self, respond_to: impl Fn(&str) -> HealthResponse) {
        let Requests { first, queued } = &mut *self.requests();
        let waiting: Vec<_> =
            first.take().into_iter().chain(queued.try_iter()).take(QUEUED_MAX).collect();
        let mut responses = BTreeMap::new();
        for (id, path) in waiting {
            let response = responses.entry(path).or_insert_with_key(|path| respond_to(path));
            self.server.respond(id, response.clone().into_http());
        }
    }
}

impl Drop for HealthListener {
    fn drop(&mut self) {
        // Before the queue goes, or a request in between would be rejected as one of too many.
        self.server.stop();
    }
}
