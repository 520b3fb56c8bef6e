//! Rejections of orders (8) and of cancels and replaces (9), and the status of no order.

use crate::fix::decimal::Printed;
use crate::fix::inbound::NO_SYMBOL;
use crate::fix::outbound::reports::{char_of, ord_type, side, status_request};
use crate::fix::outbound::session::join;
use crate::fix::outbound::{Context, attributes, texts};
use crate::fix::tables::tag;
use crate::fix::time::Precision;
use crate::fix::write::Writer;
use engine::rules::orders::forgotten::RESEND_FORGOTTEN;
use engine::state::market::instrument::TICKS_MAX_DEFAULT;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Conditions, CxlRejReason, CxlRejResponseTo, EventFlags, FieldFault, Objection, OrdRejReason,
    OrdTypeCode,
};

/// Side (54) of a report about no order.
const UNDISCLOSED: u8 = b'7';

const ABOVE_DEFAULT_PRICE_MAX: &[u8] = b"a price is above the highest allowed, price_max ";

/// If another order has the ClOrdID, the report has that order's terms and state, and nothing of
/// the request that a client could take for a change of that order.
pub(super) fn rejected(w: &mut Writer<'_>, m: &oe::ExecutionReportRejected, c: &Context<'_>) {
    let none = j::DuplicateDetails {
        order_qty: m.order_qty,
        ord_status: b'8',
        side: m.side.0,
        ord_type: m.ord_type.0,
        time_in_force: m.time_in_force.0,
        price: m.price,
        ..Message::ZERO
    };
    let details = c.order();
    let order = c.get().unwrap_or(&none);
    let symbol = match order.instrument.get() {
        0 => text(&m.symbol),
        number => c.symbol(number),
    };
    let (cl_ord_id, objection) = name_and_objection(&m.cl_ord_id, c);
    order_id(w, order.order_id.get());
    w.uint(tag::EXEC_ID, m.exec_id.get());
    w.char(tag::EXEC_TYPE, b'8');
    w.char(tag::ORD_STATUS, order.ord_status);
    w.text(tag::CL_ORD_ID, cl_ord_id);
    if !c.is_duplicate() {
        w.text(tag::ACCOUNT, text(&m.account));
    }
    w.text(tag::SYMBOL, if symbol.is_empty() { NO_SYMBOL } else { symbol });
    // A copy of an SBE order can have codes that FIX lacks, and an order of a list no OrdType.
    w.char(tag::SIDE, listed_char(tag::SIDE, side(order.side, details)).unwrap_or(UNDISCLOSED));
    if !details.is_some_and(|x| x.conditions.has(Conditions::BY_AMOUNT)) {
        w.decimal(tag::ORDER_QTY, order.order_qty.get());
    }
    w.text(
        tag::ORD_TYPE,
        listed_char(tag::ORD_TYPE, ord_type(OrdTypeCode(order.ord_type), details)).as_slice(),
    );
    if let Some(price) = order.price.get() {
        w.decimal(tag::PRICE, price);
    }
    w.text(
        tag::TIME_IN_FORCE,
        listed_char(tag::TIME_IN_FORCE, char_of(order.time_in_force)).as_slice(),
    );
    w.decimal(tag::LEAVES_QTY, order.leaves_qty.get());
    w.decimal(tag::CUM_QTY, order.cum_qty.get());
    w.decimal(tag::AVG_PX, order.avg_px.get());
    w.timestamp(tag::TRANSACT_TIME, c.time, Precision::Millis);
    w.uint(tag::ORD_REJ_REASON, listed(m.reason.0));
    let is_for_field = m.reason.known() == Some(OrdRejReason::UnsupportedOrderCharacteristic);
    let objection = objection.filter(|objection| is_for_field || *objection == RESEND_FORGOTTEN);
    let mut named = [0; 64];
    let missed_step = step_that_is_missed(m, c)
        .map(|step| (&b"a price is not a multiple of its tick, "[..], step));
    let exceeded_default = || Some((ABOVE_DEFAULT_PRICE_MAX, default_that_is_exceeded(m, c)?));
    let message_text = match missed_step.or_else(exceeded_default) {
        Some((words, value)) => {
            let length = join(&mut named, &[words, Printed::decimal(value).as_bytes()]);
            named.get(..length).unwrap_or_default()
        }
        None => m.reason.known().map_or(&b""[..], texts::rejected),
    };
    attributes::reason(w, tag::TEXT, objection, message_text);
    if let Some(details) = details {
        attributes::write(w, details, symbol, c.directory.instrument(symbol), false);
    }
}

