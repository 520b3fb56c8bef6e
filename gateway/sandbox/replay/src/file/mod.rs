//! Reads a market data file as a stream of [`Record`]s. Formats are detected by content.
//!
//! | file | responsibility |
//! | --- | --- |
//! | `unpack.rs` | reads the file or one member of an archive, on a thread of its own |
//! | `compression.rs` | zstd, gzip and xz |
//! | `input.rs` | buffers the decompressed bytes, and knows their offset |
//! | `databento.rs`, `lobster.rs`, `itch.rs` | the formats |
//! | `name.rs` | the symbol and date in a file name |
//! | `symbols.rs` | selects and numbers the symbols |

mod compression;
mod databento;
mod input;
mod itch;
mod lobster;
mod name;
mod symbols;
mod unpack;

use crate::record::{Action, Omission, Record};
use anyhow::{Context, bail};
use input::Input;
use serde::Serialize;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use symbols::Symbols;

/// Bytes that identify a format.
const HEAD_BYTES: usize = 512;

/// A format of order-by-order data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Format {
    /// Databento Binary Encoding, schema MBO.
    #[serde(rename = "DBN")]
    Dbn,
    /// A LOBSTER message file.
    #[serde(rename = "LOBSTER")]
    Lobster,
    /// Nasdaq TotalView-ITCH 5.0.
    #[serde(rename = "ITCH")]
    Itch,
}

enum Reader {
    Dbn(Box<databento::Reader>),
    Lobster(lobster::Reader),
    Itch(itch::Reader),
}

/// An open file.
pub struct MarketFile {
    name: String,
    input: Input,
    reader: Reader,
    symbols: Symbols,
    records: u64,
    bytes: u64,
    position: Arc<AtomicU64>,
}

impl MarketFile {
    /// Opens a file, which may be compressed or an archive. No `symbols`: all of them.
    ///
    /// # Errors
    /// It cannot be read, or has none of the formats.
    pub fn of_path(path: &Path, symbols: &[String]) -> anyhow::Result<Self> {
        let shown = path.display().to_string();
        let file = unpack::open(path).with_context(|| shown.clone())?;
        let name = match &file.member {
            Some(member) => format!("{shown}: {member}"),
            None => shown,
        };
        let (bytes, position) = (file.bytes, file.position.clone());
        Ok(Self { bytes, position, ..Self::of_stream(file, &name, symbols)? })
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
        let (mut input, mut symbols) = (Input::new(stream), Symbols::new(symbols));
        let reader = detect(&mut input, name, &mut symbols)
            .with_context(|| format!("{name}: offset {}", input.offset()))?;
        let (name, position) = (name.to_owned(), Arc::default());
        Ok(Self { name, input, reader, symbols, records: 0, bytes: 0, position })
    }

    /// The next record; `None`: the file has ended.
    ///
    /// # Errors
    /// The file is truncated or damaged. The message has the offset in the decompressed data.
    pub fn read(&mut self) -> anyhow::Result<Option<Record>> {
        let (input, symbols) = (&mut self.input, &mut self.symbols);
        let record = match &mut self.reader {
            Reader::Dbn(reader) => reader.read(input, symbols),
            Reader::Lobster(reader) => reader.read(input),
            Reader::Itch(reader) => reader.read(input, symbols),
        };
        let number = self.records + 1;
        let record = record.with_context(|| {
            format!("{}: offset {}, record {number}", self.name, self.input.offset())
        })?;
        self.records += u64::from(record.is_some());
        Ok(record.map(|record| Record { number, ..record }))
    }

    /// The path, and the member of an archive.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Its format.
    pub fn format(&self) -> Format {
        match self.reader {
            Reader::Dbn(_) => Format::Dbn,
            Reader::Lobster(_) => Format::Lobster,
            Reader::Itch(_) => Format::Itch,
        }
    }

    /// Whether it is a recording of CME Globex.
    pub fn is_cme(&self) -> bool {
        matches!(&self.reader, Reader::Dbn(reader) if reader.is_cme)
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
        let lacks_date = self.format() != Format::Dbn && name::date(&self.name).is_none();
        let date = format!("the file name has no date, so the day is {}", name::DEFAULT_DATE);
        let gaps = match &self.reader {
            Reader::Dbn(reader) if reader.gaps > 0 => {
                Some(format!("the vendor flags {} records for a gap in its data", reader.gaps))
            }
            _ => None,
        };
        let notes = lacks_date.then_some(date).into_iter().chain(gaps);
        notes.chain(self.symbols.renamed.iter().cloned()).collect()
    }

    /// Bytes of the file on disk that have been read, and its size.
    pub fn position(&self) -> (u64, u64) {
        (self.position.load(Ordering::Relaxed), self.bytes)
    }
}

fn detect(input: &mut Input, name: &str, symbols: &mut Symbols) -> anyhow::Result<Reader> {
    let head = input.peek(HEAD_BYTES)?;
    Ok(match head {
        [] => bail!("the file is empty"),
        [b'D', b'B', b'N', ..] => Reader::Dbn(Box::new(databento::Reader::new(input)?)),
        _ if itch::matches(head) => Reader::Itch(itch::Reader::new(name)?),
        _ if lobster::matches(head) => Reader::Lobster(lobster::Reader::new(input, name, symbols)?),
        _ => bail!(
            "not a DBN, LOBSTER message or ITCH 5.0 file; it begins with \"{}\"",
            head[..head.len().min(32)].escape_ascii()
        ),
    })
}

/// A record that is only counted.
const fn omitted(omission: Omission) -> Record {
    let action = Action::Omit(omission);
    Record { number: 0, time_ns: 0, event_ns: 0, ends_event: false, instrument: 0, action }
}

/// A record of LOBSTER or ITCH. Only the time shows which executions had the same aggressor.
const fn nasdaq_record(time_ns: u64, instrument: usize, action: Action) -> Record {
    let ends_event = !matches!(action, Action::Execute { .. });
    Record { number: 0, time_ns, event_ns: time_ns, ends_event, instrument, action }
}
