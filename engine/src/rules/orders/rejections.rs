//! Rejects orders, cancels and replaces, with the state of the order that they name.

use crate::log::annotation::pack;
use crate::log::output::Output;
use crate::rules::orders::entry::Target;
use crate::rules::orders::forgotten::{ORDER_FORGOTTEN, RESEND_FORGOTTEN};
use crate::rules::partitions::routing::SUPERSEDED;
use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::{ClOrdId, Entry};
use crate::state::request_kind::RequestKind;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Boolean, Conditions, CxlRejReason, CxlRejResponseTo, Decimal8, EventFlags, FieldFault,
    Objection, OrdRejReason, OrdStatus, PartyRoles,
};

/// Why a cancel or replace is rejected.
#[derive(Clone, Copy)]
pub(crate) enum Rejection {
    Reason(CxlRejReason),
    Field(Objection),
}

impl From<CxlRejReason> for Rejection {
    fn from(reason: CxlRejReason) -> Self {
        Self::Reason(reason)
    }
}

pub(crate) fn objection(tag: u16, fault: FieldFault) -> Objection {
    Objection { tag: tag.into(), fault: fault.into() }
}

/// The objection of the gateway, if it has one.
pub(crate) fn objection_in(given: Option<&j::OrderDetails>) -> Option<Objection> {
    given.map(|details| details.objection).filter(|objection| objection.tag.get() != 0)
}

/// ClOrdID (11) and OrigClOrdID (41) of a cancel or replace.
#[derive(Clone, Copy)]
pub(super) struct CancelIds<'a> {
    pub(super) cl_ord_id: &'a ClOrdId,
    pub(super) orig_cl_ord_id: &'a ClOrdId,
}

impl Engine {
    #[cold]
    pub(super) fn report_rejected(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        new: &j::NewOrder,
        given: Option<&j::OrderDetails>,
        reason: OrdRejReason,
        sink: &mut Output<'_>,
    ) {
        self.note_rejection();
        let are_own = self.are_own_parties(session, new.party_firm.get(), new.party_user.get());
        let reject = oe::ExecutionReportRejected {
            exec_id: self.counters.take_exec_id().into(),
            cl_ord_id: new.cl_ord_id,
            account: new.account,
            symbol: new.symbol,
            price: new.price,
            order_qty: new.order_qty,
            side: new.side,
            ord_type: new.ord_type,
            time_in_force: new.time_in_force,
            reason: reason.into(),
            copy_of: 0.into(),
            capacity: new.capacity,
            parties: if are_own { new.parties } else { PartyRoles::EMPTY },
            firm: new.party_firm,
            user: new.party_user,
        };
        let to = self.requester_in(session);
        if let Some(long_id) = self.extension::<j::LongClOrdId>(command) {
            self.send_report(to, &reject, Some(&long_id), sink);
        } else if let Some(order) = self.details_of_duplicate(session, &new.cl_ord_id) {
            self.send_report(to, &reject, Some(&order), sink);
        } else {
            let mut details = requested_details(new, given);
            if reason == OrdRejReason::DuplicateOrder
                && self.is_unverifiable(session, &new.cl_ord_id, command)
            {
                details.objection = RESEND_FORGOTTEN;
            }
            if command.kind == RequestKind::NewOrder
                && let Some(annotation) = self.annotation_in(command, 0)
                && let Some(annotated) = pack(&details, &annotation)
            {
                return self.send_report(to, &reject, Some(&annotated), sink);
            }
            self.send_report(
                to,
                &reject,
                Some(&details).filter(|details| **details != Message::ZERO),
                sink,
            );
        }
    }

    /// The order that has used this ClOrdID. Whatever the reason of a rejection is, the client must
    /// not take it for the end of that order (FIX 4.4 vol. 4, matrices F.1.a and F.1.b).
    fn details_of_duplicate(
        &self,
        session: SessionIndex,
        cl_ord_id: &ClOrdId,
    ) -> Option<j::DuplicateDetails> {
        let id = self
            .find_cl_ord_id(self.cl_ord_id_key(session, cl_ord_id))
            .filter(|id| !self.ids.is_free_again(*id))?;
        let status = self.status_report(cl_ord_id, &self.outcome_by_cl_ord_id(id)?);
        let short_side = self
            .details_of(OrderId(status.order_id.get()))
            .map(|details| details.side)
            .filter(|side| *side != 0);
        Some(j::DuplicateDetails {
            order_id: status.order_id,
            order_qty: status.order_qty,
            cum_qty: status.cum_qty,
            leaves_qty: status.leaves_qty,
            avg_px: status.avg_px,
            ord_status: status.ord_status.0,
            side: short_side.unwrap_or(status.side.0),
            ord_type: status.ord_type.0,
            time_in_force: status.time_in_force.0,
            instrument: status.instrument,
            price: status.price,
        })
    }

