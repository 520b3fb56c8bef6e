//! Moves a closed instrument to another partition, with its positions and prices. Since rules 17.
//!
//! ```text
//! holder ─ for each part: LinkPosition for each account, LinkHandover ─► partition 1 ─► new home
//! ```
//! A position is the sum of *parts*: what each partition has added while it held the instrument. A
//! part stays in the log that has its trades. A new epoch drops the copies, and each partition sends
//! its own part again, so a restore undoes a position together with its trades. A partition that
//! has given the instrument away passes parts on to its successor.
//! Next: `state/partitions/handovers.rs`.

use super::funds::{mantissa, wide};
use super::sessions::boolean;
use crate::log::output::Output;
use crate::rules::description::description;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::handovers::{Custody, Part, PositionMove, Quantities, holds};
use crate::state::risk::exposure::LOTS_MAX;
use crate::state::units::{Lots, Ticks};
use sbe_schemas::header::Message;
use sbe_schemas::types::{AdminResult, Boolean, Decimal8Null, Phase, PhaseReason};
use sbe_schemas::{Amount, journal as j};

/// For a day after an instrument's arrival, an unknown resend for it is rejected.
const RESEND_DOUBT_NS: u64 = 24 * 3600 * 1_000_000_000;

/// The corrections that the positions in an instrument (number minus 1) wait for, by index of the
/// account. The list is empty unless one of them does not fit the lot.
///
/// A restore can undo trades from before the lot was raised. The positions are then wrong by these
/// quantities until the operator sets a lot that divides them.
pub fn unfit_positions(engine: &Engine, instrument: usize) -> Vec<(u32, Amount)> {
    let instrument = InstrumentIndex(instrument as u32);
    let custody = engine.partitions.handovers.custodies.get(&instrument);
    if !custody.is_some_and(|custody| custody.has_unapplied_parts) {
        return Vec::new();
    }
    // A handover that waits for an account continues by itself.
    let Some((_, differences)) = engine.unapplied_parts(instrument) else { return Vec::new() };
    let amount = |(account, quantity)| (account, Amount::from_mantissa(quantity));
    differences.into_iter().map(amount).collect()
}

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

    /// Whether the original of a resend may have run in the partition from which its instrument has
    /// come.
    pub(crate) fn may_precede_move(&self, command: Inbound<'_>) -> bool {
        let custodies = &self.partitions.handovers.custodies;
        let is_recent = |custody: &Custody| {
            !custody.is_held
                || custody.arrival != 0
                    && self.now.saturating_sub(custody.arrival) < RESEND_DOUBT_NS
        };
        let is_new_here = |instrument| {
            !self.is_in_other_partition(instrument)
                && custodies.get(&instrument).is_some_and(is_recent)
        };
        self.rules.moves_history() && self.named_instruments(command).any(is_new_here)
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
        if self.rules.moves_history() {
            self.send_recap(instrument, end.to_partition);
        }
        let own = Part { positions: self.take_own_part(instrument, &end), end };
        let custody = self.custody_of(instrument);
        custody.number = end.number.get();
        custody.is_held = false;
        custody.parts.insert(end.from_partition, own);

        // Its own part gives the custody, so it comes last.
        let mut parts = Vec::from_iter(custody.parts.values().cloned());
        parts.sort_by_key(|part| part.end.from_partition == end.from_partition);
        parts.iter().for_each(|part| self.send_part(part, end.to_partition));
    }

    /// Removes all positions, and returns what this partition has added to them in all its stays.
    fn take_own_part(
        &mut self,
        instrument: InstrumentIndex,
        end: &j::LinkHandover,
    ) -> Vec<j::LinkPosition> {
        let included = std::mem::take(&mut self.custody_of(instrument).included);
        let earlier =
            self.partitions.handovers.custodies[&instrument].parts.get(&end.from_partition);
        let mut own = self.sum_of(earlier).expect("this partition has named these accounts");
        subtract(&mut own, &included);
        for account in 0..self.risk.accounts().count() {
            let lots = self.risk.position(account, instrument.0);
            if lots != 0 {
                let quantity = self.instruments[instrument].amount(lots).mantissa();
                *own.entry(account).or_default() += quantity;
                self.move_position(PositionMove { account, instrument: instrument.0, lots: -lots });
            }
        }
        own.retain(|_, quantity| *quantity != 0);

        let accounts = self.risk.accounts();
        let positions = own.into_iter().map(|(account, quantity)| j::LinkPosition {
            instrument: end.instrument,
            number: end.number,
            firm: accounts.firm_of(account).number.into(),
            account: accounts.get(account).name,
            quantity: wide(quantity),
            from_partition: end.from_partition,
            ..Message::ZERO
        });
        positions.collect()
    }

    /// `None`: this partition lacks one of the accounts.
    fn sum_of<'a>(&self, parts: impl IntoIterator<Item = &'a Part>) -> Option<Quantities> {
        let mut sums = Quantities::new();
        for position in parts.into_iter().flat_map(|part| &part.positions) {
            let account = self.risk.find_account(position.firm.get(), &position.account)?;
            *sums.entry(account).or_default() += mantissa(position.quantity);
        }
        Some(sums)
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

    fn send_part(&mut self, part: &Part, to_partition: u8) {
        for position in &part.positions {
            self.send_towards(to_partition, &j::LinkPosition { to_partition, ..*position });
        }
        let is_relayed = boolean(part.end.from_partition != self.partitions.number);
        self.send_towards(to_partition, &j::LinkHandover { to_partition, is_relayed, ..part.end });
    }

    pub(super) fn next_hop_to(&self, partition: u8) -> u8 {
        if self.partitions.number == FIRST { partition } else { FIRST }
    }

    fn send_towards(&mut self, partition: u8, entry: &impl Message) {
        let peer = self.next_hop_to(partition);
        // A restored partition 1 may not know the receiver. The sender repeats in the next epoch.
        if self.partitions.link(peer).is_some() {
            self.queue_entry(peer, entry);
        }
    }

    /// Begins a new epoch: any other partition may have lost trades, or a handover.
    pub(super) fn restate_parts(&mut self, sink: &mut Output<'_>) {
        let own = self.partitions.number;
        for instrument in Vec::from_iter(self.partitions.handovers.custodies.keys().copied()) {
            let custody = self.custody_of(instrument);
            custody.parts.retain(|partition, _| *partition == own);
            custody.arriving.clear();
            custody.offer = None;
            if !custody.is_held
                && let Some(part) = custody.parts.get(&own).cloned()
            {
                self.send_part(&part, part.end.to_partition);
            }
            self.apply_parts(instrument, sink);
        }
    }

    pub(super) fn on_link_position(&mut self, position: &j::LinkPosition) {
        if position.to_partition != self.partitions.number {
            return self.pass_on(position.to_partition, position);
        }
        let Ok(instrument) = self.known_instrument(position.instrument.get()) else { return };
        self.custody_of(instrument).arriving.push(*position);
    }

    pub(super) fn on_link_handover(&mut self, end: &j::LinkHandover, sink: &mut Output<'_>) {
        let own = self.partitions.number;
        if end.to_partition != own {
            return self.pass_on(end.to_partition, end);
        }
        let Ok(instrument) = self.known_instrument(end.instrument.get()) else { return };
        let custody = self.custody_of(instrument);
        let part = Part { positions: take_positions(&mut custody.arriving, end), end: *end };
        if end.from_partition == own {
            return;
        }

        let newest = custody.offer.map_or(custody.number, |offer| offer.number.get());
        if end.is_relayed == Boolean::False.into() && end.number.get() > newest {
            custody.offer = Some(*end);
        }
        let known = custody.parts.get(&end.from_partition);
        if known.is_none_or(|known| known.end.number.get() < end.number.get()) {
            custody.parts.insert(end.from_partition, part.clone());
            let successor = custody.parts.get(&own).map(|given| given.end.to_partition);
            if let Some(successor) = successor
                && !custody.is_held
                && custody.offer.is_none()
            {
                self.send_part(&part, successor);
            }
        }
        self.apply_parts(instrument, sink);
    }

    fn pass_on(&mut self, partition: u8, entry: &impl Message) {
        if self.partitions.number == FIRST {
            self.send_towards(partition, entry);
        }
    }

    /// Follows the definition of an account or a change of lot, for which a handover may wait.
    pub(crate) fn continue_handovers(&mut self, sink: &mut Output<'_>) {
        let custodies = self.partitions.handovers.custodies.iter();
        let waiting = custodies.filter(|(_, custody)| custody.has_unapplied_parts);
        for instrument in Vec::from_iter(waiting.map(|(instrument, _)| *instrument)) {
            self.apply_parts(instrument, sink);
        }
    }

    /// If this partition holds the instrument or is offered it, makes its positions include all parts.
    fn apply_parts(&mut self, instrument: InstrumentIndex, sink: &mut Output<'_>) {
        let custody = self.custody_of(instrument);
        custody.has_unapplied_parts = custody.is_held || custody.offer.is_some();
        if !custody.has_unapplied_parts {
            return;
        }
        let Some((sums, differences)) = self.unapplied_parts(instrument) else { return };
        // `unfit_positions` tells the operator.
        let Some(changes) = self.in_lots(instrument, &differences) else { return };

        changes.into_iter().for_each(|change| self.move_position(change));
        let custody = self.custody_of(instrument);
        custody.included = sums;
        custody.has_unapplied_parts = false;
        let Some(offer) = custody.offer.take() else { return };
        custody.number = offer.number.get();
        custody.is_held = true;
        if self.rules.moves_history() {
            self.custody_of(instrument).arrival = self.now;
        }
        self.take_over_prices(instrument, &offer, sink);
        if !self.is_in_other_partition(instrument) {
            self.request_phase(None, None, PhaseReason::Start, sink);
        }
    }

    /// The sums of all parts, and what the positions lack of them. `None`: an account is unknown.
    fn unapplied_parts(&self, instrument: InstrumentIndex) -> Option<(Quantities, Quantities)> {
        let custody = &self.partitions.handovers.custodies[&instrument];
        let sums = self.sum_of(custody.parts.values())?;
        let mut differences = sums.clone();
        subtract(&mut differences, &custody.included);
        differences.retain(|_, quantity| *quantity != 0);
        Some((sums, differences))
    }

    /// `None`: one of the quantities is no whole number of lots, or too many.
    fn in_lots(
        &self,
        instrument: InstrumentIndex,
        quantities: &Quantities,
    ) -> Option<Vec<PositionMove>> {
        let lot_size = self.instruments[instrument].lot_size;
        let change_of = |(account, quantity): (&u32, &i128)| {
            let Lots(lots) = Lots::of_amount(Amount::from_mantissa(*quantity), lot_size)?;
            let change = PositionMove { account: *account, instrument: instrument.0, lots };
            (i128::from(lots).abs() <= LOTS_MAX).then_some(change)
        };
        quantities.iter().map(change_of).collect()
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

fn subtract(quantities: &mut Quantities, other: &Quantities) {
    for (account, quantity) in other {
        *quantities.entry(*account).or_default() -= quantity;
    }
}

/// Removes the positions that belong to this end. Two partitions may relay one part at a time.
fn take_positions(
    arriving: &mut Vec<j::LinkPosition>,
    end: &j::LinkHandover,
) -> Vec<j::LinkPosition> {
    let belongs = |position: &mut j::LinkPosition| {
        position.number == end.number && position.from_partition == end.from_partition
    };
    let key = |position: &j::LinkPosition| (position.firm.get(), position.account);
    let mut positions = Vec::from_iter(arriving.extract_if(.., belongs));
    positions.sort_by_key(key);
    positions.dedup_by_key(|position| key(position));
    positions
}
