//! The open orders in a snapshot.

use super::{NO_EXPIRY, Order, Orders, OwnOrders, Owner, Owners, ProtectedLimit, Record, Slot};
use crate::snapshot::wire::*;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer, narrow_ticks};
use crate::state::book::Books;
use crate::state::indices::InstrumentIndex;
use crate::state::orders::cl_ord_ids::{ClOrdIds, Id};
use crate::state::orders::lists::ListRole;
use crate::state::orders::trailing::Distance;
use sbe_schemas::types::{
    Conditions, OrdTypeCode, PartyRoles, SelfTrade, SelfTradeCode, SideCode, TimeInForceCode,
};

/// The cold part of an order in a snapshot, without what its slot has.
#[derive(FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct OrderRecord {
    lots: I64,
    filled_lots: I64,
    notional: I128,
    priority: U64,
    expire_time: U64,
    ticks: U32,
    stop_ticks: U32,
    display_lots: I64,
    cl_ord_id: U32,
    instrument: U32,
    /// The previous order of its owner; `u32::MAX`: it is the first.
    own_before: U32,
    maker_ppm: U32,
    taker_ppm: U32,
    side: SideCode,
    ord_type: OrdTypeCode,
    time_in_force: TimeInForceCode,
    conditions: u8,
    self_trade: SelfTradeCode,
    triggered: u8,
    capacity: u8,
    parties: u8,
    is_quote: u8,
}

impl Orders {
    /// Saves the open orders by slot, then the last order of each owner. The lists are saved as
    /// links, because walking them would read memory in random order.
    pub(crate) fn save(&self, books: &Books, owners: &Owners, w: &mut Writer<'_>) {
        let Self { orders } = self;
        let live = (0..books.used_slots()).map(Slot).filter(|slot| books.lives(*slot));
        let live = live.map(|slot| &orders[slot.0 as usize].order);
        live.clone().for_each(|order| w.record(&OrderRecord::of(order)));
        live.flat_map(|order| [order.ticks, order.stop_ticks]).for_each(|t| w.rest_of_ticks(t));
        for Owner { session: _, account: _, name: _, orders: own } in owners.all() {
            let OwnOrders { first: _, last, count: _ } = *own;
            w.u32(last.0);
        }
    }

    /// Loads into an empty table, after slots, owners and names.
    pub(crate) fn load(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
        books: &Books,
        owners: &mut Owners,
        ids: &ClOrdIds,
    ) -> Result<(), SnapshotError> {
        let slots = books.used_slots();
        let live = (0..slots).filter(|slot| books.lives(Slot(*slot))).count();
        r.check(live == ids.open(), "an order without a name")?;
        let mut records = r.records::<OrderRecord>(live)?.iter();
        for slot in (0..slots).map(Slot) {
            let record = if books.lives(slot) { records.next() } else { None };
            let Some(record) = record else {
                self.add_slot();
                continue;
            };
            let order = record.load(r, counts, books, slot)?;
            r.check(ids.is_open(order.cl_ord_id, order.id), "an order without a name")?;
            self.orders.push(Record { order, is_special: true, ..Record::BLANK });
        }
        self.load_own(r, books, owners)
    }

    /// Rebuilds the lists from the links to the previous order. Each list must have one first
    /// order, and no order may precede two others. Then each owner has exactly one list.
    fn load_own(
        &mut self,
        r: &mut Reader<'_>,
        books: &Books,
        owners: &mut Owners,
    ) -> Result<(), SnapshotError> {
        for slot in (0..books.used_slots()).map(Slot).filter(|slot| books.lives(*slot)) {
            let Order { owner, own_before, .. } = *self.get(slot);
            let own = &mut owners.get_mut(owner).orders;
            own.count += 1;
            let after_it = match own_before.some() {
                None => &mut own.first,
                Some(before) => {
                    let of_owner = books.lives(before) && self.get(before).owner == owner;
                    r.check(of_owner, "an order in the list of another owner")?;
                    &mut self.get_mut(before).own_after
                }
            };
            r.check(after_it.some().is_none(), "two orders with the same predecessor")?;
            *after_it = slot;
        }
        for owner in 0..owners.all().len() as u32 {
            let own = &mut owners.get_mut(owner).orders;
            let last = Slot(r.u32()?);
            let fine = match last.some() {
                None => own.count == 0,
                Some(last) => {
                    let is_last = |order: &Order| (order.owner, order.own_after);
                    books.lives(last) && is_last(self.get(last)) == (owner, Slot::NONE)
                }
            };
            r.check(
                fine && own.first.some().is_some() == (own.count > 0),
                "a list without its last order",
            )?;
            own.last = last;
        }
        Ok(())
    }
}

