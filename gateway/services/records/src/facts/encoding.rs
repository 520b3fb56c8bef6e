//! Rows that encode themselves for PostgreSQL's binary COPY. Source: PostgreSQL manual, "COPY".
//!
//! `encoded!` declares such a row with its table. Next: `stored.rs`.

use crate::facts::table::{Kind, Table};
use crate::facts::text::Text;
use crate::facts::{Row, Value};

/// The type of a field.
pub(crate) trait Field {
    const KIND: Kind = Kind::Number;
    /// PostgreSQL's name for it.
    const TYPE: &'static str;

    /// Appends its length and bytes.
    fn encode(&self, out: &mut Vec<u8>);

    fn value(&self) -> Value;
}

fn put(out: &mut Vec<u8>, bytes: &[u8]) {
    out.extend((bytes.len() as u32).to_be_bytes());
    out.extend_from_slice(bytes);
}

macro_rules! number_fields {
    ($($type:ty as $stored:ty: $name:literal),*) => { $(
        impl Field for $type {
            const TYPE: &'static str = $name;

            fn encode(&self, out: &mut Vec<u8>) {
                let number = <$stored>::try_from(i128::from(*self));
                put(out, &number.expect("ids, sequences and times have 63 bits").to_be_bytes());
            }

            fn value(&self) -> Value {
                Value::Int((*self).into())
            }
        }
    )* };
}

number_fields!(
    u64 as i64: "BIGINT", i64 as i64: "BIGINT", u32 as i64: "BIGINT", i32 as i32: "INTEGER",
    i16 as i16: "SMALLINT", bool as i16: "SMALLINT"
);

impl Field for &'static str {
    const KIND: Kind = Kind::Text;
    const TYPE: &'static str = "TEXT";

    fn encode(&self, out: &mut Vec<u8>) {
        put(out, self.as_bytes());
    }

    fn value(&self) -> Value {
        Value::Text((*self).into())
    }
}

impl<const N: usize> Field for Text<N> {
    const KIND: Kind = Kind::Text;
    const TYPE: &'static str = "TEXT";

    fn encode(&self, out: &mut Vec<u8>) {
        put(out, self.as_str().as_bytes());
    }

    fn value(&self) -> Value {
        Value::Text(self.as_str().into())
    }
}

impl<T: Field> Field for Option<T> {
    const KIND: Kind = T::KIND;
    const TYPE: &'static str = T::TYPE;

    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Some(field) => field.encode(out),
            None => out.extend((-1_i32).to_be_bytes()),
        }
    }

    fn value(&self) -> Value {
        self.as_ref().map_or(Value::Null, T::value)
    }
}

/// A row of [`encoded`].
pub(crate) trait Encode {
    /// Appends it as a tuple of a binary COPY.
    fn encode(&self, out: &mut Vec<u8>);

    /// The types that [`Self::encode`] writes.
    fn types(&self) -> &'static [&'static str];

    fn row(&self) -> Row;
}

/// A table whose columns have PostgreSQL's types.
pub(crate) struct TypedTable {
    pub(crate) table: Table,
    pub(crate) types: &'static [&'static str],
}

/// Declares a [`TypedTable`] and the struct of its rows. Each field is `name: type = Merge`.
macro_rules! encoded {
    ($(#[$doc:meta])* static $TABLE:ident = $name:literal, by_day: $by_day:literal;
     struct $Record:ident { $($(#[$of:meta])* $field:ident: $type:ty = $merge:ident,)* }) => {
        pub(crate) static $TABLE: $crate::facts::encoding::TypedTable = $crate::facts::encoding::TypedTable {
            table: $crate::facts::table::Table {
                name: $name,
                columns: &[$($crate::facts::table::Column {
                    name: $crate::facts::table::column_name(stringify!($field)),
                    kind: <$type as $crate::facts::encoding::Field>::KIND,
                    merge: $crate::facts::table::Merge::$merge,
                }),*],
                by_day: $by_day,
            },
            types: &[$(<$type as $crate::facts::encoding::Field>::TYPE),*],
        };

        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default)]
        pub(crate) struct $Record {
            $($(#[$of])* pub(crate) $field: $type,)*
        }

        impl $crate::facts::encoding::Encode for $Record {
            fn encode(&self, out: &mut Vec<u8>) {
                out.extend(($TABLE.types.len() as u16).to_be_bytes());
                $($crate::facts::encoding::Field::encode(&self.$field, out);)*
            }

            fn types(&self) -> &'static [&'static str] {
                $TABLE.types
            }

            fn row(&self) -> $crate::facts::Row {
                vec![$($crate::facts::encoding::Field::value(&self.$field)),*]
            }
        }
    };
}

pub(crate) use encoded;
