//! Gives each book the statistics of the day, from the parts that the partitions report.

use super::super::day_parts::{DayPart, DayParts};
use super::{Books, OWN};

impl Books {
    /// Forgets the figures of the books, because no client wants them. The parts of the other
    /// partitions stay, and keep arriving.
    pub(in crate::fix_market_data) fn withdraw_figures(&mut self) {
        self.day_parts.remove(&OWN);
        self.listed.values_mut().for_each(|listed| listed.figures = None);
        self.version += 1;
    }

    /// Holds back the books of a partition that has connected, until it reports its parts.
    pub(in crate::fix_market_data) fn await_figures(&mut self, partition: u8) {
        self.day_parts.remove(&partition);
        let own = self.listed.values_mut().filter(|listed| listed.source == partition);
        own.for_each(|listed| listed.figures = None);
        self.version += 1;
    }

    /// Takes the parts of another partition that have changed.
    pub(in crate::fix_market_data) fn add_day_parts(&mut self, partition: u8, changed: DayParts) {
        self.day_parts.entry(partition).or_default().extend(changed);
    }

    /// Takes all parts of this partition, and updates the figures of every book.
    pub(in crate::fix_market_data) fn update_figures(&mut self, own: DayParts, now: u64) {
        let Self { day_parts, sources, listed, version, changed, .. } = self;
        day_parts.insert(OWN, own);
        let is_complete = sources.keys().all(|partition| day_parts.contains_key(partition));
        for (number, listed) in listed.iter_mut() {
            // An instrument whose partition is down has an empty snapshot.
            let is_lost = !sources.contains_key(&listed.source);
            if !is_complete && !is_lost && listed.figures.is_none() {
                continue;
            }
            let parts = day_parts.values().filter_map(|parts| parts.get(&number).copied());
            let of_today = parts.filter(|part| !is_lost && now < part.day_end_ns);
            let figures = Some(of_today.reduce(DayPart::join).unwrap_or_default().figures);
            if listed.figures != figures {
                listed.figures = figures;
                changed.add(listed);
                *version += 1;
            }
        }
    }
}
