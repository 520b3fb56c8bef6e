//! The risk state in a snapshot: accounts, balances, fees, and the positions of each instrument.

use crate::collections::sparse_grid::SparseGrid;
use crate::snapshot::{Counts, Parts, Reader, Section, SnapshotError, Writer};
use crate::state::risk::exposure::{FurtherTerms, InstrumentMoney, Position, Terms};
use crate::state::risk::fees::FeeName;
use crate::state::risk::{Blocked, Risk};
use sbe_schemas::types::Side;

impl Risk {
    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        assert_eq!(self.changes.len(), 0, "the batch is not finished");
        self.save_sections(w, |w, section, save| w.section(section, save));
    }

    /// `section` writes one of them.
    pub(super) fn save_sections(
        &self,
        w: &mut Writer<'_>,
        section: impl Fn(&mut Writer<'_>, Section, &dyn Fn(&mut Writer<'_>)),
    ) {
        let Self {
            rules,
            accounts,
            money,
            fees,
            instruments: _,
            instruments_max: _,
            positions: _,
            firm_positions: _,
            position_limits: _,
            open_notionals: _,
            unit_asset: _,
            changes: _,
            watched: _,
            notional_ceiling: _,
        } = self;
        let count = accounts.count();
        let is_sparse = rules.has_sparse_accounts();
        section(w, Section::Accounts, &|w| accounts.save(fees, is_sparse, w));
        section(w, Section::Money, &|w| money.save(count, is_sparse, w));
        section(w, Section::Fees, &|w| fees.save(count, is_sparse, w));
        section(w, Section::Positions, &|w| self.save_positions(w));
    }

    fn save_positions(&self, w: &mut Writer<'_>) {
        let accounts = self.accounts.count();
        let firms = self.accounts.firms().len() as u32;
        let grids = [(&self.positions, accounts), (&self.firm_positions, firms)];
        w.count(self.instruments.len());
        for (at, Terms { rules, further, .. }) in (0..).zip(&self.instruments) {
            rules.save(w);
            if self.rules.has_sparse_accounts() {
                w.u32(further.fee_group.0);
                w.flag(further.charges_received);
                w.amount(further.position_max);
            } else {
                for (grid, rows) in grids {
                    (0..rows).for_each(|row| grid.get(row, at).save(w));
                }
            }
        }
        if !self.rules.has_sparse_accounts() {
            return;
        }
        grids.into_iter().for_each(|(grid, rows)| save_cells(grid, rows, w, Position::save));
        w.count(self.position_limits.len());
        for ((instrument, (is_firm, at)), max) in &self.position_limits {
            w.u32(*instrument);
            w.flag(*is_firm);
            w.u32(*at);
            w.amount(*max);
        }
    }

    /// Loads into an empty state with room for `counts`, and with the rules of the snapshot.
    pub(crate) fn load(
        &mut self,
        parts: &mut Parts<'_>,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        let is_sparse = self.rules.has_sparse_accounts();
        parts.section(Section::Accounts, |r| self.accounts.load(r, counts, is_sparse))?;
        self.extend_rows();
        parts.section(Section::Money, |r| self.money.load(r, counts, is_sparse))?;
        parts.section(Section::Fees, |r| self.fees.load(counts.accounts.get(), is_sparse, r))?;
        parts.section(Section::Positions, |r| self.load_positions(r, counts))?;
        self.find_unit_asset();
        for (at, position) in
            (0..counts.firms.get()).flat_map(|firm| self.firm_positions.unordered(firm))
        {
            for side in [Side::Buy, Side::Sell] {
                self.instruments[at as usize].further.add_open_lots(side, position.open_qty(side));
            }
        }
        Ok(())
    }

    fn load_positions(&mut self, r: &mut Reader<'_>, counts: &Counts) -> Result<(), SnapshotError> {
        let accounts = counts.accounts.get();
        let firms = counts.firms.get();
        let instruments = r.same_count(counts.instruments)? as u32;
        for at in 0..instruments {
            let rules = InstrumentMoney::load(r)?;
            let pair =
                self.money.define_pair(&rules).map_err(|_| r.wrong("an invalid asset pair"))?;
            r.check(self.money.assets_len() == counts.assets.get(), "an unknown asset")?;
            let mut terms = Terms::new(&rules, pair);
            if self.rules.has_sparse_accounts() {
                terms.set_further(FurtherTerms {
                    fee_group: FeeName(r.u32()?),
                    charges_received: r.flag()?,
                    position_max: r.amount()?,
                    ..FurtherTerms::default()
                });
            } else {
                for (grid, rows) in
                    [(&mut self.positions, accounts), (&mut self.firm_positions, firms)]
                {
                    for row in 0..rows {
                        grid.set(row, at, Position::load(r)?);
                    }
                }
            }
            self.instruments.push(terms);
        }
        if !self.rules.has_sparse_accounts() {
            return Ok(());
        }
        load_cells(&mut self.positions, accounts, instruments, r, Position::load)?;
        load_cells(&mut self.firm_positions, firms, instruments, r, Position::load)?;
        for _ in 0..r.u32()? {
            let instrument = r.index_below(counts.instruments)?;
            let party = match r.flag()? {
                true => Blocked::Firm(r.index_below(counts.firms)?),
                false => Blocked::Account(r.index_below(counts.accounts)?),
            };
            self.set_position_limit(party, instrument, Some(r.amount()?));
        }
        Ok(())
    }
}

/// Writes each row as the number of its cells in use, and these by rising column.
pub(super) fn save_cells<T: Copy + Default + PartialEq>(
    grid: &SparseGrid<T>,
    rows: u32,
    w: &mut Writer<'_>,
    save: impl Fn(&T, &mut Writer<'_>),
) {
    let mut cells = Vec::new();
    for row in 0..rows {
        cells.extend(grid.unordered(row));
        cells.sort_unstable_by_key(|(column, _)| *column);
        w.count(cells.len());
        for (column, value) in cells.drain(..) {
            w.u32(column);
            save(&value, w);
        }
    }
}

pub(super) fn load_cells<T: Copy + Default + PartialEq>(
    grid: &mut SparseGrid<T>,
    rows: u32,
    columns: u32,
    r: &mut Reader<'_>,
    load: impl Fn(&mut Reader<'_>) -> Result<T, SnapshotError>,
) -> Result<(), SnapshotError> {
    for row in 0..rows {
        let mut first = 0;
        for _ in 0..r.u32()? {
            let column = r.u32()?;
            let value = load(r)?;
            let is_next = (first..columns).contains(&column) && value != T::default();
            r.check(is_next, "cells that are empty or out of order")?;
            *grid.get_mut(row, column) = value;
            first = column + 1;
        }
    }
    Ok(())
}
