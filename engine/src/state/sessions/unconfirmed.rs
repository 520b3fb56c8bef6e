//! The reports that a client has not confirmed, kept for a scheduled reset of its sequence numbers.
//!
//! ```text
//! no connection ─► unwritten ── resend ─► written ── Logout, answered TestRequest ─► dropped
//! ```
//! Since rules 18. Next: `rules/session/receipts.rs`, and `rules/session/carry.rs` for the reset.

use crate::log::event::Event;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::saved_messages::{load_message, save_message};
use sbe_schemas::types::{EventFlags, EventHead};
use sbe_schemas::units::NS_PER_S;
use std::collections::VecDeque;
use std::ops::RangeInclusive;
use zerocopy::IntoBytes;

/// Events that one session keeps, 32 MiB. A report with details takes two.
pub(super) const EVENTS_MAX: usize = 1 << 17;

/// An SBE client may be this far behind with its reading when it sends a message.
pub(super) const DOUBT_NS: u64 = 30 * NS_PER_S;
/// The same in events. With so many, a FIX client gets its TestRequest at once.
pub(super) const DOUBT_EVENTS_MAX: usize = 1024;

/// The report has its TransactTime in `received`, and in `time` when it was written.
pub(crate) struct KeptReport {
    pub(crate) report: Event,
    pub(crate) details: Option<Event>,
}

/// A TestRequest that awaits its response.
#[derive(Clone, Copy)]
struct Probe {
    /// The number of written events that precede it.
    events: usize,
}

/// How much of its previous version an SBE client has requested.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Reading {
    #[default]
    Nothing,
    Part,
    ToTheEnd,
}

/// In both queues a report is followed by its details, which have its generation and number.
#[derive(Default)]
pub(crate) struct Unconfirmed {
    /// In the order of their numbers. One that the client may have got before has `POSS_RESEND`.
    unwritten: VecDeque<Event>,
    /// In the order in which they were written. All have `POSS_RESEND`.
    written: VecDeque<Event>,
    /// So many of `written` went to earlier connections, and the client may yet request them.
    inherited: usize,
    /// The client's next sequence number after its logon.
    first_number: u64,
    probe: Option<Probe>,
    /// TestReqID (112) of the latest probe.
    probe_id: u64,
    /// The client lacks what a scheduled reset has carried, so its own reset drops nothing.
    pub(crate) is_carry_owed: bool,
    pub(super) has_dropped_unwritten: bool,
    has_dropped_written: bool,
    pub(crate) reading: Reading,
}

impl Unconfirmed {
    pub(crate) fn keep_unwritten(&mut self, kept: &KeptReport) {
        self.make_room();
        self.unwritten.extend(kept.events());
    }

    pub(crate) fn keep_written(&mut self, kept: &KeptReport) {
        self.make_room();
        self.written.extend(kept.events());
    }

    fn make_room(&mut self) {
        while self.written.len() + self.unwritten.len() + 2 > EVENTS_MAX {
            // A few written ones stay, so that a client that confirms them in time loses none.
            if self.written.len() > DOUBT_EVENTS_MAX {
                self.drop_oldest_written();
                self.has_dropped_written = true;
            } else {
                pop_report(&mut self.unwritten);
                self.has_dropped_unwritten = true;
            }
        }
    }

    fn drop_oldest_written(&mut self) {
        self.drop_written(1 + usize::from(self.written[0].has_details()));
    }

