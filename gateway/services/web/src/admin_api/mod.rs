//! The admin HTTP API under `/admin/v1`: relays requests to the venue (docs/admin-api.md).
//!
//! The venue authenticates each request, checks its role and answers it; only trades come from
//! this instance's state. Tokens and bodies are never logged.
//!
//! | | |
//! | --- | --- |
//! | `routes.rs` | the route table |
//! | `input.rs` | turns an HTTP request into an admin request |
//! | `tokens.rs` | keeps unknown callers away from the venue |
//! | `relay.rs` | calls the venue, with bounded concurrency |
//! | `trades.rs` | recent trades |
//! | `reply.rs` | HTTP statuses |
//! | `openapi.rs` | the OpenAPI document |

mod input;
mod openapi;
mod relay;
mod reply;
mod routes;
mod tokens;
mod trades;

use crate::{App, page};
use axum::Router;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, Request, State};
use axum::http::Method;
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get};
use engine::Engine;
use input::Input;
use relay::Relay;
use reply::Reply;
use routes::Handler;
use std::sync::Arc;
use storage::log_stream::Source;
use tokens::Tokens;

const PREFIX: &str = "/admin/v1";

/// What all admin requests share.
pub(crate) struct AdminApi {
    tokens: Tokens,
    relay: Relay,
}

impl AdminApi {
    pub(crate) fn new(source: Source) -> Self {
        Self { tokens: Tokens::default(), relay: Relay::new(source) }
    }

    /// Applies the changes of admin keys. Called by the thread that follows the log.
    pub(crate) fn follow(&self, engine: &Engine) {
        self.tokens.follow(&engine.admin().catalog);
    }
}

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new()
        .route(&format!("{PREFIX}/{{*path}}"), any(serve))
        .route("/admin/demo-token", get(page::demo_token))
}

async fn serve(
    State(app): State<Arc<App>>,
    path: Result<Path<String>, PathRejection>,
    request: Request,
) -> Result<Response, Reply> {
    let (head, body) = request.into_parts();
    let AdminApi { tokens, relay } = &app.admin;
    let token = tokens.admit(&head.headers, relay, app.is_current()).await?;
    let Path(path) = path.map_err(|_| Reply::malformed("the path is not UTF-8"))?;
    if head.method == Method::GET && path == "openapi.json" {
        return Ok(axum::Json(openapi::document()).into_response());
    }
    let (route, id) = routes::find(&head.method, &path)?;
    let mut input = Input::parse(route, id, &head)?;
    let build = match &route.handler {
        Handler::Venue(build) => build,
        Handler::Local(read) => {
            input.read_body(body).await?;
            let is_current = app.health.following().is_ok();
            let exchange = app.exchange();
            let engine = exchange.engine().filter(|_| is_current);
            let stale = || admin::Response::unavailable("this instance is behind the venue's log");
            return Ok(read(&exchange, engine.ok_or_else(stale)?, &input).into_response());
        }
    };
    // The permit also bounds the memory for bodies.
    let permit = relay.permit(route.is_command()).await?;
    input.read_body(body).await?;
    Ok(relay.send(permit, move || input.into_request(build, token)).await.into_response())
}
