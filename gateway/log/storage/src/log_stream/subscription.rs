//! One connection of a follower to a venue.

use crate::log_stream::messages::{
    Begin, Delivery, Kind, Message, Rejection, Request, SentRequest, StartAt, VERSION, hole_in,
};
use crate::log_stream::status_link::{probe_timeouts, status_of};
use crate::membership::status::Status;
use engine::log::Tail;
use std::io;
use std::net::TcpStream;
use std::time::{Duration, Instant};
use sys::tcp::encrypted::{Receiver, Sender, SharedKey, Timeouts, connect_within};
use sys::timeouts::with_slack;

/// Time for the connection and its handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Reading a large snapshot can keep a venue busy before it responds.
const BEGIN_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the hosts of a cluster may lack what a follower has already. After a change of the
/// leader each learns again how far the log is committed, and one that was away has less.
const CATCH_UP_MAX: Duration = Duration::from_secs(10);
/// A leader that has not committed a batch in this time has lost its quorum.
const FIRST_COMMIT_MAX: Duration = Duration::from_millis(500);
/// A venue that sends nothing for so long has gone: it reports its position four times a second.
const SILENCE_MAX: Duration = Duration::from_secs(3);

/// The pieces of a hole.
static ZEROS: [u8; 4096] = [0; 4096];

/// Which venue to follow.
#[derive(Clone, Debug)]
pub struct Source {
    /// Hosts with ports, `10.0.0.5:9005`. The first one that responds is used.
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
        refusal: Rejection,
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
            Some(Self::Refused { refusal: rejection, .. }) => {
                matches!(rejection, Rejection::Busy { .. })
            }
            _ => false,
        }
    }

    /// Whether the host hung up during the handshake. It does so on a wrong key, but so does a
    /// host that is stopping, or a load balancer without a target.
    #[doc(hidden)]
    pub fn suggests_wrong_key(&self) -> bool {
        matches!(self, Self::Io { error, .. } if error.kind() == io::ErrorKind::PermissionDenied)
    }

    /// Chooses among the errors of all hosts. Rejections, or wrong keys, count only if at least
    /// half of the hosts report one: the others may serve the request once they are back. Of errors
    /// with the same rank, the last host's is chosen.
    fn most_relevant(errors: Vec<Self>) -> Self {
        let is_rejection = |error: &Self| match error {
            Self::Refused { refusal: rejection, .. } => {
                !matches!(rejection, Rejection::Busy { .. })
            }
            Self::Io { .. } | Self::Damaged { .. } => false,
        };
        let is_common = |test: &dyn Fn(&Self) -> bool| {
            2 * errors.iter().filter(|error| test(error)).count() >= errors.len()
        };
        let rejection_rank = if is_common(&is_rejection) { 4 } else { 1 };
        let wrong_key_rank = if is_common(&Self::suggests_wrong_key) { 3 } else { 0 };
        let rank = |error: &Self| match error {
            _ if is_rejection(error) => rejection_rank,
            _ if error.suggests_wrong_key() => wrong_key_rank,
            _ => 2,
        };
        errors.into_iter().max_by_key(rank).unwrap_or_else(|| Self::damaged("", "no host"))
    }

    /// Whether the host's log ends before this position.
    fn lacks(&self, start: &StartAt) -> bool {
        match (self, start) {
            (
                Self::Refused {
                    refusal: Rejection::OtherLog { seq } | Rejection::Identity { seq, .. },
                    ..
                },
                StartAt::Position(position),
            ) => seq + 1 < position.next_seq,
            _ => false,
        }
    }

    /// A member of a cluster whose log ends before the consumer's has not diverged from it, unless
    /// that is the leader's log.
    fn unless_lagging(self, source: &Source, start: &StartAt) -> Self {
        let (
            Self::Refused { host, refusal: Rejection::OtherLog { seq } },
            StartAt::Position(position),
        ) = (&self, start)
        else {
            return self;
        };
        let own_seq = position.next_seq.saturating_sub(1);
        let is_proof = |host: &String| leads_shorter_log(host, &source.key, own_seq);
        if !self.lacks(start) || source.hosts.iter().any(is_proof) {
            return self;
        }
        let cause = format!("this host lags: its log ends at sequence {seq}, before {own_seq}");
        Self::Io { host: host.clone(), error: io::Error::other(cause) }
    }

    /// An error for something that a venue should not have sent.
    pub(super) fn damaged(host: &str, subject: &str) -> Self {
        Self::Damaged { host: host.to_owned(), what: subject.to_owned() }
    }
}

