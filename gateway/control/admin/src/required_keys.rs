//! Finds the keys that a table needs, by giving its parser a placeholder for each that it misses.

use serde::de::value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{self, DeserializeOwned, Deserializer, IntoDeserializer, Visitor};
use std::fmt;
use std::iter::{empty, once, repeat_n};

/// The name of the outermost table.
const ROOT: &str = "";

/// The required keys of a table, and of the tables within it.
#[derive(Default)]
pub struct RequiredKeys(Vec<Table>);

struct Table {
    /// The key under which it stands.
    name: &'static str,
    required: Vec<&'static str>,
}

impl RequiredKeys {
    pub fn of<T: DeserializeOwned>() -> Self {
        let mut found = Self::default();
        found.complete::<T>(Offer::RequiredKeys);
        found.complete::<T>(Offer::AllKeys);
        found
    }

    /// Those of the outermost table.
    pub fn outermost(&self) -> &[&'static str] {
        self.in_table(ROOT)
    }

    /// The names of the inner tables that need a key. The required ones come first.
    pub fn tables(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|table| table.name).filter(|name| *name != ROOT)
    }

    pub fn in_table(&self, name: &str) -> &[&'static str] {
        self.0.iter().find(|table| table.name == name).map_or(&[], |table| &table.required)
    }

    /// Adds keys until the parser misses none.
    fn complete<T: DeserializeOwned>(&mut self, offer: Offer) -> T {
        loop {
            let (name, key) = match T::deserialize(Placeholder { name: ROOT, offer, found: self }) {
                Ok(parsed) => return parsed,
                Err(Failure::Missing { table, key }) => (table.unwrap_or(ROOT), key),
                Err(Failure::Other(cause)) => panic!("a required key has no placeholder: {cause}"),
            };
            match self.0.iter_mut().find(|table| table.name == name) {
                Some(table) => table.required.push(key),
                None => self.0.push(Table { name, required: vec![key] }),
            }
        }
    }
}

/// A table with its defaults, and with placeholders for its required keys.
pub fn minimal<T: DeserializeOwned>() -> T {
    RequiredKeys::default().complete(Offer::RequiredKeys)
}

#[derive(Clone, Copy)]
enum Offer {
    RequiredKeys,
    AllKeys,
}

#[derive(Debug)]
enum Failure {
    /// `table` is `None` until the error has left that table.
    Missing {
        table: Option<&'static str>,
        key: &'static str,
    },
    Other(String),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:?}")
    }
}

impl std::error::Error for Failure {}

impl de::Error for Failure {
    fn custom<T: fmt::Display>(cause: T) -> Self {
        Self::Other(cause.to_string())
    }

    fn missing_field(key: &'static str) -> Self {
        Self::Missing { table: None, key }
    }
}

/// Some value of whatever type is asked for.
#[derive(Clone, Copy)]
struct Placeholder<'a> {
    name: &'static str,
    offer: Offer,
    found: &'a RequiredKeys,
}

impl IntoDeserializer<'_, Failure> for Placeholder<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for Placeholder<'_> {
    type Error = Failure;

    /// Addresses then consist of numbers, and are not parsed from text.
    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Failure> {
        visitor.visit_u8(1)
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Failure> {
        visitor.visit_bool(false)
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Failure> {
        visitor.visit_str("")
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Failure> {
        visitor.visit_unit()
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Failure> {
        visitor.visit_some(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Failure> {
        self.deserialize_tuple(1, visitor)
    }

    fn deserialize_tuple<V: Visitor<'de>>(
        self,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Failure> {
        visitor.visit_seq(SeqDeserializer::new(repeat_n(self, length)))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Failure> {
        visitor.visit_map(MapDeserializer::new(empty::<(Self, Self)>()))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Failure> {
        let first = MapDeserializer::new(once((variants[0], self)));
        visitor.visit_enum(MapAccessDeserializer::new(first))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        all_keys: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Failure> {
        let keys = match self.offer {
            Offer::RequiredKeys => self.found.in_table(self.name),
            Offer::AllKeys => all_keys,
        };
        let value = |name| Self { name, offer: Offer::RequiredKeys, ..self };
        let table = MapDeserializer::new(keys.iter().map(|key| (*key, value(key))));
        visitor.visit_map(table).map_err(|failure| match failure {
            Failure::Missing { table, key } => {
                Failure::Missing { table: table.or(Some(self.name)), key }
            }
            other => other,
        })
    }

    serde::forward_to_deserialize_any! {
        i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str bytes byte_buf unit_struct
        newtype_struct tuple_struct identifier ignored_any
    }
}
