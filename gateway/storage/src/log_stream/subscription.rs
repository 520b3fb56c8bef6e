//! One connection of a follower to a venue.

use crate::log_stream::messages::{Begin, Kind, Message, Refusal, Request, StartAt, VERSION};
use crate::membership::status::Status;
use std::io;
use std::time::{Duration, Instant};
use sys::tcp::encrypted::{Receiver, Sender, SharedKey, connect};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const STATUS_TIMEOUT: Duration = Duration::from_millis(500);
/// Reading a large snapshot can keep a venue busy before it answers.
const BEGIN_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the hosts of a cluster may lack what a follower has already. After a change of the
/// leader each learns again how far the log is committed, and one that was away has less.
const CATCH_UP_MAX: Duration = Duration::from_secs(10);
/// A venue that sends nothing for so long has gone: it reports its position four times a second.
const SILENCE_MAX: Duration = Duration::from_secs(3);

/// Which venue to follow.
#[derive(Clone, Debug)]
pub struct Source {
    /// Hosts with ports, `10.0.0.5:9005`. The first one that answers is used.
    pub hosts: Vec<String>,
    /// The key of the log stream.
    pub key: SharedKey,
}

/// Why a subscription has ended or was not possible.
#[derive(Debug)]
pub enum StreamError {
    /// The host cannot be reached, or the connection was lost: try again.
    Io {
        /// The host.
        host: String,
        /// The error.
        error: io::Error,
    },
    /// The venue does not serve this follower.
    Refused {
        /// The host.
        host: String,
        /// Why.
        refusal: Refusal,
    },
    /// What arrived makes no sense. Only a bug, or damaged memory, can cause it.
    Damaged {
        /// The host.
        host: String,
        /// What was wrong.
        what: String,
    },
}

impl StreamError {
    /// Whether the request that has led to `error` may succeed later.
    pub fn is_passing(error: &anyhow::Error) -> bool {
        match error.downcast_ref() {
            Some(Self::Io { .. }) => true,
            Some(Self::Refused { refusal, .. }) => matches!(refusal, Refusal::Busy { .. }),
            _ => false,
        }
    }

    /// Whether the host's log ends before this position.
    fn lacks(&self, start: &StartAt) -> bool {
        match (self, start) {
            (
                Self::Refused {
                    refusal: Refusal::OtherLog { seq } | Refusal::Identity { seq, .. },
                    ..
                },
                StartAt::Position(position),
            ) => seq + 1 < position.next_seq,
            _ => false,
        }
    }

    /// An error for something that a venue should not have sent.
    pub(super) fn damaged(host: &str, what: &str) -> Self {
        Self::Damaged { host: host.to_owned(), what: what.to_owned() }
    }
}

impl std::fmt::Display for StreamError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Io { host, error } => write!(f, "{host}: {error}"),
            Self::Refused { host, refusal } => write!(f, "{host}: {refusal}"),
            Self::Damaged { host, what } => write!(f, "{host}: {what}"),
        }
    }
}

impl std::error::Error for StreamError {}

/// Asks a host how it sees its cluster; `None`: it belongs to none.
///
/// # Errors
/// The host cannot be reached.
pub fn status_of(host: &str, key: &SharedKey) -> io::Result<Option<Status>> {
    let (mut sender, mut receiver) = connect(host, key, STATUS_TIMEOUT)?;
    sender.put(&[&[Kind::Status as u8]])?;
    sender.flush()?;
    match receiver.receive(STATUS_TIMEOUT)?.and_then(Message::parse) {
        Some(Message::Status(status)) => Ok(status),
        _ => Err(io::ErrorKind::TimedOut.into()),
    }
}

/// A connection on which batches arrive.
pub struct Subscription {
    host: String,
    /// Kept, because a venue takes the end of this direction for the end of the connection.
    _sender: Sender,
    receiver: Receiver,
    begin: Begin,
    heard: Instant,
}

impl Subscription {
    /// Asks the first host that can be reached.
    ///
    /// # Errors
    /// See [`StreamError`]; of several hosts, that of the last one.
    pub fn open(source: &Source, start: StartAt, files: bool) -> Result<Self, StreamError> {
        Self::request(source, &Request { version: VERSION, start, files, log: None })
    }

    pub(super) fn request(source: &Source, request: &Request) -> Result<Self, StreamError> {
        let begun = Instant::now();
        loop {
            let mut failed = StreamError::Damaged { host: String::new(), what: "no host".into() };
            for host in &source.hosts {
                match Self::ask(host, &source.key, request) {
                    Ok(subscription) => return Ok(subscription),
                    Err(error) => failed = error,
                }
            }
            let may_catch_up = source.hosts.len() > 1 && failed.lacks(&request.start);
            if !may_catch_up || begun.elapsed() > CATCH_UP_MAX {
                return Err(failed);
            }
            std::thread::sleep(CATCH_UP_MAX / 200);
        }
    }

    fn ask(host: &str, key: &SharedKey, request: &Request) -> Result<Self, StreamError> {
        let at_host = |error| StreamError::Io { host: host.to_owned(), error };
        let (mut sender, mut receiver) = connect(host, key, CONNECT_TIMEOUT).map_err(at_host)?;
        let json = serde_json::to_vec(request).map_err(io::Error::from).map_err(at_host)?;
        sender.put(&[&[Kind::Request as u8], &json]).map_err(at_host)?;
        sender.flush().map_err(at_host)?;
        let answer = receiver.receive(BEGIN_TIMEOUT).map_err(at_host)?;
        let begin = match answer.and_then(Message::parse) {
            Some(Message::Begin(begin)) => begin,
            Some(Message::Refused(refusal)) => {
                return Err(StreamError::Refused { host: host.to_owned(), refusal });
            }
            _ => return Err(at_host(io::ErrorKind::TimedOut.into())),
        };
        let (host, heard) = (host.to_owned(), Instant::now());
        Ok(Self { host, _sender: sender, receiver, begin, heard })
    }

    /// The host that serves it.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// What the venue has answered.
    pub fn begin(&self) -> &Begin {
        &self.begin
    }

    /// The next message; `None`: there was none within `wait`.
    ///
    /// # Errors
    /// See [`StreamError`]. The connection has ended then.
    pub fn next(&mut self, wait: Duration) -> Result<Option<Message<'_>>, StreamError> {
        let (host, receiver) = (&self.host, &mut self.receiver);
        let at_host = |error| StreamError::Io { host: host.clone(), error };
        let Some(bytes) = receiver.receive(wait).map_err(at_host)? else {
            return match self.heard.elapsed() > SILENCE_MAX.max(wait) {
                true => {
                    Err(at_host(io::Error::new(io::ErrorKind::TimedOut, "the venue is silent")))
                }
                false => Ok(None),
            };
        };
        self.heard = Instant::now();
        match Message::parse(bytes) {
            Some(Message::Refused(refusal)) => {
                Err(StreamError::Refused { host: host.clone(), refusal })
            }
            None => Err(StreamError::damaged(host, "what it has sent is no message")),
            message => Ok(message),
        }
    }
}
