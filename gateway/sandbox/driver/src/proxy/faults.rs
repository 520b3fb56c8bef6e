//! The faults that are set for a session. They outlast its connections.

use crate::controls::Direction;
use crate::proxy::rejects::Rejects;
use crate::wire::{Kind, Message};
use serde::Serialize;
use std::time::Duration;

/// What can happen to a message on its way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Fault {
    Dropped,
    Duplicated,
    Garbled,
}

#[derive(Debug, Default)]
pub(crate) struct SessionFaults {
    pub(crate) rejects: Rejects,
    /// The client stays connected after the venue has closed its side.
    pub(crate) stays_open: bool,
    /// The client's next Logout holds the venue's messages.
    pub(crate) holds_at_logout: bool,
    /// FIX: reports get PossResend (97).
    pub(crate) marks_poss_resend: bool,
    directions: [DirectionFaults; 2],
}

impl SessionFaults {
    pub(crate) fn of(&mut self, direction: Direction) -> &mut DirectionFaults {
        &mut self.directions[direction as usize]
    }
}

#[derive(Debug, Default)]
pub(crate) struct DirectionFaults {
    pub(crate) delay: Duration,
    /// Messages wait until this is cleared.
    pub(crate) is_held: bool,
    /// Reports of trades, resent ones included, after which the others are held.
    pub(crate) holds_after: Option<u32>,
    /// Size of the TCP segments.
    pub(crate) piece_bytes: Option<usize>,
    /// Faults of the next application messages and of the next heartbeats, in order, with their
    /// counts.
    next: [Vec<(Fault, u32)>; 2],
}

impl DirectionFaults {
    /// Sets how many further messages get this fault, after those that have another one.
    pub(crate) fn set(&mut self, fault: Fault, count: u32, is_for_heartbeats: bool) {
        let next = &mut self.next[usize::from(is_for_heartbeats)];
        next.retain(|(other, _)| *other != fault);
        next.extend((count > 0).then_some((fault, count)));
    }

    pub(super) fn take(&mut self, message: &Message) -> Option<Fault> {
        if message.kind == Kind::Trade
            && let Some(count) = self.holds_after.take()
        {
            self.holds_after = (count > 1).then(|| count - 1);
            self.is_held |= count <= 1;
        }
        let is_heartbeat = message.kind == Kind::Heartbeat;
        if message.is_resent || !is_heartbeat && !message.kind.is_application() {
            return None;
        }
        let next = &mut self.next[usize::from(is_heartbeat)];
        let (fault, count) = next.first_mut()?;
        *count -= 1;
        let fault = *fault;
        next.retain(|(_, count)| *count > 0);
        Some(fault)
    }
}
