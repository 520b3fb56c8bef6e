//! Finds the partition of an order whose symbol has passed to an instrument of another partition.
//!
//! A FIX client may still name the order by that symbol. Partition 1 knows only its own orders, so
//! if several partitions remain, each gets the request as a part of a gather.

use super::part_outcome::Signal;
use super::routing::Destination;
use crate::log::output::Output;
use crate::rules::orders::entry::Target;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::partitions::FIRST;
use crate::state::partitions::gather::GATHERED_BYTES_MAX;
use crate::state::partitions::incarnation::rules_of_peer;
use sbe_schemas::journal as j;
use std::collections::BTreeMap;

impl Engine {
    /// Notes a rename. Gateways resolve a former symbol to its last holder, so the new symbol
    /// stands for the earlier holders too.
    pub(crate) fn add_symbol_holder(&mut self, former: &j::FormerSymbol, renamed_to: [u8; 16]) {
        let partitions = &mut *self.partitions;
        let home = partitions.homes.get(former.instrument.get() as usize - 1).copied();
        let holders = partitions.symbol_holders.entry(former.symbol).or_default();
        holders.add(home.unwrap_or(FIRST));
        let holders = *holders;
        partitions.symbol_holders.entry(renamed_to).or_default().add_all(holders);
    }

    /// Repeats [`Self::add_symbol_holder`] for the renames in a snapshot.
    pub(crate) fn rebuild_symbol_holders(&mut self) {
        let mut later_symbols = BTreeMap::new();
        let mut renames = Vec::new();
        for former in self.former_symbols.iter().rev() {
            let instrument = InstrumentIndex(former.instrument.get() - 1);
            let later = later_symbols.insert(instrument, former.symbol);
            renames.push((*former, later.unwrap_or(self.instruments[instrument].symbol)));
        }
        for (former, renamed_to) in renames.into_iter().rev() {
            self.add_symbol_holder(&former, renamed_to);
        }
    }

    /// `None`: the request names no order, or its symbol has only been in its present partition.
    pub(super) fn destination_by_former_symbol(
        &self,
        session: SessionIndex,
        command: Inbound<'_>,
    ) -> Option<Destination> {
        if self.is_binary(session) || !self.rules.routes_doubtful_requests() {
            return None;
        }
        let cl_ord_id = command.subject().order?.cl_ord_id;
        let named = self.named_instruments(command).next()?;
        let mut holders = *self.partitions.symbol_holders.get(&self.instruments[named].symbol)?;
        holders.add(self.partitions.homes[named.place()]);
        if holders.only().is_some() {
            return None;
        }
        if holders.has(FIRST) {
            match self.find_target_order(session, 0, &cl_ord_id) {
                Target::Open(_) => return Some(Destination::One(FIRST)),
                Target::Unknown if !self.backlog.requests.has_any_of(session) => {
                    holders.remove(FIRST)
                }
                // The order may be queued here, or another partition may have reused its ClOrdID.
                Target::Unknown | Target::Finished(_) => {}
            }
        }
        if let Some(holder) = holders.only() {
            return Some(Destination::One(holder));
        }
        let mut peers = (FIRST + 1..=self.partitions.count).filter(|peer| holders.has(*peer));
        let can_gather = peers.all(|peer| rules_of_peer(self, peer).routes_doubtful_requests())
            && command.bytes.len() <= GATHERED_BYTES_MAX;
        can_gather.then_some(Destination::Each(holders))
    }

    /// Ends the part of a cancel or replace that has succeeded. Its report is no response of the
    /// part.
    #[inline]
    pub(crate) fn confirm_amendment_part(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        if self.is_in_gather_part(session) {
            self.signal_gather(session, Signal::Amended, sink);
        }
    }
}
