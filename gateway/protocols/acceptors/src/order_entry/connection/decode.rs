//! Frames a connection's bytes, applies its rate limits, and turns each message into a command.
//!
//! The first message goes to `logon.rs`. Next: `intake.rs`.

use super::{Connection, Outcome, Rate, Shared, State, WireProtocol};
use crate::auth::Complaint;
use crate::command_ring::Ring;
use crate::message_log::is_reject;
use codecs::fix::frame::{self, Frame, Garbled};
use codecs::fix::inbound::shapes::can_have_shape;
use codecs::fix::inbound::{self, msg_type_of};
use codecs::fix::tables::msg_type;
use codecs::fix::versions::{FixVersion, version_of};
use codecs::sbe;
use engine::state::request_kind::only_removes;
use sbe_schemas::header::Message;
use sbe_schemas::journal::WebNotice;
use sbe_schemas::types::DisconnectReason;

impl Connection {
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
    pub(in crate::order_entry) fn decode(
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
                State::Live(_) if rest.is_empty() => return (consumed, Outcome::NeedsBytes),
                State::Live(_) => {}
            }
            match self.next_frame(rest, shared.limits.message_bytes_max) {
                Frame::Incomplete { .. } => return (consumed, Outcome::NeedsBytes),
                Frame::Lost { .. } => {
                    return (consumed, Outcome::Close(DisconnectReason::FramingLost));
                }
                Frame::Garbled { skip, why } => {
                    consumed += skip;
                    self.garbage_bytes += skip;
                    let awaits_logon = matches!(self.state, State::AwaitLogon { .. });
                    if awaits_logon {
                        return (
                            consumed,
                            self.reject_first_message([0; 24], "no FIX message", None),
                        );
                    }
                    self.on_garbled(why);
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

    #[cold]
    fn on_garbled(&mut self, why: Garbled) {
        if self.garbled.is_none() {
            self.garbled = Some(why);
            self.complaint = Some(Complaint::Garbled { comp_id: self.comp_id, why });
        }
    }

    /// The messages at the start of `bytes` that can only take orders or quotes out of the market.
    /// If no other whole message follows them, that is all of `bytes`.
    pub(in crate::order_entry) fn leading_cancels<'b>(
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
            let is_taken = ring.offer(shared.slot.bytes());
            // A web gateway's notice belongs to a request. Counted, it would make the hard rate
            // delay all of its clients before the soft rate has rejected any.
            if self.acts_for_others && is_taken && WebNotice::decode(shared.slot.bytes()).is_ok() {
                self.hard_rate.give_back(1);
            }
            return is_taken;
        };

        // A message of a learned shape is decoded straight into the batch or the ring.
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
    pub(super) fn decode_command(
        &self,
        now: u64,
        body: &[u8],
        rate: Rate,
        shared: &mut Shared<'_>,
    ) {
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
}
