//! The last stage of a start: opens order entry and market data, and runs the hot threads.

use super::banner::{Started, announce};
use super::fix_market_data::{Opened, open_following as open_market_data};
use super::gateways::{Ends, listen, open_gateways, spawn_gateways, time_stages};
use super::link_dialer::Dialer;
use super::lock_memory;
use super::open_feed::{OpenFeed, Sending, open_channels};
use super::placement::{self, pin};
use super::process::Process;
use super::replay_service::{OpenReplay, open_replay, spawn_service};
use super::snapshot_feed::SnapshotFeed;
use super::standby::{EdgeEnds, Host, Standby};
use crate::server::administration::{Admin, Elected};
use crate::server::monitoring::metrics::Metrics;
use crate::server::monitoring::monitor::{Counted, Monitor};
use crate::server::sandbox_loop;
use crate::server::threads::{EdgePart, EnginePart, Flags, run_engine, run_fused, run_split};
use acceptors::auth::auth_ways;
use acceptors::message_log;
use acceptors::order_entry::Gateway;
use acceptors::order_entry::stage_times::StageReader;
use acceptors::order_entry::step_times::EngineSteps;
use anyhow::Context;
use config::{Config, Placement};
use engine::Event;
use engine::partition::pacing::PacketRule;
use engine::rules::market::extension::waits_for_operator;
use engine::state::partitions::incarnation::Incarnation;
use feed::book_requests::BookSender;
use feed::channels::OutLines;
use feed::publisher::Publisher;
use feed::snapshot_sender::SnapshotSender;
use feed::tap::{TapGauge, TapIn};
use marketdata::packer::Packer;
use marketdata::snapshot::SnapshotCycle;
use sandbox::venue::protocol::{Addresses, Clock};
use service::Leading;
use std::collections::BTreeMap;
use std::io::Write;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::sync_channel;
use std::thread::JoinHandle;
use storage::identity::{Identity, random_id};
use sys::populate::allocations_of;
use sys::threads::event_ring::EventReader;
use sys::threads::idle::Waiting;
use sys::threads::thread::spawn;
use sys::{RealDisk, Sleeper};

/// Packets from before the restart that the publisher sends again.
const PACKETS_SENT_AGAIN: usize = 64;

/// A host that is ready: all threads but the hot ones run.
pub(super) struct Leader {
    engine: EnginePart,
    engine_sleeper: Sleeper,
    gateways: Vec<Gateway>,
    publisher: Publisher<OutLines>,
    placement: Placement,
    waiting: Waiting,
    /// `None`: a service that a sandbox needs is not configured.
    for_sandbox: Option<Addresses>,
    /// Only in a sandbox, whose hot loop serves it on the simulated clock.
    over_fix: Option<Opened>,
}

