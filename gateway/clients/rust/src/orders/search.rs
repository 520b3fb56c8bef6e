//! Finds the host that accepts a logon. Only the leader does.
//!
//! A frozen host accepts connections and never responds, so attempts overlap: the next host is
//! tried when the last has failed, or has been silent for a moment. Every logon is idempotent.

use super::connection::{Connection, Now};
use super::options::Options;
use crate::Error;
use crate::network::{Endpoint, Network};
use sbe_client::{Memory, Received};
use sbe_schemas::types::{EstablishRejectReason, NegotiateRejectReason};
use sbe_schemas::units::NS_PER_MS;
use std::collections::BTreeMap;

/// Interval at which a search checks its times and its names.
pub(super) const TICK_NS: u64 = 10 * NS_PER_MS;
/// The head start of an attempt over the next one.
const STAGGER_NS: u64 = 50 * NS_PER_MS;
const CONNECT_TIMEOUT_NS: u64 = 500 * NS_PER_MS;
const LOGON_TIMEOUT_NS: u64 = 5000 * NS_PER_MS;
/// The pause before a host is tried again. It grows to a twentieth of the search's age.
const RETRY_NS: std::ops::RangeInclusive<u64> = 20 * NS_PER_MS..=500 * NS_PER_MS;
/// The shortest pause after a rejection, which is an entry in the venue's log.
const REJECTED_RETRY_NS: u64 = 100 * NS_PER_MS;
/// A logon is rejected for its timestamp if a later one has overtaken it, or it was delayed.
const TIMESTAMP_RETRIES: u32 = 3;

/// The first message of each attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Logon {
    /// Establishes the version of the memory.
    Establish,
    /// Negotiates this version for a session without a memory, and establishes it.
    Begin(u64),
    /// Negotiates this version only. 0 is always rejected, which reveals the venue's version.
    Negotiate(u64),
    /// Establishes the version of the memory as the previous one, to read its reports.
    ReadPrevious,
    /// Beside a silent connection. It has no effect on the session.
    AskWhoLeads,
    /// Replaces the silent connection whose Establish had this timestamp.
    TakeOver(u64),
}

/// The leader's response.
pub(super) enum Found<S> {
    Established {
        connection: Box<Connection<S>>,
        last_taken: u64,
    },
    /// The session still has a connection there. Only for `AskWhoLeads`.
    StillBound,
    /// The one attempt of a `TakeOver` has failed.
    NotTakenOver,
    /// The venue's current version, after a Negotiate.
    Version(u64),
    /// A scheduled reset has ended the version.
    Finished,
    /// The venue has another version.
    Unnegotiated,
    Rejected(Error),
}

/// Why an attempt has ended without a result.
enum Failure {
    Connection(String),
    RejectedForNow(&'static str),
}

#[derive(Default)]
struct HostState {
    retry_at: u64,
    cause: String,
}

pub(super) struct Search<S> {
    pub(super) logon: Logon,
    /// The host that has responded last. It is tried first.
    leader: Option<Endpoint>,
    begun_at: u64,
    /// Each with the time of its start.
    attempts: Vec<(u64, Connection<S>)>,
    hosts: BTreeMap<Endpoint, HostState>,
    timestamp_rejections: u32,
}

impl<S: std::io::Read + std::io::Write> Search<S> {
    pub(super) fn new(logon: Logon, now: Now) -> Self {
        Self {
            logon,
            leader: None,
            begun_at: now.steady,
            attempts: Vec::new(),
            hosts: BTreeMap::new(),
            timestamp_rejections: 0,
        }
    }

    /// The search that follows this one's result. It makes no attempt before `begins_at`.
    pub(super) fn followed_by(&self, logon: Logon, begins_at: u64, now: Now) -> Self {
        Self { leader: self.leader, begun_at: begins_at, ..Self::new(logon, now) }
    }

    /// Whether the session may already be on an attempt's connection. Closing that would be a
    /// disconnect.
    pub(super) fn is_taking_over(&self) -> bool {
        matches!(self.logon, Logon::TakeOver(_)) && !self.attempts.is_empty()
    }

    /// Tries a host only from this time on.
    pub(super) fn postpone(&mut self, endpoint: Endpoint, until: u64) {
        self.hosts.entry(endpoint).or_default().retry_at = until;
    }

