//! Checks a replace against every reason to reject it (docs/rulebook.md §1.3). Prices and
//! quantities are checked here, the order's other terms in `terms.rs`.

mod terms;

use crate::log::annotation::{TOO_LONG, UNQUALIFIED, pack};
use crate::log::command::TIME_IN_FORCE_OF_ORDER;
use crate::rules::orders::counted_price::Pricing;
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
use crate::state::risk::exposure::{Exposure, RiskReject};
use crate::state::sessions::permissions::terms_of_open;
use crate::state::units::{Lots, TickPrice, Ticks};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, CxlRejReason, OrdType, Phase, Side};
use terms::Terms;

/// The values of an order after a replace.
pub(crate) struct Replacement {
    pub(crate) ticks: Ticks,
    pub(crate) counted_ticks: Ticks,
    pub(crate) stop_ticks: Ticks,
    pub(crate) lots: i64,
    pub(crate) display_lots: i64,
    /// The quantity is only reduced, so the order keeps its time priority.
    pub(crate) keeps_priority: bool,
    /// `None`: its other terms stay.
    pub(crate) terms: Option<Terms>,
}

impl Engine {
    /// Checks a client's replace of the order in `slot`.
    pub(crate) fn check_replace_request(
        &self,
        session: SessionIndex,
        slot: Slot,
        command: &Inbound<'_>,
    ) -> Result<Replacement, Rejection> {
        let terms = if self.rules.replaces_time_in_force() {
            self.replaced_terms(session, slot, command).map_err(Rejection::Field)?
        } else {
            None
        };
        if let Some((details, Some(annotation))) = self.replaced_details(slot, command) {
            if self.extension(command) == Some(j::Annotation::ZERO) {
                return Err(Rejection::Field(UNQUALIFIED));
            }
            pack(&details, &annotation).ok_or(Rejection::Field(TOO_LONG))?;
        }
        Ok(self.check_replace(session, slot, command.get(), terms)?)
    }

    /// What the risk checks count before and after a replace. `None`: it is rejected before them.
    pub(super) fn exposures_of_replace(
        &self,
        session: SessionIndex,
        slot: Slot,
        command: &Inbound<'_>,
    ) -> Option<(Exposure, Exposure)> {
        let terms = self.replaced_terms(session, slot, command).ok()?;
        let mut counted = None;
        let _checked =
            self.check_replaced_order(session, slot, command.get(), terms, |old, new| {
                counted = Some((*old, *new))
            });
        counted
    }

    /// Checks new prices and quantities of the order in `slot`, which may also get other terms.
    pub(crate) fn check_replace(
        &self,
        session: SessionIndex,
        slot: Slot,
        replace: &j::ReplaceOrder,
        terms: Option<Terms>,
    ) -> Result<Replacement, CxlRejReason> {
        self.check_replaced_order(session, slot, replace, terms, |_, _| {})
    }

