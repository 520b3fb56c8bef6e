//! The fast path of a routed request: partition 1 queues it, and its own partition applies it.

use super::{FROM_LINK, sender};
use crate::log::output::Output;
use crate::rules::partitions::routing::{issuer_of, queue_request};
use crate::rules::prefetch::{Prepared, Request};
use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::link::sender_of;
use sbe_schemas::types::{CommandFlags, CommandHead};

impl Engine {
    /// `None`: nothing has changed, and the general path must apply the request.
    #[inline(never)]
    pub(super) fn apply_routed(
        &mut self,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        let (head, instrument, order_id) = match prepared.request {
            Request::New(new) => (&new.head, new.instrument, 0),
            Request::Cancel(cancel) => (&cancel.head, cancel.instrument, cancel.order_id.get()),
            Request::Replace(replace) => {
                (&replace.head, replace.instrument, replace.order_id.get())
            }
            Request::Other => return None,
        };
        if !self.rules.has_fast_path_for_links() {
            return None;
        }
        if self.partitions.number == FIRST {
            self.forward_plain(prepared.command, head, instrument.get(), order_id)
        } else {
            self.apply_from_link(prepared, head, sink)
        }
    }

    /// Queues a request for the partition of its instrument, if that takes any request now.
    fn forward_plain(
        &mut self,
        command: &[u8],
        head: &CommandHead,
        instrument: u32,
        order_id: u64,
    ) -> Option<()> {
        let session_index = sender(head);
        let session = self.sessions.get(session_index.place())?;
        let partitions = &*self.partitions;
        let home = *partitions.homes.get((instrument as usize).wrapping_sub(1))?;
        let link_index = usize::from(home.checked_sub(FIRST + 1)?);
        let link = partitions.links.get(link_index)?;
        let has_one_destination =
            (order_id == 0 || issuer_of(order_id) == home) && partitions.symbol_holders.is_empty();
        let is_admitted = link.is_up
            && !link.is_suspended
            && !(self.recovery.is_active() && self.rules.shares_recovery())
            && session_index.0 < link.defined.sessions
            && instrument <= link.defined.instruments
            && link.queued_bytes() < partitions.queue_bytes_max() / 2;
        if !(has_one_destination && is_admitted && partitions.routes(session)) {
            return None;
        }
        self.accept_in_sequence(head)?;
        queue_request(&mut self.partitions.links[link_index], command, 0, CommandFlags::EMPTY);
        Some(())
    }

    /// Applies the next entry of the link, unless it has waited for a connection.
    fn apply_from_link(
        &mut self,
        prepared: &Prepared<'_>,
        head: &CommandHead,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        let link = &self.partitions.links[0];
        let is_ordinary = sender_of(head) == Some(FIRST)
            && link.expects(head)
            && link.received.count >= link.delayed
            && head.gather_number() == 0;
        if !is_ordinary {
            return None;
        }
        let received = link.received.after(prepared.command);
        match prepared.request {
            Request::New(new) => self.enter_plain::<FROM_LINK>(new, prepared, sink)?,
            Request::Cancel(cancel) => self.cancel_plain::<FROM_LINK>(cancel, prepared, sink)?,
            Request::Replace(replace) => {
                self.replace_plain::<FROM_LINK>(replace, prepared, sink)?
            }
            Request::Other => return None,
        }
        self.partitions.links[0].received = received;
        self.update_fast_path(); // The report may have congested the link.
        Some(())
    }
}
