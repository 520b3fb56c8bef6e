//! Status requests (H, AF), the mass cancel (q), and questions about instruments (x, c, e, g).

use super::attributes::side;
use super::reader::{Reader, objection};
use super::{Request, Violation, code, parties};
use crate::command_slot::Slot;
use crate::directory::Directory;
use crate::fix::fields::Fields;
use crate::fix::outbound::description::TAG_INSTRUMENT_DETAILS;
use crate::fix::tables::{msg_type, tag};
use FieldFault::{Missing, UnsupportedValue};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{FieldFault, MassActionScopeCode, MassActionType, RequestKind};

/// TradingSessionID (336) "day" of FIX 5.0: every instrument.
pub const DAY_SESSION: &[u8] = b"1";
/// Scope of a mass cancel: 1 session, 2 user, 3 account, 4 firm. A tag of the venue's own.
pub const TAG_MASS_CANCEL_SCOPE: u16 = 5020;
/// Account for scope 3; absent: the session's own. A tag of the venue's own, because FIX 4.4 has no
/// Account (1) in a mass cancel.
pub const TAG_MASS_CANCEL_ACCOUNT: u16 = 5021;

pub(super) fn order_status(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let mut r = Reader::new(m.fields);
    let mut symbol = [0; 16];
    let instrument =
        r.instrument_of_order(m.directory, &mut symbol).ok_or(objection(tag::SYMBOL, Missing))?;
    slot.set(&j::OrderStatusRequest {
        head: *m.head,
        cl_ord_id: r.text(tag::CL_ORD_ID),
        order_id: r.id(tag::ORDER_ID).into(),
        instrument: instrument.into(),
        side: side(r.get(tag::SIDE)),
        symbol,
        ord_status_req_id: r.text(tag::ORD_STATUS_REQ_ID),
    });
    r.finish_or_reject(m.kind)
}

pub(super) fn mass_status(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let r = &mut Reader::new(m.fields);
    let instrument = scope(r, m.directory, tag::MASS_STATUS_REQ_TYPE, b"1", &[b"7", b"8"]).into();
    slot.set(&j::OrderMassStatusRequest {
        head: *m.head,
        mass_status_req_id: r.text(tag::MASS_STATUS_REQ_ID),
        instrument,
    });
    let filter =
        j::RequestDetails { account: parties::account(r), side: side_filter(r), ..Message::ZERO };
    if r.peek(tag::MASS_STATUS_REQ_TYPE) == Some(b"8") && filter.account == [0; 16] {
        r.object(tag::ACCOUNT, Missing);
    }
    if filter != Message::ZERO {
        slot.extend(&filter);
    }
    r.finish_or_reject(m.kind)
}

/// A filter that cannot be read rejects the request, because ignoring it would cancel more than
/// was meant.
pub(super) fn mass_cancel(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let r = &mut Reader::new(m.fields);
    let owner = r.get(TAG_MASS_CANCEL_SCOPE).map_or(1, |scope| code(Some(scope)));
    if !(1..=4).contains(&owner) {
        r.object(TAG_MASS_CANCEL_SCOPE, UnsupportedValue);
    }
    if owner != 3 && r.peek(TAG_MASS_CANCEL_ACCOUNT).is_some() {
        r.object(TAG_MASS_CANCEL_ACCOUNT, FieldFault::Conflict);
    }
    slot.set(&j::MassAction {
        head: *m.head,
        cl_ord_id: r.text(tag::CL_ORD_ID),
        account: r.text(TAG_MASS_CANCEL_ACCOUNT),
        instrument: scope(r, m.directory, tag::MASS_CANCEL_REQUEST_TYPE, b"1", &[b"7"]).into(),
        side: side_filter(r),
        action: MassActionType::Cancel.into(),
        scope: MassActionScopeCode(owner),
        ..j::MassAction::ZERO // Target and firm 0: the client's own.
    });
    r.finish_or_reject(m.kind)
}

/// Only snapshots: subscriptions are served by the market data port.
pub(super) fn instruments(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let r = &mut Reader::new(m.fields);
    let name = [tag::SYMBOL, tag::SECURITY_ID, tag::TRADING_SESSION_ID]
        .into_iter()
        .find_map(|tag| r.peek(tag));
    let (kind, id_tag, supported): (_, _, &[&[u8]]) = match m.kind {
        msg_type::SECURITY_LIST_REQUEST => {
            (RequestKind::Plain, tag::SECURITY_REQ_ID, &[b"0", b"4"])
        }
        msg_type::SECURITY_DEFINITION_REQUEST => {
            (RequestKind::SecurityDefinition, tag::SECURITY_REQ_ID, &[b"0", b"1", b"3"])
        }
        msg_type::SECURITY_STATUS_REQUEST => {
            (RequestKind::SecurityStatus, tag::SECURITY_STATUS_REQ_ID, &[])
        }
        _ => (RequestKind::TradingSessionStatus, tag::TRAD_SES_REQ_ID, &[]),
    };
    for tag in [tag::SECURITY_LIST_REQUEST_TYPE, tag::SECURITY_REQUEST_TYPE] {
        if r.get(tag).is_some_and(|value| !supported.contains(&value)) {
            r.object(tag, UnsupportedValue);
        }
    }
    let instrument = match kind {
        // Each instrument is a trading session of its own.
        RequestKind::TradingSessionStatus => r
            .get(tag::TRADING_SESSION_ID)
            .filter(|id| *id != DAY_SESSION)
            .map(|id| match m.directory.instrument(id) {
                0 => u32::MAX,
                known => known,
            }),
        _ => r
            .instrument_filter(m.directory)
            .filter(|_| r.peek(tag::SECURITY_LIST_REQUEST_TYPE) != Some(b"4")),
    };
    let details = r.get(TAG_INSTRUMENT_DETAILS);
    if details.is_some_and(|value| value != b"Y" && value != b"N") {
        r.object(TAG_INSTRUMENT_DETAILS, UnsupportedValue);
    }
    slot.set(&j::InstrumentListRequest {
        head: *m.head,
        request_id: 0.into(),
        instrument: instrument.unwrap_or(0).into(),
    });
    slot.extend(&j::RequestDetails {
        kind: kind.into(),
        request_type: (details == Some(b"Y")).into(),
        request_id: r.text(id_tag),
        name: name.and_then(fill_text).unwrap_or([0; 36]),
        ..Message::ZERO
    });
    r.finish_or_reject(m.kind)
}

/// The instrument if the type of the request is `one`; 0 if it is among `all`.
fn scope(
    r: &mut Reader<Fields<'_>>,
    directory: &Directory,
    type_tag: u16,
    one: &[u8],
    all: &[&[u8]],
) -> u32 {
    let kind = r.get(type_tag).unwrap_or_default();
    let instrument = r.instrument_filter(directory);
    match instrument {
        Some(instrument) if kind == one => return instrument,
        None if kind == one => r.object(tag::SYMBOL, Missing),
        _ if all.contains(&kind) => {}
        _ => r.object(type_tag, UnsupportedValue),
    }
    0
}

/// Side (54); 0: both.
pub(super) fn side_filter(r: &mut Reader<Fields<'_>>) -> u8 {
    let side = r.get(tag::SIDE).map_or(0, |side| code(Some(side)));
    if side > 2 {
        r.object(tag::SIDE, UnsupportedValue);
    }
    side
}
