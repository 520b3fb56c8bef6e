//! SBE frames with a length of two bytes, as docs/wire/sbe.md describes them.

use crate::proxy::rejects::Reason;
use crate::values::Decimal;
use crate::venue::MEMBER_SECRET;
use crate::wire::order_kind::SbeTerms;
use crate::wire::{Kind, Message, OrderKind};
use hmac::{Hmac, KeyInit, Mac};
use sbe_schemas::header::{Message as Template, MessageHeader, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    EstablishRejectReason, NegotiateRejectReason, OrdType, ReportHead, RequestHead, Side,
};
use sbe_schemas::units::NS_PER_S;
use sha2::Sha256;
use std::mem::offset_of;
use std::time::Duration;
use sys::threads::clock::utc_now_ns;
use zerocopy::{FromBytes, IntoBytes};

const ENCODING: [u8; 2] = 0xEB50_u16.to_le_bytes();
const FRAME_HEADER_BYTES: usize = 4;
const HEADERS_BYTES: usize = FRAME_HEADER_BYTES + size_of::<MessageHeader>();
const SIGNATURE_BYTES: usize = 64;
/// `timestamp_tolerance_s` of the demo venue.
const TIMESTAMP_TOLERANCE_NS: u64 = 10 * NS_PER_S;

pub(super) fn frame_length(bytes: &[u8]) -> Option<usize> {
    let [low, high, encoding @ ..] = *bytes.first_chunk::<FRAME_HEADER_BYTES>()?;
    let length = usize::from(u16::from_le_bytes([low, high]));
    if encoding != ENCODING || length < HEADERS_BYTES {
        return Some(bytes.len());
    }
    (length <= bytes.len()).then_some(length)
}

pub(super) fn read(frame: &[u8]) -> Option<Message> {
    let bytes = frame.get(FRAME_HEADER_BYTES..)?;
    if frame[2..4] != ENCODING {
        return None;
    }
    let (mut header, block) = MessageHeader::read_from_prefix(bytes).ok()?;
    let template = header.template_id.get();
    if template < oe::ExecutionReportNew::TEMPLATE_ID {
        let mut message = read_session(bytes).or_else(|| read_request(bytes)).unwrap_or_default();
        if template >= oe::NewOrder::TEMPLATE_ID {
            let head = RequestHead::read_from_prefix(block).ok();
            message.seq = head.map(|(head, _)| head.msg_seq_num.get());
        }
        return Some(Message { text: describe(bytes)?, ..message });
    }
    // The generated types of reports begin after the head.
    let (head, body) = ReportHead::read_from_prefix(block).ok()?;
    header.block_length = header.block_length.get().checked_sub(size_of_val(&head) as u16)?.into();
    let bytes = [header.as_bytes(), body].concat();
    let seq = head.msg_seq_num.get();
    let text = format!("{} msgSeqNum={seq} time={}", describe(&bytes)?, head.time.get());
    Some(Message { text, seq: Some(seq), ..read_report(&bytes).unwrap_or_default() })
}

fn get<M: Template>(bytes: &[u8]) -> Option<&M> {
    M::decode(bytes).ok().map(|(message, ..)| message)
}

fn name(field: &[u8]) -> Option<String> {
    Some(String::from_utf8_lossy(text(field)).into_owned()).filter(|name| !name.is_empty())
}

fn read_session(bytes: &[u8]) -> Option<Message> {
    // Version 0 only asks who leads, and the leader's response is a reject.
    let is_search = get::<oe::Negotiate>(bytes).is_some_and(|m| m.version_id.get() == 0)
        || get::<oe::NegotiateReject>(bytes).is_some_and(|m| m.version_id.get() == 0);
    let kind = match MessageHeader::ref_from_prefix(bytes).ok()?.0.template_id.get() {
        _ if is_search => Kind::Negotiate,
        oe::Negotiate::TEMPLATE_ID | oe::NegotiateResponse::TEMPLATE_ID => Kind::Negotiate,
        oe::Establish::TEMPLATE_ID | oe::EstablishAck::TEMPLATE_ID => Kind::Logon,
        oe::NegotiateReject::TEMPLATE_ID
        | oe::EstablishReject::TEMPLATE_ID
        | oe::RetransmitReject::TEMPLATE_ID => Kind::SessionReject,
        _ if get::<oe::Sequence>(bytes).is_some_and(|m| m.lapsed.0 != 0) => Kind::TestRequest,
        oe::Sequence::TEMPLATE_ID => Kind::Heartbeat,
        oe::RetransmitRequest::TEMPLATE_ID => Kind::ResendRequest,
        oe::Terminate::TEMPLATE_ID => Kind::Logout,
        template if template < oe::NewOrder::TEMPLATE_ID => Kind::SequenceReset,
        _ => return None,
    };
    let session = (get::<oe::Negotiate>(bytes).map(|m| &m.session))
        .or_else(|| get::<oe::Establish>(bytes).map(|m| &m.session));
    let comp_id = session.and_then(|session| name(session));
    let is_reset = kind == Kind::Negotiate && !is_search;
    let keepalive_ms = get::<oe::Establish>(bytes).map(|m| m.keepalive_ms.get().into());
    let heartbeat_interval = keepalive_ms.map(Duration::from_millis);
    let next_seq = (get::<oe::EstablishAck>(bytes).map(|m| m.next_seq_no.get()))
        .or_else(|| get::<oe::Sequence>(bytes).map(|m| m.next_seq_no.get()));
    Some(Message { kind, comp_id, is_reset, heartbeat_interval, next_seq, ..Message::default() })
}

