//! The start-up sequence of `portcullis serve`: builds the parts from a configuration and starts
//! their threads.
//!
//! ```text
//! TCP ─► gateway ─ring─► partition ─► journal      cold threads: shadow engine ─► outboxes, snapshots
//! TCP ◄─ gateway ◄─event ring─ partition                         passwords, operator, feed replay
//! UDP ◄─ publisher ◄─event ring─┘                                market data over FIX
//! ```
//! [`serve`] lists the stages in order. Each stage is a function below it or a file beside it. A host
//! of a cluster stays in the first stage until it leads (`cluster/`, `replay.rs`).

mod banner;
mod clock_jump;
mod cluster;
mod consumers;
pub mod fix_market_data;

mod gateways;
mod line_b;
mod log_stream;
pub mod open_feed;
pub(crate) mod placement;
mod replay;
mod replay_service;
mod shadow_thread;

use crate::server::config::{Config, Placement};
use crate::server::monitoring::metrics::{Known, Metrics};
use crate::server::monitoring::monitor::{Counted, Monitor};
use crate::server::monitoring::ready::answer_ready;
use crate::server::monitoring::{disk, hang, watchdog};
use crate::server::operator::questions;
use crate::server::simulation;
use crate::server::startup::fix_market_data::{Opened, open_following as open_market_data};
use crate::server::startup::open_feed::{OpenFeed, open_feed};
use crate::server::threads::{
    EdgePart, EnginePart, Flags, Released, run_engine, run_fused, run_split,
};
use ::cluster::venue_log::VenueLog;
use acceptors::auth::auth_ways_of;
use acceptors::back_pressure::{Health, StallWatch};
use acceptors::command_ring::{CommandReceivers, CommandSender, EventSender};
use acceptors::message_log;
use acceptors::order_entry::Gateway;
use acceptors::reference::Reference;
use anyhow::{Context, anyhow, bail};
use banner::{Started, announce};
use engine::{Event, Limits, Partition};
use feed::channels::OutLines;
use feed::publisher::Publisher;
use gateways::{Ends, listen, open_gateways, open_transport, spawn_gateways, time_stages};
use log_stream::open_log_stream;
use marketdata::packer::Packer;
use marketdata::snapshot::SnapshotCycle;
use net::BoxedTransport;
use placement::{Layout, pin};
use replay::{Follower, replay};
use replay_service::{open_replay, spawn_service};
use sandbox::venue::protocol::Clock;
use service::{AdminInputs, Link, Loaded, Service, socket};
use shadow_thread::{Doorbells, SnapshotFeed, spawn_shadow_engine};
use std::io::Write;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::sync_channel;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use storage::derived::feed_history as history;
use storage::derived::shadow_engine::{DerivedStores, OutboxClient, ShadowEngine, outbox_way};
use storage::derived::snapshot_interval::SnapshotInterval;
use storage::feed_epoch::feed_epoch;
use storage::journal::{self, JournalReader, JournalReaders, Recovered};
use storage::log_stream::consumers::Consumers;
use storage::log_stream::copy::is_unfinished;
use storage::recovery::{Start, start};
use storage::truncation::ensure_finished;
use sys::fs::file::DataDir;
use sys::host::{keep_files_private, raise_open_files};
use sys::internal::populate::{self, allocations_of};
use sys::threads::clock::{self, SteadyClock};
use sys::threads::event_ring::{EventReader, event_ring};
use sys::threads::idle::Waiting;
use sys::threads::thread::spawn;
use sys::{Doorbell, RealDisk, Sleeper};
use zerocopy::FromZeros;

/// Channel numbers of the feed.
const CHANNEL_INCREMENTAL: u16 = 1;
const CHANNEL_SNAPSHOT: u16 = 2;
/// Checkpoints by which the shadow engine may lag behind.
const CHECKPOINTS: usize = 65_536;
/// Packets from before the restart that the publisher sends again.
const PACKETS_SENT_AGAIN: usize = 64;
const POPULATE_UNSUPPORTED: &str =
    "orders will wait for page faults: use Linux 5.14 or newer, or set host.lock_memory";

/// Runs the venue until SIGTERM or SIGINT, then stops it in good order.
///
/// # Errors
/// What prevents the start, or ends the venue because a commit can no longer be guaranteed.
pub fn serve(config: &Config, out: &mut impl Write) -> anyhow::Result<()> {
    serve_host(config, false, out)
}

