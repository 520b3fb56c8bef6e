//! Gives each reader of a feed its own copy of the events that it wants. Next: `queue.rs`.

use super::events::{MarketEvent, TimedEvent};
use super::queue::Queue;
use crate::Error;
use marketdata::Subscriber;
use sbe_schemas::header::fill_text;
use sbe_schemas::units::NS_PER_S;
use std::collections::{BTreeMap, BTreeSet};

/// The limit of the main reader in a program that seems to read only through others.
const UNUSED_EVENTS_MAX: usize = 1 << 16;

/// A trade waits at most this long for the snapshot that defines its instrument.
const HOLD_NS_MAX: u64 = 30 * NS_PER_S;

type Symbol = [u8; 16];

/// What a reader gets, besides the events that concern the whole feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Interest {
    /// Every event.
    Events,
    /// One `Book` for each instrument whose book, phase or definition has changed since its last.
    Books,
    /// `Trade` and `Bust`.
    Trades,
}

/// Names a reader of a feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReaderId(pub u64);

impl ReaderId {
    /// The reader of [`Feed::poll`](crate::Feed::poll). It gets every event.
    pub const MAIN: Self = Self(0);
}

pub(super) struct Readers {
    queues: BTreeMap<ReaderId, Queue>,
    of_all_symbols: Vec<ReaderId>,
    by_symbol: BTreeMap<Symbol, BTreeSet<ReaderId>>,
    /// By number, because the subscriber forgets an instrument that moves to another partition.
    symbols: BTreeMap<u32, Symbol>,
    /// Trades and busts without a symbol, by instrument. `None`: no snapshot can define one.
    held: Option<BTreeMap<u32, Held>>,
    last_id: u64,
    events_max: usize,
}

struct Held {
    until_ns: u64,
    events: Vec<TimedEvent>,
}

impl Readers {
    pub(super) fn new(events_max: usize, expects_snapshots: bool) -> Self {
        let mut main = Queue::new(Interest::Events, events_max);
        main.reserve();
        Self {
            queues: BTreeMap::from([(ReaderId::MAIN, main)]),
            of_all_symbols: vec![ReaderId::MAIN],
            by_symbol: BTreeMap::new(),
            symbols: BTreeMap::new(),
            held: expects_snapshots.then(BTreeMap::new),
            last_id: 0,
            events_max,
        }
    }

    pub(super) fn open(&mut self, interest: Interest, symbols: &[&str]) -> ReaderId {
        self.last_id += 1;
        let id = ReaderId(self.last_id);
        self.queues.insert(id, Queue::new(interest, self.events_max));
        if symbols.is_empty() {
            self.of_all_symbols.push(id);
        }
        // A symbol that is too long is like any other that the venue never defines.
        for symbol in symbols.iter().filter_map(|symbol| fill_text(symbol.as_bytes())) {
            self.by_symbol.entry(symbol).or_default().insert(id);
        }
        self.queues.get_mut(&ReaderId::MAIN).expect("it stays open").events_max = UNUSED_EVENTS_MAX;
        id
    }

    pub(super) fn close(&mut self, id: ReaderId) -> Result<(), Error> {
        if id == ReaderId::MAIN || self.queues.remove(&id).is_none() {
            return Err(unknown_reader());
        }
        self.of_all_symbols.retain(|other| *other != id);
        self.by_symbol.retain(|_, readers| {
            readers.remove(&id);
            !readers.is_empty()
        });
        Ok(())
    }

    /// The queue of a reader that is being read.
    pub(super) fn use_queue(&mut self, id: ReaderId) -> Result<&mut Queue, Error> {
        let queue = self.queues.get_mut(&id).ok_or_else(unknown_reader)?;
        queue.events_max = self.events_max;
        Ok(queue)
    }

    pub(super) fn next_with_event(&self, from: ReaderId) -> Option<ReaderId> {
        self.queues.range(from..).find(|(_, queue)| !queue.is_empty()).map(|(id, _)| *id)
    }

    /// The main reader does not count in a program that reads only through others.
    pub(super) fn has_awaited_event(&self) -> bool {
        let is_main_used =
            self.queues.len() == 1 || self.queues[&ReaderId::MAIN].events_max == self.events_max;
        self.next_with_event(ReaderId(u64::from(!is_main_used))).is_some()
    }

    pub(super) fn symbol(&self, instrument: u32) -> Option<&Symbol> {
        self.symbols.get(&instrument)
    }

    pub(super) fn distribute(&mut self, timed: TimedEvent, subscriber: &Subscriber, now_ns: u64) {
        if timed.event == MarketEvent::Reset {
            self.release_held(now_ns, |_, _| true);
            self.symbols.clear();
        }
        let Some(instrument) = timed.event.instrument() else {
            return self.queues.values_mut().for_each(|queue| queue.push(timed, now_ns));
        };
        match (timed.event, &mut self.held) {
            (MarketEvent::Instrument(_), _) => {
                let definition = subscriber.instrument(instrument).and_then(|it| it.definition());
                self.symbols.extend(definition.map(|it| (instrument, it.symbol)));
                self.push(timed, instrument, now_ns);
                if definition.is_some() {
                    self.release_held(now_ns, |number, _| number == instrument);
                }
            }
            (MarketEvent::Trade(_) | MarketEvent::Bust(_), Some(held))
                if !self.symbols.contains_key(&instrument) =>
            {
                let first = || Held { until_ns: now_ns + HOLD_NS_MAX, events: Vec::new() };
                held.entry(instrument).or_insert_with(first).events.push(timed);
            }
            _ => self.push(timed, instrument, now_ns),
        }
    }

    pub(super) fn release_overdue(&mut self, now_ns: u64) {
        self.release_held(now_ns, |_, held| now_ns >= held.until_ns);
    }

    fn release_held(&mut self, now_ns: u64, is_due: impl Fn(u32, &Held) -> bool) {
        let Some(held) = self.held.as_mut().filter(|held| !held.is_empty()) else { return };
        let due = Vec::from_iter(held.extract_if(.., |number, held| is_due(*number, held)));
        for (instrument, held) in due {
            held.events.into_iter().for_each(|timed| self.push(timed, instrument, now_ns));
        }
    }

    fn push(&mut self, timed: TimedEvent, instrument: u32, now_ns: u64) {
        let symbol = if self.by_symbol.is_empty() { None } else { self.symbols.get(&instrument) };
        let of_symbol = symbol.and_then(|symbol| self.by_symbol.get(symbol));
        for id in self.of_all_symbols.iter().chain(of_symbol.into_iter().flatten()) {
            self.queues.get_mut(id).expect("a listed reader is open").push(timed, now_ns);
        }
    }
}

fn unknown_reader() -> Error {
    Error::invalid("no such reader was opened")
}
