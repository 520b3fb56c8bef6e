//! Cancels and reports the orders of a session that have one ListID (66).

use crate::log::output::Output;
use crate::rules::orders::entry::Target;
use crate::rules::orders::rejections::objection;
use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::OrderId;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::{ClOrdId, Entry};
use crate::state::tasks::{LISTED_ORDERS_MAX, ListAction, ListResponse};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{CancelCause, EventFlags, FieldFault, ListedOrder, OrdStatus};

const TAG_LIST_ID: u16 = 66;
/// Orders of a ListStatus, with those in its details.
const ORDERS_PER_MESSAGE: usize = 4;

impl Engine {
    pub(crate) fn on_list_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let list_id = command.get::<j::ListRequest>().list_id;
        let action =
            if command.kind.cancels() { ListAction::CancelAndReport } else { ListAction::Report };
        let response = ListResponse { session, list_id, action, sent: 0 };
        if self.is_list_too_long(session, list_id) {
            return self.reject_list_request(&response, FieldFault::TooMany, sink);
        }
        self.tasks_mut().list = Some(response);
    }

    pub(crate) fn is_list_too_long(&self, session: SessionIndex, list_id: ClOrdId) -> bool {
        self.listed_orders(session, list_id, true).nth(LISTED_ORDERS_MAX).is_some()
    }

    /// Cancels the next order, or sends the next message.
    pub(crate) fn continue_list_response(&mut self, response: ListResponse, sink: &mut Output<'_>) {
        let ListResponse { session, list_id, action, sent } = response;
        let cancels = matches!(action, ListAction::Cancel | ListAction::CancelAndReport);
        // Newest first, so exits end before their entry could release them.
        let newest = self.listed_orders(session, list_id, true).next();
        if cancels && let Some(slot) = newest.and_then(|(_, order)| self.books.find(order)) {
            return self.end_order(slot, OrdStatus::Canceled, CancelCause::Client, None, sink);
        }
        if action == ListAction::Cancel {
            self.tasks.list = None;
            return;
        }
        if sent == 0 && action != ListAction::ReportMerged {
            self.collect_list(&response);
        }
        let orders = &self.tasks.listed;
        let from = usize::from(sent) * ORDERS_PER_MESSAGE;
        self.tasks.list = (from + ORDERS_PER_MESSAGE < orders.len())
            .then_some(ListResponse { sent: sent + 1, ..response });
        if orders.is_empty() {
            return self.reject_list_request(&response, FieldFault::Unknown, sink);
        }

        // A ListStatus holds two orders, and its details hold two more.
        let open = [OrdStatus::New.code(), OrdStatus::PartiallyFilled.code()];
        let [first, second, third, fourth] =
            std::array::from_fn(|at| orders.get(from + at).copied().unwrap_or(ListedOrder::ZERO));
        let status = j::ListStatus {
            list_id,
            total: (orders.len() as u16).into(),
            part: (sent + 1).into(),
            open: (orders.iter().filter(|order| open.contains(&order.ord_status)).count() as u16)
                .into(),
            first,
            second,
            ..Message::ZERO
        };
        let flags = self.attach_to_reply(
            session,
            &j::ListStatus { first: third, second: fourth, ..status },
            sink,
        );
        self.reply_to_request(session, &status, flags, sink);
    }

    /// The open or the finished orders of a list that the current request may see, newest first.
    fn listed_orders(
        &self,
        session: SessionIndex,
        list_id: ClOrdId,
        is_open: bool,
    ) -> impl Iterator<Item = (u64, OrderId)> {
        let sees_all = self.hub_firm(session) == 0;
        self.details.listed(session, list_id, is_open).filter(move |(_, order)| {
            sees_all
                || !matches!(self.find_target_order(session, order.0, &[0; 36]), Target::Unknown)
        })
    }

    /// Fills `tasks.listed` with the list's open orders and its newest finished ones, oldest first.
    fn collect_list(&mut self, &ListResponse { session, list_id, .. }: &ListResponse) {
        let mut orders = [(0, OrderId(0)); LISTED_ORDERS_MAX];
        let found = [true, false]
            .into_iter()
            .flat_map(|is_open| self.listed_orders(session, list_id, is_open));
        let mut count = 0;
        for (place, order) in orders.iter_mut().zip(found) {
            *place = order;
            count += 1;
        }
        orders[..count].sort_unstable_by_key(|(rank, _)| *rank);
        self.tasks.listed.clear();
        for (_, order) in &orders[..count] {
            let (entry, outcome) = match self.find_target_order(session, order.0, &[0; 36]) {
                Target::Open(slot) => (Entry::Open(slot), self.outcome_of_open(slot)),
                Target::Finished(place) => (Entry::Finished(place), *self.ids.outcome(place)),
                Target::Unknown => continue,
            };
            let status = self.status_report(self.ids.cl_ord_id(entry), &outcome);
            self.tasks.listed.push(ListedOrder {
                cl_ord_id: status.cl_ord_id,
                order_qty: status.order_qty,
                cum_qty: status.cum_qty,
                avg_px: status.avg_px,
                ord_status: status.ord_status.0,
            });
        }
    }

    fn reject_list_request(
        &mut self,
        response: &ListResponse,
        fault: FieldFault,
        sink: &mut Output<'_>,
    ) {
        let status = j::ListStatus {
            list_id: response.list_id,
            part: 1.into(),
            objection: objection(TAG_LIST_ID, fault),
            ..Message::ZERO
        };
        self.reply_to_request(response.session, &status, EventFlags::EMPTY, sink);
    }
}
