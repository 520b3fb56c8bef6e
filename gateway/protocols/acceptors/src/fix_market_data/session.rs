//! The FIX session of a market data client: bytes and time in, responses out. No socket, no clock,
//! no log.
//!
//! ```text
//! AwaitLogon ──Logon──► Checking ──secret correct, books complete──► Live ──► Leaving ──► closed
//! ```
//! The session changes nothing in the exchange, so its sequence numbers last as long as the
//! connection: both sides begin at 1. A ResendRequest gets a gap fill and a new
//! snapshot of every subscription (`fix_market_data/mod.rs`). The checks are those of
//! order entry (`codecs/src/fix/inbound/mod.rs` and the engine's `fix/sequence.rs`). Rules:
//! docs/fix/market-data.md.

use crate::auth::Complaint;
use crate::auth::logon::proof_of;
use crate::auth::{Credentials, RejectedLogon};
use crate::fix_market_data::messages::{self, Envelope, Replies};
use crate::limits::{ConnectionLimits, silence_ns};
use codecs::fix::decimal::parse_uint;
use codecs::fix::fields::{Fields, Reason};
use codecs::fix::frame::Garbled;
use codecs::fix::inbound::{Expected, TAG_VENUE_TAGS, Violation, check_session};
use codecs::fix::outbound::session;
use codecs::fix::outbound::texts::{logout_text, reject_text};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::validate::check;
use codecs::fix::versions::{FixVersion, from_fix44, version_of};
use codecs::fix::write::Writer;
use engine::rules::session::fix::sequence::{
    Arrival, Decision, Sequencing, is_valid_new_seq_no, last_to_resend,
};
use feed::replay::rate_limit::Bucket;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::{LogoutReason, Verdict};
use sbe_schemas::units::NS_PER_S;

/// Longest TestReqID (112), as in order entry.
const TEST_REQ_ID_BYTES_MAX: usize = 64;
/// SessionRejectReason (373): other.
const NOT_EXPECTED: u8 = 99;
/// SessionRejectReason (373): value is incorrect.
const INCORRECT: u8 = Reason::ValueIsIncorrect as u8;
/// RefSeqNum (45) of a Reject for a message without a number.
const NO_NUMBER: u64 = 0;

/// Rules for all sessions.
#[derive(Clone, Copy, Debug)]
pub struct Rules<'a> {
    /// The venue's CompID.
    pub venue: &'a [u8],
    /// Bounds.
    pub limits: &'a ConnectionLimits,
    /// Shortest and longest HeartBtInt (108), seconds.
    pub heartbeat_s: (u32, u32),
    /// CompIDs of the sessions that always get the venue's own tags.
    pub venue_tags_for: &'a [[u8; 24]],
    /// How far the times of the turns are ahead of UTC; 0 unless the host's clock was stepped.
    pub ahead_ns: i64,
}

impl Rules<'_> {
    /// The host's clock, for SendingTime (52).
    fn utc(&self, now: u64) -> u64 {
        now.saturating_add_signed(self.ahead_ns.saturating_neg())
    }
}

/// State of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Connected. The only valid message is a Logon.
    AwaitLogon {
        deadline: u64,
    },
    /// The secret is being checked, or the books are not complete yet. Nothing is read.
    Checking {
        deadline: u64,
        heartbeat_s: u32,
        reset: bool,
    },
    Live,
    /// The venue has sent a Logout and waits for the response.
    Leaving {
        deadline: u64,
    },
}

/// The action that the caller must take after a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SessionAction {
    /// Nothing.
    Nothing,
    /// Check the secret of this Logon.
    Check,
    /// Handle an application message; its header and sequence are valid.
    Application,
    /// Start every subscription again: the client has requested a resend.
    Resend,
    /// Close the connection after the responses are sent.
    Close,
    /// Close the connection at once, without a response.
    Drop,
}

/// BusinessRejectReason (380) and Text (58).
#[derive(Clone, Copy)]
struct BusinessReason<'a> {
    code: u64,
    text: &'a [u8],
}

/// The session; see the top of this file.
#[derive(Debug)]
pub struct Session {
    state: State,
    pub(super) version: FixVersion,
    /// SecurityResponseIDs of the waiting lists that have InstrumentDetails.
    pub(super) detailed_lists: Vec<u64>,
    comp_id: [u8; 24],
    comp_id_len: usize,
    credentials: Option<Credentials>,
    /// Messages have the venue's own tags.
    venue_tags: bool,
    rejected: Option<RejectedLogon>,
    /// The fault of the first garbled message.
    garbled: Option<Garbled>,
    next_in: u64,
    next_out: u64,
    /// A ResendRequest was sent. It is not repeated until the gap is closed.
    has_requested_resend: bool,
    heartbeat_ns: u64,
    last_received: u64,
    last_sent: u64,
    /// A TestRequest was sent.
    awaits_heartbeat: bool,
    test_requests: u64,
    rate: Bucket,
}