    fn check_replaced_order(
        &self,
        session: SessionIndex,
        slot: Slot,
        replace: &j::ReplaceOrder,
        terms: Option<Terms>,
        before_risk_checks: impl FnOnce(&Exposure, &Exposure),
    ) -> Result<Replacement, CxlRejReason> {
        use CxlRejReason as C;
        let before = self.orders.get(slot);
        let with_terms = terms.map(|terms| terms.applied_to(before));
        let order = with_terms.as_ref().unwrap_or(before);
        let definition = &self.instruments[order.instrument];

        // 1. Fixed terms, trading phase, blocks and permissions.
        let is_for_auction = before.is_active_market();
        let account = self.check_changeable(session, before, order, replace)?;

        // 2. Prices and quantities.
        let (price, stop_ticks) = self.replaced_prices(before, replace)?;
        let stop_ticks = terms.and_then(|terms| terms.stop_ticks).unwrap_or(stop_ticks);
        let qty = replace.order_qty.get();
        let lots = definition.lots(qty).ok_or(C::IncorrectQuantity)?;
        let is_reduced = lots <= order.lots && self.rules.counts_orders_at_market();
        if qty > definition.quantity_max && !is_reduced {
            return Err(C::QuantityTooLarge);
        }
        if lots <= order.filled_lots {
            let has_room = self.ids.has_room(1);
            return if has_room { Ok(reduced_to_cum_qty(order)) } else { Err(C::CapacityReached) };
        }
        let display_lots = self.replaced_display_lots(slot, order, replace, lots)?;

        // 3. The prices against the market.
        let is_exit = order.role == ListRole::Exit;
        if order.is_waiting_stop() && !is_exit && self.triggers_at_once(order, stop_ticks) {
            return Err(C::StopPxReached);
        }
        let opposite = self.books.best_of(order.instrument.0, opposite(order.side));
        if let Some(ticks) = price.filter(|ticks| *ticks != order.ticks && !is_exit) {
            check_new_price(definition, order, ticks, opposite)?;
        }

        // 4. The new limit, and whether the order keeps its priority.
        let ticks = price.unwrap_or_else(|| match order.ord_type {
            _ if is_for_auction => order.ticks,
            OrdType::Market => self.market_limit(order, account, lots - order.filled_lots),
            _ => definition.provisional_limit(order.side, stop_ticks, self.rules),
        });
        let becomes_immediate = may_rest(before) && !may_rest(order) && !order.is_waiting_stop();
        let keeps_priority = !becomes_immediate
            && !order.is_waiting_stop()
            && !is_exit
            && !definition.replace_loses_place
            && (ticks, display_lots) == (order.ticks, order.display_lots)
            && lots <= order.lots;
        let ticks = if keeps_priority || definition.phase != Phase::Continuous {
            ticks
        } else {
            post_only_price(definition, order.side, ticks, order.conditions, opposite)
                .ok_or(C::PostOnlyWouldTrade)?
        };

        // 5. The notional, risk limits and balances.
        let value = match order.ord_type {
            _ if is_for_auction && definition.market != 0 => definition.market,
            _ if is_for_auction => definition.ticks_max,
            OrdType::Market => opposite.unwrap_or(order.ticks),
            _ if order.is_market() => stop_ticks,
            _ => ticks,
        };
        if self.is_below_minimum(order.instrument, TickPrice(value), Lots(lots), Lots(display_lots))
        {
            return Err(C::NotionalTooSmall);
        }
        let after = Order { ticks, stop_ticks, lots, ..*order };
        self.check_notional_of_pair(slot, &after)?;
        let counted_ticks = self.check_replaced_risk(
            before,
            order,
            after,
            account,
            becomes_immediate,
            before_risk_checks,
        )?;

        // 6. Capacity.
        if !self.ids.has_room(1) {
            return Err(C::CapacityReached);
        }
        if !becomes_immediate {
            self.check_price_pages(account, &Order { stop_ticks, ..*order }, ticks)?;
        }
        Ok(Replacement {
            ticks,
            counted_ticks,
            stop_ticks,
            lots,
            display_lots,
            keeps_priority,
            terms,
        })
    }

    /// Returns the order's account. `order` has the terms that the replace changes.
    #[inline(always)]
    fn check_changeable(
        &self,
        session: SessionIndex,
        before: &Order,
        order: &Order,
        replace: &j::ReplaceOrder,
    ) -> Result<u32, CxlRejReason> {
        use CxlRejReason as C;
        let definition = &self.instruments[order.instrument];
        if before.is_active_market() && !self.rules.has_auction_ranges()
            || !repeats_fixed_terms(definition, order, replace)
        {
            return Err(C::NotChangeable);
        }
        match definition.phase {
            Phase::Closed => return Err(C::ExchangeClosed),
            Phase::Halted => return Err(C::Halted),
            _ => {}
        }
        let account = self.owners.get(order.owner).account;
        if let Some(blocked) = self.find_block(session, account) {
            return Err(blocked.into());
        }
        if self.sessions[session].restricted.any() {
            self.check_permissions(session, order.instrument, terms_of_open(order))?;
        }
        Ok(account)
    }

