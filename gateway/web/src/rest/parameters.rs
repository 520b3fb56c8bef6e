//! Parameters of a request, as sent in the query string.

use super::error::ApiError;
use crate::market::Exchange;
use crate::market::names::is_name_byte;
use serde_json::Value;

/// End of the year 9999.
const TIME_MAX: i64 = 253_402_300_799_999;

/// Name, value, and whether the endpoint has asked for it.
#[derive(Clone)]
pub struct Parameters(Vec<(String, String, bool)>);

impl Parameters {
    /// Reads a query string.
    ///
    /// # Errors
    /// A parameter was sent twice.
    pub fn parse(query: &str) -> Result<Self, ApiError> {
        let mut all: Vec<(String, String, bool)> = Vec::new();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            if all.iter().any(|(known, ..)| *known == name) {
                return Err(ApiError::duplicate());
            }
            all.push((name.into_owned(), value.into_owned(), false));
        }
        Ok(Self(all))
    }

    /// Parameters that came as JSON: an object of texts, numbers, and lists of them.
    pub fn of_json(object: &serde_json::Map<String, Value>) -> Self {
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        Self(object.iter().map(|(name, value)| (name.clone(), text(value), false)).collect())
    }

    /// What a client signs if its parameters came as JSON: all but the signature, by name.
    pub fn signed_message(&self) -> Vec<u8> {
        let mut all: Vec<String> = Vec::new();
        for (name, value, _) in self.0.iter().filter(|(name, ..)| name != "signature") {
            all.push(format!("{name}={value}"));
        }
        all.sort_unstable();
        all.join("&").into_bytes()
    }

    /// The parameters of one order of a list, under the names that they have for an order alone.
    pub fn part(&mut self, names: &[(String, &str)]) -> Self {
        let mut part = Vec::new();
        for (from, to) in names {
            if let Some(value) = self.text(from) {
                part.push(((*to).to_owned(), value.to_owned(), false));
            }
        }
        Self(part)
    }

    /// Sets a parameter as if it had been sent.
    pub fn set(&mut self, name: &str, value: &str) {
        self.0.push((name.to_owned(), value.to_owned(), false));
    }

    /// Nothing that was sent matters.
    pub fn read_all(&mut self) {
        self.0.iter_mut().for_each(|(.., is_read)| *is_read = true);
    }

    /// A parameter, if it was sent.
    pub fn text(&mut self, name: &str) -> Option<&str> {
        let (_, value, is_read) = self.0.iter_mut().find(|(known, ..)| known == name)?;
        *is_read = true;
        Some(value)
    }

    /// A number from 0 on.
    ///
    /// # Errors
    /// It is none.
    pub fn number(&mut self, name: &str) -> Result<Option<i64>, ApiError> {
        let Some(text) = self.text(name) else { return Ok(None) };
        let number = text.parse().ok().filter(|number| *number >= 0);
        number.map(Some).ok_or_else(|| ApiError::illegal(name, "^[0-9]{1,20}$"))
    }

    /// A time in milliseconds since 1970.
    ///
    /// # Errors
    /// It is none, or after the year 9999.
    pub fn time(&mut self, name: &str) -> Result<Option<i64>, ApiError> {
        let time = self.number(name)?;
        if time.is_some_and(|time| time > TIME_MAX) {
            Err(ApiError::invalid(name))
        } else {
            Ok(time)
        }
    }

    /// How many entries the client wants.
    ///
    /// # Errors
    /// It is no number above 0. More than `most` counts as `most`.
    pub fn limit(&mut self, default: usize, most: usize) -> Result<usize, ApiError> {
        match self.number("limit")? {
            None => Ok(default),
            Some(0) => Err(ApiError::invalid("limit")),
            Some(limit) => Ok(usize::try_from(limit).unwrap_or(usize::MAX).min(most)),
        }
    }

    /// Position of the instrument in `symbol`.
    ///
    /// # Errors
    /// There is none, or no such instrument.
    pub fn symbol(&mut self, exchange: &Exchange) -> Result<usize, ApiError> {
        let symbol = self.text("symbol").filter(|symbol| !symbol.is_empty());
        find(exchange, symbol.ok_or_else(|| ApiError::missing("symbol"))?)
    }

    /// Positions of the instruments in `symbol` or `symbols`, and whether the answer is a list.
    /// Without either: all.
    ///
    /// # Errors
    /// There is no such instrument, or both were sent.
    pub fn symbols(&mut self, exchange: &Exchange) -> Result<(Vec<usize>, bool), ApiError> {
        let list = self.text("symbols").map(str::to_owned);
        let one = self.text("symbol").map(str::to_owned);
        match (one, list) {
            (Some(_), Some(_)) => Err(ApiError::combination()),
            (Some(symbol), None) => Ok((vec![find(exchange, &symbol)?], false)),
            (None, None) => Ok(((0..exchange.markets().len()).collect(), true)),
            (None, Some(list)) => {
                let names: Vec<String> = serde_json::from_str(&list).map_err(|_| {
                    ApiError::illegal("symbols", r#"^\["[A-Z0-9_.-]+"(,"[A-Z0-9_.-]+")*\]$"#)
                })?;
                let found: Result<_, _> = names.iter().map(|name| find(exchange, name)).collect();
                Ok((found?, true))
            }
        }
    }

    /// Checks that the endpoint has read everything.
    ///
    /// # Errors
    /// It has not.
    pub fn finish(&self) -> Result<(), ApiError> {
        let read = self.0.iter().filter(|(.., is_read)| *is_read).count();
        if read < self.0.len() { Err(ApiError::unread(read, self.0.len())) } else { Ok(()) }
    }
}

fn find(exchange: &Exchange, symbol: &str) -> Result<usize, ApiError> {
    if symbol.is_empty() || !symbol.bytes().all(is_name_byte) {
        return Err(ApiError::illegal("symbol", "^[A-Z0-9_.-]{1,48}$"));
    }
    exchange.find(symbol).ok_or_else(ApiError::symbol)
}