fn read_request(bytes: &[u8]) -> Option<Message> {
    macro_rules! about {
        ($kind:ident, $m:ident) => {
            Message {
                kind: Kind::$kind,
                instrument: Some($m.instrument.get().to_string()),
                is_buy: Some($m.side.known() == Some(Side::Buy)),
                ..Message::default()
            }
        };
    }
    macro_rules! with_terms {
        ($kind:ident, $m:ident) => {
            Message {
                quantity: Some($m.order_qty.into()),
                price: $m.price.get().map(Decimal),
                ..about!($kind, $m)
            }
        };
    }
    if let Some(m) = get::<oe::NewOrder>(bytes) {
        let cl_ord_id = name(&m.cl_ord_id);
        let accounts = Vec::from_iter(name(&m.account));
        let order_kinds = OrderKind::all_of_sbe(&SbeTerms {
            ord_type: m.ord_type.known(),
            time_in_force: m.time_in_force.known(),
            conditions: m.conditions,
            has_min_qty: m.min_qty.get().is_some(),
            has_display_qty: m.display_qty.get().is_some(),
        });
        return Some(Message { cl_ord_id, accounts, order_kinds, ..with_terms!(NewOrder, m) });
    }
    let (header, block) = MessageHeader::ref_from_prefix(bytes).ok()?;
    if header.template_id.get() == oe::MassQuote::TEMPLATE_ID {
        let (m, _) = oe::MassQuote::ref_from_prefix(block).ok()?;
        return Some(Message { accounts: Vec::from_iter(name(&m.account)), ..Message::default() });
    }
    if let Some(m) = get::<oe::NewOrderShort>(bytes) {
        let cl_ord_id = Some(m.cl_ord_id.get().to_string());
        let order_kinds = OrderKind::all_of_sbe(&SbeTerms {
            ord_type: Some(m.price.get().map_or(OrdType::Market, |_| OrdType::Limit)),
            time_in_force: m.time_in_force.known(),
            conditions: m.conditions,
            has_min_qty: false,
            has_display_qty: false,
        });
        return Some(Message { cl_ord_id, order_kinds, ..with_terms!(NewOrder, m) });
    }
    let (message, cl_ord_id, original, order_id) = match get::<oe::CancelReplace>(bytes) {
        Some(m) => (with_terms!(Replace, m), &m.cl_ord_id, &m.orig_cl_ord_id, m.order_id),
        None => {
            let m = get::<oe::Cancel>(bytes)?;
            (about!(Cancel, m), &m.cl_ord_id, &m.orig_cl_ord_id, m.order_id)
        }
    };
    let order_id = Some(order_id.get()).filter(|id| *id != 0);
    Some(Message {
        cl_ord_id: name(cl_ord_id),
        orig_cl_ord_id: name(original),
        order_id,
        ..message
    })
}

fn read_report(bytes: &[u8]) -> Option<Message> {
    macro_rules! first_of {
        ($($template:ident => $kind:ident $(, $id:ident)*;)*) => {
            None$(.or_else(|| get::<oe::$template>(bytes).map(|m| Message {
                kind: Kind::$kind,
                cl_ord_id: name(&m.cl_ord_id),
                $($id: Some(m.$id.get()),)*
                ..Message::default()
            })))*
        };
    }
    let reject = || Message { kind: Kind::SessionReject, ..Message::default() };
    let message = get::<oe::BusinessReject>(bytes).map(|_| reject()).or(first_of! {
        ExecutionReportNew => Accepted, order_id;
        ExecutionReportTrade => Trade, order_id, trade_id;
        ExecutionReportReplaced => Replaced, order_id;
        ExecutionReportCanceled => Canceled, order_id;
        ExecutionReportExpired => Expired, order_id;
        ExecutionReportRejected => Rejected;
        CancelReject => CancelReject, order_id;
        ExecutionReportTradeBust => Bust, order_id, trade_id;
        ExecutionReportRestated => Other, order_id;
    })?;
    let last = (get::<oe::ExecutionReportTrade>(bytes).map(|m| (m.last_qty, m.last_px)))
        .or_else(|| get::<oe::ExecutionReportTradeBust>(bytes).map(|m| (m.last_qty, m.last_px)));
    let last_qty = last.map(|(quantity, _)| quantity.into());
    let last_px = last.map(|(_, price)| price.into());
    Some(Message { last_qty, last_px, ..message })
}

