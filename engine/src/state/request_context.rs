//! Who has sent the current command, and for whom.
//!
//! A client's request becomes current through `Engine::begin_request`, on arrival and after any
//! wait. Route, customer and operator outlast their command, because logs of earlier rules have
//! events that show them. Read them only for a request that is current.

use crate::log::event::Conn;
use crate::state::indices::SessionIndex;
use sbe_schemas::types::CommandHead;

const NO_OPERATOR: Conn = Conn { gateway: 0, slot: 0, generation: 0 };

/// What a request keeps of its context while it waits.
#[derive(Clone, Copy, Default)]
pub(crate) struct Requester {
    /// When the gateway received the command; 0: a timer is the cause.
    pub(crate) received: u64,
    /// Number of the session for which it is; 0: none.
    pub(crate) session: u32,
    /// Third party for whom the client has sent it; 0: none.
    pub(crate) third_party: u32,
    /// It is a part of its session's gather with this number; 0: of none.
    pub(crate) part: u16,
}

impl Requester {
    /// A session that asks for itself.
    pub(crate) fn new(session: SessionIndex, received: u64) -> Self {
        Self { received, session: session.number(), third_party: 0, part: 0 }
    }
}

/// An account that trades through the customer session of its firm.
#[derive(Clone, Copy)]
pub(crate) struct Customer {
    pub(crate) session: SessionIndex,
    pub(crate) account: u32,
}

/// Whether anyone awaits the end of some work.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Awaits {
    Response,
    Nothing,
}

pub(crate) struct RequestContext {
    requester: Requester,
    customer: Option<Customer>,
    /// Connection of an operator's command.
    operator: Conn,
}

impl RequestContext {
    /// Before any command. `received` is that of a snapshot's last one.
    pub(crate) fn idle(received: u64) -> Self {
        let requester = Requester { received, ..Requester::default() };
        Self { requester, customer: None, operator: NO_OPERATOR }
    }

    // --- Reading --------------------------------------------------------------------------------

    #[inline(always)]
    pub(crate) fn requester(&self) -> &Requester {
        &self.requester
    }

    #[inline(always)]
    pub(crate) fn received(&self) -> u64 {
        self.requester.received
    }

    #[inline(always)]
    pub(crate) fn third_party(&self) -> u32 {
        self.requester.third_party
    }

    /// The gather to which a response for this session belongs.
    #[inline(always)]
    pub(crate) fn gather_of(&self, session: SessionIndex) -> Option<u16> {
        let Requester { part, session: own, .. } = self.requester;
        (part != 0 && own == session.number()).then_some(part)
    }

    /// The account of the request, if this is a customer session.
    #[inline]
    pub(crate) fn customer(&self, session: SessionIndex) -> Option<u32> {
        self.customer.filter(|customer| customer.session == session).map(|it| it.account)
    }

    pub(crate) fn operator(&self) -> Conn {
        self.operator
    }

    /// The requester that suspended work keeps. Only a client's response needs route and gather.
    pub(crate) fn requester_to_keep(&self, awaits: Awaits) -> Requester {
        if awaits == Awaits::Response && self.requester.session != 0 {
            return self.requester;
        }
        Requester { third_party: 0, part: 0, ..self.requester }
    }

    /// The same for the operator's connection.
    pub(crate) fn operator_to_keep(&self, awaits: Awaits) -> Conn {
        let is_awaited = awaits == Awaits::Response && self.requester.session == 0;
        if is_awaited { self.operator } else { NO_OPERATOR }
    }

    // --- Beginning and ending -------------------------------------------------------------------

    /// A command of the log or of a link, which may turn out to be a request.
    #[inline(always)]
    pub(crate) fn begin_command(&mut self, head: &CommandHead) {
        self.requester.received = head.received.get();
        self.requester.session = head.session.get();
    }

    /// A message of a session that has no route, or whose route is not read yet.
    #[inline(always)]
    pub(crate) fn begin_message(&mut self, head: &CommandHead) {
        self.begin_command(head);
        self.requester.third_party = 0;
    }

    /// A request, or a job that it has left.
    pub(crate) fn begin_work_of(&mut self, requester: Requester) {
        self.requester = requester;
    }

    pub(crate) fn begin_operator_command(&mut self, operator: Conn) {
        self.operator = operator;
    }

    pub(crate) fn begin_timer(&mut self) {
        self.requester.session = 0;
    }

    /// What follows has no command as its cause.
    #[inline]
    pub(crate) fn end_command(&mut self) {
        self.requester.received = 0;
        self.requester.session = 0;
    }

    pub(crate) fn end_part(&mut self) {
        self.requester.part = 0;
    }

    // --- Acting for someone ---------------------------------------------------------------------

    /// Orders are found, and responses routed, as for this third party; 0: for the session itself.
    pub(crate) fn act_for_third_party(&mut self, third_party: u32) {
        self.requester.third_party = third_party;
    }

    /// The ClOrdIDs of a customer session are those of this customer.
    pub(crate) fn act_for_customer(&mut self, customer: Customer) {
        self.customer = Some(customer);
    }
}
