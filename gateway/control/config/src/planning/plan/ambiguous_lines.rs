//! Refuses a line of the schedule that leaves open whether the venue's zone or holidays apply.
//!
//! A line inherits neither: that would move the hours of one that is in UTC on purpose, and close an
//! instrument that trades daily. As in `hazards.rs`, only the edit that adds an ambiguity fails.

use super::super::draft::Edit;
use super::super::phases::{opens, overlap};
use super::{Checked, Planner};
use crate::{Config, listed};
use admin::entity::fields_of;
use admin::reference::ScheduleLine;
use admin::{Key, Kind};

impl Planner<'_> {
    pub(super) fn check_zones(&self, edits: &[Edit]) -> Checked {
        let Some(before) = self.settings_before(edits) else { return Ok(()) };
        let known = lines_without_zone(&before);
        let lines = lines_without_zone(self.settings);
        if lines.iter().all(|line| is_among(line, &known)) {
            return Ok(());
        }
        let zone = self.settings.venue.time_zone.as_deref().unwrap_or_default();
        let problem = format!(
            "the venue's zone is {zone}, but the lines at {} have none, and would act in UTC",
            listed(lines.iter().map(|line| &line.time))
        );
        let fix = format!("give each line time_zone = \"{zone}\", or \"UTC\" if that is meant");
        self.error(&Key::new(Kind::Schedule, ""), problem, &fix)
    }

    pub(super) fn check_holidays(&self, edits: &[Edit]) -> Checked {
        let Some(before) = self.settings_before(edits) else { return Ok(()) };
        let known = openings_on_holidays(&before);
        let lines = openings_on_holidays(self.settings);
        let holidays = &self.settings.venue.holidays;
        let has_new_holiday = holidays.iter().any(|day| !before.venue.holidays.contains(day));
        if lines.iter().all(|line| is_among(line, &known) && !has_new_holiday) {
            return Ok(());
        }
        let problem = format!(
            "the lines at {} have no `days`, and so would open the market on the venue's holidays",
            listed(lines.iter().map(|line| &line.time))
        );
        let fix = "give each line `days`, even if that is all seven";
        self.error(&Key::new(Kind::Schedule, ""), problem, fix)
    }

    /// `None`: the edits change neither the venue nor the schedule.
    fn settings_before(&self, edits: &[Edit]) -> Option<Config> {
        edits.iter().find(|edit| matches!(edit.key.kind, Kind::Venue | Kind::Schedule))?;
        let mut before = self.store.settings(self.settings);
        if !self.store.has(&Key::new(Kind::Schedule, "")) {
            before.schedule.clear();
        }
        Some(before)
    }
}

fn is_among(line: &ScheduleLine, others: &[&ScheduleLine]) -> bool {
    let line = fields_of(line);
    others.iter().any(|other| fields_of(other) == line)
}

fn lines_without_zone(settings: &Config) -> Vec<&ScheduleLine> {
    let is_utc = |name: &String| ["UTC", "Etc/UTC"].iter().any(|it| it.eq_ignore_ascii_case(name));
    if settings.venue.time_zone.as_ref().is_none_or(is_utc) {
        return Vec::new();
    }
    settings.schedule.iter().filter(|line| line.time_zone.is_none()).collect()
}

/// The daily lines that open a market which is meant to rest on holidays.
fn openings_on_holidays(settings: &Config) -> Vec<&ScheduleLine> {
    if settings.venue.holidays.is_empty() {
        return Vec::new();
    }
    let lines = &settings.schedule;
    let weekly = Vec::from_iter(lines.iter().filter(|line| line.days.is_some()));
    // Beside markets that have holidays, another may be meant to trade every day.
    let is_meant_to_rest =
        |line: &&ScheduleLine| weekly.is_empty() || weekly.iter().any(|other| overlap(line, other));
    let is_daily = |line: &&ScheduleLine| line.days.is_none() && line.dates.is_empty();
    lines.iter().filter(|line| opens(line)).filter(is_daily).filter(is_meant_to_rest).collect()
}
