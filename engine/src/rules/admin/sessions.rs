//! Operator control of sessions: disconnects, revoked credentials and sequence numbers.

use crate::log::output::Output;
use crate::rules::session::fix::is_rejected_logon;
use crate::rules::session::inbound::Inbound;
use crate::state::admin::requests::Observed;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::sessions::session::EarlierVersion;
use crate::state::sessions::unconfirmed::Unconfirmed;
use crate::state::sessions::undelivered::Undelivered;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AdminResult, EntityStatus, EventFlags, LogoutReason, Protocol, SessionAction, TerminateReason,
};

/// Highest sequence number that the operator can set.
const SEQUENCE_MAX: u64 = 1_000_000_000_000;

impl Engine {
    pub(super) fn on_session_control(
        &mut self,
        control: &j::SessionControl,
        sink: &mut Output<'_>,
    ) -> Result<(), AdminResult> {
        let session = self.find_session(&control.comp_id).ok_or(AdminResult::UnknownSession)?;
        let action = control.action.known().ok_or(AdminResult::OutOfRange)?;
        let next_in = control.next_in.get();
        let next_out = control.next_out.get();
        let is_valid = match action {
            SessionAction::SetSequence => {
                !self.is_binary(session) && next_in.max(next_out) <= SEQUENCE_MAX
            }
            SessionAction::Disconnect | SessionAction::Revoke => (next_in, next_out) == (0, 0),
        };
        if !is_valid {
            return Err(AdminResult::OutOfRange);
        }
        self.disconnect_by_operator(session, sink);
        match action {
            SessionAction::Disconnect => {}
            SessionAction::Revoke => _ = self.admin.revoked.insert(session.0, self.now),
            SessionAction::SetSequence => {
                if next_in != 0 {
                    let before = std::mem::replace(&mut self.sessions[session].next_in, next_in);
                    self.audit_value(Observed::NextIn, before, next_in);
                }
                if next_out != 0 {
                    self.set_next_out(session, next_out, sink);
                }
            }
        }
        Ok(())
    }

    fn disconnect_by_operator(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        self.log_out(session, LogoutReason::Operator, 0, 0, sink);
        self.close_earlier_version_reader(session, Some(TerminateReason::Operator), sink);
    }

    /// Sets the next outgoing number. A number is used once per generation, so a lower one begins a
    /// new generation. One report stands for all skipped numbers.
    fn set_next_out(&mut self, session: SessionIndex, next_out: u64, sink: &mut Output<'_>) {
        let next_in = self.sessions[session].next_in;
        let before = self.sessions[session].next_out;
        if next_out < before {
            self.begin_generation(session);
            self.sessions[session].next_in = next_in;
        }
        let session_state = &mut self.sessions[session];
        if next_out > session_state.next_out {
            let skipped = j::SequenceSkipped { begin_seq_no: session_state.next_out.into() };
            session_state.next_out = next_out - 1;
            self.send_to_session(session, &skipped, EventFlags::ADMIN, sink);
        }
        self.audit_value(Observed::NextOut, before, next_out);
    }

    /// If `define` changes the protocol, ends the connections in the old one and resets the
    /// sequence numbers: the stored messages cannot be resent in the new one.
    pub(crate) fn prepare_protocol_change(
        &mut self,
        session: SessionIndex,
        define: &j::SessionDefine,
        sink: &mut Output<'_>,
    ) {
        let becomes_binary = define.protocol.known() == Some(Protocol::Sbe);
        if self.rules.has_admin_requests() && becomes_binary != self.is_binary(session) {
            self.restart_session(session, sink);
        }
    }

    /// Ends a session's connections, and begins its sequence numbers at 1.
    pub(crate) fn restart_session(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        self.disconnect_by_operator(session, sink);
        self.begin_generation(session);
        let session_state = &mut self.sessions[session];
        session_state.version_id = 0;
        session_state.undelivered = Undelivered::default();
        *session_state.unconfirmed = Unconfirmed::default();
        session_state.finished_sending = false;
        session_state.earlier = EarlierVersion::default();
    }

    /// Whether a session may log on: it is active, and its firm is not closed.
    pub fn is_enabled(&self, session: SessionIndex) -> bool {
        let session_state = &self.sessions[session];
        let accounts = self.risk.accounts();
        let firm = accounts
            .find_firm(session_state.firm)
            .map(|at| accounts.firm(at).party.blocks.status());
        session_state.blocks.status() == EntityStatus::Active && firm != Some(EntityStatus::Closed)
    }

    /// Rejects a logon of a disabled session, one in the wrong protocol, or one whose secret may
    /// have been verified before it was revoked.
    #[cold]
    pub(crate) fn reject_logon_if_barred(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        let is_binary =
            matches!(command.template, j::Negotiate::TEMPLATE_ID | j::Establish::TEMPLATE_ID);
        let is_logon =
            is_binary || command.template == j::Logon::TEMPLATE_ID || is_rejected_logon(&command);
        let is_other_protocol =
            self.rules.has_admin_requests() && is_binary != self.is_binary(session);
        let is_stale = self
            .admin
            .revoked
            .get(&session.0)
            .is_some_and(|revoked_at| self.context.received() <= *revoked_at);
        let rejects = is_logon
            && (is_stale
                || is_other_protocol
                || self.sessions[session].serves_customers
                || !self.is_enabled(session));
        if rejects {
            self.send_to_gateway(
                session,
                command.conn(),
                &j::LogonRefused { reason: LogoutReason::Operator.into() },
                sink,
            );
        } else if is_logon && self.sessions[session].is_remote {
            self.reject_remote_logon(session, command, sink);
            return true;
        }
        rejects
    }
}
