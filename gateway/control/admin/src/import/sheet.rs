//! CSV as spreadsheets save it: finds the separator and the header, and skips what is not a row.

use super::cells::{Cell, Marks};
use super::text::check_quotes;
use super::{Fault, Options, Reader};
use crate::entity::{Fields, Kind};
use csv::StringRecord;
use sbe_schemas::Amount;
use serde_json::Value;
use std::collections::HashMap;

const SEPARATORS: [u8; 4] = *b",;\t|";
/// Rows in which the header is looked for.
const TITLE_ROWS_MAX: usize = 20;
/// Faults after which reading stops, unless bad rows are skipped.
const FAULTS_MAX: usize = 1000;

/// Other names of columns.
const ALIASES: [(&str, &str); 9] = [
    ("account", "name"),
    ("account_name", "name"),
    ("asset", "name"),
    ("firm_number", "firm"),
    ("ticker", "symbol"),
    ("tick_size", "tick"),
    ("lot_size", "lot"),
    ("base_asset", "base"),
    ("quote_asset", "quote"),
];

/// A field that a column fills.
struct Column {
    at: usize,
    field: String,
    /// For a table such as `deposit.USD`.
    key: Option<String>,
    cell: Cell,
}

pub(super) fn read(text: &str, reader: &mut Reader<'_>) -> Result<(), Fault> {
    let kind = reader.import.kind;
    let options = reader.options;
    let names = Names { properties: kind.properties(), options };
    let id = kind.id_fields().last().expect("it is not a singleton");
    let has_id = |row: &StringRecord| {
        row.iter().any(|name| names.fields_of(name).any(|(field, _)| field == *id))
    };
    let header_with = |separator| {
        let mut first = rows(text, separator).take(TITLE_ROWS_MAX);
        first.find(|(_, row)| has_id(row)).map(|(line, header)| (separator, line, header))
    };
    let Some((separator, header_line, header)) = SEPARATORS
        .into_iter()
        .filter_map(header_with)
        .min_by_key(|(_, line, row)| (*line, !row.len()))
    else {
        let fix = format!("add a header row, or name the column with {id}=@COLUMN");
        return Err(Fault::of_file(format!("there is no column \"{id}\"; {fix}")));
    };
    for (first, last) in check_quotes(text, separator, header_line)? {
        reader.import.notes.push(format!("line {first}: a quoted cell continues to line {last}"));
    }
    let columns = names.columns(kind, &header).map_err(|error| Fault::at(header_line, error))?;
    note_columns(&header, header_line, &columns, reader);
    let is_row = |(line, row): &(usize, StringRecord)| {
        let is_header = *row == header;
        if is_header && *line != header_line {
            reader.note(*line, "a repeated header is skipped".into());
        }
        !is_header
    };
    let (titles, mut body): (Vec<_>, Vec<_>) =
        rows(text, separator).filter(is_row).partition(|(at, _)| *at < header_line);
    let id_at = columns.iter().find(|column| column.field == *id).expect("it was found").at;
    let end = body.iter().rposition(|(_, row)| !is_trailer(row, &body[0].1, id_at));
    let trailers = body.split_off(end.map_or(0, |last| last + 1));
    for (rows, subject) in [(titles, "title"), (trailers, "trailer")] {
        reader
            .import
            .notes
            .extend(rows.iter().map(|(line, _)| format!("line {line} is skipped as a {subject}")));
    }
    let numbers = body.iter().flat_map(|(line, row)| {
        let numeric = columns.iter().filter(|column| column.cell.is_number());
        numeric.filter_map(move |column| Some((*line, row.get(column.at)?)))
    });
    let marks = Marks::of(numbers, separator)?;
    if marks.is_comma() {
        reader.import.notes.push("the comma is read as the decimal mark".into());
    }
    if let [above @ .., (line, last)] = &body[..] {
        let name = last.get(id_at).unwrap_or("");
        let is_sum = is_sum(last, above, &columns, marks);
        let is_alone = |row: &StringRecord| row.iter().filter(|cell| !cell.is_empty()).count() == 1;
        let is_odd =
            above.len() > 1 && is_alone(last) && !above.iter().any(|(_, row)| is_alone(row));
        if is_sum && (name.is_empty() || is_total(name)) {
            reader.import.notes.push(format!("line {line} is skipped as a total"));
            body.pop();
        } else if is_sum || is_total(name) || is_odd && last.len() == header.len() {
            let fix = "remove it if it is one, or else move it up";
            let cause = format!("the last row may be a total or a remark; {fix}");
            reader.bad_rows.push(Fault::at(*line, cause));
            body.pop();
        }
    }
    for (line, row) in body {
        let fields =
            fields_of(&row, &header, &columns, marks, |subject| reader.note(line, subject));
        match fields.and_then(|fields| with_firm(kind, fields)) {
            Ok(fields) if !fields.contains_key(*id) => {
                reader.bad_rows.push(Fault::at(line, format!("{id} is empty")))
            }
            Ok(fields) => reader.add(line, fields),
            Err(error) => reader.bad_rows.push(Fault::at(line, error)),
        }
        if reader.bad_rows.len() == FAULTS_MAX && !options.skips_bad_rows {
            let cause = "the rest is not checked; correct those above first";
            reader.bad_rows.push(Fault::at(line + 1, cause));
            break;
        }
    }
    Ok(())
}