impl Leader {
    pub(super) fn open(
        process: &mut Process,
        config: &Config,
        standby: Standby,
        elected: Elected,
        start: &super::Start,
        out: &mut impl Write,
    ) -> anyhow::Result<Self> {
        let Standby { mut host, mut engine, admin, cluster, edge, shadow, log, .. } = standby;
        let replay_ms = process.begun.elapsed().as_millis();
        let seq = engine.partition.engine().seq();
        let back_end = host.transports[0].name();
        let on_ring = host.writes_journal();
        let engine_bell = host.engine_doorbell();
        let (mut entry, feed_events) = OrderEntry::open(process, config, &mut host, edge, &admin)?;
        let times = entry.stages.0.first().cloned();
        engine.events.steps = times.map(|times| EngineSteps::new(times, engine.clock));
        let evicted = entry.gateways.iter().map(Gateway::evicted).collect();
        let mut feed = Feed::open(config, process, &host, &admin, feed_events, evicted)?;
        feed.publisher.lines().only_a = cluster.as_ref().map(|shared| shared.line_b_elsewhere());
        if let Some(backlog) = feed.publisher.lines().backlog.take() {
            backlog.wakes(engine_bell);
            engine.events.publisher = Some(backlog);
        }
        feed.publisher.send_again(engine.partition.recent_events().events(), PACKETS_SENT_AGAIN);

        let incarnation = process.incarnation(&engine)?;
        process.open_links(config, &mut engine, &mut entry.gateways[0], &admin, incarnation)?;
        if let Some(over_fix) = &feed.over_fix {
            let _ = process.feed_entrance.set(over_fix.entrance());
        }

        let health = Arc::clone(&process.health);
        admin.lead(Leading {
            health: Arc::clone(&health),
            stages: entry.stages.clone(),
            incarnation,
        });
        if cluster.is_none() {
            process.serve_operators(&admin)?;
        }
        let metrics = Metrics {
            stages: entry.stages,
            health: Arc::clone(&health),
            reports: shadow.reports,
            unsent: feed.unsent.counts(),
            taps: feed.taps,
            evicted: feed.evicted.counts(),
        };
        let mut monitor =
            Monitor::of_host(config, health, feed.unsent, feed.evicted, cluster.clone());
        monitor.look(); // Before the first client.
        let new_cycle = || SnapshotCycle::new(process.channel + 1, config.feed.epoch);
        let bytes_per_s = NonZeroU64::new(u64::from(config.feed.snapshot_kib_per_s) << 10);
        let sender =
            SnapshotSender::new(new_cycle, feed.snapshots, feed.fix_snapshot_taps, bytes_per_s);
        let (replay, books) = feed.replay.map(|opened| process.serve_replay(opened)).unzip();
        // Its thread ends the process if it fails.
        let _ = shadow.feed.send(SnapshotFeed { sender, books, monitor, begins_at: seq });
        if config.host.lock_memory {
            lock_memory(config)?;
        }

        let Host { cores, placement, fallback, engine_sleeper, .. } = host;
        let waiting = process.layout.leader_waiting(config);
        let has_waited = waits_for_operator(engine.partition.engine());
        let started = Started {
            symbols: elected.symbols,
            rules: engine.partition.engine().active_rules().version(),
            auctions_wait_for_operator: elected.auctions_wait_for_operator.unwrap_or(has_waited),
            back_end,
            path_to_device: engine.partition.log().journal().path_to_device().unwrap_or_default(),
            on_ring,
            fallback: fallback.as_deref(),
            feed: (&feed.sent_by, feed.fallback.as_deref()),
            placement,
            waiting,
            cores,
            plan: process.layout.describe(),
            addresses: &entry.addresses,
            market_data: feed.over_fix.as_ref().map(|it| (it.address, it.over_tls)),
            snapshot_seq: log.snapshot_seq,
            followed_to: cluster.map(|_| seq),
            commands: log.recovered.commands.saturating_sub(log.snapshot_seq),
            torn_bytes: log.recovered.torn_bytes,
            replay_ms,
            replay,
            log_stream: log.stream,
        };
        process.declare_ready(config, &started, metrics, out)?;
        let mut over_fix = feed.over_fix;
        if let Some(over_fix) = over_fix.take_if(|_| start.simulated.is_none()) {
            let thread = over_fix.serve(Arc::clone(&process.flags.stop));
            process.cold.add("market data over FIX", thread);
        }
        let for_sandbox = started.for_sandbox();
        Ok(Self {
            engine,
            engine_sleeper,
            gateways: entry.gateways,
            publisher: feed.publisher,
            placement,
            waiting,
            for_sandbox,
            over_fix,
        })
    }

    /// Runs the hot threads until a signal stops them.
    pub(super) fn run(
        self,
        flags: &Arc<Flags>,
        config: &Config,
        simulated: Option<Clock>,
    ) -> anyhow::Result<EnginePart> {
        let Self { engine, mut gateways, publisher, waiting, .. } = self;
        let further = spawn_gateways(config, gateways.split_off(1), engine.clock, waiting, flags);
        let edge = EdgePart { gateway: gateways.remove(0), publisher };
        pin(config.host.core_of_gateway(0))?;
        if let Some(clock) = simulated {
            let services = self.for_sandbox.zip(self.over_fix);
            let (addresses, over_fix) = services.context("a sandbox's venue has every service")?;
            let engine = sandbox_loop::run(edge, engine, over_fix.into_feed(), clock, addresses);
            flags.stop.store(true, Ordering::Relaxed);
            return Ok(engine);
        }
        match self.placement {
            Placement::Split => run_on_threads(
                edge,
                further,
                engine,
                self.engine_sleeper,
                config.host.engine_core,
                waiting,
                flags,
            ),
            Placement::Fused | Placement::Auto => Ok(run_fused(edge, engine, waiting, flags)),
        }
    }
}