    #[inline(always)]
    fn replaced_display_lots(
        &self,
        slot: Slot,
        order: &Order,
        replace: &j::ReplaceOrder,
        lots: i64,
    ) -> Result<i64, CxlRejReason> {
        use CxlRejReason as C;
        let definition = &self.instruments[order.instrument];
        let display_lots = match replace.display_qty.get() {
            None => 0,
            Some(qty) => definition.lots(qty).filter(|d| *d <= lots).ok_or(C::InvalidDisplayQty)?,
        };
        let has_too_many_slices =
            |other| self.has_too_many_slices(lots, self.orders.get(other).display_lots);
        if self.has_too_many_slices(lots - order.filled_lots, display_lots)
            || self.oco_sibling(slot).is_some_and(has_too_many_slices)
        {
            return Err(C::TooManySlices);
        }
        Ok(display_lots)
    }

    /// At negative prices, the other order of a pair can have the larger notional.
    #[inline(always)]
    fn check_notional_of_pair(&self, slot: Slot, after: &Order) -> Result<(), CxlRejReason> {
        let definition = &self.instruments[after.instrument];
        let lower = |other| TickPrice(self.orders.get(other).ticks.min(after.ticks));
        let lowest = self.oco_sibling(slot).map(lower);
        if definition.ticks_below != 0
            && lowest.is_some_and(|ticks| {
                definition.notional(ticks, Lots(after.lots)) > self.risk.notional_ceiling
            })
        {
            return Err(CxlRejReason::NotionalTooLarge);
        }
        Ok(())
    }

    /// Returns the price at which the order counts. `order` has the new terms, and `after` also the
    /// new prices and quantity.
    #[inline(always)]
    fn check_replaced_risk(
        &self,
        before: &Order,
        order: &Order,
        mut after: Order,
        account: u32,
        becomes_immediate: bool,
        before_risk_checks: impl FnOnce(&Exposure, &Exposure),
    ) -> Result<Ticks, CxlRejReason> {
        let definition = &self.instruments[order.instrument];
        let Order { ticks, stop_ticks, lots, .. } = after;
        let old = self.exposure_of(order);
        let limit = TickPrice(ticks);
        let open = Lots(lots - order.filled_lots);
        let new = self.risk.new_exposure(account, order.instrument.0, order.side, limit, open);
        let is_market_buy =
            (order.ord_type, order.side) == (OrdType::Market, Side::Buy) && becomes_immediate;
        // Without negative prices, the limit of a market buy is the farthest offer already.
        let pricing =
            if is_market_buy && definition.ticks_below != 0 && self.rules.shares_market_buy_check()
            {
                Pricing::CurrentOffers
            } else {
                Pricing::Market { stop_ticks }
            };
        let counted = self.counted_exposure(&new, pricing);
        after.counted_ticks = self.counted_ticks_to_keep(&Order { ticks, ..*order }, counted.ticks);
        let (old, new) = if order.role.has_other() {
            self.exposures_of_pair(order, counted)
        } else {
            (old, counted)
        };
        if order.role != ListRole::Exit {
            before_risk_checks(&old, &new);
            let checked = if self.lowers_exposure(before, &counted) {
                self.check_reduction(before, &mut after, &old, &new)
            } else {
                self.risk.check_replace(&old, &new)
            };
            checked.map_err(RiskReject::of_replace)?;
        }
        Ok(after.counted_ticks)
    }

    /// Checks a replace that does not raise an order's value at the market, and sets the price at which
    /// it counts `after`. A seller below the market counts at its limit, so its open notional can rise.
    fn check_reduction(
        &self,
        before: &Order,
        after: &mut Order,
        old: &Exposure,
        new: &Exposure,
    ) -> Result<(), RiskReject> {
        if self.rules.keeps_use_within_limits() {
            after.counted_ticks = self.counted_ticks_of_reduction(before, after);
            let mut booked = Exposure { ticks: after.booked_ticks(), ..*new };
            if before.role.has_other() {
                (_, booked) = self.exposures_of_pair(before, booked);
            }
            self.risk.check_rise_of_notional(old, &booked)?;
        }
        self.risk.check_reduction(old, new)
    }

