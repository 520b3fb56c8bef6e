//! The groups of the schedule, and the expiry times of instruments. Empty before rules 15.
//!
//! The lines themselves are `Engine::timetable`. Next: `rules/market/calendar.rs`.

use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::indices::InstrumentIndex;
use std::collections::{BTreeMap, BTreeSet};

/// Lines of the schedule since rules 15, and so also its groups.
pub const SCHEDULE_LINES_MAX: usize = 256;

/// `ScheduleDefine::instrument` of a line for group 0.
pub const FIRST_GROUP: u32 = 1 << 31;

/// `PhaseUpdate::instrument` that stands for the instruments which are not listed yet.
pub const LATER_LISTINGS: u32 = u32::MAX;

pub(crate) struct Calendar {
    /// The group of each line that has one.
    pub(crate) line_groups: BTreeMap<u32, u32>,
    /// Group and instrument.
    pub(crate) members: BTreeSet<(u32, u32)>,
    /// By instrument, also after they have passed.
    pub(crate) expiry_times: BTreeMap<u32, u64>,
    /// Time and instrument of those that have not taken effect.
    pending: BTreeSet<(u64, u32)>,
    /// The earliest line or expiry. Derived, so that an order's timer does not search for it.
    pub(crate) due: u64,
}

impl Default for Calendar {
    fn default() -> Self {
        Self {
            line_groups: BTreeMap::new(),
            members: BTreeSet::new(),
            expiry_times: BTreeMap::new(),
            pending: BTreeSet::new(),
            due: u64::MAX,
        }
    }
}

impl Calendar {
    /// Whether a change for this group, or without one for all, includes an instrument.
    pub(crate) fn includes(&self, group: Option<u32>, at: InstrumentIndex) -> bool {
        group.is_none_or(|group| self.members.contains(&(group, at.0)))
    }

    /// The first instrument of a group in `from..end`, or else `end`.
    pub(crate) fn member_from(&self, group: u32, from: u32, end: u32) -> u32 {
        self.members.range((group, from)..(group, end)).next().map_or(end, |(_, at)| *at)
    }

    /// 0 removes it. The instrument must not have expired.
    pub(crate) fn set_expiry(&mut self, at: InstrumentIndex, time: u64) {
        if let Some(before) = self.expiry_times.remove(&at.0) {
            self.pending.remove(&(before, at.0));
        }
        if time != 0 {
            self.expiry_times.insert(at.0, time);
            self.pending.insert((time, at.0));
        }
    }

    pub(crate) fn next_expiry(&self) -> u64 {
        self.pending.first().map_or(u64::MAX, |(time, _)| *time)
    }

    /// Marks the first instrument with this expiry time as expired.
    pub(crate) fn take_expiry(&mut self, due: u64) -> Option<InstrumentIndex> {
        self.pending.first().filter(|(time, _)| *time == due)?;
        self.pending.pop_first().map(|(_, at)| InstrumentIndex(at))
    }

    /// Whether its time has come, even if its timer has yet to fire.
    pub(crate) fn expires_by(&self, at: InstrumentIndex, now: u64) -> bool {
        self.expiry_times.get(&at.0).is_some_and(|time| *time <= now)
    }

    pub(crate) fn has_expired(&self, at: InstrumentIndex) -> bool {
        self.expiry_times.get(&at.0).is_some_and(|time| !self.pending.contains(&(*time, at.0)))
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { line_groups, members, expiry_times, pending: _, due: _ } = self;
        w.count(line_groups.len());
        for (line, group) in line_groups {
            w.u32(*line);
            w.u32(*group);
        }
        w.count(members.len());
        for (group, at) in members {
            w.u32(*group);
            w.u32(*at);
        }
        w.count(expiry_times.len());
        for (at, time) in expiry_times {
            w.u32(*at);
            w.u64(*time);
            w.flag(self.has_expired(InstrumentIndex(*at)));
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, counts: &Counts) -> Result<Self, SnapshotError> {
        let mut calendar = Self::default();
        for _ in 0..r.u32()? {
            calendar.line_groups.insert(r.u32()?, r.u32()?);
        }
        for _ in 0..r.u32()? {
            calendar.members.insert((r.u32()?, r.index_below(counts.instruments)?));
        }
        for _ in 0..r.u32()? {
            let at = r.index_below(counts.instruments)?;
            let time = r.u64()?;
            calendar.expiry_times.insert(at, time);
            if !r.flag()? {
                calendar.pending.insert((time, at));
            }
        }
        Ok(calendar)
    }
}
