//! Reads market data files as a stream of [`Record`]s. Formats are detected by content.
//!
//! | file | responsibility |
//! | --- | --- |
//! | `sequence.rs`, `source.rs` | several files in the order of time; one file and its format |
//! | `unpack.rs` | reads a file or one member of an archive, on a thread of its own |
//! | `compression.rs` | zstd, gzip and xz |
//! | `input.rs` | buffers the decompressed bytes, and knows their offset |
//! | `table.rs`, `cells.rs`, `depth_columns.rs` | CSV: rows, values, and columns of price levels |
//! | `databento/`, `lobster.rs`, `itch.rs`, `level_csv.rs` | the formats; each returns a `row.rs` |
//! | `ladder.rs`, `reference.rs` | turn price levels into orders |
//! | `table_kind.rs`, `instant.rs` | what the rows of a CSV file are, and their order at one time |
//! | `trade_check.rs`, `plausibility.rs` | check trades against levels, and levels by themselves |
//! | `name.rs` | the symbol and date in a file name |
//! | `symbols.rs` | selects and numbers the symbols |

mod cells;
mod compression;
mod databento;
mod depth_columns;
mod input;
mod instant;
mod itch;
mod ladder;
mod level_csv;
mod lobster;
pub mod name;
pub(crate) mod plausibility;
mod reference;
mod row;
mod sequence;
mod source;
mod symbols;
mod table;
mod table_kind;
pub(crate) mod trade_check;
mod trade_ids;
mod unpack;

pub(crate) use source::Layout;
pub use table_kind::StatedKind;

use crate::findings::Contradiction;
use crate::record::{Action, Entry, Omission, Record};
use anyhow::ensure;
use input::Input;
use ladder::{Ladder, Step, Steps};
use row::{Content, Row};
use sequence::{Next, Sequence};
use serde::Serialize;
use source::Source;
use std::collections::VecDeque;
use std::io::Read;
use std::path::{Path, PathBuf};
use symbols::Symbols;

/// A format of order-by-order data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Format {
    /// Databento Binary Encoding. Also Databento's CSV and price levels, which follow its rules.
    #[serde(rename = "DBN")]
    Dbn,
    /// A LOBSTER message file.
    #[serde(rename = "LOBSTER")]
    Lobster,
    /// Nasdaq TotalView-ITCH 5.0.
    #[serde(rename = "ITCH")]
    Itch,
}

/// An open file, or several.
pub struct MarketFile {
    sequence: Sequence,
    symbols: Symbols,
    /// By instrument. They stay empty unless the file has price levels.
    ladders: Vec<Ladder>,
    steps: Steps,
    /// What the last row has become.
    entries: VecDeque<Entry>,
    records: u64,
    /// Rows of order book files that were compared with their messages.
    pub(crate) book_rows: u64,
    pub(crate) plausibility: plausibility::Plausibility,
    pub(crate) trade_check: trade_check::TradeCheck,
}

impl MarketFile {
    /// Opens a file, which may be compressed or an archive. No `symbols`: all of them.
    ///
    /// # Errors
    /// It cannot be read, or has none of the formats.
    pub fn of_path(path: &Path, symbols: &[String]) -> anyhow::Result<Self> {
        Self::of_paths(&[path.to_owned()], symbols, &[])
    }

    pub(crate) fn of_paths(
        paths: &[PathBuf],
        symbols: &[String],
        kinds: &[(PathBuf, StatedKind)],
    ) -> anyhow::Result<Self> {
        let mut locations = unpack::locate(paths)?;
        for (name, kind) in kinds {
            let mut named = locations.iter_mut().filter(|it| it.is_named(name)).peekable();
            let name = name.display();
            ensure!(named.peek().is_some(), "{name} is not one of the files of --replay");
            for location in named {
                let before = location.kind.replace(*kind);
                ensure!(before.is_none_or(|it| it == *kind), "{name} cannot be levels and trades");
            }
        }
        let mut symbols = Symbols::new(symbols);
        Ok(Self::new(Sequence::open(locations, &mut symbols)?, symbols))
    }

    /// Reads uncompressed bytes. `name` gives the symbol and date where the format has none.
    ///
    /// # Errors
    /// As [`Self::of_path`].
    pub fn of_stream(
        stream: impl Read + Send + 'static,
        name: &str,
        symbols: &[String],
    ) -> anyhow::Result<Self> {
        let mut symbols = Symbols::new(symbols);
        let source = Source::new(Input::new(stream), name, None, &mut symbols)?;
        Ok(Self::new(Sequence::of_source(source), symbols))
    }

    fn new(sequence: Sequence, symbols: Symbols) -> Self {
        let (ladders, steps, entries) = Default::default();
        Self {
            sequence,
            symbols,
            ladders,
            steps,
            entries,
            records: 0,
            book_rows: 0,
            plausibility: Default::default(),
            trade_check: Default::default(),
        }
    }

