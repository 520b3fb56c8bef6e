//! Independent orders of one message. Each is admitted and executed as if it had come alone.

use crate::log::command::Commands;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;

impl Engine {
    pub(crate) fn on_order_batch(&mut self, session: SessionIndex, m: Inbound<'_>) {
        let tasks = self.tasks_mut();
        tasks.batched.clear();
        tasks.batched.extend_from_slice(m.bytes);
        tasks.batch = Some((session, m.head.extension_offset()));
    }

    pub(crate) fn execute_next_of_batch(
        &mut self,
        session: SessionIndex,
        offset: usize,
        sink: &mut Output<'_>,
    ) {
        let slots = std::mem::take(&mut self.tasks.batched);
        let next =
            Commands::new(slots.get(offset..).unwrap_or_default()).next().and_then(Inbound::of);
        let next = next.filter(|m| m.template == j::NewOrder::TEMPLATE_ID);
        self.tasks.batch = next.map(|m| (session, offset + m.bytes.len()));
        if let Some(m) = next
            && !self.postpones(session, m, false, sink)
        {
            self.on_new_order(session, m, sink);
        }
        self.tasks.batched = slots;
    }
}
