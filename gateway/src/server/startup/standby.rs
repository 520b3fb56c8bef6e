//! The second stage of a start: recovers the state, starts what a follower runs, and replays the
//! log until this host leads. Next: `leader.rs`.

use super::first_memory::request_first_memory;
use super::gateways::open_transport;
use super::log_stream::{open_log_stream, watch_read_keys};
use super::lost_end::LogEnd;
use super::placement::{self, Layout, Publisher, pin};
use super::process::Process;
use super::replay::{Follower, replay};
use super::shadow_thread::{Doorbells, spawn_shadow_engine};
use super::snapshot_feed::SnapshotFeed;
use super::{cluster, consumers, lock_memory};
use crate::server::administration::{Admin, AdminInputs, Elected, Responses, ThisHost, socket};
use crate::server::monitoring::shadow_lag::ShadowLag;
use crate::server::operator::{Question, questions};
use crate::server::startup::shadow_thread::ShadowSettings;
use crate::server::threads::{EnginePart, Flags, Released};
use ::cluster::venue_log::VenueLog;
use acceptors::back_pressure::{Health, StallWatch};
use acceptors::command_ring::{CommandReceivers, CommandSender, EventSender};
use acceptors::fix_market_data::remote::FeedEntrance;
use acceptors::links::{LinkEntrance, Links};
use anyhow::Context;
use config::{Config, Placement};
use engine::partition::pacing::PacketRule;
use engine::{Event, Limits, Partition};
use net::BoxedTransport;
use problems::ProblemKind;
use sandbox::venue::protocol::Clock;
use service::Loaded;
use std::io::Write;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;
use storage::derived::ReportSource;
use storage::derived::feed_history as history;
use storage::derived::report_counts::ReportCounts;
use storage::derived::shadow_engine::{
    DerivedStores, MessageStoreClient, ShadowEngine, message_store_channel,
};
use storage::derived::snapshot_interval::SnapshotInterval;
use storage::journal::{self, JournalReader, JournalReaders, Recovered};
use storage::log_stream::LogStreamServer;
use storage::log_stream::consumers::Consumers;
use storage::log_stream::messages::LINK;
use storage::log_stream::reports::Reports;
use storage::membership::Shared;
use storage::recovery::Start;
use storage::recovery::{EndRules, start};
use sys::fs::budget::WriteBudget;
use sys::fs::file::DataDir;
use sys::populate::{self, allocations_of};
use sys::tcp::encrypted::{self, Sender};
use sys::threads::clock::SteadyClock;
use sys::threads::event_ring::{EventReader, event_ring};
use sys::threads::idle::Waiting;
use sys::threads::thread::spawn;
use sys::{Doorbell, RealDisk, Sleeper};
use zerocopy::FromZeros;

/// Checkpoints by which the shadow engine may lag behind.
const CHECKPOINTS: usize = 65_536;
/// Of the log, for readers that keep up: a quarter of a second at 50 000 orders a second.
const RECENT_LOG_BYTES: usize = 4 << 20;
const POPULATE_UNSUPPORTED: &str =
    "orders will wait for page faults: use Linux 5.14 or newer, or set host.lock_memory";

/// A host that has its state and serves no clients yet.
pub(super) struct Standby {
    pub(super) host: Host,
    pub(super) engine: EnginePart,
    pub(super) admin: Admin,
    pub(super) cluster: Option<Arc<Shared>>,
    pub(super) edge: EdgeEnds,
    pub(super) shadow: RunningShadow,
    pub(super) log: OpenLog,
    waiting: Waiting,
}

/// What the gateways and the publisher will be connected to.
pub(super) struct EdgeEnds {
    pub(super) rings: RingEnds,
    /// One for each gateway.
    pub(super) message_stores: Vec<MessageStoreClient>,
    pub(super) responses: Responses,
}

/// The shadow engine once its thread runs.
pub(super) struct RunningShadow {
    pub(super) reports: Arc<ReportCounts>,
    /// Until this host leads, it has no feed to send snapshots on.
    pub(super) feed: SyncSender<SnapshotFeed>,
}