    /// The next record; `None`: the file has ended. A row of price levels can become several
    /// records with the same number.
    ///
    /// # Errors
    /// The file is truncated or damaged. The message has the offset in the decompressed data.
    pub fn read(&mut self) -> anyhow::Result<Option<Record>> {
        Ok(self.read_entry()?.map(|entry| entry.record))
    }

    pub(crate) fn read_entry(&mut self) -> anyhow::Result<Option<Entry>> {
        if self.entries.is_empty()
            && let Some(next) = self.sequence.read(&mut self.symbols)?
        {
            self.records += 1;
            let Row { time_ns, event_ns, instrument, .. } = next.row;
            let number = self.records;
            let instrument = instrument.unwrap_or(0);
            self.translate(next);
            if self.steps.0.is_empty() {
                self.steps.push(Action::Omit(Omission::OtherRecord), None);
            }
            for (at, Step { action, detail, ends_event }) in self.steps.0.drain(..).enumerate() {
                let record = Record { number, time_ns, event_ns, ends_event, instrument, action };
                self.entries.push_back(Entry { record, detail, is_first: at == 0 });
            }
        }
        Ok(self.entries.pop_front())
    }

    fn translate(&mut self, Next { row, source, follows_ns }: Next) {
        let layout = self.sequence.layout;
        let instrument = row.instrument.unwrap_or(0);
        self.ladders.resize_with(self.ladders.len().max(instrument + 1), Ladder::default);
        let ladder = &mut self.ladders[instrument];
        let steps = &mut self.steps;
        // Nasdaq's books are empty in the morning, and its order ids begin again.
        let is_other_day = |before_ns| name::day_at(before_ns) != name::day_at(row.time_ns);
        if layout.format() != Format::Dbn && follows_ns.is_some_and(is_other_day) {
            ladder.clear(steps);
        }
        // Databento's levels follow the trades of an event, one after the other.
        let is_exact = layout != Layout::LevelCsv;
        let is_behind = is_exact && ladder.has_traded_in(row.event_ns);
        if !is_exact && row.instrument.is_some() {
            self.plausibility.count_time(row.time_ns);
            if let Content::Depth(depth) = &row.content {
                self.plausibility.crossed.count(depth.is_crossed());
            }
        }
        if matches!(
            row.content,
            Content::Depth(_) | Content::Level { .. } | Content::Trade(_, Some(_))
        ) {
            self.trade_check.on_levels(instrument, row.event_ns);
        }
        match row.content {
            Content::Order(action, detail) => {
                steps.0.push(Step { action, detail, ends_event: row.ends_event });
            }
            Content::OrderAndDepth(action, detail, after) => {
                self.book_rows += 1;
                ladder.follow(action, detail, &after, steps);
            }
            Content::Depth(_) if is_behind && !row.ends_event => {}
            Content::Depth(depth) => ladder.set_depth(&depth, steps),
            Content::Level { side, price, qty, snapshot } => {
                if let Some(snapshot) = snapshot {
                    ladder.keep_only(&snapshot, steps);
                }
                ladder.update(side, price, qty, steps);
            }
            Content::RepeatedTrade => self.trade_check.tally.repeated_ids += 1,
            Content::Trade(print, before) => {
                let before = before.filter(|_| !is_behind);
                before.iter().for_each(|depth| ladder.set_depth(depth, steps));
                self.trade_check.on_trade(instrument, row.event_ns, print, ladder, source);
                let is_certain = is_exact && before.is_some() && print.aggressor.is_some();
                let has_book = ladder.sides.iter().all(|side| !side.is_empty());
                let has_passed = ladder.trade(print, row.event_ns, steps);
                if has_book && !is_exact {
                    self.plausibility.passed.count(has_passed);
                }
                if has_passed && is_certain {
                    steps.contradict(Contradiction::TradeThrough);
                }
            }
        }
    }

    /// The path, and the member of an archive.
    pub fn name(&self) -> &str {
        &self.sequence.name
    }

    /// Its format.
    pub fn format(&self) -> Format {
        self.layout().format()
    }

    pub(crate) fn layout(&self) -> Layout {
        self.sequence.layout
    }

    /// Whether it is a recording of CME Globex.
    pub fn is_cme(&self) -> bool {
        self.sequence.is_cme
    }

    /// Whether it begins with a snapshot or an empty book, so that it has every order.
    pub(crate) fn has_opening_book(&self) -> bool {
        self.sequence.has_opening_book
    }

    /// The selected symbols so far as the venue lists them, by [`Record::instrument`].
    pub fn symbols(&self) -> &[String] {
        &self.symbols.listed
    }

    /// Says which requested symbols have not occurred so far; `None`: all have.
    pub fn missing_symbols(&self) -> Option<String> {
        self.symbols.missing()
    }

    /// What a user should know about the file so far.
    pub fn notes(&self) -> Vec<String> {
        [self.sequence.notes(), self.symbols.renamed.clone()].concat()
    }

    /// Bytes of the file on disk that have been read, and its size.
    pub fn position(&self) -> (u64, u64) {
        self.sequence.position()
    }
}
