//! `/metrics`: the state of the venue as Prometheus reads it, written when it is requested.
//!
//! Threads that are in a hurry only add to counters. The shadow engine reports how many orders and
//! sessions there are; it is a few milliseconds behind the log.

use super::shadow_lag::ShadowLag;
use super::xdp_metrics;
use crate::server::monitoring::cluster_metrics;
use crate::server::operator::QuerySender;
use acceptors::back_pressure::Health;
use acceptors::order_entry::stage_times::{Distribution, StageReader};
use admin::current_problems::TradingHealth;
use app::metrics::{Labels, Scrape};
use config::Config;
use engine::Engine;
use engine::state::inspection::Capacity;
use engine::state::partitions::LinkStatus;
use engine::state::partitions::waiting::{Waited, waited};
use engine::state::recovery::Causes;
use feed::tap::TapGauge;
use parking_lot::Mutex;
use sbe_schemas::types::OrdRejReasonCode;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use storage::derived::report_counts::ReportCounts;
use storage::log_stream::consumers::{ConsumerStatus, Consumers};
use storage::log_stream::reports::Reports;
use storage::log_stream::server::Followers;
use storage::membership::DiskSpace;
use storage::membership::Shared;
use sys::host::resident_bytes;
use sys::threads::clock::{monotonic_ns, utc_now_ns};
use sys::timeouts::with_slack;

/// After this timeout, a scrape repeats the engine's values of the previous one.
const ENGINE_QUERY_TIMEOUT: Duration = Duration::from_millis(500);

/// What this host knows, one after the other, while it starts.
#[derive(Default)]
pub(crate) struct Known {
    pub(crate) cluster: OnceLock<Arc<Shared>>,
    pub(crate) followers: OnceLock<Arc<Followers>>,
    pub(crate) consumers: OnceLock<Arc<Consumers>>,
    pub(crate) reports: OnceLock<Arc<Reports>>,
    pub(crate) has_drift: OnceLock<Arc<AtomicBool>>,
    pub(crate) shadow_engine: OnceLock<QuerySender>,
    pub(crate) shadow_lag: OnceLock<Arc<ShadowLag>>,
    /// Set by `disk.rs`.
    pub(crate) disk: Mutex<Option<DiskSpace>>,
    /// Set by `watchdog.rs`.
    pub(crate) is_engine_stalled: AtomicBool,
    /// A thread off the order path that serves clients does not turn.
    pub(crate) is_thread_stalled: AtomicBool,
    /// Clients may log on.
    pub(crate) venue: OnceLock<Metrics>,
}

/// Where the numbers of a venue are.
pub(crate) struct Metrics {
    pub(crate) stages: StageReader,
    pub(crate) health: Arc<Health>,
    pub(crate) reports: Arc<ReportCounts>,
    /// Packets of the feed that could not be sent.
    pub(crate) unsent: Vec<Arc<AtomicU64>>,
    /// The taps on the incremental channel, by the name of the thread that reads each.
    pub(crate) taps: BTreeMap<&'static str, TapGauge>,
    /// Connections that were closed because too many had not logged on.
    pub(crate) evicted: Vec<Arc<AtomicU64>>,
}

/// State of the engine.
pub(super) struct State {
    commands: u64,
    open_orders: usize,
    sessions: usize,
    connected: usize,
    feed_messages: u64,
    waited: Waited,
    approvals: usize,
    pub(super) trading: TradingHealth,
}

impl State {
    /// `None`: there is no shadow engine yet, or it is busy.
    pub(super) fn request(known: &Known, connections_max: usize) -> Option<Self> {
        let mut state =
            known.shadow_engine.get()?.with(with_slack(ENGINE_QUERY_TIMEOUT), Self::of).ok()?;
        let connections =
            Capacity { name: "connections", used: state.connected, limit: connections_max };
        state.trading.capacities.push(connections);
        Some(state)
    }

    fn of(engine: &Engine) -> Self {
        let sessions = engine.sessions();
        Self {
            commands: engine.seq(),
            open_orders: engine.open_orders(),
            sessions: sessions.len(),
            connected: sessions.iter().filter(|session| session.bound.is_some()).count(),
            feed_messages: engine.feed_seq(),
            waited: waited(engine),
            approvals: engine.admin().pending_approvals().len(),
            trading: TradingHealth::of(engine),
        }
    }
}

