//! Definitions of firms, accounts and instruments, and changes of an instrument's tick and lot.

use super::Risk;
use super::exposure::{InstrumentMoney, Terms};
use crate::state::units::Lots;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};

impl Risk {
    /// Defines a new firm, or changes the limits of a known one: `Done`, `OutOfRange` or
    /// `CapacityReached`.
    pub fn define_firm(&mut self, d: &j::FirmDefine) -> AdminResult {
        let result = self.accounts.define_firm(d);
        self.extend_rows();
        result
    }

    /// Defines a new account of a known firm, or changes the limits of a known one: `Done`,
    /// `OutOfRange`, `UnknownFirm`, `CapacityReached`; `InUse`: `funded` would change while orders
    /// are open.
    pub fn define_account(&mut self, d: &j::AccountDefine) -> AdminResult {
        match self.accounts.define(d) {
            Ok(at) => {
                let account = self.accounts.get_mut(at);
                account.is_private = d.is_private == Boolean::True.into();
                account.fee_plan = self.fees.name(&d.fee_plan);
                self.extend_rows();
                AdminResult::Done
            }
            Err(rejected) => rejected,
        }
    }

    /// The account of a session. A new account or firm has no limits and is not funded. `None`: no
    /// room.
    pub(crate) fn ensure_account(&mut self, firm: u32, name: &[u8; 16]) -> Option<u32> {
        let at = self.accounts.ensure(firm, name)?;
        self.extend_rows();
        Some(at)
    }

    /// The index of an account, by its firm's number.
    pub fn find_account(&self, firm: u32, name: &[u8; 16]) -> Option<u32> {
        self.accounts.find(firm, name)
    }

    /// Defines the next instrument, or changes the rules of a known one: `Done`, `OutOfRange` (see
    /// `Money::define_pair`), `CapacityReached`; `InUse`: a fixed
    /// setting would change, or an asset while orders are open.
    pub fn define_instrument(&mut self, at: u32, i: &InstrumentMoney) -> AdminResult {
        if i.tick_size <= 0 || i.lot_size <= 0 || i.notional_max < 0 {
            return AdminResult::OutOfRange;
        }
        match self.instruments.get(at as usize) {
            None if at as usize >= self.instruments_max => return AdminResult::CapacityReached,
            None => {}
            Some(Terms { rules, .. }) => {
                let sizes_change = (rules.tick_size, rules.lot_size) != (i.tick_size, i.lot_size);
                let assets_change = (rules.base, rules.quote) != (i.base, i.quote);
                if sizes_change || (assets_change && self.has_open_orders(at)) {
                    return AdminResult::InUse;
                }
            }
        }
        let terms = match self.money.define_pair(i) {
            Ok(pair) => Terms::new(i, pair),
            Err(rejected) => return rejected,
        };
        if (at as usize) < self.instruments.len() {
            self.redefine(at, terms);
        } else {
            assert_eq!(self.instruments.len(), at as usize, "instruments come in order");
            let quote = terms.pair.map(|pair| pair.quote).filter(|_| !self.money.has_rates());
            self.unit_asset = self.unit_asset.or(quote);
            self.instruments.push(terms);
        }
        AdminResult::Done
    }

    /// Sets how many prices there are below one tick.
    pub(crate) fn set_ticks_below(&mut self, at: u32, ticks: u32) {
        self.instruments[at as usize].ticks_below = ticks.into();
    }

    /// Gives an instrument without open orders another tick and lot. `lots` converts positions.
    pub(crate) fn restep(
        &mut self,
        at: u32,
        i: &InstrumentMoney,
        ticks_below: u32,
        lots: impl Fn(Lots) -> Option<Lots> + Copy,
    ) {
        let pair = self.money.define_pair(i).expect("its assets are known");
        self.redefine(at, Terms::new(i, pair));
        self.set_ticks_below(at, ticks_below);
        self.restep_positions(at, lots);
    }

    fn redefine(&mut self, at: u32, terms: Terms) {
        let known = &mut self.instruments[at as usize];
        let before = std::mem::replace(known, terms);
        known.set_further(before.further);
        if known.rules.quote != before.rules.quote || known.pair.is_some() != before.pair.is_some()
        {
            self.find_unit_asset();
        }
    }
}
