//! A connection's first message, from its arrival until it is offered to the log.
//!
//! `auth/` checks the secret in between. Next: `timers.rs`, when the log has accepted the logon.

use super::{Connection, Outcome, Rate, Rejection, Shared, State};
use crate::admission::Shown;
use crate::auth::Complaint;
use crate::auth::logon::proof_of;
use crate::auth::{Credentials, Proof, RejectedLogon, SIGNED_BYTES_MAX};
use crate::command_ring::Ring;
use crate::limits::ConnectionLimits;
use crate::reference::Access;
use codecs::fix::inbound::{TAG_VENUE_TAGS, msg_type_of};
use codecs::fix::outbound::texts::reject_text;
use codecs::fix::tables::{msg_type, tag};
use codecs::sbe;
use codecs::sbe::inbound::Entering;
use sbe_schemas::header::{Message, fill_text, header};
use sbe_schemas::types::{DisconnectReason, EstablishRejectReason, NegotiateRejectReason};
use sbe_schemas::{journal as j, order_entry as oe};

impl Connection {
    /// Handles the first message of a binary client, which must be a Negotiate or an Establish.
    pub(super) fn on_first_sbe_message(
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

    /// Stores the client's CompID. An unknown one is handled like a wrong secret, so that a client
    /// cannot tell them apart.
    fn set_comp_id(&mut self, comp_id: [u8; 24], shared: &Shared<'_>) {
        self.comp_id = comp_id;
        self.comp_id_len = sbe_schemas::header::text(&comp_id).len();
        self.acts_for_others = shared.acting.contains(&comp_id);
        self.head.session.set(shared.directory.session(&comp_id).unwrap_or(0));
    }

    /// Handles the first message of a FIX client, which must be a Logon.
    pub(super) fn on_first_fix_message(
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
            self.complaint = Some(Complaint::Logon(RejectedLogon { comp_id: padded, reason, tag }));
        }
        self.logon = Some(shared.slot.clone());
        self.state = State::Checking { deadline };
        Outcome::Check
    }

    pub(super) fn reject_first_message(
        &mut self,
        comp_id: [u8; 24],
        reason: &'static str,
        tag: Option<i32>,
    ) -> Outcome {
        self.complaint = Some(Complaint::Logon(RejectedLogon { comp_id, reason, tag }));
        Outcome::Close(DisconnectReason::BadFirstMessage)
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

    /// For a connection that has not logged on and has nothing on the way into the log: its
    /// deadline, and what it has shown.
    pub(crate) fn as_pending_logon(&self) -> Option<(u64, Shown)> {
        match self.state {
            State::AwaitLogon { deadline, is_known: false } => Some((deadline, Shown::Nothing)),
            State::AwaitLogon { deadline, is_known: true } => Some((deadline, Shown::RightSecret)),
            State::Checking { deadline } => Some((deadline, Shown::Secret)),
            State::Entering | State::Live(_) | State::Closed => None,
        }
    }

    /// Whether the logon awaits its response. Until then nothing is read.
    pub(crate) fn waits_for_response(&self) -> bool {
        matches!(self.state, State::Checking { .. } | State::Entering)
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

fn is_printable(value: &[u8]) -> bool {
    value.iter().all(u8::is_ascii_graphic)
}
