//! The tables and folders of the Parquet files, and their rows. `encoding.rs` writes them.

use crate::archive::base::damaged;
use crate::facts::names::Named;
use crate::facts::packed::PackedRows;
use crate::facts::table::{AMOUNT, Column, Table, timestamp};
use crate::facts::tables::{self, BUSTS, EXECUTIONS, FILLS, LEDGER};
use crate::facts::{Changes, Row, Value};
use crate::failure::Failure;
use bytes::Bytes;
use parquet::errors::Result;
use parquet::file::reader::{FileReader, SerializedFileReader};
use parquet::record::Field;
use sbe_schemas::units::NS_PER_DAY;

/// The tables that an archive has.
pub(crate) static TABLES: [&Table; 4] = [&FILLS, &EXECUTIONS, &LEDGER, &BUSTS];

/// The folder of a table's rows at this time.
pub(crate) fn folder(table: &Table, time_ns: u64) -> String {
    format!("{}/day={}", table.name, timestamp(time_ns).strftime("%Y-%m-%d"))
}

/// The rows with their table and folder.
pub(crate) fn by_folder(
    changes: &Changes,
) -> impl Iterator<Item = (&'static Table, String, &PackedRows)> {
    changes.packed.iter().map(|(&(position, day), rows)| {
        let table = tables::all().nth(position).expect("it is the position of a table");
        (table, folder(table, day * NS_PER_DAY), rows)
    })
}

/// Reads the file with this name. Each row has the cells of [`Named::columns`].
pub(crate) fn read(
    name: &str,
    content: Bytes,
    mut on_row: impl FnMut(Row),
) -> std::result::Result<(), Failure> {
    let table = TABLES.into_iter().find(|table| name.split('/').next() == Some(table.name));
    let table = table.expect("the caller has listed a table's folder");
    let columns: Vec<&Column> = Named::new(table).columns().collect();
    let read = || -> Result<()> {
        for record in SerializedFileReader::new(content)?.get_row_iter(None)? {
            let mut row = vec![Value::Null; columns.len()];
            for (name, field) in record?.get_column_iter() {
                // The decimal of an amount comes later, and replaces the integer.
                let is_it =
                    |it: &&Column| it.name == name || it.name.strip_suffix(AMOUNT) == Some(name);
                if let Some(at) = columns.iter().position(is_it) {
                    row[at] = value(field);
                }
            }
            on_row(row);
        }
        Ok(())
    };
    read().map_err(|error| damaged(name, error))
}

fn value(field: &Field) -> Value {
    match field {
        Field::Long(number) => (*number).into(),
        Field::Str(text) => text.clone().into(),
        Field::Decimal(it) => {
            it.data().try_into().map_or(Value::Null, |it| i128::from_be_bytes(it).into())
        }
        _ => Value::Null,
    }
}
