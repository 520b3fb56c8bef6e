//! The admin HTTP API under `/admin/v1`: relays requests to the venue (docs/admin-api.md).
//!
//! The venue authenticates each request, checks its role and responds to it; only the past comes
//! from this instance's state and the records. Tokens and bodies are never logged.
//!
//! | | |
//! | --- | --- |
//! | `routes.rs` | the route table |
//! | `input.rs` | turns an HTTP request into an admin request |
//! | `tokens.rs` | keeps unknown callers away from the venue |
//! | `relay.rs` | calls the venue, with bounded concurrency |
//! | `trades.rs`, `orders.rs`, `activity.rs` | trades, orders, and the past of an account |
//! | `recorded.rs` | reads the records for them |
//! | `reply.rs` | HTTP statuses |
//! | `openapi.rs` | the OpenAPI document |

mod activity;
mod input;
mod openapi;
mod orders;
mod recorded;
mod relay;
mod reply;
mod routes;
mod tokens;
mod trades;
mod venue;

use crate::admission::Payer;
use crate::monitoring::{Api, Handled, diagnosis};
use crate::{App, dispatch, page};
use axum::Router;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, Request, State};
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get};
use engine::Engine;
use input::Input;
use relay::Relay;
use reply::Reply;
use routes::Handler;
use std::sync::{Arc, LazyLock};
use storage::log_stream::Source;
use tokens::{Bearer, Tokens};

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
) -> Response {
    let mut handled = Handled { api: Api::Admin, ..Handled::default() };
    let mut response = respond(&app, path.ok(), request, &mut handled).await.into_response();
    response.extensions_mut().insert(handled);
    response
}

async fn respond(
    app: &App,
    path: Option<Path<String>>,
    request: Request,
    handled: &mut Handled,
) -> Result<Response, Reply> {
    static DOCUMENT: LazyLock<serde_json::Value> = LazyLock::new(openapi::document);
    let (head, body) = request.into_parts();
    let app = input::partition(app, &head)?;
    let AdminApi { tokens, relay } = &app.admin;
    let bearer = tokens.admit(&head.headers, relay, app.is_current()).await;
    let Bearer { token, key } = bearer.map_err(|reply| {
        let is_down = app.has_siblings()
            && reply.status == StatusCode::SERVICE_UNAVAILABLE
            && !app.is_current();
        let down = format!("partition {} cannot be reached", app.number);
        if is_down { admin::Response::unavailable(down).into() } else { reply }
    })?;
    let payer = Payer::AdminKey(handled.key.insert(key).clone());
    dispatch::origin().connection.assign(&payer);
    let Path(path) = path.ok_or_else(|| Reply::malformed("the path is not UTF-8"))?;
    if head.method == Method::GET && path == "openapi.json" {
        return Ok(axum::Json(&*DOCUMENT).into_response());
    }
    let (route, id) = routes::find(&head.method, &path)?;
    handled.route = (route.method.as_str(), &route.path);
    let mut input = Input::parse(app, route, id, &head)?;
    // Before any wait for what other keys need, too. It counts for its connection.
    input.read_body(body).await?;
    let _pass = relay::queued(app.admission.enter(&payer, route.lane)).await?;
    let reply = match &route.handler {
        Handler::Venue(build) => {
            let permit = relay::queued(relay.permit(route.lane)).await?;
            relay.send(permit, move || input.into_request(build, token)).await
        }
        Handler::Local(read) => venue::read(app, route, *read, input).await?,
    };
    Ok(if path == "status" { with_own_problems(app, reply) } else { reply }.into_response())
}

fn with_own_problems(app: &App, reply: Reply) -> Reply {
    let Ok(mut response) = serde_json::from_str::<admin::Response>(&reply.body) else {
        return reply;
    };
    let Some(status) = &mut response.data else { return reply };
    let of_venue = serde_json::from_value(status["current_problems"].take()).ok();
    status["current_problems"] = serde_json::json!(diagnosis::with_own(app, of_venue));
    response.into()
}
