//! Applies orders, trades and busts to open notionals, positions and balances.
//!
//! `checks.rs` has permitted them. Each function moves from one exposure to another, so the sums
//! and reservations stay consistent.

use super::Risk;
use super::balances::{BustDebits, Money};
use super::exposure::{Busted, Exposure, LOTS_MAX, Pair, Role};
use crate::collections::at::At;
use crate::state::units::{Lots, TickPrice};
use sbe_schemas::types::Side;

#[derive(Clone, Copy)]
struct Reduction {
    lots: Lots,
    /// `false`: the order ends.
    is_traded: bool,
}

impl Risk {
    /// The asset that an order pays with; `None`: the instrument has no assets.
    pub(crate) fn asset_spent(&self, instrument: u32, side: Side) -> Option<u32> {
        self.instruments[instrument as usize].pair.map(|pair| pair.spent(side))
    }

    /// The asset that an order of a funded account reserves, and how much.
    pub(crate) fn needs_of(&self, order: &Exposure) -> Option<(u32, i128)> {
        let pair = self.instruments[At(order.instrument)].pair?;
        Some((pair.spent(order.side), pair.needs(order)))
    }

    /// Begins or ends the balance checks of an account, given all of its open orders.
    pub(crate) fn set_funded(&mut self, account: u32, is_funded: bool, orders: &[Exposure]) {
        for order in orders {
            self.watch(account, order.instrument);
            let Some(pair) = &self.instruments[At(order.instrument)].pair else { continue };
            let none = order.with_qty(Lots::ZERO);
            if is_funded {
                self.money.reserve(pair, &none, order);
            } else {
                self.money.reserve(pair, order, &none);
            }
        }
        let account = self.accounts.get_mut(account);
        account.funded = is_funded;
        account.update_special();
    }

    /// Adds an order that was checked and accepted.
    pub fn take(&mut self, exposure: &Exposure) {
        self.change(&exposure.with_qty(Lots::ZERO), exposure);
        self.accounts.for_both(exposure.account, |party| party.add_orders(1));
    }

    /// Removes an order that ends with `lots` still open: cancelled, or filled (0).
    #[inline(always)]
    pub fn release(&mut self, exposure: &Exposure) {
        self.watch(exposure.account, exposure.instrument);
        if exposure.qty() == Lots::ZERO {
            // A filled order still counts as an open order, but has no other exposure.
            self.accounts.for_both(exposure.account, |party| party.add_orders(-1));
            return;
        }
        self.reduce(exposure, Reduction { lots: exposure.qty(), is_traded: false });
    }

    /// Replaces the exposure of an open order, after a replace or a reduction.
    pub fn change(&mut self, old: &Exposure, new: &Exposure) {
        let order = |exposure: &Exposure| (exposure.account, exposure.instrument, exposure.side);
        assert_eq!(order(old), order(new), "both exposures belong to one order");
        self.watch(old.account, old.instrument);
        let terms = &mut self.instruments[At(old.instrument)];
        let (account, firm) = self.accounts.both_mut(old.account);
        if let Some(pair) = terms.pair.as_ref()
            && account.funded
        {
            self.money.reserve(pair, old, new);
        }
        let notional = terms.notional_of(new) - terms.notional_of(old);
        let lots = new.qty() - old.qty();
        account.party.open_notional += notional;
        firm.party.open_notional += notional;
        terms.further.add_open_lots(old.side, lots);
        self.positions.get_mut(old.account, old.instrument).add(old.side, lots, Lots::ZERO);
        self.firm_positions.get_mut(account.firm, old.instrument).add(old.side, lots, Lots::ZERO);
        if account.party.is_valued | firm.party.is_valued {
            self.track_notional(old.account, old.instrument, notional);
        }
    }

    /// Takes lots out of an order, which either trades them or ends with them.
    #[inline(always)]
    fn reduce(&mut self, order: &Exposure, Reduction { lots, is_traded }: Reduction) {
        let Exposure { instrument, side, .. } = *order;
        let terms = &mut self.instruments[At(instrument)];
        let (account, firm) = self.accounts.both_mut(order.account);
        let notional = terms.notional_at(order.price(), lots);
        for party in [&mut account.party, &mut firm.party] {
            party.open_notional -= notional;
            if !is_traded {
                party.add_orders(-1);
            }
        }
        terms.further.add_open_lots(side, -lots);
        let traded = if is_traded { lots } else { Lots::ZERO };
        self.positions.get_mut(order.account, instrument).add(side, -lots, traded);
        self.firm_positions.get_mut(account.firm, instrument).add(side, -lots, traded);
        if account.funded
            && let Some(pair) = &terms.pair
        {
            self.money.reserve(pair, order, &order.with_qty(order.qty() - lots));
        }
        if account.party.is_valued | firm.party.is_valued {
            self.track_notional(order.account, instrument, -notional);
        }
    }

