//! Keeps the orders of the waiting room from trading after their cancel. They are rejected in their
//! turn.

use crate::log::output::Output;
use crate::rules::orders::entry::Target;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::Work;
use crate::state::book::{Kind, opposite};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::waiting::{Waiter, WaitingRequest};
use crate::state::request_context::Requester;
use crate::state::request_kind::{Numbering, RequestKind};
use crate::state::tasks::Scope;
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CancelCause, Side, SideCode, TimeInForceCode};
use zerocopy::IntoBytes;

/// The waiting request that enters the order of a cancel.
struct WaitingOrder {
    position: usize,
    /// It is a single order, which the cancel names directly.
    is_plain: bool,
}

impl Engine {
    /// Marks the requests that the current task would cancel, had they entered.
    #[cold]
    pub(super) fn cancel_waiting_orders(&mut self, work: &Work) {
        let Some(filter) = work.cancels() else { return };
        // A waiting order has reserved nothing, and is checked when it enters.
        if matches!(filter.scope, Scope::Reserving { .. } | Scope::Uncovered(_)) {
            return;
        }
        let hub_firm = self.cancelling_hub_firm(work, self.context.requester());
        let mut waits = std::mem::take(&mut self.partitions.waiting.waits);
        let candidates = match filter.scope {
            Scope::Session(session) => waits.range_mut(Waiter::all_of(session)),
            _ => waits.range_mut(..),
        };
        let mut ready = Vec::new();
        for (&waiter, wait) in candidates {
            let Waiter::Client(session, _) = waiter else { continue };
            let cancelled_sides = wait.requests[0].quote.cancelled;
            for request in &mut wait.requests {
                self.apply_cancel(work, hub_firm, session, request);
            }
            let first = &wait.requests[0];
            if first.is_cancelled || first.quote.cancelled != cancelled_sides {
                ready.push(waiter);
            }
        }
        self.partitions.waiting.waits = waits;
        ready.into_iter().for_each(|waiter| self.wake_waiter(waiter));
    }

    /// Executes a cancel that names an open order by the ClOrdID of a waiting replace. `false`: it
    /// names none.
    pub(super) fn cancel_ahead_of_replace(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        let mut cancel = *command.get::<j::CancelOrder>();
        let hub_firm = self.hub_firm_named_by(session, &cancel);
        for request in
            self.partitions.waiting.waits[&self.current_waiter(session)].requests.iter().rev()
        {
            if let Ok((replace, ..)) = j::ReplaceOrder::decode(&request.command)
                && replace.cl_ord_id == cancel.orig_cl_ord_id
                && cancel.order_id.get() == 0
                && self.hub_firm_for(session, request.origin.requester.third_party) == hub_firm
            {
                cancel.orig_cl_ord_id = replace.orig_cl_ord_id;
                cancel.order_id = replace.order_id;
            }
        }
        if hub_firm != self.hub_firm(session) {
            // To the hub, the earlier ClOrdID may mean the order of another firm.
            let own_route = self.context.third_party();
            self.context.act_for_third_party(hub_firm);
            let target =
                self.find_target_order(session, cancel.order_id.get(), &cancel.orig_cl_ord_id);
            self.context.act_for_third_party(own_route);
            let Target::Open(slot) = target else { return false };
            cancel.order_id = self.books.id(slot).0.into();
        }
        let mut copy = command.bytes.to_vec();
        copy[size_of::<MessageHeader>()..][..size_of_val(&cancel)]
            .copy_from_slice(cancel.as_bytes());
        let renamed = Inbound::of(&copy).expect("its head is unchanged");
        let is_open = self.amended_order(session, &renamed).is_some();
        if is_open {
            self.on_cancel_order(session, renamed, sink);
        }
        is_open
    }

    /// Applies a client's newest waiting request, a cancel, to the order that waits before it. If
    /// it can, the client gets the usual two reports: the cancel moves right behind its order.
    pub(super) fn cancel_waiting_order(&mut self, session: SessionIndex, cancel: &j::CancelOrder) {
        let waiter = self.current_waiter(session);
        let Some(WaitingOrder { position, is_plain }) =
            self.find_waiting_order(session, waiter, cancel)
        else {
            return;
        };
        let requests = &mut self.partitions.waiting.wait_mut(waiter, self.now).requests;
        let is_reduced = requests[position].precedes_cancel
            && j::ReplaceOrder::decode(&requests[position + 1].command).is_ok();
        if !is_plain || is_reduced {
            requests[position].is_cancelled = true;
        } else if !std::mem::replace(&mut requests[position].precedes_cancel, true) {
            let newest = requests.pop_back().expect("the cancel waits");
            requests.insert(position + 1, newest);
        }
    }

