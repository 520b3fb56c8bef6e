//! Limits the slices of an iceberg order (docs/rulebook.md §2).
//!
//! Each slice is a separate trade, and one command can take them all while every other order waits.
//! `validation.rs` checks new orders, lists and replaces. Nothing else adds slices: they have a
//! fixed size, a new lot size scales both quantities, and a bust leaves the open quantity alone.

use crate::limits::{ICEBERG_SLICES_DEFAULT, SCAN_MAX};
use crate::log::output::Output;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::tasks::Sweep;
use sbe_schemas::types::{CancelCause, OrdStatus};

impl Engine {
    /// Most slices of an iceberg order; `None`: the log's rules have no limit.
    pub fn iceberg_slices_max(&self) -> Option<u32> {
        Some(self.venue.iceberg_slices_max).filter(|max| *max != 0)
    }

    /// Whether an order with these quantities is an iceberg above the limit.
    #[inline]
    pub(super) fn has_too_many_slices(&self, open_lots: i64, display_lots: i64) -> bool {
        let slices_max = i64::from(self.venue.iceberg_slices_max);
        display_lots != 0 && slices_max != 0 && open_lots > display_lots.saturating_mul(slices_max)
    }

    /// Sets the limit (0: the default). If it changes, open orders are checked against it.
    pub(crate) fn set_slice_limit(&mut self, defined: u32) {
        let slices_max = if defined == 0 { ICEBERG_SLICES_DEFAULT } else { defined };
        if self.rules.limits_iceberg_slices() && slices_max != self.venue.iceberg_slices_max {
            self.venue.iceberg_slices_max = slices_max;
            self.tasks_mut().sweep = Some(Sweep::SliceLimit(0));
        }
    }

    /// Checks a bounded number of slots, and cancels the first iceberg above the limit.
    #[cold]
    pub(crate) fn cancel_next_oversized_iceberg(&mut self, from: u32, sink: &mut Output<'_>) {
        let used = self.books.used_slots();
        let end = used.min(from + SCAN_MAX);
        let oversized = (from..end).map(Slot).filter(|slot| self.books.lives(*slot)).find(|slot| {
            let order = self.orders.get(*slot);
            self.has_too_many_slices(order.open_lots(), order.display_lots)
        });
        let next = oversized.map_or(end, |slot| slot.0 + 1);
        self.tasks_mut().sweep = (next < used).then_some(Sweep::SliceLimit(next));
        if let Some(slot) = oversized {
            self.end_order(slot, OrdStatus::Canceled, CancelCause::TooManySlices, None, sink);
        }
    }
}
