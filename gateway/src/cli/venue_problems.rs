//! Reads the venue's problems from any of its hosts, also without a leader.

use admin::current_problems::CurrentProblem;
use admin::request::{Operation, Request};
use admin::{Caller, Query};
use problems::{ProblemKind, Severity};
use serde::Deserialize;
use std::path::Path;

pub(super) fn read(data: &Path) -> Vec<CurrentProblem> {
    let request =
        Request::new(None, Caller::Local("status".into()), Operation::Query(Query::Status));
    let response = admin::client::send_local(data, &request);
    if let Some(error) = response["error"].as_str() {
        return vec![ProblemKind::ProblemsUnknown.of("", error).into()];
    }
    Vec::deserialize(&response["data"]["current_problems"])
        .unwrap_or_else(|error| vec![ProblemKind::ProblemsUnknown.of("", error.to_string()).into()])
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
