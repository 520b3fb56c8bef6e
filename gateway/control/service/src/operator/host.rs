//! Operator commands that concern one host and are not logged.

use crate::Host;
use crate::operator::cluster::Overview;
use acceptors::back_pressure::Health;
use admin::current_problems::CurrentProblem;
use admin::market_state::MarketState;
use serde::Serialize;
use serde_json::{Value, json};
use storage::log_stream::consumers::ConsumerStatus;

/// The reply to such a command.
pub enum HostReply {
    Done,
    Failed(String),
    Status {
        health: HealthRow,
        /// `None`: they cannot be read.
        consumers: Option<Vec<ConsumerStatus>>,
        problems: Vec<CurrentProblem>,
        /// `None`: the engine has not answered in time.
        markets: Option<Vec<MarketState>>,
        /// The partition that they are of, if the venue has several.
        partition: Option<u8>,
    },
    Consumers(Vec<ConsumerStatus>),
    Timings {
        stages: Value,
        conditions: Option<String>,
    },
    Cluster(Overview),
}

impl HostReply {
    pub fn into_json(self) -> Value {
        match self {
            Self::Done => json!({"ok": true, "result": "Done"}),
            Self::Failed(error) => json!({"ok": false, "error": error}),
            Self::Status { health, consumers, problems, markets, partition } => {
                let mut table = health.table();
                table["current_problems"] = json!(problems);
                table["consumers"] = json!(consumers);
                table["markets"] = json!(markets);
                table["markets_partition"] = json!(partition);
                table
            }
            Self::Consumers(rows) => {
                let columns =
                    ["name", "seq", "connected", "retainedBytes", "retainedBytesMax", "lost"];
                json!({"ok": true, "columns": columns, "rows": rows, "more": false})
            }
            Self::Timings { stages, conditions } => {
                json!({"ok": true, "timings": stages, "timing_conditions": conditions})
            }
            Self::Cluster(overview) => json!({"ok": true, "cluster": overview}),
        }
    }
}

/// The health of the host.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct HealthRow {
    disk_is_low: bool,
    journal_is_stalled: bool,
    log_ahead_of_clock_seconds: i64,
    /// The causes, separated by commas; `None`: trading is not in recovery.
    recovery: Option<String>,
}

impl HealthRow {
    pub fn of(health: &Health) -> Self {
        Self {
            disk_is_low: health.disk_is_low(),
            journal_is_stalled: health.is_stalled(),
            log_ahead_of_clock_seconds: health.log_ahead_ns() / 1_000_000_000,
            recovery: Some(health.recovery().names().join(",")).filter(|names| !names.is_empty()),
        }
    }

    /// As a table with one row.
    pub fn table(&self) -> Value {
        let columns = ["diskIsLow", "journalIsStalled", "logAheadOfClockSeconds", "recovery"];
        json!({"ok": true, "columns": columns, "rows": [self], "more": false})
    }
}

pub fn done(result: anyhow::Result<()>) -> HostReply {
    result.map_or_else(failed, |()| HostReply::Done)
}

pub(crate) fn consumers(host: &dyn Host) -> HostReply {
    host.consumers().map_or_else(failed, HostReply::Consumers)
}

pub(crate) fn remove_consumer(host: &dyn Host, name: &str) -> HostReply {
    match host.remove_consumer(name) {
        Ok(true) => HostReply::Done,
        Ok(false) => failed(format!(
            "there is no consumer {name}; `consumers` lists them, and `status` the standbys that are down"
        )),
        Err(error) => failed(error),
    }
}

fn failed(error: impl ToString) -> HostReply {
    HostReply::Failed(error.to_string())
}
