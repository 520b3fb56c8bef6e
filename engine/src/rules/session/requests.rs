//! The way of a request that is in sequence, in either protocol.
//!
//! ```text
//! admit ─► route (link, gather) ─► backlog ─► waiting room ─► execute
//! ```
//! Most requests pass each stage at once. One that has waited at a stage resumes with
//! [`Engine::begin_request`]. Next: `state/request_kind.rs`, `state/request_context.rs`.

use super::inbound::Inbound;
use crate::log::command::{customer_of, sent_for};
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::request_context::{Customer, Requester};
use crate::state::request_kind::{Class, Delegation, Effect, Numbering, RequestKind};
use crate::state::sessions::third_parties::{Route, route_of_firm};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandFlags, CommandHead, Verdict};

impl Engine {
    /// Admits a message that is in sequence: it is rejected, forwarded, queued or executed.
    pub(crate) fn admit_message(
        &mut self,
        sender: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        // Until it is found valid, a parked message has the time of the one that closed its gap.
        self.begin_request(Requester::new(sender, self.context.received()), command.head);
        if !self.read_route(sender, &command, sink) {
            return self.reject_route(sender, command, sink);
        }
        if command.verdict() != Verdict::Fine {
            return self.refuse_message(sender, command, sink);
        }

        let is_about_orders = command.kind.traits().effect != Effect::Nothing;
        let is_delegated = self.sessions[sender].is_drop_copy
            && is_about_orders
            && !self.is_status_of_firm(sender, &command);
        let owner =
            if is_delegated { self.owner_of_request(sender, &command) } else { Some(sender) };
        let mut requester = Requester::new(owner.unwrap_or(sender), command.head.received.get());
        requester.third_party = self.context.third_party();
        self.begin_request(requester, command.head);
        let Some(session) = owner else { return self.reject_unauthorized(sender, command, sink) };

        if !self.route_if_needed(session, command, sink)
            && !self.postpone_if_needed(session, command, Numbering::New, sink)
        {
            self.execute_message(session, command, sink);
        }
    }

    /// Whether a drop copy session may send this request itself. It cannot send it for another.
    #[cold]
    fn is_status_of_firm(&self, sender: SessionIndex, command: &Inbound<'_>) -> bool {
        command.kind == RequestKind::MassStatus
            && customer_of(command.head).is_none()
            && sent_for(command.head) == 0
            && self.rules.lists_orders_of_firm()
            && self.firm_of_drop_copy(sender).is_some()
    }

    /// Rejects a message as its verdict says.
    #[cold]
    fn refuse_message(
        &mut self,
        sender: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        self.reject_inbound(sender, command, sink);
        if command.is_refused_replace()
            && self.rules.names_refused_replaces()
            && !self.sessions[sender].is_drop_copy
        {
            self.pass_on_refused_replace(sender, command, sink);
        }
    }

    /// Makes a client's request the current one.
    #[inline]
    pub(crate) fn begin_request(&mut self, requester: Requester, head: &CommandHead) {
        self.context.begin_work_of(requester);
        self.has_tasks |= requester.part != 0; // `end_command` ends the part.
        self.select_customer(requester, head);
    }

    /// Lets lookups see what a waiting request would, to decide whether it can run.
    pub(crate) fn preview_request(&mut self, requester: Requester, head: &CommandHead) {
        if self.rules.separates_hub_firms() {
            self.context.act_for_third_party(requester.third_party);
        }
        self.select_customer(requester, head);
    }

    #[inline]
    fn select_customer(&mut self, requester: Requester, head: &CommandHead) {
        if let Some(account) = customer_of(head)
            && let Some(session) = self.session_by_number(requester.session)
            && self.sessions[session].serves_customers
        {
            self.context.act_for_customer(Customer { session, account });
        }
    }

    /// Gives the current request its route. `false`: the session names too many third parties.
    #[inline]
    pub(crate) fn read_route(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        if !command.is_on_behalf() {
            return true;
        }
        let Some(third_party) = self.third_party_of(session, self.route_of(command), sink) else {
            return false;
        };
        self.context.act_for_third_party(third_party);
        true
    }

