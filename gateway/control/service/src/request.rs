//! The edge of the service: turns bytes into typed requests, on the caller's thread.
//!
//! Nothing after this file parses a command line. Next: `routing.rs`.

use crate::operator::cluster::ClusterCommand;
use crate::partitions::messages::{Poll, SurveyRequest, UrgentPoll};
use crate::reply::Reply;
use admin::command::Command;
use admin::request::Paging;
use admin::request::{Operation, Relay, Request};
use admin::request_size::check_size;
use admin::state_table::StateTable;
use admin::words::{paging, parse_market_command};
use admin::{Caller, Fields, Kind, Response};
use sbe_schemas::types::AdminResult;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};
use std::sync::Arc;
use storage::log_stream::read_keys::PeerRole;

/// Longer JSON is processed in a job. For less, the job would cost more than the work.
pub(crate) const LIGHT_BYTES_MAX: usize = 4096;

/// A request for [`Service::submit`](crate::Service::submit). A caller that keeps a clone until the
/// reply frees a large request on its own thread.
#[derive(Clone)]
pub struct Inbound(pub(crate) Source);

#[derive(Clone)]
pub(crate) enum Source {
    Client(Arc<Parsed>),
    /// From a follower to its leader.
    Forwarded(Routed),
    Report,
    Drift,
    Followers,
    Problems,
    Poll(Poll),
    Urgent(UrgentPoll),
    Survey(Box<SurveyRequest>),
}

pub(crate) struct Parsed {
    /// As it was sent, because a leader of another version parses the text itself.
    pub(crate) request: Request,
    /// The meaning of [`Operation::Words`], unless the caller may not send them.
    pub(crate) line: Option<Line>,
    /// It can change the exchange.
    pub(crate) is_command: bool,
    pub(crate) is_large: bool,
}

/// A command line.
pub(crate) enum Line {
    Status,
    Timings,
    LogLevel(String),
    Consumers,
    RemoveConsumer(String),
    /// Other words after `consumers`.
    InvalidConsumers,
    Cluster(ClusterCommand),
    /// `reload-secrets` or `add-instruments`.
    Reload(Kind),
    Show(StateTable, Paging),
    Command(Command),
    Relay(Relay),
    /// The leader rejects it, unless it has a newer version.
    Invalid(String),
}

/// A request on its way to the leader.
#[derive(Clone)]
pub(crate) struct Routed {
    pub(crate) parsed: Arc<Parsed>,
    /// The host that received it.
    pub(crate) host: String,
    /// For a reload: the tables of that host's file.
    pub(crate) tables: Option<Arc<Tables>>,
}

pub(crate) type Tables = (Kind, Vec<Fields>);

/// [`Routed`] on the wire.
#[derive(Deserialize, Serialize)]
struct Envelope<R, T> {
    request: R,
    host: String,
    tables: Option<T>,
}

impl Serialize for Routed {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let request = &self.parsed.request;
        let tables = self.tables.as_deref();
        Envelope { request, host: self.host.clone(), tables }.serialize(serializer)
    }
}

/// An admin message on the log stream port.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Message<F> {
    /// From a web gateway.
    Request(Request),
    Forwarded(F),
    /// Requests a [`Report`](crate::peers::Report).
    Report,
    /// Requests a [`HostDrift`](admin::response::HostDrift).
    Drift,
    /// Requests the [`Follower`](admin::inspect::Follower)s of the host's log stream.
    Followers,
    /// Requests the host's [`CurrentProblem`](admin::current_problems::CurrentProblem)s.
    Problems,
    /// From a further partition to partition 1.
    Poll(Poll),
    /// The same.
    Urgent(UrgentPoll),
    /// The same.
    Survey(Box<SurveyRequest>),
}

pub(crate) type PeerMessage = Message<Routed>;

impl Inbound {
    /// A line from the operator socket: a request in JSON, or plain words.
    pub fn from_line(line: &str) -> Result<Self, Reply> {
        let request = if line.starts_with('{') {
            decode(line.as_bytes())?
        } else {
            Request::new(None, Caller::Local("socket".into()), Operation::Words(line.into()))
        };
        Ok(Self(Source::Client(Parsed::new(request, line.len()))))
    }

