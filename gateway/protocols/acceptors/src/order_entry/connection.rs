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

use crate::admission::Shown;
#[doc(hidden)]
#[allow(deprecated, reason = "former names")]
pub use crate::auth::RefusedLogon;
use crate::auth::logon::proof_of;
pub use crate::auth::{Credentials, Proof, RejectedLogon, SIGNED_BYTES_MAX};
pub use crate::command_ring::Ring;
pub use crate::limits::ConnectionLimits;
pub(crate) use crate::limits::silence_ns;
use crate::message_log::is_reject;
use crate::order_entry::spare_shapes::SpareShapes;
use crate::reference::Access;
use codecs::command_slot::Slot;
use codecs::directory::Directory;
use codecs::fix::fields::Scanner;
use codecs::fix::frame::{self, Frame};
use codecs::fix::inbound::shapes::{Shapes, can_have_shape};
use codecs::fix::inbound::{self, TAG_VENUE_TAGS, msg_type_of};
use codecs::fix::outbound::texts::reject_text;
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::versions::{FixVersion, version_of};
use codecs::sbe;
use codecs::sbe::frame::Width;
use codecs::sbe::inbound::Entering;
use codecs::sbe::peer::Peer;
use engine::collections::prefetch::prefetch;
use engine::state::request_kind::only_removes;
use feed::replay::rate_limit::Bucket;
use sbe_schemas::header::header;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::internal::NS_PER_S;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CommandHead, DisconnectReason, DueWhat, EstablishRejectReason, NegotiateRejectReason,
};

/// A `Due` without effect is reported again after this time.
const DUE_AGAIN_NS: u64 = NS_PER_S;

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

