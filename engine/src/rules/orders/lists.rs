//! Order lists: one order cancels the other, or an entry triggers its exits (docs/rulebook.md §1.5).
//!
//! All orders of a list are accepted or rejected together. Exits wait outside of the book until
//! their entry has ended. Of two orders that cancel each other only one can trade, so one of them
//! reserves for both (`ListRole::Covering`). `matching/` and `entry.rs` call this file before an
//! order trades, when it is replaced and when it ends. Next: `state/orders/lists.rs`.

use crate::log::output::Output;
use crate::rules::orders::matching::is_post_only;
use crate::rules::orders::needs::is_shortage;
use crate::rules::orders::validation::Checked;
use crate::rules::session::inbound::Inbound;
use crate::state::book::Kind;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::{Order, has_trigger};
use crate::state::partitions::fetches::Outcome;
use crate::state::partitions::waiting::Waiter;
use crate::state::risk::exposure::{Exposure, RiskReject};
use crate::state::units::Lots;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    CancelCause, Conditions, Decimal8Null, ListType, OrdRejReason, OrdStatus, OrdType, OrdTypeCode,
    RestateCause, TimeInForce,
};

/// Orders of the longest list: an entry and two exits.
pub const LIST_ORDERS_MAX: usize = 3;

/// Why a list is rejected.
struct Rejected {
    /// The order with the reason; `None`: it holds for all of them.
    order: Option<usize>,
    reason: OrdRejReason,
}

impl Engine {
    pub(crate) fn on_new_order_list(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let list = j::NewOrderList::view(command.bytes).expect("a command of this template");

        // Turn each entry into an order with its details.
        let mut orders = [j::NewOrder::ZERO; LIST_ORDERS_MAX];
        let count = list.orders.len();
        assert!((1..=LIST_ORDERS_MAX).contains(&count), "gateways reject others");
        let entries = list.orders.iter().map(|entry| *entry.block);
        orders.iter_mut().zip(entries).for_each(|(order, entry)| {
            *order = new_order(list.block, &entry);
        });
        let mut details =
            [j::OrderDetails { list_id: list.block.list_id, ..Message::ZERO }; LIST_ORDERS_MAX];
        for ((order, details), given) in
            orders.iter_mut().zip(&mut details).zip(self.extensions::<j::OrderDetails>(&command))
        {
            order.parties = given.parties;
            order.party_firm = given.firm;
            order.party_user = given.user;
            *details = given;
        }
        let orders = &orders[..count];
        if command.poss_resend() && self.report_known_list_orders(session, orders, sink) {
            return;
        }

        // Accept all orders, or reject each one.
        let list_type = list.block.list_type.known();
        match self.check_list(session, list_type, orders, &command) {
            Ok(checked) => {
                let annotated = std::array::from_fn::<_, LIST_ORDERS_MAX, _>(|position| {
                    (details[position], self.annotation_in(&command, position))
                });
                self.accept_list(session, list_type, orders, &annotated, checked, sink)
            }
            Err(rejected) => {
                let waits =
                    is_shortage(rejected.reason) && self.wait_if_short(session, command, sink);
                if waits {
                    return;
                }
                for (position, order) in orders.iter().enumerate() {
                    let reason = match rejected.order {
                        Some(other) if other != position => OrdRejReason::OtherOrderRefused,
                        _ => rejected.reason,
                    };
                    self.report_rejected(
                        session,
                        &command,
                        order,
                        Some(&details[position]),
                        reason,
                        sink,
                    );
                }
            }
        }
    }

    /// Responds to a possible resend with the state of the orders that are known. `false`: none is.
    fn report_known_list_orders(
        &mut self,
        session: SessionIndex,
        orders: &[j::NewOrder],
        sink: &mut Output<'_>,
    ) -> bool {
        orders.iter().fold(false, |any, order| {
            self.report_status_by_cl_ord_id(session, &order.cl_ord_id, sink) | any
        })
    }

