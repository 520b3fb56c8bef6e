//! Independent orders of one message. Each is admitted and executed as if it had come alone.

use crate::log::command::Commands;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::request_kind::{Numbering, RequestKind};
use crate::state::tasks::NextOfBatch;

impl Engine {
    pub(crate) fn on_order_batch(&mut self, session: SessionIndex, command: Inbound<'_>) {
        let tasks = self.tasks_mut();
        tasks.batched.clear();
        tasks.batched.extend_from_slice(command.bytes);
        tasks.batch = Some(NextOfBatch { session, offset: command.head.extension_offset() });
    }

    /// Executes the order at this offset of the stored batch, and schedules the next one.
    pub(crate) fn execute_next_of_batch(
        &mut self,
        NextOfBatch { session, offset }: NextOfBatch,
        sink: &mut Output<'_>,
    ) {
        let slots = std::mem::take(&mut self.tasks.batched);
        let next =
            Commands::new(slots.get(offset..).unwrap_or_default()).next().and_then(Inbound::of);
        let next = next.filter(|command| command.kind == RequestKind::NewOrder);
        self.tasks.batch =
            next.map(|command| NextOfBatch { session, offset: offset + command.bytes.len() });
        if let Some(command) = next
            && !self.postpone_if_needed(session, command, Numbering::New, sink)
        {
            self.on_new_order(session, command, sink);
        }
        self.tasks.batched = slots;
    }
}