    /// Price and StopPx after a replace. If a stop order has no price, it follows from the StopPx.
    fn replaced_prices(
        &self,
        order: &Order,
        replace: &j::ReplaceOrder,
    ) -> Result<(Option<Ticks>, Ticks), CxlRejReason> {
        let definition = &self.instruments[order.instrument];
        let ticks = |price: Option<i64>| {
            definition
                .order_ticks(price.ok_or(CxlRejReason::InvalidPriceIncrement)?)
                .map(|TickPrice(ticks)| ticks)
                .map_err(CxlRejReason::from)
        };
        let price = match replace.ord_type.known() {
            Some(OrdType::Market | OrdType::Stop | OrdType::MarketIfTouched) => None,
            _ => Some(ticks(replace.price.get())?),
        };
        let stop_ticks = match replace.stop_px.get() {
            None => self.stop_ticks(order),
            stop_px => ticks(stop_px)?,
        };
        Ok((price, stop_ticks))
    }

    /// The limit of an order that becomes a market order. A buyer reserves only for the prices that
    /// it reaches.
    fn market_limit(&self, order: &Order, account: u32, lots: i64) -> Ticks {
        let instrument = order.instrument;
        let best = self.books.best_of(instrument.0, opposite(order.side));
        let limit = self.protected_limit(instrument, order.side, lots, best);
        if order.side == Side::Sell {
            return limit;
        }
        let lots =
            lots.saturating_add(self.risk.open_lots_of_firm(account, instrument.0, Side::Sell));
        self.books.farthest(instrument.0, order.side, limit, lots, true).unwrap_or(order.ticks)
    }
}

/// A replace to the filled quantity or less ends the order and changes nothing else. FIX 4.4 vol.
/// 4, "Order State Change Matrices": "order qty is amended to cum qty".
fn reduced_to_cum_qty(order: &Order) -> Replacement {
    Replacement {
        ticks: order.ticks,
        counted_ticks: order.counted_ticks,
        stop_ticks: order.stop_ticks,
        lots: order.filled_lots,
        display_lots: order.display_lots,
        keeps_priority: false,
        terms: None,
    }
}

/// Whether the replace repeats the terms that it may not change.
fn repeats_fixed_terms(definition: &Instrument, order: &Order, replace: &j::ReplaceOrder) -> bool {
    let stop_px = replace.stop_px.get();
    let stop_fits = match (order.stop_ticks != 0, order.triggered) {
        // Its StopPx follows the market and is not given.
        (true, false) if order.distance != Distance::NONE => stop_px.is_none(),
        (true, false) => stop_px.is_some(),
        (true, true) => stop_px.is_none_or(|px| px == definition.price(order.stop_ticks)),
        (false, _) => stop_px.is_none(),
    };
    replace.ord_type.known() == Some(order.ord_type)
        && (replace.time_in_force == TIME_IN_FORCE_OF_ORDER
            || replace.time_in_force.known() == Some(order.time_in_force))
        && replace.unsupported.known() == Some(Boolean::False)
        && (!order.is_market() || replace.price.get().is_none())
        && stop_fits
        && replace.display_qty.get().is_some() == (order.display_lots != 0)
}

#[inline(always)]
fn check_new_price(
    definition: &Instrument,
    order: &Order,
    ticks: Ticks,
    opposite: Option<Ticks>,
) -> Result<(), CxlRejReason> {
    if definition.is_outside_band(ticks) {
        return Err(CxlRejReason::PriceOutsideBand);
    }
    let limit = matches!(order.ord_type, OrdType::Limit | OrdType::MarketToLimit);
    if limit && is_through_collar(definition, order.side, Some(ticks), opposite) {
        return Err(CxlRejReason::PriceThroughCollar);
    }
    Ok(())
}
