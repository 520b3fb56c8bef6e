//! Rows as Parquet files, with their names and with amounts as decimals, and back.

use crate::archive::Manifest;
use crate::archive::base::damaged;
use crate::facts::money::ONE;
use crate::facts::names::Named;
use crate::facts::table::{AMOUNT, Column, Kind, Table, timestamp};
use crate::facts::tables::{BUSTS, EXECUTIONS, FILLS, LEDGER};
use crate::facts::{Changes, Row, Value};
use crate::failure::Failure;
use bytes::Bytes;
use engine::Engine;
use parquet::basic::Compression;
use parquet::data_type::{
    ByteArray, ByteArrayType, DataType, FixedLenByteArray, FixedLenByteArrayType, Int64Type,
};
use parquet::errors::Result;
use parquet::file::properties::WriterProperties;
use parquet::file::reader::{FileReader, SerializedFileReader};
use parquet::file::writer::{SerializedColumnWriter, SerializedFileWriter};
use parquet::record::Field;
use parquet::schema::parser::parse_message_type;
use sbe_schemas::units::NS_PER_DAY;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;

/// The tables that an archive has.
pub(crate) static TABLES: [&Table; 4] = [&FILLS, &EXECUTIONS, &LEDGER, &BUSTS];

/// The folder of a table's rows at this time.
pub(crate) fn folder(table: &Table, time_ns: u64) -> String {
    format!("{}/day={}", table.name, timestamp(time_ns).strftime("%Y-%m-%d"))
}

/// The rows with their table and folder.
pub(crate) fn by_folder(changes: &Changes) -> Vec<(&'static Table, String, Vec<&Row>)> {
    let mut found = Vec::new();
    for (table, rows) in changes.tables() {
        let at = table.index_of("time_ns").expect("the tables of an archive have it");
        let mut days = BTreeMap::<u64, Vec<&Row>>::new();
        for row in rows {
            if let Value::Int(time_ns) = row[at] {
                days.entry(time_ns as u64 / NS_PER_DAY).or_default().push(row);
            }
        }
        found.extend(
            days.into_iter().map(|(day, rows)| (table, folder(table, day * NS_PER_DAY), rows)),
        );
    }
    found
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

/// The cells of a column of a file.
enum Cells {
    Texts(Vec<Option<ByteArray>>),
    Numbers(Vec<Option<i64>>),
    Decimals(Vec<Option<FixedLenByteArray>>),
}

/// The columns of the table, with null for an amount beyond 64 bits. Then each amount again as an
/// exact decimal, the value of a fill, and the names.
fn columns(
    table: &'static Table,
    rows: &[&Row],
    engine: &Engine,
    partition: u32,
) -> Vec<(&'static str, Cells)> {
    let number = |cell: &Value| if let Value::Int(number) = cell { Some(*number) } else { None };
    let text =
        |cell: &Value| if let Value::Text(text) = cell { Some(text.as_str().into()) } else { None };
    let plain = |column: &'static Column, cells: &mut dyn Iterator<Item = &Value>| match column.kind
    {
        Kind::Text => (column.name, Cells::Texts(cells.map(text).collect())),
        _ => (column.name, Cells::Numbers(cells.map(|it| number(it)?.try_into().ok()).collect())),
    };
    let decimal = |mantissa: Option<i128>| mantissa.map(|it| it.to_be_bytes().to_vec().into());
    let numbers = |at: usize| rows.iter().map(move |row| number(&row[at]));
    let mut columns = Vec::new();
    let mut decimals = Vec::new();
    // All files of a table must have the same columns. The executions have this one.
    let is_new = |column: &Column| std::ptr::eq(table, &FILLS) && column.name == "cl_ord_id";
    for (at, column) in table.columns.iter().enumerate().filter(|(_, column)| !is_new(column)) {
        columns.push(plain(column, &mut rows.iter().map(|row| &row[at])));
        if let Some(name) = column.name.strip_suffix(AMOUNT) {
            decimals.push((name, Cells::Decimals(numbers(at).map(decimal).collect())));
        }
    }
    columns.extend(decimals);
    if let (true, [Some(price), Some(quantity)]) =
        (std::ptr::eq(table, &FILLS), ["price_e8", "quantity_e8"].map(|name| table.index_of(name)))
    {
        let values = numbers(price).zip(numbers(quantity)).map(|(a, b)| Some(a? * b? / ONE));
        columns.push(("value", Cells::Decimals(values.map(decimal).collect())));
    }
    let named = Named::new(table);
    let names: Vec<Row> =
        rows.iter().map(|row| named.further_cells(row, engine, partition)).collect();
    for (at, column) in named.further_columns().enumerate() {
        columns.push(plain(column, &mut names.iter().map(|row| &row[at])));
    }
    columns
}

/// The content of a file.
pub(crate) fn file(
    table: &'static Table,
    rows: &[&Row],
    engine: &Engine,
    partition: u32,
    manifest: &Manifest,
) -> Result<Vec<u8>> {
    let mut columns = columns(table, rows, engine, partition);
    // Spark rejects nanosecond timestamps. But all files of a table must have the same types.
    if !manifest.has_nanosecond_timestamps
        && let Some((_, Cells::Numbers(times))) =
            columns.iter().find(|(name, _)| *name == "time_ns")
    {
        let micros = times.iter().map(|time_ns| time_ns.map(|it| it / 1000)).collect();
        columns.push(("time", Cells::Numbers(micros)));
    }
    let mut schema = format!("message {} {{", table.name);
    for (name, cells) in &columns {
        let kind = match cells {
            Cells::Texts(_) => format!("BYTE_ARRAY {name} (UTF8)"),
            Cells::Numbers(_) if *name == "time" => "INT64 time (TIMESTAMP(MICROS,true))".into(),
            Cells::Numbers(_) if *name == "time_ns" && manifest.has_nanosecond_timestamps => {
                "INT64 time_ns (TIMESTAMP(NANOS,true))".into()
            }
            Cells::Numbers(_) => format!("INT64 {name}"),
            Cells::Decimals(_) => format!("FIXED_LEN_BYTE_ARRAY (16) {name} (DECIMAL(38,8))"),
        };
        let _ = write!(schema, "OPTIONAL {kind};");
    }
    let schema = Arc::new(parse_message_type(&format!("{schema}}}"))?);
    let properties = WriterProperties::builder().set_compression(Compression::SNAPPY).build();
    let mut writer = SerializedFileWriter::new(Vec::new(), schema, Arc::new(properties))?;
    let mut group = writer.next_row_group()?;
    for (_, cells) in columns {
        let mut out = group.next_column()?.expect("the schema has it");
        match cells {
            Cells::Texts(cells) => write::<ByteArrayType>(&mut out, cells)?,
            Cells::Numbers(cells) => write::<Int64Type>(&mut out, cells)?,
            Cells::Decimals(cells) => write::<FixedLenByteArrayType>(&mut out, cells)?,
        }
        out.close()?;
    }
    group.close()?;
    writer.into_inner()
}

fn write<T: DataType>(
    out: &mut SerializedColumnWriter<'_>,
    cells: Vec<Option<T::T>>,
) -> Result<()> {
    let levels: Vec<i16> = cells.iter().map(|cell| cell.is_some().into()).collect();
    let values: Vec<T::T> = cells.into_iter().flatten().collect();
    out.typed::<T>().write_batch(&values, Some(&levels), None).map(drop)
}
