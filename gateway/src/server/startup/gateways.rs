//! The gateways of order entry. All listen at the same addresses, and the kernel gives each
//! connection to one of them. The first one shares its thread with the feed.

use super::placement::pin;
use super::process::ColdThreads;
use crate::server::administration::Admin;
use crate::server::monitoring::traces::TraceSender;
use crate::server::threads::{Flags, run_gateway};
use acceptors::admission::Admission;
use acceptors::auth::AuthClient;
use acceptors::back_pressure::Health;
use acceptors::command_ring::CommandSender;
use acceptors::order_entry::connected::Connected;
use acceptors::order_entry::stage_times::{StageClock, StageReader, StageTimes};
use acceptors::order_entry::traces::Tracer;
use acceptors::order_entry::{Gateway, Settings};
use anyhow::{Context, anyhow};
use config::{Config, ReceiveTimestamps, Transport, WaitingMode};
use engine::Event;
use net::stream::proxied::behind_proxies;
use net::stream::timestamps::{TimestampSource, try_timestamps};
use net::stream::tls::TlsTransport;
use net::stream::xdp::XdpTransport;
use net::{BoxedTransport, TransportLimits};
use problems::ProblemKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::JoinHandle;
use storage::derived::shadow_engine::MessageStoreClient;
use sys::populate::allocations_of;
use sys::tcp;
use sys::threads::clock::{self, SteadyClock};
use sys::threads::event_ring::EventReader;
use sys::threads::idle::Waiting;
use sys::threads::thread::spawn;

/// What a gateway is connected to.
pub(super) struct Ends {
    pub(super) commands: CommandSender,
    pub(super) events: EventReader<Event>,
    pub(super) message_store: MessageStoreClient,
    pub(super) auth: AuthClient,
}

/// A transport for one gateway, and why it is not io_uring.
pub(super) fn open_transport(
    config: &Config,
    flags: &Flags,
) -> anyhow::Result<(BoxedTransport, Option<String>)> {
    config.check_xdp()?;
    let limits = config.transport_limits();
    let (transport, fallback) = match config.bypass_address() {
        // Its errors name the remedy.
        Some(address) => (open_bypass(address, limits, flags).context("transport xdp")?, None),
        None => net::open(config.host.transport.into(), limits)
            .context("cannot open a transport; try --transport mio")?,
    };
    let mut transport = behind_proxies(transport, limits, config.trusted_proxies()?);
    let listeners = config.listeners();
    if let Some(first) = listeners.iter().position(|(key, ..)| key.starts_with("tls"))
        && let Some(certificates) = config.certificates()?
    {
        transport = Box::new(TlsTransport::new(transport, limits, first as u8, certificates));
    }
    configure_receiving(config, &mut transport)?;
    Ok((transport, fallback))
}

/// A follower attaches as well, so that a failover resets no link and finds no wrong setup.
fn open_bypass(
    address: Ipv4Addr,
    limits: TransportLimits,
    flags: &Flags,
) -> std::io::Result<BoxedTransport> {
    let mut transport = XdpTransport::new(limits)?;
    transport.attach(address, || flags.stop.load(Ordering::Relaxed))?;
    Ok(Box::new(transport))
}

/// Applies `host.waiting` and `host.receive_timestamps`.
fn configure_receiving(config: &Config, transport: &mut BoxedTransport) -> anyhow::Result<()> {
    let name = transport.name();
    if let Some(stack) = sys::preload::network_stack()
        && name == "uring"
    {
        ProblemKind::SetupIsLimited.raise(
            "transport",
            format!("{stack} is preloaded, but io_uring bypasses it: use --transport mio"),
        );
    }
    if config.host.waiting == WaitingMode::Poll
        && let Err(error) = transport.enable_busy_poll()
    {
        ProblemKind::SetupIsLimited.raise("busy polling", format!("host.waiting: {name} cannot poll the network card ({error}), so busy polling is off. \
             Hot threads spin, and packets arrive by interrupt"));
    }
    let source = match config.host.receive_timestamps {
        // AF_XDP has no timestamps and needs none: it reads each frame by itself.
        None if config.host.transport != Transport::Xdp => {
            enable_default_timestamps(transport);
            return Ok(());
        }
        None | Some(ReceiveTimestamps::Off) => return Ok(()),
        Some(ReceiveTimestamps::Software) => TimestampSource::Software,
        Some(ReceiveTimestamps::Hardware) => TimestampSource::Hardware,
    };
    transport.enable_timestamps(source).map_err(|error| {
        let fix = "remove the key, or use the transport uring or mio";
        config.error("host.receive_timestamps", format!("transport {name}: {error}"), fix)
    })?;
    check_timestamps();
    Ok(())
}

fn enable_default_timestamps(transport: &mut BoxedTransport) {
    match transport.enable_timestamps(TimestampSource::Software) {
        Ok(()) => check_timestamps(),
        Err(error) => report_missing_timestamps(&error.to_string()),
    }
}

