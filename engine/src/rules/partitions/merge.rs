//! Merges the responses to a *gather*: a request that each partition answers with its own *part*.
//!
//! Rows go to the client as they come, except the last of each part: it is held until another row
//! follows. Of the other final responses only the most important one is sent, with the sum of their
//! counts. Next: `part_outcome.rs`.

use super::part_outcome::{Ending, PartOutcome};
use super::reports::Relayed;
use super::routing::Obstacle;
use crate::log::event::{DETAILS, Event};
use crate::log::output::Output;
use crate::rules::emit::Recipient;
use crate::rules::orders::quotes::is_ack_wanted;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::gather::{Gather, Response};
use crate::state::tasks::{ListAction, ListResponse};
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::types::{Boolean, BusinessRejectReason, EventFlags};
use sbe_schemas::{journal as j, order_entry as oe};

/// Where a row stands in the response of the whole venue.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RowPlace {
    BeforeLast,
    Last,
}

impl Engine {
    /// Whether a response to this session belongs to a gather.
    #[inline(always)]
    pub(crate) fn is_in_gather_part(&self, session: SessionIndex) -> bool {
        self.context.gather_of(session).is_some()
    }

    /// Passes a response of the current part to its gather, here or over the link.
    #[cold]
    #[inline(never)]
    pub(crate) fn respond_in_part(
        &mut self,
        Recipient { session, third_party }: Recipient,
        report: &Event,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        let details = if flags.has(DETAILS) { self.partitions.details.message() } else { &[] };
        let route = self.third_parties.route(third_party);
        let mut response = Response::new(report.message(), details, route, self.partitions.number);
        response.report.head.flags = flags.without(DETAILS);
        response.report.head.received = self.context.received().into();
        let part = self.context.requester().part;
        if self.partitions.number == FIRST {
            self.on_part_response(session, part, &response, sink);
        } else {
            let relayed = Relayed::of_response(session, &response);
            self.queue_relayed(&Relayed { time: self.now, part, ..relayed });
        }
    }

    /// Adds a part's message to its gather. A message without a gather is dropped: its request was
    /// answered after a reset, or did not wait for a link that was down.
    pub(super) fn on_part_response(
        &mut self,
        session: SessionIndex,
        number: u16,
        response: &Response,
        sink: &mut Output<'_>,
    ) {
        let routed = &self.partitions.routed[session.place()];
        let is_awaited =
            |position: &usize| routed.gathers[*position].waiting.has(response.partition);
        let Some(position) = routed.position_of(number).filter(is_awaited) else { return };
        let gather = self.gather_mut(session, position);
        match PartOutcome::read(gather.request.kind(), response) {
            PartOutcome::Row => {
                self.hold_row(session, position, response, sink);
                return self.send_held_row(session, position, RowPlace::BeforeLast, sink);
            }
            PartOutcome::LastRow => self.hold_row(session, position, response, sink),
            PartOutcome::End(_) => add_ending(gather, response),
            PartOutcome::Count(rows) => gather.total = gather.total.saturating_add(rows),
            PartOutcome::Listed(status) => {
                let more = response.details.as_ref().and_then(Event::read::<j::ListStatus>);
                let more = more.into_iter().flat_map(|more| [more.first, more.second]);
                let orders = [status.first, status.second].into_iter().chain(more);
                gather.listed.extend(orders.filter(|order| order.cl_ord_id[0] != 0));
                if u32::from(status.part.get()) * 4 < status.total.get().into() {
                    return;
                }
            }
            PartOutcome::Other => {
                return self.deliver_report(&Relayed::of_response(session, response), sink);
            }
        }
        let gather = self.gather_mut(session, position);
        gather.waiting.remove(response.partition);
        // The gather ends at once, because this partition's next report must not overtake its last
        // row.
        if response.partition == FIRST && gather.waiting.is_empty() {
            self.finish_gather(session, position, sink);
        }
        self.schedule_gathers_of(session);
    }

    /// Holds a row back in the place of the one before.
    fn hold_row(
        &mut self,
        session: SessionIndex,
        position: usize,
        row: &Response,
        sink: &mut Output<'_>,
    ) {
        self.send_held_row(session, position, RowPlace::BeforeLast, sink);
        self.gather_mut(session, position).held = Some(*row);
    }

    /// Makes the gather end with a reject, after the rows of its parts.
    pub(super) fn fail_gather(
        &mut self,
        session: SessionIndex,
        position: usize,
        obstacle: Obstacle,
    ) {
        let request = self.gather_mut(session, position).request;
        let command = Inbound::stored(request.bytes());
        let mut reject = self.business_reject_of(session, &command);
        match obstacle {
            _ if command.kind.cancels() => {
                reject.reason = BusinessRejectReason::PartlyExecuted.code()
            }
            Obstacle::Rejected(reason) => reject.reason = reason.code(),
            Obstacle::Throttled => reject.throttled = 1,
        }
        let route = command.is_on_behalf().then(|| self.route_of(&command));
        let response = Response::new(Event::of(&reject).message(), &[], route, FIRST);
        add_ending(self.gather_mut(session, position), &response);
    }

