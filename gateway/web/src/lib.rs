//! `portcullis-web`: the exchange over HTTP and WebSocket, in the dialect of Binance Spot.
//!
//! The process follows the venue's log with an engine of its own, so it has every book, order and
//! balance in memory and asks the venue only to execute orders. Any number of instances can run
//! side by side.
//!
//! | | |
//! | --- | --- |
//! | `connections.rs` | accepts clients |
//! | `market/` | the state: the engine, and what its events add up to |
//! | `accounts/` | API keys, the way of an order to the venue, orders and trades of each client |
//! | `rest/` | requests and answers |
//! | `streams/` | WebSocket |
//! | `admin_api/` | the admin API, relayed to the venue |
//! | `page/` | the page at `/` |
#![forbid(unsafe_code)]

pub mod accounts;
mod admin_api;
mod connections;
pub mod decimal;
pub mod market;
pub mod page;
pub mod rest;
pub mod streams;

use accounts::Accounts;
use accounts::entry::{Entry, Queue};
use accounts::keyring::Keyring;
use accounts::keys::{Keys, Venue};
use admin::secrets::SecretsKey;
use admin_api::AdminApi;
use anyhow::Context;
use market::Exchange;
use market::past::Past;
use rest::Limits;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use storage::log_stream::batches::{Batches, Next};
use storage::log_stream::{Refusal, Source, StartAt, StreamError};
use streams::depth::Depths;
use streams::hub::Hub;
use sys::host::start_again;
use tokio::signal::unix::{SignalKind, signal};

/// Commands that a state may lack when it begins to answer.
const LAG_MAX: u64 = 64;

/// Optional settings of [`run_with`].
#[derive(Default)]
pub struct Settings {
    /// Serves the admin API here, and not at the public address.
    pub admin_listen: Option<SocketAddr>,
    /// Place of the key that decrypts the secrets of the catalog's API keys.
    pub secrets_key: Option<String>,
}

/// What all requests share.
pub struct App {
    exchange: RwLock<Exchange>,
    admin: AdminApi,
    hub: Hub,
    depths: Depths,
    limits: Limits<IpAddr>,
    trading: Option<Trading>,
    /// What was before this process remembers, if there are records.
    past: Option<Arc<Past>>,
    /// The state has reached the end of the log. Before, it would be an answer from the past.
    is_current: AtomicBool,
}

/// What clients with API keys need.
pub struct Trading {
    keys: Arc<Keyring>,
    /// As configured at startup.
    venue: Venue,
    entry: Entry,
    /// Orders that each key has entered.
    orders: Limits<String>,
}

impl App {
    /// Without keys there is market data only.
    fn new(
        source: Source,
        keys: Option<Arc<Keyring>>,
        past: Option<Past>,
    ) -> (Self, Option<Queue>) {
        let accounts = keys.as_ref().map(Accounts::with_keyring).unwrap_or_default();
        let (trading, queue) = keys
            .map(|keys| {
                let (entry, queue) = Entry::new();
                let venue = keys.file().venue.clone();
                (Trading { keys, venue, entry, orders: Limits::of_ten_seconds() }, queue)
            })
            .unzip();
        let app = Self {
            exchange: RwLock::new(Exchange::new(accounts)),
            admin: AdminApi::new(source),
            hub: Hub::default(),
            depths: Depths::default(),
            limits: Limits::of_minute(),
            trading,
            past: past.map(Arc::new),
            is_current: AtomicBool::new(false),
        };
        (app, queue)
    }

    fn is_current(&self) -> bool {
        self.is_current.load(Ordering::Relaxed)
    }

    /// Whether clients should be sent here.
    fn is_ready(&self) -> bool {
        let takes_orders = self.trading.as_ref().is_none_or(|trading| trading.entry.is_ready());
        takes_orders && self.is_current()
    }

