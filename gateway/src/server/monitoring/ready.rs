//! `host.ready`: answers load balancers and Prometheus over HTTP. The same thread reports to systemd.

use crate::server::config::Config;
use crate::server::monitoring::metrics::{self, Known};
use crate::server::monitoring::watchdog::Watchdog;
use acceptors::back_pressure::Health;
use anyhow::anyhow;
use app::health::{Answer, HealthListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;
use sys::threads::thread::spawn;

/// Interval at which the thread looks for requests.
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// Answers until `ends` is set. Clients may log on while `known` has a venue and `stop` is not set.
///
/// # Errors
/// The address cannot be used.
pub(crate) fn answer_ready(
    config: &Config,
    known: Arc<Known>,
    health: Arc<Health>,
    stop: Arc<AtomicBool>,
    ends: Arc<AtomicBool>,
) -> anyhow::Result<Option<JoinHandle<()>>> {
    let open = |address| {
        HealthListener::open(address).map(|(listener, _)| listener).map_err(|error| {
            anyhow!(
                "{}: host.ready: cannot listen on {address}: {error}\n  fix: stop the program that \
                 uses it, or choose another address",
                config.file
            )
        })
    };
    let listener = config.host.ready.map(open).transpose()?;
    let mut watchdog = Watchdog::of_service(health);
    if listener.is_none() && watchdog.is_none() {
        return Ok(None);
    }
    Ok(Some(spawn("ready", move || {
        while !ends.load(Ordering::Acquire) {
            let is_deposed =
                known.cluster.get().is_some_and(|c| c.has_lost_lead.load(Ordering::Acquire));
            let is_open =
                !stop.load(Ordering::Relaxed) && known.venue.get().is_some() && !is_deposed;
            if let Some(listener) = &listener {
                listener.answer(|path| answer(path, is_open, &known));
            }
            if let Some(watchdog) = &mut watchdog {
                watchdog.look();
            }
            std::thread::sleep(LOOK_EVERY);
        }
    })))
}

fn answer(path: &str, is_open: bool, known: &Known) -> Answer {
    let (is_ok, text) = match (path, is_open) {
        ("/metrics", _) => (true, metrics::text(known, is_open)),
        ("/live", _) => (true, "live\n".into()),
        (_, true) => (true, "ready\n".into()),
        (_, false) => (false, "not ready: starting, stopping, or another host leads\n".into()),
    };
    Answer { is_ok, text }
}
