//! Finds an instrument by its symbol: a hash table with linear probing, at most half full.
//!
//! Only the operator adds symbols, so the hash needs no key.

use crate::directory::Symbol;

const UNUSED: Entry = Entry { symbol: [0; _], instrument: 0 };
const ENTRIES_MIN: usize = 1024;
/// The golden ratio.
const SPREAD: u64 = 0x9E37_79B9_7F4A_7C15;

#[derive(Clone, Copy, Debug)]
struct Entry {
    symbol: Symbol,
    /// 0: no instrument has the symbol any more.
    instrument: u32,
}

#[derive(Debug, Default)]
pub(crate) struct SymbolIndex {
    /// None, or a power of two.
    entries: Vec<Entry>,
    used: usize,
}

impl SymbolIndex {
    /// The instrument with this symbol; 0: none.
    #[inline(always)]
    pub(crate) fn get(&self, symbol: Symbol) -> u32 {
        match self.entries.get(self.home(symbol)) {
            Some(entry) if entry.symbol == symbol => entry.instrument,
            _ => self.search(symbol),
        }
    }

    /// Gives a symbol to an instrument, or with 0 to none.
    pub(crate) fn set(&mut self, symbol: Symbol, instrument: u32) {
        if symbol == UNUSED.symbol {
            return;
        }
        if 2 * self.used >= self.entries.len() {
            self.grow();
        }
        let place = self.place(symbol);
        if let Some(entry) = self.entries.get_mut(place) {
            self.used += usize::from(entry.symbol != symbol);
            *entry = Entry { symbol, instrument };
        }
    }

    fn grow(&mut self) {
        let entries = vec![UNUSED; ENTRIES_MIN.max(2 * self.entries.len())];
        let old = std::mem::replace(self, Self { entries, used: 0 });
        for entry in old.entries.iter().filter(|entry| entry.instrument != 0) {
            self.set(entry.symbol, entry.instrument);
        }
    }

    #[inline(never)]
    fn search(&self, symbol: Symbol) -> u32 {
        self.entries.get(self.place(symbol)).map_or(0, |entry| entry.instrument)
    }

    /// The entry with this symbol, or else the unused one where it belongs.
    fn place(&self, symbol: Symbol) -> usize {
        let is_other = |entry: &Entry| entry.symbol != symbol && entry.symbol != UNUSED.symbol;
        let mut place = self.home(symbol);
        while self.entries.get(place).is_some_and(is_other) {
            place = (place + 1) & (self.entries.len() - 1);
        }
        place
    }

    #[inline(always)]
    fn home(&self, symbol: Symbol) -> usize {
        let text = u128::from_le_bytes(symbol);
        let folded = (text as u64).wrapping_mul(SPREAD).rotate_left(32) ^ (text >> 64) as u64;
        let hash = folded.wrapping_mul(SPREAD);
        ((u128::from(hash) * self.entries.len() as u128) >> 64) as usize
    }
}
