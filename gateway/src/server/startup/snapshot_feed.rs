//! What the shadow engine's thread does beside following the log, once this host leads: it sends
//! the snapshot channel and the books of the views, within a share of its time.

use crate::server::monitoring::monitor::Monitor;
use feed::book_requests::BookSender;
use feed::snapshot_sender::SnapshotSender;
use parking_lot::FairMutex;
use std::time::Duration;
use storage::derived::shadow_engine::ShadowEngine;
use storage::journal::JournalReader;
use sys::threads::background::pause_point;
use sys::threads::clock::{monotonic_ns, thread_cpu_ns};

/// The cycles take at most one of so many parts of the thread's time.
const TIME_PARTS: u64 = 20;

pub(super) struct SnapshotFeed {
    pub(super) sender: SnapshotSender,
    pub(super) books: Option<BookSender>,
    pub(super) monitor: Monitor,
    /// Subscribers cannot use books from before this sequence.
    pub(super) begins_at: u64,
}

impl SnapshotFeed {
    /// Begins the cycles that are due, and sends a burst of each.
    pub(super) fn turn(
        &mut self,
        shadow_engine: &FairMutex<ShadowEngine<JournalReader>>,
        interval: Duration,
        share: &mut TimeShare,
    ) {
        let now = monotonic_ns();
        let is_cycle_due = share.allows_cycle() && self.sender.is_cycle_due(now);
        let has_request = self.books.as_mut().is_some_and(BookSender::has_request);
        if !is_cycle_due && !has_request && !self.is_sending() {
            return;
        }
        let begun_cpu_ns = thread_cpu_ns();
        if (is_cycle_due || has_request)
            && let shadow_engine = shadow_engine.lock()
            && shadow_engine.engine().seq() >= self.begins_at
        {
            if is_cycle_due {
                let next = now + interval.as_nanos() as u64;
                self.sender.begin_cycle(shadow_engine.engine(), now..next, pause_point);
            }
            if let Some(books) = &mut self.books {
                books.begin_cycle(shadow_engine.engine(), pause_point);
            }
        }
        self.sender.send_burst(now);
        if let Some(books) = &mut self.books {
            books.send_burst();
        }
        share.on_cycle_work(thread_cpu_ns() - begun_cpu_ns);
    }

    pub(super) fn is_sending(&self) -> bool {
        self.sender.is_sending() || self.books.as_ref().is_some_and(BookSender::is_sending)
    }
}

/// Delays the next cycle until the last one is within the share. A thread that waits for a core
/// gains no time by that, so an overloaded one sends fewer cycles.
#[derive(Default)]
pub(super) struct TimeShare {
    /// Time that the thread must still spend on the log, or asleep.
    owed_ns: u64,
}

impl TimeShare {
    /// The thread has used this CPU time for the log, or has slept this long.
    pub(super) fn on_other_time(&mut self, ns: u64) {
        self.owed_ns = self.owed_ns.saturating_sub(ns);
    }

    fn on_cycle_work(&mut self, cpu_ns: u64) {
        self.owed_ns += cpu_ns * (TIME_PARTS - 1);
    }

    fn allows_cycle(&self) -> bool {
        self.owed_ns == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The cycles of 100 s, in which one is due every second.
    fn cycles(cycle_cpu_ms: u64) -> u64 {
        const MS: u64 = 1_000_000;
        let mut share = TimeShare::default();
        let mut cycles = 0;
        let mut due_ms = 0;
        let mut now_ms = 0;
        while now_ms < 100_000 {
            if now_ms >= due_ms && share.allows_cycle() {
                cycles += 1;
                due_ms = now_ms + 1000;
                share.on_cycle_work(cycle_cpu_ms * MS);
                now_ms += cycle_cpu_ms;
            }
            share.on_other_time(MS);
            now_ms += 1;
        }
        cycles
    }

    #[test]
    fn small_books_keep_their_interval_and_large_ones_take_a_twentieth_of_the_time() {
        assert_eq!([cycles(1), cycles(50), cycles(250)], [100, 100, 20]);
    }
}
