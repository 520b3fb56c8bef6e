//! The ClOrdID of each order's last replace that got a business reject. Since rules 19.
//!
//! These names are kept apart from the finished ClOrdIDs, which a throttled burst must not evict.
//! There is at most one for each slot, and it outlives its order. Next:
//! `rules/orders/refused_replaces.rs`.

use crate::collections::ordered_map::OrderedMap;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::book::slot::OrderId;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::ClOrdId;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RefusedName {
    pub(crate) session: SessionIndex,
    pub(crate) hub_firm: u32,
    pub(crate) cl_ord_id: ClOrdId,
}

/// Most venues never have one, so its memory grows with use.
#[derive(Default)]
pub(crate) struct RefusedNames {
    orders: OrderedMap<RefusedName, OrderId>,
    by_slot: OrderedMap<u32, RefusedName>,
}

impl RefusedNames {
    pub(crate) fn order_of(&self, name: RefusedName) -> Option<OrderId> {
        self.orders.get(name)
    }

    pub(crate) fn set(&mut self, name: RefusedName, order: OrderId) {
        if let Some(earlier_order) = self.orders.get(name) {
            self.by_slot.remove(earlier_order.slot().0);
        }
        if let Some(earlier_name) = self.by_slot.get(order.slot().0) {
            self.orders.remove(earlier_name);
        }
        self.orders.insert(name, order);
        self.by_slot.insert(order.slot().0, name);
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let first = self.by_slot.first_from(0);
        let all = std::iter::successors(first, |(slot, _)| self.by_slot.first_from(slot + 1));
        w.count(all.clone().count());
        for (_, name) in all {
            w.u32(name.session.0);
            w.u32(name.hub_firm);
            w.bytes(&name.cl_ord_id);
            w.u64(self.order_of(name).expect("both maps have each name").0);
        }
    }

    pub(crate) fn load(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for _ in 0..r.u32()? {
            let session = SessionIndex(r.u32()?);
            let name = RefusedName { session, hub_firm: r.u32()?, cl_ord_id: *r.array()? };
            self.set(name, OrderId(r.u64()?));
        }
        Ok(())
    }
}