impl Session {
    /// A new connection.
    pub fn new(now: u64, limits: &ConnectionLimits) -> Self {
        Self {
            state: State::AwaitLogon { deadline: now + limits.logon_ns },
            version: FixVersion::Fix44,
            detailed_lists: Vec::new(),
            comp_id: [0; 24],
            comp_id_len: 0,
            credentials: None,
            venue_tags: false,
            rejected: None,
            garbled: None,
            next_in: 1,
            next_out: 1,
            has_requested_resend: false,
            heartbeat_ns: 0,
            last_received: now,
            last_sent: now,
            awaits_heartbeat: false,
            test_requests: 0,
            rate: Bucket::of_one_second(now, limits.rate_soft),
        }
    }

    /// Returns what to log, once for a connection that is logged on.
    pub(super) fn on_garbled(&mut self, why: Garbled) -> Option<Complaint> {
        if self.awaits_logon() || self.garbled.is_some() {
            return None;
        }
        self.garbled = Some(why);
        Some(Complaint::Garbled { comp_id: self.comp_id, why })
    }

    /// Records a sign of life: any received bytes count.
    pub fn on_bytes(&mut self, now: u64) {
        self.last_received = now;
        self.awaits_heartbeat = false;
    }

    /// Handles a message with a correct frame.
    pub fn on_message(
        &mut self,
        now: u64,
        fields: &Fields<'_>,
        msg_type: &[u8],
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        match self.state {
            State::AwaitLogon { deadline } => {
                self.on_first_message(now, fields, msg_type, deadline, rules)
            }
            State::Checking { .. } => SessionAction::Nothing,
            State::Live => self.on_live_message(now, fields, msg_type, rules, out),
            State::Leaving { .. } if msg_type == msg_type::LOGOUT => SessionAction::Drop,
            State::Leaving { .. } => SessionAction::Nothing,
        }
    }

    /// Handles a whole message of another FIX version.
    pub(crate) fn on_other_version(
        &mut self,
        now: u64,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        match self.state {
            State::Live => self.logout_and_disconnect(now, b"Incorrect BeginString", rules, out),
            _ => SessionAction::Drop,
        }
    }

    /// Handles the first message: a Logon. Anything else closes the connection without a response.
    fn on_first_message(
        &mut self,
        now: u64,
        fields: &Fields<'_>,
        msg_type: &[u8],
        deadline: u64,
        rules: &Rules<'_>,
    ) -> SessionAction {
        let comp_id = fields.get(tag::SENDER_COMP_ID).unwrap_or(&[]);
        let printable = !comp_id.is_empty() && comp_id.iter().all(u8::is_ascii_graphic);
        let (Some(padded), Some(proof)) = (fill_text::<24>(comp_id), proof_of(fields)) else {
            return self.reject_first(
                "CompID, username or password is too long, or RawData (96) has no signature",
                None,
            );
        };
        if msg_type != msg_type::LOGON || !printable {
            return self.reject_first("the first message is not a Logon with a CompID", Some(35));
        }
        self.comp_id = padded;
        self.comp_id_len = comp_id.len();
        let number = msg_seq_num_of(fields);
        let checked = check_session(fields, msg_type, number, &self.expected(now, rules));
        if let Err(violation) = checked.and_then(|()| check(fields).map_err(Violation::from)) {
            let reason = std::str::from_utf8(reject_text(violation.reason)).unwrap_or_default();
            return self.reject_first(reason, violation.tag);
        }
        if fields.get(tag::ENCRYPT_METHOD) != Some(b"0") {
            return self.reject_first("EncryptMethod is not 0", Some(98));
        }
        let heartbeat_s = fields.get(tag::HEART_BT_INT).and_then(|value| parse_uint(value).ok());
        let heartbeat_s = heartbeat_s.and_then(|value| u32::try_from(value).ok()).unwrap_or(0);
        let reset = fields.get(tag::RESET_SEQ_NUM_FLAG) == Some(b"Y");
        self.venue_tags =
            fields.get(TAG_VENUE_TAGS) == Some(b"Y") || rules.venue_tags_for.contains(&padded);
        self.next_in = number.unwrap_or(0);
        self.credentials = Some(Credentials { comp_id: padded, proof });
        self.state = State::Checking { deadline, heartbeat_s, reset };
        SessionAction::Check
    }