    #[cold]
    pub(super) fn reject_cancel(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        CancelIds { cl_ord_id, orig_cl_ord_id }: CancelIds<'_>,
        target: Target,
        rejection: Rejection,
        sink: &mut Output<'_>,
    ) {
        self.note_rejection();
        let (order_id, status, entry) = match target {
            Target::Open(slot) => {
                let order = self.orders.get(slot);
                (order.id.0, order.status(), Some(Entry::Open(slot)))
            }
            Target::Finished(id) => {
                let outcome = self.ids.outcome(id);
                (outcome.order_id.0, outcome.status, Some(Entry::Finished(id)))
            }
            Target::Unknown => (0, OrdStatus::Rejected, None),
        };
        let entry = if self.gets_details(session) { entry } else { None };
        // OrigClOrdID (41) must be a ClOrdID that the order has had.
        let is_accepted = self
            .find_cl_ord_id(self.cl_ord_id_key(session, orig_cl_ord_id))
            .is_some_and(|id| !self.ids.is_rejected(id));
        let is_replace = command.kind == RequestKind::Replace;
        let orig_cl_ord_id = match entry {
            Some(id) if !is_accepted => self.ids.cl_ord_id(id),
            _ => orig_cl_ord_id,
        };
        let reject = oe::CancelReject {
            order_id: order_id.into(),
            cl_ord_id: *cl_ord_id,
            orig_cl_ord_id: *orig_cl_ord_id,
            ord_status: status.into(),
            response_to: if is_replace {
                CxlRejResponseTo::Replace
            } else {
                CxlRejResponseTo::Cancel
            }
            .into(),
            reason: match rejection {
                Rejection::Reason(reason) => reason,
                Rejection::Field(_) => CxlRejReason::NotChangeable,
            }
            .into(),
        };
        let objection = match rejection {
            Rejection::Field(objection) => Some(objection),
            Rejection::Reason(CxlRejReason::DuplicateClOrdId)
                if self.is_unverifiable(session, cl_ord_id, command) =>
            {
                Some(RESEND_FORGOTTEN)
            }
            Rejection::Reason(CxlRejReason::UnknownOrder) if self.may_have_forgotten(session) => {
                Some(ORDER_FORGOTTEN)
            }
            Rejection::Reason(_) => None,
        };
        let flags = match (self.extension::<j::LongClOrdId>(command), objection) {
            (Some(long_id), _) => self.attach_to_reply(session, &long_id, sink),
            (None, Some(objection)) => {
                self.attach_to_reply(session, &j::OrderDetails { objection, ..Message::ZERO }, sink)
            }
            (None, None) => EventFlags::EMPTY,
        };
        self.reply_to_request(session, &reject, flags, sink);
        // A possible repeat may have been executed, so its ClOrdID must not count as unused.
        let is_duplicate = matches!(rejection, Rejection::Reason(CxlRejReason::DuplicateClOrdId));
        if is_replace
            && !is_duplicate
            && let Some(Entry::Open(slot)) = entry
        {
            // A client that does not wait for this reject names the order by the rejected ClOrdID.
            self.add_rejected_name(session, cl_ord_id, slot);
        }
    }

    /// The name stays free for a later request.
    fn add_rejected_name(&mut self, session: SessionIndex, name: &ClOrdId, slot: Slot) {
        let key = self.cl_ord_id_key(session, name);
        let known = self.find_cl_ord_id(key);
        if name[0] != 0 && known.is_none_or(|id| self.ids.is_free_again(id)) && self.ids.has_room(1)
        {
            self.ids.release(known);
            self.ids.add_rejected(key, slot, &mut self.sessions[session].finished);
        }
    }

    /// Sends the OrderCancelReject of a waiting replace that a reduction has superseded.
    pub(crate) fn reject_superseded(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let j::ReplaceOrder { cl_ord_id, orig_cl_ord_id, order_id, .. } = command.get();
        let target = self.find_target_order(session, order_id.get(), orig_cl_ord_id);
        let ids = CancelIds { cl_ord_id, orig_cl_ord_id };
        self.reject_cancel(session, command, ids, target, Rejection::Field(SUPERSEDED), sink);
    }
}

/// The attributes of an order as its client has sent them.
pub(super) fn requested_details(
    new: &j::NewOrder,
    given: Option<&j::OrderDetails>,
) -> j::OrderDetails {
    let value = |value: Option<i64>| Decimal8::new(value.unwrap_or(0));
    let trails = new.conditions.has(Conditions::TRAILING);
    let (stop_px, trailing_offset) =
        if trails { (None, new.stop_px.get()) } else { (new.stop_px.get(), None) };
    j::OrderDetails {
        amount: value(new.conditions.has(Conditions::BY_AMOUNT).then(|| new.order_qty.get())),
        min_qty: value(new.min_qty.get()),
        display_qty: value(new.display_qty.get()),
        trailing_offset: value(trailing_offset),
        expire_time: new.expire_time,
        stop_px: value(stop_px),
        has_stop_px: if stop_px.is_some() { Boolean::True } else { Boolean::False }.into(),
        conditions: new.conditions,
        ..*given.unwrap_or(&Message::ZERO)
    }
}
