//! The unread events of one reader, and what happens if it is slow.

use super::events::{MarketEvent, TimedEvent};
use super::readers::Interest;
use crate::notices::Notices;
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::collections::{HashSet, VecDeque};
use std::mem::discriminant;

const EVENTS_RESERVED: usize = 4096;
/// A reader is behind from the first age of its next event on, until that is below the second.
const BEHIND_NS: u64 = NS_PER_S;
const CAUGHT_UP_NS: u64 = 100 * NS_PER_MS;

#[derive(Clone, Copy)]
struct Entry {
    timed: TimedEvent,
    queued_at: u64,
}

pub(super) struct Queue {
    pub(super) events_max: usize,
    interest: Interest,
    entries: VecDeque<Entry>,
    /// For a reader of books: the instruments in `entries`.
    changed_books: HashSet<u32>,
    is_behind: bool,
    /// Events were dropped, and the reader has not got its `Gap` yet.
    has_lost_events: bool,
}

impl Queue {
    pub(super) fn new(interest: Interest, events_max: usize) -> Self {
        Self {
            events_max,
            interest,
            entries: VecDeque::new(),
            changed_books: HashSet::new(),
            is_behind: false,
            has_lost_events: false,
        }
    }

    pub(super) fn reserve(&mut self) {
        self.entries.reserve(EVENTS_RESERVED);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Queues an event if the reader wants it, unless it repeats the last one.
    pub(super) fn push(&mut self, mut timed: TimedEvent, now_ns: u64) {
        use MarketEvent::{Book, Bust, Instrument, Phase, Trade};
        if let Some(instrument) = timed.event.instrument() {
            match (self.interest, timed.event) {
                (Interest::Events, _) | (Interest::Trades, Trade(_) | Bust(_)) => {}
                (Interest::Books, Book(_) | Phase(_) | Instrument(_)) => {
                    if !self.changed_books.insert(instrument) {
                        return;
                    }
                    timed.event = Book(instrument);
                }
                _ => return,
            }
        }
        if self.entries.back().is_some_and(|last| last.timed.event == timed.event) {
            return;
        }
        if self.entries.len() >= self.events_max {
            self.make_room();
        }
        self.entries.push_back(Entry { timed, queued_at: now_ns });
    }

    pub(super) fn pop(&mut self, now_ns: u64, notices: &mut Notices) -> Option<TimedEvent> {
        let next = *self.entries.front()?;
        if std::mem::take(&mut self.has_lost_events) {
            notices.warn("a reader is too slow, and has lost trades or other events");
            return Some(TimedEvent { event: MarketEvent::Gap, ..next.timed });
        }
        let age_ns = now_ns.saturating_sub(next.queued_at);
        if age_ns > BEHIND_NS && !self.is_behind && self.interest != Interest::Books {
            self.is_behind = true;
            notices.warn(format!(
                "a reader is {} ms and {} events behind the feed",
                age_ns / NS_PER_MS,
                self.entries.len()
            ));
            return Some(TimedEvent { event: MarketEvent::Behind, ..next.timed });
        }
        self.entries.pop_front();
        if age_ns < CAUGHT_UP_NS || self.entries.is_empty() {
            self.is_behind = false;
        }
        if let (Interest::Books, MarketEvent::Book(instrument)) = (self.interest, next.timed.event)
        {
            self.changed_books.remove(&instrument);
        }
        Some(next.timed)
    }

    fn make_room(&mut self) {
        self.keep_newest_of(|event| matches!(event, MarketEvent::Book(_)));
        let without_repeated_books = self.entries.len();
        if without_repeated_books > self.events_max / 2 {
            self.keep_newest_of(|_| true);
            self.has_lost_events |= self.entries.len() < without_repeated_books;
        }
        // One event of each kind and instrument always has room.
        self.events_max = self.events_max.max(2 * self.entries.len());
    }

    /// Among the selected events, keeps only the newest of each kind and instrument.
    fn keep_newest_of(&mut self, is_selected: impl Fn(&MarketEvent) -> bool) {
        let mut seen = HashSet::new();
        self.entries.make_contiguous().reverse();
        self.entries.retain(|entry| {
            let event = &entry.timed.event;
            !is_selected(event) || seen.insert((discriminant(event), event.instrument()))
        });
        self.entries.make_contiguous().reverse();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use MarketEvent::{Behind, Book, Bust, Gap, Silent};
    use sbe_schemas::header::Message;
    use sbe_schemas::market_data::TradeBust;

    fn bust(trade_id: u64) -> MarketEvent {
        Bust(TradeBust { trade_id: trade_id.into(), ..Message::ZERO })
    }

    fn read_after(queue: &mut Queue, events: &[MarketEvent], delay_ns: u64) -> Vec<MarketEvent> {
        events.iter().for_each(|event| queue.push(TimedEvent { event: *event, time: 0 }, 0));
        std::iter::from_fn(|| Some(queue.pop(delay_ns, &mut Notices::default())?.event)).collect()
    }

    #[test]
    fn a_late_reader_is_told_once_each_time() {
        let mut queue = Queue::new(Interest::Trades, 8);
        for _ in 0..2 {
            let read = read_after(&mut queue, &[bust(1), Book(1), bust(2)], 2 * NS_PER_S);
            assert_eq!(read, [Behind, bust(1), bust(2)]);
        }
    }

    #[test]
    fn a_reader_of_books_gets_each_changed_book_once() {
        let mut queue = Queue::new(Interest::Books, 8);
        for _ in 0..2 {
            let events = [Book(1), Book(2), bust(1), Book(1), Silent];
            assert_eq!(read_after(&mut queue, &events, 2 * NS_PER_S), [Book(1), Book(2), Silent]);
        }
    }

    #[test]
    fn a_full_queue_drops_repeated_books_before_it_reports_a_gap() {
        let mut queue = Queue::new(Interest::Events, 6);
        let events = [Book(1), bust(1), Book(2), Book(1), Book(2), Book(1), bust(2)];
        assert_eq!(read_after(&mut queue, &events, 0), [bust(1), Book(2), Book(1), bust(2)]);
        let events = [Book(1), bust(1), bust(2), bust(3), bust(4), bust(5), bust(6)];
        assert_eq!(read_after(&mut queue, &events, 0), [Gap, Book(1), bust(5), bust(6)]);
    }
}