    fn reject_first(&mut self, reason: &'static str, tag: Option<i32>) -> SessionAction {
        self.rejected = Some(RejectedLogon { comp_id: self.comp_id, reason, tag });
        SessionAction::Drop
    }

    /// Why the first message was rejected, for the operator. Can be taken once.
    pub(crate) fn take_rejected(&mut self) -> Option<RejectedLogon> {
        self.rejected.take()
    }

    /// The secret to check. Can be taken once.
    pub fn take_credentials(&mut self) -> Option<Credentials> {
        self.credentials.take()
    }

    /// Completes the logon after the secret was correct and the books are complete, or rejects it
    /// with a reason.
    pub fn enter(&mut self, now: u64, rules: &Rules<'_>, out: &mut Replies) -> SessionAction {
        let State::Checking { heartbeat_s, reset, .. } = self.state else {
            return SessionAction::Nothing;
        };
        let (min, max) = rules.heartbeat_s;
        if !(min..=max).contains(&heartbeat_s) {
            return self.logout_and_disconnect(now, b"HeartBtInt is out of range", rules, out);
        }
        if self.next_in != 1 {
            let text = b"a market data session begins with MsgSeqNum 1 (141=Y)";
            return self.logout_and_disconnect(now, text, rules, out);
        }
        self.next_in = 2;
        self.heartbeat_ns = u64::from(heartbeat_s) * NS_PER_S;
        self.state = State::Live;
        self.on_bytes(now);
        self.send_session(now, rules, out, msg_type::LOGON, |w| {
            session::logon(w, heartbeat_s, reset);
        });
        SessionAction::Nothing
    }

    /// Handles a message after the logon: its MsgSeqNum (34), then its validity, then its content.
    fn on_live_message(
        &mut self,
        now: u64,
        fields: &Fields<'_>,
        msg_type: &[u8],
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        let number = msg_seq_num_of(fields);
        let gap_fill = fields.get(tag::GAP_FILL_FLAG) == Some(b"Y");
        let verdict = check_session(fields, msg_type, number, &self.expected(now, rules))
            .and_then(|()| check(fields).map_err(Violation::from));
        let msg_seq_num = number.unwrap_or(NO_NUMBER);
        let restarts = msg_type == msg_type::LOGON
            && msg_seq_num == 1
            && fields.get(tag::RESET_SEQ_NUM_FLAG) == Some(b"Y");

        let sequencing = match msg_type {
            _ if restarts => Sequencing::Reset,
            msg_type::SEQUENCE_RESET if !gap_fill => Sequencing::Reset,
            msg_type::LOGOUT | msg_type::RESEND_REQUEST => Sequencing::AtOnce,
            _ => Sequencing::InTurn,
        };
        let violation = verdict.err();
        let arrival = Arrival {
            number: msg_seq_num,
            sequencing,
            is_poss_dup: fields.get(tag::POSS_DUP_FLAG) == Some(b"Y"),
            verdict: violation.map_or(Verdict::Fine, |violation| violation.verdict),
            wrong_tag: violation.and_then(|violation| violation.tag),
        };
        let expected = self.next_in;
        let decision = arrival.decide(&mut self.next_in);
        self.has_requested_resend &= self.next_in == expected;
        let action = match (decision, violation) {
            (Decision::Ignore | Decision::AwaitGap, _) => SessionAction::Nothing,
            (Decision::LogOut, _) => self.logout_for_low_seq_num(now, msg_seq_num, rules, out),
            (_, Some(violation)) => self.reject(now, msg_seq_num, msg_type, violation, rules, out),
            (_, None) => self.apply_message(now, fields, msg_type, msg_seq_num, rules, out),
        };
        if matches!(decision, Decision::AwaitGap | Decision::AdmitAheadOfGap)
            && action != SessionAction::Close
        {
            self.request_resend(now, rules, out);
        }
        action
    }

