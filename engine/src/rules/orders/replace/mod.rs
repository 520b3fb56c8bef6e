//! Checks a replace against every reason to reject it (docs/rulebook.md §1.3). Prices and
//! quantities are checked here, the order's other terms in `terms.rs`.

mod terms;

use crate::log::command::TIME_IN_FORCE_OF_ORDER;
use crate::rules::orders::matching::may_rest;
use crate::rules::orders::rejections::Rejection;
use crate::rules::orders::validation::{is_through_collar, post_only_price};
use crate::rules::session::inbound::Inbound;
use crate::state::book::opposite;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::market::instrument::Instrument;
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::Order;
use crate::state::orders::trailing::Distance;
use crate::state::risk::exposure::RiskReject;
use crate::state::sessions::permissions::terms_of_open;
use crate::state::units::{Lots, TickPrice, Ticks};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, CxlRejReason, OrdType, Phase, Side};
use terms::Terms;

/// The values of an order after a replace.
pub(crate) struct Changed {
    pub(crate) ticks: Ticks,
    pub(crate) stop_ticks: Ticks,
    pub(crate) lots: i64,
    pub(crate) display_lots: i64,
    /// The quantity is only reduced, so the order keeps its place.
    pub(crate) keeps_place: bool,
    /// `None`: its other terms stay.
    pub(crate) terms: Option<Terms>,
}

impl Engine {
    /// Checks a client's replace of the order in `slot`.
    pub(crate) fn check_replace_request(
        &self,
        session: SessionIndex,
        slot: Slot,
        m: &Inbound<'_>,
    ) -> Result<Changed, Rejection> {
        let terms = if self.rules.replaces_time_in_force() {
            self.replaced_terms(session, slot, m).map_err(Rejection::Field)?
        } else {
            None
        };
        Ok(self.check_replace(session, slot, m.get(), terms)?)
    }

