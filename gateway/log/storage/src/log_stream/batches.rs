//! The committed batches of a venue, one after the other, however often the connection is lost.

use crate::derived::snapshots;
use crate::log_stream::currency::{HostWatch, subscribe_to_current_host};
use crate::log_stream::messages::{Committed, Message, Rejection, StartAt};
use crate::log_stream::subscription::{Source, StreamError, Subscription};
use engine::Engine;
use engine::log::{BATCH_ALIGN, BatchRef, RULES_VERSION, Rules, Tail};
use std::hash::{BuildHasher, RandomState};
use std::net::TcpStream;
use std::time::{Duration, Instant};

/// Shortest and longest pause before the next attempt to connect.
const RETRY: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(5));
/// Before the first connection, hang-ups that last this long are reported as a wrong key.
const WRONG_KEY_AFTER: Duration = Duration::from_secs(3);
/// How far the clock of the next leader may be behind.
const LEADER_SKEW_NS: u64 = 100_000_000;

/// Result of [`Batches::next`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Update {
    /// Nothing has happened within the time to wait.
    Nothing,
    /// The state comes from a snapshot, or from the beginning of the log. Events before it are not
    /// passed on, so whatever was derived from earlier events must be made again.
    Restored,
    /// A batch was applied, and its events were passed on.
    Applied {
        /// Sequence after its last command.
        next_seq: u64,
        /// Its time, nanoseconds since 1970.
        time: u64,
    },
}

/// What comes next.
pub enum Next<'a> {
    /// The state at which the following batches begin.
    Begin(Box<Engine>),
    /// A batch.
    Batch(BatchRef<'a>),
}

/// The batches; see the top of this file.
pub struct Batches {
    start: StartAt,
    subscription: Option<Subscription>,
    /// Connections that it has made.
    connections: u64,
    watch: HostWatch,
    /// Position after the last batch.
    tail: Option<Tail>,
    committed: Option<Committed>,
    retry: Retry,
    /// Since when every attempt has looked like a wrong key.
    denied_since: Option<Instant>,
}

impl Batches {
    /// Begins at `start`. Nothing is connected before [`Self::next`] is called.
    pub fn new(source: Source, start: StartAt) -> Self {
        Self {
            start,
            subscription: None,
            connections: 0,
            watch: HostWatch::new(source),
            tail: None,
            committed: None,
            retry: Retry::new(),
            denied_since: None,
        }
    }

    /// Committed commands that have not come yet, as far as is known; `None`: there is no
    /// connection, or its host lacks commands or a leader.
    pub fn lag(&self) -> Option<u64> {
        let tail = self.tail?;
        let committed = self.committed?;
        self.subscription.as_ref()?;
        let lag = (committed.seq + 1).saturating_sub(tail.next_seq);
        self.watch.is_proven_current().then_some(lag)
    }

    /// A time that the log has passed, also if it is quiet. `None`: batches may be missing.
    pub fn log_time(&self) -> Option<u64> {
        let Committed { time, log_time, .. } = self.committed.filter(|_| self.lag() == Some(0))?;
        Some(log_time.unwrap_or(time).saturating_sub(LEADER_SKEW_NS))
    }

    /// The id of the venue's log; `None`: there is no connection, or the venue does not send it.
    pub fn log_id(&self) -> Option<u64> {
        Some(self.subscription.as_ref()?.begin().log?.id)
    }

