//! The live feed over TCP, from whichever host serves it (docs/wire/feed-replay.md).
//!
//! ```text
//! no link ──next host──► Requested ──ReplayBegin──► Served
//!    ▲                       │                        │
//!    └───────────────────────┴─ closed, or silent ────┘
//! ```
//! A new connection continues where the last one has ended, so there is a gap only if the venue no
//! longer has the messages. Next: `tcp_age.rs` and `tcp_snapshots.rs`.

use super::arrivals::{Arrival, Arrivals};
use super::connection::{Progress, ReplayConnection, control_message, header_of, is_control};
use super::tcp_age::TcpAge;
use super::tcp_patience::{Patience, SILENCE_MIN};
use super::tcp_snapshots::{SnapshotOutcome, TcpSnapshots};
use crate::network::names::Names;
use crate::notices::Notices;
use crate::waiting::Poller;
use marketdata::packet::PacketBuffer;
use marketdata::replay::{ControlPacket, OPEN};
use marketdata::{GapRequest, Line, Way};
use sbe_schemas::internal::PARTITIONS_MAX;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{PacketFlags, PacketHeader, ReplayRefusal, ReplayRefusalCode};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// The wait for a host's response. It grows with each round of failures, up to `SILENCE_MIN`.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after all hosts have failed.
const ROUND_PAUSE: Duration = Duration::from_millis(100);
/// A history of so many messages is read in less time than a snapshot cycle takes.
const SHORT_HISTORY_MESSAGES: u64 = 100_000;

/// The first message of a feed over TCP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TcpStart {
    /// The venue's next one.
    Live,
    /// The oldest that it keeps.
    Oldest,
    /// `Oldest` if the history is short, or if the venue has no snapshots over TCP. Otherwise `Live`.
    Quickest,
}

pub(super) struct TcpFeed {
    names: Names,
    poller: Poller,
    start: TcpStart,
    /// Of the lines. Those of all partitions are tried until a host accepts one.
    channel: u16,
    is_channel_known: bool,
    position: Option<Position>,
    link: Option<Link>,
    /// When to connect, or to give up the link.
    due: Instant,
    /// Counts the changes of the host.
    host: usize,
    /// Since a host last served the feed.
    failures: usize,
    patience: Patience,
    snapshots: TcpSnapshots,
    pub(super) wants_snapshots: bool,
    /// The age at which the reader takes no book for live; `None`: it does not ask for the age.
    pub(super) age_limit: Option<Duration>,
    /// How often a host has begun to send the lines or the snapshots.
    pub(super) starts: u64,
    /// When the feed was last lost; `None`: no host has served it yet.
    lost_at: Option<Instant>,
    /// The last attempt has ended with another cause than a timeout.
    is_refused: bool,
    last_warning: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Position {
    epoch: u32,
    next: u64,
}

struct Link {
    host: SocketAddr,
    connection: ReplayConnection,
    is_served: bool,
    age: TcpAge,
}

/// What one read has brought.
#[derive(Default)]
struct Received {
    response: Option<Response>,
    /// A packet other than an Echo, which the venue also sends while it publishes nothing.
    has_news: bool,
    current_at: Option<Instant>,
}

enum Response {
    Begin(Position),
    Reject(ReplayRefusalCode),
}

impl TcpFeed {
    /// `partition`: `None` for that of the hosts.
    pub(super) fn new(
        names: Names,
        poller: &Poller,
        partition: Option<u16>,
        start: TcpStart,
        now: Instant,
    ) -> Self {
        Self {
            names,
            poller: poller.clone(),
            start,
            channel: 2 * partition.unwrap_or(1) - 1,
            is_channel_known: partition.is_some(),
            position: None,
            link: None,
            due: now,
            host: 0,
            failures: 0,
            patience: Patience::default(),
            snapshots: TcpSnapshots::new(now),
            wants_snapshots: start == TcpStart::Live,
            age_limit: None,
            starts: 0,
            lost_at: None,
            is_refused: false,
            last_warning: String::new(),
        }
    }

    /// Connects if that is due, and moves what has arrived to `arrivals`.
    pub(super) fn turn(&mut self, arrivals: &mut Arrivals, notices: &mut Notices, now: Instant) {
        if let Some(mut link) = self.link.take() {
            match self.read(&mut link, arrivals, notices, now) {
                Ok(()) => self.link = Some(link),
                Err(error) => self.lose(&link, &error, arrivals, notices, now),
            }
        } else if now >= self.due {
            self.connect(notices, now);
        }
        match self.snapshot_host() {
            Some(host) => self.read_snapshots(host, arrivals, notices, now),
            None if self.needs_snapshots() => {}
            None => self.snapshots.close(now),
        }
    }

    /// When [`Self::turn`] has work, even if no socket is ready.
    pub(super) fn due(&self) -> Instant {
        let snapshots_due = self.snapshot_host().map(|_| self.snapshots.due);
        let age_due = self.link.as_ref().zip(self.age_limit).map(|(it, limit)| it.age.due(limit));
        [snapshots_due, age_due].into_iter().flatten().fold(self.due, Instant::min)
    }