    /// Handles a message that has passed all checks.
    fn apply_message(
        &mut self,
        now: u64,
        fields: &Fields<'_>,
        msg_type: &[u8],
        msg_seq_num: u64,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        match msg_type {
            msg_type::HEARTBEAT | msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT => {
                SessionAction::Nothing
            }
            msg_type::TEST_REQUEST => {
                let id = fields.get(tag::TEST_REQ_ID).unwrap_or(&[]);
                if id.len() > TEST_REQ_ID_BYTES_MAX {
                    return self.incorrect(
                        now,
                        msg_seq_num,
                        msg_type,
                        tag::TEST_REQ_ID,
                        rules,
                        out,
                    );
                }
                self.send_session(now, rules, out, msg_type::HEARTBEAT, |w| {
                    session::heartbeat(w, id)
                });
                SessionAction::Nothing
            }
            msg_type::LOGOUT => {
                let garbled = self.garbled;
                self.send_session(now, rules, out, msg_type::LOGOUT, |w| {
                    session::logout_response(w, garbled)
                });
                SessionAction::Close
            }
            msg_type::RESEND_REQUEST => self.on_resend(now, fields, msg_seq_num, rules, out),
            msg_type::SEQUENCE_RESET => {
                self.on_sequence_reset(now, fields, msg_seq_num, rules, out)
            }
            msg_type::LOGON => self.on_second_logon(now, fields, msg_seq_num, rules, out),
            _ if !self.rate.take_one(now) => {
                let text = b"too many messages; slow down";
                self.business_reject(
                    now,
                    msg_seq_num,
                    msg_type,
                    BusinessReason { code: 0, text },
                    rules,
                    out,
                );
                SessionAction::Nothing
            }
            _ => match fields.unsupported() {
                Some(tag) => self.incorrect(now, msg_seq_num, msg_type, tag, rules, out),
                None => SessionAction::Application,
            },
        }
    }

    /// Responds to a ResendRequest (2) with a gap fill, since old market data is of no use.
    fn on_resend(
        &mut self,
        now: u64,
        fields: &Fields<'_>,
        msg_seq_num: u64,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        let number = |tag| fields.get(tag).and_then(|value| parse_uint(value).ok()).unwrap_or(0);
        let first = number(tag::BEGIN_SEQ_NO);
        let next = match last_to_resend(first, number(tag::END_SEQ_NO), self.next_out) {
            Ok(last) => last + 1,
            Err(tag) => {
                return self.incorrect(now, msg_seq_num, msg_type::RESEND_REQUEST, tag, rules, out);
            }
        };
        let envelope = self.envelope(now, first, rules);
        out.push(|buffer| self.translate(messages::gap_fill(&envelope, next, buffer)?, buffer));
        self.last_sent = now;
        SessionAction::Resend
    }

    fn on_sequence_reset(
        &mut self,
        now: u64,
        fields: &Fields<'_>,
        msg_seq_num: u64,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        let new_seq_no =
            fields.get(tag::NEW_SEQ_NO).and_then(|value| parse_uint(value).ok()).unwrap_or(0);
        if !is_valid_new_seq_no(new_seq_no, self.next_in) {
            return self.incorrect(
                now,
                msg_seq_num,
                msg_type::SEQUENCE_RESET,
                tag::NEW_SEQ_NO,
                rules,
                out,
            );
        }
        self.next_in = new_seq_no;
        self.has_requested_resend = false;
        SessionAction::Nothing
    }

    fn on_second_logon(
        &mut self,
        now: u64,
        fields: &Fields<'_>,
        msg_seq_num: u64,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        let reset = fields.get(tag::RESET_SEQ_NUM_FLAG) == Some(b"Y");
        let heartbeat_s = (self.heartbeat_ns / NS_PER_S) as u32;
        if !reset || msg_seq_num != 1 {
            let violation =
                Violation { verdict: Verdict::SessionReject, reason: NOT_EXPECTED, tag: None };
            return self.reject(now, msg_seq_num, msg_type::LOGON, violation, rules, out);
        }
        self.next_in = 2;
        self.next_out = 1;
        self.has_requested_resend = false;
        self.send_session(now, rules, out, msg_type::LOGON, |w| {
            session::logon(w, heartbeat_s, true);
        });
        SessionAction::Nothing
    }

