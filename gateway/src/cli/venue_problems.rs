//! Reads the venue's problems from any of its hosts, also without a leader.

use admin::current_problems::CurrentProblem;
use admin::request::{Operation, Request};
use admin::{Caller, Query};
use problems::{ProblemKind, Severity};
use serde::Deserialize;
use serde_json::Value;
use std::path::Path;

pub(super) fn read(data: &Path) -> Vec<CurrentProblem> {
    let request =
        Request::new(None, Caller::Local("status".into()), Operation::Query(Query::Status));
    let response = admin::client::send_local(data, &request);
    if let Some(error) = response["error"].as_str() {
        return vec![ProblemKind::ProblemsUnknown.of("", error).into()];
    }
    let status = &response["data"];
    Vec::deserialize(&status["current_problems"])
        .unwrap_or_else(|_| of_earlier_release(&status["health"]))
}

/// Release 0.3.0 has no list, but its health shows some of them.
pub(super) fn of_earlier_release(health: &Value) -> Vec<CurrentProblem> {
    let is_clock_set = health["logAheadOfClockSeconds"].as_i64().is_some_and(|ahead| ahead != 0);
    let recovery = health["recovery"].as_str();
    let problems = [
        (health["diskIsLow"] == true)
            .then(|| ProblemKind::DiskLow.of("", "new orders are rejected")),
        (health["journalIsStalled"] == true)
            .then(|| ProblemKind::JournalStalled.of("", "the log commits nothing")),
        recovery.map(|causes| {
            ProblemKind::RecoveryLasts.of(causes, format!("recovery ({causes}): only cancels"))
        }),
        is_clock_set.then(|| ProblemKind::ClockStepped.of("", "the clock of the host was set")),
        Some(ProblemKind::ProblemsUnknown.of("", "the venue's release has no list of problems")),
    ];
    problems.into_iter().flatten().map(CurrentProblem::from).collect()
}

/// On standard error: like warnings, they stay out of the table that scripts read.
pub(super) fn print(problems: &[CurrentProblem]) {
    match problems.iter().filter(|problem| problem.known_severity() != Severity::Advice).count() {
        0 => eprintln!("the venue is healthy"),
        1 => eprintln!("the venue has 1 problem"),
        count => eprintln!("the venue has {count} problems"),
    }
    for problem in problems {
        eprintln!("{problem}\n  remedy: {}", problem.remedy);
    }
}