/// The same. `is_first`: this host begins the cluster of the configuration.
///
/// # Errors
/// See [`serve`].
pub fn serve_host(config: &Config, is_first: bool, out: &mut impl Write) -> anyhow::Result<()> {
    serve_on(config, is_first, None, out)
}

/// Runs a sandbox's venue on the clock of its driver, until that one has gone.
///
/// # Errors
/// See [`serve`].
pub(crate) fn serve_simulated(config: &Config, clock: Clock) -> anyhow::Result<()> {
    serve_on(config, false, Some(clock), &mut std::io::sink())
}

fn serve_on(
    config: &Config,
    is_first: bool,
    simulated: Option<Clock>,
    mut out: &mut dyn Write,
) -> anyhow::Result<()> {
    let (begun, out) = (Instant::now(), &mut out);
    keep_files_private();
    let layout = Layout::reserve(config)?;
    let needed = config.open_files_with(layout.gateways(config));
    if let Err(limit) = raise_open_files(needed) {
        bail!(
            "{}: its connections_max need {needed} open files, and this process may have {limit}\n  \
             fix: `ulimit -Hn {needed}`, or LimitNOFILE={needed} for systemd; or lower connections_max",
            config.file
        );
    }
    let _teardown = cluster::defer_teardown(config);
    let data = lock_data_directory(config)?;
    ensure_finished(&RealDisk, data.path())?;
    // A host of a cluster completes its copy from the others.
    if config.cluster.is_none() && is_unfinished(data.path())? {
        bail!(
            "{}: a restore or copy into this directory was interrupted\n  fix: run it again",
            data.path().display()
        );
    }
    let flags = stop_on_signals()?;
    // What leading needs is checked now, and not in the middle of a failover.
    let loaded = Loaded::from(config)?;
    config.certificates()?;
    if config.cluster.is_some() {
        config.unusable_addresses().iter().for_each(|problem| tracing::warn!("{problem}"));
    }
    // Monitoring starts first: a host may wait for its cluster indefinitely.
    let health = Arc::new(Health::default());
    let mut cold = ColdThreads::default();
    let known = Arc::<Known>::default();
    let (stop, ends) = (Arc::clone(&flags.stop), Arc::clone(&cold.stop));
    let stall = Duration::from_millis(config.host.stall_ms);
    disk::watch(config, &health, &known, &ends);
    watchdog::start(Arc::clone(&health), Arc::clone(&known), stall, Arc::clone(&ends));
    if let Some(thread) = answer_ready(config, Arc::clone(&known), stop, ends)? {
        cold.add("metrics", thread);
    }
    let stop = Arc::clone(&cold.stop);
    let _ = spawn("hang detector", move || hang::watch(&stop));
    let cluster = match cluster::Host::prepare(config, data.path(), is_first, &flags.stop, out) {
        Err(error) if flags.stop.load(Ordering::Relaxed) => return Ok(writeln!(out, "{error:#}")?),
        prepared => prepared?,
    };
    let config = &layout.apply(with_feed_epoch(&loaded.host, &data)?);

    // 1. State: load the newest snapshot and replay the log after it until this process leads.
    let limits = config.engine_limits(hash_seed());
    if simulated.is_none() {
        populate::start(|| tracing::warn!("{POPULATE_UNSUPPORTED}"));
    }
    let mut host = allocations_of(|| Host::open(config, &layout))?;
    let waiting = placement::waiting(config, host.cores);
    placement::calibrate_stopwatch(config);
    let consumers = consumers::open(config)?;
    let recovery = recover(config, &data, limits, (cluster, Arc::clone(&consumers)), &host)?;
    let Recovery { log, recovered, readers, cluster, shadow, outboxes, links, snapshot_seq } =
        recovery;
    let entrance = cluster.as_ref().map(|links| links.entrance.clone());
    if let Some(links) = &cluster {
        let _ = known.cluster.set(Arc::clone(&links.shared));
    }
    let cluster = cluster.map(|links| links.shared);
    let (asker, questions) = questions();
    let (link, admin_inputs, answers) = Link::new(host.engine_doorbell());
    let to_shadow = asker.clone().waking(shadow.sleeper.doorbell());
    let admin = Service::new(
        loaded,
        link,
        to_shadow,
        readers.clone(),
        cluster.clone(),
        crate::server::monitoring::log::set_level,
    );
    let _ = admin.consumers.set(Arc::clone(&consumers));
    let _ = known.consumers.set(Arc::clone(&consumers));
    let _ = known.has_drift.set(Arc::clone(&admin.has_drift));
    let log_stream = open_log_stream(config, readers.clone(), limits, entrance)?;
    let log_stream_address = log_stream.as_ref().map(|(_, address)| *address);
    if let Some((mut server, _)) = log_stream {
        let _ = admin.followers.set(server.followers());
        let (stop, admin) = (Arc::clone(&cold.stop), Arc::clone(&admin));
        server.serve_admin_by_role(move |role, message| admin.on_message(role, message));
        log_stream::watch_read_keys(config, server.read_keys(), Arc::clone(&stop))?;
        server.serve_consumers(Arc::clone(&consumers));
        consumers::watch(config, consumers, cluster.clone(), Arc::clone(&stop))?;
        let _ = known.followers.set(server.followers());
        cold.add("log stream", spawn("log stream", move || server.run(&stop)));
    }
    let (mut engine, ends) =
        connect_engine(config, limits, (log, links, admin_inputs), &host, &health, &flags)?;
    let writes_journal = host.writes_journal();
    // Until this host leads, the shadow engine has no feed to send snapshots on.
    let (feed_of_shadow, to_come) = sync_channel(1);
    let reports = shadow.engine.counts();
    let bells = host.gateway_doorbells();
    let shadow_thread = spawn_shadow_engine(
        shadow.engine,
        Doorbells { own: shadow.sleeper, gateways: bells.clone() },
        (to_come, questions),
        Duration::from_millis(config.feed.snapshot_ms),
        // A sandbox's logons and controls wait for this thread, often on a busy host.
        (config.host.durability, simulated.is_none()),
        layout.shadow_core(),
        Arc::clone(&cold.stop),
    );
    cold.add("shadow engine", shadow_thread);
    let _ = known.shadow_engine.set(asker);
    // With fused placement, the engine's doorbell is that of the transport.
    let ring = (host.placement != Placement::Split).then_some(&mut *host.transports[0]);
    match &cluster {
        None => replay(&mut engine, ring, &admin, simulated)?,
        Some(shared) => {
            serve_operators(&admin, &data, &mut cold)?;
            let ports = Arc::clone(&flags.client_ports);
            cluster::fence::start(Arc::clone(shared), Arc::clone(&health), ports, stall);
            if config.host.lock_memory {
                lock_memory(config)?;
            }
            pin(placement::follower_core(config, host.placement))?;
            let (data, stop) = (data.path(), &flags.stop);
            let follower = Follower { data, shared, stop, waiting, admin: &admin };
            if !follower.follow(&mut engine, ring, &host.engine_sleeper, config, out)? {
                return end(engine, cold, out);
            }
            let _ = flags.cluster.set(Arc::clone(shared));
        }
    }
    let replay_ms = begun.elapsed().as_millis();

    // 2. Clients: order entry.
    let addresses = allocations_of(|| listen(config, &mut host.transports))?;
    let Host { cores, placement, transports, fallback, engine_sleeper } = host;
    let back_end = transports[0].name();
    let (auth, checker) = auth_ways_of(Arc::clone(&admin.reference), transports.len());
    let rings = ends.gateways.into_iter().zip(outboxes).zip(auth);
    let ends_of_gateways =
        rings.map(|(((commands, events), outbox), auth)| Ends { commands, events, outbox, auth });
    let mut gateways = allocations_of(|| {
        let mut gateways = open_gateways(config, transports, ends_of_gateways.collect(), &health);
        gateways
            .iter_mut()
            .for_each(|gateway| gateway.follow_reference(Arc::clone(&admin.reference)));
        gateways
    });
    gateways[0].answers(answers);

    let stages = allocations_of(|| time_stages(config, &mut gateways, &admin, &mut cold));
    let mut to_tell = Metrics {
        stages: stages.clone(),
        health: Arc::clone(&health),
        reports,
        log: readers,
        unsent: Vec::new(),
        evicted: Vec::new(),
    };

    // 3. Market data: multicast, replay service, and FIX.
    let evicted = gateways.iter().map(Gateway::evicted).collect();
    let mut feed = Feed::open(config, &admin.reference, ends.feed_events, evicted)?;
    feed.publisher.lines().only_a = flags.cluster.get().map(|shared| shared.line_b_elsewhere());
    feed.publisher.send_again(engine.partition.recent_events().events(), PACKETS_SENT_AGAIN);

    let replay_address = feed.replay.as_ref().map(|(address, _)| *address);

    // 4. Cold threads. The venue is ready when they run.
    let _ = spawn("secrets", move || checker.run(&bells));
    let (log, bytes_max) = (
        Arc::clone(admin.reference.message_log()),
        u64::from(config.host.message_log_mib.get()) << 20,
    );
    let (writer, stop) =
        (message_log::Writer::new(log, data.path(), bytes_max), Arc::clone(&cold.stop));
    cold.add("message log", spawn("message log", move || writer.run(&stop)));
    let _ = admin.leader.set((Arc::clone(&health), stages));
    if cluster.is_none() {
        serve_operators(&admin, &data, &mut cold)?;
    }
    (to_tell.unsent, to_tell.evicted) = (feed.unsent.counts(), feed.evicted.counts());
    let mut monitor =
        Monitor::new(config, health, feed.unsent, feed.evicted, flags.cluster.get().cloned());
    monitor.look(); // Before the first client.
    let cycle = SnapshotCycle::new(CHANNEL_SNAPSHOT, config.feed.epoch);
    let begins_at = engine.partition.engine().seq();
    let of_leader = SnapshotFeed { cycle, lines: feed.snapshots, monitor, begins_at };
    let _ = feed_of_shadow.send(of_leader); // Its thread ends the process if it fails.
    if let Some((_, service)) = feed.replay {
        cold.add("feed", spawn_service(service, Arc::clone(&cold.stop)));
    }
    if config.host.lock_memory {
        lock_memory(config)?;
    }
    let waiting = layout.leader_waiting(config);
    let started = Started {
        symbols: admin.symbols(),
        rules: engine.partition.engine().active_rules().version(),
        back_end,
        path_to_device: engine.partition.log().journal().path_to_device().unwrap_or_default(),
        on_ring: writes_journal,
        fallback: fallback.as_deref(),
        feed: (&feed.sent_by, feed.fallback.as_deref()),
        placement,
        waiting,
        cores,
        plan: layout.describe(),
        addresses: &addresses,
        market_data: feed.over_fix.as_ref().map(|over_fix| (over_fix.address, over_fix.over_tls)),
        snapshot_seq,
        followed_to: flags.cluster.get().map(|_| engine.partition.engine().seq()),
        commands: recovered.commands.saturating_sub(snapshot_seq),
        torn_bytes: recovered.torn_bytes,
        replay_ms,
        replay: replay_address,
        log_stream: log_stream_address,
    };
    let market_data = started.market_data.into_iter().flat_map(|(plain, tls)| [Some(plain), tls]);
    let others = market_data.chain([replay_address]).flatten();
    let _ = flags
        .client_ports
        .set(addresses.iter().copied().chain(others).map(|address| address.port()).collect());
    announce(out, config, &started)?;
    let _ = known.venue.set(to_tell); // From now on the host is ready.
    if let Some(over_fix) = feed.over_fix {
        cold.add("market data over FIX", over_fix.serve(Arc::clone(&flags.stop)));
    }

    // 5. Hot threads, until a signal stops them. Then everything is written.
    let further = spawn_gateways(config, gateways.split_off(1), engine.clock, waiting, &flags);
    let edge = EdgePart { gateway: gateways.remove(0), publisher: feed.publisher };
    pin(config.host.core_of_gateway(0))?;
    if let Some(clock) = simulated {
        let addresses = started.for_sandbox().context("a sandbox's venue has every service")?;
        let engine = simulation::run(edge, engine, clock, addresses);
        flags.stop.store(true, Ordering::Relaxed);
        return end(engine, cold, out);
    }
    let engine = match placement {
        Placement::Split => {
            let core = config.host.engine_core;
            run_on_threads(edge, further, engine, (engine_sleeper, core), waiting, &flags)?
        }
        Placement::Fused | Placement::Auto => run_fused(edge, engine, waiting, &flags),
    };
    end(engine, cold, out)
}

