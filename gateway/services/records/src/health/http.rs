//! The recorder's HTTP endpoint, and its client for `portcullis-records status`.

use crate::health::Status;
use admin::current_problems::CurrentProblem;
use anyhow::{Context, anyhow};
use app::health::{HealthListener, HealthResponse};
use app::metrics::Scrape;
use problems::ProblemKind;
use serde::Serialize;
use std::fmt::Write;
use std::net::SocketAddr;
use std::time::Duration;

/// These are a store's trouble too, although it records and stays ready.
const BESIDE_THE_RECORDING: [ProblemKind; 4] = [
    ProblemKind::RetentionFails,
    ProblemKind::HousekeepingIsPostponed,
    ProblemKind::ViewBypassesPolicy,
    ProblemKind::SubscriberIsStalled,
];

/// # Errors
/// The address cannot be used.
pub fn listen(address: SocketAddr) -> anyhow::Result<HealthListener> {
    let opened = HealthListener::open(address, |_| None);
    opened.map(|(listener, _)| listener).with_context(|| {
        format!("listen: cannot listen on {address}\n  fix: choose another address, or remove it")
    })
}

/// The response for a path. `is_retained`: the venue retains its log for this recorder.
pub(crate) fn respond(path: &str, all: &[Status], is_retained: bool) -> HealthResponse {
    let text = match path {
        "/metrics" => metrics(all, is_retained),
        _ => serde_json::json!(with_problems(all)).to_string() + "\n",
    };
    HealthResponse { is_ok: path != "/ready" || all.iter().all(|status| status.healthy), text }
}

#[derive(Serialize)]
struct StatusWithProblems {
    #[serde(flatten)]
    status: Status,
    problems: Vec<CurrentProblem>,
}

/// A subject begins with the name of its store. Any other problem is listed with the first store.
fn with_problems(all: &[Status]) -> Vec<StatusWithProblems> {
    let empty =
        |status: &Status| StatusWithProblems { status: status.clone(), problems: Vec::new() };
    let mut listed = Vec::from_iter(all.iter().map(empty));
    for problem in problems::current() {
        let name = problem.subject.split(": ").next();
        let position = all.iter().position(|status| Some(&*status.store) == name);
        let Some(StatusWithProblems { status, problems }) = listed.get_mut(position.unwrap_or(0))
        else {
            break;
        };
        if BESIDE_THE_RECORDING.contains(&problem.kind) {
            let separator = if status.trouble.is_empty() { "" } else { "\n" };
            let _ = write!(
                status.trouble,
                "{separator}{}\n  fix: {}",
                problem.text,
                problem.kind.remedy()
            );
        }
        problems.push(problem.into());
    }
    listed
}

fn metrics(all: &[Status], is_retained: bool) -> String {
    let mut scrape = Scrape::new("portcullis_records");
    let is_followed = all.iter().all(|status| status.venue_up);
    scrape.gauge("venue_up", "Whether the venue's log is followed", is_followed);
    scrape.gauge("retained", "Whether the venue retains its log for this recorder", is_retained);
    for status in all {
        let store = &[("store", status.store.as_str())];
        let help = "Whether the store is fresh and reconciled, and has no dead letter";
        scrape.gauge_with("healthy", help, store, status.healthy);
        scrape.gauge_with("up", "Whether the store accepts writes", store, status.up);
        scrape.gauge_with("commands", "Last command that the store has", store, status.position);
        scrape.gauge_with("behind_commands", "Commands that the store lacks", store, status.behind);
        let help = "Age of the oldest command that the store lacks";
        scrape.gauge_with("lag_seconds", help, store, status.lag_seconds);
        scrape.counter_with("rows_total", "Rows written since the start", store, status.rows);
        let help = "Commands whose rows were rejected and have not been retried";
        scrape.counter_with("set_aside_commands_total", help, store, status.set_aside);
        scrape.gauge_with("dead_letters", "Dead letters in the store", store, status.dead_letters);
        if let Some(seq) = status.reconciled {
            let help = "Position at which the balances were last compared with the engine's";
            scrape.gauge_with("reconciled_commands", help, store, seq);
            scrape.gauge_with("differences", "Balances that differed", store, status.differences);
        }
    }
    scrape.add_problems();
    scrape.encode()
}

/// Queries a running recorder.
///
/// # Errors
/// It does not respond.
pub fn statuses(address: SocketAddr) -> anyhow::Result<Vec<Status>> {
    let settings = ureq::Agent::config_builder().timeout_global(Some(Duration::from_secs(5)));
    let agent = settings.proxy(None).build().new_agent();
    let mut response = agent.get(format!("http://{address}/status")).call().map_err(|error| {
        anyhow!(
            "{address}: {error}\n  fix: start `portcullis-records run`, or name its configuration"
        )
    })?;
    Ok(serde_json::from_str(&response.body_mut().read_to_string()?)?)
}

/// The same as a table.
///
/// # Errors
/// It does not respond.
pub fn request_status(address: SocketAddr) -> anyhow::Result<String> {
    statuses(address).map(|all| table(&all))
}

/// A line for each store, followed by its trouble.
pub fn table(all: &[Status]) -> String {
    let mut text = format!("{:<16}{:>14}{:>12}{:>14}  \n", "", "command", "behind", "rows");
    for Status { store, position, behind, rows, trouble, healthy, .. } in all {
        let state = if *healthy || !trouble.is_empty() { trouble } else { "not checked yet" };
        let state = state.replace('\n', "\n  ");
        let _ = writeln!(text, "{store:<16}{position:>14}{behind:>12}{rows:>14}  {state}");
    }
    text
}