/// Where the log is served, and what its recovery has found.
pub(super) struct OpenLog {
    pub(super) stream: Option<SocketAddr>,
    pub(super) recovered: Recovered,
    /// Sequence of the snapshot that the start uses; 0: none.
    pub(super) snapshot_seq: u64,
}

impl Standby {
    pub(super) fn open(
        process: &mut Process,
        config: &Config,
        loaded: Loaded,
        cluster: Option<cluster::Host>,
        start: &super::Start,
        log_end: &LogEnd,
    ) -> anyhow::Result<Self> {
        let limits = config.engine_limits(hash_seed());
        if start.simulated.is_none() {
            populate::start(|| {
                ProblemKind::SetupIsLimited.raise("page faults", POPULATE_UNSUPPORTED)
            });
        }
        let host = process.open_host(config, start)?;
        let waiting = placement::waiting(config, host.cores);
        placement::calibrate_stopwatch(config);
        let consumers = consumers::open(config)?;
        let Recovery {
            log,
            recovered,
            readers,
            cluster,
            shadow,
            message_stores,
            links,
            snapshot_seq,
        } = recover(
            config,
            &process.data,
            limits,
            cluster,
            Arc::clone(&consumers),
            &host,
            log_end,
        )?;
        let (entrance, cluster) = cluster.map(|links| (links.entrance, links.shared)).unzip();
        let (server, stream) = open_log_stream(config, readers.clone(), limits, entrance)?.unzip();

        let reports = Arc::new(Reports::open(&config.host.data)?);
        let this_host = ThisHost {
            config: loaded.config.clone(),
            cluster: cluster.clone(),
            journal: readers.clone(),
            consumers: Arc::clone(&consumers),
            reports: Arc::clone(&reports),
            followers: server.as_ref().map(LogStreamServer::followers),
            engine_bell: host.engine_doorbell(),
        };
        process.monitor(&this_host);
        let (requester, questions) = questions();
        let to_shadow = requester.clone().waking(shadow.sleeper.doorbell());
        let (admin, admin_inputs, responses) =
            Admin::start(loaded, this_host, to_shadow, Arc::clone(&process.cold.stop))?;
        let _ = process.known.has_drift.set(Arc::clone(&admin.has_drift));
        // A command can give any venue with a log stream further partitions.
        let peers = server.as_ref().map(|_| {
            let bell = host.engine_doorbell();
            let health = Arc::clone(&process.health);
            Links::new(bell, host.transports[0].doorbell(), health, Arc::clone(&admin.joining))
        });
        if let Some(mut server) = server {
            if let Some(entrance) = peers.as_ref().map(Links::entrance) {
                let feeds = Arc::clone(&process.feed_entrance);
                server.serve_links(move |message, connection| {
                    serve_peer(message, connection, &entrance, feeds.get())
                });
            }
            process.serve_log_stream(
                config,
                server,
                &admin,
                consumers,
                reports,
                cluster.clone(),
            )?;
        }

        let health = &process.health;
        let flags = &process.flags;
        let (mut engine, rings) = connect_engine(
            config,
            limits,
            EngineInputs { log, links, admin: admin_inputs },
            &host,
            health,
            flags,
        )?;
        peers.into_iter().for_each(|peers| engine.rings.add_links(peers));
        request_first_memory(config, &mut engine.partition, shadow.engine.engine());
        let reports = shadow.engine.counts();
        // A sandbox's logons and controls wait for that thread, often on a busy host.
        let feed = process.run_shadow(config, shadow, &host, questions, start.simulated.is_none());
        let _ = process.known.shadow_engine.set(requester);
        Ok(Self {
            host,
            engine,
            admin,
            cluster,
            edge: EdgeEnds { rings, message_stores, responses },
            shadow: RunningShadow { reports, feed },
            log: OpenLog { stream, recovered, snapshot_seq },
            waiting,
        })
    }

