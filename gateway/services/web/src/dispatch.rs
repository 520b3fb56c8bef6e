//! What every HTTP request passes on its way to a handler and back: admission, id and monitoring.

use crate::admission::{Charge, Connection, Payer};
use crate::monitoring::{Api, Finished, Handled, REQUEST_ID};
use crate::rest::body::Pieces;
use crate::{App, rest, sandbox};
use axum::Router;
use axum::body::{Bytes, to_bytes};
use axum::extract::ConnectInfo;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use hyper::Request;
use hyper::body::Incoming;
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

const FOREIGN_SITE: &str = "A sandbox serves no other site: use its address or localhost. With --listen, any Host is served, but no other Origin.\n";
const FOREIGN_TOKEN_USE: &str = "The demo's admin token is for no other site: use the address or localhost. With a public --listen or --trusted-proxies, any Host is served, but no other Origin.\n";

tokio::task_local! {
    static CURRENT: Origin;
}

/// Where a request came from.
#[derive(Clone)]
pub(crate) struct Origin {
    pub(crate) connection: Arc<Connection>,
    pub(crate) request_id: Arc<str>,
}

/// That of the request which this task is handling. The public handlers have no parameter for it.
pub(crate) fn origin() -> Origin {
    CURRENT.with(Origin::clone)
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Listener {
    /// It also has the REST API.
    Public,
    Admin,
}

/// What a listener serves.
#[derive(Clone)]
pub(crate) struct Routes {
    listener: Listener,
    router: TowerToHyperService<Router>,
}

impl Routes {
    pub(crate) fn new(app: &Arc<App>, listener: Listener, router: Router<Arc<App>>) -> Self {
        Self { listener, router: TowerToHyperService::new(router.with_state(Arc::clone(app))) }
    }

    async fn call(
        &self,
        mut request: Request<Incoming>,
        peer: SocketAddr,
        origin: Origin,
    ) -> Response {
        request.extensions_mut().insert(ConnectInfo(peer));
        let Ok(response) = CURRENT.scope(origin, self.router.call(request)).await;
        response
    }
}

/// The routes of a listener, for one connection.
#[derive(Clone)]
pub(crate) struct Dispatcher {
    pub(crate) app: Arc<App>,
    pub(crate) routes: Routes,
    pub(crate) peer: SocketAddr,
    pub(crate) connection: Arc<Connection>,
}

/// A response that counts until the socket has taken it.
struct Unsent {
    bytes: Bytes,
    _charge: Charge,
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Dispatcher {
    pub(crate) async fn respond(
        self,
        request: Request<Incoming>,
    ) -> Result<Response<Pieces>, axum::Error> {
        let Self { app, routes, peer, connection } = self;
        let begun = Instant::now();
        let address = app.proxies.client(peer.ip(), request.headers());
        connection.on_request(address);
        let request_id: Arc<str> = app.monitoring.request_id(request.headers()).into();
        let method = request.method().clone();
        let uri = request.uri().clone();
        let (response, handled) = if sandbox::is_foreign(request.headers()) {
            collected((StatusCode::FORBIDDEN, FOREIGN_SITE).into_response()).await?
        } else if crate::page::is_foreign_use_of_token(uri.path(), request.headers()) {
            collected((StatusCode::FORBIDDEN, FOREIGN_TOKEN_USE).into_response()).await?
        } else if routes.listener == Listener::Public
            && let Some(path) = rest::path_in(uri.path())
        {
            // It has a table of its own, so no order pays for the router.
            rest::serve(&app, address, &connection, &path, request).await
        } else {
            let origin =
                Origin { connection: Arc::clone(&connection), request_id: Arc::clone(&request_id) };
            collected(routes.call(request, peer, origin).await).await?
        };
        connection.on_parsed();

        let (mut head, mut body) = response.into_parts();
        let bytes = body.len();
        body.last =
            Bytes::from_owner(Unsent { _charge: connection.charge(bytes), bytes: body.last });
        if handled.api != Api::Rest && handled.key.is_none() {
            app.admission.pace(&Payer::at(address)).await;
        }
        head.headers.insert(REQUEST_ID, request_id.parse().map_err(axum::Error::new)?);
        app.monitoring.record(&Finished {
            request_id: &request_id,
            message_id: None,
            address,
            method: method.as_str(),
            path: uri.path(),
            status: head.status,
            bytes,
            begun,
            handled: &handled,
        });
        Ok(Response::from_parts(head, body))
    }
}

/// The whole response of a route, and what its handler knows.
async fn collected(response: Response) -> Result<(Response<Pieces>, Handled), axum::Error> {
    let (mut head, body) = response.into_parts();
    let handled = head.extensions.remove::<Handled>().unwrap_or_default();
    Ok((Response::from_parts(head, to_bytes(body, usize::MAX).await?.into()), handled))
}
