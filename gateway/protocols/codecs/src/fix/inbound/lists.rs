//! NewOrderList (E), ListCancelRequest (K) and ListStatusRequest (M).
//!
//! With ContingencyType (1385), two or three orders depend on each other (docs/rulebook.md §1.5).
//! Without it the orders are independent, and only share their ListID (66).

use super::attributes::{TAG_SELF_TRADE, read_further, read_usual};
use super::reader::{InMessage, Reader, objection};
use super::{
    Request, TAG_CONTINGENCY_TYPE, Violation, annotations, boolean, business, code, reject,
};
use crate::command_slot::Slot;
use crate::fix::decimal::parse_uint;
use crate::fix::fields::Reason;
use crate::fix::outbound::texts::LIST_TOO_LONG;
use crate::fix::tables::{msg_type, tag};
use engine::LIST_ORDERS_MAX;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Conditions, FieldFault, ListTypeCode, Objection, SelfTrade, SelfTradeCode, Verdict,
};

/// Orders of one message: so many fit into a command with all their labels.
const BATCH_ORDERS_MAX: usize = 12;
/// The same with annotations.
const ANNOTATED_ORDERS_MAX: usize = 8;

type Order = (j::NewOrder, j::OrderDetails);

pub(super) fn new_order_list(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let mut r = Reader::new(m.fields);
    let entries = r.group(tag::NO_ORDERS);
    let list_type = r.get(TAG_CONTINGENCY_TYPE);
    let list_id = r.get(tag::LIST_ID).and_then(fill_text).unwrap_or([0; 36]);
    let mut orders =
        [(j::NewOrder { head: *m.head, ..Message::ZERO }, j::OrderDetails::ZERO); BATCH_ORDERS_MAX];
    let orders = orders
        .get_mut(..entries.count())
        .ok_or(business(Verdict::BusinessReject, LIST_TOO_LONG))?;
    let mut annotations = [None; BATCH_ORDERS_MAX];
    for (position, (((order, details), entry), annotation)) in
        orders.iter_mut().zip(entries).zip(&mut annotations).enumerate()
    {
        let entry = &mut Reader::new(InMessage(entry, m.fields));
        read_usual(entry, m.directory, false, order);
        *details = j::OrderDetails { list_id, ..read_further(entry, m.directory, order).details };
        if details.objection.tag.get() == tag::CL_ORD_ID {
            return Err(details.objection.into());
        }
        *annotation = annotations::read(m, position, details);
    }
    let is_annotated = annotations.iter().any(Option::is_some);
    if is_annotated && orders.len() > ANNOTATED_ORDERS_MAX {
        r.object(tag::NO_ORDERS, FieldFault::TooMany);
        annotations.fill(None);
    }
    let &(first, _) = orders.first().ok_or(reject(Reason::RequiredTagMissing, tag::NO_ORDERS))?;
    let total = r.get(tag::TOT_NO_ORDERS).and_then(|total| parse_uint(total).ok()).unwrap_or(0);
    match (r.get(tag::LAST_FRAGMENT), list_type) {
        (Some(b"N"), Some(_)) => r.object(tag::LAST_FRAGMENT, FieldFault::UnsupportedValue),
        (Some(_), None) if total > orders.len() as u64 => {}
        _ if total != orders.len() as u64 => r.object(tag::TOT_NO_ORDERS, FieldFault::Conflict),
        _ => {}
    }
    if list_type.is_some() {
        r.adopt(check_contingent(&first, orders));
    } else if list_id[0] == 0 {
        r.object(tag::LIST_ID, FieldFault::TooLong);
    }
    let of_list = r.finish(msg_type::NEW_ORDER_LIST);
    let of_order =
        orders.iter().map(|(_, details)| details.objection.tag.get()).find(|tag| *tag != 0);
    // Orders that depend on each other are rejected together.
    let of_all = of_order
        .filter(|_| list_type.is_some())
        .map(|tag| objection(tag, FieldFault::OtherOrder))
        .or(of_list);
    if list_type.is_some() && of_all.is_none() {
        contingent(ListTypeCode(code(list_type)), first, list_id, orders, slot)?;
        if is_annotated {
            for annotation in annotations.iter().take(orders.len()) {
                slot.extend(&annotation.unwrap_or(j::Annotation::ZERO));
            }
        }
        return Ok(());
    }
    slot.set(&j::OrderBatch { head: *m.head });
    let mut single = Slot::EMPTY;
    for ((order, details), annotation) in orders.iter_mut().zip(&annotations) {
        if let (0, Some(objection)) = (details.objection.tag.get(), of_all) {
            details.objection = objection;
        }
        single.set(order);
        single.extend(details);
        if let Some(annotation) = annotation {
            single.extend(annotation);
        }
        slot.embed(&single);
    }
    Ok(())
}

