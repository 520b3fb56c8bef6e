//! The SBE requests that enter, replace or cancel orders and quotes.

use super::check::{Check, Effect, block, is_text, symbol};
use super::{Request, Violation};
use crate::command_slot::Slot;
use engine::LIST_ORDERS_MAX;
use engine::state::orders::quotes::QUOTES_MAX;
use sbe_schemas::header::{self, Message};
use sbe_schemas::internal::request_fields as fields;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CommandHead, Decimal8Null, OrdType};

/// OrderCapacity (528): agency, proprietary, individual, principal, riskless principal, agent for
/// another member.
const CAPACITIES: [u8; 6] = *b"AGIPRW";
/// Offset of the first entry of a MassQuote, after header, block and group dimensions.
const QUOTES_AT: usize = size_of::<header::MessageHeader>() + size_of::<oe::MassQuote>() + 4;
/// Offset of the first entry of a NewOrderList.
const ORDERS_AT: usize = size_of::<header::MessageHeader>() + size_of::<oe::NewOrderList>() + 4;

#[inline]
pub(super) fn new_order(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::new_order as field;
    let Request { message, mut head, expected, directory } = request;
    let m = block::<oe::NewOrder>(message)?;
    let mut check = Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsRisk)?;
    check.name(&m.cl_ord_id, field::CL_ORD_ID)?;
    check.require(is_text(&m.account, 0), field::ACCOUNT)?;
    check.require(m.side.known().is_some(), field::SIDE)?;
    check.require(m.ord_type.known().is_some(), field::ORD_TYPE)?;
    check.require(m.time_in_force.known().is_some(), field::TIME_IN_FORCE)?;
    check.require(m.self_trade.known().is_some(), field::SELF_TRADE)?;
    check.require(m.capacity == 0 || CAPACITIES.contains(&m.capacity), field::CAPACITY)?;
    let (instrument, symbol) = symbol(directory, m.instrument.get());
    slot.set(&j::NewOrder {
        head,
        cl_ord_id: m.cl_ord_id,
        instrument: instrument.into(),
        side: m.side,
        ord_type: m.ord_type,
        time_in_force: m.time_in_force,
        price: m.price,
        order_qty: m.order_qty,
        account: m.account,
        symbol,
        stop_px: m.stop_px,
        display_qty: m.display_qty,
        min_qty: m.min_qty,
        expire_time: m.expire_time,
        conditions: m.conditions,
        self_trade: m.self_trade,
        capacity: m.capacity,
        ..j::NewOrder::ZERO
    });
    Ok(())
}

#[inline]
pub(super) fn new_order_short(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::new_order_short as field;
    let Request { message, mut head, expected, directory } = request;
    let m = block::<oe::NewOrderShort>(message)?;
    let name = decimal_name(m.cl_ord_id.get());
    let mut check = Check::begin(&mut head, m.head, &name, expected, Effect::AddsRisk)?;
    check.require(m.side.known().is_some(), field::SIDE)?;
    check.require(m.time_in_force.known().is_some(), field::TIME_IN_FORCE)?;
    let (instrument, symbol) = symbol(directory, m.instrument.get());
    let is_market = m.price.get().is_none();
    slot.set(&j::NewOrder {
        head,
        cl_ord_id: name,
        instrument: instrument.into(),
        side: m.side,
        ord_type: if is_market { OrdType::Market.into() } else { OrdType::Limit.into() },
        time_in_force: m.time_in_force,
        price: m.price,
        order_qty: m.order_qty,
        symbol,
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        conditions: m.conditions,
        ..j::NewOrder::ZERO
    });
    Ok(())
}

/// A number as a ClOrdID.
fn decimal_name(number: u64) -> [u8; 36] {
    let digits = number.checked_ilog10().unwrap_or(0) as usize + 1;
    let mut name = [0; 36];
    let mut rest = number;
    // Two digits at a time: half as many divisions, which depend on each other.
    let mut end = digits;
    while let Some([tens, ones]) = end.checked_sub(2).and_then(|at| name.get_mut(at..end)) {
        let pair = (rest % 100) as u8;
        rest /= 100;
        *tens = b'0' + pair / 10;
        *ones = b'0' + pair % 10;
        end -= 2;
    }
    if let (1, Some(first)) = (end, name.first_mut()) {
        *first = b'0' + (rest % 10) as u8;
    }
    name
}

