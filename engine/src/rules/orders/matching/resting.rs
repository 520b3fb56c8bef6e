//! An order enters its book, leaves it, or ends.
//!
//! Each step tests one flag of the order's record. For a plain order it then skips the lists, heaps
//! and indexes that only special orders are in.

use super::kind_of;
use crate::log::emitter::emitter;
use crate::log::output::Output;
use crate::rules::market::book_messages::compute_checksum_share;
use crate::rules::orders::entry::exposure_of_record;
use crate::rules::orders::reports::{avg_px, outcome_with};
use crate::state::book::slot::Slot;
use crate::state::book::{Kind, Slice};
use crate::state::engine::Engine;
use crate::state::orders::cl_ord_ids::ClOrdId;
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::{Order, Record};
use crate::state::orders::trailing::Distance;
use crate::state::units::Ticks;
use sbe_schemas::types::{CancelCause, OrdStatus, Side};

impl Engine {
    /// Clears `is_special` of an order that is plain, so that the fast path can take it. The
    /// general path and a snapshot set that flag. Returns whether the order is plain.
    #[inline(never)]
    pub(crate) fn mark_if_plain(&mut self, slot: Slot) -> bool {
        let order = self.orders.get(slot);
        if !self.fast_path_enabled || !order.is_plain() {
            return false;
        }
        let share =
            compute_checksum_share(&self.instruments[order.instrument], order, order.open_lots());
        self.orders.mark_if_plain(slot, share)
    }

