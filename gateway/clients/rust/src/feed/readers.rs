//! Gives each reader of a feed its own copy of the events that it wants. Next: `queue.rs`.

use super::events::TimedEvent;
use super::queue::Queue;
use crate::Error;
use marketdata::Subscriber;
use sbe_schemas::header::fill_text;
use std::collections::{BTreeMap, BTreeSet};

/// The limit of the main reader in a program that seems to read only through others.
const UNUSED_EVENTS_MAX: usize = 1 << 16;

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
    last_id: u64,
    events_max: usize,
}

impl Readers {
    pub(super) fn new(events_max: usize) -> Self {
        let mut main = Queue::new(Interest::Events, events_max);
        main.reserve();
        Self {
            queues: BTreeMap::from([(ReaderId::MAIN, main)]),
            of_all_symbols: vec![ReaderId::MAIN],
            by_symbol: BTreeMap::new(),
            symbols: BTreeMap::new(),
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

    pub(super) fn distribute(&mut self, timed: TimedEvent, subscriber: &Subscriber, now_ns: u64) {
        let Some(instrument) = timed.event.instrument() else {
            return self.queues.values_mut().for_each(|queue| queue.push(timed, now_ns));
        };
        let symbol = self.symbol_of(instrument, subscriber);
        let of_symbol = symbol.and_then(|symbol| self.by_symbol.get(&symbol));
        for id in self.of_all_symbols.iter().chain(of_symbol.into_iter().flatten()) {
            self.queues.get_mut(id).expect("a listed reader is open").push(timed, now_ns);
        }
    }

    fn symbol_of(&mut self, number: u32, subscriber: &Subscriber) -> Option<Symbol> {
        if self.by_symbol.is_empty() {
            return None;
        }
        let Some(instrument) = subscriber.instrument(number) else {
            return self.symbols.get(&number).copied();
        };
        let symbol = instrument.definition()?.symbol;
        self.symbols.insert(number, symbol);
        Some(symbol)
    }
}

fn unknown_reader() -> Error {
    Error::invalid("no such reader was opened")
}