fn check_timestamps() {
    static CHECKED: std::sync::Once = std::sync::Once::new();
    CHECKED.call_once(|| match try_timestamps() {
        Ok(true) => {}
        Ok(false) => report_missing_timestamps("it accepts the option, but reads come without any"),
        Err(error) => tracing::info!("receive timestamps were not tried on loopback: {error}"),
    });
}

fn report_missing_timestamps(cause: &str) {
    let text = format!(
        "the network stack has no receive timestamps ({cause}), so a request has the time \
         priority of its connection's first unread byte"
    );
    ProblemKind::SetupIsLimited.raise("receive timestamps", text);
}

/// Listens with all transports. Returns the address of each listener.
pub(super) fn listen(
    config: &Config,
    transports: &mut [BoxedTransport],
) -> anyhow::Result<Vec<SocketAddr>> {
    let mut listen_at = |wanted: SocketAddr| {
        if let [transport] = transports {
            return transport.listen(wanted);
        }
        // Another process could share the ports as well, and would get a part of the clients.
        let address = tcp::free_address(wanted)?;
        for transport in &mut *transports {
            transport.listen_with_others(address)?;
        }
        Ok(address)
    };
    let listen = |(key, wanted, _): (&str, SocketAddr, _)| {
        listen_at(wanted).map_err(|error| {
            let fix = match config.bypasses_kernel(wanted) {
                true => "", // Its errors name their own.
                false => "\n  fix: stop the program that uses it, or choose another address",
            };
            anyhow!("{}: {key}: cannot listen on {wanted}: {error}{fix}", config.file)
        })
    };
    config.listeners().into_iter().map(listen).collect()
}

/// The gateways, numbered from 1.
pub(super) fn open_gateways(
    config: &Config,
    transports: Vec<BoxedTransport>,
    ends: Vec<Ends>,
    health: &Arc<Health>,
) -> Vec<Gateway> {
    let connections_max = config.fix.connections_max;
    let bells = transports.iter().map(|transport| transport.doorbell()).collect();
    let connected = Connected::to(bells, Admission::places(connections_max));
    let open = |(((transport, ends), connected), number)| {
        let Ends { commands, events, message_store, auth } = ends;
        let settings = settings(config, number);
        let mut gateway = allocations_of(|| {
            Gateway::new(
                settings,
                transport,
                connections_max,
                commands,
                events,
                message_store,
                auth,
            )
        });
        gateway.shares_limits(connected);
        gateway.set_back_pressure(Arc::clone(health));
        gateway
    };
    transports.into_iter().zip(ends).zip(connected).zip(1..).map(open).collect()
}

fn settings(config: &Config, number: u16) -> Settings {
    Settings {
        venue: config.venue.comp_id.clone(),
        number,
        limits: config.connection_limits(),
        slow_ns: config.fix.slow_ms * 1_000_000,
        per_address_max: config.fix.connections_per_address_max.unwrap_or(u16::MAX),
        listeners: config.listeners().into_iter().map(|(_, _, speaks)| speaks).collect(),
        // These follow the log: `Gateway::follow_reference`.
        venue_tags_for: Vec::new(),
        acting: Vec::new(),
        currencies: Default::default(),
        trading_day: config.trading_day().expect("the file was checked"),
    }
}

/// Has the gateways record how long requests take, and trace some of them, as the file says.
pub(super) fn time_stages(
    config: &Config,
    gateways: &mut [Gateway],
    admin: &Admin,
    cold: &mut ColdThreads,
) -> StageReader {
    let mut all = StageReader::default();
    if config.host.stage_times {
        for gateway in gateways.iter_mut() {
            let times = Arc::new(match config.host.receive_timestamps.unwrap_or_default() {
                ReceiveTimestamps::Off => StageTimes::default(),
                _ => StageTimes::with_receive(),
            });
            let mut clock = StageClock::new(Arc::clone(&times), clock::utc_now_ns);
            all.0.push(times);
            if let Some(collector) = config.host.traces() {
                let (tracer, reports) = Tracer::new(config.host.traces_one_in);
                clock.tracer = Some(tracer);
                let log = (config.feed.epoch, config.venue.partition);
                let admin = admin.clone();
                let comp_id = Box::new(move |session| admin.comp_id(session));
                let sender = TraceSender { reports, collector, log, comp_id };
                let stop = Arc::clone(&cold.stop);
                cold.add("traces", spawn("traces", move || sender.run(&stop)));
            }
            gateway.time_stages(clock);
        }
    }
    all
}

/// Runs the gateways after the first, each on its own thread.
pub(super) fn spawn_gateways(
    config: &Config,
    gateways: Vec<Gateway>,
    clock: SteadyClock,
    waiting: Waiting,
    flags: &Arc<Flags>,
) -> Vec<JoinHandle<()>> {
    let spawn_one = |(at, gateway)| {
        let core = config.host.core_of_gateway(at);
        let flags = Arc::clone(flags);
        spawn(&format!("gateway {}", at + 1), move || {
            pin(core).unwrap_or_else(|error| panic!("{error:#}"));
            run_gateway(gateway, clock, waiting, &flags);
        })
    };
    (1..).zip(gateways).map(spawn_one).collect()
}
