//! Lets a replace that only reduces its order overtake the requests that wait for funds.
//!
//! It supersedes the waiting replaces of that order, which are rejected directly before it, or
//! under rules 18 in their turn. Any other replace waits as a whole. Since rules 18.

use crate::log::output::Output;
use crate::rules::orders::entry::Target;
use crate::rules::orders::rejections::objection_in;
use crate::rules::orders::replace::Replacement;
use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::Entry;
use crate::state::partitions::waiting::{Waiter, WaitingRequest};
use crate::state::request_kind::{Numbering, RequestKind};
use crate::state::units::{Lots, TickPrice};
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::journal as j;
use sbe_schemas::types::Side;
use std::collections::BTreeSet;

impl Engine {
    /// Whether a change moves an order's price no closer to a trade, and raises its quantity only if
    /// its value falls.
    pub(super) fn is_reduction(&self, slot: Slot, new: &Replacement) -> bool {
        let order = self.orders.get(slot);
        let definition = &self.instruments[order.instrument];
        let value =
            |ticks, lots| definition.notional(TickPrice(ticks), Lots(lots - order.filled_lots));
        let is_smaller =
            new.lots <= order.lots || value(new.ticks, new.lots) <= value(order.ticks, order.lots);
        let is_ended = new.lots == order.filled_lots;
        let keeps_trigger = new.stop_ticks == self.stop_ticks(order);
        let keeps_price = order.is_market() || retreats(order.side, order.ticks, new.ticks);
        is_ended || is_smaller && keeps_price && keeps_trigger && new.terms.is_none()
    }

    /// Executes a replace that reduces an open order. `false`: it must wait.
    pub(super) fn reduce_ahead(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        let waiter = self.current_waiter(session);
        let count = self.partitions.waiting.queue_mut(waiter).len();
        let Some(renamed) = self.without_waiting_names(session, &command, count) else {
            return false;
        };
        let renamed = Inbound::stored(&renamed);
        let Some(slot) = self.reduced_order(session, &renamed) else { return false };
        let superseded = self.waiting_replaces_of(session, slot);
        if !superseded.is_empty()
            && self.rules.rejects_superseded_first()
            && self.partitions.waiting.has_room(waiter)
            && self.will_be_accepted(session, slot, &renamed)
        {
            // Each reject needs a step. They all run within the current command.
            self.append_to_waiting(session, renamed, Numbering::New, sink);
            self.move_reduction(waiter, &superseded, 0);
            self.wake_waiter(waiter);
            self.partitions.waiting.put_first(waiter);
            return true;
        }
        let order = self.books.id(slot);
        let name = *self.ids.of_open(slot);
        self.on_replace_order(session, renamed, sink);
        // A duplicate changes nothing.
        if self.books.find(order).is_none_or(|slot| *self.ids.of_open(slot) != name) {
            self.supersede_replaces(waiter, &superseded);
        }
        true
    }

    /// Applies a client's newest waiting request, a replace, to an order that waits before it. If it
    /// reduces that, it moves right behind it, like a cancel.
    pub(super) fn reduce_waiting_order(&mut self, session: SessionIndex, command: &Inbound<'_>) {
        let waiter = self.current_waiter(session);
        let own = self.partitions.waiting.queue_mut(waiter).len() - 1;
        let Some(renamed) = self.without_waiting_names(session, command, own) else { return };
        let replace = *Inbound::stored(&renamed).get::<j::ReplaceOrder>();
        let requests = &self.partitions.waiting.waits[&waiter].requests;
        let is_its_order = |request: &WaitingRequest| {
            j::NewOrder::decode(&request.command).is_ok_and(|(new, ..)| reduces_new(&replace, new))
                && self.is_of_current_firm(session, request)
        };
        let Some(position) = requests.iter().position(is_its_order) else { return };
        let follower = j::CancelOrder::decode(&requests[position + 1].command);
        let is_cancelled = requests[position].precedes_cancel && follower.is_ok();
        if is_cancelled || !self.is_well_formed(session, &replace, command) {
            return;
        }
        let mut superseded = self.chain_of_replaces(session, |request, earlier| {
            earlier.orig_cl_ord_id == replace.orig_cl_ord_id
                && self.is_of_current_firm(session, request)
        });
        superseded.retain(|earlier| (position..own).contains(earlier));
        self.supersede_replaces(waiter, &superseded);

        let requests = self.partitions.waiting.queue_mut(waiter);
        requests[position].precedes_cancel = true;
        requests[own].command = renamed.into();
        if !self.rules.rejects_superseded_first() {
            superseded.clear();
        }
        self.move_reduction(waiter, &superseded, position + 1);
    }