impl OrderRecord {
    fn of(order: &Order) -> Self {
        let Order {
            id: _,
            lots,
            filled_lots,
            notional,
            priority,
            expire_time,
            ticks,
            stop_ticks,
            display_lots,
            cl_ord_id,
            owner: _,
            instrument,
            expiry: _,
            own_before,
            own_after: _,
            maker_ppm,
            taker_ppm,
            side,
            ord_type,
            time_in_force,
            conditions,
            self_trade,
            triggered,
            capacity,
            parties,
            is_quote,
            role: _,
            next_in_list: _,
            distance: _,
            reference: _,
            counted_ticks: _,
            is_by_amount: _,
            protected_limit: _,
            is_of_new_day: _,
            enters_late: _,
        } = *order;
        Self {
            lots: lots.into(),
            filled_lots: filled_lots.into(),
            notional: notional.into(),
            priority: priority.into(),
            expire_time: expire_time.into(),
            ticks: narrow_ticks(ticks).into(),
            stop_ticks: narrow_ticks(stop_ticks).into(),
            display_lots: display_lots.into(),
            cl_ord_id: cl_ord_id.0.into(),
            instrument: instrument.0.into(),
            own_before: own_before.0.into(),
            maker_ppm: (maker_ppm as u32).into(),
            taker_ppm: (taker_ppm as u32).into(),
            side: side.into(),
            ord_type: ord_type.into(),
            time_in_force: time_in_force.into(),
            conditions: conditions.0,
            self_trade: self_trade.into(),
            triggered: u8::from(triggered),
            capacity,
            parties: parties.0,
            is_quote: u8::from(is_quote),
        }
    }

    fn load(
        &self,
        r: &mut Reader<'_>,
        counts: &Counts,
        books: &Books,
        slot: Slot,
    ) -> Result<Order, SnapshotError> {
        let order = Order {
            id: books.id(slot),
            lots: self.lots.get(),
            filled_lots: self.filled_lots.get(),
            notional: self.notional.get(),
            priority: self.priority.get(),
            expire_time: self.expire_time.get(),
            ticks: r.rest_of_ticks(self.ticks.get())?,
            stop_ticks: r.rest_of_ticks(self.stop_ticks.get())?,
            display_lots: self.display_lots.get(),
            cl_ord_id: Id(self.cl_ord_id.get()),
            owner: books.owner(slot),
            instrument: InstrumentIndex(
                r.index(self.instrument.get(), counts.instruments.get() as usize)?,
            ),
            expiry: NO_EXPIRY,
            own_before: Slot(self.own_before.get()),
            own_after: Slot::NONE,
            maker_ppm: self.maker_ppm.get() as i32,
            taker_ppm: self.taker_ppm.get() as i32,
            side: r.known(self.side.known())?,
            ord_type: r.known(self.ord_type.known())?,
            time_in_force: r.known(self.time_in_force.known())?,
            conditions: Conditions(self.conditions),
            self_trade: r.known(self.self_trade.known())?,
            triggered: r.known(crate::snapshot::flag(self.triggered))?,
            capacity: self.capacity,
            parties: PartyRoles(self.parties),
            is_quote: r.known(crate::snapshot::flag(self.is_quote))?,
            role: ListRole::Single,
            next_in_list: Slot::NONE,
            distance: Distance::NONE,
            reference: 0,
            counted_ticks: 0,
            is_by_amount: false,
            protected_limit: ProtectedLimit::NONE,
            is_of_new_day: false,
            enters_late: false,
        };
        let open = order.lots.checked_sub(order.filled_lots);
        r.check(open.is_some_and(|open| open >= 0), "impossible quantities")?;
        r.check(order.self_trade != SelfTrade::SessionDefault, "an invalid self-trade mode")?;
        Ok(order)
    }
}