    /// Ends the postponement of a host that was never tried.
    pub(super) fn admit(&mut self, endpoint: Endpoint) {
        if let Some(host) = self.hosts.get_mut(&endpoint)
            && host.cause.is_empty()
        {
            host.retry_at = 0;
        }
    }

    /// Makes each host due again.
    pub(super) fn forget_failures(&mut self) {
        self.hosts.clear();
    }

    /// Whether each host was tried in vain.
    pub(super) fn has_failed_everywhere(&self) -> bool {
        self.attempts.is_empty()
            && !self.hosts.is_empty()
            && self.hosts.values().all(|host| !host.cause.is_empty())
    }

    /// Why each host has failed.
    pub(super) fn causes(&self) -> impl Iterator<Item = String> {
        let tried = self.hosts.iter().filter(|(_, host)| !host.cause.is_empty());
        tried.map(|(endpoint, host)| format!("{}: {}", endpoint.address, host.cause))
    }

    pub(super) fn turn(
        &mut self,
        network: &mut impl Network<Stream = S>,
        options: &Options,
        memory: Memory,
        now: Now,
    ) -> Option<Found<S>> {
        if now.steady < self.begun_at {
            return None;
        }
        for (started_at, connection) in std::mem::take(&mut self.attempts) {
            if let Some(found) = self.advance(started_at, connection, options, now) {
                return Some(found);
            }
        }
        let mut endpoints = network.endpoints();
        if matches!(self.logon, Logon::TakeOver(_)) {
            // Through another address of the same host, a second attempt would challenge the first.
            endpoints = Vec::from_iter(self.leader);
        }
        endpoints.sort_by_key(|endpoint| Some(*endpoint) != self.leader);
        endpoints.sort_by_key(|endpoint| self.hosts.get(endpoint).map(|host| host.retry_at));
        for endpoint in endpoints {
            let must_wait = self.attempts.iter().any(|(started_at, connection)| {
                connection.endpoint == endpoint || now.steady < started_at + STAGGER_NS
            });
            let host = self.hosts.entry(endpoint).or_default();
            if must_wait || now.steady < host.retry_at {
                continue;
            }
            if host.cause.is_empty() {
                host.cause = "no response to the logon".into();
            }
            match network.connect(endpoint) {
                Ok(stream) => {
                    let mut connection =
                        Connection::new(endpoint, stream, options.session(memory), now);
                    self.write_logon(&mut connection, now);
                    if let Some(found) = self.advance(now.steady, connection, options, now) {
                        return Some(found);
                    }
                }
                Err(error) => {
                    self.on_failure(endpoint, Failure::Connection(error.to_string()), now)
                }
            }
        }
        let has_failed = matches!(self.logon, Logon::TakeOver(_)) && self.attempts.is_empty();
        has_failed.then_some(Found::NotTakenOver)
    }

    fn write_logon(&self, connection: &mut Connection<S>, now: Now) {
        let Connection { session, output, .. } = connection;
        match self.logon {
            Logon::Establish => session.open(now.utc, output),
            Logon::Begin(version) | Logon::Negotiate(version) => {
                session.negotiate_version(now.utc, version, output)
            }
            Logon::ReadPrevious => session.open_previous(now.utc, output),
            Logon::AskWhoLeads => session.negotiate_version(now.utc, 0, output),
            Logon::TakeOver(timestamp) => session.take_over(now.utc, timestamp, output),
        }
    }

    /// Keeps the attempt unless it has ended.
    fn advance(
        &mut self,
        started_at: u64,
        mut connection: Connection<S>,
        options: &Options,
        now: Now,
    ) -> Option<Found<S>> {
        let timeout_ns = match self.logon {
            _ if !connection.has_sent => CONNECT_TIMEOUT_NS,
            // The attempt may be the session's connection by now.
            Logon::TakeOver(_) => {
                LOGON_TIMEOUT_NS.max(u64::from(options.wants.keepalive_ms) * NS_PER_MS)
            }
            _ => LOGON_TIMEOUT_NS,
        };
        let sent_before = connection.has_sent;
        let failure = match self.exchange(&mut connection, now) {
            Ok(Some(Received::Established { last_taken })) => {
                return Some(Found::Established { connection: Box::new(connection), last_taken });
            }
            Ok(Some(response)) => match self.judge(&response) {
                Ok(found) => {
                    self.leader = Some(connection.endpoint);
                    return Some(found);
                }
                Err(failure) => failure,
            },
            Ok(None) if self.has_negotiated(&connection) => {
                return Some(Found::Version(connection.session.memory().version_id));
            }
            Ok(None)
                if now.steady < connection.received_at + timeout_ns
                    || connection.has_sent != sent_before =>
            {
                self.attempts.push((started_at, connection));
                return None;
            }
            Ok(None) if connection.has_sent => {
                Failure::Connection("no response to the logon".into())
            }
            Ok(None) => Failure::Connection("connection timed out".into()),
            Err(cause) => Failure::Connection(cause),
        };
        self.on_failure(connection.endpoint, failure, now);
        None
    }

