//! NewOrderSingle (D), OrderCancelRequest (F) and OrderCancelReplaceRequest (G).
//!
//! A field that the venue cannot follow becomes an *objection* in the command's extension. The
//! engine then rejects the request with 35=8 or 35=9, which reach the client's application.

use super::attributes::{Further, read_further, read_usual, side};
use super::reader::{Reader, objection};
use super::{Request, TAG_CONTINGENCY_TYPE, Violation, annotations};
use crate::command_slot::Slot;
use crate::fix::dictionary::treatment::HARMLESS_IN_CANCEL;
use crate::fix::fields::Fields;
use crate::fix::outbound::texts::CONDITIONALLY_REQUIRED;
use crate::fix::tables::{msg_type, tag};
use engine::log::command::TAG_CANCEL_RESTRICTIONS;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Boolean, Conditions, Decimal8, Decimal8Null, FieldFault, Objection, Verdict,
};

pub(super) fn new_order(request: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let reader = &mut Reader::new(request.fields);
    let order = slot.begin(request.head);
    if read_usual(reader, request.directory, false, order) {
        return Ok(());
    }
    let Further { details, .. } = read_single(reader, request, order);
    extend(request, &details, slot)
}

pub(super) fn cancel_order(request: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let mut reader = Reader::ignoring(request.fields, &HARMLESS_IN_CANCEL);
    let cancel: &mut j::CancelOrder = slot.begin(request.head);
    reader.copy(tag::CL_ORD_ID, &mut cancel.cl_ord_id);
    reader.copy(tag::ORIG_CL_ORD_ID, &mut cancel.orig_cl_ord_id);
    cancel.order_id = reader.id(tag::ORDER_ID).into();
    cancel.instrument = reader
        .instrument_of_order(request.directory, &mut [0; 16])
        .ok_or(objection(tag::SYMBOL, FieldFault::Missing))?
        .into();
    cancel.side = side(reader.get(tag::SIDE));
    if reader.is_done() {
        return Ok(());
    }
    let terms = cancel_terms(&mut reader);
    let objection = reader.finish(msg_type::ORDER_CANCEL_REQUEST).unwrap_or(Objection::ZERO);
    extend(request, &j::OrderDetails { objection, ..Message::ZERO }, slot)?;
    if let Some(terms) = &terms {
        slot.extend(terms);
    }
    Ok(())
}

fn cancel_terms(reader: &mut Reader<Fields<'_>>) -> Option<j::CancelTerms> {
    let restriction = reader.get(TAG_CANCEL_RESTRICTIONS)?;
    let has_traded = match restriction {
        b"1" => Boolean::False,
        b"2" => Boolean::True,
        _ => {
            reader.object(TAG_CANCEL_RESTRICTIONS, FieldFault::UnsupportedValue);
            return None;
        }
    };
    Some(j::CancelTerms { has_traded: has_traded.into() })
}

pub(super) fn replace_order(request: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let reader = &mut Reader::new(request.fields);
    let mut order = j::NewOrder::ZERO;
    let replace: &mut j::ReplaceOrder = slot.begin(request.head);
    reader.copy(tag::ORIG_CL_ORD_ID, &mut replace.orig_cl_ord_id);
    replace.order_id = reader.id(tag::ORDER_ID).into();
    let further = (!read_usual(reader, request.directory, true, &mut order))
        .then(|| read_single(reader, request, &mut order));
    replace.cl_ord_id = order.cl_ord_id;
    replace.instrument = order.instrument;
    if order.instrument.get() == 0 {
        replace.instrument = request.directory.former_symbols.instrument(order.symbol).into();
    }
    replace.side = order.side;
    replace.ord_type = order.ord_type;
    replace.time_in_force = order.time_in_force;
    replace.price = order.price;
    replace.order_qty = order.order_qty;
    replace.display_qty = order.display_qty;
    replace.stop_px =
        if order.conditions.has(Conditions::TRAILING) { Decimal8Null::NULL } else { order.stop_px };
    if further.is_some() || order.account != [0; 16] || order.capacity != 0 {
        slot.extend(&terms_of(
            &order,
            further.as_ref().map_or(Conditions::EMPTY, |further| further.stated),
        ));
    }
    let Some(Further { mut details, .. }) = further else { return Ok(()) };
    if order.conditions.has(Conditions::BY_AMOUNT) {
        details.objection = objection(tag::CASH_ORDER_QTY, FieldFault::Unsupported);
    }
    extend(request, &details, slot)
}

/// The further attributes of an order that is not part of a NewOrderList.
fn read_single(
    reader: &mut Reader<Fields<'_>>,
    request: &Request<'_>,
    order: &mut j::NewOrder,
) -> Further {
    if reader.get(TAG_CONTINGENCY_TYPE).is_some() {
        reader.object(TAG_CONTINGENCY_TYPE, FieldFault::Unsupported);
    }
    read_further(reader, request.directory, order)
}

fn terms_of(order: &j::NewOrder, stated: Conditions) -> j::ReplaceTerms {
    let offset = order.stop_px.get().filter(|_| order.conditions.has(Conditions::TRAILING));
    j::ReplaceTerms {
        account: order.account,
        capacity: order.capacity,
        firm: order.party_firm,
        user: order.party_user,
        stated,
        conditions: order.conditions,
        self_trade: order.self_trade,
        expire_time: order.expire_time,
        min_qty: Decimal8::new(order.min_qty.get().unwrap_or(0)),
        trailing_offset: Decimal8::new(offset.unwrap_or(0)),
    }
}

/// Adds the details to the command. An error: the message is not well-formed.
fn extend(
    request: &Request<'_>,
    details: &j::OrderDetails,
    slot: &mut Slot,
) -> Result<(), Violation> {
    let details = &mut { *details };
    let is_cancel = request.kind == msg_type::ORDER_CANCEL_REQUEST;
    let annotation = if is_cancel { None } else { annotations::read(request, 0, details) };
    match (details.objection.tag.get(), details.objection.fault.known()) {
        (tag::SYMBOL, Some(FieldFault::Missing)) => return Err(details.objection.into()),
        (tag::ORDER_QTY, Some(FieldFault::Missing)) => {
            return Err(Violation {
                verdict: Verdict::BusinessReject,
                reason: CONDITIONALLY_REQUIRED,
                tag: Some(tag::ORDER_QTY.into()),
            });
        }
        _ => {}
    }
    if *details != Message::ZERO || annotation.is_some() {
        slot.extend(details);
    }
    if let Some(annotation) = &annotation {
        slot.extend(annotation);
    }
    if let Some(cl_ord_id) = request
        .fields
        .get(tag::CL_ORD_ID)
        .filter(|cl_ord_id| cl_ord_id.len() > details.list_id.len())
    {
        slot.extend(&j::LongClOrdId {
            cl_ord_id: fill_text(cl_ord_id)
                .ok_or(objection(tag::CL_ORD_ID, FieldFault::TooLong))?,
        });
    }
    Ok(())
}
