//! State of one client connection: bytes and time in, commands and actions out. No socket, no
//! clock.
//!
//! ```text
//! AwaitLogon ──Logon──► Checking ──secret is right──► Entering ──LogonAccepted──► Live ──► Closed
//!     ▲                                                   │
//!     └──────────── SBE: NegotiateResponse ───────────────┘
//! ```
//! FIX and SBE differ here only in their codecs (`codecs/src/fix`, `codecs/src/sbe`) and in the first
//! message. Only one message is parsed before the logon gets its response. When the connection is
//! live, every well-framed message becomes exactly one command, and garbled bytes become none. The
//! connection knows no sequence numbers: it reports elapsed time (`Due`), and the engine decides
//! what follows.
//!
//! - `decode.rs`: frames, rate limits and commands
//! - `logon.rs`: the first message
//! - `timers.rs`: heartbeats, silence and the logon's deadline

mod decode;
mod logon;
mod timers;

use crate::auth::Complaint;
pub use crate::auth::{Credentials, Proof, RejectedLogon, SIGNED_BYTES_MAX};
pub use crate::command_ring::Ring;
pub use crate::limits::ConnectionLimits;
use crate::order_entry::spare_shapes::SpareShapes;
use codecs::command_slot::Slot;
use codecs::directory::Directory;
use codecs::fix::fields::Scanner;
use codecs::fix::frame::Garbled;
use codecs::fix::inbound::{self, shapes::Shapes};
use codecs::fix::versions::FixVersion;
use codecs::sbe::frame::Width;
use codecs::sbe::peer::Peer;
use engine::collections::prefetch::prefetch;
use feed::replay::rate_limit::Bucket;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CommandHead, DisconnectReason, DueWhat};
use timers::Live;

/// Protocol of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WireProtocol {
    /// FIX, in the version of its Logon.
    Fix,
    /// SBE in frames of this width.
    Sbe(Width),
}

/// Response to a rejected first message. FIX has none, because a Logout would need a sequence
/// number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rejection {
    /// To a Negotiate.
    Negotiate(oe::NegotiateReject),
    /// To an Establish.
    Establish(oe::EstablishReject),
}

/// State of a connection.
#[derive(Debug)]
enum State {
    /// One message is accepted: a Logon, a Negotiate or an Establish.
    AwaitLogon {
        deadline: u64,
        /// The client has negotiated, with the right secret.
        is_known: bool,
    },
    /// The client's secret is being checked. Nothing is read.
    Checking {
        deadline: u64,
    },
    /// The Logon is on its way through the log. Nothing is read.
    Entering,
    Live(Live),
    /// All input is dropped.
    Closed,
}

/// Result of reading the received bytes.
#[derive(Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Continue when more bytes arrive.
    NeedsBytes,
    /// Messages wait: the client's rate is used up, or other clients have their turn.
    Waits,
    /// Messages wait: the command ring is full.
    RingFull,
    /// A Logon whose secret must be checked. Nothing more is read until then.
    Check,
    /// Send this response and close the connection; the log does not know it.
    Refuse(Rejection),
    /// Close the connection. If it is bound, the log must learn the reason.
    Close(DisconnectReason),
}

/// The buffers and settings that all connections of a gateway share.
pub struct Shared<'a> {
    /// The table into which messages are scanned.
    pub scanner: &'a mut Scanner,
    /// Buffer for the command of the current message.
    pub slot: &'a mut Slot,
    /// Symbols and sessions.
    pub directory: &'a Directory,
    /// Our CompID.
    pub venue: &'a [u8],
    /// Time limits and rates.
    pub limits: &'a ConnectionLimits,
    /// The venue is fully defined: logons are read.
    pub open: bool,
    /// New orders and replaces are rejected.
    pub refuses_orders: bool,
    /// The client is still receiving an earlier resend.
    pub resending: bool,
    /// How far the log's time is ahead of UTC; 0 unless the host's clock was stepped.
    pub log_ahead_ns: i64,
    /// Sessions that always get the venue's own tags, by CompID.
    pub venue_tags_for: &'a [[u8; 24]],
    /// Sessions that send requests for others, by CompID.
    pub acting: &'a [[u8; 24]],
}

/// Whether a message is within its session's soft rate.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Rate {
    Within,
    Exceeded,
}

impl<'a> Shared<'a> {
    /// The values against which a FIX message of this client is checked.
    #[inline]
    fn expected<'b>(
        &self,
        now: u64,
        client: &'b [u8],
        acts_for_others: bool,
        rate: Rate,
    ) -> inbound::Expected<'b>
    where
        'a: 'b,
    {
        inbound::Expected {
            client,
            venue: self.venue,
            now: self.utc(now),
            sending_time_tolerance_ns: self.limits.sending_time_tolerance_ns,
            throttled: rate == Rate::Exceeded,
            refuses_orders: self.refuses_orders,
            acts_for_others,
        }
    }

    /// The host's clock at the log's time `now`, for times that clients send.
    fn utc(&self, now: u64) -> u64 {
        now.saturating_add_signed(self.log_ahead_ns.saturating_neg())
    }
}

