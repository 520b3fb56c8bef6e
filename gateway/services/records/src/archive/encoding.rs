//! Writes rows as a Parquet file, with their names and with amounts as decimals.
//!
//! Only a few thousand cells of one column are converted at a time. `parquet.rs` reads the file.

use crate::archive::Manifest;
use crate::facts::Value;
use crate::facts::money::ONE;
use crate::facts::names::{Name, Named, PARTITION};
use crate::facts::packed::{PackedCell, PackedRows};
use crate::facts::table::{AMOUNT, Column, Kind, Table};
use crate::facts::tables::FILLS;
use bytes::Bytes;
use engine::Engine;
use parquet::basic::Compression;
use parquet::data_type::{
    ByteArray, ByteArrayType, DataType, FixedLenByteArray, FixedLenByteArrayType, Int64Type,
};
use parquet::errors::Result;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::{SerializedColumnWriter, SerializedFileWriter};
use parquet::schema::parser::parse_message_type;
use std::sync::Arc;

/// Cells that are converted at a time.
const STEP_CELLS: usize = 4096;

/// What a file is made of.
pub(crate) struct Source<'a> {
    pub(crate) table: &'static Table,
    pub(crate) rows: &'a PackedRows,
    /// It has the names.
    pub(crate) engine: &'a Engine,
    pub(crate) partition: u32,
}

type Iter<'a, T> = Box<dyn Iterator<Item = Option<T>> + 'a>;

/// The cells of a column of a file.
enum Cells<'a> {
    Texts(Iter<'a, ByteArray>),
    Numbers(Iter<'a, i64>),
    Decimals(Iter<'a, FixedLenByteArray>),
}

impl<'a> Source<'a> {
    /// The content of the file.
    pub(crate) fn to_file(&self, manifest: &Manifest) -> Result<Vec<u8>> {
        let mut columns = self.columns();
        // Spark rejects nanosecond timestamps. But all files of a table must have the same types.
        if !manifest.has_nanosecond_timestamps {
            let micros = self.numbers("time_ns").map(|time_ns| i64::try_from(time_ns? / 1000).ok());
            columns.push(("time", Cells::Numbers(Box::new(micros))));
        }
        let field = |(name, cells): &(&str, Cells<'_>)| match cells {
            Cells::Texts(_) => format!("BYTE_ARRAY {name} (UTF8)"),
            Cells::Numbers(_) if *name == "time" => "INT64 time (TIMESTAMP(MICROS,true))".into(),
            Cells::Numbers(_) if *name == "time_ns" && manifest.has_nanosecond_timestamps => {
                "INT64 time_ns (TIMESTAMP(NANOS,true))".into()
            }
            Cells::Numbers(_) => format!("INT64 {name}"),
            Cells::Decimals(_) => format!("FIXED_LEN_BYTE_ARRAY (16) {name} (DECIMAL(38,8))"),
        };
        let fields = String::from_iter(columns.iter().map(|it| format!("OPTIONAL {};", field(it))));
        let schema = parse_message_type(&format!("message {} {{{fields}}}", self.table.name))?;
        let properties = WriterProperties::builder().set_compression(Compression::SNAPPY).build();
        let mut writer =
            SerializedFileWriter::new(Vec::new(), Arc::new(schema), Arc::new(properties))?;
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

    /// The columns of the table, with null for an amount beyond 64 bits. Then each amount again as
    /// an exact decimal, the value of a fill, and the names.
    fn columns(&self) -> Vec<(&'static str, Cells<'a>)> {
        let is_fills = std::ptr::eq(self.table, &FILLS);
        // All files of a table must have the same columns. The executions have this one.
        let is_new = |column: &Column| is_fills && column.name == "cl_ord_id";
        let mut columns = Vec::new();
        let mut amounts = Vec::new();
        for (at, column) in self.table.columns.iter().enumerate().filter(|(_, it)| !is_new(it)) {
            columns.push((column.name, plain(column, self.rows.cells(at))));
            if let Some(name) = column.name.strip_suffix(AMOUNT) {
                amounts.push((name, decimals(self.numbers(column.name))));
            }
        }
        columns.extend(amounts);
        if is_fills {
            let factors = self.numbers("price_e8").zip(self.numbers("quantity_e8"));
            columns
                .push(("value", decimals(factors.map(|(price, qty)| Some(price? * qty? / ONE)))));
        }
        for (at, name) in Named::new(self.table).names() {
            columns.push((name.column.name, self.names(*at, name)));
        }
        let partitions = std::iter::repeat_n(Some(self.partition.into()), self.rows.len());
        columns.push((PARTITION.name, Cells::Numbers(Box::new(partitions))));
        columns
    }

    fn numbers(&self, column: &str) -> impl Iterator<Item = Option<i128>> + use<'a> {
        let at = self.table.index_of(column).expect("the table has it");
        self.rows.cells(at).map(PackedCell::number)
    }

    /// The names of the numbers in the column with this index.
    fn names(&self, column: usize, name: &'static Name) -> Cells<'a> {
        let engine = self.engine;
        let names = self.rows.cells(column).map(move |cell| Some(name.of(engine, cell.number()?)));
        match name.column.kind {
            Kind::Text => Cells::Texts(Box::new(names.map(|name| match name? {
                Value::Text(text) => Some(text.into_bytes().into()),
                _ => None,
            }))),
            _ => Cells::Numbers(Box::new(names.map(|name| match name? {
                Value::Int(number) => number.try_into().ok(),
                _ => None,
            }))),
        }
    }
}

fn plain<'a>(column: &Column, cells: impl Iterator<Item = PackedCell<'a>> + 'a) -> Cells<'a> {
    match column.kind {
        Kind::Text => Cells::Texts(Box::new(cells.map(|cell| match cell {
            PackedCell::Text(text) => Some(Bytes::copy_from_slice(text).into()),
            _ => None,
        }))),
        _ => Cells::Numbers(Box::new(cells.map(|cell| cell.number()?.try_into().ok()))),
    }
}

fn decimals<'a>(mantissas: impl Iterator<Item = Option<i128>> + 'a) -> Cells<'a> {
    Cells::Decimals(Box::new(
        mantissas.map(|mantissa| Some(mantissa?.to_be_bytes().to_vec().into())),
    ))
}

fn write<T: DataType>(
    out: &mut SerializedColumnWriter<'_>,
    mut cells: Iter<'_, T::T>,
) -> Result<()> {
    let mut levels = Vec::with_capacity(STEP_CELLS);
    let mut values = Vec::with_capacity(STEP_CELLS);
    loop {
        levels.clear();
        values.clear();
        for cell in cells.by_ref().take(STEP_CELLS) {
            levels.push(cell.is_some().into());
            values.extend(cell);
        }
        if levels.is_empty() {
            return Ok(());
        }
        out.typed::<T>().write_batch(&values, Some(&levels), None)?;
    }
}
