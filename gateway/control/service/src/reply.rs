//! The replies of the service, and their JSON, which the caller's thread writes.

use crate::operator::host::HostReply;
use crate::partitions::messages::{Polled, UrgentDelivery};
use crate::peers::Report;
use admin::Response;
use admin::current_problems::CurrentProblem;
use admin::inspect::Follower;
use admin::partitions::PartitionOutcome;
use admin::response::{HostDrift, Table};
use serde::Deserialize;
use serde_json::{Value, json};

pub struct Reply {
    pub body: Box<Body>,
    /// The id with which a command can be retried.
    pub request_id: Option<String>,
    pub dry_run: bool,
}

pub enum Body {
    Response(Response),
    /// Of `add-instruments`, with the new symbols.
    Added(Response, Vec<String>),
    /// Of `show`.
    Rows(Table),
    Host(HostReply),
    Relayed(Relayed),
    /// Of a command, with the partitions that it concerns.
    Partitioned(Box<Body>, Vec<PartitionOutcome>),
    /// Of a read, with what it does not cover.
    Partial(Box<Body>, Gaps),
    // Only other hosts receive these.
    NotLeader,
    Report(Report),
    Drift(HostDrift),
    Followers(Vec<Follower>),
    Problems(Vec<CurrentProblem>),
    Polled(Polled),
    Urgent(Option<UrgentDelivery>),
}

/// What a read lacks of the venue.
#[derive(Default)]
pub struct Gaps {
    /// The partitions that have not responded.
    pub(crate) missing: Vec<u8>,
    pub(crate) warnings: Vec<String>,
}

/// The leader's reply as it was received: a newer version can have further fields.
#[derive(Deserialize)]
pub struct Relayed(pub(crate) Value);

impl Body {
    pub(crate) fn response_mut(&mut self) -> Option<&mut Response> {
        match self {
            Self::Response(response) | Self::Added(response, _) => Some(response),
            _ => None,
        }
    }

    /// Each partition that lacks the command is a warning too, for clients that know no outcomes.
    pub(crate) fn with_outcomes(mut self, outcomes: Vec<PartitionOutcome>) -> Self {
        let warning = |it: &PartitionOutcome| {
            Some(format!("partition {} does not have it: {}", it.partition, it.reason.as_ref()?))
        };
        if let Some(response) = self.response_mut() {
            response.warnings.extend(outcomes.iter().filter_map(warning));
        }
        Self::Partitioned(Box::new(self), outcomes)
    }

    pub fn is_ok(&self) -> bool {
        match self {
            Self::Response(response) | Self::Added(response, _) => response.ok,
            Self::Relayed(Relayed(json)) => json["ok"] == true,
            Self::Partitioned(body, _) | Self::Partial(body, _) => body.is_ok(),
            Self::Host(HostReply::Failed(_)) | Self::NotLeader => false,
            _ => true,
        }
    }

    /// Whether it is the result of a request in the log.
    pub fn is_logged(&self) -> bool {
        match self {
            Self::Response(response) | Self::Added(response, _) => response.sequence.is_some(),
            Self::Relayed(Relayed(json)) => json["sequence"].is_u64(),
            Self::Partitioned(body, _) => body.is_logged(),
            _ => false,
        }
    }

    pub fn into_json(self) -> Value {
        let with = |mut json: Value, name: &str, value: Value| {
            json[name] = value;
            json
        };
        match self {
            Self::Response(response) => response.into_json(),
            Self::Added(response, symbols) => with(json!(response), "added", symbols.into()),
            Self::Rows(table) => with(table.into_json(), "ok", true.into()),
            Self::Host(reply) => reply.into_json(),
            Self::Relayed(Relayed(json)) => json,
            Self::Partitioned(body, outcomes) => {
                with(body.into_json(), "partitions", json!(outcomes))
            }
            Self::Partial(body, Gaps { missing, warnings }) => {
                let json = with(body.into_json(), "warnings", json!(warnings));
                if missing.is_empty() { json } else { with(json, "missing", json!(missing)) }
            }
            Self::Polled(polled) => json!(polled),
            Self::Urgent(delivery) => json!(delivery),
            Self::NotLeader => Value::Null,
            Self::Report(report) => json!(report),
            Self::Drift(drift) => json!(drift),
            Self::Problems(problems) => json!(problems),
            Self::Followers(followers) => json!(followers),
        }
    }
}

impl Reply {
    pub fn into_json(self) -> Value {
        let mut json = self.body.into_json();
        if let Some(id) = self.request_id {
            json["request_id"] = id.into();
        }
        if self.dry_run {
            json["dry_run"] = true.into();
        }
        json
    }
}

impl From<Body> for Reply {
    fn from(body: Body) -> Self {
        Self { body: body.into(), request_id: None, dry_run: false }
    }
}

impl From<Response> for Reply {
    fn from(response: Response) -> Self {
        Body::Response(response).into()
    }
}

impl From<Box<Response>> for Body {
    fn from(response: Box<Response>) -> Self {
        Self::Response(*response)
    }
}
