//! Reads the files of `portcullis operate import` into the fields of entities. Checks their form;
//! the venue checks their meaning.
//!
//! Next: `text.rs` (encodings), `sheet.rs` (CSV), `cells.rs` (its values), `exchange_info.rs` (Binance's JSON) and
//! `parts.rs` (the requests).

mod cells;
mod exchange_info;
pub mod parts;
mod sheet;
mod text;

use crate::entity::{Fields, Key, Kind};
use std::collections::{BTreeMap, HashMap, HashSet};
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
    /// `on_error=skip`
    skips_bad_rows: bool,
    /// `encoding=NAME`
    encoding: Option<&'static text::Encoding>,
}

/// Collects the rows of a file, and what is not taken as it is written.
struct Reader<'a> {
    options: &'a Options,
    import: Import,
    /// Faults that concern only their row.
    bad_rows: Vec<Fault>,
    /// The first line of each reinterpretation, and the number of further ones.
    reinterpreted: BTreeMap<String, (usize, usize)>,
}

/// A file that has been read.
pub struct File {
    /// Its good rows.
    pub import: Import,
    /// The others.
    pub bad_rows: Vec<Fault>,
    /// `on_error=skip` was given.
    pub skips_bad_rows: bool,
}

impl File {
    /// Reads a CSV file, or Binance's `exchangeInfo`.
    ///
    /// # Errors
    /// No row can be read with certainty.
    pub fn read(kind: Kind, file: &[u8], arguments: &[&str]) -> Result<Self, Fault> {
        let whole = |error: anyhow::Error| Fault::of_file(format!("{error:#}"));
        let options = Options::parse(kind, arguments).map_err(whole)?;
        let text = text::decode(file, options.encoding).map_err(whole)?;
        let mut reader = Reader::new(kind, &options);
        match text.trim_start().starts_with('{') {
            true => exchange_info::read(&text, &mut reader)?,
            false => sheet::read(&text, &mut reader)?,
        }
        let (import, bad_rows) = reader.finish();
        if bad_rows.is_empty() && import.rows.is_empty() {
            return Err(Fault::of_file(format!("the file has no {}", kind.name())));
        }
        Ok(Self { import, bad_rows, skips_bad_rows: options.skips_bad_rows })
    }
}

impl Row {
    /// The fields as a JSON object.
    pub fn json(&self) -> &str {
        &self.fields
    }
}

impl Import {
    /// Reads a CSV file, or Binance's `exchangeInfo`.
    ///
    /// # Errors
    /// All faults, by line.
    pub fn read(kind: Kind, file: &[u8], words: &[&str]) -> Result<Self, Vec<Fault>> {
        let file = File::read(kind, file, words).map_err(|fault| vec![fault])?;
        if file.bad_rows.is_empty() { Ok(file.import) } else { Err(file.bad_rows) }
    }
}

impl<'a> Reader<'a> {
    fn new(kind: Kind, options: &'a Options) -> Self {
        let import = Import { kind, rows: Vec::new(), notes: Vec::new() };
        Self { options, import, bad_rows: Vec::new(), reinterpreted: BTreeMap::new() }
    }

    fn add(&mut self, line: usize, mut fields: Fields) {
        for (name, suffix) in self.options.suffixes.iter().filter(|(_, it)| !it.is_empty()) {
            match fields.get_mut(name) {
                Some(serde_json::Value::String(text)) => text.push_str(suffix),
                Some(_) => self.note(line, format!("{name} is not text, so +{suffix} is dropped")),
                None => {}
            }
        }
        for (name, value) in &self.options.defaults {
            fields.entry(name).or_insert_with(|| value.clone());
        }
        let id = Key::of(self.import.kind, &fields).id;
        let json = serde_json::to_string(&fields).expect("keys are strings");
        if json.contains(char::REPLACEMENT_CHARACTER) {
            let is_garbled =
                |(_, it): &(_, &serde_json::Value)| it.to_string().contains('\u{fffd}');
            let name = fields.iter().find(is_garbled).map_or("a field", |(name, _)| name);
            let fix = "save the file as UTF-8, or add encoding=windows-1252 if it is that";
            let cause = format!("{name} has a character that cannot be decoded; {fix}");
            return self.bad_rows.push(Fault::at(line, cause));
        }
        self.import.rows.push(Row { line, id, fields: json.into() });
    }

    /// Reports a value that is reinterpreted or dropped.
    fn note(&mut self, line: usize, subject: String) {
        self.reinterpreted.entry(subject).and_modify(|(_, more)| *more += 1).or_insert((line, 0));
    }

    fn finish(mut self) -> (Import, Vec<Fault>) {
        self.remove_duplicates();
        for (subject, (line, more)) in self.reinterpreted {
            let more = if more == 0 { String::new() } else { format!(" and {more} more") };
            let subject = subject.replace(char::is_control, "?");
            self.import.notes.push(format!("line {line}{more}: {subject}"));
        }
        self.bad_rows.sort();
        (self.import, self.bad_rows)
    }

    /// Nothing says which of two rows with one id is right, so neither is imported.
    fn remove_duplicates(&mut self) {
        let mut lines = HashMap::with_capacity(self.import.rows.len());
        let mut repeated = HashSet::new();
        for Row { line, id, .. } in &self.import.rows {
            let Some(earlier) = lines.insert(id, *line) else { continue };
            let fault =
                |at, other| Fault::at(at, format!("{id} is on line {other} too; remove one"));
            self.bad_rows.push(fault(*line, earlier));
            if repeated.insert(id.clone()) && self.options.skips_bad_rows {
                self.bad_rows.push(fault(earlier, *line));
            }
        }
        self.import.rows.retain(|row| !repeated.contains(&row.id));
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
    fn parse(kind: Kind, arguments: &[&str]) -> anyhow::Result<Self> {
        anyhow::ensure!(kind.has_status(), "{} cannot be imported; use `apply`", kind.name());
        let mut options = Self::default();
        let mut defaults = Vec::new();
        let mut mapped = HashSet::new();
        for word in arguments {
            match word.split_once('=') {
                Some(("ignore", names)) => options.ignored.extend(names.split(',').map(Into::into)),
                Some(("encoding", name)) => options.encoding = Some(text::encoding_named(name)?),
                Some(("on_error" | "on-error", action)) => {
                    anyhow::ensure!(matches!(action, "stop" | "skip"), "on_error is stop or skip");
                    options.skips_bad_rows = action == "skip";
                }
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

#[cfg(test)]
mod tests;
