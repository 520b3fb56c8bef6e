//! Sends an instrument's last trade and auction results ahead of its handover. Since rules 18.
//!
//! The snapshot channel of the new partition then shows what the old one did.

use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::handovers::holds;
use crate::state::partitions::incarnation::rules_of_link;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;

impl Engine {
    pub(super) fn send_recap(&mut self, instrument: InstrumentIndex, to_partition: u8) {
        let recap = self.complete_recap(instrument).0;
        self.forward_recap(&j::LinkRecap {
            instrument: instrument.number().into(),
            to_partition,
            trade_id: recap.trade_id,
            trade_price: recap.trade_price,
            trade_qty: recap.trade_qty,
            trade_time: recap.trade_time,
            opening: recap.opening,
            closing: recap.closing,
            ..Message::ZERO
        });
    }

    pub(super) fn on_link_recap(&mut self, entry: &j::LinkRecap) {
        if entry.to_partition != self.partitions.number {
            if self.partitions.number == FIRST {
                self.forward_recap(entry);
            }
            return;
        }
        let Ok(instrument) = self.known_instrument(entry.instrument.get()) else { return };
        // A restored partition repeats the handover of an instrument that has traded here since.
        if holds(self, instrument.place()) {
            return;
        }
        let recap = &mut self.complete_recap(instrument).0;
        recap.trade_id = entry.trade_id;
        recap.trade_price = entry.trade_price;
        recap.trade_qty = entry.trade_qty;
        recap.trade_time = entry.trade_time;
        recap.opening = entry.opening;
        recap.closing = entry.closing;
    }

    fn forward_recap(&mut self, entry: &j::LinkRecap) {
        let peer = self.next_hop_to(entry.to_partition);
        if rules_of_link(self, peer).moves_history() {
            self.queue_entry(peer, entry);
        }
    }
}
