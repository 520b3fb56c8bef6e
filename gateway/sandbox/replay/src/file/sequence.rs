//! Reads several files as one, in the order of their records' times.
//!
//! Among rows of the same time, trades come first: `instant.rs` has the reason.
//! A file is opened when its first record is due, so consecutive days need no more memory than one.

use super::row::{Content, Row};
use super::source::{Layout, Source};
use super::symbols::Symbols;
use super::unpack::Location;
use anyhow::{bail, ensure};
use std::collections::VecDeque;
use std::sync::atomic::Ordering;

struct Open {
    /// Counts the files in the order in which they were opened.
    number: usize,
    source: Source,
    next: Option<Row>,
}

/// A row, and where it comes from.
pub(super) struct Next {
    pub(super) row: Row,
    /// Number of its file.
    pub(super) source: usize,
    /// The instrument's previous row was in another file, which has ended; with that row's time.
    pub(super) follows_ns: Option<u64>,
}

/// The last row of an instrument.
#[derive(Clone, Copy)]
struct Last {
    source: usize,
    time_ns: u64,
    is_order: bool,
}

pub(super) struct Sequence {
    pub(super) name: String,
    pub(super) layout: Layout,
    pub(super) is_cme: bool,
    pub(super) has_opening_book: bool,
    /// With the time of their first record and their size.
    waiting: VecDeque<(u64, Location, u64)>,
    open: Vec<Open>,
    opened: usize,
    last: Vec<Option<Last>>,
    /// The kinds of all files, and the notes of those that have ended.
    notes: Vec<String>,
    bytes_read: u64,
    bytes: u64,
}

impl Sequence {
    pub(super) fn of_source(source: Source) -> Self {
        Self {
            name: source.name.clone(),
            layout: source.layout(),
            is_cme: source.databento().is_some_and(|facts| facts.is_cme),
            has_opening_book: false,
            waiting: VecDeque::new(),
            opened: 1,
            last: Vec::new(),
            notes: Vec::from_iter(source.kind_note()),
            bytes_read: 0,
            bytes: source.bytes,
            open: vec![Open { number: 0, source, next: None }],
        }
    }

    /// `locations` must not be empty.
    pub(super) fn open(locations: Vec<Location>, symbols: &mut Symbols) -> anyhow::Result<Self> {
        if let [only] = &locations[..] {
            return Source::open(only, symbols).map(Self::of_source);
        }
        let mut waiting = Vec::new();
        let mut first = None;
        let mut notes = Vec::new();
        for location in locations {
            let mut symbols = symbols.unused_copy();
            let mut source = Source::open(&location, &mut symbols)?;
            notes.extend(source.kind_note());
            let layout = source.layout();
            let (name, known) = first.get_or_insert((source.name.clone(), layout));
            ensure!(
                (known.format(), known.quantity_unit())
                    == (layout.format(), layout.quantity_unit()),
                "{name} is {}, and {location} is {}; replay one format at a time",
                known.name(),
                layout.name()
            );
            let mut rows = std::iter::from_fn(|| source.read(&mut symbols).transpose());
            let row = rows.find(|row| !row.as_ref().is_ok_and(|row| row.instrument.is_none()));
            waiting.push((row.transpose()?.map_or(0, |row| row.time_ns), location, source.bytes));
        }
        waiting.sort_by_key(|(time_ns, ..)| *time_ns);
        let bytes = waiting.iter().map(|(.., bytes)| bytes).sum();
        let mut waiting = VecDeque::from(waiting);
        let (_, first, _) = waiting.pop_front().expect("there are several");
        let name = format!("{first} and {} more", waiting.len());
        Ok(Self { name, waiting, notes, bytes, ..Self::of_source(Source::open(&first, symbols)?) })
    }

    pub(super) fn read(&mut self, symbols: &mut Symbols) -> anyhow::Result<Option<Next>> {
        let at = loop {
            self.fill(symbols)?;
            let time_of = |at: &usize| self.open[*at].next.as_ref().map(|row| row.time_ns);
            let is_trade = |at: &usize| self.open[*at].next.as_ref().is_some_and(Row::is_trade);
            let earliest = (0..self.open.len()).min_by_key(|at| (time_of(at), !is_trade(at)));
            let earliest_ns = earliest.as_ref().and_then(time_of).unwrap_or(u64::MAX);
            if self.waiting.front().is_none_or(|(first_ns, ..)| *first_ns > earliest_ns) {
                break earliest;
            }
            let (_, location, _) = self.waiting.pop_front().expect("it has a front");
            let source = Source::open(&location, symbols)?;
            self.open.push(Open { number: self.opened, source, next: None });
            self.opened += 1;
        };
        let Some(at) = at else { return Ok(None) };
        let row = self.open[at].next.take().expect("it was filled");
        let follows_ns = self.note_source(at, &row, symbols)?;
        Ok(Some(Next { row, source: self.open[at].number, follows_ns }))
    }

    /// Gives each open file a next row, and closes those that have ended.
    fn fill(&mut self, symbols: &mut Symbols) -> anyhow::Result<()> {
        for open in self.open.iter_mut().filter(|open| open.next.is_none()) {
            open.next = open.source.read(symbols)?;
            if let Some(facts) = open.source.databento()
                && open.number == 0
            {
                self.has_opening_book = facts.has_opening_book == Some(true);
            }
        }
        for ended in self.open.extract_if(.., |open| open.next.is_none()) {
            self.bytes_read += ended.source.bytes;
            self.notes.extend(ended.source.notes());
        }
        Ok(())
    }

    /// Levels and trades can come from several files at once, but orders cannot.
    fn note_source(
        &mut self,
        at: usize,
        row: &Row,
        symbols: &Symbols,
    ) -> anyhow::Result<Option<u64>> {
        let Some(instrument) = row.instrument else { return Ok(None) };
        self.last.resize(self.last.len().max(instrument + 1), None);
        let is_order = matches!(row.content, Content::Order(..) | Content::OrderAndDepth(..));
        let now = Last { source: self.open[at].number, time_ns: row.time_ns, is_order };
        let before = self.last[instrument].replace(now).filter(|it| it.source != now.source);
        let Some(before) = before.filter(|it| it.is_order || is_order) else { return Ok(None) };
        if let Some(other) = self.open.iter().find(|open| open.number == before.source) {
            bail!(
                "{} and {} overlap in time for {}; leave one of them out",
                other.source.name,
                self.open[at].source.name,
                symbols.listed[instrument]
            );
        }
        Ok(Some(before.time_ns))
    }

    /// What a user should know about the files so far, each sentence once.
    pub(super) fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        let open = self.open.iter().flat_map(|open| open.source.notes());
        for note in self.notes.iter().cloned().chain(open) {
            if !notes.contains(&note) {
                notes.push(note);
            }
        }
        notes
    }

    /// Bytes on disk that have been read, and their total.
    pub(super) fn position(&self) -> (u64, u64) {
        let open = self.open.iter().map(|open| open.source.position.load(Ordering::Relaxed));
        (self.bytes_read + open.sum::<u64>(), self.bytes)
    }
}
