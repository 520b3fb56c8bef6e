//! The time in which a signed request may be executed: from `timestamp` to the end of `recvWindow`.

use super::Credentials;
use crate::now_ms;
use crate::rest::error::ApiError;
use crate::rest::fields::{Field, Scalar};
use crate::rest::parameters::Parameters;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::Instant;

/// `recvWindow` of a request that has none.
const WINDOW_MS_DEFAULT: f64 = 5000.0;
const WINDOW_MS_MAX: f64 = 60_000.0;
/// How far a client's clock may be ahead.
pub(crate) const AHEAD_MS: i64 = 1000;
/// Times from here on are in microseconds.
const MICROSECONDS: i64 = 100_000_000_000_000;

/// In milliseconds.
pub(crate) struct RecvWindow(f64);

impl Scalar for RecvWindow {
    fn parse(name: &str, text: &str) -> Result<Self, ApiError> {
        match text.parse::<f64>().ok().filter(|ms| ms.is_finite() && *ms >= 0.0) {
            Some(ms) if ms <= WINDOW_MS_MAX => Ok(Self(ms)),
            Some(_) => Err(ApiError::recv_window()),
            None => Err(ApiError::illegal(name, "a number of milliseconds up to 60000")),
        }
    }

    fn schema() -> Value {
        json!({"type": "number", "minimum": 0, "maximum": WINDOW_MS_MAX, "default": WINDOW_MS_DEFAULT})
    }
}

/// Times are in milliseconds since 1970.
#[derive(Clone, Copy)]
pub(super) struct Validity {
    pub(super) signed_ms: i64,
    pub(super) expires_ms: i64,
    /// The end by this process's clock.
    pub(super) until: Instant,
    /// It had ended when the request came.
    pub(super) is_expired: bool,
}

impl Validity {
    /// Fails if the request was signed in the future.
    pub(super) fn read(
        credentials: &Credentials,
        parameters: &mut Parameters,
    ) -> Result<Self, ApiError> {
        let window = Option::<RecvWindow>::read(parameters, "recvWindow")?;
        let window_ms = window.map_or(WINDOW_MS_DEFAULT, |it| it.0);
        let signed_ms = match parameters.number("timestamp")? {
            None if matches!(credentials, Credentials::LoggedOn(_)) => now_ms(),
            None => return Err(ApiError::missing("timestamp")),
            Some(time) if time >= MICROSECONDS => time / 1000,
            Some(time) => time,
        };
        let age_ms = now_ms() - signed_ms;
        if age_ms < -AHEAD_MS {
            return Err(ApiError::wrong_time(true));
        }
        let left_ms = window_ms - age_ms as f64;
        Ok(Self {
            signed_ms,
            expires_ms: signed_ms + window_ms.ceil() as i64,
            until: Instant::now() + Duration::from_secs_f64(left_ms.max(0.0) / 1000.0),
            is_expired: left_ms < 0.0,
        })
    }
}
