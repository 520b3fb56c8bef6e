//! Starts a sandbox, and gives it a new venue on a reset.

use crate::controls::{Access, Lines};
use crate::directory::Directory;
use crate::driver::Sandbox;
use crate::feed::Feed;
use crate::grid::Fineness;
use crate::listing;
use crate::market::{Behaviour, Logons, Market, PRICES};
use crate::members::Members;
use crate::options::{ClockMode, MANUAL_START_NS, Options, Service};
use crate::proxy::Proxy;
use crate::replay::Replay;
use crate::venue::protocol::Clock;
use crate::venue::{MEMBER_SECRET, Settings, Venue};
use crate::web::{self, Web};
use admin::command::Command;
use admin::entity::Fields;
use anyhow::{Context, ensure};
use app::redaction::{TomlError, shown_place};
use sbe_client::Wants;
use sbe_schemas::units::NS_PER_DAY;
use serde_json::Value;
use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};
use sys::bounded_read::{TABLES_BYTES_MAX, read_text_at_most};
use sys::tcp::reserved_port::ReservedPort;
use sys::threads::clock::{monotonic_ns, utc_now_ns};

/// Enough for 200 hourly candles.
const WEB_HISTORY_NS: u64 = 10 * NS_PER_DAY;
const HISTORY_DAYS_MAX: u64 = 365;
/// The longest that the venue allows, so that a jump of the clock rarely passes it.
const KEEPALIVE_MS: u32 = 86_400_000;
const WEB_START_TIMEOUT: Duration = Duration::from_secs(120);

impl Sandbox {
    /// `control`: the address of the controls, which the web gateway needs.
    pub(crate) fn start(mut options: Options, control: Option<SocketAddr>) -> anyhow::Result<Self> {
        ensure!(
            !options.strict || options.clock == ClockMode::Real,
            "--strict needs the real clock, because a stopped one refills no rate limit"
        );
        options.has_limits |= options.strict;
        crate::replay::prepare(&mut options)?;
        if !options.replay.verify {
            // Child processes inherit this. With huge pages a venue takes 180 MiB instead of 40.
            let _ = rustix::thread::disable_transparent_huge_pages(true);
        }
        let directory = Directory::create()?;
        let feed = Feed::open(options.clock)?;
        let proxy = Proxy::open(&options)?;
        let mut reserved_ports = Vec::new();
        // A reset restarts the processes that listen on these.
        let mut lasting_address = |service| -> anyhow::Result<SocketAddr> {
            if options.port.is_some() {
                return Ok(options.address(service));
            }
            let port = ReservedPort::find().context("cannot find a free port; use --port")?;
            let address = (options.address(service).ip(), port.address.port()).into();
            reserved_ports.push(port);
            Ok(address)
        };
        let web_addresses = match control.filter(|_| options.web) {
            None => None,
            Some(control) => {
                let address = lasting_address(Service::Web)?;
                let listen = sys::tcp::free_address(address)
                    .with_context(|| format!("cannot listen on {address}"))?;
                let fix = proxy.address(Service::Fix);
                let is_public = options.is_public();
                Some(web::Addresses { listen, fix, control, is_public })
            }
        };
        let feed_replay = lasting_address(Service::FeedReplay)?;
        let (venue, market, clock) = new_venue(&options, &directory, &feed, feed_replay, 1)?;
        let web = None;
        let members = Members::new(options.strict);
        let epoch = 1;
        let mut sandbox = Self {
            options,
            replay: None,
            proxy,
            feed,
            web,
            web_addresses,
            admin_token: admin::secrets::random_id() + &admin::secrets::random_id(),
            market,
            members,
            venue,
            epoch,
            _reserved_ports: reserved_ports,
            directory,
        };
        sandbox.open(clock)?;
        Ok(sandbox)
    }

    pub(crate) fn reset(&mut self) -> anyhow::Result<()> {
        self.web = None;
        self.replay = None;
        self.members = Members::new(self.options.strict);
        self.venue.stop();
        self.proxy.reset();
        self.feed.drop_packets(Lines::Both, 0);
        self.feed.reorder_packets(Lines::Both, 0);
        self.epoch += 1;
        let feed_replay = self.venue.addresses.feed_replay;
        let clock = &mut Clock::stopped_at(0);
        (self.venue, self.market, *clock) =
            new_venue(&self.options, &self.directory, &self.feed, feed_replay, self.epoch)?;
        self.open(*clock)
    }

