//! Runs one WebSocket connection: reads requests, writes its client's messages, pings, and closes.

use super::client::Client;
use super::instruments::Notice;
use crate::App;
use crate::json::TimeUnit;
use axum::extract::ws::{CloseFrame, Message, Utf8Bytes, WebSocket, WebSocketUpgrade, close_code};
use axum::http::StatusCode;
use futures_util::SinkExt;
use serde_json::Value;
use std::pin::pin;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, interval, timeout, timeout_at};

const PING_INTERVAL: Duration = Duration::from_secs(20);
/// A client that has sent nothing for so long, not even a pong, has gone.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// A connection ends after a day, so that clients learn to connect again.
const LIFE_MAX: Duration = Duration::from_secs(86_400);
/// Longer than a failover. After it, clients must not take silence for a quiet market.
pub(super) const STALENESS_MAX: Duration = Duration::from_secs(30);
pub(super) const UNREACHABLE: &str = "the exchange cannot be reached";
/// For the closing handshake.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Longest request.
pub(super) const MESSAGE_BYTES_MAX: usize = 64 << 10;
/// The frames of one request. The library would read empty ones without end.
const FRAMES_BYTES_MAX: usize = 8 * MESSAGE_BYTES_MAX;
/// Longest `id` of a request, as JSON. Clients send numbers or UUIDs.
pub(super) const ID_BYTES_MAX: usize = 256;
/// The library clears this much before each read, and keeps it for each connection.
const READ_BUFFER_BYTES: usize = 1024;

/// The requests of a connection. Their responses go to its [`Client`].
pub(super) trait Protocol {
    /// Messages that a client may send in a second, on average.
    const MESSAGES_PER_S: f64;

    /// Returns when the next request may be read.
    async fn on_request(&mut self, request: &str);

    /// The message that carries an event about the connection.
    fn envelope(&self, event: String) -> String;

    /// Returns when all requests have their responses.
    async fn finish(&mut self) {}
}

/// A connection that may be upgraded.
pub(super) struct Admitted {
    draining: watch::Receiver<bool>,
    pub(super) unit: TimeUnit,
}

/// Checks that the instance takes another connection.
pub(super) fn admit(
    app: &App,
    upgrade: WebSocketUpgrade,
    query: &str,
) -> Result<(WebSocketUpgrade, Admitted), (StatusCode, &'static str)> {
    let unavailable = |why| (StatusCode::SERVICE_UNAVAILABLE, why);
    app.for_any(App::fitness).map_err(unavailable)?;
    let unit =
        parameter(query, "timeUnit").map_or(Some(TimeUnit::default()), |it| TimeUnit::named(&it));
    let unit =
        unit.ok_or((StatusCode::BAD_REQUEST, "timeUnit must be MILLISECOND or MICROSECOND"))?;
    let upgrade = upgrade.max_message_size(MESSAGE_BYTES_MAX).max_frame_size(MESSAGE_BYTES_MAX);
    let admitted = Admitted { draining: app.health.draining.subscribe(), unit };
    Ok((upgrade.read_buffer_size(READ_BUFFER_BYTES), admitted))
}

pub(super) fn parameter(query: &str, name: &str) -> Option<String> {
    let mut parameters = form_urlencoded::parse(query.as_bytes());
    parameters.find(|(known, _)| known == name).map(|(_, value)| value.into_owned())
}

/// The `id` of a request as JSON, for its response. `None`: it is too long.
pub(super) fn id_of(request: &Value) -> Option<String> {
    Some(request["id"].to_string()).filter(|id| id.len() <= ID_BYTES_MAX)
}

/// Serves a connection until it ends or is evicted.
pub(super) async fn serve(
    app: &App,
    socket: WebSocket,
    admitted: Admitted,
    client: &Client,
    protocol: impl Protocol,
) {
    client
        .connection
        .run(Box::pin(exchange_messages(app, socket, admitted, client, protocol)))
        .await;
}

