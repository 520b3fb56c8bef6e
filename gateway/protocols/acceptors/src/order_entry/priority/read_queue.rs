//! The reads that wait to be decoded, lowest priority first.
//!
//! Each connection has a list of its reads, and is in one line with the priority of the oldest. So
//! its requests keep their order, and a later read never moves an earlier one back. The bytes stay
//! in the transport. Everything is allocated in `new`.

use super::Priority;
use super::arrivals::{Arrival, Arrivals};
use super::waiting::{Waiting, WaitingLine};
use crate::command_ring::RING_COMMANDS_MAX;
use std::collections::VecDeque;

/// Messages of one connection that are decoded before it yields: one batch of the log.
pub(crate) const CONNECTION_MESSAGES_MAX: usize = RING_COMMANDS_MAX;
/// Reads that are kept apart behind a connection's oldest. Further ones join the last, as they would
/// in the socket.
const LATER_READS_MAX: usize = CONNECTION_MESSAGES_MAX;

/// The bytes to decode next.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Visit {
    pub(crate) slot: u16,
    /// From the start of the connection's received bytes to the end of the read.
    pub(crate) bytes: usize,
    pub(crate) scope: Scope,
    pub(crate) messages_max: usize,
    /// How long the read has waited, at least.
    pub(crate) wait_ns: u64,
    /// The part of that wait since the connection was last throttled.
    pub(crate) queue_ns: u64,
}

/// Which messages of a read have their turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    LeadingCancels,
    WholeRead,
}

/// What a visit has decoded.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    pub(crate) bytes: usize,
    pub(crate) messages: usize,
    pub(crate) stop: Stop,
}

/// Why a visit has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// Nothing more of the read can be decoded.
    Finished,
    /// Another message follows the leading cancels, and waits for the read's own priority.
    CancelsFinished,
    /// The connection keeps its place.
    RingFull,
    /// The connection has had its messages, and yields.
    ShareUsed,
    /// The connection is above its hard rate, or may not log on yet. It yields.
    Throttled,
}

/// See the top of this file.
pub(crate) struct ReadQueue {
    /// One for each connection slot.
    lists: Box<[ReadList]>,
    /// The connections with a waiting read.
    waiting: WaitingLine,
    /// The highest priority that leading cancels were added with.
    last_cancel: Priority,
}

