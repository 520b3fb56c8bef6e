//! Order lists: one order cancels the other, or an entry triggers its exits (docs/rulebook.md §1.5).
//!
//! All orders of a list are accepted or rejected together. Exits wait outside of the book until
//! their entry has ended. Of two orders that cancel each other only one can trade, so one of them
//! reserves for both (`ListRole::Covering`). `matching/` and `entry.rs` call this file before an
//! order trades, when it is replaced and when it ends. Next: `state/orders/lists.rs`.

use crate::log::output::Output;
use crate::rules::orders::matching::is_post_only;
use crate::rules::orders::validation::Checked;
use crate::rules::session::inbound::Inbound;
use crate::state::book::Kind;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::{Order, has_trigger};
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
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let list = j::NewOrderList::view(m.bytes).expect("a command of this template");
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
            orders.iter_mut().zip(&mut details).zip(self.extensions::<j::OrderDetails>(&m))
        {
            (order.parties, order.party_firm, order.party_user) =
                (given.parties, given.firm, given.user);
            *details = given;
        }
        let orders = &orders[..count];
        if m.poss_resend() && self.report_known(session, orders, sink) {
            return;
        }
        let list_type = list.block.list_type.known();
        match self.check_list(session, list_type, orders, &m) {
            Ok(checked) => self.accept_list(session, list_type, orders, &details, checked, sink),
            Err(rejected) => {
                for (at, order) in orders.iter().enumerate() {
                    let reason = match rejected.order {
                        Some(other) if other != at => OrdRejReason::OtherOrderRefused,
                        _ => rejected.reason,
                    };
                    self.report_rejected(session, &m, order, Some(&details[at]), reason, sink);
                }
            }
        }
    }

    /// Responds to a possible resend with the state of the orders that are known. `false`: none is.
    fn report_known(
        &mut self,
        session: SessionIndex,
        orders: &[j::NewOrder],
        sink: &mut Output<'_>,
    ) -> bool {
        orders
            .iter()
            .fold(false, |any, order| self.report_named(session, &order.cl_ord_id, sink) | any)
    }

    /// Checks the form of the list, then each order, then what they need together.
    fn check_list(
        &self,
        session: SessionIndex,
        list_type: Option<ListType>,
        orders: &[j::NewOrder],
        m: &Inbound<'_>,
    ) -> Result<[Option<Checked>; LIST_ORDERS_MAX], Rejected> {
        let of_all = |reason| Rejected { order: None, reason };
        if !is_list(list_type, orders) {
            return Err(of_all(OrdRejReason::ListConflict));
        }
        let mut checked = [const { None }; LIST_ORDERS_MAX];
        for (at, order) in orders.iter().enumerate() {
            let rejected = |reason| Rejected { order: Some(at), reason };
            let known = self.find_name(self.ids.named(session, &order.cl_ord_id));
            let twice = orders[..at].iter().any(|other| other.cl_ord_id == order.cl_ord_id);
            if twice || self.is_used(session, known, m) {
                return Err(rejected(OrdRejReason::DuplicateOrder));
            }
            let is_exit = at > 0 && list_type == Some(ListType::OneTriggersOther);
            let result = match is_exit {
                true => self.check_exit(session, order),
                false => self.check_new(session, order),
            };
            checked[at] = Some(result.map_err(rejected)?);
        }
        let account = checked[0].as_ref().map_or(0, |checked| checked.account);
        let full = |reject: RiskReject| of_all(reject.of_new());
        self.risk.check_count(account, orders.len() as u32).map_err(full)?;
        self.check_slots(account, orders.len()).map_err(|why| of_all(why.into()))?;
        if self.ids.has_room(orders.len()) {
            Ok(checked)
        } else {
            Err(of_all(OrdRejReason::CapacityReached))
        }
    }

    fn accept_list(
        &mut self,
        session: SessionIndex,
        list_type: Option<ListType>,
        orders: &[j::NewOrder],
        details: &[j::OrderDetails],
        checked: [Option<Checked>; LIST_ORDERS_MAX],
        sink: &mut Output<'_>,
    ) {
        let has_entry = list_type == Some(ListType::OneTriggersOther);
        let exceeds_book = checked[0].as_ref().is_some_and(|entry| entry.exceeds_book);
        let mut slots = [Slot::NONE; LIST_ORDERS_MAX];
        for ((at, new), checked) in orders.iter().enumerate().zip(checked.into_iter().flatten()) {
            let role = if has_entry && at == 0 { ListRole::Entry } else { ListRole::Exit };
            let order = Order { role, ..checked.order };
            let name = self.ids.named(session, &new.cl_ord_id);
            self.ids.release(self.find_name(name));
            slots[at] = self.take(name, Checked { order, ..checked });
            self.note_details(session, slots[at], Some(&details[at]));
        }
        let slots = &slots[..orders.len()];
        self.orders.link(slots);
        if !has_entry {
            self.cover(slots[0], slots[1]);
        }
        slots.iter().for_each(|slot| self.report_new(*slot, 0, sink));
        self.tasks_mut().arriving = slots.get(1).copied().filter(|_| !has_entry);
        if exceeds_book {
            self.take_whole_book(slots[0], sink);
        } else {
            self.arrive(slots[0], 0, sink);
        }
    }

    // --- One cancels the other ------------------------------------------------------------------

    /// Lets one of two orders reserve for both: the one with the higher price, which needs as much as
    /// the other one or more.
    pub(crate) fn cover(&mut self, a: Slot, b: Slot) {
        let higher = self.orders.get(b).ticks > self.orders.get(a).ticks;
        let (covering, covered) = if higher { (b, a) } else { (a, b) };
        self.set_role(covering, ListRole::Covering);
        self.set_role(covered, ListRole::Covered);
    }

    /// Changes the part of an order in its list, and with it what it reserves.
    fn set_role(&mut self, slot: Slot, role: ListRole) {
        let before = self.exposure_of(self.orders.get(slot));
        self.orders.get_mut(slot).role = role;
        let after = self.exposure_of(self.orders.get(slot));
        if before != after {
            self.risk.change(&before, &after);
        }
    }

    /// Each of these orders trades or is triggered now: cancels the one that excludes it.
    #[inline]
    pub(crate) fn end_others<const N: usize>(&mut self, slots: [Slot; N], sink: &mut Output<'_>) {
        for slot in slots {
            if self.orders.get(slot).role.has_other() {
                self.end_other(slot, sink);
            }
        }
    }

    #[cold]
    fn end_other(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let [Some(other), None] = self.orders.others(slot) else {
            unreachable!("one of two orders has another one");
        };
        self.orders.unlink(slot);
        // First the one that ends, so that both never reserve at the same time.
        self.set_role(other, ListRole::Exit);
        self.set_role(slot, ListRole::Single);
        self.end_in_list(other, CancelCause::OtherOrder, sink);
    }

    /// Cancels an order because of another one of its list. A mass action that has it in view passes
    /// it and counts it.
    fn end_in_list(&mut self, slot: Slot, cause: CancelCause, sink: &mut Output<'_>) {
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

    /// An order of a list ends: its exits enter soon or end with it, as does one that excludes it.
    #[cold]
    pub(crate) fn leave_list(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let Order { role, filled_lots, .. } = *self.orders.get(slot);
        let others = self.orders.others(slot);
        match role {
            ListRole::Single => {}
            ListRole::Covering | ListRole::Covered => self.end_other(slot, sink),
            ListRole::Exit => {
                self.orders.unlink(slot);
                if let [Some(other), None] = others
                    && self.orders.get(other).role == ListRole::Entry
                {
                    self.set_role(other, ListRole::Single);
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
                        self.end_in_list(exit, CancelCause::OtherOrder, sink);
                    }
                }
            }
        }
    }

    /// An exit enters the market, together with the one that excludes it.
    pub(crate) fn enter_exit(&mut self, exit: OrderId, sink: &mut Output<'_>) {
        // It may have ended since, or have entered with the other one.
        let Some(slot) = self.books.find(exit) else { return };
        if self.orders.get(slot).role != ListRole::Exit {
            return;
        }
        let [other, _] = self.orders.others(slot);
        let pair = [Some(slot), other];
        pair.into_iter().flatten().for_each(|slot| self.begin_to_trail(slot));
        let most = pair.into_iter().flatten().max_by_key(|slot| self.orders.get(*slot).ticks);
        let order = Order { role: ListRole::Single, ..*self.orders.get(most.unwrap_or(slot)) };
        let exposure = self.exposure_of(&order);
        if self.risk.check_replace(&exposure.with_qty(Lots::ZERO), &exposure).is_err() {
            for slot in pair.into_iter().flatten() {
                self.end_in_list(slot, CancelCause::NotCovered, sink);
            }
            return;
        }
        match other {
            Some(other) => self.cover(slot, other),
            None => self.set_role(slot, ListRole::Single),
        }
        for slot in pair.into_iter().flatten() {
            self.orders.get_mut(slot).enters_late = true;
            self.report_restated(slot, RestateCause::Entered, sink);
        }
        self.tasks_mut().arriving = other;
        self.arrive(slot, 0, sink);
    }

    // --- Replace --------------------------------------------------------------------------------

    /// What an order and the one that excludes it reserve together, before and after a replace.
    #[cold]
    pub(crate) fn exposures_of_pair(&self, order: &Order, new: Exposure) -> (Exposure, Exposure) {
        let other = order.next_in_list.some().expect("one of two orders has another one");
        let other = self.orders.get(other);
        let covering = if order.role == ListRole::Covering { order } else { other };
        let ticks = new.ticks.max(other.ticks);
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

    /// Returns the order that excludes the replaced one, if there is one. Until
    /// [`Engine::replace_other`] neither reserves anything.
    pub(crate) fn begin_to_replace_in_list(&mut self, slot: Slot) -> Option<Slot> {
        let other = self.oco_sibling(slot)?;
        if self.orders.get(slot).role.has_other() {
            self.set_role(slot, ListRole::Exit);
            self.set_role(other, ListRole::Exit);
        }
        Some(other)
    }

    /// Gives the other order the same quantity and fees. It goes to the back of its price if its
    /// quantity changes.
    pub(crate) fn replace_other(&mut self, slot: Slot, other: Slot, sink: &mut Output<'_>) {
        let Order { lots, maker_ppm, taker_ppm, .. } = *self.orders.get(slot);
        let trails = || self.trailing.waiting.get(self.orders.get(other)).map(|_| Kind::Stop);
        let kind = self.books.resting_as(other).or_else(trails);
        let changes = self.orders.get(other).lots != lots;
        if changes {
            self.take_off(other, sink);
        }
        let order = self.orders.get_mut(other);
        (order.lots, order.maker_ppm, order.taker_ppm) = (lots, maker_ppm, taker_ppm);
        order.display_lots = order.display_lots.min(lots);
        let (waits, stop_ticks) = (kind.is_none(), order.stop_ticks);
        if !waits {
            self.cover(slot, other);
        }
        if changes {
            self.report_restated(other, RestateCause::ListQuantity, sink);
            match kind {
                None => {}
                Some(kind @ (Kind::Stop | Kind::QuotedStop)) => {
                    self.wait(other, kind, stop_ticks, sink);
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
fn is_list(list_type: Option<ListType>, orders: &[j::NewOrder]) -> bool {
    match (list_type, orders) {
        (Some(ListType::OneCancelsOther), [a, b]) => exclude_each_other(a, b),
        (Some(ListType::OneTriggersOther), [_, exit]) => is_exit(exit),
        (Some(ListType::OneTriggersOther), [_, a, b]) => {
            is_exit(a) && is_exit(b) && exclude_each_other(a, b)
        }
        _ => false,
    }
}

/// Whether two orders close the same position, and never trade at the same time because one of them
/// waits for its StopPx.
fn exclude_each_other(a: &j::NewOrder, b: &j::NewOrder) -> bool {
    let waits = |order: &j::NewOrder| order.ord_type.known().is_some_and(has_trigger);
    (a.side.0, a.order_qty) == (b.side.0, b.order_qty)
        && (waits(a) || waits(b))
        && stays(a)
        && stays(b)
}

/// Whether an order can enter whatever the market is then.
fn is_exit(order: &j::NewOrder) -> bool {
    stays(order) && !is_post_only(order.conditions)
}

/// Whether an order can wait for days.
fn stays(order: &j::NewOrder) -> bool {
    let lasts = matches!(
        order.time_in_force.known(),
        Some(TimeInForce::Day | TimeInForce::GoodTillCancel | TimeInForce::GoodTillDate)
    );
    let market = [OrdType::Market, OrdType::MarketToLimit].map(OrdTypeCode::from);
    lasts && !market.contains(&order.ord_type) && !order.conditions.has(Conditions::ALL_OR_NONE)
}