    /// Replays or follows the log until this host leads. `None`: it was stopped before.
    pub(super) fn wait_for_election(
        &mut self,
        process: &mut Process,
        config: &Config,
        simulated: Option<Clock>,
        out: &mut impl Write,
    ) -> anyhow::Result<Option<Elected>> {
        let Self { host, engine, admin, waiting, .. } = self;
        // With fused placement, the engine's doorbell is that of the transport.
        let ring = (host.placement != Placement::Split).then_some(&mut *host.transports[0]);
        let Some(shared) = &self.cluster else {
            let elected = replay(engine, ring, admin, simulated)?;
            // In a cluster, this is over before the first election, and must not delay a failover.
            populate::await_requests();
            return Ok(Some(elected));
        };
        process.serve_operators(admin)?;
        let flags = &process.flags;
        let stall = Duration::from_millis(config.host.stall_ms);
        let health = Arc::clone(&process.health);
        cluster::fence::start(Arc::clone(shared), health, Arc::clone(flags), stall);
        if config.host.lock_memory {
            lock_memory(config)?;
        }
        pin(placement::follower_core(config, host.placement))?;
        let data = process.data.path();
        let stop = &flags.stop;
        let follower =
            Follower { channel: process.channel, data, shared, stop, waiting: *waiting, admin };
        let elected = follower.follow(engine, ring, &host.engine_sleeper, config, out)?;
        if elected.is_some() {
            let _ = flags.cluster.set(Arc::clone(shared));
        }
        Ok(elected)
    }
}

/// Passes on the connection of another partition: a link, or its feed.
fn serve_peer(
    message: &[u8],
    (mut sender, receiver): (Sender, encrypted::Receiver),
    links: &LinkEntrance,
    feeds: Option<&FeedEntrance>,
) {
    let &[kind, peer, ref version @ ..] = message else { return };
    if kind == LINK {
        return links.accept(peer, version.first().copied(), (sender, receiver));
    }
    let Some(feeds) = feeds else { return };
    let confirmed = sender.put(&[&[kind]]).and_then(|()| sender.flush());
    if confirmed.is_ok() {
        feeds.serve(peer, (sender, receiver));
    }
}

impl Process {
    fn open_host(&self, config: &Config, start: &super::Start) -> anyhow::Result<Host> {
        let mut host = allocations_of(|| Host::open(config, &self.layout, &self.flags))?;
        if start.simulated.is_some() {
            // A sandbox's packets must not depend on timing, and have left when a control returns.
            host.packet_rule = PacketRule::EachBatch;
            host.publisher = Publisher::Inline;
        }
        Ok(host)
    }

    fn monitor(&self, host: &ThisHost) {
        let _ = self.known.consumers.set(Arc::clone(&host.consumers));
        let _ = self.known.reports.set(Arc::clone(&host.reports));
        let _ = host.cluster.clone().map(|shared| self.known.cluster.set(shared));
        let _ = host.followers.clone().map(|followers| self.known.followers.set(followers));
    }

    fn serve_log_stream(
        &mut self,
        config: &Config,
        mut server: LogStreamServer,
        admin: &Admin,
        consumers: Arc<Consumers>,
        reports: Arc<Reports>,
        cluster: Option<Arc<Shared>>,
    ) -> anyhow::Result<()> {
        let stop = Arc::clone(&self.cold.stop);
        let admin = admin.clone();
        server.serve_admin(move |role, message| admin.on_message(role, message));
        watch_read_keys(config, server.read_keys(), Arc::clone(&stop))?;
        server.serve_consumers(Arc::clone(&consumers));
        server.serve_reports(Arc::clone(&reports));
        consumers::watch(config, consumers, reports, cluster, Arc::clone(&stop))?;
        self.cold.add("log stream", spawn("log stream", move || server.run(&stop)));
        Ok(())
    }

    pub(super) fn serve_operators(&mut self, admin: &Admin) -> anyhow::Result<()> {
        let listener = socket::listen(self.data.path())?;
        let stop = Arc::clone(&self.cold.stop);
        let admin = admin.clone();
        let serve = move || socket::serve(&listener, &stop, move |line| admin.on_line(line));
        self.cold.add("operator", spawn("operator", serve));
        Ok(())
    }

