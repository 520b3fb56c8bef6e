//! Operator commands that concern one host and are not logged.

use acceptors::back_pressure::Health;
use acceptors::order_entry::stage_times::StageReader;
use serde_json::{Value, json};
use storage::log_stream::consumers::Consumers;

/// The health of the host, as a table with one row.
pub fn status(health: &Health) -> Value {
    let row = json!({
        "diskIsLow": health.disk_is_low(),
        "journalIsStalled": health.is_stalled(),
        "logAheadOfClockSeconds": health.log_ahead_ns() / 1_000_000_000,
    });
    let columns = ["diskIsLow", "journalIsStalled", "logAheadOfClockSeconds"];
    json!({"ok": true, "columns": columns, "rows": [row], "more": false})
}

/// Lists the named consumers of the log, or removes one.
pub fn consumers(all: &Consumers, words: &[&str]) -> Value {
    let failure = |error: String| json!({"ok": false, "error": error});
    let columns = ["name", "seq", "connected", "retainedBytes", "retainedBytesMax", "lost"];
    let response = match words {
        [] => all
            .statuses()
            .map(|rows| json!({"ok": true, "columns": columns, "rows": rows, "more": false})),
        ["remove", name] => all.remove(name).map(|is_known| match is_known {
            true => json!({"ok": true, "result": "Done"}),
            false => failure(format!("there is no consumer {name}; `consumers` lists them")),
        }),
        _ => Ok(failure("expected `consumers` or `consumers remove NAME`".into())),
    };
    response.unwrap_or_else(|error| failure(error.to_string()))
}

pub fn timings(stages: &StageReader) -> Value {
    json!({"ok": true, "timings": stages.json()})
}

pub fn log_level(level: &str, set_level: fn(&str) -> anyhow::Result<()>) -> Value {
    match set_level(level) {
        Ok(()) => json!({"ok": true, "result": "Done"}),
        Err(error) => json!({"ok": false, "error": error.to_string()}),
    }
}
