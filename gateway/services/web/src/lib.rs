//! `portcullis-web`: the exchange over HTTP and WebSocket, in the dialect of Binance Spot.
//!
//! The process follows the venue's log with an engine of its own, so it has every book, order and
//! balance in memory and asks the venue only to execute orders. Any number of instances can run
//! side by side.
//!
//! | | |
//! | --- | --- |
//! | `connections.rs` | accepts clients, with `tls.rs` and `proxies.rs` |
//! | `admission/`, `dispatch.rs` | shares the instance among its clients |
//! | `health.rs`, `monitoring/` | whether the state is fit to be served; metrics and the request log |
//! | `partitions.rs` | joins the partitions of a venue |
//! | `following.rs` | applies the log |
//! | `market/` | the state: the engine, and what its events add up to |
//! | `history/`, `gap.rs` | joins the state with the records |
//! | `accounts/` | API keys, the way of an order to the venue, orders and trades of each client |
//! | `rest/` | requests and responses, written with `json.rs` |
//! | `streams/` | WebSocket |
//! | `admin_api/` | the admin API, relayed to the venue |
//! | `page/` | the page at `/` |
//!
//! **Signed requests.** Web instances share request tags, their own rejections and their claims to
//! a cancel-all as `WebNotice` commands in the log. The first entry for a request counts
//! (`accounts/notices.rs`).
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod accounts;
mod admin_api;
mod admission;
mod connections;
pub mod decimal;
mod dispatch;
mod following;
#[cfg(any(test, feature = "simulation"))]
pub mod fuzzing;
mod gap;
mod health;
mod history;
mod json;
pub mod market;
mod monitoring;
pub mod page;
mod partitions;
mod proxies;
pub mod rest;
pub mod sandbox;
mod sites;
pub mod streams;
mod tls;

use accounts::Accounts;
use accounts::entry::{Entry, Queue};
use accounts::keyring::Keyring;
use accounts::keys::{Keys, Venue};
use accounts::orders::Retention;
use accounts::rate_shares::RateShares;
use admin::secrets::SecretsKey;
use admin_api::AdminApi;
use admission::{Admission, Payer};
use anyhow::{Context, ensure};
use health::Health;
use history::Unavailable;
pub use history::past::Past;
use ipnet::IpNet;
use market::Exchange;
use monitoring::{Monitoring, RequestLog};
use proxies::Proxies;
use rest::Limits;
use rest::private::AHEAD_MS;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::AtomicI64;
use std::sync::{
    Arc, Mutex, MutexGuard, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard,
};
use std::time::{SystemTime, UNIX_EPOCH};
use storage::log_stream::Source;
use streams::WaitingUsers;
use streams::hub::Hub;
use tokio::signal::unix::{SignalKind, signal};

/// Optional settings of [`serve`].
#[derive(Default)]
pub struct Settings {
    /// Serves the admin API here, and not at the public address.
    pub admin_listen: Option<SocketAddr>,
    /// Place of the key that decrypts the secrets of the catalog's API keys.
    pub secrets_key: Option<String>,
}

/// How [`serve`] treats clients.
#[non_exhaustive]
pub struct ClientSettings {
    /// PEM files of the certificate chain and its private key. With them, all listeners use TLS.
    pub tls: Option<[PathBuf; 2]>,
    /// Networks of the proxies whose `X-Forwarded-For` is believed.
    pub trusted_proxies: Vec<IpNet>,
    /// Weight that an API key or an address may use in a minute.
    pub weight_max: u32,
    /// How much of their history stays in memory.
    pub retention: Retention,
    /// Whether `session.logon` with an HMAC key permits unsigned orders and cancels.
    pub hmac_logon_trades: bool,
    /// Connections of HTTP and WebSocket, on all listeners together.
    pub connections_max: usize,
    /// Bytes that they may hold; `None`: a quarter of the memory that is available at the start.
    pub buffer_bytes_max: Option<usize>,
    /// The file that gets a line for each request.
    pub request_log: Option<PathBuf>,
    /// Number and log streams of each further partition.
    pub partitions: Vec<(u8, Vec<String>)>,
}