impl Process {
    fn incarnation(&self, engine: &EnginePart) -> anyhow::Result<Incarnation> {
        let log = Identity::read(&RealDisk, self.data.path())?.context("the log has no id")?;
        Ok(Incarnation {
            log_id: log.id,
            timeline: log.timeline,
            term: engine.partition.term().context("this host no longer leads")?,
            process: random_id(),
            is_replicated: engine.partition.log().replica().is_some(),
        })
    }

    fn serve_replay(&mut self, opened: OpenReplay) -> (SocketAddr, BookSender) {
        self.cold.add("feed", spawn_service(opened.service, Arc::clone(&self.cold.stop)));
        (opened.address, opened.books)
    }

    fn open_links(
        &self,
        config: &Config,
        engine: &mut EnginePart,
        gateway: &mut Gateway,
        admin: &Admin,
        own: Incarnation,
    ) -> anyhow::Result<()> {
        if let Some(links) = engine.rings.links() {
            gateway.serve_links(links.open(own));
            if let Some(dialer) = Dialer::of(config, &self.cold.stop)? {
                dialer.spawn_link(links.entrance(), Arc::clone(&admin.joining));
            }
        }
        Ok(())
    }

    fn declare_ready(
        &self,
        config: &Config,
        started: &Started<'_>,
        metrics: Metrics,
        out: &mut impl Write,
    ) -> anyhow::Result<()> {
        let market_data =
            started.market_data.into_iter().flat_map(|(plain, tls)| [Some(plain), tls]);
        let others = market_data.chain([started.replay]).flatten();
        let ports = started.addresses.iter().copied().chain(others).map(|address| address.port());
        let _ = self.flags.client_ports.set(ports.collect());
        // Whoever has read the line `ready` must get the same response from `/ready`.
        let _ = self.known.venue.set(metrics);
        announce(out, config, started)?;
        Ok(())
    }
}

/// The gateways, which listen but do not run yet.
struct OrderEntry {
    gateways: Vec<Gateway>,
    addresses: Vec<SocketAddr>,
    stages: StageReader,
}

impl OrderEntry {
    /// Takes the host's transports, and starts the gateways' cold threads. Also returns the feed's
    /// end of the event ring.
    fn open(
        process: &mut Process,
        config: &Config,
        host: &mut Host,
        EdgeEnds { rings, message_stores, responses }: EdgeEnds,
        admin: &Admin,
    ) -> anyhow::Result<(Self, EventReader<Event>)> {
        let addresses = allocations_of(|| listen(config, &mut host.transports))?;
        let bells = host.gateway_doorbells();
        let transports = std::mem::take(&mut host.transports);
        let (auth, checker) = auth_ways(Arc::clone(&admin.reference), transports.len());
        let ends = rings.gateways.into_iter().zip(message_stores).zip(auth);
        let ends = ends.map(|(((commands, events), message_store), auth)| Ends {
            commands,
            events,
            message_store,
            auth,
        });
        let mut gateways = allocations_of(|| {
            let mut gateways = open_gateways(config, transports, ends.collect(), &process.health);
            gateways.iter_mut().for_each(|it| it.follow_reference(Arc::clone(&admin.reference)));
            gateways
        });
        responses.connect(&mut gateways[0]);
        let stages =
            allocations_of(|| time_stages(config, &mut gateways, admin, &mut process.cold));

        let copier = config.is_further_partition().then(|| admin.clone());
        let _ = spawn("secrets", move || {
            copier.into_iter().for_each(|admin| admin.await_first_copy());
            checker.run(&bells);
        });
        let log = Arc::clone(admin.reference.message_log());
        let stop = Arc::clone(&process.cold.stop);
        let bytes_max = u64::from(config.host.message_log_mib.get()) << 20;
        let writer = message_log::Writer::new(log, process.data.path(), bytes_max);
        process.cold.add("message log", spawn("message log", move || writer.run(&stop)));
        Ok((Self { gateways, addresses, stages }, rings.feed_events))
    }
}

