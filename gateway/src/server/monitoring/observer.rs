//! The thread that keeps this host's list of problems current. It only reads; `diagnosis/` decides.

use super::diagnosis::{ClusterView, Diagnosis, Observation, Serving};
use super::metrics::{Known, Metrics, State, sum};
use admin::current_problems::TradingHealth;
use config::Config;
use net::stream::tls::certificates::Certificates;
use net::stream::xdp::status::xdp_statuses;
use problems::ProblemKind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use sys::threads::clock::{monotonic_ns, utc_now_ns};
use sys::threads::thread::spawn;

const INTERVAL: Duration = Duration::from_millis(500);
/// An address that was unusable is tried again at this interval.
const ADDRESS_INTERVAL: Duration = Duration::from_secs(3);

pub(crate) struct Observer {
    config: Config,
    known: Arc<Known>,
    /// Until this host leads, and its gateways watch them.
    certificates: Option<Certificates>,
    addresses_due: Option<Instant>,
    /// The last state stays while the shadow engine is busy.
    trading: TradingHealth,
}

impl Observer {
    pub(crate) fn new(
        config: &Config,
        known: Arc<Known>,
        certificates: Option<Certificates>,
    ) -> Self {
        let addresses_due = config.cluster.is_some().then(Instant::now);
        Self {
            config: config.clone(),
            known,
            certificates,
            addresses_due,
            trading: TradingHealth::default(),
        }
    }

    /// Watches until `ends` is set.
    pub(crate) fn start(mut self, ends: Arc<AtomicBool>) {
        self.check_readiness_to_lead();
        spawn("problems", move || {
            let mut diagnosis = Diagnosis::default();
            while !ends.load(Ordering::Acquire) {
                self.check_readiness_to_lead();
                problems::set_observed(diagnosis.problems(&self.observe(), Instant::now()));
                std::thread::sleep(INTERVAL);
            }
        });
    }

    fn check_readiness_to_lead(&mut self) {
        if self.known.venue.get().is_some() {
            return ProblemKind::HostCannotServe.clear("addresses");
        }
        self.certificates.iter_mut().for_each(Certificates::look);
        // The check binds the addresses for a moment, which must not meet a new leader's own binding.
        let is_electing = self
            .known
            .cluster
            .get()
            .map(|shared| shared.status())
            .is_some_and(|status| [0, status.id].contains(&status.leader));
        if !is_electing && self.addresses_due.is_some_and(|due| Instant::now() >= due) {
            let unusable = self.config.unusable_addresses();
            let text = (!unusable.is_empty()).then(|| unusable.join("\n"));
            self.addresses_due = text.is_some().then(|| Instant::now() + ADDRESS_INTERVAL);
            ProblemKind::HostCannotServe.set("addresses", text);
        }
    }

    fn observe(&mut self) -> Observation {
        let known = Arc::clone(&self.known);
        let consumers = known.consumers.get().map_or(Ok(Vec::new()), |all| all.statuses());
        let consumers = consumers.unwrap_or_else(|error| {
            ProblemKind::FileAccessFails
                .raise_briefly("retained log", format!("cannot read the log consumers: {error}"));
            Vec::new()
        });
        let serving = known.venue.get().map(|metrics| self.observe_serving(metrics));
        let cluster = || {
            known.cluster.get().map_or_else(ClusterView::default, |shared| ClusterView::of(shared))
        };
        let xdp = xdp_statuses().pop();
        let disk = *known.disk.lock();
        Observation {
            is_engine_stalled: known.is_engine_stalled.load(Ordering::Relaxed),
            has_drift: known
                .has_drift
                .get()
                .is_some_and(|has_drift| has_drift.load(Ordering::Relaxed)),
            shadow_lag: known.shadow_lag.get().map(|lag| lag.read()).unwrap_or_default(),
            disk,
            consumers,
            standbys: known.reports.get().map(|reports| reports.standbys()).unwrap_or_default(),
            is_order_interface_down: xdp.as_ref().is_some_and(|status| !status.is_up),
            stray_segments: xdp.and_then(|status| status.stray_segments).unwrap_or(0),
            cluster: self.config.cluster.is_some().then(cluster),
            serving,
        }
    }

    fn observe_serving(&mut self, metrics: &Metrics) -> Serving {
        if let Some(state) = State::request(&self.known, self.config.fix.connections_max.into()) {
            self.trading = state.trading;
        }
        let log_ahead_ns = metrics.health.log_ahead_ns();
        Serving {
            // The hot engine knows of a recovery even while the shadow engine is behind.
            trading: TradingHealth {
                recovery: metrics.health.recovery(),
                outage_ends: metrics.health.outage_ends(),
                ..self.trading.clone()
            },
            log_time: utc_now_ns().saturating_add_signed(log_ahead_ns),
            log_ahead_ns,
            lasting_wait_ns: metrics.health.lasting_wait_ns(),
            is_journal_stalled: metrics.health.is_stalled(),
            unsent_packets: sum(&metrics.unsent),
            missed_packets: metrics.taps.values().map(|tap| tap.dropped()).sum(),
            feed_lag_ns: metrics
                .taps
                .iter()
                .map(|(thread, tap)| (*thread, tap.lag_ns(monotonic_ns())))
                .collect(),
            evicted_logons: sum(&metrics.evicted),
        }
    }
}