    fn find_waiting_order(
        &self,
        session: SessionIndex,
        waiter: Waiter,
        cancel: &j::CancelOrder,
    ) -> Option<WaitingOrder> {
        let hub_firm = self.hub_firm_named_by(session, cancel);
        let mut name = cancel.orig_cl_ord_id;
        let mut found = None;
        for (position, request) in
            self.partitions.waiting.waits[&waiter].requests.iter().enumerate().rev()
        {
            if request.numbering == Numbering::Repeated
                || self.hub_firm_for(session, request.origin.requester.third_party) != hub_firm
            {
                continue;
            }
            let is_named = |cl_ord_id, instrument, side| {
                (cl_ord_id, instrument, side) == (name, cancel.instrument, cancel.side)
            };
            if let Ok((new, ..)) = j::NewOrder::decode(&request.command)
                && is_named(new.cl_ord_id, new.instrument, new.side)
            {
                found = Some(WaitingOrder { position, is_plain: name == cancel.orig_cl_ord_id });
            } else if let Ok(list) = j::NewOrderList::view(&request.command)
                && list.orders.iter().any(|order| {
                    is_named(order.block.cl_ord_id, list.block.instrument, order.block.side)
                })
            {
                found = Some(WaitingOrder { position, is_plain: false });
            } else if let Ok((replace, ..)) = j::ReplaceOrder::decode(&request.command)
                && replace.cl_ord_id == name
            {
                name = replace.orig_cl_ord_id;
            }
        }
        found
    }

    /// The firm of a cancel. For the hub itself: the only firm that waits with this OrigClOrdID.
    fn hub_firm_named_by(&self, session: SessionIndex, cancel: &j::CancelOrder) -> u32 {
        let own = self.hub_firm(session);
        if own != 0
            || self.third_parties.count_of(session) == 0
            || !self.rules.cancels_ahead_of_waits()
        {
            return own;
        }
        let named = self.partitions.waiting.requests_of(session).filter(|request| {
            Inbound::stored(&request.command).cl_ord_ids().any(|id| *id == cancel.orig_cl_ord_id)
        });
        let mut firms =
            named.map(|request| self.hub_firm_for(session, request.origin.requester.third_party));
        let first = firms.next().unwrap_or(own);
        if firms.all(|firm| firm == first) { first } else { own }
    }

    /// Whether a new order may meet a resting one.
    pub(super) fn may_trade_at_once(&self, new: &j::NewOrder) -> bool {
        let index = new.instrument.get().wrapping_sub(1);
        let Some((definition, side)) = self.instruments.get(index as usize).zip(new.side.known())
        else {
            return false;
        };
        let reaches = |ticks| match (new.price.get(), side) {
            (None, _) => true,
            (Some(limit), Side::Buy) => limit >= definition.price(ticks),
            (Some(limit), Side::Sell) => limit <= definition.price(ticks),
        };
        [Kind::Shown, Kind::Hidden, Kind::Whole]
            .into_iter()
            .filter_map(|kind| self.books.best(index, kind, opposite(side)))
            .any(reaches)
    }

    /// Applies the cancels that have come while a request was in the backlog.
    pub(super) fn apply_later_cancels(&self, session: SessionIndex, request: &mut WaitingRequest) {
        let ticket = request.origin.ticket;
        for job in self.backlog.jobs.iter().filter(|job| job.origin.ticket > ticket) {
            let hub_firm = self.cancelling_hub_firm(&job.work, &job.origin.requester);
            self.apply_cancel(&job.work, hub_firm, session, request);
        }
    }

    fn apply_cancel(
        &self,
        work: &Work,
        hub_firm: u32,
        session: SessionIndex,
        request: &mut WaitingRequest,
    ) {
        if !self.would_cancel(work, hub_firm, session, request) {
            return;
        }
        let is_quote = RequestKind::of(&request.command) == RequestKind::Quote;
        match work.cancels() {
            Some(filter) if is_quote && self.rules.reduces_on_arrival() => {
                request.cancel_sides(&filter)
            }
            _ => request.is_cancelled = true,
        }
    }

    /// The hub's firm whose own orders a task cancels; 0: those of all.
    pub(super) fn cancelling_hub_firm(&self, work: &Work, requester: &Requester) -> u32 {
        match SessionIndex::from_number(requester.session) {
            Some(session) if work.has_response() => {
                self.hub_firm_for(session, requester.third_party)
            }
            _ => 0,
        }
    }

    /// Whether a task would cancel any of a request's orders.
    fn would_cancel(
        &self,
        work: &Work,
        hub_firm: u32,
        session: SessionIndex,
        request: &WaitingRequest,
    ) -> bool {
        let Some((filter, account)) = work.cancels().zip(request.account) else { return false };
        let command = Inbound::stored(&request.command);
        let is_in_scope = self.is_in_scope(filter.scope, session, account)
            && self.sees_hub_firm(
                hub_firm,
                self.hub_firm_for(session, request.origin.requester.third_party),
            )
            && self
                .books_changed_by(&command)
                .any(|own| filter.instrument.is_none_or(|selected| selected == own));
        if !is_in_scope || command.kind == RequestKind::Quote {
            return is_in_scope;
        }
        let is_disconnect =
            matches!(work, Work::Mass(mass) if mass.cause == CancelCause::Disconnect);
        let is_hit = |side: SideCode, time_in_force: TimeInForceCode| {
            let is_spared = is_disconnect
                && time_in_force.known().is_some_and(|known| self.sessions[session].spares(known));
            !filter.quotes_only
                && !is_spared
                && filter.side.is_none_or(|selected| side == selected.into())
        };
        match j::NewOrderList::view(command.bytes) {
            Ok(list) => {
                list.orders.iter().any(|order| is_hit(order.block.side, order.block.time_in_force))
            }
            Err(_) => j::NewOrder::decode(command.bytes)
                .is_ok_and(|(new, ..)| is_hit(new.side, new.time_in_force)),
        }
    }
}