    fn drop_written(&mut self, events: usize) {
        self.written.drain(..events);
        self.inherited = self.inherited.saturating_sub(events);
        if let Some(probe) = &mut self.probe {
            probe.events = probe.events.saturating_sub(events);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.written.is_empty() && self.unwritten.is_empty()
    }

    pub(crate) fn has_written(&self) -> bool {
        !self.written.is_empty()
    }

    /// Whether the client may lack reports from before its logon.
    pub(crate) fn lacks_earlier(&self) -> bool {
        self.has_unwritten() || self.inherited != 0
    }

    fn has_unwritten(&self) -> bool {
        !self.unwritten.is_empty()
    }

    pub(crate) fn has_many_written(&self) -> bool {
        self.written.len() > DOUBT_EVENTS_MAX
    }

    // --- What the client does -------------------------------------------------------------------

    /// The client gets time to request what its earlier connections have lost.
    pub(crate) fn note_logon(&mut self, first_number: u64, now: u64) {
        self.first_number = first_number;
        self.inherited = self.written.len();
        self.probe = None;
        if let Some(oldest) = self.written.front_mut() {
            oldest.head.time = (now + DOUBT_NS).into();
        }
    }

    /// A client that is logged on may learn of the unwritten reports by a query.
    pub(crate) fn doubt_unwritten(&mut self) {
        for event in &mut self.unwritten {
            event.head.flags = event.head.flags.with(EventFlags::POSS_RESEND);
        }
    }

    /// The reports with these numbers are written again.
    pub(crate) fn note_resend(&mut self, numbers: RangeInclusive<u64>, now: u64) {
        // The client may have discarded the TestRequest, or answered it ahead of its gap.
        self.probe = None;

        // A client that recovers in portions also lacks the later reports of earlier connections.
        let mut inherited = 0..std::mem::take(&mut self.inherited);
        if !inherited.is_empty() {
            self.written.retain(|event| {
                let is_lacking = inherited.next().is_some() && number_of(event) > *numbers.end();
                if is_lacking {
                    self.unwritten.push_back(*event);
                }
                !is_lacking
            });
            self.unwritten.make_contiguous().sort_by_key(number_of);
        }

        // Reports from rules 17 have the number 0.
        for numbers in [0..=0, numbers] {
            let start = self.unwritten.partition_point(|event| number_of(event) < *numbers.start());
            let end = self.unwritten.partition_point(|event| number_of(event) <= *numbers.end());
            let resent = start..end.max(start);
            for event in self.unwritten.range_mut(resent.clone()) {
                event.head.flags = event.head.flags.with(EventFlags::POSS_RESEND);
                event.head.time = (now + DOUBT_NS).into();
            }
            // Removing a few from the middle would move megabytes. They stay, as possible resends.
            let moved = start.min(self.unwritten.len() - resent.end);
            if moved <= DOUBT_EVENTS_MAX + resent.len() {
                self.written.extend(self.unwritten.drain(resent));
            }
        }
        self.has_dropped_unwritten &= self.has_unwritten();
    }

    /// A Logout begins, of either side. `next_number` is the client's sequence number before it. If
    /// the client has sent nothing since its logon, it may not have requested its gap yet.
    pub(crate) fn note_last_request(&mut self, next_number: u64) {
        if next_number > self.first_number {
            self.inherited = 0;
        }
    }

    pub(crate) fn note_orderly_logout(&mut self) {
        self.written.truncate(self.inherited);
        self.has_dropped_written &= self.has_written();
        self.probe = None;
    }

    pub(crate) fn forget_probe(&mut self) {
        self.probe = None;
    }

    pub(crate) fn needs_probe(&self) -> bool {
        self.has_written() && self.probe.is_none()
    }

    /// Returns the TestReqID of a new probe, at least `id_min`.
    pub(crate) fn begin_probe(&mut self, id_min: u64) -> u64 {
        self.probe = Some(Probe { events: self.written.len() });
        self.probe_id = id_min.max(self.probe_id + 1);
        self.probe_id
    }

    /// Whether this is the TestReqID of the probe that awaits its response.
    pub(crate) fn is_open_probe(&self, id: u64) -> bool {
        self.probe.is_some() && id == self.probe_id
    }

    /// Returns whether this TestReqID confirms reports.
    pub(crate) fn note_answer(&mut self, id: u64) -> bool {
        let Some(probe) = self.probe.take_if(|_| id == self.probe_id) else { return false };
        self.drop_written(probe.events);
        // If none was left, some that were dropped may have followed the probe.
        self.has_dropped_written &= probe.events == 0;
        true
    }

    /// FIXP has no TestReqID. Drops what an SBE client has read if it was heard at this time.
    pub(crate) fn note_heard(&mut self, heard: u64) {
        while let Some(oldest) = self.written.front()
            && oldest.head.time.get() + if self.has_many_written() { 0 } else { DOUBT_NS } < heard
        {
            self.drop_oldest_written();
            self.has_dropped_written = false;
        }
    }

    // --- Resets ---------------------------------------------------------------------------------

    pub(crate) fn has_any_before(&self, generation: u32) -> bool {
        let mut oldest = self.written.front().into_iter().chain(self.unwritten.front());
        oldest.any(|event| event.head.generation != generation)
    }

    /// Whether an SBE client has had the chance to read all reports before this generation.
    pub(crate) fn has_written_all_before(&self, generation: u32) -> bool {
        match self.reading {
            Reading::Nothing => {
                self.unwritten.front().is_none_or(|event| event.head.generation == generation)
            }
            Reading::Part => false,
            Reading::ToTheEnd => true,
        }
    }

    pub(crate) fn has_dropped(&self) -> bool {
        self.has_dropped_unwritten || self.has_dropped_written
    }

    /// Moves out the reports that the client can no longer request, oldest first. It has not logged
    /// on in this generation, so that includes all written ones.
    pub(crate) fn take_reports_before(&mut self, generation: u32) -> VecDeque<Event> {
        let earlier = self.unwritten.partition_point(|event| event.head.generation != generation);
        let mut reports = std::mem::take(&mut self.written);
        reports.extend(self.unwritten.drain(..earlier));
        reports
            .make_contiguous()
            .sort_by_key(|event| (event.head.generation.get(), number_of(event)));
        self.inherited = 0;
        self.probe = None;
        self.has_dropped_unwritten = false;
        self.has_dropped_written = false;
        reports
    }

    pub(crate) fn third_parties(&self) -> impl Iterator<Item = u32> {
        self.written.iter().chain(&self.unwritten).map(Event::third_party)
    }

    // --- Snapshots ------------------------------------------------------------------------------

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        save_events(w, &self.unwritten);
        save_events(w, &self.written);
        w.count(self.inherited);
        w.u64(self.first_number);
        w.option(self.probe.map(|probe| probe.events as u64));
        w.u64(self.probe_id);
        w.flag(self.is_carry_owed);
        w.flag(self.has_dropped_unwritten);
        w.flag(self.has_dropped_written);
        w.u8(self.reading as u8);
    }

