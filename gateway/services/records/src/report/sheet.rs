//! CSV files for each member, which spreadsheets open without running or changing members' text.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// The files of one name, written member by member.
pub(super) struct Sheets {
    directory: PathBuf,
    name: &'static str,
    current: Option<(u32, csv::Writer<File>)>,
}

impl Sheets {
    /// Creates the file of each firm, with its header.
    pub(super) fn create(
        directory: &Path,
        firms: &[u32],
        name: &'static str,
        header: &str,
    ) -> io::Result<Self> {
        let sheets = Self { directory: directory.to_owned(), name, current: None };
        for firm in firms {
            let path = sheets.path(*firm);
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::write(path, format!("{header}\r\n"))?;
        }
        Ok(sheets)
    }

    fn path(&self, firm: u32) -> PathBuf {
        self.directory.join(format!("firm-{firm}/{}.csv", self.name))
    }

    /// Appends a row. The rows of a firm should come together.
    pub(super) fn add(&mut self, firm: u32, cells: &[String]) -> io::Result<()> {
        if self.current.as_ref().is_none_or(|(current, _)| *current != firm) {
            self.finish()?;
            // With quotes, no other separator splits a text.
            let mut format = csv::WriterBuilder::new();
            format.quote_style(csv::QuoteStyle::NonNumeric).terminator(csv::Terminator::CRLF);
            let file = File::options().append(true).open(self.path(firm))?;
            self.current = Some((firm, format.from_writer(file)));
        }
        self.current.as_mut().map_or(Ok(()), |(_, out)| Ok(out.write_record(cells)?))
    }

    pub(super) fn finish(&mut self) -> io::Result<()> {
        self.current.take().map_or(Ok(()), |(_, mut out)| out.flush())
    }
}

/// Text that does not begin with a letter could be a formula, a number or a date, so it gets an
/// apostrophe in front.
pub(super) fn text(text: &str) -> String {
    let is_word = ["true", "false"].iter().any(|word| text.eq_ignore_ascii_case(word));
    match text.chars().next() {
        Some(first) if is_word || !first.is_alphabetic() => format!("'{text}"),
        _ => text.to_owned(),
    }
}
