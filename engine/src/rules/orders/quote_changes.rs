//! Tells a follower of the log what happens to each side of a quote, which its owner learns only from a
//! QuoteAck.
//!
//! These control events have the messages of execution reports. They take no number and are in no hash,
//! so an engine that emits them stays equal to one that does not. The venue's own emits none.

use super::reports::avg_px;
use crate::log::event::{CONTROL, Event, UNSTORED};
use crate::log::output::Output;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::orders::cl_ord_ids::ClOrdId;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CancelCause, Decimal8, Decimal8Null, EventHead, EventKind, OrdStatus};

#[derive(Clone, Copy)]
pub(crate) enum QuoteChange {
    Entered,
    /// With its ClOrdID before.
    Replaced(ClOrdId),
    Withdrawn,
}

impl Event {
    /// Whether it comes from [`Engine::emit_quote_changes`]. Its ExecID is that of the next report.
    pub fn is_quote_change(&self) -> bool {
        self.kind() == Some(EventKind::Control)
            && (self.get::<oe::ExecutionReportNew>().is_some()
                || self.get::<oe::ExecutionReportReplaced>().is_some()
                || self.get::<oe::ExecutionReportCanceled>().is_some())
    }
}

impl Engine {
    /// From now on, a side of a quote that is entered, replaced or withdrawn has an event.
    pub fn emit_quote_changes(&mut self) {
        self.quotes.emits_changes = true;
    }

    #[inline(always)]
    pub(crate) fn note_quote(&self, slot: Slot, change: QuoteChange, sink: &mut Output<'_>) {
        if self.quotes.emits_changes {
            self.emit_quote_change(slot, &change, sink);
        }
    }

    #[cold]
    fn emit_quote_change(&self, slot: Slot, change: &QuoteChange, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        let definition = &self.instruments[order.instrument];
        let owner = self.owners.get(order.owner);
        let head = EventHead {
            kind: CONTROL.kind,
            flags: UNSTORED,
            session: owner.session.number().into(),
            ..self.head_of_command()
        };
        macro_rules! emit {
            ($report:ident { $($own:tt)* }) => {
                sink.slot().write(head, &oe::$report {
                    order_id: order.id.0.into(),
                    exec_id: self.counters.exec_id.into(),
                    cl_ord_id: *self.ids.of_open(slot),
                    firm: self.sessions[owner.session].firm.into(),
                    account: owner.name,
                    instrument: order.instrument.number().into(),
                    price: Decimal8Null::new(Some(definition.price(order.ticks))),
                    order_qty: Decimal8::new(definition.qty(order.lots)),
                    side: order.side.into(),
                    ord_type: order.ord_type.into(),
                    time_in_force: order.time_in_force.into(),
                    $($own)*
                    ..Message::ZERO
                })
            };
        }
        let cum_qty = Decimal8::new(definition.qty(order.filled_lots));
        let avg_px = Decimal8::new(avg_px(definition, order));
        let none = Decimal8Null::NULL;
        match *change {
            QuoteChange::Entered => emit!(ExecutionReportNew {
                conditions: order.conditions,
                stop_px: none,
                display_qty: none,
                min_qty: none,
            }),
            QuoteChange::Replaced(orig_cl_ord_id) => emit!(ExecutionReportReplaced {
                orig_cl_ord_id,
                cum_qty,
                avg_px,
                leaves_qty: Decimal8::new(definition.qty(order.open_lots())),
                ord_status: order.status().into(),
                stop_px: none,
                display_qty: none,
            }),
            QuoteChange::Withdrawn => emit!(ExecutionReportCanceled {
                cum_qty,
                avg_px,
                ord_status: OrdStatus::Canceled.into(),
                cause: CancelCause::Client.into(),
            }),
        }
        sink.publish();
    }
}