/// Serves scrapes.
pub(super) struct Exporter {
    known: Arc<Known>,
    is_clustered: bool,
    connections_max: usize,
    /// Keeps the series present while the shadow engine waits for a stalled disk.
    last_state: RefCell<Option<State>>,
}

impl Exporter {
    pub(super) fn new(known: Arc<Known>, config: &Config) -> Self {
        let is_clustered = config.cluster.is_some();
        let connections_max = config.fix.connections_max.into();
        Self { known, is_clustered, connections_max, last_state: RefCell::default() }
    }

    /// All metrics that the host has by now, whether it is ready or not.
    pub(super) fn text(&self, is_ready: bool) -> String {
        let known = &self.known;
        let mut scrape = Scrape::new("portcullis");
        scrape.gauge("ready", "Whether clients may log on here", is_ready);
        scrape.gauge("resident_memory_bytes", "Memory of the process", resident_bytes());
        let help = "Whether the engine's thread is hung";
        scrape.gauge("engine_stalled", help, known.is_engine_stalled.load(Ordering::Relaxed));
        if let Some(has_drift) = known.has_drift.get() {
            let help = "Whether this host's file has unapplied edits, or lacks a key";
            scrape.gauge("configuration_drift", help, has_drift.load(Ordering::Relaxed));
        }
        xdp_metrics::write(&mut scrape);
        if self.is_clustered {
            cluster_metrics::write(&mut scrape, known.cluster.get().map(Arc::as_ref));
        }
        for (address, sent) in known.followers.get().iter().flat_map(|all| all.list()) {
            let help = "Last command that each follower of the log was sent";
            let labels = [("follower", &*address.to_string())];
            scrape.gauge_with("log_follower_commands", help, &labels, sent);
        }
        match known.consumers.get().map(|all| all.statuses()).transpose() {
            Ok(all) => all.iter().flatten().for_each(|one| write_consumer(&mut scrape, one)),
            Err(error) => tracing::warn!("metrics: cannot read the log consumers: {error}"),
        }
        if let Some(reports) = known.reports.get() {
            write_reports(&mut scrape, reports);
        }
        // Read before the state, which is therefore current if there is no lag.
        if let Some(lag) = known.shadow_lag.get().map(|lag| lag.read()) {
            let help =
                "Commands that the snapshots, message stores and feed history do not have yet";
            scrape.gauge("derived_data_behind_commands", help, lag.commands);
            let help = "How long the oldest of those commands has waited";
            scrape.gauge("derived_data_behind_seconds", help, lag.ns as f64 / 1e9);
        }
        if let Some(state) = State::request(known, self.connections_max) {
            self.last_state.replace(Some(state));
        }
        let state = self.last_state.borrow();
        for capacity in state.iter().flat_map(|state| &state.trading.capacities) {
            write_capacity(&mut scrape, capacity);
        }
        if let Some(disk) = *known.disk.lock() {
            write_disk(&mut scrape, disk);
        }
        if let Some(metrics) = known.venue.get() {
            metrics.write(&mut scrape, state.as_ref());
        }
        scrape.add_problems();
        scrape.encode()
    }
}

pub(super) fn sum(counts: &[Arc<AtomicU64>]) -> u64 {
    counts.iter().map(|count| count.load(Ordering::Relaxed)).sum()
}

fn write_capacity(scrape: &mut Scrape, capacity: &Capacity) {
    let labels = &[("capacity", capacity.name)];
    scrape.gauge_with("capacity_used", "Use of a bounded resource", labels, capacity.used);
    let help = "Capacity of a bounded resource";
    scrape.gauge_with("capacity_limit", help, labels, capacity.limit);
}

fn write_link(scrape: &mut Scrape, link: &LinkStatus, now: u64) {
    let labels = &[("peer", &*link.peer.to_string())];
    scrape.gauge_with("link_up", "Whether the link to a partition is up", labels, link.is_up);
    let help = "Entries that the peer has not confirmed";
    scrape.gauge_with("link_queue_bytes", help, labels, link.queue_bytes);
    scrape.gauge_with(
        "link_queue_bytes_max",
        "Limit of a link's queue",
        labels,
        link.queue_bytes_max,
    );
    let lag = link.oldest_time.map_or(0, |oldest| now.saturating_sub(oldest)) as f64 / 1e9;
    scrape.gauge_with("link_lag_seconds", "Age of the oldest entry in a link's queue", labels, lag);
    scrape.counter_with("link_queued_total", "Entries for the peer", labels, link.queued);
    scrape.counter_with("link_received_total", "Entries from the peer", labels, link.received);
}

