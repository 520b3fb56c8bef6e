//! The fast path of a cancel, and the search for the order that a cancel or replace names.

use super::{count_request, is_next_in_sequence, sender};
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

/// The fields by which a cancel or replace identifies its order.
pub(super) struct OrderReference<'a> {
    pub(super) head: &'a CommandHead,
    pub(super) cl_ord_id: &'a ClOrdId,
    pub(super) orig_cl_ord_id: &'a ClOrdId,
    /// 0: not given.
    pub(super) order_id: u64,
    pub(super) instrument: u32,
    pub(super) side: SideCode,
}

impl OrderReference<'_> {
    #[inline(always)]
    fn agrees_with(&self, order: &Order) -> bool {
        (self.order_id == 0 || self.order_id == order.id.0)
            && self.instrument == order.instrument.number()
            && self.side == order.side.into()
    }
}

impl Engine {
    #[inline(always)]
    pub(super) fn cancel_plain<const IS_ROUTED: bool>(
        &mut self,
        cancel: &j::CancelOrder,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        // 1. Find the order.
        if cancel.head.extension_offset() != 0 {
            return None;
        }
        let reference = OrderReference {
            head: &cancel.head,
            cl_ord_id: &cancel.cl_ord_id,
            orig_cl_ord_id: &cancel.orig_cl_ord_id,
            order_id: cancel.order_id.get(),
            instrument: cancel.instrument.get(),
            side: cancel.side,
        };
        let session_index = sender(&cancel.head);
        let slot = self.find_referenced_order::<IS_ROUTED>(&reference, prepared)?;
        let session = &mut self.sessions[session_index];
        let record = self.orders.record(slot);
        let is_ordinary =
            !(record.is_special || self.details.has(slot) || self.third_parties.of(slot) != 0);
        if !is_ordinary || session.has_hours() {
            return self.cancel_with_details::<IS_ROUTED>(cancel, prepared, slot, sink);
        }
        count_request!(self, session, cancel.head, IS_ROUTED);
        // 2. Record the request's ClOrdID, before the order's own is finished: see
        // `on_cancel_order`.
        self.ids.add_of_cancel(
            prepared.cl_ord_id.of(session_index, &cancel.cl_ord_id),
            slot,
            &mut session.finished,
        );

        // 3. Remove the order from its book, and release what it has reserved.
        let order = &record.order;
        let instrument = record.order.instrument;
        self.books.remove(slot);
        let book = self.books.book_mut(instrument.0);
        emitter!(self, sink).publish_delete(book, order, record.checksum_share);
        let definition = &self.instruments[instrument];
        let owner = self.owners.get_mut(order.owner);
        let average = avg_px(definition, order);
        let outcome = self.ids.finish_order(slot, &mut session.finished);
        *outcome = outcome_with(order, OrdStatus::Canceled, average);
        self.risk.release(&plain_exposure(owner.account, order));

        // 4. Write the report, free the order's slot, and publish.
        let drop_copy = session.copied_to;
        let mut emitter = emitter!(self, sink);
        emitter.write_cancel_of_client(
            Subject { order, definition, owner, session },
            cancel,
            average,
        );
        if IS_ROUTED {
            self.partitions.queue_plain_report(emitter.sink.slot());
        }
        emitter.counters.hash(emitter.sink.slot());
        let link = record.link;
        let own_links = order.own_links();
        self.orders.remove_between(own_links, &mut owner.orders);
        self.lookups.orders.unlink(&mut self.orders, link);
        match drop_copy {
            None => sink.publish(),
            Some(drop_copy) => self.publish_with_copy::<oe::ExecutionReportCanceled>(
                session_index,
                drop_copy,
                slot,
                sink,
            ),
        }
        self.note_best_price_change(instrument);
        Some(())
    }

    /// Cancels an order whose report needs more than its record, if it is plain.
    #[cold]
    #[inline(never)]
    fn cancel_with_details<const IS_ROUTED: bool>(
        &mut self,
        cancel: &j::CancelOrder,
        prepared: &Prepared<'_>,
        slot: Slot,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        if !self.is_plain(slot) {
            return None;
        }
        let session_index = sender(&cancel.head);
        let session = &mut self.sessions[session_index];
        count_request!(self, session, cancel.head, IS_ROUTED);
        self.ids.add_of_cancel(
            prepared.cl_ord_id.of(session_index, &cancel.cl_ord_id),
            slot,
            &mut session.finished,
        );
        self.remove_plain_from_book(slot, sink);
        let status = OrdStatus::Canceled;
        let request = Some(&cancel.cl_ord_id);
        self.report_canceled(slot, status, CancelCause::Client, request, sink);
        self.finish_order(slot, status, sink);
        Some(())
    }

    /// The open order whose current ClOrdID is the request's OrigClOrdID. `None` also if the
    /// request is out of sequence, or its own ClOrdID has been used.
    #[inline(always)]
    pub(super) fn find_referenced_order<const IS_ROUTED: bool>(
        &self,
        reference: &OrderReference<'_>,
        prepared: &Prepared<'_>,
    ) -> Option<Slot> {
        let session_index = sender(reference.head);
        let session = self
            .sessions
            .get(session_index.place())
            .filter(|s| is_next_in_sequence::<IS_ROUTED>(s, reference.head))?;
        let cl_ord_id = prepared.cl_ord_id.of(session_index, reference.cl_ord_id);
        if !(self.ids.is_new(cl_ord_id, &session.finished) && self.ids.has_room(1)) {
            return None;
        }
        let orig_cl_ord_id = prepared.orig_cl_ord_id.of(session_index, reference.orig_cl_ord_id);
        let slot = self.ids.find_open(orig_cl_ord_id, prepared.probable_slot)?;
        reference.agrees_with(self.orders.get(slot)).then_some(slot)
    }

    #[inline(always)]
    pub(super) fn is_plain(&mut self, slot: Slot) -> bool {
        !self.orders.record(slot).is_special || self.mark_if_plain(slot)
    }
}
