//! Brings what the messages of a packet will change into the cache, before they are applied.
//!
//! With many books, each step from instrument to order is a cache miss. A short loop over one step
//! of all messages lets those misses overlap. Looking ahead changes nothing.

use super::listener::Listener;
use crate::book::BookMessage;
use crate::instrument::Instrument;
use crate::instrument_map::InstrumentMap;
use crate::packet::Packet;

/// So few books stay in the cache.
const CACHED_INSTRUMENTS_MAX: usize = 16;
/// More than fit in a packet.
const MESSAGES_MAX: usize = 40;

pub(super) fn look_ahead(
    instruments: &InstrumentMap<Instrument>,
    packet: &Packet<'_>,
    listener: &impl Listener,
) {
    if instruments.len() <= CACHED_INSTRUMENTS_MAX || packet.header.message_count.get() < 2 {
        return;
    }
    let mut added = Targets::default();
    let mut changed = Targets::default();
    for message in packet.messages().filter_map(BookMessage::decode) {
        let Some(instrument) = instruments.get(message.instrument()) else { continue };
        instrument.prefetch();
        listener.prefetch(message.instrument());
        match message {
            BookMessage::Add(m) => added.push(instrument, m.order_id.get()),
            BookMessage::Reduce(m) => changed.push(instrument, m.order_id.get()),
            BookMessage::Delete(m) => changed.push(instrument, m.order_id.get()),
            BookMessage::Execute(m) => changed.push(instrument, m.order_id.get()),
            BookMessage::Clear(_) | BookMessage::Checksum(_) => {}
        }
    }
    for target in added.iter().chain(changed.iter()) {
        target.instrument.book().store().prefetch();
    }
    for target in added.iter() {
        target.instrument.book().store().load_insertion(target.order_id);
    }
    for target in added.iter().chain(changed.iter()) {
        target.instrument.book().store().load_ladders();
    }
    let mut slots = [None; MESSAGES_MAX];
    for (slot, target) in slots.iter_mut().zip(changed.iter()) {
        *slot = target.instrument.book().store().probable_slot(target.order_id);
    }
    for (slot, target) in slots.iter().zip(changed.iter()) {
        slot.inspect(|slot| target.instrument.book().store().load_order(*slot));
    }
    for (slot, target) in slots.iter().zip(changed.iter()) {
        slot.inspect(|slot| target.instrument.book().store().load_neighbours(*slot));
    }
}

/// Prefetches the cache line in which `value` begins.
#[inline(always)]
pub fn prefetch<T>(value: &T) {
    prefetch_index::prefetch_index(std::slice::from_ref(value), 0);
}

#[derive(Clone, Copy)]
struct Target<'a> {
    instrument: &'a Instrument,
    order_id: u64,
}

struct Targets<'a> {
    targets: [Option<Target<'a>>; MESSAGES_MAX],
    count: usize,
}

impl Default for Targets<'_> {
    fn default() -> Self {
        Self { targets: [None; _], count: 0 }
    }
}

impl<'a> Targets<'a> {
    fn push(&mut self, instrument: &'a Instrument, order_id: u64) {
        if let Some(place) = self.targets.get_mut(self.count) {
            *place = Some(Target { instrument, order_id });
            self.count += 1;
        }
    }

    fn iter(&self) -> impl Iterator<Item = Target<'a>> {
        self.targets.iter().map_while(|target| *target)
    }
}
