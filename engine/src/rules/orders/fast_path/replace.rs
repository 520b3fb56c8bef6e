//! The fast path of a replace that moves a plain order to another place in its book.

use super::cancel::Reference;
use super::terms::{Placement, has_special_checks, limit_price, tradable_lots};
use super::{count_request, inbound, sender};
use crate::log::command::TIME_IN_FORCE_OF_ORDER;
use crate::log::output::Output;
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
    pub(super) fn replace_plain(
        &mut self,
        replace: &j::ReplaceOrder,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        let (at, m) = (sender(&replace.head), &inbound(prepared.command, &replace.head, replace));
        let reference = Reference {
            head: &replace.head,
            cl_ord_id: &replace.cl_ord_id,
            orig_cl_ord_id: &replace.orig_cl_ord_id,
            order_id: replace.order_id.get(),
            instrument: replace.instrument.get(),
            side: replace.side,
        };
        let slot = self.named_order(&reference, prepared)?;
        if !self.is_plain(slot) || m.is_extended() && !self.only_repeats_terms(at, slot, m) {
            return None;
        }
        let order = self.orders.get(slot);
        let placement = self.plain_move(at, order, replace)?;
        let Placement { instrument, side, conditions, price, lots, .. } = placement;
        let (old, open) = (self.exposure_of(order), lots - Lots(order.filled_lots));
        let new = self.risk.new_exposure(old.account, instrument.0, side, price, open);
        self.risk.enter_plain(Some(&old), &new).then_some(())?;

        let session = &mut self.sessions[at];
        count_request!(self, session, replace.head);
        if self.details.has(slot) {
            self.replace_details(at, slot, m);
        }
        self.leave_plain(slot, sink);
        let order = &mut self.orders.record_mut(slot).order;
        let name = prepared.name.of(at, &replace.cl_ord_id);
        order.cl_ord_id = self.ids.rename(slot, name, &mut self.sessions[at].finished);
        (order.ticks, order.lots) = (price.0, lots.0);
        (order.maker_ppm, order.taker_ppm) = (new.maker_ppm, new.taker_ppm);
        self.report_replaced(slot, replace.orig_cl_ord_id, sink);
        if conditions == Conditions::EMPTY && self.books.may_trade(instrument.0, side, price.0) {
            self.trade_with_book(slot, false, 0, sink);
        } else {
            self.rest_plain(slot, sink);
        }
        Some(())
    }

    /// Many clients repeat the order's account in each replace.
    #[inline(never)]
    fn only_repeats_terms(&self, at: SessionIndex, slot: Slot, m: &Inbound<'_>) -> bool {
        self.extension::<j::OrderDetails>(m).is_none()
            && self.replaced_terms(at, slot, m) == Ok(None)
    }

    /// What the order changes to, if it loses its place.
    #[inline(always)]
    fn plain_move(
        &self,
        at: SessionIndex,
        order: &Order,
        r: &j::ReplaceOrder,
    ) -> Option<Placement> {
        let Order { instrument, side, ord_type, time_in_force, conditions, .. } = *order;
        let is_same_time =
            r.time_in_force == TIME_IN_FORCE_OF_ORDER || r.time_in_force == time_in_force.into();
        let is_limit = r.ord_type == OrdType::Limit.into()
            && r.unsupported == Boolean::False.into()
            && r.stop_px == Decimal8Null::NULL
            && r.display_qty == Decimal8Null::NULL;
        let i = &self.instruments[instrument];
        let (price, lots) = (limit_price(i, r.price.get()?)?, tradable_lots(i, r.order_qty.get())?);
        let loses_place = i.replace_loses_place || price.0 != order.ticks || lots.0 > order.lots;
        let moved =
            Placement { instrument, side, ord_type, time_in_force, conditions, price, lots };
        let is_special = has_special_checks(&self.sessions[at], i, conditions);
        (is_same_time
            && is_limit
            && loses_place
            && lots.0 > order.filled_lots
            && (!is_special || self.passes_special_checks(at, &moved))
            && self.books.has_unreserved_price(instrument.0, Kind::Shown, side, price.0))
        .then_some(moved)
    }
}