impl ReadQueue {
    pub(crate) fn new(slots: usize) -> Self {
        let list = |_| ReadList::new(VecDeque::with_capacity(LATER_READS_MAX));
        Self {
            lists: (0..slots).map(list).collect(),
            waiting: WaitingLine::new(slots),
            last_cancel: Priority::FIRST,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.first().is_none()
    }

    /// Whether the connection will be visited.
    pub(crate) fn has(&self, slot: u16) -> bool {
        self.lists[usize::from(slot)].oldest.is_some()
    }

    /// The connection's bytes that were added, and are not decoded yet.
    pub(crate) fn known_bytes(&self, slot: u16) -> usize {
        let list = &self.lists[usize::from(slot)];
        (list.added_bytes - list.decoded_bytes) as usize
    }

    /// Adds a read. With no bytes, it causes another visit to the earlier ones.
    #[inline(always)]
    pub(crate) fn add(&mut self, slot: u16, bytes: usize, arrival: Arrival) {
        let list = &mut self.lists[usize::from(slot)];
        list.added_bytes += bytes as u64;
        self.last_cancel = self.last_cancel.max(arrival.cancel_priority);
        let mut read = WaitingRead { end: list.added_bytes, arrival };
        if list.oldest.is_none() {
            list.oldest = Some(read);
            return self.enqueue(slot);
        }
        if list.later.len() == LATER_READS_MAX
            && let Some(last) = list.later.pop_back()
        {
            read.arrival.cancel_priority = last.arrival.cancel_priority;
        }
        list.later.push_back(read);
    }

    /// Call it with the arrivals of a poll, before adding any. Reads that ended during the
    /// previous poll can have later timestamps, but they began earlier.
    pub(crate) fn keep_cancels_ahead_of(&mut self, ranked: &[Arrival]) {
        let mut places = ranked.iter().map(|arrival| arrival.cancel_priority);
        let Some(bound) = places.find(|place| *place != Priority::FIRST) else { return };
        if self.last_cancel < bound {
            return;
        }
        self.waiting.retain_mut(|waiting| {
            let list = &mut self.lists[usize::from(waiting.slot)];
            let reads = list.later.iter_mut().rev().chain(&mut list.oldest);
            for read in reads.take_while(|read| read.arrival.priority > bound) {
                if read.arrival.cancel_priority > bound {
                    read.arrival.cancel_priority.timestamp_ns = bound.timestamp_ns;
                }
            }
            waiting.priority = list.priority().expect("a waiting connection has a read");
            true
        });
    }

    /// Forgets a connection that has ended.
    pub(crate) fn remove(&mut self, slot: u16) {
        if self.has(slot) {
            self.waiting.retain_mut(|waiting| waiting.slot != slot);
        }
        let list = &mut self.lists[usize::from(slot)];
        list.later.clear();
        *list = ReadList::new(std::mem::take(&mut list.later));
    }

    /// The slot of the next visit; `None`: nothing is due in this turn.
    pub(crate) fn next_slot(&self, arrivals: &Arrivals) -> Option<u16> {
        let next = self.waiting.first()?;
        arrivals.is_due(next.priority).then_some(next.slot)
    }

    /// The slot of the next visit, then those that probably follow.
    pub(crate) fn upcoming_slots(&self) -> impl Iterator<Item = u16> {
        self.waiting.upcoming().map(|waiting| waiting.slot)
    }

    /// Begins the visit that [`Self::next_slot`] has announced.
    pub(crate) fn begin_visit(&mut self, arrivals: &Arrivals) -> Visit {
        let Waiting { priority, slot } = self.waiting.pop().expect("a visit is due");
        let list = &mut self.lists[usize::from(slot)];
        let WaitingRead { end, arrival } = list.oldest.expect("a waiting connection has a read");
        if arrival.priority.read >= list.share.end_read {
            list.share =
                Share { messages: CONNECTION_MESSAGES_MAX, end_read: arrivals.next_read() };
        }
        let is_early = priority < arrival.priority;
        let now_ns = arrivals.now_ns();
        Visit {
            slot,
            bytes: (end - list.decoded_bytes) as usize,
            scope: if is_early { Scope::LeadingCancels } else { Scope::WholeRead },
            messages_max: list.share.messages,
            wait_ns: now_ns.saturating_sub(arrival.since_ns),
            queue_ns: now_ns.saturating_sub(arrival.since_ns.max(list.throttled_ns)),
        }
    }

    /// Ends a visit, and queues what the connection has left.
    pub(crate) fn end_visit(&mut self, visit: &Visit, progress: Progress, arrivals: &mut Arrivals) {
        let list = &mut self.lists[usize::from(visit.slot)];
        list.decoded_bytes += progress.bytes as u64;
        list.share.messages -= progress.messages;
        match progress.stop {
            Stop::Finished => list.oldest = list.later.pop_front(),
            Stop::CancelsFinished => list.finish_cancels(),
            Stop::RingFull => {}
            Stop::ShareUsed => list.yield_until(arrivals.next_turn()),
            Stop::Throttled => {
                list.throttled_ns = arrivals.now_ns();
                list.yield_until(arrivals.next_turn());
            }
        }
        self.enqueue(visit.slot);
    }

    #[inline(always)]
    fn enqueue(&mut self, slot: u16) {
        if let Some(priority) = self.lists[usize::from(slot)].priority() {
            self.waiting.push(Waiting { priority, slot });
        }
    }
}

/// The waiting reads of one connection.
struct ReadList {
    /// Usually the only read, so it needs no further cache line.
    oldest: Option<WaitingRead>,
    later: VecDeque<WaitingRead>,
    /// Both count from the start of the connection.
    added_bytes: u64,
    decoded_bytes: u64,
    share: Share,
    /// The place to which the connection has last yielded.
    not_before: Priority,
    /// When the connection was last throttled, on the monotonic clock.
    throttled_ns: u64,
}

#[derive(Clone, Copy)]
struct WaitingRead {
    /// The connection's bytes up to the end of this read.
    end: u64,
    arrival: Arrival,
}

/// What a connection may decode before it yields. Only messages that wait at the same time count
/// together, so a steady sender never yields.
#[derive(Default)]
struct Share {
    messages: usize,
    /// The number of the first read that came after this share began.
    end_read: u64,
}

impl ReadList {
    fn new(later: VecDeque<WaitingRead>) -> Self {
        Self {
            oldest: None,
            later,
            added_bytes: 0,
            decoded_bytes: 0,
            share: Share::default(),
            not_before: Priority::FIRST,
            throttled_ns: 0,
        }
    }

    /// Of the next visit; `None`: no read waits.
    fn priority(&self) -> Option<Priority> {
        Some(self.oldest.as_ref()?.arrival.cancel_priority.max(self.not_before))
    }

    fn finish_cancels(&mut self) {
        if let Some(WaitingRead { arrival, .. }) = &mut self.oldest {
            arrival.cancel_priority = arrival.priority;
        }
    }

    fn yield_until(&mut self, place: Priority) {
        self.not_before = place;
        self.share = Share::default();
    }
}
