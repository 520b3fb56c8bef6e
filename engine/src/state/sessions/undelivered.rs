//! Only for logs of rules 17, which guessed what a client had received. `unconfirmed.rs` has
//! replaced it.
//!
//! A report that was sent stays *in doubt* until the client logs out in order, or is still heard
//! well after it.

use super::unconfirmed::{
    DOUBT_EVENTS_MAX, DOUBT_NS, EVENTS_MAX, Reading, Unconfirmed, load_events, pop_report,
    save_events,
};
use crate::log::event::Event;
use crate::snapshot::{Reader, SnapshotError, Writer};
use sbe_schemas::order_entry::SCHEMA_ID;
use sbe_schemas::types::EventFlags;
use std::collections::VecDeque;

/// Whether the client has logged on without reports that it has yet to request.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Gap {
    #[default]
    None,
    /// They were sent to an earlier connection.
    Possible,
    /// Some were never sent.
    Certain,
}

#[derive(Default)]
pub(crate) struct Undelivered {
    /// Oldest first, each report followed by its details. A report has its TransactTime in
    /// `received`. One that is in doubt has the flag `POSS_RESEND`, and in `time` when it was sent.
    events: VecDeque<Event>,
    gap: Gap,
    reading: Reading,
    /// The client has not logged on since a scheduled reset, or not long enough to read the carry.
    pub(crate) carries_at_logon: bool,
    /// It has logged on since that reset.
    pub(crate) has_logged_on: bool,
    /// That reset has left the carry to the logon.
    pub(crate) is_carry_deferred: bool,
    /// Reports that were never sent have found no room.
    pub(crate) has_overflowed: bool,
}

impl Undelivered {
    pub(crate) fn push(&mut self, report: &Event, details: Option<&Event>) {
        while self.events.len() + 2 > EVENTS_MAX {
            self.has_overflowed |= !self.has_doubts() || self.gap == Gap::Certain;
            pop_report(&mut self.events);
        }
        self.events.push_back(*report);
        self.events.extend(details);
    }

    /// Moves the reports out, except those that the client can request in this generation.
    pub(crate) fn take_reports_before(&mut self, generation: u32) -> VecDeque<Event> {
        let first = self.events.iter().position(|event| event.head.generation == generation);
        let current = self.events.split_off(first.unwrap_or(self.events.len()));
        self.gap = Gap::None;
        std::mem::replace(&mut self.events, current)
    }

    /// Whether a report was sent, and may not have arrived. Such reports precede the others.
    pub(crate) fn has_doubts(&self) -> bool {
        self.events.front().is_some_and(|report| report.head.flags.has(EventFlags::POSS_RESEND))
    }

    /// Drops the reports that a client has read if it was heard at this time.
    pub(crate) fn note_client_heard(&mut self, heard: u64) {
        while self.has_doubts() && self.gap != Gap::Certain {
            let is_busy = self.events.len() > DOUBT_EVENTS_MAX;
            let read_by = self.events[0].head.time.get() + if is_busy { 0 } else { DOUBT_NS };
            if read_by >= heard {
                return;
            }
            self.confirm_oldest();
        }
    }

    fn confirm_oldest(&mut self) {
        pop_report(&mut self.events);
        self.gap = Gap::None;
        self.carries_at_logon &= !self.has_logged_on;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    /// The client has requested a resend.
    pub(crate) fn note_resend(&mut self) {
        self.gap = Gap::None;
    }

    /// An SBE client has begun a new version, and can read the one before.
    pub(crate) fn note_new_version(&mut self) {
        self.reading = Reading::Nothing;
    }

    /// An SBE client has requested reports of its previous version.
    pub(crate) fn note_reading(&mut self, reaches_end: bool) {
        self.reading.note_request(reaches_end);
    }

    /// Whether the last report before this generation was sent to an SBE client, at first or on
    /// request. A client that has stopped its requests earlier still lacks some.
    pub(crate) fn has_sent_all_before(&self, generation: u32) -> bool {
        let is_unsent = |event: &Event| {
            event.template().0 == SCHEMA_ID
                && event.head.generation != generation
                && !event.head.flags.has(EventFlags::POSS_RESEND)
        };
        match self.reading {
            Reading::Nothing => self.gap != Gap::Certain && !self.events.iter().any(is_unsent),
            Reading::Part => false,
            Reading::ToTheEnd => true,
        }
    }

    /// The client has everything that was sent.
    pub(crate) fn note_orderly_logout(&mut self) {
        while self.has_doubts() && self.gap == Gap::None {
            self.confirm_oldest();
        }
    }

    /// The client has logged on, and can request all of them. It gets time for that resend.
    pub(crate) fn note_logon(&mut self, now: u64) {
        let is_sent = |report: &Event| report.head.flags.has(EventFlags::POSS_RESEND);
        let mut reports = self.events.iter().filter(|event| event.template().0 == SCHEMA_ID);
        self.gap = match reports.next_back() {
            None => Gap::None,
            Some(newest) if is_sent(newest) && self.gap != Gap::Certain => Gap::Possible,
            Some(_) => Gap::Certain,
        };
        self.has_logged_on = true;
        self.has_overflowed = false;
        self.is_carry_deferred = false;
        for event in &mut self.events {
            event.head.flags = event.head.flags.with(EventFlags::POSS_RESEND);
            event.head.time = (now + DOUBT_NS).into();
        }
    }

    /// The same reports when rules 18 begin. They have no numbers, so any resend covers them.
    pub(crate) fn into_unconfirmed(mut self, next_in: u64, now: u64) -> Unconfirmed {
        let awaits_logon = self.carries_at_logon && !self.has_logged_on;
        let mut unconfirmed = Unconfirmed::default();
        unconfirmed.is_carry_owed = self.carries_at_logon;
        unconfirmed.has_dropped_unwritten = self.has_overflowed;
        unconfirmed.reading = self.reading;
        while let Some(kept) = pop_report(&mut self.events) {
            let was_sent = kept.report.head.flags.has(EventFlags::POSS_RESEND);
            if was_sent && self.gap != Gap::Certain && !awaits_logon {
                unconfirmed.keep_written(&kept);
            } else {
                unconfirmed.keep_unwritten(&kept);
            }
        }
        if self.gap == Gap::Possible {
            unconfirmed.note_logon(next_in, now);
        }
        unconfirmed
    }

    pub(crate) fn third_parties(&self) -> impl Iterator<Item = u32> {
        self.events.iter().map(Event::third_party)
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        w.flag(self.carries_at_logon);
        w.flag(self.is_carry_deferred);
        w.flag(self.has_overflowed);
        w.flag(self.has_logged_on);
        w.u8(self.gap as u8);
        w.u8(self.reading as u8);
        save_events(w, &self.events);
    }

    pub(crate) fn load(r: &mut Reader<'_>, third_parties: usize) -> Result<Self, SnapshotError> {
        let carries_at_logon = r.flag()?;
        let is_carry_deferred = r.flag()?;
        let has_overflowed = r.flag()?;
        let has_logged_on = r.flag()?;
        let gap = [Gap::None, Gap::Possible, Gap::Certain].get(usize::from(r.u8()?)).copied();
        r.check(gap.is_some(), "an invalid gap")?;
        let gap = gap.unwrap_or_default();
        let reading = Reading::load(r)?;
        let events = load_events(r, third_parties)?;
        Ok(Self {
            events,
            gap,
            reading,
            carries_at_logon,
            has_logged_on,
            is_carry_deferred,
            has_overflowed,
        })
    }
}
