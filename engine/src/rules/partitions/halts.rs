//! Copies the operator's halt of an instrument to every partition. Since rules 18.
//!
//! So the halt is there before the instrument when that moves, and a restored partition gets it
//! back. After a restore, an instrument is halted if any partition says so.
//! Next: `rules/market/halts.rs`.

use super::sessions::boolean;
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::partitions::handovers::holds;
use crate::state::partitions::incarnation::rules_of_link;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, PhaseReason};

impl Engine {
    /// Sets or lifts the halt of an instrument. Every peer but `informant` learns of a change.
    pub(crate) fn share_halt(
        &mut self,
        instrument: InstrumentIndex,
        is_halted: bool,
        informant: Option<u8>,
    ) {
        let facts = &mut self.admin.trading.instruments[instrument.place()];
        if std::mem::replace(&mut facts.is_halted, is_halted) == is_halted {
            return;
        }
        for link_index in 0..self.partitions.links.len() {
            let peer = self.partitions.links[link_index].peer;
            if Some(peer) != informant {
                self.send_halt(peer, instrument);
            }
        }
    }

    pub(super) fn on_link_halt(&mut self, sender: u8, halt: &j::LinkHalt, sink: &mut Output<'_>) {
        let Ok(instrument) = self.known_instrument(halt.instrument.get()) else { return };
        let is_halted = halt.is_halted == Boolean::True.into();
        let is_held = holds(self, instrument.place());
        // Only its own operator lifts the halt in the partition that trades the instrument.
        if is_halted == self.has_own_halt(instrument) || is_held && !is_halted {
            return;
        }
        self.share_halt(instrument, is_halted, Some(sender));
        if is_held {
            self.request_phase(Some(instrument), None, PhaseReason::Start, sink);
        }
    }

    /// Sends a peer the halts from this index on: all after an upgrade or a restore, and otherwise
    /// those of instruments that it did not know.
    pub(super) fn restate_halts(&mut self, peer: u8, first: u32) {
        for instrument in (first..self.instruments.len() as u32).map(InstrumentIndex) {
            if self.has_own_halt(instrument) {
                self.send_halt(peer, instrument);
            }
        }
    }

    /// Begins rules 18. Until then, an instrument that moved left its halt behind.
    pub(crate) fn adopt_shared_halts(&mut self) {
        for instrument in (0..self.instruments.len() as u32).map(InstrumentIndex) {
            if self.is_in_other_partition(instrument) {
                self.admin.trading.instruments[instrument.place()].is_halted = false;
            }
        }
        for link_index in 0..self.partitions.links.len() {
            self.restate_halts(self.partitions.links[link_index].peer, 0);
        }
    }

    fn has_own_halt(&self, instrument: InstrumentIndex) -> bool {
        self.admin.phase_facts(Some(instrument.place())).is_halted
    }

    fn send_halt(&mut self, peer: u8, instrument: InstrumentIndex) {
        if rules_of_link(self, peer).shares_halts() {
            let halt = j::LinkHalt {
                instrument: instrument.number().into(),
                is_halted: boolean(self.has_own_halt(instrument)),
                ..Message::ZERO
            };
            self.queue_entry(peer, &halt);
        }
    }
}
