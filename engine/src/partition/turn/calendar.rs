//! Logs the times that follow a local clock: session hours, the end of the day, and schedule lines.

use super::{Partition, run_of};
use crate::log::Log;
use crate::partition::reference_data::BY_CALENDAR;
use crate::state::sessions::hours::{Calendar, Window};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;
use std::sync::Arc;

impl<L: Log> Partition<L> {
    /// Replaces the source of session hours, of the end of the day, and of the times of those
    /// `lines` that follow a local clock.
    pub fn set_calendar(
        &mut self,
        calendar: Option<Arc<dyn Calendar>>,
        lines: &[j::ScheduleDefine],
    ) {
        self.calendar = calendar;
        self.day_end = 0;
        self.local_lines =
            lines.iter().filter(|line| line.time_ns.get() == BY_CALENDAR).copied().collect();
        self.are_lines_compared = false;
        if self.live {
            self.add_windows(self.last_time);
            self.calendar_in_flight |= !self.priority_runs.is_empty();
        }
    }

    /// Appends, for each row of session hours, the window at or after `time` and the following one.
    pub(super) fn add_windows(&mut self, time: u64) {
        let Some(calendar) = &self.calendar else { return };
        for row in 1..=calendar.rows() {
            let Some(first) = calendar.window_after(row, time) else { continue };
            self.priority_runs.push_back(run_of(&window_slot(row, &first, Boolean::True)));
            if first.opens <= time
                && let Some(next) = calendar.window_after(row, first.closes)
            {
                self.priority_runs.push_back(run_of(&window_slot(row, &next, Boolean::False)));
            }
        }
    }

    /// Appends the next window for each row whose current one has begun.
    pub(super) fn push_windows(&mut self) {
        let Some(calendar) = &self.calendar else { return };
        if self.calendar_in_flight {
            return;
        }
        for (row, hours) in (1..=calendar.rows()).zip(self.engine.hours()) {
            if hours.next.is_some() {
                continue;
            }
            let after = hours.now.map_or(self.last_time, |window| window.closes);
            if let Some(next) = calendar.window_after(row, after) {
                let slot = window_slot(row, &next, Boolean::False);
                self.calendar_in_flight |= self.pending.push(&slot);
            }
        }
    }

    /// Appends the end of the trading day if it follows a local clock. Earlier rules know only UTC.
    pub(super) fn push_day_end(&mut self) {
        let Some(calendar) = &self.calendar else { return };
        let known = self.engine.day_ends();
        if self.day_end == known
            || self.calendar_in_flight
            || !self.engine.active_rules().has_local_day_end()
        {
            return;
        }
        match calendar.day_end_after(self.last_time) {
            Some(time) if time != known => {
                let set = j::DayEndSet { time: time.into(), ..j::DayEndSet::ZERO };
                self.calendar_in_flight |= self.pending.push(&set);
            }
            _ => self.day_end = known,
        }
    }

    /// Appends the next time of each line of the timetable that follows a local clock, if it has none
    /// ahead or one from another calendar. Earlier rules know no single times.
    pub(super) fn push_schedule_lines(&mut self) {
        let Some(calendar) = &self.calendar else { return };
        if self.local_lines.is_empty()
            || self.calendar_in_flight
            || !self.engine.active_rules().has_one_time_schedule()
        {
            return;
        }
        let engine = &self.engine;
        let last_time = self.last_time;
        let pending = &mut self.pending;
        let in_flight = &mut self.calendar_in_flight;
        let are_compared = std::mem::replace(&mut self.are_lines_compared, true);
        let stays_compared = &mut self.are_lines_compared;
        self.local_lines.retain(|line| {
            let due = engine.due_of_line(line.line.get());
            if due.is_some_and(|due| are_compared || due <= last_time) {
                return true;
            }
            let next = calendar.line_after(line.line.get(), last_time);
            if next != due {
                let time_ns = next.unwrap_or(BY_CALENDAR).into();
                let is_pushed = pending.push(&j::ScheduleDefine { time_ns, ..*line });
                *in_flight |= is_pushed;
                *stays_compared &= is_pushed;
            }
            next.or(due).is_some()
        });
    }

    /// Moves each line that was missed to its last time up to `now`.
    pub(super) fn skip_missed_days(&mut self, now: u64) {
        let Some(calendar) = &self.calendar else { return };
        for line in &self.local_lines {
            let number = line.line.get();
            let next_time = |time: &u64| calendar.line_after(number, *time);
            let missed = std::iter::successors(next_time(&self.last_time), next_time);
            let Some(last) = missed.take_while(|time| *time <= now).last() else { continue };
            // The file may have changed the line since it was logged. Then its plan sets the phase.
            let logged = self.engine.timetable.get(number as usize).copied().flatten();
            if logged.is_some_and(|it| it.due != last && self.engine.is_logged_as(line)) {
                self.priority_runs
                    .push_back(run_of(&j::ScheduleDefine { time_ns: last.into(), ..*line }));
            }
        }
    }
}

fn window_slot(row: u32, window: &Window, anew: Boolean) -> j::SessionWindow {
    j::SessionWindow {
        hours: row.into(),
        opens: window.opens.into(),
        closes: window.closes.into(),
        numbers_from: window.numbers_from.into(),
        anew: anew.into(),
        ..j::SessionWindow::ZERO
    }
}
