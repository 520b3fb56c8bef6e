//! Reads CSV row by row, as vendors, spreadsheets and pandas write it.
//!
//! It finds the separator and the header, and skips titles, empty rows and a repeated header. It
//! gives no column a meaning. Next: `cells.rs` (numbers and times).

use super::input::Input;
use anyhow::{Context, bail, ensure};
use std::cell::Cell;
use std::ops::Range;

const BYTE_ORDER_MARK: &[u8] = b"\xEF\xBB\xBF";
/// In the order in which they are tried. A comma can also be a decimal mark, so it is last.
const SEPARATORS: [u8; 4] = *b"\t;|,";
/// Enough for 200 price levels.
const LINE_BYTES_MAX: usize = 32 << 10;
/// In a row. A spreadsheet may save its 1 048 576 rows, although most are empty.
const EMPTY_LINES_MAX: u32 = 2_000_000;
const TITLE_LINES_MAX: usize = 20;
/// A row with fewer cells is a title.
const COLUMNS_MIN: usize = 3;

/// A CSV file at one of its rows.
pub(super) struct Table {
    /// The column names in lower case, with only letters and digits. Empty: there is no header.
    pub(super) names: Vec<String>,
    /// Numbers of the lines above the table.
    pub(super) titles: Vec<u64>,
    pub(super) separator: u8,
    /// The decimal mark of the numbers so far.
    pub(super) decimal_mark: Cell<Option<char>>,
    header: String,
    /// Number of the current line, from 1.
    line: u64,
    text: String,
    /// In `text`, without the empty ones at the end.
    cells: Vec<Range<usize>>,
    /// Of the current line. They stay in the input, so that an error has the line's offset.
    bytes: usize,
    has_line_end: bool,
    /// [`Self::advance`] has not returned the current row yet.
    is_unread: bool,
}

impl Table {
    /// Reads up to the first row of data. `None`: the input is not a table.
    pub(super) fn open(input: &mut Input) -> anyhow::Result<Option<Self>> {
        if input.peek(BYTE_ORDER_MARK.len())? == BYTE_ORDER_MARK {
            input.consume(BYTE_ORDER_MARK.len());
        }
        let head = input.peek(LINE_BYTES_MAX)?;
        if head.contains(&0) {
            return Ok(None);
        }
        let mut table = Self {
            names: Vec::new(),
            titles: Vec::new(),
            separator: separator_of(head),
            decimal_mark: Cell::new(None),
            header: String::new(),
            line: 0,
            text: String::new(),
            cells: Vec::new(),
            bytes: 0,
            has_line_end: true,
            is_unread: false,
        };
        loop {
            if !table.advance(input)? || table.titles.len() > TITLE_LINES_MAX {
                return Ok(None);
            }
            if table.starts_with_number() || table.columns() >= COLUMNS_MIN {
                break;
            }
            table.titles.push(table.line);
        }
        // pandas numbers the columns that have no name.
        let numbers = (0..table.columns()).map(|at| table.cell(at)).skip_while(|it| it.is_empty());
        let is_numbered = numbers.enumerate().all(|(at, cell)| cell.parse() == Ok(at));
        table.is_unread = table.starts_with_number() && !is_numbered;
        if !table.is_unread {
            table.names = (0..table.columns()).map(|at| plain(table.cell(at))).collect();
            table.header = table.text.clone();
            table.is_unread = table.advance(input)?;
            ensure!(table.is_unread, "the file has a header and no row");
        }
        Ok(Some(table))
    }

    /// Moves to the next row. `false`: the file has ended.
    pub(super) fn advance(&mut self, input: &mut Input) -> anyhow::Result<bool> {
        if std::mem::take(&mut self.is_unread) {
            return Ok(true);
        }
        for _ in 0..=EMPTY_LINES_MAX {
            input.consume(std::mem::take(&mut self.bytes));
            let bytes = input.peek(LINE_BYTES_MAX)?;
            if bytes.is_empty() {
                return Ok(false);
            }
            self.line += 1;
            let end = bytes.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
            ensure!(
                end.is_some() || bytes.len() < LINE_BYTES_MAX,
                "line {} is too long",
                self.line
            );
            let (line, rest) = bytes.split_at(end.unwrap_or(bytes.len()));
            self.has_line_end = end.is_some();
            self.bytes = line.len() + if rest.starts_with(b"\r\n") { 2 } else { rest.len().min(1) };
            self.text.clear();
            self.text.push_str(String::from_utf8_lossy(line).trim_start_matches('\u{feff}'));
            self.split()?;
            if !self.cells.is_empty() && self.text != self.header {
                return Ok(true);
            }
        }
        bail!("line {}: more than {EMPTY_LINES_MAX} lines in a row have no data", self.line)
    }

