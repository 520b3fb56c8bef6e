//! What the recorder knows of the venue, and the acknowledgements that make it retain its log.

use crate::config::Config;
use crate::log::lock;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Mutex;
use std::time::{Duration, Instant};
use storage::identity::Identity;
use storage::log_stream::Source;
use storage::log_stream::consumers::{Acknowledgement, Receipt};
use storage::log_stream::currency::{HostWatch, Verdict};
use storage::log_stream::messages::Committed;
use sys::threads::clock::utc_now_ns;
use sys::timeouts::with_slack;

pub(crate) const ACKNOWLEDGE_INTERVAL: Duration = Duration::from_secs(1);
/// Longer than a failover. The venue counts as unreachable after this time.
const SILENCE_MAX: Duration = Duration::from_secs(3);
/// Time for the first connection, which includes the transfer of a snapshot.
const STARTUP_MAX: Duration = Duration::from_secs(30);

pub(crate) struct Venue {
    pub(crate) source: Source,
    /// The name of this consumer.
    pub(crate) consumer: String,
    instance: u64,
    pub(super) watch: HostWatch,
    started: Instant,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The last report of the host that is followed.
    last_report: Option<(Instant, Committed)>,
    followed: String,
    /// Why the log is not copied now.
    problem: Option<String>,
    /// The last command that no store needs; `None`: unknown.
    released_seq: Option<u64>,
    hosts: BTreeMap<String, Host>,
}

struct Host {
    receipt: Receipt,
    received: Instant,
}

impl Venue {
    pub(crate) fn new(config: &Config) -> anyhow::Result<Self> {
        // The same after a restart, so that the venue does not take it for a second recorder.
        let mut hasher = DefaultHasher::new();
        let host_name = std::fs::read("/proc/sys/kernel/hostname").unwrap_or_default();
        (host_name, std::path::absolute(&config.data)?).hash(&mut hasher);
        let source = config.source()?;
        Ok(Self {
            watch: HostWatch::new(source.clone()),
            source,
            consumer: config.name.clone(),
            instance: hasher.finish(),
            started: Instant::now(),
            state: Mutex::default(),
        })
    }

    /// Tells a host what the stores no longer need. `None`: it is down, or an earlier release.
    pub(crate) fn acknowledge(&self, host: &str, log: Option<Identity>) -> Option<Receipt> {
        let name = self.consumer.clone();
        let seq = lock(&self.state).released_seq;
        let acknowledgement = Acknowledgement { name, instance: self.instance, log, seq };
        let receipt = acknowledgement.send(host, &self.source.key).ok()?;
        let mut state = lock(&self.state);
        let received = Instant::now();
        let describe =
            |why| format!("{host} does not retain its log for this recorder (`name`): {why}");
        problems::ProblemKind::LogIsNotRetained.set(host, receipt.rejection.as_ref().map(describe));
        state.hosts.insert(host.into(), Host { receipt: receipt.clone(), received });
        Some(receipt)
    }

    /// A host rejects this recorder as a consumer, which is listed with the host's reason.
    pub(crate) fn is_rejected(&self) -> bool {
        lock(&self.state).hosts.values().any(|host| host.receipt.rejection.is_some())
    }

    pub(crate) fn set_released(&self, seq: Option<u64>) {
        lock(&self.state).released_seq = seq;
    }

    /// Whether a host has accepted a recent acknowledgement.
    pub(crate) fn retains_log(&self) -> bool {
        let state = lock(&self.state);
        state.hosts.values().any(|host| host.is_fresh() && host.receipt.rejection.is_none())
    }

    pub(super) fn on_connected(&self, host: &str) {
        let mut state = lock(&self.state);
        if state.problem.take().is_some() {
            tracing::info!("following {host}");
        }
        host.clone_into(&mut state.followed);
    }

    pub(super) fn on_committed(&self, committed: Committed) {
        lock(&self.state).last_report = Some((Instant::now(), committed));
    }

    pub(super) fn on_problem(&self, problem: String) {
        let mut state = lock(&self.state);
        if state.problem.as_ref() != Some(&problem) {
            tracing::warn!("{problem}");
            state.problem = Some(problem);
        }
    }

    /// The venue's last command, as far as is known; `None`: it has not been heard.
    pub(crate) fn committed_seq(&self) -> Option<u64> {
        lock(&self.state).last_report.map(|(_, committed)| committed.seq)
    }

    /// The time by the venue's clock.
    pub(crate) fn now_ns(&self) -> u64 {
        let received = lock(&self.state).last_report;
        received
            .map_or_else(utc_now_ns, |(at, printed)| printed.time + at.elapsed().as_nanos() as u64)
    }

    /// Whether the last attempt to follow it has failed.
    pub(crate) fn has_failed(&self) -> bool {
        lock(&self.state).problem.is_some()
    }

    /// Why the copy may lack commands that the venue has; `None`: it is followed.
    pub(crate) fn trouble(&self) -> Option<String> {
        let state = lock(&self.state);
        let silence = state.last_report.map_or(self.started, |(at, _)| at).elapsed();
        match &state.problem {
            Some(problem) if silence > with_slack(SILENCE_MAX) => Some(problem.clone()),
            None if silence > STARTUP_MAX => Some("the venue does not respond".into()),
            _ => match self.watch.verdict() {
                Verdict::Current => None,
                Verdict::Leaderless => {
                    Some(format!("the venue's host {} knows no leader", state.followed))
                }
                Verdict::Behind => {
                    Some(format!("the venue's host {} lacks committed commands", state.followed))
                }
            },
        }
    }
}

impl Host {
    fn is_fresh(&self) -> bool {
        self.received.elapsed() < with_slack(SILENCE_MAX) + ACKNOWLEDGE_INTERVAL
    }
}