async fn exchange_messages<P: Protocol>(
    app: &App,
    mut socket: WebSocket,
    mut admitted: Admitted,
    client: &Client,
    mut protocol: P,
) {
    client.connection.limit_unparsed(FRAMES_BYTES_MAX);
    let begun = Instant::now();
    let mut incoming = begun;
    let mut used = 0.0_f64;
    let mut batch = Vec::new();
    let mut pings = interval(PING_INTERVAL);
    let mut draining = pin!(async { admitted.draining.wait_for(|is_so| *is_so).await.is_ok() });
    let mut is_reading = true;
    loop {
        tokio::select! {
            () = client.wake.notified() => match client.take(&mut batch) {
                Ok(None) => {}
                Ok(Some(deadline)) => {
                    let Ok(Ok(())) = timeout_at(deadline, write(&mut socket, &mut batch)).await else {
                        return;
                    };
                }
                Err(frame) => return close(socket, frame).await,
            },
            _ = pings.tick() => {
                if incoming.elapsed() > SILENCE_MAX {
                    client.close(close_code::POLICY, "no pong");
                } else if begun.elapsed() > LIFE_MAX {
                    client.close(close_code::AWAY, "a connection lasts a day");
                } else if app.reached().all(|it| it.health.staleness().is_some_and(|age| age > STALENESS_MAX)) {
                    client.close(close_code::AGAIN, UNREACHABLE);
                }
                let ping = socket.send(Message::Ping(Default::default()));
                let Ok(Ok(())) = timeout(SILENCE_MAX, ping).await else { return };
            }
            _ = &mut draining, if is_reading => {
                is_reading = false;
                protocol.finish().await;
                let notice = protocol.envelope(client.unit.encode(&Notice::of_shutdown()));
                client.send(notice.into(), Instant::now());
                client.close(close_code::AWAY, "the server is shutting down");
            }
            // After a Close frame, the next call sends the response to it and returns nothing.
            received = socket.recv(), if is_reading => {
                let message = match received {
                    Some(Ok(message)) => message,
                    Some(Err(error)) if is_too_long(&error) => {
                        is_reading = false;
                        protocol.finish().await;
                        client.close(close_code::SIZE, "a message may have at most 64 KiB");
                        continue;
                    }
                    _ => return,
                };
                used = (used - incoming.elapsed().as_secs_f64() * P::MESSAGES_PER_S).max(0.0) + 1.0;
                incoming = Instant::now();
                client.connection.on_parsed();
                if used > 2.0 * P::MESSAGES_PER_S {
                    is_reading = false;
                    client.close(close_code::POLICY, "too many requests");
                } else if let Message::Text(request) = message {
                    protocol.on_request(&request).await;
                } else if let Message::Ping(_) = message {
                    // The library would queue pongs without limit for a client that reads none.
                    let Ok(Ok(())) = timeout(SILENCE_MAX, socket.flush()).await else { return };
                }
            }
        }
    }
}

fn is_too_long(error: &axum::Error) -> bool {
    let cause = std::error::Error::source(error).and_then(|cause| cause.downcast_ref());
    matches!(cause, Some(tungstenite::Error::Capacity(_)))
}

async fn write(socket: &mut WebSocket, batch: &mut Vec<Utf8Bytes>) -> Result<(), axum::Error> {
    for message in batch.drain(..) {
        socket.feed(Message::Text(message)).await?;
    }
    socket.flush().await
}

/// Reads up to the client's Close frame: unread bytes would reset the connection, and the client
/// could lose its last responses.
async fn close(mut socket: WebSocket, frame: CloseFrame) {
    // The library reads nothing after a message that is too long. The client gets the time instead.
    let is_unread = frame.code == close_code::SIZE;
    let handshake = async {
        if socket.send(Message::Close(Some(frame))).await.is_ok() {
            while let Some(Ok(_)) = socket.recv().await {}
            if is_unread {
                std::future::pending::<()>().await;
            }
        }
    };
    let _ = timeout(CLOSE_TIMEOUT, handshake).await; // The connection ends either way.
}