/// Starts the threads of the admin service.
fn serve_operators(
    admin: &Arc<Service>,
    data: &DataDir,
    cold: &mut ColdThreads,
) -> anyhow::Result<()> {
    let listener = socket::listen(data.path())?;
    let (stop, service) = (Arc::clone(&cold.stop), Arc::clone(admin));
    cold.add(
        "operator",
        spawn("operator", move || {
            socket::serve(&listener, &stop, move |line| service.on_line(line))
        }),
    );
    // Not joined: it may be waiting for a peer, and it writes nothing.
    let (stop, service) = (Arc::clone(&cold.stop), Arc::clone(admin));
    let _ = spawn("reconciler", move || service.reconcile(&stop));
    Ok(())
}

/// Writes everything and stops the other threads.
fn end(mut engine: EnginePart, cold: ColdThreads, out: &mut impl Write) -> anyhow::Result<()> {
    let synced = engine.partition.log_mut().end();
    cold.join()?;
    synced.context("the journal could not be synced at the end")?;
    writeln!(out, "stopped in good order at sequence {}", engine.partition.engine().seq())?;
    Ok(())
}

/// Locks the data directory for this process.
fn lock_data_directory(config: &Config) -> anyhow::Result<DataDir> {
    let path = config.host.data.display();
    DataDir::lock(&config.host.data).map_err(|error| match error.kind() {
        std::io::ErrorKind::WouldBlock => anyhow!(
            "{path}: another portcullis process uses this data directory. Stop it, or choose \
             another directory with --data"
        ),
        _ => anyhow!("{path}: cannot use this data directory: {error}"),
    })
}

