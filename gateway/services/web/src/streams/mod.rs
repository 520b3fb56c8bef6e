//! WebSocket streams in the dialect of Binance Spot. This file decides when messages are sent.
//!
//! | | |
//! | --- | --- |
//! | `socket.rs`, `client.rs` | one connection, and its outgoing messages |
//! | `requests.rs`, `names.rs` | subscriptions to market data at `/ws` and `/stream` |
//! | `api.rs`, `responses.rs` | the WebSocket API |
//! | `user_subscription.rs` | a subscription to user data |
//! | `hub.rs`, `topics.rs` | who gets a stream, and what they have been sent |
//! | `payloads.rs`, `instruments.rs`, `user.rs` | messages about the market, its instruments, and a client |

pub mod api;
mod client;
pub mod hub;
mod instruments;
pub mod names;
pub mod payloads;
pub mod requests;
mod responses;
mod socket;
mod topics;
pub(crate) mod user;
mod user_subscription;

use crate::App;
use crate::market::{Exchange, News};
use crate::rest::tickers::BestPrices;
use names::{Speed, Stream};
use payloads::{AggregateEvent, BookEvent, Event, TradeEvent};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, interval};

pub use requests::{combined, raw, raw_empty};
pub use user::publish_accounts;
pub(crate) use user_subscription::WaitingUsers;

/// Interval of the fastest streams.
const FAST: Duration = Duration::from_millis(100);

/// Notes which levels a batch has touched. Must be called before the state is unlocked, so that no
/// depth message covers a sequence without its levels.
pub(crate) fn note_changes(app: &App, exchange: &Exchange, news: &News) {
    if news.has_listings && app.is_current() {
        app.hub.on_listings(exchange);
    }
    for levels in news.levels.chunk_by(|one, next| one.0 == next.0) {
        let mut topics = app.hub.topics();
        for speed in [Speed::Fast, Speed::Second] {
            if let Some(topic) = topics.get_mut(&Stream::Depth(levels[0].0, speed)) {
                levels.iter().for_each(|(_, side, price)| topic.progress.touch(*side, *price));
            }
        }
    }
}

/// Starts the subscriptions that have waited for this partition to be reached.
pub(crate) fn start_waiting(app: &App, exchange: &Exchange) {
    app.hub.on_listings(exchange);
    app.waiting_users.admit(app, exchange);
}

/// Sends what a batch has changed. Called by `following.rs`.
pub(crate) fn publish(app: &App, exchange: &Exchange, news: &News) {
    user::publish(app, exchange, &news.accounts);
    instruments::publish(app, exchange, news);
    publish_news(app, exchange, news);
}

/// Sends the market data among the news.
pub(crate) fn publish_news(app: &App, exchange: &Exchange, news: &News) {
    // Subscribers would take its prices for those of the instrument that now has its name.
    for at in &news.renamed {
        app.hub.disconnect_subscribers(*at, "an instrument was renamed; reload exchangeInfo");
    }
    // Their depth numbers continue in another log, so they need a new snapshot.
    for at in &news.departed {
        app.hub.disconnect_subscribers(*at, "an instrument has moved; subscribe again");
    }
    for at in &news.books {
        let changed = app.hub.topics().get_mut(&Stream::BookTicker(*at)).and_then(|topic| {
            let best = BestPrices::of(exchange, *at);
            topic.progress.is_new_best(&best).then(|| (topic.audience.clone(), best))
        });
        if let Some((to, best)) = changed {
            to.send(&BookEvent::of(exchange, *at, best));
        }
    }
    let name = |at: &usize| &exchange.markets()[*at].name;
    for trades in news.trades.chunk_by(|(one, _), (next, _)| one == next) {
        if let Some(to) = app.hub.audience(Stream::Trade(trades[0].0)) {
            trades.iter().for_each(|(at, trade)| to.send(&TradeEvent::of(name(at), trade)));
        }
    }
    for (at, sum) in &news.aggregates {
        if let Some(to) = app.hub.audience(Stream::AggregateTrade(*at)) {
            to.send(&AggregateEvent::of(name(at), sum));
        }
    }
}

/// Sends the streams that have an interval.
pub(crate) async fn publish_regularly(app: Arc<App>) {
    let mut ticks = interval(FAST);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut closed_at = Instant::now();
    for count in 0_u64.. {
        ticks.tick().await;
        // A client that reconnects keeps its streams of other partitions for as long again.
        let is_lost = app.health.staleness().is_some_and(|age| age > socket::STALENESS_MAX);
        if is_lost && closed_at.elapsed() > socket::STALENESS_MAX {
            app.hub.disconnect_all_instruments(socket::UNREACHABLE);
            closed_at = Instant::now();
        }
        if app.hub.topics().is_empty() && app.waiting_users.is_empty() {
            continue;
        }
        // Not on a worker thread: the subscribers' tasks run while the others are being served.
        tokio::task::block_in_place(|| on_tick(&app, count.is_multiple_of(10)));
    }
}

fn on_tick(app: &App, is_second: bool) {
    if !app.is_current() {
        return;
    }
    let exchange = app.exchange();
    app.waiting_users.admit(app, &exchange);
    let is_stale = app.health.staleness().is_some();
    let mut due = Vec::new();
    let mut of_state = Vec::new();
    for (stream, topic) in app.hub.topics().iter_mut() {
        let events = topic.progress.on_tick(&exchange, *stream, is_second);
        due.extend(events.into_iter().map(|event| (topic.audience.clone(), event)));
        if !is_stale && (is_second || matches!(stream, Stream::Levels(.., Speed::Fast))) {
            of_state.push((topic.audience.clone(), *stream));
        }
    }
    due.extend(
        of_state.into_iter().filter_map(|(to, it)| Some((to, Event::of_state(&exchange, it)?))),
    );
    drop(exchange);
    due.iter().for_each(|(to, event)| to.send(event));
}