    /// Handles timeouts and heartbeats.
    pub fn on_tick(&mut self, now: u64, rules: &Rules<'_>, out: &mut Replies) -> SessionAction {
        match self.state {
            State::AwaitLogon { deadline }
            | State::Checking { deadline, .. }
            | State::Leaving { deadline }
                if now >= deadline =>
            {
                return SessionAction::Drop;
            }
            State::Live => {}
            _ => return SessionAction::Nothing,
        }
        let silence = now.saturating_sub(self.last_received);
        if silence >= 2 * silence_ns(self.heartbeat_ns) && self.awaits_heartbeat {
            return SessionAction::Drop; // The client would not receive a Logout.
        }
        if silence >= silence_ns(self.heartbeat_ns) && !self.awaits_heartbeat {
            self.awaits_heartbeat = true;
            self.test_requests += 1;
            let id = self.test_requests;
            self.send_session(now, rules, out, msg_type::TEST_REQUEST, |w| {
                session::test_request(w, id);
            });
        }
        if now.saturating_sub(self.last_sent) >= self.heartbeat_ns {
            self.send_session(now, rules, out, msg_type::HEARTBEAT, |w| session::heartbeat(w, b""));
        }
        SessionAction::Nothing
    }

    /// Adds the venue's own tags to all messages.
    pub(super) fn enable_venue_tags(&mut self) {
        self.venue_tags = true;
    }

    /// Writes the Logout for a disconnect by the operator, if the client is logged on.
    pub(super) fn end_by_operator(&mut self, now: u64, rules: &Rules<'_>, out: &mut Replies) {
        if self.state == State::Live {
            self.logout_and_disconnect(now, logout_text(LogoutReason::Operator), rules, out);
        }
    }

    /// Starts the planned stop: News, then a Logout, with `grace_ns` for the response.
    pub fn begin_stop(&mut self, now: u64, grace_ns: u64, rules: &Rules<'_>, out: &mut Replies) {
        if self.state == State::Live {
            self.send(now, rules, out, messages::news_of_the_end);
            self.send_session(now, rules, out, msg_type::LOGOUT, |w| {
                session::logout(w, b"the venue stops; log on again later");
            });
            self.state = State::Leaving { deadline: now + grace_ns };
        } else {
            self.state = State::Leaving { deadline: now };
        }
    }

    /// Rejects a message type that this session does not support.
    pub fn unsupported(
        &mut self,
        now: u64,
        fields: &Fields<'_>,
        msg_type: &[u8],
        rules: &Rules<'_>,
        out: &mut Replies,
    ) {
        let msg_seq_num = msg_seq_num_of(fields).unwrap_or(NO_NUMBER);
        self.business_reject(
            now,
            msg_seq_num,
            msg_type,
            BusinessReason { code: 3, text: b"Unsupported Message Type" },
            rules,
            out,
        );
    }

    fn business_reject(
        &mut self,
        now: u64,
        ref_seq_num: u64,
        msg_type: &[u8],
        BusinessReason { code: reason, text }: BusinessReason<'_>,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) {
        self.send_session(now, rules, out, msg_type::BUSINESS_MESSAGE_REJECT, |w| {
            session::business_reject(w, ref_seq_num, ref_msg_type(msg_type), b"", reason, text);
        });
    }

    /// Rejects a message because the value of `tag` is not valid.
    pub fn incorrect(
        &mut self,
        now: u64,
        msg_seq_num: u64,
        msg_type: &[u8],
        tag: u16,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        let violation =
            Violation { verdict: Verdict::SessionReject, reason: INCORRECT, tag: Some(tag.into()) };
        self.reject(now, msg_seq_num, msg_type, violation, rules, out)
    }

