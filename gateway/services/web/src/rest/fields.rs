//! Typed requests. One declaration gives both the parser and the OpenAPI parameters.

use super::error::ApiError;
use super::parameters::Parameters;
use crate::App;
use crate::accounts::orders::Name;
use crate::market::Exchange;
use crate::market::candles::{INTERVALS, Interval};
use admin::web_names::is_name_byte;
use codecs::fix::decimal::parse;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::Phase;
use sbe_schemas::{Amount, AmountError};
use serde_json::{Value, json};
use std::borrow::Cow;

/// End of the year 9999. Larger times are in microseconds.
const TIME_MAX_MS: i64 = 253_402_300_799_999;
const SYMBOL_PATTERN: &str = "^[A-Z0-9_.-]{1,48}$";
const SYMBOLS_PATTERN: &str = r#"^\["[A-Z0-9_.-]+"(,"[A-Z0-9_.-]+")*\]$"#;
const NAME_PATTERN: &str = "^[a-zA-Z0-9.:/_-]{1,36}$";

/// The value of one parameter.
pub(crate) trait Scalar: Sized {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError>;
    fn schema() -> Value;
}

/// A parameter, an optional one, or a group whose names begin with `name`.
pub(crate) trait Field: Sized {
    fn read(from: &mut Parameters, name: &str) -> Result<Self, ApiError>;
    /// Appends OpenAPI parameter objects.
    fn describe(name: &str, description: &str, to: &mut Vec<Value>);
}

impl<T: Scalar> Field for Option<T> {
    fn read(from: &mut Parameters, name: &str) -> Result<Self, ApiError> {
        from.text(name).map(|text| T::parse(name, text)).transpose()
    }

    fn describe(name: &str, description: &str, to: &mut Vec<Value>) {
        to.push(parameter(name, description, false, T::schema()));
    }
}

impl<T: Scalar> Field for T {
    fn read(from: &mut Parameters, name: &str) -> Result<Self, ApiError> {
        let text = from.text(name).filter(|text| !text.is_empty());
        T::parse(name, text.ok_or_else(|| ApiError::missing(name))?)
    }

    fn describe(name: &str, description: &str, to: &mut Vec<Value>) {
        to.push(parameter(name, description, true, T::schema()));
    }
}

fn parameter(name: &str, description: &str, required: bool, schema: Value) -> Value {
    let description = description.trim();
    json!({"name": name, "in": "query", "required": required, "schema": schema, "description": description})
}

/// `above` and `stopPrice` give `aboveStopPrice`.
pub(crate) fn joined<'a>(prefix: &str, name: &'a str) -> Cow<'a, str> {
    match name.split_at_checked(1) {
        _ if prefix.is_empty() => name.into(),
        Some((first, rest)) => format!("{prefix}{}{rest}", first.to_uppercase()).into(),
        None => prefix.to_owned().into(),
    }
}