impl std::fmt::Display for StreamError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Io { host, error } => write!(f, "{host}: {error}"),
            Self::Refused { host, refusal: rejection } => write!(f, "{host}: {rejection}"),
            Self::Damaged { host, what: subject } => write!(f, "{host}: {subject}"),
        }
    }
}

impl std::error::Error for StreamError {}

/// Whether the host is a venue by itself, or has led for a while without committing `seq`. A new
/// leader learns only with its first batch how far the log is committed.
fn leads_shorter_log(host: &str, key: &SharedKey, seq: u64) -> bool {
    let is_shorter = |it: &Status| it.leader != 0 && it.leader == it.id && it.chain.0 < seq;
    match status_of(host, key) {
        Ok(None) => true,
        Ok(Some(first)) if is_shorter(&first) => {
            std::thread::sleep(with_slack(FIRST_COMMIT_MAX));
            // Behind a load balancer, another member may respond.
            let later = status_of(host, key).ok().flatten();
            later.is_some_and(|later| later.term == first.term && later.chain.0 < seq)
        }
        Ok(Some(_)) | Err(_) => false,
    }
}

/// A connection on which batches arrive.
pub struct Subscription {
    host: String,
    /// Kept, because a venue takes the end of this direction for the end of the connection.
    _sender: Sender,
    receiver: Receiver,
    begin: Begin,
    /// When bytes last arrived. They need not have completed a message.
    heard_at: Instant,
    silence_max: Duration,
    /// The time in reads of the socket, since [`Self::restart_wait_meter`] at `metered_since`.
    waited: Duration,
    metered_since: Instant,
    /// When the last call was a [`Self::poll`] that found nothing.
    drained_at: Option<Instant>,
    received: Received,
    /// The end of the host's log in a report that nobody has taken.
    reported_seq: Option<u64>,
    /// The rest of a hole in the current file.
    zeros_left: u64,
}

/// The end of what a subscription has delivered.
#[derive(Clone, Copy)]
pub(super) struct Received {
    /// The last command.
    pub(super) seq: u64,
    /// The time of its batch, nanoseconds since 1970.
    pub(super) time: u64,
}

impl Subscription {
    /// Queries the first host that can be reached.
    ///
    /// # Errors
    /// See [`StreamError`]; of several hosts, the most relevant one.
    pub fn open(source: &Source, start: StartAt, files: bool) -> Result<Self, StreamError> {
        let request = Request { version: VERSION, start, files, log: None };
        Self::request(source, &request, Delivery::Prompt)
    }

    /// The same for any request.
    ///
    /// # Errors
    /// See [`Self::open`].
    #[doc(hidden)]
    pub fn request(
        source: &Source,
        request: &Request,
        delivery: Delivery,
    ) -> Result<Self, StreamError> {
        let sent = SentRequest { request: request.clone(), holes: true, delivery };
        let begun = Instant::now();
        loop {
            let mut errors = Vec::<StreamError>::new();
            for host in &source.hosts {
                // A host that lags may soon serve the request, so a silent one gets less time.
                let timeouts = if errors.iter().any(|error| error.lacks(&request.start)) {
                    probe_timeouts()
                } else {
                    Timeouts::total(with_slack(CONNECT_TIMEOUT))
                };
                match Self::request_from(host, &source.key, &sent, timeouts) {
                    Ok(subscription) => return Ok(subscription),
                    Err(error) => errors.push(error),
                }
            }
            let failed = StreamError::most_relevant(errors);
            let may_wait = source.hosts.len() > 1 && begun.elapsed() <= CATCH_UP_MAX;
            if !may_wait || !failed.lacks(&request.start) {
                return Err(failed.unless_lagging(source, &request.start));
            }
            std::thread::sleep(CATCH_UP_MAX / 200);
        }
    }