    /// Sends what remains of the response, after all parts have ended.
    pub(super) fn finish_gather(
        &mut self,
        session: SessionIndex,
        position: usize,
        sink: &mut Output<'_>,
    ) {
        let gather = &*self.gather_mut(session, position);
        debug_assert!(gather.waiting.is_empty(), "all parts have ended");
        let has_rows = gather.held.is_some() || !gather.listed.is_empty();
        let ending =
            gather.ending.filter(|ending| !has_rows || ending_of(gather, ending) > Ending::Done);
        let place = if ending.is_none() { RowPlace::Last } else { RowPlace::BeforeLast };
        self.send_held_row(session, position, place, sink);
        let gather = self.partitions.routed[session.place()]
            .gathers
            .remove(position)
            .expect("the gather exists");
        let command = Inbound::stored(gather.request.bytes());
        if let Some(ending) = ending {
            let ack =
                if command.is_extended() { ending.report.get::<oe::QuoteAck>() } else { None };
            let details = self.extension(&command).unwrap_or(j::RequestDetails::ZERO);
            let is_wanted =
                ack.is_none_or(|ack| details.request_id[0] == 0 || is_ack_wanted(&details, ack));
            if is_wanted && ending_of(&gather, &ending) != Ending::Amended {
                self.deliver_report(&Relayed::of_response(session, &ending), sink);
            }
        } else if !gather.listed.is_empty() && self.begin_gather_part(session, command, 0, sink) {
            let list_id = command.get::<j::ListRequest>().list_id;
            self.tasks.listed.clone_from(&gather.listed);
            let response =
                ListResponse { session, list_id, action: ListAction::ReportMerged, sent: 0 };
            self.tasks_mut().list = Some(response);
        }
    }

    /// A report is about to pass: sends the held rows that it outdates. If no other row follows
    /// them, the response ends like an empty one.
    pub(super) fn send_outdated_rows(&mut self, report: &Relayed<'_>, sink: &mut Output<'_>) {
        for position in 0..self.partitions.routed[report.session.place()].gathers.len() {
            let gather = self.gather_mut(report.session, position);
            if gather.held.as_ref().is_some_and(|held| outdates(report, held)) {
                self.send_held_row(report.session, position, RowPlace::BeforeLast, sink);
            }
        }
    }

    /// Sends the row that a gather holds back, with the total and the last-row flag of the whole
    /// venue.
    fn send_held_row(
        &mut self,
        session: SessionIndex,
        position: usize,
        place: RowPlace,
        sink: &mut Output<'_>,
    ) {
        let gather = self.gather_mut(session, position);
        let Some(mut row) = gather.held.take() else { return };
        let is_last = place == RowPlace::Last;
        gather.sent += 1;
        // Only the last row may reach the total.
        let total = if is_last { gather.sent } else { gather.total.max(gather.sent + 1) };
        if let Some(details) = &mut row.details {
            edit_message(details, |message: &mut j::RequestDetails| message.total = total.into());
        }
        let last = if is_last { Boolean::True } else { Boolean::False }.into();
        edit_message(&mut row.report, |message: &mut oe::ExecutionReportStatus| {
            message.is_last = is_last.into()
        });
        edit_message(&mut row.report, |message: &mut oe::PositionReport| message.is_last = last);
        edit_message(&mut row.report, |message: &mut oe::BalanceReport| message.is_last = last);
        edit_message(&mut row.report, |message: &mut oe::TradeReport| message.is_last = last);
        edit_message(&mut row.report, |message: &mut oe::InstrumentInfo| message.is_last = last);
        self.deliver_report(&Relayed::of_response(session, &row), sink);
    }
}

/// Changes the message of an event, if it is an `M`.
fn edit_message<M: Message>(event: &mut Event, change: impl FnOnce(&mut M)) {
    if let Some(mut message) = event.read() {
        change(&mut message);
        event.set_message(&message);
    }
}

fn ending_of(gather: &Gather, response: &Response) -> Ending {
    match PartOutcome::read(gather.request.kind(), response) {
        PartOutcome::End(ending) => ending,
        _ => Ending::Empty,
    }
}

/// Keeps the most important final response, and adds up the counts.
fn add_ending(gather: &mut Gather, response: &Response) {
    let Some(mut before) =
        gather.ending.filter(|ending| ending_of(gather, ending) >= ending_of(gather, response))
    else {
        gather.ending = Some(*response);
        return;
    };
    if let Some(more) = response.report.get::<oe::MassActionReport>() {
        edit_message(&mut before.report, |sum: &mut oe::MassActionReport| {
            sum.affected = sum.affected.get().saturating_add(more.affected.get()).into();
        });
    } else if let Some(more) = response.report.get::<oe::QuoteAck>() {
        edit_message(&mut before.report, |sum: &mut oe::QuoteAck| {
            sum.withdrawn = sum.withdrawn.get().saturating_add(more.withdrawn.get()).into();
        });
    }
    gather.ending = Some(before);
}

/// Whether a row would be wrong if it followed this report.
fn outdates(report: &Relayed<'_>, row: &Response) -> bool {
    let passing = Response::new(report.message, &[], None, report.partition).report;
    if report.partition != row.partition {
        false
    } else if let Some(status) = row.report.get::<oe::ExecutionReportStatus>() {
        // Every execution report begins with its OrderID.
        let block = &passing.message[size_of::<MessageHeader>()..];
        block.starts_with(&status.order_id.get().to_le_bytes())
    } else {
        let is_amount = row.report.get::<oe::PositionReport>().is_some()
            || row.report.get::<oe::BalanceReport>().is_some();
        is_amount
            && (passing.template() == row.report.template()
                || passing.get::<oe::ExecutionReportTrade>().is_some()
                || passing.get::<oe::ExecutionReportTradeBust>().is_some())
    }
}