impl Default for ClientSettings {
    fn default() -> Self {
        Self {
            tls: None,
            trusted_proxies: Vec::new(),
            weight_max: rest::WEIGHT_MAX,
            retention: Retention::default(),
            hmac_logon_trades: false,
            connections_max: 30_000,
            buffer_bytes_max: None,
            request_log: None,
            partitions: Vec::new(),
        }
    }
}

/// What all requests to one partition share.
pub struct App {
    /// Of the partition. An instance that follows only one calls it 1.
    number: u8,
    /// They refer to each other, and last as long as the process.
    partitions: Arc<OnceLock<Vec<Arc<App>>>>,
    exchange: RwLock<Exchange>,
    admin: AdminApi,
    admission: Arc<Admission>,
    monitoring: Arc<Monitoring>,
    hub: Hub,
    kept: rest::KeptResponses,
    waiting_users: WaitingUsers,
    limits: Arc<Limits<Payer>>,
    weight_max: u32,
    hmac_logon_trades: bool,
    proxies: Proxies,
    trading: Option<Trading>,
    /// What was before this process remembers, if there are records.
    past: Option<Arc<Past>>,
    health: Health,
}

/// What clients with API keys need.
pub struct Trading {
    keys: Arc<Keyring>,
    /// As configured at startup.
    venue: Venue,
    entry: Entry,
    /// Orders that each key has entered.
    orders: Arc<Limits<String>>,
    /// Rejections of each key that this gateway has written to the log.
    rejections: Limits<String>,
    /// Until this time, in milliseconds since 1970, orders leave the venue's rate limit to cancels.
    cancels_first_until: AtomicI64,
    rate_shares: Mutex<RateShares>,
}

impl Trading {
    fn new(
        partition: u8,
        file: &Arc<Keys>,
        secrets_key: Option<&str>,
        orders: Arc<Limits<String>>,
    ) -> anyhow::Result<(Self, Queue)> {
        let venue = file.venue_of(partition).with_context(|| {
            format!(
                "--accounts has no FIX address of partition {partition}\n  fix: add [[partition]] \
                 with number = {partition} and hosts"
            )
        })?;
        let secrets = secrets_key.map(SecretsKey::read).transpose().context("--secrets-key")?;
        let keys = Arc::new(Keyring::new(Arc::clone(file), secrets));
        let (entry, queue) = Entry::new();
        let rejections = Limits::of_ten_seconds();
        let cancels_first_until = AtomicI64::new(0);
        let rate_shares = Mutex::new(RateShares::new(std::time::Instant::now()));
        let trading =
            Self { keys, venue, entry, orders, rejections, cancels_first_until, rate_shares };
        Ok((trading, queue))
    }