    /// Checks the form of the list, then each order, then what they need together.
    fn check_list(
        &self,
        session: SessionIndex,
        list_type: Option<ListType>,
        orders: &[j::NewOrder],
        command: &Inbound<'_>,
    ) -> Result<[Option<Checked>; LIST_ORDERS_MAX], Rejected> {
        let of_all = |reason| Rejected { order: None, reason };
        if !is_valid_list(list_type, orders) {
            return Err(of_all(OrdRejReason::ListConflict));
        }
        let mut checked = [const { None }; LIST_ORDERS_MAX];
        for (position, order) in orders.iter().enumerate() {
            let rejected = |reason| Rejected { order: Some(position), reason };
            let known = self.find_cl_ord_id(self.cl_ord_id_key(session, &order.cl_ord_id));
            let is_repeated =
                orders[..position].iter().any(|other| other.cl_ord_id == order.cl_ord_id);
            if is_repeated || self.is_duplicate_cl_ord_id(session, known, command) {
                return Err(rejected(OrdRejReason::DuplicateOrder));
            }
            let is_exit = position > 0 && list_type == Some(ListType::OneTriggersOther);
            let result = if is_exit {
                self.check_exit_order(session, order)
            } else {
                self.check_new_order(session, order)
            };
            checked[position] = Some(result.map_err(rejected)?);
        }
        let account = checked[0].as_ref().map_or(0, |checked| checked.account);
        let full = |reject: RiskReject| of_all(reject.of_new());
        self.risk.check_count(account, orders.len() as u32).map_err(full)?;
        self.check_order_slots(account, orders.len()).map_err(|why| of_all(why.into()))?;
        if self.ids.has_room(orders.len()) {
            Ok(checked)
        } else {
            Err(of_all(OrdRejReason::CapacityReached))
        }
    }

    /// Stores and reports the orders of a checked list, and places those that are active.
    fn accept_list(
        &mut self,
        session: SessionIndex,
        list_type: Option<ListType>,
        orders: &[j::NewOrder],
        details: &[(j::OrderDetails, Option<j::Annotation>)],
        checked: [Option<Checked>; LIST_ORDERS_MAX],
        sink: &mut Output<'_>,
    ) {
        let has_entry = list_type == Some(ListType::OneTriggersOther);
        let exceeds_book = checked[0].as_ref().is_some_and(|entry| entry.exceeds_book);
        let mut slots = [Slot::NONE; LIST_ORDERS_MAX];
        for ((position, new), checked) in
            orders.iter().enumerate().zip(checked.into_iter().flatten())
        {
            let role = if has_entry && position == 0 { ListRole::Entry } else { ListRole::Exit };
            let order = Order { role, ..checked.order };
            let cl_ord_id = self.cl_ord_id_key(session, &new.cl_ord_id);
            self.ids.release(self.find_cl_ord_id(cl_ord_id));
            slots[position] = self.store_order(cl_ord_id, Checked { order, ..checked });
            let (details, annotation) = &details[position];
            self.store_order_details(session, slots[position], Some(details));
            self.details.annotate(self.books.id(slots[position]), *annotation);
        }
        let slots = &slots[..orders.len()];
        self.orders.link(slots);
        if !has_entry {
            self.reserve_for_oco_pair(slots[0], slots[1]);
        }
        slots.iter().for_each(|slot| self.report_new(*slot, 0, sink));
        self.tasks_mut().arriving = if has_entry { None } else { slots.get(1).copied() };
        if exceeds_book {
            self.take_whole_book(slots[0], sink);
        } else {
            self.place_order(slots[0], 0, sink);
        }
    }

    // --- One cancels the other ------------------------------------------------------------------

    /// Lets one of two orders reserve for both: the one with the higher price, which needs as much
    /// as the other one or more.
    pub(crate) fn reserve_for_oco_pair(&mut self, first: Slot, second: Slot) {
        debug_assert!(
            self.orders.get(first).side == self.orders.get(second).side,
            "both orders close one position"
        );
        let higher = self.orders.get(second).booked_ticks() > self.orders.get(first).booked_ticks();
        let (covering, covered) = if higher { (second, first) } else { (first, second) };
        self.set_list_role(covering, ListRole::Covering);
        self.set_list_role(covered, ListRole::Covered);
    }

    /// Changes the role of an order in its list, and adjusts its reservation.
    fn set_list_role(&mut self, slot: Slot, role: ListRole) {
        let before = self.exposure_of(self.orders.get(slot));
        self.orders.get_mut(slot).role = role;
        let after = self.exposure_of(self.orders.get(slot));
        if before != after {
            self.risk.change(&before, &after);
        }
    }

    /// Cancels the one-cancels-other sibling of each of these orders, which trade or trigger now.
    #[inline]
    pub(crate) fn cancel_oco_siblings<const N: usize>(
        &mut self,
        slots: [Slot; N],
        sink: &mut Output<'_>,
    ) {
        for slot in slots {
            if self.orders.get(slot).role.has_other() {
                self.cancel_oco_sibling(slot, sink);
            }
        }
    }

    #[cold]
    fn cancel_oco_sibling(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let [Some(other), None] = self.orders.others(slot) else {
            unreachable!("one of two orders has another one");
        };
        self.orders.unlink(slot);
        // The sibling releases its reservation first, so that both never reserve at the same time.
        self.set_list_role(other, ListRole::Exit);
        self.set_list_role(slot, ListRole::Single);
        self.cancel_list_order(other, CancelCause::OtherOrder, sink);
    }