#[derive(Debug)]
struct Live {
    heartbeat_ns: u64,
    last_received: u64,
    last_sent: u64,
    heartbeat_due_at: u64,
    silence_due_at: u64,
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
    /// Why the first message was rejected, for the log.
    rejected: Option<RejectedLogon>,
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
            rejected: None,
            garbage_bytes: 0,
            soft_rate: Bucket::of_one_second(now, limits.rate_soft),
            hard_rate: Bucket::of_one_second(now, limits.rate_hard),
            shapes: None,
            shape_hits: 0,
            shape_misses: 0,
        }
    }

    /// Reads at most `messages_max` messages from `bytes`. Returns how many bytes are done with.
    pub fn on_bytes(
        &mut self,
        now: u64,
        bytes: &[u8],
        mut messages_max: usize,
        shared: &mut Shared<'_>,
        ring: &mut impl Ring,
    ) -> (usize, Outcome) {
        self.decode(now, bytes, &mut messages_max, shared, ring)
    }

    /// The same, and counts `messages_left` down for each message after the logon.
    pub(super) fn decode(
        &mut self,
        now: u64,
        bytes: &[u8],
        messages_left: &mut usize,
        shared: &mut Shared<'_>,
        ring: &mut impl Ring,
    ) -> (usize, Outcome) {
        if let State::Live(live) = &mut self.state {
            live.on_received(now); // Any bytes at all are a sign of life.
        }
        let mut consumed = 0;
        while *messages_left > 0 {
            let rest = bytes.get(consumed..).unwrap_or(&[]);
            match &self.state {
                State::Closed => return (bytes.len(), Outcome::NeedsBytes),
                State::Checking { .. } | State::Entering => return (consumed, Outcome::NeedsBytes),
                State::AwaitLogon { .. } if !shared.open => return (consumed, Outcome::Waits),
                State::AwaitLogon { .. } => {
                    self.version = version_of(rest).unwrap_or(FixVersion::Fix44)
                }
                State::Live(_) => {}
            }
            match self.next_frame(rest, shared.limits.message_bytes_max) {
                Frame::Incomplete { .. } => return (consumed, Outcome::NeedsBytes),
                Frame::Lost { .. } => {
                    return (consumed, Outcome::Close(DisconnectReason::FramingLost));
                }
                Frame::Garbled { skip, .. } => {
                    consumed += skip;
                    self.garbage_bytes += skip;
                    let awaits_logon = matches!(self.state, State::AwaitLogon { .. });
                    if awaits_logon {
                        return (
                            consumed,
                            self.reject_first_message([0; 24], "no FIX message", None),
                        );
                    }
                    if self.garbage_bytes > shared.limits.message_bytes_max {
                        return (consumed, Outcome::Close(DisconnectReason::FramingLost));
                    }
                }
                Frame::OtherVersion { len } => {
                    if matches!(self.state, State::AwaitLogon { .. }) {
                        let reason = "BeginString is not FIX.4.4, FIX.4.2 or FIXT.1.1";
                        return (consumed, self.reject_first_message([0; 24], reason, Some(8)));
                    }
                    self.head.received.set(now);
                    if !ring.offer(inbound::other_version(self.head).bytes()) {
                        return (consumed, Outcome::RingFull);
                    }
                    consumed += len;
                }
                Frame::Message { body, len } => {
                    self.garbage_bytes = 0;
                    if let State::AwaitLogon { deadline, .. } = self.state {
                        let outcome = match self.protocol {
                            WireProtocol::Fix => {
                                self.on_first_fix_message(now, body, deadline, shared)
                            }
                            WireProtocol::Sbe(_) => {
                                self.on_first_sbe_message(now, body, deadline, shared)
                            }
                        };
                        return (consumed + len, outcome);
                    }

                    // A message that finds the ring full is read again, so it gets its tokens back.
                    if !self.hard_rate.take_one(now) {
                        return (consumed, Outcome::Waits);
                    }
                    let counts = self.counts_for_soft_rate(body);
                    let throttled = counts && !self.soft_rate.take_one(now);
                    let is_taken = if throttled {
                        self.on_excess_message(now, body, shared, ring)
                    } else {
                        self.on_message(now, body, shared, ring)
                    };
                    if !is_taken {
                        self.hard_rate.give_back(1);
                        if counts && !throttled {
                            self.soft_rate.give_back(1);
                        }
                        return (consumed, Outcome::RingFull);
                    }
                    consumed += len;
                }
            }
            *messages_left -= 1;
        }
        (consumed, Outcome::Waits)
    }

    /// The messages at the start of `bytes` that can only take orders or quotes out of the market.
    /// If no other whole message follows them, that is all of `bytes`.
    pub(super) fn leading_cancels<'b>(
        &self,
        now: u64,
        bytes: &'b [u8],
        messages_max: usize,
        shared: &mut Shared<'_>,
    ) -> &'b [u8] {
        if !matches!(self.state, State::Live(_)) {
            return &[];
        }
        let mut end = 0;
        for _ in 0..messages_max {
            match self.next_frame(&bytes[end..], shared.limits.message_bytes_max) {
                Frame::Message { body, len } if self.is_cancel(now, body, shared) => end += len,
                Frame::Incomplete { .. } => return bytes,
                _ => break,
            }
        }
        &bytes[..end]
    }

    fn is_cancel(&self, now: u64, body: &[u8], shared: &mut Shared<'_>) -> bool {
        // The usual FIX requests are told by their type, because the general decoder is slow.
        if self.protocol == WireProtocol::Fix && can_have_shape(body) {
            return msg_type_of(body) == msg_type::ORDER_CANCEL_REQUEST;
        }
        self.decode_command(now, body, Rate::Within, shared);
        only_removes(shared.slot.bytes())
    }

    /// Whether the soft rate counts this message. It counts no session message.
    fn counts_for_soft_rate(&self, body: &[u8]) -> bool {
        match self.protocol {
            WireProtocol::Fix => !inbound::is_session_message(msg_type_of(body)),
            WireProtocol::Sbe(_) => sbe::inbound::is_request(body),
        }
    }

    fn next_frame<'b>(&self, bytes: &'b [u8], message_bytes_max: usize) -> Frame<'b> {
        match self.protocol {
            WireProtocol::Fix => frame::next_of(self.version, bytes, message_bytes_max),
            WireProtocol::Sbe(width) => match sbe::frame::next(bytes, width, message_bytes_max) {
                sbe::frame::Frame::Message { message, len } => {
                    Frame::Message { body: message, len }
                }
                sbe::frame::Frame::Incomplete => {
                    Frame::Incomplete { bytes_needed: bytes.len() + 1 }
                }
                sbe::frame::Frame::Lost => Frame::Lost { body_bytes: 0 },
            },
        }
    }

    /// Handles a message of a live connection. `false`: the command ring is full.
    fn on_message(
        &mut self,
        now: u64,
        body: &[u8],
        shared: &mut Shared<'_>,
        ring: &mut impl Ring,
    ) -> bool {
        self.head.received.set(now);
        let expected = shared.expected(
            now,
            &self.comp_id[..self.comp_id_len],
            self.acts_for_others,
            Rate::Within,
        );
        let (true, Some(shapes)) = (can_have_shape(body), &mut self.shapes) else {
            self.has_rejected |= is_reject(body);
            self.decode_command(now, body, Rate::Within, shared);
            return ring.offer(shared.slot.bytes());
        };

        // A message of a learned shape is decoded straight into the ring.
        let Shared { scanner, slot, directory, .. } = shared;
        if let Some(known) = shapes.recognize(scanner, body, &expected, directory)
            && ring.offer_in_place(known.command_bytes(), |out| known.write(now, directory, out))
        {
            shapes.on_hit();
            self.shape_hits += 1;
            return true;
        }

        // Otherwise the general decoder reads it, and its shape may be learned.
        let fields = scanner.scan_in(self.version, body);
        inbound::command(&fields, msg_type_of(body), self.head, &expected, directory, slot);
        if !ring.offer(slot.bytes()) {
            return false;
        }
        shapes.on_miss(scanner, body, &expected, directory, slot);
        self.shape_misses += 1;
        true
    }

    /// [`Self::on_message`] above the soft rate. A client that has run away must still be able to
    /// cancel all that it has open, so only the hard rate limits its cancels.
    #[cold]
    fn on_excess_message(
        &mut self,
        now: u64,
        body: &[u8],
        shared: &mut Shared<'_>,
        ring: &mut impl Ring,
    ) -> bool {
        self.head.received.set(now);
        self.has_rejected |= is_reject(body);
        self.decode_command(now, body, Rate::Within, shared);
        if !only_removes(shared.slot.bytes()) {
            self.decode_command(now, body, Rate::Exceeded, shared);
        }
        let is_taken = ring.offer(shared.slot.bytes());
        if is_taken && self.shapes.is_some() && can_have_shape(body) {
            self.shape_misses += 1;
        }
        is_taken
    }

    /// Writes the command for a message into the shared slot.
    fn decode_command(&self, now: u64, body: &[u8], rate: Rate, shared: &mut Shared<'_>) {
        let expected = shared.expected(now, self.comp_id(), self.acts_for_others, rate);
        let Shared { scanner, slot, directory, .. } = shared;
        if let WireProtocol::Sbe(_) = self.protocol {
            let expected = sbe::inbound::Expected {
                throttled: expected.throttled,
                refuses_orders: shared.refuses_orders,
                resending: shared.resending,
            };
            return sbe::inbound::command(body, self.head, &expected, directory, slot);
        }
        let fields = scanner.scan_in(self.version, body);
        let msg_type = msg_type_of(body);
        inbound::command(&fields, msg_type, self.head, &expected, directory, slot);
    }

    /// Handles the first message of a binary client, which must be a Negotiate or an Establish.
    fn on_first_sbe_message(
        &mut self,
        now: u64,
        message: &[u8],
        deadline: u64,
        shared: &Shared<'_>,
    ) -> Outcome {
        const BAD: Outcome = Outcome::Close(DisconnectReason::BadFirstMessage);
        let Some(entrance) = sbe::inbound::entrance(message) else { return BAD };
        self.schema_version = header(message).map_or(0, |header| header.version.get());
        let mut signed = [0; SIGNED_BYTES_MAX];
        let bytes = message.get(..entrance.signed_bytes);
        let (Some(signed_part), Some(bytes)) = (signed.get_mut(..entrance.signed_bytes), bytes)
        else {
            return BAD;
        };
        signed_part.copy_from_slice(bytes);
        if entrance.timestamp.abs_diff(shared.utc(now)) > shared.limits.timestamp_tolerance_ns {
            return Outcome::Refuse(rejection(&entrance.command, false));
        }
        self.rejection = Some(rejection(&entrance.command, true));
        let signed = (signed, entrance.signed_bytes);
        let proof = Proof::Signature { signed, signature: entrance.signature };
        self.set_comp_id(entrance.comp_id, shared);
        self.credentials = Some(Credentials { comp_id: entrance.comp_id, proof });
        self.head.received.set(now);
        self.logon = Some(entrance.command.slot(self.head));
        self.state = State::Checking { deadline };
        Outcome::Check
    }

    pub(super) fn peer(&self, width: Width) -> Peer {
        Peer { width, version: self.schema_version }
    }

    /// Stores the client's CompID. An unknown one is handled like a wrong secret, so that a client
    /// cannot tell them apart.
    fn set_comp_id(&mut self, comp_id: [u8; 24], shared: &Shared<'_>) {
        self.comp_id = comp_id;
        self.comp_id_len = sbe_schemas::header::text(&comp_id).len();
        self.acts_for_others = shared.acting.contains(&comp_id);
        self.head.session.set(shared.directory.session(&comp_id).unwrap_or(0));
    }

    /// Handles the first message of a FIX client, which must be a Logon.
    fn on_first_fix_message(
        &mut self,
        now: u64,
        body: &[u8],
        deadline: u64,
        shared: &mut Shared<'_>,
    ) -> Outcome {
        let fields = shared.scanner.scan_in(self.version, body);
        let comp_id = fields.get(tag::SENDER_COMP_ID).filter(|comp_id| is_printable(comp_id));
        let Some(padded) = comp_id.and_then(fill_text::<24>) else {
            return self.reject_first_message([0; 24], "no CompID of this venue", Some(49));
        };
        if msg_type_of(body) != msg_type::LOGON {
            return self.reject_first_message(padded, "the first message is not a Logon", Some(35));
        }
        let Some(proof) = proof_of(&fields) else {
            return self.reject_first_message(
                padded,
                "username or password is too long, or RawData (96) has no signature",
                None,
            );
        };
        self.venue_tags =
            fields.get(TAG_VENUE_TAGS) == Some(b"Y") || shared.venue_tags_for.contains(&padded);
        self.credentials = Some(Credentials { comp_id: padded, proof });
        self.set_comp_id(padded, shared);
        self.head.received.set(now);
        self.decode_command(now, body, Rate::Within, shared);
        if let Ok((rejected, ..)) = j::Refused::decode(shared.slot.bytes()) {
            // If the secret is right, the engine responds with a Logout.
            let reason = std::str::from_utf8(reject_text(rejected.head.reason)).unwrap_or_default();
            let tag = rejected.ref_tag.get();
            self.rejected = Some(RejectedLogon { comp_id: padded, reason, tag });
        }
        self.logon = Some(shared.slot.clone());
        self.state = State::Checking { deadline };
        Outcome::Check
    }

    fn reject_first_message(
        &mut self,
        comp_id: [u8; 24],
        reason: &'static str,
        tag: Option<i32>,
    ) -> Outcome {
        self.rejected = Some(RejectedLogon { comp_id, reason, tag });
        Outcome::Close(DisconnectReason::BadFirstMessage)
    }

    /// Why the first message was rejected. Can be taken once.
    pub fn take_rejected(&mut self) -> Option<RejectedLogon> {
        self.rejected.take()
    }

    /// The secret to check. Can be taken once.
    pub fn take_credentials(&mut self) -> Option<Credentials> {
        self.credentials.take()
    }

    /// The secret is right: applies the session's options.
    pub(crate) fn on_granted(&mut self, access: &Access) {
        self.venue_tags |= access.venue_tags;
        self.acts_for_others |= access.acts_for_others;
    }

    /// Response to a wrong secret; `None`: there is none.
    pub fn rejection(&self) -> Option<Rejection> {
        self.rejection
    }

    /// The connection's protocol.
    pub fn protocol(&self) -> WireProtocol {
        self.protocol
    }

    /// FIX: the version of its first message.
    pub fn version(&self) -> FixVersion {
        self.version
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

    /// SBE: the new version is accepted; an Establish may follow within `limits`.
    pub fn on_negotiated(&mut self, now: u64, limits: &ConnectionLimits) {
        self.state = State::AwaitLogon { deadline: now + limits.logon_ns, is_known: true };
    }

    /// The secret is right: sends the Logon to the log. `false`: the command ring is full, call
    /// again.
    pub fn enter(&mut self, ring: &mut impl Ring) -> bool {
        if let Some(slot) = &self.logon {
            if !ring.offer(slot.bytes()) {
                return false;
            }
            self.logon = None;
            self.state = State::Entering;
        }
        true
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
        prefetch(&self.rejected);
        prefetch(&self.soft_rate);
    }

    /// Returns the table of shapes when the connection ends.
    pub(super) fn return_shapes(&mut self, spare: &mut SpareShapes) {
        if let Some(shapes) = self.shapes.take() {
            spare.put(shapes);
        }
    }

    /// The log has accepted the Logon.
    pub fn on_logon_accepted(&mut self, now: u64, heartbeat_ns: u64) {
        if self.protocol == WireProtocol::Fix {
            self.shapes.get_or_insert_default().reset();
        }
        self.state = State::Live(Live {
            heartbeat_ns,
            last_received: now,
            last_sent: now,
            heartbeat_due_at: now + heartbeat_ns,
            silence_due_at: now + silence_ns(heartbeat_ns),
        });
    }

    /// A message was sent to the client.
    pub fn on_sent(&mut self, now: u64) {
        if let State::Live(live) = &mut self.state {
            live.last_sent = now;
            live.heartbeat_due_at = now + live.heartbeat_ns;
        }
    }

    /// Restarts the silence timer, because a delay of the venue is no silence of the client.
    pub fn on_stall(&mut self, now: u64) {
        if let State::Live(live) = &mut self.state {
            live.on_received(now);
        }
    }

    /// Actions that are due at `now`. A `Due` is repeated until it has had its effect.
    pub fn on_tick(&mut self, now: u64) -> Tick {
        match &mut self.state {
            State::AwaitLogon { deadline, .. } | State::Checking { deadline }
                if now >= *deadline =>
            {
                Tick::Close
            }
            State::Live(live) if now >= live.silence_due_at => {
                live.silence_due_at = now + silence_ns(live.heartbeat_ns);
                Tick::Due(DueWhat::Silence)
            }
            State::Live(live) if now >= live.heartbeat_due_at => {
                live.heartbeat_due_at = now + DUE_AGAIN_NS;
                Tick::Due(DueWhat::Heartbeat)
            }
            _ => Tick::Nothing,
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
    pub fn is_known_to_log(&self) -> bool {
        matches!(self.state, State::Entering | State::Live(_))
    }

    /// For a connection that has not logged on and has nothing on the way into the log: its
    /// deadline, and what it has shown.
    pub fn as_pending_logon(&self) -> Option<(u64, Shown)> {
        match self.state {
            State::AwaitLogon { deadline, is_known: false } => Some((deadline, Shown::Nothing)),
            State::AwaitLogon { deadline, is_known: true } => Some((deadline, Shown::RightSecret)),
            State::Checking { deadline } => Some((deadline, Shown::Secret)),
            State::Entering | State::Live(_) | State::Closed => None,
        }
    }

    /// Whether the logon awaits its response. Until then nothing is read.
    pub fn waits_for_response(&self) -> bool {
        matches!(self.state, State::Checking { .. } | State::Entering)
    }

    /// Stops reading.
    pub fn close(&mut self) {
        self.state = State::Closed;
    }
}

/// Response to wrong credentials or a wrong timestamp.
fn rejection(to: &Entering, timestamp_is_right: bool) -> Rejection {
    match to {
        Entering::Negotiate(request) => Rejection::Negotiate(oe::NegotiateReject {
            version_id: request.version_id,
            request_timestamp: request.timestamp,
            reason: if timestamp_is_right {
                NegotiateRejectReason::Credentials.into()
            } else {
                NegotiateRejectReason::Timestamp.into()
            },
            ..oe::NegotiateReject::ZERO
        }),
        Entering::Establish(request) => Rejection::Establish(oe::EstablishReject {
            version_id: request.version_id,
            request_timestamp: request.timestamp,
            reason: if timestamp_is_right {
                EstablishRejectReason::Credentials.into()
            } else {
                EstablishRejectReason::Timestamp.into()
            },
        }),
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

impl Live {
    fn on_received(&mut self, now: u64) {
        self.last_received = now;
        self.silence_due_at = now + silence_ns(self.heartbeat_ns);
    }
}

fn is_printable(value: &[u8]) -> bool {
    value.iter().all(u8::is_ascii_graphic)
}

#[doc(hidden)]
pub use crate::compat::in_connection::*;