/// Such a list has one instrument, account, capacity and self-trade mode.
fn check_contingent(first: &j::NewOrder, orders: &[Order]) -> Option<Objection> {
    if orders.len() > LIST_ORDERS_MAX {
        return Some(objection(tag::NO_ORDERS, FieldFault::TooMany));
    }
    let checks = orders.iter().flat_map(|(order, _)| {
        [
            (tag::SYMBOL, order.symbol == first.symbol),
            (tag::ACCOUNT, order.account == first.account),
            (tag::ORDER_CAPACITY, [0, first.capacity].contains(&order.capacity)),
            (
                TAG_SELF_TRADE,
                [SelfTrade::SessionDefault.into(), self_trade_of(orders)]
                    .contains(&order.self_trade),
            ),
            (tag::MIN_QTY, order.min_qty.get().is_none()),
            (tag::CASH_ORDER_QTY, !order.conditions.has(Conditions::BY_AMOUNT)),
        ]
    });
    checks
        .into_iter()
        .find(|(_, holds)| !holds)
        .map(|(tag, _)| objection(tag, FieldFault::Conflict))
}

/// A mode behind the last order is read as part of it.
fn self_trade_of(orders: &[Order]) -> SelfTradeCode {
    let default = SelfTrade::SessionDefault.into();
    orders
        .iter()
        .map(|(order, _)| order.self_trade)
        .find(|mode| *mode != default)
        .unwrap_or(default)
}

fn contingent(
    list_type: ListTypeCode,
    first: j::NewOrder,
    list_id: [u8; 36],
    orders: &[Order],
    slot: &mut Slot,
) -> Result<(), Violation> {
    let j::NewOrder { head, instrument, account, symbol, capacity, unsupported, .. } = first;
    let block = j::NewOrderList {
        head,
        instrument,
        account,
        symbol,
        list_type,
        unsupported,
        self_trade: self_trade_of(orders),
        capacity,
        list_id,
    };
    let entry = |&(
        j::NewOrder {
            cl_ord_id,
            side,
            ord_type,
            time_in_force,
            conditions,
            price,
            order_qty,
            stop_px,
            display_qty,
            expire_time,
            ..
        },
        _,
    ): &Order| {
        j::NewOrderListOrders {
            cl_ord_id,
            side,
            ord_type,
            time_in_force,
            conditions,
            price,
            order_qty,
            stop_px,
            display_qty,
            expire_time,
        }
    };
    let write = |out: &mut [u8]| {
        j::NewOrderListEncoder::new(out)
            .block(&block)
            .orders(orders.iter(), |out, order| out.block(&entry(order)))
            .finish()
    };
    slot.set_with(write).ok_or(reject(Reason::Other, tag::NO_ORDERS))?;
    for (order, details) in orders {
        slot.extend(&j::OrderDetails {
            parties: order.parties,
            firm: order.party_firm,
            user: order.party_user,
            ..*details
        });
    }
    Ok(())
}

pub(super) fn list_request(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let mut r = Reader::new(m.fields);
    slot.set(&j::ListRequest {
        head: *m.head,
        list_id: r.text(tag::LIST_ID),
        cancels: boolean(m.kind == msg_type::LIST_CANCEL_REQUEST),
    });
    r.finish_or_reject(m.kind)
}