#[inline]
pub(super) fn cancel_replace(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let Request { message, mut head, expected, .. } = request;
    let m = block::<oe::CancelReplace>(message)?;
    match Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsRisk) {
        Ok(mut check) => replace_order(&m, head, &mut check, slot)?,
        Err(refusal) => refused_replace(&m, head, refusal, slot)?,
    }
    Ok(())
}

/// Keeps a valid replace whole, with the verdict of its refusal: a later cancel may name its
/// ClOrdID.
#[cold]
fn refused_replace(
    m: &oe::CancelReplace,
    mut head: CommandHead,
    refusal: Violation,
    slot: &mut Slot,
) -> Result<(), Violation> {
    let Violation::Request { number, verdict, reason, .. } = refusal else { return Err(refusal) };
    head.verdict = verdict.into();
    head.reason = reason;
    replace_order(m, head, &mut Check { number, name: &m.cl_ord_id }, slot).map_err(|_| refusal)
}

fn replace_order(
    m: &oe::CancelReplace,
    head: CommandHead,
    check: &mut Check<'_>,
    slot: &mut Slot,
) -> Result<(), Violation> {
    use fields::cancel_replace as field;
    check.name(&m.cl_ord_id, field::CL_ORD_ID)?;
    check.target(&m.orig_cl_ord_id, field::ORIG_CL_ORD_ID, m.order_id.get())?;
    check.require(m.side.known().is_some(), field::SIDE)?;
    check.require(m.ord_type.known().is_some(), field::ORD_TYPE)?;
    check.require(m.time_in_force.known().is_some(), field::TIME_IN_FORCE)?;
    slot.set(&j::ReplaceOrder {
        head,
        cl_ord_id: m.cl_ord_id,
        orig_cl_ord_id: m.orig_cl_ord_id,
        order_id: m.order_id,
        instrument: m.instrument,
        side: m.side,
        ord_type: m.ord_type,
        time_in_force: m.time_in_force,
        price: m.price,
        order_qty: m.order_qty,
        stop_px: m.stop_px,
        display_qty: m.display_qty,
        ..j::ReplaceOrder::ZERO
    });
    Ok(())
}

#[inline]
pub(super) fn cancel(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::cancel as field;
    let Request { message, mut head, expected, .. } = request;
    let m = block::<oe::Cancel>(message)?;
    let mut check = Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsNoRisk)?;
    check.name(&m.cl_ord_id, field::CL_ORD_ID)?;
    check.target(&m.orig_cl_ord_id, field::ORIG_CL_ORD_ID, m.order_id.get())?;
    check.require(m.side.known().is_some(), field::SIDE)?;
    slot.set(&j::CancelOrder {
        head,
        cl_ord_id: m.cl_ord_id,
        orig_cl_ord_id: m.orig_cl_ord_id,
        order_id: m.order_id,
        instrument: m.instrument,
        side: m.side,
    });
    Ok(())
}

pub(super) fn mass_quote(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::mass_quote as field;
    let Request { message, mut head, expected, .. } = request;
    let m = oe::MassQuote::view(message).map_err(|_| Violation::Malformed)?;
    let entries = m.quotes.len();
    let length = QUOTES_AT + entries * size_of::<oe::MassQuoteQuotes>();
    let later = header::header(message).is_ok_and(|h| h.version.get() > oe::VERSION);
    if message.len() != length && !later {
        return Err(Violation::Malformed);
    }
    let mut check = Check::begin(&mut head, m.block.head, &[0; 36], expected, Effect::AddsRisk)?;
    check.require(is_text(&m.block.account, 0), field::ACCOUNT)?;
    check.require(m.block.self_trade.known().is_some(), field::SELF_TRADE)?;
    check.require((1..=QUOTES_MAX).contains(&entries), field::QUOTES)?;
    let block = j::MassQuote {
        head,
        quote_id: m.block.quote_id,
        account: m.block.account,
        self_trade: m.block.self_trade,
        conditions: m.block.conditions,
    };
    let quotes = m.quotes.iter().map(|entry| j::MassQuoteQuotes {
        instrument: entry.block.instrument,
        bid_price: entry.block.bid_price,
        bid_qty: entry.block.bid_qty,
        offer_price: entry.block.offer_price,
        offer_qty: entry.block.offer_qty,
    });
    let write = |out: &mut [u8]| {
        let out = j::MassQuoteEncoder::new(out).block(&block);
        out.quotes(quotes, |out, entry| out.block(&entry)).finish()
    };
    slot.set_with(write).ok_or(Violation::Malformed)
}

