//! Changes tick, lot or range of prices of an instrument with orders and positions (docs/rulebook.md
//! §4.1).
//!
//! Orders that do not fit the new steps end first, one per step. Then everything that is counted in
//! ticks and lots is converted at once: orders with their places, positions, names of ended orders,
//! last price. No other command runs in between.

use crate::limits::SCAN_MAX;
use crate::log::output::Output;
use crate::rules::definitions::{money_of, shares_of};
use crate::state::book::slot::Slot;
use crate::state::book::{Kind, Resting};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::steps::Steps;
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::Order;
pub(crate) use crate::state::tasks::Restepping;
use crate::state::units::{Lots, TickPrice};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, CancelCause, OrdStatus};

impl Engine {
    /// Whether the positions in an instrument are whole lots of the new size.
    pub(crate) fn can_restep(&self, at: InstrumentIndex, define: &j::InstrumentDefine) -> bool {
        let Some(steps) = Steps::new(&self.instruments[at], define) else { return true };
        self.risk.all_positions(at.0).all(|lots| steps.qty(lots).is_some())
    }

    /// Ends the next order that does not fit, or converts what is left.
    pub(crate) fn restep_some(&mut self, mut change: Restepping, sink: &mut Output<'_>) {
        let (at, define) = (change.instrument, change.define);
        let steps = Steps::new(&self.instruments[at], &define).expect("it changes");
        let used = self.books.used_slots();
        let end = used.min(change.next + SCAN_MAX);
        let mut slots = (change.next..end).map(Slot).filter(|slot| self.is_of(*slot, at));
        if let Some(slot) = slots.find(|slot| !self.fits_steps(*slot, &steps)) {
            // Exits and stops by quote can change other orders: then all are checked again.
            let order = self.orders.get(slot);
            let has_exits = order.role == ListRole::Entry && order.filled_lots > 0;
            change.next = if has_exits || self.books.has_quoted_stops(at.0) { 0 } else { slot.0 };
            self.tasks_mut().restepping = Some(change);
            self.count_affected();
            let cause = CancelCause::InstrumentChanged;
            return self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
        change.next = end;
        self.tasks_mut().restepping = (end < used).then_some(change);
        // The cancels may have released orders whose trades have changed the positions.
        if end == used && self.can_restep(at, &define) {
            self.restep(at, &steps, &define);
            self.move_bands(at, sink);
            self.announce_instrument(at, sink);
            self.finish_step(AdminResult::Done, 0, sink);
        } else if end == used {
            self.finish_step(AdminResult::InUse, 0, sink);
        }
    }

    /// Whether an order exists in the new steps.
    pub(crate) fn fits_steps(&self, slot: Slot, steps: &Steps) -> bool {
        let order = self.orders.get(slot);
        let converted = steps.order(&Order { stop_ticks: self.stop_ticks(order), ..*order });
        converted.is_some_and(|new| {
            steps.to.notional(TickPrice(new.ticks), Lots(new.open_lots()))
                <= self.risk.notional_ceiling
        }) && (!self.books.rests(slot) || steps.lots(self.books.shown_lots(slot)).is_some())
    }

    fn is_of(&self, slot: Slot, at: InstrumentIndex) -> bool {
        self.books.lives(slot) && self.orders.get(slot).instrument == at
    }

    fn restep(&mut self, at: InstrumentIndex, steps: &Steps, define: &j::InstrumentDefine) {
        let all: Vec<Slot> =
            (0..self.books.used_slots()).map(Slot).filter(|slot| self.is_of(*slot, at)).collect();
        for slot in &all {
            self.risk.release(&self.exposure_of(self.orders.get(*slot)));
        }
        self.complete_recap(at);
        self.instruments[at] = steps.to;
        let lots = |lots| steps.qty(lots);
        self.risk.restep(at.0, &money_of(define), steps.to.ticks_below, lots);
        self.trailing.settled[at.place()] = None;
        let trailing: Vec<Slot> = self.trailing_stops(at.0).collect();
        trailing.iter().for_each(|slot| self.leave_trailing_group(*slot));
        for slot in all {
            let order = self.orders.get_mut(slot);
            *order = steps.order(order).expect("others have ended");
            let order = *order;
            self.risk.take(&self.exposure_of(&order));
        }
        trailing.iter().for_each(|slot| self.join_trailing_group(*slot));
        let queues = self.books.take_apart(at.0, steps.to.ticks_max);
        for was in queues {
            let order = self.orders.get(was.slot);
            let ticks = match was.kind {
                Kind::Stop | Kind::QuotedStop => order.stop_ticks,
                _ => order.ticks,
            };
            let lots = |lots| steps.lots(lots).expect("it was checked");
            let resting = Resting { shown: lots(was.shown), reserve: lots(was.reserve), ..was };
            self.books.put_back(at.0, resting, ticks, order.display_lots);
        }
        self.books.set_shares(at.0, shares_of(define));
        self.ids.change_outcomes(at, |outcome| steps.outcome(outcome));
    }
}