/// Reports the columns that are dropped, and those that are read under another name unasked.
fn note_columns(header: &StringRecord, line: usize, columns: &[Column], reader: &mut Reader<'_>) {
    for (at, name) in header.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
        let mut own = columns.iter().filter(|column| column.at == at).peekable();
        if own.peek().is_none() {
            reader.note(line, format!("column {name:?} is not imported"));
        }
        let is_given = reader.options.columns.iter().any(|(_, given)| plain(given) == plain(name));
        for Column { field, .. } in own.filter(|column| column.key.is_none() && !is_given) {
            if plain(field) != plain(name) {
                reader.note(line, format!("column {name:?} is read as {field}"));
            }
        }
    }
}

/// The rows that are not empty, with their lines.
fn rows(text: &str, separator: u8) -> impl Iterator<Item = (usize, StringRecord)> {
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(separator).has_headers(false).flexible(true).trim(csv::Trim::All);
    let records = builder.from_reader(text.as_bytes()).into_records();
    records.map(|row| row.expect("it is UTF-8 in memory")).filter_map(|row| {
        // The reader's position is before the blank lines that it has skipped.
        let start = row.position().expect("a reader sets it");
        let blank = text.as_bytes()[start.byte() as usize..].iter().take_while(|b| **b == b'\n');
        let line = start.line() as usize + blank.count();
        row.iter().any(|cell| !cell.is_empty()).then_some((line, row))
    })
}

fn is_total(cell: &str) -> bool {
    let word = cell.trim_end_matches(':');
    ["total", "totals", "grand total", "sum"].iter().any(|total| word.eq_ignore_ascii_case(total))
}

/// Whether a row at the end is a remark or a total. A remark is one cell with several words. A
/// total is named so, and lacks text that the first row has.
fn is_trailer(row: &StringRecord, first_row: &StringRecord, id_at: usize) -> bool {
    let mut filled = row.iter().enumerate().filter(|(_, cell)| !cell.is_empty());
    let (at, first) = filled.next().expect("it is not empty");
    let is_alone = filled.next().is_none();
    let is_text = |cell: &str| cell.starts_with(char::is_alphabetic);
    let is_empty = |at| row.get(at).is_none_or(str::is_empty);
    let lacks_text = first_row.iter().enumerate().any(|(at, cell)| is_text(cell) && is_empty(at));
    let is_remark = first.contains(' ')
        && (first.contains(|c: char| c == ':' || c.is_ascii_digit())
            || first.matches(' ').count() > 1);
    is_alone && at == 0 && is_remark
        || is_total(first) && (at != id_at || lacks_text || is_alone && first_row.len() > 1)
}

/// Whether the row has amounts, and each is the sum of several above it.
fn is_sum(
    row: &StringRecord,
    above: &[(usize, StringRecord)],
    columns: &[Column],
    marks: Marks,
) -> bool {
    let amount = |row: &StringRecord, column: &Column| {
        let value = column.cell.value(row.get(column.at)?, marks).ok()?;
        Some(value.as_str()?.parse::<Amount>().ok()?.mantissa()).filter(|amount| *amount != 0)
    };
    let decimals = columns.iter().filter(|column| matches!(column.cell, Cell::Decimal));
    let totals: Vec<_> =
        decimals.filter_map(|column| Some((column, amount(row, column)?))).collect();
    let addends = |column| above.iter().filter_map(move |(_, row)| amount(row, column));
    totals.iter().any(|(column, _)| addends(column).nth(1).is_some())
        && totals.iter().all(|(column, total)| addends(column).sum::<i128>() == *total)
}

fn fields_of(
    row: &StringRecord,
    header: &StringRecord,
    columns: &[Column],
    marks: Marks,
    mut note: impl FnMut(String),
) -> Result<Fields, String> {
    let named = |at: usize| header.get(at).is_some_and(|name| !name.is_empty());
    let is_stray = |(at, cell): (usize, &str)| !cell.is_empty() && !named(at);
    if row.iter().enumerate().any(is_stray) || (row.len()..header.len()).any(named) {
        let fix = "name every column, and quote cells that contain the separator";
        return Err(format!("its {} cells do not match the header; {fix}", row.len()));
    }
    let mut fields = Fields::new();
    for Column { at, field, key, cell } in columns.iter().filter(|c| !row[c.at].is_empty()) {
        let value = cell.value(&row[*at], marks);
        let value = value.map_err(|cause| format!("{}: {:?} {cause}", &header[*at], &row[*at]))?;
        if matches!(cell, Cell::Choice) && value != row[*at] {
            note(format!("{field} {:?} is read as {value}", &row[*at]));
        }
        match key {
            // A sheet has 0 where an account gets no deposit.
            Some(_) if field == "deposit" && value == "0" => {
                note(format!("{} is 0, so nothing is deposited", &header[*at]));
            }
            Some(key) => fields.entry(field).or_insert(Value::Null)[key] = value,
            None => _ = fields.insert(field.clone(), value),
        }
    }
    Ok(fields)
}

