//! Tests an order against the limits and the balance of its account and firm.
//!
//! Only [`Risk::enter`] and its variants, of the fast path, also change the state. Next:
//! `orders.rs`.

use super::accounts::Party;
use super::exposure::{Change, Exposure, Position, RiskReject};
use super::fees::Rates;
use super::{Blocked, Risk};
use crate::collections::at::At;
use crate::state::units::{Lots, TickPrice};
use sbe_schemas::types::Side;

impl Risk {
    /// The exposure of an order that is entered or replaced now.
    #[inline(always)]
    pub(crate) fn new_exposure(
        &self,
        account: u32,
        instrument: u32,
        side: Side,
        TickPrice(ticks): TickPrice,
        Lots(lots): Lots,
    ) -> Exposure {
        let Rates { maker_ppm, taker_ppm } = self.rates(account, Some(instrument));
        Exposure { account, instrument, side, ticks, lots, maker_ppm, taker_ppm }
    }

    /// Adds an order, or changes it from `before`, if all limits permit it and nobody is blocked or
    /// watched: the fast path through [`Self::check_new`] and [`Self::take`], [`Self::check_replace`]
    /// and [`Self::change`]. `false`: nothing has changed.
    pub fn enter(&mut self, before: Option<&Exposure>, order: &Exposure) -> bool {
        self.enter_plain(before, order)
    }

    /// Adds a market order to buy, if the limits permit it at the price at which it is `counted`.
    #[inline(never)]
    pub(crate) fn enter_market_buy(&mut self, order: &Exposure, counted: TickPrice) -> bool {
        let counted = Exposure { ticks: counted.0, ..*order };
        let is_entered = self.enter_plain(None, &counted);
        if is_entered && counted != *order {
            self.change(&counted, order);
        }
        is_entered
    }

    /// [`Self::enter`], inlined so that the tests of `before` are decided at compile time.
    #[inline(always)]
    pub(crate) fn enter_plain(&mut self, before: Option<&Exposure>, order: &Exposure) -> bool {
        let Exposure { instrument, side, .. } = *order;
        let lots = order.qty();
        let terms = &mut self.instruments[At(instrument)];
        let (account, firm) = self.accounts.both_mut(order.account);
        let mut notional = terms.notional_of(order);
        if account.is_special | account.party.is_special() | firm.party.is_special()
            || notional > terms.plain_notional_max
            || !terms.further.has_room_for(side, lots)
        {
            return false;
        }

        // The limits of account and firm apply to the change of the exposure.
        let old_lots = before.map_or(Lots::ZERO, Exposure::qty);
        if let Some(before) = before {
            notional -= terms.notional_of(before);
        }
        let position = self.positions.get_mut(order.account, instrument);
        let firm_position = self.firm_positions.get_mut(account.firm, instrument);
        let change = Change { side, old: old_lots, new: lots };
        let is_new = before.is_none();
        let lot_size = terms.rules.lot_size;
        let own = &mut account.party;
        let of_firm = &mut firm.party;
        if is_new && !(own.may_open() && of_firm.may_open())
            || !(own.may_hold(notional) && of_firm.may_hold(notional))
            || position.exceeds(change, lot_size, own.limits.position_max)
            || firm_position.exceeds(change, lot_size, of_firm.limits.position_max)
        {
            return false;
        }
        if let Some(pair) = terms.pair.as_ref()
            && account.funded
            && !self.money.reserve_if_covered(pair, before, order)
        {
            return false;
        }

        // All checks have passed, and the funds are reserved.
        for party in [own, of_firm] {
            party.open_notional += notional;
            party.open_orders += u32::from(is_new);
        }
        position.add(side, lots - old_lots, Lots::ZERO);
        firm_position.add(side, lots - old_lots, Lots::ZERO);
        terms.further.add_open_lots(side, lots - old_lots);
        true
    }

    /// Checks a new order against all limits.
    ///
    /// # Errors
    /// The first limit that it exceeds.
    pub fn check_new(&self, exposure: &Exposure) -> Result<(), RiskReject> {
        let notional = self.check_order_notional(exposure)?;
        let account = self.accounts.get(exposure.account);
        if !account.party.may_open() {
            return Err(RiskReject::AccountOpenOrders);
        }
        if !self.accounts.firm(account.firm).party.may_open() {
            return Err(RiskReject::FirmOpenOrders);
        }
        self.check_totals(&exposure.with_qty(Lots::ZERO), exposure, notional)
    }

    #[cold]
    pub(crate) fn is_barred(&self, account: u32) -> bool {
        self.accounts.get(account).is_barred() && self.rules.funds_open_orders()
    }

    /// Whether the account or its firm has a limit of open notional.
    pub(crate) fn limits_open_notional(&self, account: u32) -> bool {
        let parties = [&self.accounts.get(account).party, &self.accounts.firm_of(account).party];
        parties.iter().any(|party| party.limits.open_notional_max != i128::MAX)
    }

    /// Checks the limits on open orders for `more` additional orders.
    ///
    /// # Errors
    /// The account or its firm would have too many.
    pub(crate) fn check_count(&self, account: u32, more: u32) -> Result<(), RiskReject> {
        let is_full = |party: &Party| party.open_orders.saturating_add(more) > party.orders_share;
        if is_full(&self.accounts.get(account).party) {
            return Err(RiskReject::AccountOpenOrders);
        }
        if is_full(&self.accounts.firm_of(account).party) {
            return Err(RiskReject::FirmOpenOrders);
        }
        Ok(())
    }

