//! One priority queue for the timers of all instruments and sessions.
//!
//! Each has at most one entry: its earliest timer. The times themselves are fields of `Instrument`
//! and `Session`, so the queue is rebuilt from a snapshot. Orders have their own heap
//! (`orders/expiry.rs`), whose layout is part of the state hash. Next: `rules/timers.rs`.

use crate::collections::extent::tables;
use crate::collections::ordered_map::OrderedMap;
use crate::limits::Limits;
use crate::state::indices::{InstrumentIndex, SessionIndex};

/// Timers that are due at the same time fire in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    VolatilityEnd(InstrumentIndex),
    Indicative(InstrumentIndex),
    Collar(InstrumentIndex),
    Grace(SessionIndex),
    DeadMan(SessionIndex),
    Response(SessionIndex),
}

/// A timer with its time; `u64::MAX`: it is not set.
pub(crate) type Entry = (u64, Timer);

const SMALLEST: Entry = (0, Timer::VolatilityEnd(InstrumentIndex(0)));

#[derive(Default)]
pub(crate) struct Timers {
    queue: OrderedMap<Entry, ()>,
    first: Option<Entry>,
    of_instruments: Vec<Option<Entry>>,
    of_sessions: Vec<Option<Entry>>,
}

tables!(Timers: queue);

impl Timers {
    pub(crate) fn resize(&mut self, limits: &Limits) {
        let Self { queue, first: _, of_instruments, of_sessions } = self;
        of_instruments.resize(limits.instruments_max.max(of_instruments.len()), None);
        of_sessions.resize(limits.sessions_max.max(of_sessions.len()), None);
        queue.reserve(of_instruments.len() + of_sessions.len());
    }

    pub(crate) fn first(&self) -> Option<Entry> {
        self.first
    }

    /// Replaces the entry of this timer's instrument or session.
    pub(crate) fn set(&mut self, entry: Entry) {
        let queued = match entry.1 {
            Timer::VolatilityEnd(at) | Timer::Indicative(at) | Timer::Collar(at) => {
                &mut self.of_instruments[at.place()]
            }
            Timer::Grace(at) | Timer::DeadMan(at) | Timer::Response(at) => {
                &mut self.of_sessions[at.place()]
            }
        };
        let new = (entry.0 != u64::MAX).then_some(entry);
        if *queued == new {
            return;
        }
        if let Some(old) = std::mem::replace(queued, new) {
            self.queue.remove(old);
        }
        if let Some(new) = new {
            self.queue.insert(new, ());
        }
        self.first = self.queue.first_from(SMALLEST).map(|(entry, ())| entry);
    }
}