    fn exchange(&self) -> RwLockReadGuard<'_, Exchange> {
        self.exchange.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn exchange_mut(&self) -> RwLockWriteGuard<'_, Exchange> {
        self.exchange.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Milliseconds since 1970.
fn now_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64)
}

/// Follows the venue, and serves clients at `address` until a signal stops the process.
///
/// # Errors
/// The address cannot be used.
pub fn run(
    source: Source,
    address: SocketAddr,
    keys: Option<Keys>,
    past: Option<Past>,
) -> anyhow::Result<()> {
    run_with(source, address, keys, past, Settings::default())
}

/// [`run`] with further settings.
///
/// # Errors
/// An address cannot be used, or the secrets key cannot be read.
pub fn run_with(
    source: Source,
    address: SocketAddr,
    keys: Option<Keys>,
    past: Option<Past>,
    settings: Settings,
) -> anyhow::Result<()> {
    let Settings { admin_listen, secrets_key } = settings;
    let secrets =
        secrets_key.as_deref().map(SecretsKey::read).transpose().context("--secrets-key")?;
    let keys = keys.map(|keys| Arc::new(Keyring::new(keys, secrets)));
    let (app, queue) = App::new(source.clone(), keys, past);
    let app = Arc::new(app);
    let following = Arc::clone(&app);
    std::thread::Builder::new().name("log".into()).spawn(move || {
        if let Err(error) = follow(&following, source) {
            eprintln!("portcullis-web: {error}");
            std::process::exit(1);
        }
    })?;
    let runtime = tokio::runtime::Runtime::new()?;
    let hangups = runtime.block_on(async { signal(SignalKind::hangup()) })?;
    let reloading = Arc::clone(&app);
    runtime.spawn(async move {
        accounts::reload::watch(&reloading, secrets_key.as_deref(), hangups).await;
    });
    if let Some(queue) = queue {
        let app = Arc::clone(&app);
        runtime.spawn(async move {
            if let Some(trading) = &app.trading {
                let password = || trading.keys.file().read_password();
                trading.entry.run_with_password(&trading.venue, queue, password).await;
            }
        });
    }
    let served = runtime.block_on(connections::serve(app, address, admin_listen));
    // Calls to a venue that does not respond must not delay the exit.
    runtime.shutdown_background();
    served
}

/// Keeps the state current.
fn follow(app: &App, source: Source) -> Result<(), StreamError> {
    // From the beginning, if the venue still has it: then candles and trades are complete.
    let mut batches = Batches::new(source.clone(), StartAt::Before { seq: 1 });
    loop {
        let mut news = None;
        let next = batches.next(Duration::from_millis(200), |next| {
            if matches!(next, Next::Begin(_)) && app.exchange().engine().is_some() {
                // Nothing that was derived from the log before holds, nor what clients have.
                tracing::warn!(
                    "the venue has another log, or this process was away too long. Starting again"
                );
                start_again();
            }
            let mut exchange = app.exchange_mut();
            exchange.collect_answers(app.trading.as_ref().is_some_and(|t| t.entry.has_in_flight()));
            // The lock is held for the whole batch, so no request sees half a command.
            news = Some(exchange.take_in_chunks(next, |exchange, news| {
                if let Some(part) = news.take_part() {
                    streams::publish(app, exchange, &part);
                }
            }));
            if let Some(engine) = exchange.engine() {
                app.admin.follow(engine);
            }
        });
        match next {
            Err(StreamError::Refused { refusal: Refusal::Behind, .. })
                if app.exchange().engine().is_none() =>
            {
                batches = Batches::new(source.clone(), StartAt::Newest);
            }
            other => other.map(|_| ())?,
        }
        if !app.is_current() && batches.lag().is_some_and(|lag| lag <= LAG_MAX) {
            app.is_current.store(true, Ordering::Relaxed);
        }
        if let Some(mut news) = news {
            if let Some(trading) = &app.trading {
                trading.entry.on_logged(std::mem::take(&mut news.accounts.logged));
            }
            streams::publish(app, &app.exchange(), &news);
        }
    }
}