pub(super) fn unknown_order(
    w: &mut Writer<'_>,
    m: &oe::StatusUnknownOrder,
    flags: EventFlags,
    c: &Context<'_>,
) {
    w.text(tag::ORDER_ID, b"NONE");
    w.uint(tag::EXEC_ID, 0);
    w.char(tag::EXEC_TYPE, b'I');
    w.char(tag::ORD_STATUS, b'8');
    w.text(tag::CL_ORD_ID, text(&m.cl_ord_id));
    let of_mass = !flags.has(EventFlags::SINGLE_STATUS) && !text(&m.mass_status_req_id).is_empty();
    // FIX requires an instrument and a side in every execution report; these mean "none".
    w.text(tag::SYMBOL, if of_mass { NO_SYMBOL } else { text(&m.symbol) });
    w.char(tag::SIDE, if of_mass { UNDISCLOSED } else { char_of(m.side) });
    w.uint(tag::LEAVES_QTY, 0);
    w.uint(tag::CUM_QTY, 0);
    w.uint(tag::AVG_PX, 0);
    w.timestamp(tag::TRANSACT_TIME, c.time, Precision::Millis);
    w.uint(tag::ORD_REJ_REASON, 5);
    attributes::reason(
        w,
        tag::TEXT,
        Some(c.request().objection),
        if of_mass { b"no open orders" } else { b"unknown order" },
    );
    status_request(w, &m.mass_status_req_id, flags, true);
}

/// With a tick table, the step depends on the price.
fn step_that_is_missed(m: &oe::ExecutionReportRejected, c: &Context<'_>) -> Option<i64> {
    let price = m.price.get()?;
    if m.reason != OrdRejReason::InvalidPriceIncrement.into() {
        return None;
    }
    let instrument = c.directory.instrument(text(&m.symbol));
    c.directory.description(instrument)?.tick_at(price).filter(|step| price % step != 0)
}

/// The default of `price_max`, which no table shows.
fn default_that_is_exceeded(m: &oe::ExecutionReportRejected, c: &Context<'_>) -> Option<i64> {
    if m.reason != OrdRejReason::PriceAboveMax.into() {
        return None;
    }
    let terms = c.directory.description(c.directory.instrument(text(&m.symbol)))?.terms();
    // Without `price_min`, the lowest price is one tick.
    let default = terms.price_min.get().checked_mul(TICKS_MAX_DEFAULT)?;
    (terms.price_max.get() == default).then_some(default)
}

pub(super) fn cancel_reject(w: &mut Writer<'_>, m: &oe::CancelReject, c: &Context<'_>) {
    let (cl_ord_id, objection) = name_and_objection(&m.cl_ord_id, c);
    order_id(w, m.order_id.get());
    w.text(tag::CL_ORD_ID, cl_ord_id);
    // Required, but the request may have named the order by OrderID alone.
    let orig = text(&m.orig_cl_ord_id);
    w.text(tag::ORIG_CL_ORD_ID, if orig.is_empty() { b"NONE" } else { orig });
    w.char(tag::ORD_STATUS, m.ord_status.0);
    w.timestamp(tag::TRANSACT_TIME, c.time, Precision::Millis);
    w.char(tag::CXL_REJ_RESPONSE_TO, m.response_to.0);
    w.uint(tag::CXL_REJ_REASON, listed(m.reason.0));
    let message_text = match (m.response_to.known(), m.reason.known()) {
        (Some(CxlRejResponseTo::Cancel), Some(CxlRejReason::NotChangeable)) => {
            texts::CANCEL_OF_ANOTHER
        }
        (_, reason) => reason.map_or(b"".as_slice(), texts::cancel_rejected),
    };
    attributes::reason(w, tag::TEXT, objection, message_text);
}

fn name_and_objection<'a>(cl_ord_id: &'a [u8], c: &Context<'a>) -> (&'a [u8], Option<Objection>) {
    match c.get::<j::LongClOrdId>() {
        Some(long) => (
            text(&long.cl_ord_id),
            Some(Objection { tag: tag::CL_ORD_ID.into(), fault: FieldFault::TooLong.into() }),
        ),
        None => (text(cl_ord_id), c.order().map(|details| details.objection)),
    }
}

fn order_id(w: &mut Writer<'_>, id: u64) {
    if id == 0 { w.text(tag::ORDER_ID, b"NONE") } else { w.uint(tag::ORDER_ID, id) }
}

fn listed_char(tag: u16, value: u8) -> Option<u8> {
    crate::fix::dictionary::field(tag)?.values.contain(&[value]).then_some(value)
}

/// Reasons that FIX 4.4 does not list become 99 (other); Text (58) says which it was.
fn listed(reason: u8) -> u64 {
    if reason < 99 { reason.into() } else { 99 }
}
