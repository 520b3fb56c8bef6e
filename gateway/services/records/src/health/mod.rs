//! Whether each store is healthy: written to, fresh, reconciled and without dead letters.
//!
//! Writers report to their [`Progress`]. `http.rs` serves the result, and `status` prints it.

mod http;

pub(crate) use http::respond;
pub use http::{listen, request_status, statuses, table};

use crate::failure::Failure;
use crate::log::{Log, lock};
use crate::position::Position;
use crate::stores::Findings;
use problems::{Problem, ProblemKind};
use serde::{Deserialize, Serialize};
use std::sync::Mutex;
use std::time::Duration;

const ALERT_LAG: Duration = Duration::from_secs(300);

/// A store that lags by more than their sum has trouble.
#[derive(Clone, Copy)]
pub(crate) struct LagLimits {
    pub(crate) lag_max: Duration,
    pub(crate) write_interval: Duration,
}

/// A store's status, with the problems that follow from it.
pub(crate) struct Checked {
    pub(crate) status: Status,
    pub(crate) problems: Vec<Problem>,
}

/// How far a store is, and what is wrong with it.
#[derive(Debug, Default)]
pub struct Progress(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// As the store says.
    position: u64,
    /// That position is known to be in this log.
    is_verified: bool,
    rows: u64,
    /// `None`: it has not been tried yet. Empty: it works.
    failure: Option<String>,
    findings: Findings,
    /// Time of the oldest command that it lacks, by the venue's clock.
    waiting_since_ns: Option<u64>,
    /// For a store of partition 1: how many the venue has.
    partitions: u8,
}

/// The same as JSON.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Status {
    /// Its name in the configuration.
    pub store: String,
    /// Last command that it has.
    pub position: u64,
    /// Commands that it lacks.
    pub behind: u64,
    /// Rows written since the start.
    pub rows: u64,
    /// Commands in dead letters.
    pub set_aside: u64,
    /// Everything that is wrong, with its fix; empty: nothing.
    pub trouble: String,
    /// It has been checked, and is recorded completely and in time.
    pub healthy: bool,
    /// It accepts writes.
    pub up: bool,
    /// The venue's log is followed.
    pub venue_up: bool,
    /// Age of the oldest command that it lacks.
    pub lag_seconds: f64,
    /// Dead letters.
    pub dead_letters: u64,
    /// The position at which its balances were last compared with the engine's.
    pub reconciled: Option<u64>,
    /// Balances that differed.
    pub differences: u64,
}

impl Progress {
    /// The store has this position, which is not checked yet.
    pub(crate) fn on_found(&self, found: &Position) {
        let mut state = lock(&self.0);
        state.is_verified &= state.position == found.seq;
        state.position = found.seq;
    }

    /// The store holds this log up to `seq`.
    pub(crate) fn on_position(&self, seq: u64) {
        let mut state = lock(&self.0);
        state.position = seq;
        state.is_verified = true;
    }

    /// The oldest command that it lacks has this time.
    pub(crate) fn on_waiting(&self, time_ns: u64) {
        lock(&self.0).waiting_since_ns = Some(time_ns);
    }

    pub(crate) fn on_written(&self, seq: u64, rows: u64) {
        let mut state = lock(&self.0);
        state.position = seq;
        state.waiting_since_ns = None;
        state.rows += rows;
    }

    /// Nothing is known against it, although it has not been written to.
    pub(crate) fn on_connected(&self) {
        lock(&self.0).failure.get_or_insert_default();
    }

    pub(crate) fn on_migrating(&self, percent: u64) {
        lock(&self.0).failure = Some(format!("its tables are being migrated: {percent} %"));
    }

    pub(crate) fn on_success(&self, name: &str) {
        if lock(&self.0).failure.replace(String::new()).is_some_and(|was| !was.is_empty()) {
            tracing::info!("{name}: recovered");
        }
    }

    pub(crate) fn on_failure(&self, name: &str, failure: &Failure) {
        let mut state = lock(&self.0);
        let why = failure.to_string();
        state.is_verified &= !matches!(failure, Failure::Mismatch(_));
        if state.failure.as_ref() != Some(&why) {
            tracing::warn!("{name}: {why}");
            state.failure = Some(why);
        }
    }

    pub(crate) fn on_findings(&self, name: &str, findings: Findings) {
        let mut state = lock(&self.0);
        if findings.differences > 0 && state.findings.differences == 0 {
            tracing::error!("{name}: {}", describe_differences(&findings));
        }
        state.findings = findings;
    }

    pub(crate) fn on_partitions(&self, count: u8) {
        lock(&self.0).partitions = count;
    }

    pub(crate) fn is_up(&self) -> bool {
        lock(&self.0).failure.as_ref().is_some_and(String::is_empty)
    }

    /// Its position, if that is known to be in this log.
    pub(crate) fn verified_seq(&self) -> Option<u64> {
        let state = lock(&self.0);
        state.is_verified.then_some(state.position)
    }

