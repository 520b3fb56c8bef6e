//! Rejects orders, cancels and replaces, with the state of the order that they name.

use crate::log::output::Output;
use crate::rules::orders::entry::Target;
use crate::rules::orders::reports::Recipient;
use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::OrderId;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::{ClOrdId, Entry};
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
pub(super) fn objection_in(given: Option<&j::OrderDetails>) -> Option<Objection> {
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
        m: &Inbound<'_>,
        new: &j::NewOrder,
        given: Option<&j::OrderDetails>,
        reason: OrdRejReason,
        sink: &mut Output<'_>,
    ) {
        let are_own = self.are_own(session, new.party_firm.get(), new.party_user.get());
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
        let to = Recipient { session, third_party: self.on_behalf_of };
        if let Some(name) = self.extension::<j::LongClOrdId>(m) {
            self.send_report(to, &reject, Some(&name), sink);
        } else if let Some(order) = self.order_named(session, &new.cl_ord_id) {
            self.send_report(to, &reject, Some(&order), sink);
        } else {
            let details = requested_details(new, given);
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
    fn order_named(&self, session: SessionIndex, name: &ClOrdId) -> Option<j::DuplicateDetails> {
        let id = self
            .find_name(self.ids.named(session, name))
            .filter(|id| !self.ids.is_free_again(*id))?;
        let s = self.status(name, &self.state_of(id)?);
        let short =
            self.details_of(OrderId(s.order_id.get())).map(|x| x.side).filter(|side| *side != 0);
        Some(j::DuplicateDetails {
            order_id: s.order_id,
            order_qty: s.order_qty,
            cum_qty: s.cum_qty,
            leaves_qty: s.leaves_qty,
            avg_px: s.avg_px,
            ord_status: s.ord_status.0,
            side: short.unwrap_or(s.side.0),
            ord_type: s.ord_type.0,
            time_in_force: s.time_in_force.0,
            instrument: s.instrument,
            price: s.price,
        })
    }

    #[cold]
    pub(super) fn reject_cancel(
        &mut self,
        session: SessionIndex,
        m: &Inbound<'_>,
        CancelIds { cl_ord_id, orig_cl_ord_id }: CancelIds<'_>,
        target: Target,
        why: Rejection,
        sink: &mut Output<'_>,
    ) {
        let (order_id, status, name) = match target {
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
        let name = name.filter(|_| self.gets_details(session));
        // OrigClOrdID (41) must be a name that the order has had.
        let is_accepted = self
            .find_name(self.ids.named(session, orig_cl_ord_id))
            .is_some_and(|id| !self.ids.is_rejected(id));
        let is_replace = m.template == j::ReplaceOrder::TEMPLATE_ID;
        let reject = oe::CancelReject {
            order_id: order_id.into(),
            cl_ord_id: *cl_ord_id,
            orig_cl_ord_id: *name
                .filter(|_| !is_accepted)
                .map_or(orig_cl_ord_id, |id| self.ids.name(id)),
            ord_status: status.into(),
            response_to: if is_replace {
                CxlRejResponseTo::Replace
            } else {
                CxlRejResponseTo::Cancel
            }
            .into(),
            reason: match why {
                Rejection::Reason(reason) => reason,
                Rejection::Field(_) => CxlRejReason::NotChangeable,
            }
            .into(),
        };
        let flags = match (self.extension::<j::LongClOrdId>(m), why) {
            (Some(name), _) => self.attach_to_reply(session, &name, sink),
            (None, Rejection::Field(objection)) => {
                self.attach_to_reply(session, &j::OrderDetails { objection, ..Message::ZERO }, sink)
            }
            (None, Rejection::Reason(_)) => EventFlags::EMPTY,
        };
        self.reply(session, &reject, flags, sink);
        if let (true, Some(Entry::Open(slot))) = (is_replace, name) {
            // A client that does not wait for this reject names the order by the rejected ClOrdID.
            let named = self.ids.named(session, cl_ord_id);
            let known = self.find_name(named);
            // A possible repeat may have been executed, so its ClOrdID must not count as unused.
            if cl_ord_id[0] != 0
                && !matches!(why, Rejection::Reason(CxlRejReason::DuplicateClOrdId))
                && known.is_none_or(|id| self.ids.is_free_again(id))
                && self.ids.has_room(1)
            {
                self.ids.release(known);
                self.ids.add_rejected(named, slot, &mut self.sessions[session].finished);
            }
        }
    }
}

/// The attributes of an order as its client has sent them.
pub(super) fn requested_details(
    new: &j::NewOrder,
    given: Option<&j::OrderDetails>,
) -> j::OrderDetails {
    let value = |value: Option<i64>| Decimal8::new(value.unwrap_or(0));
    let trails = new.conditions.has(Conditions::TRAILING);
    let stop_px = new.stop_px.get().filter(|_| !trails);
    j::OrderDetails {
        amount: value(new.conditions.has(Conditions::BY_AMOUNT).then(|| new.order_qty.get())),
        min_qty: value(new.min_qty.get()),
        display_qty: value(new.display_qty.get()),
        trailing_offset: value(new.stop_px.get().filter(|_| trails)),
        expire_time: new.expire_time,
        stop_px: value(stop_px),
        has_stop_px: if stop_px.is_some() { Boolean::True } else { Boolean::False }.into(),
        conditions: new.conditions,
        ..*given.unwrap_or(&Message::ZERO)
    }
}
