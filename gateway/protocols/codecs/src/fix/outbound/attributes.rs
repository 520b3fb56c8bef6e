//! Attributes of an order that come from the details of its report, and the text of an objection.

use crate::fix::decimal::Printed;
use crate::fix::outbound::session::join;
use crate::fix::outbound::texts;
use crate::fix::tables::tag;
use crate::fix::time::Precision;
use crate::fix::versions::tag_name;
use crate::fix::write::Writer;
use engine::rules::orders::forgotten::{ORDER_FORGOTTEN, RESEND_FORGOTTEN};
use engine::rules::partitions::routing::SUPERSEDED;
use sbe_schemas::journal::OrderDetails;
use sbe_schemas::types::{Boolean, Conditions, Decimal8, FieldFault, Notation, Objection};

/// Writes everything but side, type, capacity and parties. `is_open`: with WorkingIndicator (636).
#[inline(never)]
pub(super) fn write(
    w: &mut Writer<'_>,
    x: &OrderDetails,
    symbol: &[u8],
    number: u32,
    is_open: bool,
) {
    let has = |condition| x.conditions.has(condition);
    if x.has_stop_px == Boolean::True.into() {
        w.decimal(tag::STOP_PX, x.stop_px.get());
    }
    letter(w, tag::WORKING_INDICATOR, if is_open { x.working } else { 0 });
    nonzero(w, tag::MIN_QTY, x.min_qty);
    terms(w, x.display_qty.get(), x.expire_time.get(), x.conditions, x.notation);
    nonzero(w, tag::CASH_ORDER_QTY, x.amount);
    if has(Conditions::TRAILING) {
        let offset = x.trailing_offset.get();
        w.decimal(
            tag::PEG_OFFSET_VALUE,
            if x.notation.has(Notation::NEGATIVE_OFFSET) { -offset } else { offset },
        );
        w.uint(tag::PEG_OFFSET_TYPE, has(Conditions::TRAILING_BPS).into());
    }
    w.padded(tag::LIST_ID, &x.list_id);
    w.padded(tag::SECONDARY_CL_ORD_ID, &x.secondary_cl_ord_id);
    w.padded(tag::CL_ORD_LINK_ID, &x.link_id);
    letter(w, tag::POSITION_EFFECT, x.position_effect);
    if x.notation.has(Notation::NUMBER_AS_ID) && number != 0 {
        w.uint(tag::SECURITY_ID, number.into());
    } else if x.notation.has(Notation::SYMBOL_AS_ID) {
        w.text(tag::SECURITY_ID, symbol);
    } else {
        return;
    }
    letter(w, tag::SECURITY_ID_SOURCE, x.id_source);
}

/// MaxFloor (111), ExpireTime (126) and ExecInst (18). 0: absent.
pub(super) fn terms(
    w: &mut Writer<'_>,
    display_qty: i64,
    expire_time: u64,
    conditions: Conditions,
    notation: Notation,
) {
    if conditions.has(Conditions::HIDDEN) || display_qty != 0 {
        w.decimal(tag::MAX_FLOOR, display_qty);
    }
    if expire_time != 0 {
        w.timestamp(tag::EXPIRE_TIME, expire_time, Precision::Millis);
    }
    w.text(tag::EXEC_INST, exec_inst(conditions, notation));
}

/// ExecInst (18); empty: absent.
#[inline]
pub(super) fn exec_inst(conditions: Conditions, notation: Notation) -> &'static [u8] {
    let has = |condition| conditions.has(condition);
    let post_only = has(Conditions::POST_ONLY) || has(Conditions::POST_ONLY_SLIDE);
    match (post_only, has(Conditions::ALL_OR_NONE)) {
        (true, true) => b"6 G",
        (true, false) => b"6",
        (false, true) => b"G",
        (false, false) if notation.has(Notation::TRAILING_INSTRUCTION) => b"a",
        (false, false) => b"",
    }
}

fn nonzero(w: &mut Writer<'_>, tag: u16, value: Decimal8) {
    if value.get() != 0 {
        w.decimal(tag, value.get());
    }
}

fn letter(w: &mut Writer<'_>, tag: u16, letter: u8) {
    if letter != 0 {
        w.char(tag, letter);
    }
}

/// Writes a text like `MaxShow (210) is not supported`; without an objection, `otherwise`.
pub(super) fn reason(
    w: &mut Writer<'_>,
    text_tag: u16,
    objection: Option<Objection>,
    otherwise: &[u8],
) {
    if objection == Some(RESEND_FORGOTTEN) {
        return w.text(text_tag, b"the venue no longer knows whether this request was executed");
    }
    if objection == Some(SUPERSEDED) {
        return w.text(text_tag, b"superseded by a later replace while it waited for funds");
    }
    if objection == Some(ORDER_FORGOTTEN) {
        return w.text(text_tag, b"unknown order, or one that the venue no longer knows");
    }
    let Objection { tag, fault } = objection.unwrap_or(Objection::ZERO);
    let fault = texts::field_fault(fault.known().unwrap_or(FieldFault::None));
    if fault.is_empty() {
        return w.text(text_tag, otherwise);
    }
    // Some engines cannot read a value of 64 bytes.
    let name = tag_name(tag.get()).filter(|name| name.len() + " (1234) ".len() + fault.len() < 64);
    let name = name.unwrap_or("Tag");
    let number = Printed::uint(tag.get().into());
    let mut text = [0; 96];
    let length = join(&mut text, &[name.as_bytes(), b" (", number.as_bytes(), b") ", fault]);
    w.text(text_tag, text.get(..length).unwrap_or_default());
}
