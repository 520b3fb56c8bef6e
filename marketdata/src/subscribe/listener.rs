//! The receiver of a subscriber's events. Users pass a closure.

use crate::book::Level;
use crate::feed_event::{FeedEvent, Statistics};

/// Receives events, and what [`FeedEvent`] has no field for.
pub trait Listener {
    /// The next event.
    fn on_event(&mut self, event: FeedEvent<'_>);

    /// Precedes the [`FeedEvent::Changed`] of an order, with its level after the change.
    fn on_level(&mut self, _level: Level) {}

    /// A change of this instrument's book will follow soon.
    fn prefetch(&self, _instrument: u32) {}
}

impl<F: FnMut(FeedEvent<'_>)> Listener for F {
    #[inline(always)]
    fn on_event(&mut self, event: FeedEvent<'_>) {
        self(event);
    }
}

/// Counts all events on their way to a listener.
pub(super) struct Counted<'a, L> {
    statistics: &'a mut Statistics,
    listener: &'a mut L,
}

pub(super) fn counted<'a, L>(
    statistics: &'a mut Statistics,
    listener: &'a mut L,
) -> Counted<'a, L> {
    Counted { statistics, listener }
}

impl<L: Listener> Listener for Counted<'_, L> {
    #[inline(always)]
    fn on_event(&mut self, event: FeedEvent<'_>) {
        self.statistics.count(&event);
        self.listener.on_event(event);
    }

    fn on_level(&mut self, level: Level) {
        self.listener.on_level(level);
    }
}