    /// Cancels an order because of another one of its list. A running mass action skips the order,
    /// and counts it as affected.
    fn cancel_list_order(&mut self, slot: Slot, cause: CancelCause, sink: &mut Output<'_>) {
        if let Some(mut mass) = self.tasks.mass {
            mass.affected += 1;
            if mass.next == Some(slot) {
                mass.next = self.order_after(slot, mass.instrument);
            }
            self.tasks.mass = Some(mass);
        }
        if self.tasks.arriving == Some(slot) {
            self.tasks.arriving = None;
        }
        self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
    }

    // --- Entry and exits ------------------------------------------------------------------------

    /// Removes an order that ends from its list. Its sibling ends too. The exits of an entry are
    /// scheduled for its filled quantity, or are cancelled if it has none.
    #[cold]
    pub(crate) fn leave_list(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let Order { role, filled_lots, .. } = *self.orders.get(slot);
        let others = self.orders.others(slot);
        match role {
            ListRole::Single => {}
            ListRole::Covering | ListRole::Covered => self.cancel_oco_sibling(slot, sink),
            ListRole::Exit => {
                self.orders.unlink(slot);
                if let [Some(other), None] = others
                    && self.orders.get(other).role == ListRole::Entry
                {
                    self.set_list_role(other, ListRole::Single);
                }
            }
            ListRole::Entry => {
                self.orders.unlink(slot);
                for exit in others.into_iter().flatten() {
                    if filled_lots > 0 {
                        let id = self.orders.get(exit).id;
                        let order = self.orders.get_mut(exit);
                        order.lots = order.lots.min(filled_lots);
                        order.display_lots = order.display_lots.min(order.lots);
                        self.tasks_mut().follow_ups.exits.push_back(id);
                    } else {
                        self.cancel_list_order(exit, CancelCause::OtherOrder, sink);
                    }
                }
            }
        }
    }

    /// Activates an exit and its sibling, if the account's limits and balances allow them.
    pub(crate) fn enter_exit(&mut self, exit: OrderId, sink: &mut Output<'_>) {
        if self.books.find(exit).is_none() {
            self.end_attempt(Waiter::Exit(exit.0), Outcome::Rejected);
        }
        self.try_to_enter_exit(exit, sink);
        self.end_attempt(Waiter::Exit(exit.0), Outcome::Accepted);
    }

    fn try_to_enter_exit(&mut self, exit: OrderId, sink: &mut Output<'_>) {
        // The exit may have ended since it was scheduled, or have entered with its sibling.
        let Some(slot) = self.books.find(exit) else { return };
        if self.orders.get(slot).role != ListRole::Exit {
            return;
        }
        let [other, _] = self.orders.others(slot);
        let pair = [Some(slot), other];
        let counted = pair.into_iter().flatten().map(|slot| self.price_exit(slot));
        let exposure = counted.max_by_key(|exposure| exposure.ticks).expect("there is an exit");
        if self.risk.check_replace(&exposure.with_qty(Lots::ZERO), &exposure).is_err() {
            if self.wait_if_exit_is_short(exit, &exposure) {
                return;
            }
            self.end_attempt(Waiter::Exit(exit.0), Outcome::Rejected);
            for slot in pair.into_iter().flatten() {
                self.cancel_list_order(slot, CancelCause::NotCovered, sink);
            }
            return;
        }
        match other {
            Some(other) => self.reserve_for_oco_pair(slot, other),
            None => self.set_list_role(slot, ListRole::Single),
        }
        for slot in pair.into_iter().flatten() {
            self.orders.get_mut(slot).enters_late = true;
            self.report_restated(slot, RestateCause::Entered, sink);
        }
        self.tasks_mut().arriving = other;
        self.check_price_limits_later(self.orders.get(slot).instrument);
        self.place_order(slot, 0, sink);
    }

    /// Adapts an exit to the current market, and returns the exposure that its checks count.
    fn price_exit(&mut self, slot: Slot) -> Exposure {
        self.begin_to_trail(slot);
        let order = self.orders.get(slot);
        let counted = self.counted_now(order);
        self.orders.get_mut(slot).counted_ticks = self.counted_ticks_to_keep(order, counted.ticks);
        counted
    }

    // --- Replace --------------------------------------------------------------------------------

    /// The joint exposure of an order and its sibling, before and after a replace.
    #[cold]
    pub(crate) fn exposures_of_pair(&self, order: &Order, new: Exposure) -> (Exposure, Exposure) {
        let other = order.next_in_list.some().expect("one of two orders has another one");
        let other = self.orders.get(other);
        let covering = if order.role == ListRole::Covering { order } else { other };
        let ticks = new.ticks.max(other.booked_ticks());
        (self.exposure_of(covering), Exposure { ticks, ..new })
    }

