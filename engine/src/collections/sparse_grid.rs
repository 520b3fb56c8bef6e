//! A table of rows × columns that stores only the cells in use, such as balances by account and
//! asset.
//!
//! Each row is a small hash table of its own, in one shared arena. So a lookup reads two cache
//! lines, and a row that grows moves only its own cells. A column is its own hash: a row that uses
//! most columns is a plain array. A cell with the default value counts as absent, and is reused.

use crate::collections::at::At;
use crate::collections::extent::tables;

/// Cells that a lookup reads at most. A row doubles when they are all in use.
const PROBES_MAX: u32 = 16;

/// Columns that [`SparseGrid::first_from`] looks up before it reads the whole row.
const NEARBY_COLUMNS: u32 = 16;

/// The column of a cell that was never used, and the end of a list of free blocks.
const NONE: u32 = u32::MAX;

#[derive(Clone, Copy)]
struct Cell<T> {
    /// In the first cell of a free block: the next free block of its size.
    column: u32,
    value: T,
}

/// A block of `mask + 1` cells. All rows begin with cell 0, which stays empty.
#[derive(Clone, Copy, Default)]
struct Row {
    start: u32,
    mask: u32,
}

impl Row {
    #[inline(always)]
    const fn home(self, column: u32) -> usize {
        (self.start + (column & self.mask)) as usize
    }

    fn probes(self, column: u32) -> impl Iterator<Item = usize> {
        (0..PROBES_MAX.min(self.mask + 1)).map(move |n| self.home(column.wrapping_add(n)))
    }

    const fn cells(self) -> std::ops::RangeInclusive<usize> {
        self.start as usize..=(self.start + self.mask) as usize
    }
}

pub(crate) struct SparseGrid<T> {
    rows: Vec<Row>,
    cells: Vec<Cell<T>>,
    /// The first free block of each size, by its logarithm.
    free: [u32; 32],
}

tables!(SparseGrid<T>: rows, cells);

impl<T: Copy + Default + PartialEq> Default for SparseGrid<T> {
    fn default() -> Self {
        Self { rows: Vec::new(), cells: vec![Self::unused()], free: [NONE; 32] }
    }
}

impl<T: Copy + Default + PartialEq> SparseGrid<T> {
    /// Reserves address space for `rows` rows and `cells` cells in use. Beyond that, it allocates.
    pub(crate) fn reserve(&mut self, rows: usize, cells: usize) {
        self.rows.reserve_exact(rows.saturating_sub(self.rows.len()));
        // Blocks are half empty, and leave smaller ones behind.
        self.cells.reserve_exact((4 * cells + 1).saturating_sub(self.cells.len()));
    }

    /// Adds empty rows up to this number.
    pub(crate) fn extend_to(&mut self, rows: usize) {
        if rows > self.rows.len() {
            self.rows.resize(rows, Row::default());
        }
    }

    #[inline(always)]
    pub(crate) fn get(&self, row: u32, column: u32) -> T {
        let row = self.rows[At(row)];
        let cell = &self.cells[row.home(column)];
        if cell.column == column {
            return cell.value;
        }
        self.find(row, column).map_or_else(T::default, |at| self.cells[at].value)
    }

    /// Adds the cell if necessary.
    #[inline(always)]
    pub(crate) fn get_mut(&mut self, row: u32, column: u32) -> &mut T {
        let at = self.rows[At(row)].home(column);
        if self.cells[At(at)].column == column {
            return &mut self.cells[At(at)].value;
        }
        self.find_or_add(row, column)
    }

    /// Prefetches the cell at which a lookup begins.
    #[inline(always)]
    pub(crate) fn prefetch(&self, row: u32, column: u32) {
        prefetch_index::prefetch_index(&self.cells, self.rows[At(row)].home(column));
    }

    /// Adds no cell for a default value.
    pub(crate) fn set(&mut self, row: u32, column: u32, value: T) {
        if value != self.get(row, column) {
            *self.get_mut(row, column) = value;
        }
    }

    /// The cells of a row that are not default, in no particular order.
    pub(crate) fn unordered(&self, row: u32) -> impl Iterator<Item = (u32, T)> {
        let cells = self.cells[self.rows[At(row)].cells()].iter();
        cells.filter(|cell| cell.value != T::default()).map(|cell| (cell.column, cell.value))
    }

    /// The same by rising column.
    pub(crate) fn ordered(&self, row: u32) -> impl Iterator<Item = (u32, T)> {
        let next = move |(column, _): &(u32, T)| self.first_from(row, column + 1);
        std::iter::successors(self.first_from(row, 0), next)
    }

