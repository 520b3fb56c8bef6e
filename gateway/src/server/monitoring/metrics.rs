//! `/metrics`: the state of the venue as Prometheus reads it, written when somebody asks.
//!
//! Threads that are in a hurry only add to counters. The shadow engine tells how many orders and
//! sessions there are; it is a few milliseconds behind the log.

use crate::server::operator::Asker;
use acceptors::back_pressure::Health;
use acceptors::order_entry::stage_times::StageReader;
use engine::Engine;
use sbe_schemas::types::OrdRejReasonCode;
use std::fmt::{Display, Write};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use storage::derived::report_counts::ReportCounts;
use storage::journal::JournalReaders;
use storage::log_stream::server::Followers;
use storage::membership::Shared;
use sys::host::resident_bytes;

/// A venue that does not answer in this time is told without its state.
const PATIENCE: Duration = Duration::from_millis(500);

/// What this host knows, one after the other, while it starts.
#[derive(Default)]
pub(crate) struct Known {
    pub(crate) cluster: OnceLock<Arc<Shared>>,
    pub(crate) followers: OnceLock<Arc<Followers>>,
    pub(crate) has_drift: OnceLock<Arc<AtomicBool>>,
    /// Clients may log on.
    pub(crate) venue: OnceLock<Metrics>,
}

/// Where the numbers of a venue are.
pub(crate) struct Metrics {
    pub(crate) stages: StageReader,
    pub(crate) health: Arc<Health>,
    pub(crate) reports: Arc<ReportCounts>,
    pub(crate) log: JournalReaders,
    /// Packets of the feed that could not be sent.
    pub(crate) unsent: Vec<Arc<AtomicU64>>,
    /// Connections that were closed because too many had not logged on.
    pub(crate) evicted: Vec<Arc<AtomicU64>>,
    pub(crate) shadow_engine: Asker,
}

/// State of the engine.
struct State {
    commands: u64,
    open_orders: usize,
    sessions: usize,
    connected: usize,
    feed_messages: u64,
}

impl State {
    fn of(engine: &Engine) -> Self {
        let sessions = engine.sessions();
        Self {
            commands: engine.seq(),
            open_orders: engine.open_orders(),
            sessions: sessions.len(),
            connected: sessions.iter().filter(|session| session.bound.is_some()).count(),
            feed_messages: engine.feed_seq(),
        }
    }
}

/// The text. Unless `is_open`, the host is starting or stopping, or another one leads.
pub(crate) fn text(known: &Known, is_open: bool) -> String {
    let mut text = Text::default();
    text.gauge("ready", "Whether clients may log on here", u8::from(is_open));
    text.gauge("resident_memory_bytes", "Memory of the process", resident_bytes());
    if let Some(has_drift) = known.has_drift.get() {
        let help = "Whether this host's file has unapplied edits, or lacks a key";
        text.gauge("configuration_drift", help, u8::from(has_drift.load(Ordering::Relaxed)));
    }
    if let Some(cluster) = known.cluster.get() {
        write_cluster(&mut text, cluster);
    }
    if let Some(followers) = known.followers.get() {
        let help = "Last command that each follower of the log was sent";
        text.head("log_follower_commands", "gauge", help);
        for (address, sent) in followers.list() {
            text.line("log_follower_commands", &format!("{{follower=\"{address}\"}}"), sent);
        }
    }
    if let Some(metrics) = known.venue.get().filter(|_| is_open) {
        metrics.write(&mut text);
    }
    text.0
}

fn write_cluster(text: &mut Text, cluster: &Shared) {
    let status = cluster.status();
    let leads = status.leader == status.id && status.id != 0;
    text.gauge("cluster_leads", "Whether this host leads", u8::from(leads));
    text.gauge("cluster_has_leader", "Whether any host leads", u8::from(status.leader != 0));
    text.gauge("cluster_term", "Number of the election that was won last", status.term);
    text.counter("cluster_batches_total", "Batches that a majority has", status.committed);
    text.head(
        "cluster_behind_batches",
        "gauge",
        "Batches that each host lacks, as the leader sees it",
    );
    for (member, behind) in status.members.iter().zip(&status.behind) {
        if let Some(behind) = behind {
            let labels = format!("{{host=\"{}\"}}", member.name);
            text.line("cluster_behind_batches", &labels, behind);
        }
    }
}

