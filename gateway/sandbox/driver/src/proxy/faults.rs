//! The faults that are set for a session. They outlast its connections.

use crate::controls::Direction;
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
    /// New orders that are still to be rejected.
    pub(crate) rejects: u32,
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
    /// Faults of the next application messages, in order, with their counts.
    next: Vec<(Fault, u32)>,
}

impl DirectionFaults {
    /// Sets how many further messages get this fault, after those that have another one.
    pub(crate) fn set(&mut self, fault: Fault, count: u32) {
        self.next.retain(|(other, _)| *other != fault);
        self.next.extend((count > 0).then_some((fault, count)));
    }

    pub(super) fn take(&mut self) -> Option<Fault> {
        let (fault, count) = self.next.first_mut()?;
        *count -= 1;
        let fault = *fault;
        self.next.retain(|(_, count)| *count > 0);
        Some(fault)
    }
}