fn write_disk(scrape: &mut Scrape, disk: DiskSpace) {
    scrape.gauge("disk_free_bytes", "Free space for the data directory", disk.free_bytes);
    let help = "Whether the disk is so full that this host, as leader, rejects new orders";
    scrape.gauge("disk_low", help, disk.is_low);
    let limit = (disk.used_bytes + disk.free_bytes).saturating_sub(disk.reserve_bytes);
    let used = disk.used_bytes as usize;
    let limit = limit as usize;
    write_capacity(scrape, &Capacity { name: "disk_bytes", used, limit });
}

/// The problems are not in `portcullis_problem`, whose alerts would then fire twice.
fn write_reports(scrape: &mut Scrape, reports: &Reports) {
    for standby in reports.standbys() {
        let labels = [("standby", standby.name.as_str())];
        scrape.gauge_with(
            "standby_up",
            "Whether the standby copies the log",
            &labels,
            standby.is_up,
        );
    }
    let problems = reports.problems();
    let series = problems.iter().map(|reported| {
        let problem = &reported.problem;
        [
            ("consumer", reported.consumer.as_str()),
            ("kind", &problem.kind),
            ("severity", &problem.severity),
            ("subject", &problem.subject),
        ]
    });
    for labels in std::collections::BTreeSet::from_iter(series) {
        scrape.gauge_with(
            "consumer_problem",
            "A problem that a consumer reports; always 1",
            &labels,
            true,
        );
    }
}

fn write_consumer(scrape: &mut Scrape, consumer: &ConsumerStatus) {
    let labels = &[("consumer", consumer.name.as_str())];
    let mut gauge = |name, help, value: u64| scrape.gauge_with(name, help, labels, value);
    let help = "Last command that the consumer has acknowledged";
    gauge("log_consumer_commands", help, consumer.seq.unwrap_or(0));
    let help = "Log and snapshots that are kept only for the consumer";
    gauge("log_consumer_retained_bytes", help, consumer.retained_bytes);
    let help = "Limit of that retention, from the configuration and the free disk space";
    gauge("log_consumer_retained_bytes_max", help, consumer.retained_bytes_max);
    gauge("log_consumer_connected", "Whether it acknowledges", consumer.connected.into());
    let help = "Whether this host's log begins after the consumer's position";
    gauge("log_consumer_lost", help, consumer.lost.into());
}

