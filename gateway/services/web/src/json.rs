//! Numbers and times as the API writes them, for the typed responses and stream messages.

use crate::decimal::ONE;
use sbe_schemas::Amount;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};
use std::borrow::Cow;
use std::cell::Cell;

/// The unit in which a client wants times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum TimeUnit {
    #[default]
    Millisecond,
    Microsecond,
}

thread_local! {
    /// Set during [`TimeUnit::encode`], because serde passes no context to a field.
    static UNIT: Cell<TimeUnit> = const { Cell::new(TimeUnit::Millisecond) };
}

impl TimeUnit {
    pub(crate) fn named(name: &str) -> Option<Self> {
        match name {
            "MILLISECOND" | "millisecond" => Some(Self::Millisecond),
            "MICROSECOND" | "microsecond" => Some(Self::Microsecond),
            _ => None,
        }
    }

    /// JSON with all times in this unit.
    pub(crate) fn encode(self, value: &impl Serialize) -> String {
        let outer = UNIT.replace(self);
        let text = serde_json::to_string(value).expect("a response has only text as keys");
        UNIT.set(outer);
        text
    }
}

/// Milliseconds since 1970; -1: never.
#[derive(Clone, Copy, Debug, Default, JsonSchema)]
#[schemars(inline)]
pub(crate) struct Time(pub(crate) i64);

impl Time {
    pub(crate) fn now() -> Self {
        Self(crate::now_ms())
    }

    pub(crate) fn in_unit(self, unit: TimeUnit) -> i64 {
        if self.0 > 0 && unit == TimeUnit::Microsecond {
            self.0.saturating_mul(1000)
        } else {
            self.0
        }
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_i64(self.in_unit(UNIT.get()))
    }
}

/// A mantissa of 10⁻⁸, written as text with eight decimals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Decimal(i128);

impl Decimal {
    pub(crate) const ZERO: Self = Self(0);

    /// A product of two mantissas, without what is smaller than 10⁻⁸.
    pub(crate) const fn of_product(product: i128) -> Self {
        Self(product / ONE)
    }

    pub(crate) const fn notional(price: i64, qty: i64) -> Self {
        Self::of_product(price as i128 * qty as i128)
    }
}

impl From<i64> for Decimal {
    fn from(mantissa: i64) -> Self {
        Self(mantissa.into())
    }
}

impl From<i128> for Decimal {
    fn from(mantissa: i128) -> Self {
        Self(mantissa)
    }
}

impl Serialize for Decimal {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Ok(mut rest) = u64::try_from(self.0) else {
            return serializer.collect_str(&format_args!("{:#}", Amount::from_mantissa(self.0)));
        };
        // A page of history has thousands, and `format_args` takes several times as long.
        let mut text = *b"000000000000.00000000";
        let point = text.len() - 9;
        let mut start = text.len();
        while rest > 0 {
            start -= if start - 1 == point { 2 } else { 1 };
            text[start] = b'0' + (rest % 10) as u8;
            rest /= 10;
        }
        let text = str::from_utf8(&text[start.min(point - 1)..]).expect("it has only ASCII");
        serializer.serialize_str(text)
    }
}

impl JsonSchema for Decimal {
    fn schema_name() -> Cow<'static, str> {
        "Decimal".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string", "pattern": r"^-?[0-9]+\.[0-9]{8}$"})
    }
}

/// NUL padded text.
pub(crate) fn unpadded(padded: &[u8]) -> String {
    String::from_utf8_lossy(sbe_schemas::header::text(padded)).into_owned()
}

/// Declares response types: `Serialize` with camel-case names, and a schema for OpenAPI.
macro_rules! responses {
    ($($(#[$meta:meta])* struct $name:ident { $($(#[$field_meta:meta])* $field:ident: $type:ty,)* })*) => {$(
        #[derive(Clone, serde::Serialize, schemars::JsonSchema)]
        #[serde(rename_all = "camelCase")]
        $(#[$meta])*
        pub(crate) struct $name { $($(#[$field_meta])* pub(crate) $field: $type,)* }
    )*};
}
pub(crate) use responses;

responses! {
    /// An empty object.
    struct Empty {}
}

/// One object if the request names one symbol, otherwise a list.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub(crate) enum OneOrMany<T> {
    One(T),
    Many(Vec<T>),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_decimal_of_any_size_is_written_as_its_amount() {
        let powers = (0..=27).map(|exponent| 10i128.pow(exponent)).chain([u64::MAX.into()]);
        let near = powers.flat_map(|power| [power - 1, power, power + 1, power / 7, -power]);
        for mantissa in near {
            let expected = format!("\"{:#}\"", Amount::from_mantissa(mantissa));
            assert_eq!(serde_json::to_string(&Decimal(mantissa)).unwrap(), expected);
        }
    }
}
