//! Finds out which reports the client of a session with scheduled resets has received.
//!
//! A FIX client gets a TestRequest, the *probe*, soon after reports. Its response proves that it has
//! read what was written before. A missing response has no other effect. Next: `carry.rs`.

use super::inbound::Inbound;
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use sbe_schemas::journal as j;
use sbe_schemas::types::EventFlags;
use sbe_schemas::units::NS_PER_S;
use std::ops::RangeInclusive;

/// One probe covers the reports of this time.
const PROBE_DELAY_NS: u64 = NS_PER_S;

impl Engine {
    /// Schedules a probe if written reports lack one.
    pub(crate) fn schedule_probe(&mut self, session: SessionIndex) {
        let state = &self.sessions[session];
        if !state.unconfirmed.needs_probe() || state.bound.is_none() || self.is_binary(session) {
            return;
        }
        // Never within this batch: its other commands may belong to the same recovery.
        let due = self.now + if state.unconfirmed.has_many_written() { 1 } else { PROBE_DELAY_NS };
        if state.awaited.probe.is_none_or(|scheduled| scheduled > due) {
            self.sessions[session].awaited.probe = Some(due);
            self.schedule_session_timers(session);
        }
    }

    /// Sends a probe if there is anything to confirm.
    pub(super) fn send_probe(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let state = &self.sessions[session];
        let is_logged_on = state.bound.is_some_and(|bound| !bound.logout_sent);
        if is_logged_on && state.unconfirmed.has_written() && !self.is_binary(session) {
            let id = self.sessions[session].unconfirmed.begin_probe(self.seq);
            self.send_to_session(
                session,
                &j::TestRequestSent { test_req_id: id.into() },
                EventFlags::ADMIN,
                sink,
            );
        }
    }

    /// A Heartbeat has the TestRequest that it answers as its extension.
    pub(super) fn on_heartbeat(&mut self, session: SessionIndex, command: &Inbound<'_>) {
        if let Some(answered) = self.extension::<j::TestRequestSent>(command)
            && self.sessions[session].unconfirmed.note_answer(answered.test_req_id.get())
        {
            self.end_confirmed_carry(session);
            self.schedule_probe(session);
        }
    }

    /// The client skips messages of its own, among which its answer may be.
    pub(super) fn repeat_probe(&mut self, session: SessionIndex) {
        self.sessions[session].unconfirmed.forget_probe();
        self.schedule_probe(session);
    }

    /// Follows the client's Logout or Terminate.
    pub(super) fn note_orderly_logout(&mut self, session: SessionIndex) {
        let logout_numbers = u64::from(!self.is_binary(session));
        let state = &mut self.sessions[session];
        state.undelivered.note_orderly_logout();
        if state.bound.is_some() {
            state.unconfirmed.note_last_request(state.next_in - logout_numbers);
        }
        state.unconfirmed.note_orderly_logout();
        self.end_confirmed_carry(session);
    }

    pub(super) fn note_resend(&mut self, session: SessionIndex, numbers: RangeInclusive<u64>) {
        self.sessions[session].undelivered.note_resend();
        self.sessions[session].unconfirmed.note_resend(numbers, self.now);
        self.schedule_probe(session);
    }

    /// Applies the time of the client's last message.
    pub(crate) fn note_client_heard(&mut self, session: SessionIndex) {
        let is_binary = self.is_binary(session);
        let state = &mut self.sessions[session];
        state.undelivered.note_client_heard(state.last_in);
        if is_binary {
            state.unconfirmed.note_heard(state.last_in);
        }
    }

    /// Without a connection, the confirmation is from before the reset.
    fn end_confirmed_carry(&mut self, session: SessionIndex) {
        let state = &mut self.sessions[session];
        state.unconfirmed.is_carry_owed &=
            state.bound.is_none() || state.unconfirmed.lacks_earlier();
    }
}