    /// Whether a connection that is needed has no response yet.
    pub(super) fn is_connecting(&self) -> bool {
        let is_served = self.link.as_ref().is_some_and(|link| link.is_served);
        !is_served || self.needs_snapshots() && !self.snapshots.has_begun
    }

    /// Whether packets from before `moment` may still be on their way.
    pub(super) fn may_have_backlog(&self, moment: Instant) -> bool {
        self.link.as_ref().is_some_and(|link| link.age.awaits_echo(moment))
    }

    /// Whether all hosts refuse the feed: from the start, or for `timeout` since it was lost.
    pub(super) fn is_unavailable(&mut self, timeout: Duration, now: Instant) -> bool {
        self.is_refused
            && self.lost_at.is_none_or(|lost_at| now >= lost_at + timeout)
            && self.failures >= self.names.endpoints().len()
    }

    fn needs_snapshots(&self) -> bool {
        self.wants_snapshots || self.start == TcpStart::Quickest
    }

    fn snapshot_host(&self) -> Option<SocketAddr> {
        let link = self.link.as_ref()?;
        (link.is_served && self.needs_snapshots()).then_some(link.host)
    }

    fn connect(&mut self, notices: &mut Notices, now: Instant) {
        // A name keeps its last addresses.
        let endpoints = self.names.endpoints();
        let host = endpoints[self.host % endpoints.len()].address;
        match self.open_link(host, now) {
            Ok(link) => {
                self.link = Some(link);
                self.due = now + self.response_timeout();
            }
            Err(error) => self.fail(host, &error, notices, now),
        }
    }

    fn open_link(&self, host: SocketAddr, now: Instant) -> io::Result<Link> {
        let connection = ReplayConnection::open(host, &self.poller, &self.request())?;
        Ok(Link { host, connection, is_served: false, age: TcpAge::new(now) })
    }

    fn response_timeout(&mut self) -> Duration {
        let rounds = self.failures / self.names.endpoints().len();
        RESPONSE_TIMEOUT.saturating_mul(1 + rounds as u32).min(SILENCE_MIN)
    }

    fn request(&self) -> Vec<u8> {
        let first = match self.start {
            TcpStart::Live | TcpStart::Quickest => OPEN,
            TcpStart::Oldest => 0,
        };
        let Position { epoch, next } = self.position.unwrap_or(Position { epoch: 0, next: first });
        GapRequest { way: Way::Tcp, from: next, to: OPEN }.to_packet(1, self.channel, epoch)
    }

    fn read(
        &mut self,
        link: &mut Link,
        arrivals: &mut Arrivals,
        notices: &mut Notices,
        now: Instant,
    ) -> io::Result<()> {
        let mut received = Received::default();
        let Link { connection, age, host, .. } = link;
        let progress = connection.step(|packet| {
            self.patience.on_packet(packet, *host);
            self.on_packet(packet, age, arrivals, &mut received, now);
        })?;
        if let Some(moment) = received.current_at {
            arrivals.push(Arrival::Current(moment), &[]);
        }
        match received.response {
            Some(Response::Begin(position)) => {
                self.on_begin(link, position, notices, now)?;
            }
            Some(Response::Reject(reason)) => self.on_reject(link, reason)?,
            None if progress == Progress::None && now >= self.due => {
                if link.is_served {
                    self.patience.on_silence(link.host);
                }
                return Err(io::Error::new(ErrorKind::TimedOut, "it does not respond"));
            }
            None => {}
        }
        if link.is_served && received.has_news {
            self.due = now + self.patience.silence_max();
        } else if !link.is_served && progress != Progress::None {
            self.due = now + self.response_timeout();
        }
        if matches!(progress, Progress::None | Progress::Sent) {
            link.age.on_empty(now);
        }
        // A write to a closed connection fails, so all that has arrived is read before it.
        if progress == Progress::None
            && let Some(limit) = self.age_limit
            && let Some(request) = link.age.take_echo_request(limit, now)
        {
            link.connection.request(ControlPacket::new(0).of(&request, 0))?;
        }
        Ok(())
    }