    /// Checks new prices and quantities of the order in `slot`, which may also get other terms.
    #[expect(
        clippy::too_many_lines,
        reason = "the rulebook's checks, in the order of their rejects"
    )]
    pub(crate) fn check_replace(
        &self,
        session: SessionIndex,
        slot: Slot,
        r: &j::ReplaceOrder,
        terms: Option<Terms>,
    ) -> Result<Changed, CxlRejReason> {
        use CxlRejReason as C;
        let before = self.orders.get(slot);
        let with_terms = terms.map(|terms| terms.applied_to(before));
        let order = with_terms.as_ref().unwrap_or(before);
        let i = &self.instruments[order.instrument];
        if before.ord_type == OrdType::Market || !same_terms(i, order, r) {
            return Err(C::NotChangeable);
        }
        match i.phase {
            Phase::Closed => return Err(C::ExchangeClosed),
            Phase::Halted => return Err(C::Halted),
            _ => {}
        }
        let account = self.owners.get(order.owner).account;
        if let Some(blocked) = self.blocked(session, account) {
            return Err(blocked.into());
        }
        if self.sessions[session].restricted.any() {
            self.permitted(session, order.instrument, terms_of_open(order))?;
        }
        let (price, stop_ticks) = self.replaced_prices(before, r)?;
        let stop_ticks = terms.and_then(|terms| terms.stop_ticks).unwrap_or(stop_ticks);
        let qty = r.order_qty.get();
        let lots = i.lots(qty).ok_or(C::IncorrectQuantity)?;
        if qty > i.quantity_max {
            return Err(C::QuantityTooLarge);
        }
        if lots <= order.filled_lots {
            let room = self.ids.has_room(1);
            return if room { Ok(nothing_left(order)) } else { Err(C::CapacityReached) };
        }
        let display_lots = match r.display_qty.get() {
            None => 0,
            Some(qty) => i.lots(qty).filter(|d| *d <= lots).ok_or(C::InvalidDisplayQty)?,
        };
        let overfills = |other| self.has_too_many_slices(lots, self.orders.get(other).display_lots);
        if self.has_too_many_slices(lots - order.filled_lots, display_lots)
            || self.oco_sibling(slot).is_some_and(overfills)
        {
            return Err(C::TooManySlices);
        }
        let is_exit = order.role == ListRole::Exit;
        if order.is_waiting_stop() && !is_exit && self.triggers_at_once(order, stop_ticks) {
            return Err(C::StopPxReached);
        }
        let opposite = self.books.best_of(order.instrument.0, opposite(order.side));
        if let Some(ticks) = price.filter(|ticks| *ticks != order.ticks && !is_exit) {
            if i.is_outside_band(ticks) {
                return Err(C::PriceOutsideBand);
            }
            let limit = matches!(order.ord_type, OrdType::Limit | OrdType::MarketToLimit);
            if limit && is_through_collar(i, order.side, price, opposite) {
                return Err(C::PriceThroughCollar);
            }
        }
        let ticks = price.unwrap_or_else(|| match order.ord_type {
            OrdType::Market => self.market_limit(order, account, lots - order.filled_lots),
            _ => i.protected(order.side, Some(stop_ticks)),
        });
        let ends_at_once = may_rest(before) && !may_rest(order) && !order.is_waiting_stop();
        let keeps_place = !ends_at_once
            && !order.is_waiting_stop()
            && !is_exit
            && !i.replace_loses_place
            && (ticks, display_lots) == (order.ticks, order.display_lots)
            && lots <= order.lots;
        let ticks = match keeps_place || i.phase != Phase::Continuous {
            true => ticks,
            false => post_only_price(i, order.side, ticks, order.conditions, opposite)
                .ok_or(C::PostOnlyWouldTrade)?,
        };

        let value = match order.ord_type {
            OrdType::Market => opposite.unwrap_or(order.ticks),
            _ if order.is_market() => stop_ticks,
            _ => ticks,
        };
        if self.is_too_small(order.instrument, TickPrice(value), Lots(lots), Lots(display_lots)) {
            return Err(C::NotionalTooSmall);
        }
        let lower = |other| TickPrice(self.orders.get(other).ticks.min(ticks));
        let lowest = self.oco_sibling(slot).map(lower);
        if i.ticks_below != 0
            && lowest
                .is_some_and(|ticks| i.notional(ticks, Lots(lots)) > self.risk.notional_ceiling)
        {
            return Err(C::NotionalTooLarge);
        }
        let old = self.exposure_of(order);
        let (limit, open) = (TickPrice(ticks), Lots(lots - order.filled_lots));
        let new = self.risk.new_exposure(account, order.instrument.0, order.side, limit, open);
        let is_market_buy = (order.ord_type, order.side) == (OrdType::Market, Side::Buy);
        let (old, new) = match order.role.has_other() {
            true => self.exposures_of_pair(order, new),
            false
                if is_market_buy && i.ticks_below != 0 && self.rules.shares_market_buy_check() =>
            {
                (old, self.spending_of(&new))
            }
            false => (old, new),
        };
        if !is_exit {
            self.risk.check_replace(&old, &new).map_err(RiskReject::of_replace)?;
        }
        if !self.ids.has_room(1) {
            return Err(C::CapacityReached);
        }
        if !ends_at_once {
            self.check_pages(account, &Order { stop_ticks, ..*order }, ticks)?;
        }
        Ok(Changed { ticks, stop_ticks, lots, display_lots, keeps_place, terms })
    }

    /// Price and StopPx after a replace. If a stop order has no price, it follows from the StopPx.
    fn replaced_prices(
        &self,
        order: &Order,
        r: &j::ReplaceOrder,
    ) -> Result<(Option<Ticks>, Ticks), CxlRejReason> {
        let i = &self.instruments[order.instrument];
        let ticks = |price: Option<i64>| {
            i.order_ticks(price.ok_or(CxlRejReason::InvalidPriceIncrement)?)
                .map(|TickPrice(ticks)| ticks)
                .map_err(CxlRejReason::from)
        };
        let price = match r.ord_type.known() {
            Some(OrdType::Market | OrdType::Stop | OrdType::MarketIfTouched) => None,
            _ => Some(ticks(r.price.get())?),
        };
        let stop_ticks = match r.stop_px.get() {
            None => self.stop_ticks(order),
            stop_px => ticks(stop_px)?,
        };
        Ok((price, stop_ticks))
    }

    /// The limit of an order that becomes a market order. A buyer reserves only for the prices that
    /// it reaches.
    fn market_limit(&self, order: &Order, account: u32, lots: i64) -> Ticks {
        let at = order.instrument;
        let limit = self.instruments[at]
            .protected(order.side, self.books.best_of(at.0, opposite(order.side)));
        if order.side == Side::Sell {
            return limit;
        }
        let lots = lots.saturating_add(self.risk.open_lots_of_firm(account, at.0, Side::Sell));
        self.books.farthest(at.0, order.side, limit, lots, true).unwrap_or(order.ticks)
    }
}

/// A replace to the filled quantity or less ends the order and changes nothing else. FIX 4.4 vol.
/// 4, "Order State Change Matrices": "order qty is amended to cum qty".
fn nothing_left(order: &Order) -> Changed {
    Changed {
        ticks: order.ticks,
        stop_ticks: order.stop_ticks,
        lots: order.filled_lots,
        display_lots: order.display_lots,
        keeps_place: false,
        terms: None,
    }
}

/// Does the replace repeat the terms that it may not change?
fn same_terms(i: &Instrument, order: &Order, r: &j::ReplaceOrder) -> bool {
    let stop_px = r.stop_px.get();
    let stop_fits = match (order.stop_ticks != 0, order.triggered) {
        // Its StopPx follows the market and is not given.
        (true, false) if order.distance != Distance::NONE => stop_px.is_none(),
        (true, false) => stop_px.is_some(),
        (true, true) => stop_px.is_none_or(|px| px == i.price(order.stop_ticks)),
        (false, _) => stop_px.is_none(),
    };
    r.ord_type.known() == Some(order.ord_type)
        && (r.time_in_force == TIME_IN_FORCE_OF_ORDER
            || r.time_in_force.known() == Some(order.time_in_force))
        && r.unsupported.known() == Some(Boolean::False)
        && (!order.is_market() || r.price.get().is_none())
        && stop_fits
        && r.display_qty.get().is_some() == (order.display_lots != 0)
}
