//! Accepts connections, with limits for clients that are slow or too many, and drains them at the
//! end.

use crate::App;
use crate::tls::Tls;
use crate::{admin_api, page, rest, streams};
use anyhow::Context;
use axum::Router;
use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::routing::{any, get};
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;

/// HTTP connections at the same time. Others wait in the kernel.
const CONNECTIONS_MAX: usize = 10_000;
/// An idle connection ends after this time. A load balancer must close it first, or it may send a
/// request into a connection that is closing.
const IDLE_TIMEOUT: Duration = Duration::from_secs(150);
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// Requests under way may finish for this long. Supervisors usually kill after 30 s.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(25);
/// Connections that wait to be accepted, such as the subscribers of a lost instance.
const BACKLOG: u32 = 4096;
/// Pause after a failed accept: without descriptors, the next one would fail as well.
const RETRY: Duration = Duration::from_millis(10);

fn router() -> Router<Arc<App>> {
    page::router()
        .route("/api/v3/{*path}", any(rest::serve))
        .route("/api/v1/{*path}", any(rest::serve))
        .route("/sapi/v1/{*path}", any(rest::serve))
        .route("/fapi/v1/exchangeInfo", get(rest::general::no_futures))
        .route("/dapi/v1/exchangeInfo", get(rest::general::no_futures))
        .route("/demo-members", get(page::members))
        .route("/openapi.json", get(rest::endpoints::openapi::serve))
        .route("/ready", get(ready))
        .route("/ws", get(streams::raw_empty))
        .route("/ws/{*names}", get(streams::raw))
        .route("/stream", get(streams::combined))
        .route("/ws-api/v3", get(streams::api::connect))
}

/// `/ready`, for load balancers.
async fn ready(State(app): State<Arc<App>>) -> (StatusCode, String) {
    readiness(app.readiness())
}

/// `/ready` of the admin listener, which does not depend on order entry.
async fn admin_ready(State(app): State<Arc<App>>) -> (StatusCode, String) {
    readiness(app.health.following())
}

fn readiness(result: Result<(), &str>) -> (StatusCode, String) {
    match result {
        Ok(()) => (StatusCode::OK, String::new()),
        Err(why) => (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {why}\n")),
    }
}

/// Serves clients at `address` until a signal arrives, and then finishes their requests.
///
/// # Errors
/// The address cannot be used.
pub(crate) async fn serve(
    app: Arc<App>,
    address: SocketAddr,
    admin_address: Option<SocketAddr>,
    tls: Option<Tls>,
) -> anyhow::Result<()> {
    let needed = CONNECTIONS_MAX + streams::hub::CONNECTIONS_MAX;
    if let Err(limit) = sys::host::raise_open_files(needed as u64) {
        tracing::warn!(
            "only {limit} connections are possible; for {needed}, raise LimitNOFILE or `ulimit -Hn`"
        );
    }
    let (scheme, tls) = (if tls.is_some() { "https" } else { "http" }, tls.map(Arc::new));
    let mut stops = [signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?];
    let listener = listen(address, "--listen")?;
    let (mut public, mut accepting) = (router(), tokio::task::JoinSet::new());
    if let Some(address) = admin_address {
        let listener = listen(address, "--admin-listen")?;
        tracing::info!("the admin API listens on {scheme}://{}", listener.local_addr()?);
        let routes =
            admin_api::router().merge(page::console_router()).route("/ready", get(admin_ready));
        accepting.spawn(accept(Arc::clone(&app), listener, routes, tls.clone()));
    } else {
        public = public.merge(admin_api::router());
    }
    println!("{scheme}://{}", listener.local_addr()?);
    accepting.spawn(accept(Arc::clone(&app), listener, public, tls));
    tokio::spawn(streams::publish_regularly(Arc::clone(&app)));
    let mut stop = async || {
        let [terminate, interrupt] = &mut stops;
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    };
    stop().await;
    accepting.shutdown().await;
    app.health.draining.send_replace(true);
    tokio::select! {
        drained = timeout(DRAIN_TIMEOUT, app.health.draining.closed()) => if drained.is_err() {
            tracing::warn!("requests are still unfinished after {DRAIN_TIMEOUT:?}. Stopping");
        },
        () = stop() => {}
    }
    Ok(())
}

fn listen(address: SocketAddr, option: &str) -> anyhow::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() };
    let listener = socket.and_then(|socket| {
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        socket.listen(BACKLOG)
    });
    listener.with_context(|| format!("{address}: cannot listen here; choose another {option}"))
}

async fn accept(
    app: Arc<App>,
    listener: TcpListener,
    routes: Router<Arc<App>>,
    tls: Option<Arc<Tls>>,
) {
    let router = routes.with_state(Arc::clone(&app));
    let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    while let Ok(place) = Arc::clone(&places).acquire_owned().await {
        let Ok((socket, peer)) = listener.accept().await else {
            tokio::time::sleep(RETRY).await;
            continue;
        };
        let _ = socket.set_nodelay(true);
        let (router, tls, draining) =
            (router.clone(), tls.clone(), app.health.draining.subscribe());
        tokio::spawn(async move {
            match tls {
                None => respond(socket, peer, router, draining).await,
                Some(tls) => {
                    let handshake = timeout(HANDSHAKE_TIMEOUT, tls.acceptor().accept(socket));
                    if let Ok(Ok(socket)) = handshake.await {
                        respond(socket, peer, router, draining).await;
                    }
                }
            }
            drop(place);
        });
    }
}

/// Responds to the requests of a connection until it ends.
async fn respond(
    socket: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    peer: SocketAddr,
    router: Router,
    mut draining: watch::Receiver<bool>,
) {
    let router = TowerToHyperService::new(router);
    let service = service_fn(move |mut request: hyper::Request<hyper::body::Incoming>| {
        request.extensions_mut().insert(ConnectInfo(peer));
        router.call(request)
    });
    let mut builder = http1::Builder::new();
    builder.timer(TokioTimer::new()).header_read_timeout(IDLE_TIMEOUT);
    let mut connection =
        pin!(builder.serve_connection(TokioIo::new(socket), service).with_upgrades());
    // What ends a connection concerns only its client.
    tokio::select! {
        biased;
        _ = &mut connection => return,
        _ = draining.wait_for(|is_so| *is_so) => {}
    }
    connection.as_mut().graceful_shutdown();
    let _ = connection.await;
}
