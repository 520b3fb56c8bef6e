//! Lets a list cancel take effect on arrival, although its response may have to wait.
//!
//! It hits the list's orders as a mass cancel does: open ones end at once, those of the backlog end
//! right after their entry, and those of the waiting room are rejected. Since rules 18.

use crate::rules::session::inbound::Inbound;
use crate::state::backlog::Origin;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::ClOrdId;
use crate::state::request_kind::{Numbering, RequestKind};
use crate::state::tasks::{ListAction, ListResponse};
use sbe_schemas::journal as j;

/// The orders that a list cancel hits.
#[derive(Clone, Copy)]
struct CancelledList {
    session: SessionIndex,
    list_id: ClOrdId,
    /// The youngest request that it may hit.
    last_ticket: u64,
}

impl Engine {
    /// Whether a request has had its effect before it waits. It is then never throttled.
    pub(super) fn acts_ahead(&self, command: &Inbound<'_>, numbering: Numbering) -> bool {
        command.kind == RequestKind::ListCancel
            && numbering == Numbering::New
            && self.rules.cancels_ahead_of_waits()
    }

    /// A list cancel arrives. `false`: no order of its list waits, so it can run as a whole.
    #[cold]
    pub(super) fn cancel_list_ahead(
        &mut self,
        session: SessionIndex,
        request: &j::ListRequest,
    ) -> bool {
        let list = CancelledList { session, list_id: request.list_id, last_ticket: u64::MAX };
        if self.is_list_too_long(session, list.list_id) {
            return false;
        }
        let mut has_waiting_orders = self
            .partitions
            .waiting
            .requests_of(session)
            .any(|request| self.is_in_list(&list, &request.origin, &request.command));
        let mut next = 0;
        while self.backlog.requests.has_any_of(session)
            && let Some((position, queued)) = self.backlog.requests.first_from(next)
        {
            let command = self.backlog.requests.command(&queued);
            if queued.numbering == Numbering::New && self.is_in_list(&list, &queued.origin, command)
            {
                self.backlog.requests.mark_list_cancelled(position);
                has_waiting_orders = true;
            }
            next = position + 1;
        }
        if has_waiting_orders {
            self.cancel_list_beyond_backlog(list);
        }
        has_waiting_orders
    }

    /// A request whose list was cancelled has left the backlog.
    #[cold]
    pub(super) fn cancel_list_of(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        ticket: u64,
    ) {
        if let Some(list_id) = command.kind.entered_list(command.bytes) {
            self.cancel_list_beyond_backlog(CancelledList {
                session,
                list_id,
                last_ticket: ticket,
            });
        }
    }

    fn cancel_list_beyond_backlog(&mut self, list: CancelledList) {
        let CancelledList { session, list_id, .. } = list;
        self.tasks_mut().list =
            Some(ListResponse { session, list_id, action: ListAction::Cancel, sent: 0 });

        let waiter = self.current_waiter(session);
        let Some(wait) = self.partitions.waiting.waits.get_mut(&waiter) else { return };
        let mut requests = std::mem::take(&mut wait.requests);
        for request in requests.iter_mut().filter(|request| request.numbering == Numbering::New) {
            request.is_cancelled |= self.is_in_list(&list, &request.origin, &request.command);
        }
        let is_first_cancelled = requests[0].is_cancelled;
        self.partitions.waiting.wait_mut(waiter, self.now).requests = requests;
        if is_first_cancelled {
            self.wake_waiter(waiter);
        }
    }

    fn is_in_list(&self, list: &CancelledList, origin: &Origin, command: &[u8]) -> bool {
        origin.is_of(list.session)
            && origin.ticket <= list.last_ticket
            && RequestKind::of(command).entered_list(command) == Some(list.list_id)
            && self.sees_hub_firm(
                self.hub_firm(list.session),
                self.hub_firm_for(list.session, origin.requester.third_party),
            )
    }
}
