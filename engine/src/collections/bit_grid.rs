//! Rows of bits: finds the few instruments that a session or account uses, 64 at a time.

use crate::collections::tables::zeroed;

#[derive(Default)]
pub(crate) struct BitGrid {
    words: Vec<u64>,
    rows: usize,
    row_words: usize,
}

impl BitGrid {
    /// Grows to at least this size. The content stays.
    pub(crate) fn grow(&mut self, rows: usize, columns: usize) {
        let (rows, row_words) = (rows.max(self.rows), columns.div_ceil(64).max(self.row_words));
        if (rows, row_words) == (self.rows, self.row_words) {
            return;
        }
        let mut words = zeroed(rows * row_words);
        for (at, word) in self.words.iter().enumerate().filter(|(_, word)| **word != 0) {
            words[at / self.row_words * row_words + at % self.row_words] = *word;
        }
        *self = Self { words, rows, row_words };
    }

    pub(crate) fn set(&mut self, row: u32, column: u32, on: bool) {
        let word = &mut self.words[row as usize * self.row_words + column as usize / 64];
        *word = *word & !(1 << (column % 64)) | u64::from(on) << (column % 64);
    }

    /// The first set bit of a row from this column on.
    pub(crate) fn first_from(&self, row: u32, column: u32) -> Option<u32> {
        let row = &self.words[row as usize * self.row_words..][..self.row_words];
        let (first, rest) = row.get(column as usize / 64..)?.split_first()?;
        if first >> (column % 64) != 0 {
            return Some(column + (first >> (column % 64)).trailing_zeros());
        }
        let at = rest.iter().position(|word| *word != 0)?;
        Some((column / 64 + 1 + at as u32) * 64 + rest[at].trailing_zeros())
    }
}
