//! The names behind the numbers of a row, for stores that cannot join tables: Kafka and Parquet.

use crate::facts::table::{Column, Kind, Merge, Table};
use crate::facts::{Row, Value};
use engine::Engine;

/// A further column, and how it follows from a number in the row.
struct Name {
    number: &'static str,
    column: Column,
    /// Gets the number less one. `None`: it stands for no entity, like the accounts 0 and -1.
    of_index: fn(&Engine, u32) -> Option<Value>,
}

const fn column(name: &'static str, kind: Kind) -> Column {
    Column { name, kind, merge: Merge::First }
}

static NAMES: [Name; 4] = [
    Name {
        number: "instrument",
        column: column("symbol", Kind::Text),
        of_index: |engine, at| Some((&engine.instruments().get(at as usize)?.symbol).into()),
    },
    Name {
        number: "session",
        column: column("comp_id", Kind::Text),
        of_index: |engine, at| Some((&engine.sessions().get(at as usize)?.comp_id).into()),
    },
    Name {
        number: "account",
        column: column("firm", Kind::Number),
        of_index: |engine, at| {
            let accounts = engine.risk().accounts();
            Some(accounts.firm(accounts.get(at).firm).number.into())
        },
    },
    Name {
        number: "account",
        column: column("account_name", Kind::Text),
        of_index: |engine, at| Some((&engine.risk().accounts().get(at).name).into()),
    },
];
static PARTITION: Column = column("partition", Kind::Number);

/// A table with its names, and the partition of the log.
pub(crate) struct Named {
    table: &'static Table,
    /// With the index of the number's column.
    names: Vec<(usize, &'static Name)>,
}

impl Named {
    pub(crate) fn new(table: &'static Table) -> Self {
        let names = NAMES.iter().filter_map(|name| Some((table.index_of(name.number)?, name)));
        Self { table, names: names.collect() }
    }

    /// The columns after those of the table.
    pub(crate) fn further_columns(&self) -> impl Iterator<Item = &'static Column> {
        self.names.iter().map(|(_, name)| &name.column).chain([&PARTITION])
    }

    /// All columns.
    pub(crate) fn columns(&self) -> impl Iterator<Item = &'static Column> {
        self.table.columns.iter().chain(self.further_columns())
    }

    /// The cells of [`Self::further_columns`].
    pub(crate) fn further_cells(&self, row: &Row, engine: &Engine, partition: u32) -> Row {
        let cell = |(at, name): &(usize, &Name)| match row[*at] {
            Value::Int(number) => (name.of_index)(engine, (number - 1).try_into().ok()?),
            _ => None,
        };
        let names = self.names.iter().map(|name| cell(name).unwrap_or(Value::Null));
        names.chain([partition.into()]).collect()
    }
}