    pub(crate) fn status(&self, store: &str, log: &Log, limits: LagLimits) -> Checked {
        let end_seq = log.venue.committed_seq().unwrap_or(0).max(log.end_seq());
        let now_ns = log.venue.now_ns();
        let of_venue = log.venue.trouble();
        let mut state = lock(&self.0);
        let behind = end_seq.saturating_sub(state.position);
        state.waiting_since_ns = (behind > 0).then(|| state.waiting_since_ns.unwrap_or(now_ns));
        let lag =
            Duration::from_nanos(now_ns.saturating_sub(state.waiting_since_ns.unwrap_or(now_ns)));
        let findings = &state.findings;
        let mut problems = state.problems(store, log.recorded_partitions);
        problems.splice(
            ..0,
            of_venue.iter().map(|why| ProblemKind::RecorderHasLostTheVenue.of(store, why)),
        );
        let mut trouble = Vec::from_iter(problems.iter().map(|problem| problem.text.clone()));
        if lag > limits.lag_max + limits.write_interval {
            trouble.push(format!("it lags by {} s", lag.as_secs()));
        }
        let is_recording = trouble.is_empty() && state.failure.is_some() && !log.venue.has_failed();
        problems.extend(lag_problem(store, lag, limits.write_interval));
        if of_venue.is_none() && !log.venue.retains_log() && !log.venue.is_rejected() {
            problems.push(
                ProblemKind::LogIsNotRetained
                    .of(store, "no host retains its log for this recorder"),
            );
        }
        let trouble = trouble.join("\n");
        let status = Status {
            store: store.to_owned(),
            position: state.position,
            behind,
            rows: state.rows,
            set_aside: findings.set_aside,
            healthy: is_recording,
            trouble,
            up: state.failure.as_ref().is_none_or(String::is_empty),
            venue_up: of_venue.is_none(),
            lag_seconds: lag.as_secs_f64(),
            dead_letters: findings.dead_letters,
            reconciled: findings.reconciled_seq,
            differences: findings.differences,
        };
        Checked { status, problems }
    }
}

impl State {
    fn problems(&self, store: &str, recorded_partitions: usize) -> Vec<Problem> {
        let mut found = Vec::new();
        if let Some(why) = self.failure.as_ref().filter(|why| !why.is_empty()) {
            found.push(ProblemKind::StoreIsFailing.of(store, why));
        }
        if self.findings.dead_letters > 0 {
            let text = format!(
                "the rows of {} commands were rejected, and are in the table set_aside\n  fix: \
                 remove the cause and run `portcullis-records retry`",
                self.findings.set_aside
            );
            found.push(ProblemKind::DeadLetters.of(store, text));
        }
        if self.findings.differences > 0 {
            found.push(ProblemKind::BalancesDiffer.of(store, describe_differences(&self.findings)));
        }
        if usize::from(self.partitions) > recorded_partitions {
            let first = recorded_partitions + 1;
            let fix = "add a [[partition]] table for each further one";
            let text =
                format!("partition {first} of {} is not recorded\n  fix: {fix}", self.partitions);
            found.push(ProblemKind::PartitionIsNotRecorded.of(store, text));
        }
        found
    }
}

fn lag_problem(store: &str, lag: Duration, write_interval: Duration) -> Option<Problem> {
    let problem = || ProblemKind::StoreLags.of(store, format!("it lags by {} s", lag.as_secs()));
    (lag > ALERT_LAG + write_interval).then(problem)
}

fn describe_differences(findings: &Findings) -> String {
    let Findings { differences, first_difference, .. } = findings;
    let fix = match findings.dead_letters {
        0 => "\n  fix: restore a backup from before the change, or fill an empty database",
        _ => "",
    };
    format!(
        "balances and positions that differ from the venue's: {differences}; {first_difference}{fix}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_problem_of_a_store_is_raised_and_clears() {
        let progress = Progress::default();
        let kinds = || {
            Vec::from_iter(lock(&progress.0).problems("a", 1).iter().map(|problem| problem.kind))
        };
        progress.on_failure("a", &Failure::Conflict);
        assert_eq!(kinds(), [ProblemKind::StoreIsFailing]);
        progress.on_success("a");
        progress
            .on_findings("a", Findings { dead_letters: 1, differences: 1, ..Findings::default() });
        assert_eq!(kinds(), [ProblemKind::DeadLetters, ProblemKind::BalancesDiffer]);
        progress.on_findings("a", Findings::default());
        progress.on_partitions(2);
        assert_eq!(kinds(), [ProblemKind::PartitionIsNotRecorded]);
        assert_eq!(lock(&progress.0).problems("a", 2), []);

        assert_eq!(
            lag_problem("a", 2 * ALERT_LAG, Duration::ZERO).unwrap().kind,
            ProblemKind::StoreLags
        );
        assert_eq!(lag_problem("a", 2 * ALERT_LAG, ALERT_LAG), None);
    }
}