impl Metrics {
    fn write(&self, text: &mut Text) {
        if let Ok(state) = self.shadow_engine.with(PATIENCE, State::of) {
            let help = "Commands in the log, from clients, timers and the operator";
            text.counter("commands_total", help, state.commands);
            text.counter("feed_messages_total", "Messages of the feed", state.feed_messages);
            text.gauge("open_orders", "Open orders", state.open_orders);
            text.gauge("sessions", "Sessions that are defined", state.sessions);
            text.gauge("sessions_connected", "Sessions that are logged on", state.connected);
            let behind = (self.log.committed_seq() - 1).saturating_sub(state.commands);
            let help = "Commands that the snapshots, outboxes and feed history do not have yet";
            text.gauge("derived_data_behind_commands", help, behind);
        }
        self.write_files(text);
        self.write_queues(text);
        text.head(
            "reports_total",
            "counter",
            "Reports to clients, by their name in the SBE schema",
        );
        for (kind, count) in self.reports.kinds() {
            text.line("reports_total", &format!("{{kind=\"{kind}\"}}"), count);
        }
        text.head("rejected_orders_total", "counter", "Rejected new orders, by reason");
        for (reason, count) in self.reports.rejects() {
            let reason = OrdRejReasonCode(reason);
            let name =
                reason.known().map_or_else(|| "Unknown".into(), |known| format!("{known:?}"));
            text.line("rejected_orders_total", &format!("{{reason=\"{name}\"}}"), count);
        }
        self.write_stages(text);
        let sum = |counts: &[Arc<AtomicU64>]| -> u64 {
            counts.iter().map(|count| count.load(Ordering::Relaxed)).sum()
        };
        let help = "Packets of the feed that could not be sent";
        text.counter("feed_unsent_packets_total", help, sum(&self.unsent));
        let help = "Connections closed because too many had not logged on";
        text.counter("evicted_connections_total", help, sum(&self.evicted));
        let help = "Whether new orders are refused because the disk is nearly full";
        text.gauge("disk_low", help, u8::from(self.health.disk_is_low()));
        let help = "Whether the log commits nothing although commands wait";
        text.gauge("journal_stalled", help, u8::from(self.health.is_stalled()));
        let help = "How far the time of the log is ahead of the clock of the host";
        text.gauge("clock_difference_seconds", help, self.health.log_ahead_ns() as f64 / 1e9);
    }

    fn write_files(&self, text: &mut Text) {
        let read = |value: &AtomicU64| value.load(Ordering::Relaxed);
        text.counter("log_bytes_total", "Length of the log", read(&self.reports.log_bytes));
        let commands = read(&self.reports.snapshot_seq);
        text.gauge("snapshot_commands", "Commands in the newest snapshot", commands);
        if commands > 0 {
            let at = read(&self.reports.snapshot_time_ns) as f64 / 1e9;
            text.gauge("snapshot_timestamp_seconds", "Time of the newest snapshot", at);
        }
        let free = self.health.disk_free_bytes();
        text.gauge("disk_free_bytes", "Free space for the data directory", free);
    }

    fn write_queues(&self, text: &mut Text) {
        let help = "Commands that the engine has not taken";
        text.gauge("command_queue_bytes", help, self.health.sum(|gateway| &gateway.command_bytes));
        let help = "Events that the gateways have not written";
        text.gauge("event_queue_events", help, self.health.sum(|gateway| &gateway.events));
        let help = "Clients that lack messages";
        text.gauge("clients_behind", help, self.health.sum(|gateway| &gateway.clients_behind));
    }

    fn write_stages(&self, text: &mut Text) {
        const NAME: &str = "request_stage_seconds";
        text.head(NAME, "histogram", "Time of requests in each part of the venue");
        for (stage, times) in self.stages.distributions() {
            let bucket = format!("{NAME}_bucket");
            for (end, count) in &times.up_to {
                let end = *end as f64 / 1e9;
                text.line(&bucket, &format!("{{stage=\"{stage}\",le=\"{end}\"}}"), count);
            }
            text.line(&bucket, &format!("{{stage=\"{stage}\",le=\"+Inf\"}}"), times.count);
            let labels = format!("{{stage=\"{stage}\"}}");
            text.line(&format!("{NAME}_sum"), &labels, times.sum_ns as f64 / 1e9);
            text.line(&format!("{NAME}_count"), &labels, times.count);
        }
    }
}

/// Lines of the text format. All names begin with `portcullis_`.
#[derive(Default)]
struct Text(String);

impl Text {
    fn head(&mut self, name: &str, kind: &str, help: &str) {
        let _ =
            writeln!(self.0, "# HELP portcullis_{name} {help}\n# TYPE portcullis_{name} {kind}");
    }

    fn line(&mut self, name: &str, labels: &str, value: impl Display) {
        let _ = writeln!(self.0, "portcullis_{name}{labels} {value}");
    }

    fn counter(&mut self, name: &str, help: &str, value: u64) {
        self.head(name, "counter", help);
        self.line(name, "", value);
    }

    fn gauge(&mut self, name: &str, help: &str, value: impl Display) {
        self.head(name, "gauge", help);
        self.line(name, "", value);
    }
}