/// A connection: see the diagram above.
#[derive(Debug)]
pub struct Connection {
    protocol: WireProtocol,
    version: FixVersion,
    /// SBE: the version in the header of its Negotiate or Establish.
    schema_version: u16,
    /// The client has rejected a message since this was last taken.
    has_rejected: bool,
    state: State,
    /// Session and connection, for the head of every command.
    head: CommandHead,
    comp_id: [u8; 24],
    comp_id_len: usize,
    credentials: Option<Credentials>,
    /// The Logon, kept until its secret has been checked.
    logon: Option<Slot>,
    /// Response if the secret is wrong.
    rejection: Option<Rejection>,
    /// FIX: messages have the venue's own tags.
    venue_tags: bool,
    /// Whether the session sends requests for others; looked up once, at logon.
    acts_for_others: bool,
    /// Not logged yet.
    complaint: Option<Complaint>,
    /// The fault of the first garbled message.
    garbled: Option<Garbled>,
    /// Garbled bytes in a row.
    garbage_bytes: usize,
    /// Soft rate: a message without a token is rejected.
    soft_rate: Bucket,
    /// Hard rate: a message without a token is not read.
    hard_rate: Bucket,
    /// FIX, from the logon on. The session's settings are fixed by then.
    shapes: Option<Box<Shapes>>,
    /// Orders, cancels and replaces that a shape has decoded since this was last taken.
    shape_hits: u64,
    /// Orders, cancels and replaces that the general decoder has read in the same time.
    shape_misses: u64,
}

impl Connection {
    /// A new connection. `head` has gateway, slot and generation.
    pub fn new(
        now: u64,
        protocol: WireProtocol,
        head: CommandHead,
        limits: &ConnectionLimits,
    ) -> Self {
        Self {
            protocol,
            version: FixVersion::Fix44,
            schema_version: 0,
            has_rejected: false,
            state: State::AwaitLogon { deadline: now + limits.logon_ns, is_known: false },
            head,
            comp_id: [0; 24],
            comp_id_len: 0,
            credentials: None,
            logon: None,
            rejection: None,
            venue_tags: false,
            acts_for_others: false,
            complaint: None,
            garbled: None,
            garbage_bytes: 0,
            soft_rate: Bucket::of_one_second(now, limits.rate_soft),
            hard_rate: Bucket::of_one_second(now, limits.rate_hard),
            shapes: None,
            shape_hits: 0,
            shape_misses: 0,
        }
    }

    pub(super) fn peer(&self, width: Width) -> Peer {
        Peer { width, version: self.schema_version }
    }

    /// The connection's protocol.
    pub fn protocol(&self) -> WireProtocol {
        self.protocol
    }

    /// FIX: the version of its first message.
    pub fn version(&self) -> FixVersion {
        self.version
    }

    pub(super) fn take_complaint(&mut self) -> Option<Complaint> {
        self.complaint.take()
    }

    pub(super) fn garbled(&self) -> Option<Garbled> {
        self.garbled
    }

    pub(super) fn take_has_rejected(&mut self) -> bool {
        std::mem::take(&mut self.has_rejected)
    }

    /// Orders, cancels and replaces since the last call: those that a shape has decoded, and the
    /// others.
    pub fn take_shape_counts(&mut self) -> [u64; 2] {
        [&mut self.shape_hits, &mut self.shape_misses].map(std::mem::take)
    }

    /// FIX: whether messages have the venue's own tags.
    pub fn venue_tags(&self) -> bool {
        self.venue_tags
    }

    /// Takes a spare table of shapes before a FIX logon, so that the connection allocates none.
    pub(super) fn borrow_shapes(&mut self, spare: &mut SpareShapes) {
        if self.protocol == WireProtocol::Fix && self.shapes.is_none() {
            self.shapes = spare.take();
        }
    }

    pub(super) fn shapes(&self) -> Option<&Shapes> {
        self.shapes.as_deref()
    }

    /// Prefetches the fields that every message reads.
    pub(super) fn prefetch(&self) {
        prefetch(&self.state);
        prefetch(&self.shapes);
        prefetch(&self.complaint);
        prefetch(&self.soft_rate);
    }

    /// Returns the table of shapes when the connection ends.
    pub(super) fn return_shapes(&mut self, spare: &mut SpareShapes) {
        if let Some(shapes) = self.shapes.take() {
            spare.put(shapes);
        }
    }

    /// Head of a command that the connection causes itself.
    pub fn head(&self) -> CommandHead {
        let mut head = CommandHead::ZERO;
        head.session = self.head.session;
        head.gateway = self.head.gateway;
        head.slot = self.head.slot;
        head.conn_generation = self.head.conn_generation;
        head
    }

    /// Session of the connection, or the one it wants; 0: none.
    pub fn session(&self) -> u32 {
        self.head.session.get()
    }

    /// CompID of the client, as it was sent.
    pub fn comp_id(&self) -> &[u8] {
        self.comp_id.get(..self.comp_id_len).unwrap_or(&[])
    }

    /// The log may know the connection: its Logon is on the way or was accepted.
    pub(crate) fn is_known_to_log(&self) -> bool {
        matches!(self.state, State::Entering | State::Live(_))
    }

    /// Stops reading.
    pub fn close(&mut self) {
        self.state = State::Closed;
    }
}

/// See [`Connection::on_tick`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tick {
    /// Nothing to do.
    Nothing,
    /// Report it to the log.
    Due(DueWhat),
    /// No Logon arrived in time.
    Close,
}