    fn request_from(
        host: &str,
        key: &SharedKey,
        request: &SentRequest,
        timeouts: Timeouts,
    ) -> Result<Self, StreamError> {
        let at_host = |error| StreamError::Io { host: host.to_owned(), error };
        let (mut sender, mut receiver) = connect_within(host, key, timeouts).map_err(at_host)?;
        let json = serde_json::to_vec(request).map_err(io::Error::from).map_err(at_host)?;
        sender.put(&[&[Kind::Request as u8], &json]).map_err(at_host)?;
        sender.flush().map_err(at_host)?;
        let response = receiver.receive(BEGIN_TIMEOUT).map_err(at_host)?;
        let begin = match response.and_then(Message::parse) {
            Some(Message::Begin(begin)) => begin,
            Some(Message::Refused(rejection)) => {
                return Err(StreamError::Refused { host: host.to_owned(), refusal: rejection });
            }
            _ => return Err(at_host(io::ErrorKind::TimedOut.into())),
        };
        let tail = Tail::from(begin.tail);
        Ok(Self {
            host: host.to_owned(),
            _sender: sender,
            receiver,
            begin,
            heard_at: Instant::now(),
            silence_max: SILENCE_MAX,
            waited: Duration::ZERO,
            metered_since: Instant::now(),
            drained_at: None,
            received: Received { seq: tail.next_seq.saturating_sub(1), time: tail.time },
            reported_seq: None,
            zeros_left: 0,
        })
    }

    /// The host that serves it.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The venue's responses.
    pub fn begin(&self) -> &Begin {
        &self.begin
    }

