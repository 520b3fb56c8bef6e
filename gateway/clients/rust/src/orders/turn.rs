//! The work on an established connection: input, keep-alives, deadlines and the logout.
//!
//! A connection that owes a response is *suspect* after the response timeout. The client then asks
//! beside it who leads, so a slow leader costs nothing and a frozen one is left at once.

use super::connection::{Connection, Now};
use super::leaving::CANCEL_WAIT_NS;
use super::search::{Logon, Search, TICK_NS};
use super::{Client, Established, Event};
use crate::Error;
use crate::network::Network;
use crate::waiting::nanos;
use sbe_client::Received;
use sbe_schemas::types::TerminateReason;
use sbe_schemas::units::NS_PER_MS;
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
        self.pauses.on_turn(now.steady, self.keepalive_ns());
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
        self.check_after_pause(now_ns);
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
            Some(established) => self.next_timer(established),
            None => u64::MAX,
        };
        Duration::from_nanos(due.saturating_sub(now))
    }

    fn keepalive_ns(&self) -> u64 {
        u64::from(self.options.wants.keepalive_ms) * NS_PER_MS
    }

    /// Keep-alives follow the shortest of the venue's timers.
    fn keepalive_at(&self, established: &Established<N::Stream>) -> u64 {
        let mut interval_ns = self.keepalive_ns() / 4 * 3;
        let dead_man_ns = u64::from(self.options.wants.dead_man_ms) * NS_PER_MS;
        if dead_man_ns != 0 {
            interval_ns = interval_ns.min(dead_man_ns / 3);
        }
        established.connection.sent_at + interval_ns
    }

    /// A logout waits for the open cancels, because they may need a repeat.
    fn terminate_at(&self, established: &Established<N::Stream>) -> u64 {
        if established.has_sent_terminate || !established.connection.session.is_caught_up() {
            return u64::MAX;
        }
        match self.logout_begun_at {
            _ if established.reads_previous => 0,
            None => u64::MAX,
            Some(_) if self.cancels.is_empty() => 0,
            Some(begun_at) => begun_at.max(established.logged_on_at) + CANCEL_WAIT_NS,
        }
    }

    fn repeat_at(&self, established: &Established<N::Stream>) -> u64 {
        if established.has_sent_terminate { u64::MAX } else { self.cancels.repeat_at }
    }

    fn next_timer(&self, established: &Established<N::Stream>) -> u64 {
        let sending_at = self.keepalive_at(established).min(self.terminate_at(established));
        sending_at.min(self.repeat_at(established)).min(self.suspect_at(established))
    }

    pub(super) fn is_timer_due(&self) -> bool {
        self.established
            .as_ref()
            .is_none_or(|established| self.network.steady_ns() >= self.next_timer(established))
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
            let next_report = self.memory.next_report;
            self.handle_messages(now)?;
            // A keep-alive does not show that requests arrive. A takeover does, even if the leader
            // then keeps them for a partition that is down.
            if (self.memory.next_report != next_report || self.history.is_settled())
                && let Some(established) = &mut self.established
                && self.search.take_if(|search| !search.is_taking_over()).is_some()
                && self.history.is_settled()
            {
                established.awaits_since = None;
            }
        }
        Ok(())
    }

    fn handle_messages(&mut self, now: Now) -> Result<(), String> {
        while let Some(established) = &mut self.established
            && let Some(message) = established.connection.next_message(now)?
        {
            match message {
                Received::Report(mut report) => {
                    self.takeovers = 0;
                    self.on_report(&mut report, now);
                }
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

    fn check_deadlines(&mut self, now: Now) {
        self.check_listing();
        let Some(established) = &mut self.established else { return };
        if !established.is_owed_response(self.history.is_settled()) {
            established.awaits_since = None;
        }

        let Some(established) = &self.established else { return };
        let silence_ns_max = nanos(self.options.response_timeout).max(2 * self.keepalive_ns());
        if now.steady > established.connection.received_at + silence_ns_max {
            return self.disconnect("timeout".into(), now);
        }
        if established.connection.session.is_caught_up() {
            self.cancels.on_caught_up();
        }
        if now.steady >= self.repeat_at(established) {
            self.repeat_cancels();
        }
        self.search_if_suspect(now);
        self.send_session_messages(now);
    }

    fn search_if_suspect(&mut self, now: Now) {
        let Some(established) = &self.established else { return };
        let suspect_at = self.suspect_at(established);
        if now.steady < suspect_at {
            return;
        }
        let endpoint = established.connection.endpoint;
        let search = self.search.get_or_insert_with(|| {
            let logon =
                if established.reads_previous { Logon::ReadPrevious } else { Logon::AskWhoLeads };
            let mut search = Search::new(logon, now);
            search.postpone(endpoint, u64::MAX);
            search
        });
        let same_address_at =
            suspect_at.saturating_add(SAME_ADDRESS_TIMEOUTS * nanos(self.options.response_timeout));
        // A logon would reopen a session that only lacks the confirmation of its logout.
        let awaits_only_logout = self.logout_begun_at.is_some()
            && established.has_sent_terminate
            && self.history.is_settled();
        if established.awaits_since.is_some()
            && !awaits_only_logout
            && now.steady >= same_address_at
        {
            search.admit(endpoint);
        }
    }

    fn send_session_messages(&mut self, now: Now) {
        let Some(established) = &self.established else { return };
        let is_terminate_due = now.steady >= self.terminate_at(established);
        let is_keepalive_due = now.steady >= self.keepalive_at(established);
        let Some(established) = &mut self.established else { return };
        let Connection { session, output, .. } = &mut *established.connection;
        if is_terminate_due {
            // The venue responds to a Terminate after all requests before it.
            established.has_sent_terminate = true;
            session.terminate(now.utc, output);
        } else if is_keepalive_due {
            session.write_sequence(now.utc, output);
        }
    }

    pub(super) fn disconnect(&mut self, cause: String, now: Now) {
        let Some(established) = self.established.take() else { return };
        self.search
            .take_if(|search| search.logon != established.logon() && !search.is_taking_over());
        let search = self.search.get_or_insert_with(|| Search::new(established.logon(), now));
        // The venue's close of the old connection can overtake its response on the new one.
        let cause =
            if search.is_taking_over() { "a silent connection is replaced".into() } else { cause };
        // A venue that ends each connection at once must not be flooded with logons.
        search.postpone(established.connection.endpoint, now.steady + TICK_NS);
        // Until its first list of instruments, the program has not had the session.
        let is_opening = self.listing.is_some() && self.instruments().is_empty();
        if self.has_connected && !is_opening && !std::mem::replace(&mut self.is_interrupted, true) {
            self.notices.warn(format!(
                "disconnected from {}: {cause}",
                established.connection.endpoint.address
            ));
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
