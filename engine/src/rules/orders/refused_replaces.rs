//! Lets a cancel find its order by the ClOrdID of a replace that got a business reject. Since rules
//! 19.
//!
//! A client that does not await responses names the order by that ClOrdID. The reject is sent at
//! once, but the order may be in another partition, or may still wait. So the *refused* replace,
//! whose verdict is not `Fine`, goes the way of any other. There it only leaves its name, without a
//! response.

use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::ClOrdId;
use crate::state::orders::refused_names::RefusedName;
use crate::state::request_kind::{Numbering, RequestKind};
use sbe_schemas::journal as j;

/// Behind so many waiting requests of its client, a refused replace would take the room of a
/// cancel.
const WAITING_MAX: usize = 1024;

impl Engine {
    /// Takes a refused replace to its order.
    #[cold]
    pub(crate) fn pass_on_refused_replace(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        if self.forward_refused_replace(session, command) {
            return;
        }
        let is_open = self.amended_order(session, &command).is_some();
        let wait = self.partitions.waiting.waits.get(&self.current_waiter(session));
        let is_crowded = wait.is_some_and(|wait| wait.requests.len() >= WAITING_MAX);
        if is_open || is_crowded || !self.postpone_if_needed(session, command, Numbering::New, sink)
        {
            self.name_order_after_replace(session, &command);
        }
    }

    /// If a request that is not executed is a replace, its ClOrdID names its open order from now
    /// on.
    #[cold]
    pub(crate) fn name_order_after_replace(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) {
        if command.kind != RequestKind::Replace || !self.rules.names_refused_replaces() {
            return;
        }
        if let Some(slot) = self.amended_order(session, command) {
            let name = self.refused_name(session, &command.get::<j::ReplaceOrder>().cl_ord_id);
            self.refused_names.set(name, self.books.id(slot));
        }
    }

    /// The open order whose last refused replace had this ClOrdID, unless the ClOrdID is in use.
    #[cold]
    pub(super) fn order_of_refused_name(
        &self,
        session: SessionIndex,
        cl_ord_id: &ClOrdId,
    ) -> Option<Slot> {
        let order = self.refused_names.order_of(self.refused_name(session, cl_ord_id))?;
        let slot = self.books.find(order)?;
        let known = self.find_cl_ord_id(self.cl_ord_id_key(session, cl_ord_id));
        let is_free = cl_ord_id[0] != 0 && known.is_none_or(|id| self.ids.is_free_again(id));
        (is_free && self.may_name_order(session, slot)).then_some(slot)
    }

    fn refused_name(&self, session: SessionIndex, cl_ord_id: &ClOrdId) -> RefusedName {
        RefusedName { session, hub_firm: self.hub_firm(session), cl_ord_id: *cl_ord_id }
    }
}
