//! Groups records into matching events: what one request did to one instrument.
//!
//! An event ends with a record that says so, or with the next exchange timestamp. Events of several
//! instruments can be interleaved. A bounded number is read ahead.

use crate::file::MarketFile;
use crate::record::{Action, Omission, Price, Record};
use anyhow::{anyhow, bail};
use std::collections::{BTreeMap, VecDeque};

/// Events that are read ahead at the start, to find the instruments and their ticks.
const PREVIEW_EVENTS: usize = 4096;
/// The preview ends after this many records beyond the first event, selected or not.
const PREVIEW_RECORDS_MAX: usize = 200_000;
/// Bounds the memory for a file whose events never end.
const EVENT_RECORDS_MAX: usize = 1 << 16;

pub(super) struct Events {
    pub(super) file: MarketFile,
    pub(super) omissions: BTreeMap<Omission, u64>,
    /// Records that belong to no event.
    pub(super) skipped: u64,
    /// With their times. Empty only at the end of the file, or before `failure`.
    ready: VecDeque<(u64, Vec<Record>)>,
    /// Unfinished events, at most one for each instrument. All have the same `event_ns`.
    open: Vec<Vec<Record>>,
    time_ns: u64,
    /// Why reading has stopped. It is returned after the events before it, again and again.
    failure: Option<String>,
}

impl Events {
    pub(super) fn new(file: MarketFile) -> anyhow::Result<Self> {
        let mut events = Self {
            file,
            omissions: BTreeMap::new(),
            skipped: 0,
            ready: VecDeque::new(),
            open: Vec::new(),
            time_ns: 0,
            failure: None,
        };
        let mut has_more = true;
        while has_more && events.ready.is_empty() {
            has_more = events.read()?;
        }
        for _ in 0..PREVIEW_RECORDS_MAX {
            has_more = has_more && events.ready.len() < PREVIEW_EVENTS && events.read()?;
        }
        if events.ready.is_empty() {
            let cause = events.file.missing_symbols();
            bail!("{}: {}", events.file.name(), cause.as_deref().unwrap_or("it has no orders"));
        }
        Ok(events)
    }

    pub(super) fn next_time_ns(&self) -> Option<u64> {
        let failure_ns = self.failure.as_ref().map(|_| self.time_ns);
        self.ready.front().map(|(time_ns, _)| *time_ns).or(failure_ns)
    }

    pub(super) fn coming_prices(&self) -> impl Iterator<Item = (usize, Price)> {
        let records = self.ready.iter().flat_map(|(_, records)| records);
        records.filter_map(|record| match record.action {
            Action::Add { shown, .. } | Action::Modify { shown, .. } => {
                Some((record.instrument, shown.price))
            }
            _ => None,
        })
    }

    /// The time and records of the next event.
    pub(super) fn pop(&mut self) -> anyhow::Result<Option<(u64, Vec<Record>)>> {
        let Some(event) = self.ready.pop_front() else {
            return self.failure.as_ref().map_or(Ok(None), |failure| Err(anyhow!("{failure}")));
        };
        while self.ready.is_empty() && self.failure.is_none() {
            match self.read() {
                Ok(true) => {}
                Ok(false) => break,
                Err(error) => self.failure = Some(format!("{error:#}")),
            }
        }
        Ok(Some(event))
    }

    /// Reads one record. `false`: the file has ended.
    fn read(&mut self) -> anyhow::Result<bool> {
        let Some(record) = self.file.read()? else {
            self.end_all();
            return Ok(false);
        };
        if let Action::Omit(omission) = record.action {
            *self.omissions.entry(omission).or_default() += 1;
            self.skipped += 1;
            return Ok(true);
        }
        let stands_alone = matches!(record.action, Action::Clear | Action::Status(_));
        if stands_alone || self.open.first().is_some_and(|it| it[0].event_ns != record.event_ns) {
            self.end_all();
        }
        let known = self.open.iter().position(|it| it[0].instrument == record.instrument);
        let at = known.unwrap_or_else(|| {
            self.open.push(Vec::with_capacity(1));
            self.open.len() - 1
        });
        self.open[at].push(record);
        if stands_alone || record.ends_event || self.open[at].len() == EVENT_RECORDS_MAX {
            let records = self.open.remove(at);
            self.end(records);
        }
        Ok(true)
    }

    fn end_all(&mut self) {
        std::mem::take(&mut self.open).into_iter().for_each(|records| self.end(records));
    }

    /// An event takes effect with its last record.
    fn end(&mut self, records: Vec<Record>) {
        let time_ns = records[records.len() - 1].time_ns;
        if time_ns < self.time_ns {
            *self.omissions.entry(Omission::EarlierTimestamp).or_default() += 1;
        }
        self.time_ns = self.time_ns.max(time_ns);
        self.ready.push_back((self.time_ns, records));
    }
}
