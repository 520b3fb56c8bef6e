//! Starts the FIX market data gateway from its configuration.

use acceptors::auth::{AuthClient, Checker, SecretsSender, auth_ways};
use acceptors::fix_market_data::remote::FeedEntrance;
use acceptors::fix_market_data::{FixFeed, Packets, Stop, transport_limits};
use acceptors::reference::Reference;
use anyhow::{Context, anyhow};
use config::Config;
use feed::tap::{TapIn, tap};
use net::TransportKind;
use net::stream::proxied::behind_proxies;
use net::stream::tls::TlsTransport;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::thread::JoinHandle;
use sys::Doorbell;
use sys::threads::clock::SteadyClock;
use sys::threads::thread::spawn;
use sys::timeouts::with_slack_ns;

/// Packets that may wait for the thread, which polls every millisecond.
const TAP_PACKETS: usize = 4096;
/// Time that clients have to respond to the Logout of a planned stop.
const STOP_GRACE_NS: u64 = 2_000_000_000;

/// The gateway listens, but does not serve yet.
pub struct Opened {
    feed: FixFeed,
    checker: Checker,
    bell: Doorbell,
    /// The address on which it listens.
    pub address: SocketAddr,
    /// For changed secrets.
    pub secrets: SecretsSender,
    /// The same over TLS.
    pub over_tls: Option<SocketAddr>,
}

/// Listens, if the configuration has `[fix_market_data]`. The packets come through taps on the
/// incremental and the snapshot channel. The credentials and settings are those of the log.
pub(super) fn open_following(
    config: &Config,
    reference: &Arc<Reference>,
) -> anyhow::Result<Option<(Opened, [TapIn; 2])>> {
    let (mut clients, checker) = auth_ways(Arc::clone(reference), 1);
    let mut opened = open(config, clients.remove(0), checker)?;
    opened.iter_mut().for_each(|(opened, _)| opened.feed.follow_reference(Arc::clone(reference)));
    Ok(opened)
}

fn open(
    config: &Config,
    auth: AuthClient,
    checker: Checker,
) -> anyhow::Result<Option<(Opened, [TapIn; 2])>> {
    let Some(table) = &config.fix_market_data else { return Ok(None) };
    let limits = transport_limits(table.connections_max);
    let (transport, _) =
        net::open(TransportKind::Mio, limits).context("cannot open a transport for market data")?;
    let mut transport = behind_proxies(transport, limits, config.trusted_proxies()?);
    let over_tls = config.tls.as_ref().and_then(|tls| tls.fix_market_data);
    if over_tls.is_some()
        && let Some(certificates) = config.certificates()?
    {
        transport = Box::new(TlsTransport::new(transport, limits, 1, certificates));
    }
    let mut listen = |key: &str, wanted: SocketAddr| {
        transport.listen(wanted).map_err(|error| {
            anyhow!(
                "{}: {key}: cannot listen on {wanted}: {error}\n  fix: stop the program that uses \
                 it, choose another address, or remove the table",
                config.file
            )
        })
    };
    let address = listen("fix_market_data.listen", table.listen)?;
    let over_tls = over_tls.map(|wanted| listen("tls.fix_market_data", wanted)).transpose()?;
    let bell = transport.doorbell();

    let secrets = auth.secrets_sender();
    let (tap_incremental, incremental) = tap(TAP_PACKETS);
    let (tap_snapshots, snapshots) = tap(TAP_PACKETS);
    let packets = Packets { incremental, snapshots };
    let settings = config.market_data_settings(table);
    let mut feed = FixFeed::new(settings, transport, table.connections_max, auth, packets);
    feed.read_history_in(&config.host.data);
    Ok(Some((
        Opened { feed, checker, bell, address, secrets, over_tls },
        [tap_incremental, tap_snapshots],
    )))
}

impl Opened {
    /// Number of connections evicted before their logon.
    pub fn evicted(&self) -> Arc<AtomicU64> {
        self.feed.evicted()
    }

    pub(super) fn entrance(&self) -> FeedEntrance {
        self.feed.entrance()
    }

    /// Starts the thread that checks logons. The caller runs the turns.
    pub(super) fn into_feed(self) -> FixFeed {
        let Self { feed, checker, bell, .. } = self;
        let _ = spawn("md-secrets", move || checker.run(&[bell]));
        feed
    }

    /// Serves on cold threads until `stop` is set.
    pub fn serve(self, stop: Stop) -> JoinHandle<()> {
        let feed = self.into_feed();
        spawn("market-data", move || {
            let mut clock = SteadyClock::default();
            feed.run(&stop, with_slack_ns(STOP_GRACE_NS), || (clock.now_ns(), clock.ahead_ns()));
        })
    }
}
