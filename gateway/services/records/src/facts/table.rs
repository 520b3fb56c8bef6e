//! How a table is described, and the conversions between its typed rows, cells and JSON.
//!
//! `table!` declares a row struct together with its columns. Next: `tables.rs`.

use crate::facts::{Row, Value};
use sbe_schemas::Amount;

/// End of the names of columns with amounts of 10^-8.
pub(crate) const AMOUNT: &str = "_e8";

/// A table.
#[derive(Debug)]
pub struct Table {
    /// Its name.
    pub name: &'static str,
    /// Its columns; those of the key are first.
    pub columns: &'static [Column],
    /// Its rows can be deleted day by day; each has a `time_ns`.
    pub by_day: bool,
}

/// A column.
#[derive(Debug)]
pub struct Column {
    /// Its name. Amounts of 10^-8 end in `_e8`, times in nanoseconds since 1970 in `_ns`.
    pub name: &'static str,
    /// Its type.
    pub kind: Kind,
    /// What happens to the old value if a row with the same key comes.
    pub merge: Merge,
}

/// Type of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A whole number of 64 bits.
    Number,
    /// A sum, which may need more.
    Sum,
    /// Text.
    Text,
}

/// How two values become one. An absent value changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Merge {
    /// Part of the key.
    Key,
    /// The old one stays.
    First,
    /// The new one.
    Last,
    /// Their sum.
    Add,
    /// The lower one.
    Least,
    /// The higher one.
    Greatest,
}

/// The type of a field of a row struct.
pub(crate) trait Cell: Sized {
    const KIND: Kind;

    fn into_value(self) -> Value;

    /// `None`: the value has another type. Numbers may come as text.
    fn from_value(value: Value) -> Option<Self>;
}

macro_rules! number_cells {
    ($($type:ty: $kind:ident),*) => { $(
        impl Cell for $type {
            const KIND: Kind = Kind::$kind;

            fn into_value(self) -> Value {
                self.into()
            }

            fn from_value(value: Value) -> Option<Self> {
                match value {
                    Value::Int(number) => number.try_into().ok(),
                    Value::Text(digits) => digits.parse().ok(),
                    Value::Null => None,
                }
            }
        }
    )* };
}

number_cells!(u32: Number, u64: Number, i64: Number, i128: Sum);

impl Cell for bool {
    const KIND: Kind = Kind::Number;

    fn into_value(self) -> Value {
        Value::Int(self.into())
    }

    fn from_value(value: Value) -> Option<Self> {
        u32::from_value(value).map(|number| number != 0)
    }
}

impl Cell for String {
    const KIND: Kind = Kind::Text;

    fn into_value(self) -> Value {
        self.into()
    }

    fn from_value(value: Value) -> Option<Self> {
        if let Value::Text(text) = value { Some(text) } else { None }
    }
}

impl<T: Cell> Cell for Option<T> {
    const KIND: Kind = T::KIND;

    fn into_value(self) -> Value {
        self.map_or(Value::Null, T::into_value)
    }

    fn from_value(value: Value) -> Option<Self> {
        if value == Value::Null { Some(None) } else { T::from_value(value).map(Some) }
    }
}

/// A row struct, or a tuple, that a query returns.
pub(crate) trait FromRow: Sized {
    /// `None`: a cell has another type.
    fn from_row(row: Row) -> Option<Self>;
}

macro_rules! tuple_rows {
    ($(($($type:ident),*))*) => { $(
        impl<$($type: Cell),*> FromRow for ($($type,)*) {
            fn from_row(row: Row) -> Option<Self> {
                let mut cells = row.into_iter();
                Some(($($type::from_value(cells.next()?)?,)*))
            }
        }
    )* };
}

tuple_rows!((A)(A, B)(A, B, C)(A, B, C, D)(A, B, C, D, E)(A, B, C, D, E, F));

impl FromRow for Row {
    fn from_row(row: Row) -> Option<Self> {
        Some(row)
    }
}

/// The row struct of a table.
pub(crate) trait Record: FromRow {
    fn table() -> &'static Table;

    fn into_row(self) -> Row;
}