    fn run_shadow(
        &mut self,
        config: &Config,
        shadow: Shadow,
        host: &Host,
        questions: Receiver<Question>,
        is_background: bool,
    ) -> SyncSender<SnapshotFeed> {
        let _ = self.known.shadow_lag.set(Arc::clone(&shadow.lag));
        let (feed, to_come) = sync_channel(1);
        let thread = spawn_shadow_engine(
            shadow.engine,
            Doorbells {
                own: shadow.sleeper,
                resends: shadow.resends,
                gateways: host.gateway_doorbells(),
            },
            to_come,
            questions,
            ShadowSettings {
                snapshot_interval: Duration::from_millis(config.feed.snapshot_ms),
                durability: config.host.durability,
                is_background,
                core: self.layout.shadow_core(),
                lag: shadow.lag,
                health: Arc::clone(&self.health),
            },
            Arc::clone(&self.cold.stop),
        );
        self.cold.add("shadow engine", thread);
        feed
    }
}

/// Log and shadow engine as recovered from disk.
struct Recovery {
    log: VenueLog,
    recovered: Recovered,
    readers: JournalReaders,
    cluster: Option<cluster::Links>,
    shadow: Shadow,
    /// Request messages for resends from the shadow engine, one for each gateway.
    message_stores: Vec<MessageStoreClient>,
    links: ShadowLinks,
    /// Sequence of the snapshot that the start uses; 0: none.
    snapshot_seq: u64,
}

/// The shadow engine before its thread runs, and the doorbells on which its threads will sleep.
struct Shadow {
    engine: ShadowEngine<JournalReader>,
    sleeper: Sleeper,
    resends: Sleeper,
    lag: Arc<ShadowLag>,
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
    cluster: Option<cluster::Host>,
    consumers: Arc<Consumers>,
    host: &Host,
    log_end: &LogEnd,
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
    let end = EndRules {
        expected: log_end.expected,
        synced_before_power_loss: log_end.synced_before_power_loss,
        on_accepted: &|| log_end.declare_loss(data.path()),
    };
    let begun = start(&RealDisk, data.path(), limits, settings, of_feed, end)?;
    let Start { mut journal, source, shadow, begun_seq, begun_batch, .. } = begun;
    let Start { outboxes: message_stores, snapshots, history, .. } = begun;
    let budget = WriteBudget::new(u64::from(config.host.background_mib_per_s) << 20);
    journal.limit_zeros(budget.clone());
    // On a frozen disk, a page fault in the mapping can stop every thread of the process, also the
    // one that disconnects the clients of a replaced leader.
    if cluster.is_none()
        && let Some(preparer) = journal.page_preparer()
    {
        spawn("log pages", move || preparer.run());
    }
    journal.allocate_segments_on_thread(cluster.is_some());
    if config.host.preallocate_log {
        journal.grow();
    }
    if !host.writes_journal() {
        journal.write_on_thread();
    }
    journal.keep_recent_bytes(RECENT_LOG_BYTES);
    journal.wakes(host.engine_doorbell());
    let recovered = journal.recovered();
    let readers = journal.readers();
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
    let way = |_| message_store_channel(usize::from(config.fix.connections_max));
    let (mut to_shadow, servers): (Vec<_>, _) = (0..config.host.gateway_count()).map(way).unzip();
    let sleeper = Sleeper::new().context("cannot create a doorbell (eventfd)")?;
    let resends = Sleeper::new().context("cannot create a doorbell (eventfd)")?;
    to_shadow.iter_mut().for_each(|message_store| message_store.wakes(resends.doorbell()));
    let (checkpoints, of_hot_engine) = allocations_of(|| rtrb::RingBuffer::new(CHECKPOINTS));
    let interval = SnapshotInterval {
        events: config.host.snapshot_events,
        log_bytes: config.host.snapshot_log_mib.saturating_mul(1 << 20),
    };
    let engine = ShadowEngine::new(shadow, source, message_stores, stores, servers, of_hot_engine)
        .with_snapshot_interval(interval)
        .with_snapshot_thread(budget)
        .with_messages_kept(config.host.messages_kept);
    engine.resender().rebuild_from(ReportSource {
        data: data.path().into(),
        partition: settings.partition,
        limits,
        log: readers.clone(),
    });
    let lag = Arc::new(ShadowLag::new(engine.counts(), readers.clone()));
    Ok(Recovery {
        log,
        recovered,
        readers,
        cluster,
        shadow: Shadow { engine, sleeper, resends, lag },
        message_stores: to_shadow,
        links: ShadowLinks { checkpoints, released },
        snapshot_seq: begun_seq,
    })
}

