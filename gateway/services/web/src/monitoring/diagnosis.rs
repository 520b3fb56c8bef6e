//! Keeps this instance's list of problems current, and joins it with the venue's.

use crate::App;
use crate::admission::Resource;
use crate::tls::Tls;
use admin::current_problems::{CurrentProblem, TradingHealth, is_nearly_full};
use engine::state::partitions::partition_of;
use problems::{Increase, Problem, ProblemKind as Kind};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use storage::identity::random_id;
use storage::log_stream::Source;
use storage::log_stream::reports::{Presence, Reporter};
use sys::host::host_name;

const INTERVAL: Duration = Duration::from_millis(500);

/// What the venue's list calls this instance.
static REPORTED_NAME: OnceLock<String> = OnceLock::new();

#[derive(Default)]
struct Observation {
    /// Why the instance is not ready.
    obstacle: Option<&'static str>,
    /// The same for each of several partitions.
    partition_obstacles: BTreeMap<u8, &'static str>,
    omitted_partitions: usize,
    records_failure: Option<String>,
    limits: Vec<LimitUse>,
    lost_log_lines: u64,
}

struct LimitUse {
    name: &'static str,
    used: u64,
    limit: u64,
    evictions: u64,
}

#[derive(Default)]
struct Diagnosis {
    evictions: BTreeMap<&'static str, Increase>,
    lost_log_lines: Increase,
}

/// Runs on a thread of its own, until the process ends.
pub(crate) fn watch(app: &App, tls: Option<Arc<Tls>>) {
    let mut diagnosis = Diagnosis::default();
    loop {
        tls.iter().for_each(|tls| tls.check());
        problems::set_observed(diagnosis.problems(&observe(app), Instant::now()));
        std::thread::sleep(INTERVAL);
    }
}

/// Sends this instance's problems to the venue, until it begins to drain.
pub(crate) fn report(app: Arc<App>, venue: &Source, address: SocketAddr) {
    let name =
        REPORTED_NAME.get_or_init(|| format!("web gateway {}:{}", host_name(), address.port()));
    let presence = Box::new(move || match *app.health.draining.borrow() {
        true => Presence::Retired,
        false => Presence::Running,
    });
    Reporter { consumer: name.clone(), instance: random_id(), presence }.start(venue);
}

/// The venue's problems and this instance's. Without the venue's own list, it has those that the log
/// shows.
pub(crate) fn with_own(app: &App, of_venue: Option<Vec<CurrentProblem>>) -> Vec<CurrentProblem> {
    let mut all = of_venue.unwrap_or_else(|| problems_in_logs(app));
    all.retain(|problem| problem.host.is_none() || problem.host.as_ref() != REPORTED_NAME.get());
    for problem in problems::current() {
        let mut own = CurrentProblem::from(problem);
        own.host = Some("the web gateway".into());
        all.push(own);
    }
    all.sort_by_key(CurrentProblem::known_severity);
    all
}

fn problems_in_logs(app: &App) -> Vec<CurrentProblem> {
    let text = "the problems of the venue's hosts are missing: this request has no admin key";
    let mut all = vec![Kind::ProblemsUnknown.of("hosts", text).into()];
    for partition in app.partitions() {
        let exchange = partition.exchange();
        let Some(engine) = exchange.engine() else { continue };
        for problem in TradingHealth::of(engine).problems(engine.now()) {
            let mut problem = CurrentProblem::from(problem);
            problem.partition = partition_of(engine).map(|(own, _)| own);
            all.push(problem);
        }
    }
    all
}