/// Everything that sends market data, with its counters.
struct Feed {
    publisher: Publisher<OutLines>,
    snapshots: OutLines,
    /// For FIX market data, here and in partition 1.
    fix_snapshot_taps: Vec<TapIn>,
    over_fix: Option<Opened>,
    replay: Option<OpenReplay>,
    /// Transport of lines A and B, and why it is not the configured one.
    sent_by: String,
    fallback: Option<String>,
    unsent: Counted,
    /// By the name of the thread that reads it.
    taps: BTreeMap<&'static str, TapGauge>,
    /// Connections evicted before their logon, including those of order entry.
    evicted: Counted,
}

impl Feed {
    fn open(
        config: &Config,
        process: &Process,
        host: &Host,
        admin: &Admin,
        events: EventReader<Event>,
        evicted: Vec<Arc<AtomicU64>>,
    ) -> anyhow::Result<Self> {
        let reference = &admin.reference;
        let Sending { publisher, queue } = Sending::of(config, host.publisher);
        let OpenFeed { mut lines, mut snapshots, fallback } =
            allocations_of(|| open_channels(config, queue))?;
        if let placement::Publisher::OwnThread { core } = publisher {
            let begin = move || pin(core).unwrap_or_else(|error| panic!("{error:#}"));
            let own = lines.on_own_thread(placement::waiting(config, host.cores), begin);
            lines = own.context("cannot create a doorbell (eventfd)")?;
        }
        let channel = process.channel;
        let sent_by = lines.describe();
        let mut taps = BTreeMap::new();
        if let Some(dialer) = Dialer::of(config, &process.cold.stop)? {
            dialer.spawn_feed(
                config,
                reference,
                Arc::clone(&admin.joining),
                [&mut lines, &mut snapshots],
            );
            taps.extend(lines.taps.last().map(|tap| ("feed to 1", tap.gauge())));
        }
        let mut unsent = Counted::new(vec![lines.unsent(), snapshots.unsent()]);
        let mut evicted = Counted::new(evicted);
        let over_fix =
            open_market_data(config, reference)?.map(|(opened, [incremental, snapshot])| {
                taps.insert("market-data", incremental.gauge());
                lines.taps.push(incremental);
                snapshots.taps.push(snapshot);
                evicted.add(opened.evicted());
                opened
            });
        let fix_snapshot_taps = std::mem::take(&mut snapshots.taps);
        let mut replay =
            open_replay(config, channel, queue, reference, &mut lines, &mut snapshots)?;
        if let Some(OpenReplay { service, .. }) = &mut replay {
            unsent.add(service.udp.datagrams().unsent());
            taps.extend(lines.taps.last().map(|tap| ("feed", tap.gauge())));
        }
        let packer = allocations_of(|| Packer::new(channel, config.feed.epoch))
            .paced(host.packet_rule != PacketRule::EachBatch);
        let publisher = Publisher::new(events, packer, lines, config.feed.heartbeat_ms * 1_000_000);
        Ok(Self {
            publisher,
            snapshots,
            fix_snapshot_taps,
            over_fix,
            replay,
            sent_by,
            fallback,
            unsent,
            taps,
            evicted,
        })
    }
}

/// Runs the first gateway and the feed on this thread, and the engine on another.
fn run_on_threads(
    edge: EdgePart<OutLines>,
    further_gateways: Vec<JoinHandle<()>>,
    engine: EnginePart,
    sleeper: Sleeper,
    core: Option<usize>,
    waiting: Waiting,
    flags: &Arc<Flags>,
) -> anyhow::Result<EnginePart> {
    let (give, take) = sync_channel(1);
    let clock = engine.clock;
    let engine_flags = Arc::clone(flags);
    let thread = spawn("engine", move || {
        pin(core).unwrap_or_else(|error| panic!("{error:#}"));
        let engine = run_engine(engine, &sleeper, waiting, &engine_flags);
        let _ = give.send(engine);
    });
    run_split(edge, (thread, further_gateways), clock, waiting, flags);
    take.recv().context("the engine thread has ended")
}