/// The configuration with the epoch of this data directory's log.
fn with_feed_epoch(config: &Config, data: &DataDir) -> anyhow::Result<Config> {
    let mut config = config.clone();
    config.feed.epoch = feed_epoch(&RealDisk, data.path(), config.feed.epoch, clock::utc_now_ns())
        .context("cannot read or write the epoch of the feed")?;
    Ok(config)
}

fn stop_on_signals() -> anyhow::Result<Arc<Flags>> {
    let flags = Arc::new(Flags::default());
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, Arc::clone(&flags.stop))
            .context("cannot listen for signals")?;
    }
    Ok(flags)
}

/// Log and shadow engine as recovered from disk.
struct Recovery {
    log: VenueLog,
    recovered: Recovered,
    readers: JournalReaders,
    cluster: Option<cluster::Links>,
    shadow: Shadow,
    /// Request messages for resends from the shadow engine, one for each gateway.
    outboxes: Vec<OutboxClient>,
    links: ShadowLinks,
    /// Sequence of the snapshot that the start uses; 0: none.
    snapshot_seq: u64,
}

/// The shadow engine before its thread runs, and the doorbell on which the thread will sleep.
struct Shadow {
    engine: ShadowEngine<JournalReader>,
    sleeper: Sleeper,
}

/// Channels between the hot engine and the shadow engine.
struct ShadowLinks {
    checkpoints: rtrb::Producer<(u64, u64)>,
    /// Last sequence that the log may delete.
    released: Arc<AtomicU64>,
}