    /// Puts an order at the back of the queue at its price, and publishes it if it is shown. The
    /// page for its price was free when the order was checked; if it no longer is, the order ends.
    pub(crate) fn enter_book(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let Record { order, is_special, .. } = self.orders.record(slot);
        let side = order.side;
        let ticks = order.ticks;
        let kind = kind_of(order, self.rules);
        if !is_special && self.books.has_price_room(order.instrument.0, kind, side, ticks) {
            return self.rest_plain(slot, sink);
        }
        if !self.insert_in_ladder(slot, kind, side, ticks) {
            let cause = CancelCause::CapacityReached;
            return self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
        self.note_best_price_change(self.orders.get(slot).instrument);
        if kind == Kind::Shown {
            self.publish_shown(slot, sink);
        } else if self.orders.get(slot).is_market() {
            self.enlist_market_order(slot);
        }
    }

    /// Publishes what an order shows at the back of its queue.
    #[inline(never)]
    pub(super) fn publish_shown(&mut self, slot: Slot, sink: &mut Output<'_>) {
        self.publish_add(slot, self.books.shown_lots(slot), sink);
    }

    /// As [`Self::enter_book`], for a plain order at a price that has room.
    #[inline(never)]
    pub(crate) fn rest_plain(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let record = self.orders.record_mut(slot);
        let Order { instrument, side, ticks, .. } = record.order;
        let lots = record.order.open_lots();
        self.books.rest_shown(slot, instrument.0, side, ticks, lots);
        let book = self.books.book_mut(instrument.0);
        let definition = &self.instruments[instrument];
        emitter!(self, sink).publish_add(book, definition, record, lots);
        self.note_best_price_change(instrument);
    }

    /// As [`Self::remove_from_book`], for a plain order that rests.
    #[inline(always)]
    pub(crate) fn remove_plain_from_book(&mut self, slot: Slot, sink: &mut Output<'_>) {
        self.books.unrest(slot);
        let Record { order, checksum_share, .. } = self.orders.record(slot);
        emitter!(self, sink).publish_delete(
            self.books.book_mut(order.instrument.0),
            order,
            *checksum_share,
        );
    }

    /// Adds an order to a ladder, or to its trailing group, without publishing it. `false`: there
    /// is no memory for its price.
    #[inline]
    fn insert_in_ladder(&mut self, slot: Slot, kind: Kind, side: Side, ticks: Ticks) -> bool {
        let enters_late = std::mem::take(&mut self.orders.get_mut(slot).enters_late);
        let order = self.orders.get(slot);
        if kind == Kind::Stop && self.is_in_trailing_group(order) {
            self.join_trailing_group(slot);
            return true;
        }
        let display = if kind == Kind::Shown { order.display() } else { None };
        let slice = display.map(|lots| {
            if self.instruments[order.instrument].iceberg_counts_fills {
                Slice { lots, first_lots: lots - order.filled_lots % lots }
            } else {
                Slice { lots, first_lots: lots }
            }
        });
        let instrument = order.instrument;
        let open = order.open_lots();
        let is_rejected = enters_late
            && self
                .check_price_page(
                    self.owners.get(order.owner).account,
                    instrument,
                    kind,
                    side,
                    ticks,
                )
                .is_err();
        if is_rejected
            || !self.books.rest_sliced(slot, instrument.0, kind, side, ticks, open, slice)
        {
            return false;
        }
        self.books.book_mut(instrument.0).indicated_at = None;
        self.index_auction_order(slot, true);
        true
    }

    /// Puts an order where it waits for its trigger or for the closing auction. The order is
    /// cancelled if another order of its list has taken the room that was checked.
    #[cold]
    pub(crate) fn park_order(
        &mut self,
        slot: Slot,
        kind: Kind,
        ticks: Ticks,
        sink: &mut Output<'_>,
    ) {
        if kind == Kind::QuotedStop {
            self.books.expect_quoted_stops();
        }
        let order = self.orders.get(slot);
        let side = if kind == order.stop_kind() { order.trigger_side() } else { order.side };
        if !self.insert_in_ladder(slot, kind, side, ticks) {
            let cause = CancelCause::CapacityReached;
            self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
    }

    /// Removes an order from its book and from the feed.
    pub(crate) fn remove_from_book(&mut self, slot: Slot, sink: &mut Output<'_>) {
        if self.is_in_trailing_group(self.orders.get(slot)) {
            self.leave_trailing_group(slot);
        }
        let Some(kind) = self.books.resting_as(slot) else { return };
        let shown = self.books.shown_lots(slot);
        self.books.unrest(slot);
        self.books.book_mut(self.orders.get(slot).instrument.0).indicated_at = None;
        if kind == Kind::Shown {
            self.publish_delete(slot, shown, sink);
        }
    }

    /// Ends an open order without a trade: removes it, reports it, and stores its outcome.
    /// `request`: the ClOrdID of the cancel request, if one caused this.
    pub(crate) fn end_order(
        &mut self,
        slot: Slot,
        status: OrdStatus,
        cause: CancelCause,
        request: Option<&ClOrdId>,
        sink: &mut Output<'_>,
    ) {
        self.remove_from_book(slot, sink);
        self.report_canceled(slot, status, cause, request, sink);
        self.finish_order(slot, status, sink);
    }

    /// Frees the slot and the reservation of an order that has ended. Its ClOrdID keeps the
    /// outcome.
    pub(crate) fn finish_order(&mut self, slot: Slot, status: OrdStatus, sink: &mut Output<'_>) {
        debug_assert!(!self.books.rests(slot), "the order has left its book");
        if self.details.has(slot) {
            self.finish_details(slot);
        }
        if self.orders.record(slot).is_special | self.backlog.is_active {
            self.unindex_special_order(slot, status, sink);
        }
        let record @ Record { order, link, .. } = self.orders.record(slot);
        let owner = self.owners.get_mut(order.owner);
        self.risk.release(&exposure_of_record(owner.account, record));
        let average = avg_px(&self.instruments[order.instrument], order);
        let finished = &mut self.sessions[owner.session].finished;
        let outcome = self.ids.finish_order(slot, finished);
        *outcome = outcome_with(order, status, average);
        let instrument = order.instrument;
        let link = *link;
        let own_links = order.own_links();
        self.orders.remove_between(own_links, &mut owner.orders);
        self.lookups.orders.unlink(&mut self.orders, link);
        self.books.give_back(slot);
        self.note_best_price_change(instrument);
    }

    /// Removes an order that ends from the lists, heaps and indexes of special orders.
    #[cold]
    #[inline(never)]
    fn unindex_special_order(&mut self, slot: Slot, status: OrdStatus, sink: &mut Output<'_>) {
        if self.orders.get(slot).role != ListRole::Single {
            self.leave_list(slot, sink);
        }
        if self.orders.get(slot).distance != Distance::NONE {
            self.trailing.remove(slot, self.owners.get(self.books.owner(slot)).account);
        }
        if self.backlog.is_active {
            self.move_jobs_past(slot, status);
        }
        self.index_auction_order(slot, false);
        if self.orders.get(slot).expire_time != 0 {
            self.expiry.remove(&mut self.orders, slot);
            self.update_next_due();
        }
    }
}
