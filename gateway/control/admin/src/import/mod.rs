//! Reads the files of `portcullis operate import` into the fields of entities. Checks their form;
//! the venue checks their meaning.
//!
//! Next: `sheet.rs` (CSV), `cells.rs` (its values), `exchange_info.rs` (Binance's JSON).

mod cells;
mod exchange_info;
mod sheet;

use crate::entity::{Fields, Key, Kind};
use std::collections::{HashMap, HashSet};
use std::fmt;

/// Size of the largest file: about ten million accounts.
pub const FILE_BYTES_MAX: u64 = 1 << 30;

/// The entities of a file.
pub struct Import {
    /// Their kind.
    pub kind: Kind,
    /// In the order of the file.
    pub rows: Vec<Row>,
    /// What the file has besides them.
    pub notes: Vec<String>,
}

/// One entity.
pub struct Row {
    /// Its line, from 1.
    pub line: usize,
    /// Its id.
    pub id: String,
    /// As JSON, which takes a tenth of the memory of a map.
    fields: Box<str>,
}

/// A fault of a file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
pub struct Fault {
    /// `None`: it concerns the whole file.
    pub line: Option<usize>,
    /// Cause and fix.
    pub message: String,
}

/// The words after the file's name.
#[derive(Default)]
struct Options {
    /// `FIELD=VALUE`: for rows without that field.
    defaults: Fields,
    /// `FIELD=@COLUMN`
    columns: Vec<(String, String)>,
    /// `FIELD=@COLUMN+TEXT`: the text by field.
    suffixes: HashMap<String, String>,
    /// `ignore=COLUMN,…`
    ignored: Vec<String>,
}

impl Import {
    /// Reads a CSV file, or Binance's `exchangeInfo`.
    ///
    /// # Errors
    /// All faults, by line.
    pub fn read(kind: Kind, file: &[u8], words: &[&str]) -> Result<Self, Vec<Fault>> {
        let whole = |error: anyhow::Error| vec![Fault::of_file(format!("{error:#}"))];
        let options = Options::parse(kind, words).map_err(whole)?;
        let (text, mut import) = (text_of(file).map_err(whole)?, Self::empty(kind));
        let mut faults = match text.trim_start().starts_with('{') {
            true => exchange_info::read(&text, &options, &mut import),
            false => sheet::read(&text, &options, &mut import),
        };
        let mut lines = HashMap::new();
        for Row { line, id, .. } in &import.rows {
            if let Some(first) = lines.insert(id, *line) {
                faults.push(Fault::at(*line, format!("{id} is on line {first} too; remove one")));
            }
        }
        if faults.is_empty() && import.rows.is_empty() {
            faults.push(Fault::of_file(format!("the file has no {}", kind.name())));
        }
        faults.sort();
        if faults.is_empty() { Ok(import) } else { Err(faults) }
    }

    fn empty(kind: Kind) -> Self {
        Self { kind, rows: Vec::new(), notes: Vec::new() }
    }

    fn add(&mut self, line: usize, mut fields: Fields, options: &Options) {
        for (name, suffix) in &options.suffixes {
            if let Some(serde_json::Value::String(text)) = fields.get_mut(name) {
                text.push_str(suffix);
            }
        }
        for (name, value) in &options.defaults {
            fields.entry(name).or_insert_with(|| value.clone());
        }
        let id = Key::of(self.kind, &fields).id;
        self.rows.push(Row { line, id, fields: serde_json::json!(fields).to_string().into() });
    }
}

impl Row {
    /// Its fields.
    ///
    /// # Panics
    /// Never: the row has encoded them itself.
    pub fn fields(&self) -> Fields {
        serde_json::from_str(&self.fields).expect("it was a map")
    }
}

impl Fault {
    /// A fault of one line.
    pub fn at(line: usize, message: impl ToString) -> Self {
        Self { line: Some(line), message: message.to_string() }
    }

    /// A fault of no single line.
    pub fn of_file(message: impl ToString) -> Self {
        Self { line: None, message: message.to_string() }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.line.map_or(String::new(), |line| format!("line {line}: "));
        // A file can contain any text.
        write!(
            f,
            "{line}{}",
            self.message.replace("\n  fix", "; fix").replace(char::is_control, "?")
        )
    }
}

impl Options {
    fn parse(kind: Kind, words: &[&str]) -> anyhow::Result<Self> {
        anyhow::ensure!(kind.has_status(), "{} cannot be imported; use `apply`", kind.name());
        let (mut options, mut defaults) = (Self::default(), Vec::new());
        let mut mapped = HashSet::new();
        for word in words {
            match word.split_once('=') {
                Some(("ignore", names)) => options.ignored.extend(names.split(',').map(Into::into)),
                Some((field, column)) if column.starts_with('@') => {
                    anyhow::ensure!(mapped.insert(field), "{field} is given twice");
                    let (column, suffix) = column.split_once('+').unwrap_or((column, ""));
                    options.columns.push((field.replace('-', "_"), column[1..].into()));
                    options.suffixes.insert(field.replace('-', "_"), suffix.into());
                }
                _ => defaults.push(word),
            }
        }
        Ok(Self { defaults: crate::words::fields(kind, &defaults)?, ..options })
    }
}

/// The text of a file, with line feeds alone. Fields are ASCII, so other bytes of an unknown
/// encoding are harmless in a column that is ignored, and rejected in any other.
fn text_of(file: &[u8]) -> anyhow::Result<String> {
    let utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        String::from_utf16_lossy(&Vec::from_iter(bytes.as_chunks().0.iter().copied().map(unit)))
    };
    let text = match file {
        [0xFF, 0xFE, ..] | [1..=255, 0, _, 0, ..] => utf16(file, u16::from_le_bytes),
        [0xFE, 0xFF, ..] | [0, 1..=255, 0, ..] => utf16(file, u16::from_be_bytes),
        _ => String::from_utf8_lossy(file).into_owned(),
    };
    anyhow::ensure!(!text.contains('\0'), "the file is not text; save it as CSV");
    Ok(text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n"))
}

#[cfg(test)]
mod tests;
