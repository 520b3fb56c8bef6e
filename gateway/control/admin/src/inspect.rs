//! Searches, the venue's status and message logs: the queries of the operator console.

use crate::entity::{Fields, Kind};
use crate::reference::Role;
use crate::request::Paging;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// Selects the items that contain a text, in any case. One request examines a bounded number of
/// items, so a page can be short or empty and still have a `next`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct Search {
    /// What is searched.
    pub subject: Subject,
    /// Empty: everything matches.
    pub text: String,
    /// The page.
    pub paging: Paging,
}

/// What a [`Search`] examines. Each variant names the type of the response's `data`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Subject {
    /// A [`Page`](crate::response::Page) of entities, by id. Sessions and API keys also match by
    /// their owner.
    Entities(Kind),
    /// A [`Table`](crate::response::Table) of the trading state, by any cell. The words after `show`.
    State(String),
    /// A page of [`AuditEntry`](crate::audit::AuditEntry), newest first, by author, request id,
    /// result, command or arguments.
    Audit,
    /// The newest [`Messages`] of the session with this CompID. There is only one page.
    Messages(String),
}

/// The health of a venue, as its leader sees it, or another host if there is no leader.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct VenueStatus {
    /// The caller's name in the audit trail.
    pub caller: String,
    /// The caller's role.
    pub role: Role,
    /// The host that responded.
    pub host: String,
    /// Whether it is the leader. A venue without a cluster always is.
    pub leads: bool,
    /// Its version.
    pub version: String,
    /// Its clock, in milliseconds since 1970.
    pub time_ms: u64,
    /// The last committed command.
    pub sequence: u64,
    /// Whether its file has unapplied edits, or lacks a key.
    pub has_drift: bool,
    /// The values of `portcullis operate status`. Only the leader has them.
    pub health: Option<Fields>,
    /// Latency histograms since the host began to lead, as in `portcullis operate timings`.
    pub timings: Option<Value>,
    /// The members, as in `portcullis operate cluster`; null without a cluster.
    pub cluster: Option<Value>,
    /// The connections to the log streams of all hosts that responded.
    pub followers: Vec<Follower>,
    /// The hosts that did not.
    pub unreported_hosts: Vec<String>,
    /// Null while the shadow engine is busy.
    pub usage: Option<Usage>,
}

/// A connection to the log stream.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Follower {
    /// The host that serves it.
    pub host: String,
    /// Its remote address.
    pub address: String,
    /// The last command that it was sent.
    pub sequence: u64,
}

/// Sizes of the trading state.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Usage {
    /// Open orders.
    pub open_orders: usize,
    /// Their limit.
    pub orders_max: usize,
    /// Defined sessions.
    pub sessions: usize,
    /// Sessions that are logged on.
    pub sessions_connected: usize,
}

/// The end of a session's message log.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Messages {
    /// The leader. Each host has only the messages of the times when it led.
    pub host: String,
    /// Whether new messages of the session are recorded.
    pub is_recording: bool,
    /// Newest first.
    pub items: Vec<LoggedMessage>,
    /// Older messages also match.
    pub more: bool,
    /// Names of the FIX tags in `items`.
    pub tags: BTreeMap<String, String>,
}

/// A line of the message log.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct LoggedMessage {
    /// UTC, as a FIX timestamp.
    pub time: String,
    /// `orders` or `market-data`.
    pub port: String,
    /// `in`, `out`, `garbled`, or `lost` where messages of any session were dropped.
    pub direction: String,
    /// Fields separated by `|`, with secrets masked.
    pub message: String,
}
