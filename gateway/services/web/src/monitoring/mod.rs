//! What an operator sees of an instance: `metrics.rs`, its problems in `diagnosis.rs`, and
//! `request_log.rs`.

pub(crate) mod diagnosis;
pub(crate) mod metrics;
mod request_log;

pub(crate) use request_log::RequestLog;

use axum::http::{HeaderMap, HeaderName, StatusCode};
use serde::Serialize;
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

pub(crate) const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
const REQUEST_ID_BYTES_MAX: usize = 128;

/// The interface at which a request came.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Api {
    Rest,
    WebSocket,
    Admin,
    /// Pages, documents, probes and WebSocket upgrades.
    #[default]
    Other,
}

impl Api {
    const ALL: [Self; 4] = [Self::Rest, Self::WebSocket, Self::Admin, Self::Other];

    const fn name(self) -> &'static str {
        match self {
            Self::Rest => "rest",
            Self::WebSocket => "websocket",
            Self::Admin => "admin",
            Self::Other => "other",
        }
    }
}

/// What a handler knows about its request. An HTTP response carries it as an extension.
#[derive(Clone, Default, Serialize)]
pub(crate) struct Handled {
    #[serde(skip)]
    pub(crate) api: Api,
    /// Method and path from a table of routes; empty: there is no such route.
    #[serde(skip)]
    pub(crate) route: (&'static str, &'static str),
    /// The name of the API key or admin key, once it is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) key: Option<String>,
    /// The error code in the response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) code: Option<i32>,
    /// The orders that it has entered or changed, by `orderId`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) order_ids: Vec<u64>,
    /// The response is that of an earlier request with the same bytes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) repeated: bool,
}

/// A request with its response.
pub(crate) struct Finished<'a> {
    /// Of an HTTP request, or of the upgrade of a WebSocket.
    pub(crate) request_id: &'a str,
    /// The `id` of a request on a WebSocket, as JSON.
    pub(crate) message_id: Option<&'a str>,
    pub(crate) address: IpAddr,
    pub(crate) method: &'a str,
    /// Without the query, which may have a signature.
    pub(crate) path: &'a str,
    pub(crate) status: StatusCode,
    pub(crate) bytes: usize,
    pub(crate) begun: Instant,
    pub(crate) handled: &'a Handled,
}

pub(crate) struct Monitoring {
    requests: metrics::Requests,
    log: Option<RequestLog>,
    /// Tells this process's request ids from those of others.
    instance: u32,
    ids: AtomicU64,
}

impl Monitoring {
    pub(crate) fn new(log: Option<RequestLog>) -> Self {
        let instance = RandomState::new().hash_one(std::process::id()) as u32;
        Self { requests: metrics::Requests::default(), log, instance, ids: AtomicU64::new(1) }
    }

    /// The id that the client or a proxy has sent, or else a new one.
    pub(crate) fn request_id(&self, headers: &HeaderMap) -> String {
        let given = headers.get(REQUEST_ID).and_then(|id| id.to_str().ok());
        let new = || format!("{:08x}-{}", self.instance, self.ids.fetch_add(1, Ordering::Relaxed));
        given
            .filter(|id| (1..=REQUEST_ID_BYTES_MAX).contains(&id.len()))
            .map_or_else(new, Into::into)
    }

    pub(crate) fn record(&self, request: &Finished<'_>) {
        self.requests.count(request);
        self.log.iter().for_each(|log| log.add(request));
    }
}