/// Checks the journal, removes an unfinished batch at its end, and restores the shadow engine from
/// the newest snapshot.
fn recover(
    config: &Config,
    data: &DataDir,
    limits: Limits,
    (cluster, consumers): (Option<cluster::Host>, Arc<Consumers>),
    host: &Host,
) -> anyhow::Result<Recovery> {
    let mut settings = journal::Settings::new(config.venue.partition, config.host.durability);
    if cluster.as_ref().is_none_or(cluster::Host::is_founder) {
        settings.segment_bytes = u64::from(config.host.segment_kib) << 10;
    }
    let settings =
        settings.for_log_in(&RealDisk, data.path()).context("cannot read the journal")?;
    let of_feed = history::Settings {
        kept_bytes: config.feed.history_mib.saturating_mul(1 << 20),
        ..history::Settings::new(config.venue.partition, config.feed.epoch)
    };
    let begun = start(&RealDisk, data.path(), limits, settings, of_feed)?;
    let Start { mut journal, source, shadow, begun_seq, begun_batch, .. } = begun;
    let Start { outboxes, snapshots, history, .. } = begun;
    journal.allocate_segments_on_thread(cluster.is_some());
    if config.host.preallocate_log {
        journal.grow();
    }
    if !host.writes_journal() {
        journal.write_on_thread();
    }
    journal.wakes(host.engine_doorbell());
    let (recovered, readers) = (journal.recovered(), journal.readers());
    let (log, in_cluster, cluster) = match cluster {
        None => (VenueLog::Alone(journal), None, None),
        Some(cluster) => {
            let bell = host.engine_doorbell();
            let (replica, batch, links) =
                allocations_of(|| cluster.open_log(data.path(), journal, begun_batch, bell))?;
            let in_cluster = (batch, replica.vote_file());
            (VenueLog::Replicated(Box::new(replica)), Some(in_cluster), Some(links))
        }
    };

    let released = Arc::new(AtomicU64::new(0));
    let stores = DerivedStores {
        history,
        snapshots: snapshots.retaining(move || consumers.released_seq()),
        every_commands: config.host.snapshot_commands,
        released: Arc::clone(&released),
        cluster: in_cluster,
    };
    let way = |_| outbox_way(usize::from(config.fix.connections_max));
    let (mut to_shadow, servers): (Vec<_>, _) = (0..config.host.gateways).map(way).unzip();
    let sleeper = Sleeper::new().context("cannot create a doorbell (eventfd)")?;
    to_shadow.iter_mut().for_each(|outbox| outbox.wakes(sleeper.doorbell()));
    let (checkpoints, of_hot_engine) = allocations_of(|| rtrb::RingBuffer::new(CHECKPOINTS));
    let interval = SnapshotInterval {
        events: config.host.snapshot_events,
        log_bytes: config.host.snapshot_log_mib.saturating_mul(1 << 20),
    };
    let engine = ShadowEngine::new(shadow, source, outboxes, stores, servers, of_hot_engine)
        .with_snapshot_interval(interval)
        .with_messages_kept(config.host.messages_kept);
    Ok(Recovery {
        log,
        recovered,
        readers,
        cluster,
        shadow: Shadow { engine, sleeper },
        outboxes: to_shadow,
        links: ShadowLinks { checkpoints, released },
        snapshot_seq: begun_seq,
    })
}

