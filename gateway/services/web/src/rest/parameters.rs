//! Parameters of a request, as text. `fields.rs` gives them types.

use super::error::ApiError;
use super::fields::Field;
use serde_json::Value;

/// More than any endpoint has. Bounds the search for duplicates.
const PARAMETERS_MAX: usize = 64;

/// Name, value, and whether the endpoint has requested it.
#[derive(Clone)]
pub struct Parameters(Vec<(String, String, bool)>);

impl Parameters {
    /// Reads a query string.
    ///
    /// # Errors
    /// A parameter was sent twice, or there are too many.
    pub fn parse(query: &str) -> Result<Self, ApiError> {
        let mut all: Vec<(String, String, bool)> = Vec::new();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            if all.iter().any(|(known, ..)| *known == name) {
                return Err(ApiError::duplicate());
            }
            if all.len() == PARAMETERS_MAX {
                return Err(ApiError::too_many_parameters());
            }
            all.push((name.into_owned(), value.into_owned(), false));
        }
        Ok(Self(all))
    }

    /// As at Binance, the query string wins if the body has the same parameter.
    pub(crate) fn of_request(query: &str, body: &str) -> Result<Self, ApiError> {
        let Self(mut all) = Self::parse(query)?;
        let Self(mut of_body) = Self::parse(body)?;
        of_body.retain(|(name, ..)| all.iter().all(|(known, ..)| known != name));
        all.append(&mut of_body);
        if all.len() > PARAMETERS_MAX {
            return Err(ApiError::too_many_parameters());
        }
        Ok(Self(all))
    }

    /// Parameters that came as JSON: an object of texts, numbers, and lists of them.
    pub(crate) fn of_json(object: &serde_json::Map<String, Value>) -> Self {
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        Self(object.iter().map(|(name, value)| (name.clone(), text(value), false)).collect())
    }

    /// [`Self::of_json`] for a client's request.
    ///
    /// # Errors
    /// There are too many, or other parameters would have the same [`Self::signed_message`]: then a
    /// signature of those would be valid for these.
    pub(crate) fn parse_json(object: &serde_json::Map<String, Value>) -> Result<Self, ApiError> {
        if object.len() > PARAMETERS_MAX {
            return Err(ApiError::too_many_parameters());
        }
        let parameters = Self::of_json(object);
        let mut all = parameters.0.iter();
        match all.find(|(name, value, _)| name.contains(['&', '=']) || value.contains('&')) {
            Some((name, ..)) => Err(ApiError::illegal(name, "^[^&]*$")),
            None => Ok(parameters),
        }
    }

    /// What a client signs if its parameters came as JSON: all but the signature, by name.
    pub(crate) fn signed_message(&self) -> Vec<u8> {
        let mut all: Vec<String> = Vec::new();
        for (name, value, _) in self.0.iter().filter(|(name, ..)| name != "signature") {
            all.push(format!("{name}={value}"));
        }
        all.sort_unstable();
        all.join("&").into_bytes()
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

    /// The same without counting it as read.
    pub(crate) fn peek(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, ..)| known == name).map(|(_, value, _)| &value[..])
    }

    /// A number from 0 on.
    ///
    /// # Errors
    /// It is none.
    pub fn number(&mut self, name: &str) -> Result<Option<i64>, ApiError> {
        Ok(Option::<u64>::read(self, name)?.map(|number| number as i64))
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

#[test]
fn the_query_string_wins_over_the_body_and_each_may_have_a_parameter_once() {
    let parameters = Parameters::of_request("symbol=A&side=BUY", "symbol=B&price=1").unwrap();
    assert_eq!(parameters.signed_message(), b"price=1&side=BUY&symbol=A");
    for (query, body) in [("a=1&a=2", ""), ("", "a=1&a=2")] {
        assert_eq!(Parameters::of_request(query, body).err(), Some(ApiError::duplicate()));
    }
}