    /// The first cell of a row from this column on that is not default.
    pub(crate) fn first_from(&self, row: u32, from: u32) -> Option<(u32, T)> {
        let is_large = self.rows[At(row)].mask >= NEARBY_COLUMNS;
        let nearby = (from..).take(if is_large { NEARBY_COLUMNS as usize } else { 0 });
        let mut nearby = nearby.map(|column| (column, self.get(row, column)));
        nearby.find(|(_, value)| *value != T::default()).or_else(|| {
            let later = self.unordered(row).filter(|(column, _)| *column >= from);
            later.min_by_key(|(column, _)| *column)
        })
    }

    /// Resets the cells of a row whose column is below `first`.
    pub(crate) fn clear_below(&mut self, row: u32, first: u32) {
        let cells = self.cells[self.rows[At(row)].cells()].iter_mut();
        cells.filter(|cell| cell.column < first).for_each(|cell| cell.value = T::default());
    }

    #[inline(never)]
    fn find(&self, row: Row, column: u32) -> Option<usize> {
        let mut used = row.probes(column).take_while(|at| self.cells[*at].column != NONE);
        used.find(|at| self.cells[*at].column == column)
    }

    #[cold]
    fn find_or_add(&mut self, row: u32, column: u32) -> &mut T {
        let mut found = self.find(self.rows[At(row)], column);
        while found.is_none() {
            found = self.claim(self.rows[At(row)], column);
            if found.is_none() {
                self.grow(row);
            }
        }
        &mut self.cells[found.expect("the loop has ended")].value
    }

    /// Takes a cell for a column that the row does not have.
    fn claim(&mut self, row: Row, column: u32) -> Option<usize> {
        let at = row.probes(column).find(|at| *at != 0 && self.cells[*at].value == T::default())?;
        self.cells[at].column = column;
        Some(at)
    }

    /// Moves a row to the next larger block in which all its cells find a place.
    fn grow(&mut self, row: u32) {
        let old = self.rows[At(row)];
        let mut size = if old.start == 0 { 1 } else { 2 * (old.mask + 1) };
        loop {
            let new = self.allocate(size);
            let fits = old.cells().all(|from| {
                let Cell { column, value } = self.cells[from];
                value == T::default()
                    || self.claim(new, column).map(|to| self.cells[to].value = value).is_some()
            });
            self.release(if fits { old } else { new });
            if fits {
                self.rows[At(row)] = new;
                return;
            }
            size *= 2;
        }
    }

    fn allocate(&mut self, size: u32) -> Row {
        let free = &mut self.free[size.ilog2() as usize];
        let Some(first) = self.cells.get(*free as usize) else {
            let start = self.cells.len();
            assert!(start + (size as usize) < NONE as usize, "cells have 32-bit indices");
            self.cells.resize(start + size as usize, Self::unused());
            return Row { start: start as u32, mask: size - 1 };
        };
        let row = Row { start: std::mem::replace(free, first.column), mask: size - 1 };
        self.cells[row.cells()].fill(Self::unused());
        row
    }

    fn release(&mut self, row: Row) {
        if row.start != 0 {
            let free = &mut self.free[(row.mask + 1).ilog2() as usize];
            self.cells[row.start as usize].column = std::mem::replace(free, row.start);
        }
    }

    fn unused() -> Cell<T> {
        Cell { column: NONE, value: T::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::simulated::Dice;
    use std::collections::BTreeMap;

    #[test]
    fn it_agrees_with_an_ordered_map() {
        for seed in 0..40 {
            let mut dice = Dice(seed);
            let mut grid = SparseGrid::<u64>::default();
            grid.extend_to(3);
            // With a stride, columns share their low bits.
            let stride = 1 << dice.below(8);
            let columns = 1 + dice.below(200);
            let mut model = BTreeMap::new();
            for _ in 0..1000 {
                let row = dice.below(3) as u32;
                let column = (dice.below(columns) * stride) as u32;
                let value = dice.below(3);
                *grid.get_mut(row, column) = value;
                model.insert((row, column), value);
                model.retain(|_, value| *value != 0);
                let of_row = model.range((row, 0)..(row + 1, 0));
                let wanted: Vec<_> = of_row.map(|((_, column), value)| (*column, *value)).collect();
                assert_eq!(grid.ordered(row).collect::<Vec<_>>(), wanted, "seed {seed}");
                assert_eq!(grid.get(row, column), value, "seed {seed}");
            }
        }
    }

    #[test]
    fn a_row_that_moves_from_column_to_column_does_not_grow() {
        let mut grid = SparseGrid::<u64>::default();
        grid.extend_to(1);
        for column in 0..10_000 {
            *grid.get_mut(0, column) = 1;
            grid.clear_below(0, column);
        }
        assert!(grid.cells.len() <= 4);
    }
}
