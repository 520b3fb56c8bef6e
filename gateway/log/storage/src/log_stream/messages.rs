//! Messages of the log stream: a byte that says which, then JSON or raw bytes.
//!
//! ```text
//! follower  Request ─────────────────────────────────────────────►
//! venue     ◄─ Begin ─ File ─ Piece … ─ File ─ Piece … ─ Batch ─ Batch ─ Committed ─ Batch …
//! ```
//! Documented in docs/wire/log-stream.md. The connection is `sys/src/tcp/encrypted.rs`.

use crate::identity::Identity;
use crate::membership::status::Status;
use engine::Limits;
use engine::log::{BatchRef, PAGE_SECTORS, Tail};
use serde::{Deserialize, Serialize};

/// First byte of the message with which a cluster member introduces itself.
pub const HELLO: u8 = 8;

/// First byte of the message with which a partition opens its link, and of the acceptance.
#[doc(hidden)]
pub const LINK: u8 = 12;

/// The same for the connection on which it sends its feed.
#[doc(hidden)]
pub const FEED: u8 = 13;

/// Version of these messages. A venue rejects a follower with another one.
pub const VERSION: u32 = 1;

/// The first byte of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Kind {
    Request = 1,
    Begin = 2,
    File = 3,
    Piece = 4,
    Batch = 5,
    Committed = 6,
    Rejected = 7,
    /// Another host of the cluster sends on this connection (`cluster/src/network.rs`).
    Hello = HELLO,
    Status = 9,
    /// An admin request, or a message between the admin services of two hosts.
    Admin = 10,
    /// A request about named consumers, and its response (`consumers.rs`).
    Consumers = 11,
    /// The health of a consumer, and the response (`reports/`).
    Report = 14,
    /// In place of pieces of zeros, for a follower that has asked for that.
    Hole = 15,
}

/// A [`Request`] as it is sent, with the keys that that closed type cannot gain.
#[derive(Serialize, Deserialize)]
pub(super) struct SentRequest {
    #[serde(flatten)]
    pub(super) request: Request,
    /// The follower knows [`Kind::Hole`].
    #[serde(default)]
    pub(super) holes: bool,
    #[serde(default)]
    pub(super) delivery: Delivery,
}

/// How soon a follower wants each batch.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Delivery {
    /// At once.
    #[default]
    Prompt,
    /// Under load, the batches of some milliseconds come together, which costs both ends less.
    Gathered,
}

/// The number of zeros for which a message stands; `None`: it is no hole.
pub(super) fn hole_in(message: &[u8]) -> Option<u64> {
    let length = message.strip_prefix(&[Kind::Hole as u8])?;
    length.try_into().ok().map(u64::from_le_bytes)
}

/// What a follower requests.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Request {
    /// [`VERSION`]
    pub version: u32,
    /// First batch.
    pub start: StartAt,
    /// Also send the files from which a venue can start: message stores, feed history and the log's
    /// current segment.
    pub files: bool,
    /// The log that the follower has a copy of, if it knows.
    #[serde(default)]
    pub log: Option<Identity>,
}

/// Where a follower begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum StartAt {
    /// The newest snapshot.
    Newest,
    /// The newest snapshot in which command `seq` is not included yet, or the beginning of the log.
    Before {
        /// First command that the follower must see as a batch.
        seq: u64,
    },
    /// The next batch of a log that the follower has already.
    Position(Position),
}

/// A [`Tail`] as JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Position {
    partition: u32,
    pub(super) next_seq: u64,
    chain: u32,
    term: u64,
    time: u64,
    /// In pages, as earlier programs count.
    position: u64,
    /// Sectors after that page.
    #[serde(default)]
    sector: u8,
}

impl From<Tail> for Position {
    fn from(tail: Tail) -> Self {
        let Tail { partition, next_seq, chain, term, time, position } = tail;
        let sector = (position % PAGE_SECTORS) as u8;
        let position = position / PAGE_SECTORS;
        Self { partition, next_seq, chain, term, time, position, sector }
    }
}

impl From<Position> for Tail {
    fn from(of: Position) -> Self {
        let Position { partition, next_seq, chain, term, time, position, sector } = of;
        // A peer can send any number. No batch is at the largest position.
        let position = position.saturating_mul(PAGE_SECTORS).saturating_add(sector.into());
        Self { partition, next_seq, chain, term, time, position }
    }
}

/// The venue accepts the request; files and batches follow.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Begin {
    /// Where the batches begin.
    pub tail: Position,
    /// Epoch of the feed.
    pub feed_epoch: u32,
    /// Size of the log's segments.
    pub segment_bytes: u64,
    /// Sizes of the venue's tables.
    pub sizes: Sizes,
    /// The venue's log. Earlier programs do not send it.
    #[serde(default)]
    pub log: Option<Identity>,
}

/// Sizes of an engine's tables, from which a follower reserves its own.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Sizes {
    sessions_max: usize,
    instruments_max: usize,
    orders_max: usize,
    pages_max: usize,
    accounts_max: usize,
    assets_max: usize,
    finished_kept: u32,
    parked_max: usize,
}

