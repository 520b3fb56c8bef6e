//! The symbols that instruments had before they were renamed. Part of the directory.

use crate::directory::Symbol;
use sbe_schemas::journal::FormerSymbol;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct FormerSymbols {
    /// By instrument and log sequence of the rename.
    symbols: BTreeMap<(u32, u64), Symbol>,
    /// The instrument that gave a symbol up last.
    instruments: BTreeMap<Symbol, u32>,
    /// Log sequence after the last rename.
    current_from: u64,
    /// The instrument of each rename, oldest first.
    pub(crate) renamed: Vec<u32>,
}

impl FormerSymbols {
    /// Renames arrive in their order, and again with every term.
    pub(crate) fn learn(&mut self, former: &FormerSymbol) {
        let instrument = former.instrument.get();
        let until = former.until_seq.get();
        let known = self.symbols.insert((instrument, until), former.symbol);
        if known.is_none() {
            self.renamed.push(instrument);
        }
        self.instruments.insert(former.symbol, instrument);
        self.current_from = self.current_from.max(until.saturating_add(1));
    }

    /// Whether a report with this log sequence precedes a rename.
    #[inline(always)]
    pub(crate) fn may_apply_to(&self, seq: u64) -> bool {
        seq < self.current_from
    }

    /// The symbol of an instrument at this log sequence; `None`: the current one.
    pub(crate) fn at(&self, instrument: u32, seq: u64) -> Option<&Symbol> {
        self.symbols
            .range((instrument, seq)..=(instrument, u64::MAX))
            .next()
            .map(|(_, symbol)| symbol)
    }

    /// 0: no instrument had this symbol.
    #[cold]
    pub(crate) fn instrument(&self, symbol: Symbol) -> u32 {
        self.instruments.get(&symbol).copied().unwrap_or(0)
    }
}
