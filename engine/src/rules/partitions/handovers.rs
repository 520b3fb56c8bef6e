//! Moves a closed instrument to another partition, with its positions and prices. Since rules 17.
//!
//! ```text
//! holder ─ LinkPosition for each, LinkHandover ─► partition 1 ─► new home
//! ```
//! Handovers are numbered, and the receiver applies one whole, and only if it is newer than its
//! last. So a new epoch can send each again, and no restore loses or doubles a position.
//! Next: `state/partitions/handovers.rs`.

use super::funds::wide;
use crate::log::output::Output;
use crate::rules::description::description;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::handovers::{Custody, Handover, PositionMove, holds};
use crate::state::risk::exposure::LOTS_MAX;
use crate::state::units::{Lots, Ticks};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Decimal8Null, Phase, PhaseReason};

impl Engine {
    /// Gives an instrument another home. Every partition applies this.
    pub(crate) fn on_instrument_move(
        &mut self,
        command: &j::InstrumentMove,
        sink: &mut Output<'_>,
    ) -> Result<(), AdminResult> {
        let instrument = self.known_instrument(command.instrument.get())?;
        if !(FIRST..=self.partitions.count).contains(&command.partition) {
            return Err(AdminResult::OutOfRange);
        }
        if self.partitions.homes[instrument.place()] == command.partition {
            return Ok(());
        }
        if self.instruments[instrument].phase != Phase::Closed
            || self.risk.has_open_orders(instrument.0)
        {
            return Err(AdminResult::InUse);
        }

        let was_here = !self.is_in_other_partition(instrument);
        self.custody_of(instrument);
        self.partitions.homes[instrument.place()] = command.partition;
        self.partitions.symbol_holders.clear();
        self.rebuild_symbol_holders();
        // Subscribers of this feed learn where the instrument has gone.
        if was_here && let Some(description) = description(self, instrument.place()) {
            self.publish_on_feed(instrument, &description, sink);
        }
        self.announce_instrument(instrument, sink);
        self.hand_over_if_due(instrument);
        Ok(())
    }

    fn custody_of(&mut self, instrument: InstrumentIndex) -> &mut Custody {
        let is_held = holds(self, instrument.place());
        let custodies = &mut self.partitions.handovers.custodies;
        custodies.entry(instrument).or_insert_with(|| Custody { is_held, ..Custody::default() })
    }

    /// After a restore, a repeated handover can arrive for an instrument that has moved on.
    pub(super) fn hand_over_all_that_are_due(&mut self) {
        for instrument in Vec::from_iter(self.partitions.handovers.custodies.keys().copied()) {
            self.hand_over_if_due(instrument);
        }
    }

    fn hand_over_if_due(&mut self, instrument: InstrumentIndex) {
        if !holds(self, instrument.place()) || !self.is_in_other_partition(instrument) {
            return;
        }
        let definition = &self.instruments[instrument];
        let price = |ticks: Ticks| Decimal8Null::new((ticks != 0).then(|| definition.price(ticks)));
        let end = j::LinkHandover {
            instrument: instrument.number().into(),
            number: self.partitions.handovers.custodies[&instrument]
                .number
                .saturating_add(1)
                .into(),
            last_price: price(definition.last),
            market_price: price(definition.market),
            reference_price: price(definition.reference),
            from_partition: self.partitions.number,
            to_partition: self.partitions.homes[instrument.place()],
            ..Message::ZERO
        };
        let removed = self.remove_positions(instrument);
        let accounts = self.risk.accounts();
        let positions = removed.into_iter().map(|(account, lots)| j::LinkPosition {
            instrument: end.instrument,
            number: end.number,
            firm: accounts.firm_of(account).number.into(),
            account: accounts.get(account).name,
            quantity: wide(self.instruments[instrument].amount(lots).mantissa()),
            from_partition: end.from_partition,
            to_partition: end.to_partition,
            ..Message::ZERO
        });
        let sent = Handover { positions: positions.collect(), end: Some(end) };
        self.send_handover(&sent);
        let custody = self.custody_of(instrument);
        custody.number = end.number.get();
        custody.is_held = false;
        custody.sent = sent;
    }

    /// Returns the accounts that had one, with its lots.
    fn remove_positions(&mut self, instrument: InstrumentIndex) -> Vec<(u32, i64)> {
        let accounts = 0..self.risk.accounts().count();
        let all = accounts.map(|account| (account, self.risk.position(account, instrument.0)));
        let open = Vec::from_iter(all.filter(|(_, lots)| *lots != 0));
        for (account, lots) in &open {
            self.move_position(PositionMove {
                account: *account,
                instrument: instrument.0,
                lots: -lots,
            });
        }
        open
    }

    /// Its owner's position in the venue stays the same, so no subscriber is notified.
    fn move_position(&mut self, change: PositionMove) {
        self.risk.add_to_position(change.account, change.instrument, Lots(change.lots));
        let (seq, changes) = &mut self.partitions.handovers.changes;
        if std::mem::replace(seq, self.seq) != self.seq {
            changes.clear();
        }
        changes.push(change);
    }

