//! Applies the subscriber's events to the instruments. Next: `instrument.rs`.

use super::changed::ChangedInstruments;
use super::{AuctionOutcome, Level, Listed, PublishedTrade};
use marketdata::internal::{InstrumentMap, Listener};
use marketdata::{AuctionReader, BookMessage, FeedEvent};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;

/// The listener for one packet of a partition.
pub(super) struct Updater<'a> {
    pub(super) listed: &'a mut InstrumentMap<Listed>,
    pub(super) changed: &'a mut ChangedInstruments,
    pub(super) partition: u8,
    pub(super) auctions: &'a mut AuctionReader,
    /// Of the current batch.
    pub(super) time: u64,
    /// Of the order whose change comes next.
    pub(super) level: Level,
    pub(super) has_rebuilds: bool,
}

impl Listener for Updater<'_> {
    fn on_event(&mut self, event: FeedEvent<'_>) {
        self.has_rebuilds |= needs_rebuild(&event);
        self.auctions.on_event(&event);
        on_event(self, &event);
    }

    fn on_level(&mut self, level: marketdata::Level) {
        self.level = Level::of(level);
    }

    fn prefetch(&self, instrument: u32) {
        if let Some(listed) = self.listed.get(instrument) {
            listed.prefetch();
        }
    }
}

fn on_event(updater: &mut Updater<'_>, event: &FeedEvent<'_>) {
    let partition = updater.partition;
    let Updater { listed, changed, auctions, time, level, .. } = updater;
    match event {
        FeedEvent::Message { time: of_batch, bytes, .. } => {
            *time = *of_batch;
            if let Ok((body, ..)) = md::OrderExecute::decode(bytes)
                && let Some(listed) = changed.edit(listed, body.instrument.get())
            {
                let trade_id = body.trade_id.get();
                let price = body.price.get();
                let qty = body.qty.get();
                listed
                    .on_trade(body.seq.get(), PublishedTrade { trade_id, price, qty, time: *time });
            }
        }
        FeedEvent::Defined { definition } => on_definition(listed, changed, partition, definition),
        FeedEvent::Phase { status } => {
            if let Some(listed) = changed.edit(listed, status.instrument.get()) {
                listed.seq = status.seq.get();
                listed.on_phase(status.phase, status.reason.known());
            }
        }
        FeedEvent::Changed { instrument, message: BookMessage::Clear(body), .. } => {
            if let Some(listed) = changed.edit(listed, *instrument) {
                listed.seq = body.seq.get();
                listed.rebuild = true;
            }
        }
        FeedEvent::Changed { instrument, message, before } => {
            let live = changed.edit(listed, *instrument).filter(|listed| !listed.rebuild);
            if let Some(listed) = live {
                listed.on_change(message, *before, *level);
            }
        }
        FeedEvent::Trade { trade: body } => {
            if let Some(listed) = changed.edit(listed, body.instrument.get()) {
                let trade_id = body.trade_id.get();
                let price = body.price.get();
                let qty = body.qty.get();
                listed
                    .on_trade(body.seq.get(), PublishedTrade { trade_id, price, qty, time: *time });
            }
        }
        FeedEvent::Bust { bust: body } => {
            if let Some(listed) = changed.edit(listed, body.instrument.get()) {
                let trade_id = body.trade_id.get();
                let price = body.price.get();
                let qty = body.qty.get();
                listed
                    .on_bust(body.seq.get(), PublishedTrade { trade_id, price, qty, time: *time });
            }
        }
        FeedEvent::Indicative { indicative: body } => {
            let reported = AuctionOutcome {
                is_result: false,
                is_closing: false,
                price: body.price.get(),
                qty: body.qty.get(),
                imbalance_side: body.imbalance_side,
                imbalance_qty: body.imbalance_qty.get(),
                exact: auctions.indicative(body),
                time: *time,
            };
            if let Some(listed) = changed.edit(listed, body.instrument.get()) {
                listed.on_auction(body.seq.get(), reported);
            }
        }
        FeedEvent::AuctionResult { result: body } => {
            let reported = AuctionOutcome {
                is_result: true,
                is_closing: false,
                price: body.price.get(),
                qty: body.qty.get(),
                imbalance_side: 0,
                imbalance_qty: 0,
                exact: auctions.result(body),
                time: *time,
            };
            if let Some(listed) = changed.edit(listed, body.instrument.get()) {
                listed.on_auction(body.seq.get(), reported);
            }
        }
        FeedEvent::State { instrument, .. } | FeedEvent::Snapshot { instrument, .. }
            if needs_rebuild(event) =>
        {
            if let Some(listed) = changed.edit(listed, *instrument) {
                listed.rebuild = true;
            }
        }
        FeedEvent::Reset { .. } => {
            // The venue started a new log: no subscription may continue from the old books.
            listed
                .values_mut()
                .filter(|listed| listed.source == partition)
                .for_each(Listed::discard_changes);
        }
        _ => {}
    }
}

fn on_definition(
    listed: &mut InstrumentMap<Listed>,
    changed: &mut ChangedInstruments,
    partition: u8,
    definition: &md::InstrumentDefinition,
) {
    let number = definition.instrument.get();
    match changed.edit(listed, number) {
        Some(listed) => {
            // Clients keep their books by symbol.
            listed.rebuild |= listed.definition.symbol != definition.symbol;
            listed.definition = *definition;
            // The instrument has moved, and its trade ids and sequences continue elsewhere.
            if std::mem::replace(&mut listed.source, partition) != partition {
                listed.newest_trade_id = 0;
                listed.seq = 0;
                listed.rebuild = true;
            }
            if listed.status.phase != definition.phase.known() {
                listed.on_phase(definition.phase, None);
            }
        }
        None => {
            listed.get_or_insert_with(number, || Listed::new(partition, definition));
        }
    }
}

/// Whether the subscriptions of an instrument must start again after this event.
fn needs_rebuild(event: &FeedEvent<'_>) -> bool {
    use marketdata::SnapshotUse;
    match event {
        FeedEvent::State { .. }
        | FeedEvent::Reset { .. }
        | FeedEvent::Defined { .. }
        | FeedEvent::Changed { message: BookMessage::Clear(_), .. } => true,
        FeedEvent::Snapshot { used, .. } => {
            matches!(used, SnapshotUse::Adopted | SnapshotUse::Differs)
        }
        _ => false,
    }
}