/// Cores and transports of this host, and the placement of the hot threads.
struct Host {
    cores: usize,
    placement: Placement,
    /// One for each gateway, at least one.
    transports: Vec<BoxedTransport>,
    /// Why io_uring is not used.
    fallback: Option<String>,
    engine_sleeper: Sleeper,
}

impl Host {
    fn open(config: &Config, layout: &Layout) -> anyhow::Result<Self> {
        let (cores, placement) = (layout.cores, layout.placement);
        let (transport, fallback) = open_transport(config)?;
        let mut transports = vec![transport];
        for _ in 1..config.host.gateways {
            transports.push(open_transport(config)?.0);
        }
        // A preloaded stack must see the wait for the replication sockets.
        let is_preloaded = sys::preload::network_stack().is_some();
        let sleeper = if is_preloaded { Sleeper::with_epoll() } else { Sleeper::new() };
        let engine_sleeper = sleeper.context("cannot create a doorbell (eventfd)")?;
        Ok(Self { cores, placement, transports, fallback, engine_sleeper })
    }

    fn gateway_doorbells(&self) -> Vec<Doorbell> {
        self.transports.iter().map(|transport| transport.doorbell()).collect()
    }

    /// Whether gateway and engine share a thread, so that its io_uring also writes the journal.
    fn writes_journal(&self) -> bool {
        self.placement != Placement::Split && self.transports[0].writes_files()
    }

    /// Doorbell of the engine's thread.
    fn engine_doorbell(&self) -> Doorbell {
        match self.placement {
            Placement::Split => self.engine_sleeper.doorbell(),
            Placement::Fused | Placement::Auto => self.transports[0].doorbell(),
        }
    }
}

/// The outer ends of the engine's rings.
struct RingEnds {
    gateways: Vec<(CommandSender, EventReader<Event>)>,

    feed_events: EventReader<Event>,
}