    fn on_packet(
        &mut self,
        packet: &[u8],
        age: &mut TcpAge,
        arrivals: &mut Arrivals,
        received: &mut Received,
        now: Instant,
    ) {
        let Some(&PacketHeader { epoch, sequence, message_count, time, .. }) = header_of(packet)
        else {
            return;
        };
        if let Some(echo) = control_message::<md::Echo>(packet) {
            received.current_at = Some(age.on_echo(&echo, now));
            return;
        }
        received.has_news = true;
        let epoch = epoch.get();
        if let Some(begin) = control_message::<md::ReplayBegin>(packet) {
            let position = Position { epoch, next: begin.from.get() };
            let accepted_at = age.on_begin(time.get());
            if self.start == TcpStart::Live {
                let mut heartbeat = PacketBuffer::new(self.channel, epoch, PacketFlags::EMPTY);
                arrivals.push(Arrival::Position, heartbeat.heartbeat(position.next, time.get()));
                let has_skipped_history = self.position.replace(position).is_none();
                if has_skipped_history {
                    received.current_at = Some(accepted_at);
                }
            }
            received.response = Some(Response::Begin(position));
        } else if let Some(reject) = control_message::<md::ReplayReject>(packet) {
            received.response = Some(Response::Reject(reject.reason));
        } else if !is_control(packet) && self.start != TcpStart::Quickest {
            let next = sequence.get().saturating_add(message_count.get().into());
            self.position = Some(Position { epoch, next });
            arrivals.push(Arrival::Packet(Line::Tcp), packet);
            let estimate = age.on_packet(time.get(), message_count.get() == 0, now);
            received.current_at = estimate.or(received.current_at);
        }
    }

    fn on_begin(
        &mut self,
        link: &mut Link,
        position: Position,
        notices: &mut Notices,
        now: Instant,
    ) -> io::Result<()> {
        link.is_served = true;
        self.starts += 1;
        self.is_channel_known = true;
        self.is_refused = false;
        self.failures = 0;
        if self.lost_at.is_some() && !std::mem::take(&mut self.last_warning).is_empty() {
            notices.inform(format!("{} serves the feed", link.host));
        }
        self.lost_at.get_or_insert(now);
        if self.start == TcpStart::Quickest && position.next <= SHORT_HISTORY_MESSAGES {
            self.start = TcpStart::Oldest;
            *link = self.open_link(link.host, now)?;
        }
        Ok(())
    }

    fn on_reject(&mut self, link: &mut Link, reason: ReplayRefusalCode) -> io::Result<()> {
        let is_last_partition = self.channel.div_ceil(2) >= u16::from(PARTITIONS_MAX);
        match reason.known() {
            Some(ReplayRefusal::Channel) if !self.is_channel_known && !is_last_partition => {
                self.channel += 2;
            }
            // The subscriber sees the gap or the new log in the packets that follow.
            Some(ReplayRefusal::Epoch | ReplayRefusal::Range | ReplayRefusal::NotKept)
                if self.position.take().is_some() => {}
            known => {
                let is_busy = known == Some(ReplayRefusal::Busy);
                let kind = if is_busy { ErrorKind::TimedOut } else { ErrorKind::Other };
                let text = format!("it has rejected the subscription: {reason}");
                return Err(io::Error::new(kind, text));
            }
        }
        link.connection.request(&self.request())
    }

    fn lose(
        &mut self,
        link: &Link,
        error: &io::Error,
        arrivals: &mut Arrivals,
        notices: &mut Notices,
        now: Instant,
    ) {
        if link.is_served {
            arrivals.push(Arrival::Interrupted, &[]);
            self.lost_at = Some(now);
        }
        self.fail(link.host, error, notices, now);
    }

    fn fail(&mut self, host: SocketAddr, error: &io::Error, notices: &mut Notices, now: Instant) {
        self.snapshots.close(now);
        self.host += 1;
        self.failures += 1;
        self.is_refused = error.kind() != ErrorKind::TimedOut;
        if !self.is_channel_known {
            self.channel = 1;
        }
        let hosts = self.names.endpoints().len();
        self.due = if self.failures.is_multiple_of(hosts) { now + ROUND_PAUSE } else { now };
        // Followers refuse, so a search is reported only once it has tried them all.
        let is_loss = self.failures == 1 && self.lost_at == Some(now);
        if is_loss || self.failures == hosts {
            self.warn(format!("feed from {host}: {error}"), notices);
        }
    }

    fn read_snapshots(
        &mut self,
        host: SocketAddr,
        arrivals: &mut Arrivals,
        notices: &mut Notices,
        now: Instant,
    ) {
        let outcome = self.snapshots.turn(host, self.channel + 1, &self.poller, arrivals, now);
        match (outcome, self.start) {
            (None, _) => {}
            (Some(SnapshotOutcome::Begun), TcpStart::Live | TcpStart::Oldest) => self.starts += 1,
            (Some(outcome), TcpStart::Quickest) => {
                self.wants_snapshots = matches!(outcome, SnapshotOutcome::Begun);
                self.start = if self.wants_snapshots { TcpStart::Live } else { TcpStart::Oldest };
                self.link = None;
                self.due = now;
            }
            (Some(SnapshotOutcome::Rejected), _) => {
                let text = format!("{host} rejects the request for snapshots over TCP");
                self.warn(text, notices);
            }
            (Some(SnapshotOutcome::Failed(error)), _) => {
                let fix = "they need a second connection within feed.replay_connections_max";
                self.warn(format!("snapshots from {host}: {error}; {fix}"), notices);
            }
        }
    }

    /// A warning is not repeated.
    fn warn(&mut self, text: String, notices: &mut Notices) {
        if text != self.last_warning {
            notices.warn(&text);
            self.last_warning = text;
        }
    }
}