    fn rate_shares(&self) -> MutexGuard<'_, RateShares> {
        self.rate_shares.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl App {
    /// One for each partition. Without keys there is market data only.
    fn for_partitions(
        sources: &[(u8, Source)],
        keys: Option<(Arc<Keys>, Option<&str>)>,
        past: Option<&Past>,
        clients: ClientSettings,
    ) -> anyhow::Result<Vec<(Arc<Self>, Option<Queue>)>> {
        let available = sys::memory::available_bytes().min(sys::memory::address_space_left());
        let buffer_bytes_max = clients.buffer_bytes_max.unwrap_or((available / 4) as usize);
        let connections_max = connections::possible(clients.connections_max);
        let admission = Arc::new(Admission::new(connections_max, buffer_bytes_max));
        let request_log = clients.request_log.map(RequestLog::open).transpose()?;
        let monitoring = Arc::new(Monitoring::new(request_log));
        let limits = Arc::new(Limits::of_minute());
        let orders = Arc::new(Limits::of_ten_seconds());
        let partitions = Arc::new(OnceLock::new());
        let stays = market::moves::Stays::default();
        let draining = tokio::sync::watch::Sender::default();
        let open = |(number, source): &(u8, Source)| {
            let trading = keys.as_ref().map(|(file, secrets_key)| {
                Trading::new(*number, file, *secrets_key, Arc::clone(&orders))
            });
            let (trading, queue) = trading.transpose()?.unzip();
            let accounts =
                trading.as_ref().map(|it| Accounts::with_keyring(&it.keys, clients.retention));
            let siblings = sources.iter().map(|(other, _)| *other).filter(|other| other != number);
            let exchange = Exchange::new(accounts.unwrap_or_default())
                .beside(siblings.collect(), stays.clone());
            let app = Self {
                number: *number,
                partitions: Arc::clone(&partitions),
                exchange: RwLock::new(exchange),
                admin: AdminApi::new(source.clone()),
                admission: Arc::clone(&admission),
                monitoring: Arc::clone(&monitoring),
                hub: Hub::default(),
                kept: rest::KeptResponses::default(),
                waiting_users: WaitingUsers::default(),
                weight_max: clients.weight_max,
                hmac_logon_trades: clients.hmac_logon_trades,
                proxies: Proxies(clients.trusted_proxies.clone()),
                limits: Arc::clone(&limits),
                trading,
                past: past.map(|past| Arc::new(past.of_partition(*number))),
                health: Health::new(draining.clone()),
            };
            Ok((Arc::new(app), queue))
        };
        let all = sources.iter().map(open).collect::<anyhow::Result<Vec<_>>>()?;
        partitions.get_or_init(|| all.iter().map(|(app, _)| Arc::clone(app)).collect());
        Ok(all)
    }

    /// The state has reached the end of the log once. Before, it would be a response from the past.
    fn is_current(&self) -> bool {
        self.health.has_been_current()
    }

    /// It also has what it needs from the records.
    fn is_complete(&self) -> bool {
        self.is_current() && (self.past.is_none() || self.health.is_seeded())
    }

    /// Whether the state is current and complete; otherwise why not.
    fn fitness(&self) -> Result<(), &'static str> {
        self.health.following()?;
        match self.health.records_failure() {
            _ if self.is_complete() => Ok(()),
            Some(Unavailable::Unreachable) => Err("the records database cannot be read"),
            Some(Unavailable::Lagging) => Err("the records database is behind the venue"),
            _ => Err("this instance is loading history from the records database"),
        }
    }

    /// Whether this partition takes orders; otherwise why not.
    fn readiness(&self) -> Result<(), &'static str> {
        self.fitness()?;
        // A failover must not take all instances out of the load balancer.
        let is_cut_off = |entry: &Entry| !entry.is_ready() && !entry.is_failing_over();
        if self.trading.as_ref().is_some_and(|trading| is_cut_off(&trading.entry)) {
            return Err("this instance is not logged on to the venue for order entry");
        }
        // Until then, a request that is signed now might have been executed before the snapshot.
        if now_ms() <= self.exchange().outcomes_from() + AHEAD_MS {
            return Err("this instance has just started from a snapshot");
        }
        Ok(())
    }

    fn is_ready(&self) -> bool {
        self.venue_readiness().is_ok()
    }

    fn exchange(&self) -> RwLockReadGuard<'_, Exchange> {
        self.exchange.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn exchange_mut(&self) -> RwLockWriteGuard<'_, Exchange> {
        self.exchange.write().unwrap_or_else(PoisonError::into_inner)
    }

    /// Wakes `history/seed.rs`. Called after each change of the state.
    pub(crate) fn request_seed_if_needed(&self, exchange: &Exchange) {
        if exchange.needs_seed() {
            self.health.seed_is_needed.notify_one();
        }
    }
}

