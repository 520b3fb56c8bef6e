//! The messages that have passed the proxy, as their senders wrote them.

use crate::controls::Direction;
use crate::proxy::faults::Fault;
use crate::wire::Message;
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::fmt;

const ENTRIES_KEPT: usize = 100_000;

#[derive(Clone, Debug)]
pub(crate) struct Entry {
    /// From 1, over all sessions.
    pub(crate) number: u64,
    /// Empty before a logon.
    pub(crate) session: String,
    pub(crate) direction: Direction,
    pub(crate) message: Message,
    pub(crate) fault: Option<Fault>,
}

impl Entry {
    pub(crate) fn json(&self) -> Value {
        let Self { number, direction, message, fault, .. } = self;
        json!({
            "number": number, "direction": direction, "kind": message.kind, "fault": fault,
            "text": message.text,
        })
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sender = if self.direction == Direction::ToVenue { "client" } else { "venue " };
        let fault = match self.fault {
            None => "",
            Some(Fault::Dropped) => "(dropped) ",
            Some(Fault::Duplicated) => "(delivered twice) ",
            Some(Fault::Garbled) => "(garbled) ",
        };
        write!(f, "{sender} {fault}{}", self.message.text)
    }
}

#[derive(Default)]
pub(crate) struct Transcript {
    entries: VecDeque<Entry>,
    /// Number of the last entry that is no longer kept.
    pub(crate) forgotten: u64,
}

impl Transcript {
    pub(super) fn push(
        &mut self,
        session: &str,
        direction: Direction,
        message: Message,
        fault: Option<Fault>,
    ) {
        let number = self.forgotten + self.entries.len() as u64 + 1;
        self.entries.push_back(Entry {
            number,
            session: session.into(),
            direction,
            message,
            fault,
        });
        if self.entries.len() > ENTRIES_KEPT {
            self.entries.pop_front();
            self.forgotten += 1;
        }
    }

    /// The kept entries with higher numbers.
    pub(crate) fn after(&self, number: u64) -> impl Iterator<Item = &Entry> {
        let skipped = usize::try_from(number.saturating_sub(self.forgotten)).unwrap_or(usize::MAX);
        self.entries.iter().skip(skipped)
    }
}