    /// Executes a valid message for this session, on arrival or after it was queued.
    pub(crate) fn execute_message(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        use RequestKind as Kind;
        if command.kind.is(Class::LongQuery) && self.lacks_room_for_query(session) {
            return self.reject_throttled(session, command, sink);
        }
        match command.kind {
            // Hosts with earlier rules do not know these commands.
            Kind::AccountQuery if !self.rules.has_account_requests() => {}
            Kind::OrderList if !self.rules.has_order_lists() => {}
            Kind::OrderBatch | Kind::ListCancel | Kind::ListStatus
                if !self.rules.has_extensions() => {}

            Kind::NewOrder => self.on_new_order(session, command, sink),
            Kind::OrderList => self.on_new_order_list(session, command, sink),
            Kind::OrderBatch => self.on_order_batch(session, command),
            Kind::Quote => self.on_mass_quote(session, command, sink),
            Kind::Replace if command.is_refused_replace() => {
                self.name_order_after_replace(session, &command)
            }
            Kind::Replace => self.on_replace_order(session, command, sink),
            Kind::Cancel => self.on_cancel_order(session, command, sink),
            Kind::ListCancel | Kind::ListStatus => self.on_list_request(session, command, sink),
            Kind::QuoteCancel => self.on_quote_cancel(session, command, sink),
            Kind::MassCancel | Kind::Kill | Kind::Block => {
                self.on_mass_action(session, command, sink)
            }
            Kind::OrderStatus => self.on_order_status(session, command, sink),
            Kind::MassStatus => self.on_mass_status(session, command, sink),
            Kind::InstrumentList => self.on_instrument_list(session, command),
            Kind::AccountQuery => self.on_account_request(session, command, sink),
            Kind::TestRequest => self.on_test_request(session, command, sink),
            Kind::Logout => self.on_logout(session, sink),
            Kind::FinishedSending => {} // Only FIXP has it: see `end_binary_flow`.
            Kind::NoRequest => self.execute_other_message(session, command, sink),
        }
    }

    /// The third party of a request that has one.
    pub(crate) fn route_of(&self, command: &Inbound<'_>) -> Route {
        let [sub_id, location_id, comp_id] = match command.template {
            j::Refused::TEMPLATE_ID => {
                let route = command.get::<j::Refused>().on_behalf_of;
                [route.sub_id, route.location_id, route.comp_id]
            }
            _ => [2, 1, 0].map(|back| {
                command.bytes.as_rchunks().1.iter().nth_back(back).copied().unwrap_or_default()
            }),
        };
        if command.head.flags.has(CommandFlags::ON_BEHALF_OF_ROUTE)
            && self.rules.routes_third_parties()
        {
            [comp_id, sub_id, location_id]
        } else {
            [comp_id, [0; 24], [0; 24]]
        }
    }

    /// The number of a third party, which is announced if it is new. `None`: there is no room.
    pub(crate) fn third_party_of(
        &mut self,
        session: SessionIndex,
        route: Route,
        sink: &mut Output<'_>,
    ) -> Option<u32> {
        if self.rules.separates_hub_firms()
            && let Some(firm) = route_of_firm(route).filter(|firm| *firm != route)
        {
            self.third_party_of(session, firm, sink)?;
        }
        let (third_party, is_new) = self.third_parties.number(self.rules, session, route)?;
        if is_new {
            self.announce_third_party(third_party, sink);
        }
        Some(third_party)
    }

    /// The session for which a drop copy session sends a request. The request is applied as if that
    /// session had sent it. `None`: the request is not permitted.
    #[cold]
    fn owner_of_request(
        &self,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) -> Option<SessionIndex> {
        let other = match customer_of(command.head) {
            Some(account) => self.session_of_customer(account, command)?,
            None => self
                .session_by_number(sent_for(command.head))
                .filter(|at| !self.sessions[*at].serves_customers)?,
        };
        let is_blocked = command.kind.enters_orders() && self.sessions[session].blocked().is_some();
        let is_possible = command.kind.traits().delegation != Delegation::Nobody && !is_blocked;
        (self.rules.has_delegated_requests() && is_possible && !self.sessions[other].is_drop_copy)
            .then_some(other)
    }
}
