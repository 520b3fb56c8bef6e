//! How far each store is: over HTTP for people, Prometheus and `portcullis-records status`.

use crate::log::copy::Shared;
use crate::recorder::Running;
use crate::stores::Status;
use anyhow::{Context, anyhow};
use app::health::{Answer, HealthListener};
use app::metrics::Scrape;
use std::fmt::Write;
use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// # Errors
/// The address cannot be used.
pub fn listen(address: SocketAddr) -> anyhow::Result<HealthListener> {
    let opened = HealthListener::open(address);
    opened.map(|(listener, _)| listener).with_context(|| {
        format!("listen: cannot listen on {address}\n  fix: choose another address, or remove it")
    })
}

/// Answers what has been asked.
pub fn answer(listener: &HealthListener, shared: &Shared, stores: &[Running]) {
    listener.answer(|path| {
        let committed_seq = shared.committed_seq.load(Ordering::Relaxed);
        let status = |store: &Running| store.progress.status(&store.name, committed_seq);
        let all: Vec<Status> = stores.iter().map(status).collect();
        let text = match path {
            "/metrics" => metrics(&all),
            _ => serde_json::json!(all).to_string() + "\n",
        };
        Answer { is_ok: true, text }
    });
}

fn metrics(all: &[Status]) -> String {
    let mut scrape = Scrape::new("portcullis_records");
    for status in all {
        let store = &[("store", status.store.as_str())];
        let help = "Whether the store takes what it gets";
        scrape.gauge_with("up", help, store, status.trouble.is_empty());
        scrape.gauge_with("commands", "Last command that the store has", store, status.position);
        scrape.gauge_with("behind_commands", "Commands that the store lacks", store, status.behind);
        scrape.counter_with("rows_total", "Rows written since the start", store, status.rows);
        let help = "Commands whose rows were refused";
        scrape.counter_with("set_aside_commands_total", help, store, status.set_aside);
    }
    scrape.encode()
}

/// Asks a running process, and writes a table.
///
/// # Errors
/// It does not answer.
pub fn ask(address: SocketAddr) -> anyhow::Result<String> {
    let settings = ureq::Agent::config_builder().timeout_global(Some(Duration::from_secs(5)));
    let agent = settings.proxy(None).build().new_agent();
    let mut answer = agent.get(format!("http://{address}/status")).call().map_err(|error| {
        anyhow!(
            "{address}: {error}\n  fix: start `portcullis-records run`, or name its configuration"
        )
    })?;
    let all: Vec<Status> = serde_json::from_str(&answer.body_mut().read_to_string()?)?;
    let mut text = format!("{:<16}{:>14}{:>12}{:>14}  \n", "", "command", "behind", "rows");
    for status in all {
        let trouble = match (status.trouble.as_str(), status.set_aside) {
            ("", 0) => String::new(),
            ("", commands) => format!("the rows of {commands} commands were refused"),
            (trouble, _) => trouble.to_owned(),
        };
        let Status { store, position, behind, rows, .. } = status;
        let _ = writeln!(text, "{store:<16}{position:>14}{behind:>12}{rows:>14}  {trouble}");
    }
    Ok(text)
}
