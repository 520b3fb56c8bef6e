//! The SBE requests that name no new order: mass actions and queries.

use super::check::{Check, Effect, block, is_text, symbol};
use super::{Request, Violation};
use crate::command_slot::Slot;
use sbe_schemas::header::Message;
use sbe_schemas::internal::request_fields as fields;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;

pub(super) fn mass_action(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::mass_action as field;
    let Request { message, mut head, expected, .. } = request;
    let m = block::<oe::MassAction>(message)?;
    let mut check = Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsNoRisk)?;
    check.name(&m.cl_ord_id, field::CL_ORD_ID)?;
    check.require(is_text(&m.account, 0), field::ACCOUNT)?;
    check.require(m.side <= 2, field::SIDE)?;
    check.require(m.action.known().is_some(), field::ACTION)?;
    check.require(m.scope.known().is_some(), field::SCOPE)?;
    slot.set(&j::MassAction {
        head,
        cl_ord_id: m.cl_ord_id,
        account: m.account,
        instrument: m.instrument,
        side: m.side,
        action: m.action,
        scope: m.scope,
        ..j::MassAction::ZERO
    });
    Ok(())
}

pub(super) fn order_status(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::order_status_request as field;
    let Request { message, mut head, expected, directory } = request;
    let m = block::<oe::OrderStatusRequest>(message)?;
    let mut check = Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsNoRisk)?;
    check.target(&m.cl_ord_id, field::CL_ORD_ID, m.order_id.get())?;
    check.require(m.side.known().is_some(), field::SIDE)?;
    slot.set(&j::OrderStatusRequest {
        head,
        cl_ord_id: m.cl_ord_id,
        order_id: m.order_id,
        instrument: m.instrument,
        side: m.side,
        symbol: symbol(directory, m.instrument.get()).1,
        ord_status_req_id: [0; 36],
    });
    Ok(())
}

pub(super) fn mass_status(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::mass_status_request as field;
    let Request { message, mut head, expected, .. } = request;
    let m = block::<oe::MassStatusRequest>(message)?;
    let name = m.mass_status_req_id;
    let mut check = Check::begin(&mut head, m.head, &name, expected, Effect::AddsNoRisk)?;
    check.name(&name, field::MASS_STATUS_REQ_ID)?;
    slot.set(&j::OrderMassStatusRequest {
        head,
        mass_status_req_id: name,
        instrument: m.instrument,
    });
    Ok(())
}

pub(super) fn instrument_list(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let Request { message, mut head, expected, .. } = request;
    let m = block::<oe::InstrumentListRequest>(message)?;
    Check::begin(&mut head, m.head, &[0; 36], expected, Effect::AddsNoRisk)?;
    slot.set(&j::InstrumentListRequest {
        head,
        request_id: m.request_id,
        instrument: m.instrument,
    });
    Ok(())
}

pub(super) fn account(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::account_request as field;
    let Request { message, mut head, expected, .. } = request;
    let m = block::<oe::AccountRequest>(message)?;
    let mut check = Check::begin(&mut head, m.head, &m.request_id, expected, Effect::AddsNoRisk)?;
    check.require(is_text(&m.request_id, 0), field::REQUEST_ID)?;
    check.require(is_text(&m.account, 0), field::ACCOUNT)?;
    check.require(m.part.known().is_some(), field::PART)?;
    slot.set(&j::AccountRequest {
        head,
        request_id: m.request_id,
        account: m.account,
        part: m.part,
    });
    Ok(())
}
