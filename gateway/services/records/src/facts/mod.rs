//! What the exchange did, as rows of tables.
//!
//! The engine's events are the only source. Amounts are whole numbers of 10^-8, so that a database
//! adds them up without an error; the names of their columns end in `_e8`.
//!
//! `events.rs` applies a batch. `tables.rs` has the tables that readers see, and `stored.rs` the
//! smaller ones of the compact layout.

mod annotations;
pub(crate) mod audit;
pub(crate) mod codes;
pub(crate) mod collected;
pub(crate) mod compact;
mod days;
pub(crate) mod encoding;
#[cfg(feature = "databases")]
pub(crate) mod events;
mod lists;
pub mod money;
#[cfg(any(feature = "archive", feature = "kafka"))]
pub(crate) mod names;
pub mod orders;
#[cfg_attr(not(feature = "archive"), allow(dead_code, reason = "only the archive reads them"))]
pub(crate) mod packed;
pub(crate) mod plain;
pub mod reference;
#[cfg(feature = "databases")]
pub(crate) mod state;
pub(crate) mod stored;
pub(crate) mod table;
pub mod tables;
mod text;
mod trades;

use engine::Event;
use packed::PackedRows;
use sbe_schemas::units::NS_PER_DAY;
use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use table::{Merge, Record, Table};

/// A cell.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Value {
    /// Absent.
    Null,
    /// A number, or an amount of 10^-8.
    Int(i128),
    /// Text as it came from a client, without padding.
    Text(String),
}

impl From<u64> for Value {
    fn from(number: u64) -> Self {
        Self::Int(number.into())
    }
}

impl From<u32> for Value {
    fn from(number: u32) -> Self {
        Self::Int(number.into())
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Int(number.into())
    }
}

impl From<i128> for Value {
    fn from(number: i128) -> Self {
        Self::Int(number)
    }
}

impl From<Option<i64>> for Value {
    fn from(number: Option<i64>) -> Self {
        number.map_or(Self::Null, Self::from)
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

/// NUL padded text.
impl<const N: usize> From<&[u8; N]> for Value {
    fn from(padded: &[u8; N]) -> Self {
        Self::Text(text_of(padded))
    }
}

/// Text without its NUL padding.
pub(crate) fn text_of(padded: &[u8]) -> String {
    String::from_utf8_lossy(sbe_schemas::header::text(padded)).into_owned()
}

/// A row, in the order of its table's columns.
pub type Row = Vec<Value>;

/// Rows of one table. Those of a table with a key are merged, so that each key occurs once.
#[derive(Clone, Debug, Default)]
pub struct Rows {
    /// In the order in which they came.
    pub all: Vec<Row>,
    places: HashMap<Vec<Value>, usize>,
}

impl Rows {
    fn add(&mut self, table: &Table, row: Row) {
        assert_eq!(row.len(), table.columns.len(), "{}", table.name);
        if table.is_log() {
            return self.all.push(row);
        }
        match self.places.entry(row[..table.keys()].to_vec()) {
            Entry::Vacant(place) => {
                place.insert(self.all.len());
                self.all.push(row);
            }
            Entry::Occupied(place) => {
                table.merge(&mut self.all[*place.get()], row);
            }
        }
    }
}

impl Table {
    /// Makes two rows with the same key one.
    pub fn merge(&self, old: &mut Row, new: Row) {
        for ((old, new), column) in old.iter_mut().zip(new).zip(self.columns) {
            merge(column.merge, old, new);
        }
    }
}

/// The same rules as the databases follow (`database/mod.rs`).
fn merge(how: Merge, old: &mut Value, new: Value) {
    let is_new = match (&*old, &new) {
        (_, Value::Null) => false,
        (Value::Null, _) => true,
        (Value::Int(a), Value::Int(b)) => match how {
            Merge::Add => {
                *old = Value::Int(a + b);
                return;
            }
            Merge::Least => b < a,
            Merge::Greatest => b > a,
            Merge::Key | Merge::First => false,
            Merge::Last => true,
        },
        _ => how == Merge::Last,
    };
    if is_new {
        *old = new;
    }
}

/// What a store takes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wants {
    /// The batches of the log.
    pub batches: bool,
    /// The events of the engine.
    pub events: bool,
    /// The only tables that it takes; `None`: all.
    pub tables: Option<&'static [&'static Table]>,
    /// It takes its rows packed, by day. Its tables have a `time_ns`, and no merges.
    pub packed: bool,
}

/// What some commands have done: above all rows, by table.
#[derive(Clone, Default)]
pub struct Changes {
    /// What is collected beside rows.
    pub wants: Wants,
    /// Batches as they are in the log, without the zeros between them.
    pub batches: Vec<u8>,
    /// Events of the engine.
    pub events: Vec<Event>,
    /// Numbers of the instruments whose public data has changed.
    pub instruments: BTreeSet<u32>,
    /// Tables are in the order of [`tables::all`].
    pub rows: Vec<Rows>,
    /// Packed rows replace `rows`. Their key is the table's position in that order, and the day.
    pub(crate) packed: BTreeMap<(usize, u64), PackedRows>,
    /// Number of rows that were added.
    pub count: usize,
}

impl Changes {
    /// Nothing yet.
    pub fn new(wants: Wants) -> Self {
        Self { wants, ..Self::default() }
    }

    /// Adds a row, if its table is wanted.
    pub fn add(&mut self, table: &'static Table, row: Row) {
        if self.takes(table) {
            let at = tables::all().position(|known| std::ptr::eq(known, table));
            let at = at.expect("a table of `tables::all`");
            if !self.wants.packed {
                self.rows.resize_with(self.rows.len().max(at + 1), Rows::default);
                self.rows[at].add(table, row);
            } else if let Value::Int(time_ns) = row[table.index_of("time_ns").expect("it has it")] {
                self.packed.entry((at, time_ns as u64 / NS_PER_DAY)).or_default().add(&row);
            }
            self.count += 1;
        }
    }

    /// The same for a typed row.
    pub(crate) fn push<R: Record>(&mut self, record: R) {
        if self.takes(R::table()) {
            self.add(R::table(), record.into_row());
        }
    }

    pub(crate) fn takes(&self, table: &Table) -> bool {
        self.wants.tables.is_none_or(|all| all.iter().any(|wanted| std::ptr::eq(*wanted, table)))
    }

    /// The tables with their rows.
    pub fn tables(&self) -> impl Iterator<Item = (&'static Table, &[Row])> {
        let all = tables::all().zip(&self.rows);
        all.map(|(table, rows)| (table, rows.all.as_slice())).filter(|(_, rows)| !rows.is_empty())
    }

    /// The rows of one table.
    pub(crate) fn records<R: Record>(&self) -> impl Iterator<Item = R> {
        let rows = self.tables().filter(|(table, _)| std::ptr::eq(*table, R::table()));
        rows.flat_map(|(_, rows)| rows).filter_map(|row| R::from_row(row.clone()))
    }
}
