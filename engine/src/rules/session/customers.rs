//! Customers: accounts that trade through API keys, without a session of their own.
//!
//! All customers of a firm share its *customer session*, which never logs on and stores no
//! messages. A web gateway names the customer of each request. ClOrdIDs and order ids then refer to
//! that account alone.

use super::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::lookups::SessionGroup;
use crate::state::request_kind::Delegation;

impl Engine {
    /// The customer session of an account's firm.
    pub fn customer_session(&self, account: u32) -> Option<SessionIndex> {
        let firm = SessionGroup::Customers(self.risk.accounts().firm_of(account).number);
        self.lookups.sessions.member_from(firm, 0).map(SessionIndex)
    }

    /// The session that executes a request for this account; `None`: a customer cannot send it.
    pub(crate) fn session_of_customer(
        &self,
        account: u32,
        command: &Inbound<'_>,
    ) -> Option<SessionIndex> {
        let is_own = |name: &[u8; 16]| *name == self.risk.accounts().get(account).name;
        let is_possible = account < self.risk.accounts().count()
            && command.subject().account.is_none_or(is_own)
            && command.kind.traits().delegation == Delegation::Anyone;
        is_possible.then(|| self.customer_session(account)).flatten()
    }

    /// Whether the current request of a session may refer to the orders of this owner.
    pub(crate) fn may_see_orders_of(&self, session: SessionIndex, owner: u32) -> bool {
        let owner = self.owners.get(owner);
        owner.session == session
            && self.context.customer(session).is_none_or(|customer| customer == owner.account)
    }

    /// The private account to which a session or its current customer is confined.
    pub(crate) fn confining_account(&self, session: SessionIndex) -> Option<u32> {
        let session_state = &self.sessions[session];
        let own = if session_state.is_drop_copy {
            None
        } else {
            session_state.own.map(|own| self.owners.get(own).account)
        };
        self.context
            .customer(session)
            .or(own.filter(|own| self.risk.accounts().get(*own).is_private))
    }
}
