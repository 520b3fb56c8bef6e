//! The names behind the numbers of a row, for stores that cannot join tables: Kafka and Parquet.

#[cfg(feature = "kafka")]
use crate::facts::Row;
use crate::facts::Value;
use crate::facts::table::{Column, Kind, Merge, Table};
use engine::Engine;

/// A further column, and how it follows from a number in the row.
pub(crate) struct Name {
    number: &'static str,
    pub(crate) column: Column,
    /// Gets the number less one. `None`: it stands for no entity, like the accounts 0 and -1.
    of_index: fn(&Engine, u32) -> Option<Value>,
}

impl Name {
    pub(crate) fn of(&self, engine: &Engine, number: i128) -> Value {
        let index = u32::try_from(number - 1).ok();
        index.and_then(|index| (self.of_index)(engine, index)).unwrap_or(Value::Null)
    }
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
pub(crate) static PARTITION: Column = column("partition", Kind::Number);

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
    #[cfg(feature = "kafka")]
    pub(crate) fn further_cells(&self, row: &Row, engine: &Engine, partition: u32) -> Row {
        let cell = |(at, name): &(usize, &Name)| match row[*at] {
            Value::Int(number) => name.of(engine, number),
            _ => Value::Null,
        };
        self.names.iter().map(cell).chain([partition.into()]).collect()
    }

    /// All of [`Self::further_columns`] but the partition, with the index of the number's column.
    #[cfg(feature = "archive")]
    pub(crate) fn names(&self) -> &[(usize, &'static Name)] {
        &self.names
    }
}