    fn send_handover(&mut self, handover: &Handover) {
        let Some(end) = &handover.end else { return };
        handover
            .positions
            .iter()
            .for_each(|position| self.send_towards(end.to_partition, position));
        self.send_towards(end.to_partition, end);
    }

    fn send_towards(&mut self, partition: u8, entry: &impl Message) {
        let peer = if self.partitions.number == FIRST { partition } else { FIRST };
        // A restored partition 1 may not know the receiver. The sender repeats in the next epoch.
        if self.partitions.link(peer).is_some() {
            self.queue_entry(peer, entry);
        }
    }

    /// A new epoch has dropped what was on its way, and a receiver may have lost what had arrived.
    pub(super) fn repeat_handovers(&mut self) {
        let mut sent = Vec::new();
        for custody in self.partitions.handovers.custodies.values_mut() {
            custody.arriving = Handover::default();
            sent.push(custody.sent.clone());
        }
        sent.iter().for_each(|handover| self.send_handover(handover));
    }

    pub(super) fn on_link_position(&mut self, position: &j::LinkPosition) {
        if position.to_partition != self.partitions.number {
            return self.pass_on(position.to_partition, position);
        }
        let Ok(instrument) = self.known_instrument(position.instrument.get()) else { return };
        let custody = self.custody_of(instrument);
        if position.number.get() > custody.number {
            custody.arriving.positions.push(*position);
        }
    }

    pub(super) fn on_link_handover(&mut self, end: &j::LinkHandover, sink: &mut Output<'_>) {
        if end.to_partition != self.partitions.number {
            return self.pass_on(end.to_partition, end);
        }
        let Ok(instrument) = self.known_instrument(end.instrument.get()) else { return };
        let custody = self.custody_of(instrument);
        let newest = custody.arriving.end.map_or(custody.number, |waiting| waiting.number.get());
        if end.number.get() > newest {
            custody.arriving.end = Some(*end);
            self.take_over(instrument, sink);
        }
    }

    fn pass_on(&mut self, partition: u8, entry: &impl Message) {
        if self.partitions.number == FIRST {
            self.send_towards(partition, entry);
        }
    }

    /// Follows the definition of an account, for which a handover may wait.
    pub(crate) fn continue_handovers(&mut self, sink: &mut Output<'_>) {
        let custodies = self.partitions.handovers.custodies.iter();
        let waiting = custodies.filter(|(_, custody)| custody.arriving.end.is_some());
        for instrument in Vec::from_iter(waiting.map(|(instrument, _)| *instrument)) {
            self.take_over(instrument, sink);
        }
    }

    /// Applies a complete handover, unless this partition lacks one of its accounts yet.
    fn take_over(&mut self, instrument: InstrumentIndex, sink: &mut Output<'_>) {
        let arriving = &self.partitions.handovers.custodies[&instrument].arriving;
        let Some(end) = arriving.end else { return };
        let definition = &self.instruments[instrument];
        let change_of = |position: &j::LinkPosition| {
            let account = self.risk.find_account(position.firm.get(), &position.account)?;
            let Lots(lots) = Lots::of_amount(position.quantity.into(), definition.lot_size)?;
            let change = PositionMove { account, instrument: instrument.0, lots };
            (i128::from(lots).abs() <= LOTS_MAX).then_some(change)
        };
        let own = arriving.positions.iter().filter(|position| {
            position.number == end.number && position.from_partition == end.from_partition
        });
        let Some(changes) = own.map(change_of).collect::<Option<Vec<_>>>() else { return };

        // A restored partition may still have the positions of an earlier stay.
        self.remove_positions(instrument);
        changes.into_iter().for_each(|change| self.move_position(change));
        let custody = self.custody_of(instrument);
        custody.number = end.number.get();
        custody.is_held = true;
        custody.sent = Handover::default();
        custody.arriving.end = None;
        custody.arriving.positions.retain(|position| position.number.get() > end.number.get());
        self.take_over_prices(instrument, &end, sink);
        if !self.is_in_other_partition(instrument) {
            self.request_phase(None, None, PhaseReason::Start, sink);
        }
    }

    fn take_over_prices(
        &mut self,
        instrument: InstrumentIndex,
        end: &j::LinkHandover,
        sink: &mut Output<'_>,
    ) {
        let definition = &mut self.instruments[instrument];
        let [last, market, reference] = [end.last_price, end.market_price, end.reference_price]
            .map(|price| {
                let ticks = price.get().and_then(|price| definition.ticks(price));
                ticks.filter(|ticks| (1..=definition.ticks_max).contains(ticks)).unwrap_or(0)
            });
        definition.last = last;
        definition.market = market;
        definition.reference = reference;
        definition.reference_set_after = self.trade_id;
        self.move_bands(instrument, sink);
        self.renew_auction_limits(instrument);
    }
}