    fn has_negotiated(&self, connection: &Connection<S>) -> bool {
        self.logon == Logon::Negotiate(connection.session.memory().version_id)
    }

    fn exchange(
        &self,
        connection: &mut Connection<S>,
        now: Now,
    ) -> Result<Option<Received>, String> {
        while connection.read(now)? {
            let response = connection.next_message(now)?;
            // The Establish that follows a plain Negotiate is never sent.
            if response.is_some() || self.has_negotiated(connection) {
                return Ok(response);
            }
        }
        connection.flush(now.steady).map(|()| None)
    }

    fn judge(&mut self, response: &Received) -> Result<Found<S>, Failure> {
        use Received::{EstablishRejected, NegotiateRejected};
        use {EstablishRejectReason as Establish, NegotiateRejectReason as Negotiate};
        match *response {
            NegotiateRejected(Negotiate::AlreadyEstablished, _)
                if self.logon == Logon::AskWhoLeads =>
            {
                Ok(Found::StillBound)
            }
            // The key or the clock may have changed since the logon, while the session is healthy.
            NegotiateRejected(reason @ (Negotiate::Credentials | Negotiate::Timestamp), _)
                if self.logon == Logon::AskWhoLeads =>
            {
                Err(Failure::RejectedForNow(reason.schema_name()))
            }
            NegotiateRejected(Negotiate::AlreadyEstablished, _)
            | EstablishRejected(Establish::AlreadyEstablished) => {
                Err(Failure::RejectedForNow("the session has another connection"))
            }
            EstablishRejected(Establish::OutsideHours) => {
                Err(Failure::RejectedForNow("the session is outside its hours"))
            }
            NegotiateRejected(Negotiate::Timestamp, _)
            | EstablishRejected(Establish::Timestamp)
                if self.timestamp_rejections < TIMESTAMP_RETRIES =>
            {
                self.timestamp_rejections += 1;
                Err(Failure::RejectedForNow("the timestamp of the logon is rejected"))
            }
            NegotiateRejected(Negotiate::VersionNotAbove, version) => Ok(Found::Version(version)),
            EstablishRejected(Establish::Finished) => Ok(Found::Finished),
            EstablishRejected(Establish::Unnegotiated) => Ok(Found::Unnegotiated),
            NegotiateRejected(reason, _) => Ok(Found::Rejected(rejection(reason.schema_name()))),
            EstablishRejected(reason) => Ok(Found::Rejected(rejection(reason.schema_name()))),
            _ => Err(Failure::Connection("the response to the logon is another message".into())),
        }
    }

    fn on_failure(&mut self, endpoint: Endpoint, failure: Failure, now: Now) {
        let pause_ns =
            ((now.steady - self.begun_at) / 20).clamp(*RETRY_NS.start(), *RETRY_NS.end());
        let state = match failure {
            Failure::Connection(cause) => HostState { retry_at: now.steady + pause_ns, cause },
            Failure::RejectedForNow(cause) => HostState {
                retry_at: now.steady + REJECTED_RETRY_NS.max(2 * pause_ns),
                cause: cause.into(),
            },
        };
        self.hosts.insert(endpoint, state);
    }
}

/// `reason` is the schema's name.
pub(super) fn rejection(reason: &str) -> Error {
    let fix = match reason {
        "Credentials" => "check the CompID and the key",
        "Timestamp" | "VersionNotAbove" => "set this host's clock",
        "Unnegotiated" | "NextSeqNo" | "Finished" => "open the session without its memory",
        _ => "check the options against the venue's limits",
    };
    Error::rejected(format_args!("the venue rejects the session: {reason}; {fix}"))
}
