//! Operator control of sessions: disconnects, revoked credentials and sequence numbers.

use crate::log::event::Sink;
use crate::rules::session::inbound::Inbound;
use crate::state::admin::requests::Observed;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, EntityStatus, LogoutReason, SessionAction};

impl Engine {
    pub(super) fn on_session_control(
        &mut self,
        control: &j::SessionControl,
        sink: &mut dyn Sink,
    ) -> Result<(), AdminResult> {
        let session = self.find_session(&control.comp_id).ok_or(AdminResult::UnknownSession)?;
        let action = control.action.known().ok_or(AdminResult::OutOfRange)?;
        if control.next_out.get() != 0 {
            return Err(AdminResult::OutOfRange);
        }
        self.log_out(session, LogoutReason::Operator, 0, 0, sink);
        match action {
            SessionAction::Disconnect => {}
            SessionAction::Revoke => _ = self.admin.revoked.insert(session.0, self.now),
            SessionAction::SetSequence => {
                let next_in = control.next_in.get();
                if next_in != 0 {
                    let before = std::mem::replace(&mut self.sessions[session].next_in, next_in);
                    self.observe(Observed::NextIn, before, next_in);
                }
            }
        }
        Ok(())
    }

    /// Whether a session may log on: it is active, and its firm is not closed.
    pub fn is_enabled(&self, session: SessionIndex) -> bool {
        let (s, accounts) = (&self.sessions[session], self.risk.accounts());
        let firm = accounts.find_firm(s.firm).map(|at| accounts.firm(at).party.blocks.status());
        s.blocks.status() == EntityStatus::Active && firm != Some(EntityStatus::Closed)
    }

    /// Refuses a logon of a disabled session, or one whose secret may have been verified before it
    /// was revoked.
    #[cold]
    pub(crate) fn refuses_logon(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut dyn Sink,
    ) -> bool {
        let is_logon = matches!(
            m.template,
            j::Logon::TEMPLATE_ID | j::Negotiate::TEMPLATE_ID | j::Establish::TEMPLATE_ID
        );
        let is_stale = self.admin.revoked.get(&session.0).is_some_and(|at| self.received <= *at);
        let refuses = is_logon && (is_stale || !self.is_enabled(session));
        if refuses {
            self.control(
                session,
                m.conn(),
                &j::LogonRefused { reason: LogoutReason::Operator.into() },
                sink,
            );
        }
        refuses
    }
}