pub(super) fn quote_cancel(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let Request { message, mut head, expected, .. } = request;
    let m = block::<oe::QuoteCancel>(message)?;
    Check::begin(&mut head, m.head, &[0; 36], expected, Effect::AddsNoRisk)?;
    slot.set(&j::QuoteCancel { head, quote_id: m.quote_id, instrument: m.instrument });
    Ok(())
}

pub(super) fn new_order_list(request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use fields::new_order_list as field;
    let Request { message, mut head, expected, directory } = request;
    let m = oe::NewOrderList::view(message).map_err(|_| Violation::Malformed)?;
    let count = m.orders.len();
    let length = ORDERS_AT + count * size_of::<oe::NewOrderListOrders>();
    let later = header::header(message).is_ok_and(|h| h.version.get() > oe::VERSION);
    if message.len() != length && !later {
        return Err(Violation::Malformed);
    }
    let first = m.orders.iter().next().map_or([0; 36], |entry| entry.block.cl_ord_id);
    let mut check = Check::begin(&mut head, m.block.head, &first, expected, Effect::AddsRisk)?;
    check.require(is_text(&m.block.account, 0), field::ACCOUNT)?;
    check.require(m.block.list_type.known().is_some(), field::LIST_TYPE)?;
    check.require(m.block.self_trade.known().is_some(), field::SELF_TRADE)?;
    check.require(
        m.block.capacity == 0 || CAPACITIES.contains(&m.block.capacity),
        field::CAPACITY,
    )?;
    check.require((1..=LIST_ORDERS_MAX).contains(&count), field::ORDERS)?;
    for entry in m.orders.iter() {
        check.name(&entry.block.cl_ord_id, field::orders::CL_ORD_ID)?;
        check.require(entry.block.side.known().is_some(), field::orders::SIDE)?;
        check.require(entry.block.ord_type.known().is_some(), field::orders::ORD_TYPE)?;
        check.require(entry.block.time_in_force.known().is_some(), field::orders::TIME_IN_FORCE)?;
    }
    let (instrument, symbol) = symbol(directory, m.block.instrument.get());
    let block = j::NewOrderList {
        head,
        instrument: instrument.into(),
        account: m.block.account,
        symbol,
        list_type: m.block.list_type,
        self_trade: m.block.self_trade,
        capacity: m.block.capacity,
        ..j::NewOrderList::ZERO
    };
    let orders = m.orders.iter().map(|entry| j::NewOrderListOrders {
        cl_ord_id: entry.block.cl_ord_id,
        side: entry.block.side,
        ord_type: entry.block.ord_type,
        time_in_force: entry.block.time_in_force,
        conditions: entry.block.conditions,
        price: entry.block.price,
        order_qty: entry.block.order_qty,
        stop_px: entry.block.stop_px,
        display_qty: entry.block.display_qty,
        expire_time: entry.block.expire_time,
    });
    let write = |out: &mut [u8]| {
        let out = j::NewOrderListEncoder::new(out).block(&block);
        out.orders(orders, |out, order| out.block(&order)).finish()
    };
    slot.set_with(write).ok_or(Violation::Malformed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::text;

    #[test]
    fn a_number_as_name_is_the_number_in_decimal() {
        let odd_and_even = [0, 7, 10, 99, 100, 12_345, 999_999, u64::MAX - 1, u64::MAX];
        for number in odd_and_even.into_iter().chain((0..64).map(|bit| 1 << bit)) {
            assert_eq!(text(&decimal_name(number)), number.to_string().as_bytes());
        }
    }
}
