//! Applies tick tables, the fee settings of instruments, position limits and position adjustments.

use super::audit::Unit;
use crate::state::admin::requests::Observed;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::risk::Blocked;
use crate::state::risk::exposure::LOTS_MAX;
use crate::state::units::Lots;
use sbe_schemas::types::{AdminResult, Boolean};
use sbe_schemas::{Amount, journal as j};

type Applied = Result<(), AdminResult>;

impl Engine {
    pub(super) fn on_instrument_terms(&mut self, terms: &j::InstrumentTerms) -> Applied {
        let instrument =
            self.find_instrument(&terms.symbol).ok_or(AdminResult::UnknownInstrument)?;
        let price_min = terms.price_min.get();
        let position_max = Amount::from(terms.position_max);
        let definition = &self.instruments[instrument];
        if price_min < 0
            || position_max < Amount::ZERO
            || price_min != 0 && definition.ticks_below != 0
        {
            return Err(AdminResult::OutOfRange);
        }
        if self.changes_terms_of_orders(instrument, terms) {
            return Err(AdminResult::InUse);
        }
        self.instruments[instrument].tick_table.set_price_min(price_min);
        self.risk.set_instrument_terms(instrument.0, terms);
        Ok(())
    }

    /// Whether the instrument has orders whose reservation or price would become invalid.
    pub(super) fn changes_terms_of_orders(
        &self,
        instrument: InstrumentIndex,
        new: &j::InstrumentTerms,
    ) -> bool {
        self.risk.has_open_orders(instrument.0)
            && (new.price_min.get() > self.instruments[instrument].tick_table.price_min()
                || self.risk.charges_received(instrument.0)
                    != (new.fee_in_received == Boolean::True.into()))
    }

    pub(super) fn on_tick_band(&mut self, band: &j::TickBandDefine) -> Applied {
        let instrument =
            self.find_instrument(&band.symbol).ok_or(AdminResult::UnknownInstrument)?;
        if self.risk.has_open_orders(instrument.0) {
            return Err(AdminResult::InUse);
        }
        let definition = &mut self.instruments[instrument];
        let from = band.from_price.get();
        let tick = band.tick_size.get();
        let is_set = definition.ticks_below == 0
            && tick % definition.tick_size == 0
            && definition.tick_table.set_band(band.band, from, tick);
        is_set.then_some(()).ok_or(AdminResult::OutOfRange)
    }

    pub(super) fn on_position_limit(&mut self, limit: &j::PositionLimitDefine) -> Applied {
        let instrument =
            self.find_instrument(&limit.symbol).ok_or(AdminResult::UnknownInstrument)?;
        let accounts = self.risk.accounts();
        let firm = limit.firm.get();
        let party = match limit.account {
            [0, ..] => Blocked::Firm(accounts.find_firm(firm).ok_or(AdminResult::UnknownFirm)?),
            name => {
                Blocked::Account(accounts.find(firm, &name).ok_or(AdminResult::UnknownAccount)?)
            }
        };
        let max = Some(Amount::from(limit.position_max)).filter(|max| *max >= Amount::ZERO);
        self.risk.set_position_limit(party, instrument.0, max);
        Ok(())
    }

    pub(super) fn on_position_adjust(&mut self, adjust: &j::PositionAdjust) -> Applied {
        let (account, at, lots) = self.check_position_adjust(adjust)?;
        let before = self.risk.position(account, at.0);
        if !self.risk.adjust_position(account, at.0, Lots(lots)) {
            return Err(AdminResult::OutOfRange);
        }
        let [before, after] = [before, before + lots].map(|lots| self.instruments[at].amount(lots));
        self.audit_value(Observed::Position, before.mantissa(), after.mantissa());
        self.name_audit_subject(Some(account), Unit::Instrument(at));
        Ok(())
    }

    /// The account, instrument and lots of an adjustment.
    ///
    /// # Errors
    /// The result with which the engine would reject it.
    pub fn check_position_adjust(
        &self,
        adjust: &j::PositionAdjust,
    ) -> Result<(u32, InstrumentIndex, i64), AdminResult> {
        let account = self.risk.find_account(adjust.firm.get(), &adjust.account);
        let account = account.ok_or(AdminResult::UnknownAccount)?;
        let instrument = InstrumentIndex::from_number(adjust.instrument.get());
        let instrument =
            instrument.filter(|instrument| instrument.place() < self.instruments.len());
        let instrument = instrument.ok_or(AdminResult::UnknownInstrument)?;
        if self.is_handed_over(instrument) {
            return Err(AdminResult::NotActive);
        }
        let lots = Lots::of_amount(adjust.quantity.into(), self.instruments[instrument].lot_size);
        let lots = lots.filter(|lots| i128::from(lots.0).abs() <= LOTS_MAX);
        let Lots(lots) = lots.ok_or(AdminResult::OutOfRange)?;
        let settles = adjust.settles == Boolean::True.into();
        let settled = if settles { self.risk.position(account, instrument.0) } else { 0 };
        Ok((account, instrument, lots - settled))
    }
}
