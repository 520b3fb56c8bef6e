//! The fast path of a replace by which a plain order loses its time priority.

use super::cancel::OrderReference;
use super::terms::{
    Placement, has_special_checks, limit_price, may_count_above_limit, tradable_lots,
};
use super::{count_request, inbound, sender};
use crate::log::command::TIME_IN_FORCE_OF_ORDER;
use crate::log::output::Output;
use crate::rules::orders::entry::plain_exposure;
use crate::rules::prefetch::Prepared;
use crate::rules::session::inbound::Inbound;
use crate::state::book::Kind;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::table::Order;
use crate::state::units::Lots;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, Conditions, Decimal8Null, OrdType};

impl Engine {
    #[inline(never)]
    pub(super) fn replace_plain<const IS_ROUTED: bool>(
        &mut self,
        replace: &j::ReplaceOrder,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        // 1. Find the order, and check its new terms.
        let session_index = sender(&replace.head);
        let command = &inbound(prepared.command, &replace.head, replace);
        let reference = OrderReference {
            head: &replace.head,
            cl_ord_id: &replace.cl_ord_id,
            orig_cl_ord_id: &replace.orig_cl_ord_id,
            order_id: replace.order_id.get(),
            instrument: replace.instrument.get(),
            side: replace.side,
        };
        let slot = self.find_referenced_order::<IS_ROUTED>(&reference, prepared)?;
        if !self.is_plain(slot)
            || command.is_extended() && !self.only_repeats_terms(session_index, slot, command)
        {
            return None;
        }
        let order = self.orders.get(slot);
        let placement = self.check_plain_replace(session_index, order, replace)?;
        let Placement { instrument, side, conditions, price, lots, .. } = placement;
        let old = plain_exposure(self.owners.get(order.owner).account, order);
        let open = lots - Lots(order.filled_lots);
        let new = self.risk.new_exposure(old.account, instrument.0, side, price, open);
        if may_count_above_limit(&self.books, &self.instruments[instrument], &new)
            && !self.passes_at_counted_price(&{ new })
        {
            return None;
        }
        if !self.risk.enter_plain(Some(&old), &new) {
            return None;
        }

        // 2. Take the order out of its book, and change it.
        let session = &mut self.sessions[session_index];
        count_request!(self, session, replace.head, IS_ROUTED);
        if self.details.has(slot) {
            self.replace_details(session_index, slot, command);
        }
        self.remove_plain_from_book(slot, sink);
        let order = &mut self.orders.record_mut(slot).order;
        let cl_ord_id = prepared.cl_ord_id.of(session_index, &replace.cl_ord_id);
        order.cl_ord_id =
            self.ids.rename(slot, cl_ord_id, &mut self.sessions[session_index].finished);
        order.ticks = price.0;
        order.lots = lots.0;
        order.maker_ppm = new.maker_ppm;
        order.taker_ppm = new.taker_ppm;

        // 3. Report, then trade or rest.
        self.report_replaced(slot, replace.orig_cl_ord_id, sink);
        if conditions == Conditions::EMPTY && self.books.may_trade(instrument.0, side, price.0) {
            self.trade_with_book(slot, false, 0, sink);
        } else {
            self.rest_plain(slot, sink);
        }
        Some(())
    }

    /// Whether the extensions of a replace change nothing. Many clients repeat the order's account
    /// in each replace.
    #[inline(never)]
    fn only_repeats_terms(&self, session: SessionIndex, slot: Slot, command: &Inbound<'_>) -> bool {
        self.extension::<j::OrderDetails>(command).is_none()
            && self.replaced_terms(session, slot, command) == Ok(None)
    }

    /// The order's new terms. `None`: they are invalid, or the order would keep its priority.
    #[inline(always)]
    fn check_plain_replace(
        &self,
        session: SessionIndex,
        order: &Order,
        replace: &j::ReplaceOrder,
    ) -> Option<Placement> {
        let Order { instrument, side, ord_type, time_in_force, conditions, .. } = *order;
        let is_same_time = replace.time_in_force == TIME_IN_FORCE_OF_ORDER
            || replace.time_in_force == time_in_force.into();
        let is_limit = replace.ord_type == OrdType::Limit.into()
            && replace.unsupported == Boolean::False.into()
            && replace.stop_px == Decimal8Null::NULL
            && replace.display_qty == Decimal8Null::NULL;
        let definition = &self.instruments[instrument];
        let price = limit_price(definition, replace.price.get()?)?;
        let lots = tradable_lots(definition, replace.order_qty.get())?;
        let loses_priority =
            definition.replace_loses_place || price.0 != order.ticks || lots.0 > order.lots;
        let moved =
            Placement { instrument, side, ord_type, time_in_force, conditions, price, lots };
        let is_special = has_special_checks(&self.sessions[session], definition, conditions);
        (is_same_time
            && is_limit
            && loses_priority
            && lots.0 > order.filled_lots
            && (!is_special || self.passes_special_checks(session, &moved))
            && self.books.has_unreserved_price(instrument.0, Kind::Shown, side, price.0))
        .then_some(moved)
    }
}