    /// Sends a session message with the next number.
    fn send_session(
        &mut self,
        now: u64,
        rules: &Rules<'_>,
        out: &mut Replies,
        msg_type: &[u8],
        write: impl FnOnce(&mut Writer<'_>),
    ) {
        self.send(now, rules, out, |envelope, buffer| {
            messages::session_message(msg_type, envelope, buffer, write)
        });
    }

    /// Sends a message with the next number.
    pub fn send(
        &mut self,
        now: u64,
        rules: &Rules<'_>,
        out: &mut Replies,
        write: impl FnOnce(&Envelope<'_>, &mut [u8]) -> messages::Written,
    ) {
        let envelope = self.envelope(now, self.next_out, rules);
        if out.push(|buffer| self.translate(write(&envelope, buffer)?, buffer)) {
            self.on_sent(now);
        }
    }

    /// The version in which to read these bytes. The first message sets it.
    pub(super) fn version_for(&mut self, bytes: &[u8]) -> FixVersion {
        if self.awaits_logon() {
            self.version = version_of(bytes).unwrap_or(FixVersion::Fix44);
        }
        self.version
    }

    /// Rewrites the message at the start of `buffer` in the client's version.
    pub(super) fn translate(&self, length: usize, buffer: &mut [u8]) -> messages::Written {
        if self.version == FixVersion::Fix44 {
            return Ok(length);
        }
        let message = buffer.get(..length).unwrap_or_default().to_vec();
        from_fix44(self.version, &message, buffer).map(<[u8]>::len)
    }

    /// Header of the message with this number.
    pub fn envelope<'a>(&'a self, now: u64, number: u64, rules: &Rules<'a>) -> Envelope<'a> {
        let client = self.comp_id();
        let venue_tags = self.venue_tags;
        Envelope { venue: rules.venue, client, number, now: rules.utc(now), venue_tags }
    }

    /// Number of the next message.
    pub fn next_out(&self) -> u64 {
        self.next_out
    }

    /// Records that a message with the next number was sent.
    pub fn on_sent(&mut self, now: u64) {
        self.next_out += 1;
        self.last_sent = now;
    }

    /// Whether the client is logged on and may send requests.
    pub fn is_live(&self) -> bool {
        self.state == State::Live
    }

    /// Whether no Logon has arrived yet.
    pub fn awaits_logon(&self) -> bool {
        matches!(self.state, State::AwaitLogon { .. })
    }

    /// Before the logon: its deadline, and whether the secret is being checked.
    pub(crate) fn as_pending_logon(&self) -> Option<(u64, bool)> {
        match self.state {
            State::AwaitLogon { deadline } => Some((deadline, false)),
            State::Checking { deadline, .. } => Some((deadline, true)),
            State::Live | State::Leaving { .. } => None,
        }
    }

    /// Whether reading is suspended until the logon is complete.
    pub(crate) fn is_checking(&self) -> bool {
        matches!(self.state, State::Checking { .. })
    }

    /// CompID of the client, as received.
    pub fn comp_id(&self) -> &[u8] {
        self.comp_id.get(..self.comp_id_len).unwrap_or(&[])
    }

    fn expected<'a>(&'a self, now: u64, rules: &Rules<'a>) -> Expected<'a> {
        Expected {
            client: self.comp_id(),
            venue: rules.venue,
            now: rules.utc(now),
            sending_time_tolerance_ns: rules.limits.sending_time_tolerance_ns,
            throttled: false,
            refuses_orders: false,
            acts_for_others: false,
        }
    }

    fn request_resend(&mut self, now: u64, rules: &Rules<'_>, out: &mut Replies) {
        if !std::mem::replace(&mut self.has_requested_resend, true) {
            let from = self.next_in;
            self.send_session(now, rules, out, msg_type::RESEND_REQUEST, |w| {
                session::resend_request(w, from, 0);
            });
        }
    }

    fn logout_for_low_seq_num(
        &mut self,
        now: u64,
        msg_seq_num: u64,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        let expected = self.next_in;
        let text = logout_text(LogoutReason::MsgSeqNumTooLow);
        self.send_session(now, rules, out, msg_type::LOGOUT, |w| {
            session::logout_with_numbers(w, text, expected, msg_seq_num);
        });
        SessionAction::Close
    }

    /// Sends a Reject. An error of the session itself also ends it. A Reject never gets a response.
    fn reject(
        &mut self,
        now: u64,
        msg_seq_num: u64,
        msg_type: &[u8],
        violation: Violation,
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        let is_reject = matches!(msg_type, msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT);
        if is_reject && violation.verdict == Verdict::SessionReject {
            return SessionAction::Nothing;
        }
        let tag = violation.tag.map(i64::from);
        self.send_session(now, rules, out, msg_type::REJECT, |w| {
            session::reject(w, msg_seq_num, ref_msg_type(msg_type), violation.reason, tag);
        });
        if violation.verdict == Verdict::Fatal {
            return self.logout_and_disconnect(now, b"see the Reject before this", rules, out);
        }
        SessionAction::Nothing
    }

    fn logout_and_disconnect(
        &mut self,
        now: u64,
        text: &[u8],
        rules: &Rules<'_>,
        out: &mut Replies,
    ) -> SessionAction {
        self.send_session(now, rules, out, msg_type::LOGOUT, |w| session::logout(w, text));
        SessionAction::Close
    }
}

/// MsgType (35) of the client, shortened for RefMsgType (372).
fn ref_msg_type(msg_type: &[u8]) -> &[u8] {
    msg_type.get(..msg_type.len().min(8)).unwrap_or(&[])
}

fn msg_seq_num_of(fields: &Fields<'_>) -> Option<u64> {
    fields.get(tag::MSG_SEQ_NUM).and_then(|value| parse_uint(value).ok())
}
