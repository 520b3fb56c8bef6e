//! The fast path of a new order.

use super::terms::{Placement, has_special_checks, limit_price, tradable_lots};
use crate::log::command::extension_offset;
use crate::log::event::write_message;
use crate::log::output::Output;
use crate::rules::emit::next_head;
use crate::rules::orders::reports::{Recipients, publish_report};
use crate::state::book::slot::{OrderId, Slot};
use crate::state::book::{Kind, opposite};
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::orders::cl_ord_ids::NameHash;
use crate::state::orders::table::Order;
use crate::state::units::TickPrice;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Boolean, Conditions, Decimal8Null, EventFlags, OrdType, SelfTrade, TimeInForce,
};

impl Engine {
    #[inline(always)]
    pub(super) fn enter_plain(
        &mut self,
        at: SessionIndex,
        new: &j::NewOrder,
        hash: NameHash,
        sink: &mut Output<'_>,
    ) -> bool {
        let Some((slot, placement)) = self.admit_plain(at, new, hash) else { return false };
        let Placement { instrument, side, ord_type, time_in_force, conditions, price, .. } =
            placement;
        if conditions != Conditions::EMPTY {
            self.confirm_post_only(at, slot, sink);
        } else {
            self.confirm_plain(at, slot, new, sink);
            if self.books.may_trade(instrument.0, side, price.0) {
                self.trade_with_book(slot, false, 0, sink);
                return true;
            }
            if ord_type == OrdType::Market || time_in_force == TimeInForce::ImmediateOrCancel {
                self.done_working(slot, sink);
                return true;
            }
        }
        self.rest_plain(slot, sink);
        true
    }

    /// Checks an order and stores it. `None`: nothing has changed.
    #[inline(always)]
    fn admit_plain(
        &mut self,
        at: SessionIndex,
        new: &j::NewOrder,
        hash: NameHash,
    ) -> Option<(Slot, Placement)> {
        let (session, name) = (&self.sessions[at], hash.of(at, &new.cl_ord_id));
        if has_rare_terms(new) {
            return None;
        }
        let self_trade = match new.self_trade.known()? {
            SelfTrade::SessionDefault => session.self_trade,
            mode => mode,
        };
        let (owner, placement) = (self.plain_owner(at, new)?, self.plain_placement(at, new)?);
        let Placement { instrument, side, ord_type, time_in_force, conditions, price, lots } =
            placement;
        let is_admissible = self.ids.is_new(name, &session.finished)
            && self.books.has_unreserved_slot()
            && self.ids.has_room(1)
            && self.books.has_unreserved_price(instrument.0, Kind::Shown, side, price.0);
        if !is_admissible {
            return None;
        }
        let account = self.owners.get(owner).account;
        let exposure = self.risk.new_exposure(account, instrument.0, side, price, lots);
        if !self.risk.enter_plain(None, &exposure) {
            return None;
        }

        let slot = self.books.take(owner);
        let id = self.books.id(slot);
        let order = Order {
            id,
            lots: lots.0,
            ticks: price.0,
            cl_ord_id: self.ids.insert(name, id),
            owner,
            instrument,
            maker_ppm: exposure.maker_ppm,
            taker_ppm: exposure.taker_ppm,
            side,
            ord_type,
            time_in_force,
            conditions,
            self_trade,
            capacity: new.capacity,
            parties: new.parties,
            ..Order::BLANK
        };
        self.orders.insert_plain(slot, order, &mut self.owners.get_mut(owner).orders);
        self.lookups.orders.push(&mut self.orders, slot);
        self.third_parties.set(slot, 0);
        Some((slot, placement))
    }