    /// The next message; `None`: there was none within `wait`.
    ///
    /// # Errors
    /// See [`StreamError`]. The connection has ended then.
    pub fn next(&mut self, wait: Duration) -> Result<Option<Message<'_>>, StreamError> {
        if self.zeros_left > 0 {
            return Ok(Some(take_zeros(&mut self.zeros_left)));
        }
        let host = &self.host;
        let at_host = |error| StreamError::Io { host: host.clone(), error };
        let began = Instant::now();
        self.waited += self.drained_at.take().map_or(Duration::ZERO, |at| began - at);
        let read_bytes = self.receiver.read_bytes();
        let has_message = self.receiver.await_message(wait).map_err(at_host)?;
        let has_heard = self.receiver.read_bytes() != read_bytes;
        let ended = Instant::now();
        if has_heard || !has_message {
            self.waited += ended - began;
        }
        if !has_message {
            // The last `wait` has brought nothing. A pause of this process after it does not count.
            let silence = if has_heard { wait } else { began.duration_since(self.heard_at) + wait };
            if silence >= with_slack(self.silence_max) {
                return Err(at_host(io::Error::new(
                    io::ErrorKind::TimedOut,
                    "the venue is silent",
                )));
            }
            if has_heard {
                self.heard_at = ended;
            }
            return Ok(None);
        }
        self.heard_at = ended;
        self.take_message()
    }

    /// The next message, if it has arrived. Only [`Self::next`] notices a silent venue.
    pub(super) fn poll(&mut self) -> Result<Option<Message<'_>>, StreamError> {
        let now = Instant::now();
        self.waited += self.drained_at.take().map_or(Duration::ZERO, |at| now - at);
        let read_bytes = self.receiver.read_bytes();
        let polled = self.receiver.poll_message();
        let has_message =
            polled.map_err(|error| StreamError::Io { host: self.host.clone(), error })?;
        if has_message || self.receiver.read_bytes() != read_bytes {
            self.heard_at = now;
        }
        if !has_message {
            self.drained_at = Some(now);
            return Ok(None);
        }
        self.take_message()
    }

    pub(super) const fn is_drained(&self) -> bool {
        self.drained_at.is_some()
    }

    pub(super) fn silence(&self) -> Duration {
        self.heard_at.elapsed()
    }

    pub(super) fn duplicate_socket(&self) -> io::Result<TcpStream> {
        self.receiver.duplicate_socket()
    }

    /// Parses the message that the receiver has just completed.
    fn take_message(&mut self) -> Result<Option<Message<'_>>, StreamError> {
        let host = &self.host;
        let bytes = self.receiver.message();
        if let Some(zeros) = hole_in(bytes) {
            self.zeros_left = zeros;
            return Ok(Some(take_zeros(&mut self.zeros_left)));
        }
        match Message::parse(bytes) {
            Some(Message::Refused(rejection)) => {
                Err(StreamError::Refused { host: host.clone(), refusal: rejection })
            }
            None => Err(StreamError::damaged(host, "it sent a message that cannot be decoded")),
            Some(Message::Batch(batch)) => {
                let seq = batch.end_seq().saturating_sub(1);
                self.received = Received { seq, time: batch.header.time.get() };
                Ok(Some(Message::Batch(batch)))
            }
            Some(Message::Committed(committed)) => {
                self.reported_seq = Some(committed.seq);
                Ok(Some(Message::Committed(committed)))
            }
            message => Ok(message),
        }
    }

    /// Replaces [`SILENCE_MAX`].
    pub(super) const fn end_after_silence(&mut self, silence_max: Duration) {
        self.silence_max = silence_max;
    }

    pub(super) const fn received(&self) -> Received {
        self.received
    }

    /// The end of the host's log, once for each of its reports.
    pub(super) const fn take_report(&mut self) -> Option<u64> {
        self.reported_seq.take()
    }

    /// Whether the host or the path to it sets the pace, and not the consumer: nothing has arrived
    /// behind the last message, or the consumer has spent most of its time waiting.
    pub(super) fn is_waiting_for_host(&self) -> bool {
        2 * self.waited > self.metered_since.elapsed() || !self.receiver.has_unread()
    }

    /// Makes [`Self::is_waiting_for_host`] forget the time before now.
    pub(super) fn restart_wait_meter(&mut self) {
        self.waited = Duration::ZERO;
        self.metered_since = Instant::now();
    }

    /// Passes over the pieces of zeros that are known to follow, and returns their length.
    pub(super) fn skip_zeros(&mut self) -> u64 {
        std::mem::take(&mut self.zeros_left)
    }
}

fn take_zeros(left: &mut u64) -> Message<'static> {
    let length = (*left).min(ZEROS.len() as u64);
    *left -= length;
    Message::Piece(&ZEROS[..length as usize])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(name: &str) -> StreamError {
        let host = name.to_owned();
        match name {
            "down" => StreamError::Io { host, error: io::ErrorKind::ConnectionRefused.into() },
            "key" => StreamError::Io { host, error: io::ErrorKind::PermissionDenied.into() },
            "busy" => StreamError::Refused { host, refusal: Rejection::Busy { most: 1 } },
            "behind" => StreamError::Refused { host, refusal: Rejection::Behind },
            _ => unreachable!("{name}"),
        }
    }

    #[test]
    fn a_permanent_error_needs_half_of_the_hosts_in_any_order() {
        for (hosts, expected) in [
            ("behind", "behind"),
            ("key", "key"),
            ("behind down", "behind"),
            ("behind behind down", "behind"),
            ("behind behind key", "behind"),
            ("key key down", "key"),
            ("behind down down", "down"),
            ("behind busy busy", "busy"),
            ("key down down", "down"),
            ("key behind down", "down"),
        ] {
            let mut names: Vec<_> = hosts.split(' ').collect();
            for _ in 0..names.len() {
                names.rotate_left(1);
                let chosen = StreamError::most_relevant(names.iter().copied().map(error).collect());
                assert!(chosen.to_string().starts_with(expected), "{names:?}: {chosen}");
            }
        }
    }
}