/// The message as text, up to its signature.
fn describe(bytes: &[u8]) -> Option<String> {
    let mut text = String::new();
    oe::describe(bytes, &mut text).ok()?;
    text.truncate(text.find(" signature=").unwrap_or(text.len()));
    Some(text)
}

/// Signs a Negotiate or Establish with the key that every member has.
pub(crate) fn sign(frame: &mut [u8]) {
    let bytes = frame.get_mut(FRAME_HEADER_BYTES..).unwrap_or_default();
    let block_bytes = (get::<oe::Negotiate>(bytes).map(size_of_val))
        .or_else(|| get::<oe::Establish>(bytes).map(size_of_val));
    let Some(end) = block_bytes.map(|block| size_of::<MessageHeader>() + block) else { return };
    let (signed, signature) = bytes[..end].split_at_mut(end - SIGNATURE_BYTES);
    let mac = Hmac::<Sha256>::new_from_slice(MEMBER_SECRET.as_bytes()).expect("any length");
    signature.fill(0);
    signature[..32].copy_from_slice(&mac.chain_update(signed).finalize().into_bytes());
}

/// The venue's response to a Negotiate or Establish whose timestamp is not the host's time.
pub(crate) fn reject_time(frame: &[u8]) -> Option<Vec<u8>> {
    let bytes = frame.get(FRAME_HEADER_BYTES..)?;
    let is_wrong = |time_ns: u64| time_ns.abs_diff(utc_now_ns()) > TIMESTAMP_TOLERANCE_NS;
    if let Some(m) = get::<oe::Negotiate>(bytes).filter(|m| is_wrong(m.timestamp.get())) {
        return Some(framed(&oe::NegotiateReject {
            version_id: m.version_id,
            request_timestamp: m.timestamp,
            reason: NegotiateRejectReason::Timestamp.into(),
            ..Template::ZERO
        }));
    }
    let m = get::<oe::Establish>(bytes).filter(|m| is_wrong(m.timestamp.get()))?;
    Some(framed(&oe::EstablishReject {
        version_id: m.version_id,
        request_timestamp: m.timestamp,
        reason: EstablishRejectReason::Timestamp.into(),
    }))
}

pub(super) fn reverse_side(frame: &mut [u8]) {
    let at = match frame.get(FRAME_HEADER_BYTES..).and_then(get::<oe::Cancel>) {
        Some(_) => offset_of!(oe::Cancel, side),
        None => offset_of!(oe::CancelReplace, side),
    };
    if let Some(side) = frame.get_mut(HEADERS_BYTES + at) {
        *side = if *side == Side::Buy.code() { Side::Sell } else { Side::Buy }.code();
    }
}

/// Gives an order or a replace a side that the schema does not have.
pub(super) fn invalidate_side(frame: &mut [u8]) {
    let at = match frame.get(FRAME_HEADER_BYTES..).unwrap_or_default() {
        bytes if get::<oe::NewOrder>(bytes).is_some() => offset_of!(oe::NewOrder, side),
        bytes if get::<oe::NewOrderShort>(bytes).is_some() => offset_of!(oe::NewOrderShort, side),
        _ => offset_of!(oe::CancelReplace, side),
    };
    if let Some(side) = frame.get_mut(HEADERS_BYTES + at) {
        *side = 0;
    }
}

pub(super) fn set_reason(frame: &mut [u8], reason: Reason) {
    let at = match reason {
        Reason::Order(_) => offset_of!(oe::ExecutionReportRejected, reason),
        Reason::Cancel(_) => offset_of!(oe::CancelReject, reason),
    };
    if let Some(code) = frame.get_mut(HEADERS_BYTES + size_of::<ReportHead>() + at) {
        *code = reason.code();
    }
}

/// A Sequence message: the sender's next number.
pub(crate) fn sequence(next_seq: u64) -> Vec<u8> {
    framed(&oe::Sequence { next_seq_no: next_seq.into(), ..oe::Sequence::ZERO })
}

fn framed<M: Template>(message: &M) -> Vec<u8> {
    let mut frame = vec![0; HEADERS_BYTES + size_of::<M>()];
    let length = (frame.len() as u16).to_le_bytes();
    frame[..FRAME_HEADER_BYTES].copy_from_slice(&[length, ENCODING].concat());
    message.encode(&mut frame[FRAME_HEADER_BYTES..]).expect("the frame has its size");
    frame
}

/// Changes the encoding type of the frame header.
pub(crate) fn garble(frame: &mut [u8]) {
    if let [_, _, encoding, ..] = frame {
        *encoding ^= 0xFF;
    }
}