    /// The owner for the order's account, if its Parties are those of the session. The first order
    /// for an account takes the general path, which adds the owner.
    #[inline(always)]
    fn plain_owner(&self, at: SessionIndex, new: &j::NewOrder) -> Option<u32> {
        let (firm, user) = (new.party_firm.get(), new.party_user.get());
        if firm | user != 0 && !self.are_own(at, firm, user) {
            return None;
        }
        let own = self.sessions[at].own?;
        if new.account == [0; 16] || new.account == self.owners.get(own).name {
            return Some(own);
        }
        self.known_owner(at, &new.account)
    }

    #[inline(always)]
    fn plain_placement(&self, at: SessionIndex, new: &j::NewOrder) -> Option<Placement> {
        use TimeInForce::{Day, GoodTillCancel, ImmediateOrCancel};
        let is_plain = |time: &_| matches!(time, Day | GoodTillCancel | ImmediateOrCancel);
        let time_in_force = new.time_in_force.known().filter(is_plain)?;
        let instrument = InstrumentIndex(new.instrument.get().wrapping_sub(1));
        let (i, side) = (self.instruments.get(instrument.place())?, new.side.known()?);
        let (ord_type, price) = match new.price.get() {
            Some(price) if new.ord_type == OrdType::Limit.into() => {
                (OrdType::Limit, limit_price(i, price)?)
            }
            None if new.ord_type == OrdType::Market.into() => {
                let best = self.books.best_of(instrument.0, opposite(side));
                (OrdType::Market, TickPrice(i.protected(side, best)))
            }
            _ => return None,
        };
        let (lots, conditions) = (tradable_lots(i, new.order_qty.get())?, new.conditions);
        let order =
            || Placement { instrument, side, ord_type, time_in_force, conditions, price, lots };
        let is_special = has_special_checks(&self.sessions[at], i, conditions);
        (!is_special || self.passes_special_checks(at, &order())).then(order)
    }

    /// Reports a new order without conditions, from its request.
    #[inline(always)]
    fn confirm_plain(
        &mut self,
        at: SessionIndex,
        slot: Slot,
        new: &j::NewOrder,
        sink: &mut Output<'_>,
    ) {
        let Order { id: OrderId(id), owner, .. } = *self.orders.get(slot);
        let exec_id = self.next_exec_id();
        let (event, cause) = (sink.slot(), self.cause());
        let session = &mut self.sessions[at];
        let to = Recipients { session: at, copy: session.copied_to, slot };
        event.head = next_head(session, at, EventFlags::EMPTY, cause);
        write_message!(
            event,
            oe::ExecutionReportNew {
                order_id: id.into(),
                exec_id: exec_id.into(),
                cl_ord_id: new.cl_ord_id,
                account: self.owners.get(owner).name,
                instrument: new.instrument,
                user: session.user.into(),
                price: new.price,
                order_qty: new.order_qty,
                side: new.side,
                ord_type: new.ord_type,
                time_in_force: new.time_in_force,
                stop_px: Decimal8Null::NULL,
                display_qty: Decimal8Null::NULL,
                min_qty: Decimal8Null::NULL,
                expire_time: 0.into(),
                conditions: Conditions::EMPTY,
                copy_of: 0.into(),
                capacity: new.capacity,
                parties: new.parties,
                firm: session.firm.into(),
            }
        );
        publish_report!(self, ExecutionReportNew, event, to, sink);
    }

    /// FIX reports of a post-only order have details.
    #[inline(never)]
    fn confirm_post_only(&mut self, at: SessionIndex, slot: Slot, sink: &mut Output<'_>) {
        self.note_details(at, slot, None);
        self.report_new(slot, 0, sink);
    }
}

/// One test for everything that only the general path knows.
#[inline(always)]
fn has_rare_terms(new: &j::NewOrder) -> bool {
    let given = |value: Decimal8Null| (value.get().unwrap_or(i64::MIN) ^ i64::MIN) as u64;
    given(new.stop_px) | given(new.display_qty) | given(new.min_qty) | new.expire_time.get() != 0
        || extension_offset(&new.head) != 0
        || new.unsupported != Boolean::False.into()
}
