//! Positions: limits by instrument, adjustments by the operator, and the positions of an account.

use super::exposure::{LOTS_MAX, Position, Terms};
use super::{Blocked, Risk};
use crate::collections::prefetch::prefetch;
use crate::state::units::Lots;
use sbe_schemas::Amount;
use sbe_schemas::types::Side;

impl Risk {
    /// The position limit of an account or firm in an instrument, 10^-8: its own for this
    /// instrument, otherwise the lowest that applies.
    #[inline(always)]
    pub(super) fn position_max(&self, at: Blocked, general: i128, instrument: u32) -> i128 {
        let terms = &self.instruments[instrument as usize];
        if terms.has_position_limits() {
            self.special_limit(at, general, instrument)
        } else {
            general
        }
    }

    #[inline(never)]
    fn special_limit(&self, at: Blocked, general: i128, instrument: u32) -> i128 {
        let of_instrument = self.instruments[instrument as usize].further.position_max.mantissa();
        match self.position_limits.get(&(instrument, at.key())) {
            Some(limit) => limit.mantissa(),
            None if of_instrument != 0 && matches!(at, Blocked::Account(_)) => {
                general.min(of_instrument)
            }
            None => general,
        }
    }

    /// Sets the limit of an account or firm in an instrument; `None` removes it.
    pub(crate) fn set_position_limit(&mut self, at: Blocked, instrument: u32, max: Option<Amount>) {
        let key = (instrument, at.key());
        let before = match max {
            Some(max) => self.position_limits.insert(key, max),
            None => self.position_limits.remove(&key),
        };
        let terms: &mut Terms = &mut self.instruments[instrument as usize];
        let mut further = terms.further;
        further.party_limits += u32::from(max.is_some());
        further.party_limits -= u32::from(before.is_some());
        terms.set_further(further);
    }

    /// Adds lots to the positions of an account and its firm. `false`: one would get too large.
    #[must_use]
    pub(crate) fn adjust_position(&mut self, account: u32, instrument: u32, lots: Lots) -> bool {
        let firm = self.accounts.get(account).firm;
        let both =
            [self.positions.get(account, instrument), self.firm_positions.get(firm, instrument)];
        let side = if lots < Lots::ZERO { Side::Sell } else { Side::Buy };
        if both
            .iter()
            .any(|position| position.reach_with(side, Lots::ZERO, lots.signed(side)) > LOTS_MAX)
        {
            return false;
        }
        self.watch(account, instrument);
        self.add_to_position(account, instrument, lots);
        true
    }

    /// The same without a check, and without a notice to subscribers.
    pub(crate) fn add_to_position(&mut self, account: u32, instrument: u32, lots: Lots) {
        let firm = self.accounts.get(account).firm;
        self.positions.get_mut(account, instrument).add(Side::Buy, Lots::ZERO, lots);
        self.firm_positions.get_mut(firm, instrument).add(Side::Buy, Lots::ZERO, lots);
    }

    /// The instruments from `first` on in which an account has a position or open orders.
    pub fn positions_from(
        &self,
        account: u32,
        first: u32,
    ) -> impl Iterator<Item = (u32, Position)> {
        let next = move |(at, _): &(u32, Position)| self.positions.first_from(account, at + 1);
        std::iter::successors(self.positions.first_from(account, first), next)
    }

    /// All such instruments, in no particular order.
    pub fn instruments_used_by(&self, account: u32) -> impl Iterator<Item = u32> {
        self.positions.unordered(account).map(|(instrument, _)| instrument)
    }

    /// Prefetches the positions of an account and its firm. The instrument need not exist.
    #[inline(always)]
    pub(crate) fn prefetch_positions(&self, account: u32, instrument: u32) {
        self.positions.prefetch(account, instrument);
        self.firm_positions.prefetch(self.accounts.get(account).firm, instrument);
    }

    /// Prefetches the terms of an instrument, which span three cache lines.
    #[inline(always)]
    pub(crate) fn prefetch_terms(&self, instrument: u32) {
        let Some(terms) = self.instruments.get(instrument as usize) else { return };
        prefetch(&terms.rules.lot_size);
        prefetch(&terms.plain_notional_max);
        prefetch(&terms.pair);
        prefetch(&terms.further.open_lots);
    }

    /// Lots bought less lots sold.
    pub fn position(&self, account: u32, instrument: u32) -> i64 {
        self.positions.get(account, instrument).net
    }

    /// Open lots of one side.
    pub fn open_lots(&self, account: u32, instrument: u32, side: Side) -> i64 {
        self.positions.get(account, instrument).open_qty(side).0
    }

    /// The same for the firm of an account.
    pub(crate) fn open_lots_of_firm(&self, account: u32, instrument: u32, side: Side) -> i64 {
        self.firm_positions.get(self.accounts.get(account).firm, instrument).open_qty(side).0
    }

    /// Open lots of all orders on the fuller side of an instrument.
    pub(crate) fn open_lots_in(&self, instrument: u32) -> Lots {
        let [buying, selling] = self.instruments[instrument as usize].further.open_lots;
        buying.max(selling)
    }

    /// Whether an instrument has orders.
    pub fn has_open_orders(&self, instrument: u32) -> bool {
        self.instruments[instrument as usize].further.open_lots != [Lots::ZERO; 2]
    }

    /// The positions of all accounts and firms in an instrument, in lots.
    pub(crate) fn all_positions(&self, at: u32) -> impl Iterator<Item = Lots> {
        let firms = 0..self.accounts.firms().len() as u32;
        let of_accounts =
            (0..self.accounts.count()).map(move |n| self.positions.get(n, at).net_qty());
        of_accounts.chain(firms.map(move |n| self.firm_positions.get(n, at).net_qty()))
    }

    /// Converts the positions in an instrument without open orders to another lot.
    pub(super) fn restep_positions(&mut self, at: u32, lots: impl Fn(Lots) -> Option<Lots> + Copy) {
        let rows = [self.accounts.count(), self.accounts.firms().len() as u32];
        for (grid, rows) in [&mut self.positions, &mut self.firm_positions].into_iter().zip(rows) {
            for row in 0..rows {
                let position = grid.get(row, at);
                if position != Position::default() {
                    *grid.get_mut(row, at) = position.restepped(lots);
                }
            }
        }
    }
}
