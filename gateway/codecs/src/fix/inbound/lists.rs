//! NewOrderList (E): two or three orders that depend on each other (docs/rulebook.md §1.5).
//!
//! Each entry is read like a NewOrderSingle (`orders.rs`). Instrument and account are those of the
//! list, so all entries must name the same.

use crate::command_slot::Slot;
use crate::directory::Directory;
use crate::fix::fields::{Entry, Fields, Reason};
use crate::fix::inbound::{Bad, boolean, code, orders, reject};
use crate::fix::tables::tag;
use engine::LIST_ORDERS_MAX;
use sbe_schemas::header::fill_text;
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandHead, Conditions, ListTypeCode, SideCode, TimeInForceCode};

/// ContingencyType: 1 one cancels the other, 2 one triggers the other. Later versions of FIX have
/// this tag; FIX 4.4 has none for it.
pub const TAG_CONTINGENCY_TYPE: u16 = 1385;

pub(super) fn new_order_list(
    fields: &Fields<'_>,
    head: CommandHead,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Bad> {
    let entries = fields.group(tag::NO_ORDERS);
    let first = fields.group(tag::NO_ORDERS).next();
    let first = first.ok_or(reject(Reason::RequiredTagMissing, tag::NO_ORDERS))?;
    if entries.count() > LIST_ORDERS_MAX {
        return Err(reject(Reason::ValueIsIncorrect, tag::NO_ORDERS));
    }
    for same in [tag::SYMBOL, tag::ACCOUNT] {
        let mut all = entries;
        if all.any(|entry| entry.get(same) != first.get(same)) {
            return Err(reject(Reason::ValueIsIncorrect, same));
        }
    }
    let list_type = fields.get(TAG_CONTINGENCY_TYPE);
    let list_type = list_type.ok_or(reject(Reason::RequiredTagMissing, TAG_CONTINGENCY_TYPE))?;
    let mut block = j::NewOrderList { head, ..j::NewOrderList::ZERO };
    block.instrument = orders::instrument(&first, directory, &mut block.symbol)?.into();
    block.account = text(&first, tag::ACCOUNT)?;
    block.list_id = fill_text(fields.get(tag::LIST_ID).unwrap_or(&[])).unwrap_or([0; 36]);
    block.list_type = ListTypeCode(code(Some(list_type)));
    block.self_trade = orders::self_trade(fields);
    block.capacity = orders::single(first.get(tag::ORDER_CAPACITY));
    let mut orders = [j::NewOrderListOrders::ZERO; LIST_ORDERS_MAX];
    let mut unsupported = false;
    for (order, entry) in orders.iter_mut().zip(entries) {
        *order = read(&entry, directory)?;
        let (_, known) = orders::conditions(&entry);
        let (_, trails) = orders::stop_px(&entry)?;
        unsupported |= !known || orders::has_unknown_instruction(&entry, false, trails);
    }
    block.unsupported = boolean(unsupported);
    let write = |out: &mut [u8]| {
        let orders = orders.iter().take(entries.count());
        let out = j::NewOrderListEncoder::new(out).block(&block);
        out.orders(orders, |out, order| out.block(order)).finish()
    };
    slot.set_with(write).ok_or(reject(Reason::Other, tag::NO_ORDERS))
}

fn read(entry: &Entry<'_>, directory: &Directory) -> Result<j::NewOrderListOrders, Bad> {
    let (display_qty, hidden) = orders::max_floor(entry)?;
    let (conditions, _) = orders::conditions(entry);
    let (stop_px, trails) = orders::stop_px(entry)?;
    let conditions = conditions.with(trails);
    Ok(j::NewOrderListOrders {
        cl_ord_id: text(entry, tag::CL_ORD_ID)?,
        side: SideCode(code(entry.get(tag::SIDE))),
        ord_type: orders::ord_type(entry),
        time_in_force: TimeInForceCode(code(entry.get(tag::TIME_IN_FORCE).or(Some(b"0")))),
        conditions: if hidden { conditions.with(Conditions::HIDDEN) } else { conditions },
        price: orders::optional_decimal(entry, tag::PRICE)?,
        order_qty: orders::order_qty(entry)?,
        stop_px,
        display_qty,
        expire_time: orders::expire_time(entry, directory.trading_day())?.into(),
    })
}

/// A text that may be absent; ClOrdID (11) begins each entry.
fn text<const N: usize>(entry: &Entry<'_>, tag: u16) -> Result<[u8; N], Bad> {
    fill_text(entry.get(tag).unwrap_or(&[])).ok_or(reject(Reason::ValueIsIncorrect, tag))
}
