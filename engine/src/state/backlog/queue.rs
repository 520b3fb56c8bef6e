//! Client requests that wait, in log order. Their sequence numbers have been counted already.
//!
//! They finish out of order, so a finished one leaves a hole until half of the queue is holes.

use super::Origin;
use crate::collections::extent::tables;
use crate::limits::Limits;
use crate::log::command::GRANULE_BYTES;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::request_kind::{Numbering, RequestKind};

/// One session may use this fraction of the queue.
const SESSION_SHARES: usize = 4;

/// Capacity in bytes of commands: 16 MiB with the default limits.
fn bytes_max(limits: &Limits) -> usize {
    (limits.orders_max * GRANULE_BYTES).clamp(256 << 10, 64 << 20)
}

#[derive(Clone, Copy)]
pub(crate) struct Queued {
    pub(crate) origin: Origin,
    pub(crate) numbering: Numbering,
    /// A later request has cancelled the list of its orders.
    pub(crate) is_list_cancelled: bool,
    offset: usize,
    /// 0: a hole.
    length: usize,
}

impl Queued {
    pub(crate) fn session(&self) -> SessionIndex {
        SessionIndex(self.origin.requester.session - 1)
    }
}

/// What a session or instrument has in the queue.
#[derive(Clone, Copy, Default)]
pub(crate) struct Lane {
    pub(crate) bytes: usize,
    /// The last pass that has left one of its requests waiting.
    pub(crate) skipped_in: u64,
    /// The last pass in which its later requests had to wait behind that one.
    pub(crate) held_in: u64,
}

#[derive(Default)]
pub(crate) struct RequestQueue {
    entries: Vec<Queued>,
    commands: Vec<u8>,
    /// Without holes.
    bytes: usize,
    pub(crate) sessions: Vec<Lane>,
    pub(crate) instruments: Vec<Lane>,
    /// Number of the current pass over the queue.
    pub(crate) pass: u64,
}

tables!(RequestQueue: entries, commands);

impl RequestQueue {
    pub(crate) fn resize(&mut self, limits: &Limits) {
        let room = 2 * bytes_max(limits);
        self.commands.reserve_exact(room.saturating_sub(self.commands.len()));
        self.entries.reserve_exact((room / GRANULE_BYTES).saturating_sub(self.entries.len()));
        self.sessions.resize(limits.sessions_max.max(self.sessions.len()), Lane::default());
        self.instruments
            .resize(limits.instruments_max.max(self.instruments.len()), Lane::default());
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.bytes == 0
    }

    pub(crate) fn used_and_max_bytes(&self, limits: &Limits) -> (usize, usize) {
        (self.bytes, bytes_max(limits))
    }

    pub(crate) fn has_any_of(&self, session: SessionIndex) -> bool {
        self.sessions[session.place()].bytes != 0
    }

    pub(crate) fn has_any_in(&self, at: InstrumentIndex) -> bool {
        self.instruments[at.place()].bytes != 0
    }

    /// A session that has less queued than is free can always add to it, up to its share.
    pub(crate) fn has_room(&self, limits: &Limits, session: SessionIndex, length: usize) -> bool {
        let own = self.sessions[session.place()].bytes + length;
        own <= bytes_max(limits) / SESSION_SHARES && self.bytes + own <= bytes_max(limits)
    }

    pub(crate) fn push(&mut self, origin: Origin, command: &[u8], numbering: Numbering) {
        let queued = Queued {
            origin,
            numbering,
            is_list_cancelled: false,
            offset: self.commands.len(),
            length: command.len(),
        };
        self.commands.extend_from_slice(command);
        self.entries.push(queued);
        self.count(queued, |bytes| *bytes += queued.length);
    }

    pub(crate) fn mark_list_cancelled(&mut self, position: usize) {
        self.entries[position].is_list_cancelled = true;
    }

    pub(crate) fn remove(&mut self, position: usize) {
        let queued = self.entries[position];
        self.count(queued, |bytes| *bytes -= queued.length);
        self.entries[position].length = 0;
    }

    fn count(&mut self, queued: Queued, change: impl Fn(&mut usize)) {
        change(&mut self.bytes);
        change(&mut self.sessions[queued.session().place()].bytes);
        let command = &self.commands[queued.offset..][..queued.length];
        for at in RequestKind::of(command).changed_books(command, self.instruments.len()) {
            change(&mut self.instruments[at.place()].bytes);
        }
    }

    pub(crate) fn command(&self, queued: &Queued) -> &[u8] {
        &self.commands[queued.offset..][..queued.length]
    }

    /// The first request from this position on, with its position.
    pub(crate) fn first_from(&self, position: usize) -> Option<(usize, Queued)> {
        let mut rest = (position..).zip(self.entries[position..].iter().copied());
        rest.find(|(_, queued)| queued.length != 0)
    }

    /// The requests up to this ticket, oldest first.
    pub(crate) fn up_to(&self, ticket: u64) -> impl DoubleEndedIterator<Item = &Queued> {
        let end = self.entries.partition_point(|queued| queued.origin.ticket <= ticket);
        self.entries[..end].iter().filter(|queued| queued.length != 0)
    }

    /// Closes the holes if they take more room than the requests. Positions change.
    pub(crate) fn compact(&mut self) {
        if self.commands.len() < 2 * self.bytes {
            return;
        }
        self.entries.retain(|queued| queued.length != 0);
        let mut end = 0;
        for queued in &mut self.entries {
            self.commands.copy_within(queued.offset..queued.offset + queued.length, end);
            queued.offset = end;
            end += queued.length;
        }
        self.commands.truncate(end);
    }
}