/// Declares requests as `field: Type = "parameterName"`. A group with the name `""` is flattened.
macro_rules! requests {
    ($($(#[$meta:meta])* struct $name:ident {
        $($(#[doc = $doc:literal])* $field:ident: $type:ty = $parameter:literal,)*
    })*) => {$(
        $(#[$meta])*
        pub(crate) struct $name { $($(#[doc = $doc])* pub(crate) $field: $type,)* }

        impl $crate::rest::fields::Field for $name {
            fn read(
                from: &mut $crate::rest::parameters::Parameters,
                prefix: &str,
            ) -> Result<Self, $crate::rest::error::ApiError> {
                use $crate::rest::fields::{Field, joined};
                Ok(Self { $($field: Field::read(from, &joined(prefix, $parameter))?,)* })
            }

            fn describe(prefix: &str, _: &str, to: &mut Vec<serde_json::Value>) {
                use $crate::rest::fields::{Field, joined};
                $(<$type as Field>::describe(&joined(prefix, $parameter), concat!($($doc),*), to);)*
            }
        }
    )*};
}
pub(crate) use requests;

/// Declares enums whose variants have these names in requests and responses. After `else` comes
/// the error for another name.
macro_rules! choices {
    ($($(#[$meta:meta])* enum $name:ident { $($variant:ident = $text:literal),* } else $error:expr;)*) => {$(
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, schemars::JsonSchema)]
        pub(crate) enum $name { $(#[serde(rename = $text)] $variant,)* }

        impl $crate::rest::fields::Scalar for $name {
            fn parse(name: &str, text: &str) -> Result<Self, $crate::rest::error::ApiError> {
                let error: fn(&str) -> $crate::rest::error::ApiError = $error;
                match text {
                    $($text => Ok(Self::$variant),)*
                    _ => Err(error(name)),
                }
            }

            fn schema() -> serde_json::Value {
                serde_json::json!({"type": "string", "enum": [$($text),*]})
            }
        }
    )*};
}
pub(crate) use choices;

/// A request without parameters.
impl Field for () {
    fn read(_: &mut Parameters, _: &str) -> Result<Self, ApiError> {
        Ok(())
    }

    fn describe(_: &str, _: &str, _: &mut Vec<Value>) {}
}

/// Any parameters, for a list that is always empty.
pub(crate) struct AnyFilter;

impl Field for AnyFilter {
    fn read(from: &mut Parameters, _: &str) -> Result<Self, ApiError> {
        from.read_all();
        Ok(Self)
    }

    fn describe(_: &str, _: &str, _: &mut Vec<Value>) {}
}

impl Scalar for String {
    fn parse(_: &str, text: &str) -> Result<Self, ApiError> {
        Ok(text.to_owned())
    }

    fn schema() -> Value {
        json!({"type": "string"})
    }
}

impl Scalar for bool {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        // Python clients send `True`.
        text.to_ascii_lowercase().parse().map_err(|_| ApiError::illegal(name, "true, false"))
    }

    fn schema() -> Value {
        json!({"type": "boolean"})
    }
}

impl Scalar for u64 {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        let number = text.parse::<i64>().ok().and_then(|number| number.try_into().ok());
        number.ok_or_else(|| ApiError::illegal(name, "^[0-9]{1,20}$"))
    }

    fn schema() -> Value {
        json!({"type": "integer", "minimum": 0, "maximum": i64::MAX})
    }
}

/// The number of rows that a client wants.
#[derive(Clone, Copy)]
pub(crate) struct Limit(u64);

impl Limit {
    /// As at Binance, more than `most` counts as `most`.
    pub(crate) fn or(limit: Option<Self>, default: usize, most: usize) -> usize {
        limit.map_or(default, |Self(limit)| limit.min(most as u64) as usize)
    }

    /// Of trades, candles and orders.
    pub(crate) fn rows(limit: Option<Self>) -> usize {
        Self::or(limit, 500, 1000)
    }
}

impl Scalar for Limit {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        match <u64 as Scalar>::parse(name, text)? {
            0 => Err(ApiError::invalid(name)),
            limit => Ok(Self(limit)),
        }
    }

    fn schema() -> Value {
        json!({"type": "integer", "minimum": 1, "maximum": i64::MAX})
    }
}

/// Milliseconds since 1970.
#[derive(Clone, Copy)]
pub(crate) struct Millis(pub(crate) i64);

impl Scalar for Millis {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        let time = <u64 as Scalar>::parse(name, text)? as i64;
        let time = [time, time / 1000].into_iter().find(|time| *time <= TIME_MAX_MS);
        time.map(Self).ok_or_else(|| ApiError::invalid(name))
    }

    fn schema() -> Value {
        let description = "Milliseconds or microseconds since 1970";
        json!({"type": "integer", "minimum": 0, "maximum": TIME_MAX_MS * 1000, "description": description})
    }
}

/// A quantity or an amount, in units of 10⁻⁸.
#[derive(Clone, Copy)]
pub(crate) struct Quantity(pub(crate) i64);

/// In units of 10⁻⁸. Spreads have negative prices.
#[derive(Clone, Copy)]
pub(crate) struct Price(pub(crate) i64);

impl Scalar for Quantity {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        if !text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
            return Err(ApiError::illegal(name, "^([0-9]{1,20})(\\.[0-9]{1,20})?$"));
        }
        parse(text.as_bytes()).map(Self).map_err(|_| match text.parse::<Amount>() {
            Ok(_) | Err(AmountError::TooLarge) => ApiError::illegal(name, "at most 92233720368"),
            Err(_) => ApiError::precision(),
        })
    }

    fn schema() -> Value {
        json!({"type": "string", "pattern": r"^[0-9]{1,10}(\.[0-9]{1,8})?$"})
    }
}

impl Scalar for Price {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        let (sign, digits) = text.strip_prefix('-').map_or((1, text), |digits| (-1, digits));
        Ok(Self(sign * Quantity::parse(name, digits)?.0))
    }

    fn schema() -> Value {
        json!({"type": "string", "pattern": r"^-?[0-9]{1,10}(\.[0-9]{1,8})?$"})
    }
}

/// A client order id.
#[derive(Clone, Copy)]
pub(crate) struct ClientId(pub(crate) Name);

