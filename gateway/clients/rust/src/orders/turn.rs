//! The work on an established connection: reports, keep-alives, deadlines and the logout.
//!
//! A connection that owes a response is *suspect* after the response timeout. The client then
//! searches beside it, so a slow leader costs nothing and a frozen one is left at once.

use super::connection::{Connection, Now};
use super::search::{Logon, Search, TICK_NS};
use super::{Client, Established, Event, echo};
use crate::Error;
use crate::network::Network;
use crate::waiting::nanos;
use sbe_client::{Received, Report, TypedReport};
use sbe_schemas::internal::NS_PER_MS;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{BusinessRejectReason, TerminateReason};
use std::time::Duration;

/// A load balancer may have another host behind the suspect address. That is tried after so many
/// further response timeouts, because a second logon burdens a leader that is only slow.
const SAME_ADDRESS_TIMEOUTS: u64 = 3;
/// Reads in a turn that finds no event.
const READS_MAX: usize = 4;

impl<N: Network> Client<N> {
    /// Does all work that is due, without waiting. Events stay queued for a poll.
    pub fn turn(&mut self) {
        self.flush();
        let now = self.now();
        for _ in 0..READS_MAX {
            if let Err(cause) = self.receive(now) {
                self.disconnect(cause, now);
            }
            // A keep-alive must not hide the end of the connection behind it from this poll.
            let may_have_input =
                self.established.as_ref().is_some_and(|established| established.may_have_input);
            if !may_have_input || self.has_events() {
                break;
            }
        }
        self.check_deadlines(now);
        self.continue_search(now);
        self.flush();
    }

    /// Sends what is queued, as far as the operating system takes it. Polls send the rest.
    pub fn flush(&mut self) {
        let Some(established) = &mut self.established else { return };
        if established.connection.output.is_empty() && !established.connection.is_blocked {
            return;
        }
        let now_ns = self.network.steady_ns();
        if established.is_owed_response(self.history.is_settled()) {
            established.awaits_since.get_or_insert(now_ns);
        }
        if established.connection.flush(now_ns).is_err() {
            // The next read finds the end too, after the reports that precede it.
            established.may_have_input = true;
        }
    }

    /// The time until [`Self::turn`] has work, unless the network wakes the caller earlier.
    pub fn next_turn(&self) -> Duration {
        let now = self.network.steady_ns();
        let due = match &self.established {
            Some(established) if established.may_have_input => now,
            Some(Established { connection, .. })
                if !connection.output.is_empty() && !connection.is_blocked =>
            {
                now
            }
            _ if self.search.is_some() => now + TICK_NS,
            Some(established) => self.suspect_at(established).min(self.keepalive_at(established)),
            None => u64::MAX,
        };
        Duration::from_nanos(due.saturating_sub(now))
    }

    fn keepalive_ns(&self) -> u64 {
        u64::from(self.options.wants.keepalive_ms) * NS_PER_MS
    }

    fn keepalive_at(&self, established: &Established<N::Stream>) -> u64 {
        established.connection.sent_at + self.keepalive_ns() / 4 * 3
    }

    /// Without an open request, the venue owes its next keep-alive.
    fn suspect_at(&self, established: &Established<N::Stream>) -> u64 {
        let received_at = established.connection.received_at;
        let due = established
            .awaits_since
            .map_or(received_at + self.keepalive_ns(), |since| since.max(received_at));
        due + nanos(self.options.response_timeout)
    }

    fn receive(&mut self, now: Now) -> Result<(), String> {
        // The response to the logon may have come with further messages.
        self.handle_messages(now)?;
        let Some(established) = &mut self.established else { return Ok(()) };
        established.may_have_input = established.connection.read(now)?;
        if established.may_have_input {
            // The leader lives. If it keeps the request, as for a partition that is down, further
            // logons would not help.
            if self.search.take().is_some() {
                established.awaits_since = None;
            }
            self.handle_messages(now)?;
        }
        Ok(())
    }

