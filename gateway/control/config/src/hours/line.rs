//! The times of one `[[schedule]]` line.

use crate::hours::{date_of, plus, utc_ns};
use jiff::civil::{Date, Time, Weekday};
use jiff::tz::TimeZone;
use sbe_schemas::units::NS_PER_S;

/// Days ahead in which a line must act, or it is over.
const DAYS_AHEAD: i64 = 400;

/// A line, parsed.
#[derive(Clone, Debug)]
pub(crate) struct LocalLine {
    pub(super) time: Time,
    pub(super) zone: TimeZone,
    pub(super) days: Vec<Weekday>,
    /// Days on which it acts besides `days`.
    pub(super) dates: Vec<Date>,
    /// Days on which `days` do not count.
    pub(super) holidays: Vec<Date>,
    /// Its further times at the ends of holidays (`postponed.rs`).
    pub(super) postponed: Vec<u64>,
}

impl LocalLine {
    /// The first time after `time` at which the line acts; `None`: it is over.
    pub(super) fn after(&self, time: u64) -> Option<u64> {
        let own = self.own_times(time, 1).find(|at| *at > time);
        self.postponed.iter().copied().filter(|at| *at > time).chain(own).min()
    }

    /// The last time up to `time` at which the line has acted.
    pub(super) fn until(&self, time: u64) -> Option<u64> {
        let own = self.own_times(time, -1).find(|at| *at <= time);
        self.postponed.iter().copied().filter(|at| *at <= time).chain(own).max()
    }

    /// Its time on a date, if it is one of its days or dates, holiday or not.
    pub(super) fn planned_on(&self, date: Date) -> Option<u64> {
        let is_planned = self.days.contains(&date.weekday()) || self.dates.contains(&date);
        utc_ns(date, self.time, &self.zone).filter(|_| is_planned)
    }

    pub(super) fn acts_on(&self, date: Date) -> bool {
        let weekly = self.days.contains(&date.weekday()) && !self.holidays.contains(&date);
        weekly || self.dates.contains(&date)
    }

    /// From the day of `time` on, forwards or backwards. A postponed time replaces one in its second.
    fn own_times(&self, time: u64, direction: i64) -> impl Iterator<Item = u64> {
        let today = date_of(time, &self.zone);
        let dates = (0..=DAYS_AHEAD).filter_map(move |day| plus(today?, direction * day));
        let times = dates
            .filter(|date| self.acts_on(*date))
            .filter_map(|date| utc_ns(date, self.time, &self.zone));
        times.filter(|at| self.postponed.iter().all(|other| other / NS_PER_S != at / NS_PER_S))
    }
}
