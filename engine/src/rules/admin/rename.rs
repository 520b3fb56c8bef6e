//! Gives an instrument another symbol. Orders, positions and trades refer to its index, and stay.

use crate::log::output::Output;
use crate::state::engine::Engine;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;

impl Engine {
    pub(super) fn on_rename(
        &mut self,
        rename: &j::InstrumentRename,
        sink: &mut Output<'_>,
    ) -> Result<(), AdminResult> {
        let at = self.known_instrument(rename.instrument.get())?;
        if rename.symbol[0] == 0 {
            return Err(AdminResult::OutOfRange);
        }
        if self.find_instrument(&rename.symbol).is_some() {
            return Err(AdminResult::AlreadyExists);
        }
        let old = std::mem::replace(&mut self.instruments[at].symbol, rename.symbol);
        self.lookups.symbols.remove(old);
        self.lookups.symbols.insert(rename.symbol, at);
        self.announce_instrument(at, sink);
        Ok(())
    }
}