fn observe(app: &App) -> Observation {
    let mut seen = Observation { obstacle: app.venue_readiness().err(), ..Observation::default() };
    for partition in app.partitions() {
        if let (true, Err(why)) = (partition.has_siblings(), partition.readiness()) {
            seen.partition_obstacles.insert(partition.number, why);
        }
        seen.records_failure = seen.records_failure.or_else(|| partition.past.as_ref()?.failure());
        if let Some((used, limit)) =
            partition.trading.as_ref().map(|trading| trading.entry.queued())
        {
            seen.limits.push(LimitUse {
                name: "order_queue",
                used: used as u64,
                limit: limit as u64,
                evictions: 0,
            });
        }
    }
    for (resource, name) in
        [(Resource::Connections, "connections"), (Resource::Bytes, "buffer_bytes")]
    {
        let meter = app.admission.pool.meter(resource);
        let used = meter.used.load(Relaxed).max(0) as u64;
        seen.limits.push(LimitUse {
            name,
            used,
            limit: meter.limit as u64,
            evictions: meter.evictions.load(Relaxed),
        });
    }
    let count = app.exchange().engine().and_then(partition_of).map_or(1, |(_, count)| count);
    seen.omitted_partitions = usize::from(count).saturating_sub(app.partitions().len());
    seen.lost_log_lines = app.monitoring.log.as_ref().map_or(0, |log| log.lost.load(Relaxed));
    seen
}

impl Diagnosis {
    fn problems(&mut self, seen: &Observation, now: Instant) -> Vec<Problem> {
        let mut found = Vec::from_iter(seen.obstacle.map(|why| Kind::WebIsDown.of("", why)));
        for (number, why) in &seen.partition_obstacles {
            found.push(Kind::WebLacksPartition.of(number, format!("partition {number}: {why}")));
        }
        if seen.omitted_partitions > 0 {
            let text = format!(
                "{} of the venue's partitions have no --partition",
                seen.omitted_partitions
            );
            found.push(Kind::WebOmitsPartition.of("", text));
        }
        if let Some(why) = &seen.records_failure {
            found.push(Kind::WebCannotReadRecords.of("", format!("--records: {why}")));
        }
        for LimitUse { name, used, limit, evictions } in &seen.limits {
            if self.evictions.entry(name).or_default().is_recent(*evictions, now) {
                let text = format!("{evictions} connections were closed at the limit of {name}");
                found.push(Kind::WebEvictsConnections.of(name, text));
            } else if is_nearly_full(*used, *limit) {
                found.push(
                    Kind::WebNearlyFull.of(name, format!("{name}: {used} of {limit} are used")),
                );
            }
        }
        if self.lost_log_lines.is_recent(seen.lost_log_lines, now) {
            found.push(
                Kind::RequestLogLosesLines
                    .of("", format!("the request log lacks {} lines", seen.lost_log_lines)),
            );
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_problem_of_an_instance_is_raised_and_clears() {
        let healthy = || Observation {
            limits: vec![LimitUse { name: "connections", used: 80, limit: 100, evictions: 0 }],
            ..Observation::default()
        };
        let check = |kind, change: fn(&mut Observation)| {
            let now = Instant::now();
            let mut diagnosis = Diagnosis::default();
            let mut seen = healthy();
            change(&mut seen);
            assert_eq!(
                Vec::from_iter(diagnosis.problems(&seen, now).iter().map(|found| found.kind)),
                [kind]
            );
            assert_eq!(diagnosis.problems(&healthy(), now + Duration::from_secs(300)), []);
        };
        check(Kind::WebIsDown, |seen| seen.obstacle = Some("no log"));
        check(Kind::WebLacksPartition, |seen| seen.partition_obstacles = [(2, "no log")].into());
        check(Kind::WebOmitsPartition, |seen| seen.omitted_partitions = 1);
        check(Kind::WebCannotReadRecords, |seen| seen.records_failure = Some("no file".into()));
        check(Kind::WebNearlyFull, |seen| seen.limits[0].used += 1);
        check(Kind::WebEvictsConnections, |seen| seen.limits[0].evictions = 1);
        check(Kind::RequestLogLosesLines, |seen| seen.lost_log_lines = 1);
    }
}
