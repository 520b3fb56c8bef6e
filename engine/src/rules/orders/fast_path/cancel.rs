//! The fast path of a cancel, and the search for the order that a cancel or replace names.

use crate::log::command::extension_offset;
use crate::log::output::Output;
use crate::rules::prefetch::Hashes;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::Named;
use sbe_schemas::journal as j;
use sbe_schemas::types::{OrdStatus, SideCode};

/// What a cancel or replace says about its order.
pub(super) struct Reference<'a> {
    pub(super) name: Named<'a>,
    pub(super) orig: Named<'a>,
    /// 0: not given.
    pub(super) order_id: u64,
    pub(super) instrument: u32,
    pub(super) side: SideCode,
}

impl Engine {
    #[inline(always)]
    pub(super) fn cancel_plain(
        &mut self,
        at: SessionIndex,
        cancel: &j::CancelOrder,
        hashes: Hashes,
        sink: &mut Output<'_>,
    ) -> bool {
        if extension_offset(&cancel.head) != 0 {
            return false;
        }
        let name = hashes.name.of(at, &cancel.cl_ord_id);
        let reference = Reference {
            name,
            orig: hashes.orig.of(at, &cancel.orig_cl_ord_id),
            order_id: cancel.order_id.get(),
            instrument: cancel.instrument.get(),
            side: cancel.side,
        };
        let Some(slot) = self.plain_target(&reference) else { return false };
        // Before the order's own name is finished: see `on_cancel_order`.
        self.ids.use_up(name, slot, &mut self.sessions[at].finished);
        self.leave_plain(slot, sink);
        let avg_px = self.report_cancel_of_client(slot, cancel, sink);
        if self.details.has(slot) {
            self.finish_details(slot);
        }
        self.forget_plain(slot, OrdStatus::Canceled, avg_px);
        true
    }

    /// The plain order that a request with a new name refers to by its current ClOrdID.
    #[inline(always)]
    pub(super) fn plain_target(&mut self, reference: &Reference<'_>) -> Option<Slot> {
        let Reference { name, orig, order_id, instrument, side } = *reference;
        let slot = self.ids.find_open(orig)?;
        let record = self.orders.record(slot);
        let is_right = (order_id == 0 || order_id == record.order.id.0)
            && instrument == record.order.instrument.number()
            && side == record.order.side.into()
            && self.ids.has_room(1)
            && self.ids.is_new(name, &self.sessions[name.session].finished);
        (is_right && (!record.is_special || self.mark_if_plain(slot))).then_some(slot)
    }
}
