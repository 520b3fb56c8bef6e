//! The steps of `rules/session/carry.rs` as logs of rules 17 need them, and the change to rules 18.

use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::tasks::Carry;

impl Engine {
    pub(crate) fn carry_guessed_after_logon(
        &mut self,
        session: SessionIndex,
        has_new_numbers: bool,
        sink: &mut Output<'_>,
    ) {
        let undelivered = &self.sessions[session].undelivered;
        let may_retry = !self.is_binary(session) && !undelivered.is_empty();
        if undelivered.carries_at_logon && (has_new_numbers || undelivered.is_carry_deferred) {
            self.begin_guessed_carry(session, sink);
        }
        self.sessions[session].undelivered.carries_at_logon &= may_retry;
        self.sessions[session].undelivered.note_logon(self.now);
    }

    pub(crate) fn drop_guessed_carry(&mut self, session: SessionIndex) {
        let state = &mut self.sessions[session];
        let has_all = state.undelivered.has_sent_all_before(state.generation);
        if has_all && state.undelivered.carries_at_logon && !state.finished_sending {
            state.undelivered.take_reports_before(state.generation);
            state.undelivered.has_overflowed = false;
            state.undelivered.carries_at_logon = false;
        }
    }

    pub(crate) fn begin_guessed_carry(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        if self.sessions[session].undelivered.has_overflowed {
            self.report_dropped_reports(session, sink);
        }
        let state = &mut self.sessions[session];
        let reports = state.undelivered.take_reports_before(state.generation);
        self.tasks_mut().carry = Some(Carry { session, reports });
    }

    /// Converts the kept reports when rules 18 begin.
    pub(crate) fn adopt_undelivered(&mut self) {
        for session in (0..self.sessions.len() as u32).map(SessionIndex) {
            self.note_client_heard(session);
            let state = &mut self.sessions[session];
            *state.unconfirmed =
                std::mem::take(&mut state.undelivered).into_unconfirmed(state.next_in, self.now);
            self.schedule_probe(session);
        }
    }
}
