//! Completes a state that began at a snapshot: the earlier part of tickers and open candles, and
//! what the engine does not store about open orders.
//!
//! Both are loaded again when needed: after a bust of an earlier trade, and when a session with
//! open orders gets its first key.

use super::{Gap, Unavailable};
use crate::App;
use crate::history::past::Past;
use std::sync::Arc;
use std::time::Duration;
use sys::timeouts::with_slack;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
const PROBE_INTERVAL: Duration = Duration::from_secs(60);
/// How long a request waits for the reload after a bust.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs until the process ends.
pub(crate) async fn run(app: Arc<App>, past: Arc<Past>) {
    while !app.is_current() {
        sleep(POLL_INTERVAL).await;
    }
    tokio::spawn(probe(Arc::clone(&past)));
    loop {
        let result = load(&app, &past).await;
        if result.is_ok() {
            app.health.set_seeded();
        }
        let previous = app.health.set_records_failure(result.err());
        if result == Err(Unavailable::Lagging) && previous != result.err() {
            tracing::warn!(
                "--records: waiting for portcullis-records to reach this instance's state"
            );
        }
        match result {
            Ok(()) => app.health.seed_is_needed.notified().await,
            Err(_) => sleep(RETRY_INTERVAL).await,
        }
    }
}

/// An instance that has the whole log may not query the records for days. It would not notice a wrong
/// database, nor one that has been created or repaired since.
async fn probe(past: Arc<Past>) {
    loop {
        let _ = past.read_unhurried(0, |_| Ok(())).await;
        let due = Instant::now() + PROBE_INTERVAL;
        sleep(RETRY_INTERVAL).await;
        while past.failure().is_none() && Instant::now() < due {
            sleep(RETRY_INTERVAL).await;
        }
    }
}

/// Waits until the tickers and candles of these instruments reflect every bust.
pub(crate) async fn await_busts(app: &App, markets: &[usize]) -> Result<(), Unavailable> {
    let deadline = Instant::now() + with_slack(RELOAD_TIMEOUT);
    let is_outdated = || {
        let exchange = app.exchange();
        markets.iter().any(|at| exchange.markets()[*at].candles.is_outdated())
    };
    while is_outdated() {
        let failure = app.health.records_failure();
        if failure.is_some() || Instant::now() > deadline {
            return Err(failure.unwrap_or(Unavailable::Loading));
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

async fn load(app: &App, past: &Arc<Past>) -> Result<(), Unavailable> {
    let (markets, orders) = {
        let exchange = app.exchange();
        (exchange.unseeded_markets(), exchange.unseeded_orders())
    };
    if let Some((gap @ Gap { seq, .. }, markets)) = markets {
        let earlier =
            past.read_unhurried(seq, move |records| records.earlier(gap, &markets)).await?;
        app.exchange_mut().seed_markets(seq, earlier);
    }
    if let Some((seq, orders)) = orders {
        let count = orders.len();
        let found = past.read_unhurried(seq, move |records| records.restored(&orders)).await?;
        app.exchange_mut().seed_orders(count, found);
    }
    Ok(())
}