    fn handle_messages(&mut self, now: Now) -> Result<(), String> {
        while let Some(established) = &mut self.established
            && let Some(message) = established.connection.next_message(now)?
        {
            match message {
                Received::Report(report) => self.on_report(&report),
                Received::Terminated(reason) => {
                    // The confirmation decides about cancel on disconnect.
                    let _ = established.connection.flush(now.steady);
                    if !established.has_sent_terminate || reason != TerminateReason::Finished {
                        return Err(reason.schema_name().into());
                    }
                    if established.reads_previous {
                        self.complete_reset(now);
                    } else {
                        self.finish(Ok(()));
                    }
                }
                Received::RetransmitRejected(reason) => {
                    self.finish(Err(Error::rejected(format_args!(
                        "missed reports cannot be sent again: {reason:?}"
                    ))));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn on_report(&mut self, report: &Report) {
        let number = report.head.msg_seq_num.get();
        let established = self.established.as_ref().expect("a report has come from it");
        let mut is_event = true;
        match report.typed() {
            TypedReport::NotApplied(gap) if gap.count.get() == 0 => {
                self.queries.on_reports_lost(established.last_taken);
                self.push_lost_report(number);
                is_event = self.options.delivers_stand_ins;
            }
            TypedReport::NotApplied(gap) => {
                self.history.confirm(gap.from_seq_no.get().saturating_add(gap.count.get() - 1))
            }
            TypedReport::BusinessReject(reject) if announces_loss(reject) => {
                self.push_event(Event::ReportsLost { first: number, count: 0 });
                is_event = self.options.delivers_stand_ins;
            }
            TypedReport::BusinessReject(reject) => {
                self.history.confirm(reject.ref_seq_num.get());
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
        if is_event {
            self.push_event(Event::Report(*report));
        }
        self.memory.next_report = number + 1;
    }

    fn push_lost_report(&mut self, number: u64) {
        let mut newest_first = self.events.iter_mut().rev().map(|queued| &mut queued.event);
        match newest_first.find(|event| !is_stand_in(event)) {
            Some(Event::ReportsLost { first, count }) if *first + *count == number => *count += 1,
            _ => self.push_event(Event::ReportsLost { first: number, count: 1 }),
        }
    }

    fn check_deadlines(&mut self, now: Now) {
        self.check_listing();
        let Some(established) = &mut self.established else { return };
        if !established.is_owed_response(self.history.is_settled()) {
            established.awaits_since = None;
        }

        // The venue responds to a Terminate after all requests before it.
        let Connection { session, output, .. } = &mut *established.connection;
        let is_ending = self.is_logging_out || established.reads_previous;
        if is_ending && session.is_caught_up() && !established.has_sent_terminate {
            established.has_sent_terminate = true;
            session.terminate(now.utc, output);
        }

        let Some(established) = &self.established else { return };
        let timeout_ns = nanos(self.options.response_timeout);
        if now.steady > established.connection.received_at + timeout_ns.max(2 * self.keepalive_ns())
        {
            return self.disconnect("timeout".into(), now);
        }
        if self.search.is_none() && now.steady >= self.suspect_at(established) {
            let mut search = Search::new(established.logon(), now);
            search.postpone(established.connection.endpoint, u64::MAX);
            self.search = Some(search);
        }
        let same_address_at =
            self.suspect_at(established).saturating_add(SAME_ADDRESS_TIMEOUTS * timeout_ns);
        // A logon would reopen a session that only lacks the confirmation of its logout.
        let awaits_only_logout =
            self.is_logging_out && established.has_sent_terminate && self.history.is_settled();
        if established.awaits_since.is_some()
            && !awaits_only_logout
            && now.steady >= same_address_at
            && let Some(search) = &mut self.search
        {
            search.admit(established.connection.endpoint);
        }
        if now.steady >= self.keepalive_at(established)
            && let Some(established) = &mut self.established
        {
            let Connection { session, output, .. } = &mut *established.connection;
            session.write_sequence(now.utc, output);
        }
    }

    pub(super) fn disconnect(&mut self, cause: String, now: Now) {
        let Some(established) = self.established.take() else { return };
        let search = self.search.get_or_insert_with(|| Search::new(established.logon(), now));
        // A venue that ends each connection at once must not be flooded with logons.
        search.postpone(established.connection.endpoint, now.steady + TICK_NS);
        if self.has_connected && !std::mem::replace(&mut self.is_interrupted, true) {
            self.push_event(Event::Disconnected(cause));
        }
    }
}

impl<S> Established<S> {
    fn is_owed_response(&self, are_requests_settled: bool) -> bool {
        !are_requests_settled || self.has_sent_terminate || !self.connection.session.is_caught_up()
    }

    /// The logon that continues this connection on another.
    fn logon(&self) -> Logon {
        if self.reads_previous { Logon::ReadPrevious } else { Logon::Establish }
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