    /// Checks an order that spends exactly `spent` ticks × lots, which may exceed every price.
    /// Earlier rules are not `exact`: their notional wraps.
    pub(crate) fn check_amount(
        &self,
        order: &Exposure,
        spent: i64,
        exact: bool,
    ) -> Result<(), RiskReject> {
        let terms = &self.instruments[At(order.instrument)];
        let per_lot = i128::from(spent) * i128::from(terms.rules.tick_size);
        let per_lot = if exact { per_lot } else { i128::from(per_lot as i64) };
        let notional = per_lot * i128::from(terms.rules.lot_size);
        if notional > terms.notional_max.min(self.notional_ceiling) {
            return Err(RiskReject::NotionalTooLarge);
        }
        // The empty exposure keeps the order's price: its notional is computed in 64 bits.
        let whole = Exposure { ticks: spent, lots: 1, ..*order };
        self.check_totals(&order.with_qty(Lots::ZERO), &whole, notional)
    }

    /// Checks the replacement of exposure `old` by `new`.
    ///
    /// # Errors
    /// The first limit that it exceeds; never the number of open orders.
    pub fn check_replace(&self, old: &Exposure, new: &Exposure) -> Result<(), RiskReject> {
        let notional = self.check_order_notional(new)?;
        self.check_totals(old, new, notional)
    }

    /// Checks a replace that lowers an order's exposure. No limit applies, but a higher fee must be covered.
    pub(crate) fn check_reduction(&self, old: &Exposure, new: &Exposure) -> Result<(), RiskReject> {
        let terms = &self.instruments[At(new.instrument)];
        if terms.notional_of(new) > self.notional_ceiling {
            return Err(RiskReject::NotionalTooLarge);
        }
        if let Some(pair) = &terms.pair
            && self.accounts.get(new.account).funded
        {
            let available = self.money.balance(new.account, pair.spent(new.side)).available();
            if pair.needs(new) > available.max(0) + pair.needs(old) {
                return Err(RiskReject::InsufficientBalance);
            }
        }
        Ok(())
    }

    /// Checks only the limits on open notional, and only if `new` has more of it than `old`.
    pub(crate) fn check_rise_of_notional(
        &self,
        old: &Exposure,
        new: &Exposure,
    ) -> Result<(), RiskReject> {
        let terms = &self.instruments[At(new.instrument)];
        match terms.notional_of(new) - terms.notional_of(old) {
            ..=0 => Ok(()),
            more => self.check_open_notional(new, more),
        }
    }

    /// Checks that the account and the firm of an order may have `more` open notional.
    #[inline(always)]
    fn check_open_notional(&self, order: &Exposure, more: i128) -> Result<(), RiskReject> {
        let terms = &self.instruments[At(order.instrument)];
        let account = self.accounts.get(order.account);
        let firm = &self.accounts.firm(account.firm).party;
        if !self.may_hold(Blocked::Account(order.account), &account.party, terms, more) {
            return Err(RiskReject::AccountOpenNotional);
        }
        if !self.may_hold(Blocked::Firm(account.firm), firm, terms, more) {
            return Err(RiskReject::FirmOpenNotional);
        }
        Ok(())
    }

    /// Whether one more order with this notional would pass [`Self::enter`].
    #[inline]
    pub(crate) fn has_room_for_notional(&self, order: &Exposure) -> bool {
        let terms = &self.instruments[At(order.instrument)];
        let notional = terms.notional_of(order);
        notional <= terms.plain_notional_max
            && self.accounts.get(order.account).party.may_hold(notional)
            && self.accounts.firm_of(order.account).party.may_hold(notional)
    }

    /// Checks the limit on the notional of one order, and returns that notional.
    #[inline]
    pub(crate) fn check_order_notional(&self, exposure: &Exposure) -> Result<i128, RiskReject> {
        let terms = &self.instruments[At(exposure.instrument)];
        let notional = terms.notional_of(exposure);
        if notional > terms.notional_max || notional > self.notional_ceiling {
            return Err(RiskReject::NotionalTooLarge);
        }
        Ok(notional)
    }

    /// Checks notional, position and balance with `new`, which has this notional, instead of `old`.
    #[inline(always)]
    fn check_totals(
        &self,
        old: &Exposure,
        new: &Exposure,
        notional: i128,
    ) -> Result<(), RiskReject> {
        let terms = &self.instruments[At(new.instrument)];
        let account = self.accounts.get(new.account);
        let firm = &self.accounts.firm(account.firm).party;
        self.check_open_notional(new, notional - terms.notional_of(old))?;
        let own = Blocked::Account(new.account);
        let of_firm = Blocked::Firm(account.firm);
        let exceeds_position = |position: Position, at, party: &Party| {
            let max = self.position_max(at, party.limits.position_max, new.instrument);
            let change = Change { side: new.side, old: old.qty(), new: new.qty() };
            let is_checked = change.new > change.old || !self.rules.counts_orders_at_market();
            is_checked && position.exceeds(change, terms.rules.lot_size, max)
        };
        if exceeds_position(self.positions.get(new.account, new.instrument), own, &account.party) {
            return Err(RiskReject::AccountPosition);
        }
        if exceeds_position(self.firm_positions.get(account.firm, new.instrument), of_firm, firm) {
            return Err(RiskReject::FirmPosition);
        }
        if let Some(pair) = &terms.pair
            && account.funded
        {
            let balance = self.money.balance(new.account, pair.spent(new.side));
            let is_short = pair.needs(new) > balance.available() + pair.needs(old);
            if is_short || account.is_special && self.is_barred(new.account) {
                return Err(RiskReject::InsufficientBalance);
            }
        }
        let grows = new.qty() > old.qty() && self.rules.has_tick_tables();
        if grows && !terms.further.has_room_for(new.side, new.qty() - old.qty()) {
            return Err(RiskReject::BookFull);
        }
        Ok(())
    }
}