/// Cores and transports of this host, and the placement of the hot threads.
pub(super) struct Host {
    pub(super) cores: usize,
    pub(super) placement: Placement,
    pub(super) packet_rule: PacketRule,
    pub(super) publisher: Publisher,
    /// One for each gateway, at least one.
    pub(super) transports: Vec<BoxedTransport>,
    /// Why io_uring is not used.
    pub(super) fallback: Option<String>,
    pub(super) engine_sleeper: Sleeper,
}

impl Host {
    fn open(config: &Config, layout: &Layout, flags: &Flags) -> anyhow::Result<Self> {
        let cores = layout.cores;
        let placement = layout.placement;
        // Each has a budget of its own, because clients are spread over all.
        let open = || allocations_of(|| open_transport(config, flags));
        let (transport, fallback) = open()?;
        let mut transports = vec![transport];
        for _ in 1..config.host.gateway_count() {
            transports.push(open()?.0);
        }
        // A preloaded stack must see the wait for the replication sockets.
        let is_preloaded = sys::preload::network_stack().is_some();
        let sleeper = if is_preloaded { Sleeper::with_epoll() } else { Sleeper::new() };
        let engine_sleeper = sleeper.context("cannot create a doorbell (eventfd)")?;
        let packet_rule = layout.packet_rule(config);
        let publisher = layout.publisher(config);
        Ok(Self { cores, placement, packet_rule, publisher, transports, fallback, engine_sleeper })
    }

    pub(super) fn gateway_doorbells(&self) -> Vec<Doorbell> {
        self.transports.iter().map(|transport| transport.doorbell()).collect()
    }

    /// Whether gateway and engine share a thread, so that its io_uring also writes the journal.
    pub(super) fn writes_journal(&self) -> bool {
        self.placement != Placement::Split && self.transports[0].writes_files()
    }

    /// Doorbell of the engine's thread.
    pub(super) fn engine_doorbell(&self) -> Doorbell {
        match self.placement {
            Placement::Split => self.engine_sleeper.doorbell(),
            Placement::Fused | Placement::Auto => self.transports[0].doorbell(),
        }
    }
}

/// The outer ends of the engine's rings.
pub(super) struct RingEnds {
    pub(super) gateways: Vec<(CommandSender, EventReader<Event>)>,
    pub(super) feed_events: EventReader<Event>,
}

/// What the engine reads from and writes to, beside its rings.
struct EngineInputs {
    log: VenueLog,
    links: ShadowLinks,
    admin: AdminInputs,
}

/// Connects the partition with its journal and its rings.
fn connect_engine(
    config: &Config,
    limits: Limits,
    EngineInputs { log, links, admin }: EngineInputs,
    host: &Host,
    health: &Arc<Health>,
    flags: &Arc<Flags>,
) -> anyhow::Result<(EnginePart, RingEnds)> {
    let readers = host.transports.len() + 1;
    let (events, mut readers) = event_ring(config.limits.event_slots, readers, Event::new_zeroed());
    let feed_events = readers.pop().context("a reader for the feed")?;
    let mut rings = allocations_of(CommandReceivers::default);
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
    let mut partition = Partition::new(limits, log);
    partition.pace_feed(host.packet_rule);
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

/// Key of the ClOrdID hash table, unknown to clients. No state depends on it.
fn hash_seed() -> u64 {
    use std::hash::{BuildHasher, RandomState};
    RandomState::new().hash_one(std::process::id())
}