impl Scalar for ClientId {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b".:/_-".contains(&byte);
        let padded =
            fill_text(text.as_bytes()).filter(|_| !text.is_empty() && text.bytes().all(is_legal));
        padded.map(Self).ok_or_else(|| ApiError::illegal(name, NAME_PATTERN))
    }

    fn schema() -> Value {
        json!({"type": "string", "pattern": NAME_PATTERN})
    }
}

/// The name of an instrument.
pub(crate) struct Symbol(String);

impl Symbol {
    /// Position of the instrument.
    pub(crate) fn find(&self, exchange: &Exchange) -> Result<usize, ApiError> {
        exchange.find(&self.0).ok_or_else(ApiError::symbol)
    }

    /// The same for a request about existing orders.
    pub(crate) fn find_for_orders(&self, exchange: &Exchange) -> Result<usize, ApiError> {
        exchange.find_for_orders(&self.0).ok_or_else(ApiError::symbol)
    }
}

impl Scalar for Symbol {
    fn parse(_: &str, text: &str) -> Result<Self, ApiError> {
        if text.is_empty() || !text.bytes().all(is_name_byte) {
            return Err(ApiError::illegal("symbol", SYMBOL_PATTERN));
        }
        Ok(Self(text.to_owned()))
    }

    fn schema() -> Value {
        json!({"type": "string", "pattern": SYMBOL_PATTERN, "examples": ["BTCUSD"]})
    }
}

impl Scalar for Vec<Symbol> {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        let names: Vec<String> =
            serde_json::from_str(text).map_err(|_| ApiError::illegal(name, SYMBOLS_PATTERN))?;
        names.iter().map(|symbol| Symbol::parse(name, symbol)).collect()
    }

    fn schema() -> Value {
        json!({"type": "string", "pattern": SYMBOLS_PATTERN})
    }
}

impl Scalar for Interval {
    fn parse(_: &str, text: &str) -> Result<Self, ApiError> {
        Self::named(text).ok_or_else(ApiError::interval)
    }

    fn schema() -> Value {
        json!({"type": "string", "enum": INTERVALS.map(|(name, _)| name)})
    }
}

choices! {
    /// Only UTC is offered.
    enum Utc { Hours = "0", Short = "0:00", Long = "00:00" } else ApiError::invalid;
}

requests! {
    /// One instrument, several, or all.
    struct Selection {
        symbol: Option<Symbol> = "symbol",
        /// Instead of `symbol`: `["BTCUSD","ETHUSD"]`. Without either: all instruments
        symbols: Option<Vec<Symbol>> = "symbols",
        /// Only instruments with this status
        status: Option<String> = "symbolStatus",
    }
}

impl Selection {
    /// A row for each instrument, from the state of its partition.
    pub(crate) fn rows<T>(
        &self,
        app: &App,
        mut row: impl FnMut(&App, &Exchange, usize) -> T,
    ) -> Result<Vec<T>, ApiError> {
        let markets = self.with_any_status(&app.exchange())?;
        Ok(app.rows_of(&markets, |home, exchange, at| {
            has_status(home, exchange, at, self.status.as_deref()).then(|| row(home, exchange, at))
        }))
    }

    fn with_any_status(&self, exchange: &Exchange) -> Result<Vec<usize>, ApiError> {
        Ok(match (&self.symbol, &self.symbols) {
            (Some(_), Some(_)) => return Err(ApiError::combination()),
            (Some(symbol), None) => vec![symbol.find(exchange)?],
            (None, Some(list)) => {
                list.iter().map(|it| it.find(exchange)).collect::<Result<_, _>>()?
            }
            (None, None) => {
                let is_listed =
                    |at: &usize| exchange.engine().is_some_and(|it| !it.admin().is_archived(*at));
                (0..exchange.markets().len()).filter(is_listed).collect()
            }
        })
    }

    /// How many it names; `None`: all.
    pub(crate) fn count(&self) -> Option<usize> {
        self.symbols.as_ref().map(Vec::len).or(self.symbol.as_ref().map(|_| 1))
    }
}

/// Whether an instrument passes the filter `symbolStatus`.
pub(crate) fn has_status(home: &App, exchange: &Exchange, at: usize, wanted: Option<&str>) -> bool {
    let status = |engine: &engine::Engine| trading_status(home, engine.instruments()[at].phase);
    wanted.is_none() || wanted == exchange.engine().map(status)
}

/// The `status` of a symbol. It takes no orders while its partition is down.
pub(super) fn trading_status(home: &App, phase: Phase) -> &'static str {
    let is_down = home.has_siblings() && home.health.staleness().is_some();
    crate::market::status_of(if is_down && phase != Phase::Closed { Phase::Halted } else { phase })
}