    /// Brings a new venue to the time of `clock`, with its past and its first quotes.
    fn open(&mut self, clock: Clock) -> anyhow::Result<()> {
        let Options { clock: mode, real_sending_time, start, .. } = self.options;
        self.proxy.corrects_sending_time =
            real_sending_time || mode == ClockMode::Real && start.is_some();
        if let Some(file) = &self.options.apply {
            apply(&self.venue, &mut self.members, file)
                .with_context(|| format!("--apply {}", file.display()))?;
        }
        let fineness = if self.options.lenient { Fineness::Open } else { Fineness::Plain };
        for (symbol, price) in &self.options.price {
            listing::list(
                &mut self.venue,
                &self.members,
                &mut self.market,
                symbol,
                *price,
                fineness,
            )
            .with_context(|| format!("--price {symbol}"))?;
        }
        let given = self.options.price.iter().map(|(symbol, price)| (&symbol[..], *price));
        if !self.options.no_market {
            for (symbol, price) in PRICES.into_iter().chain(given) {
                self.market.set_price(symbol, price, clock.time_ns)?;
            }
        }
        self.replay = Replay::start(&self.options.replay, &mut self.venue)?;
        if let Some(addresses) = self.web_addresses {
            self.web =
                Some(Web::start(&self.venue, &mut self.members, addresses, &self.admin_token)?);
        }
        self.trade_history(clock.time_ns)?;
        self.venue.set_clock(clock)?;
        self.market.stepped_ns = clock.time_ns;
        self.market.step(clock.time_ns)?;
        self.market.print(None, &[clock.time_ns])?;
        if let Some(replay) = &mut self.replay {
            replay.skip(&self.options.replay, &mut self.venue)?;
        }
        self.await_web()
    }

    fn await_web(&mut self) -> anyhow::Result<()> {
        let deadline = Instant::now() + WEB_START_TIMEOUT;
        while self.web.as_mut().map(Web::is_ready).transpose()? == Some(false) {
            ensure!(Instant::now() < deadline, "the web gateway is not ready in time");
            self.turn(Duration::from_millis(5))?;
        }
        Ok(())
    }

    pub(super) fn admit(&mut self, name: &str, access: Access) -> anyhow::Result<()> {
        ensure!(access != Access::Web || self.web.is_some(), "start the sandbox with --web");
        self.members.admit(&self.venue, name, access).map(drop)
    }
}

/// A venue at the beginning of its history, its market, and the clock with which it will open.
fn new_venue(
    options: &Options,
    directory: &Directory,
    feed: &Feed,
    feed_replay: SocketAddr,
    epoch: u32,
) -> anyhow::Result<(Venue, Market, Clock)> {
    let behaviour = Behaviour::default().with([
        options.spread,
        options.volatility,
        options.trades_per_minute,
    ])?;
    let clock = match options.clock {
        ClockMode::Manual => Clock::stopped_at(options.start.unwrap_or(MANUAL_START_NS)),
        ClockMode::Real => Clock {
            time_ns: options.start.unwrap_or_else(utc_now_ns),
            runs_since_ns: Some(monotonic_ns()),
        },
    };
    let by_default = if options.web && !options.no_market { WEB_HISTORY_NS } else { 0 };
    let history_ns = options.history.map_or(by_default, |history| history.ns);
    ensure!(
        history_ns <= HISTORY_DAYS_MAX * NS_PER_DAY,
        "--history is at most {HISTORY_DAYS_MAX}d"
    );
    let first = Clock::stopped_at(clock.time_ns - history_ns);
    let directory = directory.path();
    let feed = feed.internal;
    // The web gateway must find the whole history in the log, and a replay has large books.
    let snapshot_commands = if options.web || options.no_market { 500_000 } else { 5000 };
    let has_limits = options.has_limits;
    let settings = Settings {
        directory,
        feed,
        feed_replay,
        epoch,
        snapshot_commands,
        clock: first,
        has_limits,
    };
    let venue = Venue::start(&settings)?;
    let logons = Logons {
        address: venue.addresses.sbe,
        comp_ids: ["SANDBOX-MAKER", "SANDBOX-TAKER"],
        key: MEMBER_SECRET.as_bytes(),
        wants: Wants { keepalive_ms: KEEPALIVE_MS, ..Wants::default() },
        last_id: 0,
    };
    let market = Market::connect(&logons, behaviour, options.seed, first.time_ns)?;
    Ok((venue, market, clock))
}

/// Replaces the locations of secrets with their content. Any other text is the secret itself.
fn read_secrets(tables: &mut Fields) -> anyhow::Result<()> {
    let rows = tables.values_mut().filter_map(Value::as_array_mut).flatten();
    let secrets = ["password", "password_hash", "hmac_key", "secret", "token"];
    for (name, value) in rows.filter_map(Value::as_object_mut).flatten() {
        let place = value.as_str().filter(|_| secrets.contains(&name.as_str())).unwrap_or_default();
        if ["env:", "file:", "credential:", "text:"].iter().any(|kind| place.starts_with(kind)) {
            let secret = app::keys::key_at(place, 1).and_then(|it| String::from_utf8(it).ok());
            let place = shown_place(place);
            *value = secret.with_context(|| format!("{name}: there is no text at {place}"))?.into();
        }
    }
    Ok(())
}

fn apply(venue: &Venue, members: &mut Members, file: &Path) -> anyhow::Result<()> {
    let text = read_text_at_most(file, TABLES_BYTES_MAX)?;
    let text = text.trim_start_matches('\u{feff}');
    let tables: toml::Table = toml::from_str(text).map_err(|error| {
        anyhow::anyhow!("{}", TomlError::new(text, error.span(), error.message()))
    })?;
    let tables = tables.into_iter().map(|(name, table)| (name, admin::words::json_of(table)));
    let mut tables = tables.collect();
    read_secrets(&mut tables)?;
    members.complete(&mut tables);
    venue.command(Command::Apply(tables)).map(drop)
}