    /// A message from a peer that has a key of the log stream.
    pub fn from_peer(role: PeerRole, message: &[u8]) -> Result<Self, Reply> {
        let unauthorized = || Err(Response::unauthorized().into());
        Ok(Self(match decode::<Message<Envelope<Request, Tables>>>(message)? {
            Message::Request(request @ Request { caller: Caller::Token(_), .. }) => {
                Source::Client(Parsed::new(request, message.len()))
            }
            Message::Request(_) => return unauthorized(),
            _ if role == PeerRole::Reader => return unauthorized(),
            Message::Forwarded(Envelope { request, host, tables }) => {
                let parsed = Parsed::new(request, message.len());
                Source::Forwarded(Routed { parsed, host, tables: tables.map(Arc::new) })
            }
            Message::Report => Source::Report,
            Message::Drift => Source::Drift,
            Message::Followers => Source::Followers,
            Message::Problems => Source::Problems,
            Message::Poll(poll) => Source::Poll(poll),
            Message::Urgent(poll) => Source::Urgent(poll),
            Message::Survey(request) => Source::Survey(request),
        }))
    }

    /// Whether it can make this host give up the lead, and restart.
    pub fn changes_cluster(&self) -> bool {
        let (Source::Client(parsed) | Source::Forwarded(Routed { parsed, .. })) = &self.0 else {
            return false;
        };
        matches!(parsed.line, Some(Line::Cluster(ClusterCommand::Change(_))))
    }
}

fn decode<T: DeserializeOwned>(json: &[u8]) -> Result<T, Reply> {
    let invalid = |error: String| Response::rejected(AdminResult::Invalid, error);
    check_size(json).map_err(invalid)?;
    Ok(serde_json::from_slice(json).map_err(|error| invalid(error.to_string()))?)
}

impl Parsed {
    pub(crate) fn new(request: Request, bytes: usize) -> Arc<Self> {
        let line = match (&request.operation, &request.caller) {
            (Operation::Words(text), Caller::Local(_)) => Some(Line::parse(text)),
            (Operation::Venue(read), Caller::Local(_)) => Line::of_venue(read),
            _ => None,
        };
        Arc::new(Self {
            is_command: request.is_command(),
            request,
            line,
            is_large: bytes > LIGHT_BYTES_MAX,
        })
    }

    pub(crate) fn command(&self) -> Option<&Command> {
        match (&self.request.operation, &self.line) {
            (Operation::Command(command), _) | (_, Some(Line::Command(command))) => Some(command),
            _ => None,
        }
    }
}

impl Line {
    fn parse(text: &str) -> Self {
        if let Some(relay) = Relay::parse(text) {
            return Self::Relay(relay);
        }
        let arguments: Vec<&str> = text.split_whitespace().collect();
        match &arguments[..] {
            ["status"] => Self::Status,
            ["timings"] => Self::Timings,
            ["log-level", level] => Self::LogLevel((*level).into()),
            ["consumers"] => Self::Consumers,
            ["consumers", "remove", name] => Self::RemoveConsumer((*name).into()),
            ["consumers", ..] => Self::InvalidConsumers,
            ["cluster", arguments @ ..] => Self::Cluster(ClusterCommand::parse(arguments)),
            ["reload-secrets"] => Self::Reload(Kind::Session),
            ["add-instruments"] => Self::Reload(Kind::Instrument),
            ["show", arguments @ ..] => {
                let is_option =
                    |word: &&str| word.starts_with("after=") || word.starts_with("limit=");
                let (options, arguments): (Vec<_>, Vec<_>) =
                    arguments.iter().copied().partition(is_option);
                match (paging(&options), StateTable::parse(&arguments.join(" "))) {
                    (Ok(paging), Ok(table)) => Self::Show(table, paging),
                    (Err(error), _) => Self::invalid(error),
                    (_, Err(error)) => Self::Invalid(error),
                }
            }
            _ => parse_market_command(text).map_or_else(Self::invalid, Self::Command),
        }
    }

    /// Of all lines, only `show` and `status` can cover the venue.
    fn of_venue(read: &Operation) -> Option<Self> {
        let Operation::Words(text) = read else { return None };
        Some(Self::parse(text))
            .filter(|line| matches!(line, Self::Show(..) | Self::Status | Self::Invalid(_)))
    }

    fn invalid(error: anyhow::Error) -> Self {
        Self::Invalid(error.to_string())
    }

    /// Whether it changes a host or the cluster, and has no dry run.
    pub(crate) fn is_immediate(&self) -> bool {
        matches!(
            self,
            Self::LogLevel(_)
                | Self::RemoveConsumer(_)
                | Self::InvalidConsumers
                | Self::Cluster(ClusterCommand::Change(_) | ClusterCommand::Invalid(_))
        )
    }
}
