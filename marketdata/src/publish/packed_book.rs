//! The messages of one book on the snapshot channel. They are kept from cycle to cycle, and only
//! the price levels that have changed are encoded again.

use engine::Engine;
use engine::collections::hash::order_sum;
use engine::rules::description::{description, tick_bands};
use engine::state::book::public_levels::{PublicLevel, public_levels, visit_orders};
use prefetch_index::prefetch_index;
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::market_data as md;
use sbe_schemas::types::Decimal8;

/// Orders between two calls of the caller's pause: some microseconds of work.
const PAUSE_ORDERS: usize = 256;

/// Each part is a run of messages, and each message follows one byte with its length.
#[derive(Default)]
pub(super) struct PackedBook {
    head: Vec<u8>,
    levels: Vec<PackedLevel>,
    end: Vec<u8>,
    /// RptSeq and checksum of the book that `levels` has.
    version: Option<(u64, u64)>,
}

struct PackedLevel {
    level: PublicLevel,
    messages: Vec<u8>,
    checksum: u64,
}

/// The place of a book on the channel.
#[derive(Clone, Copy)]
pub(super) struct PlaceInCycle {
    pub(super) cycle: u32,
    pub(super) is_last: bool,
}

impl PackedBook {
    /// The parts in the order of sending; `None`: there are no more.
    pub(super) fn part(&self, index: usize) -> Option<&[u8]> {
        let Some(level) = index.checked_sub(1) else { return Some(&self.head) };
        if level == self.levels.len() {
            return Some(&self.end);
        }
        Some(&self.levels.get(level)?.messages)
    }

    /// Brings the messages up to date with an instrument (number minus 1). Returns the number of
    /// orders that were encoded.
    pub(super) fn update(
        &mut self,
        engine: &Engine,
        at: usize,
        place: PlaceInCycle,
        pause: &mut impl FnMut(),
    ) -> usize {
        let book = engine.book(at).expect("every instrument has a book");
        self.update_head(engine, at);
        let mut encoded = 0;
        let version = Some((book.rpt_seq, book.checksum));
        if self.version != version {
            self.version = version;
            encoded = self.update_levels(engine, at, pause);
            if self.checksum() != book.checksum {
                // A level has changed without a sign, as when an iceberg shows less.
                self.levels.clear();
                encoded += self.update_levels(engine, at, pause);
                assert_eq!(
                    self.checksum(),
                    book.checksum,
                    "the running checksum is that of the book"
                );
            }
        }
        let end = md::SnapshotEnd {
            instrument: (at as u32 + 1).into(),
            orders: book.orders.into(),
            rpt_seq: book.rpt_seq.into(),
            checksum: book.checksum.into(),
            cycle: place.cycle.into(),
            last_of_cycle: u8::from(place.is_last),
        };
        self.end.clear();
        append(&end, &mut self.end);
        encoded
    }

    fn update_head(&mut self, engine: &Engine, at: usize) {
        let definition = &engine.instruments()[at];
        let book = engine.book(at).expect("every instrument has a book");
        let instrument = at as u32 + 1;
        self.head.clear();
        let begin = md::SnapshotBegin {
            instrument: instrument.into(),
            orders: book.orders.into(),
            rpt_seq: book.rpt_seq.into(),
            sequence: (engine.feed_seq() - 1).into(),
            seq: engine.seq().into(),
            symbol: definition.symbol,
            tick_size: Decimal8::new(definition.tick_size),
            lot_size: Decimal8::new(definition.lot_size),
            quantity_max: Decimal8::new(definition.quantity_max),
            phase: definition.phase.into(),
            bands: definition.bands_told,
        };
        let md::SnapshotBegin { sequence, .. } = begin;
        if let Some(description) = description(engine, at) {
            for band in tick_bands(engine, at) {
                append(&md::TickBand { sequence, ..band }, &mut self.head);
            }
            append(&md::InstrumentDescription { sequence, ..description }, &mut self.head);
        }
        if let Some(recap) = engine.recap(at) {
            let instrument = begin.instrument;
            append(&md::SnapshotRecap { instrument, sequence, ..recap.0 }, &mut self.head);
        }
        append(&begin, &mut self.head);
    }

    fn update_levels(&mut self, engine: &Engine, at: usize, pause: &mut impl FnMut()) -> usize {
        // 1. Keep the levels that are unchanged, and the memory of the others.
        let room = Vec::with_capacity(self.levels.len());
        let mut earlier = std::mem::replace(&mut self.levels, room).into_iter().peekable();
        let mut changed = Vec::new();
        let mut positions = Vec::new();
        for level in public_levels(engine, at) {
            while earlier.next_if(|old| old.level.sort_key() < level.sort_key()).is_some() {}
            let packed = match earlier.next_if(|old| old.level.sort_key() == level.sort_key()) {
                Some(old) if old.level == level => old,
                old => {
                    let mut messages = old.map_or_else(Vec::new, |old| old.messages);
                    messages.shrink_to(2 * messages.len());
                    messages.clear();
                    prefetch_index(&messages, 0);
                    changed.push(level);
                    positions.push(self.levels.len());
                    PackedLevel { level, messages, checksum: 0 }
                }
            };
            self.levels.push(packed);
            if self.levels.len().is_multiple_of(PAUSE_ORDERS) {
                pause();
            }
        }

        // 2. Encode the orders of the changed levels.
        let definition = &engine.instruments()[at];
        let mut encoded = 0_usize;
        visit_orders(engine, &changed, |index, order, shown| {
            let packed = &mut self.levels[positions[index]];
            let price = definition.price(order.ticks);
            let qty = definition.qty(shown);
            let sum = order_sum(order.id.0, order.side.code(), price, qty, order.priority);
            packed.checksum = packed.checksum.wrapping_add(sum);
            let message = md::SnapshotOrder {
                instrument: (at as u32 + 1).into(),
                side: order.side.into(),
                order_id: order.id.0.into(),
                price: Decimal8::new(price),
                qty: Decimal8::new(qty),
                priority: order.priority.into(),
            };
            append(&message, &mut packed.messages);
            encoded += 1;
            if encoded.is_multiple_of(PAUSE_ORDERS) {
                pause();
            }
        });
        encoded
    }

    fn checksum(&self) -> u64 {
        self.levels.iter().fold(0, |sum, level| sum.wrapping_add(level.checksum))
    }
}

#[inline]
fn append<M: Message>(message: &M, part: &mut Vec<u8>) {
    let length = size_of::<MessageHeader>() + usize::from(M::BLOCK_LENGTH);
    let start = part.len();
    part.resize(start + 1 + length, 0);
    part[start] = u8::try_from(length).expect("snapshot messages are short");
    message.encode(&mut part[start + 1..]).expect("the message has this length");
}
