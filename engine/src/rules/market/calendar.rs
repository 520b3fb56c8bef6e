//! Changes of phase at fixed times: the lines of the schedule, their groups, and the expiry of
//! instruments.
//!
//! `state/admin/calendar.rs` has the groups and expiry times, and `phases.rs` carries out a change.

use crate::log::output::Output;
use crate::state::admin::calendar::{FIRST_GROUP, SCHEDULE_LINES_MAX};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::is_call;
use crate::state::market::tick_table::BANDS_MAX;
use crate::state::market::timetable::{LINES_MAX, Line, next_time_of_day};
use crate::state::tasks::{MassResponse, Scope};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, CancelCause, Phase, PhaseReason};
use sbe_schemas::units::NS_PER_DAY;

type Applied = Result<(), AdminResult>;

impl Engine {
    /// Starts the line or expiry that is due first. Lines go first, so that an auction which ends
    /// at the expiry time still trades.
    pub(crate) fn fire_calendar(&mut self, due: u64, sink: &mut Output<'_>) {
        let lines = (0..).zip(&mut self.timetable);
        let mut lines = lines.filter_map(|(number, line)| Some((number, line.as_mut()?)));
        if let Some((number, line)) = lines.find(|(_, line)| line.due == due) {
            if self.rules.has_recovery() && line.skip_missed_days(self.now) {
                return self.update_calendar_due();
            }
            line.act(self.now, self.rules);
            let Line { instrument, phase, .. } = *line;
            let reason = self.reason_of_line(phase, due);
            match self.admin.calendar.line_groups.get(&number) {
                Some(&group) => self.request_group_phase(group, phase, reason, sink),
                None => self.request_phase(instrument, Some(phase), reason, sink),
            }
        } else if let Some(expired) = self.admin.calendar.take_expiry(due) {
            self.publish_description(expired, BANDS_MAX, sink);
            self.request_phase(Some(expired), None, PhaseReason::Schedule, sink);
            let cause = CancelCause::ExpireTime;
            self.start_mass_cancel(
                Scope::Everyone,
                Some(expired),
                None,
                cause,
                MassResponse::Nobody,
                sink,
            );
        }
        self.update_calendar_due();
    }

    /// Recomputes when the calendar is next due, after a change of a line or an expiry.
    pub(crate) fn update_calendar_due(&mut self) {
        let lines = self.timetable.iter().flatten().map(|line| line.due);
        self.admin.calendar.due = lines.fold(self.admin.calendar.next_expiry(), u64::min);
        self.update_next_due();
    }

    /// Whether a line that is due at this time ends the call of an instrument.
    pub(crate) fn schedule_ends_call_at(&self, due: u64) -> bool {
        let calendar = &self.admin.calendar;
        let ends_call = |number: u32, line: &Line| {
            let group = calendar.line_groups.get(&number).copied();
            (0..).map(InstrumentIndex).zip(&self.instruments).any(|(instrument, definition)| {
                is_call(definition.phase)
                    && line.instrument.is_none_or(|selected| selected == instrument)
                    && calendar.includes(group, instrument)
            })
        };
        (0..).zip(&self.timetable).any(|(number, line)| {
            line.is_some_and(|line| {
                line.due == due
                    && matches!(line.phase, Phase::Continuous | Phase::Closed)
                    && ends_call(number, &line)
            })
        })
    }

    /// Whether an overdue line or expiry will change the phase of an instrument.
    pub(crate) fn awaits_calendar(&self, instrument: InstrumentIndex) -> bool {
        let calendar = &self.admin.calendar;
        let is_due = |(number, line): (u32, &Option<Line>)| {
            line.is_some_and(|line| {
                line.due <= self.now
                    && line.instrument.is_none_or(|selected| selected == instrument)
            }) && calendar.includes(calendar.line_groups.get(&number).copied(), instrument)
        };
        calendar.due <= self.now
            && (calendar.expires_by(instrument, self.now) && !calendar.has_expired(instrument)
                || (0..).zip(&self.timetable).any(is_due))
    }

