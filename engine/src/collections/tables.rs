//! [`Table`] maps names to indices, [`Grid`] is a dense array over two kinds of indices. Neither is
//! iterated in hash order.

use crate::collections::extent::tables;
use std::ops::{Index, IndexMut};
use zerocopy::{FromZeros, Immutable, IntoBytes};

/// Zeroed memory that the kernel allocates on first use, so unused capacity is not resident.
pub(crate) fn zeroed<T: FromZeros>(count: usize) -> Vec<T> {
    T::new_vec_zeroed(count).expect("there is memory for the tables")
}

/// Grows a table to at least `count` entries, without making the new ones resident.
pub(crate) fn grow_zeroed<T: FromZeros + IntoBytes + Immutable + Copy>(
    table: &mut Vec<T>,
    count: usize,
) {
    if count > table.len() {
        let before = std::mem::replace(table, zeroed(count));
        let is_used = |entry: &T| entry.as_bytes().iter().any(|byte| *byte != 0);
        for (new, old) in table.iter_mut().zip(before).filter(|(_, old)| is_used(old)) {
            *new = old;
        }
    }
}

/// Hash table with open addressing from a hash to an index. At least half of it is free, and
/// nothing is removed.
pub struct Table {
    /// Index + 1; 0: free.
    slots: Vec<u32>,
    is_empty: bool,
    /// The entries from before the table grew.
    earlier: Option<Box<Self>>,
}

tables!(Table: slots);

impl Table {
    /// Allocates room for `entries_max`.
    pub fn new(entries_max: usize) -> Self {
        Self { slots: zeroed((entries_max * 2).next_power_of_two()), is_empty: true, earlier: None }
    }

    /// Largest number of entries.
    pub fn room(&self) -> usize {
        self.slots.len() / 2
    }

    /// Makes room for `entries_max`. No entry moves, so this takes no time.
    pub(crate) fn grow(&mut self, entries_max: usize) {
        if entries_max > self.room() {
            let old = std::mem::replace(self, Self::new(entries_max));
            self.earlier = if old.is_empty { old.earlier } else { Some(Box::new(old)) };
        }
    }

    /// The index inserted under `hash` for which `is_it` is true.
    pub fn find(&self, hash: u64, is_it: impl Fn(u32) -> bool) -> Option<u32> {
        let mut table = self;
        loop {
            let mut slot = hash as usize & (table.slots.len() - 1);
            while let Some(at) = table.slots[slot].checked_sub(1) {
                if is_it(at) {
                    return Some(at);
                }
                slot = (slot + 1) & (table.slots.len() - 1);
            }
            table = table.earlier.as_ref()?;
        }
    }

    /// Inserts an index under its hash. Needs room.
    pub fn insert(&mut self, hash: u64, at: u32) {
        let mut slot = hash as usize & (self.slots.len() - 1);
        while self.slots[slot] != 0 {
            slot = (slot + 1) & (self.slots.len() - 1);
        }
        self.slots[slot] = at + 1;
        self.is_empty = false;
    }
}

/// A dense array of rows × columns.
pub struct Grid<T> {
    columns: usize,
    cells: Vec<T>,
}

impl<T: Copy + Default> Grid<T> {
    /// `rows` × `columns` zeroed cells.
    pub fn new(rows: usize, columns: usize) -> Self {
        Self { columns, cells: vec![T::default(); rows * columns] }
    }

    /// Grows to at least this number of rows and columns; the content stays.
    pub fn grow(&mut self, rows: usize, columns: usize) {
        if rows * columns.max(self.columns) <= self.cells.len() && columns <= self.columns {
            return;
        }
        let rows_before = self.cells.len().checked_div(self.columns).unwrap_or(0);
        let mut grown = Self::new(rows.max(rows_before), columns.max(self.columns));
        for row in 0..rows_before {
            let from = row * self.columns;
            let to = row * grown.columns;
            let cells = &self.cells[from..from + self.columns];
            grown.cells[to..to + self.columns].copy_from_slice(cells);
        }
        *self = grown;
    }
}

impl<T> Index<(u32, u32)> for Grid<T> {
    type Output = T;

    fn index(&self, (row, column): (u32, u32)) -> &T {
        assert!((column as usize) < self.columns);
        &self.cells[row as usize * self.columns + column as usize]
    }
}

impl<T> IndexMut<(u32, u32)> for Grid<T> {
    fn index_mut(&mut self, (row, column): (u32, u32)) -> &mut T {
        assert!((column as usize) < self.columns);
        &mut self.cells[row as usize * self.columns + column as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_finds_what_shares_a_hash_and_ends_where_nothing_is() {
        let mut table = Table::new(3);
        for at in 0..3 {
            table.insert(7, at);
        }
        table.grow(100);
        table.grow(1000);
        table.insert(7, 4);
        assert_eq!(table.find(7, |at| at == 4), Some(4));
        assert_eq!(table.find(7, |at| at == 2), Some(2));
        assert_eq!(table.find(7, |at| at == 3), None);
        assert_eq!(Table::new(0).find(7, |_| true), None);
    }

    #[test]
    fn a_grid_keeps_its_cells_when_it_grows_and_never_shrinks() {
        let mut grid = Grid::new(2, 2);
        grid[(0, 1)] = 1;
        grid[(1, 0)] = 2;
        grid.grow(3, 1);
        grid[(2, 1)] = 3;
        grid.grow(1, 4);
        assert_eq!((grid[(0, 1)], grid[(1, 0)], grid[(2, 1)], grid[(2, 3)]), (1, 2, 3, 0));
        let mut none = Grid::<i64>::new(0, 0);
        none.grow(1, 1);
        assert_eq!(none[(0, 0)], 0);
    }

    #[test]
    #[should_panic(expected = "column")]
    fn a_grid_never_answers_with_the_next_row() {
        let grid = Grid::<i64>::new(2, 2);
        let _ = grid[(0, 2)];
    }
}