impl Metrics {
    fn write(&self, scrape: &mut Scrape, state: Option<&State>) {
        if let Some(state) = state {
            let help = "Commands in the log, from clients, timers and the operator";
            scrape.counter("commands_total", help, state.commands);
            scrape.counter("feed_messages_total", "Messages of the feed", state.feed_messages);
            scrape.gauge("open_orders", "Open orders", state.open_orders);
            scrape.gauge("sessions", "Sessions that are defined", state.sessions);
            scrape.gauge("sessions_connected", "Sessions that are logged on", state.connected);

            let now = utc_now_ns().saturating_add_signed(self.health.log_ahead_ns());
            state.trading.links.iter().for_each(|link| write_link(scrape, link, now));
            let help = "Requests that have waited for funds or limits of other partitions";
            scrape.counter("funds_waits_total", help, state.waited.requests);
            scrape.time_counter("funds_wait_seconds_total", "Sum of these waits", state.waited.ns);
            let help = "Auctions that go on because their price is outside their range";
            scrape.gauge("auctions_extended", help, state.trading.extended_auctions.len());
            let help = "Whether such auctions last until the operator releases them";
            let waits = usize::from(state.trading.auctions_wait_for_operator);
            scrape.gauge("auctions_wait_for_operator", help, waits);
            for (cause, name) in Causes::NAMED {
                let help = "Whether the partition takes only cancels, for this cause";
                scrape.gauge_with(
                    "recovery",
                    help,
                    &[("cause", name)],
                    state.trading.recovery.has(cause),
                );
            }
            scrape.gauge(
                "approvals_pending",
                "Commands that wait for a second key",
                state.approvals,
            );
            let age = state.trading.approvals_since.map_or(0, |since| now.saturating_sub(since))
                as f64
                / 1e9;
            scrape.gauge("approvals_oldest_seconds", "Age of the oldest pending approval", age);
        }
        self.write_files(scrape);
        self.write_queues(scrape);
        let help = "Reports to clients, by their name in the SBE schema";
        for (kind, count) in self.reports.kinds() {
            scrape.counter_with("reports_total", help, &[("kind", kind)], count);
        }
        let help = "Rejected new orders, by reason";
        for (reason, count) in self.reports.rejects() {
            let reason = OrdRejReasonCode(reason);
            let name = reason.known().map_or("Unknown", |known| known.schema_name());
            scrape.counter_with("rejected_orders_total", help, &[("reason", name)], count);
        }
        self.write_stages(scrape);
        let [hits, misses] = self.health.shape_counts();
        let help = "FIX orders, cancels and replaces decoded by a learned shape";
        scrape.counter("fix_shape_hits_total", help, hits);
        let help = "FIX orders, cancels and replaces decoded by the general decoder";
        scrape.counter("fix_shape_misses_total", help, misses);
        let help = "Packets of the feed that could not be sent";
        scrape.counter("feed_unsent_packets_total", help, sum(&self.unsent));
        for (thread, tap) in &self.taps {
            let labels = [("thread", *thread)];
            let help = "Published feed messages that a thread has yet to apply";
            scrape.gauge_with("feed_lag_messages", help, &labels, tap.lag_messages());
            let help = "How late a thread passes feed messages on to its subscribers";
            let lag = tap.lag_ns(monotonic_ns()) as f64 / 1e9;
            scrape.gauge_with("feed_lag_seconds", help, &labels, lag);
            let help = "Packets of the feed that a thread was too slow to take";
            scrape.counter_with("feed_dropped_packets_total", help, &labels, tap.dropped());
        }
        let help = "Connections closed because too many had not logged on";
        scrape.counter("evicted_connections_total", help, sum(&self.evicted));
        let help = "Connections closed because their PROXY protocol header was invalid or late";
        scrape.counter(
            "proxy_headers_rejected_total",
            help,
            net::stream::proxied::proxy_headers_rejected(),
        );
        let help = "Whether the log commits nothing although commands wait";
        scrape.gauge("journal_stalled", help, self.health.is_stalled());
        let help = "How far the time of the log is ahead of the clock of the host";
        scrape.gauge("clock_difference_seconds", help, self.health.log_ahead_ns() as f64 / 1e9);
    }

    fn write_files(&self, scrape: &mut Scrape) {
        let read = |value: &AtomicU64| value.load(Ordering::Relaxed);
        scrape.counter("log_bytes_total", "Length of the log", read(&self.reports.log_bytes));
        let commands = read(&self.reports.snapshot_seq);
        scrape.gauge("snapshot_commands", "Log sequence of the newest snapshot", commands);
        if commands > 0 {
            let at = read(&self.reports.snapshot_time_ns) as f64 / 1e9;
            scrape.gauge("snapshot_timestamp_seconds", "Time of the newest snapshot", at);
        }
    }

    fn write_queues(&self, scrape: &mut Scrape) {
        let help = "Commands that the engine has not taken";
        scrape.gauge(
            "command_queue_bytes",
            help,
            self.health.sum(|gateway| &gateway.command_bytes),
        );
        let help = "Events that the gateways have not written";
        scrape.gauge("event_queue_events", help, self.health.sum(|gateway| &gateway.events));
        let help = "Clients that lack messages";
        scrape.gauge("clients_behind", help, self.health.sum(|gateway| &gateway.clients_behind));
    }

    fn write_stages(&self, scrape: &mut Scrape) {
        let name = "request_stage_seconds";
        let help = "Request latency by stage";
        for (stage, times) in self.stages.distributions() {
            write_times(scrape, name, help, &[("stage", stage)], &times);
        }
        let help = "Lower bound of the wait before a request is decoded";
        write_times(scrape, "request_wait_seconds", help, &[], &self.stages.wait_distribution());
    }
}

fn write_times(scrape: &mut Scrape, name: &str, help: &str, labels: Labels, times: &Distribution) {
    let buckets = times.up_to.iter().map(|&(end_ns, count)| (end_ns as f64 / 1e9, count));
    let sum = times.sum_ns as f64 / 1e9;
    scrape.histogram_with(name, help, labels, buckets, sum, times.count);
}
