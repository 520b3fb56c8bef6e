//! How much a turn decodes before its responses and its market data are sent.
//!
//! The first turn of a burst is short, so its first response does not wait for the last request.
//! Each further turn is twice as long, because every turn costs a write of the log and a packet of
//! the feed. A burst of 100 connections takes turns of 8, 16, 32 and 44.
//!
//! In a long burst, the order of arrival mixes the connections, so that nearly every request would
//! take a read and a send of its own. While there is a backlog, several turns share them.

use super::read_queue::CONNECTION_MESSAGES_MAX;

/// Connections in the first turn of a burst.
const FIRST_CONNECTIONS: usize = 8;
/// From this turn of a burst on, only the command ring limits a turn.
const DOUBLINGS_MAX: u32 = 10;

/// From this turn of a burst on, sends can be held.
const HOLDING_DOUBLINGS: u32 = 4;
/// Turns in a row that hold their small sends.
pub(crate) const HELD_TURNS_MAX: usize = 7;

/// What the second half of a turn has found.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Load {
    /// No event was written, and no command waits.
    Idle,
    Busy,
    /// Events were written, and many more events or commands wait.
    Backlog,
}

/// See the top of this file.
#[derive(Default)]
pub(crate) struct TurnBudget {
    doublings: u32,
    connections: usize,
    messages: usize,
    last_slot: Option<u16>,
    is_cut: bool,
    held_turns: usize,
}

impl TurnBudget {
    pub(crate) fn begin_turn(&mut self) {
        let doublings = DOUBLINGS_MAX.min(self.doublings + u32::from(self.is_cut));
        *self = Self { doublings, held_turns: self.held_turns, ..Self::default() };
    }

    /// Whether the turn continues with this connection. It never ends within a basket.
    pub(crate) fn admit(&mut self, slot: u16) -> bool {
        let is_spent = self.connections >= FIRST_CONNECTIONS << self.doublings
            || self.messages >= CONNECTION_MESSAGES_MAX << self.doublings;
        self.is_cut = is_spent && self.last_slot != Some(slot);
        !self.is_cut
    }

    pub(crate) fn spend(&mut self, slot: u16, messages: usize) {
        self.messages += messages;
        if self.last_slot != Some(slot) {
            self.last_slot = Some(slot);
            self.connections += 1;
        }
    }

    /// A burst ends with the first turn that has nothing to do.
    pub(crate) fn end_turn(&mut self, load: Load) {
        if load == Load::Idle && self.messages == 0 {
            self.doublings = 0;
        }
        let holds = load == Load::Backlog
            && self.doublings >= HOLDING_DOUBLINGS
            && self.held_turns < HELD_TURNS_MAX;
        self.held_turns = if holds { self.held_turns + 1 } else { 0 };
    }

    /// Whether the turn that has ended leaves its small sends to a later one.
    pub(crate) fn holds_sends(&self) -> bool {
        self.held_turns > 0
    }

    /// Whether this budget has left requests to the next turn.
    pub(crate) fn is_cut(&self) -> bool {
        self.is_cut
    }
}
