//! Reports that a client has missed, and that no message store has yet.
//!
//! The shadow engine stores nothing while it takes a snapshot. A client that reconnects meanwhile
//! requests exactly those reports, so the gateways pass them on directly.

use crate::derived::message_store::MessageStoreId;
use engine::Event;
use sbe_schemas::journal::SequenceSkipped;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// A request for further reports waits for the shadow engine.
const REPORTS_MAX: usize = 32_768;

pub(super) struct MissedReport {
    pub(super) report: Event,
    pub(super) details: Option<Box<Event>>,
}

#[derive(Default)]
pub(super) struct MissedReports {
    by_number: BTreeMap<(MessageStoreId, u64), Box<MissedReport>>,
    /// The last command that has caused one of them.
    newest_seq: u64,
}

impl MissedReports {
    pub(super) fn insert(&mut self, report: Event, details: Option<Event>) {
        // The report of a skip stands for a range, which only the message store resolves.
        if self.by_number.len() == REPORTS_MAX || report.get::<SequenceSkipped>().is_some() {
            return;
        }
        let head = report.head;
        let id = MessageStoreId { session: head.session.get(), generation: head.generation.get() };
        let missed = MissedReport { report, details: details.map(Box::new) };
        self.by_number.insert((id, head.number.get()), Box::new(missed));
        self.newest_seq = self.newest_seq.max(head.seq.get());
    }

    /// `None`: one of these numbers is missing.
    pub(super) fn range(
        &self,
        id: MessageStoreId,
        numbers: RangeInclusive<u64>,
    ) -> Option<Vec<&MissedReport>> {
        numbers.map(|number| self.by_number.get(&(id, number)).map(Box::as_ref)).collect()
    }

    /// Drops the reports of the commands up to `stored_seq`. Returns the sequence at which the
    /// next call is worth its time.
    pub(super) fn drop_stored(&mut self, stored_seq: u64) -> u64 {
        self.by_number.retain(|_, missed| missed.report.head.seq.get() > stored_seq);
        self.newest_seq
    }
}
