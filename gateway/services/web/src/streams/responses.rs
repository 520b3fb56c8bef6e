//! Writes the responses of the WebSocket API, and reports them to the monitoring.

use super::client::Client;
use crate::App;
use crate::json::Time;
use crate::monitoring::{Api, Finished, Handled};
use crate::rest::Reply;
use crate::rest::body::Body;
use crate::rest::error::ApiError;
use crate::rest::general::RateLimit;
use axum::http::StatusCode;
use serde_json::Value;
use std::net::IpAddr;
use std::sync::Arc;
use tokio::task::block_in_place;
use tokio::time::Instant;

/// What the requests of a connection share.
pub(super) struct Peer {
    pub(super) app: Arc<App>,
    pub(super) client: Arc<Client>,
    pub(super) address: IpAddr,
    /// Of the upgrade.
    pub(super) request_id: Arc<str>,
}

/// A request that waits for its response.
pub(super) struct Responder {
    pub(super) peer: Arc<Peer>,
    /// JSON.
    pub(super) id: String,
    pub(super) begun: Instant,
    /// It is there if the client wants to see its rate limits.
    pub(super) weight_max: Option<u32>,
}

impl Responder {
    pub(super) fn respond(&self, method: &str, reply: Reply) {
        if reply.result.as_ref().is_ok_and(Body::is_long) {
            block_in_place(|| self.send(method, reply));
        } else {
            self.send(method, reply);
        }
    }

    fn send(&self, method: &str, reply: Reply) {
        let Peer { app, client, address, request_id } = &*self.peer;
        let id = &self.id;
        let code = reply.result.as_ref().err().map(|error| error.code);
        let (status, name, body) = match reply.result {
            Ok(body) => (StatusCode::OK, "result", body.into_text()),
            Err(error) => (error.status, "error", error_body(&error, client).to_string()),
        };
        let limits = self.weight_max.map_or(String::new(), |limit| {
            let orders = reply.orders.map(|count| RateLimit::orders(Some(count)));
            let all: Vec<_> =
                [RateLimit::weight(limit, Some(reply.weight))].into_iter().chain(orders).collect();
            format!(r#","rateLimits":{}"#, client.unit.encode(&all))
        });
        let repeated = if reply.handled.repeated { r#","repeated":true"# } else { "" };
        let number = status.as_u16();
        let mut text =
            format!(r#"{{"id":{id},"status":{number},"{name}":{body}{limits}{repeated}}}"#);
        text.shrink_to_fit(); // The backlog counts its length.
        app.monitoring.record(&Finished {
            request_id,
            message_id: Some(id),
            address: *address,
            method,
            path: "/ws-api/v3",
            status,
            bytes: text.len(),
            begun: self.begun.into_std(),
            handled: &Handled { api: Api::WebSocket, code, ..reply.handled },
        });
        client.send(text.into(), Instant::now());
    }
}

/// A rate limit says when it begins again, as `Retry-After` does over HTTP.
fn error_body(error: &ApiError, client: &Client) -> Value {
    let mut body = error.body();
    if let Some(seconds) = error.retry_after_s() {
        let now = Time::now();
        let retry_after = Time(now.0 + seconds * 1000);
        body["data"]["serverTime"] = now.in_unit(client.unit).into();
        body["data"]["retryAfter"] = retry_after.in_unit(client.unit).into();
    }
    body
}
