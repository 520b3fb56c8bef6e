//! Remembers which instruments have changed, so that only their streams are visited.

use super::{Books, Listed};
use marketdata::internal::InstrumentMap;

/// The numbers of these instruments, each once, in the order of their first change.
#[derive(Default)]
pub(super) struct ChangedInstruments(Vec<u32>);

impl ChangedInstruments {
    /// An instrument that the caller is about to change.
    pub(super) fn edit<'a>(
        &mut self,
        all: &'a mut InstrumentMap<Listed>,
        number: u32,
    ) -> Option<&'a mut Listed> {
        let listed = all.get_mut(number)?;
        self.add(listed);
        Some(listed)
    }

    pub(super) fn add(&mut self, listed: &mut Listed) {
        if !std::mem::replace(&mut listed.has_changed, true) {
            self.0.push(listed.definition.instrument.get());
        }
    }
}

impl Books {
    /// Visits each instrument that has changed since the last call.
    pub(in crate::fix_market_data) fn take_changed(&mut self, mut visit: impl FnMut(u32)) {
        for number in self.changed.0.drain(..) {
            let Some(listed) = self.listed.get_mut(number) else { continue };
            listed.has_changed = false;
            self.status_changes += listed.status.count - listed.counted_status;
            listed.counted_status = listed.status.count;
            visit(number);
        }
    }

    /// Rises in [`Self::take_changed`] if the status of an instrument has changed.
    pub(in crate::fix_market_data) fn status_changes(&self) -> u64 {
        self.status_changes
    }
}
