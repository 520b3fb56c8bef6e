//! What the venue can still say to a session that has more finished ClOrdIDs than it remembers.

use crate::rules::orders::entry::Target;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::ClOrdId;
use crate::state::request_kind::RequestKind;
use sbe_schemas::journal as j;
use sbe_schemas::types::{FieldFaultCode, Objection};
use zerocopy::little_endian::U16;

/// Only FIX reports have it, so the schema has no such value.
const FORGOTTEN: FieldFaultCode = FieldFaultCode(128);

/// The original of a PossResend (97) may have been executed.
pub const RESEND_FORGOTTEN: Objection = Objection { tag: U16::new(97), fault: FORGOTTEN };

/// An unknown OrigClOrdID (41) may be that of an order that has finished.
pub const ORDER_FORGOTTEN: Objection = Objection { tag: U16::new(41), fault: FORGOTTEN };

impl Engine {
    pub(super) fn may_have_forgotten(&self, session: SessionIndex) -> bool {
        self.rules.admits_forgetting() && self.ids.has_evicted(&self.sessions[session].finished)
    }

    /// Whether a request counts as a duplicate although its ClOrdID is unknown.
    pub(super) fn is_unverifiable(
        &self,
        session: SessionIndex,
        cl_ord_id: &ClOrdId,
        command: &Inbound<'_>,
    ) -> bool {
        self.rules.admits_forgetting()
            && self.find_cl_ord_id(self.cl_ord_id_key(session, cl_ord_id)).is_none()
            && self.is_duplicate_cl_ord_id(session, None, command)
    }

    /// Whether a firm's resend has a ClOrdID of the hub itself. Those that finished before rules 17
    /// are.
    pub(super) fn is_resent_under_hub(&self, session: SessionIndex, command: &Inbound<'_>) -> bool {
        self.hub_firm(session) != 0
            && command.cl_ord_id().is_some_and(|cl_ord_id| {
                self.find_cl_ord_id(self.ids.key(session, &cl_ord_id)).is_some()
            })
    }

    /// Whether the state of its order proves that a cancel or replace has not been executed.
    pub(super) fn cannot_have_run(&self, command: &Inbound<'_>, target: Target) -> bool {
        let Target::Open(slot) = target else { return false };
        let is_cancel = command.kind == RequestKind::Cancel;
        self.rules.admits_forgetting()
            && (is_cancel
                || command.get::<j::ReplaceOrder>().orig_cl_ord_id == *self.ids.of_open(slot))
    }
}
