//! Shows each report to the open requests, and queues it for the program.

use super::cancels::{Outcome, Postponed};
use super::connection::Now;
use super::{Client, Event, echo};
use crate::network::Network;
use sbe_client::{Report, TypedReport};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::BusinessRejectReason;

const LOSS_NOTICE: &str =
    "the venue no longer has some reports; query the open orders and positions";

impl<N: Network> Client<N> {
    pub(super) fn on_report(&mut self, report: &mut Report, now: Now) {
        let number = report.head.msg_seq_num.get();
        // A connection may still deliver reports while another takes it over.
        if number < self.memory.next_report {
            return;
        }
        let established = self.established.as_mut().expect("a report has come from it");
        while let Some(renamed) = established.connection.session.take_rename() {
            self.queries.symbols.on_rename(&renamed);
        }
        if self.options.lists_instruments {
            self.queries.symbols.on_report(report);
        }
        let mut is_event = true;
        match report.typed() {
            TypedReport::NotApplied(gap) if gap.count.get() == 0 => {
                self.queries.on_reports_lost(established.last_taken);
                self.cancels.uncertain_up_to = Some(established.last_taken);
                self.push_lost_report(number);
                is_event = self.options.delivers_stand_ins;
            }
            TypedReport::NotApplied(gap) => {
                self.notices.warn(format!(
                    "{} requests from number {} on are lost; only cancels are sent again",
                    gap.count, gap.from_seq_no
                ));
                let first = gap.from_seq_no.get();
                self.on_not_executed(first, gap.count.get());
                self.cancels.repeat_numbers(first..first.saturating_add(gap.count.get()));
            }
            TypedReport::BusinessReject(reject) if announces_loss(reject) => {
                self.notices.warn(LOSS_NOTICE);
                self.push_event(Event::ReportsLost { first: number, count: 0 });
                is_event = self.options.delivers_stand_ins;
            }
            TypedReport::BusinessReject(reject) => {
                self.on_not_executed(reject.ref_seq_num.get(), 1);
                is_event = !self.queries.take_reject(reject);
            }
            _ => {
                if let Some((echo, is_last)) = echo::of_report(report) {
                    if is_last {
                        self.history.on_response(&echo);
                    }
                    is_event = !self.queries.take_row(
                        report,
                        &echo,
                        is_last,
                        &established.connection.session,
                    );
                }
            }
        }
        is_event &= self.follow_cancels(report, now);
        self.identities.on_report(report);
        if is_event {
            self.push_event(Event::Report(*report));
        }
        self.memory.next_report = number + 1;
    }

    fn push_lost_report(&mut self, number: u64) {
        let mut newest_first = self.events.iter_mut().rev().map(|queued| &mut queued.event);
        match newest_first.find(|event| !is_stand_in(event)) {
            Some(Event::ReportsLost { first, count }) if *first + *count == number => *count += 1,
            _ => {
                self.notices.warn(LOSS_NOTICE);
                self.push_event(Event::ReportsLost { first: number, count: 1 });
            }
        }
    }

    fn on_not_executed(&mut self, first: u64, count: u64) {
        let end = first.saturating_add(count);
        self.history.confirm(end - 1);
        self.history.for_each_in(first..end, |message| self.identities.on_not_executed(message));
    }

    /// Returns whether the program gets the report.
    fn follow_cancels(&mut self, report: &Report, now: Now) -> bool {
        let event_index = self.events_polled + self.events.len() as u64;
        match self.cancels.on_report(report, &self.identities, event_index, now.steady) {
            Outcome::Ordinary => {}
            Outcome::Hidden => return false,
            Outcome::Postponed(cancel) => {
                self.notices.warn(format!("{cancel} is rejected for now"))
            }
            Outcome::Failed(cancel) => self.notices.warn(format!("{cancel} is rejected")),
        }
        true
    }

    pub(super) fn repeat_cancels(&mut self) {
        while let Some(postponed) = self.cancels.take_postponed() {
            match postponed {
                Postponed::Repeat(cancel) => {
                    self.queue_cancel(cancel, &mut cancel.request.message().to_vec());
                }
                Postponed::Overtaken(cancel) => self.notices.warn(format!(
                    "{cancel} is not repeated, because it would end newer orders too"
                )),
            }
        }
    }
}

fn is_stand_in(event: &Event) -> bool {
    let Event::Report(report) = event else { return false };
    matches!(report.typed(), TypedReport::NotApplied(gap) if gap.count.get() == 0)
}

fn announces_loss(reject: &oe::BusinessReject) -> bool {
    let reasons = [BusinessRejectReason::ReportsDropped, BusinessRejectReason::VenueRestored];
    reasons.iter().any(|reason| reject.reason == reason.code())
}
