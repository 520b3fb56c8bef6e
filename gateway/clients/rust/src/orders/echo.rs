//! Relates reports to requests. A report has no request number, but it echoes an id of its request.

use sbe_client::{Report, TypedReport};
use sbe_schemas::header::{Message, header};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{AccountResult, OrdStatus};
use std::io::Write;

/// A ClOrdID or another id, padded with NUL.
pub(super) type Echo = [u8; 36];

/// The id of a request with its SBE header; `None`: this library does not know the request.
pub(super) fn of_request(message: &[u8]) -> Option<Echo> {
    Some(match header(message).ok()?.template_id.get() {
        oe::NewOrder::TEMPLATE_ID => block::<oe::NewOrder>(message)?.cl_ord_id,
        oe::NewOrderShort::TEMPLATE_ID => {
            of_number(block::<oe::NewOrderShort>(message)?.cl_ord_id.get())
        }
        oe::CancelReplace::TEMPLATE_ID => block::<oe::CancelReplace>(message)?.cl_ord_id,
        oe::Cancel::TEMPLATE_ID => block::<oe::Cancel>(message)?.cl_ord_id,
        oe::MassAction::TEMPLATE_ID => block::<oe::MassAction>(message)?.cl_ord_id,
        oe::OrderStatusRequest::TEMPLATE_ID => block::<oe::OrderStatusRequest>(message)?.cl_ord_id,
        oe::MassStatusRequest::TEMPLATE_ID => {
            block::<oe::MassStatusRequest>(message)?.mass_status_req_id
        }
        oe::InstrumentListRequest::TEMPLATE_ID => {
            of_number(block::<oe::InstrumentListRequest>(message)?.request_id.get())
        }
        oe::MassQuote::TEMPLATE_ID => {
            of_number(oe::MassQuote::view(message).ok()?.block.quote_id.get())
        }
        oe::QuoteCancel::TEMPLATE_ID => {
            of_number(block::<oe::QuoteCancel>(message)?.quote_id.get())
        }
        oe::AccountRequest::TEMPLATE_ID => block::<oe::AccountRequest>(message)?.request_id,
        oe::NewOrderList::TEMPLATE_ID => {
            oe::NewOrderList::view(message).ok()?.orders.iter().next()?.block.cl_ord_id
        }
        _ => return None,
    })
}

/// Calls `each` with the ClOrdID of every order that a request enters.
pub(super) fn for_each_new_order(message: &[u8], mut each: impl FnMut(&Echo)) {
    if let Some(order) = block::<oe::NewOrder>(message) {
        each(&order.cl_ord_id);
    } else if let Some(order) = block::<oe::NewOrderShort>(message) {
        each(&of_number(order.cl_ord_id.get()));
    } else if let Ok(list) = oe::NewOrderList::view(message) {
        list.orders.iter().for_each(|order| each(&order.block.cl_ord_id));
    }
}

/// Whether the order of a rejected cancel or replace is still in the market.
pub(super) fn is_order_open(reject: &oe::CancelReject) -> bool {
    matches!(reject.ord_status.known(), Some(OrdStatus::New | OrdStatus::PartiallyFilled))
}

/// The id of the request to which a report responds, and whether it ends the response.
pub(super) fn of_report(report: &Report) -> Option<(Echo, bool)> {
    let either = |first: Echo, second: Echo| if first[0] != 0 { first } else { second };
    let found = AccountResult::Found.into();
    Some(match report.typed() {
        TypedReport::ExecutionReportNew(new) => (new.cl_ord_id, true),
        TypedReport::ExecutionReportReplaced(replaced) => (replaced.cl_ord_id, true),
        TypedReport::ExecutionReportCanceled(canceled) => (canceled.cl_ord_id, true),
        TypedReport::ExecutionReportRejected(rejected) => (rejected.cl_ord_id, true),
        TypedReport::CancelReject(rejected) => (rejected.cl_ord_id, true),
        TypedReport::MassActionReport(action) => (action.cl_ord_id, true),
        TypedReport::ExecutionReportStatus(row) => (
            either(row.mass_status_req_id, row.cl_ord_id),
            row.is_last != 0 || row.mass_status_req_id[0] == 0,
        ),
        TypedReport::StatusUnknownOrder(row) => {
            (either(row.mass_status_req_id, row.cl_ord_id), true)
        }
        TypedReport::InstrumentInfo(row) => (of_number(row.request_id.get()), row.is_last.0 != 0),
        TypedReport::QuoteAck(row) => (of_number(row.quote_id.get()), row.is_last.0 != 0),
        TypedReport::PositionReport(row) => {
            (row.request_id, row.is_last.0 != 0 || row.result != found)
        }
        TypedReport::BalanceReport(row) => {
            (row.request_id, row.is_last.0 != 0 || row.result != found)
        }
        TypedReport::TradeReport(row) => {
            (row.request_id, row.is_last.0 != 0 || row.result != found)
        }
        _ => return None,
    })
}

pub(super) fn of_number(number: u64) -> Echo {
    let mut echo = [0; _];
    write!(&mut echo[..], "{number}").expect("a number has at most 20 digits");
    echo
}

pub(super) fn block<M: Message>(message: &[u8]) -> Option<&M> {
    M::decode(message).ok().map(|(block, ..)| block)
}
