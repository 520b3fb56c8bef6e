//! Sends this process's problems to every host of its venue. A healthy service sends nothing.

use super::{PROBLEMS_MAX, Report, ReportReceipt, ReportRequest, ReportedProblem};
use crate::log_stream::Source;
use crate::log_stream::consumers::call;
use crate::log_stream::messages::Kind;
use problems::{Problem, ProblemKind};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use sys::tcp::encrypted::SharedKey;
use sys::threads::thread::spawn;

const INTERVAL: Duration = Duration::from_secs(1);
/// Interval at which a consumer with nothing to report looks again.
const IDLE_INTERVAL: Duration = Duration::from_millis(250);
/// Longest wait before a problem is reported. A start or a failover causes shorter ones.
const SETTLING_MAX: Duration = Duration::from_secs(5);

/// What a consumer is doing.
pub enum Presence {
    Running,
    /// It is the standby with this name, and is copying.
    Standby(String),
    /// It is stopping on purpose, so its problems no longer matter.
    Retired,
}

/// Who reports.
pub struct Reporter {
    /// As people see it, such as `recorder archive`.
    pub consumer: String,
    /// Tells two processes with the same name apart.
    pub instance: u64,
    pub presence: Box<dyn Fn() -> Presence + Send + Sync>,
}

impl Reporter {
    /// Reports until it is retired. Each host has a thread, so that a silent one delays no other.
    pub fn start(self, source: &Source) {
        let reporter = Arc::new(self);
        for host in source.hosts.clone() {
            let reporter = Arc::clone(&reporter);
            let key = source.key.clone();
            spawn("report", move || reporter.report_to(&host, &key));
        }
    }

    fn report_to(&self, host: &str, key: &SharedKey) {
        let empty = Report {
            consumer: self.consumer.clone(),
            instance: self.instance,
            ..Report::default()
        };
        let mut settling = Settling::default();
        let mut was_empty = true;
        loop {
            let standby = match (self.presence)() {
                Presence::Running => None,
                Presence::Standby(name) => Some(name),
                Presence::Retired => return,
            };
            let lasting = settling.lasting(problems::current(), Instant::now());
            let problems = shorten(lasting).into_iter().map(ReportedProblem::of).collect();
            let report = Report { standby, problems, ..empty.clone() };
            if was_empty && report == empty {
                std::thread::sleep(IDLE_INTERVAL);
                continue;
            }
            was_empty = report == empty;
            send(report, host, key);
            std::thread::sleep(INTERVAL);
        }
    }
}

/// Tells every host that this standby exists, and cannot copy the log.
pub fn report_rejected_standby(source: &Source, name: &str, instance: u64) {
    let report = Report { instance, rejected_standby: Some(name.into()), ..Report::default() };
    for host in &source.hosts {
        send(report.clone(), host, &source.key);
    }
}

fn send(report: Report, host: &str, key: &SharedKey) {
    match call(host, key, Kind::Report, &ReportRequest::Report(report)) {
        Ok(ReportReceipt { rejection }) => {
            let text = rejection.map(|why| format!("{host} does not watch this consumer: {why}"));
            ProblemKind::ReportIsRejected.set(host, text);
        }
        // The host is down, or runs an earlier release.
        Err(_) => ProblemKind::ReportIsRejected.clear(host),
    }
}

/// Keeps the most urgent ones.
fn shorten(mut problems: Vec<Problem>) -> Vec<Problem> {
    if problems.len() > PROBLEMS_MAX {
        let omitted = problems.split_off(PROBLEMS_MAX - 1).len();
        problems
            .push(ProblemKind::ProblemsUnknown.of("", format!("it has {omitted} more problems")));
    }
    problems
}

/// Since when each kind and subject is listed.
#[derive(Default)]
struct Settling(BTreeMap<(ProblemKind, String), Instant>);

impl Settling {
    fn lasting(&mut self, mut problems: Vec<Problem>, now: Instant) -> Vec<Problem> {
        let before = std::mem::take(&mut self.0);
        problems.retain(|problem| {
            let key = (problem.kind, problem.subject.clone());
            let since = before.get(&key).copied().unwrap_or(now);
            self.0.insert(key, since);
            now >= since + problem.kind.alert_delay().min(SETTLING_MAX)
        });
        problems
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_whose_alert_waits_is_reported_once_it_has_lasted() {
        let both = [ProblemKind::BalancesDiffer.of("", ""), ProblemKind::WebIsDown.of("", "")];
        let mut settling = Settling::default();
        let start = Instant::now();
        let mut lasting_at = |step, problems: &[Problem]| {
            settling.lasting(problems.into(), start + SETTLING_MAX * step)
        };
        assert_eq!(lasting_at(0, &both), both[..1]);
        assert_eq!(lasting_at(1, &both), both);
        assert_eq!(lasting_at(2, &[]), []);
        assert_eq!(lasting_at(3, &both), both[..1]);
    }

    #[test]
    fn a_long_list_says_how_much_it_omits() {
        let problems = shorten(vec![ProblemKind::ApiKeyIsUnusable.of("", ""); 150]);
        assert_eq!(problems.len(), PROBLEMS_MAX);
        assert_eq!(problems[99].text, "it has 51 more problems");
    }
}
