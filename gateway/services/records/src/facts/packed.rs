//! Rows that wait for a columnar file, column by column. A cell takes a few bytes here, and 32 or
//! more as a [`Value`].

use crate::facts::{Row, Value};

/// The byte before each cell.
const NULL: u8 = 0;
const SHORT: u8 = 1;
const LONG: u8 = 2;
const WIDE: u8 = 3;
/// Its length follows, in four bytes.
const TEXT: u8 = 4;

/// Rows of one table.
#[derive(Clone, Default)]
pub(crate) struct PackedRows {
    columns: Vec<Vec<u8>>,
    len: usize,
}

/// A [`Value`] that borrows its text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PackedCell<'a> {
    Null,
    Int(i128),
    Text(&'a [u8]),
}

impl PackedCell<'_> {
    pub(crate) const fn number(self) -> Option<i128> {
        if let Self::Int(number) = self { Some(number) } else { None }
    }
}

impl PackedRows {
    pub(super) fn add(&mut self, row: &Row) {
        self.columns.resize_with(row.len(), Vec::new);
        self.columns.iter_mut().zip(row).for_each(|(column, value)| pack(value, column));
        self.len += 1;
    }

    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    /// The cells of the column with this index.
    pub(crate) fn cells(&self, column: usize) -> impl Iterator<Item = PackedCell<'_>> {
        let mut rest = self.columns[column].as_slice();
        std::iter::from_fn(move || unpack(&mut rest))
    }
}

fn pack(value: &Value, column: &mut Vec<u8>) {
    let mut add = |tag: u8, bytes: &[u8]| {
        column.push(tag);
        column.extend_from_slice(bytes);
    };
    match value {
        Value::Null => add(NULL, &[]),
        Value::Int(number) => match (u16::try_from(*number), i64::try_from(*number)) {
            (Ok(short), _) => add(SHORT, &short.to_le_bytes()),
            (_, Ok(long)) => add(LONG, &long.to_le_bytes()),
            _ => add(WIDE, &number.to_le_bytes()),
        },
        Value::Text(text) => {
            add(TEXT, &(text.len() as u32).to_le_bytes());
            column.extend_from_slice(text.as_bytes());
        }
    }
}

fn unpack<'a>(rest: &mut &'a [u8]) -> Option<PackedCell<'a>> {
    Some(match *rest.split_off_first()? {
        SHORT => PackedCell::Int(u16::from_le_bytes(take(rest)?).into()),
        LONG => PackedCell::Int(i64::from_le_bytes(take(rest)?).into()),
        WIDE => PackedCell::Int(i128::from_le_bytes(take(rest)?)),
        TEXT => {
            let length = u32::from_le_bytes(take(rest)?);
            PackedCell::Text(rest.split_off(..length as usize)?)
        }
        _ => PackedCell::Null,
    })
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    rest.split_off(..N)?.try_into().ok()
}

#[test]
fn every_value_comes_back() {
    let edges = [0, u16::MAX.into(), i64::MAX.into(), i64::MIN.into()];
    let numbers = edges.into_iter().flat_map(|edge: i128| [edge - 1, edge, edge + 1]);
    let texts = ["", "\0\u{4}é", &"x".repeat(70_000)].map(|text| Value::Text(text.into()));
    let values = Vec::from_iter(numbers.map(Value::Int).chain([Value::Null]).chain(texts));
    let mut rows = PackedRows::default();
    values.iter().for_each(|value| rows.add(&vec![Value::Null, value.clone()]));
    let read = rows.cells(1).map(|cell| match cell {
        PackedCell::Null => Value::Null,
        PackedCell::Int(number) => Value::Int(number),
        PackedCell::Text(text) => Value::Text(String::from_utf8(text.into()).unwrap()),
    });
    assert_eq!(Vec::from_iter(read), values);
    assert_eq!(Vec::from_iter(rows.cells(0)), vec![PackedCell::Null; rows.len()]);
}
