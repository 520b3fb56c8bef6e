//! Responds to an SBE request whose sequence number was used or skipped (docs/wire/sbe.md).
//!
//! Only queries are executed. Any other request gets the state of its orders, or a reject that
//! says nothing about them: the first request with that number may be working.

use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::request_kind::{Numbering, RequestKind};
use sbe_schemas::header::Message;
use sbe_schemas::types::{BusinessRejectReason, EventFlags};
use sbe_schemas::{journal as j, order_entry as oe};

/// The requests that change nothing.
const QUERIES: [u16; 4] = [
    oe::OrderStatusRequest::TEMPLATE_ID,
    oe::MassStatusRequest::TEMPLATE_ID,
    oe::InstrumentListRequest::TEMPLATE_ID,
    oe::AccountRequest::TEMPLATE_ID,
];

/// The requests whose ClOrdID names one order.
const ORDER_REQUESTS: [u16; 4] = [
    oe::NewOrder::TEMPLATE_ID,
    oe::NewOrderShort::TEMPLATE_ID,
    oe::CancelReplace::TEMPLATE_ID,
    oe::Cancel::TEMPLATE_ID,
];

impl Engine {
    pub(super) fn on_repeated_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let is_executed = if self.rules.repeats_only_queries() {
            QUERIES.contains(&command.wire_template()) && !command.kind.cancels()
        } else {
            command.cl_ord_id().is_none()
                && !matches!(command.kind, RequestKind::Quote | RequestKind::QuoteCancel)
        };
        if is_executed {
            return self.admit_message(session, command, sink);
        }
        if !self.route_repeated_if_needed(session, command, sink)
            && !self.postpone_if_needed(session, command, Numbering::Repeated, sink)
        {
            self.respond_to_repeated(session, command, sink);
        }
    }

    /// Reports the state of the request's orders, and rejects it unless all are known.
    pub(crate) fn respond_to_repeated(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let is_known = if command.kind == RequestKind::OrderList {
            let list = j::NewOrderList::view(command.bytes).expect("a command of this template");
            let cl_ord_ids = list.orders.iter().map(|order| order.block.cl_ord_id);
            cl_ord_ids.fold(true, |all, cl_ord_id| {
                self.report_status_by_cl_ord_id(session, &cl_ord_id, sink) & all
            })
        } else {
            ORDER_REQUESTS.contains(&command.wire_template())
                && self.report_status_by_cl_ord_id(session, &reference_of(&command), sink)
        };
        if !is_known {
            self.reject_repeated(session, command, sink);
        }
    }

    pub(crate) fn reject_repeated(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let reject = oe::BusinessReject {
            ref_seq_num: command.head.msg_seq_num,
            ref_msg_type: command.msg_type(),
            ref_id: reference_of(&command),
            reason: BusinessRejectReason::SequenceUsed.code(),
            throttled: 0,
            ref_template: command.wire_template().into(),
            ref_field: 0.into(),
        };
        self.send_to_session(session, &reject, EventFlags::EMPTY, sink);
    }

    /// Reports the state of the order with this ClOrdID. `false`: there is none.
    pub(crate) fn report_status_by_cl_ord_id(
        &mut self,
        session: SessionIndex,
        cl_ord_id: &[u8; 36],
        sink: &mut Output<'_>,
    ) -> bool {
        let known = self.find_original(self.cl_ord_id_key(session, cl_ord_id));
        known.is_some_and(|id| self.report_order_status(session, id, cl_ord_id, sink))
    }
}

/// ClOrdID of a request; empty unless it has exactly one.
fn reference_of(command: &Inbound<'_>) -> [u8; 36] {
    match command.template {
        j::Refused::TEMPLATE_ID => command.get::<j::Refused>().ref_id,
        _ => command.cl_ord_id().unwrap_or([0; 36]),
    }
}