    /// The other order of a one-cancels-other pair. A replace gives it the same quantity.
    #[inline]
    pub(super) fn oco_sibling(&self, slot: Slot) -> Option<Slot> {
        if matches!(self.orders.get(slot).role, ListRole::Single | ListRole::Entry) {
            return None;
        }
        let mut others = self.orders.others(slot).into_iter().flatten();
        others.find(|other| self.orders.get(*other).role != ListRole::Entry)
    }

    /// Returns the sibling of an order that is replaced, if it has one. Neither reserves anything
    /// until [`Engine::amend_oco_sibling`].
    pub(crate) fn release_oco_reservation(&mut self, slot: Slot) -> Option<Slot> {
        let other = self.oco_sibling(slot)?;
        if self.orders.get(slot).role.has_other() {
            self.set_list_role(slot, ListRole::Exit);
            self.set_list_role(other, ListRole::Exit);
        }
        Some(other)
    }

    /// Gives the sibling the same quantity and fees. It loses its priority if its quantity changes.
    pub(crate) fn amend_oco_sibling(&mut self, slot: Slot, other: Slot, sink: &mut Output<'_>) {
        let Order { lots, maker_ppm, taker_ppm, .. } = *self.orders.get(slot);
        let trails = || self.trailing.waiting.get(self.orders.get(other)).map(|_| Kind::Stop);
        let kind = self.books.resting_as(other).or_else(trails);
        let qty_changes = self.orders.get(other).lots != lots;
        if qty_changes {
            self.remove_from_book(other, sink);
        }
        let order = self.orders.get_mut(other);
        order.lots = lots;
        order.maker_ppm = maker_ppm;
        order.taker_ppm = taker_ppm;
        order.display_lots = order.display_lots.min(lots);
        let is_waiting = kind.is_none();
        let stop_ticks = order.stop_ticks;
        if !is_waiting {
            self.reserve_for_oco_pair(slot, other);
        }
        if qty_changes {
            self.report_restated(other, RestateCause::ListQuantity, sink);
            match kind {
                None => {}
                Some(kind @ (Kind::Stop | Kind::QuotedStop)) => {
                    self.park_order(other, kind, stop_ticks, sink);
                }
                Some(_) => self.enter_book(other, sink),
            }
        }
    }
}

/// One order of a list as if it had come alone.
pub(crate) fn new_order(list: &j::NewOrderList, entry: &j::NewOrderListOrders) -> j::NewOrder {
    j::NewOrder {
        cl_ord_id: entry.cl_ord_id,
        instrument: list.instrument,
        side: entry.side,
        ord_type: entry.ord_type,
        time_in_force: entry.time_in_force,
        unsupported: list.unsupported,
        price: entry.price,
        order_qty: entry.order_qty,
        account: list.account,
        symbol: list.symbol,
        stop_px: entry.stop_px,
        display_qty: entry.display_qty,
        min_qty: Decimal8Null::NULL,
        expire_time: entry.expire_time,
        conditions: entry.conditions,
        self_trade: list.self_trade,
        capacity: list.capacity,
        ..j::NewOrder::ZERO
    }
}

/// Whether these orders can depend on each other as the list says.
fn is_valid_list(list_type: Option<ListType>, orders: &[j::NewOrder]) -> bool {
    match (list_type, orders) {
        (Some(ListType::OneCancelsOther), [first, second]) => is_valid_oco_pair(first, second),
        (Some(ListType::OneTriggersOther), [_, exit]) => is_exit(exit),
        (Some(ListType::OneTriggersOther), [_, first, second]) => {
            is_exit(first) && is_exit(second) && is_valid_oco_pair(first, second)
        }
        _ => false,
    }
}

/// Whether two orders close the same position, and never trade at the same time because one of them
/// waits for its StopPx.
fn is_valid_oco_pair(first: &j::NewOrder, second: &j::NewOrder) -> bool {
    let is_waiting = |order: &j::NewOrder| order.ord_type.known().is_some_and(has_trigger);
    (first.side.0, first.order_qty) == (second.side.0, second.order_qty)
        && (is_waiting(first) || is_waiting(second))
        && can_wait(first)
        && can_wait(second)
}

/// Whether an order can enter whatever the market is then.
fn is_exit(order: &j::NewOrder) -> bool {
    can_wait(order) && !is_post_only(order.conditions)
}

/// Whether an order can wait for days.
fn can_wait(order: &j::NewOrder) -> bool {
    let lasts = matches!(
        order.time_in_force.known(),
        Some(TimeInForce::Day | TimeInForce::GoodTillCancel | TimeInForce::GoodTillDate)
    );
    let market = [OrdType::Market, OrdType::MarketToLimit].map(OrdTypeCode::from);
    lasts && !market.contains(&order.ord_type) && !order.conditions.has(Conditions::ALL_OR_NONE)
}