    /// Waits for the next batch and passes it to `take`. Connects first if necessary; a lost
    /// connection is no error.
    ///
    /// # Errors
    /// What only a person can correct: another key, another partition, another version.
    pub fn next(
        &mut self,
        wait: Duration,
        take: impl FnOnce(Next<'_>),
    ) -> Result<Update, StreamError> {
        self.leave_bad_host();
        let result = match &self.subscription {
            Some(_) => self.receive(Some(wait), take),
            None => self.connect(wait, take),
        };
        result.or_else(|error| self.on_error(error))
    }

    /// The same for a caller that waits for [`Self::socket`] itself. This neither waits nor
    /// connects, and only [`Self::next`] gives up a silent host.
    ///
    /// # Errors
    /// See [`Self::next`].
    #[doc(hidden)]
    pub fn poll(&mut self, take: impl FnOnce(Next<'_>)) -> Result<Update, StreamError> {
        self.leave_bad_host();
        self.receive(None, take).or_else(|error| self.on_error(error))
    }

    /// A socket that is readable when [`Self::poll`] has work, until the connection changes.
    ///
    /// # Errors
    /// There is no connection, or no descriptor.
    #[doc(hidden)]
    pub fn socket(&self) -> std::io::Result<TcpStream> {
        self.subscription.as_ref().ok_or(std::io::ErrorKind::NotConnected)?.duplicate_socket()
    }

    /// The number of the current connection; `None`: there is none.
    #[doc(hidden)]
    pub fn connection(&self) -> Option<u64> {
        self.subscription.as_ref().map(|_| self.connections)
    }

    /// Whether the last call was a [`Self::poll`] that found nothing on its connection.
    #[doc(hidden)]
    pub fn is_drained(&self) -> bool {
        self.subscription.as_ref().is_some_and(Subscription::is_drained)
    }

    /// The time since the host was last heard; `None`: there is no connection.
    #[doc(hidden)]
    pub fn silence(&self) -> Option<Duration> {
        self.subscription.as_ref().map(Subscription::silence)
    }

    fn leave_bad_host(&mut self) {
        if self.watch.must_leave()
            && let Some(subscription) = self.subscription.take()
        {
            tracing::warn!(
                "{}: this host lags, or is cut off from its cluster",
                subscription.host()
            );
        }
    }

    /// Connects, unless it is too early for the next attempt.
    fn connect(
        &mut self,
        wait: Duration,
        take: impl FnOnce(Next<'_>),
    ) -> Result<Update, StreamError> {
        if !self.retry.is_due(wait) {
            return Ok(Update::Nothing);
        }
        let start = self.tail.map_or(self.start, |tail| StartAt::Position(tail.into()));
        let open = |source: &Source| Subscription::open(source, start, false);
        let mut subscription = match self.tail {
            None => subscribe_to_current_host(&self.watch.search(), open)?,
            Some(_) => open(&self.watch.search())?,
        };
        let mut update = Update::Nothing;
        if self.tail.is_none() {
            let (engine, tail) = restore(&mut subscription)?;
            self.tail = Some(tail);
            update = Update::Restored;
            take(Next::Begin(Box::new(engine)));
        }
        self.watch.on_connected(&mut subscription);
        self.committed = None;
        self.subscription = Some(subscription);
        self.connections += 1;
        self.retry = Retry::new();
        self.denied_since = None;
        Ok(update)
    }

    fn receive(
        &mut self,
        wait: Option<Duration>,
        take: impl FnOnce(Next<'_>),
    ) -> Result<Update, StreamError> {
        let (Some(subscription), Some(tail)) = (&mut self.subscription, &mut self.tail) else {
            return Ok(Update::Nothing);
        };
        let host = subscription.host().to_owned();
        let segment_bytes = subscription.begin().segment_bytes;
        if segment_bytes < BATCH_ALIGN as u64 {
            return Err(StreamError::damaged(&host, "its log has no valid segment size"));
        }
        let message = match wait {
            Some(wait) => subscription.next(wait)?,
            None => subscription.poll()?,
        };
        match message {
            Some(Message::Batch(batch)) => {
                let placed = tail.placed(batch.encoded_bytes(), segment_bytes);
                if !placed.continues(&batch) {
                    return Err(StreamError::damaged(&host, "a batch is missing"));
                }
                let rules = batch.header.rules_version.get();
                if Rules::new(rules).needs_newer_program() {
                    return Err(StreamError::damaged(
                        &host,
                        &format!(
                            "the venue writes rules {rules}, newer than rules {RULES_VERSION} of this \
                             program. Use the same release on both hosts"
                        ),
                    ));
                }
                *tail = placed;
                tail.advance(&batch);
                take(Next::Batch(batch));
                Ok(Update::Applied { next_seq: tail.next_seq, time: tail.time })
            }
            Some(Message::Committed(committed)) => {
                self.committed = Some(committed);
                self.watch.after_message(subscription);
                Ok(Update::Nothing)
            }
            _ => Ok(Update::Nothing),
        }
    }

    /// Decides whether to go on.
    fn on_error(&mut self, error: StreamError) -> Result<Update, StreamError> {
        self.subscription = None;
        let is_denied = self.tail.is_none() && error.suggests_wrong_key();
        self.denied_since = is_denied.then(|| self.denied_since.unwrap_or_else(Instant::now));
        match &error {
            // The end of the log has changed hands, or this follower was away for too long.
            StreamError::Refused {
                refusal: Rejection::Behind | Rejection::OtherLog { .. },
                ..
            } if self.tail.is_some() => {
                tracing::warn!("{error}. Replication restarts from a snapshot");
                self.tail = None;
                self.start = StartAt::Newest;
            }
            StreamError::Refused { refusal: Rejection::Busy { .. }, .. } => {}
            StreamError::Io { .. }
                if self.denied_since.is_none_or(|since| since.elapsed() < WRONG_KEY_AFTER) => {}
            _ => return Err(error),
        }
        self.retry.failed(&error);
        Ok(Update::Nothing)
    }
}

/// The state at which the subscription begins.
fn restore(subscription: &mut Subscription) -> Result<(Engine, Tail), StreamError> {
    let host = subscription.host().to_owned();
    let begin = subscription.begin();
    let tail = Tail::from(begin.tail);
    let limits = begin.sizes.limits(RandomState::new().hash_one(tail.time));
    if tail.next_seq == 1 {
        return Ok((Engine::new(limits), tail));
    }
    let mut file = Vec::new();
    let mut bytes = None;
    while bytes != Some(file.len() as u64) {
        match subscription.next(Duration::from_secs(10))? {
            Some(Message::File(head)) => bytes = Some(head.bytes),
            Some(Message::Piece(piece)) => file.extend_from_slice(piece),
            _ => return Err(StreamError::damaged(&host, "its snapshot is incomplete")),
        }
    }
    let restored = snapshots::parse(&file)
        .and_then(|(tail, bytes)| Ok((snapshots::restore(limits, bytes)?, tail)));
    restored
        .map_err(|why| StreamError::damaged(&host, &format!("its snapshot cannot be used: {why}")))
}

/// Pauses between attempts to connect. Each is longer than the one before and partly random, so
/// that many followers do not come back at the same moment.
pub(super) struct Retry {
    pause: Duration,
    next: Instant,
}

impl Retry {
    pub(super) fn new() -> Self {
        Self { pause: RETRY.0, next: Instant::now() }
    }

    /// Waits for the next attempt, but at most `wait`. `false`: it is not due yet.
    pub(super) fn is_due(&self, wait: Duration) -> bool {
        let rest = self.next.saturating_duration_since(Instant::now());
        std::thread::sleep(rest.min(wait));
        rest <= wait
    }

    /// Logs why the last attempt failed, and plans the next one.
    pub(super) fn failed(&mut self, why: &StreamError) {
        tracing::warn!("log stream: {why}. Retrying");
        let random = RandomState::new().hash_one(0) % 500;
        self.next = Instant::now() + self.pause.mul_f64(0.5 + random as f64 / 1000.0);
        self.pause = (2 * self.pause).min(RETRY.1);
    }
}