/// Milliseconds since 1970.
fn now_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64)
}

/// The current time of market data, in milliseconds since 1970.
fn market_now_ms() -> i64 {
    sandbox::log_time_ms().unwrap_or_else(now_ms)
}

/// Follows the venue, and serves clients at `address` until a signal stops the process.
///
/// # Errors
/// An address cannot be used, or the secrets key or the certificate cannot be read.
pub fn serve(
    source: Source,
    address: SocketAddr,
    keys: Option<Keys>,
    past: Option<Past>,
    (settings, mut clients): (Settings, ClientSettings),
) -> anyhow::Result<()> {
    let Settings { admin_listen, secrets_key } = settings;
    let tls = clients.tls.take().map(tls::Tls::load).transpose()?;
    secrets_key.as_deref().map(SecretsKey::read).transpose().context("--secrets-key")?;
    let further = std::mem::take(&mut clients.partitions).into_iter();
    let further = further.map(|(number, hosts)| (number, Source { hosts, ..source.clone() }));
    let mut sources = Vec::from_iter([(1, source.clone())].into_iter().chain(further));
    sources.sort_by_key(|(number, _)| *number);
    ensure!(
        sources.windows(2).all(|two| two[0].0 < two[1].0),
        "--partition: a number is used twice"
    );
    let unfollowed =
        keys.iter().flat_map(Keys::partitions).find(|it| sources.iter().all(|(n, _)| n != it));
    if let Some(number) = unfollowed {
        anyhow::bail!(
            "--accounts has partition {number}\n  fix: add --partition {number}=HOST:PORT"
        );
    }
    let keys = keys.map(|keys| (Arc::new(keys), secrets_key.as_deref()));
    if !admin_listen.unwrap_or(address).ip().is_loopback() || !clients.trusted_proxies.is_empty() {
        page::offer_token_under_any_name();
    }
    if !address.ip().to_canonical().is_loopback() || !clients.trusted_proxies.is_empty() {
        accounts::samples::set_public();
    }
    if let Some((keys, _)) = &keys {
        keys.samples.report();
    }
    let apps = App::for_partitions(&sources, keys, past.as_ref(), clients)?;
    let app = Arc::clone(&apps[0].0);
    let runtime = tokio::runtime::Runtime::new()?;
    for ((app, queue), (_, source)) in apps.into_iter().zip(sources) {
        let _inside = runtime.enter();
        start_partition(app, source, queue, secrets_key.clone())?;
    }
    sandbox::attach(&app.admission.pool);
    let served = runtime.block_on(connections::serve(app, &source, address, admin_listen, tls));
    // Calls to a venue that does not respond must not delay the exit. A shutdown would make a task
    // panic that returns from such a call and then uses a timer.
    std::mem::forget(runtime);
    served
}

/// Starts the thread and the tasks of one partition.
fn start_partition(
    app: Arc<App>,
    source: Source,
    queue: Option<Queue>,
    secrets_key: Option<String>,
) -> std::io::Result<()> {
    following::start(Arc::clone(&app), source)?;
    let reloading = Arc::clone(&app);
    let hangups = signal(SignalKind::hangup())?;
    tokio::spawn(async move {
        accounts::reload::watch(&reloading, secrets_key.as_deref(), hangups).await;
    });
    tokio::spawn(streams::publish_regularly(Arc::clone(&app)));
    if let Some(past) = &app.past {
        tokio::spawn(history::seed::run(Arc::clone(&app), Arc::clone(past)));
    }
    tokio::spawn(async move {
        if let Some((trading, queue)) = app.trading.as_ref().zip(queue) {
            let password = || trading.keys.file().read_password();
            let diagnose =
                || accounts::diagnosis::of_logon(app.exchange().engine(), &trading.venue);
            trading.entry.run(&trading.venue, queue, password, diagnose).await;
        }
    });
    Ok(())
}