    /// Moves the superseded replaces and then a client's newest request to the position `to`.
    fn move_reduction(&mut self, waiter: Waiter, superseded: &[usize], to: usize) {
        let requests = self.partitions.waiting.queue_mut(waiter);
        let reduction = requests.pop_back().expect("the reduction waits");
        for (target, position) in (to..).zip(superseded) {
            let replace = requests.remove(*position).expect("the replace waits");
            let rejected = WaitingRequest { is_cancelled: true, precedes_cancel: true, ..replace };
            requests.insert(target, rejected);
        }
        requests.insert(to + superseded.len(), reduction);
    }

    /// Whether a valid reduction of an order also passes the checks that it shares with a cancel.
    fn will_be_accepted(&self, session: SessionIndex, slot: Slot, command: &Inbound<'_>) -> bool {
        let replace = command.get::<j::ReplaceOrder>();
        let order = self.orders.get(slot);
        let earlier_use = self.find_cl_ord_id(self.cl_ord_id_key(session, &replace.cl_ord_id));
        !self.is_duplicate_cl_ord_id(session, earlier_use, command)
            && objection_in(self.extension(command).as_ref()).is_none()
            && replace.instrument.get() == order.instrument.number()
            && replace.side.known() == Some(order.side)
    }

    /// Whether a replace passes the checks that need no order.
    fn is_well_formed(
        &self,
        session: SessionIndex,
        replace: &j::ReplaceOrder,
        command: &Inbound<'_>,
    ) -> bool {
        let Ok(instrument) = self.known_instrument(replace.instrument.get()) else { return false };
        let definition = &self.instruments[instrument];
        let earlier_use = self.find_cl_ord_id(self.cl_ord_id_key(session, &replace.cl_ord_id));
        replace.price.get().is_some_and(|price| definition.order_ticks(price).is_ok())
            && definition.lots(replace.order_qty.get()).is_some()
            && !self.is_duplicate_cl_ord_id(session, earlier_use, command)
    }

    /// Keeps a client's first waiting request, an order, from trading before the cancel or reduction
    /// behind it. It takes the reduced terms in advance. `false`: it must be rejected.
    pub(super) fn restrain_order(&self, waiter: Waiter, command: &mut [u8]) -> bool {
        let new = *Inbound::stored(command).get::<j::NewOrder>();
        if !self.may_trade_at_once(&new) {
            return true;
        }
        let mut later = self.partitions.waiting.waits[&waiter].requests.iter().skip(1);
        let follower = later.find(|request| !(request.is_cancelled && request.precedes_cancel));
        let follower = follower.filter(|_| self.rules.reduces_on_arrival());
        let reduction = follower.and_then(|it| j::ReplaceOrder::read(&it.command).ok());
        let Some(j::ReplaceOrder { price, order_qty, .. }) = reduction else { return false };
        overwrite_block(command, &j::NewOrder { price, order_qty, ..new });
        true
    }

    /// Makes the ClOrdID of a superseded replace a former name of its order, so that a resend cannot
    /// undo the reduction.
    pub(super) fn retire_superseded(&mut self, session: SessionIndex, command: &Inbound<'_>) {
        if command.kind != RequestKind::Replace
            || command.is_refused_replace()
            || !self.rules.reduces_on_arrival()
        {
            return;
        }
        let Some(slot) = self.amended_order(session, command) else { return };
        let name = self.cl_ord_id_key(session, &command.get::<j::ReplaceOrder>().cl_ord_id);
        let earlier_use = self.find_cl_ord_id(name);
        if earlier_use.is_none_or(|entry| self.ids.is_free_again(entry)) && self.ids.has_room(1) {
            self.ids.release(earlier_use);
            self.ids.add_of_cancel(name, slot, &mut self.sessions[session].finished);
        }
    }

    /// Whether a request is a replace or a quote that only reduces open orders.
    pub(crate) fn only_reduces(&mut self, session: SessionIndex, command: &Inbound<'_>) -> bool {
        if command.kind != RequestKind::Replace {
            return self.only_reduces_quotes(session, command);
        }
        self.reduced_order(session, command).is_some()
    }

    fn reduced_order(&self, session: SessionIndex, replace: &Inbound<'_>) -> Option<Slot> {
        let slot = self.amended_order(session, replace)?;
        let replacement = self.check_replace_request(session, slot, replace).ok()?;
        self.is_reduction(slot, &replacement).then_some(slot)
    }

