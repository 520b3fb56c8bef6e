//! One open file or archive member, with the reader of its format, which its content shows.

use super::databento::{Facts, binary, text};
use super::input::Input;
use super::row::Row;
use super::symbols::Symbols;
use super::table::Table;
use super::table_kind::StatedKind;
use super::unpack::{self, Location};
use super::{Format, itch, level_csv, lobster, name};
use crate::record::ONE;
use anyhow::{Context, bail, ensure};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

/// Bytes that identify a binary format.
const HEAD_BYTES: usize = 32;

/// A format. Unlike [`Format`], it tells all of them apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Layout {
    Dbn,
    DatabentoCsv,
    Lobster,
    Itch,
    LevelCsv,
}

impl Layout {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Dbn => "DBN",
            Self::DatabentoCsv => "Databento CSV",
            Self::Lobster => "LOBSTER",
            Self::Itch => "ITCH",
            Self::LevelCsv => "CSV",
        }
    }

    /// The format whose rules apply to it.
    pub(crate) const fn format(self) -> Format {
        match self {
            Self::Dbn | Self::DatabentoCsv | Self::LevelCsv => Format::Dbn,
            Self::Lobster => Format::Lobster,
            Self::Itch => Format::Itch,
        }
    }

    /// The mantissa of a quantity of 1 in its records.
    pub(crate) const fn quantity_unit(self) -> i64 {
        if matches!(self, Self::LevelCsv) { 1 } else { ONE }
    }
}

enum Reader {
    Dbn(Box<binary::Reader>),
    DatabentoCsv(Box<text::Reader>),
    Lobster(Box<lobster::Reader>),
    Itch(itch::Reader),
    LevelCsv(Box<level_csv::Reader>),
}

pub(super) struct Source {
    pub(super) name: String,
    /// Size of the file on disk, and how much of it has been read.
    pub(super) bytes: u64,
    pub(super) position: Arc<AtomicU64>,
    input: Input,
    reader: Reader,
    records: u64,
}

impl Source {
    pub(super) fn open(location: &Location, symbols: &mut Symbols) -> anyhow::Result<Self> {
        let open = |it: &Location| unpack::open(it).with_context(|| it.to_string());
        let file = open(location)?;
        let bytes = file.bytes;
        let position = file.position.clone();
        let mut source =
            Self::new(Input::new(file), &location.to_string(), location.kind, symbols)?;
        if let (Reader::Lobster(reader), Some(book)) = (&mut source.reader, &location.book) {
            let input = Input::new(open(book)?);
            reader.book = Some(lobster::BookFile::new(input, book.to_string())?);
        }
        Ok(Self { bytes, position, ..source })
    }

    pub(super) fn new(
        mut input: Input,
        name: &str,
        kind: Option<StatedKind>,
        symbols: &mut Symbols,
    ) -> anyhow::Result<Self> {
        let reader = detect(&mut input, name, kind, symbols)
            .with_context(|| format!("{name}: offset {}", input.offset()))?;
        ensure!(
            kind.is_none() || matches!(reader, Reader::LevelCsv(_)),
            "{name}: --levels and --trades are only for CSV files of price levels or trades"
        );
        Ok(Self {
            name: name.into(),
            bytes: 0,
            position: Arc::default(),
            input,
            reader,
            records: 0,
        })
    }

    /// The next record; `None`: the file has ended.
    pub(super) fn read(&mut self, symbols: &mut Symbols) -> anyhow::Result<Option<Row>> {
        let input = &mut self.input;
        let row = match &mut self.reader {
            Reader::Dbn(reader) => reader.read(input, symbols),
            Reader::DatabentoCsv(reader) => reader.read(input, symbols),
            Reader::Lobster(reader) => reader.read(input),
            Reader::Itch(reader) => reader.read(input, symbols),
            Reader::LevelCsv(reader) => reader.read(input, symbols),
        };
        let number = self.records + 1;
        let row = row.with_context(|| {
            format!("{}: offset {}, record {number}", self.name, self.input.offset())
        })?;
        self.records += u64::from(row.is_some());
        Ok(row)
    }

    pub(super) fn layout(&self) -> Layout {
        match self.reader {
            Reader::Dbn(_) => Layout::Dbn,
            Reader::DatabentoCsv(_) => Layout::DatabentoCsv,
            Reader::Lobster(_) => Layout::Lobster,
            Reader::Itch(_) => Layout::Itch,
            Reader::LevelCsv(_) => Layout::LevelCsv,
        }
    }

    pub(super) fn databento(&self) -> Option<&Facts> {
        match &self.reader {
            Reader::Dbn(reader) => Some(&reader.facts),
            Reader::DatabentoCsv(reader) => Some(&reader.facts),
            _ => None,
        }
    }

    /// Says what the rows of a CSV file of levels or trades are taken for.
    pub(super) fn kind_note(&self) -> Option<String> {
        let Reader::LevelCsv(reader) = &self.reader else { return None };
        Some(format!("{} is read as {}", self.name, reader.kind.describe()))
    }

    /// What a user should know about the file so far.
    pub(super) fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.layout().format() != Format::Dbn && name::date(&self.name).is_none() {
            notes.push(format!("the file name has no date, so the day is {}", name::DEFAULT_DATE));
        }
        if let Some(Facts { gaps: gaps @ 1.., .. }) = self.databento() {
            notes.push(format!("the vendor flags {gaps} records for a gap in its data"));
        }
        if matches!(&self.reader, Reader::Lobster(reader) if reader.book.is_none()) {
            notes.push(
                "without LOBSTER's order book file, the book lacks its first orders and keeps \
                 those that ended beyond the file's levels; put that file beside this one"
                    .into(),
            );
        }
        let titles = match &self.reader {
            Reader::DatabentoCsv(reader) => &reader.table.titles[..],
            Reader::Lobster(reader) => &reader.table.titles,
            Reader::LevelCsv(reader) => &reader.table.titles,
            Reader::Dbn(_) | Reader::Itch(_) => &[],
        };
        notes.extend(titles.iter().map(|line| format!("line {line} is skipped as a title")));
        notes
    }
}

fn detect(
    input: &mut Input,
    name: &str,
    kind: Option<StatedKind>,
    symbols: &mut Symbols,
) -> anyhow::Result<Reader> {
    let head = input.peek(HEAD_BYTES)?.to_vec();
    match head[..] {
        [] => bail!("the file is empty"),
        [b'D', b'B', b'N', version, ..] if version.is_ascii_control() => {
            return Ok(Reader::Dbn(Box::new(binary::Reader::new(input)?)));
        }
        _ if itch::matches(&head) => return Ok(Reader::Itch(itch::Reader::new(name)?)),
        _ => {}
    }
    if let Some(table) = Table::open(input)? {
        if text::Reader::matches(&table) {
            return Ok(Reader::DatabentoCsv(Box::new(text::Reader::new(table)?)));
        } else if let Some(columns) = lobster::Columns::find(&table) {
            let reader = lobster::Reader::new(table, columns, name, symbols)?;
            return Ok(Reader::Lobster(Box::new(reader)));
        } else if level_csv::Reader::matches(&table) {
            let reader = level_csv::Reader::new(table, input, name, kind, symbols)?;
            return Ok(Reader::LevelCsv(Box::new(reader)));
        }
    }
    bail!(
        "not a DBN, LOBSTER message or ITCH 5.0 file, nor CSV with a header that names prices; it \
         begins with \"{}\"",
        head.escape_ascii()
    )
}