    /// The cells of the current row and of those that the input has buffered, in lower case.
    pub(super) fn sample(&self, input: &mut Input) -> anyhow::Result<Vec<Vec<String>>> {
        let bytes = input.peek(LINE_BYTES_MAX)?;
        let text = String::from_utf8_lossy(bytes).to_ascii_lowercase();
        let mut lines: Vec<&str> = text.split(['\n', '\r']).collect();
        if bytes.len() >= LINE_BYTES_MAX {
            lines.pop(); // It may be incomplete.
        }
        lines.retain(|line| !line.is_empty() && !line.eq_ignore_ascii_case(&self.header));
        let cells = |line: &&str| {
            line.split(char::from(self.separator)).map(|cell| unquoted(cell).into()).collect()
        };
        Ok(lines.iter().map(cells).collect())
    }

    /// Number of cells in the current row.
    pub(super) fn columns(&self) -> usize {
        self.cells.len()
    }

    /// A cell without spaces and quotes around it. Beyond the row's end it is empty.
    pub(super) fn cell(&self, at: usize) -> &str {
        self.cells.get(at).map_or("", |range| unquoted(&self.text[range.clone()]))
    }

    /// The column with the first of these names that the header has.
    pub(super) fn column(&self, names: &[&str]) -> Option<usize> {
        names.iter().find_map(|name| self.names.iter().position(|known| known == name))
    }

    /// The same for a column that must be there.
    pub(super) fn required_column(&self, names: &[&str]) -> anyhow::Result<usize> {
        self.column(names).with_context(|| format!("the header has no column \"{}\"", names[0]))
    }

    /// Reads the current row, and adds its line to an error.
    pub(super) fn parse<T>(
        &self,
        parse: impl FnOnce(&Self) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let columns = self.columns();
        let named = self.names.len();
        let checked = || {
            ensure!(
                named == 0 || columns <= named,
                "it has {columns} cells, and the header {named}"
            );
            parse(self)
        };
        checked().with_context(|| match self.has_line_end {
            true => format!("line {}", self.line),
            false => format!("the file is truncated in line {}", self.line),
        })
    }

    fn starts_with_number(&self) -> bool {
        let first = (0..self.columns()).map(|at| self.cell(at)).find(|cell| !cell.is_empty());
        first.is_some_and(|cell| cell.starts_with(|c: char| c.is_ascii_digit() || c == '-'))
    }

    fn split(&mut self) -> anyhow::Result<()> {
        self.cells.clear();
        let mut start = 0;
        let mut is_quoted = false;
        for (at, byte) in self.text.bytes().enumerate() {
            is_quoted ^= byte == b'"';
            if byte == self.separator && !is_quoted {
                self.cells.push(start..at);
                start = at + 1;
            }
        }
        ensure!(!is_quoted, "line {}: a quote is not closed", self.line);
        self.cells.push(start..self.text.len());
        while self.cells.pop_if(|last| unquoted(&self.text[last.clone()]).is_empty()).is_some() {}
        Ok(())
    }
}

/// The first separator that divides most of the first lines. Titles do not decide it.
fn separator_of(head: &[u8]) -> u8 {
    let lines = head.split(|byte| matches!(byte, b'\n' | b'\r'));
    let lines: Vec<&[u8]> = lines.filter(|it| !it.is_empty()).take(3 * TITLE_LINES_MAX).collect();
    let divided = |separator: &u8| {
        let count = |line: &[u8]| line.iter().filter(|byte| *byte == separator).count();
        lines.iter().filter(|line| count(line) + 1 >= COLUMNS_MIN).count()
    };
    // Among equals, `max_by_key` returns the last.
    SEPARATORS.into_iter().rev().max_by_key(divided).unwrap_or(b',')
}

fn unquoted(cell: &str) -> &str {
    cell.trim().trim_matches('"').trim()
}

fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect()
}
