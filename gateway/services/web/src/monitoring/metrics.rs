//! `/metrics`, for Prometheus. No label has a key, an address or anything else that a client chooses.

use super::{Api, Finished};
use crate::App;
use crate::admission::Resource;
use app::metrics::Scrape;
use axum::extract::State;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::IntoResponse;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

const BUCKETS_S: [f64; 13] =
    [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0];

/// The requests since the start.
#[derive(Default)]
pub(super) struct Requests(Mutex<Counts>);

#[derive(Clone, Default)]
struct Counts {
    /// By route and status.
    responses: BTreeMap<(Api, (&'static str, &'static str), u16), u64>,
    durations: [Histogram; Api::ALL.len()],
    repeated: u64,
}

#[derive(Clone, Default)]
struct Histogram {
    /// Not cumulative. The last has no bound.
    counts: [u64; BUCKETS_S.len() + 1],
    sum_s: f64,
}

impl Requests {
    pub(super) fn count(&self, request: &Finished<'_>) {
        let handled = request.handled;
        let seconds = request.begun.elapsed().as_secs_f64();
        let mut counts = self.counts();
        let series = (handled.api, handled.route, request.status.as_u16());
        *counts.responses.entry(series).or_default() += 1;
        counts.repeated += u64::from(handled.repeated);
        let histogram = &mut counts.durations[handled.api as usize];
        histogram.counts[BUCKETS_S.partition_point(|bound| *bound < seconds)] += 1;
        histogram.sum_s += seconds;
    }

    fn counts(&self) -> MutexGuard<'_, Counts> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) async fn serve(State(app): State<Arc<App>>) -> impl IntoResponse {
    let mut scrape = Scrape::new("portcullis_web");
    add_state(&app, &mut scrape);
    add_capacities(&app, &mut scrape);
    add_requests(&app, &mut scrape);
    scrape.add_problems();
    ([(CONTENT_TYPE, "text/plain; version=0.0.4"), (CACHE_CONTROL, "no-store")], scrape.encode())
}

fn add_state(app: &App, scrape: &mut Scrape) {
    scrape.gauge("ready", "Whether /ready responds with 200", app.is_ready());
    scrape.gauge("commands", "Last command of the log in this instance", app.exchange().seq());
    if let Some(age) = app.health.age() {
        let help = "Time since this instance was at the end of the log";
        scrape.gauge("log_lag_seconds", help, age.as_secs_f64());
    }
    if let Some(trading) = &app.trading {
        let help = "Whether this instance is logged on to the venue";
        scrape.gauge("order_entry_up", help, trading.entry.is_ready());
    }
    if let Some(past) = &app.past {
        scrape.gauge(
            "records_up",
            "Whether the last query of the records succeeded",
            past.failure().is_none(),
        );
    }
    for partition in app.partitions().iter().filter(|it| it.has_siblings()) {
        let labels = [("partition", &*partition.number.to_string())];
        let help = "Whether this instance has the partition's state and can send it orders";
        scrape.gauge_with("partition_up", help, &labels, partition.readiness().is_ok());
    }
}

fn add_capacities(app: &App, scrape: &mut Scrape) {
    let mut add = |name: &str, help: &str, used: u64, limit: u64| {
        scrape.gauge(name, help, used);
        scrape.gauge(&format!("{name}_max"), &format!("Limit of {name}"), limit);
    };
    let pool = [
        (Resource::Connections, "connections", "Connections of HTTP and WebSocket"),
        (Resource::Bytes, "buffer_bytes", "Requests and responses that connections hold"),
    ];
    for (resource, name, help) in pool {
        let meter = app.admission.pool.meter(resource);
        add(name, help, meter.used.load(Relaxed).max(0) as u64, meter.limit as u64);
    }
    if let Some((used, limit)) = app.trading.as_ref().map(|trading| trading.entry.queued()) {
        add("order_queue", "Requests that wait to be sent to the venue", used as u64, limit as u64);
    }
    for (resource, name, _) in pool {
        let evictions = app.admission.pool.meter(resource).evictions.load(Relaxed);
        let help = "Connections that were closed at this limit";
        scrape.counter_with("evictions_total", help, &[("limit", name)], evictions);
    }
    scrape.gauge("resident_bytes", "Memory of the process", sys::host::resident_bytes());
}

fn add_requests(app: &App, scrape: &mut Scrape) {
    let counts = app.monitoring.requests.counts().clone();
    for ((api, (method, path), status), count) in counts.responses {
        let status = status.to_string();
        let labels =
            [("api", api.name()), ("method", method), ("route", path), ("status", &status)];
        scrape.counter_with("requests_total", "Requests by their response", &labels, count);
    }
    for (api, Histogram { counts, sum_s }) in Api::ALL.into_iter().zip(counts.durations) {
        let buckets = (0..BUCKETS_S.len()).map(|at| (BUCKETS_S[at], counts[..=at].iter().sum()));
        let help = "Time from a request to its response";
        let labels = [("api", api.name())];
        let count = counts.iter().sum();
        scrape.histogram_with("request_seconds", help, &labels, buckets, sum_s, count);
    }
    let help = "Requests that got the response of an earlier one with the same bytes";
    scrape.counter("repeated_requests_total", help, counts.repeated);
    if let Some(log) = &app.monitoring.log {
        let help = "Lines that the request log lacks";
        scrape.counter("request_log_lost_total", help, log.lost.load(Relaxed));
    }
}
