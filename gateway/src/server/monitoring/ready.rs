//! `host.ready`: `/ready`, `/live`, `/timings` and `/metrics`, for load balancers and monitoring.
//!
//! The first three never wait, on the HTTP server's thread. A scrape may wait for the shadow
//! engine, so it has a thread of its own.

use crate::server::monitoring::metrics::{Exporter, Known};
use anyhow::anyhow;
use app::health::{HealthListener, HealthResponse};
use config::Config;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;
use sys::threads::thread::spawn;

/// Interval at which the metrics thread checks for a stop.
const STOP_INTERVAL: Duration = Duration::from_millis(100);

/// Serves until `ends` is set. `stop` is set earlier, when the shutdown begins.
///
/// # Errors
/// The address cannot be used.
pub(crate) fn serve_ready(
    config: &Config,
    known: Arc<Known>,
    stop: Arc<AtomicBool>,
    ends: Arc<AtomicBool>,
) -> anyhow::Result<Option<JoinHandle<()>>> {
    let Some(address) = config.host.ready else { return Ok(None) };
    let exporter = Exporter::new(Arc::clone(&known), config);
    let readiness = Readiness { known, stop };
    let of_server = readiness.clone();
    let opened = HealthListener::open(address, move |path| of_server.respond(path));
    let (listener, _) = opened.map_err(|error| {
        anyhow!(
            "{}: host.ready: cannot listen on {address}: {error}\n  fix: stop the program that \
             uses it, or choose another address",
            config.file
        )
    })?;
    Ok(Some(spawn("metrics", move || {
        while !ends.load(Ordering::Acquire) {
            listener.respond(|_| HealthResponse {
                is_ok: true,
                text: exporter.text(readiness.obstacle().is_none()),
            });
            listener.await_request(STOP_INTERVAL);
        }
    })))
}

#[derive(Clone, Default)]
struct Readiness {
    known: Arc<Known>,
    stop: Arc<AtomicBool>,
}

impl Readiness {
    /// Any path but the named ones is a readiness check.
    fn respond(&self, path: &str) -> Option<HealthResponse> {
        let (is_ok, text) = match (path, self.obstacle()) {
            ("/metrics", _) => return None,
            ("/timings", _) => {
                let stages = self.known.venue.get().map(|venue| &venue.stages);
                match stages.filter(|stages| !stages.0.is_empty()) {
                    Some(stages) => (true, format!("{}\n", stages.json())),
                    None => (
                        true,
                        "no timings: this host does not lead, or stage_times is off\n".into(),
                    ),
                }
            }
            ("/live", _) => (true, "live\n".into()),
            (_, None) => (true, "ready\n".into()),
            (_, Some(reason)) => (false, format!("not ready: {reason}\n")),
        };
        Some(HealthResponse { is_ok, text })
    }

    /// Why clients should not connect to this host.
    fn obstacle(&self) -> Option<&'static str> {
        let is_set = |flag: &AtomicBool| flag.load(Ordering::Acquire);
        match (self.known.venue.get(), self.known.cluster.get()) {
            _ if is_set(&self.stop) => Some("stopping"),
            (_, Some(cluster)) if is_set(&cluster.has_lost_lead) => Some("leadership lost"),
            _ if is_set(&self.known.is_engine_stalled) => Some("engine stalled"),
            _ if is_set(&self.known.is_thread_stalled) => Some("thread stalled"),
            _ if net::stream::xdp::status::xdp_outage().is_some() => Some("order interface down"),
            (Some(venue), _) => venue.health.is_stalled().then_some("journal stalled"),
            (None, Some(_)) => Some("not the leader"),
            (None, None) => Some("starting"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_that_is_not_ready_gives_the_reason_and_is_live() {
        let readiness = Readiness::default();
        let check = |reason: &str| {
            let HealthResponse { is_ok, text } = readiness.respond("/ready").unwrap();
            assert_eq!((is_ok, text), (false, format!("not ready: {reason}\n")));
            assert!(readiness.respond("/live").unwrap().is_ok);
        };
        check("starting");
        let cluster = readiness.known.cluster.get_or_init(Arc::default);
        check("not the leader");
        for (flag, reason) in [
            (&readiness.known.is_thread_stalled, "thread stalled"),
            (&readiness.known.is_engine_stalled, "engine stalled"),
            (&cluster.has_lost_lead, "leadership lost"),
            (&*readiness.stop, "stopping"),
        ] {
            flag.store(true, Ordering::Release);
            check(reason);
        }
    }
}