/// Connects the partition with its journal and its rings.
fn connect_engine(
    config: &Config,
    limits: Limits,
    (log, links, admin): (VenueLog, ShadowLinks, AdminInputs),
    host: &Host,
    health: &Arc<Health>,
    flags: &Arc<Flags>,
) -> anyhow::Result<(EnginePart, RingEnds)> {
    let readers = host.transports.len() + 1;
    let (events, mut readers) = event_ring(config.limits.event_slots, readers, Event::new_zeroed());
    let feed_events = readers.pop().context("a reader for the feed")?;
    let mut rings = CommandReceivers::default();
    let is_split = host.placement == Placement::Split;
    let connect = |events| {
        let mut commands = rings.add();
        if is_split {
            commands.wakes(host.engine_doorbell());
        }
        (commands, events)
    };
    let gateways = allocations_of(|| readers.into_iter().map(connect).collect());

    let sleeping = if is_split { host.gateway_doorbells() } else { Vec::new() };
    let mut partition = Partition::administered(limits, log);
    partition.pace_feed(config.feed.pacing_us * 1000);
    let engine = EnginePart {
        partition,
        admin,
        rings,
        events: EventSender::new(events, sleeping),
        checkpoints: links.checkpoints,
        released: Released::new(links.released),
        stall: StallWatch::new(config.host.stall_ms * 1_000_000),
        health: Arc::clone(health),
        flags: Arc::clone(flags),
        clock: SteadyClock::default(),
    };
    Ok((engine, RingEnds { gateways, feed_events }))
}

/// Everything that sends market data, with its counters.
struct Feed {
    publisher: Publisher<OutLines>,
    snapshots: OutLines,
    over_fix: Option<Opened>,
    replay: Option<(SocketAddr, replay_service::Service)>,
    /// Transport of lines A and B, and why it is not the configured one.
    sent_by: String,
    fallback: Option<String>,
    unsent: Counted,
    /// Connections evicted before their logon, including those of order entry.
    evicted: Counted,
}

impl Feed {
    fn open(
        config: &Config,
        reference: &Arc<Reference>,
        events: EventReader<Event>,
        evicted: Vec<Arc<AtomicU64>>,
    ) -> anyhow::Result<Self> {
        let OpenFeed { mut lines, mut snapshots, fallback } = allocations_of(|| open_feed(config))?;
        let sent_by = lines.describe();
        let unsent = Counted::new(vec![lines.unsent(), snapshots.unsent()]);
        let mut evicted = Counted::new(evicted);
        let over_fix =
            open_market_data(config, reference)?.map(|(opened, [incremental, snapshot])| {
                lines.taps.push(incremental);
                snapshots.taps.push(snapshot);
                evicted.add(opened.evicted());
                opened
            });
        let replay = open_replay(config, reference, &mut lines, &mut snapshots)?;
        let packer = allocations_of(|| Packer::new(CHANNEL_INCREMENTAL, config.feed.epoch))
            .paced(config.feed.pacing_us != 0);
        let publisher = Publisher::new(events, packer, lines, config.feed.heartbeat_ms * 1_000_000);
        Ok(Self { publisher, snapshots, over_fix, replay, sent_by, fallback, unsent, evicted })
    }
}

/// Threads that are stopped after the hot ones.
#[derive(Default)]
struct ColdThreads {
    stop: Arc<AtomicBool>,
    threads: Vec<(&'static str, JoinHandle<()>)>,
}

impl ColdThreads {
    fn add(&mut self, name: &'static str, thread: JoinHandle<()>) {
        self.threads.push((name, thread));
    }

    fn join(self) -> anyhow::Result<()> {
        self.stop.store(true, Ordering::Release);
        for (name, thread) in self.threads {
            thread.join().map_err(|_| anyhow!("thread `{name}` panicked; its message is above"))?;
        }
        Ok(())
    }
}

/// Runs the first gateway and the feed on this thread, and the engine on another.
fn run_on_threads(
    edge: EdgePart<OutLines>,
    further_gateways: Vec<JoinHandle<()>>,
    engine: EnginePart,
    (sleeper, core): (Sleeper, Option<usize>),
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

/// Key of the ClOrdID hash table, unknown to clients. No state depends on it.
fn hash_seed() -> u64 {
    use std::hash::{BuildHasher, RandomState};
    RandomState::new().hash_one(std::process::id())
}

/// Touches and locks all memory, so that no hot thread has to allocate pages later.
fn lock_memory(config: &Config) -> anyhow::Result<()> {
    sys::host::lock_memory().map_err(|error| {
        config
            .error(
                "host.lock_memory",
                format!("the kernel does not lock the memory of this process: {error}"),
                "raise the limit (`ulimit -l unlimited`, systemd: LimitMEMLOCK=infinity), add \
                 memory, lower [limits], or remove the key",
            )
            .into()
    })
}