/// Declares a [`Table`] and the struct of its rows. Each field is a column: `name: type = Merge`.
macro_rules! table {
    ($(#[$doc:meta])* $visibility:vis static $TABLE:ident = $name:literal, by_day: $by_day:literal;
     struct $Record:ident { $($(#[$of:meta])* $field:ident: $type:ty = $merge:ident,)* }) => {
        $(#[$doc])*
        $visibility static $TABLE: $crate::facts::table::Table = $crate::facts::table::Table {
            name: $name,
            columns: &[$($crate::facts::table::Column {
                name: $crate::facts::table::column_name(stringify!($field)),
                kind: <$type as $crate::facts::table::Cell>::KIND,
                merge: $crate::facts::table::Merge::$merge,
            }),*],
            by_day: $by_day,
        };

        #[derive(Clone, Debug, Default)]
        pub(crate) struct $Record {
            $($(#[$of])* pub(crate) $field: $type,)*
        }

        impl $crate::facts::table::FromRow for $Record {
            fn from_row(row: $crate::facts::Row) -> Option<Self> {
                let mut cells = row.into_iter();
                Some(Self { $($field: $crate::facts::table::Cell::from_value(cells.next()?)?,)* })
            }
        }

        impl $crate::facts::table::Record for $Record {
            fn table() -> &'static $crate::facts::table::Table {
                &$TABLE
            }

            fn into_row(self) -> $crate::facts::Row {
                vec![$($crate::facts::table::Cell::into_value(self.$field)),*]
            }
        }
    };
}

pub(crate) use table;

/// The name of a field without the `r#` of a keyword.
pub(crate) const fn column_name(field: &'static str) -> &'static str {
    if let [b'r', b'#', ..] = field.as_bytes() { field.split_at(2).1 } else { field }
}

impl Table {
    /// Number of columns in its key.
    pub fn keys(&self) -> usize {
        self.columns.iter().filter(|column| column.merge == Merge::Key).count()
    }

    /// Rows are only ever added.
    pub(crate) fn is_log(&self) -> bool {
        self.columns.iter().all(|column| matches!(column.merge, Merge::Key | Merge::First))
    }

    /// Index of the column with this name.
    pub(crate) fn index_of(&self, name: &str) -> Option<usize> {
        self.columns.iter().position(|column| column.name == name)
    }

    /// The names of its columns, with commas.
    pub(crate) fn column_list(&self) -> String {
        self.columns.iter().map(|column| column.name).collect::<Vec<_>>().join(", ")
    }

    /// A row as JSON: amounts are decimals, and ids text, because they need 64 bits.
    pub fn object(&self, row: &Row) -> serde_json::Value {
        let cells = self.columns.iter().zip(row);
        serde_json::Value::Object(cells.map(|(column, value)| column.json(value)).collect())
    }

    /// The row of such an object; `None`: it is another one. Earlier versions wrote fewer columns.
    pub fn row(&self, object: &serde_json::Value) -> Option<Row> {
        let cell = |column: &Column| {
            let Some(value) = object.get(column.json_name()) else {
                return (column.merge != Merge::Key).then_some(Value::Null);
            };
            Some(match value.as_str() {
                _ if value.is_null() => Value::Null,
                Some(text) if column.name.ends_with(AMOUNT) => Value::Int(mantissa(text)?),
                Some(text) if column.kind != Kind::Text => Value::Int(text.parse().ok()?),
                Some(text) => Value::Text(text.to_owned()),
                None => Value::Int(value.as_i64()?.into()),
            })
        };
        self.columns.iter().map(cell).collect()
    }

    /// Describes these objects: JSON Schema.
    pub fn schema(&self) -> serde_json::Value {
        let properties: serde_json::Map<_, _> = self.columns.iter().map(Column::schema).collect();
        let required: Vec<_> = properties.keys().cloned().collect();
        serde_json::json!({
            "title": self.name, "type": "object", "properties": properties, "required": required,
        })
    }
}

impl Column {
    fn json_name(&self) -> &'static str {
        self.name.strip_suffix(AMOUNT).unwrap_or(self.name)
    }

    /// Its key and value in a row's JSON.
    pub(crate) fn json(&self, value: &Value) -> (String, serde_json::Value) {
        let value = match value {
            Value::Null => serde_json::Value::Null,
            Value::Text(text) => text.clone().into(),
            Value::Int(mantissa) if self.name.ends_with(AMOUNT) => decimal(*mantissa).into(),
            Value::Int(number) if self.name.ends_with("_id") => number.to_string().into(),
            Value::Int(number) => {
                i64::try_from(*number).map_or_else(|_| number.to_string().into(), Into::into)
            }
        };
        (self.json_name().to_owned(), value)
    }

    /// Its key and type in the JSON Schema.
    pub(crate) fn schema(&self) -> (String, serde_json::Value) {
        let is_text =
            self.kind == Kind::Text || self.name.ends_with(AMOUNT) || self.name.ends_with("_id");
        let kind = if is_text { "string" } else { "integer" };
        (self.json_name().to_owned(), serde_json::json!({"type": [kind, "null"]}))
    }
}

/// An amount of 10^-8 as a decimal.
pub(crate) fn decimal(mantissa: impl Into<i128>) -> String {
    Amount::from_mantissa(mantissa.into()).to_string()
}

/// Nanoseconds since 1970, for printing.
pub(crate) fn timestamp(time_ns: u64) -> jiff::Timestamp {
    jiff::Timestamp::from_nanosecond(time_ns.into()).expect("64 bits are in its range")
}

/// Units of 10^-8 in a decimal. A sum may be above [`Amount::MAX`], which is a limit of input.
fn mantissa(text: &str) -> Option<i128> {
    let (whole, part) = text.split_once('.').unwrap_or((text, ""));
    format!("{whole}{part:0<8}").parse().ok().filter(|_| part.len() <= 8)
}