impl From<Limits> for Sizes {
    fn from(limits: Limits) -> Self {
        Self {
            sessions_max: limits.sessions_max,
            instruments_max: limits.instruments_max,
            orders_max: limits.orders_max,
            pages_max: limits.pages_max,
            accounts_max: limits.accounts_max,
            assets_max: limits.assets_max,
            finished_kept: limits.finished_kept,
            parked_max: limits.parked_max,
        }
    }
}

impl Sizes {
    /// The sizes as limits, with this seed.
    pub fn limits(self, hash_seed: u64) -> Limits {
        Limits {
            sessions_max: self.sessions_max,
            instruments_max: self.instruments_max,
            orders_max: self.orders_max,
            pages_max: self.pages_max,
            accounts_max: self.accounts_max,
            assets_max: self.assets_max,
            finished_kept: self.finished_kept,
            parked_max: self.parked_max,
            hash_seed,
        }
    }
}

/// A file of the data directory. Its first `bytes` follow in pieces.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// Path in the data directory.
    pub path: String,
    /// Bytes that follow.
    pub bytes: u64,
    /// Size of the file; the rest is zeros.
    pub size: u64,
}

/// How far the venue is. Sent when a follower has everything, and four times a second.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Committed {
    /// Last committed command.
    pub seq: u64,
    /// The venue's clock, nanoseconds since 1970.
    pub time: u64,
    /// No later batch has an earlier time. `None`: the host has not heard that from a leader.
    #[serde(default, rename = "logTime", skip_serializing_if = "Option::is_none")]
    pub log_time: Option<u64>,
}

/// Why a venue does not serve a follower.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", tag = "why")]
pub enum Rejection {
    /// The follower speaks another version of these messages.
    Version {
        /// The venue's version.
        venue: u32,
    },
    /// The follower has the log of another partition.
    Partition {
        /// The venue's partition.
        venue: u32,
    },
    /// The follower's log is not the beginning of this one.
    OtherLog {
        /// Last command of the venue.
        seq: u64,
    },
    /// The copy is of another log, or of a timeline that the venue does not continue. Only sent in
    /// response to [`Request::log`].
    Identity {
        /// The venue's log.
        venue: Identity,
        /// The follower's log.
        copy: Identity,
        /// Last command of the venue.
        seq: u64,
    },
    /// The venue has reused the files in which the wanted batches were.
    Behind,
    /// Too many followers are connected.
    Busy {
        /// `log_stream.followers_max`
        most: usize,
    },
}

impl std::fmt::Display for Rejection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Version { venue } => write!(
                f,
                "the venue speaks version {venue} of the log stream, this program version \
                 {VERSION}. Use the same release of portcullis on both hosts"
            ),
            Self::Partition { venue } => write!(
                f,
                "the venue runs partition {venue}, this log is of another one. Follow the venue \
                 that it came from, or begin with an empty directory"
            ),
            Self::OtherLog { seq } => write!(
                f,
                "this log is not the beginning of the venue's log, which ends at sequence {seq}: \
                 the two were written apart. Keep this directory until you know which one is \
                 right, and begin with an empty one"
            ),
            Self::Identity { venue, copy, .. } => {
                let fix = if venue.id != copy.id {
                    "follow the venue that this copy came from, or begin with an empty directory"
                } else if venue.timeline < copy.timeline {
                    "follow the host that was truncated, restored or recovered, or begin with an \
                     empty directory"
                } else {
                    "a truncation, restore or recovery has dropped commands that this copy has. \
                     Move it aside and begin with an empty directory"
                };
                write!(
                    f,
                    "this log is not the beginning of the venue's log: this is {copy}, and the \
                     venue has {venue}\n  fix: {fix}"
                )
            }
            Self::Behind => write!(
                f,
                "the venue no longer has the batches that follow: its log begins later. Begin \
                 with an empty directory, which starts from the newest snapshot"
            ),
            Self::Busy { most } => write!(
                f,
                "the venue serves {most} followers already. Stop one, or raise \
                 log_stream.followers_max"
            ),
        }
    }
}

/// A message as a follower receives it.
pub enum Message<'a> {
    /// The request is accepted.
    Begin(Begin),
    /// A file begins.
    File(File),
    /// The next bytes of that file.
    Piece(&'a [u8]),
    /// A committed batch.
    Batch(BatchRef<'a>),
    /// The venue's commit position.
    Committed(Committed),
    /// The request is rejected.
    Refused(Rejection),
    /// The cluster's status; `None` from a single host.
    Status(Box<Option<Status>>),
}

impl<'a> Message<'a> {
    /// `None`: it is not a message that a venue sends.
    pub(super) fn parse(bytes: &'a [u8]) -> Option<Self> {
        let (kind, rest) = bytes.split_first()?;
        Some(match *kind {
            k if k == Kind::Begin as u8 => Self::Begin(serde_json::from_slice(rest).ok()?),
            k if k == Kind::File as u8 => Self::File(serde_json::from_slice(rest).ok()?),
            k if k == Kind::Piece as u8 => Self::Piece(rest),
            k if k == Kind::Batch as u8 => Self::Batch(BatchRef::parse(rest).ok()?),
            k if k == Kind::Committed as u8 => Self::Committed(serde_json::from_slice(rest).ok()?),
            k if k == Kind::Rejected as u8 => Self::Refused(serde_json::from_slice(rest).ok()?),
            k if k == Kind::Status as u8 => Self::Status(serde_json::from_slice(rest).ok()?),
            _ => return None,
        })
    }
}
