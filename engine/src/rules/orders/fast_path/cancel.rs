//! The fast path of a cancel, and the search for the order that a cancel or replace names.

use super::{count_request, is_next, sender};
use crate::log::emitter::emitter;
use crate::log::output::Output;
use crate::rules::orders::entry::plain_exposure;
use crate::rules::orders::reports::{Subject, avg_px, outcome_with};
use crate::rules::prefetch::Prepared;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::orders::cl_ord_ids::ClOrdId;
use crate::state::orders::table::Order;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CancelCause, CommandHead, OrdStatus, SideCode};

/// What a cancel or replace says about its order.
pub(super) struct Reference<'a> {
    pub(super) head: &'a CommandHead,
    pub(super) cl_ord_id: &'a ClOrdId,
    pub(super) orig_cl_ord_id: &'a ClOrdId,
    /// 0: not given.
    pub(super) order_id: u64,
    pub(super) instrument: u32,
    pub(super) side: SideCode,
}

impl Reference<'_> {
    #[inline(always)]
    fn agrees_with(&self, order: &Order) -> bool {
        (self.order_id == 0 || self.order_id == order.id.0)
            && self.instrument == order.instrument.number()
            && self.side == order.side.into()
    }
}

impl Engine {
    #[inline(always)]
    pub(super) fn cancel_plain(
        &mut self,
        cancel: &j::CancelOrder,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        if cancel.head.extension_offset() != 0 {
            return None;
        }
        let reference = Reference {
            head: &cancel.head,
            cl_ord_id: &cancel.cl_ord_id,
            orig_cl_ord_id: &cancel.orig_cl_ord_id,
            order_id: cancel.order_id.get(),
            instrument: cancel.instrument.get(),
            side: cancel.side,
        };
        let (at, slot) = (sender(&cancel.head), self.named_order(&reference, prepared)?);
        let (session, record) = (&mut self.sessions[at], self.orders.record(slot));
        let is_ordinary =
            !(record.is_special || self.details.has(slot) || self.third_parties.of(slot) != 0);
        if !is_ordinary {
            return self.cancel_with_details(cancel, prepared, slot, sink);
        }
        count_request!(self, session, cancel.head);
        // Before the order's own name is finished: see `on_cancel_order`.
        self.ids.use_up(prepared.name.of(at, &cancel.cl_ord_id), slot, &mut session.finished);

        let (order, instrument) = (&record.order, record.order.instrument);
        self.books.remove(slot);
        let book = self.books.book_mut(instrument.0);
        emitter!(self, sink).delete(book, order, record.checksum_share);
        let (i, owner) = (&self.instruments[instrument], self.owners.get_mut(order.owner));
        let average = avg_px(i, order);
        let outcome = self.ids.finish_order(slot, &mut session.finished);
        *outcome = outcome_with(order, OrdStatus::Canceled, average);
        self.risk.release(&plain_exposure(owner.account, order));
        let copy = session.copied_to;
        let mut emitter = emitter!(self, sink);
        emitter.write_cancel_of_client(Subject { order, i, owner, session }, cancel, average);
        emitter.counters.hash(emitter.sink.slot());
        let (link, own_links) = (record.link, order.own_links());
        self.orders.remove_between(own_links, &mut owner.orders);
        self.lookups.orders.unlink(&mut self.orders, link);
        match copy {
            None => sink.publish(),
            Some(copy) => {
                self.publish_with_copy::<oe::ExecutionReportCanceled>(at, copy, slot, sink)
            }
        }
        self.note_quotes(instrument);
        Some(())
    }

    /// Cancels an order whose report needs more than its record, if it is plain.
    #[cold]
    #[inline(never)]
    fn cancel_with_details(
        &mut self,
        cancel: &j::CancelOrder,
        prepared: &Prepared<'_>,
        slot: Slot,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        self.is_plain(slot).then_some(())?;
        let at = sender(&cancel.head);
        let session = &mut self.sessions[at];
        count_request!(self, session, cancel.head);
        self.ids.use_up(prepared.name.of(at, &cancel.cl_ord_id), slot, &mut session.finished);
        self.leave_plain(slot, sink);
        let (status, request) = (OrdStatus::Canceled, Some(&cancel.cl_ord_id));
        self.report_canceled(slot, status, CancelCause::Client, request, sink);
        self.forget(slot, status, sink);
        Some(())
    }

    /// The order that the next request of a session refers to by its current ClOrdID, if the request
    /// has a new name.
    #[inline(always)]
    pub(super) fn named_order(
        &self,
        reference: &Reference<'_>,
        prepared: &Prepared<'_>,
    ) -> Option<Slot> {
        let at = sender(reference.head);
        let session = self.sessions.get(at.place()).filter(|s| is_next(s, reference.head))?;
        let name = prepared.name.of(at, reference.cl_ord_id);
        if !(self.ids.is_new(name, &session.finished) && self.ids.has_room(1)) {
            return None;
        }
        let orig = prepared.orig.of(at, reference.orig_cl_ord_id);
        let slot = self.ids.find_open(orig, prepared.probable_slot)?;
        reference.agrees_with(self.orders.get(slot)).then_some(slot)
    }

    #[inline(always)]
    pub(super) fn is_plain(&mut self, slot: Slot) -> bool {
        !self.orders.record(slot).is_special || self.mark_if_plain(slot)
    }
}
