//! The limit of an order without a price, and what it must have available (docs/rulebook.md §1, §7).
//!
//! An order that waits has a provisional limit, for which it reserves. It gets its real one when it
//! becomes active. A buyer's limit rises only if the risk checks permit it.

use crate::log::output::Output;
use crate::state::book::Kind;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::orders::table::Order;
use crate::state::risk::exposure::{Exposure, RiskReject};
use crate::state::units::Ticks;
use sbe_schemas::types::{CancelCause, OrdStatus, Side};

impl Engine {
    /// Checks a market order to buy in continuous trading. It ends before anything else happens, so
    /// it never spends more than the current book takes. `spent`: ticks × lots of an order by
    /// amount, which is exact.
    pub(super) fn check_market_buy(
        &self,
        order: &Exposure,
        spent: Option<i128>,
    ) -> Result<(), RiskReject> {
        if let Some(spent) = spent.and_then(|spent| i64::try_from(spent).ok())
            && self.own_offered_lots(order) == 0
        {
            self.risk.check_new(&Exposure { ticks: spent / order.lots, ..*order })?;
            return self.risk.check_amount(order, spent, self.rules.bounds_work());
        }
        self.risk.check_new(&self.market_buy_exposure(order))
    }

    /// A market order to buy, at the price at which the risk checks count it.
    pub(super) fn market_buy_exposure(&self, order: &Exposure) -> Exposure {
        // Own orders in its way may be cancelled instead of traded.
        let lots = order.lots.saturating_add(self.own_offered_lots(order));
        let passes_all_or_none = self.rules.covers_all_or_none_below_band();
        let farthest = self.books.farthest(
            order.instrument,
            order.side,
            order.ticks,
            lots,
            passes_all_or_none,
        );
        let definition = &self.instruments[InstrumentIndex(order.instrument)];
        if definition.ticks_below == 0 || !self.rules.shares_market_buy_check() {
            return Exposure { ticks: farthest.unwrap_or(0), ..*order };
        }
        // Below 0, the nearest offer has the largest notional.
        let offers = [Kind::Shown, Kind::Hidden, Kind::Whole]
            .into_iter()
            .filter_map(|kind| self.books.best(order.instrument, kind, Side::Sell));
        let reached = farthest.into_iter().chain(offers.min());
        let largest = reached.max_by_key(|ticks| definition.price(*ticks).unsigned_abs());
        Exposure { ticks: largest.unwrap_or(definition.ticks_below.into()), ..*order }
    }

    fn own_offered_lots(&self, order: &Exposure) -> i64 {
        self.risk.open_lots_of_firm(order.account, order.instrument, Side::Sell)
    }

    /// Gives a triggered stop the limit that follows from the current band and protection.
    pub(super) fn renew_limit_of_stop(&mut self, slot: Slot) {
        let order = self.orders.get(slot);
        let Some(limit) = self.current_limit_of_stop(order) else { return };
        let before = self.exposure_of(order);
        let passes_risk_checks = || {
            let spending = self.market_buy_exposure(&Exposure { ticks: limit, ..before });
            spending.ticks <= before.ticks || self.risk.check_replace(&before, &spending).is_ok()
        };
        if order.side == Side::Sell || limit <= order.ticks || passes_risk_checks() {
            self.set_limit_price(slot, limit);
        }
    }

    /// Whether this is a triggered stop whose limit could not rise.
    #[cold]
    pub(super) fn has_outdated_limit(&self, order: &Order) -> bool {
        self.current_limit_of_stop(order).is_some_and(|limit| limit != order.ticks)
    }

    fn current_limit_of_stop(&self, order: &Order) -> Option<Ticks> {
        let limit =
            || self.instruments[order.instrument].protected(order.side, Some(order.stop_ticks));
        (order.is_market() && self.rules.sets_limits_on_activation()).then(limit)
    }

    /// Gives a market order that enters the closing auction the current extreme, if it is covered.
    pub(crate) fn renew_limit_at_the_close(&mut self, slot: Slot) {
        let order = self.orders.get(slot);
        let extreme = self.instruments[order.instrument].extreme(order.side);
        if order.is_market()
            && self.rules.sets_limits_on_activation()
            && self.may_have_limit(order, extreme)
        {
            self.set_limit_price(slot, extreme);
        }
    }

    /// Moves a resting market order to the auction price, or cancels it.
    pub(crate) fn move_market_order(&mut self, slot: Slot, ticks: Ticks, sink: &mut Output<'_>) {
        if !self.may_have_limit(self.orders.get(slot), ticks) {
            return self.end_order(slot, OrdStatus::Canceled, CancelCause::NotCovered, None, sink);
        }
        self.remove_from_book(slot, sink);
        self.set_limit_price(slot, ticks);
        self.enter_book(slot, sink);
    }

    /// Whether the risk checks allow an order to have this limit.
    fn may_have_limit(&self, order: &Order, ticks: Ticks) -> bool {
        let before = self.exposure_of(order);
        order.side == Side::Sell
            || ticks <= order.ticks
            || self.risk.check_replace(&before, &Exposure { ticks, ..before }).is_ok()
    }

    /// Changes the limit and the reservation of an order that rests nowhere.
    fn set_limit_price(&mut self, slot: Slot, ticks: Ticks) {
        debug_assert!(
            !self.books.rests(slot),
            "a resting order would stay in the queue of its old price"
        );
        let before = self.exposure_of(self.orders.get(slot));
        if ticks != before.ticks {
            self.orders.get_mut(slot).ticks = ticks;
            self.risk.change(&before, &Exposure { ticks, ..before });
        }
    }
}
