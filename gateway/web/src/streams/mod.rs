//! WebSocket streams in the dialect of Binance Spot.
//!
//! `/ws/NAME/NAME` sends messages as they are, `/stream?streams=NAME/NAME` with the name of their
//! stream. On both, requests subscribe to more. `names.rs` knows the streams, `payloads.rs` and
//! `depth.rs` write their messages, `hub.rs` knows who gets them. `api.rs` is the WebSocket API.

pub mod api;
pub mod depth;
pub mod hub;
pub mod names;
pub mod payloads;
pub mod requests;

use crate::App;
use crate::accounts::Reported;
use crate::accounts::funds::BalanceChange;
use crate::market::{Exchange, News};
use crate::rest::private;
use axum::extract::ws::{Message, Utf8Bytes, WebSocket, WebSocketUpgrade};
use axum::extract::{Path, RawQuery, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use engine::state::indices::SessionIndex;
use hub::Client;
use names::{Speed, Stream};
use requests::Subscriptions;
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::Receiver;
use tokio::time::{Instant, MissedTickBehavior, interval};

/// The venue asks a silent client whether it is there.
const PING_EVERY: Duration = Duration::from_secs(20);
/// A client that has sent nothing for so long, not even a pong, has gone.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// A connection ends after a day, so that clients learn to connect again.
const LIFE_MAX: Duration = Duration::from_secs(86_400);
/// Requests and pongs that a client may send in a second, on average.
const MESSAGES_PER_S: f64 = 5.0;
/// Longest request.
const MESSAGE_BYTES_MAX: usize = 64 << 10;
/// Interval of the fastest streams.
const FAST: Duration = Duration::from_millis(100);

/// `/ws`, without streams.
pub async fn raw_empty(State(app): State<Arc<App>>, upgrade: WebSocketUpgrade) -> Response {
    connect(app, upgrade, false, String::new())
}

/// `/ws/NAME/NAME`.
pub async fn raw(
    State(app): State<Arc<App>>,
    Path(names): Path<String>,
    upgrade: WebSocketUpgrade,
) -> Response {
    connect(app, upgrade, false, names)
}

/// `/stream?streams=NAME/NAME`.
pub async fn combined(
    State(app): State<Arc<App>>,
    RawQuery(query): RawQuery,
    upgrade: WebSocketUpgrade,
) -> Response {
    let query = query.unwrap_or_default();
    let mut parameters = form_urlencoded::parse(query.as_bytes());
    let names = parameters.find(|(name, _)| name == "streams").map(|(_, names)| names.into_owned());
    connect(app, upgrade, true, names.unwrap_or_default())
}

fn connect(app: Arc<App>, upgrade: WebSocketUpgrade, is_combined: bool, names: String) -> Response {
    let upgrade = upgrade.max_message_size(MESSAGE_BYTES_MAX);
    let Some(place) = app.hub.place().filter(|_| app.is_current()) else {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    };
    upgrade.on_upgrade(move |socket| async move {
        let (client, messages) = Client::new(is_combined);
        let mut subscriptions = Subscriptions::new(app, client);
        // Clients that only send requests later put anything here.
        names.split('/').for_each(|name| {
            let _ = subscriptions.add(name);
        });
        // Also while a message to it is under way: it may never take that one.
        let client = subscriptions.client();
        tokio::select! {
            () = serve(socket, messages, MESSAGES_PER_S, |text| Some(subscriptions.answer(text))) => {}
            () = client.is_slow.notified() => {}
        }
        drop(place);
    })
}

/// Serves a connection until it ends. `answer` answers a request now, or later by a message.
async fn serve(
    mut socket: WebSocket,
    mut messages: Receiver<Utf8Bytes>,
    per_s: f64,
    mut answer: impl FnMut(&str) -> Option<Value>,
) {
    let begun = Instant::now();
    let (mut heard, mut ping, mut used) = (begun, interval(PING_EVERY), 0.0_f64);
    loop {
        let sent = tokio::select! {
            Some(message) = messages.recv() => socket.send(Message::Text(message)).await,
            _ = ping.tick() => {
                if heard.elapsed() > SILENCE_MAX || begun.elapsed() > LIFE_MAX {
                    return;
                }
                socket.send(Message::Ping(Default::default())).await
            }
            received = socket.recv() => {
                let Some(Ok(message)) = received else { return };
                used = (used - heard.elapsed().as_secs_f64() * per_s).max(0.0) + 1.0;
                heard = Instant::now();
                if used > 2.0 * per_s {
                    return;
                }
                match message {
                    Message::Text(request) => match answer(&request) {
                        Some(answer) => socket.send(Message::Text(answer.to_string().into())).await,
                        None => Ok(()),
                    },
                    Message::Close(_) => return,
                    _ => Ok(()),
                }
            }
        };
        if sent.is_err() {
            return;
        }
    }
}

/// Sends what a batch has changed. Called by the thread that follows the log.
pub(crate) fn publish(app: &App, exchange: &Exchange, news: &News) {
    publish_accounts(app, exchange, &news.accounts.reported);
    publish_balances(app, exchange, &news.accounts.balances);
    for (session, markets) in &news.accounts.changed {
        let session = SessionIndex(*session);
        if app.hub.has(Stream::User(session)) {
            let markets: Vec<usize> = markets.iter().copied().collect();
            let message = private::payloads::position(exchange, session, &markets);
            app.hub.publish(Stream::User(session), &message.to_string());
        }
    }
    publish_news(app, exchange, news);
}

/// Reports each ledger entry, and then the resulting balances.
fn publish_balances(app: &App, exchange: &Exchange, changes: &[BalanceChange]) {
    let mut changed = BTreeSet::new();
    for change in changes.iter().filter(|change| app.hub.has(Stream::User(change.session))) {
        changed.insert((change.session, change.asset));
        if let Some(message) = private::payloads::balance_update(exchange, change) {
            app.hub.publish(Stream::User(change.session), &message.to_string());
        }
    }
    for (session, asset) in changed {
        let message = private::payloads::asset_position(exchange, session, asset);
        app.hub.publish(Stream::User(session), &message.to_string());
    }
}

/// Sends the market data among the news.
pub fn publish_news(app: &App, exchange: &Exchange, news: &News) {
    // Subscribers would take its prices for those of the instrument that now has its name.
    for at in &news.renamed {
        app.hub.disconnect_subscribers(*at);
    }
    for at in &news.books {
        if app.hub.has(Stream::BookTicker(*at)) {
            let message = payloads::of_best(exchange, *at).to_string();
            app.hub.publish(Stream::BookTicker(*at), &message);
        }
    }
    for of_market in news.trades.chunk_by(|(one, _), (next, _)| one == next) {
        let at = &of_market[0].0;
        let name = &exchange.markets()[*at].name;
        if app.hub.has(Stream::Trade(*at)) {
            for (_, trade) in of_market {
                let message = payloads::of_trade(name, trade).to_string();
                app.hub.publish(Stream::Trade(*at), &message);
            }
        }
    }
    for (at, sum) in &news.aggregates {
        if app.hub.has(Stream::AggregateTrade(*at)) {
            let message = payloads::of_aggregate(&exchange.markets()[*at].name, sum).to_string();
            app.hub.publish(Stream::AggregateTrade(*at), &message);
        }
    }
}

/// Tells the owners of orders what a batch has done to them.
pub fn publish_accounts(app: &App, exchange: &Exchange, reported: &[Reported]) {
    for (session, report, order) in reported {
        if !app.hub.has(Stream::User(*session)) {
            continue;
        }
        if let Some(message) = private::payloads::execution_report(exchange, report, order) {
            app.hub.publish(Stream::User(*session), &message.to_string());
        }
    }
}

/// Sends the streams that have an interval.
pub async fn publish_regularly(app: Arc<App>) {
    let mut ticks = interval(FAST);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    for tick in 0_u64.. {
        ticks.tick().await;
        let is_second = tick.is_multiple_of(10);
        let exchange = app.exchange();
        let wanted = app.hub.streams();
        let mut messages = app.depths.next(&exchange, Speed::Fast, &wanted);
        if is_second {
            messages.extend(app.depths.next(&exchange, Speed::Second, &wanted));
        }
        let is_due =
            |stream: &&Stream| is_second || matches!(stream, Stream::Levels(.., Speed::Fast));
        let of_state = wanted.iter().filter(is_due);
        messages.extend(of_state.filter_map(|s| Some((*s, payloads::of_state(&exchange, *s)?))));
        drop(exchange);
        messages
            .iter()
            .for_each(|(stream, message)| app.hub.publish(*stream, &message.to_string()));
    }
}
