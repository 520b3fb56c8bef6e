//! Changes tick, lot or range of prices of an instrument with orders and positions (docs/rulebook.md
//! §4.1).
//!
//! Orders that do not fit the new steps end first, one per step. Then everything that is counted in
//! ticks and lots is converted at once: orders with their priority, positions, outcomes of finished
//! orders and the last price. No other command runs in between.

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
    pub(crate) fn positions_fit_steps(
        &self,
        instrument: InstrumentIndex,
        define: &j::InstrumentDefine,
    ) -> bool {
        let Some(steps) = Steps::new(&self.instruments[instrument], define) else { return true };
        self.risk.all_positions(instrument.0).all(|lots| steps.qty(lots).is_some())
    }

    /// Ends the next order that does not fit, or converts what is left.
    pub(crate) fn continue_step_change(&mut self, mut change: Restepping, sink: &mut Output<'_>) {
        let instrument = change.instrument;
        let define = change.define;
        let steps = Steps::new(&self.instruments[instrument], &define)
            .expect("the tick, lot or price range changes");
        let used = self.books.used_slots();
        let end = used.min(change.next + SCAN_MAX);
        let mut slots =
            (change.next..end).map(Slot).filter(|slot| self.is_order_in(*slot, instrument));
        if let Some(slot) = slots.find(|slot| !self.order_fits_steps(*slot, &steps)) {
            // Exits and stops by quote can change other orders: then all are checked again.
            let order = self.orders.get(slot);
            let has_exits = order.role == ListRole::Entry && order.filled_lots > 0;
            change.next =
                if has_exits || self.books.has_quoted_stops(instrument.0) { 0 } else { slot.0 };
            self.tasks_mut().restepping = Some(change);
            self.count_affected(1);
            let cause = CancelCause::InstrumentChanged;
            return self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
        change.next = end;
        self.tasks_mut().restepping = (end < used).then_some(change);
        // The cancels may have released orders whose trades have changed the positions.
        if end == used && self.positions_fit_steps(instrument, &define) {
            self.convert_to_steps(instrument, &steps, &define);
            self.move_bands(instrument, sink);
            self.announce_instrument(instrument, sink);
            self.continue_handovers(sink);
            self.finish_admin_step(AdminResult::Done, 0, sink);
        } else if end == used {
            self.finish_admin_step(AdminResult::InUse, 0, sink);
        }
    }

    /// Whether an order's prices and quantities are valid in the new steps.
    pub(crate) fn order_fits_steps(&self, slot: Slot, steps: &Steps) -> bool {
        let order = self.orders.get(slot);
        let converted = steps.order(&Order { stop_ticks: self.stop_ticks(order), ..*order });
        converted.is_some_and(|new| {
            steps.to.notional(TickPrice(new.ticks), Lots(new.open_lots()))
                <= self.risk.notional_ceiling
        }) && (!self.books.rests(slot) || steps.lots(self.books.shown_lots(slot)).is_some())
    }

    fn is_order_in(&self, slot: Slot, instrument: InstrumentIndex) -> bool {
        self.books.lives(slot) && self.orders.get(slot).instrument == instrument
    }

    /// Converts everything of an instrument that is counted in ticks or lots.
    fn convert_to_steps(
        &mut self,
        instrument: InstrumentIndex,
        steps: &Steps,
        define: &j::InstrumentDefine,
    ) {
        // 1. Release the reservations in the old units.
        let slots: Vec<Slot> = (0..self.books.used_slots())
            .map(Slot)
            .filter(|slot| self.is_order_in(*slot, instrument))
            .collect();
        for slot in &slots {
            self.risk.release(&self.exposure_of(self.orders.get(*slot)));
        }

        // 2. Convert the instrument and its positions.
        self.complete_recap(instrument);
        self.instruments[instrument] = steps.to;
        for trade in self.trades.oldest_first(self.trade_id) {
            if trade.instrument() == instrument {
                trade.before = steps.prices(trade.before);
            }
        }
        let lots = |lots| steps.qty(lots);
        self.risk.restep(instrument.0, &money_of(define), steps.to.ticks_below, lots);

        // 3. Convert the orders, and reserve again.
        self.trailing.settled[instrument.place()] = None;
        let trailing: Vec<Slot> = self.trailing_stops(instrument.0).collect();
        trailing.iter().for_each(|slot| self.leave_trailing_group(*slot));
        for slot in slots {
            let order = self.orders.get_mut(slot);
            *order = steps.order(order).expect("orders that do not fit have ended");
            let order = *order;
            self.risk.take(&self.exposure_of(&order));
        }
        trailing.iter().for_each(|slot| self.join_trailing_group(*slot));

        // 4. Rebuild the book in the same order.
        let queues = self.books.remove_all_orders(instrument.0, steps.to.ticks_max);
        for before in queues {
            let order = self.orders.get(before.slot);
            let ticks = match before.kind {
                Kind::Stop | Kind::QuotedStop => order.stop_ticks,
                _ => order.ticks,
            };
            let lots = |lots| steps.lots(lots).expect("the quantity fits the new lot");
            let resting =
                Resting { shown: lots(before.shown), reserve: lots(before.reserve), ..before };
            self.books.put_back(instrument.0, resting, ticks, order.display_lots);
        }
        self.books.set_shares(instrument.0, shares_of(define));
        self.ids.change_outcomes(instrument, |outcome| steps.outcome(outcome));
    }
}