/// An account may be written `FIRM/NAME`.
fn with_firm(kind: Kind, mut fields: Fields) -> Result<Fields, String> {
    let parts = fields.get("name").and_then(Value::as_str).and_then(|name| name.split_once('/'));
    if let Some((firm, name)) = parts
        && kind == Kind::Account
        && let Ok(firm) = firm.parse::<u32>()
    {
        if let Some(other) = fields.get("firm").filter(|other| **other != firm) {
            return Err(format!("{firm}/{name} is not of firm {other}; correct one of them"));
        }
        fields.extend([("name".into(), name.into()), ("firm".into(), firm.into())]);
    }
    Ok(fields)
}

/// Longer than any field, however it is spelled. Under a wrong separator, a whole header is one name.
const FIELD_BYTES_MAX: usize = 64;

/// Maps the names of columns to fields.
struct Names<'a> {
    properties: Fields,
    options: &'a Options,
}

impl Names<'_> {
    /// The fields that a column fills: those that the options give it, or else that of its name.
    fn fields_of(&self, column: &str) -> impl Iterator<Item = (String, Option<String>)> {
        let Options { columns, ignored, .. } = self.options;
        let given = columns.iter().filter(|(_, name)| plain(name) == plain(column));
        let mut fields: Vec<_> = given.filter_map(|(field, _)| self.field(field)).collect();
        let is_given =
            |own: &_| columns.iter().any(|(field, _)| self.field(field).as_ref() == Some(own));
        if !ignored.iter().any(|name| plain(name) == plain(column)) {
            fields.extend(self.field(column).filter(|own| !is_given(own)));
        }
        fields.into_iter()
    }

    fn field(&self, name: &str) -> Option<(String, Option<String>)> {
        let known = |name: &str| {
            let name = plain(name);
            self.properties.keys().find(|field| plain(field) == name)
        };
        let plain_name = plain(name);
        let alias = ALIASES.iter().find(|(alias, _)| plain(alias) == plain_name);
        if let Some(field) = known(name).or_else(|| known(alias?.1)) {
            return Some((field.clone(), None));
        }
        let separators = name.match_indices(['.', '_', ' ', ':', '-']);
        separators.take_while(|(at, _)| *at <= FIELD_BYTES_MAX).find_map(|(at, _)| {
            let field =
                known(&name[..at]).filter(|field| self.properties[*field]["type"] == "object")?;
            Some((field.clone(), Some(name[at + 1..].trim().to_owned())))
        })
    }

    fn columns(&self, kind: Kind, header: &StringRecord) -> Result<Vec<Column>, String> {
        let Options { columns: given, ignored, .. } = self.options;
        let fields = format!("`fields {}` lists the fields", kind.name());
        for (field, name) in given {
            self.field(field).ok_or_else(|| format!("there is no field {field}; {fields}"))?;
            let column = header.iter().find(|column| plain(column) == plain(name));
            column.ok_or_else(|| format!("there is no column {name:?}"))?;
        }
        let mut columns = Vec::<Column>::new();
        let mut unknown = Vec::new();
        let mut filled_by = HashMap::new();
        for (at, name) in header.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
            let before = columns.len();
            for (field, key) in self.fields_of(name) {
                if let Some(first) = filled_by.insert((field.clone(), key.clone()), name) {
                    return Err(format!(
                        "columns {first:?} and {name:?} both are {field}; remove one"
                    ));
                }
                let cell = Cell::of(kind, &field, &self.properties[&field], key.is_some());
                columns.push(Column { at, field, key, cell });
            }
            let is_ignored = ignored.iter().any(|it| it == "*" || plain(it) == plain(name));
            if columns.len() == before && !is_ignored {
                unknown.push(format!("{name:?}"));
            }
        }
        if unknown.is_empty() {
            return Ok(columns);
        }
        let fix = "use FIELD=@COLUMN to read one, and ignore=COLUMN,... or ignore='*' to skip them";
        Err(format!("unknown columns {}; {fix}; {fields}", unknown.join(", ")))
    }
}

/// A name without its case, spaces and dashes.
fn plain(name: &str) -> String {
    name.chars()
        .filter(|c| !c.is_whitespace() && !"_-".contains(*c))
        .collect::<String>()
        .to_lowercase()
}