    /// Applies a trade of two orders, given their exposures before it. Returns the fees of buyer
    /// and seller in mantissas of the quote asset; 0 if trades are not settled. Both orders may
    /// belong to one account.
    #[inline(always)]
    pub(crate) fn apply_trade(
        &mut self,
        buy: &Exposure,
        sell: &Exposure,
        price: TickPrice,
        lots: Lots,
        roles: (Role, Role),
    ) -> (i64, i64) {
        let terms = &self.instruments[At(buy.instrument)];
        let volume = self.volume_of(terms, terms.notional_at(price, lots));
        if self.watched != 0 {
            self.keep(buy.account, buy.instrument);
            self.keep(sell.account, sell.instrument);
        }
        self.reduce(buy, Reduction { lots, is_traded: true });
        self.reduce(sell, Reduction { lots, is_traded: true });
        self.fees.add_volume(buy.account, volume);
        self.fees.add_volume(sell.account, volume);
        match &self.instruments[At(buy.instrument)].pair {
            Some(pair) => {
                let fees = self.money.settle_trade(pair, (buy, sell), (price, lots), roles);
                if pair.parts != 1 && pair.paid(price, lots) == 0 {
                    return self.pay_for_dust(
                        &{ *pair },
                        [buy.account, sell.account],
                        fees.0,
                        fees.1,
                    );
                }
                fees
            }
            None => (0, 0),
        }
    }

    /// A trade of what was left of an order is worth less than 10^-8. The seller gets 10^-8 as a
    /// rebate, and the buyer pays it as a fee if it can. Returns the trade's new fees.
    #[cold]
    fn pay_for_dust(
        &mut self,
        pair: &Pair,
        [buyer, seller]: [u32; 2],
        buy_fee: i64,
        sell_fee: i64,
    ) -> (i64, i64) {
        if !self.rules.pays_for_every_trade() {
            return (buy_fee, sell_fee);
        }
        let can_pay = !self.accounts.get(buyer).funded
            || self.money.balance(buyer, pair.quote).available() > 0;
        let more = [i64::from(can_pay && !pair.charges_received), -1];
        self.money.charge(pair, [buyer, seller], more);
        (buy_fee + more[0], sell_fee + more[1])
    }

    /// Whether the trades of an instrument move balances.
    pub(crate) fn is_settled(&self, instrument: u32) -> bool {
        self.instruments[At(instrument)].pair.is_some()
    }

    /// Whether all positions stay within [`LOTS_MAX`] without this trade.
    pub(crate) fn can_count_bust(&self, busted: &Busted) -> bool {
        [(busted.buyer, Side::Sell), (busted.seller, Side::Buy)].into_iter().all(
            |(account, side)| {
                let of_firm =
                    self.firm_positions.get(self.accounts.get(account).firm, busted.instrument);
                [self.positions.get(account, busted.instrument), of_firm]
                    .iter()
                    .all(|position| position.reach_with(side, Lots::ZERO, busted.qty()) <= LOTS_MAX)
            },
        )
    }

    /// Busts a trade: reverts positions, balances and fees, but not the volumes for fee tiers.
    /// `false`: a funded account no longer has what it would have to return, and nothing has
    /// changed.
    #[must_use]
    pub fn bust(&mut self, busted: &Busted) -> bool {
        self.bust_trade(busted, self.charges_received(busted.instrument))
    }

    /// Whether the funded accounts of a trade still have what a bust takes from them.
    pub(crate) fn can_bust(&self, busted: &Busted, charges_received: bool) -> bool {
        let funded = [busted.buyer, busted.seller].map(|account| self.accounts.get(account).funded);
        let pair = self.instruments[At(busted.instrument)].pair;
        pair.is_none_or(|pair| {
            self.money.can_return(&Pair { charges_received, ..pair }, busted, funded)
        })
    }

    pub(crate) fn debits_of_bust(&self, busted: &Busted, charges_received: bool) -> BustDebits {
        let funded = [busted.buyer, busted.seller].map(|account| self.accounts.get(account).funded);
        let Some(pair) = self.instruments[At(busted.instrument)].pair else { return [None; 3] };
        Money::debits_of_bust(&Pair { charges_received, ..pair }, busted, funded)
    }

    /// [`Self::bust`]. With `charges_received`, the buyer has paid its fee in the base asset.
    pub(crate) fn bust_trade(&mut self, busted: &Busted, charges_received: bool) -> bool {
        let pair = self.instruments[At(busted.instrument)].pair;
        let pair = pair.map(|pair| Pair { charges_received, ..pair });
        if !self.can_bust(busted, charges_received) {
            return false;
        }
        [busted.buyer, busted.seller]
            .into_iter()
            .for_each(|account| self.watch(account, busted.instrument));
        if let Some(pair) = &pair {
            self.money.give_back(pair, busted);
        }
        for (account, side) in [(busted.buyer, Side::Sell), (busted.seller, Side::Buy)] {
            let firm = self.accounts.get(account).firm;
            self.positions.get_mut(account, busted.instrument).add(side, Lots::ZERO, busted.qty());
            self.firm_positions.get_mut(firm, busted.instrument).add(
                side,
                Lots::ZERO,
                busted.qty(),
            );
        }
        true
    }
}