    /// A copy of a replace that names its order as it was called before the first `count` waiting
    /// requests. `None`: one of them has its ClOrdID.
    fn without_waiting_names(
        &self,
        session: SessionIndex,
        command: &Inbound<'_>,
        count: usize,
    ) -> Option<Vec<u8>> {
        let mut replace = *command.get::<j::ReplaceOrder>();
        let requests = &self.partitions.waiting.waits[&self.current_waiter(session)].requests;
        for request in
            requests.range(..count).rev().filter(|it| self.is_of_current_firm(session, it))
        {
            let waiting = Inbound::stored(&request.command);
            if !waiting.is_refused_replace()
                && waiting.cl_ord_ids().any(|id| *id == replace.cl_ord_id)
            {
                return None;
            }
            if let Ok((earlier, ..)) = j::ReplaceOrder::decode(&request.command)
                && earlier.cl_ord_id == replace.orig_cl_ord_id
                && replace.order_id.get() == 0
            {
                replace.orig_cl_ord_id = earlier.orig_cl_ord_id;
                replace.order_id = earlier.order_id;
            }
        }
        let mut copy = command.bytes.to_vec();
        overwrite_block(&mut copy, &replace);
        Some(copy)
    }

    fn waiting_replaces_of(&self, session: SessionIndex, slot: Slot) -> Vec<usize> {
        let owners = [0, self.ids.hub_firm_of(Entry::Open(slot))];
        self.chain_of_replaces(session, |request, replace| {
            let target =
                self.find_target_order(session, replace.order_id.get(), &replace.orig_cl_ord_id);
            matches!(target, Target::Open(found) if found == slot)
                && owners
                    .contains(&self.hub_firm_for(session, request.origin.requester.third_party))
        })
    }

    /// The positions of the waiting replaces that pass a test, and of those that name them.
    fn chain_of_replaces(
        &self,
        session: SessionIndex,
        names_order: impl Fn(&WaitingRequest, &j::ReplaceOrder) -> bool,
    ) -> Vec<usize> {
        let requests = &self.partitions.waiting.waits[&self.current_waiter(session)].requests;
        let mut names = BTreeSet::new();
        let mut positions = Vec::new();
        for (position, request) in requests.iter().enumerate() {
            let Ok((replace, ..)) = j::ReplaceOrder::decode(&request.command) else { continue };
            let firm = self.hub_firm_for(session, request.origin.requester.third_party);
            let follows =
                replace.order_id.get() == 0 && names.contains(&(firm, replace.orig_cl_ord_id));
            if request.numbering == Numbering::New && (follows || names_order(request, replace)) {
                names.insert((firm, replace.cl_ord_id));
                positions.push(position);
            }
        }
        positions
    }

    fn supersede_replaces(&mut self, waiter: Waiter, positions: &[usize]) {
        for position in positions {
            self.partitions.waiting.queue_mut(waiter)[*position].is_cancelled = true;
        }
        if positions.first() == Some(&0) {
            self.wake_waiter(waiter);
        }
    }

    /// Whether a waiting request will be executed for the hub's firm of the current one, if any.
    pub(super) fn is_of_current_firm(
        &self,
        session: SessionIndex,
        request: &WaitingRequest,
    ) -> bool {
        request.numbering == Numbering::New
            && self.hub_firm_for(session, request.origin.requester.third_party)
                == self.hub_firm(session)
    }
}

fn overwrite_block(command: &mut [u8], block: &impl Message) {
    command[size_of::<MessageHeader>()..][..size_of_val(block)].copy_from_slice(block.as_bytes());
}

/// Whether a price stays, or moves away from the other side.
fn retreats(side: Side, from: i64, to: i64) -> bool {
    if side == Side::Buy { to <= from } else { to >= from }
}

/// Whether a replace names a new order, and lowers its quantity or moves its limit away.
fn reduces_new(replace: &j::ReplaceOrder, new: &j::NewOrder) -> bool {
    let Some(((from, to), side)) = new.price.get().zip(replace.price.get()).zip(new.side.known())
    else {
        return false;
    };
    let is_named = replace.orig_cl_ord_id == new.cl_ord_id
        && replace.order_id.get() == 0
        && replace.instrument == new.instrument
        && replace.side == new.side;
    let is_changed = to != from || replace.order_qty != new.order_qty;
    is_named
        && is_changed
        && retreats(side, from, to)
        && replace.order_qty.get() <= new.order_qty.get()
}
