//! The streams of one client that may have a message to send, in the order in which they became
//! due.
//!
//! A stream is in the queue at most once, so a busy instrument cannot starve the others. Next:
//! `clients.rs`, which serves the queue.

use super::requests::Subscription;
use super::streams::Stream;
use std::collections::{BTreeSet, VecDeque};

/// The indices of a stream. They hold until the client's subscriptions change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StreamPlace {
    pub(super) subscription: usize,
    pub(super) stream: usize,
}

impl StreamPlace {
    fn find(self, subscriptions: &mut [Subscription]) -> Option<&mut Stream> {
        subscriptions.get_mut(self.subscription)?.streams.get_mut(self.stream)
    }
}

/// A stream that is due from a time on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DueStream {
    pub(super) since: u64,
    pub(super) place: StreamPlace,
}

#[derive(Default)]
pub(super) struct DueStreams {
    queue: VecDeque<DueStream>,
    postponed: BTreeSet<DueStream>,
}

impl DueStreams {
    /// Appends a stream, unless it is in the queue.
    pub(super) fn push(&mut self, due: DueStream, subscriptions: &mut [Subscription]) {
        if let Some(stream) = due.place.find(subscriptions)
            && stream.due_since.is_none()
        {
            stream.due_since = Some(due.since);
            self.queue.push_back(due);
        }
    }

    pub(super) fn first(&self) -> Option<DueStream> {
        self.queue.front().copied()
    }

    /// Since when the stream that has waited longest is due.
    pub(super) fn oldest(&self) -> Option<u64> {
        self.queue.iter().map(|due| due.since).min()
    }

    pub(super) fn remove_first(&mut self, subscriptions: &mut [Subscription]) {
        if let Some(stream) = self.queue.pop_front().and_then(|it| it.place.find(subscriptions)) {
            stream.due_since = None;
        }
    }

    pub(super) fn move_first_to_back(&mut self) {
        self.queue.rotate_left(1);
    }

    pub(super) fn postpone(&mut self, due: DueStream) {
        self.postponed.insert(due);
    }

    /// Appends the postponed streams whose time is `until` or earlier.
    pub(super) fn resume(&mut self, now: u64, until: u64, subscriptions: &mut [Subscription]) {
        while let Some(due) = self.postponed.first().copied().filter(|due| due.since <= until) {
            self.postponed.pop_first();
            self.push(DueStream { since: now, ..due }, subscriptions);
        }
    }

    /// The subscriptions have changed: every stream is due, and those that have waited stay ahead.
    pub(super) fn rebuild(&mut self, now: u64, subscriptions: &mut [Subscription]) {
        for stream in subscriptions.iter_mut().flat_map(|it| &mut it.streams) {
            stream.due_since.get_or_insert(now);
        }
        let due =
            |(place, stream): (_, &Stream)| Some(DueStream { since: stream.due_since?, place });
        self.postponed.clear();
        self.queue.clear();
        self.queue.extend(streams_of(subscriptions).filter_map(due));
        self.queue.make_contiguous().sort_unstable();
    }
}

pub(super) fn streams_of(all: &[Subscription]) -> impl Iterator<Item = (StreamPlace, &Stream)> {
    all.iter().enumerate().flat_map(|(subscription, of)| {
        let places = (0..).map(move |stream| StreamPlace { subscription, stream });
        places.zip(&of.streams)
    })
}
