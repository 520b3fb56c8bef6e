//! The risk state in a snapshot: accounts, balances, fees, and the positions of each instrument.

use crate::snapshot::{Counts, Parts, Reader, Section, SnapshotError, Writer};
use crate::state::risk::Risk;
use crate::state::risk::exposure::{InstrumentMoney, Position, Terms};

impl Risk {
    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self {
            accounts,
            money,
            fees,
            instruments,
            instruments_max: _,
            positions,
            firm_positions,
            changes,
            watched: _,
            notional_ceiling: _,
        } = self;
        assert_eq!(changes.len(), 0, "the batch is not finished");
        let count = accounts.count();
        w.section(Section::Accounts, |w| accounts.save(w));
        w.section(Section::Money, |w| money.save(count, w));
        w.section(Section::Fees, |w| fees.save(count, w));
        w.section(Section::Positions, |w| {
            w.count(instruments.len());
            for (
                at,
                Terms { rules, notional_max: _, plain_notional_max: _, pair: _, ticks_below: _ },
            ) in (0..).zip(instruments)
            {
                rules.save(w);
                (0..count).for_each(|account| positions[(account, at)].save(w));
                let firms = 0..accounts.firms().len() as u32;
                firms.for_each(|firm| firm_positions[(firm, at)].save(w));
            }
        });
    }

    /// Loads into an empty state with room for `counts`.
    pub(crate) fn load(
        &mut self,
        parts: &mut Parts<'_>,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        parts.section(Section::Accounts, |r| self.accounts.load(r, counts))?;
        parts.section(Section::Money, |r| self.money.load(r, counts))?;
        parts.section(Section::Fees, |r| self.fees.load(counts.accounts.get(), r))?;
        parts.section(Section::Positions, |r| self.load_positions(r, counts))
    }

    fn load_positions(&mut self, r: &mut Reader<'_>, counts: &Counts) -> Result<(), SnapshotError> {
        for at in 0..r.same_count(counts.instruments)? as u32 {
            let rules = InstrumentMoney::load(r)?;
            let pair =
                self.money.define_pair(&rules).map_err(|_| r.wrong("an invalid asset pair"))?;
            r.check(self.money.assets_len() == counts.assets.get(), "an unknown asset")?;
            self.instruments.push(Terms::new(&rules, pair));
            for account in 0..counts.accounts.get() {
                self.positions[(account, at)] = Position::load(r)?;
            }
            for firm in 0..counts.firms.get() {
                self.firm_positions[(firm, at)] = Position::load(r)?;
            }
        }
        Ok(())
    }
}
