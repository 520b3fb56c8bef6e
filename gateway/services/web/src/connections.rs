//! Accepts connections, with timeouts for slow clients, and drains them at the end.
//!
//! Next: `dispatch.rs`.

use crate::App;
use crate::admission::Metered;
use crate::dispatch::{Dispatcher, Listener, Routes};
use crate::monitoring::metrics;
use crate::tls::Tls;
use crate::{admin_api, page, rest, streams};
use anyhow::Context;
use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::get;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use problems::ProblemKind;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio::time::timeout;

/// Descriptors for the venue, the records, files, and connections that are being closed.
const SPARE_FILES: usize = 128;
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

/// Beside those of `rest/`.
fn router() -> Router<Arc<App>> {
    page::router()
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
    readiness(app.venue_readiness())
}

/// `/ready` of the admin listener, which does not depend on order entry.
async fn admin_ready(State(app): State<Arc<App>>) -> (StatusCode, String) {
    readiness(app.for_any(|it| it.health.following()))
}

fn readiness(result: Result<(), &str>) -> (StatusCode, String) {
    match result {
        Ok(()) => (StatusCode::OK, String::new()),
        Err(why) => (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {why}\n")),
    }
}

/// How many of the wanted connections the limit of open files permits.
pub(crate) fn possible(wanted: usize) -> usize {
    let needed = wanted + SPARE_FILES;
    let Err(limit) = sys::host::raise_open_files(needed as u64) else { return wanted };
    let possible = (limit as usize).saturating_sub(SPARE_FILES).max(limit as usize / 2);
    ProblemKind::SetupIsLimited.raise("open files", format!("only {possible} connections are possible; for {wanted}, raise LimitNOFILE or `ulimit -Hn` to {needed}"));
    possible
}

/// Serves clients at `address` until a signal arrives, and then finishes their requests.
///
/// # Errors
/// The address cannot be used.
pub(crate) async fn serve(
    app: Arc<App>,
    venue: &storage::log_stream::Source,
    address: SocketAddr,
    admin_address: Option<SocketAddr>,
    tls: Option<Tls>,
) -> anyhow::Result<()> {
    let scheme = if tls.is_some() { "https" } else { "http" };
    let tls = tls.map(Arc::new);
    let watched = Arc::clone(&app);
    let certificate = tls.clone();
    sys::threads::thread::spawn("problems", move || {
        crate::monitoring::diagnosis::watch(&watched, certificate)
    });
    let mut stops = [signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?];
    let listener = listen(address, "--listen")?;
    crate::monitoring::diagnosis::report(Arc::clone(&app), venue, listener.local_addr()?);
    let mut public = router();
    let mut accepting = tokio::task::JoinSet::new();
    let for_operators = admin_api::router().route("/metrics", get(metrics::serve));
    if let Some(address) = admin_address {
        let listener = listen(address, "--admin-listen")?;
        tracing::info!("the admin API listens on {scheme}://{}", listener.local_addr()?);
        let routes = for_operators.merge(page::console_router()).route("/ready", get(admin_ready));
        let routes = Routes::new(&app, Listener::Admin, routes);
        accepting.spawn(accept(Arc::clone(&app), listener, routes, tls.clone()));
    } else {
        public = public.merge(for_operators);
    }
    println!("{scheme}://{}", listener.local_addr()?);
    let public = Routes::new(&app, Listener::Public, public);
    accepting.spawn(accept(Arc::clone(&app), listener, public, tls));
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

async fn accept(app: Arc<App>, listener: TcpListener, routes: Routes, tls: Option<Arc<Tls>>) {
    loop {
        let Ok((socket, peer)) = listener.accept().await else {
            tokio::time::sleep(RETRY).await;
            continue;
        };
        let _ = socket.set_nodelay(true);
        let connection = app.admission.pool.connect(peer.ip().to_canonical());
        let is_nearly_full = app.admission.pool.is_nearly_full();
        let socket = Metered { socket, connection: Arc::clone(&connection) };
        let app = Arc::clone(&app);
        let routes = routes.clone();
        let tls = tls.clone();
        let draining = app.health.draining.subscribe();
        let dispatcher = Dispatcher { app, routes, peer, connection: Arc::clone(&connection) };
        let serve = async move {
            let Some(tls) = tls else { return respond(socket, dispatcher, draining).await };
            // Boxed, so that a connection without TLS has no room for its state.
            let handshake = timeout(HANDSHAKE_TIMEOUT, Box::pin(tls.acceptor().accept(socket)));
            if let Ok(Ok(socket)) = handshake.await {
                Box::pin(respond(socket, dispatcher, draining)).await;
            }
        };
        tokio::spawn(async move { connection.run(Box::pin(serve)).await });
        // Evicted connections must get the time to close their sockets. Otherwise it does not
        // yield: under load, each new connection would wait for a turn of all others.
        if is_nearly_full {
            tokio::task::yield_now().await;
        }
    }
}

/// Responds to the requests of a connection until it ends.
async fn respond(
    socket: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    dispatcher: Dispatcher,
    mut draining: watch::Receiver<bool>,
) {
    let service = service_fn(move |request| dispatcher.clone().respond(request));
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