    /// The next time of a line of the timetable; `None`: it has none.
    pub(crate) fn due_of_line(&self, line: u32) -> Option<u64> {
        let line = self.timetable.get(line as usize).copied().flatten()?;
        Some(line.due).filter(|due| *due != u64::MAX)
    }

    /// Whether the timetable has a line with this number, phase and target.
    pub(crate) fn is_logged_as(&self, define: &j::ScheduleDefine) -> bool {
        let number = define.line.get();
        let Some(Some(line)) = self.timetable.get(number as usize) else { return false };
        let group = self.admin.calendar.line_groups.get(&number).map(|group| FIRST_GROUP + group);
        let target = group.or(line.instrument.map(InstrumentIndex::number));
        define.phase == line.phase.into() && define.instrument == target.unwrap_or(0)
    }

    /// The lines that the timetable can have.
    pub(crate) fn schedule_lines_max(&self) -> usize {
        if self.rules.schedules_groups() { SCHEDULE_LINES_MAX } else { LINES_MAX }
    }

    /// Defines a line of the timetable.
    pub(crate) fn on_schedule_define(&mut self, define: &j::ScheduleDefine) -> Applied {
        let number = define.line.get();
        let target = define.instrument.get();
        let time_ns = define.time_ns.get();
        let index = number as usize;
        if index >= self.schedule_lines_max() {
            return Err(AdminResult::OutOfRange);
        }
        let phase = define.phase.known().ok_or(AdminResult::OutOfRange)?;
        let group =
            if self.rules.schedules_groups() { target.checked_sub(FIRST_GROUP) } else { None };
        let instrument = if group.is_none() { InstrumentIndex::from_number(target) } else { None };
        if instrument.is_some_and(|index| index.place() >= self.instruments.len()) {
            return Err(AdminResult::UnknownInstrument);
        }
        let is_one_time = self.rules.has_one_time_schedule() && time_ns >= NS_PER_DAY;
        let due = if is_one_time { time_ns } else { next_time_of_day(self.now, time_ns) };
        let is_active = define.active.known() == Some(Boolean::True);
        self.timetable.resize(self.timetable.len().max(index + 1), None);
        self.timetable[index] = is_active.then_some(Line { instrument, time_ns, phase, due });
        match group {
            Some(group) if is_active => self.admin.calendar.line_groups.insert(number, group),
            _ => self.admin.calendar.line_groups.remove(&number),
        };
        self.update_calendar_due();
        Ok(())
    }

    pub(crate) fn on_group_member(&mut self, set: &j::GroupMemberSet) -> Applied {
        let member = (set.group.get(), self.known_instrument(set.instrument.get())?.0);
        let members = &mut self.admin.calendar.members;
        match set.is_member.known() {
            _ if member.0 as usize >= SCHEDULE_LINES_MAX => return Err(AdminResult::OutOfRange),
            Some(Boolean::True) => members.insert(member),
            _ => members.remove(&member),
        };
        Ok(())
    }

    /// Sets an instrument's expiry. A time that has passed takes effect directly after this
    /// command.
    pub(crate) fn on_expiry_set(&mut self, set: &j::ExpirySet) -> Applied {
        let instrument = self.known_instrument(set.instrument.get())?;
        if self.admin.calendar.has_expired(instrument) {
            return Err(AdminResult::NotActive);
        }
        self.admin.calendar.set_expiry(instrument, set.time.get());
        self.update_calendar_due();
        Ok(())
    }

    pub(crate) fn known_instrument(&self, number: u32) -> Result<InstrumentIndex, AdminResult> {
        let instrument = InstrumentIndex::from_number(number);
        instrument
            .filter(|instrument| instrument.place() < self.instruments.len())
            .ok_or(AdminResult::UnknownInstrument)
    }
}
