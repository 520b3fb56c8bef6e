//! Sparse rows of bits: finds the few quotes of a session, or owners in an instrument, 64 at a time.

use crate::collections::extent::tables;
use crate::collections::sparse_grid::SparseGrid;

#[derive(Default)]
pub(crate) struct BitGrid {
    words: SparseGrid<u64>,
}

tables!(BitGrid: words);

impl BitGrid {
    /// Grows to at least this number of rows, with room for `bits_max` bits in all.
    pub(crate) fn grow(&mut self, rows: usize, bits_max: usize) {
        self.words.reserve(rows, bits_max);
        self.words.extend_to(rows);
    }

    pub(crate) fn set(&mut self, row: u32, column: u32, on: bool) {
        let word = self.words.get_mut(row, column / 64);
        *word = *word & !(1 << (column % 64)) | u64::from(on) << (column % 64);
    }

    /// The first set bit of a row from this column on.
    pub(crate) fn first_from(&self, row: u32, column: u32) -> Option<u32> {
        let rest = self.words.get(row, column / 64) >> (column % 64);
        if rest != 0 {
            return Some(column + rest.trailing_zeros());
        }
        let (at, word) = self.words.first_from(row, column / 64 + 1)?;
        Some(at * 64 + word.trailing_zeros())
    }
}
