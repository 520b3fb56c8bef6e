//! Client messages as commands, with the header that a gateway would write.

use engine::Conn;
use engine::log::command::{GRANULE_BYTES, seal_slot, slot_bytes, write_slot};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Boolean, CommandHead, Decimal8, Decimal8Null, DisconnectReason, DueWhat, OrdType, Side,
    TimeInForce,
};

/// The bytes of a message as they are in a command ring.
pub fn slot_of<M: Message>(message: &M) -> Vec<u8> {
    let mut slot = vec![0; slot_bytes::<M>()];
    write_slot(message, &mut slot);
    slot
}

/// Names the third party for whom a command is. Its head must have the flag for that.
pub fn on_behalf_of(mut slot: Vec<u8>, comp_id: &str) -> Vec<u8> {
    let written = 8 + usize::from(u16::from_le_bytes([slot[0], slot[1]]));
    if slot.len() - written < 24 {
        slot.resize(slot.len() + 64, 0);
    }
    let length = slot.len();
    slot[length - 24..][..comp_id.len()].copy_from_slice(comp_id.as_bytes());
    slot[8..10].copy_from_slice(&(length as u16).to_le_bytes());
    slot
}

/// The same for a MassQuote with its entries.
pub fn mass_quote(block: &j::MassQuote, entries: &[j::MassQuoteQuotes]) -> Vec<u8> {
    let mut slot = vec![0; 1024];
    let written = j::MassQuoteEncoder::new(&mut slot)
        .block(block)
        .quotes(entries, |out, entry| out.block(entry))
        .finish()
        .unwrap();
    slot.truncate(written.next_multiple_of(GRANULE_BYTES));
    seal_slot(&mut slot, written);
    slot
}

/// The same for a NewOrderList with its orders.
pub fn order_list(block: &j::NewOrderList, orders: &[j::NewOrderListOrders]) -> Vec<u8> {
    let mut slot = vec![0; 1024];
    let written = j::NewOrderListEncoder::new(&mut slot)
        .block(block)
        .orders(orders, |out, order| out.block(order))
        .finish()
        .unwrap();
    slot.truncate(written.next_multiple_of(GRANULE_BYTES));
    seal_slot(&mut slot, written);
    slot
}

/// One order of a list, with the terms of an order that comes alone.
pub fn list_entry(order: &j::NewOrder) -> j::NewOrderListOrders {
    j::NewOrderListOrders {
        cl_ord_id: order.cl_ord_id,
        side: order.side,
        ord_type: order.ord_type,
        time_in_force: order.time_in_force,
        conditions: order.conditions,
        price: order.price,
        order_qty: order.order_qty,
        stop_px: order.stop_px,
        display_qty: order.display_qty,
        expire_time: order.expire_time,
    }
}

/// A connection of gateway 1.
pub fn conn(slot: u16, generation: u32) -> Conn {
    Conn { gateway: 1, slot, generation }
}

/// The header of message `number` of a session on this connection. The verdict is Fine.
pub fn head(session: u32, conn: Conn, number: u64) -> CommandHead {
    CommandHead {
        session: session.into(),
        gateway: conn.gateway.into(),
        slot: conn.slot.into(),
        conn_generation: conn.generation.into(),
        msg_seq_num: number.into(),
        received: number.into(),
        ..CommandHead::ZERO
    }
}

pub fn name(text: &str) -> [u8; 36] {
    fill_text(text.as_bytes()).unwrap()
}

pub fn logon(head: CommandHead, heartbeat_s: u32) -> j::Logon {
    j::Logon { head, heartbeat_s: heartbeat_s.into(), ..j::Logon::ZERO }
}

pub fn disconnected(head: CommandHead) -> j::Disconnected {
    j::Disconnected { head, reason: DisconnectReason::PeerClosed.into() }
}

pub fn due(head: CommandHead, subject: DueWhat) -> j::Due {
    j::Due { head, what: subject.into() }
}

/// A DAY limit order on instrument 1, in words: `order(head, "A", Side::Buy, "10", "100.01")`.
pub fn order(
    head: CommandHead,
    cl_ord_id: &str,
    side: Side,
    qty: &str,
    price: &str,
) -> j::NewOrder {
    j::NewOrder {
        head,
        cl_ord_id: name(cl_ord_id),
        instrument: 1.into(),
        side: side.into(),
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::Day.into(),
        unsupported: Boolean::False.into(),
        price: Decimal8Null::new(Some(mantissa(price))),
        order_qty: Decimal8::new(mantissa(qty)),
        symbol: fill_text(b"ACME").unwrap(),
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        ..j::NewOrder::ZERO
    }
}

pub fn cancel(head: CommandHead, cl_ord_id: &str, orig: &str, side: Side) -> j::CancelOrder {
    j::CancelOrder {
        head,
        cl_ord_id: name(cl_ord_id),
        orig_cl_ord_id: name(orig),
        instrument: 1.into(),
        side: side.into(),
        ..j::CancelOrder::ZERO
    }
}

/// A replace. Its arguments are those of [`order`].
pub fn replace(
    head: CommandHead,
    cl_ord_id: &str,
    orig: &str,
    side: Side,
    qty: &str,
    price: &str,
) -> j::ReplaceOrder {
    j::ReplaceOrder {
        head,
        cl_ord_id: name(cl_ord_id),
        orig_cl_ord_id: name(orig),
        order_id: 0.into(),
        instrument: 1.into(),
        side: side.into(),
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::Day.into(),
        unsupported: Boolean::False.into(),
        price: Decimal8Null::new(Some(mantissa(price))),
        order_qty: Decimal8::new(mantissa(qty)),
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
    }
}

/// `100.05` as a mantissa of 10^-8.
pub fn mantissa(decimal: &str) -> i64 {
    let (sign, digits) = decimal.strip_prefix('-').map_or((1, decimal), |rest| (-1, rest));
    let (whole, part) = digits.split_once('.').unwrap_or((digits, ""));
    assert!(part.len() <= 8, "{decimal}");
    sign * format!("{whole}{part:0<8}").parse::<i64>().unwrap_or_else(|_| panic!("{decimal}"))
}