    pub(crate) fn load(r: &mut Reader<'_>, third_parties: usize) -> Result<Self, SnapshotError> {
        let loaded = Self {
            unwritten: load_events(r, third_parties)?,
            written: load_events(r, third_parties)?,
            inherited: r.u32()? as usize,
            first_number: r.u64()?,
            probe: r.option()?.map(|events| Probe { events: events as usize }),
            probe_id: r.u64()?,
            is_carry_owed: r.flag()?,
            has_dropped_unwritten: r.flag()?,
            has_dropped_written: r.flag()?,
            reading: Reading::load(r)?,
        };
        let probed = loaded.probe.map_or(0, |probe| probe.events);
        r.check(probed.max(loaded.inherited) <= loaded.written.len(), "too few written reports")?;
        Ok(loaded)
    }
}

impl KeptReport {
    fn events(&self) -> impl Iterator<Item = Event> {
        let EventHead { generation, number, .. } = self.report.head;
        let details = self.details.map(|mut details| {
            details.head = EventHead { generation, number, ..details.head };
            details
        });
        std::iter::once(self.report).chain(details)
    }
}

impl Reading {
    pub(crate) fn note_request(&mut self, reaches_end: bool) {
        if reaches_end {
            *self = Self::ToTheEnd;
        } else if *self == Self::Nothing {
            *self = Self::Part;
        }
    }

    pub(super) fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let reading =
            [Self::Nothing, Self::Part, Self::ToTheEnd].get(usize::from(r.u8()?)).copied();
        r.known(reading)
    }
}

fn number_of(event: &Event) -> u64 {
    event.head.number.get()
}

/// Removes the oldest report and its details.
pub(crate) fn pop_report(events: &mut VecDeque<Event>) -> Option<KeptReport> {
    let report = events.pop_front()?;
    let details = if report.has_details() { events.pop_front() } else { None };
    Some(KeptReport { report, details })
}

pub(super) fn save_events(w: &mut Writer<'_>, events: &VecDeque<Event>) {
    w.count(events.len());
    for event in events {
        save_message(w, event.as_bytes());
    }
}

pub(super) fn load_events(
    r: &mut Reader<'_>,
    third_parties: usize,
) -> Result<VecDeque<Event>, SnapshotError> {
    let mut events = VecDeque::new();
    for _ in 0..r.u32()? {
        let event: Event = load_message(r)?;
        let length = usize::from(event.head.length.get()).wrapping_sub(size_of_val(&event.head));
        let is_valid =
            length <= Event::MESSAGE_BYTES_MAX && event.third_party() as usize <= third_parties;
        r.check(is_valid, "an invalid undelivered report")?;
        events.push_back(event);
    }
    Ok(events)
}
