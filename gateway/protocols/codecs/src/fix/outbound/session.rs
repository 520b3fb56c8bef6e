//! Header and session messages of FIX 4.4 (vol. 2), for order entry and market data. Each function
//! writes the body, which follows the header. `engine/src/rules/session` and
//! `acceptors/src/fix_market_data/session.rs` decide which message is sent when.

use crate::fix::decimal::Printed;
use crate::fix::frame::Garbled;
use crate::fix::outbound::texts::reject_text;
use crate::fix::tables::tag;
use crate::fix::time::Precision;
use crate::fix::write::Writer;

/// SessionRejectReason (373) for which QuickFIX omits RefTagID (371): CompID, SendingTime, MsgType.
const WITHOUT_REF_TAG: [u8; 3] = [9, 10, 11];

/// CompID, SubID and LocationID of third parties: FIX 4.4 vol. 1, "Third party routing".
#[derive(Clone, Copy, Debug, Default)]
pub struct ThirdParties {
    /// Origin of the message.
    pub on_behalf_of: [[u8; 24]; 3],
    /// Destination of the message.
    pub deliver_to: [[u8; 24]; 3],
}

/// Header fields after MsgType (35).
#[derive(Clone, Copy, Debug)]
pub struct Header<'a> {
    /// Our CompID.
    pub venue: &'a [u8],
    /// The client's.
    pub client: &'a [u8],
    /// MsgSeqNum (34).
    pub number: u64,
    /// First SendingTime (52), nanoseconds UTC.
    pub time: u64,
    /// Time of a resend, which has PossDupFlag (43) and OrigSendingTime (122).
    pub resent_at: Option<u64>,
    /// PossResend (97).
    pub poss_resend: bool,
}

impl Header<'_> {
    /// In the order of their tags, as QuickFIX writes them.
    pub fn write(&self, w: &mut Writer<'_>, parties: Option<&ThirdParties>) {
        w.uint(tag::MSG_SEQ_NUM, self.number);
        if self.resent_at.is_some() {
            w.bool(tag::POSS_DUP_FLAG, true);
        }
        w.text(tag::SENDER_COMP_ID, self.venue);
        w.timestamp(tag::SENDING_TIME, self.resent_at.unwrap_or(self.time), Precision::Millis);
        w.text(tag::TARGET_COMP_ID, self.client);
        if self.poss_resend {
            w.bool(tag::POSS_RESEND, true);
        }
        if let Some(ThirdParties { on_behalf_of: [from, from_sub, _], .. }) = parties {
            w.padded(tag::ON_BEHALF_OF_COMP_ID, from);
            w.padded(tag::ON_BEHALF_OF_SUB_ID, from_sub);
        }
        if self.resent_at.is_some() {
            w.timestamp(tag::ORIG_SENDING_TIME, self.time, Precision::Millis);
        }
        if let Some(ThirdParties { on_behalf_of, deliver_to: [to, to_sub, to_location] }) = parties
        {
            w.padded(tag::DELIVER_TO_COMP_ID, to);
            w.padded(tag::DELIVER_TO_SUB_ID, to_sub);
            w.padded(tag::ON_BEHALF_OF_LOCATION_ID, &on_behalf_of[2]);
            w.padded(tag::DELIVER_TO_LOCATION_ID, to_location);
        }
    }
}

/// Logon (A).
pub fn logon(w: &mut Writer<'_>, heartbeat_s: u32, reset: bool) {
    w.uint(tag::ENCRYPT_METHOD, 0);
    w.uint(tag::HEART_BT_INT, heartbeat_s.into());
    if reset {
        w.bool(tag::RESET_SEQ_NUM_FLAG, true);
    }
}

/// Heartbeat (0); `test_req_id` is empty unless it is the response to a TestRequest.
pub fn heartbeat(w: &mut Writer<'_>, test_req_id: &[u8]) {
    w.text(tag::TEST_REQ_ID, test_req_id);
}

/// TestRequest (1).
pub fn test_request(w: &mut Writer<'_>, test_req_id: u64) {
    w.uint(tag::TEST_REQ_ID, test_req_id);
}

/// ResendRequest (2) from `begin` to `end`; 0: up to the newest.
pub fn resend_request(w: &mut Writer<'_>, begin: u64, end: u64) {
    w.uint(tag::BEGIN_SEQ_NO, begin);
    w.uint(tag::END_SEQ_NO, end);
}

/// Reject (3).
pub fn reject(
    w: &mut Writer<'_>,
    ref_seq_num: u64,
    ref_msg_type: &[u8],
    reason: u8,
    ref_tag: Option<i64>,
) {
    w.uint(tag::REF_SEQ_NUM, ref_seq_num);
    w.text(tag::TEXT, reject_text(reason));
    if let Some(ref_tag) = ref_tag
        && !WITHOUT_REF_TAG.contains(&reason)
    {
        w.int(tag::REF_TAG_ID, ref_tag);
    }
    w.text(tag::REF_MSG_TYPE, ref_msg_type);
    w.uint(tag::SESSION_REJECT_REASON, reason.into());
}

/// SequenceReset (4), a gap fill: the next message has the number `next`.
pub fn gap_fill(w: &mut Writer<'_>, next: u64) {
    w.uint(tag::NEW_SEQ_NO, next);
    w.bool(tag::GAP_FILL_FLAG, true);
}

/// Logout (5).
pub fn logout(w: &mut Writer<'_>, text: &[u8]) {
    w.text(tag::TEXT, text);
}

/// Logout (5) in response to the client's. It has a text only after a garbled message.
pub fn logout_response(w: &mut Writer<'_>, garbled: Option<Garbled>) {
    if let Some(why) = garbled {
        logout_joined(
            w,
            &[super::texts::GARBLED, why.text().as_bytes(), b": messages were skipped"],
        );
    }
}

/// Logout (5) for a wrong sequence number: `text`, the expected number, ` but received `, the
/// received one. FIX engines search for these words.
pub fn logout_with_numbers(w: &mut Writer<'_>, text: &[u8], expected: u64, received: u64) {
    let expected = Printed::uint(expected);
    let received = Printed::uint(received);
    logout_joined(w, &[text, expected.as_bytes(), b" but received ", received.as_bytes()]);
}

/// Logout (5) with a text of several parts.
pub(crate) fn logout_joined(w: &mut Writer<'_>, parts: &[&[u8]]) {
    let mut joined = [0; 120];
    let length = join(&mut joined, parts);
    w.text(tag::TEXT, joined.get(..length).unwrap_or(&[]));
}

/// BusinessMessageReject (j).
pub fn business_reject(
    w: &mut Writer<'_>,
    ref_seq_num: u64,
    ref_msg_type: &[u8],
    ref_id: &[u8],
    reason: u64,
    text: &[u8],
) {
    w.uint(tag::REF_SEQ_NUM, ref_seq_num);
    w.text(tag::TEXT, text);
    w.text(tag::REF_MSG_TYPE, ref_msg_type);
    w.text(tag::BUSINESS_REJECT_REF_ID, ref_id);
    w.uint(tag::BUSINESS_REJECT_REASON, reason);
}

/// Joins the parts in `buffer`; what has no room is left out. Returns the length.
pub fn join(out: &mut [u8], parts: &[&[u8]]) -> usize {
    let mut length = 0;
    for part in parts {
        if let Some(place) = out.get_mut(length..length + part.len()) {
            place.copy_from_slice(part);
            length += part.len();
        }
    }
    length
}
