//! How much a turn decodes before its responses and its market data are sent.
//!
//! The first turn of a burst is short, so that its first response does not wait for the last request.
//! Each further turn is twice as long, because every turn costs a write of the log and a packet of
//! the feed. A burst of 100 connections takes turns of 8, 16, 32 and 44.

use super::read_queue::CONNECTION_MESSAGES_MAX;

/// Connections in the first turn of a burst.
const FIRST_CONNECTIONS: usize = 8;
/// From this turn of a burst on, only the command ring limits a turn.
const DOUBLINGS_MAX: u32 = 10;

/// See the top of this file.
#[derive(Default)]
pub(crate) struct TurnBudget {
    doublings: u32,
    connections: usize,
    messages: usize,
    last_slot: Option<u16>,
    is_cut: bool,
}

impl TurnBudget {
    pub(crate) fn begin_turn(&mut self) {
        let doublings = DOUBLINGS_MAX.min(self.doublings + u32::from(self.is_cut));
        *self = Self { doublings, ..Self::default() };
    }

    /// Whether the turn goes on with this connection. It never ends within a basket.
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

    /// The turn has decoded everything that was due.
    pub(crate) fn end_burst(&mut self) {
        self.doublings = 0;
    }

    /// Whether this budget has left requests to the next turn.
    pub(crate) fn is_cut(&self) -> bool {
        self.is_cut
    }
}
